//! Damages each role's files one at a time, and runs the real program on them.
//!
//! The program must show everything that it showed before, or name the file. It must never refute its honest source,
//! and the damaged bytes must survive. `TAMGA_DAMAGE_SEED` selects other files and positions, and
//! `TAMGA_DAMAGE_FILES` limits a run to the paths that contain one of its comma-separated parts.

mod files;
mod importer;
mod roles;
mod run;

use std::path::Path;

use tamga_platform::entropy::{SeededEntropy, random_bytes};

use super::site::Site;
use files::{Damage, Snapshot};
use run::{Outcome, Script};

/// A program and its files. A list of files holds parts of their paths, where `$` marks the end.
struct Role<'a> {
    script: Script<'a>,
    folders: &'a [&'a str],
    /// The files whose damage must be named even if the output is complete.
    essential: &'a [&'a str],
    /// The files that may be overwritten if the output is complete: tokens that each start replaces, notes that a crash
    /// may tear, an index of public entries, and published documents, of which no copy may outlive a takedown.
    rebuilt: &'a [&'a str],
    /// The files that people edit, where a change looks the same as damage. They are only made unreadable.
    edited: &'a [&'a str],
}

impl Role<'_> {
    /// Describes what the program did wrong, if anything.
    fn judge(&self, file: &Path, outcome: &Outcome, is_kept: bool) -> Option<&'static str> {
        if outcome.code.is_some_and(|code| code != 0 && code != 2) {
            Some("the program crashed, or refuted an honest source")
        } else if !outcome.names(file) && (!outcome.is_complete || is_among(file, self.essential)) {
            Some("the file was not named")
        } else if outcome.code == Some(0) && !outcome.is_complete {
            Some("the program succeeded on less evidence")
        } else if is_kept || (outcome.is_complete && is_among(file, self.rebuilt)) {
            None
        } else {
            Some("the file was overwritten")
        }
    }
}

fn is_among(file: &Path, parts: &[&str]) -> bool {
    parts.iter().any(|part| format!("{}$", file.display()).contains(part))
}

struct Campaign {
    seed: u64,
    cases_per_role: usize,
    failures: Vec<String>,
}

impl Campaign {
    fn new(cases_per_role: usize) -> Self {
        let seed = std::env::var("TAMGA_DAMAGE_SEED").map_or(1, |seed| seed.parse().unwrap());
        Self { seed, cases_per_role, failures: Vec::new() }
    }

    async fn run(cases_per_role: usize) {
        let mut campaign = Self::new(cases_per_role);
        roles::check_all(&mut campaign).await;
        campaign.assert_passed();
    }

    fn assert_passed(&self) {
        assert!(self.failures.is_empty(), "seed {}:\n{}", self.seed, self.failures.join("\n"));
    }

    async fn check(&mut self, site: &Site, role: &Role<'_>) {
        let root = site.path("");
        let snapshot = Snapshot::take(&root, role.folders);
        role.script.run_intact(site).await;
        let entropy = SeededEntropy::new(self.seed);
        let draw = || u32::from_be_bytes(random_bytes(&entropy)) as usize;
        let mut cases: Vec<_> = snapshot.files().flat_map(|file| Damage::ALL.map(|damage| (file, damage))).collect();
        cases.retain(|(file, damage)| *damage == Damage::Unreadable || !is_among(file, role.edited));
        if let Ok(parts) = std::env::var("TAMGA_DAMAGE_FILES") {
            cases.retain(|(file, _)| is_among(file, &parts.split(',').collect::<Vec<_>>()));
        }
        for part in role.essential {
            assert!(snapshot.files().any(|file| is_among(file, &[part])), "no file is called {part}");
        }
        // A sample is drawn from the essential files first.
        cases.sort_by_cached_key(|(file, _)| (!is_among(file, role.essential), draw()));
        cases.truncate(self.cases_per_role);
        println!("tamga {}: {} cases", role.script.command, cases.len());
        for (file, damage) in cases {
            snapshot.restore();
            let damaged = damage.apply(&root.join(file), draw());
            let may_pass = !is_among(file, role.essential);
            let outcome = role.script.run(site, |now| now.names(file) || (may_pass && now.is_complete)).await;
            if let Some(fault) = role.judge(file, &outcome, damaged.is_kept()) {
                println!("{} ({damage:?}): {fault}", file.display());
                self.failures.push(format!("{} ({damage:?}): {fault}: {:?}", file.display(), outcome.log));
            }
        }
        snapshot.restore();
    }
}

#[tokio::test]
async fn sampled_damaged_files_are_recovered_or_named() {
    Campaign::run(4).await;
}

#[tokio::test]
#[ignore = ".ci/release: starts the programs several hundred times"]
async fn every_damaged_file_is_recovered_or_named() {
    Campaign::run(usize::MAX).await;
}
