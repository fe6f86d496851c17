//! Words a contest's [status](ContestStatus), for the site, the console, the commands and the court's report.
//!
//! | word | needs |
//! |---|---|
//! | confirmed | a finished paper audit, or another party's count of enough ballots to prove the outcome |
//! | not contradicted | a settled result; it comes with the share of ballots that a second count covers |
//! | sealed, declared | a record that states this very result; it comes with its signers, and with what is still open |
//!
//! Nothing is called final, because a ledger cannot know that.

use std::collections::BTreeSet;

use tamga_ledger::assessment::Standing;
use tamga_ledger::definition::Definition;
use tamga_ledger::kinds::{Constituency, Election, Organisation};
use tamga_ledger::results::{
    AuditProgress, Comparison, ContestStage, ContestStatus, OpenMatters, QuotaEffect, ResultRecord, Results,
};
use tamga_ledger::tally::{ElectedCandidate, Outcome, WHOLE};
use tamga_words::{Language, say};

use crate::assessment::{ContestEvidence, EvidenceSummary, MachineDifference, terms};
use crate::names::{capitalise, join_organisations, name_position};
use crate::zone::Zone;

/// The most entries that one sentence names. JSON has all of them.
const ENTRIES_NAMED_MAX: usize = 10;

/// Names a stage, in lower case.
#[must_use]
pub const fn stage_label(stage: ContestStage, language: Language) -> &'static str {
    match stage {
        ContestStage::Counting => language.say_as("stage", "preliminary"),
        ContestStage::ChangedSinceSeal => language.say_as("stage", "changed since the seal"),
        ContestStage::Sealed => language.say_as("stage", "sealed"),
        ContestStage::Declared => language.say_as("stage", "declared"),
        ContestStage::Archived => language.say_as("stage", "archived"),
    }
}

/// Returns the heading of an election's result, with its stage.
#[must_use]
pub fn result_heading(statuses: &[ContestStatus], language: Language) -> String {
    let title = language.say("Result");
    if statuses.is_empty() {
        return title.to_owned();
    }
    format!("{title} ({})", stage_label(ContestStage::earliest(statuses), language))
}

impl From<&Results> for EvidenceSummary {
    fn from(results: &Results) -> Self {
        let units = || results.units.iter().map(|unit| &**unit);
        let mut attention: Vec<_> = units().filter(|unit| unit.needs_attention).collect();
        attention.sort_by_key(|unit| std::cmp::Reverse(unit.difference));
        Self {
            contests: ContestEvidence::list(&results.contests, &attention),
            attention: attention.into_iter().cloned().collect(),
            machine_differences: units().filter_map(MachineDifference::from_unit).map(|one| (one.unit, one)).collect(),
        }
    }
}

/// Words the status of one contest, or of several together.
#[derive(Debug, Clone, Copy)]
pub struct StatusFormatter<'a> {
    definition: &'a Definition,
    organisations: &'a [Organisation],
    language: Language,
}

impl<'a> StatusFormatter<'a> {
    /// Creates a formatter for an election's statuses.
    #[must_use]
    pub const fn new(definition: &'a Definition, language: Language) -> Self {
        Self { definition, organisations: &[], language }
    }

    /// Calls the founders of `election` by their titles, instead of their short names.
    #[must_use]
    pub fn with_founders(self, election: Option<&'a Election>) -> Self {
        Self { organisations: election.map_or(&[], |election| &election.organisations), ..self }
    }

    /// Describes one contest: the effect of the gender quota, the evidence, the stage and what is open. Among several
    /// contests, a preliminary stage is left to the [`result_heading`].
    #[must_use]
    pub fn describe(self, status: &ContestStatus) -> Vec<String> {
        let one = std::slice::from_ref(status);
        let has_stage = status.statement().is_some() || self.definition.constituencies().len() == 1;
        let stage = has_stage.then(|| self.describe_stage(status));
        let lines = [self.describe_reason(status), self.describe_support(one), stage, self.describe_open(one)];
        lines.into_iter().flatten().collect()
    }

