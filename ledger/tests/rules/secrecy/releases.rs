//! Holders open exactly the approved totals, and no two totals disclose a cell.

use super::cell_proofs::{CELLS, evening, voting};
use crate::prelude::kit::remote::Hidden;
use crate::prelude::*;
use crate::verdicts::flagged;
use tamga_ledger::remote::ReleaseSet;

/// The ballots of a remote station after a correction that moves one vote.
const CORRECTED: [Hidden; 2] = [(1, [1, 2, 1, 0, 1]), CELLS[1]];

fn count(world: &mut World, stations: impl IntoIterator<Item = u32>) {
    for station in stations {
        assert!(world.count_4(station, &[], &CELLS).is_accepted());
    }
}

/// Returns an evening on which both remote stations have filed and proven their cells.
fn counted_evening() -> World {
    let mut world = evening(2);
    count(&mut world, 4..=5);
    world
}

fn annul(world: &mut World, stations: impl IntoIterator<Item = u32>) {
    for station in stations {
        let act = legal_act(&format!("{station}-{}", world.sequence), Issuer::Central, ActEffect::Annul);
        assert_eq!(world.by_organisations(&[1], Scope::Unit(unit(station)), &act), clean());
    }
}

fn next_set(world: &World) -> Result<ReleaseSet, Refusal> {
    world.state.next_release_set(1, &world.state.legal())
}

fn stations(set: &ReleaseSet) -> Vec<u32> {
    set.cells.iter().map(|cell| cell.unit.station).collect()
}

fn opened(world: &World, constituency: u32) -> Option<Vec<u64>> {
    world.state.opened_total(constituency).map(|(_, total)| total.counts.clone())
}

#[test]
fn any_two_holders_open_all_totals_without_the_third_or_the_commission() {
    let mut counted = evening(5);
    count(&mut counted, 4..=8);
    for holders in [[1, 2], [3, 1], [2, 3]] {
        let mut world = World { state: counted.state.clone(), leaves: counted.leaves.clone(), ..counted };
        assert_eq!(world.release_totals(&holders), [1, 2]);
        assert_eq!(opened(&world, 1).unwrap(), [10, 5, 5, 0, 5]);
        assert_eq!(opened(&world, 2).unwrap(), [0, 10, 0, 0, 0]);
        check_story(&world);
    }
    assert_eq!(opened(&counted, 1), None, "clones of a state share nothing that changes");
}

#[test]
fn nothing_is_released_before_the_voting_seal_and_the_embargo() {
    let mut world = voting(2);
    count(&mut world, 4..=5);
    assert_eq!(world.by_holder(1, &proposal(&[1])), refused(Refusal::ReleasePremature));
    world.publish_admissions();
    assert!(world.seal_by(&[1], Stage::Voting).is_accepted());
    assert_eq!(world.by_holder(1, &proposal(&[1])), refused(Refusal::ReleasePremature));
    world.time_ms = EMBARGO_MS;
    assert_eq!(world.by_holder(1, &proposal(&[1])), clean());
    check_story(&world);
}

#[test]
fn a_sum_before_the_set_is_approved_is_not_published() {
    let mut world = counted_evening();
    assert_eq!(world.by_holder(1, &proposal(&[1])), clean());
    assert_eq!(world.by_holder(1, &world.approval(&[1])), clean());
    assert_eq!(world.by_holder(1, &world.approval(&[1])), refused(Refusal::ReleaseStepRepeated));
    assert!(!world.ends_with_stub() && world.state.total_releases(1).is_empty());

    let items = vec![world.sum_of(1, &world.state.proposals(1)[0].set)];
    for (step, refusal) in
        [(ReleaseStep::Sum, Refusal::ReleaseSetUnknown), (ReleaseStep::Approve, Refusal::ContentInvalid)]
    {
        assert_eq!(world.by_holder(1, &Release { step: step.code(), items: items.clone() }), refused(refusal));
        assert!(world.ends_with_stub());
    }
    check_story(&world);
}

