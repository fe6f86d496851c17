//! A table, with what the user has said about it and the log of how it was read.

use super::{ColumnChoice, ColumnReading, Mapping, Question, ReadingError, Role, RowRange, TableReading};
use crate::election::OmittedView;
use crate::roll::{RollColumns, RollFile};
use std::collections::BTreeMap;
use std::io::Read;
use tamga_tables::read::vocabulary::{is_share, recognise_heading};
use tamga_tables::read::{
    Corrections, Format, Outline, ReadingLog, Table, TableError, column_keys, find_named_columns, find_saved_roles,
    listed,
};
use tamga_words::{Language, say};

/// The largest file that is read as a table.
pub const TABLE_BYTES_MAX: u64 = 64 << 20;

/// A table, and what the user has said about it. Clones share one log.
#[derive(Debug, Clone, Default)]
pub struct TableInput {
    /// The file, or several in a row. It is empty if the importer streams the table.
    pub bytes: Vec<u8>,
    /// Where each file after the first starts in `bytes`.
    pub file_starts: Vec<usize>,
    pub sheet: Option<String>,
    pub columns: Vec<ColumnChoice>,
    pub skipped_rows: Vec<u64>,
    /// The rows whose doubts the user has overruled.
    pub accepted_rows: Vec<RowRange>,
    pub mapping: Mapping,
    pub log: ReadingLog,
}

impl TableInput {
    pub fn new(bytes: impl Into<Vec<u8>>) -> Self {
        Self { bytes: bytes.into(), ..Self::default() }
    }

    /// Adds a file that continues a table of results, with more rows or more columns.
    pub fn add_file(&mut self, bytes: &[u8]) {
        self.file_starts.push(self.bytes.len());
        self.bytes.extend_from_slice(bytes);
    }

    pub(super) fn list_files(&self) -> impl Iterator<Item = &[u8]> {
        let starts = std::iter::once(0).chain(self.file_starts.iter().copied());
        let ends = self.file_starts.iter().copied().chain([self.bytes.len()]);
        starts.zip(ends).map(|(start, end)| self.bytes.get(start..end).unwrap_or_default())
    }

    /// Leaves out these columns, if the table has them.
    #[must_use]
    pub fn ignoring(mut self, columns: &[String]) -> Self {
        self.columns.extend(columns.iter().map(|column| ColumnChoice::new(Role::Ignored, column)));
        self
    }

    /// Drops the choices of columns that this table of results lacks, because they were made for another table.
    pub fn drop_absent_choices(&mut self) {
        if self.columns.is_empty() {
            return;
        }
        let Ok(headings) = super::rows::open_table(self, self.first_file()).map(|(_, heading)| heading.names) else {
            return;
        };
        self.columns.retain(|choice| is_present(choice, &headings));
    }

    /// Like [`Self::find_stated_roles`], but passes over the choices of columns that are not among `headings`.
    pub(super) fn find_present_roles(&self, headings: &[String]) -> Result<Vec<Option<Role>>, ReadingError> {
        let columns = self.columns.iter().filter(|choice| is_present(choice, headings)).cloned().collect();
        Self { columns, mapping: self.mapping.clone(), ..Self::default() }.find_stated_roles(headings)
    }

    /// Returns whether the user has just chosen to ignore a column. A saved choice does not count.
    pub(crate) fn ignores(&self, headings: &[String], column: usize) -> bool {
        let mut ignored = self.columns.iter().filter(|choice| choice.role == Role::Ignored);
        ignored.any(|choice| find_named_columns(headings, &choice.column).contains(&column))
    }

    /// Opens the table for an importer, and starts a new log.
    pub fn open(&self) -> Result<Table<&[u8]>, TableError> {
        self.open_stream(self.first_file())
    }

    fn first_file(&self) -> &[u8] {
        self.list_files().next().unwrap_or_default()
    }

    /// Returns the first few different values in each column of a table of results. It leaves the log alone.
    pub fn list_samples(&self) -> Vec<Vec<String>> {
        const ROWS_READ: usize = 50;
        const VALUES_MAX: usize = 3;
        let quiet = Self { sheet: self.sheet.clone(), mapping: self.mapping.clone(), ..Self::default() };
        let Ok((mut table, heading)) = super::rows::open_table(&quiet, self.first_file()) else { return Vec::new() };
        let mut samples = vec![Vec::new(); heading.names.len()];
        for _ in 0..ROWS_READ {
            let Ok(Some(row)) = table.next_unchecked_row() else { break };
            for (column, values) in samples.iter_mut().enumerate() {
                let text: String = row.text(column).chars().take(24).collect();
                if !text.is_empty() && values.len() < VALUES_MAX && !values.contains(&text) {
                    values.push(text);
                }
            }
        }
        samples
    }

