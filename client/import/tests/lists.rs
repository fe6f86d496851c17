//! Tables of candidates and stations.

use std::fmt::Write as _;
use tamga_test_client::tables::{assert_error, candidates, stations, with_column};

#[test]
fn common_headings_of_status_position_seats_and_hours_are_read() {
    let (file, _) =
        candidates(with_column("Статус кандидата", ["", "выбыла 14.11.2025", "отказано в регистрации"])).unwrap();
    assert!(file.contains("status = \"withdrawn\"") && file.contains("status = \"refused\""), "{file}");
    let (file, _) = candidates(with_column("Порядковый номер в бюллетене", ["2", "1", "1"])).unwrap();
    assert!(file.contains("position = 1, name = { ky = \"Бекова Б\""), "{file}");
    let (file, _) = candidates(with_column("Кол-во мандатов", ["1", "1", "1"])).unwrap();
    assert_eq!(file.matches("seats = 1").count(), 2);
    let (file, _) =
        stations("УИК;Округ;Количество переносных ящиков;Время окончания голосования\n1;1;1;18:00\n").unwrap();
    assert!(file.contains("closes = \"18:00\"\nmobile_units = 1"), "{file}");
}

#[test]
fn cell_is_parsed_completely_or_rejected() {
    for status in
        ["Зарегистрирован (регистрация отменена)", "зарегистрирован, выбыл 14.11.2025", "зарегистрирован?", "5"]
    {
        assert_error(candidates(with_column("Статус", ["", status, ""])), "row 3: “");
    }
    assert_error(candidates("Округ;ФИО;Пол\n1;Асанов А;муж/жен\n"), "is not a valid sex");
    assert_error(candidates("Округ;ФИО;Пол\nТИК 2;Асанов А;м\n"), "does not contain a constituency number");
    let abroad = |zone: &str| stations(format!("УИК;Вид;Часовой пояс\n9001;за рубежом;{zone}\n"));
    assert!(abroad("МСК+2").unwrap().0.contains("utc_offset = \"+05:00\""));
    assert_error(abroad("Бишкек -3"), "“Бишкек -3” is not an offset");
    assert_error(stations("УИК;Округ;Вид\n1;1;обычный (закрыт)\n"), "not a valid station type");
    assert_error(stations("УИК;Округ\nОкруг № 2;1\n"), "does not contain a station number");
    assert_error(stations("УИК;Адрес\n1;Клуб\n"), "has no constituency");
}

#[test]
fn seats_and_title_do_not_carry_over_to_the_next_constituency() {
    let (file, _) = candidates(with_column("Название округа", ["Северный", "", ""])).unwrap();
    assert!(file.contains("Избирательный округ № 2") && file.matches("ru = \"Северный\"").count() == 1, "{file}");
    let (file, _) = candidates(with_column("Мандаты", ["1", "", ""])).unwrap();
    assert!(file.contains("number = 1\nseats = 1") && file.contains("number = 2\nseats = 2"), "{file}");
    assert_error(candidates(with_column("Мандаты", ["1", "2", ""])), "row 3: constituency 1");
}

#[test]
fn garbled_letters_are_reported_by_row() {
    let mut mixed = encoding_rs::WINDOWS_1251.encode("Округ;ФИО;Пол\n1;Асанов Алмаз;m\n").0.into_owned();
    mixed.extend("1;Үлгүева Төртүнчү;f\n2;Мисалов Алтынчы;m\n".bytes());
    let error = candidates(&*encoding_rs::WINDOWS_1251.decode(&mixed).0).unwrap_err();
    assert!(error.starts_with("row 3") && error.matches("is garbled").count() == 2, "{error}");
    assert_error(candidates("Округ;ФИО;Пол\n1;Мисалов Тыўчы;м\n"), "row 2: “Мисалов Тыўчы” has letters");
    stations("УИК;Адрес;Вид;UTC\n9001;Київ;за рубежом;+2\n").unwrap();
}

#[test]
fn a_row_of_the_wrong_shape_is_an_error() {
    assert_error(stations("УИК,Адрес,Округ\n1001,Школа,1\n1002,ул. Ленина, 2,1\n"), "row 3: the row has 4 cells");
    assert_error(stations("УИК,Адрес,Округ,Вид\n1001,Школа,1,\n1002,ул. Ленина, 2,,\n"), "row 3: the row has 5 cells");
    assert_error(stations("УИК;Округ;Адрес;\n1001;1;Школа;\n1002;1;ул. Ленина;2\n"), "column 4 has a value");
    for end in ["", "\n", "\n1003;2;Школа\n"] {
        let table = format!("УИК;Округ;Адрес\n1001;1;\"Мектеп\n1002;1;Клуб\"{end}");
        assert_error(stations(table), "line 2: a quotation mark joins all rows up to line 3");
    }
    assert_error(stations("1001;1;Школа\nУИК;Округ;Адрес\n1002;1;Клуб\n"), "row 1: this row of data is above");
    // Neither an address of two lines nor a separator at the end of every row is damage.
    stations("УИК,Адрес,Округ\n1001,\"Ош, ул. Ленина, 2,\nшкола\",1\n").unwrap();
    stations("УИК;Округ\n1001;1;\n1002;2;\n").unwrap();
}

#[test]
fn subheadings_and_totals_are_not_imported_as_stations() {
    let table = |row: &str| format!("УИК;Округ;Адрес\n1001;1;Школа\n1002;;Клуб\n{row}\n1003;2;Школа\n");
    let (clean, _) = stations(table(";;")).unwrap();
    let (file, omitted) = stations(table("Избирательный округ № 2;;")).unwrap();
    assert_eq!((&file, omitted.subheadings), (&clean, vec![4]));
    for total in ["По округу № 1 всего;;2 участка", "№ 1 округ боюнча бардыгы;;2", "District 1 total: 2;;", ";;Итого"]
    {
        let (file, omitted) = stations(table(total)).unwrap();
        assert_eq!((&file, omitted.totals), (&clean, vec![4]), "{total}");
    }
    assert_error(stations(table("По округу № 1 всего;;5 участков")), "row 4: the total says 5");
    // Below a subheading, an empty cell does not mean the constituency above it.
    let (file, _) = stations("УИК;Округ\n1;1\nОкруг № 2;\n2;\n").unwrap();
    assert!(file.contains("number = 2\nkind = \"ordinary\"\nconstituency = 2"), "{file}");
}

#[test]
fn oversized_station_list_or_voter_roll_is_rejected_with_one_error() {
    let mut table = String::from("УИК;Округ\n");
    (1..=70_000).for_each(|number| writeln!(table, "{number};1").unwrap());
    assert_eq!(
        stations(table).unwrap_err(),
        "the table has more than 50000 rows, which is the limit for this kind of list"
    );
    for roll in ["ПИН;УИК\n10101199000001;1\n10101199000002;1\n", "ПИН;ФИО;УИК;Округ\n10101199000001;Асанов;1;1\n"]
    {
        let error = stations(roll).unwrap_err();
        assert!(error.contains("it is a voter roll") && error.lines().count() == 1, "{error}");
    }
}
