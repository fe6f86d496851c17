//! Admission: turns submitted bytes into a signed answer.
//!
//! ```text
//! size, canonical ─► in the ledger? ─► authentic? ─► recordable? ─► outbox ─┬─► verdict ─────────────────┐
//!      │                  │ promise        │           │ (secret counts)    └─► time is up ─► durable ─► promise
//!      └──────────────────┴────────────────┴───────────┴─► signed refusal
//! ```
//!
//! A submission that is refused here is only counted, and never enters the ledger. A record that the rules refuse later
//! becomes a leaf like any other.
//!
//! A record with counts that must stay secret is turned away whichever rule it breaks. This node may lag behind, or
//! still hold the record's predecessor, so it first brings its state up to date. If it cannot, it answers "unavailable"
//! and the author tries again, so an honest record is never refused merely for being early. The same goes for a cell
//! proof, which is too large and too costly to record a rejection of. See [`super::proofs`], and
//! [`super::holders`] for the records of holders.

use std::future::ready;
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Duration;

use bytes::Bytes;
use tamga_consensus::Role;
use tamga_ledger::batch::Item;
use tamga_ledger::ids::{KeyId, RecordId};
use tamga_ledger::kinds::Content;
use tamga_ledger::promise::{Judgement, NodeRefusal};
use tamga_ledger::record::Scope;
use tamga_ledger::submission::{
    Authentic, LARGE_SUBMISSION_BYTES_MAX, Rejection, SUBMISSION_BYTES_MAX, Submission, authenticate, submission_digest,
};
use tamga_ledger::verdict::{Refusal, RefusalKind, Verdict};
use tamga_platform::blocking::BlockingExt as _;
use tamga_platform::planted;
use tamga_store::StoreError;
use tokio::sync::Semaphore;
use tokio::time::{Instant, sleep, timeout, timeout_at};

use super::holders::{HolderLimits, is_holder_record};
use super::promises::PromiseFormat;
use super::proofs::{ProofOutcome, ProofQueue, ProofSlot};
use super::refusals::RefusalCounts;
use crate::documents::Documents;
use crate::evidence::EvidenceCollector;
use crate::leader::queue::Queue;
use crate::roster::members::Members;
use crate::shared::answer::Answer;
use crate::shared::clock::TimeKeeper;
use crate::shared::context::Context;
use crate::shared::disk_space::DiskSpaceMonitor;
use crate::shared::ledger::{Ledger, RecordStatus};
use crate::shared::outbox::{Outbox, Put};
use crate::shared::proofs::is_cell_proof;
use crate::shared::verify::{SubmissionDigest, Verifier, digest};
use crate::shared::waiters::{VerdictWaiter, Waiters};

/// Submissions up to this size are checked inline instead of on a blocking thread. They have only a few signatures,
/// which take a fraction of a millisecond to verify.
const CHECKED_INLINE_BYTES: usize = 1 << 10;

/// How often to poll the outbox while a submission is waiting for earlier records to be applied.
pub(super) const OUTBOX_POLL: Duration = Duration::from_millis(20);

/// The result of the checks that decide whether this node takes a submission.
enum AdmissionResult {
    Authentic,
    /// The record opens a constituency's total of remote ballots and has passed the checks so far. The total must not
    /// be published if a corrected protocol reaches the ledger first.
    Total,
    /// A cell proof record that passes all rules except the cryptographic verification, which is still to be done.
    Proof(Box<Authentic>),
    /// An authentic Release or ShareComplaint that has not been checked against the rules yet.
    HolderRecord(Arc<Authentic>),
    /// The rules reject the record, and it must stay out of the ledger because it is a cell proof or would reveal
    /// secret counts.
    TurnedAway {
        author: Option<KeyId>,
        refusal: RefusalKind,
    },
    Refused {
        author: Option<KeyId>,
        code: &'static str,
        text: String,
    },
}

