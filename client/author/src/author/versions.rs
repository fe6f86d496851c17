//! Only the newest rules version is founded and written. Every version can be read.
//!
//! A ledger of an older version only takes the records that keep it served: governance decisions, revocations,
//! takedowns and the Archive seal.

use super::error::AuthorError;
use tamga_ledger::judge::RULES_VERSION;
use tamga_ledger::kinds::Election;

/// Returns whether a new election or a second round may be founded under `rules_version`.
#[must_use]
pub const fn can_be_founded(rules_version: u32) -> bool {
    rules_version >= RULES_VERSION
}

/// Checks that this release can write an election's records. Call it before drafting a new record, but not before
/// delivering one that is already signed.
///
/// # Errors
/// Returns [`AuthorError::RetiredRules`] under an older rules version, with the last release that writes it.
pub const fn check_writable(election: &Election) -> Result<(), AuthorError> {
    match election.rules_version {
        version @ ..=3 => Err(AuthorError::RetiredRules(version, "0.5.0")),
        version @ 4..=5 => Err(AuthorError::RetiredRules(version, "0.6.0")),
        _ => Ok(()),
    }
}
