//! Reads a ledger through proxies, and from servers that refuse or redirect requests.

#![allow(clippy::disallowed_methods, reason = "tests dial their own servers")]

use super::{World, ledger, respond_with_file, serve};
use std::io::{BufRead as _, BufReader, Read as _, Write as _};
use std::net::{Shutdown, TcpListener, TcpStream};
use std::process::{Command, Stdio};
use std::sync::mpsc::{Receiver, channel};
use std::time::Duration;
use tamga_test_client::copy::{CheckpointArchive, MemoryCopy};
use tamga_test_election::copy::write;

/// The program takes this short form of the loopback address for a remote name, so nothing can leave the machine.
const REMOTE: &str = "127.1";

/// Prepares to run the program with only these proxy variables.
fn command_with(variables: &[(&str, &str)]) -> Command {
    let mut command = Command::new(env!("CARGO_BIN_EXE_tamga"));
    for name in ["ALL_PROXY", "HTTP_PROXY", "HTTPS_PROXY", "NO_PROXY"] {
        command.env_remove(name).env_remove(name.to_lowercase());
    }
    command.envs(variables.iter().copied()).env("TAMGA_LANG", "en");
    command
}

/// Runs a command on the test ledger's election. Returns the exit code and all output.
fn run_with(variables: &[(&str, &str)], arguments: &[&str]) -> (i32, String) {
    let genesis = ledger().world.scribe.election().to_string();
    let output = command_with(variables).args(arguments).args(["--genesis", &genesis]).output().unwrap();
    (output.status.code().unwrap(), String::from_utf8([output.stdout, output.stderr].concat()).unwrap())
}

/// Serves the test ledger, and answers unknown paths with `missing`.
fn serve_copy(missing: u16) -> String {
    serve(move |path, _| match respond_with_file(&ledger().folder.path().join(path)) {
        (200, file) => Some((200, file)),
        _ => Some((missing, Vec::new())),
    })
}

/// Starts a SOCKS5 proxy (RFC 1928) that connects every request to `server`. Returns its URL, and the names and ports
/// that it is asked for.
fn start_socks_proxy(server: &str) -> (String, Receiver<String>) {
    let server = server.trim_start_matches("http://").to_owned();
    let listener = TcpListener::bind("127.0.0.1:0").unwrap();
    let url = format!("socks5://{}", listener.local_addr().unwrap());
    let (sender, requests) = channel();
    std::thread::spawn(move || {
        for client in listener.incoming() {
            let mut client = client.unwrap();
            let read = |mut client: &TcpStream, length: usize| {
                let mut bytes = vec![0; length];
                client.read_exact(&mut bytes).unwrap();
                bytes
            };
            assert_eq!(read(&client, 3), [5, 1, 0]);
            client.write_all(&[5, 0]).unwrap();
            assert_eq!(read(&client, 4), [5, 1, 0, 3], "the proxy must get the name, not an address");
            let name = String::from_utf8(read(&client, read(&client, 1)[0].into())).unwrap();
            let port = u16::from_be_bytes(read(&client, 2).try_into().unwrap());
            let _ = sender.send(format!("{name}:{port}"));
            client.write_all(&[5, 0, 0, 1, 0, 0, 0, 0, 0, 0]).unwrap();
            let server = TcpStream::connect(&server).unwrap();
            for (from, to) in [(&client, &server), (&server, &client)] {
                let [mut from, mut to] = [from, to].map(|stream| stream.try_clone().unwrap());
                std::thread::spawn(move || {
                    std::io::copy(&mut from, &mut to).and_then(|_| to.shutdown(Shutdown::Write))
                });
            }
        }
    });
    (url, requests)
}

/// Opens a port that must only be reached through a proxy. Returns it with its remote-looking `HOST:PORT`.
fn open_forbidden_port() -> (TcpListener, String) {
    let listener = TcpListener::bind("127.0.0.1:0").unwrap();
    listener.set_nonblocking(true).unwrap();
    let address = format!("{REMOTE}:{}", listener.local_addr().unwrap().port());
    (listener, address)
}