impl AdmissionResult {
    /// Returns whether the result of checking a submission might change once the node has applied all committed
    /// records. A rejection due to the embargo never changes this way, because it depends only on the time.
    const fn needs_current_state(&self) -> bool {
        match self {
            Self::Total => true,
            Self::TurnedAway { refusal, .. } => !matches!(refusal, RefusalKind::Embargo),
            Self::Authentic | Self::Proof(_) | Self::HolderRecord(_) | Self::Refused { .. } => false,
        }
    }
}

/// Returns whether a record opens a constituency's nationwide total of remote ballots.
const fn is_nationwide_total(authentic: &Authentic) -> bool {
    matches!((authentic.content(), authentic.record().scope), (Content::TotalOpening(_), Scope::Constituency(_)))
}

/// Handles the submissions and inquiries that clients send to this node.
#[derive(Debug)]
pub(crate) struct Intake {
    pub(crate) context: Arc<Context>,
    pub(crate) ledger: Arc<Ledger>,
    pub(crate) members: Arc<Members>,
    pub(crate) verifier: Arc<Verifier>,
    pub(crate) disk_space: Arc<DiskSpaceMonitor>,
    pub(crate) time: Arc<TimeKeeper>,
    pub(crate) waiters: Arc<Waiters>,
    pub(crate) outbox: Arc<Outbox>,
    /// The leader's queue, for records that bypass the outbox.
    pub(crate) queue: Arc<Queue>,
    pub(crate) refusals: RefusalCounts,
    pub(crate) evidence: Arc<EvidenceCollector>,
    pub(crate) proofs: Arc<ProofQueue>,
    pub(crate) holder_limits: HolderLimits,
    /// Admits the files that accepted records name.
    pub(crate) documents: Arc<Documents>,
    /// Limits the number of submissions that are processed concurrently.
    pub(crate) admissions: Arc<Semaphore>,
}

impl Intake {
    /// Processes a submission and returns the answer: a promise, a refusal or "unavailable".
    pub(crate) async fn submit(
        self: &Arc<Self>,
        bytes: Bytes,
        wait: Option<Duration>,
        format: PromiseFormat,
    ) -> Answer {
        let started = Instant::now();
        let deadline = started + wait.unwrap_or(self.context.tuning.wait_default).min(self.context.tuning.wait_max);
        let answer = self.answer(bytes, deadline, format).await;
        let outcome = match &answer {
            Answer::Promise(_) => "promise",
            Answer::Refusal { .. } => "refusal",
            Answer::Unavailable { .. } => "unavailable",
        };
        metrics::counter!("tamga_submissions_total", "answer" => outcome).increment(1);
        metrics::histogram!("tamga_submit_seconds", "answer" => outcome).record(started.elapsed().as_secs_f64());
        answer
    }

    async fn answer(self: &Arc<Self>, bytes: Bytes, deadline: Instant, format: PromiseFormat) -> Answer {
        if let Some(unavailable) = self.unavailable() {
            return unavailable;
        }
        if bytes.len() > SUBMISSION_BYTES_MAX && Submission::from_bytes(&bytes).is_err() {
            let text = format!(
                "the submission has {} bytes; at most {SUBMISSION_BYTES_MAX} are taken, or {LARGE_SUBMISSION_BYTES_MAX} \
                 for a cell proof: split it into parts",
                bytes.len()
            );
            return self.refuse(&bytes, None, "too-long", text).await;
        }
        let Ok(_admission) = self.admissions.try_acquire() else {
            return busy("too many submissions are waiting at this node; ask again, or another node");
        };
        let signed = match Submission::from_bytes(&bytes) {
            Ok(submission) => submission.signed,
            Err(error) => {
                let rejection = Rejection::Submission(error);
                return self.refuse(&bytes, None, rejection.slug(), advice(&rejection)).await;
            }
        };
        let id = signed.id();
        // Register before checking the ledger, so that a verdict that arrives in between is not missed.
        let waiting = self.waiters.register(id);
        match self.ledger.record_status(id).await {
            Ok(RecordStatus::Judged(judged)) => self.promise(id, Some(judged), 0).await,
            Ok(RecordStatus::Collides) => self.refuse_collision(&bytes).await,
            Ok(RecordStatus::Absent) => {
                // A record in the outbox may have been promised, so it is never deferred.
                if !self.outbox.holds(&id)
                    && let Some(deferred) = self.proofs.defer_if_full(&signed)
                {
                    return deferred;
                }
                drop(signed);
                self.admit(bytes, id, waiting, deadline, format).await
            }
            Err(error) => self.store_failed(&error),
        }
    }

