//! Caches the public view in sled, as a few thousand small keys that are valid for one ledger size and its roots.
//!
//! sled's `flush` does not fsync, so the single writer applies its changes, flushes, and then syncs the database file
//! through the injected disk. Values stay far below the size at which sled writes separate files that it never syncs.

use std::cmp::Ordering;
use std::fmt::Debug;
use std::io::{BufWriter, Read as _};
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::path::{Path, PathBuf};
use std::sync::Arc;

use flate2::Compression;
use flate2::read::DeflateDecoder;
use flate2::write::DeflateEncoder;
use parking_lot::Mutex;
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use tamga_ledger::record::UnitId;
use tamga_ledger::state::Counts;
use tamga_ledger::tally::{ContestFigures, ElectionFigures};
use tamga_ledger::tree::{TreeHead, TreeSize};
use tamga_platform::disk::{Disk, Open};
use tamga_platform::panic_text;

use super::database::{LastHandle, META_KEY, Writer, open};
use super::{Decisions, PieceView, Supplement, Turnout, UnitDetailsView, UnitView, View};

/// The version of the layout of the database keys. A cache with a different version is rebuilt.
const LAYOUT: u32 = 10;

/// An error from the view cache. The cache can be rebuilt, so the node continues without it.
#[derive(Debug, thiserror::Error)]
pub enum ViewStoreError {
    /// The database returned an error.
    #[error("the index in {path}: {source}; it is rebuilt at the next start if its folder is removed")]
    Database {
        /// The index folder.
        path: PathBuf,
        /// The underlying error.
        source: sled::Error,
    },
    /// A file operation failed.
    #[error("syncing the index in {path}: {source}")]
    Io {
        /// The affected path.
        path: PathBuf,
        /// The underlying I/O error.
        source: std::io::Error,
    },
    /// The database panicked.
    #[error("the index in {path}: its database failed inside: {what}")]
    Panicked {
        /// The index folder.
        path: PathBuf,
        /// The panic message.
        what: String,
    },
    /// A value could not be serialised.
    #[error("a value of the index cannot be written: {0}")]
    Value(#[from] serde_json::Error),
}

/// Stores a single view: the public figures at one ledger size. All methods block.
pub trait ViewStore: Debug + Send + Sync + 'static {
    /// Replaces the stored view. The new view is durable by the time the call returns.
    ///
    /// # Errors
    /// [`ViewStoreError`] if the view cannot be written or synced.
    fn put(&self, view: &Arc<View>) -> Result<(), ViewStoreError>;
    /// Returns the stored view if it is complete and matches `head`. Otherwise clears the store and returns `None`.
    ///
    /// # Errors
    /// [`ViewStoreError`] if the database cannot be read or cleared.
    fn load(&self, head: &TreeHead) -> Result<Option<Arc<View>>, ViewStoreError>;
}

/// An in-memory view store.
#[derive(Debug, Default)]
pub(crate) struct MemViews(Mutex<Option<Arc<View>>>);

impl ViewStore for MemViews {
    fn put(&self, view: &Arc<View>) -> Result<(), ViewStoreError> {
        *self.0.lock() = Some(Arc::clone(view));
        Ok(())
    }

    fn load(&self, head: &TreeHead) -> Result<Option<Arc<View>>, ViewStoreError> {
        let mut kept = self.0.lock();
        kept.take_if(|view| view.head != *head);
        Ok(kept.clone())
    }
}

/// A view store backed by sled.
#[derive(Debug)]
pub struct SledViews {
    database: sled::Db,
    /// Must follow `database`, so that it is dropped later.
    _last_handle: LastHandle,
    folder: PathBuf,
    disk: Arc<dyn Disk>,
    /// The last view written, so that the next write can skip unchanged parts.
    last: Mutex<Option<Arc<View>>>,
}

/// Runs `work` and converts a database panic into an error, which is safe because the cache can be rebuilt.
pub(crate) fn caught<T>(folder: &Path, work: impl FnOnce() -> Result<T, ViewStoreError>) -> Result<T, ViewStoreError> {
    catch_unwind(AssertUnwindSafe(work)).unwrap_or_else(|panic| {
        Err(ViewStoreError::Panicked { path: folder.to_owned(), what: panic_text(panic.as_ref()).to_owned() })
    })
}

/// Removes the files of the `sled` database, both from its folder and from its only subfolder.
fn remove_files(disk: &dyn Disk, folder: &Path) -> std::io::Result<()> {
    for name in disk.list(folder)? {
        let path = folder.join(name);
        let Ok(inner) = disk.list(&path) else {
            disk.remove(&path)?;
            continue;
        };
        for name in inner {
            disk.remove(&path.join(name))?;
        }
    }
    disk.sync_dir(folder)
}

