//! `tamga election import`: imports candidates, stations and their seats from spreadsheets into a definition's files.

use super::NAME;
use crate::prepare::election::options::ElectionImportOptions;
use crate::support::definition::{MAIN_FILE, read_plan_file};
use crate::support::error::{CliResult, Failure, invalid_file, join_errors, usage_error};
use crate::support::files::{read_text, replace_file};
use crate::support::import_report::report_import_error;
use crate::support::session::Session;
use crate::support::table_file::TableFile;
use crate::table::ColumnReading;
use serde::Serialize;
use std::fmt::Write as _;
use std::path::{Path, PathBuf};
use tamga_author::document::{DOCUMENT_BYTES_MAX, Problems};
use tamga_author::election::{DefinitionFiles, Placeholder};
use tamga_import::election::{
    Ballots, CONSTITUENCIES_FILE, ImportTarget, LimitsAbroad, OmittedView, STATIONS_FILE, StationList,
    TERRITORIES_FILE, TerritoryImport, format_skipped_totals, has_own_seats, includes, known_constituencies,
    read_candidates_for, read_members, read_stations_for, set_seats, with_list,
};
use tamga_tables::read::find_named_columns;
use tamga_verify::verify::FailureKind;
use tamga_words::{Language, say};

/// The most errors in a table of members that are listed.
const MEMBER_ERRORS_MAX: usize = 100;

/// The tables to import into a definition, and the values that they do not state.
#[derive(Default)]
pub struct DefinitionTables {
    /// The tables of candidates and of stations.
    pub lists: [Option<TableFile>; 2],
    /// The table of appointed members, which gives the imported stations their seats.
    pub members: Option<TableFile>,
    /// The seats of a constituency for which the table of candidates has none.
    pub constituency_seats: Option<u32>,
    pub abroad: LimitsAbroad,
}

/// The seats that the stations got from the table of members.
#[derive(Serialize)]
struct ImportedSeats {
    members: usize,
    seats_min: usize,
    seats_max: usize,
    /// The table's warnings and omissions.
    remarks: Vec<String>,
}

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
    #[serde(skip_serializing_if = "Option::is_none")]
    seats: Option<ImportedSeats>,
    #[serde(flatten)]
    problems: Problems,
}

pub(super) fn run(arguments: &ElectionImportOptions, session: &Session) -> CliResult {
    if arguments.tables.input.sheet.is_some() && arguments.candidates.is_some() && arguments.stations.is_some() {
        return Err(usage_error!(
            "cli.sheet_for_two_tables",
            "--sheet applies to one table: import candidates and stations separately"
        ));
    }
    let given = &arguments.definition;
    let path = if given.is_dir() { given.join(MAIN_FILE) } else { given.clone() };
    let paths = [arguments.candidates.as_deref(), arguments.stations.as_deref()];
    let folder = path.parent().unwrap_or_else(|| Path::new(""));
    let lists = arguments.tables.read(paths, folder, &**session.disk())?;
    let mut members = None;
    if let Some(table) = &arguments.members {
        let file =
            members.insert(TableFile::read(table, Some(folder.join("members-columns.toml")), &**session.disk())?);
        file.option_prefix = Some("members-");
        file.input.sheet.clone_from(&arguments.members_sheet);
        file.input.mapping.name_encoding(arguments.tables.input.encoding);
        file.input.columns.clone_from(&arguments.members_column);
    }
    let tables = DefinitionTables { lists, members, constituency_seats: arguments.seats, ..Default::default() };
    import_lists(path, tables, &arguments.tables.ignore_column, session)
}

