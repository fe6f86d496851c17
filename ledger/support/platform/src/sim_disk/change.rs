//! The operations that modify a volume, and the changes that are pending until a sync.

use std::sync::Arc;

use super::content::{SECTOR_BYTES, Sector};

/// The inode number of a file or folder. It is never reused.
pub(super) type Ino = u64;

/// An operation on a volume. Applying the same operations in order to the same initial volume gives the same result.
#[derive(Debug, Clone)]
pub(super) enum Action {
    /// Creates a folder. If `durable` is set, it behaves as if it had always existed.
    MakeFolder {
        parent: Ino,
        name: String,
        durable: bool,
    },
    Create {
        folder: Ino,
        name: String,
    },
    Rename {
        from: (Ino, String),
        to: (Ino, String),
    },
    Remove {
        folder: Ino,
        name: String,
    },
    SyncFolder {
        folder: Ino,
    },
    Write {
        file: Ino,
        offset: u64,
        bytes: Arc<[u8]>,
        fate: Fate,
    },
    SetLen {
        file: Ino,
        len: u64,
    },
    Sync {
        file: Ino,
    },
    /// A file sync that fails. `seed` decides which unsynced sectors still reach the disk. Afterwards, none of the
    /// file's sectors is waiting to be written.
    FailSync {
        file: Ino,
        seed: u64,
    },
    /// Flips bits in the durable data.
    Rot {
        file: Ino,
        offset: u64,
        mask: u8,
    },
    /// Drops the clean pages from the page cache, so that reads show the durable data.
    Evict,
}

/// Where a write ends up on the disk, regardless of what the page cache shows.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Fate {
    /// The write reaches the disk at the intended location.
    Good,
    /// The file's sectors `from..to` never reach the disk.
    Lost { from: u64, to: u64 },
    /// The whole write reaches the disk, but in this file and at this offset instead of the intended ones.
    Misdirected { file: Ino, offset: u64 },
}

/// An unsynced change to a file.
#[derive(Debug, Clone)]
pub(super) struct PendingChange {
    pub(super) stamp: u64,
    pub(super) what: FileChange,
}

#[derive(Debug, Clone)]
pub(super) enum FileChange {
    Write { offset: u64, bytes: Arc<[u8]>, fate: Fate },
    SetLen { from: u64, to: u64 },
}

impl FileChange {
    /// Returns the sectors that this change is meant to modify, even if the write is misdirected.
    pub(super) fn sectors(&self) -> std::ops::Range<u64> {
        match self {
            Self::Write { fate: Fate::Misdirected { .. }, .. } => 0..0,
            Self::Write { offset, bytes, .. } => {
                offset / SECTOR_BYTES..(offset + bytes.len() as u64).div_ceil(SECTOR_BYTES)
            }
            Self::SetLen { from, to } => (*to).min(*from) / SECTOR_BYTES..from.div_ceil(SECTOR_BYTES),
        }
    }

    pub(super) fn touches(&self, sector: u64) -> bool {
        let lost = matches!(self, Self::Write { fate: Fate::Lost { from, to }, .. } if (*from..*to).contains(&sector));
        !lost && self.sectors().contains(&sector)
    }

    /// Returns the file's length after this change, given its previous length.
    pub(super) fn length(&self, len: u64) -> u64 {
        match self {
            Self::Write { offset, bytes, .. } => len.max(offset + bytes.len() as u64),
            Self::SetLen { to, .. } => *to,
        }
    }

    /// Applies this change to `sector`, the contents of the file's sector at index `number`.
    pub(super) fn apply(&self, number: u64, sector: &mut Sector) {
        let start = number * SECTOR_BYTES;
        match self {
            Self::Write { offset, bytes, .. } => {
                let from = start.max(*offset);
                let to = (start + SECTOR_BYTES).min(offset + bytes.len() as u64);
                if from < to {
                    let source = &bytes[(from - offset) as usize..(to - offset) as usize];
                    sector[(from - start) as usize..(to - start) as usize].copy_from_slice(source);
                }
            }
            Self::SetLen { to, .. } => sector[to.saturating_sub(start).min(SECTOR_BYTES) as usize..].fill(0),
        }
    }
}

/// An unsynced change to a folder's entries.
#[derive(Debug, Clone)]
pub(super) struct PendingNameChange {
    pub(super) stamp: u64,
    pub(super) what: NameChange,
}

#[derive(Debug, Clone)]
pub(super) enum NameChange {
    Link { name: String, ino: Ino },
    Unlink { name: String },
    Rename { from: String, to: String, ino: Ino },
}

impl NameChange {
    pub(super) fn names(&self) -> [&str; 2] {
        match self {
            Self::Link { name, .. } | Self::Unlink { name } => [name, name],
            Self::Rename { from, to, .. } => [from, to],
        }
    }

    pub(super) fn apply(&self, names: &mut std::collections::BTreeMap<String, Ino>) {
        match self {
            Self::Link { name, ino } => drop(names.insert(name.clone(), *ino)),
            Self::Unlink { name } => drop(names.remove(name)),
            Self::Rename { from, to, ino } => {
                names.remove(from);
                names.insert(to.clone(), *ino);
            }
        }
    }
}
