//! The commission's nationwide sums of remote ballots, and of stations' own counts that are too small to show.

use super::World;
use crate::error::{OutOfOrder, RunResult};
use std::sync::{Mutex, PoisonError};
use tamga_author::author::admitted_root;
use tamga_author::counting::{Aggregator, CountingError, Opening};
use tamga_ledger::ids::Digest;
use tamga_ledger::kinds::Basis;
use tamga_ledger::submission::Submission;

/// The running sums of the units' counts and blinding factors. Each constituency has one sum for the machine count and
/// one for the hand count. Memory use does not depend on the number of units.
#[derive(Debug)]
pub struct Sums([Vec<Mutex<Aggregator>>; 2]);

impl Sums {
    /// Creates an empty running total for each constituency and each kind of count (machine or hand).
    #[must_use]
    pub fn new(constituencies: u32) -> Self {
        let row = |basis| (1..=constituencies).map(|number| Mutex::new(Aggregator::new(basis, number))).collect();
        Self(Basis::ALL.map(row))
    }

    fn at(&self, basis: Basis, constituency: u32) -> Option<&Mutex<Aggregator>> {
        self.0[basis as usize].get((constituency as usize).checked_sub(1)?)
    }

    /// Adds the opening of one unit's commitment to the running sum for its constituency and its kind of count (machine
    /// or hand).
    ///
    /// # Errors
    /// Fails if the constituency is unknown, or if the opening does not fit the sum.
    pub fn add(&self, opening: &Opening) -> Result<(), CountingError> {
        let unknown = CountingError::UnknownConstituency(opening.constituency);
        let sum = self.at(opening.basis, opening.constituency).ok_or(unknown)?;
        sum.lock().unwrap_or_else(PoisonError::into_inner).add(opening)
    }

    /// Returns the opening (the counts and blinding factor) of a constituency's summed commitment, or `None` if nothing
    /// has been added to the sum.
    #[must_use]
    pub fn opening(&self, basis: Basis, constituency: u32) -> Option<Opening> {
        self.at(basis, constituency)?.lock().unwrap_or_else(PoisonError::into_inner).opening()
    }
}

impl World {
    /// Builds the record that opens the nationwide total of a constituency's hidden cells. Returns `None` if the total
    /// is not empty but has too few ballots to be published.
    ///
    /// # Errors
    /// Fails if no cell was added to the total, or if the record cannot be signed.
    pub fn remote_opening(&self, sums: &Sums, basis: Basis, constituency: u32) -> RunResult<Option<Submission>> {
        let opening = sums.opening(basis, constituency).ok_or(OutOfOrder("a sum without any contributions"))?;
        if (1..self.cell_papers_min).contains(&opening.papers()) {
            return Ok(None);
        }
        Ok(Some(self.scribe.remote_opening(&self.commission, &opening)?))
    }

    /// Computes the Merkle root over all admitted voters.
    #[must_use]
    pub fn admitted_root(&self) -> Digest {
        admitted_root(self.population.admitted().map(|voter| self.tag(voter).roll_leaf()).collect())
    }
}
