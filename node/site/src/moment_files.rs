//! Saves snapshots of published states, so that a node can still show the results as of 21:00 after a restart.
//!
//! Each file holds a JSON header line that identifies the state, followed by the compressed state. The files are
//! optional: a read or write failure only loses a historical page and never stops the node. A snapshot is only used if
//! the ledger has the same roots at that size.
//!
//! With 2,600 stations and two protocols each, a state is 5.5 MB of JSON and 1.3 MB on disk. All snapshots together
//! take at most 350 MB.

use std::collections::BTreeMap;
use std::io::{BufReader, BufWriter, Read as _};
use std::path::PathBuf;
use std::sync::Arc;

use flate2::Compression;
use flate2::read::GzDecoder;
use flate2::write::GzEncoder;
use parking_lot::Mutex;
use serde::{Deserialize, Serialize};
use tamga_ledger::note::UnverifiedCheckpoint;
use tamga_platform::disk::{Disk, Open};

use crate::view::{Supplement, View};
use crate::{CheckpointInfo, Cosigner, PublishedState};

/// The file format version. Files with a different version are deleted.
const LAYOUT: u32 = 1;
/// Maximum length of a snapshot file's header line, in bytes.
const HEAD_BYTES_MAX: usize = 4_096;
/// The maximum size of a compressed snapshot file. A national election needs less than a tenth of this.
/// `STATE_BYTES_MAX` limits the decompressed size.
const FILE_BYTES_MAX: u64 = 32 << 20;
const STATE_BYTES_MAX: u64 = 256 << 20;

/// Storage for snapshots of published states.
#[derive(Debug)]
pub(super) enum MomentFiles {
    /// A folder with one file per snapshot, named by its ledger size.
    Folder(Arc<dyn Disk>, PathBuf),
    /// The snapshots are kept in memory. Data that is the same in several snapshots is shared between them.
    Memory(Mutex<BTreeMap<u64, Arc<PublishedState>>>),
}

#[derive(Debug, Serialize, Deserialize)]
struct SnapshotHeader {
    layout: u32,
    source: CheckpointInfo,
}

/// The fields of [`PublishedState`] that cannot be derived from the others.
#[derive(Debug, Serialize, Deserialize)]
struct Snapshot {
    note: String,
    organisations: Vec<String>,
    cosigners: Vec<Cosigner>,
    published_ms: u64,
    view: Arc<View>,
    #[serde(default)]
    supplement: Arc<Supplement>,
}

impl Default for MomentFiles {
    fn default() -> Self {
        Self::Memory(Mutex::default())
    }
}

impl MomentFiles {
    /// Lists the saved snapshots in ascending order of ledger size, deleting unreadable files.
    pub(super) fn open(&self) -> std::io::Result<Vec<CheckpointInfo>> {
        let Self::Folder(disk, folder) = self else { return Ok(Vec::new()) };
        disk.create_dir_all(folder)?;
        let mut found = Vec::new();
        for name in disk.list(folder)? {
            let path = folder.join(&name);
            let head = || {
                let file = disk.open(&path, Open::Read).ok()?;
                let mut bytes = vec![0; HEAD_BYTES_MAX];
                let read = file.read_at(&mut bytes, 0).ok()?;
                let line = bytes.get(..read)?.split(|byte| *byte == b'\n').next()?;
                let head: SnapshotHeader = serde_json::from_slice(line).ok()?;
                (head.layout == LAYOUT && name == head.source.size.to_string()).then_some(head.source)
            };
            match head() {
                Some(source) => found.push(source),
                None => disk.remove(&path)?,
            }
        }
        found.sort_by_key(|source| source.size);
        Ok(found)
    }

