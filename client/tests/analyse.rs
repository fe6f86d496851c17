//! Runs `tamga analyse` on the guide's example and on a small ledger, and looks at the reports in a browser.

use crate::prelude::*;
use tamga_import::election::copies;
use tamga_ledger::definition::{VisitorCounts, Visitors};
use tamga_tables::read::Table;
use tamga_test_election::{NOON_MS, World, audited, copy, counted, sign_genesis};

const GUIDE: &str = include_str!("../../docs/guides/analyse.md");
const BALLOT_HEADING: &str = "УИК;К2;К3;К7;Против всех;Недействительные";
const QUARTER_HOUR_MS: u64 = 15 * 60_000;
const LAYOUT: &str = "--form kg-president-rehearsal --mapping mapping.toml";

/// A temporary folder that starts with the files of the guide's example.
struct Folder(TempDir);

impl Folder {
    fn new() -> Self {
        let folder = Self(tempfile::tempdir().unwrap());
        for file in std::fs::read_dir(Path::new(env!("CARGO_MANIFEST_DIR")).join("analysis/example")).unwrap() {
            let file = file.unwrap();
            if file.file_type().unwrap().is_file() {
                std::fs::copy(file.path(), folder.0.path().join(file.file_name())).unwrap();
            }
        }
        folder
    }

    fn path(&self, name: &str) -> PathBuf {
        self.0.path().join(name)
    }

    fn read(&self, name: &str) -> String {
        std::fs::read_to_string(self.path(name)).unwrap()
    }

    fn write(&self, name: &str, text: &str) {
        std::fs::write(self.path(name), text).unwrap();
    }

    /// Runs `tamga`, checks its exit code and returns its standard output.
    fn run(&self, arguments: &str, code: i32) -> String {
        let program = program().in_folder(&self.0).env("XDG_CACHE_HOME", self.path("cache")).line("--lang en");
        program.line(arguments).run_blocking().ended_with(code).out
    }

    /// Runs a command that must fail, and returns its error message.
    fn fail(&self, arguments: &str) -> String {
        let printed: Value = serde_json::from_str(&self.run(&format!("--json analyse {arguments}"), 2)).unwrap();
        printed["message"].as_str().unwrap().to_owned()
    }

    /// Returns the JSON of the report in the folder `report`.
    fn analysis(&self) -> Value {
        serde_json::from_str(&self.read("report/analysis.json")).unwrap()
    }

    fn analyse(&self, arguments: &str) -> Value {
        self.run(&format!("analyse {arguments} --out report"), 0);
        self.analysis()
    }

    /// Returns the rows of the stations' spreadsheet, with semicolons between the cells.
    fn station_rows(&self) -> Vec<String> {
        let bytes = std::fs::read(self.path("report/stations.xlsx")).unwrap();
        let mut table = Table::open(&bytes[..], &Format::default()).unwrap();
        let mut rows = Vec::new();
        while let Some(row) = table.next_unchecked_row().unwrap() {
            rows.push((0..row.width()).map(|column| row.text(column)).collect::<Vec<_>>().join(";"));
        }
        rows
    }
}

/// Returns the arguments of the guide's first command that starts with these words.
fn documented(start: &str) -> String {
    let guide = GUIDE.replace("\\\n", " ");
    let command = guide.lines().map(str::trim).find(|line| line.starts_with(start)).unwrap();
    command.strip_prefix("tamga ").unwrap().to_owned()
}

fn named(analysis: &Value, topic: &str) -> Vec<String> {
    let stations = analysis[topic]["named"].as_array().unwrap().iter();
    let mut ids: Vec<String> = stations.map(|one| one["station"].as_str().unwrap().to_owned()).collect();
    ids.sort();
    ids
}

