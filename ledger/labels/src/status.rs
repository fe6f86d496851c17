//! The one description of a contest: its stage, its standing, and its outcome with the reason.
//!
//! The site, the console, the printed sheet, the commands and the court's report render it, and judge nothing
//! themselves. A result is only called sealed or declared if that very result was.

use std::ops::Not;

use serde::{Deserialize, Serialize};
use tamga_ledger::assessment::{ContestAssessment, Standing};
use tamga_ledger::definition::Definition;
use tamga_ledger::kinds::{Constituency, Stage};
use tamga_ledger::state::{Legal, State};
use tamga_ledger::tally::{CertainResult, ElectedCandidate, Outcome};
use tamga_words::{Language, say};

use crate::names::candidate_name;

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

    /// Names the stage, in lower case.
    #[must_use]
    pub const fn label(self, language: Language) -> &'static str {
        match self {
            Self::Counting => language.say_as("stage", "preliminary"),
            Self::ChangedSinceSeal => language.say_as("stage", "changed since the seal"),
            Self::Sealed => language.say_as("stage", "sealed"),
            Self::Declared => language.say_as("stage", "declared"),
            Self::Archived => language.say_as("stage", "archived"),
        }
    }
}

/// A record that states a contest's result: the Results seal, or a declaration.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct ResultRecord {
    /// The record's leaf index.
    pub leaf: u64,
    /// Whether it states the result that the ledger gives now.
    pub is_current: bool,
}

/// The seats that the gender quota decided.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct QuotaEffect {
    /// The candidates who have a seat only because of the quota.
    pub promoted: Vec<ElectedCandidate>,
    /// The candidates who have more votes than one of those, but no seat.
    pub passed_over: Vec<ElectedCandidate>,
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
    /// The ballot positions of the certain winners, in ascending order: candidates, lists or an option.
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
}

/// Describes every contest. `contests` must have been assessed from `state` and `legal`.
#[must_use]
pub fn describe_contests(state: &State, legal: &Legal, contests: &[ContestAssessment]) -> Vec<ContestStatus> {
    let sealed = state.find_sealed(contests.iter().map(|contest| &contest.result));
    let describe = |(constituency, contest): (&Constituency, &ContestAssessment)| {
        let result = &contest.result;
        let number = constituency.number;
        let seal = state.seal(Stage::Results).map(|leaf| ResultRecord { leaf, is_current: sealed.contains(&number) });
        let declared = legal.declared.get(&number);
        let has_same_winners = declared.is_some_and(|(_, positions)| result.winners().as_ref() == Some(positions));
        let have_seats_changed =
            has_same_winners && declared.is_some_and(|(leaf, _)| state.have_seats_changed(*leaf, result));
        let is_current = has_same_winners && !have_seats_changed;
        let declaration = declared.map(|(leaf, _)| ResultRecord { leaf: *leaf, is_current });
        let has_hidden_votes = result.remote_counts.iter().any(|votes| *votes > 0);
        let stage = match (seal, declaration) {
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
            winners: result.list_named().0,
            open_seats: count_open_seats(constituency, result),
            seal,
            declaration,
            quota: find_quota_effect(state.definition(), legal, constituency, result),
            have_seats_changed,
            is_unproven: result.advisory && (has_hidden_votes || !result.bound.causes.is_empty()),
        }
    };
    state.definition().constituencies().iter().zip(contests).map(describe).collect()
}

/// Returns the stage of a whole election.
#[must_use]
pub fn earliest_stage(statuses: &[ContestStatus]) -> ContestStage {
    statuses.iter().map(|status| status.stage).min().unwrap_or(ContestStage::Counting)
}

