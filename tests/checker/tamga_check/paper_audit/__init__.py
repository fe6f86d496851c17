"""Recomputes a paper audit's sample, discrepancies and risk (docs/reference/paper-audit.md)."""

from collections import Counter
from collections.abc import Callable
from dataclasses import replace
from typing import Any

from ..hidden.context import UnitId
from ..rules.legal import annulled_units
from ..rules4.capacity import find_maximum, get_unblocked_protocol, list_ballots
from ..rules4.paper_records import freeze_contest, list_plans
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
        applicable = choose_plan(state, result)
        audit, contest = applicable or list_plans(state, number)[-1]
        report = Evaluation(state, audit, contest, result).describe()
        reports.append(report if applicable else {**report, "decision": "restart", "risk_ppm": MILLION})
    if not reports:
        return None
    return {"decision": max((report["decision"] for report in reports), key=DECISIONS.index), "constituencies": reports}


def choose_plan(state: State, result: FrozenContest) -> tuple[PaperAudit, FrozenContest] | None:
    """Returns the plan that applies to a constituency's current result, with the result that it froze."""
    plans = [plan for plan in list_plans(state, result.constituency) if plan[1].has_same_outcome(result)]
    for audit, contest in plans:
        if has_uncorrected_finding(state, audit):
            return audit, contest
    preferred = [plan for plan in plans if plan[1].has_same_runners(result)] or plans
    return preferred[-1] if preferred else None


def has_uncorrected_finding(state: State, audit: PaperAudit) -> bool:
    """Whether a board's count was flagged for a unit whose frozen protocol is still in force."""
    flagged = ((unit, state.get_hand_protocol(unit)) for unit, count in audit.counts.items() if count.is_flagged)
    return any(protocol is not None and protocol["id"] == audit.units[unit].protocol for unit, protocol in flagged)


def find_ballot_limit(state: State, unit: UnitId, constituency: int) -> int:
    protocol = get_unblocked_protocol(state, unit, state.time)
    stated = list_ballots(state, unit, protocol)[constituency] if protocol else 0
    return max(find_maximum(state, unit, constituency, state.time), stated)


class Evaluation:
    """One constituency's audit under one plan. `contest` is the frozen result, and `result` the current one."""

    def __init__(self, state: State, audit: PaperAudit, contest: FrozenContest, result: FrozenContest) -> None:
        self.audit = audit
        self.contest = contest
        number = contest.constituency
        self.planned = AssertionBuilder(state, contest).build()
        under_current_acts = replace(contest, disqualified=result.disqualified, without_seat=result.without_seat)
        self.assertions = AssertionBuilder(state, under_current_acts).build()
        has_line = any(assertion.line for assertion in self.planned)
        frozen = {unit: Batch(audit, unit, number) for unit in audit.units}
        self.batches = [batch for batch in frozen.values() if batch.ballots_max or (has_line and batch.line_max)]
        self.weights = [self.find_largest_share(batch.bound_overstatement) for batch in self.batches]
        if sum(self.weights) > TOTAL_WEIGHT_MAX or any(assertion.margin <= 0 for assertion in self.planned):
            self.weights = [0] * len(self.batches)
        self.errors = {
            index: min(self.find_largest_share(batch.find_overstatement), self.weights[index])
            for index, batch in enumerate(self.batches)
            if batch.count
        }
        self.annulled = annulled_units(state, state.time)
        restored = sum(find_ballot_limit(state, unit, number) for unit in set(audit.annulled) - self.annulled)
        uncounted = sum(
            frozen[unit].uncounted if unit in frozen else find_ballot_limit(state, unit, number)
            for unit in self.annulled - set(audit.annulled)
        )
        self.margins = [self.find_current_margin(assertion, uncounted, restored) for assertion in self.assertions]
        self.initial_draws = count_clean_draws(sum(self.weights), audit.risk_limit_ppm)

    def find_largest_share(self, overstatement: Callable[[Assertion], int]) -> int:
        shares = (divide_up(max(overstatement(one), 0) * ONE, max(one.margin, 1)) for one in self.planned)
        return max(shares, default=0)

    def find_current_margin(self, assertion: Assertion, uncounted: int, restored: int) -> int:
        """Takes the uncounted ballots of the newly annulled units, and the ballot limits of the restored ones."""
        cancellation_loss = -min(assertion.annulled, 0)
        annulled = (batch for batch in self.batches if batch.unit in self.annulled)
        removed = sum(batch.weigh_reported(assertion) + cancellation_loss * batch.line_max for batch in annulled)
        loss = assertion.loss - min(assertion.line, 0) + max(assertion.annulled, 0)
        return assertion.margin - removed - cancellation_loss * uncounted - loss * restored

    def find_threshold(self) -> int:
        if any(assertion not in self.planned for assertion in self.assertions):
            return 0
        pairs = zip(self.assertions, self.margins, strict=True)
        return min([ONE, *(max(margin, 0) * ONE // max(one.margin, 1) for one, margin in pairs)])

    def draw(self, dice: str) -> Sample:
        tickets = draw_tickets(self.audit.id, self.contest.constituency, dice, sum(self.weights))
        return draw_sample(tickets, self.weights, self.errors, self.find_threshold(), self.audit.risk_limit_ppm)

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
