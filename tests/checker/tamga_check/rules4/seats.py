"""Members' seats, and the majority of them that hand protocols and some other records need (RULES.md §6b)."""

from ..hidden.context import UnitId
from ..record import Record
from ..rules.base import need
from ..rules.state import covers
from .state import State


def list_appointed(state: State, unit: UnitId) -> list[list[tuple[int, bytes]]]:
    """Returns the entry number and id of each member key of the unit, in order, for each of its two sets of seats.

    Replacements are left out. Only a mobile box has keys in the second set.
    """
    scope = [3, *unit]
    enrolled = state.first_devices.get(tuple(scope))
    groups: list[list[tuple[int, bytes]]] = [[], []]
    for leaf, id_ in state.appointed_members:
        if covers(state.keys[id_].scope, scope):
            is_own = unit[1] > 1 and state.keys[id_].scope == scope and (enrolled is None or leaf <= enrolled)
            groups[is_own].append((leaf, id_))
    return groups


def list_seated(state: State, appointed: list[tuple[int, bytes]], seats: int) -> set[bytes]:
    seated = set()
    for _, holder in appointed[:seats]:
        while holder in state.replaced_keys:
            holder = state.replaced_keys[holder]
        seated.add(holder)
    return seated


def is_majority(state: State, scope: list[int], signers: set[bytes]) -> bool:
    """Whether the signers hold more than half of the seats of the unit, or of the station's first unit."""
    level, station, unit = scope
    seats = state.get_limits(station).seats
    groups = list_appointed(state, (station, unit if level == 3 else state.stations[station][6][0]))
    return any(2 * len(signers & list_seated(state, group, seats)) > seats for group in groups)


def require_majority(state: State, record: Record) -> None:
    """Checks that a majority of the seats signed. Version 4 needs only a member quorum."""
    state.member_quorum(record)
    need(state.rules == 4 or is_majority(state, record.scope, set(record.signers)), 141)


def is_imposed_majority(state: State, record: Record) -> bool:
    """Whether a record that passed `require_majority` would fail without its imposed keys."""
    return state.rules >= 5 and not is_majority(state, record.scope, set(record.signers) - state.imposed_keys)
