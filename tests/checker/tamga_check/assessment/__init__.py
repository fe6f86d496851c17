"""Each unit's status and each contest's standing (assessment.md), from rules version 4 on."""

from dataclasses import replace
from functools import cache, cached_property
from typing import NamedTuple

from ..counting import Results
from ..counting.forms import Area, Place, Prover, Reading
from ..counting.lists import ClosedLists
from ..hidden.context import UnitId
from ..paper_audit import has_alarming_sample
from ..rules import legal
from ..rules4.bounds import RevisedTally, WiderTally
from ..rules4.outcomes import Contest, Outcome
from ..rules4.results import Tally
from ..rules4.state import State
from ..statements import is_declared
from .acts import Acts
from .exports import count_unfiled, has_complete_list
from .lone import drop_lone_records
from .places import Pile, build_area, read_remote_total
from .proof import Proof
from .remote import AssessedRemoteTotal
from .search import World, bound_area, is_decided, names_anything, rules_out, supports
from .units import AssessedUnit

OPEN_ACTS_MAX = 4


class AssessedContest(NamedTuple):
    contest: Contest
    outcome: Outcome
    standing: str
    # The units that could change the result, in ascending order.
    disputed_units: list[UnitId]

    @property
    def has_doubts(self) -> bool:
        return self.standing in ("disputed", "refuted")


class Assessment:
    """The assessment of a state at its current time. The state must not change."""

    def __init__(self, state: State, original: State | None = None) -> None:
        """For the second assessment, `original` is the state that still has its lone records."""
        self.state = state
        self.original = original or state
        self.acts = Acts(state)
        self.units = {unit: AssessedUnit(state, unit, self.acts) for unit in state.list_units()}
        self._own = Assessor(self, RevisedTally if state.rules >= 6 else Tally)
        self.results = self._own.results

    def find_own(self, number: int) -> AssessedContest:
        """Assesses the result by the revision that the ledger's rules version uses."""
        return self._own.assess(number)

    def find_displayed(self, number: int) -> AssessedContest:
        """Like `find_own`, unless revision 2 corrects the outcome of a version 5 ledger."""
        _, own = self.results.find(number)
        if self.state.rules == 5 and names_anything(own):
            corrected = Assessor(self, WiderTally)
            other = corrected.results.find(number)[1]
            if not supports(other, own):
                return corrected.assess(number)
        return self.find_own(number)


