//! The fallback for machines without network namespaces: a loopback proxy in front of each node's peer listener.
//!
//! It works on streams, so it can partition, delay and stall traffic, but cannot drop, duplicate or reorder packets. It
//! identifies the caller through `/proc`, because Raft gives each node one address for all callers.

use super::links::{Links, PacketCounters};
use std::collections::BTreeMap;
use std::io;
use std::net::SocketAddr;
use std::sync::{Arc, Mutex, PoisonError};
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
use tokio::net::tcp::{OwnedReadHalf, OwnedWriteHalf};
use tokio::net::{TcpListener, TcpStream};
use tokio::task::JoinSet;
use tokio::time::sleep;

const CHUNK_BYTES: usize = 16 * 1024;

/// The process ids of the running nodes.
pub type Pids = Arc<Mutex<BTreeMap<u32, u32>>>;

/// The proxies of all nodes, which run until dropped.
#[derive(Debug)]
pub struct Proxies {
    addresses: BTreeMap<u32, SocketAddr>,
    _doors: JoinSet<()>,
}

impl Proxies {
    /// Starts a proxy for each node, which forwards traffic as `links` allows.
    ///
    /// # Errors
    /// If no port can be bound.
    pub async fn begin(targets: &BTreeMap<u32, SocketAddr>, links: &Links, pids: &Pids) -> io::Result<Self> {
        let pids = Arc::clone(pids);
        Self::start(targets, links, move |caller| identify_caller(caller, &pids)).await
    }

    /// Starts a proxy for each target, for the sole use of the caller that `links` knows as `from`.
    pub(crate) async fn for_caller(from: u32, targets: &BTreeMap<u32, SocketAddr>, links: &Links) -> io::Result<Self> {
        Self::start(targets, links, move |_| Some(from)).await
    }

    async fn start(
        targets: &BTreeMap<u32, SocketAddr>,
        links: &Links,
        identify: impl Fn(SocketAddr) -> Option<u32> + Clone + Send + 'static,
    ) -> io::Result<Self> {
        let mut addresses = BTreeMap::new();
        let mut doors = JoinSet::new();
        for (node, target) in targets {
            let listener = TcpListener::bind(("127.0.0.1", 0)).await?;
            addresses.insert(*node, listener.local_addr()?);
            doors.spawn(serve(listener, *node, *target, links.clone(), identify.clone()));
        }
        Ok(Self { addresses, _doors: doors })
    }

    /// Returns the address at which each node must be dialled.
    #[must_use]
    pub const fn addresses(&self) -> &BTreeMap<u32, SocketAddr> {
        &self.addresses
    }
}

async fn serve(
    listener: TcpListener,
    to: u32,
    target: SocketAddr,
    links: Links,
    identify: impl Fn(SocketAddr) -> Option<u32>,
) {
    let mut streams = JoinSet::new();
    while let Ok((stream, caller)) = listener.accept().await {
        while streams.try_join_next().is_some() {}
        let Some(from) = identify(caller) else { continue };
        streams.spawn(between(stream, from, to, target, links.clone()));
    }
}

async fn between(caller: TcpStream, from: u32, to: u32, target: SocketAddr, links: Links) {
    // A connection over a cut link hangs, like an unanswered SYN.
    links.opened(from, to).await;
    links.opened(to, from).await;
    let Ok(called) = TcpStream::connect(target).await else { return };
    let _ = (caller.set_nodelay(true), called.set_nodelay(true));
    let ((caller_reads, caller_writes), (called_reads, called_writes)) = (caller.into_split(), called.into_split());
    tokio::select! {
        () = pump(caller_reads, called_writes, &links, from, to) => {}
        () = pump(called_reads, caller_writes, &links, to, from) => {}
    }
}

async fn pump(mut reads: OwnedReadHalf, mut writes: OwnedWriteHalf, links: &Links, from: u32, to: u32) {
    let mut chunk = vec![0; CHUNK_BYTES];
    while let Ok(length @ 1..) = reads.read(&mut chunk).await {
        if !links.between(from, to).open {
            PacketCounters::count(&links.counters().cut);
        }
        let link = links.opened(from, to).await;
        sleep(link.delay).await;
        PacketCounters::count(&links.counters().passed);
        if writes.write_all(&chunk[..length]).await.is_err() {
            return;
        }
    }
}

/// Returns the node whose process owns the socket with this local address.
fn identify_caller(caller: SocketAddr, pids: &Pids) -> Option<u32> {
    let SocketAddr::V4(caller) = caller else { return None };
    // Match the kernel's format: the address as a hexadecimal number in this machine's byte order.
    let local = format!("{:08X}:{:04X}", u32::from_le_bytes(caller.ip().octets()), caller.port());
    let table = std::fs::read_to_string("/proc/net/tcp").ok()?;
    let mut lines = table.lines().map(|line| line.split_whitespace().collect::<Vec<_>>());
    let inode = lines
        .find(|columns| columns.get(1) == Some(&local.as_str()))?
        .get(9)
        .map(|inode| format!("socket:[{inode}]"))?;
    let pids = pids.lock().unwrap_or_else(PoisonError::into_inner).clone();
    pids.into_iter().find(|(_, pid)| holds(*pid, &inode)).map(|(node, _)| node)
}

fn holds(pid: u32, inode: &str) -> bool {
    let Ok(open) = std::fs::read_dir(format!("/proc/{pid}/fd")) else { return false };
    open.flatten().any(|entry| std::fs::read_link(entry.path()).is_ok_and(|target| target.to_str() == Some(inode)))
}
