"""Section 16: units that the commission closes, and closed units that go on. From version 2 on."""

from __future__ import annotations

from collections.abc import Callable
from typing import TYPE_CHECKING

from .base import Unit, need
from .hours import closes_early, is_past_closing

if TYPE_CHECKING:
    from ..record import Record
    from .state import Judge

Flags = list[tuple[int, int]]


def closure(state: Judge, record: Record, time: int) -> tuple[Flags, Callable[[int, int], None]]:
    """UnitClosure."""
    state.commission_alone(record)
    return close_unit(state, record, time, lambda unit: unit.status in ("open", "suspended"))


def close_unit(
    state: Judge, record: Record, time: int, can_close: Callable[[Unit], bool]
) -> tuple[Flags, Callable[[int, int], None]]:
    """Judges a UnitClosure whose signers have been checked."""
    (reason,) = record.body
    need(1 <= reason <= 6, 107)
    unit = state.there(record.scope)
    need(unit is not None and can_close(unit), 140)
    flags = [(48, reason)] + [(8, 0)] * closes_early(state, record.scope, time) + [(30, 0)] * (unit.box_seals is not None)

    def effect(_leaf: int, _time: int) -> None:
        unit.status, unit.offline, unit.closed_by_commission = "closed", False, True

    return flags, effect


def may_go_on(state: Judge, scope: list[int], unit: Unit, time: int) -> bool:
    """Whether a closed unit may open again: before its closing hour, and while nothing is open of what was counted."""
    if state.rules == 1 or unit.status != "closed" or is_past_closing(state, scope, time):
        return False
    shown = unit.opened is not None or any(one["counts"] for one in unit.protocols.values())
    return not shown and not any(state.totals.values())


def go_on(unit: Unit) -> None:
    """What a closed unit forgets when it opens again."""
    unit.complete, unit.closing_digest, unit.closed_by_commission = False, None, False
