//! Finds hidden, struck-through and raised parts in Excel's binary formats, and bounds what the files expand to.
//!
//! Record names and numbers are those of Microsoft's specifications, MS-XLS and MS-XLSB.

use super::appearance::{SHEET_ROWS_MAX, find_part, related_part};
use super::error::{Measure, TableError};
use super::grid::{Appearance, BOOK_CELLS_MAX, too_large};
use super::memory::{MemoryBudget, STRING_BYTES, check_text};
use super::raised::{RaisedDigits, RaisedTexts};
use super::workbook::{Archive, BOOK_BYTES_MAX, parse_error};
use std::io::{BufReader, Cursor, Read};

/// The `fStrikeOut` (strikethrough) bit of a font, in both `.xls` and `.xlsb` files.
const STRIKE_OUT: usize = 0x08;
/// The memory that a byte of a formula can take once `calamine` has turned it into text.
const FORMULA_BYTE_COST: u64 = 32;

/// Reads a little-endian integer. Bytes beyond the record count as zero.
fn integer(data: &[u8], offset: usize, bytes: usize) -> usize {
    data.iter().skip(offset).take(bytes).rev().fold(0, |value, byte| value << 8 | usize::from(*byte))
}

/// Reads a `ColInfo` or `BrtColInfo` record from a binary workbook. Both record types contain the first and last index
/// of a range of columns, followed by their width, format and flags.
fn scan_columns(data: &[u8], field_bytes: usize, appearance: &mut Appearance) {
    let field = |index: usize| integer(data, index * field_bytes, field_bytes) as u64;
    // The lowest flag is `fHidden`.
    if field(4) & 1 != 0 || field(2) == 0 {
        appearance.hide_columns(field(0)..field(1) + 1);
    }
}

mod xls {
    pub(super) const FORMULA: usize = 0x0006;
    pub(super) const EOF: usize = 0x000a;
    pub(super) const FILE_PASS: usize = 0x002f;
    pub(super) const FONT: usize = 0x0031;
    pub(super) const CONTINUE: usize = 0x003c;
    pub(super) const COL_INFO: usize = 0x007d;
    pub(super) const BOUND_SHEET: usize = 0x0085;
    pub(super) const XF: usize = 0x00e0;
    pub(super) const SST: usize = 0x00fc;
    pub(super) const LABEL_SST: usize = 0x00fd;
    pub(super) const ROW: usize = 0x0208;
    pub(super) const BOF: usize = 0x0809;
    /// The `.xls` record types `Array` and `ShrFmla`, which hold formulas that several cells share.
    pub(super) const SHARED_FORMULAS: [usize; 2] = [0x0221, 0x04bc];
    /// The `.xls` record types that hold a cell's value and start with its row, column and format.
    pub(super) const CELLS: [usize; 8] = [FORMULA, 0x00bd, 0x00d6, LABEL_SST, 0x0203, 0x0204, 0x0205, 0x027e];
}

/// Iterates over the type and data of each record of an `.xls` stream.
fn xls_records(mut stream: &[u8]) -> impl Iterator<Item = (usize, &[u8])> {
    std::iter::from_fn(move || {
        let (header, rest) = stream.split_at_checked(4)?;
        let (data, rest) = rest.split_at_checked(integer(header, 2, 2))?;
        stream = rest;
        Some((integer(header, 0, 2), data))
    })
}

