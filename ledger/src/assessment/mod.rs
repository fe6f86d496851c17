//! The assessment: what all the evidence says about each unit, and whether it could change a contest's result.
//!
//! Every entry makes *claims* about a place's ballots (`state::claim_log`). A result is only settled if its counting
//! rule's conditions are proven whichever unanswered claim is true (`tally::certain::proof`), and however the open acts
//! end. `docs/reference/assessment.md` is the specification.
//!
//! No verdict and no outcome depends on this module, and it reads only public entries. Tamga's own pages, commands and
//! reports render it. It is not part of the API.
//!
//! | file | contents |
//! |---|---|
//! | `report` | the types that outputs render |
//! | `claim` | one claim, and its comparison with the protocol in force |
//! | `accounts`, `reports`, `boards` | collect a unit's claims |
//! | `lines` | what the lines of a form claim |
//! | `objections` | what is wrong with the protocol in force itself |
//! | `answers` | who answers whom |
//! | `unit`, `remote` | the unanswered claims about a unit or a remote total, and a unit's status |
//! | `stake`, `places` | what one place may really hold, and all places of a constituency |
//! | `open_acts` | the acts that may or may not end up in force |
//! | `dispute` | finds a world in which a result fails, and the places to blame |
//! | `paper` | whether the audit boards' counts refute a result |
//! | `summary` | the margin, and the sums of the differences |
//! | `contest` | a contest's standing |

mod accounts;
mod answers;
mod boards;
mod claim;
mod contest;
mod dispute;
mod lines;
mod objections;
mod open_acts;
mod paper;
mod places;
mod remote;
mod report;
mod reports;
mod stake;
mod summary;
mod unit;

pub use report::*;

use crate::kinds::Constituency;
use crate::record::UnitId;
use crate::state::{Legal, State};
use crate::tally::{CertainResult, Revision, Scenarios, TallyUnits};
use contest::Assessor;
use std::collections::BTreeSet;

/// The revision of the method of assessment.
pub const REVISION: u32 = 2;

/// Assesses every unit and contest, under the acts in force at the ledger's current time.
#[must_use]
pub fn assess(state: &State) -> Assessment {
    assess_under(state, &state.legal())
}

/// Like [`assess`], under the acts in `legal`. The time taken is proportional to the number of cells.
#[must_use]
pub fn assess_under(state: &State, legal: &Legal) -> Assessment {
    let mut units = Vec::new();
    let contests = weigh_contests(state, legal, &Assessor::new(state, legal, |unit| units.push(unit)));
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
    weigh_contests(state, legal, &Assessor::new(state, legal, drop))
}

/// Assesses one unit, without reading any other.
#[must_use]
pub fn assess_unit(state: &State, legal: &Legal, unit: UnitId) -> UnitAssessment {
    unit::examine(state, legal, &open_acts::OpenActs::find(state, legal), unit).assessment
}

/// Returns each constituency's [result to show](ContestAssessment::result).
#[must_use]
pub fn displayed_results(state: &State, legal: &Legal) -> Vec<CertainResult> {
    let mut assessor = None;
    map_displayed(state, legal, |scenarios, result| add_doubts(state, legal, (scenarios, result), &mut assessor))
}

fn weigh_contests(state: &State, legal: &Legal, assessor: &Assessor<'_>) -> Vec<ContestAssessment> {
    map_displayed(state, legal, |scenarios, result| assessor.assess(&scenarios, result))
}

/// Passes each constituency's result to show, with its calculation, to `finish`.
fn map_displayed<T>(state: &State, legal: &Legal, mut finish: impl FnMut(Scenarios<'_>, CertainResult) -> T) -> Vec<T> {
    let units = TallyUnits::new(state, legal);
    let corrected = units.is_corrected_later().then(|| TallyUnits::with_revision(state, legal, Revision::CURRENT));
    let weigh = |constituency| {
        let own = Scenarios::new(&units, constituency);
        let later = corrected.as_ref().filter(|_| dispute::names_anything(&own.1));
        let later = later.map(|units| Scenarios::new(units, constituency));
        let (scenarios, result) = later.filter(|(_, later)| !dispute::supports(later, &own.1)).unwrap_or(own);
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
    let mut assessor = None;
    let constituencies = state.definition().constituencies().iter();
    constituencies.map(|one| add_doubts(state, legal, Scenarios::new(&units, one), &mut assessor)).collect()
}

/// Computes one constituency's certain result under the acts in `legal`.
#[must_use]
pub fn certain_result(state: &State, constituency: &Constituency, legal: &Legal) -> CertainResult {
    add_doubts(state, legal, Scenarios::new(&TallyUnits::new(state, legal), constituency), &mut None)
}

/// Fills in the doubts about a result. The evidence is only collected once some result needs it.
fn add_doubts<'a>(
    state: &'a State,
    legal: &'a Legal,
    (scenarios, result): (Scenarios<'_>, CertainResult),
    assessor: &mut Option<Assessor<'a>>,
) -> CertainResult {
    if !dispute::names_anything(&result) {
        return result;
    }
    assessor.get_or_insert_with(|| Assessor::new(state, legal, drop)).assess(&scenarios, result).result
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
