//! The user's corrections to the reading of a table, and the log that shows them how it was read.
//!
//! Both travel with the [`Table`], so every importer obeys the corrections, and a failed import can still be explained.

use super::Format;
use super::error::TableError;
use super::heading::{Column, fits, listed, places_of};
use super::screen::{Omissions, UnreadColumn};
use super::table::Table;
use super::vocabulary::{is_share, names_another_person};
use std::collections::{BTreeMap, BTreeSet};
use std::io::Read;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use tamga_words::spelling::same_heading;

/// The role of a column that is not read.
pub const IGNORE: &str = "ignore";

/// A decision that the user must make before a table can be read.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Question {
    /// Which of these sheets has the table?
    Sheet(String),
    /// In which encoding was the file saved?
    Encoding,
    /// Which column has this role?
    Missing(String),
    /// What do the columns with these indexes hold?
    Unclear(Vec<usize>),
    /// Which of the columns with these indexes has this role?
    Rivals(String, Vec<usize>),
}

/// How a table was read, as far as the importer got. Roles are the titles of its [`Column`]s.
#[derive(Debug, Clone, Default)]
pub struct Outline {
    /// The heading of each column.
    pub headings: Vec<String>,
    /// The role of each column, or `None` if it was not read.
    pub roles: Vec<Option<String>>,
    /// The roles that the importer knows.
    pub offered: Vec<String>,
    /// The rows and columns that the importer left out.
    pub omitted: Omissions,
    /// The rows that were left out as notes, or on request.
    pub skipped: Vec<u64>,
    /// The question that the user must answer before the table can be read.
    pub question: Option<Question>,
}

/// A shared handle to the [`Outline`] of the latest reading.
#[derive(Debug, Clone, Default)]
pub struct ReadingLog(Arc<Mutex<Outline>>);

impl ReadingLog {
    /// Gives access to the outline.
    pub fn lock(&self) -> MutexGuard<'_, Outline> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Records a question for the user.
    pub fn ask(&self, question: Question) {
        self.lock().question = Some(question);
    }

    /// Starts a new outline and opens a table.
    ///
    /// # Errors
    /// Fails like [`Table::open`], and records a question if the user must choose the sheet or the encoding.
    pub fn open_table<R: Read>(&self, reader: R, format: &Format) -> Result<Table<R>, TableError> {
        *self.lock() = Outline::default();
        let opened = Table::open(reader, format);
        match &opened {
            Err(TableError::Sheets { names }) => self.ask(Question::Sheet(names.clone())),
            Err(TableError::WrongEncoding { .. } | TableError::Utf8 { .. }) => self.ask(Question::Encoding),
            _ => {}
        }
        opened
    }
}

/// The user's choices for one table.
#[derive(Debug, Clone, Default)]
pub struct Corrections {
    /// Pairs of a role and a column's heading or number. Later pairs override earlier ones.
    pub chosen: Vec<(String, String)>,
    /// The roles from earlier imports, by [`column_keys`]. This table need not have those columns.
    pub saved: BTreeMap<String, String>,
    /// The rows to leave out.
    pub skipped_rows: BTreeSet<u64>,
    /// Receives the outline of the reading.
    pub log: ReadingLog,
}

/// Returns the key under which each column is remembered: its heading, with `#` and its number unless that is unique.
#[must_use]
pub fn column_keys(headings: &[String]) -> Vec<String> {
    let mut counts: BTreeMap<&String, usize> = BTreeMap::new();
    headings.iter().for_each(|heading| *counts.entry(heading).or_default() += 1);
    let key = |(index, heading): (usize, &String)| match !heading.is_empty() && counts[heading] == 1 {
        true => heading.clone(),
        false => format!("{heading}#{}", index + 1),
    };
    headings.iter().enumerate().map(key).collect()
}

/// Finds the columns that the user means by a heading, a pattern, a number or one of the [`column_keys`].
#[must_use]
pub fn find_named_columns(headings: &[String], name: &str) -> Vec<usize> {
    let mut named = places_of(headings, &[name]);
    named.retain(|column| name.contains('*') || headings[*column].contains('%') == name.contains('%'));
    let (heading, number) = name.rsplit_once('#').unwrap_or(("", name));
    let index = number.parse::<usize>().ok().and_then(|number| number.checked_sub(1));
    let has_heading = |index: &usize| headings.get(*index).is_some_and(|found| heading.is_empty() || found == heading);
    let is_position = name.starts_with('#') && headings.iter().all(|heading| heading != name);
    index.filter(|index| (is_position || named.len() != 1) && has_heading(index)).map_or(named, |index| vec![index])
}

/// Looks up each column in a saved mapping, whatever the case and punctuation of its heading.
#[must_use]
pub fn find_saved_roles<'a, T>(saved: &'a BTreeMap<String, T>, headings: &[String]) -> Vec<Option<&'a T>> {
    if saved.is_empty() {
        return vec![None; headings.len()];
    }
    let loosen = |name: &String| (same_heading(name), name.contains('%'));
    let mut loose: BTreeMap<_, _> = saved.iter().map(|(name, role)| (loosen(name), role)).collect();
    loose.retain(|(name, _), _| !name.is_empty());
    let find = |heading: &String| saved.get(heading).or_else(|| loose.get(&loosen(heading)).copied());
    headings.iter().zip(column_keys(headings)).map(|(heading, key)| find(&key).or_else(|| find(heading))).collect()
}

