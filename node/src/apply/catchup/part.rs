//! Verifies one part of a catch-up transfer. Nothing that the peer sent is trusted.
//!
//! The target is a checkpoint cosigned by a quorum of organisations. A part is proven if it starts where this node's
//! ledger ends, and a consistency proof shows that the extended tree is a prefix of the target. Its entries are then
//! exactly those of the published ledger, whichever peer sent them. Altered, missing, reordered or invented entries
//! fail the proof.

use bytes::Bytes;
use tamga_ledger::evidence::{Claim, Link, WhichTree};
use tamga_ledger::note::VerifiedCheckpoint;
use tamga_ledger::tree::{
    ConsistencyProof, ENTRY_BYTES_MAX, Hash, LeafIndex, ProofError, Roots, TreeHead, TwinConsistencyProof,
    TwinFrontier, TwinProofError,
};
use tamga_ledger::trust::Trust;

use crate::apply::rejudge::ParsedEntry;
use crate::proto::EntriesPart;

/// The maximum number of entries in one catch-up message.
pub(super) const PART_ENTRIES_MAX: usize = 2_048;
/// The size threshold for a catch-up message, in bytes. No more entries are added once the entries and confidential
/// bodies in the message reach this size.
pub(super) const PART_BYTES: usize = 1 << 20;
/// The maximum number of published checkpoints in one catch-up message.
pub(super) const PART_CHECKPOINTS_MAX: usize = 64;
/// A sentinel value in a confidential body's 16-bit length prefix. It means that the real length follows as a `u32`.
const LONG_BODY: u16 = u16::MAX;

/// A defect in a catch-up message. Messages from honest peers never have such defects.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub(super) enum InvalidPart {
    #[error("a part begins at leaf {found} where leaf {expected} was due")]
    WrongPlace { expected: u64, found: u64 },
    #[error("a part without entries, or with more than was asked for")]
    WrongLength,
    #[error("a part is malformed: {0}")]
    Malformed(&'static str),
    #[error("entry {0} of the ledger cannot be read as one")]
    Entry(LeafIndex),
    #[error("a proof has the wrong form: {0}")]
    ProofForm(#[from] ProofError),
    #[error("entries up to {size} are not those of the published ledger: {source}")]
    Unproven {
        size: u64,
        #[source]
        source: TwinProofError,
    },
    #[error("the entries end at the target's size with other roots")]
    OtherRoots,
    #[error("the confidential body of entry {0} is missing or is not the one the record names")]
    Body(LeafIndex),
    /// This one is no defect, but another peer must be asked.
    #[error("the confidential body of entry {0} has been erased")]
    Erased(LeafIndex),
    #[error("a checkpoint among the entries does not verify: {0}")]
    Checkpoint(String),
}

/// A validly signed, published checkpoint that is inconsistent with another published checkpoint.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct Contradiction {
    pub(super) size: u64,
    /// The published ledger's actual root hashes, at the same tree size as the conflicting checkpoint.
    pub(super) roots: Roots,
    /// The root hashes claimed by a checkpoint that contradicts the published ledger.
    pub(super) claimed: Roots,
    pub(super) note: String,
}

impl Contradiction {
    /// Builds an accusation against the signers of a checkpoint that contradicts the ledger. The accusation includes
    /// the ledger's real root at that checkpoint's size, and a consistency proof from this root to the `target`
    /// checkpoint.
    pub(super) fn claim(self, target: String, proof: &EntriesPart) -> Option<Claim> {
        let sha256 = self.roots.sha256 != self.claimed.sha256;
        let (tree, root, hashes) = if sha256 {
            (WhichTree::Sha256, self.roots.sha256, &proof.sha256_proof)
        } else {
            (WhichTree::Blake3, self.roots.blake3, &proof.blake3_proof)
        };
        let link = Link { tree, root, path: path(hashes.clone()).ok()? };
        Some(Claim::Notes { first: self.note, second: target, link: Some(link) })
    }
}

