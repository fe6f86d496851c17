//! Workbooks as people see them, old and binary workbooks, and web pages that are called `.xls`.

use super::{COLUMNS, archive, ods, read, read_records};
use rust_xlsxwriter::{Format as CellFormat, FormatScript, Formula, Workbook, Worksheet};
use std::io::{Cursor, Write as _};
use tamga_tables::read::{Defect, Format, Measure, NotWhole, Table, TableError, places_of};
use tamga_words::spelling::same;

const CLEAN: [[&str; 3]; 1] = [["7", "Үй", ""]];

#[track_caller]
fn assert_defect(file: &[u8], expected: Defect) {
    let result = read_records(file, &COLUMNS);
    assert!(matches!(result, Err(TableError::Row { line: 2, defect }) if defect == expected), "{result:?}");
}

fn xlsx(edit: impl FnOnce(&mut Worksheet)) -> Vec<u8> {
    let mut book = Workbook::new();
    let sheet = book.add_worksheet().set_name("A & B").unwrap();
    sheet.write_row(0, 0, ["Station", "Name", "Voters"]).unwrap().write(1, 0, 7).unwrap().write(1, 1, "Үй").unwrap();
    edit(sheet);
    book.save_to_buffer().unwrap()
}

#[test]
fn an_xlsx_sheet_is_read_as_it_is_displayed() {
    assert_defect(&xlsx(|sheet| _ = sheet.set_row_hidden(1).unwrap()), Defect::Hidden);
    let struck = CellFormat::new().set_font_strikethrough();
    assert_defect(&xlsx(|sheet| _ = sheet.write_with_format(1, 1, "Үй", &struck).unwrap()), Defect::StruckThrough);
    assert_defect(&xlsx(|sheet| _ = sheet.write(1, 2, Formula::new("=A2*2")).unwrap()), Defect::Uncomputed);
    let voters = |file: Vec<u8>| read_records(&file, &COLUMNS).unwrap().rows[0].figure(2);
    assert_eq!(voters(xlsx(|sheet| _ = sheet.write(1, 2, Formula::new("=A2*2").set_result("14")).unwrap())), Ok(14));
    assert_eq!(voters(xlsx(|sheet| _ = sheet.write(1, 2, 84.999_999_999_999_99).unwrap())), Ok(85));
    assert_eq!(voters(xlsx(|sheet| _ = sheet.write(1, 2, 1.512).unwrap())), Err(NotWhole::Fraction));
}

#[test]
fn xlsx_with_inconsistent_zip_timestamps_is_read() {
    let mut file = xlsx(|_| {});
    file[10] ^= 1;
    assert_eq!(read(&file), CLEAN);
}

#[test]
fn an_ods_sheet_is_read_as_it_is_displayed() {
    let cell = |text: &str| {
        format!("<table:table-cell office:value-type=\"string\"><text:p>{text}</text:p></table:table-cell>")
    };
    let sheet = |attribute: &str, name: &str, last: &str| {
        let heading = ["Station", "Name", "Voters"].map(cell).concat();
        let style = "<style:style style:name=\"T1\"><style:text-properties style:text-line-through-style=\"solid\"/></style:style>";
        let row = format!("<table:table-row {attribute}>{}{}{last}</table:table-row>", cell("7"), cell(name));
        ods(&format!("{style}<table:table-row>{heading}</table:table-row>{row}"))
    };
    assert_eq!(read(&sheet("", "Үй", "")), CLEAN);
    assert_defect(&sheet("table:visibility=\"filter\"", "Үй", ""), Defect::Hidden);
    assert_defect(&sheet("", "<text:span text:style-name=\"T1\">Үй</text:span>", ""), Defect::StruckThrough);
    assert_defect(&sheet("", "Үй", "<table:table-cell table:formula=\"of:=1\"/>"), Defect::Uncomputed);
}

fn utf16(text: &str) -> Vec<u8> {
    text.encode_utf16().flat_map(u16::to_le_bytes).collect()
}

fn words(words: &[u16]) -> Vec<u8> {
    words.iter().flat_map(|word| word.to_le_bytes()).collect()
}

