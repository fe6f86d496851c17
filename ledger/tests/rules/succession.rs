//! Tests the link to a successor: who completes it, when a correction replaces a ledger, and which keys it takes over.

use super::quorum::sign_each;
use crate::prelude::*;
use tamga_ledger::definition::CarriedKeys;
use tamga_ledger::results::{Results, ResultsTracker};
use tamga_ledger::succession::{
    Link, LinkKind, Predecessor, SuccessorFault, address_statement, find_proven_correction,
};

const OPENS_MS: u64 = NOON_MS + 60_000;
const SUCCESSOR: ElectionId = ElectionId([7; 32]);

/// Describes an election whose polls have not opened when a test starts.
fn plan_before_opening() -> Plan4 {
    let mut plan = Plan4::newest();
    plan.founding.opens_ms = OPENS_MS;
    plan
}

fn state_link(world: &mut World, organisations: &[u32], kind: LinkKind, successor: &ElectionId) {
    sign_each(world, organisations, &kind.to_statement(successor).to_statement());
}

/// Returns the correction that an audit finds, after checking that a program without one finds the same.
fn find_replacement(world: &World) -> Option<Link> {
    let trust = world.genesis_trust().with_nodes(world.state.nodes()).unwrap();
    let entries: Vec<Entry> = world.leaves.iter().map(|leaf| Entry::from_bytes(&leaf.entry).unwrap()).collect();
    assert_eq!(
        find_proven_correction(&trust, world.state.definition(), (0..).zip(&entries)),
        world.state.replacement()
    );
    world.state.replacement()
}

fn name_predecessor(election: Election, earlier: &World) -> Election {
    let predecessor = Predecessor::new(LinkKind::Correction, &earlier.state.election_id());
    Election { origin_prefix: format!("{}/{predecessor}", election.origin_prefix), ..election }
}

/// Founds a correction of `earlier` that changes nothing.
fn found_correction(earlier: &World) -> World {
    let mut carried = earlier.state.keys_to_carry(earlier.state.definition());
    earlier.state.mark_vacated_seats(&mut carried, earlier.state.definition());
    let mut plan = plan_before_opening();
    plan.extra.carried_keys = Some(carried);
    let mut world = World::empty();
    assert_eq!(world.submit(&sign_genesis(&name_predecessor(plan.election(), earlier))), clean());
    for part in plan.parts() {
        assert_eq!(world.by_organisations(&[1], Scope::Election, &part), clean());
    }
    world
}

fn revoke(world: &mut World, key: &SigningKey) {
    let revocation = KeyRevocation { keys: vec![id(key)], reason: RotationReason::Lost.code() };
    assert_eq!(world.by_organisations(&[1], Scope::Election, &revocation), clean());
}

#[test]
fn link_needs_the_commission_and_completes_in_any_order() {
    let mut world = World::defined_4(&plan_before_opening());
    state_link(&mut world, &[2, 3, 4], LinkKind::Correction, &ElectionId([8; 32]));
    state_link(&mut world, &[2, 3], LinkKind::Correction, &SUCCESSOR);
    assert_eq!((world.state.links(), find_replacement(&world)), (Vec::new(), None));

    state_link(&mut world, &[1], LinkKind::Correction, &SUCCESSOR);
    let link = find_replacement(&world).unwrap();
    assert_eq!((link.successor, link.leaf + 1), (SUCCESSOR, world.leaves.len() as u64));
    assert_eq!(link.organisations, ["org1", "org2", "org3"]);

    state_link(&mut world, &[1], LinkKind::Correction, &ElectionId([8; 32]));
    assert_eq!((find_replacement(&world), world.state.quorum_contradictions().len()), (Some(link), 1));
    check_story(&world);
}

#[test]
fn only_record_keys_link_a_ledger_or_give_its_addresses() {
    let mut world = World::enrolled_4(&plan_before_opening());
    let address = |url| address_statement(&SUCCESSOR, url).unwrap();
    for body in [LinkKind::Correction.to_statement(&SUCCESSOR).to_statement(), address("https://node.example")] {
        assert_eq!(world.record(Scope::Election, &[&promise_key(3)], &body), clean());
    }
    state_link(&mut world, &[1, 2], LinkKind::Correction, &SUCCESSOR);
    assert_eq!(find_replacement(&world), None);

    state_link(&mut world, &[3], LinkKind::Correction, &SUCCESSOR);
    sign_each(&mut world, &[4], &address("https://a.example"));
    sign_each(&mut world, &[1], &address("https://b.example:8443"));
    sign_each(&mut world, &[2], &address_statement(&ElectionId([8; 32]), "https://other.example").unwrap());
    sign_each(&mut world, &[2], &Statement { text: "address: javascript:alert(1)".to_owned(), ..address("http://a") });
    let addresses = find_replacement(&world).unwrap().addresses;
    let urls: Vec<&str> = addresses.iter().map(|address| address.url.as_str()).collect();
    assert_eq!(urls, ["https://b.example:8443", "https://a.example"]);
    for wrong in ["a.example", "https://", "https://user@a.example", "https://a\"b", "https://a?b"] {
        assert_eq!(address_statement(&SUCCESSOR, wrong), None, "{wrong}");
    }
}

