//! The courier file: a station's unsent records, encrypted to the nodes.
//!
//! ```text
//! file    = "TAMGA/CF" ‖ [ election id, unit, ephemeral key, wrapped keys, ciphertext ]
//! content = [ [* submission], [* [record id, document]] ]
//! ```
//!
//! Identifications contain voters' tags, so neither the courier nor the console that delivers the file may read it. The
//! records share one ciphertext, because a record that arrives before its predecessor could be rejected for good.
//!
//! The content key is wrapped for each node's promise key, which a station knows without ever having connected. The
//! file proves nothing about its sender: each record has its own signatures.

use chacha20poly1305::aead::{Aead, Payload};
use chacha20poly1305::{ChaCha20Poly1305, KeyInit, Nonce};
use curve25519_dalek::MontgomeryPoint;
use curve25519_dalek::edwards::CompressedEdwardsY;
use minicbor::bytes::ByteVec;
use minicbor::{Decode, Encode};
use tamga_platform::entropy::{Entropy, random_bytes};
use zeroize::Zeroizing;

use crate::codec;
use crate::ids::{Digest, ElectionId, PublicKey, RecordId};
use crate::record::UnitId;
use crate::sign::Signer;

/// The maximum size of a courier file. Ten thousand identifications take about a third of it.
pub const COURIER_FILE_BYTES_MAX: usize = 16 << 20;
/// The maximum number of records in a courier file.
const RECORDS_MAX: u64 = 20_000;
const DOCUMENTS_MAX: u64 = 8;
/// The maximum number of keys for which the content key is wrapped.
const RECIPIENTS_MAX: usize = 64;
/// The size of a wrapped key, with its authentication tag.
const WRAPPED_KEY_BYTES: usize = 48;
const MAGIC: &[u8] = b"TAMGA/CF";
const KEY_CONTEXT: &str = "tamga 2026 courier key v1";

/// The reason why a courier file cannot be written or read.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error, tamga_message::ToMessage)]
#[error_code("courier_file")]
pub enum CourierError {
    /// The bytes are not a courier file, or were altered.
    #[error("this is not a courier file, or it is damaged; copy it from the station's computer again")]
    Damaged,
    /// The file exceeds [`COURIER_FILE_BYTES_MAX`], or has too many records.
    #[error("a courier file holds at most 16 MiB and 20,000 records")]
    TooLarge,
    /// The file belongs to another election.
    #[error("this courier file belongs to another election")]
    OtherElection,
    /// The file is not encrypted to this key, or the key is in a device that only signs.
    #[error("this node has no key that decrypts the courier file")]
    NoKey,
}

/// The decrypted content of a courier file.
#[derive(Default, Clone, PartialEq, Eq, Encode, Decode)]
#[cbor(array)]
pub struct CourierContent {
    /// The encoded submissions, in the order in which they must reach the ledger.
    #[n(0)]
    pub submissions: Vec<ByteVec>,
    /// The packed documents, each with the record that names it.
    #[n(1)]
    pub documents: Vec<(RecordId, ByteVec)>,
}

impl std::fmt::Debug for CourierContent {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "CourierContent({} records)", self.submissions.len())
    }
}

/// An encrypted courier file.
#[derive(Debug, Clone, PartialEq, Eq, Encode, Decode)]
#[cbor(array)]
pub struct CourierFile {
    #[n(0)]
    election: ElectionId,
    #[n(1)]
    unit: UnitId,
    /// The sender's one-time X25519 public key.
    #[n(2)]
    ephemeral: Digest,
    /// The content key, encrypted to each node in turn.
    #[n(3)]
    wrapped_keys: ByteVec,
    #[n(4)]
    ciphertext: ByteVec,
}

impl CourierFile {
    /// Encrypts `content` to the promise keys of the nodes, and returns the file's bytes.
    ///
    /// # Errors
    /// [`CourierError::TooLarge`], or [`CourierError::NoKey`] if none of the keys is usable.
    pub fn encrypt(
        election: ElectionId,
        unit: UnitId,
        content: &CourierContent,
        nodes: &[PublicKey],
        entropy: &dyn Entropy,
    ) -> Result<Vec<u8>, CourierError> {
        let secret = Zeroizing::new(random_bytes::<32>(entropy));
        let content_key = Zeroizing::new(random_bytes::<32>(entropy));
        let ephemeral = Digest(MontgomeryPoint::mul_base_clamped(*secret).to_bytes());
        let header = codec::encode(&(election, unit, ephemeral));
        let wrap = |node: &PublicKey| {
            let point = CompressedEdwardsY(node.0).decompress().filter(|point| !point.is_small_order())?;
            let shared = Zeroizing::new(point.to_montgomery().mul_clamped(*secret).to_bytes());
            encrypt_once(&derive_wrapping_key(&shared, &ephemeral, node), &header, &*content_key)
        };
        let wrapped_keys: Vec<u8> = nodes.iter().filter_map(wrap).take(RECIPIENTS_MAX).flatten().collect();
        if wrapped_keys.is_empty() {
            return Err(CourierError::NoKey);
        }
        let plain = Zeroizing::new(codec::encode(content));
        let ciphertext = encrypt_once(&content_key, &header, &plain).filter(|_| has_bounded_lists(&plain));
        let ciphertext = ciphertext.ok_or(CourierError::TooLarge)?.into();
        let file = Self { election, unit, ephemeral, wrapped_keys: wrapped_keys.into(), ciphertext };
        let bytes = [MAGIC, &codec::encode(&file)].concat();
        if bytes.len() > COURIER_FILE_BYTES_MAX { Err(CourierError::TooLarge) } else { Ok(bytes) }
    }

