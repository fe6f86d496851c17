//! Second and third entries, the ways out for bad copies, and the coordinator's totals.

use super::*;
use crate::{Coverage, InboxError, SetAsideReason};
use tamga_platform::entropy::random_bytes;

#[test]
fn figure_is_confirmed_only_when_two_people_have_read_it_alike() {
    let test = TestInbox::new(&presidential_files());
    let copy = test.send(101, protocol(50, 30));
    test.type_copy(TYPISTS[0], copy, protocol(56, 30)).unwrap();
    assert_eq!(test.status(copy), CopyStatus::Disputed);
    assert!(matches!(test.type_copy(TYPISTS[0], copy, protocol(56, 30)), Err(InboxError::SameTypist)));
    // The third person can neither impose a new value, nor change one on which the first two agree.
    test.type_copy(TYPISTS[1], copy, protocol(99, 99)).unwrap();
    assert_eq!(test.status(copy), CopyStatus::Disputed);
    assert!(test.inbox.list_confirmed().unwrap().is_empty());
    test.type_copy(TYPISTS[2], copy, [&protocol(56, 30)[..4], &[99, 0, 1]].concat()).unwrap();
    assert_eq!(test.inbox.list_confirmed().unwrap()[0].figures().unwrap(), protocol(56, 30));
}

#[test]
fn moved_copy_needs_another_typist_and_loses_figures_typed_for_another_ballot() {
    let test = TestInbox::new(&parliamentary_files());
    let move_to =
        |copy, station| test.inbox.move_copy(TYPISTS[0], &test.inbox.copy(copy).unwrap(), station, 1).unwrap();
    let same_ballot = test.send(101, protocol(5, 3));
    move_to(same_ballot, 102);
    assert!(matches!(test.type_copy(TYPISTS[0], same_ballot, protocol(5, 3)), Err(InboxError::SameTypist)));
    test.type_copy(TYPISTS[1], same_ballot, protocol(5, 3)).unwrap();
    let other_ballot = test.send(101, protocol(7, 3));
    move_to(other_ballot, 201);
    test.type_copy(TYPISTS[1], other_ballot, protocol(7, 3)).unwrap();
    assert_eq!(test.status(other_ballot), CopyStatus::Typing);
    test.type_copy(TYPISTS[0], other_ballot, protocol(7, 3)).unwrap();
    let totals = test.inbox.progress().unwrap().totals;
    assert_eq!([&totals[0].votes, &totals[1].votes], [&[5, 3, 0, 1], &[7, 3, 0, 1]]);
    let calls = test.inbox.list_calls().unwrap();
    assert_eq!(calls.iter().map(|call| (call.station, call.unit)).collect::<Vec<_>>(), [(101, 1), (101, 2)]);
}

#[test]
fn repeat_is_counted_once_and_contradicting_copies_wait_for_the_coordinator() {
    let test = TestInbox::new(&presidential_files());
    let first = test.send_and_confirm(101, protocol(5, 3));
    let repeat = test.send(101, protocol(5, 3));
    assert_eq!(test.status(repeat), CopyStatus::Repeat);
    assert_eq!(test.inbox.assign_copy(TYPISTS[1]).unwrap(), None);
    let other = test.send_and_confirm(101, protocol(6, 2));
    let progress = test.inbox.progress().unwrap();
    assert_eq!((progress.conflicts, progress.totals[0].counted), (vec![first, other], 0));
    assert!(test.inbox.freeze(&[first, other]).unwrap().is_empty());
    test.inbox.set_aside(COORDINATOR, &test.inbox.copy(other).unwrap(), SetAsideReason::Superseded).unwrap();
    assert_eq!(test.inbox.progress().unwrap().totals[0].votes, [5, 3, 0, 1]);
}

#[test]
fn photograph_needs_two_checks_after_every_mask_and_a_frozen_copy_is_not_reset() {
    let test = TestInbox::new(&presidential_files());
    let copy = test.send_and_confirm(101, protocol(5, 3));
    let (original, masked) = test.mask(copy, 77);
    test.inbox.reopen(COORDINATOR, &test.inbox.copy(copy).unwrap()).unwrap();
    assert_eq!((test.status(copy), test.inbox.copy(copy).unwrap().images), (CopyStatus::Typing, vec![original]));
    test.type_copy(TYPISTS[1], copy, protocol(5, 3)).unwrap();
    let check = |by| {
        test.inbox.check_images(by, &test.inbox.copy(copy).unwrap()).unwrap();
        test.inbox.copy(copy).unwrap().is_cleared()
    };
    assert_eq!([TYPISTS[1], TYPISTS[1], TYPISTS[2]].map(check), [false, false, true]);
    assert!(matches!(test.inbox.replace_image(TYPISTS[0], copy, original, masked), Err(InboxError::Outdated)));
    let frozen = test.inbox.freeze(&[copy]).unwrap().remove(0);
    test.inbox.replace_image(COORDINATOR, copy, original, masked).unwrap();
    assert!(matches!(test.inbox.check_images(TYPISTS[0], &frozen), Err(InboxError::Outdated)));
    assert_eq!([TYPISTS[1], TYPISTS[2]].map(check), [false, true]);
    assert!(matches!(test.inbox.reopen(COORDINATOR, &frozen), Err(InboxError::Outdated)));
}

