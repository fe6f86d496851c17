"""The readings of each place (assessment.md, "Worlds")."""

from collections.abc import Sequence

from ..counting.forms import CANCELLED, ELECTORATE, LINE, Area, Place, Range, Reading
from ..counting.lists import find_regions
from ..rules.coverage import HAND
from ..rules4 import parallel
from ..rules4.bounds import find_revised_maximum
from ..rules4.results import Count, Tally, count_electorate
from .accounts import Figure
from .acts import Acts
from .remote import AssessedRemoteTotal
from .units import AssessedUnit


def widen(ends: Range, values: list[int]) -> Range:
    return min([ends[0], *values]), max([ends[1], *values])


def list_numbers(figures: list[Figure], *kinds: str) -> list[int]:
    return [figure.number for figure in figures if figure.kind in kinds]


def resize(reading: Reading, known: int, size: int) -> Reading:
    """Lets an account of `known` ballots, apart from its unread ones, have a claimed size."""
    return reading._replace(added=max(reading.added, size - known), removed=max(reading.removed, known - size))


def read_claim(figure: Figure, surplus: int, sizes: list[int]) -> list[Reading]:
    known = sum(figure.counts)
    reading = Reading(figure.counts, max(figure.number - known, 0), surplus, max(known - figure.number, 0))
    return [resize(reading, known, size) for size in sizes or [known]]


def find_ends(sizes: list[int]) -> list[int]:
    return sorted({min(sizes), max(sizes)}) if sizes else []


class Pile:
    """One unit's ballots for one constituency."""

    def __init__(self, tally: Tally, unit: AssessedUnit) -> None:
        number = tally.constituency
        self.tally = tally
        self.unit = unit
        self.figures = [figure for figure in unit.figures if figure.pile == number]
        self.is_usable = unit.unit in tally.protocols
        opened = [one for one in tally.state.remote_totals[number].releases if one.counts is not None]
        cell = opened[-1].cells.get(unit.unit) if opened else None
        self.released = cell.ballots if cell else 0
        self.shown = unit.counts if self.is_usable and unit.home == number else []
        # The unit's own part of the bound and of the line.
        self.bound = Count([])
        if self.is_usable:
            tally.bound_counted_unit(self.bound, unit.unit, cell)
            tally.add_line(self.bound, unit.unit)
        self.stated = unit.ballots[number] + parallel.count_contested(tally.state, unit.unit[0])
        self.is_unknown = not self.is_usable or bool(list_numbers(self.figures, "set-aside"))

    def find_surplus(self, ballots: int) -> int:
        return self.tally.find_surplus(self.unit.unit, ballots)

    def find_most_ballots(self) -> int:
        claimed = list_numbers(self.figures, "counts", "unread", "size")
        return max([find_revised_maximum(self.tally, self.unit.unit), *claimed])

    def read_anything(self) -> Reading:
        return Reading(added=self.find_most_ballots(), withdrawn=self.released)

    def read_in_force(self, size: int | None = None) -> Reading:
        counted = self.stated - self.bound.missing
        surplus = self.find_surplus(counted)
        reading = Reading(self.shown, self.bound.missing, surplus, withdrawn=self.bound.excess - surplus)
        reading = reading if size is None else resize(reading, counted, size)
        # The counted ballots of a hidden pile are in the opened total.
        return reading if self.shown else reading._replace(removed=0, withdrawn=reading.withdrawn + reading.removed)

    def list_readings(self) -> list[Reading]:
        if self.is_unknown:
            return [self.read_anything()]
        attested = [self.stated] * self.unit.is_size_attested(self.tally.constituency)
        sizes = find_ends(list_numbers(self.figures, "size") + attested)
        readings = [self.read_in_force(size) for size in [None, *sizes]]
        for figure in self.figures:
            if figure.kind in ("counts", "unread"):
                claimed = read_claim(figure, self.find_surplus(sum(figure.counts)), sizes)
                readings += [reading._replace(withdrawn=self.released) for reading in claimed]
        return [reading for index, reading in enumerate(readings) if reading not in readings[:index]]

    def find_line(self) -> Range:
        own = (self.bound.line_min, self.bound.line_max)
        return widen(own, list_numbers(self.figures, "line") + [0, self.find_most_ballots()] * self.is_unknown)

    def find_cancelled(self) -> Range:
        if self.is_unknown:
            return 0, self.find_most_ballots()
        own = (self.stated - self.find_surplus(self.stated), self.stated)
        return widen(own, list_numbers(self.figures, "counts", "unread", "size"))

    def find_own_electorate(self) -> Range:
        state, unit = self.tally.state, self.unit
        if state.has_roll:
            return 0, 0
        roll = count_electorate(state, unit.unit[0])
        settings = state.definition.protocols_only
        may_grow = settings and settings.electorate_lines and not self.is_usable and not unit.is_annulled
        grown = [self.tally.find_maximum(unit.unit)] if may_grow else []
        return roll, max([roll, *grown])

    def find_electorate(self) -> Range:
        claimed = [] if self.tally.state.has_roll else list_numbers(self.figures, "electorate")
        return widen(self.find_own_electorate(), claimed)

    def to_place(self, acts: Acts | None) -> Place:
        """Returns the place under the acts in force, or also under the open ones among `acts`."""
        unit = self.unit.unit
        annulled = [Reading(withdrawn=self.released)]
        ranges = {ELECTORATE: self.find_electorate()}
        most = self.find_most_ballots
        has_open_recount = bool(acts and acts.has_open_recount(unit))
        anything = [self.read_anything()] if has_open_recount else []
        if acts and acts.has_open_annulment(unit):
            ranges |= {LINE: widen(self.find_line(), [0, most()]), CANCELLED: widen(self.find_cancelled(), [0, most()])}
            return Place(self.list_readings() + anything + annulled, ranges, unit)
        extremes = [0, most()] if has_open_recount else []
        if self.unit.is_annulled:
            return Place(annulled, ranges | {CANCELLED: widen(self.find_cancelled(), extremes)}, unit)
        return Place(self.list_readings() + anything, ranges | {LINE: widen(self.find_line(), extremes)}, unit)

    def to_own_place(self) -> Place:
        """Returns the place as the result's own bound has it, without any claim."""
        ranges = {ELECTORATE: self.find_own_electorate()}
        most = self.tally.find_maximum(self.unit.unit)
        if self.unit.is_annulled:
            cancelled = (self.stated - self.find_surplus(self.stated), self.stated) if self.is_usable else (0, most)
            return Place([Reading(withdrawn=self.released)], ranges | {CANCELLED: cancelled})
        if not self.is_usable:
            return Place([Reading(added=most, withdrawn=self.released)], ranges | {LINE: (0, most)})
        return Place([self.read_in_force()], ranges | {LINE: (self.bound.line_min, self.bound.line_max)})

    def read_paper(self) -> Place:
        """Returns the place, with one reading, if only the audit boards are believed."""
        place = self.to_place(None)
        place.readings = place.readings[:1]
        if not self.is_usable or self.unit.is_annulled:
            return place
        number = self.tally.constituency
        counts = [count for count in self.unit.board_counts[number] if count]
        place.ranges[LINE] = (self.bound.line_min, self.bound.line_max)
        if not counts or None in self.unit.board_counts[number]:
            place.readings = [Reading(added=self.stated, withdrawn=self.released)]
            return place
        common = list(map(min, zip(*(count.counts for count in counts), strict=False)))
        unread = max(sum(count.counts) for count in counts) - sum(common)
        counted = Reading(common, unread, self.find_surplus(sum(common)), withdrawn=self.released)
        place.readings = [counted if common and self.unit.home == number else self.read_in_force()]
        place.ranges[LINE] = (min(count.line for count in counts), max(count.line for count in counts))
        return place


