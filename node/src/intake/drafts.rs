//! What a program asks that drafts a record: which number is free, and what the ledger would say.
//!
//! One of those who will sign the record signs the question, if a key is at hand ([`tamga_ledger::reservation`]).
//! Often none is: a clerk writes the record, others read and sign it, elsewhere and later. So unsigned questions are
//! answered too. What a stranger can do with them is bounded: they get no numbers out of the reserve for signed ones,
//! and nothing is said of records whose verdict would tell who has been identified. The commission's key is told the
//! root over admitted voters once nothing else keeps voting from being sealed.

use std::sync::Arc;

use bytes::Bytes;
use tamga_ledger::codec::{self, CodecError};
use tamga_ledger::ids::Digest;
use tamga_ledger::kinds::Kind;
use tamga_ledger::record::{RECORD_BYTES_MAX, Record};
use tamga_ledger::reservation;
use tamga_ledger::submission::Rejection;
use tamga_ledger::verdict::{Refusal, Verdict};
use tamga_platform::blocking::BlockingExt as _;
use tokio::sync::Semaphore;

use super::numbers::Numbers;
use crate::apply::ledger::Ledger;
use crate::core::BarrierError;
use crate::core::context::Context;
use crate::leader::clocks::TimeKeeper;
use crate::roster::members::Members;

/// What a node answers about a draft.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Drafted {
    /// The number to put into the record; of a list, into its first one. The others follow it.
    pub sequence: u64,
    /// What the ledger would say of the record with this number, if all its signers had signed now. None where that
    /// would tell who has been identified.
    pub verdict: Option<Verdict>,
    /// For a Voting seal that lacks nothing else: the root over admitted voters that it has to carry.
    pub admitted_root: Option<Digest>,
}

/// Why a question about a draft is not answered.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[non_exhaustive]
pub enum DraftFailed {
    /// These bytes will never be a record of this ledger.
    #[error("this is not the draft of a record that the ledger could take: {0}")]
    Rejected(#[from] Rejection),
    /// Its author numbers its records itself, or is not registered.
    #[error(
        "the author's key is not registered, or belongs to a device or a node, which number their records themselves"
    )]
    Author,
    /// A signature that is not one of the record's signers', or not of now.
    #[error(
        "the request for a number is not signed with a valid key of one of the record's signers, or the clock of whoever signed it is off by more than a minute"
    )]
    Reservation,
    /// No quorum, or no majority that gives out numbers.
    #[error(transparent)]
    Unavailable(#[from] BarrierError),
}

impl From<CodecError> for DraftFailed {
    fn from(error: CodecError) -> Self {
        Self::Rejected(Rejection::Record(error.into()))
    }
}

/// Answers programs that draft records. See the module.
#[derive(Debug)]
pub(crate) struct Drafts {
    pub(crate) context: Arc<Context>,
    pub(crate) ledger: Arc<Ledger>,
    pub(crate) members: Arc<Members>,
    pub(crate) time: Arc<TimeKeeper>,
    /// Submissions and questions that may be under admission at once.
    pub(crate) admissions: Arc<Semaphore>,
    /// Record numbers given out to drafts.
    pub(crate) numbers: Numbers,
}

impl Drafts {
    /// Answers a question about a draft. `numbers` is how many records of this author follow each other, this one
    /// included; 0 if the record has a number already. `reservation` is the signature on the question; it may be
    /// missing.
    pub(crate) async fn drafted(
        self: &Arc<Self>,
        record: Bytes,
        numbers: u32,
        reservation: Option<Bytes>,
    ) -> Result<Drafted, DraftFailed> {
        let mut record: Record = codec::decode(&record, RECORD_BYTES_MAX)?;
        let author = record.author_key().ok_or(DraftFailed::Author)?;
        let unavailable = |what: String| DraftFailed::Unavailable(BarrierError(what));
        let Ok(_place) = self.admissions.try_acquire() else {
            return Err(unavailable("too many questions are waiting at this node".to_owned()));
        };
        let consensus = self.context.consensus.get().ok_or_else(|| unavailable("this node is starting".to_owned()))?;
        consensus.read_barrier().await.map_err(|error| unavailable(error.to_string()))?;
        let next = self.ledger.number_after(&author).ok_or(DraftFailed::Author)?;
        let signed = reservation.is_some();
        if let Some(reservation) = reservation {
            let (this, asked, now_ms) = (Arc::clone(self), record.clone(), self.time.now_ms());
            let check = move || reservation::verify(&reservation, &asked, numbers, &this.ledger.state.read(), now_ms);
            if !self.context.seams.blocking.run(check).await {
                return Err(DraftFailed::Reservation);
            }
        }
        if numbers > 0 {
            let given = self.give_numbers(author, next, numbers.into(), signed).await;
            record.sequence = given.map_err(unavailable)?;
        }
        let sequence = record.sequence;
        let (this, now_ms) = (Arc::clone(self), self.time.now_ms());
        let review = move || {
            let told = match Kind::from_number(record.kind) {
                // Roll leaves are public, and who of them has been admitted is not.
                Some(Kind::RollAmendment) => false,
                // A seal names the root over all of them, and takes long to judge: only its signer is told.
                Some(Kind::Seal) => signed,
                _ => true,
            };
            let state = this.ledger.state.read();
            let verdict = if told { state.review_draft(now_ms, &record.to_bytes())? } else { None };
            // The root is judged last: an author who could seal voting now may know it.
            let due = matches!(verdict, Some(Verdict::Refused(Refusal::SealRootMismatch)));
            Ok(Drafted { sequence, verdict, admitted_root: due.then(|| state.admitted_root()) })
        };
        let drafted = self.context.seams.blocking.run(review).await;
        let damaged = |_| unavailable("a file of this node is damaged; ask another node".to_owned());
        self.ledger.check_shelf().map_err(damaged).and(drafted)
    }
}
