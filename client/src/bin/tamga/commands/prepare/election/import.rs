//! `tamga election import`: imports candidates and stations from spreadsheets into a definition's files.

use super::omitted::{OmittedView, list_rows};
use super::{MAIN_FILE, NAME, from_disk};
use crate::args::ElectionImport;
use crate::failure::{Done, Failure, said, unfit, unread};
use crate::governance::{read_text, write};
use crate::output::Output;
use serde::Serialize;
use std::fmt::Write as _;
use std::path::Path;
use std::sync::Arc;
use tamga_client::document::{DOCUMENT_BYTES_MAX, Problems};
use tamga_client::election::import::{
    Ballots, CONSTITUENCIES_FILE, DefinitionFiles, ImportError, ImportTarget, RowFault, RowFaults, STATIONS_FILE,
    StationList, TERRITORIES_FILE, TerritoryImport, includes, known_constituencies, read_candidates_for,
    read_stations_for, with_list,
};
use tamga_client::evidence::Language;
use tamga_client::streams::FileReader;
use tamga_client::verify::Weight;
use tamga_platform::disk::Disk;
use tamga_tables::read::{Format, Table};
use tamga_words::say;

/// The maximum number of invalid rows printed as text. JSON output has all of them.
const FAULTS_SHOWN_MAX: usize = 100;

/// An imported list, with the rows and columns that were left out.
#[derive(Serialize)]
struct ImportedList<T> {
    #[serde(flatten)]
    list: T,
    #[serde(flatten)]
    omitted: OmittedView,
}

/// The imported lists, and the problems that remain in the definition.
#[derive(Serialize)]
struct Taken {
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

#[derive(Serialize)]
struct Faults<'a> {
    table: String,
    #[serde(flatten)]
    faults: &'a RowFaults,
}

pub(super) fn run(arguments: &ElectionImport, disk: &Arc<dyn Disk>, output: &Output) -> Done {
    if arguments.sheet.is_some() && arguments.candidates.is_some() && arguments.stations.is_some() {
        return Err(said!("--sheet is of one table: take candidates and stations one after the other"));
    }
    let format = Format { sheet: arguments.sheet.clone(), ..Format::default() };
    let given = &arguments.definition;
    let path = if given.is_dir() { given.join(MAIN_FILE) } else { given.clone() };
    let folder = path.parent().unwrap_or_else(|| Path::new(""));
    let main = path.file_name().map_or_else(String::new, |name| name.to_string_lossy().into_owned());
    let mut files = DefinitionFiles::new();
    files.insert(main.clone(), read_text(&**disk, &path, DOCUMENT_BYTES_MAX)?);
    for name in includes(&files[&main]).map_err(|error| unfit(&path, error))? {
        let text = read_text(&**disk, &folder.join(&name), DOCUMENT_BYTES_MAX)?;
        files.insert(name, text);
    }
    let before = files.clone();
    let mut taken =
        Taken { files: Vec::new(), candidates: None, stations: None, territories: None, problems: Problems::default() };
    let put = |files: &mut DefinitionFiles, list, file, text| {
        with_list(files, &main, (list, file, text)).map_err(|error| unfit(&path, error))
    };
    let open = |table: &Path| {
        let file = FileReader::open(&**disk, table).map_err(|error| unread(table, error))?;
        Table::open(file, &format).map_err(|error| unfit(table, error))
    };
    if let Some(table) = &arguments.candidates {
        let known = known_constituencies(&before);
        let made = read_candidates_for(
            open(table)?,
            &known,
            arguments.seats,
            &arguments.ignore_column,
            &ImportTarget::from_files(&files),
        );
        let (list, omitted) = made.map_err(|error| refused(NAME, table, error, output))?;
        put(&mut files, "constituency", CONSTITUENCIES_FILE, list.file.clone())?;
        taken.candidates = Some(ImportedList { list, omitted: omitted.into() });
    }
    if let Some(table) = &arguments.stations {
        let made = read_stations_for(open(table)?, &arguments.ignore_column, &ImportTarget::from_files(&files));
        let (list, territories, omitted) = made.map_err(|error| refused(NAME, table, error, output))?;
        put(&mut files, "stations", STATIONS_FILE, list.file.clone())?;
        if let Some(territories) = &territories {
            put(&mut files, "territory", TERRITORIES_FILE, territories.file.clone())?;
        }
        taken.territories = territories;
        taken.stations = Some(ImportedList { list, omitted: omitted.into() });
    }
    for (name, text) in files.iter().filter(|(name, text)| before.get(*name) != Some(*text)) {
        let path = folder.join(name);
        write(disk, &path, text.as_bytes())?;
        taken.files.push(path.display().to_string());
    }
    if let Err(problems) = from_disk(&path, &**disk)? {
        taken.problems = problems;
    }
    let clean = taken.problems.is_empty();
    output.print(NAME, if clean { "written" } else { "faults" }, &taken, || taken.text(output.language()));
    if clean { Ok(()) } else { Err(Failure::Shown(Weight::Refuted)) }
}

