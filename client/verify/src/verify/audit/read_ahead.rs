//! Fetches the files that an audit will need next, several at a time.
//!
//! An audit reads four files for every 256 entries, in order. Fetched one by one, a national ledger would cost 25,000
//! round trips. Each kind of file is therefore divided among a few lanes. A lane is a thread that fetches its files in
//! order and passes them through a bounded channel.
//!
//! This only changes when a file is fetched. The audit gets the source's own answer, including any error, and a file
//! that is not next in a lane is fetched directly.

use crate::source::{FetchOutcome, Resource, Source, SourceError, Tree};
use std::iter::Peekable;
use std::sync::mpsc::{Receiver, SyncSender, sync_channel};
use std::sync::{Mutex, PoisonError};
use std::thread::{Builder, Scope};
use tamga_ledger::ids::RecordId;
use tamga_ledger::tree::{LeafIndex, TILE_WIDTH, TileKind, TilePath, TreeSize};

/// The number of lanes for each kind of file. In total, they use as many connections as a download does.
const LANES_PER_KIND: usize = 2;
/// The capacity of a lane's channel. It lets the lanes fetch one chunk of the audit while another is verified.
const SLOTS: usize = 16;
/// A file takes an extra slot for each multiple of this size. A lane thus holds at most 2 MiB plus one file.
const SLOT_BYTES: usize = 128 << 10;
/// The minimum number of unread bundles that justifies starting threads.
const BUNDLES_MIN: u64 = 4;

type FetchResult = Result<FetchOutcome, SourceError>;

/// A source that answers from its lanes when it can. Dropping it stops the lanes after their current requests.
pub(super) struct ReadAhead<'a> {
    source: &'a dyn Source,
    lanes: Mutex<Vec<Lane>>,
}

struct Lane {
    /// The files that the audit has not taken yet.
    remaining: Peekable<Box<dyn Iterator<Item = Resource> + Send>>,
    /// The result for each file, followed by a `None` for each extra slot that the file takes.
    results: Receiver<Option<FetchResult>>,
}

impl<'a> ReadAhead<'a> {
    /// Starts fetching the full tiles and bundles from `first_leaf` up to `size`.
    pub(super) fn start(
        scope: &'a Scope<'a, '_>,
        source: &'a dyn Source,
        first_leaf: u64,
        size: TreeSize,
        with_confidential: bool,
    ) -> Self {
        let bundles = first_leaf / TILE_WIDTH..size.get() / TILE_WIDTH;
        if bundles.start + BUNDLES_MIN > bundles.end {
            return Self { source, lanes: Mutex::default() };
        }
        let mut lanes = Vec::new();
        let mut start_lanes = |kind: TileKind, to_resource: fn(TilePath) -> Resource| {
            for offset in 0..LANES_PER_KIND {
                let indexes = bundles.clone().skip(offset).step_by(LANES_PER_KIND);
                let paths = indexes.map_while(move |index| TilePath::in_tree(kind, index, size));
                lanes.extend(Lane::start(scope, source, paths.map(to_resource)));
            }
        };
        start_lanes(TileKind::Hashes(0), |path| Resource::Tile(Tree::Sha256, path));
        start_lanes(TileKind::Hashes(0), |path| Resource::Tile(Tree::Blake3, path));
        start_lanes(TileKind::Entries, Resource::Entries);
        if with_confidential {
            start_lanes(TileKind::Entries, Resource::Confidential);
        }
        Self { source, lanes: Mutex::new(lanes) }
    }
}

impl Lane {
    /// Starts a lane. Returns `None` if the system cannot create a thread.
    fn start<'a>(
        scope: &'a Scope<'a, '_>,
        source: &'a dyn Source,
        files: impl Iterator<Item = Resource> + Clone + Send + 'static,
    ) -> Option<Self> {
        let (sender, results) = sync_channel(SLOTS);
        let remaining: Box<dyn Iterator<Item = Resource> + Send> = Box::new(files.clone());
        Builder::new().spawn_scoped(scope, move || fetch_in_order(source, files, &sender)).ok()?;
        Some(Self { remaining: remaining.peekable(), results })
    }

    /// Waits for `resource` if it is this lane's next file. Returns `None` if it is not, or if the lane has stopped.
    fn take(&mut self, resource: &Resource) -> Option<FetchResult> {
        self.remaining.next_if_eq(resource)?;
        self.results.iter().flatten().next()
    }
}

/// Fetches files until one is unavailable or the audit has ended.
fn fetch_in_order(
    source: &dyn Source,
    files: impl Iterator<Item = Resource>,
    sender: &SyncSender<Option<FetchResult>>,
) {
    for resource in files {
        let result = source.fetch(&resource);
        let Ok(FetchOutcome::Found(bytes)) = &result else {
            let _ = sender.send(Some(result));
            return;
        };
        let extra_slots = (bytes.len() / SLOT_BYTES).min(SLOTS);
        if sender.send(Some(result)).is_err() || (0..extra_slots).any(|_| sender.send(None).is_err()) {
            return;
        }
    }
}

