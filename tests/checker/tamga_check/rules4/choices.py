"""Definition part 6: legal choices and limits."""

from collections.abc import Iterable, Sequence
from itertools import pairwise
from typing import Any, NamedTuple

NOBODY, OTHER_CONSTITUENCIES, EVERYBODY = 1, 2, 3
VALID_BALLOTS, ALL_BALLOTS, LINE, ROLL, IDENTIFIED = 1, 2, 3, 4, 5
# The second value of each choice between two. The first is always the default.
JOINED = OWN_STATION = FAILS_IF_AHEAD = STRUCK_VOTES_COUNT = BY_REGISTRATION = NO_VOTE = 2
SECOND_ROUND = MAJORITY = NOT_ON_BALLOT = 2
# Indices into `Choices.deadlines`.
RESULT, COMPLAINT_FILING, COMPLAINT_DECISION = 0, 2, 3
DURATION_MS_MAX = 366 * 86_400_000


def ascends(values: Iterable[Any]) -> bool:
    """Whether the values are strictly ascending."""
    return all(first < second for first, second in pairwise(values))


class Choices(NamedTuple):
    """The fields in their order on the wire, with their defaults."""

    visitors: int = OTHER_CONSTITUENCIES
    visitor_counts: int = 1
    embargo: int = 1
    majority_base: tuple[int, str] = (ALL_BALLOTS, "")
    share_base: tuple[int, str] = (VALID_BALLOTS, "")
    turnout_base: tuple[int, str] = (IDENTIFIED, "")
    against_all: int = 1
    cancelled: Sequence[int] = (0, 0, 1)
    ties: int = 1
    registration_order: Sequence[list[int]] = ()
    one_sex: int = 1
    round: int = 1
    second_round: Sequence[int] = (2, 1, 1)
    deadlines: Sequence[int] = (0, 0, 0, 0)
    tolerance: int = 2
    grace_ms: int = 7_200_000
    sources: Sequence[tuple[int, str, str, int]] = ()

    @property
    def bases(self) -> list[tuple[int, str]]:
        return [self.majority_base, self.share_base, self.turnout_base]

    def is_valid(self) -> bool:
        """The checks on arrival."""
        numerator, denominator, struck = self.cancelled
        places, rule, against_all = self.second_round
        binary = [self.visitor_counts, self.embargo, self.against_all, self.ties, self.one_sex, self.round]
        return (
            NOBODY <= self.visitors <= EVERYBODY
            and all(value in (1, 2) for value in [*binary, struck, rule, against_all])
            and all(1 <= kind <= 5 and (kind == LINE or not code) for kind, code in self.bases)
            and IDENTIFIED not in (self.majority_base[0], self.share_base[0])
            and self.turnout_base[0] != ROLL
            and (list(self.cancelled) == [0, 0, 1] or 0 < numerator < denominator)
            and 2 <= places <= 62
            and max(*self.deadlines, self.grace_ms) <= DURATION_MS_MAX
            and self.tolerance <= 65_535
            and ascends(source[0] for source in self.sources)
            and all(is_valid_source(*source) for source in self.sources)
        )


def is_valid_source(choice: int, article: str, source: str, confirmed: int) -> bool:
    return 1 <= choice <= 12 and confirmed <= 1 and max(len(article.encode()), len(source.encode())) <= 400
