//! Files of a scanner's counts. Constituency 1 has three candidates, constituency 2 has two.

use tamga_import::counts::import_counts;
use tamga_import::table::TableInput;
use tamga_test_client::tables::{SMALL, assert_error, counts};

#[test]
fn columns_are_corrected_by_heading_or_number() {
    let read = |table: &str, choices: &[&str]| {
        let input =
            TableInput { columns: choices.iter().map(|one| one.parse().unwrap()).collect(), ..TableInput::default() };
        let batches = import_counts(table.as_bytes(), &input, SMALL.definition());
        batches.map(|batches| batches[&3][&2].clone()).map_err(|errors| errors[0].to_string())
    };
    let table = "Лист;Окно;Округ;К1;К2;Брак;Против всех\n9;3;2;30;20;1;4\n";
    assert_eq!(read(table, &["ignore=Лист", "batch=Окно", "invalid=Брак"]).unwrap(), [30, 20, 4, 1]);
    assert_eq!(read("08:00;2;3;30;20;4;1\n", &["ignore=1", "constituency=2"]).unwrap(), [30, 20, 4, 1]);
    assert_error(read(table, &["ignore=Лист"]), "column 6 names no position");
    assert_error(read(table, &["invalid=Порча"]), "no column “Порча”");
    assert_error(read(table, &["station=Лист"]), "is not a role");
}

#[test]
fn spreadsheet_error_value_is_not_mistaken_for_a_comment() {
    for value in ["#ССЫЛКА!", "#N/A", "#####"] {
        assert_error(
            counts(format!("{value};1;30;20;10;4;1\n1;2;3;2;0;1\n")),
            "line 1: column 1 has a spreadsheet error",
        );
    }
    assert_eq!(counts("# really?\n#####\n# 1,1,9,9,9,9,9\n1,2,3,2,0,1\n").unwrap(), [(1, 2, vec![3, 2, 0, 1])]);
}

#[test]
fn the_heading_decides_the_order_of_columns() {
    for table in [
        "Партия;Округ;Бекова Айгуль;Асанов Азамат;Саматов Нурлан;Недействительные;Против всех\n2;1;20;30;10;1;4\n",
        "Округ;Партия;Саматов;2. Бекова;Асанов;Баарына каршы;Жараксыз\n1;2;10;20;30;4;1\n",
        "Batch;Constituency;K3;K1;K2;Invalid;Against all\n2;1;10;30;20;1;4\n",
        "Партия;Округ;Голоса;;;;\n;;К2;К1;К3;Против всех;Недействительные\n2;1;20;30;10;4;1\n",
        "Партия;Округ;2;1;3;4;5\n2;1;20;30;10;4;1\n",
    ] {
        assert_eq!(counts(table).unwrap(), [(2, 1, vec![30, 20, 10, 4, 1])], "{table}");
    }
    let misspelt = "Партия;Округ;Бекава;Асанов;Саматов;Против всех;Недействительные\n1;1;20;30;10;4;1\n";
    assert_error(counts(misspelt), "line 2: the heading of column 3 names no position");
}

#[test]
fn row_of_counts_is_never_mistaken_for_a_heading() {
    assert_error(counts("Партия 1;Округ 1;30;20;10;4;1\n"), "line 1: \"Партия 1\" is not a number");
    assert_error(counts("1;1;30;20;10;4;1\n;;30;?;10;4;1\n"), "line 2");
}

#[test]
fn row_for_a_shorter_ballot_is_read_with_or_without_empty_cells() {
    let heading = "Партия;Округ;К1;К2;К3;Против всех;Недействительные\n";
    for row in ["1;2;3;2;5;1", "1;2;3;2;;5;1", "1;2;3;2;0;5;1"] {
        assert_eq!(counts(format!("{heading}{row}")).unwrap(), [(1, 2, vec![3, 2, 5, 1])], "{row}");
    }
    assert_error(counts(format!("{heading}1;2;3;2;7;5;1")), "5 counts");
    assert_error(counts(format!("{heading}1;2;3;4;5;6;7")), "number the columns");
    let reordered = "Партия;Округ;К1;К2;К3;Недействительные;Против всех\n1;2;3;2;5;1";
    assert_error(counts(reordered), "line 2: the heading of column 5");
}

#[test]
fn totals_are_compared_with_the_counts() {
    let rows = "1;1;3;2;1;0;0\n1;2;1;1;1;1\n2;1;1;1;1;1;1\n";
    assert_eq!(counts(format!("{rows}Итого;1;4;3;2;1;1\nВсего;;5;4;3;2;1\n")).unwrap().len(), 3);
    assert_error(counts(format!("{rows}Итого;1;9;3;2;1;1\n")), "line 4: the total is not the sum");
}
