//! Former names of public items, kept so that programs written against earlier versions still compile.
//!
//! Everything here is hidden from the documentation. New code should use the names that these forward to.

use crate::checkpoint::{Checkpoint, CheckpointVerifyError, UnverifiedCheckpoint};
use crate::ids::RecordId;
use crate::note::{NoteError, SignedNote};
use crate::tree::LeafHashes;

pub(crate) mod promise {
    pub use crate::promise::Judgement as Judged;
}

pub(crate) mod sign {
    pub use crate::sign::SignedMessage as Signed;
}

pub(crate) mod tree {
    pub use crate::tree::{MultiProof as SeveralProof, MultiProofError as SeveralError};
}

impl LeafHashes {
    #[doc(hidden)]
    #[must_use]
    pub fn of(entry: &[u8]) -> Self {
        Self::from_entry(entry)
    }
}

impl RecordId {
    #[doc(hidden)]
    #[must_use]
    pub fn of(record: &[u8]) -> Self {
        Self::from_record_bytes(record)
    }
}

impl SignedNote {
    #[doc(hidden)]
    pub fn unsigned(text: String) -> Result<Self, NoteError> {
        Self::new_unsigned(text)
    }
}

impl UnverifiedCheckpoint {
    #[doc(hidden)]
    pub fn unsigned(checkpoint: Checkpoint) -> Result<Self, CheckpointVerifyError> {
        Self::new_unsigned(checkpoint)
    }
}
