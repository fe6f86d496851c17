//! The scanners' rows that a computer keeps for their hand count, and the test of whether one may be published.

use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use tamga_ledger::kinds::Basis;
use tamga_ledger::record::{Scope, UnitId};
use tamga_ledger::state::State;

/// Why a scanner's counts cannot be published.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum ScannerHold {
    /// The ledger has no hand count to compare them with.
    NoHandCount,
    /// They would reveal a few ballots beside the hand count.
    Close,
}

/// Returns why a scanner's `counts` cannot be published yet, if they cannot. The hand count is the legal result and
/// must be shown, so it is the scanner's that gives way.
pub(crate) fn find_hold(state: &State, scope: Scope, counts: &[u64]) -> Option<ScannerHold> {
    let is_unused = scope.station().is_some_and(|station| state.is_unused_spare(station));
    let hand_counts = || state.filed_counts(scope, Basis::Hand);
    if is_unused || hand_counts().next().is_none() {
        return Some(ScannerHold::NoHandCount);
    }
    // A withheld hand count has too few ballots to show, so a count that is hardly larger would reveal it.
    let is_close = |hand: &[u64]| match hand {
        [] => !state.may_show(add_up(counts) / 2),
        _ => adds_few(state, hand, counts) || adds_few(state, counts, hand),
    };
    (hand_counts().all(|hand| hand != counts) && hand_counts().any(is_close)).then_some(ScannerHold::Close)
}

/// Returns the ballots that `more` has beyond `fewer`, or `None` if it is below `fewer` somewhere.
fn count_added(more: &[u64], fewer: &[u64]) -> Option<u64> {
    more.iter().zip(fewer).try_fold(0, |sum: u64, (more, fewer)| Some(sum.saturating_add(more.checked_sub(*fewer)?)))
}

fn adds_few(state: &State, more: &[u64], fewer: &[u64]) -> bool {
    count_added(more, fewer).is_some_and(|added| added > 0 && !state.may_show(added))
}

pub(crate) fn add_up(counts: &[u64]) -> u64 {
    counts.iter().copied().fold(0, u64::saturating_add)
}

/// The scanners' rows that one computer has read, but neither filed nor withheld for good. They are secret.
#[derive(Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct WaitingRows {
    stations: BTreeMap<u32, RowQueue>,
    remote_totals: BTreeMap<u32, RowQueue>,
}

/// The versions of one place's row that are still to be filed, oldest first.
#[derive(Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct RowQueue {
    /// The number of scanner counts that the ledger has had for the place before these.
    filed: usize,
    pub(crate) rows: Vec<WaitingRow>,
}

/// One version of a row.
#[derive(Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct WaitingRow {
    /// The code and value of each line of the form.
    pub(crate) lines: Vec<(String, u64)>,
    pub(crate) counts: Vec<u64>,
    /// The code of the reason, in case the row corrects another.
    pub(crate) reason: Option<u32>,
}

impl WaitingRow {
    /// Returns whether `counts` take this row's place without correcting it: the scanner has only read more ballots, or
    /// publishing both would reveal a few.
    fn is_updated_by(&self, state: &State, counts: &[u64]) -> bool {
        count_added(counts, &self.counts).is_some() || adds_few(state, &self.counts, counts)
    }
}

impl RowQueue {
    /// Drops the rows that the ledger has got since. If it has got others, a later export has replaced them all.
    fn drop_filed(&mut self, state: &State, scope: Scope) {
        for counts in state.filed_counts(scope, Basis::Machine).skip(self.filed) {
            let done = self.rows.iter().position(|row| row.counts == counts).map_or(self.rows.len(), |at| at + 1);
            self.rows.drain(..done);
            self.filed += 1;
        }
    }
}

impl WaitingRows {
    pub(crate) fn iter(&self) -> impl Iterator<Item = (Scope, &RowQueue)> {
        let stations = self.stations.iter().map(|(station, queue)| (to_scope(*station), queue));
        stations.chain(self.remote_totals.iter().map(|(number, queue)| (Scope::Constituency(*number), queue)))
    }

    fn get(&self, scope: Scope) -> Option<&RowQueue> {
        match scope {
            Scope::Constituency(number) => self.remote_totals.get(&number),
            other => self.stations.get(&other.station()?),
        }
    }

    /// Applies `change` to each place's rows, and forgets the places that have none left.
    pub(crate) fn update(&mut self, mut change: impl FnMut(Scope, &mut RowQueue)) {
        let mut keep = |scope: Scope, queue: &mut RowQueue| {
            change(scope, queue);
            !queue.rows.is_empty()
        };
        self.stations.retain(|station, queue| keep(to_scope(*station), queue));
        self.remote_totals.retain(|number, queue| keep(Scope::Constituency(*number), queue));
    }

    /// Drops the rows that the ledger has got since they were kept.
    pub(crate) fn drop_filed(&mut self, state: &State) {
        self.update(|scope, queue| queue.drop_filed(state, scope));
    }

    pub(crate) fn contains(&self, scope: Scope) -> bool {
        self.get(scope).is_some()
    }

    pub(crate) fn list_places(&self) -> impl Iterator<Item = Scope> {
        self.iter().map(|(scope, _)| scope)
    }

    /// Returns whether `counts` would correct an earlier scanner's count of the place, and so need a reason.
    pub(crate) fn is_corrected_by(&self, state: &State, scope: Scope, counts: &[u64]) -> bool {
        match self.get(scope).and_then(|queue| queue.rows.last()) {
            Some(last) => !last.is_updated_by(state, counts),
            None => state.filed_counts(scope, Basis::Machine).next().is_some(),
        }
    }

    /// Keeps a row. An earlier version that it corrects stays, as it would in the ledger.
    pub(crate) fn add(&mut self, state: &State, scope: Scope, mut row: WaitingRow) {
        let entry = match scope {
            Scope::Constituency(number) => self.remote_totals.entry(number),
            other => self.stations.entry(other.station().unwrap_or(0)),
        };
        let filed = state.filed_counts(scope, Basis::Machine).count();
        let queue = entry.or_insert(RowQueue { filed, rows: Vec::new() });
        if let Some(updated) = queue.rows.pop_if(|last| last.is_updated_by(state, &row.counts)) {
            row.reason = updated.reason.or(row.reason);
        }
        queue.rows.push(row);
    }
}

pub(crate) const fn to_scope(station: u32) -> Scope {
    Scope::Unit(UnitId { station, unit: 1 })
}
