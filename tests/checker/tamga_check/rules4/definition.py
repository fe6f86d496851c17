"""Definition parts 6 to 11, and the checks at the end of the definition. Every failure gives code 107."""

import copy
from typing import Any

from .. import shapes
from ..crypto import acceptable, key_id
from ..record import Record
from ..rules import defining
from ..rules.base import Key, need
from ..rules.deciding import used
from . import choices, parallel, publication_parts
from .choices import Choices, ascends
from .keys import grant_fits
from .state import Decision, Definition, ParallelCount, State, StationLimits, Territory

TERRITORIES_MAX = 1_024
SEATS_MAX = 63


def judge_part(state: State, record: Record, time: int) -> Decision:
    trial = copy_definition(state)
    add_part(trial, record, time)
    if trial.defined:
        need(is_complete(trial), 107)

    def effect(leaf: int, _time: int) -> None:
        add_part(state, record, time)
        if state.defined:
            register_carried_keys(state, leaf)
            state.defined_time = time
            for station in sorted(state.stations):
                state.showing_stations[state.home(station)].append(station)

    return [], effect


def copy_definition(state: State) -> State:
    """Returns a state to which a part can be added without changing the original."""
    trial = copy.copy(state)
    trial.constituencies = list(state.constituencies)
    trial.stations = dict(state.stations)
    trial.forms = dict(state.forms)
    trial.definition = Definition(**{name: copy.copy(value) for name, value in vars(state.definition).items()})
    return trial


def add_part(state: State, record: Record, time: int) -> None:
    """Runs the checks on arrival and applies the part. A rejection can leave `state` partly changed."""
    known = {4: shapes.PARTS_4, 5: shapes.PARTS_5, 6: shapes.PARTS_6}[state.rules]
    if record.body[0] not in known:
        _, effect = defining.part(state, record, time)
        effect(state.size, time)
        return
    kind, content = defining.read_part(state, record, known)
    adders = [add_choices, add_territories, add_units_without_scanner, add_carried_keys, add_limits, add_parallel]
    (adders + publication_parts.ADDERS)[kind - 6](state, content)
    state.parts += 1


def add_choices(state: State, content: list[Any]) -> None:
    need(state.definition.choices is None and Choices(*content).is_valid(), 107)
    state.definition.choices = Choices(*content)


def add_territories(state: State, content: list[Any]) -> None:
    state.definition.has_territories = True
    known = state.definition.territories
    listed = {station for territory in known.values() for station in territory.stations}
    for territory in map(Territory._make, content):
        need(territory.number == len(known) + 1 <= TERRITORIES_MAX, 107)
        need(territory.parent == 0 or territory.parent in known and known[territory.parent].parent == 0, 107)
        tiles = [other.tile for other in known.values() if other.parent == territory.parent]
        need(not territory.tile or len(territory.tile) == 2 and territory.tile not in tiles, 107)
        need(ascends(territory.stations), 107)
        need(all(station in state.stations and station not in listed for station in territory.stations), 107)
        known[territory.number] = territory
        listed.update(territory.stations)


def add_units_without_scanner(state: State, content: list[Any]) -> None:
    state.definition.without_scanner += [(station, unit) for station, unit in content]
    need(ascends(state.definition.without_scanner) and all(state.has_unit(*unit) for unit in content), 107)


def add_carried_keys(state: State, content: list[Any]) -> None:
    *first_round, keys, revoked = content
    definition = state.definition
    need(definition.first_round in ([], first_round) and first_round[3] <= first_round[4], 107)
    definition.first_round = first_round
    definition.carried_keys += keys
    definition.revoked_keys += revoked
    need(ascends(key[0] for key in definition.carried_keys) and ascends(definition.revoked_keys), 107)
    need(all(1 <= key_class <= 10 and acceptable(key) for key, key_class, _, _ in keys), 107)


def add_limits(state: State, content: list[Any]) -> None:
    for row in map(StationLimits._make, content):
        need(row.station == 0 or row.station in state.stations, 107)
        need(1 <= row.seats <= SEATS_MAX and row.desks >= 1, 107)
        publication_parts.append_row(state.definition.station_limits, row.station, row)


def add_parallel(state: State, content: list[Any]) -> None:
    need(state.is_unofficial and state.definition.parallel is None, 107)
    state.definition.parallel = ParallelCount(*content)


def is_complete(state: State) -> bool:
    """The checks at the end, including those of earlier versions."""
    revoked = set(state.definition.revoked_keys)
    carried = state.definition.carried_keys
    keys_fit = all(grant_fits(state, *key[1:]) and key_id(key[0]) not in revoked for key in carried)
    checks = (seats_fit, choices_fit, territories_fit, parallel.settings_fit, publication_parts.is_complete)
    return keys_fit and all(check(state) for check in checks)


def seats_fit(state: State) -> bool:
    return state.seat_rule is not None and all(
        state.get_counting_rule(number) or 1 <= seats <= (1 if state.majority else len(candidates))
        for number, _, seats, candidates in state.constituencies
    )


def choices_fit(state: State) -> bool:
    chosen = state.choices
    codes = {code for kind, code in chosen.bases if kind == choices.LINE}
    if (codes or chosen.visitor_counts == choices.JOINED) and len(state.constituencies) != 1:
        return False
    if not all(codes <= {line[0] for line in form[2] if line[2] == 0} for form in state.forms.values()):
        return False
    ballots = [[candidate[0] for candidate in constituency[3]] for constituency in state.constituencies]
    if list(map(sorted, chosen.registration_order)) != (ballots if chosen.ties == choices.BY_REGISTRATION else []):
        return False
    return chosen.round != choices.SECOND_ROUND or state.majority == (chosen.second_round[1] == choices.MAJORITY)


def territories_fit(state: State) -> bool:
    territories = state.definition.territories.values()
    listed = {station for territory in territories for station in territory.stations}
    regions = {territory.parent for territory in territories}
    none_empty = all(territory.stations or territory.number in regions for territory in territories)
    return not state.definition.has_territories or listed == set(state.stations) and none_empty


def register_carried_keys(state: State, leaf: int) -> None:
    keys = {
        key_id(key): Key(key, key_class, scope, kinds, *state.definition.first_round[3:])
        for key, key_class, scope, kinds in state.definition.carried_keys
        if not used(state, key)
    }
    state.register_keys(keys, leaf)
