//! An organisation takes down its own photographs, and nothing else.

use crate::prelude::*;
use crate::verdicts::clean;
use tamga_test_election::doubts::counted_without_home_voting;

const COUNTS: [u64; 5] = [8, 0, 4, 0, 0];
const FILE: Digest = Digest([7; 32]);

fn file_scan(world: &mut World, root: Digest) {
    let body = Protocol { scan: Maybe(Some(root)), ..protocol_4(1, &COUNTS, &[]) };
    assert!(world.file_protocol(1, &body).is_accepted());
}

/// Returns, for each of the station's documents, whether `FILE` may be served as its page.
fn served(world: &World) -> Vec<bool> {
    let page = Page::single(FILE, MediaType::Jpeg, 1_000);
    let papers = world.state.documents().iter().filter(|named| named.scope == Scope::Unit(unit(1)));
    papers.map(|named| world.state.check_page(named, &page).is_ok()).collect()
}

fn take_down_by_delegated_key(world: &mut World, organisation: u32) {
    let daily = key(900 + organisation);
    let delegation = world.daily_delegation(organisation, &daily);
    assert_eq!(world.by_organisations(&[organisation], Scope::Election, &delegation), clean());
    assert_eq!(world.record(Scope::Election, &[&daily], &Takedown::new(FILE, "a name")), clean());
}

#[test]
fn only_the_first_filer_takes_a_photograph_down_and_official_pages_stay() {
    let mut world = counted_without_home_voting(6, &COUNTS);
    for organisation in [2, 3] {
        assert!(world.file_copy(organisation, 1, &COUNTS, Some(FILE)).is_accepted());
    }
    file_scan(&mut world, FILE);
    file_scan(&mut world, Digest([8; 32]));
    take_down_by_delegated_key(&mut world, 3);
    assert_eq!(served(&world), [true; 4]);
    take_down_by_delegated_key(&mut world, 2);
    assert_eq!(served(&world), [false, false, true, true]);
    check_story(&world);
}

#[test]
fn official_scan_needs_a_quorum_of_record_keys() {
    let mut world = counted_without_home_voting(6, &COUNTS);
    file_scan(&mut world, FILE);
    assert!(world.file_copy(2, 1, &COUNTS, Some(FILE)).is_accepted());
    QUORUM.into_iter().for_each(|organisation| take_down_by_delegated_key(&mut world, organisation));
    for organisation in QUORUM {
        assert_eq!(served(&world), [true; 2]);
        assert_eq!(world.by_organisations(&[organisation], Scope::Election, &Takedown::new(FILE, "a name")), clean());
    }
    assert_eq!(served(&world), [false; 2]);
}

#[test]
fn version_5_needs_a_quorum_for_a_photograph_too() {
    let mut world = counted_without_home_voting(5, &COUNTS);
    assert!(world.file_copy(2, 1, &COUNTS, Some(FILE)).is_accepted());
    assert_eq!(world.by_organisations(&[2], Scope::Election, &takedown_statement(FILE, "a name")), clean());
    assert_eq!(served(&world), [true]);
}
