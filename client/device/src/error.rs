//! Errors for requests that got no trustworthy answer.

use std::fmt;
use tamga_ledger::ids::RecordId;

/// A failed request to one node.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Attempt {
    /// The node's id.
    pub node: u32,
    /// A description of the failure.
    pub what: String,
}

impl fmt::Display for Attempt {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "node {}: {}", self.node, self.what)
    }
}

/// The reason a device got no trustworthy answer. The record may still be in the ledger, and resubmitting the same
/// bytes is always safe.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error, tamga_message::ToMessage)]
#[error_code("device")]
#[non_exhaustive]
pub enum DeviceError {
    /// No nodes were configured.
    #[error("no node is configured")]
    NoNodes,
    /// The node is unknown or has been removed.
    #[error("node {0} does not belong to this election")]
    UnknownNode(u32),
    /// TLS cannot be set up.
    #[error("TLS for node {node}: {what}")]
    Tls {
        /// The node's id.
        node: u32,
        /// A description of the failure.
        what: String,
    },
    /// A node's address is not in `host:port` form.
    #[error("the address {address:?} of node {node} is not in the form host:port")]
    Address {
        /// The node's id.
        node: u32,
        /// The configured address.
        address: String,
    },
    /// No node gave a usable answer in time.
    #[error("no node gave a reliable answer within {waited_ms} ms; keep the record and submit it again; {}",
            join_attempts(.attempts))]
    Deadline {
        /// How long the device kept trying.
        waited_ms: u64,
        /// The last failure of each node that was tried.
        attempts: Vec<Attempt>,
    },
    /// A node says that there is no such record.
    #[error("no node has record {0}; submit it (again)")]
    UnknownRecord(RecordId),
    /// The submission is too long to be sent.
    #[error("the submission is {bytes} bytes long; nodes accept at most {max}")]
    TooLong {
        /// The submission's size in bytes.
        bytes: usize,
        /// The maximum size, in bytes.
        max: usize,
    },
    /// The stream was closed.
    #[error("the submission stream was closed")]
    Closed,
}

fn join_attempts(attempts: &[Attempt]) -> String {
    match attempts {
        [] => "no node was reached".to_owned(),
        some => some.iter().map(ToString::to_string).collect::<Vec<_>>().join("; "),
    }
}
