//! Scenarios for a precinct commission's reports on the day: the running balance, voided identifications, the mobile
//! box and replaced equipment.

use crate::prelude::*;
use tamga_ledger::balance::{BalanceCheck, Discrepancy, Moment, discrepancies};
use tamga_ledger::kinds::{Code, RotationReason};
use tamga_ledger::state::Collision;

fn numbers(flags: &[FlagCode]) -> Vec<u16> {
    flags.iter().map(|flag| flag.number()).collect()
}

/// Returns balanced counters for local voters, each with a slip, a signature and one ballot.
fn in_order(voters: u32) -> Counters {
    Counters { identified_local: voters, slips: voters, signatures: voters, printed_own: voters, ..Counters::default() }
}

fn report(world: &mut World, phase: Phase, change: impl FnOnce(&mut StationPhase)) -> Verdict {
    let mut body = bare_phase(phase, VOTERS_A_STATION, Counters::default());
    change(&mut body);
    world.by_members(1, &body)
}

fn admit(world: &mut World, voters: u32) -> Vec<RecordId> {
    (0..voters)
        .map(|number| {
            assert_eq!(world.identify(1, 1, voter(1, number)), clean());
            world.leaves.last().unwrap().id
        })
        .collect()
}

fn void(world: &mut World, target: RecordId, ballot: VoidedBallot) -> Verdict {
    world.by_members(1, &IdentificationVoid { target, ballot: ballot.code() })
}

#[test]
fn each_discrepancy_of_the_running_balance_is_flagged_at_once() {
    let mut world = World::open_1();
    admit(&mut world, 5);
    assert_eq!(world.phase(1, Phase::Balance, in_order(5)), clean());
    let one_spoiled = Counters { printed_own: 6, spoiled: 1, scanned: 4, ..in_order(5) };
    assert_eq!(world.phase(1, Phase::Balance, one_spoiled), clean(), "a spoiled ballot was printed again");

    type Change = fn(&mut Counters);
    let wrong: [(&str, Change, &[FlagCode]); 6] = [
        ("a ballot printed twice and not counted as spoiled", |c| c.printed_own = 7, &[FlagCode::BalanceBroken]),
        ("a slip got lost", |c| c.slips = 4, &[FlagCode::BalanceBroken, FlagCode::CountersFell]),
        ("one paper more than voters", |c| c.scanned = 6, &[FlagCode::PapersAboveIdentified]),
        (
            "a voter whom the ledger never admitted",
            |c| (c.identified_local, c.slips, c.printed_own) = (6, 6, 7),
            &[FlagCode::CountersDiffer],
        ),
        ("fewer spoiled than an hour ago", |c| (c.spoiled, c.printed_own) = (0, 5), &[FlagCode::CountersFell]),
        ("fewer scanned than an hour ago", |c| c.scanned = 3, &[FlagCode::CountersFell]),
    ];
    for (what, change, flags) in wrong {
        let mut counters = one_spoiled;
        change(&mut counters);
        let mut trial = world.clone();
        let verdict = trial.phase(1, Phase::Balance, counters);
        assert_eq!(codes(&verdict), numbers(flags), "{what}");
    }
}

#[test]
fn report_may_lag_behind_the_ledger_during_voting_but_not_at_closing() {
    let mut world = World::open_1();
    admit(&mut world, 5);
    assert_eq!(world.phase(1, Phase::Balance, in_order(4)), clean(), "the fifth came while they signed");
    assert_eq!(codes(&world.phase(1, Phase::Close, in_order(4))), numbers(&[FlagCode::CountersDiffer]));
}

#[test]
fn voiding_needs_two_members_and_a_local_admission_and_counts_in_the_balance() {
    let mut world = World::open_1();
    let admitted = admit(&mut world, 3);
    let body = IdentificationVoid { target: admitted[0], ballot: VoidedBallot::NotPrinted.code() };
    let single = world.record(Scope::Unit(unit(1)), &[&member_key(1, 1)], &body);
    assert_eq!(single, refused(Refusal::QuorumMissing));
    let keys = [member_key(3, 1), member_key(3, 2)];
    let elsewhere = world.record(Scope::Unit(unit(3)), &[&keys[0], &keys[1]], &body);
    assert_eq!(elsewhere, refused(Refusal::VoidTargetInvalid));
    let opening = world.leaves[0].id;
    assert_eq!(void(&mut world, opening, VoidedBallot::NotPrinted), refused(Refusal::VoidTargetInvalid));
    assert_eq!(
        world.by_members(1, &IdentificationVoid { ballot: Code::from_number(3), ..body }),
        refused(Refusal::ContentInvalid)
    );

    assert_eq!(void(&mut world, admitted[0], VoidedBallot::NotPrinted), clean());
    assert_eq!(void(&mut world, admitted[0], VoidedBallot::Spoiled), refused(Refusal::VoidTargetInvalid), "twice");
    assert_eq!(world.identify(1, 1, voter(1, 0)), refused(Refusal::AlreadyAdmitted), "a void admits nobody again");
    assert_eq!(void(&mut world, admitted[1], VoidedBallot::Spoiled), clean());

    // Three voters were identified and one got a ballot. Of the other two ballots, one was never printed and one was
    // spoiled. The first of these voters got no slip either.
    let counters = Counters { printed_own: 2, spoiled: 1, slips: 2, ..in_order(3) };
    assert_eq!(world.phase(1, Phase::Balance, counters), clean());
    let unit_state = world.state.unit(unit(1)).unwrap();
    assert_eq!((unit_state.identified(), unit_state.with_ballot(), unit_state.voided.len()), (3, 1, 2));
    let two = Counters { scanned: 2, ..counters };
    assert_eq!(
        discrepancies(&two, unit_state, Moment::Running),
        [Discrepancy { term: BalanceCheck::Papers, reported: 2, due: 1 }]
    );
    let batch = world.batch(1, 1, [[2, 0, 0, 0, 0], [0; 5]], true);
    assert_eq!(codes(&batch), numbers(&[FlagCode::PapersAboveIdentified]), "two papers, one voter with a ballot");
}

