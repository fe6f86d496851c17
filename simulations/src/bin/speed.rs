//! Measures write throughput and compares it with etcd. See `speed --help`.

use clap::Parser as _;
use std::process::ExitCode;
use tamga_simulations::program::measure;
use tamga_simulations::speed::{Arguments, run};

#[tokio::main]
async fn main() -> ExitCode {
    let arguments = Arguments::parse();
    measure("speed", arguments.json, run(&arguments), |_| true).await
}
