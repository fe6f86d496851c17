"""Section 16: Statement, and the decision about a release. From version 2 on."""

from __future__ import annotations

import re
from collections.abc import Callable
from itertools import pairwise
from typing import TYPE_CHECKING

from .base import need

if TYPE_CHECKING:
    from ..record import Record
    from .state import Judge

NODE = 6
RUNS, PROBED = 1, 2
CONTROL = re.compile("[\x00-\x1f\x7f-\x9f]")


def statement(state: Judge, record: Record, _time: int) -> tuple[list[tuple[int, int]], None]:
    need(len(record.signers) == 1, 100)
    topic, subject, text = record.body
    need(1 <= topic <= 8 and len(text.encode()) <= 256 and not CONTROL.search(text), 107)
    if topic == RUNS:
        need(state.keys[record.signers[0]].holder == NODE and bool(subject) and record.scope[0] == 0, 107)
    need(topic != PROBED or bool(subject), 107)
    return [], None


def judge_takedown(_state: Judge, record: Record, _time: int) -> tuple[list[tuple[int, int]], None]:
    need(len(record.signers) == 1, 100)
    _, reason = record.body
    need(len(reason.encode()) <= 256 and not CONTROL.search(reason), 107)
    return [], None


def release(state: Judge, _record: Record, version: str, digests: list[bytes]) -> Callable[[int, int], None]:
    need(re.fullmatch("[A-Za-z0-9.+-]{1,64}", version) is not None, 107)
    need(1 <= len(digests) <= 16 and all(a < b for a, b in pairwise(digests)), 107)
    need(state.releases < 256, 221)

    def effect(_leaf: int, _time: int) -> None:
        state.releases += 1

    return effect
