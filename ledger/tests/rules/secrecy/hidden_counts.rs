//! A station with enough ballots cannot escape its observers by hiding its own counts, or by filing after them.

use crate::prelude::*;
use crate::prelude::{EMPTY, file, presidential, result};
use crate::rules::outcomes::certain::evening;
use crate::rules::reasons;
use tamga_ledger::irregularities::notes_of;
use tamga_ledger::tally::Outcome;

/// The counts on the paper protocol of station 2. With them, candidate 1 has 35 of 62 votes.
const PAPER: [u64; 5] = [20, 0, 10, 0, 0];
const FALSE_COUNTS: [u64; 5] = [5, 0, 25, 0, 0];

/// Returns a world in which only station 2, with 30 voters, has yet to file.
fn awaiting_station_2(rules: u32) -> World {
    let mut plan = under(rules, presidential());
    plan.choices().visitor_counts = VisitorCounts::Joined;
    let mut world = evening(&plan, [30, 30, 2]);
    file(&mut world, 1, [14, 0, 16, 0, 0]);
    assert!(world.count_4(3, &[], &[(1, [1, 0, 1, 0, 0])]).is_accepted());
    file(&mut world, 4, EMPTY);
    world
}

fn file_copy(world: &mut World) -> Verdict {
    let copy = Countersign { counts: PAPER.to_vec(), ..countersign(CountersignFinding::Copy) };
    world.by_organisations(&[3], Scope::Unit(unit(2)), &copy)
}

#[test]
fn protocol_that_hides_a_large_own_cell_is_rejected() {
    let mut world = awaiting_station_2(5);
    assert_eq!(world.count_4(2, &[], &[(1, FALSE_COUNTS)]), refused(Refusal::CellsInvalid));
    assert_eq!(result(&world, 1).outcome, Outcome::Undecided);
    check_story(&world);
}

#[test]
fn version_4_reports_a_large_hidden_cell_and_does_not_call_it_compared_or_too_small() {
    let mut world = awaiting_station_2(4);
    assert_eq!(world.count_4(2, &[], &[(1, FALSE_COUNTS)]), clean());
    assert_eq!(file_copy(&mut world), clean());
    world.release_totals(&[1, 2]);

    assert!(!world.state.unit(unit(2)).unwrap().countersigned[0].compared);
    assert_eq!(notes_of(&world.state, unit(2)), [UnitNote::CountsHidden { ballots: 30 }]);
    let row = unit_results(&world.state, &world.state.legal()).into_iter().find(|row| row.unit == unit(2)).unwrap();
    assert_eq!((row.hand, row.withheld), (None, None));
    let result = result(&world, 1);
    assert_eq!(result.elected[0].position, 3, "the result of version 4 stays");
    assert!(reasons(&result.doubts).contains(&Reason::CountsHidden));
    check_story(&world);
}

#[test]
fn copy_differs_from_a_protocol_that_claims_too_few_ballots_to_show() {
    let mut world = awaiting_station_2(5);
    assert!(world.count_4(2, &[], &[(1, [0, 0, 9, 0, 0])]).is_accepted());
    let flags: Vec<u16> = file_copy(&mut world).flags().iter().map(|flag| flag.code).collect();
    assert_eq!(flags, [FlagCode::CopyDiffers.number()]);
}

#[test]
fn copy_is_compared_with_a_protocol_that_is_filed_later() {
    let mut world = awaiting_station_2(5);
    assert_eq!(file_copy(&mut world), clean());
    let leaf = world.leaves.len() as u64 - 1;
    file(&mut world, 2, FALSE_COUNTS);
    assert_eq!(notes_of(&world.state, unit(2)), [UnitNote::EarlierCopyDiffers { leaf }]);
    file(&mut world, 2, PAPER);
    assert_eq!(notes_of(&world.state, unit(2)), []);
    check_story(&world);
}
