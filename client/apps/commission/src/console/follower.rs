//! Audits the ledger as it grows. Each round judges only the new entries, and then publishes a copy of the state, so
//! that pages never wait for an audit and never see an entry that the checkpoint does not confirm.
//!
//! The audit is saved in the console's folder, so that the next start only reads the new entries.

use super::Console;
use super::history::is_case_step;
use std::borrow::Cow;
use std::collections::BTreeMap;
use std::convert::Infallible;
use std::sync::{Arc, OnceLock};
use std::time::Duration;
use tamga_ledger::audit::{Auditor, Chunk, Finding};
use tamga_ledger::entry::Entry;
use tamga_ledger::results::Results;
use tamga_ledger::state::{Legal, State};
use tamga_ledger::tree::TILE_WIDTH;
use tamga_ledger::trust::Trust;
use tamga_ledger::verdict::Verdict;
use tamga_paper_audit::AuditStatus;
use tamga_platform::blocking::BlockingExt as _;
use tamga_verify::source::{LedgerFiles, SourceError};
use tamga_verify::verify::{AuditCache, IndexedEntry, VerifiedSource, VerifyError};
use tokio::time::{Instant, sleep};

/// The minimum pause between two polls of the ledger. A slow poll is followed by a longer pause, which leaves CPU time
/// for serving pages.
const PAUSE_MIN: Duration = Duration::from_secs(1);
const PAUSE_MAX: Duration = Duration::from_secs(10);
/// The number of entry bundles whose signatures are verified together.
const BUNDLES_PER_CHUNK: usize = 8;
/// The shortest time between two saves. A country's state takes 15 MB to write.
const SAVE_EVERY_MS: u64 = 60_000;
const CACHE_FOLDER: &str = "audit";

/// The ledger at the last checkpoint that passed the audit.
#[derive(Clone, Default)]
pub(super) struct LedgerView {
    /// The audited state. It is empty until the first audit of the ledger finishes.
    pub(super) state: Arc<State>,
    /// The verdict of every rejected or flagged entry, by leaf.
    pub(super) irregular: Arc<BTreeMap<u64, Verdict>>,
    pub(super) trust: Option<Trust>,
    /// When the state was last found to be up to date, in milliseconds since the Unix epoch.
    pub(super) checked_ms: u64,
    /// The reason why the audited state is behind the ledger, or `None` if it is up to date.
    pub(super) delay: Option<Delay>,
    /// The paper audit's status in `state`. It is slow to compute, so all pages share it.
    pub(super) audit_status: Arc<OnceLock<Option<AuditStatus>>>,
    /// The results of `state`, with their statuses.
    pub(super) results: Arc<OnceLock<Results>>,
}

impl LedgerView {
    pub(super) fn results(&self) -> &Results {
        self.results.get_or_init(|| Results::new(&self.state))
    }

    /// Returns the results under other acts. They are only computed if those differ from the acts in force.
    pub(super) fn results_with(&self, legal: Legal) -> Cow<'_, Results> {
        match legal == self.state.legal() {
            true => Cow::Borrowed(self.results()),
            false => Cow::Owned(Results::with_acts(&self.state, legal)),
        }
    }

    /// Returns the paper audit's status, or `None` if no audit has been planned.
    pub(super) fn paper_audit(&self) -> Option<&AuditStatus> {
        self.audit_status.get_or_init(|| tamga_paper_audit::status(&self.state)).as_ref()
    }
}

/// The reason why the console's audited state lags behind the ledger.
#[derive(Clone)]
pub(super) enum Delay {
    /// The first audit is still running.
    Reading {
        done: u64,
        total: u64,
    },
    Unreadable(Arc<VerifyError>),
    /// The published entries failed the audit.
    Refuted(Finding),
}

#[derive(Default)]
struct LedgerFollower {
    auditor: Option<Auditor>,
    irregular: BTreeMap<u64, Verdict>,
    /// The checkpoint of the previous round, if that round succeeded.
    audited_note: Option<String>,
    cache: Option<AuditCache>,
    /// When the audit was last saved.
    saved_ms: Option<u64>,
}

pub(super) async fn keep_following(console: &Arc<Console>) -> Infallible {
    let mut follower = LedgerFollower::default();
    loop {
        let started = Instant::now();
        let own = Arc::clone(console);
        let round = move || {
            if let Err(delay) = follower.catch_up(&own) {
                set_delay(&own, delay);
            }
            follower
        };
        follower = console.plan.blocking.run(round).await;
        sleep(started.elapsed().clamp(PAUSE_MIN, PAUSE_MAX)).await;
    }
}

