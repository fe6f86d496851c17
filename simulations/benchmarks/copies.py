"""Audits and mirrors a national ledger that `national-ledger` writes without nodes."""

import time
from pathlib import Path

from .bench import Bench, Child, Command, Figures, log, measure_folder, read_peak_mib


def write_ledger(bench: Bench) -> Path:
    folder = bench.work / "ledger"
    scale = 0.0005 if bench.is_quick else 1
    with bench.start("ledger", [bench.programs / "national-ledger", "--scale", scale, "--out", folder]) as child:
        child.finish()
    return folder


def count_entries(copy: Path) -> int:
    note = copy / "checkpoint"
    return int(note.read_text().split("\n")[1]) if note.exists() else 0


def switch_source(bench: Bench, copy: Path) -> None:
    """Points the mirror's source at another copy, atomically."""
    link = bench.work / "source.new"
    link.symlink_to(copy)
    link.replace(bench.work / "source")


def time_update(bench: Bench, mirror: Child) -> Figures:
    """Waits until the mirror publishes its source's checkpoint. The memory is the peak since its start."""
    started = time.monotonic()
    size = count_entries(bench.work / "source")
    mirror.wait_until("its update", lambda: count_entries(bench.work / "site") >= size)
    return {"seconds": time.monotonic() - started, "rss_mib": read_peak_mib(mirror.process.pid)}


def measure_copies(bench: Bench) -> Figures:
    """Audits the final copy, and then mirrors the count before and after ten more protocols, polling every second."""
    ledger = bench.ledger or write_ledger(bench)
    pin = ["--genesis", (ledger / "genesis-digest").read_text()]
    entries = count_entries(ledger / "final")
    log(f"  auditing {entries} entries")
    audit = bench.time_tamga("audit", ["audit", ledger / "final", *pin])
    log("  writing a mirror")
    switch_source(bench, ledger / "counting")
    command: Command = [bench.programs / "tamga", "--json", "mirror", bench.work / "source", "site", "--every", 1]
    with bench.start("mirror", [*command, *pin]) as mirror:
        first = time_update(bench, mirror)
        switch_source(bench, ledger / "ten-more")
        update = time_update(bench, mirror)
    updates = {"first_update": first, "next_update": update, **measure_folder(bench.work / "site")}
    return {"entries": entries, "audit": audit, "mirror": updates}
