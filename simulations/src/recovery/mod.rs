//! Measures how fast a cluster of real `tamga-node` processes recovers. This is the library behind `recovery`.
//!
//! | file | purpose |
//! |---|---|
//! | `failover` | repeatedly times the gap from a SIGKILL of the leader to the first acknowledged write |
//! | `bulk` | builds a valid ledger of millions of entries quickly |
//! | `restart` | times a node's start with that ledger |
//! | `in_use` | times writes, proofs and an audit with that ledger |
//! | `catch_up` | times a new node that starts with an empty folder |
//! | `report` | formats the table and the JSON |

mod bulk;
mod catch_up;
mod failover;
mod in_use;
mod report;
mod restart;
mod test_bed;

pub use report::{Bulk, CatchUp, Failover, InUse, Report, Restart};

pub(crate) use crate::error::io_error;
pub(crate) use bulk::wait_until_ready;
pub(crate) use failover::{clients, measure as measure_failover};
pub(crate) use test_bed::{TestBed, TestBedSettings};

use crate::error::{RunError, RunResult};
use crate::folder::Folder;
use crate::scale::ScaleError;
use clap::Parser;
use std::path::{Path, PathBuf};
use tamga_device::DeviceError;

/// Measures failover, restart, catch-up, use and audit with a large ledger. Builds and starts real nodes on loopback.
///
/// Exit codes: 0 success; 2 the measurement could not be run.
#[derive(Debug, Clone, Parser)]
#[command(version, long_about = None, after_help = "Exit codes: 0 success; 2 the measurement could not be run.")]
pub struct Arguments {
    /// Kill the leader this many times; 0 skips the failover measurement.
    #[arg(long, value_name = "N", default_value_t = 50)]
    pub kills: u32,
    /// Suspend the leader instead of killing it. Its connections stay open but silent, as if its machine had lost
    /// power.
    #[arg(long)]
    pub silent: bool,
    /// The size of the ledger for the restart, use, audit and catch-up measurements; 0 skips them.
    #[arg(long, value_name = "N", default_value_t = 2_000_000)]
    pub entries: u64,
    /// Restart a node this many times, and report the median.
    #[arg(long, value_name = "N", default_value_t = 5)]
    pub restarts: u32,
    /// Print the report as JSON.
    #[arg(long)]
    pub json: bool,
    /// Keep the nodes' files in this folder, which must be new or empty.
    #[arg(long, value_name = "DIR")]
    pub dir: Option<PathBuf>,
}

/// An error that prevents a measurement from running.
#[derive(Debug, thiserror::Error)]
#[expect(missing_docs, reason = "each variant is the part that failed")]
pub enum RecoveryError {
    #[error(transparent)]
    Scale(#[from] ScaleError),
    #[error(transparent)]
    Device(#[from] DeviceError),
    #[error(transparent)]
    Run(#[from] RunError),
    #[error("{what}: {source}")]
    Io { what: String, source: std::io::Error },
    #[error("timed out after {seconds} s waiting for {what}: {last}")]
    Late { what: &'static str, seconds: u64, last: String },
    #[error("{0}")]
    Wrong(String),
}

/// Runs the measurements that the arguments select.
///
/// # Errors
/// Fails if a measurement cannot be run. No process is left behind.
pub async fn run(arguments: &Arguments) -> RunResult<Report> {
    let folder = Folder::new(arguments.dir.as_deref(), "recovery")?;
    let mut report = Report::of_this_machine();
    if arguments.kills > 0 {
        report.failover =
            Some(failover::measure(&within(&folder.path, "failover")?, arguments.kills, arguments.silent).await?);
    }
    if arguments.entries > 0 {
        measure_ledger(&folder.path, arguments.entries, arguments.restarts, &mut report).await?;
    }
    Ok(report)
}

/// Builds a ledger of `entries` entries, and runs the restart, latency, throughput and catch-up measurements on it.
pub(crate) async fn measure_ledger(folder: &Path, entries: u64, restarts: u32, report: &mut Report) -> RunResult {
    let ledger = bulk::make(&within(folder, "bulk")?, entries).await?;
    report.bulk = Some(ledger.timings.clone());
    let (test_bed, restart) = restart::measure(ledger, restarts).await?;
    report.restart = Some(restart);
    let (test_bed, in_use) = in_use::measure(test_bed, entries).await?;
    report.in_use = Some(in_use);
    report.catch_up = Some(catch_up::measure(test_bed).await?);
    Ok(())
}

fn within(folder: &Path, name: &str) -> RunResult<PathBuf> {
    let path = folder.join(name);
    std::fs::create_dir(&path).map_err(io_error(format!("create {}", path.display())))?;
    Ok(path)
}
