//! Runs the independent Python checker (`tests/checker/`) on the vectors, and on honest and tampered copies of the
//! ledger.

use crate::kit::audited::publish;
use crate::kit::copy::Copy;
use crate::notes;
use crate::prelude::*;
use std::path::{Path, PathBuf};
use std::process::Command;
use tamga_test_election::tools::checker_python;

/// Runs the checker, and returns whether it passed and what it printed.
pub fn check(python: &str, arguments: &[&str]) -> (bool, String) {
    let folder = Path::new(env!("CARGO_MANIFEST_DIR")).join("../../tests/checker");
    let mut command = Command::new(python);
    command.args(["-B", "-m", "tamga_check"]).args(arguments).current_dir(folder);
    let output = command.output().unwrap();
    let printed = String::from_utf8_lossy(&[output.stdout, output.stderr].concat()).into_owned();
    let has_crashed = printed.contains("Traceback") || printed.starts_with("python -m tamga_check");
    assert!(output.status.code().is_some_and(|code| code <= 2) && !has_crashed, "{printed}");
    (output.status.success(), printed)
}

#[test]
#[ignore = ".ci/run: needs the Python checker's packages"]
fn an_independent_checker_agrees_with_every_vector_and_shape() {
    let python = checker_python();
    let vectors = Path::new(env!("CARGO_MANIFEST_DIR")).join("vectors/json");
    let (good, printed) = check(&python, &["vectors", vectors.to_str().unwrap()]);
    assert!(good, "{printed}");
    let shapes = Path::new(env!("CARGO_MANIFEST_DIR")).join("../../docs/tamga.cddl");
    let (good, printed) = check(&python, &["shapes", shapes.to_str().unwrap(), vectors.to_str().unwrap()]);
    assert!(good, "{printed}");
}

/// Covers the limits of rules version 2, in a ledger that is too large to commit.
#[test]
#[ignore = ".ci/run: needs the Python checker's packages"]
fn an_independent_checker_agrees_about_large_limits() {
    agrees_about(&Day::at_the_limits());
}

/// Covers the per-author limits: rules version 3 refuses records that version 2 accepts.
#[test]
#[ignore = ".ci/run: needs the Python checker's packages"]
fn independent_checker_agrees_on_per_author_limits() {
    for rules in [2, 3] {
        agrees_about(&Day::crowded(rules));
    }
}

fn agrees_about(day: &Day) {
    let vectors = day.vectors();
    let python = checker_python();
    let folder = tempfile::tempdir().unwrap();
    let file = folder.path().join("limits.json");
    std::fs::write(&file, vectors.to_string()).unwrap();
    let (good, printed) = check(&python, &["ledger", file.to_str().unwrap()]);
    assert!(good, "{printed}");
}

/// Returns a copy of this ledger, with all required signatures.
pub fn copy_of(day: &Day) -> Copy {
    let (note, history) = notes::published(day);
    Copy { note, history, archive: notes::archive(day), ..Copy::from_leaves(&day.world.leaves) }
}

/// Returns a copy that was published once, at the end, by the nodes in the genesis record.
fn copied_from_genesis_nodes(day: &Day) -> Copy {
    let note = publish(&day.trust(), &day.world, 3);
    Copy {
        history: History { steps: vec![] }.to_bytes(),
        archive: vec![(day.world.leaves.len() as u64, note.clone())],
        note,
        ..Copy::from_leaves(&day.world.leaves)
    }
}

fn files(folder: &Path) -> Vec<PathBuf> {
    let mut found = Vec::new();
    for entry in std::fs::read_dir(folder).unwrap().map(|entry| entry.unwrap().path()) {
        if entry.is_dir() { found.extend(files(&entry)) } else { found.push(entry) }
    }
    found.sort();
    found
}

