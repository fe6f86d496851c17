//! The state of a paper audit, in the form that programs, the API and pages display.

use super::MILLION;
use super::assertion::Claim;
use crate::ids::RecordId;
use crate::kinds::AuditMethod;
use crate::record::UnitId;
use crate::tally::{Coverage, Outcome};
use serde::{Deserialize, Serialize};
use std::collections::BTreeSet;
use std::sync::Arc;

/// The state of a paper audit, which determines what must be done next. The variants are ordered from most to least
/// favourable.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Decision {
    /// The risk is within the limit: the paper ballots confirm the outcome.
    Confirmed,
    /// The ballots only confirm the outcome if acts stand that nobody but the commission has signed.
    AwaitingEndorsement,
    /// The boards are counting the first sample.
    Counting,
    /// The plan is recorded, but the dice roll is not.
    AwaitingSeed,
    /// The sample was enlarged because of discrepancies, and some of the added units have not been counted yet.
    DrawMore,
    /// A sample cannot confirm the outcome, or would include most of the ballots anyway.
    CountEverything,
    /// The election's outcome has changed since the paper audit was planned, so a new plan is needed.
    Restart,
    /// Every unit has been counted, and the ballots do not confirm the outcome.
    NotConfirmed,
}

impl Decision {
    /// Returns the name used in JSON.
    #[must_use]
    pub const fn slug(self) -> &'static str {
        match self {
            Self::Confirmed => "confirmed",
            Self::AwaitingEndorsement => "awaiting-endorsement",
            Self::Counting => "counting",
            Self::AwaitingSeed => "awaiting-seed",
            Self::DrawMore => "draw-more",
            Self::CountEverything => "count-everything",
            Self::Restart => "restart",
            Self::NotConfirmed => "not-confirmed",
        }
    }

    /// Returns whether the audit is waiting for boards to count more units.
    #[must_use]
    pub(super) const fn needs_counts(self) -> bool {
        matches!(self, Self::Counting | Self::DrawMore | Self::CountEverything)
    }
}

/// How a board's count compares with the unit's protocol.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Finding {
    /// The board found exactly the protocol's figures.
    Matches,
    /// The audit board's figures differ from those published in the protocol.
    Differs,
    /// The board's count does not match the commitment of a hidden cell.
    HiddenMismatch,
    /// The board had no audit code, so it could not compare a hidden cell.
    NotCompared,
    /// The board did not receive the unit's ballots.
    BallotsMissing,
    /// The seals on the unit's ballots were broken.
    SealsBroken,
}

impl Finding {
    /// Returns the name used in JSON.
    #[must_use]
    pub const fn slug(self) -> &'static str {
        match self {
            Self::Matches => "matches",
            Self::Differs => "differs",
            Self::HiddenMismatch => "hidden-mismatch",
            Self::NotCompared => "not-compared",
            Self::BallotsMissing => "ballots-missing",
            Self::SealsBroken => "seals-broken",
        }
    }
}

/// The paper audits of all constituencies that a plan names. [`status`](crate::paper_audit::status()) computes it.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct AuditStatus {
    /// The overall state of the paper audit, which is the least favourable state of any constituency's audit.
    pub decision: Decision,
    /// How much of the election the audit covers. `decision` says nothing about the rest.
    #[serde(default)]
    pub coverage: AuditCoverage,
    /// The audited constituencies, in ascending order.
    pub constituencies: Vec<ConstituencyAudit>,
}

/// How much of an election its paper audit covers. All figures are 0 in a status that earlier software saved.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct AuditCoverage {
    /// The number of constituencies that hold a vote which has not been annulled.
    pub constituencies: u32,
    /// The number of those that a plan names.
    pub audited: u32,
    /// The number of those whose outcome is confirmed.
    pub confirmed: u32,
    /// The number of units whose protocols the plans froze. A unit counts once, however many plans apply.
    pub units: u32,
    /// The number of those in which boards have counted a pile, and no pile that a plan requires is left to count.
    pub units_counted: u32,
}

