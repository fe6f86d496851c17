//! Checks the audit's findings for every planted error.

#![allow(clippy::unwrap_used, reason = "a test")]

use std::path::Path;
use std::process::Command;
use tamga_ledger::audit::{Class, Report};
use tamga_ledger::ids::ElectionId;
use tamga_planted::{Due, Error, Set};
use tamga_test_election::copy::{Files, write};
use tamga_verify::source::{FetchOutcome, Resource, Source, SourceError};
use tamga_verify::verify::{Refutation, VerifyError, audit, open_for_audit};
use tamga_words::Language;

/// An in-memory copy of a ledger.
struct Folder<'a>(&'a Files);

impl Source for Folder<'_> {
    fn fetch(&self, resource: &Resource) -> Result<FetchOutcome, SourceError> {
        Ok(self.0.get(&resource.to_string()).cloned().map_or(FetchOutcome::Absent, FetchOutcome::Found))
    }

    fn find(&self, _: &tamga_ledger::ids::RecordId) -> Result<Option<tamga_ledger::tree::LeafIndex>, SourceError> {
        Ok(None)
    }

    fn name(&self) -> &str {
        "copy"
    }
}

fn run_audit(files: &Files, genesis: &ElectionId) -> Result<Report, VerifyError> {
    let folder = Folder(files);
    let opened = open_for_audit(&folder, genesis)?;
    Ok(audit(&opened, |_, _| {})?.report)
}

#[test]
fn every_planted_error_is_found_and_nothing_else() {
    seeds().split_whitespace().for_each(|seed| assert_errors_are_found(&Set::from_seed(seed)));
}

#[test]
#[ignore = ".ci/release: repeats the test above under older rules"]
fn every_planted_error_of_version_3_is_found_and_nothing_else() {
    seeds().split_whitespace().for_each(|seed| assert_errors_are_found(&Set::version_3(seed)));
}

#[test]
fn every_forgery_of_version_4_is_found_and_nothing_else() {
    for seed in seeds().split_whitespace() {
        let set = Set::version_4(seed);
        assert_errors_are_found(&set);
        for copy in &set.copies {
            let report = run_audit(&copy.files, &set.genesis.parse().unwrap()).unwrap();
            assert_eq!((report.findings.len(), copy.leaf.is_some()), (1, true), "{}", copy.error.name);
        }
    }
}

/// Returns the seeds to test. Set `TAMGA_PLANTED_SEEDS="1 2 3"` to try others.
fn seeds() -> String {
    std::env::var("TAMGA_PLANTED_SEEDS").unwrap_or_else(|_| "7".to_owned())
}

/// Returns whether a planted error proves the signers dishonest, or only the copy false. `None` if it proves neither.
fn expected_blame(error: &Error) -> Option<bool> {
    match error.name {
        "entry-changed" | "genesis-changed" | "entries-swapped" | "voter-changed" | "signature-borrowed"
        | "tile-changed" => Some(false),
        "entries-cut" | "entries-more" | "body-left-out" | "lost-key" | "decision-hidden" | "checkpoint-gone"
        | "other-election" => None,
        _ => matches!(error.due, Due::Found(_)).then_some(true),
    }
}

fn assert_errors_are_found(set: &Set) {
    let genesis: ElectionId = set.genesis.parse().unwrap();
    let honest = run_audit(&set.honest, &genesis).unwrap();
    assert!(honest.ok && honest.verdicts_not_rederived == 0, "{:#?}", honest.findings);
    let mut wrong = Vec::new();
    for copy in &set.copies {
        let audited = run_audit(&copy.files, &genesis);
        let refutation = audited.as_ref().map_or_else(Refutation::from_error, Refutation::from_report);
        let blames_signers = refutation.map(|one| one.describe(Language::En).contains("dishonest signers"));
        assert_eq!(blames_signers, expected_blame(copy.error), "{}", copy.error.name);
        assert_eq!(refutation.is_some(), copy.error.due.outcome() == "refuted", "{}", copy.error.name);
        let said = match audited {
            Ok(report) => report.findings.iter().map(|one| (one.check, one.leaf)).collect(),
            Err(error) => vec![(error.check().unwrap_or_else(|| panic!("{}: {error}", copy.error.name)), None)],
        };
        let good = match copy.error.due {
            Due::Found(check) => {
                said.first().is_some_and(|(found, leaf)| *found == check && (copy.leaf.is_none() || *leaf == copy.leaf))
            }
            Due::Nothing(_) => said.is_empty(),
        };
        // A file that one server has changed must not incriminate the organisations that signed the ledger.
        let accused = said.iter().any(|(check, _)| check.class() == Class::Consistency);
        let good = good && (!accused || copy.error.due.accuses());
        if !good {
            wrong.push(format!(
                "{}: {:?} at {:?} was due, and found was {said:?}",
                copy.error.name, copy.error.due, copy.leaf
            ));
        }
    }
    assert!(wrong.is_empty(), "{}", wrong.join("\n"));
}

