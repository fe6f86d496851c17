"""Closed lists: the thresholds in the constituency, the nation and each region, and then the seats."""

from collections import Counter, defaultdict
from collections.abc import Callable

from ..rules4 import choices
from ..rules4.bounds import new_tally
from ..rules4.outcomes import Contest, Outcome
from ..rules4.results import count_electorate
from ..rules4.state import State
from .apportionment import apply_dhondt, apply_largest_remainder
from .forms import ELECTORATE, Area, Place, Reading, add_votes
from .parameters import Parameters, Threshold, read_number, require

METHODS = {"largest-remainder": apply_largest_remainder, "dhondt": apply_dhondt}
SEATS_MAX = 10_000
ListName = tuple[str, str]


class Totals:
    """The votes of each list in several constituencies or stations together, and the value of each base there."""

    def __init__(self) -> None:
        self.votes: Counter[ListName] = Counter()
        self.bases: Counter[int] = Counter()

    def add(self, contest: Contest, counts: list[int], electorate: int) -> None:
        self.bases[choices.ROLL] += electorate
        self.bases[choices.ALL_BALLOTS] += sum(counts)
        valid = [0 if position in contest.struck else votes for position, votes in enumerate(counts[:-1], 1)]
        self.bases[choices.VALID_BALLOTS] += sum(valid)
        for name, votes in zip(list_names(contest), valid, strict=False):
            self.votes[name] += votes

    def admits(self, name: ListName, threshold: Threshold) -> bool:
        return threshold.is_met(self.votes[name], self.bases[threshold.base])


class Nation:
    """The sums over all constituencies that elect lists."""

    def __init__(self, contests: list[Contest], regions: dict[int, Totals]) -> None:
        self.contests = contests
        self.is_exact = not any(contest.count.uncertain for contest in contests)
        self.regions = regions
        self.whole = Totals()
        for contest in contests:
            self.whole.add(contest, contest.count.votes, contest.roll)


def count_nation(contests: list[Contest]) -> Nation:
    regions: dict[int, Totals] = defaultdict(Totals)
    for contest in contests:
        for region, (votes, electorate) in split_by_region(contest).items():
            regions[region].add(contest, votes, electorate)
    return Nation(contests, regions)


def find_regions(state: State) -> dict[int, int]:
    """Returns the region of each station."""
    territories = state.definition.territories.values()
    return {station: one.parent or one.number for one in territories for station in one.stations}


def split_by_region(contest: Contest) -> dict[int, tuple[list[int], int]]:
    """Returns the constituency's shown counts and electorate in each region where it has a station."""
    state = contest.state
    regions = find_regions(state)
    counted = new_tally(state, contest.number, contest.time).list_counted() if regions else {}
    parts: dict[int, tuple[list[int], int]] = {}
    for station in state.showing_stations[contest.number] if regions else []:
        votes, electorate = parts.get(regions[station], ([], 0))
        shown = [counted[station, unit]["counts"] for unit in state.stations[station][6] if (station, unit) in counted]
        parts[regions[station]] = (add_votes([votes, *shown]), electorate + count_electorate(state, station))
    return parts


def build_bounded_area(contest: Contest, region: int) -> Area:
    """Returns the constituency, or its part of a region, as one place with the result's bound (revision 3)."""
    count = contest.count
    part = split_by_region(contest).get(region) if region else (count.votes, contest.roll)
    if part is None:
        return Area(len(count.votes), [])
    votes, electorate = part
    ranges = {ELECTORATE: (electorate, electorate + count.roll_growth)}
    return Area(len(count.votes), [Place([Reading(votes, count.missing, count.excess)], ranges)])


def list_names(contest: Contest) -> list[ListName]:
    return [(name_ky, name_ru) for _, name_ky, name_ru, _ in contest.candidates]


class ClosedLists:
    """The rule with its parameters. `get_nation` is called only if a threshold needs other constituencies."""

    def __init__(self, parameters: Parameters, contest: Contest, get_nation: Callable[[], Nation]) -> None:
        self.contest = contest
        self.get_nation = get_nation
        self.apportion = METHODS[parameters.take_choice("method", *METHODS)]
        self.local, self.national, self.regional = (
            parameters.take_threshold(name) if name in parameters else None
            for name in ("threshold", "national-threshold", "regional-threshold")
        )
        self.cap = read_number(parameters.take("cap", str(SEATS_MAX)))
        self.names = list_names(contest)
        self.needs_nation = bool(self.national or self.regional)
        require(self.cap >= 1 and contest.seats <= SEATS_MAX)
        require(not self.needs_nation or len(set(self.names)) == len(self.names))
        self.exempt = read_exempt_regions(parameters, contest) if self.regional else set()

    def qualifies(self, position: int, votes: int) -> bool:
        name = self.names[position - 1]
        if not votes or (self.local and not self.local.is_met(votes, self.contest.find_base(self.local.base))):
            return False
        if self.national and not self.get_nation().whole.admits(name, self.national):
            return False
        return self.regional is None or all(
            area.admits(name, self.regional)
            for region, area in self.get_nation().regions.items()
            if region not in self.exempt and area.bases[choices.ALL_BALLOTS]
        )

    def list_qualified(self) -> dict[int, int]:
        return {position: votes for position, votes in self.contest.runners.items() if self.qualifies(position, votes)}

    @property
    def is_exact(self) -> bool:
        return not self.contest.count.uncertain and (not self.needs_nation or self.get_nation().is_exact)

    @property
    def orders(self) -> list[list[int]]:
        """The orders that break ties. A lot settles one particular tie, so it needs exact counts."""
        contest = self.contest
        return [contest.registration] if contest.registration else contest.lots if self.is_exact else []

    def divide(self) -> Outcome:
        """Returns the outcome of the counts so far."""
        contest = self.contest
        won, tied = self.apportion(self.list_qualified(), contest.seats, self.cap, self.orders)
        if tied:
            return Outcome("tied", tied=tied)
        return Outcome("allocated", seats=[won[position] for position, *_ in contest.candidates])

    def decide(self) -> Outcome:
        return self.divide() if self.is_exact else Outcome("undecided")


def read_exempt_regions(parameters: Parameters, contest: Contest) -> set[int]:
    regions = [one for one in contest.state.definition.territories.values() if not one.parent]
    listed = parameters.take("exempt-regions").split(";") if "exempt-regions" in parameters else []
    names = {name.strip() for name in listed}
    require(regions and names <= {title for region in regions for title in region.title[:2]})
    return {region.number for region in regions if names.intersection(region.title[:2])}
