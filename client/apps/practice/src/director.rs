//! The loop that sets up each round, takes its steps, and does the chores of the roles that no person has taken.

use crate::CLOCK_FILE;
use crate::cluster::{Cluster, SITE_NODE, forget_ended_nodes, node_name, start_node};
use crate::elections::ElectionKind;
use crate::founding::{MINUTE_MS, delete_folder, found, link_site};
use crate::keys::{Keys, PASSPHRASE};
use crate::people::{DISTRICT_TERRITORY, OWN_STATION, SCANNER_STATION, UNIVERSITY};
use crate::programs::Shell;
use crate::progress::Progress;
use crate::roles::{Role, Trouble};
use crate::round::Round;
use crate::steps::Step;
use crate::{Practice, StepResult, block_on, commissions, paper_audit, retry};
use std::fs::File;
use std::io::Write as _;
use std::sync::Arc;
use std::time::Duration;
use tamga_author::author::check_writable;
use tamga_device::DeliveryStage;
use tamga_ledger::kinds::Stage;
use tamga_ledger::record::Scope;
use tamga_ledger::state::State;
use tamga_platform::clock::{Clock as _, SystemClock};
use tamga_verify::source::{HttpSource, LedgerFiles};

/// How often the director looks at the ledger while it waits.
const CHECK_EVERY: Duration = Duration::from_millis(500);
const RETRY_AFTER: Duration = Duration::from_secs(3);
/// The number of failures in a row after which the page shows the error. Fewer are usual while a node starts or stops.
const FAILURES_SHOWN: u32 = 3;

#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub(crate) enum SetupStage {
    #[default]
    Ceremony,
    Nodes,
    Roll,
    Services,
}

/// The director's current work, and the page's requests to it. None of this is saved.
#[derive(Debug, Clone, Default)]
pub(crate) struct Activity {
    pub(crate) setup: SetupStage,
    /// The step that waits for a person, and their role.
    pub(crate) turn: Option<(Step, Role)>,
    /// The step that the person has left to the computer.
    pub(crate) delegated: Option<Step>,
    pub(crate) failure: Option<String>,
    /// The election that the person wants in place of this one.
    pub(crate) replacement: Option<ElectionKind>,
}

/// Plays the election until it is stopped.
pub(crate) fn direct(practice: &Arc<Practice>) {
    let mut failures = 0;
    while !practice.programs.is_closed() {
        let outcome = advance(practice);
        failures = if outcome.is_ok() { 0 } else { failures + 1 };
        let mut activity = practice.activity.lock();
        activity.failure = outcome.as_ref().err().filter(|_| failures >= FAILURES_SHOWN).map(ToString::to_string);
        match outcome {
            Ok(true) => {}
            Ok(false) => {
                practice.changed.wait_for(&mut activity, CHECK_EVERY);
            }
            Err(error) => {
                if !practice.programs.is_closed() {
                    log_failure(practice, &error.to_string());
                }
                practice.changed.wait_for(&mut activity, RETRY_AFTER);
            }
        }
    }
}

/// Appends a failure to the election's log, since the page shows only the latest one.
fn log_failure(practice: &Practice, error: &str) {
    let log = File::options().create(true).append(true).open(practice.folder.join("failures.log"));
    let _ = log.and_then(|mut log| writeln!(log, "{:?}: {error}", practice.progress.get().current_step()));
}

impl Practice {
    pub(crate) fn show_setup(&self, stage: SetupStage) {
        self.activity.lock().setup = stage;
    }

    pub(crate) fn forget_process_ids(&self) {
        for round_number in [1, 2] {
            forget_ended_nodes(&self.shell(round_number));
        }
    }

    fn shell(&self, round_number: usize) -> Shell {
        Shell {
            programs: Arc::clone(&self.programs),
            tamga: self.tamga.clone(),
            clock_file: self.folder.join(CLOCK_FILE),
            folder: self.folder.join(format!("round-{round_number}")),
            election: None,
        }
    }
}

/// Does whatever is due, and returns whether the day has moved on.
fn advance(practice: &Arc<Practice>) -> StepResult<bool> {
    let replacement = practice.activity.lock().replacement;
    if let Some(kind) = replacement {
        restart(practice, kind)?;
    }
    let progress = practice.progress.get();
    let Some(round) = practice.round().filter(|round| progress.is_current(round)) else {
        *practice.round.lock() = None;
        let round = start_round(practice, &progress)?;
        *practice.round.lock() = Some(Arc::new(round));
        return Ok(true);
    };
    round.cluster.supervise(progress.troubles.contains(&Trouble::Node))?;
    check_writable(round.cluster.trust.election())?;
    let state = round.cluster.state()?;
    // A chore that keeps failing must not hold up the day.
    let chores = do_chores(practice, &progress, &round, &state);
    let Some(step) = progress.current_step() else { return chores.map(|()| false) };
    if step == Step::Delivery {
        skip_embargo(practice, &round, &state)?;
    }
    // A chore may have added records.
    let has_finished = take_step(practice, step, &progress, &round, &round.cluster.last_state())?;
    if has_finished {
        practice.progress.update(|progress| progress.last_step = Some(step))?;
        let mut activity = practice.activity.lock();
        activity.turn = None;
        activity.delegated = None;
    }
    chores.map(|()| has_finished)
}

