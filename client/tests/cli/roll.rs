//! Tests the voter roll against a ledger.

use super::ledger;
use crate::cards::{Desk, assert_prints};
use tamga_test_client::ROLL;

/// The first of two tables is submitted too early. A station's roll is accepted only once, even if it is empty.
#[test]
fn stations_without_voters_are_reported_before_their_rolls_are_submitted() {
    let desk = Desk::new();
    let genesis = ledger().world.scribe.election();
    let copy = ledger().folder.path().display();
    desk.write("registry", &"11".repeat(32));
    desk.write("commission", &"22".repeat(32));
    desk.write("election.toml", &ledger().world.format_election_file());
    let submitted = |voters: &str| {
        desk.write("voters.csv", &format!("pin,station\n{voters}"));
        let keys = "--registry-key registry --commission-key commission --definition election.toml";
        desk.run(&format!("roll import voters.csv --out roll --genesis {genesis} {keys}")).ended_with(0);
        // There is no such key: nothing is submitted.
        desk.run(&format!("roll submit roll {copy} --genesis {genesis} --key record.key --records records")).err
    };
    let output = submitted("10000000000001,North/2\n");
    assert!(output.contains("(North/4, South/1, East-1/2, East-1/3)") && output.contains("--continue"), "{output}");
    let output = submitted(ROLL.trim_start_matches("pin,station\n"));
    assert!(!output.contains("--continue"), "{output}");
}

#[test]
fn an_offline_list_checks_both_tables_and_accepts_the_options_that_its_errors_name() {
    let desk = Desk::new();
    desk.write("registry.hex", &"11".repeat(32));
    desk.write("commission.hex", &"22".repeat(32));
    desk.write("voters.csv", "ПИН;УИК;Примечание\n10000000000001;1;выбыл и вернулся\n");
    desk.write("names.xls", &format!("<html>{}</html>", "<table><tr><td>ПИН</td><td>ФИО</td></tr></table>".repeat(2)));
    let card = format!("station card --folder station --key {} --station 1 --out device.card", desk.keys("device"));
    desk.run(&card).ended_with(0);
    let pack = format!(
        "registry pack voters.csv --pin-column ПИН --station-column УИК --card device.card --out list --genesis {} \
         --registry-key registry.hex --commission-key commission.hex --key device-keys/record.key",
        "ab".repeat(32)
    );
    assert_prints(&desk.run(&pack), 2, &["--ignore-column"]);
    assert_prints(&desk.run(&format!("{pack} --ignore-column Примечание")), 0, &["not read: Примечание"]);
    // `--sheet` applies to the table of voters, so it must not be suggested for the table of names.
    let names = desk.run(&format!("{pack} --ignore-column Примечание --names names.xls"));
    assert_prints(&names, 2, &["several sheets"]);
    assert!(!names.err.contains("--sheet"), "{names:?}");

    let with_names = |table: &str| {
        desk.write("names.csv", table);
        desk.run(&format!("{pack} --ignore-column Примечание --names names.csv"))
    };
    let voter = "10000000000001;Асанова";
    let skipped = with_names(&format!("ПИН;ФИО;Адрес\n{voter};Ош\n1000000000002;Бекова;Ош\n{voter};Ош\nВсего: 3;;\n"));
    let notices = ["valid personal number: rows 3", "repeat a voter: 1", "totals: rows 5", "not read: Адрес"];
    assert_prints(&skipped, 0, &notices);
    assert!(!skipped.err.contains("Бекова") && !skipped.err.contains("1000000000002"), "{skipped:?}");
    assert_prints(&with_names("ПИН;ФИО\n10000000000001;Д?йш?ева\n"), 0, &["lost or garbled letters", "rows 2"]);
    assert_prints(&with_names(&format!("ПИН;ФИО\n{voter}\nВсего: 2;\n")), 2, &["line 3"]);
    assert_prints(&with_names(&format!("ПИН;ФИО\n10000000000002;Бекова\n{voter};Айгүл\n")), 2, &["line 3"]);
}
