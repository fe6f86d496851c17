//! Limits the memory that all public connections together hold for what their clients have sent.
//!
//! A node cannot tell a polling device from anyone else until a whole request has arrived. If it refused new requests
//! at the limit, clients that never finish theirs would lock the devices out. So it accepts the new bytes and closes
//! the connections that cost the most, in this order:
//!
//! 1. Idle connections with enlarged buffers. Their clients lose nothing, and reconnect when they need to.
//! 2. Connections of the address that holds the most. Among those, size is weighted by how long the connection has had
//!    requests open, so a stalled upload goes before one that has just begun.
//!
//! hyper, h2 and rustls do not report their memory, so it is estimated from the bytes that pass through them.

mod request;

use std::cmp::Reverse;
use std::collections::BTreeMap;
use std::net::IpAddr;
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};

use parking_lot::Mutex;
use tokio::sync::Notify;
use tokio::time::Instant;

use super::gate::caller_network;
pub use request::Reservation;
pub(super) use request::meter_request;

/// The maximum size to which one connection's TLS and HTTP read buffers can grow, whatever the client sends. The
/// buffers never shrink afterwards.
const BUFFER_BYTES_MAX: usize = 64 * 1024;
/// The buffer size at which an idle connection becomes one of the first to be closed when memory runs low.
const ENLARGED_BUFFER_BYTES: usize = 16 * 1024;

/// Tracks and limits the memory that one listener's connections use for received data.
#[derive(Debug)]
pub(super) struct InboundBudget {
    bytes_max: usize,
    /// The HTTP/2 flow-control window, which limits the unread data of one connection.
    window_bytes: usize,
    bytes: AtomicUsize,
    connections: Mutex<Connections>,
}

#[derive(Debug, Default)]
struct Connections {
    next_id: u64,
    open: BTreeMap<u64, Arc<Account>>,
}

#[derive(Debug)]
struct Account {
    network: IpAddr,
    usage: Mutex<ConnectionUsage>,
    evicted: Notify,
}

/// The estimated memory usage of one connection.
#[derive(Debug, Default)]
struct ConnectionUsage {
    /// Bytes received since the node last wrote to the socket.
    unanswered: usize,
    /// The largest number of bytes received between two writes to the socket. The read buffers may have grown to this
    /// size.
    buffers: usize,
    /// The number of received bytes that no handler has read yet. The count includes HTTP framing, which handlers never
    /// read. It is therefore reset whenever the last open request body ends.
    unread: usize,
    open_bodies: usize,
    /// The total number of bytes held by this connection's [`request::Reservation`]s.
    reserved: usize,
    /// When the connection last became busy, that is, when `reserved` last rose from zero.
    busy_since: Option<Instant>,
    /// Whether the connection is closed. A closed connection's memory no longer counts against the limit, although its
    /// tasks may take a moment to end.
    is_closed: bool,
}

impl ConnectionUsage {
    const fn bytes(&self) -> usize {
        if self.is_closed {
            return 0;
        }
        let unread = if self.open_bodies > 0 { self.unread } else { 0 };
        self.buffers + unread + self.reserved
    }
}

impl InboundBudget {
    pub(super) fn new(bytes_max: usize, window_bytes: usize) -> Arc<Self> {
        Arc::new(Self { bytes_max, window_bytes, bytes: AtomicUsize::new(0), connections: Mutex::default() })
    }

    /// Starts tracking the memory usage of a connection from `address`.
    pub(super) fn register(self: &Arc<Self>, address: IpAddr) -> Registration {
        let network = caller_network(address);
        let account = Arc::new(Account { network, usage: Mutex::default(), evicted: Notify::new() });
        let mut connections = self.connections.lock();
        let id = connections.next_id;
        connections.next_id += 1;
        connections.open.insert(id, Arc::clone(&account));
        Registration { id, meter: Meter { budget: Arc::clone(self), account } }
    }

    /// Applies `change` to one connection's memory usage, and updates the total for all connections. Returns whether
    /// the total increased and is now over the limit.
    fn update(&self, account: &Account, change: impl FnOnce(&mut ConnectionUsage)) -> bool {
        let mut usage = account.usage.lock();
        let before = usage.bytes();
        change(&mut usage);
        let after = usage.bytes();
        if after < before {
            self.bytes.fetch_sub(before - after, Ordering::Relaxed);
        }
        after > before && self.bytes.fetch_add(after - before, Ordering::Relaxed) + (after - before) > self.bytes_max
    }

    /// Closes connections until an eighth of the memory budget is free, so that the next request does not trigger
    /// another eviction.
    fn evict(&self) {
        let connections = self.connections.lock();
        if self.bytes.load(Ordering::Relaxed) <= self.bytes_max {
            return;
        }
        for account in eviction_order(connections.open.values()) {
            if self.bytes.load(Ordering::Relaxed) <= self.bytes_max - self.bytes_max / 8 {
                break;
            }
            self.update(account, |usage| usage.is_closed = true);
            account.evicted.notify_one();
            metrics::counter!("tamga_connections_evicted_total").increment(1);
        }
    }
}

