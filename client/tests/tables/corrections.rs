//! The import step of the commands: what it shows, what it asks, and how the user's corrections are kept.

use crate::cards::{assert_prints, program};
use serde_json::{Value, json};
use std::sync::{Arc, Mutex};
use tamga_words::Language;
use tamga_workflows::support::session::{Frontend, ProgressBar, Question, Session};
use tamga_workflows::support::table_file::TableFile;
use tamga_workflows::table::TableInput;
use tempfile::TempDir;
use zeroize::Zeroizing;

const CREATE: &str =
    "inbox create inbox --stations stations --candidates candidates --day 2099-01-24 --rule kyrgyz-law";
const INVITE: &str = "inbox invite inbox --again --table people";
const CANDIDATES: &str = "ФИО;Пол\nАсанов Азамат;м\nБекова Айгуль;ж\n";

struct Folder(TempDir);

impl Folder {
    fn new(stations: &str) -> Self {
        let folder = Self(TempDir::new().unwrap());
        folder.write("stations", stations).write("candidates", CANDIDATES);
        folder
    }

    fn write(&self, name: &str, text: &str) -> &Self {
        std::fs::write(self.0.path().join(name), text).unwrap();
        self
    }

    fn read(&self, name: &str) -> String {
        std::fs::read_to_string(self.0.path().join(name)).unwrap()
    }

    /// Runs `tamga`, checks its exit code and that it printed each of `parts`, and returns its standard output.
    #[track_caller]
    fn run(&self, line: &str, code: i32, parts: &[&str]) -> String {
        let session = program().in_folder(&self.0).line("--lang en").args(line.split_whitespace()).run_blocking();
        assert_prints(&session, code, parts);
        session.out
    }

    /// Returns the name and the stations of each person who gets a link.
    #[track_caller]
    fn invite(&self, table: &str, options: &str) -> Value {
        let printed = self.write("people", table).run(&format!("--json {INVITE} {options}"), 0, &[]);
        let printed: Value = serde_json::from_str(&printed).unwrap();
        printed["links"].as_array().unwrap().iter().map(|one| json!([one["name"], one["stations"]])).collect()
    }

    fn analyse(&self, arguments: &str) -> Value {
        self.run(&format!("analyse table {arguments} --out report"), 0, &[]);
        serde_json::from_str(&self.read("report/analysis.json")).unwrap()
    }
}

#[test]
fn volunteers_get_their_own_names_and_stations_and_vacancies_get_no_link() {
    let folder = Folder::new("УИК\n1\n2\n");
    folder.run(CREATE, 0, &["Ballot 1: Asanov Azamat; Bekova Aigul"]);
    for table in [
        "ФИО;Телефон\nУИК № 1;\nАйжан;01\nУИК № 2;\nБакыт;02\n",
        "№;ФИО;Телефон\n;Участок 1;\n1;Айжан;01\n;Участок 2;\n2;Бакыт;02\n",
        "УИК;ФИО координатора;Ф.И.О. наблюдателя\n1;Старший;Айжан\n2;Старший;Бакыт\n",
        "Телефоны наблюдателей;;\nУИК;Волонтёр;ФИО куратора\n1;Айжан;Старший\n2;Бакыт;Старший\n",
    ] {
        assert_eq!(folder.invite(table, ""), json!([["Айжан", [1]], ["Бакыт", [2]]]), "{table}");
    }
    let table = "УИК;ФИО;Телефон\n1;Айжан;01\n2;;\n2;вакансия;\n2;Бакыт (выбыл);02\n";
    folder.write("people", table).run(INVITE, 2, &["row 3", "row 4", "row 5"]);
    assert_eq!(folder.invite(table, "--skip-rows 3,4,5"), json!([["Айжан", [1]]]));
}

