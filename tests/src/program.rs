//! Builds the programs under test, and runs them.

use sha2::{Digest as _, Sha256};
use std::path::PathBuf;
use std::sync::OnceLock;
use std::time::Duration;
use tamga_ledger::ids::Digest;
use tamga_simulations::cluster;
use tamga_test_election::tools::chromium;

pub use tamga_test_support::program::{Process, Program, ProgramOutput, repository_path};

/// The time limit for one command.
pub const WITHIN: Duration = Duration::from_secs(60);
/// The name of this package. It is passed to cargo when building the binaries, so that cargo enables the same features
/// as for `cargo test --workspace`.
const ASKER: &str = env!("CARGO_PKG_NAME");

/// Returns the path of `tamga-node`, which is built once per test process.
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
#[must_use]
pub fn tamga() -> PathBuf {
    static BINARY: OnceLock<PathBuf> = OnceLock::new();
    BINARY.get_or_init(|| cluster::program(ASKER, "tamga-client", "tamga").unwrap()).clone()
}

/// Returns the path of `tamga-planted`, which is built once per test process.
#[must_use]
pub fn tamga_planted() -> PathBuf {
    static BINARY: OnceLock<PathBuf> = OnceLock::new();
    BINARY.get_or_init(|| cluster::program(ASKER, "tamga-planted", "tamga-planted").unwrap()).clone()
}

/// Builds an example of `tamga-device`, and returns its path.
#[must_use]
pub fn device_example(name: &str) -> PathBuf {
    cluster::program(ASKER, "tamga-device", &format!("examples/{name}")).unwrap()
}

/// Runs a program until it exits.
pub async fn run(binary: PathBuf, arguments: &[&str]) -> ProgramOutput {
    Program::new(binary).args(arguments).within(WITHIN).run().await
}

/// Runs a script of `tests/browser` that starts the programs itself. Its screenshots go to `target/SCREENSHOTS`.
pub async fn play_in_browser(script: &str, screenshots: &str) {
    let paths = [tamga(), tamga_node(), chromium(), repository_path("target").join(screenshots)];
    Program::from_browser_script(script).args(paths).check().await;
}
