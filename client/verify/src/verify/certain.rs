//! Computes the certain results and the results by territory from an audited state.

use serde::Serialize;
use std::borrow::Cow;
use std::sync::Arc;
use tamga_labels::assessment::EvidenceSummary;
use tamga_labels::parallel::ParallelReport;
use tamga_ledger::irregularities::{BallotBalances, ballot_balances};
use tamga_ledger::results::{ContestStatus, Results};
use tamga_ledger::state::State;
use tamga_ledger::tally::{CertainResult, TerritoryResult};
use tamga_paper_audit::AuditStatus;

/// The certain results, which uncounted ballots cannot change, and each territory's published vote counts.
#[derive(Debug, Clone, Serialize)]
pub struct CertainView {
    /// The certain result of each constituency, in ascending order of number.
    pub constituencies: Vec<CertainResult>,
    /// The official result of each constituency, which differs under rules versions 1 to 3. Texts render these.
    #[serde(skip)]
    pub official: Vec<CertainResult>,
    /// The result of each territory, sorted by territory number. Empty if the definition has no territories.
    pub territories: Vec<TerritoryResult>,
    /// The assessment of those results.
    #[serde(skip)]
    pub assessment: EvidenceSummary,
    /// The stage, standing and outcome of each of those results.
    #[serde(skip)]
    pub statuses: Vec<ContestStatus>,
    /// The status of the paper audit, for the exported tables.
    #[serde(skip)]
    pub paper_audit: Option<AuditStatus>,
    /// The figures of a parallel count. It elects nobody, so the other fields are then empty.
    #[serde(skip)]
    pub parallel: Option<ParallelReport>,
    /// The stations whose ballots differ from their voters, on a ledger of protocols.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub balances: Option<BallotBalances>,
}

impl CertainView {
    /// Computes the certain results and the territories' results under the legal acts now in force.
    #[must_use]
    pub fn new(state: &State) -> Self {
        Self::from_results(state, Results::new(state))
    }

    /// Presents `results`, which must be those of `state`.
    pub(super) fn from_results(state: &State, mut results: Results) -> Self {
        let assessment = EvidenceSummary::from(&results);
        let official = results.official(state.definition()).map(Cow::into_owned).collect();
        let constituencies = results.take_certain();
        let Results { statuses, territories, paper_audit, .. } = results;
        if let Some(report) = ParallelReport::new(state, &constituencies) {
            return Self {
                constituencies: Vec::new(),
                official: Vec::new(),
                territories: Vec::new(),
                assessment,
                statuses: Vec::new(),
                paper_audit: None,
                parallel: Some(report),
                balances: None,
            };
        }
        let paper_audit = paper_audit.map(Arc::unwrap_or_clone);
        Self {
            constituencies,
            official,
            territories,
            assessment,
            statuses,
            paper_audit,
            parallel: None,
            balances: state.definition().is_protocols_only().then(|| ballot_balances(state)),
        }
    }

    /// Returns whether any constituency's outcome needs a warning.
    #[must_use]
    pub fn has_doubts(&self) -> bool {
        self.constituencies.iter().any(|result| !result.doubts.is_empty())
    }

    /// Looks up a constituency's status.
    #[must_use]
    pub fn status(&self, number: u32) -> Option<&ContestStatus> {
        self.statuses.iter().find(|status| status.constituency == number)
    }
}
