"""Rows about turnout, stations, territories and the lines of the protocol form."""

from collections import Counter
from typing import TypedDict

from ..hidden.context import UnitId
from ..rules import Judge, legal
from ..rules.coverage import HAND
from ..rules4 import Judge4, choices, publication, results
from ..rules4.bounds import new_tally
from ..rules4.state import Protocol, Territory
from .rows import find_counted_protocols, get_label, is_on_ballot


class TurnoutRow(TypedDict):
    """The voters admitted nationwide up to one official hour."""

    hour: str
    local: int
    remote: int
    roll: int


class StationRow(TypedDict):
    """A station, its place, and the voters whom all its units admitted."""

    station: int
    title: str
    constituency: int
    territory: int | None
    region: int | None
    roll: int
    local: int
    remote: int
    district: str
    code: str


class TerritoryRow(TypedDict):
    """A region or a district, with its turnout. A region includes its districts."""

    territory: int
    parent: int | None
    title_ky: str
    title_ru: str
    title_en: str
    stations: int
    roll: int
    voters: int
    hidden_ballots: int


class TerritoryResultRow(TypedDict):
    """The published hand count of one ballot position in one territory."""

    territory: int
    constituency: int
    position: int
    votes: int


class LineRow(TypedDict):
    """One line of one unit's hand protocol. `value` is `None` if it would reveal hidden counts."""

    station: int
    unit: int
    line: str
    title_ky: str
    title_ru: str
    title_en: str
    value: int | None
    protocol_entry: int


def list_turnout(state: Judge) -> list[TurnoutRow]:
    roll = sum(_count_roll(state, station) for station in state.stations)
    if isinstance(state, Judge4) and _uses_stated_voters(state):
        remote = sum(total.ballots for (basis, _), total in state.signed_totals.items() if basis == HAND)
        return [TurnoutRow(hour="final", local=_count_stated_voters(state).total(), remote=remote, roll=roll)]
    rows = []
    local = remote = 0
    for passed, (label, at_ms) in enumerate([*state.genesis[10], ("final", 0)]):
        local += state.arrivals[passed, False]
        remote += state.arrivals[passed, True]
        if at_ms <= state.time:
            rows.append(TurnoutRow(hour=label, local=local, remote=remote, roll=roll))
    return rows


def list_stations(state: Judge) -> list[StationRow]:
    territories = {station: territory for territory in _get_territories(state) for station in territory.stations}
    stated = _count_stated_voters(state)
    rows = []
    for number, _, _, title, _, _, unit_numbers in sorted(state.stations.values()):
        territory = territories.get(number)
        units = [state.units[number, unit] for unit in unit_numbers if (number, unit) in state.units]
        row = StationRow(
            station=number,
            title=title,
            constituency=state.home(number),
            territory=territory.number if territory else None,
            region=territory.parent or territory.number if territory else None,
            roll=_count_roll(state, number),
            local=sum(unit.local for unit in units) + stated[number],
            remote=sum(unit.remote for unit in units),
            district=get_label(state, number).district,
            code=get_label(state, number).code,
        )
        rows.append(row)
    return rows


def list_territories(state: Judge) -> list[TerritoryRow]:
    if not isinstance(state, Judge4):
        return []
    protocols = find_counted_protocols(state)
    voters = _count_voters(state, protocols)
    rows = []
    for territory in _get_territories(state):
        stations = state.list_stations(territory.number)
        title_ky, title_ru, title_en = territory.title
        row = TerritoryRow(
            territory=territory.number,
            parent=territory.parent or None,
            title_ky=title_ky,
            title_ru=title_ru,
            title_en=title_en,
            stations=len(stations),
            roll=sum(_count_roll(state, station) for station in stations),
            voters=sum(voters[station] for station in stations),
            hidden_ballots=sum(_count_hidden(one) for _, one in _select_protocols(state, protocols, stations)),
        )
        rows.append(row)
    return rows


