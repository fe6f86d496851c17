//! The inbox's folder under crashes, failing disks and other processes.

use super::*;
use crate::InboxError;
use std::collections::BTreeSet;
use tamga_platform::disk::Disk as _;
use tamga_platform::sim_disk::{Faults, Plan};

const JOURNAL: &str = "/inbox/journal";

#[test]
fn everything_acknowledged_survives_a_crash_at_any_disk_operation() {
    let test = TestInbox::new(&presidential_files());
    test.disk.record();
    let mut promises = Vec::new();
    let mut acknowledge = || promises.push(test.disk.recorded());
    test.send(101, protocol(5, 3));
    acknowledge();
    let (original, masked) = test.mask(1, 77);
    acknowledge();
    test.type_copy(TYPISTS[0], 1, protocol(5, 3)).unwrap();
    acknowledge();
    test.inbox.revoke(TYPISTS[0]).unwrap();
    acknowledge();
    test.inbox.erase(false).unwrap();
    acknowledge();
    let plan = Plan { cuts_max: 2, combined_max: 2, outcomes: 2 };
    let crashes = test.disk.journal().each_crash(&plan, &promises, |crash, disk| {
        let inbox = reopen(&disk).unwrap_or_else(|error| panic!("{crash}: {error}"));
        let copy = inbox.copy(1).ok();
        let facts = [
            copy.is_some(),
            copy.as_ref().is_some_and(|copy| copy.images == [masked]),
            copy.as_ref().is_some_and(|copy| copy.figures().is_some()),
            inbox.find_link(test.token(TYPISTS[0])).is_err(),
            inbox.read_image(&original).is_err() && disk.list(Path::new("/inbox/contacts")).unwrap().is_empty(),
        ];
        for (step, (promise, holds)) in promises.iter().zip(facts).enumerate() {
            assert!(holds || crash.operations < *promise, "{crash}: step {step} is lost");
        }
        assert!(copy.iter().all(|copy| inbox.read_image(&copy.images[0]).is_ok()), "{crash}: no photograph");
        // The phone repeats its upload, whether or not the first one was stored.
        assert_eq!(inbox.accept(VOLUNTEER, submission(&inbox, 0, 101, protocol(5, 3))).unwrap(), 1, "{crash}");
    });
    assert!(crashes > 50, "{crashes}");
}

#[test]
fn inbox_stops_after_a_failed_sync_and_keeps_the_repeated_upload_after_a_restart() {
    let test = TestInbox::new(&presidential_files());
    let upload = submission(&test.inbox, 0, 101, protocol(5, 3));
    test.disk.set_faults(Faults { failed_syncs: 1_000_000, ..Faults::default() });
    assert!(test.inbox.accept(VOLUNTEER, upload.clone()).unwrap_err().is_temporary());
    test.disk.set_faults(Faults::default());
    assert!(matches!(test.inbox.accept(VOLUNTEER, upload.clone()), Err(InboxError::Failed)));
    assert_eq!(reopen(&test.disk).unwrap().accept(VOLUNTEER, upload).unwrap(), 1);
    test.disk.power_loss();
    assert_eq!(reopen(&test.disk).unwrap().copies().unwrap().len(), 1);
}

#[test]
fn threads_of_two_processes_give_every_copy_its_own_number() {
    let test = TestInbox::new(&presidential_files());
    let handles = [test.inbox.clone(), reopen(&test.disk).unwrap()];
    let numbers: BTreeSet<u32> = std::thread::scope(|scope| {
        let start = |thread: u32| {
            let inbox = &handles[thread as usize % 2];
            let send = move |mark| inbox.accept(VOLUNTEER, submission(inbox, mark, 101, protocol(mark, 3))).unwrap();
            scope.spawn(move || (thread * 10..thread * 10 + 10).map(send).collect::<Vec<_>>())
        };
        [0, 1, 2, 3].map(start).into_iter().flat_map(|thread| thread.join().unwrap()).collect()
    });
    assert_eq!(numbers, (1..=40).collect());
    let copies = handles[0].copies().unwrap();
    assert_eq!(handles[1].copies().unwrap(), copies);
    test.disk.power_loss();
    assert_eq!(reopen(&test.disk).unwrap().copies().unwrap(), copies);
}

