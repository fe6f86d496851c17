//! Courts and confirmations have the last word on a unit's protocol.

use crate::prelude::*;
use crate::rules::{confirm, objection};
use crate::verdicts::clean;
use tamga_ledger::state::ProtocolInForce;
use tamga_test_election::doubts::counted;

const FIRST: [u64; 5] = [8, 0, 4, 0, 0];
const SECOND: [u64; 5] = [4, 0, 8, 0, 0];
const THIRD: [u64; 5] = [4, 8, 0, 0, 0];

fn recount(counts: [u64; 5]) -> Protocol {
    Protocol { basis: ProtocolBasis::Recount.code(), explanation: 3, ..protocol_4(1, &counts, &[]) }
}

fn in_force(world: &World) -> &ProtocolInForce {
    world.state.unit(unit(1)).unwrap().protocol(Basis::Hand).unwrap()
}

fn is_awaited(world: &World) -> bool {
    world.state.awaits_recount(unit(1), &world.state.legal_at(world.time_ms))
}

fn rule(world: &mut World, effect: ActEffect) -> RecordId {
    let scope = if effect == ActEffect::Recount { Scope::Station(1) } else { Scope::Election };
    assert_eq!(enact(world, &QUORUM, scope, effect), clean());
    last_id(world)
}

fn draft_correction(world: &mut World, body: &Protocol) -> Record {
    let supersedes = Maybe(Some(in_force(world).id));
    let record = Record { supersedes, ..world.draft(Scope::Unit(unit(1)), &members(1).each_ref(), body) };
    world.state.name_recount_order(record, world.time_ms)
}

#[test]
fn printout_from_election_night_does_not_answer_an_order() {
    for (rules, body) in
        [4, 5, 6].map(|rules| (rules, protocol_4(1, &THIRD, &[]))).into_iter().chain([(6, recount(THIRD))])
    {
        let mut world = counted(rules, &FIRST);
        let printout = draft_correction(&mut world, &body);
        assert_eq!(objection(&world, &members(1), &printout), None);
        rule(&mut world, ActEffect::Recount);
        assert_eq!(objection(&world, &members(1), &printout), Some(RefusalKind::OrderNotNamed));
        let answer = draft_correction(&mut world, &recount(SECOND));
        assert_eq!(objection(&world, &members(1), &answer), None);
    }
}

#[test]
fn protocol_from_before_an_order_takes_effect_does_not_answer_it() {
    let mut world = counted(6, &FIRST);
    let effective_ms = world.time_ms + 1_000;
    let order = LegalAct { effective_ms, ..legal_act("1", Issuer::Court, ActEffect::Recount) };
    assert_eq!(world.by_organisations(&[1], Scope::Station(1), &order), clean());
    assert!(world.file_protocol(1, &recount(THIRD)).is_accepted());
    world.time_ms = effective_ms;
    assert!(is_awaited(&world));
}

#[test]
fn members_replace_a_confirmed_recount_only_after_a_new_order() {
    for rules in [5, 6] {
        let mut world = counted(rules, &FIRST);
        rule(&mut world, ActEffect::Recount);
        assert!(world.file_protocol_by(unit(1), &[1, 2].map(record_key), &transcribed(recount(SECOND))).is_accepted());
        assert_eq!(confirm(&mut world, &[1, 2], unit(1)), clean());
        let undoing = draft_correction(&mut world, &recount(FIRST));
        assert_eq!(objection(&world, &members(1), &undoing), Some(RefusalKind::ProtocolConfirmed));
        rule(&mut world, ActEffect::Recount);
        let answer = draft_correction(&mut world, &recount(FIRST));
        assert_eq!(objection(&world, &members(1), &answer), None);
    }
}

#[test]
fn figures_follow_the_latest_order_that_stands_even_after_the_results_seal() {
    let mut world = counted(6, &FIRST);
    let [first, second] = [SECOND, THIRD].map(|counts| {
        let order = rule(&mut world, ActEffect::Recount);
        assert_eq!(world.file_protocol(1, &recount(counts)), clean());
        order
    });
    assert!(world.seal_by(&[1, 2], Stage::Results).is_accepted());
    let mut expect = |effect, counts: [u64; 5]| {
        let act = rule(&mut world, effect);
        assert_eq!(certain_results(&world.state)[0].counts, counts);
        assert!(!is_awaited(&world));
        act
    };
    let suspension = expect(ActEffect::Suspend { act: first }, THIRD);
    expect(ActEffect::Cancel { act: second }, FIRST);
    expect(ActEffect::Cancel { act: suspension }, SECOND);
    check_story(&world);
}

#[test]
fn restored_protocol_is_blocked_for_its_own_reason() {
    let broken = Protocol { counts: vec![80, 0, 4, 0, 0], ..recount(FIRST) };
    for (body, reason) in [(broken, BlockReason::HardRelation), (recount(FIRST), BlockReason::ImposedKeys)] {
        let mut world = counted(6, &FIRST);
        let imposed = replacement(&world, &member_key(1, 2), &key(903));
        assert!(world.by_organisations(&[1, 2], Scope::Station(1), &imposed).is_accepted());
        let signers = [member_key(1, 1), key(903)];
        assert!(world.file_protocol_by(unit(1), &signers, &body).is_accepted());
        let act = rule(&mut world, ActEffect::Recount);
        assert_eq!(world.file_protocol_by(unit(1), &signers, &recount(SECOND)), clean());
        assert_eq!(confirm(&mut world, &[1, 2], unit(1)), clean());
        assert_eq!(world.state.block_reason(unit(1)), None);
        rule(&mut world, ActEffect::Cancel { act });
        assert_eq!(world.state.block_reason(unit(1)), Some(reason));
    }
}

#[test]
fn ledger_of_protocols_restores_earlier_figures_if_it_has_any() {
    for earlier in [Some(FIRST), None] {
        let mut world = ProtocolsPlan::new().found();
        assert!(earlier.is_none_or(|counts| world.publish(1, &counts).is_accepted()));
        let act = rule(&mut world, ActEffect::Recount);
        assert_eq!(world.publish(1, &SECOND), clean());
        rule(&mut world, ActEffect::Cancel { act });
        assert_eq!(in_force(&world).counts, earlier.unwrap_or(SECOND));
    }
}
