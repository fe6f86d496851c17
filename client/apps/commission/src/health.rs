//! The health checks that the enrolment service and the console share.
//!
//! Both programs keep running on a full disk or with a damaged file, because most of their work needs neither. They
//! report such faults as warnings, through `/readyz` and in metrics.

use parking_lot::Mutex;
use std::io;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use tamga_message::{Message, ToMessage as _};
use tamga_platform::clock::Clock;
use tamga_platform::disk::{Disk, DiskFile, LockGuard, Open};
use tamga_platform::stored::{StoredError, StoredFile};
use tamga_web::admin::Metrics;
use tamga_words::{Language, say};

/// With less free space, the disk counts as full.
const FREE_BYTES_MIN: u64 = 1 << 20;
/// How long a failed write keeps the program from reporting that it is ready.
const WRITE_FAILURE_MS: u64 = 60_000;
/// The minimum time between two warnings about failed writes. Thousands of stations may be retrying.
const WARN_EVERY_MS: u64 = 10_000;
/// The maximum number of warnings about failed writes that wait to be printed.
const WARNINGS_MAX: usize = 1_024;
/// If the ledger has not been read for this long, the program reports that it is not ready.
const LEDGER_AGE_MS_MAX: u64 = 30_000;

/// A fault that the operator must hear about, although the program continues.
#[derive(Debug)]
pub enum FolderWarning {
    /// The disk that holds this folder was full at startup.
    DiskFull(PathBuf),
    /// A file could not be written, for this reason.
    WriteFailed(PathBuf, Message),
    /// A file could not be read or decoded.
    Damaged(PathBuf, DamagedFile),
}

/// The contents that were lost with a damaged file.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum DamagedFile {
    /// The secret from which all enrolment codes are derived.
    Settings,
    /// The table of appointed members.
    Members,
    /// This station's code and requests.
    Station(u32),
    /// An access file, or the service's record of one.
    Access,
    /// An item of the console's queue.
    Draft,
    /// Another of the console's files, such as a document or a delegated key.
    Other,
}

impl FolderWarning {
    /// Says what happened and what the operator should do.
    #[must_use]
    pub fn describe(&self, language: Language) -> String {
        match self {
            Self::DiskFull(path) => say!(
                language,
                "Warning: the disk that holds {path} is full. Nothing can be saved until you free some space.",
                path = path.display()
            ),
            Self::WriteFailed(path, error) => say!(
                language,
                "Warning: {path} could not be written: {error}",
                path = path.display(),
                error = language.translate_error(error)
            ),
            Self::Damaged(path, contents) => say!(
                language,
                "Warning: {path} is damaged and is not used. {remedy}",
                path = path.display(),
                remedy = contents.describe_remedy(language)
            ),
        }
    }
}

impl DamagedFile {
    fn describe_remedy(self, language: Language) -> String {
        let remedy = match self {
            Self::Station(number) => {
                return say!(
                    language,
                    "The code on the sheet with the number {number} is cancelled. Print a new sheet unless its station \
                     has enrolled.",
                    number
                );
            }
            Self::Settings => language
                .say("All codes are cancelled. To keep the printed sheets valid, restore this file and restart."),
            Self::Members => language.say("Import the table of members again."),
            Self::Access => language.say("Issue a new access file with tamga enrolment access."),
            Self::Draft => language.say("If its record is not in the ledger, draft it again."),
            Self::Other => language.say("Restore it from a backup, or create it again."),
        };
        remedy.to_owned()
    }
}

/// A program's folder. As a [`Disk`], it passes every operation on and notes the writes that fail.
#[derive(Debug)]
pub(crate) struct WatchedFolder {
    pub(crate) path: PathBuf,
    disk: Arc<dyn Disk>,
    clock: Arc<dyn Clock>,
    faults: Mutex<Faults>,
}

#[derive(Debug, Default)]
struct Faults {
    /// The warnings that have not been printed yet.
    warnings: Vec<FolderWarning>,
    write_failures: u64,
    write_failed_ms: Option<u64>,
    warned_ms: Option<u64>,
    /// The copy of each damaged file, or the file itself if it could not be copied.
    damaged: Vec<PathBuf>,
}

impl WatchedFolder {
    /// Creates the folder if it is missing, and warns if its disk is full.
    pub(crate) fn new(path: PathBuf, disk: Arc<dyn Disk>, clock: Arc<dyn Clock>) -> io::Result<Arc<Self>> {
        disk.create_dir_all(&path)?;
        let folder = Self { path, disk, clock, faults: Mutex::default() };
        if folder.is_full() {
            folder.faults.lock().warnings.push(FolderWarning::DiskFull(folder.path.clone()));
        }
        Ok(Arc::new(folder))
    }

    /// Warns of a damaged file, and copies it to a name that ends in `.damaged`. Returns whether the copy was made. The
    /// caller may overwrite or remove the original only if it was.
    pub(crate) fn report_damage(&self, path: &Path, contents: DamagedFile) -> bool {
        let copy = StoredFile::new(self, path).keep_damaged().ok().flatten();
        let is_copied = copy.is_some();
        let kept = copy.unwrap_or_else(|| path.to_owned());
        let mut faults = self.faults.lock();
        if !faults.damaged.contains(&kept) {
            faults.damaged.push(kept);
            faults.warnings.push(FolderWarning::Damaged(path.to_owned(), contents));
        }
        is_copied
    }

