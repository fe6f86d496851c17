//! Audit: re-derives everything in a copy of a ledger and says what does not hold, with the leaf where it does not.
//!
//! The auditor starts from [`Trust`] (the pinned genesis digest), takes checkpoints and entries as anybody may have handed
//! them over, and believes none of them: bytes, signatures, every verdict, both trees and every checkpoint are computed
//! again. Memory is the judging state plus one chunk; entries stream through.
//!
//! | file | what |
//! |---|---|
//! | `finding` | what an auditor reports: numbered checks, classes, plain words |
//! | `report` | what it says in the end, and what a later run has to remember |
//! | `unseen` | checks on stubs and on identifications without their confidential body |
//! | `mod` | the walk over entries |

mod finding;
mod report;
mod unseen;

pub use finding::{Check, Class, Finding, NotProven};
pub use report::{CheckCount, Progress, Report};

use crate::entry::{Entry, EntryError, Payload, Stub};
use crate::ids::ElectionId;
use crate::judge::NewLeaf;
use crate::note::{CheckpointVerifyError, VerifiedCheckpoint};
use crate::record::Scope;
use crate::rules::seals::Stage;
use crate::state::State;
use crate::submission::{
    Authentic, Chance, Confidential, Content, KeyRing, Rejection, Secret, Submission, authenticate_all,
    authenticate_submission, record_of,
};
use crate::tally::{Tally, tally};
use crate::time::{ConfirmedTime, cosigned_ms};
use crate::tree::{LeafHashes, TreeHead, TreeSize};
use crate::trust::Trust;
use rayon::prelude::*;
use std::collections::BTreeMap;
use std::convert::Infallible;
use tamga_platform::disk::DiskFile;

/// Most findings kept, but for the first of each check, which is always there; more are counted.
pub const FINDINGS_MAX: usize = 1_000;
/// Entries whose signatures are checked together, on one core. More take less time each, and fewer cores.
const GROUP_MIN: usize = 128;
const GROUP_MAX: usize = 1_024;

/// An audit under way.
#[derive(Debug, Clone)]
pub struct Auditor {
    trust: Trust,
    state: State,
    /// What was published, by size; those of an earlier run are not here.
    checkpoints: BTreeMap<u64, TreeHead>,
    /// When each of these checkpoints was cosigned, ms UTC.
    cosigned_ms: BTreeMap<u64, u64>,
    confirmed_time: ConfirmedTime,
    bodies: BodyCount,
    progress: Progress,
    /// What the archive gave, by the size it is about: told once the entries have come there, so that a run that goes on from
    /// an earlier one looks at a checkpoint exactly once.
    pending: BTreeMap<u64, Vec<Finding>>,
    keep_at: Option<u64>,
    kept: Option<Box<State>>,
    /// An entry was read that is not the published one. What the rules say of later ones is then no word about the ledger.
    astray: bool,
}

/// How many of the identifications in this run came with their confidential body.
#[derive(Debug, Clone, Copy, Default)]
struct BodyCount {
    present: u64,
    missing: u64,
    first_missing: Option<u64>,
}

/// Some entries in leaf order, with what stands beside them.
#[derive(Debug, Clone, Default)]
pub struct Chunk {
    /// Entries.
    pub entries: Vec<Vec<u8>>,
    /// Their confidential bodies; empty where there is none or it is withheld. May be shorter.
    pub confidential: Vec<Vec<u8>>,
    /// The leaf hashes that the copy's own tiles have for them, where those are sound. May be shorter.
    pub hashes: Vec<LeafHashes>,
}

/// A chunk with what checking its entries in parallel gave.
struct CheckedChunk {
    chunk: Chunk,
    checked: Vec<Checked>,
}

impl CheckedChunk {
    fn len(&self) -> u64 {
        self.checked.len() as u64
    }
}

