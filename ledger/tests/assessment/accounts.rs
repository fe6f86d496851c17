//! Which accounts dispute a result, and what answers them.

use super::*;
use AccountStatus::{Agrees, Answered, Differs, InForce, NotCompared};
use kit::doubts::file_copy;
use kit::mobile_box::{self, BOX, box_members, opening_report};
use kit::planned::{member_kinds, members, transcribed};
use tamga_ledger::audit::Auditor;
use tamga_ledger::definition::{CarriedKeys, StationLimits};
use tamga_ledger::ids::ElectionId;
use tamga_ledger::kinds::{
    HolderClass, IdentificationVoid, KeyRegistration, Phase, Protocol, ProtocolBasis, Setup, UnitSetup, VoidedBallot,
};
use tamga_ledger::tally::{Effect, Remedy};
use tamga_ledger::testing::certain_results;
use tamga_ledger::trust::Trust;
use tamga_ledger::verdict::FlagCode;

#[test]
fn honest_count_is_settled_and_says_what_was_not_compared() {
    for rules in 4..=6 {
        let mut world = evening(&under(rules, presidential()), [30, 30, 0]);
        assert_eq!((standing(&world), station(&world, 1).status), (Standing::Incomplete, Agreement::Missing));
        assert_eq!(station(&world, 1).step, Some(Step::FileProtocol));
        (1..).zip([TRUE, SECOND, EMPTY, EMPTY]).for_each(|(station, counts)| file(&mut world, station, counts));
        file_copy(&mut world, 1, &TRUE);
        let all = assess(&world.state);
        assert_eq!((all.standing(), all.needing_attention().len()), (Standing::Settled, 0));
        assert!(all.units.iter().all(|unit| unit.status == Agreement::Agrees));
        let first = all.unit(unit(1)).unwrap();
        let accounts = first.accounts.iter().map(|one| (one.source, one.status, one.ballots.unwrap())).collect_vec();
        let others = [Source::Admissions, Source::Batches, Source::Copy].map(|source| (source, Agrees, 30));
        assert_eq!((accounts[0], &accounts[1..]), ((Source::Protocol, InForce, 30), &others[..]));
        assert_eq!(first.in_force().unwrap().signers, members(1).iter().map(kit::id).sorted().collect_vec());
        assert_eq!(first.accounts[3].organisations, ["org2"]);
        let omitted = |at: usize| all.units[at].not_compared.iter().map(|one| (one.source, one.obstacle)).collect_vec();
        assert_eq!(omitted(0), [(Source::Scanner, Obstacle::NotFiled)]);
        assert_eq!(omitted(2), [Source::Scanner, Source::Copy].map(|source| (source, Obstacle::CountsHidden)));
        let lead = all.contest(1).unwrap().margin.unwrap();
        assert_eq!((lead.leader, lead.rival, lead.votes, lead.above_majority), (3, 1, 8, Some(3)));
        assert_eq!(serde_json::from_value::<Assessment>(serde_json::json!(all)).unwrap(), all);
    }
}

#[test]
fn dispute_lists_the_harmful_units_largest_first_with_their_gains() {
    for (rules, step, remedy) in [(4, Step::Court, Remedy::Act), (6, Step::Confirm, Remedy::Confirmation)] {
        let mut world = counted(&under(rules, presidential()), [SECOND, SWAPPED, [6, 0, 6, 0, 0]]);
        file_copy(&mut world, 1, &[15, 0, 15, 0, 0]);
        file_copy(&mut world, 3, &[12, 0, 0, 0, 0]);
        assert_eq!((standing(&world), contest(&world).units_differing), (Standing::Settled, 2));
        file_copy(&mut world, 2, &TRUE);
        assert_eq!(disputed(&world), [(2, 20, Reason::AccountsDiffer, step), (1, 2, Reason::AccountsDiffer, step)]);
        let found = contest(&world);
        let dispute = found.dispute.unwrap();
        assert_eq!((dispute.challenged, dispute.gains, dispute.step), (vec![1], vec![11, 0, -11, 0, 0], step));
        let sum = &found.differences[0];
        assert_eq!((sum.source, sum.units, sum.ballots, sum.gains[0], sum.stated[0]), (Source::Copy, 3, 17, 5, 37));
        let doubt = &found.result.doubts[0];
        assert_eq!((doubt.effect, doubt.remedy, doubt.ballots, doubt.unit_count), (Effect::Excess, remedy, 11, 2));
        assert_eq!((found.result.winners(), &found.result), (Some(vec![1]), &certain_results(&world.state)[0]));
        assert_eq!(assess(&world.state).needing_attention().iter().map(|one| one.difference).collect_vec(), [10, 6, 1]);
    }
}

