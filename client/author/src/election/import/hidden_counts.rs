//! Joins the rows of a unit that has ballots of several constituencies into one protocol. Not part of the API.

use super::{RowFault, RowFaults, TypedProtocol};
use std::collections::BTreeMap;
use tamga_ledger::record::UnitId;

/// Each unit's counts for constituencies other than its own, by constituency number and in ballot order. A protocol
/// only commits to these counts, so they must never be printed.
pub type HiddenCounts = BTreeMap<UnitId, Vec<(u32, Vec<u64>)>>;

/// Collects rows into protocols. The rows of one unit must be adjacent, so that a mistyped station number cannot add
/// votes to a protocol elsewhere in the table.
#[derive(Default)]
pub(super) struct JoinedRows {
    pub(super) protocols: Vec<TypedProtocol>,
    pub(super) hidden: HiddenCounts,
    /// The row that has the last protocol's votes for each constituency.
    vote_rows: BTreeMap<u32, u64>,
}

impl JoinedRows {
    /// Returns whether the previous row belongs to `unit`.
    pub(super) fn ends_with(&self, unit: UnitId) -> bool {
        self.protocols.last().is_some_and(|last| last.unit == unit)
    }

    /// Starts a protocol with this row's form lines, and without votes.
    pub(super) fn start(&mut self, row: u64, unit: UnitId, lines: Vec<(String, u64)>) {
        self.vote_rows.clear();
        self.protocols.push(TypedProtocol { row, unit, lines, counts: Vec::new() });
    }

    /// Checks that a later row of the last protocol repeats its form lines or leaves them empty.
    pub(super) fn check_lines(&self, row: u64, lines: &[(String, u64)], faults: &mut RowFaults) {
        if let Some(first) = self.protocols.last().filter(|first| lines.iter().any(|line| !first.lines.contains(line)))
        {
            faults.add(row, RowFault::OtherLines { line: first.row });
        }
    }

    /// Adds a row's votes to the last protocol. They are hidden unless `constituency` is the unit's `home`.
    pub(super) fn add_votes(
        &mut self,
        row: u64,
        (constituency, home): (u32, u32),
        counts: Vec<Option<u64>>,
        faults: &mut RowFaults,
    ) {
        let Some(protocol) = self.protocols.last_mut() else { return };
        if counts.is_empty() {
            if constituency != home {
                faults.add(row, RowFault::Votes);
            }
        } else if let Some(line) = self.vote_rows.insert(constituency, row) {
            faults.add(row, RowFault::RepeatedBallot { constituency, line });
        } else if constituency == home {
            protocol.counts = counts;
        } else {
            // An unreadable count has already been reported, which fails the import.
            self.hidden.entry(protocol.unit).or_default().push((constituency, counts.into_iter().flatten().collect()));
        }
    }
}
