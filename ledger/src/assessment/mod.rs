//! The assessment: what all the evidence says about each unit, and whether it could change a contest's result.
//!
//! Every entry makes *claims* about a place's ballots (`state::claim_log`). A result is only settled if its counting
//! rule's conditions are proven whichever unanswered claim is true (`tally::certain::proof`), and however the open acts
//! end. `docs/reference/assessment.md` is the specification.
//!
//! No verdict and no outcome depends on this module, and it reads only public entries. Tamga's own pages, commands and
//! reports render it.
//!
//! | file | contents |
//! |---|---|
//! | `report` | the types that outputs render |
//! | `claim` | one claim, and its comparison with the protocol in force |
//! | `accounts`, `reports`, `boards` | collect a unit's claims |
//! | `lines` | what the lines of a form claim |
//! | `objections` | what is wrong with the protocol in force itself |
//! | `exports` | what the commission's exports claim, and whether its list of stations is complete |
//! | `answers` | who answers whom |
//! | `unit`, `remote` | the unanswered claims about a unit or a remote total, and a unit's status |
//! | `evidence` | those claims by group of stations and by constituency |
//! | `stake`, `places` | what one place may really hold, and all places of a constituency |
//! | `open_acts` | the acts that may or may not end up in force |
//! | `lone` | the records that only the commission vouches for, and whether they decide anything |
//! | `declaration` | a quorum's declaration that differs from the calculated outcome |
//! | `archive` | the entries that an assessment reads, and the Archive seals that nodes turn away |
//! | `dispute` | finds a world in which a result fails, and the places to blame |
//! | `fewest` | the fewest units whose confirmation ends a dispute |
//! | `sample` | whether the paper audit's sample disputes a result |
//! | `paper` | whether the audit boards' counts refute a result |
//! | `summary` | the margin, and the sums of the differences |
//! | `contest` | a contest's standing |
//! | `running` | keeps the stations' parts, and drops those that have changed |

mod accounts;
mod answers;
mod archive;
mod boards;
mod claim;
mod contest;
mod declaration;
mod dispute;
mod evidence;
mod exports;
mod fewest;
mod lines;
mod lone;
mod objections;
mod open_acts;
mod paper;
mod places;
mod remote;
mod report;
mod reports;
mod running;
mod sample;
mod stake;
mod summary;
mod unit;

pub(crate) use lone::can_decide;
pub use report::*;
pub(crate) use running::{CurrentResults, RunningResults};

use crate::record::UnitId;
use crate::state::{Legal, State};
use std::sync::Arc;

/// The revision of the method of assessment.
pub const REVISION: u32 = 4;

/// Assesses one unit, without reading any other.
#[must_use]
pub fn assess_unit(state: &State, legal: &Legal, unit: UnitId) -> UnitAssessment {
    let open = open_acts::OpenActs::find(state, legal, archive::Cutoff::from_state(state));
    Arc::unwrap_or_clone(unit::examine(state, legal, &open, unit).assessment)
}

/// Computes every constituency's result by the ledger's own revision, with its doubts.
#[cfg(any(test, feature = "testing"))]
pub(crate) fn certain_results_under(state: &State, legal: &Legal) -> Vec<crate::tally::CertainResult> {
    RunningResults::default().update(state, legal).certain_results()
}

/// Returns `to − from`.
fn change(from: u64, to: u64) -> i64 {
    (i128::from(to) - i128::from(from)).clamp((-i64::MAX).into(), i64::MAX.into()) as i64
}

/// Returns `to − from` for each position. An empty list stands for zeros.
fn changes(from: &[u64], to: &[u64]) -> Vec<i64> {
    let get = |counts: &[u64], index: usize| counts.get(index).copied().unwrap_or(0);
    (0..from.len().max(to.len())).map(|index| change(get(from, index), get(to, index))).collect()
}

fn total(counts: &[u64]) -> u64 {
    counts.iter().copied().fold(0, u64::saturating_add)
}