fn set_delay(console: &Console, delay: Delay) {
    Arc::make_mut(&mut console.view.lock()).delay = Some(delay);
}

impl LedgerFollower {
    /// Opens the cache, and continues the audit that it holds if the ledger extends it.
    fn resume(&mut self, console: &Console, opened: &VerifiedSource<'_>) {
        let plan = &console.plan;
        let Some(key) = plan.cache_key else { return };
        let cache = AuditCache::new(Arc::clone(&plan.disk), &plan.folder.join(CACHE_FOLDER)).sealed(key).with_index();
        let cache = self.cache.insert(cache);
        let Some(auditor) = cache.resume(opened) else { return };
        let is_needed = |(_, entry): &(u64, Entry)| entry.verdict.number() != 0 || is_case_step(entry);
        let read = |entries: &mut dyn Iterator<Item = IndexedEntry>| -> Vec<(u64, Entry)> {
            let whole = entries.filter_map(IndexedEntry::into_whole);
            whole.filter_map(|(leaf, bytes)| Some((leaf, Entry::from_bytes(&bytes).ok()?))).filter(is_needed).collect()
        };
        let Some(entries) = cache.open_index(&plan.election).and_then(|index| index.scan(read)) else {
            return cache.forget();
        };
        for (leaf, entry) in entries {
            note_entry(console, leaf, entry, &mut self.irregular);
        }
        self.auditor = Some(auditor);
    }

    fn catch_up(&mut self, console: &Console) -> Result<(), Delay> {
        let unreadable = |error: VerifyError| Delay::Unreadable(Arc::new(error));
        if let Some(audited) = self.audited_note.take() {
            let note = LedgerFiles::new(&*console.plan.source).checkpoint();
            // An unchanged checkpoint needs neither further requests nor signature checks.
            if note.map_err(|error| unreadable(error.into()))? == audited.as_bytes() {
                Arc::make_mut(&mut console.view.lock()).checked_ms = console.plan.clock.now_ms();
                self.audited_note = Some(audited);
                return Ok(());
            }
        }
        let opened = VerifiedSource::open(&*console.plan.source, &console.plan.election).map_err(unreadable)?;
        if self.auditor.is_none() {
            self.resume(console, &opened);
        }
        let auditor = self.auditor.get_or_insert_with(|| Auditor::new(opened.trust.clone()));
        // A node that lags behind the one that was read before has nothing to add.
        if opened.size() < auditor.state().size() {
            return Ok(());
        }
        let shown = console.view();
        auditor.renew_trust(opened.trust.clone());
        auditor.checkpoint(opened.checkpoint.note().to_string().as_bytes());
        let total = opened.size().get();
        let mut next = auditor.state().size().get();
        // A round that failed may have noted verdicts that were never audited.
        self.irregular.retain(|leaf, _| *leaf < next);
        if next < total {
            let report_progress = |done| {
                if shown.trust.is_none() {
                    set_delay(console, Delay::Reading { done, total });
                }
            };
            let read = || {
                let first = next;
                let chunk = read_chunk(console, &opened, &mut next, &mut self.irregular)?;
                if let Some((cache, chunk)) = self.cache.as_mut().zip(chunk.as_ref()) {
                    cache.note_entries(first, &chunk.entries);
                }
                Ok::<_, SourceError>(chunk)
            };
            auditor.add_chunks(read, report_progress).map_err(|error| unreadable(error.into()))?;
        }
        if let Some(finding) = auditor.findings().first().cloned() {
            // Start again, because another node or a later answer may be honest.
            *self = Self::default();
            return Err(Delay::Refuted(finding));
        }
        let mut view = LedgerView { checked_ms: console.plan.clock.now_ms(), delay: None, ..(*shown).clone() };
        if auditor.state().size() > shown.state.size() {
            view.state = Arc::new(auditor.state().clone());
            view.audit_status = Arc::default();
            view.results = Arc::default();
            view.irregular = Arc::new(self.irregular.clone());
            view.trust = Some(opened.trust);
            let is_due = self.saved_ms.is_none_or(|saved_ms| view.checked_ms.abs_diff(saved_ms) >= SAVE_EVERY_MS);
            // Without the cache, the next start is only slower.
            if is_due && self.cache.as_mut().is_some_and(|cache| cache.keep(auditor).is_err()) {
                self.cache = None;
            }
            self.saved_ms = if is_due { Some(view.checked_ms) } else { self.saved_ms };
        }
        *console.view.lock() = Arc::new(view);
        self.audited_note = Some(opened.checkpoint.note().to_string());
        Ok(())
    }
}

