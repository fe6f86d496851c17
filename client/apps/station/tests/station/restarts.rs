//! The station stops at any step of an identification. Nobody is then told to give a second ballot, and no voter loses
//! their first.

use crate::prelude::*;
use serde_json::{Value, json};
use tamga_station::pages::{SitePlan, StationPages};
use tamga_test_client::pages::Browser;
use tamga_test_support::http::Answer;
use tamga_web::{LocalServer, ServerHandle};
use tamga_words::Language;

pub(super) const VOTER: &str = "10000000000001";
const OTHER_VOTER: &str = "10000000000002";
const GIVE: &str = "Give a ballot";
const QUESTION: &str = "Does this voter already have a ballot?";

/// A station whose polls are open. Nothing runs in the background, so each disk operation belongs to a request.
pub(super) struct Station {
    pub(super) town: Town,
    server: ServerHandle,
    pub(super) browser: Browser,
    desk: Option<Arc<Desk>>,
}

impl Station {
    pub(super) async fn open(is_offline: bool) -> Self {
        let town = Town::from_world(world(true, LegalChoices::default(), Vec::new())).await;
        let listener = LocalServer::bind(0, "browser".to_owned(), Language::En).await.unwrap();
        let server = listener.handle();
        tokio::spawn(listener.serve());
        let browser = Browser::open(server.address().split('/').nth(2).unwrap()).await;
        let mut station = Self { town, server, browser, desk: None };
        station.restart();
        station.desk().catch_up().await.unwrap();
        report(station.desk(), &open_phase(4)).await;
        if is_offline {
            report(station.desk(), &phase(Phase::OfflineStart)).await;
        }
        station
    }

    pub(super) fn desk(&self) -> &Desk {
        self.desk.as_ref().unwrap()
    }

    /// Cuts the power, and starts the station again.
    pub(super) fn restart(&mut self) {
        self.server.mount(axum::Router::new());
        self.desk = None;
        self.town.disk.power_loss();
        let desk = Arc::new(self.town.desk());
        let plan = SitePlan {
            desk: Arc::clone(&desk),
            members: Vec::new(),
            quorum: 2,
            disk: Arc::new(OsDisk),
            language: Language::En,
            site: None,
            browser_token: String::new(),
            device_token: "device".to_owned(),
            rehearsal: true,
        };
        StationPages::new(plan).mount(&self.server, axum::Router::new());
        self.desk = Some(desk);
    }

    pub(super) async fn send(&self, method: &str, path: &str, body: &str) -> Answer {
        let headers = [("Content-Type", "application/json"), ("Authorization", "Bearer device")];
        self.browser.client.request(method, &format!("/device/v1/{path}"), &headers, body.as_bytes()).await
    }

    pub(super) async fn post(&self, path: &str, body: &Value) -> Answer {
        self.send("POST", path, &body.to_string()).await
    }

    pub(super) async fn identify(&self, number: &str, request_id: Option<&str>) -> Value {
        let request = json!({ "personal_number": number, "method": "face", "request_id": request_id });
        self.post("identify", &request).await.json()
    }

    async fn report_ballot(&self, answer: &Value, handed_out: bool) -> u16 {
        self.post("ballot", &json!({ "id": answer["id"], "handed_out": handed_out })).await.status
    }

    /// Returns the ledger's number of admissions and collisions, once it has all the station's records.
    async fn count_admissions(&self) -> (u32, u32) {
        self.desk().deliver().await.unwrap();
        let state = state(&self.town);
        let recorded = state.unit(unit(1)).unwrap();
        (recorded.identified_local, recorded.conflicts)
    }
}

