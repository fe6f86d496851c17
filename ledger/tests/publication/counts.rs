//! Totals, turnout and the bound on a ledger of protocols.

use super::*;
use tamga_ledger::definition::Base;
use tamga_ledger::irregularities::{BallotBalance, UnitNote, ballot_balances, unit_notes};
use tamga_ledger::tally::{Coverage, UnitWithheld, differences, unit_results};
use tamga_ledger::testing::tally;

#[test]
fn turnout_and_electorate_come_from_the_protocols() {
    let mut world = ProtocolsPlan::with_stations(&[3, 3], &[(1, 100), (1, 100), (2, 300)]).found();
    let mut body = world.published_protocol(1, Basis::Hand, 95, &COUNTS);
    body.lines[0].value = 104;
    assert_eq!(world.publish_protocol(1, &body), clean());
    let turnout = [1, 2].map(|number| result(&world, number).turnout).map(|one| (one.voters, one.roll));
    assert_eq!(turnout, [(95, 204), (0, 300)]);
    assert_eq!(ballot_balances(&world.state).shortfalls, [BallotBalance { unit: unit(1), ballots: 92, voters: 95 }]);
    assert_eq!(unit_notes(&world.state), []);
    check_story(&world);
}

#[test]
fn implausible_protocol_stays_in_the_totals_with_a_doubt_until_it_is_confirmed() {
    let mut world = ProtocolsPlan::with_stations(&[3], &[(1, 100); 2]).found();
    assert_eq!(world.publish(1, &COUNTS), clean());
    let body = world.published_protocol(2, Basis::Hand, 150, &[50, 300, 10, 0, 0]);
    let flags = vec![FlagCode::SurplusBallots.with(150), FlagCode::AboveCeiling.with(100)];
    assert_eq!(world.publish_protocol(2, &body), Verdict::Accepted(flags));
    let doubted = result(&world, 1);
    assert_eq!((doubted.elected[0].votes, doubted.bound.total()), (330, 0));
    assert_eq!(reasons(&doubted.doubts), [Reason::SurplusBallots, Reason::AboveCeiling]);
    assert_eq!(unit_notes(&world.state)[0], (unit(2), UnitNote::SurplusBallots { ballots: 360, voters: 150 }));

    assert_eq!(confirm(&mut world, &[1], unit(2)), refused(Refusal::SecondSignatureMissing));
    assert_eq!(confirm(&mut world, &[1, 2], unit(2)), clean());
    assert_eq!(result(&world, 1).doubts, []);
    check_story(&world);
}

#[test]
fn protocol_that_breaks_a_hard_relation_may_hold_its_ceiling_or_what_it_states() {
    let mut world = publish_all(&ProtocolsPlan::new());
    for (votes, missing) in [(20, 100), (700, 700)] {
        let mut body = world.published_protocol(4, Basis::Hand, votes, &[0, votes, 0, 0, 0]);
        body.lines[3].value += 1;
        assert!(world.publish_protocol(4, &body).is_accepted());
        assert_eq!(standing(&world), (Outcome::Undecided, missing, 0));
        assert_eq!(result(&world, 1).counts, COUNTS.map(|count| 3 * count));
    }
    assert_eq!(unit_results(&world.state, &world.state.legal())[3].withheld, Some(UnitWithheld::RelationBroken));
}

#[test]
fn missing_station_may_add_its_ceiling_to_a_line_that_is_the_base_of_the_majority() {
    let mut plan = ProtocolsPlan::with_stations(&[3], &[(1, 100), (1, 30)]);
    plan.majority = true;
    plan.choices().majority_base = Base::Line("2".to_owned());
    let mut world = plan.found();
    assert_eq!(world.publish(1, &[60, 20, 10, 0, 0]), clean());
    assert_eq!(standing(&world), (Outcome::Undecided, 30, 0));
    assert_eq!(world.publish(2, &[0, 29, 0, 0, 0]), clean());
    assert_eq!(standing(&world), (Outcome::Elected, 0, 0));
}

#[test]
fn machine_counts_are_added_up_separately_and_decide_nothing() {
    let mut world = plan_with_remote_votes().found();
    assert_eq!(tally(&world.state).machine_protocols, Coverage { n: 0, of: 0 });
    assert_eq!(world.publish(1, &[51, 30, 10, 0, 2]), clean());
    for station in 1..=3 {
        let body = world.published_protocol(station, Basis::Machine, 92, &COUNTS);
        assert!(!world.state.has_figures(unit(station), &body));
        assert_eq!(world.publish_protocol(station, &body), clean());
        assert!(world.state.has_figures(unit(station), &body));
    }
    assert_eq!(world.publish_remote_total(1, Basis::Machine, &COUNTS), clean());
    let tally = tally(&world.state);
    assert_eq!(tally.machine_protocols, Coverage { n: 3, of: 4 });
    assert_eq!(tally.constituencies[0].machine.counts, COUNTS.map(|count| 4 * count));
    assert_eq!(differences(&world.state).0.len(), 1);
    assert_eq!(standing(&world), (Outcome::Undecided, 400, 0));
    check_story(&world);
}

#[test]
fn remote_total_is_bounded_while_missing_and_unproven_once_stated() {
    let mut world = publish_all(&plan_with_remote_votes());
    assert_eq!(standing(&world), (Outcome::Undecided, 100, 0));
    assert_eq!(reasons(&result(&world, 1).bound.causes), [Reason::RemoteTotalMissing]);
    let leaf = world.state.size().get();
    assert_eq!(world.publish_remote_total(1, Basis::Hand, &[10, 20, 0, 0, 0]), clean());
    let stated = result(&world, 1);
    assert_eq!((stated.elected[0].votes, stated.remote_unproven, stated.turnout.voters), (210, true, 398));

    let flags =
        [FlagCode::Correction.with(leaf), FlagCode::CorrectionUnexplained.with(0), FlagCode::AboveCeiling.with(100)];
    assert_eq!(world.publish_remote_total(1, Basis::Hand, &[50, 200, 0, 0, 0]).flags(), flags);
    let inflated = result(&world, 1);
    assert_eq!(
        (inflated.elected[0].votes, reasons(&inflated.doubts)),
        (320, vec![Reason::AccountsDiffer, Reason::AboveCeiling])
    );
    check_story(&world);
}

#[test]
fn counts_stay_in_the_totals_until_the_recount_replaces_them_or_an_act_annuls_them() {
    let mut world = publish_all(&ProtocolsPlan::new());
    let original = world.published_protocol(4, Basis::Hand, 92, &COUNTS);
    let scan = ProtocolScan::new(last_id(&world), Digest([1; 32]));
    assert_eq!(enact(&mut world, &[2, 3, 4], Scope::Station(4), ActEffect::Recount), clean());
    assert_eq!(world.by_organisations(&[1], Scope::Unit(unit(4)), &scan), clean());
    assert_eq!(standing(&world), (Outcome::Undecided, 100, 92));
    assert_eq!(result(&world, 1).counts[0], 200);

    assert_eq!(world.publish(4, &[0, 92, 0, 0, 0]), clean());
    assert_eq!(world.publish_protocol(4, &original), refused(Refusal::SupersedesInvalid));
    assert_eq!(result(&world, 1).elected[0].position, 2);
    assert_eq!(enact(&mut world, &[1], Scope::Station(4), ActEffect::Annul), clean());
    assert_eq!(result(&world, 1).elected[0].position, 1);
    check_story(&world);
}
