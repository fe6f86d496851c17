//! Where a table's heading stands, and what its columns are called.

use super::error::TableError;
use super::figure::{Marks, NotWhole};
use super::names::{plain, same_heading};
use super::table::{Row, Table};
use std::io::Read;

/// Rows in which a heading is looked for.
const ROWS_MAX: usize = 50;
/// Rows that can be one heading: a title over groups of columns, groups, names.
const MERGED_MAX: usize = 3;

/// A column that a reader asks for.
#[derive(Debug, Clone, Copy)]
pub struct Column<'a> {
    /// What it may be called, in any language; `*` stands for any letters. Case, blanks, marks and look-alike letters mean nothing.
    pub names: &'a [&'a str],
    /// Without it the table cannot be used.
    pub due: bool,
    /// An empty cell means what the cell above it says, as merged cells are saved.
    pub down: bool,
    /// What the reader calls it, for messages.
    pub title: &'a str,
}

impl<'a> Column<'a> {
    /// One that has to be there.
    #[must_use]
    pub const fn due(title: &'a str, names: &'a [&'a str]) -> Self {
        Self { names, due: true, down: false, title }
    }

    /// One that may be absent.
    #[must_use]
    pub const fn optional(title: &'a str, names: &'a [&'a str]) -> Self {
        Self { due: false, ..Self::due(title, names) }
    }

    /// Empty cells mean what stands above them.
    #[must_use]
    pub const fn down(self) -> Self {
        Self { down: true, ..self }
    }

    /// How people call it: the first of its names.
    fn wanted(&self) -> String {
        self.names.first().map_or_else(|| self.title.to_owned(), |name| format!("\"{name}\""))
    }
}

/// A heading that was found.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Heading {
    /// What the columns are called; merged cells are taken apart. Empty without a heading.
    pub names: Vec<String>,
    /// By column asked for, its place from 0.
    pub places: Vec<Option<usize>>,
    /// The line of the names; 0 without a heading.
    pub line: u64,
    /// How many rows stand above the first row of data, titles included.
    pub rows: u64,
}

/// What the first rows of a table look like.
struct Sketch {
    line: u64,
    cells: Vec<String>,
}

impl Sketch {
    fn of(row: &Row<'_>) -> Self {
        Self { line: row.line, cells: (0..row.width()).map(|place| plain(&row.text(place))).collect() }
    }

    fn filled(&self) -> usize {
        filled(&self.cells)
    }

    fn words(&self) -> usize {
        self.cells.iter().filter(|cell| is_words(cell)).count()
    }