#[test]
fn confirmation_answers_earlier_claims_and_their_repetition_but_no_new_figures() {
    let mut world = election(5, SWAPPED);
    file_copy(&mut world, 1, &TRUE);
    assert_eq!(station(&world, 1).explanation(FlagCode::CopyDiffers), None);
    accepted(confirm(&mut world, &[1, 2], unit(1)));
    let act = last_id(&world);
    let leaf = last_leaf(&world);
    file_copy(&mut world, 1, &TRUE);
    file(&mut world, 1, SWAPPED);
    let first = station(&world, 1);
    assert_eq!(
        (standing(&world), first.status, first.confirmed_by),
        (Standing::Settled, Agreement::Explained, Some(leaf))
    );
    assert_eq!(first.explanation(FlagCode::CopyDiffers).unwrap().first_leaf, leaf);

    file_copy(&mut world, 1, &[9, 0, 21, 0, 0]);
    assert_eq!(
        (standing(&world), statuses(&world, Source::Copy)),
        (Standing::Disputed, vec![Answered, Answered, Differs])
    );
    file_copy(&mut world, 1, &TRUE);
    assert_eq!(station(&world, 1).differing().count(), 0);
    accepted(enact(&mut world, &[1], Scope::Election, ActEffect::Cancel { act }));
    assert_eq!(station(&world, 1).differing().count(), 1);
    accepted(enact(&mut world, &QUORUM, Scope::Station(1), ActEffect::Annul));
    assert_eq!((standing(&world), station(&world, 1).status), (Standing::Settled, Agreement::Explained));
    assert_eq!(contest(&world).differences, []);
    check_story(&world);
}

#[test]
fn only_its_own_author_can_correct_a_copy() {
    let mut world = election(6, TRUE);
    file_copy(&mut world, 1, &SWAPPED);
    accepted(world.file_copy(3, 1, &TRUE, None));
    assert_eq!((standing(&world), statuses(&world, Source::Copy)), (Standing::Disputed, vec![Differs, Agrees]));
    file_copy(&mut world, 1, &TRUE);
    assert_eq!((standing(&world), station(&world, 1).status), (Standing::Settled, Agreement::Explained));
}

#[test]
fn scanner_counts_that_open_after_a_confirmation_are_new_evidence() {
    let mut world = election(6, TRUE);
    accepted(confirm(&mut world, &[1, 2], unit(1)));
    accepted(world.by_members(1, &kit::counted::opening(1, [30, 0, 0, 0, 0], &[(1, 1)], Basis::Machine)));
    assert_eq!(disputed(&world), [(1, 40, Reason::AccountsDiffer, Step::Confirm)]);
    accepted(confirm(&mut world, &[1, 2], unit(1)));
    assert_eq!((standing(&world), statuses(&world, Source::Scanner)), (Standing::Settled, vec![Answered]));
}

#[test]
fn stations_own_recount_does_not_answer_its_first_protocol() {
    for rules in [5, 6] {
        let mut world = election(rules, TRUE);
        accepted(enact(&mut world, &[1], Scope::Station(1), ActEffect::Recount));
        assert_eq!((standing(&world), station(&world, 1).status), (Standing::Incomplete, Agreement::Missing));
        let recount = Protocol { basis: ProtocolBasis::Recount.code(), ..protocol_4(1, &SWAPPED, &[]) };
        accepted(world.file_protocol(1, &recount));
        assert_eq!((standing(&world), statuses(&world, Source::Protocol)), (Standing::Disputed, vec![Differs]));
        accepted(confirm(&mut world, &[1, 2], unit(1)));
        assert_eq!((standing(&world), statuses(&world, Source::Protocol)), (Standing::Settled, vec![Answered]));
    }
}

#[test]
fn version_5_disputes_a_printout_that_poses_as_a_recount_and_an_undone_confirmation() {
    let mut world = election(5, SWAPPED);
    accepted(enact(&mut world, &[1], Scope::Station(1), ActEffect::Recount));
    file(&mut world, 1, SWAPPED);
    assert_eq!((station(&world, 1).objections, disputed(&world)[0].3), (vec![Reason::RecountAwaited], Step::Recount));
    accepted(world.file_protocol_by(unit(1), &[1, 2].map(kit::record_key), &transcribed(protocol_4(1, &TRUE, &[]))));
    accepted(confirm(&mut world, &[1, 2], unit(1)));
    assert_eq!(standing(&world), Standing::Settled);
    accepted(
        world.file_protocol(1, &Protocol { basis: ProtocolBasis::Recount.code(), ..protocol_4(1, &SWAPPED, &[]) }),
    );
    assert_eq!((standing(&world), statuses(&world, Source::Transcription)), (Standing::Disputed, vec![Differs]));
}

