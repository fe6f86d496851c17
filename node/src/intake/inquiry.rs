//! Answers inquiries about whether a voter has been admitted, with linearizable reads on any node.
//!
//! The node checks that the sender may ask, has a quorum confirm the leader (Raft ReadIndex), applies the log up to
//! that index and signs the answer.
//!
//! This works on leaders, followers and learners. Without a quorum it fails, because a stale answer is worse than none.

use std::sync::Arc;

use bytes::Bytes;
use tamga_ledger::inquiry::{INQUIRY_BYTES_MAX, Inquiry, InquiryError};
use tamga_platform::blocking::BlockingExt as _;

use super::admission::Intake;
use crate::shared::answer::{BarrierError, InquiryFailed};

impl Intake {
    /// Returns the signed answer to an inquiry. The voter's tag and the answer never appear in logs or metrics.
    pub(crate) async fn inquire(self: &Arc<Self>, sent: Bytes) -> Result<Vec<u8>, InquiryFailed> {
        let answer = self.inquire_uncounted(sent).await;
        let outcome = match &answer {
            Ok(_) => "answered",
            Err(InquiryFailed::Refused(_)) => "refused",
            Err(InquiryFailed::Unavailable(_)) => "unavailable",
        };
        metrics::counter!("tamga_inquiries_total", "answer" => outcome).increment(1);
        answer
    }

    async fn inquire_uncounted(self: &Arc<Self>, sent: Bytes) -> Result<Vec<u8>, InquiryFailed> {
        if sent.len() > INQUIRY_BYTES_MAX {
            return Err(InquiryError::Content.into());
        }
        let unavailable = |what: &str| InquiryFailed::Unavailable(BarrierError(what.to_owned()));
        if self.ledger.damage.is_known() {
            return Err(unavailable("the ledger of this node is damaged; ask another node"));
        }
        let Ok(_place) = self.admissions.try_acquire() else {
            return Err(unavailable("too many questions are waiting at this node"));
        };
        // Check authorisation first, so that unauthorised senders do not cause quorum reads. An unknown key is checked
        // again afterwards, since it may be registered in entries that this node has not applied yet.
        let early = self.check_inquiry(&sent).await;
        if let Err(error) = &early
            && !matches!(error, InquiryError::Key)
        {
            return Err(error.clone().into());
        }
        let Some(consensus) = self.context.consensus.get() else { return Err(unavailable("this node is starting")) };
        let barrier = consensus.read_barrier().await;
        barrier.map_err(|error| InquiryFailed::Unavailable(BarrierError(error.to_string())))?;
        let inquiry = match early {
            Ok(inquiry) => inquiry,
            Err(_) => self.check_inquiry(&sent).await?,
        };
        // Read under a single lock, so that the ledger size and the answer are consistent.
        let now_ms = self.time.now_ms();
        let answer = inquiry.answer(&sent, &self.ledger.state.read(), now_ms);
        self.ledger.check_disk_index().map_err(|_| unavailable("a file of this node is damaged; ask another node"))?;
        let signed = self.context.signing(&self.members.promise_key(), move |key| answer.sign_with(key)).await;
        signed.map_err(|error| unavailable(&error.to_string()))
    }

    async fn check_inquiry(self: &Arc<Self>, sent: &Bytes) -> Result<Inquiry, InquiryError> {
        let this = Arc::clone(self);
        let sent = sent.clone();
        let now_ms = self.time.now_ms();
        let check = move || Inquiry::admit(&sent, &this.ledger.state.read(), this.context.node, now_ms);
        self.context.deps.blocking.run(check).await
    }
}
