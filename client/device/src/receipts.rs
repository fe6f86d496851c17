//! Fetches receipts from any node, singly or in batches, and verifies them.

use super::channel::{CallError, NodeChannel, READ_BYTES_MAX};
use super::client::{ClientState, DeviceClient};
use super::error::DeviceError;
use super::failover::{Failover, Schedule};
use crate::proto::get_receipt_request::What;
use crate::proto::{GetReceiptRequest, GetReceiptsRequest};
use bytes::Bytes;
use std::collections::BTreeSet;
use std::time::Duration;
use tamga_ledger::history::History;
use tamga_ledger::ids::RecordId;
use tamga_ledger::receipt::{Receipt, ReceiptVerifier, VerifiedReceipt};
use tamga_ledger::tree::LeafIndex;
use tokio::time::Instant;

/// The maximum number of records per [`DeviceClient::receipts`] call. Nodes return no more than this at once.
pub const RECEIPTS_MAX: usize = 256;
/// How long the client waits on one node for a checkpoint that covers the record, before it tries the next node.
const WAIT_MAX: Duration = Duration::from_secs(5);

/// A verified receipt, with its canonical bytes for storage.
#[derive(Debug, Clone)]
pub struct VerifiedBytes {
    /// The verified receipt.
    pub receipt: VerifiedReceipt,
    /// The receipt's canonical encoding.
    pub bytes: Vec<u8>,
    /// The governance decisions that lead to the checkpoint's trust policy. Store them with the receipt. Empty while
    /// the genesis record's policy is in force.
    pub history: History,
}

impl DeviceClient {
    /// Fetches a record's receipt. Verifies its entry, proofs and published checkpoint, and that it is for this record.
    ///
    /// # Errors
    /// [`DeviceError::UnknownRecord`] if no node knows the record by the end of `wait`, and [`DeviceError::Deadline`]
    /// if no valid receipt arrives for any other reason.
    pub async fn receipt(&self, record: &RecordId, wait: Duration) -> Result<VerifiedBytes, DeviceError> {
        self.inner.receipt(ReceiptQuery::Record(record, None), Instant::now() + wait).await
    }

    /// Like [`receipt`](Self::receipt), but also checks that the entry is at the promised leaf.
    ///
    /// # Errors
    /// Same as [`receipt`](Self::receipt).
    pub async fn receipt_at(
        &self,
        record: &RecordId,
        leaf: LeafIndex,
        wait: Duration,
    ) -> Result<VerifiedBytes, DeviceError> {
        self.inner.receipt(ReceiptQuery::Record(record, Some(leaf)), Instant::now() + wait).await
    }

    /// Fetches and verifies the receipts of many records, all under one checkpoint.
    ///
    /// A record is omitted from the result if the answering node does not know it, if no checkpoint covers it within
    /// `wait`, or if it is beyond the limit of [`RECEIPTS_MAX`] records. Request omitted records again, in a batch or
    /// one by one.
    ///
    /// # Errors
    /// [`DeviceError::Deadline`] if no node returns any of the receipts.
    pub async fn receipts(&self, records: &[RecordId], wait: Duration) -> Result<Vec<VerifiedBytes>, DeviceError> {
        if records.is_empty() {
            return Ok(Vec::new());
        }
        let asked = records.get(..RECEIPTS_MAX).unwrap_or(records);
        let deadline = Instant::now() + wait;
        self.inner.read_from_any(wait.min(WAIT_MAX), |node| self.inner.receipts_from(node, asked, deadline)).await
    }

    /// Fetches and verifies the receipt of the record at a leaf.
    ///
    /// # Errors
    /// [`DeviceError::Deadline`] if no node returns a valid receipt in time.
    pub async fn receipt_of_leaf(&self, leaf: LeafIndex, wait: Duration) -> Result<VerifiedBytes, DeviceError> {
        self.inner.receipt(ReceiptQuery::Leaf(leaf), Instant::now() + wait).await
    }
}

/// Identifies the receipt to fetch.
#[derive(Clone, Copy)]
enum ReceiptQuery<'a> {
    /// Looks up the receipt by record id. The second field is the leaf index from a node's promise, if there is one.
    Record(&'a RecordId, Option<LeafIndex>),
    /// Looks up the receipt by leaf index.
    Leaf(LeafIndex),
}

/// Why a node returned no receipt.
struct ReceiptFailure {
    what: String,
    /// Whether the node reported that it does not have the record.
    is_unknown: bool,
}

impl From<String> for ReceiptFailure {
    fn from(what: String) -> Self {
        Self { what, is_unknown: false }
    }
}

/// Returns how long a node may wait for a checkpoint: the time left until `deadline`, capped at `WAIT_MAX`. The value
/// is returned both as a `Duration` and in milliseconds.
fn wait_before(deadline: Instant) -> (Duration, u32) {
    let wait = deadline.saturating_duration_since(Instant::now()).min(WAIT_MAX);
    (wait, u32::try_from(wait.as_millis()).unwrap_or(u32::MAX))
}

