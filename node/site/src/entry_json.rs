//! Renders a whole entry as JSON, for the HTTP API and for `tamga log`. It uses nothing but the entry's public bytes.

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD as BASE64;
use serde_json::{Value, json};
use tamga_ledger::entry::{Entry, Payload};
use tamga_ledger::kinds::Kind;
use tamga_ledger::record::Record;
use tamga_ledger::verdict::{FlagCode, Refusal, Verdict};
use tamga_platform::calendar::iso_utc;

use crate::body::{self, scope_json};

/// Renders the entry at `leaf`, which was decoded from `bytes`.
#[must_use]
pub fn render(leaf: u64, entry: &Entry, bytes: &[u8]) -> Value {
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

/// Returns the name of a verdict's number.
#[must_use]
pub const fn verdict_name(number: u8) -> &'static str {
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
#[must_use]
pub fn code_json(refusal: Refusal) -> Value {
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

/// Returns a kind's name in JSON and in queries, such as `ballot-batch`.
#[must_use]
pub fn name_kind(kind: Kind) -> String {
    json!(kind).as_str().unwrap_or_default().to_owned()
}
