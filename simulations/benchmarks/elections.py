"""Runs the two national elections, and measures what happens to their ledgers afterwards."""

from pathlib import Path

from .bench import Bench, Command, Figures, log, measure_folder, read_peak_mib
from .day import LANGUAGES, Day, start_day
from .web import Turns, compare_pages, run_wrk

READERS = 100
TABLES = [f"/{language}/tables/stations.{suffix}" for language in LANGUAGES for suffix in ("csv", "xlsx")]


def list_options(bench: Bench, election: str) -> Command:
    size: Command = ["--scale", 0.0005, "--readers", 2] if bench.is_quick else ["--scale", 1, "--readers", READERS]
    return ["--election", election, *size]


def read_peak_memory(day: Day) -> list[int]:
    """Returns each node's peak resident memory so far, in MiB."""
    return [read_peak_mib(day.find_process(node)) for node in day.nodes]


def measure_round(bench: Bench, folder: Path, report: Figures) -> Figures:
    """Audits the copy that the simulation downloaded, as a court would: with `tamga audit`, and without a cache."""
    log(f"  auditing {report['entries']} entries")
    audit = bench.time_tamga(f"audit-{folder.name}", ["audit", folder / "copy", "--genesis", report["election_id"]])
    folder_bytes = max(measure_folder(data)["bytes"] for data in folder.glob("node-*/data"))
    return {"report": report | {"second_round": None}, "audit": audit, "node_folder_bytes": folder_bytes}


def measure_parliament(bench: Bench) -> Figures:
    """Runs the election, floods a node with requests for its final pages, and then audits and mirrors the ledger."""
    with start_day(bench, "parliament", [*list_options(bench, "parliament"), "--serve"]) as day:
        day.child.wait_until("its report", day.read_report)
        report = day.read_report()
        node = day.find_node("follower")
        turns = Turns(1, 1) if bench.is_quick else Turns(3, 3)
        pages = compare_pages(bench, node, report["stations"], turns)
        # The day's readers rarely ask for the largest tables, which take the most memory to build.
        run_wrk(bench, node.read_address("public"), TABLES, seconds=2 * turns.count * turns.seconds)
        memory = read_peak_memory(day)
        # When interrupted, a serving simulation exits with the election's own code.
        day.child.stop()
        day.finish()
    rounds = [measure_round(bench, day.folder, report)]
    log("  writing a mirror")
    site = bench.work / "site"
    mirror = bench.time_tamga("mirror", ["mirror", day.folder / "copy", site, "--genesis", report["election_id"]])
    return {"rounds": rounds, "pages": pages, "rss_mib_after_pages": memory, "mirror": mirror | measure_folder(site)}


def measure_president(bench: Bench) -> Figures:
    """Runs both rounds. The first round's nodes keep running during the second."""
    with start_day(bench, "president", list_options(bench, "president")) as day:
        first = day.finish()
    reports = enumerate(filter(None, [first, first["second_round"]]), start=1)
    return {"rounds": [measure_round(bench, day.folder / f"round-{number}", report) for number, report in reports]}