/// Turns the part of a text after `^` into a formatting run with font 2, which is a superscript.
fn split_superscript(text: &str) -> (String, Vec<u8>) {
    let run = text.chars().position(|letter| letter == '^').map(|start| words(&[start as u16, 2]));
    (text.replace('^', ""), run.unwrap_or_default())
}

/// Builds an `.xls` file whose cells use shared strings. `name` fills that many further cells.
fn xls(hidden: bool, struck: bool, name: &str, copies: u16) -> Vec<u8> {
    xls_hiding_column(9, hidden, struck, name, copies)
}

fn xls_hiding_column(column: u16, hidden: bool, struck: bool, name: &str, copies: u16) -> Vec<u8> {
    let record = |kind: u16, data: &[u8]| [&kind.to_le_bytes(), &(data.len() as u16).to_le_bytes(), data].concat();
    let string = |text: &str| {
        let (text, runs) = split_superscript(text);
        let flags: &[u8] = if runs.is_empty() { &[1] } else { &[9, 1, 0] };
        [words(&[text.chars().count() as u16]), flags.into(), utf16(&text), runs].concat()
    };
    let globals = |sheet_start: u16| {
        let strings = [words(&[3, 0, 3, 0]), string("Station"), string("Name")].concat();
        [
            record(0x0809, &words(&[0x0600, 0x0005, 0, 0, 0, 0, 0, 0])),
            record(0x0031, &words(&[200, 0, 0, 400, 0, 0, 0, 0])),
            record(0x0031, &words(&[200, 8, 0, 400, 0, 0, 0, 0])),
            record(0x0031, &words(&[200, 0, 0, 400, 1, 0, 0, 0])),
            record(0x00e0, &words(&[0; 10])),
            record(0x00e0, &words(&[1, 0, 0, 0, 0, 0, 0, 0, 0, 0])),
            record(0x0085, &[words(&[sheet_start, 0, 0]), vec![1, 0, b'A']].concat()),
            record(0x00fc, &strings),
            record(0x003c, &string(name)),
            record(0x000a, &[]),
        ]
        .concat()
    };
    let mut stream = globals(globals(0).len() as u16);
    stream.extend(record(0x0809, &words(&[0x0600, 0x0010, 0, 0, 0, 0, 0, 0])));
    stream.extend(record(0x007d, &words(&[0, 0, 2_000, 0, 2, 0])));
    stream.extend(record(0x007d, &words(&[column, column, 2_000, 0, 3, 0])));
    stream.extend(record(0x0208, &words(&[1, 0, 2, 255, 0, 0, if hidden { 0x0120 } else { 0x0100 }, 15])));
    stream.extend([0, 1].into_iter().flat_map(|column| record(0x00fd, &words(&[0, column, 0, column, 0]))));
    stream.extend(record(0x0203, &[words(&[1, 0, 0]), 7_f64.to_le_bytes().into()].concat()));
    stream.extend((1..=1 + copies).flat_map(|row| record(0x00fd, &words(&[row, 1, struck.into(), 2, 0]))));
    stream.extend(record(0x000a, &[]));
    let mut container = cfb::CompoundFile::create(Cursor::new(Vec::new())).unwrap();
    container.create_stream("Workbook").unwrap().write_all(&stream).unwrap();
    container.into_inner().into_inner()
}

#[test]
fn an_xls_file_is_read_within_limits() {
    assert_eq!(read(&xls(false, false, "Үй", 0)), CLEAN);
    assert_defect(&xls(true, false, "Үй", 0), Defect::Hidden);
    assert_defect(&xls(false, true, "Үй", 0), Defect::StruckThrough);
    let bomb = read_records(&xls(false, false, &"ү".repeat(4_000), 60_000), &COLUMNS);
    assert!(matches!(bomb, Err(TableError::TooLarge { .. })), "{bomb:?}");
}

