//! Stores records on the device until their receipts verify, so that a lost connection never loses a signed record.
//!
//! The spool is one append-only file: a header (magic and election id) followed by frames.
//!
//! ```text
//! "TSPF" │ length u32 │ CRC-32C of kind and body u32 │ kind u8 │ body          (little-endian)
//! ```
//!
//! Kind 1 stores a submission, and kind 2 removes a record by id. Every append is synced before it returns, so only the
//! last frame can be torn. A bad frame followed by a valid one is corruption, which is reported and never skipped.
//! If the spool has a note of its synced length, as a station's does, damage at its end is reported too.
//!
//! Each author's newest record stays in the file after removal, because the author's next record continues from its
//! numbers. Otherwise a device would sign number 1 again after a restart, and the ledger would reject it.

use std::collections::{BTreeMap, BTreeSet};
use std::io;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use tamga_ledger::ids::{ElectionId, KeyId, RecordId};
use tamga_ledger::receipt::VerifiedReceipt;
use tamga_ledger::submission::{LARGE_SUBMISSION_BYTES_MAX, Submission};
use tamga_platform::disk::{Disk, DiskFile, Open};
use tamga_platform::stored::{StoredError, SyncedLength};

/// The maximum size of a spool file, in bytes.
pub const SPOOL_BYTES_MAX: u64 = 64 << 20;
/// The minimum size, in bytes, at which a spool file is worth compacting.
const COMPACT_BYTES_MIN: u64 = 1 << 20;

const MAGIC: &[u8; 8] = b"TSPOOL1\n";
const HEADER_BYTES: u64 = 40;
const FRAME_MAGIC: &[u8; 4] = b"TSPF";
const FRAME_HEAD_BYTES: usize = 13;
const BODY_BYTES_MAX: usize = LARGE_SUBMISSION_BYTES_MAX;
const KEPT: u8 = 1;
const FORGOTTEN: u8 = 2;

/// The reason a spool (a device's on-disk queue of undelivered records) cannot be used.
#[derive(Debug, thiserror::Error, tamga_message::ToMessage)]
#[error_code("spool")]
#[non_exhaustive]
pub enum SpoolError {
    /// The disk failed. The spool accepts no more writes, because the file's state is unknown.
    #[error("{what} {path}: {error}; stop and reopen the spool")]
    Io {
        /// The operation that failed.
        what: &'static str,
        /// The spool file.
        path: PathBuf,
        /// The underlying I/O error.
        error: io::Error,
    },
    /// Data that was already synced to disk is corrupt.
    #[error(
        "{path} is damaged at byte {offset}: {what}; keep a copy of the file, and submit the records that are still \
         readable"
    )]
    Damaged {
        /// The spool file.
        path: PathBuf,
        /// The byte offset of the damage.
        offset: u64,
        /// A description of the damage.
        what: &'static str,
    },
    /// The file belongs to another election.
    #[error("{path} is the spool of election {found}")]
    OtherElection {
        /// The spool file.
        path: PathBuf,
        /// The election that the file belongs to.
        found: ElectionId,
    },
    /// The spool has reached its maximum size.
    #[error("the spool has reached {SPOOL_BYTES_MAX} bytes; deliver the queued records before adding more")]
    Full,
    /// The submission exceeds the size limit of its kind, so no node would take it.
    #[error("the submission is {bytes} bytes long; nodes accept at most {max}")]
    TooLong {
        /// The submission's size in bytes.
        bytes: usize,
        /// The maximum size, in bytes.
        max: usize,
    },
    /// An earlier write failed, so the spool accepts no more writes.
    #[error("an earlier write failed; reopen the spool")]
    Failed,
    /// The file has lost records at its end, or the note of its length cannot be used.
    #[error(transparent)]
    Stored(#[from] StoredError),
}

/// The state of the spool when it was opened.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct SpoolOpened {
    /// The number of records awaiting delivery.
    pub waiting: usize,
    /// The number of bytes discarded from the end of the spool because the last append was incomplete. That append was
    /// never reported as successful.
    pub cut_bytes: u64,
}

#[derive(Debug, Clone, Copy)]
struct FrameLocation {
    offset: u64,
    length: usize,
}

