//! Locates a table's heading and matches its column names.

use super::corrections::Corrections;
use super::error::TableError;
use super::figure::{Marks, NotWhole};
use super::table::{Row, Table};
use super::vocabulary::{is_share, is_unit};
use std::io::Read;
use tamga_words::spelling::{plain, same_heading};

/// The number of leading rows that are searched for the heading.
pub(super) const ROWS_MAX: usize = 50;
/// The maximum number of rows that a table's heading can span: one for a title, one for column groups and one for
/// column names.
const MERGED_MAX: usize = 3;

/// A column that an importer looks for.
#[derive(Debug, Clone, Copy)]
pub struct Column<'a> {
    /// The headings that are accepted for this column, in any language. `*` matches any characters. Differences in
    /// case, spacing, punctuation and look-alike letters are ignored.
    pub names: &'a [&'a str],
    /// Whether the column is required.
    pub due: bool,
    /// The importer's name for the column, used in messages.
    pub title: &'a str,
}

impl<'a> Column<'a> {
    /// Creates a required column.
    #[must_use]
    pub const fn due(title: &'a str, names: &'a [&'a str]) -> Self {
        Self { names, due: true, title }
    }

    /// Creates an optional column.
    #[must_use]
    pub const fn optional(title: &'a str, names: &'a [&'a str]) -> Self {
        Self { due: false, ..Self::due(title, names) }
    }

    /// Makes this column required.
    #[must_use]
    pub const fn required(self) -> Self {
        Self { due: true, ..self }
    }

    /// Returns the name to show to users, which is the first accepted name.
    pub(super) fn wanted(&self) -> String {
        self.names.first().map_or_else(|| self.title.to_owned(), |name| format!("\"{name}\""))
    }
}

/// A table's heading, as found in the file.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Heading {
    /// The name of each column, with merged cells resolved. Empty if the table has no heading.
    pub names: Vec<String>,
    /// The zero-based index of each requested column, or `None` if the table lacks it.
    pub places: Vec<Option<usize>>,
    /// The line of the file that has the column names, or 0 if the table has no heading.
    pub line: u64,
    /// The number of rows above the first data row, including titles.
    pub rows: u64,
}

/// The normalised text of one of a table's first rows.
struct RowText {
    line: u64,
    cells: Vec<String>,
}

impl RowText {
    fn from_row(row: &Row<'_>) -> Self {
        Self { line: row.line, cells: (0..row.width()).map(|place| plain(&row.text(place))).collect() }
    }

    fn filled(&self) -> usize {
        filled(&self.cells)
    }

    fn words(&self) -> usize {
        self.cells.iter().filter(|cell| is_text(cell)).count()
    }

