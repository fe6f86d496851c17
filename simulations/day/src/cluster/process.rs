//! One node as a child process.
//!
//! The child is killed when its handle is dropped, so it does not outlive an error, an interrupt or an unwinding panic.
//! It is only ever signalled by its own process id.

use super::{ClusterError, Ground, probe};
use crate::error::{RunResult, io_error};
use serde::Deserialize;
use std::net::SocketAddr;
use std::path::{Path, PathBuf};
use std::process::Stdio;
use std::sync::Arc;
use std::time::Duration;
use tamga_node::config::Config;
use tamga_node::provision;
use tamga_platform::disk::{Disk, OsDisk};
use tamga_platform::port::ReservedPort;
use tokio::process::{Child, Command};
use tokio::time::timeout;

/// The time limit for a node's clean shutdown.
const END_WITHIN: Duration = Duration::from_secs(30);
/// The number of bytes from the end of a node's log that an error message shows.
const TAIL_BYTES: usize = 2_000;
const FILE_BYTES_MAX: u64 = 1 << 20;

/// The listener addresses that a node writes to `addresses.json` once it has bound them.
#[derive(Debug, Clone, Copy, Deserialize)]
struct Addresses {
    public: SocketAddr,
    admin: SocketAddr,
}

/// Returns a process's peak resident memory as Linux reports it, in MiB.
pub fn read_rss_mib_max(process: u32) -> Option<u64> {
    let status = std::fs::read_to_string(format!("/proc/{process}/status")).ok()?;
    let line = status.lines().find_map(|line| line.strip_prefix("VmHWM:"))?;
    line.split_whitespace().next()?.parse::<u64>().ok().map(|kib| kib.div_ceil(1024))
}

/// A node's process.
#[derive(Debug)]
pub struct NodeProcess {
    /// The node's id in the genesis record.
    pub id: u32,
    /// The path of the node's log file.
    pub log: PathBuf,
    /// The node's data folder.
    pub data: PathBuf,
    ground: Arc<dyn Ground>,
    binary: PathBuf,
    config: PathBuf,
    child: Child,
    addresses: Option<Addresses>,
    /// The port that peers dial. It stays reserved while the node is down.
    _peer_port: ReservedPort,
    /// Holds the port that clients dial, so that no other program takes it while the node is down. It is set only if
    /// the node has a fixed public port.
    public_port: Option<ReservedPort>,
}

impl NodeProcess {
    pub(super) fn start(
        id: u32,
        ground: Arc<dyn Ground>,
        binary: &Path,
        config: &Path,
        folder: &Path,
        peer_port: ReservedPort,
    ) -> RunResult<Self> {
        let log = folder.join("node.log");
        let out = std::fs::File::create(&log).map_err(io_error(format!("create {}", log.display())))?;
        let child = spawn(id, &*ground, binary, config, out)?;
        let binary = binary.to_owned();
        let config = config.to_owned();
        let data = folder.join("data");
        Ok(Self {
            id,
            log,
            data,
            ground,
            binary,
            config,
            child,
            addresses: None,
            _peer_port: peer_port,
            public_port: None,
        })
    }

    /// Kills the process with SIGKILL and waits until it has exited.
    pub async fn kill(&mut self) {
        // The process may already have exited.
        let _ = self.child.kill().await;
        self.keep_public_port();
    }

    /// Reserves the node's public port, if the configuration specifies a fixed one. This keeps other programs from
    /// taking the port before the node restarts.
    fn keep_public_port(&mut self) {
        let fixed = self.config().ok().map(|config| config.listen.public).filter(|address| address.port() != 0);
        if fixed != self.public_port.as_ref().map(ReservedPort::address) {
            // If the port is already taken, the next start reports that.
            self.public_port = fixed.and_then(|address| ReservedPort::at(address).ok());
        }
    }

    /// Restarts a stopped node with its existing data. The node appends to its log file, and gets new public and admin
    /// ports.
    ///
    /// # Errors
    /// Fails if the log cannot be opened or the process cannot be started.
    pub fn restart(&mut self) -> RunResult {
        let log = &self.log;
        let out = std::fs::File::options().append(true).open(log);
        let out = out.map_err(io_error(format!("open {}", log.display())))?;
        // A killed process leaves this file behind with stale ports.
        let _ = std::fs::remove_file(self.data.join("addresses.json"));
        self.addresses = None;
        self.child = spawn(self.id, &*self.ground, &self.binary, &self.config, out)?;
        Ok(())
    }

    /// Returns the process id, or `None` if the process has exited.
    #[must_use]
    pub fn pid(&self) -> Option<u32> {
        self.child.id()
    }

    /// Waits up to `limit` for the process to exit, and returns its status, or `None` if it is still running.
    pub async fn ended_within(&mut self, limit: Duration) -> Option<std::process::ExitStatus> {
        let status = timeout(limit, self.child.wait()).await.ok()?.ok();
        self.keep_public_port();
        status
    }

