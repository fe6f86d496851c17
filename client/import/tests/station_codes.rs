//! Tables and file names that give stations by their codes. Station 1 is `North/2`, 2 is `North/4`, 3 is `South/2`, and
//! 4 is `South/1`.

use crate::prelude::*;
use std::path::Path;
use tamga_author::registry::{CommissionKey, RegistryKey, TagKeys};
use tamga_import::election::{TypedProtocol, find_scans};
use tamga_import::roll::RollFile;
use tamga_import::table::members::{Appointments, MemberTable};
use tamga_import::table::{OfficialTable, TableInput};
use tamga_ledger::record::UnitId;
use tamga_test_election::protocols::ProtocolsPlan;

fn define() -> Definition {
    Definition::clone(ProtocolsPlan::new().found().state.definition())
}

fn list_roll_stations(table: &str) -> Result<Vec<u32>, String> {
    let keys = TagKeys::new(ElectionId([1; 32]), RegistryKey::new([2; 32]), CommissionKey::new([3; 32]));
    let file = RollFile::new(table.as_bytes()).with_codes(define().station_labels());
    let (roll, ..) = file.import(&keys, None, None, |_, _| {}).map_err(|error| error.to_string())?;
    Ok(roll.stations().keys().copied().collect())
}

#[test]
fn voters_are_put_at_the_station_whose_code_the_table_has() {
    assert_eq!(list_roll_stations("pin,station\n10101199000001,4\n"), Ok(vec![2]));
    assert_eq!(list_roll_stations("pin,station\n10101199000001,УИК № 01\n10101199000002,South/2\n"), Ok(vec![3, 4]));
    for station in ["2", "3"] {
        let error = list_roll_stations(&format!("pin,station\n10101199000001,{station}\n")).unwrap_err();
        assert!(error.contains("line 2: the station is not the code of exactly one station"), "{error}");
    }
    let error = list_roll_stations("pin,station\n10101199000001,4\n10101199000001,1\n").unwrap_err();
    assert!(error.ends_with("on the rolls of stations North/4, South/1"), "{error}");
}

#[test]
fn members_are_appointed_to_the_station_whose_code_the_table_has() {
    let current = Appointments {
        stations: (1..=4).map(|station| (station, Vec::new())).collect(),
        quorums: [(2, 2)].into(),
        labels: define().station_labels().to_vec(),
        ..Appointments::default()
    };
    let import =
        |rows: &str| MemberTable::import(&TableInput::new(format!("station,name,role\n{rows}")), Some(&current));
    let appointed = import("УИК № 4,Асанова Айгүл,председатель УИК № 4\nSouth/2,Беков Нурлан,chair\n").unwrap();
    assert_eq!(appointed.table.by_station().keys().copied().collect::<Vec<_>>(), [2, 3]);
    let warnings = appointed.describe_warnings(Language::En).concat();
    assert!(warnings.contains("station North/4 cannot enrol"), "{warnings}");
    let error = import("2,Асанова Айгүл,chair\n").unwrap_err()[0].to_string();
    assert_eq!(error, "row 2: check the station: several stations have the code 2: write one of North/2, South/2");
}

#[test]
fn official_figures_belong_to_the_station_whose_code_the_table_has() {
    let definition = define();
    let form = definition.forms().values().next().unwrap();
    let list_counts = |table: String| OfficialTable::read(&TableInput::new(table), &definition, form).unwrap().counts;
    let votes = "Candidate 2;Candidate 3;Candidate 7;Against all;Invalid";
    let expected = BTreeMap::from([(2, vec![31, 22, 0, 0, 3]), (3, vec![17, 40, 0, 0, 1])]);
    assert_eq!(list_counts(format!("Station;{votes}\n4;31;22;0;0;3\nSouth/2;17;40;0;0;1\n")), expected);
    assert_eq!(list_counts(format!("District;Station;{votes}\nNorth;4;31;22;0;0;3\nSouth;2;17;40;0;0;1\n")), expected);
}

#[test]
fn scan_belongs_to_the_station_whose_code_names_it() {
    let definition = define();
    let find = |station: u32, names: &[&str]| {
        let protocol = TypedProtocol { row: 2, unit: UnitId { station, unit: 1 }, lines: vec![], counts: vec![] };
        let names: Vec<String> = names.iter().map(|name| (*name).to_owned()).collect();
        find_scans(&[protocol], &definition, Path::new(""), &names).map_err(|error| error.to_string())
    };
    let names = ["1.pdf", "2.pdf", "4.pdf", "North-2-1.jpg", "South-2.pdf"];
    for (station, name) in [(1, "North-2-1.jpg"), (2, "4.pdf"), (3, "South-2.pdf"), (4, "1.pdf")] {
        assert_eq!(find(station, &names), Ok(vec![name.to_owned()]));
    }
    let error = find(1, &["1.pdf", "2.pdf"]).unwrap_err();
    assert!(error.contains("North-2-1.*"), "{error}");
    let error = find(1, &["North-2.pdf", "North-2 page 2.pdf"]).unwrap_err();
    assert!(error.contains("unit North/2 has several scans"), "{error}");
}
