//! Errors as RFC 9457 problem documents. Each situation has its own type and a sentence on what to do, and none reveals
//! internal details.

use std::fmt::Display;

use axum::Json;
use axum::response::{IntoResponse, Response};
use http::{HeaderValue, Method, StatusCode, header};
use serde_json::{Value, json};
use tamga_ledger::tree::{LeafIndex, TreeSize};
use tamga_store::StoreError;

use super::middleware;
use crate::core::ReceiptError;

/// An API error, sent to the caller as an HTTP problem document or a gRPC status.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Problem {
    pub(crate) status: StatusCode,
    /// The last part of the `type` URI in the problem document.
    pub(crate) slug: &'static str,
    pub(crate) title: &'static str,
    pub(crate) detail: String,
    /// How long to wait before retrying, in seconds.
    pub(crate) retry_after_s: Option<u32>,
}

impl Problem {
    /// Creates a problem.
    fn new(status: StatusCode, slug: &'static str, title: &'static str, detail: impl Into<String>) -> Self {
        Self { status, slug, title, detail: detail.into(), retry_after_s: None }
    }

    const fn retry(mut self, after_s: u32) -> Self {
        self.retry_after_s = Some(after_s);
        self
    }

    pub(crate) fn bad_parameter(detail: String) -> Self {
        Self::new(StatusCode::BAD_REQUEST, "bad-parameter", "Invalid parameter", detail)
    }

    /// Creates the error for a parameter whose value is not what `expected` describes.
    pub(crate) fn bad_value(name: &str, expected: impl Display) -> Self {
        Self::bad_parameter(format!("The parameter \"{name}\" must be {expected}."))
    }

    pub(crate) fn missing_parameter(name: &str) -> Self {
        Self::bad_parameter(format!("The parameter \"{name}\" is missing."))
    }

    pub(crate) fn no_such_route(path: &str) -> Self {
        let shown: String = path.chars().take(100).collect();
        let detail = format!("There is nothing at {shown}. See /api/ for a list of addresses.");
        Self::new(StatusCode::NOT_FOUND, "no-such-route", "No such address", detail)
    }

    pub(crate) fn wrong_method(method: &Method) -> Self {
        // A few routes use POST, because their requests must not appear in a URL.
        let way = if matches!(*method, Method::GET | Method::HEAD) {
            "this address takes a POST, whose body is described in /api/openapi.json"
        } else {
            "this address is for reading (GET), and records are submitted over gRPC"
        };
        let detail = format!("{method} is not allowed here: {way}.");
        Self::new(StatusCode::METHOD_NOT_ALLOWED, "wrong-method", "Method not allowed", detail)
    }

    /// Creates the error for a request that was rejected before it reached a handler.
    pub(crate) fn unreadable(status: StatusCode) -> Self {
        let detail = "The request's address is not valid percent-encoded UTF-8, or its body is too long.";
        Self::new(status, "unreadable", "Unreadable request", detail)
    }

    pub(crate) fn nothing_published() -> Self {
        let detail = "The organisations have not cosigned a checkpoint yet. Try again shortly.";
        Self::new(StatusCode::SERVICE_UNAVAILABLE, "nothing-published", "Nothing published yet", detail).retry(1)
    }

    pub(crate) fn bad_tile_path(detail: String) -> Self {
        Self::new(StatusCode::BAD_REQUEST, "bad-tile-path", "Invalid tile path", detail)
    }

    pub(crate) fn no_such_tile(path: &impl Display, published: TreeSize) -> Self {
        let detail = format!(
            "{path} is not part of the latest published checkpoint, whose size is {published}. Request the width for \
             that size, or try again later."
        );
        Self::new(StatusCode::NOT_FOUND, "no-such-tile", "No such tile yet", detail)
    }

    pub(crate) fn not_published(leaf: u64, published: TreeSize) -> Self {
        let detail =
            format!("Leaf {leaf} is not covered by the latest published checkpoint, whose size is {published}.");
        Self::new(StatusCode::NOT_FOUND, "not-published", "Not published", detail)
    }

    pub(crate) fn size_not_published(size: u64, published: TreeSize) -> Self {
        let detail = format!("Size {size} is beyond the latest published checkpoint, whose size is {published}.");
        Self::new(StatusCode::NOT_FOUND, "size-not-published", "Not published", detail)
    }

    pub(crate) fn no_such_checkpoint(size: TreeSize) -> Self {
        let detail = format!(
            "No checkpoint of exactly {size} entries was published. Use /api/v1/checkpoints?covering={size} \
             for the first one of at least that size."
        );
        Self::new(StatusCode::NOT_FOUND, "no-such-checkpoint", "No such checkpoint", detail)
    }

    pub(crate) fn no_checkpoint_by_then() -> Self {
        let detail = "This node had not published a checkpoint by that time.";
        Self::new(StatusCode::NOT_FOUND, "no-such-checkpoint", "No such checkpoint", detail)
    }

