//! Checks the manual against the programs. `tamga` and `tamga-node` must accept every command in `README.md` and under
//! `docs/`, and `packaging/node.example.toml` must have every key with its default.
//!
//! No command is run here: the programs' argument definitions are compiled into this test, and only parse. Stories run
//! the commands from the pages' text (`tamga_tests::page`), and a test here finds the commands that no story runs.

#![allow(clippy::unwrap_used, reason = "test code")]

use clap::Parser;
use clap::error::ErrorKind;
use std::path::{Path, PathBuf};
use tamga_node::config::{Config, Limits, Log, Public};
use tamga_node::core::Tuning;
use tamga_tests::page::{Step, steps};

#[allow(dead_code, unreachable_pub, unused_imports, reason = "only the parser is used")]
#[path = "../../client/src/bin/tamga"]
mod tamga {
    // The program's module tree, reduced to its argument files.
    pub mod commands {
        pub mod args;
        pub mod analyse {
            pub mod args;
        }
        pub mod commission {
            pub mod args;
        }
        pub mod enrolment {
            pub mod args;
        }
        pub mod inbox {
            pub mod args;
            pub mod ledger_args;
        }
        pub mod monitor {
            pub mod args;
        }
        pub mod paper_audit {
            pub mod args;
            pub mod forecast_args;
            pub mod method_args;
        }
        pub mod practice {
            pub mod args;
        }
        pub mod registry {
            pub mod service_args;
        }
        pub mod results {
            pub mod args;
            pub mod protocols {
                pub mod args;
                pub mod publish_args;
            }
        }
        pub mod station {
            pub mod args;
        }
    }
    pub(crate) use commands::args::Arguments;
}

#[allow(dead_code, reason = "only the parser is used")]
#[path = "../../node/src/bin/tamga-node/arguments.rs"]
mod tamga_node_arguments;

#[path = "manual/names.rs"]
mod names;
#[path = "manual/openapi.rs"]
mod openapi;
#[path = "manual/options.rs"]
mod options;
#[path = "manual/outputs.rs"]
mod outputs;
#[path = "manual/sources.rs"]
mod sources;
#[path = "manual/stated_limits.rs"]
mod stated_limits;

/// The manual's placeholders for arguments that must be a number or a key, each with a valid value. All other words in
/// capitals are text or file names.
const PLACEHOLDERS: &[(&str, &str)] = &[
    ("NEW_DIGEST", DIGEST),
    ("DIGEST", DIGEST),
    ("SHA256", DIGEST),
    ("RECORD", DIGEST),
    ("CHAIR", KEY_ID),
    ("SECRETARY", KEY_ID),
    ("MEMBER", KEY_ID),
    ("ID", KEY_ID),
    ("LEAF", "7"),
    ("NUMBER", "7"),
    ("SECONDS", "7"),
    ("N", "7"),
    ("ROUND", DIGEST),
    ("NODE", "7"),
    ("TERRITORY", "7"),
    ("STATION", "7"),
    ("LISTED", "7"),
    ("LOCAL", "7"),
    ("VISITORS", "7"),
    ("VOTERS", "7"),
    ("SCANNED", "7"),
    ("LINES", "7"),
    ("COUNTS", "7"),
];
const DIGEST: &str = "abababababababababababababababababababababababababababababababab";
const KEY_ID: &str = "cdcdcdcdcdcdcdcdcdcdcdcdcdcdcdcd";

/// A command of the manual.
#[derive(Debug)]
struct Command {
    /// The page and line number.
    place: String,
    words: Vec<String>,
    /// Whether the command is only mentioned in a sentence, where required arguments may be left out.
    in_passing: bool,
}

fn repository() -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("..")
}

