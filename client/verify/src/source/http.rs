//! Reads a ledger from a node's public listener or from a mirror, over HTTP or HTTPS.

use super::agent::build_agent;
use super::page::is_wrong_content;
use super::tls::{TrustedKeys, is_refused, split_pin};
use super::{
    CheckpointListing, DraftAnswer, DraftQuestion, FetchOutcome, LeafPage, Resource, Source, SourceError,
    describe_proxy, is_page,
};
use std::io::{ErrorKind, Read as _};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Duration, Instant};
use tamga_ledger::ids::{Digest, RecordId};
use tamga_ledger::kinds::Kind;
use tamga_ledger::nodes::Nodes;
use tamga_ledger::tree::{LeafIndex, TreeSize};
use tamga_net::credit_progress;

/// The maximum number of characters of a server's message that are shown to users.
const TEXT_MAX: usize = 300;
/// The maximum size of a lookup response.
const LOOKUP_BYTES_MAX: u64 = 256 * 1024;
/// The maximum size of a page of archived checkpoints: a hundred escaped notes of up to 64 KiB each, plus metadata.
const LIST_BYTES_MAX: u64 = 16 << 20;

/// How long a connection may be quiet.
const QUIET_MAX: Duration = Duration::from_secs(60);

/// How long one request may wait in total for a server that is busy.
const BUSY_WAIT_MAX: Duration = Duration::from_secs(60);

/// The first pause before a busy server is asked again. Each further one is twice as long.
const FIRST_PAUSE: Duration = Duration::from_millis(250);

/// How long one request may wait in total for a failing gateway that names no delay. The server behind it may be gone
/// for good, and the caller may have other sources.
const GATEWAY_WAIT_MAX: Duration = Duration::from_secs(10);

/// How often a request is repeated after its connection was dropped. Several pooled connections may expire together.
const DROPS_MAX: usize = 3;

/// The folders whose files are large and never change, so that an interrupted download can be resumed.
const RESUMABLE: [&str; 2] = ["tile/entries/", "documents/"];

/// A source that fetches a ledger's files from a base URL.
///
/// It accepts compressed responses. Size limits apply after decompression, so a small response cannot expand without
/// bound.
pub struct HttpSource {
    /// The HTTP client for fetching data that the caller verifies afterwards.
    reading: ureq::Agent,
    /// The HTTP client for requests whose responses are unsigned. It requires a trusted certificate.
    strict: ureq::Agent,
    known: Arc<TrustedKeys>,
    base: String,
    /// Whether the last request for a file got the problem `nothing-published`.
    awaits_first_checkpoint: AtomicBool,
}

impl HttpSource {
    /// Creates a source for the ledger at `address`, for example `https://127.0.0.1:8080`.
    ///
    /// Plain HTTP, or HTTPS with an untrusted certificate, is enough for reading, because the data is verified by its
    /// signatures. `https://HOST:PORT#KEY` requires a server whose public key (SubjectPublicKeyInfo) has that SHA-256
    /// digest.
    ///
    /// # Errors
    /// [`SourceError::Address`] if the address is not an HTTP or HTTPS URL, or its pinned key is malformed.
    /// [`SourceError::Proxy`] if the environment names a proxy that cannot be used.
    pub fn new(address: &str) -> Result<Self, SourceError> {
        let fault = |what: &str| SourceError::Address { address: address.to_owned(), what: what.to_owned() };
        let (base, pinned) = split_pin(address).map_err(|what| fault(&what))?;
        let rest = base.strip_prefix("http://").or_else(|| base.strip_prefix("https://"));
        let rest = rest.ok_or_else(|| fault("it starts with neither http:// nor https://"))?;
        if rest.is_empty() || rest.contains(['?', '#', '@']) || rest.chars().any(char::is_whitespace) {
            return Err(fault("expected http://host:port or https://host:port with an optional path"));
        }
        let known = Arc::new(TrustedKeys::pinned_to(pinned));
        Ok(Self {
            reading: build_agent(base, QUIET_MAX, Arc::clone(&known), false, false)?,
            strict: build_agent(base, QUIET_MAX, Arc::clone(&known), true, false)?,
            known,
            base: base.trim_end_matches('/').to_owned(),
            awaits_first_checkpoint: AtomicBool::new(false),
        })
    }

