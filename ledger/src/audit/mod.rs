//! Audits a copy of a ledger by recomputing everything in it, and reports each discrepancy with its leaf.
//!
//! The auditor starts from [`Trust`] (the pinned genesis digest). Checkpoints and entries may come from anyone, so none
//! of them is trusted: encodings, signatures, cell proofs, verdicts, both trees and every checkpoint are checked again.
//! Entries are streamed in chunks, so memory use is mostly the judging state.
//!
//! | file | contents |
//! |---|---|
//! | `chunk` | the checks that run in parallel: encodings, signatures and cell proofs |
//! | `finding` | findings: numbered checks, their classes and their descriptions |
//! | `report` | the final report, and the progress that a later run resumes from |
//! | `unseen` | checks on stubs and on identifications without their confidential body |
//! | `mod` | the pass over the entries |

mod chunk;
mod finding;
mod report;
mod unseen;

pub use chunk::Chunk;
pub use finding::{Check, Class, Finding, NotProven};
pub use report::{CheckCount, Progress, Report};

use crate::entry::{Entry, Payload, Stub};
use crate::judge::NewLeaf;
use crate::kinds::Content;
use crate::note::{CheckpointVerifyError, VerifiedCheckpoint};
use crate::record::Scope;
use crate::rules::identification::refers_to_admission;
use crate::rules::seals::Stage;
use crate::state::State;
use crate::submission::{
    Authentic, Confidential, KeyRing, Rejection, Secret, Submission, authenticate_submission, record_of,
};
use crate::tally::statements::{CheckedStatement, StatementStatus};
use crate::time::{ConfirmedTime, cosigned_ms};
use crate::tree::{LeafHashes, TreeHead, TreeSize};
use crate::trust::Trust;
use chunk::{CheckedChunk, CheckedEntry, LateRecords};
use rayon::prelude::*;
use std::collections::BTreeMap;
use std::convert::Infallible;
use tamga_platform::disk::DiskFile;

/// The maximum number of findings that are kept. Further ones are only counted, except that the first finding of each
/// check is always kept.
pub const FINDINGS_MAX: usize = 1_000;

/// An audit in progress.
#[derive(Debug, Clone)]
pub struct Auditor {
    trust: Trust,
    state: State,
    /// The tree heads of published checkpoints by size, excluding those that earlier audit runs checked.
    checkpoints: BTreeMap<u64, TreeHead>,
    /// The time at which each published checkpoint was cosigned, in Unix milliseconds, by checkpoint size.
    cosigned_ms: BTreeMap<u64, u64>,
    confirmed_time: ConfirmedTime,
    bodies: BodyCount,
    progress: Progress,
    /// Unreported findings about archived checkpoints, keyed by checkpoint size. A finding is held back until the audit
    /// has read all entries that its checkpoint covers. This keeps a resumed audit from counting a checkpoint twice.
    pending: BTreeMap<u64, Vec<Finding>>,
    keep_at: Option<u64>,
    kept: Option<Box<State>>,
    /// Whether the audit has read an entry that differs from the published one. Any later rule violations may exist
    /// only in the audited copy, not in the real ledger.
    has_diverged: bool,
}

/// How many of the identifications in this audit run came with their confidential body.
#[derive(Debug, Clone, Copy, Default)]
struct BodyCount {
    present: u64,
    missing: u64,
    first_missing: Option<u64>,
}

impl Auditor {
    /// Starts a new audit of the election that `trust` describes.
    #[must_use]
    pub fn new(trust: Trust) -> Self {
        Self {
            trust,
            state: State::empty(),
            checkpoints: BTreeMap::new(),
            cosigned_ms: BTreeMap::new(),
            confirmed_time: ConfirmedTime::default(),
            bodies: BodyCount::default(),
            progress: Progress::default(),
            pending: BTreeMap::new(),
            keep_at: None,
            kept: None,
            has_diverged: false,
        }
    }

    /// Resumes an earlier audit from its saved state and progress.
    ///
    /// `state` and `progress` are trusted without verification, so they must come from the caller's own earlier run. Do
    /// not add a checkpoint that covers fewer entries than `state` does.
    #[must_use]
    pub fn resumed(trust: Trust, state: State, mut progress: Progress) -> Self {
        progress.resumed_from = state.size().get();
        Self { state, progress, ..Self::new(trust) }
    }

