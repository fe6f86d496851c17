//! Serves the archive of published checkpoints, by size and by time. "The ledger as of 20:15" means the last checkpoint
//! published by that time.

use axum::Json;
use axum::extract::{Path, State};
use axum::response::{IntoResponse as _, Response};
use http::{Uri, header};
use serde::Serialize;
use tamga_ledger::note::CheckpointVerifyError;
use tamga_ledger::tree::TreeSize;
use tamga_ledger::trust::Trust;
use tamga_store::{ArchivedCheckpoint, Store, StoreError};

use super::problem::{self, Problem};
use super::{Site, SiteState, number, parameters};
use crate::core::Core;
use tamga_platform::calendar::{iso_utc, parse_utc};

/// Maximum number of checkpoints per page.
const PAGE_MAX: usize = 100;

#[derive(Debug, Serialize)]
struct CheckpointJson {
    size: u64,
    /// When this node published the checkpoint, by its own clock. The cosignatures carry their own times.
    published: String,
    published_ms: u64,
    /// The organisations that cosigned the checkpoint, under the trust policy that applies to it.
    organisations: Vec<String>,
    /// The number of organisations in the trust policy that applies to the checkpoint.
    organisations_total: usize,
    /// The version number of the checkpoint's trust policy. The policy in the genesis record is 0.
    policy_epoch: usize,
    note: String,
}

impl CheckpointJson {
    fn new(archived: ArchivedCheckpoint, trust: &Trust) -> Result<Self, CheckpointVerifyError> {
        let verified = trust.verify_checkpoint(archived.note.as_bytes())?;
        Ok(Self {
            size: archived.size.get(),
            published: iso_utc(archived.time_ms),
            published_ms: archived.time_ms,
            organisations: verified.organisations().iter().map(ToString::to_string).collect(),
            organisations_total: trust.policy_at(archived.size).organisations().len(),
            policy_epoch: trust.epoch_at(archived.size),
            note: archived.note,
        })
    }
}

#[derive(Debug, Serialize)]
struct CheckpointPage {
    checkpoints: Vec<CheckpointJson>,
    /// The `from` query parameter that requests the next page of checkpoints, or `None` on the last page.
    next_from: Option<u64>,
}

/// `GET /api/v1/checkpoints?from=&limit=` lists checkpoints in ascending order of size, at most 100 per page.
///
/// `?at=TIME` returns the last checkpoint published by that time, and `?covering=SIZE` the first of at least that size.
pub(super) async fn list(State(site): SiteState, uri: Uri) -> Result<Response, Problem> {
    let given = parameters(&uri, &["from", "limit", "at", "covering"])?;
    let single = ["at", "covering"].into_iter().filter(|name| given.contains_key(*name)).count();
    if single > 1 || (single == 1 && given.len() > 1) {
        return Err(Problem::bad_parameter("Use \"at\" or \"covering\" without any other parameter.".to_owned()));
    }
    let no_cache = [(header::CACHE_CONTROL, "no-cache")];
    if let Some(text) = given.get("at") {
        let at_ms = parse_utc(text).ok_or_else(|| {
            Problem::bad_value("at", "a time such as 2025-11-30T14:15:00Z, or milliseconds since 1970")
        })?;
        let published = site.published_size()?;
        let found = site.read(move |core| published_by(core.store(), at_ms, published)).await;
        let found = found.map_err(|error| Problem::internal(&error))?;
        return Ok((no_cache, Json(published_only(&site, found)?)).into_response());
    }
    if let Some(text) = given.get("covering") {
        let size = problem::size(number("covering", text)?, site.published_size()?)?;
        let upto = end(site.published_size()?);
        let found = site.read(move |core| core.store().checkpoints(size..upto, 1)).await;
        let found = found.map_err(|error| Problem::internal(&error))?.into_iter().next();
        return Ok((no_cache, Json(published_only(&site, found)?)).into_response());
    }
    let from = given.get("from").map_or(Ok(0), |text| number("from", text))?;
    let limit = given.get("limit").map_or(Ok(PAGE_MAX as u64), |text| number("limit", text))?;
    if limit == 0 || limit > PAGE_MAX as u64 {
        return Err(Problem::bad_value("limit", format!("between 1 and {PAGE_MAX}")));
    }
    let published = site.published_size()?;
    let Ok(from) = TreeSize::new(from) else { return Err(Problem::size_not_published(from, published)) };
    let upto = end(published);
    let limit = limit as usize;
    // Fetch one extra checkpoint to find out where the next page starts.
    let found = site.read(move |core| core.store().checkpoints(from..upto, limit + 1)).await;
    let mut found = found.map_err(|error| Problem::internal(&error))?;
    let next_from = found.get(limit).map(|next| next.size.get());
    found.truncate(limit);
    let trust = site.core.trust_now();
    // Verifying up to 100 notes with several signatures each is slow, so it must not block other requests.
    let verify = move |_: &Core| {
        found
            .into_iter()
            .map(|one| CheckpointJson::new(one, &trust))
            .collect::<Result<Vec<CheckpointJson>, CheckpointVerifyError>>()
    };
    let checkpoints = site.read(verify).await.map_err(|error| Problem::internal(&error))?;
    Ok((no_cache, Json(CheckpointPage { checkpoints, next_from })).into_response())
}

