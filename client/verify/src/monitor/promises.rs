//! Checks the promises given to the monitor. Each is looked up in the published ledger, and a missing record is proven
//! to be absent.

use super::{Alarm, AlarmKind, Event, Monitor};
use crate::source::{LedgerFiles, Source};
use crate::verify::{VerifiedSource, VerifyError, find_record, over_entries, prove};
use std::path::{Path, PathBuf};
use std::sync::OnceLock;
use tamga_ledger::entry::Entry;
use tamga_ledger::evidence::{Claim, Entries, INLINE_BYTES_MAX};
use tamga_ledger::ids::{ElectionId, RecordId};
use tamga_ledger::note::VerifiedCheckpoint;
use tamga_ledger::promise::{PROMISE_BYTES_MAX, Promise, PromiseError};
use tamga_ledger::trust::Trust;
use tamga_platform::stored::{StoredError, StoredFile};

/// The maximum number of files that are checked in the folder of promises.
const FILES_MAX: usize = 100_000;

/// Whether a promise has been kept.
#[derive(Debug)]
pub enum PromiseStatus {
    /// There is no proof yet that the promise was either kept or broken.
    Pending,
    /// The promise was kept: the ledger contains the record.
    Kept,
    /// The promise was broken. Holds the evidence.
    Broken(Claim),
}

/// Checks a promise against an opened ledger. `bytes` is the signed promise, and `promise` its verified content.
///
/// If the promise names a leaf, it is compared with that leaf as soon as the leaf is published. Otherwise, a missing
/// record breaks the promise only once a quorum has cosigned after the deadline. That quorum must include the
/// organisation that made the promise. All entries are then read to prove that the record is absent.
///
/// # Errors
/// A message if the ledger cannot be read or verified.
pub fn check_promise(ledger: &VerifiedSource<'_>, promise: &Promise, bytes: &[u8]) -> Result<PromiseStatus, String> {
    status_of(ledger, promise, bytes).map_err(|error| error.to_string())
}

fn status_of(ledger: &VerifiedSource<'_>, promise: &Promise, bytes: &[u8]) -> Result<PromiseStatus, VerifyError> {
    let size = ledger.size();
    if let Some(judged) = &promise.judged
        && judged.leaf.within(size).is_ok()
    {
        let (receipt, verified) = prove(ledger, judged.leaf)?;
        let entry = verified.entry();
        let same = entry.record_id() == promise.record && entry.verdict == judged.verdict;
        if same && entry.time_ms == judged.time_ms {
            return Ok(PromiseStatus::Kept);
        }
        return Ok(PromiseStatus::Broken(Claim::PromisedLeaf { promise: bytes.to_vec(), receipt: receipt.to_bytes() }));
    }
    // If the source gives a leaf, a proof confirms it. A source that gives none proves nothing.
    if let Ok(Some(leaf)) = ledger.files.source().find(&promise.record)
        && leaf.within(size).is_ok()
        && let Ok((_, verified)) = prove(ledger, leaf)
        && verified.record_id() == promise.record
    {
        return Ok(PromiseStatus::Kept);
    }
    if !is_due(ledger, promise) {
        return Ok(PromiseStatus::Pending);
    }
    if find_record(ledger, &promise.record, |_, _| {})
        .is_ok_and(|leaf| prove(ledger, leaf).is_ok_and(|(_, verified)| verified.record_id() == promise.record))
    {
        return Ok(PromiseStatus::Kept);
    }
    let Some(entries) = entries_without(ledger, &promise.record)? else { return Ok(PromiseStatus::Kept) };
    let checkpoint = ledger.checkpoint.note().to_string();
    Ok(PromiseStatus::Broken(Claim::Promise { promise: bytes.to_vec(), checkpoint, entries }))
}

/// Whether the promise is overdue, by the same rule that the evidence verifier applies.
fn is_due(ledger: &VerifiedSource<'_>, promise: &Promise) -> bool {
    let trust = &ledger.trust;
    let late =
        ledger.checkpoint.cosignatures().iter().filter(|one| one.time_s.saturating_mul(1_000) > promise.deadline_ms);
    let late = trust.policy_at(ledger.size()).evaluate(late.map(|one| &one.key));
    let organisation = trust.registry().get(promise.node).map(|node| node.organisation.as_str());
    late.satisfied && late.organisations.iter().any(|name| Some(name.as_str()) == organisation)
}

/// Returns the ledger's entries as proof that `record` is not among them, or `None` if the record is in the ledger. The
/// entries are verified against the checkpoint.
///
/// Like the rules, this compares only the first half of the record id. If two of an author's records share that half,
/// the ledger can take only one, so the node is not to blame.
fn entries_without(ledger: &VerifiedSource<'_>, record: &RecordId) -> Result<Option<Entries>, VerifyError> {
    over_entries(
        ledger,
        |_, _| {},
        |entries| {
            let mut here = Vec::new();
            let mut bytes = 0;
            for (_, entry) in entries {
                if Entry::from_bytes(&entry).is_ok_and(|entry| entry.record_id().short() == record.short()) {
                    return None;
                }
                bytes += entry.len();
                if bytes <= INLINE_BYTES_MAX {
                    here.push(entry);
                }
            }
            Some(if bytes > INLINE_BYTES_MAX { Entries::Copy } else { Entries::Here(here) })
        },
    )
}

