//! Writes a large table without holding its rows in memory.
//!
//! `rust_xlsxwriter` keeps every cell and then the whole sheet as XML: with the rows, about 60 MB for a national table
//! of stations. Its low-memory mode needs temporary files, which a node may only create through its disk layer. This
//! module therefore writes the few parts of a one-sheet workbook (ECMA-376) straight into the archive. A test compares
//! the result with the library's.

use std::borrow::Cow;
use std::fmt::Write as _;
use std::io::{self, BufWriter, Cursor, Write};

use rust_xlsxwriter::XlsxError;
use rust_xlsxwriter::utility::column_number_to_name;
use zip::write::SimpleFileOptions;
use zip::{CompressionMethod, DateTime, ZipWriter};

use super::workbook::{ROWS_MEASURED, WIDTHS, sheet_name, truncate};
use super::{COLUMNS_MAX, Cell, Form, ROWS_MAX, Table, WriteError, is_short, would_be_misread, yes_or_no};
use tamga_platform::calendar::BISHKEK_OFFSET_MS;

const DECLARATION: &str = r#"<?xml version="1.0" encoding="UTF-8" standalone="yes"?>"#;
const SPREADSHEET: &str = "http://schemas.openxmlformats.org/spreadsheetml/2006/main";
const RELATIONSHIPS: &str = "http://schemas.openxmlformats.org/officeDocument/2006/relationships";
const PACKAGE: &str = "http://schemas.openxmlformats.org/package/2006";
const MEDIA: &str = "application/vnd.openxmlformats-officedocument.spreadsheetml";

/// The cell formats, in the order of [`Style`].
const STYLES: &str = concat!(
    r#"<numFmts count="1"><numFmt numFmtId="164" formatCode="dd.mm.yyyy hh:mm:ss"/></numFmts>"#,
    r#"<fonts count="2"><font><sz val="11"/><name val="Calibri"/></font>"#,
    r#"<font><b/><sz val="11"/><name val="Calibri"/></font></fonts>"#,
    r#"<fills count="2"><fill><patternFill patternType="none"/></fill>"#,
    r#"<fill><patternFill patternType="gray125"/></fill></fills>"#,
    r#"<borders count="1"><border><left/><right/><top/><bottom/><diagonal/></border></borders>"#,
    r#"<cellStyleXfs count="1"><xf numFmtId="0" fontId="0" fillId="0" borderId="0"/></cellStyleXfs>"#,
    r#"<cellXfs count="5"><xf numFmtId="0" fontId="0" fillId="0" borderId="0" xfId="0"/>"#,
    r#"<xf numFmtId="0" fontId="1" fillId="0" borderId="0" xfId="0" applyFont="1" applyAlignment="1">"#,
    r#"<alignment wrapText="1"/></xf>"#,
    r#"<xf numFmtId="49" fontId="0" fillId="0" borderId="0" xfId="0" applyNumberFormat="1"/>"#,
    r#"<xf numFmtId="10" fontId="0" fillId="0" borderId="0" xfId="0" applyNumberFormat="1"/>"#,
    r#"<xf numFmtId="164" fontId="0" fillId="0" borderId="0" xfId="0" applyNumberFormat="1"/></cellXfs>"#,
    r#"<cellStyles count="1"><cellStyle name="Normal" xfId="0" builtinId="0"/></cellStyles>"#,
);

#[derive(Clone, Copy)]
enum Style {
    General,
    Heading,
    Text,
    Share,
    Time,
}

/// Days from the spreadsheet epoch to 1970.
const UNIX_EPOCH_DAYS: f64 = 25_569.0;

impl Table {
    /// Like [`write`](Self::write), but also appends `rows`. They are read on demand, so they are never all in memory
    /// at once.
    ///
    /// # Errors
    /// Returns the same errors as [`write`](Self::write).
    pub fn write_streaming(
        mut self,
        form: Form,
        mut rows: impl Iterator<Item = Vec<Cell>>,
    ) -> Result<Vec<u8>, WriteError> {
        rows.by_ref().take(ROWS_MEASURED).for_each(|row| self.push(row));
        let mut rows = rows.peekable();
        if form == Form::Workbook && rows.peek().is_some() {
            return write_workbook(&self, rows);
        }
        let mut file = self.write(form)?;
        while rows.peek().is_some() {
            self.rows.clear();
            self.rows_for_people.clear();
            let heading_bytes = self.write(form)?.len();
            rows.by_ref().take(ROWS_MEASURED).for_each(|row| self.push(row));
            file.extend_from_slice(self.write(form)?.get(heading_bytes..).unwrap_or_default());
        }
        Ok(file)
    }
}

/// Writes the rows of `table` followed by those of `more`. Only the rows of `table` determine the column widths.
fn write_workbook(table: &Table, more: impl Iterator<Item = Vec<Cell>>) -> Result<Vec<u8>, WriteError> {
    let mut rows = table.rows.iter().cloned().chain(more);
    let columns = table.columns.len();
    let file = (columns <= COLUMNS_MAX).then(|| write_archive(table, rows.by_ref().take(ROWS_MAX)));
    match (file, rows.count()) {
        (Some(file), 0) => Ok(file.map_err(XlsxError::IoError)?),
        (Some(_), rest) => Err(WriteError::TooLarge { rows: ROWS_MAX + rest, columns }),
        (None, rows) => Err(WriteError::TooLarge { rows, columns }),
    }
}

