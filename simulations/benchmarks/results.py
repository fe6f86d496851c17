"""Stores each part's result as one JSON file, so that parts can be run on different days."""

import json
from collections.abc import Iterable
from pathlib import Path

from .bench import BenchmarkError, Figures, RefusalError

# The results by part. Each has the `figures`, and the circumstances in which they were measured.
Results = dict[str, Figures]

KEYS = {"commit", "code", "machine", "started", "seconds", "load_before", "steal_percent", "is_trial", "figures"}


def store_result(folder: Path, part: str, result: Figures) -> None:
    folder.mkdir(parents=True, exist_ok=True)
    draft = folder / f"{part}.new"
    draft.write_text(json.dumps(result, indent=1, ensure_ascii=False) + "\n", encoding="utf-8")
    draft.replace(folder / f"{part}.json")


def load_results(folder: Path, parts: Iterable[str]) -> Results:
    """Returns the stored results of these parts, leaving out those that have none."""
    results = {}
    for part in parts:
        file = folder / f"{part}.json"
        if not file.exists():
            continue
        try:
            results[part] = json.loads(file.read_text(encoding="utf-8"))
        except ValueError as error:
            raise BenchmarkError(f"{file} is damaged ({error}). Delete it, and run that part again.") from None
        if not isinstance(results[part], dict) or not KEYS <= results[part].keys():
            raise BenchmarkError(f"{file} is not a result. Delete it, and run that part again.")
    return results


def require_one_machine(results: Results, parts: Iterable[str]) -> None:
    """Refuses unless every part has a full result, and all of them come from the same machine."""
    missing = [part for part in parts if part not in results or results[part]["is_trial"]]
    if missing:
        raise RefusalError(f"These parts have no result yet: {' '.join(missing)}")
    newest = max(results, key=lambda part: results[part]["started"])
    others = [part for part, result in results.items() if result["machine"] != results[newest]["machine"]]
    if others:
        raise RefusalError(f"These parts ran on another machine than `{newest}`. Run them again: {' '.join(others)}")