#[test]
fn typists_get_different_copies_with_the_sample_first_and_an_abandoned_copy_returns() {
    let test = TestInbox::new(&presidential_files());
    let drawn: u32 = test.inbox.draw_sample(2).unwrap().drawn()[0].parse().unwrap();
    let sample = test.inbox.drawn_sample().unwrap().unwrap().stations;
    let outside = test.send((101..).find(|station| !sample.contains(station)).unwrap(), protocol(5, 3));
    let sampled = test.send(drawn, protocol(5, 3));
    let assign = |typist| test.inbox.assign_copy(typist).unwrap();
    assert_eq!(TYPISTS.map(assign), [Some(sampled), Some(outside), None]);
    assert_eq!(assign(TYPISTS[1]), Some(outside));
    test.clock.advance(11 * 60_000);
    assert_eq!(assign(TYPISTS[2]), Some(sampled));
}

#[test]
fn margin_needs_a_sample_drawn_before_the_first_copy_and_uses_only_its_stations() {
    let late = TestInbox::new(&presidential_files());
    late.send_and_confirm(101, protocol(59, 40));
    late.send_and_confirm(102, protocol(39, 60));
    assert!(matches!(late.inbox.draw_sample(2), Err(InboxError::SampleTooLate)));
    assert!(late.inbox.progress().unwrap().totals[0].estimate.is_none());

    let test = TestInbox::new(&presidential_files());
    test.inbox.draw_sample(2).unwrap();
    assert!(matches!(test.inbox.draw_sample(2), Err(InboxError::SampleTooLate)));
    let sample = test.inbox.drawn_sample().unwrap().unwrap().stations;
    let mut sampled_votes = [(60, 39), (40, 59)].into_iter();
    let last = (101..).find(|station| !sample.contains(station)).unwrap();
    for station in (101..=104).filter(|station| *station != last) {
        let (first, second) = if sample.contains(&station) { sampled_votes.next().unwrap() } else { (999, 0) };
        test.send_and_confirm(station, protocol(first, second));
    }
    let estimate = test.inbox.progress().unwrap().totals.remove(0).estimate.unwrap();
    // Two of four equal stations with 60% and 40%: the variance is (1 - 1/2) * 0.02 / 2.
    assert!((estimate.shares[0] - 0.5).abs() < 1e-9 && (estimate.margins[0] - 1.96 * 0.005_f64.sqrt()).abs() < 1e-9);
    test.send_and_confirm(last, protocol(5, 3));
    assert!(test.inbox.progress().unwrap().totals[0].estimate.is_none(), "the count is complete");
}

#[test]
fn confirmed_copy_that_does_not_add_up_is_kept_for_filing_but_left_out_of_the_total() {
    let test = TestInbox::new(&presidential_files());
    test.send_and_confirm(101, protocol(5, 3));
    let impossible = test.send_and_confirm(103, vec![2_000, 9, 8, 33_333, 3, 0, 1]);
    test.send(104, Vec::new());
    let progress = test.inbox.progress().unwrap();
    assert_eq!(progress.coverage, Coverage { total: 4, received: 3, confirmed: 2, from_partners: 0 });
    assert_eq!(progress.regions.values().map(|region| region.received).collect::<Vec<_>>(), [1, 2]);
    assert_eq!((progress.impossible, &progress.totals[0].votes), (vec![impossible], &vec![5, 3, 0, 1]));
    assert_eq!(test.inbox.list_confirmed().unwrap().len(), 2);
}

#[test]
fn random_work_with_one_dishonest_typist_never_confirms_a_false_figure_and_replays_exactly() {
    for seed in 0..4 {
        let test = TestInbox::new(&parliamentary_files());
        let entropy = SeededEntropy::new(seed);
        let random = |limit: usize| u32::from(random_bytes::<1>(&entropy)[0]) % limit as u32;
        // Each copy's photograph shows the station and the votes that follow from its number.
        let truth = |copy: u32| ([101, 102, 201][copy as usize % 3], protocol(10 + copy / 6, 3));
        let liar = TYPISTS[0];
        let mut confirmations = 0;
        for _ in 0..200 {
            let count = test.inbox.copies().unwrap().len();
            if count == 0 || (count < 9 && random(8) == 0) {
                let (station, figures) = truth(count as u32 + 1);
                test.send(station, if random(4) == 0 { Vec::new() } else { figures });
                continue;
            }
            let copy = test.inbox.copy(1 + random(count)).unwrap();
            let (station, figures) = truth(copy.id);
            let honest = [COORDINATOR, TYPISTS[1], TYPISTS[2]][random(3) as usize];
            // Many of these steps come out of order, and are refused.
            let _ = match random(12) {
                0 | 1 => test.inbox.type_copy(liar, &copy, protocol(500, 0)),
                2 => test.inbox.type_copy(liar, &copy, figures),
                3 => test.inbox.move_copy(liar, &copy, truth(random(3)).0, 1),
                4 => test.inbox.set_aside(liar, &copy, SetAsideReason::Unreadable),
                5 | 6 => test.inbox.reopen(COORDINATOR, &copy),
                // Only a blind entry asks for the station's number.
                _ if copy.station != station && copy.entries.len() < 2 => {
                    test.inbox.move_copy(honest, &copy, station, 1)
                }
                _ => test.inbox.type_copy(honest, &copy, figures),
            };
            for copy in test.inbox.list_confirmed().unwrap() {
                assert_eq!((copy.station, copy.figures().unwrap().to_vec()), truth(copy.id), "seed {seed}");
                confirmations += 1;
            }
        }
        assert!(confirmations > 20, "seed {seed}");
        assert_eq!(reopen(&test.disk).unwrap().copies().unwrap(), test.inbox.copies().unwrap());
    }
}
