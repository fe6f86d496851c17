//! Generates load. In a closed loop each client waits for its answer; in an open loop records arrive at a fixed rate.

use super::usage::{cpu_time, disk_bytes_written};
use crate::measure::{Latencies, Percentiles};
use crate::recovery::RecoveryError;
use std::fmt;
use std::path::Path;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;
use tokio::task::JoinSet;
use tokio::time::{Instant, sleep, sleep_until};

/// A system whose write performance can be measured.
pub(crate) trait WriteTarget {
    /// The handle through which one client writes. Clients may share connections.
    type Client: Clone + Send + Sync + 'static;

    /// Prepares the records of the next measurement.
    async fn prepare(&mut self, _writes: u64) -> Result<(), RecoveryError> {
        Ok(())
    }

    /// Returns the handle for client `number`.
    fn client(&self, number: usize) -> Self::Client;

    /// Writes the record with this number, and returns once it is durable.
    fn write(client: &Self::Client, record: u64) -> impl Future<Output = Result<(), RecoveryError>> + Send;

    /// Returns the ids of the server processes.
    fn processes(&self) -> Vec<u32>;

    /// Returns the folder in which the servers store their data.
    fn folder(&self) -> &Path;
}

/// The pattern in which records are submitted.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub(crate) enum Load {
    /// A closed-loop load with the given number of clients. Each client has one record in flight at a time.
    InFlight(u32),
    /// An open loop: this many records are sent per second, without waiting for answers.
    Offered(u32),
}

impl fmt::Display for Load {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::InFlight(clients) => write!(f, "{clients} in flight"),
            Self::Offered(rate) => write!(f, "{rate} per second"),
        }
    }
}

/// The measurements from one benchmark run under a given load pattern.
#[derive(Debug, Clone, Copy)]
pub(crate) struct LoadResult {
    pub(super) load: Load,
    /// The throughput, in records per second.
    pub(crate) rate: f64,
    pub(crate) waited: Percentiles,
    /// The CPU time that one server process spends per record, in µs.
    pub(super) cpu_us: f64,
    /// The bytes that one server process writes to disk per record, or `None` if the disk has no statistics.
    pub(super) disk_bytes: Option<f64>,
}

impl Load {
    /// Writes `writes` records with this load pattern, and measures the result.
    pub(crate) async fn run_against<W: WriteTarget>(
        self,
        to: &mut W,
        writes: u64,
    ) -> Result<LoadResult, RecoveryError> {
        to.prepare(writes).await?;
        let disk = disk_bytes_written(to.folder());
        let latencies = Arc::new(Latencies::default());
        let before = cpu_time(&to.processes())?;
        let began = Instant::now();
        match self {
            Self::InFlight(clients) => run_closed_loop(to, clients, writes, &latencies).await?,
            Self::Offered(rate) => run_open_loop(to, rate, writes, &latencies).await?,
        }
        let seconds = began.elapsed().as_secs_f64();
        let cpu = cpu_time(&to.processes())? - before;
        let disk = disk_bytes_written(to.folder()).zip(disk).map(|(after, before)| after - before);
        let each = |sum: f64| sum / (to.processes().len().max(1) as f64) / writes as f64;
        Ok(LoadResult {
            load: self,
            rate: writes as f64 / seconds,
            waited: latencies.percentiles(),
            cpu_us: each(cpu.as_secs_f64() * 1e6),
            disk_bytes: disk.map(|bytes| each(bytes as f64)),
        })
    }
}

/// Returns the CPU usage of the busiest of these idle processes, as a percentage of one core.
pub(super) async fn idle_percent(processes: &[u32], over: Duration) -> Result<f64, RecoveryError> {
    let used = || processes.iter().map(|id| cpu_time(&[*id])).collect::<Result<Vec<_>, _>>();
    let before = used()?;
    let began = Instant::now();
    sleep(over).await;
    let spent = used()?.iter().zip(before).map(|(after, before)| *after - before).max().unwrap_or_default();
    Ok(spent.as_secs_f64() / began.elapsed().as_secs_f64() * 100.0)
}

/// Waits until the disk is quiet. Servers that have just started write their first log segments in the background.
pub(super) async fn wait_until_quiet(folder: &Path) {
    for _ in 0..POLLS_MAX {
        let before = disk_bytes_written(folder);
        sleep(POLL_INTERVAL).await;
        if disk_bytes_written(folder).zip(before).is_none_or(|(after, before)| after - before < QUIET_BYTES) {
            break;
        }
    }
}

