//! Tests election files: the shipped ones are valid, and all errors in a definition are reported at once.

use crate::legal_choices::{MainFile, shipped_text, without_placeholders};
use crate::prelude::*;
use tamga_author::election::{ElectionFile, shipped_elections};
use tamga_ledger::kinds::{Candidate, Code, Sex, Station, StationKind};
use tamga_spreadsheets::workbook;
use tamga_words::Language;

fn json_of(arguments: &[&str]) -> (i32, Value) {
    program().line("--json election").args(arguments).run_blocking().code_and_json()
}

#[test]
fn shipped_2025_election_has_the_expected_structure() {
    let election = ElectionFile::from_shipped("kg-2025-parliament-v6").unwrap();
    let definition = &election.definition;
    assert!(election.rehearsal && election.origin_prefix.starts_with("rehearsal."));
    assert_eq!(definition.constituencies.len(), 30);
    assert!(definition.constituencies.iter().all(|one| one.seats == 3 && (15..=16).contains(&one.candidates.len())));
    let candidates: Vec<&Candidate> = definition.constituencies.iter().flat_map(|one| &one.candidates).collect();
    assert_eq!((candidates.len(), candidates.iter().filter(|one| one.sex == Sex::Female).count()), (460, 189));
    let of_kind = |kind: Code<StationKind>| definition.stations.iter().filter(|one| one.station_kind == kind).count();
    assert_eq!(
        (
            of_kind(StationKind::Ordinary.code()),
            of_kind(StationKind::Remote.code()),
            of_kind(StationKind::Abroad.code())
        ),
        (2_492, 27, 100)
    );
    // San Francisco closes last, at 10:00 on 1 December in Bishkek, when the embargo ends.
    let last: &Station = definition.stations.iter().max_by_key(|one| one.closes_ms).unwrap();
    assert_eq!((last.closes_ms, election.embargo_ms), (1_764_561_600_000, 1_764_561_600_000));
    assert!(last.title.contains("Сан-Франциско"));
    assert_eq!(election.decree.sha256.to_string(), "c3f328c7bcc03bf009fb9c3503e1b397e9611791d63d13811242acba6773b502");
    assert_eq!(election.official_hours.len(), 7);
    assert_eq!(election.official_hours[0].at_ms, 1_764_475_200_000);
    // The ledger reads the same definition back from its records.
    let (parts, whole) = definition.clone().into_parts().unwrap();
    let mut again = Definition::default();
    parts.iter().for_each(|part| again.add(part).unwrap());
    assert_eq!(again, whole);
    assert_eq!(whole.form("ru-20fz-12", 1).unwrap().relations.len(), 5);
}

#[test]
fn every_shipped_election_is_valid_and_marked_as_a_rehearsal() {
    assert_eq!(shipped_elections().len(), 4);
    for shipped in shipped_elections() {
        let election = ElectionFile::from_shipped(shipped.code).unwrap_or_else(|problems| panic!("{problems}"));
        assert!(election.rehearsal, "{}", shipped.code);
        let (code, answer) = json_of(&["check", shipped.code]);
        assert_eq!((code, &answer["outcome"], &answer["rehearsal"]), (0, &json!("clean"), &json!(true)));
        let folder = tempfile::tempdir().unwrap();
        let copy = folder.path().join("election");
        assert_eq!(json_of(&["copy", shipped.code, "--out", copy.to_str().unwrap()]).0, 0);
        let (code, same) = json_of(&["check", copy.to_str().unwrap()]);
        assert_eq!((code, same), (0, answer));
        let text = program().args(["election", "show", shipped.code]).run_blocking().out;
        assert!(text.starts_with("REHEARSAL") && text.contains("-rehearsal version 1"), "{text}");
    }
}

#[test]
fn small_example_lists_its_units_and_withdrawn_candidates() {
    let election = ElectionFile::read(&MainFile(small()), "e").unwrap();
    let station = election.definition.stations.iter().find(|one| one.number == 3).unwrap();
    assert_eq!((&station.units[..], election.mobile_units), (&[1, 2][..], 1));
    assert_eq!(election.not_on_ballot[0].status, "withdrawn");
    assert_eq!(election.definition.constituencies[0].candidates.len(), 3);
}

/// Returns the small example, with a range of stations and a mobile box, but without placeholders.
fn small() -> String {
    let text = without_placeholders(&shipped_text("example-small-v6"));
    let [start, end] = ["number = 1\nkind", "[[stations]]\nnumber = 3"].map(|part| text.find(part).unwrap());
    let range =
        "numbers = \"1-2\"\nkind = \"ordinary\"\nconstituencies = \"1-2\"\nterritory = 2\ntitle = \"УИК № {number}\"";
    format!("{}{range}\n\n{}", &text[..start], text[end..].replacen("ящиком\"\n", "ящиком\"\nmobile_units = 1\n", 1))
}