/// A chunk of entries that is proven to belong to the published ledger. Only [`prove`] creates one.
#[derive(Debug)]
pub(super) struct ProvenPart {
    pub(super) round: Vec<ParsedEntry>,
    pub(super) checkpoints: Vec<VerifiedCheckpoint>,
    /// The frontier of the ledger's Merkle trees after these entries are appended.
    pub(super) frontier: TwinFrontier,
    pub(super) contradiction: Option<Contradiction>,
}

/// Verifies a chunk of entries received during catch-up. It must extend the Merkle trees summarised by `frontier`, end
/// at or before leaf `upto`, and be consistent with the tree head `target`.
pub(super) fn prove(
    part: EntriesPart,
    frontier: TwinFrontier,
    upto: u64,
    target: &TreeHead,
    trust: &Trust,
) -> Result<ProvenPart, InvalidPart> {
    let first = frontier.size().get();
    if part.first_leaf != first {
        return Err(InvalidPart::WrongPlace { expected: first, found: part.first_leaf });
    }
    let entries = split(&part.entries, take_length).ok_or(InvalidPart::Malformed("entries"))?;
    let bodies = split(&part.bodies, take_body_length).ok_or(InvalidPart::Malformed("confidential bodies"))?;
    if entries.is_empty() || entries.len() != bodies.len() || first + entries.len() as u64 > upto {
        return Err(InvalidPart::WrongLength);
    }
    if part.checkpoints.len() > PART_CHECKPOINTS_MAX {
        return Err(InvalidPart::Malformed("too many checkpoints"));
    }
    let checkpoints = verify_checkpoints(&part.checkpoints, first, first + entries.len() as u64, trust)?;
    let (frontier, contradiction) = grow(frontier, &entries, &checkpoints)?;
    lead_to(&frontier.head(), target, part.sha256_proof, part.blake3_proof)?;
    let mut round = Vec::with_capacity(entries.len());
    for ((entry, body), leaf) in entries.iter().zip(&bodies).zip(first..) {
        let leaf = LeafIndex::new(leaf).unwrap_or_default();
        round.push(ParsedEntry::new(leaf, entry.to_vec(), body.to_vec()).map_err(|_| InvalidPart::Entry(leaf))?);
    }
    Ok(ProvenPart { round, checkpoints, frontier, contradiction })
}

/// Verifies the signed checkpoints in `notes` against the trust policy. The checkpoints must be in ascending order of
/// size, and each size must be greater than `first` and at most `end`.
fn verify_checkpoints(
    notes: &[String],
    first: u64,
    end: u64,
    trust: &Trust,
) -> Result<Vec<VerifiedCheckpoint>, InvalidPart> {
    let mut before = first;
    let mut checkpoints = Vec::with_capacity(notes.len());
    for note in notes {
        let verified = trust.verify_checkpoint(note.as_bytes());
        let verified = verified.map_err(|error| InvalidPart::Checkpoint(error.to_string()))?;
        let size = verified.checkpoint().size.get();
        if size <= before || size > end {
            return Err(InvalidPart::Checkpoint(format!("size {size} does not belong to this part")));
        }
        before = size;
        checkpoints.push(verified);
    }
    Ok(checkpoints)
}

/// Appends received entries to both Merkle trees, and compares the resulting roots with each checkpoint's roots. A
/// mismatch is evidence of a false checkpoint only once the entries have been proven to belong to the published ledger.
fn grow(
    mut frontier: TwinFrontier,
    entries: &[&[u8]],
    checkpoints: &[VerifiedCheckpoint],
) -> Result<(TwinFrontier, Option<Contradiction>), InvalidPart> {
    let mut due = checkpoints.iter().peekable();
    let mut contradiction = None;
    for entry in entries {
        frontier.push_entry(entry).map_err(|_| InvalidPart::WrongLength)?;
        if let Some(verified) = due.next_if(|verified| verified.checkpoint().size == frontier.size())
            && verified.checkpoint().roots != frontier.roots()
        {
            let size = frontier.size().get();
            let note = verified.note().to_string();
            let roots = frontier.roots();
            let claimed = verified.checkpoint().roots;
            contradiction = Some(Contradiction { size, roots, claimed, note });
        }
    }
    Ok((frontier, contradiction))
}

