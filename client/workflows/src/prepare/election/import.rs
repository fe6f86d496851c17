//! `tamga election import`: imports candidates and stations from spreadsheets into a definition's files.

use super::NAME;
use super::args::ElectionImportArgs;
use crate::support::definition::{MAIN_FILE, read_plan_file};
use crate::support::error::{CliResult, Failure, invalid_file, usage_error};
use crate::support::files::{read_text, write_file};
use crate::support::import_report::report_import_error;
use crate::support::output::Output;
use crate::support::table_file::TableFile;
use crate::table::ColumnReading;
use serde::Serialize;
use std::fmt::Write as _;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use tamga_author::document::{DOCUMENT_BYTES_MAX, Problems};
use tamga_author::election::import::{
    Ballots, CONSTITUENCIES_FILE, DefinitionFiles, ImportTarget, OmittedView, STATIONS_FILE, StationList,
    TERRITORIES_FILE, TerritoryImport, format_skipped_totals, includes, known_constituencies, read_candidates_for,
    read_stations_for, with_list,
};
use tamga_platform::disk::Disk;
use tamga_verify::verify::FailureKind;
use tamga_words::{Language, say};

/// An imported list of candidates or stations, with the table's rows and columns that were skipped.
#[derive(Serialize)]
struct ImportedList<T> {
    #[serde(flatten)]
    list: T,
    #[serde(flatten)]
    omitted: OmittedView,
    columns: Vec<ColumnReading>,
}

/// The imported lists of candidates and stations, and any problems that remain in the election's definition.
#[derive(Serialize)]
struct ElectionImportOutput {
    files: Vec<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    candidates: Option<ImportedList<Ballots>>,
    #[serde(skip_serializing_if = "Option::is_none")]
    stations: Option<ImportedList<StationList>>,
    #[serde(skip_serializing_if = "Option::is_none")]
    territories: Option<TerritoryImport>,
    #[serde(flatten)]
    problems: Problems,
}

pub(super) fn run(arguments: &ElectionImportArgs, disk: &Arc<dyn Disk>, output: &Output) -> CliResult {
    if arguments.tables.sheet.is_some() && arguments.candidates.is_some() && arguments.stations.is_some() {
        return Err(usage_error!(
            "cli.sheet_for_two_tables",
            "--sheet applies to one table: import candidates and stations separately"
        ));
    }
    let given = &arguments.definition;
    let path = if given.is_dir() { given.join(MAIN_FILE) } else { given.clone() };
    let paths = [arguments.candidates.as_deref(), arguments.stations.as_deref()];
    let tables = arguments.tables.read(paths, path.parent().unwrap_or_else(|| Path::new("")), &**disk)?;
    import_lists(path, tables, arguments.seats, &arguments.tables.ignore_column, disk, output)
}

