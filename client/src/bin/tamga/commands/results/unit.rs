//! `tamga unit` shows one unit's assessment, its accounts side by side, its balance and its entries.

use super::args::UnitArgs;
use super::unit_details::UnitCountingDetails;
use super::unit_history::{UnitEntry, UnitHistory};
use crate::support::audit::require_audit_with;
use crate::support::checkpoint_view::CheckpointView;
use crate::support::error::{CliResult, usage_error};
use crate::support::labels::{describe_explanation, term_label};
use crate::support::ledger::{read_station_option, scan_indexed_entries};
use crate::support::session::{Session, headline};
use crate::support::source::{open_source, scratch_space};
use serde::Serialize;
use std::fmt::Write as _;
use tamga_labels::assessment::open_notes;
use tamga_labels::{places, publication};
use tamga_ledger::assessment::UnitAssessment;
use tamga_ledger::definition::Definition;
use tamga_ledger::irregularities::UnitNote;
use tamga_ledger::record::UnitId;
use tamga_ledger::state::{Collision, State};
use tamga_ledger::summary::paper_address;
use tamga_verify::report::notes::{ScannerHold, describe_note};
use tamga_verify::report::{UnitEvidence, UnitReport, is_single_office, unit_report};
use tamga_verify::verify::{IndexedEntry, VerifiedSource};
use tamga_words::{Language, say};

#[derive(Serialize)]
struct UnitOutput {
    checkpoint: CheckpointView,
    report: UnitReport,
    /// How the unit's accounts compare.
    assessment: Option<UnitAssessment>,
    #[serde(skip_serializing_if = "Option::is_none")]
    details: Option<UnitCountingDetails>,
    /// The notes about figures that are worth checking, although no verdict flags them.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    notes: Vec<UnitNote>,
    /// Why the scanner's counts are held back, if they are.
    #[serde(skip_serializing_if = "Option::is_none")]
    held_scanner: Option<ScannerHold>,
    /// The scanner's published counts for the unit's own constituency, whichever record carried them.
    #[serde(skip_serializing_if = "Option::is_none")]
    machine_counts: Option<Vec<u64>>,
    /// The entries about the unit or its whole station, accepted or not.
    entries: Vec<UnitEntry>,
}

pub(crate) fn run(arguments: &UnitArgs, session: &Session) -> CliResult {
    const NAME: &str = "unit";
    let language = session.language();
    let source = open_source(&arguments.place.source, session)?;
    let opened =
        VerifiedSource::open(&*source, &arguments.place.pinned.genesis)?.with_scratch(scratch_space(session.disk()));
    let (checkpoint, state) = require_audit_with(&arguments.cache, NAME, &opened, language, session)?;
    let unit = UnitId { station: read_station_option(state.definition(), &arguments.station)?, unit: arguments.unit };
    let (report, entries) = scan_indexed_entries(&opened, session, |all| {
        let mut entries = Vec::new();
        let all = all.inspect(|entry| entries.extend(UnitEntry::new(unit, entry)));
        (unit_report(&state, unit, all.filter_map(IndexedEntry::into_whole)), entries)
    })?;
    let mut report = report.ok_or_else(|| {
        usage_error!("cli.unknown_unit", "there is no unit {unit}", unit = places::unit_code(state.definition(), unit))
    })?;
    let evidence = UnitEvidence::new(&state, unit);
    let assessment = evidence.as_ref().map(|evidence| &evidence.assessment);
    if checkpoint.unofficial {
        let station = tamga_labels::parallel::StationReport::new(&state, unit.station);
        super::parallel::print_station(&station, assessment, state.definition(), &checkpoint, session);
        return Ok(());
    }
    let site = source.name();
    if site.starts_with("http://") || site.starts_with("https://") {
        report.protocols.iter_mut().for_each(|version| version.qr = paper_address(site, &version.code));
    }
    let details = UnitCountingDetails::from_state(&state, unit);
    let content = UnitOutput {
        checkpoint,
        report,
        assessment: assessment.cloned(),
        details,
        notes: open_notes(&state, unit),
        held_scanner: ScannerHold::find(&state, unit),
        machine_counts: state.unit(unit).and_then(|unit| Some(unit.machine_counts()?.to_vec())),
        entries,
    };
    session.print_verified(NAME, &content, || format_unit(&content, &state, unit, evidence.as_ref(), session));
    Ok(())
}

