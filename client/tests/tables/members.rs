//! Tables of appointed members, which decide who gets signing keys.

use std::collections::BTreeMap;
use std::fmt::Write as _;
use tamga_commission::service::{Appointee, Appointments, MemberImport, MemberTable, MemberWarning, Role};
use tamga_test_client::tables::assert_error;
use tamga_words::Language;
use tamga_workflows::table::TableInput;

const HEADING: &str = "УИК;ФИО;Должность;Телефон";

fn import_with(table: &str, ignored: &[String], current: Option<&Appointments>) -> Result<MemberImport, String> {
    let import = MemberTable::import(&TableInput::new(table).ignoring(ignored), current);
    import.map_err(|problems| problems.iter().map(|problem| format!("{problem}\n")).collect())
}

fn import(table: &str) -> Result<MemberImport, String> {
    import_with(table, &[], None)
}

/// Returns each member as `station name role phone`.
pub(super) fn members(table: &str) -> Result<Vec<String>, String> {
    let stations = serde_json::to_value(import(table)?.table).unwrap();
    let stations: BTreeMap<u32, Vec<Appointee>> = serde_json::from_value(stations).unwrap();
    let all = stations.iter().flat_map(|(station, members)| members.iter().map(move |one| (station, one)));
    Ok(all
        .map(|(station, one)| format!("{station} {} {:?} {}", one.name, one.role, one.phone).trim().to_owned())
        .collect())
}

/// Checks that the table has exactly these errors, each given by its start.
#[track_caller]
fn assert_errors(table: &str, expected: &[&str]) {
    let errors = import(table).unwrap_err();
    assert_eq!(errors.lines().count(), expected.len(), "{errors}");
    for (error, start) in errors.lines().zip(expected) {
        assert!(error.starts_with(start), "expected {start:?} in:\n{errors}");
    }
}

#[test]
fn members_below_a_subheading_belong_to_its_station() {
    let table = format!("{HEADING}\n7;Мисалова А;Председатель;\n;Үлгүев Б;;\nУИК № 8;;;\n;Сынаков В;Член;\n");
    assert_eq!(members(&table).unwrap(), ["7 Мисалова А Chair", "7 Үлгүев Б Member", "8 Сынаков В Member"]);
    let said = import(&table).unwrap().describe(Language::En).join("\n");
    assert!(
        said.contains("subheadings: rows 4") && said.contains("rows 3, 5 have nothing in the column “УИК”"),
        "{said}"
    );

    assert_errors(&table.replace(";Сынаков", "7;Сынаков"), &["row 5: the row says station 7, but the subheading"]);
    assert_errors(&table.replace("УИК № 8;;;", ";УИК № 8;;"), &["row 4: “УИК № 8” is not just a person's name"]);
    assert_errors(&table.replace("УИК № 8", "Алайский район"), &["row 5: “Алайский район” is not a station number"]);
}

#[test]
fn an_empty_station_cell_is_an_error_if_other_rows_repeat_theirs() {
    let table = format!("{HEADING}\n7;Мисалова А;;\n7;Үлгүев Б;;\n;Сынаков В;;\n8;Тестова Г;;\n");
    assert_errors(&table, &["row 4: the station's number is missing"]);
}

#[test]
fn people_who_have_left_or_cannot_vote_are_errors() {
    let rows = [
        "5;Мисалова А;Председатель;;Действующая",
        "5;Үлгүев Б;Член;;выбыл",
        "5;Сынаков В;Член;;резерв",
        "6;Тестов Г;Председатель (выбыл 03.01.2027);;",
        "6;Пробаев Д;Член с правом совещательного голоса;;",
        "6;Образцова Е;бывший секретарь;;",
        "6;Макетов Ж (исключен);Член;;",
        "6;Нускаев З;Член;выбыл;",
        "6;Шаблонов И;non-voting member;;",
    ];
    let table = format!("{HEADING};Статус\n{}\n", rows.join("\n"));
    let expected = [
        "row 3: the column “Статус” says “выбыл”",
        "row 4: the column “Статус” says “резерв”",
        "row 5: “Председатель (выбыл 03.01.2027)” says more than a role",
        "row 6: “Член с правом совещательного голоса” says more",
        "row 7: “бывший секретарь” says more",
        "row 8: “Макетов Ж (исключен)” is not just",
        "row 9: the column “Телефон” says “выбыл”",
        "row 10: “non-voting member” says more",
    ];
    assert_errors(&table, &expected);
}

#[test]
fn a_column_of_notes_needs_confirmation() {
    let table = format!("{HEADING};Примечание\n5;Мисалова А;Председатель;;до марта\n");
    assert_errors(&table, &["these columns were not read, but could change the result: \"Примечание\""]);
    let confirmed = import_with(&table, &["примечание".to_owned()], None).unwrap();
    assert_eq!(confirmed.describe(Language::En), ["columns that were not read: Примечание"]);
}

