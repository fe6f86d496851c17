//! Range requests (RFC 9110 §14), with which a reader resumes an interrupted download.

use std::ops::Range;

use http::{HeaderMap, header};
use http_range_header::parse_range_header;

/// Returns the part that a GET request asks for, of a file with this `length` and strong ETag. The range is empty if it
/// lies outside the file.
///
/// Returns `None` if the whole file should be sent, which is also the answer to a malformed header or several ranges.
pub(super) fn find_requested(headers: &HeaderMap, tag: &str, length: usize) -> Option<Range<usize>> {
    let ranges = parse_range_header(headers.get(header::RANGE)?.to_str().ok()?).ok()?;
    if ranges.len() > 1 || headers.get(header::IF_RANGE).is_some_and(|known| known != tag) {
        return None;
    }
    let part = ranges.validate(length as u64).unwrap_or_default().pop();
    // The casts fit: a valid range lies within the file.
    Some(part.map_or(0..0, |part| *part.start() as usize..*part.end() as usize + 1))
}
