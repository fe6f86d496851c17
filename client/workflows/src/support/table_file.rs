//! The import step of a command: reads a table's file, asks about its columns, shows them, and saves the answers.

use super::error::{CliResult, Failure, library_error, read_error};
use super::session::{self, Session};
use crate::support::table_options::{ListTablesOptions, TableOptions};
use std::path::{Path, PathBuf};
use tamga_author::streams::FileReader;
use tamga_import::table::{ColumnChoice, Encoding, Mapping, Question, Role, TABLE_BYTES_MAX, TableInput};
use tamga_platform::disk::Disk;
use tamga_tables::read::{Column, TableError, find_named_columns};
use tamga_words::say;

/// A table that a command was given.
pub struct TableFile {
    /// The file, or whatever else names the table in messages.
    pub path: PathBuf,
    pub input: TableInput,
    /// The file that keeps the corrected columns.
    pub saved: Option<PathBuf>,
    /// The start of the names of this table's options, such as `stations-`. It is `None` for a page.
    pub option_prefix: Option<&'static str>,
}

impl TableOptions {
    /// Reads a table. Its corrections are kept in `saved`, unless the user has named another file.
    pub fn read(&self, path: &Path, saved: Option<PathBuf>, disk: &dyn Disk) -> Result<TableFile, Failure> {
        self.prepare(path, saved, disk)?.load(disk)
    }

    /// Like [`Self::read`], but leaves the table on disk for [`TableFile::stream`].
    pub fn prepare(&self, path: &Path, saved: Option<PathBuf>, disk: &dyn Disk) -> Result<TableFile, Failure> {
        let mut file = TableFile::new(path, self.columns_file.clone().or(saved), disk)?;
        file.input.sheet.clone_from(&self.input.sheet);
        file.input.mapping.name_encoding(self.input.encoding);
        file.input.columns.clone_from(&self.column);
        file.input.skipped_rows.clone_from(&self.skip_rows);
        file.input = file.input.ignoring(&self.ignored.ignore_column);
        Ok(file)
    }
}

impl ListTablesOptions {
    /// Reads the tables of candidates and of stations. Their corrections are kept in `folder`.
    ///
    /// With two tables, a column's number could be meant for either. It then only confirms a column that is not read
    /// anyway, so pass `ignore_column` to the importers too.
    pub fn read(
        &self,
        paths: [Option<&Path>; 2],
        folder: &Path,
        disk: &dyn Disk,
    ) -> Result<[Option<TableFile>; 2], Failure> {
        let is_alone = paths.contains(&None);
        let mut ignored = self.ignore_column.clone();
        ignored.retain(|column| is_alone || column.parse::<usize>().is_err());
        let read = |path: &Path,
                    prefix: &'static str,
                    sheet: &Option<String>,
                    columns: &[ColumnChoice],
                    ignored: &[String]| {
            let mut file = TableFile::read(path, Some(folder.join(format!("{prefix}columns.toml"))), disk)?;
            file.option_prefix = Some(prefix);
            file.input = file.input.ignoring(ignored);
            file.input.columns.extend_from_slice(columns);
            file.input.sheet = sheet.clone().or_else(|| self.input.sheet.clone());
            file.input.mapping.name_encoding(self.input.encoding);
            if !is_alone && sheet.is_none() {
                file.drop_needless_sheet();
            }
            Ok::<_, Failure>(file)
        };
        let stations = paths[1]
            .map(|path| read(path, "stations-", &self.stations_sheet, &self.stations_column, &ignored))
            .transpose()?;
        if !is_alone && let Some(stations) = &stations {
            // A status that is ignored among the stations must not put a withdrawn candidate on the ballot.
            let mut plain =
                TableInput { sheet: stations.input.sheet.clone(), ..TableInput::new(&stations.input.bytes[..]) };
            plain.mapping.encoding = stations.input.mapping.encoding;
            let has_column = |name: &str| plain.open()?.has_column(Column::optional("", &[name]));
            ignored.retain(|name| !has_column(name).unwrap_or(false));
        }
        let candidates =
            paths[0].map(|path| read(path, "candidates-", &self.candidates_sheet, &self.candidates_column, &ignored));
        Ok([candidates.transpose()?, stations])
    }
}

impl TableFile {
    pub fn read(path: &Path, saved: Option<PathBuf>, disk: &dyn Disk) -> Result<Self, Failure> {
        Self::new(path, saved, disk)?.load(disk)
    }

    fn load(mut self, disk: &dyn Disk) -> Result<Self, Failure> {
        self.input.bytes = disk.read(&self.path, TABLE_BYTES_MAX).map_err(|error| read_error(&self.path, error))?;
        Ok(self)
    }

    /// Reads only the saved corrections.
    pub fn new(path: &Path, saved: Option<PathBuf>, disk: &dyn Disk) -> Result<Self, Failure> {
        let mut input = TableInput::default();
        if let Some(saved) = &saved {
            input.mapping = Mapping::from_file(disk, saved).map_err(library_error)?;
        }
        Ok(Self { path: path.to_owned(), input, saved, option_prefix: Some("") })
    }

    /// Wraps a table that a page has received. The page asks the questions and saves the corrections itself.
    pub fn from_upload(label: &str, input: TableInput) -> Self {
        Self { path: label.into(), input, saved: None, option_prefix: None }
    }

