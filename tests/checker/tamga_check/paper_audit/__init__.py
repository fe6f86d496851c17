"""Recomputes a paper audit's sample, discrepancies and risk (docs/reference/paper-audit.md)."""

from collections import Counter
from collections.abc import Callable
from typing import Any

from ..rules.legal import annulled_units
from ..rules4.capacity import find_capacity
from ..rules4.paper_records import find_audit, freeze_contest
from ..rules4.paper_state import FrozenContest, PaperAudit
from ..rules4.state import State
from .assertions import Assertion, AssertionBuilder
from .batches import Batch
from .method import MILLION, ONE, TOTAL_WEIGHT_MAX, Sample, count_clean_draws, divide_up, draw_sample, draw_tickets

# From the most to the least favourable.
DECISIONS = ("confirmed", "counting", "awaiting-seed", "draw-more", "count-everything", "restart", "not-confirmed")


def compute_status(state: State) -> dict[str, Any] | None:
    """Returns the status in the JSON form of `tamga paper-audit status`, or None if no audit is planned."""
    audits = state.paper_audits
    reports = []
    for number in sorted({contest.constituency for audit in audits for contest in audit.contests}):
        result = freeze_contest(state, number, state.time)
        if result.outcome == "annulled":
            continue
        planned = [(audit, one) for audit in audits for one in audit.contests if one.constituency == number]
        current = find_audit(state, result)
        audit, contest = next((pair for pair in planned if pair[0] is current), planned[-1])
        report = Evaluation(state, audit, contest).describe()
        reports.append(report if current else {**report, "decision": "restart", "risk_ppm": MILLION})
    if not reports:
        return None
    return {"decision": max((report["decision"] for report in reports), key=DECISIONS.index), "constituencies": reports}


class Evaluation:
    """One constituency's audit under one plan."""

    def __init__(self, state: State, audit: PaperAudit, contest: FrozenContest) -> None:
        self.audit = audit
        self.contest = contest
        number = contest.constituency
        self.assertions = AssertionBuilder(state, contest).build()
        has_line = any(assertion.line for assertion in self.assertions)
        batches = (Batch(audit, unit, number) for unit in audit.units)
        self.batches = [batch for batch in batches if batch.ballots_max or (has_line and batch.line_max)]
        self.weights = [self.find_largest_share(batch.bound_overstatement) for batch in self.batches]
        if sum(self.weights) > TOTAL_WEIGHT_MAX or any(assertion.margin <= 0 for assertion in self.assertions):
            self.weights = [0] * len(self.batches)
        self.errors = {
            index: min(self.find_largest_share(batch.find_overstatement), self.weights[index])
            for index, batch in enumerate(self.batches)
            if batch.count
        }
        self.annulled = annulled_units(state, state.time)
        restored = (unit for unit in audit.annulled if unit not in self.annulled)
        restored_ballots = sum(find_capacity(state, unit, number, state.time) for unit in restored)
        self.margins = [self.find_current_margin(assertion, restored_ballots) for assertion in self.assertions]
        self.initial_draws = count_clean_draws(sum(self.weights), audit.risk_limit_ppm)

    def find_largest_share(self, overstatement: Callable[[Assertion], int]) -> int:
        shares = (divide_up(max(overstatement(one), 0) * ONE, max(one.margin, 1)) for one in self.assertions)
        return max(shares, default=0)

    def find_current_margin(self, assertion: Assertion, restored_ballots: int) -> int:
        annulled = (batch for batch in self.batches if batch.unit in self.annulled)
        removed = sum(one.weigh_reported(assertion) - min(assertion.annulled, 0) * one.line_max for one in annulled)
        loss = assertion.loss - min(assertion.line, 0) + max(assertion.annulled, 0)
        return assertion.margin - removed - loss * restored_ballots

    def draw(self, dice: str) -> Sample:
        pairs = zip(self.assertions, self.margins, strict=True)
        threshold = min([ONE, *(max(margin, 0) * ONE // max(one.margin, 1) for one, margin in pairs)])
        tickets = draw_tickets(self.audit.id, self.contest.constituency, dice, sum(self.weights))
        return draw_sample(tickets, self.weights, self.errors, threshold, self.audit.risk_limit_ppm)

    def decide(self, sample: Sample) -> tuple[str, int]:
        in_force = [batch for batch in self.batches if batch.unit not in self.annulled]
        pairs = zip(self.assertions, self.margins, strict=True)
        if all(sum(batch.find_overstatement(one) for batch in in_force) < margin for one, margin in pairs):
            return "confirmed", 0
        if all(batch.count for batch in in_force):
            return "not-confirmed", MILLION
        drawn = set(sample.draws)
        if sample.is_sufficient and drawn <= self.errors.keys():
            return "confirmed", sample.risk_ppm
        drawn_ballots = sum(self.batches[index].ballots_max for index in drawn)
        if not sample.is_sufficient or 4 * drawn_ballots > 3 * sum(batch.ballots_max for batch in self.batches):
            return "count-everything", sample.risk_ppm
        return "draw-more" if len(sample.draws) > (self.initial_draws or 0) else "counting", sample.risk_ppm

    def describe_unit(self, index: int, draws: int) -> dict[str, Any]:
        batch = self.batches[index]
        taint_ppm = divide_up(self.errors.get(index, 0) * MILLION, max(self.weights[index], 1))
        return {
            "unit": {"station": batch.unit[0], "unit": batch.unit[1]},
            "draws": draws,
            "ballots": batch.ballots,
            "is_hidden": not batch.counts,
            "count": batch.describe_count(taint_ppm),
        }

    def describe(self) -> dict[str, Any]:
        audit = self.audit
        sample = Sample() if audit.dice is None else self.draw(audit.dice)
        decision, risk_ppm = ("awaiting-seed", MILLION) if audit.dice is None else self.decide(sample)
        times = Counter(sample.draws)
        listed = [*times, *(index for index in self.errors if index not in times)]
        claims = sorted(zip(self.assertions, self.margins, strict=True), key=lambda pair: pair[1])
        return {
            "constituency": self.contest.constituency,
            "decision": decision,
            "plan": audit.id.hex(),
            "plan_leaf": audit.leaf,
            "roll_ms": audit.roll_ms,
            "seed": audit.dice,
            "seed_leaf": audit.seed_leaf,
            "outcome": self.contest.outcome,
            "named": self.contest.elected + self.contest.advancing,
            "risk_limit_ppm": audit.risk_limit_ppm,
            "risk_ppm": risk_ppm,
            "assertions": [{**assertion.claim, "margin": margin} for assertion, margin in claims],
            "units": len(self.batches),
            "units_counted": len(self.errors),
            "initial_draws": self.initial_draws,
            "draws": len(sample.draws),
            "sample": [self.describe_unit(index, times[index]) for index in listed],
        }
