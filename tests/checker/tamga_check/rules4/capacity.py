"""The admission table, the capacities that follow from it, and which hand protocols are blocked."""

from collections.abc import Callable
from typing import Any

from ..hidden.context import UnitId
from ..record import Record
from ..rules import voting
from ..rules.base import need
from ..rules.legal import in_force
from ..rules.sealing import VOTING, voting_has_ended
from .choices import ascends
from .state import Decision, Protocol, State, unit_of

RAISE_CAPACITY, CONFIRM = 11, 12


def judge_identification(state: State, record: Record, time: int) -> Decision:
    """Judges as version 3 does, and notes a visitor's constituency."""
    flags, admit = voting.identification(state, record, time)
    assert record.secret is not None
    home = record.secret[2]

    def effect(leaf: int, _time: int) -> None:
        admit(leaf, time)
        if home != record.scope[1] and all(flag != 10 for flag, _ in flags):
            state.facts[unit_of(record.scope)].seen_visitors[state.home(home)] += 1

    return flags, effect


def judge_admission_table(state: State, record: Record, time: int) -> Decision:
    need(len(record.signers) == 1, 100)
    need(voting_has_ended(state, time), 263)
    rows = [((station, unit), visitors) for (station, unit), visitors in record.body[0]]
    need(rows and ascends(unit for unit, _ in rows), 107)
    need(all(state.has_unit(*unit) and len(visitors) == len(state.constituencies) for unit, visitors in rows), 107)
    for unit, visitors in rows:
        seen = state.facts[unit].seen_visitors
        need(sum(visitors) == state.get_unit(unit).remote, 264)
        need(all(count >= seen[constituency] for constituency, count in enumerate(visitors, 1)), 264)
    need(not state.admitted_unseen or state.stated_code != 264, 264)

    def effect(_leaf: int, _time: int) -> None:
        for unit, visitors in rows:
            state.facts[unit].admission_row = visitors

    return [], effect


def is_table_complete(state: State) -> bool:
    rows_add_up = all(sum(state.facts[unit_id].admission_row) == unit.remote for unit_id, unit in state.units.items())
    return len(state.constituencies) <= 1 or rows_add_up


def count_admitted(state: State, unit_id: UnitId, constituency: int) -> int:
    """The figure a(u, c)."""
    unit = state.get_unit(unit_id)
    if len(state.constituencies) == 1:
        return int(unit.identified)
    row = state.facts[unit_id].admission_row
    local: int = unit.local if state.home(unit_id[0]) == constituency else 0
    return (row[constituency - 1] if row else 0) + local


def find_allowance(state: State, unit_id: UnitId, constituency: int) -> int:
    station = unit_id[0]
    offline_limit: int = state.genesis[15]
    if state.is_unused(unit_id):
        return 0
    if state.home(station) != constituency:
        return state.choices.tolerance
    if state.rules >= 5 or state.facts[unit_id].has_final_report:
        return offline_limit
    local: int = sum(state.get_unit((station, unit)).local for unit in state.stations[station][6])
    return max(offline_limit, state.count_roll(station) - local)


def list_act_contents(state: State, unit_id: UnitId, action: int, time: int) -> list[list[Any]]:
    """Returns the contents of the acts in force that have this effect and the unit as their scope."""
    effects = (act["body"][4] for act in in_force(state, time) if act["scope"] == [3, *unit_id])
    return [content for stated, content in effects if stated == action]


def find_raised_capacity(state: State, unit_id: UnitId, constituency: int, time: int) -> int:
    """Returns the highest capacity that an act in force sets, or 0."""
    raised = list_act_contents(state, unit_id, RAISE_CAPACITY, time)
    return max((int(ballots) for number, ballots in raised if number == constituency), default=0)


def find_capacity(state: State, unit_id: UnitId, constituency: int, time: int) -> int:
    allowed = count_admitted(state, unit_id, constituency) + find_allowance(state, unit_id, constituency)
    return max(allowed, find_raised_capacity(state, unit_id, constituency, time))


def find_maximum(state: State, unit_id: UnitId, constituency: int, time: int) -> int:
    """Returns the unit's maximum as version 5 defines it: its capacity, or more if it may have worked on paper."""
    capacity = find_capacity(state, unit_id, constituency, time)
    stayed_unused = state.is_unused(unit_id) and state.get_hand_protocol(unit_id) is None
    if state.home(unit_id[0]) != constituency or stayed_unused:
        return capacity
    unit = state.get_unit(unit_id)
    unrecorded: int = max(state.count_roll(unit_id[0]) - unit.local, 0) + unit.collisions
    return max(capacity, count_admitted(state, unit_id, constituency) + unrecorded)


def is_confirmed(state: State, unit_id: UnitId, protocol: Protocol, time: int) -> bool:
    return [protocol["id"]] in list_act_contents(state, unit_id, CONFIRM, time)


def list_ballots(state: State, unit_id: UnitId, protocol: Protocol) -> dict[int, int]:
    """A hand protocol's ballots by constituency, shown or hidden."""
    ballots = {constituency: cell[0] for constituency, cell in protocol["cells"].items()}
    if protocol["counts"]:
        ballots[state.home(unit_id[0])] = sum(protocol["counts"])
    return ballots


def find_first(ballots: dict[int, int], condition: Callable[[int, int], bool]) -> int:
    """The first constituency whose number and ballots meet the condition, or 0."""
    return min((constituency for constituency, count in ballots.items() if condition(constituency, count)), default=0)


def find_above_admitted(state: State, unit_id: UnitId, protocol: Protocol) -> int:
    ballots = list_ballots(state, unit_id, protocol)
    return find_first(ballots, lambda constituency, count: count > count_admitted(state, unit_id, constituency))


def find_above_capacity(state: State, unit_id: UnitId, protocol: Protocol, time: int) -> int:
    ballots = list_ballots(state, unit_id, protocol)
    return find_first(ballots, lambda constituency, count: count > find_capacity(state, unit_id, constituency, time))


def is_above_ceiling(state: State, unit_id: UnitId) -> bool:
    return VOTING in state.seals and 0 < state.get_ceiling(unit_id[0]) < int(state.get_unit(unit_id).identified)


def awaits_confirmation(state: State, unit_id: UnitId, protocol: Protocol, constituency: int, time: int) -> bool:
    """Whether a hidden cell is too large to be released. Before version 6, its whole protocol is blocked instead."""
    ballots: int = protocol["cells"][constituency][0]
    is_too_large = is_above_ceiling(state, unit_id) or ballots > find_capacity(state, unit_id, constituency, time)
    return ballots > 0 and is_too_large and not is_confirmed(state, unit_id, protocol, time)


def get_unblocked_protocol(state: State, unit_id: UnitId, time: int) -> Protocol | None:
    """The unit's hand protocol, unless it is blocked (RULES.md §9c)."""
    protocol = state.get_hand_protocol(unit_id)
    if protocol is None or protocol["breaks_hard_relation"]:
        return None
    is_too_large = state.rules < 6 and VOTING in state.seals and (
        is_above_ceiling(state, unit_id) or find_above_capacity(state, unit_id, protocol, time)
    )
    needs_confirmation = protocol["imposed"] or is_too_large
    return None if needs_confirmation and not is_confirmed(state, unit_id, protocol, time) else protocol
