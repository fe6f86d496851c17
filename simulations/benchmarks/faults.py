"""Measures how long devices wait for verdicts while one of five nodes is sick.

Network partitions are not among the faults. The simulator checks the same limit for them, in simulated time.
"""

import os
import signal
import time
from collections.abc import Iterator
from contextlib import contextmanager

from .bench import Bench, BenchmarkError, CheckError, Command, Figures, log
from .day import start_day

NODES = 5
VERDICT_MS_MAX = 10_000


@contextmanager
def hang_disk(bench: Bench, pid: int) -> Iterator[None]:
    """Blocks the process's file writes and syncs."""
    calls = "pwrite64,fsync,fdatasync"
    options: Command = ["-f", "-qq", "-o", os.devnull, "-e", calls, "-e", f"inject={calls}:delay_enter=60s", "-p", pid]
    with bench.start("strace", [bench.tools["strace"], *options]) as tracer:
        try:
            yield
            if not tracer.is_running():
                raise BenchmarkError(str(tracer.describe_failure("could not attach to the node")))
        finally:
            tracer.process.kill()
            tracer.process.wait()


@contextmanager
def freeze(_bench: Bench, pid: int) -> Iterator[None]:
    """Stops the process, so that its connections stay open but never answer."""
    os.kill(pid, signal.SIGSTOP)
    try:
        yield
    finally:
        os.kill(pid, signal.SIGCONT)


FAULTS = [("leader", hang_disk), ("follower", hang_disk), ("leader", freeze)]


def measure_sick_node(bench: Bench) -> Figures:
    """Injects each fault in turn during voting, and lets the cluster recover between them."""
    scale, rate, fault_seconds, recovery_seconds = (0.0005, 40, 2, 2) if bench.is_quick else (0.03, 490, 20, 8)
    faults = []
    with start_day(bench, "sick-node", ["--scale", scale, "--rate", rate], NODES) as day:
        day.wait_for_voters(1)
        for role, fault in FAULTS:
            time.sleep(recovery_seconds)
            sick = day.find_node(role)
            healthy = next(node for node in day.nodes if node != sick)
            before = healthy.count_entries()
            with fault(bench, day.find_process(sick)):
                time.sleep(fault_seconds)
                entries_per_s = round((healthy.count_entries() - before) / fault_seconds)
            faults.append({"role": role, "fault": fault.__name__, "entries_per_s": entries_per_s})
            log(f"  {role}, {fault.__name__}: {entries_per_s} entries a second")
        report = day.finish()
    if (longest_ms := report["verdict_ms"]["max"]) > VERDICT_MS_MAX:
        raise CheckError(f"a verdict took {longest_ms} ms, but the limit is {VERDICT_MS_MAX} ms")
    return {"rate": rate, "fault_seconds": fault_seconds, "faults": faults, "verdict_ms": report["verdict_ms"]}
