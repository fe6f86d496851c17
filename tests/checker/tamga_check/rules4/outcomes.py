"""Names the winners whom the uncounted ballots cannot affect."""

from collections.abc import Callable
from dataclasses import dataclass, field, replace

from ..rules import legal
from . import choices
from .results import Count, count_electorate, get_base
from .state import State

# The least and the greatest value of a test. It holds in a completion if its value there is above 0.
Extremes = tuple[int, int]
NEVER_HOLDS = (0, 0)
# The most seats for men and for women. No ballot has more than 62 candidates.
SexLimits = tuple[int, int]
NO_LIMITS = (62, 62)


@dataclass
class Outcome:
    """Candidates are given by their ballot positions, in ascending order."""

    name: str
    elected: list[int] = field(default_factory=list)
    advancing: list[int] = field(default_factory=list)
    tied: list[int] = field(default_factory=list)
    second_round_is_certain: bool = False
    # The option that a referendum adopts, and each list's seats once they are allocated.
    adopted: list[int] = field(default_factory=list)
    seats: list[int] = field(default_factory=list)
    # Those who may still take an open seat or a place in the second round.
    contenders: list[int] = field(default_factory=list, compare=False)

    @property
    def winners(self) -> list[int]:
        return self.elected + self.adopted + [position for position, won in enumerate(self.seats, 1) if won]


