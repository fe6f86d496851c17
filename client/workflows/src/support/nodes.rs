//! Decides which of a pinned election's servers are the nodes to submit to.
//!
//! The ledger registers the nodes' keys but not their addresses. An address and its node id are only hints: the TLS
//! handshake checks the registered key.

use super::error::{Failure, library_error, usage_error};
use super::pins::{Pin, PinnedServer, Pins};
use std::sync::Arc;
use tamga_device::{DeviceClient, DeviceOptions, NodeEndpoint, TcpDial, Transport};
use tamga_ledger::trust::Trust;
use tamga_platform::disk::Disk;
use tamga_platform::entropy::OsEntropy;

/// A node's id and its `HOST:PORT`.
pub type NodeAddress = (u32, String);

/// Finds the pinned election that lists `source`, and returns all its nodes, with `source` first. Returns an empty list
/// if `source` is not pinned or is the election's only address.
pub fn pinned_nodes(trust: &Trust, source: &str, disk: &dyn Disk) -> Vec<NodeAddress> {
    let pins = Pins::read(disk).unwrap_or_default();
    let mut lists = pins.0.values().filter(|pin| pin.genesis == *trust.election_id()).map(Pin::all_servers);
    let list = lists.find(|servers| servers.len() > 1 && servers.iter().any(|server| server.is_named(source)));
    let mut servers = list.unwrap_or_default();
    servers.sort_by_key(|server| !server.is_named(source));
    assign_nodes(trust, &servers)
}

/// Matches the ids of the ledger's current nodes to the addresses in `servers`.
pub fn assign_nodes(trust: &Trust, servers: &[PinnedServer]) -> Vec<NodeAddress> {
    let members: Vec<u32> = trust.registry().members().map(|(id, _)| id).collect();
    assign_ids(&members, servers)
}

/// Pairs node ids with server addresses.
///
/// A server's node id is unknown if the server was down when it was pinned, and stale if the node has since been
/// replaced. Such a server is paired with every node id that still lacks an address, and these pairs come last.
fn assign_ids(members: &[u32], servers: &[PinnedServer]) -> Vec<NodeAddress> {
    let mut nodes = Vec::new();
    let mut unidentified = Vec::new();
    for server in servers.iter().filter(|server| !server.read_only) {
        let Some(address) = host_and_port(&server.address) else { continue };
        match server.node.filter(|id| members.contains(id)) {
            Some(id) => nodes.push((id, address)),
            None => unidentified.push(address),
        }
    }
    let missing: Vec<u32> = members.iter().copied().filter(|id| nodes.iter().all(|(known, _)| known != id)).collect();
    for id in missing {
        nodes.extend(unidentified.iter().map(|address| (id, address.clone())));
    }
    nodes
}

/// Returns a URL's `HOST:PORT`, or `None` for a folder.
pub(super) fn host_and_port(url: &str) -> Option<String> {
    let (scheme, rest) = url.split_once("://")?;
    let host = rest.split(['/', '#']).next().unwrap_or_default();
    let has_port = host.rsplit_once(':').is_some_and(|(_, port)| port.bytes().all(|byte| byte.is_ascii_digit()));
    let default_port = if scheme == "https" { 443 } else { 80 };
    Some(if has_port { host.to_owned() } else { format!("{host}:{default_port}") })
}

/// Returns the error for a command that has to submit records, but was given only a mirror or a copy of the ledger.
pub fn not_a_node_error() -> Failure {
    usage_error!("cli.source_not_a_node", "this source is not a node: use --node N=HOST:PORT to choose where to submit")
}

pub(crate) fn list_endpoints(nodes: &[NodeAddress]) -> Vec<NodeEndpoint> {
    let to_endpoint = |(node, address): &NodeAddress| NodeEndpoint {
        node: *node,
        address: address.clone(),
        transport: Transport::Tls,
    };
    nodes.iter().map(to_endpoint).collect()
}

/// Creates a client that tries these nodes in order. Call it inside a runtime.
pub fn connect(trust: Trust, nodes: &[NodeAddress], options: DeviceOptions) -> Result<DeviceClient, Failure> {
    DeviceClient::new(Arc::new(trust), &list_endpoints(nodes), options, Arc::new(TcpDial), Arc::new(OsEntropy))
        .map(DeviceClient::with_batched_promises)
        .map_err(library_error)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn unidentified_and_replaced_servers_are_tried_as_the_nodes_without_an_address() {
        let server = |address: &str, node| PinnedServer { node, ..PinnedServer::new(address.to_owned()) };
        let servers = [
            server("https://down.example#00", None),
            server("https://[::1]:8001/", Some(1)),
            PinnedServer { read_only: true, ..server("https://mirror.example", None) },
            server("/copy", None),
            server("http://replaced.example", Some(3)),
        ];
        let nodes = assign_ids(&[1, 2, 4], &servers);
        let nodes: Vec<String> = nodes.iter().map(|(id, address)| format!("{id}={address}")).collect();
        let expected = [
            "1=[::1]:8001",
            "2=down.example:443",
            "2=replaced.example:80",
            "4=down.example:443",
            "4=replaced.example:80",
        ];
        assert_eq!(nodes, expected);
    }
}
