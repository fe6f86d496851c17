//! Measures write throughput and compares it with etcd on the same machine. This is the library behind `speed`.
//!
//! | file | purpose |
//! |---|---|
//! | `load` | closed and open loops, and their cost to the server processes |
//! | `usage` | CPU time and disk writes, as Linux counts them |
//! | `tamga` | three nodes; a write is an identification with two signatures, answered with its verdict |
//! | `etcd` | three members; a write is a put of 300 bytes |
//! | `report` | medians, the table and the JSON |
//!
//! Each round measures etcd first and then Tamga. Only one system runs at a time.

mod etcd;
mod load;
mod report;
mod tamga;
mod usage;

pub use report::{Idle, Report, Row};

use crate::cluster::{Ground, Loopback};
use crate::console::Console;
use crate::folder::Folder;
use crate::recovery::{self, Failover, RecoveryError, io_error, measure_failover};
use clap::Parser;
pub(crate) use load::Load;
use load::{LoadResult, WriteTarget, idle_percent, wait_until_quiet};
use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;
pub(crate) use tamga::RunningCluster;
use usage::MachineTime;
pub(crate) use usage::cpu_time;

/// The number of Tamga nodes, which equals the number of etcd members.
const NODES: u32 = 3;
/// The number of restarts of each kind (after a clean shutdown, and after SIGKILL) in the measurement with a large
/// ledger.
const RESTARTS: u32 = 3;
/// Voters are provided for this many records a second from one client, and ten times as many from several.
const CLIENT_RATE_MAX: u64 = 2_000;
/// The time over which idle CPU usage is measured.
const IDLE: Duration = Duration::from_secs(5);

/// Measures a cluster's write throughput, latency and cost, and compares them with etcd on the same machine.
///
/// Starts three processes of each system on loopback, one system at a time, and writes as fast as possible or at a
/// fixed rate.
#[derive(Debug, Clone, Parser)]
#[command(version, after_help = "Exit codes: 0 success; 2 the measurement could not be run.")]
pub struct Arguments {
    /// Repeat each measurement this many times, and report the medians.
    #[arg(long, value_name = "N", default_value_t = 3, value_parser = clap::value_parser!(u32).range(1..))]
    pub rounds: u32,
    /// The least number of records per measurement. A single client writes a tenth of this.
    #[arg(long, value_name = "N", default_value_t = 20_000, value_parser = clap::value_parser!(u64).range(10..))]
    pub writes: u64,
    /// Repeat a measurement with more records if it took less than this many seconds.
    #[arg(long, value_name = "N", default_value_t = 10)]
    pub seconds: u32,
    /// Closed loop: the numbers of clients. Each writes again as soon as it has its answer.
    #[arg(long, value_name = "N,…", value_delimiter = ',', default_values_t = [1, 64, 256, 1_024])]
    pub in_flight: Vec<u32>,
    /// Open loop: the numbers of records per second, which are sent however long the answers take.
    #[arg(long, value_name = "N,…", value_delimiter = ',', default_values_t = [1_000])]
    pub rates: Vec<u32>,
    /// Kill the leader this many times and time the next write, then suspend Tamga's leader as often; 0 skips this.
    #[arg(long, value_name = "N", default_value_t = 10)]
    pub kills: u32,
    /// The size of a larger ledger on which restart, catch-up, use and audit are measured; 0 skips this.
    #[arg(long, value_name = "N", default_value_t = 100_000)]
    pub entries: u64,
    /// The path of the etcd program.
    #[arg(long, value_name = "FILE", default_value = "etcd")]
    pub etcd: PathBuf,
    /// Measure only Tamga.
    #[arg(long)]
    pub alone: bool,
    /// Print the report as JSON.
    #[arg(long)]
    pub json: bool,
    /// Keep the nodes' files in this folder, which must be new or empty. It should be on a disk, not in memory.
    #[arg(long, value_name = "DIR")]
    pub dir: Option<PathBuf>,
}

impl Arguments {
    /// Returns the load patterns that one repetition of the benchmark runs, each with its number of records.
    fn loads(&self) -> Vec<(Load, u64)> {
        let closed = self.in_flight.iter().filter(|clients| **clients > 0);
        let closed = closed.map(|clients| (Load::InFlight(*clients), if *clients == 1 { 10 } else { 1 }));
        let open = self.rates.iter().filter(|rate| **rate > 0).map(|rate| (Load::Offered(*rate), 4));
        closed.chain(open).map(|(load, part)| (load, self.writes.div_ceil(part))).collect()
    }

    /// Returns the most records that one round may write to one system.
    fn records_max(&self) -> u64 {
        let rate_max = |load| match load {
            Load::InFlight(clients) => CLIENT_RATE_MAX * u64::from(clients.min(10)),
            Load::Offered(rate) => 2 * u64::from(rate),
        };
        self.loads().into_iter().map(|(load, writes)| writes + rate_max(load) * u64::from(self.seconds)).sum()
    }
}

/// Runs the measurements that the arguments select.
///
/// # Errors
/// Fails if a measurement cannot be run. No process is left behind.
pub async fn run(arguments: &Arguments) -> Result<Report, RecoveryError> {
    run_on(Arc::new(Loopback), NODES, arguments).await
}

