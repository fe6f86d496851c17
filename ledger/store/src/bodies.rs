//! Sequential reading of confidential bodies, as used by replay, catch-up and copying.

use std::collections::BTreeMap;
use std::io;

use tamga_platform::disk::Open;

use tamga_proof::tree::{LeafIndex, TreeSize};

use super::Store;
use super::confidential::BodyWalk;
use super::error::StoreError;
use super::types::Confidential;

/// A reader of confidential bodies. Any order works, but ascending leaf order is fastest, because the next body follows
/// the previous one in a file that is already open.
#[derive(Debug)]
pub struct Bodies<'a> {
    store: &'a Store,
    /// The ledger's size when this reader was created. The bodies of later entries are not read, because the read
    /// buffer may hold only part of them.
    size: TreeSize,
    /// For each confidentiality class, the most recently read file of bodies and its segment number.
    files: BTreeMap<u8, (u32, BodyWalk)>,
}

impl Store {
    /// Returns a reader for the confidential bodies of the entries that are currently in the ledger.
    #[must_use]
    pub fn bodies(&self) -> Bodies<'_> {
        Bodies { store: self, size: self.size(), files: BTreeMap::new() }
    }
}

impl Bodies<'_> {
    /// Reads an entry's confidential body, if it has one that has not been erased, and verifies its checksum.
    ///
    /// # Errors
    /// [`StoreError::NoSuchLeaf`] if the leaf is out of range, or [`StoreError::Damaged`] or [`StoreError::Io`] if the
    /// read fails.
    pub fn read(&mut self, leaf: LeafIndex) -> Result<Confidential, StoreError> {
        let store = self.store;
        let size = self.size;
        leaf.within(size).map_err(|_| StoreError::NoSuchLeaf { leaf: leaf.get(), size })?;
        let Some((segment, class, mark)) = store.record_damage(store.segments.body(leaf.get()))? else {
            return Ok(Confidential::None);
        };
        if segment < store.erased_below(class) {
            return Ok(Confidential::Erased { class });
        }
        if self.files.get(&class).is_none_or(|(opened, _)| *opened != segment) {
            let path = store.folders.bodies(class, segment);
            let file = match store.disk.open(&path, Open::Read) {
                Ok(file) => file,
                // The class was erased after the check above.
                Err(error) if error.kind() == io::ErrorKind::NotFound && segment < store.erased_below(class) => {
                    return Ok(Confidential::Erased { class });
                }
                Err(error) if error.kind() == io::ErrorKind::NotFound => {
                    let what = "a file of confidential bodies is missing";
                    return store.record_damage(Err(StoreError::damaged(&path, 0, Some(leaf.get()), what)));
                }
                Err(error) => return Err(StoreError::io("open", &path)(error)),
            };
            self.files.insert(class, (segment, BodyWalk::new(file, path, class)));
        }
        let Some((_, walk)) = self.files.get_mut(&class) else { return Ok(Confidential::None) };
        store.record_damage(walk.read(mark, leaf.get()).map(|body| Confidential::Kept { class, body }))
    }
}
