//! The reading commands warn of doubtful outcomes, follow confirmations, and report what no verdict flags.

use crate::prelude::*;
use tamga_ledger::definition::StationLimits;
use tamga_ledger::kinds::Election;
use tamga_test_election::doubts::{
    confirm, correct_with_surplus_keys, count, file_copy, presidential_plan, version_3_without_voters, vote,
};
use tamga_test_election::older_rules::election_under;
use tamga_test_election::{World, unit};

const WARNING: &str = "Warning: this outcome is doubtful";
const LINE: &str = "The ledger does not confirm the number of voters in the protocol";
const HIDDEN: &str = "The protocol hides counts that it should show";
const OTHER_SIGNERS: &str = "A correction has no signer in common";

fn evening(plan: &Plan4, scanned: [u64; 2]) -> World {
    let mut world = World::open_4(plan, &[1, 2]);
    vote(&mut world, [30, 30], scanned);
    world
}

/// A ledger that is saved in the folder `copy`.
pub(crate) struct SavedLedger {
    pub(crate) desk: Desk,
    pub(crate) genesis: String,
}

impl SavedLedger {
    pub(crate) fn new(election: &Election, world: &World) -> Self {
        assert_eq!(**world.state.election().unwrap(), *election);
        let desk = Desk::new();

        world.write_copy(&desk.path("copy"));
        Self { desk, genesis: world.state.election_id().to_string() }
    }

    /// Saves the ledger of a world that the client's record builders have written.
    pub(crate) fn from_world(world: &tamga_test_client::World) -> Self {
        let desk = Desk::new();
        world.save_copy(&desk.path("copy"));
        Self { desk, genesis: world.scribe.election().to_string() }
    }

    pub(crate) fn run(&self, command: &str) -> Ran {
        self.desk.tamga(&command.split(' ').chain(["--genesis", &self.genesis]).collect::<Vec<_>>())
    }

    /// Returns the output of a command that must exit with 0.
    #[track_caller]
    pub(crate) fn output(&self, command: &str) -> String {
        let ran = self.run(command);
        assert_eq!(ran.code, 0, "{command}: {ran:?}");
        ran.out
    }

    pub(crate) fn json(&self, command: &str) -> Value {
        serde_json::from_str(&self.output(&format!("{command} --json"))).unwrap()
    }

    pub(crate) fn file(&self, name: &str) -> String {
        std::fs::read_to_string(self.desk.path(name)).unwrap()
    }

    /// Returns the station and detail of each anomaly with this code.
    fn anomalies(&self, code: &str) -> Value {
        let report = self.json("anomalies copy");
        let groups = report["anomalies"]["groups"].as_array().unwrap().iter();
        let findings = groups.flat_map(|group| group["findings"].as_array().unwrap());
        findings.filter(|one| one["code"] == code).map(|one| json!([one["station"], one["detail"]])).collect()
    }
}

#[track_caller]
pub(crate) fn assert_says(text: &str, present: &[&str], absent: &[&str]) {
    present.iter().for_each(|part| assert!(text.contains(part), "{part:?} is not in:\n{text}"));
    absent.iter().for_each(|part| assert!(!text.contains(part), "{part:?} is in:\n{text}"));
}

