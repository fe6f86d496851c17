//! The clients through which simulated authors reach the nodes. A record can go to any node, and the same bytes are
//! resubmitted until it has a verdict.

use crate::devices::Devices;
use crate::error::{RunError, RunResult};
use std::sync::Arc;
use std::time::Duration;
use tamga_device::{DeliveryError, DeviceClient, DeviceError, DeviceOptions, NodeEndpoint, TcpDial, VerifiedBytes};
use tamga_ledger::ids::RecordId;
use tamga_ledger::note::VerifiedCheckpoint;
use tamga_ledger::promise::Judgement;
use tamga_ledger::record::UnitId;
use tamga_ledger::submission::Submission;
use tamga_ledger::tree::LeafIndex;
use tamga_ledger::trust::Trust;
use tamga_ledger::verdict::Verdict;
use tamga_platform::entropy::Entropy;
use tokio::time::{Instant, sleep};

/// The number of simulated commission devices per node. Each device tries its own node first, and sends one record at a
/// time.
const OFFICE_DEVICES: usize = 8;
/// The time limit for getting a verdict.
const VERDICT_WITHIN: Duration = Duration::from_secs(60);
/// The time limit for getting a receipt.
const RECEIPT_WITHIN: Duration = Duration::from_secs(60);

/// The reason why a record got no verdict, or not the expected one.
#[derive(Debug, thiserror::Error)]
pub enum NodesError {
    /// A node promised to add the record to the ledger, but gave no verdict in time.
    #[error("{what} was promised, but there was no verdict within {} s", VERDICT_WITHIN.as_secs())]
    NoVerdict {
        /// A description of the record.
        what: &'static str,
    },
    /// The record is in the ledger, but the rules rejected it.
    #[error("{what} at leaf {leaf} should have been accepted, but got: {verdict}")]
    Refused {
        /// A description of the record.
        what: &'static str,
        /// The record's leaf index.
        leaf: u64,
        /// The verdict that the record got.
        verdict: Verdict,
    },
}

/// Returns whether an error is only a timeout, in which case the same record may be resubmitted.
pub(crate) fn is_timeout(error: &RunError) -> bool {
    matches!(error.downcast_ref(), Some(NodesError::NoVerdict { .. }))
        || matches!(error.downcast_ref(), Some(DeliveryError::Nodes(DeviceError::Deadline { .. })))
}

/// The clients for one node.
#[derive(Debug)]
struct NodeClients {
    node: u32,
    /// A client that tries this node first, and then the others.
    client: DeviceClient,
    /// A client that talks only to this node and never fails over.
    alone: DeviceClient,
}

/// The clients for all nodes, and the devices that submit through them.
#[derive(Debug)]
pub struct Nodes {
    per_node: Vec<NodeClients>,
    /// The commission's devices, followed by the mobile box's and one device per station.
    pub devices: Devices,
}

impl Nodes {
    /// Creates the clients, and the devices for `stations` stations. Must be called within a tokio runtime.
    ///
    /// # Errors
    /// Fails if the endpoints are invalid.
    pub fn new(
        trust: &Arc<Trust>,
        endpoints: &[NodeEndpoint],
        entropy: &Arc<dyn Entropy>,
        stations: u32,
    ) -> RunResult<Self> {
        let options = DeviceOptions { deadline: VERDICT_WITHIN, ..DeviceOptions::default() };
        let client = |endpoints: &[NodeEndpoint]| {
            DeviceClient::new(Arc::clone(trust), endpoints, options, Arc::new(TcpDial), Arc::clone(entropy))
                .map(DeviceClient::with_batched_promises)
        };
        let per_node = (0..endpoints.len()).map(|first| {
            let mut order = endpoints.to_vec();
            order.rotate_left(first);
            let all = client(&order)?;
            let alone = client(&order[..1])?;
            Ok(NodeClients { node: order[0].node, client: all, alone })
        });
        let per_node: Vec<NodeClients> = per_node.collect::<Result<_, DeviceError>>()?;
        let first = per_node.first().ok_or(DeviceError::NoNodes)?;
        // Stations are numbered from 1, and the mobile box takes the place before them.
        let devices = Devices::open(&first.client, per_node.len() * OFFICE_DEVICES + stations as usize + 1)?;
        Ok(Self { per_node, devices })
    }

