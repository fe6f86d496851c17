"""What must be proven for each outcome (assessment.md, "Proofs")."""

from fractions import Fraction

from ..counting import Rule
from ..counting.candidates import Majority, Plurality
from ..counting.forms import CANCELLED, ELECTORATE, Form, Prover, add_base, add_figures, reaches, try_all
from ..counting.list_proof import ListProof
from ..counting.parameters import Threshold
from ..counting.referendum import Referendum
from ..rules4 import choices
from ..rules4.outcomes import NO_LIMITS, Outcome, SexLimits

FAILURES = ("failed-cancelled", "failed-against-all", "failed-no-majority", "rejected")


class Proof:
    """Every part of a proof is tried, even after one has failed, so that the prover knows all the weak forms."""

    def __init__(self, rule: Rule, prover: Prover) -> None:
        self.rule = rule
        self.contest = rule.contest
        self.prover = prover
        self.against_all = len(self.contest.count.votes) - 1

    def proves(self, outcome: Outcome) -> bool:
        if outcome.name == "failed-cancelled":
            return self.prover.holds(self._exceeds_cancelled())
        if outcome.name == "failed-against-all":
            against = self._votes(self.against_all)
            return self.prover.holds_all([against, *(against - self._votes(one) for one in self.contest.runners)])
        return all([self._proves_rule(outcome), outcome.name in FAILURES or self._proves_no_failure()])

    def probe(self, outcome: Outcome) -> None:
        """Tries the forms on which the named candidates of an undecided outcome depend."""
        self._proves_no_failure()
        if isinstance(self.rule, Majority):
            self.prover.holds_all(self._wins_majority(one).opposite for one in self.contest.runners)
        for named in outcome.elected + outcome.advancing:
            self.prover.holds_all(deficit.opposite for deficit in self._list_deficits(named))

    def _votes(self, *positions: int) -> Form:
        return add_figures(self.contest, *positions)

    def _reaches(self, position: int, threshold: Threshold) -> Form:
        return reaches(self._votes(position), threshold, add_base(self.contest, threshold.base))

    def _wins_majority(self, position: int) -> Form:
        return self._reaches(position, Threshold(Fraction(1, 2), True, self.contest.base_kind))

    def _exceeds_cancelled(self) -> Form:
        numerator, denominator, struck_rule = self.contest.choices.cancelled
        struck = self._votes(*self.contest.struck) if struck_rule == choices.STRUCK_VOTES_COUNT else Form()
        kept = add_base(self.contest, choices.ALL_BALLOTS) - struck
        return (denominator - numerator) * (add_figures(self.contest, CANCELLED) + struck) - numerator * kept

    def _proves_no_failure(self) -> bool:
        law = self.contest.choices
        may_fail = law.against_all == choices.FAILS_IF_AHEAD and self.contest.state.offers_against_all
        keeps_enough = not law.cancelled[1] or self.prover.holds(self._exceeds_cancelled().opposite)
        return (not may_fail or self._is_matched(self.against_all)) and keeps_enough

    def _list_deficits(self, position: int) -> list[Form]:
        """Returns forms each of which shows that another runner has at least the votes of this position."""
        runners = self.contest.runners
        others = sorted(runners.keys() - {position}, key=lambda one: (-runners[one], one))
        groups = [[one] for one in others] + [others[:size] for size in range(2, len(others) + 1)]
        own = self._votes(position)
        return [own.opposite, *(self._votes(*group) - len(group) * own + len(group) for group in groups)]

    def _is_matched(self, position: int) -> bool:
        return any(map(self.prover.holds, self._list_deficits(position)))

    def _proves_seats(self, winners: list[int], seats: int, limits: SexLimits = NO_LIMITS) -> bool:
        contest = self.contest
        results = [self.prover.holds_all(map(self._votes, winners))]
        for loser in sorted(contest.runners.keys() - winners):
            same_sex = [one for one in winners if contest.sex[one] == contest.sex[loser]]
            is_at_limit = len(same_sex) >= limits[contest.sex[loser]]
            if not is_at_limit and len(winners) < seats:
                results.append(self.prover.holds(self._votes(loser).opposite))
                continue
            for winner in same_sex if is_at_limit else winners:
                results.append(self.prover.beats(contest, winner, loser, self._votes(winner) - self._votes(loser)))
        return all(results)

    def _proves_rule(self, outcome: Outcome) -> bool:
        rule = self.rule
        if isinstance(rule, Plurality):
            return self._proves_seats(outcome.elected, self.contest.seats, rule.limits)
        if isinstance(rule, Majority):
            return self._proves_majority(rule, outcome)
        if isinstance(rule, Referendum):
            return self._proves_adoption(rule, outcome.adopted[0]) if outcome.adopted else self._proves_rejection(rule)
        return ListProof(rule, self.prover).proves(outcome.seats)

    def _proves_majority(self, rule: Majority, outcome: Outcome) -> bool:
        if outcome.name == "elected":
            has_majority = self.prover.holds_all(map(self._wins_majority, outcome.elected))
            return self._proves_seats(outcome.elected, 1) and has_majority
        lacks_majority = self.prover.holds_all(self._wins_majority(one).opposite for one in self.contest.runners)
        return self._proves_seats(outcome.advancing, rule.advancing) and lacks_majority

    def _list_turnout(self, rule: Referendum) -> list[Form]:
        if rule.turnout is None:
            return []
        return [reaches(add_base(self.contest, rule.turnout.base), rule.turnout, add_figures(self.contest, ELECTORATE))]

    def _proves_adoption(self, rule: Referendum, option: int) -> bool:
        has_support = self.prover.holds_all([*self._list_turnout(rule), self._reaches(option, rule.majority)])
        if rule.proposal is None:
            return self._proves_seats([option], 1) and has_support
        own = self._votes(option)
        leads = [own - self._votes(other) for other in self.contest.runners if other != option]
        return self.prover.holds_all([own, *leads]) and has_support

    def _proves_rejection(self, rule: Referendum) -> bool:
        holds = self.prover.holds

        def lacks_support(option: int) -> bool:
            return holds(self._reaches(option, rule.majority).opposite) or holds(self._votes(option).opposite)

        if any(holds(turnout.opposite) for turnout in self._list_turnout(rule)):
            return True
        if rule.proposal is None:
            return try_all(map(lacks_support, self.contest.runners))
        is_running = rule.proposal in self.contest.runners
        return not is_running or lacks_support(rule.proposal) or self._is_matched(rule.proposal)
