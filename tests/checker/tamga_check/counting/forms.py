"""Linear forms, and their least values over all worlds (assessment.md, "Worlds" and "Proofs")."""

from collections import Counter
from collections.abc import Callable, Iterable, Iterator, Sequence
from dataclasses import dataclass, field
from functools import cache
from itertools import zip_longest
from typing import NamedTuple

from ..hidden.context import UnitId
from ..rules4 import choices
from ..rules4.outcomes import Contest
from .parameters import Threshold

# The figures that are not votes. Votes are named by their ballot position, from 1 on.
LINE, ELECTORATE, CANCELLED = -1, -2, -3
Range = tuple[int, int]


@dataclass(frozen=True)
class Form:
    """A constant, plus a weight for each pair of a constituency and one of its figures."""

    weights: dict[tuple[int, int], int] = field(default_factory=dict)
    constant: int = 0

    def __add__(self, other: Form | int) -> Form:
        if isinstance(other, int):
            return Form(self.weights, self.constant + other)
        weights = Counter(self.weights)
        weights.update(other.weights)
        return Form(dict(weights), self.constant + other.constant)

    def __rmul__(self, factor: int) -> Form:
        return Form({key: factor * weight for key, weight in self.weights.items()}, factor * self.constant)

    def __sub__(self, other: Form) -> Form:
        return self + -1 * other

    @property
    def opposite(self) -> Form:
        return -1 * self + 1

    @property
    def constituencies(self) -> list[int]:
        return sorted({number for number, _ in self.weights})

    def select(self, number: int) -> dict[int, int]:
        """Returns the weights of one constituency's figures."""
        return {figure: weight for (own, figure), weight in self.weights.items() if own == number}


def add_figures(contest: Contest, *figures: int) -> Form:
    return Form({(contest.number, figure): 1 for figure in figures})


def add_base(contest: Contest, kind: int) -> Form:
    positions = range(1, len(contest.count.votes) + 1)
    bases: dict[int, Iterable[int]] = {
        choices.VALID_BALLOTS: set(positions[:-1]) - contest.struck,
        choices.ALL_BALLOTS: positions,
        choices.LINE: [LINE],
        choices.ROLL: [ELECTORATE],
    }
    return add_figures(contest, *bases[kind])


def reaches(votes: Form, threshold: Threshold, base: Form) -> Form:
    return threshold.share.denominator * votes - threshold.share.numerator * base + int(not threshold.is_strict)


def add_votes(rows: Iterable[Sequence[int]]) -> list[int]:
    return list(map(sum, zip_longest(*rows, fillvalue=0)))


def weigh(weights: dict[int, int], votes: Sequence[int]) -> int:
    return sum(weights.get(position, 0) * count for position, count in enumerate(votes, 1))


class Reading(NamedTuple):
    """Counts that may gain ballots and lose some of their own. They must lose at least `clipped`."""

    counts: Sequence[int] = ()
    added: int = 0
    removed: int = 0
    clipped: int = 0
    # The ballots that may leave the opened total.
    withdrawn: int = 0

    def find_worst_moves(self, order: list[tuple[int, int]], opened: Sequence[int]) -> list[tuple[int, int]]:
        """Returns the ballots that positions gain or lose. `order` has each position and its weight, heaviest first."""
        moves = []
        removed = 0
        for position, weight in order if self.counts else []:
            left = (max(self.removed, self.clipped) if weight > 0 else self.clipped) - removed
            if left <= 0:
                break
            moves.append((position, -min(self.counts[position - 1], left)))
            removed -= moves[-1][1]
        if order[-1][1] < 0:
            moves.append((order[-1][0], self.added))
        if self.withdrawn and opened:
            moves += [(one, -self.withdrawn) for one, weight in order if weight > 0 and opened[one - 1]][:1]
        return moves


@dataclass(eq=False)
class Place:
    """The first reading is the one in force. The remote total has no unit, and belongs to no region."""

    readings: list[Reading]
    ranges: dict[int, Range] = field(default_factory=dict)
    unit: UnitId | None = None
    region: int = 0
    # A unit's place without its claims, as the result's own bound has it.
    own: Place | None = None

    @property
    def is_exact(self) -> bool:
        return self.readings == [Reading(self.readings[0].counts)]


class Harm(NamedTuple):
    """A reading of a place with particular ballots moved, and what that takes from a form."""

    loss: int
    place: Place
    reading: Reading
    moves: list[tuple[int, int]]

    @property
    def change(self) -> list[int]:
        rows = [[0] * (position - 1) + [ballots] for position, ballots in self.moves]
        return add_votes([self.reading.counts, [-count for count in self.place.readings[0].counts], *rows])


