"""Admission of a CellProof's confidential body (docs/reference/remote-totals.md, "Class S")."""

from typing import Any

from . import Fault, cbor, shapes
from .hidden.cells import ProvenCells
from .hidden.shares import body_matches

CELL_PROOF = 26
SUBMISSION_MAX = 256_096
BODY_MAX = 196_608


def is_cell_proof(submission: bytes) -> bool:
    """Whether a submission has kind 26, and so the higher size limit."""
    if len(submission) > SUBMISSION_MAX:
        return False
    try:
        parts = cbor.decode(submission)
        header = cbor.decode(parts[0][0]) if shapes.SUBMISSION(parts) else []
    except Fault:
        return False
    return bool(shapes.RECORD(header) and header[2] == CELL_PROOF)


def check_body(public_body: list[Any], confidential: bytes) -> None:
    if len(confidential) > BODY_MAX or not body_matches(ProvenCells.from_cbor(public_body[3]), confidential):
        raise Fault("confidential-digest")
