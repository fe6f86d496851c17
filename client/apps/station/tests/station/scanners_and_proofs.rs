//! A station that follows its pages: scanners, mobile boxes and proofs.

use super::{FIGURES, PROTOCOL, browse, signatures};
use crate::prelude::*;
use tamga_author::paper_protocol::{Field, Figures};
use tamga_ledger::definition::{EmbargoRule, VisitorCounts, Visitors};
use tamga_ledger::record::UnitId;
use tamga_ledger::sign::Signer;
use tamga_ledger::state::State;
use tamga_station::{DeskAnswer, ProofStatus};
use tamga_test_client::{Setting, definition};

const BOX: UnitId = UnitId { station: 1, unit: 2 };
pub(crate) const SIGNED: &str = "&signs0=yes&signs1=yes&passphrase0=&passphrase1=";
pub(crate) const COUNTERS: &str = "phase=7&printed_own=3&printed_other=1&spoiled=0&slips=4&signatures=4";
const VOTERS: [&str; 4] = ["10000000000001", "10000000000002", "10000000000003", "20000000000001"];

/// Returns a town whose station 1 has a mobile box. With [`VisitorCounts::Joined`] there is only one constituency.
pub(crate) async fn town(has_scanner: bool, choices: LegalChoices) -> Town {
    Town::from_world(world(has_scanner, choices, Vec::new())).await
}

/// Returns the world of such a [`town`] before its roll is sealed.
pub(crate) fn world(has_scanner: bool, choices: LegalChoices, limits: Vec<StationLimits>) -> World {
    let (mut plan, mut extra) = definition(Setting::NEWEST);
    plan.stations[0].units.push(BOX.unit);
    if choices.visitor_counts == VisitorCounts::Joined {
        plan.constituencies.truncate(1);
        extra.ballot_numbers.truncate(1);
        plan.stations.iter_mut().for_each(|station| station.constituency = station.constituency.min(1));
    }
    extra.choices = Some(choices);
    extra.station_limits = limits;
    extra.without_scanner.extend((!has_scanner).then(|| unit(1)).into_iter().chain([BOX]));
    extra.without_scanner.sort_unstable();
    let mut world = World::from_definition(genesis_plan(), ROLL, 0, Setting::NEWEST, (plan, extra));
    // Members may only sign the counts of a scanner that has no key of its own.
    assert!(world.revoke("scanner 1").is_accepted());
    world
}

pub(crate) fn set_time(town: &Town, time_ms: u64) {
    town.clock.set(time_ms);
    town.world.lock().unwrap().time_ms = time_ms;
}

pub(crate) fn state(town: &Town) -> State {
    town.world.lock().unwrap().state.clone()
}

/// Returns the verdicts since the polls opened that are not clean acceptances.
pub(crate) fn irregular(town: &Town) -> Vec<Verdict> {
    let entries = town.world.lock().unwrap().leaves.clone();
    let entries = entries.iter().map(|leaf| Entry::from_bytes(&leaf.entry).unwrap());
    let verdicts = entries.filter(|entry| entry.time_ms >= OPENS_MS).map(|entry| entry.verdict);
    verdicts.filter(|verdict| *verdict != Verdict::Accepted(Vec::new())).collect()
}

/// Opens the unit, admits three of its own voters and one of station 2, and waits for the closing hour.
pub(crate) async fn vote(town: &Town, desk: &Desk) {
    report(desk, &open_phase(4)).await;
    for number in VOTERS {
        assert!(ask(desk, number).await.is_ballot());
    }
    desk.ballot_given().await.unwrap();
    set_time(town, CLOSES_MS);
}