#[test]
fn damaged_xls_file_never_panics() {
    let file = xls(false, false, "Үй", 0);
    let start = file.windows(4).position(|four| four == [0x09, 0x08, 0x10, 0x00]).unwrap();
    let errors = (start..start + 300).filter(|at| {
        let mut damaged = file.clone();
        damaged[*at] ^= 0xff;
        read_records(&damaged, &COLUMNS).is_err()
    });
    assert!(errors.count() > 20);
}

fn xlsb(hidden: bool, struck: bool) -> Vec<u8> {
    xlsb_hiding_column(9, hidden, struck)
}

fn xlsb_hiding_column(column: u8, hidden: bool, struck: bool) -> Vec<u8> {
    xlsb_with_name(column, hidden, struck, "Үй")
}

fn xlsb_with_name(column: u8, hidden: bool, struck: bool, name: &str) -> Vec<u8> {
    let record = |kind: u16, data: &[u8]| {
        let kind = if kind < 128 { vec![kind as u8] } else { vec![kind as u8 | 0x80, (kind >> 7) as u8] };
        [&kind, &[data.len() as u8][..], data].concat()
    };
    let string = |text: &str| [(text.chars().count() as u32).to_le_bytes().into(), utf16(text)].concat();
    let row = |number: u8, flags: u8| record(0, &[number, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, flags, 0, 0, 0, 0, 0]);
    let cell = |column: u8, format: u8, text: &str| {
        record(6, &[vec![column, 0, 0, 0, format, 0, 0, 0], string(text)].concat())
    };
    let sheet = [
        record(129, &[]),
        record(148, &[0; 16]),
        record(60, &[0, 0, 0, 0, 0, 0, 0, 0, 0, 9, 0, 0, 0, 0, 0, 0, 2, 0]),
        record(60, &[column, 0, 0, 0, column, 0, 0, 0, 0, 9, 0, 0, 0, 0, 0, 0, 3, 0]),
        record(145, &[]),
        row(0, 0),
        cell(0, 0, "Station"),
        cell(1, 0, "Name"),
        row(1, if hidden { 0x10 } else { 0 }),
        record(5, &[[0; 8], 7_f64.to_le_bytes()].concat()),
        record(7, &[1, 0, 0, 0, struck.into(), 0, 0, 0, 0, 0, 0, 0]),
        record(146, &[]),
    ];
    let listed = [vec![0, 0, 0, 0, 1, 0, 0, 0], string("rId1"), string("A")].concat();
    let workbook = [record(131, &[]), record(156, &listed), record(144, &[]), record(157, &[]), record(132, &[])];
    let format = |font: u8| record(47, &[0, 0, 0, 0, font, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0]);
    let fonts =
        [record(43, &[200, 0, 0, 0]), record(43, &[200, 0, 8, 0]), record(43, &words(&[200, 0, 400, 1]))].concat();
    let (name, runs) = split_superscript(name);
    let item = [vec![1], string(&name), words(&[runs.len() as u16 / 4, 0]), runs].concat();
    let texts = [record(159, &words(&[1, 0, 1, 0])), record(19, &item), record(160, &[])];
    let styles = [fonts, record(617, &[2, 0, 0, 0]), format(0), format(1), record(618, &[])];
    let kind = "http://schemas.openxmlformats.org/officeDocument/2006/relationships/worksheet";
    let related = format!(
        "<Relationships><Relationship Id=\"rId1\" Type=\"{kind}\" Target=\"worksheets/sheet1.bin\"/></Relationships>"
    );
    archive(&[
        ("xl/workbook.bin", &workbook.concat()),
        ("xl/_rels/workbook.bin.rels", related.as_bytes()),
        ("xl/styles.bin", &styles.concat()),
        ("xl/sharedStrings.bin", &texts.concat()),
        ("xl/worksheets/sheet1.bin", &sheet.concat()),
    ])
}

#[test]
fn an_xlsb_file_is_read() {
    assert_eq!(read(&xlsb(false, false)), CLEAN);
    assert_defect(&xlsb(true, false), Defect::Hidden);
    assert_defect(&xlsb(false, true), Defect::StruckThrough);
}

