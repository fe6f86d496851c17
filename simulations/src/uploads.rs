//! Measures how long a cluster takes to store every station's scans, and how much that delays identifications.
//!
//! Each station files a record that names three pages, and uploads them with the product's client. Voters arrive at a
//! fixed rate, first without uploads and then beside them.

use crate::cluster::NodeProcess;
use crate::console::Console;
use crate::day::Day;
use crate::error::{OutOfOrder, RunResult, io_error};
use crate::folder::Folder;
use crate::measure::{Latencies, Percentiles};
use crate::population::Visit;
use crate::recovery::{RecoveryError, TestBed, TestBedSettings};
use crate::scale::{ORDINARY_2025, ORDINARY_MIN, Size};
use crate::speed::cpu_time;
use crate::world::{Desk, World};
use clap::Parser;
use futures::StreamExt as _;
use serde::Serialize;
use std::fmt;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;
use tamga_device::documents::UploadError;
use tamga_ledger::documents::{Document, NewPage, Secrecy};
use tamga_ledger::ids::Maybe;
use tamga_ledger::kinds::{Countersign, CountersignFinding};
use tamga_ledger::record::Scope;
use tamga_ledger::submission::Submission;
use tokio::task::{JoinSet, block_in_place};
use tokio::time::{Instant, interval, sleep, sleep_until};
use tokio_util::task::AbortOnDropHandle;

const PAGES: usize = 3;
const VOTERS_PER_STATION: u64 = 20;
/// The number of stations that upload at the same time.
const UPLOADS_AT_ONCE: usize = 32;
const RETRY_PAUSE: Duration = Duration::from_secs(1);
const POLL_INTERVAL: Duration = Duration::from_millis(500);
/// The time limit for one station's upload, and for the slowest node to fetch what it lacks.
const STORED_WITHIN: Duration = Duration::from_secs(600);

/// Measures how fast three real nodes on loopback store every station's scans, and how identifications are delayed.
#[derive(Debug, Clone, Parser)]
#[command(version, after_help = "Exit codes: 0 every node has every page; 2 the measurement could not be finished.")]
pub struct Arguments {
    /// The number of documents, each of three pages.
    #[arg(long, value_name = "N", default_value_t = 2_619, value_parser = clap::value_parser!(u32).range(1..=10_000))]
    pub documents: u32,
    /// The size of a page, in KB.
    #[arg(long, value_name = "N", default_value_t = 400, value_parser = clap::value_parser!(u16).range(1..=4_000))]
    pub page_kb: u16,
    /// Start the uploads evenly over this many seconds. With 0, they run as fast as the nodes take them.
    #[arg(long, value_name = "N", default_value_t = 0)]
    pub spread_s: u32,
    /// The number of identifications per second.
    #[arg(long, value_name = "N", default_value_t = 10, value_parser = clap::value_parser!(u32).range(1..=1_000))]
    pub rate: u32,
    /// How long identifications are measured before the uploads begin, in seconds.
    #[arg(long, value_name = "N", default_value_t = 20)]
    pub baseline_s: u64,
    /// Print the report as JSON.
    #[arg(long)]
    pub json: bool,
    /// Keep the nodes' files in this folder, which must be new or empty. It should be on a disk, not in memory.
    #[arg(long, value_name = "DIR")]
    pub dir: Option<PathBuf>,
}

/// The figures of one run.
#[derive(Debug, Clone, Serialize)]
pub struct Report {
    /// The time until a majority of the nodes had acknowledged every document, in seconds.
    pub stored_s: f64,
    /// The time until every node had every file, in seconds.
    pub copied_s: f64,
    /// The CPU time of all nodes together until then, in seconds.
    pub node_cpu_s: f64,
    /// The number of uploads that had to be repeated.
    pub retries: u64,
    /// The size of the documents on one node.
    pub disk_bytes: u64,
    /// The peak resident memory of each node, in MiB.
    pub rss_mib: Vec<u64>,
    /// The latency of identifications before the uploads.
    pub baseline_ms: Percentiles,
    /// The latency of identifications during the uploads.
    pub loaded_ms: Percentiles,
}

impl fmt::Display for Report {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let latency =
            |ms: Percentiles| format!("median {:.0} ms, 99 % {:.0} ms, most {:.0} ms", ms.p50, ms.p99, ms.max);
        let rows = [
            ("stored by a majority after", format!("{:.1} s, with {} retries", self.stored_s, self.retries)),
            ("stored by every node after", format!("{:.1} s", self.copied_s)),
            ("CPU time of all nodes", format!("{:.1} s", self.node_cpu_s)),
            ("disk space on one node", format!("{} MB", self.disk_bytes / 1_000_000)),
            ("peak memory of each node", format!("{:?} MiB", self.rss_mib)),
            ("identifications before", latency(self.baseline_ms)),
            ("identifications meanwhile", latency(self.loaded_ms)),
        ];
        rows.iter().try_for_each(|(name, value)| writeln!(f, "{name:<28} {value}"))
    }
}