#[test]
fn blank_pile_of_visitors_disputes_a_lead_that_it_could_close() {
    for (visitors, void, expected) in [(4, false, None), (5, false, Some(5)), (5, true, None), (6, true, Some(5))] {
        let mut plan = under(6, Plan4::new());
        plan.extra.without_scanner = vec![unit(2)];
        let mut world = World::open_4(&plan, &[1, 2, 3, 4]);
        world.admit(1, 1, 0..30);
        world.admit(4, 2, 0..visitors);
        if void {
            accepted(world.by_members(
                4,
                &IdentificationVoid { target: last_id(&world), ballot: VoidedBallot::NotPrinted.code() },
            ));
        }
        (1..).zip([30, 0, 0]).for_each(|(station, ballots)| world.close_4(station, [ballots, 0]));
        accepted(world.batch(4, 1, [EMPTY; 2], true));
        accepted(world.report(unit(4), Phase::Close, world.true_counters(4)));
        accepted(world.seal_voting_4());
        (1..).zip([[10, 15, 5, 0, 0], EMPTY, EMPTY, EMPTY]).for_each(|(at, counts)| file(&mut world, at, counts));
        let expected = expected.map(|votes| (4, votes, Reason::BallotsMissing, Step::Confirm));
        assert_eq!(disputed(&world), Vec::from_iter(expected));
        let admissions = station(&world, 4).accounts.remove(1);
        let ballots = u64::from(visitors) - u64::from(void);
        assert_eq!((admissions.remote_ballots, admissions.differing_piles), (Some(ballots), vec![1]));
        // The woman has the most votes, but the two men compete for the other seat.
        assert_eq!(contest(&world).margin.map(|lead| (lead.leader, lead.rival, lead.votes)), Some((1, 3, 5)));
    }
}

#[test]
fn protocol_that_overtakes_its_admissions_is_explained_by_them() {
    let mut world = World::open_4(&under(6, presidential()), &[1]);
    world.admit(1, 1, 0..22);
    world.time_ms = kit::EMBARGO_MS;
    file(&mut world, 1, TRUE);
    let protocol = last_leaf(&world);
    assert_eq!((station(&world, 1).needs_attention, statuses(&world, Source::Admissions)), (false, vec![NotCompared]));
    for number in 22..30 {
        assert_eq!(station(&world, 1).explanation(FlagCode::PapersAboveIdentified), None);
        accepted(world.identify(1, 1, kit::voter(1, number)));
    }
    let first = station(&world, 1);
    let late = first.explanation(FlagCode::PapersAboveIdentified).unwrap();
    assert_eq!((first.status, late.first_leaf, late.last_leaf), (Agreement::Explained, protocol + 1, protocol + 8));
    assert_eq!(first.explanation(FlagCode::PapersDiffer), None, "the batches are still missing");
    check_story(&world);
}

#[test]
fn box_that_was_declared_unused_is_disputed_unless_its_station_opened_it() {
    for (openers, expected) in [(box_members(), Standing::Disputed), (members(1), Standing::Settled)] {
        let mut world = World::open_4(&mobile_box::plan(5), &[1, 2]);
        (1..=2).for_each(|station| world.admit(station, station, 0..12));
        accepted(world.by_members_of(BOX, &UnitSetup { setup: Setup::Unused.code() }));
        assert_eq!(assess(&world.state).unit(BOX).unwrap().status, Agreement::Agrees);
        world.enrol_box();
        accepted(world.record(Scope::Unit(BOX), &openers.each_ref(), &opening_report()));
        world.serve_at_home(12..30);
        (1..=2).for_each(|station| world.close_4(station, [12, 0]));
        accepted(world.seal_voting_4());
        (1..=2).for_each(|station| file(&mut world, station, [3, 0, 9, 0, 0]));
        accepted(world.file_protocol_by(BOX, &box_members(), &protocol_4(1, &[18, 0, 0, 0, 0], &[])));
        assert_eq!(standing(&world), expected);
    }
}

