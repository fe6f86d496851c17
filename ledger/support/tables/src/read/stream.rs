//! The streaming form of [`Table::import`], for tables that do not fit into memory.
//!
//! An importer only sees the rows that have no defect. It learns that the table has ended only after the last defect,
//! if every important unread column has been confirmed, and only by receiving the list of what was left out.

use super::corrections::{Corrections, IGNORE, find_saved_roles};
use super::error::{Defect, TableError};
use super::heading::Heading;
use super::screen::{Omissions, Role, Screen, UnreadColumn, Usage};
use super::table::{Row, Table};
use std::io::Read;
use std::ops::ControlFlow;

/// The next converted row or defect with its line number, or, at the end of the table, everything that was left out.
type Step<T> = ControlFlow<Omissions, (u64, Result<T, Defect>)>;

/// The data rows of a table, which are checked one at a time in bounded memory.
#[derive(Debug)]
pub struct RowStream<R> {
    table: Table<R>,
    /// `None` after the last row.
    screen: Option<Screen>,
    /// More words that make an unread column important, or `None` if no column needs confirmation.
    significant: Option<&'static [&'static str]>,
    ignored: Vec<String>,
    corrections: Corrections,
    checks_width: bool,
    /// The defects that were only found after the last row, such as wrong totals.
    late_defects: std::vec::IntoIter<(u64, Defect)>,
    omitted: Omissions,
}

impl<R: Read> Table<R> {
    /// Streams the rows below `heading`, which has just been read. An unread column that
    /// [may change the list](super::UnreadColumn::may_change_list) stops the import.
    ///
    /// # Errors
    /// Returns [`TableError::Read`] if reading ahead fails.
    pub fn stream(mut self, heading: &Heading, usage: Usage) -> Result<RowStream<R>, TableError> {
        Ok(RowStream {
            screen: Some(Screen::from_heading(&mut self, heading, usage)?),
            table: self,
            significant: Some(&[]),
            ignored: Vec::new(),
            corrections: Corrections::default(),
            checks_width: true,
            late_defects: Vec::new().into_iter(),
            omitted: Omissions::default(),
        })
    }
}

impl<R: Read> RowStream<R> {
    /// Also stops at an unread column whose heading has one of the `significant` words. `ignored` has the headings or
    /// numbers of the columns that the user has confirmed.
    #[must_use]
    pub fn confirming(self, significant: &'static [&'static str], ignored: Vec<String>) -> Self {
        Self { significant: Some(significant), ignored, ..self }
    }

    /// Leaves out the rows and columns that the table's corrections name, and logs what was left out.
    #[must_use]
    pub fn obeying_corrections(mut self) -> Self {
        self.corrections = self.table.corrections.take().unwrap_or_default();
        // A column that was harmless in an earlier file may mark any row of this one as removed.
        let saved = find_saved_roles(&self.corrections.saved, &self.corrections.log.lock().headings);
        if let Some(screen) = self.screen.as_mut().filter(|_| self.significant.is_some()) {
            screen.search_in_full(|index| saved.get(index).copied().flatten().is_some_and(|role| role == IGNORE));
        }
        self
    }

    /// Only lists the unread columns. Use this if the rows merely describe entries that another table has decided on.
    #[must_use]
    pub fn listing_unread_columns(self) -> Self {
        Self { significant: None, ..self }
    }

    /// Passes on rows with missing or extra cells, for an importer that rejects them with more exact messages.
    #[must_use]
    pub fn leaving_width_to_importer(self) -> Self {
        Self { checks_width: false, ..self }
    }

    /// Continues with the next data row, converted by `convert`, or with the next defect. Each comes with its line
    /// number, and nothing may be imported after a defect. Breaks with the omissions, which the user must be shown.
    ///
    /// # Errors
    /// Returns a [`TableError`] if the table is unusable or an important column is unconfirmed. Do not read on then.
    pub fn convert_next<T>(&mut self, convert: impl FnOnce(&Row<'_>) -> T) -> Result<Step<T>, TableError> {
        if let Some(screen) = &mut self.screen {
            while let Some(row) = self.table.next_unchecked_row()? {
                let line = row.line;
                // An unclosed quotation mark has swallowed the following rows into one cell.
                if row.too_long && row.lines > 1 && row.defect().is_none() {
                    return Err(TableError::TooLong { line });
                }
                let converted = match screen.inspect(&row) {
                    // Skipping a row that has swallowed others would drop them too.
                    _ if row.lines <= 1 && self.corrections.skipped_rows.contains(&line) => {
                        self.corrections.log.lock().skipped.push(line);
                        continue;
                    }
                    Ok(Role::Data) => Ok(convert(&row)),
                    Ok(_) => continue,
                    Err(Defect::Width { .. } | Defect::NoHeading { .. }) if !self.checks_width => Ok(convert(&row)),
                    Err(defect) => Err(defect),
                };
                return Ok(ControlFlow::Continue((line, converted)));
            }
        }
        if let Some((omitted, mut defects)) = self.screen.take().map(Screen::finish) {
            defects.retain(|(line, _)| !self.corrections.skipped_rows.contains(line));
            self.corrections.log.lock().omitted.clone_from(&omitted);
            self.omitted = omitted;
            self.late_defects = defects.into_iter();
        }
        if let Some(significant) = self.significant {
            let headings = self.corrections.log.lock().headings.clone();
            let is_important =
                |column: &UnreadColumn| column.may_change_list(significant) && !column.is_among(&self.ignored);
            self.corrections.require_confirmation(&headings, &self.omitted, &is_important)?;
        }
        Ok(match self.late_defects.next() {
            Some((line, defect)) => ControlFlow::Continue((line, Err(defect))),
            None => ControlFlow::Break(self.omitted.clone()),
        })
    }

    /// Returns the line number of the last row that was read.
    #[must_use]
    pub const fn line(&self) -> u64 {
        self.table.line()
    }

    /// Returns the number of bytes read so far, for showing progress.
    #[must_use]
    pub fn read_bytes(&self) -> u64 {
        self.table.read_bytes()
    }
}
