//! `tamga results` and `tamga unit` for a parallel count.

use super::args::ResultsArgs;
use crate::support::checkpoint_view::CheckpointView;
use crate::support::error::{CliResult, unknown_constituency};
use crate::support::session::{Session, headline};
use serde::Serialize;
use std::fmt::Write as _;
use tamga_labels::assessment::{EvidenceFormatter, EvidenceSummary, terms};
use tamga_labels::ballot;
use tamga_labels::names::organisation_title;
use tamga_labels::parallel::{Contest, Overview, ParallelReport, StationReport, Totals, words};
use tamga_labels::zone::Zone;
use tamga_ledger::assessment::{Agreement, UnitAssessment};
use tamga_ledger::definition::Definition;
use tamga_words::{Language, say};

#[derive(Serialize)]
struct ParallelOutput<'a> {
    checkpoint: &'a CheckpointView,
    /// The number of entries that the figures are based on.
    size: u64,
    parallel: &'a Overview,
    assessment: &'a EvidenceSummary,
    /// The stations whose official figures differ from a copy or have changed, largest difference first.
    differences: Vec<&'a StationReport>,
}

#[derive(Serialize)]
struct StationOutput<'a> {
    checkpoint: &'a CheckpointView,
    parallel: &'a StationReport,
    assessment: Option<&'a UnitAssessment>,
}

/// Narrows a report to the constituency and the territory that were asked for.
pub(super) fn narrow(report: &mut ParallelReport, definition: &Definition, arguments: &ResultsArgs) -> CliResult {
    if let Some(number) = arguments.constituency {
        definition.constituency(number).ok_or_else(|| unknown_constituency(number))?;
        report.retain_stations(|station| definition.shown_constituency(station) == number);
        report.overview.contests.retain(|contest| contest.totals.constituency == number);
        for territory in &mut report.overview.territories {
            territory.totals.retain(|totals| totals.constituency == number);
        }
    }
    if let Some(number) = arguments.territory {
        report.retain_stations(|station| definition.territory_contains(number, station));
        report.overview.territories.retain(|one| one.territory == number);
    }
    Ok(())
}

/// Prints a parallel count as of `size` entries.
pub(super) fn print_results(
    report: &ParallelReport,
    assessment: &EvidenceSummary,
    definition: &Definition,
    (checkpoint, size): (&CheckpointView, u64),
    arguments: &ResultsArgs,
    session: &Session,
) {
    let language = session.language();
    let overview = &report.overview;
    let content = ParallelOutput {
        checkpoint,
        size,
        parallel: overview,
        assessment,
        differences: report.differences(0).collect(),
    };
    session.print_verified("results", &content, || {
        let mut text = format_heading(checkpoint, language);
        if let Some(limit) = terms::verification_limit(assessment.standing(), language) {
            let _ = writeln!(text, "  {limit}");
        }
        if size != checkpoint.size {
            let _ = writeln!(text, "  {}", say!(language, "AS OF ledger size {size}, before entry {size}", size));
        }
        if let Some(territory) = arguments.territory.and_then(|number| definition.territory(number)) {
            let _ =
                writeln!(text, "\n{}", language.select(&territory.title.ky, &territory.title.ru, &territory.title.en));
            for totals in overview.territories.iter().flat_map(|one| &one.totals) {
                let summary = words::coverage(totals.stations, language);
                text += &format_totals(totals, None, &summary, definition, language);
            }
        } else {
            for contest in &overview.contests {
                let summary = words::summarise(contest, definition, language);
                text += &format_totals(&contest.totals, Some(contest), &summary, definition, language);
                let _ = writeln!(text, "  {}", words::estimate(contest, overview.sample, language));
                let evidence = assessment.contest(contest.totals.constituency).into_iter();
                for line in evidence.flat_map(|one| EvidenceFormatter::new(definition, language).describe_contest(one))
                {
                    let _ = writeln!(text, "  {line}");
                }
            }
        }
        text + &format_differences(
            report,
            arguments.differences,
            content.checkpoint.format_evidence(definition, language),
        )
    });
}