    /// Returns whether the row contains only column numbers (`1;2;3;4`). Official forms have such a row below the
    /// column names.
    fn numbers_columns(&self) -> bool {
        self.cells.len() > MERGED_MAX
            && self.cells.iter().zip(1..).all(|(cell, number): (_, usize)| *cell == number.to_string())
    }
}

fn filled(cells: &[String]) -> usize {
    cells.iter().filter(|cell| !cell.is_empty()).count()
}

/// Returns whether a cell contains ordinary text, as opposed to a number, a date or nothing.
fn is_text(cell: &str) -> bool {
    matches!(Marks::default().read(cell), Err(NotWhole::Other))
}

impl<R: Read> Table<R> {
    /// Finds the heading and consumes the rows up to it, so that the next row is the first data row.
    ///
    /// The heading is the first row that has all required `columns`. If `columns` is empty, the heading is the first
    /// row that spans the table and contains words. In that case, a table that starts with numbers is treated as having
    /// no heading.
    ///
    /// # Errors
    /// Returns a [`TableError`] if the table is unreadable or empty, a required column is missing, or two columns have
    /// the same name.
    pub fn heading(&mut self, columns: &[Column<'_>]) -> Result<Heading, TableError> {
        self.heading_unless(columns, |cells| cells.iter().filter(|cell| is_text(cell)).count() * 2 <= filled(cells))
    }

    /// Returns whether a row that could be the heading has this column. It consumes no rows.
    ///
    /// # Errors
    /// Returns [`TableError::Read`] if reading fails.
    pub fn has_column(&mut self, column: Column<'_>) -> Result<bool, TableError> {
        let corrections = self.corrections.clone();
        let mut is_found = false;
        let mut rows = 0;
        self.peek_rows(|row| {
            is_found = !match_columns(&RowText::from_row(&row).cells, &[column], corrections.as_ref())[0].is_empty();
            rows += 1;
            !is_found && rows < ROWS_MAX
        })?;
        Ok(is_found)
    }

    /// Like [`Self::heading`], but uses `is_data` to tell data rows from heading rows when `columns` is empty.
    ///
    /// # Errors
    /// Returns the same errors as [`Self::heading`].
    pub fn heading_unless(
        &mut self,
        columns: &[Column<'_>],
        is_data: impl Fn(&[String]) -> bool,
    ) -> Result<Heading, TableError> {
        let mut rows: Vec<RowText> = Vec::new();
        let mut too_long = None;
        self.peek_rows(|row| {
            too_long = row.too_long.then_some(row.line);
            rows.push(RowText::from_row(&row));
            rows.len() < ROWS_MAX && too_long.is_none()
        })?;
        if let (1, Some(line)) = (rows.len(), too_long) {
            return Err(TableError::TooLong { line });
        }
        if rows.iter().all(|row| row.filled() == 0) {
            return Err(TableError::Empty);
        }
        let corrections = self.corrections.as_ref();
        let found = if columns.is_empty() {
            guess_heading(&rows, is_data)
        } else {
            Some(find_by_columns(&rows, columns, corrections)?)
        };
        let Some((at, names)) = found else { return Ok(Heading::default()) };
        let mut end = at + 1;
        let mut names = names;
        let resolves_units = self.resolves_units;
        let is_heading = |names: &[String], row: &RowText| {
            row.numbers_columns() || continues(names, row) || (resolves_units && gives_units(names, row))
        };
        while let Some(row) = rows.get(end).filter(|row| is_heading(&names, row)) {
            if !row.numbers_columns() {
                names = merge_rows(&[&names, &row.cells]);
            }
            end += 1;
        }
        if resolves_units {
            name_units(&rows[..end], &mut names);
        }
        // Rows that lend their names to a merged heading are part of it.
        let is_title =
            |row: &&RowText| row.cells.iter().zip(&names).all(|(cell, name)| cell.is_empty() || cell != name);
        let titles = rows[..at].iter().filter(|row| row.filled() > 0 && !row.numbers_columns()).filter(is_title);
        self.titles = titles.map(|row| (row.line, row.cells.clone())).collect();
        for _ in 0..end {
            self.next_unchecked_row()?;
        }
        let places = find(&names, columns, rows[at].line, self.corrections.as_ref())?;
        Ok(Heading { names, places, line: rows[at].line, rows: end as u64 })
    }
}

type HeadingMatch = (usize, Vec<String>);

/// Guesses which row is the heading. It picks the first row that has more than half as many non-empty cells as the
/// fullest row. Returns `None` if `is_data` says that the chosen row is data.
fn guess_heading(rows: &[RowText], is_data: impl Fn(&[String]) -> bool) -> Option<HeadingMatch> {
    let widest = rows.iter().map(RowText::filled).max().unwrap_or_default();
    let at = rows.iter().position(|row| row.filled() * 2 > widest)?;
    (!is_data(&rows[at].cells)).then(|| (at, names_at(rows, at, MERGED_MAX)))
}

/// Finds the table's heading: the first row that names all required columns. A column's name may begin in the rows
/// above that row.
fn find_by_columns(
    rows: &[RowText],
    columns: &[Column<'_>],
    corrections: Option<&Corrections>,
) -> Result<HeadingMatch, TableError> {
    let widest = rows.iter().map(RowText::filled).max().unwrap_or_default();
    let mut best = (0, 0, 1);
    // A title such as "Phone numbers" can match too, so a sparse row gives way to a full one.
    let mut sparse = None;
    for at in 0..rows.len() {
        let height_max = if sparse.is_some() { 1 } else { MERGED_MAX.min(at + 1) };
        for height in 1..=height_max {
            let names = names_at(rows, at, height);
            let found = match_columns(&names, columns, corrections);
            let all = found.iter().filter(|places| !places.is_empty()).count();
            if all > 0 && columns.iter().zip(&found).all(|(column, places)| !column.due || !places.is_empty()) {
                let is_full = filled(&names) * 2 > widest;
                if corrections.is_none() || (is_full && (sparse.is_none() || rows[at].words() == rows[at].filled())) {
                    return Ok((at, names));
                }
                sparse.get_or_insert((at, names));
                break;
            }
            if all > best.0 {
                best = (all, at, height);
            }
        }
    }
    if let Some(found) = sparse {
        return Ok(found);
    }
    let (_, at, height) = best;
    // If no column matched, report the first row that looks like a heading.
    let at = if best.0 > 0 { at } else { guess_heading(rows, |_| false).map_or(0, |(at, ..)| at) };
    let names = names_at(rows, at, height);
    if let Some(corrections) = corrections {
        corrections.log_heading(&names, columns)?;
    }
    let found = columns.iter().zip(match_columns(&names, columns, corrections));
    let missing = found.filter(|(column, places)| column.due && places.is_empty()).map(|(column, _)| column);
    Err(TableError::Columns {
        line: rows[at].line,
        missing: missing.map(Column::wanted).collect::<Vec<_>>().join(", "),
        there: listed(&names),
    })
}

/// Formats names as a list for a message, shortening it if there are many.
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

/// Returns the column names of a heading that is `height` rows tall and ends at row `at`. Each column is named by its
/// bottom-most non-empty cell. Rows with a single value are treated as titles and ignored.
fn names_at(rows: &[RowText], at: usize, height: usize) -> Vec<String> {
    let above = rows[(at + 1).saturating_sub(height)..at].iter().filter(|row| row.filled() > 1);
    let cells: Vec<&Vec<String>> = above.chain([&rows[at]]).map(|row| &row.cells).collect();
    merge_rows(&cells)
}

fn merge_rows(rows: &[&Vec<String>]) -> Vec<String> {
    let width = rows.iter().map(|row| row.len()).max().unwrap_or_default();
    let name = |place: usize| rows.iter().rev().filter_map(|row| row.get(place)).find(|name| !name.is_empty());
    (0..width).map(|place| name(place).cloned().unwrap_or_default()).collect()
}

/// Returns whether `row` continues a multi-row header that has merged cells. This is the case if the row contains only
/// words, and each word is below an empty heading cell or the first column of a merged cell.
fn continues(names: &[String], row: &RowText) -> bool {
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

/// Returns whether `row` continues the heading with units, such as "votes" and "%". Its other cells may repeat the
/// headings above them, or divide merged ones.
fn gives_units(names: &[String], row: &RowText) -> bool {
    let is_new = |place: usize, cell: &String| names.get(place) != Some(cell);
    let keep = |(place, cell): (usize, &String)| {
        if is_new(place, cell) && !is_unit(cell) { cell.clone() } else { String::new() }
    };
    let others = RowText { line: row.line, cells: row.cells.iter().enumerate().map(keep).collect() };
    row.cells.iter().enumerate().any(|(place, cell)| is_new(place, cell) && is_unit(cell))
        && (others.filled() == 0 || continues(names, &others))
}

/// Replaces each name that is only a unit with the name above it, which a merged cell may have further left.
fn name_units(rows: &[RowText], names: &mut [String]) {
    let rows: Vec<&RowText> =
        rows.iter().rev().take(MERGED_MAX).filter(|row| row.filled() > 1 && !row.numbers_columns()).collect();
    let mut group = None;
    for (place, name) in names.iter_mut().enumerate() {
        let mut cells = rows.iter().filter_map(|row| row.cells.get(place));
        group = cells.find(|cell| !cell.is_empty() && !is_unit(cell)).or(group).filter(|_| is_unit(name));
        if let Some(group) = group {
            *name = if is_share(name) { format!("{group}, %") } else { group.clone() };
        }
    }
}

/// Returns the indexes of the `names` that could be each of `columns`.
fn match_columns(names: &[String], columns: &[Column<'_>], corrections: Option<&Corrections>) -> Vec<Vec<usize>> {
    match corrections {
        Some(corrections) => corrections.match_columns(names, columns),
        None => columns.iter().map(|column| places_of(names, column.names)).collect(),
    }
}

/// Returns the indices of the `names` that match one of `patterns`. If there is no exact match, it tries again,
/// ignoring case, punctuation and the difference between look-alike letters.
#[must_use]
pub fn places_of(names: &[String], patterns: &[&str]) -> Vec<usize> {
    let all = |spelled: fn(&str) -> String| -> Vec<usize> {
        // Normalise each text only once: a country's ballots have thousands of names.
        let patterns: Vec<String> = patterns.iter().map(|pattern| spelled(pattern)).collect();
        let fit = |name: &str| patterns.iter().any(|pattern| fits(pattern, name));
        let named = names.iter().enumerate().filter(|(_, name)| !name.is_empty() && fit(&spelled(name)));
        named.map(|(place, _)| place).collect()
    };
    let exact = all(plain);
    if exact.is_empty() { all(same_heading) } else { exact }
}

pub(super) fn find(
    names: &[String],
    columns: &[Column<'_>],
    line: u64,
    corrections: Option<&Corrections>,
) -> Result<Vec<Option<usize>>, TableError> {
    if let Some(corrections) = corrections.filter(|_| !columns.is_empty()) {
        corrections.log_heading(names, columns)?;
    }
    let place = |(column, found): (&Column<'_>, Vec<usize>)| match found[..] {
        [] => Ok(None),
        [place] => Ok(Some(place)),
        [first, second, ..] => {
            // Two columns may match different accepted names, such as a station's name and its address. The earlier
            // accepted name wins.
            let named = column.names.iter().map(|name| places_of(names, &[*name])).find(|places| !places.is_empty());
            match named.as_deref() {
                Some([place]) if corrections.is_none() => Ok(Some(*place)),
                _ => Err(TableError::Twice { line, first: first + 1, second: second + 1, name: column.wanted() }),
            }
        }
    };
    columns.iter().zip(match_columns(names, columns, corrections)).map(place).collect()
}

/// Returns whether `text` matches `pattern`, in which `*` matches zero or more characters. Matching never backtracks.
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
    fn asterisk_in_a_heading_pattern_matches_any_text() {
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
