//! The results of an election as one value, which every page, command and export renders.
//!
//! [`Results::new`] computes them once. A [`ResultsTracker`] follows a growing ledger, and only computes again what
//! each new entry can have changed. Both take the same path, so they cannot disagree.
//!
//! | file | contents |
//! |---|---|
//! | `official` | a contest's official result, in one form for every rules version |
//! | `status` | [`ContestStatus`]: a contest's stage, standing and outcome |
//! | `comparison` | [`Comparison`]: how many ballots were counted a second time, and whether that proves the outcome |
//! | `audit` | keeps the paper audit's status, and says what it means for each contest |
//! | `open_matters` | [`OpenMatters`]: the complaints and acts that may still change a result |
//! | `quota` | [`QuotaEffect`]: the seats that the gender quota decided |
//! | `supposition` | [`Supposition`]: the results if a court accepted some papers, or annulled some stations |

mod audit;
mod comparison;
pub(crate) mod official;
mod open_matters;
mod quota;
mod status;
mod supposition;

pub use crate::rules::papers::{CompletePaper, PaperFault, PaperProtocol};
pub use comparison::Comparison;
pub use open_matters::OpenMatters;
pub use quota::QuotaEffect;
pub use status::{AuditProgress, Ceilings, ContestStage, ContestStatus, ResultRecord};
pub use supposition::Supposition;

use crate::assessment::{ContestAssessment, RunningResults, Standing, UnitAssessment};
use crate::definition::Definition;
use crate::kinds::{Constituency, Kind, Stage};
use crate::paper_audit::AuditStatus;
use crate::record::UnitId;
use crate::state::{Changes, Legal, State};
use crate::tally::{BasisResult, CertainResult, ContestFigures, ElectionFigures, Seats, TerritoryResult};
use audit::AuditCache;
use comparison::SecondCounts;
use std::borrow::Cow;
use std::sync::Arc;

/// Everything that one state of a ledger says about the result, under one set of acts.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Results {
    /// The acts that were applied.
    pub legal: Legal,
    /// Each contest's counts, bound and outcome, with what the other evidence says. In the definition's order.
    pub contests: Vec<ContestAssessment>,
    /// The status of each contest, in the same order.
    pub statuses: Vec<ContestStatus>,
    /// Every unit's accounts, in ascending order.
    pub units: Vec<Arc<UnitAssessment>>,
    /// The published counts of each territory. A parallel count has none.
    pub territories: Vec<TerritoryResult>,
    /// The hand and machine counts, the seat holders and the numbers of protocols.
    pub tally: ElectionFigures,
    /// The paper audit under the acts in force, once one is planned.
    pub paper_audit: Option<Arc<AuditStatus>>,
    /// The results, if `contests` is empty because a tracker has nothing to assess yet.
    unassessed: Vec<CertainResult>,
}

impl Results {
    /// Computes the results under the acts in force at the ledger's current time. A ledger that a correction has
    /// [replaced](State::replacement) has no contests, and all its counts are zero.
    #[must_use]
    pub fn new(state: &State) -> Self {
        Self::with_acts(state, state.legal())
    }

    /// Computes the results under other acts, such as those in force at a later time.
    #[must_use]
    pub fn with_acts(state: &State, legal: Legal) -> Self {
        ResultsTracker::default().compute(state, legal, true).0
    }

    /// Iterates over the contests' official results, in the order of `definition`, which must be that of the state.
    /// Under rules versions 1 to 3 they differ from those in `contests`, and in a parallel count they name nobody.
    pub fn official<'a>(&'a self, definition: &'a Definition) -> impl Iterator<Item = Cow<'a, CertainResult>> {
        let assessed = self.contests.iter().map(|contest| &contest.result);
        let mut certain = assessed.chain(&self.unassessed).filter(|_| !definition.is_parallel());
        let contests = definition.constituencies().iter().zip(&self.tally.constituencies);
        contests.map(move |(constituency, figures)| figures.official(definition, constituency, certain.next()))
    }

    /// Iterates over the contests, each with its status.
    pub fn iter(&self) -> impl Iterator<Item = (&ContestAssessment, &ContestStatus)> {
        self.contests.iter().zip(&self.statuses)
    }

