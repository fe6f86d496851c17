//! A result is only called sealed or declared if that very result was, and confirmed if the evidence proves it.

use crate::counting::define_rule;
use crate::prelude::*;
use crate::rules::outcomes::certain::{EMPTY, counted};
use crate::rules::{QUORUM, check_story, enact, last_id, under};
use crate::verdicts::clean;
use ContestStage::{Archived, ChangedSinceSeal, Counting, Declared, Sealed};
use tamga_labels::status::StatusFormatter;
use tamga_ledger::assessment::Standing;
use tamga_ledger::kinds::{Code, ENDORSEMENT_TOPIC};
use tamga_ledger::results::{Comparison, ContestStage, ContestStatus, OpenMatters, Results, ResultsTracker};
use tamga_test_election::counted::{hand_protocol, opening};
use tamga_test_election::doubts::file_copy;
use tamga_test_election::protocols::ProtocolsPlan;
use tamga_words::Language;

/// Stations 1 and 2 are in the first constituency, and station 3 is in the second.
fn count_election(rules: u32) -> World {
    counted(&under(rules, Plan4::new()), [[20, 6, 4, 0, 0], [2, 8, 20, 0, 0], [15, 10, 5, 0, 0]])
}

/// Station 4 has `remote` ballots for the first constituency.
fn count_under_rules_3(remote: u32) -> World {
    let mut world = World::open_under(3, &[1, 2, 3, 4]);
    let hidden = [u64::from(remote), 0, 0, 0, 0];
    (1..=3).for_each(|station| world.admit(station, station, 0..20));
    world.admit(4, 1, 20..20 + remote);
    for (station, ballots) in (1..).zip([[20, 0], [20, 0], [0, 20], [remote.into(), 0]]) {
        world.close_4(station, ballots);
    }
    assert!(world.seal_voting(&[]).is_accepted());
    world.time_ms = EMBARGO_MS;
    for (station, other) in [(1, 2), (2, 2), (3, 1)] {
        let protocol = hand_protocol(station, [30, 20, 0, 20], &[12, 6, 2, 0, 0], &[(other, EMPTY)]);
        assert!(world.by_members(station, &protocol).is_accepted());
    }
    assert!(world.by_members(4, &hand_protocol(4, [0; 4], &[], &[(1, hidden), (2, EMPTY)])).is_accepted());
    if remote > 0 {
        let total = opening(1, hidden, &[(3, 1), (4, 1)], Basis::Hand);
        assert_eq!(world.by_organisations(&[1], Scope::Constituency(1), &total), clean());
    }
    world
}

fn describe(world: &World) -> Vec<ContestStatus> {
    Results::new(&world.state).statuses
}

fn list_stages(world: &World) -> Vec<(ContestStage, bool)> {
    describe(world).iter().map(|status| (status.stage, status.is_certified())).collect()
}

#[test]
fn annulment_after_the_seal_changes_only_its_own_constituency() {
    for rules in [4, 5, 6] {
        let mut world = count_election(rules);
        assert_eq!(list_stages(&world), [(Counting, false); 2]);
        assert_eq!(world.seal_by(&[1, 2], Stage::Results), clean());
        assert_eq!(list_stages(&world), [(Sealed, true); 2]);
        assert_eq!(enact(&mut world, &QUORUM, Scope::Station(2), ActEffect::Annul), clean());
        assert_eq!(list_stages(&world), [(ChangedSinceSeal, false), (Sealed, true)]);
        check_story(&world);

        let positions = describe(&world)[0].winners.clone();
        assert!(enact(&mut world, &QUORUM, Scope::Constituency(1), ActEffect::Elect { positions }).is_accepted());
        assert_eq!(list_stages(&world), [(Declared, true), (Sealed, true)]);
        assert_eq!(world.seal_by(&[1, 2], Stage::Archive), clean());
        assert_eq!(list_stages(&world), [(Archived, true); 2]);
    }
}