impl Chunk {
    /// Everything about the entries that needs no state but the registered keys; `start` is the first one's leaf.
    fn check(self, election: &ElectionId, keys: &KeyRing, start: u64) -> CheckedChunk {
        let read = |offset: usize| {
            let bytes = &self.entries[offset];
            let entry = Entry::from_bytes(bytes);
            let submission = match &entry {
                Ok(Entry { payload: Payload::Full(signed), .. }) => {
                    let confidential = self.confidential.get(offset).cloned().unwrap_or_default();
                    // The genesis record is of no election yet.
                    let election = if start + offset as u64 == 0 { ElectionId::ZERO } else { *election };
                    Some((Submission { signed: signed.clone(), confidential }, election))
                }
                _ => None,
            };
            let differs = self.hashes.get(offset).is_some_and(|hashes| *hashes != LeafHashes::of(bytes));
            ((entry, differs), submission)
        };
        // All cores have work.
        let size = self.entries.len().div_ceil(rayon::current_num_threads()).clamp(GROUP_MIN, GROUP_MAX);
        let check_group = |first: usize| {
            let group = (first..self.entries.len().min(first + size)).map(read);
            let checked = authenticate_all(group, keys, Confidential::MayBeWithheld, Chance::Public).into_iter();
            checked.map(|((entry, differs), authentic)| Checked { entry, authentic, differs })
        };
        let groups = (0..self.entries.len()).into_par_iter().step_by(size);
        let checked = groups.flat_map_iter(check_group).collect();
        CheckedChunk { chunk: self, checked }
    }
}

/// What checking an entry by itself gave.
struct Checked {
    entry: Result<Entry, EntryError>,
    authentic: Option<Result<Authentic, Rejection>>,
    /// The entry does not hash to what the copy's tiles have at its place.
    differs: bool,
}

