//! Tests the simulator's command line: seeds pass, the same seed gives the same trace in two processes, and invalid
//! arguments are reported.

// The futures of whole nodes are nested deeply.
#![recursion_limit = "256"]

mod lost_entries;
mod planted_bugs;

use std::path::{Path, PathBuf};
use std::process::{Command, Output};

/// The environment variable that changes the number of seeds in the long run.
const SEEDS_VARIABLE: &str = "TAMGA_SIMULATE_SEEDS";

fn simulate(arguments: &[&str]) -> Output {
    Command::new(env!("CARGO_BIN_EXE_simulate")).args(arguments).output().expect("the program runs")
}

fn text(output: &Output) -> String {
    format!("{}{}", String::from_utf8_lossy(&output.stdout), String::from_utf8_lossy(&output.stderr))
}

/// Describes the first line in which two traces differ.
fn first_difference(one: &Path, two: &Path) -> Option<String> {
    let read = |path| std::fs::read_to_string(path).expect("a trace");
    let (one, two): (String, String) = (read(one), read(two));
    let mut lines = one.lines().zip(two.lines()).zip(1..);
    let differ = lines.find(|((a, b), _)| a != b).map(|((a, b), number)| format!("line {number}:\n  {a}\n  {b}"));
    differ.or_else(|| (one != two).then(|| "one trace is longer than the other".to_owned()))
}

#[test]
fn every_seed_holds_all_invariants_and_recovers() {
    assert_seeds_pass(1, 12);
}

#[test]
#[ignore = ".ci/release: runs many simulations"]
fn many_seeds_hold_all_invariants_and_recover() {
    assert_seeds_pass(1, std::env::var(SEEDS_VARIABLE).map_or(150, |text| text.parse().expect("a number of seeds")));
}

#[test]
#[ignore = ".ci/release: runs many simulations"]
fn nodes_agree_on_a_shared_log_key_under_faults() {
    assert_seeds_pass(2_000, 12);
}

fn assert_seeds_pass(start: u64, seeds: u64) {
    let output = simulate(&["--start", &start.to_string(), "--seeds", &seeds.to_string(), "--jobs", "2"]);
    assert!(output.status.success(), "{}", text(&output));
    let lines = text(&output).lines().filter(|line| line.starts_with("seed ") && line.contains(" ok trace ")).count();
    assert_eq!(lines as u64, seeds, "{}", text(&output));
}

#[test]
#[ignore = ".ci/release stories: slow"]
fn the_same_seed_gives_the_same_trace_in_two_processes() {
    let folder = tempfile::tempdir().unwrap();
    for seed in ["1", "2", "3"] {
        let traces: Vec<PathBuf> = (1..=2).map(|run| folder.path().join(format!("{seed}-{run}.trace"))).collect();
        let lines: Vec<String> = traces
            .iter()
            .map(|trace| {
                let output = simulate(&["--seed", seed, "--trace", &trace.display().to_string()]);
                String::from_utf8_lossy(&output.stdout).lines().last().unwrap_or_default().to_owned()
            })
            .collect();
        assert_eq!(first_difference(&traces[0], &traces[1]), None, "seed {seed}");
        assert_eq!(lines[0], lines[1]);
        assert!(std::fs::read_to_string(&traces[0]).unwrap().lines().count() > 100, "a trace says what happened");
    }
}

#[test]
#[ignore = ".ci/run: slow"]
fn every_regression_scenario_passes() {
    let scenarios = Path::new(env!("CARGO_MANIFEST_DIR")).join("../scenarios");
    for entry in std::fs::read_dir(scenarios).unwrap() {
        let path = entry.unwrap().path();
        if path.extension().is_some_and(|extension| extension == "toml") {
            let output = simulate(&["--scenario", &path.display().to_string()]);
            assert!(output.status.success(), "{}: {}", path.display(), text(&output));
        }
    }
}

#[test]
fn invalid_arguments_are_rejected_with_a_reason() {
    for (arguments, expected) in [
        (vec!["--scenario", "/nowhere.toml"], "cannot read /nowhere.toml"),
        (vec!["--seed", "1", "--seeds", "2"], "cannot be used with"),
        (vec![], "required"),
    ] {
        let output = simulate(&arguments);
        assert_eq!(output.status.code(), Some(2), "{}", text(&output));
        assert!(text(&output).contains(expected), "{}", text(&output));
    }
}
