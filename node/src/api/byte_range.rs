//! Range requests (RFC 9110 §14), with which a reader resumes an interrupted download.

use std::ops::Range;

use axum::response::{IntoResponse as _, Response};
use http::{HeaderMap, HeaderName, StatusCode, header};
use http_range_header::parse_range_header;

use super::problem::Problem;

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

/// Returns the header that locates a `part` of a file of this `length`. The part must not be empty.
pub(super) fn describe(part: &Range<usize>, length: usize) -> [(HeaderName, String); 1] {
    [(header::CONTENT_RANGE, format!("bytes {}-{}/{length}", part.start, part.end - 1))]
}

/// Returns the response to a range that lies outside a file of this many `bytes`.
pub(super) fn refuse(bytes: usize) -> Response {
    let problem = Problem {
        status: StatusCode::RANGE_NOT_SATISFIABLE,
        ..Problem::bad_parameter(format!("The range is outside the file, which has {bytes} bytes."))
    };
    ([(header::CONTENT_RANGE, format!("bytes */{bytes}"))], problem).into_response()
}
