//! Runs the files in `packaging/nginx` in a real nginx, in front of a real node, mirror and inbox.

use crate::prelude::*;
use crate::routes::Samples;
use axum::http::Uri;
use std::fs;
use tamga_inbox::{Inbox, Invitee, Platform, Role};
use tamga_tests::http::{ask, post, send, serve};
use tempfile::TempDir;
use tokio::io::{AsyncBufReadExt as _, AsyncWriteExt as _, BufReader};
use tokio::process::Child;

/// The main configuration. nginx runs as one process, so that killing it leaves nothing behind.
const MAIN: &str = "daemon off; master_process off; pid nginx.pid; events {}
    http {
        access_log access.log; error_log error.log; gzip on; client_body_temp_path body; proxy_temp_path proxy;
        fastcgi_temp_path unused; uwsgi_temp_path unused; scgi_temp_path unused;
        include site.conf;
    }";
const FIGURES: [u32; 7] = [900, 500, 495, 200, 290, 5, 5];

fn read_source(path: &str) -> String {
    fs::read_to_string(Path::new(env!("CARGO_MANIFEST_DIR")).join("..").join(path)).unwrap()
}

/// An nginx on loopback. It also listens without TLS, for the tests' own HTTP client.
struct Nginx {
    _process: Child,
    folder: TempDir,
    address: SocketAddr,
    https_url: String,
    _ports: Vec<ReservedPort>,
}

impl Nginx {
    /// Runs a packaged file, in which only addresses and paths are replaced.
    async fn start(file: &str, host: &str, replacements: &[(&str, &str)]) -> Self {
        let folder = tempfile::tempdir().unwrap();
        let ports = ReservedPort::several(2).unwrap();
        let address = ports[0].address();
        let secure = ports[1].address();
        let listeners = format!("listen {address}; listen {secure} ssl;");
        let certificates = format!("/etc/letsencrypt/live/{host}/");
        let common = [("listen 443 ssl;", &*listeners), ("listen [::]:443 ssl;", ""), (&*certificates, "")];
        let mut site = read_source(&format!("packaging/nginx/{file}"));
        for (old, new) in common.iter().chain(replacements) {
            assert!(site.contains(old), "{file} lacks {old}");
            site = site.replace(old, new);
        }
        let key = rcgen::KeyPair::generate_for(&rcgen::PKCS_ECDSA_P256_SHA256).unwrap();
        let certificate = rcgen::CertificateParams::new([host.to_owned()]).unwrap().self_signed(&key).unwrap();
        let write = |name: &str, text: &str| fs::write(folder.path().join(name), text).unwrap();
        write("fullchain.pem", &certificate.pem());
        write("privkey.pem", &key.serialize_pem());
        write("site.conf", &site);
        write("nginx.conf", MAIN);
        let mut command = Command::new("/usr/sbin/nginx");
        command.args(["-e", "stderr", "-c", "nginx.conf", "-p"]).arg(folder.path()).kill_on_drop(true);
        let mut process = command.spawn().expect("nginx is installed");
        until("nginx to listen", async || {
            assert_eq!(process.try_wait().unwrap(), None, "nginx refused {file}");
            TcpStream::connect(address).await
        })
        .await;
        Self { _process: process, folder, address, https_url: format!("https://{secure}"), _ports: ports }
    }

    fn assert_no_address_is_logged(&self) {
        for log in ["access.log", "error.log"] {
            assert_eq!(fs::read_to_string(self.folder.path().join(log)).unwrap(), "", "{log}");
        }
    }

    async fn start_proxy(node: SocketAddr) -> Self {
        Self::start_proxy_with_backup(node, node).await
    }

    async fn start_proxy_with_backup(first: SocketAddr, backup: SocketAddr) -> Self {
        let [first, backup] = [first, backup].map(|node| node.to_string());
        let replacements = [("10.0.0.1:8443", &*first), ("10.0.0.2:8443", &*backup), ("/var/cache/", "")];
        Self::start("tamga-proxy.conf", "results.example", &replacements).await
    }