#[test]
fn corrections_are_kept_for_the_next_file_unless_it_removes_someone_or_they_are_damaged() {
    let folder = Folder::new("УИК\n1\n2\n");
    folder.run(CREATE, 0, &[]);
    let table = "Пост;Кто;Телефон-1;Телефон-2;Примечание\n1;Айжан;01;02;с машиной\n";
    folder.write("people", table).run(INVITE, 2, &["\"Телефон-1\", \"Телефон-2\"", "--column ROLE=COLUMN"]);
    let options = "--column station=1 --column name=Кто --ignore-column Телефон-2 --ignore-column 5";
    assert_eq!(folder.invite(table, options), json!([["Айжан", [1]]]));
    assert_eq!(folder.invite("КТО;Примечание;Пост\nБакыт;пешком;2\n", ""), json!([["Бакыт", [2]]]));
    folder.run(&format!("{INVITE} --column name=Кот"), 2, &["no column “Кот”"]);
    folder.run(&format!("{INVITE} --column invalid=Кто"), 2, &["“invalid” is not a role"]);
    folder.write("people", "Кто;Примечание;Пост\nБакыт;выбыл;2\n").run(INVITE, 2, &["could change the result"]);
    for damaged in ["", "[columns"] {
        folder.write("inbox/people-columns.toml", damaged).run(INVITE, 2, &["people-columns.toml", "damaged"]);
    }
}

#[test]
fn rows_that_are_not_candidates_are_named_and_a_repeated_name_is_reported() {
    let folder = Folder::new("УИК\n1\n");
    folder.write("candidates", &format!("{CANDIDATES}Исакова (выбыла);ж\nПротив всех;\n"));
    folder.run(CREATE, 1, &["row 4: “Исакова (выбыла)” is not", "row 5: “Против всех” is not"]);
    folder.write("candidates", &format!("{CANDIDATES}Бекова Айгуль;ж\n"));
    folder.run(CREATE, 0, &["positions 2 and 3 have the same name"]);
}

#[test]
fn ignoring_the_status_of_stations_keeps_that_of_candidates() {
    let folder = Folder::new("УИК;Статус\n1;новый\n");
    folder.write("candidates", "ФИО;Пол;Статус\nАсанов;м;\nБекова;ж;выбыла\nИсаков;м;\n");
    folder.run(&format!("{CREATE} --ignore-column Статус"), 0, &["Ballot 1: Asanov; Isakov\n"]);
}

#[test]
fn new_range_of_candidates_replaces_the_saved_one() {
    let folder = Folder::new("Station;Floor;A;B\n1;2;300;200\n");
    assert_eq!(folder.analyse("stations --candidate-columns 2 4")["stations"][0]["counts"], json!([2, 300, 200, 0, 0]));
    assert_eq!(folder.analyse("stations --candidate-columns 3 4")["stations"][0]["counts"], json!([300, 200, 0, 0]));
}

/// Returns a folder with both halves of a tag key, and the command that imports its file `voters`.
fn prepare_roll() -> (Folder, String) {
    let folder = Folder::new("");
    folder.write("a", &"11".repeat(32)).write("b", &"22".repeat(32));
    (folder, format!("roll import voters --out roll --registry-key a --commission-key b --genesis {}", "ab".repeat(32)))
}

#[test]
fn roll_keeps_its_corrections_until_any_row_is_marked_as_removed() {
    let (folder, import) = prepare_roll();
    let table = "Код;Где;Статус\n10101199000001;7;\n10101199000002;7;новый\n";
    folder.write("voters", table).run(&import, 1, &["--column ROLE=COLUMN", "pin, station"]);
    let named = format!("{import} --column pin=Код --column station=2");
    folder.run(&named, 2, &["could change the result: \"Статус\""]);
    folder.run(&format!("{named} --ignore-column Статус"), 0, &["personal number  Код", "2 voters"]);
    folder.run(&format!("{import} --skip-rows 2"), 0, &["on request: rows 2", "from line 3 to line 3"]);
    let long = (0..10_001).fold(table.to_owned(), |all, voter| all + &format!("201011990{voter:05};7;да\n"));
    folder.write("voters", &(long + "10101199000003;7;умер\n")).run(&import, 2, &["result: \"Статус\""]);
}

