//! Definition part 11, which makes the ledger a [parallel count](crate::parallel) (since rules version 5).

use super::{Base, Definition};
use crate::ids::{Digest, Maybe};
use minicbor::{Decode, Encode};

/// The settings of a parallel count.
#[derive(Debug, Clone, PartialEq, Eq, Encode, Decode)]
#[cbor(array)]
pub struct ParallelCount {
    /// The most ballots that one constituency may get from stations that do not show its counts. No copy has them.
    #[n(0)]
    pub remote_ballots_max: u32,
    /// The number of stations in the random sample, or 0 if there is none.
    #[n(1)]
    pub sample_size: u32,
    /// The [commitment](crate::parallel::commit_to_sample) to the sample's seed.
    #[n(2)]
    pub sample_commitment: Maybe<Digest>,
}

impl ParallelCount {
    /// Creates the settings. `sample` is the size of the sample and the commitment to its seed.
    #[must_use]
    pub fn new(remote_ballots_max: u32, sample: Option<(u32, Digest)>) -> Self {
        let (size, commitment) = sample.unzip();
        Self { remote_ballots_max, sample_size: size.unwrap_or(0), sample_commitment: Maybe(commitment) }
    }

    pub(super) fn check_against(&self, definition: &Definition) -> Result<(), String> {
        // An official figure for a whole station, minus the copy of one unit, would reveal the other unit.
        if let Some(number) = definition.find_unbounded_station() {
            return Err(format!("in a parallel count, station {number} needs a ceiling and exactly one unit"));
        }
        let choices = definition.choices();
        let is_in_copies = |base: &Base| matches!(base, Base::ValidBallots | Base::AllBallots);
        if !is_in_copies(&choices.majority_base) || !is_in_copies(&choices.share_base) {
            return Err("a parallel count measures shares against valid ballots or all ballots".to_owned());
        }
        if definition.carried_keys().is_some() {
            return Err("a parallel count carries no keys".to_owned());
        }
        let sizes = if self.sample_commitment.0.is_some() { 2..=definition.stations().len() } else { 0..=0 };
        if sizes.contains(&(self.sample_size as usize)) {
            Ok(())
        } else {
            Err("a sample needs a commitment, and between two stations and all of them".to_owned())
        }
    }
}

impl Definition {
    pub(super) fn add_parallel(&mut self, settings: ParallelCount) -> Result<(), String> {
        if self.is_parallel() {
            return Err("the settings of the parallel count are given twice".to_owned());
        }
        self.parallel = Some(settings);
        Ok(())
    }

    /// Returns whether this is an unofficial count, in which observers' copies stand in for the protocols.
    #[must_use]
    pub const fn is_parallel(&self) -> bool {
        self.parallel.is_some()
    }

    /// Returns the settings of a parallel count, or `None` for an official ledger.
    #[must_use]
    pub const fn parallel(&self) -> Option<&ParallelCount> {
        self.parallel.as_ref()
    }
}
