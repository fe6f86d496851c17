//! Decides what a paper audit's plan may cover, and when its dice may be rolled.

use tamga_ledger::kinds::AuditMethod;
use tamga_ledger::state::State;
use tamga_ledger::tally::CertainResult;
use tamga_ledger::tally::FrozenResults;
use tamga_ledger::verdict::RefusalKind;

/// How far ahead the dice may be rolled. Audits are planned after the count, and end before the results are declared.
pub const DICE_DAYS_MAX: u64 = 60;

const DAY_MS: u64 = 86_400_000;

/// Returns whether a dice roll is so far ahead that its month or year is probably mistyped.
#[must_use]
pub const fn is_dice_roll_distant(roll_ms: u64, now_ms: u64) -> bool {
    roll_ms.saturating_sub(now_ms) / DAY_MS > DICE_DAYS_MAX
}

/// Returns whether ballots have decided this result, so that a plan can cover it.
#[must_use]
pub fn can_be_audited(result: &CertainResult) -> bool {
    result.can_be_audited()
}

/// Returns why these constituencies can never have a paper audit. If none is given, returns why no constituency can.
#[must_use]
pub fn find_audit_obstacle(state: &State, constituencies: &[u32]) -> Option<RefusalKind> {
    let definition = state.definition();
    let has_rule = |number: u32| definition.counting_rule(number).is_some();
    let all_have_rules = state.is_defined() && definition.constituencies().iter().all(|one| has_rule(one.number));
    if all_have_rules || constituencies.iter().copied().any(has_rule) {
        return Some(RefusalKind::RuleNotAuditable);
    }
    definition.is_protocols_only().then_some(RefusalKind::KindNotTaken)
}

/// Returns the constituencies that a plan covers by default: those whose outcome can be audited and has no plan yet.
#[must_use]
pub fn unaudited_constituencies(state: &State, results: &[CertainResult]) -> Vec<u32> {
    let open = results.iter().filter(|result| can_be_audited(result) && state.paper_audit_of(result).is_none());
    open.map(|result| result.constituency).collect()
}

/// Returns what a plan would freeze if it were recorded now. Returns `None` if `constituencies` is empty, or if one of
/// them cannot be audited.
#[must_use]
pub fn freeze_for_plan(state: &State, constituencies: &[u32], method: Option<AuditMethod>) -> Option<FrozenResults> {
    let legal = state.legal();
    let frozen = match method {
        Some(_) => state.freeze_results_with_rolls(constituencies, &legal),
        None => state.freeze_results(constituencies, &legal),
    };
    frozen.ok().filter(|_| !constituencies.is_empty())
}