/// Returns the paths of `README.md` and of all pages under `docs/`, relative to the repository.
fn pages() -> Vec<String> {
    let mut pages = vec!["README.md".to_owned()];
    let mut folders = vec!["docs".to_owned()];
    while let Some(folder) = folders.pop() {
        for entry in std::fs::read_dir(repository().join(&folder)).unwrap() {
            let entry = entry.unwrap();
            let path = format!("{folder}/{}", entry.file_name().to_str().unwrap());
            if entry.file_type().unwrap().is_dir() {
                folders.push(path);
            } else if path.ends_with(".md") {
                pages.push(path);
            }
        }
    }
    pages.sort();
    pages
}

/// Returns every `tamga` and `tamga-node` command on a page, from `sh` blocks and from inline code.
fn commands(page: &str, text: &str) -> Vec<Command> {
    let mut found = Vec::new();
    let mut block = None;
    let mut begun: Option<(usize, String)> = None;
    for (number, line) in (1..).zip(text.lines()) {
        if let Some(mark) = line.trim_start().strip_prefix("```") {
            assert!(begun.is_none(), "{page}:{number}: the command before is not finished");
            block = if block.is_none() { Some(mark.trim() == "sh") } else { None };
            continue;
        }
        match block {
            Some(true) => {
                let (from, mut whole) = begun.take().unwrap_or((number, String::new()));
                whole.push_str(line.trim_end_matches('\\'));
                // The split fails while a quote is still open.
                let words = shlex::split(&whole).filter(|_| !line.ends_with('\\'));
                let Some(words) = words else {
                    begun = Some((from, whole + "\n"));
                    continue;
                };
                let place = format!("{page}:{from}");
                found.extend(split_commands(words).into_iter().map(|words| (place.clone(), words, false)));
            }
            Some(false) => {}
            None => {
                let spans = line.split('`').skip(1).step_by(2).filter_map(shlex::split);
                found.extend(spans.map(|words| (format!("{page}:{number}"), words, true)));
            }
        }
    }
    let ours = |words: &[String]| words.len() > 1 && matches!(words[0].as_str(), "tamga" | "tamga-node");
    let found = found.into_iter().filter(|(_, words, _)| ours(words));
    found.map(|(place, words, in_passing)| Command { place, words, in_passing }).collect()
}

/// Splits a shell line into its commands, and drops the redirections.
fn split_commands(words: Vec<String>) -> Vec<Vec<String>> {
    let mut all = vec![Vec::new()];
    let mut words = words.into_iter();
    while let Some(word) = words.next() {
        match word.as_str() {
            "|" | "&&" | ";" | "&" => all.push(Vec::new()),
            "<" | ">" => drop(words.next()),
            _ => {
                all.last_mut().unwrap().push(word.trim_end_matches(';').to_owned());
                if word.ends_with(';') {
                    all.push(Vec::new());
                }
            }
        }
    }
    all
}

/// Replaces the placeholders in a word with valid values.
fn fill_placeholders(word: &str) -> String {
    // Typed once, and then taken from the shell's variable.
    let word = &word.replace("$TAMGA_GENESIS", "DIGEST");
    let parts = word.split_inclusive(|letter: char| !(letter.is_ascii_alphanumeric() || letter == '_'));
    let filled = parts.map(|part| {
        let name = part.trim_end_matches(|letter: char| !(letter.is_ascii_alphanumeric() || letter == '_'));
        let value = PLACEHOLDERS.iter().find(|(placeholder, _)| *placeholder == name);
        value.map_or_else(|| part.to_owned(), |(_, value)| format!("{value}{}", &part[name.len()..]))
    });
    filled.collect()
}

