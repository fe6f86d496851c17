"""A constituency's counts, the bound on its uncounted ballots, and the digest in the Results seal."""

from dataclasses import dataclass

from .. import cbor
from ..crypto import b3
from ..hidden.context import UnitId
from ..rules.coverage import HAND, MACHINE
from ..rules.legal import RECOUNT, annulled_units, of_units
from ..rules.sealing import VOTING
from . import choices, parallel
from .capacity import (
    count_admitted,
    find_capacity,
    find_maximum,
    find_raised_capacity,
    get_unblocked_protocol,
    is_confirmed,
    list_ballots,
)
from .publication import add_lines
from .recounts import is_answered
from .state import Protocol, SetCell, State


@dataclass
class Count:
    """The specification's v, M, X, Amin, Amax, Lmin, Lmax and displayed base. The line is that of `get_base`."""

    votes: list[int]
    missing: int = 0
    excess: int = 0
    cancelled_min: int = 0
    cancelled_max: int = 0
    line_min: int = 0
    line_max: int = 0
    line_displayed: int = 0
    # The most voters that outstanding protocols can add to the electorate.
    roll_growth: int = 0

    @property
    def uncertain(self) -> int:
        return self.missing + self.excess


def add_counts(total: list[int], counts: list[int] | None) -> None:
    for position, count in enumerate(counts or []):
        total[position] += count


def count_electorate(state: State, station: int) -> int:
    """Returns a station's roll. On a ledger without rolls, its protocol or else its label gives the figure."""
    if state.has_roll:
        return state.count_roll(station)
    settings = state.definition.protocols_only
    protocol = state.get_hand_protocol((station, state.stations[station][6][0]))
    if settings and settings.electorate_lines and protocol and not protocol["breaks_hard_relation"]:
        return add_lines(protocol, settings.electorate_lines)
    return state.get_label(station).electorate


def list_usable_protocols(state: State, units: list[UnitId], time: int) -> dict[UnitId, Protocol]:
    """The hand protocols that are neither blocked nor awaiting a recount. Annulled units are included."""
    if state.is_unofficial:
        return parallel.list_counted_copies(state, units)
    orders = dict(of_units(state, RECOUNT, time))
    awaited = {unit for unit, order in orders.items() if not is_answered(state, unit, order)}
    protocols = ((unit, get_unblocked_protocol(state, unit, time)) for unit in units)
    return {unit: protocol for unit, protocol in protocols if protocol and unit not in awaited}


