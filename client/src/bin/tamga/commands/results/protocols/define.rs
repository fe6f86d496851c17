//! `tamga protocols define`: writes the files of a ledger of protocols from a table.

use super::define_questions::{locate_draft, report_questions};
use super::publish::{format_reading, read_table};
use super::publish_args::ProtocolsDefineArgs;
use crate::support::error::{CliResult, Failure, invalid_file, library_error, usage_error, write_error};
use crate::support::files::{read_file, shell_quote, write_file};
use crate::support::session::Session;
use crate::support::table_file::answer_question;
use serde_json::json;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use tamga_author::document::DOCUMENT_BYTES_MAX;
use tamga_author::election::{describe_choices, describe_extras};
use tamga_platform::calendar::BishkekTime;
use tamga_platform::clock::{Clock as _, SystemClock};
use tamga_platform::disk::Disk;
use tamga_tables::read::listed;
use tamga_words::{Language, say};
use tamga_workflows::define::{
    ContestPreview, DefinedElection, ElectionSettings, MAIN_FILE, RealElection, ask_open_questions, define_or_ask,
};
use tamga_workflows::table::{Mapping, TABLE_BYTES_MAX, TableInput};

const DAY_MS: u64 = 86_400_000;
/// The earliest day that a rehearsal takes from its table.
const DAY_MIN: &str = "2000-01-01";

pub(super) fn run(arguments: &ProtocolsDefineArgs, session: &Session) -> CliResult {
    let out = &arguments.out;
    let draft = locate_draft(out);
    let kept = match &arguments.mapping {
        Some(file) => Mapping::from_bytes(&read_file(session.disk(), file, TABLE_BYTES_MAX)?)
            .map_err(|error| invalid_file(file, error))?,
        None => Mapping::from_file(&**session.disk(), &draft).map_err(library_error)?,
    };
    let has_read_draft = arguments.mapping.is_none() && kept != Mapping::default();
    if has_read_draft && !session.is_json() {
        session.print_notice(&say!(session.language(), "Reading the answers in {file}.", file = draft.display()));
    }
    let mut table =
        read_table(&arguments.table, &arguments.reading, add_answers(kept.clone(), arguments)?, session.disk())?;
    let candidates =
        arguments.candidates.as_ref().map(|path| read_file(session.disk(), path, TABLE_BYTES_MAX)).transpose()?;
    let mut candidates = candidates.map(|bytes| TableInput {
        sheet: arguments.candidates_sheet.clone(),
        columns: arguments.candidates_column.clone(),
        mapping: Mapping { encoding: table.mapping.encoding, ..Mapping::default() },
        ..TableInput::new(bytes)
    });
    let settings = read_settings(arguments, &table, session.disk())?;
    let given = table.mapping.clone();
    let defined = loop {
        let open = match define_or_ask(&table, candidates.as_ref(), &settings) {
            Ok(defined) => break defined,
            Err(open) => open,
        };
        let is_answered = candidates.as_mut().is_some_and(|input| answer_question(input, session));
        if !is_answered && !ask_open_questions(&open, &mut table, session) {
            // What the user has typed is not lost, but an option lasts only for its own run.
            let kept = if table.mapping == given { &kept } else { &table.mapping };
            let is_named = arguments.mapping.as_ref().is_some_and(|file| *file != draft);
            return Err(report_questions(&open, kept, &draft, is_named, session));
        }
    };
    if session.disk().list(out).is_ok_and(|names| names.iter().any(|name| defined.files.0.contains_key(name))) {
        return Err(usage_error!(
            "cli.election_exists",
            "{out} already holds an election: delete it, or choose another folder",
            out = out.display()
        ));
    }
    session.disk().create_dir_all(out).map_err(|error| write_error(out, error))?;
    for (name, bytes) in &defined.files.0 {
        write_file(session.disk(), &out.join(name), bytes)?;
    }
    let definition = defined.plan.definition();
    let mut content = json!(defined.reading);
    content["folder"] = json!(out.display().to_string());
    content["draft"] = json!(has_read_draft.then(|| draft.display().to_string()));
    content["stations"] = json!(definition.stations().len() - count_spares(&defined));
    content["spare_stations"] = json!(count_spares(&defined));
    content["guessed"] = json!(defined.guessed);
    content["assumptions"] = json!(defined.assumptions);
    content["contests"] = json!(defined.contests);
    content["electorate"] = json!(definition.station_labels().iter().map(|one| u64::from(one.electorate)).sum::<u64>());
    content["constituencies"] = json!(definition.constituencies());
    content["counting_rules"] = json!(definition.counting_rules());
    content["candidate_columns"] = json!(defined.candidate_columns);
    session.print("protocols", "written", &content, || describe(&defined, arguments, session.language()));
    Ok(())
}

/// Adds the answers that were given as options.
fn add_answers(mut mapping: Mapping, arguments: &ProtocolsDefineArgs) -> Result<Mapping, Failure> {
    let options = [
        ("ceiling", &arguments.ceiling),
        ("remote-ceiling", &arguments.remote_ceiling),
        ("same-sex-max", &arguments.same_sex_max),
        ("utc-offset", &arguments.utc_offset),
    ];
    let options = options.into_iter().filter_map(|(key, answer)| Some((key, answer.as_ref()?)));
    for (key, answer) in options.chain(arguments.answer.iter().map(|(key, answer)| (key.as_str(), answer))) {
        mapping.set_answer(key, answer).map_err(library_error)?;
    }
    Ok(mapping)
}