#[test]
fn correction_counts_until_the_opening_hour_even_if_a_station_opens_early() {
    for (time_ms, replaces) in [(OPENS_MS - 1, true), (OPENS_MS, false)] {
        let mut world = World::open_4(&plan_before_opening(), &[]);
        assert!(world.report(unit(2), Phase::Open, Counters::default()).is_accepted());
        state_link(&mut world, &[1, 2], LinkKind::Correction, &SUCCESSOR);
        assert_eq!(world.state.can_be_corrected_at(time_ms), replaces);
        world.time_ms = time_ms;
        state_link(&mut world, &[3], LinkKind::Correction, &SUCCESSOR);
        assert_eq!(world.state.links()[0].time_ms, time_ms);
        assert_eq!(find_replacement(&world).is_some(), replaces);
        assert_eq!(world.state.list_opened_stations(), [2]);
    }
}

#[test]
fn quorum_cannot_discard_a_vote_by_a_link_or_by_setting_the_clock_back() {
    let mut plan = ProtocolsPlan::new();
    plan.founding.opens_ms = OPENS_MS;
    let mut world = plan.found();
    (1..=4).for_each(|station| assert!(world.publish(station, &[50, 30, 10, 0, 2]).is_accepted()));
    let winners = |world: &World| Results::new(&world.state).statuses[0].winners.clone();
    assert_eq!(winners(&world), [1]);
    for (kind, number) in [(LinkKind::RepeatElection, 1), (LinkKind::RepeatElection, 2), (LinkKind::SecondRound, 3)] {
        state_link(&mut world, &[1, 2, 3], kind, &ElectionId([number; 32]));
    }
    world.time_ms = NOON_MS;
    let correction = LinkKind::Correction.to_statement(&SUCCESSOR).to_statement();
    for organisation in 1..=3 {
        assert!(world.by_organisations(&[organisation], Scope::Election, &correction).is_accepted());
    }
    let links = world.state.links();
    assert!(links.len() == 4 && links[3].time_ms < OPENS_MS, "{links:?}");
    assert_eq!((world.state.replacement(), winners(&world)), (None, vec![1]));
}

#[test]
fn replaced_ledger_keeps_its_records_but_counts_no_ballot() {
    let mut plan = ProtocolsPlan::new();
    plan.founding.opens_ms = OPENS_MS;
    let mut world = plan.try_found().unwrap();
    world.time_ms = NOON_MS;
    let mut tracker = ResultsTracker::default();
    tracker.update(&world.state);
    state_link(&mut world, &[1, 2, 3], LinkKind::Correction, &SUCCESSOR);
    world.time_ms = EMBARGO_MS;
    (1..=4).for_each(|station| assert!(world.publish(station, &[50, 30, 10, 0, 2]).is_accepted()));
    assert_eq!(world.state.list_opened_stations(), [1, 2, 3, 4]);
    for mut results in [Results::new(&world.state), tracker.update(&world.state).0] {
        let official: Vec<_> = results.official(world.state.definition()).map(|one| one.into_owned()).collect();
        assert_eq!((&official[0].counts, official[0].winners()), (&vec![0; 5], None));
        assert!(results.statuses.is_empty() && results.take_certain().is_empty());
    }
    check_story(&world);
}

#[test]
fn correction_keeps_the_organisations_their_keys_and_their_quorum() {
    let mut world = World::defined_4(&plan_before_opening());
    state_link(&mut world, &[1, 2, 3], LinkKind::Correction, &SUCCESSOR);
    // A key that is replaced after the link changes nothing.
    let election = world.state.election_id();
    let change = bodies::organisation_keys(&election, 3, &key(900), public(&standby_key(3)), RotationReason::Routine);
    assert!(world.govern(&[1, 2, 3, 4], &change).is_accepted());
    let trust = world.genesis_trust().with_nodes(world.state.nodes()).unwrap();
    let link = find_replacement(&world).unwrap();
    let check = |edit: &dyn Fn(&mut Election)| {
        let mut successor = name_predecessor(plan_before_opening().election(), &world);
        edit(&mut successor);
        link.check_successor(&trust, &successor, world.state.definition()).err()
    };
    assert_eq!(check(&|_| {}), None);
    let other = Predecessor::new(LinkKind::Correction, &SUCCESSOR);
    assert_eq!(check(&|one| one.origin_prefix += &format!("/{other}")), Some(SuccessorFault::Origin));
    assert_eq!(check(&|one| one.real = Code::TRUE), Some(SuccessorFault::Standing));
    assert_eq!(check(&|one| one.organisations.truncate(3)), Some(SuccessorFault::Organisations));
    assert_eq!(check(&|one| one.organisations.swap(0, 1)), Some(SuccessorFault::Organisations));
    let impostor = check(&|one| one.organisations[3].record_key = public(&key(901)));
    assert_eq!(impostor, Some(SuccessorFault::RecordKey("org4".to_owned())));
    let unanimous = check(&|one| one.trust_policy = one.trust_policy.replace("organisations 3", "organisations 4"));
    assert_eq!(unanimous, Some(SuccessorFault::Policy));

    let opened = World::defined_4(&Plan4::newest());
    let successor = name_predecessor(Plan4::newest().election(), &world);
    assert_eq!(link.check_successor(&trust, &successor, opened.state.definition()), Err(SuccessorFault::AlreadyOpen));
}

