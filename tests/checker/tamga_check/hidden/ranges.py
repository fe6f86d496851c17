"""Bulletproofs+ range proofs. Single letters are those of the specification."""

from dataclasses import dataclass
from functools import cache
from hashlib import shake_256

from .. import ristretto
from . import group
from .group import ORDER, Point, Term, require
from .merlin import Transcript

CHUNK_BITS = 512
INVALID = "RangeProof"


@dataclass(frozen=True)
class Chunk:
    """The value commitments that one range proof covers, including the padding."""

    bits: int
    values: list[Point]

    @property
    def proof_length(self) -> int:
        rounds = (self.bits * len(self.values)).bit_length() - 1
        return 1 + 32 * (6 + 2 * rounds)


@dataclass(frozen=True)
class Challenges:
    y: int
    z: int
    rounds: list[int]
    e: int


def cut_chunks(cells: list[tuple[int, list[Point]]]) -> list[Chunk]:
    """Cuts the cells, each given as its ballots and all its value commitments, into chunks."""
    chunks = []
    for bits in (4, 16):
        values = [value for ballots, own in cells if (ballots < 16) == (bits == 4) for value in own]
        size = CHUNK_BITS // bits
        for start in range(0, len(values), size):
            part = values[start : start + size]
            padded = 1 << (len(part) - 1).bit_length()
            chunks.append(Chunk(bits, part + [group.IDENTITY] * (padded - len(part))))
    return chunks


@cache
def derive_generators(letter: bytes, commitment: int, bits: int) -> list[Point]:
    stream = shake_256(b"GeneratorsChain" + letter + commitment.to_bytes(4, "little")).digest(64 * bits)
    return [ristretto.from_uniform(block) for block in group.split(stream, 64)]


def derive_challenges(statement: Transcript, index: int, chunk: Chunk, proof: bytes) -> Challenges:
    _, a, a1, b1, _, _, *sides = group.split(proof[1:])
    transcript = statement.copy()
    transcript.append("proof", b"range")
    transcript.append_number("index", index)
    transcript.append("dom-sep", b"Bulletproofs+ Range Proof")
    transcript.append("H", group.encode(group.value_base()))
    transcript.append("G", group.encode(group.blinding_base()))
    transcript.append_number("N", chunk.bits)
    transcript.append_number("T", 1)
    transcript.append_number("M", len(chunk.values))
    for value in chunk.values:
        transcript.append("Ci", group.encode(value))
    for _value in chunk.values:
        transcript.append_number("vi - minimum_value", 0)
    transcript.append("A", a)
    y = transcript.challenge("y")
    z = transcript.challenge("z")
    rounds = []
    for left, right in zip(sides[0::2], sides[1::2]):
        transcript.append("L", left)
        transcript.append("R", right)
        rounds.append(transcript.challenge("e"))
    transcript.append("A1", a1)
    transcript.append("B", b1)
    return Challenges(y, z, rounds, transcript.challenge("e"))


def verify_range(statement: Transcript, index: int, chunk: Chunk, proof: bytes) -> None:
    """Verifies one range proof by its own equation, without batching."""
    require(len(proof) == chunk.proof_length and proof[0] == 1, INVALID)
    parts = group.split(proof[1:])
    d1, r1, s1 = group.decode_scalars(parts[0] + parts[4] + parts[5], INVALID)
    a, a1, b1, *sides = (group.decode_key(part, INVALID) for part in parts[1:4] + parts[6:])
    challenges = derive_challenges(statement, index, chunk, proof)
    require(all([challenges.y, challenges.z, challenges.e, *challenges.rounds]), INVALID)
    e = challenges.e
    terms = compute_chunk_terms(chunk, challenges, r1, s1)
    terms += [(d1, group.blinding_base()), (-e * e, a), (-e, a1), (-1, b1)]
    for challenge, left, right in zip(challenges.rounds, sides[0::2], sides[1::2]):
        terms += [(-e * e * challenge**2, left), (-e * e * pow(challenge, -2, ORDER), right)]
    require(group.sums_to_identity(terms), INVALID)


def compute_chunk_terms(chunk: Chunk, challenges: Challenges, r1: int, s1: int) -> list[Term]:
    """The equation's terms in the vector generators, in B and in the chunk's commitments."""
    y = challenges.y
    z = challenges.z
    e = challenges.e
    count = len(chunk.values)
    k = chunk.bits * count
    x = [1]
    for challenge in challenges.rounds:
        factors = (pow(challenge, -1, ORDER), challenge)
        x = [product * factor % ORDER for product in x for factor in factors]
    z_powers = [pow(z, 2 * (m + 1), ORDER) for m in range(count)]
    d = [power << bit for power in z_powers for bit in range(chunk.bits)]
    y_powers = compute_powers(y, k + 2)
    y_inverses = compute_powers(pow(y, -1, ORDER), k)
    g = [point for m in range(count) for point in derive_generators(b"G", m, chunk.bits)]
    h = [point for m in range(count) for point in derive_generators(b"H", m, chunk.bits)]
    terms = [(r1 * e * y_inverses[i] * x[i] + e * e * z, g[i]) for i in range(k)]
    terms += [(s1 * e * x[k - 1 - i] - e * e * (d[i] * y_powers[k - i] + z), h[i]) for i in range(k)]
    offset = y_powers[k + 1] * z * sum(d) + (z * z - z) * sum(y_powers[1 : k + 1])
    terms.append((r1 * y * s1 + e * e * offset, group.value_base()))
    return terms + [(-e * e * y_powers[k + 1] * power, value) for power, value in zip(z_powers, chunk.values)]


def compute_powers(base: int, count: int) -> list[int]:
    powers = [1]
    while len(powers) < count:
        powers.append(powers[-1] * base % ORDER)
    return powers
