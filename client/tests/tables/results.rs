//! Tables of results that come without a mapping: those to analyse, and a commission's official figures.

use std::sync::LazyLock;
use tamga_author::election::ElectionPlan;
use tamga_import::election::{ImportTarget, known_constituencies, read_candidates_for, read_stations_for};
use tamga_import::protocols::ProtocolTable;
use tamga_inbox::ElectionTemplate;
use tamga_test_client::tables::{assert_error, open};
use tamga_words::Language;
use tamga_workflows::table::{AnalysedTable, OfficialTable, Question, RowProblem, TableInput, WantedVotes};

/// An inbox's election, with three candidates and the stations 1 to 5.
pub(super) static PRESIDENTIAL: LazyLock<ElectionPlan> = LazyLock::new(|| {
    let mut template = ElectionTemplate::new(None);
    let target = ImportTarget::from_files(template.files());
    let table = open("ФИО;Пол\nАсанов Азамат;м\nБекова Айгуль;ж\nИсаков Данияр;м\n".as_bytes()).unwrap();
    let (ballots, _) = read_candidates_for(table, &known_constituencies(template.files()), None, &[], &target).unwrap();
    template.set_candidates(ballots.file).unwrap();
    let (stations, ..) = read_stations_for(open(b"Station\n1\n2\n3\n4\n5\n").unwrap(), &[], &target).unwrap();
    template.set_stations(stations.file, None).unwrap();
    let files = template.finish("2027-01-24", None).unwrap();
    tamga_inbox::read_plan(&files.into_iter().map(|(name, text)| (name, text.into_bytes())).collect()).unwrap()
});

/// Returns the table, and the counts of each usable row.
pub(super) fn analyse(input: &TableInput) -> Result<(ProtocolTable, Vec<Vec<u64>>), String> {
    let table = AnalysedTable::read(input, WantedVotes::Any).map_err(|error| error.to_string())?.table;
    let counts =
        table.rows.iter().flat_map(|row| &row.figures).map(|all| all[table.has_line.len()..].to_vec()).collect();
    Ok((table, counts))
}

/// Returns two stations, with one more column between the two candidates.
fn with_column(heading: &str, [first, second]: [&str; 2]) -> TableInput {
    TableInput::new(format!(
        "ШУК;Асанов Азамат;{heading};Бекова Айгуль;Жараксыз\n1;30;{first};20;1\n2;45;{second};15;2\n"
    ))
}

#[test]
fn columns_that_are_not_votes_never_become_candidates() {
    for (heading, cells) in [
        ("Жумаев Эрлан", ["", ""]),
        ("Жумаев Эрлан", ["—", "--"]),
        ("Асанов Азамат, процент", ["60", "75"]),
        ("Проголосовало", ["51", "62"]),
        ("Телефон", ["0555001001", "0555001002"]),
        ("Razem", ["50", "60"]),
    ] {
        assert_eq!(analyse(&with_column(heading, cells)).unwrap().1, [[30, 20, 0, 1], [45, 15, 0, 2]], "{heading}");
    }
    for (heading, cells) in [("Этаж", ["3", "1"]), ("Действительные", ["90", "99"])] {
        let input = with_column(heading, cells);
        assert_error(analyse(&input), "--ignore-column");
        assert!(matches!(input.question(), Some(Question::Unclear(_))), "{heading}");
    }
}

#[test]
fn implausible_figures_under_a_name_stop_a_table_without_sums() {
    let build = |cell: &dyn Fn(u64) -> u64| {
        let rows = (1..=12).map(|row| format!("{row};{};{};{}\n", 300 + row * 37 % 90, 100 + row * 13 % 50, cell(row)));
        TableInput::new(rows.fold("УИК;Асанов Азамат;Бекова Айгуль;Жумаев Эрлан\n".to_owned(), |all, row| all + &row))
    };
    // Phone numbers of four lengths, postcodes and years of birth, in all rows or with zeros for the unknown ones.
    for (first, step) in
        [(996_555_000_000, 731), (555_000_000, 731), (310_000, 41_017), (21_000, 3_017), (720_000, 7), (1_960, 3)]
    {
        for unknown in [0, 2] {
            let input = build(&|row| if row > unknown { first + row * step } else { 0 });
            assert_error(analyse(&input), "the columns \"Жумаев Эрлан\" do not look like votes");
            assert_eq!(input.question(), Some(Question::Unclear(vec![3])));
            assert_eq!(analyse(&input.ignoring(&["4".to_owned()])).unwrap().1[0], [337, 113, 0, 0]);
        }
    }
    assert_eq!(analyse(&build(&|row| 2_000 + row * 311)).unwrap().1[0], [337, 113, 2_311, 0, 0], "a landslide");
}