impl Corrections {
    /// Returns the role that the user has given to each column, now or earlier.
    #[must_use]
    pub fn find_stated_roles(&self, headings: &[String]) -> Vec<Option<&String>> {
        let mut roles = find_saved_roles(&self.saved, headings);
        for (role, name) in &self.chosen {
            roles.iter_mut().filter(|other| **other == Some(role) && role != IGNORE).for_each(|other| *other = None);
            find_named_columns(headings, name).into_iter().for_each(|column| roles[column] = Some(role));
        }
        roles
    }

    /// Returns the indexes of the headings that could be each of `columns`.
    pub(super) fn match_columns(&self, headings: &[String], columns: &[Column<'_>]) -> Vec<Vec<usize>> {
        let stated = self.find_stated_roles(headings);
        let open = (0..headings.len()).filter(|index| stated[*index].is_none() && !headings[*index].is_empty());
        let keys: Vec<(usize, String)> = open.map(|index| (index, same_heading(&headings[index]))).collect();
        let find_by_name = |name: &&str| {
            let pattern = same_heading(name);
            let is_meant = |heading: &String| {
                is_share(heading) == is_share(name) && !(name.contains('*') && names_another_person(heading))
            };
            let found = keys.iter().filter(|(index, key)| fits(&pattern, key) && is_meant(&headings[*index]));
            let (exact, loose): (Vec<usize>, Vec<usize>) =
                found.map(|(index, _)| *index).partition(|index| headings[*index] == *name);
            [exact, loose].into_iter().find(|found| !found.is_empty())
        };
        let find = |column: &Column<'_>| {
            let has_role = |index: &usize| stated[*index].is_some_and(|role| role == column.title);
            let chosen: Vec<usize> = (0..headings.len()).filter(has_role).collect();
            if chosen.is_empty() { column.names.iter().find_map(find_by_name).unwrap_or_default() } else { chosen }
        };
        columns.iter().map(find).collect()
    }

    /// Logs what each column was taken for. Fails if a choice does not fit, or if two columns compete for one role.
    pub(super) fn log_heading(&self, headings: &[String], columns: &[Column<'_>]) -> Result<(), TableError> {
        let offered: Vec<String> = columns.iter().map(|column| column.title.to_owned()).collect();
        let mut outline = self.log.lock();
        *outline =
            Outline { headings: headings.to_vec(), roles: vec![None; headings.len()], offered, ..Outline::default() };
        for (column, found) in columns.iter().zip(self.match_columns(headings, columns)) {
            let role = column.title.to_owned();
            match found.len() {
                0 if column.due => outline.question = Some(Question::Missing(role)),
                0 => {}
                1 => outline.roles[found[0]] = Some(role),
                _ => outline.question = Some(Question::Rivals(role, found)),
            }
        }
        for (role, name) in self.chosen.iter().filter(|(role, _)| role != IGNORE) {
            if !outline.offered.contains(role) {
                outline.question = None;
                return Err(TableError::UnknownRole { role: role.clone(), roles: outline.offered.join(", ") });
            }
            if find_named_columns(headings, name).is_empty() {
                outline.question = None;
                return Err(TableError::UnknownColumn { name: name.clone(), headings: listed(headings) });
            }
        }
        match &outline.question {
            Some(Question::Rivals(_, found)) if headings[found[0]] != headings[found[1]] => {
                let names: Vec<String> = found.iter().map(|index| headings[*index].clone()).collect();
                Err(TableError::Rivals { columns: listed(&names) })
            }
            _ => Ok(()),
        }
    }

    /// Fails with a question if the user has not agreed to ignore an unread column that `is_important`.
    pub fn require_confirmation(
        &self,
        headings: &[String],
        omitted: &Omissions,
        is_important: &dyn Fn(&UnreadColumn) -> bool,
    ) -> Result<(), TableError> {
        let confirmed = self.list_confirmed(headings, omitted);
        let is_open = |column: &UnreadColumn| is_important(column) && !confirmed.contains(&(column.number - 1));
        omitted.require_confirmation_of(&is_open, &[]).inspect_err(|_| {
            let open = omitted.columns.iter().filter(|column| is_open(column));
            self.log.ask(Question::Unclear(open.map(|column| column.number - 1).collect()));
        })
    }

    /// Returns the indexes of the unread columns that the user has agreed to ignore. A saved choice does not cover a
    /// column in which this file says that a row was removed.
    fn list_confirmed(&self, headings: &[String], omitted: &Omissions) -> BTreeSet<usize> {
        let stated = self.find_stated_roles(headings);
        let harmless = omitted.columns.iter().filter(|column| !column.mentions_removal).map(|column| column.number - 1);
        let saved = harmless.filter(|index| stated.get(*index).copied().flatten().is_some_and(|role| role == IGNORE));
        let ignored = self.chosen.iter().filter(|(role, _)| role == IGNORE);
        ignored.flat_map(|(_, name)| find_named_columns(headings, name)).chain(saved).collect()
    }
}

impl<R> Table<R> {
    /// Makes importers obey `corrections`, and log how they read the table.
    #[must_use]
    pub fn with_corrections(mut self, corrections: Corrections) -> Self {
        self.corrections = Some(corrections);
        self.resolving_units(true)
    }

    /// Sets whether a heading such as "votes" or "%" takes the name above it.
    #[must_use]
    pub const fn resolving_units(mut self, resolves_units: bool) -> Self {
        self.resolves_units = resolves_units;
        self
    }
}
