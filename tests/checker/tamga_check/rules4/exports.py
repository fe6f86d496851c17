"""The commission's notes about its exports (export-notes.md). No verdict reads them."""

import copy
import re
from collections import Counter
from typing import NamedTuple

HAND_TOPIC, OTHER_TOPIC = 7, 8
# The hand count that each scanner's count waits for.
HAND_KINDS = {"scanner": "station", "remote-scanner": "remote"}
NUMBER = "([0-9]{1,9})"
PLACE = re.compile(f"(station|scanner|remote|remote-scanner):{NUMBER}()|(row):{NUMBER}:(.*)", re.DOTALL)


class Place(NamedTuple):
    kind: str
    number: int
    name: str = ""


class Claim(NamedTuple):
    leaf: int
    ballots: int


class Withdrawal(NamedTuple):
    """A record that has withdrawn the claim about a place, and that claim as each note had left it."""

    leaf: int
    record: bytes
    place: Place
    claims: list[Claim]


class ExportLog:
    def __init__(self) -> None:
        # Each place's claim as each note has left it, oldest first.
        self.claims: dict[Place, list[Claim]] = {}
        self.withdrawals: list[Withdrawal] = []
        # The withdrawn claims that stand in the second assessment, or after a quorum's rejection.
        self.restored: dict[Place, list[list[Claim]]] = {}
        # The leaf of each place's first protocol or remote total.
        self.first_filings: dict[Place, int] = {}
        # The leaf and the id of each note that calls the list of stations complete.
        self.completions: list[tuple[int, bytes]] = []
        # The leaf of the latest note that reopens each constituency's list. Constituency 0 stands for any.
        self.reopenings: dict[int, int] = {}
        # The leaf of the latest seal of the results or of the archive.
        self.sealed = 0
        # The ballots of the field `open`, by constituency.
        self.unnamed: Counter[int] = Counter()

    def add_note(self, topic: int, text: str, leaf: int, record: bytes) -> None:
        fields = text.split(" ")
        for field in fields:
            self._add_field(field, leaf, record)
        stated = next((field.removeprefix("open=") for field in fields if field.startswith("open=")), None)
        if topic != HAND_TOPIC:
            return
        if stated is None and any(field.startswith("rows=") for field in fields):
            self.unnamed = Counter()
        elif stated is not None and re.fullmatch("[0-9]+:[0-9]+(,[0-9]+:[0-9]+)*", stated):
            pairs = (pair.split(":") for pair in stated.split(","))
            self.unnamed = Counter({int(number): int(ballots) for number, ballots in pairs})

    def _add_field(self, field: str, leaf: int, record: bytes) -> None:
        key, _, value = field.rpartition("=")
        if field == "list=complete":
            self.completions.append((leaf, record))
        elif reopened := re.fullmatch(f"list:{NUMBER}=open", field):
            self.reopenings[int(reopened[1])] = leaf
        elif found := PLACE.fullmatch(key):
            kind, number, name = (part for part in found.groups() if part is not None)
            place = Place(kind, int(number), name)
            if value == "agrees":
                self._withdraw_claim(place, leaf, record)
            elif re.fullmatch(NUMBER, value):
                earlier = self.claims.setdefault(place, [])
                earlier.append(Claim(leaf, max([int(value), *(claim.ballots for claim in earlier)])))

    def add_filing(self, place: Place, leaf: int, record: bytes) -> None:
        """Withdraws the claim about a place that has got a protocol or a total."""
        self._withdraw_claim(place, leaf, record)
        self.first_filings.setdefault(place, leaf)

    def _withdraw_claim(self, place: Place, leaf: int, record: bytes) -> None:
        claims = self.claims.pop(place, [])
        hand_leaf = self.first_filings.get(Place(HAND_KINDS.get(place.kind, ""), place.number), leaf)
        if claims and not (place.kind in HAND_KINDS and claims[-1].leaf < hand_leaf):
            self.withdrawals.append(Withdrawal(leaf, record, place, claims))

    def undo(self, withdrawals: list[Withdrawal]) -> ExportLog:
        """Returns a log in which the claims that these records ended stand."""
        log = copy.copy(self)
        log.restored = {place: list(claims) for place, claims in self.restored.items()}
        log.withdrawals = [one for one in self.withdrawals if one not in withdrawals]
        for withdrawal in withdrawals:
            log.restored.setdefault(withdrawal.place, []).append(withdrawal.claims)
        return log

    def list_claims(self, place: Place, size: int) -> list[Claim]:
        """Returns the claims about a place by the notes among the first `size` entries."""
        histories = [self.claims.get(place, []), *self.restored.get(place, [])]
        seen = ([claim for claim in history if claim.leaf < size] for history in histories)
        return [history[-1] for history in seen if history]

    def find_ballots(self, kinds: tuple[str, str], number: int, confirmed_by: int, size: int = 2**64) -> int | None:
        """Returns the most ballots that exports claim for a place since its confirmation, or None without a claim."""
        claims = (claim for kind in kinds for claim in self.list_claims(Place(kind, number), size))
        return max((claim.ballots for claim in claims if claim.leaf >= confirmed_by), default=None)


def read_takedown(reason: str) -> tuple[int, str] | None:
    """Returns the topic and the text of the note that a Takedown carries."""
    found = re.fullmatch("export ([78]) (.*)", reason, re.DOTALL)
    return (int(found[1]), found[2]) if found else None
