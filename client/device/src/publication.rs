//! Waits until a record is published. Before that, only one node vouches for its verdict.

use super::client::DeviceClient;
use super::error::DeviceError;
use super::receipts::VerifiedBytes;
use std::convert::Infallible;
use std::time::{Duration, Instant};
use tamga_ledger::ids::RecordId;
use tamga_ledger::tree::LeafIndex;

/// How long to wait for a published checkpoint that covers a record.
pub(super) const PUBLISHED_WITHIN: Duration = Duration::from_secs(60);
/// The pause between two questions about the organisations that have not cosigned.
const ASK_FOR_MISSING_EVERY: Duration = Duration::from_secs(4);
/// The pause before a source or a node is tried again.
pub(super) const RETRY_PAUSE: Duration = Duration::from_millis(250);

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

/// Calls `read` until it returns a value, because a source can show a published record later than the nodes do.
/// Returns `None` after a minute. It blocks the thread.
///
/// # Errors
/// Returns the first error of `read`.
pub fn wait_for_source<T, E>(mut read: impl FnMut() -> Result<Option<T>, E>) -> Result<Option<T>, E> {
    let began = Instant::now();
    loop {
        let value = read()?;
        if value.is_some() || began.elapsed() > PUBLISHED_WITHIN {
            return Ok(value);
        }
        std::thread::sleep(RETRY_PAUSE);
    }
}