    /// Returns the latest ledger time that a cosigner's clock has confirmed. Save it with the state, and pass it to a
    /// resumed audit with [`with_confirmed_time`](Self::with_confirmed_time).
    #[must_use]
    pub const fn confirmed_time(&self) -> ConfirmedTime {
        self.confirmed_time
    }

    /// Sets the latest ledger time that cosigners had confirmed by the end of the previous audit run. Without this
    /// value, the audit could miss a backdated entry among the first ones that it reads.
    #[must_use]
    pub const fn with_confirmed_time(mut self, time: ConfirmedTime) -> Self {
        self.confirmed_time = time;
        self
    }

    /// Moves record ids and roll leaves out of memory into `file`. See [`State::keep_ids_aside`].
    pub fn keep_ids_aside(&mut self, file: Box<dyn DiskFile>) {
        self.state.keep_ids_aside(file);
    }

    /// Returns the audit's results so far. To resume the audit later, save them along with [`state`](Self::state).
    #[must_use]
    pub const fn progress(&self) -> &Progress {
        &self.progress
    }

    /// Asks the auditor to keep a snapshot of the state after the first `size` entries, for example to show what the
    /// ledger said before a given event.
    pub fn keep_state_at(&mut self, size: TreeSize) {
        self.keep_at = Some(size.get());
        self.keep();
    }

    /// Takes the state snapshot requested with `keep_state_at`. Returns `None` if the audit has not read enough entries
    /// yet.
    pub fn take_kept(&mut self) -> Option<State> {
        self.kept.take().map(|state| *state)
    }

    fn keep(&mut self) {
        if self.keep_at == Some(self.state.size().get()) {
            self.kept = Some(Box::new(self.state.clone()));
        }
    }

    /// Returns the state that the rules produce from the entries added so far.
    #[must_use]
    pub const fn state(&self) -> &State {
        &self.state
    }

    /// Returns the findings so far, in order of discovery.
    #[must_use]
    pub fn findings(&self) -> &[Finding] {
        &self.progress.findings
    }

    /// Returns the findings about stated outcomes that [`finish`](Self::finish) would add now. They are not among the
    /// [`findings`](Self::findings), because a later act can withdraw a false declaration.
    #[must_use]
    pub fn outcome_findings(&self) -> Vec<Finding> {
        let describe = |CheckedStatement { leaf, revision, status, .. }| {
            let (check, problem) = match status {
                StatementStatus::False => (Check::OutcomeFalse, "gives another outcome"),
                StatementStatus::UnknownRevision => (Check::OutcomeUnchecked, "this software does not know"),
                _ => return None,
            };
            let text = format!("entry {leaf} names revision {revision} of the method, which {problem}");
            Some(Finding::new(check, Some(leaf), text))
        };
        // A damaged copy must not accuse the signers, so only entries that match a checkpoint are reported.
        let published = self.state.stated_outcomes().into_iter().filter(|one| one.leaf < self.progress.confirmed);
        published.filter_map(describe).collect()
    }

    /// Returns the election, keys and trust policies that this audit verifies against.
    #[must_use]
    pub const fn trust(&self) -> &Trust {
        &self.trust
    }

    /// Sets the keys and trust policy used to verify checkpoints added from now on. `trust` must be for the same
    /// election, updated with the organisations' later decisions.
    pub fn renew_trust(&mut self, trust: Trust) {
        self.trust = trust;
    }

    /// Verifies an untrusted checkpoint and adds it to the audit. If verification fails, the checkpoint is not used and
    /// a finding is reported.
    ///
    /// Call this before adding the entries that the checkpoint covers. If you call it afterwards, the checkpoint's
    /// roots are only checked when exactly that many entries have been added.
    pub fn checkpoint(&mut self, note: &[u8]) -> Option<VerifiedCheckpoint> {
        self.record_verification(self.trust.verify_checkpoint(note))
    }

    /// Like [`checkpoint`](Self::checkpoint), for a checkpoint from a complete archive. `before` is the size of the
    /// previous checkpoint. The first checkpoint that covers a change of trust policy must satisfy both the old and the
    /// new policy.
    pub fn add_archived(&mut self, before: TreeSize, note: &[u8]) -> Option<VerifiedCheckpoint> {
        self.record_verification(self.trust.verify_due(before, note))
    }

