//! Parallel counts: official figures, copies that differ slightly, the estimate, and every counting rule.

use super::*;
use kit::EMBARGO_MS;
use kit::parallel::{lines_for, plan};
use tamga_ledger::kinds::Sex;
use tamga_ledger::parallel::{ParallelCount, count_overtakes_estimate, sample_supports_estimate};
use tamga_ledger::tally::{Effect, Remedy};

fn found(rules: u32) -> World {
    World { time_ms: EMBARGO_MS, ..World::defined_4(&under(rules, plan())) }
}

#[test]
fn official_gains_are_added_up_and_a_later_version_replaces_an_earlier_one() {
    for rules in [5, 6] {
        let mut world = found(rules);
        for (station, official) in (1..).zip([SWAPPED, SWAPPED, TRUE, TRUE]) {
            accepted(world.file_copy(1, station, &TRUE, None));
            accepted(world.import_figures(1, station, 1, &official));
        }
        assert_eq!(disputed(&world), [1, 2].map(|station| (station, 20, Reason::AccountsDiffer, Step::Court)));
        assert_eq!(contest(&world).differences[0].gains, [20, 0, -20, 0, 0]);
        accepted(world.import_figures(1, 1, 2, &TRUE));
        assert_eq!((standing(&world), station(&world, 1).status), (Standing::Settled, Agreement::Explained));
        assert_eq!(contest(&world).differences[0].gains, [10, 0, -10, 0, 0]);
        // Version 5 withholds these figures, which still shows that they differ.
        accepted(world.import_figures(1, 3, 2, &[10, 0, 20, 0, 1]));
        assert_eq!((station(&world, 3).difference, station(&world, 3).needs_attention), (1, true));
    }
}

#[test]
fn official_figures_that_version_5_withholds_may_have_more_or_fewer_ballots() {
    let mut world = found(5);
    for (station, counts) in (1..).zip([TRUE, SWAPPED, SECOND, SECOND]) {
        accepted(world.file_copy(1, station, &counts, None));
    }
    accepted(world.import_figures(1, 1, 1, &[10, 0, 19, 0, 0]));
    let doubts = contest(&world).result.doubts.into_iter().map(|one| (one.reason, one.effect)).sorted().collect_vec();
    assert_eq!(doubts, [Effect::Missing, Effect::Excess].map(|effect| (Reason::AccountsDiffer, effect)));
}

#[test]
fn copy_with_too_few_ballots_to_show_leaves_them_to_the_official_result() {
    let mut world = found(6);
    for (station, counts) in (1..).zip([TRUE, TRUE, TRUE, [1, 0, 1, 0, 0]]) {
        accepted(world.file_copy(1, station, &counts, None));
    }
    let causes = contest(&world).result.bound.causes.iter().map(|cause| (cause.reason, cause.remedy)).collect_vec();
    assert_eq!(causes, [(Reason::TooFewBallots, Remedy::OfficialResult)]);
}

#[test]
fn copy_with_more_votes_than_valid_ballots_needs_attention() {
    let mut world = found(6);
    let copy = world.state.build_copy(1, lines_for(&[10, 0, 10, 0, 0]), TRUE.to_vec(), None);
    accepted(world.by_organisations(&[1], Scope::Unit(unit(1)), &copy));
    let first = station(&world, 1);
    assert_eq!((first.needs_attention, first.objections), (true, vec![Reason::ProtocolBlocked]));
    assert_eq!(first.step, Some(Step::CheckCopies));
}

#[test]
fn copies_that_differ_slightly_count_as_far_as_they_agree() {
    let cases = [
        (6, [10, 0, 20, 0, 1], TRUE, 1),
        (6, [11, 0, 19, 0, 0], [10, 0, 19, 0, 0], 1),
        (6, [12, 0, 18, 0, 0], EMPTY, 30),
        (5, [11, 0, 19, 0, 0], EMPTY, 30),
    ];
    for (rules, other, counts, missing) in cases {
        let mut world = found(rules);
        accepted(world.file_copy(1, 1, &TRUE, None));
        accepted(world.file_copy(2, 1, &other, None));
        let result = contest(&world).result;
        assert_eq!((result.counts, result.bound.missing), (counts.to_vec(), 90 + missing));
        assert_eq!((station(&world, 1).status, station(&world, 1).needs_attention), (Agreement::Differs, missing > 1));
        check_story(&world);
        accepted(world.file_copy(3, 1, &TRUE, None));
        let result = contest(&world).result;
        assert_eq!((result.counts, result.bound.missing), (TRUE.to_vec(), 90));
    }
}

