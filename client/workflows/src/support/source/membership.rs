//! Keeps a pin's addresses in step with the nodes that the organisations add and remove.
//!
//! The verified history says which nodes exist. Their addresses are only hints from the pinned servers: whatever is
//! read there is verified, and a submission checks the node's TLS key. Founding nodes that the user left out of a pin
//! stay out, and a pin of mirrors learns nothing.

use super::poll::GRACE;
use super::server::{NodeListing, Server};
use crate::support::nodes::host_and_port;
use crate::support::pins::{PINS_FILE, PinnedServer, Pins};
use std::collections::BTreeSet;
use std::net::SocketAddr;
use std::sync::mpsc;
use std::thread;
use std::time::Instant;
use tamga_ledger::ids::ElectionId;
use tamga_ledger::nodes::Nodes;
use tamga_platform::disk::Disk;
use tamga_platform::paths::config_folder;
use tamga_verify::verify::VerifiedSource;

const URL_BYTES_MAX: usize = 270;

/// How the cluster differs from the one that was founded.
#[derive(Debug, Clone, Default)]
pub(super) struct Changes {
    /// The current nodes that joined later.
    added: BTreeSet<u32>,
    removed: BTreeSet<u32>,
}

impl Changes {
    pub(super) fn new(nodes: &Nodes) -> Self {
        Self {
            added: nodes.members().filter(|(_, node)| node.since_leaf > 0).map(|(id, _)| id).collect(),
            removed: nodes.iter().filter(|(_, node)| node.removed.is_some()).map(|(id, _)| id).collect(),
        }
    }

    pub(super) fn is_empty(&self) -> bool {
        self.added.is_empty() && self.removed.is_empty()
    }

    fn is_removed(&self, server: &PinnedServer) -> bool {
        server.node.is_some_and(|id| self.removed.contains(&id))
    }

    fn list_missing(&self, servers: &[PinnedServer]) -> Vec<u32> {
        self.added.iter().copied().filter(|id| servers.iter().all(|server| server.node != Some(*id))).collect()
    }

    /// Returns whether a [`Survey`] could improve this list.
    pub(super) fn outdate(&self, servers: &[PinnedServer]) -> bool {
        let is_unidentified = |server: &PinnedServer| server.node.is_none() && !server.read_only;
        !self.is_empty()
            && servers.iter().any(|server| !server.read_only)
            && (!self.list_missing(servers).is_empty()
                || servers.iter().any(|server| self.is_removed(server) || is_unidentified(server)))
    }
}

/// The newest changes that a pinned server has proven, and what each server said about the nodes.
#[derive(Debug, Default)]
pub(super) struct Survey {
    changes: Changes,
    /// Each listing with the pinned address that it came from.
    listings: Vec<(String, NodeListing)>,
}

impl Survey {
    /// Asks the servers side by side. Those that do not answer, or serve another election, are left out.
    pub(super) fn take(servers: Vec<(String, Server)>, election: ElectionId) -> Self {
        let (sender, replies) = mpsc::channel();
        for (address, server) in servers {
            let sender = sender.clone();
            thread::spawn(move || {
                let trust = VerifiedSource::open(server.source(), &election).ok()?.trust;
                sender.send((trust, address, server.list_nodes().ok()?)).ok()
            });
        }
        drop(sender);
        let mut survey = Self::default();
        let mut last_leaf = 0;
        let mut deadline: Option<Instant> = None;
        // A slow link gets longer for the first answer than the others get after it.
        let wait =
            |deadline: Option<Instant>| deadline.map_or(GRACE * 5, |at| at.saturating_duration_since(Instant::now()));
        while let Ok((trust, address, listing)) = replies.recv_timeout(wait(deadline)) {
            deadline.get_or_insert_with(|| Instant::now() + GRACE);
            if trust.registry().last_leaf() > last_leaf {
                last_leaf = trust.registry().last_leaf();
                survey.changes = Changes::new(trust.registry());
            }
            survey.listings.push((address, listing));
        }
        survey
    }

    /// Returns `servers` with the addresses of the added nodes, and without those of the removed ones.
    pub(super) fn update(&self, mut servers: Vec<PinnedServer>) -> Vec<PinnedServer> {
        let changes = &self.changes;
        if changes.is_empty() {
            return servers;
        }
        // A current node cannot rename itself, or it could escape a monitor by posing as a removed one.
        for server in servers.iter_mut().filter(|server| server.node.is_none() || changes.is_removed(server)) {
            if let Some((_, listing)) = self.listings.iter().find(|(address, _)| server.is_named(address)) {
                server.node = listing.node;
                server.read_only = listing.node.is_none();
            }
        }
        for id in changes.list_missing(&servers) {
            // Every server's hint is kept, so that a false one cannot hide the node.
            for url in self.listings.iter().filter_map(|(from, listing)| find_url(listing, id, from)) {
                servers.retain(|server| !(server.is_named(url) && changes.is_removed(server)));
                match servers.iter_mut().find(|server| server.is_named(url)) {
                    Some(known) if known.node.is_none() && !known.read_only => known.node = Some(id),
                    Some(_) => {}
                    None => servers.push(PinnedServer { node: Some(id), ..PinnedServer::new(url.to_owned()) }),
                }
            }
        }
        // A node whose address is still unknown may have taken over that of a removed one.
        if changes.list_missing(&servers).is_empty() && !servers.iter().all(|server| changes.is_removed(server)) {
            servers.retain(|server| !changes.is_removed(server));
        }
        servers
    }