    /// Like [`Self::open`], for a table that is not kept in memory.
    pub fn open_stream<R: Read>(&self, reader: R) -> Result<Table<R>, TableError> {
        Ok(self.open_uncorrected(reader, &Format::default())?.with_corrections(self.to_corrections()))
    }

    /// Opens the chosen sheet and starts a new log. The caller applies the other choices.
    pub(crate) fn open_uncorrected<R: Read>(&self, reader: R, format: &Format) -> Result<Table<R>, TableError> {
        self.log.open_table(reader, &self.correct_format(format))
    }

    /// Chooses the columns of a roll.
    pub fn choose_roll_columns(&mut self, columns: &RollColumns) {
        let [(_, pin), (_, station)] = columns.to_choices();
        self.columns.push(ColumnChoice { role: Role::from_field("pin"), column: pin });
        self.columns.push(ColumnChoice { role: Role::Station, column: station });
    }

    /// Starts reading a roll with the user's corrections, and logs how it is read.
    pub fn open_roll<R: Read>(&self, reader: R) -> RollFile<R> {
        RollFile::with_corrections(reader, self.correct_format(&Format::default()), self.to_corrections())
    }

    fn correct_format(&self, format: &Format) -> Format {
        let sheet = self.sheet.clone().or_else(|| format.sheet.clone());
        let encoding = self.mapping.encoding.or(format.encoding);
        Format { encoding, sheet, ..*format }
    }

    pub(crate) fn to_corrections(&self) -> Corrections {
        Corrections {
            chosen: self.columns.iter().map(|choice| (choice.role.to_string(), choice.column.clone())).collect(),
            saved: self.mapping.columns.iter().map(|(key, role)| (key.clone(), role.to_string())).collect(),
            skipped_rows: self.skipped_rows.iter().copied().collect(),
            log: self.log.clone(),
        }
    }

    /// Logs the roles that an importer knows. Fails if the user has chosen another.
    pub(crate) fn offer_roles(&self, roles: &[Role]) -> Result<(), TableError> {
        let offered: Vec<String> = roles.iter().map(Role::to_string).collect();
        self.log.lock().offered.clone_from(&offered);
        match self.columns.iter().find(|choice| choice.role != Role::Ignored && !roles.contains(&choice.role)) {
            Some(choice) => Err(TableError::UnknownRole { role: choice.role.to_string(), roles: offered.join(", ") }),
            None => Ok(()),
        }
    }

    /// Logs the headings, and the role of each column that is read, by its index.
    pub(crate) fn log_columns(&self, headings: &[String], roles: impl IntoIterator<Item = (usize, Role)>) {
        let roles: BTreeMap<usize, Role> = roles.into_iter().collect();
        let mut outline = self.log.lock();
        outline.headings = headings.to_vec();
        outline.roles = (0..headings.len()).map(|index| roles.get(&index).map(Role::to_string)).collect();
    }

    /// Returns how the table was last read, even if its import failed.
    pub fn reading(&self) -> TableReading {
        let Outline { headings, roles, omitted, skipped, .. } = self.log.lock().clone();
        let mut columns = Vec::new();
        for (index, (heading, role)) in headings.into_iter().zip(roles).enumerate() {
            if !heading.is_empty() || role.is_some() || omitted.columns.iter().any(|column| column.number == index + 1)
            {
                let heading = if heading.is_empty() { format!("#{}", index + 1) } else { heading };
                let role = role.and_then(|role| Role::try_from(role).ok()).unwrap_or(Role::Ignored);
                columns.push(ColumnReading { heading, role });
            }
        }
        let totals = omitted.totals.clone();
        let omitted = OmittedView::from(omitted).with_unused_columns(Vec::new());
        TableReading { columns, totals, skipped, omitted, notices: Vec::new() }
    }

    /// Returns what the user must decide, if that is why the last import failed.
    pub fn question(&self) -> Option<Question> {
        self.log.lock().question.clone()
    }

