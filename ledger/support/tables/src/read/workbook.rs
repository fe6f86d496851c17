//! Workbooks: `.xlsx`, `.xlsb`, `.xls` and `.ods`. `calamine` reads the values, within limits that it lacks.
//!
//! A few kilobytes of an archive can unpack to gigabytes, and one cell can be repeated a billion times. So each file is
//! measured before `calamine` sees it. `calamine` does not report hidden rows either: `appearance` and `binary` do.

use super::appearance::{scan_ods, scan_shared_texts, scan_xlsx};
use super::binary::{measure_xlsb, scan_xls, scan_xlsb, scan_xlsb_texts};
use super::csv_rows::FileHead;
use super::dimensions::check_declared_cells;
use super::error::{Measure, TableError};
use super::grid::{Appearance, BOOK_CELLS_MAX, Grid, UNPACKED_BYTES_MAX, too_large};
use super::heading::listed;
use super::memory::{MemoryBudget, out_of_memory};
use calamine::{Data, Ods, Range, Reader as _, SheetType, SheetVisible, Xls, XlsError, XlsOptions, Xlsb, Xlsx};
use std::fmt::Display;
use std::io::{self, Cursor, Read};
use tamga_words::spelling::same;
use zip::ZipArchive;

/// The maximum size of a workbook file.
pub const BOOK_BYTES_MAX: u64 = 64 << 20;
/// The memory that the name and the position of one file in an archive take.
const PART_BYTES: u64 = 1 << 10;
/// The endings of the files that `calamine` reads when it opens an `.xlsx` file, apart from the shared texts.
const DESCRIPTIONS: [&str; 5] = ["_rels/.rels", "workbook.xml", "workbook.xml.rels", "styles.xml", "theme1.xml"];
/// The maximum number of sheets that are searched for the one that contains data.
const SHEETS_MAX: usize = 64;

pub(super) type Archive<'a> = ZipArchive<Cursor<&'a [u8]>>;

/// Returns whether a file starts like a ZIP archive or like the container of an `.xls` file.
pub(super) fn is_workbook(head: &[u8]) -> bool {
    head.starts_with(&[0xd0, 0xcf, 0x11, 0xe0]) || head.starts_with(b"PK\x03\x04")
}

/// Reads the rest of a file into memory, for formats that cannot be streamed.
pub(super) fn read_whole(head: FileHead<impl Read>) -> Result<Vec<u8>, TableError> {
    let FileHead { reader, mut bytes } = head;
    let rest = BOOK_BYTES_MAX + 1 - bytes.len() as u64;
    reader.take(rest).read_to_end(&mut bytes).map_err(|error| TableError::Read { line: 0, error })?;
    if bytes.len() as u64 > BOOK_BYTES_MAX {
        return Err(too_large(BOOK_BYTES_MAX >> 20, Measure::Size));
    }
    Ok(bytes)
}

pub(super) fn parse_error(why: impl Display) -> TableError {
    // Keep the message to one short line: it may quote much of a damaged file.
    let why = why.to_string().chars().take(120).map(|letter| if letter.is_control() { ' ' } else { letter }).collect();
    TableError::Book { why }
}

/// Reads the named sheet, or else the only visible sheet that has cells.
pub(super) fn read_workbook(mut bytes: Vec<u8>, sheet: Option<&str>) -> Result<Grid, TableError> {
    // The parsers index into the file by offsets that it states, so a damaged file can make them panic.
    let read = std::panic::catch_unwind(move || {
        let mut budget = MemoryBudget::default();
        budget.spend(bytes.len() as u64)?;
        if !bytes.starts_with(b"PK") {
            return read_xls(&bytes, sheet, budget);
        }
        align_timestamps(&mut bytes)?;
        let mut parts = ZipArchive::new(Cursor::new(&bytes[..])).map_err(parse_error)?;
        check_declared_cells(&mut parts, sheet)?;
        // Our archive and that of `calamine` each list the parts.
        budget.spend(PART_BYTES * parts.len() as u64)?;
        measure(&mut parts)?;
        if parts.index_for_name("content.xml").is_some() {
            read_ods(&bytes, &mut parts, sheet, budget)
        } else if parts.index_for_name("xl/workbook.bin").is_some() {
            read_xlsb(&bytes, &mut parts, sheet, budget)
        } else if parts.file_names().flatten().any(|name| name.ends_with(".rels")) {
            read_xlsx(&bytes, &mut parts, sheet, budget)
        } else {
            Err(TableError::Archive)
        }
    });
    read.unwrap_or_else(|_| Err(parse_error("the file is damaged")))
}