    /// `1;2;3;4`: forms number their columns below the names.
    fn numbers_columns(&self) -> bool {
        self.cells.len() > MERGED_MAX
            && self.cells.iter().zip(1..).all(|(cell, number): (_, usize)| *cell == number.to_string())
    }
}

fn filled(cells: &[String]) -> usize {
    cells.iter().filter(|cell| !cell.is_empty()).count()
}

/// Neither empty nor anything that a spreadsheet could have made of a figure.
fn is_words(cell: &str) -> bool {
    matches!(Marks::default().read(cell), Err(NotWhole::Other))
}

impl<R: Read> Table<R> {
    /// Finds the heading and takes all rows down to it, so that the next one is the first of the data.
    ///
    /// With columns to look for it is the first row that has all that are due. Without any it is the first row that is as
    /// wide as the table and has words; a table that begins with figures has none.
    ///
    /// # Errors
    /// [`TableError`]: a due column is not there, or two are called the same.
    pub fn heading(&mut self, columns: &[Column<'_>]) -> Result<Heading, TableError> {
        self.heading_unless(columns, |cells| cells.iter().filter(|cell| is_words(cell)).count() * 2 <= filled(cells))
    }

    /// As [`Self::heading`]; without columns to look for, `is_data` says whether a row belongs to the table already.
    ///
    /// # Errors
    /// As [`Self::heading`].
    pub fn heading_unless(
        &mut self,
        columns: &[Column<'_>],
        is_data: impl Fn(&[String]) -> bool,
    ) -> Result<Heading, TableError> {
        let mut rows: Vec<Sketch> = Vec::new();
        let mut too_long = None;
        self.look(|row| {
            too_long = Some(row.line).filter(|_| row.too_long);
            rows.push(Sketch::of(&row));
            rows.len() < ROWS_MAX && too_long.is_none()
        })?;
        if let (1, Some(line)) = (rows.len(), too_long) {
            return Err(TableError::TooLong { line });
        }
        if rows.iter().all(|row| row.filled() == 0) {
            return Err(TableError::Empty);
        }
        let found = if columns.is_empty() { guessed(&rows, is_data) } else { Some(asked(&rows, columns)?) };
        let Some((at, names, places)) = found else { return Ok(Heading::default()) };
        let (mut end, mut names) = (at + 1, names);
        while let Some(row) = rows.get(end).filter(|row| row.numbers_columns() || continues(&names, row)) {
            if !row.numbers_columns() {
                names = merged(&[&names, &row.cells]);
            }
            end += 1;
        }
        // Rows that lend their names to a merged heading are part of it.
        let is_title = |row: &&Sketch| row.cells.iter().zip(&names).all(|(cell, name)| cell.is_empty() || cell != name);
        let titles = rows[..at].iter().filter(|row| row.filled() > 0 && !row.numbers_columns()).filter(is_title);
        self.titles = titles.map(|row| (row.line, row.cells.clone())).collect();
        for _ in 0..end {
            self.next_row()?;
        }
        let places = if columns.is_empty() { places } else { find(&names, columns, rows[at].line)? };
        Ok(Heading { names, places, line: rows[at].line, rows: end as u64 })
    }
}

type Found = (usize, Vec<String>, Vec<Option<usize>>);

/// The first row that is as wide as the others, unless it is data.
fn guessed(rows: &[Sketch], is_data: impl Fn(&[String]) -> bool) -> Option<Found> {
    let widest = rows.iter().map(Sketch::filled).max().unwrap_or_default();
    let at = rows.iter().position(|row| row.filled() * 2 > widest)?;
    (!is_data(&rows[at].cells)).then(|| (at, names_at(rows, at, MERGED_MAX), Vec::new()))
}

/// The first row that, perhaps with those above it, has all columns that are due.
fn asked(rows: &[Sketch], columns: &[Column<'_>]) -> Result<Found, TableError> {
    let mut best = (0, 0, 1);
    for at in 0..rows.len() {
        for height in 1..=MERGED_MAX.min(at + 1) {
            let names = names_at(rows, at, height);
            let has = |column: &&Column<'_>| !matching(&names, column).is_empty();
            let due = columns.iter().filter(|column| column.due).filter(has).count();
            let all = columns.iter().filter(has).count();
            if all > 0 && due == columns.iter().filter(|column| column.due).count() {
                return Ok((at, names, Vec::new()));
            }
            if all > best.0 {
                best = (all, at, height);
            }
        }
    }
    let (_, at, height) = best;
    // Nothing fits: then the first row that looks like a heading is the one to tell of.
    let at = if best.0 > 0 { at } else { guessed(rows, |_| false).map_or(0, |(at, ..)| at) };
    let names = names_at(rows, at, height);
    let missing = columns.iter().filter(|column| column.due && matching(&names, column).is_empty());
    Err(TableError::Columns {
        line: rows[at].line,
        missing: missing.map(Column::wanted).collect::<Vec<_>>().join(", "),
        there: listed(&names),
    })
}

/// Names for a message: not all of four thousand.
#[must_use]
pub fn listed(names: &[String]) -> String {
    const LISTED: usize = 20;
    let short = |name: &String| format!("\"{}\"", name.chars().take(40).collect::<String>());
    let named = names.iter().filter(|name| !name.is_empty());
    let mut text = named.clone().take(LISTED).map(short).collect::<Vec<_>>().join(", ");
    if named.count() > LISTED {
        text += ", …";
    }
    text
}

/// The names of `height` rows that end with row `at`: the lowest that is not empty. A title is no name of a column.
fn names_at(rows: &[Sketch], at: usize, height: usize) -> Vec<String> {
    let above = rows[(at + 1).saturating_sub(height)..at].iter().filter(|row| row.filled() > 1);
    let cells: Vec<&Vec<String>> = above.chain([&rows[at]]).map(|row| &row.cells).collect();
    merged(&cells)
}

fn merged(rows: &[&Vec<String>]) -> Vec<String> {
    let width = rows.iter().map(|row| row.len()).max().unwrap_or_default();
    let name = |place: usize| rows.iter().rev().filter_map(|row| row.get(place)).find(|name| !name.is_empty());
    (0..width).map(|place| name(place).cloned().unwrap_or_default()).collect()
}

/// Whether a row has the names below a merged cell: words only where nothing is named, or at the start of a group.
fn continues(names: &[String], row: &Sketch) -> bool {
    let named = |place: usize| names.get(place).is_some_and(|name| !name.is_empty());
    let mut fills = false;
    for (place, _) in row.cells.iter().enumerate().filter(|(_, cell)| !cell.is_empty()) {
        let group = named(place) && place + 1 < names.len() && !named(place + 1);
        if named(place) && !group {
            return false;
        }
        fills |= !named(place);
    }
    fills && row.words() == row.filled()
}

fn matching(names: &[String], column: &Column<'_>) -> Vec<usize> {
    places_of(names, column.names)
}

/// Places of the columns that are called so: as it is written, or else without case, marks and look-alike letters.
#[must_use]
pub fn places_of(names: &[String], patterns: &[&str]) -> Vec<usize> {
    let all = |spelled: fn(&str) -> String| -> Vec<usize> {
        // Each text once: the ballots of a country have thousands of names.
        let patterns: Vec<String> = patterns.iter().map(|pattern| spelled(pattern)).collect();
        let fit = |name: &str| patterns.iter().any(|pattern| fits(pattern, name));
        let named = names.iter().enumerate().filter(|(_, name)| !name.is_empty() && fit(&spelled(name)));
        named.map(|(place, _)| place).collect()
    };
    let exact = all(plain);
    if exact.is_empty() { all(same_heading) } else { exact }
}

fn find(names: &[String], columns: &[Column<'_>], line: u64) -> Result<Vec<Option<usize>>, TableError> {
    let place = |column: &Column<'_>| match matching(names, column)[..] {
        [] => Ok(None),
        [place] => Ok(Some(place)),
        [first, second, ..] => {
            // Two columns, two of the names: a list of stations has their names and their addresses. The first name counts.
            let named = column.names.iter().map(|name| places_of(names, &[*name])).find(|places| !places.is_empty());
            match named.as_deref() {
                Some([place]) => Ok(Some(*place)),
                _ => Err(TableError::Twice { line, first: first + 1, second: second + 1, name: column.wanted() }),
            }
        }
    };
    columns.iter().map(place).collect()
}

/// Whether `text` fits `pattern`, in which `*` stands for any letters, also none. Time is linear in both for each `*`.
#[must_use]
pub fn fits(pattern: &str, text: &str) -> bool {
    let mut parts = pattern.split('*');
    let Some(mut rest) = parts.next().and_then(|first| text.strip_prefix(first)) else { return false };
    let mut last = None;
    for part in parts {
        if let Some(middle) = last.replace(part) {
            let Some(at) = str::find(rest, middle) else { return false };
            rest = rest.get(at + middle.len()..).unwrap_or_default();
        }
    }
    match last {
        None => rest.is_empty(),
        Some(last) => rest.ends_with(last),
    }
}

#[cfg(test)]
mod tests {
    use super::fits;

    #[test]
    fn stars_stand_for_any_letters() {
        for (pattern, text, fit) in [
            ("a", "a", true),
            ("a", "ab", false),
            ("a*", "ab", true),
            ("*b", "ab", true),
            ("a*b", "ab", true),
            ("a*b*c", "a-b-c", true),
            ("a*b*b", "ab", false),
            ("*", "", true),
            ("Кандидат*", "Кандидат Иванов", true),
            ("ab*ba", "aba", false),
        ] {
            assert_eq!(fits(pattern, text), fit, "{pattern} {text}");
        }
    }
}
