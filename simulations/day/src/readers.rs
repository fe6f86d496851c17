//! Anonymous readers who fetch pages, tables and tiles from the run's own nodes during the day.

use crate::day::Day;
use crate::measure::{Counter, Latencies};
use crate::report::ReaderFigures;
use std::io;
use std::net::SocketAddr;
use std::sync::Arc;
use std::time::Duration;
use tamga_ledger::tree::TILE_WIDTH;
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
use tokio::net::TcpStream;
use tokio::task::JoinSet;
use tokio::time::{Instant, sleep, timeout};

/// The pause between two requests of one reader.
const PAUSE: Duration = Duration::from_secs(1);
const RESPONSE_WITHIN: Duration = Duration::from_secs(60);
/// The highest Merkle tile index that fits in one URL path segment. Larger indices are split across several segments.
const SHORT_TILE_INDEX_MAX: u64 = 999;

#[derive(Default)]
struct Responses {
    served: Counter,
    busy: Counter,
    failed: Counter,
    latency: Latencies,
}

/// Simulated anonymous readers that keep fetching from the nodes. Dropping this stops them.
pub(crate) struct Readers {
    tasks: JoinSet<()>,
    responses: Arc<Responses>,
}

impl Readers {
    /// Starts `count` readers, spread over the nodes at `addresses`. They begin once the first voter is admitted.
    pub(crate) fn start(count: u32, day: &Day, addresses: &[SocketAddr]) -> Self {
        let responses = Arc::new(Responses::default());
        let mut tasks = JoinSet::new();
        for (reader, address) in (0..count).zip(addresses.iter().cycle()) {
            let delay = PAUSE * reader / count;
            tasks.spawn(read(reader, delay, *address, day.clone(), Arc::clone(&responses)));
        }
        Self { tasks, responses }
    }

    /// Stops the simulated readers and returns their statistics, or `None` if there were no readers.
    pub(crate) fn stop(self) -> Option<ReaderFigures> {
        let Responses { served, busy, failed, latency } = &*self.responses;
        (!self.tasks.is_empty()).then(|| ReaderFigures {
            readers: self.tasks.len() as u64,
            served: served.get(),
            busy: busy.get(),
            failed: failed.get(),
            latency_ms: latency.percentiles(),
        })
    }
}

async fn read(reader: u32, delay: Duration, address: SocketAddr, day: Day, responses: Arc<Responses>) {
    sleep(delay).await;
    for request in u64::from(reader) << 32..=u64::MAX {
        sleep(PAUSE).await;
        if day.measures.admitted.get() == 0 {
            continue;
        }
        let path = pick_path(&day, request);
        let began = Instant::now();
        match timeout(RESPONSE_WITHIN, fetch_status(address, &path)).await {
            Ok(Ok(200)) => {
                responses.served.count();
                responses.latency.add(began.elapsed());
            }
            Ok(Ok(429 | 503)) => drop(responses.busy.count()),
            _ => drop(responses.failed.count()),
        }
    }
}

fn pick_path(day: &Day, request: u64) -> String {
    let world = &day.world;
    let draw =
        |purpose: &str, bound: u64| crate::random::below(world.population.randomness().fact(purpose, request), bound);
    let language = ["ky", "ru", "en"][draw("reader's language", 3) as usize];
    // Stay well behind the newest entries, which no checkpoint may cover yet.
    let tiles = (day.measures.admitted.get() / TILE_WIDTH / 4).min(SHORT_TILE_INDEX_MAX + 1);
    // A node spends up to half a core on rebuilding tables. If every node did so all day, on the cores that they share
    // here, the run would measure little else. One request in a thousand is therefore for a table.
    let wants_table = draw("reader's table", 100) == 0;
    match draw("reader's request", 20) {
        0..5 => format!("/{language}/"),
        5..8 => {
            let number = 1 + draw("reader's constituency", world.definition.constituencies().len() as u64);
            format!("/{language}/constituencies/{number}")
        }
        8..12 => {
            format!("/{language}/stations/{}", 1 + draw("reader's station", world.population.size().stations().into()))
        }
        12 if wants_table => format!("/{language}/tables/stations.xlsx"),
        13 if wants_table => format!("/{language}/tables/stations.csv"),
        12 | 13 => format!("/{language}/results"),
        14 => "/api/v1/results".to_owned(),
        15 => "/api/v1/turnout".to_owned(),
        16 if tiles > 0 => format!("/tile/0/{:03}", draw("reader's tile", tiles)),
        17 if tiles > 0 => format!("/tile/entries/{:03}", draw("reader's tile", tiles)),
        _ => "/checkpoint".to_owned(),
    }
}

/// Sends one request, reads the whole response without keeping it, and returns its status.
async fn fetch_status(address: SocketAddr, path: &str) -> io::Result<u16> {
    let mut stream = TcpStream::connect(address).await?;
    let request =
        format!("GET {path} HTTP/1.1\r\nHost: {address}\r\nAccept-Encoding: gzip\r\nConnection: close\r\n\r\n");
    stream.write_all(request.as_bytes()).await?;
    let mut start = *b"HTTP/1.1 200";
    stream.read_exact(&mut start).await?;
    tokio::io::copy(&mut stream, &mut tokio::io::sink()).await?;
    let status = String::from_utf8_lossy(&start).split(' ').nth(1).and_then(|status| status.parse().ok());
    status.ok_or_else(|| io::ErrorKind::InvalidData.into())
}