    async fn fetch(&self, path: &str, headers: &[(&str, &str)]) -> Answer {
        ask(self.address, "GET", path, headers).await.unwrap()
    }

    /// Has twenty readers ask at once.
    async fn fetch_together(&self, path: &str) -> Vec<Answer> {
        join_all((0..20).map(|_| self.fetch(path, &[]))).await
    }

    async fn wait_for(&self, path: &str, is_expected: impl Fn(&Answer) -> bool) {
        wait_for(self.address, path, is_expected).await;
    }
}

fn cache_status(answer: &Answer) -> &str {
    answer.header("x-cache-status").unwrap_or_default()
}

/// An observer organisation with an inbox.
struct Observers(Reader);

impl Observers {
    async fn new() -> Self {
        let reader = Reader::new();
        reader.set("TAMGA_PASSPHRASE", "six random words for the coalition");
        fs::write(reader.desk().join("stations.csv"), "УИК\n1\n2\n").unwrap();
        fs::write(reader.desk().join("candidates.csv"), "ФИО,Пол\nАсанов,м\nБекова,ж\n").unwrap();
        let mut observers = Self(reader);
        let lists = "--stations stations.csv --candidates candidates.csv --rule kyrgyz-law --day 2025-01-26";
        observers.run(&format!("tamga inbox create inbox {lists} --url https://inbox.example")).await;
        observers
    }

    /// Founds a parallel count, whose one node listens on `node` and has the guide's settings for a proxy.
    async fn with_ledger(node: SocketAddr) -> Self {
        let mut observers = Self::new().await;
        observers.0.use_free_ports("127.0.0.1:", &["7001", "9001"]);
        observers.0.substitute("URL", &format!("http://{node}"));
        let init = "tamga-node init node --node 1 --organisation own --organisation-keys keys";
        observers.run(&format!("{init} --address 127.0.0.1:7001 --public {node} --admin 127.0.0.1:9001")).await;
        let founded = observers.run("tamga --json inbox found inbox node --key keys/record.key").await;
        observers.0.set("TAMGA_GENESIS", founded["election_id"].as_str().unwrap());
        let guide = read_source("docs/guides/publishing.md");
        let settings = guide.split("```").find_map(|block| block.strip_prefix("toml\n")).unwrap();
        let path = observers.0.desk().join("node/node.toml");
        let mut config: toml::Table = fs::read_to_string(&path).unwrap().parse().unwrap();
        config.extend(settings.parse::<toml::Table>().unwrap());
        fs::write(path, toml::to_string(&config).unwrap()).unwrap();
        observers.run("tamga-node run --config node/node.toml").await;
        observers.run("tamga inbox connect inbox URL --key keys/record.key").await;
        observers
    }

    /// Runs a command that must succeed, and returns its output if that is JSON.
    async fn run(&mut self, command: &str) -> Value {
        serde_json::from_str(&self.0.run(0, command).await.out).unwrap_or_default()
    }

    fn open_inbox(&self) -> Inbox {
        Inbox::open(Platform::system(), &self.0.desk().join("inbox")).unwrap()
    }

