//! One round of polling all sources.

use super::compare::{CheckpointComparison, compare};
use super::follow::MonitorAudit;
use super::{Alarm, AlarmKind, Event, Monitor, MonitorError};
use crate::source::{LedgerFiles, Source, SourceError};
use crate::verify::{Refutation, VerifyError};
use serde::Serialize;
use tamga_ledger::evidence::Claim;
use tamga_ledger::note::{UnverifiedCheckpoint, VerifiedCheckpoint};
use tamga_ledger::trust::signers_of;
use tamga_platform::disk::Open;

/// Maximum number of checkpoints kept for direct comparison. Checkpoints older than these are checked with consistency
/// proofs.
const KNOWN_MAX: usize = 4_096;
/// Maximum number of contradictions reported per process, since a malicious signer can produce any number of them.
const ACCUSED_MAX: usize = 64;

/// The result of one polling round.
#[derive(Debug, Clone, Serialize)]
pub struct Round {
    /// The events raised in this round.
    pub events: Vec<Event>,
    /// The status of each source, in the order given.
    pub sources: Vec<SourceView>,
    /// Size of the largest checkpoint verified so far.
    pub size: u64,
    /// The number of entries audited.
    pub followed: u64,
    /// Organisations that cosigned the largest checkpoint.
    pub organisations: Vec<String>,
    /// The number of organisations in the trust policy.
    pub organisations_of: usize,
    /// The time of the latest cosignature on the largest verified checkpoint, in seconds since the Unix epoch.
    pub cosigned_s: Option<u64>,
    /// Whether the largest checkpoint satisfies the operator's own policy, if there is one.
    pub own_policy_satisfied: Option<bool>,
    /// The time of the round, in milliseconds (UTC).
    pub at_ms: u64,
}

/// One source's status in one of the monitor's polling rounds.
#[derive(Debug, Clone, Serialize)]
pub struct SourceView {
    /// The source's name.
    pub name: String,
    /// The size of the source's checkpoint, or `None` if there is no valid checkpoint.
    pub size: Option<u64>,
    /// A description of the problem with this source, if any.
    pub problem: Option<String>,
}

impl Round {
    /// Returns whether any source served false data.
    #[must_use]
    pub fn has_lie(&self) -> bool {
        self.events.iter().filter_map(Event::alarm).any(|alarm| alarm.kind.is_lie())
    }
}

impl Monitor {
    /// Runs one polling round: fetches each source's checkpoint and verifies it. Sources are checked in the order
    /// given, so the caller should shuffle them. `now_ms` is the current time.
    ///
    /// # Errors
    /// Returns [`MonitorError::Disk`] if the state cannot be saved. The monitor must then stop.
    pub fn round(&mut self, sources: &[Box<dyn Source>], now_ms: u64) -> Result<Round, MonitorError> {
        self.timers.begin_round(now_ms);
        let mut events = Vec::new();
        let mut views = Vec::with_capacity(sources.len());
        let notes = checkpoints(sources);
        let silent = sources.iter().zip(&notes).filter(|(_, note)| note.is_err());
        self.unreadable = silent.map(|(source, _)| source.name().to_owned()).collect();
        for (source, note) in sources.iter().zip(notes) {
            let last_poll = self.check_source(&**source, note, sources, now_ms, &mut events);
            let (size, problem) = match last_poll {
                Ok(checkpoint) => (Some(checkpoint.checkpoint().size.get()), None),
                Err(problem) => (None, Some(problem)),
            };
            views.push(SourceView { name: source.name().to_owned(), size, problem });
        }
        // Save before relying on these checkpoints, so that a restarted monitor still compares against them.
        self.save(&events)?;
        self.check_lag(&views, now_ms, &mut events);
        // If no source answered, we cannot tell what has been published in the meantime.
        let is_heard = views.iter().any(|view| view.size.is_some());
        if let Some(newest) = self.saved.newest().cloned().filter(|_| is_heard) {
            self.check_newest(&newest, now_ms, &mut events);
            if let Some(source) = self.source_of_newest(sources, &views) {
                self.follow(&newest, source, now_ms, &mut events);
                self.check_promises(&newest, source, now_ms, &mut events);
            }
        }
        for source in sources {
            if !self.unreadable.contains(source.name()) {
                self.set(AlarmKind::Unreachable, source.name(), None, now_ms, &mut events);
            }
        }
        self.end_alarms_of_former_sources(sources, now_ms, &mut events);
        self.save(&events)?;
        Ok(self.build_round(events, views, now_ms))
    }

