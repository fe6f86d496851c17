//! Tests the listeners without a core: which certificates are accepted, and the limits on anonymous clients.

use crate::prelude::*;
use axum::routing::{get, post};
use hyper::client::conn::http2::SendRequest;
use hyper_util::rt::{TokioExecutor, TokioIo};
use std::collections::VecDeque;
use std::net::SocketAddr;
use tamga_consensus::{NodeId, TcpDialer};
use tamga_node::server::{
    Gate, Handler, HttpServer, Network as _, PeerListener, PublicListener, TcpNetwork, accept_connections,
};
use tamga_node::tls::{LivePins, Pins, ReloadableCertificate, TlsDialer, TlsIdentity, peer_server, public_server};
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
use tokio::net::TcpStream;
use tokio::task::JoinHandle;
use tokio::time::Instant;

const SOON: Duration = Duration::from_secs(10);
const PATIENCE: Duration = Duration::from_millis(400);

struct RunningNode {
    address: SocketAddr,
    stopper: Stopper,
    task: JoinHandle<()>,
}

impl RunningNode {
    async fn start(handler: impl Handler, gate: Gate) -> Self {
        let listener = TcpNetwork.listen(([127, 0, 0, 1], 0).into()).await.unwrap();
        let address = listener.local_address().unwrap();
        let (stopper, stop) = Stopper::new();
        let task = tokio::spawn(accept_connections(listener, Arc::new(handler), gate, stop, SOON));
        Self { address, stopper, task }
    }

    async fn stop(self) {
        self.stopper.stop();
        timeout(SOON, self.task).await.unwrap().unwrap();
    }
}

fn identity() -> TlsIdentity {
    TlsIdentity::generate("test", &["localhost".to_owned()]).unwrap()
}

fn pins_of(nodes: &[(&TlsIdentity, u64)]) -> Pins {
    nodes.iter().map(|(identity, node)| (identity.spki_sha256(), NodeId(*node))).collect()
}

fn pins(nodes: &[(&TlsIdentity, u64)]) -> LivePins {
    pins_of(nodes).into()
}

/// Answers with the caller's node id.
fn who_is_there() -> Router {
    let say = |request: Request| async move { format!("{:?}", request.extensions().get::<PeerIdentity>()) };
    Router::new().route("/", get(say))
}

fn server(router: Router) -> HttpServer {
    HttpServer::new(router, PATIENCE, 8)
}

fn peer_listener(identity: &TlsIdentity, pins: &LivePins) -> PeerListener {
    PeerListener {
        server: server(who_is_there()),
        tls: peer_server(&ReloadableCertificate::new(identity).unwrap(), pins).unwrap(),
        pins: pins.clone(),
        handshake_timeout: SOON,
        write_stall_max: SOON,
    }
}

fn public_listener(plaintext: bool) -> PublicListener {
    PublicListener {
        server: server(Router::new().route("/", get(|| async { "hello" }))),
        tls: {
            let certificate = ReloadableCertificate::new(&identity()).unwrap();
            public_server(&certificate, &certificate).unwrap()
        },
        plaintext,
        handshake_timeout: PATIENCE,
        write_stall_max: SOON,
        readers: None,
    }
}

async fn get_http2(stream: impl Stream) -> hyper::Result<String> {
    let (mut sender, connection) =
        hyper::client::conn::http2::handshake(TokioExecutor::new(), TokioIo::new(stream)).await?;
    tokio::spawn(connection);
    let request = http::Request::get("http://node/").body(Body::empty()).unwrap();
    let body = Body::new(sender.send_request(request).await?.into_body());
    Ok(String::from_utf8(to_bytes(body, 1_000).await.unwrap().to_vec()).unwrap())
}

async fn dial(
    own: &TlsIdentity,
    pins: &LivePins,
    wanted: u64,
    address: SocketAddr,
) -> std::io::Result<Box<dyn Stream>> {
    let dialer = TlsDialer::new(&ReloadableCertificate::new(own).unwrap(), pins, Arc::new(TcpDialer), SOON).unwrap();
    dialer.dial(NodeId(wanted), &address.to_string()).await
}