    /// Returns the digest of the server's TLS key if neither the operating system nor the ledger recognises the
    /// server's certificate. Data from such a server can still be trusted once verified, but a third party may have
    /// seen the requests.
    #[must_use]
    pub fn unknown_certificate(&self) -> Option<Digest> {
        self.known.unknown()
    }

    /// Returns the server's time from the `Date` header of a response, in Unix milliseconds. The time is not signed,
    /// and is rounded down to a second. Returns `None` if the server does not answer, or a cache answers for it.
    #[must_use]
    pub fn fetch_time_ms(&self) -> Option<u64> {
        let response = self.reading.head(format!("{}/{}", self.base, Resource::Checkpoint)).call().ok()?;
        let date = response.headers().get("date").filter(|_| !response.headers().contains_key("age"))?;
        let time = httpdate::parse_http_date(date.to_str().ok()?).ok()?;
        let time_ms = u64::try_from(time.duration_since(std::time::UNIX_EPOCH).ok()?.as_millis()).ok()?;
        // The HTTP library dates a response by the real clock, even in a practice election.
        Some(time_ms.saturating_add_signed(tamga_platform::practice::clock_offset_ms()))
    }

    fn unreadable(&self, place: &str, error: &ureq::Error) -> SourceError {
        let what = match is_refused(error) {
            true => {
                "the server's certificate is not the one that is known here, and this cannot be asked of a stranger; \
                     https://HOST:PORT#KEY names the key to expect"
                    .to_owned()
            }
            false => match self.reading.config().proxy() {
                Some(proxy) => format!("{error} ({})", describe_proxy(proxy)),
                None => error.to_string(),
            },
        };
        SourceError::Unreadable { place: place.to_owned(), what }
    }

    /// Fetches one file and returns the response's HTTP status and body. Retries for a while if the server says that it
    /// is busy, and continues after a broken connection for as long as the file grows.
    fn get(&self, path: &str, max: u64) -> Result<(u16, Vec<u8>), SourceError> {
        let mut partial = PartialFile::default();
        let mut quiet_since = Instant::now();
        let mut longest = 0;
        let mut fruitless = 0;
        loop {
            let outcome = retry_while_busy(|| self.get_once(path, max, &mut partial));
            let gained = partial.bytes.len().saturating_sub(longest);
            longest += gained;
            quiet_since = credit_progress(quiet_since, gained as u64, Instant::now());
            fruitless = if gained > 0 { 0 } else { fruitless + 1 };
            // A silent cut takes one quiet period to notice, so that alone must not end the download.
            let is_too_slow = quiet_since.elapsed() >= if gained > 0 { 2 * QUIET_MAX } else { QUIET_MAX };
            if !std::mem::take(&mut partial.is_cut) || fruitless > DROPS_MAX || is_too_slow {
                return outcome;
            }
        }
    }

