#!/usr/bin/env python3
"""Runs the parts `readers` and `verdicts` of `simulations/benchmark.py`, with this script's older options and JSON."""

import argparse
import json
import os
import sys
from pathlib import Path

from benchmarks.bench import BenchmarkError, Figures, open_bench
from benchmarks.programs import find_tools
from benchmarks.readers import Load, measure_readers, measure_verdicts

OLDER_NAMES = {
    "home page": "overview",
    "station pages": "station page",
    "inclusion proofs": "proof",
    "entry bundle": "bundle",
}


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("programs", type=Path, help="the folder with release builds of election-day and tamga-node")
    parser.add_argument("--scale", type=float, default=0.03)
    parser.add_argument("--rate", type=int, default=500, help="records a second")
    parser.add_argument("--readers", type=int, default=1000, help="mixed requests a second")
    parser.add_argument("--seconds", type=int, default=6, help="for each kind of response and each server")
    parser.add_argument("--json", type=Path, help="write the figures to this file")
    given = parser.parse_args()
    load = Load(given.rate, given.seconds, turns=1, scale=given.scale, requests_per_s=given.readers)
    report: Figures = {"cores": os.cpu_count(), "load_before": os.getloadavg()[0]}
    with open_bench(given.programs, find_tools(["wrk", "nginx"])) as bench:
        report |= measure_verdicts(bench, load)
        readers = measure_readers(bench, load)
    for day in ("quiet", "mixed", "saturated", "files"):
        report[day]["exit"] = 0
    rows = [row | {"what": OLDER_NAMES.get(row["what"], row["what"])} for row in readers["rows"]]
    report["saturated"] |= {"rows": rows, "identified_when_done": readers["identified_when_done"]}
    if given.json:
        given.json.write_text(json.dumps(report | {"load_after": os.getloadavg()[0]}, indent=1))


if __name__ == "__main__":
    try:
        main()
    except BenchmarkError as error:
        sys.exit(str(error))
