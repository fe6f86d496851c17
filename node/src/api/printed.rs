//! Takes the signed protocol from a printout's QR code, which anyone may submit from a browser.
//!
//! A rejection in the ledger is permanent, so a protocol is only submitted if the rules would accept it now. A witness
//! who scans an outdated printout therefore leaves no mark against the station.

use axum::Json;
use axum::extract::State;
use base64::Engine as _;
use base64::engine::general_purpose::STANDARD as BASE64;
use bytes::Bytes;
use http::{HeaderMap, header};
use serde_json::{Value, json};
use tamga_ledger::codec;
use tamga_ledger::kinds::{Kind, Stage};
use tamga_ledger::promise::Promise;
use tamga_ledger::record::{Scope, SignedRecord};
use tamga_ledger::state::State as LedgerState;
use tamga_ledger::submission::Submission;
use tamga_ledger::verdict::Verdict;

use super::problem::Problem;
use super::site::refusal_text;
use super::{Site, SiteState};
use crate::core::{Answer, DraftFailed};

pub(super) const PROTOCOLS: &str = "/api/v1/protocols";
/// The maximum size of a signed protocol on this route. One with 32 signatures and 100 hidden cells has 8 KiB.
pub(super) const BODY_BYTES_MAX: usize = 16 << 10;

/// The outcome of a record that this node submitted for somebody else.
pub(super) enum Outcome {
    Judged(Verdict),
    /// The node has stored the record, but there is no verdict yet.
    Pending,
    TurnedAway {
        code: String,
        text: String,
    },
    Unavailable(String),
}

pub(super) async fn submit(site: &Site, submission: Bytes) -> Outcome {
    match site.core.submit(submission, None).await {
        Answer::Promise(signed) => {
            let trust = site.core.trust_now();
            let promise = Promise::verify(&signed, |node| trust.registry().promise_keys(node));
            promise.ok().and_then(|one| one.judged).map_or(Outcome::Pending, |one| Outcome::Judged(one.verdict))
        }
        Answer::Refusal { code, text, .. } => Outcome::TurnedAway { code, text },
        Answer::Unavailable { text, .. } => Outcome::Unavailable(text),
    }
}

/// Returns whether a protocol would make the ledger reject its unit's opening report, and with it its voters.
fn blocks_opening(state: &LedgerState, scope: Scope) -> bool {
    state.rules() == 4
        && state.seal(Stage::Voting).is_none()
        && matches!(scope, Scope::Unit(unit) if !state.has_opened(unit))
}

/// Returns the CBOR in a request's body. Some generated clients can only send JSON, and so send it in base64.
fn unwrap_body(headers: &HeaderMap, body: Bytes) -> Bytes {
    let is_json =
        headers.get(header::CONTENT_TYPE).is_some_and(|media| media.as_bytes().starts_with(b"application/json"));
    let decode = || BASE64.decode(serde_json::from_slice::<Value>(&body).ok()?["protocol"].as_str()?).ok();
    is_json.then(decode).flatten().map_or(body, Bytes::from)
}

/// `POST /api/v1/protocols` submits a signed protocol, unless the rules would reject it.
pub(super) async fn post(State(site): SiteState, headers: HeaderMap, body: Bytes) -> Result<Json<Value>, Problem> {
    let is_protocol = |signed: &SignedRecord| signed.parse().is_ok_and(|record| record.is_kind(Kind::Protocol));
    let signed = codec::decode(&unwrap_body(&headers, body), BODY_BYTES_MAX).ok().filter(is_protocol);
    let signed = signed.ok_or_else(|| Problem::bad_protocol("The body must be a signed protocol, in CBOR."))?;
    let scope = signed.parse().map_or(Scope::Election, |record| record.scope);
    if site.read(move |core| core.read_key_state(|state| blocks_opening(state, scope))).await {
        return Err(Problem::bad_protocol("Under rules version 4, the station's opening report must arrive first."));
    }
    let review = site.core.review_draft_in_detail(signed.record.clone().into(), 0, None).await;
    let (review, _) = review.map_err(|error| match error {
        DraftFailed::Unavailable(why) => Problem::no_quorum_now(&why.to_string()),
        refused => Problem::bad_protocol(&refused.to_string()),
    })?;
    let outcome = match review.verdict {
        Some(verdict @ Verdict::Refused(_)) => Outcome::Judged(verdict),
        _ => submit(&site, Submission::public(signed).to_bytes().into()).await,
    };
    Ok(Json(match outcome {
        Outcome::Judged(Verdict::Accepted(_)) => json!({ "outcome": "accepted" }),
        Outcome::Judged(Verdict::Refused(refusal)) => {
            json!({ "outcome": "rejected", "name": refusal.slug(), "text": refusal_text(&headers, refusal.into()) })
        }
        Outcome::Pending => json!({ "outcome": "pending" }),
        Outcome::TurnedAway { text, .. } => return Err(Problem::bad_protocol(&text)),
        Outcome::Unavailable(text) => return Err(Problem::no_quorum_now(&text)),
    }))
}
