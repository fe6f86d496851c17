//! The practice election behind `tamga practice` (docs/guides/practice.md).
//!
//! It is a small presidential or parliamentary election on the real programs. One page moves the day on, and links to
//! each role's real pages. The day is a list of steps. The director plays each step, or waits if a person has its role.
//!
//! ```text
//! page ─► progress ◄─ director ─► step ─► round ─► stations, consoles ─► child processes
//! ```
//!
//! | module | purpose |
//! |---|---|
//! | `roles` | the roles and the kinds of trouble; a new role starts here |
//! | `steps` | the steps of a round: their order, their roles, and how each is recognised and played |
//! | `director` | the loop that sets up the rounds and takes the steps |
//! | `progress` | the saved state, from which a stopped election resumes |
//! | `founding` | the ceremony, and the records that precede election day |
//! | `round` | a running round's services and pages |
//! | `cluster`, `programs` | a round's nodes and ledger, and the child processes |
//! | `station`, `relay` | the stations' desks, and the connections that can be cut or fail over |
//! | `enrolment` | the enrolment service, and what the stations send to it |
//! | `commissions`, `paper_audit` | the records of the commissions, the holders and the audit boards |
//! | `vendor` | the scanner station's device API, for a vendor's terminal |
//! | `volunteer` | the observers' inbox and its typists |
//! | `elections`, `ballots` | each election's definition and voters, and the ballots in the boxes |
//! | `people`, `keys` | the parties, and everybody's keys |
//! | `page` | the practice election's own page |
//!
//! Every step can be repeated, so a stop at any moment loses nothing. A round whose set-up was interrupted is deleted
//! and founded again. `tamga_platform::practice` keeps all of this apart from real elections.

#![allow(missing_docs, reason = "only Tamga's own crates use these items")]

mod ballots;
mod cluster;
mod commissions;
mod director;
mod elections;
mod enrolment;
mod founding;
mod keys;
mod page;
mod paper_audit;
mod people;
mod programs;
mod progress;
mod relay;
mod roles;
mod round;
mod station;
mod steps;
mod vendor;
mod volunteer;

pub use elections::ElectionKind;
pub use vendor::VendorAccess;

use director::Activity;
use parking_lot::{Condvar, Mutex};
use progress::{Progress, SavedProgress};
use round::Round;
use std::convert::Infallible;
use std::io;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::{Duration, Instant};
use tamga_platform::disk::{Disk as _, LockGuard, OsDisk};
use tamga_workflows::support::programs::Services;
use tokio::runtime::Handle;
use tokio::sync::watch;

const LOCK_FILE: &str = "lock";
const CLOCK_FILE: &str = "clock";
const STACK_BYTES: usize = 8 << 20;
/// How long a step waits for the nodes or a service before it fails and is tried again.
const PATIENCE: Duration = Duration::from_secs(120);
const POLL_INTERVAL: Duration = Duration::from_millis(200);

/// The outcome of a step. A failed step is tried again, and its error is only shown as a technical detail.
type StepResult<T = ()> = Result<T, Box<dyn std::error::Error + Send + Sync>>;

/// The reason a practice election cannot start.
#[derive(Debug, thiserror::Error, tamga_message::ToMessage)]
#[error_code("practice")]
pub enum PracticeError {
    /// The node's program is not installed.
    #[error("a practice election needs tamga-node next to tamga. The Linux package and the archive have both")]
    NoNode,
    /// The folder holds something else.
    #[error("{0} holds other files, or a damaged practice election. Delete it, or choose another one with --folder")]
    OtherFiles(PathBuf),
    /// The folder holds another election than the one that was asked for.
    #[error(
        "{0} holds the other practice election. Leave out --election and switch on its page, or choose another folder \
         with --folder"
    )]
    OtherElection(PathBuf),
    /// Another process holds the folder's lock.
    #[error("the practice election in {0} is already running. Stop it, or choose another folder with --folder")]
    Running(PathBuf),
    /// The folder cannot be read or written.
    #[error(transparent)]
    Storage(#[from] io::Error),
}

