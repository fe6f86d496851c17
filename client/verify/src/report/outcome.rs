//! Describes a certain result in sentences: who is elected, and which units keep the other seats open.

use crate::evidence::Language;
use crate::verify::CertainView;
use tamga_labels::assessment::{ContestEvidence, EvidenceFormatter, terms};
use tamga_labels::names::candidate_name;
use tamga_labels::parallel::words as parallel;
use tamga_labels::status::{ContestStage, ContestStatus, earliest_stage};
use tamga_labels::{ballot, causes, counting, places, publication};
use tamga_ledger::assessment::Standing;
use tamga_ledger::definition::Definition;
use tamga_ledger::kinds::Constituency;
use tamga_ledger::tally::{Cause, CertainResult, ElectedCandidate, Outcome, Remedy};
use tamga_words::say;

/// The maximum number of units listed in one sentence. The exports and the JSON output list all of them.
const UNITS_NAMED_MAX: usize = 10;

/// Returns whether the whole election fills one office, so that no text should mention constituencies or seats.
#[must_use]
pub fn is_single_office(definition: &Definition) -> bool {
    ballot::is_single_contest(definition)
}

/// Describes one constituency's outcome and its uncounted ballots, one statement per line.
#[must_use]
pub fn outcome_lines(known: &Constituency, result: &CertainResult, language: Language) -> Vec<String> {
    describe_outcome(&Definition::default(), known, result, None, language)
}

/// Like [`outcome_lines`], with the station codes and the counting rule of `definition`, and with what the
/// `evidence` says.
#[doc(hidden)]
#[must_use]
pub fn describe_outcome(
    definition: &Definition,
    known: &Constituency,
    result: &CertainResult,
    evidence: Option<&ContestEvidence>,
    language: Language,
) -> Vec<String> {
    let mut lines = winner_lines(definition, known, result, language);
    if let Some((first, contest)) = lines.first_mut().zip(evidence) {
        *first = terms::mark(first, contest.standing, language);
    }
    lines.extend(match evidence {
        Some(contest) => EvidenceFormatter::new(definition, language).describe_contest(contest),
        None => describe_doubts(definition, result, language),
    });
    if result.remote_unproven && !result.advisory {
        lines.push(publication::explain_remote(language).to_owned());
    } else if result.remote_unproven {
        let warning = language.say("UNPROVEN: these counts include a total of hidden ballots that no proof covers");
        lines.push(warning.to_owned());
    }
    let holds = result.is_decided() && result.doubts.is_empty();
    if holds && only_needs_confirmation(result) {
        lines.push(language.say("Unconfirmed figures cannot change this outcome:").to_owned());
    } else if holds && result.outcome != Outcome::TotalsOnly && !result.bound.causes.is_empty() {
        lines.push(language.say("Uncounted ballots cannot change this outcome:").to_owned());
    }
    for cause in &result.bound.causes {
        lines.push(format!("- {}", describe_cause(definition, cause, language)));
        if cause.reason == tamga_ledger::tally::Reason::RecountAwaited
            && definition.has_roll()
            && cause.effect == tamga_ledger::tally::Effect::Missing
        {
            let note =
                language.say("This is an upper limit: it includes every voter who could have been admitted offline.");
            lines.push(format!("  {note}"));
        }
        if !result.is_decided() {
            lines.push(format!("  {}", causes::remedy(definition, cause.remedy, language)));
        }
    }
    lines
}

/// Describes a result's doubts, for a caller that does not have the assessment which they summarise.
fn describe_doubts(definition: &Definition, result: &CertainResult, language: Language) -> Vec<String> {
    let warning = terms::warning(Standing::Disputed, language).filter(|_| !result.doubts.is_empty());
    let causes = result.doubts.iter().map(|cause| format!("- {}", describe_cause(definition, cause, language)));
    warning.map(|warning| format!("{warning}:")).into_iter().chain(causes).collect()
}

/// Returns whether a confirmation would resolve everything that is uncertain about a result.
fn only_needs_confirmation(result: &CertainResult) -> bool {
    let causes = &result.bound.causes;
    !causes.is_empty() && causes.iter().all(|cause| cause.remedy == Remedy::Confirmation)
}

