//! Tests repair from peers. The repaired files must match those of an undamaged twin, byte for byte.

mod ends;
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

/// Flips bits at many offsets in each kind of file. Repair must restore the original bytes.
#[test]
fn a_flipped_bit_anywhere_below_the_checkpoint_is_repaired_byte_for_byte() {
    let sound = ledger();
    let all = segments(&sound);
    let mut cases = vec![
        ("tiles/sha256/0".to_owned(), 8192 * 2 + 5),
        ("tiles/blake3/0".to_owned(), 9),
        ("tiles/blake3/0.sum".to_owned(), 4),
        ("confidential/1/00000000.seg".to_owned(), 3),
        ("confidential/1/00000000.seg".to_owned(), 60),
        ("confidential/2/00000001.seg".to_owned(), 33),
        ("confidential/2/00000001.seg".to_owned(), 70),
        ("entries/00000001.idx".to_owned(), 90),
        ("checkpoints/archive.log".to_owned(), 3),
        ("checkpoints/archive.log".to_owned(), 20),
        ("checkpoints/archive.log".to_owned(), 100),
    ];
    for (number, file) in all.iter().enumerate().take(all.len() - 1) {
        let bytes = &sound[*file].1;
        // Damage after the newest checkpoint has its own test.
        let end = frames(bytes).iter().find(|(.., first)| *first >= PUBLISHED).map_or(bytes.len(), |(at, ..)| *at);
        let places = (0..128).step_by(29).chain((128..end).step_by(977));
        cases.extend(places.map(|at| (format!("entries/{number:08}.seg"), at)));
    }
    for (end, at) in cases {
        let mut damaged = sound.clone();
        let file = find(&damaged, &end);
        damaged[file].1[at] ^= 1 << (at % 8);
        let (disk, done) = repaired(&sound, &damaged);
        assert_twins(&sound, &disk, &format!("{end} at {at}: {:?}", done.files));
        assert_eq!(done.cut_to, None);
    }
}

/// A failing disk may return an error instead of wrong bytes.
#[test]
fn unreadable_sectors_are_repaired() {
    let sound = ledger();
    let others = Others::new(&sound, &[Manner::Honest]);
    let places = [
        ("entries/00000000.seg", 0),
        ("entries/00000002.seg", 5_000),
        ("entries/00000003.seg", 60),
        ("entries/00000001.idx", 90),
        ("confidential/1/00000000.seg", 600),
        ("entries/synced", 0),
        ("tiles/sha256/0", 8192 + 5),
        ("tiles/blake3/0.sum", 4),
        ("checkpoints/archive.log", 700),
    ];
    for (end, at) in places {
        let disk = disk_with(&sound);
        assert!(disk.spoil(&folder().join(end), at), "{end}");
        let report = fsck(&as_disk(&disk), folder()).unwrap();
        // Tiles without their checksums count as missing.
        let path = folder().join(end.trim_end_matches(".sum"));
        assert!(report.faults.iter().any(|fault| fault.path == path), "{end}: {:#?}", report.faults);
        let done = repair_with(&as_disk(&disk), &others, Err("the log is not asked".to_owned()));
        let done = done.unwrap_or_else(|error| panic!("{end}: {error}"));
        assert_eq!(done.cut_to, None, "{end}");
        assert!(done.report.is_clean(), "{end}");
        let (store, _) = open(&disk, VERIFY_ALL).unwrap_or_else(|error| panic!("{end}: {error}"));
        assert_eq!(store.size(), size(LEAVES), "{end}");
        check_everything(&store, &[]);
    }
}

#[test]
fn repair_restores_deleted_files() {
    let sound = ledger();
    let lost = [
        "entries/00000001.idx",
        "confidential/1/00000000.seg",
        "confidential/2/00000001.seg",
        "tiles/sha256/0",
        "tiles/blake3/0.sum",
    ];
    for end in lost {
        let mut damaged = sound.clone();
        damaged.retain(|(path, _)| !path.ends_with(end));
        let (disk, _) = repaired(&sound, &damaged);
        assert_twins(&sound, &disk, end);
    }
}

