//! The roll from a file, and voter tags.

use crate::prelude::*;
use tamga_author::registry::{CommissionKey, RegistryAdapter as _, RegistryKey, TagKeys};
use tamga_import::roll::{FAULTS_LISTED_MAX, RollFile, RollFileError};
use tamga_test_client::ROLL;
use tamga_test_client::tables::import_roll;
use tamga_test_client::voters::{build_registry, import_voters};

fn keys(election: u8, registry: u8, commission: u8) -> TagKeys {
    let registry = RegistryKey::new([registry; 32]);
    let commission = CommissionKey::new([commission; 32]);
    TagKeys::new(ElectionId([election; 32]), registry, commission)
}

fn faults(text: &[u8]) -> (Vec<String>, u64) {
    match RollFile::new(text).import(&keys(1, 1, 1), None, None, |_, _| {}) {
        Err(RollFileError::Faults { faults, total }) => (faults.iter().map(ToString::to_string).collect(), total),
        other => panic!("{other:?}"),
    }
}

#[test]
fn a_tag_depends_on_both_keys_and_on_the_election() {
    let number = "10000000000001".parse().unwrap();
    let tag = keys(1, 1, 1).tag(&number);
    assert_eq!(tag, keys(1, 1, 1).tag(&number));
    for other in [keys(2, 1, 1), keys(1, 2, 1), keys(1, 1, 2)] {
        assert_ne!(tag, other.tag(&number));
    }
}

#[test]
fn every_faulty_line_is_reported_and_nothing_is_imported() {
    let text = b"pin,station\n10000000000001,1\nx,1\n10000000000002\n10000000000003,0\n10000000000003,+1\n\
        10000000000004,1,2\n?,1\n10000000000001,2\r\n\n";
    let (lines, total) = faults(text);
    assert_eq!(total, 7);
    let expected = [
        "line 3: the personal number does not have 14 digits",
        "line 4: expected two fields: personal number, station",
        "line 5: the station is not a positive number",
        "line 6: the station is not a positive number",
        "line 7: more than two fields",
        "line 8: the personal number does not have 14 digits",
        "line 9: the same voter as in line 2: on the rolls of stations 1, 2",
    ];
    assert_eq!(lines, expected);
    assert!(!lines.iter().any(|line| line.contains("10000000000001")), "a fault never repeats a personal number");
}

#[test]
fn bad_header_is_reported_and_long_lines_and_error_floods_are_bounded() {
    assert_eq!(faults(b"").0, ["line 1: the file is empty; the header pin,station is missing"]);
    assert_eq!(faults(b"10000000000001,1\n").0, ["line 1: the first line must be the header pin,station"]);
    let mut long = b"pin,station\n".to_vec();
    long.extend(std::iter::repeat_n(b'1', 1 << 20));
    long.extend_from_slice(b"\n10000000000001,1\n");
    assert_eq!(faults(&long).0, ["line 2: the line is longer than 256 bytes"]);
    let many = format!("pin,station\n{}", "bad\n".repeat(1_000));
    let (lines, total) = faults(many.as_bytes());
    assert_eq!((lines.len(), total), (FAULTS_LISTED_MAX, 1_000));
}

/// A spreadsheet may change separators and add invisible spaces or empty rows. The voters must stay the same.
#[test]
fn spreadsheet_formatting_does_not_change_the_imported_voters() {
    let plain = import_roll("pin,station\n10000000000001,1\n10000000000002,2\n", &keys(1, 1, 1));
    for table in [
        "\u{feff}pin;station\r\n10000000000001;1\r\n10000000000002;2\r\n",
        "PIN\tStation\n10000000000001\t1\n10000000000002\t2\n",
        "pin,station\n\"10000000000001\",\"1\"\n10000000000002\u{a0} , 2\n",
        "pin,station\n10000000000001,1\n\n10000000000002,2\n,\n , \n\n",
        "sep=;\r\nУчасток;ПИН\r\n0001;10000000000001\r\n2,0;10000000000002\r\n",
        "Тизме;\nЖеке номери;ШУК\n'10000000000001;1\n10 000 000 000 002;2\n",
    ] {
        assert_eq!(import_roll(table, &keys(1, 1, 1)), plain, "{table}");
    }
    let doubled = "pin,station\n10000000000001,1\n10000000000001\u{a0},2\n";
    assert_eq!(faults(doubled.as_bytes()).0, ["line 3: the same voter as in line 2: on the rolls of stations 1, 2"]);
}

