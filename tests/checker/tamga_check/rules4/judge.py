"""Chooses the function that judges each kind, and tracks steps back in time."""

from collections.abc import Callable
from typing import Any

from ..record import Entry, Record
from ..rules import stating
from ..rules.base import need
from . import (
    account_log,
    acts,
    boxes,
    capacity,
    claims,
    definition,
    delegation,
    final_checks,
    holders,
    keys,
    late,
    paper_records,
    parallel,
    proofs,
    protocols,
    publication,
    recounts,
    releases,
    seals,
    stubs,
    tables,
    units,
)
from .state import Decision, Flags, State

CLOCK_CORRECTION = 20
RULES: dict[int, Callable[[State, Record, int], Decision]] = {
    2: definition.judge_part,
    3: keys.judge_grants,
    4: keys.judge_revocation,
    7: units.judge_phase,
    8: capacity.judge_identification,
    11: units.judge_opening,
    12: protocols.judge_protocol,
    13: parallel.judge_countersign,
    15: tables.judge_table,
    16: acts.judge_act,
    17: acts.judge_case,
    21: seals.judge_seal,
    23: seals.judge_closure,
    24: holders.judge_statement,
    25: holders.judge_holders,
    26: proofs.judge_proof,
    27: proofs.judge_complaint,
    28: releases.judge_release,
    29: units.judge_notice,
    30: units.judge_setup,
    31: paper_records.judge_plan,
    32: paper_records.judge_seed,
    33: capacity.judge_admission_table,
    34: paper_records.judge_count,
    35: keys.judge_replacement,
    36: publication.judge_remote_total,
    37: publication.judge_scan,
    38: parallel.judge_official_figures,
    39: stating.judge_takedown,
}


class Judge4(State):
    def decide(self, record: Record, time: int) -> Decision:
        parallel.check_kind(self, record)
        publication.check_kind(self, record)
        record, claim = claims.split_claim(recounts.unwrap(record))
        if record.kind == 20 and record.body[0] == CLOCK_CORRECTION:
            return self._judge_clock_correction(record, time)
        decision: Decision
        if self.is_late(record):
            decision = (late.judge_report if record.kind == late.PHASE else late.judge_identification)(self, record)
        elif record.kind in RULES:
            decision = RULES[record.kind](self, record, time)
        else:
            decision = super().decide(record, time)
        if self.rules >= 5 and (record.kind, record.kind_version) not in parallel.OFFICIAL_FIGURES.values():
            delegation.check_one_key_each(self, record)
            final_checks.check_reserved_room(self, record)
            final_checks.check_scanner_gap(self, record, time)
        if self.rules >= 6:
            boxes.check_box_gap(self, record, time)
            boxes.check_unused_box(self, record)
            claims.check_claim(self, record, claim, time)
            # No check follows, so the record is accepted.
            if claims.is_input(self, record):
                self.last_input = self.size
        return decision

    def is_late(self, record: Record) -> bool:
        return late.is_late(self, record)

    def find_late_flags(self, record: Record) -> Flags:
        return late.find_public_flags(self, record) if self.is_late(record) else []

    def find_stated_effect(self, record: Record, flags: Flags) -> Any:
        if any(code == late.AFTER_VOTING_SEAL for code, _ in flags):
            return late.keep_admission(self, record, flags, None)[1]
        return super().find_stated_effect(record, flags)

    def becomes_stub(self, record: Record, code: int) -> bool:
        return code != 0 and stubs.has_secret_content(self, recounts.unwrap(record))

    def take(self, time: int, record: Record, stated: Entry | None = None) -> bytes:
        previous_time = self.time
        entry: bytes = super().take(time, record, stated)
        self._track_step_back(previous_time)
        account_log.log_entry(self, record, Entry(entry))
        if record.kind == 20:
            delegation.revoke_orphaned_keys(self)
        return entry

    def take_stub(self, entry: Entry) -> None:
        previous_time = self.time
        super().take_stub(entry)
        self._track_step_back(previous_time)

    def _track_step_back(self, previous_time: int) -> None:
        if self.time < previous_time:
            self.latest_step_back = self.size
            self.unconfirmed_time = max(self.unconfirmed_time, previous_time)

    def _judge_clock_correction(self, record: Record, time: int) -> Decision:
        need(self.has_quorum(record), 200)
        need(record.body[1][0] == self.latest_step_back, 265)

        def confirm(_leaf: int, _time: int) -> None:
            self.unconfirmed_time = 0

        return [], None if time < self.time else confirm
