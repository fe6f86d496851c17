"""The verdicts of rules version 4. Whatever these modules do not override is judged as under version 3 (`rules/`).

| module | page under docs/reference |
|---|---|
| `state`, `judge` | what version 4 adds to the state, and which function judges each kind |
| `choices`, `definition`, `keys`, `tables`, `acts` | RULES.md §5, §6, §11b, §14 |
| `units`, `capacity`, `protocols`, `seals`, `stubs`, `acts` | RULES.md §1 to §3a, §8 to §11d, §13, §14 |
| `holders`, `proofs`, `sets`, `releases` | remote-totals.md |
| `paper_records`, `paper_state` | RULES.md §14a |
| `results`, `outcomes` | certain-results.md |
"""

from .. import Fault, shapes
from ..record import Entry, shaped
from ..rules import Judge, unseen
from . import stubs
from .judge import Judge4

__all__ = ["Judge4", "new_judge", "stub_is_possible"]


def new_judge(first_entry: bytes) -> Judge:
    """Returns an empty state for the rules version that a ledger's first entry names."""
    try:
        signed = Entry(first_entry).signed
        header = shaped(signed[0] if signed else b"", shapes.RECORD, "not-canonical")
        version = shaped(header[11], shapes.BODIES[1], "body-invalid")[4]
    except Fault:
        # The replay reports what is wrong with this entry.
        return Judge()
    return Judge4() if version == 4 else Judge()


def stub_is_possible(state: Judge, entry: Entry) -> bool:
    """Whether the ledger's rules can give this stub as the next entry."""
    return stubs.is_possible(state, entry) if isinstance(state, Judge4) else unseen.stub_is_possible(state, entry)