fn format_unit(
    content: &UnitOutput,
    state: &State,
    unit: UnitId,
    evidence: Option<&UnitEvidence<'_>>,
    session: &Session,
) -> String {
    let language = session.language();
    let definition = state.definition();
    let UnitOutput { checkpoint, report, details, notes, held_scanner, entries, .. } = content;
    let mut title = places::unit_title(definition, unit, language);
    // Most stations are only named after their number.
    let name = places::distinct_title(definition, unit.station)
        .filter(|name| !name.ends_with(&definition.station_code(unit.station)));
    title.extend(name.map(|name| format!(" ({name})")));
    if definition.has_roll() {
        let offline = if report.offline { language.say(", offline") } else { "" };
        let out = if report.box_out { language.say(", the mobile box is out") } else { "" };
        let _ = write!(title, ": {}{offline}{out}", tamga_labels::unit_status(report.status, language));
    }
    let mut lines = vec![checkpoint.describe(language)];
    lines.extend(publication::notice(definition, language).map(str::to_owned));
    lines.push(String::new());
    lines.extend(evidence.iter().flat_map(|evidence| evidence.render_text(language)));
    lines.push(String::new());
    lines.extend(notes.iter().map(|note| describe_note(definition, *note, language)));
    lines.extend(held_scanner.map(|hold| hold.describe(language).to_owned()));
    if !definition.has_roll() {
        lines.extend(super::published::describe_station(state, unit, language));
    }
    lines.dedup();
    let mut text = format!("{}  {title}\n", headline(true, language));
    text.extend(lines.iter().map(|line| if line.is_empty() { "\n".to_owned() } else { format!("  {line}\n") }));
    if definition.has_roll() {
        text += &format_balance(report, definition, language);
        text.extend(details.as_ref().map(|details| details.text(definition, language)));
    }
    let history = UnitHistory { report, definition, unit, language, is_verbose: session.is_verbose() };
    format!("{text}\n{}", history.format(entries))
}

/// Formats the unit's own figures for voters and ballots, and whether they add up.
fn format_balance(report: &UnitReport, definition: &Definition, language: Language) -> String {
    let is_single_office = is_single_office(definition);
    let mut text = format!("  {}\n", format_identified(report, is_single_office, language));
    if let Some(c) = &report.reported {
        let reported = [
            (language.say("identified"), format!("{} + {}", c.identified_local, c.identified_remote)),
            (language.say_as("unit", "slips"), c.slips.to_string()),
            (language.say_as("unit", "signatures"), c.signatures.to_string()),
            (language.say("printed"), format!("{} + {}", c.printed_own, c.printed_other)),
            (language.say("spoiled"), c.spoiled.to_string()),
            (language.say("scanned"), c.scanned.to_string()),
        ];
        let reported: Vec<String> = reported.iter().map(|(what, figure)| format!("{what} {figure}")).collect();
        let _ = writeln!(text, "  {}: {}", language.say("reported"), reported.join(", "));
        if report.discrepancies.is_empty() {
            let _ = writeln!(text, "  {}", language.say("the balance adds up"));
        }
    }
    for one in &report.discrepancies {
        let stated = language.say_as("unit", "reported");
        let due = language.say("expected");
        let figures = format!("{}: {stated} {}, {due} {}", term_label(one.term, language), one.reported, one.due);
        let _ = match report.explained.get(&one.term) {
            Some(leaves) => writeln!(text, "  {figures}; {}", describe_explanation(leaves, language)),
            None => writeln!(text, "  {}  {figures}", language.say("DOES NOT ADD UP")),
        };
    }
    report.collisions.iter().for_each(|one| text += &format_collision(one, definition, language));
    text
}

/// Says how many voters the unit identified, and how many ballots its scanner recorded.
fn format_identified(report: &UnitReport, is_single_office: bool, language: Language) -> String {
    let local = report.identified_local;
    let remote = report.identified_remote;
    let without = report.without_ballot;
    let papers = report.papers;
    if is_single_office {
        return say!(
            language,
            "identified: {local} + {remote} voting remotely, of whom {without} received no ballot; ballots in batches: \
             {papers}",
            local,
            remote,
            without,
            papers
        );
    }
    say!(
        language,
        "identified: {local} for the home constituency, {remote} for others, of whom {without} received no \
         ballot; ballots in batches: {papers}",
        local,
        remote,
        without,
        papers
    )
}

/// Describes where, and in which records, a voter was identified twice.
fn format_collision(one: &Collision, definition: &Definition, language: Language) -> String {
    let place = |unit: Option<UnitId>| unit.map_or_else(|| "–".to_owned(), |unit| places::unit_code(definition, unit));
    let first = place(one.first_unit);
    let first_leaf = one.first_leaf;
    let second = place(Some(one.unit));
    let leaf = one.leaf;
    say!(
        language,
        "  one voter was identified twice: at {first} (entry {first_leaf}), then offline at {second} (entry {leaf})\n",
        first,
        first_leaf,
        second,
        leaf
    )
}
