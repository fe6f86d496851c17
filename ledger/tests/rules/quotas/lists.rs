//! The commission alone cannot use up the room that courts and observers need.

use crate::prelude::*;
use crate::prelude::{EMPTY, presidential};
use crate::rules::outcomes::certain::counted;
use crate::rules::{enact, turned_away};
use tamga_ledger::irregularities::SMALL_LISTS;
use tamga_platform::planted;

fn counted_under(rules: u32) -> World {
    counted(&under(rules, presidential()), [[28, 0, 2, 0, 0], [10, 0, 20, 0, 0], EMPTY])
}

/// Submits a record until a node turns it away or the rules reject it for lack of room.
fn fill<B: Body>(world: &mut World, scope: Scope, signer: &SigningKey, body: &B) {
    while turned_away(world, scope, std::slice::from_ref(signer), body).is_none() {
        let verdict = world.record(scope, &[signer], body);
        if !verdict.is_accepted() {
            return assert_eq!(verdict, refused(Refusal::TooManyActs));
        }
    }
}

/// Has nine observers, whom the commission registers alone, submit a record as often as they can.
fn fill_with_observers<B: Body>(world: &mut World, scope: Scope, body: &B) {
    for observer in (900..909).map(key) {
        let grants = vec![world.grant(&observer, HolderClass::Observer, Scope::Election, &[B::KIND])];
        assert_eq!(world.by_organisations(&[1], Scope::Election, &KeyRegistration { grants }), clean());
        fill(world, scope, &observer, body);
    }
}

#[test]
fn quorum_can_record_a_courts_decision_however_many_acts_the_commission_has_filed() {
    planted::choose_for_thread(vec![SMALL_LISTS]);
    for rules in [4, 5] {
        let mut world = counted_under(rules);
        let annulment = legal_act("1", Issuer::Central, ActEffect::Annul);
        assert_eq!(world.by_organisations(&[1], Scope::Station(1), &annulment), clean());
        let act = last_id(&world);
        // These acts never take effect.
        let filler = LegalAct { effective_ms: world.time_ms * 2, ..annulment };
        fill(&mut world, Scope::Station(4), &record_key(1), &filler);
        assert_eq!(world.state.acts().len(), 192, "three quarters of the small list");
        assert_eq!(enact(&mut world, &QUORUM, Scope::Election, ActEffect::Cancel { act }), clean());
    }
    planted::choose_for_thread(Vec::new());
}

#[test]
fn observer_keys_of_the_commission_cannot_shut_out_an_organisations_copy() {
    for rules in [4, 5] {
        let mut world = counted_under(rules);
        let scope = Scope::Unit(unit(1));
        let protocol = world.state.unit(unit(1)).unwrap().protocol(Basis::Hand).unwrap().id;
        let assent = Countersign { target: Maybe(Some(protocol)), ..countersign(CountersignFinding::Assent) };
        fill_with_observers(&mut world, scope, &assent);
        assert_eq!(world.state.unit(unit(1)).unwrap().countersigned.len(), 192);
        let copy = Countersign { finding: CountersignFinding::Copy.code(), counts: vec![8, 0, 22, 0, 0], ..assent };
        assert_eq!(turned_away(&mut world, scope, &[record_key(3)], &copy), None);
        assert!(world.by_organisations(&[3], scope, &copy).is_accepted());
    }
}

#[test]
fn observer_keys_of_the_commission_cannot_shut_out_an_organisations_complaint() {
    planted::choose_for_thread(vec![SMALL_LISTS]);
    let mut world = counted_under(5);
    let case = case_step(CaseState::Filed, None);
    fill_with_observers(&mut world, Scope::Station(1), &case);
    assert_eq!(world.by_organisations(&[1], Scope::Station(1), &case), refused(Refusal::TooManyActs));
    assert_eq!(world.by_organisations(&[3], Scope::Station(1), &case), clean());
    planted::choose_for_thread(Vec::new());
}