#[test]
fn a_wrong_sum_is_rejected_and_the_other_holders_continue() {
    let mut world = counted_evening();
    assert_eq!(world.by_holder(1, &proposal(&[1])), clean());
    let approval = world.approval(&[1]);
    for holder in [1, 2] {
        assert_eq!(world.by_holder(holder, &approval), clean());
    }
    assert_eq!(world.by_holder(2, &world.sums(2, &[1])), clean());
    assert_eq!(world.by_holder(2, &world.sums(2, &[1])), refused(Refusal::ReleaseStepRepeated));

    let mut altered = world.sums(1, &[1]);
    altered.items[0].sum[0] ^= 1;
    let mut short = world.sums(1, &[1]);
    short.items[0].sum.truncate(32);
    for sums in [altered, short, world.sums(2, &[1])] {
        assert_eq!(world.by_holder(1, &sums), refused(Refusal::SumInvalid));
        assert!(world.ends_with_stub());
    }
    assert_eq!(opened(&world, 1), None);

    // Holder 3 never approved, and holders that come late are not rejected.
    assert_eq!(world.by_holder(3, &world.sums(3, &[1])), clean());
    let total = world.state.opened_total(1).unwrap().1.clone();
    assert_eq!(total.counts, [4, 2, 2, 0, 2]);
    assert_eq!(world.by_holder(3, &approval), clean());
    assert_eq!(world.by_holder(1, &world.sums(1, &[1])), clean());
    assert_eq!(world.state.opened_total(1).unwrap().1, &total);
    check_story(&world);
}

#[test]
fn an_annulment_between_two_sums_does_not_change_the_set() {
    let mut world = evening(3);
    count(&mut world, 4..=6);
    assert_eq!(world.by_holder(1, &proposal(&[1])), clean());
    let approval = world.approval(&[1]);
    for holder in [1, 2] {
        assert_eq!(world.by_holder(holder, &approval), clean());
    }
    assert_eq!(world.by_holder(1, &world.sums(1, &[1])), clean());
    annul(&mut world, [6]);
    assert_eq!(world.by_holder(2, &world.sums(2, &[1])), clean());
    assert_eq!(opened(&world, 1).unwrap(), [6, 3, 3, 0, 3]);
    assert_eq!(world.by_holder(1, &proposal(&[1])), refused(Refusal::ReleaseTooSmall));
    check_story(&world);
}

#[test]
fn the_commission_cannot_isolate_a_cell_behind_transcribed_padding() {
    let mut world = evening(4);
    count(&mut world, 4..=5);
    let both = [record_key(1), record_key(2)];
    for station in [6, 7] {
        let padding = transcribed(protocol_4(station, &[], &CELLS));
        assert!(world.file_protocol_by(unit(station), &both, &padding).is_accepted());
        let proof = world.sign_proof(unit(station), &both, &world.prove(unit(station), &CELLS));
        assert_eq!(world.submit(&proof), clean());
    }
    assert_eq!(stations(&next_set(&world).unwrap()), [4, 5, 6, 7]);
    annul(&mut world, [5]);
    assert_eq!(world.by_holder(1, &proposal(&[1])), refused(Refusal::ReleaseTooSmall));
    check_story(&world);
}

#[test]
fn a_blocked_or_unproven_unit_is_left_out() {
    let mut world = evening(4);
    count(&mut world, 4..=5);
    assert!(world.count_4(6, &[], &[(1, [0, 0, 60_000, 0, 0]), CELLS[1]]).is_accepted());
    assert!(world.file_protocol(7, &protocol_4(7, &[], &CELLS)).is_accepted());
    assert_eq!(stations(&next_set(&world).unwrap()), [4, 5]);
    assert_eq!(world.by_holder(1, &proposal(&[1, 2])), refused(Refusal::ReleaseTooSmall));
    assert!(world.state.proposals(1).is_empty(), "a record is rejected as a whole");
    check_story(&world);
}

#[test]
fn early_proposals_use_up_no_release() {
    let mut world = evening(4);
    count(&mut world, 4..=7);
    for round in 0..20 {
        assert_eq!(world.by_holder(3, &proposal(&[1])), clean());
        assert_eq!(world.by_holder(3, &world.approval(&[1])), clean());
        if round == 0 {
            assert_eq!(world.by_holder(3, &proposal(&[1])), refused(Refusal::ReleaseStepRepeated));
        }
        // Change the set, so that the holder can propose again.
        if round % 2 == 0 {
            annul(&mut world, [6]);
        } else {
            let act = world.state.acts().last().unwrap().id;
            let cancel = legal_act(&format!("c{round}"), Issuer::Central, ActEffect::Cancel { act });
            assert_eq!(world.by_organisations(&[1], Scope::Election, &cancel), clean());
        }
    }
    // However often the set has changed, this holder can still propose the current one.
    assert_eq!(world.by_holder(3, &proposal(&[1])), clean());
    assert_eq!((world.state.proposals(1).len(), world.state.total_releases(1).len()), (1, 0));
    assert_eq!(world.release_totals(&[1, 2]), [1]);
    assert_eq!(opened(&world, 1).unwrap(), [8, 4, 4, 0, 4]);
    assert!(world.state.proposals(1).is_empty());
    check_story(&world);
}