    /// Sends one GET request, and returns the response's status code, body and `Retry-After` delay. It only asks for
    /// what `partial` lacks, and leaves there what has arrived if the connection breaks.
    fn get_once(
        &self,
        path: &str,
        max: u64,
        partial: &mut PartialFile,
    ) -> Result<(u16, Vec<u8>, Option<Duration>), SourceError> {
        let place = format!("{}/{path}", self.base);
        let unreadable = |error: ureq::Error| self.unreadable(&place, &error);
        let is_resumable = RESUMABLE.iter().any(|folder| path.starts_with(folder));
        // The last byte is fetched again, because a range must not be empty.
        let start = partial.bytes.len().saturating_sub(1);
        let resumes = is_resumable && start > 0;
        let send = || match self.reading.get(&place) {
            request if resumes => {
                request.header("Range", format!("bytes={start}-")).header("Accept-Encoding", "identity").call()
            }
            request => request.call(),
        };
        let mut response = retry_if_dropped(send).map_err(unreadable)?;
        let is_rest = resumes && is_rest_of_file(&response, start);
        let status = if is_rest { 200 } else { response.status().as_u16() };
        if let Some(location) = response.headers().get("location").filter(|_| response.status().is_redirection()) {
            // The user needs the ledger's new address, not that of one file.
            let location = explanation(location.as_bytes());
            let (place, location) = match location.strip_suffix(&format!("/{path}")) {
                Some(base) if !base.is_empty() => (self.base.clone(), base.to_owned()),
                _ => (place, location),
            };
            return Err(SourceError::Moved { place, status, location });
        }
        let retry_after = retry_delay(&response);
        // The limit of a small file, such as a partial tile, must not cut off an explanation.
        let max = if status == 200 { max } else { max.max(LOOKUP_BYTES_MAX) };
        let mut body = if is_rest { std::mem::take(&mut partial.bytes) } else { Vec::new() };
        body.truncate(start);
        // Read one byte past the limit to tell "too large" from "exactly at the limit".
        if let Err(error) = read_body(&mut response, (max + 1).saturating_sub(body.len() as u64), &mut body) {
            if status == 200 {
                *partial = PartialFile { bytes: body, is_cut: true };
            }
            return Err(unreadable(error.into()));
        }
        if body.len() as u64 <= max {
            return Ok((status, body, retry_after));
        }
        // A web page served in place of a file may be longer than that file's limit.
        if status != 200 || is_page(&body) {
            body.truncate(usize::try_from(max).unwrap_or(usize::MAX));
            return Ok((status, body, retry_after));
        }
        Err(too_large(place, max))
    }

    fn fetch_path(&self, path: &str, max: u64) -> Result<FetchOutcome, SourceError> {
        let response = self.get(path, max);
        let is_unpublished = matches!(&response, Ok((503, body)) if is_problem(body, "nothing-published"));
        self.awaits_first_checkpoint.store(is_unpublished, Ordering::Relaxed);
        let (status, body) = response?;
        let place = format!("{}/{path}", self.base);
        match status {
            200 => Ok(FetchOutcome::Found(body)),
            404 | 410 => Ok(FetchOutcome::Absent),
            // Only a node knows that a file is not public yet. Any other server may be blocking the reader.
            401 | 403 | 451 if problem_slug(&body).is_some() => Ok(FetchOutcome::Withheld(explanation(&body))),
            401 | 403 | 451 => Err(SourceError::Forbidden { place, status }),
            _ => Err(SourceError::Unreadable { place, what: format!("status {status}: {}", explanation(&body)) }),
        }
    }

    /// Asks a question that only nodes answer. Returns `None` if the server does not answer it with JSON.
    pub fn query(&self, path: &str, max: u64) -> Result<Option<Vec<u8>>, SourceError> {
        match self.fetch_path(path, max) {
            Ok(FetchOutcome::Found(body)) => Ok(body.trim_ascii_start().starts_with(b"{").then_some(body)),
            Err(error) if !error.may_mean_absence() => Err(error),
            _ => Ok(None),
        }
    }
}

/// The start of a file whose download was interrupted.
#[derive(Default)]
struct PartialFile {
    bytes: Vec<u8>,
    /// Whether the latest request ended in the middle of the file.
    is_cut: bool,
}

/// Whether a response has the bytes of a file from `start` to its end.
fn is_rest_of_file(response: &ureq::http::Response<ureq::Body>, start: usize) -> bool {
    let reaches_end = || {
        let range = response.headers().get("content-range")?.to_str().ok()?;
        let (last, length) = range.strip_prefix(&format!("bytes {start}-"))?.split_once('/')?;
        Some(last.parse::<u64>().ok()? == length.parse::<u64>().ok()?.checked_sub(1)?)
    };
    response.status() == 206 && reaches_end() == Some(true)
}

