//! `tamga anomalies` and `tamga export`. Both require the ledger to pass its audit.

use crate::args::{Anomalies as AnomaliesArguments, Export, Going, Place};
use crate::audit::{nothing_shown, outcome};
use crate::failure::{Done, Failure, failed, unwritten};
use crate::governance::write;
use crate::memory::go_on;
use crate::output::{CheckpointView, Output, advance, open_source, scratch, standing};
use crate::sheet::SheetFile;
use crate::words::{anomaly_word, explained_in_words};
use serde::Serialize;
use std::fmt::Write as _;
use std::sync::Arc;
use tamga_client::author::place_in_words;
use tamga_client::evidence::Language;
use tamga_client::report::{
    Anomalies, Finding, NIST_FILE, Stamp, WORKBOOK_FILE, all_result_tables, anomalies, nist_report_with,
};
use tamga_client::verify::{CertainView, Opened, Weight, cited, over_entries, results};
use tamga_ledger::audit::Report;
use tamga_ledger::definition::Definition;
use tamga_ledger::record::{Scope, UnitId};
use tamga_ledger::state::State;
use tamga_ledger::verdict::FlagCode;
use tamga_platform::disk::Disk;
use tamga_tables::write::{Cell, Column, Form, Table, workbook};

#[derive(Serialize)]
struct Refuted {
    checkpoint: CheckpointView,
    audit: Report,
}

/// Audits the ledger and returns its state, or fails with the audit's findings.
pub(crate) fn audited(
    command: &str,
    opened: &Opened<'_>,
    language: Language,
    output: &Output,
) -> Result<(CheckpointView, State), Failure> {
    audited_from(&Going::default(), command, opened, language, output)
}

/// Like `audited`, but with the user's audit cache options.
pub(crate) fn audited_from(
    going: &Going,
    command: &str,
    opened: &Opened<'_>,
    language: Language,
    output: &Output,
) -> Result<(CheckpointView, State), Failure> {
    let (audited, checkpoint) = go_on(opened, going, output)?;
    if audited.report.ok {
        return Ok((checkpoint, audited.state));
    }
    Err(refused(command, checkpoint, audited.report, language, output))
}

/// Prints why nothing is shown for a ledger that failed its audit.
pub(crate) fn refused(
    command: &str,
    checkpoint: CheckpointView,
    report: Report,
    language: Language,
    output: &Output,
) -> Failure {
    let (outcome, weight) = outcome(&report);
    let content = Refuted { checkpoint, audit: report };
    output.print(command, outcome, &content, || nothing_shown(&content.audit, language));
    Failure::Shown(weight.unwrap_or(Weight::Unchecked))
}

/// Runs `read` over all entries and their leaf indexes, with a progress bar.
pub(crate) fn entries_read<T>(
    opened: &Opened<'_>,
    output: &Output,
    read: impl FnOnce(&mut dyn Iterator<Item = (u64, Vec<u8>)>) -> T,
) -> Result<T, Failure> {
    let bar = output.progress("reading entries");
    let made = over_entries(opened, |done, all| advance(&bar, done, all), read);
    bar.finish_and_clear();
    Ok(made?)
}

#[derive(Serialize)]
struct Found {
    checkpoint: CheckpointView,
    anomalies: Anomalies,
}

pub(crate) fn run_anomalies(arguments: &AnomaliesArguments, disk: &Arc<dyn Disk>, output: &Output) -> Done {
    const NAME: &str = "anomalies";
    let language = output.language();
    let file = SheetFile::asked(&arguments.sheet)?;
    let Place { source, pinned } = &arguments.place;
    let source = open_source(source, disk)?;
    let opened = Opened::open(&*source, &pinned.genesis)?.with_scratch(scratch(disk));
    let (checkpoint, state) = audited_from(&arguments.going, NAME, &opened, language, output)?;
    let listed = if file.is_some() { usize::MAX } else { arguments.listed };
    let mut anomalies = entries_read(&opened, output, |entries| anomalies(&state, entries, listed))?;
    if let Some(file) = file {
        file.write(&[sheet(&anomalies, state.definition(), language)], disk)?;
        anomalies.groups.iter_mut().for_each(|group| group.findings.truncate(arguments.listed));
    }
    let content = Found { checkpoint, anomalies };
    output.answer(NAME, &content, || text(&content, language));
    Ok(())
}

/// Builds a table with a row for each anomalous entry, followed by a row for each incomplete unit.
fn sheet(anomalies: &Anomalies, known: &Definition, language: Language) -> Table {
    let columns = [
        Column::from(language.say("Title of the station")).name(),
        Column::from(language.say("What")).name(),
        Column::from(language.say("Station")),
        Column::from(language.say("Unit")),
        Column::from(language.say("Time")),
        Column::from(language.say("Code")),
        Column::from(language.say("Entry")).proof(),
        Column::from(language.say("Explained by the entries")).proof(),
    ];
    let mut sheet = Table::new(language.say("Anomalies"), language, columns);
    let title = |station: Option<u32>| station.and_then(|station| known.station(station)).map(|known| &known.title);
    for group in &anomalies.groups {
        for one in &group.findings {
            let detail = detail(one);
            let leaves: Vec<String> = one.explained_by.iter().map(u64::to_string).collect();
            sheet.push([
                title(one.station).into(),
                anomaly_word(group.anomaly, language).into(),
                one.station.into(),
                one.unit.into(),
                Cell::Time(one.time_ms),
                format!("{}{detail}", one.code).into(),
                one.leaf.into(),
                (!leaves.is_empty()).then(|| leaves.join(", ")).into(),
            ]);
        }
    }
    for (what, units) in lacking(anomalies, language) {
        for unit in units {
            let (station, number) = unit.split_once('/').unwrap_or((unit, ""));
            let station = station.parse::<u32>().ok();
            let number = number.parse::<u32>().ok();
            sheet.push([title(station).into(), Cell::from(what), station.into(), number.into()]);
        }
    }
    sheet
}

