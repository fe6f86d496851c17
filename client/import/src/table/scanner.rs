//! Tells what each row below a heading is, one row at a time and in bounded memory. Every reader of results uses it.

use super::TableInput;
use super::cells::{GridCell, GridRow};
use std::collections::BTreeSet;
use std::io::Read;
use tamga_tables::read::{Defect, Heading, Marks, Noun, Role, Row, Screen, Table, TableError, Usage};
use tamga_words::spelling::same_heading;

#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum RowKind {
    Data,
    Empty,
    /// A row that is labelled as a total.
    Total,
    Subheading,
    RepeatedHeading,
    /// A heading that differs from the table's own, as where two exports were joined.
    OtherHeading,
    /// A lone sentence, such as a signature below the table.
    Note,
    Damaged(Defect),
}

pub(crate) struct RowScanner {
    pub(super) screen: Screen,
    /// The headings, as [`same_heading`] spells them.
    headings: Vec<String>,
    /// The column that identifies a row.
    key: usize,
    skipped: BTreeSet<u64>,
    /// The number of figures in the last row of data, if it had any digit.
    figures_above: Option<usize>,
    /// Whether a row with a station's plain number is data without further tests. This is much faster, but the reader
    /// must find that row's defects itself, and learns nothing about unread columns.
    pub(crate) trusts_numbers: bool,
    /// The line of the different heading that the last row is below.
    pub(crate) other_heading: Option<u64>,
}

impl RowScanner {
    /// Prepares for the rows below `heading`, which has just been read. Columns other than `key` and those that are
    /// `read` are listed as unread.
    pub(crate) fn new(
        table: &mut Table<impl Read>,
        heading: &Heading,
        key: usize,
        read: Vec<usize>,
        input: &TableInput,
    ) -> Result<Self, TableError> {
        let mut usage = Usage::default();
        usage.required.push(key);
        usage.optional = read;
        Ok(Self {
            screen: Screen::from_heading(table, heading, usage)?,
            headings: heading.names.iter().map(|name| same_heading(name)).collect(),
            key,
            skipped: input.skipped_rows.iter().copied().collect(),
            figures_above: None,
            trusts_numbers: false,
            other_heading: None,
        })
    }

    /// Returns whether the user has left out a row. It must still be scanned, because skipping a different heading must
    /// not make the rows below it look like any others.
    pub(crate) fn is_skipped(&self, line: u64) -> bool {
        self.skipped.contains(&line)
    }

    pub(crate) fn scan(&mut self, source: &Row<'_>) -> (RowKind, GridRow) {
        let row = GridRow::from_row(source, self.headings.len());
        let is_note = |text: &str| text.contains(' ') && Marks::default().read_as(Noun::Station, text).is_err();
        let is_trusted = self.trusts_numbers && matches!(row.cells.get(self.key), Some(GridCell::Figure(_)));
        let role = if is_trusted { Ok(Role::Data) } else { self.screen.inspect(source) };
        let kind = match role {
            Err(defect) => RowKind::Damaged(defect),
            Ok(Role::Empty) => RowKind::Empty,
            Ok(Role::Total) => RowKind::Total,
            Ok(Role::Subheading) => RowKind::Subheading,
            Ok(Role::RepeatedHeading) => RowKind::RepeatedHeading,
            Ok(_) if self.is_other_heading(&row) => RowKind::OtherHeading,
            Ok(_) if row.cells.len() > 2 && row.find_lone_text().is_some_and(is_note) => RowKind::Note,
            Ok(_) => RowKind::Data,
        };
        match kind {
            RowKind::OtherHeading => self.other_heading = Some(row.line),
            RowKind::RepeatedHeading => self.other_heading = None,
            RowKind::Data if !self.is_skipped(row.line) => {
                self.figures_above = row.has_digits().then(|| row.count_figures());
            }
            _ => {}
        }
        (kind, row)
    }

    fn is_other_heading(&self, row: &GridRow) -> bool {
        let (Some(GridCell::Text(key)), Some(figures_above)) = (row.cells.get(self.key), self.figures_above) else {
            return false;
        };
        let is_known = |cell: &String| !cell.is_empty() && self.headings.contains(cell);
        let may_be_translated = figures_above > 2 && !row.has_digits();
        if key.0.contains(char::is_numeric) || !(may_be_translated || is_known(&same_heading(&key.0))) {
            return false;
        }
        let cells: Vec<String> = (0..row.cells.len()).map(|column| same_heading(&row.text(column))).collect();
        let is_translated = may_be_translated
            && cells.iter().filter(|cell| !cell.is_empty()).collect::<BTreeSet<_>>().len() == cells.len();
        let is_heading = is_known(&cells[self.key]) && cells.iter().filter(|cell| is_known(cell)).count() > 1;
        // One row of a heading of several rows has only a part of each name.
        let differs = |(cell, own): (&String, &String)| cell != own && (is_known(cell) || !own.contains(cell));
        (is_heading || is_translated) && cells.iter().zip(&self.headings).any(differs)
    }
}
