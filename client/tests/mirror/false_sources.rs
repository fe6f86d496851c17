//! Tests that a mirror rejects a source that alters its files, and accepts one that has lawfully erased bodies.

use super::*;

/// How a file is falsified.
type Change = fn(&Resource, &mut Vec<u8>);

#[test]
fn falsified_source_is_rejected_and_the_mirror_is_unchanged() {
    let days = days();
    for known in [0, 1] {
        let place = TestMirror::new(days.election);
        place.update(&days.moments[known]).unwrap();
        let files = place.files();
        let last = days.moments.last().unwrap();
        let lies: [(&str, Change); 7] = [
            ("a published entry", |resource, bytes| {
                if matches!(resource, Resource::Entries(path) if path.index() == 0) {
                    bytes[40] ^= 1;
                }
            }),
            ("a new entry", |resource, bytes| {
                if matches!(resource, Resource::Entries(path) if path.index() == 1) {
                    bytes[40] ^= 1;
                }
            }),
            ("a tile", |resource, bytes| {
                if matches!(resource, Resource::Tile(_, path) if path.index() == 0) {
                    bytes[3] ^= 1;
                }
            }),
            ("the checkpoint", |resource, bytes| {
                if *resource == Resource::Checkpoint {
                    // Change the size, which stays well-formed.
                    let end = bytes.iter().enumerate().filter(|(_, byte)| **byte == b'\n').nth(1).unwrap().0;
                    bytes[end - 1] ^= 1;
                }
            }),
            ("an archived checkpoint", |resource, bytes| {
                if matches!(resource, Resource::Archived(_)) {
                    let at = bytes.windows(7).position(|window| window == b"blake3 ").unwrap() + 9;
                    bytes[at] ^= 1;
                }
            }),
            ("a body", |resource, bytes| {
                if matches!(resource, Resource::Confidential(_))
                    && let Some(at) = bytes.iter().position(|byte| *byte != 0)
                {
                    bytes[at + 20] ^= 1;
                }
            }),
            ("the genesis record", |resource, bytes| {
                if *resource == Resource::Genesis {
                    bytes[50] ^= 1;
                }
            }),
        ];
        for (name, change) in lies {
            let refused = place.update(&TamperedSource { honest: last, change }).expect_err(name);
            assert_eq!(refused.weight(), FailureKind::Refuted, "{name}: {refused}");
            assert_eq!(place.files(), files, "{name}");
        }
        place.update(last).unwrap();
        place.audited();
    }
}

/// Keys and nodes can be replaced after the Archive seal, and refused records still arrive. By then, some nodes have
/// erased the confidential bodies.
#[test]
fn erasing_confidential_bodies_is_not_treated_as_rewriting_history() {
    let mut world = World::finished();
    let place = TestMirror::new(*world.scribe.election());
    let mut archive = BTreeMap::new();
    let mut seen = 0;
    for erased in [false, true, false] {
        let seal = world.sign_seal(Stage::Archive);
        world.submit(seal);
        publish(&world, &mut archive);
        let mut source = StoreSource::new(&world, world.checkpoint(&ORGANISATIONS));
        source.archive = Some(archive.clone());
        if erased {
            source.erase();
        }
        // A body that differs from the one that was signed for is still false.
        let forge = |resource: &Resource, bytes: &mut Vec<u8>| {
            if matches!(resource, Resource::Confidential(_))
                && let Some(last) = bytes.iter().rposition(|byte| *byte != 0)
            {
                bytes[last] ^= 1;
            }
        };
        if seen > 0 && !erased {
            let forged = place.update(&TamperedSource { honest: &source, change: forge });
            assert!(matches!(forged, Err(MirrorError::Rewritten(_))), "{forged:?}");
        }
        assert!(place.update(&source).unwrap().changed);
        seen = place.audited();
    }
    assert!(seen == world.leaves.len() as u64 && seen < 256, "{seen} entries: one bundle, which has bodies");
}

#[test]
fn bodies_that_are_blank_before_the_archive_seal_are_refused() {
    let mut world = World::finished();
    let mut archive = BTreeMap::new();
    let place = TestMirror::new(*world.scribe.election());
    for erased in [false, true] {
        // The record is refused, but still becomes an entry.
        let again = world.sign_seal(Stage::Results);
        world.submit(again);
        publish(&world, &mut archive);
        let mut source = StoreSource::new(&world, world.checkpoint(&ORGANISATIONS));
        source.archive = Some(archive.clone());
        if erased {
            source.erase();
        }
        let updated = place.update(&source);
        assert!(
            updated.as_ref().err().map(MirrorError::weight) == erased.then_some(FailureKind::Unchecked),
            "{updated:?}"
        );
    }
}