fn write_archive(table: &Table, rows: impl Iterator<Item = Vec<Cell>>) -> io::Result<Vec<u8>> {
    // A fixed time, so that the same table gives the same bytes.
    let options = SimpleFileOptions::default()
        .compression_method(CompressionMethod::Deflated)
        .last_modified_time(DateTime::default());
    let mut archive = ZipWriter::new(Cursor::new(Vec::new()));
    for (path, xml) in fixed_parts() {
        archive.start_file(path, options)?;
        write!(archive, "{DECLARATION}{xml}")?;
    }
    archive.start_file("xl/worksheets/sheet1.xml", options)?;
    let range = write_sheet(&mut BufWriter::new(&mut archive), table, rows)?;
    archive.start_file("xl/workbook.xml", options)?;
    let name = escape(&sheet_name(&table.title, &[]));
    write!(archive, r#"{DECLARATION}<workbook xmlns="{SPREADSHEET}" xmlns:r="{RELATIONSHIPS}">"#)?;
    write!(archive, r#"<bookViews><workbookView/></bookViews><sheets><sheet name="{name}" sheetId="1" r:id="rId1"/>"#)?;
    write!(
        archive,
        r#"</sheets><definedNames><definedName name="_xlnm._FilterDatabase" localSheetId="0" hidden="1">"#
    )?;
    write!(archive, "'{name}'!{range}</definedName></definedNames></workbook>")?;
    Ok(archive.finish()?.into_inner())
}

/// Returns the XML files that are the same in every workbook, with their paths in the ZIP archive.
fn fixed_parts() -> [(&'static str, String); 4] {
    let part =
        |path: &str, kind: &str| format!(r#"<Override PartName="/xl/{path}.xml" ContentType="{MEDIA}.{kind}+xml"/>"#);
    let link = |id: u8, kind: &str, target: &str| {
        format!(r#"<Relationship Id="rId{id}" Type="{RELATIONSHIPS}/{kind}" Target="{target}.xml"/>"#)
    };
    let links = |links: String| format!(r#"<Relationships xmlns="{PACKAGE}/relationships">{links}</Relationships>"#);
    let types = [
        r#"<Default Extension="rels" ContentType="application/vnd.openxmlformats-package.relationships+xml"/>"#,
        r#"<Default Extension="xml" ContentType="application/xml"/>"#,
        &part("workbook", "sheet.main"),
        &part("worksheets/sheet1", "worksheet"),
        &part("styles", "styles"),
    ]
    .concat();
    [
        ("[Content_Types].xml", format!(r#"<Types xmlns="{PACKAGE}/content-types">{types}</Types>"#)),
        ("_rels/.rels", links(link(1, "officeDocument", "xl/workbook"))),
        ("xl/_rels/workbook.xml.rels", links(link(1, "worksheet", "worksheets/sheet1") + &link(2, "styles", "styles"))),
        ("xl/styles.xml", format!(r#"<styleSheet xmlns="{SPREADSHEET}">{STYLES}</styleSheet>"#)),
    ]
}

/// Writes the worksheet's XML, and returns the range of its cells as an absolute cell reference.
fn write_sheet(out: &mut impl Write, table: &Table, rows: impl Iterator<Item = Vec<Cell>>) -> io::Result<String> {
    let columns = table.for_people();
    let letters: Vec<String> = (0_u16..).take(columns.len()).map(column_number_to_name).collect();
    write!(out, r#"{DECLARATION}<worksheet xmlns="{SPREADSHEET}"><sheetViews><sheetView workbookViewId="0">"#)?;
    write!(out, r#"<pane ySplit="1" topLeftCell="A2" activePane="bottomLeft" state="frozen"/>"#)?;
    write!(out, "</sheetView></sheetViews><cols>")?;
    for (number, (place, column)) in (1_u32..).zip(&columns) {
        let lengths = table.rows.iter().filter_map(|row| row.get(*place)).map(|cell| match cell {
            Cell::Text(text) | Cell::Code(_, text) => text.chars().count(),
            Cell::Time(_) => 19,
            _ => 0,
        });
        // A heading may take two lines.
        let width = lengths.fold(column.title.chars().count().div_ceil(2), usize::max) + 2;
        let width = width.clamp(*WIDTHS.start(), *WIDTHS.end());
        write!(out, r#"<col min="{number}" max="{number}" width="{width}" customWidth="1"/>"#)?;
    }
    write!(out, r#"</cols><sheetData><row r="1">"#)?;
    for (letter, (_, column)) in letters.iter().zip(&columns) {
        write_text(out, (letter, 1), Style::Heading, &column.title)?;
    }
    let mut number = 1;
    for row in rows {
        number += 1;
        write!(out, r#"</row><row r="{number}">"#)?;
        for (letter, (place, _)) in letters.iter().zip(&columns) {
            write_cell(out, (letter, number), row.get(*place).unwrap_or(&Cell::Empty), table)?;
        }
    }
    let last = letters.last().map_or("A", String::as_str);
    write!(out, r#"</row></sheetData><autoFilter ref="A1:{last}{number}"/></worksheet>"#)?;
    out.flush()?;
    Ok(format!("$A$1:${last}${number}"))
}

fn write_cell(out: &mut impl Write, at: (&str, usize), cell: &Cell, table: &Table) -> io::Result<()> {
    let (style, value) = match cell {
        Cell::Empty => return Ok(()),
        Cell::Text(text) | Cell::Code(_, text) => {
            return write_text(out, at, if would_be_misread(text) { Style::Text } else { Style::General }, text);
        }
        Cell::Flag(holds) => return write_text(out, at, Style::General, yes_or_no(*holds, table.language)),
        Cell::Number(number) if !is_short(*number) => return write_text(out, at, Style::Text, &number.to_string()),
        // Below 2^53, so nothing is lost.
        Cell::Number(number) => (Style::General, *number as f64),
        Cell::Share(share) => (Style::Share, f64::from(*share) / 10_000.0),
        Cell::Time(ms) => {
            (Style::Time, UNIX_EPOCH_DAYS + (ms.saturating_add(BISHKEK_OFFSET_MS) / 1_000) as f64 / 86_400.0)
        }
    };
    write!(out, r#"<c r="{}{}" s="{}"><v>{value}</v></c>"#, at.0, at.1, style as u8)
}

fn write_text(out: &mut impl Write, (letter, row): (&str, usize), style: Style, text: &str) -> io::Result<()> {
    let text = escape(&truncate(text));
    write!(
        out,
        r#"<c r="{letter}{row}" s="{}" t="inlineStr"><is><t xml:space="preserve">{text}</t></is></c>"#,
        style as u8
    )
}

/// Escapes text for a workbook's XML. Characters that XML forbids are written as `_xHHHH_`. A literal `_x` is escaped
/// too, so that it is not mistaken for such a sequence.
fn escape(text: &str) -> String {
    let text = if text.contains("_x") { Cow::Owned(text.replace("_x", "_x005F_x")) } else { Cow::Borrowed(text) };
    let mut escaped = String::with_capacity(text.len());
    for sign in text.chars() {
        match sign {
            '&' => escaped.push_str("&amp;"),
            '<' => escaped.push_str("&lt;"),
            '>' => escaped.push_str("&gt;"),
            '"' => escaped.push_str("&quot;"),
            '\0'..='\x08' | '\x0b'..='\x1f' | '\u{fffe}' | '\u{ffff}' => {
                // Writing to a string cannot fail.
                let _ = write!(escaped, "_x{:04X}_", u32::from(sign));
            }
            _ => escaped.push(sign),
        }
    }
    escaped
}

#[cfg(test)]
mod tests {
    use calamine::{Data, Reader as _, Xlsx};
    use tamga_words::Language;

    use super::*;
    use crate::write::Column;

    fn rows() -> impl Iterator<Item = Vec<Cell>> {
        let texts = ["Үлгүев <&> \"№ 5\"", "=1+1", " 007 ", "a\u{1}b\r\nc", "_x0041_"].into_iter().cycle();
        (0..2_100_u32).zip(texts).map(|(n, text)| {
            let number = [Cell::Empty, Cell::Number(-7), Cell::Number(1 << 50)][n as usize % 3].clone();
            vec![number, Cell::Share(n), Cell::Flag(n % 2 == 0), Cell::Time(1_764_500_000_000), text.into()]
        })
    }

    fn read(file: Vec<u8>) -> (String, Vec<String>) {
        let (name, range) = Xlsx::new(Cursor::new(file)).unwrap().worksheets().remove(0);
        let show = |(row, column, cell): (usize, usize, &Data)| match cell {
            Data::DateTime(time) => format!("{row} {column} {:.7}", time.as_f64()),
            other => format!("{row} {column} {other:?}"),
        };
        (name, range.cells().map(show).collect())
    }

    #[test]
    fn a_streamed_table_has_the_same_content_as_one_held_in_memory() {
        let columns = ["a", "b", "c", "d"].map(Column::from).into_iter().chain([Column::from("Имя").name()]);
        let empty = Table::new("Округ <1> & 2", Language::Ru, columns);
        let mut whole = empty.clone();
        rows().for_each(|row| whole.push(row));
        let streamed = |form| empty.clone().write_streaming(form, rows()).unwrap();
        for form in [Form::Csv, Form::Plain] {
            assert!(streamed(form) == whole.write(form).unwrap(), "{form:?}");
        }
        let (name, cells) = read(streamed(Form::Workbook));
        let (expected_name, expected) = read(whole.write(Form::Workbook).unwrap());
        assert_eq!((name, cells.len()), (expected_name, expected.len()));
        assert_eq!(cells.iter().zip(&expected).find(|(cell, expected)| cell != expected), None);
    }
}