    /// Returns the number of nodes.
    #[must_use]
    pub fn count(&self) -> usize {
        self.per_node.len()
    }

    fn clients_of(&self, via: usize) -> Result<&NodeClients, DeviceError> {
        self.per_node.get(via % self.per_node.len().max(1)).ok_or(DeviceError::NoNodes)
    }

    /// Returns a separate client for a participant other than a station. `first` is the index of the node that the
    /// client tries first.
    pub fn new_client(&self, first: usize) -> RunResult<DeviceClient> {
        Ok(self.clients_of(first)?.client.for_another_device())
    }

    /// Returns how many simulated devices the commission has.
    #[must_use]
    pub fn offices(&self) -> usize {
        self.count() * OFFICE_DEVICES
    }

    /// Returns the index of a unit's device in [`devices`](Self::devices). Only one mobile box is ever used.
    #[must_use]
    pub fn device_of(&self, unit: UnitId) -> usize {
        self.offices() + if unit.is_mobile() { 0 } else { unit.station as usize }
    }

    /// Submits a record and waits for its verdict. `device` is taken modulo the number of devices.
    ///
    /// # Errors
    /// Fails if the record gets no verdict. A verdict that rejects the record is not an error.
    pub async fn submit(&self, what: &'static str, device: usize, submission: &Submission) -> RunResult<Judgement> {
        self.devices.submit(what, device % self.devices.count().max(1), submission).await
    }

    /// Like [`submit`](Self::submit), but requires the record to be accepted.
    ///
    /// # Errors
    /// Fails if the record gets no verdict or is rejected.
    pub async fn submit_expecting_acceptance(
        &self,
        what: &'static str,
        device: usize,
        submission: &Submission,
    ) -> RunResult<Judgement> {
        let judged = self.submit(what, device, submission).await?;
        if judged.verdict.is_accepted() {
            return Ok(judged);
        }
        Err(NodesError::Refused { what, leaf: judged.leaf.get(), verdict: judged.verdict }.into())
    }

    /// Fetches and verifies a record's receipt, trying the node at index `via` first.
    ///
    /// # Errors
    /// Fails if no valid receipt arrives in time.
    pub async fn receipt(&self, via: usize, id: &RecordId, leaf: LeafIndex) -> RunResult<VerifiedBytes> {
        Ok(self.clients_of(via)?.client.receipt_at(id, leaf, RECEIPT_WITHIN).await?)
    }

    /// Waits for a published checkpoint that covers `leaf`, and returns it verified.
    ///
    /// # Errors
    /// Fails if none appears in time.
    pub async fn checkpoint_over(&self, leaf: u64) -> RunResult<VerifiedCheckpoint> {
        let began = Instant::now();
        // Ask the nodes in turn, because a sick one may keep serving an old checkpoint.
        let mut via = 0;
        loop {
            let what = match self.clients_of(via)?.client.checkpoint().await {
                Ok(checkpoint) if checkpoint.checkpoint().size.get() > leaf => return Ok(checkpoint),
                Ok(checkpoint) => format!("the latest has {} entries", checkpoint.checkpoint().size),
                Err(error) => error.to_string(),
            };
            if began.elapsed() > RECEIPT_WITHIN {
                let seconds = RECEIPT_WITHIN.as_secs();
                return Err(format!("no published checkpoint covers leaf {leaf} after {seconds} s: {what}").into());
            }
            via += 1;
            sleep(Duration::from_millis(50)).await;
        }
    }

    /// Fetches and verifies each node's latest checkpoint. Returns each node's id with its result.
    pub async fn checkpoints(&self) -> Vec<(u32, Result<VerifiedCheckpoint, DeviceError>)> {
        let ask = |clients: &NodeClients| {
            let node = clients.node;
            let client = clients.alone.clone();
            async move { (node, client.checkpoint().await) }
        };
        futures::future::join_all(self.per_node.iter().map(ask)).await
    }
}
