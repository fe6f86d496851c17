//! Measures the throughput and latency of three replicas in this process, over loopback TCP and real disks. It uses 1,
//! 64 and 1,024 clients with payloads of 300 bytes, then 4 clients with batches of 1 MiB.
//!
//! `cargo bench -p tamga-consensus --bench throughput -- [seconds per step]`
//!
//! With the argument `backlog`, it measures peak memory on Linux instead. One follower applies nothing while a national
//! election's cell proofs are committed, and then catches up.

use std::error::Error;
use std::path::Path;
use std::sync::Arc;
use std::time::{Duration, Instant};

use async_trait::async_trait;
use bytes::Bytes;
use hdrhistogram::Histogram;
use tamga_consensus::{
    Application, ClusterId, CommittedEntry, Config, Consensus, ConsensusDeps, EntryKind, Fatal, LogPosition, Member,
    NodeId, Role, TcpDialer,
};
use tamga_platform::blocking::ThreadPool;
use tamga_platform::clock::SystemClock;
use tamga_platform::disk::OsDisk;
use tamga_platform::entropy::OsEntropy;
use tokio::net::TcpListener;
use tokio::sync::Mutex;
use tonic::transport::server::TcpIncoming;

type Outcome<T> = Result<T, Box<dyn Error + Send + Sync>>;

/// An application that only remembers its position, and waits while someone else holds the lock.
struct Forgetful(Option<LogPosition>, Arc<Mutex<()>>);

#[async_trait]
impl Application for Forgetful {
    fn applied(&self) -> Option<LogPosition> {
        self.0
    }

    async fn apply(&mut self, entries: Vec<CommittedEntry>) -> Result<Vec<Bytes>, Fatal> {
        let _running = self.1.lock().await;
        self.0 = entries.last().map(|last| last.position).or(self.0);
        Ok(entries.iter().filter(|entry| entry.kind == EntryKind::Normal).map(|_| Bytes::new()).collect())
    }
}

async fn start(id: u64, listener: TcpListener, folder: &Path, pause: Arc<Mutex<()>>) -> Outcome<Consensus> {
    let config = Config {
        require_peer_identity: false,
        ..Config::new(NodeId(id), ClusterId([1; 32]), folder.join(id.to_string()))
    };
    let deps = ConsensusDeps {
        disk: Arc::new(OsDisk),
        clock: Arc::new(SystemClock),
        entropy: Arc::new(OsEntropy),
        blocking: Arc::new(ThreadPool),
        dialer: Arc::new(TcpDialer),
    };
    let consensus = Consensus::start(config, deps, Forgetful(None, pause)).await?;
    let server = tonic::transport::Server::builder()
        .initial_stream_window_size(4 << 20)
        .initial_connection_window_size(16 << 20)
        .add_service(consensus.raft_service());
    tokio::spawn(server.serve_with_incoming(TcpIncoming::from(listener).with_nodelay(Some(true))));
    Ok(consensus)
}

/// Has each of `clients` propose payloads of `bytes` back to back for `time`, and prints throughput and latency.
async fn step(leader: &Consensus, clients: usize, bytes: usize, time: Duration) -> Outcome<()> {
    let begun = Instant::now();
    let payload = Bytes::from(vec![7; bytes]);
    let mut tasks = Vec::new();
    for _ in 0..clients {
        let leader = leader.clone();
        let payload = payload.clone();
        tasks.push(tokio::spawn(async move {
            let mut latencies = Histogram::<u64>::new(3)?;
            while begun.elapsed() < time {
                let proposed = Instant::now();
                leader.propose(payload.clone()).await?;
                latencies.record(u64::try_from(proposed.elapsed().as_micros())?)?;
            }
            Outcome::Ok(latencies)
        }));
    }
    let mut latencies = Histogram::<u64>::new(3)?;
    for task in tasks {
        latencies.add(task.await??)?;
    }
    let rate = latencies.len() as f64 / begun.elapsed().as_secs_f64();
    let ms = |quantile| latencies.value_at_quantile(quantile) as f64 / 1_000.0;
    println!(
        "{clients:>5} clients, {bytes:>7} bytes: {rate:>9.0} writes/s, p50 {:.2} ms, p99 {:.2} ms",
        ms(0.5),
        ms(0.99)
    );
    Ok(())
}

async fn measure_backlog(leader: &Consensus, follower: &Consensus, pause: &Mutex<()>) -> Outcome<()> {
    const PROOFS: usize = 2_619;
    const PROOF_BYTES: usize = 251 * 1024;
    let paused = pause.lock().await;
    let mut last = None;
    for _ in 0..PROOFS {
        last = Some(leader.propose(Bytes::from(vec![7; PROOF_BYTES])).await?.position);
    }
    drop(paused);
    follower.watch_status().wait_for(|status| status.applied >= last).await?;
    let status = std::fs::read_to_string("/proc/self/status")?;
    let peak = status.lines().find_map(|line| line.strip_prefix("VmHWM:")).ok_or("no peak memory")?.trim();
    println!("a backlog of {PROOFS} entries of {PROOF_BYTES} bytes: the three replicas peaked at {peak}");
    Ok(())
}

#[tokio::main]
async fn main() -> Outcome<()> {
    let argument = std::env::args().skip(1).find(|argument| argument != "--bench");
    let pause = Arc::default();
    let folder = tempfile::tempdir_in(".")?;
    let mut listeners = Vec::new();
    let mut members = Vec::new();
    for id in 1..=3 {
        let listener = TcpListener::bind("127.0.0.1:0").await?;
        members.push(Member { id: NodeId(id), address: listener.local_addr()?.to_string() });
        listeners.push((id, listener));
    }
    let mut replicas = Vec::new();
    for (id, listener) in listeners {
        let pause = if id == 3 { Arc::clone(&pause) } else { Arc::default() };
        replicas.push(start(id, listener, folder.path(), pause).await?);
    }
    let leader = replicas.first().ok_or("no replicas")?.clone();
    leader.initialize(members).await?;
    leader.watch_status().wait_for(|status| status.role == Role::Leader).await?;
    // A leader takes proposals once a quorum has answered it.
    while leader.propose(Bytes::new()).await.is_err() {
        tokio::time::sleep(Duration::from_millis(50)).await;
    }
    if argument.as_deref() == Some("backlog") {
        measure_backlog(&leader, &replicas[2], &pause).await?;
    } else {
        let seconds = argument.map_or(Ok(5), |seconds| seconds.parse())?;
        for (clients, bytes) in [(1, 300), (64, 300), (1_024, 300), (4, 1 << 20)] {
            step(&leader, clients, bytes, Duration::from_secs(seconds)).await?;
        }
    }
    for replica in &replicas {
        replica.shutdown().await;
    }
    Ok(())
}
