//! Checks that every planted bug is found within its stated number of seeds. Only builds with planted bugs run this.
#![cfg(feature = "planted-bugs")]
#![allow(clippy::unwrap_used, reason = "a test")]

use std::process::Command;

use tamga_simulate::bugs::{ALL, Bug, SEEDS_IN_TESTS};

#[test]
#[ignore = ".ci/release: runs many simulations"]
fn every_planted_bug_is_found_within_its_seeds() {
    find(ALL.iter().filter(|bug| bug.seeds <= SEEDS_IN_TESTS));
}

#[test]
#[ignore = "manual: takes many minutes"]
fn rare_planted_bugs_are_found_too() {
    find(ALL.iter().filter(|bug| bug.seeds > SEEDS_IN_TESTS));
}

fn find<'a>(bugs: impl Iterator<Item = &'a Bug>) {
    let mut missed = Vec::new();
    for bug in bugs {
        let seeds = bug.seeds.to_string();
        let output = Command::new(env!("CARGO_BIN_EXE_simulate"))
            .args(["--bug", bug.name, "--seeds", &seeds, "--until-failure", "--jobs", "2"])
            .output()
            .unwrap();
        let text = String::from_utf8_lossy(&output.stdout).into_owned();
        let found = text.lines().position(|line| line.contains(" FAILED trace "));
        match found {
            Some(at) => {
                let why = text.lines().nth(at.saturating_sub(1)).unwrap_or_default();
                println!("{}: {}: {why}", bug.name, text.lines().nth(at).unwrap_or_default());
            }
            None => missed.push(bug.name),
        }
    }
    assert!(missed.is_empty(), "not found: {missed:?}");
}

/// Both seeds pass without the bug, as `many_seeds_hold_all_invariants_and_recover` shows.
#[test]
#[ignore = ".ci/release: runs long simulations"]
fn first_seeds_with_a_backlog_find_the_bugs_of_slow_lines() {
    for (seed, bug, invariant) in
        [("25", "transfer-has-deadline", "liveness"), ("50", "vote-before-history", "voter-has-history")]
    {
        let output =
            Command::new(env!("CARGO_BIN_EXE_simulate")).args(["--bug", bug, "--seed", seed]).output().unwrap();
        let text = String::from_utf8_lossy(&output.stdout);
        assert!(text.lines().any(|line| line.starts_with(invariant)), "seed {seed} with {bug}: {text}");
    }
}

/// Each scenario passes without the bug, as `every_regression_scenario_passes` shows.
#[test]
#[ignore = ".ci/release: runs many simulations"]
fn scenarios_fail_without_their_fixes() {
    for (scenario, bug, invariant) in [
        ("leader-disk-hangs", "stalled-leader-stays", "verdict-in-time"),
        ("leader-disk-hangs", "stall-unnoticed", "readiness"),
        ("cut-off-node", "stall-unnoticed", "readiness"),
        ("leader-cannot-be-called", "unreachable-leader-stays", "readiness"),
        ("one-follower-cannot-call-the-leader", "records-not-relayed", "verdict-in-time"),
        ("power-fails-behind-promises", "outbox-sync-skipped", "liveness"),
        ("replacement-on-a-slow-line", "vote-before-history", "voter-has-history"),
    ] {
        let path = format!("{}/../scenarios/{scenario}.toml", env!("CARGO_MANIFEST_DIR"));
        let mut simulate = Command::new(env!("CARGO_BIN_EXE_simulate"));
        let output = simulate.args(["--bug", bug, "--scenario", &path]).output().unwrap();
        let text = String::from_utf8_lossy(&output.stdout);
        assert!(text.lines().any(|line| line.starts_with(invariant)), "{scenario} with {bug}: {text}");
    }
}
