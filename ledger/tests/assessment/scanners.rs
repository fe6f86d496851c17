//! The members' notice that a withheld scanner's counts contradict the hand count.

use super::*;
use kit::counted::opening;
use kit::doubts::{presidential_plan, vote};
use tamga_ledger::kinds::ProtocolNotice;

/// Counts an election in which station 1 has 30 voters, and its scanner reads `scanned` ballots for candidate 1.
fn count_with_scanner(scanned: u64, hand: [u64; 5]) -> World {
    let mut world = World::open_4(&presidential_plan(6), &[1, 2]);
    vote(&mut world, [30, 30], [scanned, 30]);
    accepted(world.file_protocol(1, &protocol_4(1, &hand, &[])));
    accepted(world.file_protocol(2, &protocol_4(2, &SECOND, &[])));
    world
}

#[test]
fn notice_disputes_swapped_columns_until_the_protocol_is_confirmed() {
    let scanned = [29, 0, 0, 0, 0];
    assert!(!count_with_scanner(29, [29, 0, 1, 0, 0]).state.must_report_scanner_difference(unit(1), &scanned));
    let mut world = count_with_scanner(29, [0, 0, 30, 0, 0]);
    assert_eq!(standing(&world), Standing::Settled);
    assert!(world.state.must_report_scanner_difference(unit(1), &scanned));

    accepted(world.by_members(1, &ProtocolNotice::SCANNER_DIFFERS));
    assert!(!world.state.must_report_scanner_difference(unit(1), &scanned));
    assert_eq!(
        (standing(&world), statuses(&world, Source::Scanner)),
        (Standing::Disputed, vec![AccountStatus::Differs])
    );
    kit::doubts::confirm(&mut world, 1);
    assert_eq!(
        (standing(&world), statuses(&world, Source::Scanner)),
        (Standing::Settled, vec![AccountStatus::Answered])
    );
    assert!(!world.by_members(1, &ProtocolNotice::SCANNER_DIFFERS).is_accepted());
    check_story(&world);
}

#[test]
fn opening_replaces_the_notice() {
    let counts = [30, 0, 0, 0, 0];
    let mut world = count_with_scanner(30, counts);
    accepted(world.by_members(1, &ProtocolNotice::SCANNER_DIFFERS));
    assert_eq!(standing(&world), Standing::Disputed);
    accepted(world.by_members(1, &opening(1, counts, &[(1, 1)], Basis::Machine)));
    assert_eq!((standing(&world), statuses(&world, Source::Scanner)), (Standing::Settled, vec![AccountStatus::Agrees]));
}
