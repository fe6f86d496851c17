//! Asks the nodes in turn whether a voter has been admitted, until one returns a verifiable answer.

use super::channel::{CallError, NodeChannel};
use super::client::{ClientState, DeviceClient, status_text};
use super::error::DeviceError;
use super::failover::{Failover, NO_ANSWER, Schedule};
use crate::proto::InquireRequest;
use bytes::Bytes;
use std::error::Error as _;
use std::time::Duration;
use tamga_ledger::ids::{Nonce, Tag};
use tamga_ledger::inquiry::{Answer, Inquiry, VoterPresence};
use tamga_ledger::sign::Signer;
use tamga_platform::entropy::random_bytes;
use tokio::time::Instant;

/// The voter that an inquiry is about.
#[derive(Debug, Clone)]
pub struct Question {
    /// The station whose roll lists the voter.
    pub home_station: u32,
    /// The voter's tag.
    pub tag: Tag,
    /// The registry's attestation that the voter is present. It is required when a device makes the inquiry, and is
    /// `None` when the registry does.
    pub standing: Option<VoterPresence>,
}

/// A node's verified answer to an inquiry about a voter. It includes the signed bytes, as evidence in case the answer
/// turns out to be wrong.
#[derive(Debug, Clone)]
pub struct VerifiedAnswer {
    /// The decoded answer.
    pub answer: Answer,
    /// The answer as the node signed it.
    pub bytes: Vec<u8>,
    /// The signed inquiry that the node answered.
    pub inquiry: Vec<u8>,
}

impl DeviceClient {
    /// Asks whether a voter has been admitted. `key` belongs to a registry or a device, and `now_ms` is the caller's
    /// current time. The answer reflects everything committed before this call, whichever node gives it.
    ///
    /// Nodes cannot answer while they elect a leader, so silent or unavailable nodes are retried for up to 10 s.
    ///
    /// # Errors
    /// [`DeviceError::Deadline`] if no node returns a valid answer. The error lists each node's failure.
    pub async fn inquire(
        &self,
        question: &Question,
        key: &dyn Signer,
        now_ms: u64,
    ) -> Result<VerifiedAnswer, DeviceError> {
        let inner = &*self.inner;
        let began = Instant::now();
        let schedule = Schedule::until(began, began + inner.options.budget(), inner.options.step());
        let mut failover = Failover::new(inner, inner.first_reader(), schedule, 0);
        let clock_ms = || now_ms.saturating_add(u64::try_from(began.elapsed().as_millis()).unwrap_or(u64::MAX));
        while let Some((index, result)) = failover.next(|node| inner.inquire_at(node, question, key, clock_ms())).await
        {
            match result {
                Ok(answer) => {
                    inner.prefer_reader(index);
                    return Ok(answer);
                }
                Err(InquiryFailure::Temporary(what)) => failover.retry(index, what, Duration::ZERO),
                Err(InquiryFailure::Permanent(what)) => failover.give_up(index, what),
            }
        }
        Err(failover.into_error(began.elapsed()))
    }
}

/// Why a node did not answer an inquiry.
enum InquiryFailure {
    /// A temporary failure. The node may be able to answer once the cluster has elected a leader.
    Temporary(String),
    /// The node refuses the inquiry or the connection, or its answer does not verify.
    Permanent(String),
}

impl ClientState {
    async fn inquire_at(
        &self,
        channel: &NodeChannel,
        question: &Question,
        key: &dyn Signer,
        now_ms: u64,
    ) -> Result<VerifiedAnswer, InquiryFailure> {
        let node = channel.node;
        let failed = InquiryFailure::Permanent;
        // An inquiry is bound to one node and one time, so each attempt is signed separately.
        let inquiry = Inquiry {
            version: 1,
            election: *self.trust.election_id(),
            node,
            key: key.public_key().id(),
            at_ms: now_ms,
            nonce: Nonce(random_bytes(&*self.entropy)),
            home_station: question.home_station,
            tag: question.tag,
            standing: question.standing.iter().cloned().collect(),
        };
        let sent = inquiry.sign_with(key).map_err(|error| failed(error.to_string()))?;
        let mut client = channel.submission.clone();
        let request = client.inquire(InquireRequest { inquiry: Bytes::from(sent.clone()) });
        // A voter is waiting, and the answer is small, so no traffic earns a node more time.
        let reply = match channel.call(self.options.attempt, 0, request).await {
            Err(CallError::Stalled) => return Err(InquiryFailure::Temporary(NO_ANSWER.to_owned())),
            // A status sent by the node has no error source, unlike one caused by a connection failure.
            Err(CallError::Status(status))
                if status.code() == tonic::Code::Unavailable && status.source().is_none() =>
            {
                return Err(InquiryFailure::Temporary(status_text(&status)));
            }
            Err(CallError::Status(status)) => return Err(failed(status_text(&status))),
            Ok(reply) => reply.into_inner().answer,
        };
        let answer = Answer::verify(&reply, &inquiry, &sent, &channel.responder.key);
        let answer = answer.map_err(|error| failed(format!("an answer that cannot be relied on: {error}")))?;
        Ok(VerifiedAnswer { answer, bytes: reply.to_vec(), inquiry: sent })
    }
}
