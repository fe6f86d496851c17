//! Measures write throughput when the nodes are far apart:
//!
//! ```sh
//! cargo run --release -p tamga-tests --example far -- --nodes 5 --apart-ms 40
//! ```
//! Each node has its own network namespace, and every packet between two nodes takes half of the round-trip time.
//! Clients reach the nodes without delay. Linux only; needs permission to create namespaces.

use clap::{CommandFactory as _, FromArgMatches as _, Parser};
use std::error::Error;
use std::process::ExitCode;
use std::sync::Arc;
use std::time::Duration;
use tamga_simulations::program::measure;
use tamga_simulations::speed;
use tamga_tests::faults::ground::FaultyGround;
use tamga_tests::faults::links::{CLEAR, Link, Links};

#[derive(Debug, Parser)]
struct Distance {
    /// The number of nodes, each at its own site.
    #[arg(long, default_value_t = 5, value_parser = clap::value_parser!(u32).range(3..=7))]
    nodes: u32,
    /// The round-trip time between two sites, in ms.
    #[arg(long, value_name = "MS", default_value_t = 40)]
    apart_ms: u64,
    #[command(flatten)]
    speed: speed::Arguments,
}

#[tokio::main]
async fn main() -> Result<ExitCode, Box<dyn Error>> {
    // Set the description here, because the flattened arguments of `speed` bring their own.
    let about = "How fast records are taken when the nodes stand far from each other";
    let matches = Distance::command().about(about).long_about(None::<&str>).get_matches();
    let Distance { nodes, apart_ms, speed } = Distance::from_arg_matches(&matches)?;
    let speed = speed::Arguments { alone: true, kills: 0, entries: 0, ..speed };
    let links = Links::clear(nodes);
    links.set_all(Link { delay: Duration::from_micros(apart_ms * 500), ..CLEAR });
    let ground = FaultyGround::with_switch(nodes, &links, 1)?;
    eprintln!("{nodes} nodes, {apart_ms} ms apart");
    Ok(measure("far", speed.json, speed::run_on(Arc::new(ground), nodes, &speed), |_| true).await)
}
