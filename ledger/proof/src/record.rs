//! Signed records: a header shared by all kinds, and a body whose format depends on the kind.
//!
//! A record is an array of 13 elements (FORMAT.md §3). The signatures are stored next to it rather than inside it, so
//! the record id does not depend on them. [`SignedRecord`] is encoded as `[record bytes, [signature, …]]`, with one
//! signature per signer, in the order of the signers.

mod kind;

pub use kind::{Body, CONFIDENTIAL_BYTES_MAX, ConfidentialClass, Kind, Title};

use crate::codec::{self, CodecError};
use crate::ids::{Digest, ElectionId, KeyId, Maybe, Nonce, RecordId, Signature};
use crate::sign::{self, Domain, SignatureCheck, VerificationKey};
use ed25519_dalek::SigningKey;
use minicbor::{Decode, Encode};

/// The header version that this code reads and writes.
pub const RECORD_FORMAT: u64 = 1;
/// The maximum size of a record, in bytes. It is chosen so that a whole entry fits in the 65,535 bytes that a C2SP
/// entry bundle allows per entry. The budget is 57,344 bytes for the record, 32 × 66 for up to 32 signatures, 9 for
/// framing, and 900 for the time, verdict and flags.
pub const RECORD_BYTES_MAX: usize = 56 * 1024;
/// Maximum number of signers of one record.
pub const SIGNERS_MAX: usize = 32;
/// Maximum size of a signed record.
pub const SIGNED_RECORD_BYTES_MAX: usize = RECORD_BYTES_MAX + SIGNERS_MAX * 66 + 16;

/// The part of the election that a record concerns: the whole election, a constituency, a station or a unit. It is used
/// for permission checks, and is encoded as a level number and up to two ids.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum Scope {
    /// The whole election.
    Election,
    /// One constituency.
    Constituency(u32),
    /// One station with all its units.
    Station(u32),
    /// One unit of a station: the voting hall or a mobile ballot box.
    Unit(UnitId),
}

/// Identifies a unit of a polling station. The voting hall is unit 1, and mobile ballot boxes are numbered from 2.
///
/// It has no `Display`, because people know a station by its code, which only the election's definition has.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Encode, Decode, serde::Serialize, serde::Deserialize)]
#[cbor(array)]
pub struct UnitId {
    /// Station number.
    #[n(0)]
    pub station: u32,
    /// Unit number within the station.
    #[n(1)]
    pub unit: u32,
}

impl UnitId {
    /// Returns whether the unit is a mobile ballot box rather than the station's voting hall.
    #[must_use]
    pub const fn is_mobile(self) -> bool {
        self.unit > 1
    }

    /// Formats the unit's numbers in records as `7/1`, for JSON and for bytes that are hashed or stored.
    #[must_use]
    pub fn format_numbers(self) -> String {
        format!("{}/{}", self.station, self.unit)
    }
}

impl std::fmt::Debug for UnitId {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str(&self.format_numbers())
    }
}

impl Scope {
    /// Returns whether a key with this scope may sign records with scope `other`.
    #[must_use]
    pub fn covers(&self, other: &Self) -> bool {
        match (self, other) {
            (Self::Election, _) => true,
            (Self::Station(a), Self::Station(b)) => a == b,
            (Self::Station(a), Self::Unit(b)) => *a == b.station,
            (a, b) => a == b,
        }
    }

    /// Returns the station that contains this scope, if there is one.
    #[must_use]
    pub fn station(&self) -> Option<u32> {
        match self {
            Self::Station(station) | Self::Unit(UnitId { station, .. }) => Some(*station),
            Self::Election | Self::Constituency(_) => None,
        }
    }

    const fn parts(self) -> (u8, u32, u32) {
        match self {
            Self::Election => (0, 0, 0),
            Self::Constituency(constituency) => (1, constituency, 0),
            Self::Station(station) => (2, station, 0),
            Self::Unit(UnitId { station, unit }) => (3, station, unit),
        }
    }
}

impl<C> Encode<C> for Scope {
    fn encode<W: minicbor::encode::Write>(
        &self,
        e: &mut minicbor::Encoder<W>,
        c: &mut C,
    ) -> Result<(), minicbor::encode::Error<W::Error>> {
        self.parts().encode(e, c)
    }
}

impl<'b, C> Decode<'b, C> for Scope {
    fn decode(d: &mut minicbor::Decoder<'b>, c: &mut C) -> Result<Self, minicbor::decode::Error> {
        match <(u8, u32, u32)>::decode(d, c)? {
            (0, 0, 0) => Ok(Self::Election),
            (1, constituency, 0) => Ok(Self::Constituency(constituency)),
            (2, station, 0) => Ok(Self::Station(station)),
            (3, station, unit) => Ok(Self::Unit(UnitId { station, unit })),
            _ => Err(minicbor::decode::Error::message("not a scope: a level 0 to 3 and the numbers it uses")),
        }
    }
}

