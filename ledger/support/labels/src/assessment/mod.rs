//! Presents the ledger's assessment. Every page, command and report uses this module, and none judges by itself.
//!
//! | file | contents |
//! |---|---|
//! | `terms` | the names of standings, sources and steps |
//! | `sentences` | what the evidence says about a contest or a unit |
//! | `lists` | the machine differences, and the notes that are still open |
//! | `signing` | the part of the evidence that a record's signers must read |
//! | `table` | a station's accounts side by side |

mod lists;
mod sentences;
mod signing;
mod steps;
#[cfg(feature = "html")]
pub mod table;
pub mod terms;

pub use lists::{MachineDifference, open_notes};
pub use sentences::EvidenceFormatter;
pub use signing::{SIGNER_UNITS_MAX, relies_on_counts, signer_warnings};

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use tamga_ledger::assessment::{
    ContestAssessment, Dispute, Lead, Standing, SummedDifference, UnitAssessment, VouchedResult,
};
use tamga_ledger::record::UnitId;
use tamga_ledger::tally::CertainResult;
use tamga_ledger::tally::counting::OpenSeats;

/// The assessment of one contest. It omits the result, which outputs carry in their released fields.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct ContestEvidence {
    /// The constituency's number.
    pub constituency: u32,
    /// Whether the evidence bears the result out.
    pub standing: Standing,
    /// The revision of the method of assessment.
    pub revision: u32,
    /// The closest race.
    pub margin: Option<Lead>,
    /// The unanswered differences, summed for each source.
    pub differences: Vec<SummedDifference>,
    /// The number of units that differ at all.
    pub units_differing: u32,
    /// The number of units that need a second look.
    pub units_needing_attention: usize,
    /// Why the result is disputed or refuted.
    pub dispute: Option<Dispute>,
    /// The disputed seats of lists.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub open_seats: Option<OpenSeats>,
    /// The leaves of the acts that keep the result from being settled.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub open_acts: Vec<u64>,
    /// The leaves of the commission's own records that a second organisation can endorse to close some of those.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub to_endorse: Vec<u64>,
    /// The result in force. It is only repeated here beside `without_open_acts`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub with_open_acts: Option<Box<CertainResult>>,
    /// The result without the records that only the commission vouches for, if it has another outcome or standing.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub without_open_acts: Option<Box<VouchedResult>>,
}

impl ContestEvidence {
    /// Returns whether the result needs a remark. The slight differences of an honest count do not.
    #[must_use]
    pub const fn is_notable(&self) -> bool {
        self.dispute.is_some() || self.units_needing_attention > 0 || !self.open_acts.is_empty()
    }
}

/// An assessment without its results, and without the units that need no attention.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize)]
pub struct EvidenceSummary {
    /// The contests, in order of number.
    pub contests: Vec<ContestEvidence>,
    /// The units that need a second look, largest difference first.
    pub attention: Vec<UnitAssessment>,
    /// Every difference between a scanner and a hand count, even a slight or answered one.
    #[serde(skip)]
    pub machine_differences: BTreeMap<UnitId, MachineDifference>,
}

impl ContestEvidence {
    /// Summarises every contest. `attention` has the units that need a second look.
    #[must_use]
    pub fn list(contests: &[ContestAssessment], attention: &[&UnitAssessment]) -> Vec<Self> {
        let summarise = |contest: &ContestAssessment| {
            let constituency = contest.result.constituency;
            Self {
                constituency,
                standing: contest.standing,
                revision: tamga_ledger::assessment::REVISION,
                margin: contest.margin,
                differences: contest.differences.clone(),
                units_differing: contest.units_differing,
                units_needing_attention: attention.iter().filter(|unit| concerns(unit, constituency)).count(),
                dispute: contest.dispute.clone(),
                open_seats: contest.result.allocation().and_then(|allocation| allocation.open_seats.clone()),
                open_acts: contest.open_acts.clone(),
                to_endorse: contest.to_endorse.clone(),
                with_open_acts: contest.without_open_acts.as_ref().map(|_| Box::new(contest.result.clone())),
                without_open_acts: contest.without_open_acts.clone(),
            }
        };
        contests.iter().map(summarise).collect()
    }
}

impl EvidenceSummary {
    /// Looks up a constituency.
    #[must_use]
    pub fn contest(&self, constituency: u32) -> Option<&ContestEvidence> {
        self.contests.iter().find(|contest| contest.constituency == constituency)
    }

    /// Returns the worst standing of any contest.
    #[must_use]
    pub fn standing(&self) -> Standing {
        self.contests.iter().map(|contest| contest.standing).max().unwrap_or(Standing::Incomplete)
    }

    /// Returns whether any contest or unit needs a remark.
    #[must_use]
    pub fn is_notable(&self) -> bool {
        !self.attention.is_empty() || self.standing() >= Standing::Disputed
    }

    /// Narrows the summary to one constituency.
    pub fn retain_constituency(&mut self, number: u32) {
        self.contests.retain(|contest| contest.constituency == number);
        self.attention.retain(|unit| concerns(unit, number));
    }
}

/// Returns whether a unit shows a constituency's counts, or differs about its remote ballots.
#[must_use]
pub fn concerns(unit: &UnitAssessment, constituency: u32) -> bool {
    unit.constituency == constituency || unit.differing().any(|one| one.differing_piles.contains(&constituency))
}
