//! Tests the repair of each kind of damage, with an honest peer.

use super::*;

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

/// With arbitrary bytes in any files, repair succeeds or refuses with a reason. It never panics or produces a wrong
/// ledger.
#[test]
fn ledger_repair_never_panics_or_produces_a_wrong_ledger() {
    let sound = ledger();
    let mut dice = crate::support::Dice::new(7);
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
