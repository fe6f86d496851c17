//! The pages of typists and coordinators, as a browser without scripts would use them.

use super::*;
use crate::ledger::LedgerView;
use crate::{Progress, Server, router};
use axum::body::Body;
use axum::http::{Request, StatusCode, header};
use http_body_util::BodyExt as _;
use tower::ServiceExt as _;

/// A response: its status, and its body or the address to which it redirects.
struct Answer {
    status: StatusCode,
    text: String,
}

impl TestInbox {
    async fn request(&self, person: u32, path: &str, form: Option<&str>, origin: &str) -> Answer {
        let request = Request::builder()
            .method(if form.is_some() { "POST" } else { "GET" })
            .uri(path)
            .header(header::HOST, "inbox.example")
            .header(header::ORIGIN, origin)
            .header(header::COOKIE, format!("tamga-inbox-0={}", self.token(person)))
            .header(header::CONTENT_TYPE, "application/x-www-form-urlencoded")
            .body(Body::from(form.unwrap_or_default().to_owned()));
        let (head, body) = router(&self.inbox, None).oneshot(request.unwrap()).await.unwrap().into_parts();
        let body = body.collect().await.unwrap().to_bytes();
        let text = head.headers.get(header::LOCATION).map_or(&body[..], |location| location.as_bytes());
        Answer { status: head.status, text: String::from_utf8_lossy(text).into_owned() }
    }

    pub(super) async fn get(&self, person: u32, path: &str) -> String {
        self.request(person, path, None, URL).await.text
    }

    pub(super) async fn post(&self, person: u32, path: &str, form: &str) -> String {
        self.request(person, path, Some(form), URL).await.text
    }
}

fn entry_form(station: u32, figures: &[u32]) -> String {
    let figures: String = figures.iter().enumerate().map(|(index, figure)| format!("&f{index}={figure}")).collect();
    format!("revision=0&station={station}&private=yes{figures}")
}

#[tokio::test]
async fn each_role_opens_only_its_own_pages_and_a_revoked_link_opens_none() {
    let test = TestInbox::new(&presidential_files());
    let copy = test.send(101, protocol(5, 3));
    let image = format!("/images/{}", test.inbox.copy(copy).unwrap().images[0]);
    test.inbox.revoke(TYPISTS[2]).unwrap();
    let shared = ["/en/type/1", "/en/mask/1", &image].map(|path| (path, StatusCode::OK));
    let private =
        ["/en", "/ru/calls", "/ky/copies", "/en/copies/1", "/en/people", "/en/help", "/en/alerts", "/en/records"];
    for (path, for_typist) in shared.into_iter().chain(private.map(|path| (path, StatusCode::SEE_OTHER))) {
        let expected = [
            (COORDINATOR, StatusCode::OK),
            (TYPISTS[0], for_typist),
            (VOLUNTEER, StatusCode::FORBIDDEN),
            (TYPISTS[2], StatusCode::FORBIDDEN),
        ];
        for (person, status) in expected {
            assert_eq!(test.request(person, path, None, URL).await.status, status, "{path} for {person}");
        }
    }
    test.post(TYPISTS[0], "/en/people", "revoke=2").await;
    test.request(COORDINATOR, "/en/people", Some("revoke=2"), "https://other.example").await;
    assert!(test.inbox.find_link(test.token(VOLUNTEER)).is_ok());
    test.post(COORDINATOR, "/en/people", "revoke=2").await;
    assert!(test.inbox.find_link(test.token(VOLUNTEER)).is_err());
    let sign_in = |person| format!("token=%23{}", test.token(person));
    assert_eq!(test.post(VOLUNTEER, "/s", &sign_in(TYPISTS[0])).await, "/en");
    assert!(test.post(VOLUNTEER, "/s", &sign_in(TYPISTS[2])).await.contains("not valid"));
    assert_eq!(test.request(TYPISTS[0], "/en/type/1", None, URL).await.status, StatusCode::FORBIDDEN, "a used link");
    let large = test.request(TYPISTS[1], "/en/type/1", Some(&"f".repeat(100_000)), URL).await;
    assert_eq!(large.status, StatusCode::PAYLOAD_TOO_LARGE);
}

