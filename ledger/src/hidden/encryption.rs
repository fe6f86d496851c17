//! The ciphertexts that carry a record's shares to the holders.
//!
//! A record's confidential body is one ciphertext for each holder, concatenated. They have equal lengths, which follow
//! from the public body, so the body needs no framing.

use chacha20poly1305::aead::Aead;
use chacha20poly1305::{ChaCha20Poly1305, KeyInit, Nonce};
use curve25519_dalek::ristretto::RistrettoPoint;
use zeroize::Zeroizing;

use super::HiddenError::{self, BadShare, CiphertextMismatch, NotAHolder};
use super::cells::{CELLS_MAX, ProvenCell, ProvenCells, RECORD_POSITIONS_MAX};
use super::ensure;
use super::group::ELEMENT_BYTES;
use super::holders::{HOLDERS_MAX, HolderSet};
use super::keys::{EncryptionKey, HolderSecret};
use super::shares::{Share, check_shares};
use crate::ids::Digest;
use crate::record::UnitId;

const KEY_CONTEXT: &str = "tamga 2025 share key v1";
const DIGEST_CONTEXT: &str = "tamga 2025 share ciphertext v1";
const TAG_BYTES: usize = 16;

/// The maximum size of a cell proof's confidential body, which holds the encrypted shares of all holders.
pub const CIPHERTEXTS_BYTES_MAX: usize = HOLDERS_MAX * ciphertext_len(CELLS_MAX, RECORD_POSITIONS_MAX);

/// Computes the digest by which a cell proof record refers to one holder's encrypted shares.
#[must_use]
pub fn digest_ciphertext(ciphertext: &[u8]) -> Digest {
    Digest(blake3::derive_key(DIGEST_CONTEXT, ciphertext))
}

/// The cipher that encrypts one holder's shares in one cell proof record. Its key is used for a single message, so the
/// nonce is zero.
pub(super) struct ShareCipher<'a> {
    holders: &'a HolderSet,
    unit: UnitId,
    holder: u8,
    cipher: ChaCha20Poly1305,
}

impl<'a> ShareCipher<'a> {
    pub(super) fn new(
        holders: &'a HolderSet,
        unit: UnitId,
        holder: u8,
        ephemeral_key: &EncryptionKey,
        shared_key: &RistrettoPoint,
    ) -> Self {
        let mut hasher = blake3::Hasher::new_derive_key(KEY_CONTEXT);
        hasher.update(&holders.election.0).update(&holders.record.0);
        hasher.update(&unit.station.to_be_bytes()).update(&unit.unit.to_be_bytes()).update(&[holder]);
        hasher.update(&ephemeral_key.0).update(Zeroizing::new(shared_key.compress()).as_bytes());
        let key = Zeroizing::new(<[u8; 32]>::from(hasher.finalize()));
        Self { holders, unit, holder, cipher: ChaCha20Poly1305::new((&*key).into()) }
    }

    pub(super) fn encrypt(&self, plaintext: &[u8]) -> Result<Vec<u8>, HiddenError> {
        self.cipher.encrypt(&Nonce::default(), plaintext).map_err(|_| BadShare)
    }

    /// Decrypts one share per cell, without checking the shares against their commitments. `positions` gives each
    /// cell's number of ballot positions.
    pub(super) fn decrypt_unchecked(
        &self,
        positions: impl Iterator<Item = usize>,
        ciphertext: &[u8],
    ) -> Result<Vec<Share>, HiddenError> {
        let plaintext = Zeroizing::new(self.cipher.decrypt(&Nonce::default(), ciphertext).map_err(|_| BadShare)?);
        let mut rest = plaintext.as_slice();
        positions
            .map(|count| Share::decode(rest.split_off(..(count + 1) * ELEMENT_BYTES)?))
            .collect::<Option<_>>()
            .ok_or(BadShare)
    }

    /// Decrypts and checks the share of each cell. The caller must already have checked the record's field lengths and
    /// the ciphertext's digest.
    pub(super) fn decrypt(&self, proof: &ProvenCells, ciphertext: &[u8]) -> Result<Vec<Share>, HiddenError> {
        let shares = self.decrypt_unchecked(proof.cells.iter().map(ProvenCell::positions), ciphertext)?;
        check_shares(proof.statement(self.holders, self.unit), self.holder, &proof.cells, &shares)?;
        Ok(shares)
    }
}