#[tokio::test]
async fn nodes_recognise_each_other_by_their_keys() {
    let one = identity();
    let two = identity();
    let pins = pins(&[(&one, 1), (&two, 2)]);
    let running = RunningNode::start(peer_listener(&two, &pins), Gate::new(8, 8)).await;
    let stream = dial(&one, &pins, 2, running.address).await.unwrap();
    assert_eq!(get_http2(stream).await.unwrap(), "Some(PeerIdentity(NodeId(1)))");
    running.stop().await;
}

#[tokio::test]
async fn peer_with_an_unknown_key_is_rejected() {
    let two = identity();
    let stranger = identity();
    let of_server = pins(&[(&two, 2)]);
    let running = RunningNode::start(peer_listener(&two, &of_server), Gate::new(8, 8)).await;
    // In TLS 1.3 the client is done first; the refusal arrives with the first read.
    let stream = dial(&stranger, &of_server, 2, running.address).await;
    if let Ok(stream) = stream {
        assert!(get_http2(stream).await.is_err());
    }
    running.stop().await;
}

#[tokio::test]
async fn a_client_without_certificate_is_not_answered() {
    let two = identity();
    let pins = pins(&[(&two, 2)]);
    let running = RunningNode::start(peer_listener(&two, &pins), Gate::new(8, 8)).await;
    let stream = TcpStream::connect(running.address).await.unwrap();
    if let Ok(stream) = trusting(&two, b"h2").connect("localhost".try_into().unwrap(), stream).await {
        assert!(get_http2(stream).await.is_err());
    }
    running.stop().await;
}

#[tokio::test]
async fn connection_to_the_wrong_node_at_an_address_is_refused() {
    let one = identity();
    let two = identity();
    let three = identity();
    let all = pins(&[(&one, 1), (&two, 2), (&three, 3)]);
    let running = RunningNode::start(peer_listener(&three, &all), Gate::new(8, 8)).await;
    let error = dial(&one, &all, 2, running.address).await.err().unwrap().to_string();
    assert!(error.contains("the certificate is that of n3, not of n2"), "{error}");
    let unknown_to_one = pins(&[(&one, 1), (&two, 2)]);
    let error = dial(&one, &unknown_to_one, 2, running.address).await.err().unwrap().to_string();
    assert!(error.contains("invalid peer certificate"), "{error}");
    let error = dial(&one, &all, 9, running.address).await.err().unwrap().to_string();
    assert!(error.contains("n9 is not a node of this election"), "{error}");
    running.stop().await;
}

#[tokio::test]
async fn a_node_is_let_in_once_it_is_added_and_cut_off_once_it_is_removed() {
    let one = identity();
    let two = identity();
    let new = identity();
    let before = [(&one, 1), (&two, 2)];
    let after = [(&one, 1), (&two, 2), (&new, 3)];
    let pins_of_two = pins(&before);
    let pins_of_new = pins(&after);
    let running = RunningNode::start(peer_listener(&two, &pins_of_two), Gate::new(8, 8)).await;
    if let Ok(stream) = dial(&new, &pins_of_new, 2, running.address).await {
        assert!(get_http2(stream).await.is_err());
    }
    pins_of_two.set(pins_of(&after));
    let stream = dial(&new, &pins_of_new, 2, running.address).await.unwrap();
    let (mut sender, connection) =
        hyper::client::conn::http2::handshake(TokioExecutor::new(), TokioIo::new(stream)).await.unwrap();
    let connection = tokio::spawn(connection);
    let ask = || http::Request::get("http://node/").body(Body::empty()).unwrap();
    assert!(sender.send_request(ask()).await.unwrap().status().is_success());
    pins_of_two.set(pins_of(&before));
    // The other side closes the connection even though it is idle, and refuses a new one.
    let _ended_somehow = timeout(SOON, connection).await.unwrap().unwrap();
    if let Ok(stream) = dial(&new, &pins_of_new, 2, running.address).await {
        assert!(get_http2(stream).await.is_err());
    }
    running.stop().await;
}

