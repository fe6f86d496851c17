//! Tracks rows that may be totals. They are checked after the last row, because a total may come before its rows.

use super::finding::RowLocation;
use super::notice::Unlikely;
use tamga_tables::read::{OwnedRow, Position, Row, Totals};

/// The maximum number of rows without a station number to hold back. Later ones are checked as protocols immediately.
const HELD_MAX: usize = 1_000;
/// The maximum number of figures from labelled totals that are kept for comparison with their rows.
const FIGURES_MAX: usize = 1_600_000;

#[derive(Debug)]
struct StatedSum<T> {
    row: T,
    position: Position,
    figures: Vec<Option<u64>>,
}

/// The totals of a table so far.
#[derive(Debug, Default)]
pub(super) struct StatedSums {
    totals: Totals,
    named: Vec<StatedSum<RowLocation>>,
    held: Vec<StatedSum<OwnedRow>>,
    /// The largest figure of any protocol.
    largest: u64,
}

impl StatedSums {
    /// Adds a protocol.
    pub(super) fn add(&mut self, figures: &[Option<u64>]) {
        self.totals.add(figures);
        self.largest = figures.iter().flatten().copied().fold(self.largest, u64::max);
    }

    /// Returns whether a row has a figure about 1.5 times the largest in any protocol so far, which suggests a total.
    pub(super) fn exceeds_protocols(&self, figures: &[Option<u64>]) -> bool {
        figures.iter().flatten().any(|figure| figure / 3 > self.largest / 2)
    }

    /// Records a subheading, at which a subtotal may start.
    pub(super) fn add_subheading(&mut self) {
        self.totals.mark();
    }

    /// Records a row that is known to be a total. Returns false if there are too many to compare.
    pub(super) fn add_named(&mut self, place: RowLocation, figures: &[Option<u64>]) -> bool {
        let has_capacity = self.named.len() * figures.len().max(16) < FIGURES_MAX;
        if has_capacity {
            self.named.push(StatedSum { row: place, position: self.totals.mark(), figures: figures.to_vec() });
        }
        has_capacity
    }

    /// Holds back a row without a station number, such as one under a region's name. Returns false if it cannot.
    pub(super) fn hold(&mut self, row: &Row<'_>, figures: &[Option<u64>]) -> bool {
        let has_capacity = self.held.len() < HELD_MAX;
        if has_capacity {
            self.held.push(StatedSum { row: row.into(), position: self.totals.mark(), figures: figures.to_vec() });
        }
        has_capacity
    }

    /// Returns the rows that were held back, each with whether it is a total.
    pub(super) fn release(&mut self) -> Vec<(OwnedRow, bool)> {
        let held = std::mem::take(&mut self.held);
        let is_sum = |one: &StatedSum<OwnedRow>| self.totals.agrees(one.position, &one.figures) == Some(true);
        let verdicts: Vec<bool> = held.iter().map(is_sum).collect();
        for (one, _) in held.iter().zip(&verdicts).filter(|(_, is_sum)| !**is_sum) {
            self.totals.insert(one.position, &one.figures);
        }
        held.into_iter().map(|one| one.row).zip(verdicts).collect()
    }

    /// Compares each named total with its rows. Call this after [`Self::release`].
    pub(super) fn into_notices(self) -> impl Iterator<Item = (Unlikely, RowLocation)> {
        let Self { totals, named, .. } = self;
        named.into_iter().map(move |one| match totals.agrees(one.position, &one.figures) {
            Some(false) => (Unlikely::WrongSum, one.row),
            _ => (Unlikely::Sum, one.row),
        })
    }
}
