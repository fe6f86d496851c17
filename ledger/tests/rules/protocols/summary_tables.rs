//! Tests what a summary table may reveal about the units that it leaves out.

use crate::prelude::*;
use crate::rules::check_story_with_more_indexes;
use crate::rules::protocols::opened_totals::{NO_BATCHES, paper};
use crate::verdicts::flagged;

const INCOMPLETE: (FlagCode, u64) = (FlagCode::SummaryIncomplete, 1);

/// Submits the commission's table for constituency 1, whose only source is the protocol of station 1.
fn table(world: &mut World, lines: [u64; 4], counts: &[u64]) -> Verdict {
    let source = world.state.unit(unit(1)).unwrap().protocol(Basis::Hand).unwrap().id;
    let body = counted::summary_table(&[source], lines, counts);
    world.record(Scope::Constituency(1), &[&record_key(1)], &body)
}

/// If a table's sources have twelve ballots but its sum has fifteen, the difference reveals how three ballots were
/// marked.
#[test]
fn summary_table_cannot_reveal_the_counts_of_a_unit_that_it_omits() {
    let mut world = World::evening_under(3, &[1, 2, 3]);
    assert_eq!(world.file_protocol(1, &paper(1, 12, true)), flagged(&[NO_BATCHES]));
    assert_eq!(world.file_protocol(2, &paper(2, 3, false)), flagged(&[NO_BATCHES]));
    assert_eq!(table(&mut world, [30, 12, 0, 12], &[15, 0, 0, 0, 0]), refused(Refusal::SmallCell));
    assert_eq!(table(&mut world, [30, 12, 0, 15], &[]), refused(Refusal::SmallCell), "valid papers");
    assert_eq!(table(&mut world, [30, 12, 0, 12], &[12, 0, 0, 0, 0]), flagged(&[INCOMPLETE]));
    let voters = table(&mut world, [60, 15, 0, 12], &[12, 0, 0, 0, 0]);
    assert_eq!(voters, flagged(&[(FlagCode::SummaryDiffers, 2), INCOMPLETE]), "how many voted is no secret");
    assert_eq!(world.act(2, "1", ActEffect::Annul), clean());
    assert_eq!(table(&mut world, [30, 12, 0, 12], &[15, 0, 0, 0, 0]), refused(Refusal::SmallCell), "annulled, too");
    check_story_with_more_indexes(&world);
}

/// If every unit shows its counts anyway, a wrong table reveals nothing and is recorded as a fact.
#[test]
fn a_wrong_table_is_recorded_where_nothing_is_hidden() {
    let mut world = World::evening_under(3, &[1, 2, 3]);
    assert_eq!(world.file_protocol(1, &paper(1, 12, true)), flagged(&[NO_BATCHES]));
    assert_eq!(world.file_protocol(2, &paper(2, 10, true)), flagged(&[NO_BATCHES]));
    let wrong = table(&mut world, [30, 12, 0, 12], &[22, 0, 0, 0, 0]);
    assert_eq!(wrong, flagged(&[(FlagCode::SummaryDiffers, 1), INCOMPLETE]));
}

#[test]
fn version_2_records_a_wrong_table_whatever_it_leaves_out() {
    let mut world = World::evening_2(&[1, 2, 3]);
    assert_eq!(world.file_protocol(1, &paper(1, 12, true)), flagged(&[NO_BATCHES]));
    assert_eq!(world.file_protocol(2, &paper(2, 3, false)), flagged(&[NO_BATCHES]));
    let wrong = table(&mut world, [30, 12, 0, 12], &[15, 0, 0, 0, 0]);
    assert_eq!(wrong, flagged(&[(FlagCode::SummaryDiffers, 1), INCOMPLETE]));
    check_story_with_more_indexes(&world);
}