/// Scans each sheet of an `.xls` file for formatting such as hidden rows and struck-through values. The results are in
/// the workbook's sheet order.
pub(super) fn scan_xls(file: &[u8], budget: &mut MemoryBudget) -> Result<Vec<Appearance>, TableError> {
    // What a record, a byte of cells and a character of a shared text can take in memory once `calamine` has read them.
    const RECORD_COST: u64 = 16;
    const CELL_BYTE_COST: u64 = 7;
    const CHARACTER_COST: u64 = 6;
    let mut container = cfb::CompoundFile::open(Cursor::new(file)).map_err(|_| TableError::OldBook)?;
    let name = ["Workbook", "Book"].into_iter().find(|name| container.is_stream(name)).ok_or(TableError::NoTable)?;
    let mut stream = Vec::new();
    container
        .open_stream(name)
        .map_err(parse_error)?
        .take(BOOK_BYTES_MAX)
        .read_to_end(&mut stream)
        .map_err(parse_error)?;
    let mut struck_fonts = Vec::new();
    let mut struck_formats = Vec::new();
    let mut raised_fonts = Vec::new();
    let mut raised = RaisedTexts::new();
    let mut starts = Vec::new();
    let mut lengths = Vec::new();
    let mut records = xls_records(&stream).take_while(|(kind, _)| *kind != xls::EOF).peekable();
    while let Some((kind, data)) = records.next() {
        match kind {
            xls::FILE_PASS => return Err(TableError::Locked),
            xls::FONT => {
                // There is no font number 4.
                if struck_fonts.len() == 4 {
                    struck_fonts.push(false);
                    raised_fonts.push(false);
                }
                // `sss`: superscript or subscript.
                raised_fonts.push(integer(data, 8, 2) != 0);
                struck_fonts.push(integer(data, 2, 2) & STRIKE_OUT != 0);
            }
            xls::XF => struck_formats.push(struck_fonts.get(integer(data, 0, 2)) == Some(&true)),
            xls::BOUND_SHEET => starts.push(integer(data, 0, 4)),
            xls::SST => {
                let continued = std::iter::from_fn(|| records.next_if(|(kind, _)| *kind == xls::CONTINUE));
                let first = data.get(8..).unwrap_or_default();
                lengths = scan_strings(first, continued.map(|(_, data)| data), &raised_fonts, &mut raised);
            }
            _ => {}
        }
    }
    let texts: u64 = lengths.iter().map(|length| STRING_BYTES + 3 * u64::from(*length)).sum();
    // `calamine` copies the container's sectors, and then the stream.
    budget.spend((file.len() + stream.len()) as u64 + texts)?;
    let scan_sheet = |start: usize| {
        let mut cost = 0;
        let mut appearance = Appearance::default();
        let mut depth = 0;
        let mut formulas = 0_u64;
        let mut longest_shared = 0_u64;
        for (kind, data) in xls_records(stream.get(start..).unwrap_or_default()) {
            let row = integer(data, 0, 2) as u32;
            cost += RECORD_COST + data.len() as u64 * if xls::CELLS.contains(&kind) { CELL_BYTE_COST } else { 1 };
            match kind {
                xls::BOF => depth += 1,
                xls::EOF if depth <= 1 => break,
                xls::EOF => depth -= 1,
                xls::COL_INFO if depth <= 1 => scan_columns(data, 2, &mut appearance),
                xls::ROW if integer(data, 12, 1) & 0x20 != 0 => drop(appearance.hidden_rows.insert(row)),
                xls::LABEL_SST => {
                    let index = integer(data, 6, 4);
                    cost += CHARACTER_COST * lengths.get(index).map_or(0, |length| u64::from(*length));
                    appearance
                        .raised
                        .extend(raised.get(&index).map(|digits| ((row, integer(data, 2, 2) as u32), *digits)));
                }
                xls::FORMULA => {
                    formulas += 1;
                    cost += FORMULA_BYTE_COST * data.len() as u64;
                }
                _ if xls::SHARED_FORMULAS.contains(&kind) => longest_shared = longest_shared.max(data.len() as u64),
                _ => {}
            }
            if depth <= 1 && xls::CELLS.contains(&kind) && struck_formats.get(integer(data, 4, 2)) == Some(&true) {
                appearance.struck_rows.insert(row);
            }
        }
        budget.spend(cost + formulas * longest_shared * FORMULA_BYTE_COST).map(|()| appearance)
    };
    starts.into_iter().map(scan_sheet).collect()
}