impl Source for ReadAhead<'_> {
    fn fetch(&self, resource: &Resource) -> FetchResult {
        let mut lanes = self.lanes.lock().unwrap_or_else(PoisonError::into_inner);
        lanes.iter_mut().find_map(|lane| lane.take(resource)).unwrap_or_else(|| self.source.fetch(resource))
    }

    fn find(&self, record: &RecordId) -> Result<Option<LeafIndex>, SourceError> {
        self.source.find(record)
    }

    fn name(&self) -> &str {
        self.source.name()
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::sync::Condvar;
    use std::time::Duration;

    const BUNDLES: u64 = 100;
    const LANES: usize = 4 * LANES_PER_KIND;

    struct RecordingSource {
        answer: fn(&Resource) -> FetchResult,
        requests: Mutex<Vec<Resource>>,
        requested: Condvar,
    }

    impl RecordingSource {
        fn new(answer: fn(&Resource) -> FetchResult) -> Self {
            Self { answer, requests: Mutex::default(), requested: Condvar::new() }
        }

        fn wait_for_requests(&self, count: usize) {
            let requests = self.requests.lock().unwrap();
            let waited = self.requested.wait_timeout_while(requests, Duration::from_secs(60), |all| all.len() < count);
            assert!(!waited.unwrap().1.timed_out(), "fewer than {count} requests");
        }

        /// Runs `read` with a read-ahead from `first_leaf`, and returns the number of requests that reached the source.
        fn count_requests(&self, first_leaf: u64, read: impl FnOnce(&ReadAhead<'_>)) -> usize {
            std::thread::scope(|scope| read(&ReadAhead::start(scope, self, first_leaf, size(), true)));
            self.requests.lock().unwrap().len()
        }
    }

    impl Source for RecordingSource {
        fn fetch(&self, resource: &Resource) -> FetchResult {
            self.requests.lock().unwrap().push(*resource);
            self.requested.notify_all();
            // No request is answered until all lanes have made one, so they must run concurrently.
            self.wait_for_requests(LANES);
            (self.answer)(resource)
        }

        fn find(&self, _: &RecordId) -> Result<Option<LeafIndex>, SourceError> {
            Ok(None)
        }

        fn name(&self) -> &str {
            "test"
        }
    }

    fn size() -> TreeSize {
        TreeSize::new(BUNDLES * TILE_WIDTH + 7).unwrap()
    }

    fn files(index: u64) -> [Resource; 4] {
        let tile = TilePath::in_tree(TileKind::Hashes(0), index, size()).unwrap();
        let bundle = TilePath::in_tree(TileKind::Entries, index, size()).unwrap();
        let [sha256, blake3] = [Tree::Sha256, Tree::Blake3].map(|tree| Resource::Tile(tree, tile));
        [sha256, blake3, Resource::Entries(bundle), Resource::Confidential(bundle)]
    }

    fn answer_variously(resource: &Resource) -> FetchResult {
        let name = resource.to_string();
        match name.as_str() {
            "tile/0/020" => Err(SourceError::Missing(name)),
            "blake3/tile/0/031" => Ok(FetchOutcome::Absent),
            "tile/confidential/040" => Ok(FetchOutcome::Withheld(name)),
            "tile/entries/050" => Ok(FetchOutcome::Found(name.repeat(SLOT_BYTES).into_bytes())),
            _ => Ok(FetchOutcome::Found(name.into_bytes())),
        }
    }

    #[test]
    fn read_ahead_fetches_each_file_once_and_returns_the_sources_answer() {
        let wanted: Vec<_> = (3..=BUNDLES).flat_map(files).collect();
        assert!(wanted.iter().any(|resource| answer_variously(resource).is_err()));
        let requests = RecordingSource::new(answer_variously).count_requests(3 * TILE_WIDTH + 9, |ahead| {
            for resource in &wanted {
                assert!(ahead.fetch(resource) == answer_variously(resource), "{resource}");
            }
        });
        assert_eq!(requests, wanted.len());
    }

    #[test]
    fn read_ahead_allows_files_to_be_skipped_or_requested_again() {
        RecordingSource::new(answer_variously).count_requests(0, |ahead| {
            for resource in [70, 0, 0, 3, 1, 2, 99, 3].into_iter().flat_map(files) {
                assert_eq!(ahead.fetch(&resource), answer_variously(&resource));
            }
        });
    }

    #[test]
    fn read_ahead_stops_at_its_memory_limit_and_at_unavailable_files() {
        let assert_depth = |answer, depth: usize| {
            let source = RecordingSource::new(answer);
            let requests = source.count_requests(0, |_| {
                source.wait_for_requests(LANES * depth);
                // Give a lane that ignores its limit the time to make another request.
                std::thread::sleep(Duration::from_millis(50));
            });
            assert_eq!(requests, LANES * depth);
        };
        assert_depth(|_| Ok(FetchOutcome::Found(vec![0])), SLOTS + 1);
        assert_depth(|_| Ok(FetchOutcome::Found(vec![0; SLOTS * SLOT_BYTES])), 1);
        assert_depth(|_| Ok(FetchOutcome::Withheld(String::new())), 1);
    }
}
