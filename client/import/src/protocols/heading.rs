//! Locates a table's heading, and diagnoses the root cause when a mapping does not fit it.

use super::check::CheckError;
use super::columns::{Columns, list_single_roles};
use super::mapping::Mapping;
use crate::table::{Role, TableInput};
use std::io::Read;
use tamga_ledger::kinds::Form;
use tamga_tables::read::{Column, Marks, NotWhole, ROW_BYTES_MAX, Row, Table, TableError};
use tamga_words::spelling::plain;

/// The number of extra rows to search for column names if the row that the mapping specifies does not contain them.
const ROWS_MORE: usize = 20;

/// The root cause of a mismatch between a table and a mapping. Most messages suggest the setting that fixes it.
#[derive(Debug, thiserror::Error, tamga_message::ToMessage)]
#[error_code("mapping_mismatch")]
pub(super) enum MappingMismatch {
    #[error("the table ends inside its header")]
    Ends,
    #[error("the table has no protocols below its heading")]
    NoProtocols,
    #[error(
        "line {line}: the header is longer than {max} bytes or has more than 4096 columns: is the separator right?"
    )]
    TooLong { line: u64, max: usize },
    #[error("line {line}: the header is not {encoding}")]
    Encoding { line: u64, encoding: &'static str },
    #[error("line {line} contains only numbers; if it is a protocol, set header_rows = 0")]
    NoHeading { line: u64 },
    #[error(
        "with separator \"{said}\" the rows have {said_cells} cells, with \"{other}\" they have {cells}: write separator = \"{right}\""
    )]
    Separator { said: String, said_cells: usize, other: String, cells: usize, right: String },
    #[error("the table has none of the columns that the mapping names; line {line} is {there}")]
    OtherTable { line: u64, there: String },
    #[error("the column names are in line {line}: set header_rows = {rows}")]
    Lower { line: u64, rows: usize },
    #[error(
        "line {line}, column {column}: {text} may be {small} or {large}: write decimal = \"{mark}\" or thousands = \"{same}\" under [file]"
    )]
    Mark { line: u64, column: String, text: String, small: u64, large: u64, mark: char, same: char },
}

impl From<MappingMismatch> for CheckError {
    fn from(mismatch: MappingMismatch) -> Self {
        Self::Table(mismatch.to_string())
    }
}

/// A row near the top of the table, which may be part of its header.
struct LeadingRow {
    line: u64,
    cells: Vec<String>,
    fault: Option<String>,
}

impl LeadingRow {
    fn from_row(row: &Row<'_>) -> Self {
        let line = row.line;
        let fault = match row.too_long {
            true => Some(MappingMismatch::TooLong { line, max: ROW_BYTES_MAX }),
            false => row.undecodable().map(|_| MappingMismatch::Encoding { line, encoding: row.encoding().name() }),
        };
        let fault = fault.map(|fault| fault.to_string());
        Self { line, cells: (0..row.width()).map(|index| plain(&row.text(index))).collect(), fault }
    }
}

/// Consumes the heading rows. Returns the columns of the mapping, with the user's corrections.
pub(super) fn read<R: Read>(
    table: &mut Table<R>,
    input: &TableInput,
    form: &Form,
    given: &Mapping,
) -> Result<Columns, CheckError> {
    input.offer_roles(&[list_single_roles(form), vec![Role::Votes]].concat())?;
    let mapping = &given.without_corrected(input);
    table.transpose_station_columns()?;
    // Neither `header_rows` nor `names_row` exceeds `HEADER_ROWS_MAX`.
    let header_rows = mapping.header_rows.map(|rows| rows as usize);
    let mut above = Vec::new();
    table.peek_rows(|row| {
        above.push(LeadingRow::from_row(&row));
        above.len() < header_rows.unwrap_or(1) + ROWS_MORE
    })?;
    if above.len() < header_rows.unwrap_or(1).max(1) {
        return Err(MappingMismatch::Ends.into());
    }
    let names = match header_rows {
        Some(0) => vec![String::new(); above[0].cells.len()],
        Some(rows) => {
            if let Some(fault) = above.iter().take(rows).find_map(|row| row.fault.clone()) {
                return Err(CheckError::Table(fault));
            }
            let names = &above[mapping.names_row as usize - 1];
            if mapping.named_columns().is_empty() && is_protocol(&names.cells, mapping) {
                return Err(MappingMismatch::NoHeading { line: names.line }.into());
            }
            names.cells.clone()
        }
        None => find(table, mapping, &above)?,
    };
    let columns = Columns::resolve(given, form, names, input).map_err(|error| {
        let cause = matches!(error, CheckError::Columns(_)).then(|| diagnose(table, mapping, &above)).flatten();
        cause.inspect(|_| input.log.lock().question = None).map_or(error, CheckError::from)
    })?;
    for _ in 0..header_rows.unwrap_or_default() {
        table.next_unchecked_row()?;
    }
    Ok(columns)
}