/// Like [`vote`], and then closes the unit, enters its counts twice and signs the protocol.
async fn sign_protocol(town: &Town, desk: &Desk) {
    vote(town, desk).await;
    let counters = town.world.lock().unwrap().state.unit(unit(1)).map(|recorded| tamga_ledger::kinds::Counters {
        identified_local: recorded.identified_local,
        identified_remote: recorded.identified_remote,
        slips: 4,
        printed_own: 3,
        printed_other: 1,
        ..Default::default()
    });
    report(desk, &tamga_author::author::close_phase(4, counters.unwrap(), None)).await;
    let field = |constituency, place| Field { constituency, place };
    let lines = (0..).zip([4, 4, 4, 1, 2]).map(|(place, figure)| (field(0, place), figure));
    let votes = [(1, 0), (1, 1), (1, 4), (2, 2)].map(|(constituency, place)| (field(constituency, place), 1));
    let figures: Figures = lines.chain(votes).collect();
    for member in ["chair", "secretary"] {
        assert!(desk.type_in(&desk.sheet(None, &[]).unwrap(), member, figures.clone()).unwrap());
    }
    let members = World::members(1);
    desk.draft_protocol(&members.each_ref().map(public_key), Vec::new()).unwrap();
    let record = desk.day().count.unwrap().record().unwrap();
    for member in &members {
        desk.sign_protocol(&record, member).await.unwrap();
    }
}