    /// Predicts the verdict, assuming that no other record is judged first. This is only called when a deliberately
    /// planted bug is enabled for testing.
    fn foreseen_verdict(&self, bytes: &[u8]) -> Option<Judgement> {
        let authentic = authenticate(bytes, self.context.trust.election_id(), &self.ledger.key_cache()).ok()?;
        let (verdict, leaf) = {
            let state = self.ledger.state.read();
            (state.review(self.context.now_ms(), &authentic)?, state.head().size.next_index().ok()?)
        };
        Some(Judgement { leaf, time_ms: self.context.now_ms(), verdict })
    }

    pub(super) fn unavailable(&self) -> Option<Answer> {
        if self.context.is_stopping() || self.context.leaving.load(Ordering::Relaxed) {
            return Some(elsewhere("stopping", "this node is stopping; submit to another node"));
        }
        if self.ledger.damage.is_known() {
            return Some(elsewhere("damaged", "the ledger of this node is damaged; submit to another node"));
        }
        if self.context.removed.load(Ordering::Relaxed) {
            return Some(elsewhere("removed", "this node was removed by the organisations; submit to another node"));
        }
        if self.context.is_catching_up() || self.ledger.store.size().is_empty() {
            let text = "this node is still catching up with the others; submit to another node, or ask again";
            return Some(unavailable("catching-up", text));
        }
        None
    }

    /// Returns a "disk full" answer to a new submission if this node or the leader is short of disk space.
    fn disk_full_answer(&self) -> Option<Answer> {
        if self.disk_space.disk_low() {
            return Some(unavailable("disk-full", "the disk of this node is nearly full; submit to another node"));
        }
        let leader = self.context.consensus.get().and_then(tamga_consensus::Consensus::leader_id);
        let leader =
            leader.and_then(|leader| u32::try_from(leader.0).ok()).filter(|leader| *leader != self.context.node);
        let full =
            leader.and_then(|leader| self.members.peer_status.fresh(leader)).is_some_and(|standing| standing.disk_low);
        full.then(|| unavailable("disk-full", "the disk of the leading node is nearly full; ask again in a while"))
    }

