"""Recount orders, and the protocols that name them under version 6 (RULES.md §11)."""

import copy
from collections.abc import Callable
from typing import Any

from ..hidden.context import UnitId
from ..record import Record
from ..rules import legal
from ..rules.base import need
from ..rules.counting import RECOUNT, TRANSCRIBED
from ..rules.coverage import HAND, MACHINE
from ..rules.sealing import RESULTS
from .capacity import CONFIRM, is_confirmed
from .state import Protocol, State, unit_of

END_OF_TIME = 1 << 64


def unwrap(record: Record) -> Record:
    """Returns an ordered recount as a plain protocol with its `order` set. Other records are unchanged."""
    if (record.kind, record.kind_version) != (12, 2):
        return record
    inner = copy.copy(record)
    inner.kind_version = 1
    inner.body, inner.order = record.body
    return inner


def list_orders(state: State, unit_id: UnitId, time: int) -> list[dict[str, Any]]:
    return [act for unit, act in legal.of_units(state, legal.RECOUNT, time) if unit == unit_id]


def is_answered(state: State, unit_id: UnitId, order: dict[str, Any]) -> bool:
    if state.rules >= 6:
        return order["id"] in state.facts[unit_id].kept_protocols
    protocol = state.get_hand_protocol(unit_id)
    return protocol is not None and bool(protocol["leaf"] > order["leaf"])


def awaits_recount(state: State, unit_id: UnitId, time: int) -> bool:
    orders = list_orders(state, unit_id, time)
    return bool(orders) and not is_answered(state, unit_id, orders[-1])


def check_protocol(state: State, record: Record, time: int) -> None:
    """Checks that a protocol names the latest order, and that members do not undo a confirmation."""
    unit_id = unit_of(record.scope)
    basis = record.body[2]
    previous = state.get_hand_protocol(unit_id)
    orders = list_orders(state, unit_id, time)
    if record.order:
        need(basis in (RECOUNT, TRANSCRIBED), 107)
        need(orders and orders[-1]["id"] == record.order, 109)
    elif orders and basis != MACHINE:
        need(previous is None and RESULTS not in state.seals, 109)
    if previous is not None and basis in (HAND, RECOUNT) and not state.is_protocols_only:
        need(not is_confirmed(state, unit_id, previous, time) or awaits_recount(state, unit_id, time), 109)


def corrects_set_aside_recount(state: State, record: Record, previous: Protocol | None) -> bool:
    if previous is None or record.body[2] == MACHINE:
        return False
    kept = state.facts[unit_of(record.scope)].kept_protocols.values()
    return any(one["id"] == record.supersedes and one["leaf"] > previous["leaf"] for one in kept)


def keep_protocol(state: State, record: Record, protocol: Protocol) -> None:
    kept = state.facts[unit_of(record.scope)].kept_protocols
    if not record.order:
        kept.clear()
    kept[record.order] = protocol


def restore_protocols(state: State, scope: list[int]) -> None:
    """Puts each unit's latest recount whose order stands in force, or else its protocol that names no order."""
    level, station, unit = scope
    for number in [unit] if level == 3 else state.stations[station][6]:
        kept = state.facts[station, number].kept_protocols
        for order in [b"", *(act["id"] for act in list_orders(state, (station, number), END_OF_TIME))]:
            if order in kept:
                state.units[station, number].protocols[HAND] = kept[order]


def drop_recounts(state: State, is_rejected: Callable[[bytes, int], bool]) -> None:
    """Treats ordered recounts as never recorded, except the transcribed and the confirmed ones."""
    confirmed = [act["body"][4][1][0] for act in state.acts if act["body"][4][0] == CONFIRM]
    for unit, facts in list(state.facts.items()):
        for order, recount in list(facts.kept_protocols.items()):
            is_vouched = recount["basis"] == TRANSCRIBED or recount["id"] in confirmed
            if order and not is_vouched and is_rejected(recount["id"], recount["leaf"]):
                del facts.kept_protocols[order]
                if state.get_hand_protocol(unit) == recount:
                    del state.units[unit].protocols[HAND]
                restore_protocols(state, [3, *unit])