/// A record: the header fields and the encoded body.
#[derive(Debug, Clone, PartialEq, Eq, Encode, Decode)]
#[cbor(array)]
pub struct Record {
    /// The header version, [`RECORD_FORMAT`].
    #[n(0)]
    pub format: u64,
    /// The election that this record belongs to. It is all zeros in the genesis record and nowhere else.
    #[n(1)]
    pub election: ElectionId,
    /// The record's [`Kind`], as a number.
    #[n(2)]
    pub kind: u16,
    /// The format version of the body, which is numbered separately for each record kind.
    #[n(3)]
    pub kind_version: u16,
    /// The part of the election that the record concerns.
    #[n(4)]
    pub scope: Scope,
    /// The ids of the keys that sign the record, in ascending order without duplicates. All of them must sign, and no
    /// others.
    #[n(5)]
    pub signers: Vec<KeyId>,
    /// Which of the signers is the author, as an index into `signers`.
    #[n(6)]
    pub author: u32,
    /// The author's sequence number for this record. Each number may be used only once.
    #[n(7)]
    pub sequence: u64,
    /// The record's expiry time, in Unix milliseconds. The record is rejected if the ledger time is later. Zero means
    /// that it never expires.
    #[n(8)]
    pub not_after_ms: u64,
    /// The record that this one corrects, if any.
    #[n(9)]
    pub supersedes: Maybe<RecordId>,
    /// A random value that makes the record's id unguessable.
    #[n(10)]
    pub nonce: Nonce,
    /// The canonical encoding of the record's public body.
    #[n(11)]
    #[cbor(with = "minicbor::bytes")]
    pub body: Vec<u8>,
    /// The BLAKE3 hash of the confidential body (context `tamga 2025 confidential body v1`), if there is one.
    #[n(12)]
    pub confidential: Maybe<Digest>,
}

impl Record {
    /// Returns whether the record is of this kind, in any body version.
    #[must_use]
    pub const fn is_kind(&self, kind: Kind) -> bool {
        self.kind == kind as u16
    }

    /// Returns the id of the author's key. Sequence numbers are counted per author key.
    #[must_use]
    pub fn author_key(&self) -> Option<KeyId> {
        self.signers.get(usize::try_from(self.author).ok()?).copied()
    }

    /// Creates a record with no confidential body, to be signed by `keys`. The first key is the author.
    #[must_use]
    pub fn draft<B: Body>(
        election: ElectionId,
        scope: Scope,
        keys: &[&SigningKey],
        sequence: u64,
        nonce: Nonce,
        body: &B,
    ) -> Self {
        let signers: Vec<KeyId> = keys.iter().map(|key| sign::public_key(key).id()).collect();
        Self::draft_for(election, scope, &signers, sequence, nonce, body)
    }

    /// Like [`draft`](Self::draft), but takes key ids, for when the secret keys are held elsewhere.
    #[must_use]
    pub fn draft_for<B: Body>(
        election: ElectionId,
        scope: Scope,
        keys: &[KeyId],
        sequence: u64,
        nonce: Nonce,
        body: &B,
    ) -> Self {
        let author = keys.first();
        let mut signers = keys.to_vec();
        signers.sort_unstable();
        let author = signers.iter().position(|id| Some(id) == author).unwrap_or(0) as u32;
        Self {
            format: RECORD_FORMAT,
            election,
            kind: B::KIND as u16,
            kind_version: B::VERSION,
            scope,
            signers,
            author,
            sequence,
            not_after_ms: 0,
            supersedes: Maybe(None),
            nonce,
            body: body.to_bytes(),
            confidential: Maybe(None),
        }
    }

    /// Encodes the record canonically. These bytes are signed (with a domain separation prefix) and hashed to produce
    /// the id.
    #[must_use]
    pub fn to_bytes(&self) -> Vec<u8> {
        codec::encode(self)
    }

    /// Signs the record with `keys`, which must be exactly its signers, in any order.
    ///
    /// # Errors
    /// [`SignError`] if the keys are not exactly the record's signers.
    pub fn sign(&self, keys: &[&SigningKey]) -> Result<SignedRecord, SignError> {
        let bytes = self.to_bytes();
        let mut signed: Vec<(KeyId, Signature)> =
            keys.iter().map(|key| (sign::public_key(key).id(), sign::sign(key, Domain::Record, &bytes))).collect();
        signed.sort_by_key(|(id, _)| *id);
        if !signed.iter().map(|(id, _)| id).eq(&self.signers) {
            return Err(SignError);
        }
        Ok(SignedRecord { record: bytes, signatures: signed.into_iter().map(|(_, signature)| signature).collect() })
    }
}

