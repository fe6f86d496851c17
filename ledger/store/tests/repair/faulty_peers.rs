//! Tests repair from peers that lie, are silent or are missing.

use super::*;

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
