//! Parses the command line and fills in the election's genesis digest.
//!
//! A command takes its digest from the first of: `--genesis` (a digest or a pinned name), a name given in place of an
//! address, `TAMGA_GENESIS`, and the only pinned election. If several are pinned and none is named, `verify` takes the
//! one that its receipt or court bundle belongs to. Any other command fails rather than guessing.

use crate::commands::args::{Arguments, Command};
use crate::help::WithGroupedHelp;
use crate::support::error::{Failure, usage_error};
use crate::support::outputs::check_output_path;
use crate::support::pins::{Pins, is_replaced_name};
use crate::support::session::Session;
use crate::support::terminal::open_terminal;
use clap::CommandFactory as _;
use clap::error::{ContextKind, ContextValue, ErrorKind};
use std::ffi::OsString;
use std::path::PathBuf;
use tamga_ledger::court::{COURT_BYTES_MAX, CourtBundle};
use tamga_ledger::ids::ElectionId;
use tamga_ledger::trust::Trust;
use tamga_platform::disk::{Disk as _, OsDisk};
use tamga_verify::verify::ProofBundle;
use tamga_words::arguments::{end as exit_with_error, language as requested_language, parse};

const GENESIS_VARIABLE: &str = "TAMGA_GENESIS";
/// The arguments that name an output in every command that has them.
const OUTPUT_ARGUMENTS: [&str; 4] = ["out", "html", "tlog_proof", "records"];
/// The arguments that name an output only in one command, each after that command.
const OTHER_OUTPUT_ARGUMENTS: [(&str, &str); 3] = [("checkpoint", "policy"), ("invite", "cards"), ("batch", "part")];

/// `documents send` only reads its records, and `record seed` explains for itself why it replaces nothing.
const UNCHECKED_COMMANDS: [(&str, &str); 2] = [("documents", "send"), ("record", "seed")];

/// Parses the command line, resolving the names of pinned elections. Exits the process on an error.
pub(crate) fn parse_command_line() -> Arguments {
    let pins = Pins::read(&OsDisk);
    let mut args = expand_genesis_args(std::env::args_os().collect(), pins.as_ref().ok());
    pins.iter().for_each(|pins| keep_replaced_ledger(&mut args, pins));
    // A double click starts the program without arguments, in a window that would close before anyone read the help.
    if tamga_platform::process::STARTS_BY_DOUBLE_CLICK && args.len() == 1 {
        args.push("start".into());
    }
    // Errors in the command line are reported below.
    if let Ok(matches) = Arguments::command().ignore_errors(true).try_get_matches_from(&args)
        && let Err(failure) = check_output_arguments(&matches)
    {
        exit_with_failure(failure, &args);
    }
    let error = match parse_args(&args) {
        Ok(arguments) => return arguments,
        Err(error) => error,
    };
    if !lacks_genesis(&error) {
        exit_with_error(&error, &args);
    }
    match pins.and_then(|pins| implied_election(&pins, &args)) {
        Ok(election) => {
            let args = add_genesis(&args, &election);
            parse_args(&args).unwrap_or_else(|error| exit_with_error(&error, &args))
        }
        Err(failure) => exit_with_failure(failure, &args),
    }
}

/// Rejects a command line that names a secret or a foreign file as an output.
fn check_output_arguments(matches: &clap::ArgMatches) -> Result<(), Failure> {
    let Some((command, matches)) = matches.subcommand() else { return Ok(()) };
    if matches.subcommand_name().is_some_and(|below| UNCHECKED_COMMANDS.contains(&(command, below))) {
        return Ok(());
    }
    let own = OTHER_OUTPUT_ARGUMENTS.iter().filter(|(owner, _)| *owner == command).map(|(_, argument)| argument);
    let arguments = OUTPUT_ARGUMENTS.iter().chain(own);
    let mut paths = arguments.filter_map(|argument| matches.try_get_many::<PathBuf>(argument).ok()?).flatten();
    paths.try_for_each(|path| check_output_path(&OsDisk, path))?;
    check_output_arguments(matches)
}

fn exit_with_failure(failure: Failure, args: &[OsString]) -> ! {
    let (session, command) = output_and_command(args);
    let _usual_code = session.report_failure(&command, failure);
    std::process::exit(2)
}

/// Extracts the output options and the command name from an incomplete command line, in order to report an error.
fn output_and_command(args: &[OsString]) -> (Session, String) {
    let language = requested_language(args);
    let args: Vec<&str> = args.iter().skip(1).filter_map(|word| word.to_str()).collect();
    let command = args.iter().find(|word| !word.starts_with('-') && !["ky", "ru", "en"].contains(word));
    (open_terminal(args.contains(&"--json"), language), command.map_or_else(String::new, |word| (*word).to_owned()))
}

fn lacks_genesis(error: &clap::Error) -> bool {
    let missing = match error.get(ContextKind::InvalidArg) {
        Some(ContextValue::Strings(missing)) => missing.iter().any(|argument| argument.starts_with("--genesis")),
        _ => false,
    };
    error.kind() == ErrorKind::MissingRequiredArgument && missing
}