#[test]
fn estimate_needs_four_fifths_of_its_sample_and_retires_when_the_count_says_more() {
    assert_eq!([0, 159, 160].map(|counted| sample_supports_estimate(counted, 200)), [false, false, true]);
    assert!(!sample_supports_estimate(0, 0));
    // The count confines the first share to between 20 % and 30 %.
    let overtakes = |estimate, margin| count_overtakes_estimate(&[200, 700], 100, &[(estimate, Some(margin))]);
    assert_eq!([1_799, 1_800, 3_200, 3_201].map(|estimate| overtakes(estimate, 200)), [true, false, false, true]);
    assert_eq!([999, 1_000].map(|margin| overtakes(2_500, margin)), [false, true]);
}

/// Founds a parallel count of two stations, and files the first one's copy. Candidate 2 is a woman.
fn count_under(rule: &str, seats: u32) -> World {
    let mut plan = plan_with_rule(rule, &[3], &[(1, 100); 2]);
    plan.extra.protocols_only = None;
    plan.extra.parallel = Some(ParallelCount::new(0, None));
    plan.constituencies[0].seats = seats;
    plan.constituencies[0].candidates[1].sex = Sex::Female.code();
    let mut world = plan.found();
    accepted(world.file_copy(1, 1, &[50, 10, 20, 0, 0], None));
    world
}

#[test]
fn every_counting_rule_decides_a_parallel_count_and_can_be_disputed() {
    let rules: [(&str, u32, Outcome, &[u32]); 9] = [
        ("plurality", 2, Outcome::Elected, &[1, 3]),
        ("majority", 1, Outcome::Elected, &[1]),
        ("majority base=electorate", 1, Outcome::SecondRound, &[]),
        ("reserved-seats women=1", 2, Outcome::Elected, &[1, 2]),
        ("referendum proposal=1 turnout=50%", 1, Outcome::Adopted, &[1]),
        ("referendum proposal=3 majority=30%", 1, Outcome::Rejected, &[]),
        ("closed-lists method=dhondt threshold=15%", 8, Outcome::Allocated, &[1, 3]),
        ("closed-lists method=largest-remainder", 8, Outcome::Allocated, &[1, 2, 3]),
        ("totals-only", 1, Outcome::TotalsOnly, &[]),
    ];
    for (rule, seats, outcome, winners) in rules {
        let mut world = count_under(rule, seats);
        assert_eq!(standing(&world), Standing::Incomplete, "{rule}");
        accepted(world.file_copy(1, 2, &[50, 10, 20, 0, 0], None));
        let result = contest(&world).result;
        assert_eq!((standing(&world), result.outcome), (Standing::Settled, outcome), "{rule}");
        assert_eq!(result.winners().unwrap_or_default(), winners, "{rule}");
        accepted(world.import_figures(1, 2, 0, &[0, 45, 50, 0, 0]));
        assert_eq!(standing(&world) == Standing::Disputed, outcome != Outcome::TotalsOnly, "{rule}");
        check_story(&world);
    }
}

#[test]
fn seats_of_lists_are_provisional_only_while_a_difference_could_move_them() {
    let mut world = count_under("closed-lists method=largest-remainder", 8);
    accepted(world.file_copy(1, 2, &[50, 10, 20, 0, 0], None));
    for (moved, expected) in [(1, Standing::Settled), (20, Standing::Disputed), (0, Standing::Settled)] {
        accepted(world.import_figures(1, 2, 0, &[50 - moved, 10 + moved, 20, 0, 0]));
        let found = contest(&world);
        let allocation = found.result.allocation().unwrap();
        assert_eq!((found.standing, allocation.is_final), (expected, moved < 20));
        assert_eq!(allocation.lists.iter().map(|list| list.seats).collect_vec(), [5, 1, 2]);
        assert!(found.dispute.is_none_or(|dispute| dispute.challenged == [1, 2]));
    }
}

#[test]
fn station_whose_copy_withholds_its_counts_owes_nothing() {
    let mut world = found(6);
    accepted(world.file_copy(1, 1, &[1, 0, 0, 0, 0], None));
    assert_eq!([1, 2].map(|number| station(&world, number).status), [Agreement::Agrees, Agreement::Missing]);
}