    /// Says what a settled outcome rests on: the comparisons that were made, and the ceilings of an early call.
    #[must_use]
    pub fn describe_support(self, statuses: &[ContestStatus]) -> Option<String> {
        let is_settled = statuses.iter().all(|status| status.standing == Standing::Settled);
        let has_vote = statuses.iter().any(|status| !status.is_void());
        let verdict = (is_settled && has_vote).then(|| format!("{}.", self.name_support(statuses)));
        let checked = verdict.as_ref().and_then(|_| self.describe_second_count(statuses));
        let copied = verdict.as_ref().and_then(|_| self.describe_copies(statuses));
        join([verdict, checked, copied, self.describe_ceilings(statuses)])
    }

    /// Names the strength of settled results, as the start of a sentence.
    #[must_use]
    pub fn name_support(self, statuses: &[ContestStatus]) -> String {
        let language = self.language;
        let held = || statuses.iter().filter(|status| !status.is_void());
        let text = if held().next().is_none() && statuses.iter().any(|status| status.outcome == Outcome::Annulled) {
            language.say("the vote is annulled")
        } else if held().any(|status| status.audit == Some(AuditProgress::NotConfirmed)) {
            language.say_as("result", "not confirmed")
        } else if held().next().is_none() || !held().all(ContestStatus::is_confirmed) {
            terms::standing(Standing::Settled, language)
        } else if held().all(is_audited) {
            language.say("confirmed by the paper audit")
        } else {
            language.say_as("result", "confirmed")
        };
        capitalise(text)
    }

    /// Gives the share of ballots that a second count covers, unless the paper audit has confirmed every outcome.
    #[must_use]
    pub fn describe_second_count(self, statuses: &[ContestStatus]) -> Option<String> {
        let share = self.format_share(statuses, |comparison| comparison.second_count)?;
        let checked = say!(self.language, "Ballots checked by a second count: {share}.", share);
        let has_unvouched = statuses.iter().filter_map(|status| status.comparison).any(|one| one.unvouched > 0);
        let unvouched = self.format_share(statuses, |comparison| comparison.unvouched).filter(|_| has_unvouched);
        let caveat = unvouched.map(|share| {
            say!(self.language, "For {share} of the ballots, that count is only the commission's word.", share)
        });
        join([Some(checked), caveat])
    }

    /// Gives the share of ballots that observers' copies cover, if there are any.
    #[must_use]
    pub fn describe_copies(self, statuses: &[ContestStatus]) -> Option<String> {
        statuses.iter().filter_map(|status| status.comparison).find(|comparison| comparison.copied > 0)?;
        let share = self.format_share(statuses, |comparison| comparison.copied)?;
        Some(say!(self.language, "Ballots in protocols of which observers have filed a copy: {share}.", share))
    }

    /// Rounds down, so that only a complete comparison reads as 100 %.
    fn format_share(self, statuses: &[ContestStatus], part: fn(Comparison) -> u64) -> Option<String> {
        let held = || statuses.iter().filter(|status| !status.is_void());
        held().find(|status| !is_audited(status))?;
        let sum = |figure: fn(Comparison) -> u64| -> u128 {
            held().filter_map(|status| status.comparison).map(|one| u128::from(figure(one))).sum()
        };
        let hundredths = (sum(part) * u128::from(WHOLE)).checked_div(sum(|comparison| comparison.ballots))?;
        Some(self.language.share(u32::try_from(hundredths).unwrap_or(WHOLE)))
    }

