//! Writes tables as one `.xlsx` file. The output is reproducible, because the file does not record when it was written.

use super::{Cell, Column, Table, WriteError, is_short, local_time, would_be_misread, yes_or_no};
use rust_xlsxwriter::{DocProperties, ExcelDateTime, Format, Workbook, Worksheet, XlsxError};
use tamga_platform::calendar::BISHKEK_OFFSET_MS;

/// The maximum number of rows in a sheet, excluding the heading.
pub const ROWS_MAX: usize = 1_048_575;
/// The maximum number of columns in a sheet.
pub const COLUMNS_MAX: usize = 16_384;
/// The maximum length of a cell in UTF-16 code units. Longer text is truncated and ends in `…`. CSV keeps all of it.
pub const CELL_MAX: usize = 32_767;

/// The maximum length of a sheet name.
const SHEET_NAME_MAX: usize = 31;
/// The minimum and maximum column width, in characters.
pub(super) const WIDTHS: std::ops::RangeInclusive<usize> = 8..=60;
/// The number of leading rows that determine a column's width.
pub(super) const ROWS_MEASURED: usize = 1_000;

/// Returns a workbook file with one sheet for each table.
///
/// # Errors
/// Returns a [`WriteError`] if a table is too large for a sheet or the workbook library fails.
pub fn workbook<'a>(tables: impl IntoIterator<Item = &'a Table>) -> Result<Vec<u8>, WriteError> {
    let mut workbook = Workbook::new();
    let since = ExcelDateTime::from_ymd(2025, 1, 1)?;
    workbook.set_properties(&DocProperties::new().set_creation_datetime(&since));
    let mut names: Vec<String> = Vec::new();
    for table in tables {
        if table.rows.len() > ROWS_MAX || table.columns.len() > COLUMNS_MAX {
            return Err(WriteError::TooLarge { rows: table.rows.len(), columns: table.columns.len() });
        }
        let name = sheet_name(&table.title, &names);
        let sheet = workbook.add_worksheet();
        sheet.set_name(&name)?;
        names.push(name);
        fill(sheet, table)?;
    }
    Ok(workbook.save_to_buffer()?)
}

/// Derives a sheet name from `title` that is valid in spreadsheets and differs from the names in `before`.
pub(super) fn sheet_name(title: &str, before: &[String]) -> String {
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

fn fill(sheet: &mut Worksheet, table: &Table) -> Result<(), XlsxError> {
    let heading = Format::new().set_bold().set_text_wrap();
    // With this format, anything that a user later types into the cell also stays text.
    let as_text = Format::new().set_num_format("@");
    let as_share = Format::new().set_num_format("0.00%");
    let as_time = Format::new().set_num_format("dd.mm.yyyy hh:mm:ss");
    let columns = table.for_people();
    for (column, (place, Column { title, .. })) in (0_u16..).zip(&columns) {
        sheet.write_string_with_format(0, column, truncate(title), &heading)?;
        // A heading may take two lines.
        let mut width = title.chars().count().div_ceil(2);
        for (row, cells) in (1_u32..).zip(&table.rows) {
            let length = match cells.get(*place).unwrap_or(&Cell::Empty) {
                Cell::Empty => continue,
                Cell::Text(text) | Cell::Code(_, text) => {
                    if would_be_misread(text) {
                        sheet.write_string_with_format(row, column, truncate(text), &as_text)?;
                    } else {
                        sheet.write_string(row, column, truncate(text))?;
                    }
                    text.chars().count()
                }
                Cell::Number(number) if is_short(*number) => {
                    // Below 2^53: nothing is lost.
                    sheet.write_number(row, column, *number as f64)?;
                    0
                }
                Cell::Number(number) => {
                    sheet.write_string_with_format(row, column, number.to_string(), &as_text)?;
                    20
                }
                Cell::Share(share) => {
                    sheet.write_number_with_format(row, column, f64::from(*share) / 10_000.0, &as_share)?;
                    0
                }
                Cell::Flag(holds) => {
                    sheet.write_string(row, column, yes_or_no(*holds, table.language))?;
                    0
                }
                Cell::Time(ms) => {
                    let seconds = i64::try_from(ms.saturating_add(BISHKEK_OFFSET_MS) / 1_000).unwrap_or(i64::MAX);
                    match ExcelDateTime::from_timestamp(seconds) {
                        Ok(time) => sheet.write_datetime_with_format(row, column, &time, &as_time)?,
                        Err(_) => sheet.write_string(row, column, local_time(*ms))?,
                    };
                    19
                }
            };
            if row as usize <= ROWS_MEASURED {
                width = width.max(length);
            }
        }
        sheet.set_column_width(column, (width + 2).clamp(*WIDTHS.start(), *WIDTHS.end()) as f64)?;
    }
    sheet.set_freeze_panes(1, 0)?;
    if let (Some(last), Ok(rows)) = (columns.len().checked_sub(1), u32::try_from(table.rows.len())) {
        sheet.autofilter(0, 0, rows, u16::try_from(last).unwrap_or(u16::MAX))?;
    }
    Ok(())
}

/// Truncates `text` to the length that a cell can hold.
pub(super) fn truncate(text: &str) -> String {
    let length = |text: &str| text.encode_utf16().count();
    if text.len() <= CELL_MAX || length(text) <= CELL_MAX {
        return text.to_owned();
    }
    let mut left = CELL_MAX - 1;
    let fits = |one: &char| left.checked_sub(one.len_utf16()).map(|rest| left = rest).is_some();
    text.chars().take_while(fits).chain(['…']).collect()
}