impl Auditor {
    /// An audit of the election that `trust` was pinned to.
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
            astray: false,
        }
    }

    /// Goes on where an earlier run of one's own stopped: with its state, and what it had found by then. Neither is checked
    /// again, and neither may come from anybody else. Checkpoints of smaller sizes must not be added any more.
    #[must_use]
    pub fn resumed(trust: Trust, state: State, mut progress: Progress) -> Self {
        progress.resumed_from = state.size().get();
        Self { state, progress, ..Self::new(trust) }
    }

    /// The time that the checkpoints so far confirm. Save it with the state, and give it to a resumed audit with
    /// [`with_confirmed_time`](Self::with_confirmed_time).
    #[must_use]
    pub const fn confirmed_time(&self) -> ConfirmedTime {
        self.confirmed_time
    }

    /// Sets the time that an earlier run had confirmed, so that a backdated entry at the start of this run is found.
    #[must_use]
    pub const fn with_confirmed_time(mut self, time: ConfirmedTime) -> Self {
        self.confirmed_time = time;
        self
    }

    /// Keeps the ids of records in a file: [`State::keep_ids_aside`].
    pub fn keep_ids_aside(&mut self, file: Box<dyn DiskFile>) {
        self.state.keep_ids_aside(file);
    }

    /// What a later run has to remember beside [`state`](Self::state).
    #[must_use]
    pub const fn progress(&self) -> &Progress {
        &self.progress
    }

    /// Keeps the state at this size beside the audit: what the ledger said before something happened.
    pub fn keep_state_at(&mut self, size: TreeSize) {
        self.keep_at = Some(size.get());
        self.keep();
    }

    /// The state at the size that was asked for, once the audit has come there.
    pub fn take_kept(&mut self) -> Option<State> {
        self.kept.take().map(|state| *state)
    }

    fn keep(&mut self) {
        if self.keep_at == Some(self.state.size().get()) {
            self.kept = Some(Box::new(self.state.clone()));
        }
    }

    /// The state so far: what the ledger says by the rules, as far as entries were added.
    #[must_use]
    pub const fn state(&self) -> &State {
        &self.state
    }

    /// What was found so far, in the order of discovery.
    #[must_use]
    pub fn findings(&self) -> &[Finding] {
        &self.progress.findings
    }

    /// What the audit starts from.
    #[must_use]
    pub const fn trust(&self) -> &Trust {
        &self.trust
    }

    /// Verifies checkpoints from now on by what the organisations have decided since, in the same election.
    pub fn renew_trust(&mut self, trust: Trust) {
        self.trust = trust;
    }

    /// Results by the rules, as far as entries were added.
    #[must_use]
    pub fn tally(&self) -> Tally {
        tally(&self.state)
    }

    /// Adds a checkpoint as handed over. Has to be called before the entries it covers are added; a later one is
    /// compared only if it ends exactly at the entries added so far.
    ///
    /// A checkpoint that does not verify becomes a finding and is not used.
    pub fn checkpoint(&mut self, note: &[u8]) -> Option<VerifiedCheckpoint> {
        self.verified(self.trust.verify_checkpoint(note))
    }

    /// As [`checkpoint`](Self::checkpoint), for one out of a whole archive: `before` is the size of the one before it. The
    /// first one that covers a policy epoch has to satisfy the policies on both sides of it.
    pub fn archived(&mut self, before: TreeSize, note: &[u8]) -> Option<VerifiedCheckpoint> {
        self.verified(self.trust.verify_due(before, note))
    }

    /// The next checkpoints of an archive, ascending by size, verified on all cores. The first one that covers a policy epoch
    /// has to satisfy the policies on both sides of it, as [`archived`](Self::archived) says; checkpoints that were added before
    /// count as published too. Those that do not verify are findings that name the size.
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
        for ((size, note), verified) in notes.iter().zip(verified) {
            let fault = match verified {
                Ok(verified) if verified.checkpoint().size != *size => {
                    let found = verified.checkpoint().size;
                    let text = format!("the archive has a checkpoint of size {found} where it says size {size}");
                    Some((Check::CheckpointInvalid, text))
                }
                Ok(verified) => {
                    self.add_published(&verified);
                    None
                }
                Err(_) if is_cut_off(note) => {
                    Some((Check::CheckpointMissing, format!("the archived checkpoint of size {size} is cut off")))
                }
                Err(error) => {
                    let text = format!("the archived checkpoint of size {size} does not verify: {error}");
                    Some((Check::CheckpointInvalid, text))
                }
            };
            let leaf = size.get().checked_sub(1);
            let pending = self.pending.entry(size.get()).or_default();
            pending.extend(fault.map(|(check, text)| Finding::new(check, leaf, text)));
        }
    }

    /// Says that a published checkpoint of this size is not where it has to be.
    pub fn missing(&mut self, size: TreeSize, text: String) {
        let finding = Finding::new(Check::CheckpointMissing, size.get().checked_sub(1), text);
        self.pending.entry(size.get()).or_default().push(finding);
    }

    /// Reports what the archive of checkpoints lacks up to a size.
    fn report_missing_up_to(&mut self, size: u64) {
        while let Some(first) = self.pending.first_entry().filter(|first| *first.key() <= size) {
            self.progress.archived += 1;
            first.remove().into_iter().for_each(|finding| self.progress.add(finding));
        }
    }

    fn verified(&mut self, verified: Result<VerifiedCheckpoint, CheckpointVerifyError>) -> Option<VerifiedCheckpoint> {
        match verified {
            Ok(verified) => {
                self.add_published(&verified);
                Some(verified)
            }
            Err(error) => {
                self.find(Check::CheckpointInvalid, None, format!("a checkpoint does not verify: {error}"));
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

    /// Says what was found where this crate does not look: in tiles, or in an archive.
    pub fn report(&mut self, finding: Finding) {
        self.progress.add(finding);
    }

    /// Adds the next entries in leaf order, each with its confidential body (empty where there is none or it is
    /// withheld). Signatures are verified on all cores.
    pub fn add(&mut self, entries: &[Vec<u8>], confidential: &[Vec<u8>]) {
        self.add_with_hashes(entries, confidential, &[]);
    }

    /// As [`add`](Self::add), with the leaf hashes that the copy's own tiles have for these entries (none: not compared).
    ///
    /// They locate a change that the rules cannot see, for example a time moved by a millisecond: tiles that hash to the
    /// published root while the entry does not hash to its tile say that the entry is the false one.
    pub fn add_with_hashes(&mut self, entries: &[Vec<u8>], confidential: &[Vec<u8>], hashes: &[LeafHashes]) {
        let chunk = Chunk { entries: entries.to_vec(), confidential: confidential.to_vec(), hashes: hashes.to_vec() };
        let mut chunks = Some(chunk).into_iter();
        let Ok(()) = self.add_chunks(|| Ok::<_, Infallible>(chunks.next()), |_| ());
    }

    /// Adds chunk after chunk until `next` has no more. While one is judged, which goes entry by entry, the next one is
    /// read and its signatures are verified on the other cores. `heard` is told the number of entries after each.
    ///
    /// # Errors
    /// What `next` gave; everything before it is added.
    pub fn add_chunks<E: Send>(
        &mut self,
        mut next: impl FnMut() -> Result<Option<Chunk>, E> + Send,
        mut heard: impl FnMut(u64) + Send,
    ) -> Result<(), E> {
        let rules = self.trust.election().rules_version;
        let (mut ring, mut start) = (KeyRing::of_rules(rules), self.state.size().get());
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
                    self.add_checked_chunk(current);
                    heard(self.state.size().get());
                },
            );
            ahead = read?;
        }
        Ok(())
    }

    fn add_checked_chunk(&mut self, chunk: CheckedChunk) {
        let CheckedChunk { chunk: Chunk { entries, confidential, .. }, checked } = chunk;
        for (offset, (bytes, checked)) in entries.iter().zip(checked).enumerate() {
            let body = confidential.get(offset).map_or(&[][..], Vec::as_slice);
            self.add_checked(bytes, checked, body);
            self.check_step_back(bytes);
            self.keep();
            self.confirm();
        }
    }

    fn add_checked(&mut self, bytes: &[u8], checked: Checked, body: &[u8]) {
        let leaf = self.state.size().get();
        if checked.differs {
            self.astray = true;
            let place = checked.entry.as_ref().ok().and_then(place);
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
            self.find_at(Check::TimeReversed, leaf, place(&entry), text);
        }
        let signed = match &entry.payload {
            Payload::Full(signed) => signed,
            Payload::Stub(stub) => return self.add_stub(leaf, &entry, bytes, stub),
        };
        let authentic = match checked.authentic {
            Some(Ok(authentic)) if !authentic.wants_key() => Ok(authentic),
            Some(Err(rejection)) if !rejection.wants_key() => Err(rejection),
            // A key registered since the chunk was checked; ask again with the state as it is at this leaf.
            _ => {
                let submission = Submission { signed: signed.clone(), confidential: body.to_vec() };
                authenticate_submission(submission, &self.state.election_id(), &self.state, Confidential::MayBeWithheld)
            }
        };
        let without_body = |state: &State| {
            let alone = Submission { signed: signed.clone(), confidential: Vec::new() };
            authenticate_submission(alone, &state.election_id(), state, Confidential::MayBeWithheld)
        };
        match authentic {
            Ok(mut authentic) => {
                if matches!(authentic.content(), Content::Identification(..)) {
                    self.count_body(leaf, body);
                    if !body.is_empty() && self.state.admitted_unseen > 0 && unseen::refers_to_admission(&entry.verdict)
                    {
                        authentic = without_body(&self.state).unwrap_or(authentic);
                    }
                }
                self.rejudge(leaf, &entry, bytes, authentic);
            }
            Err(rejection) => {
                let text = format!("the record in entry {leaf} is not authentic: {rejection}");
                self.find_at(Check::RecordUnauthentic, leaf, place(&entry), text);
                // A file with a false body says nothing against the record, which is judged as if the body were withheld.
                match without_body(&self.state) {
                    Ok(authentic) if rejection == Rejection::ConfidentialDigest => {
                        self.rejudge(leaf, &entry, bytes, authentic);
                    }
                    _ => self.state.replay_unread(Some(&entry), bytes),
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

    /// Bodies become public together at the Voting seal, and may be erased after the Archive seal. A copy that leaves
    /// out some of them in between could be hiding a false admission, and switches off the check of the admitted root.
    fn check_bodies_complete(&mut self) {
        let BodyCount { present, missing, first_missing } = self.bodies;
        let are_due = self.state.seal(Stage::Voting).is_some() && self.state.seal(Stage::Archive).is_none();
        if are_due && present > 0 && missing > 0 {
            let text =
                format!("the copy has the confidential bodies of {present} identifications, and lacks {missing}");
            self.find(Check::BodyMissing, first_missing, text);
        }
    }

    /// If the entry just added sets the time back, compares it with the cosignatures before and after it.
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

    fn rejudge(&mut self, leaf: u64, entry: &Entry, bytes: &[u8], authentic: Authentic) {
        if self.state.leaf_of(authentic.id()).is_some() {
            let text = format!("entry {leaf} repeats a record that is in the ledger already");
            self.find_at(Check::Duplicate, leaf, place(entry), text);
            return self.state.replay_unread(Some(entry), bytes);
        }
        let scope = authentic.record().scope;
        let mut refutation = None;
        if matches!(authentic.content(), Content::Identification(_, Secret::Withheld)) {
            self.progress.withheld += 1;
            refutation = unseen::refute_identification(&self.state, entry, &authentic);
        }
        let Some(NewLeaf { entry: due, verdict, .. }) = self.state.replay(entry, bytes, authentic) else { return };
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

    /// Compares roots where a checkpoint ends exactly here.
    fn confirm(&mut self) {
        self.report_missing_up_to(self.state.size().get());
        let Some(published) = self.checkpoints.get(&self.state.size().get()).copied() else { return };
        let head = self.state.head();
        if published == head {
            // The last one of an earlier run is not counted twice.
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
        if self.astray && check.class() == Class::Consistency {
            return;
        }
        let finding = Finding::new(check, Some(leaf), text);
        self.progress.add(match place {
            Some(place) => finding.at(place),
            None => finding,
        });
    }

    /// The policies that checkpoints were verified by are those that the entries put in force.
    fn compare_policies(&mut self) {
        let covered = self.progress.confirmed;
        let of = |nodes: &crate::nodes::Nodes| {
            nodes.epochs().iter().filter(|epoch| epoch.leaf < covered).cloned().collect::<Vec<_>>()
        };
        let (known, ledger) = (of(self.trust.registry()), of(self.state.nodes()));
        if known != ledger {
            let differing = known.iter().zip(&ledger).take_while(|(known, ledger)| known == ledger).count();
            let leaf = [&ledger, &known].iter().find_map(|epochs| epochs.get(differing)).map(|epoch| epoch.leaf);
            let text =
                "the trust policies by which the checkpoints were verified are not those that the ledger puts in force";
            self.find(Check::PolicyDiffers, leaf, text.to_owned());
        }
    }

    /// Ends the audit: what was published has to be there.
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
        (Report::of(self.progress, &self.state), self.state)
    }
}

/// Whether a checkpoint's file has lost its end, which says nothing against those who signed: a whole one has four lines of text, an empty
/// one and a signature at the least. Where signatures alone are lost, nothing tells it from a checkpoint that was never signed with them.
fn is_cut_off(note: &[u8]) -> bool {
    !note.ends_with(b"\n") || note.iter().filter(|byte| **byte == b'\n').count() < 6
}

/// Where an entry says that it belongs; nothing about a stub.
fn place(entry: &Entry) -> Option<Scope> {
    record_of(entry).map(|record| record.scope)
}
