//! Every output names the certain winners, and the units that keep the other seats open.

use crate::prelude::*;
use tamga_ledger::definition::Territory;
use tamga_test_election::World;

impl SavedLedger {
    /// Runs an election in which only stations 1 and 2 have voters. Station 2 has four and files no protocol.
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
        Self::new(&plan.election(), &world)
    }

    fn table(&self, name: &str) -> Vec<BTreeMap<String, String>> {
        let mut table = csv::Reader::from_path(self.desk.path("tables").join(name)).unwrap();
        table.deserialize().map(Result::unwrap).collect()
    }
}

/// The copy has rules version 3 and made-up figures. A mobile box with four ballots keeps its tally incomplete.
#[test]
fn texts_give_the_official_result_of_version_3_and_only_data_has_the_advisory_one() {
    let genesis = "00edeb67fcb0fe401b6d968994075f76404848f9191399648a417a8e433f4f7e".to_owned();
    let ledger = SavedLedger { desk: Desk::new(), genesis };
    let stored = files_in(&repository_path("client/tests/data/one-small-box"));
    write(&stored, &ledger.desk.path("copy")).unwrap();
    let document = ledger.json("results copy");
    assert_eq!(document["results"]["tally"]["constituencies"][0]["seats"]["outcome"], "incomplete");
    let certain = &document["certain"]["constituencies"][0];
    assert_eq!((&certain["advisory"], &certain["outcome"]), (&json!(true), &json!("elected")));
    let elected: Vec<&Value> = certain["elected"].as_array().unwrap().iter().map(|one| &one["position"]).collect();
    assert_eq!(json!(elected), json!([1, 2, 3, 4, 5, 6]));
    let outcome = "No winner can be named while counts are missing";
    for command in ["results", "audit"] {
        assert_says(&ledger.output(&format!("{command} copy")), &[outcome], &["Elected: "]);
    }
    ledger.output("export copy --out tables");
    assert_eq!(ledger.table("outcomes.csv")[0]["elected"], "1 2 3 4 5 6");
    assert_eq!(ledger.table("candidates.csv")[0]["elected"], "0", "the official table keeps version 3's result");
}

#[test]
fn every_output_names_one_seat_and_the_unit_that_blocks_the_other() {
    let ledger = SavedLedger::with_lost_protocol(&Plan4::newest(), [12, 10, 8, 0, 0]);
    let expected = [
        "Certain to be elected: ",
        "Still in contention: ",
        "No hand protocol: North/4 (ballots that may be missing: 30)",
        "The unit files its protocol, or two organisations transcribe it.",
    ];
    let results = ledger.output("results copy --constituency 1");
    assert_says(&results, &expected, &[]);
    assert_eq!((results.matches("* ").count(), results.matches("*   3").count()), (1, 1), "{results}");
    assert_says(&ledger.output("audit copy --html audit.html"), &expected, &[]);
    assert_says(&std::fs::read_to_string(ledger.desk.path("audit.html")).unwrap(), &expected, &[]);

    ledger.output("export copy --out tables");
    let elected: Vec<String> = ledger.table("candidates.csv").iter().map(|row| row["elected"].clone()).collect();
    assert_eq!(elected[..3], ["0", "1", "0"]);
    let cause = ledger.table("uncounted.csv").remove(0);
    let columns = ["station", "reason", "ballots", "remedy"].map(|column| &cause[column][..]);
    assert_eq!(columns, ["North/4", "protocol-missing", "30", "protocol"]);
    let nist = std::fs::read_to_string(ledger.desk.path("tables/nist-sp-1500-100.json")).unwrap();
    assert_eq!(nist.matches("winner\"").count(), 1);
    assert_says(&nist, &["unofficial-partial", expected[2]], &[]);
}

#[test]
fn presidential_result_shows_the_majority_threshold_and_no_constituency() {
    // Only version 4 elects someone here, because it limits the lost protocol by the voters whom its unit admitted.
    let mut plan = Plan4 { single_constituency: true, majority: true, ..Plan4::new() };
    plan.extra.territories =
        vec![Territory::new(1, 0, title("north"), vec![1, 2]), Territory::new(2, 0, title("south"), vec![3, 4])];
    let ledger = SavedLedger::with_lost_protocol(&plan, [3, 2, 24, 0, 1]);
    let text = ledger.output("results copy");
    let at = |part: &str| text.find(part).unwrap_or_else(|| panic!("{part:?} is not in:\n{text}"));
    assert!(at("80.00") < at("50 %: a majority needs 16") && at("50 %: a majority") < at("10.00"), "{text}");
    assert_says(&text, &["Elected: ", "(disputed result)", "ballots that may be missing: 7", "north", "south"], &[]);
    assert!(!text.contains("cannot change"), "the lost protocol may hold its whole roll: {text}");
    assert!(!text.to_lowercase().contains("constituency") && !text.contains("seat"), "{text}");

    let north = ledger.output("results copy --territory 1");
    assert_says(&north, &["Territory 1 north", "(34 of 60)", "80.00"], &[]);
    assert!(!north.contains("south") && !north.contains("Elected"), "{north}");
    let territories = &ledger.json("results copy --territory 1")["certain"]["territories"];
    assert_eq!(territories[0]["constituencies"][0]["counts"], json!([3, 2, 24, 0, 1]));
    let unknown = ledger.desk.tamga(&["results", "copy", "--genesis", &ledger.genesis, "--territory", "9"]);
    assert_says(&unknown.err, &["there is no territory 9"], &[]);

    ledger.output("export copy --out tables");
    assert_eq!(ledger.table("territories.csv")[2]["hand"], "24");
}

#[test]
#[ignore = ".ci/run: needs outside data"]
fn presidential_export_validates_against_the_nist_schema() {
    let mut plan = Plan4 { single_constituency: true, majority: true, ..Plan4::newest() };
    plan.untidy.withdrawn = Some((1, 2));
    let ledger = SavedLedger::with_lost_protocol(&plan, [3, 2, 24, 0, 1]);
    ledger.output("export copy --out tables");
    let nist = std::fs::read(ledger.desk.path("tables/nist-sp-1500-100.json")).unwrap();
    crate::nist::assert_valid(&serde_json::from_slice(&nist).unwrap());
}
