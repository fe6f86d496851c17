//! Renders the bodies of the paper audit's records.

use serde_json::{Value, json};
use tamga_ledger::kinds::{AuditCount, AuditPlan, AuditSeed, BettingPlan, PileCount};

pub(super) fn plan(body: &AuditPlan) -> Value {
    json!({ "constituencies": body.constituencies, "risk_limit_ppm": body.risk_limit_ppm, "roll_ms": body.roll_ms })
}

pub(super) fn betting_plan(body: &BettingPlan) -> Value {
    let mut json = plan(&body.plan);
    json["method"] = json!(body.method);
    json
}

pub(super) fn seed(body: &AuditSeed) -> Value {
    json!({ "plan": body.plan, "dice": body.dice })
}

pub(super) fn count(body: &AuditCount) -> Value {
    json!({
        "plan": body.plan,
        "condition": body.condition.known(),
        "counts": body.counts,
        "mismatches": body.mismatches,
        "line": body.line,
    })
}

pub(super) fn pile_count(body: &PileCount) -> Value {
    let mut json = count(&body.count);
    json["piles"] = json!(body.piles);
    json
}
