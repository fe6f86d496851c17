"""Reads the parameters of a counting rule."""

import re
from fractions import Fraction
from typing import NamedTuple

from ..rules4 import choices

BASES = {"valid-ballots": choices.VALID_BALLOTS, "all-ballots": choices.ALL_BALLOTS, "electorate": choices.ROLL}
NUMBER = "[0-9]{1,9}"


class UnknownRuleError(Exception):
    """The rule cannot be read, or does not fit the election. The constituency then has totals and no outcome."""


def require(condition: object) -> None:
    if not condition:
        raise UnknownRuleError


class Threshold(NamedTuple):
    """A share that must be reached, or exceeded if it is strict. `base` has the numbers of definition part 6."""

    share: Fraction
    is_strict: bool
    base: int

    def is_met(self, votes: int, total: int) -> bool:
        return votes > self.share * total if self.is_strict else votes >= self.share * total


def read_number(text: str) -> int:
    require(re.fullmatch(NUMBER, text))
    return int(text)


def read_fraction(text: str) -> Fraction:
    if re.fullmatch(NUMBER + r"(\.[0-9]{1,4})?%", text):
        fraction = Fraction(text[:-1]) / 100
    else:
        numerator, _, denominator = text.partition("/")
        require(read_number(denominator))
        fraction = Fraction(read_number(numerator), int(denominator))
    require(fraction <= 1)
    return fraction


class Parameters:
    """Hands out each parameter once, so that the unknown ones are left in `unread`."""

    def __init__(self, values: dict[str, str], has_electorate: bool) -> None:
        self.unread = dict(values)
        self.has_electorate = has_electorate

    def __contains__(self, name: str) -> bool:
        return name in self.unread

    def take(self, name: str, default: str = "") -> str:
        return self.unread.pop(name, default)

    def take_choice(self, name: str, *options: str, default: str = "") -> str:
        value = self.take(name, default)
        require(value in options)
        return value

    def take_base(self, name: str, default: str = "valid-ballots") -> int:
        base = BASES[self.take_choice(name, *BASES, default=default)]
        require(base != choices.ROLL or self.has_electorate)
        return base

    def take_threshold(self, name: str, default: str = "", base: str = "valid-ballots") -> Threshold:
        text = self.take(name, default)
        sign = next(sign for sign in (">=", ">", "") if text.startswith(sign))
        is_strict = sign == ">" if sign else name == "majority"
        return Threshold(read_fraction(text.removeprefix(sign)), is_strict, self.take_base(f"{name}-base", base))
