//! Continues an interrupted download of an offline voter list (docs/reference/registry-api.md).
//!
//! The client names the length and the digest of the bytes that it has. If the server's file starts with them, it sends
//! only the rest, and says so. Any other server sends the whole file. Only the device can decrypt those bytes, and they
//! stay in memory until the registry's signature on the whole file has been verified.

use crate::VOTER_LIST_BYTES_MAX;
use http::response::Parts;
use http::{HeaderMap, HeaderValue, StatusCode};

/// The request's header with the length and the digest.
const RESUME_HEADER: &str = "tamga-resume";
/// The response's header with the number of bytes that are left out.
const OFFSET_HEADER: &str = "tamga-offset";

/// The first bytes of an offline voter list's encrypted file.
#[derive(Default)]
pub struct PartialVoterList(Vec<u8>);

impl PartialVoterList {
    pub(crate) const fn len_bytes(&self) -> usize {
        self.0.len()
    }

    /// Adds the header that asks for the rest of the file.
    pub(crate) fn ask_for_rest(&self, headers: &mut HeaderMap) {
        if !self.0.is_empty()
            && let Ok(value) = HeaderValue::try_from(format!("{} {}", self.0.len(), blake3::hash(&self.0)))
        {
            headers.insert(RESUME_HEADER, value);
        }
    }

    /// Keeps the bytes that have arrived at `position` in a response's body, if that has the file.
    pub(crate) fn keep(&mut self, head: &Parts, position: usize, bytes: &[u8]) {
        let offset = head.headers.get(OFFSET_HEADER).and_then(|value| value.to_str().ok()?.parse::<usize>().ok());
        let start = offset.unwrap_or(0).saturating_add(position);
        let fits = start <= self.0.len() && start + bytes.len() <= VOTER_LIST_BYTES_MAX as usize;
        if head.status == StatusCode::OK && fits {
            self.0.truncate(start);
            self.0.extend_from_slice(bytes);
        }
    }

    /// Takes the file once a response is complete. The next download starts from nothing.
    pub(crate) fn finish(&mut self, head: &Parts, body: &[u8]) -> Vec<u8> {
        self.keep(head, 0, body);
        std::mem::take(&mut self.0)
    }
}

/// Returns the response's headers and body: the `file` without the bytes that the request proves to have.
pub(crate) fn omit_received(request: &HeaderMap, mut file: Vec<u8>) -> (HeaderMap, Vec<u8>) {
    let received = request.get(RESUME_HEADER).and_then(|value| {
        let (length, digest) = value.to_str().ok()?.split_once(' ')?;
        let length: usize = length.parse().ok()?;
        (blake3::hash(file.get(..length)?) == blake3::Hash::from_hex(digest).ok()?).then_some(length)
    });
    let mut headers = HeaderMap::new();
    if let Some(length) = received {
        headers.insert(OFFSET_HEADER, length.into());
        file.drain(..length);
    }
    (headers, file)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn head(status: StatusCode, headers: HeaderMap) -> Parts {
        let (mut head, ()) = http::Response::new(()).into_parts();
        head.status = status;
        head.headers = headers;
        head
    }

    #[test]
    fn only_the_start_of_the_same_file_is_left_out() {
        for (file, sent) in [("tamga list", " list"), ("tamga", ""), ("other list", "other list"), ("tam", "tam")] {
            let mut partial = PartialVoterList::default();
            partial.keep(&head(StatusCode::OK, HeaderMap::new()), 0, b"tamga");
            partial.keep(&head(StatusCode::TOO_MANY_REQUESTS, HeaderMap::new()), 0, b"rate-limited");
            let mut request = HeaderMap::new();
            partial.ask_for_rest(&mut request);
            let (headers, body) = omit_received(&request, file.into());
            assert_eq!(body, sent.as_bytes());
            assert_eq!(partial.finish(&head(StatusCode::OK, headers), &body), file.as_bytes());
            assert_eq!(partial.len_bytes(), 0);
        }
    }
}
