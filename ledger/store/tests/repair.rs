//! Tests repair from peers. The repaired files must match those of an undamaged twin, byte for byte.
//!
//! This file has the ledger, the peers and the checks that the tests in its modules share.

mod damaged_files;
mod ends;
mod erased_bodies;
mod faulty_peers;
mod intact;
mod interrupted;

use super::damage::{VERIFY_ALL, find};
use super::support::{
    SMALL_SEGMENTS, append, assert_clean, body, check_everything, disk_with, entry, files, folder, leaf, open, roots,
    size,
};
use crate::prelude::*;
use std::cell::{Cell, RefCell};
use std::ops::Range;
use std::path::{Path, PathBuf};
use tamga_platform::disk::Disk;
use tamga_platform::failing_disk::{FailingDisk, Operation};
use tamga_proof::tree::{Sha256Tree, TileKind, TilePath, TreeHead, TreeSize};
use tamga_store::fsck;
use tamga_store::repair::{
    BodyClaim, Job, PeerEntry, Peers, Proofs, ProvenHead, Refusal, RepairError, RepairStep, RepairSummary, TreeName,
    examine, repair, repair_faults,
};

type Files = Vec<(PathBuf, Vec<u8>)>;

const QUARANTINE: &str = "/quarantine/1";
/// The number of leaves in the ledger. A checkpoint covers the first `PUBLISHED` of them.
const LEAVES: u64 = 1500;
const PUBLISHED: u64 = 1380;

/// Returns a test note. It is padded so that the archive's records differ in length.
fn note(at: u64) -> String {
    format!("note of size {at} {}", "x".repeat((at % 97) as usize))
}

/// Builds a ledger with frames of 1 to 60 entries across several segments. Checkpoints cover it up to leaf 1,380, and
/// synced frames follow.
fn ledger() -> Files {
    ledger_of(LEAVES)
}

fn ledger_of(leaves: u64) -> Files {
    let disk = MemDisk::default();
    let (store, _) = open(&disk, SMALL_SEGMENTS).unwrap();
    let mut first = 0;
    let mut index = 0;
    while first < leaves {
        let count = (1 + index * 17 % 60).min(if first < PUBLISHED { PUBLISHED - first } else { leaves - first });
        append(&store, LogPosition { term: 1 + index / 20, leader: 3, index: 5 + index }, first, count).unwrap();
        first += count;
        index += 1;
        if first <= PUBLISHED && (index % 3 == 0 || first == PUBLISHED) {
            store.archive_checkpoint(store.size(), 0, &note(first)).unwrap();
        }
        if index % 2 == 0 || first == PUBLISHED {
            store.sync().unwrap();
        }
    }
    store.sync().unwrap();
    files(&disk, folder())
}

/// Stands in for a real ledger's trust policy and records, for the entries and notes in these tests.
struct Model;

impl Proofs for Model {
    fn checkpoint(&self, text: &str) -> Result<ProvenHead, String> {
        let number = text.strip_prefix("note of size ").and_then(|rest| rest.split(' ').next()?.parse::<u64>().ok());
        let at = number.filter(|at| *at < 3000 && note(*at) == text).ok_or("no cosignature verifies")?;
        Ok(ProvenHead { head: TreeHead { size: size(at), roots: roots(at) }, time_ms: 0 })
    }

    fn may_lack_decisions(&self, text: &str) -> bool {
        text.starts_with("newer note of")
    }

    fn body_claim(&self, bytes: &[u8]) -> Option<BodyClaim> {
        let at = u64::from_be_bytes(*bytes.first_chunk()?);
        let (class, body) = body(at);
        (class != 0).then(|| BodyClaim { class, digest: digest(&body) })
    }

    fn is_body(&self, claim: &BodyClaim, body: &[u8]) -> bool {
        digest(body) == claim.digest
    }
}

fn digest(body: &[u8]) -> Digest {
    Digest(*blake3::hash(body).as_bytes())
}

/// The way in which a peer answers.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Manner {
    Honest,
    Silent,
    /// Every entry has one byte changed.
    FalseEntries,
    FalseTiles,
    FalseBodies,
    FalseCheckpoints,
    /// Its checkpoints are cosigned under decisions that the damaged node does not know.
    NewerDecisions,
    /// It serves entirely different entries, with matching tiles.
    AnotherLedger,
}

/// Peers that hold an intact ledger, each of which answers in its own way.
struct Others {
    store: Store,
    manners: Vec<Manner>,
    /// The number of requests sent to silent peers.
    unanswered: Cell<u64>,
}

impl Others {
    fn new(sound: &Files, manners: &[Manner]) -> Self {
        let (store, _) = open(&disk_with(sound), SMALL_SEGMENTS).unwrap();
        Self { store, manners: manners.to_vec(), unanswered: Cell::new(0) }
    }

    fn manner(&self, peer: usize) -> Result<Manner, String> {
        match self.manners[peer] {
            Manner::Silent => {
                self.unanswered.set(self.unanswered.get() + 1);
                Err("no answer in 2 s".to_owned())
            }
            other => Ok(other),
        }
    }
}

impl Peers for Others {
    fn names(&self) -> Vec<String> {
        (1..=self.manners.len()).map(|number| format!("node {number}")).collect()
    }

