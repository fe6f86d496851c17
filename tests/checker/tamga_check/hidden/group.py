"""Points, scalars and multi-scalar multiplication on ristretto255."""

from collections.abc import Iterable
from functools import cache, reduce

from .. import Fault, ristretto
from ..crypto import b3

Point = tuple[int, int, int, int]
Term = tuple[int, Point]

ORDER: int = ristretto.ORDER
IDENTITY: Point = ristretto.IDENTITY
IDENTITY_BYTES = bytes(32)


def require(condition: object, outcome: str) -> None:
    if not condition:
        raise Fault(outcome)


def split(data: bytes, width: int = 32) -> list[bytes]:
    return [data[start : start + width] for start in range(0, len(data), width)]


def decode_point(data: bytes, outcome: str) -> Point:
    try:
        point: Point = ristretto.decode(data)
    except Fault:
        raise Fault(outcome) from None
    return point


def decode_points(data: bytes, outcome: str) -> list[Point]:
    return [decode_point(part, outcome) for part in split(data)]


def decode_key(data: bytes, outcome: str) -> Point:
    """Decodes a point that must not be the identity."""
    require(data != IDENTITY_BYTES, outcome)
    return decode_point(data, outcome)


def decode_scalars(data: bytes, outcome: str) -> list[int]:
    scalars = [int.from_bytes(part, "little") for part in split(data)]
    require(len(data) % 32 == 0 and all(scalar < ORDER for scalar in scalars), outcome)
    return scalars


def encode(point: Point) -> bytes:
    data: bytes = ristretto.encode(point)
    return data


def add_all(points: Iterable[Point]) -> Point:
    return reduce(ristretto.add, points, IDENTITY)


@cache
def value_base() -> Point:
    """The generator B."""
    point: Point = ristretto.from_uniform(b3("tamga 2025 commitment generator v1", b"V", 64))
    return point


def blinding_base() -> Point:
    """The generator H."""
    point: Point = ristretto.blinding_generator()
    return point


def commitment_terms(counts: list[int], blinding: int) -> list[Term]:
    """The terms of a commitment to these counts (FORMAT.md §11)."""
    return [(count, ristretto.generator(index)) for index, count in enumerate(counts)] + [(blinding, blinding_base())]


def combine(terms: Iterable[Term]) -> Point:
    """Returns the sum of scalar times point, by Pippenger's bucket method. Scalars may be negative."""
    reduced = [(scalar % ORDER, point) for scalar, point in terms]
    width = max(1, len(reduced).bit_length() - 3)
    bits = max((scalar.bit_length() for scalar, _ in reduced), default=0)
    total = IDENTITY
    for shift in reversed(range(0, bits, width)):
        for _ in range(width):
            total = ristretto.add(total, total)
        buckets: dict[int, Point] = {}
        for scalar, point in reduced:
            if digit := (scalar >> shift) % (1 << width):
                buckets[digit] = ristretto.add(buckets[digit], point) if digit in buckets else point
        # Bucket d is part of d running sums.
        running = IDENTITY
        for digit in range(max(buckets, default=0), 0, -1):
            if digit in buckets:
                running = ristretto.add(running, buckets[digit])
            total = ristretto.add(total, running)
    return total


def sums_to_identity(terms: Iterable[Term]) -> bool:
    return encode(combine(terms)) == IDENTITY_BYTES
