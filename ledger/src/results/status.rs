//! The one description of a contest: its stage, its standing, and its outcome with the reason.
//!
//! The site, the console, the printed sheet, the commands and the court's report render it, and judge nothing
//! themselves. A result is only called sealed or declared if that very result was. It is never called final, because a
//! ledger cannot know that nobody will appeal.

use super::audit::{find_progress, list_awaited_acts};
use super::open_matters::find_open_matters;
use super::quota::find_quota_effect;
use super::{Comparison, OpenMatters, QuotaEffect, Results};
use crate::assessment::{ContestAssessment, Standing};
use crate::kinds::{Constituency, Stage};
use crate::state::State;
use crate::tally::{CertainResult, Effect, Outcome, Reason};
use serde::{Deserialize, Serialize};
use std::ops::Not;

/// How far a contest's result has come. An election is at the earliest stage of any of its contests.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum ContestStage {
    /// The result has been neither sealed nor declared.
    Counting,
    /// The Results seal covers another result.
    ChangedSinceSeal,
    /// The Results seal covers this result.
    Sealed,
    /// An act in force declares these winners.
    Declared,
    /// The ledger is closed, so the result can no longer change.
    Archived,
}

impl ContestStage {
    /// Returns the name used in JSON, and in the attribute `data-stage` of pages.
    #[must_use]
    pub const fn slug(self) -> &'static str {
        match self {
            Self::Counting => "counting",
            Self::ChangedSinceSeal => "changed-since-seal",
            Self::Sealed => "sealed",
            Self::Declared => "declared",
            Self::Archived => "archived",
        }
    }

    /// Returns the stage of a whole election.
    #[must_use]
    pub fn earliest(statuses: &[ContestStatus]) -> Self {
        statuses.iter().map(|status| status.stage).min().unwrap_or(Self::Counting)
    }
}

/// A record that states a contest's result: the Results seal, or a declaration.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct ResultRecord {
    /// The record's leaf index.
    pub leaf: u64,
    /// Whether it states the result that the ledger gives now.
    pub is_current: bool,
    /// The organisations that signed it. Empty in a snapshot of an earlier release, and for a proposed act.
    #[serde(default)]
    pub organisations: Vec<String>,
    /// Its ledger time, in Unix milliseconds. `None` in the same cases.
    #[serde(default)]
    pub recorded_ms: Option<u64>,
}

impl ResultRecord {
    fn new(state: &State, leaf: u64, is_current: bool) -> Self {
        let signing = state.result_signing(leaf);
        let organisations = signing.map(|one| one.organisations.clone()).unwrap_or_default();
        Self { leaf, is_current, organisations, recorded_ms: signing.map(|one| one.time_ms) }
    }
}

/// How far a contest's paper audit has come.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum AuditProgress {
    /// It is planned, and has not reached a conclusion about this outcome.
    Unfinished,
    /// It has confirmed the outcome.
    Confirmed,
    /// It has ended without confirming the outcome.
    NotConfirmed,
}

/// The ceilings on which an outcome rests, because it is named before every count is in.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Ceilings {
    /// The number of units that have no usable protocol.
    pub units: u64,
    /// The most ballots that those units are assumed to hold.
    pub unit_ballots: u64,
    /// The most ballots that a missing total of remote votes is assumed to hold.
    pub remote_ballots: u64,
}

impl Ceilings {
    /// Returns `None` if `result` names nothing yet, or needs no ceiling.
    fn find(result: &CertainResult) -> Option<Self> {
        let mut ceilings = Self::default();
        for cause in result.bound.causes.iter().filter(|cause| cause.effect == Effect::Missing) {
            match cause.reason {
                Reason::ProtocolMissing
                | Reason::ProtocolBlocked
                | Reason::ProtocolUnconfirmed
                | Reason::RecountAwaited => {
                    ceilings.units += cause.unit_count;
                    ceilings.unit_ballots = ceilings.unit_ballots.saturating_add(cause.ballots);
                }
                Reason::RemoteTotalMissing | Reason::RemoteBallots => ceilings.remote_ballots += cause.ballots,
                _ => {}
            }
        }
        let has_no_call = matches!(result.outcome, Outcome::Annulled | Outcome::NoVote | Outcome::TotalsOnly);
        let is_called = result.is_decided() || result.second_round || !result.elected.is_empty();
        (is_called && !has_no_call && ceilings.unit_ballots.max(ceilings.remote_ballots) > 0).then_some(ceilings)
    }
}

/// The status of one contest, as every output reports it.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct ContestStatus {
    /// The constituency's number.
    pub constituency: u32,
    /// How far the result has come.
    pub stage: ContestStage,
    /// Whether the evidence bears the result out.
    pub standing: Standing,
    /// The outcome, as far as it is certain.
    pub outcome: Outcome,
    /// The ballot positions of the certain winners, in ascending order: candidates, lists or an option. There are
    /// none while the outcome depends on open acts, or a quorum has declared another one.
    pub winners: Vec<u32>,
    /// The number of seats that uncounted ballots or a lot could still decide.
    pub open_seats: u32,
    /// The Results seal.
    pub seal: Option<ResultRecord>,
    /// The declaration in force.
    pub declaration: Option<ResultRecord>,
    /// The effect of the gender quota, if it decided a seat.
    pub quota: Option<QuotaEffect>,
    /// Whether the declaration names the lists that have seats, but a seat has moved between them since.
    #[serde(default, skip_serializing_if = "Not::not")]
    pub have_seats_changed: bool,
    /// Whether the outcome rests on totals or bounds that rules versions 1 to 3 do not prove.
    #[serde(default, skip_serializing_if = "Not::not")]
    pub is_unproven: bool,
    /// How much of the count has been compared with another. `None` in a snapshot of an earlier release.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub comparison: Option<Comparison>,
    /// The paper audit, if one is planned.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub audit: Option<AuditProgress>,
    /// The ceilings on which an early call rests.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub ceilings: Option<Ceilings>,
    /// The complaints and acts that may still change the result.
    #[serde(default, skip_serializing_if = "OpenMatters::is_empty")]
    pub open: OpenMatters,
    /// The leaves of the acts, recounts and remote totals that overtook the Archive seal, and that a quorum has
    /// rejected. They may be about any contest.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub rejected_acts: Vec<u64>,
}