    fn tile(&self, peer: usize, tree: TreeName, path: &TilePath) -> Result<Vec<u8>, String> {
        let manner = self.manner(peer)?;
        let TileKind::Hashes(level) = path.kind() else { panic!("{path}") };
        let tile = match tree {
            TreeName::Sha256 => self.store.tile::<Sha256Tree>(level, path.index(), path.width()),
            TreeName::Blake3 => self.store.tile::<Blake3Tree>(level, path.index(), path.width()),
        };
        let mut bytes = tile.map_err(|error| error.to_string())?;
        match manner {
            Manner::FalseTiles => bytes[7] ^= 1,
            Manner::AnotherLedger => bytes.iter_mut().for_each(|byte| *byte = !*byte),
            _ => {}
        }
        Ok(bytes)
    }

    fn entries(&self, peer: usize, first: LeafIndex, count: u64) -> Result<Vec<PeerEntry>, String> {
        let manner = self.manner(peer)?;
        let upto = leaf((first.get() + count.min(100)).min(LEAVES));
        let entries = self.store.entries(first..upto, 3_000).map_err(|error| error.to_string())?;
        let sent = (first.get()..).zip(entries).map(|(at, mut entry)| {
            let mut body = match self.store.confidential(leaf(at)) {
                Ok(Confidential::Kept { body, .. }) => body,
                _ => Vec::new(),
            };
            match manner {
                Manner::FalseEntries | Manner::AnotherLedger => entry[10] ^= 1,
                Manner::FalseBodies => body.iter_mut().for_each(|byte| *byte ^= 1),
                _ => {}
            }
            PeerEntry { entry, body }
        });
        Ok(sent.collect())
    }

    fn checkpoints(&self, peer: usize, sizes: Range<TreeSize>) -> Result<Vec<String>, String> {
        let manner = self.manner(peer)?;
        let found = self.store.checkpoints(sizes, 2).map_err(|error| error.to_string())?;
        Ok(found.into_iter().map(|found| falsified(found.note, manner)).collect())
    }

    fn newest(&self, peer: usize) -> Result<String, String> {
        let manner = self.manner(peer)?;
        let newest = self.store.checkpoint_latest().map_err(|error| error.to_string())?;
        Ok(newest.map(|newest| falsified(newest.note, manner)).unwrap_or_default())
    }
}

fn falsified(note: String, manner: Manner) -> String {
    match manner {
        Manner::FalseCheckpoints | Manner::AnotherLedger => note.replace("note of", "vote of"),
        Manner::NewerDecisions => note.replace("note of", "newer note of"),
        _ => note,
    }
}

fn repair_with(disk: &Arc<dyn Disk>, others: &Others, log: Result<(), String>) -> Result<RepairSummary, RepairError> {
    let job = Job {
        disk,
        folder: folder(),
        quarantine: Path::new(QUARANTINE),
        peers: others,
        proofs: &Model,
        can_apply_again: &|_| log.clone(),
        may_erase: false,
        progress: &|_: RepairStep| {},
    };
    repair(&job)
}

fn as_disk(disk: &MemDisk) -> Arc<dyn Disk> {
    Arc::new(disk.clone())
}

/// Repairs with one honest peer.
fn repaired(sound: &Files, damaged: &Files) -> (MemDisk, RepairSummary) {
    let disk = disk_with(damaged);
    let others = Others::new(sound, &[Manner::Honest]);
    let done = repair_with(&as_disk(&disk), &others, Err("the log is not asked".to_owned()));
    (disk, done.unwrap_or_else(|error| panic!("{error}")))
}

/// Asserts that the repaired files equal the twin's. Sync marks may differ, because they are only hints and may lag.
fn assert_twins(sound: &Files, disk: &MemDisk, what: &str) {
    let now = files(disk, folder());
    let names = |files: &Files| files.iter().map(|(path, _)| path.clone()).collect::<Vec<_>>();
    assert_eq!(names(sound), names(&now), "{what}");
    for ((path, expected), (_, found)) in sound.iter().zip(&now) {
        if path.ends_with("entries/synced") {
            continue;
        }
        let differs = expected.iter().zip(found).position(|(left, right)| left != right);
        assert!(expected == found, "{what}: {} differs from byte {differs:?} on", path.display());
    }
    assert_clean(disk);
}

fn segments(all: &Files) -> Vec<usize> {
    let is_segment =
        |path: &Path| path.starts_with("/ledger/entries") && path.extension().is_some_and(|it| it == "seg");
    all.iter().enumerate().filter(|(_, (path, _))| is_segment(path)).map(|(at, _)| at).collect()
}

/// Returns the offset, length and first leaf of each frame in a segment.
fn frames(segment: &[u8]) -> Vec<(usize, usize, u64)> {
    let word = |at: usize| u32::from_le_bytes(segment[at..at + 4].try_into().unwrap()) as usize;
    let mut found = Vec::new();
    let mut at = 128;
    while at < segment.len() {
        let total = 64 + word(at + 4) + word(at + 44) + 4;
        found.push((at, total, u64::from_le_bytes(segment[at + 8..at + 16].try_into().unwrap())));
        at += total;
    }
    found
}
