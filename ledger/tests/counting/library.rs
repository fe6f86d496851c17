//! Compares the seats of lists, and their ties, with a library that somebody else wrote.

use super::*;
use std::process::Command;
use tamga_ledger::tally::Outcome;
use tamga_test_election::tools::checker_python;

#[test]
#[ignore = ".ci/run: needs Python"]
fn seeded_elections_agree_with_an_independent_library() {
    let mut below = dice(3);
    let mut cases = Vec::new();
    for method in ["dhondt", "largest-remainder"].repeat(1_000) {
        // Few votes give many ties. With at most nine lists, the largest passes every threshold here.
        let scale = [8, 100, 50_000_000][below(3) as usize];
        let votes: Vec<u64> = (0..=below(9)).map(|place| below(scale) + u64::from(place == 0)).collect();
        let seats_max = [10, 10, 150][below(3) as usize];
        cases.push((method, votes, 1 + below(seats_max) as u32, below(11)));
    }
    let file = tempfile::NamedTempFile::new().unwrap();
    std::fs::write(&file, serde_json::to_vec(&cases).unwrap()).unwrap();
    let output =
        Command::new(checker_python()).args(["-c", include_str!("library.py")]).arg(file.path()).output().unwrap();
    assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
    let answers: Vec<Option<Vec<u32>>> = serde_json::from_slice(&output.stdout).unwrap();
    assert_eq!(answers.len(), cases.len());
    assert!(answers.iter().filter(|answer| answer.is_none()).count() > 100, "too few ties");
    for ((method, votes, all, threshold), answer) in cases.into_iter().zip(answers) {
        let rule = format!("closed-lists method={method} threshold={threshold}%");
        let counted = count(&rule, all, exact(&[&votes[..], &[0, 7]].concat()));
        assert_eq!((counted.outcome != Outcome::Tied).then(|| seats(&counted)), answer, "{rule}: {all} for {votes:?}");
    }
}
