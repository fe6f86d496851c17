//! Every output names the certain winners, and the units that keep the other seats open.

#![allow(clippy::unwrap_used, reason = "a test")]

use crate::cards::Desk;
use serde_json::{Value, json};
use std::collections::BTreeMap;
use tamga_ledger::definition::Territory;
use tamga_ledger::trust::Trust;
use tamga_test_election::audited::publish;
use tamga_test_election::copy::Copy;
use tamga_test_election::version_4::{Plan4, protocol_4};
use tamga_test_election::{World, sign_genesis, title};

/// A copy of a ledger that `tamga` is asked about.
struct Ledger {
    desk: Desk,
    folder: String,
    genesis: String,
}

impl Ledger {
    /// Runs a version 4 election in which only stations 1 and 2 have voters. Station 2 has four and files no protocol.
    fn with_lost_protocol(plan: &Plan4, counts: [u64; 5]) -> Self {
        let mut world = World::open_4(plan, &[1, 2, 3, 4]);
        world.admit(1, 1, 0..30);
        world.admit(2, 2, 0..4);
        for (station, ballots) in [(1, 30), (2, 4), (3, 0), (4, 0)] {
            world.close_4(station, [ballots, 0]);
        }
        assert!(world.seal_voting_4().is_accepted());
        let empty = &[(1, [0; 5]), (2, [0; 5])][..world.state.definition().constituencies().len()];
        assert!(world.file_protocol(1, &protocol_4(1, &counts, &empty[1..])).is_accepted());
        for station in [3, 4] {
            assert!(world.file_protocol(station, &protocol_4(station, &[], empty)).is_accepted());
        }
        let desk = Desk::new();
        let trust = Trust::from_submission(sign_genesis(&plan.election()), None).unwrap();
        let note = publish(&trust, &world, 4);
        let archive = vec![(world.state.size().get(), note.clone())];
        Copy { note, archive, ..Copy::from_leaves(&world.leaves) }.write(&desk.path("copy"));
        Self { desk, folder: "copy".to_owned(), genesis: world.state.election_id().to_string() }
    }

    fn text(&self, command: &str, more: &[&str]) -> String {
        let ran = self.desk.tamga(&[&[command, &self.folder, "--genesis", &self.genesis], more].concat());
        assert_eq!(ran.code, 0, "{ran:?}");
        ran.out
    }

    fn json(&self, command: &str, more: &[&str]) -> Value {
        serde_json::from_str(&self.text(command, &[more, &["--json"]].concat())).unwrap()
    }

    fn table(&self, name: &str) -> Vec<BTreeMap<String, String>> {
        let mut table = csv::Reader::from_path(self.desk.path("tables").join(name)).unwrap();
        table.deserialize().map(Result::unwrap).collect()
    }
}

fn assert_contains(text: &str, parts: &[&str]) {
    for part in parts {
        assert!(text.contains(part), "{part:?} is not in:\n{text}");
    }
}

/// The copy has rules version 3 and made-up figures. A mobile box with four ballots keeps its tally incomplete.
#[test]
fn the_advisory_result_names_the_winners_whom_one_small_box_cannot_affect() {
    let ledger = Ledger {
        desk: Desk::new(),
        folder: concat!(env!("CARGO_MANIFEST_DIR"), "/tests/data/one-small-box").to_owned(),
        genesis: "00edeb67fcb0fe401b6d968994075f76404848f9191399648a417a8e433f4f7e".to_owned(),
    };
    let document = ledger.json("results", &[]);
    assert_eq!(document["results"]["tally"]["constituencies"][0]["seats"]["outcome"], "incomplete");
    let certain = &document["certain"]["constituencies"][0];
    assert_eq!((&certain["advisory"], &certain["outcome"]), (&json!(true), &json!("elected")));
    let elected: Vec<&Value> = certain["elected"].as_array().unwrap().iter().map(|one| &one["position"]).collect();
    assert_eq!(json!(elected), json!([1, 2, 3, 4, 5, 6]));
    let cause = "Hidden counts cannot be opened without revealing votes: 3/2 (ballots kept secret: 4)";
    for command in ["results", "audit"] {
        assert_contains(&ledger.text(command, &[]), &["Advisory only", "Elected: ", cause]);
    }
    ledger.text("export", &["--out", "tables"]);
    assert_eq!(ledger.table("outcomes.csv")[0]["elected"], "1 2 3 4 5 6");
    assert_eq!(ledger.table("candidates.csv")[0]["elected"], "0", "the official table keeps version 3's result");
}