/// Writes a ledger into the folder `kg-2027`, and returns its genesis digest.
///
/// Station 1 has 20 local voters and 5 visitors, and its hand count differs from its machine count. Station 2 has so
/// few ballots that its counts are hidden. Station 3 exceeds the offline allowance of 3.
fn write_ledger(folder: &Folder) -> String {
    let mut plan = Plan4::newest();
    plan.founding.closes_ms = NOON_MS + 12 * QUARTER_HOUR_MS;
    plan.founding.embargo_ms = plan.founding.closes_ms;
    let mut world = World::open_4(&plan, &[1, 2, 3]);
    world.admit(1, 1, 0..20);
    world.admit(1, 3, 0..5);
    for number in 0..7 {
        world.time_ms += QUARTER_HOUR_MS;
        world.admit(2, 2, number..number + 1);
    }
    world.admit(3, 3, 10..18);
    for number in 20..24 {
        let offline = world.identification_with(3, 3, voter(3, number), 0, Vec::new());
        assert!(world.submit(&offline).is_accepted());
    }
    world.time_ms = plan.founding.closes_ms;
    for (station, ballots) in [(1, [20, 5]), (2, [7, 0]), (3, [0, 12])] {
        world.close_4(station, ballots);
    }
    assert!(world.seal_voting_4().is_accepted());
    assert!(world.by_members(1, &counted::opening(1, [20, 0, 0, 0, 0], &[(1, 1)], Basis::Machine)).is_accepted());
    assert!(world.count_4(1, &[8, 12, 0, 0, 0], &[(2, [1, 4, 0, 0, 0])]).is_accepted());
    assert!(world.count_4(2, &[], &[(1, [3, 4, 0, 0, 0]), (2, [0; 5])]).is_accepted());
    assert!(world.count_4(3, &[6, 6, 0, 0, 0], &[(1, [0; 5])]).is_accepted());
    let trust = Trust::from_submission(sign_genesis(&plan.election()), None).unwrap();
    let note = audited::publish(&trust, &world, 3);
    let archive = vec![(world.state.size().get(), note.clone())];
    copy::Copy { note, archive, ..copy::Copy::from_leaves(&world.leaves) }.write(&folder.path("kg-2027"));
    folder
        .write("copies.csv", &format!("{BALLOT_HEADING}\nNorth/2;9;11;0;0;0\nNorth/4;3;4;0;0;0\nSouth/2;6;6;0;0;0\n"));
    world.state.election_id().to_string()
}

#[test]
fn example_in_the_guide_flags_the_planted_stations() {
    let folder = Folder::new();
    let printed = folder.run(&documented("tamga analyse table protocols.csv"), 0).replace('\u{a0}', " ");
    assert!(GUIDE.contains(&printed), "{printed}");
    let analysis = folder.analysis();
    assert_eq!(named(&analysis, "turnout"), ["1012", "2025", "2026", "5033"]);
    assert_eq!(named(&analysis, "machine"), ["3007"]);
    assert_eq!(named(&analysis, "quick_count"), ["4018"]);
    assert_eq!(folder.station_rows().len(), 241);
    // Station 6001 has more visitors than local voters, which must not count as turnout.
    let market = analysis["stations"].as_array().unwrap().iter().find(|station| station["id"] == "6001").unwrap();
    assert!(market["voted"].as_u64().unwrap() * 2 < market["voters"].as_u64().unwrap(), "{market}");

    // Before the official results appear, the copies alone give the same estimate.
    let alone = folder.analyse(&format!("table {LAYOUT} --copies copies.csv --sample sample.json"));
    let leader = |analysis: &Value, key: &str| analysis["quick_count"]["constituencies"][0]["shares"][0][key].clone();
    assert_eq!(leader(&alone, "share"), leader(&analysis, "share"));
    assert!(leader(&alone, "official").is_null() && alone["turnout"].is_null());
}