#[test]
fn columns_that_may_say_who_has_left_or_has_no_vote_need_confirmation() {
    for (heading, cells) in [
        ("Постановление", ["", "12.01.2027"]),
        ("Право голоса", ["решающий", "иное"]),
        ("Список", ["основной", "резерв"]),
        ("Согласие", ["да", "Нет"]),
        ("Прочее", ["учитель", "отказался"]),
    ] {
        let table = format!("{HEADING};{heading}\n5;Мисалова А;;;{}\n5;Үлгүев Б;;;{}\n", cells[0], cells[1]);
        assert_error(members(&table), &format!("could change the result: \"{heading}\""));
    }
}

#[test]
fn placeholders_roles_and_several_people_in_one_cell_are_not_names() {
    let row = |name: &str, phone: &str| members(&format!("{HEADING}\n5;Мисалова А;;\n;{name};;{phone}\n"));
    let remarks = ["Үлгүев Б (в декрете)", "Үлгүев Б - отказался", "Исп. Үлгүев Б.", "Участок 6, школа"];
    for name in ["уточняется", "н/д", "ХХХ", "то же", "Заместитель председателя"].into_iter().chain(remarks)
    {
        assert_error(row(name, ""), "is not just a person's name");
    }
    for name in ["Үлгүев Б, Сынаков В", "Үлгүев Б. / Сынаков В.", "Үлгүев Б и Сынаков В"]
    {
        assert_error(row(name, ""), "names more than one person");
    }
    assert_error(row("Үлгүев Б", "Секретарь"), "“Секретарь” is not a phone number");
    assert!(row("Үлгүев, Бакыт", "нет").is_ok());
}

#[test]
fn unusual_names_and_a_row_among_another_stations_rows_give_warnings() {
    let warnings = |rows: &str| import(&format!("{HEADING}\n{rows}")).unwrap().warnings;
    for name in ["Үлгүев", "Үлгүев Б до марта", "3. Үлгүев Б", "Үлгүев Бакыт Сынакова Нурия"]
    {
        assert_eq!(warnings(&format!("5;{name};;\n")), [MemberWarning::UnusualName { line: 2, name: name.to_owned() }]);
    }
    assert_eq!(
        warnings("5;Сынак уулу Үлгү;;\n5;Үлгүев А. Б.;;\n5;Үлгүев Б. А.;;\n5;Мисалова-Тестова Үлгү Сынаковна;;\n"),
        []
    );
    let stray = warnings("5;Мисалова А;;\n5;Үлгүев Б;;\n6;Сынаков В;;\n5;Тестов Г;;\n");
    assert_eq!(stray, [MemberWarning::StrayRow { line: 4, station: "6".to_owned(), other: "5".to_owned() }]);
}

#[test]
fn one_person_is_recognised_in_another_spelling_or_word_order() {
    let table = |second: &str| format!("{HEADING}\n5;Дүйшөева Айгүл;;0555000001\n{second};;+996555000001\n");
    for name in ["Дуйшоева Айгуль", "Айгүл Дүйшөева", "Дүйшөева А."] {
        let warnings = import(&table(&format!("6;{name}"))).unwrap().warnings;
        assert_eq!(warnings, [MemberWarning::TwoStations { line: 3, name: name.to_owned(), other: "5".to_owned() }]);
    }
    assert_errors(&table("5;Айгуль Дуйшоева"), &["row 3: station 5 already has a member with this name"]);
}

#[test]
fn full_and_abbreviated_roles_are_recognised() {
    for (text, role) in [
        ("Предс.", Role::Chair),
        ("ПРЕДСЕДАТЕЛЬ УИК № 5", Role::Chair),
        ("Зампредседателя", Role::Deputy),
        ("Заместитель председателя участковой избирательной комиссии", Role::Deputy),
        ("төраганын орун басары", Role::Deputy),
        ("член комиссии, секретарь", Role::Secretary),
        ("Член с правом решающего голоса", Role::Member),
        ("ШУКтун мүчөсү", Role::Member),
    ] {
        assert_eq!(members(&format!("{HEADING}\n5;Мисалова А;{text};\n")).unwrap(), [format!("5 Мисалова А {role:?}")]);
    }
    for text in ["Заместитель директора", "Председатель, секретарь", "Председатель УИК № 6", "Секретарь?"]
    {
        assert_error(members(&format!("{HEADING}\n5;Мисалова А;{text};\n")), "says more than a role");
    }
    assert_error(members(&format!("{HEADING}\n5;Мисалова А;Представитель;\n")), "is not a role");
}

