"""Protocol."""

from ..hidden.cells import BALLOTS_MAX
from ..hidden.context import UnitId
from ..hidden.group import IDENTITY_BYTES
from ..record import Record
from ..rules import legal
from ..rules.base import need
from ..rules.counting import RECOUNT, TRANSCRIBED, broken_relations, check_cells, check_contents, compared, rank_of
from ..rules.coverage import HAND, MACHINE
from ..rules.sealing import RESULTS, VOTING
from . import publication, recounts
from .capacity import find_above_admitted, find_above_capacity, find_first, list_ballots
from .recounts import awaits_recount
from .seats import is_imposed_majority, require_majority
from .state import Decision, Flags, Protocol, State, count_flags, unit_of

OWN_PROTOCOLS_MAX = 8


def judge_protocol(state: State, record: Record, time: int) -> Decision:
    _, _, basis, lines, counts, cells, _, _, dissenting, explanation, _, _ = record.body
    need(basis <= TRANSCRIBED, 107)
    check_signers(state, record, basis)
    unit_id = unit_of(record.scope)
    need(RESULTS not in state.seals or (basis != MACHINE and awaits_recount(state, unit_id, time)), 105)
    form, side = check_contents(state, record, time)
    (publication.check_cells if state.is_protocols_only else check_cells)(state, record)
    if state.rules >= 5:
        need(not any(number == state.home(unit_id[0]) and state.may_show(size) for number, size, _ in cells), 160)
    if state.rules >= 6:
        recounts.check_protocol(state, record, time)
    unit = state.get_unit(unit_id)
    previous = unit.protocols.get(side)
    rank = check_correction(state, record, previous, time)
    if not state.is_protocols_only:
        check_limits(state, record)

    broken = broken_relations(form, lines, counts)
    protocol = {
        "id": record.id,
        "basis": basis,
        "rank": rank,
        "form": (form[0], form[1]),
        "lines": lines,
        "counts": counts,
        "cells": {constituency: (ballots, commitment) for constituency, ballots, commitment in cells},
        "breaks_hard_relation": any(hard for _, hard in broken),
        "transcribed": basis == TRANSCRIBED,
        "signers": record.signers,
        "order": record.order,
        "imposed": state.has_roll and basis in (HAND, RECOUNT) and is_imposed_majority(state, record),
    }
    flags = [(6 if hard else 7, number) for number, hard in broken] + count_flags((19, len(dissenting)))
    obeys_order = state.rules >= 5 and basis == RECOUNT and awaits_recount(state, unit_id, time)
    if previous is not None and not obeys_order:
        flags += [(20, previous["leaf"])] + [(37, 0)] * (explanation == 0)
    flags += [(35, 0)] * (basis == TRANSCRIBED) + [(36, 0)] * (basis == RECOUNT and rank == 1)
    if state.is_protocols_only:
        flags += publication.flag_ballots(state, unit_id, protocol, time)
    elif side == HAND:
        flags += reconcile(state, unit_id, protocol, time)
    else:
        flags += compared(record, side, counts, cells, unit)

    def effect(leaf: int, _time: int) -> None:
        state.unit(record.scope).protocols[side] = {**protocol, "leaf": leaf}
        facts = state.facts[unit_id]
        facts.has_shown_counts |= bool(counts)
        facts.was_transcribed |= basis == TRANSCRIBED
        facts.own_protocols += basis in (HAND, RECOUNT)
        if side == HAND:
            facts.hand_protocol_ids.add(record.id)
            facts.last_hand_sequence = record.sequence
            recounts.keep_protocol(state, record, state.unit(record.scope).protocols[side])

    return flags, effect


def check_signers(state: State, record: Record, basis: int) -> None:
    if state.is_protocols_only:
        need(state.is_by_commission_alone(record), 100)
    elif basis == TRANSCRIBED:
        state.require_two_organisations(record)
    elif basis == MACHINE:
        state.member_quorum(record)
    else:
        require_majority(state, record)


def check_correction(state: State, record: Record, previous: Protocol | None, time: int) -> int:
    """Checks that the protocol can replace the one in force, and returns its rank."""
    names_previous = record.supersedes == (previous["id"] if previous else b"")
    names_previous |= recounts.corrects_set_aside_recount(state, record, previous)
    need(names_previous or corrects_unsent_protocol(state, record, previous), 109)
    recount_rank: int = rank_of(state, record.scope, RECOUNT, time)
    rank = recount_rank if record.body[2] in (RECOUNT, TRANSCRIBED) else 1
    need(previous is None or rank >= min(previous["rank"], recount_rank), 109)
    return rank


def corrects_unsent_protocol(state: State, record: Record, previous: Protocol | None) -> bool:
    """Tells whether members correct a protocol that the ledger lacks, with a version newer than the one in force."""
    if state.rules < 5 or state.is_protocols_only or record.body[2] not in (HAND, RECOUNT) or not record.supersedes:
        return False
    facts = state.facts[unit_of(record.scope)]
    if record.supersedes in facts.hand_protocol_ids:
        return False
    return previous is None or (not previous["transcribed"] and record.sequence > facts.last_hand_sequence)


def check_limits(state: State, record: Record) -> None:
    _, _, basis, _, _, cells, *_ = record.body
    if basis == MACHINE:
        state.require_scanner(record.scope)
    for _, ballots, commitment in cells:
        need(ballots <= BALLOTS_MAX and (ballots > 0 or commitment == IDENTITY_BYTES), 107)
    if basis in (HAND, RECOUNT):
        scopes = (record.scope, [2, record.scope[1], 0])
        orders = sum(act["body"][4][0] == legal.RECOUNT and act["scope"] in scopes for act in state.acts)
        need(state.facts[unit_of(record.scope)].own_protocols < OWN_PROTOCOLS_MAX + orders, 262)


def reconcile(state: State, unit_id: UnitId, protocol: Protocol, time: int) -> Flags:
    """Compares a hand protocol's ballots with the admitted voters, the batches and the capacities."""
    unit = state.get_unit(unit_id)
    ballots = list_ballots(state, unit_id, protocol)
    total = sum(ballots.values())
    flags = [(5, unit.with_ballot)] * (total > unit.with_ballot)
    if state.has_working_scanner(unit_id):
        flags += [(17, sum(unit.papers))] * (total != sum(unit.papers))
        flags += count_flags((57, find_first(ballots, lambda number, count: count != unit.papers[number - 1])))
    elif state.has_scanner(unit_id):
        flags += count_flags((57, find_first(ballots, lambda number, count: count < unit.papers[number - 1])))
    if VOTING in state.seals:
        flags += count_flags((58, find_above_admitted(state, unit_id, protocol)))
        flags += count_flags((59, find_above_capacity(state, unit_id, protocol, time)))
    return flags