    /// Ends the alarms about servers that are no longer watched, such as removed nodes. Nothing else could end them.
    fn end_alarms_of_former_sources(&mut self, sources: &[Box<dyn Source>], now_ms: u64, events: &mut Vec<Event>) {
        let is_former = |about: &&String| about.contains("://") && sources.iter().all(|source| source.name() != *about);
        for kind in [AlarmKind::Unreachable, AlarmKind::Behind] {
            let raised = self.timers.raised_ms.get(&kind).into_iter().flat_map(|raised| raised.keys());
            for about in raised.filter(is_former).cloned().collect::<Vec<_>>() {
                self.timers.measure(kind, &about, false, now_ms);
                self.set(kind, &about, None, now_ms, events);
            }
        }
    }

    fn build_round(&self, events: Vec<Event>, sources: Vec<SourceView>, at_ms: u64) -> Round {
        let newest = self.saved.newest();
        Round {
            events,
            sources,
            size: self.size(),
            followed: self.followed(),
            organisations: newest
                .map(|newest| newest.organisations().iter().map(ToString::to_string).collect())
                .unwrap_or_default(),
            organisations_of: self.trust.policy().organisations().len(),
            cosigned_s: newest.and_then(latest_s),
            own_policy_satisfied: newest.and_then(|newest| self.satisfies_own_policy(newest)),
            at_ms,
        }
    }