/// An open spool: a device's on-disk queue of undelivered records. It must have a single owner in a single process.
#[derive(Debug)]
pub struct Spool {
    disk: Arc<dyn Disk>,
    path: PathBuf,
    election: ElectionId,
    /// `None` only after a compaction has failed on Windows.
    file: Option<Box<dyn DiskFile>>,
    end: u64,
    /// The record id and file location of each undelivered submission, in order of arrival.
    waiting: BTreeMap<u64, (RecordId, FrameLocation)>,
    /// The total size of the waiting submissions, in bytes.
    waiting_bytes: u64,
    orders: BTreeMap<RecordId, u64>,
    next: u64,
    /// Each author's record with the highest sequence number, whether or not it still awaits delivery.
    newest: BTreeMap<KeyId, NewestRecord>,
    /// Whether the spool keeps a note of its synced length.
    notes_length: bool,
    failed: bool,
}

#[derive(Debug, Clone, Copy)]
struct NewestRecord {
    sequence: u64,
    id: RecordId,
    location: FrameLocation,
}

impl Spool {
    /// Opens or creates a spool and loads its waiting records.
    ///
    /// # Errors
    /// [`SpoolError`] if the file cannot be accessed, is corrupt or belongs to another election.
    pub fn open(disk: Arc<dyn Disk>, path: &Path, election: ElectionId) -> Result<(Self, SpoolOpened), SpoolError> {
        let io = |what| move |error| SpoolError::Io { what, path: path.to_owned(), error };
        let folder = path.parent().unwrap_or_else(|| Path::new("."));
        disk.create_dir_all(folder).map_err(io("create the folder of"))?;
        let file = disk.open(path, Open::ReadWrite).map_err(io("open"))?;
        let mut spool = Self {
            disk,
            path: path.to_owned(),
            election,
            file: Some(file),
            end: 0,
            waiting: BTreeMap::new(),
            waiting_bytes: 0,
            orders: BTreeMap::new(),
            next: 0,
            newest: BTreeMap::new(),
            notes_length: false,
            failed: false,
        };
        let cut_bytes = spool.recover()?;
        spool.disk.sync_dir(folder).map_err(io("sync the folder of"))?;
        let opened = SpoolOpened { waiting: spool.waiting.len(), cut_bytes };
        Ok((spool, opened))
    }

    /// Starts a note of the synced length, which every later owner of the file checks and keeps up to date.
    pub(crate) fn start_noting_length(&mut self) {
        self.notes_length = true;
        self.note_length();
    }

    fn note_length(&self) {
        if self.notes_length {
            self.synced_length().advance(self.end);
        }
    }