    async fn admit(
        self: &Arc<Self>,
        bytes: Bytes,
        id: RecordId,
        mut waiting: VerdictWaiter<'_>,
        deadline: Instant,
        format: PromiseFormat,
    ) -> Answer {
        // A record that is already in the outbox may have been promised, so it gets the same answer again.
        let held = self.outbox.holds(&id);
        if let Some(no_room) = self.disk_full_answer().filter(|_| !held) {
            return no_room;
        }
        let mut admitted = self.check_admission(&bytes).await;
        if admitted.needs_current_state() && !held {
            if !self.wait_for_current_state().await {
                return state_not_current();
            }
            admitted = self.check_now(&bytes).await;
        }
        let mut proof_slot = None;
        match admitted {
            AdmissionResult::Refused { author, code, text } => return self.refuse(&bytes, author, code, text).await,
            AdmissionResult::TurnedAway { author, refusal } if !held => {
                return self.turn_away(bytes, author, refusal).await;
            }
            AdmissionResult::Proof(proof) if !held => {
                match self.admit_proof(&bytes, *proof, &mut waiting, deadline).await {
                    Ok(slot) => proof_slot = Some(slot),
                    Err(answer) => return answer,
                }
            }
            AdmissionResult::HolderRecord(record) if !held => {
                if let Err(answer) = self.admit_holder_record(&bytes, record).await {
                    return answer;
                }
            }
            AdmissionResult::Total if !held => return self.submit_total(id, bytes, waiting).await,
            AdmissionResult::Authentic
            | AdmissionResult::Total
            | AdmissionResult::Proof(_)
            | AdmissionResult::HolderRecord(_)
            | AdmissionResult::TurnedAway { .. } => {}
        }
        if !held && !self.disk_space.gauge.take(bytes.len()) {
            return unavailable("disk-full", "the disk of this node is nearly full; submit to another node");
        }
        let foreseen = if planted::is("promise-before-commit") { self.foreseen_verdict(&bytes) } else { None };
        let (number, accepted_ms) = match self.outbox.put(id, bytes.clone(), self.time.promised_ms()) {
            Put::Kept { number, accepted_ms } => (number, accepted_ms),
            Put::Full => return busy("this node's outbox is full; submit to another node, or ask again"),
        };
        if let Some(slot) = proof_slot {
            self.hold_until_applied(id, slot);
        }
        if foreseen.is_some() {
            return self.promise(id, foreseen, accepted_ms).await;
        }
        // A crash up to here is harmless, because nothing has been promised. A verdict does not need a durable copy in
        // this outbox, because by then a majority has the record.
        let mut fatal = self.context.fatal.subscribe();
        let waits = deadline > Instant::now();
        let verdict = tokio::select! {
            verdict = timeout_at(deadline, waiting.verdict()), if waits => verdict.ok(),
            () = ready(()), if !waits => None,
            _ = fatal.wait_for(Option::is_some) => return failed(),
        };
        let judged = match &verdict {
            Some(Ok(verdict)) => Some(verdict.judged.clone()),
            // The wait timed out, or the record was applied between the ledger check and the outbox insert.
            Some(Err(_)) | None => match self.ledger.record_status(id).await {
                Ok(RecordStatus::Judged(judged)) => Some(judged),
                Ok(RecordStatus::Absent) => None,
                Ok(RecordStatus::Collides) => return self.refuse_collision(&bytes).await,
                Err(error) => return self.store_failed(&error),
            },
        };
        if judged.is_none() {
            let durable = tokio::select! {
                durable = self.outbox.wait_durable(number) => durable,
                _ = fatal.wait_for(Option::is_some) => false,
            };
            if !durable {
                return failed();
            }
        }
        if judged.is_some() {
            // If the record was applied between the ledger check and the outbox insert, apply could not remove it.
            self.outbox.remove(std::iter::once(&id), self.context.now_ms());
        }
        match (verdict, format) {
            (Some(Ok(verdict)), PromiseFormat::Batched) => self.batched_promise(&verdict).await,
            _ => self.promise(id, judged, accepted_ms).await,
        }
    }

    /// Refuses a submission that breaks the rules and whose content must not become public. It never enters the ledger.
    pub(super) async fn turn_away(&self, bytes: Bytes, author: Option<KeyId>, refusal: RefusalKind) -> Answer {
        let evidence = Arc::clone(&self.evidence);
        let submission = bytes.clone();
        self.context.deps.blocking.run(move || evidence.accuse_holder(author, refusal.general(), &submission)).await;
        let text =
            format!("{} The record was not taken, so that it does not become public.", refusal.text().to_owned());
        self.refuse(&bytes, author, refusal.slug(), text).await
    }

    /// Verifies a cell proof. If the proof may enter the outbox, returns the verification slot that it holds. Otherwise
    /// returns the answer to give the submitter.
    async fn admit_proof(
        &self,
        bytes: &Bytes,
        proof: Authentic,
        waiting: &mut VerdictWaiter<'_>,
        deadline: Instant,
    ) -> Result<ProofSlot, Answer> {
        let id = *proof.id();
        let author = proof.record().author_key();
        // A caller who does not wait for the verdict must still wait for its turn.
        let deadline = deadline.max(Instant::now() + self.context.tuning.wait_default);
        let outcome = tokio::select! {
            biased;
            // The device has sent the record to another node too.
            Ok(verdict) = waiting.verdict() => return Err(self.promise(id, Some(verdict.judged), 0).await),
            outcome = self.verify_proof(bytes, proof, deadline) => outcome,
        };
        match outcome {
            ProofOutcome::Valid(slot) => Ok(slot),
            ProofOutcome::Invalid => Err(self.turn_away(bytes.clone(), author, RefusalKind::ProofInvalid).await),
            ProofOutcome::Deferred(answer) => Err(answer),
        }
    }

