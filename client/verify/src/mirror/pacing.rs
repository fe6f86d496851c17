//! Limits how often a running mirror rewrites its bulky files: the tables, the charts and the pages of long lists.
//! Almost any protocol changes them, and they are most of an update's work.
//!
//! A deferred file keeps the checkpoint that it cites, so it never passes for newer than it is. It may lag behind a
//! seat that has been decided, but never behind an act, a seal, a dispute or a winner who no longer wins. A marker in
//! the work folder survives a restart, so the files are brought up to date even if the ledger never grows again.

use super::{Mirror, MirrorError};
use crate::verify::VerifyError;
use std::io;
use std::sync::{MutexGuard, PoisonError};
use tamga_ledger::assessment::Standing;
use tamga_ledger::results::{ContestStatus, Results};
use tamga_ledger::state::State;
use tamga_ledger::tally::Outcome;
use tamga_platform::stored::StoredFile;

/// The least time between two updates that rewrite the bulky files merely for new figures.
const INTERVAL_MS: u64 = 60_000;
/// The file that exists while bulky files are older than the mirror's checkpoint.
const MARKER_FILE: &str = "deferred";

/// The statements in the bulky files, apart from their figures.
#[derive(Debug)]
pub(super) struct Statements {
    statuses: Vec<ContestStatus>,
    /// The number of recorded acts, and the leaves of those in force.
    acts: (usize, Vec<u64>),
}

/// The last update that deferred nothing.
#[derive(Debug)]
pub(super) struct FullUpdate {
    finished_ms: u64,
    statements: Statements,
}

impl Statements {
    fn new(state: &State, results: Results) -> Self {
        let without_figures = |one: ContestStatus| ContestStatus { comparison: None, ceilings: None, ..one };
        let statuses = results.statuses.into_iter().map(without_figures).collect();
        Self { statuses, acts: (state.acts().len(), results.legal.in_force) }
    }

    /// Returns whether files with these statements claim nothing that `newer` withdraws or doubts.
    fn still_hold(&self, newer: &Self) -> bool {
        let holds = |(old, new): (&ContestStatus, &ContestStatus)| old == new || is_merely_decided_further(old, new);
        self.acts == newer.acts
            && self.statuses.len() == newer.statuses.len()
            && self.statuses.iter().zip(&newer.statuses).all(holds)
    }
}

/// Returns whether a contest that was still being counted has changed only in that more of its outcome is certain.
fn is_merely_decided_further(old: &ContestStatus, new: &ContestStatus) -> bool {
    let ContestStatus { standing, outcome, winners, open_seats, quota, .. } = new.clone();
    let was_counting = old.standing == Standing::Incomplete && old.outcome == Outcome::Undecided;
    was_counting
        && standing < Standing::Disputed
        && old.winners.iter().all(|winner| winners.contains(winner))
        && (old.quota.is_none() || old.quota == quota)
        && *new == ContestStatus { standing, outcome, winners, open_seats, quota, ..old.clone() }
}

impl Mirror {
    /// Returns what the bulky files would state now. Only the stations that have changed are assessed again.
    pub(super) fn read_statements(&self, state: &State) -> Statements {
        let (results, _) = self.tracker.lock().unwrap_or_else(PoisonError::into_inner).update(state);
        // The tracker has no statuses before the first protocol, but the tables do.
        Statements::new(state, if results.statuses.is_empty() { Results::new(state) } else { results })
    }

    /// Returns whether this update may leave the bulky files as they are.
    pub(super) fn may_defer(&self, statements: &Statements) -> bool {
        self.last_full().as_ref().is_some_and(|last| self.is_recent(last) && last.statements.still_hold(statements))
    }

    /// Returns whether deferred files have waited long enough.
    pub(super) fn has_overdue_files(&self) -> bool {
        let is_recent = self.last_full().as_ref().is_some_and(|last| self.is_recent(last));
        !is_recent && !matches!(self.marker().read(), Ok(None))
    }

    /// Records that files are deferred. Call it before the new checkpoint is published.
    pub(super) fn record_deferral(&self) -> Result<(), MirrorError> {
        Ok(self.marker().write(&[]).map_err(VerifyError::Stored)?)
    }

    /// Records that all files are up to date. Call it once they are durable.
    pub(super) fn record_full_update(&self, statements: Statements) -> Result<(), MirrorError> {
        *self.last_full() = Some(FullUpdate { finished_ms: self.clock.now_ms(), statements });
        let marker = self.work.join(MARKER_FILE);
        match self.disk.remove(&marker) {
            Err(error) if error.kind() != io::ErrorKind::NotFound => Err(MirrorError::Disk { path: marker, error }),
            _ => Ok(()),
        }
    }

    fn is_recent(&self, last: &FullUpdate) -> bool {
        self.clock.now_ms().abs_diff(last.finished_ms) < INTERVAL_MS
    }

    fn last_full(&self) -> MutexGuard<'_, Option<FullUpdate>> {
        self.last_full.lock().unwrap_or_else(PoisonError::into_inner)
    }

    fn marker(&self) -> StoredFile<'_> {
        StoredFile::new(&*self.disk, self.work.join(MARKER_FILE))
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use tamga_ledger::results::{ContestStage, OpenMatters};

    fn counting(winners: &[u32]) -> ContestStatus {
        ContestStatus {
            constituency: 1,
            stage: ContestStage::Counting,
            standing: Standing::Incomplete,
            outcome: Outcome::Undecided,
            winners: winners.to_vec(),
            open_seats: 3 - winners.len() as u32,
            seal: None,
            declaration: None,
            quota: None,
            have_seats_changed: false,
            is_unproven: false,
            comparison: None,
            audit: None,
            ceilings: None,
            rejected_acts: Vec::new(),
            open: OpenMatters::default(),
        }
    }

    fn may_lag(old: &ContestStatus, new: &ContestStatus) -> bool {
        let [old, new] = [old, new].map(|one| Statements { statuses: vec![one.clone()], acts: (0, Vec::new()) });
        old.still_hold(&new)
    }

    #[test]
    fn bulky_files_may_lag_behind_a_decided_seat_but_not_behind_a_withdrawn_claim() {
        let one_seat = counting(&[2]);
        let elected = ContestStatus { standing: Standing::Settled, outcome: Outcome::Elected, ..counting(&[1, 2, 3]) };
        assert!(may_lag(&counting(&[]), &one_seat) && may_lag(&one_seat, &elected) && may_lag(&elected, &elected));
        for (old, new) in [
            (&one_seat, counting(&[])),
            (&one_seat, counting(&[1, 3])),
            (&one_seat, ContestStatus { standing: Standing::Disputed, ..one_seat.clone() }),
            (&one_seat, ContestStatus { stage: ContestStage::Sealed, ..elected.clone() }),
            (&elected, ContestStatus { standing: Standing::Incomplete, ..elected.clone() }),
            (&elected, ContestStatus { winners: vec![1, 2, 4], ..elected.clone() }),
        ] {
            assert!(!may_lag(old, &new), "{old:?} to {new:?}");
        }
    }
}