#[tokio::test]
async fn second_entry_is_blind_and_the_third_person_types_only_what_differs() {
    let test = TestInbox::new(&presidential_files());
    test.send(101, protocol(876, 543));
    let image = test.inbox.copy(1).unwrap().images[0].to_string();
    assert_eq!(test.get(TYPISTS[0], "/en/type").await, "/en/type/1");
    let page = test.get(TYPISTS[0], "/en/type/1").await.replace(&image, "");
    assert!(page.contains("1. Asanov") && !page.contains("876") && !page.contains("101"), "{page}");
    assert!(!test.get(COORDINATOR, "/en/copies/1").await.replace(&image, "").contains("876"));

    let mut figures = protocol(876, 543);
    figures[3] = 867;
    let form = entry_form(101, &figures);
    let unchecked = test.post(TYPISTS[0], "/en/type/1", &form.replace("&private=yes", "")).await;
    assert!(unchecked.contains("private-error") && unchecked.contains("as-written-error"), "{unchecked}");
    for _ in 0..2 {
        assert_eq!(test.post(TYPISTS[0], "/en/type/1", &format!("{form}&as-written=yes")).await, "/en/type");
    }
    assert!(test.get(TYPISTS[0], "/en/type").await.contains("id=\"idle\""));
    assert_eq!(test.request(TYPISTS[1], "/en/type/1", Some(&form), URL).await.status, StatusCode::CONFLICT);
    let page = test.get(TYPISTS[1], "/en/type/1").await;
    assert!(page.contains("876, 867") && page.contains("id=\"f3\"") && !page.contains("id=\"f4\""), "{page}");
    assert_eq!(test.post(TYPISTS[1], "/en/type/1", "revision=1&f3=876").await, "/en/type");
    let overview = test.get(COORDINATOR, "/en").await;
    assert!(overview.contains("data-confirmed=\"1\"") && overview.contains(">876<") && !overview.contains('±'));
}

#[tokio::test]
async fn copy_above_the_ceiling_is_questioned_left_out_and_called_about_until_a_partner_has_it() {
    let test = TestInbox::new(&presidential_files());
    test.send_and_confirm(102, protocol(500, 400));
    let copy = test.send(101, protocol(3_004, 1_000));
    let form = entry_form(101, &protocol(3_004, 1_000));
    let asked = test.post(TYPISTS[0], "/en/type/2", &form).await;
    assert!(asked.contains("more ballots (4005) than the station can have voters (3000)"), "{asked}");
    test.post(TYPISTS[0], "/en/type/2", &format!("{form}&as-written=yes")).await;
    let progress = test.inbox.progress().unwrap();
    assert_eq!((progress.above_ceiling, &progress.totals[0].votes), (vec![copy], &vec![500, 400, 0, 1]));
    for path in ["/en/calls", "/en/copies"] {
        assert!(test.post(COORDINATOR, path, "status=above-ceiling").await.contains("data-rows=\"1\""), "{path}");
    }

    // The site now counts station 101 and a partner's station 103, but not station 102, where a partner disagrees.
    let mut view = LedgerView::default();
    view.counts = [(101, vec![3_004, 1_000, 0, 1]), (103, vec![10, 20, 0, 0])].into();
    view.disputed = [102].into();
    let progress = test.inbox.read(|state| Progress::new(state, test.inbox.election(), &view)).unwrap();
    assert_eq!((progress.above_ceiling, &progress.totals[0].votes), (vec![], &vec![3_014, 1_020, 0, 1]));
}

