//! Tests of the device's spool, one for each hazard.

use crate::client::records;
use std::path::Path;
use std::sync::Arc;
use tamga_device::{Spool, SpoolError};
use tamga_ledger::ids::ElectionId;
use tamga_ledger::kinds::Kind;
use tamga_ledger::record::Record;
use tamga_ledger::submission::SHARES_BYTES_MAX;
use tamga_ledger::tree::LeafIndex;
use tamga_platform::disk::{Disk, MemDisk, Open};
use tamga_test_client::mirror::StoreSource;
use tamga_test_client::{ORGANISATIONS, World, phase_filler};
use tamga_verify::verify::{VerifiedSource, prove};

const PATH: &str = "/spool/records";

fn open(disk: &MemDisk, election: &ElectionId) -> Spool {
    Spool::open(Arc::new(disk.clone()), Path::new(PATH), *election).unwrap().0
}

fn bytes(disk: &MemDisk) -> Vec<u8> {
    disk.read(Path::new(PATH), 1 << 30).unwrap()
}

fn overwrite(disk: &MemDisk, bytes: &[u8]) {
    disk.replace(Path::new(PATH), bytes).unwrap();
}

#[test]
fn only_a_cell_proof_may_be_large_and_it_survives_a_power_cut() {
    let world = World::newest();
    let disk = MemDisk::default();
    let mut large = records(&world, 1).remove(0);
    large.confidential = vec![7; SHARES_BYTES_MAX];
    let mut spool = open(&disk, world.scribe.election());
    assert!(matches!(spool.keep(&large), Err(SpoolError::TooLong { .. })));
    large.signed.record = Record { kind: Kind::CellProof as u16, ..large.signed.parse().unwrap() }.to_bytes();
    let id = spool.keep(&large).unwrap();
    disk.power_loss();
    assert!(open(&disk, world.scribe.election()).submission(&id).unwrap() == Some(large));
}

#[test]
fn spooled_records_survive_a_power_cut() {
    let world = World::newest();
    let disk = MemDisk::default();
    let records = records(&world, 5);
    let mut spool = open(&disk, world.scribe.election());
    let ids: Vec<_> = records.iter().map(|record| spool.keep(record).unwrap()).collect();
    assert_eq!(spool.keep(&records[2]).unwrap(), ids[2], "the same record is kept once");
    disk.power_loss();
    let spool = open(&disk, world.scribe.election());
    assert_eq!(spool.waiting(), ids);
    for (id, record) in ids.iter().zip(&records) {
        assert_eq!(spool.submission(id).unwrap().as_ref(), Some(record));
    }
}

#[test]
fn settled_and_withdrawn_records_do_not_return_to_the_spool() {
    let mut world = World::newest();
    let disk = MemDisk::default();
    world.open_polls();
    let kept = records(&world, 3);
    let mut spool = open(&disk, world.scribe.election());
    for record in &kept {
        spool.keep(record).unwrap();
        world.accept(record.clone());
    }
    phase_filler(&mut world, 3);
    let source = StoreSource::new(&world, world.checkpoint(&ORGANISATIONS));
    let opened = VerifiedSource::open(&source, world.scribe.election()).unwrap();
    let leaf = world.leaves.iter().position(|leaf| leaf.id == kept[1].signed.id()).unwrap() as u64;
    let (_, receipt) = prove(&opened, LeafIndex::new(leaf).unwrap()).unwrap();
    assert!(spool.settle(&receipt).unwrap());
    assert!(!spool.settle(&receipt).unwrap());
    assert!(spool.withdraw(&kept[0].signed.id()).unwrap());
    disk.power_loss();
    let spool = open(&disk, world.scribe.election());
    assert_eq!(spool.waiting(), [kept[2].signed.id()]);
}

#[test]
fn torn_last_append_is_truncated_at_any_offset() {
    let world = World::newest();
    let disk = MemDisk::default();
    let records = records(&world, 2);
    let mut spool = open(&disk, world.scribe.election());
    spool.keep(&records[0]).unwrap();
    let whole = bytes(&disk).len();
    spool.keep(&records[1]).unwrap();
    let all = bytes(&disk);
    for length in whole..all.len() {
        overwrite(&disk, &all[..length]);
        let (spool, opened) = Spool::open(Arc::new(disk.clone()), Path::new(PATH), *world.scribe.election()).unwrap();
        assert_eq!((spool.len(), opened.cut_bytes), (1, (length - whole) as u64));
        assert_eq!(bytes(&disk).len(), whole);
    }
    for length in 0..40 {
        overwrite(&disk, &all[..length]);
        assert!(open(&disk, world.scribe.election()).is_empty());
    }
}

#[test]
fn corruption_before_the_end_is_reported_and_nothing_is_truncated() {
    let world = World::newest();
    let disk = MemDisk::default();
    let mut spool = open(&disk, world.scribe.election());
    for record in records(&world, 3) {
        spool.keep(&record).unwrap();
    }
    let all = bytes(&disk);
    for at in (40..all.len() * 2 / 3).step_by(7) {
        let mut bad = all.clone();
        bad[at] ^= 0x10;
        overwrite(&disk, &bad);
        let opened = Spool::open(Arc::new(disk.clone()), Path::new(PATH), *world.scribe.election());
        assert!(matches!(opened, Err(SpoolError::Damaged { .. })), "byte {at}");
        assert_eq!(bytes(&disk).len(), all.len());
    }
}

#[test]
fn another_elections_spool_and_foreign_files_are_refused() {
    let world = World::newest();
    let disk = MemDisk::default();
    drop(open(&disk, world.scribe.election()));
    let other = Spool::open(Arc::new(disk.clone()), Path::new(PATH), ElectionId([1; 32]));
    assert!(matches!(other, Err(SpoolError::OtherElection { .. })));
    overwrite(&disk, &[b'x'; 100]);
    let foreign = Spool::open(Arc::new(disk), Path::new(PATH), *world.scribe.election());
    assert!(matches!(foreign, Err(SpoolError::Damaged { offset: 0, .. })));
}

#[test]
fn spool_stays_small_over_a_long_day() {
    let world = World::newest();
    let disk = MemDisk::default();
    let mut spool = open(&disk, world.scribe.election());
    let last = records(&world, 1).remove(0);
    spool.keep(&last).unwrap();
    let many = records(&world, 6_000);
    let newest = many[5_999].clone();
    for record in many {
        let id = spool.keep(&record).unwrap();
        spool.withdraw(&id).unwrap();
    }
    assert!(bytes(&disk).len() < 2 << 20, "{}", bytes(&disk).len());
    assert_eq!(spool.submission(&last.signed.id()).unwrap(), Some(last.clone()));
    drop(spool);
    let spool = open(&disk, world.scribe.election());
    assert_eq!(spool.waiting(), [last.signed.id()]);
    // An author's newest record is remembered even after all their records are removed, so no number is used twice.
    let author = newest.signed.parse().unwrap().author_key().unwrap();
    assert_eq!(spool.newest_of(&author).unwrap(), Some(newest));
}

#[test]
fn spool_refuses_records_after_a_failed_write() {
    let world = World::newest();
    let disk = MemDisk::default();
    let mut spool = open(&disk, world.scribe.election());
    let records = records(&world, 2);
    disk.break_down();
    assert!(matches!(spool.keep(&records[0]), Err(SpoolError::Io { .. })));
    assert!(matches!(spool.keep(&records[1]), Err(SpoolError::Failed)));
    assert!(disk.open(Path::new(PATH), Open::Read).is_ok());
}
