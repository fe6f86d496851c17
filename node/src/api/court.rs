//! Serves a station's court bundle.
//!
//! The node finds the entries through its index and never scans the ledger. The index lists no identifications or roll
//! chunks, so this bundle lacks them; `tamga bundle` reads every entry and includes them.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use axum::Extension;
use axum::extract::{Path, State};
use axum::response::{IntoResponse as _, Response};
use http::{StatusCode, Uri, header};
use tamga_ledger::court::{BundleSelection, CourtBundle, Link, Subject};
use tamga_ledger::documents::{attach_files, named_digest, read_pages};
use tamga_ledger::entry::Entry;
use tamga_ledger::history::History;
use tamga_ledger::ids::Digest;
use tamga_ledger::kinds::Kind;
use tamga_ledger::submission::record_of;
use tamga_ledger::tree::{
    ConsistencyProof, LeafIndex, MultiProof, TileHashReader, TileKind, TilePath, TreeSize, TwinConsistencyProof,
};
use tamga_site::PublishedState;
use tamga_store::{Store, StoredTree};

use super::catalogue::small;
use super::documents::check_readable;
use super::metering::StreamLease;
use super::problem::Problem;
use super::quota::Lease;
use super::{Site, SiteState, parameters};
use crate::server::Caller;

/// The most bytes of entries that are read for one bundle. Most are keys of other stations, and are dropped again.
const READ_BYTES_MAX: usize = 48 << 20;
/// The size from which a bundle takes no more documents. It stays within one caller's share of the quota for files.
const BUNDLE_BYTES_MAX: usize = 8 << 20;
/// The index follows each new checkpoint after a moment, so a request waits for it.
const INDEX_POLL: Duration = Duration::from_millis(50);
const INDEX_POLLS_MAX: u32 = 60;

/// `GET /api/v1/stations/{number}/bundle` returns a court bundle about a station, with the public documents that fit.
pub(super) async fn station_bundle(
    State(site): SiteState,
    Path(station): Path<String>,
    caller: Option<Extension<Caller>>,
    uri: Uri,
) -> Result<Response, Problem> {
    parameters(&uri, &[])?;
    let station = small("the station", &station)?;
    let caller = caller.map(|Extension(caller)| caller);
    let published = site.latest_published()?;
    if site.record_index.now().definition().station(station).is_none() {
        return Err(Problem::no_such_station(station.into()).if_all_is_read(site.has_read(&published)));
    }
    for _ in 0..INDEX_POLLS_MAX {
        if site.record_index.now().size() >= published.checkpoint.size.get() {
            break;
        }
        tokio::time::sleep(INDEX_POLL).await;
    }
    let turn = site.capacity.heavy_turn(caller).await?;
    let shared = Arc::clone(&site);
    let bundle = turn.run(move || build(&shared, station, &published)).await?;
    let mut bytes = bundle.to_bytes();
    let mut lease = site.capacity.served_files.lease(caller, bytes.len())?;
    let documents = read_documents(&site, &bundle, BUNDLE_BYTES_MAX.saturating_sub(bytes.len()), &mut lease).await?;
    attach_files(&mut bytes, &documents);
    site.budgets.charge_bytes(caller, bytes.len())?;
    let fields = [
        (header::CONTENT_TYPE, "application/octet-stream"),
        (header::CONTENT_DISPOSITION, "attachment"),
        (header::CACHE_CONTROL, "no-cache"),
    ];
    Ok((fields, Extension(StreamLease(Arc::new(lease))), bytes).into_response())
}

fn unavailable(detail: &str) -> Problem {
    let detail = detail.to_owned();
    Problem { status: StatusCode::NOT_FOUND, slug: "no-bundle", title: "No bundle", detail, retry_after_s: None }
}

/// Lists the leaves that a station's bundle may need.
fn list_candidates(site: &Site, station: u32, size: TreeSize) -> Result<BTreeSet<u64>, Problem> {
    let lists = site.record_index.now();
    if lists.size() < size.get() {
        return Err(Problem::busy());
    }
    if lists.dropped() > 0 {
        return Err(unavailable("This node's index is incomplete. Make the bundle with tamga bundle."));
    }
    // Acts and cases about a constituency also concern its stations.
    let kinds = BundleSelection::SUPPORTING_KINDS.into_iter().chain([Kind::LegalAct, Kind::Case]);
    let general = kinds.flat_map(|kind| lists.kind(kind));
    let irregular = lists.irregular().iter().filter(|line| line.station == station);
    let lines = lists.station(station).iter().chain(irregular).chain(general);
    Ok(lines.map(|line| line.leaf).chain([0]).filter(|leaf| *leaf < size.get()).collect())
}