#[test]
fn table_without_a_form_gives_the_same_figures_as_with_its_mapping() {
    let folder = Folder::new();
    let mapped = folder.analyse(&format!("table protocols.csv {LAYOUT} --copies copies.csv"));
    let inferred = folder.analyse("table protocols.csv --copies copies.csv");
    for part in ["quick_count", "turnout", "swaps", "territory_tests", "whole_percentages", "constituencies"] {
        assert!(!mapped[part].is_null() && inferred[part] == mapped[part], "{part}");
    }

    // Unknown headings, a row number, and a total next to the candidates.
    let row = |n: u64| format!("{n},W{},{n},{},{},{},{}\n", n % 2, 900 + n, 500 + 3 * n, 300 + n, 200 + 2 * n);
    let rows: String = (1..=40).map(row).collect();
    folder.write("foreign.csv", &format!("Lp,Powiat,Obwod,Uprawnieni,Razem,Nowak,Kowalska\n{rows}"));
    assert!(folder.fail("table foreign.csv --out report").contains("--station-column"));
    let analysis = folder.analyse("table foreign.csv --station-column Obwod --district-column 2 --roll-column Upr*");
    let station = &analysis["stations"][0];
    assert_eq!(json!([station["id"], station["voters"], station["counts"]]), json!(["1", 901, [301, 202, 0, 0]]));
    let failure = folder.fail("table foreign.csv --station-column Obwody --out report");
    assert!(failure.contains("Obwody is not the heading"), "{failure}");
}

#[test]
fn table_without_a_roll_says_that_turnout_cannot_be_computed() {
    let folder = Folder::new();
    let rows: String = (1..=40).map(|n| format!("{n},{},{},{}\n", 500 + 9 * n, 300 + 2 * n, 200 + 7 * n)).collect();
    folder.write("votes.csv", &format!("Station,Valid,A,B\n{rows}"));
    let line = "[[line]]\ncode = '1'\ntitle = { ky = 'Valid', ru = 'Valid', en = 'Valid' }";
    folder.write("form.toml", &format!("code = 'votes'\nversion = 1\nsource = 'test'\n{line}"));
    folder.write("votes.toml", "[identify]\nprecinct = 1\n[lines]\n1 = 2\n[votes]\ncandidates = [3, 4]");
    for layout in ["", "--form form.toml --mapping votes.toml"] {
        let printed = folder.run(&format!("analyse table votes.csv {layout} --out report"), 0);
        assert!(printed.contains("Turnout cannot be computed") && !printed.contains("against turnout"), "{printed}");
        assert!(folder.read("report/report.html").contains("Turnout cannot be computed"));
        assert_eq!(folder.analysis()["not_computed"], json!(["no-roll", "too-few-territories"]));
    }
}

#[test]
fn mistyped_copy_is_reported_and_left_out_of_the_estimate() {
    let folder = Folder::new();
    let copies = folder.read("copies.csv");
    let mut rows: Vec<Vec<&str>> = copies.lines().map(|row| row.split(';').collect()).collect();
    let station = rows[1][1];
    let join = |rows: &[Vec<&str>]| rows.iter().map(|row| row.join(";") + "\n").collect::<String>();
    folder.write("without.csv", &join(&[&rows[..1], &rows[2..]].concat()));
    rows[1][10] = "33333";
    folder.write("mistyped.csv", &join(&rows));
    // Without the lines, only the roll can expose the error.
    let short: Vec<Vec<&str>> =
        rows.iter().map(|row| [&row[1..3], &row[4..5], &row[8..9], &row[10..]].concat()).collect();
    folder.write("short.csv", &join(&short));
    let estimate = |analysis: Value| analysis["quick_count"]["constituencies"][0]["shares"].clone();
    let expected = estimate(folder.analyse(&format!("table {LAYOUT} --copies without.csv")));
    let used = format!("Copies used: {}. Left out: 1.", rows.len() - 2);
    for input in [&format!("{LAYOUT} --copies mistyped.csv"), "--copies mistyped.csv", "--copies short.csv"] {
        let printed = folder.run(&format!("analyse table {input} --out report"), 0);
        assert!(printed.contains(&used) && printed.contains(&format!("left out: 1 ({station})")), "{printed}");
        assert!(folder.read("report/report.html").contains(&used));
        assert_eq!(estimate(folder.analysis()), expected, "{input}");
    }

    let genesis = write_ledger(&folder);
    folder.write("copies.csv", &folder.read("copies.csv").replace("North/2;9;11", "North/2;909;11"));
    let analysis = folder.analyse(&format!("ledger kg-2027 --genesis {genesis} --copies copies.csv"));
    assert_eq!(
        json!([analysis["quick_count"]["impossible"], analysis["quick_count"]["used"]]),
        json!([["North/2"], 1])
    );
}

