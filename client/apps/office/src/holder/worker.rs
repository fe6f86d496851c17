//! Follows the ledger for one holder, and carries out the orders from their page.

use super::{HolderStage, Order, View};
use crate::live_pages::Translations;
use std::cell::Cell;
use std::sync::mpsc::Receiver;
use std::sync::{Arc, Mutex};
use std::time::Duration;
use tamga_author::author::{Lack, is_release_due, lacking};
use tamga_author::drafting::describe_prerequisite;
use tamga_author::holder::{HolderKeys, list_short_units};
use tamga_keys::{Passphrases, SHARE_KEY_FILE, destroy_share_key};
use tamga_labels::places::list_units;
use tamga_ledger::kinds::{Code, Kind, Stage};
use tamga_ledger::state::State;
use tamga_platform::clock::{Clock as _, SystemClock};
use tamga_platform::disk::Disk;
use tamga_verify::verify::VerifiedSource;
use tamga_words::{Language, say};
use tamga_workflows::holders::audit::audit_once;
use tamga_workflows::holders::follower::HolderSession;
use tamga_workflows::holders::options::HolderOptions;
use tamga_workflows::holders::release::{Question, describe_round, run_rounds};
use tamga_workflows::holders::shares::ShareReport;
use tamga_workflows::support::concurrent::lock;
use tamga_workflows::support::error::{Failure, library_error};
use tamga_workflows::support::ledger::read_accepted_records;
use tamga_workflows::support::session::Session;
use tamga_workflows::support::source::open_source_without_waiting;

const POLL_EVERY: Duration = Duration::from_secs(3);
/// How long a question waits for its answer. After that the ledger may have changed, so the answer is "no".
const ANSWER_WITHIN: Duration = Duration::from_secs(600);

pub(super) struct Worker {
    pub(super) arguments: HolderOptions,
    pub(super) disk: Arc<dyn Disk>,
    pub(super) session: Session,
    pub(super) view: Arc<Mutex<View>>,
    pub(super) orders: Receiver<Order>,
}

/// Why an unlocked session has ended.
enum SessionEnd {
    Lock,
    /// A session remembers a declined question, so only a new one can ask it again.
    Reopen,
}

impl Worker {
    pub(super) fn run(&self) {
        let HolderOptions { folder, passphrase, .. } = &self.arguments;
        let mut passphrases = if passphrase.is_given() { passphrase.source() } else { Passphrases::nowhere() };
        while folder.join(SHARE_KEY_FILE).exists() {
            let ended = match HolderKeys::read(&*self.disk, folder, &passphrases) {
                Ok(keys) => self.work_unlocked(keys),
                Err(error) => {
                    lock(&self.view).refusal = passphrases.are_somewhere().then(|| library_error(error).into());
                    passphrases = self.wait_for_passphrase();
                    continue;
                }
            };
            match ended {
                Ok(SessionEnd::Lock) => passphrases = Passphrases::nowhere(),
                Ok(SessionEnd::Reopen) => {}
                Err(failure) => {
                    lock(&self.view).outage = Some(failure.into());
                    std::thread::sleep(POLL_EVERY * 3);
                }
            }
        }
        *lock(&self.view) = View { stage: HolderStage::Destroyed, ..View::default() };
    }

    /// Shows a stage, and waits a moment for an order.
    fn offer(&self, stage: HolderStage, notes: Translations, within: Duration) -> Option<Order> {
        let mut view = lock(&self.view);
        // The page has set `Working` for an order that is already in the channel.
        if let Ok(order) = self.orders.try_recv() {
            return Some(order);
        }
        view.stage = stage;
        view.notes = notes;
        drop(view);
        self.orders.recv_timeout(within).ok()
    }

    fn wait_for_passphrase(&self) -> Passphrases {
        let mut within = Duration::ZERO;
        loop {
            if let Some(Order::Unlock(typed)) = self.offer(HolderStage::Locked, Translations::default(), within) {
                return Passphrases::fixed(typed.as_str());
            }
            let due = self.is_unlock_due();
            let mut view = lock(&self.view);
            view.is_unlock_due = matches!(due, Ok(true));
            view.outage = due.err().map(Translations::from);
            within = POLL_EVERY * 3;
        }
    }

