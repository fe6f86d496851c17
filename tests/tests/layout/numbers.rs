//! Checks that the product neither shows nor reads a station's number in records, or a candidate's position, where
//! the compiler cannot tell. People know them by codes and ballot numbers, which the numbers can be mistaken for.

use super::imports::tokenize;
use std::collections::BTreeMap;
use std::path::Path;

const FOLDERS: [&str; 3] = ["client", "ledger/support", "node/site"];

/// The files that convert such a number themselves, with how often. Elsewhere, use `tamga_labels`.
const REVIEWED: &[(&str, usize)] = &[
    // Addresses, JSON, file names and files that only programs read.
    ("client/apps/commission/src/service/evidence.rs", 1),
    ("client/apps/inbox/src/pages/copies.rs", 1),
    ("client/src/bin/tamga/commands/results/anomalies.rs", 1),
    ("client/verify/src/report/export.rs", 1),
    ("node/site/src/by_station.rs", 1),
    // These write the definition, which gives the numbers.
    ("client/author/src/election/result_settings.rs", 1),
    ("client/workflows/src/define/counting.rs", 1),
];

/// Counts the conversions between text and a station's number or a position, before a file's tests.
fn count_conversions(source: &str) -> usize {
    let tokens = tokenize(source);
    let tokens: Vec<&str> = tokens.iter().map(String::as_str).collect();
    let end = tokens.windows(3).position(|next| next == ["mod", "tests", "{"]).unwrap_or(tokens.len());
    let has_options = tokens.windows(3).any(|next| next == ["[", "arg", "("]);
    let is_conversion = |at: &usize| match tokens[*at..end] {
        ["station" | "position", ".", "to_string" | "parse", ..] => true,
        // A splice at the start of an HTML element, or after another splice.
        ["{" | ")", "(", _, ".", "station" | "position", ")", ..] => true,
        ["station", ":", "u32", ..] | ["station", ":", "Option" | "Vec", "<", "u32", ..] => has_options,
        _ => false,
    };
    (0..end).filter(is_conversion).count()
}

#[test]
fn every_conversion_of_an_internal_number_has_been_reviewed() {
    let root = Path::new(env!("CARGO_MANIFEST_DIR")).join("..");
    let mut found = BTreeMap::new();
    let mut pending = FOLDERS.map(|folder| root.join(folder)).to_vec();
    while let Some(path) = pending.pop() {
        if path.file_stem().is_some_and(|stem| ["tests", "benches", "target"].iter().any(|other| stem == *other)) {
            continue;
        }
        if path.is_dir() {
            pending.extend(path.read_dir().unwrap().map(|entry| entry.unwrap().path()));
        } else if path.extension().is_some_and(|extension| extension == "rs") {
            let name = path.strip_prefix(&root).unwrap().to_str().unwrap().to_owned();
            found.insert(name, count_conversions(&std::fs::read_to_string(&path).unwrap()));
        }
    }
    found.retain(|_, count| *count > 0);
    let reviewed: BTreeMap<String, usize> = REVIEWED.iter().map(|(name, count)| ((*name).to_owned(), *count)).collect();
    assert_eq!(found, reviewed, "check that people neither see nor type these numbers");
}

#[test]
fn conversion_is_found_however_it_is_written() {
    for (source, expected) in [
        ("fn f() { unit.station.to_string(); one.position.to_string(); station.parse::<u32>() }", 3),
        ("fn f() { html! { td { (one.position) } td { (name) \" \" (copy.station) } } }", 2),
        ("struct A { #[arg(long)] station: Option<u32> } struct B { #[arg(long)] station: u32 }", 2),
        ("struct A { station: u32 } fn f() { html! { a value=(one.station) { (name(one.station)) } } }", 0),
        ("mod tests { fn f() { station.to_string() } }", 0),
    ] {
        assert_eq!(count_conversions(source), expected, "{source}");
    }
}