#[test]
fn a_mobile_box_goes_out_and_comes_back_under_the_same_seals() {
    let mut world = World::open_1();
    let seals = |seals: &[&str]| seals.iter().map(|one| (*one).to_owned()).collect::<Vec<_>>();
    let carry = |world: &mut World, phase, numbers: &[&str]| {
        let numbers = seals(numbers);
        report(world, phase, |body| body.seals = numbers)
    };
    assert_eq!(carry(&mut world, Phase::BoxIn, &["7", "8"]), refused(Refusal::PhaseInvalid), "it never left");
    assert_eq!(carry(&mut world, Phase::BoxOut, &["7", "8"]), clean());
    assert_eq!(carry(&mut world, Phase::BoxOut, &["7", "8"]), refused(Refusal::PhaseInvalid), "it is out");
    admit(&mut world, 1);
    let mut trial = world.clone();
    assert_eq!(codes(&trial.phase(1, Phase::Close, in_order(1))), numbers(&[FlagCode::BoxNotBack]));
    let mut trial = world.clone();
    assert_eq!(codes(&carry(&mut trial, Phase::BoxIn, &["7", "9"])), numbers(&[FlagCode::SealsDiffer]));
    assert_eq!(carry(&mut world, Phase::BoxIn, &["8", "7"]), clean(), "the same two, in another order");
    assert_eq!(world.phase(1, Phase::Close, in_order(1)), clean());
}

#[test]
fn voting_resumes_under_the_seals_with_which_it_was_suspended() {
    let mut world = World::open_1();
    let seal = |seal: &str| vec![seal.to_owned()];
    assert_eq!(report(&mut world, Phase::Suspend, |body| body.seals = seal("31")), clean());
    let mut trial = world.clone();
    let other = report(&mut trial, Phase::Resume, |body| body.seals = seal("32"));
    assert_eq!(codes(&other), numbers(&[FlagCode::SealsDiffer]));
    assert_eq!(report(&mut world, Phase::Resume, |body| body.seals = seal("31")), clean());
}

#[test]
fn batch_chain_continues_after_a_scanner_is_replaced() {
    let mut world = World::new_1();
    world.define();
    world.register_keys();
    world.roll(1);
    world.seal(Stage::Roll);
    let serials = |serials: &[&str]| serials.iter().map(|one| (*one).to_owned()).collect::<Vec<_>>();
    assert_eq!(report(&mut world, Phase::Open, |body| body.equipment = serials(&["device-1", "scanner-1"])), clean());
    admit(&mut world, 4);
    assert_eq!(world.batch(1, 1, [[2, 0, 0, 0, 0], [0; 5]], false), clean());

    assert_eq!(report(&mut world, Phase::Suspend, |_| ()), clean());
    let same = report(&mut world, Phase::Replace, |body| body.equipment = serials(&["scanner-1", "scanner-1"]));
    assert_eq!(same, refused(Refusal::ContentInvalid));
    let mut trial = world.clone();
    let unknown = report(&mut trial, Phase::Replace, |body| body.equipment = serials(&["scanner-9", "scanner-2"]));
    assert_eq!(codes(&unknown), numbers(&[FlagCode::EquipmentUnknown]));
    let known = report(&mut world, Phase::Replace, |body| body.equipment = serials(&["scanner-1", "scanner-2"]));
    assert_eq!(known, clean());

    let commission = record_key(1);
    let revocation = KeyRevocation { keys: vec![id(&scanner_key(1))], reason: RotationReason::Lost.code() };
    assert_eq!(world.record(Scope::Election, &[&commission], &revocation), clean());
    let spare = key(9_001);
    let grant = world.grant(&spare, HolderClass::Scanner, Scope::Unit(unit(1)), &[Kind::BallotBatch]);
    assert_eq!(world.record(Scope::Election, &[&commission], &KeyRegistration { grants: vec![grant] }), clean());
    assert_eq!(report(&mut world, Phase::Resume, |_| ()), clean());

    assert_eq!(world.batch(1, 2, [[1, 0, 0, 0, 0], [0; 5]], true), refused(Refusal::KeyRevoked), "the old scanner");
    let cells = vec![cell(1, [1, 1, 0, 0, 0]), cell(2, [0; 5])];
    let body = BallotBatch { number: 2, cells, last: Code::TRUE };
    assert_eq!(world.record(Scope::Unit(unit(1)), &[&spare], &body), clean(), "the new one goes on with number 2");
    assert_eq!(world.phase(1, Phase::Close, Counters { scanned: 4, ..in_order(4) }), clean());
    let again = report(&mut world, Phase::Replace, |body| body.equipment = serials(&["scanner-2", "scanner-3"]));
    assert_eq!(again, refused(Refusal::PhaseInvalid), "nothing is replaced after the close");
}

