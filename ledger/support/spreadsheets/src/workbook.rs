//! Writes tables as one `.xlsx` file. The output is reproducible, because the file does not record when it was written.
//!
//! The rows of a large sheet pass through an unnamed file in the system's temporary folder, so a national table takes
//! little more memory than its compressed form and its distinct texts. Each text is stored once, which is faster than
//! escaping and compressing the same names and digests in every row.

use super::{Cell, Table, WriteError, is_short, local_time, would_be_misread, yes_or_no};
use rust_xlsxwriter::{DocProperties, ExcelDateTime, Format, Workbook, Worksheet, XlsxError};
use std::borrow::Cow;
use std::io;
use std::panic::{AssertUnwindSafe, catch_unwind};
use tamga_platform::calendar::BISHKEK_OFFSET_MS;
use tamga_words::Language;

/// The maximum number of rows in a sheet, excluding the heading.
pub const ROWS_MAX: usize = 1_048_575;
/// The maximum number of columns in a sheet.
pub const COLUMNS_MAX: usize = 16_384;
/// The maximum length of a cell in UTF-16 code units. Longer text is truncated and ends in `…`. CSV keeps all of it.
pub const CELL_MAX: usize = 32_767;

/// The maximum length of a sheet name.
const SHEET_NAME_MAX: usize = 31;
/// The minimum and maximum column width, in characters.
const WIDTHS: std::ops::RangeInclusive<usize> = 8..=60;
/// The number of leading rows that determine a column's width. A sheet that has no more is built in memory.
const ROWS_MEASURED: usize = 1_000;
/// Higher levels take several times as long, and a mirror writes its large workbooks with every update.
const COMPRESSION_LEVEL: u8 = 2;

/// Returns a workbook file with one sheet for each table.
///
/// # Errors
/// Returns a [`WriteError`] if a table is too large for a sheet or the workbook library fails.
pub fn workbook<'a>(tables: impl IntoIterator<Item = &'a Table>) -> Result<Vec<u8>, WriteError> {
    let mut writer = WorkbookWriter::default();
    tables.into_iter().try_for_each(|table| writer.add_sheet(table, &mut std::iter::empty()))?;
    writer.finish()
}

/// Like [`workbook`], but each table is followed by further rows, which are read on demand.
///
/// # Errors
/// Returns the same errors as [`workbook`].
pub fn stream_workbook(sheets: Vec<(Table, impl Iterator<Item = Vec<Cell>>)>) -> Result<Vec<u8>, WriteError> {
    let mut writer = WorkbookWriter::default();
    sheets.into_iter().try_for_each(|(table, mut rows)| writer.add_sheet(&table, &mut rows))?;
    writer.finish()
}

/// Returns whether this is a workbook that this crate wrote, and that no other program has saved since.
///
/// Our workbooks all state one time of modification, which any other program replaces with the current time.
#[must_use]
pub fn is_own_workbook(bytes: &[u8]) -> bool {
    use std::io::Read as _;
    let read_properties = || {
        let mut archive = zip::ZipArchive::new(io::Cursor::new(bytes)).ok()?;
        io::read_to_string(archive.by_name("docProps/core.xml").ok()?.take(4_096)).ok()
    };
    bytes.starts_with(b"PK")
        && read_properties().is_some_and(|text| text.contains(">2025-01-01T00:00:00Z</dcterms:modified>"))
}

#[derive(Default)]
struct WorkbookWriter {
    workbook: Workbook,
    sheet_names: Vec<String>,
}

impl WorkbookWriter {
    fn add_sheet(&mut self, table: &Table, more: &mut dyn Iterator<Item = Vec<Cell>>) -> Result<(), WriteError> {
        let mut rows = table.rows.iter().map(|row| Cow::Borrowed(&row[..])).chain(more.map(Cow::Owned)).fuse();
        let columns = table.columns.len();
        if table.rows.len() > ROWS_MAX || columns > COLUMNS_MAX {
            return Err(WriteError::TooLarge { rows: rows.count(), columns });
        }
        let first: Vec<_> = rows.by_ref().take(ROWS_MEASURED + 1).collect();
        let on_disk = (first.len() > ROWS_MEASURED).then(|| self.workbook.new_worksheet_with_low_memory());
        // Without a usable temporary folder, a large sheet is built in memory too.
        let mut sheet = on_disk.and_then(Result::ok).unwrap_or_default();
        let name = sheet_name(&table.title, &self.sheet_names);
        sheet.set_name(&name)?;
        self.sheet_names.push(name);
        let mut fitting = first.into_iter().chain(&mut rows).take(ROWS_MAX);
        catch_write_failure(|| fill(&mut sheet, table, &mut fitting))?;
        if let rest @ 1.. = rows.count() {
            return Err(WriteError::TooLarge { rows: ROWS_MAX + rest, columns });
        }
        self.workbook.push_worksheet(sheet);
        Ok(())
    }

    fn finish(mut self) -> Result<Vec<u8>, WriteError> {
        let since = ExcelDateTime::from_ymd(2025, 1, 1)?;
        self.workbook.set_properties(&DocProperties::new().set_creation_datetime(&since));
        self.workbook.set_zip_compression_level(COMPRESSION_LEVEL);
        Ok(catch_write_failure(|| self.workbook.save_to_buffer())?)
    }
}

