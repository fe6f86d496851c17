"""Divides seats between lists, which are given by their ballot positions."""

from collections import Counter
from fractions import Fraction

# Each list's seats, and the lists that tie for the seats which are still open.
Apportionment = tuple[Counter[int], list[int]]


def award(claims: list[tuple[Fraction, int]], seats: int, orders: list[list[int]]) -> Apportionment:
    """Gives a seat to each of the strongest claims. The last of `orders` that has all the tied lists breaks a tie."""
    if len(claims) <= seats:
        return Counter(position for _, position in claims), []
    best_loser = sorted((strength for strength, _ in claims), reverse=True)[seats]
    winners = [position for strength, position in claims if strength > best_loser]
    tied = sorted(position for strength, position in claims if strength == best_loser and len(winners) < seats)
    order = next((order for order in reversed(orders) if set(tied) <= set(order)), None)
    if order is None:
        return Counter(winners), tied
    return Counter((winners + sorted(tied, key=order.index))[:seats]), []


def apply_dhondt(votes: dict[int, int], seats: int, cap: int, orders: list[list[int]]) -> Apportionment:
    divisors = range(1, min(cap, seats) + 1)
    return award([(Fraction(votes[one], divisor), one) for one in votes for divisor in divisors], seats, orders)


def list_quota_rounds(votes: dict[int, int], seats: int, cap: int, orders: list[list[int]]) -> list[Apportionment]:
    """Returns each division by largest remainder. Lists above the cap keep the cap, and leave the next one."""
    quotas = {position: Fraction(seats * count, sum(votes.values())) for position, count in votes.items()}
    won = Counter({position: int(quota) for position, quota in quotas.items()})
    extra, tied = award([(quota % 1, position) for position, quota in quotas.items()], seats - won.total(), orders)
    won += extra
    others = {position: count for position, count in votes.items() if won[position] <= cap}
    if others == votes:
        return [(won, tied)]
    return [(won, tied), *list_quota_rounds(others, seats - cap * (len(votes) - len(others)), cap, orders)]


def apply_largest_remainder(votes: dict[int, int], seats: int, cap: int, orders: list[list[int]]) -> Apportionment:
    *earlier, (won, tied) = list_quota_rounds(votes, seats, cap, orders)
    return won + Counter({one: cap for above, _ in earlier for one in above if above[one] > cap}), tied