/// Builds the bundle under the published checkpoint. This function blocks.
fn build(site: &Site, station: u32, published: &PublishedState) -> Result<CourtBundle, Problem> {
    let store = site.core.store();
    let size = published.checkpoint.size;
    let subject = Subject::Station(station);
    let mut selection = BundleSelection::new(&subject);
    let mut bytes_read = 0;
    for leaf in list_candidates(site, station, size)? {
        let index = LeafIndex::new(leaf).map_err(|error| Problem::internal(&error))?;
        let entry = store.entry(index).map_err(|error| Problem::internal(&error))?;
        bytes_read += entry.len();
        if bytes_read > READ_BYTES_MAX {
            return Err(unavailable("This bundle is too costly for a node. Make it with tamga bundle."));
        }
        selection.offer(leaf, entry);
    }
    if selection.last_asked().is_none() {
        return Err(unavailable("No published record is about this station yet."));
    }
    let items: Vec<_> = selection.into_items(size.get(), false).map(|(_, item)| item).collect();
    let leaves: Vec<LeafIndex> = items.iter().map(|item| item.leaf).collect();
    // The history is read after the checkpoint, so it has every decision that the checkpoint depends on.
    let history = site.core.history().map_err(|error| Problem::internal(&error))?;
    let proof = TwinConsistencyProof { sha256: empty_proof()?, blake3: empty_proof()? };
    Ok(CourtBundle {
        tool: concat!("tamga-node ", env!("CARGO_PKG_VERSION")).to_owned(),
        subject,
        order: String::new(),
        history: History::from_bytes(&history).map_err(|error| Problem::internal(&error))?,
        checkpoints: vec![Link { note: published.note.clone(), proof }],
        items,
        sha256: prove_leaves(store, &leaves, size)?,
        blake3: prove_leaves(store, &leaves, size)?,
    })
}

fn empty_proof<H>() -> Result<ConsistencyProof<H>, Problem> {
    ConsistencyProof::new(Vec::new()).map_err(|error| Problem::internal(&error))
}

fn prove_leaves<H: StoredTree>(store: &Store, leaves: &[LeafIndex], size: TreeSize) -> Result<MultiProof<H>, Problem> {
    let read = |path: &TilePath| {
        let level = if let TileKind::Hashes(level) = path.kind() { level } else { 0 };
        store.tile::<H>(level, path.index(), path.width())
    };
    MultiProof::prove(&mut TileHashReader::<H, _>::new(size, read), leaves, size)
        .map_err(|error| Problem::internal(&error))
}

/// Reads the public files that the station's records name, newest first, as far as they fit into `room` bytes.
async fn read_documents(
    site: &Site,
    bundle: &CourtBundle,
    mut room: usize,
    lease: &mut Lease,
) -> Result<Vec<Vec<u8>>, Problem> {
    let asked = bundle.items.iter().filter(|item| item.asked).filter_map(|item| Entry::from_bytes(&item.entry).ok());
    let roots = asked.filter(|entry| entry.verdict.is_accepted()).filter_map(|entry| named_digest(&record_of(&entry)?));
    let mut wanted: Vec<(Digest, bool)> = roots.map(|digest| (digest, true)).collect();
    let mut seen = BTreeSet::new();
    let mut files = Vec::new();
    while let Some((digest, is_root)) = wanted.pop() {
        if seen.insert(digest)
            && check_readable(site, digest, false).await.is_ok_and(|(_, bytes)| bytes <= room)
            && let Ok(file) = site.core.documents().read_public(digest, None).await
            && let Ok(pages) = read_pages(&file)
        {
            wanted.extend(pages.iter().rev().filter(|_| is_root).map(|page| (page.digest, false)));
            lease.grow(file.len())?;
            room = room.saturating_sub(file.len());
            files.push(file.to_vec());
        }
    }
    Ok(files)
}