/// If the damage destroys the headers, repair rebuilds frames for the same leaves, possibly at different offsets.
#[test]
fn repair_of_destroyed_headers_rebuilds_an_equivalent_ledger() {
    let sound = ledger();
    let all = segments(&sound);
    let first = all[0];
    let second = all[1];
    let third = all[2];
    let several = frames(&sound[first].1);
    type Harm = Box<dyn Fn(&mut Files)>;
    let from = several[2].0;
    let upto = several[6].0 + 30;
    let swapped = move |all: &mut Files| {
        let one = std::mem::take(&mut all[first].1);
        all[first].1 = std::mem::replace(&mut all[second].1, one);
    };
    let harms: Vec<(&str, Harm)> = vec![
        ("a stretch of zeros over several frames", Box::new(move |all| all[first].1[from..upto].fill(0))),
        ("a segment that is gone", Box::new(move |all| drop(all.remove(second)))),
        ("two segments that are gone", Box::new(move |all| drop((all.remove(third), all.remove(second))))),
        ("two segments exchanged", Box::new(swapped)),
        ("a segment cut short", Box::new(move |all| all[second].1.truncate(700))),
        ("a segment of zeros", Box::new(move |all| all[second].1.fill(0))),
        (
            "a frame written where another belongs",
            Box::new(move |all| {
                let (at, total, _) = frames(&all[first].1)[2];
                let (other, _, _) = frames(&all[first].1)[5];
                all[first].1.copy_within(other..other + total.min(200), at);
            }),
        ),
    ];
    for (what, harm) in harms {
        let mut damaged = sound.clone();
        harm(&mut damaged);
        assert!(matches!(open(&disk_with(&damaged), VERIFY_ALL), Err(StoreError::Damaged(_))), "{what}");
        let (disk, done) = repaired(&sound, &damaged);
        assert!(done.leaves_fetched > 0 && done.cut_to.is_none(), "{what}: {done:#?}");
        assert_clean(&disk);
        let (store, recovery) = open(&disk, VERIFY_ALL).unwrap_or_else(|error| panic!("{what}: {error}"));
        assert_eq!((store.size(), recovery.cut_bytes), (size(LEAVES), 0), "{what}");
        check_everything(&store, &[]);
        let twin = Store::open(Arc::new(disk_with(&sound)), folder(), SMALL_SEGMENTS).unwrap().0;
        assert_eq!(store.position(), twin.position(), "{what}: re-applying starts from the same position");
        append(&store, LogPosition { term: 99, leader: 1, index: 999 }, LEAVES, 40).unwrap();
        store.sync().unwrap();
        assert_clean(&disk);
    }
}

/// The damaged originals are quarantined, and no other files are.
#[test]
fn damaged_originals_are_kept_aside() {
    let sound = ledger();
    let mut damaged = sound.clone();
    let file = segments(&damaged)[1];
    damaged[file].1[1000] ^= 8;
    let (disk, _) = repaired(&sound, &damaged);
    let kept = files(&disk, Path::new(QUARANTINE));
    assert_eq!(kept, [(Path::new(QUARANTINE).join("ledger/entries/00000001.seg"), damaged[file].1.clone())]);
}

/// Entries are forged together with every checksum, tile and root that this node stores. Only the published roots
/// reveal the forgery.
#[test]
fn entries_forged_with_all_their_checksums_are_found_and_replaced() {
    let sound = ledger();
    // Let the store itself write a ledger in which leaf 700 is different.
    let forged = {
        let disk = MemDisk::default();
        let (store, _) = open(&disk, SMALL_SEGMENTS).unwrap();
        let twin = Others::new(&sound, &[Manner::Honest]).store;
        let mut other = entry(700);
        other[12] ^= 1;
        let reader = files(&disk_with(&sound), folder());
        for at in segments(&reader) {
            for (offset, _, first) in frames(&reader[at].1) {
                let word = |from: usize| {
                    u64::from_le_bytes(reader[at].1[offset + from..offset + from + 8].try_into().unwrap())
                };
                let position = LogPosition { term: word(16), leader: word(24), index: word(32) };
                let count = u32::from_le_bytes(reader[at].1[offset + 40..offset + 44].try_into().unwrap());
                let parts: Vec<_> = (first..first + u64::from(count))
                    .map(|at| (if at == 700 { other.clone() } else { entry(at) }, body(at)))
                    .collect();
                let parts: Vec<_> = parts
                    .iter()
                    .map(|(entry, (class, body))| NewEntry { entry, confidential: body, class: *class })
                    .collect();
                store.append(position, &parts).unwrap();
            }
        }
        for archived in twin.checkpoints(size(0)..size(LEAVES), usize::MAX).unwrap() {
            store.archive_checkpoint(archived.size, archived.time_ms, &archived.note).unwrap();
        }
        store.sync().unwrap();
        files(&disk, folder())
    };
    let disk = disk_with(&forged);
    assert!(fsck(&as_disk(&disk), folder()).unwrap().is_clean(), "every checksum holds");
    let (disk, done) = repaired(&sound, &forged);
    assert!(done.leaves_fetched > 0);
    assert_clean(&disk);
    check_everything(&open(&disk, VERIFY_ALL).unwrap().0, &[]);
}