#[test]
fn revocations_and_vacated_seats_outlast_two_corrections() {
    let mut first = World::enrolled_4(&plan_before_opening());
    revoke(&mut first, &member_key(1, 2));
    let mut second = found_correction(&first);
    revoke(&mut second, &device_key(2));
    // The commission and one more organisation fill the seat that the first ledger has vacated.
    let grant = second.grant(&key(900), HolderClass::Member, Scope::Station(1), &[Kind::Protocol]);
    assert_eq!(second.by_organisations(&[1, 2], Scope::Election, &KeyRegistration { grants: vec![grant] }), clean());

    let mut third = found_correction(&second);
    let carried = third.state.definition().carried_keys().unwrap().clone();
    assert_eq!(carried.revoked_keys().count(), 2);
    assert_eq!([1, 2, 3].map(|station| carried.is_revoked(&CarriedKeys::seat_marker(station))), [true, false, false]);
    let lost: Vec<KeyId> = second.state.list_lost_keys(third.state.definition()).map(|(id, _)| *id).collect();
    assert_eq!(lost, [id(&key(900))], "a second correction must not turn it into an appointed member's key");
    let grant = third.grant(&member_key(1, 2), HolderClass::Member, Scope::Station(1), &[Kind::Case]);
    let verdict = third.by_organisations(&[1, 2], Scope::Election, &KeyRegistration { grants: vec![grant] });
    assert_eq!(verdict, refused(Refusal::RevokedInFirstRound));

    // The link retires no key, so nobody can copy a revocation of the stations' keys.
    state_link(&mut second, &[1, 2, 3], LinkKind::Correction, &third.state.election_id());
    assert_eq!(third.state.uncopied_revocations(&second.state), []);
    check_story(&third);
}

#[test]
fn after_a_correction_only_a_station_that_lost_a_seat_is_in_doubt() {
    let mut first = World::defined_4(&plan_before_opening());
    let mut grants = first.station_grants(&planned::member_kinds());
    let late: Vec<KeyGrant> = grants.extract_if(.., |grant| grant.scope.station() == Some(2)).collect();
    assert_eq!(first.by_organisations(&[1, 2], Scope::Election, &KeyRegistration { grants }), clean());
    members(1).iter().for_each(|member| revoke(&mut first, member));

    let mut world = found_correction(&first);
    let strangers = [key(901), key(902)];
    let mut grants = world.station_grants(&planned::member_kinds());
    grants.retain(|grant| late.iter().any(|one| one.key == grant.key));
    let seat = |key| world.grant(key, HolderClass::Member, Scope::Station(1), &planned::member_kinds());
    grants.extend(strangers.iter().map(seat));
    assert_eq!(world.by_organisations(&[1, 2], Scope::Election, &KeyRegistration { grants }), clean());
    (1..=3).for_each(|station| assert_eq!(world.roll(station), clean()));
    world.appoint_holders();
    assert_eq!(world.seal(Stage::Roll), clean());
    world.time_ms = OPENS_MS;
    let by_strangers = |world: &mut World, phase, counters| {
        let report = bodies::phase(phase, VOTERS_A_STATION, counters, id(&strangers[0]));
        assert!(world.record(Scope::Unit(unit(1)), &strangers.each_ref(), &report).is_accepted());
    };
    by_strangers(&mut world, Phase::Open, Counters::default());
    assert!(world.report(unit(2), Phase::Open, Counters::default()).is_accepted());
    (1..=2).for_each(|station| world.admit(station, station, 0..12));
    world.close_4(2, [12, 0]);
    assert!(world.batch(1, 1, [[12, 0, 0, 0, 0], [0; 5]], true).is_accepted());
    let counters = world.true_counters(1);
    by_strangers(&mut world, Phase::Close, counters);
    assert!(world.seal_voting_4().is_accepted());
    let protocol = |station| protocol_4(station, &[12, 0, 0, 0, 0], &[(2, [0; 5])]);
    assert!(world.file_protocol_by(unit(1), &strangers, &protocol(1)).is_accepted());
    assert!(world.file_protocol(2, &protocol(2)).is_accepted());

    let results = Results::new(&world.state);
    let is_doubted = |station| results.unit(unit(station)).unwrap().objections.contains(&Reason::UnusualSigners);
    assert_eq!([1, 2].map(is_doubted), [true, false]);
}