/// Appends up to `max` bytes of a response to `body`. On failure, `body` has what had arrived.
fn read_body(response: &mut ureq::http::Response<ureq::Body>, max: u64, body: &mut Vec<u8>) -> std::io::Result<usize> {
    // The outer limit ends a compressed stream that never yields a byte.
    let reader = response.body_mut().with_config().limit(max.saturating_mul(2).saturating_add(1 << 20)).reader();
    reader.take(max).read_to_end(body)
}

/// Repeats a request while the server is busy. `send` returns a response's status code, body and `Retry-After` delay.
fn retry_while_busy(
    mut send: impl FnMut() -> Result<(u16, Vec<u8>, Option<Duration>), SourceError>,
) -> Result<(u16, Vec<u8>), SourceError> {
    let mut waited = Duration::ZERO;
    loop {
        let (status, body, retry_after) = send()?;
        let Some(pause) = choose_pause(status, &body, retry_after, waited) else { return Ok((status, body)) };
        std::thread::sleep(pause);
        waited += pause;
    }
}

/// Returns how long to wait before a request is repeated, or `None` if its response is final. A node's own problem is
/// final, unless it says that the node is busy.
fn choose_pause(status: u16, body: &[u8], retry_after: Option<Duration>, waited: Duration) -> Option<Duration> {
    let is_temporary = matches!(status, 408 | 502..=504) && problem_slug(body).is_none_or(|slug| slug == "busy");
    let wait_max = if status == 429 || retry_after.is_some() { BUSY_WAIT_MAX } else { GATEWAY_WAIT_MAX };
    let pause = retry_after.unwrap_or(waited + FIRST_PAUSE);
    ((status == 429 || is_temporary) && pause <= wait_max.saturating_sub(waited)).then_some(pause)
}

/// Repeats a request whose connection was dropped before the response began. A server may close an idle connection at
/// the moment when the client reuses it.
fn retry_if_dropped<T>(send: impl Fn() -> Result<T, ureq::Error>) -> Result<T, ureq::Error> {
    const DROPPED: [ErrorKind; 4] =
        [ErrorKind::ConnectionReset, ErrorKind::ConnectionAborted, ErrorKind::BrokenPipe, ErrorKind::UnexpectedEof];
    for _ in 0..DROPS_MAX {
        match send() {
            Err(ureq::Error::Io(error)) if DROPPED.contains(&error.kind()) => {}
            outcome => return outcome,
        }
    }
    send()
}

fn retry_delay(response: &ureq::http::Response<ureq::Body>) -> Option<Duration> {
    let seconds: u64 = response.headers().get("retry-after")?.to_str().ok()?.parse().ok()?;
    Some(Duration::from_secs(seconds.max(1)))
}

/// Whether `body` is a node's RFC 9457 problem whose type has this slug.
fn is_problem(body: &[u8], slug: &str) -> bool {
    problem_slug(body).is_some_and(|found| found == slug)
}

fn problem_slug(body: &[u8]) -> Option<String> {
    let problem: serde_json::Value = serde_json::from_slice(body).ok()?;
    problem["type"].as_str()?.strip_prefix("urn:tamga:problem:").map(str::to_owned)
}

fn too_large(place: String, max: u64) -> SourceError {
    SourceError::TooLarge { place, max: usize::try_from(max).unwrap_or(usize::MAX) }
}

/// Returns the message of an RFC 9457 problem response, or else the start of the body.
fn explanation(body: &[u8]) -> String {
    let text = String::from_utf8_lossy(body.get(..body.len().min(4 * TEXT_MAX)).unwrap_or_default()).into_owned();
    let problem: Option<serde_json::Value> = serde_json::from_slice(body).ok();
    let field = |name: &str| problem.as_ref()?.get(name)?.as_str().map(str::to_owned);
    let text = field("detail").or_else(|| field("title")).unwrap_or(text);
    text.chars().filter(|c| !c.is_control()).take(TEXT_MAX).collect()
}