#[test]
fn a_second_release_needs_three_stations_in_each_group_and_is_the_last() {
    let mut world = evening(11);
    count(&mut world, 4..=8);
    assert_eq!(world.release_totals(&[1, 2]), [1, 2]);

    // Together these changes involve four stations, but the signs of the difference would separate them.
    count(&mut world, 9..=10);
    annul(&mut world, 4..=5);
    assert_eq!(next_set(&world), Err(Refusal::ReleaseTooSmall));

    // Only the additions qualify, so the annulled units stay in, and the corrected cell keeps its first version.
    count(&mut world, [11]);
    assert!(world.count_4(8, &[], &CORRECTED).is_accepted());
    assert_eq!(stations(&next_set(&world).unwrap()), [4, 5, 6, 7, 8, 9, 10, 11]);
    assert_eq!(world.by_holder(1, &proposal(&[1])), clean());
    let approval = world.approval(&[1]);
    assert_eq!(world.by_holder(1, &approval), clean());
    assert_eq!(world.by_holder(2, &approval), flagged(&[(FlagCode::SecondRelease, 1)]));
    assert_eq!(opened(&world, 1).unwrap(), [10, 5, 5, 0, 5], "the first total holds until the second is opened");
    for holder in [1, 2] {
        assert_eq!(world.by_holder(holder, &world.sums(holder, &[1])), clean());
    }
    assert_eq!(opened(&world, 1).unwrap(), [16, 8, 8, 0, 8]);

    count(&mut world, 12..=14);
    assert_eq!(world.by_holder(1, &proposal(&[1])), refused(Refusal::ReleasesExhausted));
    check_story(&world);
}

#[test]
fn corrected_cell_is_released_only_with_enough_added_and_removed_stations() {
    let mut world = evening(8);
    count(&mut world, 4..=8);
    assert_eq!(world.release_totals(&[1, 2]), [1, 2]);
    for station in 6..=8 {
        assert!(world.count_4(station, &[], &CORRECTED).is_accepted());
    }
    assert_eq!(next_set(&world), Err(Refusal::ReleaseTooSmall), "corrections belong to neither group");
    annul(&mut world, 4..=6);
    count(&mut world, 9..=11);
    assert_eq!(world.release_totals(&[2, 3]), [1]);
    assert_eq!(stations(world.state.opened_total(1).unwrap().0), [7, 8, 9, 10, 11]);
    assert_eq!(opened(&world, 1).unwrap(), [8, 7, 5, 0, 5]);
    check_story(&world);
}

/// Removed cells count with their ballots as released, so corrections cannot make one ballot look like twelve.
#[test]
fn two_totals_do_not_differ_by_a_few_ballots() {
    let mut world = evening(5);
    count(&mut world, 4..=5);
    for station in 6..=8 {
        assert!(world.count_4(station, &[], &[(1, [0, 0, 1, 0, 0]), CELLS[1]]).is_accepted());
    }
    assert_eq!(world.release_totals(&[1, 2]), [1, 2]);
    count(&mut world, 6..=8);
    annul(&mut world, 6..=8);
    assert_eq!(world.by_holder(1, &proposal(&[1])), refused(Refusal::ReleaseTooSmall));
}

/// A new cluster epoch can drop releases from the ledger, so each set here is a first release as far as the rules know.
#[test]
fn holders_journal_refuses_a_release_that_a_rolled_back_ledger_would_allow() {
    let mut world = evening(8);
    let mut sets = Vec::new();
    count(&mut world, [4]);
    for station in 5..=11 {
        count(&mut world, [station]);
        sets.push(next_set(&world).unwrap());
    }
    assert!(world.count_4(4, &[], &CORRECTED).is_accepted());
    let corrected = next_set(&world).unwrap();
    let check = |journal: &[usize], next: &ReleaseSet| {
        let journal: Vec<ReleaseSet> = journal.iter().map(|index| sets[*index].clone()).collect();
        world.state.check_against_journal(&journal, next)
    };
    assert_eq!(check(&[], &sets[0]), Ok(()));
    assert_eq!(check(&[0], &sets[0]), Ok(()));
    assert_eq!(check(&[0], &sets[1]), Err(Refusal::ReleaseTooSmall));
    assert_eq!(check(&[2], &sets[0]), Err(Refusal::ReleaseTooSmall));
    assert_eq!(check(&[0, 0], &sets[3]), Ok(()));
    assert_eq!(check(&[3], &sets[0]), Ok(()));
    assert_eq!(check(&[0, 3], &sets[0]), Ok(()));
    assert_eq!(check(&[0, 3], &sets[6]), Err(Refusal::ReleasesExhausted));
    assert_eq!(check(&[6], &corrected), Err(Refusal::ReleaseTooSmall));
    assert_eq!(check(&[0], &corrected), Err(Refusal::ReleaseTooSmall));
}

