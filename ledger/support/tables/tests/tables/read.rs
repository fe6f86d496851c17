//! Tests that a table yields the same records in every format in which people save it.

#![allow(clippy::unwrap_used, reason = "a test")]

mod encodings;
mod formats;
mod import;
mod memory;

use proptest::prelude::*;
use proptest::test_runner::RngSeed;
use std::io::{Cursor, Write as _};
use std::time::{Duration, Instant};
use tamga_tables::read::{
    BOOK_CELLS_MAX, Column, Defect, Format, ImportErrors, ImportPlan, Kind, NotWhole, Records, Table, TableError,
};
use tamga_words::spelling::plain;
use zip::write::SimpleFileOptions;

const COLUMNS: [Column<'static>; 3] = [
    Column::due("station", &["УИК", "ШУК", "Station"]),
    Column::due("name", &["Название", "Аталышы", "Name"]),
    Column::optional("voters", &["Избирателей", "Шайлоочулар", "Voters"]),
];

fn read_records(bytes: &[u8], columns: &[Column<'_>]) -> Result<Records, TableError> {
    import_records(Table::open(bytes, &Format::default())?, columns)
}

/// Imports a table, ignoring its totals and unread columns, and fails with the first other error.
fn import_records(table: Table<&[u8]>, columns: &[Column<'_>]) -> Result<Records, TableError> {
    let mut read = None;
    let plan = ImportPlan::new(columns, usize::MAX).confirming(&|_| false, &[]);
    let outcome = table.import(
        &plan,
        |_, defect| defect,
        |contents, _| {
            read = Some(contents.records.clone());
            Ok(())
        },
    );
    if let Err(ImportErrors { table, rows }) = outcome {
        let mut rows = rows.into_iter().filter(|(_, defect)| !matches!(defect, Defect::WrongCount { .. }));
        table.or_else(|| rows.next().map(|(line, defect)| TableError::Row { line, defect })).map_or(Ok(()), Err)?;
    }
    Ok(read.unwrap())
}

fn texts(records: &Records) -> Vec<Vec<String>> {
    records.rows.iter().map(|row| (0..COLUMNS.len()).map(|column| row.text(column).to_owned()).collect()).collect()
}

fn read(bytes: &[u8]) -> Vec<Vec<String>> {
    texts(
        &read_records(bytes, &COLUMNS)
            .unwrap_or_else(|error| panic!("{error}\n{:.400}", String::from_utf8_lossy(bytes))),
    )
}

/// The options with which a table was saved.
#[derive(Debug, Clone)]
struct SaveOptions {
    separator: char,
    /// Whether every cell is quoted.
    all_quoted: bool,
    encoding: u8,
    mark: bool,
    end: &'static str,
    separator_line: bool,
    title: bool,
    empty_rows: usize,
    empty_column: bool,
    language: usize,
    capitals: bool,
    numbered: bool,
    total: bool,
    reversed: bool,
}

fn saved() -> impl Strategy<Value = SaveOptions> {
    let how = (prop::sample::select(vec![',', ';', '\t', '|']), any::<bool>(), 0..4_u8, any::<bool>());
    let around =
        (prop::sample::select(vec!["\n", "\r\n", "\r"]), any::<bool>(), any::<bool>(), 0..4_usize, any::<bool>());
    let heading = (0..3_usize, any::<bool>(), any::<bool>(), any::<bool>(), any::<bool>());
    (how, around, heading).prop_map(|(how, around, heading)| SaveOptions {
        separator: how.0,
        all_quoted: how.1,
        encoding: how.2,
        mark: how.3,
        end: around.0,
        separator_line: around.1,
        title: around.2,
        empty_rows: around.3,
        empty_column: around.4,
        language: heading.0,
        capitals: heading.1,
        numbered: heading.2,
        total: heading.3,
        reversed: heading.4,
    })
}

impl SaveOptions {
    /// Returns all rows of the sheet, including the extra rows that people put around a table.
    fn sheet(&self, rows: &[Vec<String>]) -> Vec<Vec<String>> {
        let name = |column: &Column<'_>| {
            let name = column.names[self.language].to_owned();
            let (first, rest) = name.split_at(name.chars().next().map_or(0, char::len_utf8));
            // Add surrounding spaces and a soft hyphen.
            if self.capitals { format!(" {first}\u{ad}{}:\u{a0}", rest.to_uppercase()) } else { name }
        };
        let mut sheet = vec![COLUMNS.iter().map(name).collect::<Vec<_>>()];
        sheet.extend(rows.iter().cloned());
        if self.total {
            sheet.push(vec!["Итого".to_owned(), String::new(), "12".to_owned()]);
        }
        for row in &mut sheet {
            if self.reversed && row[0] != "Итого" {
                row.reverse();
            }
            if self.empty_column {
                row.insert(1, String::new());
                row.push(String::new());
            }
        }
        let width = sheet[0].len();
        if self.numbered && width > 3 {
            sheet.insert(1, (1..=width).map(|number| number.to_string()).collect());
        }
        if self.title {
            let mut title = vec![String::new(); width];
            title[0] = "Список участков, 30 ноября".to_owned();
            sheet.insert(0, title);
        }
        sheet.extend(vec![vec![String::new(); width]; self.empty_rows]);
        sheet
    }

    /// Returns the file, and the name of its encoding if the user has to give one.
    fn text(&self, rows: &[Vec<String>]) -> (Vec<u8>, Option<&'static str>) {
        let mut text = if self.separator_line { format!("sep={}{}", self.separator, self.end) } else { String::new() };
        for row in self.sheet(rows) {
            let cell = |cell: &String| {
                let special = cell.contains(['"', '\r', '\n', ',', ';', '\t', '|']);
                if self.all_quoted || special { format!("\"{}\"", cell.replace('"', "\"\"")) } else { cell.clone() }
            };
            text += &row.iter().map(cell).collect::<Vec<_>>().join(&self.separator.to_string());
            text += self.end;
        }
        let marked = if self.mark { format!("\u{feff}{text}") } else { text.clone() };
        match self.encoding {
            0 => (marked.into_bytes(), None),
            1 => (marked.encode_utf16().flat_map(u16::to_le_bytes).collect(), Some("utf-16")),
            2 => (format!("\u{feff}{text}").encode_utf16().flat_map(u16::to_be_bytes).collect(), None),
            _ => match encoding_rs::WINDOWS_1251.encode(&text) {
                (bytes, _, false) => (bytes.into_owned(), Some("windows-1251")),
                // Kyrgyz has letters that this encoding lacks.
                _ => (marked.into_bytes(), None),
            },
        }
    }

    fn xlsx(&self, rows: &[Vec<String>]) -> Vec<u8> {
        let mut book = rust_xlsxwriter::Workbook::new();
        let sheet = book.add_worksheet();
        for (row, cells) in (0..).zip(self.sheet(rows)) {
            for (column, cell) in (0..).zip(cells) {
                match cell.parse::<u32>() {
                    // Store it as a number, as a spreadsheet would.
                    Ok(number) if number.to_string() == cell => sheet.write_number(row, column, number).unwrap(),
                    _ => sheet.write_string(row, column, cell).unwrap(),
                };
            }
        }
        book.save_to_buffer().unwrap()
    }

    fn ods(&self, rows: &[Vec<String>]) -> Vec<u8> {
        let escaped = |text: &str| text.replace('&', "&amp;").replace('<', "&lt;").replace('"', "&quot;");
        let row = |cells: &Vec<String>| {
            let cell = |cell: &String| match cell.as_str() {
                "" => "<table:table-cell/>".to_owned(),
                text => format!(
                    "<table:table-cell office:value-type=\"string\"><text:p>{}</text:p></table:table-cell>",
                    escaped(text)
                ),
            };
            format!("<table:table-row>{}</table:table-row>", cells.iter().map(cell).collect::<String>())
        };
        // A spreadsheet ends each sheet with a million empty rows.
        let tail = "<table:table-row table:number-rows-repeated=\"1048000\"><table:table-cell table:number-columns-repeated=\"16384\"/></table:table-row>";
        ods(&(self.sheet(rows).iter().map(row).collect::<String>() + tail))
    }
}

fn ods(rows: &str) -> Vec<u8> {
    let content = format!(
        "<?xml version=\"1.0\" encoding=\"UTF-8\"?><office:document-content xmlns:office=\"o\" xmlns:table=\"t\" xmlns:text=\"x\">\
         <office:body><office:spreadsheet><table:table table:name=\"A\">{rows}</table:table></office:spreadsheet></office:body>\
         </office:document-content>"
    );
    let kind = b"application/vnd.oasis.opendocument.spreadsheet";
    let manifest = b"<manifest:manifest xmlns:manifest=\"m\"/>";
    archive(&[("mimetype", kind), ("META-INF/manifest.xml", manifest), ("content.xml", content.as_bytes())])
}

fn archive(parts: &[(&str, &[u8])]) -> Vec<u8> {
    let mut archive = zip::ZipWriter::new(Cursor::new(Vec::new()));
    for (name, bytes) in parts {
        archive.start_file(*name, SimpleFileOptions::default()).unwrap();
        archive.write_all(bytes).unwrap();
    }
    archive.finish().unwrap().into_inner()
}

fn rows() -> impl Strategy<Value = Vec<Vec<String>>> {
    let name = prop::sample::select(vec![
        "Школа № 5",
        "Мектеп «Үлгү»; экинчи, кабат",
        "Дом \"А\"\nвход со двора",
        "a|b",
        "Клуб",
        "Жалпы билим берүүчү мектеп",
    ]);
    let row = (1..3_000_u32, name, 0..9_000_u32)
        .prop_map(|(station, name, voters)| vec![station.to_string(), name.to_owned(), voters.to_string()]);
    prop::collection::vec(row, 1..8)
}

/// Uses a fixed seed, so that CI tries the same tables each time. Change the seed to try others.
fn seeded() -> ProptestConfig {
    ProptestConfig { cases: 60, rng_seed: RngSeed::Fixed(19), failure_persistence: None, ..ProptestConfig::default() }
}

proptest! {
    #![proptest_config(seeded())]

    #[test]
    fn a_table_reads_the_same_however_it_was_saved(rows in rows(), saved in saved()) {
        let due: Vec<Vec<String>> =
            rows.iter().map(|row| row.iter().map(|cell| cell.replace('\n', " ")).collect()).collect();
        let (file, encoding) = saved.text(&rows);
        let format = Format { encoding: encoding.map(|name| name.parse().unwrap()), ..Format::default() };
        prop_assert_eq!(&texts(&import_records(Table::open(&file[..], &format).unwrap(), &COLUMNS).unwrap()), &due);
        prop_assert_eq!(&read(&saved.xlsx(&rows)), &due, "xlsx");
        prop_assert_eq!(&read(&saved.ods(&rows)), &due, "ods");
    }

    /// Text that a spreadsheet would evaluate or alter is escaped when it is written.
    #[test]
    fn written_tables_read_back_unchanged(rows in rows(), text in "[=+@'0-9А-Яү.,;\" -]{1,12}[а-я0-9]") {
        let mut table = tamga_spreadsheets::Table::new("A", tamga_words::Language::Ru, COLUMNS.map(|column| column.names[0]));
        let mut due = Vec::new();
        for row in rows {
            let text = format!("x{text}{}", row[1]).replacen('x', if row[0].len() > 2 { "" } else { "'" }, 1);
            due.push(vec![row[0].clone(), plain(&text), row[2].clone()]);
            table.push([row[0].clone(), text, row[2].clone()]);
        }
        for form in [tamga_spreadsheets::Form::Workbook, tamga_spreadsheets::Form::Csv, tamga_spreadsheets::Form::Plain] {
            prop_assert_eq!(&read(&table.write(form).unwrap()), &due, "{:?}", form);
        }
    }

    #[test]
    fn arbitrary_bytes_never_panic(head in prop::sample::select(vec![&b""[..], b"PK\x03\x04", b"\xff\xfe", b"sep=;\n"]), noise in prop::collection::vec(any::<u8>(), 0..300)) {
        let bytes = [head, &noise].concat();
        let _ = read_records(&bytes[..], &COLUMNS);
        let _ = read_records(&bytes[..], &[]);
    }
}

#[test]
fn merged_missing_and_unexpected_headings_are_handled() {
    // A two-row heading, as a spreadsheet saves cells that were merged horizontally and vertically.
    let merged = "УИК;Участок;;Голосов;\n;Название;Избирателей;А;Б\n1;Клуб;10;4;6\n";
    let mut table = Table::open(merged.as_bytes(), &Format::default()).unwrap();
    let heading = table.heading(&[]).unwrap();
    assert_eq!(heading.names, ["УИК", "Название", "Избирателей", "А", "Б"]);
    assert_eq!((heading.rows, table.next_unchecked_row().unwrap().unwrap().line), (2, 3));
    assert_eq!(read(merged.as_bytes()), [["1", "Клуб", "10"]]);
    // The first row is data.
    let mut table = Table::open(&b"1;20;30\n2;40;50\n"[..], &Format::default()).unwrap();
    assert_eq!(table.heading(&[]).unwrap().rows, 0);
    assert_eq!(table.next_unchecked_row().unwrap().unwrap().text(1), "20");
    let error = read_records("УИК;Адрес\n1;Ленина 5\n".as_bytes(), &COLUMNS).unwrap_err().to_string();
    assert!(error.contains("line 1: the table has no column \"Название\"") && error.contains("\"Адрес\""), "{error}");
    let twice = read_records("УИК;Name;name\n1;a;b\n".as_bytes(), &COLUMNS);
    assert_eq!(
        read_records("УИК;Название\n;\n".as_bytes(), &COLUMNS).unwrap_err().to_string(),
        "the table has no rows below its heading"
    );
    assert!(twice.is_ok() || twice.unwrap_err().to_string().contains("both called"));
}

/// The quote before `Дом` closes the one before `Школа`, so everything between them would become one cell.
#[test]
fn unclosed_quotation_mark_is_reported_and_loses_no_rows() {
    let unclosed = "УИК;Название;Избирателей\n1;\"Школа;5\n2;Клуб;6\n3;\"Дом;7\n";
    let error = read_records(unclosed.as_bytes(), &COLUMNS).unwrap_err();
    assert!(matches!(error, TableError::TooLong { line: 2 }), "{error}");
    let lines = "УИК;Название;Избирателей\n1;\"Школа \"\"Надежда\"\"\nи клуб\";5\n";
    assert_eq!(read(lines.as_bytes()).len(), 1);
}

#[test]
fn formula_error_value_is_rejected_as_a_name() {
    for value in ["#N/A", "#Н/Д", "#REF!", "#ИМЯ?"] {
        let error = read_records(format!("УИК;Название\n1;Клуб\n2;{value}\n").as_bytes(), &COLUMNS).unwrap_err();
        assert!(matches!(error, TableError::Formula { line: 3, .. }) && error.to_string().contains(value), "{error}");
    }
    assert_eq!(read("УИК;Название\n1;#5\n".as_bytes()), [["1", "#5", ""]]);
}

#[test]
fn workbook_reader_distinguishes_numbers_dates_and_sheets() {
    let mut book = rust_xlsxwriter::Workbook::new();
    let date = rust_xlsxwriter::Format::new().set_num_format("dd.mmm");
    let sheet = book.add_worksheet();
    sheet.write_string(0, 0, "УИК").unwrap().write_string(0, 1, "Название").unwrap();
    sheet.write_number_with_format(1, 0, 45_748, &date).unwrap().write_number(1, 1, 20_101_199_000_123.0).unwrap();
    let records = read_records(&book.save_to_buffer().unwrap(), &COLUMNS).unwrap();
    let [station, name, _] = &records.rows[0].cells[..] else { panic!() };
    assert_eq!(
        (station.text.as_str(), station.kind, name.text.as_str(), name.kind),
        ("2025-04-01", Kind::Date, "20101199000123", Kind::Number)
    );
    assert_eq!(records.rows[0].figure(0), Err(NotWhole::Date));
    // Chart sheets and empty sheets are not tables.
    book.add_worksheet().write_string(0, 0, "x").unwrap();
    book.add_worksheet().set_name("Пустой").unwrap();
    let mut chart = rust_xlsxwriter::Chart::new(rust_xlsxwriter::ChartType::Column);
    chart.add_series().set_values("Sheet1!$A$2:$A$2");
    book.add_chartsheet().insert_chart(0, 0, &chart).unwrap();
    let bytes = book.save_to_buffer().unwrap();
    let error = read_records(&bytes, &COLUMNS).unwrap_err().to_string();
    assert!(error.contains(r#"("Sheet1", "Sheet2")"#) && error.contains("--sheet"), "{error}");
    let of = |name: &str| Table::open(&bytes[..], &Format { sheet: Some(name.to_owned()), ..Format::default() });
    for name in ["Sheet1", "sheet1 "] {
        assert_eq!(import_records(of(name).unwrap(), &COLUMNS).unwrap(), records);
    }
    let error = of("Протоколы").unwrap_err().to_string();
    assert!(error.contains(r#"no sheet “Протоколы”; its sheets are "Sheet1", "Sheet2", "Пустой""#), "{error}");
    assert!(matches!(import_records(of("Пустой").unwrap(), &COLUMNS), Err(TableError::Empty)));
    let text = Table::open(&b"1;2"[..], &Format { sheet: Some("Sheet1".to_owned()), ..Format::default() });
    assert!(matches!(text, Err(TableError::NoSheets { .. })));
}

/// A rehearsal's stations open at midnight.
#[test]
fn midnight_in_a_workbook_is_read_as_a_time() {
    let mut book = rust_xlsxwriter::Workbook::new();
    let time = rust_xlsxwriter::Format::new().set_num_format("hh:mm");
    let sheet = book.add_worksheet();
    sheet.write_string(0, 0, "УИК").unwrap().write_string(0, 1, "Название").unwrap();
    for (row, share_of_the_day) in [(1, 0.0), (2, 0.25)] {
        sheet.write_number(row, 0, row).unwrap();
        sheet.write_number_with_format(row, 1, share_of_the_day, &time).unwrap();
    }
    let read = read(&book.save_to_buffer().unwrap());
    assert_eq!(read, [["1", "1899-12-31T00:00:00", ""], ["2", "1899-12-31T06:00:00", ""]]);
}

#[test]
fn file_that_is_not_a_readable_table_gives_a_specific_error() {
    let letter = archive(&[("word/document.xml", b"<w/>")]);
    let text = archive(&[("mimetype", b"application/vnd.oasis.opendocument.text"), ("content.xml", b"<w/>")]);
    let picture: Vec<u8> = b"\x89PNG\r\n".iter().copied().chain((0..2_000_u32).map(|byte| (byte * 7) as u8)).collect();
    for file in [&letter[..], &text, &picture, b"%PDF-1.7", "\u{feff}\n<html><table>".as_bytes(), b"<?xml version"] {
        let error = read_records(file, &COLUMNS).unwrap_err();
        assert!(matches!(error, TableError::NoTable), "{error}");
    }
    let name: Vec<u8> = "EncryptedPackage".encode_utf16().flat_map(u16::to_le_bytes).collect();
    let old = [&[0xd0, 0xcf, 0x11, 0xe0][..], &[0; 100_000]].concat();
    assert!(matches!(read_records(&[&old[..], &name].concat(), &COLUMNS), Err(TableError::Locked)));
    assert!(matches!(read_records(&old, &COLUMNS), Err(TableError::OldBook)));
}

#[test]
fn a_small_file_that_unpacks_to_a_large_one_is_refused_quickly() {
    let started = Instant::now();
    // The declared size is enough to refuse the file. It is in the central directory at the end of the archive.
    let mut bomb = archive(&[("xl/workbook.xml", b""), ("xl/worksheets/sheet1.xml", b"<worksheet/>")]);
    let list = bomb.windows(4).rposition(|four| four == b"PK\x01\x02").unwrap();
    bomb[list + 24..list + 28].copy_from_slice(&(600_u32 << 20).to_le_bytes());
    let refused = |bytes: &[u8], what: &str| {
        let error = read_records(bytes, &COLUMNS).unwrap_err();
        assert!(matches!(error, TableError::TooLarge { .. }) && error.to_string().contains(what), "{error}");
    };
    refused(&bomb, "512 MiB when unpacked");
    let wide = ["x"; 5_000].join(";") + "\n";
    assert!(matches!(read_records(wide.as_bytes(), &COLUMNS), Err(TableError::TooLong { line: 1 })));
    // One cell that is repeated a billion times.
    let cell = "<table:table-cell office:value-type=\"string\" table:number-columns-repeated=\"1000\"><text:p>x</text:p></table:table-cell>";
    refused(
        &ods(&format!("<table:table-row table:number-rows-repeated=\"1000000\">{cell}</table:table-row>")),
        &BOOK_CELLS_MAX.to_string(),
    );
    assert!(started.elapsed() < Duration::from_secs(20));
}