    /// Returns whether the election is at a stage that needs its holders. Without the keys there is no audit, so this
    /// is only a reminder.
    fn is_unlock_due(&self) -> Result<bool, Failure> {
        let source = open_source_without_waiting(&self.arguments.place.source, &self.session)?;
        let opened = VerifiedSource::open(&*source, &self.arguments.place.pinned.genesis)?;
        lock(&self.view).is_rehearsal = opened.trust.election().real != Code::TRUE;
        let quiet = self.session.without_progress();
        Ok(match read_accepted_records(&opened, Kind::Seal, &quiet)?.len() {
            0 => !read_accepted_records(&opened, Kind::Holders, &quiet)?.is_empty(),
            // Holders act after the Voting seal, which is the second, and after the Archive seal.
            seals => seals % 2 == 0,
        })
    }

    /// Waits until the ledger names these keys. Returns `false` if the holder locks them first.
    fn wait_until_named(&self, keys: &HolderKeys) -> Result<bool, Failure> {
        let source = open_source_without_waiting(&self.arguments.place.source, &self.session)?;
        let mut audited = None;
        loop {
            let opened = VerifiedSource::open(&*source, &self.arguments.place.pinned.genesis)?;
            if audited.replace(opened.size()) != Some(opened.size()) {
                let ledger = audit_once(&self.arguments.folder, keys, &opened, &self.disk, &self.session)?;
                let mut view = lock(&self.view);
                view.is_rehearsal = opened.trust.election().real != Code::TRUE;
                view.outage = None;
                if ledger.state().holder_number(&keys.signer().public_key().id()).is_some() {
                    return Ok(true);
                }
            }
            if matches!(self.offer(HolderStage::Unnamed, Translations::default(), POLL_EVERY), Some(Order::Lock)) {
                return Ok(false);
            }
        }
    }

    fn work_unlocked(&self, keys: HolderKeys) -> Result<SessionEnd, Failure> {
        if !self.wait_until_named(&keys)? {
            return Ok(SessionEnd::Lock);
        }
        let mut follower = HolderSession::with_keys(|| Ok(keys), &self.arguments, &self.disk, &self.session)?;
        let mut release = Release::Idle(Translations::default());
        loop {
            let outage = follower.refresh().err();
            lock(&self.view).outage = outage.map(Translations::from);
            if matches!(release, Release::Running) {
                let Some(next) = self.continue_release(&mut follower) else { return Ok(SessionEnd::Reopen) };
                release = next;
            }
            let shares = ShareReport::new(&follower);
            let (stage, notes) = match release {
                Release::Running => {
                    (HolderStage::Working, Translations::new(|one| one.say("Waiting for the other holders.")))
                }
                Release::Idle(_) => {
                    find_stage(follower.state(), follower.holder.number(follower.state()).map_err(library_error)?)
                }
            };
            lock(&self.view).report = Translations::new(|language| match &release {
                // The last round's summary is out of date once a further sum is ordered.
                Release::Idle(totals) if stage != HolderStage::Ordered => {
                    [&shares.text(follower.state().definition(), language), totals.get(language)].join("\n")
                }
                _ => shares.text(follower.state().definition(), language),
            });
            let outcome = match self.offer(stage, notes, POLL_EVERY) {
                Some(Order::Lock) => return Ok(SessionEnd::Lock),
                Some(Order::Test) if stage == HolderStage::Test => follower.take_key_test().map(drop),
                Some(Order::Release) => {
                    release = Release::Running;
                    Ok(())
                }
                Some(Order::Destroy) if stage == HolderStage::Destroy => {
                    match destroy_share_key(&*self.disk, &self.arguments.folder) {
                        Ok(()) => return Ok(SessionEnd::Lock),
                        Err(error) => Err(library_error(error)),
                    }
                }
                _ => continue,
            };
            lock(&self.view).refusal = outcome.err().map(Translations::from);
        }
    }

    /// Submits whatever this holder can submit now. Returns `None` if the holder has declined a question.
    fn continue_release(&self, follower: &mut HolderSession<'_>) -> Option<Release> {
        let has_declined = Cell::new(false);
        let ask = |question: &dyn Fn(Language) -> Question| {
            let notes = Translations::new(|language| {
                let Question { notes, effect } = question(language);
                [notes.join("\n"), effect.to_owned()].join("\n\n")
            });
            let is_confirmed =
                matches!(self.offer(HolderStage::Confirm, notes, ANSWER_WITHIN), Some(Order::Answer(true)));
            has_declined.set(has_declined.get() || !is_confirmed);
            is_confirmed
        };
        let release = match run_rounds(follower, &ask, Duration::ZERO, &self.session) {
            Ok(round) if !round.is_finished() => Release::Running,
            Ok(round) => {
                Release::Idle(Translations::new(|language| describe_round(&round, follower.state(), language)))
            }
            Err(failure) => {
                lock(&self.view).refusal = Some(failure.into());
                Release::Idle(Translations::default())
            }
        };
        (!has_declined.get()).then_some(release)
    }
}

