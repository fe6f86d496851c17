//! Tests the audit cache's index: it gives the ledger's entries without fetching them again, or else it is not used.

use crate::audit::InterruptedSource;
use crate::prelude::*;
use copy::{CheckpointArchive, MemoryCopy, publish};
use tamga_ledger::court::{CourtBundle, Subject};
use tamga_platform::disk::Disk;
use tamga_verify::court::{BundleRequest, LedgerFindings, MakeError, make};
use tamga_verify::verify::{AuditCache, Follower, IndexedEntry, over_indexed_entries};

const INDEX_FILE: &str = "/memory/entries";

fn cache(disk: &Arc<dyn Disk>) -> AuditCache {
    AuditCache::new(Arc::clone(disk), Path::new("/memory")).sealed([7; 32])
}

fn copy_of(world: &World) -> MemoryCopy {
    let mut published = CheckpointArchive::new();
    publish(world, &mut published);
    MemoryCopy::new(world, &published)
}

fn audit(copy: &MemoryCopy, cache: AuditCache) {
    let opened = VerifiedSource::open(copy, &copy.election).unwrap();
    assert!(Follower::with_full_audit(copy.election, Some(cache)).catch_up_to(&opened, |_, _| {}).unwrap().report().ok);
}

fn attach_index(opened: &VerifiedSource<'_>, disk: &Arc<dyn Disk>) {
    if let Some(index) = cache(disk).open_index(opened.trust.election_id()) {
        opened.index.set(index).unwrap();
    }
}

/// Asserts that a scan gives exactly the copy's entries, and returns the bundles that it fetched.
fn scan(copy: &MemoryCopy, disk: &Arc<dyn Disk>) -> Vec<String> {
    let source = InterruptedSource::at(copy, "");
    let opened = VerifiedSource::open(&source, &copy.election).unwrap();
    let fetched_to_open = source.bundles().len();
    attach_index(&opened, disk);
    let found = over_indexed_entries(&opened, |_, _| {}, |all| all.collect::<Vec<_>>()).unwrap();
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
fn cache_without_an_index_gains_a_whole_one() {
    let disk: Arc<dyn Disk> = Arc::new(MemDisk::default());
    let mut world = voting_world();
    audit(&copy_of(&world), cache(&disk));
    world.vote();
    let copy = copy_of(&world);
    audit(&copy, cache(&disk).with_index());
    assert_eq!(scan(&copy, &disk), [""; 0]);
}

#[test]
fn next_audit_rebuilds_a_damaged_or_deleted_index() {
    let disk: Arc<dyn Disk> = Arc::new(MemDisk::default());
    let mut world = voting_world();
    let early = copy_of(&world);
    audit(&early, cache(&disk).with_index());
    disk.remove(Path::new(INDEX_FILE)).unwrap();
    audit(&early, cache(&disk).with_index());
    assert_eq!(scan(&early, &disk), [""; 0]);

    let mut flipped = disk.read(Path::new(INDEX_FILE), u64::MAX).unwrap();
    flipped[20] ^= 1;
    disk.replace(Path::new(INDEX_FILE), &flipped).unwrap();
    world.vote();
    let late = copy_of(&world);
    audit(&late, cache(&disk).with_index());
    assert_eq!(scan(&late, &disk), [""; 0]);

    // The rebuilt index grows like any other.
    phase_filler(&mut world, 3);
    let latest = copy_of(&world);
    audit(&latest, cache(&disk).with_index());
    assert_eq!(scan(&latest, &disk), [""; 0]);
}

fn make_bundle(opened: &VerifiedSource<'_>, subject: &Subject) -> Result<CourtBundle, MakeError> {
    let request =
        BundleRequest { subject: subject.clone(), order: String::new(), body: &|_| None, tool: String::new() };
    make(opened, &request, |_, _| {})
}

/// Returns a ledger whose second bundle has no routine entry, with the disk that holds its audit cache.
fn audited_day() -> (MemoryCopy, Arc<dyn Disk>) {
    let disk: Arc<dyn Disk> = Arc::new(MemDisk::default());
    let mut world = voting_world();
    phase_filler(&mut world, 300);
    world.vote_and_count();
    let copy = copy_of(&world);
    audit(&copy, cache(&disk).with_index());
    (copy, disk)
}

fn find_identification(copy: &MemoryCopy) -> (usize, u32) {
    let station = |entry| match IndexedEntry::from(entry) {
        IndexedEntry::Routine { leaf, kind: Kind::Identification, scope, .. } => {
            Some((leaf as usize, scope.station()?))
        }
        _ => None,
    };
    (0..).zip(copy.items("entries")).find_map(station).unwrap()
}

#[test]
fn court_bundle_from_the_index_equals_the_one_from_a_full_scan() {
    let (copy, disk) = audited_day();
    let id_at = |leaf: usize| Entry::from_bytes(&copy.items("entries")[leaf]).unwrap().record_id();
    let records = [1, find_identification(&copy).0].map(|leaf| Subject::Records(vec![id_at(leaf)]));
    let places = (1..=4).map(Subject::Station).chain([Subject::Constituency(1)]);
    let unindexed = VerifiedSource::open(&copy, &copy.election).unwrap();
    for (number, subject) in places.chain(records).enumerate() {
        let source = InterruptedSource::at(&copy, "");
        let indexed = VerifiedSource::open(&source, &copy.election).unwrap();
        attach_index(&indexed, &disk);
        let [made, expected] = [&indexed, &unindexed].map(|opened| make_bundle(opened, &subject).unwrap().to_bytes());
        assert!(made == expected, "{subject:?}");
        // Only the search for a routine record by its id reads everything.
        assert_eq!(source.bundles().contains(&copy.bundle_path("entries", 1)), number == 6, "{subject:?}");
    }
}

#[test]
fn source_cannot_keep_an_indexed_entry_out_of_a_court_bundle() {
    let (copy, disk) = audited_day();
    let (leaf, station) = find_identification(&copy);
    let mut entries = copy.items("entries");
    entries[leaf] = entries[1].clone();
    let mut false_copy = copy.clone();
    false_copy.set_items("entries", &entries);
    let opened = VerifiedSource::open(&false_copy, &copy.election).unwrap();
    attach_index(&opened, &disk);
    let made = make_bundle(&opened, &Subject::Station(station));
    assert!(matches!(made, Err(MakeError::Verify(VerifyError::OtherEntries(_)))));
}

#[test]
fn entry_that_a_court_bundle_omits_is_found_in_the_index() {
    let (copy, disk) = audited_day();
    let (leaf, station) = find_identification(&copy);
    let opened = VerifiedSource::open(&copy, &copy.election).unwrap();
    let mut follower = Follower::with_full_audit(*opened.trust.election_id(), Some(cache(&disk).with_index()));
    let state = follower.catch_up_to(&opened, |_, _| {}).unwrap().into_state();
    attach_index(&opened, &disk);
    let subject = Subject::Station(station);
    let mut verified = make_bundle(&opened, &subject).unwrap().verify(&copy.election).unwrap();
    verified.items.retain(|item| item.leaf.get() != leaf as u64);
    let findings = LedgerFindings::new(&subject, &verified, &opened, &state, |_, _| panic!("entries are fetched"));
    assert_eq!(serde_json::to_value(findings.unwrap()).unwrap()["omitted_entries"], serde_json::json!([leaf]));
}