/// Returns the error that the program's parser reports for a command, if any.
fn fault(command: &Command) -> Option<String> {
    // The name of a pinned election stands for its digest.
    let before = std::iter::once("").chain(command.words.iter().map(String::as_str));
    let words = command.words.iter().zip(before).map(|(word, before)| {
        let named = before == "--genesis" && word.contains('-') && !word.starts_with('-');
        if named { DIGEST.to_owned() } else { fill_placeholders(word) }
    });
    let parsed = if command.words[0] == "tamga" {
        // The program adds the digest of a pinned election, if it is not given.
        let pinned = words.clone().chain(["--genesis".to_owned(), DIGEST.to_owned()]);
        tamga::Arguments::try_parse_from(words)
            .or_else(|error| match error.kind() {
                ErrorKind::MissingRequiredArgument => tamga::Arguments::try_parse_from(pinned).map_err(|_| error),
                _ => Err(error),
            })
            .map(drop)
    } else {
        tamga_node_arguments::Arguments::try_parse_from(words).map(drop)
    };
    let error = parsed.err()?;
    let fine = match error.kind() {
        ErrorKind::DisplayHelp | ErrorKind::DisplayVersion => true,
        ErrorKind::MissingRequiredArgument
        | ErrorKind::MissingSubcommand
        | ErrorKind::DisplayHelpOnMissingArgumentOrSubcommand => command.in_passing,
        _ => false,
    };
    (!fine).then(|| format!("{}: {}\n{error}", command.place, command.words.join(" ")))
}

#[test]
fn every_command_in_the_manual_parses() {
    let mut whole = 0;
    let mut faults = Vec::new();
    for page in pages() {
        let mut commands = commands(&page, &std::fs::read_to_string(repository().join(&page)).unwrap());
        // Hash contexts begin with `tamga` and a year.
        commands.retain(|command| command.words.get(1).is_none_or(|word| word.parse::<u16>().is_err()));
        whole += commands.iter().filter(|command| !command.in_passing).count();
        faults.extend(commands.iter().filter_map(fault));
    }
    assert!(faults.is_empty(), "{} commands are wrong:\n\n{}", faults.len(), faults.join("\n"));
    assert!(whole >= 80, "only {whole} commands were found");
}

/// The commands that no story runs from their page: the page, the start of the command, and the reason.
const NOT_RUN: &[(&str, &str, &str)] = &[
    ("docs/guides/documents.md", "tamga ", "needs a scan and its digest: tests/tests/documents.rs"),
    (
        "docs/guides/test-an-auditor.md",
        "tamga audit honest",
        "`tamga-planted` makes the copies: simulations/planted/tests/audit.rs",
    ),
    ("docs/guides/test-an-auditor.md", "for copy in", "as above"),
    (
        "docs/guides/founding.md",
        "tamga-node run --config node/node.toml",
        "one node of three waits for the others for ever",
    ),
    (
        "docs/guides/election-files.md",
        "tamga election import",
        "needs a commission's own lists: client/tests/definition.rs",
    ),
    (
        "docs/guides/election-files.md",
        "tamga election second-round",
        "needs a whole first round: client/tests/second_round.rs",
    ),
    ("docs/guides/election-files.md", "tamga election verify-second-round", "as above: client/tests/legal_choices.rs"),
    ("docs/guides/election-files.md", "tamga election revocations", "as above"),
    ("docs/guides/election-files.md", "tamga election copy-revocations", "as above"),
    ("docs/guides/operations.md", "tamga-node keygen --node 3", "needs a device: ledger/support/keys/tests/softhsm.rs"),
    ("docs/guides/operations.md", "sudo ", "changes the machine: `.ci/release` tries the packages"),
    (
        "docs/guides/check-protocols.md",
        "tamga protocols compare",
        "needs an observer's copies: client/tests/cli/protocols.rs",
    ),
    ("docs/guides/analyse.md", "tamga analyse", "client/tests/analyse.rs runs them from the page, without nodes"),
    ("docs/guides/commission.md", "tamga ", "tests/browser/office.mjs and country.mjs run them, with their own files"),
    ("docs/guides/deployment.md", "tamga office", "tests/browser/office.mjs runs it"),
    ("docs/guides/deployment.ky.md", "tamga office", "as above"),
    ("docs/guides/deployment.ru.md", "tamga office", "as above"),
    ("docs/guides/runbook.md", "sudo ", "changes the machine: tests/browser/deployment.mjs runs it from the page"),
    ("docs/guides/commission.ky.md", "tamga ", "a translation: the commands are those of docs/guides/commission.md"),
    ("docs/guides/commission.ru.md", "tamga ", "as above"),
    ("docs/guides/observers.ky.md", "tamga", "a translation: the commands are those of docs/guides/observers.md"),
    ("docs/guides/observers.ru.md", "tamga", "as above"),
    ("docs/guides/enrolment.md", "tamga ", "tests/browser/enrolment-story.mjs uses the service with its own addresses"),
    ("docs/guides/older-versions.md", "tamga holders ", "needs stored parts: client/tests/cli/holders.rs"),
    ("docs/guides/paper-audit.md", "tamga ", "needs counted ballots: client/tests/paper_audit.rs"),
    ("docs/guides/practice.md", "tamga practice", "needs a browser: tests/browser/practice-page.mjs starts it"),
    ("docs/guides/registry.md", "tamga ", "client/tests/registry_service.rs runs them from the page, without nodes"),
    ("docs/guides/station.md", "tamga station card", "client/tests/station.rs runs it from the page, without nodes"),
    ("docs/guides/station.md", "tamga registry pack", "as above"),
    ("docs/guides/station.md", "tamga station run", "as above"),
    ("docs/guides/station.md", "tamga registry serve", "as above"),
    ("docs/reference/certain-results.md", "tamga results", "needs territories: client/tests/certain.rs"),
];

