//! The file format of a court bundle.

use crate::codec::{self, CodecError};
use crate::history::{History, HistoryError};
use crate::ids::{Digest, RecordId};
use crate::tree::{
    Blake3Tree, ConsistencyProof, Hash, LeafIndex, MultiProof, PROOF_HASHES_MAX, Sha256Tree, TwinConsistencyProof,
};
use minicbor::{Decode, Encode};

/// Maximum size of a court bundle, in bytes. The limit is twice the size of a bundle for a constituency of 100,000
/// voters, including confidential bodies.
pub const COURT_BYTES_MAX: usize = 256 << 20;
/// Maximum number of checkpoints in a court bundle.
pub const LINKS_MAX: usize = 256;
/// Maximum length of a court bundle's `tool` and `order` fields, in bytes.
pub const TEXT_BYTES_MAX: usize = 1_024;
const FORMAT: &str = "tamga/court/v1";

/// The part of the election that a court bundle (an extract of the ledger for a court) is about.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, serde::Serialize)]
#[serde(rename_all = "kebab-case")]
pub enum Subject {
    /// The court bundle covers one station and its units.
    Station(u32),
    /// The court bundle covers one constituency and its stations.
    Constituency(u32),
    /// The court bundle covers the records with these ids, which are in ascending order.
    Records(Vec<RecordId>),
}

/// A published checkpoint, with the proof that it extends the previous one. The first checkpoint's proof is empty.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Link {
    /// The checkpoint, as a signed note.
    pub note: String,
    /// The proofs, for the SHA-256 and BLAKE3 trees, that this checkpoint extends the previous one.
    pub proof: TwinConsistencyProof,
}

/// A ledger entry in a court bundle.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct CourtItem {
    /// The entry's leaf index.
    pub leaf: LeafIndex,
    /// Whether the entry concerns the bundle's subject. Other entries are included only to verify or interpret those
    /// that do.
    pub asked: bool,
    /// The entry's bytes.
    pub entry: Vec<u8>,
    /// The entry's confidential body if a court ordered its disclosure, and otherwise empty.
    pub body: Vec<u8>,
}

/// An unverified court bundle: an extract of the ledger with the proofs needed to verify it.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct CourtBundle {
    /// The name and version of the program that created the bundle.
    pub tool: String,
    /// The station, constituency or records that the bundle is about.
    pub subject: Subject,
    /// The court order under which confidential bodies are included. If this is empty, the bundle must contain no
    /// confidential bodies.
    pub order: String,
    /// The organisations' governance decisions, with their proofs.
    pub history: History,
    /// Published checkpoints, in ascending order of size. All entries are proven against the last one.
    pub checkpoints: Vec<Link>,
    /// The entries, in ascending leaf order. The first is entry 0, the genesis record.
    pub items: Vec<CourtItem>,
    /// The entries' inclusion proof in the SHA-256 tree.
    pub sha256: MultiProof<Sha256Tree>,
    /// The entries' inclusion proof in the BLAKE3 tree.
    pub blake3: MultiProof<Blake3Tree>,
}