/// The independent Python checker in `tests/checker/` gives exactly the expected answers.
#[test]
#[ignore = ".ci/run: needs the Python checker's packages"]
fn the_independent_checker_finds_every_planted_error() {
    assert_checker_gives_answers(&Set::from_seed("7"));
}

#[test]
#[ignore = ".ci/run: needs the Python checker's packages"]
fn the_independent_checker_finds_every_forgery_of_version_4() {
    assert_checker_gives_answers(&Set::version_4("7"));
}

fn assert_checker_gives_answers(set: &Set) {
    let python = tamga_test_election::tools::checker_python();
    let folder = tempfile::tempdir().unwrap();
    set.write(folder.path()).unwrap();
    let checker = concat!(env!("CARGO_MANIFEST_DIR"), "/../../tests/checker");
    let mut command = Command::new(python);
    command.args(["-B", "-m", "tamga_check", "findings"]).arg(folder.path().join("ledgers")).current_dir(checker);
    let output = command.output().unwrap();
    let mut due: Vec<String> = set.answers().lines().skip(1).map(first_columns).collect();
    due.sort();
    let said: Vec<String> = String::from_utf8(output.stdout).unwrap().lines().map(str::to_owned).collect();
    assert_eq!(said, due, "{}", String::from_utf8_lossy(&output.stderr));
}

/// Returns an answer's first three columns: copy, finding and leaf.
fn first_columns(line: &str) -> String {
    line.split('\t').take(3).collect::<Vec<_>>().join("\t")
}

/// Returns the verdict that `docs/guides/test-an-auditor.md` expects of the verification page for a planted error.
fn documented_verdict(error: &str) -> &'static str {
    let page = include_str!("../../../docs/guides/test-an-auditor.md");
    let line = page.lines().find(|line| line.contains(&format!("`{error}`")));
    line.and_then(|line| line.strip_prefix("- ")?.split_once(':')).map_or("verified", |(verdict, _)| verdict)
}

/// The verification page's scripts (`tests/browser/planted.mjs`) give the verdicts that the guide lists.
#[test]
#[ignore = ".ci/run: needs Node.js"]
fn verification_page_finds_the_planted_errors_that_the_manual_lists() {
    let set = Set::from_seed("7");
    let folder = tempfile::tempdir().unwrap();
    set.write(folder.path()).unwrap();
    let last = set.honest["checkpoints/index"].split(|byte| *byte == b'\n').nth_back(1).unwrap();
    let last = std::str::from_utf8(last).unwrap().parse::<u64>().unwrap() - 1;
    let mut due = vec!["honest\tverified".to_owned()];
    let mut asked = vec!["honest:20".to_owned()];
    for (number, copy) in (1..).zip(&set.copies) {
        asked.push(format!("{number:02}:{}", copy.leaf.unwrap_or(20).min(last)));
        due.push(format!("{number:02}\t{}", documented_verdict(copy.error.name)));
    }
    let said = ask_page(&folder.path().join("ledgers"), &asked);
    let verdicts: Vec<&str> = said.lines().map(|line| line.rsplit_once('\t').unwrap().0).collect();
    assert_eq!(verdicts, due, "{said}");
}

#[test]
#[ignore = ".ci/run: needs Node.js"]
fn verification_page_accuses_no_damaged_copy() {
    let set = Set::from_seed("7");
    let folder = tempfile::tempdir().unwrap();
    std::fs::write(folder.path().join("genesis"), &set.genesis).unwrap();
    let mut asked = Vec::new();
    for (name, honest) in set.honest.iter().filter(|(name, _)| !name.starts_with("checkpoints/")) {
        let six_lines = honest.split_inclusive(|byte| *byte == b'\n').take(6).map(<[u8]>::len).sum();
        let ends = [0, 700.min(honest.len()), six_lines, honest.len() - 2];
        let cuts = ends.map(|end| honest[..end].to_vec());
        let zeroed = ends.map(|end| [&honest[..end], &vec![0; honest.len() - end]].concat());
        for damaged in cuts.into_iter().chain(zeroed).chain([b"<h1>Closed</h1>".repeat(30_000)]) {
            let copy = format!("{}-{}", asked.len(), name.replace('/', "-"));
            let mut files = set.honest.clone();
            files.insert(name.clone(), damaged);
            write(&files, &folder.path().join(&copy)).unwrap();
            asked.push(format!("{copy}:20"));
        }
    }
    let said = ask_page(folder.path(), &asked);
    assert!(said.lines().count() == asked.len() && said.contains("unchecked") && !said.contains("refuted"), "{said}");
}

/// Asks the page's scripts about each `COPY:LEAF`. Returns a line for each: the copy, the verdict and the reasons.
fn ask_page(ledgers: &Path, asked: &[String]) -> String {
    let script = concat!(env!("CARGO_MANIFEST_DIR"), "/../../tests/browser/planted.mjs");
    let output = Command::new("node").arg(script).arg(ledgers).args(asked).output().unwrap();
    assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
    String::from_utf8(output.stdout).unwrap()
}
