"""Keeps the statements about each unit that the rules forget and the assessment needs. No verdict reads them."""

from ..record import Entry, Record
from ..rules import phases
from ..rules.coverage import MACHINE
from .late import CONFIRM_ADMISSIONS
from .parallel import COPY
from .state import Copy, State, unit_of

PHASE, IDENTIFICATION, BATCH, OPENING, PROTOCOL, COUNTERSIGN, ACT = 7, 8, 10, 11, 12, 13, 16
# The flags that an entry can get by arriving before the admissions or batches that it counts.
ORDER_FLAGS = {5, 15, 17, 57}


def confirms_admissions(record: Record) -> bool:
    return bool((record.kind, record.kind_version) == (ACT, 1) and record.body[4][0] == CONFIRM_ADMISSIONS)


def log_entry(state: State, record: Record, entry: Entry) -> None:
    """Call this once the record is applied, and before its entry is added to the trees."""
    if entry.code or record.scope[0] != 3 or state.is_late(record):
        return
    unit = unit_of(record.scope)
    facts = state.facts[unit]
    protocol = state.get_hand_protocol(unit)
    if record.kind == PROTOCOL and protocol and protocol["id"] == record.id:
        facts.hand_protocols.append(protocol)
    elif record.kind == OPENING:
        facts.opening_leaf = state.size
    elif record.kind == PHASE and record.body[0] == phases.OPEN and facts.declared_unused:
        facts.reopened_by = record.signers
    elif record.kind in (IDENTIFICATION, BATCH) or confirms_admissions(record):
        facts.has_late_entries |= facts.has_order_flag
    elif record.kind == COUNTERSIGN and not state.is_unofficial:
        target, finding, lines, counts, _ = record.body
        if finding == COPY and target != state.get_unit(unit).protocols.get(MACHINE, {}).get("id"):
            facts.copies.append(Copy(state.size, record.id, record.author, record.sequence, lines, counts, False))
    facts.has_order_flag |= any(code in ORDER_FLAGS for code, _ in entry.flags)