class Contest:
    """A constituency's counts together with the acts in force."""

    def __init__(self, state: State, number: int, count: Count, time: int) -> None:
        self.state = state
        self.number = number
        self.time = time
        self.count = count
        self.sex_limits = (state.sex_limit, state.sex_limit) if state.sex_limit else NO_LIMITS
        self.choices = state.choices
        self.base_kind, _ = get_base(state)
        _, _, self.seats, self.candidates = state.constituency(number)
        self.sex: dict[int, int] = {candidate[0]: candidate[3] for candidate in self.candidates}
        excluded = legal.out_before_seats(state, number, time)
        self.runners = {position: count.votes[position - 1] for position in self.sex if position not in excluded}
        self.most_votes = max(self.runners.values(), default=0)
        self.struck = {act["body"][4][1][0] for act in legal.of_constituency(state, legal.STRIKE, number, time)}
        self.struck_votes: int = sum(count.votes[position - 1] for position in self.struck)
        self.lots = [act["body"][4][1][0] for act in legal.of_constituency(state, legal.LOT, number, time)]
        by_registration = self.choices.ties == choices.BY_REGISTRATION
        self.registration = self.choices.registration_order[number - 1] if by_registration else []
        is_national = len(state.constituencies) == 1 and state.has_roll
        stations = state.stations if is_national else state.showing_stations[number]
        self.roll = sum(count_electorate(state, station) for station in stations)

    def find_displayed_base(self) -> int:
        """The total from which the candidates' shares are calculated."""
        return self.find_base(self.base_kind)

    def find_base(self, kind: int) -> int:
        bases = {
            choices.VALID_BALLOTS: sum(self.count.votes[:-1]) - self.struck_votes,
            choices.ALL_BALLOTS: sum(self.count.votes),
            choices.LINE: self.count.line_displayed,
            choices.ROLL: self.roll,
        }
        return bases[kind]

    def test_against_all(self) -> Extremes:
        if self.choices.against_all != choices.FAILS_IF_AHEAD or not self.state.offers_against_all:
            return NEVER_HOLDS
        lead = self.count.votes[-2] - self.most_votes
        return lead - self.count.uncertain, lead + self.count.uncertain

    def test_cancelled(self) -> Extremes:
        count = self.count
        numerator, denominator, struck_rule = self.choices.cancelled
        if denominator == 0:
            return NEVER_HOLDS
        counts_struck = struck_rule == choices.STRUCK_VOTES_COUNT and bool(self.struck)
        struck = self.struck_votes if counts_struck else 0
        kept = sum(count.votes) - struck
        fewest = count.cancelled_min + max(struck - count.excess, 0)
        most = count.cancelled_max + struck + (count.missing if counts_struck else 0)
        return (
            (denominator - numerator) * fewest - numerator * (kept + count.missing),
            (denominator - numerator) * most - numerator * max(kept - count.excess, 0),
        )

    def test_majority(self, votes: int) -> Extremes:
        count = self.count
        base = self.base_kind
        if base in (choices.VALID_BALLOTS, choices.ALL_BALLOTS):
            ballots = sum(count.votes) if base == choices.ALL_BALLOTS else sum(count.votes[:-1]) - self.struck_votes
            lead = 2 * votes - ballots
            return lead - count.uncertain, lead + count.uncertain
        smallest = count.line_min if base == choices.LINE else self.roll
        largest = count.line_max if base == choices.LINE else self.roll + count.roll_growth
        return 2 * (votes - count.excess) - largest, 2 * (votes + count.missing) - smallest

    def always_outranks(self, first: int, second: int) -> bool:
        margin = self.runners[first] - self.runners[second] - self.count.uncertain
        if margin == 0 and self.registration:
            return self.registration.index(first) < self.registration.index(second)
        return margin > 0

    def leaves_seat(self, ahead: list[int], runner: int, seats: int, limits: SexLimits) -> bool:
        sex = self.sex[runner]
        same = sum(self.sex[other] == sex for other in ahead)
        return same < limits[sex] and same + min(len(ahead) - same, limits[1 - sex]) < seats

    def allocate(self, seats: int, limits: SexLimits = NO_LIMITS) -> Outcome:
        named = []
        contenders = []
        for runner, votes in self.runners.items():
            others = [other for other in self.runners if other != runner]
            possibly_ahead = [other for other in others if not self.always_outranks(runner, other)]
            always_ahead = [other for other in others if self.always_outranks(other, runner)]
            if votes > self.count.excess and self.leaves_seat(possibly_ahead, runner, seats, limits):
                named.append(runner)
            elif votes + self.count.missing > 0 and self.leaves_seat(always_ahead, runner, seats, limits):
                contenders.append(runner)
        if len(named) == seats or not contenders:
            return Outcome("elected", named)
        if self.count.uncertain > 0:
            return Outcome("undecided", named, contenders=contenders)
        ranked = [self.runners.get(position, 0) for position in self.sex]
        elected, tied = legal.elect_within(ranked, self.candidates, seats, limits, self.lots)
        return Outcome("tied", named, tied=tied, contenders=tied) if elected is None else Outcome("elected", elected)

    def apply_majority(self, advancing: int) -> Outcome:
        """Without a majority, this many candidates advance. If that is 0, the election fails."""
        least, greatest = self.test_majority(self.most_votes)
        if least > 0:
            return self.allocate(1)
        places = self.allocate(advancing)
        if greatest > 0:
            may_win = [runner for runner, votes in self.runners.items() if self.test_majority(votes)[1] > 0]
            return Outcome("undecided", contenders=may_win + places.elected + places.contenders)
        if not advancing:
            return Outcome("failed-no-majority")
        name = "second-round" if places.name == "elected" else places.name
        return replace(places, name=name, elected=[], advancing=places.elected, second_round_is_certain=True)

    def apply_seat_rule(self) -> Outcome:
        if not self.state.majority:
            return self.allocate(self.seats, self.sex_limits)
        return self.apply_majority(self.advancing)

    @property
    def advancing(self) -> int:
        """The places in a second round, by the legal choices."""
        return 0 if self.choices.round == choices.SECOND_ROUND else self.choices.second_round[0]

    def find_status(self) -> Outcome | None:
        """Returns the outcome if it does not depend on the counts."""
        state = self.state
        one_sex = len(set(self.sex.values())) == 1 and state.get_counting_rule(self.number) is None
        if self.choices.one_sex == choices.NO_VOTE and 1 <= state.sex_limit < self.seats and one_sex:
            return Outcome("no-vote")
        if legal.of_constituency(state, legal.ANNUL, self.number, self.time):
            return Outcome("annulled")
        return None if state.has_bound(self.time) else Outcome("voting")

    def decide(self, rule: Callable[[], Outcome]) -> Outcome:
        """Returns the rule's outcome, unless the election fails or may fail."""
        failures = {"failed-cancelled": self.test_cancelled(), "failed-against-all": self.test_against_all()}
        for name, (least, _) in failures.items():
            if least > 0:
                return Outcome(name)
        outcome = rule()
        nothing_certain = outcome.name == "undecided" and not outcome.elected and not outcome.second_round_is_certain
        if outcome.name in ("failed-no-majority", "rejected") or nothing_certain:
            return outcome
        may_fail = Outcome("may-fail", contenders=outcome.elected + outcome.advancing + outcome.contenders)
        return may_fail if any(greatest > 0 for _, greatest in failures.values()) else outcome


def find_outcome(state: State, number: int, count: Count, time: int) -> Outcome:
    """Returns the outcome of a constituency that has no counting rule."""
    contest = Contest(state, number, count, time)
    return contest.find_status() or contest.decide(contest.apply_seat_rule)


def is_certain_successor(state: State, number: int, count: Count, vacated: int, successor: int, time: int) -> bool:
    outcome = find_outcome(state, number, count, time)
    if outcome.name != "elected":
        return False
    contest = Contest(state, number, count, time)
    worst_case = [
        max(votes - count.excess, 0) if position == successor else votes + count.missing
        for position, votes in enumerate(count.votes, 1)
    ]
    tie_breaks = [contest.registration] if contest.registration else [] if count.uncertain else contest.lots
    return bool(legal.is_successor(state, number, vacated, successor, outcome.elected, worst_case, tie_breaks, time))
