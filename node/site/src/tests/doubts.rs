//! Warnings beside doubtful outcomes, confirmations under rules version 5, and notes about stations.

use tamga_ledger::definition::StationLimits;
use tamga_test_election::doubts::{
    confirm, correct_with_surplus_keys, count, file_copy, presidential_plan, version_3_without_voters, vote,
};
use tamga_test_election::older_rules::election_under;
use tamga_test_election::planned::Plan4;

use super::outcomes::{Election, assert_json_is_documented};
use super::{build_site, read};
use crate::json;
use crate::view::Views;

const WARNING: &str = "Warning: this outcome is doubtful";
const LINE: &str = "The ledger does not confirm the number of voters in the protocol";
const HIDDEN: &str = "The protocol hides counts that it should show";
const OTHER_SIGNERS: &str = "A correction has no signer in common";

fn evening(plan: Plan4, voters: [u32; 2], scanned: [u64; 2]) -> Election {
    let mut election = Election::open_stations(plan, &[1, 2]);
    vote(&mut election.world, voters, scanned);
    election
}

#[test]
fn a_mistyped_line_puts_a_warning_beside_the_winner() {
    let mut election = evening(presidential_plan(4), [30, 30], [30, 30]);
    count(&mut election.world, 3);
    for address in ["", "results", "candidates/1/1"] {
        election.assert_page(address, &["✓ elected (disputed result)"], &[]);
        election.assert_page(address, &[WARNING, LINE, "href=\"/en/stations/2\">№ 2</a>"], &[]);
    }
    election.assert_page("chart/1.svg", &[WARNING], &[]);
    election.assert_page("tables/candidates.csv", &["Doubtful outcome"], &[]);
    election.assert_page("stations/2", &[LINE, "stated: 3; admitted: 30; ballots: 30"], &[]);
    let (_, latest) = election.site();
    let answer = json::results(&latest);
    assert_eq!(answer["doubtful"], serde_json::json!([1]));
    assert_eq!(answer["certain"][0]["doubts"][0]["reason"], "line-unconfirmed");
    assert_json_is_documented(&election);
    election.update_mirror();
    assert!(election.mirrored["en/candidates/1/1/index.html"].contains(WARNING));

    // A station's own correction changes the result, but does not answer its earlier protocol.
    count(&mut election.world, 30);
    election.assert_page("", &["Advance to the second round", WARNING], &[LINE]);
    election.update_mirror();
    assert!(!election.mirrored["en/candidates/1/1/index.html"].contains(LINE));

    let mut election = evening(presidential_plan(4), [30, 30], [30, 30]);
    count(&mut election.world, 30);
    election.assert_page("", &["Advance to the second round"], &[WARNING]);
    election.assert_page("tables/candidates.csv", &[], &["Doubtful outcome"]);
    election.update_mirror();
    assert!(!election.mirrored["en/candidates/1/1/index.html"].contains(WARNING));
}

#[test]
fn pages_of_a_version_3_ledger_warn_of_ballots_without_voters() {
    let (site, latest) = build_site(&election_under(3), &version_3_without_voters(), &Views::default());
    for address in ["", "results", "elected", "constituencies/1"] {
        let page = read(&site, latest.clone(), address);
        assert!(page.contains(WARNING) && page.contains("More ballots than admitted voters"), "{address}: {page}");
    }
}

#[test]
fn a_mistyped_line_leaves_a_version_5_result_undecided_and_preliminary() {
    let mut election = evening(presidential_plan(5), [30, 30], [30, 30]);
    count(&mut election.world, 3);
    let absent = ["Winner", WARNING, "at most 0", "All votes have been counted"];
    election.assert_page("", &["Not decided: unconfirmed figures", LINE, "check the paper and confirm it"], &absent);
    assert_json_is_documented(&election);
}

#[test]
fn a_unit_above_its_ceiling_counts_after_a_confirm_act() {
    let mut plan = presidential_plan(5);
    plan.extra.station_limits = vec![StationLimits::new(2, 3, 1, 25)];
    let mut election = evening(plan, [30, 30], [30, 30]);
    count(&mut election.world, 30);
    election.assert_page("", &["Not decided", "The hand protocol needs a confirmation"], &["Advance to the second"]);
    election.assert_page("stations/2", &["admitted here (30) than the ceiling (25)"], &["control relation"]);
    election.assert_page("irregularities", &["The number of admitted voters is above the ceiling"], &[]);
    assert_json_is_documented(&election);
    let part = election.world.state.election().unwrap().parts.len();
    election.assert_page(&format!("records/{part}"), &["station-limits", "voters_max"], &[]);

    confirm(&mut election.world, 2);
    election.assert_page("", &["Advance to the second round"], &["Not decided"]);
    election.assert_page("stations/2", &["confirmed this protocol", "Confirms a protocol"], &["is not counted"]);
}

#[test]
fn unexpected_keys_and_signers_are_listed_for_their_stations() {
    let mut election = evening(presidential_plan(4), [30, 30], [30, 30]);
    count(&mut election.world, 30);
    count(&mut election.world, 30);
    election.assert_page("irregularities", &[], &["Worth checking"]);
    election.update_mirror();
    correct_with_surplus_keys(&mut election.world);
    let surplus = "More keys were registered than expected";
    election.assert_page("irregularities", &[surplus, OTHER_SIGNERS, "Keys were replaced"], &[]);
    election.assert_page("stations/1", &[surplus, OTHER_SIGNERS], &["Keys were replaced"]);
    election.assert_page("stations/2", &["Keys were replaced"], &[surplus, OTHER_SIGNERS]);
    assert_json_is_documented(&election);
}

#[test]
fn a_large_hidden_cell_is_not_called_small_and_its_copy_is_not_called_matching() {
    let mut election = evening(presidential_plan(4), [30, 30], [30, 30]);
    assert!(election.world.count_4(1, &[], &[(1, [5, 25, 0, 0, 0])]).is_accepted());
    file_copy(&mut election.world, 1, &[20, 10, 0, 0, 0]);
    election.assert_page("stations/1", &[HIDDEN, "Copy not compared: 1"], &["too few ballots", "Copy matches"]);
    election.assert_page("votes/1", &[HIDDEN], &["too few ballots"]);
}

#[test]
fn scanner_counts_that_lack_a_ballot_are_described_as_waiting_and_then_as_withheld() {
    let mut election = Election::open_stations(presidential_plan(5), &[1, 2]);
    vote(&mut election.world, [30, 30], [30, 29]);
    election.assert_page("stations/2", &["are waiting for the hand protocol"], &[]);
    count(&mut election.world, 30);
    election.assert_page("stations/2", &["are withheld to keep a few ballots secret"], &["waiting for the hand"]);
    election.assert_page("stations/1", &[], &["are withheld", "waiting for the hand"]);
}

#[test]
fn a_confirmation_ends_the_note_about_an_earlier_copy() {
    let note = "A copy differs from a protocol that was filed later";
    let mut election = evening(presidential_plan(6), [30, 30], [30, 30]);
    file_copy(&mut election.world, 1, &[10, 14, 6, 0, 0]);
    count(&mut election.world, 30);
    election.assert_page("irregularities", &[note], &[]);
    confirm(&mut election.world, 1);
    election.assert_page("irregularities", &[], &[note]);
}