    pub(crate) fn moment_not_kept() -> Self {
        let detail = "This node has no figures for that moment. Since it started, it has saved them at each full hour, \
                      and before and after each act and seal. Set \"since\" to a local hour such as 21:00, a time such as \
                      2025-11-30T15:00:00Z, or the size of a saved checkpoint.";
        Self::new(StatusCode::NOT_FOUND, "moment-not-kept", "No figures for that moment", detail)
    }

    pub(crate) fn no_such_record() -> Self {
        let detail = "This node has no record with this id. If you hold a promise for it, ask the node that signed the \
                      promise. After its deadline, the promise is evidence against that node.";
        Self::new(StatusCode::NOT_FOUND, "no-such-record", "No such record", detail)
    }

    pub(crate) fn no_such_protocol(code: &str) -> Self {
        let detail = format!("No published protocol has the code {code}. Check the code, or try again later.");
        Self::new(StatusCode::NOT_FOUND, "no-such-record", "No such record", detail)
    }

    /// Returns this "not found" error unchanged if `read` is true, which means that the record index is up to date.
    /// Otherwise the index is still being rebuilt after a restart and the item may exist, so the returned error asks
    /// the caller to retry.
    pub(crate) fn if_all_is_read(self, read: bool) -> Self {
        if read { self } else { Self::not_read_yet() }
    }

    pub(crate) fn not_read_yet() -> Self {
        let detail = "This node has just started, and is still reading the published records. Try again shortly, or use \
                      another node.";
        Self::new(StatusCode::SERVICE_UNAVAILABLE, "not-read-yet", "This node is starting", detail).retry(2)
    }

    pub(crate) fn no_such_piece() -> Self {
        let detail = "No published record has this serial number. See /api/v1/custody for the inventory.";
        Self::new(StatusCode::NOT_FOUND, "no-such-piece", "No such piece of equipment", detail)
    }

    pub(crate) fn no_such_station(station: u64) -> Self {
        let detail = format!("The published definition has no station {station}.");
        Self::new(StatusCode::NOT_FOUND, "no-such-station", "No such station", detail)
    }

    pub(crate) fn no_such_constituency(constituency: u32) -> Self {
        let detail = format!("The published definition has no constituency {constituency}.");
        Self::new(StatusCode::NOT_FOUND, "no-such-constituency", "No such constituency", detail)
    }

    pub(crate) fn too_many_requests(after_s: u32) -> Self {
        let detail = format!(
            "Your address has exceeded this node's rate limit. Try again in {after_s} s, or use another node or a \
             mirror: they all serve the same data."
        );
        let status = StatusCode::TOO_MANY_REQUESTS;
        Self::new(status, "too-many-requests", "Too many requests", detail).retry(after_s)
    }

    pub(crate) fn busy() -> Self {
        let detail =
            "This node is serving as many readers as it can. Try again shortly, or use another node or a mirror.";
        Self::new(StatusCode::SERVICE_UNAVAILABLE, "busy", "This node is busy", detail).retry(1)
    }

    pub(crate) fn too_many_streams() -> Self {
        let detail = "This node has reached its limit of open streams. Use another node, or poll /checkpoint.";
        Self::new(StatusCode::SERVICE_UNAVAILABLE, "too-many-streams", "Too many streams", detail).retry(30)
    }

    pub(crate) fn confidential() -> Self {
        let detail = "Confidential bodies become public when a published checkpoint covers the Voting seal, which ends \
                      voting everywhere. Until then only the nodes hold them.";
        Self::new(StatusCode::FORBIDDEN, "confidential", "Not public yet", detail)
    }

    pub(crate) fn retention_ended() -> Self {
        let detail = "The list of admitted voters is personal data, which this node no longer publishes.";
        Self::new(StatusCode::GONE, "retention-ended", "No longer published", detail)
    }

    pub(crate) fn media_type() -> Self {
        let detail = "Send the inquiry as application/cbor, or as application/json with the same bytes in base64.";
        Self::new(StatusCode::UNSUPPORTED_MEDIA_TYPE, "media-type", "Unsupported media type", detail)
    }

    pub(crate) fn bad_inquiry(detail: &str) -> Self {
        Self::new(StatusCode::BAD_REQUEST, "bad-inquiry", "Invalid inquiry", detail)
    }

    pub(crate) fn bad_draft(detail: &str) -> Self {
        Self::new(StatusCode::BAD_REQUEST, "bad-draft", "Invalid draft", detail)
    }

    pub(crate) fn bad_protocol(detail: &str) -> Self {
        Self::new(StatusCode::BAD_REQUEST, "bad-protocol", "Invalid signed protocol", detail)
    }

    pub(crate) fn may_not_ask(detail: &str) -> Self {
        Self::new(StatusCode::FORBIDDEN, "may-not-ask", "Inquiry not allowed", detail)
    }

    pub(crate) fn no_quorum_now(detail: &str) -> Self {
        Self::new(StatusCode::SERVICE_UNAVAILABLE, "no-answer-now", "Temporarily unable to answer", detail).retry(2)
    }

    pub(crate) fn damaged() -> Self {
        let detail = "Part of this node's ledger is damaged. Use another node: they all hold the same ledger.";
        Self::new(StatusCode::SERVICE_UNAVAILABLE, "damaged", "This node is damaged", detail)
    }

