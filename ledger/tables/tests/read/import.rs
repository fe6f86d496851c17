//! Tests the checks that `Table::import` applies whatever the importer does.

use tamga_tables::read::{Column, Defect, Format, ImportErrors, ImportPlan, Omissions, Table, TableError};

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
fn a_careless_importer_is_stopped_by_defects_and_unconfirmed_columns_together() {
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
fn cells_are_filled_down_only_by_the_plan_and_are_then_listed() {
    let text = "УИК;ФИО\n1;А\n;Б\nУИК № 2;\n;В\n";
    let silent = [COLUMNS[0].down(), COLUMNS[1]];
    assert_eq!(import(text, &ImportPlan::new(&silent, 10)).unwrap().0, ["1", "", ""]);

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