/// A TLS client that trusts exactly one self-signed certificate.
fn trusting(server: &TlsIdentity, protocol: &[u8]) -> tokio_rustls::TlsConnector {
    let mut roots = rustls::RootCertStore::empty();
    roots.add(server.certificate().clone()).unwrap();
    let provider = tamga_pin::provider();
    let mut config = rustls::ClientConfig::builder_with_provider(provider)
        .with_safe_default_protocol_versions()
        .unwrap()
        .with_root_certificates(roots)
        .with_no_client_auth();
    config.alpn_protocols = vec![protocol.to_vec()];
    Arc::new(config).into()
}

async fn ask_http1(mut stream: impl Stream) -> String {
    stream.write_all(b"GET / HTTP/1.1\r\nHost: node\r\nConnection: close\r\n\r\n").await.unwrap();
    let mut answer = Vec::new();
    // Some servers end TLS without a closing alert, so only check the data that arrived.
    let _ = timeout(SOON, stream.read_to_end(&mut answer)).await.unwrap();
    String::from_utf8(answer).unwrap()
}

async fn connect(running: &RunningNode) -> TcpStream {
    TcpStream::connect(running.address).await.unwrap()
}

#[tokio::test]
async fn one_port_speaks_tls_and_plaintext_in_both_versions() {
    let identity = identity();
    let listener = PublicListener {
        tls: {
            let certificate = ReloadableCertificate::new(&identity).unwrap();
            public_server(&certificate, &certificate).unwrap()
        },
        ..public_listener(true)
    };
    let running = RunningNode::start(listener, Gate::new(8, 8)).await;
    assert!(ask_http1(connect(&running).await).await.ends_with("\r\n\r\nhello"));
    assert_eq!(get_http2(connect(&running).await).await.unwrap(), "hello");
    let over_tls = |protocol: &'static [u8]| {
        let connector = trusting(&identity, protocol);
        let stream = TcpStream::connect(running.address);
        async move { connector.connect("localhost".try_into().unwrap(), stream.await.unwrap()).await.unwrap() }
    };
    assert!(ask_http1(over_tls(b"http/1.1").await).await.ends_with("\r\n\r\nhello"));
    assert_eq!(get_http2(over_tls(b"h2").await).await.unwrap(), "hello");
    running.stop().await;
}

#[tokio::test]
async fn plaintext_request_on_a_tls_port_gets_an_explanatory_error() {
    let running = RunningNode::start(public_listener(false), Gate::new(8, 8)).await;
    let answer = ask_http1(connect(&running).await).await;
    assert!(
        answer.starts_with("HTTP/1.1 400 ") && answer.ends_with("Use https:// with the same address.\n"),
        "{answer}"
    );
    assert!(get_http2(connect(&running).await).await.is_err());
    running.stop().await;
}

/// A client cannot make the node hold more than headers of ordinary size, whether or not it finishes them.
#[tokio::test]
async fn oversized_request_headers_are_refused() {
    let running = RunningNode::start(public_listener(true), Gate::new(8, 8)).await;
    let ask = async |bytes: usize, end: &str| {
        let mut stream = connect(&running).await;
        let head = format!("GET / HTTP/1.1\r\nHost: node\r\nConnection: close\r\nX: {}{end}", "a".repeat(bytes));
        stream.write_all(head.as_bytes()).await.unwrap();
        let mut answer = Vec::new();
        // If the server closes with unread data, the connection may be reset after the answer.
        let _ = timeout(SOON, stream.read_to_end(&mut answer)).await.unwrap();
        String::from_utf8(answer).unwrap()
    };
    assert!(ask(15_000, "\r\n\r\n").await.starts_with("HTTP/1.1 200 "));
    for end in ["\r\n\r\n", ""] {
        assert!(ask(17_000, end).await.starts_with("HTTP/1.1 431 "));
    }
    running.stop().await;
}

