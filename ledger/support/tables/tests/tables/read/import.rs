//! Tests the checks that `Table::import` and `Table::stream` apply whatever the importer does.

use std::ops::ControlFlow;
use tamga_tables::read::{Column, Defect, Format, ImportErrors, ImportPlan, Omissions, Table, TableError, Usage};

const COLUMNS: [Column<'static>; 2] = [Column::due("station", &["УИК"]), Column::due("name", &["ФИО"])];

/// Imports the stations' cells with an importer that checks nothing.
fn import(text: &str, plan: &ImportPlan<'_>) -> Result<(Vec<String>, Omissions), ImportErrors<Defect>> {
    let table = Table::open(text.as_bytes(), &Format::default())?;
    let imported = table.import(
        plan,
        |_, defect| defect,
        |table, _| Ok(table.records.rows.iter().map(|row| row.text(0).to_owned()).collect()),
    );
    Ok(imported?.report(|stations, omitted| (stations, omitted)))
}

#[test]
fn import_reports_row_defects_and_unconfirmed_columns_together() {
    let text = "УИК;ФИО;Статус\n1;А;\n2;Б;выбыл\n3;В;;лишнее\n";
    let plan = ImportPlan::new(&COLUMNS, 10);
    let rejected = import(text, &plan).unwrap_err();
    assert!(matches!(rejected.table, Some(TableError::Unconfirmed { .. })), "{rejected:?}");
    assert_eq!(rejected.rows, [(4, Defect::Width { cells: 4, expected: 3 })]);

    let ignored = ["статус".to_owned()];
    let plan = plan.confirming(&|column| column.looks_important(&[]), &ignored);
    let (stations, omitted) = import(&text.replace(";лишнее", ""), &plan).unwrap();
    assert_eq!((stations.len(), omitted.columns[0].label()), (3, "Статус".to_owned()));
}

#[test]
fn empty_cells_are_filled_down_only_if_the_plan_allows_and_are_listed() {
    let text = "УИК;ФИО\n1;А\n;Б\nУИК № 2;\n;В\n";
    assert_eq!(import(text, &ImportPlan::new(&COLUMNS, 10)).unwrap().0, ["1", "", ""]);

    let (stations, omitted) = import(text, &ImportPlan::new(&COLUMNS, 10).filling_down(0, &|_| true)).unwrap();
    assert_eq!(stations, ["1", "1", "УИК № 2"]);
    assert_eq!((omitted.filled_down, omitted.filled_column.as_str()), (vec![3, 5], "УИК"));
}

#[test]
fn a_removal_is_noticed_far_down_an_unread_column() {
    let text = format!("УИК;ФИО;Прочее\n{}2;Б;выбыла\n", "1;А;учитель\n".repeat(10_001));
    let rejected = import(&text, &ImportPlan::new(&COLUMNS, 20_000)).unwrap_err();
    assert!(matches!(rejected.table, Some(TableError::Unconfirmed { .. })), "{rejected:?}");
}

/// Streams the stations' cells with an importer that checks nothing. Defects are returned as errors.
fn stream(text: &str) -> Result<(Vec<Result<String, Defect>>, Omissions), TableError> {
    let mut table = Table::open(text.as_bytes(), &Format::default())?;
    let heading = table.heading(&COLUMNS)?;
    let usage = Usage { required: vec![0, 1], ..Usage::default() };
    let mut stream = table.stream(&heading, usage)?;
    let mut rows = Vec::new();
    loop {
        match stream.convert_next(|row| row.text(0).into_owned())? {
            ControlFlow::Continue((_, row)) => rows.push(row),
            ControlFlow::Break(omitted) => return Ok((rows, omitted)),
        }
    }
}

#[test]
fn streamed_import_withholds_damaged_rows_and_finally_lists_its_omissions() {
    let (rows, omitted) = stream("Список\nУИК;ФИО;Адрес\n1;А;Ош\nУИК № 2;;\n2;Б;Ош;лишнее\nВсего: 3;;\n").unwrap();
    let defects = [Defect::Width { cells: 4, expected: 3 }, Defect::WrongCount { stated: 3, rows: 2 }];
    assert_eq!(rows, [Ok("1".to_owned()), Err(defects[0]), Err(defects[1])]);
    assert_eq!((omitted.titles, omitted.subheadings, omitted.totals), (vec![1], vec![4], vec![6]));
    assert_eq!(omitted.columns[0].label(), "Адрес");

    assert!(matches!(stream("УИК;ФИО;Прочее\n1;А;выбыл\n"), Err(TableError::Unconfirmed { .. })));
}

#[test]
fn rows_below_a_heading_that_announces_their_removal_are_not_imported() {
    let plan = ImportPlan::new(&COLUMNS, 10);
    for heading in ["Исключить из списка:", "Исключить по округу № 1", "Резерв", "Voters to be removed"]
    {
        for (text, line) in
            [(format!("{heading};\nУИК;ФИО\n1;А\n"), 1), (format!("УИК;ФИО\n1;А\n{heading};\n2;Б\n"), 3)]
        {
            assert_eq!(import(&text, &plan).unwrap_err().rows, [(line, Defect::RemovalHeading)], "{text}");
            assert_eq!(stream(&text).unwrap().0.last(), Some(&Err(Defect::RemovalHeading)), "{text}");
        }
    }
    assert_eq!(import("Список без выбывших;\nУИК;ФИО\n1;А\n", &plan).unwrap().1.titles, [1]);
}