/// Line and column of a text's first occurrence in a definition.
fn place(text: &str, part: &str) -> String {
    let at = text.find(part).unwrap_or_else(|| panic!("{part}"));
    let before = &text[..at];
    let column = before.rsplit('\n').next().unwrap().chars().count() + 1;
    format!("e:{}:{column}", before.lines().count().max(1) + usize::from(before.ends_with('\n')))
}

/// Replaces `from` with `to`, and asserts where the error is reported. Its wording goes into the snapshot.
#[track_caller]
fn assert_problem(from: &str, to: &str, at: &str) {
    let text = small().replacen(from, to, 1);
    assert_ne!(text, small(), "{from}");
    let problems = ElectionFile::read(&MainFile(text.clone()), "e").unwrap_err();
    let place = place(&text, at);
    let errors = problems.list.iter().map(ToString::to_string);
    let found: Vec<String> =
        errors.filter_map(|error| Some(error.strip_prefix(&format!("{place}: "))?.to_owned())).collect();
    assert!(!found.is_empty(), "{place}\n{problems}");
    snapshot::add(&format!("{from:?} becomes {to:?}"), found.join("\n"));
}

#[test]
fn rehearsal_cannot_be_mistaken_for_a_real_election() {
    let _snapshot = snapshot!();
    assert_problem("rehearsal = true", "rehearsal = false", "\"rehearsal.small-v6.example\"");
    assert_problem("rehearsal = true", "rehearsal = false", "title =");
    assert_problem("\"rehearsal.small", "\"small", "\"small-v6.example\"");
    assert_problem("Тренировка: малый", "Малый", "title =");
    assert_problem("rehearsal = true\n", "", "# The");
}

#[test]
fn definition_errors_are_reported_with_their_location() {
    let _snapshot = snapshot!();
    assert_problem("seats = 2", "seats = 9", "9\ntitle");
    assert_problem("seats = 2", "seats = \"2\"", "\"2\"");
    assert_problem("position = 2", "position = 3", "3, name");
    assert_problem("sex = \"man\"", "sex = \"m\"", "\"m\"");
    assert_problem("number = 2\nseats", "number = 3\nseats", "[[constituency]]\nnumber = 3");
    assert_problem("numbers = \"1-2\"", "numbers = \"1-3\"", "[[stations]]\nnumber = 3");
    assert_problem("constituency = 1\n", "constituency = 7\n", "[[stations]]\nnumber = 3");
    assert_problem("constituencies = \"1-2\"", "constituencies = \"2-1\"", "\"2-1\"");
    assert_problem("kind = \"abroad\"", "kind = \"abroad\"\nconstituency = 1", "1\nterritory = 3");
    assert_problem(
        "embargo = 2026-05-18T00:00:00+06:00",
        "embargo = 2026-05-17T23:00:00+06:00",
        "[[stations]]\nnumber = 4",
    );
    assert_problem("day = 2026-05-17", "day = \"2026-05-17\"", "\"2026-05-17\"");
    assert_problem("\"12:00\", \"20:00\"", "\"20:00\", \"12:00\"", "\"12:00\"");
    assert_problem("member_quorum = 2", "member_quorum = 0", "0\nseats");
    assert_problem("same_sex_max = 1", "same_sex_max = 3", "3\nballot");
    assert_problem("retention_months", "retention_month", "retention_month");
    assert_problem("\"kg-2025-rehearsal\"", "\"form.toml\"", "\"form.toml\"");
    assert_problem("title = \"УИК № {number}\"", "title = \"УИК\"", "\"УИК\"");
    assert_problem("opens = \"08:00\"", "opens = \"8 o'clock\"", "\"8 o'clock\"");
    assert_problem("status = \"withdrawn\"", "status = \"withdrawn\", position = 4", "4 }");
    assert_problem("title = { ky = \"№ 1", "tilte = { ky = \"№ 1", "tilte");
    assert_problem("mobile_units = 1", "mobile_units = 1.5", "1.5");
    assert_problem("[decree]", "[decree", "\nnumber = \"ex");
    // If a file is not valid TOML, only that error is reported.
    let quoted = small().replacen("opens = \"08:00\"", "opens = “08:00”", 1);
    let problems = ElectionFile::read(&MainFile(quoted.clone()), "e").unwrap_err();
    assert_eq!((problems.total, &problems.list[0].what[..28]), (1, "typographic quotation marks:"), "{problems}");
    assert!(problems.to_string().starts_with(&place(&quoted, "“08")), "{problems}");
}

