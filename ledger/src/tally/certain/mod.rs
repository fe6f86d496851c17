//! The certain result: what follows from the counts, however the ballots that cannot be counted were marked.
//!
//! Since rules version 4 this is the result. Under earlier versions it is advisory, because they enforce neither the
//! validity of hidden counts nor a unit's capacity. `docs/reference/certain-results.md` is the specification.
//!
//! | file | contents |
//! |---|---|
//! | `units` | whether each unit's protocol counts, and its capacity if it does not |
//! | `total` | the opened total of a constituency's hidden cells, and the cells in it |
//! | `bound` | [`Bound`]: the counts, the ballots that they lack or wrongly include, and why |
//! | `bases` | [`ShareBase`], [`Turnout`]: the figures that percentages are based on |
//! | `contest` | the outcome, as a pure function of the counts and the bound |
//! | `counting` | the counting rules that a definition can name, which are pure functions too |
//! | `nation` | the votes of lists across constituencies and in each region |
//! | `proof` | whether an outcome holds whatever each place may really hold |
//! | `calculation` | applies the definition and the acts in force to one constituency |
//! | `scenario` | the result if units had reported other figures |
//! | `slack` | whether an outcome survives if some figures are not trusted |
//! | `what_if` | who succeeds to a seat, and which places would change the outcome if annulled |
//! | `frozen` | [`FrozenResults`]: a copy of results and protocols for a paper audit |
//! | `territories` | [`TerritoryResult`]: sums of the shown counts by territory |

mod bases;
mod bound;
mod calculation;
mod contest;
pub mod counting;
mod frozen;
mod nation;
mod proof;
mod scenario;
mod slack;
mod territories;
mod total;
mod units;
mod what_if;

pub use bases::{BaseKind, ShareBase, Turnout};
pub(crate) use bases::{majority_line, share_base};
pub use bound::{Bound, Cause, Effect, Reason, Remedy, UnitBallots};
pub(crate) use contest::Interval;
pub use frozen::{FrozenCell, FrozenContest, FrozenResults, FrozenUnit};
pub(crate) use proof::{Ballots, LinearForm, Place, PlaceContents, PlaceGroup, Proof, Worlds};
pub(crate) use scenario::{Contribution, IntervalShift, Scenarios, Shift};
pub(crate) use slack::Slack;
pub(crate) use territories::sum_territories;
pub use territories::{TerritoryCounts, TerritoryResult};
pub(super) use units::CertainSums;
pub(crate) use units::TallyUnits;
pub(crate) use what_if::certainly_succeeds;
pub(super) use what_if::find_flips;

use super::{BasisResult, Coverage, ElectedCandidate, Revision, Seats, SecondRound, Shares};
use crate::definition::Definition;
use crate::kinds::{Code, Constituency, Sex};
use crate::state::{Legal, State};
use calculation::Calculation;
use contest::Conclusion;
use counting::{Allocation, RuleCalculation};
use itertools::Itertools as _;
use minicbor::{Decode, Encode};
use serde::{Deserialize, Serialize};

/// The outcome of a constituency's election, to the extent that it is already certain.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, Encode, Decode)]
#[serde(rename_all = "kebab-case")]
#[cbor(index_only)]
pub enum Outcome {
    /// The Voting seal has not been recorded, so any number of ballots may still be cast.
    #[n(0)]
    Voting,
    /// Uncounted ballots could change who wins a seat or who advances to the second round.
    #[n(1)]
    Undecided,
    /// The counts are exact and show a tie, which must be decided by drawing lots.
    #[n(2)]
    Tied,
    /// The winner of every seat that can be filled is certain.
    #[n(3)]
    Elected,
    /// Nobody has a majority, and it is certain who advances to the second round.
    #[n(4)]
    SecondRound,
    /// The counts so far give a winner or a second round, but uncounted ballots could make the election fail.
    #[n(5)]
    MayFail,
    /// The election has failed: the leading candidate has fewer votes than "against all".
    #[n(6)]
    FailedAgainstAll,
    /// The election has failed: too many votes were cancelled.
    #[n(7)]
    FailedCancelled,
    /// The election has failed, because the second round required a majority and no candidate won one.
    #[n(8)]
    FailedNoMajority,
    /// An act in force annuls the vote in the constituency.
    #[n(9)]
    Annulled,
    /// No vote is held in the constituency, because all its candidates are of the same sex.
    #[n(10)]
    NoVote,
    /// The number of seats of every list is certain.
    #[n(11)]
    Allocated,
    /// A referendum has adopted its proposal, or one of its options.
    #[n(12)]
    Adopted,
    /// A referendum has adopted nothing, for lack of a majority or of turnout.
    #[n(13)]
    Rejected,
    /// The definition asks for totals alone, so no winner is ever named.
    #[n(14)]
    TotalsOnly,
    /// This revision of the method cannot apply the definition's counting rule. The totals are still right.
    #[n(15)]
    UnknownRule,
}

