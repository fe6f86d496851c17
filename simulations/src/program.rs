//! The signal handling, output and exit codes that the measuring programs share.

use serde::Serialize;
use std::fmt::Display;
use std::future::Future;
use std::process::ExitCode;
use tamga_platform::process::stop_requested;

/// The exit code when a check fails.
const BAD: u8 = 1;
/// The exit code when the measurement could not be run.
const FAILED: u8 = 2;

/// Runs a measurement, prints its report, and returns an exit code that says whether its checks passed.
///
/// SIGINT or SIGTERM drops the measurement, which kills every node's process.
pub async fn measure<R: Display + Serialize, E: Display>(
    name: &str,
    json: bool,
    measurement: impl Future<Output = Result<R, E>>,
    is_good: impl FnOnce(&R) -> bool,
) -> ExitCode {
    let Ok(stop) = stop_requested() else {
        eprintln!("{name}: cannot install the signal handlers that stop the nodes");
        return ExitCode::from(FAILED);
    };
    let measured = tokio::select! {
        biased;
        () = stop => return ExitCode::from(FAILED),
        measured = measurement => measured.map_err(|error| error.to_string()),
    };
    let printed = measured.and_then(|report| {
        let text = if json { serde_json::to_string_pretty(&report) } else { Ok(report.to_string()) };
        println!("{}", text.map_err(|error| error.to_string())?.trim_end());
        Ok(is_good(&report))
    });
    match printed {
        Ok(true) => ExitCode::SUCCESS,
        Ok(false) => ExitCode::from(BAD),
        Err(error) => {
            eprintln!("{name}: {error}");
            ExitCode::from(FAILED)
        }
    }
}