/// Returns the heading of an election's result, with its stage. It only says "final" if every contest is final.
#[must_use]
pub fn result_heading(statuses: &[ContestStatus], language: Language) -> String {
    if statuses.is_empty() {
        return language.say("Result").to_owned();
    }
    let is_final = statuses.iter().all(ContestStatus::is_final);
    let title = if is_final { language.say("Final result") } else { language.say("Result") };
    format!("{title} ({})", earliest_stage(statuses).label(language))
}

/// Explains the stage of a whole election, like [`ContestStatus::describe_stage`]. Returns `None` without contests.
#[must_use]
pub fn describe_election_stage(statuses: &[ContestStatus], language: Language) -> Option<String> {
    let first = statuses.first()?;
    if statuses.iter().all(|one| (one.seal, one.declaration) == (first.seal, first.declaration)) {
        return Some(first.describe_stage(language));
    }
    let all = statuses.len();
    let count = |is_meant: fn(&ContestStatus) -> bool| statuses.iter().filter(|one| is_meant(one)).count();
    let declared = count(|one| one.declaration.is_some_and(|record| record.is_current));
    let contradicted = count(|one| one.declaration.is_some_and(|record| !record.is_current));
    let changed = count(|one| one.seal.is_some_and(|record| !record.is_current));
    let sentences = [
        first.seal.map(|ResultRecord { leaf, .. }| match changed {
            0 => say!(language, "This result was sealed in entry {leaf}.", leaf),
            _ => say!(
                language,
                "Results that have changed since the Results seal in entry {leaf}: {changed} of {all}.",
                leaf,
                changed,
                all
            ),
        }),
        Some(say!(language, "Results that have been officially declared: {declared} of {all}.", declared, all)),
        (contradicted > 0).then(|| {
            say!(language, "Official declarations that do not follow from these figures: {contradicted}.", contradicted)
        }),
        (first.stage == ContestStage::Archived)
            .then(|| language.say("The ledger is archived, so the result can no longer change.").to_owned()),
    ];
    Some(sentences.into_iter().flatten().collect::<Vec<_>>().join(" "))
}

fn count_open_seats(constituency: &Constituency, result: &CertainResult) -> u32 {
    if result.is_decided() { 0 } else { constituency.seats.saturating_sub(result.elected.len() as u32) }
}

fn find_quota_effect(
    definition: &Definition,
    legal: &Legal,
    constituency: &Constituency,
    result: &CertainResult,
) -> Option<QuotaEffect> {
    let has_quota = definition.seat_rule().is_some_and(|rule| rule.same_sex_max > 0) && !definition.needs_majority();
    if !has_quota || result.outcome != Outcome::Elected || result.calculation.is_some() {
        return None;
    }
    QuotaEffect::new(constituency, &result.counts, &legal.without_seat(constituency.number), &result.elected)
}

impl QuotaEffect {
    /// Finds those in `seated` who would have no seat by `counts` alone. The `excluded` positions cannot take a seat.
    #[must_use]
    pub fn new(
        constituency: &Constituency,
        counts: &[u64],
        excluded: &[u32],
        seated: &[ElectedCandidate],
    ) -> Option<Self> {
        let all = constituency.candidates.iter().zip(counts);
        let eligible: Vec<ElectedCandidate> = all
            .map(|(candidate, votes)| ElectedCandidate { position: candidate.position, votes: *votes })
            .filter(|one| !excluded.contains(&one.position))
            .collect();
        let list_ahead = |votes: u64| eligible.iter().filter(move |other| other.votes > votes);
        let is_promoted = |one: &&ElectedCandidate| list_ahead(one.votes).count() >= constituency.seats as usize;
        let promoted: Vec<ElectedCandidate> = seated.iter().filter(is_promoted).cloned().collect();
        let ahead = list_ahead(promoted.iter().map(|one| one.votes).min()?);
        let passed_over = ahead.filter(|one| seated.iter().all(|won| won.position != one.position));
        Some(Self { passed_over: passed_over.cloned().collect(), promoted })
    }

