//! Writes a large table without holding its rows in memory.
//!
//! `rust_xlsxwriter` keeps every cell and then the whole sheet as XML: with the rows, about 60 MB for a national table
//! of stations. Its low-memory mode needs temporary files, which a node may only create through its disk layer. This
//! module therefore writes the few parts of a workbook (ECMA-376) straight into the archive. A test compares
//! the result with the library's.

use std::borrow::Cow;
use std::fmt::Write as _;
use std::io::{self, BufWriter, Cursor, Write};

use rust_xlsxwriter::utility::column_number_to_name;
use rust_xlsxwriter::{ExcelDateTime, XlsxError};
use zip::write::SimpleFileOptions;
use zip::{CompressionMethod, DateTime, ZipWriter};

use super::workbook::{ROWS_MEASURED, WIDTHS, sheet_name, truncate, workbook};
use super::{
    COLUMNS_MAX, Cell, Form, LastCell, ROWS_MAX, Table, WriteError, csv, is_short, local_time, would_be_misread,
    yes_or_no,
};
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

impl Style {
    /// Returns the unclosed start tag of a cell in this style.
    const fn start_tag(self) -> &'static str {
        match self {
            Self::General => "<c",
            Self::Heading => r#"<c s="1""#,
            Self::Text => r#"<c s="2""#,
            Self::Share => r#"<c s="3""#,
            Self::Time => r#"<c s="4""#,
        }
    }
}

/// Higher levels take several times as long, and a mirror writes its large workbooks with every update.
const COMPRESSION_LEVEL: i64 = 2;
const BUFFER_BYTES: usize = 64 << 10;
/// Days from the spreadsheet epoch to 1970.
const UNIX_EPOCH_DAYS: f64 = 25_569.0;

impl Table {
    /// Like [`write`](Self::write), but also appends `rows`. They are read on demand, so they are never all in memory
    /// at once.
    ///
    /// # Errors
    /// Returns the same errors as [`write`](Self::write).
    pub fn write_streaming(self, form: Form, rows: impl Iterator<Item = Vec<Cell>>) -> Result<Vec<u8>, WriteError> {
        match form {
            Form::Workbook => stream_workbook(vec![(self, rows)]),
            Form::Csv | Form::Plain => Ok(csv::write(&self, form, rows)),
        }
    }
}

/// Like [`workbook`], but each table is followed by further rows, which are read on demand.
///
/// # Errors
/// Returns the same errors as [`workbook`].
pub fn stream_workbook(sheets: Vec<(Table, impl Iterator<Item = Vec<Cell>>)>) -> Result<Vec<u8>, WriteError> {
    let mut sheets: Vec<_> = sheets.into_iter().map(|(table, rows)| (table, rows.fuse())).collect();
    for (table, rows) in &mut sheets {
        rows.take(ROWS_MEASURED + 1).for_each(|row| table.push(row));
    }
    if sheets.iter().all(|(table, _)| table.rows.len() <= ROWS_MEASURED) {
        return workbook(sheets.iter().map(|(table, _)| table));
    }
    let mut writer = WorkbookWriter::new(sheets.len()).map_err(XlsxError::IoError)?;
    for (table, more) in sheets {
        let mut rows = table.rows.iter().cloned().chain(more);
        let columns = table.columns.len();
        if columns > COLUMNS_MAX {
            return Err(WriteError::TooLarge { rows: rows.count(), columns });
        }
        writer.add_sheet(&table, &mut rows.by_ref().take(ROWS_MAX)).map_err(XlsxError::IoError)?;
        if let rest @ 1.. = rows.count() {
            return Err(WriteError::TooLarge { rows: ROWS_MAX + rest, columns });
        }
    }
    Ok(writer.finish().map_err(XlsxError::IoError)?)
}

/// A workbook's archive, with the name and the range of cells of each sheet written so far.
struct WorkbookWriter {
    archive: ZipWriter<Cursor<Vec<u8>>>,
    names: Vec<String>,
    ranges: Vec<String>,
}

impl WorkbookWriter {
    fn new(sheets: usize) -> io::Result<Self> {
        let mut writer = Self { archive: ZipWriter::new(Cursor::default()), names: Vec::new(), ranges: Vec::new() };
        for (path, xml) in fixed_parts(sheets) {
            writer.start_file(path)?;
            writer.archive.write_all(xml.as_bytes())?;
        }
        Ok(writer)
    }

