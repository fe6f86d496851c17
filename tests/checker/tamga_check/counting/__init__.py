"""Applies each constituency's counting rule (counting-rules.md). No verdict reads this package."""

from collections.abc import Callable
from contextlib import suppress
from functools import cached_property

from .. import cbor
from ..crypto import b3
from ..rules4.bounds import new_tally
from ..rules4.outcomes import Contest, Outcome
from ..rules4.results import Tally, count_machine_votes
from ..rules4.state import State
from .candidates import Majority, Plurality, read_legal_choices, read_majority, read_plurality, read_reserved_seats
from .forms import Prover
from .list_proof import ListProof
from .lists import ClosedLists, Nation, build_bounded_area, count_nation
from .parameters import Parameters, UnknownRuleError, require
from .referendum import Referendum, read_referendum

# The revisions of the method that apply from rules version 6 on. The later one also allocates lists under a bound.
REVISION, LIST_REVISION = 2, 3
Rule = Plurality | Majority | Referendum | ClosedLists
READERS: dict[str, Callable[[Parameters, Contest], Rule]] = {
    "plurality": read_plurality,
    "majority": read_majority,
    "reserved-seats": read_reserved_seats,
    "referendum": read_referendum,
}


class Results:
    """The results of a state at one time. Each constituency is counted once, so the state must not change."""

    def __init__(self, state: State, time: int, tally: type[Tally] | None = None, revision: int | None = None) -> None:
        """Without a `revision`, the newest one applies, and the digest names the earliest that gives the same."""
        self.state = state
        self.time = time
        self._new_tally = tally or new_tally
        self._revision = revision
        self._contests: dict[int, Contest] = {}
        self._outcomes: dict[int, Outcome] = {}

    def find(self, number: int) -> tuple[Contest, Outcome]:
        """Returns a constituency's counts and outcome."""
        contest = self._count(number)
        if number not in self._outcomes:
            outcome = self.decide(contest)
            self._outcomes[number] = (outcome.name == "undecided" and self._allocate_under_bound(contest)) or outcome
        return contest, self._outcomes[number]

    def get_rule(self, number: int) -> Rule | None:
        """Returns None if the rule is unknown, or names no winner."""
        with suppress(UnknownRuleError):
            return self._read_rule(self._count(number), None)
        return None

    def decide(self, contest: Contest, nation: Nation | None = None) -> Outcome:
        """Applies a constituency's rule by revision 2. The counts and the nation need not be the ledger's."""
        try:
            rule = self._read_rule(contest, nation)
        except UnknownRuleError:
            return contest.find_status() or Outcome("unknown-rule")
        return contest.find_status() or (contest.decide(rule.decide) if rule else Outcome("totals-only"))

    def _allocate_under_bound(self, contest: Contest) -> Outcome | None:
        rule = self.get_rule(contest.number)
        if self._revision == REVISION or not isinstance(rule, ClosedLists):
            return None
        outcome = contest.decide(rule.divide)
        prover = Prover(lambda number, region: build_bounded_area(self._count(number), region))
        return outcome if outcome.name == "allocated" and ListProof(rule, prover).proves(outcome.seats) else None

    def find_revision(self) -> int:
        """Returns the earliest revision that gives these results."""
        results = (self.find(number) for number, *_ in self.state.constituencies)
        return REVISION if all(outcome == self.decide(contest) for contest, outcome in results) else LIST_REVISION

    def encode(self) -> bytes:
        """Returns the bytes behind the outcome digest."""
        rows = []
        for number, *_ in self.state.constituencies:
            contest, outcome = self.find(number)
            count = contest.count
            figures = [count_machine_votes(self.state, number, self.time), count.votes, count.missing, count.excess]
            rows.append([number, *figures, outcome.name, outcome.winners, outcome.advancing, outcome.seats])
        encoded: bytes = cbor.encode([self._revision or self.find_revision(), rows])
        return encoded

    def compute_digest(self) -> bytes:
        digest: bytes = b3("tamga 2027 outcome v1", self.encode())
        return digest

    def _count(self, number: int) -> Contest:
        if number not in self._contests:
            count = self._new_tally(self.state, number, self.time).count()
            self._contests[number] = Contest(self.state, number, count, self.time)
        return self._contests[number]

    def _read_rule(self, contest: Contest, nation: Nation | None) -> Rule | None:
        """Returns None for "totals-only"."""
        stated = self.state.get_counting_rule(contest.number)
        if stated is None:
            return read_legal_choices(contest)
        stations = self.state.showing_stations[contest.number]
        has_electorate = self.state.has_roll or any(self.state.get_label(one).electorate for one in stations)
        parameters = Parameters(stated.parameters, has_electorate)
        rule: Rule | None = None
        if stated.name == "closed-lists":
            rule = ClosedLists(parameters, contest, lambda: nation or self._nation)
        elif stated.name != "totals-only":
            require(stated.name in READERS)
            rule = READERS[stated.name](parameters, contest)
        require(not parameters.unread)
        return rule

    @cached_property
    def _nation(self) -> Nation:
        rules = {number: self.state.get_counting_rule(number) for number, *_ in self.state.constituencies}
        contests = (self._count(number) for number, rule in rules.items() if rule and rule.name == "closed-lists")
        return count_nation([contest for contest in contests if contest.find_status() is None])