    /// Parses a courier file of this election, without decrypting it.
    ///
    /// # Errors
    /// [`CourierError`] if the file is too large, is malformed or belongs to another election.
    pub fn from_bytes(bytes: &[u8], election: &ElectionId) -> Result<Self, CourierError> {
        if bytes.len() > COURIER_FILE_BYTES_MAX {
            return Err(CourierError::TooLarge);
        }
        let encoded = bytes.strip_prefix(MAGIC).ok_or(CourierError::Damaged)?;
        let file: Self = codec::decode(encoded, COURIER_FILE_BYTES_MAX).map_err(|_| CourierError::Damaged)?;
        if file.wrapped_keys.len() > RECIPIENTS_MAX * WRAPPED_KEY_BYTES {
            return Err(CourierError::Damaged);
        }
        if file.election == *election { Ok(file) } else { Err(CourierError::OtherElection) }
    }

    /// Returns the unit that the file claims to come from.
    #[must_use]
    pub const fn unit(&self) -> UnitId {
        self.unit
    }

    /// Decrypts the file with a node's promise key.
    ///
    /// # Errors
    /// [`CourierError::NoKey`] if the file is not encrypted to `key`, or [`CourierError::Damaged`] if it was altered.
    pub fn decrypt(&self, key: &dyn Signer) -> Result<CourierContent, CourierError> {
        let header = codec::encode(&(self.election, self.unit, self.ephemeral));
        let shared = Zeroizing::new(key.agree(&self.ephemeral.0).ok_or(CourierError::NoKey)?);
        let wrapping_key = derive_wrapping_key(&shared, &self.ephemeral, &key.public_key());
        let unwrap = |wrapped: &[u8]| decrypt_once(&wrapping_key, &header, wrapped);
        let content_key = self.wrapped_keys.chunks(WRAPPED_KEY_BYTES).find_map(unwrap);
        let content_key = content_key.ok_or(CourierError::NoKey)?;
        let content_key = <&[u8; 32]>::try_from(content_key.as_slice()).map_err(|_| CourierError::Damaged)?;
        let plain = decrypt_once(content_key, &header, &self.ciphertext).ok_or(CourierError::Damaged)?;
        if !has_bounded_lists(&plain) {
            return Err(CourierError::TooLarge);
        }
        codec::decode(&plain, COURIER_FILE_BYTES_MAX).map_err(|_| CourierError::Damaged)
    }
}

/// Checks the lengths of the content's lists without allocating. Millions of empty items would fit into a file, and
/// take far more memory once decoded.
fn has_bounded_lists(content: &[u8]) -> bool {
    let check = || {
        let mut decoder = minicbor::Decoder::new(content);
        decoder.array().ok()?;
        let records = decoder.array().ok()?.filter(|records| *records <= RECORDS_MAX)?;
        (0..records).try_for_each(|_| decoder.bytes().ok().map(drop))?;
        decoder.array().ok()?.filter(|documents| *documents <= DOCUMENTS_MAX)
    };
    check().is_some()
}

fn derive_wrapping_key(shared: &[u8; 32], ephemeral: &Digest, node: &PublicKey) -> Zeroizing<[u8; 32]> {
    let mut hasher = blake3::Hasher::new_derive_key(KEY_CONTEXT);
    hasher.update(shared).update(&ephemeral.0).update(&node.0);
    Zeroizing::new(hasher.finalize().into())
}

/// Encrypts with a key that is used for this message only, so the nonce is zero.
fn encrypt_once(key: &[u8; 32], header: &[u8], plain: &[u8]) -> Option<Vec<u8>> {
    ChaCha20Poly1305::new(key.into()).encrypt(&Nonce::default(), Payload { msg: plain, aad: header }).ok()
}

fn decrypt_once(key: &[u8; 32], header: &[u8], ciphertext: &[u8]) -> Option<Zeroizing<Vec<u8>>> {
    let payload = Payload { msg: ciphertext, aad: header };
    ChaCha20Poly1305::new(key.into()).decrypt(&Nonce::default(), payload).ok().map(Zeroizing::new)
}
