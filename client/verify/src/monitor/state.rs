//! The monitor's persistent state: the genesis record and the last checkpoint seen from each source.
//!
//! The file `genesis` holds entry 0, and `state.json` holds the checkpoints. Both are replaced atomically and synced. A
//! crash before `state.json` is replaced leaves the previous checkpoint, and later ones are still compared with that.

use crate::source::{LedgerFiles, Source, SourceError};
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use std::io;
use std::path::{Path, PathBuf};
use tamga_ledger::entry::ENTRY_BYTES_MAX;
use tamga_ledger::history::{HISTORY_BYTES_MAX, History};
use tamga_ledger::ids::ElectionId;
use tamga_ledger::note::{CheckpointVerifyError, VerifiedCheckpoint};
use tamga_ledger::trust::{Trust, TrustError};
use tamga_platform::disk::Disk;
use tamga_platform::stored::{StoredError, StoredFile};

/// Maximum size of the state file, which holds one checkpoint per source and the promises whose outcome is known.
const STATE_BYTES_MAX: u64 = 16 << 20;
/// The file that holds the governance decisions which the monitor has verified.
const HISTORY_FILE: &str = "history";

/// An error that stops the monitor.
#[derive(Debug, thiserror::Error, tamga_message::ToMessage)]
#[error_code("monitor")]
pub enum MonitorError {
    /// One of the monitor's own files cannot be read or written.
    #[error("{path}: {error}; the monitor's saved state is never replaced automatically")]
    Disk {
        /// The file involved.
        path: PathBuf,
        /// The underlying I/O error.
        error: io::Error,
    },
    /// A saved file is invalid.
    #[error("{path}: {what}; keep the file, and start again in another folder only if you know why it is damaged")]
    State {
        /// The invalid file.
        path: PathBuf,
        /// A description of the problem.
        what: String,
    },
    /// No source supplied the pinned genesis record.
    #[error("no source provides the pinned genesis record; the last one reported: {0}")]
    NoGenesis(String),
    /// The genesis record in the folder is not the pinned one.
    #[error("the folder belongs to another election: {0}")]
    Trust(#[from] TrustError),
}

impl From<StoredError> for MonitorError {
    fn from(error: StoredError) -> Self {
        match error {
            StoredError::Unreadable { path, error } | StoredError::Unwritable { path, error } => {
                Self::Disk { path, error }
            }
            StoredError::Damaged { path } | StoredError::Shortened { path, .. } => {
                Self::State { path, what: io::ErrorKind::InvalidData.to_string() }
            }
        }
    }
}

/// The state that the monitor saves between runs. Checkpoints are verified again when they are loaded.
#[derive(Debug, Default)]
pub(super) struct MonitorState {
    newest: Option<VerifiedCheckpoint>,
    /// The name of the source that served the newest checkpoint, and so has that checkpoint's tiles.
    pub(super) newest_from: String,
    /// The last checkpoint from each source, by source name.
    pub(super) last: BTreeMap<String, VerifiedCheckpoint>,
    /// Promises that were kept, or have already been reported as broken, keyed by the digest of their bytes.
    pub(super) settled: BTreeMap<String, String>,
}

#[derive(Debug, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
struct StateFile {
    version: u32,
    election: ElectionId,
    newest: Option<String>,
    newest_from: String,
    sources: BTreeMap<String, String>,
    settled: BTreeMap<String, String>,
}

fn state_path(folder: &Path) -> PathBuf {
    folder.join("state.json")
}

impl MonitorState {
    pub(super) const fn newest(&self) -> Option<&VerifiedCheckpoint> {
        self.newest.as_ref()
    }

    pub(super) fn set_newest(&mut self, checkpoint: VerifiedCheckpoint, from: &str) {
        self.newest = Some(checkpoint);
        from.clone_into(&mut self.newest_from);
    }

