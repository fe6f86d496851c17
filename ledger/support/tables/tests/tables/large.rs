//! Tests workbooks that are too large to be built in memory.

#![allow(clippy::unwrap_used, reason = "a test")]

use calamine::{Data, Reader as _, Xlsx};
use std::io::{Cursor, Write as _};
use std::process::{Command, Stdio};
use tamga_spreadsheets::{Cell, Column, Form, Table, stream_workbook, workbook};
use tamga_words::Language;

/// Prints a workbook's cells, with a tab between them and a line for each row.
const PRINT_CELLS: &str = "
import io, openpyxl, sys
sheet = openpyxl.load_workbook(io.BytesIO(sys.stdin.buffer.read())).active
for row in sheet.values:
    print(*map(repr, row), sep='\\t')
";

fn heading() -> Table {
    let columns = ["a", "b", "c", "d"].map(Column::from).into_iter().chain([Column::from("Имя").name()]);
    Table::new("Округ <1> & 2", Language::Ru, columns)
}

fn row(number: u32, text: &str) -> Vec<Cell> {
    let count = [Cell::Empty, Cell::Number(number.into()), Cell::Number(1 << 50)][number as usize % 3].clone();
    vec![count, Cell::Share(2_500), Cell::Flag(number.is_multiple_of(2)), Cell::Time(1_764_500_000_000), text.into()]
}

fn rows(count: u32) -> impl Iterator<Item = Vec<Cell>> {
    let texts = ["Үлгүев <&> \"№ 5\"", "=1+1", " 007 ", "a\u{1}b\r\nc", "_x0041_", "_x0041_", ""].into_iter().cycle();
    (0..count).zip(texts).map(|(number, text)| row(number, text))
}

fn read(file: &[u8], sheet: usize) -> Vec<Vec<Data>> {
    Xlsx::new(Cursor::new(file)).unwrap().worksheets().remove(sheet).1.rows().map(<[Data]>::to_vec).collect()
}

#[test]
fn large_sheet_has_the_same_cells_as_a_small_one() {
    // The rows repeat after 42, apart from the counts.
    let small = read(&heading().write_streaming(Form::Workbook, rows(42)).unwrap(), 0);
    let file = stream_workbook(vec![(heading(), rows(42)), (heading(), rows(2_100))]).unwrap();
    assert_eq!(read(&file, 0), small);
    let large = read(&file, 1);
    assert_eq!((large.len(), &large[..43]), (2_101, &small[..]));
    assert_eq!((&large[2_099][1], &large[2_100]), (&Data::Float(2_098.0), &small[42]));

    // ExcelJS and R's openxlsx need each cell's address, and the latter shows a needless `xml:space` as text.
    let mut archive = zip::ZipArchive::new(Cursor::new(file)).unwrap();
    let mut read_part = |name| std::io::read_to_string(archive.by_name(name).unwrap()).unwrap();
    let xml = read_part("xl/worksheets/sheet2.xml") + &read_part("xl/sharedStrings.xml");
    assert_eq!(xml.matches("<c r=").count(), xml.matches("</c>").count());
    assert_eq!([xml.matches("xml:space").count(), xml.matches("xml:space=\"preserve\"> 007 <").count()], [1, 1]);
}

#[test]
fn streamed_rows_give_the_same_file_as_rows_in_memory() {
    let mut whole = heading();
    rows(1_100).for_each(|row| whole.push(row));
    for form in [Form::Csv, Form::Plain] {
        assert!(heading().write_streaming(form, rows(1_100)).unwrap() == whole.write(form).unwrap(), "{form:?}");
    }
    assert!(heading().write_streaming(Form::Workbook, rows(1_100)).unwrap() == workbook([&whole]).unwrap());
}

#[test]
#[ignore = ".ci/run: needs openpyxl"]
fn openpyxl_reads_every_cell_of_a_national_export() {
    // Four candidates in each of the country's stations.
    const ROWS: u32 = 4 * 2_619;
    let rows = (0..ROWS).map(|number| row(number, &format!("Үлгүев <&> № {number}")));
    let file = heading().write_streaming(Form::Workbook, rows).unwrap();
    let mut python = Command::new(std::env::var("TAMGA_PYTHON").unwrap_or_else(|_| "python3".to_owned()));
    python.args(["-X", "utf8", "-c", PRINT_CELLS]).stdin(Stdio::piped()).stdout(Stdio::piped());
    let mut python = python.spawn().unwrap();
    python.stdin.take().unwrap().write_all(&file).expect("openpyxl is installed");
    let printed = String::from_utf8(python.wait_with_output().unwrap().stdout).unwrap();
    let mut lines = printed.lines();
    assert_eq!(lines.next(), Some("'Имя'\t'a'\t'b'\t'c'\t'd'"));
    for number in 0..ROWS {
        let count = ["None", &number.to_string(), "'1125899906842624'"][number as usize % 3].to_owned();
        let flag = ["да", "нет"][number as usize % 2];
        let time = "datetime.datetime(2025, 11, 30, 16, 53, 20)";
        assert_eq!(lines.next().unwrap(), format!("'Үлгүев <&> № {number}'\t{count}\t0.25\t'{flag}'\t{time}"));
    }
    assert_eq!(lines.next(), None);
}
