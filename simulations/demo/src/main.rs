//! The launcher behind `cargo demo`. It builds the node and `demo-day`, which is `election-day` without the benchmarks'
//! library. Without arguments, it runs the tour. With `--practice`, it builds `tamga` instead, and runs
//! `tamga practice` with the other arguments.
//!
//! `cargo run --package` would enable fewer features than `cargo test --workspace` does, so the tests would compile
//! nearly every library again. This launcher has no dependencies, and builds with the same features as the tests.

#[path = "../../day/src/cluster/cargo.rs"]
mod cargo;

use std::convert::Infallible;
use std::env;
use std::error::Error;
use std::os::unix::process::CommandExt as _;
use std::path::Path;
use std::process::{Command, ExitCode};

/// The exit code of `election-day` when the election could not be run.
const FAILED: u8 = 2;

fn main() -> ExitCode {
    let Err(error) = launch();
    eprintln!("cannot start the demo: {error}");
    ExitCode::from(FAILED)
}

/// Replaces this process with the program, so that it receives signals directly.
fn launch() -> Result<Infallible, Box<dyn Error>> {
    let cargo_path = env::var_os("CARGO").ok_or("run it with `cargo demo`")?;
    let launcher = env::current_exe()?;
    let folder = launcher.parent().ok_or("the launcher has no parent folder")?;
    let (practice, others): (Vec<_>, Vec<_>) = env::args_os().skip(1).partition(|argument| argument == "--practice");
    let (program, subcommand) = match practice.is_empty() {
        true => ("demo-day", others.is_empty().then_some("--tour")),
        false => ("tamga", Some("practice")),
    };
    cargo::build(Path::new(&cargo_path), folder, &cargo::TEST_SELECTION, &[program, "tamga-node"])?;
    // With CARGO set, election-day would build the node again, with different features.
    Err(Command::new(folder.join(program)).args(subcommand).args(others).env_remove("CARGO").exec().into())
}
