//! Logs what the signers of a record knew, which the order of arrival does not show.
//!
//! A signed record can be held back. So an act, a statement or a seal states in its nonce how many entries its drafter
//! had seen, and a key's sequence numbers order its copies. A board's count states there that it had no audit code.
//! No verdict reads any of this.

use crate::ids::Nonce;
use crate::kinds::{CountersignFinding, Stage};
use crate::record::Record;
use crate::rules::Content;
use crate::state::State;
use minicbor::{Decode, Encode};
use std::collections::{BTreeMap, BTreeSet};
use tamga_platform::planted;

/// The first bytes of a nonce that states a size.
const SEEN_TAG: [u8; 4] = *b"seen";
const NO_CODE_TAG: [u8; 6] = *b"nocode";

/// Returns a nonce which states that a record's drafter had seen `size` entries. It keeps the last half of `random`.
#[must_use]
pub fn nonce_with_seen_size(random: Nonce, size: u64) -> Nonce {
    let mut bytes = random.0;
    bytes[..4].copy_from_slice(&SEEN_TAG);
    bytes[4..8].copy_from_slice(&u32::try_from(size).unwrap_or(u32::MAX).to_be_bytes());
    Nonce(bytes)
}

/// Returns a nonce which states that a board had no audit code, so that its mismatches are piles it could not compare.
#[must_use]
pub fn nonce_without_audit_code(random: Nonce) -> Nonce {
    let mut bytes = random.0;
    bytes[..NO_CODE_TAG.len()].copy_from_slice(&NO_CODE_TAG);
    Nonce(bytes)
}

/// Returns how many entries a record's drafter had seen, if its nonce says so.
#[must_use]
pub fn seen_size(record: &Record) -> Option<u64> {
    Some(u32::from_be_bytes(*record.nonce.0.strip_prefix(&SEEN_TAG)?.first_chunk()?).into())
}

/// Returns the number of entries that the record at `leaf` can answer.
pub(super) fn count_answerable(record: &Record, leaf: u64) -> u64 {
    match seen_size(record) {
        None => leaf,
        Some(_) if planted::is("answer-dated-by-arrival") => leaf,
        Some(size) if (1..=leaf).contains(&size) => size,
        // Nobody has seen more entries than there are, so this drafter is only believed to know the genesis.
        Some(_) => 1,
    }
}

/// The Archive seal's statement about the entries that its signers saw.
#[derive(Debug, Clone, Copy, Encode, Decode)]
#[cbor(array)]
pub(crate) struct ArchiveTiming {
    /// The size of the head that the seal names.
    #[n(0)]
    pub(crate) size: u64,
    /// Whether its nonce states a size, which no program did before revision 3 of the assessment.
    #[n(1)]
    pub(crate) states_seen_size: bool,
}

#[derive(Debug, Clone, Default, Encode, Decode)]
#[cbor(array)]
pub(super) struct SigningLog {
    /// The sequence number of each copy, by its leaf.
    #[n(0)]
    copies: BTreeMap<u64, u64>,
    #[n(1)]
    archive: Option<ArchiveTiming>,
    /// The leaves of the counts by boards that had no audit code.
    #[n(2)]
    without_code: BTreeSet<u64>,
}

impl State {
    /// Returns the sequence number of the copy at `leaf`.
    pub(crate) fn copy_sequence(&self, leaf: u64) -> Option<u64> {
        self.indexes.claim_log.signing.copies.get(&leaf).copied()
    }

    /// Returns whether the board whose count is at `leaf` had no audit code.
    pub(crate) fn lacked_audit_code(&self, leaf: u64) -> bool {
        self.indexes.claim_log.signing.without_code.contains(&leaf)
    }

    pub(crate) fn archive_timing(&self) -> Option<ArchiveTiming> {
        self.indexes.claim_log.signing.archive
    }

    /// Returns `None` unless the record is an Archive seal.
    pub(crate) fn read_archive_timing(&self, content: &Content, record: &Record) -> Option<ArchiveTiming> {
        let Content::Seal(seal) = content else { return None };
        (seal.stage == Stage::Archive)
            .then(|| ArchiveTiming { size: seal.size, states_seen_size: seen_size(record).is_some() })
    }

    /// Logs what the accepted record at `leaf` says about its signing.
    pub(crate) fn log_signing(&mut self, content: &Content, record: &Record, leaf: u64) {
        if let Some(archive) = self.read_archive_timing(content, record) {
            self.indexes.claim_log.signing.archive = Some(archive);
        } else if matches!(content, Content::Countersign(one) if one.finding == CountersignFinding::Copy) {
            self.indexes.claim_log.signing.copies.insert(leaf, record.sequence);
        } else if matches!(content, Content::PileCount(_)) && record.nonce.0.starts_with(&NO_CODE_TAG) {
            self.indexes.claim_log.signing.without_code.insert(leaf);
        }
    }
}