    /// Verifies archived checkpoints in parallel and adds them to the audit. `notes` must be in ascending order of tree
    /// size. Each invalid checkpoint produces a finding that names the checkpoint's tree size.
    ///
    /// As in [`add_archived`](Self::add_archived), the first checkpoint after a change of trust policy must satisfy
    /// both the old and the new policy. Checkpoints that were already added to the audit are taken into account when
    /// deciding which one is first.
    pub fn archive(&mut self, notes: &[(TreeSize, Vec<u8>)]) {
        let known = |size: TreeSize| self.checkpoints.range(..size.get()).next_back().map(|(known, _)| *known);
        let mut last = self.progress.confirmed;
        let mut pairs = Vec::with_capacity(notes.len());
        for (size, note) in notes {
            let before = known(*size).unwrap_or_default().max(last.min(size.get().saturating_sub(1)));
            pairs.push((TreeSize::new(before).unwrap_or(TreeSize::ZERO), (*size, note)));
            last = size.get();
        }
        let trust = &self.trust;
        let verify = |(before, (_, note)): &(TreeSize, (TreeSize, &Vec<u8>))| trust.verify_due(*before, note);
        let verified: Vec<_> = pairs.par_iter().map(verify).collect();
        for ((size, _), verified) in notes.iter().zip(verified) {
            let fault = match verified {
                Ok(verified) if verified.checkpoint().size != *size => {
                    let found = verified.checkpoint().size;
                    let text = format!("the archive has a checkpoint of size {found} where it says size {size}");
                    Some((Check::CheckpointMissing, text))
                }
                Ok(verified) => {
                    self.add_published(&verified);
                    None
                }
                Err(error) => {
                    let text = format!("the archived checkpoint of size {size} does not verify: {error}");
                    Some((Check::from_checkpoint_error(&error), text))
                }
            };
            let leaf = size.get().checked_sub(1);
            let pending = self.pending.entry(size.get()).or_default();
            pending.extend(fault.map(|(check, text)| Finding::new(check, leaf, text)));
        }
    }

    /// Records that the published checkpoint of this size is missing.
    pub fn missing(&mut self, size: TreeSize, text: String) {
        let finding = Finding::new(Check::CheckpointMissing, size.get().checked_sub(1), text);
        self.pending.entry(size.get()).or_default().push(finding);
    }

    /// Adds the pending findings about archived checkpoints of at most `size` entries to the audit's results.
    fn report_missing_up_to(&mut self, size: u64) {
        while let Some(first) = self.pending.first_entry().filter(|first| *first.key() <= size) {
            self.progress.archived += 1;
            first.remove().into_iter().for_each(|finding| self.progress.add(finding));
        }
    }

    fn record_verification(
        &mut self,
        verified: Result<VerifiedCheckpoint, CheckpointVerifyError>,
    ) -> Option<VerifiedCheckpoint> {
        match verified {
            Ok(verified) => {
                self.add_published(&verified);
                Some(verified)
            }
            Err(error) => {
                self.find(Check::from_checkpoint_error(&error), None, format!("a checkpoint does not verify: {error}"));
                None
            }
        }
    }

    fn add_published(&mut self, checkpoint: &VerifiedCheckpoint) {
        let head = checkpoint.checkpoint().head();
        if let Some(time_ms) = cosigned_ms(checkpoint) {
            self.cosigned_ms.entry(head.size.get()).or_insert(time_ms);
        }
        match self.checkpoints.insert(head.size.get(), head) {
            Some(other) if other != head => {
                let size = head.size.get();
                let text = format!("two published checkpoints of size {size} have different roots");
                self.find(Check::SplitView, size.checked_sub(1), text);
            }
            Some(_) => {}
            None => self.confirm(),
        }
    }

    /// Adds a finding from a check that the caller performed, such as a check of the tiles or the checkpoint archive.
    pub fn report(&mut self, finding: Finding) {
        self.progress.add(finding);
    }

    /// Adds the next entries in leaf order, each with its confidential body (empty where there is none or it is
    /// withheld). Signatures and cell proofs are verified on all cores.
    pub fn add(&mut self, entries: &[Vec<u8>], confidential: &[Vec<u8>]) {
        self.add_with_hashes(entries, confidential, &[]);
    }

    /// Like [`add`](Self::add), but also compares the entries with the leaf hashes from the audited copy's Merkle tree
    /// tiles. Entries without a hash are not compared.
    ///
    /// This locates changes that the rules cannot detect, such as a time shifted by a millisecond. If the tiles hash to
    /// the published root but an entry does not match its tile, then the entry was altered.
    pub fn add_with_hashes(&mut self, entries: &[Vec<u8>], confidential: &[Vec<u8>], hashes: &[LeafHashes]) {
        let chunk = Chunk { entries: entries.to_vec(), confidential: confidential.to_vec(), hashes: hashes.to_vec() };
        let mut chunks = Some(chunk).into_iter();
        let Ok(()) = self.add_chunks(|| Ok::<_, Infallible>(chunks.next()), |_| ());
    }