#[test]
fn roll_without_a_heading_saves_only_the_numbers_of_its_columns() {
    let (folder, import) = prepare_roll();
    folder.write("voters", "Пинчук;10101199000001;7\nБекова;10101199000002;7\n");
    folder.run(&format!("{import} --column pin=2 --column station=3 --ignore-column 1"), 0, &["2 voters"]);
    let saved = folder.read("roll.columns.toml");
    assert!(saved.ends_with("[columns]\n\"#1\" = \"ignore\"\n\"#2\" = \"pin\"\n\"#3\" = \"station\"\n"), "{saved}");
    folder.run(&import, 0, &["2 voters"]);
}

#[test]
fn corrections_override_the_mapping_of_protocols_to_check() {
    let folder = Folder::new("");
    let mapping = "absent = ['1', '2', '3', '4', '5', '6', '7', '8']\n[identify]\nprecinct = 'Station'\n\
                   [lines]\n9 = 'Invalid'\n10 = 'Valid'\n[votes]\ncandidates = { from = 'A' }\ninvalid = 'Invalid'\n";
    folder.write("mapping", mapping).write("table", "Station;Bad;Valid;A;Floor;B\n1;2;50;30;3;20\n2;1;60;45;1;15\n");
    let check = "protocols check table --form kg-2025-rehearsal --mapping mapping --columns-file saved";
    folder.run(check, 2, &["no column of the table is called \"Invalid\"", "--column ROLE=COLUMN"]);
    folder.run(&format!("{check} --column line:9=Bad"), 1, &["A, Floor, B"]);
    folder.run(&format!("{check} --ignore-column Floor"), 0, &["A, B"]);
    folder.write("table", "Bad;Station;Valid;A;B;Floor\n2;1;50;30;20;3\n1;2;99;45;15;1\n").run(check, 1, &[]);
    folder.run(&format!("{check} --skip-rows 3"), 0, &["on request: rows 3"]);
    folder.run(&format!("{check} --column seats=Floor"), 2, &["“seats” is not a role"]);
    folder.run(&format!("{check} --ignore-column Station"), 2, &["--column station=COLUMN"]);
}

#[test]
fn ballot_of_lists_needs_no_sex() {
    let folder = Folder::new("УИК\n1\n");
    folder.write("candidates", "Name\nRed\nGreen\n").run(CREATE, 2, &["Пол"]);
    folder.run(
        &CREATE.replace("kyrgyz-law", "plurality --ceiling 3000 --utc-offset +06:00"),
        0,
        &["Ballot 1: Red; Green"],
    );
}

#[test]
fn stations_get_their_territories_and_need_a_time_zone_abroad() {
    let folder = Folder::new("Область;УИК\nЧуйская;1\nЗа рубежом (США);9001\n");
    folder.run(CREATE, 1, &["row 3: a station abroad"]);
    folder.write(
        "stations",
        "Округ;Область;УИК\n1;Чуйская область;1\n1;Чуйская обл.;2\n2;Ош облусу;3\n2;-//-;4\n3;Ош;5\n",
    );
    folder.run(CREATE, 2, &["“Округ” with --ignore-column"]);
    folder.run(&format!("{CREATE} --ignore-column Округ"), 0, &["rows 5"]);
    let file = folder.read("inbox/election/stations.toml");
    assert_eq!(file.lines().filter_map(|line| line.strip_prefix("territory = ")).collect::<String>(), "11223");
}

