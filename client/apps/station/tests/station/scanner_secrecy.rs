//! A station keeps its scanner's counts to itself while they may lack a few ballots.

use super::evening::{SCANNER, SWITCH_OFF, TYPED, wait_for};
use super::printed::{impose_third_member, sign_with_third_member};
use super::seats_and_recounts::seal_voting;
use super::{Browser, FIGURES};
use crate::prelude::*;
use tamga_ledger::assessment::Source;
use tamga_ledger::testing::assess;
use tamga_ledger::verdict::Refusal;

const WAITS: &str = "wait until the protocol is in the ledger";
const WITHHELD: &str = "counts are not published";
/// The scanner's counts without the invalid ballot of [`FIGURES`].
const ONE_MISSED: &str = "step=type&also=2&f1-0=1&f1-1=1&f1-2=0&f1-3=0&f1-4=0&f2-2=1";

/// Admits four voters, enters the scanner's counts of `scanned` ballots, and closes the polls.
async fn closed_station(counts: &str, scanned: u32) -> (Town, Browser, TempDir) {
    close_with_box(counts, scanned, "unused").await
}

async fn close_with_box(counts: &str, scanned: u32, answer: &str) -> (Town, Browser, TempDir) {
    let mut world = world(true, LegalChoices::default(), Vec::new());
    impose_third_member(&mut world);
    let town = Town::from_world(world).await;
    let desk = Arc::new(town.desk_after_voting().await);
    let (host, folder) = serve_shared(desk, &["chair", "secretary", "member"]).await;
    let browser = Browser::open(&host).await;
    browser.post(SCANNER, &format!("{counts}&total={scanned}")).await;
    let day = browser.get("/en/day").await;
    let version = field_value(&day, "scanner_counts");
    let closing = format!("{COUNTERS}&scanned={scanned}&scanner_counts={version}&box2={answer}&different=yes{SIGNED}");
    let page = browser.post("/en/day", &closing).await;
    assert!(page.contains("The polls are closed."), "{page}");
    (town, browser, folder)
}

fn opened_counts(town: &Town) -> Option<Vec<u64>> {
    state(town).unit(unit(1)).unwrap().own_opening.clone()
}

/// Returns by how many ballots the assessment takes the scanner to differ, if the ledger has an account of it.
fn find_scanner_difference(town: &Town) -> Option<u64> {
    let assessment = assess(&state(town));
    let accounts = &assessment.units.iter().find(|one| one.unit == unit(1)).unwrap().accounts;
    accounts.iter().find(|one| one.source == Source::Scanner).map(|one| one.difference)
}

/// Asserts that no node has seen the counts. The mock node would have recorded their refusal.
fn assert_never_sent(town: &Town) {
    assert_eq!(opened_counts(town), None);
    assert!(irregular(town).iter().all(Verdict::is_accepted), "{:?}", irregular(town));
}

#[tokio::test]
async fn counts_that_lack_one_ballot_are_never_sent_and_leave_no_open_task() {
    let (town, browser, _folder) = closed_station(ONE_MISSED, 3).await;
    set_time(&town, EMBARGO_MS + 60_000);
    assert!(browser.get(SCANNER).await.contains(WAITS));
    browser.protocol(FIGURES).await;
    wait_for(&browser, SWITCH_OFF).await;
    let page = browser.get("/en/finish").await;
    assert!(page.contains(WITHHELD) && page.contains("Everything signed so far is in the ledger"), "{page}");
    assert_never_sent(&town);
    assert_eq!(find_scanner_difference(&town), None);
}

#[tokio::test]
async fn withheld_counts_that_contradict_the_hand_count_are_reported_without_the_counts() {
    let (town, browser, _folder) = closed_station(&ONE_MISSED.replace("f1-0=1&f1-1=1", "f1-0=2&f1-1=0"), 3).await;
    set_time(&town, EMBARGO_MS + 60_000);
    browser.protocol(FIGURES).await;
    wait_for(&browser, SWITCH_OFF).await;
    assert!(browser.get(SCANNER).await.contains("they contradict the hand count"));
    assert_never_sent(&town);
    assert_eq!(find_scanner_difference(&town), Some(3));
    assert_eq!(state(&town).protocol_notices().count(), 0);
}

#[tokio::test]
async fn counts_are_sent_after_the_hand_count_shows_that_a_voter_took_the_ballot_away() {
    let (town, browser, _folder) = closed_station(ONE_MISSED, 3).await;
    set_time(&town, EMBARGO_MS + 60_000);
    assert!(browser.get("/en/finish").await.contains(WAITS));
    browser.protocol(&FIGURES.replace("f0-3=1", "f0-3=0").replace("f1-4=1", "f1-4=0")).await;
    wait_for(&browser, SWITCH_OFF).await;
    assert_eq!(opened_counts(&town), Some(vec![1, 1, 0, 0, 0]));
    assert!(irregular(&town).iter().all(Verdict::is_accepted), "{:?}", irregular(&town));
}

#[tokio::test]
async fn one_ballot_more_in_the_hand_count_withholds_counts_that_match_the_voters() {
    let (town, browser, _folder) = closed_station(TYPED, 4).await;
    assert!(!browser.get(SCANNER).await.contains(WAITS));
    browser.protocol(&FIGURES.replace("f0-4=2", "f0-4=3").replace("f1-2=0", "f1-2=1")).await;
    set_time(&town, EMBARGO_MS + 60_000);
    wait_for(&browser, SWITCH_OFF).await;
    assert!(browser.get(SCANNER).await.contains(WITHHELD));
    assert_never_sent(&town);
}

#[tokio::test]
async fn counts_that_the_ledger_refuses_as_too_revealing_count_as_withheld() {
    let (town, browser, _folder) = closed_station(ONE_MISSED, 3).await;
    set_time(&town, EMBARGO_MS + 60_000);
    seal_voting(&mut town.world.lock().unwrap());
    // The protocol needs an imposed key, so the ledger falls back on the voters, of whom one is missing.
    sign_with_third_member(&browser, &FIGURES.replace("f0-4=2", "f0-4=42").replace("f1-2=0", "f1-2=40")).await;
    wait_for(&browser, WITHHELD).await;
    assert!(irregular(&town).contains(&Verdict::Refused(Refusal::SmallCell)), "{:?}", irregular(&town));
    // Every task is finished, but such a protocol is blocked.
    wait_for(&browser, "Call the commission before you switch off").await;
    let page = browser.get("/en/finish").await;
    assert!(!page.contains("counts were rejected") && !page.contains("The ledger lacks"), "{page}");
}

#[tokio::test]
async fn counts_with_one_ballot_more_than_the_room_are_sent_only_if_the_box_was_unused() {
    for (answer, is_sent) in [("used", false), ("unused", true)] {
        let (town, browser, _folder) = close_with_box(TYPED, 4, answer).await;
        set_time(&town, EMBARGO_MS + 60_000);
        assert_eq!(browser.get(SCANNER).await.contains("may include a mobile box"), !is_sent);
        browser.protocol(&FIGURES.replace("f0-3=1", "f0-3=0").replace("f1-4=1", "f1-4=0")).await;
        wait_for(&browser, SWITCH_OFF).await;
        assert_eq!(opened_counts(&town).is_some(), is_sent);
    }
}