    /// Saves a snapshot of a published state. May block on I/O.
    pub(super) fn put(&self, published: &Arc<PublishedState>) -> std::io::Result<()> {
        let size = published.checkpoint.size.get();
        let (disk, folder) = match self {
            Self::Folder(disk, folder) => (disk, folder),
            Self::Memory(kept) => {
                kept.lock().insert(size, Arc::clone(published));
                return Ok(());
            }
        };
        let head = SnapshotHeader { layout: LAYOUT, source: CheckpointInfo::new(published) };
        let state = Snapshot {
            note: published.note.clone(),
            organisations: published.organisations.clone(),
            cosigners: published.cosigners.clone(),
            published_ms: published.published_ms,
            view: Arc::clone(&published.view),
            supplement: Arc::clone(&published.view.supplement),
        };
        let mut bytes = serde_json::to_vec(&head)?;
        bytes.push(b'\n');
        let mut packed = BufWriter::new(GzEncoder::new(bytes, Compression::fast()));
        serde_json::to_writer(&mut packed, &state)?;
        let bytes: Vec<u8> = packed.into_inner()?.finish()?;
        disk.replace(&folder.join(size.to_string()), &bytes)
    }

    /// Loads the snapshot for ledger size `size`, if it exists and is intact. May block on I/O.
    pub(super) fn get(&self, size: u64) -> Option<Arc<PublishedState>> {
        let bytes = match self {
            Self::Folder(disk, folder) => disk.read(&folder.join(size.to_string()), FILE_BYTES_MAX).ok()?,
            Self::Memory(kept) => return kept.lock().get(&size).cloned(),
        };
        let line = bytes.iter().position(|byte| *byte == b'\n')?;
        // The text is parsed as it is decompressed, because it is larger than the state that it describes.
        let text = BufReader::new(GzDecoder::new(bytes.get(line + 1..)?).take(STATE_BYTES_MAX));
        let Snapshot { note, organisations, cosigners, published_ms, view, supplement } =
            serde_json::from_reader(text).ok()?;
        let checkpoint = UnverifiedCheckpoint::from_bytes(note.as_bytes()).ok()?.claimed().clone();
        let whole = checkpoint.size.get() == size && view.head.size == checkpoint.size;
        let sequenced_ms = view.time_ms;
        whole.then(|| {
            let view = Arc::new(View { supplement, ..Arc::unwrap_or_clone(view) });
            Arc::new(PublishedState { note, checkpoint, organisations, cosigners, published_ms, sequenced_ms, view })
        })
    }