#[test]
#[ignore = ".ci/run: needs the Python checker's packages"]
fn independent_checker_audits_a_ledger_and_detects_tampering() {
    let python = checker_python();
    let day = Day::whole();
    let digest = day.world.state.election_id().to_string();
    let honest = copy_of(&day);
    let audit = |copy: &Copy, tamper: &dyn Fn(&Path)| {
        let folder = tempfile::tempdir().unwrap();
        copy.write(folder.path());
        tamper(folder.path());
        check(&python, &["audit", folder.path().to_str().unwrap(), &digest])
    };
    let (good, printed) = audit(&honest, &|_| {});
    assert!(good && printed.contains(" entries, cosigned by org1, org2, org3; 0 verdicts taken over"), "{printed}");

    let names = {
        let folder = tempfile::tempdir().unwrap();
        honest.write(folder.path());
        files(folder.path()).iter().map(|path| path.strip_prefix(folder.path()).unwrap().to_owned()).collect::<Vec<_>>()
    };
    for name in &names {
        let flip = |folder: &Path| {
            let mut bytes = std::fs::read(folder.join(name)).unwrap();
            let place = bytes.len() / 2;
            bytes[place] ^= 4;
            std::fs::write(folder.join(name), bytes).unwrap();
        };
        let (good, printed) = audit(&honest, &flip);
        assert!(!good, "a bit of {} is flipped: {printed}", name.display());
    }
    type Change = fn(&mut Copy);
    let changes: [(&str, Change); 9] = [
        ("dropped", |copy| drop((copy.entries.remove(90), copy.bodies.remove(90)))),
        ("twice", |copy| {
            copy.entries.insert(90, copy.entries[90].clone());
            copy.bodies.insert(90, copy.bodies[90].clone());
        }),
        ("swapped", |copy| {
            copy.entries.swap(90, 91);
            copy.bodies.swap(90, 91);
        }),
        ("cut", |copy| drop((copy.entries.pop(), copy.bodies.pop()))),
        ("replaced", |copy| copy.entries[90] = copy.entries[91].clone()),
        ("a body gone to another", |copy| {
            let pair = copy.bodies.windows(2).position(|pair| pair[0] != pair[1] && !pair[0].is_empty()).unwrap();
            copy.bodies.swap(pair, pair + 1);
        }),
        ("an archived checkpoint under another size", |copy| copy.archive[0].0 = 11),
        ("the epoch published by the new policy alone", |copy| drop(copy.archive.remove(2))),
        ("the archive cut", |copy| drop(copy.archive.pop())),
    ];
    for (what, change) in changes {
        let mut copy = copy_of(&day);
        change(&mut copy);
        let (good, printed) = audit(&copy, &|_| {});
        assert!(!good, "{what}: {printed}");
    }
}

/// Under rules version 2, time may step back, but only by more than the allowed difference between clocks.
#[test]
#[ignore = ".ci/run: needs the Python checker's packages"]
fn an_independent_checker_audits_a_ledger_of_version_2() {
    let python = checker_python();
    let day = Day::version_2();
    let digest = day.world.state.election_id().to_string();
    let copy = copied_from_genesis_nodes(&day);
    let audit = |copy: &Copy| {
        let folder = tempfile::tempdir().unwrap();
        copy.write(folder.path());
        check(&python, &["audit", folder.path().to_str().unwrap(), &digest])
    };
    let (good, printed) = audit(&copy);
    assert!(good && printed.contains("; 0 verdicts taken over"), "{printed}");
    let withheld = Copy { bodies: vec![Vec::new(); copy.entries.len()], ..copied_from_genesis_nodes(&day) };
    let (good, printed) = audit(&withheld);
    assert!(good && !printed.contains("; 0 verdicts taken over"), "{printed}");
    // Keep the verdicts, but date the last entry one millisecond before its predecessor.
    let mut back = copy;
    let last = back.entries.len() - 1;
    let mut entry = Entry::from_bytes(&back.entries[last]).unwrap();
    entry.time_ms = Entry::from_bytes(&back.entries[last - 1]).unwrap().time_ms - 1;
    back.entries[last] = entry.to_bytes();
    let (good, printed) = audit(&back);
    assert!(!good && printed.contains("sequenced time goes back"), "{printed}");
}

/// Evidence that refers to a copy of the ledger verifies only with an honest copy.
#[test]
#[ignore = ".ci/run: needs the Python checker's packages"]
fn an_independent_checker_verifies_evidence_against_a_copy() {
    let python = checker_python();
    let day = Day::whole();
    let digest = day.world.state.election_id().to_string();
    let vectors = Path::new(env!("CARGO_MANIFEST_DIR")).join("vectors/json/evidence.json");
    let vectors: Value = serde_json::from_slice(&std::fs::read(vectors).unwrap()).unwrap();
    let what = "4: the entries are in a copy, which is not at hand";
    let case = vectors["evidence"].as_array().unwrap().iter().find(|case| case["what"] == what).unwrap();
    let folder = tempfile::tempdir().unwrap();
    let file = folder.path().join("evidence");
    let copied = folder.path().join("copy");
    std::fs::write(&file, hex::decode(case["evidence"].as_str().unwrap()).unwrap()).unwrap();
    let file = file.to_str().unwrap();
    let place = copied.to_str().unwrap();
    let mut copy = copy_of(&day);
    copy.write(&copied);
    let (good, printed) = check(&python, &["evidence", file, &digest, place]);
    assert!(good && printed.contains("holds; convicted: ['"), "{printed}");
    assert!(!check(&python, &["evidence", file, &digest]).0);
    let last = copy.entries[4].len() - 1;
    copy.entries[4][last] ^= 1;
    copy.write(&copied);
    let (good, printed) = check(&python, &["evidence", file, &digest, place]);
    assert!(!good && printed.contains("not the entries that the checkpoint covers"), "{printed}");
}
