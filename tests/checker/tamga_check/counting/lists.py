"""Closed lists: the thresholds in the constituency, the nation and each region, and then the seats."""

from collections import Counter, defaultdict
from collections.abc import Callable

from ..rules4 import choices
from ..rules4.bounds import new_tally
from ..rules4.outcomes import Contest, Outcome
from ..rules4.results import count_electorate
from .apportionment import apply_dhondt, apply_largest_remainder
from .parameters import Parameters, Threshold, read_number, require

METHODS = {"largest-remainder": apply_largest_remainder, "dhondt": apply_dhondt}
SEATS_MAX = 10_000
ListName = tuple[str, str]


class Area:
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

    def __init__(self, contests: list[Contest]) -> None:
        self.is_exact = not any(contest.count.uncertain for contest in contests)
        self.whole = Area()
        self.regions: dict[int, Area] = defaultdict(Area)
        territories = contests[0].state.definition.territories.values()
        regions = {station: one.parent or one.number for one in territories for station in one.stations}
        for contest in contests:
            self.whole.add(contest, contest.count.votes, contest.roll)
            if regions:
                self._add_to_regions(contest, regions)

    def _add_to_regions(self, contest: Contest, regions: dict[int, int]) -> None:
        state = contest.state
        for station in state.showing_stations[contest.number]:
            self.regions[regions[station]].add(contest, [], count_electorate(state, station))
        for (station, _), protocol in new_tally(state, contest.number, contest.time).list_counted().items():
            if state.home(station) == contest.number:
                self.regions[regions[station]].add(contest, protocol["counts"], 0)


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

    def decide(self) -> Outcome:
        contest = self.contest
        if contest.count.uncertain or (self.needs_nation and not self.get_nation().is_exact):
            return Outcome("undecided")
        votes = {position: count for position, count in contest.runners.items() if self.qualifies(position, count)}
        orders = [contest.registration] if contest.registration else contest.lots
        won, tied = self.apportion(votes, contest.seats, self.cap, orders)
        if tied:
            return Outcome("tied", tied=tied)
        return Outcome("allocated", seats=[won[position] for position, *_ in contest.candidates])


def read_exempt_regions(parameters: Parameters, contest: Contest) -> set[int]:
    regions = [one for one in contest.state.definition.territories.values() if not one.parent]
    listed = parameters.take("exempt-regions").split(";") if "exempt-regions" in parameters else []
    names = {name.strip() for name in listed}
    require(regions and names <= {title for region in regions for title in region.title[:2]})
    return {region.number for region in regions if names.intersection(region.title[:2])}
