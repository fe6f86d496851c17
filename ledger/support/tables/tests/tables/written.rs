//! Tests with third-party readers that written tables read back unchanged, and that no text can become a formula.

#![allow(clippy::unwrap_used, reason = "a test")]

use calamine::{Data, Reader as _, Xlsx};
use proptest::prelude::*;
use std::io::Cursor;
use tamga_spreadsheets::{CELL_MAX, Cell, Column, Form, Table, no_formula, workbook};
use tamga_words::Language;

fn table(cells: &[Cell]) -> Table {
    let mut table = Table::new("Т", Language::Ru, (0..cells.len()).map(|number| format!("к{number}")));
    table.push(cells.iter().cloned());
    table
}

/// Returns the only row below the heading.
fn sheet_row(table: &Table) -> Vec<Data> {
    let mut book: Xlsx<_> = Xlsx::new(Cursor::new(table.write(Form::Workbook).unwrap())).unwrap();
    let sheet = book.worksheet_range_at(0).unwrap().unwrap();
    let mut row = sheet.rows().nth(1).map_or_else(Vec::new, <[Data]>::to_vec);
    row.resize(table.rows()[0].len(), Data::Empty);
    row
}

fn csv_row(table: &Table, form: Form) -> Vec<String> {
    let bytes = table.write(form).unwrap();
    let (delimiter, from) = if form == Form::Csv { (b';', 3) } else { (b',', 0) };
    let mut reader = csv::ReaderBuilder::new().delimiter(delimiter).from_reader(&bytes[from..]);
    reader.records().next().unwrap().unwrap().iter().map(str::to_owned).collect()
}

fn without_apostrophe(cell: &str) -> &str {
    cell.strip_prefix('\'').unwrap_or(cell)
}

proptest! {
    #![proptest_config(ProptestConfig { cases: 64, failure_persistence: None, ..Default::default() })]

    #[test]
    fn text_cells_round_trip(texts in prop::collection::vec(
        prop_oneof![any::<String>(), "[-=+@'0-9., :/eE;\"\r\n\t_x]{0,12}", "[а-яүөң ]{0,9}"], 1..6
    )) {
        let cells: Vec<Cell> = texts.iter().map(Cell::from).collect();
        let table = table(&cells);
        for (text, read) in texts.iter().zip(sheet_row(&table)) {
            // An empty text is an empty cell.
            let expected = if text.is_empty() { Data::Empty } else { Data::String(text.clone()) };
            prop_assert_eq!(read, expected);
        }
        for form in [Form::Csv, Form::Plain] {
            for (text, read) in texts.iter().zip(csv_row(&table, form)) {
                prop_assert_eq!(without_apostrophe(&read), text);
                // In the format for programs, numbers keep their signs.
                let figure = read.trim_start().len() == 1 || form == Form::Plain && read.trim_start_matches(['+', '-']).parse::<f64>().is_ok();
                prop_assert!(figure || !read.trim_start().starts_with(['=', '+', '-', '@']), "{read:?}");
            }
        }
    }

    #[test]
    fn numeric_cells_round_trip(number: i64, share in 0..=10_000_u32, ms in 0..4_102_444_800_000_u64) {
        let table = table(&[Cell::Number(number), Cell::Share(share), Cell::Time(ms)]);
        let row = sheet_row(&table);
        prop_assert_eq!(row[0].to_string(), number.to_string());
        prop_assert!(matches!(row[1], Data::Float(read) if (read * 10_000.0).round() == f64::from(share)));
        let days = (ms / 1_000 + 6 * 3_600) as f64 / 86_400.0 + 25_569.0;
        prop_assert!(matches!(&row[2], Data::DateTime(read) if (read.as_f64() - days).abs() < 1e-6));
        let row = csv_row(&table, Form::Csv);
        prop_assert_eq!(without_apostrophe(&row[0]), number.to_string());
        prop_assert_eq!(row[1].replace([',', '%'], "").parse(), Ok(share));
        prop_assert_eq!(csv_row(&table, Form::Plain), [number.to_string(), share.to_string(), ms.to_string()]);
    }
}

