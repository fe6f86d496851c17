#!/usr/bin/env python3
"""Measures every reading command, route and page on ledgers of several sizes, and marks what grows faster than its job.

A question about one station or record should cost the same on every ledger, and any other may grow with the stations.
Between the last two sizes, a row is marked with `!` if the CPU time or traffic of the first kind triples, or that of
the second kind grows half as much again as the stations.
The exit code is 1 if a row is marked, and 2 if the measurement could not be made.
"""

import argparse
import json
import secrets
import sys
from pathlib import Path

from benchmarks.bench import BenchmarkError, Figures, log, open_bench
from benchmarks.programs import find_tools, require_programs
from benchmarks.subjects import Rows, Subject
from benchmarks.width import measure_copy, measure_table

# Below these figures, growth is noise.
FLOORS = {"cpu_seconds": 0.05, "bytes": 500_000}
NARROW_GROWTH_MAX = 3
WIDE_GROWTH_MARGIN = 1.5


def grows_too_fast(subject: Subject, smaller: Figures, larger: Figures, factor: float) -> bool:
    allowed = NARROW_GROWTH_MAX if subject.is_narrow() else WIDE_GROWTH_MARGIN * factor
    return bool(smaller and larger) and any(
        larger[key] > max(floor, allowed * smaller[key]) for key, floor in FLOORS.items()
    )


def format_usage(usage: Figures) -> str:
    if not usage:
        return f"{'not measured':>40}"
    note = f"{usage['files']} files" if "files" in usage else usage.get("status", "")
    figures = f"{usage['cpu_seconds']:7.2f} {usage['seconds']:6.2f} {usage['rss_mib']:5} {usage['bytes'] / 1e6:8.2f}"
    return f"{figures} {note!s:>10}"


def measure_build(build: Path, given: argparse.Namespace) -> list[Figures]:
    """Returns one row for each subject, with its figures on each ledger."""
    ledgers: dict[str, Rows] = {}
    tools = find_tools(["time"])
    for stations in given.stations:
        log(f"{build}: {stations} stations")
        with open_bench(build, tools) as bench:
            ledgers[f"{stations} stations"] = measure_table(bench, stations, given.seed, given.commands)
    compared = list(ledgers.values())[-2:]
    if given.ledger:
        log(f"{build}: {given.ledger}")
        with open_bench(build, tools) as bench:
            ledgers["with a roll"] = measure_copy(bench, given.ledger.resolve(), given.commands)
    rows = []
    for subject in dict.fromkeys(subject for measured in ledgers.values() for subject in measured):
        row: Figures = {"kind": subject.kind, "subject": subject.template, "grows_too_fast": False}
        if len(compared) == 2:
            smaller, larger = (measured.get(subject, {}) for measured in compared)
            row["grows_too_fast"] = grows_too_fast(subject, smaller, larger, given.stations[-1] / given.stations[-2])
        rows.append(row | {"ledgers": {name: measured.get(subject, {}) for name, measured in ledgers.items()}})
    return rows


def print_rows(build: str, rows: list[Figures]) -> None:
    print(f"{build}: CPU seconds, seconds, peak MiB, MB fetched or served, and the exit code or status")
    print(f"{'':62}" + "".join(f"{name:>40}" for name in rows[0]["ledgers"]))
    for row in rows:
        name = f"{'!' if row['grows_too_fast'] else ' '} {row['kind']:8}{row['subject']}"
        print(f"{name:62.62}" + "".join(map(format_usage, row["ledgers"].values())))


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("builds", type=Path, nargs="+", help="folders with tamga and tamga-node")
    sizes = [260, 2_600, 26_000]
    parser.add_argument("--stations", type=int, nargs="*", default=sizes, help="the sizes of the ledgers, ascending")
    parser.add_argument("--ledger", type=Path, metavar="FOLDER", help="also measure what national-ledger wrote")
    parser.add_argument("--commands", default="", metavar="PATTERN", help="only the commands that match")
    parser.add_argument("--seed", type=int, default=secrets.randbelow(1_000_000), help="default: a new one")
    parser.add_argument("--json", action="store_true", help="print the figures as JSON")
    given = parser.parse_args()
    if not given.stations and not given.ledger:
        parser.error("there is no ledger to measure")
    for build in given.builds:
        require_programs(build, ["tamga", "tamga-node"])
    log(f"seed {given.seed}")
    builds = {str(build): measure_build(build, given) for build in given.builds}
    if given.json:
        print(json.dumps({"seed": given.seed, "builds": builds}, indent=1))
    else:
        for name, rows in builds.items():
            print_rows(name, rows)
    return int(any(row["grows_too_fast"] for rows in builds.values() for row in rows))


if __name__ == "__main__":
    try:
        sys.exit(main())
    except BenchmarkError as error:
        print(error, file=sys.stderr)
        sys.exit(BenchmarkError.exit_code)