#[test]
fn reading_and_webhooks_go_through_a_socks_proxy_or_not_at_all() {
    let (direct, address) = open_forbidden_port();
    let url = format!("http://{address}");
    let (proxy, requests) = start_socks_proxy(&serve_copy(404));
    let (code, text) = run_with(&[("ALL_PROXY", &proxy)], &["checkpoint", &url]);
    assert_eq!(code, 0, "{text}");
    assert_eq!(requests.try_iter().last(), Some(address.clone()));

    let state = tempfile::tempdir().unwrap();
    let copy = ledger().folder.path().to_str().unwrap();
    let state = state.path().to_str().unwrap();
    let watch = ["watch", copy, "/no/copy", "--once", "--no-follow", "--state", state, "--webhook", &url];
    run_with(&[("https_proxy", &proxy)], &watch);
    assert_eq!(requests.try_recv(), Ok(address));

    let closing = serve(|_, _| None);
    for (proxy, cause) in [("sock5://127.0.0.1:9050", "ALL_PROXY is not"), (&closing, "HTTP proxy 127.0.0.1")] {
        let (code, text) = run_with(&[("ALL_PROXY", proxy)], &["checkpoint", &url]);
        assert!(code == 2 && text.contains(cause), "{text}");
    }
    assert!(direct.accept().is_err(), "the proxy was bypassed");
}

#[test]
fn http_proxy_forwards_plain_requests_and_its_ban_on_tunnels_is_explained() {
    let (direct, address) = open_forbidden_port();
    let url = format!("http://{address}");
    let prefix = format!("{url}/");
    // Like Squid as installed, it needs the whole URL, and opens no tunnel to this port.
    let proxy = serve(move |target, _| match target.strip_prefix(&prefix) {
        Some(path) => Some(respond_with_file(&ledger().folder.path().join(path))),
        None => Some((403, Vec::new())),
    });
    let (code, text) = run_with(&[("http_proxy", &proxy)], &["audit", &url]);
    assert_eq!(code, 0, "{text}");
    let (code, text) = run_with(&[("http_proxy", &proxy)], &["checkpoint", &format!("https://{address}")]);
    let rule = format!("acl SSL_ports port {}", direct.local_addr().unwrap().port());
    assert!(code == 2 && text.contains(&rule), "{text}");
    assert!(direct.accept().is_err(), "the proxy was bypassed");
}

#[test]
fn every_request_on_a_connection_to_a_proxy_has_the_whole_url_and_the_login() {
    let listener = TcpListener::bind("127.0.0.1:0").unwrap();
    let proxy = format!("http://Aladdin:open%20sesame@{}", listener.local_addr().unwrap());
    let (sender, heads) = channel();
    std::thread::spawn(move || {
        for (connection, stream) in listener.incoming().enumerate() {
            let sender = sender.clone();
            let mut stream = stream.unwrap();
            let mut lines = BufReader::new(stream.try_clone().unwrap()).lines().map_while(Result::ok);
            std::thread::spawn(move || {
                while let Some(first) = lines.next() {
                    let headers: Vec<String> = lines.by_ref().take_while(|line| !line.is_empty()).collect();
                    let path = first.split(' ').nth(1).unwrap().trim_start_matches("http://127.1:1/");
                    let (status, body) = respond_with_file(&ledger().folder.path().join(path.trim_start_matches('/')));
                    let _ = sender.send((connection, first, headers));
                    let head = format!("HTTP/1.1 {status} -\r\nContent-Length: {}\r\n\r\n", body.len());
                    let _ = stream.write_all(&[head.as_bytes(), &body].concat());
                }
            });
        }
    });
    let (code, text) = run_with(&[("ALL_PROXY", &proxy)], &["checkpoint", "http://127.1:1"]);
    assert_eq!(code, 0, "{text}");
    let heads: Vec<_> = heads.try_iter().collect();
    assert!(heads.iter().filter(|(connection, ..)| *connection == 0).count() > 1, "no connection was reused");
    for (_, first, headers) in heads {
        assert!(first.contains(" http://127.1:1/"), "{first}");
        let login = "proxy-authorization: Basic QWxhZGRpbjpvcGVuIHNlc2FtZQ==";
        assert!(headers.iter().any(|header| header == login), "{headers:?}");
    }
}