class Area:
    """The places of one constituency, or of its part of one region. Those without any doubt are added up once."""

    def __init__(self, positions: int, places: list[Place], opened: Sequence[int] = ()) -> None:
        self.positions = positions
        self.places = places
        self.opened = opened
        self.doubtful = [place for place in places if not place.is_exact]
        self.votes = add_votes([[0] * positions, opened, *(place.readings[0].counts for place in places)])
        self.ballots_in_doubt = sum(max(count_moved(one, place) for one in place.readings) for place in self.doubtful)
        self.ranges = {
            figure: add_votes([(0, 0), *(place.ranges.get(figure, ()) for place in places)])
            for figure in (LINE, ELECTORATE, CANCELLED)
        }

    @property
    def is_exact(self) -> bool:
        return not self.doubtful and all(least == most for least, most in self.ranges.values())

    def list_harms(self, place: Place, weights: dict[int, int]) -> Iterator[Harm]:
        """Yields what each reading can take from the weighted votes, if all withdrawn ballots are the heaviest."""
        order = sorted(((one, weights.get(one, 0)) for one in range(1, self.positions + 1)), key=lambda pair: -pair[1])
        in_force = place.readings[0].counts
        for reading in place.readings:
            moves = reading.find_worst_moves(order, self.opened)
            loss = -sum(weights.get(position, 0) * ballots for position, ballots in moves)
            if reading.counts != in_force:
                loss += weigh(weights, in_force) - weigh(weights, reading.counts)
            yield Harm(loss, place, reading, moves)

    def list_harmful(self, weights: dict[int, int]) -> Iterator[Harm]:
        """Yields the worst reading of each place that can lower the weighted votes."""
        for place in self.doubtful:
            if (worst := max(self.list_harms(place, weights), key=lambda harm: harm.loss)).loss > 0:
                yield worst

    def find_least(self, place: Place, weights: dict[int, int]) -> int:
        """The least value of one place's weighted figures."""
        bases = sum(min(weights.get(figure, 0) * end for end in ends) for figure, ends in place.ranges.items())
        return (
            weigh(weights, place.readings[0].counts) + bases - max(one.loss for one in self.list_harms(place, weights))
        )

    def find_loss(self, weights: dict[int, int]) -> int:
        """What all places together can take from the weighted votes, at the best price for a withdrawn ballot."""
        opened = [(max(weights.get(one, 0), 0), votes) for one, votes in enumerate(self.opened, 1) if votes]
        prices = {0, *(weight for weight, _ in opened)}
        harms = [list(self.list_harms(place, weights)) for place in self.doubtful]
        return min(
            sum(max(weight - price, 0) * votes for weight, votes in opened)
            + sum(max(harm.loss - (max(prices) - price) * harm.reading.withdrawn for harm in own) for own in harms)
            for price in prices
        )

    def weigh_in_force(self, weights: dict[int, int], choose: Callable[[Iterable[int]], int]) -> int:
        """The value of the votes in force, with each other figure at the chosen end of its range."""
        ends = (choose(weights.get(figure, 0) * end for end in ends) for figure, ends in self.ranges.items())
        return weigh(weights, self.votes) + sum(ends)

    def bound_loss(self, weights: dict[int, int]) -> int:
        """A quick upper bound of what all places together can take from the weighted votes."""
        return self.ballots_in_doubt * max((abs(weight) for key, weight in weights.items() if key > 0), default=0)


def count_moved(reading: Reading, place: Place) -> int:
    """The most ballots that are added or removed on the way from the counts in force to this reading."""
    pairs = zip_longest(reading.counts, place.readings[0].counts, fillvalue=0)
    return sum(abs(one - other) for one, other in pairs) + sum(reading[1:])


def try_all(proofs: Iterable[bool]) -> bool:
    """Like `all`, but continues after a failure, so that the prover remembers every form that fails."""
    return False not in list(proofs)


class Prover:
    """Proves forms, and remembers those that fail. `get_area` takes a constituency and a region, or 0 for all of it."""

    def __init__(self, get_area: Callable[[int, int], Area]) -> None:
        self.get_area = cache(get_area)
        self.failed: list[tuple[Form, int]] = []

    def holds(self, form: Form, region: int = 0) -> bool:
        parts = [(self.get_area(number, region), form.select(number)) for number in form.constituencies]
        if form.constant + sum(area.weigh_in_force(weights, max) for area, weights in parts) <= 0:
            # No outcome rests on a form that fails on the figures in force.
            return False
        value = form.constant + sum(area.weigh_in_force(weights, min) for area, weights in parts)
        if value > sum(area.bound_loss(weights) for area, weights in parts):
            return True
        is_proven = value > sum(area.find_loss(weights) for area, weights in parts)
        if not is_proven and (form, region) not in self.failed:
            self.failed.append((form, region))
        return is_proven

    def holds_all(self, forms: Iterable[Form]) -> bool:
        return try_all(map(self.holds, forms))

    def beats(self, contest: Contest, winner: int, loser: int, lead: Form) -> bool:
        if order := contest.registration:
            return self.holds(lead + int(order.index(winner) < order.index(loser)))
        return self.holds(lead) or (self.holds(lead + 1) and self.holds(lead.opposite))
