//! The lists in a file, so that a start reads only the entries that came since.
//!
//! The file is a BLAKE3 digest and then CBOR: who wrote it, the ledger's root at the lists' size, the lists. A file that
//! is damaged, of another program or of another ledger is passed over, and the lists are made from the entries.

use std::io;
use std::path::Path;

use tamga_ledger::ids::Digest;
use tamga_ledger::store::Store;
use tamga_ledger::tree::TreeSize;
use tamga_platform::disk::Disk;

use super::{Lists, RecordIndex};

/// Another release may list other things. Raise the first number when this one does.
const WRITER: &str = concat!("1 ", env!("CARGO_PKG_VERSION"));
/// More than the fullest lists take.
const BYTES_MAX: u64 = 512 << 20;

impl RecordIndex {
    /// Writes the lists, which are those of this store. Blocks.
    ///
    /// # Errors
    /// Those of the disk; the file is as before then.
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

    /// Takes the lists from the file if they are of this store, of published entries only, and ahead of those here. Blocks.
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
            *self.0.write() = lists;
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

    use tamga_ledger::store::{LogPosition, NewEntry, Options};
    use tamga_platform::sim_disk::SimDisk;
    use tamga_test_election::World;

    use super::*;

    #[test]
    fn lists_come_back_as_they_were_and_only_for_their_own_ledger() {
        let (disk, path, world) = (SimDisk::new(0), Path::new("/lists"), World::open());
        let store_of = |folder: &str, skipped: usize| {
            let store = Store::open(Arc::new(disk.clone()), Path::new(folder), Options::default()).unwrap().0;
            let entries = world.leaves.iter().cycle().skip(skipped).take(world.leaves.len());
            let entries: Vec<_> = entries.map(|leaf| NewEntry::public(&leaf.entry)).collect();
            store.append(LogPosition { term: 1, leader: 1, index: 1 }, &entries).unwrap();
            store
        };
        let (store, other, made) = (store_of("/ledger", 0), store_of("/other", 1), RecordIndex::default());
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
    }
}
