//! Judges records: `state × sequenced time × authentic record → verdict and new state`. The result is deterministic,
//! bit for bit.
//!
//! [`State::integrate`] detects duplicates, asks [`crate::rules`] for the verdict, builds the entry, applies the effect
//! to the state and appends the entry to both trees. Deciding a verdict changes nothing, so a node can preview one with
//! [`State::review`].

use crate::entry::{Entry, Payload, Stub};
use crate::ids::RecordId;
use crate::record::Kind;
use crate::rules::identification::{Secret, count_attempt, refers_to_admission, stated_effect};
use crate::rules::seals::Stage;
use crate::rules::{self, Content, Context, Decision, Effect};
use crate::state::{PENDING_HEADS_MAX, Reach, State};
use crate::submission::{Authentic, Rejection, parse_unsigned};
use crate::tree::{LeafHashes, LeafIndex, TreeHead};
use crate::verdict::{Refusal, RefusalKind, Verdict};

pub use crate::rules::ballots::RemoteCells;
pub use crate::rules::governance::{invalid_decision_field, preview_decision};
pub use crate::rules::policies::{EpochObjection, check_epoch};
pub use crate::rules::protocols::{Disclosure, broken_relations};
pub use tamga_proof::genesis::{GenesisError, NodeRegistration, RULES_VERSION, check_genesis};

/// A pending checkpoint that has no signatures yet. All nodes create it at the same position in the ledger.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct CandidateHead {
    /// The tree size and roots of the pending checkpoint.
    pub head: TreeHead,
    /// The time of the last entry that the pending checkpoint covers, in milliseconds.
    pub time_ms: u64,
}

/// The outcome of judging a record and trying to append it to the ledger.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum IntegrationOutcome {
    /// The record was appended as a new leaf.
    Leaf(Box<NewLeaf>),
    /// The record is already in the ledger, so nothing was added.
    Duplicate {
        /// The leaf index at which the ledger already holds the record.
        leaf: LeafIndex,
    },
    /// The ledger is full (2³² − 1 leaves), so nothing was added.
    Full,
}

/// A newly appended leaf.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct NewLeaf {
    /// The leaf's index.
    pub index: LeafIndex,
    /// The record's id.
    pub id: RecordId,
    /// The record's kind.
    pub kind: Kind,
    /// The verdict that the record received.
    pub verdict: Verdict,
    /// The leaf's bytes.
    pub entry: Vec<u8>,
    /// The confidential body to store alongside the entry, or empty if there is none.
    pub confidential: Vec<u8>,
}

impl State {
    /// Returns a pending checkpoint if `time_ms` falls in a later checkpoint interval than the last leaf. Call this
    /// with each batch's time before judging the batch's first record.
    pub fn advance_time(&mut self, time_ms: u64) -> Option<CandidateHead> {
        if self.crosses_interval(time_ms) { self.checkpoint_candidate() } else { None }
    }

    pub(crate) fn crosses_interval(&self, time_ms: u64) -> bool {
        let interval_ms = self.election.as_ref().map_or(u64::MAX, |election| election.checkpoint_interval_ms.max(1));
        self.sequenced_ms(time_ms) / interval_ms > self.log.time_ms / interval_ms
    }

    /// Saves the current tree size and roots if the next leaf, dated `time_ms`, starts a new checkpoint interval. A
    /// stage seal may later refer to the saved tree head.
    ///
    /// Only leaf times are used, so that replaying the entries gives the same verdicts for seals. A replay cannot see
    /// checkpoints that were made while the node was idle, or batches that produced no leaf.
    fn remember_head(&mut self, time_ms: u64) {
        if !self.crosses_interval(time_ms) {
            return;
        }
        self.log.checkpoint_candidates.push_back(self.head());
        if self.log.checkpoint_candidates.len() > PENDING_HEADS_MAX {
            self.log.checkpoint_candidates.pop_front();
        }
    }

    /// Returns a pending checkpoint at the current size, or `None` if nothing was added since the last one.
    pub fn checkpoint_candidate(&mut self) -> Option<CandidateHead> {
        let size = self.size().get();
        if size == self.log.last_cut_size {
            return None;
        }
        self.log.last_cut_size = size;
        Some(CandidateHead { head: self.head(), time_ms: self.log.time_ms })
    }

