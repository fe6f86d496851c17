//! Writes CSV in two dialects: one for opening in a spreadsheet, and one for programs.
//!
//! Excel takes the separator from the system locale, which gives `;` where the decimal mark is a comma. It only
//! recognises UTF-8 by the byte order mark. A `sep=;` first line would make it ignore the mark and garble all Cyrillic
//! text, so none is written.

use super::{Cell, Table, is_short, local_time, would_be_misread, yes_or_no};
use std::borrow::Cow;

/// The characters that start a formula, including their full-width East Asian forms.
pub(super) const BEGINNINGS: [char; 8] = ['=', '+', '-', '@', '＝', '＋', '－', '＠'];

pub(super) fn for_people(table: &Table) -> Vec<u8> {
    const END: &str = "\r\n";
    let columns = table.for_people();
    let mut file = String::from("\u{feff}");
    line(&mut file, columns.iter().map(|(_, column)| as_text(&column.title)), ';', END);
    for row in &table.rows {
        let cell = |cell: &Cell| match cell {
            Cell::Empty => String::new(),
            Cell::Text(text) | Cell::Code(_, text) => as_text(text),
            Cell::Number(number) if is_short(*number) => number.to_string(),
            Cell::Number(number) => format!("'{number}"),
            Cell::Share(share) => format!("{},{:02}%", share / 100, share % 100),
            Cell::Flag(holds) => yes_or_no(*holds, table.language).to_owned(),
            Cell::Time(ms) => local_time(*ms),
        };
        line(&mut file, columns.iter().filter_map(|(place, _)| row.get(*place)).map(cell), ';', END);
    }
    file.into_bytes()
}

pub(super) fn for_programs(table: &Table) -> Vec<u8> {
    let mut file = String::new();
    let columns = || table.columns.iter().enumerate().filter(|(_, column)| column.programs);
    line(&mut file, columns().map(|(_, column)| no_formula(&column.key).into_owned()), ',', "\n");
    let rows = table.rows.iter().enumerate().filter(|(index, _)| table.rows_for_people.binary_search(index).is_err());
    for (_, row) in rows {
        let cell = |cell: &Cell| match cell {
            Cell::Empty => String::new(),
            Cell::Text(text) | Cell::Code(text, _) => no_formula(text).into_owned(),
            Cell::Number(number) => number.to_string(),
            Cell::Share(share) => share.to_string(),
            Cell::Flag(holds) => u8::from(*holds).to_string(),
            Cell::Time(ms) => ms.to_string(),
        };
        line(&mut file, columns().filter_map(|(place, _)| row.get(place)).map(cell), ',', "\n");
    }
    file.into_bytes()
}

fn line(file: &mut String, cells: impl Iterator<Item = String>, separator: char, end: &str) {
    let from = file.len();
    for (place, cell) in cells.enumerate() {
        if place > 0 {
            file.push(separator);
        }
        if cell.contains([separator, '"', '\r', '\n']) {
            file.extend(["\"", &cell.replace('"', "\"\""), "\""]);
        } else {
            file.push_str(&cell);
        }
    }
    if file.len() == from {
        // An empty line would not be read as a row.
        file.push_str("\"\"");
    }
    file.push_str(end);
}

/// Escapes text that a spreadsheet would otherwise reinterpret.
fn as_text(text: &str) -> String {
    if would_be_misread(text) { format!("'{text}") } else { text.to_owned() }
}

/// Guards a cell against formula injection by prefixing an apostrophe.
///
/// A spreadsheet evaluates anything that starts like a formula when the file is opened, and a name or an act's number
/// could contain one.
#[must_use]
pub fn no_formula(cell: &str) -> Cow<'_, str> {
    let is_number = cell.strip_prefix(['+', '-']).is_some_and(|rest| rest.bytes().all(|byte| byte.is_ascii_digit()));
    let computed = cell.trim_start_matches(super::is_blank).starts_with(BEGINNINGS) && !is_number;
    if computed || cell.starts_with(['\'', '\t', '\r', '\n']) {
        Cow::Owned(format!("'{cell}"))
    } else {
        Cow::Borrowed(cell)
    }
}
