//! `tamga`: the command-line client, for anyone who uses the ledger without trusting the nodes.
//!
//! Exit codes:
//! - 0: verified.
//! - 1: refuted. Something signed on behalf of the election is false.
//! - 2: could not check. The source was unreachable or missing, the file or election was the wrong one, or the command
//!   was used incorrectly.
//!
//! | module | purpose |
//! |---|---|
//! | [`command_line`] | parses the arguments and resolves the names of pinned elections |
//! | [`following`] | leads a reading command from a replaced ledger to its correction |
//! | [`help`] | lays out `--help`: the groups of commands, the global options and the examples |
//! | [`commands`] | one folder for each role, with its commands and their arguments |
//! | [`support`] | files, keys, sources, output and errors; it imports no command |
//!
//! Argument definitions are in files named `args.rs` or `*_args.rs`, which hold nothing else, and in the `*options.rs`
//! of `tamga-workflows` and `tamga-office`. The doc comments on their fields and variants become `--help` and are
//! translation keys.

mod command_line;
mod commands;
mod following;
mod help;
mod support;

use command_line::parse_command_line;
use commands::args::{Arguments, Command};
use std::process::ExitCode;
use std::time::Duration;
use support::terminal::open_terminal;

fn main() -> ExitCode {
    tamga_platform::process::run_with_large_stack(run)
}

fn run() -> ExitCode {
    // clap exits with 2 on a usage error, which matches our "could not check".
    let Arguments { json, verbose, lang, wait, mut command } = parse_command_line();
    // A mirror runs all night on a small server, and would otherwise take half as much memory again.
    if matches!(command, Command::Mirror(_)) {
        tamga_platform::allocator::restart_with_limits();
    }
    let session = open_terminal(json, lang).with_details(verbose).with_wait(Duration::from_secs(wait));
    support::programs::follow_parent();
    match following::run_following_corrections(&mut command, &session) {
        Ok(()) => ExitCode::SUCCESS,
        Err(failure) if failure.is_rejected_secret() && command.is_registry_service() => {
            let _usual_code = session.report_failure(command.name(), failure);
            ExitCode::from(tamga_workflows::support::programs::SECRET_REJECTED)
        }
        Err(failure) => session.report_failure(command.name(), failure),
    }
}