#[test]
fn the_role_in_the_commission_is_preferred_to_the_day_job() {
    let rows = "\n9;Мисалова А;Заместитель директора;Председатель\n9;Үлгүев Б;Председатель;Член\n";
    for heading in ["Должность в комиссии", "должность в УИК", "Роль"] {
        let table = format!("УИК;ФИО;Должность;{heading}{rows}");
        assert_eq!(members(&table).unwrap(), ["9 Мисалова А Chair", "9 Үлгүев Б Member"]);
        assert_eq!(import(&table).unwrap().describe(Language::En), ["columns that were not read: Должность"]);
    }
    let unknown = "УИК;ФИО;Должность;Должность на выборах\n9;Үлгүев Б;Председатель;Член\n";
    assert_error(members(unknown), "could change the result: \"Должность на выборах\"");
}

#[test]
fn a_name_is_joined_from_all_its_columns() {
    for (heading, cells) in [
        ("Фамилия;Имя отчество", "Мисалова;Үлгү Сынаковна"),
        ("Фамилия, имя;Отчество", "Мисалова Үлгү;Сынаковна"),
        ("Name;Surname;Patronymic", "Үлгү;Мисалова;Сынаковна"),
        ("ФИО;Фамилия", "Мисалова Үлгү Сынаковна;Мисалова"),
    ] {
        let table = format!("УИК;{heading};Должность;Моб. телефон\n3;{cells};Секретарь;0555000001\n");
        assert_eq!(members(&table).unwrap(), ["3 Мисалова Үлгү Сынаковна Secretary 0555000001"], "{heading}");
    }
    assert_error(members("УИК;Фамилия;Инициалы;Роль\n3;Мисалова;Ү. С.;Член\n"), "change the result: \"Инициалы\"");
    assert_errors("УИК;Кто;Роль\n3;Мисалова;Член\n3;Үлгүев;Член\n", &["line 1: the table has no column \"ФИО\""]);
}

#[test]
fn damaged_names_truncated_phone_numbers_and_vacancies_are_errors() {
    let rows = "4;?лг?ев К?ч?рм?;Председатель;9,96700E+11\n4;РњРёСЃР°Р»РѕРІР°;;\n4;Їлгїев Б;;\n4;Вакансия;;\n4;—;;\n";
    let expected = [
        "row 2: a spreadsheet has cut the phone number to “9,96700E+11”",
        "row 2: 1 names have lost letters",
        "row 3: “РњРёСЃР°Р»РѕРІР°” is garbled",
        "row 4: “Їлгїев Б” has letters",
        "row 5: “Вакансия” is not just a person's name",
        "row 6: “—” is not just a person's name",
    ];
    assert_errors(&format!("{HEADING}\n{rows}"), &expected);
    assert_eq!(
        members(&format!("{HEADING}\n4;Мисалова;;9,96555123456E+11\n")).unwrap(),
        ["4 Мисалова Member 996555123456"]
    );
}

#[test]
fn namesakes_are_accepted_with_a_warning_and_a_repeated_row_is_an_error() {
    let table = |second: &str| format!("{HEADING}\n2;Үлгүев Б;Член;0555 000 001\n2;ҮЛГҮЕВ Б;{second}\n");
    for second in ["Член;0555000002", "Секретарь;"] {
        let import = import(&table(second)).unwrap();
        assert!(
            matches!(&import.warnings[..], [MemberWarning::Namesakes { line: 3, station, .. }] if station == "2"),
            "{import:?}"
        );
        assert_eq!(import.table.members(), 2);
    }
    for second in ["Член;", "Секретарь;+996555000001"] {
        assert_errors(&table(second), &["row 3: station 2 already has a member with this name"]);
    }
}

#[test]
fn all_errors_of_a_national_table_are_reported_in_one_run() {
    let current = Appointments {
        quorums: (1..=2_900).map(|station| (station, 3)).collect(),
        seats: (1..=2_900).map(|station| (station, 10)).collect(),
        stations: (1..=2_900).map(|station| (station, Vec::new())).collect(),
        labels: Vec::new(),
    };
    let mut table = format!("{HEADING}\n");
    for row in 0..29_000 {
        let station = 1 + row / 10;
        let _ = match row % 1_000 {
            0 => writeln!(table, "{station};;Член;"),
            1 => writeln!(table, "{station}l;Мисалов {row};водитель;"),
            2 => writeln!(table, "{station};#REF!;Член;"),
            3 => writeln!(table, "{};Мисалов {row};Член;", station + 5_000),
            _ => writeln!(table, "{station};Мисалов {row};Член;0555{row:06}"),
        };
    }
    let errors = import_with(&table, &[], Some(&current)).unwrap_err();
    for cause in ["name is missing", "not a station number", "is not a role", "#REF!", "not in this election"] {
        assert_eq!(errors.lines().filter(|error| error.contains(cause)).count(), 29, "{cause}");
    }
    assert_eq!(errors.lines().count(), 5 * 29);
}