/// Imports the tables of candidates and of stations into the definition whose main file is at `path`. `confirmed` names
/// unread columns of either table.
pub(crate) fn import_lists(
    path: PathBuf,
    mut tables: [Option<TableFile>; 2],
    seats: Option<u32>,
    confirmed: &[String],
    disk: &Arc<dyn Disk>,
    output: &Output,
) -> CliResult {
    let folder = path.parent().unwrap_or_else(|| Path::new(""));
    let main = path.file_name().map_or_else(String::new, |name| name.to_string_lossy().into_owned());
    let mut files = DefinitionFiles::new();
    files.insert(main.clone(), read_text(&**disk, &path, DOCUMENT_BYTES_MAX)?);
    for name in includes(&files[&main]).map_err(|error| invalid_file(&path, error.to_string()))? {
        let text = read_text(&**disk, &folder.join(&name), DOCUMENT_BYTES_MAX)?;
        files.insert(name, text);
    }
    let before = files.clone();
    let mut imported = ElectionImportOutput {
        files: Vec::new(),
        candidates: None,
        stations: None,
        territories: None,
        problems: Problems::default(),
    };
    let put = |files: &mut DefinitionFiles, list, file, text| {
        with_list(files, &main, (list, file, text)).map_err(|error| invalid_file(&path, error.to_string()))
    };
    if let Some(table) = &mut tables[0] {
        let known = known_constituencies(&before);
        let target = ImportTarget::from_files(&files);
        let result =
            table.import(output, |input| read_candidates_for(input.open()?, &known, seats, confirmed, &target));
        let (list, omitted) = result.map_err(|error| report_import_error(NAME, &table.path, error, output))?;
        put(&mut files, "constituency", CONSTITUENCIES_FILE, list.file.clone())?;
        imported.candidates =
            Some(ImportedList { list, omitted: omitted.into(), columns: table.input.reading().columns });
    }
    if let Some(table) = &mut tables[1] {
        let target = ImportTarget::from_files(&files);
        let result = table.import(output, |input| read_stations_for(input.open()?, confirmed, &target));
        let (list, territories, omitted) =
            result.map_err(|error| report_import_error(NAME, &table.path, error, output))?;
        put(&mut files, "stations", STATIONS_FILE, list.file.clone())?;
        if let Some(territories) = &territories {
            put(&mut files, "territory", TERRITORIES_FILE, territories.file.clone())?;
        }
        imported.territories = territories;
        imported.stations =
            Some(ImportedList { list, omitted: omitted.into(), columns: table.input.reading().columns });
    }
    for (name, text) in files.iter().filter(|(name, text)| before.get(*name) != Some(*text)) {
        let path = folder.join(name);
        write_file(disk, &path, text.as_bytes())?;
        imported.files.push(path.display().to_string());
    }
    tables.iter().flatten().try_for_each(|table| table.save(&**disk, output))?;
    if let Err(problems) = read_plan_file(&path, &**disk)? {
        imported.problems = problems;
    }
    let clean = imported.problems.is_empty();
    output.print(NAME, if clean { "written" } else { "faults" }, &imported, || imported.text(output.language()));
    if clean { Ok(()) } else { Err(Failure::Reported(FailureKind::Refuted)) }
}

impl ElectionImportOutput {
    fn text(&self, language: Language) -> String {
        let mut text = String::new();
        if let Some(ImportedList { list, omitted, .. }) = &self.candidates {
            let Ballots { constituencies, candidates, not_on_ballot, first_and_last, one_language, totals, .. } = list;
            let (first, last) = first_and_last.clone().unwrap_or_default();
            text += &if *constituencies == 1 {
                say!(
                    language,
                    "Candidates on the ballot: {candidates}, from {first} to {last}; not on the ballot: \
                     {not_on_ballot}\n",
                    candidates,
                    first,
                    last,
                    not_on_ballot
                )
            } else {
                say!(
                    language,
                    "constituencies: {constituencies}, candidates on the ballots: {candidates}, not on any ballot: \
                     {not_on_ballot}; from {first} to {last}\n",
                    constituencies,
                    candidates,
                    not_on_ballot,
                    first,
                    last
                )
            };
            if *one_language > 0 {
                text += &say!(
                    language,
                    "names given in only one language, and now used for both: {names}\n",
                    names = one_language
                );
            }
            text += &omitted.text(language);
            text += &format_skipped_totals(totals, language);
        }
        if let Some(ImportedList { list, omitted, .. }) = &self.stations {
            let StationList { stations, first_and_last, totals, .. } = list;
            let (first, last) = first_and_last.unwrap_or_default();
            text += &say!(language, "{stations} stations, from {first} to {last}\n", stations, first, last);
            text += &omitted.text(language);
            text += &format_skipped_totals(totals, language);
        }
        match &self.territories {
            Some(TerritoryImport { regions: 0, .. }) => {
                text += language.say("The table has no territories, so they were removed from the definition.\n");
            }
            Some(TerritoryImport { regions, districts, .. }) => {
                let _ = writeln!(
                    text,
                    "{}",
                    say!(language, "Regions: {regions}; districts: {districts}", regions, districts)
                );
            }
            None => {}
        }
        if self.files.is_empty() {
            text += language.say("the definition was already up to date\n");
        } else {
            let _ = writeln!(text, "{}: {}", language.say("written"), self.files.join(", "));
        }
        if !self.problems.is_empty() {
            let problems = language.translate_error(&self.problems.to_string());
            let total = self.problems.total;
            text += language.say("The definition still has errors:\n");
            text += &say!(language, "{problems}\nErrors: {total}", problems, total);
        }
        text
    }
}
