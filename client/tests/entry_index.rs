//! Tests the audit cache's index: it gives the ledger's entries without fetching them again, or else it is not used.

use crate::audit::InterruptedSource;
use crate::prelude::*;
use copy::{CheckpointArchive, MemoryCopy, publish};
use tamga_platform::disk::Disk;
use tamga_verify::verify::{AuditCache, IndexedEntry, audit_with_cache, over_indexed_entries};

const INDEX_FILE: &str = "/memory/entries";

fn cache(disk: &Arc<dyn Disk>) -> AuditCache {
    AuditCache::new(Arc::clone(disk), Path::new("/memory")).sealed([7; 32])
}

fn copy_of(world: &World) -> MemoryCopy {
    let mut published = CheckpointArchive::new();
    publish(world, &mut published);
    MemoryCopy::new(world, &published)
}

fn audit(copy: &MemoryCopy, mut cache: AuditCache) {
    let opened = VerifiedSource::open(copy, &copy.election).unwrap();
    assert!(audit_with_cache(&opened, &mut cache, |_, _| {}).unwrap().report.ok);
}

/// Asserts that a scan gives exactly the copy's entries, and returns the bundles that it fetched.
fn scan(copy: &MemoryCopy, disk: &Arc<dyn Disk>) -> Vec<String> {
    let source = InterruptedSource::at(copy, "");
    let opened = VerifiedSource::open(&source, &copy.election).unwrap();
    let fetched_to_open = source.bundles().len();
    let index = cache(disk).open_index(&copy.election);
    let found = over_indexed_entries(&opened, index.as_ref(), |_, _| {}, |all| all.collect::<Vec<_>>()).unwrap();
    assert_eq!(found, (0..).zip(copy.items("entries")).map(IndexedEntry::from).collect::<Vec<_>>());
    source.bundles().split_off(fetched_to_open)
}

fn voting_world() -> World {
    let mut world = World::newest();
    world.open_polls();
    phase_filler(&mut world, 300);
    world
}

#[test]
fn index_replaces_the_bundles_that_an_audit_has_read() {
    let disk: Arc<dyn Disk> = Arc::new(MemDisk::default());
    let mut world = voting_world();
    let early = copy_of(&world);
    audit(&early, cache(&disk).with_index());
    assert_eq!(scan(&early, &disk), [""; 0]);

    world.vote_and_count();
    let late = copy_of(&world);
    assert_eq!(scan(&late, &disk), [late.bundle_path("entries", 1)]);
    audit(&late, cache(&disk).with_index());
    assert_eq!(scan(&late, &disk), [""; 0]);
    let is_routine = |entry: &IndexedEntry| matches!(entry, IndexedEntry::Routine { kind: Kind::Identification, .. });
    assert!(cache(&disk).open_index(&late.election).unwrap().scan(|all| all.filter(is_routine).count()).unwrap() > 0);
    // A source that lags is read as it is.
    assert_eq!(scan(&early, &disk).len(), 2);
}

#[test]
fn damaged_index_is_not_used() {
    let disk: Arc<dyn Disk> = Arc::new(MemDisk::default());
    let copy = copy_of(&voting_world());
    audit(&copy, cache(&disk).with_index());
    let intact = disk.read(Path::new(INDEX_FILE), u64::MAX).unwrap();
    for at in (0..12).chain((12..intact.len()).step_by(intact.len() / 20)) {
        let mut flipped = intact.clone();
        flipped[at] ^= 0x80;
        for damaged in [&flipped[..], &intact[..at]] {
            disk.replace(Path::new(INDEX_FILE), damaged).unwrap();
            assert_eq!(scan(&copy, &disk).len(), 2, "byte {at}");
        }
    }
}

#[test]
fn index_of_another_history_is_not_used() {
    let disk: Arc<dyn Disk> = Arc::new(MemDisk::default());
    audit(&copy_of(&voting_world()), cache(&disk).with_index());
    let mut other = World::newest();
    other.open_polls();
    other.vote();
    phase_filler(&mut other, 300);
    let other = copy_of(&other);
    assert!(scan(&other, &disk).contains(&other.bundle_path("entries", 0)));
}

#[test]
fn cache_without_an_index_gains_no_partial_one() {
    let disk: Arc<dyn Disk> = Arc::new(MemDisk::default());
    let mut world = voting_world();
    audit(&copy_of(&world), cache(&disk));
    world.vote();
    let copy = copy_of(&world);
    audit(&copy, cache(&disk).with_index());
    assert!(cache(&disk).open_index(&copy.election).is_none());
    assert_eq!(scan(&copy, &disk).len(), 2);
}
