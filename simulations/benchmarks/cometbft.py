"""Compares Tamga's write rate with that of CometBFT, in alternating runs.

Both systems run three nodes that each check two Ed25519 signatures on a record of 300 bytes, agree on its order and
store it on disk. Each client waits for its record before it sends the next. The conditions favour CometBFT: it is
tuned for loopback, its clients call the mempool in the same process, and it has no TLS, signed verdicts or state.
"""

import re
import statistics
import subprocess
from dataclasses import dataclass
from pathlib import Path

from .bench import Bench, BenchmarkError, Command, Figures, log

SOURCE = Path(__file__).resolve().parents[1] / "cometbft"
PEER_FIGURES = re.compile(r"(\d+) records a second, median ([\d.]+) ms")
PEER_VERSION = re.compile(r"github\.com/cometbft/cometbft v(\S+)")


@dataclass(frozen=True)
class Size:
    """How long each system runs, and under which load."""

    rounds: int
    clients: int
    peer_seconds: int
    writes: int


FULL = Size(rounds=3, clients=1_024, peer_seconds=10, writes=30_000)
QUICK = Size(rounds=1, clients=16, peer_seconds=1, writes=100)


def build_peer(bench: Bench) -> Path:
    log("  Building CometBFT")
    program = bench.work / "cometbft"
    command = [str(bench.tools["go"]), "build", "-buildvcs=false", "-o", str(program), "."]
    if subprocess.run(command, cwd=SOURCE, check=False).returncode != 0:
        raise BenchmarkError(f"The program in {SOURCE} could not be built.")
    return program


def measure_peer(bench: Bench, program: Path, size: Size) -> dict[str, Figures]:
    def run(clients: int, seconds: int) -> tuple[float, float]:
        with bench.start("cometbft", [program, "-in-flight", clients, "-seconds", seconds]) as child:
            child.finish()
        rate, latency = PEER_FIGURES.findall(child.output.read_text())[0]
        return float(rate), float(latency)

    return {"cometbft": {"per_s": run(size.clients, size.peer_seconds)[0], "one_client_ms": run(1, 2)[1]}}


def measure_tamga(bench: Bench, size: Size) -> dict[str, Figures]:
    load: Command = ["--in-flight", f"1,{size.clients}", "--writes", size.writes, "--seconds", 0, "--rounds", 1]
    nothing_else: Command = ["--alone", "--rates", 0, "--kills", 0, "--entries", 0]
    report = bench.run_json("speed", [bench.programs / "speed", "--json", *load, *nothing_else])
    rows = {(row["system"], row["in_flight"]): row for row in report["rows"]}
    return {
        system: {"per_s": rows[system, size.clients]["writes_per_s"], "one_client_ms": rows[system, 1]["p50_ms"]}
        for system in ("tamga-stream", "tamga")
    }


def measure_cometbft(bench: Bench) -> Figures:
    """Returns each round's figures by system, and their medians."""
    size = QUICK if bench.is_quick else FULL
    program = build_peer(bench)
    rounds = []
    for number in range(1, size.rounds + 1):
        systems = measure_peer(bench, program, size) | measure_tamga(bench, size)
        log(f"  round {number}: {', '.join(f'{name} {one["per_s"]:.0f}' for name, one in systems.items())} a second")
        rounds.append(systems)
    medians = {
        system: {key: statistics.median(one[system][key] for one in rounds) for key in figures}
        for system, figures in rounds[0].items()
    }
    version = PEER_VERSION.findall((SOURCE / "go.mod").read_text())[0]
    return {"version": version, "clients": size.clients, "medians": medians, "rounds": rounds}
