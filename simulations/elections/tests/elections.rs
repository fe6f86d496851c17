//! Runs the election simulator, and checks that it can fail.

#![allow(clippy::unwrap_used, reason = "test code")]

mod contradictions;
mod figures;
mod national;
mod views;

use std::io::Write as _;
use std::path::Path;
use std::process::Command;
use tamga_election_simulator::{
    BUGS, Coverage, FULL_RUN_SEEDS, Rules, Symptom, export_lone_seed, export_parallel_seed, export_publication_seed,
    export_seed, find_bug, play_parallel_seed, play_seed, remove_each_guard, remove_each_parallel_guard, shrink,
    shrink_parallel,
};
use tamga_ledger::irregularities::Guard;
use tamga_test_election::tools::checker_python;

/// The number of seeds for a release.
const ALL_SEEDS: u64 = 20_000;

/// Plays seeds, and fails with the short story of the first violation that is not `tolerated`.
fn play_seeds(rules: &Rules, seeds: u64, tolerated: &[Symptom]) -> Coverage {
    let mut coverage = Coverage::default();
    for seed in 1..=seeds {
        let (violations, occurred) = play_seed(rules, seed);
        if let Some(violation) = violations.iter().find(|violation| !tolerated.contains(&violation.symptom)) {
            panic!("{}", shrink(rules, seed, violation.symptom).expect("a seed always plays the same story"));
        }
        coverage.merge(occurred);
    }
    let missing = coverage.list_missing_events(rules.version, false);
    assert!(seeds < FULL_RUN_SEEDS || missing.is_empty(), "never occurred: {missing:?}");
    coverage
}

#[test]
fn event_that_never_occurs_is_reported() {
    let lacks_total = |rules: &Rules, seed| {
        play_seed(rules, seed).1.list_missing_events(6, false).contains(&"opened totals: first".to_owned())
    };
    let mut rules = Rules::new(6);
    let seed = (1..=100).find(|seed| !lacks_total(&rules, *seed)).unwrap();
    rules.bug = Some("no-total-ever-opens");
    assert!(lacks_total(&rules, seed));
}

#[test]
fn kind_of_record_that_is_never_accepted_is_reported() {
    let mut coverage = play_seed(&Rules::new(6), 1).1;
    let event = "accepted records: RemoteTotal".to_owned();
    assert!(!coverage.list_missing_events(6, false).contains(&event));
    coverage.0.get_mut("accepted records").unwrap().remove("RemoteTotal");
    assert!(coverage.list_missing_events(6, false).contains(&event));
    assert!(!coverage.list_missing_events(5, false).contains(&event));
}

#[test]
fn version_5_keeps_every_invariant_in_300_seeds() {
    check_300_seeds(5);
}

#[test]
fn version_6_keeps_every_invariant_in_300_seeds() {
    check_300_seeds(6);
}

/// These seeds have an empty place in a second round, a box beside vacated seats, a struck candidate with fewer votes
/// in the opened total than its annulled units have ballots, a nearly full list of acts, a pending act behind the
/// Archive seal, and an export that is repeated before its doubt is withdrawn.
#[test]
fn version_6_keeps_every_invariant_in_rare_stories() {
    for seed in [6_259, 8_340, 12_004, 16_836, 19_758, 3_534, 3_886] {
        let symptoms: Vec<_> = play_seed(&Rules::new(6), seed).0.iter().map(|violation| violation.symptom).collect();
        assert_eq!(symptoms, [], "seed {seed}");
    }
}

/// In this seed, the frozen result names a wrong winner with doubts, and the displayed one names nobody.
#[test]
fn version_5_result_that_a_later_revision_withholds_needs_no_dispute() {
    let play = |rules: &Rules| play_seed(rules, 312).0.iter().map(|one| one.symptom).collect::<Vec<_>>();
    let mut rules = Rules::new(5);
    assert_eq!(play(&rules), []);
    rules.without.push(Guard::Doubts);
    assert!(play(&rules).contains(&Symptom::EvidenceIgnored));
}

fn check_300_seeds(version: u32) {
    let occurred = play_seeds(&Rules::new(version), 300, &[]).0;
    // The invariants would also hold if no story ever reached an outcome.
    for (heading, name, least) in [
        ("outcomes before the remedy", "elected", 50),
        ("outcomes before the remedy", "second-round", 20),
        ("paper audits", "confirmed", 20),
        ("audit counts", "with a slip", 10),
        ("audit counts", "second", 10),
        ("accepted records", "Release", 50),
        ("scans", "public", 20),
        ("scans", "withheld", 10),
        ("remedy", "reached the lawful outcome", 150),
    ] {
        assert!(occurred[heading][name] >= least, "{heading}: {:?}", occurred[heading]);
    }
}