    fn synced_length(&self) -> SyncedLength<'_> {
        SyncedLength::new(&*self.disk, &self.path)
    }

    /// Stores a submission durably. Storing the same record again has no effect.
    ///
    /// # Errors
    /// [`SpoolError`] if the spool is full or a write fails. The submission is then not stored.
    pub fn keep(&mut self, submission: &Submission) -> Result<RecordId, SpoolError> {
        let id = submission.signed.id();
        if self.orders.contains_key(&id) {
            return Ok(id);
        }
        let body = submission.to_bytes();
        // The next open could not read such a frame, and would take it for damage.
        if body.len() > submission.bytes_max() {
            return Err(SpoolError::TooLong { bytes: body.len(), max: submission.bytes_max() });
        }
        if self.end + (FRAME_HEAD_BYTES + body.len()) as u64 > SPOOL_BYTES_MAX {
            self.compact()?;
        }
        let location = self.append(KEPT, &body)?;
        self.remember(submission, location);
        Ok(id)
    }

    /// Removes a record from the spool, given its verified receipt, and returns whether it was still awaiting delivery.
    ///
    /// # Errors
    /// [`SpoolError`] if the spool cannot be written.
    pub fn settle(&mut self, receipt: &VerifiedReceipt) -> Result<bool, SpoolError> {
        Ok(self.settle_all([receipt])? > 0)
    }

    /// Removes several records from the spool, given their receipts, and returns how many were still awaiting delivery.
    ///
    /// # Errors
    /// [`SpoolError`] if the spool cannot be written.
    pub fn settle_all<'a>(
        &mut self,
        receipts: impl IntoIterator<Item = &'a VerifiedReceipt>,
    ) -> Result<usize, SpoolError> {
        self.forget(receipts.into_iter().map(VerifiedReceipt::record_id))
    }

    /// Removes a record that the ledger will not accept, and returns whether it was in the spool. Only call this when
    /// an operator asks.
    ///
    /// # Errors
    /// [`SpoolError`] if the spool cannot be written.
    pub fn withdraw(&mut self, record: &RecordId) -> Result<bool, SpoolError> {
        Ok(self.forget([*record])? > 0)
    }

    fn forget(&mut self, records: impl IntoIterator<Item = RecordId>) -> Result<usize, SpoolError> {
        let records: BTreeSet<_> = records.into_iter().filter(|record| self.orders.contains_key(record)).collect();
        // After a crash before the removal is durable, the records are resubmitted, and the ledger answers as before.
        let are_many = records.len() > 1;
        for record in &records {
            if !are_many {
                self.append(FORGOTTEN, record.as_ref())?;
            }
            self.drop_waiting(record);
        }
        // Rewrite the file to remove several records. Syncing each frame would take seconds, and frames that share a
        // sync could be torn in the middle.
        if are_many || (self.end > COMPACT_BYTES_MIN && self.waiting_bytes < self.end / 4) {
            self.compact()?;
        }
        Ok(records.len())
    }

    fn drop_waiting(&mut self, record: &RecordId) {
        if let Some((_, location)) = self.orders.remove(record).and_then(|order| self.waiting.remove(&order)) {
            self.waiting_bytes -= location.length as u64;
        }
    }

    /// Returns the ids of the waiting records, oldest first.
    #[must_use]
    pub fn waiting(&self) -> Vec<RecordId> {
        self.waiting.values().map(|(id, _)| *id).collect()
    }

    /// Returns a waiting record's position in arrival order, which never changes.
    pub(crate) fn position_of(&self, record: &RecordId) -> Option<u64> {
        self.orders.get(record).copied()
    }

    /// Returns the ids of the undelivered records at queue positions `from..to`.
    pub(crate) fn waiting_between(&self, from: u64, to: u64) -> Vec<RecordId> {
        self.waiting.range(from..to.max(from)).map(|(_, (id, _))| *id).collect()
    }

    /// Returns the number of records awaiting delivery.
    #[must_use]
    pub fn len(&self) -> usize {
        self.waiting.len()
    }

    /// Returns whether no records are awaiting delivery.
    #[must_use]
    pub fn is_empty(&self) -> bool {
        self.waiting.is_empty()
    }

    /// Returns a waiting submission, or `None` if it is not in the spool.
    ///
    /// # Errors
    /// [`SpoolError::Io`] if reading fails, or [`SpoolError::Damaged`] if the stored bytes are corrupt.
    pub fn submission(&self, record: &RecordId) -> Result<Option<Submission>, SpoolError> {
        let location = self.orders.get(record).and_then(|order| self.waiting.get(order));
        location.map(|(_, location)| self.read(record, *location)).transpose()
    }

    /// Of all the author's records that this spool has ever stored, returns the one with the highest sequence number.
    ///
    /// # Errors
    /// [`SpoolError::Io`] if reading fails, or [`SpoolError::Damaged`] if the stored bytes are corrupt.
    pub fn newest_of(&self, author: &KeyId) -> Result<Option<Submission>, SpoolError> {
        self.newest.get(author).map(|newest| self.read(&newest.id, newest.location)).transpose()
    }

    fn read(&self, record: &RecordId, location: FrameLocation) -> Result<Submission, SpoolError> {
        let bytes = self.body(location)?;
        let submission = Submission::from_bytes(&bytes).ok().filter(|submission| submission.signed.id() == *record);
        submission.ok_or_else(|| self.damaged(location.offset, "a kept submission is not what was written"))
    }

    fn file(&self) -> Result<&dyn DiskFile, SpoolError> {
        self.file.as_deref().ok_or(SpoolError::Failed)
    }

    fn body(&self, location: FrameLocation) -> Result<Vec<u8>, SpoolError> {
        let mut bytes = vec![0; location.length];
        self.file()?.read_exact_at(&mut bytes, location.offset).map_err(|error| self.io("read", error))?;
        Ok(bytes)
    }

    fn remember(&mut self, submission: &Submission, location: FrameLocation) {
        let id = submission.signed.id();
        self.waiting.insert(self.next, (id, location));
        self.waiting_bytes += location.length as u64;
        self.orders.insert(id, self.next);
        self.next += 1;
        let record = submission.signed.parse().ok();
        let Some((record, author)) = record.and_then(|record| record.author_key().map(|author| (record, author)))
        else {
            return;
        };
        let newest = NewestRecord { sequence: record.sequence, id, location };
        let known = self.newest.entry(author).or_insert(newest);
        if known.sequence <= newest.sequence {
            *known = newest;
        }
    }

    fn append(&mut self, kind: u8, body: &[u8]) -> Result<FrameLocation, SpoolError> {
        if self.failed {
            return Err(SpoolError::Failed);
        }
        let frame = frame(kind, body);
        if self.end + frame.len() as u64 > SPOOL_BYTES_MAX {
            return Err(SpoolError::Full);
        }
        self.failed = true;
        // A crash before the sync completes may tear the frame, which the next open truncates.
        self.file()?.write_all_at(&frame, self.end).map_err(|error| self.io("write", error))?;
        self.file()?.sync_data().map_err(|error| self.io("sync", error))?;
        self.failed = false;
        let location = FrameLocation { offset: self.end + FRAME_HEAD_BYTES as u64, length: body.len() };
        self.end += frame.len() as u64;
        self.note_length();
        Ok(location)
    }

    /// Resumes after a failed write, by copying the synced records into a new file. Does nothing if none has failed.
    pub(crate) fn resume_after_failure(&mut self) -> Result<(), SpoolError> {
        if !std::mem::take(&mut self.failed) {
            return Ok(());
        }
        let rewritten = self.compact();
        self.failed = rewritten.is_err();
        rewritten
    }

    /// Rewrites the file with only the waiting records and each author's newest record.
    fn compact(&mut self) -> Result<(), SpoolError> {
        if self.failed {
            return Err(SpoolError::Failed);
        }
        let mut bytes = self.header();
        let mut newest = self.newest.clone();
        for newest in newest.values_mut().filter(|newest| !self.orders.contains_key(&newest.id)) {
            let body = self.body(newest.location)?;
            newest.location.offset = (bytes.len() + FRAME_HEAD_BYTES) as u64;
            bytes.extend_from_slice(&frame(KEPT, &body));
            bytes.extend_from_slice(&frame(FORGOTTEN, newest.id.as_ref()));
        }
        let mut places = BTreeMap::new();
        for (order, (id, location)) in &self.waiting {
            let body = self.body(*location)?;
            let location = FrameLocation { offset: (bytes.len() + FRAME_HEAD_BYTES) as u64, length: body.len() };
            places.insert(*order, (*id, location));
            newest.values_mut().filter(|newest| newest.id == *id).for_each(|newest| newest.location = location);
            bytes.extend_from_slice(&frame(KEPT, &body));
        }
        self.failed = true;
        if self.notes_length {
            self.synced_length().reset()?;
        }
        // Where possible, the old file stays open, so that its records can still be delivered if replacing it fails.
        if !tamga_platform::disk::CAN_REPLACE_OPEN_FILES {
            self.file = None;
        }
        self.disk.replace(&self.path, &bytes).map_err(|error| self.io("replace", error))?;
        self.file = Some(self.disk.open(&self.path, Open::ReadWrite).map_err(|error| self.io("open", error))?);
        self.failed = false;
        (self.waiting, self.newest, self.end) = (places, newest, bytes.len() as u64);
        self.note_length();
        Ok(())
    }

    fn header(&self) -> Vec<u8> {
        [&MAGIC[..], self.election.as_ref()].concat()
    }

    /// Loads the file, truncates a torn final frame and returns how many bytes were removed.
    fn recover(&mut self) -> Result<u64, SpoolError> {
        let length = self.file()?.len().map_err(|error| self.io("read", error))?;
        if length > SPOOL_BYTES_MAX + BODY_BYTES_MAX as u64 {
            return Err(self.damaged(SPOOL_BYTES_MAX, "longer than a spool can be"));
        }
        let synced = self.synced_length().read()?;
        self.notes_length = synced.is_some();
        if Some(length) < synced {
            return Err(self.synced_length().shortfall().into());
        }
        if length < HEADER_BYTES {
            // The file is new, or a crash interrupted its creation. Either way, it holds no records.
            let header = self.header();
            self.file()?.write_all_at(&header, 0).map_err(|error| self.io("write", error))?;
            self.file()?.sync_data().map_err(|error| self.io("sync", error))?;
            self.end = HEADER_BYTES;
            return Ok(length);
        }
        let mut bytes = vec![0; usize::try_from(length).unwrap_or(0)];
        self.file()?.read_exact_at(&mut bytes, 0).map_err(|error| self.io("read", error))?;
        self.check_header(&bytes)?;
        let mut at = HEADER_BYTES as usize;
        while let Some((kind, body)) = parse(bytes.get(at..).unwrap_or_default()) {
            self.replay(kind, body, at)?;
            at += FRAME_HEAD_BYTES + body.len();
        }
        if (at + 1..bytes.len()).any(|later| bytes.get(later..).and_then(parse).is_some()) {
            return Err(self.damaged(at as u64, "a frame is damaged, and whole ones follow it"));
        }
        self.end = at as u64;
        if Some(self.end) < synced {
            return Err(self.synced_length().shortfall().into());
        }
        if self.end < length {
            self.file()?.set_len(self.end).map_err(|error| self.io("cut", error))?;
        }
        // An earlier process's writes may be only in the page cache. They count as stored from now on, so force them to
        // disk.
        self.file()?.write_again(0, self.end).map_err(|error| self.io("write", error))?;
        self.file()?.sync_data().map_err(|error| self.io("sync", error))?;
        Ok(length - self.end)
    }

    fn check_header(&self, bytes: &[u8]) -> Result<(), SpoolError> {
        let (magic, rest) = bytes.split_at_checked(MAGIC.len()).unwrap_or_default();
        if magic != MAGIC {
            return Err(self.damaged(0, "not a spool"));
        }
        match rest.get(..ElectionId::LEN).and_then(|id| ElectionId::try_from(id).ok()) {
            Some(found) if found == self.election => Ok(()),
            Some(found) => Err(SpoolError::OtherElection { path: self.path.clone(), found }),
            None => Err(self.damaged(0, "not a spool")),
        }
    }

    fn replay(&mut self, kind: u8, body: &[u8], at: usize) -> Result<(), SpoolError> {
        match kind {
            KEPT => {
                let submission = Submission::from_bytes(body);
                let submission = submission.map_err(|_| self.damaged(at as u64, "a kept submission cannot be read"))?;
                let location = FrameLocation { offset: (at + FRAME_HEAD_BYTES) as u64, length: body.len() };
                self.remember(&submission, location);
                Ok(())
            }
            FORGOTTEN => {
                let id = RecordId::try_from(body).map_err(|_| self.damaged(at as u64, "a record id has 32 bytes"))?;
                self.drop_waiting(&id);
                Ok(())
            }
            _ => Err(self.damaged(at as u64, "a frame of an unknown kind")),
        }
    }

    fn io(&self, what: &'static str, error: io::Error) -> SpoolError {
        SpoolError::Io { what, path: self.path.clone(), error }
    }

    fn damaged(&self, offset: u64, what: &'static str) -> SpoolError {
        SpoolError::Damaged { path: self.path.clone(), offset, what }
    }
}