    /// Explains the effect on a constituency's seats, or on its current count if they are not decided yet.
    #[must_use]
    pub fn describe(
        &self,
        definition: &Definition,
        constituency: &Constituency,
        is_decided: bool,
        language: Language,
    ) -> Option<String> {
        let name = |one: &ElectedCandidate| {
            let candidate = constituency.candidates.iter().find(|candidate| candidate.position == one.position)?;
            Some(format!("{} ({})", candidate_name(candidate, language), crate::number(one.votes, language)))
        };
        let join = |all: &[ElectedCandidate]| all.iter().filter_map(name).collect::<Vec<_>>().join(", ");
        let most = definition.seat_rule()?.same_sex_max;
        let seats = constituency.seats;
        let by_rule = join(&self.promoted);
        let over = join(&self.passed_over);
        Some(match is_decided {
            true => say!(
                language,
                "By law, at most {most} of a constituency's {seats} seats can go to candidates of one sex. A seat \
                 therefore goes to {by_rule}, ahead of candidates with more votes: {over}.",
                most,
                seats,
                by_rule,
                over
            ),
            false => say!(
                language,
                "By law, at most {most} of a constituency's {seats} seats can go to candidates of one sex. On the \
                 current count, a seat would go to {by_rule}, ahead of candidates with more votes: {over}.",
                most,
                seats,
                by_rule,
                over
            ),
        })
    }
}

impl ContestStatus {
    /// Returns whether the outcome is decided, proven and not disputed, and was itself sealed or declared.
    #[must_use]
    pub fn is_final(&self) -> bool {
        let is_stated = self.declaration.or(self.seal).is_some_and(|record| record.is_current);
        is_stated && self.open_seats == 0 && !self.is_unproven && self.standing == Standing::Settled
    }

    /// Explains the stage in full sentences, and cites the entries behind it.
    #[must_use]
    pub fn describe_stage(&self, language: Language) -> String {
        let seal = self.seal.map(|ResultRecord { leaf, is_current }| match is_current {
            true => say!(language, "This result was sealed in entry {leaf}.", leaf),
            false => say!(language, "This result has changed since the Results seal in entry {leaf}.", leaf),
        });
        let declaration = match self.declaration {
            Some(ResultRecord { leaf, is_current: true }) => {
                say!(language, "It was officially declared in entry {leaf}.", leaf)
            }
            Some(ResultRecord { leaf, .. }) if self.have_seats_changed => {
                say!(language, "The seats have changed since the official declaration in entry {leaf}.", leaf)
            }
            Some(ResultRecord { leaf, is_current: false }) => {
                say!(language, "The official declaration in entry {leaf} does not follow from these figures.", leaf)
            }
            None if self.seal.is_some() => language.say("It has not been officially declared.").to_owned(),
            None => language.say("This result is preliminary: it has been neither sealed nor declared.").to_owned(),
        };
        let archive = (self.stage == ContestStage::Archived)
            .then(|| language.say("The ledger is archived, so the result can no longer change.").to_owned());
        [seal, Some(declaration), archive].into_iter().flatten().collect::<Vec<_>>().join(" ")
    }

    /// Explains the effect of the gender rule, and the stage. Among several contests, a preliminary stage is left to
    /// the [`result_heading`].
    #[must_use]
    pub fn describe(&self, definition: &Definition, language: Language) -> Vec<String> {
        let has_record = self.seal.or(self.declaration).is_some();
        let stage = (has_record || definition.constituencies().len() == 1).then(|| self.describe_stage(language));
        self.describe_reason(definition, language).into_iter().chain(stage).collect()
    }

    /// Explains why a candidate is elected ahead of one with more votes. A counting rule explains itself, in
    /// [`counting::explain`](crate::counting::explain).
    #[must_use]
    pub fn describe_reason(&self, definition: &Definition, language: Language) -> Option<String> {
        self.quota.as_ref()?.describe(definition, definition.constituency(self.constituency)?, true, language)
    }
}
