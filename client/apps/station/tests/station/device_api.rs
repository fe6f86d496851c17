//! A terminal files all three kinds of record through the device API, and may repeat each request after a restart.

use super::restarts::{Station, VOTER};
use crate::prelude::*;
use serde_json::{Value, json};
use tamga_author::author::close_phase;
use tamga_author::paper_protocol::Field;
use tamga_ledger::kinds::Counters;
use tamga_ledger::receipt::Receipt;
use tamga_ledger::sign::Signer;
use tamga_test_support::http::Answer;

const DOCUMENT: &str = include_str!("../../src/pages/device/openapi.json");

fn counts() -> Value {
    json!({ "1": [1, 1, 0, 0, 1], "2": [0, 0, 1, 0, 0] })
}

fn protocol() -> Value {
    json!({ "lines": { "1": 4, "2": 4, "8": 4, "9": 1, "10": 2 }, "counts": counts() })
}

/// Checks that `value` has every field that the document requires of this schema, and no field that it omits.
fn assert_documented(value: &Value, schema: &str) {
    let schema = &serde_json::from_str::<Value>(DOCUMENT).unwrap()["components"]["schemas"][schema];
    let fields = value.as_object().unwrap();
    assert!(fields.keys().all(|name| schema["properties"].get(name).is_some()), "{value}");
    assert!(schema["required"].as_array().unwrap().iter().all(|name| fields.contains_key(name.as_str().unwrap())));
}

/// Returns the status and the code of a documented problem.
fn read_problem(answer: &Answer) -> (u16, String) {
    assert_documented(&answer.json(), "Problem");
    assert_eq!(answer.json()["code"], answer.problem());
    (answer.status, answer.problem())
}

impl Station {
    async fn get(&self, path: &str, schema: &str) -> Value {
        let value = self.send("GET", path, "").await.json();
        assert_documented(&value, schema);
        value
    }

    async fn admit_four(&self) {
        for number in [VOTER, "10000000000002", "10000000000003", "20000000000001"] {
            assert_eq!(self.identify(number, None).await["ballot"], true);
        }
        assert_eq!(self.post("ballot", &json!({ "handed_out": true })).await.status, 204);
    }

    /// Has the members sign the scanner's stored counts, and close the polls.
    async fn close(&self) {
        let members = World::members(1);
        let signers: Vec<&dyn Signer> = members.iter().map(|member| member as &dyn Signer).collect();
        self.desk().report_scanner_counts(&signers, self.desk().scanner_counts().unwrap()).await.unwrap();
        let counters = Counters { identified_local: 3, identified_remote: 1, ..Counters::default() };
        let counters = Counters { slips: 4, signatures: 4, printed_own: 3, printed_other: 1, scanned: 4, ..counters };
        assert_eq!(report(self.desk(), &close_phase(4, counters, None)).await, ReportOutcome::Recorded(vec![]));
    }

    /// Checks that the record is in the ledger, and that its receipt has that entry.
    async fn assert_recorded(&self, name: &str) {
        let progress = self.get(&format!("records/{name}"), "Progress").await;
        assert_eq!(progress["status"], "recorded", "{name}");
        let receipt = self.send("GET", progress["receipt"].as_str().unwrap(), "").await;
        assert_eq!(receipt.status, 200, "{name}");
        let leaf = usize::try_from(progress["entry"].as_u64().unwrap()).unwrap();
        let entry = self.town.world.lock().unwrap().leaves[leaf].entry.clone();
        assert_eq!(Receipt::from_bytes(&receipt.body).unwrap().entry, entry, "{name}");
    }
}

#[tokio::test]
async fn every_documented_request_is_served() {
    let station = Station::open(false).await;
    let document = station.send("GET", "openapi.json", "").await.json();
    for (path, operations) in document["paths"].as_object().unwrap() {
        for (method, operation) in operations.as_object().unwrap() {
            let answer = station.send(&method.to_uppercase(), &path[1..].replace("{record}", "scanner"), "{}").await;
            assert!(operation["responses"].get(answer.status.to_string()).is_some(), "{path}: {}", answer.status);
            if answer.status >= 400 {
                assert_ne!(read_problem(&answer).1, "no-such-route", "{path}");
            }
        }
    }
    station.get("state", "State").await;
    assert_documented(&station.get("form", "Form").await["lines"][0], "FormLine");
}

