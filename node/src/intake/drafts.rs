//! Answers queries about draft records: which sequence number is free, and what the verdict would be.
//!
//! If a key is available, one of the record's signers signs the query ([`tamga_ledger::reservation`]). Often none is,
//! because a clerk drafts the record and others sign it later, elsewhere. Unsigned queries are therefore answered too,
//! with limits: they cannot use the numbers reserved for signed queries, and they get no verdict that would reveal who
//! has been identified. A query signed with the commission's key receives the root over admitted voters once nothing
//! else prevents the Voting seal.

use std::sync::Arc;

use bytes::Bytes;
use tamga_ledger::codec::{self, CodecError};
use tamga_ledger::ids::Digest;
use tamga_ledger::kinds::Kind;
use tamga_ledger::record::{RECORD_BYTES_MAX, Record};
use tamga_ledger::reservation;
use tamga_ledger::submission::Rejection;
use tamga_ledger::verdict::{Refusal, RefusalKind, Verdict};
use tamga_platform::blocking::BlockingExt as _;
use tokio::sync::Semaphore;

use super::numbers::Numbers;
use crate::roster::members::Members;
use crate::shared::answer::BarrierError;
use crate::shared::clock::TimeKeeper;
use crate::shared::context::Context;
use crate::shared::ledger::Ledger;

/// A node's review of a draft record: its sequence number and the verdict that it would get.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct DraftReview {
    /// The sequence number for the record. If several were requested, this is the first, and the rest are consecutive.
    pub sequence: u64,
    /// The verdict that the record would get if all its signers signed it now. `None` if the verdict would reveal which
    /// voters have been identified.
    pub verdict: Option<Verdict>,
    /// The Merkle root of the list of admitted voters. Only given if the draft is a Voting seal that is otherwise
    /// acceptable.
    pub admitted_root: Option<Digest>,
}

/// The cause of a draft's refusal, in more detail than a verdict can hold.
#[derive(Debug, Clone, Copy)]
pub(crate) struct RefusalDetail {
    pub(crate) exact: Option<RefusalKind>,
    /// The invalid field of the record's body.
    pub(crate) field: Option<&'static str>,
}

/// Why a request to review a draft record failed.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum DraftFailed {
    /// The draft can never be a valid record of this ledger.
    #[error("this is not the draft of a record that the ledger could take: {0}")]
    Rejected(#[from] Rejection),
    /// The author is not registered, or assigns its own sequence numbers.
    #[error(
        "the author's key is not registered, or belongs to a device or a node, which number their records themselves"
    )]
    Author,
    /// The query's signature is not from one of the record's signers, or its timestamp is not current.
    #[error(
        "the request for a number is not signed with a valid key of one of the record's signers, or the clock of whoever signed it is off by more than a minute"
    )]
    Reservation,
    /// No quorum was available to read the current state or to allocate sequence numbers.
    #[error(transparent)]
    Unavailable(#[from] BarrierError),
}

impl From<CodecError> for DraftFailed {
    fn from(error: CodecError) -> Self {
        Self::Rejected(Rejection::Record(error.into()))
    }
}

/// Reviews draft records for their authors and allocates their sequence numbers.
#[derive(Debug)]
pub(crate) struct Drafts {
    pub(crate) context: Arc<Context>,
    pub(crate) ledger: Arc<Ledger>,
    pub(crate) members: Arc<Members>,
    pub(crate) time: Arc<TimeKeeper>,
    /// Limits the number of submissions and draft reviews that are processed concurrently.
    pub(crate) admissions: Arc<Semaphore>,
    /// Sequence numbers allocated to drafts.
    pub(crate) numbers: Numbers,
}

impl Drafts {
    /// Reviews a draft record: assigns its sequence number and previews its verdict.
    ///
    /// `numbers` is how many consecutive sequence numbers to allocate, or 0 if the record already has one.
    /// `reservation` is an optional signed request for those numbers. If the record's body is invalid, the result also
    /// names the invalid field.
    pub(crate) async fn review(
        self: &Arc<Self>,
        record: Bytes,
        numbers: u32,
        reservation: Option<Bytes>,
    ) -> Result<(DraftReview, RefusalDetail), DraftFailed> {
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
            let this = Arc::clone(self);
            let asked = record.clone();
            let now_ms = self.time.now_ms();
            let check = move || reservation::verify(&reservation, &asked, numbers, &this.ledger.state.read(), now_ms);
            if !self.context.deps.blocking.run(check).await {
                return Err(DraftFailed::Reservation);
            }
        }
        if numbers > 0 {
            let given = self.allocate_numbers(author, next, numbers.into(), signed).await;
            record.sequence = given.map_err(unavailable)?;
        }
        let sequence = record.sequence;
        let this = Arc::clone(self);
        let now_ms = self.time.now_ms();
        let review = move || {
            let may_reveal = match Kind::from_number(record.kind) {
                // Roll leaves are public, but which of those voters have been admitted is not.
                Some(Kind::RollAmendment) => false,
                // A seal contains the root over all admitted voters and is slow to judge, so only its signer gets a
                // verdict.
                Some(Kind::Seal) => signed,
                // A plan is slow to judge too.
                Some(Kind::AuditPlan) => signed,
                // Holders need no preview, and one would bypass the limits in `super::holders`.
                Some(Kind::Release | Kind::ShareComplaint) => false,
                _ => true,
            };
            let state = this.ledger.state.read();
            let verdict = if may_reveal { state.review_draft(now_ms, &record.to_bytes())? } else { None };
            let exact = match verdict {
                Some(Verdict::Accepted(_)) => state.outcome_refusal(now_ms, &record),
                // Judging a Voting seal again would be slow, and would add nothing.
                Some(Verdict::Refused(Refusal::SealRootMismatch)) | None => None,
                Some(Verdict::Refused(_)) => state.exact_refusal(now_ms, &record.to_bytes()),
            };
            let verdict = exact.map(|exact| Verdict::Refused(exact.general())).or(verdict);
            // The root is checked last, so only an author who could seal voting now learns it.
            let due = matches!(verdict, Some(Verdict::Refused(Refusal::SealRootMismatch)));
            let is_invalid = matches!(verdict, Some(Verdict::Refused(Refusal::ContentInvalid)));
            let field = is_invalid.then(|| state.invalid_field(now_ms, &record.to_bytes())).flatten();
            Ok((
                DraftReview { sequence, verdict, admitted_root: due.then(|| state.admitted_root()) },
                RefusalDetail { exact, field },
            ))
        };
        let drafted = self.context.deps.blocking.run(review).await;
        let damaged = |_| unavailable("a file of this node is damaged; ask another node".to_owned());
        self.ledger.check_disk_index().map_err(damaged).and(drafted)
    }
}
