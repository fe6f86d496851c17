//! Measures what happens after an outage, when hundreds of polling devices reconnect at once with spooled records.
//!
//! ```text
//! offline: each device spools its voters ─► reconnect: all deliver at once ─► fully caught up
//!                                           meanwhile, voters try two online stations at once
//! ```
//!
//! The nodes are real `tamga-node` processes. The devices use the product's library, each with its own connections and
//! an in-memory disk. The system has caught up when every record has a verified receipt, every spool is empty, and all
//! nodes publish the same ledger.
//!
//! | file | purpose |
//! |---|---|
//! | `spools` | fills the devices' spools, as during an outage |
//! | `storm` | has all devices deliver while voters visit online stations |
//! | `report` | formats the table and the JSON, and decides whether the checks passed |

mod report;
mod spools;
mod storm;

pub use report::Report;

use crate::aftermath::{agreement, examine};
use crate::console::Console;
use crate::error::RunResult;
use crate::folder::Folder;
use crate::recovery::{TestBed, TestBedSettings};
use crate::scale::{ORDINARY_MIN, Size};
use clap::Parser;
use std::path::PathBuf;
use std::time::Instant;
use tamga_ledger::state::UnitState;

/// The mean roll size, as a multiple of the number of records per device. The smallest roll is a third of the mean
/// size, so this factor gives even the smallest station at least as many voters as records.
const ROLL_TO_SMALLEST: u64 = 4;

/// Measures what happens when devices reconnect at once after an outage. Builds and starts real nodes on loopback.
///
/// Exit codes: 0 if nothing was lost, nobody was admitted twice and all nodes agree; 1 if a check failed; 2 if the
/// measurement could not be run.
#[derive(Debug, Clone, Parser)]
#[command(version, long_about = None,
    after_help = "Exit codes: 0 all checks passed; 1 a record was lost, a voter was admitted twice or the nodes disagree; 2 the measurement could not be run.")]
pub struct Arguments {
    /// The number of devices that reconnect, one per station.
    #[arg(long, value_name = "N", default_value_t = 300, value_parser = clap::value_parser!(u32).range(1..=2_000))]
    pub devices: u32,
    /// The number of voters that each device has identified offline.
    #[arg(long, value_name = "N", default_value_t = 200, value_parser = clap::value_parser!(u32).range(1..=1_000))]
    pub records: u32,
    /// The seed that determines the voters, the devices and the repeated attempts.
    #[arg(long, value_name = "N", default_value_t = 2025)]
    pub seed: u64,
    /// Print the report as JSON.
    #[arg(long)]
    pub json: bool,
    /// Keep the nodes' files in this folder, which must be new or empty.
    #[arg(long, value_name = "DIR")]
    pub dir: Option<PathBuf>,
}

/// Runs the reconnection measurement.
///
/// # Errors
/// Fails if the measurement cannot be run. No process is left behind. Failed checks appear in the report instead.
pub async fn run(arguments: &Arguments) -> RunResult<Report> {
    let folder = Folder::new(arguments.dir.as_deref(), "reconnect")?;
    let ordinary = arguments.devices.max(ORDINARY_MIN);
    let roll = u64::from(ordinary) * u64::from(arguments.records.max(10)) * ROLL_TO_SMALLEST;
    let size = Size { ordinary, remote: 1, abroad: 1, roll, voting: roll / 2 };
    let settings = TestBedSettings { seed: arguments.seed, ..TestBedSettings::default() };
    let test_bed = TestBed::open_with(&folder.path, size, settings).await?;

    let began = Instant::now();
    let devices = spools::fill(&test_bed, arguments)?;
    let kept_s = began.elapsed().as_secs_f64();
    let storm::StormResults { began, last, mut report } = storm::deliver_all(&test_bed, devices).await?;
    let agreed = agreement(&test_bed.day.nodes, last).await?;
    let level_s = began.elapsed().as_secs_f64();

    let rss_mib = test_bed.cluster.nodes.iter().filter_map(crate::cluster::NodeProcess::rss_mib_max).collect();
    let url =
        test_bed.cluster.nodes.first().map(|node| format!("http://{}", node.public_address())).unwrap_or_default();
    let trust = &test_bed.day.world.trust;
    let copy = folder.path.join("copy");
    let examined = tokio::task::block_in_place(|| examine(&url, trust, &copy, &Console::default()))?;
    let units = || examined.state.units().values();
    let recorded = units().map(|unit| u64::from(unit.identified_offline)).sum();
    let admitted: u64 = units().map(UnitState::identified).sum();
    test_bed.cluster.stop().await;

    let problems = &mut report.problems;
    if !agreed.agree {
        problems.extend(agreed.words);
    }
    problems.extend(examined.report.findings.into_iter().map(|finding| finding.text));
    // A voter who came twice counts only once, at whichever station.
    let identified = u64::from(arguments.devices) * u64::from(arguments.records);
    if admitted != identified {
        problems.push(format!("{identified} voters came, and the ledger counts {admitted}"));
    }
    Ok(Report {
        cores: std::thread::available_parallelism().map_or(1, usize::from),
        release: !cfg!(debug_assertions),
        devices: arguments.devices,
        identified,
        kept_s,
        level_s,
        lost: identified.saturating_sub(recorded).saturating_sub(report.waiting),
        rss_mib,
        ..report
    })
}
