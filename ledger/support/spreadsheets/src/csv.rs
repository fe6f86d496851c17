//! Writes CSV for opening in a spreadsheet, or for programs.
//!
//! Excel takes the separator from the system locale, which gives `;` where the decimal mark is a comma. It only
//! recognises UTF-8 by the byte order mark. A `sep=;` first line would make it ignore the mark and garble all Cyrillic
//! text, so none is written.

use super::{Cell, Column, Form, Table, is_short, local_time, would_be_misread, yes_or_no};
use std::borrow::Cow;
use std::convert::Infallible;
use tamga_words::Language;

/// The characters that start a formula, including their full-width East Asian forms.
pub(super) const BEGINNINGS: [char; 8] = ['=', '+', '-', '@', '＝', '＋', '－', '＠'];

/// Returns a file with the rows of `table`, followed by those of `more`.
pub(super) fn write(table: &Table, form: Form, more: impl Iterator<Item = Vec<Cell>>) -> Vec<u8> {
    let mut file = Vec::new();
    let Ok(()) = write_lines(table, form, more, |line| {
        file.extend_from_slice(line);
        Ok::<(), Infallible>(())
    });
    file
}

/// Passes each line of that file to `put`, until it fails.
pub(super) fn write_lines<E>(
    table: &Table,
    form: Form,
    more: impl Iterator<Item = Vec<Cell>>,
    mut put: impl FnMut(&[u8]) -> Result<(), E>,
) -> Result<(), E> {
    let is_plain = form == Form::Plain;
    let (start, end) = if is_plain { ("", "\n") } else { ("\u{feff}", "\r\n") };
    let separator = if form == Form::Csv { b';' } else { b',' };
    let columns = if is_plain {
        table.columns.iter().enumerate().filter(|(_, column)| column.programs).collect()
    } else {
        table.for_people()
    };
    let mut columns: Vec<_> = columns.into_iter().map(|(place, _)| (place, LastCell::default())).collect();
    let encode = |out: &mut String, cell: &Cell| {
        let text = match form {
            Form::Plain => format_for_programs(cell),
            Form::EnglishCsv => format_in_english(cell, table.language),
            _ => format_for_people(cell, table.language),
        };
        if text.bytes().any(|byte| byte == separator || matches!(byte, b'"' | b'\r' | b'\n')) {
            out.extend(["\"", &text.replace('"', "\"\""), "\""]);
        } else {
            out.push_str(&text);
        }
    };
    let heading = |column: &Column| Cell::Code(column.key.to_string(), column.title.clone());
    let heading: Vec<Cell> = table.columns.iter().map(heading).collect();
    let is_shown = |index: &usize| !is_plain || table.rows_for_people.binary_search(index).is_err();
    let rows = table.rows.iter().enumerate().filter(|(index, _)| is_shown(index)).map(|(_, row)| row.clone());
    let mut line = start.as_bytes().to_vec();
    for mut row in std::iter::once(heading).chain(rows).chain(more) {
        let from = line.len();
        for (index, (place, last)) in columns.iter_mut().enumerate() {
            if index > 0 {
                line.push(separator);
            }
            line.extend_from_slice(last.encode(&mut row, *place, encode).as_bytes());
        }
        if line.len() == from {
            // An empty line would not be read as a row.
            line.extend_from_slice(b"\"\"");
        }
        line.extend_from_slice(end.as_bytes());
        put(&line)?;
        line.clear();
    }
    Ok(())
}

/// The last cell of a column, as it was encoded. Most cells of a long table repeat the one above them.
#[derive(Default)]
struct LastCell {
    cell: Option<Cell>,
    encoded: String,
}

impl LastCell {
    /// Takes the cell at `place` out of `row`, and returns its encoding.
    fn encode(&mut self, row: &mut [Cell], place: usize, encode: impl FnOnce(&mut String, &Cell)) -> &str {
        let cell = row.get_mut(place).map_or(Cell::Empty, |cell| std::mem::replace(cell, Cell::Empty));
        if self.cell.as_ref() != Some(&cell) {
            self.encoded.clear();
            encode(&mut self.encoded, &cell);
            self.cell = Some(cell);
        }
        &self.encoded
    }
}

fn format_for_people(cell: &Cell, language: Language) -> Cow<'_, str> {
    match cell {
        Cell::Empty => "".into(),
        Cell::Text(text) | Cell::Code(_, text) if would_be_misread(text) => format!("'{text}").into(),
        Cell::Text(text) | Cell::Code(_, text) => text.into(),
        Cell::Number(number) if is_short(*number) => number.to_string().into(),
        Cell::Number(number) => format!("'{number}").into(),
        Cell::Share(share) => format!("{},{:02}%", share / 100, share % 100).into(),
        Cell::Flag(holds) => yes_or_no(*holds, language).into(),
        Cell::Time(ms) => local_time(*ms).into(),
    }
}

/// Formats a cell of [`Form::EnglishCsv`]. Russian or Kyrgyz Windows ignores this dialect's quotes, and starts a cell
/// after each `;` and line break. So a formula is guarded there too.
fn format_in_english(cell: &Cell, language: Language) -> Cow<'_, str> {
    const BREAKS: [char; 3] = [';', '\r', '\n'];
    if let Cell::Share(share) = cell {
        return format!("{}.{:02}%", share / 100, share % 100).into();
    }
    let text = format_for_people(cell, language);
    if !text.contains(BREAKS) {
        return text;
    }
    let is_formula = |part: &str| part.trim_start_matches(|c| c == '"' || super::is_blank(c)).starts_with(BEGINNINGS);
    let parts = text.split_inclusive(BREAKS).enumerate();
    parts
        .flat_map(|(index, part)| [if index > 0 && is_formula(part) { "'" } else { "" }, part])
        .collect::<String>()
        .into()
}

fn format_for_programs(cell: &Cell) -> Cow<'_, str> {
    match cell {
        Cell::Empty => "".into(),
        Cell::Text(text) | Cell::Code(text, _) => no_formula(text),
        Cell::Number(number) => number.to_string().into(),
        Cell::Share(share) => share.to_string().into(),
        Cell::Flag(holds) => u8::from(*holds).to_string().into(),
        Cell::Time(ms) => ms.to_string().into(),
    }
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
