//! Opens and writes the sled database with bounded memory use.

use std::panic::{AssertUnwindSafe, catch_unwind};
use std::path::Path;
use std::sync::Arc;

/// The size of sled's cache. It is small because there are few keys.
const CACHE_BYTES: u64 = 8 << 20;
/// The maximum number of collection steps after one write. Each step frees up to 512 objects, or none while another
/// thread is inside sled. The next write frees whatever is left.
const COLLECTION_STEPS_MAX: usize = 1_000;
/// The size of the values at which a write continues in a new batch. Until a batch ends, sled keeps every page that it
/// has replaced, which takes many times the memory of the values.
const BATCH_BYTES: usize = 1 << 20;
/// The key that describes the stored view. Without it, the other keys count for nothing.
pub(super) const META_KEY: &str = "meta";

pub(super) fn open(folder: &Path) -> sled::Result<sled::Db> {
    sled::Config::new()
        .path(folder)
        .cache_capacity(CACHE_BYTES)
        .segment_size(16 << 20)
        .flush_every_ms(None)
        .mode(sled::Mode::LowSpace)
        .open()
}

/// Keeps a database open, and closes it safely. sled syncs its file when the last handle is dropped, and panics if that
/// fails. On a failing disk, that panic would replace the reason why the node is stopping.
#[derive(Debug)]
pub(super) struct LastHandle(pub(super) Option<sled::Db>);

impl Drop for LastHandle {
    fn drop(&mut self) {
        if catch_unwind(AssertUnwindSafe(|| self.0 = None)).is_err() {
            tracing::warn!("the index could not be synced as it closed");
        }
    }
}

/// Writes any number of changes in batches of a bounded size.
///
/// After a crash, the database has the old values, the new ones, or no [`META_KEY`]: every batch but the last removes
/// that key, and sled recovers batches in the order of writing.
pub(super) struct Writer<'a> {
    database: &'a sled::Db,
    batch: sled::Batch,
    bytes: usize,
}

impl<'a> Writer<'a> {
    pub(super) fn new(database: &'a sled::Db) -> Self {
        Self { database, batch: sled::Batch::default(), bytes: 0 }
    }

    pub(super) fn insert(&mut self, key: &str, value: Vec<u8>) -> sled::Result<()> {
        self.bytes += value.len();
        self.batch.insert(key, value);
        if self.bytes < BATCH_BYTES {
            return Ok(());
        }
        self.bytes = 0;
        self.batch.remove(META_KEY);
        commit(self.database, std::mem::take(&mut self.batch))
    }

    pub(super) fn remove(&mut self, key: &str) {
        self.batch.remove(key);
    }

    /// Writes the remaining changes together with [`META_KEY`]. The caller must sync the database file.
    pub(super) fn finish(mut self, meta: Vec<u8>) -> sled::Result<()> {
        self.batch.insert(META_KEY, meta);
        commit(self.database, self.batch)
    }
}

/// Applies a batch atomically and writes it to the database file.
fn commit(database: &sled::Db, batch: sled::Batch) -> sled::Result<()> {
    database.apply_batch(batch)?;
    database.flush()?;
    collect_garbage();
    Ok(())
}

/// Frees the pages and write buffers that sled has replaced.
///
/// sled frees a fixed amount of garbage for each operation, but a whole batch counts as one operation. Batches that
/// change thousands of stations would therefore make memory grow without limit.
fn collect_garbage() {
    // Garbage is freed in order, so everything older is gone once the marker has been dropped.
    let marker = Arc::new(());
    let deferred = Arc::clone(&marker);
    sled::pin().defer(move || drop(deferred));
    for _ in 0..COLLECTION_STEPS_MAX {
        sled::pin().flush();
        if Arc::strong_count(&marker) == 1 {
            return;
        }
        std::thread::yield_now();
    }
}

#[cfg(test)]
#[cfg(target_os = "linux")]
mod tests {
    use std::process::Command;

    use super::*;

    /// This variable is set in the child process, whose memory no other test affects.
    const IS_CHILD: &str = "TAMGA_TEST_SLED_CHILD";

    fn resident_mib() -> u64 {
        let status = std::fs::read_to_string("/proc/self/status").unwrap();
        let line = status.lines().find(|line| line.starts_with("VmRSS:")).unwrap();
        line.split_whitespace().nth(1).unwrap().parse::<u64>().unwrap() / 1024
    }

    #[test]
    fn interrupted_write_never_leaves_mixed_values_under_a_description() {
        let folder = tempfile::tempdir().unwrap();
        let database = open(folder.path()).unwrap();
        let read = |key| database.get(key).unwrap().map(|value| value[0]);
        Writer::new(&database).finish(vec![1]).unwrap();
        let mut writer = Writer::new(&database);
        writer.insert("a", vec![2; BATCH_BYTES / 2]).unwrap();
        assert_eq!([META_KEY, "a"].map(read), [Some(1), None]);
        writer.insert("b", vec![2; BATCH_BYTES / 2]).unwrap();
        writer.insert("c", vec![2]).unwrap();
        assert_eq!([META_KEY, "a", "c"].map(read), [None, Some(2), None]);
        writer.finish(vec![2]).unwrap();
        assert_eq!([META_KEY, "a", "c"].map(read), [Some(2); 3]);
    }

    #[test]
    fn rewriting_every_station_does_not_grow_memory() {
        if std::env::var_os(IS_CHILD).is_none() {
            let mut child = Command::new(std::env::current_exe().unwrap());
            let output = child.arg("rewriting_every_station").env(IS_CHILD, "1").output().unwrap();
            let text = String::from_utf8_lossy(&output.stdout);
            assert!(text.contains("1 passed"), "{text}");
            return;
        }
        let folder = tempfile::tempdir().unwrap();
        let database = open(folder.path()).unwrap();
        let before_mib = resident_mib();
        let rewrite = |version: u8| {
            let mut writer = Writer::new(&database);
            for station in 0..2_619 {
                writer.insert(&station.to_string(), vec![version; 3_000]).unwrap();
            }
            writer.finish(Vec::new()).unwrap();
            resident_mib()
        };
        let samples_mib: Vec<u64> = (0..50).map(rewrite).collect();
        // On a busy machine, a thread inside sled can delay some collections.
        assert!(samples_mib[40..].iter().any(|mib| *mib < before_mib + 300), "{samples_mib:?}");
    }
}
