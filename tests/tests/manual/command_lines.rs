//! Checks that every command, option and value of commit bb471c21 still parses, including the hidden ones.
//!
//! `tests/compat/command-lines-bb471c21.txt` has a line for each command, followed by its arguments.

use super::{repository, tamga, tamga_node_arguments};
use clap::{Arg, Command, CommandFactory as _};
use std::collections::{BTreeMap, BTreeSet};

/// The descriptions of each command's arguments, by the words that select the command.
type Interface = BTreeMap<String, BTreeSet<String>>;

/// Starts the description of an argument that must be given.
const REQUIRED: &str = "required:";

/// Returns every way to write an argument: `--flag`, `--option=`, `--option=choice`, or `<1>=` for the first position.
fn describe_argument(argument: &Arg, position: usize) -> Vec<String> {
    let long = argument.get_long().into_iter().chain(argument.get_all_aliases().unwrap_or_default());
    let short = argument.get_short().into_iter().chain(argument.get_all_short_aliases().unwrap_or_default());
    let mut names: Vec<_> = long.map(|name| format!("--{name}")).chain(short.map(|name| format!("-{name}"))).collect();
    if names.is_empty() {
        names.push(format!("<{position}>"));
    }
    let required = argument.is_required_set().then(|| format!("{REQUIRED}{}", names[0]));
    let mut suffixes = vec![String::new()];
    if argument.get_action().takes_values() {
        let choices = argument.get_possible_values();
        let choices = choices.iter().flat_map(|choice| choice.get_name_and_aliases());
        suffixes = [""].into_iter().chain(choices).map(|choice| format!("={choice}")).collect();
    }
    let spellings = names.iter().flat_map(|name| suffixes.iter().map(move |suffix| format!("{name}{suffix}")));
    spellings.chain(required).chain(argument.get_env().map(|name| format!("${}", name.display()))).collect()
}

fn describe_command(command: &Command, words: &str, interface: &mut Interface) {
    let options = command.get_arguments().filter(|argument| !argument.is_positional()).map(|option| (option, 0));
    let arguments = options.chain(command.get_positionals().zip(1..));
    interface.insert(words.to_owned(), arguments.flat_map(|(it, position)| describe_argument(it, position)).collect());
    for subcommand in command.get_subcommands() {
        for name in subcommand.get_all_aliases().chain([subcommand.get_name()]) {
            describe_command(subcommand, &format!("{words} {name}"), interface);
        }
    }
}

fn describe_programs() -> Interface {
    let mut interface = Interface::new();
    describe_command(&tamga::Arguments::command(), "tamga", &mut interface);
    describe_command(&tamga_node_arguments::Arguments::command(), "tamga-node", &mut interface);
    interface
}

fn parse_interface(text: &str) -> Interface {
    let lines = text.lines().map(|line| line.split_once(':').unwrap());
    lines.map(|(words, rest)| (words.to_owned(), rest.split_whitespace().map(str::to_owned).collect())).collect()
}

/// Lists the changes that would make a promised command line fail.
fn find_breaks(promised: &Interface, current: &Interface) -> Vec<String> {
    let mut breaks = Vec::new();
    for (words, before) in promised {
        let Some(now) = current.get(words) else {
            breaks.push(format!("{words} is gone"));
            continue;
        };
        let gone = before.difference(now).filter(|argument| !argument.starts_with(REQUIRED));
        breaks.extend(gone.map(|argument| format!("{words} lacks {argument}")));
        let required = now.difference(before).filter_map(|argument| argument.strip_prefix(REQUIRED));
        breaks.extend(required.map(|argument| format!("{words} requires {argument}")));
    }
    breaks
}

#[test]
fn command_lines_of_bb471c21_still_parse() {
    let promised = parse_interface(include_str!("../../compat/command-lines-bb471c21.txt"));
    assert!(promised.len() > 150, "only {} commands are recorded", promised.len());
    assert_eq!(find_breaks(&promised, &describe_programs()), [""; 0]);
}

#[test]
fn removed_command_removed_option_and_new_requirement_are_breaks() {
    let promised = parse_interface("p a: --old --out= required:--out\np b:");
    let current = parse_interface("p a: --key= --new --out= required:--key\np c:");
    assert_eq!(find_breaks(&promised, &current), ["p a lacks --old", "p a requires --key", "p b is gone"]);
}

#[test]
#[ignore = "manual: records the command lines of this version; see tests/compat/README.md"]
fn write_the_command_lines_of_this_version() {
    let commit = std::env::var("TAMGA_COMMIT").expect("TAMGA_COMMIT names the commit that is checked out");
    let format_line = |(words, arguments): (String, BTreeSet<String>)| {
        arguments.iter().fold(format!("{words}:"), |line, argument| format!("{line} {argument}")) + "\n"
    };
    let text: String = describe_programs().into_iter().map(format_line).collect();
    std::fs::write(repository().join(format!("tests/compat/command-lines-{commit}.txt")), text).unwrap();
}