/// Returns the length, in characters, of each string in the workbook's shared string table, and adds those with raised
/// digits to `raised`. A string may continue into the next record of the file.
fn scan_strings<'a>(
    mut data: &'a [u8],
    mut continued: impl Iterator<Item = &'a [u8]>,
    raised_fonts: &[bool],
    raised: &mut RaisedTexts,
) -> Vec<u16> {
    let mut lengths = Vec::new();
    loop {
        while data.is_empty() {
            let Some(next) = continued.next() else { return lengths };
            data = next;
        }
        let mut characters = integer(data, 0, 2);
        let mut flags = integer(data, 2, 1);
        lengths.push(characters as u16);
        let runs_field = if flags & 0x08 == 0 { 0 } else { 2 };
        let extra_field = if flags & 0x04 == 0 { 0 } else { 4 };
        let run_bytes = 4 * integer(data, 3, runs_field);
        let mut text = Vec::new();
        let mut runs = Vec::new();
        let mut trailer = run_bytes.saturating_add(integer(data, 3 + runs_field, extra_field));
        data = data.get(3 + runs_field + extra_field..).unwrap_or_default();
        loop {
            let width = 1 + (flags & 1);
            let here = characters.min(data.len() / width);
            characters -= here;
            if run_bytes > 0 {
                text.extend((0..here).map(|index| integer(&data[index * width..], 0, width) as u16));
            }
            data = &data[here * width..];
            if characters == 0 {
                break;
            }
            // The continuation starts with flags of its own.
            let Some(next) = continued.next() else { return lengths };
            flags = integer(next, 0, 1);
            data = next.get(1..).unwrap_or_default();
        }
        while trailer > data.len() {
            trailer -= data.len();
            runs.extend(data.iter().take(run_bytes - runs.len()));
            let Some(next) = continued.next() else { return lengths };
            data = next;
        }
        runs.extend(data.iter().take(run_bytes - runs.len()));
        raised.extend(RaisedDigits::from_runs(&text, &runs, raised_fonts).map(|digits| (lengths.len() - 1, digits)));
        data = &data[trailer..];
    }
}

mod xlsb {
    pub(super) const ROW_HDR: usize = 0;
    pub(super) const CELL_ISST: usize = 7;
    pub(super) const SHORT_ISST: usize = 18;
    pub(super) const SST_ITEM: usize = 19;
    pub(super) const FONT: usize = 43;
    pub(super) const XF: usize = 47;
    pub(super) const COL_INFO: usize = 60;
    pub(super) const BUNDLE_SH: usize = 156;
    pub(super) const BEGIN_CELL_XFS: usize = 617;
    pub(super) const END_CELL_XFS: usize = 618;
}

/// Calls `visit` with the type and data of each record in one of the files inside an `.xlsb` archive.
fn for_each_xlsb_record(
    parts: &mut Archive<'_>,
    part: usize,
    mut visit: impl FnMut(usize, &[u8]),
) -> Result<(), TableError> {
    /// Reads a variable-length integer with seven bits per byte. Returns `None` at the end of the input.
    fn variable_integer(part: &mut impl Read) -> Option<usize> {
        let mut value = 0;
        for shift in [0, 7, 14, 21] {
            let mut byte = [0];
            part.read_exact(&mut byte).ok()?;
            value |= usize::from(byte[0] & 0x7f) << shift;
            if byte[0] & 0x80 == 0 {
                break;
            }
        }
        Some(value)
    }
    let mut part = BufReader::new(parts.by_index(part).map_err(parse_error)?);
    let mut data = Vec::new();
    while let Some((kind, length)) = variable_integer(&mut part).zip(variable_integer(&mut part)) {
        check_text(length)?;
        data.clear();
        part.by_ref().take(length as u64).read_to_end(&mut data).map_err(parse_error)?;
        visit(kind, &data);
    }
    Ok(())
}

/// Spends the memory that `calamine` takes for the shared texts, the styles and the names of an `.xlsb` file.
pub(super) fn measure_xlsb(parts: &mut Archive<'_>, budget: &mut MemoryBudget) -> Result<(), TableError> {
    // Two bytes of UTF-16 can become three of UTF-8.
    for (name, byte_cost) in [("xl/sharedStrings.bin", 2), ("xl/styles.bin", 2), ("xl/workbook.bin", FORMULA_BYTE_COST)]
    {
        let Ok(part) = find_part(parts, name) else { continue };
        let mut cost = 0;
        for_each_xlsb_record(parts, part, |_, data| cost += STRING_BYTES + byte_cost * data.len() as u64)?;
        budget.spend(cost)?;
    }
    Ok(())
}

/// Reads a length-prefixed UTF-16 string, and returns it with the data that follows.
fn wide_string(data: &[u8]) -> Option<(String, &[u8])> {
    let (text, rest) = data.get(4..)?.split_at_checked(integer(data, 0, 4).checked_mul(2)?)?;
    Some((encoding_rs::UTF_16LE.decode_without_bom_handling(text).0.into_owned(), rest))
}