    /// Adds chunks until `next` returns `None`, calling `on_progress` with the total number of entries after each one.
    ///
    /// Judging is sequential, so while one chunk is judged, the next is read and its signatures are verified on the
    /// other cores.
    ///
    /// # Errors
    /// Returns the first error from `next`. All earlier chunks have then been added.
    pub fn add_chunks<E: Send>(
        &mut self,
        mut next: impl FnMut() -> Result<Option<Chunk>, E> + Send,
        mut on_progress: impl FnMut(u64) + Send,
    ) -> Result<(), E> {
        let rules = self.trust.election().rules_version;
        let mut ring = KeyRing::of_rules(rules);
        let mut start = self.state.size().get();
        ring.extend(self.state.keys());
        let mut ahead = next()?.map(|chunk| chunk.check(self.trust.election_id(), &ring, start));
        while let Some(current) = ahead {
            start += current.len();
            if ring.len() < self.state.key_count() {
                ring.extend(self.state.keys());
            }
            let election = *self.trust.election_id();
            let (read, ()) = rayon::join(
                || next().map(|chunk| chunk.map(|chunk| chunk.check(&election, &ring, start))),
                || {
                    self.add_checked_chunk(&current);
                    on_progress(self.state.size().get());
                    // Judging ends first, so the rest of the next chunk's checks can reuse this memory.
                    drop(current);
                },
            );
            ahead = read?;
        }
        Ok(())
    }

    fn add_checked_chunk(&mut self, chunk: &CheckedChunk) {
        let mut late = LateRecords::default();
        for (offset, checked) in chunk.entries().enumerate() {
            let rechecked = late.recheck(chunk, offset, &checked, &self.state);
            let checked = CheckedEntry { authentic: rechecked.as_ref().or(checked.authentic), ..checked };
            self.add_checked(&checked);
            self.check_step_back(checked.bytes);
            self.keep();
            self.confirm();
        }
    }

    fn add_checked(&mut self, checked: &CheckedEntry<'_>) {
        let CheckedEntry { bytes, body, .. } = *checked;
        let leaf = self.state.size().get();
        if checked.differs {
            self.has_diverged = true;
            let place = checked.entry.ok().and_then(place);
            let text = format!("entry {leaf} does not hash to the leaf its tiles have");
            self.find_at(Check::LeafDiffers, leaf, place, text);
        }
        let entry = match checked.entry {
            Ok(entry) => entry,
            Err(error) => {
                self.find(Check::EntryMalformed, Some(leaf), format!("entry {leaf} cannot be read: {error}"));
                return self.state.replay_unread(None, bytes);
            }
        };
        if self.state.sequenced_ms(entry.time_ms) != entry.time_ms {
            let text = format!("entry {leaf} has sequenced time {} ms, before the entry in front of it", entry.time_ms);
            self.find_at(Check::TimeReversed, leaf, place(entry), text);
        }
        let signed = match &entry.payload {
            Payload::Full(signed) => signed,
            Payload::Stub(stub) => return self.add_stub(leaf, entry, bytes, stub),
        };
        let retried;
        let authentic = match checked.authentic {
            Some(Ok(authentic)) if !authentic.wants_key() => Ok(authentic),
            Some(Err(rejection)) if !rejection.wants_key() => Err(rejection),
            // The key may have been registered after the chunk was checked, so retry with the state at this leaf.
            _ => {
                let submission = Submission { signed: signed.clone(), confidential: body.to_vec() };
                let election = self.state.election_id();
                retried = authenticate_submission(submission, &election, &self.state, Confidential::MayBeWithheld);
                retried.as_ref()
            }
        };
        let without_body = |state: &State| {
            let alone = Submission { signed: signed.clone(), confidential: Vec::new() };
            authenticate_submission(alone, &state.election_id(), state, Confidential::MayBeWithheld)
        };
        match authentic {
            Ok(authentic) => {
                if matches!(authentic.content(), Content::Identification(..)) {
                    self.count_body(leaf, body);
                    if !body.is_empty()
                        && self.state.voters.admitted_unseen > 0
                        && refers_to_admission(&entry.verdict)
                        && let Ok(withheld) = without_body(&self.state)
                    {
                        return self.rejudge(leaf, entry, checked, &withheld);
                    }
                }
                self.rejudge(leaf, entry, checked, authentic);
            }
            Err(rejection) => {
                let text = format!("the record in entry {leaf} is not authentic: {rejection}");
                self.find_at(Check::RecordUnauthentic, leaf, place(entry), text);
                // A wrong body in the copy does not discredit the record. Judge it as if the body were withheld.
                match without_body(&self.state) {
                    Ok(authentic) if *rejection == Rejection::ConfidentialDigest => {
                        self.rejudge(leaf, entry, checked, &authentic);
                    }
                    _ => self.state.replay_unread(Some(entry), bytes),
                }
            }
        }
    }

