//! Signs promises, either one by one or with one signature for all verdicts that were applied together.

use tamga_ledger::ids::RecordId;
use tamga_ledger::promise::{Judgement, Promise};

use super::admission::{Intake, unsigned};
use crate::shared::answer::Answer;
use crate::shared::waiters::DeliveredVerdict;

/// The forms of promise that a client can verify.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum PromiseFormat {
    /// Each promise has its own signature.
    Single,
    /// A promise may share its signature with others.
    Batched,
}

impl Intake {
    /// Signs one promise. `accepted_ms` only matters if there is no verdict yet.
    pub(super) async fn promise(&self, record: RecordId, judged: Option<Judgement>, accepted_ms: u64) -> Answer {
        let promise = self.draft_promise(record, judged, accepted_ms);
        let signed = self.context.signing(&self.members.promise_key(), move |key| promise.sign_with(key)).await;
        signed.map_or_else(|_| unsigned(), Answer::Promise)
    }

    /// Returns the batched promise for a verdict. The first caller signs for the verdict's whole group.
    pub(super) async fn batched_promise(&self, verdict: &DeliveredVerdict) -> Answer {
        let group = &verdict.group;
        let sign = || async {
            let draft = |(id, judged): &(RecordId, Judgement)| self.draft_promise(*id, Some(judged.clone()), 0);
            let promises: Vec<Promise> = group.verdicts.iter().map(draft).collect();
            self.context.signing(&self.members.promise_key(), move |key| Promise::sign_batch(&promises, key)).await.ok()
        };
        let promises = group.promises.get_or_init(sign).await.as_ref();
        promises.and_then(|promises| promises.get(verdict.index)).cloned().map_or_else(unsigned, Answer::Promise)
    }

    /// The deadline does not depend on the current time, so resubmitting a record yields the same statement.
    fn draft_promise(&self, record: RecordId, judged: Option<Judgement>, accepted_ms: u64) -> Promise {
        let since_ms = judged.as_ref().map_or(accepted_ms, |judged| judged.time_ms);
        let allowed_ms = u64::try_from(self.context.tuning.promise_deadline.as_millis()).unwrap_or(u64::MAX);
        Promise {
            election: *self.context.trust.election_id(),
            record,
            node: self.context.node,
            deadline_ms: since_ms.saturating_add(allowed_ms),
            judged,
        }
    }
}
