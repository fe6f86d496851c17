//! Tests the commands that create and manage an inbox, and the pages of its typists and coordinators.

use crate::prelude::*;
use std::fs;

const CREATE: &str = "inbox create inbox --stations stations.csv --candidates candidates.csv --day 2027-01-24 --encoding windows-1251 \
     --rule kyrgyz-law";

/// Returns a folder with the two tables, as Excel saves them on a Russian Windows.
fn write_tables(candidates: &str, stations: &str) -> TempDir {
    let folder = TempDir::new().unwrap();
    for (name, text) in [("candidates.csv", candidates), ("stations.csv", stations)] {
        fs::write(folder.path().join(name), encoding_rs::WINDOWS_1251.encode(text).0).unwrap();
    }
    folder
}

/// Runs `tamga`, checks its exit code, and returns its JSON output.
fn run(folder: &TempDir, line: &str, code: i32) -> Value {
    program().in_folder(folder).arg("--json").line(line).run_blocking().ended_with(code).json()
}

#[test]
fn presidential_inbox_is_made_from_two_tables_and_its_contacts_are_erased_even_if_it_is_damaged() {
    let folder = write_tables(
        "Кандидаты\n№;ФИО;Пол\n1;Асанов Азамат;м\n2;Бекова Айгуль;ж\n",
        "УИК;Область;Вид;Часовой пояс\n1001;Чуйская;;\n1002;Ошская;;\n9001;;за рубежом;-08:00\n",
    );
    let read = |name: &str| fs::read_to_string(folder.path().join(name)).unwrap();
    run(&folder, &format!("{CREATE} --sample 4"), 2);
    assert!(!folder.path().join("inbox").exists());
    let created = run(&folder, &format!("{CREATE} --sample 2 --url https://inbox.example"), 0);
    assert!(created["coordinator_link"].as_str().unwrap().starts_with("https://inbox.example/s#"));
    assert!(read("inbox/election/election.toml").contains("embargo = 2027-01-25T10:00:00+06:00"));
    assert_eq!(run(&folder, CREATE, 2)["code"], "inbox.not_empty");
    assert_eq!(run(&folder, "inbox sample inbox --size 2", 2)["code"], "inbox.sample_too_late");
    assert_eq!(run(&folder, "inbox status inbox", 0)["totals"][0]["protocols"], 3);

    let people = "ФИО;Телефон;УИК;Роль\nАйгүл;0555123456;УИК № 1001;\nНурлан;;;оператор\n";
    fs::write(folder.path().join("people.csv"), people).unwrap();
    let links = run(&folder, "inbox invite inbox --table people.csv --cards cards.html", 0)["links"].take();
    assert_eq!((&links[0]["stations"], &links[1]["role"]), (&json!([1001]), &json!("typist")));
    assert!(read("cards.html").contains(links[0]["link"].as_str().unwrap()) && !read("cards.html").contains("Айгүл"));
    assert_eq!(run(&folder, "inbox invite inbox --table people.csv", 2)["code"], "inbox.maybe_invited");
    assert_eq!(run(&folder, "inbox invite inbox --table people.csv --again", 0)["links"][0]["person"], 4);
    assert_eq!(run(&folder, "inbox invite inbox --station 7", 2)["code"], "inbox.unknown_station");
    run(&folder, "inbox revoke inbox 2", 0);

    let count_contacts = || fs::read_dir(folder.path().join("inbox/contacts")).unwrap().count();
    assert!(count_contacts() > 0);
    fs::write(folder.path().join("inbox/people.json"), "{").unwrap();
    assert_eq!(run(&folder, "inbox erase inbox", 2)["code"], "inbox.damaged");
    assert_eq!(count_contacts(), 0);
}

#[test]
fn parliamentary_inbox_needs_its_seats_and_its_definition_makes_another_inbox() {
    let folder = write_tables(
        "Округ;ФИО;Пол\n1;Асанов;м\n;Бекова;ж\n2;Исаков;м\n;Осмонова;ж\n",
        "УИК;Округ;Вид\n1001;1;\n2001;2;\n8001;;дистанционный\n",
    );
    assert_eq!(run(&folder, CREATE, 1)["outcome"], "faults");
    let created = run(&folder, &format!("{CREATE} --seats 2 --form kg-2025-rehearsal --title Кенеш"), 0);
    assert_eq!((&created["constituencies"], &created["candidates"]), (&json!(2), &json!(4)));
    assert_eq!(run(&folder, "inbox create second --election inbox/election", 0)["stations"], 3);
    let status = run(&folder, "inbox status second", 0);
    assert_eq!((&status["coverage"]["total"], &status["totals"][1]["protocols"]), (&json!(3), &json!(1)));
    assert_eq!(run(&folder, "inbox create third", 2)["code"], "cli.inbox_needs_lists");
}

