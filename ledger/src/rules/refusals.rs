//! A node's own count of the submissions it refused at admission. The summary is recorded if it is well-formed and
//! signed by that node, and it does not change the state.

use super::denial::require;
use super::{Context, Decision, accept};
use crate::ids::{KeyId, Maybe};
use crate::state::State;
use minicbor::{Decode, Encode};

/// A record that counts the submissions that one node turned away during a period, without giving their contents.
/// Scope: the election; signed by the node's current promise key.
///
/// If this record omits a refusal that the same key signed during the period, anyone who holds the signed refusal can
/// prove that the record is false.
#[derive(Debug, Clone, PartialEq, Eq, Encode, Decode)]
#[cbor(array)]
pub struct RefusalSummary {
    /// The id of the node that refused the submissions.
    #[n(0)]
    pub node: u32,
    /// The start of the reporting period (inclusive), in milliseconds by the node's clock.
    #[n(1)]
    pub from_ms: u64,
    /// The end of the reporting period (exclusive), in milliseconds by the node's clock.
    #[n(2)]
    pub until_ms: u64,
    /// The refusal counts, sorted by author and then by refusal code, with at most one row for each such pair.
    #[n(3)]
    pub rows: Vec<RefusalCount>,
}

body!(RefusalSummary, RefusalSummary);

/// The number of submissions from one author that a node refused for one reason.
#[derive(Debug, Clone, PartialEq, Eq, Encode, Decode)]
#[cbor(array)]
pub struct RefusalCount {
    /// The key id of the author whose submissions were refused. The field is empty if authorship was not proven, or if
    /// the refusal summary had too many rows to list this author separately.
    #[n(0)]
    pub author: Maybe<KeyId>,
    /// The refusal's code: lower-case letters, digits, hyphens.
    #[n(1)]
    pub code: String,
    /// The number of refusals; at least 1.
    #[n(2)]
    pub count: u64,
}

/// Maximum number of rows in a refusal summary. A row takes at most 61 bytes (1 + 17 + 34 + 9), so 800 rows take at
/// most 48,800 bytes and fit in one record.
pub const REFUSAL_ROWS_MAX: usize = 800;

/// Maximum length of a refusal code, in bytes.
pub const REFUSAL_CODE_BYTES_MAX: usize = 32;

impl RefusalSummary {
    /// Returns whether this summary's time period and rows are well-formed. The rules check only this and the
    /// signature.
    #[must_use]
    pub fn is_well_formed(&self) -> bool {
        let code = |code: &str| {
            (1..=REFUSAL_CODE_BYTES_MAX).contains(&code.len())
                && code.bytes().all(|byte| matches!(byte, b'a'..=b'z' | b'0'..=b'9' | b'-'))
        };
        self.from_ms < self.until_ms
            && (1..=REFUSAL_ROWS_MAX).contains(&self.rows.len())
            && self.rows.iter().all(|row| row.count > 0 && code(&row.code))
            && self.rows.is_sorted_by(|a, b| (a.author.0, &a.code) < (b.author.0, &b.code))
    }

    /// Returns the total number of refusals, saturating at `u64::MAX`.
    #[must_use]
    pub fn total(&self) -> u64 {
        self.rows.iter().fold(0, |sum, row| sum.saturating_add(row.count))
    }
}

pub(super) fn decide(state: &State, summary: &RefusalSummary, &Context { record, .. }: &Context<'_>) -> Decision {
    state.check_node(record, summary.node)?;
    require(summary.from_ms < summary.until_ms, "until_ms")?;
    require(summary.is_well_formed(), "rows")?;
    accept(Vec::new(), |_, _| {})
}
