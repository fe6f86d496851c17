//! The holder's durable list of the sets that it has summed or seen opened.
//!
//! The ledger enforces the limits on releases too, but a new cluster epoch can drop a release whose sums have already
//! left their holders. The journal remembers it, so that no later sum can be subtracted from it to reveal a cell.
//!
//! The file is replaced atomically. A crash before that loses nothing, because no sum has been returned yet.

use super::ShareHolderError;
use std::io;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use tamga_ledger::codec;
use tamga_ledger::ids::ElectionId;
use tamga_ledger::remote::ReleaseSet;
use tamga_platform::disk::{Disk, LockGuard};
use zeroize::Zeroizing;

const FILE: &str = "journal";
const LOCK: &str = "journal.lock";
const HEADER: &[u8] = b"tamga holder journal v1\n";
const BYTES_MAX: u64 = 256 << 20;

pub(super) struct HolderJournal {
    disk: Arc<dyn Disk>,
    path: PathBuf,
    election: ElectionId,
    key: Zeroizing<[u8; 32]>,
    sets: Vec<ReleaseSet>,
    _lock: Option<LockGuard>,
}

impl HolderJournal {
    /// Opens the holder's journal of releases in `folder`. The journal is empty if there is no file yet.
    pub(super) fn open(
        disk: Arc<dyn Disk>,
        folder: &Path,
        election: ElectionId,
        key: [u8; 32],
    ) -> Result<Self, ShareHolderError> {
        let path = folder.join(FILE);
        let failed = |source| ShareHolderError::Journal { path: path.clone(), source };
        let lock = match disk.create_dir_all(folder).and_then(|()| disk.lock(&folder.join(LOCK))) {
            Ok(lock) => Some(lock),
            Err(error) if error.kind() == io::ErrorKind::Unsupported => None,
            Err(error) if error.kind() == io::ErrorKind::WouldBlock => {
                return Err(ShareHolderError::InUse(folder.to_owned()));
            }
            Err(error) => return Err(failed(error)),
        };
        let sets = match disk.read(&path, BYTES_MAX) {
            Ok(bytes) => {
                decode(&bytes, &key, &election).ok_or_else(|| ShareHolderError::JournalDamaged(path.clone()))?
            }
            Err(error) if error.kind() == io::ErrorKind::NotFound => Vec::new(),
            Err(error) => return Err(failed(error)),
        };
        Ok(Self { disk, path, election, key: Zeroizing::new(key), sets, _lock: lock })
    }

    pub(super) fn sets(&self) -> &[ReleaseSet] {
        &self.sets
    }

    /// Durably records the releases (sets of cells) that the journal does not have yet. On failure, the journal is
    /// unchanged.
    pub(super) fn add<'s>(&mut self, sets: impl IntoIterator<Item = &'s ReleaseSet>) -> Result<(), ShareHolderError> {
        let new: Vec<&ReleaseSet> = sets.into_iter().filter(|set| !self.sets.contains(set)).collect();
        if new.is_empty() {
            return Ok(());
        }
        let all: Vec<ReleaseSet> = self.sets.iter().chain(new).cloned().collect();
        let content = codec::encode(&all);
        let bytes = [HEADER, authenticate(&self.key, &self.election, &content).as_bytes(), &content].concat();
        let written = self.disk.replace(&self.path, &bytes);
        written.map_err(|source| ShareHolderError::Journal { path: self.path.clone(), source })?;
        self.sets = all;
        Ok(())
    }
}

fn authenticate(key: &[u8; 32], election: &ElectionId, content: &[u8]) -> blake3::Hash {
    blake3::Hasher::new_keyed(key).update(election.as_ref()).update(content).finalize()
}

fn decode(bytes: &[u8], key: &[u8; 32], election: &ElectionId) -> Option<Vec<ReleaseSet>> {
    let (stated, content) = bytes.strip_prefix(HEADER)?.split_first_chunk::<32>()?;
    (authenticate(key, election, content) == *stated).then(|| minicbor::decode(content).ok())?
}