#[test]
fn every_output_warns_when_a_mistyped_line_elects_the_wrong_candidate() {
    let plan = presidential_plan(4);
    let mut world = evening(&plan, [30, 30]);
    count(&mut world, 3);
    let ledger = SavedLedger::new(&plan.election(), &world);
    let warned = ["Elected: ", WARNING, LINE, "2/1"];
    assert_says(&ledger.output("results copy"), &warned, &[]);
    assert_says(&ledger.output("results copy --since 00:00"), &warned[1..], &[]);
    assert_eq!(ledger.json("results copy --since 00:00")["doubtful"], json!([1]));
    assert_says(&ledger.output("audit copy --html audit.html"), &warned, &[]);
    assert_says(&ledger.file("audit.html"), &warned, &[]);
    ledger.output("bundle copy --station 1 --out bundle");
    ledger.output("verify bundle --ledger copy --html court.html");
    assert_says(&ledger.file("court.html"), &warned, &[]);
    ledger.output("export copy --out tables");
    assert_says(&ledger.file("tables/nist-sp-1500-100.json"), &warned, &[]);
    assert_says(&ledger.file("tables/doubts.csv"), &[",1,2,1,line-unconfirmed,base,27,correction"], &[]);
    for table in ["candidates", "constituencies", "outcomes"] {
        let table = ledger.file(&format!("tables/{table}.csv"));
        let last: Vec<&str> = table.lines().take(2).filter_map(|row| row.rsplit(',').next()).collect();
        assert_eq!(last, ["doubtful", "1"], "{table}");
    }
    assert_eq!(ledger.anomalies("line-implausible"), json!([[2, 3]]));

    // A station's own correction changes the result, but does not answer its earlier protocol.
    count(&mut world, 30);
    assert_says(
        &SavedLedger::new(&plan.election(), &world).output("results copy"),
        &["Second round", WARNING],
        &[LINE],
    );

    let mut world = evening(&plan, [30, 30]);
    count(&mut world, 30);
    let ledger = SavedLedger::new(&plan.election(), &world);
    assert_says(&ledger.output("audit copy"), &["Second round"], &[WARNING, "Worth checking"]);
    assert_says(&ledger.output("results copy --since 00:00"), &[], &[WARNING]);
    assert_says(&ledger.output("export copy --out tables"), &[], &["doubts.csv"]);
}

#[test]
fn outputs_of_a_version_3_ledger_warn_of_ballots_without_voters() {
    let ledger = SavedLedger::new(&election_under(3), &version_3_without_voters());
    let warned = [WARNING, "More ballots than admitted voters: 1/1, 2/1"];
    assert_says(&ledger.output("results copy"), &warned, &[]);
    assert_says(&ledger.output("audit copy"), &warned, &[]);
    ledger.output("export copy --out tables");
    assert_says(&ledger.file("tables/nist-sp-1500-100.json"), &warned, &[]);
    assert_says(&ledger.file("tables/doubts.csv"), &["surplus-ballots"], &[]);
}

#[test]
fn a_unit_above_its_ceiling_leaves_the_result_undecided_until_a_confirm_act() {
    // Version 5 leaves such a protocol out of the sums, and version 6 counts it as unconfirmed.
    assert_ceiling_needs_a_confirmation(5, "2", "needs a confirmation: 2/1", "(30) than the ceiling (25)");
    assert_ceiling_needs_a_confirmation(6, "North/4", "is above the ceiling: North/4", "above the ceiling (30 > 25)");
}

fn assert_ceiling_needs_a_confirmation(rules: u32, station: &str, cause: &str, figures: &str) {
    let mut plan = presidential_plan(rules);
    plan.extra.station_limits = vec![StationLimits::new(2, 3, 1, 25)];
    let mut world = evening(&plan, [30, 30]);
    count(&mut world, 30);
    let ledger = SavedLedger::new(&plan.election(), &world);
    let unit_command = format!("unit copy --station {station}");
    let undecided = ["Not decided: unconfirmed figures", cause, "check the paper and confirm it"];
    assert_says(&ledger.output("results copy"), &undecided, &["Second round: ", WARNING]);
    assert_says(&ledger.output("audit copy"), &[undecided[0], "above the ceiling (30 > 25)"], &[]);
    assert_says(&ledger.output(&unit_command), &[figures, "check the paper"], &[]);
    assert_eq!(ledger.anomalies("above-ceiling"), json!([[2, 30]]));

    confirm(&mut world, 2);
    let ledger = SavedLedger::new(&plan.election(), &world);
    assert_says(&ledger.output("results copy"), &["Second round: ", "confirms a protocol"], &["Not decided"]);
    assert_says(&ledger.output(&unit_command), &["confirmed this protocol"], &["is not counted"]);
}

