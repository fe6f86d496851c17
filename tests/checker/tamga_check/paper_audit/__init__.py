"""Recomputes a paper audit's sample, discrepancies and risk (docs/reference/paper-audit.md)."""

import copy
from typing import Any

from ..hidden.context import UnitId
from ..rules4.paper_records import freeze_contest, has_standing_discrepancy, list_plans
from ..rules4.paper_state import FrozenContest, PaperAudit
from ..rules4.state import State
from .evaluation import Evaluation
from .method import MILLION

# From the most to the least favourable.
DECISIONS = (
    "confirmed",
    "awaiting-endorsement",
    "counting",
    "awaiting-seed",
    "draw-more",
    "count-everything",
    "restart",
    "not-confirmed",
)


def compute_status(state: State) -> dict[str, Any] | None:
    """Returns the status in the JSON form of `tamga paper-audit status`, or None if no audit is planned."""
    if not state.paper_audits:
        return None
    results = [freeze_contest(state, number, state.time) for number in range(1, len(state.constituencies) + 1)]
    results = [result for result in results if result.outcome not in ("annulled", "no-vote")]
    reports = []
    units: set[UnitId] = set()
    counted: set[UnitId] = set()
    outstanding: set[UnitId] = set()
    for result in results:
        plans = list_plans(state, result.constituency)
        if not plans:
            continue
        applicable = choose_plan(state, result)
        audit, contest = applicable or plans[-1]
        evaluation = Evaluation(state, audit, contest, result)
        report = evaluation.describe()
        if not applicable:
            report.update(decision="restart", is_inconclusive=False, risk_ppm=MILLION)
        if report["decision"] == "confirmed" and not confirms_without_lone_acts(state, audit, contest):
            report["decision"] = "awaiting-endorsement"
        reports.append(report)
        units.update(audit.units)
        counted.update(batch.unit for batch in evaluation.batches if batch.standing)
        outstanding.update(list_outstanding(evaluation, report))
    if not reports:
        return None
    decisions = [report["decision"] for report in reports]
    coverage = {
        "constituencies": len(results),
        "audited": len(reports),
        "confirmed": decisions.count("confirmed"),
        "units": len(units),
        "units_counted": len(counted - outstanding),
    }
    return {"decision": max(decisions, key=DECISIONS.index), "coverage": coverage, "constituencies": reports}


def confirms_without_lone_acts(state: State, audit: PaperAudit, contest: FrozenContest) -> bool:
    vouched = copy.copy(state)
    vouched.acts = [act for act in state.acts if not state.is_lone(act["id"], act["leaf"])]
    if len(vouched.acts) == len(state.acts):
        return True
    result = freeze_contest(vouched, contest.constituency, state.time)
    return bool(Evaluation(vouched, audit, contest, result).describe()["decision"] == "confirmed")


def list_outstanding(evaluation: Evaluation, report: dict[str, Any]) -> set[UnitId]:
    """Returns the units that boards must still count for one constituency."""
    if report["decision"] not in ("counting", "draw-more", "count-everything"):
        return set()
    uncounted = {batch.unit for batch in evaluation.batches if not batch.standing}
    if report["decision"] == "count-everything" and not report["is_inconclusive"]:
        return uncounted
    return uncounted & {(row["unit"]["station"], row["unit"]["unit"]) for row in report["sample"]}


def has_alarming_sample(state: State, number: int) -> bool:
    if not state.paper_audits:
        return False
    result = freeze_contest(state, number, state.time)
    plan = choose_plan(state, result)
    return plan is not None and Evaluation(state, *plan, result).is_alarming(state)


def choose_plan(state: State, result: FrozenContest) -> tuple[PaperAudit, FrozenContest] | None:
    """Returns the plan that applies to a constituency's current result, with the result that it froze."""
    plans = [plan for plan in list_plans(state, result.constituency) if plan[1].has_same_outcome(result)]
    for audit, contest in plans:
        if has_standing_discrepancy(state, audit, result.constituency):
            return audit, contest
    preferred = [plan for plan in plans if plan[1].has_same_runners(result)] or plans
    return preferred[-1] if preferred else None
