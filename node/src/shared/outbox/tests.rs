//! Tests of the outbox under power loss, torn frames, segment rollover and resending.

use crate::shared::outbox::*;
use tamga_ledger::ids::{ElectionId, Nonce};
use tamga_ledger::kinds::{Seal, Stage};
use tamga_ledger::record::{Record, Scope};
use tamga_platform::blocking::Inline;
use tamga_platform::disk::{MemDisk, Open};
use tamga_platform::entropy::SeededEntropy;
use tamga_platform::sim_disk::{Plan, SimDisk};

const FOLDER: &str = "/d/outbox";
const PATIENCE: Duration = Duration::from_secs(60);

fn submission(number: u64) -> (RecordId, Bytes) {
    let key = ed25519_dalek::SigningKey::from_bytes(&[3; 32]);
    let digest = tamga_ledger::ids::Digest([0; 32]);
    let seal = Seal {
        stage: Stage::Roll.code(),
        size: number,
        sha256_root: digest,
        blake3_root: digest,
        admitted_root: tamga_ledger::ids::Maybe(None),
        tally: tamga_ledger::ids::Maybe(None),
    };
    let record = Record::draft(ElectionId([1; 32]), Scope::Election, &[&key], number, Nonce([9; 16]), &seal);
    let submission = Submission::public(record.sign(&[&key]).unwrap());
    (submission.signed.id(), submission.to_bytes().into())
}

fn open(disk: &MemDisk, applied: impl Fn(&RecordId) -> bool) -> (Outbox, OutboxWriter) {
    let entropy = Arc::new(SeededEntropy::new(disk.changes()));
    Outbox::open(Arc::new(disk.clone()), Arc::new(Inline), entropy, Path::new(FOLDER), 1 << 20, PATIENCE, applied)
        .unwrap()
}

fn write(outbox: &Outbox, mut writer: OutboxWriter) -> OutboxWriter {
    while let Some(due) = outbox.next_write(u64::MAX) {
        writer = outbox.write_due(writer, due).unwrap();
    }
    writer
}

fn ids(outbox: &Outbox) -> Vec<RecordId> {
    outbox.inner.lock().live.values().map(|record| record.id).collect()
}

#[test]
fn durable_records_survive_a_power_loss_and_applied_ones_are_dropped() {
    let disk = MemDisk::default();
    let (outbox, writer) = open(&disk, |_| false);
    let records: Vec<_> = (1..=5).map(submission).collect();
    for (id, bytes) in &records[..4] {
        outbox.put(*id, bytes.clone(), 7);
    }
    let writer = write(&outbox, writer);
    assert_eq!(*outbox.durable.borrow(), 4);
    outbox.put(records[4].0, records[4].1.clone(), 7);
    disk.power_loss();
    drop((outbox, writer));

    let (outbox, _) = open(&disk, |id| *id == records[1].0);
    assert_eq!(ids(&outbox), [records[0].0, records[2].0, records[3].0]);
    disk.power_loss();
    let (outbox, _) = open(&disk, |_| false);
    assert_eq!(ids(&outbox), [records[0].0, records[2].0, records[3].0]);
}

#[test]
fn a_torn_frame_ends_the_segment_and_keeps_what_came_before() {
    let disk = MemDisk::default();
    let (outbox, writer) = open(&disk, |_| false);
    let records: Vec<_> = (1..=2).map(submission).collect();
    for (id, bytes) in &records {
        outbox.put(*id, bytes.clone(), 7);
    }
    write(&outbox, writer);
    let path = segment::path(Path::new(FOLDER), 0);
    // Simulate that nothing after the middle of the second record reached the disk.
    let mut torn = disk.read(&path, SEGMENT_BYTES).unwrap();
    let second = 24 + FRAME_BYTES + records[0].1.len();
    torn[second + 60..].fill(0);
    disk.replace(&path, &torn).unwrap();
    let (outbox, _) = open(&disk, |_| false);
    assert_eq!(ids(&outbox), [records[0].0]);
}

