"""One unit's ballots for one constituency, and how far its protocol overstates an assertion."""

from typing import Any

from ..hidden.context import UnitId
from ..rules4.paper_records import BALLOTS_MISSING, INTACT, SEALS_BROKEN
from ..rules4.paper_state import PaperAudit
from .assertions import Assertion


class Batch:
    """A frozen unit's figures for one constituency, with the board's count if there is one."""

    def __init__(self, audit: PaperAudit, unit: UnitId, constituency: int) -> None:
        frozen = audit.units[unit]
        self.unit = unit
        self.counts = frozen.counts if frozen.shown == constituency else []
        cell = next((cell for cell in frozen.cells if cell.constituency == constituency), None)
        stated = admitted = left_out = 0
        if self.counts:
            stated, admitted = sum(self.counts), frozen.admitted
        elif cell:
            stated, admitted = cell.ballots, cell.admitted
            left_out = 0 if cell.is_in_total else stated
        # The ballots of a hidden cell that is not in the opened total. The frozen bound covers them.
        self.uncounted = left_out
        self.ballots = stated - left_out
        self.ballots_max = max(stated, admitted) - left_out
        self.line = frozen.line
        self.line_max = max(stated, admitted, frozen.line)
        self.count = audit.counts.get(unit)
        is_usable = self.count and self.count.condition == INTACT and constituency not in self.count.mismatches
        self.usable_count = self.count if is_usable else None

    def weigh_reported(self, assertion: Assertion) -> int:
        votes = assertion.weigh(self.counts) if self.counts else assertion.gain * self.ballots
        return votes + assertion.line * self.line

    def bound_overstatement(self, assertion: Assertion) -> int:
        least = -assertion.loss * self.ballots_max + min(assertion.line, 0) * self.line_max
        return self.weigh_reported(assertion) - least

    def find_overstatement(self, assertion: Assertion) -> int:
        """Returns the overstatement that the board found, or the largest possible one without a usable count."""
        count = self.usable_count
        if count is None:
            return self.bound_overstatement(assertion)
        votes = assertion.weigh(self.counts) - assertion.weigh(count.counts) if self.counts else 0
        found = votes + assertion.line * (self.line - count.line)
        is_impossible = count.line > self.line_max or (bool(self.counts) and sum(count.counts) > self.ballots_max)
        return max(found, self.bound_overstatement(assertion)) if is_impossible else found

    def describe_count(self, taint_ppm: int) -> dict[str, Any] | None:
        count = self.count
        if count is None:
            return None
        differences = []
        line_difference = 0
        finding = {BALLOTS_MISSING: "ballots-missing", SEALS_BROKEN: "seals-broken"}.get(
            count.condition, "hidden-mismatch"
        )
        if self.usable_count:
            if self.counts and self.counts != count.counts:
                differences = [found - stated for found, stated in zip(count.counts, self.counts, strict=True)]
            line_difference = count.line - self.line
            finding = "differs" if differences or line_difference else "matches"
        return {
            "leaf": count.leaf,
            "board": count.board,
            "finding": finding,
            "differences": differences,
            "line_difference": line_difference,
            "taint_ppm": taint_ppm,
        }
