//! Points every option that writes a file at a key and at somebody's notes, and checks that both survive.
//!
//! The options are found in the command trees of both programs, by their names and their help.

use super::{tamga, tamga_node_arguments};
use clap::builder::ValueParser;
use clap::{Arg, Command, CommandFactory as _};
use tamga_tests::program::{self, Program};

/// The words with which an option's help says that the command writes the file.
const WRITING_WORDS: [&str; 8] =
    ["Output file", "Write ", " write ", "Save ", " save ", "to write", "to create", "Created if missing"];

/// The other arguments of the commands of `tamga-node`, which checks its outputs after its command line.
const NODE_ARGUMENTS: [(&str, &str); 4] = [
    ("card", "keys"),
    ("doctor", "--config node.toml"),
    ("keygen", "--node 1 --organisation a --plaintext"),
    ("keygen-organisation", "--plaintext"),
];

fn is_output(option: &Arg) -> bool {
    let help = option.get_long_help().or_else(|| option.get_help()).map(ToString::to_string).unwrap_or_default();
    let is_path = option.get_value_parser().type_id() == ValueParser::path_buf().type_id();
    let is_file = option.get_value_names().is_some_and(|names| names.iter().any(|name| name == "FILE"));
    is_path && (option.get_long() == Some("out") || (is_file && WRITING_WORDS.iter().any(|words| help.contains(words))))
}

/// Returns each command with each of its writing options. `inherited` are the global options of the commands above it.
fn find_outputs(command: &Command, words: &str, inherited: &[&str]) -> Vec<(String, String)> {
    let own = || command.get_arguments().filter(|option| is_output(option));
    let options: Vec<&str> = own().filter_map(Arg::get_long).chain(inherited.iter().copied()).collect();
    if !command.has_subcommands() {
        return options.iter().map(|option| (words.trim().to_owned(), (*option).to_owned())).collect();
    }
    assert!(own().all(Arg::is_global_set), "{words} has an output of its own, which this test would miss");
    let below = |one: &Command| find_outputs(one, &format!("{words} {}", one.get_name()), &options);
    command.get_subcommands().flat_map(below).collect()
}

#[test]
fn no_writing_option_replaces_a_key_or_a_foreign_file() {
    let folder = tempfile::tempdir().unwrap();
    let run = |path, line: &str| Program::new(path).line(line).at_home(&folder).env("TAMGA_LANG", "en").run_blocking();
    run(program::tamga(), "key new --clear --out own").ended_with(0);
    std::fs::write(folder.path().join("notes"), "Call the printer before Friday\n").unwrap();
    let read = || ["own/record.key", "notes"].map(|name| std::fs::read(folder.path().join(name)).unwrap());
    let before = read();

    let client = find_outputs(&tamga::Arguments::command(), "", &[]);
    let node = find_outputs(&tamga_node_arguments::Arguments::command(), "", &[]);
    assert!(client.len() > 60 && node.len() > 3, "{client:?} {node:?}");
    let mut unguarded = Vec::new();
    for target in ["own/record.key", "notes"] {
        let client =
            client.iter().map(|(command, option)| (program::tamga(), format!("{command} --{option} {target}")));
        let node = node.iter().map(|(command, option)| {
            let (_, others) = NODE_ARGUMENTS.iter().find(|(name, _)| name == command).expect(command);
            (program::tamga_node(), format!("{command} {others} --{option} {target}"))
        });
        for (path, line) in client.chain(node) {
            // Any other error could have stopped the command before it wrote, and would prove nothing.
            let ran = run(path, &line);
            let refusals = [" already exists", ": not a directory"].map(|reason| format!("{target}{reason}"));
            if ran.code == 0 || !refusals.iter().any(|refusal| ran.err.contains(refusal)) {
                unguarded.push(format!("{line}: {}", ran.err));
            }
            assert_eq!(read(), before, "{line}");
        }
    }
    assert!(unguarded.is_empty(), "{unguarded:#?}");
}