#[test]
fn seal_with_a_false_digest_makes_nothing_certified() {
    let mut world = count_election(6);
    let seal = Seal { tally: Maybe(Some(Digest([1; 32]))), ..world.seal_of(Stage::Results) };
    assert_eq!(world.by_organisations(&[1, 2], Scope::Election, &seal), clean());
    assert_eq!(list_stages(&world), [(ChangedSinceSeal, false); 2]);
    assert_eq!(world.seal_by(&[1, 2], Stage::Archive), clean());
    assert_eq!(list_stages(&world), [(Archived, false); 2]);
}

#[test]
fn declared_lists_are_certified_only_while_they_keep_their_seats() {
    let mut plan = ProtocolsPlan::with_stations(&[3], &[(1, 1_000); 3]);
    plan.extra.counting_rules = vec![define_rule("closed-lists method=dhondt")];
    plan.constituencies[0].seats = 10;
    let mut world = plan.found();
    for (station, counts) in (1..).zip([[520, 400, 0, 0, 0], [0, 170, 0, 0, 0], [10, 10, 0, 0, 0]]) {
        assert!(world.publish(station, &counts).is_accepted());
    }
    assert!(world.seal_by(&[1], Stage::Voting).is_accepted());
    assert!(world.seal_by(&[1, 2], Stage::Results).is_accepted());
    let declare = |world: &mut World| {
        let declaration = ActEffect::Elect { positions: vec![1, 2] };
        assert!(enact(world, &QUORUM, Scope::Constituency(1), declaration).is_accepted());
    };
    declare(&mut world);
    // Without station 3, the lists still have five seats each. Without station 2 as well, they have six and four.
    assert!(enact(&mut world, &QUORUM, Scope::Station(3), ActEffect::Annul).is_accepted());
    assert_eq!(list_stages(&world), [(Declared, true)]);
    assert!(enact(&mut world, &QUORUM, Scope::Station(2), ActEffect::Annul).is_accepted());
    assert_eq!(list_stages(&world), [(ChangedSinceSeal, false)]);
    assert!(describe(&world)[0].have_seats_changed);
    check_story(&world);
    declare(&mut world);
    assert_eq!(list_stages(&world), [(Declared, true)]);
}

#[test]
fn unproven_total_of_the_oldest_rules_is_never_certified() {
    for remote in [0, 10] {
        let mut world = count_under_rules_3(remote);
        assert_eq!(world.seal_by(&[1], Stage::Results), clean());
        assert!(describe(&world).iter().all(|status| status.standing == Standing::Settled), "{:?}", describe(&world));
        assert_eq!(list_stages(&world), [(Sealed, remote == 0), (Sealed, true)]);
        // These seals only cover the counts, which a disqualification leaves as they are.
        assert!(enact(&mut world, &[1], Scope::Constituency(2), ActEffect::Strike { position: 1 }).is_accepted());
        assert_eq!(list_stages(&world), [(Sealed, remote == 0), (ChangedSinceSeal, false)]);
    }
}

/// Returns a ledger of protocols whose stations have a ceiling of 1,000 voters each, with these hand counts.
fn publish_protocols(stations: usize, counts: &[[u64; 4]]) -> World {
    let mut world = ProtocolsPlan::with_stations(&[2], &vec![(1, 1_000); stations]).found();
    world.endorse_spare(stations as u32 + 1);
    (1..).zip(counts).for_each(|(station, counts)| assert!(world.publish(station, counts).is_accepted()));
    world
}

fn publish_own_scanner(world: &mut World, station: u32, counts: [u64; 4]) {
    let body = world.published_protocol(station, Basis::Machine, counts.iter().sum(), &counts);
    assert!(world.publish_protocol(station, &body).is_accepted());
}

/// Publishes a scanner's count, and has another organisation endorse it.
fn publish_scanner(world: &mut World, station: u32, counts: [u64; 4]) {
    publish_own_scanner(world, station, counts);
    endorse_last(world, 2);
}

fn endorse_last(world: &mut World, organisation: u32) {
    let subject = Maybe(Some(Digest(last_id(world).0)));
    let statement = Statement { topic: ENDORSEMENT_TOPIC, subject, text: String::new() };
    assert!(world.by_organisations(&[organisation], Scope::Election, &statement).is_accepted());
}