/// Runs a step of the library, which panics if it cannot write its temporary file. A full disk must not stop a node.
fn catch_write_failure<T>(step: impl FnOnce() -> Result<T, XlsxError>) -> Result<T, XlsxError> {
    catch_unwind(AssertUnwindSafe(step))
        .unwrap_or_else(|_| Err(XlsxError::TempFileError(std::env::temp_dir(), io::ErrorKind::WriteZero.into())))
}

/// Derives a sheet name from `title` that is valid in spreadsheets and differs from the names in `before`.
fn sheet_name(title: &str, before: &[String]) -> String {
    let allowed = |one: char| if one.is_control() || "[]:*?/\\'".contains(one) { ' ' } else { one };
    let words: String = title.chars().map(allowed).collect();
    let cut = |most: usize| {
        let mut length = 0;
        let fits = |one: &char| {
            length += one.len_utf16();
            length <= most
        };
        words.trim().chars().take_while(fits).collect::<String>().trim().to_owned()
    };
    let taken = |name: &str| name.is_empty() || before.iter().any(|one| one.to_lowercase() == name.to_lowercase());
    let first = cut(SHEET_NAME_MAX);
    if !taken(&first) {
        return first;
    }
    let numbered = |number: usize| format!("{} {number}", cut(SHEET_NAME_MAX - 6)).trim().to_owned();
    (before.len() + 1..).map(numbered).find(|name| !taken(name)).unwrap_or_default()
}

/// Writes the heading and the rows. They go strictly from top to bottom, because a large sheet keeps only one row.
fn fill(
    sheet: &mut Worksheet,
    table: &Table,
    rows: &mut dyn Iterator<Item = Cow<'_, [Cell]>>,
) -> Result<(), XlsxError> {
    let heading = Format::new().set_bold().set_text_wrap();
    let formats = CellFormats::new(table.language);
    let columns = table.for_people();
    let mut widths = Vec::new();
    for (number, (_, column)) in (0..).zip(&columns) {
        sheet.write_string_with_format(0, number, truncate(&column.title), &heading)?;
        // A heading may take two lines.
        widths.push(column.title.chars().count().div_ceil(2));
    }
    let mut row = 0;
    for cells in rows {
        row += 1;
        for (number, ((place, _), width)) in (0..).zip(columns.iter().zip(&mut widths)) {
            let cell = cells.get(*place).unwrap_or(&Cell::Empty);
            formats.write(sheet, row, number, cell)?;
            if row as usize <= ROWS_MEASURED {
                *width = measure(cell).max(*width);
            }
        }
    }
    for (number, width) in (0..).zip(widths) {
        sheet.set_column_width(number, (width + 2).clamp(*WIDTHS.start(), *WIDTHS.end()) as f64)?;
    }
    sheet.set_freeze_panes(1, 0)?;
    if let Some(last) = columns.len().checked_sub(1) {
        sheet.autofilter(0, 0, row, u16::try_from(last).unwrap_or(u16::MAX))?;
    }
    Ok(())
}

/// Returns the number of characters that a cell needs, or 0 if any column is wide enough.
fn measure(cell: &Cell) -> usize {
    match cell {
        Cell::Text(text) | Cell::Code(_, text) => text.chars().count(),
        Cell::Number(number) if !is_short(*number) => 20,
        Cell::Time(_) => 19,
        _ => 0,
    }
}

struct CellFormats {
    /// With this format, anything that a user later types into the cell also stays text.
    text: Format,
    share: Format,
    time: Format,
    language: Language,
}

impl CellFormats {
    fn new(language: Language) -> Self {
        let format = |code: &str| Format::new().set_num_format(code);
        Self { text: format("@"), share: format("0.00%"), time: format("dd.mm.yyyy hh:mm:ss"), language }
    }

    fn write(&self, sheet: &mut Worksheet, row: u32, column: u16, cell: &Cell) -> Result<(), XlsxError> {
        match cell {
            Cell::Empty => return Ok(()),
            Cell::Text(text) | Cell::Code(_, text) if would_be_misread(text) => {
                sheet.write_string_with_format(row, column, truncate(text), &self.text)
            }
            Cell::Text(text) | Cell::Code(_, text) => sheet.write_string(row, column, truncate(text)),
            // Below 2^53: nothing is lost.
            Cell::Number(number) if is_short(*number) => sheet.write_number(row, column, *number as f64),
            Cell::Number(number) => sheet.write_string_with_format(row, column, number.to_string(), &self.text),
            Cell::Share(share) => {
                sheet.write_number_with_format(row, column, f64::from(*share) / 10_000.0, &self.share)
            }
            Cell::Flag(holds) => sheet.write_string(row, column, yes_or_no(*holds, self.language)),
            Cell::Time(ms) => {
                let seconds = i64::try_from(ms.saturating_add(BISHKEK_OFFSET_MS) / 1_000).unwrap_or(i64::MAX);
                match ExcelDateTime::from_timestamp(seconds) {
                    Ok(time) => sheet.write_datetime_with_format(row, column, &time, &self.time),
                    Err(_) => sheet.write_string(row, column, local_time(*ms)),
                }
            }
        }
        .map(drop)
    }
}

/// Truncates `text` to the length that a cell can hold.
fn truncate(text: &str) -> String {
    let length = |text: &str| text.encode_utf16().count();
    if text.len() <= CELL_MAX || length(text) <= CELL_MAX {
        return text.to_owned();
    }
    let mut left = CELL_MAX - 1;
    let fits = |one: &char| left.checked_sub(one.len_utf16()).map(|rest| left = rest).is_some();
    text.chars().take_while(fits).chain(['…']).collect()
}