#[test]
fn all_definition_errors_are_reported_in_one_run() {
    let text = small()
        .replacen("seats = 2", "seats = 9", 1)
        .replacen("sex = \"woman\"", "sex = \"female\"", 1)
        .replacen("member_quorum = 2", "member_quorum = 99", 1)
        .replacen("kind = \"abroad\"", "kind = \"foreign\"", 1);
    let folder = tempfile::tempdir().unwrap();
    let file = folder.path().join("election.toml");
    std::fs::write(&file, text).unwrap();
    let (code, answer) = json_of(&["check", file.to_str().unwrap()]);
    assert_eq!((code, &answer["outcome"], &answer["total"]), (1, &json!("faults"), &json!(4)), "{answer:#}");
    let lines: Vec<u64> = answer["list"].as_array().unwrap().iter().map(|one| one["line"].as_u64().unwrap()).collect();
    assert!(lines.is_sorted() && lines.len() == 4, "{answer:#}");
    let (code, answer) = json_of(&["check", "absent.toml"]);
    assert_eq!((code, &answer["outcome"]), (2, &json!("unchecked")));
}

#[test]
fn arbitrary_changes_never_panic() {
    use proptest::prelude::*;
    let text = small();
    let letters: Vec<char> = text.chars().collect();
    proptest!(ProptestConfig::with_cases(64), |(at in 0..letters.len(), cut in 0..40_usize, put in "[\\PC\\n\"=\\[\\]{}]{0,6}")| {
        let end = (at + cut).min(letters.len());
        let changed: String = letters[..at].iter().copied().chain(put.chars()).chain(letters[end..].iter().copied()).collect();
        let _ = ElectionFile::read(&MainFile(changed), "e");
    });
}

#[test]
fn candidates_and_stations_are_imported_from_tables() {
    let folder = tempfile::tempdir().unwrap();
    let path = |name: &str| folder.path().join(name).display().to_string();
    let write = |name: &str, text: &str| std::fs::write(path(name), text).unwrap();
    let election = path("election");
    assert_eq!(json_of(&["copy", "example-small-v6", "--out", &election]).0, 0);
    // These tables have no order of registration, and the titles are to be kept.
    write(
        "election/election.toml",
        &without_placeholders(&shipped_text("example-small-v6")).replace("\"earlier-registration\"", "\"lot\""),
    );
    write(
        "candidates.csv",
        "\u{feff}Список кандидатов;;;;\r\nОкруг;№;ФИО;Пол;Статус\r\n1;2.;Мисалова Үлгү;ж;зарегистрирован\r\n\
         ;1.;Үлгүев  Көчүрмө;м;\r\n;;Сыноов Байкоо;м;выбыл\r\n2;1;Байкоева Сыноо;ж;\r\n;2;Көчүрмөев Мисал;м;\r\nВсего: 5;;;;\r\n",
    );
    write(
        "stations.csv",
        "УИК,Округ,Адрес,Вид,Часовой пояс,Закрывается\n1,1,\"Мектеп № 5, Ош\",,,\n02,Округ № 2,,обычный,,\n\
         7,,Токио,за рубежом,UTC+9,19:30\n",
    );
    let (code, taken) =
        json_of(&["import", &election, "--candidates", &path("candidates.csv"), "--stations", &path("stations.csv")]);
    assert_eq!((code, &taken["outcome"]), (0, &json!("written")), "{taken:#}");
    let counted =
        ["constituencies", "candidates", "not_on_ballot"].map(|key| taken["candidates"][key].as_u64().unwrap());
    assert_eq!((counted, &taken["candidates"]["totals"]), ([2, 4, 1], &json!([8])));
    assert_eq!(taken["candidates"]["from_above"], json!([4, 5, 7]));
    let shown = program().args(["election", "show", &election]).run_blocking().out;
    for due in [
        "  1 m  Үлгүев Көчүрмө\n",
        "Сыноов Байкоо (withdrawn)",
        // Values that the table does not mention are unchanged.
        "Constituency No 1 North / № 1 Түндүк округу / Округ № 1 Северный (seats: 2)",
        "Voting 2026-05-17 08:00 to 2026-05-17 19:30 local time (UTC+09:00), which is 2026-05-17 05:00 to 2026-05-17 16:30 in Bishkek: 1",
        "Voting 2026-05-17 08:00 to 2026-05-17 20:00 (Bishkek time): 2 stations",
    ] {
        assert!(shown.contains(due), "{due}\n{shown}");
    }
    // Nothing is written if a table has lost letters or contradicts itself.
    let before = std::fs::read(path("election/constituencies.toml")).unwrap();
    // A workbook has both tables, so the sheet must be named.
    let mut sheets = [("Участки", ["УИК", "Округ", "Адрес"]), ("Кандидаты", ["Округ", "Ф.И.О", "Пол:"])]
        .map(|(name, columns)| Table::new(name, Language::Ru, columns));
    sheets[0].push(["1", "1", "Клуб"]);
    sheets[1].push(["1", "Үлгү\u{ad}ев Көчүрмө", "м"]);
    std::fs::write(path("book.xlsx"), workbook(&sheets).unwrap()).unwrap();
    let (code, printed) = json_of(&["import", &election, "--candidates", &path("book.xlsx")]);
    assert!(
        code == 2 && printed.to_string().contains("Участки") && printed.to_string().contains("--sheet"),
        "{printed:#}"
    );
    let copy = path("copy");
    assert_eq!(json_of(&["copy", "example-small-v6", "--out", &copy]).0, 0);
    let (_, taken) = json_of(&["import", &copy, "--candidates", &path("book.xlsx"), "--sheet", "кандидаты"]);
    assert_eq!(taken["candidates"]["first_and_last"][0], "Үлгүев Көчүрмө", "{taken:#}");
    for (table, due) in [
        ("Округ,ФИО,Пол\n1,?лг?ев К?ч?рм?,м\n1,Мисалова ?лг?,ж\n", "2 names have lost letters"),
        ("Округ,№,ФИО,Пол\n1,1,А Б,м\n1,3,В Г,ж\n", "the ballot positions are 1, 3, but they must run from 1 to 2"),
        ("Округ,ФИО,Пол,Статус\n1,А Б,x,\n1,В Г,ж,болеет\n", "“x” is not a valid sex"),
        ("Округ,ФИО,Пол\n1,А Б,м\n1,В Г,ж\n,Д Е,м\n2,Ж З,ж\n", "“” does not contain a constituency number"),
    ] {
        write("candidates.csv", table);
        let (code, printed) = json_of(&["import", &election, "--candidates", &path("candidates.csv")]);
        assert!(code == 1 && printed.to_string().contains(due), "{printed:#}");
    }
    assert_eq!(std::fs::read(path("election/constituencies.toml")).unwrap(), before);
}

