//! Tests parallel counts: their definition, the copies that stand in for protocols, official figures and the sample.

use crate::prelude::*;
use crate::rules::{enact, reasons};
use crate::verdicts::{clean, flagged, refused};
use tamga_ledger::documents::Withheld;
use tamga_ledger::parallel::{
    CopyStatus, NoEstimate, ParallelCount, SampleStatus, VERSIONS_MAX, compare_station, draw_stations,
    official_differences, reveal_sample, sample_status, withdrawn_copy,
};
use tamga_ledger::tally::Outcome;
use tamga_test_election::parallel::{SEED, lines_for, plan, plan_with_sample};

const TRUE: [u64; 5] = [24, 3, 1, 0, 0];
const SWAPPED: [u64; 5] = [3, 24, 1, 0, 0];
const SMALL: [u64; 5] = [2, 1, 0, 0, 0];
const PHOTO: Digest = Digest([1; 32]);

fn evening(plan: &Plan4) -> World {
    World { time_ms: EMBARGO_MS, ..World::defined_4(plan) }
}

/// Returns the verdicts of the definition's parts, under a genesis record with this origin.
fn define(plan: &Plan4, origin: &str, time_ms: u64) -> (World, Vec<Verdict>) {
    let parts = plan.parts().iter().map(|part| part_digest(&part.to_bytes())).collect();
    let mut world = World { state: State::empty(), time_ms, sequence: 1, leaves: Vec::new() };
    world.submit(&sign_genesis(&Election { origin_prefix: origin.to_owned(), parts, ..plan.election() }));
    let verdicts = plan.parts().iter().map(|part| world.by_organisations(&[1], Scope::Election, part)).collect();
    (world, verdicts)
}

fn check_photograph(world: &World, is_own_sheet: bool) -> Result<(), Withheld> {
    let named = world.state.documents_with_root(PHOTO).next().unwrap();
    world.state.check_page(named, &Page { is_own_sheet, ..Page::single(PHOTO, MediaType::Jpeg, 1_000) })
}

#[test]
fn definition_is_rejected_unless_its_origin_and_settings_fit_a_parallel_count() {
    const UNOFFICIAL: &str = "rehearsal.unofficial.example/test";
    let last = |plan: &Plan4, origin| define(plan, origin, NOON_MS).1.pop().unwrap();
    assert_eq!(last(&plan(), UNOFFICIAL), clean());
    assert_eq!(last(&plan(), "rehearsal.example/test"), refused(Refusal::ContentInvalid));
    let edits: [fn(&mut Plan4); 5] = [
        |plan| plan.extra.parallel = None,
        |plan| plan.mobile_boxes = vec![1],
        |plan| plan.extra.station_limits.push(StationLimits::new(2, 3, 1, 0)),
        |plan| plan.choices().majority_base = Base::Roll,
        |plan| plan.extra.parallel = Some(ParallelCount::new(0, Some((5, SEED)))),
    ];
    for (number, edit) in edits.into_iter().enumerate() {
        let mut plan = plan();
        edit(&mut plan);
        assert_eq!(last(&plan, UNOFFICIAL), refused(Refusal::ContentInvalid), "edit {number}");
    }
}

#[test]
fn copies_are_added_up_without_flags_and_name_a_leader_once_missing_stations_cannot_matter() {
    let mut world = World::defined_4(&plan());
    assert_eq!(world.file_copy(1, 1, &TRUE, None), refused(Refusal::Embargo));
    assert_eq!(result(&world, 1).outcome, Outcome::Voting);
    world.time_ms = EMBARGO_MS;
    for (station, missing, outcome) in
        [(1, 90, Outcome::Undecided), (2, 60, Outcome::Undecided), (3, 30, Outcome::Elected)]
    {
        assert_eq!(world.file_copy(1, station, &TRUE, None), clean());
        let result = result(&world, 1);
        assert_eq!((result.coverage.n, result.coverage.of), (station, 4));
        assert_eq!((result.bound.missing, result.bound.excess, result.outcome), (missing, 0, outcome));
    }
    assert_eq!(result(&world, 1).counts, [72, 9, 3, 0, 0]);
    check_story(&world);
}

#[test]
fn first_organisation_cannot_annul_or_seal_and_an_official_ledger_takes_no_official_figures() {
    let mut world = evening(&plan());
    assert_eq!(enact(&mut world, &[1], Scope::Station(1), ActEffect::Annul), refused(Refusal::KeyNotAuthorised));
    assert_eq!(world.seal(Stage::Roll), refused(Refusal::KeyNotAuthorised));
    let mut official = evening(&under(5, Plan4::new()));
    assert_eq!(official.import_figures(1, 1, EMBARGO_MS, &TRUE), refused(Refusal::KeyNotAuthorised));
    let withdrawal = official.by_organisations(&[2], Scope::Unit(unit(1)), &withdrawn_copy());
    assert_eq!(withdrawal, refused(Refusal::ContentInvalid));
    check_story(&official);
}

