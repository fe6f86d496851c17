//! Tests of the phones' API and of masking, through the routes and on a simulated disk.

#![allow(clippy::unwrap_used, reason = "a test")]

use super::upload::{PAGE_BYTES_MAX, UPLOADS_PER_LINK, UploadLimits};
use super::{Forms, staff_routes};
use crate::tests::{NIGHT_MS, build_jpeg};
use crate::{IMAGES_MAX, Inbox, Invitation, Invitee, Platform, Role, router};
use axum::body::{Body, to_bytes};
use axum::http::{Request, StatusCode};
use axum::{Extension, Router};
use serde_json::{Value, json};
use std::path::Path;
use std::sync::Arc;
use tamga_author::election::shipped_election;
use tamga_platform::blocking::Inline;
use tamga_platform::clock::ManualClock;
use tamga_platform::entropy::{SeededEntropy, random_bytes};
use tamga_platform::sim_disk::SimDisk;
use tamga_words::Language;
use tower::ServiceExt as _;

const FOLDER: &str = "/inbox";
const LOCATION: &[u8] = b"\xff\xe1\0\x0cExif\0\0GPS!";

struct Fixture {
    disk: SimDisk,
    inbox: Inbox,
    routes: Router,
    volunteer: Invitation,
    station: u32,
    election: String,
}

impl Fixture {
    fn new() -> Self {
        let disk = SimDisk::new(1);
        let platform = Platform {
            disk: Arc::new(disk.clone()),
            blocking: Arc::new(Inline),
            clock: Arc::new(ManualClock::at(NIGHT_MS)),
            ..Platform::system()
        };
        let files = shipped_election("example-small-v6").unwrap().files.iter();
        let files = files.map(|(name, bytes)| ((*name).to_owned(), *bytes)).collect();
        let inbox = Inbox::create(platform, Path::new(FOLDER), &files, "https://inbox.example").unwrap();
        let volunteer = inbox.invite(&[Invitee::new(Role::Volunteer)], None).unwrap().remove(0);
        let station = *inbox.election().definition().stations().keys().next().unwrap();
        let election = Forms::new(inbox.election()).election;
        Self { disk, routes: router(&inbox, None), inbox, volunteer, station, election }
    }

    /// Builds the JSON of a copy. `changes` replaces some of its fields.
    fn build_copy(&self, changes: &Value, images: &[Value]) -> Vec<u8> {
        let mut copy = json!({
            "id": "one", "election": self.election, "station": self.station, "unit": 1,
            "figures": vec![7; self.inbox.election().count_figures(self.station)], "images": images,
        });
        copy.as_object_mut().unwrap().extend(changes.as_object().unwrap().clone());
        copy.to_string().into_bytes()
    }

    /// Sends the photographs and then the copy, as a phone does. Returns the first failure, or the copy's answer.
    async fn send(&self, changes: &Value, pages: &[&[u8]]) -> (StatusCode, Value) {
        let mut images = Vec::new();
        for page in pages {
            let (status, mut answer) = self.call("POST", "pages", &self.volunteer.token, page.to_vec()).await;
            if status != StatusCode::OK {
                return (status, answer);
            }
            images.push(answer["image"].take());
        }
        self.call("POST", "copies", &self.volunteer.token, self.build_copy(changes, &images)).await
    }

    async fn call(&self, method: &str, route: &str, token: &str, body: Vec<u8>) -> (StatusCode, Value) {
        let request = Request::builder().method(method).uri(format!("/v/api/{route}"));
        let request = request.header("authorization", format!("Bearer {token}")).body(Body::from(body)).unwrap();
        let (head, body) = self.routes.clone().oneshot(request).await.unwrap().into_parts();
        (head.status, serde_json::from_slice(&to_bytes(body, usize::MAX).await.unwrap()).unwrap())
    }

    /// Counts the stored and the temporary images.
    fn count_files(&self) -> usize {
        ["images", "incoming"].iter().map(|name| self.disk.files_below(&Path::new(FOLDER).join(name)).len()).sum()
    }
}