/// Finds the shared texts of an `.xlsb` file that have raised digits.
pub(super) fn scan_xlsb_texts(parts: &mut Archive<'_>) -> Result<RaisedTexts, TableError> {
    let mut raised = RaisedTexts::new();
    let [Ok(styles), Ok(texts)] = ["xl/styles.bin", "xl/sharedStrings.bin"].map(|name| find_part(parts, name)) else {
        return Ok(raised);
    };
    let mut raised_fonts = Vec::new();
    // `sss`: superscript or subscript.
    for_each_xlsb_record(parts, styles, |kind, data| {
        raised_fonts.extend((kind == xlsb::FONT).then(|| integer(data, 6, 2) != 0))
    })?;
    let mut index = 0;
    for_each_xlsb_record(parts, texts, |kind, data| {
        // The lowest flag is `fRichStr`.
        if kind == xlsb::SST_ITEM
            && integer(data, 0, 1) & 1 != 0
            && let Some((text, rest)) = data.get(1..).and_then(wide_string)
            && let Some(runs) = rest.get(4..).and_then(|runs| runs.get(..integer(rest, 0, 4).saturating_mul(4)))
        {
            let text: Vec<u16> = text.encode_utf16().collect();
            raised.extend(RaisedDigits::from_runs(&text, runs, &raised_fonts).map(|digits| (index, digits)));
        }
        index += usize::from(kind == xlsb::SST_ITEM);
    })?;
    Ok(raised)
}

/// Scans one sheet of an `.xlsb` file for formatting that affects the import, such as struck-out text.
pub(super) fn scan_xlsb(parts: &mut Archive<'_>, sheet: &str, raised: &RaisedTexts) -> Result<Appearance, TableError> {
    let mut id = String::new();
    for_each_xlsb_record(parts, find_part(parts, "xl/workbook.bin")?, |kind, data| {
        if kind == xlsb::BUNDLE_SH
            && let Some((relationship, rest)) = data.get(8..).and_then(wide_string)
            && wide_string(rest).is_some_and(|(name, _)| name == sheet)
        {
            id = relationship;
        }
    })?;
    let mut struck_fonts = Vec::new();
    let mut struck_formats = Vec::new();
    if let Ok(styles) = find_part(parts, "xl/styles.bin") {
        let mut in_cell_formats = false;
        for_each_xlsb_record(parts, styles, |kind, data| match kind {
            xlsb::FONT => struck_fonts.push(integer(data, 2, 2) & STRIKE_OUT != 0),
            xlsb::BEGIN_CELL_XFS | xlsb::END_CELL_XFS => in_cell_formats = kind == xlsb::BEGIN_CELL_XFS,
            xlsb::XF if in_cell_formats => struck_formats.push(struck_fonts.get(integer(data, 4, 2)) == Some(&true)),
            _ => {}
        })?;
    }
    let mut appearance = Appearance::default();
    let mut row = 0;
    let mut column = 0_u32;
    let mut cells = 0;
    let part = related_part(parts, "_rels/workbook.bin.rels", &id)?;
    for_each_xlsb_record(parts, part, |kind, data| {
        match kind {
            1..=11 => column = integer(data, 0, 4) as u32,
            12..=18 => column = column.saturating_add(1),
            _ => {}
        }
        let format = match kind {
            xlsb::ROW_HDR => {
                row = integer(data, 0, 4).min(SHEET_ROWS_MAX as usize) as u32;
                // `fDyZero`.
                if integer(data, 11, 1) & 0x10 != 0 {
                    appearance.hidden_rows.insert(row);
                }
                return;
            }
            xlsb::COL_INFO => return scan_columns(data, 4, &mut appearance),
            // Cells with a value, and their short forms, which have no column.
            2..=11 => integer(data, 4, 3),
            13..=18 => integer(data, 0, 3),
            _ => return,
        };
        cells += 1;
        let shared = match kind {
            xlsb::CELL_ISST => raised.get(&integer(data, 8, 4)),
            xlsb::SHORT_ISST => raised.get(&integer(data, 4, 4)),
            _ => None,
        };
        appearance.raised.extend(shared.filter(|_| cells <= BOOK_CELLS_MAX).map(|digits| ((row, column), *digits)));
        if struck_formats.get(format) == Some(&true) {
            appearance.struck_rows.insert(row);
        }
    })?;
    if cells > BOOK_CELLS_MAX { Err(too_large(BOOK_CELLS_MAX, Measure::Cells)) } else { Ok(appearance) }
}