#[tokio::test]
async fn every_request_needs_the_token_and_no_origin() {
    let station = Station::open(false).await;
    let document: Value = serde_json::from_str(DOCUMENT).unwrap();
    for (path, operations) in document["paths"].as_object().unwrap() {
        let (method, operation) = operations.as_object().unwrap().iter().next().unwrap();
        let path = format!("/device/v1{}", path.replace("{record}", "scanner"));
        for (headers, status, code) in [
            (&[][..], 401, "missing-token"),
            (&[("Authorization", "Basic device")], 401, "missing-token"),
            (&[("Authorization", "Bearer old")], 403, "wrong-token"),
            (&[("Authorization", "Bearer device"), ("Origin", "http://elsewhere.example")], 403, "from-browser"),
        ] {
            let answer = station.browser.client.request(&method.to_uppercase(), &path, headers, b"").await;
            assert_eq!(read_problem(&answer), (status, code.to_owned()), "{path}");
            assert!(operation["responses"].get(status.to_string()).is_some(), "{path}");
            assert!(status != 401 || answer.header("www-authenticate").unwrap().starts_with("Bearer "), "{path}");
        }
    }
    for (method, path, body, status, code) in [
        ("POST", "identify", "{", 400, "malformed"),
        ("POST", "identify", "{}", 422, "malformed"),
        ("GET", "identify", "", 405, "wrong-method"),
        ("GET", "nothing", "", 404, "no-such-route"),
        ("POST", "ballot", r#"{"handed_out": true, "id": "1"}"#, 409, "outdated-answer"),
    ] {
        assert_eq!(read_problem(&station.send(method, path, body).await), (status, code.to_owned()), "{path}");
    }
}

#[tokio::test]
async fn offline_identification_gets_its_entry_and_receipt_once_it_is_delivered() {
    let station = Station::open(true).await;
    let answer = station.identify(VOTER, None).await;
    assert_documented(&answer, "Answer");
    let identification = &answer["identification"];
    assert_eq!((&identification["status"], identification.get("entry")), (&json!("pending"), None));
    let early = station.send("GET", identification["receipt"].as_str().unwrap(), "").await;
    assert_eq!((early.status, early.header("retry-after")), (503, Some("2")));
    station.desk().deliver().await.unwrap();
    station.assert_recorded(identification["record"].as_str().unwrap()).await;

    assert_eq!(station.identify("99999999999999", None).await.get("identification"), None);
    assert_eq!(station.send("GET", &format!("records/{}", "0".repeat(64)), "").await.status, 404);
}

#[tokio::test]
async fn counts_and_protocol_are_recorded_once_and_only_with_the_members_signatures() {
    let mut station = Station::open(false).await;
    station.admit_four().await;
    let scanner = json!({ "counts": counts() });
    assert_eq!(read_problem(&station.post("scanner", &scanner).await), (409, "before-closing-time".to_owned()));
    set_time(&station.town, EMBARGO_MS + 60_000);
    assert_eq!(station.post("scanner", &scanner).await.status, 204);
    assert_eq!(station.get("records/scanner", "Progress").await, json!({ "status": "unsigned" }));
    assert_eq!(read_problem(&station.post("protocol", &protocol()).await), (409, "not-closed".to_owned()));
    station.close().await;

    for _ in 0..2 {
        assert_eq!(station.post("protocol", &protocol()).await.status, 204);
        station.restart();
    }
    let desk = station.desk();
    desk.catch_up().await.unwrap();
    let members = World::members(1);
    let signers = members.each_ref().map(public_key);
    desk.draft_protocol(&signers, Vec::new()).unwrap();
    assert_eq!(desk.day().count.unwrap().record(), None, "a member must type the protocol too");
    let figures = desk.day().count.unwrap().device_figures().unwrap().clone();
    assert_eq!(figures[&Field { constituency: 2, place: 2 }], 1);
    assert!(desk.type_in(&desk.sheet(None, &[]).unwrap(), "chair", figures).unwrap());
    desk.draft_protocol(&signers, Vec::new()).unwrap();
    for member in &members {
        assert_eq!(station.get("records/protocol", "Progress").await, json!({ "status": "unsigned" }));
        desk.sign_protocol(&desk.day().count.unwrap().record().unwrap(), member).await.unwrap();
    }
    desk.deliver().await.unwrap();

    let size = state(&station.town).size();
    station.restart();
    for (name, mut body, code) in [("scanner", scanner, "counts-signed"), ("protocol", protocol(), "protocol-entered")]
    {
        assert_eq!(station.post(name, &body).await.status, 204, "{name}");
        body["counts"]["1"] = json!([2, 0, 0, 0, 1]);
        assert_eq!(read_problem(&station.post(name, &body).await), (409, code.to_owned()), "{name}");
        station.assert_recorded(name).await;
    }
    station.desk().deliver().await.unwrap();
    assert_eq!(state(&station.town).size(), size);

    station.desk().correct(1).unwrap();
    assert_eq!(station.post("protocol", &protocol()).await.status, 204);
    assert!(!station.desk().day().count.unwrap().has_begun(), "a late repeat is not taken for the correction");
}

#[tokio::test]
async fn protocol_that_does_not_fit_the_form_is_refused_and_not_saved() {
    let station = Station::open(false).await;
    station.admit_four().await;
    set_time(&station.town, CLOSES_MS);
    station.post("scanner", &json!({ "counts": counts() })).await;
    station.close().await;
    let changes: [fn(&mut Value); 7] = [
        |body| body["lines"]["77"] = json!(1),
        |body| body["lines"] = json!({}),
        |body| body["lines"]["9"] = json!(0),
        |body| body["counts"]["1"] = json!([1, 1]),
        |body| body["counts"]["2"][0] = json!(u32::MAX),
        |body| body["counts"]["0"] = json!([0, 0, 0, 0, 0]),
        |body| body["counts"] = json!({ "1": [1, 1, 0, 0, 1] }),
    ];
    for change in changes {
        let mut body = protocol();
        change(&mut body);
        assert_eq!(station.post("protocol", &body).await.status, 422, "{body}");
    }
    assert_eq!(station.send("GET", "records/protocol", "").await.status, 404);
}