/// Returns how long the server keeps a connection on which only `bytes` were sent.
async fn kept_open(running: &RunningNode, bytes: &[u8]) -> Duration {
    let mut stream = connect(running).await;
    stream.write_all(bytes).await.unwrap();
    let start = Instant::now();
    let mut rest = Vec::new();
    let _ = timeout(SOON, stream.read_to_end(&mut rest)).await.expect("the server never closed");
    start.elapsed()
}

#[tokio::test]
async fn slow_clients_are_disconnected() {
    let running = RunningNode::start(public_listener(true), Gate::new(8, 8)).await;
    for beginning in [&b""[..], b"PRI * HT", b"\x16\x03\x01", b"GET / HTTP/1.1\r\nHos"] {
        let kept = kept_open(&running, beginning).await;
        assert!(kept < Duration::from_secs(5), "{beginning:?} was kept for {kept:?}");
    }
    running.stop().await;
}

#[tokio::test]
async fn connections_beyond_the_limit_are_closed_and_slots_are_released() {
    let running = RunningNode::start(public_listener(true), Gate::new(2, 2)).await;
    let mut first = connect(&running).await;
    let _second = connect(&running).await;
    // Both must have been accepted before a third comes.
    first.write_all(b"GET / HTTP/1.1\r\nHost: node\r\n\r\n").await.unwrap();
    let mut byte = [0; 1];
    first.read_exact(&mut byte).await.unwrap();
    let mut third = connect(&running).await;
    let read = timeout(Duration::from_millis(300), third.read(&mut byte)).await.unwrap();
    assert!(matches!(read, Ok(0) | Err(_)), "{read:?}");
    drop(first);
    let mut answered = false;
    for _ in 0..50 {
        answered = answered || ask_http1_if_open(connect(&running).await).await;
        sleep(Duration::from_millis(20)).await;
    }
    assert!(answered);
    running.stop().await;
}

async fn ask_http1_if_open(mut stream: TcpStream) -> bool {
    let mut answer = Vec::new();
    let asked = stream.write_all(b"GET / HTTP/1.1\r\nHost: node\r\nConnection: close\r\n\r\n").await;
    asked.is_ok() && stream.read_to_end(&mut answer).await.is_ok() && answer.ends_with(b"hello")
}

async fn connect_http2(running: &RunningNode) -> (SendRequest<Body>, JoinHandle<hyper::Result<()>>) {
    let stream = TokioIo::new(connect(running).await);
    let (sender, connection) = hyper::client::conn::http2::handshake(TokioExecutor::new(), stream).await.unwrap();
    (sender, tokio::spawn(connection))
}

fn request(method: &str, path: &str) -> Request {
    Request::builder().method(method).uri(format!("http://node{path}")).body(Body::empty()).unwrap()
}

#[tokio::test]
async fn idle_http2_connections_are_closed_but_a_quiet_event_stream_is_not() {
    let (event, events) = futures::channel::oneshot::channel::<&str>();
    let events = futures::FutureExt::shared(events);
    let stream = move || std::future::ready(Body::from_stream(futures::stream::once(events.clone())));
    let router = Router::new().route("/events", get(stream)).route("/", get(|| async { "hello" }));
    let listener = PublicListener { server: server(router), ..public_listener(true) };
    let running = RunningNode::start(listener, Gate::new(8, 8)).await;
    let (mut subscriber, _subscription) = connect_http2(&running).await;
    let subscribed = subscriber.send_request(request("GET", "/events")).await.unwrap();

    // This client never acknowledges the server's request to close.
    kept_open(&running, b"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n").await;
    let (mut reader, connection) = connect_http2(&running).await;
    assert_eq!(reader.send_request(request("GET", "/")).await.unwrap().status(), 200);
    timeout(SOON, connection).await.expect("the server never closed").unwrap().unwrap();

    event.send("published").unwrap();
    assert_eq!(to_bytes(Body::new(subscribed.into_body()), 100).await.unwrap(), "published");
    running.stop().await;
}

