//! Checks the project's size against `.ci/ceilings.toml`. Only files that git tracks count.

use super::{repository, tamga, tamga_node_arguments};
use clap::{Command, CommandFactory as _};
use std::collections::BTreeMap;

const ITEM_KEYWORDS: [&str; 7] = ["fn", "struct", "enum", "trait", "type", "const", "static"];

/// Returns the path and text of each tracked file that matches one of the patterns.
fn read_tracked(patterns: &[&str]) -> Vec<(String, String)> {
    let mut git = std::process::Command::new("git");
    let listing = git.args(["ls-files", "-z"]).args(patterns).current_dir(repository()).output().unwrap();
    assert!(listing.status.success() && !listing.stdout.is_empty(), "git lists no {patterns:?}: {listing:?}");
    let read = |path: &str| Some((path.to_owned(), std::fs::read_to_string(repository().join(path)).ok()?));
    str::from_utf8(&listing.stdout).unwrap().split_terminator('\0').filter_map(read).collect()
}

/// Counts the `pub` items of one file. Fields, modules and imports do not count.
fn count_public_items(source: &str) -> usize {
    let declarations = source.lines().filter_map(|line| line.trim_start().strip_prefix("pub "));
    let keywords = declarations.filter_map(|rest| rest.trim_start_matches("async ").split(' ').next());
    keywords.filter(|keyword| ITEM_KEYWORDS.contains(keyword)).count()
}

/// Counts the public items of the product's libraries.
fn count_library_items(sources: &[(String, String)]) -> usize {
    let is_library = |path: &str| {
        !path.starts_with("simulations/")
            && !path.split('/').any(|folder| ["tests", "benches", "examples", "bin"].contains(&folder))
    };
    sources.iter().filter(|(path, _)| is_library(path)).map(|(_, source)| count_public_items(source)).sum()
}

fn count_commands(command: &Command) -> usize {
    command.get_subcommands().map(|command| 1 + count_commands(command)).sum()
}

#[test]
#[ignore = ".ci/run: needs git"]
fn project_stays_below_its_ceilings() {
    let sources = read_tracked(&["*.rs"]);
    let pages = read_tracked(&[":(glob)*.md", "docs/*.md", ":!*.ru.md", ":!*.ky.md"]);
    let figures = [
        ("rust_lines", sources.iter().map(|(_, source)| source.lines().count()).sum()),
        ("public_items", count_library_items(&sources)),
        ("manual_words", pages.iter().map(|(_, page)| page.split_whitespace().count()).sum()),
        ("packages", read_tracked(&["Cargo.lock"])[0].1.matches("[[package]]").count()),
        (
            "commands",
            count_commands(&tamga::Arguments::command()) + count_commands(&tamga_node_arguments::Arguments::command()),
        ),
    ];
    let ceilings: BTreeMap<String, usize> = toml::from_str(include_str!("../../../.ci/ceilings.toml")).unwrap();
    println!("{figures:?}");
    let exceeded: Vec<_> = figures.iter().filter(|(name, figure)| *figure > ceilings[*name]).collect();
    assert!(exceeded.is_empty(), "{exceeded:?} exceed .ci/ceilings.toml: delete what your change replaces");
}

#[test]
fn hidden_items_are_counted_and_fields_are_not() {
    let source = "pub struct A {\n    pub b: u8,\n}\n#[doc(hidden)]\n#[must_use]\npub fn c() {}\npub async fn d() {}\n";
    assert_eq!(count_public_items(source), 3);
}
