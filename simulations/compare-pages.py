#!/usr/bin/env python3
"""Compares the pages of a running node with nginx. Start the node with `election-day --serve --dir DIR`."""

import argparse
import json
import sys
from pathlib import Path

from benchmarks.bench import BenchmarkError, open_bench
from benchmarks.day import Node
from benchmarks.programs import find_tools
from benchmarks.readers import NATIONAL_STATIONS
from benchmarks.tables import format_pages
from benchmarks.web import Turns, compare_pages


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("node", type=Path, help="the node's folder, such as DIR/node-2")
    parser.add_argument("--stations", type=int, default=NATIONAL_STATIONS, help="the election's number of stations")
    parser.add_argument("--json", action="store_true", help="print JSON instead of a table")
    given = parser.parse_args()
    with open_bench(Path(), find_tools(["wrk", "nginx"])) as bench:
        rows = compare_pages(bench, Node(given.node), given.stations, Turns(3, 3))
    print(json.dumps(rows, indent=1) if given.json else format_pages(rows))


if __name__ == "__main__":
    try:
        main()
    except (BenchmarkError, OSError) as error:
        print(error, file=sys.stderr)
        sys.exit(getattr(error, "exit_code", BenchmarkError.exit_code))
