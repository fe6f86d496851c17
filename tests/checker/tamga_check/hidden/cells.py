"""The proof that hidden cells hold valid counts."""

from dataclasses import dataclass
from functools import lru_cache
from itertools import pairwise
from typing import Any, NamedTuple

from . import group
from .context import Context, UnitId
from .group import Point, require
from .merlin import Transcript
from .ranges import Chunk, compute_powers, cut_chunks, verify_range

CELLS_MAX = 48
BALLOTS_MAX = 65_535
POSITIONS_MAX = 64
TOTAL_POSITIONS_MAX = 768
TAG_LENGTH = 16


class ProvenCell(NamedTuple):
    constituency: int
    ballots: int
    commitment: bytes
    value_commitments: bytes
    share_commitments: bytes

    @property
    def positions(self) -> int:
        return len(self.value_commitments) // 32 + 1

    @property
    def sharing(self) -> bytes:
        return self.commitment + self.share_commitments

    def decode_values(self) -> list[Point]:
        """Returns all value commitments, including the derived last one."""
        stated = group.decode_points(self.value_commitments, "Malformed value_commitments")
        return [*stated, group.combine([(self.ballots, group.value_base()), (-1, group.add_all(stated))])]


@dataclass(frozen=True)
class ProvenCells:
    cells: tuple[ProvenCell, ...]
    ephemeral_key: bytes
    range_proofs: tuple[bytes, ...]
    link_proof: bytes
    ciphertext_digests: tuple[bytes, ...]

    @classmethod
    def from_cbor(cls, value: list[Any]) -> ProvenCells:
        cells, ephemeral_key, range_proofs, link_proof, digests = value
        own = tuple(ProvenCell(*cell) for cell in cells)
        return cls(own, ephemeral_key, tuple(range_proofs), link_proof, tuple(digests))

    @property
    def ciphertext_length(self) -> int:
        return 32 * sum(cell.positions + 1 for cell in self.cells) + TAG_LENGTH


def check_shape(proof: ProvenCells, context: Context) -> None:
    """Steps 1 to 7 of the verification."""
    cells = proof.cells
    ascending = all(first.constituency < second.constituency for first, second in pairwise(cells))
    require(1 <= len(cells) <= CELLS_MAX and ascending, "Malformed cells")
    for cell in cells:
        require(1 <= cell.ballots <= BALLOTS_MAX, "Malformed ballots")
        whole = len(cell.value_commitments) % 32 == 0
        require(whole and cell.positions <= POSITIONS_MAX, "Malformed value_commitments")
        require(len(cell.share_commitments) == 32 * (context.threshold - 1), "Malformed share_commitments")
    require(sum(cell.positions for cell in cells) <= TOTAL_POSITIONS_MAX, "Malformed cells")
    chunks = cut_chunks([(cell.ballots, [group.IDENTITY] * cell.positions) for cell in cells])
    lengths = [chunk.proof_length for chunk in chunks]
    require(list(map(len, proof.range_proofs)) == lengths, "Malformed range_proofs")
    widest = max(cell.positions for cell in cells)
    require(len(proof.link_proof) == 32 * (2 * widest + 3), "Malformed link_proof")
    require(len(proof.ciphertext_digests) == len(context.keys), "Malformed ciphertext_digests")


def build_statement(proof: ProvenCells, context: Context, unit: UnitId) -> Transcript:
    transcript = context.start_unit_transcript("tamga cell proof v1", unit)
    transcript.append_number("cells", len(proof.cells))
    for cell in proof.cells:
        transcript.append_number("constituency", cell.constituency)
        transcript.append_number("positions", cell.positions)
        transcript.append_number("ballots", cell.ballots)
        transcript.append("C", cell.commitment)
        transcript.append("V", cell.value_commitments)
        transcript.append("A", cell.share_commitments)
    transcript.append("E", proof.ephemeral_key)
    for digest in proof.ciphertext_digests:
        transcript.append("ciphertext", digest)
    return transcript


def list_chunks(proof: ProvenCells) -> list[Chunk]:
    return cut_chunks([(cell.ballots, cell.decode_values()) for cell in proof.cells])


# Copies with planted errors repeat the same proofs, so successes are cached.
@lru_cache(maxsize=256)
def verify_cells(proof: ProvenCells, context: Context, unit: UnitId) -> None:
    check_shape(proof, context)
    chunks = list_chunks(proof)
    for cell in proof.cells:
        group.decode_points(cell.share_commitments, "Malformed share_commitments")
    statement = build_statement(proof, context, unit)
    verify_link(proof, statement)
    for index, (chunk, range_proof) in enumerate(zip(chunks, proof.range_proofs)):
        verify_range(statement, index, chunk, range_proof)


def start_link(statement: Transcript) -> tuple[Transcript, int]:
    """Returns the link proof's transcript and its first challenge, rho."""
    transcript = statement.copy()
    transcript.append("proof", b"link")
    return transcript, transcript.challenge("rho")


def verify_link(proof: ProvenCells, statement: Transcript) -> None:
    """Steps 10 to 12 of the verification. Single letters are those of the specification."""
    ephemeral_key = group.decode_key(proof.ephemeral_key, "Malformed ephemeral_key")
    c, *responses, z, f = group.decode_scalars(proof.link_proof, "Malformed link_proof")
    w = responses[: len(responses) // 2]
    u = responses[len(responses) // 2 :]
    transcript, rho = start_link(statement)
    weights = [-c * power for power in compute_powers(rho, len(proof.cells))]
    commitments = [group.decode_point(cell.commitment, "Malformed cells") for cell in proof.cells]
    transcript.append("RC", group.encode(group.combine([*group.commitment_terms(w, z), *zip(weights, commitments)])))
    values = [cell.decode_values() for cell in proof.cells]
    for i in range(len(w)):
        terms = [(w[i], group.value_base()), (u[i], group.blinding_base())]
        terms += [(weight, own[i]) for weight, own in zip(weights, values) if i < len(own)]
        transcript.append("RV", group.encode(group.combine(terms)))
    transcript.append("RE", group.encode(group.combine([(f, group.value_base()), (-c, ephemeral_key)])))
    require(transcript.challenge("c") == c, "LinkProof")
