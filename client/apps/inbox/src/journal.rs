//! The append-only file of everything that has happened to the copies.
//!
//! Each line is a checksum, a space and a JSON object. Several processes may share the file: a writer holds the
//! inbox's lock file while it reads the new lines and appends its own. It syncs afterwards, without any lock that
//! writers need, so one sync covers all the lines that were appended while the previous one ran.
//!
//! | a crash leaves | the next writer |
//! |---|---|
//! | whole lines that were not synced | keeps them; they were never acknowledged, and a repeated upload finds them |
//! | an invalid line, and perhaps valid ones after it | moves them to `journal.cut-OFFSET` |
//! | an invalid line that a later line says was synced | refuses to continue, because this is damage |
//!
//! An inbox also refuses to open if the valid lines end before the length that `journal.synced` notes.
//!
//! Erasing appends [`Event::Erased`], and then replaces the file with one whose lines have the same offsets. A process
//! that reads this event opens the file again, and continues where it was.

use crate::InboxError;
use crate::copies::Event;
use parking_lot::Mutex;
use serde::{Deserialize, Serialize};
use std::io;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use tamga_platform::disk::{Disk, DiskFile, Open};
use tamga_platform::stored::{StoredError, SyncedLength};
use tokio::sync::watch;

pub(crate) const JOURNAL_FILE: &str = "journal";
/// The length of a line's checksum, in hexadecimal digits.
const CHECKSUM_DIGITS: usize = 16;
const BYTES_MAX: u64 = 1 << 30;

#[derive(Serialize, Deserialize)]
struct Line<E> {
    /// How many of the file's bytes were known to be durable when this line was written.
    synced: u64,
    event: E,
}

pub(crate) struct Journal {
    path: PathBuf,
    file: Mutex<Arc<dyn DiskFile>>,
    /// Whether the open file may have been replaced.
    is_stale: AtomicBool,
    /// The length of the lines that this process has read or written.
    length: AtomicU64,
    synced: AtomicU64,
    /// Held during a sync.
    syncing: Mutex<()>,
    has_failed: watch::Sender<bool>,
}

impl Journal {
    pub(crate) fn open(disk: &dyn Disk, folder: &Path) -> Result<Self, StoredError> {
        let path = folder.join(JOURNAL_FILE);
        // The file is created with the inbox. If it has been lost, starting an empty one would hide that.
        let file = disk.open(&path, Open::Read).and_then(|_| disk.open(&path, Open::ReadWrite));
        let file = file.map_err(|error| StoredError::Unreadable { path: path.clone(), error })?;
        let has_failed = watch::Sender::new(false);
        Ok(Self {
            path,
            file: Mutex::new(file.into()),
            is_stale: false.into(),
            length: 0.into(),
            synced: 0.into(),
            syncing: Mutex::new(()),
            has_failed,
        })
    }

    fn file(&self) -> Arc<dyn DiskFile> {
        Arc::clone(&self.file.lock())
    }

    /// Opens the file again if it may have been replaced, and returns whether it did. Only the holder of the lock file
    /// can be sure that the replacement is over.
    pub(crate) fn reopen_if_stale(&self, disk: &dyn Disk, is_locked: bool) -> io::Result<bool> {
        let is_stale = self.is_stale.load(Ordering::SeqCst);
        if is_stale {
            *self.file.lock() = disk.open(&self.path, Open::ReadWrite)?.into();
            // The other process may have stopped before its renaming was durable.
            if let Some(folder) = self.path.parent().filter(|_| is_locked) {
                disk.sync_dir(folder)?;
            }
            self.is_stale.store(!is_locked, Ordering::SeqCst);
        }
        Ok(is_stale)
    }

    /// Replaces every event with what `redact` makes of it, which must not be longer. The caller must hold the lock
    /// file, and have appended [`Event::Erased`].
    pub(crate) fn redact(&self, disk: &dyn Disk, redact: impl Fn(Event) -> Event) -> Result<(), InboxError> {
        let mut redacted = Vec::new();
        for text in disk.read(&self.path, BYTES_MAX)?.split_inclusive(|byte| *byte == b'\n') {
            let old = verify_line(text).ok_or_else(|| self.damage())?;
            let Line { synced, event } = serde_json::from_slice(old).map_err(|_| self.damage())?;
            let json = serde_json::to_vec(&Line { synced, event: redact(event) }).ok();
            let mut json = json.filter(|json| json.len() <= old.len()).ok_or_else(|| self.damage())?;
            json.resize(old.len(), b' ');
            redacted.extend(format_line(&json));
        }
        self.is_stale.store(true, Ordering::SeqCst);
        Ok(disk.replace(&self.path, &redacted)?)
    }

    pub(crate) fn synced_length<'a>(&'a self, disk: &'a dyn Disk) -> SyncedLength<'a> {
        SyncedLength::new(disk, &self.path)
    }

