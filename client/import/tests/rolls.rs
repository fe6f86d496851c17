//! Tables of voters.

use tamga_import::roll::find_optional_name_columns;
use tamga_import::table::TableInput;
use tamga_test_client::tables::{assert_error, roll, roll_ignoring};

#[test]
fn voters_row_never_reaches_an_error_a_log_or_a_mapping() {
    // The surname matches the pattern for the heading "ПИН".
    for first in ["Пинчук;10101199000001;7", "Пинчук;1010119900O001;7", "Ткачук;1,01012E+13;7", "Ткачук;;7"]
    {
        for choices in [&[][..], &["pin=2"], &["station=3"], &["pin=2", "station=3", "ignore=1"], &["pin=Код"]] {
            let mut input = TableInput::new(format!("{first}\nТкачук;10101199000002;7\n"));
            input.columns = choices.iter().map(|choice| choice.parse().unwrap()).collect();
            let check = |result: String| {
                let text = format!("{result} {:?} {}", input.log, input.to_corrected_mapping().to_toml());
                assert!(!text.contains("чук") && !text.contains("0101"), "{first} {choices:?}: {text}");
            };
            let voters = input.open_roll(&input.bytes[..]);
            check(format!("{:?}", voters.map(|voter| voter.map(Result::err)).collect::<Vec<_>>()));
            check(format!("{:?}", find_optional_name_columns(&mut input.open().unwrap())));
        }
    }
}

#[test]
fn numbers_that_a_spreadsheet_has_rounded_and_written_out_are_not_voters() {
    let import = |numbers: &str| roll(format!("ПИН;УИК\n{};1\n", numbers.replace(',', ";1\n")));
    for (rounded, line) in [
        ("20101200000000", 2),
        ("10101199000001,20 100 000 000 000", 3),
        ("10101199000001,2.0101200000000E+13", 3),
        ("10101199001000,20202198517000,10303197022000", 2),
    ] {
        assert_error(import(rounded), &format!("line {line}: a spreadsheet has truncated"));
    }
    for honest in ["10101199000000", "2 0101 2000 00000", "10101199001000,20202198517000,10303197022001"] {
        import(honest).unwrap();
    }
}

#[test]
fn a_shifted_row_does_not_move_a_voter_to_another_station() {
    let table = "ПИН,Адрес,УИК\n10101199000001,ул. Мисал 7,1\n10101199000002,ул. Мисал, 3,1\n";
    assert_error(roll(table), "line 3: the row has 4 cells, but the heading has 3");
    let table = "ПИН,Отчество,УИК,Округ\n10101199000001,Мисалович,3,1\n10101199000002,3,1\n";
    assert_error(roll(table), "line 3: the row has 3 cells, but the heading has 4");
    assert_error(roll("ПИН;УИК\n10101199000001;дом 2\n"), "line 2: the station is not a positive number");
}

#[test]
fn totals_are_compared_with_the_voters() {
    let voters = |numbers: std::ops::Range<u32>| numbers.map(|n| format!("101011990000{n:02};1\n")).collect::<String>();
    let first = voters(0..3);
    let second = voters(3..6);
    assert_error(roll(format!("ПИН;УИК\n{first}{second}Всего избирателей;9\n")), "line 8: the total says 9");
    assert_error(roll(format!("ПИН;УИК\nБардыгы: 7;\n{first}{second}")), "(the table has 6)");
    let (imported, omitted) =
        roll(format!("ПИН;УИК\nУИК № 1;\n{first}Итого;3\nПИН;УИК\n{second}Итого;3\nВсего;6\n")).unwrap();
    assert_eq!(imported.voters(), 6);
    assert_eq!((omitted.subheadings, omitted.totals, omitted.repeated_headings), (vec![2], vec![6, 11, 12], vec![7]));
    // The rows below a subtotal do not excuse the ones that are missing above it.
    assert_error(roll(format!("ПИН;УИК\n{}Итого;3\n{second}Итого;3\n", voters(0..2))), "line 4: the total says 3");
}

#[test]
fn a_status_column_needs_confirmation() {
    let table = "ПИН;ФИО;УИК;Статус\n10101199000001;Асанов;1;\n10101199000002;Бекова;1;выбыла\n";
    assert_error(roll(table), "could change the result: \"Статус\"");
    let (_, omitted) = roll_ignoring(table.as_bytes(), &["4"]).unwrap();
    assert_eq!(omitted.columns.iter().map(|column| column.label()).collect::<Vec<_>>(), ["ФИО", "Статус"]);
}

#[test]
fn remarks_only_need_confirmation_if_one_mentions_a_removal() {
    let table = |remark: &str| format!("ПИН;УИК;Примечание\n10101199000001;1;на дому\n10101199000002;1;{remark}\n");
    assert_eq!(roll_ignoring(table("").as_bytes(), &[]).unwrap().1.columns[0].label(), "Примечание");
    assert_error(roll(table("выбыла")), "could change the result: \"Примечание\"");
}

#[test]
fn a_list_of_additions_and_removals_is_refused() {
    for (heading, removal) in [("Действие", "-"), ("Решение", "исключить"), ("Чечим", "чыгаруу"), ("Todo", "Remove")]
    {
        let table = format!("ПИН;УИК;{heading}\n10101199000001;1;+\n10101199000002;1;{removal}\n");
        assert_error(roll(table), &format!("could change the result: \"{heading}\""));
    }
}