#[tokio::test]
async fn readers_cannot_take_the_places_that_are_kept_for_devices() {
    let router = Router::new().route("/", get(|| async {}).post(|| async {}));
    let refuse = || axum::response::IntoResponse::into_response(http::StatusCode::SERVICE_UNAVAILABLE);
    let server = HttpServer::new(router, 10 * SOON, 8).with_reader_limit(1, refuse);
    let running = RunningNode::start(PublicListener { server, ..public_listener(true) }, Gate::new(8, 8)).await;
    let (mut reader, _connection) = connect_http2(&running).await;
    assert_eq!(reader.send_request(request("GET", "/")).await.unwrap().status(), 200);

    let (mut further, refused) = connect_http2(&running).await;
    assert_eq!(further.send_request(request("GET", "/")).await.unwrap().status(), 503);
    timeout(SOON, refused).await.expect("the server never closed").unwrap().unwrap();
    let (mut device, _connection) = connect_http2(&running).await;
    assert_eq!(device.send_request(request("POST", "/")).await.unwrap().status(), 200);
    assert_eq!(reader.send_request(request("GET", "/")).await.unwrap().status(), 200);
    running.stop().await;
}

/// The socket stays healthy, so only a limit on the response itself can end this.
#[tokio::test]
async fn an_http2_reader_that_stops_taking_a_response_is_disconnected() {
    let router = Router::new().route("/", get(|| async { vec![0_u8; 1 << 20] }));
    let listener = PublicListener { server: server(router), write_stall_max: PATIENCE, ..public_listener(true) };
    let running = RunningNode::start(listener, Gate::new(8, 8)).await;
    let mut client = hyper::client::conn::http2::Builder::new(TokioExecutor::new());
    client.initial_stream_window_size(1_000);
    let (mut sender, connection) = client.handshake(TokioIo::new(connect(&running).await)).await.unwrap();
    let connection = tokio::spawn(connection);
    let request = http::Request::get("http://node/").body(Body::empty()).unwrap();
    let _unread = sender.send_request(request).await;
    let _closed_somehow = timeout(SOON, connection).await.expect("the server never closed");
    running.stop().await;
}

/// A listener that may hold 1 MiB of requests. `/` reads a body and answers with its length. `/unread` never reads one.
async fn start_with_inbound_limit() -> RunningNode {
    let read = async |body: Body| to_bytes(body, usize::MAX).await.map_or(0, |bytes| bytes.len()).to_string();
    let unread = async |_body: Body| std::future::pending::<()>().await;
    let router = Router::new().route("/", post(read)).route("/tamga.v1.Test/Call", post(read));
    let server = HttpServer::new(router.route("/unread", post(unread)), 10 * SOON, 256).with_inbound_limit(1 << 20);
    RunningNode::start(PublicListener { server, ..public_listener(true) }, Gate::new(64, 64)).await
}

/// Sends `bytes` as the beginning of a request that never ends. The task ends when the server closes the connection.
async fn send_unfinished(running: &RunningNode, http2: bool, path: &str, bytes: Vec<u8>) -> JoinHandle<()> {
    let mut stream = connect(running).await;
    if !http2 {
        let head = format!("POST {path} HTTP/1.1\r\nHost: node\r\nContent-Length: 999999\r\n\r\n");
        return tokio::spawn(async move {
            let _ = stream.write_all(&[head.as_bytes(), &bytes].concat()).await;
            let _ = stream.read_to_end(&mut Vec::new()).await;
        });
    }
    let handshake = hyper::client::conn::http2::handshake(TokioExecutor::new(), TokioIo::new(stream));
    let (mut sender, connection) = handshake.await.unwrap();
    let chunks = futures::stream::iter([Ok::<_, std::io::Error>(bytes)]).chain(futures::stream::pending());
    let request = http::Request::post(format!("http://node{path}")).body(Body::from_stream(chunks)).unwrap();
    tokio::spawn(async move {
        let _ = tokio::join!(connection, sender.send_request(request));
    })
}