#[test]
fn unusable_register_table_gives_a_single_error() {
    for heading in ["pin,station\n", "pin,station\n,\n\n"] {
        let (lines, total) = faults(heading.as_bytes());
        assert!(total == 1 && lines[0].contains("no voters below the heading"), "{lines:?}");
    }
    // Registers with other columns.
    for table in ["№;ПИН;Имя\n1;10000000000001;x\n2;10000000000002;x\n".as_bytes(), b"no,pin,name,station\n1,2,3,4\n"]
    {
        let (lines, total) = faults(table);
        assert!(total == 1 && lines[0].contains("it must have exactly two: pin,station"), "{lines:?}");
    }
    for (rows, cause) in [
        ("9E+13,1\n9.00E+13,1\n", "has truncated the number's digits"),
        ("123456,1\n1234567,1\n", "drop leading zeros"),
        ("10000000000001,01.апр\n10000000000002,02.апр\n", "to a date"),
    ] {
        let (lines, total) = faults(format!("pin,station\n{rows}").as_bytes());
        assert!(lines.len() == 1 && total == 2 && lines[0].contains(cause), "{lines:?}");
    }
}

#[test]
fn voters_are_found_by_number_and_rolls_are_sorted() {
    let registry = build_registry(keys(1, 1, 1));
    assert_eq!(import_voters(ROLL, &keys(1, 1, 1)).voters(), 17);
    let voter = registry.find(&"40000000000002".parse().unwrap()).unwrap().unwrap();
    assert_eq!(voter.home_station, 4);
    assert!(registry.find(&"99999999999999".parse().unwrap()).unwrap().is_none());
    let rolls = registry.rolls().unwrap();
    assert_eq!(rolls.values().map(Vec::len).collect::<Vec<_>>(), [4, 3, 3, 3, 4]);
    assert!(rolls.values().all(|roll| roll.is_sorted_by(|a, b| a < b)));
    assert!(rolls[&4].contains(&voter.tag.roll_leaf()));
}

mod import {
    use super::*;
    use std::collections::BTreeSet;
    use tamga_author::registry::{ImportedRoll, ImportedRollError};
    use tamga_import::roll::RollColumns;

    const TABLE: &[u8] = b"pin,station\n10000000000003,2\n10000000000001,1\n10000000000002,1\n";

    #[test]
    fn an_imported_roll_is_read_back_and_finds_voters() {
        let roll = import_roll(TABLE, &keys(1, 1, 2));
        assert_eq!(roll.stations().values().map(Vec::len).collect::<Vec<_>>(), [2, 1]);
        assert!(roll.stations()[&1].is_sorted());
        let mut bytes = Vec::new();
        let digest = roll.write(&mut bytes).unwrap();
        let (again, same) = ImportedRoll::read(&mut &bytes[..]).unwrap();
        assert_eq!((&again, same), (&roll, digest));
        let other = again.clone().into_registry(keys(2, 1, 2)).unwrap_err();
        assert!(matches!(other, ImportedRollError::OtherElection { .. }));
        let registry = again.into_registry(keys(1, 1, 2)).unwrap();
        let home = |number: &str| registry.find(&number.parse().unwrap()).unwrap().map(|entry| entry.home_station);
        assert_eq!((home("10000000000003"), home("10000000000009")), (Some(2), None));
        assert_eq!(&registry.rolls().unwrap(), roll.stations());
        // No byte can be changed, left out or added.
        for at in 0..bytes.len() {
            let mut bad = bytes.clone();
            bad[at] ^= 1;
            assert!(ImportedRoll::read(&mut &bad[..]).is_err(), "byte {at}");
            assert!(ImportedRoll::read(&mut &bytes[..at]).is_err(), "{at} bytes");
        }
        assert!(ImportedRoll::read(&mut &[&bytes[..], b"x"].concat()[..]).is_err());
    }

