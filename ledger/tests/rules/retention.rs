//! Tests what starts the retention period, what holds the erasure, and that no verdict needs the erased list.

use super::quorum::sign_each;
use crate::prelude::*;
use tamga_ledger::disk_index::StateFolder;
use tamga_ledger::quorum::QuorumStatement;
use tamga_ledger::retention::{Hold, PROGRAM_MARK, closing_statement};
use tamga_ledger::submission::{Authentic, Confidential, authenticate_submission};
use tamga_platform::calendar::{add_months, iso_utc};

const DAY_MS: u64 = 86_400_000;

/// Returns a ledger whose station 1 can send late admissions, and the end of its retention period.
fn start_retention() -> (World, u64) {
    let mut world = World::sealed_without_courier(&late::plan(6));
    assert!(world.identify_offline(1, 1, 3).is_accepted());
    assert!(world.seal_by(&[1, 2], Stage::Results).is_accepted());
    let ends_ms = add_months(world.state.time_ms(), world.state.election().unwrap().retention_months).unwrap();
    let statement = QuorumStatement::start_retention().to_statement();
    sign_each(&mut world, &[1, 2], &statement);
    assert_eq!(world.state.retention_end_ms(), None);
    sign_each(&mut world, &[3], &statement);
    assert_eq!(world.state.retention_end_ms(), Some(ends_ms));
    (world, ends_ms)
}

/// Returns a late admission of a voter who has also voted at station 3.
fn sign_double_vote(world: &mut World) -> Authentic {
    let submission = world.identification_with(1, 1, voter(1, 2), 0, Vec::new());
    authenticate(&submission.to_bytes(), &world.state.election_id(), &world.state).unwrap()
}

#[test]
fn acts_stay_possible_after_the_period_and_the_archive_seal_does_not_move_its_end() {
    let (mut world, ends_ms) = start_retention();
    world.time_ms = ends_ms + 400 * DAY_MS;
    assert!(enact(&mut world, &[1], Scope::Station(3), ActEffect::Annul).is_accepted());
    assert!(world.seal_by(&[1, 2, 3], Stage::Archive).is_accepted());
    assert_eq!((world.state.retention_end_ms(), world.state.retention_hold_ms()), (Some(ends_ms), None));
}

#[test]
fn disputed_identification_holds_the_erasure_for_a_fixed_time_whoever_appeals_or_dismisses_it() {
    let (mut world, ends_ms) = start_retention();
    let step = |world: &mut World, organisation, category, state: CaseState, opened_by| {
        let case = Case {
            category,
            state: state as u8,
            opened_by: Maybe(opened_by),
            deadline_ms: 0,
            target: Maybe(None),
            act: Maybe(None),
            document: Digest([7; 32]),
        };
        assert!(world.by_organisations(&[organisation], Scope::Station(1), &case).is_accepted());
        world.state.retention_hold_ms()
    };
    let held = Some(ends_ms + 180 * DAY_MS);
    assert_eq!(step(&mut world, 2, 2, CaseState::Filed, None), None);
    assert_eq!(step(&mut world, 2, 3, CaseState::Filed, None), held);
    let case = Some(last_id(&world));
    assert_eq!(step(&mut world, 2, 3, CaseState::Withdrawn, case), None);
    assert_eq!(step(&mut world, 2, 3, CaseState::Appealed, case), held);
    assert_eq!(step(&mut world, 1, 3, CaseState::Dismissed, case), None, "there is time to go to court");
    world.time_ms = ends_ms + 29 * DAY_MS;
    assert_eq!(step(&mut world, 2, 3, CaseState::Appealed, case), held);
    assert_eq!(step(&mut world, 1, 3, CaseState::Dismissed, case), held);
    world.time_ms = ends_ms + 179 * DAY_MS;
    assert_eq!(step(&mut world, 2, 3, CaseState::Appealed, case), held);
}

#[test]
fn longer_hold_needs_two_organisations_and_cannot_be_shortened() {
    let (mut world, ends_ms) = start_retention();
    let hold = |days: u64| Hold { until: iso_utc(ends_ms + days * DAY_MS)[..10].to_owned(), order: "No. 5".to_owned() };
    sign_each(&mut world, &[1, 1], &hold(300).to_statement());
    sign_each(&mut world, &[2], &hold(301).to_statement());
    assert_eq!(world.record(Scope::Election, &[&promise_key(2)], &hold(300).to_statement()), clean());
    assert_eq!(world.state.retention_hold_ms(), None);
    sign_each(&mut world, &[3], &hold(301).to_statement());
    sign_each(&mut world, &[1, 4], &hold(40).to_statement());
    assert_eq!(world.state.retention_hold_ms(), Some((ends_ms / DAY_MS + 302) * DAY_MS));
    check_story(&world);
}

