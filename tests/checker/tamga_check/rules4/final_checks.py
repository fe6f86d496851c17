"""The two checks that follow those of a record's kind under version 5 (RULES.md §14b)."""

from ..record import Record
from ..rules.base import Refused, need
from ..rules.coverage import MACHINE
from .capacity import get_unblocked_protocol, list_ballots
from .state import ORGANISATION, State, unit_of

OPENING, PROTOCOL, COUNTERSIGN, LEGAL_ACT, CASE = 11, 12, 13, 16, 17
UNRESERVED_ACTS = UNRESERVED_CASES = 12_288
UNRESERVED_COUNTERSIGNATURES = 192


def check_reserved_room(state: State, record: Record) -> None:
    if record.kind == LEGAL_ACT:
        need(len(state.acts) < UNRESERVED_ACTS or state.has_quorum(record), 221)
    elif record.kind == CASE and not record.body[2]:
        need(len(state.cases) < UNRESERVED_CASES or is_by_other_organisation(state, record), 221)
    elif record.kind == COUNTERSIGN:
        recorded = len(state.get_unit(unit_of(record.scope)).countersigned)
        need(recorded < UNRESERVED_COUNTERSIGNATURES or is_by_other_organisation(state, record), 221)


def is_by_other_organisation(state: State, record: Record) -> bool:
    """Whether the only signer is an organisation other than the commission."""
    return state.list_classes(record) == [ORGANISATION] and not state.is_by_commission_alone(record)


def get_scanner_counts(state: State, record: Record) -> list[int]:
    """Returns the scanner's counts that the record would publish, if any."""
    if record.kind == OPENING:
        return list(record.body[2])
    if record.kind == PROTOCOL and record.body[2] == MACHINE:
        return list(record.body[4])
    if record.kind == COUNTERSIGN:
        machine = state.get_unit(unit_of(record.scope)).protocols.get(MACHINE)
        if machine is not None and machine["id"] == record.body[0]:
            return list(record.body[3])
    return []


def check_scanner_gap(state: State, record: Record, time: int) -> None:
    """Rejects scanner counts that may lack a few ballots, whose votes the hand count would then reveal."""
    counts = get_scanner_counts(state, record)
    if not counts or state.is_protocols_only:
        return
    unit_id = unit_of(record.scope)
    shown = state.home(unit_id[0])
    protocol = get_unblocked_protocol(state, unit_id, time)
    if protocol is not None:
        gap = list_ballots(state, unit_id, protocol)[shown] - sum(counts)
        need(gap <= 0 or state.may_show(gap), 171)
        return
    unit = state.get_unit(unit_id)
    if not state.facts[unit_id].has_final_report or unit.reported is None:
        raise Refused(171)
    _, _, _, signatures, printed_own, printed_other, spoiled, _ = unit.reported
    if len(state.constituencies) == 1:
        elsewhere = 0
    else:
        elsewhere = sum(unit.papers) - unit.papers[shown - 1] if unit.last_batch else unit.remote
    voters = max(state.count_served(unit_id), signatures, printed_own + printed_other - spoiled)
    need(voters <= sum(counts) + elsewhere, 171)