#[test]
fn a_web_page_or_xml_with_a_table_is_read() {
    let page = "<!DOCTYPE html><script>if (a<b) write('<table><tr><td>x')</script><table><tr><td>Title</table>\
                <TABLE border=1><tr><th>Station<th title='a > b'>Name<tr><td>&nbsp;7</td><td><b>&#1198;й</b><!-- <td> --></TABLE>";
    let quoted: String = page.bytes().map(|byte| format!("={byte:02X}=\r\n")).collect();
    let web_archive = format!("MIME-Version: 1.0\r\nContent-Transfer-Encoding: quoted-printable\r\n\r\n{quoted}");
    let xml = "<?xml version=\"1.0\"?><Workbook><Worksheet ss:Name=\"A\"><Table><Row><Cell><Data>Station</Data></Cell>\
               <Cell ss:Index=\"3\"><Data>Name</Data></Cell></Row><Row><Cell ss:MergeAcross=\"1\"><Data ss:Type=\"Number\">\
               7.0</Data></Cell><Cell><Data>Үй</Data><Comment><Data>x</Data></Comment></Cell></Row></Table></Worksheet></Workbook>";
    for file in [page.into(), utf16(&format!("\u{feff}{page}")), web_archive.into(), xml.into()] {
        assert_eq!(read(&file), CLEAN);
    }
    let merged = "<table><tr><td>Station<td>Name<td>Voters<tr><td>7<td rowspan=2>Үй<td>1<tr><td>8<td>2</table>";
    assert_eq!(read(merged.as_bytes())[1], ["8", "", "2"]);
    assert_defect(page.replace("<b>", "<s>").as_bytes(), Defect::StruckThrough);
    let error = |text: &str| read_records(text.as_bytes(), &COLUMNS).unwrap_err().to_string();
    assert!(error(page.trim_end_matches("</TABLE>")).contains("ends inside the table"));
    assert!(error(&format!("{page}{merged}")).contains("--sheet"));
}

#[test]
fn footnote_mark_never_becomes_a_digit_in_any_workbook() {
    let plain = CellFormat::new();
    let raised = CellFormat::new().set_font_script(FormatScript::Superscript);
    let runs = [(&plain, "51"), (&raised, "2")];
    let mut inline = Workbook::new();
    let sheet = inline.add_worksheet_with_constant_memory().unwrap().write_row(0, 0, ["Station", "Name"]).unwrap();
    sheet.write(1, 0, 7).unwrap().write_rich_string(1, 1, &runs).unwrap();
    let cell = |text: &str| {
        format!("<table:table-cell office:value-type=\"string\"><text:p>{text}</text:p></table:table-cell>")
    };
    let rows = [["Station", "Name"], ["7", "51<text:span text:style-name=\"T1\">2</text:span>"]]
        .map(|cells| format!("<table:table-row>{}</table:table-row>", cells.map(cell).concat()));
    let style =
        "<style:style style:name=\"T1\"><style:text-properties style:text-position=\"super 58%\"/></style:style>";
    for (format, file) in [
        ("shared", xlsx(|sheet| _ = sheet.write_rich_string(1, 1, &runs).unwrap())),
        ("inline", inline.save_to_buffer().unwrap()),
        ("ods", ods(&format!("{style}{}", rows.concat()))),
        ("xls", xls(false, false, "51^2", 0)),
        ("xlsb", xlsb_with_name(9, false, false, "51^2")),
    ] {
        assert_eq!(read(&file), [["7", "51²", ""]], "{format}");
        assert_eq!(read_records(&file, &COLUMNS).unwrap().rows[0].figure(1), Ok(51), "{format}");
    }
    let bold = CellFormat::new().set_bold();
    let file = xlsx(|sheet| _ = sheet.write_rich_string(1, 2, &[(&plain, "51"), (&bold, "2")]).unwrap());
    assert_eq!(read_records(&file, &COLUMNS).unwrap().rows[0].figure(2), Ok(512));
}

