//! The results are not sealed while more stations are missing than recount orders could reopen.

use tamga_ledger::kinds::{ACTS_MAX, ActEffect, Issuer, Stage};
use tamga_ledger::record::Scope;
use tamga_test_election::World;
use tamga_test_election::planned::legal_act;
use tamga_test_election::protocols::ProtocolsPlan;
use tamga_workflows::record::ruin::{Ruin, find_ruin_by_seal};

#[test]
fn results_are_sealed_only_if_the_ledger_has_room_to_reopen_every_missing_station() {
    let review = |world: &World| find_ruin_by_seal(&world.state, Stage::Results, world.time_ms);
    let mut world = ProtocolsPlan::plain(&[3], &vec![(1, 100); ACTS_MAX + 1]).found();
    assert!(world.seal_voting_4().is_accepted());
    assert_eq!(review(&world), Some(Ruin::NoCounts));
    assert!(world.publish(1, &[50, 30, 0, 0, 0]).is_accepted());
    assert_eq!(review(&world), None);

    let act = legal_act("1", Issuer::Central, ActEffect::Annul);
    assert!(world.by_organisations(&[1], Scope::Station(1), &act).is_accepted());
    assert_eq!(review(&world), Some(Ruin::NoCounts), "that act took the place of an order");
}