/// Formats a finding's detail number. The ledger numbers relations from 0, while forms number them from R1.
fn detail(one: &Finding) -> String {
    let relations = [FlagCode::HardRelationBroken, FlagCode::SoftRelationBroken].map(FlagCode::slug);
    match one.detail {
        number if relations.contains(&one.code) => format!(" (R{})", number.saturating_add(1)),
        0 => String::new(),
        number => format!(" ({number})"),
    }
}

/// Groups the incomplete units by what they are missing.
const fn lacking(anomalies: &Anomalies, language: Language) -> [(&'static str, &Vec<String>); 4] {
    [
        (language.say("never opened"), &anomalies.never_opened),
        (language.say("opened and not closed"), &anomalies.never_closed),
        (language.say("without a hand protocol"), &anomalies.without_hand_protocol),
        (language.say("still offline"), &anomalies.still_offline),
    ]
}

fn text(content: &Found, language: Language) -> String {
    let Found { checkpoint, anomalies } = content;
    let mut text = format!("{}\n  {}\n\n", standing(true, language), checkpoint.line_in(language));
    for group in &anomalies.groups {
        let _ = writeln!(text, "{}: {}", anomaly_word(group.anomaly, language), group.count);
        for one in &group.findings {
            let scope = match (one.station, one.unit) {
                (Some(station), Some(unit)) => Scope::Unit(UnitId { station, unit }),
                (Some(station), None) => Scope::Station(station),
                _ => Scope::Election,
            };
            let place = place_in_words(scope, language);
            let detail = detail(one);
            let explained = match one.explained_by.as_slice() {
                [] => String::new(),
                leaves => format!("; {}", explained_in_words(leaves, language)),
            };
            let leaf = language.say("leaf");
            let _ = writeln!(text, "  {leaf} {:>9}  {place}  {}{detail}{explained}", one.leaf, one.code);
        }
        let shown = group.findings.len() as u64;
        if group.count > shown {
            let _ = writeln!(text, "  … {} {}", language.say("and more:"), group.count - shown);
        }
    }
    for (what, units) in lacking(anomalies, language).iter().filter(|(_, units)| !units.is_empty()) {
        let _ = writeln!(text, "{} {what}: {} ({})", language.say("Units"), units.len(), units.join(", "));
    }
    if !anomalies.on_two_rolls.is_empty() {
        let what = language.say("Voters on two rolls (leaf: stations)");
        let _ = writeln!(text, "{what}: {}", anomalies.on_two_rolls.join("; "));
    }
    text += language.say("\nNobody is accused by this: each line names the entry to look at.");
    text
}

#[derive(Serialize)]
struct Written {
    checkpoint: CheckpointView,
    files: Vec<String>,
}

pub(crate) fn run_export(arguments: &Export, disk: &Arc<dyn Disk>, output: &Output) -> Done {
    const NAME: &str = "export";
    let language = output.language();
    let Place { source, pinned } = &arguments.place;
    let source = open_source(source, disk)?;
    let opened = Opened::open(&*source, &pinned.genesis)?.with_scratch(scratch(disk));
    let (_, state) = audited_from(&arguments.going, NAME, &opened, language, output)?;
    let checkpoint = CheckpointView::of(&cited(&opened, &state)?, &opened.trust);
    let stamp = Stamp {
        election: checkpoint.election.to_string(),
        size: checkpoint.size,
        sha256: checkpoint.sha256.clone(),
        rehearsal: checkpoint.rehearsal,
    };
    let shown = results(&state);
    let certain = CertainView::new(&state);
    let made = all_result_tables(&shown, &certain, state.definition(), &stamp, language);
    let nist = nist_report_with(&shown, &certain, state.definition(), opened.trust.election(), &stamp, state.time_ms());
    let nist = serde_json::to_vec_pretty(&nist).map_err(failed)?;
    disk.create_dir_all(&arguments.out).map_err(|error| unwritten(&arguments.out, error))?;
    let mut files = Vec::new();
    let form = if arguments.spreadsheet { Form::Csv } else { Form::Plain };
    for (name, table) in &made {
        let path = arguments.out.join(name);
        write(disk, &path, &table.write(form).map_err(failed)?)?;
        files.push(path.display().to_string());
    }
    let path = arguments.out.join(WORKBOOK_FILE);
    write(disk, &path, &workbook(made.iter().map(|(_, table)| table)).map_err(failed)?)?;
    files.push(path.display().to_string());
    let path = arguments.out.join(NIST_FILE);
    write(disk, &path, &nist)?;
    files.push(path.display().to_string());
    let content = Written { checkpoint, files };
    output.answer(NAME, &content, || {
        let line = content.checkpoint.line_in(language);
        let written = language.say("written");
        format!("{}\n  {line}\n  {written}: {}", standing(true, language), content.files.join(", "))
    });
    Ok(())
}
