//! The holders of an election, as the context of every proof.

use curve25519_dalek::ristretto::RistrettoPoint;
use itertools::Itertools;
use tari_bulletproofs_plus::Transcript;

use super::keys::EncryptionKey;
use super::{HiddenError, ensure};
use crate::ids::{ElectionId, RecordId};
use crate::record::UnitId;

/// Maximum number of holders.
pub const HOLDERS_MAX: usize = 7;
/// Maximum value of the threshold (the number of holders needed to open a total).
pub const THRESHOLD_MAX: u8 = 5;

/// The holders named in one Holders record, numbered from 1. A proof made for one set of holders is invalid for any
/// other.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct HolderSet {
    pub(super) election: ElectionId,
    pub(super) record: RecordId,
    threshold: u8,
    keys: Vec<(EncryptionKey, RistrettoPoint)>,
}

/// Checks that the threshold is valid. Opening a total must require at least two holders, and must still be possible if
/// one holder is absent.
pub(super) fn check_threshold(threshold: u8, holders: usize) -> Result<(), HiddenError> {
    let is_valid = (2..=THRESHOLD_MAX).contains(&threshold) && usize::from(threshold) < holders;
    ensure(is_valid && holders <= HOLDERS_MAX, HiddenError::Malformed("threshold"))
}

impl HolderSet {
    /// Creates the set from the contents of the Holders record with id `record`. The caller checks each key's proof of
    /// possession with [`EncryptionKey::verify_possession`].
    ///
    /// # Errors
    /// [`HiddenError::Malformed`] unless 2 ≤ `threshold` ≤ 5, `threshold` < `keys.len()` ≤ 7, and the keys are valid
    /// and distinct.
    pub fn new(
        election: ElectionId,
        record: RecordId,
        threshold: u8,
        keys: &[EncryptionKey],
    ) -> Result<Self, HiddenError> {
        check_threshold(threshold, keys.len())?;
        ensure(keys.iter().array_combinations().all(|[one, other]| one != other), HiddenError::Malformed("keys"))?;
        let keys: Option<Vec<_>> = keys.iter().map(|key| Some((*key, key.decode()?))).collect();
        Ok(Self { election, record, threshold, keys: keys.ok_or(HiddenError::Malformed("keys"))? })
    }

    /// Returns the number of holders that are needed to open a total.
    #[must_use]
    pub const fn threshold(&self) -> u8 {
        self.threshold
    }

    /// Returns the number of holders.
    #[must_use]
    pub fn count(&self) -> usize {
        self.keys.len()
    }

    /// Returns the number of the holder that has this encryption key.
    #[must_use]
    pub fn number_of(&self, key: &EncryptionKey) -> Option<u8> {
        self.keys.iter().zip(1..).find_map(|((known, _), number)| (known == key).then_some(number))
    }

    /// Returns each holder's number and decoded key.
    pub(super) fn points(&self) -> impl Iterator<Item = (u8, &RistrettoPoint)> {
        self.keys.iter().zip(1..).map(|((_, point), number)| (number, point))
    }

    pub(super) fn point(&self, holder: u8) -> Result<RistrettoPoint, HiddenError> {
        self.points().find_map(|(number, point)| (number == holder).then_some(*point)).ok_or(HiddenError::NotAHolder)
    }

    /// Starts a proof transcript that is bound to the election and these holders.
    pub(super) fn start_transcript(&self, label: &'static [u8]) -> Transcript {
        let mut transcript = Transcript::new(label);
        transcript.append_message(b"election", &self.election.0);
        transcript.append_message(b"holders", &self.record.0);
        transcript.append_u64(b"t", self.threshold.into());
        transcript.append_u64(b"n", self.keys.len() as u64);
        for (key, _) in &self.keys {
            transcript.append_message(b"P", &key.0);
        }
        transcript
    }

    /// Starts a proof transcript that is bound to the election, these holders and one unit.
    pub(super) fn start_unit_transcript(&self, label: &'static [u8], unit: UnitId) -> Transcript {
        let mut transcript = self.start_transcript(label);
        transcript.append_u64(b"station", unit.station.into());
        transcript.append_u64(b"unit", unit.unit.into());
        transcript
    }
}