    /// Passes on the result of reading a file, and warns if it is an error.
    pub(crate) fn watch<T>(&self, read: Result<T, StoredError>) -> Result<T, StoredError> {
        read.inspect_err(|error| {
            self.report_damage(error.path(), DamagedFile::Other);
        })
    }

    pub(crate) fn take_warnings(&self) -> Vec<FolderWarning> {
        std::mem::take(&mut self.faults.lock().warnings)
    }

    /// Checks the disk, and that the ledger was read recently: at `ledger_read_ms`, or never if that is 0.
    pub(crate) fn check_readiness(&self, ledger_read_ms: u64) -> Result<(), &'static str> {
        let now_ms = self.clock.now_ms();
        let write_failed_ms = self.faults.lock().write_failed_ms;
        if self.is_full() {
            Err("disk-full")
        } else if write_failed_ms.is_some_and(|at_ms| now_ms.abs_diff(at_ms) < WRITE_FAILURE_MS) {
            Err("write-failed")
        } else if now_ms.saturating_sub(ledger_read_ms) > LEDGER_AGE_MS_MAX {
            Err("ledger-unreachable")
        } else {
            Ok(())
        }
    }

    /// Returns the metrics that both programs have, so that one alert covers both.
    pub(crate) fn collect_metrics(&self, is_ready: bool) -> Metrics {
        let faults = self.faults.lock();
        let write_failures = faults.write_failures;
        let mut damaged = faults.damaged.clone();
        drop(faults);
        let is_missing = |error: io::Error| error.kind() == io::ErrorKind::NotFound;
        damaged.retain(|path| !self.disk.open(path, Open::Read).is_err_and(is_missing));
        let metrics = Metrics::new();
        metrics.set_gauge("tamga_service_ready", "1 if /readyz reports ready.", is_ready.into());
        metrics.add_to_counter("tamga_service_write_failures_total", "Failed writes.", None, write_failures);
        metrics.set_gauge(
            "tamga_service_damaged_files",
            "Damaged files that were found and have not been deleted.",
            damaged.len() as u64,
        );
        if let Ok(free) = self.disk.free_bytes(&self.path) {
            metrics.set_gauge("tamga_service_disk_free_bytes", "Free disk space for the folder.", free);
        }
        metrics
    }

    fn is_full(&self) -> bool {
        self.disk.free_bytes(&self.path).is_ok_and(|free| free < FREE_BYTES_MIN)
    }

    fn note_write_failure(&self, path: &Path, error: &io::Error) {
        let now_ms = self.clock.now_ms();
        let mut faults = self.faults.lock();
        faults.write_failures += 1;
        faults.write_failed_ms = Some(now_ms);
        let is_due = faults.warned_ms.is_none_or(|at_ms| now_ms.abs_diff(at_ms) >= WARN_EVERY_MS);
        if is_due && faults.warnings.len() < WARNINGS_MAX {
            faults.warned_ms = Some(now_ms);
            faults.warnings.push(FolderWarning::WriteFailed(path.to_owned(), error.to_message()));
        }
    }
}

impl Disk for WatchedFolder {
    fn open(&self, path: &Path, how: Open) -> io::Result<Box<dyn DiskFile>> {
        self.disk.open(path, how)
    }

    fn list(&self, folder: &Path) -> io::Result<Vec<String>> {
        self.disk.list(folder)
    }

    fn create_dir_all(&self, folder: &Path) -> io::Result<()> {
        self.disk.create_dir_all(folder).inspect_err(|error| self.note_write_failure(folder, error))
    }

    fn rename(&self, from: &Path, to: &Path) -> io::Result<()> {
        self.disk.rename(from, to).inspect_err(|error| self.note_write_failure(to, error))
    }

    fn remove(&self, path: &Path) -> io::Result<()> {
        self.disk.remove(path).inspect_err(|error| {
            if error.kind() != io::ErrorKind::NotFound {
                self.note_write_failure(path, error);
            }
        })
    }

    fn sync_dir(&self, folder: &Path) -> io::Result<()> {
        self.disk.sync_dir(folder).inspect_err(|error| self.note_write_failure(folder, error))
    }

    fn free_bytes(&self, folder: &Path) -> io::Result<u64> {
        self.disk.free_bytes(folder)
    }

    fn lock(&self, path: &Path) -> io::Result<LockGuard> {
        self.disk.lock(path)
    }

    fn replace(&self, path: &Path, bytes: &[u8]) -> io::Result<()> {
        let replace = || {
            // A file that could not be read or copied may hold the only version of its contents.
            if self.faults.lock().damaged.iter().any(|kept| kept == path) {
                let copy = StoredFile::new(&*self.disk, path).keep_damaged()?;
                let mut faults = self.faults.lock();
                faults.damaged.retain(|kept| kept != path);
                faults.damaged.extend(copy);
            }
            self.disk.replace(path, bytes)
        };
        replace().inspect_err(|error| self.note_write_failure(path, error))
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use tamga_platform::clock::SystemClock;
    use tamga_platform::disk::OsDisk;

    #[test]
    fn removing_an_absent_file_is_not_a_failed_write() {
        let temporary = tempfile::tempdir().unwrap();
        let folder = WatchedFolder::new(temporary.path().to_owned(), Arc::new(OsDisk), Arc::new(SystemClock)).unwrap();
        assert!(folder.remove(&temporary.path().join("absent")).is_err() && folder.take_warnings().is_empty());
        assert!(folder.remove(temporary.path()).is_err() && !folder.take_warnings().is_empty());
    }
}