#[test]
fn disagreeing_copies_are_left_out_until_one_is_corrected_withdrawn_or_outvoted() {
    let remedies: [fn(&mut World) -> Verdict; 3] = [
        |world| world.file_copy(2, 1, &TRUE, None),
        |world| world.by_organisations(&[2], Scope::Unit(unit(1)), &withdrawn_copy()),
        |world| world.file_copy(3, 1, &TRUE, None),
    ];
    for remedy in remedies {
        let mut world = evening(&plan());
        world.file_copy(1, 1, &TRUE, None);
        assert_eq!(world.file_copy(2, 1, &SWAPPED, None), flagged(&[(FlagCode::CopyDiffers, 2)]));
        assert_eq!(result(&world, 1).counts, [0; 5]);
        assert_eq!(reasons(&result(&world, 1).bound.causes), [Reason::ProtocolMissing, Reason::CopiesDiffer]);
        assert!(remedy(&mut world).is_accepted());
        assert_eq!(result(&world, 1).counts, TRUE);
        check_story(&world);
    }
}

#[test]
fn mistyped_copy_does_not_replace_the_correction_that_overtook_it() {
    let mut world = evening(&plan());
    let key = record_key(1);
    let typo = world.state.build_copy(1, lines_for(&SWAPPED), SWAPPED.to_vec(), None);
    let typo = world.draft(Scope::Unit(unit(1)), &[&key], &typo).sign(&[&key]).unwrap();
    world.file_copy(1, 1, &TRUE, None);
    assert_eq!(world.submit(&Submission::public(typo)), clean());
    assert_eq!(result(&world, 1).counts, TRUE);
}

#[test]
fn impossible_copies_are_not_counted_but_two_organisations_can_exceed_a_ceiling() {
    let mut world = evening(&plan());
    let wrong_lines = world.state.build_copy(1, lines_for(&SMALL), TRUE.to_vec(), None);
    assert_eq!(world.by_organisations(&[1], Scope::Unit(unit(1)), &wrong_lines), clean());
    world.file_copy(1, 2, &[240, 3, 1, 0, 0], None);
    let statuses = [1, 2, 3].map(|station| world.state.copy_status(station));
    assert_eq!(statuses, [CopyStatus::BreaksRelation, CopyStatus::AboveCeiling, CopyStatus::Missing]);
    assert_eq!((result(&world, 1).coverage.n, result(&world, 1).bound.missing), (0, 334));
    world.file_copy(2, 2, &[240, 3, 1, 0, 0], None);
    assert_eq!(result(&world, 1).counts, [240, 3, 1, 0, 0]);
}

#[test]
fn small_station_shows_neither_counts_nor_its_photograph_whatever_other_copies_claim() {
    let mut world = evening(&plan());
    let raw = Countersign { counts: SMALL.to_vec(), ..withdrawn_copy() };
    assert_eq!(world.by_organisations(&[1], Scope::Unit(unit(1)), &raw), refused(Refusal::SmallCell));
    assert_eq!(world.file_copy(1, 1, &SMALL, Some(PHOTO)), clean());
    assert_eq!(reasons(&result(&world, 1).bound.causes), [Reason::ProtocolMissing, Reason::TooFewBallots]);
    for organisation in [2, 3] {
        world.file_copy(organisation, 1, &TRUE, None);
        assert_eq!(check_photograph(&world, true), Err(Withheld::HiddenCounts));
    }
    check_story(&world);
}

#[test]
fn inbox_key_files_photographs_under_the_rules_of_secrecy_on_both_types_of_ledger() {
    let mut parliamentary = under(5, Plan4::new());
    parliamentary.extra = plan().extra;
    parliamentary.extra.choices = None;
    let hidden = Err(Withheld::HiddenCounts);
    for (plan, whole_protocol) in [(plan(), Ok(())), (parliamentary, hidden), (under(5, Plan4::new()), hidden)] {
        for (counts, own_sheet, whole) in [(TRUE, Ok(()), whole_protocol), (SMALL, hidden, hidden)] {
            let mut world = evening(&plan);
            let inbox = key(77);
            let mut delegation = world.daily_delegation(2, &inbox);
            delegation.grants[0].kinds = vec![Kind::Countersign as u16];
            assert_eq!(world.by_organisations(&[2], Scope::Election, &delegation), clean());
            let copy = world.state.build_copy(1, lines_for(&counts), counts.to_vec(), Some(PHOTO));
            assert_eq!(world.record(Scope::Unit(unit(1)), &[&inbox], &copy), clean());
            assert_eq!((check_photograph(&world, true), check_photograph(&world, false)), (own_sheet, whole));
        }
    }
}