/// Returns the length in bytes of one holder's encrypted shares for `cells` cells with a total of `positions` ballot
/// positions.
pub(super) const fn ciphertext_len(cells: usize, positions: usize) -> usize {
    (positions + cells) * ELEMENT_BYTES + TAG_BYTES
}

impl ProvenCells {
    /// Returns the length of each holder's ciphertext.
    #[must_use]
    pub fn ciphertext_len(&self) -> usize {
        ciphertext_len(self.cells.len(), self.positions())
    }

    /// Checks the length and digest of one holder's ciphertext.
    ///
    /// # Errors
    /// [`HiddenError::NotAHolder`] or [`HiddenError::CiphertextMismatch`].
    pub(crate) fn check_ciphertext(&self, holder: u8, ciphertext: &[u8]) -> Result<(), HiddenError> {
        let digest = *self.ciphertext_digest(holder)?;
        ensure(ciphertext.len() == self.ciphertext_len() && digest_ciphertext(ciphertext) == digest, CiphertextMismatch)
    }

    /// Checks the length of a confidential body, and the digest of every ciphertext in it.
    ///
    /// # Errors
    /// [`HiddenError::CiphertextMismatch`].
    pub fn check_ciphertexts(&self, body: &[u8]) -> Result<(), HiddenError> {
        let digests = self.split_body(body)?.map(digest_ciphertext);
        ensure(digests.eq(self.ciphertext_digests.iter().copied()), CiphertextMismatch)
    }

    /// Returns one holder's ciphertext from a confidential body, after checking its digest.
    ///
    /// # Errors
    /// [`HiddenError::NotAHolder`] or [`HiddenError::CiphertextMismatch`].
    pub fn extract_ciphertext<'a>(&self, body: &'a [u8], holder: u8) -> Result<&'a [u8], HiddenError> {
        let index = self.holder_index(holder)?;
        let ciphertext = self.split_body(body)?.nth(index).ok_or(CiphertextMismatch)?;
        self.check_ciphertext(holder, ciphertext)?;
        Ok(ciphertext)
    }

    pub(super) fn ciphertext_digest(&self, holder: u8) -> Result<&Digest, HiddenError> {
        self.holder_index(holder).map(|index| &self.ciphertext_digests[index])
    }

    fn holder_index(&self, holder: u8) -> Result<usize, HiddenError> {
        usize::from(holder).checked_sub(1).filter(|index| *index < self.ciphertext_digests.len()).ok_or(NotAHolder)
    }

    fn split_body<'a>(&self, body: &'a [u8]) -> Result<std::slice::Chunks<'a, u8>, HiddenError> {
        let expected = self.ciphertext_len().checked_mul(self.ciphertext_digests.len());
        ensure(expected == Some(body.len()), CiphertextMismatch)?;
        Ok(body.chunks(self.ciphertext_len()))
    }
}

impl HolderSecret {
    /// Decrypts this holder's shares from a cell proof record, and checks them against the record's commitments.
    /// Returns one share for each cell, in order. This does not verify the record's proofs.
    ///
    /// # Errors
    /// [`HiddenError::BadShare`] if the station sent a bad share, which is grounds for a complaint.
    /// [`HiddenError::CiphertextMismatch`] if `ciphertext` is not the one that the record names.
    /// [`HiddenError::NotAHolder`] or [`HiddenError::Malformed`] if the key or the record does not fit `holders`.
    pub fn decrypt_shares(
        &self,
        holders: &HolderSet,
        unit: UnitId,
        proof: &ProvenCells,
        ciphertext: &[u8],
    ) -> Result<Vec<Share>, HiddenError> {
        let holder = self.number_in(holders)?;
        proof.check_shape(holders.threshold(), holders.count())?;
        proof.check_ciphertext(holder, ciphertext)?;
        let shared_key = Zeroizing::new(self.multiply(&proof.decode_ephemeral_key()?));
        ShareCipher::new(holders, unit, holder, &proof.ephemeral_key, &shared_key).decrypt(proof, ciphertext)
    }
}
