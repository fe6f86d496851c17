"""The final checks of version 6 that protect small and unused mobile boxes (RULES.md §14b)."""

from math import ceil

from ..hidden.context import UnitId
from ..record import Record
from ..rules.base import need
from ..rules.counting import RECOUNT
from ..rules.coverage import HAND
from ..rules.state import covers
from .capacity import get_unblocked_protocol, list_ballots
from .final_checks import COUNTERSIGN, PROTOCOL, get_scanner_counts
from .seats import list_appointed, list_seated
from .state import State, unit_of

STATION_PHASE = 7
OPEN = 1


def count_own_ballots(state: State, unit: UnitId) -> int:
    """Returns the ballots for the shown constituency in the unit's hand protocol, or else its voters."""
    protocol = state.get_hand_protocol(unit)
    if protocol is not None:
        return list_ballots(state, unit, protocol)[state.home(unit[0])]
    visitors = int(state.get_unit(unit).remote) if len(state.constituencies) > 1 else 0
    return max(0, state.count_served(unit) - visitors)


def may_hide_ballots(state: State, unit: UnitId) -> bool:
    protocol = state.get_hand_protocol(unit)
    if protocol is not None:
        return not protocol["counts"] and count_own_ballots(state, unit) > 0
    if unit[1] == 1:
        return state.count_served(unit) > 0 and not state.may_show(count_own_ballots(state, unit))
    return not state.is_unused(unit) and (state.count_served(unit) > 0 or not state.facts[unit].has_final_report)


def check_box_gap(state: State, record: Record, time: int) -> None:
    counts = record.body[3] if record.kind == COUNTERSIGN else get_scanner_counts(state, record)
    if not counts:
        return
    station, number = unit = unit_of(record.scope)
    boxes = [(station, one) for one in state.stations[station][6] if one > 1]
    hiding = [one for one in [(station, 1), *boxes] if may_hide_ballots(state, one)]
    is_counted = get_unblocked_protocol(state, unit, time) is not None
    if not boxes or not hiding or (is_counted and count_own_ballots(state, unit) == sum(counts)):
        return
    had_voters = any(state.get_hand_protocol(box) or state.count_served(box) for box in hiding if box in boxes)
    need(is_counted or number > 1 or not had_voters, 171)
    sizes = [count_own_ballots(state, one) for one in [(station, 1), *boxes]]
    room, *shown = [size if state.may_show(size) else 0 for size in sizes]
    for added in [0, sum(shown), *shown]:
        gap = sum(counts) - room - added
        need(gap <= 0 or state.may_show(ceil(gap / len(hiding))), 171)


def check_unused_box(state: State, record: Record) -> None:
    opens = record.kind == STATION_PHASE and record.body[0] == OPEN
    counts = record.kind == PROTOCOL and record.body[2] in (HAND, RECOUNT)
    box = unit_of(record.scope)
    if not (opens or counts) or not state.is_unused(box):
        return
    seats = state.get_limits(box[0]).seats
    seated = list_seated(state, list_appointed(state, (box[0], 1))[0], seats)
    if 2 * sum(covers(state.keys[key].scope, record.scope) for key in seated) <= seats:
        seated = list_seated(state, list_appointed(state, box)[1], seats)
    need(2 * len(seated.intersection(record.signers) - state.imposed_keys) > seats, 141)
