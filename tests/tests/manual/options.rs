//! Checks that every option that a message names belongs to the command that prints the message.
//!
//! The PO files list each message with its source files and translations. [`PRINTED_BY`] says which commands print the
//! messages of a source file. A message may also name an option of another command, if it names that command too.

use super::{repository, tamga, tamga_node_arguments};
use clap::{Command, CommandFactory as _};
use std::collections::BTreeSet;

#[allow(dead_code, reason = "only the parser is used")]
mod po {
    include!("../../../ledger/support/words/po.rs");

    /// Returns each message of a PO file as its source files and its texts in that file's language.
    pub(super) fn read_messages(file: &str) -> Vec<(Vec<String>, String, Vec<String>)> {
        let convert = |entry: PoEntry| {
            let files = entry.comments.iter().filter_map(|line| line.strip_prefix("#: ")).map(str::to_owned).collect();
            let forms = entry.forms.into_iter().filter(|form| !form.is_empty()).collect();
            (files, entry.english, forms)
        };
        parse_po(file).unwrap().into_iter().map(convert).collect()
    }
}

/// A part of a source file's path, and the commands that print its messages. Each of them, or one of its subcommands,
/// must have the option. The first match applies. In any other file, some command of the program must have it.
const PRINTED_BY: &[(&str, &[&str])] = &[
    ("commands/analyse/", &["analyse"]),
    ("commands/enrolment/serve.rs", &["enrolment serve"]),
    ("commands/enrolment/", &["enrolment"]),
    ("workflows/src/holders/release.rs", &["holders release"]),
    ("workflows/src/holders/", &["holders"]),
    ("commands/monitor/mirror.rs", &["mirror"]),
    ("commands/paper_audit/", &["paper-audit"]),
    ("workflows/src/prepare/ceremony/", &["ceremony"]),
    ("workflows/src/prepare/election/import.rs", &["election import"]),
    ("workflows/src/prepare/election/", &["election"]),
    ("workflows/src/prepare/key", &["key"]),
    ("workflows/src/record/draft/", &["record draft"]),
    ("workflows/src/record/", &["record"]),
    ("commands/registry/offline_list.rs", &["registry pack"]),
    ("commands/registry/serve.rs", &["registry serve"]),
    ("workflows/src/registry/roll/amend.rs", &["roll amend"]),
    ("workflows/src/registry/roll/same_keys.rs", &["roll amend"]),
    ("workflows/src/registry/roll/unread_columns.rs", &["roll amend"]),
    ("workflows/src/registry/roll/", &["roll"]),
    ("commands/results/protocols/check", &["protocols check"]),
    ("commands/results/protocols/enter.rs", &["protocols enter"]),
    ("commands/results/protocols/template.rs", &["protocols template"]),
    ("commands/results/protocols/", &["protocols"]),
    ("commands/results/tally/", &["results"]),
    ("workflows/src/verify/file.rs", &["verify"]),
    ("workflows/src/verify/trust.rs", &["trust add"]),
    ("support/dates.rs", &["paper-audit plan"]),
    ("support/ledger.rs", &["protocols enter", "protocols compare", "protocols template", "analyse ledger"]),
    ("support/submit_all.rs", &["roll submit", "roll amend", "election submit"]),
    ("author/src/author/ceremony/", &["ceremony"]),
    ("author/src/drafting/", &["record draft"]),
    ("author/src/election/import/", &["election import"]),
    ("import/src/roll/", &["roll import", "registry pack"]),
    ("commission/src/console/", &["commission"]),
    ("author/src/table/members/", &["enrolment import"]),
    ("verify/src/verify/file.rs", &["verify"]),
    (
        "ledger/support/tables/src/read/",
        &[
            "election import",
            "roll import",
            "registry pack",
            "enrolment import",
            "registry serve",
            "record draft batch",
            "protocols check",
            "protocols enter",
            "protocols compare",
            "analyse ledger",
            "analyse table",
            "inbox create",
            "inbox invite",
            "inbox official",
            "protocols define",
            "protocols publish",
        ],
    ),
    ("author/src/table/analysis.rs", &["analyse table", "analyse sample table"]),
    ("author/src/table/error.rs", &["protocols define", "protocols publish", "inbox official"]),
    ("author/src/table/people/", &["enrolment import", "inbox invite"]),
];