#[test]
fn roll_is_neither_the_turnout_nor_the_station_number() {
    let table = "Избирательный участок;Проголосовало избирателей;Всего избирателей;А;Б\n1001;50;700;30;20\n";
    let row = analyse(&TableInput::new(table)).unwrap().0.rows.remove(0);
    assert_eq!((&*row.station, row.figures.unwrap()[0]), ("1001", 700));
    assert_error(analyse(&TableInput::new("УИК;В списке;Избиратели;А;Б\n1;70;90;3;2\n")), "electorate=COLUMN");
}

#[test]
fn constituencies_are_separate_races_unless_the_same_people_stand_in_all() {
    for (table, is_separate) in [
        ("Округ;УИК;Кандидат 1;Кандидат 2\n1;1;30;20\n2;2;5;40\n", true),
        ("УИК;Кандидат 1;Кандидат 2\nОкруг № 1;;\n1;30;20\nОкруг № 2;;\n2;5;40\n", true),
        ("Округ;УИК;Асанов;Бекова;Исаков;Осмонова\n1;1;30;20;;\n2;2;;;5;40\n", true),
        ("Округ;УИК;Асанов;Бекова;Исаков;Осмонова\n1;1;30;20;0;0\n2;2;0;0;5;40\n", true),
        ("Округ;УИК;Асанов;Бекова\n1;1;30;20\n2;2;5;40\n", false),
    ] {
        let (read, counts) = analyse(&TableInput::new(table)).unwrap();
        assert_eq!((read.areas[0][1] != read.areas[1][1], counts.len()), (is_separate, 2), "{table}");
    }
}

#[test]
fn restarting_station_numbers_need_their_district() {
    let mut input = TableInput::new("Gmina;Station;A;B\nP;1;30;20\nP;2;31;9\nQ;1;5;40\nQ;2;6;44\nQ;3;7;1\n");
    assert_error(analyse(&input), "cannot be used: 4. If the numbers restart");
    input.columns.push("district=Gmina".parse().unwrap());
    assert_eq!(analyse(&input).unwrap().0.areas.len(), 2);
}

#[test]
fn second_table_is_matched_by_names_in_any_order_and_with_decomposed_accents() {
    let known = ["Pérez Núñez", "Čapek"].map(str::to_owned);
    let input = TableInput::new("Station;C\u{30c}apek;Pe\u{301}rez\n1;20;30\n");
    let table = AnalysedTable::read(&input, WantedVotes::Like(&known)).unwrap().table;
    assert_eq!(table.candidates, known);
    assert_eq!(table.rows[0].figures.as_ref().unwrap()[table.has_line.len()..], [30, 20, 0, 0]);
}

const HEADING: &str = "УИК;Асанов;Бекова;Исаков;Против всех;Недействительные";

fn read_official(table: &str) -> Result<OfficialTable, String> {
    let definition = PRESIDENTIAL.definition();
    OfficialTable::read(&TableInput::new(table), definition, definition.forms().values().next().unwrap())
        .map_err(|error| error.to_string())
}