    /// Picks a source that serves the newest checkpoint. Prefers the source that served it first, but avoids a source
    /// whose entries could not be audited on the previous attempt.
    fn source_of_newest<'a>(&self, sources: &'a [Box<dyn Source>], views: &[SourceView]) -> Option<&'a dyn Source> {
        let size = Some(self.size());
        let mut fitting: Vec<&Box<dyn Source>> =
            sources.iter().zip(views).filter(|(_, view)| view.size == size).map(|(source, _)| source).collect();
        fitting.sort_by_key(|source| {
            (self.failed.as_deref() == Some(source.name()), source.name() != self.saved.newest_from)
        });
        fitting.first().map(|source| &***source)
    }

    /// Verifies one source's checkpoint and compares it with the checkpoints seen before.
    fn check_source(
        &mut self,
        source: &dyn Source,
        note: Result<Vec<u8>, SourceError>,
        sources: &[Box<dyn Source>],
        now_ms: u64,
        events: &mut Vec<Event>,
    ) -> Result<VerifiedCheckpoint, String> {
        let name = source.name();
        let note = note.map_err(|error| {
            let text = error.to_string();
            self.report(name, &error.into(), text.clone(), now_ms, events);
            text
        })?;
        let mut verified = self.trust.verify_checkpoint(&note);
        // If an organisation seems to be missing, it may have changed its key, even though the old policy is satisfied.
        let all = self.trust.policy().organisations().len();
        let is_whole = verified.as_ref().is_ok_and(|verified| verified.organisations().len() >= all);
        if !is_whole && self.learn(source, now_ms, events) {
            verified = self.trust.verify_checkpoint(&note);
        }
        // This source's history may be stale, for example in a cache, so also try decisions proven by other sources.
        for other in sources.iter().filter(|other| other.name() != name) {
            let is_silent = self.unreadable.contains(other.name());
            if verified.is_err() && !is_silent && self.learn(&**other, now_ms, events) {
                verified = self.trust.verify_checkpoint(&note);
            }
        }
        let verified = match verified {
            Ok(verified) => verified,
            Err(error) => {
                self.accuse_unpublished(&note, source, sources, now_ms, events);
                let text = format!("{name} shows a checkpoint that does not verify: {error}");
                self.report(name, &error.into(), text.clone(), now_ms, events);
                return Err(text);
            }
        };
        source.recognise(self.trust.registry());
        self.set(AlarmKind::Invalid, name, None, now_ms, events);
        self.check_regression(&verified, name, now_ms, events);
        let newest = self.saved.newest().cloned();
        let known = newest.as_ref().is_some_and(|newest| newest.checkpoint() == verified.checkpoint());
        if let Some(newest) = newest.as_ref().filter(|_| !known) {
            self.compare_with(newest, &to_unverified(&verified), source, sources, now_ms, events)?;
        }
        self.remember(&verified);
        let is_larger = newest.as_ref().is_none_or(|newest| verified.checkpoint().size > newest.checkpoint().size);
        let says_more =
            known && newest.is_some_and(|newest| newest.cosignatures().len() < verified.cosignatures().len());
        if is_larger {
            let organisations = verified.organisations().iter().map(ToString::to_string).collect();
            let size = verified.checkpoint().size.get();
            events.push(Event::Checkpoint { size, organisations, source: name.to_owned(), at_ms: now_ms });
            self.timers.newest_seen_ms = now_ms;
        }
        if is_larger || says_more {
            self.saved.set_newest(verified.clone(), name);
        }
        self.saved.last.insert(name.to_owned(), verified.clone());
        Ok(verified)
    }

    fn check_regression(&self, verified: &VerifiedCheckpoint, name: &str, now_ms: u64, events: &mut Vec<Event>) {
        let size = verified.checkpoint().size;
        if let Some(before) = self.saved.last.get(name).map(|last| last.checkpoint().size)
            && size < before
        {
            let text = format!(
                "{name} shows a checkpoint of {size} entries, but has shown {before} before: it replays an old one, has lost \
                 what it had, or several servers answer under this address and one lags"
            );
            events.push(Event::Alarm(Alarm::new(AlarmKind::Regress, name, &now_ms.to_be_bytes(), text, now_ms)));
        }
    }

    /// Checks a source's checkpoint against a known checkpoint of the same size. If no such checkpoint is known, checks
    /// it against `newest`. If the check fails, the source's checkpoint must not be adopted.
    fn compare_with(
        &mut self,
        newest: &VerifiedCheckpoint,
        theirs: &UnverifiedCheckpoint,
        source: &dyn Source,
        sources: &[Box<dyn Source>],
        now_ms: u64,
        events: &mut Vec<Event>,
    ) -> Result<(), String> {
        let size = theirs.claimed().size;
        let ours = self.known.get(&size.get()).cloned().unwrap_or_else(|| to_unverified(newest));
        // The consistency proof needs the tiles of the larger tree.
        let has_tiles = if size < ours.claimed().size {
            let by_name = sources.iter().find(|one| one.name() == self.saved.newest_from);
            let any_other = || sources.iter().find(|one| one.name() != source.name());
            by_name.or_else(any_other).map_or(source, |from| &**from)
        } else {
            source
        };
        match compare(&ours, theirs, has_tiles) {
            Ok(CheckpointComparison::Extends) => {
                self.set(AlarmKind::FalseFiles, has_tiles.name(), None, now_ms, events);
                Ok(())
            }
            Ok(CheckpointComparison::Contradicts(claim)) => {
                Err(self.contradiction(claim, source.name(), now_ms, events))
            }
            Err(error) => {
                let name = has_tiles.name();
                let text = match Refutation::from_error(&error) {
                    Some(_) => format!("the tiles of {name} do not lead to its own checkpoint: {error}"),
                    None => format!("its checkpoint cannot be compared yet: {error}"),
                };
                // If the larger checkpoint is ours, the source that was asked may simply not have reached it.
                if size > ours.claimed().size || !error.is_out_of_reach() {
                    self.report(name, &error, text.clone(), now_ms, events);
                }
                Err(text)
            }
        }
    }

    /// Compares a checkpoint that lacks a quorum with the newest verified one. Even without a quorum, a conflicting
    /// checkpoint is evidence of misbehaviour if any of the election's keys signed it.
    fn accuse_unpublished(
        &mut self,
        note: &[u8],
        source: &dyn Source,
        sources: &[Box<dyn Source>],
        now_ms: u64,
        events: &mut Vec<Event>,
    ) {
        let Ok(theirs) = UnverifiedCheckpoint::from_bytes(note) else { return };
        let ours =
            theirs.claimed().origin == *self.trust.origin() && !signers_of(&self.trust, theirs.note()).is_empty();
        if let Some(newest) = self.saved.newest().cloned().filter(|_| ours) {
            // Ignore the result, because this checkpoint is never adopted.
            let _ = self.compare_with(&newest, &theirs, source, sources, now_ms, events);
        }
    }

    /// Writes the evidence for a contradiction and raises an alarm, once per pair of checkpoints.
    fn contradiction(&mut self, claim: Claim, name: &str, now_ms: u64, events: &mut Vec<Event>) -> String {
        let text = format!("{name} shows a checkpoint that contradicts one that was published");
        let Claim::Notes { first, second, .. } = &claim else { return text };
        let texts = [first, second].map(|note| note.split("\n\n").next().unwrap_or_default().to_owned());
        let mut alarm = Alarm::new(AlarmKind::SplitView, name, texts.concat().as_bytes(), String::new(), now_ms);
        if self.accused.len() < ACCUSED_MAX && self.accused.insert(texts.concat()) {
            let earlier = self.timers.find_evidence(&alarm.id).cloned();
            (alarm.text, alarm.evidence) = match earlier.filter(|(_, file)| self.disk.open(file, Open::Read).is_ok()) {
                Some((message, file)) => (message, Some(file)),
                None => self.attach_evidence(&text, claim, now_ms),
            };
            if let Some(file) = &alarm.evidence {
                self.timers.note_evidence(&alarm.id, &alarm.text, file);
            }
            events.push(Event::Alarm(alarm));
        }
        text
    }

    fn remember(&mut self, verified: &VerifiedCheckpoint) {
        self.known.insert(verified.checkpoint().size.get(), to_unverified(verified));
        while self.known.len() > KNOWN_MAX {
            self.known.pop_first();
        }
    }

    /// Audits the entries that the newest checkpoint covers.
    fn follow(&mut self, newest: &VerifiedCheckpoint, source: &dyn Source, now_ms: u64, events: &mut Vec<Event>) {
        let Some(mut follower) = self.follower.take() else { return };
        let name = source.name();
        let followed = match follower.follow(newest, source) {
            Ok(followed) => followed,
            Err(error) => {
                self.follower = Some(follower);
                self.failed = Some(name.to_owned());
                let text = error.to_string();
                return self.report(name, &error.into(), text, now_ms, events);
            }
        };
        if follower.has_diverged() {
            // The tiles match the checkpoint but the entries do not. Start over, with another source if possible.
            self.follower = Some(MonitorAudit::new(self.trust.clone()));
            if !follower.has_single_source() {
                // The entries came from several sources, so we cannot tell which lied until one supplies them all.
                return;
            }
            self.failed = Some(name.to_owned());
            let text = format!("the entries of {name} are not those of the checkpoint it shows");
            return self.report(name, &VerifyError::OtherEntries(newest.checkpoint().size), text, now_ms, events);
        }
        self.follower = Some(follower);
        self.failed = None;
        self.set(AlarmKind::FalseFiles, name, None, now_ms, events);
        for finding in followed.findings {
            let about = finding.leaf.map_or_else(|| "the ledger".to_owned(), |leaf| format!("entry {leaf}"));
            let kind = if finding.check.refutes() { AlarmKind::Finding } else { AlarmKind::Unreachable };
            events.push(Event::Alarm(Alarm::new(kind, &about, finding.text.as_bytes(), finding.text.clone(), now_ms)));
        }
        for decision in followed.contradictions {
            let about = format!("entry {}", decision.leaf);
            let signers = decision.organisations.join(", ");
            let text =
                format!("{signers} have stated \"{}\", but a quorum's earlier answer is final", decision.statement);
            events.push(Event::Alarm(Alarm::new(AlarmKind::Contradiction, &about, &[], text, now_ms)));
        }
        for link in followed.links {
            if link.replaces {
                let text = format!("a correction has replaced this ledger: watch ledger {} too", link.successor);
                events.push(Event::Alarm(Alarm::new(AlarmKind::Replaced, "the ledger", &[], text, now_ms)));
            }
            events.push(Event::Link { link, at_ms: now_ms });
        }
        self.check_timestamps(newest, followed.last_ms, now_ms, events);
    }
}

fn to_unverified(verified: &VerifiedCheckpoint) -> UnverifiedCheckpoint {
    verified.clone().into_unverified()
}

/// Fetches all sources' checkpoints concurrently, so that a hung source does not delay the other requests.
fn checkpoints(sources: &[Box<dyn Source>]) -> Vec<Result<Vec<u8>, SourceError>> {
    std::thread::scope(|scope| {
        let asked: Vec<_> =
            sources.iter().map(|source| scope.spawn(|| LedgerFiles::new(&**source).checkpoint())).collect();
        let lost =
            |name: &str| SourceError::Unreadable { place: name.to_owned(), what: "the reader failed".to_owned() };
        let answers = asked.into_iter().zip(sources);
        answers.map(|(asked, source)| asked.join().unwrap_or_else(|_| Err(lost(source.name())))).collect()
    })
}

fn latest_s(checkpoint: &VerifiedCheckpoint) -> Option<u64> {
    checkpoint.cosignatures().iter().map(|one| one.time_s).max()
}