#[tokio::test]
async fn station_without_a_scanner_gets_no_flag_and_has_no_files_to_hand_over() {
    let _snapshot = snapshot!();
    let town = town(false, LegalChoices::default()).await;
    let desk = town.desk_after_voting().await;
    let (browser, _folder) = browse(desk).await;
    let scanner = browser.get("/en/scanner").await;
    assert!(scanner.contains("There is no scanner here.") && !scanner.contains("sends its counts"), "{scanner}");
    let day = browser.get("/en/day").await;
    assert!(!day.contains(r#"name="scanned""#) && day.contains("Was mobile box 1 used today?"), "{day}");
    let day = browser.post("/en/day", &format!("{COUNTERS}&box2=unused{SIGNED}")).await;
    snapshot_element(&day, "role=status");
    assert!(day.contains("Mobile box 1 was not used"), "{day}");

    let page = browser.protocol(FIGURES).await;
    assert!(page.contains("It is sent after the protocol."), "{page}");
    assert_eq!(state(&town).protocol_notices().count(), 1);
    assert!(state(&town).unit(unit(1)).unwrap().protocol(Basis::Hand).is_none(), "the embargo has not ended");
    set_time(&town, EMBARGO_MS + 60_000);
    browser.client.wait_for_page(PROTOCOL, "There are no files to hand over.").await;

    let state = state(&town);
    let recorded = state.unit(unit(1)).unwrap();
    assert_eq!(state.protocol_notices().next().unwrap().1, recorded.protocol(Basis::Hand).unwrap().id);
    assert!(state.unproven_cells(unit(1)).is_empty() && state.is_unused(BOX) && recorded.batches_complete);
    assert_eq!(irregular(&town), []);
    let mut files = town.disk.list(Path::new("/station")).unwrap();
    files.retain(|name| name.starts_with("unit."));
    assert_eq!(files, ["unit.seed.encrypted"]);
}

#[tokio::test]
async fn a_correction_only_proves_the_cells_that_it_changes() {
    let town = town(false, LegalChoices::default()).await;
    let desk = town.desk();
    desk.catch_up().await.unwrap();
    sign_protocol(&town, &desk).await;
    set_time(&town, EMBARGO_MS + 60_000);
    let (browser, _folder) = browse(desk).await;
    browser.client.wait_for_page(PROTOCOL, "There are no files to hand over.").await;

    for (figures, proofs) in
        [(FIGURES.replace("f1-1=1&f1-2=0", "f1-1=0&f1-2=1"), 1), (FIGURES.replace("f2-2", "f2-1"), 2)]
    {
        browser.post(PROTOCOL, "step=correct&reason=2").await;
        let page = browser.protocol(&figures).await;
        assert!(page.contains("There are no files to hand over.") && signatures(&page).is_empty(), "{page}");
        assert_eq!(state(&town).cell_proofs(unit(1)).count(), proofs);
        assert!(state(&town).unproven_cells(unit(1)).is_empty());
    }

    // A holder asks for a new proof, and the form is sent twice.
    for _ in 0..2 {
        browser.post(PROTOCOL, &format!("step=prove&proofs=2{SIGNED}")).await;
    }
    assert_eq!(state(&town).cell_proofs(unit(1)).count(), 3);
}

#[tokio::test]
async fn signed_proofs_survive_a_power_cut_during_the_embargo() {
    let town = town(false, LegalChoices::default()).await;
    let desk = town.desk();
    desk.catch_up().await.unwrap();
    sign_protocol(&town, &desk).await;
    assert_eq!(desk.not_sent(), 2, "the protocol and its proof");
    drop(desk);
    town.disk.power_loss();

    set_time(&town, EMBARGO_MS + 60_000);
    let desk = town.desk();
    desk.deliver().await.unwrap();
    assert_eq!(desk.day().count.unwrap().proof_status(), ProofStatus::Recorded);
    assert_eq!((desk.not_sent(), state(&town).unproven_cells(unit(1)), irregular(&town)), (0, vec![], vec![]));
}

#[tokio::test]
async fn a_station_that_does_not_know_the_holders_signs_its_proof_later() {
    let town = town(false, LegalChoices::default()).await;
    let desk = town.desk();
    desk.catch_up().await.unwrap();
    // Someone with access to the disk alters the saved holders.
    let path = Path::new("/station/holders");
    let mut saved = town.disk.read(path, 1 << 20).unwrap();
    saved[39] ^= 1;
    town.disk.replace(path, &saved).unwrap();
    sign_protocol(&town, &desk).await;
    set_time(&town, EMBARGO_MS + 60_000);
    desk.deliver().await.unwrap();
    assert_eq!(desk.day().count.unwrap().proof_status(), ProofStatus::Missing);
    assert_eq!((desk.not_sent(), state(&town).unproven_cells(unit(1))), (1, vec![2]));

    drop(desk);
    let desk = town.desk();
    let members = World::members(1);
    let members = members.each_ref().map(|member| member as &dyn Signer);
    assert!(desk.prove_again(&members).await.is_err());
    desk.catch_up().await.unwrap();
    desk.prove_again(&members).await.unwrap();
    assert_eq!((desk.not_sent(), state(&town).unproven_cells(unit(1)), irregular(&town)), (0, vec![], vec![]));
}

#[tokio::test]
async fn a_unit_does_not_close_without_its_last_batch_unless_the_scanner_has_failed() {
    let _snapshot = snapshot!();
    let town = town(true, LegalChoices::default()).await;
    let desk = town.desk();
    vote(&town, &desk).await;
    let (browser, _folder) = browse(desk).await;
    let closing = format!("{COUNTERS}&scanned=2&box2=used{SIGNED}");
    let page = browser.post("/en/day", &closing).await;
    snapshot_element(&page, "class=error");
    let page = browser.post("/en/day", &format!("{closing}&scanner_failed=yes")).await;
    snapshot_element(&page, "role=status");

    let [Verdict::Accepted(flags)] = &irregular(&town)[..] else { panic!("{:?}", irregular(&town)) };
    assert_eq!(flags.iter().map(|flag| flag.code).collect::<Vec<_>>(), [FlagCode::ScannerFailed.number()]);
    assert!(state(&town).unit(unit(1)).unwrap().batches_complete && !state(&town).is_unused(BOX));
}

#[tokio::test]
async fn in_a_presidential_election_visitors_join_the_shown_counts_as_soon_as_the_station_closes() {
    let _snapshot = snapshot!();
    let choices = LegalChoices {
        visitors: Visitors::Everybody,
        visitor_counts: VisitorCounts::Joined,
        embargo: EmbargoRule::OwnStation,
        ..LegalChoices::default()
    };
    let town = town(false, choices).await;
    let desk = town.desk_after_voting().await;
    assert_eq!(ask(&desk, VOTERS[3]).await.name(), DeskAnswer::HadBallot { at_ms: 0 }.name());
    assert_eq!(desk.protocol_due_ms(), CLOSES_MS + 60_000);
    let (browser, _folder) = browse(desk).await;
    let day = browser.post("/en/day", &format!("{COUNTERS}&box2=unused{SIGNED}")).await;
    snapshot_element(&day, "role=status");
    assert!(day.contains("Voters admitted from other stations"), "{day}");

    set_time(&town, CLOSES_MS + 60_000);
    let page = browser.protocol("&f0-0=4&f0-1=4&f0-2=4&f0-3=1&f0-4=3&f1-0=1&f1-1=1&f1-2=1&f1-3=0&f1-4=1").await;
    assert!(page.contains("The protocol is in the ledger") && !page.contains("proof"), "{page}");
    assert_eq!(state(&town).unit(unit(1)).unwrap().protocol(Basis::Hand).unwrap().counts, [1, 1, 1, 0, 1]);
    assert_eq!(irregular(&town), []);
}
