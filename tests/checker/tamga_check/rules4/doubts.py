"""Whether a version 4 result rests on figures that the ledger cannot corroborate (certain-results.md, "Doubts")."""

from ..hidden.context import UnitId
from .capacity import find_maximum
from .outcomes import Outcome, find_outcome
from .results import Tally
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
    if state.rules >= 5:
        return False
    second = find_outcome(state, constituency, DoubtingTally(state, constituency, time).count(), time)
    is_decided = outcome.name not in NOT_DECIDED
    return not (
        set(outcome.elected) <= set(second.elected)
        and set(outcome.advancing) <= set(second.advancing)
        and (second.second_round_is_certain or not outcome.second_round_is_certain)
        and (second.name == outcome.name or not is_decided)
    )