#[test]
fn check_and_analyse_see_the_same_stations_with_merged_or_missing_regions() {
    let folder = Folder::new();
    let heading = folder.read("protocols.csv").lines().next().unwrap().to_owned();
    folder.write("mapping.toml", &folder.read("mapping.toml").replace("unique", "# unique"));
    for (stations, expected) in [
        (["A;1", ";2", "B;1", ";2"], ["A / 1", "A / 2", "B / 1", "B / 2"]),
        (["A;1", "A;2", ";1", ";2"], ["A / 1", "A / 2", "1", "2"]),
    ] {
        let row =
            |(station, n): (&str, u64)| format!("{station};{};400;0;400;0;400;10;390;200;100;50;20;10;10\n", 900 + n);
        folder
            .write("areas.csv", &format!("{heading}\n{}", stations.into_iter().zip(0..).map(row).collect::<String>()));
        folder.run(&format!("protocols check {LAYOUT} areas.csv"), 0);
        let analysis = folder.analyse(&format!("table areas.csv {LAYOUT}"));
        let ids: Vec<&Value> = analysis["stations"].as_array().unwrap().iter().map(|one| &one["id"]).collect();
        assert_eq!(ids, expected);
        assert_eq!(analysis["source"]["filled_rows"], if stations[1] == ";2" { 2 } else { 0 });
    }
}

#[test]
fn unfinished_rows_are_left_out_with_or_without_a_mapping() {
    let folder = Folder::new();
    let mark = |(index, row): (usize, &str)| format!("{row};{}\n", ["Статус", "черновик", "завершён"][index.min(2)]);
    folder.write("marked.csv", &folder.read("protocols.csv").lines().enumerate().map(mark).collect::<String>());
    for layout in ["", LAYOUT] {
        let is_counted = |options: &str| {
            let analysis = folder.analyse(&format!("table marked.csv {layout} {options}"));
            [0, 1].map(|index| analysis["stations"][index]["status"] == "counted")
        };
        assert_eq!(is_counted(""), [false, true], "{layout}");
        assert_eq!(is_counted("--ignore-column Статус"), [true, true], "{layout}");
    }
}

#[test]
fn a_sample_is_drawn_once_and_checked_against_its_commitment() {
    let folder = Folder::new();
    let draw = documented("tamga analyse sample table").replace("stations.xlsx", "protocols.csv").replace("400", "30");
    let drawn: Value = serde_json::from_str(&folder.run(&format!("--json {draw}"), 0)).unwrap();
    assert_eq!((drawn["drawn"].as_array().unwrap().len(), &drawn["population"]), (30, &json!(240)));
    assert!(folder.fail(draw.strip_prefix("analyse ").unwrap()).contains("never replaced"));
    let commitment = drawn["commitment"].as_str().unwrap();
    let count = |sample| format!("table {LAYOUT} --copies protocols.csv --sample {sample} --commitment {commitment}");
    assert_eq!(folder.analyse(&count("our-sample.json"))["quick_count"]["constituencies"][0]["stations"], 30);
    assert!(folder.fail(&format!("{} --out other", count("sample.json"))).contains("does not match the commitment"));
    assert!(!folder.path("other").exists());
}

