//! Entry bundles over HTTP. Small ones are cached whole; large ones are streamed from the ledger in pieces.
//!
//! A bundle of the voter roll has about 7 MB, too much to hold for each slow reader. It is read once to verify it and
//! to measure it before the response begins. The response therefore has a `Content-Length`, and no cache can mistake an
//! interrupted download for the whole bundle. Only small bundles are compressed, because the roll's tags are random.
//! Only large ones are served in ranges, with which a reader resumes.

use std::io::Write as _;
use std::num::NonZeroUsize;
use std::ops::Range;
use std::sync::Arc;

use axum::body::Body;
use axum::response::{IntoResponse as _, Response};
use bytes::Bytes;
use flate2::Compression;
use flate2::write::GzEncoder;
use futures::{StreamExt as _, stream};
use http::{HeaderMap, HeaderValue, Method, StatusCode, header};
use lru::LruCache;
use parking_lot::Mutex;
use tamga_ledger::tree::{LeafIndex, TILE_WIDTH, TilePath, TileWidth, TreeSize};
use tamga_store::{Store, StoreError};

use super::metering::{REQUEST_BYTES, StreamLease};
use super::problem::Problem;
use super::sized_cache::SizedCache;
use super::{Site, byte_range, middleware, tiles};
use crate::server::Caller;

/// The size, in bytes, up to which an entry bundle is sent in one piece instead of being streamed. Bundles of
/// identification records are smaller than this.
const WHOLE_BYTES_MAX: usize = 256 * 1024;
/// The memory limit for the cache of entry bundles.
const CACHE_BYTES_MAX: usize = 4 << 20;
/// The number of large entry bundles whose length and chunk boundaries are cached. Each takes up to 4 KiB.
const LAYOUTS_KEPT: NonZeroUsize = NonZeroUsize::new(256).unwrap();
/// The maximum size of one chunk of a streamed entry bundle: the largest entry with its length prefix.
const PIECE_BYTES_MAX: usize = PREFIX_BYTES + u16::MAX as usize;
const PREFIX_BYTES: usize = 2;
/// The maximum number of bytes read at once while computing the length of an entry bundle.
const SCAN_BYTES_MAX: usize = 1 << 20;

/// How a bundle of ledger entries is served: from memory if it is small, and otherwise streamed.
#[derive(Debug, Clone)]
enum CachedBundle {
    Whole(Bytes),
    Streamed(Arc<BundleLayout>),
}

/// The length of a large entry bundle, and the boundaries of the chunks in which it is streamed.
#[derive(Debug)]
struct BundleLayout {
    bytes: usize,
    /// The leaf index and the byte offset at which each streamed chunk starts. One extra element marks the end of the
    /// bundle (exclusive).
    boundaries: Vec<(u64, usize)>,
}

impl BundleLayout {
    /// Returns the leaves of each chunk that overlaps `part`, and which of the chunk's bytes belong to that part.
    fn list_pieces(&self, part: &Range<usize>) -> Vec<(Range<u64>, Range<usize>)> {
        let pairs = self.boundaries.iter().zip(self.boundaries.iter().skip(1));
        let overlapping = pairs.filter(|((_, start), (_, end))| *start < part.end && part.start < *end);
        let clip = |(&(first, start), &(next, end)): (&(u64, usize), &(u64, usize))| {
            (first..next, part.start.saturating_sub(start)..part.end.min(end) - start)
        };
        overlapping.map(clip).collect()
    }
}

/// A cache of recently read bundles of ledger entries. A published bundle never changes.
#[derive(Debug)]
pub(super) struct BundleCache {
    /// Full bundles, by their index and by whether they are compressed.
    whole: Mutex<SizedCache<(u64, bool), Bytes>>,
    layouts: Mutex<LruCache<TilePath, Arc<BundleLayout>>>,
}

impl Default for BundleCache {
    fn default() -> Self {
        Self { whole: Mutex::new(SizedCache::new(CACHE_BYTES_MAX)), layouts: Mutex::new(LruCache::new(LAYOUTS_KEPT)) }
    }
}

impl BundleCache {
    /// Returns the cached bytes of a full entry bundle (256 entries). Returns `None` if the bundle is partial or not
    /// cached.
    pub(super) fn whole(&self, path: &TilePath, is_gzip: bool) -> Option<Bytes> {
        let is_full = path.width() == TileWidth::Full;
        is_full.then(|| self.whole.lock().get(&(path.index(), is_gzip)).cloned()).flatten()
    }

