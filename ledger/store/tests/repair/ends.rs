//! Tests damage at the end of the entries, where an append may have been in progress.

use super::*;

/// Nothing after the newest checkpoint is proven, so the ledger is truncated if the log can reapply the rest.
#[test]
fn damage_after_the_last_checkpoint_is_truncated_or_the_repair_refuses() {
    let sound = ledger();
    let last = *segments(&sound).last().unwrap();
    let beyond: Vec<_> = frames(&sound[last].1).into_iter().filter(|(.., first)| *first >= PUBLISHED).collect();
    assert!(beyond.len() > 2, "the last segment holds frames that no checkpoint covers");
    for (offset, total, first) in beyond {
        for place in [5, 30, total / 2, total - 2] {
            let mut damaged = sound.clone();
            damaged[last].1[offset + place] ^= 0x10;
            let disk = disk_with(&damaged);
            let others = Others::new(&sound, &[Manner::Honest]);
            if place < 64 {
                // A flipped bit in the frame's header also leaves its entries unproven.
                let done = repair_with(&as_disk(&disk), &others, Err("purged".to_owned()));
                assert!(matches!(done, Err(RepairError::BeyondProof { leaf, .. }) if leaf == first), "{done:?}");
            }
            let refused = repair_with(&as_disk(&disk), &others, Err("the log begins behind it".to_owned()));
            let Err(RepairError::BeyondProof { leaf: at, proven, why }) = refused else { panic!("{refused:?}") };
            assert_eq!((at, proven, why.as_str()), (first, PUBLISHED, "the log begins behind it"));
            assert!(files(&disk, folder()) == files(&disk_with(&damaged), folder()), "nothing was changed");
            let done = repair_with(&as_disk(&disk), &others, Ok(())).unwrap();
            assert_eq!(done.cut_to, Some(first));
            let (store, _) = open(&disk, VERIFY_ALL).unwrap();
            assert_eq!(store.size(), size(first));
            check_everything(&store, &[]);
        }
    }
}

/// The power cut that damaged the disk also interrupted an append. The next start truncates that append.
#[test]
fn unfinished_append_does_not_block_a_repair() {
    let sound = ledger();
    let disk = disk_with(&sound);
    let (store, _) = open(&disk, SMALL_SEGMENTS).unwrap();
    append(&store, LogPosition { term: 9, leader: 3, index: 900 }, LEAVES, 20).unwrap();
    let mut damaged = files(&disk, folder());
    let all = segments(&damaged);
    let bodies = find(&damaged, &format!("confidential/1/{:08}.seg", all.len() - 1));
    damaged[bodies].1.pop();
    let (offset, total, _) = frames(&damaged[all[0]].1)[3];
    damaged[all[0]].1[offset + total / 2] ^= 1;
    let (disk, done) = repaired(&sound, &damaged);
    assert_eq!(done.cut_to, None);
    let (store, recovery) = open(&disk, VERIFY_ALL).unwrap();
    assert!(recovery.cut_bytes > 0);
    assert_eq!(store.size(), size(LEAVES));
    check_everything(&store, &[]);
}

/// One bad block at the start of the last segment hides the leaf at which it begins.
#[test]
fn last_segment_with_a_damaged_start_is_repaired_in_place() {
    let sound = ledger_of(PUBLISHED);
    let last = *segments(&sound).last().unwrap();
    let there = frames(&sound[last].1);
    let mut damaged = sound.clone();
    // Destroy the headers of the segment and of its first frame.
    damaged[last].1[..192].fill(0);
    let (disk, done) = repaired(&sound, &damaged);
    assert_twins(&sound, &disk, &format!("{:?}", done.files));
    assert_eq!((done.leaves_fetched, done.cut_to), (there[1].2 - there[0].2, None));

    // Destroy the whole first frame and the header of the second.
    damaged[last].1[..there[1].0 + 64].fill(0);
    let (disk, done) = repaired(&sound, &damaged);
    assert_eq!((done.leaves_fetched, done.cut_to), (there[2].2 - there[0].2, None));
    assert_clean(&disk);
    let (store, _) = open(&disk, VERIFY_ALL).unwrap();
    check_everything(&store, &[]);
    let twin = open(&disk_with(&sound), SMALL_SEGMENTS).unwrap().0;
    assert_eq!((store.size(), store.position()), (twin.size(), twin.position()));
}