/// The sync mark may lag. The checkpoint shows that the last frame was durable, so its bodies were too.
#[test]
fn a_body_that_only_a_checkpoint_vouches_for_is_repaired() {
    let sound = ledger_of(PUBLISHED);
    let mut damaged = sound.clone();
    let mark = find(&damaged, "entries/synced");
    damaged[mark].1.fill(0);
    let bodies = find(&damaged, &format!("confidential/1/{:08}.seg", segments(&damaged).len() - 1));
    *damaged[bodies].1.last_mut().unwrap() ^= 1;
    let (disk, done) = repaired(&sound, &damaged);
    assert_twins(&sound, &disk, &format!("{:?}", done.files));
    assert_eq!((done.bodies_fetched, done.cut_to), (1, None));
}

#[test]
fn lying_peer_is_reported_and_another_is_asked() {
    let sound = ledger();
    let mut damaged = sound.clone();
    let file = segments(&damaged)[1];
    let (offset, total, _) = frames(&damaged[file].1)[3];
    damaged[file].1[offset + total / 2] ^= 1;
    let bodies = find(&damaged, "confidential/2/00000001.seg");
    let tiles = find(&damaged, "tiles/sha256/0");
    let archive = find(&damaged, "checkpoints/archive.log");
    damaged[bodies].1[70] ^= 1;
    // Now nothing on this disk can prove the leaves.
    for tile in damaged[tiles].1.chunks_mut(8192) {
        tile[77] ^= 2;
    }
    damaged[archive].1[300..900].fill(0x5a);
    let lies = [
        (Manner::FalseEntries, "does not hash to its leaf hash"),
        (Manner::FalseTiles, "published root"),
        (Manner::FalseBodies, "digest in the entry"),
        (Manner::FalseCheckpoints, "no cosignature verifies"),
        (Manner::AnotherLedger, "no cosignature verifies"),
    ];
    for (manner, reason) in lies {
        let others = Others::new(&sound, &[Manner::Silent, manner, Manner::Honest]);
        let disk = disk_with(&damaged);
        let done = repair_with(&as_disk(&disk), &others, Err(String::new()))
            .unwrap_or_else(|error| panic!("{manner:?}: {error}"));
        let forged: Vec<_> = done.refusals.iter().filter(|refusal| refusal.forged).collect();
        assert_eq!(forged.len(), 1, "a liar is asked once: {:#?}", done.refusals);
        assert!(forged[0].peer == "node 2" && forged[0].what.contains(reason), "{manner:?}: {}", forged[0]);
        assert!(done.refusals.iter().any(|refusal| !refusal.forged && refusal.peer == "node 1"));
        assert_clean(&disk);
        check_everything(&open(&disk, VERIFY_ALL).unwrap().0, &[]);

        let alone = Others::new(&sound, &[manner]);
        let disk = disk_with(&damaged);
        let refused = repair_with(&as_disk(&disk), &alone, Err(String::new()));
        match refused {
            // False checkpoints only leave a gap in the archive, such as any node has after being offline.
            Ok(_) => assert_eq!(manner, Manner::FalseCheckpoints),
            Err(error) => {
                assert!(error.to_string().contains("node 1 answered falsely"), "{manner:?}: {error}");
                let entries = |disk: &MemDisk| files(disk, Path::new("/ledger/entries"));
                assert!(entries(&disk) == entries(&disk_with(&damaged)), "no unproven byte was written");
            }
        }
    }
}

