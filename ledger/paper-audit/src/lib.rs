//! The risk-limiting audit, which checks an election's outcome against a random sample of paper ballots.
//!
//! The ledger records a plan, a public dice roll and the audit boards' counts. This crate derives everything else from
//! them: which units to count, how far each count differs from its protocol, and the risk that remains. [`status()`] is
//! the entry point, and `docs/reference/paper-audit.md` is the specification.
//!
//! ```
//! use tamga_paper_audit::{Decision, status};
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
//! | `population` | the units that can be drawn, with their weights |
//! | `draw` | turns the dice roll into a sequence of units |
//! | `risk` | the Kaplan–Markov test, which decides when to stop |
//! | `status` | applies all of that to a ledger's state |
//! | `estimate` | predicts the size of the sample |
//! | [`words`] | describes an audit in the three languages |
//!
//! All arithmetic uses integers, and rounds towards a higher risk, so every implementation gets the same figures.

mod assertion;
mod batch;
mod draw;
mod estimate;
mod population;
mod report;
mod risk;
mod status;
#[cfg(test)]
mod tests;
pub mod words;

pub use assertion::Claim;
pub use estimate::{Estimate, estimate, forecast};
pub use report::{
    AssertionStatus, AuditStatus, ConstituencyAudit, Decision, Finding, SampledUnit, UnitCount, format_risk,
};
pub use status::{majority_line, remaining_units, status, status_from_certain};

/// The fixed-point representation of 1. Weights, errors and risks have twelve decimal places.
const ONE: u128 = 1_000_000_000_000;

/// 100%, in parts per million.
const MILLION: u32 = 1_000_000;