/// Parses a node's list of archived checkpoints.
fn parse_listing(body: &[u8]) -> Option<CheckpointListing> {
    let page: serde_json::Value = serde_json::from_slice(body).ok()?;
    let size = |value: &serde_json::Value| value.as_u64().and_then(|size| TreeSize::new(size).ok());
    let note =
        |one: &serde_json::Value| Some((size(one.get("size")?)?, one.get("note")?.as_str()?.as_bytes().to_vec()));
    let notes = page.get("checkpoints")?.as_array()?.iter().map(note).collect::<Option<_>>()?;
    let next = match page.get("next_from") {
        None | Some(serde_json::Value::Null) => None,
        Some(next) => Some(size(next)?),
    };
    Some(CheckpointListing { notes, next })
}

/// Parses one page of a node's list of records. Returns `None` if the node reports that it left some records out.
fn parse_leaf_page(body: &[u8]) -> Option<LeafPage> {
    let page: serde_json::Value = serde_json::from_slice(body).ok()?;
    let leaves = page.get("items")?.as_array()?.iter().map(|item| item.get("leaf")?.as_u64()).collect::<Option<_>>()?;
    let end = page.get("next")?.as_u64().or(page.get("covered_size")?.as_u64())?;
    (page.get("left_out")?.as_u64()? == 0).then_some(LeafPage { leaves, end })
}

impl Source for HttpSource {
    fn fetch(&self, resource: &Resource) -> Result<FetchOutcome, SourceError> {
        let max = resource.bytes_max() as u64;
        if *resource == Resource::Genesis {
            // Try a node's API path first, then a mirror's static file.
            match self.fetch_path("api/v1/genesis", max) {
                Ok(FetchOutcome::Found(bytes)) if !is_wrong_content(resource, &bytes) => {
                    return Ok(FetchOutcome::Found(bytes));
                }
                Err(error) if !error.may_mean_absence() => return Err(error),
                _ => {}
            }
        }
        self.fetch_path(&resource.to_string(), max)
    }

    fn document(&self, digest: &Digest, bytes_max: usize) -> Result<FetchOutcome, SourceError> {
        match self.fetch_path(&format!("documents/{digest}"), bytes_max as u64) {
            // A document may have been taken down, and that must not stop a copy of the others.
            Err(error @ SourceError::Forbidden { .. }) => Ok(FetchOutcome::Withheld(error.to_string())),
            fetched => fetched,
        }
    }

    fn find(&self, record: &RecordId) -> Result<Option<LeafIndex>, SourceError> {
        let Some(body) = self.query(&format!("api/v1/records/{record}"), LOOKUP_BYTES_MAX)? else {
            return Ok(None);
        };
        let answer: Option<serde_json::Value> = serde_json::from_slice(&body).ok();
        let leaf = answer.as_ref().and_then(|answer| answer.get("leaf").or_else(|| answer.get("leaf_index")));
        Ok(leaf.and_then(serde_json::Value::as_u64).and_then(|leaf| LeafIndex::new(leaf).ok()))
    }

    fn published_by(&self, time: &str) -> Result<Option<TreeSize>, SourceError> {
        if !time.bytes().all(|byte| byte.is_ascii_alphanumeric() || b":-.".contains(&byte)) {
            return Ok(None);
        }
        let Some(body) = self.query(&format!("api/v1/checkpoints?at={time}"), LOOKUP_BYTES_MAX)? else {
            return Ok(None);
        };
        let answer: Option<serde_json::Value> = serde_json::from_slice(&body).ok();
        let size = answer.as_ref().and_then(|answer| answer.get("size")).and_then(serde_json::Value::as_u64);
        Ok(size.and_then(|size| TreeSize::new(size).ok()))
    }

