//! The head file: a stamp that identifies the saved state, the part of the state that is not in the journal, and a
//! checksum over both.
//!
//! The payload is `[rules version, election id, size, SHA-256 root, BLAKE3 root, log position, valid journal bytes,
//! chain value, state, catalogue]`. The position, the chain value and the catalogue may be null. A file of another
//! version is discarded, never converted.

use super::{SavedError, VERSION};
use crate::disk_index::Catalogue;
use crate::ids::{Digest, ElectionId};
use crate::judge::RULES_VERSION;
use crate::state::State;
use crate::tree::{Hash, Roots, TreeHead, TreeSize};
use minicbor::{Decode, Encode};
use tamga_store::LogPosition;

/// Maximum size of a saved state's head file. For a national election, the file takes about 15 MB, plus 28 bytes for
/// each attestation that has been used and has not expired. Attestations that stay valid for hours account for most of
/// the file's size.
pub const HEAD_BYTES_MAX: u64 = 1 << 30;

/// The initial capacity of the buffer for a head file, so that the buffer does not grow while the state is locked. A
/// national election's head file is 6 to 15 MB.
const HEAD_BYTES_USUAL: usize = 16 << 20;
const MAGIC: &[u8; 8] = b"TAMGA/ST";
const FRAME: usize = 8 + 4 + 8;
const SUM: usize = 32;

/// The metadata in a saved state's head file. It identifies the election, ledger position, journal and on-disk index
/// that the state belongs to.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct Stamp {
    pub(super) rules: u32,
    pub(super) election: ElectionId,
    pub(super) head: TreeHead,
    pub(super) position: Option<LogPosition>,
    pub(super) journal_bytes: u64,
    pub(super) chain: Option<Digest>,
    pub(super) disk_index: Option<Catalogue>,
}

#[derive(Encode, Decode)]
#[cbor(array)]
struct HeadBytes {
    #[n(0)]
    rules: u32,
    #[n(1)]
    election: ElectionId,
    #[n(2)]
    size: u64,
    #[n(3)]
    sha256: Digest,
    #[n(4)]
    blake3: Digest,
    #[n(5)]
    position: Option<(u64, u64, u64)>,
    #[n(6)]
    journal_bytes: u64,
    #[n(7)]
    chain: Option<Digest>,
    #[n(8)]
    state: State,
    #[n(9)]
    disk_index: Option<Catalogue>,
}

/// Encodes the contents of a saved state's head file: the identifying metadata in `stamp`, and the state itself.
pub(super) fn seal(stamp: &Stamp, state: &State) -> Vec<u8> {
    let Stamp { rules, election, head, position, journal_bytes, chain, disk_index } = stamp;
    let position = position.map(|position| (position.term, position.leader, position.index));
    let sha256 = Digest(head.roots.sha256.to_bytes());
    let blake3 = Digest(head.roots.blake3.to_bytes());
    let mut bytes = Vec::with_capacity(HEAD_BYTES_USUAL);
    bytes.extend_from_slice(MAGIC);
    bytes.extend_from_slice(&VERSION.to_le_bytes());
    bytes.extend_from_slice(&[0; 8]);
    let payload = (rules, election, head.size.get(), sha256, blake3, position, journal_bytes, chain, state, disk_index);
    // Writing to a `Vec` cannot fail, and neither can the state's encoders. If one did, loading would detect the gap.
    let _infallible = minicbor::encode(payload, &mut bytes);
    let length = (bytes.len() - FRAME) as u64;
    bytes[FRAME - 8..FRAME].copy_from_slice(&length.to_le_bytes());
    let sum = blake3::hash(&bytes);
    bytes.extend_from_slice(sum.as_bytes());
    bytes
}

/// Returns the journal's valid length without decoding the state. It is unverified until [`open`] has succeeded.
pub(super) fn peek_journal_bytes(bytes: &[u8]) -> Option<u64> {
    /// The position of `journal_bytes` in [`HeadBytes`].
    const POSITION: usize = 6;
    let mut decoder = minicbor::Decoder::new(bytes.get(FRAME..)?);
    decoder.array().ok()?;
    (0..POSITION).try_for_each(|_| decoder.skip()).ok()?;
    decoder.u64().ok()
}

/// Decodes a saved state's head file. To give the most useful error, it checks the format version first, then the
/// file's integrity, then the rules version, and finally the election id.
pub(super) fn open(bytes: &[u8], election: &ElectionId) -> Result<(Stamp, State), SavedError> {
    let (magic, rest) = bytes.split_first_chunk::<8>().ok_or(SavedError::Head("cut off"))?;
    if magic != MAGIC {
        return Err(SavedError::Head("not one"));
    }
    let (version, rest) = rest.split_first_chunk::<4>().ok_or(SavedError::Head("cut off"))?;
    let found = u32::from_le_bytes(*version);
    if found != VERSION {
        return Err(SavedError::Version { found });
    }
    let (length, rest) = rest.split_first_chunk::<8>().ok_or(SavedError::Head("cut off"))?;
    let (payload, sum) = rest.split_last_chunk::<SUM>().ok_or(SavedError::Head("cut off"))?;
    if u64::from_le_bytes(*length) != payload.len() as u64 {
        return Err(SavedError::Head("cut off"));
    }
    // The splits above guarantee that this range is in bounds.
    let covered = bytes.get(..FRAME + payload.len()).unwrap_or_default();
    if blake3::hash(covered).as_bytes() != sum {
        return Err(SavedError::Head("damaged: its checksum differs"));
    }
    read(payload, election)
}

fn read(payload: &[u8], election: &ElectionId) -> Result<(Stamp, State), SavedError> {
    let shape = |what: String| SavedError::Shape(what);
    let raw: HeadBytes = minicbor::decode(payload).map_err(|error| shape(format!("head: {error}")))?;
    if !(1..=RULES_VERSION).contains(&raw.rules) {
        return Err(SavedError::Rules { found: raw.rules });
    }
    if raw.election != *election {
        return Err(SavedError::OtherElection(raw.election));
    }
    if raw.state.has_checks_by_other_revision() {
        return Err(SavedError::Head("from a version that computed outcomes by another revision of the method"));
    }
    let size = TreeSize::new(raw.size).map_err(|error| shape(error.to_string()))?;
    let roots = Roots { sha256: Hash::new(raw.sha256.0), blake3: Hash::new(raw.blake3.0) };
    let position = raw.position.map(|(term, leader, index)| LogPosition { term, leader, index });
    let stamp = Stamp {
        rules: raw.rules,
        election: raw.election,
        head: TreeHead { size, roots },
        position,
        journal_bytes: raw.journal_bytes,
        chain: raw.chain,
        disk_index: raw.disk_index,
    };
    Ok((stamp, raw.state))
}