/// Imports the tables into the definition whose main file is at `path`. `confirmed` names unread columns of any table.
pub(crate) fn import_lists(
    path: PathBuf,
    DefinitionTables { lists: mut tables, mut members, constituency_seats: seats, abroad }: DefinitionTables,
    confirmed: &[String],
    session: &Session,
) -> CliResult {
    let folder = path.parent().unwrap_or_else(|| Path::new(""));
    let main = path.file_name().map_or_else(String::new, |name| name.to_string_lossy().into_owned());
    let mut files = DefinitionFiles::new();
    files.insert(main.clone(), read_text(&**session.disk(), &path, DOCUMENT_BYTES_MAX)?);
    for name in includes(&files[&main]).map_err(|error| invalid_file(&path, error.to_string()))? {
        let text = read_text(&**session.disk(), &folder.join(&name), DOCUMENT_BYTES_MAX)?;
        files.insert(name, text);
    }
    let before = files.clone();
    let mut imported = ElectionImportOutput {
        files: Vec::new(),
        candidates: None,
        stations: None,
        territories: None,
        seats: None,
        problems: Problems::default(),
    };
    let put = |files: &mut DefinitionFiles, list, file, text| {
        with_list(files, &main, (list, file, text)).map_err(|error| invalid_file(&path, error.to_string()))
    };
    let mark = |files: &mut DefinitionFiles, placeholder: Placeholder, is_listed| {
        placeholder.set_listed(files, &main, is_listed).map_err(|error| invalid_file(&path, error.to_string()))
    };
    if let Some(table) = &mut tables[0] {
        let known = known_constituencies(&before);
        let target = ImportTarget::from_files(&files);
        let result =
            table.import(session, |input| read_candidates_for(input.open()?, &known, seats, confirmed, &target));
        let (list, omitted) = result.map_err(|error| report_import_error(NAME, &table.path, error, session))?;
        put(&mut files, "constituency", CONSTITUENCIES_FILE, list.file.clone())?;
        mark(&mut files, Placeholder::Candidates, false)?;
        mark(&mut files, Placeholder::ConstituencyTitles, false)?;
        imported.candidates =
            Some(ImportedList { list, omitted: omitted.into(), columns: table.input.reading().columns });
    }
    if let Some(table) = &mut tables[1] {
        let target = ImportTarget::from_files(&files);
        let result = table.import(session, |input| read_stations_for(input.open()?, confirmed, &target));
        let (list, territories, omitted) =
            result.map_err(|error| report_import_error(NAME, &table.path, error, session))?;
        put(&mut files, "stations", STATIONS_FILE, list.file.clone())?;
        abroad.apply(&mut files).map_err(|error| invalid_file(&path, error.to_string()))?;
        mark(&mut files, Placeholder::Stations, false)?;
        // The stations' own seats have been discarded with them.
        if has_own_seats(&before) {
            mark(&mut files, Placeholder::Seats, true)?;
        }
        if let Some(territories) = &territories {
            put(&mut files, "territory", TERRITORIES_FILE, territories.file.clone())?;
        }
        imported.territories = territories;
        imported.stations =
            Some(ImportedList { list, omitted: omitted.into(), columns: table.input.reading().columns });
    }
    if let Some(table) = &mut members {
        // A column that is ignored in another table must not hide that a member has left.
        let is_foreign = |name: &str| {
            tables.iter().flatten().any(|other| !find_named_columns(&other.input.list_keys(), name).is_empty())
        };
        let ignored: Vec<String> = confirmed.iter().filter(|name| !is_foreign(name)).cloned().collect();
        table.input = std::mem::take(&mut table.input).ignoring(&ignored);
        imported.seats = Some(import_seats(table, &mut files, &main, session)?);
        mark(&mut files, Placeholder::Seats, false)?;
    }
    for (name, text) in files.iter().filter(|(name, text)| before.get(*name) != Some(*text)) {
        let path = folder.join(name);
        replace_file(session.disk(), &path, text.as_bytes())?;
        imported.files.push(path.display().to_string());
    }
    tables.iter().chain([&members]).flatten().try_for_each(|table| table.save(session))?;
    if let Err(problems) = read_plan_file(&path, &**session.disk())? {
        imported.problems = problems;
    }
    let clean = imported.problems.is_empty();
    session.print(NAME, if clean { "written" } else { "faults" }, &imported, || imported.text(session.language()));
    if clean { Ok(()) } else { Err(Failure::Reported(FailureKind::Refuted)) }
}

fn import_seats(
    table: &mut TableFile,
    files: &mut DefinitionFiles,
    main: &str,
    session: &Session,
) -> Result<ImportedSeats, Failure> {
    let import = table.import(session, |input| read_members(input, files)).map_err(|problems| {
        join_errors(problems.iter().take(MEMBER_ERRORS_MAX).map(|problem| invalid_file(&table.path, problem)))
    })?;
    set_seats(files, main, &import.table).map_err(|error| invalid_file(Path::new(main), error.to_string()))?;
    let seats = || import.table.by_station().values().map(Vec::len);
    Ok(ImportedSeats {
        members: import.table.members(),
        seats_min: seats().min().unwrap_or(0),
        seats_max: seats().max().unwrap_or(0),
        remarks: import.describe(if session.is_json() { Language::En } else { session.language() }),
    })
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
        if let Some(ImportedSeats { members, seats_min, seats_max, remarks }) = &self.seats {
            let summary = say!(
                language,
                "Appointed members: {members}; seats per station: from {seats_min} to {seats_max}",
                members,
                seats_min,
                seats_max
            );
            text.extend([&summary].into_iter().chain(remarks).flat_map(|line| [line.as_str(), "\n"]));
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