/// Runs the measurement.
///
/// # Errors
/// Fails if a record is rejected or a document does not reach every node. No process is left behind.
pub async fn run(arguments: &Arguments) -> RunResult<Report> {
    let console = Console::default();
    let folder = Folder::new(arguments.dir.as_deref(), "uploads")?;
    let ordinary = arguments.documents.clamp(ORDINARY_MIN, ORDINARY_2025 as u32);
    let roll = u64::from(ordinary) * VOTERS_PER_STATION;
    let size = Size { ordinary, remote: 1, abroad: 1, roll, voting: roll / 2 };
    let settings = TestBedSettings { interval: Duration::from_millis(100), ..TestBedSettings::default() };
    let test_bed = TestBed::open_with(&folder.path, size, settings).await?;
    let day = &test_bed.day;
    // Images must wait for the embargo's end. The stations never close, so they can still identify voters afterwards.
    sleep(Duration::from_millis(day.world.schedule.embargo_ms().saturating_sub(day.world.now_ms()))).await;

    let rolls = (1..=ordinary).flat_map(|station| day.world.population.roll(station).zip(0_u32..));
    let mut voters: Vec<(u64, u32)> = rolls.collect();
    voters.sort_by_key(|(_, place)| *place);
    let mut visits = voters.into_iter().map(|(voter, _)| test_bed.visit(voter));
    let baseline = sleep(Duration::from_secs(arguments.baseline_s));
    let ((), baseline_ms) = identify_during(baseline, day, &mut visits, arguments.rate).await?;

    let processes: Vec<u32> = test_bed.cluster.nodes.iter().filter_map(NodeProcess::pid).collect();
    let cpu_before = cpu_time(&processes)?;
    let began = Instant::now();
    let uploads = upload_all(day, arguments, ordinary, &console);
    let (retries, loaded_ms) = identify_during(uploads, day, &mut visits, arguments.rate).await?;
    let retries = retries?;
    let stored_s = began.elapsed().as_secs_f64();
    let mut disk_bytes = 0;
    for node in &test_bed.cluster.nodes {
        disk_bytes = wait_for_files(&node.data.join("documents"), arguments.documents as usize * (1 + PAGES)).await?;
    }
    let report = Report {
        stored_s,
        copied_s: began.elapsed().as_secs_f64(),
        node_cpu_s: cpu_time(&processes)?.saturating_sub(cpu_before).as_secs_f64(),
        retries,
        disk_bytes,
        rss_mib: test_bed.cluster.nodes.iter().filter_map(NodeProcess::rss_mib_max).collect(),
        baseline_ms,
        loaded_ms,
    };
    test_bed.cluster.stop().await;
    Ok(report)
}

/// Identifies `rate` voters a second until `work` ends. Latency counts from the moment at which each voter was due.
async fn identify_during<T>(
    work: impl Future<Output = T>,
    day: &Day,
    visits: &mut impl Iterator<Item = Visit>,
    rate: u32,
) -> RunResult<(T, Percentiles)> {
    let mut work = std::pin::pin!(work);
    let mut arrivals = interval(Duration::from_secs(1) / rate);
    let mut running = JoinSet::new();
    let output = loop {
        tokio::select! {
            biased;
            output = &mut work => break output,
            due = arrivals.tick() => if let Some(visit) = visits.next() {
                running.spawn(identify(day.clone(), visit, due));
            },
        }
    };
    let latencies = Latencies::default();
    while let Some(joined) = running.join_next().await {
        latencies.add(joined??);
    }
    Ok((output, latencies.percentiles()))
}

fn find_desk(world: &World, station: u32) -> RunResult<&Desk> {
    Ok(world.desk(station).ok_or(OutOfOrder("a station that does not exist"))?)
}

async fn identify(day: Day, visit: Visit, due: Instant) -> RunResult<Duration> {
    let desk = find_desk(&day.world, visit.station)?;
    let mut device = desk.device.lock().await;
    let record = day.world.identification(desk, &mut device, &visit)?;
    day.nodes.submit_expecting_acceptance("an identification", day.nodes.device_of(desk.unit), &record).await?;
    Ok(due.elapsed())
}

