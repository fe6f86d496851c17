//! Checks of the repository's text: relative links in Markdown resolve, and Rust comments fit in 120 columns.

use super::repository;
use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;
use std::process::Command;
use tamga_tests::faults::needs::skipped;

const COMMENT_WIDTH_MAX: usize = 120;

/// These programs are frozen, because they show that code written against older releases still compiles.
const FROZEN_FOLDER: &str = "tests/tests/promises/";

/// Returns the path and text of each tracked file that matches `pattern`. Outside a git checkout, `test` is skipped.
fn read_tracked(pattern: &str, test: &str) -> Vec<(String, String)> {
    let listing = Command::new("git").args(["ls-files", "-z", "--", pattern]).current_dir(repository()).output();
    let Some(listing) = listing.ok().filter(|output| output.status.success() && !output.stdout.is_empty()) else {
        skipped(test, "git cannot list the tracked files");
        return Vec::new();
    };
    let paths = String::from_utf8(listing.stdout).unwrap();
    // Git still lists a deleted file until the deletion is staged.
    let existing = paths.split_terminator('\0').filter(|path| repository().join(path).exists());
    existing.map(|path| (path.to_owned(), std::fs::read_to_string(repository().join(path)).unwrap())).collect()
}

/// Returns the numbered lines of a Markdown page that are outside fenced code blocks.
fn prose_lines(text: &str) -> impl Iterator<Item = (usize, &str)> {
    let mut is_in_block = false;
    (1..).zip(text.lines()).filter(move |(_, line)| {
        let is_fence = line.trim_start().starts_with("```");
        is_in_block ^= is_fence;
        !is_fence && !is_in_block
    })
}

/// Returns the text between each `start` and the next `end`.
fn delimited<'a>(line: &'a str, start: &'a str, end: char) -> impl Iterator<Item = &'a str> {
    line.split(start).skip(1).filter_map(move |rest| Some(rest.split_once(end)?.0))
}

/// Returns the line number and target of every inline link, image, link definition and HTML link on a page.
fn link_targets(text: &str) -> Vec<(usize, String)> {
    let mut targets = Vec::new();
    for (number, line) in prose_lines(text) {
        // With an odd number of backticks, a code span continues on another line, so its extent is unknown.
        let step = if line.matches('`').count().is_multiple_of(2) { 2 } else { 1 };
        let line: String = line.split('`').step_by(step).collect();
        let definition = line.strip_prefix('[').and_then(|rest| rest.split_once("]: "));
        let definition = definition.filter(|(label, _)| !label.starts_with('^') && !label.contains(']'));
        let html = delimited(&line, " href=\"", '"').chain(delimited(&line, " src=\"", '"'));
        let all = delimited(&line, "](", ')').chain(html).chain(definition.map(|(_, target)| target));
        // A title may follow the target.
        let without_title = all.filter_map(|target| target.split_whitespace().next());
        targets.extend(without_title.map(|target| (number, target.to_owned())));
    }
    targets
}

/// Converts a heading to its anchor in the same way as GitHub.
fn slug(heading: &str) -> String {
    let mut parts = heading.split("](");
    let mut text = parts.next().unwrap_or_default().to_owned();
    text.extend(parts.map(|rest| rest.split_once(')').map_or(rest, |(_, after_target)| after_target)));
    let text = text.trim().to_lowercase().replace(' ', "-");
    text.chars().filter(|letter| letter.is_alphanumeric() || matches!(letter, '-' | '_')).collect()
}

/// Returns a page's anchors: one for each heading, and those that HTML attributes define.
fn anchors(text: &str) -> BTreeSet<String> {
    let mut anchors = BTreeSet::new();
    let mut uses: BTreeMap<String, usize> = BTreeMap::new();
    for (_, line) in prose_lines(text) {
        anchors.extend(delimited(line, " id=\"", '"').chain(delimited(line, " name=\"", '"')).map(str::to_owned));
        if line.starts_with('#')
            && let Some(heading) = line.trim_start_matches('#').strip_prefix(' ')
        {
            let slug = slug(heading);
            let earlier = uses.entry(slug.clone()).or_default();
            anchors.insert(if *earlier == 0 { slug } else { format!("{slug}-{earlier}") });
            *earlier += 1;
        }
    }
    anchors
}

