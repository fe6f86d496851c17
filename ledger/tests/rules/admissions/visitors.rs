//! The definition decides who is served where, and whether visitors' ballots join the shown counts.

use crate::prelude::*;
use tamga_ledger::definition::Visitors;

#[test]
fn the_definition_says_who_is_served_at_another_station() {
    let cases = [
        (Visitors::Nobody, [false, false]),
        (Visitors::OtherConstituencies, [false, true]),
        (Visitors::Everybody, [true, true]),
    ];
    for (visitors, served) in cases {
        let mut plan = Plan4::new();
        plan.choices().visitors = visitors;
        let mut world = World::open_4(&plan, &[1]);
        // Station 2 is in the same constituency as station 1, and station 3 is not.
        for (home, is_served) in [2, 3].into_iter().zip(served) {
            let expected = if is_served { clean() } else { refused(Refusal::WrongStation) };
            assert_eq!(world.identify(1, home, voter(home, 0)), expected, "{visitors:?}, home {home}");
        }
        check_story(&world);
    }
}

#[test]
fn visitors_from_the_same_constituency_count_towards_its_capacity() {
    let mut plan = Plan4::new();
    plan.choices().visitors = Visitors::Everybody;
    let mut world = World::open_4(&plan, &[1]);
    world.admit(1, 1, 0..4);
    world.admit(1, 2, 0..8);
    world.close_4(1, [12, 0]);
    assert!(world.seal_voting_4().is_accepted());
    assert_eq!(world.state.admitted_voters(unit(1), 1), Some(12));
    assert_eq!(world.file_protocol(1, &protocol_4(1, &[12, 0, 0, 0, 0], &[(2, [0; 5])])), clean());
    check_story(&world);
}

#[test]
fn a_station_without_a_roll_shows_its_counts_only_if_the_definition_says_so() {
    let cases = [(VisitorCounts::Joined, clean()), (VisitorCounts::Hidden, refused(Refusal::ContentInvalid))];
    for (visitor_counts, expected) in cases {
        let mut plan = Plan4 { single_constituency: true, ..Plan4::new() };
        plan.choices().visitor_counts = visitor_counts;
        let mut world = World::open_4(&plan, &[4]);
        world.admit(4, 1, 0..12);
        world.close_4(4, [12, 0]);
        assert!(world.seal_voting_4().is_accepted());
        assert_eq!(world.file_protocol(4, &protocol_4(4, &[7, 5, 0, 0, 0], &[])), expected);
        check_story(&world);
    }
}
