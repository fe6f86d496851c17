//! Reads the paper audit's sample as evidence about the units that were not drawn.

use super::dispute::named_positions;
use super::evidence::Evidence;
use super::{Dispute, DisputedUnit, Step};
use crate::paper_audit::find_alarming_units;
use crate::tally::{Cause, CertainResult, Effect, Reason, UnitBallots};
use itertools::Itertools as _;
use std::cmp::Reverse;
use tamga_platform::planted;

/// Returns a dispute and its cause if the sample's discrepancies demand more counting. Correcting the units that were
/// drawn does not end it, because it says nothing about the others.
pub(super) fn find_dispute(evidence: Evidence<'_>, result: &CertainResult) -> Option<(Dispute, Cause)> {
    let Evidence { state, legal, open, .. } = evidence;
    if open.cutoff.is_revision_2 || planted::is("sample-ignored") {
        return None;
    }
    let mut found = find_alarming_units(state, legal, result, open.cutoff.size());
    found.first()?;
    found.sort_by_key(|(_, votes)| Reverse(*votes));
    let reason = Reason::PaperDiffers;
    let step = Step::CountMore;
    let describe =
        |&(unit, votes)| DisputedUnit { unit: Some(unit), constituency: None, votes, reason, gains: Vec::new(), step };
    let dispute = Dispute {
        challenged: named_positions(result).into_iter().sorted_unstable().collect(),
        units: found.iter().map(describe).collect(),
        gains: vec![0; result.counts.len()],
        step,
        to_confirm: Vec::new(),
        paper: None,
    };
    let cause = Cause {
        reason,
        effect: Effect::Excess,
        remedy: reason.remedy(state),
        ballots: found.iter().map(|(_, votes)| *votes).fold(0, u64::saturating_add),
        unit_count: found.len() as u64,
        units: found.into_iter().map(|(unit, ballots)| UnitBallots { unit, ballots }).collect(),
    };
    Some((dispute, cause))
}