#[test]
fn list_is_needed_until_an_entry_passes_the_end_of_late_admissions() {
    let (mut world, ends_ms) = start_retention();
    let admission = sign_double_vote(&mut world);
    let turned_away = [ends_ms - 1, ends_ms].map(|now| world.state.is_late_admission_after_retention(now, &admission));
    assert_eq!(turned_away, [false, true]);
    let last_ms = ends_ms + 14 * DAY_MS;
    assert_eq!([last_ms - 1, last_ms].map(|batch_ms| world.state.is_too_late(batch_ms, &admission)), [false, true]);
    assert!(world.state.needs_admitted_voters());

    world.time_ms = last_ms;
    assert_eq!(world.record(Scope::Election, &[&promise_key(2)], &closing_statement()), clean());
    assert!(!world.state.needs_admitted_voters());
    assert!(world.state.is_too_late(last_ms - 1, &admission), "a batch cannot go behind the ledger's time");
}

#[test]
fn state_that_has_forgotten_its_voters_keeps_no_trace_of_them_and_does_not_guess() {
    let (mut world, _) = start_retention();
    let admission = sign_double_vote(&mut world);
    assert!(!world.state.lacks_voters_to_judge(world.time_ms, &admission));
    let forget = |mut state: State, is_flushed_first: bool| {
        let folder = StateFolder::new(Arc::new(MemDisk::default()), "/state".into());
        while let Some(flush) = state.prepare_flush(2).filter(|_| is_flushed_first) {
            state.finish_flush(flush.write(&folder).unwrap());
        }
        let flush = state.prepare_forgetting_voters(2).unwrap();
        state.finish_flush(flush.write(&folder).unwrap());
        let read = |name: &String| folder.disk().read(&folder.path().join(name), u64::MAX).ok();
        let files: Vec<Vec<u8>> = state.files().iter().filter_map(read).collect();
        (state, files)
    };
    for is_flushed_first in [false, true] {
        let (state, _) = forget(world.state.clone(), is_flushed_first);
        assert!(state.admitted().is_empty() && state.lacks_voters_to_judge(world.time_ms, &admission));
        assert!(world.leaves.iter().all(|leaf| state.leaf_of(&leaf.id) == Some(leaf.index.get())));
    }
    // A node that joins later never has the bodies, so whatever it stores says nothing about them.
    let saved = |(state, files): (State, Vec<Vec<u8>>)| (state.save(&Mark::new(), None), files);
    let mut joined = replay(&world, |_| false);
    joined.checkpoint_candidate();
    let mut erased = replay(&world, |_| true);
    erased.checkpoint_candidate();
    let [joined, erased] = [joined, erased].map(|state| saved(forget(state, false)));
    assert!(joined.1 == erased.1 && joined.0.append == erased.0.append);
    let late_voter = tag(voter(1, 3)).roll_leaf().0;
    let names_voter = |head: Option<Vec<u8>>| head.unwrap().windows(16).any(|bytes| bytes == late_voter);
    assert!(names_voter(world.state.save(&Mark::new(), None).head) && !names_voter(erased.0.head));
}

/// Judges the ledger again, with the bodies of the leaves that `has_body` selects.
fn replay(world: &World, has_body: impl Fn(&NewLeaf) -> bool) -> State {
    let mut state = State::empty();
    for leaf in &world.leaves {
        let confidential = if has_body(leaf) { leaf.confidential.clone() } else { Vec::new() };
        let submission = Submission { signed: signed(leaf), confidential };
        let authentic = authenticate_submission(submission, &state.election_id(), &state, Confidential::MayBeWithheld);
        let judged = state.replay(&Entry::from_bytes(&leaf.entry).unwrap(), &leaf.entry, authentic.unwrap());
        assert_eq!(judged.unwrap().entry, leaf.entry);
    }
    state
}

#[test]
fn double_vote_is_replayed_although_only_the_first_admissions_body_is_erased() {
    let (mut world, _) = start_retention();
    assert_eq!(world.identify_offline(1, 1, 2).flags().len(), 2);
    let last = last_id(&world);
    assert_eq!(replay(&world, |leaf| leaf.id == last).head(), world.state.head());
}

#[test]
fn node_counts_as_outdated_until_its_program_statement_has_the_mark() {
    let mut world = closed_world(6);
    for (text, outdated) in [("0.6.0".to_owned(), vec![2]), (format!("0.7.0{PROGRAM_MARK}"), vec![])] {
        let statement = Statement { topic: Topic::Program.code(), subject: Maybe(Some(Digest([1; 32]))), text };
        assert_eq!(world.record(Scope::Election, &[&promise_key(2)], &statement), clean());
        assert_eq!(world.state.list_nodes_without_retention(), outdated);
    }
}
