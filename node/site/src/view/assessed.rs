//! The assessment that accompanies a view.

use std::cmp::Reverse;
use std::sync::Arc;

use tamga_labels::assessment::{ContestEvidence, MachineDifference};
use tamga_ledger::assessment::{Standing, UnitAssessment};
use tamga_ledger::paper_audit::AuditStatus;
use tamga_ledger::record::UnitId;
use tamga_ledger::results::{ContestStatus, Results};
use tamga_ledger::state::Legal;
use tamga_ledger::tally::{CertainResult, TerritoryResult};

use super::Supplement;

/// The maximum number of units listed for each cause of uncertainty in a result. Without a limit, the lists would be
/// huge right after the Voting seal, when every unit is outstanding in every constituency.
const CAUSE_UNITS_MAX: usize = 20;

/// The [`Results`], reduced to what a [`Supplement`] keeps of them.
#[derive(Debug)]
pub(super) struct AssessedResults {
    pub(super) legal: Legal,
    pub(super) certain: Vec<CertainResult>,
    pub(super) contests: Vec<ContestEvidence>,
    pub(super) statuses: Vec<ContestStatus>,
    pub(super) units: Vec<Arc<UnitAssessment>>,
    pub(super) territories: Vec<TerritoryResult>,
    pub(super) paper_audit: Option<Arc<AuditStatus>>,
}

impl From<Results> for AssessedResults {
    fn from(mut results: Results) -> Self {
        results.units.retain(|unit| has_news(unit));
        let attention: Vec<_> = results.units.iter().map(|unit| &**unit).filter(|one| one.needs_attention).collect();
        let contests = ContestEvidence::list(&results.contests, &attention);
        let mut certain = results.take_certain();
        certain.iter_mut().for_each(|result| result.truncate_units(CAUSE_UNITS_MAX));
        let Results { legal, statuses, units, territories, paper_audit, .. } = results;
        Self { legal, certain, contests, statuses, units, territories, paper_audit }
    }
}

fn has_news(unit: &UnitAssessment) -> bool {
    unit.in_force().is_some() || unit.needs_attention || !unit.explained_flags.is_empty()
}

impl Supplement {
    /// Returns what the evidence says about a constituency, once counting has begun.
    #[must_use]
    pub fn evidence(&self, constituency: u32) -> Option<&ContestEvidence> {
        self.contests.iter().find(|contest| contest.constituency == constituency)
    }

    /// Returns a constituency's stage, standing and outcome, once counting has begun.
    #[must_use]
    pub fn status(&self, constituency: u32) -> Option<&ContestStatus> {
        self.statuses.iter().find(|status| status.constituency == constituency)
    }

    /// Returns a constituency's standing.
    pub(crate) fn standing(&self, constituency: u32) -> Standing {
        match (self.evidence(constituency), self.certain_result(constituency)) {
            (Some(contest), _) => contest.standing,
            // A snapshot from an earlier release has doubts, but no assessment.
            (None, Some(result)) if !result.doubts.is_empty() => Standing::Disputed,
            (None, _) => Standing::Incomplete,
        }
    }

    /// Returns the worst standing of any constituency.
    pub(crate) fn worst_standing(&self) -> Standing {
        let named = self.certain.iter().map(|result| self.standing(result.constituency));
        named.chain(self.contests.iter().map(|contest| contest.standing)).max().unwrap_or(Standing::Incomplete)
    }

    /// Returns the assessments of a station's units.
    #[must_use]
    pub fn assessed_station(&self, station: u32) -> &[Arc<UnitAssessment>] {
        let start = self.assessed.partition_point(|one| one.unit.station < station);
        let end = self.assessed.partition_point(|one| one.unit.station <= station);
        self.assessed.get(start..end).unwrap_or_default()
    }

    /// Returns a unit's assessment.
    #[must_use]
    pub(crate) fn assessed_unit(&self, unit: UnitId) -> Option<&Arc<UnitAssessment>> {
        self.assessed.get(self.assessed.binary_search_by_key(&unit, |one| one.unit).ok()?)
    }

    /// Returns the differences between scanners and hand counts, largest first.
    pub(crate) fn machine_differences(&self) -> Vec<MachineDifference> {
        MachineDifference::list(self.assessed.iter().map(|unit| &**unit))
    }

    /// Returns the units that need a second look, largest difference first.
    pub(crate) fn needing_attention(&self) -> Vec<&UnitAssessment> {
        let mut units: Vec<&UnitAssessment> =
            self.assessed.iter().map(|unit| &**unit).filter(|unit| unit.needs_attention).collect();
        units.sort_by_key(|unit| Reverse(unit.difference));
        units
    }
}
