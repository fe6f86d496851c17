//! Finds out whether a desk that works offline could go back online. That takes the nodes and the registry.

use super::Admission;
use super::online::REGISTRY_WITHIN;
use std::sync::{MutexGuard, PoisonError};
use tamga_device::{DeliveryStage, PATIENCE};
use tamga_ledger::ids::{KeyId, RecordId};
use tamga_ledger::kinds::Phase;
use tamga_ledger::tree::LeafIndex;
use tokio::time::timeout;

/// How many rejected registry keys the desk remembers.
const REJECTED_KEYS_MAX: usize = 16;

/// The services that a desk can reach.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Reachable {
    Nothing,
    OnlyNodes,
    NodesAndRegistry,
}

/// The facts that the desk has learned about its connections since the program started.
#[derive(Default)]
pub(super) struct ConnectionState {
    /// The last check's result, with the "Work offline" report that was then in force.
    checked: Option<(RecordId, Reachable)>,
    /// The registry keys whose attestations the ledger has rejected. An instance may not know that its key is revoked.
    rejected_keys: Vec<KeyId>,
}

impl Admission {
    fn connection(&self) -> MutexGuard<'_, ConnectionState> {
        self.connection.lock().unwrap_or_else(PoisonError::into_inner)
    }

    pub(super) fn note_rejected_key(&self, key: KeyId) {
        let mut connection = self.connection();
        // A faulty instance could name a new key each time, so only the latest few are kept.
        connection.rejected_keys.retain(|known| *known != key);
        connection.rejected_keys.insert(0, key);
        connection.rejected_keys.truncate(REJECTED_KEYS_MAX);
    }

    /// Returns the report with which the members declared this desk offline, or `None` if it is online.
    fn offline_report(&self) -> Option<RecordId> {
        let day = self.context.day();
        let report = day.reports.iter().rfind(|report| report.phase == Phase::OfflineStart as u8);
        report.filter(|_| day.is_offline()).map(|report| report.record)
    }

    /// Whether no stored record is waiting for a verdict. A node without a quorum still answers, but judges nothing.
    fn has_all_verdicts(&self) -> bool {
        let stages = self.context.device().stages();
        !stages.iter().any(|waiting| matches!(waiting.stage, DeliveryStage::NotSent | DeliveryStage::Promised))
    }

    /// Returns what the desk could reach at its last check, if it is offline and the ledger has judged its records.
    pub(crate) fn reachable(&self) -> Reachable {
        let report = self.offline_report().filter(|_| self.has_all_verdicts());
        let checked = self.connection().checked.filter(|(during, _)| Some(*during) == report);
        checked.map_or(Reachable::Nothing, |(_, reachable)| reachable)
    }

    /// Asks the nodes and the registry whether they answer. Does nothing while the desk is online.
    pub(crate) async fn check_connection(&self) {
        let Some(report) = self.offline_report() else { return };
        let reachable = if !self.do_nodes_answer().await {
            Reachable::Nothing
        } else if self.is_registry_ready().await {
            Reachable::NodesAndRegistry
        } else {
            Reachable::OnlyNodes
        };
        self.connection().checked = Some((report, reachable));
    }

    async fn do_nodes_answer(&self) -> bool {
        // Every node has the genesis record's receipt, even while nothing new is published.
        let Ok(genesis) = LeafIndex::new(0) else { return false };
        self.context.device().client().receipt_of_leaf(genesis, PATIENCE.deadline).await.is_ok()
    }

    /// Asks whether any instance of the registry could attest a voter now.
    pub(crate) async fn is_registry_ready(&self) -> bool {
        let Some(attestor) = &self.attestor else { return false };
        let rejected_keys = self.connection().rejected_keys.clone();
        timeout(REGISTRY_WITHIN, attestor.is_ready(&rejected_keys)).await.unwrap_or(false)
    }
}