/// Options that a message asks the user to give to another program, each with the source file.
const FOR_OTHER_PROGRAMS: [(&str, &str); 2] =
    [("commands/registry/serve.rs", "registry"), ("doctor/checks.rs", "reference")];

struct Programs {
    tamga: Command,
    node: Command,
}

/// Follows `words` through the subcommands of `command` as far as they match, and returns the last one that does.
fn descend<'a>(command: &'a Command, words: &str) -> &'a Command {
    let names =
        words.split(|letter: char| !letter.is_ascii_lowercase() && letter != '-').filter(|name| !name.is_empty());
    let found = names.scan(command, |command, name| {
        *command = command.find_subcommand(name)?;
        Some(*command)
    });
    found.last().unwrap_or(command)
}

fn has_option(command: &Command, option: &str) -> bool {
    command.get_arguments().any(|argument| argument.get_long() == Some(option))
        || command.get_subcommands().any(|command| has_option(command, option))
}

fn named_options(text: &str) -> BTreeSet<&str> {
    let words = text.split(|letter: char| !letter.is_ascii_lowercase() && letter != '-');
    words
        .filter_map(|word| word.strip_prefix("--"))
        .map(|name| name.trim_matches('-'))
        .filter(|name| !name.is_empty())
        .collect()
}

impl Programs {
    fn new() -> Self {
        let mut programs =
            Self { tamga: tamga::Arguments::command(), node: tamga_node_arguments::Arguments::command() };
        // Building copies the global options to every subcommand.
        programs.tamga.build();
        programs.node.build();
        programs
    }

    /// Returns the commands that print the messages of a source file.
    fn printers(&self, file: &str) -> Vec<&Command> {
        let find = |words: &&str| {
            let command = descend(&self.tamga, words);
            assert!(words.ends_with(command.get_name()), "there is no command {words}");
            command
        };
        match PRINTED_BY.iter().find(|(part, _)| file.contains(part)) {
            Some((_, commands)) => commands.iter().map(find).collect(),
            None if file.starts_with("node/") => vec![&self.node],
            None => vec![&self.tamga],
        }
    }

    /// Returns the options in `text` that neither a command that prints it nor a command that it names has.
    fn foreign_options<'t>(&self, file: &str, text: &'t str) -> Vec<&'t str> {
        let mut named = Vec::new();
        for (program, name) in [(&self.tamga, "tamga "), (&self.node, "tamga-node ")] {
            let commands = text.split(name).skip(1).map(|rest| descend(program, rest));
            named.extend(commands.filter(|command| command.get_name() != program.get_name()));
        }
        let printers = self.printers(file);
        let is_known = |option: &str| {
            printers.iter().all(|command| has_option(command, option))
                || named.iter().any(|command| has_option(command, option))
                || FOR_OTHER_PROGRAMS.iter().any(|(part, other)| file.contains(part) && *other == option)
        };
        named_options(text).into_iter().filter(|option| !is_known(option)).collect()
    }
}

#[test]
fn every_option_in_a_message_belongs_to_its_command() {
    let programs = Programs::new();
    let [ky, ru, en] = ["ky", "ru", "en"].map(|language| {
        po::read_messages(
            &std::fs::read_to_string(repository().join(format!("ledger/support/words/po/{language}.po"))).unwrap(),
        )
    });
    let sources = ru.iter().map(|(files, source, _)| (files, source));
    let forms =
        ky.iter().chain(&ru).chain(&en).flat_map(|(files, _, forms)| forms.iter().map(move |form| (files, form)));
    let mut checked = 0;
    let mut problems = Vec::new();
    for (files, text) in sources.chain(forms).filter(|(_, text)| text.contains("--")) {
        checked += 1;
        for file in files {
            let foreign = programs.foreign_options(file, text);
            problems.extend(foreign.iter().map(|option| format!("{file}: --{option}: {text}")));
        }
    }
    assert!(problems.is_empty(), "name the command that has the option:\n{}", problems.join("\n"));
    assert!(checked > 300, "only {checked} texts name an option");
}

#[test]
fn an_option_of_another_command_is_found_unless_that_command_is_named() {
    let programs = Programs::new();
    let file = "client/src/bin/tamga/commands/results/protocols/enter.rs";
    assert_eq!(programs.foreign_options(file, "give --scans and --json, or --remote"), ["remote"]);
    assert!(programs.foreign_options(file, "run tamga record draft protocol with --remote").is_empty());
}