#[test]
fn a_station_number_matches_with_or_without_a_thousands_separator() {
    let folder = Folder::new();
    let heading = folder.read("protocols.csv").lines().next().unwrap().to_owned();
    let write = |file: &str, stations: &[&str]| {
        let row = |station: &&str| format!("A;{station};1000;400;0;400;0;400;10;390;200;100;50;20;10;10\n");
        folder.write(file, &format!("{heading}\n{}", stations.iter().map(row).collect::<String>()));
    };
    write("official.csv", &["1001", "1002", "1003", "1004", "2000", "15"]);
    write("typed.csv", &["1,001", "1 002", "1\u{a0}003", "УИК № 1,004", "2,000", "1,5"]);
    let analysis = folder.analyse(&format!("table official.csv {LAYOUT} --copies typed.csv"));
    let stations = analysis["stations"].as_array().unwrap().iter();
    let stations: Vec<Value> = stations.map(|one| json!([one["id"], one["copy"]["status"]])).collect();
    let matched = ["1001", "1002", "1003", "1004", "2000"].map(|id| json!([id, "usable"]));
    assert_eq!(stations, [&matched[..], &[json!(["15", null]), json!(["1,5", "usable"])]].concat());
}

#[test]
fn untidy_rows_are_reported_and_names_stay_text() {
    let folder = Folder::new();
    let heading = folder.read("protocols.csv").lines().next().unwrap().to_owned();
    let figures = "1000;400;0;400;0;400;10;390;200;100;50;20;10;10";
    let other = figures.replace("200;100", "100;200");
    let rows = [
        format!("<script>alert(1)</script>;УИК № 1;{figures}"),
        format!(";2;{figures}"),
        format!(";02;{figures}"),
        format!("=1+1;3;{figures}"),
        format!(";3;{other}"),
        format!(";4;{}", figures.replace("200", "?")),
        format!(";5;{}", ";".repeat(13)),
    ];
    folder.write("untidy.csv", &format!("{heading}\n{}\n", rows.join("\n")));
    let analysis = folder.analyse(&format!("table untidy.csv {LAYOUT}"));
    let stations = analysis["stations"].as_array().unwrap().iter();
    let stations: Vec<Value> = stations.map(|one| json!([one["id"], one["region"], one["status"]])).collect();
    let expected = json!([
        ["УИК № 1", 0, "counted"],
        ["2", 0, "counted"],
        ["3", 1, "unreadable"],
        ["4", 1, "unreadable"],
        ["5", 1, "missing"]
    ]);
    assert_eq!(Value::from(stations), expected);
    assert!(folder.station_rows()[1].contains("<script>alert(1)</script>"));
    folder.write("untidy.csv", &format!("{heading}\n{}\nB;2;{figures}\n", rows[0]));
    folder.analyse(&format!("table untidy.csv {LAYOUT}"));
    let page = folder.read("report/report.html");
    assert!(page.contains("&lt;script&gt;alert") && !page.contains("<script"));

    let fail = |more: &str| folder.fail(&format!("table protocols.csv {LAYOUT} --out failed {more}"));
    assert!(fail("--candidate 6").contains("no ballot has a candidate number 6"));
    assert!(fail("--voters-line 99").contains("line 99 is not in the form"));
    // Votes must never be compared with another candidate's.
    let swapped = folder.read("copies.csv").replacen("Бекова Айгуль;Исаков Данияр", "Исаков Данияр;Бекова Айгуль", 1);
    folder.write("swapped.csv", &swapped);
    assert!(fail("--copies swapped.csv").contains("swapped.csv: the candidates' columns must have the same headings"));
}

