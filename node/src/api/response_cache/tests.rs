//! Tests that a cached response is always the one that would be rendered, and that the cache is bounded.

use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;
use tamga_words::Language;

use axum::Router;
use futures::future::join_all;
use http::Method;
use http::response::Parts;
use tamga_ledger::documents::Document;
use tamga_ledger::ids::{Digest, Maybe, RecordId};
use tamga_ledger::kinds::{ActEffect, Countersign, CountersignFinding, Issuer, LegalAct, Phase};
use tamga_ledger::record::Scope;
use tamga_ledger::tree::LeafIndex;
use tamga_platform::blocking::ThreadPool;
use tamga_platform::clock::{Clock, SystemClock};
use tamga_platform::disk::OsDisk;
use tamga_platform::entropy::OsEntropy;
use tamga_site::ShownState;
use tamga_site::download::gunzip;
use tamga_test_election::planned::legal_act;
use tamga_test_election::unit;
use tempfile::TempDir;
use tower::ServiceExt as _;

use super::*;
use crate::api::fast_path::FastPath;
use crate::api::page_inputs::PageJob;
use crate::api::site::parse_station_request;
use crate::api::station_pages::KeptContent;
use crate::config::Limits;
use crate::server::{Caller, Stopper};
use crate::testing::{Alone, AloneSetup, TestElection, alone_deps, record_key};

const PATIENCE: Duration = Duration::from_secs(30);
const GZIP: (&str, &str) = ("accept-encoding", "gzip");

/// The system's clock, set back by a number of milliseconds.
#[derive(Debug, Default)]
struct SlowClock(AtomicU64);

impl Clock for SlowClock {
    fn now_ms(&self) -> u64 {
        SystemClock.now_ms() - self.0.load(Ordering::Relaxed)
    }
}

/// A node whose site has no background task, so that a test can change one input of the pages at a time.
struct TestSite {
    election: TestElection,
    alone: Alone,
    clock: Arc<SlowClock>,
    site: Arc<Site>,
    router: Router,
    fast_path: FastPath,
    folder: TempDir,
}

impl TestSite {
    async fn start(limits: Limits) -> Self {
        let served = Self::start_empty(limits).await;
        served.publish(served.election.preparation()).await;
        served.index();
        served
    }

    async fn start_voting() -> Self {
        let served = Self::start_empty(Limits::default()).await;
        let submit =
            async |record| served.alone.submit(record, PATIENCE).await.unwrap().judged.unwrap().verdict.is_accepted();
        let pause = async || tokio::time::sleep(Duration::from_secs(1)).await;
        served.election.open_polls(&served.alone.core, submit, pause).await;
        served
    }

    async fn start_empty(limits: Limits) -> Self {
        let folder = tempfile::tempdir().unwrap();
        let clock = Arc::<SlowClock>::default();
        let election = TestElection::new(3, 2, 10, clock.now_ms());
        let deps = alone_deps(Arc::new(OsDisk), clock.clone(), Arc::new(OsEntropy), Arc::new(ThreadPool));
        let mut setup = AloneSetup::new(&election, folder.path(), deps);
        setup.tuning.ledger_reserve_bytes = 0;
        setup.begin().await.unwrap();
        let alone = setup.start().await.unwrap();
        let core = Arc::clone(&alone.core);
        let site = Site::without_tasks(core, Arc::new(ThreadPool), clock.clone(), limits, Stopper::new().1, None);
        let router = crate::api::router(&site);
        let fast_path = FastPath::new(Arc::clone(&site));
        Self { election, alone, clock, site, router, fast_path, folder }
    }

    /// Submits records, and waits for a checkpoint that covers them. Returns the last one's id and leaf.
    async fn publish(&self, records: Vec<Bytes>) -> (RecordId, LeafIndex) {
        let mut last = None;
        for record in records {
            let promise = self.alone.submit(record, PATIENCE).await.unwrap();
            last = Some((promise.record, promise.judged.unwrap().leaf));
        }
        let size = self.alone.core.store().size();
        self.alone.publish_applied(&self.election, self.clock.now_ms()).await.unwrap();
        assert!(self.alone.eventually(|_| self.site.published_size().is_ok_and(|published| published >= size)).await);
        last.unwrap()
    }

    fn index(&self) {
        let size = self.site.published_size().unwrap();
        while self.site.record_index.advance(self.alone.core.store(), size).unwrap() {}
    }