def list_territory_results(state: Judge) -> list[TerritoryResultRow]:
    if not isinstance(state, Judge4):
        return []
    protocols = find_counted_protocols(state)
    rows = []
    for territory in _get_territories(state):
        stations = state.list_stations(territory.number)
        totals = {home: [0] * state.count_positions(home) for home in sorted(set(map(state.home, stations))) if home}
        for station, protocol in _select_protocols(state, protocols, stations):
            if protocol["counts"]:
                results.add_counts(totals[state.home(station)], protocol["counts"])
        rows += [
            TerritoryResultRow(territory=territory.number, constituency=home, position=position, votes=votes)
            for home, total in totals.items()
            for position, votes in enumerate(total, 1)
            if votes or is_on_ballot(state, home, position)
        ]
    return rows


def list_protocol_lines(state: Judge) -> list[LineRow]:
    rows = []
    for (station, unit), protocol in find_counted_protocols(state).items():
        # A copy in a parallel count names no form, and may have lines of any.
        forms = [state.forms[protocol["form"]]] if "form" in protocol else state.forms.values()
        form_lines = {line[0]: line for form in forms for line in form[2]}
        for code, value in (line for line in protocol["lines"] if line[0] in form_lines):
            _, (title_ky, title_ru, title_en), discloses = form_lines[code]
            row = LineRow(
                station=station,
                unit=unit,
                line=code,
                title_ky=title_ky,
                title_ru=title_ru,
                title_en=title_en,
                value=None if discloses and not protocol["counts"] else value,
                protocol_entry=protocol["leaf"],
            )
            rows.append(row)
    return rows


def _get_territories(state: Judge) -> list[Territory]:
    return list(state.definition.territories.values()) if isinstance(state, Judge4) else []


def _select_protocols(state: Judge, counted: dict[UnitId, Protocol], stations: set[int]) -> list[tuple[int, Protocol]]:
    units = ((station, unit) for station in stations for unit in state.stations[station][6])
    return [(unit[0], counted[unit]) for unit in units if unit in counted]


def _uses_stated_voters(state: Judge4) -> bool:
    """Whether turnout comes from the protocols, because the ledger identifies no voters."""
    return state.rules >= 6 and not state.has_roll


def _count_stated_voters(state: Judge) -> Counter[int]:
    if not isinstance(state, Judge4) or not _uses_stated_voters(state):
        return Counter()
    protocols = find_counted_protocols(state).items()
    return Counter({unit[0]: publication.count_voters(state, unit, protocol) for unit, protocol in protocols})


def _count_roll(state: Judge, station: int) -> int:
    if isinstance(state, Judge4):
        return results.count_electorate(state, station)
    return int(state.rolls[station]["total"]) if station in state.rolls else 0


def _count_hidden(protocol: Protocol) -> int:
    return sum(ballots for ballots, _ in protocol["cells"].values())


def _count_voters(state: Judge4, protocols: dict[UnitId, Protocol]) -> Counter[int]:
    """Counts the voters who took part at each station, in the way that the election's definition prescribes."""
    base, code = state.choices.turnout_base
    voters: Counter[int] = Counter()
    if base == choices.IDENTIFIED:
        for (station, _), unit in state.units.items():
            voters[station] += unit.identified
        return voters + _count_stated_voters(state)
    tallies = {number: new_tally(state, number, state.time) for number, *_ in state.constituencies}
    for tally in tallies.values():
        # A unit that awaits a recount stays in the turnout while its votes stay in the totals.
        tally.protocols.update(tally.list_counted())
    for unit_id, protocol in protocols.items():
        home = state.home(unit_id[0])
        if base == choices.LINE:
            voters[unit_id[0]] += _read_line(tallies[home or 1], unit_id, code)
        elif base == choices.ALL_BALLOTS:
            voters[unit_id[0]] += sum(protocol["counts"]) + _count_hidden(protocol)
        else:
            struck = {act["body"][4][1][0] for act in legal.of_constituency(state, legal.STRIKE, home, state.time)}
            valid = enumerate(protocol["counts"][:-1], 1)
            voters[unit_id[0]] += sum(votes for position, votes in valid if position not in struck)
    return voters


def _read_line(tally: results.Tally, unit: UnitId, code: str) -> int:
    """Returns a line's value. If a majority depends on it, the lowest value that the ledger can corroborate is used."""
    if unit not in tally.protocols:
        return 0
    if results.get_base(tally.state) != (choices.LINE, code):
        return tally.find_line(unit, code)
    count = results.Count([])
    tally.add_line(count, unit)
    return count.line_min
