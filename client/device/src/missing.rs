//! Asks a node whose cosignatures publication is waiting for. The answer is unverified and only for display.

use super::client::DeviceClient;
use serde::Deserialize;

/// The endpoint that lists the missing cosigners.
const NODES: &str = "/api/v1/nodes";
/// How long a cosignature may be missing before it is reported as late, in milliseconds.
const SIGNED_WITHIN_MS: u64 = 2_000;

#[derive(Deserialize)]
struct NodeListing {
    /// The cosigners that have not signed the newest checkpoint.
    missing_cosigners: Vec<MissingCosigner>,
}

#[derive(Deserialize)]
struct MissingCosigner {
    organisation: String,
    missing_ms: u64,
}

impl DeviceClient {
    /// Returns the organisations that are late in cosigning the newest checkpoint, according to the first node that
    /// responds. The result is only informational, so it is empty if no node responds.
    pub async fn missing_cosigners(&self) -> Vec<String> {
        let Ok(body) = self.document(NODES).await else { return Vec::new() };
        let Ok(nodes) = serde_json::from_slice::<NodeListing>(&body) else { return Vec::new() };
        let overdue = nodes.missing_cosigners.into_iter().filter(|one| one.missing_ms >= SIGNED_WITHIN_MS);
        overdue.map(|one| one.organisation).collect()
    }
}