impl Outcome {
    /// Returns the outcome's identifier in JSON and exports, such as `second-round`.
    #[must_use]
    pub const fn slug(self) -> &'static str {
        match self {
            Self::Voting => "voting",
            Self::Undecided => "undecided",
            Self::Tied => "tied",
            Self::Elected => "elected",
            Self::SecondRound => "second-round",
            Self::MayFail => "may-fail",
            Self::FailedAgainstAll => "failed-against-all",
            Self::FailedCancelled => "failed-cancelled",
            Self::FailedNoMajority => "failed-no-majority",
            Self::Annulled => "annulled",
            Self::NoVote => "no-vote",
            Self::Allocated => "allocated",
            Self::Adopted => "adopted",
            Self::Rejected => "rejected",
            Self::TotalsOnly => "totals-only",
            Self::UnknownRule => "unknown-rule",
        }
    }
}

/// One constituency's result, which names a winner only if uncounted ballots could not change that seat. It also holds
/// the vote counts and an upper bound on the number of uncounted ballots.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct CertainResult {
    /// The constituency's number.
    pub constituency: u32,
    /// Whether the ledger has rules version 1 to 3, under which any bound is only advisory. Outputs do not test this:
    /// they render the result from [`Results::official`](crate::results::Results::official).
    pub advisory: bool,
    /// Whether `counts` includes a total of hidden cells whose validity was never proved. Since rules version 4, only
    /// the remote total of a ledger of protocols is unproven.
    pub remote_unproven: bool,
    /// The sum of the published counts and the opened total of hidden cells, by ballot position: first the candidates,
    /// then "against all", then invalid ballots.
    pub counts: Vec<u64>,
    /// The part of `counts` that comes from the opened total of hidden cells. Empty if no total is open.
    pub remote_counts: Vec<u64>,
    /// How many of the constituency's units have a hand protocol that is included in the result. Only units that
    /// publish this constituency's counts are considered.
    pub coverage: Coverage,
    /// The ballots that `counts` may lack or wrongly include. Empty while the outcome is [`Outcome::Voting`].
    pub bound: Bound,
    /// The outcome of the constituency's election, as far as it is certain.
    pub outcome: Outcome,
    /// The candidates who are certainly elected, in order of votes. Other seats may still be open.
    pub elected: Vec<ElectedCandidate>,
    /// Whether there will certainly be a second round, even if it is not yet known who advances to it.
    pub second_round: bool,
    /// The candidates who are certain to be in the second round, in order of votes.
    pub advancing: Vec<ElectedCandidate>,
    /// Ballot positions of the candidates who may still take an undecided seat or a place in the second round. For
    /// [`Outcome::Tied`], these are the candidates between whom lots must be drawn.
    pub contenders: Vec<u32>,
    /// The denominator of the percentages in `shares`. Any required majority is also measured against it.
    pub base: ShareBase,
    /// The vote share of each candidate, followed by the share of "against all". A disqualified candidate's share is
    /// zero.
    pub shares: Shares,
    /// The turnout, counted as the election's definition prescribes.
    pub turnout: Turnout,
    /// The number of votes known to be cancelled. It includes the ballots of annulled units. If the definition says so,
    /// it also includes votes for disqualified candidates.
    pub cancelled: u64,
    /// Why the outcome is disputed, although the protocols in force give it: other evidence on the ledger contradicts
    /// them, or cannot corroborate them. Empty if that evidence could not change the outcome.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub doubts: Vec<Cause>,
    /// Whether the undisputed outcome only holds for the stations listed so far, because the commission has not
    /// recorded that its list is complete. Those whom it names then only lead.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_list_open: bool,
    /// Whether the undisputed outcome depends on open acts, such as one that only the commission vouches for. Those
    /// whom it names then only lead.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub has_open_acts: bool,
    /// The declaration in force, if a quorum has signed it although it differs from this outcome. Neither of the two is
    /// then settled.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub other_declaration: Option<crate::tally::Declaration>,
    /// The revision of the method that this result needs. JSON omits revision 1, whose output is frozen.
    #[serde(default = "Revision::frozen", skip_serializing_if = "Revision::is_frozen")]
    pub revision: Revision,
    /// The steps of the constituency's counting rule, if the definition gives it one.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub calculation: Option<RuleCalculation>,
    /// Why an official result of rules versions 1 to 3 is undecided. Such a result has no `bound` that could say so.
    #[serde(skip)]
    pub obstacle: Option<Obstacle>,
}