/// Rewrites `--genesis NAME` to `--genesis DIGEST`, and joins a digest that was typed as sixteen separate groups.
fn expand_genesis_args(args: Vec<OsString>, pins: Option<&Pins>) -> Vec<OsString> {
    let mut expanded = Vec::with_capacity(args.len());
    let mut rest = args.into_iter().peekable();
    while let Some(word) = rest.next() {
        let is_genesis = word == "--genesis";
        expanded.push(word);
        if !is_genesis {
            continue;
        }
        let mut digits = String::new();
        while digits.len() < 64
            && let Some(group) = rest.next_if(|word| word.to_str().is_some_and(is_group))
        {
            digits.push_str(&group.to_string_lossy());
        }
        if !digits.is_empty() {
            expanded.push(digits.into());
        } else if let Some(value) = rest.next() {
            let pin = value.to_str().and_then(|name| pins?.get(name));
            expanded.push(pin.map_or(value, |pin| pin.genesis.to_string().into()));
        }
    }
    expanded
}

/// Rewrites a pinned name that has moved on to a correction, if `--genesis` gives the digest of a ledger that it stood
/// for. A service then stays with its ledger, and a reader follows the link from there.
fn keep_replaced_ledger(args: &mut [OsString], pins: &Pins) {
    let mut words = args.iter().skip_while(|word| *word != "--genesis").skip(1);
    let Some(election) = words.next().and_then(|word| word.to_str()?.parse::<ElectionId>().ok()) else { return };
    let (_, command) = output_and_command(args);
    for word in args.iter_mut().skip(1).skip_while(|word| **word != *command).skip(1) {
        if let Some(name) = word.to_str().and_then(|name| pins.find_replaced_name(name, &election)) {
            *word = name.into();
            return;
        }
    }
}

/// Whether a word is a group of four hexadecimal digits, as in a printed digest.
fn is_group(word: &str) -> bool {
    word.len() == 4 && word.bytes().all(|digit| digit.is_ascii_hexdigit())
}

fn parse_args(args: &[OsString]) -> Result<Arguments, clap::Error> {
    parse(args).map(|WithGroupedHelp(arguments)| arguments)
}

fn add_genesis(args: &[OsString], election: &ElectionId) -> Vec<OsString> {
    args.iter().cloned().chain(["--genesis".into(), election.to_string().into()]).collect()
}

/// If the command verifies a file that has a genesis record, returns the one of `elections` that this record founded.
fn find_election_of_file(elections: &[ElectionId], args: &[OsString]) -> Option<ElectionId> {
    let Command::Verify(arguments) = parse_args(&add_genesis(args, elections.first()?)).ok()?.command else {
        return None;
    };
    // A pipe can be read only once, and the command has to read it too.
    let file = Some(&arguments.file).filter(|file| file.is_file())?;
    let bytes = OsDisk.read(file, COURT_BYTES_MAX as u64).ok()?;
    let genesis = match ProofBundle::from_bytes(&bytes) {
        Ok(bundle) => bundle.genesis,
        Err(_) => CourtBundle::from_bytes(&bytes).ok()?.items.into_iter().next()?.entry,
    };
    elections.iter().copied().find(|election| Trust::from_entry(&genesis, election).is_ok())
}

/// Determines the election for a command that has no `--genesis`.
fn implied_election(pins: &Pins, args: &[OsString]) -> Result<ElectionId, Failure> {
    // An election may be pinned as "results", which must not capture every `tamga results`.
    let (_, command) = output_and_command(args);
    let words = args.iter().skip(1).filter_map(|word| word.to_str());
    if let Some(pin) = words.skip_while(|word| *word != command).skip(1).find_map(|word| pins.get(word)) {
        return Ok(pin.genesis);
    }
    if let Some(value) = std::env::var(GENESIS_VARIABLE).ok().filter(|value| !value.trim().is_empty()) {
        let pinned = pins.get(value.trim()).map(|pin| pin.genesis);
        return pinned.map_or_else(|| value.parse(), Ok).map_err(|error| {
            usage_error!(
                "cli.invalid_genesis_variable",
                "{variable} is neither a digest nor the name of a pinned election: {error}",
                variable = GENESIS_VARIABLE,
                error
            )
        });
    }
    let all: Vec<_> = pins.0.values().map(|pin| pin.genesis).collect();
    let current = pins.0.iter().filter(|(name, _)| !is_replaced_name(name));
    let mut elections: Vec<_> = current.map(|(_, pin)| pin.genesis).collect();
    elections.sort_unstable();
    elections.dedup();
    match elections[..] {
        [only] if all.iter().all(|other| *other == only) => Ok(only),
        [only] => Ok(find_election_of_file(&all, args).unwrap_or(only)),
        [] => Err(usage_error!(
            "cli.election_missing",
            "no election was given: pass --genesis with the digest from the gazette, or pin it once: tamga trust add \
             NAME DIGEST URL"
        )),
        _ => find_election_of_file(&all, args).ok_or_else(|| {
            let names = pins.0.keys().cloned().collect::<Vec<_>>().join(", ");
            usage_error!(
                "cli.election_ambiguous",
                "several elections are pinned: {names}. Choose one with --genesis NAME",
                names
            )
        }),
    }
}
