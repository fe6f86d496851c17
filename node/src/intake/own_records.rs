//! Writes the node's own records, signed with its promise key: refusal summaries and statements of which program it
//! runs.

use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

use tamga_ledger::ids::Nonce;
use tamga_ledger::kinds::Body;
use tamga_ledger::record::{Record, Scope, SignedRecord};
use tamga_ledger::sign::{self, Domain, Signer as _};
use tamga_ledger::submission::Submission;
use tamga_platform::entropy::random_bytes;

use super::admission::Intake;
use super::promises::PromiseFormat;
use crate::roster::members::Members;
use crate::roster::shared_log_key::SharedLogSecrets;
use crate::shared::answer::Answer;
use crate::shared::context::Context;
use crate::shared::ledger::Ledger;

/// The highest sequence number that this process has used. It is tracked here because a record reaches the ledger some
/// time after it is signed, and numbers must not repeat.
#[derive(Debug, Default)]
pub(crate) struct OwnNumbers(AtomicU64);

impl OwnNumbers {
    /// Allocates this node's next sequence number. `free` is the next unused one according to the ledger.
    fn next(&self, free: u64) -> u64 {
        let used = self.0.try_update(Ordering::Relaxed, Ordering::Relaxed, |used| Some(free.max(used + 1)));
        used.map_or(free, |used| free.max(used + 1))
    }
}

/// Creates and submits the records that this node itself authors.
#[derive(Debug)]
pub(crate) struct OwnRecords {
    pub(crate) context: Arc<Context>,
    pub(crate) ledger: Arc<Ledger>,
    pub(crate) members: Arc<Members>,
    pub(crate) intake: Arc<Intake>,
    pub(crate) shared_log: Arc<SharedLogSecrets>,
    pub(crate) own_numbers: OwnNumbers,
}

impl OwnRecords {
    /// Signs a record about the election as a whole, with this node as its author, and submits it to this node's outbox
    /// through the usual checks. Returns `None` if it cannot currently be signed, or if the node stops first.
    pub(crate) async fn write_own<B: Body>(self: &Arc<Self>, body: &B) -> Option<Answer> {
        let signer = self.members.promise_key();
        let author = signer.public_key().id();
        let free = self.ledger.state.read().next_number(&author)?;
        let number = self.own_numbers.next(free);
        let nonce = Nonce(random_bytes(&*self.context.deps.entropy));
        let record =
            Record::draft_for(*self.context.trust.election_id(), Scope::Election, &[author], number, nonce, body);
        let bytes = record.to_bytes();
        let signed = self.context.signing(&signer, move |key| {
            let signature = sign::sign_with(key, Domain::Record, &bytes)?;
            Ok(SignedRecord { record: bytes, signatures: vec![signature] })
        });
        let submission = Submission::public(signed.await.ok()?).to_bytes();
        tokio::select! {
            biased;
            answer = self.intake.submit(submission.into(), None, PromiseFormat::Single) => Some(answer),
            // The outbox is no longer written once the node stops, so this task would block the shutdown.
            () = self.context.stopped() => None,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn own_sequence_number_is_not_reused_while_its_record_is_pending() {
        let numbers = OwnNumbers::default();
        assert_eq!([7, 7, 7, 20, 9].map(|free| numbers.next(free)), [7, 8, 9, 20, 21]);
    }
}
