//! The options with which the commands correct the reading of a table.

use super::tamga;
use tamga_test_client::tables::{MAPPING, assert_error, candidates, stations, table, with_column};

#[test]
fn ignored_column_is_reported_and_needs_confirmation_if_it_could_change_a_ballot() {
    assert_error(
        candidates(with_column("Итоги жеребьевки", ["2", "1", "1"])),
        "could change the result: \"Итоги жеребьевки\"",
    );
    assert_error(candidates(with_column("Решение", ["", "снялась", ""])), "\"Решение\"");
    assert_error(stations("УИК;Округ;Часы работы\n1;1;8-18\n"), "\"Часы работы\"");
    let folder = tempfile::tempdir().unwrap();
    let [election, table] = ["election", "stations.csv"].map(|name| folder.path().join(name).display().to_string());
    assert_eq!(tamga(&["election", "copy", "example-small-v6", "--out", &election]).0, 0);
    std::fs::write(&table, "Участки;;;;\nУИК;Округ;ТИК;Часы работы;Пусто\n1;1;Ош;8-20;\n2;2;Ош;8-20;\n").unwrap();
    let import = ["election", "import", &election, "--stations", &table];
    assert_eq!(tamga(&import).0, 2);
    let (code, printed) = tamga(&[&import[..], &["--ignore-column", "часы работы"]].concat());
    assert_eq!(code, 0, "{printed}");
    assert!(printed.contains("titles: rows 1\ncolumns that were not read: Часы работы\n"), "{printed}");
}

#[test]
fn the_summary_accounts_for_the_details() {
    let folder = tempfile::tempdir().unwrap();
    let [mapping, file] = ["mapping.toml", "table.csv"].map(|name| folder.path().join(name).display().to_string());
    std::fs::write(&mapping, MAPPING).unwrap();
    std::fs::write(&file, table(&[("11", &[0])]).replace(";1500;515;", ";x;y;").replace(";200;", ";201;")).unwrap();
    let (_, printed) = tamga(&["protocols", "check", "--form", "kg-2025-rehearsal", "--mapping", &mapping, &file]);
    for expected in ["1   of them also break a relation", "broken in 1 of 1", "(rows: 1, errors in them: 2)"] {
        assert!(printed.contains(expected), "{expected}\n{printed}");
    }
}