    fn archive(&self, from: TreeSize) -> Result<Option<CheckpointListing>, SourceError> {
        let path = format!("api/v1/checkpoints?from={from}");
        let Some(body) = self.query(&path, LIST_BYTES_MAX)? else { return Ok(None) };
        let place = || format!("{}/{path}", self.base);
        let what = || "not a list of checkpoints".to_owned();
        parse_listing(&body).map(Some).ok_or_else(|| SourceError::Malformed { place: place(), what: what() })
    }

    fn leaves_of_kind(&self, kind: Kind, from: u64) -> Result<Option<LeafPage>, SourceError> {
        let Ok(serde_json::Value::String(kind)) = serde_json::to_value(kind) else { return Ok(None) };
        match self.get(&format!("api/v1/records?kind={kind}&from={from}&limit=200"), LIST_BYTES_MAX) {
            Ok((200, body)) => Ok(parse_leaf_page(&body)),
            Err(error) if !error.may_mean_absence() => Err(error),
            _ => Ok(None),
        }
    }

    fn draft(&self, question: &DraftQuestion<'_>) -> Result<Option<DraftAnswer>, SourceError> {
        let language = question.language;
        let Some((path, question)) = question.to_request() else { return Ok(None) };
        let place = format!("{}/{path}", self.base);
        let unreadable = |what: String| SourceError::Unreadable { place: place.clone(), what };
        // Callers that get no answer send their record unchecked, so a busy node is worth waiting for.
        let (status, body) = retry_while_busy(|| {
            // The answer is unsigned and users act on it, so the server's certificate must be known.
            let sent = retry_if_dropped(|| {
                let request = self.strict.post(&place).header("Content-Type", "application/json");
                request.header("Accept-Language", language.code()).send(question.to_string())
            });
            let mut response = sent.map_err(|error| self.unreadable(&place, &error))?;
            let mut body = Vec::new();
            read_body(&mut response, LOOKUP_BYTES_MAX, &mut body).map_err(|error| unreadable(error.to_string()))?;
            Ok((response.status().as_u16(), body, retry_delay(&response)))
        })?;
        match status {
            200 => serde_json::from_slice(&body).map(Some).map_err(|error| unreadable(error.to_string())),
            // Mirrors and file servers lack this endpoint or are read-only.
            403 | 404 | 405 | 501 => Ok(None),
            status => Err(unreadable(format!("status {status}: {}", explanation(&body)))),
        }
    }

    fn awaits_first_checkpoint(&self) -> bool {
        self.awaits_first_checkpoint.load(Ordering::Relaxed)
    }

    fn recognise(&self, nodes: &Nodes) {
        self.known.register(nodes.members().flat_map(|(_, node)| node.pins()));
    }

    fn node(&self) -> Result<Option<u32>, SourceError> {
        let Some(body) = self.query("api/v1/nodes", LIST_BYTES_MAX)? else { return Ok(None) };
        let answer: Option<serde_json::Value> = serde_json::from_slice(&body).ok();
        let node = answer.as_ref().and_then(|answer| answer.get("node")).and_then(serde_json::Value::as_u64);
        Ok(node.and_then(|node| u32::try_from(node).ok()))
    }

