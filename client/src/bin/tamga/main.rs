//! `tamga`: the command-line client, for anyone who uses the ledger without trusting the nodes.
//!
//! Exit codes:
//! - 0: verified.
//! - 1: refuted. Something signed on behalf of the election is false.
//! - 2: could not check. The source was unreachable or missing, the file or election was the wrong one, or the command
//!   was used incorrectly.

mod act;
mod amend;
mod args;
mod audit;
mod bundle;
mod ceremony;
mod checkpoint;
mod confirm;
mod counts;
mod custody;
mod day;
mod download;
mod drafting;
mod duplicates;
mod election;
mod embargo;
mod evidence;
mod extension;
mod failure;
mod governance;
mod holders;
mod key;
mod memory;
mod mirror;
mod output;
mod pages;
mod people;
mod proof_words;
mod proofs;
mod protocols;
mod prove;
mod record;
mod record_sets;
mod registry;
mod report;
mod results;
mod roll;
mod seal;
mod second_signature;
mod share_holder;
mod sheet;
mod since;
mod station;
mod submit;
mod territory;
mod trust;
mod unit;
mod unit_details;
mod verify;
mod waiting;
mod watch;
mod words;

use args::{Arguments, Command};
use output::Output;
use std::process::ExitCode;
use std::sync::Arc;
use tamga_platform::clock::SystemClock;
use tamga_platform::disk::{Disk, OsDisk};

fn main() -> ExitCode {
    // clap exits with 2 on a usage error, which matches our "could not check".
    let Arguments { json, lang, wait, command } = trust::arguments();
    let output = Output::new(json, lang);
    waiting::wait_for(wait, output);
    let disk: Arc<dyn Disk> = Arc::new(OsDisk);
    let done = match &command {
        Command::Checkpoint(arguments) => checkpoint::run(arguments, &disk, &SystemClock, &output),
        Command::Prove(arguments) => prove::run(arguments, &disk, &output),
        Command::Bundle(arguments) => bundle::run(arguments, &disk, &output),
        Command::Verify(arguments) => verify::run(arguments, &disk, &output),
        Command::Audit(arguments) => audit::run(arguments, &disk, &output),
        Command::Results(arguments) => results::run(arguments, &disk, &output),
        Command::Unit(arguments) => unit::run(arguments, &disk, &output),
        Command::Tables(arguments) => unit::run_tables(arguments, &disk, &output),
        Command::Anomalies(arguments) => report::run_anomalies(arguments, &disk, &output),
        Command::Export(arguments) => report::run_export(arguments, &disk, &output),
        Command::Download(arguments) => download::run(arguments, &disk, &output),
        Command::Mirror(arguments) => mirror::run(arguments, &output),
        Command::Ceremony(arguments) => ceremony::run(arguments, &disk, &output),
        Command::Record(arguments) => record::run(arguments, &disk, &output),
        Command::Governance(arguments) => governance::run(arguments, &disk, &output),
        Command::Act(arguments) => act::run(arguments, &disk, &output),
        Command::Case(arguments) => act::run_case(arguments, &disk, &output),
        Command::Custody(arguments) => custody::run(arguments, &disk, &output),
        Command::Day(arguments) => day::run(arguments, &disk, &output),
        Command::Holders(arguments) => holders::run(arguments, &disk, &output),
        Command::Key(arguments) => key::run(arguments, &disk, &output),
        Command::Trust(arguments) => trust::run(arguments, &disk, &output),
        Command::Evidence(arguments) => evidence::run(arguments, &disk, &output),
        Command::Protocols(arguments) => protocols::run(arguments, &disk, &output),
        Command::Watch(arguments) => watch::run(arguments, &disk, &output),
        Command::Election(arguments) => election::run(arguments, &disk, &output),
        Command::Roll(arguments) => roll::run(arguments, &disk, &output),
        Command::Station(arguments) => station::run(arguments, &disk, &output),
        Command::Registry(arguments) => registry::run(arguments, &disk, &output),
        Command::Pages { dir } => pages::write(dir),
    };
    output::remark_certificates(&output);
    match done {
        Ok(()) => ExitCode::SUCCESS,
        Err(failure) => output.failure(command.name(), failure),
    }
}
