#!/usr/bin/env python3
"""Runs the part `sick-node` of `simulations/benchmark.py`.

    simulations/sick-node.py FOLDER_OF_PROGRAMS

The exit code is 0 if every verdict came within 10 s and the election passed its checks, 1 if not, and 2 if the faults
could not be injected.
"""

import sys
from pathlib import Path

from benchmarks.bench import BenchmarkError, log, open_bench
from benchmarks.faults import measure_sick_node
from benchmarks.programs import find_tools

VERDICT_MS_MAX = 10_000

if __name__ == "__main__":
    if len(sys.argv) != 2:
        log(str(__doc__))
        sys.exit(2)
    try:
        with open_bench(Path(sys.argv[1]), find_tools(["strace"])) as bench:
            latency = measure_sick_node(bench)["verdict_ms"]
    except (BenchmarkError, OSError) as error:
        log(str(error))
        sys.exit(getattr(error, "exit_code", 2))
    print(f"verdict latency in ms: {latency}")
    sys.exit(0 if latency["max"] <= VERDICT_MS_MAX else 1)