    /// Adds a typed copy to the inbox, and returns the digest of its photograph.
    fn add_copy(&self, station: u8) -> Digest {
        crate::inbox_filing::confirm_copy(&self.open_inbox(), station.into(), &FIGURES)
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = ".ci/run: needs nginx"]
async fn proxy_shares_responses_and_never_serves_a_stale_photograph() {
    let node = ReservedPort::new().unwrap();
    let mut observers = Observers::with_ledger(node.address()).await;
    let digests = [1, 2].map(|station| observers.add_copy(station));
    observers.run("tamga inbox file inbox").await;
    let proxy = Nginx::start_proxy(node.address()).await;
    let [removed, kept] = digests.map(|digest| format!("/documents/{digest}"));
    for path in [&*removed, &*kept, "/ru/", "/checkpoint", "/api/v1/results", "/en/tables/stations.csv"] {
        until(&format!("twenty readers to share one request for {path}"), async || {
            let answers = proxy.fetch_together(path).await;
            let passed_on =
                answers.iter().filter(|answer| answer.status != 200 || cache_status(answer) != "HIT").count();
            if passed_on <= 1 { Ok(()) } else { Err(passed_on) }
        })
        .await;
    }
    check_unshared_responses(&proxy).await;
    assert_eq!(proxy.fetch(&kept, &[("Range", "bytes=0-1")]).await.body, b"\xff\xd8");

    observers.run(&format!("tamga documents take-down {} URL --by own --reason face --out vote", digests[0])).await;
    observers.run("tamga record submit vote URL --key keys/record.key --yes").await;
    proxy.wait_for(&removed, |answer| answer.status == 451 && cache_status(answer) == "HIT").await;
    assert!(proxy.fetch_together(&removed).await.iter().all(|answer| answer.status == 451));

    // Without a node, the proxy cannot know whether the other photograph has been taken down too.
    observers.0.stop_nodes().await;
    for path in [&*kept, "/checkpoint"] {
        proxy.wait_for(path, |answer| answer.status == 502).await;
    }
    assert!(proxy.fetch_together(&kept).await.iter().all(|answer| answer.status == 502));
    proxy.wait_for("/ru/", |answer| answer.status == 200 && cache_status(answer) == "STALE").await;
    proxy.assert_no_address_is_logged();
}

/// No reader gets a response that was meant for another, and redirects bypass the cache and its lock.
async fn check_unshared_responses(proxy: &Nginx) {
    for language in ["ru", "en"] {
        for path in ["/", "/p/ABC"] {
            let answer = proxy.fetch(path, &[("Accept-Language", language)]).await;
            assert_eq!((answer.header("location"), cache_status(&answer)), (Some(&*format!("/{language}{path}")), ""));
        }
    }
    for media in ["application/json", "application/cbor"] {
        assert_eq!(proxy.fetch("/api/v1/receipts/0", &[("Accept", media)]).await.header("content-type"), Some(media));
    }
    for (accepted, sent) in [("br, gzip", Some("gzip")), ("br", None), ("gzip;q=0", None), ("gzip;q=0.5", Some("gzip"))]
    {
        assert_eq!(proxy.fetch("/ru/", &[("Accept-Encoding", accepted)]).await.header("content-encoding"), sent);
    }
    for path in ["/ru/?x=1", "/ru/gzip", "/tile/0/999"] {
        assert!(proxy.fetch_together(path).await.iter().all(|answer| cache_status(answer) == "MISS"), "{path}");
    }
    let refusal = post(proxy.address, "/api/v1/inquiries", "application/cbor", b"no inquiry").await.unwrap();
    assert_eq!((refusal.status, refusal.header("content-type")), (400, Some("application/problem+json")));
}

/// Returns the data of each event in a stream, as it arrives.
async fn open_events(address: SocketAddr, target: &str, encoding: &str) -> impl AsyncFnMut() -> Value + use<> {
    let mut stream = TcpStream::connect(address).await.unwrap();
    let request = format!("GET {target} HTTP/1.0\r\nAccept-Encoding: {encoding}\r\n\r\n");
    stream.write_all(request.as_bytes()).await.unwrap();
    let mut lines = BufReader::new(stream).lines();
    async move || loop {
        let line = timeout(GENEROUS, lines.next_line()).await.unwrap().unwrap().expect("the stream stays open");
        if let Some(data) = line.strip_prefix("data: ") {
            return serde_json::from_str(data).unwrap();
        }
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = ".ci/run: needs nginx"]
async fn every_route_answers_through_the_proxy_as_at_the_node_in_both_encodings() {
    let mut rehearsal = Rehearsal::open(Plan::whole_day(3)).await;
    day::pass(&rehearsal).await;
    let samples = Samples::file(&rehearsal).await;
    rehearsal.node_mut(1).kill().await;
    let mut config: toml::Table = fs::read_to_string(rehearsal.config_file(1)).unwrap().parse().unwrap();
    config["public"].as_table_mut().unwrap().insert("address".to_owned(), "https://results.example".into());
    fs::write(rehearsal.config_file(1), toml::to_string(&config).unwrap()).unwrap();
    rehearsal.restart(1).await;
    samples.wait_until_served(&rehearsal, 1).await;
    let node = rehearsal.public(1);
    let describe = |answer: &Answer| {
        (answer.status, ["content-type", "content-encoding"].map(|name| answer.header(name).map(str::to_owned)))
    };
    for order in [["gzip", "identity"], ["identity", "gzip"]] {
        let proxy = Nginx::start_proxy(node).await;
        let mut changing = Vec::new();
        for call in samples.list_calls(&rehearsal, 1).await {
            let target = &call.target;
            if call.is_stream {
                for encoding in order {
                    let mut next_event = open_events(proxy.address, target, encoding).await;
                    assert!(next_event().await.is_object(), "{target}");
                }
                continue;
            }
            let before = join_all(order.map(|encoding| call.send(node, encoding))).await;
            for (encoding, before) in order.into_iter().zip(before) {
                let proxied = call.send(proxy.address, encoding).await;
                assert_eq!(describe(&proxied), describe(&before), "{target}, {encoding} of {order:?}");
                // Some answers have a time or an age in them.
                if target == "/api/v1/nodes" || call.send(node, encoding).await.body != before.body {
                    changing.push(target.clone());
                } else {
                    assert!(proxied.body == before.body, "{target}, {encoding} of {order:?}");
                }
            }
        }
        assert!(changing.len() < 16, "{changing:?}");
    }

    let proxy = Nginx::start_proxy(node).await;
    let size = found(node, "/api/v1/checkpoint").await.json()["size"].clone();
    let target = format!("/api/v1/entries?follow=true&kind=custody&from={size}");
    let mut next_event = open_events(proxy.address, &target, "gzip").await;
    assert_eq!(next_event().await["more"], false);
    day::enter_equipment(&rehearsal).await;
    while next_event().await["body"]["serial"] != day::SERIALS[1] {}
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = ".ci/run: needs nginx"]
async fn proxy_serves_a_new_ledger_at_the_address_of_a_rehearsal() {
    let node = ReservedPort::new().unwrap();
    let proxy = Nginx::start_proxy(node.address()).await;
    assert_eq!(proxy.fetch("/checkpoint", &[]).await.status, 502);
    for _ in 0..2 {
        let mut observers = Observers::with_ledger(node.address()).await;
        let tile = found(node.address(), "/tile/0/000.p/1").await.body;
        proxy.wait_for("/tile/0/000.p/1", |answer| answer.body == tile).await;
        observers.run(&format!("tamga audit {}", proxy.https_url)).await;
        observers.0.stop_nodes().await;
        assert_eq!(cache_status(&proxy.fetch("/tile/0/000.p/1?x=1", &[]).await), "HIT");
    }
}

/// Starts a stand-in for a node, which answers 503 to the requests that `is_refused` selects.
async fn start_stand_in(is_refused: fn(&str) -> bool) -> SocketAddr {
    let answer =
        async move |uri: Uri| if is_refused(uri.path()) { StatusCode::SERVICE_UNAVAILABLE } else { StatusCode::OK };
    serve(Router::new().fallback(answer)).await.0
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = ".ci/run: needs nginx"]
async fn proxy_asks_the_backup_after_a_503_and_survives_a_503_from_both() {
    let damaged = start_stand_in(|_| true).await;
    let backup = start_stand_in(|path| path.contains("/events")).await;
    let proxy = Nginx::start_proxy_with_backup(damaged, backup).await;
    for path in ["/checkpoint", "/api/v1/results", "/api/v1/receipts/0", "/en/", "/tile/0/000"] {
        assert_eq!(proxy.fetch(path, &[]).await.status, 200, "{path}");
        assert!(proxy.fetch("/api/v1/events", &[]).await.status >= 502);
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = ".ci/run: needs nginx"]
async fn mirror_passes_an_audit_and_has_the_documented_headers() {
    let node = ReservedPort::new().unwrap();
    let mut observers = Observers::with_ledger(node.address()).await;
    observers.run("tamga mirror URL site").await;
    observers.0.stop_nodes().await;
    let site = observers.0.desk().join("site");
    let mirror = Nginx::start("tamga-mirror.conf", "mirror.example", &[("/srv/tamga", site.to_str().unwrap())]).await;
    observers.run(&format!("tamga audit {}", mirror.https_url)).await;
    let checkpoint = found(mirror.address, "/checkpoint").await;
    let tile = format!("/tile/0/000.p/{}", checkpoint.text().lines().nth(1).unwrap());
    for (path, status, media, caching) in [
        ("/", 200, "text/html; charset=utf-8", "no-cache"),
        ("/ru/stations/1", 200, "text/html; charset=utf-8", "no-cache"),
        ("/checkpoint", 200, "text/plain; charset=utf-8", "no-cache"),
        ("/api/v1/genesis", 200, "application/octet-stream", "no-cache"),
        (&tile, 200, "application/octet-stream", "public, max-age=31536000, immutable"),
        ("/tile/0/999", 404, "text/html; charset=utf-8", "no-store"),
    ] {
        let answer = mirror.fetch(path, &[]).await;
        let headers = ["content-type", "cache-control", "access-control-allow-origin"].map(|name| answer.header(name));
        assert_eq!((answer.status, headers), (status, [media, caching, "*"].map(Some)), "{path}");
    }
    for (path, target) in [("/ru/records/4", "/ru/verify#4"), ("/p/1-AB", "/ky/p/1-AB")] {
        assert_eq!(mirror.fetch(path, &[]).await.header("location"), Some(target));
    }
    mirror.assert_no_address_is_logged();
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = ".ci/run: needs nginx"]
async fn inbox_receives_the_largest_copy_and_nginx_keeps_no_trace_of_it() {
    let port = ReservedPort::new().unwrap();
    let inbox = port.address().to_string();
    let mut observers = Observers::new().await;
    let people = observers.open_inbox().invite(&[Role::Volunteer, Role::Typist].map(Invitee::new), None).unwrap();
    observers.run(&format!("tamga inbox start inbox --listen {inbox} --url https://inbox.example &")).await;
    let page = until("the inbox to listen", async || get(port.address(), "/v/").await).await;
    let nginx = Nginx::start("tamga-inbox.conf", "inbox.example", &[("127.0.0.1:8080", &inbox)]).await;
    // An upload now fails if nginx tries to write it to disk.
    let bodies = nginx.folder.path().join("body");
    fs::remove_dir(&bodies).unwrap();
    fs::write(&bodies, "").unwrap();

    let [pages_max, bytes_max] = ["data-pages-max=\"", "data-bytes-max=\""]
        .map(|name| page.text().split_once(name).unwrap().1.split('"').next().unwrap().parse::<usize>().unwrap());
    let bearer = format!("Bearer {}", people[0].token);
    let headers = [("Authorization", &*bearer)];
    let forms = nginx.fetch("/v/api/forms", &headers).await.json();
    let mut images = Vec::new();
    for shade in (1_u8..).take(pages_max) {
        let small = jpeg(&shade.to_string());
        let (start, end) = small.split_at(small.len() - 2);
        let page = [start, &vec![shade; bytes_max - small.len()], end].concat();
        let answer = send(nginx.address, ("POST", "/v/api/pages"), &headers, &page, GENEROUS).await.unwrap();
        images.push(answer.json()["image"].take());
    }
    let copy =
        json!({ "id": "1", "election": forms["election"], "station": 1, "unit": 1, "figures": [], "images": images });
    let body = copy.to_string().into_bytes();
    let answer = send(nginx.address, ("POST", "/v/api/copies"), &headers, &body, GENEROUS).await.unwrap();
    assert_eq!(answer.json(), json!({ "delivered": "1" }));

    let form = format!("token={}", people[1].token);
    for (origin, status) in [("https://inbox.example", 303), ("https://elsewhere.example", 403)] {
        let headers = [("Origin", origin), ("Content-Type", "application/x-www-form-urlencoded")];
        let answer = send(nginx.address, ("POST", "/s"), &headers, form.as_bytes(), GENEROUS).await.unwrap();
        assert_eq!(answer.status, status, "{origin}");
    }
    nginx.assert_no_address_is_logged();
}
