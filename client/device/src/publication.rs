//! Waits until a record is published. Before that, only one node vouches for its verdict.

use super::client::DeviceClient;
use super::error::DeviceError;
use super::receipts::VerifiedBytes;
use std::convert::Infallible;
use std::time::Duration;
use tamga_ledger::ids::RecordId;
use tamga_ledger::tree::LeafIndex;

/// How long to wait for a published checkpoint that covers a record.
pub(super) const PUBLISHED_WITHIN: Duration = Duration::from_secs(60);
/// The pause between two questions about the organisations that have not cosigned.
const ASK_FOR_MISSING_EVERY: Duration = Duration::from_secs(4);

impl DeviceClient {
    /// Waits up to a minute for the receipt of the record that was promised at `leaf`. Meanwhile, `report_missing`
    /// receives the organisations that are late in cosigning, each time that they change.
    ///
    /// # Errors
    /// Same as [`receipt`](Self::receipt).
    pub async fn wait_for_publication(
        &self,
        record: &RecordId,
        leaf: LeafIndex,
        report_missing: impl FnMut(&[String]),
    ) -> Result<VerifiedBytes, DeviceError> {
        tokio::select! {
            biased;
            receipt = self.receipt_at(record, leaf, PUBLISHED_WITHIN) => receipt,
            never = self.watch_cosigners(report_missing) => match never {},
        }
    }

    async fn watch_cosigners(&self, mut report_missing: impl FnMut(&[String])) -> Infallible {
        let mut reported = Vec::new();
        loop {
            tokio::time::sleep(ASK_FOR_MISSING_EVERY).await;
            let missing = self.missing_cosigners().await;
            if !missing.is_empty() && missing != reported {
                report_missing(&missing);
                reported = missing;
            }
        }
    }
}
