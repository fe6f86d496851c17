//! Tests the repair of a ledger that needs none.

use super::*;

#[test]
fn repair_leaves_an_intact_ledger_unchanged() {
    let sound = ledger();
    let (disk, done) = repaired(&sound, &sound);
    assert!(done.files.is_empty() && done.tiles == 0 && done.leaves_fetched == 0, "{done:#?}");
    assert!(done.report.is_clean() && done.report.head.size == size(LEAVES), "{:#?}", done.report);
    assert!(files(&disk, folder()) == files(&disk_with(&sound), folder()));
}

/// Each full scan of a large ledger takes minutes.
#[test]
fn repair_scans_an_intact_ledger_only_once() {
    let sound = ledger();
    let steps = RefCell::new(Vec::new());
    let disk = as_disk(&disk_with(&sound));
    let others = Others::new(&sound, &[Manner::Honest]);
    let job = Job {
        disk: &disk,
        folder: folder(),
        quarantine: Path::new(QUARANTINE),
        peers: &others,
        proofs: &Model,
        can_apply_again: &|_| Err("the log is not asked".to_owned()),
        may_erase: false,
        progress: &|step: RepairStep| steps.borrow_mut().push(step),
    };
    let found = examine(&job).unwrap();
    assert_eq!(repair_faults(&job, &found).unwrap().report, found);
    assert_eq!(*steps.borrow(), [RepairStep::Checking]);
}
