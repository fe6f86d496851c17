"""Keeps the claims that the rules forget and the assessment needs. No verdict reads them."""

from ..crypto import key_id
from ..record import Entry, Record
from ..rules import phases
from ..rules.coverage import HAND, MACHINE
from ..rules.sealing import ARCHIVE
from . import quorum
from .acts import drop_acts
from .exports import HAND_TOPIC, OTHER_TOPIC, Place, read_takedown
from .late import CONFIRM_ADMISSIONS
from .parallel import COPY
from .recounts import drop_recounts
from .state import ELECTION_SCOPE, Copy, Report, State, unit_of
from .units import UNUSED

PHASE, IDENTIFICATION, VOID, BATCH, OPENING, PROTOCOL, COUNTERSIGN, ACT = 7, 8, 9, 10, 11, 12, 13, 16
STATEMENT, SETUP, ADMISSION_TABLE, REMOTE_TOTAL = 24, 30, 33, 36
SEAL, NOTICE, TAKEDOWN = 21, 29, 39
SCANNER_DIFFERS = b"tamga: withheld scanner differs."
RESULTS_STAGE = 3
VOUCHING_TOPIC = 5
# The flags that an entry can get by arriving before the admissions or batches that it counts.
ORDER_FLAGS = {5, 15, 17, 57}


def confirms_admissions(record: Record) -> bool:
    return bool((record.kind, record.kind_version) == (ACT, 1) and record.body[4][0] == CONFIRM_ADMISSIONS)


def log_entry(state: State, record: Record, entry: Entry) -> None:
    """Call this once the record is applied, and before its entry is added to the trees."""
    if entry.code:
        return
    if record.kind == ACT:
        log_vouchers(state, record, record.id)
    elif record.kind == STATEMENT:
        log_statement(state, record)
    elif record.kind == TAKEDOWN and state.archive_time is None and (note := read_takedown(record.body[1])):
        log_export(state, record, *note)
    elif record.kind == SEAL and RESULTS_STAGE in state.seals:
        state.exports.sealed = state.size
    if record.kind == SEAL and len(state.signed_organisations(record)) > 1:
        state.joint_size = max(state.joint_size, read_sealed_size(record))
    if (record.kind, record.kind_version) == (SEAL, 1) and record.body[0] == ARCHIVE:
        state.archive_size = record.body[1]
        state.is_revision_2 = not record.nonce.startswith(b"seen")
    elif record.kind_version == 2 and record.nonce.startswith(b"nocode"):
        state.without_code.add(state.size)
    elif record.kind == REMOTE_TOTAL:
        basis, number = record.body[0], record.scope[1]
        state.logged_totals[number].append((basis, state.signed_totals[basis, number]))
        place = Place("remote-scanner" if basis == MACHINE else "remote", number)
        state.exports.add_filing(place, state.size, record.id)
    elif record.kind == ADMISSION_TABLE:
        for (station, unit), visitors in record.body[0]:
            if any(visitors):
                state.facts[station, unit].admissions_leaf = state.size
    if record.scope[0] == 3:
        log_unit_entry(state, record, entry)
    is_rejection_due = state.archive_size > 0 and state.quorum.is_final(quorum.REJECT_LATER_RECORDS)
    if is_rejection_due and not state.has_rejected_late_records:
        reject_late_records(state)


def read_sealed_size(record: Record) -> int:
    """The body of a later kind version starts with that of the first."""
    return int((record.body if record.kind_version == 1 else record.body[0])[1])


def reject_late_records(state: State) -> None:
    state.has_rejected_late_records = True
    state.cutoff = state.archive_size
    drop_acts(state, [act for act in state.acts if state.is_lone(act["id"], act["leaf"])])

    def is_rejected(record: bytes, leaf: int) -> bool:
        return leaf >= state.archive_size and state.is_lone(record, leaf)

    drop_recounts(state, is_rejected)
    state.exports = state.exports.undo([one for one in state.exports.withdrawals if is_rejected(one.record, one.leaf)])
    for number, logged in state.logged_totals.items():
        logged[:] = [(basis, one) for basis, one in logged if basis != HAND or not is_rejected(one.id, one.leaf)]
        state.signed_totals.pop((HAND, number), None)
        state.signed_totals.update({(basis, number): total for basis, total in logged})


