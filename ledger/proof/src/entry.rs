//! Ledger entries. An entry is a record together with its verdict, and forms one leaf of both Merkle trees.
//!
//! Only the entry's bytes are hashed (FORMAT.md §6).

use crate::codec::{self, CodecError};
use crate::ids::{KeyId, RecordId};
use crate::record::SignedRecord;
use crate::verdict::{Flag, Verdict};
use minicbor::{Decode, Encode};

/// The entry format version that this code reads and writes.
pub(crate) const ENTRY_VERSION: u64 = 1;
/// Maximum size of an entry, set by the `u16` length prefix in a C2SP entry bundle.
pub const ENTRY_BYTES_MAX: usize = 65_535;
/// Maximum number of flags on a verdict. A protocol can break at most 32 control relations, and no rule adds more than
/// 16 other flags.
pub(crate) const FLAGS_MAX: usize = 48;

/// The wire format of a leaf.
#[derive(Debug, Clone, PartialEq, Eq, Encode, Decode)]
#[cbor(array)]
struct EntryBytes {
    #[n(0)]
    version: u64,
    #[n(1)]
    time_ms: u64,
    #[n(2)]
    verdict: u8,
    #[n(3)]
    code: u16,
    #[n(4)]
    flags: Vec<Flag>,
    #[n(5)]
    form: u8,
    #[n(6)]
    #[cbor(with = "minicbor::bytes")]
    payload: Vec<u8>,
}

/// A record with its verdict and the time that the ledger assigned to it.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Entry {
    /// The ledger time of the entry, in Unix milliseconds. It only decreases from one leaf to the next after a clock
    /// error of more than ten minutes.
    pub time_ms: u64,
    /// The outcome of judging the record.
    pub verdict: Verdict,
    /// The record, or the stub that replaces it.
    pub payload: Payload,
}

/// The content of an entry.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Payload {
    /// The signed record itself.
    Full(SignedRecord),
    /// A placeholder for a rejected record whose content must not become public.
    Stub(Stub),
}

/// The metadata kept for a rejected record whose content must not become public.
#[derive(Debug, Clone, PartialEq, Eq, Encode, Decode)]
#[cbor(array)]
pub struct Stub {
    /// The id of the rejected record.
    #[n(0)]
    pub id: RecordId,
    /// The record's kind, as a number.
    #[n(1)]
    pub kind: u16,
    /// The keys that signed the record.
    #[n(2)]
    pub signers: Vec<KeyId>,
    /// The index of the record's author in the list of signers.
    #[n(3)]
    pub author: u32,
    /// The sequence number that the author gave the record.
    #[n(4)]
    pub sequence: u64,
}

impl Entry {
    /// Encodes the entry as leaf bytes.
    #[must_use]
    pub fn to_bytes(&self) -> Vec<u8> {
        let (form, payload) = match &self.payload {
            Payload::Full(signed) => (0, signed.to_bytes()),
            Payload::Stub(stub) => (1, codec::encode(stub)),
        };
        codec::encode(&EntryBytes {
            version: ENTRY_VERSION,
            time_ms: self.time_ms,
            verdict: self.verdict.number(),
            code: self.verdict.code(),
            flags: self.verdict.flags().to_vec(),
            form,
            payload,
        })
    }

    /// Decodes leaf bytes.
    ///
    /// # Errors
    /// An [`EntryError`] if the bytes are malformed, or [`EntryError::Version`] if they use a newer format.
    pub fn from_bytes(bytes: &[u8]) -> Result<Self, EntryError> {
        let raw: EntryBytes = codec::decode(bytes, ENTRY_BYTES_MAX)?;
        if raw.version != ENTRY_VERSION {
            return Err(EntryError::Version(raw.version));
        }
        if raw.flags.len() > FLAGS_MAX || !raw.flags.is_sorted() {
            return Err(EntryError::Verdict);
        }
        let verdict = Verdict::from_parts(raw.verdict, raw.code, raw.flags).ok_or(EntryError::Verdict)?;
        let payload = match (raw.form, &verdict) {
            (0, _) => Payload::Full(codec::decode(&raw.payload, ENTRY_BYTES_MAX)?),
            (1, Verdict::Refused(_)) => Payload::Stub(codec::decode(&raw.payload, ENTRY_BYTES_MAX)?),
            _ => return Err(EntryError::Form(raw.form)),
        };
        Ok(Self { time_ms: raw.time_ms, verdict, payload })
    }

    /// Returns the id of the entry's record.
    #[must_use]
    pub fn record_id(&self) -> RecordId {
        match &self.payload {
            Payload::Full(signed) => signed.id(),
            Payload::Stub(stub) => stub.id,
        }
    }
}

/// An error from decoding an entry.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error, tamga_message::ToMessage)]
#[error_code("entry")]
pub enum EntryError {
    /// The bytes are not canonical or have the wrong structure.
    #[error("the entry is not canonical: {0}")]
    Codec(#[from] CodecError),
    /// The entry has an unsupported format version.
    #[error("entry version {0} is not supported; this software reads version {ENTRY_VERSION}")]
    Version(u64),
    /// The verdict number, code and flags do not form a valid verdict.
    #[error("the verdict, its code and its flags are inconsistent, or a code is unknown")]
    Verdict,
    /// The entry's payload is neither a full record nor a stub, or its type is not allowed with the entry's verdict.
    #[error("form {0} does not exist or is not allowed with this verdict (a stub is always rejected)")]
    Form(u8),
}
