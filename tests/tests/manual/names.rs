//! Checks that the programs keep every name that the manual and `--help` of commit 8e30e5d8 show.
//!
//! `tests/compat/manual-8e30e5d8/names.txt` has a line for each subject, such as a command or a route, followed by its
//! names. The Rust programs beside it must keep compiling.

use super::{configuration, repository, tamga, tamga_node_arguments};
use clap::{Arg, Command, CommandFactory as _};
use serde_json::Value;
use std::collections::{BTreeMap, BTreeSet};
use tamga_tests::files::walk;

#[allow(dead_code, reason = "these programs only have to compile")]
#[path = "../../compat/manual-8e30e5d8"]
mod programs {
    mod audit_copy;
    mod device;
    mod mentioned;
    mod submit;
    mod terminal;
    mod verify_receipt;
}

/// The commands and names that were removed on purpose. `CHANGELOG.md` must mention each one.
const REMOVED: &[&str] = &[
    "paper-audit board --key=",
    "/api/v1/receipts/{leaf} ?leaf:integer",
    "Archive :ArchivePage",
    "Archive :Archived",
    "ArchivePage",
];

/// The options that became required on purpose, each after its command. `CHANGELOG.md` must mention each one.
const NOW_REQUIRED: &[(&str, &str)] = &[("paper-audit board", "--folder")];

/// Starts the name of an argument or a parameter that must be given.
const REQUIRED: &str = "required:";

/// The names of each subject.
type Interface = BTreeMap<String, BTreeSet<String>>;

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
        suffixes = std::iter::once("").chain(choices).map(|choice| format!("={choice}")).collect();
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

fn list_members(object: &Value) -> impl Iterator<Item = (&String, &Value)> {
    object.as_object().into_iter().flatten()
}

fn list_items(array: &Value) -> impl Iterator<Item = &Value> {
    array.as_array().into_iter().flatten()
}

/// Adds the type and the variants of `path` and of everything below it. A `!` marks a field that is always present.
fn describe_schema(schema: &Value, path: &str, names: &mut BTreeSet<String>) {
    let kind = schema["$ref"].as_str().and_then(|target| target.rsplit('/').next()).or_else(|| schema["type"].as_str());
    names.extend(kind.map(|kind| format!("{path}:{kind}")));
    names.extend(list_items(&schema["enum"]).map(|variant| format!("{path}={}", variant.to_string().replace('"', ""))));
    names.extend(list_items(&schema["required"]).map(|field| format!("{path}.{}!", field.as_str().unwrap())));
    for (name, field) in list_members(&schema["properties"]) {
        describe_schema(field, &format!("{path}.{name}"), names);
    }
    for part in ["items", "additionalProperties"].into_iter().filter(|part| schema[part].is_object()) {
        describe_schema(&schema[part], &format!("{path}[]"), names);
    }
    for choice in list_items(&schema["anyOf"]) {
        describe_schema(choice, path, names);
    }
}

/// Describes an OpenAPI document. The `api` story checks that running nodes respond as it says.
fn describe_api(document: &Value, interface: &mut Interface) {
    for (path, operations) in list_members(&document["paths"]) {
        for (method, operation) in list_members(operations) {
            let names = interface.entry(format!("{method} {path}")).or_default();
            for parameter in list_items(&operation["parameters"]) {
                let name = format!("?{}", parameter["name"].as_str().unwrap());
                names.extend((parameter["required"] == true).then(|| format!("{REQUIRED}{name}")));
                describe_schema(&parameter["schema"], &name, names);
            }
            for (direction, body) in [('<', &operation["requestBody"]), ('>', &operation["responses"]["200"])] {
                for (media, content) in list_members(&body["content"]) {
                    describe_schema(&content["schema"], &format!("{direction}{media}"), names);
                }
            }
        }
    }
    for (name, schema) in list_members(&document["components"]["schemas"]) {
        describe_schema(schema, "", interface.entry(format!("schema {name}")).or_default());
    }
}

fn describe_settings(value: &toml::Value, path: &str, names: &mut BTreeSet<String>) {
    match value {
        toml::Value::Table(table) => {
            table.iter().for_each(|(name, value)| describe_settings(value, &format!("{path}.{name}"), names));
        }
        toml::Value::Array(items) => items.iter().for_each(|item| describe_settings(item, path, names)),
        _ => names.extend([path.to_owned()]),
    }
}

/// Adds the words and the quoted paths in the product's code, without its tests and comments. These stand in for names
/// that no program lists: metrics, variables, pages, gRPC calls, and the fields and settings in the manual's text.
fn describe_sources(interface: &mut Interface) {
    let root = repository();
    for file in ["client", "ledger", "node"].into_iter().flat_map(|folder| walk(&root.join(folder))) {
        let name = file.strip_prefix(&root).unwrap().to_str().unwrap();
        if name.contains("/test") || !matches!(name.rsplit('.').next(), Some("rs" | "proto")) {
            continue;
        }
        let text = std::fs::read_to_string(&file).unwrap();
        let code = text.split("#[cfg(test)]\nmod tests {").next().unwrap();
        let lines = || code.lines().filter(|line| !line.trim_start().starts_with("//"));
        let words = lines().flat_map(|line| line.split(|letter: char| !letter.is_alphanumeric() && letter != '_'));
        let paths = lines().flat_map(|line| line.split('"')).filter(|text| text.starts_with('/'));
        let names: BTreeSet<&str> = words.chain(paths).collect();
        interface.entry("code".to_owned()).or_default().extend(names.into_iter().map(str::to_owned));
    }
}

