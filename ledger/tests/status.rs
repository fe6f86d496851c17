//! A result is only called sealed, declared or final if that very result was.

use crate::prelude::*;
use crate::rules_v4::certain::counted;
use crate::rules_v4::clean;
use ContestStage::{Archived, ChangedSinceSeal, Counting, Declared, Sealed};
use tamga_labels::status::{ContestStage, ContestStatus, describe_contests};
use tamga_ledger::assessment::assess_contests;

/// Stations 1 and 2 are in the first constituency, and station 3 is in the second.
fn count_election(rules: u32) -> World {
    counted(&under(rules, Plan4::new()), [[20, 6, 4, 0, 0], [2, 8, 20, 0, 0], [15, 10, 5, 0, 0]])
}

fn describe(world: &World) -> Vec<ContestStatus> {
    let legal = world.state.legal();
    describe_contests(&world.state, &legal, &assess_contests(&world.state, &legal))
}

fn list_stages(world: &World) -> Vec<(ContestStage, bool)> {
    describe(world).iter().map(|status| (status.stage, status.is_final())).collect()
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
fn seal_with_a_false_digest_makes_nothing_final() {
    let mut world = count_election(6);
    let seal = Seal { tally: Maybe(Some(Digest([1; 32]))), ..world.seal_of(Stage::Results) };
    assert_eq!(world.by_organisations(&[1, 2], Scope::Election, &seal), clean());
    assert_eq!(list_stages(&world), [(ChangedSinceSeal, false); 2]);
    assert_eq!(world.seal_by(&[1, 2], Stage::Archive), clean());
    assert_eq!(list_stages(&world), [(Archived, false); 2]);
}