#[test]
fn version_4_names_no_wrong_winner_without_a_warning() {
    use Symptom::{FewBallotsExposed, HiddenCellExposed, NoRemedy, PlanRejected, RecountRejected};
    play_seeds(&Rules::new(4), 100, &[NoRemedy, RecountRejected, PlanRejected, FewBallotsExposed, HiddenCellExposed]);
}

#[test]
fn failing_version_4_seed_shrinks_to_a_short_scenario() {
    let rules = Rules::released_version_4();
    let failure = (1..=200).find_map(|seed| shrink(&rules, seed, Symptom::RecountRejected)).unwrap();
    let story = failure.to_string();
    let moves: Vec<&str> = story.lines().skip(1).map(str::trim).collect();
    let expected = [
        "1. The polls close.",
        "2. The remaining units are closed, and voting is sealed.",
        "3. The Results seal is signed.",
        "The honest procedure follows.",
        "Invariant 6 fails: unit 1/1's ordered recount is refused: stage-closed.",
    ];
    assert_eq!(moves, expected);
}

/// Returns the first seed in which a recovery loses admissions.
fn find_recovery_seed() -> u64 {
    let has_recovery = |seed: &u64| play_seed(&Rules::new(5), *seed).1.0["accepted records"].contains_key("Governance");
    (1..=300).find(has_recovery).unwrap()
}

#[test]
fn correction_of_an_unsent_protocol_is_accepted_only_with_its_guard() {
    let mut rules = Rules::new(5);
    rules.without.push(Guard::UnsentPredecessors);
    // The Python checker verifies the same seeds with the guard.
    let mut violations = (1..=10).flat_map(|seed| play_seed(&rules, seed).0);
    assert!(violations.any(|violation| violation.symptom == Symptom::CorrectionRejected));
}

/// Checks that some seed shows `symptom` without `guard`, and passes with it.
fn assert_guard_is_needed(guard: Guard, symptom: Symptom) {
    let mut rules = Rules::new(5);
    rules.without.push(guard);
    let fails = |seed: &u64| play_seed(&rules, *seed).0.iter().any(|violation| violation.symptom == symptom);
    let seed = (1..=300).find(fails).expect("no seed needs the guard");
    assert!(play_seed(&Rules::new(5), seed).0.is_empty(), "seed {seed}");
}

#[test]
fn contradicted_outcome_is_not_excused_without_a_dispute() {
    assert_guard_is_needed(Guard::Doubts, Symptom::EvidenceIgnored);
}

#[test]
fn opening_report_behind_a_protocol_is_accepted_only_with_its_guard() {
    assert_guard_is_needed(Guard::LateOpenings, Symptom::OpeningRejected);
}

#[test]
fn ordered_recount_is_flagged_as_a_correction_without_its_guard() {
    assert_guard_is_needed(Guard::OrderedRecounts, Symptom::HonestStationAccused);
}

#[test]
fn lost_admissions_are_restored_only_with_their_guard() {
    let seed = find_recovery_seed();
    let mut rules = Rules::new(5);
    assert!(play_seed(&rules, seed).0.is_empty());
    rules.without.push(Guard::RestoredAdmissions);
    assert!(play_seed(&rules, seed).0.iter().any(|violation| violation.symptom == Symptom::AdmissionNotRestored));
}

#[test]
#[ignore = ".ci/release stories: needs the Python checker's packages"]
fn auditor_and_python_checker_agree_with_signed_stories() {
    // Seed 45 freezes a line that is in doubt, seed 97 plans one outcome twice, and seed 12175 has two impossible
    // audit counts that differ.
    let version_5 = (1..=10).chain([45, 97, 12_175]).map(|seed| (5, seed));
    check_signed_stories(version_5.chain((13..=16).map(|seed| (4, seed))));
}

#[test]
#[ignore = ".ci/run: needs the Python checker's packages"]
fn auditor_and_python_checker_agree_under_version_6() {
    let has_notice = |seed: &u64| play_seed(&Rules::new(6), *seed).1.0.contains_key("withheld scanners");
    let seeds = [1, 2, 45, 97].into_iter().chain((1..=300).filter(has_notice).take(2));
    check_signed_stories(seeds.map(|seed| (6, seed)));
}

#[test]
#[ignore = ".ci/run: needs the Python checker's packages"]
fn auditor_and_python_checker_agree_with_ledgers_of_protocols() {
    check_signed_ledgers((1..=30).map(export_publication_seed));
}

#[test]
#[ignore = ".ci/run: needs the Python checker's packages"]
fn auditor_and_python_checker_agree_when_one_organisation_acts_alone() {
    check_signed_ledgers((1..=40).map(export_lone_seed));
}

