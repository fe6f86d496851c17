//! How fast records are taken, beside etcd on the same machine: the library behind the program `speed`.
//!
//! | file | what |
//! |---|---|
//! | `load` | closed and open loops, and what they cost the processes that serve them |
//! | `tamga` | three nodes; a write is an identification with two signatures, answered with its verdict |
//! | `etcd` | three members; a write is a put of 300 bytes |
//! | `report` | medians, the table and the JSON |
//!
//! Each round measures etcd first and Tamga afterwards. The processes of one are not running while the other is measured.

mod etcd;
mod load;
mod report;
mod tamga;

pub use report::{Idle, Report, Row};

use crate::cluster::{Ground, Loopback};
use crate::console::Console;
use crate::folder::Folder;
use crate::recovery::{self, Failover, RecoveryError, io_error, measure_failover};
use clap::Parser;
pub(crate) use load::Load;
use load::{Measured, Writes as _, idle_percent, settled};
use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;
pub(crate) use tamga::Nodes;

/// Nodes of Tamga, as many as etcd has members.
const NODES: u32 = 3;
/// Restarts of a node with a larger ledger, each way.
const RESTARTS: u32 = 3;
/// How long processes are watched while nothing is asked.
const IDLE: Duration = Duration::from_secs(5);

/// How many records a second a cluster takes, how long each waits and what it costs; beside etcd on the same machine.
///
/// Starts three processes of each on loopback, one system at a time, and writes as much as it can or as much as a rate
/// says.
#[derive(Debug, Clone, Parser)]
#[command(version, after_help = "Exit codes: 0 measured, 2 could not be measured.")]
pub struct Arguments {
    /// Measure everything so often; medians are reported.
    #[arg(long, value_name = "N", default_value_t = 3, value_parser = clap::value_parser!(u32).range(1..))]
    pub rounds: u32,
    /// Records of one measurement; one client alone writes a tenth.
    #[arg(long, value_name = "N", default_value_t = 20_000, value_parser = clap::value_parser!(u64).range(10..))]
    pub writes: u64,
    /// Closed loop: each of so many clients writes again as soon as it has its answer.
    #[arg(long, value_name = "N,…", value_delimiter = ',', default_values_t = [1, 64, 256, 1_024])]
    pub in_flight: Vec<u32>,
    /// Open loop: so many records a second come, however long the answers take.
    #[arg(long, value_name = "N,…", value_delimiter = ',', default_values_t = [1_000])]
    pub rates: Vec<u32>,
    /// Kill the leader so often and wait for the next write; 0 leaves it out.
    #[arg(long, value_name = "N", default_value_t = 10)]
    pub kills: u32,
    /// Entries of a larger ledger, on which restart, catch-up, use and audit are measured; 0 leaves it out.
    #[arg(long, value_name = "N", default_value_t = 100_000)]
    pub entries: u64,
    /// etcd's program.
    #[arg(long, value_name = "FILE", default_value = "etcd")]
    pub etcd: PathBuf,
    /// Measure Tamga alone.
    #[arg(long)]
    pub alone: bool,
    /// Print the report as JSON.
    #[arg(long)]
    pub json: bool,
    /// Keep everything in this folder, which must be new or empty. It should lie on a disk, not in memory.
    #[arg(long, value_name = "DIR")]
    pub dir: Option<PathBuf>,
}

impl Arguments {
    /// Every load of one round with its number of records.
    fn loads(&self) -> Vec<(Load, u64)> {
        let closed = self.in_flight.iter().filter(|clients| **clients > 0);
        let closed = closed.map(|clients| (Load::InFlight(*clients), if *clients == 1 { 10 } else { 1 }));
        let open = self.rates.iter().filter(|rate| **rate > 0).map(|rate| (Load::Offered(*rate), 4));
        closed.chain(open).map(|(load, part)| (load, self.writes.div_ceil(part))).collect()
    }
}

/// Measures what the arguments ask for.
///
/// # Errors
/// [`RecoveryError`]; no process is left.
pub async fn run(arguments: &Arguments) -> Result<Report, RecoveryError> {
    run_on(Arc::new(Loopback), NODES, arguments).await
}

/// As [`run`], with so many nodes of Tamga on other ground. etcd and the nodes whose leader is killed stay on loopback.
///
/// # Errors
/// [`RecoveryError`]; no process is left.
pub async fn run_on(ground: Arc<dyn Ground>, nodes: u32, arguments: &Arguments) -> Result<Report, RecoveryError> {
    let folder = Folder::new(arguments.dir.as_deref(), "speed")?;
    let loads = arguments.loads();
    let records = loads.iter().map(|(_, writes)| writes).sum::<u64>() * u64::from(arguments.rounds);
    let console = Console::default();
    let mut measured = Vec::<(&'static str, Measured)>::new();
    let mut idle = None;
    let beside = if arguments.alone { Err("not asked for".to_owned()) } else { etcd::version(&arguments.etcd).await };
    let mut stage = tamga::Stopped::found(ground, nodes, &folder.path, records).await?;
    for round in 0..arguments.rounds {
        if beside.is_ok() {
            let members = etcd::Members::start(&arguments.etcd, &folder.path.join(format!("etcd-{round}"))).await?;
            settled(&folder.path).await;
            for (load, writes) in &loads {
                console.line(&format!("etcd, {load}: {writes} records …"));
                measured.push(("etcd", load.put_on(&members, *writes).await?));
            }
            members.stop().await;
        }
        let mut nodes = stage.start().await?;
        settled(&folder.path).await;
        for (load, writes) in &loads {
            nodes.prepare(*writes).await?;
            console.line(&format!("tamga, {load}: {writes} records …"));
            measured.push(("tamga", load.put_on(&nodes, *writes).await?));
        }
        if round + 1 == arguments.rounds {
            console.line("tamga, idle …");
            settled(&folder.path).await;
            let idle_percent = idle_percent(&nodes.processes(), IDLE).await?;
            nodes.stop_a_follower().await?;
            idle =
                Some(Idle { idle_percent, one_stopped_percent: self::idle_percent(&nodes.processes(), IDLE).await? });
        }
        stage = nodes.stop().await;
    }
    let mut failover = BTreeMap::new();
    if arguments.kills > 0 {
        console.line(&format!("leaders killed: {} …", arguments.kills));
        if beside.is_ok() {
            failover.insert("etcd", etcd_failover(arguments, &folder.path).await?);
        }
        let folder = folder.path.join("failover");
        std::fs::create_dir(&folder).map_err(io_error(format!("create {}", folder.display())))?;
        failover.insert("tamga", measure_failover(&folder, arguments.kills, false).await?);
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

/// Each kill hits a new cluster.
async fn etcd_failover(arguments: &Arguments, folder: &Path) -> Result<Failover, RecoveryError> {
    let mut times_ms = Vec::new();
    for kill in 0..arguments.kills {
        let mut members = etcd::Members::start(&arguments.etcd, &folder.join(format!("etcd-kill-{kill}"))).await?;
        times_ms.push(members.failover().await?.as_secs_f64() * 1_000.0);
        members.stop().await;
    }
    Ok(Failover::of(times_ms))
}
