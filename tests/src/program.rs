//! Runs `tamga` and the other programs as processes, and captures their exit code and output.

use sha2::{Digest as _, Sha256};
use std::path::PathBuf;
use std::process::Stdio;
use std::sync::OnceLock;
use std::time::Duration;
use tamga_ledger::ids::Digest;
use tamga_simulations::cluster;
use tokio::io::AsyncWriteExt as _;
use tokio::process::Command;
use tokio::time::timeout;

/// The time limit for one command.
const WITHIN: Duration = Duration::from_secs(60);
/// The name of this package. It is passed to cargo when building the binaries, so that cargo enables the same features
/// as for `cargo test --workspace`.
const ASKER: &str = env!("CARGO_PKG_NAME");

/// Returns the path of `tamga-node`, which is built once per test process.
///
/// # Panics
/// If it cannot be built.
#[must_use]
pub fn tamga_node() -> PathBuf {
    static BINARY: OnceLock<PathBuf> = OnceLock::new();
    BINARY.get_or_init(|| cluster::program(ASKER, "tamga-node", "tamga-node").unwrap()).clone()
}

/// Returns the SHA-256 of [`tamga_node`], for a node's configuration. Otherwise each node would hash the large debug
/// executable whenever it starts.
pub(crate) fn tamga_node_sha256() -> Digest {
    static DIGEST: OnceLock<Digest> = OnceLock::new();
    *DIGEST.get_or_init(|| Digest(Sha256::digest(std::fs::read(tamga_node()).unwrap()).into()))
}

/// Returns the path of `tamga`, which is built once per test process.
///
/// # Panics
/// If it cannot be built.
#[must_use]
pub fn tamga() -> PathBuf {
    static BINARY: OnceLock<PathBuf> = OnceLock::new();
    BINARY.get_or_init(|| cluster::program(ASKER, "tamga-client", "tamga").unwrap()).clone()
}

/// Returns the path of `tamga-planted`, which is built once per test process.
///
/// # Panics
/// If it cannot be built.
#[must_use]
pub fn tamga_planted() -> PathBuf {
    static BINARY: OnceLock<PathBuf> = OnceLock::new();
    BINARY.get_or_init(|| cluster::program(ASKER, "tamga-planted", "tamga-planted").unwrap()).clone()
}

/// Builds an example of `tamga-device`, and returns its path.
///
/// # Panics
/// If it cannot be built.
#[must_use]
pub fn device_example(name: &str) -> PathBuf {
    cluster::program(ASKER, "tamga-device", &format!("examples/{name}")).unwrap()
}

/// The result of running a program.
#[derive(Debug)]
pub struct ProgramOutput {
    /// The program's exit code.
    pub code: i32,
    /// Standard output.
    pub out: String,
    /// Standard error.
    pub err: String,
}

impl ProgramOutput {
    /// Parses standard output as one JSON value.
    ///
    /// # Panics
    /// If the output is not JSON.
    #[must_use]
    pub fn json(&self) -> serde_json::Value {
        serde_json::from_str(&self.out).unwrap_or_else(|error| panic!("{error}: {self:?}"))
    }

    /// Asserts that the program exited with `code`, and returns `self` for further checks.
    ///
    /// # Panics
    /// If the exit code differs.
    pub fn ended_with(self, code: i32) -> Self {
        assert_eq!(self.code, code, "{self:?}");
        self
    }
}

/// Runs a program until it exits.
///
/// # Panics
/// If it cannot be started, or does not exit in time.
pub async fn run(binary: PathBuf, arguments: &[&str]) -> ProgramOutput {
    run_with(binary, arguments, "").await
}

/// Like [`run`], but writes `input` to the program's standard input.
///
/// # Panics
/// If it cannot be started, or does not exit in time.
pub async fn run_with(binary: PathBuf, arguments: &[&str], input: &str) -> ProgramOutput {
    let mut command = Command::new(binary);
    command.args(arguments).stdin(Stdio::piped()).stdout(Stdio::piped()).stderr(Stdio::piped()).kill_on_drop(true);
    let mut child = command.spawn().unwrap();
    // A program that does not read its input may already have exited.
    let _ = child.stdin.take().unwrap().write_all(input.as_bytes()).await;
    let output = timeout(WITHIN, child.wait_with_output()).await;
    let output = output.unwrap_or_else(|_| panic!("{arguments:?} does not end")).unwrap();
    ProgramOutput {
        code: output.status.code().unwrap_or(-1),
        out: String::from_utf8(output.stdout).unwrap(),
        err: String::from_utf8(output.stderr).unwrap(),
    }
}