fn frame(kind: u8, body: &[u8]) -> Vec<u8> {
    let sum = crc32c::crc32c_append(crc32c::crc32c(&[kind]), body);
    let mut frame = Vec::with_capacity(FRAME_HEAD_BYTES + body.len());
    frame.extend_from_slice(FRAME_MAGIC);
    // The length fits in a `u32`, because a body is a submission or an id.
    frame.extend_from_slice(&(body.len() as u32).to_le_bytes());
    frame.extend_from_slice(&sum.to_le_bytes());
    frame.push(kind);
    frame.extend_from_slice(body);
    frame
}

/// Parses the frame at the start of `bytes`, if it is complete and valid.
fn parse(bytes: &[u8]) -> Option<(u8, &[u8])> {
    let rest = bytes.strip_prefix(FRAME_MAGIC)?;
    let (length, rest) = rest.split_first_chunk::<4>()?;
    let (sum, rest) = rest.split_first_chunk::<4>()?;
    let (kind, rest) = rest.split_first()?;
    let length = usize::try_from(u32::from_le_bytes(*length)).ok().filter(|length| *length <= BODY_BYTES_MAX)?;
    let body = rest.get(..length)?;
    let good = crc32c::crc32c_append(crc32c::crc32c(&[*kind]), body) == u32::from_le_bytes(*sum);
    good.then_some((*kind, body))
}