/// Describes each relative link on `page` whose file or anchor does not exist.
fn broken_links(page: &str, text: &str) -> Vec<String> {
    let folder = repository().join(Path::new(page).parent().unwrap());
    let is_external = |target: &str| target.contains("://") || target.starts_with("mailto:");
    let resolves = |target: &str| match target.split_once('#') {
        Some(("", anchor)) => anchors(text).contains(anchor),
        Some((file, anchor)) if file.ends_with(".md") => {
            std::fs::read_to_string(folder.join(file)).is_ok_and(|other| anchors(&other).contains(anchor))
        }
        Some((file, _)) => folder.join(file).exists(),
        None => folder.join(target).exists(),
    };
    let broken = link_targets(text).into_iter().filter(|(_, target)| !is_external(target) && !resolves(target));
    broken.map(|(number, target)| format!("{page}:{number}: {target}")).collect()
}

/// Returns whether a line is a comment that should be wrapped. Table rows and URLs cannot be.
fn is_wide_comment(line: &str) -> bool {
    let can_wrap = !line.contains('|') && !line.contains("http");
    line.trim_start().starts_with("//") && line.chars().count() > COMMENT_WIDTH_MAX && can_wrap
}

#[test]
fn every_relative_link_and_anchor_resolves() {
    let pages = read_tracked("*.md", "every_relative_link_and_anchor_resolves");
    let broken: Vec<String> = pages.iter().flat_map(|(page, text)| broken_links(page, text)).collect();
    assert!(broken.is_empty(), "these links are broken:\n{}", broken.join("\n"));
}

#[test]
fn a_broken_link_is_named_with_its_page_and_line() {
    let text = "# Step 1: `tamga` keys\n## Участок\n## Участок\n\
                [a](#step-1-tamga-keys) [b](#участок-1) [`c`](../README.md \"title\") [d](https://example.org/x)\n\
                `[code](nowhere.md)`\n```\n[block](nowhere.md)\n# Not a heading\n```\n\
                [e](nowhere.md) ![f](nowhere.png) [g](#not-a-heading) [h](../README.md#nowhere)\n\
                [i]: missing.md\n";
    let expected = [
        "docs/page.md:10: nowhere.md",
        "docs/page.md:10: nowhere.png",
        "docs/page.md:10: #not-a-heading",
        "docs/page.md:10: ../README.md#nowhere",
        "docs/page.md:11: missing.md",
    ];
    assert_eq!(broken_links("docs/page.md", text), expected);
}

#[test]
fn no_comment_is_wider_than_120_characters() {
    let mut wide = Vec::new();
    for (path, text) in read_tracked("*.rs", "no_comment_is_wider_than_120_characters") {
        if !path.starts_with(FROZEN_FOLDER) {
            let lines = (1..).zip(text.lines()).filter(|(_, line)| is_wide_comment(line));
            wide.extend(lines.map(|(number, _)| format!("{path}:{number}")));
        }
    }
    assert!(wide.is_empty(), "wrap these comments at {COMMENT_WIDTH_MAX} characters:\n{}", wide.join("\n"));
}

#[test]
fn comment_width_counts_characters_and_exempts_tables_and_urls() {
    let longest = format!("    /// {}", "ы".repeat(112));
    assert!(!is_wide_comment(&longest));
    assert!(is_wide_comment(&format!("{longest}.")));
    assert!(!is_wide_comment(&format!("{longest} |")));
    assert!(!is_wide_comment(&format!("{longest} https://example.org")));
    assert!(!is_wide_comment(&format!("let text = \"{longest}\";")));
}
