//! Tests repairs that are interrupted.

use super::*;

/// Crashes after each write, sync and rename of a repair. Running the repair again must give the same result, and until
/// then the ledger must not open as if it were intact.
#[test]
fn a_repair_that_is_interrupted_anywhere_can_be_run_again() {
    let sound = ledger();
    let mut damaged = sound.clone();
    for number in [0, 1] {
        let file = segments(&damaged)[number];
        let (offset, total, _) = frames(&damaged[file].1)[3];
        damaged[file].1[offset + total / 2] ^= 1;
    }
    for (end, at) in [("confidential/1/00000000.seg", 60), ("tiles/sha256/0", 4000), ("entries/00000000.idx", 80)] {
        let file = find(&damaged, end);
        damaged[file].1[at] ^= 1;
    }
    let others = Others::new(&sound, &[Manner::Honest]);
    for lose_power in [false, true] {
        let mut changes = 0;
        loop {
            let disk = disk_with(&damaged);
            let failing = FailingDisk::after(disk.clone(), changes);
            let failing_disk: Arc<dyn Disk> = Arc::new(failing.clone());
            let done = repair_with(&failing_disk, &others, Err(String::new()));
            let finished = failing.left() >= 0;
            assert_eq!(done.is_ok(), finished, "after {changes} changes: {done:?}");
            if lose_power {
                disk.power_loss();
            }
            if !finished {
                let opened = open(&disk, VERIFY_ALL);
                assert!(
                    opened.is_err() || fsck(&as_disk(&disk), folder()).unwrap().is_clean(),
                    "after {changes} changes"
                );
                drop(opened);
            }
            repair_with(&as_disk(&disk), &others, Err(String::new()))
                .unwrap_or_else(|error| panic!("after {changes}: {error}"));
            assert_twins(&sound, &disk, &format!("after {changes} changes"));
            if finished {
                break;
            }
            changes += 1;
        }
        assert!(changes > 20, "{changes} changes only");
    }
}

/// A repair that was killed before it committed to any change leaves files that nothing reads.
#[test]
fn startup_removes_the_leftovers_of_an_uncommitted_repair() {
    let mut all = ledger();
    for name in ["confidential/1/00000000.seg.repaired", "entries/00000001.seg.repaired"] {
        all.push((folder().join(name), b"half a file".to_vec()));
    }
    let disk = disk_with(&all);
    open(&disk, SMALL_SEGMENTS).unwrap();
    let left = files(&disk, folder());
    assert!(left.iter().all(|(path, _)| path.extension().is_none_or(|ending| ending != "repaired")));
}

#[test]
fn a_ledger_with_an_unfinished_repair_does_not_open() {
    let disk = disk_with(&ledger());
    let file = disk.open(Path::new("/ledger/repair"), Open::CreateNew).unwrap();
    file.write_all_at(b"anything", 0).unwrap();
    let error = open(&disk, SMALL_SEGMENTS).unwrap_err();
    assert!(error.to_string().contains("a repair of this ledger was interrupted"), "{error}");
    assert!(error.to_string().contains("tamga-node repair"), "{error}");
    let report = fsck(&as_disk(&disk), folder()).unwrap();
    assert!(report.faults.iter().any(|fault| fault.path.ends_with("repair")), "{:#?}", report.faults);

    // The interrupted repair's journal is unreadable, so this repair starts from scratch.
    let sound = ledger();
    let others = Others::new(&sound, &[Manner::Honest]);
    repair_with(&as_disk(&disk), &others, Err("the log is not asked".to_owned())).unwrap();
    assert_twins(&sound, &disk, "an unreadable journal");
    let kept = files(&disk, Path::new(QUARANTINE));
    assert_eq!(kept, [(Path::new(QUARANTINE).join("ledger/repair"), b"anything".to_vec())]);
}

/// The journal is damaged when only some of the files have been swapped.
#[test]
fn repair_succeeds_when_the_previous_repairs_journal_is_damaged() {
    let sound = ledger();
    let mut damaged = sound.clone();
    for number in [0, 1] {
        let file = segments(&damaged)[number];
        let (offset, total, _) = frames(&damaged[file].1)[3];
        damaged[file].1[offset + total / 2] ^= 1;
    }
    let others = Others::new(&sound, &[Manner::Honest]);
    let journal = Path::new("/ledger/repair");
    let mut changes = 0;
    let mut lost = 0;
    loop {
        let disk = disk_with(&damaged);
        let failing: Arc<dyn Disk> = Arc::new(FailingDisk::after(disk.clone(), changes));
        let done = repair_with(&failing, &others, Err(String::new()));
        if let Ok(bytes) = disk.read(journal, u64::MAX) {
            lost += 1;
            let file = disk.open(journal, Open::ReadWrite).unwrap();
            file.write_all_at(&[bytes[0] ^ 1], 0).unwrap();
            repair_with(&as_disk(&disk), &others, Err(String::new()))
                .unwrap_or_else(|error| panic!("after {changes} changes: {error}"));
            assert_clean(&disk);
            let (store, _) = open(&disk, VERIFY_ALL).unwrap();
            assert_eq!(store.size(), size(LEAVES), "after {changes} changes");
            check_everything(&store, &[]);
        }
        if done.is_ok() {
            break;
        }
        changes += 1;
    }
    assert!(lost > 5, "{lost} interruptions while files change places");
}

/// Returns a disk on which no file whose name ends in `suffix` can be opened for reading.
fn with_unreadable(disk: &MemDisk, suffix: &'static str) -> Arc<dyn Disk> {
    Arc::new(FailingDisk::with_hook(disk.clone(), move |operation, path| {
        let fails = operation == Operation::OpenToRead && path.to_string_lossy().ends_with(suffix);
        if fails { Err(std::io::Error::other("simulated read error")) } else { Ok(()) }
    }))
}

#[test]
fn ledger_does_not_open_if_the_repair_journal_cannot_be_read() {
    let disk = disk_with(&ledger());
    disk.replace(Path::new("/ledger/repair"), b"anything").unwrap();
    let error = Store::open(with_unreadable(&disk, "/repair"), folder(), SMALL_SEGMENTS).unwrap_err();
    assert!(error.to_string().contains("simulated read error"), "{error}");
}

#[test]
fn repair_keeps_its_journal_if_a_staged_file_cannot_be_read() {
    let sound = ledger();
    let mut damaged = sound.clone();
    let file = segments(&damaged)[0];
    let (offset, total, _) = frames(&damaged[file].1)[3];
    damaged[file].1[offset + total / 2] ^= 1;
    let others = Others::new(&sound, &[Manner::Honest]);
    let disk = disk_with(&damaged);
    repair_with(&with_unreadable(&disk, ".repaired"), &others, Err(String::new())).unwrap_err();
    assert!(disk.open(Path::new("/ledger/repair"), Open::Read).is_ok());
    repair_with(&as_disk(&disk), &others, Err(String::new())).unwrap();
    assert_twins(&sound, &disk, "after a read error");
}