impl ContestStatus {
    /// Returns whether a finished paper audit, or a second count of enough ballots, shows that the outcome is right. A
    /// settled result without either is merely not contradicted.
    #[must_use]
    pub fn is_confirmed(&self) -> bool {
        let is_shown = match self.audit {
            Some(AuditProgress::Confirmed) => true,
            Some(AuditProgress::NotConfirmed) => false,
            Some(AuditProgress::Unfinished) | None => self.comparison.is_some_and(|one| one.proves_outcome),
        };
        is_shown && self.standing == Standing::Settled && !self.is_unproven && !self.is_void()
    }

    /// Returns whether the vote was annulled or not held, so that its counts decide nothing.
    #[must_use]
    pub const fn is_void(&self) -> bool {
        matches!(self.outcome, Outcome::Annulled | Outcome::NoVote)
    }

    /// Returns whether a complaint, an appeal, a pending act or the paper audit may still change the result.
    #[must_use]
    pub fn has_open_matters(&self) -> bool {
        !self.open.is_empty() || self.audit == Some(AuditProgress::Unfinished)
    }

    /// Returns the declaration, or else the Results seal.
    #[must_use]
    pub fn statement(&self) -> Option<&ResultRecord> {
        self.declaration.as_ref().or(self.seal.as_ref())
    }

    /// Returns whether this very result was sealed or declared, is decided and undisputed, and has no open matters.
    #[must_use]
    pub fn is_certified(&self) -> bool {
        let is_stated = self.statement().is_some_and(|record| record.is_current);
        let is_firm = self.open_seats == 0 && !self.is_unproven && self.standing == Standing::Settled;
        is_stated && is_firm && !self.has_open_matters()
    }
}

/// Describes every contest. `results` and `comparisons` must have been computed from `state`.
pub(super) fn describe_contests(state: &State, results: &Results, comparisons: Vec<Comparison>) -> Vec<ContestStatus> {
    let Results { legal, contests, paper_audit, .. } = results;
    let sealed = state.find_sealed(contests.iter().map(|contest| &contest.result));
    let mut open = find_open_matters(state, legal);
    let describe = |((constituency, contest), comparison): ((&Constituency, &ContestAssessment), Comparison)| {
        let result = &contest.result;
        let number = constituency.number;
        let seal = state.seal(Stage::Results).map(|leaf| ResultRecord::new(state, leaf, sealed.contains(&number)));
        let declared = legal.declared.get(&number);
        let has_same_winners = declared.is_some_and(|(_, positions)| result.winners().as_ref() == Some(positions));
        let have_seats_changed =
            has_same_winners && declared.is_some_and(|(leaf, _)| state.have_seats_changed(*leaf, result));
        let is_current = has_same_winners && !have_seats_changed;
        let declaration = declared.map(|(leaf, _)| ResultRecord::new(state, *leaf, is_current));
        let has_hidden_votes = result.remote_counts.iter().any(|votes| *votes > 0);
        let lone_records = match (&contest.without_open_acts, paper_audit) {
            (Some(_), _) => contest.to_endorse.clone(),
            (None, Some(audit)) => list_awaited_acts(state, audit, number),
            (None, None) => Vec::new(),
        };
        let stage = match (&seal, &declaration) {
            _ if state.seal(Stage::Archive).is_some() => ContestStage::Archived,
            (_, Some(ResultRecord { is_current: true, .. })) => ContestStage::Declared,
            (Some(ResultRecord { is_current: true, .. }), _) => ContestStage::Sealed,
            (Some(_), _) => ContestStage::ChangedSinceSeal,
            (None, _) => ContestStage::Counting,
        };
        ContestStatus {
            constituency: number,
            stage,
            standing: contest.standing,
            outcome: result.outcome,
            winners: if result.has_rival_outcome() { Vec::new() } else { result.list_named().0 },
            open_seats: result.count_open_seats(constituency),
            seal,
            declaration,
            quota: find_quota_effect(state.definition(), legal, constituency, result)
                .filter(|_| !result.has_rival_outcome()),
            have_seats_changed,
            is_unproven: result.advisory && (has_hidden_votes || !result.bound.causes.is_empty()),
            comparison: Some(comparison),
            audit: paper_audit.as_ref().and_then(|status| find_progress(state, legal, status, result)),
            ceilings: Ceilings::find(result),
            open: OpenMatters { lone_records, ..open.remove(&number).unwrap_or_default() },
            rejected_acts: state.rejected_acts().unwrap_or_default().to_vec(),
        }
    };
    state.definition().constituencies().iter().zip(contests).zip(comparisons).map(describe).collect()
}
