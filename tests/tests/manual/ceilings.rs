//! Checks the project's size against `.ci/ceilings.toml`. Only files that git tracks count.

use super::{repository, tamga};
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

/// Counts the `pub` items of one file that are not marked `#[doc(hidden)]`. Fields, modules and imports do not count.
fn count_public_items(source: &str) -> usize {
    let mut is_hidden = false;
    let mut count = 0;
    for line in source.lines().map(str::trim_start).take_while(|line| *line != "#![doc(hidden)]") {
        let keyword = line.strip_prefix("pub ").and_then(|rest| rest.trim_start_matches("async ").split(' ').next());
        count += usize::from(!is_hidden && keyword.is_some_and(|keyword| ITEM_KEYWORDS.contains(&keyword)));
        is_hidden = line == "#[doc(hidden)]" || (is_hidden && line.starts_with("#["));
    }
    count
}

/// Counts the documented items of the product's libraries.
fn count_library_items(sources: &[(String, String)]) -> usize {
    let hidden = sources.iter().filter(|(_, source)| source.contains("#![doc(hidden)]"));
    let hidden_crates: Vec<&str> = hidden.filter_map(|(path, _)| path.strip_suffix("lib.rs")).collect();
    let is_library = |path: &str| {
        !["simulations/", "fuzz/"].iter().chain(&hidden_crates).any(|folder| path.starts_with(folder))
            && !path.split('/').any(|folder| ["tests", "benches", "examples", "bin"].contains(&folder))
    };
    sources.iter().filter(|(path, _)| is_library(path)).map(|(_, source)| count_public_items(source)).sum()
}

fn count_visible_commands(command: &Command) -> usize {
    let visible = command.get_subcommands().filter(|command| !command.is_hide_set());
    visible.map(|command| 1 + count_visible_commands(command)).sum()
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
        ("visible_commands", count_visible_commands(&tamga::Arguments::command())),
    ];
    let ceilings: BTreeMap<String, usize> = toml::from_str(include_str!("../../../.ci/ceilings.toml")).unwrap();
    println!("{figures:?}");
    let exceeded: Vec<_> = figures.iter().filter(|(name, figure)| *figure > ceilings[*name]).collect();
    assert!(exceeded.is_empty(), "{exceeded:?} exceed .ci/ceilings.toml: delete what your change replaces");
}

#[test]
fn hidden_items_and_fields_are_not_counted() {
    let source = "pub struct A {\n    pub b: u8,\n}\n#[doc(hidden)]\n#[must_use]\npub fn c() {}\npub async fn d() {}\n";
    assert_eq!(count_public_items(source), 2);
    assert_eq!(count_public_items(&format!("#![doc(hidden)]\n{source}")), 0);
}
