//! The ways in which a running node can be unable to work. `core/health.rs` detects them.

use std::fmt;

use serde::Serialize;
use tamga_platform::planted;

/// The reason why a running node cannot do its work. A stall clears automatically once its cause is gone.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize)]
#[serde(rename_all = "kebab-case")]
pub enum Stall {
    /// A write to the data folder is hanging.
    Disk,
    /// Committed entries are not being applied.
    Apply,
    /// This node can connect to the other nodes, but they cannot connect to it.
    Unreachable,
    /// This node has no contact with a leader that has a quorum.
    NoQuorum,
    /// This node lacks entries that the other nodes have had for some time.
    Behind,
}

impl Stall {
    /// Returns whether this stall makes the node unfit to be the leader. Returns `false` for a lost quorum, which does
    /// not indicate a problem on this node, and for a node that is behind, which cannot win an election.
    pub(crate) fn rules_out_leading(self) -> bool {
        !matches!(self, Self::NoQuorum | Self::Behind) && !planted::is("stalled-leader-stays")
    }

    /// Returns whether the node is stuck writing or applying entries. Such a node lags because of a local problem, so
    /// it cannot tell whether the leader is healthy.
    pub(crate) const fn is_storage(self) -> bool {
        matches!(self, Self::Disk | Self::Apply)
    }
}

impl fmt::Display for Stall {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::Disk => "the disk hangs: a write to the data folder does not return",
            Self::Apply => "committed records are not being applied: the disk hangs or the machine is overloaded",
            Self::Unreachable => "the other nodes cannot connect to this node: check listen.peer and the firewall",
            Self::NoQuorum => "no leader with a majority can be reached: check the network and the other nodes",
            Self::Behind => "this node is behind the other nodes: check its connection and its disk",
        })
    }
}
