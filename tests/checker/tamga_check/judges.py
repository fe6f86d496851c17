"""Chooses the judge for a ledger's rules version."""

from . import Fault, shapes
from .record import Entry, shaped
from .rules import Judge, unseen
from .rules4 import Judge4, stubs
from .statements import Auditor


def new_judge(first_entry: bytes) -> Judge:
    """Returns an empty state for the rules version that a ledger's first entry names."""
    try:
        signed = Entry(first_entry).signed
        header = shaped(signed[0] if signed else b"", shapes.RECORD, "not-canonical")
        version = shaped(header[11], shapes.BODIES[1], "body-invalid")[4]
    except Fault:
        # The replay reports what is wrong with this entry.
        return Judge()
    return Auditor() if version in (4, 5, 6) else Judge()


def stub_is_possible(state: Judge, entry: Entry) -> bool:
    """Whether the ledger's rules can give this stub as the next entry."""
    return stubs.is_possible(state, entry) if isinstance(state, Judge4) else unseen.stub_is_possible(state, entry)
