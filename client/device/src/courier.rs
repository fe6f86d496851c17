//! Hands a station's courier file to a node, which decrypts it and submits its records.

use std::collections::BTreeMap;
use std::time::Duration;

use bytes::Bytes;
use tokio::time::Instant;

use super::channel::NodeChannel;
use super::client::{DeviceClient, deadline_error};
use super::error::DeviceError;
use crate::proto::{DeliverFileReply, DeliverFileRequest};

/// How long a node may work on a file that it has received.
const QUIET_MAX: Duration = Duration::from_secs(90);
/// The number of calls to one node. Each works for up to 20 seconds, and a dishonest node could stall indefinitely.
const CALLS_MAX: usize = 30;

impl DeviceClient {
    /// Delivers a courier file, trying each node in turn. Returns the report of the first node that finishes it, or
    /// else that of the node that got furthest. Delivering a file again is safe.
    ///
    /// # Errors
    /// [`DeviceError::Deadline`] if no node answers, or none can decrypt the file.
    pub async fn deliver_courier_file(&self, file: Vec<u8>) -> Result<DeliverFileReply, DeviceError> {
        let file = Bytes::from(file);
        let began = Instant::now();
        let mut failures = BTreeMap::new();
        let mut reports = Vec::new();
        let nodes = &self.inner.nodes;
        for node in nodes.iter().cycle().skip(self.inner.first_node()).take(nodes.len()) {
            match deliver_to(node, &file).await {
                Ok(report) if report.is_finished() => return Ok(report),
                Ok(report) => reports.push(report),
                Err(what) => drop(failures.insert(node.node, what)),
            }
        }
        reports
            .into_iter()
            .max_by_key(DeliverFileReply::judged)
            .ok_or_else(|| deadline_error(began.elapsed(), failures))
    }
}

impl DeliverFileReply {
    const fn judged(&self) -> u32 {
        self.accepted.saturating_add(self.rejected)
    }

    /// Whether every record has a verdict and every scan is stored.
    #[must_use]
    pub const fn is_finished(&self) -> bool {
        self.judged() >= self.records && self.obstacle.is_empty()
    }
}

/// Repeats the call for as long as the node makes progress.
async fn deliver_to(node: &NodeChannel, file: &Bytes) -> Result<DeliverFileReply, String> {
    let mut courier = node.courier.clone();
    let mut report = DeliverFileReply::default();
    for _ in 0..CALLS_MAX {
        let before = report.judged();
        let request = courier.deliver_file(DeliverFileRequest { file: file.clone() });
        report = node.call(QUIET_MAX, file.len(), request).await?.into_inner();
        if report.is_finished() || !report.obstacle.is_empty() || report.judged() <= before {
            break;
        }
    }
    Ok(report)
}
