"""The arithmetic of the paper audit (docs/reference/paper-audit.md): weights, the draw and the risk."""

import hashlib
from bisect import bisect_right
from collections.abc import Iterator
from dataclasses import dataclass, field
from itertools import accumulate, count

ONE = 10**12
MILLION = 10**6
DRAWS_MAX = 10_000
RISK_MAX = 1_000 * ONE
TOTAL_WEIGHT_MAX = MILLION * ONE


def divide_up(numerator: int, denominator: int) -> int:
    return -(-numerator // denominator)


def draw_tickets(plan: bytes, constituency: int, dice: str, total: int) -> Iterator[int]:
    prefix = b"tamga 2025 paper audit draw v1" + plan + constituency.to_bytes(4, "big")
    for counter in count():
        value = int.from_bytes(hashlib.sha256(prefix + counter.to_bytes(8, "big") + dice.encode()).digest()[:8], "big")
        if value < 2**64 - 2**64 % total:
            yield value % total


def to_ppm(risk: int) -> int:
    return divide_up(min(risk, ONE), MILLION)


def count_clean_draws(total: int, limit_ppm: int) -> int | None:
    """Returns the number of draws that reach the risk limit if no error is found."""
    risk = ONE
    for draws in range(1, DRAWS_MAX + 1) if total else ():
        risk = divide_up(risk * max(total - ONE, 0), total)
        if to_ppm(risk) <= limit_ppm:
            return draws
    return None


@dataclass
class Sample:
    """The index of the batch of each draw, the risk of the counted draws, and whether the draws can reach the limit."""

    draws: list[int] = field(default_factory=list)
    risk_ppm: int = MILLION
    is_sufficient: bool = False


def draw_sample(
    tickets: Iterator[int], weights: list[int], errors: dict[int, int], threshold: int, limit_ppm: int
) -> Sample:
    """Draws until the risk limit is reached. `errors` has the counted batches, and the others are assumed correct."""
    sample = Sample()
    total = sum(weights)
    initial = count_clean_draws(total, limit_ppm)
    if initial is None:
        return sample
    cumulative = list(accumulate(weights))
    risk = ONE
    is_counted = True
    while len(sample.draws) < DRAWS_MAX and not sample.is_sufficient:
        index = bisect_right(cumulative, next(tickets))
        sample.draws.append(index)
        weight = weights[index]
        error = errors.get(index, 0)
        if risk > RISK_MAX or error == weight:
            risk = RISK_MAX + 1
        else:
            risk = divide_up(divide_up(risk * max(total - threshold, 0), total) * weight, weight - error)
        is_counted = is_counted and index in errors
        if is_counted:
            sample.risk_ppm = to_ppm(risk)
        sample.is_sufficient = to_ppm(risk) <= limit_ppm
        if (risk > RISK_MAX or threshold == 0) and len(sample.draws) >= initial:
            break
    return sample
