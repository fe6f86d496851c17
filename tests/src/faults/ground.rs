//! An environment for nodes in which the test controls the network, the disks and the system calls.
//!
//! Clients reach a node's public and admin listeners directly, even while its links to other nodes are cut. This models
//! a station next to its node: the tests are about what an isolated leader answers to such a station.

use super::links::Links;
use super::namespace::Namespace;
use super::proxy::{Pids, Proxies};
use super::small_disk::SmallDisk;
use super::switch::{Switch, address_of};
use std::collections::BTreeMap;
use std::io;
use std::net::{IpAddr, Ipv4Addr, SocketAddr};
use std::path::Path;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use tamga_node::config::{Config, CoreTuning, Peer};
use tamga_platform::port::ReservedPort;
use tamga_simulations::cluster::Ground;
use tokio::net::{TcpListener, TcpStream};
use tokio::process::{Child, Command};
use tokio::task::JoinSet;

/// The port on which a node listens for peers when it has its own namespace.
const PEER_PORT: u16 = 7_000;

/// The kind of network between the nodes.
#[derive(Debug)]
enum Wires {
    /// The nodes connect directly over the loopback interface.
    Plain,
    /// A network namespace for each node, connected by the test's software switch.
    Switched { namespaces: BTreeMap<u32, Arc<Namespace>>, _switch: Switch },
    /// The nodes use the loopback interface, with a proxy in front of each node.
    Proxied { listens: BTreeMap<u32, ReservedPort>, proxies: Proxies },
}

/// An environment that can inject network, disk and system call faults.
#[derive(Debug)]
pub struct FaultyGround {
    wires: Wires,
    tuning: CoreTuning,
    pids: Pids,
    /// Each node's wrapper command, such as `strace`. A change takes effect when the node next starts.
    tracers: Mutex<BTreeMap<u32, Vec<String>>>,
    disk_mib: Option<u32>,
    disks: Mutex<BTreeMap<u32, SmallDisk>>,
    doors: Mutex<Doors>,
}

#[derive(Debug, Default)]
struct Doors {
    known: BTreeMap<(u32, SocketAddr), SocketAddr>,
    keepers: JoinSet<()>,
}

impl FaultyGround {
    fn new(wires: Wires) -> Self {
        Self {
            wires,
            tuning: CoreTuning::default(),
            pids: Pids::default(),
            tracers: Mutex::default(),
            disk_mib: None,
            disks: Mutex::default(),
            doors: Mutex::default(),
        }
    }

    /// Creates an environment in which nodes connect directly over loopback. Disk and system call faults can still be
    /// injected.
    #[must_use]
    pub fn plain() -> Self {
        Self::new(Wires::Plain)
    }

    /// Creates a network namespace for each of `nodes` nodes, connected by the test's software switch.
    ///
    /// # Errors
    /// If the system does not permit it.
    pub fn with_switch(nodes: u32, links: &Links, seed: u64) -> io::Result<Self> {
        let mut namespaces = BTreeMap::new();
        let mut interfaces = BTreeMap::new();
        for node in 1..=nodes {
            let namespace = Namespace::new()?;
            interfaces.insert(node, namespace.interface(address_of(node))?);
            namespaces.insert(node, Arc::new(namespace));
        }
        let switch = Switch::begin(interfaces, links, seed);
        Ok(Self::new(Wires::Switched { namespaces, _switch: switch }))
    }

    /// Creates an environment on loopback, with a proxy in front of each of `nodes` nodes.
    ///
    /// # Errors
    /// If ports cannot be bound.
    pub async fn with_proxies(nodes: u32, links: &Links) -> io::Result<Self> {
        let listens = (1..=nodes).map(|node| Ok((node, ReservedPort::new()?)));
        let listens = listens.collect::<io::Result<BTreeMap<_, _>>>()?;
        let addresses = listens.iter().map(|(node, port)| (*node, port.address())).collect();
        let pids = Pids::default();
        let proxies = Proxies::begin(&addresses, links, &pids).await?;
        Ok(Self { pids, ..Self::new(Wires::Proxied { listens, proxies }) })
    }

    /// Sets the tuning parameters for all nodes.
    #[must_use]
    pub fn tuned(mut self, tuning: CoreTuning) -> Self {
        self.tuning = tuning;
        self
    }

    /// Puts each node's data on its own file system of `mib` MiB.
    #[must_use]
    pub const fn on_small_disks(mut self, mib: u32) -> Self {
        self.disk_mib = Some(mib);
        self
    }

