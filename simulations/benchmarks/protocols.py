"""Publishes an invented table the size of Georgia's first round of 2018, and one ten times as large."""

import json
import random
import time
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

from .bench import Bench, CheckError, Child, Command, Figures, measure_folder, read_peak_mib

STATIONS = 3_694
CANDIDATES = 25
STATIONS_PER_DISTRICT = 50
LATE_PROTOCOLS = 10


def write_table(file: Path, stations: int, seed: int = 0) -> list[int]:
    """Writes the results, and returns each candidate's total."""
    generator = random.Random(stations + seed)
    totals = [0] * CANDIDATES
    with file.open("w", encoding="utf-8") as table:
        numbers = ",".join(f"n{number + 1}" for number in range(CANDIDATES))
        table.write(f"district,station,main_list,special_list,took_part,invalid,{numbers}\n")
        for row in range(stations):
            votes = [generator.randint(0, 400 // rank**2 + 2) for rank in range(1, CANDIDATES + 1)]
            totals = [total + count for total, count in zip(totals, votes, strict=True)]
            district, station = divmod(row, STATIONS_PER_DISTRICT)
            cells = [district + 1, station + 1, generator.randint(800, 1_500), 10, sum(votes) + 15, 15, *votes]
            table.write(",".join(map(str, cells)) + "\n")
    return totals


def list_children(parent: int) -> list[int]:
    children = []
    for status in Path("/proc").glob("[0-9]*/status"):
        try:
            if f"\nPPid:\t{parent}\n" in status.read_text():
                children.append(int(status.parent.name))
        except OSError:
            # The process has ended since the folder was listed.
            continue
    return children


@contextmanager
def start_rehearsal(bench: Bench, name: str) -> Iterator[Child]:
    with bench.start(name, [bench.programs / "tamga", "--json", "protocols", "rehearse", name]) as rehearsal:
        rehearsal.wait_until("serving", lambda: '"serving"' in rehearsal.output.read_text())
        yield rehearsal


def define_election(bench: Bench, name: str, table: str) -> Figures:
    return bench.time_tamga(f"{name}-define", ["protocols", "define", table, "--rule", "majority", "--out", name])


def publish_table(bench: Bench, name: str, table: str, step: str) -> Figures:
    key = f"{name}/rehearsal/cec/organisation/record.key"
    return bench.time_tamga(f"{name}-{step}", ["protocols", "publish", name, table, "--count", "hand", "--key", key])


def measure_size(bench: Bench, stations: int) -> Figures:
    name = f"stations-{stations}"
    table = f"{name}.csv"
    totals = write_table(bench.work / table, stations)
    figures: Figures = {"stations": stations, "define": define_election(bench, name, table)}
    started = time.monotonic()
    with start_rehearsal(bench, name) as rehearsal:
        figures["found"] = {"seconds": time.monotonic() - started, "rss_mib": read_peak_mib(rehearsal.process.pid)}
        for step in ("publish", "repeat"):
            figures[step] = publish_table(bench, name, table, step)
        figures["audit"] = bench.time_tamga(f"{name}-audit", ["results", name, "--afresh"])
        figures["node_rss_mib"] = [read_peak_mib(node) for node in list_children(rehearsal.process.pid)]
    result = json.loads((bench.work / f"{name}-audit.out").read_text())["certain"]["constituencies"][0]
    if result["counts"][:CANDIDATES] != totals:
        raise CheckError(f"The published totals differ from those of {table}.")
    return figures


def time_update(bench: Bench, mirror: Child, name: str, step: str) -> Figures:
    """Waits until a running mirror publishes everything that the nodes do."""
    started = time.monotonic()
    bench.time_tamga(f"{name}-{step}-checkpoint", ["checkpoint", name])
    size = json.loads((bench.work / f"{name}-{step}-checkpoint.out").read_text())["checkpoint"]["size"]
    note = bench.work / "site/checkpoint"
    mirror.wait_until("its update", lambda: note.exists() and int(note.read_text().split("\n")[1]) >= size)
    return {"seconds": time.monotonic() - started, "rss_mib": read_peak_mib(mirror.process.pid)}


def measure_mirror(bench: Bench, stations: int) -> Figures:
    """Mirrors a ledger that lacks a few protocols, and then publishes those. The mirror polls every second."""
    name = "mirrored"
    write_table(bench.work / "all.csv", stations)
    rows = (bench.work / "all.csv").read_text().splitlines(keepends=True)
    (bench.work / "early.csv").write_text("".join(rows[:-LATE_PROTOCOLS]))
    define_election(bench, name, "all.csv")
    with start_rehearsal(bench, name):
        publish_table(bench, name, "early.csv", "early")
        command: Command = [bench.programs / "tamga", "--json", "mirror", name, "site", "--every", 1]
        with bench.start("mirror", command) as mirror:
            first = time_update(bench, mirror, name, "first")
            publish_table(bench, name, "all.csv", "late")
            update = time_update(bench, mirror, name, "second")
    return {"first_update": first, "next_update": update, **measure_folder(bench.work / "site")}


def measure_protocols(bench: Bench) -> Figures:
    stations = 20 if bench.is_quick else STATIONS
    sizes = [measure_size(bench, stations), measure_size(bench, 10 * stations)]
    return {"sizes": sizes, "mirror": measure_mirror(bench, stations)}
