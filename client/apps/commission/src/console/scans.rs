//! Finds the stations whose protocol has no scan. The ledger says which scans were filed, and only a node knows whether
//! their files have arrived.

use super::Console;
use super::board::{BoardRow, StationProblem};
use serde::Deserialize;
use std::collections::BTreeSet;
use std::convert::Infallible;
use std::time::Duration;
use tamga_device::DeviceClient;
use tamga_ledger::documents::{DocumentFilter, FileStatus, NamedDocument};
use tamga_ledger::kinds::{Basis, HolderClass, Kind};
use tamga_ledger::record::UnitId;
use tamga_ledger::state::State;
use tokio::time::sleep;

const CHECK_EVERY: Duration = Duration::from_secs(30);
/// The most pages of the list of documents that one check reads. Each lists 200.
const PAGES_MAX: usize = 500;

#[derive(Deserialize)]
struct DocumentList {
    items: Vec<DocumentStatus>,
    next: Option<u64>,
}

#[derive(Deserialize)]
struct DocumentStatus {
    leaf: u64,
    status: String,
}

/// Keeps asking the nodes which documents they lack. If they do not answer, the last answer stands.
pub(super) async fn keep_checking(console: &Console) -> Infallible {
    loop {
        let view = console.view();
        let trust = view.trust.as_ref().filter(|_| !view.state.documents().is_empty());
        let client = trust.and_then(|trust| (console.plan.connect)(trust).ok());
        drop(view);
        if let Some(client) = client
            && let Some(absent) = list_absent(&client).await
        {
            *console.absent_documents.lock() = absent;
        }
        sleep(CHECK_EVERY).await;
    }
}

/// Returns the leaves of the records whose documents have not arrived.
async fn list_absent(client: &DeviceClient) -> Option<BTreeSet<u64>> {
    let mut absent = BTreeSet::new();
    let mut from = 0;
    for _ in 0..PAGES_MAX {
        let page = client.document(&format!("/api/v1/documents?from={from}&limit=200")).await.ok()?;
        let DocumentList { items, next } = serde_json::from_slice(&page).ok()?;
        absent.extend(items.iter().filter(|one| one.status == FileStatus::Missing.slug()).map(|one| one.leaf));
        let Some(next) = next else { break };
        from = next;
    }
    Some(absent)
}

/// Marks the rows of the stations that owe a scan, and ranks them above those without a problem.
pub(super) fn mark_missing(rows: &mut [BoardRow<'_>], state: &State, absent: &BTreeSet<u64>) {
    for row in rows.iter_mut().filter(|row| !row.is_annulled) {
        let mut units = row.station.units.iter().map(|unit| UnitId { station: row.station.number, unit: *unit });
        if units.any(|unit| owes_scan(state, unit, absent)) {
            row.problems.insert(StationProblem::ScanMissing);
        }
    }
    rows.sort_by_key(|row| row.problems.is_empty());
}

/// Returns whether the unit's hand protocol shows its counts, but neither its members nor its transcribers have
/// published a scan of this version.
fn owes_scan(state: &State, unit: UnitId, absent: &BTreeSet<u64>) -> bool {
    let protocol = state.unit(unit).and_then(|unit| unit.protocol(Basis::Hand));
    let Some(protocol) = protocol.filter(|protocol| !protocol.counts.is_empty()) else { return false };
    let is_official = |scan: &NamedDocument| {
        scan.kind == Kind::Protocol || state.key(&scan.author).is_some_and(|key| key.class == HolderClass::Member)
    };
    !state.select_documents(DocumentFilter::Station(unit.station)).into_iter().any(|scan| {
        let is_here = !absent.contains(&scan.leaf) && state.takedown(&scan.digest).is_none();
        scan.protocol == Some(protocol.id) && is_official(scan) && is_here
    })
}
