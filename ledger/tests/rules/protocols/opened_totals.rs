//! Tests hand protocols that are corrected after their constituency's nationwide total was opened.

use crate::prelude::*;
use crate::rules::check_story_with_more_indexes;
use crate::verdicts::flagged;

pub(crate) const NO_BATCHES: (FlagCode, u64) = (FlagCode::PapersDiffer, 0);

/// Builds a protocol with `papers` ballots for the first candidate of constituency 1, either shown or in a hidden cell.
pub(crate) fn paper(station: u32, papers: u64, shown: bool) -> Protocol {
    let counts = [papers, 0, 0, 0, 0];
    if shown {
        hand_protocol(station, [30, papers, 0, papers], &counts, &[(2, [0; 5])])
    } else {
        hand_protocol(station, [30, papers, 0, 0], &[], &[(1, counts), (2, [0; 5])])
    }
}

fn open_total(world: &mut World, papers: u64, stations: &[(u32, u32)]) -> Verdict {
    let body = opening(1, [papers, 0, 0, 0, 0], stations, Basis::Hand);
    world.record(Scope::Constituency(1), &[&record_key(1)], &body)
}

fn votes(world: &World) -> u64 {
    tally(&world.state).constituencies[0].hand.counts[0]
}

/// Otherwise a few members could count their station's votes twice, with two valid protocols: the first hides the
/// votes, and the second shows them.
#[test]
fn correction_cannot_show_ballots_that_an_opened_total_already_includes() {
    let mut world = World::evening_under(3, &[1, 2, 3]);
    assert_eq!(world.file_protocol(1, &paper(1, 12, true)), flagged(&[NO_BATCHES]));
    assert_eq!(world.file_protocol(2, &paper(2, 12, true)), flagged(&[NO_BATCHES]));
    assert!(world.file_protocol(2, &paper(2, 10, false)).is_accepted(), "no total is open yet");
    assert_eq!(world.file_protocol(3, &paper(3, 2, false)), flagged(&[NO_BATCHES]));
    assert_eq!(open_total(&mut world, 12, &[(2, 1), (3, 1)]), clean());
    assert_eq!(votes(&world), 12 + 12);
    assert_eq!(world.file_protocol(2, &paper(2, 10, true)), refused(Refusal::OpeningExists));
    assert!(world.file_protocol(2, &paper(2, 0, false)).is_accepted(), "not shown, it may be corrected to any figure");
    assert_eq!(
        world.file_protocol(2, &paper(2, 10, true)),
        refused(Refusal::OpeningExists),
        "the total still has them"
    );
    assert!(world.file_protocol(2, &paper(2, 11, false)).is_accepted());
    assert_eq!(votes(&world), 12 + 12, "the total stays as it was opened");
    check_story_with_more_indexes(&world);
}

/// Ballots that were shown when the total was opened would not count at all if a correction hid them.
#[test]
fn correction_cannot_hide_ballots_that_an_opened_total_excludes() {
    let mut world = World::evening_under(3, &[1, 2, 3]);
    assert_eq!(world.file_protocol(1, &paper(1, 12, true)), flagged(&[NO_BATCHES]));
    assert_eq!(world.file_protocol(2, &paper(2, 10, false)), flagged(&[NO_BATCHES]));
    assert_eq!(world.file_protocol(3, &paper(3, 10, false)), flagged(&[NO_BATCHES]));
    assert_eq!(world.act(2, "1", ActEffect::Annul), clean());
    assert_eq!(open_total(&mut world, 10, &[(3, 1)]), clean());
    assert_eq!(world.file_protocol(1, &paper(1, 12, false)), refused(Refusal::OpeningExists));
    assert!(world.file_protocol(1, &paper(1, 13, true)).is_accepted());
    assert_eq!(world.file_protocol(2, &paper(2, 10, false)), refused(Refusal::OpeningExists), "annulled then");
    assert!(world.file_protocol(2, &paper(2, 10, true)).is_accepted());
    check_story_with_more_indexes(&world);
}

/// A recount that finds a tenth ballot is a fact and must be recorded. The station's program shows every count that may
/// be shown, so it would never send a different protocol.
#[test]
fn recount_of_few_ballots_is_recorded() {
    let mut world = World::evening_under(3, &[1, 2, 3]);
    assert_eq!(world.file_protocol(1, &paper(1, 10, true)), flagged(&[NO_BATCHES]));
    assert_eq!(world.file_protocol(2, &paper(2, 9, false)), flagged(&[NO_BATCHES]));
    assert_eq!(world.file_protocol(3, &paper(3, 2, false)), flagged(&[NO_BATCHES]));
    assert_eq!(open_total(&mut world, 11, &[(2, 1), (3, 1)]), clean());
    assert!(world.file_protocol(1, &paper(1, 9, false)).is_accepted());
    assert_eq!(votes(&world), 11, "nine papers are in no sum (docs/reference/RULES.md §18)");
    assert!(world.file_protocol(1, &paper(1, 10, true)).is_accepted());
    assert!(world.file_protocol(2, &paper(2, 10, true)).is_accepted());
    assert_eq!(votes(&world), 10 + 10 + 11, "nine papers count twice (docs/reference/RULES.md §18)");
    assert!(world.file_protocol(2, &paper(2, 10, false)).is_accepted(), "they need not be shown");
    assert_eq!(votes(&world), 10 + 11);
    check_story_with_more_indexes(&world);
}

/// A ledger is always judged by its own rules version, even where a later version fixes a flaw.
#[test]
fn version_2_accepts_corrections_that_show_or_hide_ballots_after_a_total() {
    let mut world = World::evening_2(&[1, 2, 3]);
    assert_eq!(world.file_protocol(1, &paper(1, 12, true)), flagged(&[NO_BATCHES]));
    assert_eq!(world.file_protocol(2, &paper(2, 10, false)), flagged(&[NO_BATCHES]));
    assert_eq!(world.file_protocol(3, &paper(3, 2, false)), flagged(&[NO_BATCHES]));
    assert_eq!(open_total(&mut world, 12, &[(2, 1), (3, 1)]), clean());
    assert!(world.file_protocol(2, &paper(2, 10, true)).is_accepted());
    assert_eq!(votes(&world), 12 + 10 + 12, "ten papers count twice");
    assert!(world.file_protocol(1, &paper(1, 12, false)).is_accepted());
    assert_eq!(votes(&world), 10 + 12, "twelve papers are in no sum");
    check_story_with_more_indexes(&world);
}