    fn start_file(&mut self, path: &str) -> io::Result<()> {
        // A fixed time, so that the same table gives the same bytes.
        let options = SimpleFileOptions::default()
            .compression_method(CompressionMethod::Deflated)
            .compression_level(Some(COMPRESSION_LEVEL))
            .last_modified_time(DateTime::default());
        self.archive.start_file(path, options)?;
        self.archive.write_all(DECLARATION.as_bytes())
    }

    fn add_sheet(&mut self, table: &Table, rows: &mut dyn Iterator<Item = Vec<Cell>>) -> io::Result<()> {
        self.names.push(sheet_name(&table.title, &self.names));
        self.start_file(&format!("xl/worksheets/sheet{}.xml", self.names.len()))?;
        self.ranges.push(write_sheet(&mut BufWriter::with_capacity(BUFFER_BYTES, &mut self.archive), table, rows)?);
        Ok(())
    }

    fn finish(mut self) -> io::Result<Vec<u8>> {
        self.start_file("xl/workbook.xml")?;
        let Self { mut archive, names, ranges } = self;
        write!(archive, r#"<workbook xmlns="{SPREADSHEET}" xmlns:r="{RELATIONSHIPS}">"#)?;
        write!(archive, "<bookViews><workbookView/></bookViews><sheets>")?;
        for (number, name) in (1_usize..).zip(&names) {
            write!(archive, r#"<sheet name="{}" sheetId="{number}" r:id="rId{number}"/>"#, escape(name))?;
        }
        write!(archive, "</sheets><definedNames>")?;
        for (index, (name, range)) in names.iter().zip(&ranges).enumerate() {
            write!(archive, r#"<definedName name="_xlnm._FilterDatabase" localSheetId="{index}" hidden="1">"#)?;
            write!(archive, "'{}'!{range}</definedName>", escape(name))?;
        }
        write!(archive, "</definedNames></workbook>")?;
        Ok(archive.finish()?.into_inner())
    }
}

/// Returns the XML files that depend only on the number of sheets, with their paths in the ZIP archive.
fn fixed_parts(sheets: usize) -> [(&'static str, String); 4] {
    let part =
        |path: &str, kind: &str| format!(r#"<Override PartName="/xl/{path}.xml" ContentType="{MEDIA}.{kind}+xml"/>"#);
    let link = |id: usize, kind: &str, target: &str| {
        format!(r#"<Relationship Id="rId{id}" Type="{RELATIONSHIPS}/{kind}" Target="{target}.xml"/>"#)
    };
    let links = |links: String| format!(r#"<Relationships xmlns="{PACKAGE}/relationships">{links}</Relationships>"#);
    let sheet_path = |number: usize| format!("worksheets/sheet{number}");
    let sheet_types: String = (1..=sheets).map(|number| part(&sheet_path(number), "worksheet")).collect();
    let sheet_links: String = (1..=sheets).map(|number| link(number, "worksheet", &sheet_path(number))).collect();
    let types = [
        r#"<Default Extension="rels" ContentType="application/vnd.openxmlformats-package.relationships+xml"/>"#,
        r#"<Default Extension="xml" ContentType="application/xml"/>"#,
        &part("workbook", "sheet.main"),
        &sheet_types,
        &part("styles", "styles"),
    ]
    .concat();
    [
        ("[Content_Types].xml", format!(r#"<Types xmlns="{PACKAGE}/content-types">{types}</Types>"#)),
        ("_rels/.rels", links(link(1, "officeDocument", "xl/workbook"))),
        ("xl/_rels/workbook.xml.rels", links(sheet_links + &link(sheets + 1, "styles", "styles"))),
        ("xl/styles.xml", format!(r#"<styleSheet xmlns="{SPREADSHEET}">{STYLES}</styleSheet>"#)),
    ]
}

/// Writes the worksheet's XML, and returns the range of its cells as an absolute cell reference.
fn write_sheet(out: &mut impl Write, table: &Table, rows: impl Iterator<Item = Vec<Cell>>) -> io::Result<String> {
    let columns = table.for_people();
    write!(out, r#"<worksheet xmlns="{SPREADSHEET}"><sheetViews><sheetView workbookViewId="0">"#)?;
    write!(out, r#"<pane ySplit="1" topLeftCell="A2" activePane="bottomLeft" state="frozen"/>"#)?;
    write!(out, "</sheetView></sheetViews><cols>")?;
    for (number, (place, column)) in (1_u32..).zip(&columns) {
        let lengths = table.rows.iter().take(ROWS_MEASURED).filter_map(|row| row.get(*place)).map(|cell| match cell {
            Cell::Text(text) | Cell::Code(_, text) => text.chars().count(),
            Cell::Time(_) => 19,
            _ => 0,
        });
        // A heading may take two lines.
        let width = lengths.fold(column.title.chars().count().div_ceil(2), usize::max) + 2;
        let width = width.clamp(*WIDTHS.start(), *WIDTHS.end());
        write!(out, r#"<col min="{number}" max="{number}" width="{width}" customWidth="1"/>"#)?;
    }
    let mut heading = String::new();
    columns.iter().for_each(|(_, column)| write_text(&mut heading, Style::Heading, &column.title));
    write!(out, r#"</cols><sheetData><row r="1">{heading}"#)?;
    let mut columns: Vec<_> = columns.into_iter().map(|(place, _)| (place, LastCell::default())).collect();
    let mut number = 1;
    for mut row in rows {
        number += 1;
        write!(out, r#"</row><row r="{number}">"#)?;
        for (place, last) in &mut columns {
            out.write_all(last.encode(&mut row, *place, |xml, cell| write_cell(xml, cell, table)).as_bytes())?;
        }
    }
    let last = column_number_to_name(u16::try_from(columns.len().saturating_sub(1)).map_err(io::Error::other)?);
    write!(out, r#"</row></sheetData><autoFilter ref="A1:{last}{number}"/></worksheet>"#)?;
    out.flush()?;
    Ok(format!("$A$1:${last}${number}"))
}

/// Writes a cell without its optional address, so that equal cells have equal XML and compress quickly.
fn write_cell(xml: &mut String, cell: &Cell, table: &Table) {
    match cell {
        Cell::Empty => xml.push_str("<c/>"),
        Cell::Text(text) | Cell::Code(_, text) => {
            write_text(xml, if would_be_misread(text) { Style::Text } else { Style::General }, text);
        }
        Cell::Flag(holds) => write_text(xml, Style::General, yes_or_no(*holds, table.language)),
        Cell::Number(number) if !is_short(*number) => write_text(xml, Style::Text, &number.to_string()),
        Cell::Number(number) => write_number(xml, Style::General, number),
        Cell::Share(share) => write_number(xml, Style::Share, f64::from(*share) / 10_000.0),
        Cell::Time(ms) => {
            let seconds = i64::try_from(ms.saturating_add(BISHKEK_OFFSET_MS) / 1_000).unwrap_or(i64::MAX);
            match ExcelDateTime::from_timestamp(seconds) {
                Ok(_) => write_number(xml, Style::Time, UNIX_EPOCH_DAYS + seconds as f64 / 86_400.0),
                Err(_) => write_text(xml, Style::General, &local_time(*ms)),
            }
        }
    }
}

fn write_number(xml: &mut String, style: Style, value: impl std::fmt::Display) {
    // Writing to a string cannot fail.
    let _ = write!(xml, "{}><v>{value}</v></c>", style.start_tag());
}

fn write_text(xml: &mut String, style: Style, text: &str) {
    if text.is_empty() {
        return xml.push_str("<c/>");
    }
    let text = escape(&truncate(text));
    let space = if text.contains(char::is_whitespace) { r#" xml:space="preserve""# } else { "" };
    xml.extend([style.start_tag(), r#" t="inlineStr"><is><t"#, space, ">", &text, "</t></is></c>"]);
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
        let texts =
            ["Үлгүев <&> \"№ 5\"", "=1+1", " 007 ", "a\u{1}b\r\nc", "_x0041_", "_x0041_", ""].into_iter().cycle();
        (0..2_100_u32).zip(texts).map(|(n, text)| {
            let number = [Cell::Empty, Cell::Number(-7), Cell::Number(1 << 50)][n as usize % 3].clone();
            vec![number, Cell::Share(n), Cell::Flag(n % 2 == 0), Cell::Time(1_764_500_000_000), text.into()]
        })
    }

    fn read(file: &[u8], sheet: usize) -> (String, Vec<String>) {
        let (name, range) = Xlsx::new(Cursor::new(file)).unwrap().worksheets().remove(sheet);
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
        let sheets = vec![(empty.clone(), rows().take(0)), (empty.clone(), rows().take(usize::MAX))];
        let several = stream_workbook(sheets).unwrap();
        let reference = workbook([&empty, &whole]).unwrap();
        for ((name, cells), (expected_name, expected)) in [
            (read(&streamed(Form::Workbook), 0), read(&whole.write(Form::Workbook).unwrap(), 0)),
            (read(&several, 0), read(&reference, 0)),
            (read(&several, 1), read(&reference, 1)),
        ] {
            assert_eq!((name, cells.len()), (expected_name, expected.len()));
            assert_eq!(cells.iter().zip(&expected).find(|(cell, expected)| cell != expected), None);
        }
    }
}
