#!/usr/bin/env python3
"""Compares Tamga's write rate with that of CometBFT, in alternating runs on this machine.

Both systems run three nodes that each check two Ed25519 signatures on a record of 300 bytes, agree on its order and
store it on disk. Each client waits for its record before it sends the next. The conditions favour CometBFT: it is
tuned for loopback, its clients call the mempool in the same process, and it has no TLS, signed verdicts or state.
"""

import argparse
import json
import re
import shutil
import statistics
import subprocess
import sys
from pathlib import Path

from benchmarks.bench import Bench, BenchmarkError, Command, Figures, log, open_bench
from benchmarks.programs import require_programs

PEER = Path(__file__).resolve().parents[2] / "shared/peers/cometbft"
CLIENTS = 1_024
PEER_FIGURES = re.compile(r"(\d+) records a second, median ([\d.]+) ms")


def build_peer(bench: Bench, source: Path) -> Path:
    program = bench.work / "cometbft"
    if not (source / "go.mod").is_file() or not shutil.which("go"):
        raise BenchmarkError(f"This needs Go, and the program that measures CometBFT in {source}.")
    log("Building CometBFT")
    if subprocess.run(["go", "build", "-buildvcs=false", "-o", program, "."], cwd=source, check=False).returncode:
        raise BenchmarkError("CometBFT could not be built.")
    return program


def measure_peer(bench: Bench, program: Path) -> dict[str, Figures]:
    def run(clients: int, seconds: int) -> tuple[float, float]:
        with bench.start("cometbft", [program, "-in-flight", clients, "-seconds", seconds]) as child:
            child.finish()
        rate, latency = PEER_FIGURES.findall(child.output.read_text())[0]
        return float(rate), float(latency)

    return {"CometBFT": {"per_s": run(CLIENTS, 10)[0], "one_client_ms": run(1, 2)[1]}}


def measure_build(bench: Bench, build: Path) -> dict[str, Figures]:
    options: Command = ["--in-flight", f"1,{CLIENTS}", "--rates", 0, "--kills", 0, "--entries", 0, "--rounds", 1]
    command: Command = [build.resolve() / "speed", "--alone", "--json", "--writes", 30_000, "--seconds", 0, *options]
    rows = {(row["system"], row["in_flight"]): row for row in bench.run_json("speed", command)["rows"]}
    return {
        f"{build}, {name}": {"per_s": rows[system, CLIENTS]["writes_per_s"], "one_client_ms": rows[system, 1]["p50_ms"]}
        for system, name in [("tamga-stream", "on streams"), ("tamga", "with calls")]
    }


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("builds", type=Path, nargs="+", help="folders with release builds of speed and tamga-node")
    parser.add_argument("--peer", type=Path, default=PEER, metavar="FOLDER", help="the Go program for CometBFT")
    parser.add_argument("--rounds", type=int, default=3, help="the number of runs, of which the median is shown")
    parser.add_argument("--json", action="store_true", help="print the figures as JSON")
    given = parser.parse_args()
    if given.rounds < 1:
        parser.error("--rounds must be at least 1")
    for build in given.builds:
        require_programs(build, ["speed", "tamga-node"])
    rounds = []
    with open_bench(given.builds[0], {}) as bench:
        program = build_peer(bench, given.peer)
        for number in range(1, given.rounds + 1):
            systems = measure_peer(bench, program)
            for build in given.builds:
                systems |= measure_build(bench, build)
            log(f"Round {number}: {', '.join(str(round(figures['per_s'])) for figures in systems.values())} a second")
            rounds.append(systems)
    medians = {
        system: {key: statistics.median(one[system][key] for one in rounds) for key in figures}
        for system, figures in rounds[0].items()
    }
    if given.json:
        print(json.dumps({"medians": medians, "rounds": rounds}, indent=1))
        return
    print(f"{'':40}{f'a second, {CLIENTS} clients':>24}{'ratio':>8}{'one client, ms':>16}")
    for system, figures in medians.items():
        ratio = figures["per_s"] / medians["CometBFT"]["per_s"]
        print(f"{system:40}{figures['per_s']:24.0f}{ratio:8.2f}{figures['one_client_ms']:16.1f}")


if __name__ == "__main__":
    try:
        main()
    except BenchmarkError as error:
        print(error, file=sys.stderr)
        sys.exit(error.exit_code)