    fn add_stub(&mut self, leaf: u64, entry: &Entry, bytes: &[u8], stub: &Stub) {
        self.progress.stubs += 1;
        if self.state.leaf_of(&stub.id).is_some() {
            let text = format!("entry {leaf} repeats a record that is in the ledger already");
            self.find_at(Check::Duplicate, leaf, None, text);
        } else if let Some(reason) = unseen::refute_stub(&self.state, entry, stub) {
            let text = format!("entry {leaf} is a stub that states \"{}\", but {reason}", entry.verdict);
            self.find_at(Check::VerdictDiffers, leaf, None, text);
        }
        self.state.replay_unread(Some(entry), bytes);
    }

    const fn count_body(&mut self, leaf: u64, body: &[u8]) {
        if !body.is_empty() {
            self.bodies.present += 1;
            return;
        }
        self.bodies.missing += 1;
        if self.bodies.first_missing.is_none() {
            self.bodies.first_missing = Some(leaf);
        }
    }

    /// Adds a finding if the audited copy has some confidential bodies but not all.
    ///
    /// This only applies between the Voting seal, which makes all bodies public, and the start of the retention period,
    /// after which they may be erased. A missing body could hide a fraudulent admission. It also makes it impossible to
    /// check the root hash of the admitted voters.
    fn check_bodies_complete(&mut self) {
        let BodyCount { present, missing, first_missing } = self.bodies;
        let are_due = self.state.seal(Stage::Voting).is_some() && self.state.retention_end_ms().is_none();
        if are_due && present > 0 && missing > 0 {
            let text =
                format!("the copy has the confidential bodies of {present} identifications, and lacks {missing}");
            self.find(Check::BodyMissing, first_missing, text);
        }
    }

    /// Checks whether the latest entry is backdated, by comparing its time with the cosigning times of the checkpoints
    /// before and after it. Does nothing unless the entry is dated before the previous entry.
    fn check_step_back(&mut self, bytes: &[u8]) {
        let size = self.state.size().get();
        let Some(step) = self.state.steps_back().last().copied().filter(|step| step.leaf + 1 == size) else { return };
        let Some((_, cosigned_ms)) = self.cosigned_ms.range(size..).next() else { return };
        if self.confirmed_time.refutes(&step, *cosigned_ms) {
            let text = format!(
                "entry {} is dated {} ms, but a checkpoint without it was cosigned at {} ms",
                step.leaf,
                step.to_ms,
                self.confirmed_time.ms()
            );
            self.find_at(Check::Backdated, step.leaf, Entry::from_bytes(bytes).ok().as_ref().and_then(place), text);
        }
    }

    fn rejudge(&mut self, leaf: u64, entry: &Entry, checked: &CheckedEntry<'_>, authentic: &Authentic) {
        let CheckedEntry { bytes, hashes, .. } = *checked;
        if self.state.leaf_of(authentic.id()).is_some() {
            let text = format!("entry {leaf} repeats a record that is in the ledger already");
            self.find_at(Check::Duplicate, leaf, place(entry), text);
            return self.state.replay_unread(Some(entry), bytes);
        }
        let scope = authentic.record().scope;
        let mut refutation = None;
        if matches!(authentic.content(), Content::Identification(_, Secret::Withheld)) {
            self.progress.withheld += 1;
            refutation = unseen::refute_identification(&self.state, entry, authentic);
        }
        let Some(NewLeaf { entry: due, verdict, .. }) = self.state.replay_hashed(entry, hashes, authentic) else {
            return;
        };
        if let Some(reason) = refutation {
            let text =
                format!("entry {leaf} states \"{}\", but whatever its confidential body is, {reason}", entry.verdict);
            self.find_at(Check::VerdictDiffers, leaf, Some(scope), text);
        } else if due != bytes {
            let text = format!(
                "entry {leaf} states \"{}\", but the rules give \"{verdict}\", or its bytes are not the ones the rules give",
                entry.verdict
            );
            self.find_at(Check::VerdictDiffers, leaf, Some(scope), text);
        }
    }