/// Whether the holder is opening the totals.
enum Release {
    Running,
    /// Holds the description of the last release in this session, if there was one.
    Idle(Translations),
}

/// Returns what the holder with this `number` must do in `state`, and what is still outstanding.
fn find_stage(state: &State, number: u8) -> (HolderStage, Translations) {
    let now_ms = SystemClock.now_ms();
    let legal = state.legal_at(now_ms);
    let constituencies = || state.definition().constituencies().iter().map(|constituency| constituency.number);
    let unopened = |constituency| state.total_releases(constituency).last().filter(|release| release.opened.is_none());
    let can_start = |constituency| is_release_due(state, constituency, &legal);
    let is_awaited = constituencies().any(|constituency| {
        unopened(constituency).is_some() || (can_start(constituency) && !state.proposals(constituency).is_empty())
    });
    let is_ordered = |constituency| match unopened(constituency) {
        Some(release) => release.order.is_some(),
        None => can_start(constituency) && matches!(state.next_release(constituency, &legal), Ok((_, Some(_)))),
    };
    let lacks = lacking(Stage::Results, state, now_ms);
    let (mut outstanding, mut cases): (Vec<Lack>, Vec<Lack>) =
        lacks.into_iter().partition(|lack| matches!(lack, Lack::Protocols { .. } | Lack::Recounts { .. }));
    cases.retain(|lack| matches!(lack, Lack::Cases { .. }));
    let short_units = list_short_units(state, &legal);
    // Each holder decides whether to wait, until enough of them have approved a release.
    let is_contested =
        !(cases.is_empty() && short_units.is_empty()) && constituencies().all(|one| unopened(one).is_none());
    let stage = if state.are_shares_spent(now_ms) {
        HolderStage::Destroy
    } else if state.untested_holders().contains(&number) && state.seal(Stage::Roll).is_none() {
        HolderStage::Test
    } else if state.may_release(now_ms).is_err() {
        outstanding.clear();
        if state.seal(Stage::Results).is_some() { HolderStage::Done } else { HolderStage::Waiting }
    } else if constituencies().any(is_ordered) {
        HolderStage::Ordered
    } else {
        match (is_awaited, constituencies().any(can_start), outstanding.is_empty()) {
            (true, ..) | (false, true, true) if is_contested => HolderStage::Contested,
            (true, ..) | (false, true, true) => HolderStage::Ready,
            (false, true, false) => HolderStage::Early,
            (false, false, true) => HolderStage::Done,
            (false, false, false) => HolderStage::Waiting,
        }
    };
    let has_hidden_ballots = |constituency| {
        let mut counted = state.units().keys().filter(|unit| !legal.is_annulled(**unit));
        counted.any(|unit| state.hidden_cell_in_force(*unit, constituency).is_some())
    };
    let is_too_small = state.may_release(now_ms).is_ok()
        && constituencies()
            .any(|one| state.total_releases(one).is_empty() && !can_start(one) && has_hidden_ballots(one));
    let describe = |language: Language| {
        let too_small = language.say(
            "A total has too few proven ballots or stations to be opened without revealing votes. The result treats \
             its ballots as uncounted.",
        );
        let lacks = outstanding.iter().filter(|_| !matches!(stage, HolderStage::Test | HolderStage::Destroy));
        let mut notes: Vec<String> =
            lacks.map(|lack| describe_prerequisite(state.definition(), lack, language)).collect();
        if matches!(stage, HolderStage::Early | HolderStage::Contested) {
            notes.extend(cases.iter().map(|lack| describe_prerequisite(state.definition(), lack, language)));
            let units = list_units(state.definition(), &short_units);
            let note = say!(language, "units with fewer hidden ballots than admitted voters: {units}", units);
            notes.extend((!short_units.is_empty()).then_some(note));
        }
        notes.extend(is_too_small.then(|| too_small.to_owned()));
        notes.join("\n")
    };
    (stage, Translations::new(describe))
}