/// By Bishkek time, a station in Tokyo would open at eleven, and every earlier voter would be flagged.
#[test]
fn station_abroad_must_state_its_time_zone() {
    let folder = tempfile::tempdir().unwrap();
    let path = |name: &str| folder.path().join(name).display().to_string();
    let election = path("election");
    assert_eq!(json_of(&["copy", "example-small-v6", "--out", &election]).0, 0);
    let import = |table: &str| {
        std::fs::write(path("stations.csv"), table).unwrap();
        json_of(&["import", &election, "--stations", &path("stations.csv")])
    };
    let (code, printed) = import("УИК,Округ,Адрес,Вид\n1,1,,\n2,2,,\n7,,Токио,за рубежом\n8,,Сеул,за рубежом\n");
    assert_eq!((code, &printed["list"][0][0], &printed["list"][1][0]), (1, &json!(4), &json!(5)), "{printed:#}");
    assert!(printed["list"][0][1].as_str().unwrap().contains("Часовой пояс"), "{printed:#}");
    assert!(!Path::new(&path("election/stations.toml")).exists(), "nothing is written of a table with a fault");
    let (code, taken) = import("УИК,Округ,Вид,Часовой пояс\n1,1,,\n2,2,,\n7,,за рубежом,+09:00\n");
    assert_eq!((code, &taken["outcome"]), (0, &json!("written")), "{taken:#}");
}

/// One filled cell above empty ones: they were merged, or some were forgotten. Only a person can tell.
#[test]
fn stations_that_inherit_the_constituency_of_the_row_above_are_reported() {
    let folder = tempfile::tempdir().unwrap();
    let path = |name: &str| folder.path().join(name).display().to_string();
    let election = path("election");
    let table = path("stations.csv");
    assert_eq!(json_of(&["copy", "example-small-v6", "--out", &election]).0, 0);
    let merged = "УИК,Округ,Вид,Часовой пояс\n1,1,,\n2,,,\n3,,,\n4,2,,\n5,,за рубежом,+09:00\n6,,,\n";
    std::fs::write(&table, merged).unwrap();
    let (code, taken) = json_of(&["import", &election, "--stations", &table]);
    assert_eq!((code, &taken["stations"]["from_above"]), (0, &json!([3, 4, 7])), "{taken:#}");
    let shown = program().args(["election", "import", &election, "--stations", &table]).run_blocking().out;
    assert!(shown.contains("rows 3-4, 7 have nothing in the column “Округ”, so the value above was used"), "{shown}");
    // If two rows have the same value, no cells were merged, so the empty ones were forgotten.
    std::fs::write(&table, "УИК,Округ\n1,1\n2,1\n3,\n4,2\n").unwrap();
    let (code, printed) = json_of(&["import", &election, "--stations", &table]);
    assert_eq!((code, &printed["list"][0][0]), (1, &json!(4)), "{printed:#}");
}
