//! Reading confidential bodies one after the other, as replay, catching up and copying do.

use std::collections::BTreeMap;
use std::io;

use tamga_platform::disk::Open;

use crate::tree::{LeafIndex, TreeSize};

use super::Store;
use super::confidential::BodyWalk;
use super::error::StoreError;
use super::types::Confidential;

/// Gives confidential bodies. Rising leaves are quick: the next body stands behind the last one, in a file that is open
/// already. Any other order is right too.
#[derive(Debug)]
pub struct Bodies<'a> {
    store: &'a Store,
    /// The ledger's size when this began. Bodies behind it may be half written when a piece with them is read.
    size: TreeSize,
    /// The file read last, by class, and its segment.
    files: BTreeMap<u8, (u32, BodyWalk)>,
}

impl Store {
    /// The confidential bodies of the entries that the ledger has now.
    #[must_use]
    pub fn bodies(&self) -> Bodies<'_> {
        Bodies { store: self, size: self.size(), files: BTreeMap::new() }
    }
}

impl Bodies<'_> {
    /// The confidential body of an entry, if it had one and its class has not been erased; checked against its checksum.
    ///
    /// # Errors
    /// [`StoreError::NoSuchLeaf`], [`StoreError::Damaged`], [`StoreError::Io`].
    pub fn read(&mut self, leaf: LeafIndex) -> Result<Confidential, StoreError> {
        let (store, size) = (self.store, self.size);
        leaf.within(size).map_err(|_| StoreError::NoSuchLeaf { leaf: leaf.get(), size })?;
        let Some((segment, class, mark)) = store.heed(store.segments.body(leaf.get()))? else {
            return Ok(Confidential::None);
        };
        if segment < store.erased_below(class) {
            return Ok(Confidential::Erased { class });
        }
        if self.files.get(&class).is_none_or(|(opened, _)| *opened != segment) {
            let path = store.folders.bodies(class, segment);
            let file = match store.disk.open(&path, Open::Read) {
                Ok(file) => file,
                // Erased between the two looks.
                Err(error) if error.kind() == io::ErrorKind::NotFound && segment < store.erased_below(class) => {
                    return Ok(Confidential::Erased { class });
                }
                Err(error) if error.kind() == io::ErrorKind::NotFound => {
                    let what = "a file of confidential bodies is missing";
                    return store.heed(Err(StoreError::damaged(&path, 0, Some(leaf.get()), what)));
                }
                Err(error) => return Err(StoreError::io("open", &path)(error)),
            };
            self.files.insert(class, (segment, BodyWalk::new(file, path, class)));
        }
        let Some((_, walk)) = self.files.get_mut(&class) else { return Ok(Confidential::None) };
        store.heed(walk.read(mark, leaf.get()).map(|body| Confidential::Kept { class, body }))
    }
}