#[tokio::test]
async fn unfinished_requests_cannot_exceed_the_inbound_limit_or_lock_out_a_device() {
    const SENT: usize = 200_000;
    let announced = [&[0][..], &(SENT as u32).to_be_bytes()].concat();
    for (http2, path, bytes) in [
        (false, "/", vec![0; SENT]),
        (true, "/", vec![0; SENT]),
        (true, "/unread", vec![0; SENT]),
        (true, "/tamga.v1.Test/Call", announced),
    ] {
        let running = start_with_inbound_limit().await;
        let mut clients = Vec::new();
        for _ in 0..30 {
            clients.push(send_unfinished(&running, http2, path, bytes.clone()).await);
        }
        let open = || clients.iter().filter(|client| !client.is_finished()).count();
        let started = Instant::now();
        while open() * SENT > 1 << 20 {
            assert!(started.elapsed() < SOON, "{path}: {} connections are still open", open());
            sleep(Duration::from_millis(20)).await;
        }
        assert!(open() > 0, "{path}: connections within the limit stay open");

        // The new request is larger than the stalled ones, and comes from the same address.
        sleep(Duration::from_millis(1_100)).await;
        let mut device = connect(&running).await;
        let head = "POST / HTTP/1.1\r\nHost: node\r\nConnection: close\r\nContent-Length: 250000\r\n\r\n";
        device.write_all(&[head.as_bytes(), &vec![0; 250_000]].concat()).await.unwrap();
        let mut answer = String::new();
        timeout(SOON, device.read_to_string(&mut answer)).await.unwrap().unwrap();
        assert!(answer.ends_with("\r\n\r\n250000"), "{path}: {answer}");
        running.task.abort();
    }
}

#[tokio::test]
async fn finished_requests_do_not_count_towards_the_inbound_limit() {
    let running = start_with_inbound_limit().await;
    let handshake = hyper::client::conn::http2::handshake(TokioExecutor::new(), TokioIo::new(connect(&running).await));
    let (mut sender, connection) = handshake.await.unwrap();
    tokio::spawn(connection);
    for _ in 0..30 {
        let request = http::Request::post("http://node/").body(Body::from(vec![0; 200_000])).unwrap();
        let answer = Body::new(sender.send_request(request).await.unwrap().into_body());
        assert_eq!(to_bytes(answer, 100).await.unwrap(), "200000");
    }
    drop(sender);
    running.stop().await;
}

#[tokio::test]
async fn strangers_cannot_take_the_connection_slots_of_nodes_on_the_peer_port() {
    let one = identity();
    let two = identity();
    let pins = pins(&[(&one, 1), (&two, 2)]);
    let patient = PeerListener { handshake_timeout: 100 * SOON, ..peer_listener(&two, &pins) };
    let running = RunningNode::start(patient.with_handshake_limit(2), Gate::new(4, 4)).await;
    let mut silent = VecDeque::from([connect(&running).await, connect(&running).await]);
    for _ in 0..10 {
        silent.push_back(connect(&running).await);
        let displaced = timeout(SOON, silent.pop_front().unwrap().read(&mut [0])).await.unwrap();
        assert!(matches!(displaced, Ok(0) | Err(_)), "{displaced:?}");
    }
    let stream = dial(&one, &pins, 2, running.address).await.unwrap();
    assert_eq!(get_http2(stream).await.unwrap(), "Some(PeerIdentity(NodeId(1)))");
    drop(silent);
    running.stop().await;
}
