//! Writes copies of a parliamentary election's ledger without running nodes. See `national-ledger --help`.

use clap::Parser as _;
use std::process::ExitCode;
use tamga_simulations::dry::national::{Arguments, write_copies};

fn main() -> ExitCode {
    match write_copies(&Arguments::parse()) {
        Ok(()) => ExitCode::SUCCESS,
        Err(error) => {
            eprintln!("national-ledger: {error}");
            ExitCode::from(2)
        }
    }
}
