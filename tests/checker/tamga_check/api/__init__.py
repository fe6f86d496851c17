"""Verifies Tamga receipts and ledgers, and loads verified results. The guide is docs/guides/python.md.

    election = Election(genesis_digest)
    receipt = election.verify_receipt("receipt.tamga")
    rows = election.audit("copy").results()

This is the stable interface. The other modules of `tamga_check` are internal.
"""

from .election import AuditedLedger, Election, Receipt
from .errors import AuditError, Finding, ReceiptError, VerificationError, WrongElectionError
from .places import LineRow, StationRow, TerritoryResultRow, TerritoryRow, TurnoutRow
from .rows import ConstituencyRow, ResultRow, UnitRow, UnitStatusRow

__all__ = [
    "AuditError",
    "AuditedLedger",
    "ConstituencyRow",
    "Election",
    "Finding",
    "LineRow",
    "Receipt",
    "ReceiptError",
    "ResultRow",
    "StationRow",
    "TerritoryResultRow",
    "TerritoryRow",
    "TurnoutRow",
    "UnitRow",
    "UnitStatusRow",
    "VerificationError",
    "WrongElectionError",
]
