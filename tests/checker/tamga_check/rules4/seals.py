"""Seal and UnitClosure."""

from ..record import Record
from ..rules import closing, sealing
from ..rules.base import Unit, need
from ..rules.legal import open_cases
from ..rules.sealing import ARCHIVE, RESULTS, ROLL, VOTING
from . import capacity, choices, holders, results
from .state import Decision, Flags, State, count_flags


def judge_seal(state: State, record: Record, time: int) -> Decision:
    signed_stage = record.body[0] if record.kind_version == 1 else VOTING
    need(ROLL <= signed_stage <= ARCHIVE, 107)
    flags = check_signers(state, record, signed_stage, time)
    stage, units, admitted_root, digest = sealing.check_fields(state, record)
    if stage == ROLL:
        flags += sealing.roll(state)
        need(state.is_protocols_only or holders.all_keys_tested(state), 240)
    elif stage == VOTING and state.is_protocols_only:
        need(time >= state.find_last_closing_hour(time), 191)
        need(not units, 195)
        sealing.check_admitted_root(state, admitted_root)
    elif stage == VOTING:
        flags += check_voting(state, units, admitted_root, time)
    elif stage == RESULTS:
        need(VOTING in state.seals, 191)
        need(state.rules >= 6 or digest == results.compute_digest(state, time), 193)
        flags += count_flags((27, open_cases(state))) + state.flag_if_late(74, choices.RESULT, time)
    else:
        need(RESULTS in state.seals, 191)
    return flags, lambda leaf, _time: state.seals.update({stage: leaf})


def check_signers(state: State, record: Record, stage: int, time: int) -> Flags:
    """Returns flag 63 if a quorum acts in place of the commission."""
    if state.count_commission_keys(record) > 0:
        need(stage in (ROLL, VOTING) or len(record.signers) >= 2, 280)
        return []
    need(stage != ROLL, 100)
    need(state.has_quorum(record), 200)
    need(time >= state.find_last_closing_hour(time) + state.choices.grace_ms, 260)
    need(stage == VOTING or time >= (state.find_deadline(choices.RESULT) or 0), 260)
    return [(63, 0)]


def check_voting(state: State, named: list[list[int]], admitted_root: bytes, time: int) -> Flags:
    need(sealing.voting_has_ended(state, time) and capacity.is_table_complete(state), 191)
    units = state.list_units()
    never_opened = [list(unit) for unit in units if not state.get_unit(unit).has_opened and not state.is_unused(unit)]
    need(named == never_opened, 195)
    sealing.check_admitted_root(state, admitted_root)
    protocols = [(unit, protocol) for unit in units if (protocol := state.get_hand_protocol(unit))]
    above_admitted = sum(capacity.find_above_admitted(state, unit, protocol) > 0 for unit, protocol in protocols)
    above_capacity = sum(capacity.find_above_capacity(state, unit, protocol, time) > 0 for unit, protocol in protocols)
    return count_flags((50, len(never_opened)), (60, above_admitted), (61, above_capacity))


def judge_closure(state: State, record: Record, time: int) -> Decision:
    signer_flags = check_signers(state, record, VOTING, time)
    flags, effect = closing.close_unit(state, record, time, can_close)
    return signer_flags + flags, effect


def can_close(unit: Unit) -> bool:
    withholds_batch = unit.status == "closed" and not unit.complete and not unit.closed_by_commission
    return unit.status in ("open", "suspended") or withholds_batch
