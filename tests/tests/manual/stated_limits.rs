//! Compares the limits that the manual states with the constants that enforce them.

use super::repository;
use std::collections::BTreeMap;
use tamga_author::election::{FORM_LINES_MAX, STATIONS_MAX};
use tamga_import::table::members::MEMBERS_MAX;
use tamga_ledger::definition::{CANDIDATES_MAX, CONSTITUENCIES_MAX, SEATS_MAX, TERRITORIES_MAX};
use tamga_ledger::hidden::{HOLDERS_MAX, THRESHOLD_MAX};

fn read_file(path: &str) -> String {
    std::fs::read_to_string(repository().join(path)).unwrap_or_else(|error| panic!("{path}: {error}"))
}

/// Reads a constant from its source file, because its crate does not export it. The value must be an integer literal or
/// a product of them.
fn read_constant(path: &str, name: &str) -> usize {
    let source = read_file(path);
    let (_, rest) = source.split_once(&format!("const {name}:")).unwrap_or_else(|| panic!("{path} has no {name}"));
    let value = rest.split(['=', ';']).nth(1).unwrap();
    let parse = |factor: &str| factor.trim().replace('_', "").parse::<usize>();
    value.split('*').map(parse).product::<Result<_, _>>().unwrap_or_else(|_| panic!("{path}: {name} ={value}"))
}

#[test]
fn table_of_sizes_matches_the_constants() {
    let page = read_file("docs/limits.md");
    let rows = page.lines().skip_while(|line| *line != "| quantity | at most |").skip(2);
    let cells = rows.map_while(|row| row.strip_prefix("| ")?.strip_suffix(" |")?.split_once(" | "));
    let stated: BTreeMap<&str, usize> =
        cells.map(|(quantity, value)| (quantity, value.replace(',', "").parse().unwrap())).collect();
    let part_bytes = read_constant("client/author/src/author/definition.rs", "PART_CONTENT_BYTES_MAX");
    let table_rows = "client/import/src/protocols/rows.rs";
    let enforced = BTreeMap::from([
        ("constituencies", CONSTITUENCIES_MAX),
        ("candidates in a constituency", CANDIDATES_MAX),
        ("territories", TERRITORIES_MAX),
        ("stations", STATIONS_MAX),
        (
            "mobile boxes of a station (`mobile_units`)",
            read_constant("client/author/src/election/lists.rs", "UNITS_MAX"),
        ),
        ("desks in a polling room", read_constant("client/enrolment/src/request.rs", "DESKS_MAX")),
        ("members of a station who can be imported and enrolled", MEMBERS_MAX),
        ("lines of a protocol form", FORM_LINES_MAX),
        ("records in a definition", read_constant("client/author/src/election/plan.rs", "PARTS_MAX")),
        ("KiB in each of those records", part_bytes / 1024),
        ("holders", HOLDERS_MAX),
        ("holders needed to open a total", THRESHOLD_MAX.into()),
        ("proofs of one hidden count", read_constant("ledger/src/rules/remote/proofs.rs", "CELL_PROOFS_MAX")),
        ("protocols in a table for `tamga analyse`", read_constant(table_rows, "KEPT_ROWS_MAX")),
        ("figures in that table", read_constant(table_rows, "KEPT_FIGURES_MAX")),
        ("constituencies in that table", read_constant("client/analysis/src/table.rs", "CONSTITUENCIES_MAX")),
    ]);
    assert_eq!(stated, enforced, "docs/limits.md is on the left, and the code on the right");
}

#[test]
fn limits_in_sentences_match_the_constants() {
    let file_desks = read_constant("client/author/src/election/limits.rs", "DESKS_MAX");
    let desks = read_constant("client/enrolment/src/request.rs", "DESKS_MAX");
    let voter_guesses = read_constant("client/registry/src/server/limit.rs", "MISSES_PER_VOTER_MAX");
    let guesses = read_constant("client/registry/src/server/limit.rs", "MISSES_MAX");
    for (page, sentence) in [
        ("docs/limits.md", format!("up to {file_desks} `desks` and {SEATS_MAX} `seats`")),
        ("docs/guides/station.md", format!("up to {desks} desks")),
        ("docs/guides/registry.md", format!("{voter_guesses} wrong guesses about one voter, and {guesses} in total")),
    ] {
        let text = read_file(page).split_whitespace().collect::<Vec<_>>().join(" ");
        assert!(text.contains(&sentence), "{page} must say: {sentence}");
    }
}
