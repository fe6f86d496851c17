//! Builds roll records: a station's roll as sorted chunks, and amendments to several stations' rolls.

use super::RecordBuilder;
use super::draft::Draft;
use super::error::AuthorError;
use ed25519_dalek::SigningKey;
use std::collections::BTreeMap;
use tamga_ledger::ids::{Digest, Maybe, PublicKey, RollLeaf};
use tamga_ledger::kinds::{AmendmentBasis, ROLL_AMENDMENT_LEAVES_MAX, ROLL_CHUNK_LEAVES_MAX, RollAmendment, RollChunk};
use tamga_ledger::record::Scope;
use tamga_ledger::sign::public_key;
use tamga_ledger::submission::Submission;

/// The changes to one station's roll.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct RollChange {
    /// The version of the voter list that is being amended.
    pub list_version: u32,
    /// The number of voters on the roll before the change.
    pub before: usize,
    /// The roll leaves of the voters to remove.
    pub removed: Vec<RollLeaf>,
    /// The roll leaves of the voters to add.
    pub added: Vec<RollLeaf>,
}

impl RecordBuilder {
    /// Drafts amendments to several stations' rolls, in the order in which they must be submitted. All removals come
    /// before any addition, so that a voter who moves is never on two rolls.
    ///
    /// # Errors
    /// Returns [`AuthorError::RollTooLong`] if a roll would have too many voters. Also fails in the same cases as
    /// [`RecordBuilder::draft`].
    pub fn amendment_drafts(
        &self,
        registry: PublicKey,
        changes: &BTreeMap<u32, RollChange>,
        basis: AmendmentBasis,
        document: Option<Digest>,
    ) -> Result<Vec<Draft>, AuthorError> {
        let mut drafts = Vec::new();
        let mut totals: BTreeMap<u32, usize> = changes.iter().map(|(station, one)| (*station, one.before)).collect();
        for is_addition in [false, true] {
            for (station, change) in changes {
                let mut leaves = if is_addition { change.added.clone() } else { change.removed.clone() };
                leaves.sort_unstable();
                for part in leaves.chunks(ROLL_AMENDMENT_LEAVES_MAX) {
                    let total = totals.entry(*station).or_default();
                    *total = if is_addition { *total + part.len() } else { total.saturating_sub(part.len()) };
                    let voters = *total;
                    let total = u32::try_from(voters);
                    let total = total.map_err(|_| AuthorError::RollTooLong { number: *station, voters })?;
                    let bytes: Vec<u8> = part.iter().flat_map(|leaf| leaf.0).collect();
                    let (removed, added) = if is_addition { (Vec::new(), bytes) } else { (bytes, Vec::new()) };
                    let list_version = change.list_version;
                    let document = Maybe(document);
                    let body = RollAmendment { list_version, basis: basis.code(), document, removed, added, total };
                    drafts.push(self.draft(Scope::Station(*station), &[registry], &body)?);
                }
            }
        }
        Ok(drafts)
    }

    /// Builds the records that list a station's whole roll, in the order in which they must be submitted. A station
    /// without voters gets one record with an empty list.
    ///
    /// # Errors
    /// Returns [`AuthorError::RollDuplicate`] if a voter is listed twice, and [`AuthorError::RollTooLong`] if there are
    /// too many voters. Also fails in the same cases as [`RecordBuilder::draft`].
    pub fn roll(
        &self,
        registry: &SigningKey,
        station: u32,
        list_version: u32,
        leaves: Vec<RollLeaf>,
    ) -> Result<Vec<Submission>, AuthorError> {
        let drafts = self.roll_drafts(public_key(registry), station, list_version, leaves)?;
        drafts.into_iter().map(|draft| draft.sign(&[registry])).collect()
    }

    /// Like [`RecordBuilder::roll`], but returns unsigned drafts, for a registry whose key is kept elsewhere.
    ///
    /// # Errors
    /// Fails in the same cases as [`RecordBuilder::roll`].
    pub fn roll_drafts(
        &self,
        registry: PublicKey,
        station: u32,
        list_version: u32,
        mut leaves: Vec<RollLeaf>,
    ) -> Result<Vec<Draft>, AuthorError> {
        leaves.sort_unstable();
        if let Some(pair) = leaves.windows(2).find(|pair| pair[0] == pair[1]) {
            let times = leaves.iter().filter(|leaf| **leaf == pair[0]).count();
            return Err(AuthorError::RollDuplicate { number: station, times });
        }
        let total = u32::try_from(leaves.len());
        let total = total.map_err(|_| AuthorError::RollTooLong { number: station, voters: leaves.len() })?;
        // The cast is lossless, because the number of leaves fits in a `u32`.
        let chunks = leaves.len().div_ceil(ROLL_CHUNK_LEAVES_MAX).max(1) as u32;
        let parts = (0..chunks).map(|number| {
            let first = number as usize * ROLL_CHUNK_LEAVES_MAX;
            let part = leaves.iter().skip(first).take(ROLL_CHUNK_LEAVES_MAX);
            let leaves = part.flat_map(|leaf| leaf.0).collect();
            RollChunk { list_version, number, chunks, total, leaves }
        });
        parts.map(|chunk| self.draft(Scope::Station(station), &[registry], &chunk)).collect()
    }
}
