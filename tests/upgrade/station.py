"""A polling station's day, from its enrolment to its protocol (docs/guides/station.md)."""

import re
from contextlib import suppress
from pathlib import Path

from benchmarks.bench import CheckError, Figures
from benchmarks.browser import Station, wait_for

from . import plan
from .machine import Machine, require, require_equal
from .office import SIGNATURE_FIELD, Console

PASSPHRASES = ["тоо суу талаа бир", "көл жол асман эки", "таш кар шамал үч"]
OPENING = 1
CLOSING = 7


class PollingStation:
    def __init__(self, machine: Machine, number: int) -> None:
        self.machine = machine
        self.number = number
        # The number of voters who have been given a ballot.
        self.ballots = 0
        self.start()

    def start(self) -> None:
        printed = self.machine.serve(["station", "--folder", "station", "--no-browser"])
        self.pages = Station(printed["address"], self.machine.folder / "station")

    def request_keys(self, sheets: str) -> str:
        """Creates the members' keys, and returns the code on the key form."""
        address, code = (
            re.findall(f'(?s)data-station="{self.number}".*?sheet-{part}[^>]*>([^<]*)', sheets)[0]
            for part in ["address", "code"]
        )
        self.pages.submit("", "/start", {"address": address, "station": self.number, "code": code})
        self.pages.submit("", "/confirm", {})
        for passphrase in PASSPHRASES:
            self.pages.submit("", "/member", {"passphrase": passphrase, "passphrase-again": passphrase})
        self.pages.submit("", "/send", {})
        return self.pages.wait_for_match("", 'id="form-code"[^>]*>([^<]*)')[1]

    def report(self, phase: int, fields: Figures) -> None:
        """Has the members sign a report. They try again while the station has not seen the act that allows it."""
        signatures = {f"passphrase{member}": passphrase for member, passphrase in enumerate(PASSPHRASES)}
        self.pages.wait_for_match("/day", f'id="report-{phase}"')

        def attempt() -> bool:
            with suppress(CheckError):
                self.pages.submit("/day", f"phase={phase}", signatures | fields)
            return bool(self.pages.call("state")["open"] == (phase == OPENING))

        wait_for(f"report {phase} of station {self.number}", attempt)

    def open_polls(self) -> None:
        self.report(OPENING, {"seals": "П-001"})
        self.wait_for_delivery()

    def serve_voter(self) -> None:
        self.pages.serve_voter(plan.format_number(self.number, self.ballots))
        self.ballots += 1

    def wait_for_delivery(self) -> None:
        wait_for(f"station {self.number} to send its records", lambda: self.pages.call("state")["not_sent"] == 0)

    def list_marked_voters(self) -> list[str]:
        """Returns the admitted voters' numbers on the list. Unlike their count, these are not in the ledger."""
        return self.pages.wait_for_match("/paper/admitted", 'class="admitted-numbers">([^<]+)')[1].split()

    def upgrade(self, programs: Path) -> None:
        """Opens the folder with another release, which must know the members and every voter who was admitted."""
        marked = self.list_marked_voters()
        require_equal(f"voters marked at station {self.number}", len(marked), self.ballots)
        self.machine.install(programs)
        self.start()
        self.pages.submit("", "/unlock", {"passphrase": PASSPHRASES[0]})
        state = self.pages.call("state")
        require(state["open"], f"station {self.number} is no longer open")
        require_equal(f"voters admitted at station {self.number}", state["admitted"], self.ballots)
        require_equal(f"the voter list's marks at station {self.number}", self.list_marked_voters(), marked)
        answer = self.pages.identify(plan.format_number(self.number, 0))
        require(not answer["ballot"], f"station {self.number} gave its first voter a second ballot: {answer}")

    def close_polls(self) -> None:
        counters = dict.fromkeys(["printed_own", "slips", "signatures"], self.ballots)
        self.report(CLOSING, counters | {"printed_other": 0, "spoiled": 0})

    def file_protocol(self) -> None:
        figures = {f"f0-{place}": line for place, line in enumerate(plan.list_lines(self.number, self.ballots))}
        figures |= {f"f1-{place}": votes for place, votes in enumerate(plan.count_votes(self.ballots))}
        for member in plan.list_members(self.number)[:2]:
            self.pages.submit("/protocol", "step=type", {"by": member} | figures)
        self.pages.submit("/protocol", "step=draft", {"seals": "П-101"})
        for passphrase in PASSPHRASES:
            self.pages.submit("/protocol", "step=sign", {"passphrase": passphrase})
        self.pages.wait_for_match("/finish", 'id="switch-off"')


def enrol(stations: list[PollingStation], central: Console, second: Console) -> None:
    central.pages.post("/enrolment/import", {"table": plan.MEMBERS_TABLE})
    second.pages.post("/appointments", {"table": plan.MEMBERS_TABLE})
    sheets = central.pages.read("/enrolment/sheets")
    codes = {station.number: station.request_keys(sheets) for station in stations}
    for number in codes:
        central.pages.wait_for_match("/enrolment", f'data-request="{number}"')
    draft = central.draft("/enrolment/approve", {"codes": "\n".join(codes.values()), "with": "university"})
    for signer in (central, second):
        page = signer.pages.wait_for_match(draft, SIGNATURE_FIELD).string
        sample = re.findall(r'name="(form-(\d+)-[^"]*)', page)
        signer.sign(draft, {field: codes[int(number)] for field, number in sample})
    central.wait_until_recorded(draft)