    pub(crate) fn length(&self) -> u64 {
        self.length.load(Ordering::SeqCst)
    }

    /// Passes the events that other processes have appended to `apply`, and returns the bytes after them. Unless the
    /// caller holds the lock file, those may be a line that is still being written.
    ///
    /// The caller must not call this, `cut_tail` or `append` from two threads at once.
    pub(crate) fn read_new(
        &self,
        mut apply: impl FnMut(Event) -> Result<(), InboxError>,
    ) -> Result<Vec<u8>, InboxError> {
        self.check_health()?;
        let start = self.length();
        let new = self.file().len()?.checked_sub(start).filter(|new| *new <= BYTES_MAX).ok_or_else(|| self.damage())?;
        let mut bytes = vec![0; new as usize];
        let read = self
            .file()
            .read_at(&mut bytes, start)
            .map_err(|error| StoredError::Unreadable { path: self.path.clone(), error })?;
        bytes.truncate(read);
        for text in bytes.split_inclusive(|byte| *byte == b'\n') {
            let Some(json) = verify_line(text) else { break };
            let event = serde_json::from_slice::<Line<Event>>(json).map_err(|_| self.damage())?.event;
            self.is_stale.fetch_or(matches!(event, Event::Erased), Ordering::SeqCst);
            apply(event)?;
            self.length.fetch_add(text.len() as u64, Ordering::SeqCst);
        }
        Ok(bytes.split_off((self.length() - start) as usize))
    }

    /// Removes what a crash left after the last valid line. The caller must hold the lock file.
    pub(crate) fn cut_tail(&self, disk: &dyn Disk, tail: &[u8]) -> Result<(), InboxError> {
        if tail.is_empty() {
            return Ok(());
        }
        let length = self.length();
        let later = tail.split_inclusive(|byte| *byte == b'\n').filter_map(verify_line);
        if later.filter_map(|json| serde_json::from_slice::<Line<Event>>(json).ok()).any(|line| line.synced > length) {
            return Err(self.damage());
        }
        // Damage to the very last lines can look like a crash, so their bytes are kept.
        disk.replace(&self.path.with_extension(format!("cut-{length}")), tail)?;
        self.file().set_len(length)?;
        // Otherwise another crash could bring the old lines back, after new ones.
        self.stop_on_error(self.file().sync_data())
    }

    /// Appends an event, which is not durable until [`sync`](Self::sync). The caller must hold the lock file.
    pub(crate) fn append(&self, event: &Event) -> io::Result<()> {
        let json = serde_json::to_vec(&Line { synced: self.synced.load(Ordering::SeqCst), event })?;
        let text = format_line(&json);
        self.file().write_all_at(&text, self.length())?;
        self.length.fetch_add(text.len() as u64, Ordering::SeqCst);
        Ok(())
    }

    /// Marks the file's content as unwritten, because an earlier process may have stopped after a failed sync.
    pub(crate) fn write_again(&self) -> io::Result<()> {
        self.file().write_again(0, self.length())
    }

    /// Makes every event that this process has seen durable.
    pub(crate) fn sync(&self, disk: &dyn Disk) -> Result<(), InboxError> {
        let needed = self.length();
        let _syncing = self.syncing.lock();
        self.check_health()?;
        if self.synced.load(Ordering::SeqCst) < needed {
            let length = self.length();
            self.stop_on_error(self.file().sync_data())?;
            self.synced.store(length, Ordering::SeqCst);
            self.synced_length(disk).advance(length);
        }
        Ok(())
    }

    /// Refuses all further work if a sync has failed. A second attempt could report success for data that is gone.
    pub(crate) fn stop_on_error(&self, synced: io::Result<()>) -> Result<(), InboxError> {
        if synced.is_err() {
            self.has_failed.send_replace(true);
        }
        Ok(synced?)
    }

    pub(crate) async fn wait_for_failure(&self) {
        // The sender lives as long as `self`.
        let _ = self.has_failed.subscribe().wait_for(|has_failed| *has_failed).await;
    }

    pub(crate) fn check_health(&self) -> Result<(), InboxError> {
        if *self.has_failed.borrow() { Err(InboxError::Failed) } else { Ok(()) }
    }

    pub(crate) fn damage(&self) -> InboxError {
        InboxError::Damaged { file: self.path.display().to_string() }
    }
}

fn format_line(json: &[u8]) -> Vec<u8> {
    [checksum(json).as_bytes(), b" ", json, b"\n"].concat()
}

fn checksum(json: &[u8]) -> String {
    blake3::hash(json).to_hex()[..CHECKSUM_DIGITS].to_owned()
}

/// Returns a line's JSON, if the line is complete and its checksum is right.
fn verify_line(text: &[u8]) -> Option<&[u8]> {
    let (stated, rest) = text.strip_suffix(b"\n")?.split_at_checked(CHECKSUM_DIGITS)?;
    rest.strip_prefix(b" ").filter(|json| checksum(json).as_bytes() == stated)
}
