//! Reasons why the audit cache was not used or not updated. Programs translate these messages like errors.

use std::fmt::Display;
use tamga_ledger::tree::TreeSize;

#[derive(Debug, thiserror::Error, tamga_message::ToMessage)]
#[error_code("audit_cache")]
pub(super) enum CacheError {
    #[error("the audit cache was left unchanged: it is one side of the contradiction")]
    Contradicted,
    #[error(
        "the source shows {shown} entries, but an earlier run saw {seen}: it is behind or has lost entries; the audit \
         cache was left unchanged"
    )]
    Smaller { shown: TreeSize, seen: TreeSize },
    #[error("an earlier run read data that was not the published ledger, so everything was read again")]
    NotPublished,
    #[error("previously withheld bodies are now public, so everything was read again")]
    BodiesPublic,
    #[error("the audit cache was modified or comes from another computer, so everything was read again")]
    Changed,
    #[error("the audit cache is from another version or another election, so everything was read again")]
    Other,
    #[error("the audit cache is inconsistent, so everything was read again")]
    Contradictory,
    #[error("the audit cache is damaged, so everything was read again: {0}")]
    Damaged(String),
    #[error("the audit cache cannot be written, so the next run will start from scratch: {0}")]
    Unwritten(String),
}

impl CacheError {
    pub(super) fn damaged(error: impl Display) -> Self {
        Self::Damaged(error.to_string())
    }

    /// Returns whether the cache's files may have been damaged or altered, as opposed to being out of date.
    pub(super) const fn is_damage(&self) -> bool {
        matches!(self, Self::Changed | Self::Contradictory | Self::Damaged(_))
    }

    pub(super) fn write_failed(error: impl Display) -> Self {
        Self::Unwritten(error.to_string())
    }
}