    pub(crate) fn too_slow() -> Self {
        let detail = "The node did not answer in time. It is safe to try again.";
        Self::new(StatusCode::GATEWAY_TIMEOUT, "too-slow", "Request timed out", detail).retry(2)
    }

    /// Logs an internal failure for the operator, and tells the caller to try another node.
    pub(crate) fn internal(reason: &impl Display) -> Self {
        tracing::error!(%reason, request = middleware::request_id(), "internal error in a public request");
        let detail = "This node cannot read its ledger now. Use another node: they all hold the same ledger.";
        Self::new(StatusCode::INTERNAL_SERVER_ERROR, "internal", "Internal error", detail)
    }

    pub(crate) fn receipt(error: &ReceiptError) -> Self {
        match error {
            ReceiptError::NotYet { leaf, published } => Self::not_published(leaf.get(), *published).retry(1),
            ReceiptError::Store(StoreError::NoSuchLeaf { leaf, size }) => Self::not_published(*leaf, *size),
            ReceiptError::Store(store) => Self::internal(store),
            ReceiptError::Stopping => {
                Self::new(StatusCode::SERVICE_UNAVAILABLE, "stopping", "Shutting down", error.to_string())
            }
        }
    }

    /// Converts the problem to a gRPC status.
    pub(crate) fn into_grpc(self) -> tonic::Status {
        tonic::Status::new(grpc_code(self.status), self.detail)
    }
}

const fn grpc_code(status: StatusCode) -> tonic::Code {
    match status {
        StatusCode::BAD_REQUEST => tonic::Code::InvalidArgument,
        StatusCode::NOT_FOUND => tonic::Code::NotFound,
        StatusCode::FORBIDDEN => tonic::Code::PermissionDenied,
        StatusCode::SERVICE_UNAVAILABLE => tonic::Code::Unavailable,
        StatusCode::TOO_MANY_REQUESTS => tonic::Code::ResourceExhausted,
        StatusCode::GATEWAY_TIMEOUT => tonic::Code::DeadlineExceeded,
        _ => tonic::Code::Internal,
    }
}

/// Converts an HTTP error response to a gRPC status. If the body gives no details, as for an unknown route, the message
/// says that nothing exists at `address`.
pub(crate) fn grpc_status(status: StatusCode, body: &[u8], address: &str) -> tonic::Status {
    let problem: Value = serde_json::from_slice(body).unwrap_or_default();
    let shown: String = address.chars().take(80).collect();
    let detail = problem["detail"].as_str().map_or_else(|| format!("there is nothing at {shown}"), str::to_owned);
    tonic::Status::new(grpc_code(status), detail)
}

impl IntoResponse for Problem {
    fn into_response(self) -> Response {
        let mut body = json!({
            "type": format!("urn:tamga:problem:{}", self.slug),
            "title": self.title,
            "status": self.status.as_u16(),
            "detail": self.detail,
        });
        if let (Some(id), Some(fields)) = (middleware::request_id(), body.as_object_mut()) {
            fields.insert("instance".to_owned(), format!("urn:tamga:request:{id}").into());
        }
        let body = Json(body);
        let mut response = (self.status, body).into_response();
        let headers = response.headers_mut();
        headers.insert(header::CONTENT_TYPE, HeaderValue::from_static("application/problem+json"));
        headers.insert(header::CACHE_CONTROL, HeaderValue::from_static("no-store"));
        if let Some(after_s) = self.retry_after_s {
            headers.insert(header::RETRY_AFTER, HeaderValue::from(after_s));
        }
        response
    }
}

/// Converts a requested number to a leaf index within the published tree.
pub(crate) fn leaf(index: u64, published: TreeSize) -> Result<LeafIndex, Problem> {
    let leaf = LeafIndex::new(index).map_err(|_| Problem::not_published(index, published))?;
    leaf.within(published).map_err(|_| Problem::not_published(index, published))
}

/// Converts a requested number to a tree size. Fails if it exceeds the published size.
pub(crate) fn size(size: u64, published: TreeSize) -> Result<TreeSize, Problem> {
    let beyond = || Problem::size_not_published(size, published);
    TreeSize::new(size).ok().filter(|size| *size <= published).ok_or_else(beyond)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn wrong_method_error_names_the_right_method() {
        let detail_for = |method: Method| Problem::wrong_method(&method).detail;
        assert!(detail_for(Method::GET).contains("takes a POST") && detail_for(Method::HEAD).contains("takes a POST"));
        assert!(
            detail_for(Method::POST).contains("for reading (GET)")
                && detail_for(Method::DELETE).contains("for reading (GET)")
        );
    }

    #[test]
    fn not_found_becomes_503_while_the_node_is_still_indexing() {
        let missing = Problem::no_such_piece();
        assert_eq!(missing.clone().if_all_is_read(true), missing);
        let unread = missing.if_all_is_read(false);
        assert_eq!((unread.status, unread.slug), (StatusCode::SERVICE_UNAVAILABLE, "not-read-yet"));
        assert!(unread.retry_after_s.is_some());
    }
}
