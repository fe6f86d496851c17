"""A pinned election, and the receipts and ledgers that were verified against it."""

import re
from dataclasses import dataclass, field
from datetime import UTC, datetime, timedelta
from os import PathLike
from pathlib import Path
from typing import Any, Literal

from .. import Fault, shapes
from ..audit import Ends, audit, is_forged_genesis
from ..counting import Results
from ..damage import Contradiction, looks_zero_filled, refutes
from ..history import Trust, prove, read_receipt
from ..paper_audit import compute_status
from ..record import Entry, shaped
from ..rules import Judge
from ..rules.sealing import RESULTS
from ..rules4.state import State
from ..statements import Auditor
from . import places, rows
from .errors import AuditError, Finding, ReceiptError, WrongElectionError

FilePath = str | PathLike[str]
Verdict = Literal["accepted", "flagged", "rejected"]

VERDICTS: tuple[Verdict, ...] = ("accepted", "flagged", "rejected")


@dataclass(frozen=True)
class Receipt:
    """Proof that a record is in the ledger. The record may have been rejected, so check `verdict` too."""

    entry: int
    record_id: str
    verdict: Verdict
    # The rejection code, or 0.
    code: int
    # Each flag's code and detail.
    flags: tuple[tuple[int, int], ...]
    time: datetime
    checkpoint_size: int
    cosigners: tuple[str, ...]


@dataclass(frozen=True)
class AuditedLedger:
    """A copy that passed its audit. Only `Election.audit` creates one.

    All rows come from the state that the audit computed. The files are not read again.
    """

    entries: int
    cosigners: tuple[str, ...]
    rules_version: int
    # The time of the last entry.
    time: datetime
    results_sealed: bool
    # Identifications whose verdicts could not be fully recomputed, because the copy lacks confidential bodies.
    unchecked_verdicts: int
    _state: Judge = field(repr=False, compare=False)

    @property
    def is_unofficial(self) -> bool:
        """Whether this is a parallel count. Its protocols are observers' copies, and "elected" only means "leads"."""
        return isinstance(self._state, State) and self._state.is_unofficial

    @property
    def is_protocols_only(self) -> bool:
        """Whether this is a ledger of protocols. It proves what the commission published, and not who voted."""
        return isinstance(self._state, State) and self._state.is_protocols_only

    @property
    def revision(self) -> int:
        """The revision of the method that computed the results."""
        state = self._state
        return Results(state, state.time).find_revision() if isinstance(state, State) and state.rules >= 6 else 1

    @property
    def unconfirmed_outcomes(self) -> tuple[int, ...]:
        """The entry numbers of acts that the calculation does not confirm, but that accuse nobody."""
        statements = self._state.list_statements() if isinstance(self._state, Auditor) else []
        return tuple(statement.leaf for statement in statements if statement.status == "unconfirmed")

    def results(self) -> list[rows.ResultRow]:
        """Returns a row for each candidate, for "against all" and for invalid ballots, in each constituency."""
        return rows.list_results(self._state)

    def constituencies(self) -> list[rows.ConstituencyRow]:
        """Returns a row for each constituency, with its outcome."""
        return rows.list_constituencies(self._state)

    def unit_results(self) -> list[rows.UnitRow]:
        """Returns the published hand counts that are part of the results, by unit and ballot position."""
        return rows.list_unit_results(self._state)

    def unit_statuses(self) -> list[rows.UnitStatusRow] | None:
        """Returns whether each unit's accounts agree with its protocol, or None before rules version 4."""
        return rows.list_unit_statuses(self._state) if isinstance(self._state, State) else None

    def turnout(self) -> list[places.TurnoutRow]:
        """Returns the voters admitted up to each official hour that has passed, and a row `final` with all so far."""
        return places.list_turnout(self._state)

    def stations(self) -> list[places.StationRow]:
        """Returns a row for each station, with its territory, its roll and the voters whom it admitted."""
        return places.list_stations(self._state)

    def territories(self) -> list[places.TerritoryRow]:
        """Returns a row for each region and district, with its turnout."""
        return places.list_territories(self._state)

    def territory_results(self) -> list[places.TerritoryResultRow]:
        """Returns the published hand counts, by territory and ballot position."""
        return places.list_territory_results(self._state)

    def protocol_lines(self) -> list[places.LineRow]:
        """Returns the form's lines in each hand protocol that is part of the results."""
        return places.list_protocol_lines(self._state)

    def paper_audit(self) -> dict[str, Any] | None:
        """Returns the paper audit's sample, discrepancies and risk, or None if none is planned.

        The result has the form of `paper_audit` in the output of `tamga audit --json`.
        """
        return compute_status(self._state) if isinstance(self._state, State) else None