#[test]
fn a_ledger_is_analysed_without_visitors_and_without_hidden_counts() {
    let folder = Folder::new();
    let genesis = write_ledger(&folder);
    let draw = documented("tamga analyse sample ledger").replace("400", "3");
    let drawn: Value = serde_json::from_str(&folder.run(&format!("--json {draw} --genesis {genesis}"), 0)).unwrap();
    assert_eq!(drawn["drawn"], json!(["1", "2", "3"]), "a sample's file has the numbers in records");
    let listed = folder.run(&format!("{} --genesis {genesis}", draw.replace("our-sample", "other-sample")), 0);
    assert!(["North/2", "North/4", "South/2"].iter().all(|code| listed.contains(code)), "{listed}");
    let command = documented("tamga analyse ledger kg-2027 --copies").replace("copies.xlsx", "copies.csv");
    let command = command.replace("SHA256", drawn["commitment"].as_str().unwrap());
    folder.run(&format!("{command} --genesis {genesis} --desk-limit 10"), 0);
    let analysis = folder.analysis();
    let stations = &analysis["stations"];
    assert_eq!((&stations[0]["voters"], &stations[0]["voted"]), (&json!(30), &json!(20)));
    assert_eq!(named(&analysis, "machine"), ["North/2"]);
    assert_eq!(named(&analysis, "quick_count"), ["North/2"]);
    assert_eq!(named(&analysis, "desks"), ["North/2"]);
    assert_eq!(named(&analysis, "offline"), ["South/2"]);
    let pace: Vec<&Value> = analysis["desks"]["bins"].as_array().unwrap().iter().map(|bin| &bin["busiest"]).collect();
    assert_eq!(pace, [25, 1, 1, 1, 1, 1, 1, 8], "offline identifications have no pace");
    assert_eq!((&analysis["offline"]["offline"], &analysis["offline"]["identifications"]), (&json!(4), &json!(44)));

    // The observer has a copy from station 2. It must not appear, not even in a sum.
    let hidden = [&stations[1]["status"], &stations[1]["counts"], &stations[1]["copy"]];
    assert_eq!(hidden, [&json!("hidden"), &json!([]), &json!({ "status": "hidden" })]);
    let estimate = &analysis["quick_count"]["constituencies"][0];
    assert_eq!((&estimate["ballots"], &estimate["shares"][0]["votes"]), (&json!(20), &json!(9)));
    assert_eq!(folder.station_rows()[2].trim_end_matches(';'), "North/4;c · Chui · s;With hidden counts only;30;;;7;0");

    let entries = folder.path("kg-2027/tile/entries/000.p");
    let bundle = std::fs::read_dir(entries).unwrap().next().unwrap().unwrap().path();
    change_file(&bundle, |bytes| flip_middle(bytes));
    folder.run(&format!("{} --genesis {genesis}", documented("tamga analyse ledger").replace("report", "refuted")), 1);
    assert!(!folder.path("refuted").exists());
}

#[test]
fn observer_copies_are_read_for_a_station_without_a_constituency_that_shows_counts() {
    let mut plan = Plan4 { single_constituency: true, ..Plan4::newest() };
    plan.choices().visitors = Visitors::Everybody;
    plan.choices().visitor_counts = VisitorCounts::Joined;
    let world = World::defined_4(&plan);
    let definition = world.state.definition();
    let table = format!("{BALLOT_HEADING}\nSouth/1;9;11;0;0;1\n");
    let table = Table::open(table.as_bytes(), &Format::default()).unwrap();
    let typed = copies(table, definition, definition.form("test", 1).unwrap()).unwrap();
    assert_eq!(typed.protocols[0].counts, [9, 11, 0, 0, 1].map(Some));
}

#[test]
#[ignore = ".ci/run: needs Chromium and the npm packages"]
fn the_reports_are_accessible_on_a_phone_and_on_a_desktop() {
    let root = Path::new(env!("CARGO_MANIFEST_DIR")).join("..");
    let chromium = tools::chromium();
    let folder = Folder::new();
    folder.run(&documented("tamga analyse table protocols.csv").replace("--out report", "--out table"), 0);
    let genesis = write_ledger(&folder);
    folder.run(
        &format!("analyse ledger kg-2027 --genesis {genesis} --copies copies.csv --desk-limit 10 --out ledger"),
        0,
    );
    let script = Program::from_browser_script("analyse.mjs").args([chromium, root.join("target/browser/analyse")]);
    script.args([folder.path("table"), folder.path("ledger")]).run_blocking().ended_with(0);
}