#[test]
fn cell_of_a_web_page_is_read_as_a_browser_shows_it() {
    for (cell, expected) in [
        ("51<sup>1</sup>", Some(51)),
        ("5<sup>1</sup>1", None),
        ("<sup>51</sup>", None),
        ("51<sub><b>1</b></sub>", Some(51)),
        ("51<span style='vertical-align: super'>1</span>", Some(51)),
        ("51<a href='#note'>1</a>", None),
        ("<span class=sortkey>1</span>51", None),
        ("<span style='display:none'>1</span>51", Some(51)),
        ("<span hidden><span>1</span>2<br>3</span>51", Some(51)),
        ("51<i style='visibility: hidden'>1", Some(51)),
        ("<input hidden>51<sup hidden>1</sup>", Some(51)),
        ("<b>5</b>1", Some(51)),
        ("<a class=votes href='/7'>51</a> <small>(12 %)</small>", Some(51)),
    ] {
        let page =
            format!("<table><tr><td>Station<td>Name<td>Voters<tr><td>7<td>A<td>{cell}<tr><td>8<td>B<td>9</table>");
        let figures: Vec<_> =
            read_records(page.as_bytes(), &COLUMNS).unwrap().rows.iter().map(|row| row.figure(2).ok()).collect();
        assert_eq!(figures, [expected, Some(9)], "{cell}");
    }
}

#[test]
fn every_character_reference_and_cdata_section_becomes_text() {
    let page = "<title/><style>td > b { content: '<td>' }</style><table><tr><td>Station<td>Name\
                <tr><td>7<td>Caf&eacute; &bdquo;&Dcy;&ldquo; R&D <![CDATA[<b>&amp;]]></table>";
    assert_eq!(read(page.as_bytes()), [["7", "Café „Д“ R&D <b>&amp;", ""]]);
}

#[test]
fn archives_and_encrypted_files_give_specific_errors() {
    assert!(matches!(read_records(&archive(&[("table.csv", b"1;2")]), &COLUMNS), Err(TableError::Archive)));
    let locked = archive(&[("META-INF/manifest.xml", b"<manifest:encryption-data/>"), ("content.xml", b"\xff\x00")]);
    assert!(matches!(read_records(&locked, &COLUMNS), Err(TableError::Locked)));
}

#[test]
fn a_table_that_ends_at_a_spreadsheets_last_row_needs_a_total() {
    let read_all = |rows: usize, last: &str| {
        let text = "1;2\n".repeat(rows) + last;
        let mut table = Table::open(text.as_bytes(), &Format::default())?;
        while table.next_unchecked_row()?.is_some() {}
        Ok(())
    };
    for rows in [65_536, 1_048_576] {
        assert!(matches!(read_all(rows, ""), Err(TableError::CutOff { .. })));
    }
    read_all(65_535, "").unwrap();
    read_all(65_535, "Total;65535").unwrap();
    read_all(65_536, "Total;65536").unwrap();
}

#[test]
fn a_hidden_column_with_values_is_rejected_in_every_format() {
    let rows = |row: &str, cell: &dyn Fn(&str) -> String| {
        [["Station", "Name"], ["7", "Үй"]].map(|cells| format!("<{row}>{}</{row}>", cells.map(cell).concat())).concat()
    };
    let ods_rows = rows("table:table-row", &|text| {
        format!("<table:table-cell office:value-type=\"string\"><text:p>{text}</text:p></table:table-cell>")
    });
    let html_rows = rows("tr", &|text| format!("<td>{text}</td>"));
    let xml_rows = rows("Row", &|text| format!("<Cell><Data>{text}</Data></Cell>"));
    let files = |column: u8| {
        let before = format!("<table:table-column table:number-columns-repeated=\"{column}\"/>");
        [
            xlsx(|sheet| _ = sheet.set_column_hidden(column.into()).unwrap()),
            xlsx(|sheet| _ = sheet.set_column_width(column.into(), 0).unwrap()),
            ods(&format!("{before}<table:table-column table:visibility=\"collapse\"/>{ods_rows}")),
            xls_hiding_column(column.into(), false, false, "Үй", 0),
            xlsb_hiding_column(column, false, false),
            format!("<table><col span={column}><col style='display: none'>{html_rows}</table>").into(),
            format!("<?xml?><Table><Column ss:Span=\"{}\"/><Column ss:Hidden=\"1\"/>{xml_rows}</Table>", column - 1)
                .into(),
        ]
    };
    let hidden_cell = format!("<table>{}</table>", html_rows.replace("<td>Үй", "<td hidden>Үй")).into_bytes();
    for (format, file) in files(1).into_iter().chain([hidden_cell]).enumerate() {
        let result = read_records(&file, &COLUMNS);
        assert!(
            matches!(&result, Err(TableError::HiddenColumns { columns }) if columns.contains('B')),
            "{format}: {result:?}"
        );
    }
    // A hidden column without values changes nothing.
    for file in files(3) {
        assert_eq!(read(&file), CLEAN);
    }
    let far_right = xlsx(|sheet| _ = sheet.write(1, 27, "x").unwrap().set_column_range_hidden(3, 16_383).unwrap());
    assert!(read_records(&far_right, &COLUMNS).unwrap_err().to_string().contains("AB"));
}

