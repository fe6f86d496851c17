//! A minimal HTTP/1.1 client that makes one request per connection, and a server for mocks.

use crate::wait::{block_on, until};
use axum::Router;
use std::net::SocketAddr;
use std::time::Duration;
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
use tokio::net::{TcpListener, TcpStream};
use tokio::task::JoinHandle;
use tokio::time::timeout;

const WITHIN: Duration = Duration::from_secs(20);

/// An HTTP response.
#[derive(Debug, Clone)]
pub struct Answer {
    /// The status code.
    pub status: u16,
    /// The headers in the order received, with lower-case names.
    pub headers: Vec<(String, String)>,
    /// The body.
    pub body: Vec<u8>,
}

impl Answer {
    /// Returns the first header with this name, which must be in lower case.
    #[must_use]
    pub fn header(&self, name: &str) -> Option<&str> {
        self.headers.iter().find(|(found, _)| found == name).map(|(_, value)| value.as_str())
    }

    /// Returns the cookie that the response sets, as a browser would send it back.
    #[must_use]
    pub fn cookie(&self) -> Option<&str> {
        self.header("set-cookie")?.split(';').next()
    }

    /// Returns the body as text.
    #[must_use]
    pub fn text(&self) -> &str {
        str::from_utf8(&self.body).unwrap()
    }

    /// Parses the body as JSON.
    #[must_use]
    pub fn json(&self) -> serde_json::Value {
        serde_json::from_slice(&self.body).unwrap_or_else(|error| panic!("{error}: {self:?}"))
    }

    /// Checks that the response is a problem document, and returns the last part of its type.
    #[must_use]
    pub fn problem(&self) -> String {
        assert_eq!(self.header("content-type"), Some("application/problem+json"), "{self:?}");
        let problem = self.json();
        assert_eq!(problem["status"], self.status);
        problem["type"].as_str().unwrap().strip_prefix("urn:tamga:problem:").unwrap().to_owned()
    }
}

/// Sends a GET request without TLS.
///
/// # Errors
/// If no complete response arrives.
pub async fn get(address: SocketAddr, path: &str) -> std::io::Result<Answer> {
    ask(address, "GET", path, &[]).await
}

/// Like [`get`], but blocks the thread, and panics if no complete response arrives.
#[must_use]
pub fn get_blocking(address: SocketAddr, path: &str) -> Answer {
    block_on(get(address, path)).unwrap_or_else(|error| panic!("{path}: {error}"))
}

/// Sends a request with the given method and headers.
///
/// # Errors
/// If no complete response arrives.
pub async fn ask(address: SocketAddr, method: &str, path: &str, headers: &[(&str, &str)]) -> std::io::Result<Answer> {
    send(address, (method, path), headers, &[], WITHIN).await
}

/// Sends a POST request.
///
/// # Errors
/// If no complete response arrives.
pub async fn post(address: SocketAddr, path: &str, media: &str, body: &[u8]) -> std::io::Result<Answer> {
    send(address, ("POST", path), &[("Content-Type", media)], body, WITHIN).await
}

/// Sends a request with a body, and waits up to `within` for the response. `headers` may replace the `Host` header.
///
/// # Errors
/// If no complete response arrives.
pub async fn send(
    address: SocketAddr,
    (method, path): (&str, &str),
    headers: &[(&str, &str)],
    body: &[u8],
    within: Duration,
) -> std::io::Result<Answer> {
    let mut head = format!("{method} {path} HTTP/1.1\r\n");
    let lacks = |wanted: &str| !headers.iter().any(|(name, _)| name.eq_ignore_ascii_case(wanted));
    if lacks("host") {
        head += &format!("Host: {address}\r\n");
    }
    head.extend(headers.iter().map(|(name, value)| format!("{name}: {value}\r\n")));
    if lacks("content-length") && (method == "POST" || !body.is_empty()) {
        head += &format!("Content-Length: {}\r\n", body.len());
    }
    head += "Connection: close\r\n\r\n";
    let bytes = timeout(within, exchange(address, &[head.as_bytes(), body].concat())).await??;
    parse(&bytes).ok_or_else(|| std::io::Error::other(format!("no HTTP answer to {path}: {bytes:?}")))
}

/// Like [`get`], but requires status 200.
///
/// # Panics
/// If the request fails or the status is not 200.
pub async fn found(address: SocketAddr, path: &str) -> Answer {
    let answer = get(address, path).await.unwrap_or_else(|error| panic!("{path}: {error}"));
    assert_eq!(answer.status, 200, "{path}: {}", String::from_utf8_lossy(&answer.body));
    answer
}

/// Repeats a GET request until its response satisfies `holds`, and returns that response.
pub async fn wait_for(address: SocketAddr, path: &str, holds: impl Fn(&Answer) -> bool) -> Answer {
    until(path, async || match get(address, path).await {
        Ok(answer) if holds(&answer) => Ok(answer),
        Ok(answer) => Err(format!("{}: {}", answer.status, String::from_utf8_lossy(&answer.body))),
        Err(error) => Err(error.to_string()),
    })
    .await
}

/// Repeats a GET request until its response contains `text`.
pub async fn wait_for_text(address: SocketAddr, path: &str, text: &str) {
    wait_for(address, path, |answer| answer.text().contains(text)).await;
}

/// Writes bytes to a new connection, and reads until the other side closes it.
///
/// # Errors
/// Returns any I/O error on the connection.
pub async fn exchange(address: SocketAddr, bytes: &[u8]) -> std::io::Result<Vec<u8>> {
    let mut stream = TcpStream::connect(address).await?;
    stream.write_all(bytes).await?;
    let mut answer = Vec::new();
    stream.read_to_end(&mut answer).await?;
    Ok(answer)
}

/// Serves `router` on a free loopback port. Returns the address, and the task that accepts connections.
pub async fn serve(router: Router) -> (SocketAddr, JoinHandle<()>) {
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    (listener.local_addr().unwrap(), tokio::spawn(async { axum::serve(listener, router).await.unwrap() }))
}

fn parse(bytes: &[u8]) -> Option<Answer> {
    let end = bytes.windows(4).position(|window| window == b"\r\n\r\n")?;
    let head = str::from_utf8(&bytes[..end]).ok()?;
    let mut lines = head.split("\r\n");
    let status = lines.next()?.split(' ').nth(1)?.parse().ok()?;
    let headers: Vec<(String, String)> = lines
        .filter_map(|line| line.split_once(':'))
        .map(|(name, value)| (name.to_lowercase(), value.trim().to_owned()))
        .collect();
    let body = bytes[end + 4..].to_vec();
    let chunked = headers.iter().any(|(name, value)| name == "transfer-encoding" && value == "chunked");
    let body = if chunked { unchunked(&body)? } else { body };
    Some(Answer { status, headers, body })
}

fn unchunked(mut bytes: &[u8]) -> Option<Vec<u8>> {
    let mut body = Vec::new();
    loop {
        let line = bytes.windows(2).position(|window| window == b"\r\n")?;
        let length = usize::from_str_radix(str::from_utf8(&bytes[..line]).ok()?, 16).ok()?;
        if length == 0 {
            return Some(body);
        }
        let from = line + 2;
        body.extend_from_slice(bytes.get(from..from + length)?);
        bytes = bytes.get(from + length + 2..)?;
    }
}
