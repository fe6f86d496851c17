//! Saves the record lists to a file, so that startup only reads newer entries.
//!
//! The file holds a BLAKE3 digest followed by CBOR: the writer's version, the ledger's root at the lists' size, and the
//! lists. If it is damaged, or comes from another version or ledger, it is ignored and the lists are rebuilt from the
//! entries.

use std::io;
use std::path::Path;

use tamga_ledger::ids::Digest;
use tamga_ledger::tree::TreeSize;
use tamga_platform::disk::Disk;
use tamga_store::Store;

use super::{Lists, RecordIndex};

/// Identifies the software release that wrote the index file, because another release may index differently. Increment
/// the leading number whenever the index's contents change.
const WRITER: &str = concat!("5 ", env!("CARGO_PKG_VERSION"));
/// An upper bound on the size of the index file.
const BYTES_MAX: u64 = 512 << 20;

impl RecordIndex {
    /// Saves the record index, which must have been built from `store`. May block on I/O.
    ///
    /// # Errors
    /// Returns an error if the ledger cannot be read or the file cannot be written. The old file is then unchanged.
    pub fn save(&self, disk: &dyn Disk, path: &Path, store: &Store) -> io::Result<()> {
        let mut bytes = vec![0; blake3::OUT_LEN];
        let lists = self.now();
        let root = root_at(store, lists.size).ok_or_else(|| io::Error::other("the ledger cannot be read"))?;
        minicbor::encode((WRITER, root, &*lists), &mut bytes).map_err(|error| io::Error::other(error.to_string()))?;
        drop(lists);
        let (sum, payload) = bytes.split_at_mut(blake3::OUT_LEN);
        sum.copy_from_slice(blake3::hash(payload).as_bytes());
        disk.replace(path, &bytes)
    }

    /// Loads the saved record index. It is used only if it matches `store`, covers only published entries, and has more
    /// entries than the index in memory. May block on I/O.
    pub fn load(&self, disk: &dyn Disk, path: &Path, store: &Store, published: TreeSize) {
        let read = || {
            let bytes = disk.read(path, BYTES_MAX).ok()?;
            let (sum, payload) = bytes.split_first_chunk::<{ blake3::OUT_LEN }>()?;
            let payload = (blake3::hash(payload) == *sum).then_some(payload)?;
            let (writer, root, lists): (&str, Digest, Lists) = minicbor::decode(payload).ok()?;
            let fits = writer == WRITER && lists.size <= published.get() && root_at(store, lists.size) == Some(root);
            fits.then_some(lists)
        };
        if let Some(lists) = read().filter(|lists| lists.size > self.now().size) {
            *self.change() = lists;
        }
    }
}

fn root_at(store: &Store, size: u64) -> Option<Digest> {
    Some(Digest(store.roots_at(TreeSize::new(size).ok()?).ok()?.blake3.to_bytes()))
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used, reason = "test code")]

    use std::sync::Arc;

    use tamga_platform::sim_disk::SimDisk;
    use tamga_store::{LogPosition, NewEntry, Options};
    use tamga_test_election::World;

    use super::*;

    #[test]
    fn saved_lists_round_trip_and_load_only_for_their_own_ledger() {
        let disk = SimDisk::new(0);
        let path = Path::new("/lists");
        let world = World::open_1();
        let store_of = |folder: &str, skipped: usize| {
            let store = Store::open(Arc::new(disk.clone()), Path::new(folder), Options::default()).unwrap().0;
            let entries = world.leaves.iter().cycle().skip(skipped).take(world.leaves.len());
            let entries: Vec<_> = entries.map(|leaf| NewEntry::public(&leaf.entry)).collect();
            store.append(LogPosition { term: 1, leader: 1, index: 1 }, &entries).unwrap();
            store
        };
        let store = store_of("/ledger", 0);
        let other = store_of("/other", 1);
        let made = RecordIndex::default();
        while made.advance(&store, store.size()).unwrap() {}
        made.save(&disk, path, &store).unwrap();
        let loaded = |store: &Store, published: TreeSize| {
            let index = RecordIndex::default();
            index.load(&disk, path, store, published);
            index
        };
        assert!(made.now().kept > 10 && made.now().definition().stations().len() > 1);
        assert_eq!(format!("{:?}", loaded(&store, store.size()).now()), format!("{:?}", made.now()));
        assert_eq!(loaded(&other, other.size()).now().size(), 0);
        assert_eq!(loaded(&store, TreeSize::new(store.size().get() - 1).unwrap()).now().size(), 0);
        let mut bytes = disk.read(path, BYTES_MAX).unwrap();
        *bytes.last_mut().unwrap() ^= 1;
        disk.replace(path, &bytes).unwrap();
        assert_eq!(loaded(&store, store.size()).now().size(), 0);

        // Release 0.6.0 saved no leaves, so its file must be rebuilt rather than read as a ledger without entries.
        let mut old = made.change();
        old.leaves = super::super::selection::LeafLists::default();
        let payload = minicbor::to_vec(("4 0.6.0", root_at(&store, old.size).unwrap(), &*old)).unwrap();
        disk.replace(path, &[blake3::hash(&payload).as_bytes(), &payload[..]].concat()).unwrap();
        assert_eq!(loaded(&store, store.size()).now().size(), 0);
    }
}
