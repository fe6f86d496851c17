//! Counting rules: pure functions from a constituency's totals and their bound to an outcome.
//!
//! The definition names a rule and its parameters, which no verdict interprets. `docs/reference/counting-rules.md` is
//! the specification.
//!
//! | file | contents |
//! |---|---|
//! | `rule` | [`Rule`]: reads a name and parameters, and checks that they fit the definition |
//! | `threshold` | [`Threshold`]: whether votes reach a share of a base, wherever the uncounted ballots go |
//! | `referendum` | whether a proposal is adopted |
//! | `lists` | which lists qualify for seats |
//! | `apportion` | largest remainder and D'Hondt, with a cap |

mod apportion;
mod lists;
mod referendum;
mod rule;
mod threshold;

pub use apportion::{Method, QuotaRound, QuotaShare, Quotient};
pub use lists::{
    Allocation, Area, AreaTotals, ClosedLists, ListResult, ListThreshold, Nation, OpenSeats, Region, list_key,
};
pub use referendum::{Referendum, ReferendumResult};
pub(super) use rule::CLOSED_LISTS;
pub use rule::{Reservation, Rule, RuleError, check_rules};
pub use threshold::{Fraction, Status, Threshold, ThresholdTest};

use super::contest::{BoundedContest, Conclusion, Interval, Majority, MajorityBase, TieBreak};
use super::{BaseKind, Outcome};
use crate::kinds::{Constituency, Sex};
use crate::tally::ElectedCandidate;
use serde::{Deserialize, Serialize};
use threshold::Bases;

/// The figures by which a counting rule reached its outcome, so that a reader can repeat each step.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case", tag = "rule")]
pub enum RuleCalculation {
    /// The candidates with the most votes win.
    Plurality,
    /// The winner needs more than half of a base.
    Majority {
        /// The leading candidate's votes, compared with half of the base.
        test: ThresholdTest,
    },
    /// The candidates with the most votes win, but some seats can only go to women.
    ReservedSeats {
        /// The number of seats that no man can take.
        reserved: u32,
        /// The positions of the elected women whose votes alone would win no seat. Empty until every seat is decided.
        promoted: Vec<u32>,
    },
    /// A proposal is adopted or rejected.
    Referendum(Box<ReferendumResult>),
    /// Lists share the seats in proportion to their votes.
    ClosedLists(Box<Allocation>),
    /// The definition asks for no outcome.
    TotalsOnly,
    /// This revision of the method cannot apply the rule.
    Unknown {
        /// The rule's name in the definition.
        name: String,
    },
}

/// Everything that a rule reads, for counting without a ledger.
#[derive(Debug, Clone, Copy, Default)]
pub struct Totals<'a> {
    /// The votes by ballot position, then "against all", then the invalid ballots.
    pub counts: &'a [u64],
    /// The most ballots that `counts` may lack.
    pub missing: u64,
    /// The most ballots that `counts` may wrongly include.
    pub excess: u64,
    /// The number of people entitled to vote.
    pub electorate: u64,
    /// The positions whose votes do not count.
    pub struck: &'a [u32],
    /// The lots drawn so far, oldest first.
    pub lots: &'a [Vec<u32>],
    /// The totals for national and regional thresholds.
    pub nation: Option<&'a Nation>,
}

/// The outcome of [`Totals`].
#[derive(Debug, Clone, PartialEq, Eq)]
#[allow(missing_docs, reason = "`CertainResult` documents the fields")]
pub struct RuleOutcome {
    pub outcome: Outcome,
    pub elected: Vec<ElectedCandidate>,
    pub advancing: Vec<ElectedCandidate>,
    pub contenders: Vec<u32>,
    pub calculation: RuleCalculation,
}

impl Rule {
    /// Applies the rule to bare totals, under the default legal choices.
    #[must_use]
    pub fn count(&self, constituency: &Constituency, totals: &Totals<'_>) -> RuleOutcome {
        let contest = BoundedContest {
            candidates: &constituency.candidates,
            counts: totals.counts,
            missing: totals.missing,
            excess: totals.excess,
            annulled: Interval::default(),
            struck: totals.struck,
            without_seat: totals.struck,
            seats: constituency.seats,
            same_sex_max: 0,
            reserved_for_women: 0,
            ties: TieBreak::Lots(totals.lots),
            majority: None,
            against_all_fails: false,
            cancellation_limit: None,
        };
        let (conclusion, calculation) = self.apply(contest, Interval::exactly(totals.electorate), totals.nation);
        let Conclusion { outcome, elected, advancing, contenders, .. } = conclusion;
        RuleOutcome { outcome, elected, advancing, contenders, calculation }
    }

    /// Applies the rule in place of the contest's own majority rule. The contest's conditions of failure still hold.
    pub(super) fn apply(
        &self,
        contest: BoundedContest<'_>,
        electorate: Interval,
        nation: Option<&Nation>,
    ) -> (Conclusion, RuleCalculation) {
        let contest = BoundedContest { majority: None, ..contest };
        let bases = Bases::new(contest.counts, contest.struck, electorate);
        match self {
            Self::Plurality => (contest.conclude(), RuleCalculation::Plurality),
            Self::Majority { base, advancing } => apply_majority(contest, bases, *base, *advancing),
            Self::ReservedSeats { women, stay_vacant } => apply_reservation(contest, *women, *stay_vacant),
            Self::Referendum(rule) => {
                let (conclusion, result) = rule.decide(&contest, bases);
                (contest.unless_failed(conclusion), RuleCalculation::Referendum(Box::new(result)))
            }
            Self::ClosedLists(rule) => {
                let (conclusion, allocation) = rule.allocate(&contest, bases, nation);
                (conclusion, RuleCalculation::ClosedLists(Box::new(allocation)))
            }
            Self::TotalsOnly => (Conclusion::new(Outcome::TotalsOnly), RuleCalculation::TotalsOnly),
        }
    }
}

fn apply_majority(
    contest: BoundedContest<'_>,
    bases: Bases,
    kind: BaseKind,
    advancing: u32,
) -> (Conclusion, RuleCalculation) {
    let test = Threshold::more_than_half(kind).test(contest.leading_votes(), bases, contest.missing, contest.excess);
    let base = match kind {
        BaseKind::Roll => MajorityBase::External(bases.electorate),
        _ => MajorityBase::Ballots(test.base),
    };
    let contest = BoundedContest { majority: Some(Majority { base, advancing }), ..contest };
    (contest.conclude(), RuleCalculation::Majority { test })
}

/// Reserving seats for women is the same as limiting men to the other seats, so the gender quota's method applies.
fn apply_reservation(
    contest: BoundedContest<'_>,
    women: Reservation,
    stay_vacant: bool,
) -> (Conclusion, RuleCalculation) {
    let standing = || contest.runners().filter(|(candidate, _)| candidate.sex == Sex::Female);
    let due = women.seats(contest.seats);
    let reserved = if stay_vacant { due } else { due.min(standing().count() as u32) };
    let conclusion = BoundedContest { reserved_for_women: reserved, ..contest }.conclude();
    let mut promoted = Vec::new();
    if conclusion.outcome == Outcome::Elected {
        let is_elected = |position: u32| conclusion.elected.iter().any(|one| one.position == position);
        let is_outvoted =
            |votes: u64| contest.runners().filter(|(_, other)| *other > votes).count() >= contest.seats as usize;
        let behind = standing().filter(|(woman, votes)| is_elected(woman.position) && is_outvoted(*votes));
        promoted.extend(behind.map(|(woman, _)| woman.position));
    }
    (conclusion, RuleCalculation::ReservedSeats { reserved, promoted })
}