/// Reports a failed import, either as a list of invalid rows or as one error about the whole table. Nothing has been
/// written at this point.
pub(crate) fn refused(command: &str, table: &Path, error: ImportError, output: &Output) -> Failure {
    let faults = match error {
        ImportError::Rows(faults) => faults,
        other => return unfit(table, other),
    };
    let language = output.language();
    let table = table.display();
    let content = Faults { table: table.to_string(), faults: &faults };
    output.print(command, "faults", &content, || {
        let row = language.say("row");
        let line =
            |(line, fault): &(u64, RowFault)| format!("{table}, {row} {line}: {}", language.fault(&fault.to_string()));
        let mut lines: Vec<String> = faults.list.iter().take(FAULTS_SHOWN_MAX).map(line).collect();
        if faults.list.len() > FAULTS_SHOWN_MAX {
            lines.push(format!("{} {}", language.say("and more:"), faults.list.len() - FAULTS_SHOWN_MAX));
        }
        let lines = lines.join("\n");
        format!("{lines}\n{}", language.say("Nothing was written."))
    });
    Failure::Shown(Weight::Refuted)
}

impl Taken {
    fn text(&self, language: Language) -> String {
        let mut text = String::new();
        if let Some(ImportedList { list, omitted }) = &self.candidates {
            let Ballots {
                constituencies,
                candidates,
                not_on_ballot,
                first_and_last,
                one_language,
                totals,
                from_above,
                ..
            } = list;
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
                    "{constituencies} constituencies, {candidates} candidates on the ballots, {not_on_ballot} names \
                     on none; from {first} to {last}\n",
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
                    "{names} names stand in the table in one language, and now in both\n",
                    names = one_language
                );
            }
            text += &omitted.text(language);
            text += &left_out(totals, language);
            text += &taken_from_above(from_above, language);
        }
        if let Some(ImportedList { list, omitted }) = &self.stations {
            let StationList { stations, first_and_last, totals, from_above, .. } = list;
            let (first, last) = first_and_last.unwrap_or_default();
            text += &say!(language, "{stations} stations, from {first} to {last}\n", stations, first, last);
            text += &omitted.text(language);
            text += &left_out(totals, language);
            text += &taken_from_above(from_above, language);
        }
        match &self.territories {
            Some(TerritoryImport { regions: 0, .. }) => {
                text += language.say("The table names no territories, so those of the definition were removed.\n");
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
            text += language.say("the definition said the same already\n");
        } else {
            let _ = writeln!(text, "{}: {}", language.say("written"), self.files.join(", "));
        }
        if !self.problems.is_empty() {
            let problems = language.fault(&self.problems.to_string());
            let total = self.problems.total;
            text += language.say("The definition is not sound yet:\n");
            text += &say!(language, "{problems}\nFaults: {total}", problems, total);
        }
        text
    }
}

/// Returns a message that lists the rows skipped as totals, or an empty string if there are none.
pub(crate) fn left_out(lines: &[u64], language: Language) -> String {
    if lines.is_empty() {
        return String::new();
    }
    let rows = list_rows(lines);
    say!(language, "left out, because they are sums: rows {rows}\n", rows)
}

/// Returns a message that lists the rows that inherited their constituency from the row above, or an empty string.
fn taken_from_above(lines: &[u64], language: Language) -> String {
    if lines.is_empty() {
        return String::new();
    }
    // Merged cells span consecutive rows, so print ranges: `3-9, 11-14`.
    let groups = lines.chunk_by(|one, next| one + 1 == *next).map(|group| match group {
        [first, .., last] => format!("{first}-{last}"),
        alone => alone.iter().map(u64::to_string).collect(),
    });
    let rows = groups.collect::<Vec<_>>().join(", ");
    say!(
        language,
        "no constituency stands in rows {rows}: they got that of the row above, as merged cells mean it. If a cell was \
         forgotten there, fill it in and import the table again\n",
        rows
    )
}
