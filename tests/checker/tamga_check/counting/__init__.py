"""Applies each constituency's counting rule (counting-rules.md). No verdict reads this package."""

from functools import cached_property

from .. import cbor
from ..crypto import b3
from ..rules4.bounds import new_tally
from ..rules4.outcomes import Contest, Outcome
from ..rules4.results import Tally, count_machine_votes
from ..rules4.state import CountingRule, State
from .candidates import Rule, read_majority, read_plurality, read_reserved_seats
from .lists import ClosedLists, Nation
from .parameters import Parameters, UnknownRuleError, require
from .referendum import read_referendum

# The revision of the method that the checker applies from rules version 6 on.
REVISION = 2
READERS = {
    "plurality": read_plurality,
    "majority": read_majority,
    "reserved-seats": read_reserved_seats,
    "referendum": read_referendum,
}


class Results:
    """The results of a state at one time. Each constituency is counted once, so the state must not change."""

    def __init__(self, state: State, time: int, tally: type[Tally] | None = None) -> None:
        self.state = state
        self.time = time
        self._new_tally = tally or new_tally
        self._contests: dict[int, Contest] = {}

    def find(self, number: int) -> tuple[Contest, Outcome]:
        """Returns a constituency's counts and outcome."""
        contest = self._count(number)
        return contest, self.decide(contest)

    def decide(self, contest: Contest) -> Outcome:
        """Applies a constituency's rule to a contest, whose counts need not be the ledger's."""
        stated = self.state.get_counting_rule(contest.number)
        try:
            rule = self._read_rule(stated, contest) if stated else contest.apply_seat_rule
        except UnknownRuleError:
            return contest.find_status() or Outcome("unknown-rule")
        return contest.find_status() or (contest.decide(rule) if rule else Outcome("totals-only"))

    def encode(self) -> bytes:
        """Returns the bytes behind the outcome digest."""
        rows = []
        for number, *_ in self.state.constituencies:
            contest, outcome = self.find(number)
            count = contest.count
            figures = [count_machine_votes(self.state, number, self.time), count.votes, count.missing, count.excess]
            rows.append([number, *figures, outcome.name, outcome.winners, outcome.advancing, outcome.seats])
        encoded: bytes = cbor.encode([REVISION, rows])
        return encoded

    def compute_digest(self) -> bytes:
        digest: bytes = b3("tamga 2027 outcome v1", self.encode())
        return digest

    def _count(self, number: int) -> Contest:
        if number not in self._contests:
            count = self._new_tally(self.state, number, self.time).count()
            self._contests[number] = Contest(self.state, number, count, self.time)
        return self._contests[number]

    def _read_rule(self, stated: CountingRule, contest: Contest) -> Rule | None:
        """Returns None for "totals-only"."""
        stations = self.state.showing_stations[contest.number]
        has_electorate = self.state.has_roll or any(self.state.get_label(one).electorate for one in stations)
        parameters = Parameters(stated.parameters, has_electorate)
        rule: Rule | None = None
        if stated.name == "closed-lists":
            rule = ClosedLists(parameters, contest, lambda: self._nation).decide
        elif stated.name != "totals-only":
            require(stated.name in READERS)
            rule = READERS[stated.name](parameters, contest)
        require(not parameters.unread)
        return rule

    @cached_property
    def _nation(self) -> Nation:
        rules = {number: self.state.get_counting_rule(number) for number, *_ in self.state.constituencies}
        contests = (self._count(number) for number, rule in rules.items() if rule and rule.name == "closed-lists")
        return Nation([contest for contest in contests if contest.find_status() is None])