fn count_spares(defined: &DefinedElection) -> usize {
    let definition = defined.plan.definition();
    definition.stations().keys().filter(|station| definition.is_spare(**station)).count()
}

/// Returns the last part of a folder's path, also for `.`.
pub(super) fn name_folder(folder: &Path) -> String {
    let absolute = std::path::absolute(folder).unwrap_or_else(|_| folder.to_owned());
    absolute.file_name().unwrap_or_default().to_string_lossy().into_owned()
}

fn read_settings(
    arguments: &ProtocolsDefineArgs,
    table: &TableInput,
    disk: &Arc<dyn Disk>,
) -> Result<ElectionSettings, Failure> {
    let read_real = |(origin, path): (&String, &PathBuf)| {
        read_file(disk, path, DOCUMENT_BYTES_MAX).map(|bytes| RealElection {
            origin: origin.clone(),
            decree_number: arguments.decree_number.clone().unwrap_or_default(),
            decree_date: arguments.decree_date.clone().unwrap_or_default(),
            decree: (path.extension().and_then(|end| end.to_str()).unwrap_or("txt").to_owned(), bytes),
        })
    };
    let past_day = || {
        let latest = BishkekTime::new(SystemClock.now_ms().saturating_sub(2 * DAY_MS)).date().to_owned();
        table
            .find_earliest_date()
            .filter(|stated| (DAY_MIN..latest.as_str()).contains(&stated.as_str()))
            .unwrap_or(latest)
    };
    Ok(ElectionSettings {
        title: arguments.title.clone().unwrap_or_else(|| name_folder(&arguments.out)),
        day: arguments.day.map_or_else(past_day, |day| day.to_string()),
        rule: arguments.rule.clone(),
        parameters: arguments.parameter.clone(),
        seats: arguments.seats.clone(),
        publishes_small_stations: arguments.publish_small_stations,
        spares: arguments.spare_stations,
        law: arguments.law.clone(),
        links: arguments.link.clone(),
        real: arguments.real.as_ref().zip(arguments.decree.as_ref()).map(read_real).transpose()?,
        ..ElectionSettings::default()
    })
}

/// Returns the command that rehearses with the same table. It repeats the options that the mapping does not keep.
fn suggest_rehearsal(arguments: &ProtocolsDefineArgs) -> String {
    let mut words = vec![shell_quote(&arguments.out), shell_quote(&arguments.table)];
    words.extend(arguments.reading.input.sheet.iter().map(|sheet| format!("--sheet={}", shell_quote(sheet))));
    words.extend(arguments.reading.skip_rows.iter().map(|row| format!("--skip-rows={row}")));
    words.extend(arguments.reading.with.iter().map(|file| format!("--with={}", shell_quote(file))));
    format!("tamga protocols rehearse {}", words.join(" "))
}

fn describe(defined: &DefinedElection, arguments: &ProtocolsDefineArgs, language: Language) -> String {
    let definition = defined.plan.definition();
    let all = definition.constituencies();
    let mut lines = vec![format_reading(&defined.reading, language)];
    let spares = count_spares(defined);
    if !defined.guessed.is_empty() {
        lines.push(say!(
            language,
            "Guessed to be candidates, from the table's sums: {columns}",
            columns = listed(&defined.guessed)
        ));
    }
    if !defined.candidate_columns.is_empty() {
        let pairs: Vec<_> =
            defined.candidate_columns.iter().map(|(heading, role)| format!("{role}={heading}")).collect();
        lines.push(say!(language, "Columns in the table of candidates: {columns}", columns = pairs.join(", ")));
    }
    lines.push(say!(
        language,
        "Stations: {stations}; constituencies: {constituencies}; seats: {seats}; \
         candidates, lists or options: {options}",
        stations = definition.stations().len() - spares,
        constituencies = all.len(),
        seats = all.iter().map(|one| u64::from(one.seats)).sum::<u64>(),
        options = all.iter().map(|one| one.candidates.len()).sum::<usize>()
    ));
    lines.extend((spares > 0).then(|| say!(language, "Spare stations, for those that are added: {spares}", spares)));
    lines.extend(describe_extras(definition, language));
    lines.extend(describe_choices(definition, language));
    lines.extend(defined.plan.notices().iter().map(|notice| language.translate_error(&notice.what)));
    lines.extend(ContestPreview::describe_all(&defined.contests, definition, language));
    for assumption in &defined.assumptions {
        lines.push(say!(language, "Assumed: {assumption}", assumption = language.translate_error(assumption)));
    }
    let file = arguments.out.join(MAIN_FILE);
    let command = match arguments.real {
        Some(_) => format!("tamga election show {}", arguments.out.display()),
        None => suggest_rehearsal(arguments),
    };
    lines.push(say!(
        language,
        "The hours and legal choices can be changed in {file}. Next: {command}",
        file = file.display(),
        command
    ));
    lines.join("\n")
}
