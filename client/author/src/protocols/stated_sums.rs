//! Tracks rows that may be totals. They are checked after the last row, because a total may come before its rows.

use super::finding::RowLocation;
use super::notice::Unlikely;
use tamga_tables::read::{OwnedRow, Position, Row, Totals};

/// The maximum number of rows without a station number that are set aside as possible totals. Once the limit is
/// reached, further such rows are immediately checked as protocols.
const HELD_MAX: usize = 1_000;
/// The maximum number of figures to store from rows that are labelled as totals. The stored figures are later checked
/// against the actual sums.
const FIGURES_MAX: usize = 1_600_000;

#[derive(Debug)]
struct StatedSum<T> {
    row: T,
    position: Position,
    figures: Vec<Option<u64>>,
}

/// The rows of totals found in a table so far, and the running sums to check them against.
#[derive(Debug, Default)]
pub(super) struct StatedSums {
    totals: Totals,
    named: Vec<StatedSum<RowLocation>>,
    held: Vec<StatedSum<OwnedRow>>,
    /// The largest figure seen in any protocol so far.
    largest: u64,
}

impl StatedSums {
    /// Adds a protocol's figures to the running sums.
    pub(super) fn add(&mut self, figures: &[Option<u64>]) {
        self.totals.add(figures);
        self.largest = figures.iter().flatten().copied().fold(self.largest, u64::max);
    }

    /// Returns whether any of a row's figures is more than about 1.5 times the largest figure seen in a protocol so
    /// far. Such a row is probably a total.
    pub(super) fn exceeds_protocols(&self, figures: &[Option<u64>]) -> bool {
        figures.iter().flatten().any(|figure| figure / 3 > self.largest / 2)
    }

    /// Marks the position of a subheading row, because a later subtotal may cover only the rows below it.
    pub(super) fn add_subheading(&mut self) {
        self.totals.mark();
    }

    /// Stores a row of totals so that it can be verified later. Returns `false` if the limit on stored rows has been
    /// reached.
    pub(super) fn add_named(&mut self, place: RowLocation, figures: &[Option<u64>]) -> bool {
        let has_capacity = self.named.len() * figures.len().max(16) < FIGURES_MAX;
        if has_capacity {
            self.named.push(StatedSum { row: place, position: self.totals.mark(), figures: figures.to_vec() });
        }
        has_capacity
    }

    /// Sets aside a row without a station number, such as one with a region's name, because it may be a total. Returns
    /// `false` if the row cannot be stored.
    pub(super) fn hold(&mut self, row: &Row<'_>, figures: &[Option<u64>]) -> bool {
        let has_capacity = self.held.len() < HELD_MAX;
        if has_capacity {
            self.held.push(StatedSum { row: row.into(), position: self.totals.mark(), figures: figures.to_vec() });
        }
        has_capacity
    }

    /// Returns the rows that were set aside as possible totals, each paired with `true` if it really is a total.
    pub(super) fn release(&mut self) -> Vec<(OwnedRow, bool)> {
        let held = std::mem::take(&mut self.held);
        let is_sum = |one: &StatedSum<OwnedRow>| self.totals.agrees(one.position, &one.figures) == Some(true);
        let verdicts: Vec<bool> = held.iter().map(is_sum).collect();
        for (one, _) in held.iter().zip(&verdicts).filter(|(_, is_sum)| !**is_sum) {
            self.totals.insert(one.position, &one.figures);
        }
        held.into_iter().map(|one| one.row).zip(verdicts).collect()
    }

    /// Checks each totals row against the sum of the rows that it covers. Call this after [`Self::release`].
    pub(super) fn into_notices(self) -> impl Iterator<Item = (Unlikely, RowLocation)> {
        let Self { totals, named, .. } = self;
        named.into_iter().map(move |one| match totals.agrees(one.position, &one.figures) {
            Some(false) => (Unlikely::WrongSum, one.row),
            _ => (Unlikely::Sum, one.row),
        })
    }
}