fn lead_to(head: &TreeHead, target: &TreeHead, sha256: Vec<Bytes>, blake3: Vec<Bytes>) -> Result<(), InvalidPart> {
    if head.size == target.size {
        return if head.roots == target.roots { Ok(()) } else { Err(InvalidPart::OtherRoots) };
    }
    let proof = TwinConsistencyProof {
        sha256: ConsistencyProof::new(path(sha256)?)?,
        blake3: ConsistencyProof::new(path(blake3)?)?,
    };
    proof.verify(head, target).map_err(|source| InvalidPart::Unproven { size: head.size.get(), source })
}

fn path(hashes: Vec<Bytes>) -> Result<Vec<Hash>, InvalidPart> {
    let hash = |bytes: &Bytes| <[u8; 32]>::try_from(bytes.as_ref()).map(Hash::new);
    hashes.iter().map(hash).collect::<Result<_, _>>().map_err(|_| InvalidPart::Malformed("a hash of a proof"))
}

/// Returns whether a part consists of the entry at `leaf`, without a confidential body.
pub(super) fn lacks_body(part: &EntriesPart, leaf: LeafIndex) -> bool {
    part.first_leaf == leaf.get() && matches!(split(&part.bodies, take_body_length).as_deref(), Some([[]]))
}

/// Appends an entry with a length prefix.
pub(super) fn put(into: &mut Vec<u8>, bytes: &[u8]) {
    debug_assert!(bytes.len() <= ENTRY_BYTES_MAX, "longer ones are in no ledger");
    into.extend_from_slice(&(bytes.len() as u16).to_be_bytes());
    into.extend_from_slice(bytes);
}

/// Appends a confidential body with a length prefix. For a long body, the prefix is [`LONG_BODY`] followed by a `u32`.
/// Only bodies that contain encrypted shares can be that long.
pub(super) fn put_body(into: &mut Vec<u8>, bytes: &[u8]) {
    if bytes.len() < usize::from(LONG_BODY) {
        return put(into, bytes);
    }
    into.extend_from_slice(&LONG_BODY.to_be_bytes());
    into.extend_from_slice(&(bytes.len() as u32).to_be_bytes());
    into.extend_from_slice(bytes);
}

/// Reads the length prefix written by [`put`], and returns it with the bytes that follow.
fn take_length(bytes: &[u8]) -> Option<(usize, &[u8])> {
    let (length, rest) = bytes.split_first_chunk()?;
    Some((usize::from(u16::from_be_bytes(*length)), rest))
}

/// Like [`take_length`], but reads the prefix written by [`put_body`].
fn take_body_length(bytes: &[u8]) -> Option<(usize, &[u8])> {
    let Some(rest) = bytes.strip_prefix(&LONG_BODY.to_be_bytes()) else { return take_length(bytes) };
    let (length, rest) = rest.split_first_chunk()?;
    Some((u32::from_be_bytes(*length) as usize, rest))
}

/// Splits length-prefixed items. Returns `None` if the input is truncated or has too many items for one catch-up
/// message.
fn split(mut bytes: &[u8], take_length: impl Fn(&[u8]) -> Option<(usize, &[u8])>) -> Option<Vec<&[u8]>> {
    let mut all = Vec::new();
    while !bytes.is_empty() {
        let (length, rest) = take_length(bytes)?;
        let (one, rest) = rest.split_at_checked(length)?;
        if all.len() == PART_ENTRIES_MAX {
            return None;
        }
        all.push(one);
        bytes = rest;
    }
    Some(all)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn bodies_of_every_length_survive_a_transfer_and_short_ones_keep_their_encoding() {
        let bodies = [0, 1, 65_534, 65_535, 65_536, 196_608, 0].map(|length| vec![0xff; length]);
        let mut encoded = Vec::new();
        bodies.iter().for_each(|body| put_body(&mut encoded, body));
        assert_eq!(encoded[..7], [0, 0, 0, 1, 0xff, 0xff, 0xfe]);
        assert!(split(&encoded, take_body_length).unwrap() == bodies);
        assert_eq!(split(&encoded[..encoded.len() - 3], take_body_length), None);
    }
}