    /// States the ceilings on which an early call rests. Of several contests, it only says how many rest on one.
    #[must_use]
    pub fn describe_ceilings(self, statuses: &[ContestStatus]) -> Option<String> {
        let language = self.language;
        let early = || statuses.iter().filter_map(|status| status.ceilings);
        let ceilings = early().next()?;
        if statuses.len() > 1 {
            let count = early().count();
            let all = statuses.len();
            return Some(say!(
                language,
                "Outcomes that assume a ceiling on missing ballots: {count} of {all}.",
                count,
                all
            ));
        }
        let at_units = (ceilings.unit_ballots > 0).then(|| {
            let ballots = crate::number(ceilings.unit_ballots, language);
            let units = crate::number(ceilings.units, language);
            say!(language, "This assumes at most {ballots} ballots in the missing protocols ({units}).", ballots, units)
        });
        let remote = (ceilings.remote_ballots > 0).then(|| {
            let ballots = crate::number(ceilings.remote_ballots, language);
            say!(language, "This assumes at most {ballots} remote votes.", ballots)
        });
        join([at_units, remote])
    }

    /// Lists the proceedings that may still change a result, and says if the paper audit has failed to confirm one.
    #[must_use]
    pub fn describe_open(self, statuses: &[ContestStatus]) -> Option<String> {
        let language = self.language;
        let count = |name: &str, leaves: fn(&OpenMatters) -> &Vec<u64>| {
            let count = statuses.iter().flat_map(|status| leaves(&status.open)).collect::<BTreeSet<_>>().len();
            (count > 0).then(|| format!("{name} ({})", crate::number(count as u64, language)))
        };
        let has_audit = |progress| statuses.iter().any(|status| status.audit == Some(progress));
        let matters = [
            count(language.say("complaints and incidents"), |open| &open.cases),
            count(language.say("entries that only the commission has signed"), |open| &open.lone_records),
            count(language.say("acts that can be appealed"), |open| &open.appealable_acts),
            count(language.say("acts that are not in force yet"), |open| &open.pending_acts),
            has_audit(AuditProgress::Unfinished).then(|| language.say("the paper audit").to_owned()),
        ];
        let matters = matters.into_iter().flatten().collect::<Vec<_>>().join(", ");
        let open = (!matters.is_empty()).then(|| say!(language, "Still open: {matters}.", matters));
        let failed = has_audit(AuditProgress::NotConfirmed)
            .then(|| language.say("The paper audit did not confirm the outcome."));
        join([open, failed.map(str::to_owned)])
    }

    /// Explains the stage in full sentences: who sealed or declared the result, when, and in which entry.
    #[must_use]
    pub fn describe_stage(self, status: &ContestStatus) -> String {
        let language = self.language;
        let seal = status.seal.as_ref().map(|&ResultRecord { leaf, is_current, .. }| match is_current {
            true => say!(language, "This result was sealed in entry {leaf}.", leaf),
            false => say!(language, "This result has changed since the Results seal in entry {leaf}.", leaf),
        });
        let declaration = match status.declaration {
            Some(ResultRecord { leaf, is_current: true, .. }) => {
                say!(language, "It was officially declared in entry {leaf}.", leaf)
            }
            Some(ResultRecord { leaf, .. }) if status.outcome == Outcome::TotalsOnly => {
                say!(language, "An outcome was declared in entry {leaf}, which this ledger cannot check.", leaf)
            }
            Some(ResultRecord { leaf, .. }) if status.have_seats_changed => {
                say!(language, "The seats have changed since the official declaration in entry {leaf}.", leaf)
            }
            Some(ResultRecord { leaf, .. }) => {
                say!(language, "The official declaration in entry {leaf} does not follow from these figures.", leaf)
            }
            None if status.seal.is_some() => language.say("It has not been officially declared.").to_owned(),
            None => language.say("This result is preliminary: it has been neither sealed nor declared.").to_owned(),
        };
        let [sealed_by, declared_by] =
            [&status.seal, &status.declaration].map(|one| self.describe_signers(one.as_ref()?));
        join([seal, sealed_by, Some(declaration), declared_by, self.describe_archive(status)]).unwrap_or_default()
    }

