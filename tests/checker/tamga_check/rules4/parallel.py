"""Parallel counts: copies that stand in for protocols, official figures and the sample (RULES.md §14c)."""

import hashlib
import math
from itertools import permutations
from typing import Any

from ..crypto import b3
from ..hidden.context import UnitId
from ..record import Record
from ..rules import copies, stating
from ..rules.base import Refused, need
from ..rules.counting import broken_relations
from . import choices
from .state import ORGANISATION, Copy, Decision, OfficialRow, Protocol, State, count_flags, unit_of

COPY, SEED_TOPIC = 2, 4
# The kind and kind version of official figures, by rules version.
OFFICIAL_FIGURES = {5: (13, 2), 6: (38, 1)}
# The other kinds and kind versions that a parallel count takes.
TAKEN = {(2, 1), (3, 2), (4, 1), (13, 1), (20, 1), (22, 1), (24, 1), (39, 1)}
SOURCE_BYTES_MAX = 200
VERSIONS_MAX = 64


def check_kind(state: State, record: Record) -> None:
    kind = (record.kind, record.kind_version)
    if kind in OFFICIAL_FIGURES.values():
        need(state.is_unofficial and kind == OFFICIAL_FIGURES[state.rules], 100)
    else:
        need(record.kind == 1 or kind in TAKEN or not state.is_unofficial, 100)


def settings_fit(state: State) -> bool:
    """The checks at the end of the definition."""
    settings = state.definition.parallel
    if settings is None:
        return not state.is_unofficial
    stations_fit = all(len(one[6]) == 1 and state.get_ceiling(number) for number, one in state.stations.items())
    bases = {state.choices.majority_base[0], state.choices.share_base[0]}
    size = settings.sample_size
    sample_fits = 2 <= size <= len(state.stations) if settings.sample_commitment else size == 0
    bases_fit = bases <= {choices.VALID_BALLOTS, choices.ALL_BALLOTS}
    return stations_fit and bases_fit and sample_fits and not state.definition.first_round


def require_filer(state: State, record: Record) -> str:
    """Returns the organisation for which the only signer signs."""
    organisation = state.get_organisation(record.author)
    if organisation is None or state.list_classes(record) != [ORGANISATION]:
        raise Refused(100)
    return organisation


def judge_countersign(state: State, record: Record, time: int) -> Decision:
    if record.kind_version == 2:
        return judge_official_figures(state, record, time)
    is_copy = state.is_unofficial and record.body[1] == COPY
    flags, countersign = copies.countersign(state, record, time, may_be_empty=is_copy)
    if not is_copy:
        # The copy that the state shows for a station is the protocol in force that a target can name.
        shown = weigh_copies(state, record.scope[1])[1]
        return ([] if shown is not None and shown.id == record.body[0] else flags), countersign
    organisation = require_filer(state, record)
    _, _, lines, counts, _ = record.body
    filed = state.copies[record.scope[1]]
    is_withdrawal = not lines and not counts
    others = [copy.counts for name, copy in filed.items() if name != organisation and not copy.is_withdrawal]
    differences = [sum(map(int.__ne__, counts, other)) if len(other) == len(counts) else 1 for other in others]

    def effect(leaf: int, time: int) -> None:
        countersign(leaf, time)
        own = filed.get(organisation)
        if own is None or own.author != record.author or own.sequence < record.sequence:
            filed[organisation] = Copy(leaf, record.id, record.author, record.sequence, lines, counts, is_withdrawal)

    return count_flags((34, 0 if is_withdrawal else max(differences, default=0))), effect


def list_copies(state: State, station: int) -> list[Copy]:
    """Each organisation's copy of a station, oldest first."""
    return sorted(copy for copy in state.copies[station].values() if not copy.is_withdrawal)


def is_broken(state: State, copy: Copy) -> bool:
    codes = {code for code, _ in copy.lines}
    filled = [form for form in state.forms.values() if codes >= {line[0] for line in form[2]}]
    return bool(filled) and all(any(hard for _, hard in broken_relations(f, copy.lines, copy.counts)) for f in filled)


