//! Delivers verdicts from apply to the submissions that are waiting for them.

use std::collections::HashMap;
use std::sync::Arc;

use parking_lot::Mutex;
use tamga_ledger::ids::RecordId;
use tamga_ledger::promise::Judgement;
use tokio::sync::{OnceCell, oneshot};

/// Verdicts that were applied together and that callers of this node are waiting for.
#[derive(Debug)]
pub(crate) struct VerdictGroup {
    pub(crate) verdicts: Vec<(RecordId, Judgement)>,
    /// The batched promise for each verdict, once a caller has asked for one, or `None` if signing failed.
    pub(crate) promises: OnceCell<Option<Vec<Vec<u8>>>>,
}

/// A verdict, and its position in its group.
#[derive(Debug)]
pub(crate) struct DeliveredVerdict {
    pub(crate) judged: Judgement,
    pub(crate) group: Arc<VerdictGroup>,
    pub(crate) index: usize,
}

/// The submissions that are waiting for a verdict, by record id.
#[derive(Debug, Default)]
pub(crate) struct Waiters(Mutex<HashMap<RecordId, Vec<oneshot::Sender<DeliveredVerdict>>>>);

/// A subscription to one record's verdict.
///
/// Dropping it cancels the subscription, for example when a connection reset aborts the request. Otherwise a
/// subscription to a record that is never applied would leak.
#[derive(Debug)]
pub(crate) struct VerdictWaiter<'a> {
    waiters: &'a Waiters,
    id: RecordId,
    verdict: oneshot::Receiver<DeliveredVerdict>,
}

impl VerdictWaiter<'_> {
    /// Waits until this node has applied the record, and returns the verdict. Fails if the verdict was already
    /// returned.
    pub(crate) async fn verdict(&mut self) -> Result<DeliveredVerdict, oneshot::error::RecvError> {
        (&mut self.verdict).await
    }
}

impl Drop for VerdictWaiter<'_> {
    fn drop(&mut self) {
        self.verdict.close();
        self.waiters.forget_closed(&self.id);
    }
}

impl Waiters {
    /// Subscribes to the verdict on record `id`. Only records that are applied after this call are reported, so look
    /// for an existing verdict in the ledger *after* subscribing.
    pub(crate) fn register(&self, id: RecordId) -> VerdictWaiter<'_> {
        let (send, verdict) = oneshot::channel();
        self.0.lock().entry(id).or_default().push(send);
        VerdictWaiter { waiters: self, id, verdict }
    }

    /// Sends each verdict to everyone waiting for its record.
    pub(crate) fn deliver_verdicts(&self, applied: impl Iterator<Item = (RecordId, Judgement)>) {
        let (waiting, verdicts): (Vec<_>, Vec<_>) = {
            let mut all = self.0.lock();
            applied.filter_map(|(id, judged)| Some((all.remove(&id)?, (id, judged)))).unzip()
        };
        let group = Arc::new(VerdictGroup { verdicts, promises: OnceCell::new() });
        for (index, (waiters, (_, judged))) in waiting.into_iter().zip(&group.verdicts).enumerate() {
            for waiter in waiters {
                // A caller that has given up gets its answer by submitting again.
                let _ = waiter.send(DeliveredVerdict { judged: judged.clone(), group: Arc::clone(&group), index });
            }
        }
    }

    /// Returns the number of waiting submissions.
    pub(crate) fn count(&self) -> usize {
        self.0.lock().values().map(Vec::len).sum()
    }

    fn forget_closed(&self, id: &RecordId) {
        let mut all = self.0.lock();
        if let Some(waiting) = all.get_mut(id) {
            waiting.retain(|waiter| !waiter.is_closed());
            if waiting.is_empty() {
                all.remove(id);
            }
        }
    }
}