/// Returns the heading of an election's result, with its stage. It only says "final" if every contest is final.
#[doc(hidden)]
#[must_use]
pub fn result_heading(statuses: &[ContestStatus], language: Language) -> String {
    if statuses.is_empty() {
        return language.say("Result").to_owned();
    }
    let is_final = statuses.iter().all(ContestStatus::is_final);
    let title = if is_final { language.say("Final result") } else { language.say("Result") };
    format!("{title} ({})", earliest_stage(statuses).label(language))
}

/// Explains a contest's stage and the effect of the gender rule. Among several contests, a preliminary stage is left to
/// the [`result_heading`].
#[doc(hidden)]
#[must_use]
pub fn status_lines(status: &ContestStatus, definition: &Definition, language: Language) -> Vec<String> {
    let has_record = status.seal.or(status.declaration).is_some();
    let stage = (has_record || definition.constituencies().len() == 1).then(|| status.describe_stage(language));
    status.describe_reason(definition, language).into_iter().chain(stage).collect()
}

/// Summarises the election's results for the audit report. Returns no lines before the Voting seal.
///
/// In an election with several constituencies, a decided constituency is summarised by its winners alone. A
/// constituency is decided once uncounted ballots can no longer change its outcome.
#[must_use]
pub fn summary_lines(certain: &CertainView, definition: &Definition, language: Language) -> Vec<String> {
    summarise(certain, definition, language).into_iter().flat_map(|(_, lines)| lines).collect()
}

/// Returns the [`summary_lines`] in paragraphs. A paragraph about one contest comes with that contest's stage.
pub(super) fn summarise(
    certain: &CertainView,
    definition: &Definition,
    language: Language,
) -> Vec<(Option<ContestStage>, Vec<String>)> {
    let wording = EvidenceFormatter::new(definition, language);
    if let Some(report) = &certain.parallel {
        let contests =
            report.overview.contests.iter().map(|contest| parallel::summarise(contest, definition, language));
        let evidence = wording.describe_all(&certain.assessment, UNITS_NAMED_MAX);
        let lines = [parallel::notice(language).to_owned()].into_iter().chain(contests).chain(evidence);
        return vec![(None, lines.collect())];
    }
    let results = &certain.constituencies;
    let mut notices = Vec::from_iter(publication::notice(definition, language).map(str::to_owned));
    if results.iter().all(|result| matches!(result.outcome, Outcome::Voting | Outcome::NoVote)) {
        return vec![(None, notices)];
    }
    notices.extend(results.iter().any(|result| result.advisory).then(|| advisory_note(language).to_owned()));
    let contests = results.iter().filter_map(|result| {
        let status = certain.status(result.constituency)?;
        let evidence = certain.assessment.contest(result.constituency);
        Some((Some(status.stage), summarise_contest(wording, result, status, evidence)?))
    });
    let mut closing = wording.describe_attention(&certain.assessment, UNITS_NAMED_MAX);
    closing.extend(counting::national_headline(definition, results, language).filter(|_| results.len() > 1));
    closing.extend(results.first().and_then(|result| ballot::describe_revision(result, language)));
    [(None, notices)].into_iter().chain(contests).chain([(None, closing)]).collect()
}

fn summarise_contest(
    wording: EvidenceFormatter<'_>,
    result: &CertainResult,
    status: &ContestStatus,
    evidence: Option<&ContestEvidence>,
) -> Option<Vec<String>> {
    let EvidenceFormatter { definition, language } = wording;
    let known = definition.constituency(result.constituency)?;
    let is_alone = definition.constituencies().len() == 1;
    let is_plain = result.is_decided() && !result.remote_unproven && !evidence.is_some_and(ContestEvidence::is_notable);
    let mut lines = match is_plain && !is_alone {
        true => winner_lines(definition, known, result, language),
        false => describe_outcome(definition, known, result, evidence, language),
    };
    lines.extend(status_lines(status, definition, language));
    if is_alone {
        return Some(lines);
    }
    let label = match places::has_codes(definition) {
        true => language.select(&known.title.ky, &known.title.ru, &known.title.en).to_owned(),
        false => format!("{} {}", language.say("Constituency"), result.constituency),
    };
    let (first, others) = lines.split_first()?;
    Some([format!("{label}. {first}")].into_iter().chain(others.iter().map(|line| format!("  {line}"))).collect())
}

