//! The device API's errors, as RFC 9457 problem documents. A terminal tells them apart by `code`, which never changes.

use axum::Json;
use axum::body::to_bytes;
use axum::http::{HeaderValue, StatusCode, header};
use axum::response::{IntoResponse, Response};
use serde_json::json;

/// The longest explanation of a malformed request that is passed on.
const REJECTION_BYTES_MAX: usize = 4_096;

/// The reason why a device's request has failed.
#[derive(Debug)]
pub(super) enum DeviceError {
    MissingToken,
    WrongToken,
    FromBrowser,
    NoSuchRoute,
    WrongMethod,
    OutdatedAnswer,
    BeforeClosingTime,
    NoScanner,
    CountsSigned,
    NoForm,
    NotClosed,
    ProtocolEntered,
    NoSuchRecord,
    RecordRejected,
    NotRecordedYet,
    /// The request could not be parsed. The status says which part of it.
    Malformed(StatusCode, String),
    InvalidFigures(String),
    DiskFailed(String),
    ReceiptUnavailable(String),
}

impl DeviceError {
    /// Returns the status, the code and the explanation.
    fn describe(&self) -> (StatusCode, &'static str, &str) {
        match self {
            Self::MissingToken => {
                (StatusCode::UNAUTHORIZED, "missing-token", "Send the content of device.token as a bearer token.")
            }
            // Terminals that were written for release 0.6.0 read the token again after a 403, and only then.
            Self::WrongToken => {
                (StatusCode::FORBIDDEN, "wrong-token", "The token changes at every start. Read device.token again.")
            }
            Self::FromBrowser => (StatusCode::FORBIDDEN, "from-browser", "Requests with an Origin header are refused."),
            Self::NoSuchRoute => {
                (StatusCode::NOT_FOUND, "no-such-route", "See /device/v1/openapi.json for the addresses.")
            }
            Self::WrongMethod => {
                (StatusCode::METHOD_NOT_ALLOWED, "wrong-method", "See /device/v1/openapi.json for the methods.")
            }
            Self::OutdatedAnswer => {
                (StatusCode::CONFLICT, "outdated-answer", "This answer is out of date or has no ballot.")
            }
            Self::BeforeClosingTime => {
                (StatusCode::CONFLICT, "before-closing-time", "The scanner's counts are only taken after closing time.")
            }
            Self::NoScanner => (StatusCode::CONFLICT, "no-scanner", "This desk expects no scanner's counts."),
            Self::CountsSigned => {
                (StatusCode::CONFLICT, "counts-signed", "The members have already signed other counts.")
            }
            Self::NoForm => (StatusCode::CONFLICT, "no-form", "This election has no protocol form."),
            Self::NotClosed => (StatusCode::CONFLICT, "not-closed", "The members have not closed the polls yet."),
            Self::ProtocolEntered => {
                (StatusCode::CONFLICT, "protocol-entered", "The protocol is entered already, or is another desk's.")
            }
            Self::NoSuchRecord => (StatusCode::NOT_FOUND, "no-such-record", "This desk has no such record."),
            Self::RecordRejected => (StatusCode::CONFLICT, "record-rejected", "The record was rejected."),
            Self::NotRecordedYet => {
                (StatusCode::SERVICE_UNAVAILABLE, "not-recorded-yet", "The record is not in the ledger yet.")
            }
            Self::Malformed(status, reason) => (*status, "malformed", reason),
            Self::InvalidFigures(reason) => (StatusCode::UNPROCESSABLE_ENTITY, "invalid-figures", reason),
            Self::DiskFailed(reason) => (StatusCode::INSUFFICIENT_STORAGE, "disk-failed", reason),
            Self::ReceiptUnavailable(reason) => (StatusCode::SERVICE_UNAVAILABLE, "receipt-unavailable", reason),
        }
    }
}

impl IntoResponse for DeviceError {
    fn into_response(self) -> Response {
        let (status, code, detail) = self.describe();
        let problem = json!({
            "type": format!("urn:tamga:problem:{code}"),
            "title": status.canonical_reason(),
            "status": status.as_u16(),
            "code": code,
            "detail": detail,
        });
        let mut response =
            (status, [(header::CONTENT_TYPE, "application/problem+json")], Json(problem)).into_response();
        let (name, value) = match self {
            Self::MissingToken => (header::WWW_AUTHENTICATE, r#"Bearer realm="tamga-station""#),
            Self::WrongToken => (header::WWW_AUTHENTICATE, r#"Bearer realm="tamga-station", error="invalid_token""#),
            Self::NotRecordedYet | Self::ReceiptUnavailable(_) => (header::RETRY_AFTER, "2"),
            _ => return response,
        };
        response.headers_mut().insert(name, HeaderValue::from_static(value));
        response
    }
}

/// Gives a code to the plain-text errors with which axum rejects a request before its handler runs.
pub(super) async fn convert_rejection(response: Response) -> Response {
    let status = response.status();
    let is_text = |media: &HeaderValue| media.as_bytes().starts_with(b"text/plain");
    if !status.is_client_error() || !response.headers().get(header::CONTENT_TYPE).is_some_and(is_text) {
        return response;
    }
    let reason = to_bytes(response.into_body(), REJECTION_BYTES_MAX).await.unwrap_or_default();
    DeviceError::Malformed(status, String::from_utf8_lossy(&reason).into_owned()).into_response()
}

#[cfg(test)]
mod tests {
    use serde_json::Value;
    use std::collections::BTreeSet;

    #[test]
    fn openapi_document_lists_exactly_the_codes() {
        let table = include_str!("problem.rs").split("impl ").nth(1).unwrap();
        let is_code = |text: &&str| text.bytes().all(|byte| byte.is_ascii_lowercase() || byte == b'-');
        let codes: BTreeSet<&str> = table.split('"').skip(1).step_by(2).filter(is_code).collect();
        let document: Value = serde_json::from_str(include_str!("openapi.json")).unwrap();
        let documented = document["components"]["schemas"]["ProblemCode"]["enum"].as_array().unwrap();
        assert_eq!(documented.iter().filter_map(Value::as_str).collect::<BTreeSet<_>>(), codes);
    }
}
