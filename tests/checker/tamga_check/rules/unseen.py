"""FORMAT.md §17: what can be refuted of a stub, and of an identification without its confidential body."""

from ..record import Entry, Record
from .base import Refused, need
from .hours import outside
from .sealing import is_closed
from .state import Judge
from .voting import RESTORED

# The codes and flags that depend on an identification's confidential body, for each value of `online`.
CONFIDENTIAL_CODES = [(155,), tuple(range(151, 159)), (151, 152, 153, 155, 157, 158)]
CONFIDENTIAL_FLAGS = [(10, 11), (), (10,)]


def stub_is_possible(state: Judge, entry: Entry) -> bool:
    """Whether the rules can give this stub as the next entry."""
    if entry.stub is None:
        return False
    _, kind, signers, author, sequence = entry.stub
    if kind not in (11, 12, 13, 15) or not state.defined or is_closed(state, kind) or author >= len(signers):
        return False
    time = state.sequenced(entry.time)
    keys = [state.keys.get(signer) for signer in signers]
    if not all(key and kind in key.kinds and not key.revoked and key.since <= time <= key.until for key in keys):
        return False
    if sequence in keys[author].used or keys[author].highest - sequence >= 256:
        return False
    embargoed = time < state.genesis[9]
    return bool(embargoed if entry.code == 170 else entry.code == 171 and (not embargoed or kind == 15))


def identification_is_possible(state: Judge, entry: Entry, record: Record) -> bool:
    """Whether some confidential body gives this identification the entry's verdict."""
    try:
        flags = public_flags(state, record, state.sequenced(entry.time))
    except Refused as refused:
        return bool(entry.code == refused.args[0])
    online: int = record.body[1]
    if entry.code:
        return entry.code in CONFIDENTIAL_CODES[online]
    flags += state.time_flags(state.sequenced(entry.time))
    confidential = (82,) if state.is_late(record) else CONFIDENTIAL_FLAGS[online]
    return flags == [(code, detail) for code, detail in entry.flags if code not in confidential]


def public_flags(state: Judge, record: Record, time: int) -> list[tuple[int, int]]:
    """Applies the rules that need no confidential body, and returns the flags that they give."""
    state.every_record(time, record)
    if late_flags := state.find_late_flags(record):
        return late_flags
    device = state.one_of(record, 3)
    mode, online, counter = record.body
    need(mode <= 1 and online <= (RESTORED if state.recovered_from else 1), 107)
    if online == RESTORED:
        is_closed_unit = state.at_work(record.scope).status == "closed"
        return [(12, device.counter)] * (counter <= device.counter) + [(14, 0)] * is_closed_unit
    if online:
        unit = state.there(record.scope)
        need(unit is not None and unit.status == "open", 150)
        return [(8, 0)] * outside(state, record.scope, time) + [(12, device.counter)] * (counter <= device.counter)
    unit = state.at_work(record.scope)
    flags = [(9, 0)] * (not unit.offline) + [(12, device.counter)] * (counter != device.counter + 1)
    return flags + [(16, 0)] * (unit.identified_offline >= state.genesis[15])


def refers_to_admission(entry: Entry) -> bool:
    """Whether the verdict depends on the confidential body of an earlier identification."""
    return entry.code in (154, 156) or any(code in (10, 82) for code, _ in entry.flags)
