//! Tests the repair of a ledger whose confidential bodies have been erased here or by its peers.

use super::*;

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