#[test]
fn corrupt_promised_record_keeps_the_outbox_from_opening_until_it_is_repaired() {
    let disk = MemDisk::default();
    let (outbox, mut writer) = open(&disk, |_| false);
    let records: Vec<_> = (1..=4).map(submission).collect();
    for (id, bytes) in &records {
        outbox.put(*id, bytes.clone(), 7);
        writer = write(&outbox, writer);
    }
    let folder = Path::new(FOLDER);
    let quarantine = Path::new("/d/quarantine");
    let path = segment::path(folder, 0);
    let second = 24 + FRAME_BYTES + records[0].1.len();
    disk.open(&path, Open::ReadWrite).unwrap().write_all_at(b"rot", second as u64 + 60).unwrap();
    drop((outbox, writer));
    let entropy = Arc::new(SeededEntropy::new(5));
    let opened = || {
        let disk = Arc::new(disk.clone());
        let entropy = Arc::clone(&entropy);
        Outbox::open(disk, Arc::new(Inline), entropy as _, folder, 1 << 20, PATIENCE, |_| false)
    };
    let refused = opened().unwrap_err().to_string();
    assert!(refused.contains(&format!("{}: bytes {second} to", path.display())), "{refused}");
    assert!(opened().is_err(), "and nothing was changed by trying");

    assert_eq!(examine(&disk, folder).unwrap().len(), 1);
    let repairs = repair_segments(&disk, folder, quarantine, entropy.as_ref()).unwrap();
    assert_eq!((repairs[0].kept, repairs[0].lost), (3, 1));
    assert!(disk.read(&quarantine.join("outbox-0000000000000000.outbox"), SEGMENT_BYTES).is_ok());
    assert_eq!(examine(&disk, folder).unwrap(), []);
    let (outbox, _) = opened().unwrap();
    assert_eq!(ids(&outbox), [records[0].0, records[2].0, records[3].0]);
}

#[test]
fn outbox_deduplicates_records_and_reports_when_it_is_full() {
    let disk = MemDisk::default();
    let (outbox, _) = open(&disk, |_| false);
    let (id, bytes) = submission(1);
    let first = outbox.put(id, bytes.clone(), 7);
    assert_eq!(outbox.put(id, bytes, 9), first);
    let mut number = 2;
    while let Put::Kept { .. } = {
        let (id, bytes) = submission(number);
        outbox.put(id, bytes, 9)
    } {
        number += 1;
    }
    assert!(outbox.usage().bytes <= 1 << 20);
    assert!(outbox.usage().records > 1_000);
}

/// Checks that a record leaves the outbox only if the applied bytes are identical. Matching ids are not enough: an id
/// covers neither the signatures nor the confidential body, so a leader could alter those.
#[test]
fn record_leaves_the_outbox_only_if_the_applied_bytes_are_identical() {
    let (outbox, _) = open(&MemDisk::default(), |_| false);
    let (id, bytes) = submission(1);
    outbox.put(id, bytes.clone(), 7);
    let mut altered = bytes.to_vec();
    *altered.last_mut().unwrap() ^= 1;
    outbox.remove_exactly(&id, &altered);
    assert!(outbox.holds(&id));
    outbox.remove_exactly(&id, &bytes);
    assert!(!outbox.holds(&id));
}

#[test]
fn record_that_stays_unapplied_is_forwarded_again() {
    let disk = MemDisk::default();
    let (outbox, _) = open(&disk, |_| false);
    let records: Vec<_> = (1..=3).map(submission).collect();
    for (id, bytes) in &records {
        outbox.put(*id, bytes.clone(), 7);
    }
    let handed = outbox.peek(2, usize::MAX);
    assert_eq!(handed.len(), 2);
    let now = Instant::now();
    outbox.mark_handed(handed.iter().map(|(number, _, _)| *number), now);
    assert_eq!(outbox.peek(9, usize::MAX).len(), 1);
    outbox.remove(std::iter::once(&records[0].0), 7);
    assert_eq!(outbox.ready_stale(now + Duration::from_secs(1)), 1);
    assert_eq!(outbox.peek(9, usize::MAX).len(), 2);
    outbox.ready_all();
    assert_eq!(outbox.peek(9, usize::MAX).len(), 2);
}

#[test]
fn a_segment_whose_records_are_applied_is_deleted() {
    let disk = MemDisk::default();
    let (outbox, mut writer) = open(&disk, |_| false);
    let mut number = 0;
    for _ in 0..20 {
        // Write more than one segment in total, applying records as they arrive.
        let records: Vec<_> = (0..1_500)
            .map(|_| {
                number += 1;
                submission(number)
            })
            .collect();
        for (id, bytes) in &records {
            assert_ne!(outbox.put(*id, bytes.clone(), 7), Put::Full);
        }
        writer = write(&outbox, writer);
        outbox.remove(records.iter().map(|(id, _)| id), 7);
    }
    assert!(writer.number > 0, "it rolled");
    assert!(disk.list(Path::new(FOLDER)).unwrap().len() <= 2);
}