#[test]
fn members_of_a_box_need_the_carried_seats_of_their_room_since_version_5() {
    for (rules, objections) in [(4, vec![]), (5, vec![Reason::UnusualSigners])] {
        let mut plan = mobile_box::plan(rules);
        let carried = plan.extra.carried_keys.insert(CarriedKeys::new(ElectionId([1; 32]), 1, Digest([1; 32])));
        carried.revoked = vec![kit::id(&kit::key(999))];
        let mut world = World::open_4(&plan, &[1]);
        world.enrol_box();
        accepted(world.record(Scope::Unit(BOX), &box_members().each_ref(), &opening_report()));
        world.serve_at_home(0..18);
        world.time_ms = kit::EMBARGO_MS;
        accepted(world.file_protocol_by(BOX, &box_members(), &protocol_4(1, &[18, 0, 0, 0, 0], &[])));
        let found = assess_unit(&world.state, &world.state.legal(), BOX);
        assert_eq!((found.objections, found.not_compared[0].obstacle), (objections, Obstacle::NoScanner));
    }
}

#[test]
fn three_of_five_members_answer_their_declaration_that_a_box_is_unused() {
    for (openers, is_objected) in [(2, true), (3, false)] {
        let mut plan = mobile_box::plan(5);
        plan.extra.station_limits = vec![StationLimits::new(0, 5, 1, 0)];
        let mut world = World::open_4(&plan, &[1]);
        let keys = [1, 2, 3].map(|seat| kit::member_key(1, seat));
        let grants = vec![world.grant(&keys[2], HolderClass::Member, Scope::Station(1), &member_kinds())];
        accepted(world.by_organisations(&[1, 2], Scope::Election, &KeyRegistration { grants }));
        accepted(world.record(Scope::Unit(BOX), &keys.each_ref(), &UnitSetup { setup: Setup::Unused.code() }));
        world.enrol_box();
        accepted(world.record(Scope::Unit(BOX), &keys.each_ref()[..openers], &opening_report()));
        let accounts = assess_unit(&world.state, &world.state.legal(), BOX).accounts;
        assert_eq!(accounts.iter().any(|account| account.source == Source::UnusedBox), is_objected);
    }
}

#[test]
fn signers_with_surplus_keys_are_named() {
    let mut world = election(4, TRUE);
    kit::doubts::correct_with_surplus_keys(&mut world);
    assert_eq!((station(&world, 1).keys.len(), station(&world, 1).objections), (2, vec![Reason::UnusualSigners]));
    assert_eq!((station(&world, 2).keys.len(), station(&world, 2).status), (0, Agreement::Agrees));
}

#[test]
fn slight_difference_needs_attention_only_in_a_dispute_and_a_surplus_always_does() {
    for (lead, voters, expected) in [(50, 204, false), (50, 205, true), (50, 199, true), (2, 204, true)] {
        let mut world = ProtocolsPlan::with_stations(&[3], &[(1, 300)]).found();
        let body = world.published_protocol(1, Basis::Hand, voters, &[100 + lead, 100 - lead, 0, 0, 0]);
        accepted(world.publish_protocol(1, &body));
        let only = assess(&world.state).units.remove(0);
        assert_eq!((only.status, only.needs_attention), (Agreement::Differs, expected), "{lead} {voters}");
    }
}

#[test]
fn scanners_remote_total_can_dispute_the_stated_one() {
    let mut plan = ProtocolsPlan::with_stations(&[3], &[(1, 100)]);
    plan.untidy.withdrawn = Some((1, 2));
    plan.settings().remote_ballots_max = vec![100];
    let mut world = plan.found();
    accepted(world.publish(1, &SECOND));
    accepted(world.publish_remote_total(1, Basis::Hand, &SWAPPED));
    accepted(world.publish_remote_total(1, Basis::Machine, &TRUE));
    assert_eq!(disputed(&world), [(0, 20, Reason::AccountsDiffer, Step::ConfirmRemoteTotal)]);
}

#[test]
fn version_3_is_assessed_too() {
    let world = kit::doubts::version_3_without_voters();
    assert_eq!(disputed(&world), [1, 2].map(|station| (station, 15, Reason::SurplusBallots, Step::Court)));
}

#[test]
fn public_entries_restore_every_claim() {
    let changes: [fn(&mut World); 2] = [|world| file(world, 1, SWAPPED), |world| file_copy(world, 1, &SWAPPED)];
    for change in changes {
        let mut world = election(5, TRUE);
        change(&mut world);

        let entries = world.leaves.iter().map(|leaf| leaf.entry.clone()).collect_vec();
        let mut auditor = Auditor::new(Trust::from_entry(&entries[0], &world.state.election_id()).unwrap());
        auditor.add(&entries, &[]);
        let replayed = assess(&auditor.finish().1);
        assert_eq!((replayed.standing(), replayed), (Standing::Disputed, assess(&world.state)));
    }
}
