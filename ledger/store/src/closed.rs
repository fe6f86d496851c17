//! An LRU cache of the indexes of closed segments. The other indexes stay on disk, so memory use does not grow with the
//! ledger.

use std::collections::VecDeque;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use tamga_platform::disk::Disk;

use super::error::StoreError;
use super::layout::Folders;
use super::scan::{Tail, read_header, scan_segment};
use super::segments::{EntrySegment, SegmentIndex};

/// The number of segment indexes that are cached. Each is about a megabyte, and 16 of them cover about three million
/// entries.
const CACHE_CAPACITY: usize = 16;

/// A cache of the most recently used indexes of closed segments.
#[derive(Debug)]
pub(super) struct ClosedIndexes {
    disk: Arc<dyn Disk>,
    folders: Folders,
    /// The cached segment indexes, most recently used first. The lock is never held during I/O.
    cache: Mutex<VecDeque<Arc<SegmentIndex>>>,
}

impl ClosedIndexes {
    pub(super) fn new(disk: Arc<dyn Disk>, folders: Folders) -> Self {
        Self { disk, folders, cache: Mutex::default() }
    }

    fn cache(&self) -> MutexGuard<'_, VecDeque<Arc<SegmentIndex>>> {
        self.cache.lock().unwrap_or_else(PoisonError::into_inner)
    }

    pub(super) fn insert(&self, index: Arc<SegmentIndex>) {
        let mut cache = self.cache();
        cache.retain(|other| other.number != index.number);
        cache.push_front(index);
        cache.truncate(CACHE_CAPACITY);
    }

    /// Returns the index of segment `number`, if it is cached.
    pub(super) fn get(&self, number: u32) -> Option<Arc<SegmentIndex>> {
        let mut cache = self.cache();
        let place = cache.iter().position(|index| index.number == number)?;
        cache.make_contiguous().get_mut(..=place)?.rotate_right(1);
        cache.front().cloned()
    }

    /// Loads a closed segment's index. If the index file was damaged after the ledger was opened, the index is rebuilt
    /// from the frames.
    pub(super) fn load(&self, segment: &EntrySegment) -> Result<Arc<SegmentIndex>, StoreError> {
        let number = segment.index.number;
        let file = segment.file.as_ref();
        let path = &segment.path;
        let fits = |index: &SegmentIndex| index.outline() == segment.index;
        let bytes = self.disk.read(&self.folders.index(number), segment.index_bytes).unwrap_or_default();
        let index = match SegmentIndex::parse(&bytes).filter(fits) {
            Some(index) => index,
            None => {
                let damaged = |what| StoreError::damaged(path, 0, Some(segment.index.first_leaf), what);
                let header =
                    read_header(file, path, number)?.ok_or_else(|| damaged("the segment's header is damaged"))?;
                match scan_segment(file, path, &header, None, |_| Ok(true))? {
                    (_, Tail::Damaged(fault)) => return Err(StoreError::Damaged(fault)),
                    (index, _) if fits(&index) => index,
                    _ => return Err(damaged("the segment does not have the frames that it had")),
                }
            }
        };
        let index = Arc::new(index);
        self.insert(Arc::clone(&index));
        Ok(index)
    }
}
