"""Tries the worst choice of accounts for each inequality that an outcome needs."""

from collections.abc import Collection
from dataclasses import replace
from fractions import Fraction

from ..counting import Results
from ..counting.parameters import Parameters
from ..rules4 import choices
from ..rules4.outcomes import Contest, Outcome
from .stakes import Shift, Stake, add_shifts

# The weight of each ballot position in a sum that an outcome needs to be large.
Direction = list[int]


def is_decided(outcome: Outcome) -> bool:
    return outcome.name not in ("voting", "undecided", "tied", "may-fail", "unknown-rule")


def names_anything(outcome: Outcome) -> bool:
    is_fixed = outcome.name in ("annulled", "no-vote", "totals-only")
    return not is_fixed and (is_decided(outcome) or outcome.second_round_is_certain or bool(outcome.elected))


def supports(other: Outcome, outcome: Outcome) -> bool:
    """Whether `other` names everything that `outcome` does."""
    is_same = (other.name, other.winners, other.seats) == (outcome.name, outcome.winners, outcome.seats)
    is_same = is_same and len(other.advancing) == len(outcome.advancing)
    return (
        (is_same or not is_decided(outcome))
        and other.second_round_is_certain >= outcome.second_round_is_certain
        and set(outcome.elected) <= set(other.elected)
        and set(outcome.advancing) <= set(other.advancing)
    )


def rules_out(paper: Outcome, outcome: Outcome) -> bool:
    if is_decided(paper):
        return not supports(paper, outcome)
    has_lost = not {*outcome.elected, *outcome.advancing} <= {*paper.elected, *paper.advancing, *paper.contenders}
    return has_lost or (paper.second_round_is_certain and bool(outcome.elected))


def find_loss(direction: Direction, shift: Shift) -> int:
    missing, excess = shift.bound
    return excess * max(0, *direction) - missing * min(0, *direction) - sum(map(int.__mul__, direction, shift.votes))


def find_worst(direction: Direction, stake: Stake) -> Shift:
    """Of equally bad variants, this takes the greatest, comparing the votes and then M and X."""
    harmful = (variant for variant in stake.variants if find_loss(direction, variant) > 0)
    return max(harmful, key=lambda one: (find_loss(direction, one), list(one.votes), one.bound), default=Shift())


class Search:
    def __init__(self, results: Results, number: int, stakes: list[Stake]) -> None:
        self.results = results
        self.contest, self.outcome = results.find(number)
        self.stakes = stakes
        self.positions = range(1, len(self.contest.count.votes) + 1)

    def find_outcome_after(self, shift: Shift) -> Outcome:
        contest, count = self.contest, self.contest.count
        electorate = (contest.roll, contest.roll + count.roll_growth)
        cancelled = (count.cancelled_min, count.cancelled_max)
        now = Shift(count.votes, (count.missing, count.excess), (count.line_min, count.line_max), electorate, cancelled)
        then = Shift(*([max(value, 0) for value in values] for values in add_shifts([now, shift])))
        count = replace(count, votes=list(then.votes), roll_growth=then.electorate[1] - then.electorate[0])
        count.missing, count.excess = then.bound
        count.line_min, count.line_max = then.line
        count.cancelled_min, count.cancelled_max = then.cancelled
        changed = Contest(contest.state, contest.number, count, contest.time)
        changed.roll = then.electorate[0]
        return self.results.decide(changed)

    def list_harmful(self) -> list[Stake]:
        """Returns the stakes that could change the outcome. There are none if it holds in every scenario."""
        outcome = self.outcome
        if supports(self.find_outcome_after(add_shifts(stake.envelope for stake in self.stakes)), outcome):
            return []
        if outcome.name in ("rejected", "failed-cancelled", "failed-against-all"):
            return self.stakes
        failing = [one for one in self._list_directions() if not supports(self._try(one), outcome)]
        if outcome.name != "allocated":
            failing = list(filter(self._is_exhausted, failing)) or failing
        if not failing and not is_decided(outcome):
            failing = [one for named in outcome.elected + outcome.advancing for one in self._try_all_rivals(named)]
        return [
            stake
            for stake in self.stakes
            if any(stake.bases != Shift() or find_worst(direction, stake) != Shift() for direction in failing)
        ]

    def _is_exhausted(self, direction: Direction) -> bool:
        """Whether the sum is positive by the protocols, and is not in its worst case."""
        count = self.contest.count
        least = -find_loss(direction, Shift(count.votes, (count.missing, count.excess)))
        return 0 < least <= self._sum_losses(direction)

    def _sum_losses(self, direction: Direction) -> int:
        return sum(find_loss(direction, find_worst(direction, stake)) for stake in self.stakes)

    def _try(self, direction: Direction) -> Outcome:
        shift = add_shifts(one for stake in self.stakes for one in (stake.bases, find_worst(direction, stake)))
        if self.outcome.name == "allocated":
            marked = [0] * len(direction)
            marked[direction.index(min(direction))] += shift.bound[0]
            marked[-1 - direction[::-1].index(max(direction))] -= shift.bound[1]
            shift = add_shifts([shift._replace(bound=(0, 0)), Shift(marked)])
        return self.find_outcome_after(shift)

    def _try_all_rivals(self, named: int) -> list[Direction]:
        directions = [self._lead(named, rival) for rival in self.positions[:-2]]
        gains = [self._sum_losses(one) for one in directions]
        other = self.find_outcome_after(Shift(gains))
        return [] if named in other.elected + other.advancing else directions

    def _list_directions(self) -> list[Direction]:
        contest, outcome = self.contest, self.outcome
        named = outcome.winners + outcome.advancing
        rivals = [one for one in [*contest.runners, self.positions[-2], 0] if one not in named or outcome.seats]
        leads = [self._lead(one, rival) for one in [*named, 0] for rival in rivals if one != rival]
        rule = contest.state.get_counting_rule(contest.number)
        shares = []
        if rule and rule.name == "referendum":
            majority = Parameters(rule.parameters, has_electorate=True).take_threshold("majority", "50%")
            shares.append(self._share(named, majority.share, majority.base))
            shares += [self._share([], Fraction(1), base) for base in (choices.VALID_BALLOTS, choices.ALL_BALLOTS)]
        elif rule.name == "majority" if rule else contest.state.majority:
            tested = outcome.elected or list(contest.runners)
            shares += [self._share([runner], Fraction(1, 2), contest.base_kind) for runner in tested]
        numerator, denominator, _ = contest.choices.cancelled
        if denominator:
            limit = Fraction(numerator, denominator)
            shares += [self._share(cancelled, limit, choices.ALL_BALLOTS) for cancelled in (contest.struck, ())]
        return leads + shares + [[-weight for weight in share] for share in shares]

    def _lead(self, leader: int, rival: int) -> Direction:
        return [(position == leader) - (position == rival) for position in self.positions]

    def _share(self, own: Collection[int], share: Fraction, base: int) -> Direction:
        valid = set(self.positions[:-1]) - self.contest.struck
        in_base = {choices.ALL_BALLOTS: set(self.positions), choices.VALID_BALLOTS: valid}.get(base, set())
        return [share.denominator * (one in own) - share.numerator * (one in in_base) for one in self.positions]