    /// Checks the computed root hashes against the published checkpoint that covers exactly the entries read so far.
    /// Skips the check if there is no such checkpoint.
    fn confirm(&mut self) {
        self.report_missing_up_to(self.state.size().get());
        let Some(published) = self.checkpoints.get(&self.state.size().get()).copied() else { return };
        let head = self.state.head();
        if published == head {
            // Do not count the last checkpoint of an earlier run twice.
            let already = self.progress.confirmed;
            self.progress.confirmed = already.max(head.size.get());
            self.progress.checkpoints += u64::from(head.size.get() > already);
            if let Some(cosigned_ms) = self.cosigned_ms.get(&head.size.get()) {
                self.confirmed_time.observe(self.state.time_ms(), *cosigned_ms);
            }
        } else {
            let which = match (published.roots.sha256 == head.roots.sha256, published.roots.blake3 == head.roots.blake3)
            {
                (false, false) => "both roots differ",
                (false, true) => "the SHA-256 root differs",
                _ => "the BLAKE3 root differs",
            };
            let size = head.size.get();
            let text =
                format!("the first {size} entries are not those of the published checkpoint of that size: {which}");
            self.find(Check::RootDiffers, size.checked_sub(1), text);
        }
    }

    fn find(&mut self, check: Check, leaf: Option<u64>, text: String) {
        self.progress.add(Finding::new(check, leaf, text));
    }

    fn find_at(&mut self, check: Check, leaf: u64, place: Option<Scope>, text: String) {
        if self.has_diverged && check.class() == Class::Consistency {
            return;
        }
        let finding = Finding::new(check, Some(leaf), text);
        self.progress.add(match place {
            Some(place) => finding.at(place, self.state.definition()),
            None => finding,
        });
    }

    /// Checks that the trust policies used to verify checkpoints match the policies recorded in the ledger.
    fn compare_policies(&mut self) {
        let covered = self.progress.confirmed;
        let of = |nodes: &crate::nodes::Nodes| {
            nodes.epochs().iter().filter(|epoch| epoch.leaf < covered).cloned().collect::<Vec<_>>()
        };
        let known = of(self.trust.registry());
        let ledger = of(self.state.nodes());
        if known != ledger {
            let differing = known.iter().zip(&ledger).take_while(|(known, ledger)| known == ledger).count();
            let leaf = [&ledger, &known].iter().find_map(|epochs| epochs.get(differing)).map(|epoch| epoch.leaf);
            let text =
                "the trust policies by which the checkpoints were verified are not those that the ledger puts in force";
            self.find(Check::PolicyDiffers, leaf, text.to_owned());
        }
    }

    /// Finishes the audit, checking that the audited copy contains everything that was published.
    #[must_use]
    pub fn finish(mut self) -> (Report, State) {
        let entries = self.state.size().get();
        self.report_missing_up_to(u64::MAX);
        let missing: Vec<u64> = self.checkpoints.range(entries + 1..).map(|(size, _)| *size).collect();
        for size in missing {
            let text = format!("a published checkpoint covers {size} entries, but the copy ends after {entries}");
            self.find(Check::EntriesMissing, Some(entries), text);
        }
        if self.checkpoints.is_empty() && self.progress.checkpoints == 0 {
            let text = "no published checkpoint was given or none verified: nothing says that this copy is complete";
            self.find(Check::NoCheckpoint, None, text.to_owned());
        }
        if self.state.election_id() != *self.trust.election_id() {
            let text =
                format!("the copy does not begin with the genesis record of election {}", self.trust.election_id());
            self.find(Check::OtherElection, Some(0), text);
        }
        self.compare_policies();
        self.check_bodies_complete();
        self.outcome_findings().into_iter().for_each(|finding| self.progress.add(finding));
        (Report::new(self.progress, &self.state), self.state)
    }
}

/// Returns the scope of an entry's record, or `None` for a stub.
fn place(entry: &Entry) -> Option<Scope> {
    record_of(entry).map(|record| record.scope)
}
