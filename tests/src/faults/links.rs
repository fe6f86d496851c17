//! The faults on the links between nodes. Tests change them while the nodes run, and the switch or the proxy applies
//! them.

use std::collections::BTreeMap;
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;
use tokio::sync::watch;

/// The network conditions in one direction between two nodes, such as loss and delay.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Link {
    /// Whether any traffic passes.
    pub open: bool,
    /// The number of packets per thousand that are lost.
    pub loss: u32,
    /// The number of packets per thousand that are delivered twice.
    pub duplicate: u32,
    /// The number of packets per thousand that are delayed so that they arrive out of order.
    pub reorder: u32,
    /// The base delay of every packet.
    pub delay: Duration,
    /// The maximum random delay that is added to `delay`. A reordered packet is delayed by 2 × (`delay` + `jitter`).
    pub jitter: Duration,
}

/// A link without faults.
pub const CLEAR: Link =
    Link { open: true, loss: 0, duplicate: 0, reorder: 0, delay: Duration::ZERO, jitter: Duration::ZERO };

/// A bad long-distance link, with loss, duplication, reordering and delay.
pub const FOUL: Link = Link {
    open: true,
    loss: 30,
    duplicate: 30,
    reorder: 60,
    delay: Duration::from_millis(8),
    jitter: Duration::from_millis(12),
};

/// Packet statistics. A test that injects packet loss uses them to check that packets really were lost.
#[derive(Debug, Default)]
pub struct PacketCounters {
    /// The number of packets that were delivered, including duplicated and reordered ones.
    pub passed: AtomicU64,
    /// Packets that were dropped because their link was cut.
    pub cut: AtomicU64,
    /// Packets that were dropped at random.
    pub lost: AtomicU64,
    /// Packets that were delivered twice.
    pub duplicated: AtomicU64,
    /// Packets that were held back behind later ones.
    pub reordered: AtomicU64,
}

impl PacketCounters {
    /// Increments a counter.
    pub(super) fn count(counter: &AtomicU64) {
        counter.fetch_add(1, Ordering::Relaxed);
    }

    /// Returns the numbers of packets that passed, were cut off, were lost, were duplicated and were reordered, in that
    /// order.
    #[must_use]
    pub fn seen(&self) -> [u64; 5] {
        [&self.passed, &self.cut, &self.lost, &self.duplicated, &self.reordered]
            .map(|counter| counter.load(Ordering::Relaxed))
    }
}

/// All links of a cluster.
#[derive(Debug, Clone)]
pub struct Links(Arc<Inner>);

#[derive(Debug)]
struct Inner {
    nodes: u32,
    table: Mutex<BTreeMap<(u32, u32), Link>>,
    changed: watch::Sender<()>,
    counters: PacketCounters,
}

impl Links {
    /// Creates fault-free network links between the nodes numbered 1 to `nodes`.
    #[must_use]
    pub fn clear(nodes: u32) -> Self {
        let inner = Inner {
            nodes,
            table: Mutex::default(),
            changed: watch::Sender::new(()),
            counters: PacketCounters::default(),
        };
        Self(Arc::new(inner))
    }

    fn table(&self) -> MutexGuard<'_, BTreeMap<(u32, u32), Link>> {
        self.0.table.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Returns the link from one node to another.
    #[must_use]
    pub fn between(&self, from: u32, to: u32) -> Link {
        self.table().get(&(from, to)).copied().unwrap_or(CLEAR)
    }

    /// Calls `change` to modify the simulated network link from node `from` to node `to`.
    pub fn change(&self, from: u32, to: u32, change: impl FnOnce(&mut Link)) {
        change(self.table().entry((from, to)).or_insert(CLEAR));
        self.0.changed.send_replace(());
    }

    /// Cuts the link from `from` to `to`. The opposite direction is unaffected.
    pub fn cut(&self, from: u32, to: u32) {
        self.change(from, to, |link| link.open = false);
    }

    fn others(&self, node: u32) -> impl Iterator<Item = u32> + use<> {
        (1..=self.0.nodes).filter(move |other| *other != node)
    }

    /// Cuts all incoming links of a node. Its outgoing links are unaffected.
    pub fn deafen(&self, node: u32) {
        self.others(node).for_each(|other| self.cut(other, node));
    }

    /// Cuts all of a node's outgoing links. The node can still receive packets.
    pub fn mute(&self, node: u32) {
        self.others(node).for_each(|other| self.cut(node, other));
    }

    /// Cuts all links to and from a node.
    pub fn isolate(&self, node: u32) {
        self.deafen(node);
        self.mute(node);
    }

    /// Cuts all links between two groups, in both directions.
    pub fn part(&self, one: &[u32], other: &[u32]) {
        for (a, b) in one.iter().flat_map(|a| other.iter().map(move |b| (*a, *b))) {
            self.cut(a, b);
            self.cut(b, a);
        }
    }

    /// Applies the same conditions to all links. Links that are cut stay cut.
    pub fn set_all(&self, weather: Link) {
        for from in 1..=self.0.nodes {
            for to in self.others(from) {
                self.change(from, to, |link| *link = Link { open: link.open, ..weather });
            }
        }
    }

    /// Removes all faults.
    pub fn heal(&self) {
        self.table().clear();
        self.0.changed.send_replace(());
    }

    /// Returns the packet counters.
    #[must_use]
    pub fn counters(&self) -> &PacketCounters {
        &self.0.counters
    }

    /// Waits until the link from `from` to `to` is open, and returns it.
    pub(super) async fn opened(&self, from: u32, to: u32) -> Link {
        let mut changed = self.0.changed.subscribe();
        loop {
            let link = self.between(from, to);
            if link.open || changed.changed().await.is_err() {
                return link;
            }
        }
    }
}