/// Detects and consumes the table's header rows, and returns the column names. Used when the column mapping does not
/// say how many header rows there are.
fn find<R: Read>(table: &mut Table<R>, mapping: &Mapping, above: &[LeadingRow]) -> Result<Vec<String>, CheckError> {
    if let Some(fault) = &above[0].fault {
        return Err(CheckError::Table(fault.clone()));
    }
    let names: Vec<[&str; 1]> = mapping.named_columns().iter().map(|name| [*name]).collect();
    let wanted: Vec<Column<'_>> = names.iter().map(|name| Column::due("", name)).collect();
    match table.heading_unless(&wanted, |cells| is_protocol(cells, mapping)) {
        Ok(heading) if heading.rows > 0 => Ok(heading.names),
        Ok(_) => Ok(vec![String::new(); above[0].cells.len()]),
        // Fall back to the closest row, which gives the clearest error about missing columns.
        Err(TableError::Columns { line, .. } | TableError::Twice { line, .. }) => {
            Ok(above.iter().find(|row| row.line == line).unwrap_or(&above[0]).cells.clone())
        }
        Err(error) => Err(error.into()),
    }
}

/// Looks for a single root cause that explains why the mapping's columns were not found in the table.
fn diagnose<R: Read>(table: &Table<R>, mapping: &Mapping, above: &[LeadingRow]) -> Option<MappingMismatch> {
    if let Some(better) = table.better_separator() {
        let name =
            |separator: u8| if separator == b'\t' { "tab".to_owned() } else { char::from(separator).to_string() };
        let said = name(mapping.format.separator?);
        let other = name(better.separator);
        let said_cells = better.said_cells;
        let cells = better.cells;
        let right = other.clone();
        return Some(MappingMismatch::Separator { said, said_cells, other, cells, right });
    }
    let named = mapping.named_columns().len() as u64;
    let faults = |row: &LeadingRow| mapping.find_figures(&row.cells).err().unwrap_or(0);
    if named > 1 && above.iter().all(|row| faults(row) >= named) {
        let first = above.iter().find(|row| row.cells.iter().any(|cell| !cell.is_empty()))?;
        let cells = first.cells.iter().take(5).map(|cell| cell.chars().take(40).collect::<String>());
        return Some(MappingMismatch::OtherTable { line: first.line, there: cells.collect::<Vec<_>>().join(" | ") });
    }
    let header_rows = mapping.header_rows.filter(|_| named > 0);
    let (at, row) = above.iter().enumerate().find(|(_, row)| header_rows.is_some() && faults(row) == 0)?;
    Some(MappingMismatch::Lower { line: row.line, rows: at + 1 })
}

/// Whether a row has numbers, and no words, in the columns where the mapping expects figures.
fn is_protocol(cells: &[String], mapping: &Mapping) -> bool {
    let Ok(columns) = mapping.find_figures(&vec![String::new(); cells.len()]) else { return false };
    let read: Vec<_> = columns.into_iter().map(|index| Marks::default().read(&cells[index])).collect();
    let whole: Vec<u64> = read.iter().flatten().copied().collect();
    // Consecutive numbers (1, 2, 3) are probably line codes used as headings.
    let counts = whole.len() > 2 && whole.windows(2).all(|pair| pair[0] + 1 == pair[1]);
    !whole.is_empty() && !counts && !read.contains(&Err(NotWhole::Other))
}
