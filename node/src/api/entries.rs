//! Looks up records by id and serves decoded entries as JSON.

use axum::Json;
use axum::extract::{Path, State};
use axum::response::{IntoResponse as _, Response};
use http::header;
use serde_json::json;
use tamga_ledger::entry::Entry;
use tamga_ledger::ids::RecordId;
use tamga_site::entry_json;

use super::problem::{self, Problem};
use super::{SiteState, number};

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
    let answer = entry_json::render(leaf.get(), &entry, &bytes);
    Ok(([(header::CACHE_CONTROL, DECODED)], Json(answer)).into_response())
}
