//! The assessment: what all the evidence says about each unit, and whether it could change a contest's result.
//!
//! An *account* is one statement about a unit's ballots, such as its admissions, a scanner's counts or a copy. A result
//! is settled only if it holds whichever unanswered account of each unit is true, and wherever missing or surplus
//! ballots went. `docs/reference/assessment.md` is the specification.
//!
//! No verdict and no outcome depends on this module, and it reads only public entries. Tamga's own pages, commands and
//! reports render it. It is not part of the API.
//!
//! | file | contents |
//! |---|---|
//! | `report` | the types that outputs render |
//! | `claim` | one account, and its comparison with the protocol in force |
//! | `accounts`, `boards` | collect a unit's accounts from the state |
//! | `objections` | what is wrong with the protocol in force itself |
//! | `unit` | which accounts are answered, and the unit's status |
//! | `stake` | how one unit's unanswered accounts could change a constituency's figures |
//! | `search` | finds the choices of accounts under which a result fails |
//! | `paper` | whether the audit boards' counts refute a result |
//! | `summary` | the margin, and the sums of the differences |
//! | `contest` | a contest's standing and dispute |

mod accounts;
mod boards;
mod claim;
mod contest;
mod objections;
mod paper;
mod report;
mod search;
mod stake;
mod summary;
mod unit;

pub use report::*;

use crate::kinds::Constituency;
use crate::record::UnitId;
use crate::state::{Legal, State};
use crate::tally::{CertainResult, Revision, Scenarios, TallyUnits};
use contest::{Contest, Evidence};
use std::collections::BTreeSet;

/// The revision of the method of assessment.
pub const REVISION: u32 = 1;

/// Assesses every unit and contest, under the acts in force at the ledger's current time.
#[must_use]
pub fn assess(state: &State) -> Assessment {
    assess_under(state, &state.legal())
}

/// Like [`assess`], under the acts in `legal`. The time taken is proportional to the number of cells.
#[must_use]
pub fn assess_under(state: &State, legal: &Legal) -> Assessment {
    let mut units = Vec::new();
    let contests = weigh_contests(state, legal, &Evidence::collect(state, legal, |unit| units.push(unit)));
    let disputes = contests.iter().filter_map(|contest| contest.dispute.as_ref());
    let disputed: BTreeSet<UnitId> = disputes.flat_map(|dispute| &dispute.units).filter_map(|one| one.unit).collect();
    for unit in &mut units {
        unit.needs_attention |= unit.status == Agreement::Differs && disputed.contains(&unit.unit);
    }
    Assessment { revision: REVISION, contests, units }
}

/// Like [`assess_under`], without keeping the units.
#[must_use]
pub fn assess_contests(state: &State, legal: &Legal) -> Vec<ContestAssessment> {
    weigh_contests(state, legal, &Evidence::collect(state, legal, drop))
}

/// Assesses one unit, without reading any other.
#[must_use]
pub fn assess_unit(state: &State, legal: &Legal, unit: UnitId) -> UnitAssessment {
    unit::examine(state, legal, unit).assessment
}

/// Returns each constituency's [result to show](ContestAssessment::result).
#[must_use]
pub fn displayed_results(state: &State, legal: &Legal) -> Vec<CertainResult> {
    let mut evidence = None;
    map_displayed(state, legal, |scenarios, result| add_doubts(state, legal, (scenarios, result), &mut evidence))
}

fn weigh_contests(state: &State, legal: &Legal, evidence: &Evidence<'_>) -> Vec<ContestAssessment> {
    map_displayed(state, legal, |scenarios, result| Contest { state, evidence, scenarios, result }.assess())
}

/// Passes each constituency's result to show, with its calculation, to `finish`.
fn map_displayed<T>(state: &State, legal: &Legal, mut finish: impl FnMut(Scenarios<'_>, CertainResult) -> T) -> Vec<T> {
    let units = TallyUnits::new(state, legal);
    let corrected = units.is_corrected_later().then(|| TallyUnits::with_revision(state, legal, Revision::CURRENT));
    let weigh = |constituency| {
        let own = Scenarios::new(&units, constituency);
        let later = corrected.as_ref().filter(|_| search::names_anything(&own.1));
        let later = later.map(|units| Scenarios::new(units, constituency));
        let (scenarios, result) = later.filter(|(_, later)| !search::supports(later, &own.1)).unwrap_or(own);
        finish(scenarios, result)
    };
    state.definition().constituencies().iter().map(weigh).collect()
}

/// Computes every constituency's certain result, under the acts in force at the ledger's current time.
#[must_use]
pub fn certain_results(state: &State) -> Vec<CertainResult> {
    certain_results_under(state, &state.legal())
}

/// Like [`certain_results`], under the acts in `legal`. The time taken is proportional to the number of cells.
#[must_use]
pub fn certain_results_under(state: &State, legal: &Legal) -> Vec<CertainResult> {
    let units = TallyUnits::new(state, legal);
    let mut evidence = None;
    let constituencies = state.definition().constituencies().iter();
    constituencies.map(|one| add_doubts(state, legal, Scenarios::new(&units, one), &mut evidence)).collect()
}

/// Computes one constituency's certain result under the acts in `legal`.
#[must_use]
pub fn certain_result(state: &State, constituency: &Constituency, legal: &Legal) -> CertainResult {
    add_doubts(state, legal, Scenarios::new(&TallyUnits::new(state, legal), constituency), &mut None)
}

/// Fills in the doubts about a result. The evidence is only collected once some result needs it.
fn add_doubts<'a>(
    state: &'a State,
    legal: &Legal,
    (scenarios, result): (Scenarios<'_>, CertainResult),
    evidence: &mut Option<Evidence<'a>>,
) -> CertainResult {
    if !search::names_anything(&result) {
        return result;
    }
    let evidence = &*evidence.get_or_insert_with(|| Evidence::collect(state, legal, drop));
    Contest { state, evidence, scenarios, result }.assess().result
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
