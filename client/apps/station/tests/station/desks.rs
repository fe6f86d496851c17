//! Two desks serve one polling room, and end the day with one closing report and one protocol.

use super::evening::{SWITCH_OFF, wait_for};
use super::{Browser, FIGURES, browse, pages};
use crate::prelude::*;

/// Station 1's voters. With five desks, desk 1 has the last digits 0 and 1, and desk 2 has 2 and 3.
const AT_FIRST: &str = "10000000000001";
const AT_SECOND: [&str; 2] = ["10000000000002", "10000000000003"];
const VISITOR: &str = "20000000000001";

struct Room {
    town: Town,
    first: Browser,
    second: Browser,
    _keys: [TempDir; 2],
}

async fn town_with_five_desks() -> Town {
    assert!(AT_SECOND.iter().all(|number| ROLL.contains(number)));
    Town::from_world(world(false, LegalChoices::default(), vec![StationLimits::new(1, 3, 5, 0)])).await
}

pub(super) fn start_code(page: &str, desk: usize) -> String {
    page.split(r#"class="start-code">"#).nth(desk - 1).unwrap().split('<').next().unwrap().replace(' ', "+")
}

pub(super) fn answer(page: &str) -> &str {
    page.split(r#"data-answer=""#).nth(1).unwrap_or_else(|| panic!("{page}")).split('"').next().unwrap()
}

impl Room {
    /// Opens the polls with five desks, starts desk 2, and gives up desks 3 to 5.
    async fn open(is_connected: bool) -> Self {
        let town = town_with_five_desks().await;
        let desk = town.desk();
        desk.catch_up().await.unwrap();
        let (first, first_keys) = pages(desk).await;
        let (second, second_keys) = serve(town.another_desk().with_number(2).unwrap(), &[]).await;
        let first = Browser::open(&first).await;
        let second = Browser::open(&second).await;
        let opening = format!("phase=1&list_total=4{SIGNED}");
        assert!(first.post("/en/day", &opening).await.contains(r#"id="desks-1-error""#));
        first.post("/en/day", &format!("{opening}&desks=5")).await;
        assert_eq!(answer(&second.identify(AT_SECOND[0]).await), "not-open");
        town.cut(!is_connected);
        if !is_connected {
            first.post("/en/day", &format!("phase=4{SIGNED}")).await;
        }
        let codes = first.get("/en/desks").await;
        let page = second.post("/en/day", &format!("step=start&code={}", start_code(&codes, 3))).await;
        assert!(page.contains("meant for another desk"), "{page}");
        let page = second.post("/en/day", &format!("step=start&code={}", start_code(&codes, 2))).await;
        assert!(page.contains("numbers that end in 2, 3."), "{page}");
        for desk in 3..=5 {
            first.post("/en/desks", &format!("step=failed&desk={desk}{SIGNED}")).await;
        }
        Self { town, first, second, _keys: [first_keys, second_keys] }
    }

    /// Admits three of the station's voters, each of whom also tries the other desk.
    async fn vote(&self) {
        let visits = [(AT_FIRST, &self.first, &self.second)];
        for (number, own, other) in
            visits.into_iter().chain(AT_SECOND.map(|number| (number, &self.second, &self.first)))
        {
            assert_eq!(answer(&other.identify(number).await), "other-desk");
            assert_eq!(answer(&own.identify(number).await), "ballot");
            own.post("/en", "number=").await;
            assert_eq!(answer(&other.identify(number).await), "other-desk");
        }
    }

    async fn stop_second_desk(&self) -> Vec<u8> {
        self.second.post("/en/day", "step=stop").await;
        self.second.client.get("/en/day/file").await.body
    }

    async fn upload(&self, file: &[u8]) -> bool {
        upload(&self.first, "/en/desks", "file", file).await
    }
}

/// Uploads a file, and returns whether it was accepted.
pub(super) async fn upload(browser: &Browser, path: &str, step: &str, file: &[u8]) -> bool {
    browser.client.upload(path, &[("step", step)], &[("file", file)]).await.status == 303
}

#[tokio::test]
async fn two_desks_file_one_closing_report_and_one_protocol_without_a_flag() {
    let _snapshot = snapshot!();
    let room = Room::open(true).await;
    room.vote().await;
    assert_eq!(answer(&room.second.identify(VISITOR).await), "ballot");
    assert_eq!(answer(&room.first.identify(VISITOR).await), "elsewhere");
    let second_attempt = irregular(&room.town);
    snapshot_element(&room.first.post("/en/desks", "desks=2").await, "role=alert");
    set_time(&room.town, CLOSES_MS);
    let closing = format!("{COUNTERS}&box2=unused&different=yes{SIGNED}");
    assert!(!room.first.post("/en/day", &closing).await.contains("Closing: recorded"), "desk 2 is still at work");

    let file = room.stop_second_desk().await;
    assert_eq!(answer(&room.second.identify("10000000000004").await), "not-open");
    for at in (0..file.len()).step_by(37) {
        let mut damaged = file.clone();
        damaged[at] ^= 1;
        assert!(!room.upload(&damaged).await && !room.upload(&file[..at]).await, "{at}");
    }
    assert!(room.upload(&file).await && room.upload(&file).await);
    assert_eq!(answer(&room.first.identify(AT_SECOND[0]).await), "had-ballot");
    let page = room.first.post("/en/day", &closing).await;
    snapshot_element(&page, "role=status");
    set_time(&room.town, EMBARGO_MS + 60_000);
    room.first.protocol(FIGURES).await;
    wait_for(&room.first, SWITCH_OFF).await;
    assert_eq!((room.town.admitted(), irregular(&room.town)), (4, second_attempt));
}

#[tokio::test]
async fn desks_that_stay_offline_admit_nobody_twice_and_their_voters_precede_the_closing_report() {
    let _snapshot = snapshot!();
    let room = Room::open(false).await;
    room.second.post("/en/day", "step=offline").await;
    room.vote().await;
    snapshot_element(&room.second.post("/en/day", "step=online").await, "id=anyway-error");
    assert!(room.upload(&room.stop_second_desk().await).await);
    set_time(&room.town, CLOSES_MS);
    let closing = "phase=7&printed_own=3&printed_other=0&spoiled=0&slips=3&signatures=3&box2=unused";
    let page = room.first.post("/en/day", &format!("{closing}{SIGNED}")).await;
    assert!(page.contains("The polls are closed."), "{page}");

    room.town.cut(false);
    let is_closed = || state(&room.town).unit(unit(1)).unwrap().closing.is_some();
    let delivered = async {
        while !is_closed() || !room.second.get("/en/day").await.contains(SWITCH_OFF) {
            tokio::time::sleep(Duration::from_millis(100)).await;
        }
    };
    tokio::time::timeout(Duration::from_secs(120), delivered).await.unwrap();
    assert_eq!((room.town.admitted(), irregular(&room.town)), (3, vec![]));
}

#[tokio::test]
async fn offline_admissions_at_an_extra_desk_wait_for_the_first_desks_offline_report() {
    let town = town_with_five_desks().await;
    let (host, _keys) = pages(town.desk()).await;
    let first = Browser::open(&host).await;
    first.post("/en/day", &format!("phase=1&list_total=4&desks=5{SIGNED}")).await;
    let second = Arc::new(town.another_desk().with_number(2).unwrap());
    let (host, _no_keys) = serve_shared(Arc::clone(&second), &[]).await;
    let clerk = Browser::open(&host).await;
    clerk.post("/en/day", &format!("step=start&code={}", start_code(&first.get("/en/desks").await, 2))).await;
    clerk.post("/en/day", "step=offline").await;
    assert!(ask(&second, AT_SECOND[0]).await.is_ballot());
    second.deliver().await.unwrap();
    assert_eq!(town.admitted(), 0);

    first.post("/en/day", &format!("phase=4{SIGNED}")).await;
    let delivered = async {
        while town.admitted() == 0 {
            tokio::time::sleep(Duration::from_millis(100)).await;
        }
    };
    tokio::time::timeout(Duration::from_secs(120), delivered).await.unwrap();
    let flags: Vec<_> = irregular(&town).iter().flat_map(|verdict| verdict.flags().to_vec()).collect();
    assert!(flags.iter().all(|flag| flag.code != FlagCode::OfflineNotDeclared.number()), "{flags:?}");
}

#[tokio::test]
async fn a_computer_that_replaces_the_first_desk_admits_nobody_until_it_knows_the_number_of_desks() {
    let _snapshot = snapshot!();
    let town = town_with_five_desks().await;
    report(&town.desk(), &open_phase(4)).await;
    let spare = town.another_desk();
    spare.catch_up().await.unwrap();
    assert_eq!(ask(&spare, AT_SECOND[0]).await, DeskAnswer::DesksUnknown);
    let (browser, _keys) = browse(spare).await;
    browser.post("/en/desks", "desks=5").await;
    assert_eq!(answer(&browser.identify(AT_SECOND[0]).await), "other-desk");
    browser.post("/en/desks", &format!("step=failed&desk=2{SIGNED}")).await;
    let page = browser.post("/en", &format!("number={}", AT_SECOND[0])).await;
    snapshot_element(&page, "role=alert");
}