    /// Words the open question, without naming any option or field.
    pub fn describe_question(&self, language: Language) -> Option<String> {
        let keys = self.list_keys();
        let list = |columns: &[usize]| {
            listed(&columns.iter().filter_map(|index| keys.get(*index).cloned()).collect::<Vec<_>>())
        };
        let describe = |role: String| Role::try_from(role).ok().map(|role| role.describe_exactly(language));
        Some(match self.question()? {
            Question::Sheet(names) => {
                say!(language, "The workbook has several sheets ({names}). Enter the name of one below.", names)
            }
            Question::Encoding => language
                .say("The file's encoding is not known. Choose the one in which its words read correctly.")
                .to_owned(),
            Question::Missing(role) => {
                say!(language, "No column was recognised as “{role}”. Which one is it?", role = describe(role)?)
            }
            Question::Unclear(columns) => say!(
                language,
                "These columns could change the result: {columns}. What does each of them hold?",
                columns = list(&columns)
            ),
            Question::Rivals(role, columns) => say!(
                language,
                "Each of these columns could be “{role}”: {columns}. Which one is it?",
                role = describe(role)?,
                columns = list(&columns)
            ),
        })
    }

    /// Returns, for each column of the last reading, the name by which a [`ColumnChoice`] refers to it.
    pub fn list_keys(&self) -> Vec<String> {
        column_keys(&self.log.lock().headings)
    }

    /// Returns the roles that the last importer knows.
    pub fn list_roles(&self) -> Vec<Role> {
        let offered = self.log.lock().offered.clone();
        let known =
            offered.into_iter().filter_map(|role| Role::try_from(role).ok()).filter(|role| *role != Role::Ignored);
        std::iter::once(Role::Ignored).chain(known).collect()
    }

    /// Returns the mapping with the user's choices added, to be saved for the next file.
    pub fn to_corrected_mapping(&self) -> Mapping {
        let headings = self.log.lock().headings.clone();
        let mut mapping = self.mapping.clone();
        for (key, role) in column_keys(&headings).into_iter().zip(self.find_stated_roles(&headings).unwrap_or_default())
        {
            mapping.columns.remove(&key);
            mapping.columns.extend(role.map(|role| (key, role)));
        }
        mapping
    }

    /// Returns the roles that the user and the mapping state. Single columns override ranges.
    pub(crate) fn find_stated_roles(&self, headings: &[String]) -> Result<Vec<Option<Role>>, ReadingError> {
        let find = |name: &str| match find_named_columns(headings, name)[..] {
            [column] => Ok(column),
            _ => Err(ReadingError::UnknownColumn { name: name.to_owned(), headings: listed(headings) }),
        };
        // A role that is given again moves to the new column or range, or its figures would count twice.
        let is_kept = |role: &&Role| {
            let is_repeatable = matches!(role, Role::Votes | Role::OtherLine);
            let replaces = |one: &ColumnChoice| one.role == **role && (!is_repeatable || one.column.contains(".."));
            **role == Role::Ignored || !self.columns.iter().any(replaces)
        };
        let saved = find_saved_roles(&self.mapping.columns, headings);
        let mut roles: Vec<Option<Role>> = saved.into_iter().map(|role| role.filter(is_kept).cloned()).collect();
        let mut single = Vec::new();
        for ColumnChoice { role, column } in &self.columns {
            if let Some((first, last)) = column.split_once("..").filter(|_| !headings.contains(column)) {
                let first = find(first)?;
                let last = find(last)?;
                for index in (first.min(last)..=first.max(last)).filter(|index| is_in_range(&headings[*index], role)) {
                    roles[index] = Some(role.clone());
                }
            } else if *role == Role::Ignored {
                single.extend(find_named_columns(headings, column).into_iter().map(|index| (index, role)));
            } else {
                single.push((find(column)?, role));
            }
        }
        for (index, role) in single {
            roles[index] = Some(role.clone());
        }
        Ok(roles)
    }
}

fn is_present(choice: &ColumnChoice, headings: &[String]) -> bool {
    headings.contains(&choice.column)
        || choice.column.split("..").all(|name| !find_named_columns(headings, name).is_empty())
}

/// Returns whether a range gives its role to a column. It skips percentages, and the piles that are not candidates.
fn is_in_range(heading: &str, role: &Role) -> bool {
    let is_other_pile = super::is_against_all(heading) || recognise_heading(heading) == Some("invalid");
    !(is_share(heading) || (role.is_votes() && is_other_pile))
}
