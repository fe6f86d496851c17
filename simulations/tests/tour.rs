//! Runs the tour that `cargo demo` starts, compares its screen with the README, and follows ballots on its site.

use rustix::process::{Pid, Signal, kill_process};
use serde_json::Value;
use std::io::{BufRead as _, BufReader};
use std::process::{Command, Stdio};
use tamga_simulations::cluster::{node_binary, program};

/// Replaces every number, because most of them differ from run to run.
fn hide_numbers(text: &str) -> String {
    let hide = |word: &str| if word.contains(|letter: char| letter.is_ascii_digit()) { "N" } else { word }.to_owned();
    text.lines().map(|line| line.split(' ').map(hide).collect::<Vec<_>>().join(" ") + "\n").collect()
}

#[test]
#[ignore = ".ci/run: plays a whole election; needs Node.js"]
fn tour_survives_its_leader_and_refutes_a_changed_copy_at_its_entry() {
    let file = tempfile::NamedTempFile::new().unwrap();
    node_binary().unwrap();
    let mut tour = Command::new(program("tamga-simulations", "tamga-election-day", "demo-day").unwrap());
    tour.env_remove("CARGO").args(["--tour", "--serve", "--report"]).arg(file.path());
    let mut tour = tour.stdout(Stdio::piped()).spawn().unwrap();
    let lines = BufReader::new(tour.stdout.as_mut().unwrap()).lines().map(Result::unwrap);
    let screen = lines.take_while(|line| !line.starts_with("Press Ctrl+C")).collect::<Vec<_>>().join("\n");
    let script = concat!(env!("CARGO_MANIFEST_DIR"), "/../tests/browser/chain.mjs");
    let followed = Command::new("node").arg(script).args(screen.split(' ').next_back()).output();
    kill_process(Pid::from_child(&tour), Signal::TERM).unwrap();
    assert!(tour.wait().unwrap().success(), "{screen}");
    let followed = followed.unwrap();
    assert!(followed.status.success(), "{}", String::from_utf8_lossy(&followed.stderr));
    assert!(screen.lines().count() <= 24 && screen.lines().all(|line| line.chars().count() <= 100), "{screen}");

    let report: Value = serde_json::from_slice(&std::fs::read(file.path()).unwrap()).unwrap();
    assert_eq!([&report["organisations"], &report["nodes"]], [4, 4]);
    assert_ne!(report["failover"]["killed"], report["failover"]["successor"]);
    assert!(report["failover"]["identified_without"].as_u64().unwrap() > 0);
    assert_eq!(report["recorded"]["identifications"], tamga_simulations::scale::Size::at(0.0005).unwrap().voting);
    assert_eq!(report["copy"]["refuted_at"].as_u64().unwrap(), report["copy"]["leaf"]);
    assert_eq!([&report["standing"], &report["results"][0]["outcome"]], ["settled", "elected"]);

    let readme = std::fs::read_to_string(concat!(env!("CARGO_MANIFEST_DIR"), "/../README.md")).unwrap();
    let shown = readme.split("```text\n").nth(1).unwrap().split("```").next().unwrap();
    assert!(shown.lines().count() >= 14 && hide_numbers(&screen).contains(&hide_numbers(shown)), "{screen}");
}
