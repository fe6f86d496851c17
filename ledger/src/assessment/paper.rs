//! Decides whether the audit boards' counts refute a result.
//!
//! A refutation trusts no protocol: the ballots that no board has counted may be marked in any way.

use super::boards::BoardCount;
use super::dispute::{named_positions, supports};
use super::stake::PileContents;
use super::{PaperResult, change, total};
use crate::rules::parallel::find_common_counts;
use crate::tally::{CertainResult, ElectedCandidate, IntervalShift, Scenarios, Shift};
use itertools::Itertools as _;

/// Returns what the paper says, if that rules `result` out. `counted` is in ascending order of unit.
pub(super) fn refute(
    scenarios: &Scenarios<'_>,
    result: &CertainResult,
    counted: &[&BoardCount],
) -> Option<PaperResult> {
    counted.first()?;
    let mut by_boards = Shift::default();
    let mut unread = Shift::default();
    for (unit, _) in scenarios.serving_units().filter(|(_, is_outstanding)| !is_outstanding) {
        let Some(part) = scenarios.contribution(unit).filter(|part| part.cancelled.is_none()) else { continue };
        let own =
            &counted[counted.partition_point(|one| one.unit < unit)..counted.partition_point(|one| one.unit <= unit)];
        let readings: Option<Vec<&[u64]>> = own.iter().map(|one| one.counts.as_deref()).collect();
        let lines = own.iter().map(|one| one.line).minmax().into_option();
        let Some((readings, (least, greatest))) = readings.zip(lines) else {
            unread.add(&PileContents { counts: Some(&[]), unread: part.counted + part.uncounted }.to_shift(&part));
            continue;
        };
        let common = find_common_counts(readings.iter().copied());
        let most = readings.iter().map(|counts| total(counts)).max().unwrap_or(0);
        if !common.is_empty() {
            by_boards.add(&PileContents { counts: Some(&common), unread: most - total(&common) }.to_shift(&part));
        }
        let line = IntervalShift { min: change(part.line.min, least), max: change(part.line.max, greatest) };
        by_boards.add(&Shift { line, ..Shift::default() });
    }
    unread.add(&by_boards);
    let paper = scenarios.result_after(&unread);
    rules_out(&paper, result).then(|| PaperResult {
        counts: scenarios.result_after(&by_boards).counts,
        outcome: paper.outcome,
        named: named_positions(&paper),
    })
}

fn rules_out(paper: &CertainResult, result: &CertainResult) -> bool {
    if paper.is_decided() {
        return !supports(paper, result);
    }
    let named = named_positions(paper);
    let has_lost = |one: &ElectedCandidate| !named.contains(&one.position) && !paper.contenders.contains(&one.position);
    result.elected.iter().any(|one| paper.second_round || has_lost(one)) || result.advancing.iter().any(has_lost)
}