#[test]
fn official_table_may_have_ordinary_headings_and_shares_beside_its_votes() {
    for heading in [
        "УИК;Асанов Азамат Асанович;Бекова А.Т.;3. Исаков;Против всех кандидатов;Число недействительных бюллетеней",
        "ШУК;Талапкер 1;К2;Данияр Исаков;Баарына каршы;Жараксыз",
    ] {
        let table = read_official(&format!("{heading}\n1;1 211 (75,7 %);322 20.13%;55;7;5\n")).unwrap();
        assert_eq!(table.counts[&1], [1211, 322, 55, 7, 5]);
    }
    assert_error(
        read_official(&format!("{}\n1;5;4;3;2;1\n", HEADING.replace("Бекова", "Бекова Нургуль"))),
        "Бекова Айгуль",
    );
    assert_error(read_official("УИК;Асанов;Бекова;Исаков;Против всех\n1;5;4;3;2\n"), "--no-invalid");
}

#[test]
fn unreadable_official_rows_are_listed_and_the_others_are_imported() {
    let rows = "1;21;32;5;7;5\n2;-;-;-;-;-\n3;10;;5;1;1\n4;1;2;3;4;5\n4;9;2;3;4;5\n5;0;0;0;0;0\n9;1;1;1;1;1";
    let table = read_official(&format!("{HEADING}\n{rows}\n")).unwrap();
    assert_eq!(table.counts, [(1, vec![21, 32, 5, 7, 5])].into());
    assert_eq!(table.without_votes, [2, 5].into());
    assert_eq!(table.unreadable.iter().map(|problem| problem.row).collect::<Vec<_>>(), [4, 5]);
    assert_eq!(table.unknown_stations, ["9"]);
}

#[test]
fn broken_sums_of_an_official_table_are_reported_with_their_figures() {
    let rows = "1;200;300;50;7;5;957;400\n2;100;240;60;10;10;410;900\nИтого;800;540;110;17;15;1367;1300";
    let text = format!("{HEADING};Действительные бюллетени;Избиратели в списке\n{rows}\n");
    assert!(read_official(&text).unwrap().counts.is_empty());
    let input = TableInput { accepted_rows: vec!["2-4".parse().unwrap()], ..TableInput::new(text) };
    let definition = PRESIDENTIAL.definition();
    let table = OfficialTable::read(&input, definition, definition.forms().values().next().unwrap()).unwrap();
    assert_eq!(table.counts.len(), 2);
    let notices = table.reading.describe_notices(Language::En).join("\n");
    assert!(notices.ends_with("row 4: the total of “Асанов” is 800, but its stations add up to 300"), "{notices}");
    let expected = [
        "row 2: station 1 has 557 ballots, which contradicts 957 in the column “Действительные бюллетени”",
        "row 2: station 1 has 562 ballots, which contradicts 400 in the column “Избиратели в списке”",
    ];
    assert_eq!(RowProblem::describe_all(&table.contradictions, Language::En), expected);
}

#[test]
fn official_row_with_far_more_ballots_than_voters_waits() {
    for heading in ["Избиратели, получившие бюллетень", "Voters who received a ballot", "Проголосовало"]
    {
        let table =
            read_official(&format!("{HEADING};{heading}\n1;900;150;43;7;5;405\n2;100;240;60;10;10;420\n")).unwrap();
        assert_eq!(Vec::from_iter(table.counts.keys()), [&2], "{heading}");
        assert!(table.unreadable[0].to_string().contains("1105 ballots, which is impossible with 405"), "{table:?}");
    }
}

#[test]
fn official_rows_that_are_unfinished_or_cut_short_wait_until_they_are_accepted() {
    let table = format!("{HEADING};Подсчитано\n1;21;32;5;7;5;да\n2;2;1;0;0;0;нет\n");
    let cut = format!("{HEADING}\n1;21;32;5;7;5\n2;20;10;3;4;1");
    let definition = PRESIDENTIAL.definition();
    for table in [table, cut] {
        let waiting = read_official(&table).unwrap();
        assert_eq!((Vec::from_iter(waiting.counts.keys()), waiting.listed.len()), (vec![&1], 2), "{table}");
        assert!(waiting.unreadable[0].to_string().ends_with("--accept-rows 3"), "{waiting:?}");
        let input = TableInput { accepted_rows: vec!["3".parse().unwrap()], ..TableInput::new(table) };
        let accepted = OfficialTable::read(&input, definition, definition.forms().values().next().unwrap()).unwrap();
        assert_eq!(accepted.counts.len(), 2);
    }
}