#[tokio::test]
async fn delivered_copy_survives_a_power_cut_at_any_moment_and_has_no_metadata() {
    let pages = [build_jpeg(LOCATION, b"first"), build_jpeg(LOCATION, b"second")];
    for changes in 0.. {
        let fixture = Fixture::new();
        fixture.disk.cut_after(changes);
        let status = fixture.send(&json!({}), &[&pages[0], &pages[1]]).await.0;
        if status != StatusCode::OK {
            assert_eq!(status, StatusCode::SERVICE_UNAVAILABLE, "the phone must try again");
            continue;
        }
        fixture.disk.crash(tamga_platform::sim_disk::Loss::Everything);
        let inbox = Inbox::open(fixture.inbox.platform().clone(), Path::new(FOLDER)).unwrap();
        let images = inbox.copy(1).unwrap().images;
        let images: Vec<_> = images.iter().map(|image| inbox.read_image(image).unwrap()).collect();
        assert_eq!(images, [build_jpeg(b"", b"first"), build_jpeg(b"", b"second")]);
        assert!(changes > 0);
        return;
    }
}

#[tokio::test]
async fn inbox_restored_without_its_empty_folders_accepts_uploads() {
    let original = Fixture::new();
    let disk = SimDisk::new(2);
    let platform = Platform { disk: Arc::new(disk.clone()), ..original.inbox.platform().clone() };
    for file in original.disk.files_below(Path::new(FOLDER)) {
        platform.disk.create_dir_all(file.parent().unwrap()).unwrap();
        platform.disk.replace(&file, &original.inbox.disk().read(&file, 1 << 20).unwrap()).unwrap();
    }
    let inbox = Inbox::open(platform, Path::new(FOLDER)).unwrap();
    inbox.remove_unfinished_uploads().unwrap();
    let restored = Fixture { disk, routes: router(&inbox, None), inbox, ..original };
    assert_eq!(restored.send(&json!({}), &[&build_jpeg(b"", b"a")]).await.0, StatusCode::OK);
    assert_eq!(restored.count_files(), 1);
}

#[tokio::test]
async fn repeated_upload_is_confirmed_and_stores_nothing_more() {
    let fixture = Fixture::new();
    for _ in 0..2 {
        let answer = fixture.send(&json!({}), &[&build_jpeg(b"", b"a")]).await;
        assert_eq!(answer, (StatusCode::OK, json!({ "delivered": "one" })));
    }
    assert_eq!(fixture.inbox.copies().unwrap().len(), 1);
    assert_eq!(fixture.count_files(), 1);
}

#[tokio::test]
async fn invalid_photographs_are_refused_for_good_and_leave_no_file() {
    let fixture = Fixture::new();
    let good = build_jpeg(b"", b"a");
    let large = build_jpeg(b"", &vec![1; PAGE_BYTES_MAX]);
    let pages: [&[u8]; 5] = [b"", b"<svg/>", b"%PDF-1.7", &good[..good.len() - 1], &large];
    for (number, page) in pages.into_iter().enumerate() {
        assert_eq!(fixture.send(&json!({}), &[page]).await.0, StatusCode::UNPROCESSABLE_ENTITY, "page {number}");
    }
    assert_eq!(fixture.count_files(), 0);
}

#[tokio::test]
async fn invalid_copies_are_refused_for_good() {
    let fixture = Fixture::new();
    let good = build_jpeg(b"", b"a");
    let many: Vec<_> = (0..=IMAGES_MAX as u8).map(|pixel| build_jpeg(b"", &[pixel])).collect();
    let sets: [&[&[u8]]; 3] = [&[], &[&good, &good], &many.iter().map(Vec::as_slice).collect::<Vec<_>>()];
    for pages in sets {
        assert_eq!(fixture.send(&json!({}), pages).await.0, StatusCode::UNPROCESSABLE_ENTITY, "{}", pages.len());
    }
    for changes in [
        json!({ "id": "" }),
        json!({ "election": "1" }),
        json!({ "station": 0 }),
        json!({ "unit": 99 }),
        json!({ "figures": [1] }),
        json!({ "remark": " ".repeat(1 << 20) }),
    ] {
        assert_eq!(fixture.send(&changes, &[&good]).await.0, StatusCode::UNPROCESSABLE_ENTITY, "{changes}");
    }
    assert!(fixture.inbox.copies().unwrap().is_empty());
}

