//! A quorum's rejection restores the result that the Archive seal's signers saw, whatever the commission filed later.

use super::timing::{AHEAD, BEHIND, LEVEL, find_refusal, reject_later_records, sign_archive};
use super::*;
use tamga_ledger::kinds::Stage;
use tamga_ledger::results::Results;
use tamga_ledger::state::{ExportFact, ExportPlace};
use tamga_ledger::submission::Submission;
use tamga_ledger::verdict::Refusal;

/// The standing, the winners and the counts.
type SeenResult = (Standing, Vec<u32>, Vec<u64>);

/// Returns a ledger of two stations and a remote total, with the counts that have been filed.
fn publish(stations: &[[u64; 5]], remote: Option<[u64; 5]>) -> World {
    let mut plan = ProtocolsPlan::with_stations(&[3], &[(1, 150); 2]);
    plan.settings().remote_ballots_max = vec![150];
    let mut world = plan.found();
    (1..).zip(stations).for_each(|(station, counts)| accepted(world.publish(station, counts)));
    remote.inspect(|counts| accepted(world.publish_remote_total(1, Basis::Hand, counts)));
    world
}

/// Seals the results, has a quorum order a recount of station 2, and signs the Archive seal.
fn sign_archive_after_order(world: &mut World) -> Submission {
    accepted(world.seal_by(&[1], Stage::Voting));
    accepted(world.seal_by(&[1, 2], Stage::Results));
    accepted(enact(world, &QUORUM, Scope::Station(2), ActEffect::Recount));
    sign_archive(world, &[1, 2, 4], true)
}

fn read_result(world: &World) -> SeenResult {
    let results = Results::new(&world.state);
    (results.statuses[0].standing, results.statuses[0].winners.clone(), results.contests[0].result.counts.clone())
}

/// Submits the seal and a rejection, in either order.
fn archive_and_reject(world: &mut World, seal: &Submission, is_rejected_first: bool) {
    if is_rejected_first {
        reject_later_records(world, &[2, 3, 4]);
        assert_eq!(find_refusal(world, seal), None, "the commission cannot block the seal");
    }
    accepted(world.submit(seal));
    if !is_rejected_first {
        reject_later_records(world, &[2, 3, 4]);
    }
}

/// Has the commission order a recount and file another remote total behind the seal. Returns what the signers saw.
fn reject_late_total(remote: Option<[u64; 5]>, is_rejected_first: bool) -> (World, SeenResult) {
    let mut world = publish(&[LEVEL, LEVEL], remote);
    let seal = sign_archive(&mut world, &[1, 2, 4], true);
    let seen = read_result(&world);
    accepted(enact(&mut world, &[1], Scope::Station(2), ActEffect::Recount));
    accepted(world.publish(2, &LEVEL));
    accepted(world.publish_remote_total(1, Basis::Hand, &AHEAD));
    let total = last_leaf(&world);
    assert_eq!(find_refusal(&world, &seal), Some(Refusal::SealPremature));
    archive_and_reject(&mut world, &seal, is_rejected_first);
    assert_eq!(world.state.rejected_acts().unwrap(), [total - 2, total - 1, total]);
    (world, seen)
}

/// Has the commission file a false recount behind the seal, and an observer a true copy. Returns what the signers saw.
fn reject_late_recount(stations: &[[u64; 5]], is_rejected_first: bool) -> (World, SeenResult) {
    let mut world = publish(stations, Some(LEVEL));
    let seal = sign_archive_after_order(&mut world);
    let seen = read_result(&world);
    accepted(world.publish(2, &[61, 39, 0, 0, 0]));
    accepted(world.publish_remote_total(1, Basis::Hand, &LEVEL));
    accepted(world.file_copy(3, 2, &BEHIND, None));
    archive_and_reject(&mut world, &seal, is_rejected_first);
    (world, seen)
}

#[test]
fn rejection_undoes_a_late_remote_total() {
    for (remote, is_rejected_first) in [Some(BEHIND), None].into_iter().cartesian_product([false, true]) {
        let (world, seen) = reject_late_total(remote, is_rejected_first);
        assert_eq!(read_result(&world), seen, "{remote:?}");
    }
}

#[test]
fn rejection_does_not_keep_a_late_recount_while_it_cuts_off_the_copy_that_contradicts_it() {
    let counted = [&[LEVEL, AHEAD][..], &[LEVEL]];
    for (stations, is_rejected_first) in counted.into_iter().cartesian_product([false, true]) {
        let (world, seen) = reject_late_recount(stations, is_rejected_first);
        assert!(seen.1.is_empty());
        assert_eq!(read_result(&world), seen, "{stations:?}");
    }
}

#[test]
#[ignore = ".ci/run: needs the Python checker's packages"]
fn independent_checker_agrees_after_a_rejection() {
    let totals = [Some(BEHIND), None].map(|remote| reject_late_total(remote, false).0);
    let recounts = [&[LEVEL, AHEAD][..], &[LEVEL]].map(|stations| reject_late_recount(stations, true).0);
    checker::assert_agrees(&[totals, recounts].concat());
}

#[test]
fn rejection_spares_a_late_recount_and_total_that_another_organisation_vouches_for() {
    let mut world = publish(&[LEVEL, BEHIND], Some(LEVEL));
    let seal = sign_archive_after_order(&mut world);
    accepted(world.publish(2, &AHEAD));
    accepted(confirm(&mut world, &[1, 2], unit(2)));
    accepted(world.publish_remote_total(1, Basis::Hand, &[41, 40, 0, 0, 0]));
    let total = last_id(&world);
    accepted(world.submit(&seal));
    endorse(&mut world, 3, total);
    reject_later_records(&mut world, &[2, 3, 4]);
    assert_eq!(read_result(&world), (Standing::Settled, vec![1], vec![141, 120, 0, 0, 0]));
}

#[test]
fn rejection_restores_an_exports_claim_that_the_commission_withdrew_late() {
    let place = ExportPlace::Station(Basis::Hand, 1);
    let mut world = publish(&[AHEAD, LEVEL], Some(LEVEL));
    world.note_export(&[ExportFact::Differs(place.clone(), 100)]);
    let seal = sign_archive(&mut world, &[1, 2, 4], true);
    world.note_export(&[ExportFact::Agrees(place)]);
    archive_and_reject(&mut world, &seal, false);
    assert_eq!(standing(&world), Standing::Disputed);
}