fn read_xlsx(
    bytes: &[u8],
    parts: &mut Archive<'_>,
    sheet: Option<&str>,
    mut budget: MemoryBudget,
) -> Result<Grid, TableError> {
    for number in 0..parts.len() {
        let part = parts.by_index(number).map_err(parse_error)?;
        let name = part.name().map_err(parse_error)?.to_lowercase();
        if name.ends_with("sharedstrings.xml") {
            budget.spend_on_texts(part)?;
        } else if DESCRIPTIONS.iter().any(|ending| name.ends_with(ending)) {
            budget.spend_on_description(part)?;
        }
    }
    let raised = scan_shared_texts(parts)?;
    let mut workbook = Xlsx::new(Cursor::new(bytes)).map_err(parse_error)?;
    read_only_filled_sheet(select_sheets(workbook.sheets_metadata(), sheet)?, |name| {
        let mut grid = Grid::new(scan_xlsx(parts, name, &raised)?, budget);
        let mut cells = workbook.worksheet_cells_reader(name).map_err(parse_error)?;
        let is_struck = |style: &calamine::Style| style.font.as_ref().is_some_and(|font| font.strikethrough);
        let struck: Vec<bool> = cells.styles().iter().map(is_struck).collect();
        while let Some((cell, style)) = cells.next_cell_with_style_id().map_err(parse_error)? {
            let (row, column) = cell.get_position();
            let value: Data = cell.get_value().clone().into();
            if struck.get(style) == Some(&true) && value != Data::Empty {
                grid.appearance.struck_rows.insert(row);
            }
            grid.push_value(row, column, &value)?;
        }
        Ok(grid)
    })
}

fn read_xlsb(
    bytes: &[u8],
    parts: &mut Archive<'_>,
    sheet: Option<&str>,
    mut budget: MemoryBudget,
) -> Result<Grid, TableError> {
    measure_xlsb(parts, &mut budget)?;
    if let Ok(part) = parts.by_name("xl/_rels/workbook.bin.rels") {
        budget.spend_on_description(part)?;
    }
    let raised = scan_xlsb_texts(parts)?;
    let mut workbook = Xlsb::new(Cursor::new(bytes)).map_err(parse_error)?;
    read_only_filled_sheet(select_sheets(workbook.sheets_metadata(), sheet)?, |name| {
        let mut grid = Grid::new(scan_xlsb(parts, name, &raised)?, budget);
        let mut cells = workbook.worksheet_cells_reader(name).map_err(parse_error)?;
        while let Some(cell) = cells.next_cell().map_err(parse_error)? {
            let (row, column) = cell.get_position();
            grid.push_value(row, column, &cell.get_value().clone().into())?;
        }
        Ok(grid)
    })
}

fn read_ods(
    bytes: &[u8],
    parts: &mut Archive<'_>,
    sheet: Option<&str>,
    mut budget: MemoryBudget,
) -> Result<Grid, TableError> {
    let mut appearances = scan_ods(parts.by_name("content.xml").map_err(parse_error)?, &mut budget)?;
    let mut workbook = Ods::new(Cursor::new(bytes)).map_err(parse_error)?;
    read_only_filled_sheet(select_sheets(workbook.sheets_metadata(), sheet)?, |name| {
        grid_from_range(
            &workbook.worksheet_range(name).map_err(parse_error)?,
            appearances.remove(name).unwrap_or_default(),
            budget,
        )
    })
}

fn read_xls(bytes: &[u8], sheet: Option<&str>, mut budget: MemoryBudget) -> Result<Grid, TableError> {
    // An encrypted .xlsx file is stored in the same kind of container.
    let encrypted: Vec<u8> = "EncryptedPackage".encode_utf16().flat_map(u16::to_le_bytes).collect();
    if bytes.windows(encrypted.len()).any(|part| part == encrypted) {
        return Err(TableError::Locked);
    }
    let mut appearances = scan_xls(bytes, &mut budget)?;
    let mut options = XlsOptions::default();
    // `calamine` allocates the empty cells between the filled ones too, and copies the sheet that is read.
    options.max_cells = (budget.remaining() / (2 * size_of::<Data>() as u64 + 8)) as usize;
    let mut workbook = Xls::new_with_options(Cursor::new(bytes), options).map_err(|error| match error {
        XlsError::Password => TableError::Locked,
        XlsError::CellLimitExceeded { .. } => out_of_memory(),
        other => parse_error(other),
    })?;
    let names = workbook.sheet_names();
    read_only_filled_sheet(select_sheets(workbook.sheets_metadata(), sheet)?, |name| {
        let appearance = names.iter().zip(&mut appearances).find(|(other, _)| *other == name);
        let appearance = appearance.map(|(_, appearance)| std::mem::take(appearance)).unwrap_or_default();
        grid_from_range(&workbook.worksheet_range(name).map_err(parse_error)?, appearance, budget)
    })
}

fn grid_from_range(cells: &Range<Data>, appearance: Appearance, budget: MemoryBudget) -> Result<Grid, TableError> {
    let (top, left) = cells.start().unwrap_or_default();
    // A formula without a value is not among the used cells.
    let mut uncomputed = appearance.uncomputed.clone().into_iter().peekable();
    let mut grid = Grid::new(appearance, budget);
    for (row, column, value) in cells.used_cells() {
        // The casts fit: the sheet was measured.
        let position = (top + row as u32, left + column as u32);
        while let Some((row, column)) = uncomputed.next_if(|formula| *formula < position) {
            grid.push_value(row, column, &Data::Empty)?;
        }
        uncomputed.next_if_eq(&position);
        grid.push_value(position.0, position.1, value)?;
    }
    uncomputed.try_for_each(|(row, column)| grid.push_value(row, column, &Data::Empty))?;
    Ok(grid)
}