    async fn route(&self, request: Request) -> (Parts, Bytes) {
        read(self.router.clone().oneshot(request).await.unwrap()).await
    }

    /// Answers as the listener does: by the fast path if possible, and otherwise by the router.
    async fn serve(&self, path: &str, headers: &[(&str, &str)]) -> (Parts, Bytes) {
        let request = get(path, headers);
        match self.fast_path.answer(&request) {
            Some(response) => read(response).await,
            None => self.route(request).await,
        }
    }

    /// Returns a page's text, after checking that it equals a new rendering and that it is cached afterwards.
    async fn current(&self, path: &str, headers: &[(&str, &str)]) -> String {
        let (head, served) = self.serve(path, headers).await;
        let made_up = format!("{path}{}x=1", if path.contains('?') { '&' } else { '?' });
        let (_, rendered) = self.route(get(&made_up, headers)).await;
        assert_eq!(head.status, StatusCode::OK, "{path}");
        assert!(served == rendered, "{path} is stale");
        // A lookup misses while the judging state is locked.
        assert!(self.alone.eventually(|_| self.fast_path.answer(&get(path, headers)).is_some()).await, "{path}");
        String::from_utf8(served.into()).unwrap()
    }
}

fn get(path: &str, headers: &[(&str, &str)]) -> Request {
    let request = headers.iter().fold(Request::get(path), |request, (name, value)| request.header(*name, *value));
    request.extension(Caller([192, 0, 2, 1].into())).body(Body::empty()).unwrap()
}

/// Returns the job that renders the English page of `route` afresh, with 1 as its parameter.
fn page_job(site: &Site, route: &str, parameter: &str) -> PageJob {
    let (_, page) = tamga_site::pages().find(|(known, _)| *known == route).unwrap();
    let segments = vec![(parameter.to_owned(), "1".to_owned())];
    let request = tamga_site::Request { lang: Language::En, segments, query: vec![], own: String::new() };
    PageJob { page, published: site.latest_published().unwrap(), request, station: None }
}

async fn read(response: Response) -> (Parts, Bytes) {
    let (head, body) = response.into_parts();
    (head, to_bytes(body, usize::MAX).await.unwrap())
}

