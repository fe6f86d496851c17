//! Checks that the leader keeps its role while the CPUs are busy and the disks are slow:
//!
//! ```sh
//! cargo run --release -p tamga-tests --example calm -- --minutes 60 --sync-ms 500
//! ```
//! Three nodes on one machine get a light, steady load, while every core is busy and every sync is delayed. The exit
//! code is 0 if there was no leader election, and 1 otherwise. Linux only; needs `strace`.

use clap::Parser;
use std::process::ExitCode;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;
use tamga_tests::faults::crowd::Crowd;
use tamga_tests::faults::ground::FaultyGround;
use tamga_tests::{Plan, Rehearsal};
use tokio::time::{Instant, sleep};

/// Checks that the leader keeps its role while the CPUs are busy and the disks are slow.
#[derive(Debug, Parser)]
struct Arguments {
    /// How long to watch the cluster, in minutes.
    #[arg(long, value_name = "N", default_value_t = 60)]
    minutes: u64,
    /// The extra time that each sync takes, in ms.
    #[arg(long, value_name = "MS", default_value_t = 500)]
    sync_ms: u64,
    /// The number of busy-looping threads per core.
    #[arg(long, value_name = "N", default_value_t = 2)]
    busy: usize,
}

const NODES: u32 = 3;

#[tokio::main]
async fn main() -> ExitCode {
    let Arguments { minutes, sync_ms, busy } = Arguments::parse();
    let ground = Arc::new(FaultyGround::plain());
    let mut rehearsal =
        Rehearsal::open_on(Plan { voters: 5_000, ..Plan::with_nodes(NODES) }, Arc::clone(&ground) as Arc<_>).await;
    let delay = format!("inject=fdatasync,fsync:delay_exit={}", sync_ms * 1_000);
    let tracer = ["strace", "-D", "-f", "-qq", "--seccomp-bpf", "-o", "/dev/null", "-e", "trace=fdatasync,fsync", "-e"];
    let tracer: Vec<String> = tracer.into_iter().chain([delay.as_str()]).map(str::to_owned).collect();
    for id in 1..=NODES {
        ground.trace(id, &tracer);
        rehearsal.node_mut(id).kill().await;
        rehearsal.restart(id).await;
    }
    rehearsal.leader(1..=NODES).await;

    let over = Arc::new(AtomicBool::new(false));
    let cores = std::thread::available_parallelism().map_or(1, usize::from);
    for _ in 0..busy * cores {
        let over = Arc::clone(&over);
        std::thread::spawn(move || {
            while !over.load(Ordering::Relaxed) {
                std::hint::spin_loop();
            }
        });
    }
    let crowd = Crowd::start(&rehearsal, 1);
    let began = Instant::now();
    let mut term = term(&rehearsal).await;
    let mut elections = 0;
    while began.elapsed() < Duration::from_secs(60 * minutes) {
        sleep(Duration::from_secs(1)).await;
        let now = self::term(&rehearsal).await;
        if now > term {
            elections += 1;
            println!("after {} s: term {now}", began.elapsed().as_secs());
            term = now;
        }
    }
    over.store(true, Ordering::Relaxed);
    println!("{minutes} minutes, {} verdicts, elections: {elections}", crowd.verdicts());
    ExitCode::from(u8::from(elections > 0))
}

/// Returns the highest term that any node knows of.
async fn term(rehearsal: &Rehearsal) -> u64 {
    let mut term = 0;
    for id in 1..=NODES {
        let status = rehearsal.status(id).await.unwrap_or_default();
        term = term.max(status["term"].as_u64().unwrap_or(0));
    }
    term
}