/// The reason why rules versions 1 to 3 cannot name all winners.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Obstacle {
    /// They name nobody until every count is in.
    MissingCounts,
    /// They name nobody during a recount.
    Recount,
    /// This many ballots of annulled or reinstated units cannot be corrected in a total.
    DisputedBallots(u64),
}

impl CertainResult {
    /// Returns whether the outcome no longer depends on uncounted ballots or on a lot. An act or a corrected protocol
    /// can still change it.
    #[must_use]
    pub const fn is_decided(&self) -> bool {
        !matches!(
            self.outcome,
            Outcome::Voting | Outcome::Undecided | Outcome::Tied | Outcome::MayFail | Outcome::UnknownRule
        )
    }

    /// Returns whether open acts or a quorum's declaration give another outcome, so that nobody may be called a winner.
    #[must_use]
    pub const fn has_rival_outcome(&self) -> bool {
        self.has_open_acts || self.other_declaration.is_some()
    }

    /// Returns whether the bound shows that the count is unfinished. An advisory bound never does.
    #[must_use]
    pub fn has_unfinished_count(&self) -> bool {
        // Surplus ballots have been counted, and nobody has to confirm them unless they matter.
        let is_uncounted = |cause: &Cause| {
            matches!(cause.effect, Effect::Missing | Effect::Excess) && cause.reason != Reason::SurplusBallots
        };
        match self.outcome {
            _ if self.advisory => false,
            Outcome::Voting | Outcome::Undecided | Outcome::MayFail => true,
            Outcome::Annulled | Outcome::NoVote => false,
            _ => self.bound.causes.iter().any(is_uncounted),
        }
    }

    /// Returns whether a hand count leaves the official totals as soon as a recount is ordered, before it is replaced.
    #[must_use]
    pub fn excludes_recounts(&self) -> bool {
        !self.advisory && self.revision == Revision::FROZEN
    }

    /// Returns the number of the constituency's seats that uncounted ballots or a lot could still decide.
    #[must_use]
    pub fn count_open_seats(&self, constituency: &Constituency) -> u32 {
        if self.is_decided() { 0 } else { constituency.seats.saturating_sub(self.elected.len() as u32) }
    }

    /// Returns the ballot positions that a true declaration lists, in ascending order: the elected candidates, the
    /// lists with a seat, or the adopted option. Returns `None` unless all of them are certain.
    #[must_use]
    pub fn winners(&self) -> Option<Vec<u32>> {
        match (self.outcome, &self.calculation) {
            (Outcome::Elected, _) => Some(self.elected.iter().map(|one| one.position).sorted_unstable().collect()),
            (Outcome::Allocated, Some(RuleCalculation::ClosedLists(allocation))) => {
                Some(allocation.lists.iter().filter(|list| list.seats > 0).map(|list| list.position).collect())
            }
            (Outcome::Adopted, Some(RuleCalculation::Referendum(referendum))) => Some(vec![referendum.option]),
            (Outcome::Rejected, _) => Some(Vec::new()),
            _ => None,
        }
    }

    /// Returns whether seats are undecided, and nothing in this result speaks against `positions` as the winners. A
    /// court that has counted the uncertain ballots in private declares such a list. Returns `false` where a majority
    /// or a counting rule decides.
    #[must_use]
    pub fn is_consistent_with(&self, definition: &Definition, positions: &[u32]) -> bool {
        let Some(constituency) = definition.constituency(self.constituency) else { return false };
        if self.outcome != Outcome::Undecided || self.calculation.is_some() || definition.needs_majority() {
            return false;
        }
        let quota = definition.seat_rule().map_or(0, |rule| rule.same_sex_max) as usize;
        let candidates = || constituency.candidates.iter().zip(&self.counts);
        let declared = || candidates().filter(|(one, _)| positions.contains(&one.position));
        let count_sex = |sex: Code<Sex>| declared().filter(|(one, _)| one.sex == sex).count();
        let is_certain = |position: u32| self.elected.iter().any(|one| one.position == position);
        let may_win = |position: u32| is_certain(position) || self.contenders.contains(&position);
        let has_free_seat = positions.len() < constituency.seats as usize;
        let votes_to_win = declared().map(|(_, votes)| votes.saturating_add(self.bound.total())).min().unwrap_or(0);
        let is_passed_over = candidates().any(|(one, votes)| {
            let has_room = quota == 0 || count_sex(one.sex) < quota;
            let must_win = is_certain(one.position) || (has_room && (has_free_seat || *votes > votes_to_win));
            may_win(one.position) && must_win && !positions.contains(&one.position)
        });
        !is_passed_over
            && declared().all(|(one, _)| may_win(one.position) && (quota == 0 || count_sex(one.sex) <= quota))
    }