#[tokio::test]
async fn truncated_uploads_are_refused_and_mutated_ones_never_panic() {
    let fixture = Fixture::new();
    let page = build_jpeg(LOCATION, b"a");
    let copy = fixture.build_copy(&json!({}), &[json!(fixture.inbox.store_image(&page).unwrap())]);
    let entropy = SeededEntropy::new(1);
    for (route, body) in [("copies", copy), ("pages", page)] {
        for at in 0..body.len() {
            let token = fixture.inbox.invite(&[Invitee::new(Role::Volunteer)], None).unwrap().remove(0).token;
            let truncated = fixture.call("POST", route, &token, body[..at].to_vec()).await.0;
            assert_eq!(truncated, StatusCode::UNPROCESSABLE_ENTITY, "{route}, {at} bytes");
            let mut mutated = body.clone();
            mutated[at] ^= random_bytes::<1>(&entropy)[0];
            // A changed digest names a photograph that the phone must send again.
            let expected = [StatusCode::OK, StatusCode::UNPROCESSABLE_ENTITY, StatusCode::SERVICE_UNAVAILABLE];
            assert!(expected.contains(&fixture.call("POST", route, &token, mutated).await.0));
        }
    }
}

#[tokio::test]
async fn only_a_volunteers_valid_link_is_served() {
    let fixture = Fixture::new();
    let typist = fixture.inbox.invite(&[Invitee::new(Role::Typist)], None).unwrap().remove(0);
    let token = &fixture.volunteer.token;
    assert_eq!(fixture.volunteer.link, format!("https://inbox.example/v/#{token}"));
    assert_eq!(fixture.call("GET", "link", token, Vec::new()).await.0, StatusCode::OK);
    fixture.inbox.revoke(fixture.volunteer.person).unwrap();
    for token in [token, &typist.token, ""] {
        for (method, route) in [
            ("GET", "link"),
            ("GET", "forms"),
            ("POST", "copies"),
            ("POST", "pages"),
            ("POST", "signals"),
            ("POST", "forget"),
        ] {
            let body = build_jpeg(b"", b"a");
            assert_eq!(fixture.call(method, route, token, body).await.0, StatusCode::UNAUTHORIZED);
        }
    }
    assert_eq!(fixture.count_files(), 0);
}

#[test]
fn link_with_too_many_open_uploads_waits_without_blocking_others() {
    let limits = UploadLimits::default();
    let mut open: Vec<_> = (0..=UPLOADS_PER_LINK).filter_map(|_| limits.admit(1).ok()).collect();
    assert_eq!(open.len(), UPLOADS_PER_LINK);
    assert!(limits.admit(2).is_ok());
    open.pop();
    assert!(limits.admit(1).is_ok());
}

#[tokio::test]
async fn volunteer_is_asked_for_a_new_photograph_until_one_arrives() {
    let fixture = Fixture::new();
    let typist = fixture.inbox.invite(&[Invitee::new(Role::Typist)], None).unwrap().remove(0);
    let read_link = || fixture.call("GET", "link", &fixture.volunteer.token, Vec::new());
    fixture.send(&json!({}), &[&build_jpeg(b"", b"blurred")]).await;
    let copy = fixture.inbox.copy(1).unwrap();
    fixture.inbox.set_aside(typist.person, &copy, crate::SetAsideReason::Unreadable).unwrap();
    assert_eq!(read_link().await.1["resend"], json!([fixture.station]));
    fixture.send(&json!({ "id": "two", "figures": [] }), &[&build_jpeg(b"", b"sharp")]).await;
    assert_eq!(read_link().await.1["resend"], json!([]));
}

