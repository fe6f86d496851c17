//! Range requests (RFC 9110 §14), with which a reader resumes an interrupted download.

use std::ops::Range;

use http::{HeaderMap, header};

/// Returns the part that a GET request asks for, of a file with this `length` and strong ETag. The range is empty if it
/// lies outside the file.
///
/// Returns `None` if the whole file should be sent, which is also the answer to a malformed header or several ranges.
pub(super) fn find_requested(headers: &HeaderMap, tag: &str, length: usize) -> Option<Range<usize>> {
    let (unit, range) = headers.get(header::RANGE)?.to_str().ok()?.split_once('=')?;
    if !unit.eq_ignore_ascii_case("bytes") || headers.get(header::IF_RANGE).is_some_and(|known| known != tag) {
        return None;
    }
    match range.trim().split_once('-')? {
        ("", count) => Some(length.saturating_sub(parse_position(count)?)..length),
        (first, "") => Some(parse_position(first)?..length),
        (first, last) => {
            let first = parse_position(first)?;
            let last = parse_position(last)?;
            (first <= last).then_some(first..last.saturating_add(1).min(length))
        }
    }
}

/// Parses a decimal number. One that is too large saturates, because it is still a valid position.
fn parse_position(text: &str) -> Option<usize> {
    let is_number = !text.is_empty() && text.bytes().all(|byte| byte.is_ascii_digit());
    is_number.then(|| text.parse().unwrap_or(usize::MAX))
}
