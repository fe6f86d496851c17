//! The risk-limiting audit, which checks an election's outcome against a random sample of paper ballots.
//!
//! The ledger records a plan, a public dice roll and the audit boards' counts. This module derives everything else from
//! them: which units to count, how far each count differs from its protocol, and the risk that remains. [`status()`] is
//! the entry point, and `docs/reference/paper-audit.md` is the specification.
//!
//! ```
//! use tamga_ledger::paper_audit::{Decision, status};
//! # let state = tamga_ledger::state::State::empty();
//! match status(&state) {
//!     None => println!("no paper audit has been planned"),
//!     Some(audit) if audit.decision == Decision::Confirmed => println!("the ballots confirm the outcome"),
//!     Some(audit) => println!("still to count: {:?}", audit.units_to_count()),
//! }
//! ```
//!
//! | module | contents |
//! |---|---|
//! | `assertion` | the inequalities that together imply an outcome |
//! | `batch` | one unit's ballots, and how far its protocol can overstate a margin |
//! | `standing` | which of a batch's two counts stands |
//! | `population` | the units that can be drawn, with their weights |
//! | `draw` | turns the dice roll into a sequence of units |
//! | `risk` | the betting test and the Kaplan–Markov test, which decide when to stop |
//! | `examination` | decides one constituency's audit from all of that |
//! | `changes`, `evaluation`, `status` | apply it to a ledger's state, under the acts in force |
//! | `tasks` | the piles to count next, and the recounts that a failed audit calls for |
//! | `method`, `estimate`, `forecast` | a plan's defaults, and the size of its sample after and before the election |
//!
//! All arithmetic uses integers, and rounds towards a higher risk, so every implementation gets the same figures.

mod assertion;
mod batch;
mod changes;
mod draw;
mod estimate;
mod evaluation;
mod examination;
mod forecast;
mod method;
mod population;
mod report;
mod risk;
mod standing;
mod status;
mod tasks;
#[cfg(test)]
mod tests;

pub use assertion::Claim;
pub use estimate::{Estimate, Workload, estimate, estimate_plan};
pub use forecast::forecast;
pub use forecast::{ExpectedElection, ExpectedVotes, forecast_default_method};
pub use method::default_method;
pub use report::{
    AssertionStatus, AuditCoverage, AuditStatus, ConstituencyAudit, Decision, Finding, SampledUnit, UnitCount,
    format_risk,
};
pub(crate) use status::find_alarming_units;
pub use status::{majority_line, status, status_from_certain};
pub use tasks::{PendingCount, pending_counts, remaining_units};
pub use tasks::{Recount, recounts_called_for};

/// The fixed-point representation of 1. Weights, errors and risks have twelve decimal places.
const ONE: u128 = 1_000_000_000_000;

/// 100%, in parts per million.
const MILLION: u32 = 1_000_000;

fn saturate(value: i128) -> i64 {
    value.clamp(i64::MIN.into(), i64::MAX.into()) as i64
}
