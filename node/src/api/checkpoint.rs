//! The latest published checkpoint as its signed note and as JSON, and the genesis entry.

use axum::Json;
use axum::extract::State;
use axum::response::{IntoResponse as _, Response};
use http::{HeaderMap, header};
use serde::Serialize;
use tamga_ledger::shared_log_key::format_standard_policy;
use tamga_ledger::tree::LeafIndex;

use super::problem::Problem;
use super::{SiteState, middleware};
use crate::core::Cosigner;
use tamga_platform::calendar::iso_utc;
pub(super) use tamga_site::CheckpointInfo;
use tamga_site::tag_of;

#[derive(Debug, Serialize)]
struct LatestCheckpointJson {
    #[serde(flatten)]
    source: CheckpointInfo,
    /// Time since this node published the checkpoint, by its own clock.
    age_ms: u64,
    /// A human-readable sentence that gives the time up to which the ledger is confirmed and the number of
    /// organisations that confirmed it.
    confirmed: String,
    /// The version number of the trust policy. The policy in the genesis record is 0.
    policy_epoch: usize,
    /// The organisations that cosigned the checkpoint.
    organisations: Vec<String>,
    /// The number of organisations in the trust policy.
    organisations_total: usize,
    cosigners: Vec<Cosigner>,
    note: String,
}

/// `GET /checkpoint` returns the latest published checkpoint as a signed note.
pub(super) async fn note(State(site): SiteState, headers: HeaderMap) -> Result<Response, Problem> {
    let published = site.latest_published()?;
    let answer = || ([(header::CONTENT_TYPE, "text/plain; charset=utf-8")], published.note.clone()).into_response();
    // The ETag hashes the whole note, because late cosignatures change the note but not the checkpoint's size.
    Ok(middleware::conditional(&headers, tag_of(published.note.as_bytes()), "no-cache", answer))
}

/// `GET /policy` returns the keys and the quorum of the latest checkpoint, as `tamga checkpoint --policy` writes them.
pub(super) async fn policy(State(site): SiteState, headers: HeaderMap) -> Result<Response, Problem> {
    let size = site.latest_published()?.checkpoint.size;
    let text = format_standard_policy(&site.core.trust_now(), size, site.core.shared_log_key());
    let answer = || ([(header::CONTENT_TYPE, "text/plain; charset=utf-8")], text.clone()).into_response();
    Ok(middleware::conditional(&headers, tag_of(text.as_bytes()), "no-cache", answer))
}

/// `GET /api/v1/checkpoint`.
pub(super) async fn summary(State(site): SiteState) -> Result<Response, Problem> {
    let published = site.latest_published()?;
    let trust = site.core.trust_now();
    let of = trust.policy_at(published.checkpoint.size).organisations().len();
    let until = iso_utc(published.sequenced_ms);
    let confirmed = format!(
        "confirmed to {} UTC by {} of {of} organisations",
        until.get(11..16).unwrap_or_default(),
        published.organisations.len()
    );
    let summary = LatestCheckpointJson {
        confirmed,
        policy_epoch: trust.epoch_at(published.checkpoint.size),
        source: CheckpointInfo::new(&published),
        age_ms: site.clock.now_ms().saturating_sub(published.published_ms),
        organisations: published.organisations.clone(),
        organisations_total: of,
        cosigners: published.cosigners.clone(),
        note: published.note.clone(),
    };
    Ok(([(header::CACHE_CONTROL, "no-cache")], Json(summary)).into_response())
}

/// `GET /api/v1/genesis` returns the raw bytes of entry 0.
///
/// Caches must revalidate it, because the address may later serve another ledger. The packaged nginx proxy uses the
/// ETag to keep ledgers apart in its cache.
pub(super) async fn genesis(State(site): SiteState, headers: HeaderMap) -> Result<Response, Problem> {
    if site.published_size()?.is_empty() {
        return Err(Problem::nothing_published());
    }
    let entry =
        site.read(|core| core.store().entry(LeafIndex::ZERO)).await.map_err(|error| Problem::internal(&error))?;
    let tag = tag_of(&entry);
    let fields =
        [(header::CONTENT_TYPE, "application/cbor"), (header::CACHE_CONTROL, "no-cache"), (header::ETAG, &tag)];
    Ok(middleware::unless_known(&headers, (fields, entry).into_response()))
}
