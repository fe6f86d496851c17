//! Complaints: public evidence that a station sent a holder a bad share.

use std::fmt;

use minicbor::{Decode, Encode};
use tari_bulletproofs_plus::Transcript;

use super::cells::{ProvenCell, ProvenCells};
use super::encryption::{ShareCipher, ciphertext_len, digest_ciphertext};
use super::group::b;
use super::holders::HolderSet;
use super::keys::{EncryptionKey, HolderSecret, KeyProof};
use super::shares::ShareCommitments;
use super::{HiddenError, ensure};
use crate::commitment::POSITIONS_MAX;
use crate::ids::{Digest, RecordId};
use crate::record::UnitId;

/// A share complaint: a holder's encrypted shares from one cell proof, with the key that decrypts them. Anyone who has
/// the complaint can read those shares.
#[derive(Clone, PartialEq, Eq, Encode, Decode)]
#[cbor(array)]
pub struct Complaint {
    /// The complaining holder's encrypted shares.
    #[cbor(n(0), with = "minicbor::bytes")]
    pub ciphertext: Vec<u8>,
    /// The Diffie-Hellman secret derived from the holder's key and the cell proof's ephemeral key. It decrypts the
    /// shares.
    #[n(1)]
    pub shared_key: EncryptionKey,
    /// The proof that `shared_key` is correct.
    #[n(2)]
    pub proof: KeyProof,
}

/// Omits the complaint's contents, which must not be logged: an unfounded complaint exposes a valid share.
impl fmt::Debug for Complaint {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(out, "Complaint({} bytes of ciphertext)", self.ciphertext.len())
    }
}

fn complaint_transcript(holders: &HolderSet, unit: UnitId, record: RecordId, holder: u8) -> Transcript {
    let mut transcript = holders.start_unit_transcript(b"tamga share complaint v1", unit);
    transcript.append_message(b"record", &record.0);
    transcript.append_u64(b"holder", holder.into());
    transcript
}

/// Succeeds only if decrypting a holder's shares failed because a share was invalid.
fn require_bad_share<T>(decrypted: Result<T, HiddenError>) -> Result<(), HiddenError> {
    match decrypted {
        Ok(_) => Err(HiddenError::FalseComplaint),
        Err(HiddenError::BadShare) => Ok(()),
        Err(error) => Err(error),
    }
}

impl Complaint {
    /// Creates a share complaint without checking that the share is really invalid, or that the complaint is safe to
    /// publish.
    pub(super) fn new_unchecked(
        secret: &HolderSecret,
        holders: &HolderSet,
        unit: UnitId,
        record: RecordId,
        proof: &ProvenCells,
        ciphertext: &[u8],
    ) -> Result<Self, HiddenError> {
        let transcript = complaint_transcript(holders, unit, record, secret.number_in(holders)?);
        let ephemeral_key = proof.decode_ephemeral_key()?;
        Ok(Self {
            ciphertext: ciphertext.to_vec(),
            shared_key: EncryptionKey::from_point(&secret.multiply(&ephemeral_key)),
            proof: secret.prove_knowledge(transcript, &[b().basepoint(), ephemeral_key]),
        })
    }

    /// Verifies that the CellProof with id `record` gave `holder` a bad share. The caller must also check that `proof`
    /// is valid, with [`ProvenCells::verify`] or from a cache.
    ///
    /// # Errors
    /// [`HiddenError::CiphertextMismatch`] or [`HiddenError::KeyProof`] if the evidence is not authentic, and
    /// [`HiddenError::FalseComplaint`] if the share is good. Other errors mean that an argument is malformed.
    pub fn verify(
        &self,
        holders: &HolderSet,
        unit: UnitId,
        record: RecordId,
        proof: &ProvenCells,
        holder: u8,
    ) -> Result<(), HiddenError> {
        proof.check_shape(holders.threshold(), holders.count())?;
        let digest = proof.ciphertext_digest(holder)?;
        let sharings: Vec<ShareCommitments> = proof.cells.iter().map(ProvenCell::sharing).collect();
        let cells: Vec<_> = proof.cells.iter().map(ProvenCell::positions).zip(&sharings).collect();
        self.verify_against(holders, unit, record, holder, &proof.ephemeral_key, digest, &cells)
    }

    /// Like [`verify`](Self::verify), but needs only the data that a node's state keeps about a valid cell proof: the
    /// proof's ephemeral key, the digest of this holder's ciphertext, and, for each cell, its commitments and its
    /// number of ballot positions.
    ///
    /// # Errors
    /// Returns the same errors as [`verify`](Self::verify).
    #[expect(clippy::too_many_arguments, reason = "the state stores these parts of a record separately")]
    pub fn verify_against(
        &self,
        holders: &HolderSet,
        unit: UnitId,
        record: RecordId,
        holder: u8,
        ephemeral_key: &EncryptionKey,
        ciphertext_digest: &Digest,
        cells: &[(usize, &ShareCommitments)],
    ) -> Result<(), HiddenError> {
        let holder_key = holders.point(holder)?;
        let ephemeral_point = ephemeral_key.decode().ok_or(HiddenError::Malformed("ephemeral_key"))?;
        let positions = || cells.iter().map(|(positions, _)| *positions);
        ensure(positions().all(|count| (1..=POSITIONS_MAX).contains(&count)), HiddenError::Malformed("positions"))?;
        let has_length = self.ciphertext.len() == ciphertext_len(cells.len(), positions().sum());
        let is_named = has_length && digest_ciphertext(&self.ciphertext) == *ciphertext_digest;
        ensure(is_named, HiddenError::CiphertextMismatch)?;

        let shared_key = self.shared_key.decode().ok_or(HiddenError::KeyProof)?;
        let pairs = [(b().basepoint(), holder_key), (ephemeral_point, shared_key)];
        self.proof.verify(complaint_transcript(holders, unit, record, holder), &pairs)?;

        let cipher = ShareCipher::new(holders, unit, holder, ephemeral_key, &shared_key);
        require_bad_share(cipher.decrypt_unchecked(positions(), &self.ciphertext).and_then(|shares| {
            shares.iter().zip(cells).try_for_each(|(share, (_, sharing))| share.verify(holder, sharing))
        }))
    }
}

impl HolderSecret {
    /// Creates a complaint about this holder's share in the CellProof with id `record`.
    ///
    /// The record's proofs are verified first. An invalid record may have copied another unit's ephemeral key, and a
    /// complaint about it would then expose that unit's share.
    ///
    /// # Errors
    /// [`HiddenError::FalseComplaint`] if the share is good, or an error of [`ProvenCells::verify`] or
    /// [`decrypt_shares`](Self::decrypt_shares).
    pub fn complain(
        &self,
        holders: &HolderSet,
        unit: UnitId,
        record: RecordId,
        proof: &ProvenCells,
        ciphertext: &[u8],
    ) -> Result<Complaint, HiddenError> {
        proof.verify(holders, unit)?;
        require_bad_share(self.decrypt_shares(holders, unit, proof, ciphertext))?;
        Complaint::new_unchecked(self, holders, unit, record, proof, ciphertext)
    }
}