/// Prints one station's copies and official figures.
pub(super) fn print_station(
    station: &StationReport,
    assessment: Option<&UnitAssessment>,
    definition: &Definition,
    checkpoint: &CheckpointView,
    session: &Session,
) {
    let language = session.language();
    session.print_verified("unit", &StationOutput { checkpoint, parallel: station, assessment }, || {
        let number = station.station;
        let code = definition.station_code(number);
        let mut text = format!("{}\n{} {code}\n", format_heading(checkpoint, language), language.say("Station"));
        let _ =
            writeln!(text, "  {}. {}.", words::status(station.status, language), words::comparison(station, language));
        let wording = checkpoint.format_evidence(definition, language);
        if let Some(unit) = assessment.filter(|unit| unit.status == Agreement::Differs) {
            for line in wording.unit_heading(unit).map(str::to_owned).into_iter().chain(wording.describe_unit(unit)) {
                let _ = writeln!(text, "  {line}");
            }
        }
        for copy in &station.copies {
            let _ = writeln!(text, "  {}", words::copy(number, copy, wording));
        }
        for difference in station.differences() {
            let _ = writeln!(text, "  {}", words::difference(number, &difference, wording));
        }
        if station.has_difference() {
            text += words::caution(language);
        }
        text
    });
}

fn format_heading(checkpoint: &CheckpointView, language: Language) -> String {
    format!("{}  {}\n  {}\n", headline(true, language), words::notice(language), checkpoint.describe(language))
}

fn format_totals(
    totals: &Totals,
    contest: Option<&Contest>,
    summary: &str,
    definition: &Definition,
    language: Language,
) -> String {
    let mut text = "\n".to_owned();
    if contest.is_none() && definition.constituencies().len() > 1 {
        let _ = writeln!(text, "{} {}", language.say("Constituency"), totals.constituency);
    }
    let _ = writeln!(text, "{summary}");
    if totals.stations.n == 0 {
        return text;
    }
    let known = definition.constituency(totals.constituency);
    for (place, votes) in totals
        .counts
        .iter()
        .enumerate()
        .filter(|(place, _)| known.is_none_or(|one| ballot::is_listed(definition, one, *place)))
    {
        let name = words::choice(definition, totals.constituency, place, language);
        let share = totals.shares.get(place).map(|share| language.share(*share)).unwrap_or_default();
        let mut line = format!("  {name:<32} {votes:>9}  {share:>8}");
        if let Some(estimate) = contest.and_then(|contest| contest.estimate.as_ref()?.shares.get(place)) {
            let margin = estimate.margin_hundredths.map(|margin| format!(" ±{}", language.share(margin)));
            let share = language.share(estimate.hundredths);
            let _ = write!(line, "  {}: {share}{}", language.say("Estimate"), margin.unwrap_or_default());
        }
        let _ = writeln!(text, "{}", line.trim_end());
    }
    let base = ballot::base(definition, totals.base, language);
    let _ = writeln!(text, "  {}: {base}.", language.say("Base of the share"));
    text
}

fn format_differences(report: &ParallelReport, most: usize, wording: EvidenceFormatter<'_>) -> String {
    let EvidenceFormatter { definition, language, organisations } = wording;
    let overview = &report.overview;
    let mut text = format!("\n{}\n", language.say("Comparison with the official figures"));
    if overview.versions.is_empty() {
        return format!("{text}  {}\n", language.say("No official figures have been imported yet."));
    }
    for version in &overview.versions {
        let importer = organisation_title(organisations, &version.organisation, language);
        let _ = writeln!(text, "  {}", words::version(Zone::new(definition), version, importer, language));
    }
    for (title, count) in words::comparison_counts(overview, language) {
        let _ = writeln!(text, "  {title}: {count}");
    }
    for station in report.differences(0).take(most) {
        for difference in station.differences() {
            let _ = writeln!(text, "  - {}", words::difference(station.station, &difference, wording));
        }
    }
    if overview.differing_stations > 0 {
        let _ = writeln!(text, "  {}", words::caution(language));
    }
    text
}
