//! Inspects a running node: queries its admin listener and finds its log file.

use std::net::SocketAddr;
use std::path::{Path, PathBuf};
use std::time::Duration;

use serde_json::Value;
use tamga_node::config::Config;
use tamga_node::run::{ADDRESSES_FILE, Addresses};
use tokio::net::TcpStream;
use tower::BoxError;

/// The timeout for a response from the node's admin listener. A node normally responds in milliseconds, even while
/// replaying its ledger.
const WITHIN: Duration = Duration::from_secs(10);
/// Maximum response size. Even metrics with many routes are far smaller.
const ANSWER_BYTES_MAX: usize = 16 << 20;

/// A running node's responses to queries on its admin listener.
pub(super) struct RunningNode {
    admin: SocketAddr,
    /// The response of `/status`, which is `{"starting": true}` while the ledger is being replayed.
    pub(super) status: Value,
    pub(super) certificates: Value,
    /// Whether `/readyz` responded with status 200.
    pub(super) is_ready: bool,
    pub(super) readyz: String,
    pub(super) metrics: String,
}

impl RunningNode {
    /// Queries the node that `config` describes. Returns `None` if it is not running.
    pub(super) fn find(config: &Config) -> Option<Self> {
        let file = std::fs::read(config.data_dir.join(ADDRESSES_FILE)).ok();
        let stated = file.and_then(|bytes| serde_json::from_slice::<Addresses>(&bytes).ok());
        // The node already responds at its configured address before it writes the addresses file.
        let admin = stated.map_or(config.listen.admin, |addresses| addresses.admin);
        let (_, status) = get(admin, "/status").ok()?;
        let status: Value = serde_json::from_str(&status).ok()?;
        // Another node on this machine may be using the port.
        if status["node"].as_u64().is_some_and(|node| node != u64::from(config.node)) {
            return None;
        }
        let text = |path| get(admin, path).unwrap_or_default().1;
        let certificates = serde_json::from_str(&text("/certificates")).unwrap_or_default();
        let (is_ready, readyz) = get(admin, "/readyz").unwrap_or_default();
        Some(Self { admin, status, certificates, is_ready, readyz, metrics: text("/metrics") })
    }

    pub(super) fn is_starting(&self) -> bool {
        self.status["starting"].as_bool() == Some(true)
    }

    /// Fetches the node's report on external witnesses.
    pub(super) fn witnesses(&self) -> String {
        get(self.admin, "/witnesses").unwrap_or_default().1
    }

    /// Returns the value of an unlabelled metric.
    pub(super) fn metric(&self, name: &str) -> Option<f64> {
        self.metrics.lines().find_map(|line| line.strip_prefix(name)?.strip_prefix(' ')?.parse().ok())
    }
}

/// Sends a GET request and returns whether the status was 200, and the body. A 503 response explains the problem in
/// its body.
#[allow(clippy::disallowed_methods, reason = "the node runs on this machine")]
fn get(address: SocketAddr, path: &str) -> Result<(bool, String), BoxError> {
    let request = http::Request::get(path).header(http::header::HOST, address.to_string()).body(String::new())?;
    let asking = async { tamga_net::exchange(TcpStream::connect(address).await?, request, ANSWER_BYTES_MAX).await };
    let response = block_on(async { tokio::time::timeout(WITHIN, asking).await })???;
    Ok((response.status() == http::StatusCode::OK, String::from_utf8_lossy(response.body()).into_owned()))
}

/// Runs `future` on a runtime of its own.
pub(super) fn block_on<T>(future: impl Future<Output = T>) -> std::io::Result<T> {
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build()?;
    let output = runtime.block_on(future);
    // Do not wait for a name lookup that has timed out.
    runtime.shutdown_background();
    Ok(output)
}

/// Finds the process that has files open in the data folder, and returns its path under `/proc`. This only works when
/// run as root or as the user who owns that process.
pub(super) fn process_of(data_dir: &Path) -> Option<PathBuf> {
    let data_dir = data_dir.canonicalize().ok()?;
    let processes = std::fs::read_dir("/proc").ok()?.filter_map(Result::ok).map(|entry| entry.path());
    let holds = |process: &PathBuf| {
        let files = std::fs::read_dir(process.join("fd")).into_iter().flatten().filter_map(Result::ok);
        files.filter_map(|file| file.path().read_link().ok()).any(|target| target.starts_with(&data_dir))
    };
    processes
        .filter(|path| path.file_name().is_some_and(|name| name.as_encoded_bytes()[0].is_ascii_digit()))
        .find(holds)
}

/// Returns the file that a process's standard error is redirected to, if any.
pub(super) fn log_of(process: &Path) -> Option<PathBuf> {
    process.join("fd/2").read_link().ok().filter(|target| target.is_file())
}
