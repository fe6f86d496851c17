"""Compares the CPU time that several builds need for identifications, pages and an audit.

A rented machine's speed changes from minute to minute, so all builds do each job at the same time, and only the CPU
time of the measured processes counts. Every build gets an election of its own, played by the same `election-day`.
"""

import shutil
import statistics
from collections.abc import Callable, Sequence
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack
from dataclasses import dataclass, replace
from functools import partial
from pathlib import Path

from .bench import Bench, BenchmarkError, Command, Figures, log
from .day import NATIONAL_VOTERS, Day, start_day
from .meter import read_cpu_seconds
from .web import list_station_pages, run_wrk

# Identifications are measured between these shares of the voters, which leaves out the founding and the count.
FIRST_SHARE = 0.1
LAST_SHARE = 0.9
PAGE_SECONDS = 4


@dataclass(frozen=True)
class Build:
    """One build, and its running election."""

    name: str
    bench: Bench
    day: Day


def prepare_bench(bench: Bench, number: int, programs: Path) -> Bench:
    """Returns a bench with one build's programs. `election-day` starts the node that is in its own folder."""
    folder = bench.work / f"build-{number}"
    (folder / "bin").mkdir(parents=True)
    shutil.copy(bench.programs / "election-day", folder / "bin")
    for name in ("tamga", "tamga-node"):
        (folder / "bin" / name).symlink_to(programs.resolve() / name)
    return replace(bench, programs=folder / "bin", work=folder)


def measure_identifications(voters: int, build: Build) -> float:
    """Returns the nodes' CPU time for one identification, in microseconds."""
    day = build.day

    def sample(share: float) -> tuple[float, int]:
        day.wait_for_voters(round(share * voters))
        return sum(read_cpu_seconds(day.find_process(node)) for node in day.nodes), day.nodes[0].count_entries()

    first_seconds, first_entries = sample(FIRST_SHARE)
    last_seconds, last_entries = sample(LAST_SHARE)
    if last_entries <= first_entries:
        raise BenchmarkError("Voting ended before it had been measured. Use a larger --scale.")
    return (last_seconds - first_seconds) / (last_entries - first_entries) * 1e6


def measure_pages(build: Build) -> float:
    """Returns a follower's CPU time for rendering one station's page, in microseconds."""
    node = build.day.find_node("follower")
    process = build.day.find_process(node)
    # The node's caches would hold every page of so small an election, and a made-up query bypasses them.
    paths = [f"{path}?uncached" for path in list_station_pages(build.day.read_report()["stations"])]
    before = read_cpu_seconds(process)
    run = run_wrk(build.bench, node.read_address("public"), paths, PAGE_SECONDS)
    served: int = run["requests"] - run["not_2xx"]
    if not served:
        raise BenchmarkError(f"{build.name} served no page")
    return (read_cpu_seconds(process) - before) / served * 1e6


def measure_audit(day: Day, build: Build) -> float:
    """Returns the CPU time of an audit of one election's copy, in seconds."""
    arguments: Command = ["audit", day.folder / "copy", "--genesis", day.read_report()["election_id"]]
    return float(build.bench.time_tamga("audit", arguments)["cpu_seconds"])


def run_together[Measured](builds: Sequence[Build], job: Callable[[Build], Measured]) -> list[Measured]:
    with ThreadPoolExecutor(len(builds)) as pool:
        return list(pool.map(job, builds))


def compare_builds(bench: Bench, folders: Sequence[Path], scale: float, turns: int) -> list[Figures]:
    """Returns each build's figures. Those of pages and audits are medians of `turns` runs."""

    def repeat(job: Callable[[Build], float]) -> list[float]:
        return [statistics.median(runs) for runs in zip(*(run_together(builds, job) for _ in range(turns)))]

    with ExitStack() as stack:
        builds = []
        for number, folder in enumerate(folders):
            own = prepare_bench(bench, number, folder)
            day = stack.enter_context(start_day(own, "day", ["--scale", scale, "--serve"]))
            builds.append(Build(str(folder), own, day))
        log("Identifications")
        identifications = run_together(builds, partial(measure_identifications, round(scale * NATIONAL_VOTERS)))
        for build in builds:
            build.day.child.wait_until("its report", build.day.read_report)
        log("Pages")
        pages = repeat(measure_pages)
        for build in builds:
            # When interrupted, a serving simulation exits with the election's own code.
            build.day.child.stop()
            build.day.finish()
    log("Audits")
    audits = repeat(partial(measure_audit, builds[0].day))
    return [
        {"build": build.name, "identification_us": round(voter, 1), "page_us": round(page, 1), "audit_seconds": audit}
        for build, voter, page, audit in zip(builds, identifications, pages, audits)
    ]
