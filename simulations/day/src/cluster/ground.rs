//! The environment in which nodes run. It is loopback by default; tests can supply namespaces, small disks or tracers.

use std::fmt::Debug;
use std::io;
use std::net::SocketAddr;
use std::path::Path;
use tamga_node::config::Config;
use tokio::process::{Child, Command};

/// An environment for nodes, which controls how their processes are configured, started and reached.
pub trait Ground: Debug + Send + Sync + 'static {
    /// Adjusts a node's configuration before it is written. The node's data folder exists and is empty.
    ///
    /// # Errors
    /// An error prevents the node from starting.
    fn prepare(&self, node: u32, data: &Path, config: &mut Config) -> io::Result<()> {
        let _ = (node, data, config);
        Ok(())
    }

    /// Returns the wrapper command (program and arguments) under which the node runs, or an empty list for no wrapper.
    fn tracer(&self, node: u32) -> Vec<String> {
        let _ = node;
        Vec::new()
    }

    /// Starts a node's process.
    ///
    /// # Errors
    /// Fails if the process cannot be started.
    fn spawn(&self, node: u32, mut command: Command) -> io::Result<Child> {
        let _ = node;
        command.spawn()
    }

    /// Returns the address at which this process can reach a node's listener.
    ///
    /// # Errors
    /// Fails if the listener cannot be made reachable.
    fn reach(&self, node: u32, listener: SocketAddr) -> io::Result<SocketAddr> {
        let _ = node;
        Ok(listener)
    }
}

/// The default environment, in which all nodes listen on this machine's loopback interface.
#[derive(Debug, Clone, Copy, Default)]
pub struct Loopback;

impl Ground for Loopback {}
