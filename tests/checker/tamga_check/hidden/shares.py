"""The holders' shares, their complaints and their sums. Holders are numbered from 1."""

from collections.abc import Iterable
from math import prod
from typing import NamedTuple

from cryptography.exceptions import InvalidTag
from cryptography.hazmat.primitives.ciphers.aead import ChaCha20Poly1305

from .. import Fault
from ..crypto import b3
from . import group
from .cells import ProvenCells
from .context import Context, UnitId
from .group import ORDER, require
from .keys import verify_key_proof


class Complaint(NamedTuple):
    ciphertext: bytes
    shared_key: bytes
    proof: bytes


def ciphertext_matches(proof: ProvenCells, holder: int, ciphertext: bytes) -> bool:
    digest: bytes = b3("tamga 2025 share ciphertext v1", ciphertext)
    return len(ciphertext) == proof.ciphertext_length and digest == proof.ciphertext_digests[holder - 1]


def body_matches(proof: ProvenCells, body: bytes) -> bool:
    """Whether a confidential body consists of exactly the ciphertexts that the proof names."""
    if len(body) != proof.ciphertext_length * len(proof.ciphertext_digests):
        return False
    ciphertexts = group.split(body, proof.ciphertext_length)
    return all(ciphertext_matches(proof, holder, ciphertext) for holder, ciphertext in enumerate(ciphertexts, 1))


def decrypt_shares(
    proof: ProvenCells, context: Context, unit: UnitId, holder: int, ciphertext: bytes, shared_key: bytes
) -> list[bytes] | None:
    """Returns the holder's share of each cell, or None if decryption fails."""
    place = unit[0].to_bytes(4, "big") + unit[1].to_bytes(4, "big")
    material = context.election + context.holders_id + place + bytes([holder]) + proof.ephemeral_key + shared_key
    try:
        plaintext = ChaCha20Poly1305(b3("tamga 2025 share key v1", material)).decrypt(bytes(12), ciphertext, None)
    except InvalidTag:
        return None
    shares = []
    for cell in proof.cells:
        length = 32 * (cell.positions + 1)
        shares.append(plaintext[:length])
        plaintext = plaintext[length:]
    return shares


def is_good_share(share: bytes, holder: int, positions: int, sharing: bytes) -> bool:
    """Whether a share, or a sum of shares, lies on the polynomials that `sharing` commits to."""
    if len(share) != 32 * (positions + 1):
        return False
    try:
        *counts, blinding = group.decode_scalars(share, "BadShare")
        coefficients = group.decode_points(sharing, "BadShare")
    except Fault:
        return False
    expected = [(-(holder**degree), point) for degree, point in enumerate(coefficients)]
    return group.sums_to_identity(group.commitment_terms(counts, blinding) + expected)


def verify_complaint(
    proof: ProvenCells, context: Context, unit: UnitId, record_id: bytes, holder: int, complaint: Complaint
) -> None:
    """Returns if the complaint is upheld."""
    require(ciphertext_matches(proof, holder, complaint.ciphertext), "CiphertextMismatch")
    transcript = context.start_unit_transcript("tamga share complaint v1", unit)
    transcript.append("record", record_id)
    transcript.append_number("holder", holder)
    verify_key_proof(transcript, context.keys[holder - 1], complaint.proof, (proof.ephemeral_key, complaint.shared_key))
    shares = decrypt_shares(proof, context, unit, holder, complaint.ciphertext, complaint.shared_key)
    if shares is not None:
        good = (is_good_share(share, holder, cell.positions, cell.sharing) for share, cell in zip(shares, proof.cells))
        require(not all(good), "FalseComplaint")


def add_sharings(sharings: Iterable[bytes]) -> bytes:
    columns = zip(*(group.decode_points(sharing, "BadShare") for sharing in sharings), strict=True)
    return b"".join(group.encode(group.add_all(column)) for column in columns)


def open_total(sums: dict[int, bytes], sharing: bytes) -> tuple[list[int], int]:
    """Interpolates the counts and the blinding factor from the valid sums of `t` holders, keyed by holder."""
    weights = [prod(other * pow(other - holder, -1, ORDER) for other in sums if other != holder) for holder in sums]
    columns = zip(*(group.decode_scalars(summed, "BadShare") for summed in sums.values()), strict=True)
    *counts, blinding = (sum(weight * value for weight, value in zip(weights, column)) % ORDER for column in columns)
    commitment = group.encode(group.combine(group.commitment_terms(counts, blinding)))
    require(commitment == sharing[:32] and max(counts) <= 1 << 32, "BadShare")
    return counts, blinding
