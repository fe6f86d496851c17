//! Computes the national total of a constituency's cells that are not shown individually.

use super::{CountingError, Opening};
use tamga_ledger::commitment::{Blinding, Counts};
use tamga_ledger::kinds::Basis;

/// Adds up the units' hidden counts for one constituency, from either the machine or the hand count. Only the total is
/// kept, so no single cell can be recovered from it.
#[derive(Debug, Clone)]
pub struct Aggregator {
    basis: Basis,
    constituency: u32,
    sum: Option<(Counts, Blinding)>,
    cells: usize,
}

impl Aggregator {
    /// Creates an empty aggregator.
    #[must_use]
    pub const fn new(basis: Basis, constituency: u32) -> Self {
        Self { basis, constituency, sum: None, cells: 0 }
    }

    /// Adds one unit's opening (its cell's counts and blinding factor). On error, the total is unchanged.
    ///
    /// # Errors
    /// [`CountingError::Mixed`] if the opening is for another constituency or basis, or [`CountingError::Counts`] if
    /// its counts cannot be added.
    pub fn add(&mut self, opening: &Opening) -> Result<(), CountingError> {
        if (opening.basis, opening.constituency) != (self.basis, self.constituency) {
            return Err(CountingError::Mixed {
                found: opening.constituency,
                found_basis: opening.basis,
                due: self.constituency,
                due_basis: self.basis,
            });
        }
        let constituency = self.constituency;
        self.sum = Some(match &self.sum {
            None => (opening.counts.clone(), opening.blinding.clone()),
            Some((counts, blinding)) => {
                let counts = counts.add(&opening.counts);
                let counts = counts.map_err(|error| CountingError::Counts { constituency, error })?;
                (counts, blinding.add(&opening.blinding))
            }
        });
        self.cells += 1;
        Ok(())
    }

    /// Returns how many cells have been added to the total.
    #[must_use]
    pub const fn cells(&self) -> usize {
        self.cells
    }

    /// Returns the number of ballots added so far.
    #[must_use]
    pub fn papers(&self) -> u64 {
        self.sum.as_ref().map_or(0, |(counts, _)| counts.total())
    }

    /// Returns the summed counts and blinding factor that open the total's commitment, or `None` if nothing was added.
    #[must_use]
    pub fn opening(&self) -> Option<Opening> {
        let (counts, blinding) = self.sum.clone()?;
        Some(Opening { basis: self.basis, constituency: self.constituency, counts, blinding })
    }
}
