//! Tests reading and following the log: pages, filters, resuming, and the limit on followers.

use super::readers::{TestSite, read};
use super::*;
use crate::prelude::*;
use http_body_util::BodyExt as _;
use serde_json::json;
use tamga_ledger::promise::Promise;
use tamga_node::proto::{FollowEntriesRequest, GetDocumentRequest};
use tamga_platform::clock::Clock as _;
use tonic::Code;

/// Starts a site whose polls are open, and at whose station 1 one voter has been identified.
async fn start_voting(folder: &Path) -> TestSite {
    let election = TestElection::new(3, 20, 1_000, SystemClock.now_ms());
    let alone = crate::initiative::setup(&election, folder).await.start().await.unwrap();
    let is_accepted = |promise: Promise| promise.judged.unwrap().verdict.is_accepted();
    let submit = async |record| is_accepted(alone.submit(record, PATIENCE).await.unwrap());
    election.open_polls(&alone.core, submit, async || sleep(Duration::from_secs(1)).await).await;
    let limits = Limits { cost_per_second: 100_000, ..Limits::default() };
    let site = TestSite::serve(election, alone, limits, None).await;
    identify(&site, 0).await;
    site
}

/// Publishes an identification at station 1, and returns its leaf once the lists have it.
async fn identify(site: &TestSite, voter: u32) -> u64 {
    let record = site.election.identification(1, 1, voter, SystemClock.now_ms());
    let judged = site.alone.submit(record, PATIENCE).await.unwrap().judged.unwrap();
    assert!(judged.verdict.is_accepted(), "{}", judged.verdict);
    site.publish().await;
    judged.leaf.get()
}

async fn get_page(site: &TestSite, query: &str) -> Value {
    let answer = read(site.open(1, &format!("/api/v1/entries?{query}"), &[]).await).await;
    assert_eq!(answer.status, 200, "{query}: {}", answer.text());
    answer.json()
}

async fn get_all(site: &TestSite, filter: &str) -> Vec<Value> {
    let mut items = Vec::new();
    let mut from = Value::from(0);
    loop {
        let page = get_page(site, &format!("{filter}from={from}")).await;
        items.extend(page["items"].as_array().unwrap().iter().cloned());
        from = page["next"].clone();
        if page["more"] == false {
            return items;
        }
    }
}

/// A stream of server-sent events.
struct Events(Body);

impl Events {
    async fn open(site: &TestSite, query: &str, headers: &[(&str, &str)]) -> Self {
        let response = site.open(1, &format!("/api/v1/entries?follow=true&{query}"), headers).await;
        assert_eq!(response.headers()[header::CONTENT_TYPE], "text/event-stream");
        Self(response.into_body())
    }

