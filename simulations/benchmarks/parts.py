"""The parts of the measurement. Each can be run by itself, and returns its figures as JSON."""

from collections.abc import Callable
from dataclasses import dataclass

from .bench import Bench, BenchmarkError, Figures
from .cometbft import measure_cometbft
from .commands import measure_commands
from .connections import measure_connections
from .copies import measure_copies
from .elections import measure_parliament, measure_president
from .faults import measure_sick_node
from .protocols import measure_protocols
from .readers import QUICK_LOAD, Load, measure_readers, measure_verdicts

Measure = Callable[[Bench], Figures]


@dataclass(frozen=True)
class Part:
    """One measurement, and what it needs."""

    purpose: str
    # A rough duration on two cores, for planning a run.
    minutes: int
    programs: list[str]
    tools: list[str]
    measure: Measure


def run_program(program: str, full: str, quick: str) -> Measure:
    """Returns a measurement that is one program's JSON report, given the program's options for both sizes."""

    def measure(bench: Bench) -> Figures:
        options = (quick if bench.is_quick else full).split()
        if program == "speed":
            options += ["--etcd", str(bench.tools["etcd"])]
        report = bench.run_json(program, [bench.programs / program, "--json", "--dir", "files", *options])
        if report.get("etcd_missing"):
            raise BenchmarkError(f"etcd did not run: {report['etcd_missing']}")
        return report

    return measure


def run_with_load(measure: Callable[[Bench, Load], Figures]) -> Measure:
    return lambda bench: measure(bench, QUICK_LOAD if bench.is_quick else Load())


DAY = ["election-day", "tamga-node"]
SPEED = ["speed", "tamga-node"]

# The short parts come first, so that a problem shows early.
PARTS = {
    "readers": Part(
        "a node's pages against nginx, during voting", 4, DAY, ["wrk", "nginx"], run_with_load(measure_readers)
    ),
    "verdicts": Part(
        "the latency of identifications beside readers", 12, DAY, ["wrk", "nginx"], run_with_load(measure_verdicts)
    ),
    "throughput": Part(
        "records a second, against etcd",
        10,
        SPEED,
        ["etcd"],
        run_program(
            "speed",
            full="--in-flight 1,256,1024 --rates 1000 --writes 10000 --kills 0 --entries 0",
            quick="--in-flight 1,16 --rates 50 --writes 100 --seconds 0 --kills 0 --entries 0 --rounds 1",
        ),
    ),
    "cometbft": Part("records a second, against CometBFT", 8, SPEED, ["go"], measure_cometbft),
    "recovery": Part(
        "losing the leader; a restart and a new node with a national ledger",
        6,
        SPEED,
        ["etcd"],
        run_program(
            "speed",
            full="--in-flight 0 --rates 0 --rounds 1 --kills 15 --entries 1650000",
            quick="--in-flight 0 --rates 0 --rounds 1 --kills 1 --entries 500",
        ),
    ),
    "sick-node": Part("verdicts while a disk hangs or the leader freezes", 3, DAY, ["strace"], measure_sick_node),
    "outage": Part(
        "offline stations all reconnect at once",
        1,
        ["reconnect", "tamga-node"],
        [],
        run_program("reconnect", full="--devices 300 --records 200", quick="--devices 5 --records 5"),
    ),
    "documents": Part(
        "every station uploads its scans",
        3,
        ["uploads", "tamga-node"],
        [],
        run_program("uploads", full="--documents 2619", quick="--documents 3 --page-kb 10 --baseline-s 1"),
    ),
    "inbox": Part(
        "observers' phones send every station's copy",
        1,
        ["phones", "tamga"],
        [],
        run_program("phones", full="--copies 2619 --phones 500", quick="--copies 6 --phones 2 --page-kb 10"),
    ),
    "commands": Part(
        "entering paper protocols, importing the roll and checking a table",
        1,
        ["tamga", "tamga-node"],
        ["time"],
        measure_commands,
    ),
    "protocols": Part(
        "publishing a country's protocols from a table, and ten times as many; a mirror of them",
        4,
        ["tamga", "tamga-node"],
        ["time"],
        measure_protocols,
    ),
    "connections": Part(
        "nodes, a station and readers on slow connections, and their idle traffic; needs root",
        25,
        ["tamga", "tamga-node"],
        ["ip", "nsenter"],
        measure_connections,
    ),
    "copies": Part(
        "a court's audit and a mirror's updates, on a national ledger that is written without nodes",
        25,
        ["national-ledger", "tamga"],
        ["time"],
        measure_copies,
    ),
    "parliament": Part(
        "a national election; then its pages, a court's audit and a mirror",
        60,
        [*DAY, "tamga"],
        ["wrk", "nginx", "time"],
        measure_parliament,
    ),
    "president": Part("both rounds of a national election", 80, [*DAY, "tamga"], ["time"], measure_president),
}
# The tables are written without these parts if they have no result.
OPTIONAL_PARTS = ["connections", "copies", "president", "protocols"]