    /// Updates the pin in the user's file, and returns its servers. A failure to write is not an error: the next run
    /// asks again.
    pub(super) fn update_pin(&self, name: &str, election: &ElectionId, disk: &dyn Disk) -> Option<Vec<PinnedServer>> {
        let lock = config_folder().map(|folder| disk.lock(&folder.join(PINS_FILE).with_extension("lock")));
        let is_busy = matches!(&lock, Some(Err(error)) if error.kind() == std::io::ErrorKind::WouldBlock);
        let mut pins = Pins::read(disk).ok()?;
        let pin = pins.0.get_mut(name).filter(|pin| pin.genesis == *election)?;
        let servers = self.update(pin.all_servers());
        if servers != pin.all_servers() && !is_busy {
            pin.source = servers.first().map(|server| server.address.clone());
            pin.servers.clone_from(&servers);
            let _ = pins.write(disk);
        }
        Some(servers)
    }
}

/// Returns the address that the server at `from` gives for node `id`. It must be a bare origin, and a remote server
/// cannot point at the reader's own machine.
fn find_url<'a>(listing: &'a NodeListing, id: u32, from: &str) -> Option<&'a str> {
    let url = listing.nodes.iter().find(|node| node.id == id)?.url.as_deref()?;
    let host = url.strip_prefix("https://").or_else(|| url.strip_prefix("http://"))?;
    let is_plain = host.chars().all(|sign| sign.is_ascii_alphanumeric() || ".-:[]".contains(sign));
    (is_plain && !host.is_empty() && url.len() <= URL_BYTES_MAX && (is_local(from) || !is_local(url))).then_some(url)
}

/// Returns whether an address is on the reader's own machine.
pub(in crate::support) fn is_local(url: &str) -> bool {
    let address = host_and_port(url).unwrap_or_default().to_ascii_lowercase();
    let ip = address.parse().map(|socket: SocketAddr| socket.ip().to_canonical());
    address.starts_with("localhost:") || ip.is_ok_and(|ip| ip.is_loopback() || ip.is_unspecified())
}

#[cfg(test)]
mod tests {
    use super::super::server::ListedNode;
    use super::*;

    /// Updates a pin after node 4 has replaced node 1. Each answer is a host, its id, and its address for node 4.
    fn update(pinned: &[(&str, Option<u32>)], answers: &[(&str, u32, Option<&str>)]) -> Vec<String> {
        let listing = |(host, node, url): &(&str, u32, Option<&str>)| {
            let nodes = vec![ListedNode { id: 4, url: url.map(str::to_owned) }];
            (format!("https://{host}"), NodeListing { node: Some(*node), removed: false, nodes })
        };
        let changes = Changes { added: [4].into(), removed: [1].into() };
        let survey = Survey { changes, listings: answers.iter().map(listing).collect() };
        let server =
            |(host, node): &(&str, _)| PinnedServer { node: *node, ..PinnedServer::new(format!("https://{host}")) };
        let describe = |server: PinnedServer| format!("{}={}", server.node.unwrap_or(0), server.address);
        survey.update(pinned.iter().map(server).collect()).into_iter().map(describe).collect()
    }

    const PINNED: [(&str, Option<u32>); 2] = [("a", Some(1)), ("b", Some(2))];

    #[test]
    fn added_node_takes_the_place_of_the_removed_one() {
        assert_eq!(update(&PINNED, &[("b", 2, Some("https://d"))]), ["2=https://b", "4=https://d"]);
        assert_eq!(update(&PINNED, &[("b", 2, Some("https://a"))]), ["2=https://b", "4=https://a"]);
        assert_eq!(update(&PINNED, &[("a", 4, Some("https://d"))]), ["4=https://a", "2=https://b"]);
        assert_eq!(update(&[("a", None)], &[("a", 1, Some("https://d"))]), ["4=https://d"]);
    }

    #[test]
    fn removed_address_stays_until_the_added_node_has_a_usable_one() {
        for url in [None, Some("/etc"), Some("https://d/path"), Some("http://127.0.0.1:9"), Some("http://localhost")] {
            assert_eq!(update(&PINNED, &[("b", 2, url)]), ["1=https://a", "2=https://b"], "{url:?}");
        }
    }

    #[test]
    fn lying_server_neither_hides_a_node_nor_leaves_the_pin() {
        let pinned = [("b", Some(2)), ("c", Some(3))];
        let updated = update(&pinned, &[("b", 1, Some("https://false")), ("c", 3, Some("https://d"))]);
        assert_eq!(updated, ["2=https://b", "3=https://c", "4=https://false", "4=https://d"]);
    }
}
