//! Loads: closed loops, where each client waits for its answer, and open ones, where records come at their time.

use crate::measure::{Latencies, Percentiles};
use crate::recovery::RecoveryError;
use std::fmt;
use std::os::unix::fs::MetadataExt as _;
use std::path::Path;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;
use tokio::task::JoinSet;
use tokio::time::{Instant, sleep, sleep_until};

/// Something that takes writes.
pub(crate) trait Writes {
    /// One client's way in. Clients share connections as it likes.
    type Client: Clone + Send + Sync + 'static;

    /// The way in for the client of this number.
    fn client(&self, number: usize) -> Self::Client;

    /// Writes the record of this number. Returns once it can no longer be lost.
    fn write(client: &Self::Client, record: u64) -> impl Future<Output = Result<(), RecoveryError>> + Send;

    /// The processes that serve, by id.
    fn processes(&self) -> Vec<u32>;

    /// Where they store.
    fn folder(&self) -> &Path;
}

/// How records come.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub(crate) enum Load {
    /// So many clients, each with one record on its way.
    InFlight(u32),
    /// So many records a second, however long the answers take.
    Offered(u32),
}

impl fmt::Display for Load {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::InFlight(clients) => write!(f, "{clients} in flight"),
            Self::Offered(rate) => write!(f, "{rate} a second"),
        }
    }
}

/// What one load gave.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Measured {
    pub(super) load: Load,
    /// Records a second.
    pub(crate) rate: f64,
    pub(crate) waited: Percentiles,
    /// Of one process for one record.
    pub(super) cpu_us: f64,
    /// What the disk wrote for one record on one process; none where the disk does not say.
    pub(super) disk_bytes: Option<f64>,
}

impl Load {
    /// Writes so many records, the first `writes` that were prepared.
    pub(crate) async fn put_on<W: Writes>(self, to: &W, writes: u64) -> Result<Measured, RecoveryError> {
        let disk = written_to_disk(to.folder());
        let latencies = Arc::new(Latencies::default());
        let before = cpu_of(&to.processes())?;
        let began = Instant::now();
        match self {
            Self::InFlight(clients) => closed(to, clients, writes, &latencies).await?,
            Self::Offered(rate) => open(to, rate, writes, &latencies).await?,
        }
        let seconds = began.elapsed().as_secs_f64();
        let cpu = cpu_of(&to.processes())? - before;
        let disk = written_to_disk(to.folder()).zip(disk).map(|(after, before)| after - before);
        let each = |sum: f64| sum / (to.processes().len().max(1) as f64) / writes as f64;
        Ok(Measured {
            load: self,
            rate: writes as f64 / seconds,
            waited: latencies.percentiles(),
            cpu_us: each(cpu.as_secs_f64() * 1e6),
            disk_bytes: disk.map(|bytes| each(bytes as f64)),
        })
    }
}

/// The share of one core, in percent, that the busiest of these processes uses while nobody asks anything.
pub(super) async fn idle_percent(processes: &[u32], over: Duration) -> Result<f64, RecoveryError> {
    let used = || processes.iter().map(|id| cpu_of(&[*id])).collect::<Result<Vec<_>, _>>();
    let before = used()?;
    let began = Instant::now();
    sleep(over).await;
    let spent = used()?.iter().zip(before).map(|(after, before)| *after - before).max().unwrap_or_default();
    Ok(spent.as_secs_f64() / began.elapsed().as_secs_f64() * 100.0)
}

/// Waits until a start is over: logs write out their first segments in the background.
pub(super) async fn settled(folder: &Path) {
    for _ in 0..LOOKS_MAX {
        let before = written_to_disk(folder);
        sleep(LOOK).await;
        if written_to_disk(folder).zip(before).is_none_or(|(after, before)| after - before < QUIET_BYTES) {
            break;
        }
    }
}

async fn closed<W: Writes>(to: &W, clients: u32, writes: u64, seen: &Arc<Latencies>) -> Result<(), RecoveryError> {
    let next = Arc::new(AtomicU64::new(0));
    let mut running = JoinSet::new();
    for number in 0..clients as usize {
        let client = to.client(number);
        let next = Arc::clone(&next);
        let seen = Arc::clone(seen);
        running.spawn(async move {
            loop {
                let record = next.fetch_add(1, Ordering::Relaxed);
                if record >= writes {
                    return Ok(());
                }
                let began = Instant::now();
                W::write(&client, record).await?;
                seen.add(began.elapsed());
            }
        });
    }
    all(running).await
}

