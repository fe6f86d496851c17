//! A device restores an admission that a cluster recovery lost, and can restore nothing else.

use crate::prelude::*;
use tamga_ledger::kinds::{Connection, IdentificationMethod};

const VALIDITY_MS: u64 = 600_000;
const HOUR_MS: u64 = 3_600_000;

/// Returns a ledger that has started a new cluster epoch, and the time of the last entry before that.
fn recovered(rules: u32) -> (World, u64) {
    let mut world = World::open_4(&under(rules, Plan4::new()), &[1, 3]);
    let kept_ms = world.state.time_ms();
    let decision = crate::governance::new_cluster_epoch(&world, &[1, 2, 3], &[]);
    world.time_ms += VALIDITY_MS + 1;
    assert_eq!(world.govern(&QUORUM, &decision), clean());
    (world, kept_ms)
}

/// Submits an identification of voter `number` of station `home` at station 1, which `registry` attested at `at_ms`.
fn report(world: &mut World, online: u8, (home, number): (u32, u32), registry: &SigningKey, at_ms: u64) -> Verdict {
    let voter = voter(home, number);
    let attested = AttestedVoter {
        unit: unit(1),
        device: id(&device_key(1)),
        tag: tag(voter),
        home_station: home,
        method: IdentificationMethod::Fingerprint.code(),
    };
    let attestation = attest(registry, &world.state.election_id(), &attested, at_ms, Nonce([number as u8; 16]));
    let submission = world.identification_with(1, home, voter, online, vec![attestation]);
    world.submit(&submission)
}

fn restore(world: &mut World, voter: (u32, u32), at_ms: u64) -> Verdict {
    report(world, Connection::Restored as u8, voter, &registry_key(), at_ms)
}

#[test]
fn restored_visitor_is_admitted_without_flags_or_the_offline_allowance() {
    let (mut world, kept_ms) = recovered(5);
    assert_eq!(report(&mut world, 1, (3, 0), &registry_key(), kept_ms), refused(Refusal::AttestationExpired));
    assert_eq!(restore(&mut world, (3, 0), kept_ms), clean());
    let recorded = world.state.unit(unit(1)).unwrap();
    assert_eq!((recorded.identified_remote, recorded.identified_offline), (1, 0));
    assert_eq!(world.identify(3, 3, voter(3, 0)), refused(Refusal::AlreadyAdmitted));
    check_story(&world);
}

#[test]
fn voter_who_voted_again_before_being_restored_shows_as_a_collision() {
    let (mut world, kept_ms) = recovered(5);
    let second_ballot = world.state.size().get();
    assert_eq!(world.identify(3, 3, voter(3, 0)), clean());
    let collision = Flag::with(FlagCode::OfflineCollision, second_ballot);
    assert_eq!(restore(&mut world, (3, 0), kept_ms), Verdict::Accepted(vec![collision]));
    assert_eq!(world.state.counts().conflicts, 1);
    check_story(&world);
}

#[test]
fn only_genuine_attestations_from_the_lost_period_can_be_restored() {
    let (mut world, kept_ms) = recovered(5);
    let expired = refused(Refusal::AttestationExpired);
    assert_eq!(restore(&mut world, (1, 0), kept_ms - VALIDITY_MS - 1), expired);
    assert_eq!(restore(&mut world, (1, 1), kept_ms + HOUR_MS + 1), expired);
    assert_eq!(restore(&mut world, (1, 2), kept_ms - VALIDITY_MS), clean());
    assert_eq!(restore(&mut world, (1, 3), kept_ms + HOUR_MS), clean());
    for forger in [key(900), device_key(1)] {
        let verdict = report(&mut world, Connection::Restored as u8, (1, 4), &forger, kept_ms);
        assert_eq!(verdict, refused(Refusal::AttestationInvalid));
    }
    let unattested = world.identification_with(1, 1, voter(1, 5), Connection::Restored as u8, Vec::new());
    assert_eq!(world.submit(&unattested), refused(Refusal::AttestationMissing));
    check_story(&world);
}

#[test]
fn admission_restored_after_the_close_is_flagged() {
    let (mut world, kept_ms) = recovered(5);
    world.close_4(1, [0, 0]);
    assert_eq!(restore(&mut world, (1, 0), kept_ms), Verdict::Accepted(vec![Flag::new(FlagCode::UnitNotOpen)]));
    check_story(&world);
}

#[test]
fn nothing_is_restored_without_a_recovery_or_under_version_4() {
    let never_recovered = World::open_4(&under(5, Plan4::new()), &[1]);
    for mut world in [never_recovered, recovered(4).0] {
        let now_ms = world.time_ms;
        assert_eq!(restore(&mut world, (1, 0), now_ms), refused(Refusal::ContentInvalid));
        check_story(&world);
    }
}
