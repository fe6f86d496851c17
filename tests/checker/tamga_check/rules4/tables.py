"""SummaryTable, in both body versions."""

from collections import Counter
from dataclasses import dataclass, field
from typing import Any, NamedTuple

from ..hidden.context import UnitId
from ..record import Record
from ..rules.base import Refused, need
from ..rules.copies import shows_counts
from ..rules.counting import discloses
from ..rules.coverage import HAND, is_due
from ..rules.legal import annulled_units
from . import choices
from .capacity import get_unblocked_protocol
from .state import ELECTION_SCOPE, TERRITORIAL, Decision, Protocol, State, count_flags

TABLES_MAX = 4_096
Table = dict[str, Any]


class Area(NamedTuple):
    """The units that a table must cover. Version 1 has no territory, and the whole election has no constituency."""

    territory: int | None
    constituency: int | None

    def list_units(self, state: State) -> set[UnitId]:
        stations = state.stations if self.territory is None else state.list_stations(self.territory)
        inside = {station for station in stations if self.constituency in (None, state.home(station))}
        return {unit for unit in state.list_units() if unit[0] in inside}

    def can_name(self, state: State, source: Area) -> bool:
        """Whether a table of this area may use a table of the other one as a source."""
        if source.territory is None:
            return self.constituency is None and source.constituency is not None
        region = state.definition.territories[source.territory].parent
        return self.territory in (None, region) and self.constituency in (None, source.constituency)


@dataclass
class Sums:
    void_sources: int = 0
    lines: Counter[str] = field(default_factory=Counter)
    counts: Counter[int] = field(default_factory=Counter)
    covered: set[UnitId] = field(default_factory=set)
    hides_counts: bool = False


class Sources:
    """The protocols and tables that can be named at a given time."""

    def __init__(self, state: State, time: int) -> None:
        self.state = state
        self.tables: dict[bytes, Table] = state.tables | state.territorial_tables
        self.protocols: dict[bytes, tuple[UnitId, Protocol]] = {}
        for unit in state.units.keys() - annulled_units(state, time):
            if protocol := get_unblocked_protocol(state, unit, time):
                self.protocols[protocol["id"]] = (unit, protocol)

    def list_covered(self, table: Table) -> set[UnitId]:
        area: Area = table["area"]
        covered = {self.protocols[source][0] for source in table["sources"] if source in self.protocols}
        if area.territory is not None:
            covered &= area.list_units(self.state)
        for source in table["sources"]:
            if source in self.tables and area.can_name(self.state, self.tables[source]["area"]):
                covered |= self.list_covered(self.tables[source])
        return covered

    def resolve(self, source: bytes, area: Area, units: set[UnitId]) -> tuple[Table, set[UnitId], bool] | None:
        """Returns a valid source's figures, the units that it covers, and whether it shows counts."""
        if source in self.protocols:
            unit, protocol = self.protocols[source]
            return (protocol, {unit}, bool(protocol["counts"])) if unit in units else None
        table = self.tables.get(source)
        if table is None or not area.can_name(self.state, table["area"]):
            return None
        covered = self.list_covered(table)
        shown = table["area"].territory is not None and all(shows_counts(self.state, unit) for unit in covered)
        return table, covered, shown

    def add_up(self, sources: list[bytes], area: Area, codes: list[str]) -> Sums:
        sums = Sums(void_sources=len(sources))
        units = area.list_units(self.state)
        for source in dict.fromkeys(sources):
            resolved = self.resolve(source, area, units)
            if resolved is None:
                continue
            figures, covered, shown = resolved
            if [code for code, _ in figures["lines"]] == codes and not covered & sums.covered:
                sums.void_sources -= 1
                sums.lines.update(dict(figures["lines"]))
                sums.counts.update(dict(enumerate(figures["counts"])))
                sums.covered |= covered
                sums.hides_counts |= not shown
        return sums


