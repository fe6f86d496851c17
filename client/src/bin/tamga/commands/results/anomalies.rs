//! `tamga anomalies` lists what was rejected or flagged, and what is missing.

use super::args::AnomaliesArgs;
use crate::support::audit::require_audit_with;
use crate::support::checkpoint_view::CheckpointView;
use crate::support::error::CliResult;
use crate::support::labels::{anomaly_label, describe_explanation};
use crate::support::ledger::scan_indexed_entries;
use crate::support::session::{Session, headline};
use crate::support::source::{open_source, scratch_space};
use crate::support::spreadsheet::SpreadsheetFile;
use serde::Serialize;
use std::fmt::Write as _;
use tamga_labels::assessment::{EvidenceFormatter, EvidenceSummary, terms};
use tamga_labels::records::name_place;
use tamga_labels::zone::Zone;
use tamga_labels::{places, publication};
use tamga_ledger::definition::{Definition, StationLabel};
use tamga_ledger::irregularities::{BallotBalances, ballot_balances};
use tamga_ledger::record::{Scope, UnitId};
use tamga_ledger::results::Results;
use tamga_ledger::verdict::FlagCode;
use tamga_spreadsheets::{Cell, Column, Table};
use tamga_verify::report::{Anomalies, AnomalyFinding, AnomalyKind, anomalies};
use tamga_verify::verify::{VerifiedSource, VerifyError};
use tamga_words::Language;
use tamga_workflows::support::options::SourceOptions;

#[derive(Serialize)]
struct AnomaliesOutput {
    checkpoint: CheckpointView,
    assessment: EvidenceSummary,
    anomalies: Anomalies,
    /// The stations whose ballots differ from their voters, on a ledger of protocols.
    #[serde(skip_serializing_if = "Option::is_none")]
    balances: Option<BallotBalances>,
    /// The code of each station number.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    stations: Vec<StationLabel>,
}

pub(crate) fn run(arguments: &AnomaliesArgs, session: &Session) -> CliResult {
    const NAME: &str = "anomalies";
    let language = session.language();
    let file = SpreadsheetFile::from_args(&arguments.sheet)?;
    let SourceOptions { source, pinned } = &arguments.place;
    let source = open_source(source, session)?;
    let opened = VerifiedSource::open(&*source, &pinned.genesis)?.with_scratch(scratch_space(session.disk()));
    let (checkpoint, state) = require_audit_with(&arguments.cache, NAME, &opened, language, session)?;
    let listed = if file.is_some() { usize::MAX } else { arguments.listed };
    let results = Results::new(&state);
    let mut anomalies = scan_indexed_entries(&opened, session, |entries| anomalies(&state, &results, entries, listed))?;
    // The search for voters on two rolls reads the audit's temporary file.
    if let Some(why) = state.ids_failure() {
        return Err(VerifyError::Scratch(why.to_owned()).into());
    }
    let definition = state.definition();
    let balances = definition.is_protocols_only().then(|| ballot_balances(&state));
    if let Some(file) = file {
        let mut tables = vec![build_table(&anomalies, definition, language)];
        tables.extend(balances.iter().map(|all| publication::build_balance_table(definition, all, &[], language)));
        file.write(&tables, session.disk())?;
        anomalies.groups.iter_mut().for_each(|group| group.findings.truncate(arguments.listed));
    }
    let assessment = EvidenceSummary::from(&results);
    let content =
        AnomaliesOutput { checkpoint, assessment, anomalies, balances, stations: definition.station_labels().to_vec() };
    session.print_verified(NAME, &content, || format_anomalies(&content, definition, arguments.listed, language));
    Ok(())
}

/// Builds a table with a row for each anomalous entry, followed by a row for each incomplete unit.
fn build_table(anomalies: &Anomalies, definition: &Definition, language: Language) -> Table {
    let columns = [
        Column::from(language.say("Station name")).name(),
        Column::from(language.say("Description")).name(),
        Column::from(language.say("Station")),
        Column::from(language.say("Unit")),
        Column::from(language.say("Time")),
        Column::from(language.say("Code")),
        Column::from(language.say("Entry")).proof(),
        Column::from(language.say("Explained by entries")).proof(),
    ];
    let mut sheet = Table::new(language.say("Anomalies"), language, columns);
    let title = |station: Option<u32>| {
        station.and_then(|station| definition.station(station)).map(|definition| &definition.title)
    };
    for group in &anomalies.groups {
        for one in &group.findings {
            let detail = format_detail(one);
            let leaves: Vec<String> = one.explained_by.iter().map(u64::to_string).collect();
            sheet.push([
                title(one.station).into(),
                anomaly_label(group.anomaly, language).into(),
                one.station.map(|station| places::station_cell(definition, station)).into(),
                one.unit.into(),
                Zone::new(definition).cell(one.time_ms),
                format!("{}{detail}", one.code).into(),
                one.leaf.into(),
                (!leaves.is_empty()).then(|| leaves.join(", ")).into(),
            ]);
        }
    }
    for (what, units) in incomplete_units(anomalies, language) {
        for UnitId { station, unit } in parse_units(units) {
            sheet.push([
                title(Some(station)).into(),
                Cell::from(what),
                places::station_cell(definition, station),
                unit.into(),
            ]);
        }
    }
    sheet
}