/// Reads a chunk of entries from leaf `next`, and adds the flagged and rejected ones to `irregular`. Returns `None`
/// once all entries up to the checkpoint have been read.
fn read_chunk(
    console: &Console,
    opened: &VerifiedSource<'_>,
    next: &mut u64,
    irregular: &mut BTreeMap<u64, Verdict>,
) -> Result<Option<Chunk>, SourceError> {
    let mut chunk = Chunk::default();
    for _ in 0..BUNDLES_PER_CHUNK {
        if *next >= opened.size().get() {
            break;
        }
        let bundle = opened.files.entries(*next / TILE_WIDTH, opened.size())?;
        if let Some(error) = bundle.fault {
            return Err(error);
        }
        for bytes in bundle.entries.into_iter().skip((*next % TILE_WIDTH) as usize) {
            if let Ok(entry) = Entry::from_bytes(&bytes) {
                note_entry(console, *next, entry, irregular);
            }
            chunk.entries.push(bytes);
            *next += 1;
        }
    }
    if chunk.entries.is_empty() && *next < opened.size().get() {
        return Err(SourceError::Missing(format!("entry {next}")));
    }
    Ok((!chunk.entries.is_empty()).then_some(chunk))
}

/// Keeps what the pages show of an entry, and the state does not hold.
fn note_entry(console: &Console, leaf: u64, entry: Entry, irregular: &mut BTreeMap<u64, Verdict>) {
    console.signer.cases.lock().note(leaf, &entry);
    if entry.verdict.number() != 0 {
        irregular.insert(leaf, entry.verdict);
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::console::tests::open_console;
    use std::path::Path;
    use tamga_ledger::ids::RecordId;
    use tamga_ledger::kinds::CaseState;
    use tamga_ledger::record::Scope;
    use tamga_test_election::World;
    use tamga_test_election::bodies::case_step;
    use tamga_test_election::planned::Plan4;

    /// Starts a console on the copy in `folder`. Returns it after one round, with the size that it resumed from.
    fn follow(folder: &Path, world: &World) -> (Arc<Console>, Option<u64>) {
        let console = open_console(folder, world).unwrap();
        *console.view.lock() = Arc::default();
        let mut follower = LedgerFollower::default();
        follower.resume(&console, &VerifiedSource::open(&*console.plan.source, &console.plan.election).unwrap());
        let resumed = follower.auditor.as_ref().map(|auditor| auditor.state().size().get());
        assert!(follower.catch_up(&console).is_ok());
        assert_eq!(console.view().state.head(), world.state.head());
        (console, resumed)
    }

    #[test]
    fn second_start_resumes_the_audit_with_its_cases_and_rejections() {
        let mut world = World::defined_4(&Plan4::newest());
        let folder = tempfile::tempdir().unwrap();
        let file_case = |world: &mut World, step| {
            world.by_organisations(&[3], Scope::Station(1), &step);
            world.write_copy(folder.path());
            Entry::from_bytes(&world.leaves.last().unwrap().entry).unwrap().record_id()
        };
        let case = file_case(&mut world, case_step(CaseState::Filed, None));
        // An appeal against an unknown case is rejected.
        file_case(&mut world, case_step(CaseState::Appealed, Some(RecordId([9; 32]))));
        let size = world.state.size().get();
        let shown = |console: &Console| {
            let view = console.view();
            (console.signer.cases.lock().steps_of(&view.state, &case).len(), view.irregular.keys().copied().collect())
        };
        for expected in [None, Some(size)] {
            let (console, resumed) = follow(folder.path(), &world);
            assert_eq!((resumed, shown(&console)), (expected, (1, vec![size - 1])));
        }
        file_case(&mut world, case_step(CaseState::Filed, None));
        assert_eq!(follow(folder.path(), &world).1, Some(size));

        std::fs::write(folder.path().join("audit/entries"), "damaged").unwrap();
        for expected in [None, Some(size + 1)] {
            let (console, resumed) = follow(folder.path(), &world);
            assert_eq!((resumed, shown(&console)), (expected, (1, vec![size - 1])));
        }
    }
}