#[test]
fn alarm_is_repeated_by_later_runs_until_each_recipient_has_taken_it() {
    let folder = tempfile::tempdir().unwrap();
    let [state, log] = ["state", "log"].map(|name| folder.path().join(name).display().to_string());
    let (sender, posts) = channel();
    let mut statuses = [503].into_iter();
    let url = serve(move |_, body| {
        sender.send(serde_json::from_slice::<serde_json::Value>(body).unwrap()).unwrap();
        Some((statuses.next().unwrap_or(200), Vec::new()))
    });
    let copy = ledger().folder.path().to_str().unwrap();
    let run = |sources: &[&str], command: &str| {
        let options = ["--json", "watch", "--once", "--no-follow", "--state", &state, "--webhook", &url];
        let (code, text) = run_with(&[], &[&options, &["--command", command][..], sources].concat());
        let round: serde_json::Value = serde_json::from_str(text.lines().next().unwrap()).unwrap();
        let failed = round["undelivered"].as_array().unwrap().iter().map(|one| one["recipient"].to_string());
        (code, failed.collect::<String>().replace('"', " "))
    };
    assert_eq!(run(&[copy, "/no/copy"], "exit 75"), (2, " webhook  command ".to_owned()));
    assert_eq!(run(&[copy, "/no/copy"], "exit 75"), (2, " command ".to_owned()));
    // No source is down any more, so only the undelivered alarm sets the exit code.
    assert_eq!(run(&[copy], "exit 75"), (2, " command ".to_owned()));
    assert_eq!(run(&[copy], &format!("cat >> {log}")), (0, String::new()));
    let taken: serde_json::Value = serde_json::from_slice(&std::fs::read(log).unwrap()).unwrap();
    assert_eq!(taken["alarm"], "unreachable");
    assert_eq!(posts.try_iter().collect::<Vec<_>>(), [taken.clone(), taken]);
}

#[test]
fn submission_goes_through_the_proxy() {
    let mut world = World::newest().opened();
    let copy = MemoryCopy::new(&world, &CheckpointArchive::new());
    let folder = tempfile::tempdir().unwrap();
    write(&copy.files, &folder.path().join("copy")).unwrap();
    std::fs::write(folder.path().join("record"), world.identify(1, "10000000000001").to_bytes()).unwrap();
    let (direct, address) = open_forbidden_port();
    let (proxy, requests) = start_socks_proxy(&serve(|_, _| None));
    let line = format!("record submit record copy --yes --genesis {} --node 1={address}", copy.election);
    let mut command = command_with(&[("ALL_PROXY", &proxy)]);
    let mut program = command.args(line.split(' ')).current_dir(folder.path()).stdout(Stdio::null()).spawn().unwrap();
    let asked = requests.recv_timeout(Duration::from_secs(60));
    program.kill().and_then(|()| program.wait()).unwrap();
    assert_eq!(asked, Ok(address));
    assert!(direct.accept().is_err(), "the proxy was bypassed");
}

#[test]
fn refusal_is_reported_with_its_status_and_does_not_hide_the_static_files() {
    let (code, text) = run_with(&[], &["checkpoint", &serve(|_, _| Some((403, Vec::new())))]);
    assert!(code == 2 && text.contains("status 403") && !text.contains("public"), "{text}");
    let (code, text) = run_with(&[], &["audit", &serve_copy(403)]);
    assert_eq!(code, 0, "{text}");
}

#[test]
fn redirect_is_named_and_not_followed() {
    let (target, new) = open_forbidden_port();
    let listener = TcpListener::bind("127.0.0.1:0").unwrap();
    let old = format!("http://{}", listener.local_addr().unwrap());
    let response = format!("HTTP/1.1 301 -\r\nLocation: http://{new}/ledger/checkpoint\r\nConnection: close\r\n\r\n");
    std::thread::spawn(move || {
        for mut stream in listener.incoming().flatten() {
            let _ = stream.read(&mut [0; 4_096]).and_then(|_| stream.write_all(response.as_bytes()));
        }
    });
    let (code, text) = run_with(&[], &["checkpoint", &old]);
    assert!(code == 2 && text.contains(&format!("{old} redirects to http://{new}/ledger (status 301)")), "{text}");
    assert!(target.accept().is_err());
}
