//! Tests the limits on anonymous readers, and that readers cannot crowd out others.

use super::*;
use super::{Answer, Cluster};
use crate::prelude::*;
use axum::Extension;
use http::Request;
use http_body_util::BodyExt as _;
use tamga_ledger::tree::TilePath;
use tamga_node::api::{Site, router};
use tamga_node::proto::{GetCheckpointRequest, GetDocumentRequest};
use tamga_node::server::Caller;
use tamga_platform::clock::Clock as _;
use tonic::Code;
use tonic_reflection::pb::v1::ServerReflectionRequest;
use tonic_reflection::pb::v1::server_reflection_client::ServerReflectionClient;
use tonic_reflection::pb::v1::server_reflection_request::MessageRequest;
use tonic_reflection::pb::v1::server_reflection_response::MessageResponse;

/// A single node whose voter roll is large enough to be streamed. Requests go straight to its router, so a response
/// that the test holds without reading it behaves like a reader on a stalled connection.
pub(super) struct TestSite {
    pub(super) alone: Alone,
    pub(super) election: TestElection,
    router: Router,
    bundle: String,
    _stopper: Stopper,
}

impl TestSite {
    async fn start(folder: &Path, limits: Limits, address: Option<&str>) -> Self {
        let election = TestElection::new(2, 20, 1_000, SystemClock.now_ms());
        let alone = crate::initiative::setup(&election, folder).await.start().await.unwrap();
        for record in election.preparation() {
            alone.submit(record, PATIENCE).await.unwrap().judged.unwrap();
        }
        Self::serve(election, alone, limits, address).await
    }

    /// Publishes a node's ledger, and serves it.
    pub(super) async fn serve(election: TestElection, alone: Alone, limits: Limits, address: Option<&str>) -> Self {
        let size = alone.core.store().size().get();
        alone.publish_applied(&election, SystemClock.now_ms()).await.unwrap();
        let (stopper, stop) = Stopper::new();
        let address = address.map(|address| address.parse().unwrap());
        let core = Arc::clone(&alone.core);
        let site = Site::with_address(core, Arc::new(ThreadPool), Arc::new(SystemClock), limits, stop, address);
        let bundle = format!("/tile/entries/000.p/{size}");
        let served = Self { alone, election, router: router(&site), bundle, _stopper: stopper };
        served.wait_for_lists(size).await;
        served
    }

    /// Publishes every entry, and waits until the lists have them.
    pub(super) async fn publish(&self) {
        let published = self.alone.publish_applied(&self.election, SystemClock.now_ms()).await.unwrap();
        self.wait_for_lists(published.checkpoint.size.get()).await;
    }

    async fn wait_for_lists(&self, size: u64) {
        let lists_are_complete = async {
            let lists = || Request::get("/api/v1/irregularities").body(Body::empty()).unwrap();
            while read(self.router.clone().oneshot(lists()).await.unwrap()).await.json()["covered_size"].as_u64()
                < Some(size)
            {
                sleep(Duration::from_millis(10)).await;
            }
        };
        timeout(PATIENCE, lists_are_complete).await.unwrap();
    }

    /// The router as seen from the address 192.0.2.`host`.
    pub(super) fn client(&self, host: u8) -> Router {
        self.router.clone().layer(Extension(Caller([192, 0, 2, host].into())))
    }

    pub(super) async fn open(&self, host: u8, path: &str, headers: &[(&str, &str)]) -> Response<Body> {
        let request = headers.iter().fold(Request::get(path), |request, (name, value)| request.header(*name, *value));
        let request = request.extension(Caller([192, 0, 2, host].into())).body(Body::empty()).unwrap();
        self.router.clone().oneshot(request).await.unwrap()
    }

    /// Requests a path without reading the responses, until the node refuses with 503. Returns the unread responses.
    async fn exhaust(&self, host: u8, path: &str) -> Vec<Response<Body>> {
        let mut unread = Vec::new();
        loop {
            let response = self.open(host, path, &[]).await;
            if response.status() != StatusCode::OK {
                let refusal = read(response).await;
                assert_eq!((refusal.status, refusal.problem().as_str()), (503, "busy"));
                assert_eq!(refusal.header("retry-after").unwrap(), "1");
                return unread;
            }
            unread.push(response);
            assert!(unread.len() < 1_100, "{path} is never refused");
        }
    }
}

