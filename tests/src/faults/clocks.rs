//! Gives each process a wall clock of its own, which a test can set while the process runs.
//!
//! The processes preload libfaketime, which adds the offset in a file to the system's time. Monotonic clocks are left
//! alone, as they are when an operator sets the time.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::time::Duration;
use tempfile::TempDir;
use tokio::time::sleep;

/// A process reads its offset again in each new second.
const TAKES_EFFECT_WITHIN: Duration = Duration::from_millis(1_100);

/// The clocks of a test's processes, by name.
#[derive(Debug)]
pub(crate) struct Clocks {
    library: PathBuf,
    folder: TempDir,
    /// The time that the test has skipped on all clocks, in seconds.
    skipped_s: i64,
    /// How far each clock is ahead of the right time, in seconds.
    errors_s: BTreeMap<String, i64>,
}

impl Clocks {
    /// Creates clocks that all show the right time. Panics if libfaketime is not installed.
    pub(crate) fn new() -> Self {
        let folders = std::fs::read_dir("/usr/lib").unwrap().flatten().map(|entry| entry.path());
        let mut libraries = folders.map(|folder| folder.join("faketime/libfaketimeMT.so.1"));
        let library = libraries.find(|path| path.is_file()).expect("libfaketime is missing: run `. .ci/tools`");
        Self { library, folder: tempfile::tempdir().unwrap(), skipped_s: 0, errors_s: BTreeMap::new() }
    }

    /// Returns a wrapper command that runs a program on the clock called `name`. The program keeps its process id.
    pub(crate) fn wrap(&mut self, name: &str) -> Vec<String> {
        self.errors_s.entry(name.to_owned()).or_default();
        self.write_offsets();
        let note_process_id = ["sh", "-c", r#"echo $$ >> "$0"; exec env "$@""#].map(str::to_owned);
        let arguments = [
            self.process_ids_file().display().to_string(),
            format!("LD_PRELOAD={}", self.library.display()),
            format!("FAKETIME_TIMESTAMP_FILE={}", self.folder.path().join(name).display()),
        ];
        let settings = ["FAKETIME_CACHE_DURATION=0", "FAKETIME_DONT_FAKE_MONOTONIC=1", "NO_FAKE_STAT=1"];
        note_process_id.into_iter().chain(arguments).chain(settings.map(str::to_owned)).collect()
    }

    /// Sets one clock `error_s` seconds ahead of the right time, and waits until its process uses the new time.
    pub(crate) async fn set_error(&mut self, name: &str, error_s: i64) {
        self.errors_s.insert(name.to_owned(), error_s);
        self.write_offsets();
        sleep(TAKES_EFFECT_WITHIN).await;
    }

    /// Moves all clocks forward, as if that much time had passed.
    pub(crate) async fn skip(&mut self, seconds: i64) {
        self.skipped_s += seconds;
        self.write_offsets();
        sleep(TAKES_EFFECT_WITHIN).await;
    }

    fn write_offsets(&self) {
        // Renaming keeps a process from reading an empty file.
        let next = self.folder.path().join("next");
        for (name, error_s) in &self.errors_s {
            std::fs::write(&next, format!("{:+}\n", self.skipped_s + error_s)).unwrap();
            std::fs::rename(&next, self.folder.path().join(name)).unwrap();
        }
    }

    fn process_ids_file(&self) -> PathBuf {
        self.folder.path().join("process-ids")
    }
}

impl Drop for Clocks {
    /// Removes the shared memory that libfaketime leaves behind when its process is killed.
    fn drop(&mut self) {
        for id in std::fs::read_to_string(self.process_ids_file()).unwrap_or_default().lines() {
            for name in [format!("faketime_shm_{id}"), format!("sem.faketime_sem_{id}")] {
                let _ = std::fs::remove_file(Path::new("/dev/shm").join(name));
            }
        }
    }
}
