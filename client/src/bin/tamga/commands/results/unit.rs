//! `tamga unit` shows one unit's balance, phases and protocols.

use super::args::UnitArgs;
use super::unit_details::UnitCountingDetails;
use crate::support::audit::require_audit_with;
use crate::support::checkpoint_view::CheckpointView;
use crate::support::error::{CliResult, usage_error};
use crate::support::labels::{describe_explanation, term_label};
use crate::support::ledger::{find_station, scan_entries};
use crate::support::output::{Output, headline};
use crate::support::source::{open_source, scratch_space};
use serde::Serialize;
use std::fmt::Write as _;
use std::sync::Arc;
use tamga_client::author::{phase_word, role_word};
use tamga_client::report::notes::{ScannerHold, describe_note};
use tamga_client::report::{
    ProtocolFigure, UnitReport, Version, correction_reason_word, is_single_office, unit_report,
};
use tamga_client::verify::VerifiedSource;
use tamga_labels::assessment::{EvidenceFormatter, open_notes};
use tamga_ledger::assessment::{UnitAssessment, assess};
use tamga_ledger::definition::Definition;
use tamga_ledger::irregularities::UnitNote;
use tamga_ledger::kinds::CountersignFinding;
use tamga_ledger::record::UnitId;
use tamga_ledger::state::{Collision, State};
use tamga_ledger::summary::paper_address;
use tamga_ledger::verdict::FlagKind;
use tamga_platform::disk::Disk;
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
    #[serde(skip)]
    is_single_office: bool,
}

pub(crate) fn run(arguments: &UnitArgs, disk: &Arc<dyn Disk>, output: &Output) -> CliResult {
    const NAME: &str = "unit";
    let language = output.language();
    let source = open_source(&arguments.place.source, disk)?;
    let opened = VerifiedSource::open(&*source, &arguments.place.pinned.genesis)?.with_scratch(scratch_space(disk));
    let (checkpoint, state) = require_audit_with(&arguments.cache, NAME, &opened, language, output)?;
    let unit = UnitId { station: find_station(state.definition(), &arguments.station)?, unit: arguments.unit };
    let report = scan_entries(&opened, output, |entries| unit_report(&state, unit, entries))?;
    let mut report = report.ok_or_else(|| usage_error!("cli.unknown_unit", "there is no unit {unit}", unit))?;
    if checkpoint.unofficial {
        let station = tamga_labels::parallel::StationReport::new(&state, unit.station);
        super::parallel::print_station(&station, assess(&state).unit(unit), state.definition(), &checkpoint, output);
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
        assessment: assess(&state).unit(unit).cloned(),
        details,
        notes: open_notes(&state, unit),
        held_scanner: ScannerHold::find(&state, unit),
        machine_counts: state.unit(unit).and_then(|unit| Some(unit.machine_counts()?.to_vec())),
        is_single_office: is_single_office(state.definition()),
    };
    output.print_verified(NAME, &content, || format_unit(&content, &state, unit, language));
    Ok(())
}

fn format_flags(flags: &[u16], language: Language) -> String {
    let names = flags.iter().filter_map(|code| FlagKind::from_number(*code)).map(FlagKind::slug).collect::<Vec<_>>();
    let flagged = language.say("FLAGGED");
    if names.is_empty() { String::new() } else { format!("  {flagged} {}", names.join(", ")) }
}

fn format_assessment(unit: &UnitAssessment, definition: &Definition, language: Language) -> String {
    let wording = EvidenceFormatter::new(definition, language);
    let heading = wording.unit_heading(unit).map(str::to_owned);
    let lines = heading.into_iter().chain(wording.describe_unit(unit)).chain(wording.describe_omissions(unit));
    lines.map(|line| format!("  {line}\n")).collect()
}