#[tokio::test(flavor = "multi_thread")]
async fn concurrent_requests_share_one_rendering_for_each_encoding() {
    let served = TestSite::start(Limits::default()).await;
    for path in ["/ru/", "/ky/constituencies/1", "/checkpoint", "/api/v1/results", "/site/site.css"] {
        let mut bodies = Vec::new();
        for headers in [&[][..], &[GZIP]] {
            let answers = join_all((0..8).map(|_| served.route(get(path, headers)))).await;
            let (mut fast, body) = read(served.fast_path.answer(&get(path, headers)).unwrap()).await;
            assert!(answers.iter().all(|(_, other)| other.as_ptr() == body.as_ptr()), "{path}");

            // HEAD requests never use the cache.
            let mut request = get(path, headers);
            *request.method_mut() = Method::HEAD;
            let (mut uncached, _) = served.route(request).await;
            for head in [&mut fast, &mut uncached] {
                assert!(head.headers.remove(middleware::REQUEST_ID).is_some());
                head.headers.remove(header::CONTENT_LENGTH);
            }
            assert_eq!(fast.headers, uncached.headers, "{path}");
            bodies.push(body);
        }
        assert!(std::io::read_to_string(gunzip(&bodies[1][..])).unwrap() == bodies[0], "{path}");
    }
    served.alone.core.shutdown().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn one_readers_headers_do_not_change_what_others_get() {
    let served = TestSite::start(Limits::default()).await;
    let (head, body) = served.serve("/en/", &[("if-none-match", "*"), ("accept-encoding", "x-gzip")]).await;
    assert_eq!((head.status, body.len()), (StatusCode::NOT_MODIFIED, 0));
    assert!(served.current("/en/", &[]).await.starts_with("<!DOCTYPE"));
    let tag = head.headers[header::ETAG].to_str().unwrap();
    assert_eq!(served.serve("/en/", &[("if-none-match", tag)]).await.0.status, StatusCode::NOT_MODIFIED);
    assert_eq!(served.serve("/ru/", &[("if-none-match", tag)]).await.0.status, StatusCode::OK);

    for (headers, address) in [
        (&[("host", "one.example")][..], "http://one.example/"),
        (&[("host", "one.example"), ("x-forwarded-host", "other.example")], "http://other.example/"),
        (&[("host", "other.example"), ("x-forwarded-proto", "https")], "https://other.example/"),
    ] {
        assert!(served.current("/en/stations/1", headers).await.contains(address), "{address}");
    }
    served.alone.core.shutdown().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn cached_pages_follow_checkpoints_the_index_moments_and_the_clock() {
    let served = TestSite::start(Limits::default()).await;
    let paths = ["/en/stations/1", "/en/", "/checkpoint", "/api/v1/turnout", "/api/v1/results"];
    let read_all = async || join_all(paths.map(|path| served.current(path, &[]))).await;
    let first = read_all().await;

    served.publish(vec![served.election.phase(1, Phase::Open)]).await;
    let published = read_all().await;
    assert!(first.iter().zip(&published).all(|(before, after)| before != after));

    served.index();
    let indexed = read_all().await;
    assert_ne!(indexed[0], published[0]);

    served.site.moments.keep(&served.site.latest_published().unwrap());
    let kept = read_all().await;
    assert_ne!(kept[0], indexed[0]);

    let warning = "roll has not been sealed";
    served.clock.0.store(3 * 86_400_000, Ordering::Relaxed);
    assert!(kept[0].contains(warning) && !read_all().await[0].contains(warning));
    served.alone.core.shutdown().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn station_page_outlives_a_checkpoint_unless_its_station_changes() {
    let served = TestSite::start(Limits::default()).await;
    let paths = ["/ru/stations/1", "/ru/stations/2"];
    let before = join_all(paths.map(|path| served.current(path, &[]))).await;
    served.publish(vec![served.election.phase(1, Phase::Open)]).await;
    // First the index lags behind the checkpoint, and then it lists station 1's record.
    for is_indexed in [false, true] {
        if is_indexed {
            served.index();
        }
        // Any station's page renders the new frame.
        assert!(paths.iter().all(|path| served.fast_path.answer(&get(path, &[])).is_none()));
        assert_ne!(served.current(paths[0], &[]).await, before[0]);
        let (mut fast, body) = read(served.fast_path.answer(&get(paths[1], &[])).unwrap()).await;
        let (_, rendered) = served.route(get("/ru/stations/2?x=1", &[])).await;
        assert!(body == rendered && body != before[1]);

        let (mut routed, _) = served.route(get(paths[1], &[])).await;
        for head in [&mut fast, &mut routed] {
            assert!(head.headers.remove(middleware::REQUEST_ID).is_some());
            head.headers.remove(header::CONTENT_LENGTH);
        }
        assert_eq!(fast.headers, routed.headers);
    }
    served.alone.core.shutdown().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn station_page_shows_each_new_voter_without_being_rendered_again() {
    const PATH: &str = "/en/stations/1";
    let served = TestSite::start_voting().await;
    let mut tags = Vec::new();
    for voter in 0..3 {
        served.publish(vec![served.election.identification(1, 1, voter, served.clock.now_ms())]).await;
        served.index();
        let (_, rendered) = served.route(get(&format!("{PATH}?x=1"), &[])).await;
        let rendered = String::from_utf8(rendered.into()).unwrap();
        assert!(rendered.contains(&format!("<strong>{}</strong> / 10", voter + 1)), "{rendered}");
        for headers in [&[][..], &[GZIP]] {
            // After the first voter, only another station's page is rendered, for the sake of the new frame.
            served.serve(if voter == 0 { PATH } else { "/en/stations/2" }, headers).await;
            assert!(served.alone.eventually(|_| served.fast_path.answer(&get(PATH, headers)).is_some()).await);
            let (head, body) = served.serve(PATH, headers).await;
            let body =
                if headers.is_empty() { body } else { std::io::read_to_string(gunzip(&body[..])).unwrap().into() };
            assert!(body == rendered, "the page is stale after voter {voter}");
            tags.push(head.headers[header::ETAG].clone());
        }
    }
    tags.dedup();
    assert_eq!(tags.len(), 3);
    served.alone.core.shutdown().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn station_pages_have_the_same_text_and_tag_in_both_encodings() {
    let served = TestSite::start(Limits::default()).await;
    let mut tags = Vec::new();
    for station in [1, 2] {
        served.publish(vec![served.election.phase(station, Phase::Open)]).await;
        served.index();
        for path in ["/ky/stations/1", "/ky/stations/2", "/en/stations/2"] {
            let text = served.current(path, &[]).await;
            let (mut routed, first) = served.serve(path, &[GZIP]).await;
            let (mut fast, body) = read(served.fast_path.answer(&get(path, &[GZIP])).unwrap()).await;
            assert!(body == first && std::io::read_to_string(gunzip(&body[..])).unwrap() == text, "{path}");
            for head in [&mut fast, &mut routed] {
                head.headers.remove(middleware::REQUEST_ID);
                head.headers.remove(header::CONTENT_LENGTH);
            }
            assert_eq!(fast.headers, routed.headers);
            assert_eq!(fast.headers[header::CONTENT_ENCODING], "gzip");

            let earlier = tags.join(", ");
            assert_eq!(served.serve(path, &[("if-none-match", &earlier)]).await.0.status, StatusCode::OK);
            let tag = fast.headers[header::ETAG].to_str().unwrap();
            assert_eq!(served.serve(path, &[("if-none-match", tag)]).await.0.status, StatusCode::NOT_MODIFIED);
            tags.push(tag.to_owned());
        }
    }
    served.alone.core.shutdown().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn kept_station_content_is_only_used_while_its_documents_are_unchanged() {
    const PATH: &str = "/en/stations/1";
    let served = TestSite::start(Limits::default()).await;
    let site = &served.site;
    let mut listings = Vec::new();
    for photograph in [1, 2] {
        let statement = Countersign {
            target: Maybe(None),
            finding: CountersignFinding::NotPosted.code(),
            lines: Vec::new(),
            counts: Vec::new(),
            photo: Maybe(Some(Digest([photograph; 32]))),
        };
        served.publish(vec![served.election.record(Scope::Unit(unit(1)), &[&record_key(1)], &statement)]).await;
        served.index();
        listings.push(page_job(site, "/{lang}/stations/{number}", "number").render(site).1);
    }
    let shown = ShownState::new(&site.pages, &site.latest_published().unwrap());
    let request = parse_station_request(site, &get(PATH, &[])).unwrap();
    assert!(site.station_pages.content(&site.pages, &shown, &request).is_none());
    let marked = ["1", "", "", "KEPT"].map(|html| vec![(html.to_owned(), None)]);
    for is_current in [true, false] {
        let inputs = listings.pop().unwrap();
        site.station_pages.insert_content(&shown, &request, Arc::new(KeptContent::new(&marked, None, inputs).unwrap()));
        let (_, body) = served.serve(PATH, &[]).await;
        assert_eq!(String::from_utf8_lossy(&body).contains("KEPT"), is_current);
    }
    served.alone.core.shutdown().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn cached_page_shows_a_file_that_arrives_without_a_checkpoint() {
    let served = TestSite::start(Limits::default()).await;
    let document = Document::from_file(b"The decision").unwrap();
    let act = LegalAct { document: document.digest(), ..legal_act("1", Issuer::Central, ActEffect::Annul) };
    let (record, leaf) = served.publish(vec![served.election.record(Scope::Station(1), &[&record_key(1)], &act)]).await;
    served.index();
    let path = format!("/en/records/{leaf}");
    let link = format!("/documents/{}", document.digest());
    assert!(!served.current(&path, &[]).await.contains(&link));
    let before = SiteVersion::current(&served.site);
    assert!(crate::testing::store_file(&served.alone.core, record, document.files().next().unwrap().1).await);
    assert!(served.current(&path, &[]).await.contains(&link));
    assert_eq!(SiteVersion::current(&served.site), before);
    served.alone.core.shutdown().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn errors_made_up_urls_and_the_nodes_status_are_not_cached() {
    let served = TestSite::start(Limits::default()).await;
    for (path, status) in [
        ("/en/how", 200),
        ("/api/v1/checkpoint", 200),
        ("/en/?x=1", 200),
        ("/en/stations/01", 200),
        ("/en/find?q=1", 200),
        ("/site/site.css?1", 200),
        ("/en/stations/99", 404),
        ("/de/", 404),
    ] {
        assert_eq!(served.serve(path, &[]).await.0.status, status, "{path}");
    }
    assert!(served.site.responses.responses.lock().is_none());
    served.alone.core.shutdown().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn damaged_node_serves_no_cached_page() {
    let served = TestSite::start(Limits::default()).await;
    served.current("/en/", &[]).await;
    for file in std::fs::read_dir(served.folder.path().join("ledger/entries")).unwrap() {
        let path = file.unwrap().path();
        std::fs::write(&path, vec![0xff; std::fs::read(&path).unwrap().len()]).unwrap();
    }
    assert!(served.alone.core.store().entry(LeafIndex::ZERO).is_err());
    assert_eq!(served.serve("/en/", &[]).await.0.status, StatusCode::SERVICE_UNAVAILABLE);
    served.alone.core.shutdown().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn cached_pages_count_against_the_rate_limit_and_the_memory_quota() {
    let served = TestSite::start(Limits { cost_per_second: 1, cost_burst: 300, ..Limits::default() }).await;
    let mut answered = 0;
    while answered < 100 && served.serve("/en/", &[]).await.0.status == StatusCode::OK {
        answered += 1;
    }
    assert!((30..100).contains(&answered), "{answered}");
    served.alone.core.shutdown().await;

    let served = TestSite::start(Limits { cost_per_second: 0, ..Limits::default() }).await;
    let bytes = served.current("/en/", &[]).await.len();
    let unread: Vec<_> = (0..2_000).map_while(|_| served.fast_path.answer(&get("/en/", &[]))).collect();
    assert!(unread.len() * bytes <= 8 << 20, "{}", unread.len());
    assert_eq!(served.serve("/en/", &[]).await.0.status, StatusCode::SERVICE_UNAVAILABLE);
    drop(unread);
    assert_eq!(served.serve("/en/", &[]).await.0.status, StatusCode::OK);
    served.alone.core.shutdown().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn page_that_needs_the_disk_is_not_rendered_from_memory() {
    let served = TestSite::start(Limits::default()).await;
    let job = |route, parameter| page_job(&served.site, route, parameter);
    assert!(job("/{lang}/records/{leaf}", "leaf").render_from_memory(&served.site).is_none());
    let station = job("/{lang}/stations/{number}", "number");
    let (whole, _) = station.clone().render(&served.site);
    let from_memory = || station.clone().render_from_memory(&served.site);
    assert!(served.alone.eventually(|_| from_memory().is_some_and(|(page, _)| page.body() == whole.body())).await);
    served.alone.core.shutdown().await;
}

fn version(record_index: u64) -> SiteVersion {
    SiteVersion {
        published: Weak::new(),
        trust: Weak::new(),
        record_index,
        moments: 0,
        is_roll_due: false,
        warning: None,
    }
}

fn key(target: &str) -> Key {
    Key { target: target.into(), is_gzip: false }
}

fn response(route: &'static str, bytes: usize) -> CachedResponse {
    let body = vec![0; bytes].into();
    CachedResponse { route, headers: HeaderMap::new(), body, inputs: PageInputs::default(), metrics: OnceLock::new() }
}

#[test]
fn walking_through_many_urls_stays_within_the_limit_and_evicts_no_main_page() {
    for (route, prefix) in [("/{lang}/records/{leaf}", "/ru/records/"), ("/{lang}/", "/ru/?at=")] {
        let cache = ResponseCache::default();
        cache.insert(version(0), key("/ru/"), response("/{lang}/", 50_000));
        let keys: Vec<Key> = (0..1_000).map(|number| key(&format!("{prefix}{number}"))).collect();
        for key in &keys {
            drop(cache.render_lock(key));
            cache.insert(version(0), key.clone(), response(route, 50_000));
        }
        let kept = keys.iter().filter_map(|key| cache.get(&version(0), key));
        let bytes: usize = kept.map(|response| response.body.len()).sum();
        assert!((POOL_BYTES_MAX / 2..=POOL_BYTES_MAX).contains(&bytes), "{bytes}");
        assert!(cache.get(&version(0), &key("/ru/")).is_some());
        assert_eq!(cache.rendering.lock().len(), 1);
    }
}

#[test]
fn new_version_frees_the_old_responses_and_an_oversized_one_is_not_kept() {
    let cache = ResponseCache::default();
    cache.insert(version(0), key("/ru/"), response("/{lang}/", 10));
    let old = Arc::downgrade(&cache.get(&version(0), &key("/ru/")).unwrap());
    assert!(cache.get(&version(1), &key("/ru/")).is_none());
    cache.insert(version(1), key("/en/"), response("/{lang}/", 10));
    assert_eq!(old.strong_count(), 0);
    cache.insert(version(1), key("/ky/"), response("/{lang}/", RESPONSE_BYTES_MAX));
    assert!(cache.get(&version(1), &key("/ky/")).is_none() && cache.get(&version(1), &key("/en/")).is_some());
}