#[test]
fn both_lists_can_be_sheets_of_one_workbook() {
    let [first, second] = ["УИК;Адрес\n1;Школа\n2;Клуб", CANDIDATES].map(tamga_test_client::tables::workbook);
    let sheet = second[second.find("<Worksheet").unwrap()..].replace("ss:Name=\"A\"", "ss:Name=\"B\"");
    let folder = Folder::new(&first.replace("</Workbook>", &sheet));
    let create = CREATE.replace("--candidates candidates", "--candidates stations");
    folder.run(&create, 2, &["--candidates-sheet"]);
    folder.run(&format!("{create} --sheet A --candidates-sheet B"), 0, &["Stations: 2", "candidates: 2"]);
}

#[test]
fn column_that_one_table_lacks_is_not_compared() {
    let folder = Folder::new("");
    folder.write("whole", "Station;A;B;Invalid\n1;300;200;40\n2;150;250;50\n");
    folder.write("votes", "Station;B;A\n1;200;300\n2;150;250\n");
    for (official, other) in [("whole", "votes"), ("votes", "whole")] {
        let analysis = folder.analyse(&format!("{official} --copies {other} --machine {other}"));
        for topic in ["quick_count", "machine"] {
            let named: Value =
                analysis[topic]["named"].as_array().unwrap().iter().map(|one| one["station"].clone()).collect();
            assert_eq!(named, json!(["2"]), "{topic}");
        }
    }
}

#[test]
fn whole_percentages_use_the_ballots_issued() {
    // Turnout is 50 %, 51 % and so on by the ballots issued, and half a point less by those counted.
    let row = |n: u64| format!("{n};1000;{};{};{}\n", 490 + 10 * n, 300 + 7 * n, 185 + 3 * n);
    let rows: String = (1..=40).map(row).collect();
    let folder = Folder::new(&format!("Station;Voters;Ballots issued;A;B\n{rows}"));
    assert_eq!(folder.analyse("stations")["whole_percentages"]["found"], 40);
    assert_eq!(folder.analyse("stations --ignore-column 3")["whole_percentages"]["is_excess"], false);
}

/// A person at a terminal, with their remaining answers.
struct Typist(Mutex<std::str::Split<'static, char>>);

impl Frontend for Typist {
    fn show_report(&self, _: &str) {}

    fn show_notice(&self, _: &str) {}

    fn show_progress(&self, _: &'static str) -> ProgressBar {
        ProgressBar::hidden()
    }

    fn is_interactive(&self) -> bool {
        true
    }

    fn ask(&self, _: &Question, _: Language) -> std::io::Result<Zeroizing<String>> {
        Ok(self.0.lock().unwrap().next().unwrap_or_default().to_owned().into())
    }
}

#[test]
fn terminal_asks_for_the_encoding_of_a_table_that_is_not_utf8() {
    let session = Session::new(false, Language::En, Arc::new(Typist(Mutex::new("russian cp866".split(' ')))));
    let input = TableInput::new(encoding_rs::IBM866.encode("УИК;Асанов Азамат;Бекова Айгуль\n7;30;20\n").0);
    let mut file = TableFile { option_prefix: Some(""), ..TableFile::from_upload("table", input) };
    assert_eq!(file.import(&session, super::results::analyse).unwrap().1, [[30, 20, 0, 0]]);
}

#[test]
fn terminal_asks_until_the_table_is_clear_or_an_answer_is_empty() {
    let import = |answers: &'static str| {
        let session = Session::new(false, Language::En, Arc::new(Typist(Mutex::new(answers.split(' ')))));
        let input = TableInput::new("Obwod;Jan Nowak;Pietro;Ewa Lis\n7;30;2;20\n");
        let mut file = TableFile { option_prefix: Some(""), ..TableFile::from_upload("table", input) };
        file.import(&session, super::results::analyse).map(|(_, counts)| counts)
    };
    assert_eq!(import("9 1 candidate floor ignore candidate").unwrap(), [[30, 20, 0, 0]]);
    tamga_test_client::tables::assert_error(import("1 candidate"), "Pietro");
}