fn word(world: &World) -> String {
    StatusFormatter::new(world.state.definition(), Language::En)
        .describe(&describe(world)[0])
        .join(" ")
        .replace('\u{a0}', " ")
}

#[test]
fn result_is_only_confirmed_once_the_unchecked_stations_cannot_overturn_it() {
    let counts = [900, 100, 0, 0];
    let mut world = publish_protocols(4, &[counts; 4]);
    let mut tracker = ResultsTracker::default();
    // Two checked stations lead by 1,600 votes, and the others may hold 2,000 ballots. Three lead by 2,400.
    for (checked, verdict) in (0..).zip(["Not contradicted", "Not contradicted", "Not contradicted", "Confirmed"]) {
        if checked > 0 {
            publish_scanner(&mut world, checked, counts);
        }
        assert_eq!(tracker.update(&world.state).0, Results::new(&world.state));
        let expected = format!("{verdict}. Ballots checked by a second count: {}.00 %.", 25 * checked);
        assert!(word(&world).starts_with(&expected), "{}", word(&world));
        assert_eq!(describe(&world)[0].is_confirmed(), verdict == "Confirmed");
    }
}

#[test]
fn spare_that_only_the_commission_has_closed_may_hide_its_ceiling() {
    let mut world = ProtocolsPlan::with_stations(&[2], &[(1, 1_000)]).found();
    assert!(world.publish(1, &[900, 100, 0, 0]).is_accepted());
    publish_scanner(&mut world, 1, [900, 100, 0, 0]);
    assert!(!describe(&world)[0].is_confirmed());
    world.endorse_spare(2);
    assert!(describe(&world)[0].is_confirmed());
}

#[test]
fn second_count_vouches_only_for_the_ballots_on_which_it_agrees() {
    for (scanned, is_confirmed) in [([900, 100, 0, 0], true), ([600, 400, 0, 0], false)] {
        let mut world = publish_protocols(3, &[[900, 100, 0, 0]; 3]);
        publish_scanner(&mut world, 1, [900, 100, 0, 0]);
        publish_scanner(&mut world, 2, scanned);
        let status = &describe(&world)[0];
        assert_eq!((status.standing, status.is_confirmed()), (Standing::Settled, is_confirmed));
    }
}

#[test]
fn commissions_own_scanner_count_or_recount_confirms_nothing() {
    let counts = [900, 100, 0, 0];
    for is_recount in [false, true] {
        let mut world = publish_protocols(1, &[counts]);
        if is_recount {
            assert!(enact(&mut world, &[1], Scope::Station(1), ActEffect::Recount).is_accepted());
            assert!(world.publish(1, &counts).is_accepted());
        } else {
            publish_own_scanner(&mut world, 1, counts);
        }
        let subject = Maybe(Some(Digest(last_id(&world).0)));
        let statement = Statement { topic: ENDORSEMENT_TOPIC, subject, text: String::new() };
        for (organisation, unvouched) in [(1, 1_000), (3, 0)] {
            assert!(world.by_organisations(&[organisation], Scope::Election, &statement).is_accepted());
            let proves_outcome = unvouched == 0;
            let expected = Comparison { ballots: 1_000, second_count: 1_000, unvouched, copied: 0, proves_outcome };
            assert_eq!(describe(&world)[0].comparison, Some(expected));
            assert_eq!(word(&world).contains("only the commission's word"), !proves_outcome);
        }
    }
}

#[test]
fn annulling_the_unchecked_station_alone_confirms_nothing() {
    let mut world = publish_protocols(2, &[[900, 100, 0, 0]; 2]);
    publish_scanner(&mut world, 1, [900, 100, 0, 0]);
    assert!(enact(&mut world, &[1], Scope::Station(2), ActEffect::Annul).is_accepted());
    let status = &describe(&world)[0];
    assert_eq!((status.standing, status.is_confirmed()), (Standing::Settled, false));
    endorse_last(&mut world, 3);
    assert!(describe(&world)[0].is_confirmed());
}

