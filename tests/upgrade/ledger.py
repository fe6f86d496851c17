"""Reads the nodes' public API, and checks it against what was acknowledged."""

import json
import urllib.request
from collections import Counter
from contextlib import suppress
from typing import Any

from benchmarks.bench import Figures
from benchmarks.browser import WAIT_SECONDS_MAX, wait_for

from .machine import require_equal

# These fields of an entry must not depend on the release. `raw` has the bytes that are hashed.
STABLE_FIELDS = ["leaf", "record_id", "verdict", "raw"]


def fetch(url: str) -> bytes:
    """Repeats a request until it succeeds, because a node may be starting, or be limiting the rate."""

    def attempt() -> bytes | None:
        opener = urllib.request.build_opener(urllib.request.ProxyHandler({}))
        with suppress(OSError), opener.open(url, timeout=WAIT_SECONDS_MAX) as answer:
            return bytes(answer.read()) or b" "
        return None

    return wait_for(url, attempt)


def fetch_json(url: str) -> Any:
    return json.loads(fetch(url))


def read_head(node: str) -> tuple[int, str]:
    """Returns the size and the root of a node's latest checkpoint."""
    _, size, root, *_ = fetch(f"{node}/checkpoint").decode().splitlines()
    return int(size), root


def wait_for_agreement(nodes: list[str]) -> int:
    """Waits until all nodes publish the same checkpoint, and returns its size."""

    def attempt() -> int | None:
        heads = set(map(read_head, nodes))
        return heads.pop()[0] if len(heads) == 1 else None

    return wait_for("all nodes to publish the same checkpoint", attempt)


def read_entries(node: str) -> list[Figures]:
    return [fetch_json(f"{node}/api/v1/entries/{leaf}") for leaf in range(read_head(node)[0])]


def check_history(earlier: list[Figures], entries: list[Figures]) -> None:
    """Checks that the entries which an old node served are unchanged."""
    require_equal("the number of earlier entries", len(entries[: len(earlier)]), len(earlier))
    for before, after in zip(earlier, entries, strict=False):
        for field in STABLE_FIELDS:
            require_equal(f"{field} of entry {before['leaf']}", after[field], before[field])


def check_verdicts(acknowledged: list[Figures], entries: list[Figures]) -> None:
    """Checks that each verdict which `tamga record submit` printed is the one in the ledger."""
    by_leaf = {entry["leaf"]: entry for entry in entries}
    for answer in acknowledged:
        entry = by_leaf.get(answer["leaf"], {})
        require_equal(f"the record of entry {answer['leaf']}", entry.get("record_id"), answer["record"])
        verdict = f"refused: {entry['refusal']['name']}" if entry["refusal"] else entry["verdict"]
        require_equal(f"the verdict of entry {answer['leaf']}", verdict, answer["verdict"])


def check_identifications(ballots: dict[int, int], entries: list[Figures]) -> None:
    """Checks that each station has one accepted identification for every ballot that it handed out."""
    accepted = [entry for entry in entries if entry["kind"]["name"] == "identification" and not entry["refusal"]]
    require_equal("identifications by station", dict(Counter(entry["scope"]["station"] for entry in accepted)), ballots)