#[test]
fn every_output_names_one_seat_and_the_unit_that_blocks_the_other() {
    let ledger = Ledger::with_lost_protocol(&Plan4::new(), [12, 10, 8, 0, 0]);
    let expected = [
        "Certain to be elected: ",
        "Still in contention: ",
        "No hand protocol: 2/1 (ballots that may be missing: 7)",
        "The unit files its protocol, or two organisations transcribe it.",
    ];
    let results = ledger.text("results", &["--constituency", "1"]);
    assert_contains(&results, &expected);
    assert_eq!((results.matches("* ").count(), results.matches("*   2").count()), (1, 1), "{results}");
    assert_contains(&ledger.text("audit", &["--html", "audit.html"]), &expected);
    assert_contains(&std::fs::read_to_string(ledger.desk.path("audit.html")).unwrap(), &expected);

    ledger.text("export", &["--out", "tables"]);
    let elected: Vec<String> = ledger.table("candidates.csv").iter().map(|row| row["elected"].clone()).collect();
    assert_eq!(elected[..3], ["0", "1", "0"]);
    let cause = ledger.table("uncounted.csv").remove(0);
    let columns = ["station", "reason", "ballots", "remedy"].map(|column| &cause[column][..]);
    assert_eq!(columns, ["2", "protocol-missing", "7", "protocol"]);
    let nist = std::fs::read_to_string(ledger.desk.path("tables/nist-sp-1500-100.json")).unwrap();
    assert_eq!(nist.matches("winner\"").count(), 1);
    assert_contains(&nist, &["unofficial-partial", expected[2]]);
}

#[test]
fn presidential_result_shows_the_majority_threshold_and_no_constituency() {
    let mut plan = Plan4 { single_constituency: true, majority: true, ..Plan4::new() };
    plan.extra.territories =
        vec![Territory::new(1, 0, title("north"), vec![1, 2]), Territory::new(2, 0, title("south"), vec![3, 4])];
    let ledger = Ledger::with_lost_protocol(&plan, [3, 2, 24, 0, 1]);
    let text = ledger.text("results", &[]);
    let at = |part: &str| text.find(part).unwrap_or_else(|| panic!("{part:?} is not in:\n{text}"));
    assert!(at("80.00") < at("50 %: a majority needs 16") && at("50 %: a majority") < at("10.00"), "{text}");
    assert_contains(&text, &["Elected: ", "(disputed result)", "ballots that may be missing: 7", "north", "south"]);
    assert!(!text.contains("cannot change"), "the lost protocol may hold its whole roll: {text}");
    assert!(!text.to_lowercase().contains("constituency") && !text.contains("seat"), "{text}");

    let north = ledger.text("results", &["--territory", "1"]);
    assert_contains(&north, &["Territory 1 north", "(34 of 60)", "80.00"]);
    assert!(!north.contains("south") && !north.contains("Elected"), "{north}");
    let territories = &ledger.json("results", &["--territory", "1"])["certain"]["territories"];
    assert_eq!(territories[0]["constituencies"][0]["counts"], json!([3, 2, 24, 0, 1]));
    let unknown = ledger.desk.tamga(&["results", "copy", "--genesis", &ledger.genesis, "--territory", "9"]);
    assert_contains(&unknown.err, &["there is no territory 9"]);

    ledger.text("export", &["--out", "tables"]);
    assert_eq!(ledger.table("territories.csv")[2]["hand"], "24");
}

#[test]
#[ignore = ".ci/run: needs outside data"]
fn presidential_export_validates_against_the_nist_schema() {
    let mut plan = Plan4 { single_constituency: true, majority: true, ..Plan4::new() };
    plan.extra.territories =
        vec![Territory::new(1, 0, title("north"), vec![1, 2]), Territory::new(2, 0, title("south"), vec![3, 4])];
    let ledger = Ledger::with_lost_protocol(&plan, [3, 2, 24, 0, 1]);
    ledger.text("export", &["--out", "tables"]);
    let nist = std::fs::read(ledger.desk.path("tables/nist-sp-1500-100.json")).unwrap();
    crate::nist::assert_valid(&serde_json::from_slice(&nist).unwrap());
}