    /// Explains the stage of a whole election, like [`describe_stage`](Self::describe_stage). Returns `None` without
    /// contests.
    #[must_use]
    pub fn describe_election_stage(self, statuses: &[ContestStatus]) -> Option<String> {
        let language = self.language;
        let first = statuses.first()?;
        if statuses.iter().all(|one| one.seal == first.seal && one.declaration == first.declaration) {
            return Some(self.describe_stage(first));
        }
        let all = statuses.len();
        let count = |is_meant: fn(&ContestStatus) -> bool| statuses.iter().filter(|one| is_meant(one)).count();
        let declared = count(|one| one.declaration.as_ref().is_some_and(|record| record.is_current));
        let contradicted = count(|one| {
            one.outcome != Outcome::TotalsOnly && one.declaration.as_ref().is_some_and(|record| !record.is_current)
        });
        let changed = count(|one| one.seal.as_ref().is_some_and(|record| !record.is_current));
        join([
            first.seal.as_ref().map(|&ResultRecord { leaf, .. }| match changed {
                0 => say!(language, "This result was sealed in entry {leaf}.", leaf),
                _ => say!(
                    language,
                    "Results that have changed since the Results seal in entry {leaf}: {changed} of {all}.",
                    leaf,
                    changed,
                    all
                ),
            }),
            first.seal.as_ref().and_then(|seal| self.describe_signers(seal)),
            Some(say!(language, "Results that have been officially declared: {declared} of {all}.", declared, all)),
            (contradicted > 0).then(|| {
                say!(
                    language,
                    "Official declarations that do not follow from these figures: {contradicted}.",
                    contradicted
                )
            }),
            self.describe_archive(first),
        ])
    }

    fn describe_signers(self, record: &ResultRecord) -> Option<String> {
        let time = Zone::new(self.definition).format_time(record.recorded_ms?);
        let organisations = join_organisations(self.organisations, &record.organisations, self.language);
        Some(say!(
            self.language,
            "That entry was signed by {organisations}, and recorded on {time}.",
            organisations,
            time
        ))
    }

    fn describe_archive(self, status: &ContestStatus) -> Option<String> {
        let sentence = self.language.say("The ledger is archived, so it records no later decision.");
        let rejection = (!status.rejected_acts.is_empty()).then(|| {
            say!(
                self.language,
                "A quorum has rejected records that the seal's signers had not seen, so they have no effect. Entries: {entries}.",
                entries = crate::abbreviate(status.rejected_acts.iter().map(u64::to_string), ENTRIES_NAMED_MAX, ", ")
            )
        });
        join([(status.stage == ContestStage::Archived).then(|| sentence.to_owned()), rejection])
    }

    /// Explains why a candidate is elected ahead of one with more votes. A counting rule explains itself, in
    /// [`counting::explain`](crate::counting::explain).
    #[must_use]
    pub fn describe_reason(self, status: &ContestStatus) -> Option<String> {
        self.describe_quota(status.quota.as_ref()?, self.definition.constituency(status.constituency)?, true)
    }

    /// Explains the quota's effect on a constituency's seats, or on its current count if they are not decided yet.
    #[must_use]
    pub fn describe_quota(self, quota: &QuotaEffect, constituency: &Constituency, is_decided: bool) -> Option<String> {
        let Self { definition, language, .. } = self;
        let name = |one: &ElectedCandidate| {
            let name = name_position(definition, constituency.number, one.position, language);
            format!("{name} ({})", crate::number(one.votes, language))
        };
        let join = |all: &[ElectedCandidate]| all.iter().map(name).collect::<Vec<_>>().join(", ");
        let most = definition.seat_rule()?.same_sex_max;
        let seats = constituency.seats;
        let by_rule = join(&quota.promoted);
        let over = join(&quota.passed_over);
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

fn is_audited(status: &ContestStatus) -> bool {
    status.audit == Some(AuditProgress::Confirmed)
}

/// Joins sentences. Returns `None` if there are none.
fn join(sentences: impl IntoIterator<Item = Option<String>>) -> Option<String> {
    sentences.into_iter().flatten().reduce(|text, sentence| format!("{text} {sentence}"))
}
