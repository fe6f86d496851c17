//! The simulator's binary: a thin wrapper around the library, plus `shim`, the only file with `unsafe` code. See
//! `simulate --help`.

mod shim;

use std::process::ExitCode;

use clap::Parser as _;
use tamga_simulate::arguments::Arguments;
use tamga_simulate::harness;

fn main() -> ExitCode {
    harness::main(&Arguments::parse(), shim::Shim)
}
