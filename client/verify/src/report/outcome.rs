//! Summarises an election's result for the reports. The sentences come from `tamga_labels`.

use crate::verify::CertainView;
use tamga_labels::assessment::{ContestEvidence, EvidenceFormatter};
use tamga_labels::parallel::words as parallel;
use tamga_labels::status::StatusFormatter;
use tamga_labels::{ballot, counting, outcome, places, publication};
use tamga_ledger::definition::Definition;
use tamga_ledger::results::{ContestStage, ContestStatus};
use tamga_ledger::tally::{CertainResult, Outcome};
use tamga_words::Language;

/// The maximum number of units listed in one sentence. The exports and the JSON output list all of them.
const UNITS_NAMED_MAX: usize = 10;

/// Returns whether the whole election fills one office, so that no text should mention constituencies or seats.
#[must_use]
pub fn is_single_office(definition: &Definition) -> bool {
    ballot::is_single_contest(definition)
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
    let results = &certain.official;
    let notices = Vec::from_iter(publication::notice(definition, language).map(str::to_owned));
    if certain.statuses.iter().all(|status| matches!(status.outcome, Outcome::Voting | Outcome::NoVote)) {
        return vec![(None, notices)];
    }
    let contests = results.iter().filter_map(|result| {
        let status = certain.status(result.constituency)?;
        let evidence = certain.assessment.contest(result.constituency);
        Some((Some(status.stage), summarise_contest(wording, result, status, evidence)?))
    });
    let mut closing = wording.describe_attention(&certain.assessment, UNITS_NAMED_MAX);
    closing.extend(counting::national_headline(definition, results, language).filter(|_| results.len() > 1));
    if results.len() > 1 {
        let formatter = StatusFormatter::new(definition, language);
        closing.extend(formatter.describe_support(&certain.statuses));
        closing.extend(formatter.describe_open(&certain.statuses));
    }
    closing.extend(results.first().and_then(|result| ballot::describe_revision(result, language)));
    [(None, notices)].into_iter().chain(contests).chain([(None, closing)]).collect()
}

fn summarise_contest(
    wording: EvidenceFormatter<'_>,
    result: &CertainResult,
    status: &ContestStatus,
    evidence: Option<&ContestEvidence>,
) -> Option<Vec<String>> {
    let EvidenceFormatter { definition, language, .. } = wording;
    let known = definition.constituency(result.constituency)?;
    let is_alone = definition.constituencies().len() == 1;
    let is_plain = result.is_decided() && !result.remote_unproven && !evidence.is_some_and(ContestEvidence::is_notable);
    let mut lines = match is_plain && !is_alone {
        true => outcome::describe_winners(definition, known, result, language),
        false => outcome::describe(definition, known, result, evidence, language),
    };
    let formatter = StatusFormatter::new(definition, language);
    if is_alone {
        lines.extend(formatter.describe(status));
        return Some(lines);
    }
    // The evidence and the open matters of several contests are summed up below them.
    lines.extend(formatter.describe_reason(status));
    lines.extend(formatter.describe_ceilings(std::slice::from_ref(status)));
    lines.extend(status.statement().map(|_| formatter.describe_stage(status)));
    let label = match places::has_codes(definition) {
        true => language.select(&known.title.ky, &known.title.ru, &known.title.en).to_owned(),
        false => format!("{} {}", language.say("Constituency"), result.constituency),
    };
    let (first, others) = lines.split_first()?;
    Some([format!("{label}. {first}")].into_iter().chain(others.iter().map(|line| format!("  {line}"))).collect())
}