def weigh_copies(state: State, station: int) -> tuple[str, Copy | None]:
    """Returns the status of a station's copies, and the copy that is shown for it."""
    held = list_copies(state, station)
    if not held:
        return "missing", None
    majority = [copy for copy in held if 2 * sum(other.counts == copy.counts for other in held) > len(held)]
    if not majority:
        common = list(map(min, zip(*(copy.counts for copy in held), strict=False)))
        most = max(sum(copy.counts) for copy in held)
        is_slight = common and most - sum(common) <= min(max(most // 50, 1), 10)
        if state.rules >= 6 and is_slight and not any(is_broken(state, copy) for copy in held):
            return "counted", held[0]._replace(counts=common)
        return "disputed", max(copy for copy in held if copy.counts)
    if not majority[0].counts:
        return "without-counts", None
    sound = next((copy for copy in majority if not is_broken(state, copy)), None)
    if sound is None:
        return "breaks-relation", majority[0]
    is_plausible = len(majority) > 1 or sum(sound.counts) <= state.get_ceiling(station)
    return "counted" if is_plausible else "above-ceiling", sound


def count_contested(state: State, station: int) -> int:
    """The ballots that are left out of a counted station, because its copies disagree about them."""
    status, shown = weigh_copies(state, station)
    held = [copy.counts for copy in list_copies(state, station)]
    if shown is None or status != "counted" or 2 * held.count(shown.counts) > len(held):
        return 0
    return max(map(sum, held)) - sum(shown.counts)


def list_counted_copies(state: State, units: list[UnitId]) -> dict[UnitId, Protocol]:
    """The counted copies, in the shape of hand protocols."""
    weighed = {unit: weigh_copies(state, unit[0]) for unit in units}
    counted = {unit: copy for unit, (status, copy) in weighed.items() if copy is not None and status == "counted"}
    return {unit: {**copy._asdict(), "cells": {}} for unit, copy in counted.items()}


def find_maximum(state: State, station: int) -> int:
    return max([state.get_ceiling(station)] + [sum(copy.counts) for copy in list_copies(state, station)])


def judge_official_figures(state: State, record: Record, time: int) -> Decision:
    organisation = require_filer(state, record)
    as_of, source, counts = record.body
    station, _ = unit_of(record.scope)
    need(as_of <= time and len(source.encode()) <= SOURCE_BYTES_MAX and not stating.CONTROL.search(source), 107)
    need(time >= state.embargo_end(record.scope, time), 170)
    if counts:
        home = state.home(station)
        need(home and len(counts) == state.count_positions(home) and max(counts) < 1 << 32, 107)
        rows = [version[station] for version in state.official.values() if station in version]
        public = [copy.counts for copy in list_copies(state, station)] + [row.counts for row in rows]
        has_gap = state.rules < 6 and any(is_small_gap(state, counts, other) for other in public if other)
        is_zero = state.rules >= 6 and not any(counts)
        need((is_zero or state.may_show(sum(counts))) and (counts in public or not has_gap), 171)
    versions = {date for date, name in state.official if name == organisation}
    need(len(versions | {as_of}) <= VERSIONS_MAX, 221)

    def effect(leaf: int, _time: int) -> None:
        state.official.setdefault((as_of, organisation), {})[station] = OfficialRow(leaf, counts)

    return [], effect


def is_small_gap(state: State, first: list[int], second: list[int]) -> bool:
    steps = [a - b for a, b in zip(first, second, strict=True)]
    return (min(steps) >= 0 or max(steps) <= 0) and not state.may_show(abs(sum(steps)))


def differs(row: OfficialRow, other: OfficialRow | Copy) -> bool:
    """Whether official figures are known to differ from a station's other figures."""
    return bool(other.counts) and (row.counts != other.counts if row.counts else other.leaf < row.leaf)


def list_differences(state: State) -> list[dict[str, Any]]:
    """The stations whose official figures differ from a copy or have changed, in ascending order."""
    found = []
    for station in sorted(state.stations):
        histories: dict[str, list[OfficialRow]] = {}
        for (_, organisation), version in sorted(state.official.items()):
            if station in version:
                histories.setdefault(organisation, []).append(version[station])
        pairs = [(rows[-1], copy) for rows in histories.values() for copy in list_copies(state, station)]
        from_copy = any(differs(row, copy) or (any(row.counts) and not copy.counts) for row, copy in pairs)
        has_changed = any(differs(row, other) for rows in histories.values() for row, other in permutations(rows, 2))
        if from_copy or has_changed:
            found.append({"station": station, "differs_from_copy": from_copy, "has_changed": has_changed})
    return found


def note_seed(state: State, record: Record) -> None:
    """Keeps the sample's seed if this accepted Statement reveals it."""
    topic, subject, _ = record.body
    settings = state.definition.parallel
    is_candidate = state.defined and topic == SEED_TOPIC and subject
    if is_candidate and settings is not None and b3("tamga 2026 sample seed v1", subject) == settings.sample_commitment:
        state.sample_seed = subject


def describe_sample(state: State) -> dict[str, Any]:
    settings = state.definition.parallel
    if settings is None or not settings.sample_size:
        return {"status": "none"}
    if any(station[5] <= state.defined_time for station in state.stations.values()):
        return {"status": "late"}
    if not state.sample_seed:
        return {"status": "sealed", "size": settings.sample_size}
    prefix = b"tamga 2025 quick count sample v1\n" + state.sample_seed
    by_ticket = sorted(state.stations, key=lambda number: hashlib.sha256(prefix + str(number).encode()).digest())
    drawn = sorted(by_ticket[: settings.sample_size])
    units = [(station, state.stations[station][6][0]) for station in drawn]
    counted = {station: copy["counts"] for (station, _), copy in list_counted_copies(state, units).items()}
    estimates = (estimate(state, number, drawn, counted) for number, *_ in state.constituencies)
    return {
        "status": "revealed",
        "drawn": drawn,
        "missing": [station for station in drawn if station not in counted],
        "constituencies": [one for one in estimates if one is not None],
    }


def estimate(state: State, constituency: int, drawn: list[int], counted: dict[int, list[int]]) -> dict[str, Any] | None:
    sampled = [counts for station, counts in counted.items() if state.home(station) == constituency]
    base = (state.choices.majority_base if state.majority else state.choices.share_base)[0]
    sizes = [sum(counts if base == choices.ALL_BALLOTS else counts[:-1]) for counts in sampled]
    total, stations = sum(sizes), len(sampled)
    if total == 0 or 5 * stations < 4 * sum(state.home(station) == constituency for station in drawn):
        return None
    fraction = stations / sum(state.home(station) == constituency for station in state.stations)
    shares: list[dict[str, Any]] = []
    for votes in list(zip(*sampled, strict=True))[:-1]:
        squares = sum((a - sum(votes) / total * m) ** 2 for a, m in zip(votes, sizes, strict=True))
        margin = None
        if stations > 1:
            variance = (1 - fraction) * squares / (stations * (stations - 1) * (total / stations) ** 2)
            margin = math.ceil(1.96 * math.sqrt(variance) * 10_000)
        shares.append({"hundredths": to_hundredths(sum(votes), total), "margin_hundredths": margin})
    if is_overtaken(state, constituency, shares, base == choices.ALL_BALLOTS):
        return None
    return {"constituency": constituency, "stations": stations, "shares": shares}


def to_hundredths(votes: int, total: int) -> int:
    return min((20_000 * votes + total) // (2 * total), 10_000 - (votes < total))


def is_overtaken(state: State, constituency: int, shares: list[dict[str, Any]], with_invalid: bool) -> bool:
    """Whether the count leaves less open than the widest margin of error, or rules an interval out."""
    units = state.list_units_for(constituency)
    counted = list_counted_copies(state, units)
    uncounted = sum(state.get_ceiling(unit[0]) for unit in units if unit not in counted)
    counts = [sum(votes) for votes in zip(*(copy["counts"] for copy in counted.values()), strict=True)]
    total = uncounted + sum(counts if with_invalid else counts[:-1])
    for share, votes in zip(shares, counts, strict=False):
        nearest = min(max(share["hundredths"], to_hundredths(votes, total)), to_hundredths(votes + uncounted, total))
        if share["margin_hundredths"] is not None and abs(nearest - share["hundredths"]) > share["margin_hundredths"]:
            return True
    return any(to_hundredths(uncounted, total) <= (share["margin_hundredths"] or 0) for share in shares)
