"""How the unanswered accounts of one pile could change a constituency's counts and bound."""

from collections.abc import Iterable, Sequence
from dataclasses import dataclass, field
from itertools import zip_longest
from typing import NamedTuple

from ..hidden.context import UnitId
from ..rules.coverage import HAND, MACHINE
from ..rules.legal import annulled_units
from ..rules4 import parallel
from ..rules4.bounds import find_revised_maximum
from ..rules4.capacity import find_maximum
from ..rules4.results import Count, Tally, count_electorate
from .accounts import get_majority_line
from .units import AssessedUnit

Range = tuple[int, int]


class Shift(NamedTuple):
    """A change to the votes, to M and X, and to both ends of the line, the electorate and the cancelled ballots."""

    votes: Sequence[int] = ()
    bound: Sequence[int] = (0, 0)
    line: Sequence[int] = (0, 0)
    electorate: Sequence[int] = (0, 0)
    cancelled: Sequence[int] = (0, 0)

    @property
    def moved(self) -> Range:
        """The ballots that it may add, and those that it may remove."""
        added = sum(max(votes, 0) for votes in self.votes)
        return self.bound[0] + added, self.bound[1] + added - sum(self.votes)


def add_shifts(shifts: Iterable[Shift]) -> Shift:
    fields = zip(Shift(), *shifts, strict=True)
    return Shift(*(tuple(map(sum, zip_longest(*values, fillvalue=0))) for values in fields))


def subtract(counts: Sequence[int], other: Sequence[int]) -> list[int]:
    return [first - second for first, second in zip_longest(counts, other, fillvalue=0)]


def widen(ends: Range, values: list[int]) -> Range:
    return min([ends[0], *values]) - ends[0], max([ends[1], *values]) - ends[1]


@dataclass
class Stake:
    """At most one of the variants is true, and `bases` applies in any case. The remote total has no unit."""

    unit: UnitId | None
    variants: list[Shift] = field(default_factory=list)
    bases: Shift = field(default_factory=Shift)

    def __post_init__(self) -> None:
        self.variants = [variant for variant in self.variants if max(variant.moved) > 0]

    @property
    def envelope(self) -> Shift:
        """One change that covers all variants, by forgetting whom the ballots were for."""
        moved = [(0, 0), *(variant.moved for variant in self.variants)]
        return self.bases._replace(bound=(max(added for added, _ in moved), max(removed for _, removed in moved)))


class Pile:
    """What one unit adds to one constituency's counts and bound."""

    def __init__(self, tally: Tally, unit: AssessedUnit) -> None:
        state, number = tally.state, tally.constituency
        self.tally = tally
        self.unit = unit
        self.figures = [figure for figure in unit.figures if figure.pile == number]
        self.is_annulled = unit.unit in annulled_units(state, tally.time)
        self.is_usable = unit.unit in tally.protocols
        self.shown = unit.counts if self.is_usable and unit.home == number else []
        if not self.is_usable:
            self.counted = 0
            self.uncounted = tally.find_maximum(unit.unit)
            self.line = (0, self.uncounted)
            return
        opened = [release for release in state.remote_totals[number].releases if release.counts is not None]
        own = Count([])
        tally.bound_counted_unit(own, unit.unit, opened[-1].cells.get(unit.unit) if opened else None)
        tally.add_line(own, unit.unit)
        self.uncounted = own.missing
        self.counted = unit.ballots[number] + parallel.count_contested(state, unit.unit[0]) - own.missing
        self.line = (own.line_min, own.line_max)

    def find_surplus(self, ballots: int) -> int:
        return self.tally.find_surplus(self.unit.unit, ballots) if self.is_usable else 0

    def read(self, counts: Sequence[int] | None, unread: int, size: int | None = None) -> Shift:
        """The change if the pile has these counts and unread ballots, out of `size`. None keeps the counts in force."""
        known = self.counted if counts is None else sum(counts)
        gap = 0 if size is None else size - known
        withdrawn = 0 if counts is None else self.counted - sum(self.shown)
        excess = withdrawn + max(-gap, self.find_surplus(known)) - self.find_surplus(self.counted)
        return Shift(
            () if counts is None else subtract(counts, self.shown), (max(unread, gap) - self.uncounted, excess)
        )

    def list_numbers(self, *kinds: str) -> list[int]:
        return [figure.number for figure in self.figures if figure.kind in kinds]

    def find_widest(self) -> int:
        tally, unit = self.tally, self.unit
        if tally.state.rules >= 5:
            return find_revised_maximum(tally, unit.unit)
        return max(
            find_maximum(tally.state, unit.unit, tally.constituency, tally.time), unit.ballots[tally.constituency]
        )

    def find_stake(self) -> Stake:
        state, unit = self.tally.state, self.unit.unit
        stated = self.counted + self.uncounted
        ballots = self.list_numbers("counts", "unread", "size")
        is_unusable = not self.is_usable or self.list_numbers("set-aside")
        if is_unusable:
            ballots = [0, max([self.find_widest(), *ballots])]
        if self.is_annulled:
            ends = (stated - self.find_surplus(stated) if self.is_usable else 0, stated)
            return Stake(unit, [], Shift(cancelled=widen(ends, ballots if state.choices.cancelled[1] else [])))
        if is_unusable:
            stake = Stake(unit, [self.read([], ballots[1])])
            stake.bases = Shift(line=widen(self.line, ballots if stake.variants and get_majority_line(state) else []))
            return stake
        sizes = self.list_numbers("size")
        variants = [self.read(None, self.uncounted, size) for size in sizes]
        sizes += [stated] * self.unit.is_size_attested(self.tally.constituency)
        for _, kind, number, counts in self.figures:
            if kind in ("counts", "unread"):
                variants += [self.read(counts, number - sum(counts), size) for size in sizes or [number]]
        roll = count_electorate(state, unit[0])
        electorate = widen((roll, roll), self.list_numbers("electorate"))
        return Stake(unit, variants, Shift(line=widen(self.line, self.list_numbers("line")), electorate=electorate))

    def read_paper(self) -> Shift:
        """The change if only the audit boards are believed."""
        number = self.tally.constituency
        counts = [count for count in self.unit.board_counts[number] if count]
        if not counts or None in self.unit.board_counts[number]:
            return self.read([], self.counted + self.uncounted)
        common = list(map(min, zip(*(count.counts for count in counts), strict=False)))
        unread = max(sum(count.counts) for count in counts) - sum(common)
        shift = self.read(common, unread) if common and self.unit.home == number else Shift()
        lines = [count.line for count in counts]
        return shift._replace(line=subtract((min(lines), max(lines)), self.line))


def list_stakes(tally: Tally, piles: list[Pile]) -> list[Stake]:
    stakes = [pile.find_stake() for pile in piles]
    hand, machine = (tally.state.signed_totals.get((basis, tally.constituency)) for basis in (HAND, MACHINE))
    if hand and hand.counts:
        above_ceiling = Shift(bound=(0, hand.ballots - tally.state.get_remote_ceiling(tally.constituency)))
        scanned = Shift(subtract(machine.counts, hand.counts) if machine and machine.counts else ())
        stakes.append(Stake(None, [above_ceiling, scanned]))
    return [stake for stake in stakes if stake.variants or stake.bases != Shift()]