    /// Looks up a constituency.
    #[must_use]
    pub fn contest(&self, constituency: u32) -> Option<(&ContestAssessment, &ContestStatus)> {
        self.iter().find(|(_, status)| status.constituency == constituency)
    }

    /// Looks up a unit.
    #[must_use]
    pub fn unit(&self, unit: UnitId) -> Option<&UnitAssessment> {
        self.units.get(self.units.binary_search_by_key(&unit, |one| one.unit).ok()?).map(Arc::as_ref)
    }

    /// Returns the worst standing of any contest.
    #[must_use]
    pub fn standing(&self) -> Standing {
        self.contests.iter().map(|contest| contest.standing).max().unwrap_or(Standing::Incomplete)
    }

    /// Removes and returns each contest's counts, bound and outcome, even if counting has not begun.
    pub fn take_certain(&mut self) -> Vec<CertainResult> {
        self.contests.drain(..).map(|contest| contest.result).chain(self.unassessed.drain(..)).collect()
    }
}

/// Keeps each station's part of the [`Results`] between the states of a ledger.
#[derive(Debug, Default)]
pub struct ResultsTracker {
    running: RunningResults,
    second_counts: SecondCounts,
    audit: AuditCache,
}

impl ResultsTracker {
    /// Returns the results of `state`, and the stations that may have changed since the previous call. They are right
    /// for any state, but only a recent successor of the last one saves work.
    ///
    /// Nothing is assessed while voters are still being admitted and no protocol exists. The contests, statuses and
    /// units are then empty.
    pub fn update(&mut self, state: &State) -> (Results, Changes) {
        let has_protocol = state.counts().by_kind.contains_key(&Kind::Protocol);
        let is_counting = has_protocol || state.definition().is_parallel() || state.seal(Stage::Voting).is_some();
        self.compute(state, state.legal(), is_counting)
    }

    fn compute(&mut self, state: &State, legal: Legal, is_assessed: bool) -> (Results, Changes) {
        let current = self.running.update(state, &legal);
        let mut results = Results {
            legal,
            contests: Vec::new(),
            statuses: Vec::new(),
            units: Vec::new(),
            territories: if state.definition().is_parallel() { Vec::new() } else { current.territories() },
            tally: ElectionFigures::default(),
            paper_audit: None,
            unassessed: Vec::new(),
        };
        if state.is_replaced() {
            self.second_counts = SecondCounts::default();
            results.territories.clear();
            results.tally = blank_figures(state.definition());
            return (results, current.changes);
        }
        if is_assessed {
            results.contests = current.assess_contests();
            results.units = current.assess_units(&results.contests).collect();
            let comparisons = self.second_counts.update(state, &current, &results.contests, &results.units);
            results.paper_audit = self.audit.update(state, &results.legal, &results.contests);
            results.statuses = status::describe_contests(state, &results, comparisons);
        } else {
            self.second_counts = SecondCounts::default();
            results.unassessed = if state.has_rules_4() { current.displayed_results() } else { Vec::new() };
        }
        let assessed = results.contests.iter().map(|contest| &contest.result);
        results.tally = current.tally_units().sum_tally(assessed.chain(&results.unassessed));
        if state.definition().is_parallel() {
            remove_winners(&mut results.tally);
        }
        (results, current.changes)
    }
}

/// Returns the figures of an election in which no ballot counts.
fn blank_figures(definition: &Definition) -> ElectionFigures {
    let blank = |constituency: &Constituency| {
        let hand = BasisResult { counts: vec![0; constituency.positions()], ..BasisResult::default() };
        ContestFigures { machine: hand.clone(), hand, ..ContestFigures::new(constituency.number) }
    };
    let constituencies = definition.constituencies().iter().map(blank).collect();
    ElectionFigures { constituencies, ..ElectionFigures::default() }
}

/// Removes everything that names a winner, because a parallel count elects nobody.
fn remove_winners(tally: &mut ElectionFigures) {
    for row in &mut tally.constituencies {
        row.seats = Seats::Incomplete;
        row.standing.second_round = None;
        row.standing.seated.clear();
    }
}