/// Returns the commands that stories run from a page: those under a heading that a story names along with the page, or
/// all of them if a story passes an empty heading.
fn run_by_stories(page: &str, text: &str) -> Vec<Step> {
    let tests = std::fs::read_dir(Path::new(env!("CARGO_MANIFEST_DIR")).join("tests")).unwrap();
    let stories = tests.map(|file| file.unwrap().path()).filter(|path| !path.ends_with("manual.rs"));
    let stories = stories.filter(|path| path.extension().is_some_and(|end| end == "rs"));
    let stories: Vec<String> = stories.map(|path| std::fs::read_to_string(path).unwrap()).collect();
    let stories = || stories.iter().filter(|story| story.contains(&format!("\"{page}\"")));
    if stories().any(|story| story.contains(&format!("\"{page}\", \"\""))) {
        return steps(page, text, "");
    }
    let headings = text.lines().filter(|line| line.starts_with('#')).map(|line| line.trim_start_matches('#').trim());
    let named = headings.filter(|heading| stories().any(|story| story.contains(&format!("\"{heading}\""))));
    named.flat_map(|heading| steps(page, text, heading)).collect()
}

#[test]
fn every_command_in_the_manual_is_run_by_an_end_to_end_test() {
    let mut missing = Vec::new();
    let mut excused = Vec::new();
    for page in pages() {
        let text = std::fs::read_to_string(repository().join(&page)).unwrap();
        let run = run_by_stories(&page, &text);
        for step in steps(&page, &text, "") {
            let names_one = step.command.split_whitespace().any(|word| matches!(word, "tamga" | "tamga-node"));
            // `cargo bench --package tamga-node` runs neither.
            if !names_one || step.command.contains("cargo ") {
                continue;
            }
            let excuse = NOT_RUN.iter().find(|(of, begin, _)| *of == page && step.command.starts_with(begin));
            match excuse {
                Some(excuse) => excused.push(excuse),
                None if run.iter().any(|one| one.place == step.place) => {}
                None => missing.push(format!("{}: {}", step.place, step.command)),
            }
        }
    }
    assert!(missing.is_empty(), "no story follows these (tamga_tests::page):\n{}", missing.join("\n"));
    for excuse in NOT_RUN {
        assert!(excused.contains(&excuse), "not on the page any more: {excuse:?}");
    }
}

