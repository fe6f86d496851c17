//! Reasons why the audit cache was not used or not updated. Programs translate these messages like errors.

use std::fmt::Display;
use tamga_ledger::tree::TreeSize;

#[derive(Debug, thiserror::Error, tamga_message::ToMessage)]
#[error_code("audit_cache")]
pub(super) enum CacheError {
    #[error("the memory stays as it was: it is one side of the contradiction")]
    Contradicted,
    #[error(
        "the source shows {shown} entries and an earlier run has seen {seen}: it lags behind, or has lost some; the memory stays \
         as it was"
    )]
    Smaller { shown: TreeSize, seen: TreeSize },
    #[error("what an earlier run has read was not the published ledger: everything was read again")]
    NotPublished,
    #[error("bodies that were withheld are public now: everything was read again")]
    BodiesPublic,
    #[error("what earlier runs have left was changed, or is of another computer: everything was read again")]
    Changed,
    #[error("the memory is of another version or another election: everything was read again")]
    Other,
    #[error("the memory contradicts itself: everything was read again")]
    Contradictory,
    #[error("the memory is damaged, and everything was read again: {0}")]
    Damaged(String),
    #[error("the next run begins anew, because the memory cannot be written: {0}")]
    Unwritten(String),
}

impl CacheError {
    pub(super) fn damaged(error: impl Display) -> Self {
        Self::Damaged(error.to_string())
    }

    pub(super) fn write_failed(error: impl Display) -> Self {
        Self::Unwritten(error.to_string())
    }
}
