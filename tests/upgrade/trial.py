"""The trial's stages, in order."""

from collections.abc import Callable
from pathlib import Path

from benchmarks.bench import Figures, log

from . import ledger, plan
from .deployment import SECOND_OFFICER, Deployment
from .inbox import Inbox
from .load import Complainant, Load, upgrade_nodes
from .machine import Machine, map_in_parallel, require, require_equal
from .mirror import Mirror
from .office import Console
from .station import PollingStation, enrol

# At each small station, this many people vote before the upgrade, and one more after it.
EARLY_VOTERS = 4
CANDIDATES = 3
WINNER = 2


class Trial:
    def __init__(self, add_machine: Callable[[str], Machine]) -> None:
        """Takes an election to the middle of its day, with the old programs."""
        log("founding the election")
        self.deployment = deployment = Deployment(add_machine)
        self.nodes = [deployment.locate_node(name) for name in plan.ORGANISATIONS]
        log("appointing the holders, and submitting the roll")
        deployment.prepare()
        log("enrolling the stations, and opening the polls")
        self.stations = [PollingStation(add_machine(f"station-{number}"), number) for number in plan.ROLLS]
        self.busy_station = self.stations[0]
        central = deployment.open_console("cec")
        enrol(self.stations, central, deployment.open_console("university"))
        deployment.start_voting()
        map_in_parallel(PollingStation.open_polls, self.stations)
        for station in self.stations:
            for _ in range(EARLY_VOTERS):
                station.serve_voter()
        # The district's key waits for its second signature until after the upgrade.
        self.waiting = central.draft(
            "/requests", {"key": deployment.request_key(deployment.district), "with": "university"}
        )
        central.sign(self.waiting)
        self.inbox = Inbox(add_machine("inbox"), deployment)
        self.mirror = Mirror(add_machine("mirror"), self.nodes[1], deployment.genesis)
        self.complainant = Complainant(add_machine("complainant"), deployment)
        self.auditor = add_machine("auditor")
        self.audit(self.nodes[0])
        self.old_entries = ledger.read_entries(self.nodes[0])

    def audit(self, source: str | Path) -> Figures:
        report = self.auditor.run("audit", source, "--genesis", self.deployment.genesis)
        require_equal(f"the findings in {source}", report["audit"]["findings"], [])
        return report

    def check_ledger(self) -> int:
        """Checks that all nodes have everything that was acknowledged so far. Returns the number of entries."""
        for station in self.stations:
            station.wait_for_delivery()
        size = ledger.wait_for_agreement(self.nodes)
        entries = ledger.read_entries(self.nodes[0])
        ledger.check_history(self.old_entries, entries)
        ledger.check_verdicts(self.complainant.acknowledged, entries)
        ledger.check_identifications({station.number: station.ballots for station in self.stations}, entries)
        return size

    def upgrade_cluster(self, programs: Path) -> None:
        log("upgrading the nodes under load")
        load = Load(self.busy_station, self.complainant)
        with load.run():
            upgrade_nodes(self.deployment, load, programs)
        # The old mirror and the old auditor must accept what the new nodes have written.
        self.mirror.wait_for_size(self.check_ledger())
        self.audit(self.nodes[0])

    def upgrade_applications(self, programs: Path) -> None:
        """Upgrades everything else, in the order of docs/guides/runbook.md."""
        log("upgrading the offices, consoles, inbox, stations and mirror")
        deployment = self.deployment
        # The copy anticipates the protocol, which will include one more voter.
        ballots = self.busy_station.ballots + 1
        self.inbox.receive_copy(plan.list_lines(plan.BUSY_STATION, ballots) + plan.count_votes(ballots))
        drafts = deployment.open_console("cec").list_drafts()
        require(self.waiting in drafts, "the old console does not list the waiting draft")

        deployment.registry.upgrade(programs, lambda: deployment.registry.take("serve", SECOND_OFFICER))
        self.inbox.upgrade(programs)
        offices = [*deployment.offices.values(), deployment.district, *deployment.holders]
        map_in_parallel(lambda office: office.upgrade(programs), offices)
        for station in self.stations:
            station.upgrade(programs)
        self.mirror.upgrade(programs)
        self.auditor.install(programs)

        central = deployment.open_console("cec")
        require_equal("the drafts in the commission's console", central.list_drafts(), drafts)
        # The commission does not sign again, so this needs the signature that the old console stored.
        deployment.open_console("university").sign(self.waiting, {"unverified": "yes"})
        central.wait_until_recorded(self.waiting)

    def finish_election(self) -> None:
        log("finishing the election")
        deployment = self.deployment
        central = deployment.open_console("cec")
        for station in self.stations:
            station.serve_voter()
            station.wait_for_delivery()
        deployment.end_voting()
        map_in_parallel(PollingStation.close_polls, self.stations)
        map_in_parallel(PollingStation.file_protocol, self.stations)
        self.inbox.confirm_copy(self.nodes[0])
        central.seal("voting")
        for holder in deployment.holders[1:]:
            holder.give_order("locked", "unlock", "ready")
        for holder in deployment.holders[1:]:
            holder.give_order("ready", "release", r"[\w-]+")
        deployment.holders[1].follow("holder").wait_for_match("", 'data-stage="done"')
        district = Console(deployment.district)
        district.record("/tables", {"table": district.pages.wait_for_match("/tables", r'value="(\d+-1)"')[1]})
        for stage in ["results", "archive"]:
            central.seal(stage, deployment.open_console("lawyers"))
        central.pages.wait_for_match("/result", "Elected: Bekova Aigul")

    def check_result(self) -> None:
        size = self.check_ledger()
        piles = [plan.count_votes(station.ballots) for station in self.stations]
        cast = [sum(votes) for votes in zip(*piles, strict=True)]
        self.mirror.update()
        for source in [self.nodes[0], str(self.mirror.site)]:
            report = self.audit(source)
            require_equal(f"the totals in the audit of {source}", report["certain"][0]["counts"], cast)
            require_equal("verdicts that were not derived again", report["audit"]["verdicts_not_rederived"], 0)
            status = [report["statuses"][0][field] for field in ["stage", "standing", "winners"]]
            require_equal(f"the result in the audit of {source}", status, ["archived", "settled", [WINNER]])
        rows = self.mirror.read_table("candidates")
        require_equal("the votes in the mirror's table", [int(row["hand"]) for row in rows], cast[:CANDIDATES])
        log(f"passed: {size} entries, {len(self.complainant.acknowledged)} verdicts compared, votes {cast}")