    fn get(&self, path: &TilePath, is_gzip: bool) -> Option<CachedBundle> {
        self.whole(path, is_gzip)
            .map(CachedBundle::Whole)
            .or_else(|| self.layouts.lock().get(path).cloned().map(CachedBundle::Streamed))
    }

    /// Returns a bundle from the cache, or reads and caches it. Blocks.
    fn load(&self, store: &Store, path: &TilePath, is_gzip: bool) -> Result<CachedBundle, StoreError> {
        if let Some(cached) = self.get(path, is_gzip) {
            return Ok(cached);
        }
        let bundle = match scan(store, path)? {
            CachedBundle::Whole(bytes) if is_gzip => CachedBundle::Whole(compress(&bytes)),
            bundle => bundle,
        };
        match &bundle {
            CachedBundle::Whole(bytes) if path.width() == TileWidth::Full => {
                self.whole.lock().insert((path.index(), is_gzip), bytes.clone(), bytes.len());
            }
            CachedBundle::Whole(_) => {}
            CachedBundle::Streamed(layout) => drop(self.layouts.lock().put(*path, Arc::clone(layout))),
        }
        Ok(bundle)
    }
}

/// `GET /tile/entries/…` serves an entry bundle that the published checkpoint covers.
pub(super) async fn respond(
    site: Arc<Site>,
    caller: Option<Caller>,
    path: TilePath,
    published: TreeSize,
    method: &Method,
    asked: &HeaderMap,
) -> Result<Response, Problem> {
    let is_gzip = middleware::accepts_gzip(asked);
    let bundle = match site.bundles.get(&path, is_gzip) {
        Some(cached) => cached,
        None => {
            let shared = Arc::clone(&site);
            let loaded = site.read(move |core| shared.bundles.load(core.store(), &path, is_gzip)).await;
            loaded.map_err(|error| tiles::store_problem(&path, error, published))?
        }
    };
    let layout = match bundle {
        CachedBundle::Whole(bytes) => {
            site.budgets.charge_bytes(caller, bytes.len())?;
            let mut response = (tiles::headers(&path), bytes).into_response();
            state_encoding(response.headers_mut(), is_gzip);
            return Ok(response);
        }
        CachedBundle::Streamed(layout) => layout,
    };
    // A bundle has no ETag, so a conditional range gets the whole bundle.
    let range = byte_range::find_requested(asked, "", layout.bytes).filter(|_| method == Method::GET);
    let part = range.clone().unwrap_or(0..layout.bytes);
    if part.is_empty() {
        return Ok(byte_range::refuse(layout.bytes));
    }
    // One piece is being sent while the next one is read.
    let buffers = site.capacity.downloads.lease(caller, REQUEST_BYTES + 2 * PIECE_BYTES_MAX)?;
    site.budgets.charge_bytes(caller, part.len())?;
    let length =
        [(header::CONTENT_LENGTH, part.len().into()), (header::ACCEPT_RANGES, HeaderValue::from_static("bytes"))];
    let status = if range.is_some() { StatusCode::PARTIAL_CONTENT } else { StatusCode::OK };
    let position = range.map(|range| byte_range::describe(&range, layout.bytes));
    let pieces = stream::iter(layout.list_pieces(&part)).then(move |(leaves, wanted)| {
        let site = Arc::clone(&site);
        async move { site.read(move |core| read_piece(core.store(), leaves, wanted)).await }
    });
    let mut response = (status, tiles::headers(&path), length, position, Body::from_stream(pieces)).into_response();
    response.extensions_mut().insert(StreamLease(Arc::new(buffers)));
    Ok(response)
}

/// Compresses a bundle at the fastest level, because every auditor reads every bundle.
fn compress(bundle: &[u8]) -> Bytes {
    let mut encoder = GzEncoder::new(Vec::new(), Compression::fast());
    // Writing to memory cannot fail.
    encoder.write_all(bundle).and_then(|()| encoder.finish()).unwrap_or_default().into_boxed_slice().into()
}

/// Adds the headers of a bundle that is sent in one piece.
pub(super) fn state_encoding(headers: &mut HeaderMap, is_gzip: bool) {
    middleware::vary_by_encoding(headers);
    if is_gzip {
        headers.insert(header::CONTENT_ENCODING, HeaderValue::from_static("gzip"));
    }
}