/// The trust policy changed, and this node could not learn of it. Its peers are honest and serve what they have.
#[test]
fn checkpoint_under_an_unknown_policy_does_not_get_a_peer_blamed() {
    let sound = ledger();
    let others = Others::new(&sound, &[Manner::NewerDecisions]);
    let is_unjudged = |refusal: &Refusal| {
        let message = refusal.to_string();
        !refusal.forged && message.contains("cannot be judged") && message.contains("repair again")
    };
    let mut damaged = sound.clone();
    let file = segments(&damaged)[1];
    let (offset, total, _) = frames(&damaged[file].1)[3];
    damaged[file].1[offset + total / 2] ^= 1;
    let disk = disk_with(&damaged);
    let done = repair_with(&as_disk(&disk), &others, Err(String::new())).unwrap();
    assert!(done.leaves_fetched > 0 && done.refusals.len() == 1, "{done:#?}");
    assert!(done.refusals.iter().all(is_unjudged), "{:#?}", done.refusals);
    assert_clean(&disk);

    // Two cases: nothing else proves the entries; or this node's own checkpoints do not reach that far, and the log
    // starts after them.
    damaged.retain(|(path, _)| !path.ends_with("checkpoints/archive.log"));
    let mut beyond = sound;
    let last = *segments(&beyond).last().unwrap();
    let (offset, total, _) = frames(&beyond[last].1).into_iter().find(|(.., first)| *first >= PUBLISHED).unwrap();
    beyond[last].1[offset + total / 2] ^= 1;
    for damaged in [damaged, beyond] {
        let refused = repair_with(&as_disk(&disk_with(&damaged)), &others, Err("the log begins behind it".to_owned()));
        let Err(RepairError::NoPeer { refusals, .. }) = refused else { panic!("{refused:?}") };
        assert!(refusals.len() == 1 && refusals.iter().all(is_unjudged), "{refusals:#?}");
    }
}

/// Each request to a silent peer costs a timeout, and restoring a lost segment takes many requests.
#[test]
fn a_silent_peer_is_not_asked_first_for_ever() {
    let sound = ledger();
    let mut damaged = sound.clone();
    let file = segments(&damaged)[1];
    damaged[file].1.fill(0);
    let others = Others::new(&sound, &[Manner::Silent, Manner::Honest]);
    let done = repair_with(&as_disk(&disk_with(&damaged)), &others, Err(String::new())).unwrap();
    assert!(done.leaves_fetched > 100, "{done:#?}");
    assert!(others.unanswered.get() <= 3, "{} questions to a silent peer", others.unanswered.get());
}

#[test]
fn repair_refuses_without_peers_or_published_checkpoints() {
    let sound = ledger();
    let mut damaged = sound.clone();
    let file = segments(&damaged)[0];
    damaged[file].1[1500] ^= 1;
    let nobody = Others::new(&sound, &[]);
    let refused = repair_with(&as_disk(&disk_with(&damaged)), &nobody, Ok(()));
    assert!(matches!(refused, Err(RepairError::NoPeer { .. })), "{refused:?}");
    damaged.retain(|(path, _)| !path.ends_with("checkpoints/archive.log"));
    let refused = repair_with(&as_disk(&disk_with(&damaged)), &nobody, Ok(()));
    assert!(matches!(refused, Err(RepairError::NothingPublished)), "{refused:?}");

    // Derived files can be rebuilt without any peer.
    let mut damaged = sound.clone();
    for (end, at) in [("tiles/sha256/0", 4000), ("tiles/blake3/0", 8192 + 3), ("entries/00000000.idx", 80)] {
        let file = find(&damaged, end);
        damaged[file].1[at] ^= 1;
    }
    let disk = disk_with(&damaged);
    repair_with(&as_disk(&disk), &nobody, Ok(())).unwrap();
    assert_twins(&sound, &disk, "derived files");
}

#[test]
fn repair_leaves_an_intact_ledger_unchanged() {
    let sound = ledger();
    let (disk, done) = repaired(&sound, &sound);
    assert!(done.files.is_empty() && done.tiles == 0 && done.leaves_fetched == 0, "{done:#?}");
    assert!(done.report.is_clean() && done.report.head.size == size(LEAVES), "{:#?}", done.report);
    assert!(files(&disk, folder()) == files(&disk_with(&sound), folder()));
}

/// Each full scan of a large ledger takes minutes.
#[test]
fn repair_scans_an_intact_ledger_only_once() {
    let sound = ledger();
    let steps = RefCell::new(Vec::new());
    let disk = as_disk(&disk_with(&sound));
    let others = Others::new(&sound, &[Manner::Honest]);
    let job = Job {
        disk: &disk,
        folder: folder(),
        quarantine: Path::new(QUARANTINE),
        peers: &others,
        proofs: &Model,
        can_apply_again: &|_| Err("the log is not asked".to_owned()),
        may_erase: false,
        progress: &|step: RepairStep| steps.borrow_mut().push(step),
    };
    let found = examine(&job).unwrap();
    assert_eq!(repair_faults(&job, &found).unwrap().report, found);
    assert_eq!(*steps.borrow(), [RepairStep::Checking]);
}