#[tokio::test]
async fn clerk_is_told_to_give_exactly_one_ballot_after_a_power_cut_at_any_step() {
    for is_offline in [false, true] {
        let mut questions = 0;
        for changes in 0.. {
            let mut station = Station::open(is_offline).await;
            station.town.disk.cut_after(changes);
            let page = station.browser.identify(VOTER).await;
            let was_told = page.contains(GIVE);
            station.browser.post("/en", &format!("number=&answer={}", field_value(&page, "answer"))).await;
            let was_cut = station.town.disk.is_cut();
            station.restart();

            let mut page = station.browser.identify(VOTER).await;
            questions += usize::from(was_told && page.contains(QUESTION));
            if !was_told && page.contains(QUESTION) {
                page = station.browser.post("/en/repeat", &format!("answer={}", field_value(&page, "answer"))).await;
            }
            assert_eq!(page.contains(GIVE), !was_told, "offline: {is_offline}, {changes} changes: {page}");
            assert_eq!(station.count_admissions().await, (1, 0), "offline: {is_offline}, {changes} changes");
            if !was_cut {
                assert!(page.contains(r#"data-answer="had-ballot""#), "{page}");
                break;
            }
        }
        assert!(questions > 0, "the power was also cut between the instruction and its confirmation");
    }
}

#[tokio::test]
async fn terminal_that_repeats_its_requests_prints_exactly_one_ballot_after_a_power_cut_at_any_step() {
    for is_offline in [false, true] {
        for changes in 0.. {
            let mut station = Station::open(is_offline).await;
            station.town.disk.cut_after(changes);
            let mut answer = station.identify(VOTER, Some("first visit")).await;
            if answer["ballot"] == true {
                station.report_ballot(&answer, true).await;
            }
            let was_cut = station.town.disk.is_cut();
            station.restart();

            let place = format!("offline: {is_offline}, {changes} changes");
            if answer["ballot"] == false {
                answer = station.identify(VOTER, Some("first visit")).await;
            }
            assert_eq!(answer["ballot"], true, "{place}: {answer}");
            assert_eq!(station.report_ballot(&answer, true).await, 204, "{place}");
            assert_eq!(station.identify(VOTER, Some("second visit")).await["answer"], "had-ballot", "{place}");
            assert_eq!(station.count_admissions().await, (1, 0), "{place}");
            if !was_cut {
                break;
            }
        }
    }
}

#[tokio::test]
async fn only_the_same_request_gets_the_instruction_again_after_a_restart() {
    for is_offline in [false, true] {
        let mut station = Station::open(is_offline).await;
        let first = station.identify(VOTER, Some("first visit")).await;
        station.restart();
        let repeated = station.identify(VOTER, Some("first visit")).await;
        assert_eq!((&repeated["ballot"], &repeated["id"]), (&json!(true), &first["id"]));
        assert_eq!(repeated["identification"], first["identification"]);

        // Each is sent twice, because repeating a question must not turn it into an instruction.
        for request_id in [Some("second visit"), Some("second visit"), None, None, Some("first visit")] {
            let answer = station.identify(VOTER, request_id).await;
            assert_eq!((&answer["answer"], &answer["ballot"]), (&json!("see-paper-list"), &json!(false)));
        }
        station.restart();
        assert!(matches!(ask(station.desk(), VOTER).await, DeskAnswer::MayHaveBallot { constituency: 1, .. }));
    }
}

#[tokio::test]
async fn voter_from_before_a_restart_is_still_asked_about_after_other_voters() {
    let mut station = Station::open(false).await;
    assert!(station.browser.identify(VOTER).await.contains(GIVE));
    station.restart();
    assert!(station.browser.identify(OTHER_VOTER).await.contains(GIVE));
    assert!(station.browser.identify(VOTER).await.contains(QUESTION));
}

#[tokio::test]
async fn desk_asks_although_the_earlier_answer_has_left_its_log_or_went_to_the_clerk() {
    let station = Station::open(false).await;
    assert!(station.browser.identify(VOTER).await.contains(GIVE));
    for _ in 0..10 {
        station.browser.identify("123").await;
    }
    assert!(station.browser.identify(VOTER).await.contains(QUESTION));
    assert_eq!(station.identify(VOTER, None).await["answer"], "see-paper-list");
}

#[tokio::test]
async fn ballot_that_was_not_handed_out_stays_due_and_an_old_report_does_not_revive_it() {
    let mut station = Station::open(false).await;
    let answer = station.identify(VOTER, None).await;
    station.restart();
    assert_eq!(station.report_ballot(&answer, false).await, 204);
    station.restart();
    assert!(station.browser.identify(VOTER).await.contains(GIVE));
    station.restart();
    assert_eq!(station.report_ballot(&answer, false).await, 409);
    assert!(station.browser.identify(VOTER).await.contains(QUESTION));
}
