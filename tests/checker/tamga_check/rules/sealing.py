"""Section 13: what a seal closes, and what it needs (16 for version 2)."""

from __future__ import annotations

from collections import Counter
from collections.abc import Callable
from itertools import pairwise
from typing import TYPE_CHECKING

from .. import cbor
from ..crypto import b3
from .base import need
from .hours import last_hour
from .legal import open_cases
from .tally import tally

if TYPE_CHECKING:
    from ..record import Record
    from .state import Judge

ROLL, VOTING, RESULTS, ARCHIVE = range(1, 5)
# By rules version: the kinds that each stage closes, and those that the archive leaves open.
CLOSES = {
    1: {ROLL: {2, 5, 6}, VOTING: {7, 8, 9, 10}, RESULTS: {11, 12, 15}},
    2: {ROLL: {2, 5}, VOTING: {6, 7, 8, 9, 10, 23}, RESULTS: {11, 12, 15}},
}
KEPT_OPEN = {1: set(), 2: {3, 4, 20, 24}}
CLOSES[3], KEPT_OPEN[3] = CLOSES[2], KEPT_OPEN[2]
CLOSES[4] = {ROLL: {2, 5}, VOTING: {6, 7, 8, 9, 10, 23, 30, 33}, RESULTS: {11, 12, 15, 29}}
CLOSES[5] = {**CLOSES[4], RESULTS: {11, 15, 29}}
KEPT_OPEN[4] = KEPT_OPEN[5] = KEPT_OPEN[2]
CLOSES[6] = CLOSES[5]
KEPT_OPEN[6] = KEPT_OPEN[5] | {39}
SEVERAL_MAX = 65_536
Flags = list[tuple[int, int]]


def is_closed(state: Judge, kind: int) -> bool:
    closes = CLOSES[state.rules]
    return any(kind in closes[stage] if stage in closes else kind not in KEPT_OPEN[state.rules] for stage in state.seals)


def check_fields(state: Judge, record: Record) -> tuple[int, list[list[int]], bytes, bytes]:
    """Runs the checks that all stages share. Returns the stage, the units, the admitted root and the tally digest."""
    body, units = record.body if record.kind_version == 2 else (record.body, [])
    stage, size, sha256_root, blake3_root, admitted, tally_digest = body
    need(1 <= stage <= 4, 107)
    need(record.kind_version == 1 or stage == VOTING and all(a < b for a, b in pairwise(units)), 107)
    need(stage not in state.seals, 105)
    need((size, sha256_root, blake3_root) in state.heads, 190)
    need(bool(admitted) == (stage == VOTING) and bool(tally_digest) == (stage == RESULTS), 107)
    return stage, units, admitted, tally_digest


def check_admitted_root(state: Judge, admitted: bytes) -> None:
    # Without bodies it is not known who was admitted: what the ledger says is taken over.
    need(admitted == state.admitted_root() if not state.admitted_unseen else state.stated_code != 192, 192)


def seal(state: Judge, record: Record, time: int) -> tuple[Flags, Callable[[int, int], None]]:
    state.commission_alone(record)
    stage, units, admitted, tally_digest = check_fields(state, record)
    flags: Flags = []
    if stage == ROLL:
        flags = roll(state)
    elif stage == VOTING:
        flags = voting_1(state) if state.rules == 1 else voting_2(state, units, time)
        check_admitted_root(state, admitted)
    elif stage == RESULTS:
        need(VOTING in state.seals, 191)
        need(tally_digest == b3("tamga 2025 tally v1", cbor.encode(tally(state, time))), 193)
        cases = open_cases(state)
        flags = [(27, cases)] * (cases > 0)
    else:
        need(RESULTS in state.seals, 191)
    return flags, lambda leaf, _time: state.seals.update({stage: leaf})


def roll(state: Judge) -> Flags:
    need(all(roll["received"] == roll["chunks"] for roll in state.rolls.values()), 191)
    stands = Counter(leaf for roll in state.rolls.values() for leaf in roll["leaves"])
    several = sum(count > 1 for count in stands.values())
    need(several <= (0 if state.rules == 1 else SEVERAL_MAX), 194)
    return [(47, several)] * (several > 0)


def voting_1(state: Judge) -> Flags:
    over = all(unit.status == "closed" and unit.complete for unit in state.units.values())
    need(ROLL in state.seals and over, 191)
    return []


def voting_has_ended(state: Judge, time: int) -> bool:
    opened = [unit for unit in state.units.values() if unit.has_opened]
    closed = all(unit.status == "closed" and (unit.complete or unit.closed_by_commission) for unit in opened)
    return ROLL in state.seals and time >= last_hour(state, time) and closed


def voting_2(state: Judge, named: list[list[int]], time: int) -> Flags:
    need(voting_has_ended(state, time), 191)
    opened = {place for place, unit in state.units.items() if unit.has_opened}
    never = sorted([station, unit] for station, one in state.stations.items() for unit in one[6] if (station, unit) not in opened)
    need(named == never, 195)
    return [(50, len(never))] * (len(never) > 0)
