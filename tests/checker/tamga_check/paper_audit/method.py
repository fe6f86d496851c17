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


@dataclass(frozen=True)
class StoppingRule:
    """The part of a plan that ends its sample. Without a stake, the test is Kaplan-Markov's."""

    limit_ppm: int
    stake_ppm: int | None = None
    fixed_draws: int = 0


def update_risk(risk: int, total: int, threshold: int, weight: int, error: int, stake_ppm: int | None) -> int:
    """Returns the risk after one draw. A risk above RISK_MAX is hopeless, and stays so."""
    remainder = max(total - threshold, 0)
    if risk > RISK_MAX:
        return risk
    if stake_ppm is None:
        clean = divide_up(risk * remainder, total)
        return divide_up(clean * weight, weight - error) if error < weight else RISK_MAX + 1
    payout = ONE * (weight - error) // weight * total // max(remainder, 1)
    factor = ((MILLION - stake_ppm) * ONE + stake_ppm * payout) // MILLION
    return divide_up(risk * ONE, factor) if factor else RISK_MAX + 1


def count_initial_draws(total: int, rule: StoppingRule) -> int | None:
    """Returns the fixed size, or else the number of draws that reach the risk limit if no error is found."""
    if not total:
        return None
    if rule.fixed_draws:
        return rule.fixed_draws
    risk = ONE
    for draws in range(1, DRAWS_MAX + 1):
        risk = update_risk(risk, total, ONE, 1, 0, rule.stake_ppm)
        if to_ppm(risk) <= rule.limit_ppm:
            return draws
    return None


@dataclass
class Sample:
    """The index of the batch of each draw, and whether the draws can reach the limit.

    `counted` is the length of the run of counted draws at the start, and `risk_ppm` the risk after it.
    """

    draws: list[int] = field(default_factory=list)
    counted: int = 0
    risk_ppm: int = MILLION
    is_sufficient: bool = False


def draw_sample(
    tickets: Iterator[int], weights: list[int], errors: dict[int, int], threshold: int, rule: StoppingRule
) -> Sample:
    """Draws until the risk limit is reached. `errors` has the counted batches, and the others are assumed correct."""
    sample = Sample()
    total = sum(weights)
    initial = count_initial_draws(total, rule)
    if initial is None:
        return sample
    cumulative = list(accumulate(weights))
    risk = ONE
    while len(sample.draws) < DRAWS_MAX:
        index = bisect_right(cumulative, next(tickets))
        risk = update_risk(risk, total, threshold, weights[index], errors.get(index, 0), rule.stake_ppm)
        if sample.counted == len(sample.draws) and index in errors:
            sample.counted += 1
            sample.risk_ppm = to_ppm(risk)
        sample.draws.append(index)
        sample.is_sufficient = to_ppm(risk) <= rule.limit_ppm
        if len(sample.draws) >= initial and (sample.is_sufficient or risk > RISK_MAX or threshold == 0):
            break
    return sample