/// Like [`run`], but runs a Tamga cluster of `nodes` nodes in the environment `ground`. etcd and the cluster for the
/// failover measurement still use the loopback interface.
///
/// # Errors
/// Same as [`run`].
pub async fn run_on(ground: Arc<dyn Ground>, nodes: u32, arguments: &Arguments) -> Result<Report, RecoveryError> {
    let folder = Folder::new(arguments.dir.as_deref(), "speed")?;
    // Tamga runs each load twice: with one call for each write, and on streams.
    let records = 2 * arguments.records_max() * u64::from(arguments.rounds);
    let console = Console::default();
    let mut measured = Vec::<(&'static str, LoadResult)>::new();
    let mut idle = None;
    let beside = if arguments.alone { Err("not asked for".to_owned()) } else { etcd::version(&arguments.etcd).await };
    let mut test_bed = tamga::StoppedCluster::found(ground, nodes, &folder.path, records).await?;
    for round in 0..arguments.rounds {
        if beside.is_ok() {
            let mut members =
                etcd::EtcdCluster::start(&arguments.etcd, &folder.path.join(format!("etcd-{round}"))).await?;
            wait_until_quiet(&folder.path).await;
            measured.extend(measure_system("etcd", &mut members, arguments, &console).await?);
            members.stop().await;
        }
        let mut nodes = test_bed.start().await?;
        wait_until_quiet(&folder.path).await;
        measured.extend(measure_system("tamga", &mut nodes, arguments, &console).await?);
        nodes.use_streams();
        measured.extend(measure_system("tamga-stream", &mut nodes, arguments, &console).await?);
        if round + 1 == arguments.rounds {
            console.line("tamga, idle …");
            wait_until_quiet(&folder.path).await;
            let idle_percent = idle_percent(&nodes.processes(), IDLE).await?;
            nodes.stop_a_follower().await?;
            idle =
                Some(Idle { idle_percent, one_stopped_percent: self::idle_percent(&nodes.processes(), IDLE).await? });
        }
        test_bed = nodes.stop().await;
    }
    let mut failover = BTreeMap::new();
    if arguments.kills > 0 {
        console.line(&format!("leaders killed: {} …", arguments.kills));
        if beside.is_ok() {
            failover.insert("etcd", etcd_failover(arguments, &folder.path).await?);
        }
        for (system, name, is_silent) in [("tamga", "failover", false), ("tamga-frozen", "frozen", true)] {
            let folder = folder.path.join(name);
            std::fs::create_dir(&folder).map_err(io_error(format!("create {}", folder.display())))?;
            failover.insert(system, measure_failover(&folder, arguments.kills, is_silent).await?);
        }
    }
    let mut larger = None;
    if arguments.entries > 0 {
        console.line(&format!("a ledger of {} entries …", arguments.entries));
        let mut report = recovery::Report::of_this_machine();
        recovery::measure_ledger(&folder.path, arguments.entries, RESTARTS, &mut report).await?;
        larger = Some(report);
    }
    Ok(Report { idle, failover, larger, ..Report::new(arguments, beside, &measured) })
}

/// Runs each load against `target`, and labels the results with `system`. A run that is too short only warms it up.
async fn measure_system(
    system: &'static str,
    target: &mut impl WriteTarget,
    arguments: &Arguments,
    console: &Console,
) -> Result<Vec<(&'static str, LoadResult)>, RecoveryError> {
    let seconds = f64::from(arguments.seconds);
    let mut measured = Vec::new();
    for (load, mut writes) in arguments.loads() {
        let mut result = measure_load(system, target, load, writes, console).await?;
        while (writes as f64) < result.rate * seconds {
            writes = (result.rate * seconds * 1.2).ceil() as u64;
            result = measure_load(system, target, load, writes, console).await?;
        }
        measured.push((system, result));
    }
    Ok(measured)
}

/// Runs one load, and prints its result together with the machine's CPU usage.
async fn measure_load(
    system: &str,
    target: &mut impl WriteTarget,
    load: Load,
    writes: u64,
    console: &Console,
) -> Result<LoadResult, RecoveryError> {
    console.line(&format!("{system}, {load}: {writes} records …"));
    let before = MachineTime::read();
    let result = load.run_against(target, writes).await?;
    let usage = MachineTime::read().zip(before).map(|(after, before)| format!("; {}", after.since(before)));
    let usage = usage.unwrap_or_default();
    console.line(&format!("  {:.0} per second, median {:.1} ms{usage}", result.rate, result.waited.p50));
    Ok(result)
}

/// Measures etcd's failover time, with a new cluster for each kill.
async fn etcd_failover(arguments: &Arguments, folder: &Path) -> Result<Failover, RecoveryError> {
    let mut times_ms = Vec::new();
    for kill in 0..arguments.kills {
        let mut members = etcd::EtcdCluster::start(&arguments.etcd, &folder.join(format!("etcd-kill-{kill}"))).await?;
        times_ms.push(members.failover().await?.as_secs_f64() * 1_000.0);
        members.stop().await;
    }
    Ok(Failover::from_times(times_ms))
}
