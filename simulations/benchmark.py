#!/usr/bin/env python3
"""Runs the benchmarks and writes the tables of docs/reference/PERFORMANCE.md. See `--help` and `--list`."""

import sys

from benchmarks.cli import main

if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
