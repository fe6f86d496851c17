//! Measures what happens when devices reconnect after an outage. See `reconnect --help`.

use clap::Parser as _;
use std::process::ExitCode;
use tamga_simulations::program::measure;
use tamga_simulations::reconnect::{Arguments, Report, run};

/// With hundreds of devices in one process, the system allocator would take CPU time away from the nodes.
#[global_allocator]
static ALLOCATOR: mimalloc::MiMalloc = mimalloc::MiMalloc;

#[tokio::main]
async fn main() -> ExitCode {
    let arguments = Arguments::parse();
    measure("reconnect", arguments.json, run(&arguments), Report::is_good).await
}
