//! Tables of protocols as people type them from paper, read for an election whose ballots are known.

use crate::prelude::*;
use tamga_author::author::DefinitionPlan;
use tamga_import::election::{ImportError, TypedProtocols, copies, protocols};
use tamga_ledger::kinds::{Candidate, Constituency, SeatRule, Sex, Station, StationKind};
use tamga_tables::read::Table;

/// Defines one station in each of two constituencies. One name is on both ballots, at different positions.
fn known_definition() -> Definition {
    definition_with([["Асанов Алмаз", "Бекова Айнура"], ["Бекова Айнура", "Сыдыков Улан"]])
}

fn definition_with(ballots: [[&str; 2]; 2]) -> Definition {
    let candidate = |(position, name): (u32, &str)| Candidate {
        position,
        name_ky: name.to_owned(),
        name_ru: name.to_owned(),
        sex: Sex::Male.code(),
    };
    let constituency = |(number, names): (u32, [&str; 2])| Constituency {
        number,
        title: title(&format!("No {number}")),
        seats: 1,
        candidates: (1..).zip(names).map(candidate).collect(),
    };
    let station = |number| Station {
        number,
        station_kind: StationKind::Ordinary.code(),
        constituency: number,
        title: format!("Station {number}"),
        opens_ms: 1,
        closes_ms: 2,
        units: vec![1],
    };
    let plan = DefinitionPlan {
        constituencies: (1..).zip(ballots).map(constituency).collect(),
        stations: [1, 2].into_iter().map(station).collect(),
        forms: vec![form()],
        seat_rule: SeatRule { same_sex_max: 0, ballot_design: Digest([7; 32]) },
    };
    plan.into_parts().unwrap().1
}

fn read_protocols(table: &str) -> Result<TypedProtocols, ImportError> {
    protocols(Table::open(table.as_bytes(), &Format::default())?, &known_definition(), &form())
}

fn read_copies(table: &str) -> Result<TypedProtocols, ImportError> {
    copies(Table::open(table.as_bytes(), &Format::default())?, &known_definition(), &form())
}

fn counts(typed: &TypedProtocols) -> Vec<Vec<u64>> {
    typed.protocols.iter().map(|one| one.counts.iter().flatten().copied().collect()).collect()
}

/// Reading a candidate's votes from another's column would accuse an honest station or produce a false draft.
#[test]
fn candidate_column_is_matched_by_name_to_each_stations_ballot() {
    let table = "УИК;Асанов Алмаз;БЕКОВА АЙНУРА;Сыдыков Улан;Против всех;Недействительные;Заметки\n\
                 1;10;5;0;1;0;\n2;–;7;9;2;1;\n";
    let read = read_protocols(table).unwrap();
    assert_eq!(counts(&read), [[10, 5, 1, 0], [7, 9, 2, 1]]);
    assert_eq!(read.unused, ["Заметки"]);
    // Columns are numbered as on paper, and each constituency has its own.
    let table = "УИК;1. Асанов Алмаз;2. Бекова Айнура;1. Бекова Айнура;2. Сыдыков Улан;Против всех;Недействительные\n\
                 1;10;5;;;1;0\n2;;;7;9;2;1\n";
    assert_eq!(counts(&read_protocols(table).unwrap()), [[10, 5, 1, 0], [7, 9, 2, 1]]);
    // Votes entered in another ballot's column do not count for this ballot.
    let error = read_protocols(&table.replace("1;10;5;;;", "1;10;5;;3;")).unwrap_err().to_string();
    assert!(error.contains("row 2: 2. Сыдыков Улан: there is a figure"), "{error}");
}

#[test]
fn invalid_ballots_are_found_under_the_heading_of_our_exports() {
    for language in Language::ALL {
        let headings = [language.say("Against all"), language.say("Invalid ballots")].join(";");
        let read = read_protocols(&format!("Station;Асанов Алмаз;Бекова Айнура;{headings}\n1;10;5;1;3\n")).unwrap();
        assert_eq!(counts(&read), [[10, 5, 1, 3]], "{headings}");
    }
}

#[test]
fn missing_column_is_reported_once() {
    let table = "УИК;Асанов Алмаз;Бекава;Против всех;Недействительные\n1;10;5;1;0\n";
    let error = read_protocols(table).unwrap_err().to_string();
    assert!(error.contains("(Бекова Айнура); its columns are") && error.contains("\"Бекава\""), "{error}");
    assert_eq!(error.lines().count(), 1, "{error}");
}

/// Two observers were at one station, and each wrote its number differently.
#[test]
fn one_station_can_have_several_observer_copies() {
    let table = "УИК;Бирдик;К1;К2;Против всех;Недействительные\n1-участок;;10;5;1;0\nУИК № 1/1;;10;4;1;0\n";
    let both = read_copies(table).unwrap();
    assert!(both.protocols.iter().all(|one| one.unit.format_numbers() == "1/1"));
    assert_eq!(counts(&both), [[10, 5, 1, 0], [10, 4, 1, 0]]);
    // A commission enters each protocol once.
    assert!(read_protocols(table).unwrap_err().to_string().contains("row 3: station 1 is listed twice"));
    // The station has a number. It is the unit's number that is missing.
    let error = read_copies(&table.replace("1-участок;;", "1-участок;моб.;")).unwrap_err().to_string();
    assert!(error.contains("row 2: the election has no unit 1/моб."), "{error}");
}