/// An error from decoding a court bundle.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error, tamga_message::ToMessage)]
#[error_code("court_file")]
pub enum CourtFileError {
    /// The encoding is not canonical.
    #[error("not a court bundle: {0}")]
    Codec(#[from] CodecError),
    /// The file has a newer version, or is not a court bundle.
    #[error("not a court bundle of a supported version (tamga/court/v1)")]
    Version,
    /// A number or length is out of range.
    #[error("a value in the court bundle is out of range: {0}")]
    Range(&'static str),
    /// The governance history is malformed.
    #[error("the history in the court bundle: {0}")]
    History(#[from] HistoryError),
}

#[derive(Debug, Clone, PartialEq, Eq, Encode, Decode)]
#[cbor(array)]
struct Raw {
    #[n(0)]
    format: String,
    #[n(1)]
    tool: String,
    #[n(2)]
    subject: RawSubject,
    #[n(3)]
    order: String,
    #[n(4)]
    #[cbor(with = "minicbor::bytes")]
    history: Vec<u8>,
    #[n(5)]
    checkpoints: Vec<RawLink>,
    #[n(6)]
    items: Vec<RawItem>,
    #[n(7)]
    sha256: Vec<Digest>,
    #[n(8)]
    blake3: Vec<Digest>,
}

#[derive(Debug, Clone, PartialEq, Eq, Encode, Decode)]
#[cbor(array)]
struct RawSubject {
    #[n(0)]
    kind: u8,
    #[n(1)]
    number: u32,
    #[n(2)]
    records: Vec<RecordId>,
}

#[derive(Debug, Clone, PartialEq, Eq, Encode, Decode)]
#[cbor(array)]
struct RawLink {
    #[n(0)]
    note: String,
    #[n(1)]
    sha256: Vec<Digest>,
    #[n(2)]
    blake3: Vec<Digest>,
}

#[derive(Debug, Clone, PartialEq, Eq, Encode, Decode)]
#[cbor(array)]
struct RawItem {
    #[n(0)]
    leaf: u64,
    #[n(1)]
    asked: u8,
    #[n(2)]
    #[cbor(with = "minicbor::bytes")]
    entry: Vec<u8>,
    #[n(3)]
    #[cbor(with = "minicbor::bytes")]
    body: Vec<u8>,
}

fn digests(hashes: &[Hash]) -> Vec<Digest> {
    hashes.iter().map(|hash| Digest(hash.to_bytes())).collect()
}

fn hashes(digests: &[Digest]) -> Vec<Hash> {
    digests.iter().map(|digest| Hash::new(digest.0)).collect()
}

impl Subject {
    /// Returns whether the bundle's subject lists this record by id. This uses binary search, because a file may list
    /// millions of ids and every entry is looked up.
    #[must_use]
    pub fn names(&self, id: &RecordId) -> bool {
        matches!(self, Self::Records(ids) if ids.binary_search(id).is_ok())
    }

    fn raw(&self) -> RawSubject {
        let (kind, number, records) = match self {
            Self::Station(number) => (1, *number, Vec::new()),
            Self::Constituency(number) => (2, *number, Vec::new()),
            Self::Records(records) => (3, 0, records.clone()),
        };
        RawSubject { kind, number, records }
    }

    fn read(raw: RawSubject) -> Option<Self> {
        match (raw.kind, raw.number, raw.records) {
            (1, number, records) if number > 0 && records.is_empty() => Some(Self::Station(number)),
            (2, number, records) if number > 0 && records.is_empty() => Some(Self::Constituency(number)),
            (3, 0, records) if !records.is_empty() && records.is_sorted_by(|a, b| a < b) => {
                Some(Self::Records(records))
            }
            _ => None,
        }
    }
}

impl RawLink {
    fn read(&self) -> Option<Link> {
        if self.sha256.len() > PROOF_HASHES_MAX || self.blake3.len() > PROOF_HASHES_MAX {
            return None;
        }
        let proof = TwinConsistencyProof {
            sha256: ConsistencyProof::new(hashes(&self.sha256)).ok()?,
            blake3: ConsistencyProof::new(hashes(&self.blake3)).ok()?,
        };
        Some(Link { note: self.note.clone(), proof })
    }
}

impl RawItem {
    fn read(self) -> Option<CourtItem> {
        let leaf = LeafIndex::new(self.leaf).ok()?;
        (self.asked <= 1).then_some(CourtItem { leaf, asked: self.asked == 1, entry: self.entry, body: self.body })
    }
}

impl CourtBundle {
    /// Encodes the bundle canonically.
    #[must_use]
    pub fn to_bytes(&self) -> Vec<u8> {
        let link = |link: &Link| RawLink {
            note: link.note.clone(),
            sha256: digests(link.proof.sha256.path()),
            blake3: digests(link.proof.blake3.path()),
        };
        let item = |item: &CourtItem| RawItem {
            leaf: item.leaf.get(),
            asked: u8::from(item.asked),
            entry: item.entry.clone(),
            body: item.body.clone(),
        };
        codec::encode(&Raw {
            format: FORMAT.to_owned(),
            tool: self.tool.clone(),
            subject: self.subject.raw(),
            order: self.order.clone(),
            history: if self.history.is_empty() { Vec::new() } else { self.history.to_bytes() },
            checkpoints: self.checkpoints.iter().map(link).collect(),
            items: self.items.iter().map(item).collect(),
            sha256: digests(self.sha256.hashes()),
            blake3: digests(self.blake3.hashes()),
        })
    }

    /// Returns whether the bytes look like the start of a court bundle, of any format version.
    #[must_use]
    pub fn is_one(bytes: &[u8]) -> bool {
        // Match the CBOR heads of a 9-element array and a 14-byte string, then the start of the format name.
        bytes.strip_prefix(&[0x89, 0x6e]).is_some_and(|rest| rest.starts_with(b"tamga/court/"))
    }

    /// Decodes a bundle without verifying it. Any attached files are ignored.
    ///
    /// # Errors
    /// A [`CourtFileError`] if the file is malformed or has an unknown version.
    pub fn from_bytes(bytes: &[u8]) -> Result<Self, CourtFileError> {
        let raw: Raw = codec::decode(crate::documents::split_bundle(bytes).0, COURT_BYTES_MAX)?;
        if raw.format != FORMAT {
            return Err(CourtFileError::Version);
        }
        if raw.tool.len() > TEXT_BYTES_MAX || raw.order.len() > TEXT_BYTES_MAX {
            return Err(CourtFileError::Range("a text"));
        }
        if raw.checkpoints.is_empty() || raw.checkpoints.len() > LINKS_MAX {
            return Err(CourtFileError::Range("the number of checkpoints"));
        }
        let history = if raw.history.is_empty() { History::default() } else { History::from_bytes(&raw.history)? };
        let checkpoints: Option<Vec<Link>> = raw.checkpoints.iter().map(RawLink::read).collect();
        let items: Option<Vec<CourtItem>> = raw.items.into_iter().map(RawItem::read).collect();
        Ok(Self {
            tool: raw.tool,
            subject: Subject::read(raw.subject).ok_or(CourtFileError::Range("a subject"))?,
            order: raw.order,
            history,
            checkpoints: checkpoints.ok_or(CourtFileError::Range("a consistency proof"))?,
            items: items.ok_or(CourtFileError::Range("an entry's place"))?,
            sha256: MultiProof::new(hashes(&raw.sha256)),
            blake3: MultiProof::new(hashes(&raw.blake3)),
        })
    }
}