    fn name(&self) -> &str {
        &self.base
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::io::{BufRead as _, BufReader, Write as _};
    use std::net::TcpListener;

    /// Returns the pauses in milliseconds for a server that always gives the same response.
    fn list_pauses(status: u16, body: &str, retry_after_s: Option<u64>) -> Vec<u128> {
        let mut waited = Duration::ZERO;
        let next = || {
            let pause = choose_pause(status, body.as_bytes(), retry_after_s.map(Duration::from_secs), waited)?;
            waited += pause;
            Some(pause.as_millis())
        };
        std::iter::from_fn(next).collect()
    }

    #[test]
    fn busy_answers_are_repeated_with_growing_pauses_for_a_limited_time() {
        for status in [408, 502, 503, 504] {
            assert_eq!(list_pauses(status, "<html>", None), [250, 500, 1_000, 2_000, 4_000], "{status}");
        }
        assert_eq!(list_pauses(429, "", None), [250, 500, 1_000, 2_000, 4_000, 8_000, 16_000]);
        assert_eq!(list_pauses(503, "<html>", Some(25)), [25_000; 2]);
        let damaged = r#"{"type": "urn:tamga:problem:damaged"}"#;
        for (status, body, retry_after_s) in [(503, damaged, 1), (429, "", u64::MAX), (404, "", 1), (500, "", 1)] {
            assert!(list_pauses(status, body, Some(retry_after_s)).is_empty(), "{status}");
        }
    }

    /// Downloads 100 kB from a server that cuts every response after 30 kB. Returns the outcome, and the offset from
    /// which each response started.
    fn download_with_cuts(path: &str, serves_ranges: bool) -> (bool, Vec<usize>) {
        let file: Vec<u8> = (0..100_000_u32).map(|n| (n % 251) as u8).collect();
        let listener = TcpListener::bind("127.0.0.1:0").unwrap();
        let source = HttpSource::new(&format!("http://{}", listener.local_addr().unwrap())).unwrap();
        let (report, starts) = std::sync::mpsc::channel();
        let served = file.clone();
        std::thread::spawn(move || {
            for mut stream in listener.incoming().map(Result::unwrap) {
                let head = BufReader::new(&stream).lines().map(Result::unwrap).take_while(|line| !line.is_empty());
                let asked = head.filter_map(|line| line.strip_prefix("range: bytes=")?.strip_suffix('-')?.parse().ok());
                let start = asked.last().filter(|_| serves_ranges).unwrap_or(0);
                report.send(start).unwrap();
                let status = match start {
                    0 => "200 OK".to_owned(),
                    _ => format!("206 Partial Content\r\nContent-Range: bytes {start}-99999/100000"),
                };
                write!(stream, "HTTP/1.1 {status}\r\nContent-Length: {}\r\n\r\n", served.len() - start).unwrap();
                stream.write_all(&served[start..served.len().min(start + 30_000)]).unwrap();
            }
        });
        (source.get(path, 100_000).ok() == Some((200, file)), starts.try_iter().collect())
    }

    #[test]
    fn interrupted_download_is_resumed_if_the_file_cannot_change() {
        assert_eq!(download_with_cuts("tile/entries/000", true), (true, vec![0, 29_999, 59_998, 89_997]));
        assert_eq!(download_with_cuts("tile/entries/000", false), (false, vec![0; DROPS_MAX + 2]));
        assert_eq!(download_with_cuts("checkpoint", true), (false, vec![0; DROPS_MAX + 2]));
    }

    #[test]
    fn request_is_repeated_a_few_times_if_the_server_drops_the_connection() {
        for (drops, is_answered) in [(DROPS_MAX, true), (DROPS_MAX + 1, false)] {
            let listener = TcpListener::bind("127.0.0.1:0").unwrap();
            let source = HttpSource::new(&format!("http://{}", listener.local_addr().unwrap())).unwrap();
            let server = std::thread::spawn(move || {
                for (index, stream) in listener.incoming().take(DROPS_MAX + 1).enumerate() {
                    let mut stream = stream.unwrap();
                    BufReader::new(&stream).lines().find(|line| line.as_ref().unwrap().is_empty());
                    if index == drops {
                        stream.write_all(b"HTTP/1.1 200 OK\r\nContent-Length: 2\r\n\r\nok").unwrap();
                    }
                }
            });
            assert_eq!(source.get("checkpoint", 2).ok(), is_answered.then(|| (200, b"ok".to_vec())));
            server.join().unwrap();
        }
    }
}