class Assessor:
    """Assesses the results that one revision of the tally gives."""

    def __init__(self, assessment: Assessment, new_tally: type[Tally]) -> None:
        state = assessment.state
        self.state = state
        self.original = assessment.original
        self.acts = assessment.acts
        self.units = assessment.units
        self.new_tally = new_tally
        self.results = Results(state, state.time, new_tally)
        self.assess = cache(self._assess)
        self.get_tally = cache(lambda number: new_tally(state, number, state.time))
        self.get_piles = cache(self._list_piles)
        self.get_area = cache(self._build_area)

    @cached_property
    def _second(self) -> Assessor | None:
        vouched = drop_lone_records(self.state) if self.state is self.original else None
        return Assessor(Assessment(vouched, self.state), self.new_tally) if vouched else None

    def _holds_without_lone_records(self, number: int, outcome: Outcome) -> bool:
        if not self._second:
            return True
        other = self._second.assess(number)
        return other.standing == "settled" and supports(other.outcome, outcome) and supports(outcome, other.outcome)

    def _list_piles(self, number: int) -> list[Pile]:
        tally = self.get_tally(number)
        return [Pile(tally, self.units[unit]) for unit in tally.units]

    def _build_area(self, number: int, region: int, acts: Acts | None) -> Area:
        places = [replace(pile.to_place(acts), own=pile.to_own_place()) for pile in self.get_piles(number)]
        remote = read_remote_total(AssessedRemoteTotal(self.state, number), acts)
        unfiled = Place([Reading(added=count_unfiled(self.state, number))])
        return build_area(self.get_tally(number), [*places, remote, unfiled], region)

    def _assess(self, number: int) -> AssessedContest:
        contest, outcome = self.results.find(number)
        is_alarming = not self.state.is_revision_2 and has_alarming_sample(self.state, number)
        is_proven = not is_alarming and is_decided(outcome) and self._is_proven(number, outcome)
        is_declared_otherwise = self._has_other_declaration(number, outcome)
        if is_proven and not is_declared_otherwise and self._holds_without_lone_records(number, outcome):
            return AssessedContest(contest, outcome, "settled", [])
        worlds = self._find_contrary_worlds(number, outcome)
        if not worlds:
            return AssessedContest(contest, outcome, "disputed" if is_alarming else "incomplete", [])
        units = sorted({unit for world in worlds for unit in world.units})
        return AssessedContest(contest, outcome, "refuted" if self._is_refuted(contest, outcome) else "disputed", units)

    def _has_other_declaration(self, number: int, outcome: Outcome) -> bool:
        """Whether a quorum has declared other winners than those of a decided outcome."""
        declared = list(legal.of_constituency(self.state, legal.ELECT, number, self.state.time))
        if not declared or outcome.name in ("annulled", "no-vote", "totals-only"):
            return False
        latest = declared[-1]
        return latest["id"] in self.state.unconfirmed_acts and not is_declared(outcome, latest["body"][4][1][0])

    def _is_proven(self, number: int, outcome: Outcome) -> bool:
        rule = self.results.get_rule(number)
        is_national = isinstance(rule, ClosedLists) and rule.needs_nation
        numbers = [one for one, *_ in self.state.constituencies] if is_national else [number]
        is_listed = all(has_complete_list(self.original, one) for one in numbers)
        if not is_listed and outcome.name not in ("annulled", "no-vote"):
            return False
        varied = self.acts.list_open(numbers)
        if outcome.name == "totals-only":
            return not varied and self._has_quiet_totals(number)
        if len(varied) > OPEN_ACTS_MAX:
            return False
        prover = Prover(lambda own, region: self.get_area(own, region, self.acts if self.acts.open else None))
        has_one_world = all(prover.get_area(one, 0).is_exact for one in numbers)
        variants = (Results(state, state.time, self.new_tally) for state in self.acts.vary(varied))
        for results in variants if varied else [self.results]:
            _, other = results.find(number)
            if not supports(other, outcome):
                return False
            rule = results.get_rule(number)
            if rule and names_anything(other) and not has_one_world and not Proof(rule, prover).proves(other):
                return False
        return True

    def _has_quiet_totals(self, number: int) -> bool:
        uncertain = self.results.find(number)[0].count.uncertain + count_unfiled(self.state, number)
        remote = AssessedRemoteTotal(self.state, number)
        if uncertain or remote.needs_attention or any(remote.count_changed_visitors(self.acts)):
            return False
        own = [pile.unit for pile in self.get_piles(number) if pile.unit.home == number or pile.figures]
        is_open = (self.acts.has_open_annulment(unit.unit) or self.acts.has_open_recount(unit.unit) for unit in own)
        return not any(is_open) and not any(unit.needs_attention for unit in own)

    def _find_contrary_worlds(self, number: int, outcome: Outcome) -> list[World]:
        rule = self.results.get_rule(number)
        if not rule or not names_anything(outcome):
            return []
        prover = Prover(lambda own, region: self.get_area(own, region, None))
        proof = Proof(rule, prover)
        if not is_decided(outcome):
            proof.probe(outcome)
        elif proof.proves(outcome):
            return []
        worlds = (World(self.results, prover, form, region) for form, region in prover.failed)
        return [world for world in worlds if not supports(world.decide(number, not is_decided(outcome)), outcome)]

    def _is_refuted(self, contest: Contest, outcome: Outcome) -> bool:
        piles = self.get_piles(contest.number)
        if not any(pile.unit.board_counts[contest.number] for pile in piles):
            return False
        area = build_area(self.get_tally(contest.number), [pile.read_paper() for pile in piles], 0)
        return rules_out(self.results.decide(bound_area(contest, area)), outcome)