    /// Forgets a sheet that was given for several tables, if this one is not a workbook.
    pub fn drop_needless_sheet(&mut self) {
        if self.input.sheet.is_some() && matches!(self.input.open(), Err(TableError::NoSheets { .. })) {
            self.input.sheet = None;
        }
    }

    /// Runs an importer, again after each of its questions that the user answers. Shows how the columns were read.
    pub fn import<T, E>(
        &mut self,
        session: &Session,
        mut importer: impl FnMut(&TableInput) -> Result<T, E>,
    ) -> Result<T, E> {
        let mut result = importer(&self.input);
        while result.is_err() && self.option_prefix.is_some() && answer_question(&mut self.input, session) {
            result = importer(&self.input);
        }
        let language = session.language();
        let reading = self.input.reading();
        let question = self.input.question();
        if session.is_json() || (result.is_err() && question.is_none()) {
            return result;
        }
        if !reading.columns.is_empty() {
            self.print_notice(&reading.format_columns(language), session);
        }
        match question.zip(self.option_prefix) {
            None | Some((Question::Sheet(_), "") | (Question::Encoding, _)) => {}
            Some((Question::Sheet(_), prefix)) => self.print_notice(
                &say!(language, "Choose this table's sheet with {option}.", option = format!("--{prefix}sheet")),
                session,
            ),
            Some((_, prefix)) => session.print_notice(&say!(
                language,
                "Correct a column with {option}. The roles are: {roles}.",
                option = format!("--{prefix}column ROLE=COLUMN"),
                roles = list_roles(&self.input)
            )),
        }
        result
    }

    /// Like [`Self::import`], but opens the file for each attempt, so that it never has to fit into memory.
    pub fn stream<T>(
        &mut self,
        session: &Session,
        mut importer: impl FnMut(FileReader, &TableInput) -> Result<T, Failure>,
    ) -> Result<T, Failure> {
        let path = self.path.clone();
        let imported = self.import(session, |input| {
            importer(FileReader::open(&**session.disk(), &path).map_err(|error| read_error(&path, error))?, input)
        })?;
        self.print_skipped_rows(session);
        Ok(imported)
    }

    /// Lists the rows that the user has left out.
    pub(crate) fn print_skipped_rows(&self, session: &Session) {
        if let Some(line) = self.input.reading().describe_skipped(session.language()) {
            self.print_notice(&line, session);
        }
    }

    pub fn print_notice(&self, text: &str, session: &Session) {
        session.print_notice(&format!("{}: {text}", self.path.display()));
    }

    /// Saves the user's corrections for the next file, if there is a place for them.
    pub fn save(&self, session: &Session) -> CliResult {
        let Some(path) = &self.saved else { return Ok(()) };
        if self.input.to_corrected_mapping().save(&**session.disk(), path).map_err(library_error)? {
            session.print_notice(&say!(
                session.language(),
                "The corrected columns are saved for the next table in {file}.",
                file = path.display()
            ));
        }
        Ok(())
    }
}

fn list_roles(input: &TableInput) -> String {
    input.list_roles().iter().map(Role::to_string).collect::<Vec<_>>().join(", ")
}

/// Puts a failed import's question to the user. Returns whether they have answered, so that it can be tried again.
pub fn answer_question(input: &mut TableInput, session: &Session) -> bool {
    session.is_interactive() && !session.is_json() && read_answer(input, session).is_some()
}

fn read_answer(input: &mut TableInput, session: &Session) -> Option<()> {
    let language = session.language();
    let ask = |prompt: &str| {
        let answer = session.ask(&session::Question::Table { prompt: prompt.to_owned() }).ok()?;
        Some(answer.trim().to_owned()).filter(|answer| !answer.is_empty())
    };
    session.print_notice(&input.describe_question(language)?);
    session.print_notice(language.say("An empty answer stops the import."));
    let keys = input.list_keys();
    match input.question()? {
        Question::Sheet(_) => input.sheet = Some(ask(language.say("Sheet of the workbook"))?),
        Question::Encoding => {
            for (encoding, words) in Encoding::list_previews(&input.bytes) {
                session.print_notice(format!("  {:<14}{words}", encoding.to_string()).trim_end());
            }
            input.mapping.encoding = loop {
                if let Ok(encoding) = ask(language.say("Encoding"))?.parse() {
                    break Some(encoding);
                }
            };
        }
        Question::Missing(role) | Question::Rivals(role, _) => {
            keys.iter().zip(1..).for_each(|(key, number)| session.print_notice(&format!("{number:>4}  {key}")));
            let column = loop {
                if let [index] = find_named_columns(&keys, &ask(language.say("The column's number or heading"))?)[..] {
                    break &keys[index];
                }
            };
            input.columns.push(ColumnChoice::new(role.try_into().ok()?, column));
        }
        Question::Unclear(columns) => {
            session.print_notice(&format!("  {}", list_roles(input)));
            for key in columns.iter().filter_map(|index| keys.get(*index)) {
                let role = loop {
                    if let Ok(role) = Role::try_from(ask(key)?) {
                        break role;
                    }
                };
                input.columns.push(ColumnChoice::new(role, key));
            }
        }
    }
    Some(())
}
