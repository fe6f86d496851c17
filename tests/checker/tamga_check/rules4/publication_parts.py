"""Definition parts 12 to 16 (RULES.md §5, §14d). Every failure gives code 107."""

import re
from typing import Any

from ..rules.base import need
from . import choices
from .choices import ascends
from .state import CountingRule, Presentation, ProtocolsOnly, State, StationLabel

LINKS_MAX = 16
PARAMETERS_MAX = 32
DAY_MINUTES = 1_440


def append_row(rows: dict[int, Any], number: int, row: Any) -> None:
    """Adds a row whose number must be above those of all earlier rows."""
    need(number > next(reversed(rows), -1), 107)
    rows[number] = row


def add_protocols_only(state: State, content: list[Any]) -> None:
    need(state.definition.protocols_only is None, 107)
    state.definition.protocols_only = ProtocolsOnly(*content)


def add_labels(state: State, content: list[Any]) -> None:
    definition = state.definition
    for station, district, code, electorate in content:
        need(station in state.stations and code and (district, code) not in definition.codes, 107)
        need(all(len(text.encode()) <= 128 and not re.search("[\0-\x1f\x7f]", text) for text in (district, code)), 107)
        append_row(definition.labels, station, StationLabel(district, code, electorate))
        definition.codes.add((district, code))
        definition.electorate_max = max(definition.electorate_max, electorate)


def add_ballot_numbers(state: State, content: list[Any]) -> None:
    for number, printed in content:
        constituency = state.constituency(number)
        need(constituency is not None and len(set(printed)) == len(printed) == len(constituency[3]), 107)
        append_row(state.definition.ballot_numbers, number, printed)


def add_presentation(state: State, content: list[Any]) -> None:
    need(state.definition.presentation is None, 107)
    state.definition.presentation = Presentation(*content)


def add_counting_rules(state: State, content: list[Any]) -> None:
    for number, name, parameters in content:
        keys = [key.encode() for key, _ in parameters]
        need(number <= len(state.constituencies) and len(keys) <= PARAMETERS_MAX and ascends(keys), 107)
        need(all(1 <= len(text) <= 64 for text in [name.encode(), *keys]), 107)
        need(all(len(value.encode()) <= 1_024 for _, value in parameters), 107)
        append_row(state.definition.counting_rules, number, CountingRule(name, dict(parameters)))


ADDERS = [add_protocols_only, add_labels, add_ballot_numbers, add_presentation, add_counting_rules]


def is_complete(state: State) -> bool:
    """Runs the checks at the end of the definition."""
    labels_fit = len(state.definition.labels) in (0, len(state.stations))
    return labels_fit and settings_fit(state) and presentation_fits(state)


def settings_fit(state: State) -> bool:
    definition = state.definition
    settings = definition.protocols_only
    if settings is None:
        return True
    codes = settings.electorate_lines + settings.took_part_lines
    bases = {kind for kind, _ in state.choices.bases}
    return (
        not definition.first_round
        and definition.parallel is None
        and all(len(station[6]) == 1 for station in state.stations.values())
        and all(state.get_ceiling(station) and state.home(station) for station in state.stations)
        and len(set(codes)) == len(codes)
        and all(set(codes) <= {line[0] for line in form[2] if line[2] == 0} for form in state.forms.values())
        and len(settings.remote_ballots_max) in (0, len(state.constituencies))
        and not (any(settings.remote_ballots_max) and choices.LINE in bases)
        and (choices.ROLL not in bases or definition.electorate_max > 0)
    )


def presentation_fits(state: State) -> bool:
    shown = state.definition.presentation
    if shown is None:
        return True
    has_women = any(candidate[3] for constituency in state.constituencies for candidate in constituency[3])
    return (
        0 < shown.shifted_offset_minutes < 2 * DAY_MINUTES
        and len(shown.links) <= LINKS_MAX
        and all(len(address) <= 512 and re.fullmatch("https?://[!-~]+", address) for _, address in shown.links)
        and (state.has_sex or not (has_women or state.sex_limit))
    )
