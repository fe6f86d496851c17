//! Saving and loading the judging state. This private cache lets a node start by replaying only the entries since the
//! last save. It is never sent to, or trusted by, anyone else.
//!
//! A saved state consists of two byte strings, which the caller stores in two files:
//!
//! - The **journal** is append-only. It holds data that never changes: roll leaves, record ids, and which leaf admitted
//!   each voter. A national roll (69 MB) is written only once.
//! - The **head** is replaced whole on each save. It holds everything small, and the valid length of the journal.
//!
//! Data in the on-disk index ([`crate::disk_index`]) is in neither. The head lists the index's files, and each flush of
//! the index starts a new journal.
//!
//! ```text
//! State::save(mark) ─► Step { bytes to append to the journal, head, mark } … repeat until a step has a head
//! load(head, journal) ─► the state, and the mark from which the next save continues
//! ```
//!
//! | file | contents |
//! |---|---|
//! | `journal` | hash-chained blocks |
//! | `blocks` | reads and verifies those blocks |
//! | `head` | the stamp and checksum |
//! | `compact` | compact encodings for fields with millions of elements |
//!
//! # Crash cases
//! - After a crash before the head is replaced, the old head is still valid. The journal starts with the bytes that it
//!   refers to. Anything after them is ignored, and overwritten by the next save.
//! - Never replace the head until the journal is synced and the *store* is synced up to the state's size. The hash
//!   chain detects a head that refers to lost bytes, and comparing tree heads detects one that is ahead of its store,
//!   but either case costs a full replay.
//!
//! The entries are the source of truth, so a doubtful saved state is simply discarded, with a reason ([`SavedError`]).
//!
//! # Format
//! All integers are little-endian.
//!
//! - Head: `TAMGA/ST`, version u32, payload length u64, payload (CBOR, not the canonical subset), BLAKE3 of all
//!   preceding bytes.
//! - Journal: contiguous blocks of tag u32, payload length u32, payload, chain value (32 bytes). The chain value is the
//!   BLAKE3 hash (context `tamga 2025 saved state journal v1`) of previous chain value ‖ tag ‖ payload length ‖
//!   payload. The initial chain value is the hash of the election id.
//! - Roll block `TSR1`: station u32, then 16-byte roll leaves.
//! - Leaves block `TSL1`: first leaf u32, count u32, and that many 16-byte ids. Then, in ascending order, for each
//!   station with voters admitted by these leaves: station u32, count u32, and that many pairs of (roll position u32,
//!   leaf u32).

mod blocks;
pub(crate) mod compact;
mod head;
mod journal;

#[cfg(test)]
mod tests;

pub use head::HEAD_BYTES_MAX;

use crate::disk_index::{Catalogue, StateFolder, journal_name};
use crate::ids::{Digest, ElectionId};
use crate::judge::RULES_VERSION;
use crate::nodes::Nodes;
use crate::state::{SpillFile, State};
use crate::tree::{TreeHead, TreeSize};
use blocks::BlockReader;
use head::Stamp;
use std::collections::BTreeMap;
use std::io::{self, Read};
use std::sync::Arc;
use tamga_platform::disk::{DiskFile, Open};
use tamga_store::LogPosition;

/// The version of a saved state, covering both its format *and* its contents. Increase it whenever a rule's effect on
/// the state changes, or entries are read differently into the indexes. A state of another version is replayed.
const VERSION: u32 = 16;
/// The size of the read buffer for a saved state's journal, in bytes.
const READ_BYTES: usize = 1 << 20;

/// Records how much of a state has been written to its journal file, so that the next save can continue from there.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct Mark {
    journal_bytes: u64,
    /// The hash chain's value after the journal's last block, or `None` if there are no blocks.
    chain: Option<Digest>,
    /// The number of leaves whose record ids and voter admissions have been saved.
    leaves: u32,
    /// The number of roll leaves that have been written to the saved state's journal, by station.
    rolls: BTreeMap<u32, u32>,
    /// The number of roll amendments at the time of the save. An amendment shifts voters' positions on the roll, so the
    /// first save after an amendment has to start a new journal file. Doing so costs little, because the journal is
    /// short before voting starts and amendments are rare after the Roll seal.
    amendments: u64,
    /// The generation of the on-disk index, or 0 if there is no index. The journal holds the changes made since that
    /// generation.
    disk_index: u32,
}

impl Mark {
    /// Creates the progress marker for a state that has not been saved yet. The next save writes the journal from
    /// offset 0, whatever the file already contains.
    #[must_use]
    pub fn new() -> Self {
        Self::default()
    }

    /// Returns the length of the valid data in the saved state's journal, in bytes.
    #[must_use]
    pub const fn journal_bytes(&self) -> u64 {
        self.journal_bytes
    }

