#!/usr/bin/env python3
"""Compares the CPU time of identifications, pages and an audit in several builds. benchmarks/builds.py has the method."""

import argparse
import json
import sys
from pathlib import Path

from benchmarks.bench import BenchmarkError, open_bench
from benchmarks.builds import compare_builds
from benchmarks.programs import find_tools, require_programs

COLUMNS = {"identification_us": "identification, µs", "page_us": "page, µs", "audit_seconds": "audit, s"}


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("builds", type=Path, nargs="+", help="folders with tamga and tamga-node; the first is the base")
    parser.add_argument("--driver", type=Path, default=Path("target/debug"), help="the folder with election-day")
    parser.add_argument("--scale", type=float, default=0.02, help="the elections' size, as for election-day")
    parser.add_argument("--turns", type=int, default=5, help="the number of runs of pages and audits")
    parser.add_argument("--json", action="store_true", help="print the figures as JSON")
    given = parser.parse_args()
    require_programs(given.driver, ["election-day"])
    for folder in given.builds:
        require_programs(folder, ["tamga", "tamga-node"])
    with open_bench(given.driver, find_tools(["wrk", "time"])) as bench:
        rows = compare_builds(bench, given.builds, given.scale, given.turns)
    if given.json:
        print(json.dumps(rows, indent=1))
        return
    for row in rows:
        print(row["build"])
        for key, title in COLUMNS.items():
            print(f"  {title:20} {row[key]:10.2f} {row[key] / rows[0][key] - 1:+8.1%}")


if __name__ == "__main__":
    try:
        main()
    except BenchmarkError as error:
        print(error, file=sys.stderr)
        sys.exit(error.exit_code)
