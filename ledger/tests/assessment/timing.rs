//! Holding a signed record back settles no dispute, and a claim just before the Archive seal starts none for good.

use super::*;
use crate::rules::quorum::sign_each;
use tamga_ledger::kinds::{Body, Code, Countersign, Issuer, LineValue, Stage};
use tamga_ledger::quorum::QuorumStatement;
use tamga_ledger::record::Record;
use tamga_ledger::state::nonce_with_seen_size;
use tamga_ledger::submission::{Submission, authenticate};
use tamga_ledger::verdict::Refusal;

pub(super) const AHEAD: [u64; 5] = [60, 40, 0, 0, 0];
pub(super) const BEHIND: [u64; 5] = [40, 60, 0, 0, 0];
pub(super) const LEVEL: [u64; 5] = [40, 40, 0, 0, 0];

/// Publishes one protocol for each station of 150 voters.
pub(super) fn publish(stations: &[[u64; 5]]) -> World {
    let mut world = ProtocolsPlan::with_stations(&[3], &vec![(1, 150); stations.len()]).found();
    (1..).zip(stations).for_each(|(station, counts)| accepted(world.publish(station, counts)));
    world
}

/// Signs a record that states `seen`, without submitting it.
fn sign_with<B: Body>(world: &mut World, keys: &[u32], scope: Scope, body: &B, seen: Option<u64>) -> Submission {
    let keys = keys.iter().copied().map(kit::record_key).collect_vec();
    let keys = keys.iter().collect_vec();
    let draft = world.draft(scope, &keys, body);
    let nonce = seen.map_or(draft.nonce, |size| nonce_with_seen_size(draft.nonce, size));
    Submission::public(Record { nonce, ..draft }.sign(&keys).unwrap())
}

/// Signs a record as today's programs do.
fn sign<B: Body>(world: &mut World, keys: &[u32], scope: Scope, body: &B) -> Submission {
    let size = world.state.size().get();
    sign_with(world, keys, scope, body, Some(size))
}

fn sign_confirmation(world: &mut World, seen: Option<u64>) -> Submission {
    let protocol = world.state.unit(unit(1)).unwrap().protocol(Basis::Hand).unwrap().id;
    let act = kit::planned::legal_act("9", Issuer::Central, ActEffect::Confirm { protocol });
    sign_with(world, &[1, 2], Scope::Unit(unit(1)), &act, seen)
}

fn build_copy(world: &World, lines: Vec<LineValue>, counts: &[u64]) -> Countersign {
    world.state.build_copy(1, lines, counts.to_vec(), None)
}

fn file_copy(world: &mut World, lines: Vec<LineValue>, counts: &[u64]) {
    let copy = build_copy(world, lines, counts);
    accepted(world.by_organisations(&[3], Scope::Unit(unit(1)), &copy));
}

/// Seals the results, unless that is done, and signs the Archive seal.
pub(super) fn sign_archive(world: &mut World, keys: &[u32], states_size: bool) -> Submission {
    if world.state.seal(Stage::Voting).is_none() {
        accepted(world.seal_by(&[1], Stage::Voting));
    }
    if world.state.seal(Stage::Results).is_none() {
        accepted(world.seal_by(&[1, 2], Stage::Results));
    }
    world.time_ms += 2_000;
    let seal = kit::bodies::seal(Stage::Archive, &world.state.head(), None, None);
    sign_with(world, keys, Scope::Election, &seal, states_size.then_some(seal.size))
}

pub(super) fn reject_later_records(world: &mut World, organisations: &[u32]) {
    sign_each(world, organisations, &QuorumStatement::reject_later_records().to_statement());
}

pub(super) fn find_refusal(world: &World, submission: &Submission) -> Option<Refusal> {
    let authentic = authenticate(&submission.to_bytes(), &world.state.election_id(), &world.state).unwrap();
    world.state.reason_to_turn_away(world.time_ms, &authentic).map(|refusal| refusal.general())
}

#[test]
fn confirmation_answers_only_the_claims_that_its_signers_saw() {
    let size = publish(&[AHEAD, LEVEL]).state.size().get();
    // A stored confirmation states no size, and nobody can have seen entries that do not exist.
    for (seen, expected) in
        [(Some(size), Standing::Disputed), (None, Standing::Settled), (Some(999), Standing::Disputed)]
    {
        let mut world = publish(&[AHEAD, LEVEL]);
        let held = sign_confirmation(&mut world, seen);
        file_copy(&mut world, Vec::new(), &BEHIND);
        accepted(world.submit(&held));
        assert_eq!(standing(&world), expected, "{seen:?}");

        let seen = world.state.size().get();
        let informed = sign_confirmation(&mut world, Some(seen));
        accepted(world.submit(&informed));
        assert_eq!((standing(&world), station(&world, 1).confirmed_by), (Standing::Settled, Some(last_leaf(&world))));
    }
}