    /// Returns the final or provisional seats of lists. Returns `None` under other rules, while the polls are open, and
    /// if the election is void.
    #[must_use]
    pub fn allocation(&self) -> Option<&Allocation> {
        let stands = matches!(self.outcome, Outcome::Allocated | Outcome::Undecided | Outcome::Tied | Outcome::MayFail);
        match &self.calculation {
            Some(RuleCalculation::ClosedLists(allocation)) if stands => Some(allocation),
            _ => None,
        }
    }

    /// Truncates the list of units under each cause of uncertainty, keeping the `max` units that have the most ballots.
    /// The totals and [`Cause::unit_count`] do not change.
    pub fn truncate_units(&mut self, max: usize) {
        for cause in self.bound.causes.iter_mut().chain(&mut self.doubts) {
            cause.units.truncate(max);
            cause.units.shrink_to_fit();
        }
    }

    /// Converts the counts to the form that [`super::ContestFigures`] uses.
    pub(super) fn hand_result(&self) -> BasisResult {
        let nothing_is_hidden = self.outcome != Outcome::Voting && self.bound.missing == 0;
        BasisResult {
            coverage: self.coverage,
            remote_opened: nothing_is_hidden || !self.remote_counts.is_empty(),
            counts: self.counts.clone(),
            remote_counts: self.remote_counts.clone(),
            remote_uncertain: self.bound.excess,
        }
    }

    /// Converts this certain result to the seat allocation and second round that [`super::ContestFigures`] stores.
    pub(super) fn seats(&self) -> (Seats, Option<SecondRound>) {
        let conclusion = Conclusion {
            outcome: self.outcome,
            elected: self.elected.clone(),
            second_round: self.second_round,
            advancing: self.advancing.clone(),
            contenders: self.contenders.clone(),
        };
        let is_counted = self.outcome != Outcome::Voting && self.hand_result().is_complete();
        let uncertain = is_counted.then(|| self.bound.total());
        conclusion.into_seats(uncertain, self.base.value)
    }
}

impl Conclusion {
    /// Converts this conclusion to [`Seats`], which lists either all winners or none, and does not say why an election
    /// is void. `uncertain` is the maximum number of uncertain ballots, or `None` if a protocol or the total of hidden
    /// cells is still missing.
    fn into_seats(self, uncertain: Option<u64>, base: u64) -> (Seats, Option<SecondRound>) {
        let Self { outcome, elected, second_round, advancing, contenders } = self;
        let seats = match outcome {
            Outcome::Elected | Outcome::SecondRound => Seats::Filled { elected },
            // These outcomes are complete, and elect no candidate.
            Outcome::Allocated | Outcome::Adopted | Outcome::Rejected => Seats::Filled { elected: Vec::new() },
            Outcome::TotalsOnly | Outcome::UnknownRule => Seats::Incomplete,
            Outcome::Tied => Seats::NeedsLot { tied: contenders.clone(), elected },
            Outcome::Voting | Outcome::Undecided | Outcome::MayFail => {
                uncertain.map_or(Seats::Incomplete, |papers| Seats::Uncertain { papers })
            }
            Outcome::FailedAgainstAll
            | Outcome::FailedCancelled
            | Outcome::FailedNoMajority
            | Outcome::Annulled
            | Outcome::NoVote => Seats::Annulled,
        };
        let is_settled = second_round && outcome != Outcome::Undecided;
        (seats, is_settled.then_some(SecondRound { going_on: advancing, tied: contenders, took_part: base }))
    }
}

/// Computes every constituency's result, for callers that only need the figures and the outcome.
pub(crate) fn results_without_doubts(state: &State, legal: &Legal) -> Vec<CertainResult> {
    certain_results_by(state, legal, Revision::for_ledger(state))
}

/// Computes one constituency's result by a given revision of the method, without [`CertainResult::doubts`].
#[must_use]
pub fn certain_result_by(
    state: &State,
    constituency: &Constituency,
    legal: &Legal,
    revision: Revision,
) -> CertainResult {
    Calculation::new(&TallyUnits::with_revision(state, legal, revision), constituency).finish()
}

/// Like [`certain_result_by`], for every constituency.
#[must_use]
pub fn certain_results_by(state: &State, legal: &Legal, revision: Revision) -> Vec<CertainResult> {
    let units = TallyUnits::with_revision(state, legal, revision);
    state
        .definition()
        .constituencies()
        .iter()
        .map(|constituency| Calculation::new(&units, constituency).finish())
        .collect()
}