fn format_unit(content: &UnitOutput, state: &State, id: UnitId, language: Language) -> String {
    let definition = state.definition();
    let UnitOutput { checkpoint, report, details, notes, held_scanner, machine_counts, is_single_office, .. } = content;
    let mut text = format!("{}\n  {}\n\n", headline(true, language), checkpoint.describe(language));
    let out = match report.box_out {
        true => language.say(", the mobile box is out"),
        false => "",
    };
    let offline = if report.offline { language.say(", offline") } else { "" };
    if definition.has_roll() {
        let unit = tamga_labels::places::unit_title(definition, id, language);
        let _ = writeln!(text, "{unit}: {}{offline}{out}", tamga_labels::unit_status(report.status, language));
        let _ = writeln!(text, "  {}", format_identified(report, *is_single_office, language));
    } else {
        text += &super::published::format_station(state, id, language);
    }
    text.extend(content.assessment.as_ref().map(|unit| format_assessment(unit, definition, language)));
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
    report.collisions.iter().for_each(|one| text += &format_collision(one, language));
    let leaf = language.say("entry");
    for phase in &report.phases {
        let _ = write!(text, "  {leaf} {:>9}  {}", phase.leaf, phase_word(phase.phase, language));
        let seals = language.say_as("unit", "seals");
        let equipment = language.say("equipment");
        for (what, names) in [(seals, &phase.seals), (equipment, &phase.equipment)] {
            if !names.is_empty() {
                let _ = write!(text, "  {what} {}", names.join(", "));
            }
        }
        for member in &phase.roles {
            let _ = write!(text, "  {} {}", role_word(member.role, language), member.key);
        }
        let _ = writeln!(text, "{}", format_flags(&phase.flags, language));
    }
    report.protocols.iter().for_each(|version| text += &format_protocol(version, definition, id, language));
    if let Some(counts) = machine_counts.as_ref().filter(|_| definition.has_roll()) {
        let counts: Vec<String> = counts.iter().map(u64::to_string).collect();
        let _ = writeln!(text, "  {}: {}", language.say("Votes counted by machine"), counts.join(" "));
    }
    details
        .iter()
        .filter(|_| definition.has_roll())
        .for_each(|details| text += &details.text(*is_single_office, language));
    let notes = notes.iter().map(|note| describe_note(definition, *note, language));
    for line in notes.chain(held_scanner.map(|hold| hold.describe(language).to_owned())) {
        let _ = writeln!(text, "  {line}");
    }
    for countersign in &report.countersigned {
        let about = match countersign.protocol {
            Some(protocol) => format!("{leaf} {protocol}"),
            None => language.say("no protocol in force").to_owned(),
        };
        let differing = match countersign.differing {
            0 if countersign.finding == CountersignFinding::Copy && !countersign.compared => {
                format!("  {}", language.say("Copy not compared"))
            }
            0 => String::new(),
            figures => format!("  {}: {figures}", language.say("figures that DIFFER")),
        };
        let by = tamga_labels::role(countersign.by, language);
        let stated = tamga_labels::finding(countersign.finding, language);
        let _ = writeln!(text, "  {leaf} {:>9}  {by} {stated} ({about}){differing}", countersign.leaf);
    }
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
fn format_collision(one: &Collision, language: Language) -> String {
    let place = |unit: Option<UnitId>| unit.map_or_else(|| "–".to_owned(), |unit| unit.to_string());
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

fn format_protocol(version: &Version, definition: &Definition, unit: UnitId, language: Language) -> String {
    let leaf = language.say("entry");
    let basis = version.basis.map(|basis| tamga_labels::protocol(basis, language)).unwrap_or_default();
    let standing = match version.in_force {
        true => language.say("in force"),
        false => language.say("replaced"),
    };
    let mut text = format!(
        "{}, {basis}, {} {}: {leaf} {}, {standing}, {} {}, {} {}{}\n",
        language.say("Protocol"),
        language.say("code"),
        version.code,
        version.leaf,
        language.say("signed by"),
        version.signed,
        language.say("dissenting"),
        version.dissenting,
        format_flags(&version.flags, language)
    );
    if let Some(replaces) = version.replaces {
        let what = language.say("replaces entry");
        let why = language.say("reason");
        let _ = writeln!(text, "  {what} {replaces}; {why}: {}", correction_reason_word(version.explanation, language));
    }
    let hidden = language.say("not shown");
    for change in &version.changes {
        let figure = |figure: Option<u64>| figure.map_or_else(|| hidden.to_owned(), |figure| figure.to_string());
        let _ = writeln!(
            text,
            "  {}: {} → {}",
            figure_label(&change.figure, definition, unit, language),
            figure(change.before),
            figure(change.after)
        );
    }
    text
}

/// Returns the label of a figure in a protocol, such as `line 4` or `position 2`.
fn figure_label(figure: &ProtocolFigure, definition: &Definition, unit: UnitId, language: Language) -> String {
    match figure {
        ProtocolFigure::Line(code) => format!("{} {code}", language.say("line")),
        ProtocolFigure::Position(position) if tamga_labels::places::has_codes(definition) => {
            let place = (*position as usize).saturating_sub(1);
            tamga_labels::parallel::words::choice(
                definition,
                definition.shown_constituency(unit.station),
                place,
                language,
            )
        }
        ProtocolFigure::Position(place) => format!("{} {place}", language.say_as("unit", "position")),
        ProtocolFigure::Papers(_) if is_single_office(definition) => language.say("hidden ballots").to_owned(),
        ProtocolFigure::Papers(constituency) => {
            let what = language.say("ballots for constituency");
            format!("{what} {constituency}")
        }
    }
}
