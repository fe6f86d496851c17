//! The command `election-day`: its runtime, signals and exit codes.

use crate::arguments::Options;
use crate::console::Console;
use crate::election_day::run_election;
use clap::Parser as _;
use std::process::ExitCode;
use std::sync::OnceLock;
use tamga_platform::process::stop_requested;

/// The exit code when a check fails.
const REFUTED: u8 = 1;
/// The exit code when the election could not be run.
const FAILED: u8 = 2;

/// Runs the election that the command line describes.
pub fn run() -> ExitCode {
    let options = Options::parse();
    let console = Console::default();
    let verdict = OnceLock::new();
    let runtime = match tokio::runtime::Builder::new_multi_thread().enable_all().build() {
        Ok(runtime) => runtime,
        Err(error) => return report_failure(&console, &error),
    };
    let code = runtime.block_on(async {
        let Ok(stop) = stop_requested() else {
            return report_failure(&console, &"cannot install the signal handlers that stop the nodes");
        };
        // A signal drops the run's future, which kills every child process.
        tokio::select! {
            biased;
            () = stop => {
                console.line("interrupted: stopping the nodes");
                match verdict.get() {
                    Some(true) => ExitCode::SUCCESS,
                    Some(false) => ExitCode::from(REFUTED),
                    None => ExitCode::from(FAILED),
                }
            }
            done = run_election(&options, &console, &verdict) => match done {
                Ok(true) => ExitCode::SUCCESS,
                Ok(false) => ExitCode::from(REFUTED),
                Err(error) => report_failure(&console, &error),
            },
        }
    });
    // After an interrupt, a holder's thread may still be waiting for the nodes that were just stopped.
    runtime.shutdown_background();
    code
}

fn report_failure(console: &Console, error: &dyn std::fmt::Display) -> ExitCode {
    console.line(&format!("election-day: {error}"));
    ExitCode::from(FAILED)
}
