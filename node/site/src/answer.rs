//! The response type for the site's pages and files. A node sends a response over HTTP; a mirror writes it to disk.

use http::{HeaderName, HeaderValue, header};

/// An HTTP response with a fully buffered body.
pub type Response = http::Response<Vec<u8>>;

/// Builds a response with the given headers, skipping any invalid header value.
pub(crate) fn respond<V: TryInto<HeaderValue>>(
    fields: impl IntoIterator<Item = (HeaderName, V)>,
    body: impl Into<Vec<u8>>,
) -> Response {
    let mut response = Response::new(body.into());
    for (name, value) in fields {
        if let Ok(value) = value.try_into() {
            response.headers_mut().insert(name, value);
        }
    }
    response
}

/// Adds the `ETag` and `Cache-Control` headers. A node replies "not modified" to clients that send this ETag.
pub(crate) fn with_etag(mut response: Response, tag: String, cache: &'static str) -> Response {
    response.headers_mut().insert(header::CACHE_CONTROL, HeaderValue::from_static(cache));
    if let Ok(tag) = HeaderValue::try_from(tag) {
        response.headers_mut().insert(header::ETAG, tag);
    }
    response
}

/// Returns an ETag for `bytes`. It is weak because the response may be compressed in transit.
pub fn tag_of(bytes: &[u8]) -> String {
    let digest = blake3::hash(bytes).to_hex();
    format!("W/\"{}\"", &digest[..24])
}