async fn run_closed_loop<W: WriteTarget>(
    to: &W,
    clients: u32,
    writes: u64,
    seen: &Arc<Latencies>,
) -> Result<(), RecoveryError> {
    let next = Arc::new(AtomicU64::new(0));
    let mut running = JoinSet::new();
    for number in 0..clients as usize {
        // A single client visits the servers in turn. Otherwise its latency would depend on which server leads.
        let servers = if clients == 1 { to.processes().len().max(1) } else { 1 };
        let handles: Vec<_> = (number..number + servers).map(|number| to.client(number)).collect();
        let next = Arc::clone(&next);
        let seen = Arc::clone(seen);
        running.spawn(async move {
            loop {
                let record = next.fetch_add(1, Ordering::Relaxed);
                if record >= writes {
                    return Ok(());
                }
                let began = Instant::now();
                W::write(&handles[record as usize % servers], record).await?;
                seen.add(began.elapsed());
            }
        });
    }
    join_clients(running).await
}

/// Submits records at a fixed rate. Latency is measured from each record's scheduled time, so it includes queueing.
async fn run_open_loop<W: WriteTarget>(
    to: &W,
    rate: u32,
    writes: u64,
    seen: &Arc<Latencies>,
) -> Result<(), RecoveryError> {
    let mut running = JoinSet::new();
    let began = Instant::now();
    for record in 0..writes {
        let due = began + Duration::from_secs(1).mul_f64(record as f64 / f64::from(rate));
        sleep_until(due).await;
        let client = to.client(usize::try_from(record).unwrap_or(0));
        let seen = Arc::clone(seen);
        running.spawn(async move {
            W::write(&client, record).await?;
            seen.add(due.elapsed());
            Ok(())
        });
    }
    join_clients(running).await
}

async fn join_clients(mut running: JoinSet<Result<(), RecoveryError>>) -> Result<(), RecoveryError> {
    while let Some(ended) = running.join_next().await {
        ended.map_err(|error| RecoveryError::Wrong(format!("a client ended early: {error}")))??;
    }
    Ok(())
}

/// How often to check for disk activity while waiting for newly started servers to become idle.
const POLL_INTERVAL: Duration = Duration::from_millis(500);
const POLLS_MAX: usize = 40;
/// The maximum number of bytes that a cluster may write between two checks and still count as idle.
const QUIET_BYTES: u64 = 1 << 20;

#[cfg(test)]
mod tests {
    use super::*;

    /// A fake server that handles one record at a time and takes 10 ms for each.
    struct Slow(Arc<tokio::sync::Mutex<Vec<u64>>>);

    impl WriteTarget for Slow {
        type Client = Arc<tokio::sync::Mutex<Vec<u64>>>;

        fn client(&self, _: usize) -> Self::Client {
            Arc::clone(&self.0)
        }

        async fn write(client: &Self::Client, record: u64) -> Result<(), RecoveryError> {
            let mut taken = client.lock().await;
            sleep(Duration::from_millis(10)).await;
            taken.push(record);
            Ok(())
        }

        fn processes(&self) -> Vec<u32> {
            vec![std::process::id()]
        }

        fn folder(&self) -> &Path {
            Path::new("/")
        }
    }

    #[tokio::test(start_paused = true)]
    async fn latency_is_measured_from_the_scheduled_send_time() {
        let mut slow = Slow(Arc::default());
        let open = Load::Offered(1_000).run_against(&mut slow, 100).await.unwrap();
        // A record arrives every millisecond and takes ten, so the 50th waits about 450 ms. Timing only each record's
        // own write would report 10 ms.
        assert!((430.0..480.0).contains(&open.waited.p50), "{open:?}");
        assert!((99.0..101.0).contains(&open.rate), "{open:?}");
        let closed = Load::InFlight(4).run_against(&mut slow, 100).await.unwrap();
        assert!((39.0..41.0).contains(&closed.waited.p50), "{closed:?}");
        let mut taken = slow.0.lock().await.clone();
        taken.sort_unstable();
        assert!(taken.chunks(2).all(|pair| matches!(pair, [a, b] if a == b)), "each record once in each load");
    }
}