pub(super) async fn read(response: Response<Body>) -> Answer {
    let (head, body) = response.into_parts();
    let headers = head.headers.iter().map(|(name, value)| (name.to_string(), value.to_str().unwrap().to_owned()));
    Answer {
        status: head.status.as_u16(),
        headers: headers.collect(),
        body: to_bytes(body, 1 << 24).await.unwrap().into(),
    }
}

fn first_receipt() -> GetReceiptRequest {
    GetReceiptRequest { what: Some(get_receipt_request::What::Leaf(0)), wait_ms: 0 }
}

#[tokio::test(flavor = "multi_thread")]
async fn stalled_readers_exhaust_only_their_own_quota() {
    let folder = tempfile::tempdir().unwrap();
    let served = TestSite::start(folder.path(), Limits::default(), None).await;
    let width = served.bundle[1..].parse::<TilePath>().unwrap().width();
    let expected = served.alone.core.store().entry_bundle(0, width).unwrap();

    let mut stalled = served.exhaust(1, &served.bundle).await;
    let other = read(served.open(2, &served.bundle, &[]).await).await;
    assert!(other.body == expected, "another address still gets the whole bundle");
    assert_eq!(other.header("content-length").unwrap(), expected.len().to_string());

    for host in 2..40 {
        stalled.extend(served.exhaust(host, &served.bundle).await);
    }
    assert!(stalled.len() < 64, "{}", stalled.len());
    let mut grpc = ReadingClient::new(served.client(200));
    let all = StreamEntriesRequest { first_leaf: 0, count: 0 };
    assert_eq!(grpc.stream_entries(all).await.unwrap_err().code(), Code::Unavailable);
    assert_eq!(served.open(200, "/en/", &[]).await.status(), StatusCode::OK, "downloads do not block pages");

    for host in 1..40 {
        stalled.extend(served.exhaust(host, "/api/openapi.json").await);
    }
    let document = || GetDocumentRequest { address: "/api/openapi.json".to_owned() };
    assert_eq!(grpc.get_document(document()).await.unwrap_err().code(), Code::Unavailable);
    // A polling station behind the same address as the greediest reader.
    let mut station = ReadingClient::new(served.client(1));
    station.get_receipt(first_receipt()).await.unwrap();
    station.get_checkpoint(GetCheckpointRequest {}).await.unwrap();

    drop(stalled);
    let bundle = grpc.get_document(GetDocumentRequest { address: served.bundle.clone() }).await.unwrap();
    assert!(bundle.into_inner().body == expected);
    let mut messages = grpc.stream_entries(all).await.unwrap().into_inner();
    let mut entries = 0;
    while let Some(message) = messages.message().await.unwrap() {
        entries += message.entries.len();
    }
    assert_eq!(entries, width.count());
    served.alone.core.shutdown().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_table_is_built_once_and_its_file_is_shared() {
    let folder = tempfile::tempdir().unwrap();
    let served = TestSite::start(folder.path(), Limits::default(), None).await;
    let path = "/ru/tables/stations.xlsx";
    let responses = futures::future::join_all((0..20).map(|_| served.open(1, path, &[]))).await;
    let tag = responses[0].headers()[header::ETAG].to_str().unwrap().to_owned();
    if cfg!(target_os = "linux") {
        let open = std::fs::read_dir("/proc/self/fd").unwrap().filter_map(|file| file.ok()?.path().read_link().ok());
        let own = folder.path().canonicalize().unwrap();
        assert_eq!(open.filter(|file| file.starts_with(&own) && file.ends_with("table.tmp (deleted)")).count(), 1);
    }
    let mut files = Vec::new();
    for response in responses {
        assert_eq!(response.status(), StatusCode::OK);
        files.push(response.into_body().frame().await.unwrap().unwrap().into_data().unwrap());
    }
    assert!(files[0].starts_with(b"PK") && files.iter().all(|file| *file == files[0]));
    assert_eq!(served.open(1, path, &[("if-none-match", &tag)]).await.status(), StatusCode::NOT_MODIFIED);

    let path = "/en/tables/stations.csv";
    let plain = read(served.open(1, path, &[]).await).await;
    assert!(plain.text().lines().count() > 20 && plain.header("content-encoding").is_none());
    assert_eq!(plain.header("content-length").unwrap(), plain.body.len().to_string());
    let packed = read(served.open(1, path, &[("accept-encoding", "gzip")]).await).await;
    assert_eq!(packed.header("content-encoding").unwrap(), "gzip");
    assert_eq!(std::io::read_to_string(tamga_site::download::gunzip(&packed.body[..])).unwrap(), plain.text());
    for missing in ["/en/tables/nothing.csv", "/en/tables/stations.csv?at=7"] {
        assert_eq!(served.open(1, missing, &[]).await.status(), StatusCode::NOT_FOUND, "{missing}");
    }
    served.alone.core.shutdown().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn large_bundles_and_grpc_reads_are_charged_to_the_request_budget() {
    let folder = tempfile::tempdir().unwrap();
    let limits = Limits { cost_per_second: 1, cost_burst: 100, ..Limits::default() };
    let served = TestSite::start(folder.path(), limits, None).await;
    let mut downloads = 0;
    while served.open(1, &served.bundle, &[]).await.status() == StatusCode::OK {
        downloads += 1;
    }
    assert!((1..30).contains(&downloads), "{downloads}: a bundle costs more than a tile");

    let mut grpc = ReadingClient::new(served.client(1));
    let mut receipts = 0;
    let refusal = loop {
        match grpc.get_receipt(first_receipt()).await {
            Ok(_) if receipts < 200 => receipts += 1,
            other => break other.unwrap_err(),
        }
    };
    assert_eq!(refusal.code(), Code::ResourceExhausted);
    assert!(receipts >= 20, "{receipts}: readers cannot spend the budget of devices");
    let many = GetReceiptsRequest { record_ids: vec![Bytes::from(vec![1; 32]); 256], wait_ms: 0 };
    let refusal = ReceiptsClient::new(served.client(1)).get_receipts(many).await.unwrap_err();
    assert_eq!(refusal.code(), Code::ResourceExhausted);
    let mut streams = 0;
    while grpc.stream_entries(StreamEntriesRequest { first_leaf: 0, count: 1 }).await.is_ok() {
        streams += 1;
        assert!(streams < 200, "streams are free");
    }
    served.alone.core.shutdown().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_reader_cannot_put_an_address_or_a_made_up_query_into_a_shared_cache() {
    let forged = [("host", "elsewhere.example"), ("x-forwarded-host", "elsewhere.example")];
    for address in [None, Some("https://results.example")] {
        let folder = tempfile::tempdir().unwrap();
        let served = TestSite::start(folder.path(), Limits::default(), address).await;
        for path in ["/en/", "/en/how", "/en/records/0", "/en/feed.xml", "/en/tables", "/api/v1/stations/1"] {
            let answer = read(served.open(1, path, &forged).await).await;
            let is_private = answer.header("cache-control").unwrap().contains("private");
            assert_eq!((answer.status, is_private), (200, address.is_none()), "{path}");
            assert!(is_private || !answer.text().contains("elsewhere.example"), "{path}");
        }
        let how = read(served.open(1, "/en/how", &forged).await).await;
        assert!(how.text().contains(&format!("tamga audit {} ", address.unwrap_or("http://elsewhere.example"))));
        for path in ["/en/", "/en/chart/turnout.svg", "/site/site.css", "/checkpoint", "/history", &served.bundle] {
            let made_up = served.open(1, &format!("{path}?x=1"), &[]).await;
            assert_eq!(made_up.status(), StatusCode::OK, "{path}");
            assert_eq!(made_up.headers()[header::CACHE_CONTROL], "no-store", "{path}");
            assert_ne!(served.open(1, path, &[]).await.headers()[header::CACHE_CONTROL], "no-store", "{path}");
        }
        served.alone.core.shutdown().await;
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn not_modified_response_has_the_caching_headers_of_the_full_response() {
    let caching = |response: &Response<Body>| {
        [header::VARY, header::CACHE_CONTROL, header::ETAG].map(|name| {
            let mut values: Vec<_> = response.headers().get_all(name).iter().cloned().collect();
            values.sort();
            values
        })
    };
    let folder = tempfile::tempdir().unwrap();
    let served = TestSite::start(folder.path(), Limits::default(), None).await;
    let api = ["/checkpoint", "/api/openapi.json", "/api/v1/genesis", "/api/v1/stations/1", "/api/v1/results"];
    let site = ["/en/how", "/en/how?x=1", "/site/site.css?x", "/en/tables/stations.csv", "/en/tables/stations.xlsx"];
    for path in api.into_iter().chain(site) {
        let full = served.open(1, path, &[]).await;
        let known = served.open(1, path, &[("if-none-match", full.headers()[header::ETAG].to_str().unwrap())]).await;
        assert_eq!((known.status(), caching(&known)), (StatusCode::NOT_MODIFIED, caching(&full)), "{path}");
    }
    assert_eq!(served.open(1, "/api/v1/genesis", &[]).await.headers()[header::CACHE_CONTROL], "no-cache");
    assert_eq!(served.open(1, "/api/v1/receipts/0", &[]).await.headers()[header::VARY], "accept");
    served.alone.core.shutdown().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn reflection_lists_only_the_services_of_the_public_port() {
    let folder = tempfile::tempdir().unwrap();
    let served = TestSite::start(folder.path(), Limits::default(), None).await;
    let message_request = Some(MessageRequest::ListServices(String::new()));
    let requests = tokio_stream::once(ServerReflectionRequest { host: String::new(), message_request });
    let replies = ServerReflectionClient::new(served.client(1)).server_reflection_info(requests).await.unwrap();
    let reply = replies.into_inner().message().await.unwrap().unwrap().message_response;
    let Some(MessageResponse::ListServicesResponse(list)) = &reply else { panic!("{reply:?}") };
    let names: Vec<_> = list.service.iter().filter_map(|service| service.name.rsplit('.').next()).collect();
    assert_eq!(names.join(" "), "Courier Documents Reading Receipts Shares Signers Submission Health ServerReflection");
    served.alone.core.shutdown().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn refused_submissions_are_charged_without_blocking_other_connections() {
    let cluster = Cluster::new(1);
    let mut config = cluster.config(1);
    (config.limits.cost_per_second, config.limits.cost_burst) = (1, 100);
    let node = RunningNode::start(config).await;
    node.published(1).await;
    let submit = async |client: &mut SubmissionClient<_>| {
        let request = SubmitRequest { correlation: 1, submission: Bytes::from_static(b"no record"), wait_ms: 0 };
        client.submit(request).await.unwrap().into_inner().answer.unwrap()
    };
    let mut stranger = SubmissionClient::connect(node.url()).await.unwrap();
    let mut refusals = 0;
    let last = loop {
        match submit(&mut stranger).await {
            submit_reply::Answer::Refusal(_) if refusals < 50 => refusals += 1,
            other => break other,
        }
    };
    assert!(refusals >= 5 && matches!(&last, submit_reply::Answer::Unavailable(why) if why.code == "busy"), "{last:?}");
    let mut neighbour = SubmissionClient::connect(node.url()).await.unwrap();
    assert!(matches!(submit(&mut neighbour).await, submit_reply::Answer::Refusal(_)), "its record is examined");

    // Responses served from memory bypass the router, but follow the same caching rule.
    node.get("/tile/0/000.p/1").await;
    assert_eq!(node.get("/tile/0/000.p/1?x=1").await.header("cache-control").unwrap(), "no-store");
    drop((stranger, neighbour));
    node.stop().await;
}