/// A record that has to wait for those before it has waited since its own time, not since it was sent.
async fn open<W: Writes>(to: &W, rate: u32, writes: u64, seen: &Arc<Latencies>) -> Result<(), RecoveryError> {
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
    all(running).await
}

async fn all(mut running: JoinSet<Result<(), RecoveryError>>) -> Result<(), RecoveryError> {
    while let Some(ended) = running.join_next().await {
        ended.map_err(|error| RecoveryError::Wrong(format!("a client ended early: {error}")))??;
    }
    Ok(())
}

/// Between two looks at whether processes are still busy with their start, and how many there are.
const LOOK: Duration = Duration::from_millis(500);
const LOOKS_MAX: usize = 40;
/// What a quiet cluster may write in between.
const QUIET_BYTES: u64 = 1 << 20;

/// Linux counts disks' sectors in this unit, whatever the disk's own is.
const SECTOR_BYTES: u64 = 512;

/// `USER_HZ`: what Linux counts processor time in for programs, on every architecture that nodes run on.
const TICKS_PER_SECOND: u64 = 100;

/// CPU time of processes since they started, see `proc_pid_stat(5)`. Only Linux says.
fn cpu_of(processes: &[u32]) -> Result<Duration, RecoveryError> {
    let mut ticks = 0;
    for id in processes {
        let file = format!("/proc/{id}/stat");
        let stat = std::fs::read_to_string(&file).map_err(|source| RecoveryError::Io { what: file, source })?;
        // The name in parentheses may hold blanks. User and system time are the 14th and 15th field.
        let fields = stat.rsplit_once(") ").map_or("", |(_, rest)| rest).split(' ');
        ticks += fields.skip(11).take(2).filter_map(|field| field.parse::<u64>().ok()).sum::<u64>();
    }
    Ok(Duration::from_millis(ticks * 1_000 / TICKS_PER_SECOND))
}

/// Bytes that the disk below a folder has written since the machine started, whoever wrote them; see
/// `Documentation/admin-guide/iostats.rst` of Linux. What a process is said to have written (`/proc/PID/io`) counts
/// whole groups of pages for each byte in them.
fn written_to_disk(folder: &Path) -> Option<u64> {
    let device = std::fs::metadata(folder).ok()?.dev();
    let major = rustix::fs::major(device).to_string();
    let minor = rustix::fs::minor(device).to_string();
    let disks = std::fs::read_to_string("/proc/diskstats").ok()?;
    let mut disks = disks.lines().map(|line| line.split_whitespace().collect::<Vec<_>>());
    let disk = disks.find(|fields| fields.first() == Some(&&*major) && fields.get(1) == Some(&&*minor))?;
    disk.get(9)?.parse::<u64>().ok().map(|sectors| sectors * SECTOR_BYTES)
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Takes one record at a time, each for 10 ms.
    struct Slow(Arc<tokio::sync::Mutex<Vec<u64>>>);

    impl Writes for Slow {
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
    async fn waiting_counts_from_the_moment_a_record_was_due() {
        let slow = Slow(Arc::default());
        let open = Load::Offered(1_000).put_on(&slow, 100).await.unwrap();
        // One comes each ms and each takes ten: the 50th has waited for some 450 ms. A clock that began with each
        // record's own write would say 10 ms.
        assert!((430.0..480.0).contains(&open.waited.p50), "{open:?}");
        assert!((99.0..101.0).contains(&open.rate), "{open:?}");
        let closed = Load::InFlight(4).put_on(&slow, 100).await.unwrap();
        assert!((39.0..41.0).contains(&closed.waited.p50), "{closed:?}");
        let mut taken = slow.0.lock().await.clone();
        taken.sort_unstable();
        assert!(taken.chunks(2).all(|pair| matches!(pair, [a, b] if a == b)), "each record once in each load");
    }
}