impl AuditStatus {
    /// Returns whether the outcome of every constituency of the election is confirmed, and not only the audited ones.
    #[must_use]
    pub fn confirms_everything(&self) -> bool {
        self.decision == Decision::Confirmed && self.coverage.audited >= self.coverage.constituencies
    }

    /// Returns whether no count is required any more, but a sample of fixed size has ended above the risk limit.
    #[must_use]
    pub fn is_inconclusive(&self) -> bool {
        let has_ended = |audit: &ConstituencyAudit| audit.is_inconclusive || audit.decision == Decision::Confirmed;
        self.decision != Decision::Confirmed && self.constituencies.iter().all(has_ended)
    }

    /// Returns the drawn units that still have to be counted, and those that need a second count, in ascending order.
    /// If a full count is required, [`pending_counts`](super::pending_counts) also lists those that were not drawn.
    #[must_use]
    pub fn units_to_count(&self) -> Vec<UnitId> {
        let open = self.constituencies.iter().filter(|audit| audit.decision.needs_counts());
        distinct_units(open.flat_map(|audit| &audit.sample).filter(|sampled| !sampled.is_counted()))
    }

    /// Returns how many units are counted, of those that are counted or drawn.
    #[must_use]
    pub fn sample_progress(&self) -> Coverage {
        let counted = self.coverage.units_counted;
        Coverage { n: counted, of: counted.saturating_add(self.units_to_count().len() as u32) }
    }

    /// Returns the number of units whose count does not bear their protocol out.
    #[must_use]
    pub fn count_discrepancies(&self) -> usize {
        distinct_units(self.constituencies.iter().flat_map(ConstituencyAudit::discrepancies)).len()
    }

    /// Returns the lowest turnout that any of the plans allows for in a hall that left out voters, in parts per
    /// million.
    #[must_use]
    pub fn turnout_max_ppm(&self) -> u32 {
        let turnouts = self.constituencies.iter().map(|audit| audit.method.map_or(0, |method| method.turnout_max_ppm));
        turnouts.min().unwrap_or(0)
    }

    /// Returns the paper audit's highest measured risk across all constituencies, in parts per million.
    #[must_use]
    pub fn risk_ppm(&self) -> u32 {
        self.constituencies.iter().map(|audit| audit.risk_ppm).max().unwrap_or(MILLION)
    }
}

fn distinct_units<'a>(sampled: impl Iterator<Item = &'a SampledUnit>) -> Vec<UnitId> {
    sampled.map(|sampled| sampled.unit).collect::<BTreeSet<_>>().into_iter().collect()
}

/// The paper audit of one constituency's outcome.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct ConstituencyAudit {
    /// The constituency's number.
    pub constituency: u32,
    /// The state of this constituency's audit.
    pub decision: Decision,
    /// Whether a sample of fixed size has been counted, and has not met the risk limit. Nothing more is required then,
    /// and `decision` says what it would take to confirm the outcome.
    #[serde(default)]
    pub is_inconclusive: bool,
    /// The record id of the paper audit's plan.
    pub plan: RecordId,
    /// The plan's entry number. The audit compares the ballots with the protocols that were in force at that entry.
    pub plan_leaf: u64,
    /// The plan's method, or `None` if it uses the Kaplan–Markov test and trusts the units' own numbers of voters.
    #[serde(default)]
    pub method: Option<AuditMethod>,
    /// The announced time at which dice are rolled to draw the paper audit's sample, in milliseconds.
    pub roll_ms: u64,
    /// The dice digits that seed the paper audit's random sample, or `None` if they have not been recorded yet.
    pub seed: Option<String>,
    /// The entry number of the dice roll.
    pub seed_leaf: Option<u64>,
    /// The outcome under audit.
    pub outcome: Outcome,
    /// The ballot positions of the candidates who, in the audited outcome, are elected or advance to the second round.
    pub named: Vec<u32>,
    /// The plan's risk limit: the maximum probability of confirming a wrong outcome, in parts per million.
    pub risk_limit_ppm: u32,
    /// The risk measured so far, in parts per million. Units enter the calculation in the order they were drawn, so the
    /// risk stays at 100% until the first drawn unit has been counted. The risk is 0 once the uncounted units can no
    /// longer change the outcome.
    pub risk_ppm: u32,
    /// The claims on which the outcome depends, smallest margin first.
    pub assertions: Vec<AssertionStatus>,
    /// The number of units that have ballots for this constituency.
    pub units: u32,
    /// The number of this constituency's units that audit boards have counted.
    pub units_counted: u32,
    /// The number of draws needed if no discrepancy is found, or `None` if no sample can confirm the outcome.
    pub initial_draws: Option<u32>,
    /// The number of draws in the sample. A unit can be drawn several times, but its ballots are counted only once.
    pub draws: u32,
    /// The drawn units in the order of their first draw, followed by those that were counted without being drawn.
    pub sample: Vec<SampledUnit>,
}