/// Checks that a record that is added twice is written only once. This happens when `tamga-node recover` is rerun after
/// an interruption.
#[test]
fn records_that_are_added_again_are_written_once() {
    let disk = MemDisk::default();
    let folder = Path::new(FOLDER);
    let entropy = SeededEntropy::new(5);
    let records: Vec<Vec<u8>> = (1..=3).map(|number| submission(number).1.to_vec()).collect();
    let add = |records: &[Vec<u8>]| add(&disk, folder, &entropy, records, 7).unwrap();
    // The first attempt dies before the sync.
    let stored = StoredRecord { accepted_ms: 7, bytes: records[0].clone().into() };
    OutboxSegment::create(&disk, folder, 0, 77).unwrap().append(&[stored]).unwrap();
    assert_eq!(add(&records[..2]), 2);
    assert_eq!(add(&records), 3);
    assert_eq!(count(&disk, folder).unwrap(), 3);
    disk.power_loss();
    assert_eq!(ids(&open(&disk, |_| false).0), [1, 2, 3].map(|number| submission(number).0));
}

#[test]
fn segments_of_applied_records_do_not_count_against_the_segment_limit() {
    let (outbox, _) = open(&MemDisk::default(), |_| false);
    let (id, bytes) = submission(1);
    let each_has = |live| (0..SEGMENTS_MAX as u64).map(|number| (number, live)).collect();
    outbox.inner.lock().segments = each_has(1);
    assert_eq!(outbox.put(id, bytes.clone(), 7), Put::Full);
    outbox.inner.lock().segments = each_has(0);
    assert_ne!(outbox.put(id, bytes, 7), Put::Full);
}

/// The times at which a record was added, made durable and applied. Time is measured as the number of simulated disk
/// operations so far.
struct RecordTimeline {
    id: RecordId,
    put: usize,
    durable: usize,
    applied: usize,
}

/// Simulates two runs of the outbox with a restart in between, and returns the timeline of each record. Records arrive
/// singly and in groups. Some records are applied before the restart, which replaces one of the outbox's segment files.
fn life(disk: &SimDisk) -> Vec<RecordTimeline> {
    let mut told: Vec<RecordTimeline> = Vec::new();
    for life in 0..2 {
        let (outbox, mut writer) = open(disk, |id| told.iter().any(|one| one.id == *id && one.applied < usize::MAX));
        for group in [1, 3, 2] {
            let first = told.len();
            for _ in 0..group {
                let (id, bytes) = submission(told.len() as u64 + 1);
                outbox.put(id, bytes, 7);
                told.push(RecordTimeline { id, put: disk.recorded(), durable: usize::MAX, applied: usize::MAX });
            }
            writer = write(&outbox, writer);
            told[first..].iter_mut().for_each(|one| one.durable = disk.recorded());
        }
        if life == 0 {
            outbox.remove(told.iter().take(2).map(|one| &one.id), 7);
            told.iter_mut().take(2).for_each(|one| one.applied = disk.recorded());
        }
    }
    told
}

#[test]
fn durable_unapplied_records_survive_any_crash() {
    let disk = SimDisk::new(1);
    disk.create_dir_all(Path::new(FOLDER)).unwrap();
    disk.record();
    let told = life(&disk);
    let promises: Vec<usize> = told.iter().map(|one| one.durable).collect();
    let plan = Plan { cuts_max: 48, combined_max: 3, outcomes: 4 };
    let crashes = disk.journal().each_crash(&plan, &promises, |crash, disk| {
        let applied = |id: &RecordId| told.iter().any(|one| one.id == *id && one.applied <= crash.operations);
        let (outbox, writer) = open(&disk, applied);
        let found = ids(&outbox);
        for one in told.iter().filter(|one| one.durable <= crash.operations && !applied(&one.id)) {
            assert!(found.contains(&one.id), "{crash}: a promised record is lost");
        }
        for id in &found {
            assert!(told.iter().any(|one| one.id == *id && one.put <= crash.operations), "{crash}: never put");
        }
        // The recovered records are durable again, whatever the crash left in the page cache.
        drop((outbox, writer));
        disk.power_loss();
        assert_eq!(ids(&open(&disk, applied).0), found, "{crash}, and power lost after it");
    });
    assert!(crashes > 300, "{crashes}");
}

