"""Whether a result rests on figures that the ledger cannot corroborate (certain-results.md, "Doubts")."""

from ..counting import Results
from ..hidden.context import UnitId
from ..rules.coverage import HAND
from .bounds import RevisedTally, find_revised_maximum
from .capacity import find_maximum, is_confirmed
from .outcomes import Outcome
from .publication import count_voters, find_ceiling
from .results import Count, Tally
from .seats import list_appointed
from .state import Protocol, State

NOT_DECIDED = ("voting", "undecided", "tied", "may-fail")


class DoubtingTally(Tally):
    """The second calculation, which trusts fewer figures than version 4 does."""

    def __init__(self, state: State, constituency: int, time: int) -> None:
        super().__init__(state, constituency, time)
        self.protocols = {unit: one for unit, one in self.protocols.items() if not is_set_aside(state, unit, one)}
        self.corroborates = any(map(state.count_roll, state.stations))

    def find_maximum(self, unit: UnitId) -> int:
        protocol = self.state.get_hand_protocol(unit)
        stated = self.count_ballots(unit, protocol) if protocol else 0
        return max(find_maximum(self.state, unit, self.constituency, self.time), stated)


class WiderTally(Tally):
    """The second calculation under version 5."""

    def find_maximum(self, unit: UnitId) -> int:
        return find_revised_maximum(self, unit)


class SurplusTally(RevisedTally):
    """The second calculation on a ledger of protocols, which distrusts ballots beyond the voters or the ceiling."""

    def count(self) -> Count:
        state = self.state
        count = super().count()
        for unit, protocol in self.list_counted().items():
            if unit in self.protocols and not is_confirmed(state, unit, protocol, self.time):
                plausible = min(count_voters(state, unit, protocol), find_ceiling(state, unit, self.time))
                count.excess += max(sum(protocol["counts"]) - plausible, 0)
        if remote := state.signed_totals.get((HAND, self.constituency)):
            count.excess += max(sum(remote.counts) - state.get_remote_ceiling(self.constituency), 0)
        return count


def is_set_aside(state: State, unit: UnitId, protocol: Protocol) -> bool:
    """Whether the protocol hides counts that it could show, or has unusual signers."""
    own_cell = protocol["cells"].get(state.home(unit[0]))
    if own_cell is not None and state.may_show(own_cell[0]):
        return True
    # Under version 4, a transcribed protocol always has two signers.
    first_members = [{id_ for leaf, id_ in group if leaf == group[0][0]} for group in list_appointed(state, unit)]
    return not protocol["transcribed"] and not any(first.issuperset(protocol["signers"]) for first in first_members)


def has_doubts(state: State, constituency: int, outcome: Outcome, time: int) -> bool:
    """Whether the second calculation fails to support `outcome`, the constituency's result."""
    tallies: dict[int, type[Tally]] = {4: DoubtingTally, 5: WiderTally}
    tally = SurplusTally if state.is_protocols_only else tallies.get(state.rules)
    if tally is None or state.is_unofficial or outcome.name == "allocated":
        return False
    if outcome.name in NOT_DECIDED and not outcome.elected and not outcome.second_round_is_certain:
        return False
    _, second = Results(state, time, tally).find(constituency)
    is_decided = outcome.name not in NOT_DECIDED
    return not (
        set(outcome.elected) <= set(second.elected)
        and set(outcome.advancing) <= set(second.advancing)
        and (second.second_round_is_certain or not outcome.second_round_is_certain)
        and (second.name == outcome.name or not is_decided)
    )