/// `GET /checkpoints/{size}` returns the signed note of the checkpoint with exactly that size. The note may still
/// change, because late cosignatures can be added.
pub(super) async fn note(State(site): SiteState, Path(size): Path<String>) -> Result<Response, Problem> {
    let size = problem::size(number("the size", &size)?, site.published_size()?)?;
    let found = site.read(move |core| core.store().checkpoint_at(size)).await;
    let found = found.map_err(|error| Problem::internal(&error))?.ok_or_else(|| Problem::no_such_checkpoint(size))?;
    let headers = [(header::CONTENT_TYPE, "text/plain; charset=utf-8"), (header::CACHE_CONTROL, "no-cache")];
    Ok((headers, found.note).into_response())
}

/// `GET /history` returns every published governance decision with its proof. A client can follow these decisions from
/// the genesis record's trust policy to the current one.
pub(super) async fn history(State(site): SiteState) -> Result<Response, Problem> {
    site.serves()?;
    let history = site.read(Core::history).await.map_err(|error| Problem::internal(&error))?;
    let headers = [(header::CONTENT_TYPE, "application/cbor"), (header::CACHE_CONTROL, "no-cache")];
    Ok((headers, history.as_ref().clone()).into_response())
}

/// Returns the exclusive upper bound for a range of checkpoint sizes that ends with `size`.
fn end(size: TreeSize) -> TreeSize {
    TreeSize::new(size.get().saturating_add(1)).unwrap_or(size)
}

/// Returns the last checkpoint that was published at or before `at_ms`. The archive can briefly contain a checkpoint
/// that is not yet published, and this never returns it.
fn published_by(store: &Store, at_ms: u64, published: TreeSize) -> Result<Option<ArchivedCheckpoint>, StoreError> {
    match store.checkpoint_before_time(at_ms)? {
        Some(newest) if newest.size > published => store.checkpoint_at(published),
        found => Ok(found),
    }
}

fn published_only(site: &Site, found: Option<ArchivedCheckpoint>) -> Result<CheckpointJson, Problem> {
    let published = site.published_size()?;
    let found = found.filter(|found| found.size <= published).ok_or_else(Problem::no_checkpoint_by_then)?;
    CheckpointJson::new(found, &site.core.trust_now()).map_err(|error| Problem::internal(&error))
}

#[cfg(test)]
mod tests {
    use std::path::Path;
    use std::sync::Arc;

    use tamga_platform::disk::MemDisk;
    use tamga_store::{LogPosition, NewEntry, Options};

    use super::*;

    #[test]
    fn lookup_by_time_skips_archived_checkpoints_that_are_not_yet_published() {
        let (store, _) = Store::open(Arc::new(MemDisk::default()), Path::new("/l"), Options::default()).unwrap();
        for index in 1..=2 {
            store.append(LogPosition { term: 1, leader: 1, index }, &[NewEntry::public(b"entry")]).unwrap();
            store.archive_checkpoint(store.size(), index * 1_000, "note").unwrap();
        }
        let [one, two] = [1, 2].map(|size| TreeSize::new(size).unwrap());
        let found = |at_ms, published| published_by(&store, at_ms, published).unwrap().map(|found| found.size);
        assert_eq!(found(5_000, one), Some(one));
        assert_eq!(found(5_000, two), Some(two));
        assert_eq!(found(1_500, two), Some(one));
        assert_eq!(found(500, two), None);
    }
}