    /// Deletes the snapshot that was taken at ledger size `size`.
    pub(super) fn remove(&self, size: u64) -> std::io::Result<()> {
        match self {
            Self::Folder(disk, folder) => disk.remove(&folder.join(size.to_string())),
            Self::Memory(kept) => {
                kept.lock().remove(&size);
                Ok(())
            }
        }
    }
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used, reason = "test code")]

    use tamga_ledger::kinds::{LineValue, ProtocolBasis};
    use tamga_ledger::record::UnitId;
    use tamga_ledger::trust::Trust;
    use tamga_platform::sim_disk::SimDisk;
    use tamga_test_election::audited::publish;
    use tamga_test_election::{World, election_1, sign_genesis};

    use super::*;
    use crate::view::{ProtocolView, UnitView, Views};

    /// Builds a published state with `stations` stations, each with two protocols of 17 candidates.
    fn state(stations: u32) -> Arc<PublishedState> {
        let world = World::open_1();
        let trust = Trust::from_submission(sign_genesis(&election_1()), None).unwrap();
        let note = publish(&trust, &world, 3);
        let mut view = (*Views::default().compute(&world.state)).clone();
        let one = (*view.units[0]).clone();
        let protocol = |station: u32, basis| ProtocolView {
            leaf: u64::from(station) * 1_003,
            id: blake3::hash(&station.to_be_bytes()).to_hex().to_string(),
            blocked: false,
            lines: (1..13)
                .map(|line| LineValue { code: line.to_string(), value: u64::from(station * line % 2_000) })
                .collect(),
            counts: (1..18).map(|place| u64::from(station * place % 700)).collect(),
            basis,
            code: "P2DJZ-JACRX".to_owned(),
            qr: format!("TAMGA1:{}", "0A".repeat(50)),
            explanation: 0,
            signers: 7,
            dissenting: 0,
            absent: 2,
            members: 9,
        };
        view.units = (1..=stations)
            .map(|station| {
                let machine = protocol(station, ProtocolBasis::Machine);
                let hand = protocol(station, ProtocolBasis::Hand);
                let unit = UnitId { station, unit: 1 };
                let identified_local = station % 1_500;
                Arc::new(UnitView { unit, identified_local, machine: Some(machine), hand: Some(hand), ..one.clone() })
            })
            .collect();
        let checkpoint = UnverifiedCheckpoint::from_bytes(note.as_bytes()).unwrap().claimed().clone();
        let organisations = vec!["org-1".to_owned()];
        let cosigners = Vec::new();
        let sequenced_ms = view.time_ms;
        let view = Arc::new(view);
        Arc::new(PublishedState { note, checkpoint, organisations, cosigners, published_ms: 7, sequenced_ms, view })
    }

    #[test]
    fn saved_snapshot_is_restored_after_a_restart() {
        let disk: Arc<dyn Disk> = Arc::new(SimDisk::new(1));
        let files = || MomentFiles::Folder(Arc::clone(&disk), PathBuf::from("moments"));
        assert!(files().open().unwrap().is_empty());
        let before = state(2);
        let size = before.checkpoint.size.get();
        files().put(&before).unwrap();
        disk.replace(std::path::Path::new("moments/77"), b"half a file").unwrap();
        let found = files().open().unwrap();
        assert_eq!(
            found.iter().map(|source| source.size).collect::<Vec<_>>(),
            [size],
            "what cannot be read is removed"
        );
        assert_eq!(disk.list(std::path::Path::new("moments")).unwrap(), [size.to_string()]);
        let after = files().get(size).unwrap();
        assert_eq!((&after.note, &after.view, after.published_ms), (&before.note, &before.view, 7));
        files().remove(size).unwrap();
        assert!(files().get(size).is_none() && files().get(77).is_none());
    }

    #[test]
    fn every_snapshot_of_an_earlier_release_opens() {
        let disk: Arc<dyn Disk> = Arc::new(SimDisk::new(1));
        let files = MomentFiles::Folder(Arc::clone(&disk), PathBuf::from("moments"));
        assert!(files.open().unwrap().is_empty());
        let mut folders = vec![PathBuf::from(env!("CARGO_MANIFEST_DIR")).join("../../tests/compat")];
        let mut with_results = 0;
        while let Some(folder) = folders.pop() {
            for entry in std::fs::read_dir(&folder).unwrap() {
                let path = entry.unwrap().path();
                if path.is_dir() {
                    folders.push(path);
                } else if folder.ends_with("moments") {
                    let size: u64 = path.file_name().unwrap().to_str().unwrap().parse().unwrap();
                    // The archived files lack their trailing zeros, which are part of the gzip trailer.
                    let bytes = [std::fs::read(&path).unwrap(), vec![0; 4]].concat();
                    disk.replace(&PathBuf::from("moments").join(size.to_string()), &bytes).unwrap();
                    let published = files.get(size).unwrap_or_else(|| panic!("{} does not open", path.display()));
                    with_results += usize::from(!published.view.supplement.statuses.is_empty());
                }
            }
        }
        assert!(with_results > 0, "no snapshot has a status");
    }

    #[test]
    fn snapshot_of_a_national_election_fits_the_size_limit() {
        let disk: Arc<dyn Disk> = Arc::new(SimDisk::new(1));
        let files = MomentFiles::Folder(Arc::clone(&disk), PathBuf::from("moments"));
        assert!(files.open().unwrap().is_empty());
        let published = state(2_600);
        let size = published.checkpoint.size.get();
        files.put(&published).unwrap();
        let file = PathBuf::from("moments").join(size.to_string());
        let bytes = disk.read(&file, FILE_BYTES_MAX).unwrap().len();
        let text = serde_json::to_vec(&published.view).unwrap().len();
        println!("a state of 2,600 stations: {bytes} bytes packed, {text} as text");
        assert!(bytes < 2 << 20 && (text as u64) < STATE_BYTES_MAX / 10);
        assert_eq!(files.get(size).unwrap().view, published.view);
    }
}
