"""Proofs that a holder knows the secret of its encryption key."""

from . import group
from .context import Context
from .merlin import Transcript

INVALID = "KeyProof"


def verify_key_proof(transcript: Transcript, key: bytes, proof: bytes, *more: tuple[bytes, bytes]) -> None:
    """Verifies that one secret maps B to `key`, and the base of each further pair to its image."""
    group.require(len(proof) == 64, INVALID)
    challenge, response = group.decode_scalars(proof, INVALID)
    pairs = [(group.encode(group.value_base()), key), *more]
    for base, image in pairs:
        transcript.append("base", base)
        transcript.append("image", image)
    for base, image in pairs:
        terms = [(response, group.decode_point(base, INVALID)), (-challenge, group.decode_key(image, INVALID))]
        transcript.append("R", group.encode(group.combine(terms)))
    group.require(transcript.challenge("c") == challenge, INVALID)


def verify_possession(election: bytes, owner: bytes, key: bytes, proof: bytes) -> None:
    transcript = Transcript("tamga holder key v1")
    transcript.append("election", election)
    transcript.append("owner", owner)
    verify_key_proof(transcript, key, proof)


def verify_key_test(context: Context, holder: int, proof: bytes) -> None:
    transcript = context.start_transcript("tamga key test v1")
    transcript.append_number("holder", holder)
    verify_key_proof(transcript, context.keys[holder - 1], proof)
