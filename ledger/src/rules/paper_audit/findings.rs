//! The counts that a paper audit has received, and who may still count each pile.
//!
//! A *pile* is a unit's ballots for one constituency. It is counted at most twice, and both counts are kept. The crate
//! `paper_audit` decides which of them stands.

use super::{BallotCondition, PaperAudit};
use crate::ids::KeyId;
use crate::record::UnitId;
use crate::verdict::Refusal;
use minicbor::{Decode, Encode};
use std::collections::btree_map::Entry;

/// An accepted [`AuditCount`](super::AuditCount) or [`PileCount`](super::PileCount).
#[derive(Debug, Clone, PartialEq, Eq, Encode, Decode)]
#[cbor(array)]
pub struct RecordedAuditCount {
    /// The leaf index of the record.
    #[n(0)]
    pub leaf: u64,
    /// The names of the organisations that signed.
    #[n(1)]
    pub board: Vec<String>,
    /// The condition of the ballots.
    #[n(2)]
    pub condition: BallotCondition,
    /// The board's counts, by ballot position. Empty unless it counted the pile whose counts the protocol shows.
    #[n(3)]
    pub counts: Vec<u64>,
    /// The constituencies whose hidden cells do not match the paper ballots, in ascending order.
    #[n(4)]
    pub mismatches: Vec<u32>,
    /// The audit board's value for the protocol line that a majority is measured against.
    #[n(5)]
    pub line: u64,
    #[n(6)]
    pub(super) piles: Option<Vec<u32>>,
    #[n(7)]
    pub(super) signers: Option<Vec<KeyId>>,
}

impl RecordedAuditCount {
    /// Returns the constituencies whose piles the board counted, or `None` if the plan has no method. Such a count
    /// covers all of the plan's constituencies.
    #[must_use]
    pub fn piles(&self) -> Option<&[u32]> {
        self.piles.as_deref()
    }

    /// Returns whether the count covers the pile of `constituency`, which must be one of the plan's.
    #[must_use]
    pub fn covers(&self, constituency: u32) -> bool {
        self.piles().is_none_or(|piles| piles.contains(&constituency))
    }

    /// Returns the delegated keys that signed, in ascending order. The list is empty if the plan has no method.
    #[must_use]
    pub fn signers(&self) -> &[KeyId] {
        self.signers.as_deref().unwrap_or_default()
    }
}

impl PaperAudit {
    fn later_counts_of(&self, unit: UnitId) -> &[RecordedAuditCount] {
        self.later_counts.as_ref().and_then(|later| later.get(&unit)).map_or(&[], Vec::as_slice)
    }

    /// Iterates over the counts of a unit's pile for one of the plan's constituencies, oldest first. There are at most
    /// two.
    pub fn counts_of(&self, unit: UnitId, constituency: u32) -> impl Iterator<Item = &RecordedAuditCount> {
        self.counts_of_unit(unit).filter(move |count| count.covers(constituency))
    }

    /// Iterates over the counts of any of a unit's piles, oldest first.
    pub(crate) fn counts_of_unit(&self, unit: UnitId) -> impl Iterator<Item = &RecordedAuditCount> {
        self.counts.get(&unit).into_iter().chain(self.later_counts_of(unit))
    }

    /// Iterates over all counts in ascending order of unit, and oldest first for each unit.
    pub fn all_counts(&self) -> impl Iterator<Item = (UnitId, &RecordedAuditCount)> {
        self.counts.iter().flat_map(move |(unit, first)| {
            std::iter::once(first).chain(self.later_counts_of(*unit)).map(move |count| (*unit, count))
        })
    }

    /// Checks that the earlier counts leave room for the keys in `board` to count a unit's pile for `constituency`.
    ///
    /// # Errors
    /// [`Refusal::AuditExists`] if the pile takes no more counts, and [`Refusal::KeyNotAuthorised`] if one of the keys
    /// signed its first count.
    pub fn check_board(&self, unit: UnitId, constituency: u32, board: &[KeyId]) -> Result<(), Refusal> {
        let mut earlier = self.counts_of(unit, constituency);
        let Some(first) = earlier.next() else { return Ok(()) };
        if self.method.is_none() || earlier.next().is_some() {
            return Err(Refusal::AuditExists);
        }
        if first.signers().iter().any(|key| board.contains(key)) { Err(Refusal::KeyNotAuthorised) } else { Ok(()) }
    }

    pub(super) fn add_count(&mut self, unit: UnitId, count: RecordedAuditCount) {
        match self.counts.entry(unit) {
            Entry::Vacant(first) => {
                first.insert(count);
            }
            Entry::Occupied(_) => self.later_counts.get_or_insert_default().entry(unit).or_default().push(count),
        }
    }
}
