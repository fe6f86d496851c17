//! Tells a terminal how far its records have come, and fetches their receipts.

use super::problem::DeviceError;
use crate::pages::PageState;
use crate::{Desk, Visit, VisitState};
use axum::Json;
use axum::extract::{Path, State};
use axum::http::header;
use axum::response::{IntoResponse as _, Response};
use serde::Serialize;
use std::sync::Arc;
use tamga_device::PATIENCE;
use tamga_ledger::ids::{RecordId, RollLeaf};
use tamga_ledger::tree::LeafIndex;

#[derive(Clone, Copy, PartialEq, Eq, Serialize)]
#[serde(rename_all = "kebab-case")]
enum RecordStatus {
    /// The figures are saved, and wait for the members.
    Unsigned,
    /// The record is signed and saved, and has no verdict yet.
    Pending,
    Recorded,
    Rejected,
}

/// How far one of the desk's records has come on its way into the ledger.
#[derive(Serialize)]
pub(super) struct RecordProgress {
    status: RecordStatus,
    /// The record's id, once it is signed.
    #[serde(skip_serializing_if = "Option::is_none")]
    record: Option<RecordId>,
    #[serde(skip_serializing_if = "Option::is_none")]
    entry: Option<u64>,
    /// The path of the receipt, relative to the API's address.
    #[serde(skip_serializing_if = "Option::is_none")]
    receipt: Option<String>,
}

impl RecordProgress {
    fn new(record: Option<RecordId>, entry: Option<u64>, is_rejected: bool) -> Self {
        let status = match (record, entry) {
            _ if is_rejected => RecordStatus::Rejected,
            (None, _) => RecordStatus::Unsigned,
            (Some(_), None) => RecordStatus::Pending,
            (Some(_), Some(_)) => RecordStatus::Recorded,
        };
        Self { status, record, entry, receipt: record.map(|record| format!("records/{record}/receipt")) }
    }

    /// Describes the identification of the admitted voter whom `is_wanted` selects. If it was filed again, this is
    /// the newest one.
    pub(super) fn from_visit(desk: &Desk, is_wanted: impl Fn(&RollLeaf, &Visit) -> bool) -> Option<Self> {
        // The spool is read first, so that a record that leaves it meanwhile has its verdict in the journal.
        let waiting = desk.context().device().waiting();
        let journal = desk.context().journal();
        let (_, visit) = journal.day().visits.iter().find(|(voter, visit)| is_wanted(voter, visit))?;
        let is_admitted = matches!(visit.progress(), VisitState::Due | VisitState::Given);
        let record = *visit.records.last().filter(|_| is_admitted)?;
        let entry = visit.leaves.last().copied();
        Some(Self::new(Some(record), entry, entry.is_none() && !waiting.contains(&record)))
    }

    fn from_scanner(desk: &Desk) -> Option<Self> {
        let scanner = desk.context().scanner_count();
        scanner.counts.as_ref()?;
        Some(match scanner.batch {
            Some(batch) => Self::new(Some(batch.id), batch.leaf, batch.rejection.is_some()),
            None => Self::new(None, None, false),
        })
    }

    fn from_protocol(desk: &Desk) -> Option<Self> {
        let count = desk.day().count.filter(|count| count.has_begun() || count.corrects.is_some())?;
        Some(Self::new(count.record().filter(|_| count.is_signed()), count.leaf, count.refusal > 0))
    }

    /// Finds a record by its id, or by the word `scanner` or `protocol`.
    fn find(desk: &Desk, name: &str) -> Option<Self> {
        let id: RecordId = match name {
            "scanner" => return Self::from_scanner(desk),
            "protocol" => return Self::from_protocol(desk),
            id => id.parse().ok()?,
        };
        let corrected = desk.day().corrected.map(|count| Self::new(count.record(), count.leaf, count.refusal > 0));
        let mut counts = [Self::from_scanner(desk), Self::from_protocol(desk), corrected].into_iter().flatten();
        let count = counts.find(|count| count.record == Some(id));
        count.or_else(|| Self::from_visit(desk, |_, visit| visit.records.contains(&id)))
    }
}

pub(super) async fn show(State(site): State<Arc<PageState>>, Path(name): Path<String>) -> Response {
    RecordProgress::find(site.desk(), &name)
        .map_or_else(|| DeviceError::NoSuchRecord.into_response(), |found| Json(found).into_response())
}

/// Fetches a record's receipt from any node, and verifies it.
pub(super) async fn receipt(State(site): State<Arc<PageState>>, Path(name): Path<String>) -> Response {
    let Some(found) = RecordProgress::find(site.desk(), &name) else {
        return DeviceError::NoSuchRecord.into_response();
    };
    let Some(leaf) = found.entry.and_then(|entry| LeafIndex::new(entry).ok()) else {
        return match found.status {
            RecordStatus::Rejected => DeviceError::RecordRejected.into_response(),
            _ => DeviceError::NotRecordedYet.into_response(),
        };
    };
    let is_own =
        |id: RecordId| RecordProgress::find(site.desk(), &id.to_string()).is_some_and(|one| one.record == found.record);
    match site.desk().context().device().client().receipt_of_leaf(leaf, PATIENCE.deadline).await {
        // A cluster recovery can give the entry's number to another record, until the desk has sent its own again.
        Ok(verified) if is_own(verified.receipt.record_id()) => {
            ([(header::CONTENT_TYPE, "application/octet-stream")], verified.bytes).into_response()
        }
        Ok(_) => DeviceError::NotRecordedYet.into_response(),
        Err(error) => DeviceError::ReceiptUnavailable(error.to_string()).into_response(),
    }
}