#[test]
fn unexpected_keys_signers_and_copies_are_reported_and_the_audit_still_passes() {
    let plan = presidential_plan(4);
    let mut world = evening(&plan, [30, 30]);
    file_copy(&mut world, 1, &[14, 10, 6, 0, 0]);
    file_copy(&mut world, 2, &[10, 11, 9, 0, 0]);
    count(&mut world, 30);
    count(&mut world, 30);
    correct_with_surplus_keys(&mut world);
    let leaf = world.state.unit(unit(1)).unwrap().protocol(Basis::Hand).unwrap().leaf;
    let ledger = SavedLedger::new(&plan.election(), &world);
    assert_eq!(ledger.anomalies("surplus-keys"), json!([[1, 2]]));
    assert_eq!(ledger.anomalies("replaced-keys"), json!([[2, 1]]));
    assert_eq!(ledger.anomalies("other-signers"), json!([[1, 0]]));
    assert_eq!(ledger.anomalies("earlier-copy-differs"), json!([[1, leaf]]));
    let notes = ["Station 1. More keys were registered", "Station 2. Keys were replaced", OTHER_SIGNERS];
    assert_says(&ledger.output("audit copy --html audit.html"), &notes, &[]);
    assert_says(&ledger.file("audit.html"), &notes, &[]);
    let corrections = json!([{ "unit": unit(1), "leaf": leaf }]);
    assert_eq!(ledger.json("audit copy")["notes"]["corrections"], corrections);
}

#[test]
fn the_audit_says_when_an_act_changed_the_result_after_the_results_seal() {
    let changed = ["This result has changed since the Results seal"];
    let plan = presidential_plan(6);
    let mut world = evening(&plan, [30, 30]);
    count(&mut world, 30);
    assert!(world.seal_by(&[1, 2], Stage::Results).is_accepted());
    assert_says(&SavedLedger::new(&plan.election(), &world).output("audit copy"), &[], &changed);
    assert!(world.act(2, "1", ActEffect::Annul).is_accepted());
    assert_says(&SavedLedger::new(&plan.election(), &world).output("audit copy"), &changed, &[]);
}

#[test]
fn copy_of_a_large_hidden_cell_is_reported_and_never_shown_as_compared() {
    let plan = presidential_plan(4);
    let mut world = evening(&plan, [30, 30]);
    assert!(world.count_4(1, &[], &[(1, [5, 25, 0, 0, 0])]).is_accepted());
    assert!(world.count_4(2, &[10, 11, 9, 0, 0], &[]).is_accepted());
    file_copy(&mut world, 1, &[20, 10, 0, 0, 0]);
    let ledger = SavedLedger::new(&plan.election(), &world);
    assert_says(&ledger.output("results copy --constituency 1"), &[HIDDEN], &["too few ballots"]);
    assert_says(&ledger.output("unit copy --station 1"), &[HIDDEN, "Copy not compared"], &[]);
    assert_eq!(ledger.anomalies("counts-hidden"), json!([[1, 30]]));

    ledger.desk.write("copies.csv", "УИК;К1;К2;К3;Против всех;Недействительные\n1;20;10;0;0;0\n2;10;11;9;0;0\n");
    let compared = ledger.run("protocols compare copy copies.csv");
    assert_says(&compared.out, &["compared, 0 differ", "hides them: 1/1", HIDDEN], &["2 copies compared"]);
    assert_eq!(compared.code, 2);
    let analysed = ledger.output("analyse ledger copy --copies copies.csv --out report");
    assert_says(&analysed, &["Copies NOT compared, because the protocol hides counts that it should show: 1"], &[]);
}

#[test]
fn scanner_counts_that_lack_a_ballot_are_described_as_waiting_and_then_as_withheld() {
    let plan = presidential_plan(6);
    let mut world = evening(&plan, [30, 29]);
    let waiting = "North/4: The scanner's counts are waiting for the hand protocol.";
    assert_says(&SavedLedger::new(&plan.election(), &world).output("results copy"), &[waiting], &[]);
    count(&mut world, 30);
    let ledger = SavedLedger::new(&plan.election(), &world);
    let withheld = "The scanner's counts are withheld to keep a few ballots secret.";
    assert_says(&ledger.output("results copy"), &[withheld, "waiting for units North/2\n"], &[waiting]);
    assert_says(&ledger.output("unit copy --station North/4"), &[withheld], &[]);
    assert_says(&ledger.output("unit copy --station North/2"), &[], &[withheld]);
}