#[test]
fn derived_checks_give_the_same_messages_as_a_station() {
    let Fixture { inbox, station, .. } = Fixture::new();
    let election = inbox.election();
    let forms: Value = serde_json::from_slice(&Forms::new(election).json).unwrap();
    let entropy = SeededEntropy::new(2);
    let mut broken = 0;
    for _ in 0..100 {
        let draw = |_| u32::from(random_bytes::<1>(&entropy)[0] % 4);
        let figures: Vec<u32> = (0..election.count_figures(station)).map(draw).collect();
        let (lines, votes) = figures.split_at(election.form().lines.len());
        let (candidates, others) = votes.split_at(votes.len() - 2);
        let values = [lines, &[candidates.iter().sum()], others].concat();
        let describe = |check: &Value| {
            let [first, second] = ["left", "right"].map(|side| {
                let weights = check[side].as_array().unwrap().iter().map(|weight| weight.as_u64().unwrap());
                weights.zip(&values).map(|(weight, value)| weight * u64::from(*value)).sum::<u64>()
            });
            let holds = [first == second, first >= second, first <= second];
            let text = check["text"]["ky"].as_str().unwrap().replace("{first}", &first.to_string());
            (!holds[check["comparator"].as_u64().unwrap() as usize])
                .then(|| text.replace("{second}", &second.to_string()))
        };
        let derived: Vec<String> = forms["checks"].as_array().unwrap().iter().filter_map(describe).collect();
        let remarks = election.remarks(station, &figures);
        assert_eq!(derived, remarks.iter().map(|remark| remark.text(Language::Ky)).collect::<Vec<_>>());
        broken += derived.len();
    }
    assert!(broken > 0);
}

#[tokio::test]
async fn typist_replaces_an_image_only_if_it_is_current_and_not_cleared() {
    let fixture = Fixture::new();
    let inbox = &fixture.inbox;
    fixture.send(&json!({}), &[&build_jpeg(b"", b"face")]).await;
    let typist = inbox.find_link(&inbox.invite(&[Invitee::new(Role::Typist)], None).unwrap()[0].token).unwrap();
    let routes = staff_routes().layer(Extension(typist.clone())).with_state(inbox.clone());
    let mask = async |image, body: Vec<u8>| {
        let request = Request::post(format!("/en/mask/1/{image}")).body(Body::from(body)).unwrap();
        routes.clone().oneshot(request).await.unwrap().status().is_success()
    };
    let original = inbox.copy(1).unwrap().images[0];
    assert!(!mask(original, b"text".to_vec()).await);
    assert!(mask(original, build_jpeg(LOCATION, b"black")).await);
    assert!(!mask(original, build_jpeg(b"", b"another typist's boxes")).await);
    let copy = inbox.copy(1).unwrap();
    assert_eq!(inbox.read_image(&copy.images[0]).unwrap(), build_jpeg(b"", b"black"));
    inbox.type_copy(typist.id, &copy, copy.first_entry().unwrap().to_vec()).unwrap();
    assert_eq!(inbox.freeze(&[1]).unwrap()[0].images, copy.images);
    [typist.id, typist.id + 1].into_iter().for_each(|by| inbox.check_images(by, &copy).unwrap());
    assert!(!mask(copy.images[0], build_jpeg(b"", b"late")).await);
}

#[tokio::test]
async fn copy_arrives_page_by_page_and_the_phone_learns_when_it_may_drop_it() {
    let fixture = Fixture::new();
    let call = |method, route, body| fixture.call(method, route, &fixture.volunteer.token, body);
    let lost = fixture.build_copy(&json!({ "images": ["0".repeat(64)] }), &[]);
    assert_eq!(call("POST", "copies", lost).await.0, StatusCode::SERVICE_UNAVAILABLE);
    assert_eq!(call("POST", "pages", b"text".to_vec()).await.0, StatusCode::UNPROCESSABLE_ENTITY);
    let image = call("POST", "pages", build_jpeg(LOCATION, b"a")).await.1["image"].take();
    for head in [json!({ "images": [image] }), json!({ "id": "trial", "images": [image], "age_ms": u64::MAX })] {
        assert_eq!(fixture.send(&head, &[]).await.0, StatusCode::OK);
    }
    assert_eq!(call("GET", "link", Vec::new()).await.1["copies"], json!({ "one": "stored", "trial": "rehearsal" }));
    fixture.inbox.mark_secured(&[1]).unwrap();
    assert_eq!(call("GET", "link", Vec::new()).await.1["copies"]["one"], "secured");
    assert_eq!(call("POST", "forget", Vec::new()).await.0, StatusCode::OK);
    assert_eq!(call("GET", "link", Vec::new()).await.0, StatusCode::UNAUTHORIZED);
}