    /// A register can arrive in several tables. Nobody ends up on two rolls, and a table may be repeated after an
    /// interruption.
    #[test]
    fn additional_table_is_checked_against_earlier_imports() {
        let import = |table: &[u8], earlier| {
            RollFile::new(table).import(&keys(1, 1, 2), None, earlier, |_, _| {}).map(|(roll, ..)| roll)
        };
        let first = import(TABLE, None).unwrap();
        let more = [TABLE, b"10000000000004,3\n"].concat();
        let both = import(&more, Some(first.clone())).unwrap();
        assert_eq!((both.voters(), both.stations().len()), (4, 3));
        assert_eq!(both, import(&more, None).unwrap());
        let moved = import(b"pin,station\n10000000000005,3\n10000000000001,3\n", Some(first)).unwrap_err().to_string();
        assert!(
            moved.contains("line 3: the voter is listed here at station 3, but was already imported at station 1"),
            "{moved}"
        );
        assert!(!moved.contains("10000000000001"), "{moved}");
    }

    #[test]
    fn number_and_station_columns_are_selected_from_a_wider_register_table() {
        let text = "Список избирателей;;;;\n№;ПИН;Фамилия;Имя;Участок\n1;10000000000003;Мисалова;Мисал;2\n\
                    2;10000000000001;\"Мисалов; старший\";Мисал;1\n3;10000000000002;Мисалов;;1\n";
        let table = encoding_rs::WINDOWS_1251.encode(text).0;
        let import = |pin: &str, station: &str| {
            let columns = RollColumns { pin: pin.to_owned(), station: station.to_owned() };
            RollFile::with_columns(
                &table[..],
                Format { encoding: "windows-1251".parse().ok(), ..Format::default() },
                Some(columns),
            )
            .import(&keys(1, 1, 2), None, None, |_, _| {})
        };
        let due = import_roll(TABLE, &keys(1, 1, 2));
        for (pin, station) in [("ПИН", "участок"), ("2", "5"), ("2", "Участ*")] {
            let (roll, read, _) = import(pin, station).unwrap();
            assert_eq!((&roll, read.pin, read.first_line, read.last_line), (&due, (2, "ПИН".to_owned()), 3, 5));
        }
        assert!(import("ПИН", "Адрес").unwrap_err().to_string().contains("must appear exactly once"));
        let error = import("1", "5").unwrap_err().to_string();
        assert!(error.contains("fewer than 14 digits") && !error.contains("1000000"), "{error}");
    }

    /// Registers write numbers in groups, stations in words, and zeros so that spreadsheets keep them.
    #[test]
    fn voters_are_the_same_however_their_cells_are_written() {
        let import = |text: &str| {
            let keys = keys(1, 1, 2);
            RollFile::new(text.as_bytes()).import(&keys, None, None, |_, _| {})
        };
        let due = import_roll(TABLE, &keys(1, 1, 2));
        let table = "Персональный идентификационный номер (ПИН);№ участка\n1 0000 0000 00003;УИК № 2\n\
                     =\"10000000000001\";№1\n10000000000002.0;=\"0001\"\nИтого;3\n";
        let (roll, read, _) = import(table).unwrap();
        assert_eq!((roll, read.last_line, read.sums), (due, 4, vec![5]));
        let error = import("ПИН;УИК\n10000000000003;2А\n").unwrap_err().to_string();
        assert!(error.contains("line 2: the station is not a positive number"), "{error}");
    }

    #[test]
    fn station_missing_from_the_definition_is_an_error() {
        let known = BTreeSet::from([1]);
        let error = RollFile::new(TABLE).import(&keys(1, 1, 2), Some(&known), None, |_, _| {}).unwrap_err();
        assert!(error.to_string().contains("line 2: station 2 has no roll"), "{error}");
    }
}