    /// Checks a submission's signatures and whether it may enter the ledger. If a signer's key is unknown, the check is
    /// repeated after all committed records have been applied, because another node may have only just confirmed the
    /// key's registration.
    async fn check_admission(self: &Arc<Self>, bytes: &Bytes) -> AdmissionResult {
        let first = self.check_now(bytes).await;
        if !matches!(first, AdmissionResult::Refused { code: "unknown-key", .. }) {
            return first;
        }
        match self.context.consensus.get() {
            Some(consensus) if consensus.read_barrier().await.is_ok() => self.check_now(bytes).await,
            _ => first,
        }
    }

    /// Submits a constituency's total of remote ballots. The answer is a verdict or "busy", never a pending promise,
    /// however long the caller asked to wait. See `leader/totals.rs`.
    async fn submit_total(&self, id: RecordId, bytes: Bytes, mut waiting: VerdictWaiter<'_>) -> Answer {
        self.send_total(id, bytes).await;
        match timeout(self.context.tuning.wait_default, waiting.verdict()).await {
            Ok(Ok(verdict)) => self.promise(id, Some(verdict.judged), 0).await,
            Ok(Err(_)) | Err(_) => busy("the total has no verdict yet; submit it again"),
        }
    }

    /// Sends a total of remote ballots to the leader, without retrying. If that fails, the caller simply gets no
    /// verdict.
    async fn send_total(&self, id: RecordId, bytes: Bytes) {
        let Some(status) = self.context.consensus.get().map(tamga_consensus::Consensus::status) else { return };
        if status.role == Role::Leader {
            self.queue.push(id, bytes);
        } else if let Some(leader) = status.leader.and_then(|leader| u32::try_from(leader.id.0).ok())
            && let Err(error) = self.members.peers.forward(leader, vec![bytes]).await
        {
            tracing::debug!(leader, error, "a nationwide total did not reach the leader");
        }
    }

    /// Waits until this node has applied all previously received submissions and all committed Raft entries. Returns
    /// false if that does not happen in time.
    pub(super) async fn wait_for_current_state(&self) -> bool {
        let arrived_ms = self.time.promised_ms();
        let earlier_applied = async {
            while self.outbox.usage().oldest_ms.is_some_and(|oldest_ms| oldest_ms <= arrived_ms) {
                sleep(OUTBOX_POLL).await;
            }
        };
        let Some(consensus) = self.context.consensus.get() else { return false };
        timeout(self.context.tuning.wait_default, earlier_applied).await.is_ok()
            && consensus.read_barrier().await.is_ok()
    }

    /// Runs the admission checks against the current judging state. Short records are checked inline, because switching
    /// threads would cost more than the check. Inline checks cannot delay consensus, since public connections run on a
    /// separate runtime. Under heavy load, short records go through the pool instead.
    async fn check_now(self: &Arc<Self>, bytes: &Bytes) -> AdmissionResult {
        if bytes.len() > CHECKED_INLINE_BYTES {
            let this = Arc::clone(self);
            let bytes = bytes.clone();
            return self.context.deps.blocking.run(move || this.check_blocking(&bytes)).await;
        }
        let in_progress = self.context.tuning.admissions_max.saturating_sub(self.admissions.available_permits());
        // A record that fails in a group is checked again alone, so the refusal does not depend on the load.
        if self.verifier.pool.is_open(in_progress)
            && let Some((_, Ok(authentic))) = self.verifier.check_pooled(vec![Item(bytes.to_vec())]).await.pop()
            && authentic.record().election == *self.context.trust.election_id()
        {
            return self.check_authentic(digest(bytes), bytes.len(), authentic);
        }
        self.check_blocking(bytes)
    }

