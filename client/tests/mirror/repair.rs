//! Tests that a running mirror, which avoids opening its published files, still restores and removes the right ones.

use super::*;
use tamga_ledger::documents::Document;
use tamga_ledger::kinds::Takedown;
use tamga_test_election::parallel::plan;

#[test]
fn deleted_tiles_and_bundles_are_fetched_again() {
    let mut world = World::newest().opened();
    let place = TestMirror::new(world.state.election_id());
    let mirror = place.mirror(Arc::new(OsDisk));
    let mut site = place.site(Arc::new(OsDisk));
    let mut archive = BTreeMap::new();
    let mut grow = |entries| {
        phase_filler(&mut world, entries);
        archive.insert(world.state.size(), world.checkpoint(&ORGANISATIONS));
        let mut source = StoreSource::new(&world, world.checkpoint(&ORGANISATIONS));
        source.archive = Some(archive.clone());
        mirror.update_with(&source, &mut site, |_, _, _| {}).unwrap()
    };
    grow(300);
    for file in ["tile/0/000", "tile/entries/000"] {
        std::fs::remove_file(place.folder().join(file)).unwrap();
    }
    let update = grow(1);
    assert_eq!(place.audited(), update.checkpoint.checkpoint().size.get());
}

#[test]
fn update_removes_the_constituency_pages_of_earlier_releases() {
    let mut world = World::newest().opened();
    let place = TestMirror::new(world.state.election_id());
    let mut update = || {
        phase_filler(&mut world, 1);
        let source = StoreSource::new(&world, world.checkpoint(&ORGANISATIONS));
        let mut site = place.site(Arc::new(OsDisk));
        place.mirror(Arc::new(OsDisk)).update_with(&source, &mut site, |_, _, _| {}).unwrap();
    };
    update();
    let retired = ["en/constituencies/1.html", "ky/constituencies/2.html"].map(|file| place.folder().join(file));
    retired.iter().for_each(|path| std::fs::write(path, "outdated figures").unwrap());
    update();
    assert!(!retired.iter().any(|path| path.exists()));
    assert!(place.folder().join("en/constituencies/1/index.html").exists());
}

#[test]
fn damaged_document_is_restored_within_a_minute_and_a_takedown_applies_at_once() {
    let photograph = Document::from_file(b"%PDF-1.7\na name\n%%EOF").unwrap();
    let digest = photograph.digest();
    let content = photograph.file(&digest).unwrap();
    let mut plan = plan();
    plan.founding.rules = 6;
    let mut world = tamga_test_election::World::defined_4(&plan);
    world.time_ms = tamga_test_election::EMBARGO_MS + 60_000;
    assert!(world.file_copy(2, 1, &[25, 3, 2, 0, 0], Some(digest)).is_accepted());
    let place = TestMirror::new(world.state.election_id());
    let mirror = place.mirror(Arc::new(OsDisk));
    let mut site = place.site(Arc::new(OsDisk));
    let published = place.folder().join(format!("documents/{digest}"));
    let mut update = |world: &tamga_test_election::World| {
        let ledger = SavedLedger::new(&plan.election(), world);
        std::fs::create_dir(ledger.desk.path("copy/documents")).unwrap();
        std::fs::write(ledger.desk.path(&format!("copy/documents/{digest}")), content).unwrap();
        let source = DirectorySource::new(Arc::new(OsDisk), Path::new(&ledger.desk.path("copy")));
        assert!(mirror.update_with(&source, &mut site, |_, _, _| {}).unwrap().changed);
        (place.root.path().join("work/deferred").exists(), std::fs::read(&published).ok())
    };
    assert_eq!(update(&world), (false, Some(content.to_vec())));

    assert!(world.file_copy(2, 2, &[8, 20, 2, 0, 0], None).is_accepted());
    assert_eq!(update(&world), (true, Some(content.to_vec())));

    std::fs::write(&published, b"damaged").unwrap();
    place.clock.advance(60_000);
    assert_eq!(update(&world), (false, Some(content.to_vec())));

    assert!(world.by_organisations(&[2], Scope::Election, &Takedown::new(digest, "a name")).is_accepted());
    assert_eq!(update(&world), (true, None));
}
