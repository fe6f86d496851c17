"""Proves that closed lists get the same seats in every world (assessment.md, "Proofs")."""

from collections import Counter
from itertools import combinations

from ..rules4 import choices
from .apportionment import apply_dhondt, list_quota_rounds
from .forms import Form, Prover, add_base, add_figures, reaches, try_all
from .lists import ClosedLists, list_names
from .parameters import Threshold

OPEN_THRESHOLDS_MAX = 4


class ListProof:
    def __init__(self, rule: ClosedLists, prover: Prover) -> None:
        self.rule = rule
        self.contest = rule.contest
        self.prover = prover
        self.votes = {position: add_figures(self.contest, position) for position in self.contest.runners}
        tests = {position: self._test_thresholds(position) for position in self.votes}
        self.passing = {position for position, results in tests.items() if all(met for met, _ in results)}
        self.rivals = [
            position
            for position, results in tests.items()
            if not any(missed for _, missed in results) and not prover.holds(self.votes[position].opposite)
        ]

    def proves(self, seats: list[int]) -> bool:
        won = +Counter(dict(enumerate(seats, 1)))
        if won.total() < self.contest.seats:
            holds = set(self.rivals) <= set(won)
        elif self.rule.apportion is apply_dhondt:
            holds = self._proves_quotients(won)
        else:
            holds = self._proves_remainders()
        return try_all([holds, *map(self._is_in, won)])

    def _is_in(self, position: int) -> bool:
        return position in self.passing and self.prover.holds(self.votes[position])

    def _test_thresholds(self, position: int) -> list[tuple[bool, bool]]:
        """Returns for each threshold whether it is met in every world, and whether it is missed in every world."""
        rule, holds = self.rule, self.prover.holds
        forms = []
        if rule.local:
            forms.append(reaches(self.votes[position], rule.local, add_base(self.contest, rule.local.base)))
        if rule.national:
            forms.append(self._reaches_in_nation(position, rule.national))
        results = [(holds(form), holds(form.opposite)) for form in forms]
        if rule.regional:
            form = self._reaches_in_nation(position, rule.regional)
            ballots = self._add_national_base(choices.ALL_BALLOTS)
            for region in sorted(rule.get_nation().regions.keys() - rule.exempt):
                is_met = holds(form, region) or holds(ballots.opposite, region)
                results.append((is_met, holds(form.opposite, region) and holds(ballots, region)))
        return results

    def _add_national_base(self, kind: int) -> Form:
        return sum((add_base(contest, kind) for contest in self.rule.get_nation().contests), Form())

    def _reaches_in_nation(self, position: int, threshold: Threshold) -> Form:
        votes = Form()
        for contest in self.rule.get_nation().contests:
            own = {one for one, name in enumerate(list_names(contest), 1) if name == self.rule.names[position - 1]}
            votes += add_figures(contest, *(own - contest.struck))
        return reaches(votes, threshold, self._add_national_base(threshold.base))

    def _proves_quotients(self, won: Counter[int]) -> bool:
        pairs = [(one, other) for one in won for other in self.rivals if other != one and won[other] < self.rule.cap]
        leads = [(won[other] + 1) * self.votes[one] - won[one] * self.votes[other] for one, other in pairs]
        return try_all(self.prover.beats(self.contest, *pair, lead) for pair, lead in zip(pairs, leads, strict=True))

    def _proves_remainders(self) -> bool:
        unproven = [position for position in self.rivals if position not in self.passing]
        if len(unproven) > OPEN_THRESHOLDS_MAX:
            return False
        cases = (set(left_out) for size in range(len(unproven) + 1) for left_out in combinations(unproven, size))
        return try_all(self._proves_rounds(set(self.rivals) - left_out) for left_out in cases)

    def _proves_rounds(self, lists: set[int]) -> bool:
        rule, seats = self.rule, self.contest.seats
        for won, _ in list_quota_rounds(rule.list_qualified(), seats, rule.cap, rule.orders):
            capped = {position for position in won if won[position] > rule.cap}
            total = add_figures(self.contest, *lists)
            limits = [
                seats * self.votes[one] - (rule.cap + 1) * total + 1
                if one in capped
                else rule.cap * total - seats * self.votes[one] + 1
                for one in lists | capped
            ]
            if not self._proves_round(lists, seats, won) and not (capped and self.prover.holds_all(limits)):
                return False
            lists = lists - capped
            seats -= rule.cap * len(capped)
        return True

    def _proves_round(self, lists: set[int], seats: int, won: Counter[int]) -> bool:
        total = add_figures(self.contest, *lists)
        results = list(map(self._is_in, won))
        for one in won:
            for other in sorted(lists - {one}):
                lead = seats * (self.votes[one] - self.votes[other]) + (won[other] - won[one] + 1) * total
                results.append(self.prover.beats(self.contest, one, other, lead))
        return all(results)
