"""The exceptions raised when a receipt or a copy fails verification."""

from collections.abc import Iterable
from typing import NamedTuple

FINDINGS_SHOWN_MAX = 5


class Finding(NamedTuple):
    """A problem found by an audit. FORMAT.md §17 defines the numbers. A damaged tile or history has none."""

    number: int | None
    entry: int | None
    text: str

    def __str__(self) -> str:
        number = "" if self.number is None else f" {self.number}"
        location = "" if self.entry is None else f" at entry {self.entry}"
        return f"finding{number}{location}: {self.text}"


class VerificationError(Exception):
    """The base class of all verification failures."""

    # Whether the data is proven false. Otherwise it is missing, damaged or short of signatures, and accuses nobody.
    is_refuted: bool

    def __init__(self, message: object, is_refuted: bool = False) -> None:
        super().__init__(message)
        self.is_refuted = is_refuted


class WrongElectionError(VerificationError):
    """The genesis record in a receipt or a copy does not match the pinned digest."""


class ReceiptError(VerificationError):
    """A file does not prove that its entry is in the ledger."""


class AuditError(VerificationError):
    """A copy failed its audit. `findings` lists the problems in entry order."""

    def __init__(self, findings: Iterable[Finding], is_refuted: bool = False) -> None:
        self.findings = tuple(findings)
        super().__init__(self.findings, is_refuted)

    def __str__(self) -> str:
        lines = [str(finding) for finding in self.findings[:FINDINGS_SHOWN_MAX]]
        if len(self.findings) > FINDINGS_SHOWN_MAX:
            lines.append(f"and {len(self.findings) - FINDINGS_SHOWN_MAX} more")
        return "the copy failed its audit: " + "; ".join(lines)