#[test]
fn repair_does_not_need_the_bodies_of_an_erased_class() {
    let disk = disk_with(&ledger());
    let (store, _) = open(&disk, SMALL_SEGMENTS).unwrap();
    store.erase_confidential(2).unwrap();
    drop(store);
    let mut damaged = files(&disk, folder());
    let file = segments(&damaged)[1];
    let (offset, total, _) = frames(&damaged[file].1)[3];
    damaged[file].1[offset + total / 2] ^= 1;
    let (disk, _) = repaired(&ledger(), &damaged);
    assert_clean(&disk);
    check_everything(&open(&disk, VERIFY_ALL).unwrap().0, &[2]);
}

#[test]
fn body_that_every_peer_has_erased_is_erased_here_too() {
    let peer = disk_with(&ledger());
    open(&peer, SMALL_SEGMENTS).unwrap().0.erase_confidential(2).unwrap();
    let erased = files(&peer, folder());
    let mut damaged = ledger();
    let file = damaged.iter().rposition(|(path, _)| path.parent().unwrap().ends_with("confidential/2")).unwrap();
    *damaged[file].1.last_mut().unwrap() ^= 1;
    for (may_erase, second, is_repaired) in
        [(false, Manner::Honest, false), (true, Manner::Silent, false), (true, Manner::Honest, true)]
    {
        let disk = disk_with(&damaged);
        let job = Job {
            disk: &as_disk(&disk),
            folder: folder(),
            quarantine: Path::new(QUARANTINE),
            peers: &Others::new(&erased, &[Manner::Honest, second]),
            proofs: &Model,
            can_apply_again: &|_| Ok(()),
            may_erase,
            progress: &|_| {},
        };
        assert_eq!(repair(&job).is_ok(), is_repaired, "{may_erase}, {second:?}");
        if is_repaired {
            assert_clean(&disk);
            check_everything(&open(&disk, VERIFY_ALL).unwrap().0, &[2]);
        } else {
            assert!(files(&disk, folder()) == damaged, "{may_erase}, {second:?}");
        }
    }
}

/// No peer knows what this node has erased, but the remaining files show it.
#[test]
fn damaged_erasure_marker_is_rebuilt() {
    let disk = disk_with(&ledger());
    let (store, _) = open(&disk, SMALL_SEGMENTS).unwrap();
    store.erase_confidential(2).unwrap();
    // Later bodies are kept.
    append(&store, LogPosition { term: 9, leader: 3, index: 900 }, LEAVES, 20).unwrap();
    store.sync().unwrap();
    drop(store);
    let sound = files(&disk, folder());
    let mut damaged = sound.clone();
    let mark = find(&damaged, "confidential/2.erased");
    damaged[mark].1[1] ^= 1;
    assert!(matches!(open(&disk_with(&damaged), SMALL_SEGMENTS), Err(StoreError::Damaged(_))));
    let report = fsck(&as_disk(&disk_with(&damaged)), folder()).unwrap();
    assert_eq!(report.faults_total, 1, "{:#?}", report.faults);
    let (disk, done) = repaired(&ledger(), &damaged);
    assert_twins(&sound, &disk, &format!("{:?}", done.files));
    assert_eq!((done.leaves_fetched, done.bodies_fetched), (0, 0));
}

/// With arbitrary bytes in any files, repair succeeds or refuses with a reason. It never panics or produces a wrong
/// ledger.
#[test]
fn ledger_repair_never_panics_or_produces_a_wrong_ledger() {
    let sound = ledger();
    let mut dice = super::support::Dice::new(7);
    let others = Others::new(&sound, &[Manner::Honest]);
    let mut successes = 0;
    for _ in 0..60 {
        let mut damaged = sound.clone();
        for _ in 0..=dice.roll(3) {
            let file = dice.roll(damaged.len() as u64) as usize;
            let bytes = &mut damaged[file].1;
            let at = dice.roll(bytes.len() as u64) as usize;
            let end = (at + 1 + dice.roll(700) as usize).min(bytes.len());
            match dice.roll(4) {
                0 => bytes[at] ^= 1 << dice.roll(8),
                1 => bytes.truncate(at.max(1)),
                2 => bytes[at..end].fill(0xff),
                _ => bytes[at..end].fill(0),
            }
        }
        let disk = disk_with(&damaged);
        match repair_with(&as_disk(&disk), &others, Ok(())) {
            Ok(_) => {
                successes += 1;
                let (store, _) = open(&disk, VERIFY_ALL).unwrap();
                check_everything(&store, &[]);
            }
            Err(error) => panic!("{error}"),
        }
    }
    assert!(successes > 55, "{successes} of 60");
}