    fn check_blocking(&self, bytes: &[u8]) -> AdmissionResult {
        let digest = digest(bytes);
        if self.verifier.verified_cache.is_admissible(&digest) {
            return AdmissionResult::Authentic;
        }
        match authenticate(bytes, self.context.trust.election_id(), &self.ledger.key_cache()) {
            Ok(authentic) => self.check_authentic(digest, bytes.len(), Box::new(authentic)),
            // Do not attribute the refusal: without a valid signature, the author named in the record is unproven.
            Err(rejection) => {
                AdmissionResult::Refused { author: None, code: rejection.slug(), text: advice(&rejection) }
            }
        }
    }

    /// Checks whether an authentic record of `size` bytes may enter the ledger.
    fn check_authentic(&self, digest: SubmissionDigest, size: usize, authentic: Box<Authentic>) -> AdmissionResult {
        if is_cell_proof(&authentic) {
            return self.check_proof_rules(*authentic);
        }
        if is_holder_record(&authentic) {
            return AdmissionResult::HolderRecord(authentic.into());
        }
        if let Err((refusal, why)) = self.may_be_recorded(&authentic) {
            let text = format!("{} {why}", refusal.text().to_owned());
            return AdmissionResult::Refused { author: authentic.record().author_key(), code: refusal.slug(), text };
        }
        let admitted = self.check_counts(&authentic);
        if !matches!(admitted, AdmissionResult::TurnedAway { .. }) {
            self.verifier.verified_cache.keep(digest, size, authentic);
        }
        admitted
    }

    /// Checks a cell proof record against the rules, but does not verify the proof itself. Verification is a thousand
    /// times more expensive than these checks.
    fn check_proof_rules(&self, proof: Authentic) -> AdmissionResult {
        let now_ms = self.time.now_ms();
        match self.ledger.state.read().review_without_proof(now_ms, &proof) {
            Some(Verdict::Refused(refusal)) => {
                AdmissionResult::TurnedAway { author: proof.record().author_key(), refusal: refusal.into() }
            }
            Some(Verdict::Accepted(_)) => AdmissionResult::Proof(Box::new(proof)),
            // The record has just been applied.
            None => AdmissionResult::Authentic,
        }
    }

    /// Refuses a record whose vote counts must not become public, so that it never reaches any node's Raft log. Also
    /// refuses the few records that the rules accept but that would harm the election.
    fn check_counts(&self, authentic: &Authentic) -> AdmissionResult {
        if matches!(authentic.content(), Content::Identification(..)) {
            return AdmissionResult::Authentic;
        }
        let now_ms = self.time.now_ms();
        let state = self.ledger.state.read();
        match state.reason_to_turn_away(now_ms, authentic) {
            Some(refusal) => AdmissionResult::TurnedAway { author: authentic.record().author_key(), refusal },
            None if is_nationwide_total(authentic) => AdmissionResult::Total,
            None => AdmissionResult::Authentic,
        }
    }

    /// Refuses a record if it sets an invalid trust policy, is signed with a revoked key, which may have been stolen,
    /// or admits a voter after the retention period. Any other invalid record is added to the ledger with a "rejected"
    /// verdict, unless [`check_counts`](Self::check_counts) refuses it.
    pub(super) fn may_be_recorded(&self, authentic: &Authentic) -> Result<(), (Refusal, String)> {
        let now_ms = self.time.now_ms();
        let state = self.ledger.state.read();
        if state.is_late_admission_after_retention(now_ms, authentic) {
            return Err((Refusal::StageClosed, "The record was not taken: the retention period is over.".to_owned()));
        }
        // Fast path for identifications, which are nearly all records. Of the refusals below, only a revoked key can
        // apply to them.
        let is_revoked = |signer| state.key(signer).is_some_and(|key| key.revoked.is_some());
        let is_identification = matches!(authentic.content(), Content::Identification(..));
        if is_identification && !authentic.record().signers.iter().any(is_revoked) {
            return Ok(());
        }
        match state.review(now_ms, authentic) {
            Some(Verdict::Refused(refusal @ Refusal::KeyRevoked)) => {
                Err((refusal, "The record was not taken; sign it anew with a key that is in force.".to_owned()))
            }
            Some(Verdict::Refused(refusal @ (Refusal::PolicyInvalid | Refusal::PolicySplits))) => {
                let objection = match authentic.content() {
                    Content::Governance(change) => state.epoch_objection(change, authentic.record()),
                    _ => None,
                };
                let why = objection.map_or_else(String::new, |objection| objection.to_string());
                Err((refusal, format!("The record was not taken: {why}.")))
            }
            _ => Ok(()),
        }
    }