/// Has the first `stations` stations take turns to file the documents. Returns the number of retries.
async fn upload_all(day: &Day, arguments: &Arguments, stations: u32, console: &Console) -> RunResult<u64> {
    let noise = build_noise(arguments.page_kb);
    let began = Instant::now();
    let gap = Duration::from_secs(arguments.spread_s.into()) / arguments.documents;
    let start = |number: u32| {
        tokio::spawn(upload(day.clone(), 1 + number % stations, Arc::clone(&noise), began + gap * number))
    };
    let uploads = futures::stream::iter(0..arguments.documents).map(start).map(AbortOnDropHandle::new);
    let mut uploads = uploads.buffer_unordered(UPLOADS_AT_ONCE);
    let mut retries = 0;
    let mut stored = 0_u32;
    while let Some(joined) = uploads.next().await {
        retries += joined??;
        stored += 1;
        if stored.is_multiple_of(250) {
            console.line(&format!("{stored} documents stored after {} s", began.elapsed().as_secs()));
        }
    }
    Ok(retries)
}

/// Returns about `kb` KB of random bytes that are valid as a JPEG file's compressed data.
pub(crate) fn build_noise(kb: u16) -> Arc<[u8]> {
    let mut noise = vec![0; usize::from(kb) * 1_000];
    blake3::Hasher::new().finalize_xof().fill(&mut noise);
    // JPEG data has a zero after each 0xff.
    let stuff = |byte| std::iter::once(byte).chain((byte == 0xff).then_some(0));
    noise.into_iter().flat_map(stuff).collect()
}

/// Builds a JPEG container around `noise`. `mark` makes it distinct, and must not contain the byte 0xff.
pub(crate) fn build_jpeg(mark: &[u8], noise: &[u8]) -> Vec<u8> {
    const HEADER: &[u8] = b"\xff\xd8\xff\xc0\0\x0b\x08\x0a\xf0\x07\xbc\x01\x01\x11\0\xff\xda\0\x08\x01\x01\0\0\x3f\0";
    [HEADER, mark, noise, b"\xff\xd9"].concat()
}

/// Builds a document of distinct JPEG containers around `noise`, and a member's copy of the figures that names it.
fn build_scan(world: &World, station: u32, noise: &[u8]) -> RunResult<(Submission, Document)> {
    let desk = find_desk(world, station)?;
    let new_page = |_| build_jpeg(&world.random::<16>().map(|byte| byte >> 1), noise);
    let pages: [Vec<u8>; PAGES] = std::array::from_fn(new_page);
    let document =
        Document::from_pages(&pages.each_ref().map(|page| NewPage { is_own_sheet: true, ..NewPage::main(page) }))?;
    let body = Countersign {
        target: Maybe(None),
        finding: CountersignFinding::Copy.code(),
        lines: Vec::new(),
        counts: vec![100; world.population.positions(desk.home.unwrap_or(0))],
        photo: Maybe(Some(document.digest())),
    };
    let members = world.keys.members(station);
    let record = world.scribe.write(Scope::Unit(desk.unit), &members.iter().take(1).collect::<Vec<_>>(), &body)?;
    Ok((record, document))
}

/// Files one document at the time `due`, and returns the number of retries that its upload needed.
async fn upload(day: Day, station: u32, noise: Arc<[u8]>, due: Instant) -> RunResult<u64> {
    sleep_until(due).await;
    let (record, document) = block_in_place(|| build_scan(&day.world, station, &noise))?;
    let device = day.nodes.device_of(find_desk(&day.world, station)?.unit);
    day.nodes.submit_expecting_acceptance("the record of a scan", device, &record).await?;
    let client = day.nodes.new_client(station as usize)?;
    let began = Instant::now();
    let mut retries = 0;
    loop {
        // The record shows the counts, so the client withholds nothing. The nodes still apply their own check.
        match client.upload_document(record.signed.id(), &document, Secrecy::Public).await {
            Ok(_) => return Ok(retries),
            Err(UploadError::Nodes(_)) if began.elapsed() < STORED_WITHIN => sleep(RETRY_PAUSE).await,
            Err(error) => return Err(error.into()),
        }
        retries += 1;
    }
}

/// Waits until a node's folder has `count` finished files, and returns their total size.
async fn wait_for_files(folder: &Path, count: usize) -> RunResult<u64> {
    let began = Instant::now();
    loop {
        let entries = std::fs::read_dir(folder).map_err(io_error(format!("read {}", folder.display())))?;
        let finished = entries.flatten().filter(|entry| entry.path().extension().is_none());
        let sizes: Vec<u64> = finished.filter_map(|entry| Some(entry.metadata().ok()?.len())).collect();
        if sizes.len() == count {
            return Ok(sizes.iter().sum());
        }
        if began.elapsed() > STORED_WITHIN {
            let last = format!("{} has {} of {count}", folder.display(), sizes.len());
            return Err(RecoveryError::Late { what: "the files", seconds: STORED_WITHIN.as_secs(), last }.into());
        }
        sleep(POLL_INTERVAL).await;
    }
}
