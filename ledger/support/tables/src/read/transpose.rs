//! Tables with one column for each station, which is how the Kyrgyz commission publishes results.

use super::csv_rows::COLUMNS_MAX;
use super::error::{Defect, Measure, TableError};
use super::figure::Marks;
use super::grid::Grid;
use super::labels::{Noun, mentions_station};
use super::names::is_total;
use super::table::{Kind, Row, Table};
use std::io::Read;

/// The number of leading rows that are searched for the stations' names.
const ROWS_SEARCHED_MAX: usize = 50;

/// The location of the row that has the stations' names.
#[derive(Clone, Copy)]
struct StationRow {
    line: u64,
    /// The last column that holds row labels rather than figures.
    label_column: usize,
}

impl<R: Read> Table<R> {
    /// Swaps rows and columns if the table has a column for each station, and returns whether it did.
    ///
    /// Call this before reading any row. After a swap, the first row is the heading, and each row's line number is its
    /// original column number.
    ///
    /// # Errors
    /// [`TableError`] if the table cannot be read, is too large, or has a row that cannot be trusted.
    pub fn transpose_station_columns(&mut self) -> Result<bool, TableError> {
        let Some(stations) = self.find_station_row()? else { return Ok(false) };
        self.transpose(stations, "УИК").map(|()| true)
    }

    /// Like [`Self::transpose_station_columns`], where the user has said that `line` names the stations.
    ///
    /// # Errors
    /// Same as [`Self::transpose_station_columns`].
    pub fn transpose_from_row(&mut self, line: u64) -> Result<(), TableError> {
        // The labels end in the last column with letters, in the row where that is furthest to the left.
        let mut last_labels = Vec::new();
        self.peek_rows(|row| {
            let last = (0..row.width()).rfind(|place| row.text(*place).contains(char::is_alphabetic));
            last_labels.extend(last.filter(|_| row.line > line));
            row.line < line.saturating_add(ROWS_SEARCHED_MAX as u64)
        })?;
        self.transpose(StationRow { line, label_column: last_labels.into_iter().min().unwrap_or(0) }, "Station")
    }

    /// Swaps rows and columns. The stations are headed `heading` unless their own label names them.
    fn transpose(&mut self, stations: StationRow, heading: &str) -> Result<(), TableError> {
        let mut rows = Grid::default();
        let mut expected = None;
        let mut count = 0;
        while let Some(row) = self.next_unchecked_row()? {
            if row.line < stations.line || row.is_empty() {
                continue;
            }
            let line = row.line;
            let cells = row.width();
            let expected = *expected.get_or_insert(cells);
            let has_figures = (stations.label_column + 1..cells).any(|place| !row.text(place).is_empty());
            let wrong_width = (has_figures && cells != expected).then_some(Defect::Width { cells, expected });
            if let Some(defect) = row.defect().or(wrong_width) {
                return Err(TableError::Row { line, defect });
            }
            if row.too_long {
                return Err(TableError::TooLong { line });
            }
            if count == COLUMNS_MAX as u32 {
                return Err(TableError::TooLarge { max: COLUMNS_MAX as u64, what: Measure::Columns });
            }
            // A line's title is nearer to the figures than its number is.
            let label = (0..=stations.label_column).rev().map(|place| row.text(place)).find(|text| !text.is_empty());
            let label = label.filter(|label| count > 0 || mentions_station(label));
            let label = label.unwrap_or_else(|| if count == 0 { heading.into() } else { "".into() });
            rows.push(count, stations.label_column as u32, &label, Kind::Text)?;
            for place in stations.label_column + 1..cells {
                rows.push(count, place as u32, &row.text(place), row.kind(place))?;
            }
            count += 1;
        }
        self.replace_rows(rows.transpose()?);
        Ok(())
    }

    fn find_station_row(&mut self) -> Result<Option<StationRow>, TableError> {
        let mut found: Option<(StationRow, bool)> = None;
        let mut rows = 0;
        let mut titled = 0;
        let mut untitled = 0;
        let mut has_heading = false;
        self.peek_rows(|row| {
            rows += 1;
            match found {
                None => {
                    // Below a heading, a name followed by numbers is a protocol.
                    found = station_row(&row).filter(|(_, named)| *named || !has_heading);
                    has_heading |= (0..row.width()).filter(|place| !row.text(*place).is_empty()).count() > 2;
                }
                Some(_) if row.is_empty() => {}
                Some((stations, _)) => {
                    let label = row.text(stations.label_column);
                    let is_title = label.contains(char::is_alphabetic) && label.contains(char::is_whitespace)
                        || !label.contains(|letter: char| letter.is_ascii_digit());
                    let is_station = Marks::default().read_as(Noun::Station, &label).is_ok();
                    if is_title && !is_station { titled += 1 } else { untitled += 1 }
                }
            }
            rows < ROWS_SEARCHED_MAX
        })?;
        // Bare numbers in a heading are usually the codes of a form's lines, with stations down the first column.
        let is_certain =
            |(_, named): &(StationRow, bool)| if *named { titled + untitled > 1 } else { titled > untitled };
        Ok(found.filter(is_certain).map(|(stations, _)| stations))
    }
}

/// Returns the district and the number in a station's heading. Only a label such as `УИК № North/2` has a district.
fn read_station(text: &str) -> Option<(String, u64)> {
    let is_district = |(district, _): &(&str, &str)| district.contains('№') && mentions_station(district);
    let (district, code) = text.rsplit_once('/').filter(is_district).unwrap_or(("", text));
    Some((district.to_owned(), Marks::default().read_as(Noun::Station, code).ok()?))
}

/// Parses a heading row that has one station per column, or returns `None` for any other row. The returned `bool` says
/// whether the cells hold labels such as `УИК № 5` rather than bare station numbers.
fn station_row(row: &Row<'_>) -> Option<(StationRow, bool)> {
    let number = |place: usize| read_station(&row.text(place));
    let first = (1..row.width()).find(|place| number(*place).is_some() || is_total(&row.text(*place)))?;
    let numbers: Vec<(usize, (String, u64))> =
        (first..row.width()).filter_map(|place| Some((place, number(place)?))).collect();
    let filled = (first..row.width()).filter(|place| !row.text(*place).is_empty()).count();
    if numbers.len() * 2 < filled || numbers.is_sorted_by(|one, next| one.1 == next.1) {
        return None;
    }
    let named = numbers.iter().all(|(place, _)| mentions_station(&row.text(*place)));
    let label = row.text(first - 1);
    // Codes of lines start at 1 or 2, as in `УИК;1;2;3`.
    let numbered = mentions_station(&label)
        && !label.contains(|letter: char| letter.is_ascii_digit())
        && numbers.iter().all(|(_, (_, number))| *number > 2);
    (named || numbered).then_some((StationRow { line: row.line, label_column: first - 1 }, named))
}
