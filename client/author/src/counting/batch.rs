//! Builds a ballot scanner's committed batches.

use super::cells::commit_cell;
use super::{CountingError, CountsByConstituency, Opening};
use std::fmt;
use tamga_ledger::commitment::{Blinding, BlindingPurpose, Counts};
use tamga_ledger::definition::Definition;
use tamga_ledger::ids::ElectionId;
use tamga_ledger::kinds::{BallotBatch, Basis, Code};
use tamga_ledger::record::UnitId;
use zeroize::{Zeroize as _, ZeroizeOnDrop};

/// A unit's secret seed of 32 random bytes. It is zeroed on drop and never printed.
///
/// **Use a seed for only one unit in one election.** Each blinding factor is derived from the seed, the batch number
/// and the constituency. Two units with the same seed, or a rehearsal and the real election, would commit with the same
/// blinding factors. The difference between two such commitments hides nothing, so anyone reading the ledger could see
/// how individual ballots were marked. A program with one seed for several units must call [`of_unit`](Self::of_unit)
/// for each.
#[derive(Clone, PartialEq, Eq)]
pub struct UnitSeed([u8; 32]);

impl UnitSeed {
    /// Wraps 32 random bytes as a seed.
    #[must_use]
    pub const fn new(bytes: [u8; 32]) -> Self {
        Self(bytes)
    }

    /// Derives the seed for one unit in one election.
    ///
    /// The same seed file may have been used at a rehearsal, or for both the polling room and the mobile box. Without
    /// this step the blinding factors would repeat, and two commitments together would reveal how individual ballots
    /// were marked.
    #[must_use]
    pub fn of_unit(&self, election: &ElectionId, unit: UnitId) -> Self {
        let mut hasher = blake3::Hasher::new_derive_key("tamga 2026 seed of a unit's batches v1");
        hasher.update(&self.0).update(&election.0);
        hasher.update(&unit.station.to_be_bytes()).update(&unit.unit.to_be_bytes());
        Self(*hasher.finalize().as_bytes())
    }

    pub(super) const fn bytes(&self) -> &[u8; 32] {
        &self.0
    }
}

impl Drop for UnitSeed {
    fn drop(&mut self) {
        self.0.zeroize();
    }
}

impl ZeroizeOnDrop for UnitSeed {}

impl fmt::Debug for UnitSeed {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("UnitSeed(secret)")
    }
}

/// Builds the commitments for a unit's successive ballot batches, and keeps the running totals that are needed to open
/// those commitments after voting.
///
/// Invariant: `sums[i]` opens the sum of the commitments for constituency `i + 1` in all batches so far.
#[derive(Debug, Clone)]
pub struct BatchBuilder {
    seed: UnitSeed,
    sums: Vec<Sum>,
    number: u32,
    complete: bool,
}

#[derive(Debug, Clone)]
struct Sum {
    constituency: u32,
    counts: Counts,
    blinding: Option<Blinding>,
}

impl BatchBuilder {
    /// Creates a builder with no batches. The seed must not be shared with another unit; see [`UnitSeed`].
    ///
    /// # Errors
    /// [`CountingError::Counts`] if a constituency has too many ballot positions. This cannot happen with a valid
    /// definition.
    pub fn new(seed: UnitSeed, definition: &Definition) -> Result<Self, CountingError> {
        let sum = |constituency: &tamga_ledger::kinds::Constituency| {
            let number = constituency.number;
            let counts = Counts::zero(constituency.positions());
            let counts = counts.map_err(|error| CountingError::Counts { constituency: number, error })?;
            Ok(Sum { constituency: number, counts, blinding: None })
        };
        let sums = definition.constituencies().iter().map(sum).collect::<Result<_, _>>()?;
        Ok(Self { seed, sums, number: 0, complete: false })
    }

    /// Builds the next batch, which commits to the ballots scanned since the previous one. On error, the builder is
    /// unchanged.
    ///
    /// # Errors
    /// [`CountingError`] if the final batch was already made, or the counts do not fit the definition.
    pub fn batch(&mut self, counts: &CountsByConstituency, last: bool) -> Result<BallotBatch, CountingError> {
        if self.complete {
            return Err(CountingError::AfterLast);
        }
        if let Some(unknown) = counts.keys().find(|number| !self.sums.iter().any(|sum| sum.constituency == **number)) {
            return Err(CountingError::UnknownConstituency(*unknown));
        }
        let number = self.number + 1;
        let mut cells = Vec::with_capacity(self.sums.len());
        let mut sums = Vec::with_capacity(self.sums.len());
        for sum in &self.sums {
            let positions = sum.counts.as_slice().len();
            let purpose = (BlindingPurpose::BallotBatch, u64::from(number));
            let given = counts.get(&sum.constituency);
            let (cell, counts, blinding) = commit_cell(&self.seed, purpose, sum.constituency, positions, given)?;
            sums.push(sum.add(&counts, &blinding)?);
            cells.push(cell);
        }
        (self.sums, self.number, self.complete) = (sums, number, last);
        Ok(BallotBatch { number, cells, last: Code::from(last) })
    }

    /// Returns the number of the latest batch, or 0 if there is none.
    #[must_use]
    pub const fn batches(&self) -> u32 {
        self.number
    }

    /// Returns whether the final batch has been made.
    #[must_use]
    pub const fn is_complete(&self) -> bool {
        self.complete
    }

    /// Returns the counts and blinding factor that open each constituency's total, in definition order. Empty before
    /// the first batch.
    #[must_use]
    pub fn openings(&self) -> Vec<Opening> {
        self.sums.iter().filter_map(|sum| self.opening(sum.constituency)).collect()
    }

    /// Returns the number of ballots so far, across all constituencies.
    #[must_use]
    pub fn papers(&self) -> u64 {
        self.sums.iter().map(|sum| sum.counts.total()).sum()
    }

    /// Returns the opening (counts and blinding factor) of one constituency's total, or `None` before the first batch.
    ///
    /// A unit may only publish the opening for its own constituency.
    #[must_use]
    pub fn opening(&self, constituency: u32) -> Option<Opening> {
        let sum = self.sums.iter().find(|sum| sum.constituency == constituency)?;
        let blinding = sum.blinding.clone()?;
        Some(Opening { basis: Basis::Machine, constituency, counts: sum.counts.clone(), blinding })
    }
}

impl Sum {
    fn add(&self, counts: &Counts, blinding: &Blinding) -> Result<Self, CountingError> {
        let constituency = self.constituency;
        let counts = self.counts.add(counts).map_err(|error| CountingError::Counts { constituency, error })?;
        let blinding = self.blinding.as_ref().map_or_else(|| blinding.clone(), |sum| sum.add(blinding));
        Ok(Self { constituency, counts, blinding: Some(blinding) })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Checks the derivation of a unit's seed against an independent implementation of FORMAT.md §11. The derivation
    /// must not change, because later software versions must still be able to recreate a unit's lost part (its file of
    /// secret counts).
    #[test]
    fn unit_batch_seed_is_derived_as_the_format_specifies() {
        let of = |election, station, unit| {
            let seed = UnitSeed::new([7; 32]).of_unit(&ElectionId([election; 32]), UnitId { station, unit });
            hex::encode(seed.bytes())
        };
        assert_eq!(of(3, 4, 2), "a7485e5e7c5e51792372dbc57823641e6657f18118fbc84bd16d334f8a9d653d");
        for (election, station, unit) in [(2, 4, 2), (3, 2, 4), (3, 4, 1), (3, 5, 2)] {
            assert_ne!(of(election, station, unit), of(3, 4, 2));
        }
    }
}