/// Moves the clock past the embargo if an act has extended it, because every station has counted by now.
fn skip_embargo(practice: &Practice, round: &Round, state: &State) -> StepResult {
    // A node has promised to publish each record within a minute, and a jump before that would break its promise.
    let mut records = round.stations().flat_map(|station| station.desk.waiting());
    if records.any(|one| matches!(one.stage, DeliveryStage::Judged(_)) && state.leaf_of(&one.record).is_none()) {
        return Ok(());
    }
    // Stations hold their protocols back for a minute after the embargo.
    let ends_ms = state.embargo_end_ms(Scope::Election, SystemClock.now_ms());
    Ok(practice.progress.advance_clock(ends_ms.saturating_add(2 * MINUTE_MS))?)
}

/// Plays a step or waits for the person whose turn it is. Returns whether the step is finished.
fn take_step(practice: &Practice, step: Step, progress: &Progress, round: &Round, state: &State) -> StepResult<bool> {
    if step.is_done(round, state) {
        return Ok(true);
    }
    let Activity { turn, delegated, .. } = practice.activity.lock().clone();
    let role = step.roles().iter().map(|(role, _)| *role).find(|role| progress.taken.contains(role));
    let Some(role) = role.filter(|_| delegated != Some(step)) else {
        practice.activity.lock().turn = None;
        return step.play(practice, round, state);
    };
    if turn != Some((step, role)) {
        step.prepare_turn(role, round, state)?;
        practice.activity.lock().turn = Some((step, role));
    }
    Ok(false)
}

/// Answers what a person has done, for the roles that they have not taken: signs the drafts that wait for a second
/// signature, works offline, recounts, opens further sums, audits under a new plan, and checks the volunteer's copies.
fn do_chores(practice: &Practice, progress: &Progress, round: &Round, state: &State) -> StepResult {
    let is_automatic = |role: Role| !progress.taken.contains(&role);
    if is_automatic(Role::Station) {
        let is_cut = *practice.is_cut.borrow();
        round.own_station.declare_offline(is_cut)?;
    }
    let legal = state.legal();
    for station in round.stations().filter(|station| station.number() != OWN_STATION || is_automatic(Role::Station)) {
        let unit = station.desk.unit();
        if state.awaits_recount(unit, &legal) && station.has_delivered() {
            station.recount()?;
            let state = round.cluster.wait_for("the recount", |state| !state.awaits_recount(unit, &state.legal()))?;
            // The tables that were signed before the recount no longer match. None is accepted after the Results seal.
            if progress.last_step >= Some(Step::RegionalTables) && state.seal(Stage::Results).is_none() {
                if is_automatic(Role::District) {
                    commissions::sign_table(&round.cluster, DISTRICT_TERRITORY)?;
                }
                commissions::sign_regional_tables(&round.cluster, &state)?;
            }
        }
    }
    for (party, office) in &round.offices {
        if Role::at_console(party).is_none_or(is_automatic) {
            block_on(office.console.play_signer(PASSPHRASE))?;
        }
    }
    if progress.has_released() && commissions::awaits_holders(state) {
        match is_automatic(Role::Holder) {
            true => commissions::release_totals(&round.cluster)?,
            false => commissions::start_release(&round.cluster, UNIVERSITY)?,
        }
    }
    if progress.last_step >= Some(Step::OtherBoards) && state.seal(Stage::Archive).is_none() {
        paper_audit::roll_dice(&round.cluster, &practice.progress)?;
        paper_audit::count_pending(round, &round.cluster.last_state())?;
    }
    if is_automatic(Role::Volunteer) {
        round.observers.stop(&round.cluster);
        return Ok(());
    }
    round.observers.play_typists(&round.cluster, round.station(SCANNER_STATION).filter(|_| progress.has_counted()))
}

/// Founds or resumes the current round.
fn start_round(practice: &Arc<Practice>, progress: &Progress) -> StepResult<Round> {
    let number = progress.round_number();
    let first = progress.rounds.first().filter(|_| progress.is_second_round);
    // The first round keeps one node, from which its results can still be read.
    let first_site = practice.shell(1).path_of(&node_name(SITE_NODE));
    practice.programs.stop_where(|path| first.is_none() || path != first_site);
    practice.forget_process_ids();
    if first.is_some() {
        start_node(&practice.shell(1), SITE_NODE)?;
    }
    let mut shell = practice.shell(number);
    let keys_folder = practice.folder.join("keys");
    let cluster = if let Some(founded) = progress.rounds.get(number - 1) {
        practice.show_setup(SetupStage::Nodes);
        shell.election = Some(founded.election);
        Cluster::start(progress.kind, shell, Keys::new(keys_folder), founded.clone())?
    } else {
        practice.show_setup(SetupStage::Ceremony);
        if first.is_none() {
            delete_folder(&keys_folder)?;
        }
        let cluster = found(practice, progress.kind, shell, Keys::new(keys_folder), first)?;
        practice.progress.update(|progress| progress.rounds.push(cluster.founded.clone()))?;
        cluster
    };
    practice.show_setup(SetupStage::Services);
    if let Some(first) = first
        && link_site(&practice.shell(1), first, &cluster.founded)?
    {
        practice.shell(1).stop(&node_name(SITE_NODE));
        start_node(&practice.shell(1), SITE_NODE)?;
        let site = HttpSource::new(&first.url())?;
        retry(|| Ok(LedgerFiles::new(&site).checkpoint()?))?;
    }
    Round::start(cluster, practice)
}

/// Forgets the election, so that the first round of `kind` is founded.
fn restart(practice: &Practice, kind: ElectionKind) -> StepResult {
    *practice.round.lock() = None;
    practice.programs.stop_where(|_| true);
    practice.progress.update(|progress| *progress = Progress::new(kind))?;
    practice.is_cut.send_replace(false);
    delete_folder(&practice.shell(2).folder)?;
    *practice.activity.lock() = Activity::default();
    Ok(())
}
