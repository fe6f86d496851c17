//! The cluster: the organisations and their keys, the genesis record, and one `tamga-node` process per organisation.
//!
//! | file | purpose |
//! |---|---|
//! | `founding` | creates the keys, the certificates and the signed genesis record |
//! | `binary` | locates the node's program, and builds it if necessary |
//! | `ground` | the nodes' environment: loopback, or one that a test supplies |
//! | `process` | starts, monitors and stops one child process |
//! | `probe` | checks whether a node is ready |

mod binary;
mod cargo;
mod founding;
mod ground;
pub mod probe;
mod process;

pub use binary::{node_binary, program};
pub use founding::{FoundedElection, found_election, found_with_organisations};
pub use ground::{Ground, Loopback};
pub use process::NodeProcess;
pub use process::read_rss_mib_max;

use crate::error::{RunResult, io_error};
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;
use tamga_device::{NodeEndpoint, Transport};
use tamga_node::config::Peer;
use tamga_node::provision::{self, GeneratedNode};
use tamga_platform::disk::{Disk, OsDisk};
use tamga_platform::port::ReservedPort;
use tokio::time::{Instant, sleep};

/// The time limit for the nodes to elect a leader and become ready.
const READY_WITHIN: Duration = Duration::from_secs(60);

/// The error of a node that is no longer running.
#[derive(Debug, thiserror::Error)]
pub enum ClusterError {
    /// A node exited unexpectedly.
    #[error("node {node} exited unexpectedly ({status}); its log {log} ends with:\n{tail}")]
    Ended {
        /// The node's id.
        node: u32,
        /// The process's exit status.
        status: String,
        /// The path of the node's log.
        log: PathBuf,
        /// The last lines of the node's log.
        tail: String,
    },
}

/// A set of running nodes. Dropping it kills them.
#[derive(Debug)]
pub struct Cluster {
    /// The nodes, in order of id.
    pub nodes: Vec<NodeProcess>,
}

impl Cluster {
    /// Writes each node's files, starts all nodes in the given environment, and waits until they are ready.
    ///
    /// # Errors
    /// Fails if a node cannot be started or does not become ready. No process is left running in that case.
    pub async fn start_on(
        ground: Arc<dyn Ground>,
        founded: &FoundedElection,
        folder: &Path,
        binary: &Path,
    ) -> RunResult<Self> {
        let genesis = folder.join("genesis.cbor");
        provision::write_genesis(&OsDisk, &genesis, &founded.genesis)?;
        for node in &founded.nodes {
            node.write(&OsDisk, &node_folder(folder, node.public.id).join("keys"))?;
        }
        let ids: Vec<u32> = founded.nodes.iter().map(|node| node.public.id).collect();
        let ports = ReservedPort::several(ids.len()).map_err(io_error("look for free ports"))?;
        let peers: Vec<Peer> =
            ids.iter().zip(&ports).map(|(id, port)| Peer { id: *id, address: port.address().to_string() }).collect();
        let mut cluster = Self { nodes: Vec::with_capacity(ids.len()) };
        for (id, port) in ids.into_iter().zip(ports) {
            let folder = node_folder(folder, id);
            let data = folder.join("data");
            let _ = std::fs::remove_dir_all(&data);
            OsDisk.create_dir_all(&data).map_err(io_error(format!("create {}", data.display())))?;
            let mut config = provision::loopback_config(id, &genesis, port.address(), peers.clone());
            // The whole country's records arrive through a handful of connections here.
            config.limits.stream_submissions_max = 1_024;
            // All readers share one address, so the per-address rate limit is switched off.
            config.limits.cost_per_second = 0;
            ground
                .prepare(id, &data, &mut config)
                .map_err(io_error(format!("prepare the environment of node {id}")))?;
            let file = folder.join("node.toml");
            provision::write_config(&OsDisk, &file, &config)?;
            cluster.nodes.push(NodeProcess::start(id, Arc::clone(&ground), binary, &file, &folder, port)?);
        }
        cluster.wait_ready().await?;
        Ok(cluster)
    }

    /// Starts a node that joins an existing cluster, and appends it to `nodes`. The new node is given the addresses of
    /// `peers`. The other nodes learn about the new node only from the governance decision that adds it, and from the
    /// address that it announces.
    ///
    /// # Errors
    /// Fails if the node's files cannot be written or its process cannot be started.
    pub fn join(&mut self, node: &GeneratedNode, folder: &Path, binary: &Path, peers: Vec<Peer>) -> RunResult {
        let id = node.public.id;
        let genesis = folder.join("genesis.cbor");
        let folder = node_folder(folder, id);
        node.write(&OsDisk, &folder.join("keys"))?;
        let own = ReservedPort::new().map_err(io_error("look for a free port"))?;
        let data = folder.join("data");
        OsDisk.create_dir_all(&data).map_err(io_error(format!("create {}", data.display())))?;
        let file = folder.join("node.toml");
        provision::write_config(&OsDisk, &file, &provision::loopback_config(id, &genesis, own.address(), peers))?;
        self.nodes.push(NodeProcess::start(id, Arc::new(Loopback), binary, &file, &folder, own)?);
        Ok(())
    }

    async fn wait_ready(&mut self) -> RunResult {
        let began = Instant::now();
        let mut ready = 0;
        while ready < self.nodes.len() {
            for node in &mut self.nodes {
                node.check_alive()?;
            }
            let Some(node) = self.nodes.get_mut(ready) else { break };
            match node.ready().await {
                Ok(()) => ready += 1,
                Err(what) if began.elapsed() > READY_WITHIN => {
                    let waited_s = READY_WITHIN.as_secs();
                    let log = node.log.display();
                    return Err(
                        format!("node {} is not ready after {waited_s} s: {what}; its log is {log}", node.id).into()
                    );
                }
                Err(_) => sleep(Duration::from_millis(50)).await,
            }
        }
        Ok(())
    }

    /// Returns the endpoints at which clients reach the nodes.
    #[must_use]
    pub fn endpoints(&self) -> Vec<NodeEndpoint> {
        let endpoint = |node: &NodeProcess| NodeEndpoint {
            node: node.id,
            address: node.public_address().to_string(),
            transport: Transport::Tls,
        };
        self.nodes.iter().map(endpoint).collect()
    }

    /// Checks that every node is still running.
    ///
    /// # Errors
    /// Returns [`ClusterError::Ended`] for the first node that has exited.
    pub fn check_alive(&mut self) -> Result<(), ClusterError> {
        self.nodes.iter_mut().try_for_each(NodeProcess::check_alive)
    }

    /// Shuts down all nodes and waits for them. A node that does not exit in time is killed.
    pub async fn stop(mut self) {
        for node in &self.nodes {
            node.ask_to_end();
        }
        for node in &mut self.nodes {
            node.end().await;
        }
    }
}

fn node_folder(folder: &Path, id: u32) -> PathBuf {
    folder.join(format!("node-{id}"))
}