/// Sorts the connections that hold memory into the order in which to close them: idle ones with enlarged buffers first,
/// then those from the IP address that uses the most memory.
fn eviction_order<'a>(accounts: impl Iterator<Item = &'a Arc<Account>>) -> Vec<&'a Account> {
    let mut weighted = Vec::new();
    for account in accounts {
        let usage = account.usage.lock();
        let bytes = usage.bytes();
        let busy_seconds = usage.busy_since.map_or(0, |since| since.elapsed().as_secs());
        let is_spare = usage.reserved == 0 && bytes >= ENLARGED_BUFFER_BYTES;
        if bytes > 0 {
            weighted.push(((bytes as u64).saturating_mul(busy_seconds + 1), bytes, is_spare, &**account));
        }
    }
    weighted.sort_by_key(|(weight, ..)| *weight);
    // A connection's rank is what its address would hold once all of that address's heavier connections were closed.
    let mut by_network: BTreeMap<IpAddr, usize> = BTreeMap::new();
    let mut ranked = Vec::with_capacity(weighted.len());
    for (_, bytes, is_spare, account) in weighted {
        let held = by_network.entry(account.network).or_default();
        *held += if is_spare { 0 } else { bytes };
        ranked.push((Reverse((is_spare, *held)), account));
    }
    ranked.sort_by_key(|(rank, _)| *rank);
    ranked.into_iter().map(|(_, account)| account).collect()
}

/// A connection's registration with the listener's memory budget. Dropping it releases all memory that is charged to
/// the connection.
#[derive(Debug)]
pub(super) struct Registration {
    id: u64,
    pub(super) meter: Meter,
}

impl Registration {
    /// Resolves when the connection must be closed to free memory.
    pub(super) async fn evicted(&self) {
        self.meter.account.evicted.notified().await;
    }
}

impl Drop for Registration {
    fn drop(&mut self) {
        self.meter.update(|usage| usage.is_closed = true);
        self.meter.budget.connections.lock().open.remove(&self.id);
    }
}

/// Charges the bytes received on one connection to the memory budget. A clone of the meter is stored in the extensions
/// of every public request.
#[derive(Debug, Clone)]
pub struct Meter {
    budget: Arc<InboundBudget>,
    account: Arc<Account>,
}

impl Meter {
    fn update(&self, change: impl FnOnce(&mut ConnectionUsage)) {
        if self.budget.update(&self.account, change) {
            self.budget.evict();
        }
    }

    /// Counts bytes read from the socket. Returns false if the connection has been evicted and must read no more.
    pub(super) fn count_read(&self, bytes: usize) -> bool {
        let mut is_open = false;
        self.update(|usage| {
            usage.unanswered = (usage.unanswered + bytes).min(BUFFER_BYTES_MAX);
            usage.buffers = usage.buffers.max(usage.unanswered);
            usage.unread = (usage.unread + bytes).min(self.budget.window_bytes);
            is_open = !usage.is_closed;
        });
        is_open
    }

    /// Records a write to the socket. A write shows that the node has processed the input that it had buffered.
    pub(super) fn count_write(&self) {
        self.update(|usage| usage.unanswered = 0);
    }
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use futures::FutureExt as _;

    use super::*;

    const KIB: usize = 1024;

    fn connect(budget: &Arc<InboundBudget>, host: u8, bytes: usize) -> (Registration, Reservation) {
        let connection = budget.register([192, 0, 2, host].into());
        let reservation = connection.meter.reserve(bytes);
        (connection, reservation)
    }

    fn is_evicted(connection: &Registration) -> bool {
        connection.evicted().now_or_never().is_some()
    }

    #[tokio::test(start_paused = true)]
    async fn address_using_the_most_memory_loses_its_connections_even_if_each_is_small() {
        let budget = InboundBudget::new(1_000 * KIB, 1 << 20);
        let device = connect(&budget, 1, 200 * KIB);
        let many: Vec<_> = (0..500).map(|_| connect(&budget, 2, 10 * KIB)).collect();
        assert!(!is_evicted(&device.0));
        let kept = many.iter().filter(|(connection, _)| !is_evicted(connection)).count();
        assert!((60..=80).contains(&kept), "{kept}");
        drop((device, many));
        assert_eq!(budget.bytes.load(Ordering::Relaxed), 0);
        assert!(budget.connections.lock().open.is_empty());
    }

    #[tokio::test(start_paused = true)]
    async fn stalled_requests_are_evicted_before_a_larger_new_one_from_the_same_address() {
        let budget = InboundBudget::new(1_000 * KIB, 1 << 20);
        let stalled: Vec<_> = (0..20).map(|_| connect(&budget, 1, 50 * KIB)).collect();
        tokio::time::sleep(Duration::from_secs(10)).await;
        let device = connect(&budget, 1, 200 * KIB);
        assert!(!is_evicted(&device.0));
        assert!(stalled.iter().any(|(connection, _)| is_evicted(connection)));
    }

    #[tokio::test(start_paused = true)]
    async fn idle_connections_with_enlarged_buffers_are_evicted_first_and_quiet_ones_cost_little() {
        let budget = InboundBudget::new(300 * KIB, 1 << 20);
        let quiet = budget.register([192, 0, 2, 1].into());
        for _ in 0..10_000 {
            quiet.meter.count_read(500);
            quiet.meter.count_write();
        }
        let idle = budget.register([192, 0, 2, 2].into());
        idle.meter.count_read(200 * KIB);
        let device = connect(&budget, 3, 250 * KIB);
        assert!(is_evicted(&idle) && !idle.meter.count_read(1));
        assert!(!is_evicted(&quiet) && !is_evicted(&device.0));
    }
}