#[test]
fn endorsement_answers_only_the_totals_that_its_signers_saw() {
    let mut plan = ProtocolsPlan::with_stations(&[3], &[(1, 150)]);
    plan.settings().remote_ballots_max = vec![150];
    let mut world = plan.found();
    accepted(world.publish(1, &LEVEL));
    accepted(world.publish_remote_total(1, Basis::Hand, &AHEAD));
    let subject = Maybe(Some(Digest(last_id(&world).0)));
    let statement = Statement { topic: Code::from_number(5), subject, text: String::new() };
    let held = [1, 2].map(|organisation| sign(&mut world, &[organisation], Scope::Election, &statement));
    accepted(world.publish_remote_total(1, Basis::Machine, &BEHIND));
    held.iter().for_each(|one| accepted(world.submit(one)));
    assert_eq!(standing(&world), Standing::Disputed);

    let informed = [1, 2].map(|organisation| sign(&mut world, &[organisation], Scope::Election, &statement));
    informed.iter().for_each(|one| accepted(world.submit(one)));
    assert_eq!(standing(&world), Standing::Settled);
}

#[test]
fn copy_that_was_signed_last_stands_whichever_arrives_last() {
    for (first, second, expected) in [(AHEAD, BEHIND, Standing::Disputed), (BEHIND, AHEAD, Standing::Settled)] {
        let mut world = publish(&[AHEAD, LEVEL]);
        let copy = build_copy(&world, Vec::new(), &first);
        let delayed = sign(&mut world, &[3], Scope::Unit(unit(1)), &copy);
        file_copy(&mut world, Vec::new(), &second);
        accepted(world.submit(&delayed));
        assert_eq!(standing(&world), expected);
    }
}

fn state_voters(value: u64) -> Vec<LineValue> {
    vec![LineValue { code: "2".to_owned(), value }]
}

#[test]
fn later_copy_withdraws_only_the_figures_that_it_restates() {
    let mut world = publish(&[AHEAD, LEVEL]);
    file_copy(&mut world, state_voters(140), &[]);
    file_copy(&mut world, Vec::new(), &AHEAD);
    assert_eq!(disputed(&world), [(1, 40, Reason::BallotsMissing, Step::Confirm)]);
    file_copy(&mut world, state_voters(100), &[]);
    assert_eq!((standing(&world), station(&world, 1).status), (Standing::Settled, Agreement::Explained));
}

#[test]
fn ledger_that_an_earlier_release_archived_keeps_its_standing() {
    let mut world = publish(&[AHEAD, LEVEL]);
    file_copy(&mut world, state_voters(140), &[]);
    file_copy(&mut world, Vec::new(), &AHEAD);
    let seal = sign_archive(&mut world, &[1, 2], false);
    assert_eq!(find_refusal(&world, &seal), Some(Refusal::SealPremature), "such a seal cannot bury a dispute today");
    accepted(world.submit(&seal));
    assert_eq!(standing(&world), Standing::Settled);
}

#[test]
fn archive_seal_is_turned_away_only_if_a_later_claim_changes_a_standing_and_no_quorum_has_rejected_it() {
    for signers in [&[1, 2][..], &[1, 2, 4]] {
        for (counts, expected) in [([59, 41, 0, 0, 0], None), (BEHIND, Some(Refusal::SealPremature))] {
            let mut world = publish(&[AHEAD, LEVEL]);
            let seal = sign_archive(&mut world, signers, true);
            file_copy(&mut world, Vec::new(), &counts);
            assert_eq!(find_refusal(&world, &seal), expected);
            reject_later_records(&mut world, &[1, 2, 4]);
            assert_eq!(find_refusal(&world, &seal), None);
        }
    }
}

#[test]
fn claim_after_the_head_of_the_archive_seal_disputes_until_a_quorum_rejects_it() {
    for (is_early, expected) in [(false, Standing::Settled), (true, Standing::Disputed)] {
        let mut world = publish(&[AHEAD, LEVEL]);
        if is_early {
            file_copy(&mut world, Vec::new(), &BEHIND);
        }
        let seal = sign_archive(&mut world, &[1, 2, 4], true);
        if !is_early {
            file_copy(&mut world, Vec::new(), &BEHIND);
        }
        accepted(world.submit(&seal));
        assert_eq!(standing(&world), Standing::Disputed, "holding a quorum's seal back buries no claim");
        reject_later_records(&mut world, &[1, 2, 4]);
        assert_eq!((standing(&world), station(&world, 1).status), (expected, Agreement::Differs));
    }
}
