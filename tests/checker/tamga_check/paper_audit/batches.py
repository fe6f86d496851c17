"""One unit's ballots for one constituency, and how far its protocol overstates an assertion."""

from typing import Any

from ..hidden.context import UnitId
from ..rules4.capacity import get_unblocked_protocol
from ..rules4.paper_records import BALLOTS_MISSING, INTACT, SEALS_BROKEN, find_majority_line
from ..rules4.paper_state import AuditCount, PaperAudit
from ..rules4.state import State
from .assertions import Assertion
from .method import MILLION, divide_up


class Batch:
    """A frozen unit's figures for one constituency, with the boards' counts of them."""

    def __init__(self, state: State, audit: PaperAudit, unit: UnitId, constituency: int) -> None:
        frozen = audit.units[unit]
        self.unit = unit
        self.constituency = constituency
        self.has_method = audit.method is not None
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
        self.stated = stated
        self.commitment = cell.commitment if cell else None
        self.ballots = stated - left_out
        self.ballots_max = max(stated, admitted) - left_out
        self.line = frozen.line
        self.line_max = max(stated, admitted, frozen.line)
        # The voters whom a hall may have left out together with their ballots.
        self.unrecorded = 0
        if audit.method and unit[1] <= 1 and state.home(unit[0]) == constituency:
            most = divide_up(audit.rolls.get(unit[0], 0) * audit.method.turnout_max_ppm, MILLION)
            self.unrecorded = max(most - max(stated, admitted), 0)
        self.recorded = audit.counts_of(unit, constituency)
        self.upheld = [count for count in self.recorded if len(self.recorded) == 2 and self.is_upheld(state, count)]
        self.standing = self.choose_standing()

    def is_usable(self, count: AuditCount) -> bool:
        return count.condition == INTACT and self.constituency not in count.mismatches

    def count_surplus(self, count: AuditCount) -> tuple[int, int]:
        """Returns by how much a count's ballots and its line exceed what the unit accounted for."""
        if not self.is_usable(count):
            return 0, 0
        ballots = sum(count.counts) if self.counts else 0
        return max(ballots - self.ballots_max, 0), max(count.line - self.line_max, 0)

    def choose_standing(self) -> list[AuditCount]:
        """Returns the counts that stand. If there are two, each assertion takes the worse."""
        if not self.has_method or not self.recorded:
            return self.recorded
        first, *later = self.recorded
        return self.upheld[-1:] or (later if any(self.count_surplus(first)) else self.recorded)

    def has_uncorroborated_surplus(self) -> bool:
        """Whether both counts are impossible, and neither the other board nor a recount has the same figures."""
        if len(self.recorded) != 2 or self.upheld or not all(any(self.count_surplus(one)) for one in self.recorded):
            return False
        first, second = self.recorded
        return first.line != second.line or (bool(self.counts) and first.counts != second.counts)

    def is_upheld(self, state: State, count: AuditCount) -> bool:
        """Whether an ordered recount that followed the first count has the same figures as `count`."""
        recount = get_unblocked_protocol(state, self.unit, state.time)
        if recount is None or recount["rank"] == 1 or recount["leaf"] < self.recorded[0].leaf:
            return False
        code = find_majority_line(state)
        if not self.is_usable(count) or (code is not None and dict(recount["lines"]).get(code) != count.line):
            return False
        if self.counts:
            return list(recount["counts"]) == count.counts
        cell = recount["cells"].get(self.constituency)
        return cell is not None and cell[1] == self.commitment

    def weigh_reported(self, assertion: Assertion) -> int:
        votes = assertion.weigh(self.counts) if self.counts else assertion.gain * self.ballots
        return votes + assertion.line * self.line

    def bound_overstatement(self, assertion: Assertion) -> int:
        least = -assertion.loss * (self.ballots_max + self.unrecorded)
        least += min(assertion.line, 0) * (self.line_max + self.unrecorded)
        return self.weigh_reported(assertion) - least

    def compare(self, assertion: Assertion, count: AuditCount, is_corroborated: bool = False) -> int:
        """Returns the overstatement that one count shows."""
        if not self.is_usable(count):
            return self.bound_overstatement(assertion)
        votes = assertion.weigh(self.counts) - assertion.weigh(count.counts) if self.counts else 0
        found = votes + assertion.line * (self.line - count.line)
        ballots, line = self.count_surplus(count)
        if is_corroborated:
            return found + assertion.gain * ballots + max(assertion.line, 0) * line
        return max(found, self.bound_overstatement(assertion)) if ballots or line else found

    def find_overstatement(self, assertion: Assertion) -> int:
        """Returns the overstatement that the boards found, or the largest possible one if no count stands."""
        bound = self.bound_overstatement(assertion)
        if self.has_uncorroborated_surplus():
            return bound
        if len(self.standing) == 1:
            return self.compare(assertion, self.standing[0], is_corroborated=len(self.recorded) == 2)
        return min(max((self.compare(assertion, count) for count in self.standing), default=bound), bound)

    def describe_count(self, count: AuditCount, taint_ppm: int) -> dict[str, Any]:
        differences = []
        line_difference = 0
        finding = {BALLOTS_MISSING: "ballots-missing", SEALS_BROKEN: "seals-broken"}.get(
            count.condition, "hidden-mismatch"
        )
        if self.is_usable(count):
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
