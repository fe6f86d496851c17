//! Several tabs and a device share one desk: what each says about a ballot applies to its own voter.

use super::{Browser, browse};
use crate::prelude::*;

const FIRST: &str = "10000000000001";
const SECOND: &str = "10000000000002";

async fn open_station() -> (Town, Browser, TempDir) {
    let town = Town::new().await;
    let desk = town.open_desk().await;
    let (browser, folder) = browse(desk).await;
    (town, browser, folder)
}

/// The hidden field that the page's forms submit.
fn answer_field(page: &str) -> String {
    format!("answer={}", field_value(page, "answer"))
}

/// Sends a request as the identification device, and returns the status and the body.
pub(crate) async fn device(browser: &Browser, path: &str, body: &str) -> (String, String) {
    let headers = [("Content-Type", "application/json"), ("Authorization", "Bearer device")];
    let answer = browser.client.request("POST", &format!("/device/v1/{path}"), &headers, body.as_bytes()).await;
    (answer.status.to_string(), answer.text().to_owned())
}

#[tokio::test]
async fn a_button_applies_to_the_voter_of_its_own_tab_and_only_once() {
    let _snapshot = snapshot!();
    let (_town, browser, _folder) = open_station().await;
    let first_tab = browser.identify(FIRST).await;
    let second_tab = browser.identify(SECOND).await;
    assert!(first_tab.contains("Answer 1 at ") && first_tab.contains("number ending in 001"), "{first_tab}");
    assert!(second_tab.contains("Answer 2 at ") && second_tab.contains("number ending in 002"), "{second_tab}");

    // Enter in the first tab does not confirm the second voter's ballot.
    browser.post("/en", &format!("number=&{}", answer_field(&first_tab))).await;
    assert!(browser.get("/en/day").await.contains("Ballots not yet handed out</td><td class=\"n\">1<"));
    browser.post("/en/kept", &answer_field(&first_tab)).await;
    assert!(browser.identify(FIRST).await.contains(r#"data-answer="still-due""#));
    assert!(browser.identify(SECOND).await.contains(r#"data-answer="had-ballot""#));

    // The first voter has the ballot now. Neither the old page nor one from before a restart makes it due again.
    for field in [&answer_field(&first_tab), "answer=0123456789abcdef"] {
        let page = browser.post("/en/kept", field).await;
        snapshot_element(&page, "role=alert");
    }
    assert!(browser.identify(FIRST).await.contains(r#"data-answer="had-ballot""#));
}

#[tokio::test]
async fn second_tab_asks_before_it_says_to_give_the_same_voter_a_ballot() {
    const GIVE: &str = "Give a ballot";
    let (_town, browser, _folder) = open_station().await;
    assert!(browser.identify(FIRST).await.contains(GIVE));
    let second_tab = browser.identify(FIRST).await;
    assert!(second_tab.contains("Answer 1 already said") && !second_tab.contains(GIVE), "{second_tab}");
    assert!(browser.post("/en/repeat", &answer_field(&second_tab)).await.contains(GIVE));

    let third_tab = browser.identify(FIRST).await;
    assert!(third_tab.contains("Answer 2 already said"), "{third_tab}");
    browser.post("/en", &format!("number=&{}", answer_field(&third_tab))).await;
    assert!(browser.identify(FIRST).await.contains(r#"data-answer="had-ballot""#));
}

#[tokio::test]
async fn a_tab_left_open_changes_nothing_after_the_closing() {
    let _snapshot = snapshot!();
    let (_town, browser, _folder) = open_station().await;
    let tab = browser.identify(FIRST).await;
    browser.post("/en", &format!("number=&{}", answer_field(&tab))).await;
    let figures = "printed_own=1&printed_other=0&spoiled=0&slips=1&signatures=1&scanned=1&scanner_failed=yes";
    let page = browser.post("/en/day", &format!("phase=7&early=yes&{figures}&signs0=yes&signs1=yes")).await;
    assert!(page.contains("Closing: recorded"), "{page}");
    snapshot_element(&browser.post("/en/kept", &answer_field(&tab)).await, "role=alert");
    assert!(browser.get("/en/day").await.contains("Ballots handed out</td><td class=\"n\">1<"));
}

#[tokio::test]
async fn a_device_reports_on_its_own_voter_although_the_clerk_typed_another() {
    for names_answer in [true, false] {
        let (_town, browser, _folder) = open_station().await;
        let (_, answer) = device(&browser, "identify", r#"{"personal_number":"10000000000001","method":"face"}"#).await;
        let id = answer.split(r#""id":""#).nth(1).unwrap().split('"').next().unwrap();
        let named = format!(r#"{{"handed_out":false,"id":"{id}"}}"#);
        browser.identify(SECOND).await;
        for _retry in 0..2 {
            let body = if names_answer { &named } else { r#"{"handed_out":false}"# };
            assert_eq!(device(&browser, "ballot", body).await.0, "204");
        }
        assert!(browser.identify(FIRST).await.contains(r#"data-answer="still-due""#));
        assert!(browser.identify(SECOND).await.contains(r#"data-answer="had-ballot""#));
        assert_eq!(device(&browser, "ballot", &named).await.0, "409");
    }
}
