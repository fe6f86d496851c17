//! `tamga-node run` with several configurations. Runs each node of a rehearsal in its own process, as if on separate
//! machines.
//!
//! The parent process starts the nodes, reports when they are ready, and exits once they have all exited. It holds
//! their standard input open. A node shuts down cleanly when its input closes, even if the parent is killed.

use std::fs::File;
use std::path::{Path, PathBuf};
use std::process::{ExitStatus, Stdio};
use std::time::Duration;
use tamga_platform::process::stop_requested;

use tamga_node::config::Config;
use tamga_platform::disk::OsDisk;
use tokio::process::{Child, Command};
use tokio::sync::watch;
use tokio::task::{JoinSet, spawn_blocking};
use tokio::time::sleep;

use super::doctor::is_ready;
use crate::{FAILED, Failure, MISUSED, failure};

/// The name of each node's log file, created next to its configuration.
const LOG: &str = "node.log";
/// How often to poll a starting node.
const POLL_INTERVAL: Duration = Duration::from_millis(200);

pub(crate) fn run(configs: &[PathBuf], passphrase_file: Option<&Path>) -> Result<(), Failure> {
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build();
    runtime.map_err(|error| failure(FAILED)(&error))?.block_on(run_all(configs, passphrase_file))
}

async fn run_all(paths: &[PathBuf], passphrase_file: Option<&Path>) -> Result<(), Failure> {
    // Load every configuration before starting any node.
    let load = |path: &PathBuf| Config::load(&OsDisk, path).map_err(|error| failure(MISUSED)(&error));
    let configs = paths.iter().map(load).collect::<Result<Vec<_>, _>>()?;
    let shutdown = stop_requested().map_err(|error| failure(FAILED)(&error))?;
    let (stop, stopped) = watch::channel(false);
    let mut nodes = JoinSet::new();
    let mut fault = None;
    for (path, config) in paths.iter().zip(&configs) {
        let log = path.with_file_name(LOG);
        match start(path, &log, passphrase_file) {
            Ok(process) => {
                let node = config.node;
                let stopped = stopped.clone();
                nodes.spawn(async move { (node, log, wait_for_exit(process, stopped).await) });
            }
            Err(error) => {
                fault = Some((FAILED, format!("node {} cannot be started: {error}", config.node)));
                let _ = stop.send(true);
                break;
            }
        }
    }
    let telling = tokio::spawn(print_when_ready(configs));
    tokio::spawn(async move {
        shutdown.await;
        let _ = stop.send(true);
    });
    while let Some(node) = nodes.join_next().await {
        let (node, log, status) = node.map_err(|error| failure(FAILED)(&error))?;
        if !status.as_ref().is_ok_and(ExitStatus::success) {
            let how = status.map_or_else(|error| error.to_string(), |status| status.to_string());
            // The other nodes keep running, as they would on separate machines.
            eprintln!("tamga-node: node {node} exited ({how}): {}", last_line(&log));
            fault.get_or_insert((FAILED, "not all nodes shut down cleanly".to_owned()));
        }
    }
    telling.abort();
    fault.map_or(Ok(()), Err)
}

fn start(config: &Path, log: &Path, passphrase_file: Option<&Path>) -> std::io::Result<Child> {
    let mut command = Command::new(std::env::current_exe()?);
    command.args(["run", "--until-input-ends", "--config"]).arg(config);
    command.envs(tamga_platform::allocator::node_variables());
    if let Some(file) = passphrase_file {
        command.arg("--passphrase-file").arg(file);
    }
    command
        .stdin(Stdio::piped())
        .stdout(Stdio::null())
        .stderr(File::options().append(true).create(true).open(log)?)
        .spawn()
}

/// Waits for a node to exit, closing its standard input when shutdown is requested.
async fn wait_for_exit(mut process: Child, mut stopped: watch::Receiver<bool>) -> std::io::Result<ExitStatus> {
    let input = process.stdin.take();
    tokio::select! {
        status = process.wait() => return status,
        _ = stopped.wait_for(|stopped| *stopped) => {}
    }
    drop(input);
    process.wait().await
}

/// Prints each node's public address once it is ready.
async fn print_when_ready(configs: Vec<Config>) {
    for config in configs {
        let node = config.node;
        let address = config.listen.public;
        loop {
            let config = config.clone();
            if spawn_blocking(move || is_ready(&config)).await.unwrap_or(false) {
                break;
            }
            sleep(POLL_INTERVAL).await;
        }
        println!("node {node} is ready: http://{address}");
    }
}

fn last_line(log: &Path) -> String {
    let text = std::fs::read_to_string(log).unwrap_or_default();
    format!("{} ({})", text.lines().next_back().unwrap_or_default(), log.display())
}
