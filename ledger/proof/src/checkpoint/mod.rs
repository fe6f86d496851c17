//! Checkpoints: signed notes that state the ledger's size and roots, and their verification against a trust policy.
//!
//! | file | contents |
//! |---|---|
//! | `text` | the [tlog-checkpoint] text format, with exactly one extension line for the BLAKE3 root |
//! | `verified` | a checkpoint that satisfies a trust policy; only the verifier can construct one |
//!
//! This module knows nothing about elections and has no clock: cosigning times are reported but not validated.
//!
//! [tlog-checkpoint]: https://c2sp.org/tlog-checkpoint

mod text;
mod verified;

pub use text::{Checkpoint, CheckpointError};
pub use verified::{CheckpointVerifyError, Cosignature, CosignatureCheck, UnverifiedCheckpoint, VerifiedCheckpoint};