class Tally:
    """Counts one constituency and bounds its uncounted ballots, as revision 1 of the method does."""

    def __init__(self, state: State, constituency: int, time: int) -> None:
        self.state = state
        self.constituency = constituency
        self.time = time
        self.units = state.list_units_for(constituency)
        self.protocols = list_usable_protocols(state, self.units, time)
        # Whether surpluses and ranges apply. Version 4 trusts a protocol's figures up to the capacity.
        self.corroborates = state.rules >= 5 and state.has_roll

    def list_counted(self) -> dict[UnitId, Protocol]:
        """Returns the protocols whose shown counts are in the totals."""
        annulled = annulled_units(self.state, self.time)
        return {unit: protocol for unit, protocol in self.protocols.items() if unit not in annulled}

    def is_uncorroborated(self, unit: UnitId) -> bool:
        """Whether the unit's admissions vouch for none of its ballots. Revision 1 never counts such a unit."""
        return False

    def find_maximum(self, unit: UnitId) -> int:
        if self.state.is_unofficial:
            return parallel.find_maximum(self.state, unit[0]) if self.state.home(unit[0]) == self.constituency else 0
        find = find_maximum if self.state.rules >= 5 else find_capacity
        return find(self.state, unit, self.constituency, self.time)

    def count_ballots(self, unit: UnitId, protocol: Protocol) -> int:
        """The figure n + h."""
        return list_ballots(self.state, unit, protocol).get(self.constituency, 0)

    def find_surplus(self, unit: UnitId, ballots: int) -> int:
        if not self.corroborates or is_confirmed(self.state, unit, self.protocols[unit], self.time):
            return 0
        if self.is_uncorroborated(unit):
            return ballots
        admitted = count_admitted(self.state, unit, self.constituency)
        return max(ballots - max(admitted, find_raised_capacity(self.state, unit, self.constituency, self.time)), 0)

    def find_line(self, unit: UnitId, code: str) -> int:
        """The line's value in a hand protocol, limited to the unit's maximum unless the protocol is confirmed."""
        protocol = self.protocols.get(unit) or self.state.get_unit(unit).protocols[HAND]
        value: int = dict(protocol["lines"]).get(code, 0)
        is_limited = VOTING in self.state.seals and not is_confirmed(self.state, unit, protocol, self.time)
        return min(value, self.find_maximum(unit)) if is_limited and self.state.has_roll else value

    def count(self) -> Count:
        state = self.state
        count = Count([0] * state.count_positions(self.constituency))
        opened = [release for release in state.remote_totals[self.constituency].releases if release.counts is not None]
        released = opened[-1].cells if opened else {}
        add_counts(count.votes, opened[-1].counts if opened else None)
        annulled = annulled_units(state, self.time)
        awaiting_recount = 0
        for unit, protocol in self.list_counted().items():
            shown = protocol["counts"] if state.home(unit[0]) == self.constituency else []
            add_counts(count.votes, shown)
            if unit in self.protocols:
                self.add_line(count, unit)
            else:
                awaiting_recount += sum(shown)
                count.line_displayed += self.count_ballots(unit, protocol)
        if not state.has_bound(self.time):
            return count
        count.missing = state.definition.parallel.remote_ballots_max if state.definition.parallel else 0
        count.excess = awaiting_recount
        for unit in self.units:
            if unit in self.protocols and unit not in annulled:
                self.bound_counted_unit(count, unit, released.get(unit))
                continue
            count.excess += released[unit].ballots if unit in released else 0
            if unit not in annulled:
                count.missing += self.find_maximum(unit)
                count.line_max += self.find_maximum(unit)
            elif unit in self.protocols:
                ballots = self.count_ballots(unit, self.protocols[unit])
                count.cancelled_min += ballots - self.find_surplus(unit, ballots)
                count.cancelled_max += ballots
            else:
                count.cancelled_max += self.find_maximum(unit)
        return count

    def bound_counted_unit(self, count: Count, unit: UnitId, released: SetCell | None) -> None:
        protocol = self.protocols[unit]
        counted = self.count_ballots(unit, protocol)
        hidden = protocol["cells"].get(self.constituency)
        if released is None or released[:2] != hidden:
            uncounted = hidden[0] if hidden else 0
            counted -= uncounted
            count.missing += uncounted
            count.excess += released.ballots if released else 0
        count.excess += self.find_surplus(unit, counted)
        count.missing += parallel.count_contested(self.state, unit[0])

    def add_line(self, count: Count, unit: UnitId) -> None:
        """Adds a counted unit's range for the base, if the base is a protocol line."""
        kind, code = get_base(self.state)
        if kind != choices.LINE:
            return
        protocol = self.protocols[unit]
        ballots = self.count_ballots(unit, protocol)
        lower = upper = self.find_line(unit, code)
        if self.corroborates and self.state.majority and not is_confirmed(self.state, unit, protocol, self.time):
            served = self.state.count_served(unit)
            lower = 0 if self.is_uncorroborated(unit) else min(lower, served)
            upper = max(upper, served, ballots)
        count.line_min += lower
        count.line_max += upper
        count.line_displayed += lower if lower == upper else max(lower, ballots)


def get_base(state: State) -> tuple[int, str]:
    """The base of the candidates' shares, which is that of the majority if a winner needs one."""
    return state.choices.majority_base if state.majority else state.choices.share_base


def count_constituency(state: State, constituency: int, time: int) -> Count:
    return Tally(state, constituency, time).count()


def get_machine_counts(state: State, unit: UnitId) -> list[int]:
    """Returns the scanner's opening, or on a ledger of protocols the counts of its unblocked machine protocol."""
    if not state.is_protocols_only:
        return list(state.get_unit(unit).opened or [])
    protocol = state.get_unit(unit).protocols.get(MACHINE)
    return list(protocol["counts"]) if protocol and not protocol["breaks_hard_relation"] else []


def count_machine_votes(state: State, constituency: int, time: int) -> list[int]:
    total = [0] * state.count_positions(constituency)
    for unit in set(state.list_units_for(constituency)) - annulled_units(state, time):
        if state.home(unit[0]) == constituency and (state.is_protocols_only or state.has_working_scanner(unit)):
            add_counts(total, get_machine_counts(state, unit))
    if remote := state.signed_totals.get((MACHINE, constituency)):
        add_counts(total, remote.counts)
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