impl ClientState {
    async fn receipt(&self, wanted: ReceiptQuery<'_>, deadline: Instant) -> Result<VerifiedBytes, DeviceError> {
        let began = Instant::now();
        let schedule = Schedule::until(began, deadline, WAIT_MAX);
        let mut failover = Failover::new(self, self.first_reader(), schedule, READ_BYTES_MAX);
        let mut unknown = BTreeSet::new();
        while let Some((index, result)) = failover.next(|node| self.receipt_from(node, wanted, deadline)).await {
            match result {
                Ok(receipt) => {
                    self.prefer_reader(index);
                    return Ok(receipt);
                }
                Err(ReceiptFailure { what, is_unknown }) => {
                    if is_unknown {
                        unknown.insert(index);
                    } else {
                        unknown.remove(&index);
                    }
                    failover.retry(index, what, Duration::ZERO);
                }
            }
        }
        if let ReceiptQuery::Record(record, _) = wanted
            && unknown.len() == self.nodes.len()
        {
            return Err(DeviceError::UnknownRecord(*record));
        }
        Err(failover.into_error(began.elapsed()))
    }

    async fn receipt_from(
        &self,
        node: &NodeChannel,
        wanted: ReceiptQuery<'_>,
        deadline: Instant,
    ) -> Result<VerifiedBytes, ReceiptFailure> {
        let (wait, wait_ms) = wait_before(deadline);
        let what = Some(match wanted {
            ReceiptQuery::Record(record, _) => What::RecordId(Bytes::copy_from_slice(record.as_ref())),
            ReceiptQuery::Leaf(leaf) => What::Leaf(leaf.get()),
        });
        let mut client = node.reading.clone();
        let request = client.get_receipt(GetReceiptRequest { what, wait_ms });
        let reply = node.call(wait + self.options.attempt, READ_BYTES_MAX, request).await;
        let reply = reply.map_err(|error| ReceiptFailure {
            is_unknown: matches!(&error, CallError::Status(status) if status.code() == tonic::Code::NotFound),
            what: error.into(),
        })?;
        let bytes = reply.into_inner().receipt.to_vec();
        let mut checked = self.check_receipt(&bytes, wanted);
        if checked.is_err() && self.update_trust(node).await {
            checked = self.check_receipt(&bytes, wanted);
        }
        let (receipt, history) = checked?;
        Ok(VerifiedBytes { receipt, bytes, history })
    }

    fn check_receipt(&self, bytes: &[u8], wanted: ReceiptQuery<'_>) -> Result<(VerifiedReceipt, History), String> {
        let (trust, history) = self.latest_trust();
        let receipt = Receipt::from_bytes(bytes).and_then(|receipt| receipt.verify(&trust));
        let receipt = receipt.map_err(|error| format!("a receipt that does not hold: {error}"))?;
        let leaf = match wanted {
            ReceiptQuery::Record(record, _) if receipt.record_id() != *record => {
                return Err("a receipt of another record".to_owned());
            }
            ReceiptQuery::Record(_, leaf) => leaf,
            ReceiptQuery::Leaf(leaf) => Some(leaf),
        };
        if leaf.is_some_and(|leaf| leaf != receipt.leaf()) {
            return Err(format!("the entry stands at leaf {}, not where it was promised", receipt.leaf()));
        }
        Ok((receipt, History::clone(&history)))
    }

    async fn receipts_from(
        &self,
        node: &NodeChannel,
        records: &[RecordId],
        deadline: Instant,
    ) -> Result<Vec<VerifiedBytes>, String> {
        let record_ids = records.iter().map(|record| Bytes::copy_from_slice(record.as_ref())).collect();
        let (wait, wait_ms) = wait_before(deadline);
        let mut client = node.receipts.clone();
        let request = client.get_receipts(GetReceiptsRequest { record_ids, wait_ms });
        let receipts = node.read(wait + self.options.attempt, request).await?.receipts;
        let mut checked = self.check_receipts(&receipts, records);
        if checked.is_err() && self.update_trust(node).await {
            checked = self.check_receipts(&receipts, records);
        }
        let found = checked?;
        if found.is_empty() { Err("none of these records yet".to_owned()) } else { Ok(found) }
    }

    fn check_receipts(&self, receipts: &[Bytes], wanted: &[RecordId]) -> Result<Vec<VerifiedBytes>, String> {
        let (trust, history) = self.latest_trust();
        let mut verifier = ReceiptVerifier::new(&trust);
        let mut missing = wanted.iter().collect::<BTreeSet<_>>();
        let checked = receipts.iter().map(|bytes| {
            let receipt = Receipt::from_bytes(bytes).and_then(|receipt| verifier.verify(&receipt));
            let receipt = receipt.map_err(|error| format!("a receipt that does not hold: {error}"))?;
            if !missing.remove(&receipt.record_id()) {
                return Err("a receipt of another record".to_owned());
            }
            Ok(VerifiedBytes { receipt, bytes: bytes.to_vec(), history: History::clone(&history) })
        });
        checked.collect()
    }
}
