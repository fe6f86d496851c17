"""Submits records continuously, while the nodes are replaced one at a time."""

import threading
from collections.abc import Callable, Iterator
from concurrent.futures import Future, ThreadPoolExecutor
from contextlib import contextmanager
from functools import partial
from pathlib import Path

from benchmarks.bench import Figures, log
from benchmarks.browser import wait_for

from . import ledger, plan
from .deployment import Deployment
from .machine import Machine, require_equal
from .station import PollingStation

# The registry lets a desk look up 30 voters a minute.
VOTER_SECONDS = 2


class Complainant:
    """Files and withdraws complaints with commands, which print each record's verdict."""

    def __init__(self, machine: Machine, deployment: Deployment) -> None:
        self.machine = machine
        self.genesis = deployment.genesis
        self.acknowledged: list[Figures] = []
        office = deployment.offices["lawyers"]
        self.key = office.folder / "keys/record.key"
        self.passphrase = office.machine.write_passphrase()
        machine.run("trust", "add", "trial", self.genesis, *map(deployment.locate_node, plan.ORGANISATIONS))

    def submit(self, verdict: str, *options: str) -> str:
        """Submits a step of a case, which must get this verdict. Returns the record's id."""
        draft = f"{len(self.acknowledged)}.cbor"
        (self.machine.folder / "case.txt").write_text(f"The document of {draft}\n")
        case = ["--by", "lawyers", "--station", str(plan.BUSY_STATION), "--document", "case.txt", *options]
        self.machine.run("record", "draft", "case", "trial", *case, "--out", draft)
        signer: list[str | Path] = ["--key", self.key, "--passphrase-file", self.passphrase]
        answer = self.machine.run("record", "submit", draft, "trial", *signer, exit_codes=(0, 1))
        require_equal(f"the verdict on {draft}", answer.get("verdict"), verdict)
        self.acknowledged.append(answer)
        return str(answer["record"])

    def complain(self) -> None:
        """Leaves no case open. The last record names a case that does not exist, so that refusals are covered too."""
        case = self.submit("accepted", "--state", "filed")
        self.submit("accepted", "--state", "withdrawn", "--opened-by", case)
        self.submit("refused: case-unknown", "--state", "withdrawn", "--opened-by", self.genesis)


class Load:
    def __init__(self, station: PollingStation, complainant: Complainant) -> None:
        self.station = station
        self.complainant = complainant
        self.stopping = threading.Event()
        self.workers: list[Future[None]] = []

    def repeat(self, work: Callable[[], None], pause_seconds: float) -> None:
        while not self.stopping.wait(pause_seconds):
            work()

    @contextmanager
    def run(self) -> Iterator[None]:
        with ThreadPoolExecutor() as pool:
            self.workers = [
                pool.submit(self.repeat, self.station.serve_voter, VOTER_SECONDS),
                pool.submit(self.repeat, self.complainant.complain, 0),
            ]
            try:
                yield
            finally:
                self.stopping.set()
        self.raise_failure()

    def raise_failure(self) -> None:
        for worker in self.workers:
            if worker.done():
                worker.result()

    def wait_for_progress(self, when: str) -> None:
        """Waits for two more records of each kind. The first may have been under way already."""
        ballots = self.station.ballots + 2
        verdicts = len(self.complainant.acknowledged) + 2

        def has_progressed() -> bool:
            self.raise_failure()
            return self.station.ballots >= ballots and len(self.complainant.acknowledged) >= verdicts

        wait_for(f"records to be acknowledged {when}", has_progressed)


def upgrade_nodes(deployment: Deployment, load: Load, programs: Path) -> None:
    """Upgrades each server's office and node, and waits for /readyz in between (docs/guides/runbook.md)."""
    load.wait_for_progress("before the upgrade")
    for name, server in deployment.servers.items():

        def start_node(name: str) -> None:
            load.wait_for_progress(f"while the node of {name} is down")
            deployment.servers[name].take("start")

        server.upgrade(programs, partial(start_node, name))
        ledger.fetch(f"{deployment.locate_admin(name)}/readyz")
        # CHANGELOG.md requires this for each existing folder.
        config = server.folder / "round-1/node/node.toml"
        server.machine.run("retention", "--config", config, "--confirm", program="tamga-node")
        load.wait_for_progress(f"after the node of {name} has returned")
        log(f"  {name}: {load.station.ballots} voters and {len(load.complainant.acknowledged)} verdicts so far")