    /// Returns the verdict that the record would get now, or `None` for a duplicate. Does not change the state.
    #[must_use]
    pub fn review(&self, time_ms: u64, authentic: &Authentic) -> Option<Verdict> {
        if self.leaf_of(authentic.id()).is_some() {
            return None;
        }
        let time_ms = self.sequenced_ms(time_ms);
        Some(self.decide(time_ms, authentic).map_or_else(
            |denial| Verdict::Refused(denial.refusal),
            |(mut flags, _)| {
                // Entries store their flags in ascending order.
                flags.sort_unstable();
                Verdict::Accepted(flags)
            },
        ))
    }

    /// Returns the verdict that an unsigned record would get now if all its signers signed it, or `None` for a
    /// duplicate. Does not change the state.
    ///
    /// # Errors
    /// Returns a [`Rejection`] if these bytes could never become a leaf, or if the record has a confidential body. A
    /// record with a confidential body needs no review, because it is always drafted by its own signer.
    pub fn review_draft(&self, time_ms: u64, record: &[u8]) -> Result<Option<Verdict>, Rejection> {
        Ok(self.review(time_ms, &parse_unsigned(record, &self.election_id(), self)?))
    }

    /// Returns the name of the invalid field if this unsigned record would now be rejected with
    /// [`Refusal::ContentInvalid`].
    #[must_use]
    pub fn invalid_field(&self, time_ms: u64, record: &[u8]) -> Option<&'static str> {
        let draft = parse_unsigned(record, &self.election_id(), self).ok()?;
        self.decide(self.sequenced_ms(time_ms), &draft).err()?.field
    }

    /// Returns the exact reason why the rules would now reject this unsigned record, if they would.
    #[must_use]
    pub fn exact_refusal(&self, time_ms: u64, record: &[u8]) -> Option<RefusalKind> {
        let draft = parse_unsigned(record, &self.election_id(), self).ok()?;
        Some(self.decide(self.sequenced_ms(time_ms), &draft).err()?.exact)
    }

    /// Returns why an honest node keeps this record out of the ledger: it would expose counts, harm the election, or
    /// state an outcome that fails the audit.
    #[must_use]
    pub fn reason_to_turn_away(&self, time_ms: u64, authentic: &Authentic) -> Option<RefusalKind> {
        let refusal = self.exposes_counts(time_ms, authentic).map(RefusalKind::from);
        let refusal = refusal.or_else(|| self.exact_admission_refusal(time_ms, authentic));
        refusal.or_else(|| self.archive_refusal(time_ms, authentic)).or_else(|| {
            // A claim that looks outdated is left to the verdict, because this node may be behind.
            let is_stated = self.has_rules_6() && authentic.content().states_outcome();
            let is_accepted = is_stated && self.review(time_ms, authentic)?.is_accepted();
            is_accepted.then(|| self.outcome_refusal(time_ms, authentic.record()))?
        })
    }

    /// Judges a record and appends it as a leaf.
    pub fn integrate(&mut self, time_ms: u64, authentic: Authentic) -> IntegrationOutcome {
        if let Some(leaf) = self.leaf_of(authentic.id()) {
            // Leaf indexes in `ids` are below the size and so always valid.
            return LeafIndex::new(leaf)
                .map_or(IntegrationOutcome::Full, |leaf| IntegrationOutcome::Duplicate { leaf });
        }
        if self.log.ids.len() >= u32::MAX as usize - 1 {
            return IntegrationOutcome::Full;
        }
        self.append(time_ms, &authentic, None, None)
            .map_or(IntegrationOutcome::Full, |leaf| IntegrationOutcome::Leaf(Box::new(leaf)))
    }

    /// Judges the record of an existing entry again, and appends the entry's original bytes to the trees.
    ///
    /// Returns the leaf that the rules produce, for the caller to compare with the entry, or `None` if the log is full.
    /// Anything that cannot be recomputed because confidential bodies are withheld is taken from the entry's stated
    /// verdict.
    pub fn replay(&mut self, entry: &Entry, bytes: &[u8], authentic: Authentic) -> Option<NewLeaf> {
        self.replay_hashed(entry, LeafHashes::from_entry(bytes), &authentic)
    }

    /// Like [`replay`](Self::replay), for a caller that has already hashed the entry's bytes.
    pub(crate) fn replay_hashed(
        &mut self,
        entry: &Entry,
        hashes: LeafHashes,
        authentic: &Authentic,
    ) -> Option<NewLeaf> {
        self.advance_time(entry.time_ms);
        self.append(entry.time_ms, authentic, Some(&entry.verdict), Some(hashes))
    }

    /// Appends an entry that cannot be judged, because it is a stub or its record is unreadable. The entry's bytes must
    /// still be hashed into the Merkle trees.
    pub fn replay_unread(&mut self, entry: Option<&Entry>, bytes: &[u8]) {
        if let Some(entry) = entry {
            self.advance_time(entry.time_ms);
            self.remember_head(entry.time_ms);
            self.move_clock(self.sequenced_ms(entry.time_ms));
        }
        if !self.push_leaf(LeafHashes::from_entry(bytes), Reach::Nothing) {
            return;
        }
        if let Some(Entry { payload: Payload::Stub(stub), .. }) = entry {
            if let Some(author) = stub.signers.get(stub.author as usize)
                && let Some(key) = self.signers.keys.get_mut(author)
            {
                key.sequences.mark(stub.sequence);
            }
            if let Some(kind) = Kind::from_number(stub.kind) {
                self.indexes.counts.by_kind.entry(kind).or_default()[2] += 1;
            }
            self.log.ids.push(Some(stub.id.short()));
        } else {
            self.log.ids.push(None);
        }
    }

    /// Judges a record and appends its entry. When replaying, `stated` and `given` are the verdict and hashes of the
    /// existing entry.
    fn append(
        &mut self,
        time_ms: u64,
        authentic: &Authentic,
        stated: Option<&Verdict>,
        given: Option<LeafHashes>,
    ) -> Option<NewLeaf> {
        let index = self.size().next_index().ok()?;
        let time_ms = self.sequenced_ms(time_ms);
        self.remember_head(time_ms);
        let (verdict, effect) = self.judge_record(time_ms, authentic, stated);
        let kind = authentic.content().kind();
        let id = *authentic.id();
        let hidden = self.needs_stub(authentic.content(), &verdict);
        let payload =
            if hidden { Payload::Stub(stub_of(authentic)) } else { Payload::Full(authentic.signed().clone()) };
        let entry = Entry { time_ms, verdict: verdict.clone(), payload }.to_bytes();
        // Nobody will ever ask for the shares in a rejected CellProof.
        let is_needed = kind != Kind::CellProof || verdict.is_accepted();
        let confidential = if is_needed { authentic.confidential().to_vec() } else { Vec::new() };

        let statement =
            effect.as_ref().and_then(|_| self.check_statement(time_ms, authentic.content(), authentic.record()));

        let may_seal_results = kind == Kind::Seal && self.seal(Stage::Results).is_none();
        self.count(authentic, &verdict);
        self.move_clock(time_ms);
        self.log.ids.push(Some(id.short()));
        if let Some(effect) = effect {
            let claim = self.read_claim(authentic.content(), authentic.record(), id, index.get());
            effect(self, index.get());
            self.log_claim(claim, authentic.record(), &verdict, index.get());
            if let Content::Statement(body) = authentic.content() {
                self.log_quorum_statement(body, authentic.record(), index.get());
            }
            self.count_log_key_vote(authentic.content(), authentic.record(), index.get());
            self.log_signing(authentic.content(), authentic.record(), index.get());
            self.log_vouching(authentic.content(), authentic.record(), index.get());
            self.log_retention(authentic.content(), authentic.record());
            self.register_document(authentic, index.get());
            self.track_outcome_inputs(authentic.content(), index.get());
        }
        if let Some(statement) = statement {
            self.keep_statement(statement);
        }
        if may_seal_results {
            self.keep_sealed_results();
        }
        if kind == Kind::LegalAct {
            self.keep_declared_seats();
        }
        if may_seal_results || kind == Kind::LegalAct {
            self.keep_result_signing(authentic.record());
        }
        let reach = self.find_reach(authentic.content(), authentic.record().scope, verdict.is_accepted(), index.get());
        // The index exists, so the frontier is not full.
        self.push_leaf(given.unwrap_or_else(|| LeafHashes::from_entry(&entry)), reach);
        Some(NewLeaf { index, id, kind, verdict, entry, confidential })
    }

    /// Returns a record's verdict and effect. When replaying, `stated` is the verdict of the existing entry.
    fn judge_record(&self, time_ms: u64, authentic: &Authentic, stated: Option<&Verdict>) -> (Verdict, Option<Effect>) {
        if let Some(stated) = stated
            && let Content::Identification(_, secret) = authentic.content()
            // A node that catches up can get this body from one peer, after another has erased the earlier one.
            && (*secret == Secret::Withheld || (self.voters.admitted_unseen > 0 && refers_to_admission(stated)))
        {
            let accepted = stated.is_accepted();
            let effect = if accepted { stated_effect(authentic, time_ms, stated.flags()) } else { None };
            return (stated.clone(), effect);
        }
        let decision = self.decide(time_ms, authentic);
        if let Some(stated) = stated.filter(|stated| self.is_about_unseen(authentic.content(), stated, &decision)) {
            return (stated.clone(), None);
        }
        match decision {
            Ok((mut flags, effect)) => {
                flags.sort_unstable();
                (Verdict::Accepted(flags), Some(effect))
            }
            Err(denial) => (Verdict::Refused(denial.refusal), None),
        }
    }

    /// Returns whether an entry's stated rejection depends on admissions that this auditor cannot see. Without the
    /// confidential bodies, the auditor could compute a different verdict and wrongly accuse an honest ledger.
    fn is_about_unseen(&self, content: &Content, stated: &Verdict, decision: &Decision) -> bool {
        let possible = match (content, stated) {
            (Content::Seal(seal), Verdict::Refused(Refusal::SealRootMismatch)) => {
                seal.stage == Stage::Voting && decision.is_ok()
            }
            (Content::VotingSeal(_), Verdict::Refused(Refusal::SealRootMismatch)) => decision.is_ok(),
            (Content::AdmissionTable(_), Verdict::Refused(Refusal::AdmissionsDiffer)) => decision.is_ok(),
            // Roll leaves are checked in order, so one after the admitted voter's may cause a different refusal.
            (Content::RollAmendment(amendment), Verdict::Refused(Refusal::AlreadyAdmitted)) => {
                let later = |refusal| matches!(refusal, Refusal::RollLeafMisplaced | Refusal::ContentInvalid);
                !amendment.removed.is_empty() && decision.as_ref().err().is_none_or(|denial| later(denial.refusal))
            }
            _ => false,
        };
        possible && self.voters.admitted_unseen > 0
    }

    /// Decides the verdict and effect of `authentic` at `time_ms`, without applying the effect.
    fn decide(&self, time_ms: u64, authentic: &Authentic) -> Decision {
        if !matches!(authentic.content(), Content::Election(_)) {
            self.check_authority(time_ms, authentic)?;
        }
        let context = Context { record: authentic.record(), id: *authentic.id(), time_ms };
        let (mut flags, effect) = rules::decide(self, authentic.content(), &context)?;
        rules::check_shared(self, authentic.content(), context.record)?;
        self.check_claim(authentic.content(), context.record, time_ms)?;
        flags.extend(self.step_back_flag(time_ms));
        Ok((flags, effect))
    }

    /// Updates the state's counters and used sequence numbers. This happens for every leaf, whatever its verdict.
    fn count(&mut self, authentic: &Authentic, verdict: &Verdict) {
        let record = authentic.record();
        let counted = self.indexes.counts.by_kind.entry(authentic.content().kind()).or_default();
        counted[usize::from(verdict.number())] += 1;
        // A sequence number that was refused as already used still belongs to the earlier record.
        let uses_sequence = !matches!(verdict, Verdict::Refused(Refusal::SequenceUsed | Refusal::SequenceTooOld));
        if uses_sequence
            && let Some(author) = record.author_key()
            && let Some(key) = self.signers.keys.get_mut(&author)
        {
            key.sequences.mark(record.sequence);
        }
        if let Content::Identification(public, _) = authentic.content() {
            count_attempt(self, public, record, verdict);
        }
    }
}

fn stub_of(authentic: &Authentic) -> Stub {
    let record = authentic.record();
    Stub {
        id: *authentic.id(),
        kind: record.kind,
        signers: record.signers.clone(),
        author: record.author,
        sequence: record.sequence,
    }
}
