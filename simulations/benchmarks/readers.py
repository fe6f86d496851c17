"""Measures readers and voters competing for a cluster that takes records at a fixed rate."""

from collections.abc import Callable
from dataclasses import dataclass

from .bench import Bench, BenchmarkError, Command, Figures, log
from .day import NATIONAL_VOTERS, Day, Node, start_day
from .web import (
    CONNECTIONS,
    HOME_PAGE,
    Turns,
    compare_with_nginx,
    list_station_pages,
    run_wrk,
    serve_copy,
    summarise_runs,
)

NATIONAL_STATIONS = 2_619
FULL_TILE = "/tile/0/000"
TILE_WIDTH = 256
PROOFS = 1_000
# The time allowed for copying the responses to nginx. It is generous, because voters who never arrive cost little.
SPARE_SECONDS = 420
SCALE_MIN = 0.002
MIXED_PATHS = [
    HOME_PAGE,
    "/ru/stations/5",
    "/checkpoint",
    FULL_TILE,
    "/api/v1/proofs/inclusion?leaf=7",
    "/api/v1/turnout",
]


@dataclass(frozen=True)
class Load:
    """The size of a measurement. The defaults are those of the published figures."""

    records_per_s: int = 500
    # The length of one run of wrk.
    seconds: int = 3
    # For `measure_readers`: the runs for each kind of response and each server.
    turns: int = 5
    # For `measure_verdicts`: the size of each election, and the rate of the mixed requests.
    scale: float = 0.01
    requests_per_s: int = 1_000


QUICK_LOAD = Load(records_per_s=100, seconds=1, turns=1, scale=0.0005, requests_per_s=50)


def list_targets(stations: int, size: int) -> dict[str, list[str]]:
    """Returns the paths of each kind of response, for a ledger of `size` entries."""
    leaves = range(0, size, max(1, size // PROOFS))
    return {
        "home page": [HOME_PAGE],
        "station pages": list_station_pages(stations),
        "checkpoint": ["/checkpoint"],
        "inclusion proofs": [f"/api/v1/proofs/inclusion?leaf={leaf}&size={size}" for leaf in leaves],
        "tile": [FULL_TILE],
        # The first bundles hold the roll, and are far larger than those of election day.
        "entry bundle": [f"/tile/entries/{min(size // TILE_WIDTH - 1, 999):03}"],
    }


def wait_for_follower(day: Day, voters: int) -> Node:
    """Returns a follower, once voting is under way and it serves everything that the readers ask for."""
    day.wait_for_voters(voters)
    node = day.find_node("follower")
    day.child.wait_until("a full tile", lambda: node.count_identified() and node.count_published() >= TILE_WIDTH)
    return node


def measure_readers(bench: Bench, load: Load) -> Figures:
    """Compares a follower with nginx during voting, when every new checkpoint changes the pages.

    The election has all the country's stations, and enough voters to outlast the measurement. It is then interrupted.
    """
    seconds = len(list_targets(1, 1)) * 2 * load.turns * load.seconds + SPARE_SECONDS
    scale = min(1.0, max(SCALE_MIN, round(seconds * load.records_per_s / NATIONAL_VOTERS, 3)))
    # Even the smallest election has 36 ordinary stations.
    stations = 36 if bench.is_quick else NATIONAL_STATIONS
    options: Command = ["--scale", scale, "--rate", load.records_per_s]
    rows = []
    with start_day(bench, "readers", options if bench.is_quick else [*options, "--all-stations"]) as day:
        node = wait_for_follower(day, load.records_per_s * (1 if bench.is_quick else 10))
        for name, paths in list_targets(stations, node.count_published()).items():
            rows.append(compare_with_nginx(bench, node, name, paths, Turns(load.turns, load.seconds)))
            if node.count_identified() >= round(scale * NATIONAL_VOTERS):
                raise BenchmarkError(f"voting ended before the {name} had been measured")
    return {"records_per_s": load.records_per_s, "scale": scale, "rows": rows}


def measure_verdicts(bench: Bench, load: Load) -> Figures:
    """Measures the latency of identifications in four small elections, each with other readers.

    In the last one, the readers only ask nginx. That shows what sharing the cores costs a cluster that nobody reads.
    """
    pause_ms = max(1, CONNECTIONS * 1_000 // load.requests_per_s)

    def read_while_voting(day: Day, node: Node, address: str, paths: list[str], pause_ms: int = 0) -> list[Figures]:
        runs: list[Figures] = []
        while day.child.is_running() and 0 < node.count_identified() < round(load.scale * NATIONAL_VOTERS):
            runs.append(summarise_runs([run_wrk(bench, address, paths, load.seconds, len(runs) + 1, pause_ms)]))
        return runs

    def read_mixed(day: Day, node: Node) -> list[Figures]:
        return read_while_voting(day, node, node.read_address("public"), MIXED_PATHS, pause_ms)

    def read_node(day: Day, node: Node) -> list[Figures]:
        return read_while_voting(day, node, node.read_address("public"), MIXED_PATHS)

    def read_nginx(day: Day, node: Node) -> list[Figures]:
        with serve_copy(bench, node, "mixed", MIXED_PATHS) as (address, files, _):
            return read_while_voting(day, node, address, files)

    cases: dict[str, Callable[[Day, Node], list[Figures]]] = {
        "quiet": lambda _day, _node: [],
        "mixed": read_mixed,
        "saturated": read_node,
        "files": read_nginx,
    }
    figures: Figures = {"rate": load.records_per_s, "readers": load.requests_per_s}
    options: Command = ["--scale", load.scale, "--rate", load.records_per_s]
    for name, read in cases.items():
        # A desk waits for each verdict, so with few stations the voters would queue inside the benchmark.
        with start_day(bench, name, options if bench.is_quick else [*options, "--all-stations"]) as day:
            follower = wait_for_follower(day, 1)
            seconds_before, promises_before = day.sum_promises()
            runs = read(day, follower)
            day.wait_for_voters(round(0.9 * load.scale * NATIONAL_VOTERS))
            seconds, promises = day.sum_promises()
            report = day.finish()
        figures[name] = {"verdict_ms": report["verdict_ms"], "identifications": report["identifications"]}
        figures[name]["node_mean_ms"] = 1_000 * (seconds - seconds_before) / max(1, promises - promises_before)
        figures[name]["readers"] = runs
        log(f"  {name}: {report['verdict_ms']}")
    return figures