#[test]
fn large_electorate_raises_its_stations_ceiling() {
    let folder = write_tables("ФИО;Пол\nАсанов;м\nБекова;ж\n", "УИК;Избиратели\n1;1500\n2;12000\n");
    run(&folder, CREATE, 0);
    let stations = fs::read_to_string(folder.path().join("inbox/election/stations.toml")).unwrap();
    assert_eq!(
        stations.lines().filter(|line| line.starts_with("voters_max")).collect::<Vec<_>>(),
        ["voters_max = 12000"]
    );
}

#[test]
fn second_round_keeps_the_people_and_the_address_and_can_have_its_own_rule() {
    let folder = write_tables("ФИО;Пол\nАсанов;м\nБекова;ж\n", "УИК\n1001\n1002\n");
    let read = |name: &str| fs::read_to_string(folder.path().join(name)).unwrap();
    run(&folder, &format!("{CREATE} --url https://inbox.example"), 0);
    assert!(read("inbox/election/election.toml").contains("counts_wait_for = \"own-station\""));
    run(&folder, "inbox invite inbox --station 1001", 0);
    let next = CREATE.replace("create inbox", "create next --people-from inbox").replace("01-24", "02-14");
    let next = next.replace(" --rule kyrgyz-law", "");
    assert_eq!(run(&folder, &next, 2)["code"], "cli.inbox_needs_rule");
    let asked = run(&folder, &format!("{next} --rule closed-lists --parameter method=dhondt --parameter cap=none"), 2);
    for (option, is_asked) in [("--ceiling", true), ("--utc-offset", true), (" threshold=", true), ("cap=", false)] {
        assert_eq!(asked["message"].as_str().unwrap().contains(option), is_asked, "{option}: {asked}");
    }
    let stated = format!("{next} --rule plurality --ceiling 2000 --utc-offset +04:00");
    assert!(run(&folder, &stated, 0)["coordinator_link"].is_null());
    assert!(["voters_max = 2000", "+04:00"].iter().all(|fact| read("next/election/election.toml").contains(fact)));
    assert_eq!(read("next/people.json"), read("inbox/people.json"));
    run(&folder, "inbox invite next --phone 0555123456 --out links.csv", 0);
    assert!(["0555123456", "https://inbox.example/v/#"].iter().all(|text| read("links.csv").contains(text)));
}

#[test]
fn inbox_is_not_served_beyond_this_machine_without_a_matching_certificate_and_key() {
    let folder = TempDir::new().unwrap();
    let [first, second] = [(); 2].map(|()| rcgen::generate_simple_self_signed(["inbox.example".to_owned()]).unwrap());
    fs::write(folder.path().join("chain.pem"), first.cert.pem()).unwrap();
    fs::write(folder.path().join("other.pem"), second.signing_key.serialize_pem()).unwrap();
    for (options, code) in [
        ("--listen 0.0.0.0:0", "needs_certificate"),
        ("--certificate chain.pem --key other.pem", "mismatch"),
        ("--certificate chain.pem --key chain.pem", "key"),
        ("--certificate other.pem --key other.pem", "certificate"),
    ] {
        assert_eq!(run(&folder, &format!("inbox start inbox {options}"), 2)["code"], format!("inbox_server.{code}"));
    }
}

#[test]
#[ignore = ".ci/release stories: needs Chromium and the npm packages"]
fn typists_settle_a_dispute_and_move_a_copy_in_a_browser_while_the_coordinator_watches() {
    let folder = write_tables("ФИО;Пол\nАсанов;м\nБекова;ж\n", "УИК;Область\n1001;Чуйская\n1002;Ошская\n1003;Ошская\n");
    let script =
        Program::from_browser_script("inbox-staff.mjs").arg(env!("CARGO_BIN_EXE_tamga")).arg(tools::chromium());
    script.arg(folder.path()).arg(repository_path("target/browser")).run_blocking().ended_with(0);
}

#[test]
fn inbox_for_a_mistyped_past_day_is_created_with_a_warning() {
    let folder = write_tables("ФИО;Пол\nАсанов;м\nБекова;ж\n", "УИК\n1001\n1002\n");
    let create = |name: &str, year: &str| {
        let line = CREATE.replace("2027", year).replace("create inbox", &format!("create {name} --lang en"));
        let output = program().in_folder(&folder).line(&line).run_blocking();
        assert!(output.out.contains(&format!("closes at {year}-01-24 20:00")));
        output.err.contains("this election is over")
    };
    assert!(create("past", "2021"));
    assert!(!create("future", "2099"));
}
