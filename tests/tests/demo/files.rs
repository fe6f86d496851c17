//! Reads the figures from the commands of `tamga`, and from the files that they write.

use super::figures::{Figures, Kind, items, numbers, unit_place};
use super::tables::{Row, read_file, read_page};
use super::{Demo, read_json};
use crate::prelude::*;

/// Reads everything that `tamga export` writes, with and without `--spreadsheet`.
pub(super) async fn read_exports(demo: &Demo) -> [Figures; 4] {
    demo.tamga("export", &["--out", &demo.path("programs")]).await;
    demo.tamga("export", &["--out", &demo.path("people"), "--spreadsheet"]).await;
    let read =
        |file: &str, sheet| std::fs::read(demo.path(file)).map(|bytes| read_file(&bytes, sheet)).unwrap_or_default();
    let workbook = ["Units", "Hand and machine differences"].map(|sheet| read("programs/tables.xlsx", Some(sheet)));
    let spreadsheets = ["people/units.csv", "people/differences.csv"].map(|file| read(file, None));
    [
        read_files_for_programs(demo, |name| read(&format!("programs/{name}.csv"), None)),
        read_sheets_for_people(demo, "tables.xlsx", &workbook),
        read_sheets_for_people(demo, "export --spreadsheet", &spreadsheets),
        read_nist(&read_json(demo.path("programs/nist-sp-1500-100.json").as_ref())),
    ]
}

fn read_files_for_programs(demo: &Demo, read: impl Fn(&str) -> Vec<Row>) -> Figures {
    let kinds =
        [Kind::TotalHand, Kind::UnitHand, Kind::UnitMachine, Kind::Difference, Kind::TerritoryHand, Kind::Turnout];
    let mut figures = Figures::new("the CSV files", &kinds).with_shortened(&[Kind::TotalMachine, Kind::RemoteHand], 2);
    for row in read("candidates") {
        for (kind, column) in
            [(Kind::TotalHand, "hand"), (Kind::TotalMachine, "machine"), (Kind::RemoteHand, "hand_elsewhere")]
        {
            figures.add(kind, row.text("constituency"), row.figure(column));
        }
    }
    for row in read("constituencies") {
        figures.add(
            Kind::TotalHand,
            row.text("constituency"),
            row.figure("against_all").into_iter().chain(row.figure("invalid")),
        );
    }
    let place = |row: &Row| demo.find_place(row.text("station"), row.text("unit"));
    // An analyst leaves out the rows that are marked as withheld.
    for row in read("units").iter().filter(|row| row.text("withheld").is_empty()) {
        figures.add(Kind::UnitHand, &place(row), row.figure("hand"));
        figures.add(Kind::UnitMachine, &place(row), row.figure("machine"));
    }
    for row in read("differences") {
        figures.add(Kind::Difference, &place(&row), row.figure("votes").map(|votes| votes / 2));
    }
    for row in read("territories") {
        let constituency = if row.has("constituency") { row.text("constituency") } else { "1" };
        figures.add(Kind::TerritoryHand, &format!("{}/{constituency}", row.text("territory")), row.figure("hand"));
    }
    let voters = |row: &Row| Some(row.figure("local")? + row.figure("remote")?);
    figures.add(Kind::Turnout, "", read("turnout").iter().filter_map(voters));
    figures
}

fn read_sheets_for_people(demo: &Demo, reader: &'static str, [units, differences]: &[Vec<Row>; 2]) -> Figures {
    let mut figures = Figures::new(reader, &[Kind::UnitHand, Kind::UnitMachine, Kind::RemoteHand, Kind::Difference]);
    let place = |row: &Row| demo.find_place(row.text("Station"), row.text("Unit"));
    for row in units.iter().filter(|row| row.text("Why no counts are shown").is_empty()) {
        let hand = row.figure("Votes counted by hand");
        if row.text("Station").is_empty() {
            figures.add(Kind::RemoteHand, if row.has("Constituency") { row.text("Constituency") } else { "1" }, hand);
        } else {
            figures.add(Kind::UnitHand, &place(row), hand);
            figures.add(Kind::UnitMachine, &place(row), row.figure("Votes counted by machine"));
        }
    }
    for row in differences {
        figures.add(Kind::Difference, &place(row), row.figure("Ballots counted differently"));
    }
    figures
}