#[derive(Debug, Serialize, Deserialize)]
struct Meta {
    layout: u32,
    head: TreeHead,
    time_ms: u64,
    keys: u64,
    voting_sealed: bool,
    roll_due_ms: Option<u64>,
    figures_of: Option<TreeSize>,
    units: u64,
    constituencies: u64,
    pieces: u64,
}

/// The stored form of a [`Supplement`]: a view's certain results, territory totals and similar figures. Each unit
/// and territory is stored under a separate database key, and only counted here.
#[derive(Debug, Serialize, Deserialize)]
struct StoredSupplement {
    head: TreeHead,
    units: usize,
    assessed: usize,
    territories: usize,
    rest: Supplement,
}

impl StoredSupplement {
    /// Encodes the value as compressed JSON. A paper audit of every station takes 12 MB without compression, and sled
    /// would keep many versions of it, both in memory and on disk.
    fn to_bytes(&self) -> serde_json::Result<Vec<u8>> {
        let mut writer = BufWriter::new(DeflateEncoder::new(Vec::new(), Compression::fast()));
        serde_json::to_writer(&mut writer, self)?;
        let encoder = writer.into_inner().map_err(|error| serde_json::Error::io(error.into_error()))?;
        encoder.finish().map_err(serde_json::Error::io)
    }

    fn from_bytes(bytes: &[u8]) -> Option<Self> {
        let mut json = Vec::new();
        DeflateDecoder::new(bytes).read_to_end(&mut json).ok()?;
        serde_json::from_slice(&json).ok()
    }
}

fn unit_key(prefix: &str, UnitId { station, unit }: UnitId) -> String {
    format!("{prefix}/{station:010}/{unit:010}")
}

/// Returns the rows that are new or changed in `now`, and the keys that only `before` has. Both lists must be sorted by
/// `key`. A row that they share is not read, which matters because they share almost all.
fn find_changes<'a, T: PartialEq, K: Ord>(
    mut before: &[Arc<T>],
    now: &'a [Arc<T>],
    key: impl Fn(&T) -> K,
) -> (Vec<&'a T>, Vec<K>) {
    let mut changed = Vec::new();
    let mut removed = Vec::new();
    for row in now {
        let mut is_same = false;
        while let Some((old, later)) = before.split_first() {
            let is_shared = Arc::ptr_eq(old, row);
            match if is_shared { Ordering::Equal } else { key(old).cmp(&key(row)) } {
                Ordering::Greater => break,
                Ordering::Less => removed.push(key(old)),
                Ordering::Equal => {
                    is_same = is_shared || old == row;
                    before = later;
                    break;
                }
            }
            before = later;
        }
        changed.extend((!is_same).then_some(&**row));
    }
    removed.extend(before.iter().map(|old| key(old)));
    (changed, removed)
}

impl SledViews {
    /// Opens or creates the database in `folder`.
    ///
    /// # Errors
    /// [`ViewStoreError::Database`] if it cannot be opened. Removing the folder fixes that.
    pub fn open(disk: Arc<dyn Disk>, folder: &Path) -> Result<Self, ViewStoreError> {
        let database = open(folder).map_err(|source| ViewStoreError::Database { path: folder.to_owned(), source })?;
        Ok(Self {
            _last_handle: LastHandle(Some(database.clone())),
            database,
            folder: folder.to_owned(),
            disk,
            last: Mutex::default(),
        })
    }

    /// Like [`SledViews::open`], but if opening fails, deletes the database and tries once more. Killing sled at the
    /// wrong moment can corrupt the database, so that every later attempt to open it fails or panics.
    ///
    /// # Errors
    /// [`ViewStoreError`] if a new database cannot be created either, usually because the disk is full.
    pub(crate) fn open_or_renew(disk: Arc<dyn Disk>, folder: &Path) -> Result<Self, ViewStoreError> {
        match caught(folder, || Self::open(Arc::clone(&disk), folder)) {
            Ok(views) => Ok(views),
            Err(error) => {
                tracing::warn!(%error, "the index is damaged; rebuilding it from the ledger");
                Self::renew(disk, folder)
            }
        }
    }

    /// Deletes the database in `folder` and creates a new one.
    ///
    /// # Errors
    /// [`ViewStoreError`] if the old files cannot be removed or the new database cannot be created.
    pub fn renew(disk: Arc<dyn Disk>, folder: &Path) -> Result<Self, ViewStoreError> {
        metrics::counter!("tamga_index_renewed_total").increment(1);
        remove_files(disk.as_ref(), folder).map_err(|source| ViewStoreError::Io { path: folder.to_owned(), source })?;
        caught(folder, || Self::open(disk, folder))
    }

