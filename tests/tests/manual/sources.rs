//! Checks of the repository's text: relative links in Markdown resolve, Rust comments fit in 120 columns, and each
//! ignored test says who runs it.

use super::repository;
use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;

const COMMENT_WIDTH_MAX: usize = 120;

/// Folders of build output and installed packages. Hidden folders are left out too.
const GENERATED_FOLDERS: [&str; 4] = ["generated", "target", "node_modules", "demo-data"];

/// Returns the path and text of each of the repository's files whose name ends in `suffix`.
fn read_sources(suffix: &str) -> Vec<(String, String)> {
    let mut sources = Vec::new();
    let mut folders = vec![String::new()];
    while let Some(folder) = folders.pop() {
        for entry in std::fs::read_dir(repository().join(&folder)).unwrap().map(Result::unwrap) {
            let name = entry.file_name().to_string_lossy().into_owned();
            if !entry.file_type().unwrap().is_dir() {
                if name.ends_with(suffix) {
                    sources.push((format!("{folder}{name}"), std::fs::read_to_string(entry.path()).unwrap()));
                }
            } else if !name.starts_with('.') && !GENERATED_FOLDERS.contains(&name.as_str()) {
                folders.push(format!("{folder}{name}/"));
            }
        }
    }
    assert!(sources.len() > 10, "only {} files end in {suffix}", sources.len());
    sources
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
    let pages = read_sources(".md");
    let broken: Vec<String> = pages.iter().flat_map(|(page, text)| broken_links(page, text)).collect();
    assert!(broken.is_empty(), "these links are broken:\n{}", broken.join("\n"));
}

#[test]
fn broken_link_is_reported_with_its_page_and_line() {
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
    for (path, text) in read_sources(".rs") {
        let lines = (1..).zip(text.lines()).filter(|(_, line)| is_wide_comment(line));
        wide.extend(lines.map(|(number, _)| format!("{path}:{number}")));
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

/// `.ci/tests` selects tests by these prefixes, so a test with any other reason would silently never run.
#[test]
fn every_ignored_test_names_its_level_and_reason() {
    let prefixes = [".ci/run: ", ".ci/release: ", ".ci/release stories: ", ".ci/upgrade: ", "manual: "]
        .map(|level| format!("#[ignore = \"{level}"));
    let sources = read_sources(".rs");
    let mut ignored = 0;
    for (path, text) in &sources {
        let lines: Vec<&str> = text.lines().map(str::trim_start).collect();
        for &[before, attribute, after] in lines.windows(3).filter_map(|three| three.first_chunk()) {
            if !attribute.starts_with("#[ignore") {
                continue;
            }
            assert!(prefixes.iter().any(|prefix| attribute.starts_with(prefix)), "{path}: {attribute}");
            let is_test = before.starts_with("#[test]") || before.starts_with("#[tokio::test");
            let is_last = after.trim_start_matches("async ").starts_with("fn ");
            assert!(is_test && is_last, "{path}: `#[ignore]` must be between `#[test]` and the function: {after}");
            ignored += 1;
        }
    }
    assert!(ignored > 0);
}

/// Cargo enables features for the selected packages only, so `--package` would compile most libraries again.
#[test]
fn every_documented_test_command_reuses_the_workspace_build() {
    let command = ["cargo", "test "].join(" ");
    let aliases = std::fs::read_to_string(repository().join(".cargo/config.toml")).unwrap();
    let aliases = (".cargo/config.toml".to_owned(), aliases.replace("\"test ", &command));
    for (path, text) in [read_sources(".md"), read_sources(".rs"), vec![aliases]].concat() {
        for arguments in text.split(&command).skip(1) {
            // Measurements need a release build anyway.
            let shared = ["--workspace", "--package tamga-features", "--release"];
            let is_shared = shared.iter().any(|selection| arguments.starts_with(selection));
            assert!(is_shared, "{path}: {command}{}", arguments.lines().next().unwrap_or_default());
        }
    }
}