#[test]
fn changed_byte_in_the_journal_is_reported_unless_it_is_in_the_last_line_which_is_kept_aside() {
    let test = TestInbox::new(&presidential_files());
    test.send_and_confirm(101, protocol(5, 3));
    test.send(102, protocol(6, 3));
    test.send(103, protocol(7, 3));
    let bytes = test.disk.durable(Path::new(JOURNAL)).unwrap();
    let last_line = bytes[..bytes.len() - 1].iter().rposition(|byte| *byte == b'\n').unwrap();
    for offset in (0..bytes.len()).step_by(29).filter(|offset| *offset != last_line) {
        let disk = test.disk.fork(1);
        // A crash can lose the note of the synced length, which would reveal damage to the last line too.
        disk.replace(Path::new("/inbox/journal.synced"), b"").unwrap();
        assert!(disk.rot(Path::new(JOURNAL), offset as u64, 1 << (offset % 8)));
        match reopen(&disk) {
            Ok(inbox) => {
                assert!(offset > last_line && inbox.copies().unwrap().len() == 2, "{offset}");
                assert!(disk.durable(Path::new(&format!("{JOURNAL}.cut-{}", last_line + 1))).is_some());
            }
            Err(error) => assert!(offset < last_line && matches!(error, InboxError::Damaged { .. }), "{error}"),
        }
    }
}

#[test]
fn editing_the_candidates_is_refused_once_a_copy_has_arrived() {
    let test = TestInbox::new(&presidential_files());
    let path = Path::new("/inbox/election/constituencies.toml");
    let original = test.disk.durable(path).unwrap();
    let edited = String::from_utf8(original.clone()).unwrap().replace("Asanov", "Isakov");
    test.disk.replace(path, edited.as_bytes()).unwrap();
    assert!(reopen(&test.disk).is_ok());
    test.send(101, protocol(5, 3));
    assert!(matches!(reopen(&test.disk), Err(InboxError::BallotChanged { station }) if station == "101"));
    test.disk.replace(path, &original).unwrap();
    assert!(reopen(&test.disk).is_ok());
}

#[test]
fn invalid_submissions_are_refused_and_a_nearly_full_disk_refuses_only_photographs() {
    let test = TestInbox::new(&presidential_files());
    let valid = submission(&test.inbox, 0, 101, protocol(5, 3));
    let with = |change: fn(&mut Submission)| {
        let mut changed = valid.clone();
        change(&mut changed);
        test.inbox.accept(VOLUNTEER, changed).unwrap_err()
    };
    assert!(matches!(with(|one| one.station = 999), InboxError::UnknownStation { .. }));
    assert!(matches!(with(|one| one.unit = 2), InboxError::UnknownUnit { .. }));
    assert!(matches!(with(|one| one.figures.push(0)), InboxError::Figures));
    assert!(matches!(with(|one| one.images.clear()), InboxError::ImageCount { .. }));
    assert!(matches!(with(|one| one.images.push(one.images[0])), InboxError::ImageCount { .. }));
    assert!(matches!(with(|one| one.images[0] = Digest([0; 32])), InboxError::MissingImage));
    assert!(matches!(with(|one| one.id.clear()), InboxError::SubmissionId));
    assert!(matches!(test.inbox.store_image(b"plain text"), Err(InboxError::NotAnImage)));
    test.disk.set_capacity(Some(test.disk.used_bytes() + (1 << 20)));
    assert!(matches!(test.inbox.store_image(&photograph(1)), Err(InboxError::DiskFull)));
    assert_eq!(test.inbox.accept(VOLUNTEER, valid).unwrap(), 1);
}
