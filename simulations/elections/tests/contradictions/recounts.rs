//! Courts have the last word.

use super::{SWAPPED, TRUE, assert_accepted, assert_disputed, assert_true_winner, build_protocol, elect_president};
use tamga_ledger::ids::{Maybe, RecordId};
use tamga_ledger::kinds::{ActEffect, Issuer, Protocol, ProtocolBasis, Stage};
use tamga_ledger::record::{Record, Scope};
use tamga_ledger::submission::Submission;
use tamga_ledger::verdict::Verdict;
use tamga_test_election::doubts::confirm;
use tamga_test_election::planned::{legal_act, members, transcribed};
use tamga_test_election::{World, record_key, unit};

fn enact(world: &mut World, scope: Scope, effect: ActEffect) -> RecordId {
    let act = legal_act(&world.leaves.len().to_string(), Issuer::Supreme, effect);
    assert_accepted(world.by_organisations(&[2, 3, 4], scope, &act));
    world.leaves.last().unwrap().id
}

fn transcribe_true_counts(world: &mut World) -> Verdict {
    world.file_protocol_by(unit(1), &[1, 2].map(record_key), &transcribed(build_protocol(TRUE)))
}

fn file_false_recount(world: &mut World) -> Verdict {
    world.file_protocol(1, &Protocol { basis: ProtocolBasis::Recount.code(), ..build_protocol(SWAPPED) })
}

#[track_caller]
fn assert_court_prevails(world: &World) {
    if world.state.rules() >= 6 { assert_true_winner(world) } else { assert_disputed(world, unit(1)) }
}

#[test]
fn station_does_not_undo_a_confirmed_recount() {
    for rules in [5, 6] {
        let mut world = elect_president(rules, SWAPPED);
        enact(&mut world, Scope::Station(1), ActEffect::Recount);
        assert_accepted(transcribe_true_counts(&mut world));
        confirm(&mut world, 1);
        assert_true_winner(&world);
        file_false_recount(&mut world);
        assert_court_prevails(&world);
    }
}

#[test]
fn printout_from_election_night_does_not_settle_a_recount() {
    for rules in [5, 6] {
        let mut world = elect_president(rules, SWAPPED);
        let signers = members(1);
        let supersedes = Maybe(Some(world.leaves.last().unwrap().id));
        let draft = world.draft(Scope::Unit(unit(1)), &signers.each_ref(), &build_protocol([19, 0, 10, 0, 1]));
        let printout = Submission::public(Record { supersedes, ..draft }.sign(&signers.each_ref()).unwrap());
        assert_accepted(world.seal_by(&[1, 2], Stage::Results));
        enact(&mut world, Scope::Station(1), ActEffect::Recount);
        world.submit(&printout);
        transcribe_true_counts(&mut world);
        assert_court_prevails(&world);
    }
}

#[test]
fn recount_settles_nothing_once_its_order_is_cancelled() {
    for rules in [5, 6] {
        let mut world = elect_president(rules, TRUE);
        let act = enact(&mut world, Scope::Station(1), ActEffect::Recount);
        assert_accepted(file_false_recount(&mut world));
        assert_accepted(world.seal_by(&[1, 2], Stage::Results));
        enact(&mut world, Scope::Election, ActEffect::Cancel { act });
        assert_court_prevails(&world);
    }
}
