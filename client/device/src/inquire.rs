//! Has this voter been admitted? Asked of one node after the other until one answers in a way that can be relied on.

use super::channel::NodeChannel;
use super::client::{DeviceClient, Inner, status_text};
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
use tokio::time::{Instant, timeout};

/// A voter somebody asks about.
#[derive(Debug, Clone)]
pub struct Question {
    /// Whose roll the voter is on.
    pub home_station: u32,
    /// The voter.
    pub tag: Tag,
    /// For a device: the registry's word that the voter stands before it. None for the registry itself.
    pub standing: Option<VoterPresence>,
}

/// An answer that verified, and its bytes: evidence, should it prove to be wrong.
#[derive(Debug, Clone)]
pub struct VerifiedAnswer {
    /// What the node says.
    pub answer: Answer,
    /// Its signed bytes.
    pub bytes: Vec<u8>,
    /// The signed inquiry that it answers.
    pub inquiry: Vec<u8>,
}

impl DeviceClient {
    /// Asks whether a voter has been admitted, with the key of a registry or a device; `now_ms` is the asker's clock. The
    /// answer holds for everything that was decided before this call, whichever node gives it.
    ///
    /// Nodes cannot answer while they elect a leader, so those that are silent or unavailable are asked again for up to
    /// 10 s.
    ///
    /// # Errors
    /// [`DeviceError::Deadline`] when no node gives an answer that verifies; the attempts say why.
    pub async fn inquire(
        &self,
        question: &Question,
        key: &dyn Signer,
        now_ms: u64,
    ) -> Result<VerifiedAnswer, DeviceError> {
        let inner = &*self.inner;
        let began = Instant::now();
        let schedule = Schedule::until(began, began + inner.options.budget(), inner.options.step());
        let mut failover = Failover::new(inner, inner.first_reader(), schedule);
        let clock_ms = || now_ms.saturating_add(u64::try_from(began.elapsed().as_millis()).unwrap_or(u64::MAX));
        while let Some((place, result)) = failover.next(|node| inner.inquire_at(node, question, key, clock_ms())).await
        {
            match result {
                Ok(answer) => {
                    inner.prefer_reader(place);
                    return Ok(answer);
                }
                Err(InquiryFailure::Temporary(what)) => failover.retry(place, what, Duration::ZERO),
                Err(InquiryFailure::Permanent(what)) => failover.give_up(place, what),
            }
        }
        Err(failover.into_error(began.elapsed()))
    }
}

/// Why a node did not answer an inquiry.
enum InquiryFailure {
    /// The node may answer once the cluster has a leader.
    Temporary(String),
    /// The node refuses the inquiry or the connection, or its answer does not verify.
    Permanent(String),
}

impl Inner {
    async fn inquire_at(
        &self,
        channel: &NodeChannel,
        question: &Question,
        key: &dyn Signer,
        now_ms: u64,
    ) -> Result<VerifiedAnswer, InquiryFailure> {
        let node = channel.node;
        let failed = InquiryFailure::Permanent;
        // For this node and this moment only: what another node is asked is signed anew.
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
        let reply = match timeout(self.options.attempt, request).await {
            Err(_) => return Err(InquiryFailure::Temporary(NO_ANSWER.to_owned())),
            // A status that the node sent has no source, unlike one that stands for a failed connection.
            Ok(Err(status)) if status.code() == tonic::Code::Unavailable && status.source().is_none() => {
                return Err(InquiryFailure::Temporary(status_text(&status)));
            }
            Ok(Err(status)) => return Err(failed(status_text(&status))),
            Ok(Ok(reply)) => reply.into_inner().answer,
        };
        let answer = Answer::verify(&reply, &inquiry, &sent, &channel.answering.key);
        let answer = answer.map_err(|error| failed(format!("an answer that cannot be relied on: {error}")))?;
        Ok(VerifiedAnswer { answer, bytes: reply.to_vec(), inquiry: sent })
    }
}
