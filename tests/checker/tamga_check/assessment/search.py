"""Applies the counting rule to single worlds, to find one in which the outcome fails."""

from collections import defaultdict
from dataclasses import replace

from ..counting import Results
from ..counting.forms import CANCELLED, ELECTORATE, LINE, Area, Form, Prover, add_votes
from ..counting.lists import ClosedLists, Nation, Totals
from ..hidden.context import UnitId
from ..rules4.outcomes import Contest, Outcome
from ..rules4.results import Count
from .proof import FAILURES


def is_decided(outcome: Outcome) -> bool:
    return outcome.name not in ("voting", "undecided", "tied", "may-fail", "unknown-rule")


def names_anything(outcome: Outcome) -> bool:
    is_fixed = outcome.name in ("annulled", "no-vote", "totals-only")
    return not is_fixed and (is_decided(outcome) or outcome.second_round_is_certain or bool(outcome.elected))


def supports(other: Outcome, outcome: Outcome) -> bool:
    """Whether `other` names everything that `outcome` does. All ways to fail are the same."""
    if outcome.name in FAILURES:
        return other.name in FAILURES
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


def replace_count(contest: Contest, count: Count, roll: int) -> Contest:
    changed = Contest(contest.state, contest.number, count, contest.time)
    changed.roll = roll
    return changed


def bound_area(contest: Contest, area: Area) -> Contest:
    """Returns the contest with each place's first reading, whose added and removed ballots form the bound."""
    readings = [place.readings[0] for place in area.places]
    count = replace(contest.count, votes=area.votes, missing=sum(one.added for one in readings))
    count.excess = sum(one.removed + one.withdrawn for one in readings)
    count.line_min, count.line_max = area.ranges[LINE]
    return replace_count(contest, count, contest.roll)


class World:
    """The worst world for one form. `units` has those whose claims lower the form more than the result's own bound."""

    def __init__(self, results: Results, prover: Prover, form: Form, region: int) -> None:
        self.results = results
        self.prover = prover
        self.form = form
        self.region = region
        self.units: set[UnitId] = set()

    def decide(self, number: int, keeps_bound: bool) -> Outcome:
        """With `keeps_bound`, the ballots that the result lacks may still be marked in any way."""
        regions: dict[int, Totals] = defaultdict(Totals)
        rule = self.results.get_rule(number)
        others = rule.get_nation().contests if isinstance(rule, ClosedLists) and rule.needs_nation else []
        contests = {one.number: one for one in [self.results.find(number)[0], *others]}
        contests = {own: self._choose(contest, regions, keeps_bound) for own, contest in contests.items()}
        return self.results.decide(contests[number], Nation(list(contests.values()), regions))

    def _choose(self, contest: Contest, regions: dict[int, Totals], keeps_bound: bool) -> Contest:
        area = self.prover.get_area(contest.number, 0)
        selected = self.form.select(contest.number)
        harms = self.prover.get_area(contest.number, self.region).list_harmful(selected)
        changes = {harm.place.unit or harm.place: harm.change for harm in harms}
        missing = 0
        totals = dict.fromkeys(area.ranges, 0)
        for place in area.places:
            weights = selected if self.region in (0, place.region) else {}
            change = changes.get(place.unit or place, [])
            missing += place.readings[0].added if keeps_bound and not change else 0
            ends = {figure: ends[weights.get(figure, 0) < 0] for figure, ends in place.ranges.items()}
            for figure, end in ends.items():
                totals[figure] += end
            if place.unit and place.own and area.find_least(place, weights) < area.find_least(place.own, weights):
                self.units.add(place.unit)
            if place.region:
                counts = add_votes([place.readings[0].counts, change])
                regions[place.region].add(contest, counts, ends.get(ELECTORATE, 0))
        votes = add_votes([area.votes, *changes.values()])
        line, cancelled = totals[LINE], totals[CANCELLED]
        count = Count([max(count, 0) for count in votes], missing, 0, cancelled, cancelled, line, line, line)
        return replace_count(contest, count, totals[ELECTORATE])
