"""Hours of a unit (sections 8, 9, 14; 16 for version 2)."""

from __future__ import annotations

from typing import TYPE_CHECKING

from .legal import EXTEND, extended_until, of_units

if TYPE_CHECKING:
    from .state import Judge


# The other units of a station are mobile boxes. They vote from the day before.
HALL = 1
DAY_MS = 86_400_000


def closing_hour(state: Judge, scope: list[int], time: int) -> int:
    """The station's closing time, or the latest to which acts in force extend it."""
    closes: int = state.stations[scope[1]][5]
    return max(closes, extended_until(state, scope, time))


def outside(state: Judge, scope: list[int], time: int) -> bool:
    """Flag 8 of an opening and of an online identification. Version 1 looks at the closing hour only."""
    opens: int = state.stations[scope[1]][4]
    early = state.rules >= 2 and time < (opens if scope[2] == HALL else opens - DAY_MS)
    return early or is_past_closing(state, scope, time)


def is_past_closing(state: Judge, scope: list[int], time: int) -> bool:
    highest = state.highest_time(time)
    return highest >= closing_hour(state, scope, highest)


def closes_early(state: Judge, scope: list[int], time: int) -> bool:
    """Flag 8 of a close, which version 1 does not have, nor a mobile box."""
    return state.rules >= 2 and scope[2] == HALL and time < closing_hour(state, scope, time)


def last_hour(state: Judge, time: int) -> int:
    """The latest closing hour in force of any unit of the definition."""
    extensions: list[int] = [act["body"][4][1][0] for _, act in of_units(state, EXTEND, time)]
    return max([int(state.scheduled_close), *extensions])