#[test]
fn annulments_cannot_narrow_a_first_release_to_two_stations() {
    let mut world = evening(4);
    count(&mut world, 4..=7);
    annul(&mut world, [7]);
    assert_eq!(stations(&next_set(&world).unwrap()), [4, 5, 6]);
    annul(&mut world, [6]);
    assert_eq!(world.by_holder(1, &proposal(&[1])), refused(Refusal::ReleaseTooSmall), "although ten ballots remain");
    check_story(&world);
}

/// Files a station's protocol with a valid proof that gives holder 3 an invalid share.
fn cheat_holder_3(world: &mut World, station: u32) {
    assert!(world.file_protocol(station, &protocol_4(station, &[], &CELLS)).is_accepted());
    assert_eq!(world.file_proof(station, &world.prove_with_bad_share(unit(station), &CELLS, 3)), clean());
}

fn complain(world: &mut World, station: u32) {
    let complaint = world.complaint(3, unit(station));
    assert!(world.record(Scope::Unit(unit(station)), &[&holder_key(3)], &complaint).is_accepted());
}

/// Has two holders approve the next set of constituency 1, and the first of them publish its sum. Returns the verdict
/// on the second approval.
fn approve_and_sum_once(world: &mut World, [first, second]: [u8; 2]) -> Verdict {
    assert_eq!(world.by_holder(first, &proposal(&[1])), clean());
    let approval = world.approval(&[1]);
    assert_eq!(world.by_holder(first, &approval), clean());
    let verdict = world.by_holder(second, &approval);
    assert_eq!(world.by_holder(first, &world.sums(first, &[1])), clean());
    verdict
}

#[test]
fn a_cheating_station_and_a_vanished_holder_do_not_block_the_total() {
    for (proves_again, total) in [(true, [8, 4, 4, 0, 4]), (false, [6, 3, 3, 0, 3])] {
        let mut world = evening(4);
        count(&mut world, 4..=6);
        cheat_holder_3(&mut world, 7);
        assert_eq!(approve_and_sum_once(&mut world, [1, 2]), clean());
        let stalled = world.state.total_releases(1)[0].set.clone();
        let late_sum = world.sums(2, &[1]);
        assert_eq!(next_set(&world), Err(Refusal::ReleaseTooSmall), "a repair needs a proven complaint");

        complain(&mut world, 7);
        if proves_again {
            assert_eq!(world.file_proof(7, &world.prove(unit(7), &CELLS)), clean());
        }
        // The commission cannot slip an honest unit out of the set along with the cheat.
        annul(&mut world, [4]);
        assert_eq!(world.state.check_against_journal(&[stalled], &next_set(&world).unwrap()), Ok(()));
        assert_eq!(approve_and_sum_once(&mut world, [1, 3]), flagged(&[(FlagCode::ReleaseRepaired, 1)]));
        assert_eq!(world.by_holder(2, &late_sum), refused(Refusal::ReleaseSetUnknown));
        assert!(world.ends_with_stub());
        assert_eq!(world.by_holder(3, &world.sums(3, &[1])), clean());
        assert_eq!(opened(&world, 1).unwrap(), total);
        assert_eq!(world.state.total_releases(1).len(), 1, "a repair uses up no release");
        check_story(&world);
    }
}

#[test]
fn an_opened_total_is_never_repaired() {
    let mut world = evening(4);
    count(&mut world, 4..=6);
    cheat_holder_3(&mut world, 7);
    assert_eq!(approve_and_sum_once(&mut world, [1, 2]), clean());
    complain(&mut world, 7);
    assert_eq!(world.by_holder(3, &proposal(&[1])), clean());
    let approval = world.approval(&[1]);
    assert_eq!(world.by_holder(3, &approval), clean());
    assert_eq!(world.by_holder(2, &world.sums(2, &[1])), clean());
    assert_eq!(world.by_holder(1, &approval), refused(Refusal::ReleaseSetUnknown));
    assert_eq!(next_set(&world), Err(Refusal::ReleaseTooSmall));
    check_story(&world);
}

#[test]
fn a_repair_cannot_shrink_the_difference_between_two_releases() {
    let mut world = evening(6);
    count(&mut world, 4..=6);
    assert_eq!(world.release_totals(&[1, 2]), [1]);
    count(&mut world, 7..=8);
    cheat_holder_3(&mut world, 9);
    assert_eq!(approve_and_sum_once(&mut world, [1, 2]), flagged(&[(FlagCode::SecondRelease, 1)]));
    complain(&mut world, 9);
    assert_eq!(next_set(&world), Err(Refusal::ReleasesExhausted), "only two stations would be added");
    check_story(&world);
}
