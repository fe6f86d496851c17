//! The saved state of a practice election, and its clock.

use crate::elections::ElectionKind;
use crate::roles::{Role, Trouble};
use crate::round::Round;
use crate::steps::{Phase, Step};
use crate::{LOCK_FILE, PracticeError};
use parking_lot::Mutex;
use serde::{Deserialize, Serialize};
use std::collections::BTreeSet;
use std::io;
use std::path::{Path, PathBuf};
use std::time::Duration;
use tamga_ledger::ids::ElectionId;
use tamga_platform::clock::{Clock as _, SystemClock};
use tamga_platform::disk::{Disk as _, OsDisk};
use tamga_platform::practice::set_clock;

pub(crate) const SAVE_CLOCK_EVERY: Duration = Duration::from_secs(15);
/// How far ahead of its saved time the clock resumes, so that it is never behind the ledger's last record.
const RESUME_AHEAD_MS: u64 = 60_000;
const FILE: &str = "practice.json";
const FILE_BYTES_MAX: u64 = 64 << 10;

/// A round whose set-up has finished.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub(crate) struct FoundedRound {
    pub(crate) election: ElectionId,
    /// The start of election day in Bishkek, in Unix milliseconds.
    pub(crate) midnight_ms: u64,
    /// Each node's peer, public and admin port.
    pub(crate) ports: [[u16; 3]; 4],
}

/// How far the election has come, and what the person has chosen.
#[derive(Debug, Clone, Default, Serialize, Deserialize)]
pub(crate) struct Progress {
    #[serde(default)]
    pub(crate) kind: ElectionKind,
    pub(crate) rounds: Vec<FoundedRound>,
    pub(crate) is_second_round: bool,
    /// The part of the day that the person has asked for.
    pub(crate) phase: Phase,
    /// The last step of this round that is done.
    pub(crate) last_step: Option<Step>,
    pub(crate) taken: BTreeSet<Role>,
    pub(crate) troubles: BTreeSet<Trouble>,
    clock_ms: u64,
}

impl Progress {
    pub(crate) fn new(kind: ElectionKind) -> Self {
        Self { kind, ..Self::default() }
    }

    /// Reads the progress in `folder`, or returns that of a new election if the folder is empty. Fails if `kind` is
    /// given, and the folder holds another election.
    pub(crate) fn read(folder: &Path, kind: Option<ElectionKind>) -> Result<Self, PracticeError> {
        let other_files = || PracticeError::OtherFiles(folder.to_owned());
        let names = OsDisk.list(folder)?;
        if names.iter().any(|name| name == FILE) {
            let bytes = OsDisk.read(&folder.join(FILE), FILE_BYTES_MAX)?;
            let saved: Self = serde_json::from_slice(&bytes).map_err(|_| other_files())?;
            let is_wanted = kind.is_none_or(|kind| kind == saved.kind);
            return is_wanted.then_some(saved).ok_or_else(|| PracticeError::OtherElection(folder.to_owned()));
        }
        // A crash during the first save leaves a temporary file.
        let is_empty = names.iter().all(|name| name == LOCK_FILE || name.strip_suffix(".new") == Some(FILE));
        is_empty.then(|| Self::new(kind.unwrap_or_default())).ok_or_else(other_files)
    }

    /// Returns the number of the current round, from 1.
    pub(crate) const fn round_number(&self) -> usize {
        if self.is_second_round { 2 } else { 1 }
    }

    /// Returns the step that is being played, or `None` if the next one waits for a button.
    pub(crate) fn current_step(&self) -> Option<Step> {
        Step::after(self.last_step).filter(|step| step.phase() <= self.phase)
    }

    /// Returns whether `round` is the current one. It is not just after the person has asked for the second round.
    pub(crate) fn is_current(&self, round: &Round) -> bool {
        let current = self.rounds.get(self.round_number() - 1);
        current.is_some_and(|current| current.election == round.cluster.founded.election)
    }

    /// Returns whether the automatic stations have signed their protocols.
    pub(crate) fn has_counted(&self) -> bool {
        self.last_step >= Some(Step::OthersCount)
    }

    /// Returns whether the holders' own step is over, so that only an act can give them more to open.
    pub(crate) fn has_released(&self) -> bool {
        self.last_step >= Some(Step::Release)
    }

    pub(crate) fn is_round_over(&self) -> bool {
        Step::after(self.last_step).is_none()
    }
}

/// The progress, which is written to disk whenever it changes.
pub(crate) struct SavedProgress {
    file: PathBuf,
    progress: Mutex<Progress>,
}

impl SavedProgress {
    /// Reads the progress, and sets the clock to where it stopped. Time does not pass while the program is stopped.
    pub(crate) fn resume(folder: &Path, kind: Option<ElectionKind>) -> Result<Self, PracticeError> {
        let progress = Progress::read(folder, kind)?;
        if progress.clock_ms > 0 {
            set_clock(progress.clock_ms.saturating_add(RESUME_AHEAD_MS))?;
        }
        let saved = Self { file: folder.join(FILE), progress: Mutex::new(progress) };
        saved.update(|_| {})?;
        Ok(saved)
    }

    pub(crate) fn get(&self) -> Progress {
        self.progress.lock().clone()
    }

    /// Applies a change and saves it, together with the time.
    pub(crate) fn update(&self, change: impl FnOnce(&mut Progress)) -> io::Result<()> {
        let mut progress = self.progress.lock();
        let mut changed = progress.clone();
        change(&mut changed);
        changed.clock_ms = changed.clock_ms.max(SystemClock.now_ms());
        OsDisk.replace(&self.file, &serde_json::to_vec_pretty(&changed)?)?;
        *progress = changed;
        Ok(())
    }

    /// Moves the clock forward to `time_ms`. It never moves back.
    pub(crate) fn advance_clock(&self, time_ms: u64) -> io::Result<()> {
        if time_ms <= SystemClock.now_ms() {
            return Ok(());
        }
        // The time is saved first, so that a crash cannot leave the ledger ahead of the saved clock.
        self.update(|progress| progress.clock_ms = time_ms)?;
        set_clock(time_ms)
    }
}