    fn error(&self) -> impl Fn(sled::Error) -> ViewStoreError + '_ {
        |source| ViewStoreError::Database { path: self.folder.clone(), source }
    }

    fn read<T: DeserializeOwned>(&self, key: &str) -> Result<Option<T>, ViewStoreError> {
        let value = self.database.get(key).map_err(self.error())?;
        Ok(value.and_then(|bytes| serde_json::from_slice(&bytes).ok()))
    }

    fn read_all<T: DeserializeOwned>(&self, prefix: &str) -> Result<Option<Vec<T>>, ViewStoreError> {
        let mut found = Vec::new();
        for item in self.database.scan_prefix(prefix) {
            let (_, bytes) = item.map_err(self.error())?;
            let Ok(value) = serde_json::from_slice(&bytes) else { return Ok(None) };
            found.push(value);
        }
        Ok(Some(found))
    }

    fn read_view(&self, head: &TreeHead) -> Result<Option<View>, ViewStoreError> {
        let Some(meta) = self.read::<Meta>(META_KEY)? else { return Ok(None) };
        if meta.layout != LAYOUT || meta.head != *head {
            return Ok(None);
        }
        let parts = (
            self.read::<Turnout>("turnout")?,
            self.read::<Counts>("counts")?,
            self.read::<ElectionFigures>("results")?,
            self.read_all::<ContestFigures>("result/")?,
            self.read_all::<UnitView>("unit/")?,
            self.read::<Decisions>("decisions")?,
            self.read_all::<PieceView>("piece/")?,
        );
        let (
            Some(turnout),
            Some(counts),
            Some(results),
            Some(constituencies),
            Some(units),
            Some(decisions),
            Some(pieces),
        ) = parts
        else {
            return Ok(None);
        };
        let Some(supplement) = self.read_supplement(head)? else { return Ok(None) };
        let whole =
            [(units.len(), meta.units), (constituencies.len(), meta.constituencies), (pieces.len(), meta.pieces)];
        if whole.into_iter().any(|(found, due)| found as u64 != due) {
            return Ok(None);
        }
        Ok(Some(View {
            head: meta.head,
            time_ms: meta.time_ms,
            turnout,
            results: Arc::new(ElectionFigures { constituencies, ..results }),
            decisions: Arc::new(decisions),
            equipment: Arc::new(pieces.into_iter().map(Arc::new).collect()),
            units: units.into_iter().map(Arc::new).collect(),
            counts,
            keys: meta.keys,
            voting_sealed: meta.voting_sealed,
            roll_due_ms: meta.roll_due_ms,
            figures_of: meta.figures_of,
            supplement,
        }))
    }

    fn read_supplement(&self, head: &TreeHead) -> Result<Option<Arc<Supplement>>, ViewStoreError> {
        let bytes = self.database.get("supplement").map_err(self.error())?;
        let stored = bytes.and_then(|bytes| StoredSupplement::from_bytes(&bytes)).filter(|stored| stored.head == *head);
        let (Some(stored), Some(units)) = (stored, self.read_all::<UnitDetailsView>("details/")?) else {
            return Ok(None);
        };
        let mut supplement = stored.rest;
        supplement.units = units.into_iter().map(Arc::new).collect();
        supplement.assessed = self.read_all("assessed/")?.unwrap_or_default();
        supplement.territories = self.read_all("territory/")?.unwrap_or_default();
        let found = [supplement.units.len(), supplement.assessed.len(), supplement.territories.len()];
        let is_whole = found == [stored.units, stored.assessed, stored.territories];
        Ok(is_whole.then(|| Arc::new(supplement)))
    }

    /// Writes the changes that turn `last` into `view`.
    fn write_changes(&self, writer: &mut Writer<'_>, view: &View, last: Option<&View>) -> Result<(), ViewStoreError> {
        let mut put = |key: String, value: Vec<u8>| writer.insert(&key, value).map_err(self.error());
        put("turnout".to_owned(), serde_json::to_vec(&view.turnout)?)?;
        put("counts".to_owned(), serde_json::to_vec(&view.counts)?)?;
        if last.is_none_or(|last| !Arc::ptr_eq(&last.results, &view.results)) {
            // Everything but the constituencies, which have keys of their own.
            let results = ElectionFigures { constituencies: Vec::new(), ..(*view.results).clone() };
            put("results".to_owned(), serde_json::to_vec(&results)?)?;
            for result in &view.results.constituencies {
                put(format!("result/{:05}", result.constituency), serde_json::to_vec(result)?)?;
            }
        }
        if last.is_none_or(|last| !Arc::ptr_eq(&last.decisions, &view.decisions)) {
            put("decisions".to_owned(), serde_json::to_vec(&*view.decisions)?)?;
        }
        if last.is_none_or(|last| !Arc::ptr_eq(&last.equipment, &view.equipment)) {
            let before = last.map_or(&[][..], |last| &last.equipment);
            for piece in find_changes(before, &view.equipment, |piece| piece.entered).0 {
                put(format!("piece/{:016}", piece.entered), serde_json::to_vec(piece)?)?;
            }
        }
        for unit in find_changes(last.map_or(&[], |last| &last.units), &view.units, |view| view.unit).0 {
            put(unit_key("unit", unit.unit), serde_json::to_vec(unit)?)?;
        }
        Ok(())
    }

    /// Writes `supplement`, skipping units that have not changed since `last`.
    fn write_supplement(
        &self,
        writer: &mut Writer<'_>,
        head: TreeHead,
        supplement: &Supplement,
        last: &Supplement,
    ) -> Result<(), ViewStoreError> {
        let (assessed, removed) = find_changes(&last.assessed, &supplement.assessed, |one| one.unit);
        removed.into_iter().for_each(|unit| writer.remove(&unit_key("assessed", unit)));
        let mut put = |key: String, value: Vec<u8>| writer.insert(&key, value).map_err(self.error());
        for one in assessed {
            put(unit_key("assessed", one.unit), serde_json::to_vec(one)?)?;
        }
        for details in find_changes(&last.units, &supplement.units, |details| details.unit).0 {
            put(unit_key("details", details.unit), serde_json::to_vec(details)?)?;
        }
        for one in supplement.territories.iter().filter(|one| last.territory(one.territory) != Some(one)) {
            put(format!("territory/{:05}", one.territory), serde_json::to_vec(one)?)?;
        }
        let stored = StoredSupplement {
            head,
            units: supplement.units.len(),
            assessed: supplement.assessed.len(),
            territories: supplement.territories.len(),
            rest: supplement.without_lists(),
        };
        put("supplement".to_owned(), stored.to_bytes()?)
    }

    fn write(&self, view: &Arc<View>) -> Result<(), ViewStoreError> {
        let mut last = self.last.lock();
        // If this write fails halfway, the next one cannot skip anything.
        let before = last.take();
        let mut writer = Writer::new(&self.database);
        self.write_changes(&mut writer, view, before.as_deref())?;
        let before = before.map(|view| Arc::clone(&view.supplement)).unwrap_or_default();
        self.write_supplement(&mut writer, view.head, &view.supplement, &before)?;
        let meta = Meta {
            layout: LAYOUT,
            head: view.head,
            time_ms: view.time_ms,
            keys: view.keys,
            voting_sealed: view.voting_sealed,
            roll_due_ms: view.roll_due_ms,
            figures_of: view.figures_of,
            units: view.units.len() as u64,
            constituencies: view.results.constituencies.len() as u64,
            pieces: view.equipment.len() as u64,
        };
        // A crash is safe: the stored view is only used if it was finished, and if its size and roots match.
        writer.finish(serde_json::to_vec(&meta)?).map_err(self.error())?;
        let path = self.folder.join("db");
        let synced = self.disk.open(&path, Open::ReadWrite).and_then(|file| file.sync_data());
        synced.map_err(|source| ViewStoreError::Io { path, source })?;
        *last = Some(Arc::clone(view));
        Ok(())
    }
}

impl ViewStore for SledViews {
    fn put(&self, view: &Arc<View>) -> Result<(), ViewStoreError> {
        self.write(view)
    }

    fn load(&self, head: &TreeHead) -> Result<Option<Arc<View>>, ViewStoreError> {
        let view = self.read_view(head)?.map(Arc::new);
        if view.is_none() {
            self.database.clear().map_err(self.error())?;
        }
        *self.last.lock() = view.clone();
        Ok(view)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn changes_are_the_new_altered_and_removed_rows() {
        let before = [(1, 'a'), (2, 'a'), (3, 'a'), (5, 'a'), (6, 'a'), (8, 'a')].map(Arc::new);
        let now = [Arc::clone(&before[0]), Arc::new((3, 'b')), Arc::new((4, 'a')), Arc::new((6, 'a'))];
        assert_eq!(find_changes(&before, &now, |row| row.0), (vec![&(3, 'b'), &(4, 'a')], vec![2, 5, 8]));
    }
}