#[test]
#[ignore = ".ci/release stories: needs the Python checker's packages"]
fn auditor_and_python_checker_agree_after_a_recovery() {
    let seed = find_recovery_seed();
    check_signed_stories([(4, seed), (5, seed)].into_iter());
}

/// Plays parallel counts under both versions that have them, and fails with the short story of the first violation.
fn play_parallel_seeds(seeds: u64) -> Coverage {
    let mut coverage = Coverage::default();
    for seed in 1..=seeds {
        let rules = Rules::new(if seed % 2 == 0 { 6 } else { 5 });
        let (violations, occurred) = play_parallel_seed(&rules, seed);
        if let Some(violation) = violations.first() {
            panic!("{}", shrink_parallel(&rules, seed, violation.symptom).unwrap());
        }
        coverage.merge(occurred);
    }
    coverage
}

#[test]
fn parallel_counts_keep_every_invariant_in_200_seeds() {
    let occurred = play_parallel_seeds(200).0;
    for (heading, name) in [
        ("outcomes before the remedy", "elected"),
        ("copies", "disputed"),
        ("copies", "above-ceiling"),
        ("copies", "without-counts"),
        ("official figures", "shown"),
        ("official figures", "withheld"),
        ("samples", "revealed"),
    ] {
        assert!(occurred[heading][name] >= 10, "{heading}: {:?}", occurred[heading]);
    }
}

#[test]
fn parallel_count_fails_without_any_one_of_its_guards() {
    let report = |guard, seed, symptom| println!("{guard:?}: seed {seed}, {symptom:?}");
    assert_eq!(remove_each_parallel_guard(1_000, report), []);
}

#[test]
#[ignore = ".ci/release stories: needs the Python checker's packages"]
fn auditor_and_python_checker_agree_with_parallel_counts() {
    check_signed_ledgers((1..=40).map(export_parallel_seed));
}

#[test]
#[ignore = ".ci/release: plays 20,000 seeds"]
fn parallel_counts_keep_every_invariant_in_all_seeds() {
    println!("{:#?}", play_parallel_seeds(ALL_SEEDS));
}

/// Exports each pair of rules version and seed, and has both the auditor and the Python checker verify it.
fn check_signed_stories(stories: impl Iterator<Item = (u32, u64)>) {
    check_signed_ledgers(stories.map(|(rules, seed)| export_seed(rules, seed)));
}

fn check_signed_ledgers(ledgers: impl Iterator<Item = serde_json::Value>) {
    let mut python = Command::new(checker_python());
    let mut file = tempfile::NamedTempFile::new().unwrap();
    for ledger in ledgers {
        assert_eq!(ledger["findings"], serde_json::json!([0, 0]), "seed {}", ledger["seed"]);
        writeln!(file, "{ledger}").unwrap();
    }
    python.current_dir(Path::new(env!("CARGO_MANIFEST_DIR")).join("../../tests/checker"));
    let output = python.args(["-B", "-m", "tamga_check", "simulated"]).arg(file.path()).output().unwrap();
    assert!(output.status.success(), "{}", String::from_utf8_lossy(&[output.stdout, output.stderr].concat()));
}

#[test]
#[ignore = ".ci/release: plays 20,000 seeds"]
fn version_6_keeps_every_invariant_in_all_seeds() {
    println!("{:#?}", play_seeds(&Rules::new(6), ALL_SEEDS, &[]));
}

#[test]
#[ignore = ".ci/release: plays thousands of seeds"]
fn removing_any_guard_makes_a_seed_fail() {
    let untested = remove_each_guard(ALL_SEEDS, |guard, seed, symptom| println!("{guard:?}: seed {seed}, {symptom:?}"));
    assert_eq!(untested, []);
}

#[test]
fn every_planted_bug_with_a_known_seed_is_found() {
    // These only save the search. `cargo simulate-elections --bugs` prints new ones after the stories change.
    let known_seeds: [u64; BUGS.len()] =
        [28, 21, 73, 50, 50, 28, 116, 130, 284, 45, 100, 6, 6, 66, 12, 7, 781, 2, 5, 49, 25, 6, 2, 2, 15, 14, 2, 5];
    for (bug, known) in BUGS.into_iter().zip(known_seeds) {
        assert!(find_bug(bug, std::iter::once(known).chain(1..=1_500)).is_some(), "{bug:?}");
    }
}

#[test]
#[ignore = ".ci/release: plays 5,000 seeds"]
fn version_5_keeps_every_invariant_in_5000_seeds() {
    println!("{:#?}", play_seeds(&Rules::new(5), 5_000, &[]));
}