/// Returns the sheet called `name`, even if it is hidden. If `name` is `None`, returns all visible sheets. Chart sheets
/// are skipped.
fn select_sheets(sheets: &[calamine::Sheet], name: Option<&str>) -> Result<Vec<String>, TableError> {
    let tables = || sheets.iter().filter(|sheet| sheet.typ == SheetType::WorkSheet);
    let names = |visible: bool| {
        let seen = tables().filter(move |sheet| !visible || sheet.visible == SheetVisible::Visible);
        seen.map(|sheet| sheet.name.clone()).collect::<Vec<_>>()
    };
    let Some(name) = name else { return Ok(names(true)) };
    let all = names(false);
    let exact = all.iter().find(|one| *one == name);
    let found = exact.or_else(|| all.iter().find(|one| same(one) == same(name)));
    found.map(|found| vec![found.clone()]).ok_or_else(|| {
        let names = listed(&names(true));
        TableError::NoSheet { name: name.to_owned(), names }
    })
}

/// Returns the workbook's only non-empty sheet. If there are several, it fails rather than concatenating them.
fn read_only_filled_sheet(
    names: Vec<String>,
    mut read: impl FnMut(&str) -> Result<Grid, TableError>,
) -> Result<Grid, TableError> {
    let mut found: Option<Grid> = None;
    if names.len() > SHEETS_MAX {
        return Err(TableError::Sheets { names: listed(&names) });
    }
    let mut filled = Vec::new();
    let mut cells = 0;
    for name in names {
        // One sheet cannot have this many, so the error is certain.
        if cells > BOOK_CELLS_MAX {
            break;
        }
        let grid = read(&name)?;
        cells += grid.cell_count();
        if !grid.is_empty() {
            filled.push(name);
            // A second sheet is an error, so its grid need not stay in memory.
            found = (filled.len() == 1).then_some(grid);
        }
    }
    if filled.len() > 1 { Err(TableError::Sheets { names: listed(&filled) }) } else { Ok(found.unwrap_or_default()) }
}

/// Copies each file's modification time from the ZIP archive's central directory to the file's own header.
///
/// Some report generators write different times in the two places. Spreadsheet programs tolerate the mismatch, but the
/// `zip` crate does not.
fn align_timestamps(bytes: &mut [u8]) -> Result<(), TableError> {
    // Offsets of the time and date in the two headers (APPNOTE 4.3.7 and 4.3.12).
    const LOCAL: u64 = 10;
    const CENTRAL: u64 = 12;
    let parts = ZipArchive::new(Cursor::new(&*bytes)).map_err(parse_error)?;
    let entries = (0..parts.len()).filter_map(|number| parts.by_index_data(number).ok());
    let offsets: Vec<(u64, u64)> = entries.map(|entry| (entry.header_start(), entry.central_header_start())).collect();
    let field = |start: u64| usize::try_from(start).ok().filter(|start| start.saturating_add(4) <= bytes.len());
    let fields = |(local, central): (u64, u64)| field(local.saturating_add(LOCAL)).zip(field(central + CENTRAL));
    for (local, central) in offsets.into_iter().filter_map(fields).collect::<Vec<_>>() {
        bytes.copy_within(central..central + 4, local);
    }
    Ok(())
}

/// Checks a workbook's ZIP archive by unpacking every file and discarding the output. Fails if the archive is too
/// large, is encrypted, or is really a word-processor document.
fn measure(parts: &mut Archive<'_>) -> Result<(), TableError> {
    // Check the declared size first because that is free. It may understate the real size, which is measured below.
    if parts.decompressed_size().is_some_and(|size| size > u128::from(UNPACKED_BYTES_MAX)) {
        return Err(too_large(UNPACKED_BYTES_MAX >> 20, Measure::Unpacked));
    }
    let mut kind = String::new();
    if let Ok(part) = parts.by_name("mimetype") {
        let _ = part.take(100).read_to_string(&mut kind);
    }
    if parts.index_for_name("word/document.xml").is_some() || kind.ends_with("opendocument.text") {
        return Err(TableError::NoTable);
    }
    let mut manifest = String::new();
    if let Ok(part) = parts.by_name("META-INF/manifest.xml") {
        let _ = part.take(1 << 20).read_to_string(&mut manifest);
    }
    if manifest.contains(":encryption-data") {
        return Err(TableError::Locked);
    }
    let mut remaining = UNPACKED_BYTES_MAX;
    for number in 0..parts.len() {
        let part = parts.by_index(number).map_err(parse_error)?;
        let size = io::copy(&mut part.take(remaining + 1), &mut io::sink()).map_err(parse_error)?;
        remaining =
            remaining.checked_sub(size).ok_or_else(|| too_large(UNPACKED_BYTES_MAX >> 20, Measure::Unpacked))?;
    }
    Ok(())
}
