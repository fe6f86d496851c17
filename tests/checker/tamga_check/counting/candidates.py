"""The rules that elect candidates: plurality, majority and reserved seats."""

import math
from typing import NamedTuple

from ..rules4.outcomes import Contest, Outcome, SexLimits
from .parameters import Parameters, read_fraction, read_number, require


class Plurality(NamedTuple):
    contest: Contest
    limits: SexLimits

    def decide(self) -> Outcome:
        return self.contest.allocate(self.contest.seats, self.limits)


class Majority(NamedTuple):
    contest: Contest
    advancing: int

    def decide(self) -> Outcome:
        return self.contest.apply_majority(self.advancing)


def read_legal_choices(contest: Contest) -> Plurality | Majority:
    """Returns the rule of a constituency for which the definition names none."""
    return Majority(contest, contest.advancing) if contest.state.majority else Plurality(contest, contest.sex_limits)


def read_plurality(_parameters: Parameters, contest: Contest) -> Plurality:
    return Plurality(contest, contest.sex_limits)


def read_majority(parameters: Parameters, contest: Contest) -> Majority:
    base = parameters.take_base("base")
    advancing = read_number(parameters.take("advancing", "2"))
    require(contest.seats == 1 and (advancing == 0 or 2 <= advancing <= 62) and not parameters.unread)
    contest.base_kind = base
    return Majority(contest, advancing)


def read_reserved_seats(parameters: Parameters, contest: Contest) -> Plurality:
    women = parameters.take("women")
    reserved = read_number(women) if women.isdigit() else math.floor(read_fraction(women) * contest.seats)
    require(contest.state.has_sex and reserved <= contest.seats)
    if parameters.take_choice("unfilled", "open", "vacant", default="open") == "open":
        reserved = min(reserved, sum(contest.sex[runner] for runner in contest.runners))
    men_max, women_max = contest.sex_limits
    return Plurality(contest, (min(men_max, contest.seats - reserved), women_max))
