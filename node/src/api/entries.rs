//! Looks up records by id and serves decoded entries as JSON.

use axum::Json;
use axum::extract::{Path, State};
use axum::response::{IntoResponse as _, Response};
use base64::Engine as _;
use base64::engine::general_purpose::STANDARD as BASE64;
use http::header;
use serde_json::{Value, json};
use tamga_ledger::entry::{Entry, Payload};
use tamga_ledger::ids::RecordId;
use tamga_ledger::kinds::Kind;
use tamga_ledger::record::Record;
use tamga_ledger::tree::LeafIndex;
use tamga_ledger::verdict::{FlagCode, Refusal, Verdict};
use tamga_site::body::{self, scope_json};

use super::problem::{self, Problem};
use super::{SiteState, number};
use tamga_platform::calendar::iso_utc;

/// `GET /api/v1/records/{id}` returns a record's leaf index. Record ids cannot be guessed, so callers can only look up
/// records that they already know about.
pub(super) async fn record(State(site): SiteState, Path(id): Path<String>) -> Result<Response, Problem> {
    let id: RecordId = id
        .parse()
        .map_err(|error: tamga_ledger::ids::ParseIdError| Problem::bad_parameter(format!("record id: {error}")))?;
    site.serves()?;
    let leaf = site.lookup(&id)?;
    let published = site.latest_published().map(|published| published.checkpoint.size).unwrap_or_default();
    let covered = leaf.get() < published.get();
    let answer = json!({
        "record": id,
        "leaf": leaf,
        // If false, this node has judged the record, but no published checkpoint proves it yet.
        "published": covered,
        "published_size": published,
        "entry": covered.then(|| format!("/api/v1/entries/{leaf}")),
        "receipt": covered.then(|| format!("/api/v1/receipts/{leaf}")),
    });
    Ok(([(header::CACHE_CONTROL, "no-cache")], Json(answer)).into_response())
}

/// The `Cache-Control` value for a decoded entry. The bytes never change, but the JSON can: a later software version
/// may decode bodies that this one cannot.
const DECODED: &str = "public, max-age=3600";

/// `GET /api/v1/entries/{index}` returns one published entry, decoded as JSON.
pub(super) async fn entry(State(site): SiteState, Path(index): Path<String>) -> Result<Response, Problem> {
    let leaf = problem::leaf(number("the entry's index", &index)?, site.published_size()?)?;
    let bytes = site.read(move |core| core.store().entry(leaf)).await.map_err(|error| Problem::internal(&error))?;
    let entry = Entry::from_bytes(&bytes).map_err(|error| Problem::internal(&error))?;
    let answer = entry_json(leaf, &entry, &bytes);
    Ok(([(header::CACHE_CONTROL, DECODED)], Json(answer)).into_response())
}

pub(super) fn entry_json(leaf: LeafIndex, entry: &Entry, bytes: &[u8]) -> Value {
    let mut answer = json!({
        "leaf": leaf,
        "time_ms": entry.time_ms,
        "time": iso_utc(entry.time_ms),
        "verdict": verdict_name(entry.verdict.number()),
        "refusal": refusal_json(&entry.verdict),
        "flags": flags_json(&entry.verdict),
        "record_id": entry.record_id(),
        "raw": BASE64.encode(bytes),
    });
    let details = match &entry.payload {
        Payload::Full(signed) => match signed.parse() {
            Ok(record) => record_json(&record),
            Err(error) => json!({ "form": "full", "unreadable": error.to_string() }),
        },
        Payload::Stub(stub) => json!({
            "form": "stub",
            "kind": kind_json(stub.kind),
            "signers": stub.signers,
            "author": stub.author,
            "sequence": stub.sequence,
        }),
    };
    merge(&mut answer, details);
    answer
}

pub(super) const fn verdict_name(number: u8) -> &'static str {
    match number {
        0 => "accepted",
        1 => "accepted-with-flags",
        _ => "refused",
    }
}

fn record_json(record: &Record) -> Value {
    json!({
        "form": "full",
        "kind": kind_json(record.kind),
        "kind_version": record.kind_version,
        "scope": scope_json(&record.scope),
        "signers": record.signers,
        "author": record.author,
        "author_key": record.author_key(),
        "sequence": record.sequence,
        "not_after_ms": record.not_after_ms,
        "supersedes": record.supersedes.0,
        "body": body::to_json(record),
        "confidential_digest": record.confidential.0,
    })
}

fn merge(into: &mut Value, from: Value) {
    if let (Value::Object(into), Value::Object(from)) = (into, from) {
        into.extend(from);
    }
}

fn refusal_json(verdict: &Verdict) -> Value {
    match verdict {
        Verdict::Accepted(_) => Value::Null,
        Verdict::Refused(refusal) => code_json(*refusal),
    }
}

/// Converts the reason for a record's rejection to JSON: its numeric code, machine-readable name and message.
pub(super) fn code_json(refusal: Refusal) -> Value {
    json!({ "code": refusal.number(), "name": refusal.slug(), "text": refusal.text().to_owned() })
}

fn flags_json(verdict: &Verdict) -> Vec<Value> {
    let flag_json = |flag: &tamga_ledger::verdict::Flag| {
        let code = FlagCode::from_number(flag.code);
        json!({
            "code": flag.code,
            "detail": flag.detail,
            "name": code.map(FlagCode::slug),
            "text": code.map(|code| code.text().to_owned()),
        })
    };
    verdict.flags().iter().map(flag_json).collect()
}

fn kind_json(number: u16) -> Value {
    json!({ "number": number, "name": Kind::from_number(number) })
}
