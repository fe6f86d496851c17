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
use tamga_ledger::audit::Finding;
use tamga_ledger::entry::Entry;
use tamga_ledger::results::Results;
use tamga_ledger::state::{Legal, State};
use tamga_ledger::trust::Trust;
use tamga_ledger::verdict::Verdict;
use tamga_paper_audit::AuditStatus;
use tamga_platform::blocking::BlockingExt as _;
use tamga_verify::source::Source;
use tamga_verify::verify::{AuditCache, FollowError, Follower, SoundLedger, VerifyError};
use tokio::time::{Instant, sleep};

/// The minimum pause between two polls of the ledger. A slow poll is followed by a longer pause, which leaves CPU time
/// for serving pages.
const PAUSE_MIN: Duration = Duration::from_secs(1);
const PAUSE_MAX: Duration = Duration::from_secs(10);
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

struct ViewUpdater {
    follower: Follower,
    /// When the audit was last saved.
    saved_ms: Option<u64>,
}

pub(super) async fn keep_following(console: &Arc<Console>) -> Infallible {
    let mut updater = ViewUpdater::new(console);
    loop {
        let started = Instant::now();
        let own = Arc::clone(console);
        let round = move || {
            if let Err(error) = updater.catch_up(&own) {
                report_failure(&own, error);
            }
            updater
        };
        updater = console.plan.blocking.run(round).await;
        sleep(started.elapsed().clamp(PAUSE_MIN, PAUSE_MAX)).await;
    }
}

fn set_delay(console: &Console, delay: Delay) {
    Arc::make_mut(&mut console.view.lock()).delay = Some(delay);
}

fn report_failure(console: &Console, error: FollowError) {
    let delay = match error {
        // A node that lags behind the one that was read before has nothing to add.
        error if error.is_lagging() => None,
        FollowError::Verify(error) => Some(Delay::Unreadable(Arc::new(error))),
        FollowError::Unsound(failed) => failed.finding().cloned().map(Delay::Refuted),
    };
    delay.into_iter().for_each(|delay| set_delay(console, delay));
}

impl Console {
    /// Shows `state` and its `entries` without auditing them. The election simulator uses this to read the pages of
    /// ledgers whose records it does not sign. Never call it on a console that [runs](Self::run).
    #[doc(hidden)]
    pub fn show_unaudited(&self, state: State, trust: Trust, entries: impl Iterator<Item = Entry>) {
        let verdicts = (0..).zip(entries.map(|entry| entry.verdict));
        *self.view.lock() = Arc::new(LedgerView {
            state: Arc::new(state),
            irregular: Arc::new(verdicts.filter(|(_, verdict)| verdict.number() != 0).collect()),
            trust: Some(trust),
            checked_ms: self.plan.clock.now_ms(),
            ..LedgerView::default()
        });
    }
}

/// Returns whether the pages show something of an entry that the state does not hold.
fn is_shown(entry: &Entry) -> bool {
    entry.verdict.number() != 0 || is_case_step(entry)
}

impl ViewUpdater {
    fn new(console: &Console) -> Self {
        let plan = &console.plan;
        let open_cache = |key| AuditCache::new(Arc::clone(&plan.disk), &plan.folder.join(CACHE_FOLDER)).sealed(key);
        Self {
            follower: Follower::with_entries(plan.election, is_shown, plan.cache_key.map(open_cache)),
            saved_ms: None,
        }
    }

    /// Audits the new entries, and shows them.
    fn catch_up(&mut self, console: &Console) -> Result<SoundLedger, FollowError> {
        let shown = console.view();
        let ledger = self.follower.catch_up([&*console.plan.source as &dyn Source], |done, total| {
            if shown.trust.is_none() {
                set_delay(console, Delay::Reading { done, total });
            }
        })?;
        let mut view = LedgerView { checked_ms: console.plan.clock.now_ms(), delay: None, ..(*shown).clone() };
        for (leaf, entry) in self.follower.take_entries() {
            console.signer.cases.lock().note(leaf, &entry);
            if entry.verdict.number() != 0 {
                Arc::make_mut(&mut view.irregular).insert(leaf, entry.verdict);
            }
        }
        if ledger.state().size() > shown.state.size() {
            view.state = ledger.shared_state();
            view.audit_status = Arc::default();
            view.results = Arc::default();
            view.trust = Some(ledger.trust().clone());
            if self.saved_ms.is_none_or(|saved_ms| view.checked_ms.abs_diff(saved_ms) >= SAVE_EVERY_MS) {
                self.follower.save();
                self.saved_ms = Some(view.checked_ms);
            }
        }
        *console.view.lock() = Arc::new(view);
        Ok(ledger)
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
        let ledger = ViewUpdater::new(&console).catch_up(&console).unwrap();
        let resumed = Some(ledger.report().entries_before).filter(|entries| *entries > 0);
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
