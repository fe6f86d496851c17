//! `docs/reference/reliability.md` and `SECURITY.md` name the test behind each claim. This checks that every linked
//! file exists and contains the named test.

#![allow(clippy::unwrap_used, reason = "test code")]

mod layout;

use std::collections::BTreeSet;
use std::path::Path;

/// Returns the text and the target of each link in a Markdown document.
fn links(text: &str) -> Vec<(&str, &str)> {
    let after = text.split("](").skip(1).map(|rest| rest.split(')').next().unwrap_or_default());
    let shown = text.split("](").map(|before| before.rsplit('[').next().unwrap_or_default());
    shown.zip(after).collect()
}

/// Describes the problem with a link in a document in `folder`, if there is one. External links are not checked.
fn fault(folder: &Path, shown: &str, target: &str) -> Option<String> {
    if target.contains("://") || target.starts_with('#') {
        return None;
    }
    let path = folder.join(target.split('#').next().unwrap_or_default());
    if !path.exists() {
        return Some(format!("{target} does not exist"));
    }
    let name = shown.trim_matches('`').rsplit("::").next().unwrap_or_default();
    let is_name = name.contains('_') && name.chars().all(|c| c.is_ascii_alphanumeric() || c == '_');
    if !is_name || path.extension().is_none_or(|extension| extension != "rs") {
        return None;
    }
    let holds = std::fs::read_to_string(&path).unwrap().contains(&format!("fn {name}("));
    (!holds).then(|| format!("{target} holds no test {name}"))
}

fn faults(folder: &Path, text: &str) -> Vec<String> {
    links(text).into_iter().filter_map(|(shown, target)| fault(folder, shown, target)).collect()
}

/// Checks a document's links, and returns its text and the number of tests that it names.
fn named_tests(document: &str) -> (String, usize) {
    let path = Path::new(env!("CARGO_MANIFEST_DIR")).join("..").join(document);
    let text = std::fs::read_to_string(&path).unwrap();
    let found = faults(path.parent().unwrap(), &text);
    assert!(found.is_empty(), "{found:#?}");
    let named: BTreeSet<&str> =
        links(&text).into_iter().map(|(shown, _)| shown).filter(|shown| shown.starts_with('`')).collect();
    let count = named.len();
    (text, count)
}

#[test]
fn every_test_that_the_table_of_faults_names_exists() {
    let (_, named) = named_tests("docs/reference/reliability.md");
    assert!(named >= 30, "only {named} tests are named");
}

#[test]
fn every_test_that_the_table_of_threats_names_exists() {
    let (text, named) = named_tests("SECURITY.md");
    assert!(named >= 30, "only {named} tests are named");
    // Each threat has a test, in the table's third column.
    let rows = text.lines().skip_while(|line| !line.starts_with("| threat |")).skip(2);
    for row in rows.take_while(|line| line.starts_with('|')) {
        let shown = row.split('|').nth(3).unwrap_or_default();
        assert!(shown.contains("](") && row.matches('|').count() == 5, "no test shows this defence: {row}");
    }
}

#[test]
fn missing_cited_test_is_detected() {
    let here = Path::new(env!("CARGO_MANIFEST_DIR")).join("tests");
    assert!(faults(&here, "[`missing_cited_test_is_detected`](reliability.rs), [x](https://example.org)").is_empty());
    assert_eq!(faults(&here, "[`nobody_wrote_this`](reliability.rs)").len(), 1);
    assert_eq!(faults(&here, "see [here](nowhere.rs)").len(), 1);
}

#[test]
fn every_test_file_is_compiled() {
    let here = Path::new(env!("CARGO_MANIFEST_DIR"));
    let manifest = std::fs::read_to_string(here.join("Cargo.toml")).unwrap();
    let read = |file: &str| std::fs::read_to_string(here.join(file)).unwrap();
    let roots = read("tests/stories.rs") + &read("tests/reliability.rs");
    for entry in std::fs::read_dir(here.join("tests")).unwrap() {
        let name = entry.unwrap().file_name().into_string().unwrap();
        let Some(name) = name.strip_suffix(".rs") else { continue };
        let known = manifest.contains(&format!("name = \"{name}\"")) || roots.contains(&format!("mod {name};"));
        assert!(known, "tests/stories.rs has no `mod {name};`: its tests never run");
    }
}
