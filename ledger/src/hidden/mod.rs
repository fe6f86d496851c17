//! Proofs that hidden cells are valid, and verifiable shares of their counts.
//!
//! A station calls [`prove`] for the hidden cells of its protocol. Anyone can check the result with
//! [`ProvenCells::verify`]. Each holder decrypts its [`Share`] of every cell and adds them up by constituency, and
//! [`interpolate`] turns enough of those sums into the total. A holder that receives a bad share can prove so with a
//! [`Complaint`]. docs/reference/cell-proofs.md specifies every byte.
//!
//! This module knows nothing about records, the judging state or I/O. Verification is deterministic, and a prover's
//! randomness comes only from its caller's seed. The Schnorr proofs in `link` and `keys` are our own code, and no
//! cryptographer has reviewed them.
//!
//! | file | contents |
//! |---|---|
//! | `group` | the generator B, decoding, challenges and the provers' randomness |
//! | `holders` | [`HolderSet`]: the context that every proof is bound to |
//! | `keys` | [`HolderSecret`], [`EncryptionKey`] and proofs about them |
//! | `cells` | [`ProvenCells`]: wire format, shape and verification |
//! | `range`, `link` | the two proofs about a record's cells |
//! | `shares` | creating, checking, adding and interpolating shares |
//! | `encryption` | the ciphertexts that carry shares to holders |
//! | `prover` | [`prove`], and the holders' key test |
//! | `complaint` | [`Complaint`] |
//! | `forge` | dishonest records for tests |

mod cells;
mod complaint;
mod encryption;
pub mod forge;
mod group;
mod holders;
mod keys;
mod link;
mod prover;
mod range;
mod shares;

pub use cells::{CELL_BALLOTS_MAX, CELLS_MAX, PROOF_BYTES_MAX, ProvenCell, ProvenCells};
pub use complaint::Complaint;
pub use encryption::{CIPHERTEXTS_BYTES_MAX, digest_ciphertext};
pub use holders::{HOLDERS_MAX, HolderSet, THRESHOLD_MAX};
pub use keys::{EncryptionKey, HolderSecret, KeyProof};
pub use prover::{CellOpening, ProvenRecord, prove};
pub use range::NO_RANGE_PROOFS;
pub use shares::{Share, ShareCommitments, SummedShare, interpolate};

/// The reason why a proof, share or complaint is invalid or cannot be created.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error, tamga_message::ToMessage)]
#[error_code("hidden")]
pub enum HiddenError {
    /// The named field has a wrong length, exceeds a limit or is not canonically encoded.
    #[error("the field {0} is malformed or exceeds a limit")]
    Malformed(&'static str),
    /// A range proof is invalid, so a count may be negative.
    #[error("the range proof of the hidden counts is invalid")]
    RangeProof,
    /// The proof that links each cell's commitment to its per-count commitments is invalid. This is also the error for
    /// a proof made for another election, unit or set of holders.
    #[error("the proof does not match these cells, this unit or these holders")]
    LinkProof,
    /// A holder's proof that it knows its secret key is invalid. This error is used for proofs of possession, key tests
    /// and share complaints.
    #[error("the proof of the holder's encryption key is invalid")]
    KeyProof,
    /// The given key or holder number does not belong to any holder.
    #[error("the key does not belong to any of the holders")]
    NotAHolder,
    /// A ciphertext has the wrong length or digest. This is not the station's fault: another node may have a good copy.
    #[error("the encrypted shares do not match their record")]
    CiphertextMismatch,
    /// A share cannot be decrypted, or a share or a sum of shares does not match its commitments.
    #[error("the share does not match its commitments")]
    BadShare,
    /// The share that a complaint names is valid.
    #[error("the share is valid, so there are no grounds for a complaint")]
    FalseComplaint,
    /// The counts recovered from the holders' summed shares do not match the sum of the cells' commitments.
    #[error("the holders' sums do not open the total")]
    DoesNotOpen,
}

/// Returns `error` unless `condition` holds.
const fn ensure(condition: bool, error: HiddenError) -> Result<(), HiddenError> {
    if condition { Ok(()) } else { Err(error) }
}
