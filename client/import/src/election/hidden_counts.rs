//! Joins the rows of a unit that has ballots of several constituencies into one protocol.

use super::{RowFault, RowFaults, TypedProtocol};
use std::collections::BTreeMap;
use tamga_ledger::definition::{Definition, Visitors};
use tamga_ledger::kinds::FormLine;
use tamga_ledger::record::UnitId;

/// Each protocol's counts for constituencies other than its own, by constituency number and in ballot order. The key is
/// the protocol's first row. A protocol only commits to these counts, so they must never be printed.
pub type HiddenCounts = BTreeMap<u64, Vec<(u32, Vec<u64>)>>;

/// Lists the protocols for which a row of another constituency may have been forgotten, so that its votes would count
/// as zero. The rows must add up to the form's `line` for such ballots. Without that line, every constituency whose
/// voters the station admits needs a row.
#[must_use]
pub fn find_missing_ballots(
    protocols: &[TypedProtocol],
    hidden: &HiddenCounts,
    known: &Definition,
    line: Option<&FormLine>,
) -> RowFaults {
    let voting: Vec<u32> =
        known.constituencies().iter().map(|one| one.number).filter(|number| known.holds_vote(*number)).collect();
    let mut doubts = RowFaults::default();
    for protocol in protocols {
        let home = known.shown_constituency(protocol.unit.station);
        if voting == [home] {
            continue;
        }
        let rows = hidden.get(&protocol.row).map_or(&[][..], Vec::as_slice);
        let stated = line.and_then(|line| protocol.lines.iter().find(|(code, _)| *code == line.code));
        if let Some((code, stated)) = stated {
            let entered = rows.iter().flat_map(|(_, counts)| counts).copied().fold(0, u64::saturating_add);
            if entered != *stated {
                doubts.add(protocol.row, RowFault::OtherBallots { code: code.clone(), stated: *stated, entered });
            }
        } else if home == 0 || known.choices().visitors != Visitors::Nobody {
            let is_missing = |number: &&u32| **number != home && rows.iter().all(|(other, _)| other != *number);
            let missing: Vec<String> = voting.iter().filter(is_missing).map(u32::to_string).collect();
            if !missing.is_empty() {
                doubts.add(protocol.row, RowFault::MissingBallots { numbers: missing.join(", ") });
            }
        }
    }
    doubts
}

/// Collects rows into protocols. The rows of one unit must be adjacent, so that a mistyped station number cannot add
/// votes to a protocol elsewhere in the table.
#[derive(Default)]
pub(crate) struct JoinedRows {
    pub(crate) protocols: Vec<TypedProtocol>,
    pub(crate) hidden: HiddenCounts,
    /// The row that has the last protocol's votes for each constituency.
    vote_rows: BTreeMap<u32, u64>,
}

impl JoinedRows {
    /// Returns whether the previous row belongs to `unit`.
    pub(crate) fn ends_with(&self, unit: UnitId) -> bool {
        self.protocols.last().is_some_and(|last| last.unit == unit)
    }

    /// Starts a protocol with this row's form lines, and without votes.
    pub(crate) fn start(&mut self, row: u64, unit: UnitId, lines: Vec<(String, u64)>) {
        self.vote_rows.clear();
        self.protocols.push(TypedProtocol { row, unit, lines, counts: Vec::new() });
    }

    /// Returns whether a row can belong to the last protocol. If it cannot, it starts another observer's copy.
    pub(crate) fn has_room_for(&self, constituency: u32, lines: &[(String, u64)]) -> bool {
        !self.vote_rows.contains_key(&constituency) && self.contradicted_by(lines).is_none()
    }

    /// Checks that a later row of the last protocol repeats its form lines or leaves them empty.
    pub(crate) fn check_lines(&self, row: u64, lines: &[(String, u64)], faults: &mut RowFaults) {
        if let Some(first) = self.contradicted_by(lines) {
            faults.add(row, RowFault::OtherLines { line: first.row });
        }
    }

    fn contradicted_by(&self, lines: &[(String, u64)]) -> Option<&TypedProtocol> {
        self.protocols.last().filter(|first| lines.iter().any(|line| !first.lines.contains(line)))
    }

    /// Adds a row's votes to the last protocol. They are hidden unless `constituency` is the unit's `home`.
    pub(crate) fn add_votes(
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
        } else if let Some(counts) = counts.into_iter().collect() {
            // A row with an unreadable count is left out. That count has already been reported.
            self.hidden.entry(protocol.row).or_default().push((constituency, counts));
        }
    }
}