class Election:
    """An election, pinned by its genesis digest. Everything else is verified against this digest."""

    def __init__(self, genesis_digest: str) -> None:
        """Takes 64 hexadecimal digits, with or without spaces. Raises `ValueError` for any other text."""
        digits = "".join(genesis_digest.split())
        if not re.fullmatch("[0-9a-fA-F]{64}", digits):
            raise ValueError(f"a genesis digest has 64 hexadecimal digits, but got {genesis_digest!r}")
        self._digest = bytes.fromhex(digits)

    def __repr__(self) -> str:
        return f"Election({self.genesis_digest!r})"

    @property
    def genesis_digest(self) -> str:
        """The digest in lower case, without spaces."""
        return self._digest.hex()

    def verify_receipt(self, receipt: bytes | FilePath) -> Receipt:
        """Verifies a file written by `tamga prove`, given as a path or as its bytes.

        Raises `WrongElectionError` or `ReceiptError` if it fails, and `OSError` if it cannot be read.
        """
        data = receipt if isinstance(receipt, bytes) else Path(receipt).read_bytes()
        try:
            version, genesis, proof, *history = shaped(data, shapes.BUNDLE, "bundle")
        except Fault:
            raise ReceiptError("this is not a receipt written by `tamga prove`, or it is damaged") from None
        try:
            trust = Trust(genesis, self._digest)
        except Fault:
            raise self._wrong_election("receipt", genesis) from None
        try:
            if version == 2:
                trust.follow(history[0])
            return _verify_inclusion(trust, proof)
        except Fault as fault:
            is_refuted = isinstance(fault, Contradiction) and not looks_zero_filled(data)
            raise ReceiptError(f"the receipt failed verification: {_describe(fault)}", is_refuted) from None

    def audit(self, folder: FilePath) -> AuditedLedger:
        """Audits a copy written by `tamga download`, checking every signature, hash and verdict.

        Raises `WrongElectionError` or `AuditError` if it fails. Raises `OSError` if a file cannot be read, or if the
        folder has no `genesis` or `checkpoint` file.
        """
        genesis = (Path(folder) / "genesis").read_bytes()
        try:
            Trust(genesis, self._digest)
        except Fault:
            raise self._wrong_election("copy", genesis) from None
        try:
            report = audit(folder, self._digest)
        except Ends as end:
            raise AuditError([Finding(*end.finding)], end.is_refuted) from None
        except Fault as fault:
            raise AuditError([Finding(None, None, _describe(fault))]) from None
        if report.findings:
            raise AuditError((Finding(*finding) for finding in report.findings), refutes(report.findings))
        state: Judge = report.state
        return AuditedLedger(
            entries=report.entries,
            cosigners=tuple(report.organisations),
            rules_version=state.rules,
            time=_to_datetime(state.time),
            results_sealed=RESULTS in state.seals,
            unchecked_verdicts=report.withheld,
            _state=state,
        )

    def _wrong_election(self, what: str, genesis: bytes) -> WrongElectionError:
        return WrongElectionError(
            f"the {what} does not match the genesis digest {self.genesis_digest}: the digest is mistyped, "
            f"the {what} belongs to another election, or its genesis record is damaged",
            is_forged_genesis(genesis, self._digest),
        )


def _verify_inclusion(trust: Trust, proof: bytes) -> Receipt:
    number, entry_bytes, paths, note = read_receipt(proof)
    checkpoint, cosigners = trust.verify(note)
    prove(number, entry_bytes, paths, checkpoint)
    entry = Entry(entry_bytes)
    return Receipt(
        entry=number,
        record_id=entry.record_id.hex(),
        verdict=VERDICTS[entry.verdict],
        code=entry.code,
        flags=tuple((code, detail) for code, detail in entry.flags),
        time=_to_datetime(entry.time),
        checkpoint_size=checkpoint.size,
        cosigners=tuple(cosigners),
    )


def _describe(fault: Fault) -> str:
    return ": ".join(map(str, fault.args))


def _to_datetime(time_ms: int) -> datetime:
    return datetime.fromtimestamp(0, UTC) + timedelta(milliseconds=time_ms)