/// Returns the note that labels a constituency's certain result as advisory. The note is used under rules versions 1 to
/// 3.
#[must_use]
pub const fn advisory_note(language: Language) -> &'static str {
    language.say("Advisory only: this ledger's rules neither prove hidden counts nor limit a unit's ballots")
}

/// Returns lines of text that state a constituency's outcome, then list the winners and the candidates who could still
/// win.
pub(crate) fn winner_lines(
    definition: &Definition,
    known: &Constituency,
    result: &CertainResult,
    language: Language,
) -> Vec<String> {
    // A rule that elects people is worded like any other election, with those who are already certain.
    let has_own_words = ballot::BallotKind::new(definition, known.number) != ballot::BallotKind::Candidates;
    if let Some(headline) =
        counting::headline(definition, result, language).filter(|_| has_own_words && result.outcome != Outcome::Tied)
    {
        return vec![headline];
    }
    let names = |named: &[ElectedCandidate]| candidate_names(known, named.iter().map(|one| one.position), language);
    let outcome = causes::outcome(definition, result.outcome, language);
    let named = if result.second_round { &result.advancing } else { &result.elected };
    let mut lines = Vec::new();
    match result.outcome {
        Outcome::Elected | Outcome::SecondRound if named.is_empty() => {
            return vec![language.say("Nobody is elected: no candidate who can win has any votes").to_owned()];
        }
        Outcome::Elected | Outcome::SecondRound => return vec![format!("{outcome}: {}", names(named))],
        Outcome::Undecided if only_needs_confirmation(result) => {
            lines.push(language.say("Not decided: unconfirmed figures could change the outcome").to_owned());
        }
        _ => lines.push(outcome.to_owned()),
    }
    if result.second_round {
        lines.push(language.say("Nobody can reach a majority, so there will be a second round").to_owned());
    }
    if !named.is_empty() {
        lines.push(match result.second_round {
            true => say!(language, "Certain to be in the second round: {names}", names = names(named)),
            false => say!(language, "Certain to be elected: {names}", names = names(named)),
        });
    }
    if !result.contenders.is_empty() {
        let names = candidate_names(known, result.contenders.iter().copied(), language);
        lines.push(match result.outcome {
            Outcome::Tied => say!(language, "Drawing lots: {names}", names),
            _ => say!(language, "Still in contention: {names}", names),
        });
    }
    lines
}

/// Joins the names of the candidates at these ballot positions.
pub(super) fn candidate_names(
    known: &Constituency,
    positions: impl Iterator<Item = u32>,
    language: Language,
) -> String {
    let candidates = positions.filter_map(|position| known.candidates.iter().find(|one| one.position == position));
    let names: Vec<_> = candidates.map(|one| candidate_name(one, language)).collect();
    names.join(", ")
}

fn describe_cause(definition: &Definition, cause: &Cause, language: Language) -> String {
    let named: Vec<String> =
        cause.units.iter().take(UNITS_NAMED_MAX).map(|one| places::unit_code(definition, one.unit)).collect();
    let mut units = named.join(", ");
    if cause.unit_count > named.len() as u64 {
        units += &format!(", … ({})", cause.unit_count);
    }
    let reason = causes::reason(definition, cause.reason, language);
    let effect = tamga_labels::uncertain_ballots(cause, language);
    let separator = if units.is_empty() { "" } else { ": " };
    format!("{reason}{separator}{units} ({effect}: {})", cause.ballots)
}

/// Formats the steps of a counting rule as plain text. A table's names come last, so that its figures line up.
#[doc(hidden)]
#[must_use]
pub fn step_lines(steps: &[counting::Step]) -> Vec<String> {
    let mut lines = Vec::new();
    for step in steps {
        lines.push(step.text.clone());
        let Some(table) = &step.table else { continue };
        let rows = || std::iter::once(&table.headings).chain(&table.rows);
        let width = |column| rows().filter_map(|row| row.get(column)).map(|cell: &String| cell.chars().count()).max();
        let widths: Vec<usize> = (1..table.headings.len()).filter_map(width).collect();
        for (name, figures) in rows().filter_map(|row| row.split_first()) {
            let figures: Vec<String> =
                figures.iter().zip(&widths).map(|(cell, width)| format!("{cell:>width$}")).collect();
            lines.push(format!("  {}  {name}", figures.join("  ")));
        }
    }
    lines
}