impl ConstituencyAudit {
    /// Iterates over the counted units whose count does not bear their protocol out. An impossible count that awaits
    /// its second count is not a discrepancy yet.
    pub fn discrepancies(&self) -> impl Iterator<Item = &SampledUnit> {
        let counted = self.sample.iter().filter(|unit| unit.is_counted());
        counted.filter(|unit| unit.count.as_ref().is_some_and(|count| count.finding != Finding::Matches))
    }
}

/// A claim that the paper audit has to confirm, and the margin by which the reported figures satisfy it.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct AssertionStatus {
    /// The claim about the outcome that the paper audit tests against the ballots.
    #[serde(flatten)]
    pub claim: Claim,
    /// The smallest total overstatement in the reported figures that would make the audited claim false. Uncounted
    /// ballots are taken into account.
    pub margin: i64,
}

/// A unit that was drawn for the paper audit, or whose ballots an audit board counted.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct SampledUnit {
    /// The id of the unit that was drawn or counted.
    pub unit: UnitId,
    /// The number of times that the unit was drawn.
    pub draws: u32,
    /// The number of the unit's ballots that are included in this constituency's result.
    pub ballots: u64,
    /// Whether the unit's counts for this constituency are in a hidden cell.
    pub is_hidden: bool,
    /// The count that stands, or `None` if no board has reported yet.
    pub count: Option<UnitCount>,
    /// The other count, if two boards have reported.
    #[serde(default)]
    pub other_count: Option<Box<UnitCount>>,
    /// Whether `count` has more ballots or signatures than the unit accounted for, so that another board must count.
    #[serde(default)]
    pub needs_second_count: bool,
}

impl SampledUnit {
    /// Returns whether the unit has a count that the audit can use.
    #[must_use]
    pub const fn is_counted(&self) -> bool {
        self.count.is_some() && !self.needs_second_count
    }
}

/// A board's count of one unit, compared with the unit's protocol.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct UnitCount {
    /// The leaf index of the record that reports the audit board's count.
    pub leaf: u64,
    /// The organisations that signed the count.
    pub board: Arc<[String]>,
    /// How the audit board's count compares with the unit's protocol.
    pub finding: Finding,
    /// The audit board's count minus the protocol's, for each candidate, then "against all", then invalid ballots.
    /// Empty if the counts are hidden or do not differ.
    pub differences: Vec<i64>,
    /// The audit board's figure minus the protocol's figure, for the form line that is used to calculate a majority.
    pub line_difference: i64,
    /// The counting error that the audit board found, in parts per million of the unit's largest possible error.
    pub taint_ppm: u32,
}

/// Formats a risk as a percentage without the `%` sign, such as `4.7` or `100`. Rounds upwards, keeping at most two
/// decimal places.
#[must_use]
pub fn format_risk(ppm: u32) -> String {
    let hundredths = ppm.div_ceil(100);
    let text = format!("{}.{:02}", hundredths / 100, hundredths % 100);
    text.trim_end_matches('0').trim_end_matches('.').to_owned()
}
