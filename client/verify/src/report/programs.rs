//! Compares the software that nodes report running with the releases that the organisations have approved.

use serde::Serialize;
use tamga_ledger::kinds::Topic;
use tamga_ledger::state::State;

/// The software that a node reports running. The report cannot be verified, but the node's organisation is accountable
/// for it.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub struct Program {
    /// The node's id.
    pub node: u32,
    /// The organisation that runs the node.
    pub organisation: String,
    /// The executable's SHA-256 digest in hex, or `None` if the node has made no statement.
    pub sha256: Option<String>,
    /// The version of the release that contains this executable, or `None` if no release does.
    pub release: Option<String>,
    /// The leaf index of the record in which the node states which software it runs.
    pub leaf: Option<u64>,
}

/// Returns the software that each current node reports running. The list is empty under rules version 1, which records
/// neither the nodes' software nor approved releases.
#[must_use]
pub fn programs(state: &State) -> Vec<Program> {
    if state.election().is_none_or(|election| election.rules_version < 2) {
        return Vec::new();
    }
    let of_node = |(node, entry): (u32, &tamga_ledger::nodes::NodeEntry)| {
        let stated = state.statements().get(&(entry.keys.promise_key.id(), Topic::Program.code()));
        let digest = stated.and_then(|stated| stated.statement.subject.0);
        let release = digest.and_then(|digest| {
            // Use the newest release that lists the digest.
            state.releases().iter().rev().find(|release| release.digests.contains(&digest))
        });
        Program {
            node,
            organisation: entry.organisation.clone(),
            sha256: digest.map(|digest| digest.to_string()),
            release: release.map(|release| release.version.clone()),
            leaf: stated.map(|stated| stated.leaf),
        }
    };
    state.nodes().members().map(of_node).collect()
}