#[test]
fn text_that_a_spreadsheet_would_alter_is_escaped() {
    let written = |text: &str| csv_row(&table(&[text.into()]), Form::Csv).remove(0);
    for kept in ["Үлгүев Көчүрмө", "42", "0", "10:00", "2025-11-30", "-", "–", "№ 12/3", "12345678901", "5 мая", "."]
    {
        assert_eq!(written(kept), kept);
    }
    let changed = [
        "=1+1",
        " =1",
        "\u{feff}=1",
        "+996312",
        "-5",
        "@a",
        "＝1",
        "0011",
        "10000000000001",
        "1.2",
        "12/3",
        "1e5",
        "5%",
        "'a",
    ];
    for changed in changed {
        assert_eq!(written(changed), format!("'{changed}"));
    }
    assert_eq!((no_formula("-5"), no_formula("=5")), ("-5".into(), "'=5".into()));
}

#[test]
fn name_columns_come_first_and_proof_columns_last() {
    let columns = [
        Column::new("root", "Корень").proof(),
        Column::new("elected", "Избран"),
        Column::new("name_ru", "Имя").name(),
        Column::new("why", "Почему"),
        Column::from("Для людей").for_people(),
        Column::new("ms", "Для программ").for_programs(),
    ];
    let mut table = Table::new("Т", Language::Ru, columns);
    let why = Cell::Code("lot".to_owned(), "жребий".to_owned());
    table.push([Cell::from("r"), true.into(), "Асанов".into(), why, 1_u32.into(), 2_u32.into(), "no column".into()]);
    table.push([Cell::from("r")]);
    let text = |form| String::from_utf8(table.write(form).unwrap()).unwrap();
    assert_eq!(text(Form::Csv), "\u{feff}Имя;Избран;Почему;Для людей;Корень\r\nАсанов;да;жребий;1;r\r\n;;;;r\r\n");
    assert_eq!(text(Form::Plain), "root,elected,name_ru,why,ms\nr,1,Асанов,lot,2\nr,,,,\n");
}

#[test]
fn workbook_has_one_sheet_per_table_and_is_reproducible() {
    let long = "ы".repeat(CELL_MAX + 1);
    let titles =
        ["Округ 1/2: кандидаты и ещё очень много слов", "Округ 1/2: кандидаты и ещё очень много букв", "", "'"];
    let tables = titles.map(|title| {
        let mut table = Table::new(title, Language::Ky, ["Аты"]);
        table.push([long.as_str()]);
        table
    });
    let bytes = workbook(&tables).unwrap();
    assert_eq!(bytes, workbook(&tables).unwrap());
    let mut book: Xlsx<_> = Xlsx::new(Cursor::new(bytes)).unwrap();
    assert_eq!(book.sheet_names(), ["Округ 1 2  кандидаты и ещё очен", "Округ 1 2  кандидаты и ещ 2", "3", "4"]);
    let cell = book.worksheet_range_at(0).unwrap().unwrap().get_value((1, 0)).unwrap().to_string();
    assert_eq!((cell.chars().count(), cell.ends_with("ы…")), (CELL_MAX, true));
}

#[test]
fn english_csv_has_commas_and_decimal_points_and_is_safe_where_semicolons_separate() {
    let mut table = Table::new("", Language::En, ["Name", "Share"]);
    table.push([Cell::from("Asanov, Bakyt; junior"), Cell::Share(3_690)]);
    table.push([Cell::from("=1;=2; \"@3\n-4"), Cell::Empty]);
    let file = String::from_utf8(table.write(Form::Csv.for_language(Language::En)).unwrap()).unwrap();
    assert_eq!(file, "\u{feff}Name,Share\r\n\"Asanov, Bakyt; junior\",36.90%\r\n\"'=1;'=2;' \"\"@3\n'-4\",\r\n");
    assert_eq!(Form::Csv.for_language(Language::Ky), Form::Csv);
}