    /// Calls `work` with the file system that holds a node's data.
    ///
    /// # Panics
    /// If the node has no file system of its own.
    pub fn with_disk<T>(&self, node: u32, work: impl FnOnce(&mut SmallDisk) -> T) -> T {
        work(locked(&self.disks).get_mut(&node).unwrap())
    }

    /// Sets a wrapper command (`under`, a program and its arguments) to run the node with, starting at the node's next
    /// launch. An empty command removes the wrapper.
    pub fn trace(&self, node: u32, under: &[String]) {
        locked(&self.tracers).insert(node, under.to_vec());
    }

    fn peers(&self, count: usize) -> Option<BTreeMap<u32, SocketAddr>> {
        let nodes = 1..=u32::try_from(count).unwrap_or(u32::MAX);
        match &self.wires {
            Wires::Plain => None,
            Wires::Switched { .. } => {
                Some(nodes.map(|node| (node, SocketAddr::new(address_of(node).into(), PEER_PORT))).collect())
            }
            Wires::Proxied { proxies, .. } => Some(proxies.addresses().clone()),
        }
    }

    /// Returns a loopback address that forwards to `target` inside a node's namespace.
    fn door(&self, node: u32, inside: &Arc<Namespace>, target: SocketAddr) -> io::Result<SocketAddr> {
        let mut doors = locked(&self.doors);
        if let Some(known) = doors.known.get(&(node, target)) {
            return Ok(*known);
        }
        let listener = std::net::TcpListener::bind((Ipv4Addr::LOCALHOST, 0))?;
        listener.set_nonblocking(true)?;
        let listener = TcpListener::from_std(listener)?;
        let address = listener.local_addr()?;
        doors.known.insert((node, target), address);
        doors.keepers.spawn(keep(listener, Arc::clone(inside), target));
        Ok(address)
    }
}

fn locked<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}

async fn keep(listener: TcpListener, inside: Arc<Namespace>, target: SocketAddr) {
    let mut streams = JoinSet::new();
    while let Ok((outer, _)) = listener.accept().await {
        while streams.try_join_next().is_some() {}
        let inside = Arc::clone(&inside);
        streams.spawn(async move { pass(outer, &inside, target).await.is_ok() });
    }
}

async fn pass(mut outer: TcpStream, inside: &Namespace, target: SocketAddr) -> io::Result<()> {
    let mut inner = inside.socket(target)?.connect(target).await?;
    outer.set_nodelay(true)?;
    inner.set_nodelay(true)?;
    tokio::io::copy_bidirectional(&mut outer, &mut inner).await?;
    Ok(())
}

impl Ground for FaultyGround {
    fn prepare(&self, node: u32, data: &Path, config: &mut Config) -> io::Result<()> {
        config.tuning = self.tuning.clone();
        config.tuning.executable_sha256.get_or_insert_with(crate::program::tamga_node_sha256);
        if let Some(peers) = self.peers(config.peers.len()) {
            config.peers = peers.iter().map(|(id, at)| Peer { id: *id, address: at.to_string() }).collect();
        }
        match &self.wires {
            Wires::Plain => {}
            Wires::Switched { .. } => {
                config.listen.peer = SocketAddr::new(IpAddr::V4(address_of(node)), PEER_PORT);
            }
            Wires::Proxied { listens, .. } => {
                config.listen.peer = listens.get(&node).ok_or_else(|| io::Error::other("no such node"))?.address();
            }
        }
        if let Some(mib) = self.disk_mib {
            locked(&self.disks).insert(node, SmallDisk::mount(data, mib)?);
        }
        Ok(())
    }

    fn spawn(&self, node: u32, mut command: Command) -> io::Result<Child> {
        let child = match &self.wires {
            Wires::Switched { namespaces, .. } => {
                namespaces.get(&node).ok_or_else(|| io::Error::other("no such node"))?.spawn(command)?
            }
            _ => command.spawn()?,
        };
        if let Some(pid) = child.id() {
            locked(&self.pids).insert(node, pid);
        }
        Ok(child)
    }

    fn tracer(&self, node: u32) -> Vec<String> {
        locked(&self.tracers).get(&node).cloned().unwrap_or_default()
    }

    fn reach(&self, node: u32, listener: SocketAddr) -> io::Result<SocketAddr> {
        match &self.wires {
            Wires::Switched { namespaces, .. } => {
                let inside = namespaces.get(&node).ok_or_else(|| io::Error::other("no such node"))?;
                self.door(node, inside, listener)
            }
            _ => Ok(listener),
        }
    }
}