    pub(super) fn read(disk: &dyn Disk, folder: &Path, trust: &Trust) -> Result<Self, MonitorError> {
        let path = state_path(folder);
        let stored = StoredFile::new(disk, &path).with_limit(STATE_BYTES_MAX);
        let Some(file) = stored.read_json::<StateFile>()? else { return Ok(Self::default()) };
        let damaged = |what: String| MonitorError::State { path: path.clone(), what };
        if file.version != 1 || file.election != *trust.election_id() {
            return Err(damaged("it is of another version or election".to_owned()));
        }
        let verify = |note: &str| trust.verify_checkpoint(note.as_bytes());
        let fault = |error: CheckpointVerifyError| damaged(error.to_string());
        let last: Result<_, CheckpointVerifyError> =
            file.sources.into_iter().map(|(source, note)| Ok((source, verify(&note)?))).collect();
        Ok(Self {
            newest: file.newest.map(|note| verify(&note)).transpose().map_err(fault)?,
            newest_from: file.newest_from,
            last: last.map_err(fault)?,
            settled: file.settled,
        })
    }

    /// Saves the state durably.
    pub(super) fn write(&self, disk: &dyn Disk, folder: &Path, trust: &Trust) -> Result<(), MonitorError> {
        let note = |checkpoint: &VerifiedCheckpoint| checkpoint.note().to_string();
        let file = StateFile {
            version: 1,
            election: *trust.election_id(),
            newest: self.newest.as_ref().map(note),
            newest_from: self.newest_from.clone(),
            sources: self.last.iter().map(|(source, checkpoint)| (source.clone(), note(checkpoint))).collect(),
            settled: self.settled.clone(),
        };
        Ok(StoredFile::new(disk, state_path(folder)).write_json(&file)?)
    }
}

/// Loads the saved governance decisions, and returns them with the resulting trust state.
pub(super) fn history(disk: &dyn Disk, folder: &Path, genesis: &Trust) -> Result<(History, Trust), MonitorError> {
    let path = folder.join(HISTORY_FILE);
    let bytes = StoredFile::new(disk, &path).with_limit(HISTORY_BYTES_MAX as u64).read()?;
    let history = bytes.map_or_else(|| Ok(History::default()), |bytes| History::from_bytes(&bytes));
    let walked = history.and_then(|history| Ok((genesis.follow(&history)?, history)));
    let (trust, history) = walked.map_err(|error| MonitorError::State { path, what: error.to_string() })?;
    Ok((history, trust))
}

/// Saves the governance decisions durably.
pub(super) fn write_history(disk: &dyn Disk, folder: &Path, history: &History) -> io::Result<()> {
    disk.replace(&folder.join(HISTORY_FILE), &history.to_bytes())
}

/// Loads the genesis entry, with the keys and the trust policy that it establishes. On the first run, fetches it from a
/// source and saves it.
pub(super) fn genesis(
    disk: &dyn Disk,
    folder: &Path,
    pinned: &ElectionId,
    sources: &[Box<dyn Source>],
) -> Result<(Vec<u8>, Trust), MonitorError> {
    let file = StoredFile::new(disk, folder.join("genesis")).with_limit(ENTRY_BYTES_MAX as u64);
    if let Some(entry) = file.read()? {
        return match Trust::from_entry(&entry, pinned) {
            Ok(trust) => Ok((entry, trust)),
            Err(error @ TrustError::OtherElection { found, .. }) if Trust::from_entry(&entry, &found).is_ok() => {
                Err(error.into())
            }
            Err(_) => Err(file.damage().into()),
        };
    }
    let mut last_error = "no source was named".to_owned();
    for source in sources {
        let read: Result<Vec<u8>, SourceError> = LedgerFiles::new(&**source).genesis(None);
        match read {
            Ok(entry) => match Trust::from_entry(&entry, pinned) {
                Ok(trust) => {
                    file.write(&entry)?;
                    return Ok((entry, trust));
                }
                Err(error) => last_error = format!("{}: {error}", source.name()),
            },
            Err(error) => last_error = error.to_string(),
        }
    }
    Err(MonitorError::NoGenesis(last_error))
}
