"""Admissions that arrive after the Voting seal (RULES.md §9, "Late admissions")."""

from ..hidden.context import UnitId
from ..record import Record
from ..rules import phases, voting
from ..rules.base import need
from ..rules.sealing import ARCHIVE, VOTING
from .capacity import list_act_contents
from .seats import is_majority
from .state import DEVICE, Decision, Flags, State, unit_of

PHASE, IDENTIFICATION = 7, 8
CONFIRM_ADMISSIONS = 14
AFTER_VOTING_SEAL, POSSIBLE_DOUBLE_VOTE = 81, 82


def is_late(state: State, record: Record) -> bool:
    if state.rules < 6 or record.kind not in (PHASE, IDENTIFICATION) or record.scope[0] != 3:
        return False
    unit_id = unit_of(record.scope)
    if VOTING not in state.seals or ARCHIVE in state.seals or not state.has_unit(*unit_id):
        return False
    unit = state.get_unit(unit_id)
    return bool(unit.closed_by_commission or not (unit.has_opened or state.is_unused(unit_id)))


def find_public_flags(state: State, record: Record) -> Flags:
    """Applies the checks of a late identification that need no confidential body."""
    state.one_of(record, DEVICE)
    mode, online, _ = record.body
    need(mode <= 1, 107)
    need(online == 0, 150)
    need(len(state.facts[unit_of(record.scope)].late_repeats) < state.count_roll(record.scope[1]), 221)
    return [(AFTER_VOTING_SEAL, 0)]


def judge_identification(state: State, record: Record) -> Decision:
    flags = find_public_flags(state, record)
    need(record.secret is not None, 107)
    assert record.secret is not None
    station = record.scope[1]
    roll, first, voter = voting.admission(state, record)
    need(roll is not None and record.secret[2] == station, 155)
    for unit in state.stations[station][6]:
        first = first or state.facts[station, unit].late_voters.get(voter)
    flags += [(POSSIBLE_DOUBLE_VOTE, first)] if first else []
    return keep_admission(state, record, flags, voter)


def keep_admission(state: State, record: Record, flags: Flags, voter: bytes | None) -> Decision:
    """Accepts a late identification with these flags. `voter` is None if its confidential body is withheld."""
    facts = state.facts[unit_of(record.scope)]
    is_repeat = any(code == POSSIBLE_DOUBLE_VOTE for code, _ in flags)

    def effect(leaf: int, _time: int) -> None:
        facts.late_repeats.append(is_repeat)
        if voter is None:
            state.admitted_unseen += not is_repeat
        elif not is_repeat:
            facts.late_voters[voter] = leaf

    return flags, effect


def judge_report(state: State, record: Record) -> Decision:
    phases.check_fields(state, record)
    phase, _, (local, remote, *_), *_ = record.body
    unit = state.get_unit(unit_of(record.scope))
    facts = state.facts[unit_of(record.scope)]
    need(phase != phases.RESUME and not (phase == phases.OPEN and unit.has_opened), 140)

    def effect(_leaf: int, _time: int) -> None:
        sealed = unit.identified + unit.collisions - facts.late_confirmed
        facts.late_stated = max(facts.late_stated, local + remote - sealed)

    states_admissions = phase == phases.CLOSE and is_majority(state, record.scope, set(record.signers))
    return [(AFTER_VOTING_SEAL, 0)], effect if states_admissions else None


def check_confirmation(state: State, scope: list[int], admissions: int) -> None:
    need(scope[0] == 3, 106)
    facts = state.facts[unit_of(scope)]
    need(1 <= admissions <= min(facts.late_stated, len(facts.late_repeats)), 107)


def count_confirmed(state: State, unit_id: UnitId, time: int) -> None:
    """Makes the unit's counters include exactly the late admissions that the acts in force confirm."""
    facts = state.facts[unit_id]
    before = facts.late_repeats[: facts.late_confirmed]
    acts = list_act_contents(state, unit_id, CONFIRM_ADMISSIONS, time)
    facts.late_confirmed = max((admissions for (admissions,) in acts), default=0)
    after = facts.late_repeats[: facts.late_confirmed]
    voters = after.count(False) - before.count(False)
    unit = state.unit([3, *unit_id])
    unit.local += voters
    unit.collisions += after.count(True) - before.count(True)
    state.arrivals[len(state.genesis[10]), False] += voters