    /// Returns the number of ledger entries that have been saved so far.
    #[must_use]
    pub fn size(&self) -> TreeSize {
        // Any `u32` is far below the maximum tree size.
        TreeSize::new(u64::from(self.leaves)).unwrap_or(TreeSize::ZERO)
    }
}

/// The data to write in one step of saving the state. Write `append` to the journal first, and then `head` to the head
/// file.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct SaveStep {
    /// The offset at which to write `append` in the journal file. This is always where the journal's valid data ends.
    pub at: u64,
    /// The bytes to write to the journal, at most about 16 MB.
    pub append: Vec<u8>,
    /// The contents of the new head file, to be installed once the journal is durable. `None` means that more data must
    /// be appended to the journal first, in a further `SaveStep`.
    pub head: Option<Vec<u8>>,
    /// Records how much of the state is saved once `append` and `head` are on disk. Pass it to the next `State::save`
    /// call.
    pub mark: Mark,
}

impl State {
    /// Returns the next piece of data to write when saving this state incrementally. `mark` records how much has
    /// already been saved. If `mark` is ahead of this state, a new journal is started. `position` is the store's Raft
    /// log position, which is recorded in the head file.
    ///
    /// This method modifies nothing and reads no files, so it only borrows the state for long enough to copy the new
    /// data. Most calls take a few milliseconds. The last call of a save also encodes the head file, which takes tens
    /// of milliseconds for a national election (measured in `state_cache/tests.rs`).
    #[must_use]
    pub fn save(&self, mark: &Mark, position: Option<LogPosition>) -> SaveStep {
        let fresh = journal::empty_mark(self);
        let mark = if journal::continues(self, mark) { mark } else { &fresh };
        let at = mark.journal_bytes;
        let (append, mark) = journal::append(self, mark);
        let whole = journal::is_whole(self, &mark);
        let head = whole.then(|| {
            let stamp = Stamp {
                rules: self.rules(),
                election: self.election_id(),
                head: self.head(),
                position,
                journal_bytes: mark.journal_bytes,
                chain: mark.chain,
                disk_index: Catalogue::from_state(self),
            };
            head::seal(&stamp, self)
        });
        SaveStep { at, append, head, mark }
    }
}

/// A saved state that has been loaded.
#[derive(Debug, Clone)]
pub struct LoadedState {
    /// The loaded state. Before relying on it, compare its roots with the store's roots at the same size.
    pub state: State,
    /// How much of the state is already saved. Pass this to the next save, so that it appends to the cache's journal
    /// file.
    pub mark: Mark,
    /// The store's position in the replicated log when the state was saved.
    pub position: Option<LogPosition>,
}

/// The metadata of a saved state, which can be read without loading the journal.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Peek {
    /// The state's tree size and roots.
    pub head: TreeHead,
    /// The store's position in the replicated log when the state was saved.
    pub position: Option<LogPosition>,
    /// The valid length of the journal, in bytes.
    pub journal_bytes: u64,
}

/// Reads the metadata in a saved state's head file and verifies the file's checksum. Use this to compare the saved
/// state with the store before the expensive load.
///
/// # Errors
/// Returns the same errors as [`load`].
pub fn peek(head: &[u8], election: &ElectionId) -> Result<Peek, SavedError> {
    let (stamp, _) = head::open(head, election)?;
    Ok(Peek { head: stamp.head, position: stamp.position, journal_bytes: stamp.journal_bytes })
}

/// Reads the node registry from a saved state's head file.
///
/// # Errors
/// Returns the same errors as [`load`].
pub fn nodes(head: &[u8], election: &ElectionId) -> Result<Arc<Nodes>, SavedError> {
    Ok(head::open(head, election)?.1.signers.nodes)
}

/// Loads a saved state. Reads `journal` block by block, from its start up to the length given in the head.
///
/// This never panics on arbitrary input, and memory use grows only with bytes that have been read and verified.
///
/// # Errors
/// A [`SavedError`] if the saved state is unusable. The caller should then replay the entries.
pub fn load(head: &[u8], journal: &mut (dyn Read + Send), election: &ElectionId) -> Result<LoadedState, SavedError> {
    load_aside(head, journal, election, None)
}

/// Like [`load`], but keeps record ids and roll leaves in a file ([`State::keep_ids_aside`]), and uses two cores.
///
/// # Errors
/// Returns the same errors as [`load`].
pub fn load_aside(
    head: &[u8],
    journal: &mut (dyn Read + Send),
    election: &ElectionId,
    ids: Option<Box<dyn DiskFile>>,
) -> Result<LoadedState, SavedError> {
    let mut blocks = BlockReader::new(journal, *election, head::peek_journal_bytes(head).unwrap_or(0));
    let file = ids.map(|file| Arc::new(SpillFile::new(file)));
    let (stamp, mut state) = match &file {
        Some(file) => rayon::join(|| head::open(head, election), || blocks.read_ahead(file)).0?,
        None => head::open(head, election)?,
    };
    if stamp.disk_index.is_some() {
        return Err(SavedError::Shelf("it is loaded from its folder only".to_owned()));
    }
    if let Some(file) = file {
        state.spill_to(file);
    }
    fill(state, blocks, &stamp)
}