def judge_table(state: State, record: Record, time: int) -> Decision:
    area = check_signers(state, record)
    code, version, sources, lines, counts, dissenting, _ = record.body[2] if record.kind_version == 2 else record.body
    form = state.forms.get((code, version))
    if form is None:
        raise Refused(180)
    codes = [line[0] for line in form[2]]
    need([line[0] for line in lines] == codes, 181)
    embargoed = time < state.embargo_end(ELECTION_SCOPE, time) and discloses(form, lines, counts)
    need(not embargoed or state.choices.embargo == choices.OWN_STATION, 170)
    need(not counts or area.constituency and len(counts) == state.count_positions(area.constituency), 107)
    need(1 <= len(sources) <= 1_500 and len(dissenting) <= 64, 107)
    tables = state.tables if area.territory is None else state.territorial_tables
    replaced = find_replaced(tables, area, record.supersedes)

    sums = Sources(state, time).add_up(sources, area, codes)
    wrong_lines = {code for code, value in lines if value != sums.lines[code]}
    wrong_counts = sum(count != sums.counts[position] for position, count in enumerate(counts))
    if area.territory is None and area.constituency and state.rules >= 6:
        releases = state.remote_totals[area.constituency].releases
        remote = next((one.counts for one in reversed(releases) if one.counts is not None), [0] * len(counts))
        with_total = sum(count != sums.counts[position] + remote[position] for position, count in enumerate(counts))
        wrong_counts = min(wrong_counts, with_total)
    left_out = {unit for unit in area.list_units(state) - sums.covered if is_due_by_hand(state, unit)}
    if wrong_counts or any(line[2] == 1 and line[0] in wrong_lines for line in form[2]):
        need(not embargoed, 170)
        need(not sums.hides_counts and all(shows_counts(state, unit) for unit in left_out), 171)
    flags = count_flags(
        (19, len(dissenting)),
        (20, replaced["leaf"] if replaced and not follows_recount(state, area, replaced["leaf"]) else 0),
        (38, sums.void_sources),
        (39, len(wrong_lines) + wrong_counts),
        (40, len(left_out - annulled_units(state, time))),
    )

    def effect(leaf: int, _time: int) -> None:
        tables.pop(record.supersedes, None)
        tables[record.id] = {"leaf": leaf, "area": area, "sources": sources, "lines": lines, "counts": counts}

    return flags, effect


def follows_recount(state: State, area: Area, leaf: int) -> bool:
    """Tells whether version 5 exempts a table from flag 20: an ordered recount in its area came after this leaf."""
    protocols = (state.get_hand_protocol(unit) for unit in area.list_units(state))
    return state.rules >= 5 and any(one is not None and one["rank"] > 1 and one["leaf"] > leaf for one in protocols)


def check_signers(state: State, record: Record) -> Area:
    """Checks that the signers may sign for the table's area, and returns that area."""
    by_commission = state.is_by_commission_alone(record)
    if record.kind_version == 1:
        if not by_commission:
            state.member_quorum(record)
        return Area(None, record.scope[1] or None)
    territory, constituency, _ = record.body
    need(record.scope == ELECTION_SCOPE, 106)
    keys = [state.keys[signer] for signer in record.signers]
    by_territory = all(key.holder == TERRITORIAL and state.includes(key.scope[1], territory) for key in keys)
    need(by_commission or by_territory, 100)
    area = Area(territory, constituency)
    need(territory in state.definition.territories and area.list_units(state), 107)
    return area


def find_replaced(tables: dict[bytes, Table], area: Area, supersedes: bytes) -> Table | None:
    if supersedes:
        need(supersedes in tables and tables[supersedes]["area"] == area, 109)
        return tables[supersedes]
    need(area.territory is None or all(table["area"] != area for table in tables.values()), 109)
    need(len(tables) < TABLES_MAX, 221)
    return None


def is_due_by_hand(state: State, unit: UnitId) -> bool:
    if state.is_unused(unit):
        return state.get_hand_protocol(unit) is not None
    return is_due(state, HAND, state.units.get(unit))
