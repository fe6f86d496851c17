//! Measures how fast a cluster recovers. See `recovery --help`.

use clap::Parser as _;
use std::process::ExitCode;
use tamga_simulations::program::measure;
use tamga_simulations::recovery::{Arguments, run};

#[tokio::main]
async fn main() -> ExitCode {
    let arguments = Arguments::parse();
    measure("recovery", arguments.json, run(&arguments), |_| true).await
}
