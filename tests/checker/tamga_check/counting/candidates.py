"""The rules that elect candidates: plurality, majority and reserved seats."""

import math
from collections.abc import Callable

from ..rules4.outcomes import Contest, Outcome
from .parameters import Parameters, read_fraction, read_number, require

Rule = Callable[[], Outcome]


def read_plurality(_parameters: Parameters, contest: Contest) -> Rule:
    return lambda: contest.allocate(contest.seats, contest.sex_limits)


def read_majority(parameters: Parameters, contest: Contest) -> Rule:
    base = parameters.take_base("base")
    advancing = read_number(parameters.take("advancing", "2"))
    require(contest.seats == 1 and (advancing == 0 or 2 <= advancing <= 62) and not parameters.unread)
    contest.base_kind = base
    return lambda: contest.apply_majority(advancing)


def read_reserved_seats(parameters: Parameters, contest: Contest) -> Rule:
    women = parameters.take("women")
    reserved = read_number(women) if women.isdigit() else math.floor(read_fraction(women) * contest.seats)
    require(contest.state.has_sex and reserved <= contest.seats)
    if parameters.take_choice("unfilled", "open", "vacant", default="open") == "open":
        reserved = min(reserved, sum(contest.sex[runner] for runner in contest.runners))
    men_max, women_max = contest.sex_limits
    return lambda: contest.allocate(contest.seats, (min(men_max, contest.seats - reserved), women_max))