/// Returns whether a file that failed verification with `error` is a damaged promise of this election. A folder of
/// promises may also hold other files, such as receipts and the promises of other elections.
#[must_use]
pub fn is_damaged_promise(path: &Path, bytes: &[u8], error: &PromiseError, election: &ElectionId) -> bool {
    if matches!(error, PromiseError::Codec(_)) {
        return is_named_as_promise(path);
    }
    // The damage may be in the election's id, so half of that is enough.
    election.0.chunks(ElectionId::LEN / 2).any(|half| bytes.windows(half.len()).any(|window| window == half))
}

fn is_named_as_promise(path: &Path) -> bool {
    path.extension().is_some_and(|extension| extension == "promise")
}

impl Monitor {
    /// Checks every promise in the folder whose outcome is not yet known.
    pub(super) fn check_promises(
        &mut self,
        checkpoint: &VerifiedCheckpoint,
        source: &dyn Source,
        now_ms: u64,
        events: &mut Vec<Event>,
    ) {
        let Some(folder) = self.options.promises.clone() else { return };
        let names = match self.disk.list(&folder) {
            Ok(names) => names,
            Err(error) => {
                let text = format!("the folder of promises cannot be read: {error}");
                return self.set(AlarmKind::Unreachable, &folder.display().to_string(), Some(text), now_ms, events);
            }
        };
        self.set(AlarmKind::Unreachable, &folder.display().to_string(), None, now_ms, events);
        let mut resolved = std::mem::take(&mut self.unusable_promises);
        for name in names.into_iter().take(FILES_MAX) {
            if let Err(error) = self.check_promise_file(&folder.join(name), checkpoint, source, now_ms, events) {
                let about = error.path().display().to_string();
                self.set(AlarmKind::Unreachable, &about, Some(error.to_string()), now_ms, events);
                resolved.remove(&about);
                self.unusable_promises.insert(about);
            }
        }
        for about in resolved {
            self.set(AlarmKind::Unreachable, &about, None, now_ms, events);
        }
    }

    fn check_promise_file(
        &mut self,
        path: &Path,
        checkpoint: &VerifiedCheckpoint,
        source: &dyn Source,
        now_ms: u64,
        events: &mut Vec<Event>,
    ) -> Result<(), StoredError> {
        let bytes = match StoredFile::new(&*self.disk, path).with_limit(PROMISE_BYTES_MAX as u64).read() {
            // Large files and folders are not promises.
            Err(StoredError::Damaged { .. }) if !is_named_as_promise(path) => None,
            Err(_) if !is_named_as_promise(path) && self.disk.list(path).is_ok() => None,
            read => read?,
        };
        let Some(bytes) = bytes else { return Ok(()) };
        let digest = blake3::hash(&bytes).to_hex().to_string();
        if self.saved.settled.contains_key(&digest) {
            return Ok(());
        }
        let about = path.display().to_string();
        let read = |trust: &Trust| Promise::verify(&bytes, |id| trust.registry().promise_keys(id));
        let mut promise = read(&self.trust);
        if promise.is_err() && self.learn(source, now_ms, events) {
            promise = read(&self.trust);
        }
        let promise = match promise {
            Ok(promise) if promise.election == *self.trust.election_id() => promise,
            Err(error) if is_damaged_promise(path, &bytes, &error, self.trust.election_id()) => {
                return Err(StoredError::Damaged { path: path.to_owned() });
            }
            _ => return Ok(()),
        };
        let ledger = VerifiedSource {
            files: LedgerFiles::new(source),
            trust: self.trust.clone(),
            history: self.history.clone(),
            genesis: Vec::new(),
            checkpoint: checkpoint.clone(),
            scratch: None,
            schedule: OnceLock::new(),
            holders: OnceLock::new(),
            index: OnceLock::new(),
        };
        match status_of(&ledger, &promise, &bytes) {
            Ok(PromiseStatus::Pending) => {}
            Ok(PromiseStatus::Kept) => {
                self.saved.settled.insert(digest, "kept".to_owned());
            }
            Ok(PromiseStatus::Broken(claim)) => {
                let organisation = self.trust.registry().get(promise.node).map(|node| node.organisation.clone());
                let (text, evidence) = self.attach_evidence(
                    &format!(
                        "node {} of {} has not kept its promise about record {}",
                        promise.node,
                        organisation.unwrap_or_default(),
                        promise.record
                    ),
                    claim,
                    now_ms,
                );
                let alarm = Alarm::new(AlarmKind::BrokenPromise, &about, digest.as_bytes(), text, now_ms);
                events.push(Event::Alarm(Alarm { evidence, ..alarm }));
                self.saved.settled.insert(digest, "broken".to_owned());
            }
            Err(error) => {
                // Retry with another source or in the next round.
                self.report(source.name(), &error, error.to_string(), now_ms, events);
            }
        }
        Ok(())
    }

    /// Writes an evidence file for `claim`. Returns the alarm text and the file's path. The alarm text is `text`,
    /// followed by the path or by the reason why writing failed.
    pub(super) fn attach_evidence(&mut self, text: &str, claim: Claim, now_ms: u64) -> (String, Option<PathBuf>) {
        match self.write(claim, Vec::new(), now_ms) {
            Ok(path) => (format!("{text}; evidence: {}", path.display()), Some(path)),
            Err(error) => (format!("{text}; no evidence file: {error}"), None),
        }
    }
}