fn cell(constituency: u32, counts: [u64; 5]) -> Cell {
    let commitment = commit(&Counts::new(counts.to_vec()).unwrap(), &blinding(1, 2, constituency));
    Cell { constituency, papers: counts.iter().sum::<u64>() as u32, commitment }
}

/// One voter is identified offline at two stations, and both issue a ballot. Neither station is at fault, and the
/// ledger shows which records explain the second station's figures.
#[test]
fn a_collision_explains_the_balance_of_the_station_that_could_not_know() {
    let mut world = World::open_1();
    let offline_ballot = |world: &mut World, station| {
        assert_eq!(world.phase(station, Phase::OfflineStart, Counters::default()), clean());
        let submission = world.identification_with(station, 1, voter(1, 0), 0, vec![]);
        assert!(world.submit(&submission).is_accepted());
        assert!(world.batch(station, 1, [[1, 0, 0, 0, 0], [0; 5]], true).is_accepted());
        world.leaves[world.leaves.len() - 2].index.get()
    };
    let first_leaf = offline_ballot(&mut world, 1);
    let leaf = offline_ballot(&mut world, 3);
    let here = Counters { identified_local: 1, slips: 1, printed_own: 1, scanned: 1, ..Counters::default() };
    assert_eq!(world.phase(1, Phase::Close, here), clean());
    let remote = Counters { identified_remote: 1, slips: 1, printed_other: 1, scanned: 1, ..Counters::default() };
    assert_eq!(codes(&world.phase(3, Phase::Close, remote)), numbers(&[FlagCode::CountersDiffer]));

    let due = [Discrepancy { term: BalanceCheck::IdentifiedRemote, reported: 1, due: 0 }];
    assert_eq!(world.state.unit(unit(3)).unwrap().reported_discrepancies(), due);
    let explained: Vec<_> = world.state.explained_by_collisions(unit(3)).into_iter().collect();
    assert_eq!(explained, [(BalanceCheck::IdentifiedRemote, vec![leaf])]);
    for flag in [FlagCode::CountersDiffer, FlagCode::PapersAboveIdentified] {
        assert_eq!(world.state.flag_explained_by_collisions(unit(3), flag), [leaf], "{flag}");
    }
    // The collision is listed for both units.
    let collision = Collision { leaf, unit: unit(3), remote: true, first_leaf, first_unit: Some(unit(1)) };
    for station in [1, 3] {
        assert_eq!(world.state.collisions_of(unit(station)).collect::<Vec<_>>(), [&collision]);
    }
    assert_eq!(world.state.collisions_of(unit(2)).count(), 0);
}

/// Each collision explains exactly one voter, and no other discrepancy.
#[test]
fn a_collision_explains_one_voter_and_not_two() {
    let mut world = World::open_1();
    assert_eq!(world.identify(1, 1, voter(1, 0)), clean());
    assert_eq!(world.phase(3, Phase::OfflineStart, Counters::default()), clean());
    let submission = world.identification_with(3, 1, voter(1, 0), 0, vec![]);
    assert!(world.submit(&submission).is_accepted());
    let counters = |identified_remote| Counters { identified_remote, ..Counters::default() };
    for (reported, explains) in [(2, false), (1, true)] {
        let mut world = World { state: world.state.clone(), leaves: vec![], ..world };
        assert!(world.phase(3, Phase::Close, counters(reported)).is_accepted());
        assert_eq!(
            world.state.explained_by_collisions(unit(3)).contains_key(&BalanceCheck::IdentifiedRemote),
            explains
        );
        assert_eq!(!world.state.flag_explained_by_collisions(unit(3), FlagCode::CountersDiffer).is_empty(), explains);
    }
}
