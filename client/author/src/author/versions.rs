//! Which rules versions can still be founded and written. Every version can be read.
//!
//! | version | founded | new records |
//! |---|---|---|
//! | 6 | yes | yes |
//! | 4 and 5 | only as a second round, which keeps its first round's version | yes |
//! | 1 to 3 | no | only what keeps the ledger served: governance, takedowns and the Archive seal |

use super::error::AuthorError;
use tamga_ledger::definition::Definition;
use tamga_ledger::judge::RULES_VERSION;
use tamga_ledger::kinds::Election;

/// The oldest rules version whose procedures this release has.
const OLDEST_WRITABLE_RULES: u32 = 4;

/// Returns whether a new election with this definition may be founded under `rules_version`.
#[must_use]
pub fn can_be_founded(rules_version: u32, definition: &Definition) -> bool {
    rules_version >= if definition.is_second_round() { OLDEST_WRITABLE_RULES } else { RULES_VERSION }
}

/// Checks that this release can write an election's records. Call it before drafting a new record, but not before
/// delivering one that is already signed.
///
/// # Errors
/// Returns [`AuthorError::RetiredRules`] under rules versions 1 to 3.
pub const fn check_writable(election: &Election) -> Result<(), AuthorError> {
    let version = election.rules_version;
    if version < OLDEST_WRITABLE_RULES { Err(AuthorError::RetiredRules(version)) } else { Ok(()) }
}