fn read_nist(report: &Value) -> Figures {
    let kinds =
        [Kind::TotalHand, Kind::TotalMachine, Kind::RemoteHand, Kind::UnitHand, Kind::UnitMachine, Kind::TerritoryHand];
    // The format lists invalid ballots separately.
    let mut figures = Figures::new("the NIST file", &[]).with_shortened(&kinds, 1);
    let counts = items(&report["Election"][0]["Contest"]).iter().zip(1..).flat_map(|(contest, constituency)| {
        let selections = items(&contest["ContestSelection"]).iter();
        selections.flat_map(|selection| items(&selection["VoteCounts"])).map(move |count| (count, constituency))
    });
    for (count, constituency) in counts {
        let (level, place) = count["GpUnitId"].as_str().unwrap()["gp-".len()..].split_once('-').unwrap();
        let kind = match (level, count["Type"] == "other", count["DeviceClass"].is_null()) {
            ("constituency", false, true) => Kind::TotalHand,
            ("constituency", false, false) => Kind::TotalMachine,
            ("constituency", true, true) => Kind::RemoteHand,
            ("territory", false, true) => Kind::TerritoryHand,
            ("unit", false, true) => Kind::UnitHand,
            ("unit", false, false) => Kind::UnitMachine,
            _ => panic!("an unexpected count: {count}"),
        };
        let place =
            if kind == Kind::TerritoryHand { format!("{place}/{constituency}") } else { place.replace('-', "/") };
        figures.add(kind, &place, count["Count"].as_u64());
    }
    let parts_of = |id: &str| {
        let place = items(&report["GpUnit"]).iter().find(|place| place["@id"] == id).unwrap();
        items(&place["ComposingGpUnitIds"]).iter().filter_map(Value::as_str).collect::<Vec<_>>()
    };
    let districts = parts_of("gp-nation").into_iter().filter(|id| id.starts_with("gp-constituency"));
    let stations: BTreeSet<&str> = districts.flat_map(parts_of).collect();
    for unit in figures.places(Kind::UnitHand) {
        let station = format!("gp-station-{}", unit.split('/').next().unwrap());
        assert!(stations.contains(station.as_str()), "{station} has votes, but is in no district");
    }
    figures
}

/// Reads the differences from `tamga anomalies`, and asserts that no voter is late and no unused box is listed.
pub(super) async fn read_anomalies(demo: &Demo) -> Figures {
    let mut figures = Figures::new("tamga anomalies", &[Kind::Difference]);
    let output = demo.tamga("anomalies", &["--listed", "1000"]).await;
    assert_eq!(output["anomalies"]["never_opened"], Value::Array(Vec::new()));
    for group in items(&output["anomalies"]["groups"]) {
        assert_ne!(group["anomaly"], "after-hours", "{group}");
        for finding in items(&group["findings"]).iter().filter(|finding| finding["code"] == "machine-differs") {
            figures.add(Kind::Difference, &unit_place(finding), finding["detail"].as_u64());
        }
    }
    figures
}

/// Checks one unit's counts in `tamga unit`, and on the first sheet of its station's report for a court.
pub(super) async fn check_unit_and_court_report(demo: &Demo, unit: &str, expected: &Figures) {
    let hand = expected.get(Kind::UnitHand, unit);
    let machine = expected.get(Kind::UnitMachine, unit);
    let station = unit.split('/').next().unwrap();
    let code = demo.codes[station].as_str();
    let output = demo.tamga("unit", &["--station", code]).await;
    assert_eq!(numbers(&output["machine_counts"]).collect::<Vec<_>>(), machine, "{output}");

    let bundle = demo.path(&format!("station-{station}.tamga"));
    let report = demo.path(&format!("station-{station}.html"));
    demo.tamga("bundle", &["--station", code, "--out", &bundle]).await;
    run(tamga(), &["--lang", "en", "verify", &bundle, "--genesis", demo.genesis(), "--html", &report])
        .await
        .ended_with(0);
    let report = std::fs::read_to_string(report).unwrap();
    assert!(!report.contains("Hand protocol: none"), "an unused mobile box owes no protocol");
    if let [ballots] = expected.get(Kind::Difference, unit) {
        assert!(report.contains(&format!("). Ballots counted differently: {ballots}.")), "the counts differ");
    }
    let rows = read_page(&report, &["Protocol"]);
    let (total, rows) = rows.split_last().unwrap();
    assert_eq!(total.has("Scanner"), !machine.is_empty(), "{total:?}");
    for (heading, counts) in
        [("Protocol", hand), ("Scanner", machine)].into_iter().filter(|(_, counts)| !counts.is_empty())
    {
        assert_eq!(total.figure(heading), Some(counts.iter().sum()));
        assert_eq!(rows.iter().map(|row| row.figure(heading)).sum::<Option<u64>>(), total.figure(heading));
        // The sheet keeps the ballot's order, but combines some rows of a long ballot.
        let mut due = counts.iter();
        let mut named = rows.iter().filter(|row| !row.text("").starts_with("other lines"));
        assert!(named.all(|row| due.any(|count| row.figure(heading) == Some(*count))), "{rows:?} against {counts:?}");
    }
}
