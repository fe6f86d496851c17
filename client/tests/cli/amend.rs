//! Tests that an amendment of the voter roll cannot change the wrong entries.

use super::ledger;
use crate::prelude::*;
use std::fs::Permissions;
use std::os::unix::fs::PermissionsExt as _;

const KEYS: &str = "--registry-key registry.hex --commission-key commission.hex";
const SWAPPED: &str = "--registry-key commission.hex --commission-key registry.hex";
const OTHER_ROUND: &str = "--registry-key registry.hex --commission-key other.hex";
const ADDITION: &str = "pin,station\n10000000000009,North/2\n";

/// The registry's folder, with the tag keys and the roll that was submitted to the shared ledger.
struct Registry(Desk);

impl Registry {
    fn new() -> Self {
        let registry = Self(Desk::new());
        for (name, byte) in [("registry.hex", "03"), ("commission.hex", "04"), ("other.hex", "05")] {
            registry.0.write(name, &byte.repeat(32));
            std::fs::set_permissions(registry.0.path(name), Permissions::from_mode(0o600)).unwrap();
        }
        registry.0.write("election.toml", &ledger().world.format_election_file());
        registry.import(ROLL, KEYS, "roll.tamga").ended_with(0);
        registry
    }

    fn run(&self, command: &str) -> Ran {
        let command = command.replace("COPY", ledger().folder.path().to_str().unwrap());
        self.0.run(&format!("roll {command} --genesis {}", ledger().world.scribe.election()))
    }

    fn import(&self, table: &str, options: &str, out: &str) -> Ran {
        self.0.write("table.csv", table);
        self.run(&format!("import table.csv {options} --definition election.toml --out {out}"))
    }

    /// Imports a table to `out`, and previews the amendment.
    fn amend(&self, table: &str, import_options: &str, out: &str, options: &str) -> Ran {
        self.import(table, import_options, out).ended_with(0);
        self.run(&format!("amend {out} COPY --key none --records none --basis court --dry-run {options}"))
    }
}

#[test]
fn an_amendment_with_swapped_keys_or_those_of_another_round_is_refused() {
    let _snapshot = snapshot!();
    let registry = Registry::new();
    for keys in [SWAPPED, OTHER_ROUND] {
        for (table, options) in [(ADDITION, "--add-only"), (ROLL, "")] {
            registry.amend(table, keys, "new.tamga", options).snapshot(2);
        }
    }
    assert_prints(&registry.amend(ADDITION, KEYS, "new.tamga", "--add-only"), 0, &["0 removed, 1 added"]);
}

#[test]
fn additions_in_another_folder_need_the_submitted_roll() {
    let _snapshot = snapshot!();
    let registry = Registry::new();
    std::fs::create_dir(registry.0.path("late")).unwrap();
    let amend = |keys, options| registry.amend(ADDITION, keys, "late/new.tamga", options);
    amend(KEYS, "--add-only").snapshot(2);
    assert_prints(&amend(KEYS, "--add-only --submitted roll.tamga"), 0, &["1 added"]);
    amend(SWAPPED, "--add-only --submitted roll.tamga").snapshot(2);
    // A roll that is not in the ledger cannot vouch for anything, not even for itself.
    amend(SWAPPED, "--add-only --submitted late/new.tamga").snapshot(2);
    // A whole table shares voters with the ledger, which proves its keys.
    let whole = format!("{ROLL}10000000000009,North/2\n");
    assert_prints(&registry.amend(&whole, KEYS, "late/whole.tamga", ""), 0, &["0 removed, 1 added"]);
}

#[test]
fn a_dry_run_refuses_a_voter_who_is_on_another_roll() {
    let ran = Registry::new().amend("pin,station\n10000000000001,North/4\n", KEYS, "new.tamga", "--add-only --json");
    assert_prints(&ran, 2, &["draft.voter_on_two_rolls"]);
}

#[test]
fn a_roll_is_neither_continued_nor_searched_with_other_keys() {
    let _snapshot = snapshot!();
    let registry = Registry::new();
    registry.import(ADDITION, &format!("{SWAPPED} --continue roll.tamga"), "more.tamga").snapshot(2);
    registry.run(&format!("find roll.tamga {SWAPPED}")).snapshot(2);
}

#[test]
fn additions_with_an_unread_column_of_few_values_need_confirmation() {
    let registry = Registry::new();
    let table = "ПИН;УИК;Код\n10000000000008;North/2;1\n10000000000009;North/2;2\n";
    let columns = format!("{KEYS} --pin-column ПИН --station-column УИК");
    let amend = |import_options: &str, options| registry.amend(table, import_options, "new.tamga", options);
    assert_prints(&amend(&columns, "--add-only"), 2, &["may mark some for removal: \"Код\""]);
    assert_prints(&amend(&columns, "--add-only --ignore-column код"), 0, &["2 added"]);
    assert_prints(&amend(&format!("{columns} --ignore-column 3"), "--add-only"), 0, &["2 added"]);
}

#[test]
fn additions_with_a_second_column_of_stations_need_confirmation() {
    let rows = (5..=9).map(|voter| format!("1000000000001{voter};North/2;{voter}\n"));
    let table = rows.fold("ПИН;УИК;Новый участок\n".to_owned(), |table, row| table + &row);
    let columns = format!("{KEYS} --pin-column ПИН --station-column УИК");
    assert_prints(&Registry::new().amend(&table, &columns, "new.tamga", "--add-only"), 2, &["\"Новый участок\""]);
}