/// Loads the state saved in a folder, along with its on-disk index if it has one.
///
/// # Errors
/// Returns the same errors as [`load`]. If nothing is saved there, the error is [`SavedError::Io`] with kind
/// `NotFound`.
pub fn load_from(folder: &Arc<StateFolder>, election: &ElectionId) -> Result<LoadedState, SavedError> {
    let (stamp, mut state) = head::open(&folder.disk().read(&folder.head(), HEAD_BYTES_MAX)?, election)?;
    if let Some(disk_index) = &stamp.disk_index {
        disk_index.open(folder, &mut state).map_err(SavedError::Shelf)?;
    }
    let file = folder.disk().open(&folder.path().join(journal_name(state.index_generation())), Open::Read)?;
    let mut journal = io::BufReader::with_capacity(READ_BYTES, FileReader::new(file.as_ref()));
    let loaded = fill(state, BlockReader::new(&mut journal, *election, stamp.journal_bytes), &stamp);
    folder.failure().map_or(loaded, |why| Err(SavedError::Shelf(why.to_owned())))
}

fn fill(mut state: State, blocks: BlockReader<'_>, stamp: &Stamp) -> Result<LoadedState, SavedError> {
    let mark = journal::read(&mut state, blocks, stamp)?;
    check(&state, stamp)?;
    Ok(LoadedState { state, mark, position: stamp.position })
}

/// Checks that a loaded state is consistent with its journal and with the metadata in its head file.
fn check(state: &State, stamp: &Stamp) -> Result<(), SavedError> {
    let shape = |what: &str| Err(SavedError::Shape(what.to_owned()));
    if state.head() != stamp.head {
        return shape("the frontier does not give the head that the stamp names");
    }
    if state.election_id() != stamp.election {
        return shape("the state is of another election than the stamp says");
    }
    if state.rules() != stamp.rules {
        return shape("the state is judged by another version of the rules than the stamp says");
    }
    if state.log.ids.len() as u64 != stamp.head.size.get() {
        return shape("the journal has not one id for each leaf");
    }
    Ok(())
}

/// The reason why a saved state is discarded. No data is lost: a full replay of the entries rebuilds the same state.
#[derive(Debug, thiserror::Error, tamga_message::ToMessage)]
#[error_code("state_cache")]
pub enum SavedError {
    /// The head file is malformed or damaged.
    #[error("the head of the saved state is {0}")]
    Head(&'static str),
    /// The state was saved by software with a different state format.
    #[error("the saved state has version {found}; this software writes version {VERSION}")]
    Version {
        /// The format version in the file.
        found: u32,
    },
    /// The saved state uses a rules version that this software does not support.
    #[error(
        "the saved state was computed under rules version {found}; this software supports versions 1 to {RULES_VERSION}"
    )]
    Rules {
        /// The rules version that the saved state uses.
        found: u32,
    },
    /// The state belongs to another election.
    #[error("the saved state belongs to election {0}")]
    OtherElection(ElectionId),
    /// The saved state's journal file is shorter than expected.
    #[error("the journal of the saved state ends at byte {at} of {bytes}")]
    JournalShort {
        /// The byte offset of the incomplete block in the journal.
        at: u64,
        /// The expected length of the saved state's journal in bytes, according to its head file.
        bytes: u64,
    },
    /// The journal is damaged or does not match the head file.
    #[error("the journal of the saved state is damaged in the block at byte {at}: {what}")]
    Journal {
        /// The byte offset of the damaged block in the journal.
        at: u64,
        /// A description of the problem.
        what: &'static str,
    },
    /// The checksums are valid but the contents are inconsistent. This means a bug, or a file written by another
    /// program.
    #[error("the saved state contradicts itself: {0}")]
    Shape(String),
    /// A file of the on-disk index is missing or damaged.
    #[error("part of the saved state is in an on-disk index: {0}")]
    Shelf(String),
    /// Reading failed.
    #[error("the saved state cannot be read: {0}")]
    Io(#[from] io::Error),
}

/// Adapts a `DiskFile` to `Read`, for use with [`load`].
#[derive(Debug)]
pub struct FileReader<'a> {
    file: &'a dyn DiskFile,
    at: u64,
}

impl<'a> FileReader<'a> {
    /// Creates a reader positioned at the start of the file.
    #[must_use]
    pub const fn new(file: &'a dyn DiskFile) -> Self {
        Self { file, at: 0 }
    }
}

impl Read for FileReader<'_> {
    fn read(&mut self, buf: &mut [u8]) -> io::Result<usize> {
        let read = self.file.read_at(buf, self.at)?;
        self.at += read as u64;
        Ok(read)
    }
}
