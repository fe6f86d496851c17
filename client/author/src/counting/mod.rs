//! Ballot secrecy on the scanner's side: counts are committed cell by cell, and only their sums are ever opened.
//!
//! | module | used by | purpose |
//! |---|---|---|
//! | `batch` | a scanner | [`BatchBuilder`]: builds batches, and the openings that its unit may reveal later |
//! | `cells` | members, at the hand count | commits the cells of a protocol |
//! | `recipients` | members, under rules version 4 | [`ShareRecipients`]: the holders that shares are encrypted for |
//! | `part` | the unit's keeper | [`Part`]: the openings of a unit's cells, as a secret file |
//! | `opening_key` | a station, and holders | [`OpeningKey`]: the decryption key that belongs to a record key |
//! | `hpke` | | public-key encryption |
//! | `sealed` | two holders | [`SealedPart`]: decrypts a part that was stored under rules versions 1 to 3 |
//!
//! Every blinding factor derives from the unit's seed, which is kept under physical seal with the ballots. This module
//! never writes the seed anywhere: a part contains only sums of blinding factors.

mod audit_code;
mod batch;
mod cells;
pub(crate) mod hpke;
mod opening_key;
mod part;
mod recipients;
mod sealed;

pub use audit_code::AuditCode;
pub use batch::{BatchBuilder, UnitSeed};
pub use cells::hide_cells;
pub use opening_key::encrypt_to;
pub use opening_key::{HolderError, OpeningKey};
pub use part::{PART_BYTES_MAX, Part, PartError};
pub use recipients::ShareRecipients;
pub use sealed::{Contribution, SEALED_BYTES_MAX, SealedPart};

use std::collections::BTreeMap;
use tamga_ledger::commitment::{Blinding, Counts, CountsError};
use tamga_ledger::ids::Digest;
use tamga_ledger::kinds::{Basis, TotalOpening};

/// Counts by constituency. A constituency that is absent has no ballots.
pub type CountsByConstituency = BTreeMap<u32, Vec<u64>>;

/// The counts and blinding factor behind a commitment, or behind a sum of commitments. Anyone who has them can read the
/// cell's counts.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Opening {
    /// Whether the counts come from scanner batches or from hand-count protocols.
    pub basis: Basis,
    /// The constituency that the ballots belong to.
    pub constituency: u32,
    /// The counts by ballot position.
    pub counts: Counts,
    /// The sum of the blinding factors.
    pub blinding: Blinding,
}

impl Opening {
    /// Returns the number of ballots.
    #[must_use]
    pub fn papers(&self) -> u64 {
        self.counts.total()
    }

    /// Returns the body of the record that publishes these counts and their blinding factor.
    #[must_use]
    pub fn body(&self) -> TotalOpening {
        TotalOpening {
            basis: self.basis.code(),
            constituency: self.constituency,
            counts: self.counts.as_slice().to_vec(),
            blinding: Digest(self.blinding.reveal()),
        }
    }
}

/// The reason a commitment to counts cannot be made.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error, tamga_message::ToMessage)]
#[error_code("counting")]
pub enum CountingError {
    /// The election has no such constituency.
    #[error("constituency {0} does not exist in this election")]
    UnknownConstituency(u32),
    /// The number of counts differs from the number of positions on the ballot.
    #[error("constituency {constituency}: {found} counts, but its ballot has {due} positions")]
    Positions {
        /// The constituency's number.
        constituency: u32,
        /// The number of vote counts that the caller supplied.
        found: usize,
        /// The number of positions on the ballot: one for each candidate, plus "against all" and "invalid".
        due: usize,
    },
    /// A constituency's vote counts are too large.
    #[error("constituency {constituency}: {error}")]
    Counts {
        /// The constituency's number.
        constituency: u32,
        /// The underlying error.
        error: CountsError,
    },
    /// The number of ballots exceeds the maximum that one cell can hold.
    #[error("constituency {0}: more ballots than a cell can hold")]
    Papers(u32),
    /// The unit's last batch has already been built.
    #[error("the unit's last batch has already been created")]
    AfterLast,
}