/// Builds an `.xlsx` file with a valid table in the sheet `Small`, and with `content` in the sheet `Large`.
fn xlsx_with_large_sheet(content: &str) -> Vec<u8> {
    let mut book = Workbook::new();
    book.add_worksheet().set_name("Large").unwrap();
    let small = book.add_worksheet().set_name("Small").unwrap();
    small.write_row(0, 0, ["Station", "Name"]).unwrap().write_row(1, 0, ["7", "Үй"]).unwrap();
    let mut original = zip::ZipArchive::new(Cursor::new(book.save_to_buffer().unwrap())).unwrap();
    let mut parts = Vec::new();
    for index in 0..original.len() {
        let mut part = original.by_index(index).unwrap();
        let name = part.name().unwrap().into_owned();
        let text = std::io::read_to_string(&mut part).unwrap();
        let is_large = name.ends_with("sheet1.xml");
        parts.push((name, if is_large { format!("<worksheet>{content}</worksheet>") } else { text }));
    }
    archive(&parts.iter().map(|(name, text)| (name.as_str(), text.as_bytes())).collect::<Vec<_>>())
}

#[test]
fn a_sheet_above_the_cell_limit_is_rejected_from_its_dimensions_or_while_it_is_read() {
    let open = |file: &[u8], sheet: &str| {
        Table::open(file, &Format { sheet: Some(sheet.to_owned()), ..Format::default() }).map(drop)
    };
    let is_too_large = |result| matches!(result, Err(TableError::TooLarge { what: Measure::Cells, .. }));
    let dimension = "<dimension ref=\"A1:H1000001\"/>";
    // The padding stands for the cells, so this can only be rejected without reading them.
    let declared = xlsx_with_large_sheet(&format!("{dimension}<sheetData>{}</sheetData>", " ".repeat(121_000_000)));
    assert!(is_too_large(open(&declared, "Large")));
    assert!(is_too_large(Table::open(&declared[..], &Format::default()).map(drop)));

    let row = |number: u32| format!("<row r=\"{number}\"><c r=\"EZZ{number}\"><v>1</v></c></row>");
    let undeclared =
        xlsx_with_large_sheet(&format!("<sheetData>{}</sheetData>", (1..2_000).map(row).collect::<String>()));
    assert!(is_too_large(open(&undeclared, "Large")));
    open(&undeclared, "Small").unwrap();

    // Formatting alone inflates the dimensions of a small table.
    open(&xlsx_with_large_sheet(&format!("{dimension}<sheetData>{}</sheetData>", row(1))), "Large").unwrap();
}

#[test]
fn letters_with_combining_marks_are_read_as_single_letters() {
    assert_eq!(read("Station;Name\n7;Үи\u{306}\n".as_bytes()), CLEAN);
    assert_eq!(places_of(&["Действительные".to_owned()], &["ДЕИ\u{306}СТВ*"]), [0]);
    assert_eq!(same("Зеле\u{308}ныи\u{306}"), same("Зелёный"));
}
