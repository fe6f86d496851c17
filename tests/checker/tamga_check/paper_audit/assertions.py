"""The assertions that imply an outcome, and their margins."""

from collections.abc import Callable
from dataclasses import dataclass

from ..rules4 import choices
from ..rules4.paper_state import FrozenContest
from ..rules4.state import State

Claim = dict[str, str | int]


@dataclass
class Assertion:
    """States that votes·counts + line·L + annulled·A + constant is above zero."""

    claim: Claim
    votes: list[int]
    line: int = 0
    annulled: int = 0
    constant: int = 0
    margin: int = 0

    @property
    def gain(self) -> int:
        return max(0, *self.votes)

    @property
    def loss(self) -> int:
        return -min(0, *self.votes)

    def weigh(self, counts: list[int]) -> int:
        return sum(coefficient * count for coefficient, count in zip(self.votes, counts, strict=True))

    def negate(self, name: str) -> Assertion:
        votes = [-coefficient for coefficient in self.votes]
        return Assertion({**self.claim, "claim": name}, votes, -self.line, -self.annulled, 1 - self.constant)


class AssertionBuilder:
    """Applies an election's legal choices to one frozen contest. A plan does not freeze the lots, so it has none."""

    def __init__(self, state: State, contest: FrozenContest, lots: list[list[int]] | None = None) -> None:
        self.state = state
        self.lots = lots
        self.contest = contest
        _, _, self.seats, candidates = state.constituency(contest.constituency)
        self.sex: dict[int, int] = {candidate[0]: candidate[3] for candidate in candidates}
        self.runners = [position for position in self.sex if position not in contest.without_seat]
        self.named = contest.elected + contest.advancing
        self.against_all = len(candidates) + 1
        self.invalid = len(candidates) + 2

    def build(self) -> list[Assertion]:
        match self.contest.outcome:
            case "failed-cancelled":
                assertions = [self.too_many_cancelled()]
            case "failed-against-all":
                assertions = [self.behind_against_all(runner) for runner in self.runners]
            case "failed-no-majority":
                assertions = [self.majority(runner).negate("no-majority") for runner in self.runners]
            case _:
                assertions = self.assert_named()
        return self.add_margins(assertions)

    def build_leads(self) -> list[Assertion]:
        """Returns the assertion that each named candidate is not behind "against all"."""
        return self.add_margins([self.behind_against_all(one).negate("not-behind-against-all") for one in self.named])

    def add_margins(self, assertions: list[Assertion]) -> list[Assertion]:
        for assertion in assertions:
            assertion.margin = self.find_margin(assertion)
        return sorted(assertions, key=lambda assertion: assertion.margin)

    def assert_named(self) -> list[Assertion]:
        law = self.state.choices
        assertions = []
        if self.contest.outcome == "second-round":
            assertions += [self.majority(candidate).negate("no-majority") for candidate in self.named]
        elif self.state.majority:
            assertions += [self.majority(candidate) for candidate in self.named]
        for loser in self.runners:
            if loser not in self.named:
                assertions += self.assert_loss(loser)
        leading = {one.claim["winner"] for one in assertions if "winner" in one.claim and one.constant == 0}
        assertions += [self.has_votes(candidate) for candidate in self.named if candidate not in leading]
        is_absent = law.round == choices.SECOND_ROUND and law.second_round[2] == choices.NOT_ON_BALLOT
        if self.named and law.against_all == choices.FAILS_IF_AHEAD and not is_absent:
            leader = max(self.named, key=lambda candidate: self.contest.counts[candidate - 1])
            assertions.append(self.behind_against_all(leader).negate("not-behind-against-all"))
        if law.cancelled[1]:
            assertions.append(self.too_many_cancelled().negate("few-cancelled"))
        return assertions

    def assert_loss(self, loser: int) -> list[Assertion]:
        state = self.state
        limit = state.seat_rule[0] if state.seat_rule and not state.majority else 0
        places = 1 if state.majority else self.seats
        if self.contest.outcome == "second-round":
            places = state.choices.second_round[0]
        same_sex = [winner for winner in self.named if self.sex[winner] == self.sex[loser]]
        if 0 < limit <= len(same_sex):
            return [self.outranks(winner, loser) for winner in same_sex]
        if len(self.named) >= places:
            return [self.outranks(winner, loser) for winner in self.named]
        return [self.has_votes(loser).negate("has-no-votes")]

    def list_coefficients(self, coefficient: Callable[[int], int]) -> list[int]:
        return [coefficient(position) for position in range(1, self.invalid + 1)]

    def lead(self, first: int, second: int) -> list[int]:
        return self.list_coefficients(lambda position: (position == first) - (position == second))

    def outranks(self, winner: int, loser: int) -> Assertion:
        law = self.state.choices
        if law.ties == choices.BY_REGISTRATION:
            order = law.registration_order[self.contest.constituency - 1]
            wins_tie = order.index(winner) < order.index(loser)
        else:
            wins_tie = self.contest.counts[winner - 1] == self.contest.counts[loser - 1]
            if self.lots is not None:
                wins_tie &= any(loser in lot and winner in lot[: lot.index(loser)] for lot in self.lots)
        claim: Claim = {"claim": "outranks", "winner": winner, "loser": loser}
        return Assertion(claim, self.lead(winner, loser), constant=int(wins_tie))

    def has_votes(self, candidate: int) -> Assertion:
        return Assertion({"claim": "has-votes", "candidate": candidate}, self.lead(candidate, 0))

    def behind_against_all(self, candidate: int) -> Assertion:
        claim: Claim = {"claim": "behind-against-all", "candidate": candidate}
        return Assertion(claim, self.lead(self.against_all, candidate))

    def majority(self, candidate: int) -> Assertion:
        base = self.state.choices.majority_base[0]
        not_valid = [self.invalid, *self.contest.disqualified]

        def coefficient(position: int) -> int:
            in_base = base == choices.ALL_BALLOTS or (base == choices.VALID_BALLOTS and position not in not_valid)
            return 2 * (position == candidate) - in_base

        return Assertion(
            {"claim": "majority", "candidate": candidate},
            self.list_coefficients(coefficient),
            line=-1 if base == choices.LINE else 0,
            constant=-self.contest.base if base == choices.ROLL else 0,
        )

    def too_many_cancelled(self) -> Assertion:
        numerator, denominator, rule = self.state.choices.cancelled
        struck = self.contest.disqualified if rule == choices.STRUCK_VOTES_COUNT else []
        votes = self.list_coefficients(lambda position: denominator - numerator if position in struck else -numerator)
        return Assertion({"claim": "too-many-cancelled"}, votes, annulled=denominator - numerator)

    def find_margin(self, assertion: Assertion) -> int:
        contest = self.contest
        uncounted = assertion.loss * contest.missing + assertion.gain * contest.excess
        line = min(assertion.line * contest.base, assertion.line * contest.base_max)
        annulled = min(assertion.annulled * contest.annulled_min, assertion.annulled * contest.annulled_max)
        return assertion.weigh(contest.counts) + assertion.constant + line + annulled - uncounted
