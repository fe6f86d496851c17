//! Small workbooks that would take hundreds of megabytes once they are read.

use super::{COLUMNS, archive, ods, read_records};
use tamga_tables::read::{Measure, TableError};

/// Builds an `.xlsx` file with these shared texts, styles and rows.
fn xlsx(texts: &str, styles: &str, rows: &str) -> Vec<u8> {
    let link = |kind: &str, target: &str| {
        let kind = format!("http://schemas.openxmlformats.org/officeDocument/2006/relationships/{kind}");
        format!("<Relationships><Relationship Id=\"1\" Type=\"{kind}\" Target=\"{target}\"/></Relationships>")
    };
    archive(&[
        ("_rels/.rels", link("officeDocument", "xl/workbook.xml").as_bytes()),
        ("xl/_rels/workbook.xml.rels", link("worksheet", "worksheets/sheet1.xml").as_bytes()),
        ("xl/workbook.xml", b"<workbook><sheets><sheet name=\"A\" r:id=\"1\"/></sheets></workbook>"),
        ("xl/sharedStrings.xml", format!("<sst>{texts}</sst>").as_bytes()),
        ("xl/styles.xml", format!("<styleSheet>{styles}</styleSheet>").as_bytes()),
        ("xl/worksheets/sheet1.xml", format!("<worksheet><sheetData>{rows}</sheetData></worksheet>").as_bytes()),
    ])
}

#[test]
fn text_that_is_too_long_for_a_cell_is_refused_in_every_form() {
    let whole = "a".repeat(600_000);
    let pieces = format!("<r><t>{}</t></r>", "a".repeat(1_000)).repeat(600);
    let files = [
        xlsx(&format!("<si><t>{whole}</t></si>"), "", ""),
        xlsx(&format!("<si>{pieces}</si>"), "", ""),
        xlsx("", "", &format!("<row><c t=\"inlineStr\"><is>{pieces}</is></c></row>")),
        xlsx("", "", &format!("<!--{whole}-->")),
        ods(&format!(
            "<table:table-row><table:table-cell><text:p>{whole}</text:p></table:table-cell></table:table-row>"
        )),
        format!("<table><tr><td>{pieces}</table>").into_bytes(),
    ];
    for (index, file) in files.iter().enumerate() {
        let error = read_records(file, &COLUMNS).unwrap_err();
        assert!(error.to_string().contains("too long for a cell"), "{index}: {error}");
    }
}

#[test]
fn longest_cell_of_a_spreadsheet_program_is_read() {
    let texts = format!("<si><t>Station</t></si><si><t>Name</t></si><si><t>{}</t></si>", "&#1199;".repeat(32_767));
    let rows =
        "<row><c t=\"s\"><v>0</v></c><c t=\"s\"><v>1</v></c></row><row><c><v>7</v></c><c t=\"s\"><v>2</v></c></row>";
    let records = read_records(&xlsx(&texts, "", rows), &COLUMNS).unwrap();
    assert_eq!(records.rows[0].text(1), "ү".repeat(32_767));
}

#[test]
fn content_that_is_stored_once_and_copied_often_is_refused() {
    let text = "a".repeat(30_000);
    let font = format!("<fonts><font><name val=\"{text}\"/></font></fonts>");
    let repeated = |rows: u32, text: &str| {
        ods(&format!(
            "<table:table-row table:number-rows-repeated=\"{rows}\"><table:table-cell office:value-type=\"string\" \
             table:number-columns-repeated=\"100\"><text:p>{text}</text:p></table:table-cell></table:table-row>"
        ))
    };
    let files = [
        xlsx(&format!("<si><t>{text}</t></si>"), "", &"<row><c t=\"s\"><v>0</v></c></row>".repeat(15_000)),
        xlsx("", &format!("{font}<cellXfs>{}</cellXfs>", "<xf fontId=\"0\"/>".repeat(15_000)), ""),
        repeated(150, &text),
        repeated(70_000, "a"),
    ];
    for (index, file) in files.iter().enumerate() {
        let error = read_records(file, &COLUMNS).unwrap_err();
        assert!(matches!(error, TableError::TooLarge { what: Measure::Unpacked, .. }), "{index}: {error}");
    }
}
