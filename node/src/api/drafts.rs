//! Assigns a sequence number to a draft record and previews its verdict, for programs that prepare records for others
//! to sign later.

use axum::Json;
use axum::extract::{Path, State};
use base64::Engine as _;
use base64::engine::general_purpose::STANDARD as BASE64;
use bytes::Bytes;
use http::HeaderMap;
use serde::Deserialize;
use serde_json::{Value, json};
use tamga_ledger::codec;
use tamga_ledger::ids::KeyId;
use tamga_ledger::record::{RECORD_BYTES_MAX, Record};
use tamga_ledger::verdict::{FlagCode, Verdict};
use tamga_site::entry_json::verdict_name;

use super::SiteState;
use super::problem::Problem;
use super::site::{field_hint, flag_text, refusal_text};
use crate::core::DraftFailed;
use crate::intake::drafts::RefusalDetail;

/// The route at which an author requests a sequence number for a draft record.
pub(super) const DRAFTS: &str = "/api/v1/authors/{key}/drafts";

/// The maximum size of a request body: the largest record in base64, plus a signed request for sequence numbers.
pub(super) const BODY_BYTES_MAX: usize = 2 * RECORD_BYTES_MAX;

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct DraftRequest {
    /// Canonical bytes of the record, without signatures, in base64.
    record: String,
    /// How many consecutive sequence numbers to allocate, starting with this record's. Omit this field if the record is
    /// already numbered.
    #[serde(default)]
    numbers: u32,
    /// The request for sequence numbers, signed by one of the record's signers, in base64.
    #[serde(default)]
    reservation: Option<String>,
}

/// `POST /api/v1/authors/{key}/drafts` assigns a sequence number to a draft record without changing the ledger.
pub(super) async fn ask(
    State(site): SiteState,
    Path(key): Path<String>,
    headers: HeaderMap,
    body: Bytes,
) -> Result<Json<Value>, Problem> {
    let DraftRequest { record, numbers, reservation } = serde_json::from_slice(&body).map_err(|_| {
        Problem::bad_draft(
            "The body must be a JSON object with the unsigned \"record\" in base64, and optionally \"numbers\".",
        )
    })?;
    let record = BASE64.decode(record).map_err(|_| Problem::bad_draft("The field \"record\" is not valid base64."))?;
    let author = codec::decode::<Record>(&record, RECORD_BYTES_MAX).ok().and_then(|record| record.author_key());
    if author.is_none() || author != key.parse::<KeyId>().ok() {
        return Err(Problem::bad_draft("The key id in the address must be that of the draft's author."));
    }
    let reservation = reservation.map(|signed| BASE64.decode(signed)).transpose();
    let reservation = reservation.map_err(|_| Problem::bad_draft("The field \"reservation\" is not valid base64."))?;
    let (drafted, detail) =
        site.core.review_draft_in_detail(record.into(), numbers, reservation.map(Bytes::from)).await.map_err(
            |error| match error {
                DraftFailed::Unavailable(why) => Problem::no_quorum_now(&why.to_string()),
                refused => Problem::bad_draft(&refused.to_string()),
            },
        )?;
    let mut answer = json!({ "sequence": drafted.sequence, "verdict": null, "refusal": null, "flags": null });
    if let Some(root) = &drafted.admitted_root {
        answer["admitted_root"] = root.to_string().into();
    }
    if let Some(verdict) = &drafted.verdict {
        answer["verdict"] = verdict_name(verdict.number()).into();
        answer["refusal"] = refusal(verdict, detail, &headers);
        answer["flags"] = flags(verdict, &headers);
    }
    Ok(Json(answer))
}

fn refusal(verdict: &Verdict, detail: RefusalDetail, headers: &HeaderMap) -> Value {
    let Verdict::Refused(refusal) = verdict else { return Value::Null };
    let refusal = detail.exact.unwrap_or_else(|| (*refusal).into());
    let mut answer =
        json!({ "code": refusal.number(), "name": refusal.slug(), "text": refusal_text(headers, refusal) });
    if let Some(field) = detail.field {
        answer["text"] = format!("{} {}", refusal_text(headers, refusal), field_hint(headers, field)).into();
        answer["field"] = field.into();
    }
    answer
}

fn flags(verdict: &Verdict, headers: &HeaderMap) -> Value {
    let codes = verdict.flags().iter().filter_map(|flag| Some((flag, FlagCode::from_number(flag.code)?)));
    let flags_json = codes.map(|(flag, code)| {
        json!({ "code": flag.code, "detail": flag.detail, "name": code.slug(), "text": flag_text(headers, code) })
    });
    flags_json.collect()
}