/// Reads and verifies a whole entry bundle for the cache. Only a small bundle's bytes are cached. May block on I/O.
fn scan(store: &Store, path: &TilePath) -> Result<CachedBundle, StoreError> {
    let mut leaf = path.index() * TILE_WIDTH;
    let end = leaf + path.width().count() as u64;
    let mut layout = BundleLayout { bytes: 0, boundaries: vec![(leaf, 0)] };
    let mut piece_bytes = 0;
    let mut whole = Vec::new();
    while leaf < end {
        // The store returns at least one entry of a range that is not empty.
        for entry in read_entries(store, leaf..end, SCAN_BYTES_MAX)? {
            let length = PREFIX_BYTES + entry.len();
            if piece_bytes + length > PIECE_BYTES_MAX {
                layout.boundaries.push((leaf, layout.bytes));
                piece_bytes = 0;
            }
            piece_bytes += length;
            layout.bytes += length;
            if layout.bytes <= WHOLE_BYTES_MAX {
                append_entry(&mut whole, &entry);
            }
            leaf += 1;
        }
    }
    if layout.bytes <= WHOLE_BYTES_MAX {
        return Ok(CachedBundle::Whole(whole.into_boxed_slice().into()));
    }
    layout.boundaries.push((end, layout.bytes));
    Ok(CachedBundle::Streamed(Arc::new(layout)))
}

fn read_piece(store: &Store, leaves: Range<u64>, wanted: Range<usize>) -> Result<Bytes, StoreError> {
    let mut piece = Vec::with_capacity(PIECE_BYTES_MAX);
    for entry in read_entries(store, leaves, PIECE_BYTES_MAX)? {
        append_entry(&mut piece, &entry);
    }
    piece.truncate(wanted.end);
    let start = wanted.start.min(piece.len());
    Ok(Bytes::from(piece).slice(start..))
}

fn read_entries(store: &Store, leaves: Range<u64>, bytes_max: usize) -> Result<Vec<Vec<u8>>, StoreError> {
    let index = |leaf| LeafIndex::new(leaf).map_err(|_| StoreError::NoSuchLeaf { leaf, size: store.size() });
    store.entries(index(leaves.start)?..index(leaves.end)?, bytes_max)
}

/// Appends an entry with a big-endian length prefix (C2SP tlog-tiles). The length fits in a `u16`, because the store
/// holds no longer entries.
fn append_entry(bundle: &mut Vec<u8>, entry: &[u8]) {
    bundle.extend_from_slice(&(entry.len() as u16).to_be_bytes());
    bundle.extend_from_slice(entry);
}

#[cfg(test)]
mod tests {
    use std::path::Path;

    use tamga_platform::disk::MemDisk;
    use tamga_store::{LogPosition, NewEntry, Options};

    use super::*;

    #[test]
    fn the_pieces_of_a_bundle_equal_the_bundle_of_the_store() {
        let (store, _) = Store::open(Arc::new(MemDisk::default()), Path::new("/l"), Options::default()).unwrap();
        let lengths = [1, 65_535, 300, 27_000, 27_000, 27_000, 40].into_iter().cycle().take(70);
        for (index, length) in (1_u8..).zip(lengths) {
            let position = LogPosition { term: 1, leader: 1, index: index.into() };
            store.append(position, &[NewEntry::public(&vec![index; length])]).unwrap();
        }
        for (width, is_streamed) in [(1, false), (8, false), (20, true), (70, true)] {
            let path: TilePath = format!("tile/entries/000.p/{width}").parse().unwrap();
            let served = match scan(&store, &path).unwrap() {
                CachedBundle::Whole(bytes) => vec![bytes],
                CachedBundle::Streamed(layout) => {
                    let read = |part: Range<usize>| -> Vec<Bytes> {
                        let listed = layout.list_pieces(&part).into_iter();
                        listed.map(|(leaves, wanted)| read_piece(&store, leaves, wanted).unwrap()).collect()
                    };
                    let pieces = read(0..layout.bytes);
                    for part in [0..1, 3..65_540, 65_539..200_000, 70_000..layout.bytes] {
                        assert!(read(part.clone()).concat() == pieces.concat()[part], "{width}");
                    }
                    assert!(pieces.iter().all(|piece| piece.len() <= PIECE_BYTES_MAX));
                    assert_eq!(pieces.iter().map(Bytes::len).sum::<usize>(), layout.bytes);
                    pieces
                }
            };
            assert_eq!(served.len() > 1, is_streamed, "{width}");
            assert!(served.concat() == store.entry_bundle(0, path.width()).unwrap(), "{width}");
        }
    }
}