    /// Checks whether the node is ready to serve requests.
    ///
    /// # Errors
    /// Returns the reason why it is not ready.
    pub async fn ready(&mut self) -> Result<(), String> {
        if self.addresses.is_none() {
            let file = self.data.join("addresses.json");
            let bytes =
                OsDisk.read(&file, FILE_BYTES_MAX).map_err(|_| "it has not bound its sockets yet".to_owned())?;
            let listens: Addresses = serde_json::from_slice(&bytes).map_err(|error| error.to_string())?;
            let reach = |listener| self.ground.reach(self.id, listener).map_err(|error| error.to_string());
            self.addresses = Some(Addresses { public: reach(listens.public)?, admin: reach(listens.admin)? });
        }
        let admin = self.addresses.map(|addresses| addresses.admin).ok_or("no address")?;
        probe::answers_ok(admin, "/readyz").await
    }

    /// Returns the address of the public listener. The port is 0 until [`ready`](Self::ready) has read the address.
    #[must_use]
    pub fn public_address(&self) -> SocketAddr {
        self.addresses.map_or_else(|| SocketAddr::from(([127, 0, 0, 1], 0)), |addresses| addresses.public)
    }

    /// Returns the address of the admin listener. The port is 0 until [`ready`](Self::ready) has read the address.
    #[must_use]
    pub fn admin_address(&self) -> SocketAddr {
        self.addresses.map_or_else(|| SocketAddr::from(([127, 0, 0, 1], 0)), |addresses| addresses.admin)
    }

    /// Checks that the process is still running.
    ///
    /// # Errors
    /// Returns [`ClusterError::Ended`] with the exit status and the end of the log.
    pub fn check_alive(&mut self) -> Result<(), ClusterError> {
        match self.child.try_wait() {
            Ok(None) => Ok(()),
            Ok(Some(status)) => Err(self.exit_error(status.to_string())),
            Err(error) => Err(self.exit_error(error.to_string())),
        }
    }

    fn exit_error(&self, status: String) -> ClusterError {
        let text = std::fs::read(&self.log).unwrap_or_default();
        let tail = String::from_utf8_lossy(text.get(text.len().saturating_sub(TAIL_BYTES)..).unwrap_or_default());
        ClusterError::Ended { node: self.id, status, log: self.log.clone(), tail: tail.into_owned() }
    }

    /// Returns the process's peak resident memory as Linux reports it, in MiB.
    #[must_use]
    pub fn rss_mib_max(&self) -> Option<u64> {
        read_rss_mib_max(self.child.id()?)
    }

    /// Reads the node's configuration file.
    ///
    /// # Errors
    /// Fails if the file cannot be read or is invalid.
    pub fn config(&self) -> RunResult<Config> {
        Ok(Config::load(&OsDisk, &self.config)?)
    }

    /// Edits the node's configuration file. The change takes effect at the next start.
    ///
    /// # Errors
    /// Fails if the file cannot be read or written.
    pub fn configure(&self, change: impl FnOnce(&mut Config)) -> RunResult {
        let mut config = self.config()?;
        change(&mut config);
        Ok(provision::write_config(&OsDisk, &self.config, &config)?)
    }

    /// Sets the binary that the node runs from its next start.
    pub fn upgrade(&mut self, binary: &Path) {
        self.binary = binary.to_owned();
    }

    /// Shuts the node down cleanly and returns its exit status, or `None` if it does not exit in time.
    pub async fn end_in_order(&mut self) -> Option<std::process::ExitStatus> {
        self.ask_to_end();
        self.ended_within(END_WITHIN).await
    }

    /// Sends SIGTERM, which asks the node to shut down cleanly.
    pub fn ask_to_end(&self) {
        self.signal(rustix::process::Signal::TERM);
    }

    /// Suspends the process with SIGSTOP. Its connections stay open, and [`kill`](Self::kill) still works.
    pub fn pause(&self) {
        self.signal(rustix::process::Signal::STOP);
    }

    fn signal(&self, signal: rustix::process::Signal) {
        if let Some(pid) = self.child.id().and_then(|id| rustix::process::Pid::from_raw(i32::try_from(id).ok()?)) {
            // The process may already have exited, which is fine.
            let _ = rustix::process::kill_process(pid, signal);
        }
    }

    /// Waits for the process to exit, and kills it if that takes too long.
    pub async fn end(&mut self) {
        if timeout(END_WITHIN, self.child.wait()).await.is_err() {
            let _ = self.child.kill().await;
        }
        self.keep_public_port();
    }
}

fn spawn(id: u32, ground: &dyn Ground, binary: &Path, config: &Path, out: std::fs::File) -> RunResult<Child> {
    let err = out.try_clone().map_err(io_error("share the log file"))?;
    let mut command = match ground.tracer(id).as_slice() {
        [tracer, arguments @ ..] => {
            let mut command = Command::new(tracer);
            command.args(arguments).arg(binary);
            command
        }
        [] => Command::new(binary),
    };
    command.arg("run").arg("--config").arg(config);
    command.envs(tamga_platform::allocator::node_variables());
    command.stdin(Stdio::null()).stdout(out).stderr(err).kill_on_drop(true);
    // In its own process group, the node does not receive Ctrl+C. This program does, and then stops the nodes.
    #[cfg(unix)]
    command.process_group(0);
    ground.spawn(id, command).map_err(io_error(format!("start {}", binary.display())))
}