/// Formats a finding's `detail` number. If the number is the index of a control relation, it is shown as on the
/// protocol form: index 0 becomes R1.
fn format_detail(one: &AnomalyFinding) -> String {
    let relations = [FlagCode::HardRelationBroken, FlagCode::SoftRelationBroken].map(FlagCode::slug);
    match one.detail {
        number if relations.contains(&one.code) => format!(" (R{})", number.saturating_add(1)),
        0 => String::new(),
        number => format!(" ({number})"),
    }
}

/// Groups the incomplete units by what they are missing.
const fn incomplete_units(anomalies: &Anomalies, language: Language) -> [(&'static str, &Vec<String>); 4] {
    [
        (language.say("never opened"), &anomalies.never_opened),
        (language.say("opened but not closed"), &anomalies.never_closed),
        (language.say("without a hand protocol"), &anomalies.without_hand_protocol),
        (language.say("still offline"), &anomalies.still_offline),
    ]
}

fn format_anomalies(content: &AnomaliesOutput, definition: &Definition, listed: usize, language: Language) -> String {
    let AnomaliesOutput { checkpoint, anomalies, balances, .. } = content;
    let first = terms::qualify(headline(true, language), content.assessment.standing(), language);
    let mut text = format!("{first}\n  {}\n\n", checkpoint.describe(language));
    text.extend(publication::notice(definition, language).map(|notice| format!("{notice}\n\n")));
    for line in EvidenceFormatter::new(definition, language).describe_all(&content.assessment, listed) {
        let _ = writeln!(text, "{line}");
    }
    for line in balances.iter().flat_map(|all| publication::balance_lines(definition, all, listed, language)) {
        let _ = writeln!(text, "{line}");
    }
    for group in &anomalies.groups {
        let _ = writeln!(text, "{}: {}", anomaly_label(group.anomaly, language), group.count);
        for one in &group.findings {
            let scope = match (one.station, one.unit) {
                (Some(station), Some(unit)) => Scope::Unit(UnitId { station, unit }),
                (Some(station), None) => Scope::Station(station),
                _ => Scope::Election,
            };
            let place = name_place(definition, scope, language);
            let detail = format_detail(one);
            let explained = match one.explained_by.as_slice() {
                [] => String::new(),
                [first, last] if group.anomaly == AnomalyKind::Resolved => {
                    format!("; {}", terms::cite_resolution(*first, *last, language))
                }
                leaves => format!("; {}", describe_explanation(leaves, language)),
            };
            let leaf = language.say("entry");
            let _ = writeln!(text, "  {leaf} {:>9}  {place}  {}{detail}{explained}", one.leaf, one.code);
        }
        let shown = group.findings.len() as u64;
        if group.count > shown {
            let _ = writeln!(text, "  … {} {}", language.say("and more:"), group.count - shown);
        }
    }
    for (what, units) in incomplete_units(anomalies, language).iter().filter(|(_, units)| !units.is_empty()) {
        let units = places::unit_codes(definition, &parse_units(units));
        let _ = writeln!(text, "{} {what}: {} ({})", language.say("Units"), units.len(), units.join(", "));
    }
    if !anomalies.on_two_rolls.is_empty() {
        let what = language.say("Voters on two rolls (roll value: stations)");
        let _ = writeln!(text, "{what}: {}", anomalies.on_two_rolls.join("; "));
    }
    text += language.say("\nThis list accuses nobody: each line only points to an entry worth checking.");
    text
}

/// Parses the report's lists of units, which are written like `7/1`.
fn parse_units(units: &[String]) -> Vec<UnitId> {
    let parts = units.iter().filter_map(|unit| unit.split_once('/'));
    parts
        .filter_map(|(station, unit)| Some(UnitId { station: station.parse().ok()?, unit: unit.parse().ok()? }))
        .collect()
}
