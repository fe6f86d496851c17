//! Tracks the addresses of the other nodes. An address is only a hint, since the certificate proves which node
//! answered.
//!
//! Four sources are tried in turn:
//! 1. this operator's configuration;
//! 2. the address that the node itself announced over an authenticated connection;
//! 3. Raft's membership, which is the only learned source that survives a restart;
//! 4. addresses reported by other nodes.
//!
//! Adding a node therefore needs no change to the others' configuration, and a node that moved is found again once it
//! reaches any peer.

use std::collections::BTreeMap;
use std::io;
use std::sync::{Arc, OnceLock};

use async_trait::async_trait;
use parking_lot::Mutex;
use tamga_consensus::{Dialer, Member, NodeId, Stream};

/// Maximum length of an address received from a peer, including the port.
const ADDRESS_BYTES_MAX: usize = 255;

/// The known addresses of each node.
#[derive(Debug, Default)]
pub(crate) struct Addresses {
    configured: BTreeMap<NodeId, String>,
    inner: Mutex<LearnedAddresses>,
    /// Where readers find this node.
    pub(crate) own_url: OnceLock<String>,
}

#[derive(Debug, Default)]
struct LearnedAddresses {
    announced: BTreeMap<NodeId, String>,
    members: BTreeMap<NodeId, String>,
    gossiped: BTreeMap<NodeId, String>,
    /// For each node, the index of the address to try next.
    next: BTreeMap<NodeId, usize>,
}

impl Addresses {
    pub(crate) fn new(configured: &[Member]) -> Self {
        let configured = configured.iter().map(|member| (member.id, member.address.clone()));
        Self { configured: configured.collect(), ..Self::default() }
    }

    /// Records the address that `node` announced for itself. Invalid addresses are ignored.
    pub(crate) fn announced(&self, node: u32, address: &str) {
        if is_address(address) {
            self.inner.lock().announced.insert(NodeId(u64::from(node)), address.to_owned());
        }
    }

    /// Records an address for `node` that another node reported.
    pub(crate) fn gossip(&self, node: u32, address: &str) {
        if is_address(address) {
            self.inner.lock().gossiped.insert(NodeId(u64::from(node)), address.to_owned());
        }
    }

    /// Replaces the addresses that come from Raft's membership.
    pub(crate) fn follow_membership<'a>(&self, members: impl Iterator<Item = &'a Member>) {
        let members = members.filter(|member| !member.address.is_empty());
        self.inner.lock().members = members.map(|member| (member.id, member.address.clone())).collect();
    }

    /// Returns the address to use when adding `node` to Raft, if one is known.
    pub(crate) fn get(&self, node: u32) -> Option<String> {
        let id = NodeId(u64::from(node));
        let inner = self.inner.lock();
        // The membership comes last, because it keeps the address that a node had when it was added.
        [&self.configured, &inner.announced, &inner.gossiped, &inner.members]
            .iter()
            .find_map(|all| all.get(&id).cloned())
    }

    /// Returns the next address at which to try to reach `node`, with its index in the list of known addresses.
    /// Successive calls cycle through that list, unless `keep` is called with the index.
    fn attempt(&self, node: NodeId, given: &str) -> Option<(usize, String)> {
        let mut inner = self.inner.lock();
        let mut known: Vec<String> = Vec::new();
        let given = if given.is_empty() { inner.members.get(&node).cloned() } else { Some(given.to_owned()) };
        let announced = inner.announced.get(&node).cloned();
        let gossiped = inner.gossiped.get(&node).cloned();
        for address in [self.configured.get(&node).cloned(), announced, given, gossiped] {
            known.extend(address.filter(|address| !known.contains(address)));
        }
        let place = inner.next.get(&node).copied().unwrap_or(0) % known.len().max(1);
        // Advance now, so that a cancelled attempt also moves on to the next address.
        inner.next.insert(node, place + 1);
        Some((place, known.into_iter().nth(place)?))
    }

    fn keep(&self, node: NodeId, place: usize) {
        self.inner.lock().next.insert(node, place);
    }
}

fn is_address(text: &str) -> bool {
    let host_and_port = text
        .rsplit_once(':')
        .is_some_and(|(host, port)| !host.is_empty() && port.parse::<u16>().is_ok_and(|port| port != 0));
    let plain = text.bytes().all(|byte| byte.is_ascii_graphic());
    host_and_port && plain && text.len() <= ADDRESS_BYTES_MAX
}

/// A dialer that tries each of a node's known addresses in rotation.
#[derive(Debug)]
pub(crate) struct RotatingDialer {
    pub(crate) addresses: Arc<Addresses>,
    pub(crate) dialer: Arc<dyn Dialer>,
}

#[async_trait]
impl Dialer for RotatingDialer {
    async fn dial(&self, node: NodeId, address: &str) -> io::Result<Box<dyn Stream>> {
        let unknown = || io::Error::new(io::ErrorKind::NotFound, format!("no address of {node} is known"));
        let (place, address) = self.addresses.attempt(node, address).ok_or_else(unknown)?;
        let stream = self.dialer.dial(node, &address).await?;
        self.addresses.keep(node, place);
        Ok(stream)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn configured(address: &str) -> Addresses {
        Addresses::new(&[Member { id: NodeId(2), address: address.to_owned() }])
    }

    #[test]
    fn addresses_are_tried_in_rotation_and_a_working_one_is_kept() {
        let addresses = configured("a:1");
        addresses.announced(2, "b:2");
        let tried = |addresses: &Addresses| addresses.attempt(NodeId(2), "c:3").unwrap();
        let names: Vec<String> = (0..4).map(|_| tried(&addresses).1).collect();
        assert_eq!(names, ["a:1", "b:2", "c:3", "a:1"]);
        let (place, name) = tried(&addresses);
        addresses.keep(NodeId(2), place);
        assert_eq!((name.as_str(), tried(&addresses).1.as_str()), ("b:2", "b:2"));
    }

    #[test]
    fn member_is_reached_without_configuration_or_announcement() {
        let addresses = Addresses::default();
        addresses.follow_membership([Member { id: NodeId(4), address: "d:4".to_owned() }].iter());
        assert_eq!(addresses.attempt(NodeId(4), ""), Some((0, "d:4".to_owned())));
        assert_eq!(addresses.get(4).as_deref(), Some("d:4"));
        addresses.follow_membership([].iter());
        assert_eq!(addresses.attempt(NodeId(4), ""), None);
    }

    #[test]
    fn malformed_announced_addresses_are_ignored() {
        let addresses = Addresses::default();
        for bad in ["", "host", ":1", "host:0", "host:70000", "a b:1", "a\n:1", &format!("{}:1", "x".repeat(255))] {
            addresses.announced(7, bad);
            assert_eq!(addresses.get(7), None, "{bad:?}");
        }
        addresses.announced(7, "[::1]:70");
        assert_eq!(addresses.get(7).as_deref(), Some("[::1]:70"));
        assert_eq!(configured("a:1").get(2).as_deref(), Some("a:1"));
    }
}