/// A finger covers one figure in the photograph. The rest can still be compared.
#[test]
fn unreadable_vote_count_is_skipped_and_reported() {
    let table = "УИК;К1;К2;Против всех;Недействительные\n1;10;?;1;\n2;7;9;2;1\n";
    let read = read_copies(table).unwrap();
    assert_eq!(read.protocols[0].counts, [Some(10), None, Some(1), None]);
    assert_eq!(counts(&read)[1], [7, 9, 2, 1]);
    let output: Vec<String> = read.illegible.iter().map(|(row, fault)| format!("{row}: {fault}")).collect();
    assert_eq!(output, ["2: К2: not a whole number", "2: Недействительные: a figure is missing"]);
    // A date can be retyped, and a commission has the original protocol.
    let dated = read_copies(&table.replace('?', "01.апр")).unwrap_err().to_string();
    assert!(dated.contains("row 2: К2: a spreadsheet has converted it to a date"), "{dated}");
    assert!(read_protocols(table).unwrap_err().to_string().contains("row 2: К2: not a whole number"));
}

#[test]
fn surname_alone_identifies_a_column_unless_two_candidates_share_it() {
    for headings in ["Бекова;Асанов", "2. Бекова;1) АСАНОВ", "Бекова А.;Асанов А"]
    {
        let read = read_protocols(&format!("УИК;{headings};Против всех;Недействительные\n1;5;10;1;0\n")).unwrap();
        assert_eq!(counts(&read), [[10, 5, 1, 0]], "{headings}");
    }
    let relatives = definition_with([["Асанов Алмаз", "Асанов Бакыт"], ["Бекова Айнура", "Сыдыков Улан"]]);
    let read = |headings: &str| {
        let table = format!("УИК;{headings};Против всех;Недействительные\n1;5;10;1;0\n");
        protocols(Table::open(table.as_bytes(), &Format::default()).unwrap(), &relatives, &form())
    };
    assert_eq!(counts(&read("Асанов Б.;1. Асанов").unwrap()), [[10, 5, 1, 0]]);
    let error = read("Асанов;Другой").unwrap_err().to_string();
    assert!(error.contains("(Асанов Алмаз)") && error.contains("(Асанов Бакыт)"), "{error}");
}

#[test]
fn two_columns_for_one_candidate_must_agree() {
    for heading in ["К1", "Асанов"] {
        let read = |votes: u64| {
            read_protocols(&format!("УИК;Асанов Алмаз;К2;Против всех;Недействительные;{heading}\n1;10;5;1;0;{votes}\n"))
        };
        assert_eq!(counts(&read(10).unwrap()), [[10, 5, 1, 0]]);
        let error = read(7).unwrap_err().to_string();
        assert!(error.contains(&format!("“{heading}” and “Асанов Алмаз” are the same candidate")), "{error}");
    }
}

#[test]
fn table_with_a_row_for_each_station_and_candidate_is_read_and_its_totals_are_checked() {
    let table = "УИК;Кандидат;Голосов\n1;Бекова;5\n1;Асанов;10\n1;Против всех;1\n1;Недействительные;0\n\
                 2;Бекова;7\n2;Сыдыков;9\n2;Против всех;2\n2;Недействительные;1\nИтого;Бекова;12\n";
    assert_eq!(counts(&read_copies(table).unwrap()), [[10, 5, 1, 0], [7, 9, 2, 1]]);
    let error = read_copies(&table.replace(";12", ";13")).unwrap_err().to_string();
    assert!(error.starts_with("row 10: the total is not the sum"), "{error}");
    let error = read_copies(&table.replace("2;Сыдыков", "2;Бекова")).unwrap_err().to_string();
    assert!(error.contains("row 7: “Бекова” is also in row 6"), "{error}");
}

#[test]
fn numbers_tell_namesakes_apart_and_may_precede_any_name() {
    let known = definition_with([["Асанов Алмаз", "Асанов Алмаз"], ["Союз 2020", "Партия регионов"]]);
    let read = |headings: &str, station: u32| {
        let table = format!("УИК;{headings};Против всех;Недействительные\n{station};5;10;1;0\n");
        protocols(Table::open(table.as_bytes(), &Format::default()).unwrap(), &known, &form())
    };
    assert_eq!(counts(&read("2. Асанов Алмаз;1. Асанов Алмаз", 1).unwrap()), [[10, 5, 1, 0]]);
    assert_eq!(counts(&read("2. Партия регионов;1. Союз 2020", 2).unwrap()), [[10, 5, 1, 0]]);
    assert!(read("Асанов Алмаз;К2", 1).is_err());
    assert!(read("Союз 2020;Союз 2020", 2).unwrap_err().to_string().contains("columns 2 and 3 are both called"));
}
