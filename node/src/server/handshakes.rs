//! Limits the connections on the peer port that have not yet proved that they belong to a node.
//!
//! Refusing new connections at the limit would let strangers lock the nodes out. A new connection therefore always gets
//! a place, and displaces the oldest handshake of the network that has the most. Networks from which a node has
//! connected before are displaced last.

use std::cmp::Reverse;
use std::collections::{BTreeMap, VecDeque};
use std::net::IpAddr;

use parking_lot::Mutex;
use tokio::sync::oneshot;

use super::caller_network;

/// The maximum number of IP networks that the listener remembers as the source of a successfully authenticated node.
const PROVEN_NETWORKS_MAX: usize = 256;

/// The handshakes in progress on one listener.
#[derive(Debug)]
pub(super) struct Handshakes {
    max: usize,
    state: Mutex<HandshakeQueue>,
}

#[derive(Debug, Default)]
struct HandshakeQueue {
    /// The handshakes in progress, oldest first. Dropping a sender aborts its handshake.
    pending: Vec<(IpAddr, oneshot::Sender<()>)>,
    proven: VecDeque<IpAddr>,
}

impl Handshakes {
    pub(super) fn new(max: usize) -> Self {
        Self { max: max.max(1), state: Mutex::default() }
    }

    /// Registers a handshake in progress. The returned receiver resolves if the handshake is evicted to make room for a
    /// newer one. Drop the receiver when the handshake ends.
    pub(super) fn begin(&self, from: IpAddr) -> oneshot::Receiver<()> {
        let mut state = self.state.lock();
        state.pending.retain(|(_, sender)| !sender.is_closed());
        if state.pending.len() >= self.max {
            state.displace_one();
        }
        let (sender, displaced) = oneshot::channel();
        state.pending.push((caller_network(from), sender));
        displaced
    }

    /// Records that a node has authenticated from this address.
    pub(super) fn mark_proven(&self, from: IpAddr) {
        let network = caller_network(from);
        let proven = &mut self.state.lock().proven;
        proven.retain(|known| *known != network);
        proven.push_front(network);
        proven.truncate(PROVEN_NETWORKS_MAX);
    }
}

impl HandshakeQueue {
    fn displace_one(&mut self) {
        let mut counts = BTreeMap::<IpAddr, usize>::new();
        for (network, _) in &self.pending {
            *counts.entry(*network).or_default() += 1;
        }
        let rank = |network: &IpAddr| (self.proven.contains(network), Reverse(counts.get(network).copied()));
        // Among equals `min_by_key` returns the first, which is the oldest.
        let victim = self.pending.iter().enumerate().min_by_key(|(_, (network, _))| rank(network));
        if let Some((index, _)) = victim {
            self.pending.remove(index);
        }
    }
}

#[cfg(test)]
mod tests {
    use tokio::sync::oneshot::error::TryRecvError;

    use super::*;

    fn is_pending(handshake: &mut oneshot::Receiver<()>) -> bool {
        handshake.try_recv() == Err(TryRecvError::Empty)
    }

    #[test]
    fn a_flood_from_one_network_displaces_only_itself() {
        let handshakes = Handshakes::new(4);
        let mut node = handshakes.begin([10, 0, 0, 1].into());
        let mut flood: Vec<_> =
            (1..=100_u16).map(|host| handshakes.begin([0x2001, 0xdb8, 0, 0, 0, 0, 0, host].into())).collect();
        assert!(is_pending(&mut node));
        assert_eq!(flood.iter_mut().map(is_pending).filter(|pending| *pending).count(), 3);
    }

    #[test]
    fn a_known_node_outlasts_a_flood_from_many_networks() {
        let handshakes = Handshakes::new(4);
        let address = [10, 0, 0, 1].into();
        handshakes.mark_proven(address);
        let mut node = handshakes.begin(address);
        let mut flood: Vec<_> = (1..=100).map(|host| handshakes.begin([192, 0, 2, host].into())).collect();
        assert!(is_pending(&mut node));
        assert!(!is_pending(&mut flood[0]) && is_pending(&mut flood[99]));
    }
}