#[tokio::test]
async fn typist_moves_a_copy_after_a_question_and_an_unreadable_one_brings_up_the_volunteers_number() {
    let test = TestInbox::new(&presidential_files());
    test.send(101, protocol(5, 3));
    assert!(!test.get(COORDINATOR, "/en/calls").await.contains("Aigul"));
    assert!(test.post(TYPISTS[0], "/en/type/1", "revision=0&station=110").await.contains("no station 110"));
    assert!(test.post(TYPISTS[0], "/en/type/1", "revision=0&station=102").await.contains("id=\"move\""));
    test.post(TYPISTS[0], "/en/type/1", "revision=0&station=103&move=Station+102").await;
    assert_eq!(test.inbox.copy(1).unwrap().station, 101);
    test.post(TYPISTS[0], "/en/type/1", "revision=0&station=102&move=Station+102").await;
    assert_eq!(test.inbox.copy(1).unwrap().station, 102);
    test.post(TYPISTS[1], "/en/type/1", "revision=1&step=unreadable").await;
    let calls = test.get(COORDINATOR, "/en/calls").await;
    assert!(calls.contains("unreadable") && calls.matches("tel:+996555123456").count() == 2, "{calls}");
    test.post(COORDINATOR, "/en/copies/1", "revision=2&step=reopen").await;
    assert_eq!(test.status(1), CopyStatus::Typing);
}

#[tokio::test]
async fn coordinator_gets_a_working_link_with_a_qr_code_and_names_stay_text() {
    let test = TestInbox::new(&presidential_files());
    assert!(test.post(COORDINATOR, "/en/people", "role=volunteer&stations=999").await.contains("stations-error"));
    let cards = test.post(COORDINATOR, "/en/people", "role=volunteer&name=%3Cb%3EN&stations=102,103").await;
    let token = &cards.split_once("https://inbox.example/v/#").unwrap().1[..32];
    assert_eq!(test.inbox.find_link(token).unwrap().stations, [102, 103]);
    let list = test.get(COORDINATOR, "/en/people").await;
    assert!(cards.contains("<svg") && list.contains("&lt;b&gt;N") && !list.contains(token));
}

#[tokio::test]
async fn links_never_travel_in_the_clear_outside_this_machine() {
    let test = TestInbox::new(&presidential_files());
    assert!(Server::bind(([0, 0, 0, 0], 0).into(), None).await.is_err());
    for url in ["http://inbox.example", "https://", "inbox.example", "https://inbox.example/path"] {
        assert!(test.inbox.set_url(url).is_err(), "{url}");
    }
    for url in ["http://127.0.0.1:8443/", "http://[::1]:80", "https://inbox.example:8443"] {
        assert!(test.inbox.set_url(url).is_ok(), "{url}");
    }
}

#[tokio::test]
async fn reloading_new_links_shows_the_same_link_and_makes_no_other() {
    let test = TestInbox::new(&presidential_files());
    let find_token = |page: String| page.split_once("/v/#").unwrap().1[..32].to_owned();
    let people = test.get(COORDINATOR, "/en/people").await;
    assert_eq!(people.matches("name=\"form-id\"").count(), 3, "{people}");
    for action in ["step=invite&role=volunteer&name=Aigul", "renew=2"] {
        let post = async |id: u32| test.post(COORDINATOR, "/en/people", &format!("form-id={id}&{action}")).await;
        let first = find_token(post(1).await);
        assert_eq!(find_token(post(1).await), first, "{action}");
        assert!(test.inbox.find_link(&first).is_ok(), "{action}");
        assert_ne!(find_token(post(2).await), first, "{action}");
    }
}

#[tokio::test]
async fn a_copy_is_listed_as_filed_only_while_the_ledger_counts_it() {
    let test = TestInbox::new(&presidential_files());
    let copy = test.send_and_confirm(101, protocol(5, 3));
    let unit = tamga_ledger::record::UnitId { station: 101, unit: 1 };
    for (counted, label) in [(Some(copy), "Filed on a"), (None, "Withdrawn from the"), (Some(copy), "Filed on a")] {
        test.inbox.mark_filed("ledger", &[(copy, "record".to_owned())]).unwrap();
        test.inbox.mark_withdrawn("ledger", &[(unit, counted)]).unwrap();
        let page = test.get(COORDINATOR, "/en/copies").await;
        assert!(page.contains(&format!("{label} ledger")), "{page}");
    }
}