#[tokio::test(start_paused = true)]
async fn only_promised_or_long_waiting_records_are_written_to_disk() {
    let disk = MemDisk::default();
    let (outbox, writer) = open(&disk, |_| false);
    let outbox = Arc::new(outbox);
    let (stop, stopped) = watch::channel(false);
    let writing = tokio::spawn(Arc::clone(&outbox).write_all(writer, stopped));
    let records: Vec<_> = (1..=4).map(submission).collect();
    let put = |number: usize| outbox.put(records[number].0, records[number].1.clone(), 7);
    let after_a_power_loss = || {
        let disk = disk.fork(2);
        disk.power_loss();
        ids(&open(&disk, |_| false).0)
    };

    // Applied at once.
    put(0);
    outbox.remove(std::iter::once(&records[0].0), 7);
    put(1);
    tokio::time::sleep(WRITE_AFTER / 4).await;
    assert_eq!(after_a_power_loss(), []);
    // An unapplied record is written even if no promise needs it and no other record follows.
    tokio::time::sleep(WRITE_AFTER * 2).await;
    assert_eq!(after_a_power_loss(), [records[1].0]);
    // A promise waits for the third, not for the fourth.
    let Put::Kept { number, .. } = put(2) else { panic!("there is room") };
    put(3);
    assert!(outbox.wait_durable(number).await);
    assert_eq!(after_a_power_loss(), [records[1].0, records[2].0]);
    stop.send_replace(true);
    writing.await.unwrap().unwrap();
}

/// A new segment takes 4 MiB, so on a full disk the outbox must keep its records in the old ones.
#[tokio::test(start_paused = true)]
async fn on_a_full_disk_promised_records_stay_where_they_are() {
    let disk = MemDisk::default();
    let records: Vec<_> = (1..=3).map(submission).collect();
    let (outbox, mut writer) = open(&disk, |_| false);
    for (id, bytes) in &records {
        outbox.put(*id, bytes.clone(), 7);
        writer = write(&outbox, writer);
    }
    drop((outbox, writer));
    disk.set_capacity(Some(disk.used_bytes() + 4_096));
    let (outbox, writer) = open(&disk, |id| *id == records[0].0);
    assert_eq!(ids(&outbox), [records[1].0, records[2].0]);
    assert_eq!(disk.list(Path::new(FOLDER)).unwrap().len(), 1);

    // A repeated submission gets the same promise, which needs no disk space.
    let outbox = Arc::new(outbox);
    let (_stop, stopped) = watch::channel(false);
    let writing = tokio::spawn(Arc::clone(&outbox).write_all(writer, stopped));
    let Put::Kept { number, .. } = outbox.put(records[2].0, records[2].1.clone(), 9) else { panic!("it is there") };
    assert!(outbox.wait_durable(number).await);
    tokio::time::sleep(WRITE_AFTER * 2).await;
    assert!(!writing.is_finished());

    disk.power_loss();
    disk.set_capacity(None);
    assert_eq!(ids(&open(&disk, |_| false).0), records.iter().map(|(id, _)| *id).collect::<Vec<_>>());
}

#[test]
fn deleted_segment_is_reported_once_and_a_crash_is_never_mistaken_for_one() {
    let disk = SimDisk::new(1);
    let folder = Path::new(FOLDER);
    let reopen = || {
        let entropy = Arc::new(SeededEntropy::new(1));
        Outbox::open(Arc::new(disk.clone()), Arc::new(Inline), entropy, folder, 1 << 20, PATIENCE, |_| false).unwrap()
    };
    let (outbox, writer) = reopen();
    let (id, bytes) = submission(1);
    outbox.put(id, bytes, 7);
    write(&outbox, writer);
    // Opening moves the record to segment 1 and deletes segment 0.
    disk.record();
    reopen();
    let crashes = disk.journal().each_crash(&Plan::default(), &[], |crash, disk| {
        assert_eq!(inventory::missing_segments(&disk, folder).unwrap(), [0_u64; 0], "{crash}");
    });
    assert!(crashes > 0);

    disk.remove(&segment::path(folder, 1)).unwrap();
    assert_eq!(inventory::missing_segments(&disk, folder).unwrap(), [1]);
    reopen();
    assert_eq!(inventory::missing_segments(&disk, folder).unwrap(), [0_u64; 0]);
}