    async fn refuse(&self, bytes: &[u8], author: Option<KeyId>, code: &str, text: String) -> Answer {
        self.refusals.count(author, code);
        metrics::counter!("tamga_refusals_total", "code" => code.to_owned()).increment(1);
        let refusal = NodeRefusal {
            version: 1,
            election: *self.context.trust.election_id(),
            submission: submission_digest(bytes),
            node: self.context.node,
            time_ms: self.context.now_ms(),
            code: code.to_owned(),
            text: text.clone(),
        };
        match self.context.signing(&self.members.promise_key(), move |key| refusal.sign_with(key)).await {
            Ok(signed) => Answer::Refusal { signed, code: code.to_owned(), text },
            Err(_) => unsigned(),
        }
    }

    async fn refuse_collision(&self, bytes: &[u8]) -> Answer {
        let text =
            "another record in the ledger has an id with the same first 16 bytes; sign it again with another nonce";
        self.refuse(bytes, None, "id-collision", text.to_owned()).await
    }

    fn store_failed(&self, error: &StoreError) -> Answer {
        self.ledger.read_failed(error);
        unavailable("failed", "this node cannot read its ledger; submit to another node")
    }

    /// Waits up to `limit` until all records promised by this node are in the ledger. Returns false on timeout.
    pub(crate) async fn wait_for_promised_records(&self, limit: Duration) -> bool {
        let empty = async {
            while self.outbox.usage().records > 0 && !self.context.is_stopping() {
                sleep(Duration::from_millis(20)).await;
            }
        };
        timeout(limit, empty).await.is_ok()
    }
}

fn unavailable(code: &'static str, text: &str) -> Answer {
    Answer::Unavailable { code, text: text.to_owned(), retry_after_ms: 1_000 }
}

fn elsewhere(code: &'static str, text: &str) -> Answer {
    Answer::Unavailable { code, text: text.to_owned(), retry_after_ms: 0 }
}

fn busy(text: &str) -> Answer {
    unavailable("busy", text)
}

pub(super) fn state_not_current() -> Answer {
    unavailable("catching-up", "this node cannot check the record's counts now; ask again, or another node")
}

fn failed() -> Answer {
    unavailable("failed", "this node has failed; nothing is known about the record: submit it to another node")
}

pub(super) fn unsigned() -> Answer {
    unavailable("failed", "the device that holds this node's key does not sign; submit to another node")
}

/// Describes a rejection and what the author can do about it.
fn advice(rejection: &Rejection) -> String {
    let remedy = match rejection.slug() {
        "unknown-key" => "register the key first, and wait until its registration is in the ledger",
        "bad-signature" => "sign the record's canonical bytes with the key named, under the record domain",
        "wrong-election" => "check which election this device is set up for",
        "not-canonical" | "body-invalid" | "confidential-body-invalid" => {
            "encode it deterministically (RFC 8949 §4.2.1), with the fields of FORMAT.md and no others"
        }
        "too-long" => "split it into parts",
        "header-invalid" => "correct the record's header and sign it again",
        "confidential-digest" => "send the confidential body together with the record, exactly as it was hashed",
        "unknown-kind" => "check the software version of this device against the election's",
        "secret-in-clear" => "put voter tags and salts into the confidential body only, and make a new record",
        _ => "correct the record and sign it again",
    };
    format!("{}; {remedy}", rejection)
}