#[test]
fn stations_are_listed_where_official_figures_differ_from_the_copy_or_an_earlier_version() {
    let mut world = evening(&plan());
    for (station, first, second) in [(1, TRUE, TRUE), (2, SWAPPED, SWAPPED), (3, [20, 7, 1, 0, 0], TRUE)] {
        world.file_copy(1, station, &TRUE, None);
        // The later version arrives first.
        assert_eq!(world.import_figures(2, station, EMBARGO_MS, &second), clean());
        assert_eq!(world.import_figures(2, station, EMBARGO_MS - 1, &first), clean());
    }
    let list = |world: &World| -> Vec<_> {
        let found = official_differences(&world.state);
        found.iter().map(|one| (one.station, one.differs_from_copy, one.has_changed, one.votes)).collect()
    };
    assert_eq!(list(&world), [(2, true, false, 21), (3, false, true, 4)]);
    assert!(compare_station(&world.state, 1).matches_copy && !compare_station(&world.state, 4).matches_copy);
    assert_eq!(world.import_figures(2, 3, EMBARGO_MS - 1, &TRUE), clean(), "a wrong import is repaired");
    assert_eq!(list(&world), [(2, true, false, 21)]);
    assert_eq!(result(&world, 1).counts, [72, 9, 3, 0, 0], "official figures are never counted");
    check_story(&world);
}

#[test]
fn official_figures_obey_the_embargo_and_the_minimum_also_by_subtraction() {
    let mut world = World::defined_4(&plan());
    assert_eq!(world.import_figures(1, 1, 0, &TRUE), refused(Refusal::Embargo));
    world.time_ms = EMBARGO_MS;
    assert_eq!(world.import_figures(1, 1, EMBARGO_MS + 1, &TRUE), refused(Refusal::ContentInvalid));
    world.file_copy(1, 1, &TRUE, None);
    for counts in [SMALL, [23, 3, 1, 0, 0], [24, 5, 1, 0, 1]] {
        let mut raw = world.state.build_official_figures(1, 0, "", counts.to_vec());
        assert!(raw.counts.is_empty());
        raw.counts = counts.to_vec();
        assert_eq!(world.by_organisations(&[1], Scope::Unit(unit(1)), &raw), refused(Refusal::SmallCell));
        assert_eq!(world.import_figures(1, 1, 0, &counts), clean());
        assert!(compare_station(&world.state, 1).differs_from_copy);
    }
    check_story(&world);
}

#[test]
fn one_organisations_limit_on_versions_does_not_stop_another() {
    let mut world = evening(&plan());
    for as_of_ms in 0..VERSIONS_MAX as u64 {
        assert_eq!(world.import_figures(1, 1, as_of_ms, &TRUE), clean());
    }
    assert_eq!(world.import_figures(1, 1, EMBARGO_MS, &TRUE), refused(Refusal::TooManyActs));
    assert_eq!(world.import_figures(1, 2, 0, &TRUE), clean());
    assert_eq!(world.import_figures(2, 1, EMBARGO_MS, &TRUE), clean());
}

#[test]
fn estimate_uses_only_a_revealed_sample_that_was_fixed_before_the_polls_closed() {
    assert_eq!(sample_status(&evening(&plan()).state), SampleStatus::None);
    let mut world = evening(&plan_with_sample(3));
    let drawn = draw_stations(world.state.definition(), &SEED, 3);
    world.file_copy(1, drawn[0], &[15, 5, 0, 0, 0], None);
    world.file_copy(1, drawn[1], &[5, 15, 0, 0, 0], None);
    let undrawn = (1..=4).find(|station| !drawn.contains(station)).unwrap();
    world.file_copy(1, undrawn, &TRUE, None);
    world.by_organisations(&[2], Scope::Election, &reveal_sample(PHOTO));
    assert_eq!(sample_status(&world.state), SampleStatus::Sealed { size: 3 });
    world.by_organisations(&[2], Scope::Election, &reveal_sample(SEED));
    let SampleStatus::Revealed(estimate) = sample_status(&world.state) else { panic!("the seed is public") };
    assert_eq!((estimate.missing, estimate.withheld), (vec![drawn[2]], vec![(1, NoEstimate::TooFewCopies)]));
    world.file_copy(1, drawn[2], &[10, 10, 0, 0, 0], None);
    let SampleStatus::Revealed(estimate) = sample_status(&world.state) else { panic!("the seed is public") };
    assert_eq!((estimate.constituencies, estimate.withheld), (vec![], vec![(1, NoEstimate::Overtaken)]));
    world.by_organisations(&[1], Scope::Unit(unit(undrawn)), &withdrawn_copy());
    let SampleStatus::Revealed(estimate) = sample_status(&world.state) else { panic!("the seed is public") };
    // The variance is (1 − 3/4) · (25 + 25) / (3 · 2 · 400), and 1.96 times its root is 0.14145.
    let share = estimate.constituencies[0].shares[0];
    assert_eq!((share.hundredths, share.margin_hundredths), (5_000, Some(1_415)));
    check_story(&world);

    let (mut late, _) = define(&plan_with_sample(3), "rehearsal.unofficial.example/test", EMBARGO_MS);
    late.by_organisations(&[2], Scope::Election, &reveal_sample(SEED));
    assert_eq!(sample_status(&late.state), SampleStatus::Late);
}
