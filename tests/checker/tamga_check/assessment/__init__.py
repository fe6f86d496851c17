"""Each unit's status and each contest's standing (assessment.md), from rules version 4 on."""

from typing import NamedTuple

from ..counting import Results
from ..hidden.context import UnitId
from ..rules4.bounds import RevisedTally, WiderTally
from ..rules4.outcomes import Contest, Outcome
from ..rules4.results import Tally
from ..rules4.state import State
from .search import Search, is_decided, names_anything, rules_out, supports
from .stakes import Pile, add_shifts, list_stakes
from .units import AssessedUnit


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

    def __init__(self, state: State) -> None:
        self.state = state
        self.results = Results(state, state.time)
        self.units = {unit: AssessedUnit(state, unit) for unit in state.list_units()}

    def find_own(self, number: int) -> AssessedContest:
        """Assesses the result by the revision that the ledger's rules version uses."""
        return self._assess(self.results, RevisedTally if self.state.rules >= 6 else Tally, number)

    def find_displayed(self, number: int) -> AssessedContest:
        """Like `find_own`, unless revision 2 corrects the outcome of a version 5 ledger."""
        _, own = self.results.find(number)
        corrected = Results(self.state, self.state.time, WiderTally)
        if self.state.rules == 5 and names_anything(own) and not supports(corrected.find(number)[1], own):
            return self._assess(corrected, WiderTally, number)
        return self.find_own(number)

    def _assess(self, results: Results, new_tally: type[Tally], number: int) -> AssessedContest:
        contest, outcome = results.find(number)
        is_complete = not contest.count.uncertain if outcome.name == "totals-only" else is_decided(outcome)
        if names_anything(outcome):
            tally = new_tally(self.state, number, self.state.time)
            piles = [Pile(tally, self.units[unit]) for unit in tally.units]
            search = Search(results, number, list_stakes(tally, piles))
            if harmful := search.list_harmful():
                paper = add_shifts(pile.read_paper() for pile in piles if pile.is_usable and not pile.is_annulled)
                is_audited = any(pile.unit.board_counts[number] for pile in piles)
                is_refuted = is_audited and rules_out(search.find_outcome_after(paper), outcome)
                units = sorted(stake.unit for stake in harmful if stake.unit)
                return AssessedContest(contest, outcome, "refuted" if is_refuted else "disputed", units)
            if outcome.name == "allocated":
                is_complete = not search.stakes and not self._has_differing_lists(number)
        return AssessedContest(contest, outcome, "settled" if is_complete else "incomplete", [])

    def _has_differing_lists(self, number: int) -> bool:
        """Whether any unit differs whose votes the seats of this constituency's lists depend on."""
        rule = self.state.get_counting_rule(number)
        is_national = rule and rule.parameters.keys() & {"national-threshold", "regional-threshold"}
        return any(unit.status == "differs" and (is_national or unit.home == number) for unit in self.units.values())