#[test]
fn joint_seal_ends_appeals_and_a_confirmation_is_never_open() {
    let mut world = publish_protocols(1, &[[900, 100, 0, 0]]);
    assert!(world.seal_by(&[1], Stage::Voting).is_accepted());
    assert!(world.seal_by(&[1, 2], Stage::Results).is_accepted());
    let protocol = world.state.unit(unit(1)).unwrap().protocol(Basis::Hand).unwrap().id;
    let acts = [
        (&[1, 2][..], Scope::Unit(unit(1)), ActEffect::Confirm { protocol }),
        (&[1], Scope::Constituency(1), ActEffect::Elect { positions: vec![1] }),
    ];
    for (signers, scope, effect) in acts {
        let act = LegalAct { final_act: Code::FALSE, ..legal_act("1", Issuer::Central, effect) };
        assert!(world.by_organisations(signers, scope, &act).is_accepted());
    }
    assert_eq!(describe(&world)[0].open.appealable_acts, [world.state.size().get() - 1]);
    assert!(world.seal_by(&[1, 2], Stage::Archive).is_accepted());
    assert_eq!(list_stages(&world), [(Archived, true)]);
}

#[test]
fn copies_of_every_protocol_are_reported_but_confirm_nothing() {
    let mut world = publish_protocols(1, &[[900, 100, 0, 0]]);
    file_copy(&mut world, 1, &[900, 100, 0, 0]);
    let comparison = Comparison { ballots: 1_000, second_count: 0, unvouched: 0, copied: 1_000, proves_outcome: false };
    assert_eq!(describe(&world)[0].comparison, Some(comparison));
    assert!(word(&world).starts_with("Not contradicted.") && word(&world).contains("a copy: 100.00 %"));
}

#[test]
fn early_call_states_its_ceilings() {
    let mut world = publish_protocols(3, &[[900, 100, 0, 0]]);
    assert_eq!(describe(&world)[0].ceilings, None, "nobody is named yet");
    assert!(world.publish(2, &[900, 100, 0, 0]).is_accepted());
    let ceilings = describe(&world)[0].ceilings.unwrap();
    assert_eq!((ceilings.units, ceilings.unit_ballots), (1, 1_000));
    assert!(word(&world).contains("ballots in the missing protocols (1)."), "{}", word(&world));
    assert!(world.publish(3, &[900, 100, 0, 0]).is_accepted());
    assert_eq!(describe(&world)[0].ceilings, None);
}

#[test]
fn declaration_names_its_signers_and_what_is_open_in_its_own_constituency() {
    let mut world = count_election(6);
    assert_eq!(world.seal_by(&[1, 2], Stage::Results), clean());
    let complaint = world.state.size().get();
    let case = Case { category: 1, ..case_step(CaseState::Filed, None) };
    assert!(world.by_organisations(&[3], Scope::Unit(unit(1)), &case).is_accepted());
    let positions = describe(&world)[0].winners.clone();
    let act = LegalAct { final_act: Code::FALSE, ..legal_act("1", Issuer::Central, ActEffect::Elect { positions }) };
    assert!(world.by_organisations(&[1], Scope::Constituency(1), &act).is_accepted());
    check_story(&world);

    let [first, second] = &describe(&world)[..] else { panic!("two constituencies") };
    let seal = first.seal.as_ref().unwrap();
    let declaration = first.declaration.as_ref().unwrap();
    assert_eq!([seal.organisations.len(), declaration.organisations.len()], [2, 1]);
    assert_eq!(declaration.recorded_ms, Some(world.state.time_ms()));
    let open = OpenMatters { cases: vec![complaint], appealable_acts: vec![complaint + 1], ..OpenMatters::default() };
    assert_eq!((&first.open, first.is_certified()), (&open, false));
    assert_eq!((&second.open, second.is_certified()), (&OpenMatters::default(), true));
    let text = word(&world);
    assert!(text.contains(&format!("signed by {}, and recorded on 20", declaration.organisations[0])), "{text}");
    assert!(text.ends_with("Still open: complaints and incidents (1), acts that can be appealed (1)."), "{text}");
}