fn describe_programs() -> Interface {
    let mut interface = Interface::new();
    describe_command(&tamga::Arguments::command(), "tamga", &mut interface);
    describe_command(&tamga_node_arguments::Arguments::command(), "tamga-node", &mut interface);
    describe_api(&serde_json::from_str(tamga_site::OPENAPI).unwrap(), &mut interface);
    // Another test checks that the node reads every key of this example.
    let settings = toml::Value::Table(configuration()[1].parse().unwrap());
    describe_settings(&settings, "", interface.entry("node.toml".to_owned()).or_default());
    let elections = std::fs::read_dir(repository().join("client/data/elections")).unwrap();
    let elections = elections.map(|entry| entry.unwrap().file_name().into_string().unwrap());
    interface.insert("built-in elections".to_owned(), elections.collect());
    describe_sources(&mut interface);
    interface
}

/// Reads lines of the form `subject: name name`. A subject may have several lines.
fn parse_interface(text: &str) -> Interface {
    let mut interface = Interface::new();
    for (subject, names) in text.lines().map(|line| line.split_once(':').unwrap()) {
        interface.entry(subject.to_owned()).or_default().extend(names.split_whitespace().map(str::to_owned));
    }
    interface
}

/// Lists the changes that would break a program which follows the manual.
fn find_breaks(promised: &Interface, current: &Interface) -> Vec<String> {
    let mut breaks = Vec::new();
    for (subject, before) in promised {
        let Some(now) = current.get(subject) else {
            breaks.push(format!("{subject} is gone"));
            continue;
        };
        let gone = before.difference(now).filter(|name| !name.starts_with(REQUIRED));
        breaks.extend(gone.map(|name| format!("{subject} {name} is gone")));
        let required = now.difference(before).filter_map(|name| name.strip_prefix(REQUIRED));
        breaks.extend(required.map(|name| format!("{subject} requires {name}")));
    }
    breaks
}

/// Returns whether a break is listed in `removed` or `now_required`, and the changelog mentions it.
fn is_announced(change: &str, removed: &[&str], now_required: &[(&str, &str)], changelog: &str) -> bool {
    let changelog = changelog.split_whitespace().collect::<Vec<_>>().join(" ");
    removed.iter().any(|name| {
        change.ends_with(&format!(" {name} is gone")) && changelog.contains(&format!("{}`", name.trim_end_matches('=')))
    }) || now_required.iter().any(|(command, option)| {
        change.ends_with(&format!(" {command} requires {option}"))
            && changelog.contains(&format!("{command} {option}`"))
    })
}

#[test]
fn names_in_the_manual_of_8e30e5d8_still_exist() {
    let promised = parse_interface(include_str!("../../compat/manual-8e30e5d8/names.txt"));
    assert!(promised.len() > 350, "only {} subjects are recorded", promised.len());
    let changelog = std::fs::read_to_string(repository().join("CHANGELOG.md")).unwrap();
    let mut breaks = find_breaks(&promised, &describe_programs());
    breaks.retain(|change| !is_announced(change, REMOVED, NOW_REQUIRED, &changelog));
    assert!(breaks.is_empty(), "keep these, or list them in REMOVED and in CHANGELOG.md: {breaks:#?}");
}

#[test]
fn removed_command_removed_option_and_new_requirement_are_breaks() {
    let promised = parse_interface("p a: --old --out= required:--out\np b:");
    let current = parse_interface("p a: --key= --new --out= required:--key\np c:");
    assert_eq!(find_breaks(&promised, &current), ["p a --old is gone", "p a requires --key", "p b is gone"]);
}

#[test]
fn removed_retyped_or_optional_api_field_is_a_break() {
    let describe = |schema: Value| {
        let mut interface = Interface::new();
        describe_schema(&schema, "", interface.entry("s".to_owned()).or_default());
        interface
    };
    let number = serde_json::json!({ "type": "integer" });
    let text = serde_json::json!({ "type": "string" });
    let before = serde_json::json!({ "properties": { "a": number, "b": number, "c": number }, "required": ["c"] });
    let now = serde_json::json!({ "properties": { "b": text, "c": number, "d": number } });
    let breaks = find_breaks(&describe(before), &describe(now));
    assert_eq!(breaks, ["s .a:integer is gone", "s .b:integer is gone", "s .c! is gone"]);
}

#[test]
fn removal_is_a_break_unless_it_is_listed_and_in_the_changelog() {
    let check = |change, changelog| is_announced(change, &["holders card"], &[("registry pack", "--key")], changelog);
    assert!(check("tamga holders card is gone", "`tamga holders\n  card` is removed"));
    assert!(!check("tamga holders card is gone", "`tamga holders seal` is removed"));
    assert!(!check("tamga holders open is gone", "`tamga holders open` is removed"));
    assert!(check("tamga registry pack requires --key", "Give `registry pack --key`"));
    assert!(!check("tamga registry pack requires --out", "Give `registry pack --out`"));
}
