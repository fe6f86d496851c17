"""Which rejected records become stubs, and what an auditor can check of a stub."""

from ..record import Entry, Record
from ..rules.base import Refused, need
from ..rules.sealing import RESULTS, is_closed
from .state import ELECTION_SCOPE, State

STUB_KINDS = (11, 12, 13, 15, 27, 28, 34, 36, 38)


def has_secret_content(state: State, record: Record) -> bool:
    if record.kind == 28:
        return any(summed for _, _, summed in record.body[1])
    if record.kind == 34:
        count = record.body[0] if record.kind_version == 2 else record.body
        return bool(count[2] or count[4])
    if record.kind in (36, 38):
        return bool(record.body[2])
    if record.kind not in (12, 13, 15):
        return record.kind in STUB_KINDS
    if (record.kind, record.kind_version) == (13, 2):
        return bool(record.body[2])
    body = record.body[2] if record.kind_version == 2 else record.body
    lines, counts = body[2:4] if record.kind == 13 else body[3:5]
    defined = [line for form in state.forms.values() for line in form[2]]
    public = {line[0] for line in defined} - {line[0] for line in defined if line[2] == 1}
    return bool(counts) or any(value and code not in public for code, value in lines)


def is_possible(state: State, entry: Entry) -> bool:
    """Whether the rules can give this stub as the next entry."""
    if entry.stub is None or state.genesis is None:
        return False
    _, kind, signers, author, sequence = entry.stub
    if kind not in STUB_KINDS or author >= len(signers):
        return False
    time = state.sequenced(entry.time)
    try:
        run_common_checks(state, kind, signers, signers[author], sequence, time)
    except Refused as refused:
        (code,) = refused.args
        return entry.code in (code, 100) or entry.code == 104 and code in (105, 108)
    if entry.code == 170:
        return time < state.embargo_end(ELECTION_SCOPE, time)
    if entry.code == 105:
        return kind in (12, 36) and RESULTS in state.seals
    return entry.code not in (101, 102, 103, 123)


def run_common_checks(state: State, kind: int, signers: list[bytes], author: bytes, sequence: int, time: int) -> None:
    """The checks of RULES.md §3 for which a stub has the fields."""
    for signer in signers:
        need(signer in state.keys and kind in state.keys[signer].kinds, 100)
        need(not state.keys[signer].revoked, 123)
        need(state.keys[signer].since <= time <= state.keys[signer].until, 101)
    need(state.keys[author].highest - sequence < 256, 103)
    need(sequence not in state.keys[author].used, 102)
    need(not is_closed(state, kind), 105)
    need(state.defined, 108)
