"""A constituency's counts, the bound on its uncounted ballots, and the digest in the Results seal."""

from dataclasses import dataclass

from .. import cbor
from ..crypto import b3
from ..hidden.context import UnitId
from ..rules.legal import RECOUNT, annulled_units, of_units
from ..rules.sealing import VOTING
from . import choices
from .capacity import find_capacity, get_unblocked_protocol, list_ballots
from .state import Protocol, SetCell, State


@dataclass
class Count:
    """The specification's v, M, X, Amin, Amax, Lmin and Lmax. The line is the base of the majority, if it is one."""

    votes: list[int]
    missing: int = 0
    excess: int = 0
    cancelled_min: int = 0
    cancelled_max: int = 0
    line_min: int = 0
    line_max: int = 0

    @property
    def uncertain(self) -> int:
        return self.missing + self.excess


def add_counts(total: list[int], counts: list[int] | None) -> None:
    for position, count in enumerate(counts or []):
        total[position] += count


def list_usable_protocols(state: State, time: int) -> dict[UnitId, Protocol]:
    """The hand protocols that are neither blocked nor awaiting a recount. Annulled units are included."""
    orders = {unit: act["leaf"] for unit, act in of_units(state, RECOUNT, time)}
    protocols = ((unit, get_unblocked_protocol(state, unit, time)) for unit in state.units)
    return {unit: protocol for unit, protocol in protocols if protocol and protocol["leaf"] > orders.get(unit, 0)}


def count_constituency(state: State, constituency: int, time: int) -> Count:
    count = Count([0] * state.count_positions(constituency))
    opened = [release for release in state.remote_totals[constituency].releases if release.counts is not None]
    released = opened[-1].cells if opened else {}
    add_counts(count.votes, opened[-1].counts if opened else None)
    protocols = list_usable_protocols(state, time)
    annulled = annulled_units(state, time)
    for unit, protocol in protocols.items():
        if unit not in annulled and state.home(unit[0]) == constituency:
            add_counts(count.votes, protocol["counts"])
    for unit in state.list_units() if VOTING in state.seals else []:
        capacity = find_capacity(state, unit, constituency, time)
        usable = protocols.get(unit)
        if usable and unit not in annulled:
            bound_counted_unit(state, count, usable, constituency, released.get(unit), capacity)
            continue
        count.excess += released[unit].ballots if unit in released else 0
        if unit not in annulled:
            count.missing += capacity
            count.line_max += capacity
        elif usable:
            ballots = list_ballots(state, unit, usable)[constituency]
            count.cancelled_min += ballots
            count.cancelled_max += ballots
        else:
            count.cancelled_max += capacity
    return count


def bound_counted_unit(
    state: State, count: Count, protocol: Protocol, constituency: int, released: SetCell | None, capacity: int
) -> None:
    hidden = protocol["cells"].get(constituency)
    if released is None or released[:2] != hidden:
        count.missing += hidden[0] if hidden else 0
        count.excess += released.ballots if released else 0
    base, code = state.choices.majority_base
    if base == choices.LINE:
        value = min(dict(protocol["lines"])[code], capacity)
        count.line_min += value
        count.line_max += value


def count_machine_votes(state: State, constituency: int, time: int) -> list[int]:
    total = [0] * state.count_positions(constituency)
    for unit in state.units.keys() - annulled_units(state, time):
        if state.home(unit[0]) == constituency and state.has_working_scanner(unit):
            add_counts(total, state.units[unit].opened)
    return total


def list_rows(state: State, time: int) -> list[tuple[int, list[int], list[int], int, int]]:
    rows = []
    for number, *_ in state.constituencies:
        count = count_constituency(state, number, time)
        rows.append((number, count_machine_votes(state, number, time), count.votes, count.missing, count.excess))
    return rows


def compute_digest(state: State, time: int) -> bytes:
    digest: bytes = b3("tamga 2026 tally v2", cbor.encode(list_rows(state, time)))
    return digest