def read_remote_total(total: AssessedRemoteTotal, acts: Acts | None) -> Place:
    state = total.state
    if state.definition.parallel:
        return Place([Reading(added=state.definition.parallel.remote_ballots_max)])
    figures = [figure for account in total.differing for figure in account.figures]
    in_force = state.signed_totals.get((HAND, total.number))
    if in_force is None:
        return Place([Reading(added=max([total.ceiling, *list_numbers(figures, "counts", "unread")]))])
    own = Figure(total.number, "counts", in_force.ballots, tuple(in_force.counts))
    sizes = [total.ceiling] * total.has_objection
    readings = read_claim(own, 0, []) + [one for figure in [own, *figures] for one in read_claim(figure, 0, sizes)]
    removed, added = total.count_changed_visitors(acts)
    widened = [one._replace(added=one.added + added, removed=one.removed + removed) for one in readings]
    return Place(readings + (widened if removed or added else []))


def build_area(tally: Tally, places: list[Place], region: int) -> Area:
    """Returns a constituency's places as an area, or those that belong to a region."""
    state, number = tally.state, tally.constituency
    regions = find_regions(state)
    for place in places:
        place.region = regions.get(place.unit[0], 0) if place.unit and state.home(place.unit[0]) == number else 0
    if state.has_roll:
        for station in state.stations if len(state.constituencies) == 1 else state.showing_stations[number]:
            own = regions.get(station, 0) if state.home(station) == number else 0
            places = [*places, Place([Reading()], {ELECTORATE: (state.count_roll(station),) * 2}, None, own)]
    if region:
        return Area(state.count_positions(number), [place for place in places if place.region == region])
    opened: Sequence[int] = ()
    for release in state.remote_totals[number].releases:
        opened = release.counts or opened
    return Area(state.count_positions(number), places, opened)