/// The keys supplied for signing do not match the signers that the record lists.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error, tamga_message::ToMessage)]
#[error_code("sign")]
#[error("the given keys do not match the record's signers")]
pub struct SignError;

/// An encoded record with its unverified signatures, as transmitted and stored.
#[derive(Debug, Clone, PartialEq, Eq, Encode, Decode)]
#[cbor(array)]
pub struct SignedRecord {
    /// Canonical bytes of the [`Record`].
    #[n(0)]
    #[cbor(with = "minicbor::bytes")]
    pub record: Vec<u8>,
    /// One signature per signer, in the same order as the signers.
    #[n(1)]
    pub signatures: Vec<Signature>,
}

impl SignedRecord {
    /// The record's id.
    #[must_use]
    pub fn id(&self) -> RecordId {
        RecordId::from_record_bytes(&self.record)
    }

    /// Encodes the record and its signatures canonically.
    #[must_use]
    pub fn to_bytes(&self) -> Vec<u8> {
        codec::encode(self)
    }

    /// Decodes the record and validates its header. This does not verify the signatures.
    ///
    /// # Errors
    /// A [`RecordError`] if the record is malformed or its header is invalid.
    pub fn parse(&self) -> Result<Record, RecordError> {
        let record: Record = codec::decode(&self.record, RECORD_BYTES_MAX)?;
        if record.format != RECORD_FORMAT {
            return Err(RecordError::Format(record.format));
        }
        if record.signers.is_empty() || record.signers.len() > SIGNERS_MAX {
            return Err(RecordError::SignerCount(record.signers.len()));
        }
        if !record.signers.is_sorted_by(|a, b| a < b) {
            return Err(RecordError::SignerOrder);
        }
        if record.author_key().is_none() {
            return Err(RecordError::Author);
        }
        if self.signatures.len() != record.signers.len() {
            return Err(RecordError::SignatureCount {
                signers: record.signers.len(),
                signatures: self.signatures.len(),
            });
        }
        Ok(record)
    }

    /// Strictly verifies every signature, using `find` to look up the keys.
    ///
    /// # Errors
    /// [`RecordError::UnknownKey`] if `find` returns `None`, or [`RecordError::Signature`] for an invalid signature.
    pub fn verify(&self, record: &Record, find: impl Fn(&KeyId) -> Option<VerificationKey>) -> Result<(), RecordError> {
        self.verify_by(record, find, &mut VerificationKey::verify)
    }

    /// Like [`verify`](Self::verify), but uses the callback `holds` to check each signature.
    ///
    /// # Errors
    /// Returns the same errors as [`verify`](Self::verify).
    pub fn verify_by(
        &self,
        record: &Record,
        find: impl Fn(&KeyId) -> Option<VerificationKey>,
        holds: &mut SignatureCheck<'_>,
    ) -> Result<(), RecordError> {
        for (id, signature) in record.signers.iter().zip(&self.signatures) {
            let key = find(id).ok_or(RecordError::UnknownKey(*id))?;
            if !holds(&key, Domain::Record, &self.record, signature) {
                return Err(RecordError::Signature(*id));
            }
        }
        Ok(())
    }
}

/// An error from decoding a record or verifying its signatures. A record that fails these checks never enters the
/// ledger.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error, tamga_message::ToMessage)]
#[error_code("record")]
pub enum RecordError {
    /// The bytes are not canonical, or do not have the structure of a header.
    #[error("the record is not canonical: {0}")]
    Codec(#[from] CodecError),
    /// The header version is unsupported.
    #[error("record format {0} is not supported; this software reads format {RECORD_FORMAT}")]
    Format(u64),
    /// There are no signers, or too many.
    #[error("{0} signers; a record must have 1 to {SIGNERS_MAX}")]
    SignerCount(usize),
    /// The signers are out of order or contain a duplicate.
    #[error("the signers are out of order or repeated")]
    SignerOrder,
    /// The index that identifies the record's author is outside the list of signers.
    #[error("the author is not one of the signers")]
    Author,
    /// The number of signatures differs from the number of signers.
    #[error("{signers} signers but {signatures} signatures; every signer must sign, and no one else")]
    SignatureCount {
        /// The number of signers in the header.
        signers: usize,
        /// The number of signatures supplied.
        signatures: usize,
    },
    /// A signer's key is not registered.
    #[error("key {0} is not registered in this election")]
    UnknownKey(KeyId),
    /// The signature by this key is invalid.
    #[error("the signature of key {0} does not verify")]
    Signature(KeyId),
}