    /// Returns the id and the data of the next entry, or of the next `progress` event.
    async fn next(&mut self, is_progress: bool) -> (String, Value) {
        loop {
            let frame = timeout(PATIENCE, self.0.frame()).await.unwrap().unwrap().unwrap().into_data().unwrap();
            let text = std::str::from_utf8(&frame).unwrap();
            let field = |name: &str| text.lines().find_map(|line| line.strip_prefix(name));
            if let Some(data) = field("data: ").filter(|_| field("event: ").is_some() == is_progress) {
                return (field("id: ").unwrap().to_owned(), serde_json::from_str(data).unwrap());
            }
        }
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn log_pages_have_exactly_the_published_entries_that_pass_their_filter() {
    let folder = tempfile::tempdir().unwrap();
    let site = start_voting(folder.path()).await;
    let size = site.alone.core.status().published_size;
    let unpublished = site.election.identification(1, 1, 1, SystemClock.now_ms());
    site.alone.submit(unpublished, PATIENCE).await.unwrap().judged.unwrap();

    let all = get_all(&site, "limit=200&").await;
    assert!(all.iter().map(|entry| entry["leaf"].as_u64().unwrap()).eq(0..size));
    assert_eq!(get_page(&site, "limit=200").await["more"], true, "the rolls do not fit in one page");
    let last = read(site.open(1, &format!("/api/v1/entries/{}", size - 1), &[]).await).await.json();
    assert_eq!(all.last(), Some(&last));
    let select = |passes: &dyn Fn(&Value) -> bool| all.iter().filter(|one| passes(one)).cloned().collect::<Vec<_>>();
    for kind in ["identification", "station-phase"] {
        let expected = select(&|entry| entry["kind"]["name"] == kind);
        assert!(!expected.is_empty() && get_all(&site, &format!("kind={kind}&limit=3&")).await == expected, "{kind}");
    }
    let expected = select(&|entry| entry["scope"]["station"] == 1 && entry["kind"]["name"] != "identification");
    assert!(expected.len() > 1 && get_all(&site, "station=1&limit=1&").await == expected);
    let withheld = get_page(&site, "station=1&kind=identification").await;
    assert_eq!((&withheld["items"], &withheld["identifications_left_out"]), (&json!([]), &json!(true)));

    for filter in ["", "kind=seal&", "station=1&"] {
        let ahead = get_page(&site, &format!("{filter}from={}", u64::MAX)).await;
        assert_eq!((&ahead["items"], &ahead["next"], &ahead["more"]), (&json!([]), &json!(u64::MAX), &json!(false)));
    }
    for (query, status) in [("kind=vote", 400), ("follow=1", 400), ("limit=0", 400), ("station=0", 404)] {
        assert_eq!(site.open(1, &format!("/api/v1/entries?{query}"), &[]).await.status(), status, "{query}");
    }
    site.alone.core.shutdown().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn log_followers_resume_where_they_stopped_and_stalled_ones_delay_nobody() {
    let folder = tempfile::tempdir().unwrap();
    let site = start_voting(folder.path()).await;
    let mut stalled = Vec::new();
    let refusal = loop {
        let response = site.open(9, "/api/v1/entries?follow=true", &[]).await;
        if response.status() != StatusCode::OK {
            break read(response).await;
        }
        stalled.push(response.into_body());
        stalled.last_mut().unwrap().frame().await.unwrap().unwrap();
        assert!(stalled.len() < 100, "one address takes too many places");
    };
    assert_eq!(refusal.problem(), "too-many-streams");
    let request = |from| FollowEntriesRequest { from, kind: "identification".to_owned(), station: 0 };
    let refusal = ReadingClient::new(site.client(9)).follow_entries(request(0)).await.unwrap_err();
    assert_eq!(refusal.code(), Code::Unavailable);

    let mut events = Events::open(&site, "kind=identification", &[]).await;
    let (id, first) = events.next(false).await;
    let first = first["leaf"].as_u64().unwrap();
    let mut resumed = Events::open(&site, "kind=identification&from=0", &[("last-event-id", &id)]).await;
    // This reader comes from a node that has already published the next entry.
    let beyond = site.alone.core.status().published_size + 1;
    let mut ahead = Events::open(&site, &format!("from={beyond}"), &[]).await;
    assert_eq!(ahead.next(true).await.1["next"], beyond);
    let mut station = Events::open(&site, &format!("station=1&from={first}"), &[]).await;
    assert_eq!(station.next(true).await.1["identifications_left_out"], true);
    let mut grpc = ReadingClient::new(site.client(1));
    let mut replies = grpc.follow_entries(request(first + 1)).await.unwrap().into_inner();
    assert_eq!(replies.message().await.unwrap().unwrap().entries, []);

    let new = [identify(&site, 1).await, identify(&site, 2).await];
    for leaf in new {
        assert_eq!(events.next(false).await.1["leaf"], leaf);
        assert_eq!(resumed.next(false).await.1["leaf"], leaf);
    }
    assert_eq!(ahead.next(false).await.1["leaf"], beyond);
    let mut entries = Vec::new();
    while entries.len() < 2 {
        entries.extend(replies.message().await.unwrap().unwrap().entries);
    }
    assert_eq!(entries.iter().map(|entry| entry.leaf).collect::<Vec<_>>(), new);
    let last = read(site.open(1, &format!("/api/v1/entries/{}", new[1]), &[]).await).await.json();
    assert_eq!(serde_json::from_str::<Value>(&entries[1].json).unwrap(), last);
    let endless = GetDocumentRequest { address: "/api/v1/entries?follow=true".to_owned() };
    assert_eq!(grpc.get_document(endless).await.unwrap_err().code(), Code::InvalidArgument);

    drop(stalled);
    assert_eq!(site.open(9, "/api/v1/entries?follow=true", &[]).await.status(), StatusCode::OK);
    site.alone.core.shutdown().await;
}