def log_quorum_statement(state: State, record: Record) -> None:
    _, subject, text = record.body
    names = {key_id(key): name for name, (key, _, _) in state.organisations.items()}

    def is_quorum(signers: set[bytes]) -> bool:
        return bool(state.policy().satisfied_by_organisations([names[key] for key in signers if key in names]))

    if record.scope == ELECTION_SCOPE and record.author in names:
        signed = quorum.Signed(record.author, text, subject, state.size, state.time)
        state.quorum.add(signed, is_quorum, state.commission())


def log_statement(state: State, record: Record) -> None:
    topic, subject, text = record.body
    if topic == quorum.TOPIC:
        log_quorum_statement(state, record)
    elif state.archive_time is not None:
        is_by_other = bool(state.signed_organisations(record)) and not state.is_by_commission_alone(record)
        if topic == VOUCHING_TOPIC and is_by_other and not state.has_rejected_late_records:
            state.vouched_late.add(subject)
    elif topic == VOUCHING_TOPIC:
        log_vouchers(state, record, subject)
    elif topic in (HAND_TOPIC, OTHER_TOPIC):
        log_export(state, record, topic, text)


def log_export(state: State, record: Record, topic: int, text: str) -> None:
    if state.is_protocols_only and state.is_by_commission_alone(record):
        state.exports.add_note(topic, text, state.size, record.id)


def log_vouchers(state: State, record: Record, subject: bytes) -> None:
    is_dated = record.nonce.startswith(b"seen") and not confirms_admissions(record)
    seen = int.from_bytes(record.nonce[4:8], "big") if is_dated else state.size
    seen = seen if 1 <= seen <= state.size else 1
    state.vouchers[subject].update(dict.fromkeys(state.signed_organisations(record), seen))


def log_unit_entry(state: State, record: Record, entry: Entry) -> None:
    unit = unit_of(record.scope)
    facts = state.facts[unit]
    if record.kind == PHASE:
        phase, _, counters, *_ = record.body
        facts.reports.append(Report(state.size, phase, counters))
    if state.is_late(record):
        facts.late_admissions_leaf = state.size if record.kind == IDENTIFICATION else facts.late_admissions_leaf
        return
    if record.kind == PROTOCOL:
        for side, protocol in state.get_unit(unit).protocols.items():
            if protocol["id"] == record.id:
                (facts.machine_protocols if side == MACHINE else facts.hand_protocols).append(protocol)
                place = Place("scanner" if side == MACHINE else "station", unit[0])
                state.exports.add_filing(place, state.size, record.id)
    elif record.kind == OPENING:
        facts.opening_leaf = state.size
    elif record.kind == NOTICE and record.body[0] == SCANNER_DIFFERS:
        facts.scanner_notice_leaf = state.size
    elif record.kind == SETUP and record.body[0] == UNUSED:
        facts.unused_leaf = state.size
    elif record.kind == PHASE and record.body[0] == phases.OPEN and facts.declared_unused:
        facts.reopened_by = record.signers
    elif record.kind == BATCH:
        facts.batches_leaf = state.size
        facts.has_late_entries |= facts.has_order_flag
    elif record.kind in (IDENTIFICATION, VOID) or confirms_admissions(record):
        facts.admissions_leaf = state.size
        facts.has_late_entries |= facts.has_order_flag and record.kind != VOID
    elif record.kind == COUNTERSIGN and not state.is_unofficial and record.body[1] == COPY:
        target, _, lines, counts, _ = record.body
        copies = facts.machine_copies if any(one["id"] == target for one in facts.machine_protocols) else facts.copies
        copies.append(Copy(state.size, record.id, record.author, record.sequence, lines, counts, False))
    facts.has_order_flag |= any(code in ORDER_FLAGS for code, _ in entry.flags)
