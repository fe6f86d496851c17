"""Section 5: DefinitionPart."""

from __future__ import annotations

from collections.abc import Callable
from itertools import pairwise
from typing import TYPE_CHECKING, Any

from .. import Fault, cbor, shapes
from ..crypto import b3
from .base import need

if TYPE_CHECKING:
    from ..record import Record
    from .state import Judge

OPERANDS = {"@valid", "@invalid", "@candidates", "@against_all"}


def read_part(state: Judge, record: Record, known: dict[int, Any]) -> tuple[int, Any]:
    """Checks that this part is the next one and has one of the known shapes. Returns its kind and content."""
    state.commission_alone(record)
    kind, number, content = record.body
    need(state.parts < len(state.genesis[5]) and number == state.parts, 110)
    need(b3("tamga 2025 definition part v1", record.body_bytes) == state.genesis[5][number], 111)
    try:
        value: Any = cbor.decode(content)
    except Fault:
        need(False, 107)
    need(len(content) <= 57_344 and kind in known and known[kind](value), 107)
    return kind, value


def part(state: Judge, record: Record, _time: int) -> tuple[list[tuple[int, int]], Callable[[int, int], None]]:
    kind, value = read_part(state, record, shapes.PARTS)
    need(kind != 5 or state.rules >= 2, 107)
    check = {1: constituencies, 2: stations, 3: forms, 4: lambda state, _: state.seat_rule is None, 5: majority}[kind]
    need(check(state, value), 107)
    # From version 4 on, `rules4.definition` runs the checks at the end.
    if state.rules < 4 and state.parts + 1 == len(state.genesis[5]):
        need(kind == 4 or state.seat_rule is not None, 107)
        need(not (kind == 5 or state.majority) or all(one[2] == 1 for one in after(state, kind, value)), 107)

    def effect(_leaf: int, _time: int) -> None:
        if kind == 1:
            state.constituencies += value
        elif kind == 2:
            state.stations.update({one[0]: one for one in value})
            state.scheduled_close = max([state.scheduled_close, *(one[5] for one in value)])
        elif kind == 3:
            state.forms.update({(one[0], one[1]): one for one in value})
        elif kind == 4:
            state.seat_rule = value
        else:
            state.majority = True
        state.parts += 1

    return [], effect


def majority(state: Judge, value: list[int]) -> bool:
    return value == [1] and not state.majority


def after(state: Judge, kind: int, value: list[Any]) -> list[Any]:
    """The constituencies with those of this part."""
    return state.constituencies + (value if kind == 1 else [])


def constituencies(state: Judge, value: list[Any]) -> bool:
    if len(state.constituencies) + len(value) > 512:
        return False
    for due, (number, _, seats, candidates) in enumerate(value, len(state.constituencies) + 1):
        positions = [one[0] for one in candidates]
        if number != due or not 1 <= len(candidates) <= 62 or positions != list(range(1, len(candidates) + 1)):
            return False
        if any(one[3] > 1 for one in candidates) or (state.rules < 6 and not 1 <= seats <= len(candidates)):
            return False
    return True


def stations(state: Judge, value: list[Any]) -> bool:
    seen = set(state.stations)
    for number, kind, constituency, _, opens, closes, units in value:
        if number == 0 or number in seen or kind > 2 or opens >= closes:
            return False
        if (kind == 0) != (constituency != 0) or (kind == 0 and state.constituency(constituency) is None):
            return False
        if not units or 0 in units or any(a >= b for a, b in pairwise(units)):
            return False
        seen.add(number)
    return True


def forms(state: Judge, value: list[Any]) -> bool:
    seen = set(state.forms)
    for code, version, lines, relations in value:
        codes = {line[0] for line in lines}
        if (code, version) in seen or not lines or len(codes) != len(lines) or len(relations) > 32:
            return False
        for left, comparator, right, hard in relations:
            operands = {term[1] for term in left + right}
            known = all(one in OPERANDS if one.startswith("@") else one in codes for one in operands)
            if comparator > 2 or hard > 1 or not known:
                return False
        seen.add((code, version))
    return True