/// A practice election in a folder.
pub struct Practice {
    folder: PathBuf,
    programs: Arc<Services>,
    tamga: PathBuf,
    progress: SavedProgress,
    activity: Mutex<Activity>,
    /// Wakes the director when a button is pressed.
    changed: Condvar,
    /// The current round, once its services are running.
    round: Mutex<Option<Arc<Round>>>,
    /// Whether the connection of the person's station is cut.
    is_cut: watch::Sender<bool>,
    _lock: LockGuard,
}

impl Practice {
    /// Opens or creates the practice election in `folder`, and puts this process into practice mode for good. `tamga`
    /// is the path of that program. Without a `kind`, the folder's election continues, and a new one is presidential.
    ///
    /// # Errors
    /// Fails if `tamga-node` is missing, or if the folder is in use or holds other files or another election.
    pub fn open(folder: &Path, tamga: &Path, kind: Option<ElectionKind>) -> Result<Arc<Self>, PracticeError> {
        let node = tamga.with_file_name("tamga-node");
        if !node.is_file() {
            return Err(PracticeError::NoNode);
        }
        OsDisk.create_dir_all(folder)?;
        let folder = std::path::absolute(folder)?;
        // This is checked before the lock file is created, so that a wrong folder stays untouched.
        Progress::read(&folder, kind)?;
        let lock = OsDisk.lock(&folder.join(LOCK_FILE)).map_err(|error| match error.kind() {
            io::ErrorKind::WouldBlock => PracticeError::Running(folder.clone()),
            _ => error.into(),
        })?;
        tamga_platform::practice::enter(&folder.join(CLOCK_FILE));
        let progress = SavedProgress::resume(&folder, kind)?;
        Ok(Arc::new(Self {
            programs: Arc::default(),
            tamga: tamga.to_owned(),
            is_cut: watch::Sender::new(progress.get().troubles.contains(&roles::Trouble::Connection)),
            progress,
            folder,
            activity: Mutex::default(),
            changed: Condvar::new(),
            round: Mutex::default(),
            _lock: lock,
        }))
    }

    /// Returns the practice election's page. It checks no credentials, so mount it on a `LocalServer`.
    pub fn pages(self: &Arc<Self>) -> axum::Router {
        page::router(Arc::clone(self))
    }

    /// Plays the election until [`stop`](Self::stop) is called. Needs a multi-threaded runtime.
    ///
    /// # Errors
    /// Fails if the progress can no longer be saved.
    pub async fn run(self: &Arc<Self>) -> io::Result<Infallible> {
        let practice = Arc::clone(self);
        let runtime = Handle::current();
        std::thread::Builder::new().stack_size(STACK_BYTES).spawn(move || {
            let _context = runtime.enter();
            director::direct(&practice);
        })?;
        loop {
            tokio::time::sleep(progress::SAVE_CLOCK_EVERY).await;
            self.progress.update(|_| {})?;
        }
    }

    /// Stops the nodes and services, and waits until they have exited.
    pub fn stop(&self) {
        self.programs.close();
        self.forget_process_ids();
    }

    fn round(&self) -> Option<Arc<Round>> {
        self.round.lock().clone()
    }
}

/// Runs a future to completion on a thread that may block.
fn block_on<F: Future>(future: F) -> F::Output {
    Handle::current().block_on(future)
}

/// Runs `work` for all items at once, each on a thread of its own. Returns the first error once all have finished.
fn for_each_at_once<T: Sync>(items: &[T], work: impl Fn(&T) -> StepResult + Sync) -> StepResult {
    let runtime = Handle::current();
    let run = &|item: &T| {
        let _context = runtime.enter();
        work(item)
    };
    std::thread::scope(|scope| {
        let mut threads = Vec::new();
        for item in items {
            threads.push(std::thread::Builder::new().stack_size(STACK_BYTES).spawn_scoped(scope, move || run(item))?);
        }
        threads.into_iter().try_for_each(|thread| thread.join().map_err(|_| "a thread has panicked")?)
    })
}

/// Repeats `attempt` until it succeeds. Returns its last error if that takes longer than [`PATIENCE`].
fn retry<T>(mut attempt: impl FnMut() -> StepResult<T>) -> StepResult<T> {
    let started = Instant::now();
    loop {
        match attempt() {
            Err(error) if started.elapsed() < PATIENCE && !error.is::<programs::ExitError>() => {}
            outcome => return outcome,
        }
        std::thread::sleep(POLL_INTERVAL);
    }
}
