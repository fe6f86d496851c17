"""Publishes an invented table the size of Georgia's first round of 2018, and one ten times as large."""

import json
import random
import time
from pathlib import Path

from .bench import Bench, CheckError, Command, Figures, read_peak_mib

STATIONS = 3_694
CANDIDATES = 25
STATIONS_PER_DISTRICT = 50


def write_table(file: Path, stations: int) -> list[int]:
    """Writes the results, and returns each candidate's total."""
    generator = random.Random(stations)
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


def measure_size(bench: Bench, stations: int) -> Figures:
    name = f"stations-{stations}"
    table = f"{name}.csv"
    totals = write_table(bench.work / table, stations)
    define: Command = ["protocols", "define", table, "--rule", "majority", "--out", name]
    figures: Figures = {"stations": stations, "define": bench.time_tamga(f"{name}-define", define)}
    started = time.monotonic()
    with bench.start(name, [bench.programs / "tamga", "--json", "protocols", "rehearse", name]) as rehearsal:
        rehearsal.wait_until("serving", lambda: '"serving"' in rehearsal.output.read_text())
        figures["found"] = {"seconds": time.monotonic() - started, "rss_mib": read_peak_mib(rehearsal.process.pid)}
        key = f"{name}/rehearsal/cec/organisation/record.key"
        for step in ("publish", "repeat"):
            publish: Command = ["protocols", "publish", name, table, "--count", "hand", "--key", key]
            figures[step] = bench.time_tamga(f"{name}-{step}", publish)
        figures["audit"] = bench.time_tamga(f"{name}-audit", ["results", name, "--afresh"])
        figures["node_rss_mib"] = [read_peak_mib(node) for node in list_children(rehearsal.process.pid)]
    result = json.loads((bench.work / f"{name}-audit.out").read_text())["certain"]["constituencies"][0]
    if result["counts"][:CANDIDATES] != totals:
        raise CheckError(f"The published totals differ from those of {table}.")
    return figures


def measure_protocols(bench: Bench) -> Figures:
    stations = 20 if bench.is_quick else STATIONS
    return {"sizes": [measure_size(bench, stations), measure_size(bench, 10 * stations)]}