#[test]
fn wrong_command_is_reported_with_its_page_and_line() {
    let page = "Say `tamga audti` or `tamga audit`.\n\n```sh\ntamga verify FILE \\\n    --genesis DIGEST   # right\n\
                tamga-node run --config node.toml; tamga audit copy --genesis DIGEST --memroy DIR\ntamga audit copy\n\
                tamga audit copy --genesis\n```\n```text\ntamga nothing\n```\n";
    let commands = commands("page", page);
    assert_eq!(commands.len(), 7, "{commands:#?}");
    let faults: Vec<String> = commands.iter().filter_map(fault).collect();
    let begin = ["page:1: tamga audti", "page:6: tamga audit copy", "page:8: tamga audit"];
    assert_eq!(faults.len(), begin.len(), "{faults:#?}");
    for (fault, begin) in faults.iter().zip(begin) {
        assert!(fault.starts_with(begin), "{begin}: {fault}");
    }
    assert!(faults[1].contains("--memroy"), "{}", faults[1]);
}

/// Returns the packaged example of `node.toml` as written, and with its commented-out keys enabled.
fn configuration() -> [String; 2] {
    let file = std::fs::read_to_string(repository().join("packaging/node.example.toml")).unwrap();
    let shown = |line: &str| {
        let hidden = line.strip_prefix("# ").filter(|rest| rest.starts_with('[') || rest.contains(" = "));
        hidden.unwrap_or(line).replace("SHA256", DIGEST)
    };
    let uncommented = file.lines().map(|line| shown(line) + "\n").collect();
    [file, uncommented]
}

fn read(text: &str) -> Result<Config, String> {
    Config::from_toml(text, Path::new("node.toml")).map_err(|error| error.to_string())
}

#[test]
fn the_configuration_of_the_manual_states_the_defaults() {
    let config = read(&configuration()[0]).unwrap();
    assert_eq!((config.limits, config.public), (Limits::default(), Public::default()));
    assert_eq!(config.log, Log::default());
    assert_eq!(format!("{:?}", config.tuning.apply()), format!("{:?}", Tuning::default()));
}

/// Each open page has a live stream, and behind a proxy all of them come from one address.
#[test]
fn documented_proxy_setup_allows_all_connections_from_one_address() {
    let page = repository().join("docs/guides/publishing.md");
    let page = std::fs::read_to_string(page).unwrap();
    let changes: toml::Table = page.split("```toml\n").nth(1).unwrap().split("```").next().unwrap().parse().unwrap();
    let mut file: toml::Table = configuration()[0].parse().unwrap();
    file.extend(changes);
    let Config { public, limits, .. } = read(&toml::to_string(&file).unwrap()).unwrap();
    assert!(public.plaintext);
    assert_eq!(limits.cost_per_second, 0);
    assert_eq!(limits.public_connections_per_address_max, limits.public_connections_max);
}

#[test]
fn the_configuration_of_the_manual_has_every_key() {
    let all = &configuration()[1];
    read(all).unwrap();
    for name in ["", "listen", "public", "limits", "tuning", "log", "witnesses", "peers"] {
        let mut file: toml::Table = all.parse().unwrap();
        let table = match file.get_mut(name) {
            Some(toml::Value::Table(table)) => table,
            Some(toml::Value::Array(tables)) => tables[0].as_table_mut().unwrap(),
            _ => &mut file,
        };
        table.insert("nothing".to_owned(), true.into());
        let keys = table.clone();
        // "unknown field `nothing`, expected one of `node`, `data_dir`, …"
        let error = read(&toml::to_string(&file).unwrap()).unwrap_err();
        let known = error.split("expected").nth(1).unwrap_or_else(|| panic!("{error}"));
        for key in known.split('`').skip(1).step_by(2) {
            assert!(keys.contains_key(key), "packaging/node.example.toml: [{name}] lacks {key}");
        }
    }
}
