#!/usr/bin/env python3
"""Measures how long devices wait for verdicts while one of five nodes is sick, at 490 records a second.

    simulations/sick-node.py FOLDER_OF_PROGRAMS

Needs release builds of `election-day` and `tamga-node`, and strace. Each fault lasts 20 s. The exit code is 0 if every
verdict came within 10 s and the election passed its checks, 1 if not, and 2 if the faults could not be injected.
"""

import json
import os
import signal
import subprocess
import sys
import tempfile
import time
import urllib.request
from collections.abc import Callable, Iterator
from contextlib import AbstractContextManager, contextmanager
from pathlib import Path
from typing import Any

NODES = range(1, 6)
FAULT_SECONDS = 20
RECOVERY_SECONDS = 8
VERDICT_MS_MAX = 10_000
DIRECT = urllib.request.build_opener(urllib.request.ProxyHandler({}))


def get(day: Path, node: int, listener: str, path: str) -> Any:
    """Returns a node's JSON answer, or an empty object if it gives none."""
    try:
        address = json.loads((day / f"node-{node}/data/addresses.json").read_text())[listener]
        return json.load(DIRECT.open(f"http://{address}{path}", timeout=2))
    except (OSError, ValueError):
        return {}


def identified(day: Path, node: int) -> int:
    """Returns the turnout that a node publishes."""
    rows = get(day, node, "public", "/api/v1/turnout").get("nation_cumulative", [])
    return max((int(row["total"]) for row in rows), default=0)


def process_id(parent: int, node: int) -> int:
    """Finds a node among the simulation's child processes."""
    for children in Path(f"/proc/{parent}/task").glob("*/children"):
        for pid in children.read_text().split():
            if f"node-{node}/node.toml" in Path(f"/proc/{pid}/cmdline").read_text():
                return int(pid)
    raise RuntimeError(f"node {node} is not running")


@contextmanager
def hung_disk(pid: int) -> Iterator[None]:
    """Blocks the process's file writes and syncs."""
    calls = "pwrite64,fsync,fdatasync"
    delay = f"inject={calls}:delay_enter={2 * FAULT_SECONDS}s"
    tracer = subprocess.Popen(["strace", "-f", "-qq", "-o", os.devnull, "-e", calls, "-e", delay, "-p", str(pid)])
    try:
        yield
        if tracer.poll() is not None:
            raise RuntimeError("strace could not attach to the node")
    finally:
        tracer.kill()
        tracer.wait()


@contextmanager
def frozen(pid: int) -> Iterator[None]:
    """Stops the process, so that its connections stay open but never answer."""
    os.kill(pid, signal.SIGSTOP)
    try:
        yield
    finally:
        os.kill(pid, signal.SIGCONT)


FAULTS: list[tuple[str, Callable[[int], AbstractContextManager[None]]]] = [
    ("leader", hung_disk),
    ("follower", hung_disk),
    ("leader", frozen),
]


def inject_faults(simulation: subprocess.Popen[bytes], day: Path) -> None:
    """Waits for the first voters, then injects each fault in turn and prints the rate that the other nodes kept."""
    while identified(day, 1) == 0:
        if simulation.poll() is not None:
            raise RuntimeError("the simulation ended before the first voter")
        time.sleep(0.3)
    for role, fault in FAULTS:
        time.sleep(RECOVERY_SECONDS)
        sick = next((node for node in NODES if get(day, node, "admin", "/status").get("role") == role), None)
        if sick is None:
            raise RuntimeError(f"no node is a {role}")
        healthy = next(node for node in NODES if node != sick)
        before = get(day, healthy, "admin", "/status").get("applied_size", 0)
        with fault(process_id(simulation.pid, sick)):
            time.sleep(FAULT_SECONDS)
            after = get(day, healthy, "admin", "/status").get("applied_size", 0)
        print(f"{role}, {fault.__name__}: {(after - before) / FAULT_SECONDS:.0f} entries a second", flush=True)


def main(programs: Path, work: Path) -> int:
    """Runs the election with the faults, and returns the exit code."""
    day = work / "day"
    report = work / "report.json"
    options = ["--scale", "0.03", "--nodes", "5", "--rate", "490", "--rules", "3"]
    simulation = subprocess.Popen([programs / "election-day", *options, "--dir", day, "--report", report])
    try:
        inject_faults(simulation, day)
        if simulation.wait() != 0:
            return 1
    except RuntimeError as error:
        print(error, file=sys.stderr)
        return 2
    finally:
        # The simulation stops its own nodes.
        simulation.terminate()
        simulation.wait()
    latency = json.loads(report.read_text())["verdict_ms"]
    print(f"verdict latency in ms: {latency}")
    return 0 if latency["max"] <= VERDICT_MS_MAX else 1


if __name__ == "__main__":
    if len(sys.argv) != 2:
        print(__doc__, file=sys.stderr)
        sys.exit(2)
    with tempfile.TemporaryDirectory() as folder:
        sys.exit(main(Path(sys.argv[1]).resolve(), Path(folder)))
