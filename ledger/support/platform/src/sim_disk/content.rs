//! File contents, stored as sparse copy-on-write pages.

use std::collections::BTreeMap;
use std::sync::Arc;

pub(super) const PAGE_BYTES: u64 = 4_096;
/// The size of a disk sector, in bytes. The disk writes each sector atomically.
pub(super) const SECTOR_BYTES: u64 = 512;
const PAGE: usize = PAGE_BYTES as usize;
const SECTOR: usize = SECTOR_BYTES as usize;

static ZEROS: [u8; PAGE] = [0; PAGE];

/// One sector's bytes.
pub(super) type Sector = [u8; SECTOR];

/// The contents of a file.
///
/// Invariant: bytes at or beyond `len` are zero, as are missing pages and the missing ends of short pages. Pages may be
/// short because a simulation can have thousands of devices with small files.
#[derive(Debug, Clone, Default, Hash)]
pub(super) struct FileContent {
    len: u64,
    pages: BTreeMap<u64, Arc<Vec<u8>>>,
}

impl FileContent {
    pub(super) const fn len(&self) -> u64 {
        self.len
    }

    pub(super) fn read(&self, buf: &mut [u8], offset: u64) -> usize {
        let count = usize::try_from(self.len.saturating_sub(offset)).unwrap_or(usize::MAX).min(buf.len());
        for (page, within, piece) in pieces(offset, count) {
            let there = self.pages.get(&page).and_then(|bytes| bytes.get(within..)).unwrap_or_default();
            let there = &there[..there.len().min(piece.len())];
            let (written, rest) = buf[piece].split_at_mut(there.len());
            written.copy_from_slice(there);
            rest.fill(0);
        }
        count
    }

    /// Writes bytes, extending the file if necessary.
    pub(super) fn write(&mut self, bytes: &[u8], offset: u64) {
        self.len = self.len.max(offset + bytes.len() as u64);
        for (page, within, piece) in pieces(offset, bytes.len()) {
            let bytes = &bytes[piece];
            let zeros = *bytes == ZEROS[..bytes.len()];
            if zeros && (bytes.len() == PAGE || !self.pages.contains_key(&page)) {
                self.pages.remove(&page);
                continue;
            }
            let page = Arc::make_mut(self.pages.entry(page).or_default());
            if page.len() < within + bytes.len() {
                page.resize(within + bytes.len(), 0);
            }
            page[within..within + bytes.len()].copy_from_slice(bytes);
        }
    }

    /// Truncates the file or extends it with zeros.
    pub(super) fn set_len(&mut self, len: u64) {
        if len < self.len {
            self.pages.retain(|page, _| page * PAGE_BYTES < len);
            let within = (len % PAGE_BYTES) as usize;
            if within > 0
                && let Some(page) = self.pages.get_mut(&(len / PAGE_BYTES))
            {
                Arc::make_mut(page).truncate(within);
            }
        }
        self.len = len;
    }

    /// Returns a sector's bytes, padded with zeros beyond the end of the file.
    pub(super) fn sector(&self, number: u64) -> Sector {
        let mut bytes = [0; SECTOR];
        self.read(&mut bytes, number * SECTOR_BYTES);
        bytes
    }

    pub(super) fn bytes(&self) -> Vec<u8> {
        let mut bytes = vec![0; usize::try_from(self.len).unwrap_or(usize::MAX)];
        self.read(&mut bytes, 0);
        bytes
    }

    /// XORs the byte at `offset` with `mask`. Does nothing if `offset` is past the end of the file.
    pub(super) fn flip(&mut self, offset: u64, mask: u8) {
        let mut byte = [0];
        if self.read(&mut byte, offset) == 1 {
            self.write(&[byte[0] ^ mask], offset);
        }
    }
}

/// Splits a byte range at page boundaries. For each piece, yields the page number, the offset within the page, and the
/// corresponding range in the caller's buffer.
fn pieces(offset: u64, count: usize) -> impl Iterator<Item = (u64, usize, std::ops::Range<usize>)> {
    let mut done = 0;
    std::iter::from_fn(move || {
        let at = offset + done as u64;
        let within = (at % PAGE_BYTES) as usize;
        let length = (PAGE - within).min(count - done);
        let piece = (at / PAGE_BYTES, within, done..done + length);
        done += length;
        (length > 0).then_some(piece)
    })
}

/// The pages allocated to a file. Each map entry is a range of page numbers, with its start as the key and its end as
/// the value.
#[derive(Debug, Clone, Default)]
pub(super) struct Extents(BTreeMap<u64, u64>);

impl Extents {
    /// Returns the number of allocated pages.
    pub(super) fn pages(&self) -> u64 {
        self.0.iter().map(|(start, end)| end - start).sum()
    }

    /// Allocates the pages that cover a byte range.
    pub(super) fn add(&mut self, offset: u64, count: u64) {
        if count == 0 {
            return;
        }
        let mut start = offset / PAGE_BYTES;
        let mut end = (offset + count).div_ceil(PAGE_BYTES);
        let touching: Vec<_> = self.0.range(..=end).filter(|(_, to)| **to >= start).map(|(a, b)| (*a, *b)).collect();
        for (from, to) in touching {
            self.0.remove(&from);
            (start, end) = (start.min(from), end.max(to));
        }
        self.0.insert(start, end);
    }

    /// Frees the pages beyond the first `len` bytes.
    pub(super) fn cut(&mut self, len: u64) {
        let limit = len.div_ceil(PAGE_BYTES);
        self.0.retain(|start, _| *start < limit);
        for end in self.0.values_mut() {
            *end = (*end).min(limit);
        }
    }

    /// Returns how many new pages a write would allocate.
    pub(super) fn missing(&self, offset: u64, count: u64) -> u64 {
        let mut more = self.clone();
        more.add(offset, count);
        more.pages() - self.pages()
    }
}