/// The end of the last file is lost. Peers have the entries, but only the log knows their log positions.
#[test]
fn last_segment_with_a_lost_end_is_truncated_or_the_repair_refuses() {
    let sound = ledger_of(PUBLISHED);
    let last = *segments(&sound).last().unwrap();
    let (_, _, first) = frames(&sound[last].1)[0];
    let (second_at, _, second) = frames(&sound[last].1)[1];
    let gone = None;
    let header = Some(128);
    let frame = Some(second_at);
    let part = Some(second_at + 30);
    let left = [(gone, first), (Some(0), first), (Some(100), first), (header, first), (frame, second), (part, second)];
    for (length, leaf) in left {
        for with_mark in [true, false] {
            let what = format!("{length:?} bytes are left, with mark: {with_mark}");
            let mut damaged = sound.clone();
            match length {
                Some(length) => damaged[last].1.truncate(length),
                None => drop(damaged.remove(last)),
            }
            damaged.retain(|(path, _)| with_mark || !path.ends_with("entries/synced"));
            assert!(matches!(open(&disk_with(&damaged), SMALL_SEGMENTS), Err(StoreError::Damaged(_))), "{what}");
            let disk = disk_with(&damaged);
            let others = Others::new(&sound, &[Manner::Honest]);
            let refused = repair_with(&as_disk(&disk), &others, Err("the log begins behind it".to_owned()));
            let Err(RepairError::BeyondProof { leaf: at, .. }) = refused else { panic!("{what}: {refused:?}") };
            assert_eq!(at, leaf, "{what}");
            let done = repair_with(&as_disk(&disk), &others, Ok(())).unwrap_or_else(|error| panic!("{what}: {error}"));
            assert_eq!(done.cut_to, Some(leaf), "{what}");
            let (store, _) = open(&disk, VERIFY_ALL).unwrap();
            assert_eq!(store.size(), size(leaf), "{what}");
            check_everything(&store, &[]);
        }
    }
}

/// The file does not record how many checkpoints were lost, and only the newest is fetched from peers.
#[test]
fn lost_end_of_the_checkpoint_archive_is_not_reported_as_restored() {
    let sound = ledger();
    let archive = find(&sound, "checkpoints/archive.log");
    let published = Others::new(&sound, &[]).store.checkpoints(size(0)..size(LEAVES), usize::MAX).unwrap();
    let [.., before, newest] = published.as_slice() else { panic!("{published:?}") };
    let repaired_at = |places: &[usize]| {
        let mut damaged = sound.clone();
        places.iter().for_each(|at| damaged[archive].1[*at] ^= 1);
        let (disk, done) = repaired(&sound, &damaged);
        assert_eq!(done.files.len(), 1, "{:?}", done.files);
        let latest = open(&disk, SMALL_SEGMENTS).unwrap().0.checkpoint_latest().unwrap();
        (done.files[0].1.clone(), latest.map(|latest| latest.size))
    };
    let one = "1 published checkpoint made again, its cosignatures verified";
    assert_eq!(repaired_at(&[100]), (one.to_owned(), Some(newest.size)));
    let dropped = format!("dropped: what was archived after the checkpoint of size {}", before.size);
    let end = sound[archive].1.len() - 1;
    assert_eq!(repaired_at(&[100, end]), (format!("{one}; {dropped}"), Some(before.size)));
    // Damage both the header and the end.
    assert_eq!(repaired_at(&[3, end]), (format!("written anew; {dropped}"), Some(before.size)));
}
