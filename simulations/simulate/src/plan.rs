//! The plan of one simulation: the cluster, the network, the timed faults and the load.
//!
//! A plan is either generated from a seed or read from a scenario file. Both kinds run in the same way.

use serde::{Deserialize, Serialize};

/// A complete description of one simulation.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Plan {
    /// A free-text note that explains the plan's purpose.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub story: String,
    /// The random seed. It determines everything that the plan leaves open: delays, election timeouts and the order of
    /// tasks.
    pub seed: u64,
    /// The number of initial nodes. Their ids start at 1.
    pub nodes: u32,
    /// The length of the fault phase, in ms.
    pub faults_ms: u64,
    /// The network conditions.
    #[serde(default)]
    pub network: NetworkPlan,
    /// The workload that the simulated clients generate.
    #[serde(default)]
    pub load: Load,
    /// The faults, each with its start time.
    #[serde(default)]
    pub faults: Vec<TimedFault>,
}

/// The network conditions during the fault phase.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields, default)]
pub struct NetworkPlan {
    /// The minimum latency of a message, in ms.
    pub latency_ms_min: u64,
    /// The maximum latency of a message, in ms.
    pub latency_ms_max: u64,
    /// The probability, in parts per million, that sending a message triggers a brief outage of its link.
    pub loss_per_million: u64,
    /// The number of calls that are delivered twice, per thousand calls.
    pub twice_permille: u64,
    /// How many calls in every thousand arrive late, and therefore out of order.
    pub late_permille: u64,
    /// The maximum delay of a network call that arrives late, in ms.
    pub late_ms_max: u64,
    /// The lowest bandwidth of a line between two nodes, in kbit/s, or 0 for no limit. It holds for the whole run.
    pub kbit_min: u64,
    /// The highest bandwidth of a line, in kbit/s. Each line's is drawn from this range.
    pub kbit_max: u64,
}

impl Default for NetworkPlan {
    fn default() -> Self {
        Self {
            latency_ms_min: 1,
            latency_ms_max: 10,
            loss_per_million: 0,
            twice_permille: 0,
            late_permille: 0,
            late_ms_max: 0,
            kbit_min: 0,
            kbit_max: 0,
        }
    }
}

/// The load that clients generate.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields, default)]
pub struct Load {
    /// The number of concurrent clients.
    pub clients: u32,
    /// The number of voters on each of the simulation's two rolls. Keep it small, so that clients race to identify the
    /// same voters.
    pub voters: u32,
    /// The total number of identifications.
    pub identifications: u32,
    /// The maximum pause between two actions of a client, in ms.
    pub pause_ms_max: u64,
    /// Whether faults start only after the polls have opened.
    pub calm_start: bool,
}

impl Default for Load {
    fn default() -> Self {
        Self { clients: 4, voters: 12, identifications: 60, pause_ms_max: 400, calm_start: true }
    }
}

/// A fault and its start time.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct TimedFault {
    /// The time since the start of the fault phase, in ms.
    pub at_ms: u64,
    /// The fault to inject.
    #[serde(flatten)]
    pub fault: Fault,
}

/// A fault to inject. A temporary fault carries its own duration, so no fault depends on another to end it.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(tag = "fault", rename_all = "kebab-case", deny_unknown_fields)]
pub enum Fault {
    /// The process dies. Its writes survive, whether or not they were synced.
    Crash {
        /// The nodes that crash.
        nodes: Vec<u32>,
        /// The time until the crashed nodes restart, in ms.
        down_ms: u64,
    },
    /// The power fails. Unsynced writes are lost or torn.
    PowerLoss {
        /// The nodes that lose power.
        nodes: Vec<u32>,
        /// The time until the nodes restart, in ms.
        down_ms: u64,
        /// Which unsynced writes survive.
        remains: Remains,
    },
    /// The power fails in the middle of a sequence of disk operations.
    PowerCut {
        /// The node that loses power.
        node: u32,
        /// How many more operations may modify the disk before the power fails.
        after_changes: u64,
        /// The time until the node restarts, in ms.
        down_ms: u64,
        /// Which unsynced writes survive.
        remains: Remains,
    },
    /// Writes and syncs return errors.
    FailingDisk {
        /// The node whose disk fails.
        node: u32,
        /// The number of writes per million that fail.
        writes_per_million: u32,
        /// The number of syncs per million that fail. A failed sync may lose the data that it covered.
        syncs_per_million: u32,
        /// The duration of the fault, in ms.
        lasting_ms: u64,
    },
    /// The disk runs out of space.
    FullDisk {
        /// The node whose disk fills up.
        node: u32,
        /// The number of bytes that still fit on the disk.
        spare_bytes: u64,
        /// The duration of the fault, in ms.
        lasting_ms: u64,
    },
    /// Bits flip on the disk. As with `LyingDisk`, `Destroy` and `Wipe`, the damage may be beyond repair.
    Rot {
        /// The node whose disk is corrupted.
        node: u32,
        /// Only files under this folder are affected.
        folder: String,
        /// The number of bits to flip.
        bits: u32,
    },
    /// Writes report success, but are lost or land in the wrong place.
    LyingDisk {
        /// The node whose disk misbehaves.
        node: u32,
        /// Only files under this folder are affected.
        folder: String,
        /// The number of writes per million that are lost.
        lost_per_million: u32,
        /// The number of writes per million that land in the wrong place.
        stray_per_million: u32,
        /// The duration of the fault, in ms.
        lasting_ms: u64,
    },
    /// The machine and all its data are lost. The node never returns under its id.
    Destroy {
        /// The node that is destroyed.
        node: u32,
    },
    /// The disk is lost, and the node is restarted under its old id with an empty disk. The node must then refuse to
    /// take part in consensus.
    Wipe {
        /// The node whose disk is wiped.
        node: u32,
    },
    /// The organisations replace a node. They add the new node and promote it once it has caught up. They then remove
    /// the old node, which may already have failed.
    Replace {
        /// The node that leaves. It must be one of the initial nodes.
        node: u32,
        /// The new node's id, which must never have been used.
        by: u32,
    },
    /// The organisations demote a node to a learner, and later promote it again.
    Demote {
        /// The node to demote.
        node: u32,
        /// The minimum time until the demoted node is promoted again, in ms.
        lasting_ms: u64,
    },
    /// No message passes between two groups of nodes.
    Partition {
        /// The nodes on one side of the partition.
        a: Vec<u32>,
        /// The nodes on the other side of the partition. Nodes in neither group can reach both sides, which makes the
        /// partition partial.
        b: Vec<u32>,
        /// The duration of the fault, in ms.
        lasting_ms: u64,
    },
    /// Messages from one group to the other are dropped. The opposite direction still works.
    OneWay {
        /// The senders whose messages are dropped.
        from: Vec<u32>,
        /// The intended recipients of the dropped messages.
        to: Vec<u32>,
        /// The duration of the fault, in ms.
        lasting_ms: u64,
    },
    /// The network's maximum latency increases.
    SlowNetwork {
        /// The maximum latency during the fault, in ms.
        latency_ms_max: u64,
        /// The duration of the fault, in ms.
        lasting_ms: u64,
    },
    /// A node's clock is wrong.
    Clock {
        /// The node whose clock is wrong.
        node: u32,
        /// The clock's offset, in ms.
        off_by_ms: i64,
        /// The duration of the fault, in ms.
        lasting_ms: u64,
    },
    /// Disk access and computation are slow (a grey failure).
    SlowDisk {
        /// The node that is slow.
        node: u32,
        /// The maximum delay added to each blocking operation, in ms.
        upto_ms: u64,
        /// The duration of the fault, in ms.
        lasting_ms: u64,
    },
    /// Writes and syncs do not return. Reads and computation continue.
    HungDisk {
        /// The node whose disk hangs.
        node: Target,
        /// The duration of the fault, in ms.
        lasting_ms: u64,
    },
    /// Syncs are slow on every node.
    SlowSyncs {
        /// The mean duration of a sync, in ms. Each sync takes between zero and twice this long.
        sync_ms: u64,
        /// The duration of the fault, in ms.
        lasting_ms: u64,
    },
    /// A firewall drops the connections between a node and its peers. Devices can still reach the node.
    ///
    /// Unlike [`Fault::OneWay`], this fault blocks traffic according to which side opened the connection. Calls in the
    /// permitted direction therefore still get their replies.
    Firewall {
        /// The node behind the firewall.
        node: Target,
        /// The connections that are dropped.
        drops: Direction,
        /// The number of peers that the firewall does not block. The unblocked peers are those with the highest ids.
        #[serde(default)]
        spared: u32,
        /// The duration of the fault, in ms.
        lasting_ms: u64,
    },
    /// The device can reach only one node.
    DeviceReachesOnly {
        /// The only node that the device can still reach.
        node: Target,
        /// If true, the device's requests still arrive at the other nodes, and only their replies are lost.
        #[serde(default)]
        requests_arrive: bool,
        /// The duration of the fault, in ms.
        lasting_ms: u64,
    },
}

/// A node, given by its id or by its role at the moment when the fault begins.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Target {
    /// The leader, or the node with the lowest id if there is none.
    Leader,
    /// The node with the lowest id among those that are not the leader.
    Follower,
    /// The node with this id.
    #[serde(untagged)]
    Node(u32),
}

/// Which connections of a node a firewall drops.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Direction {
    /// Connections that peers open to the node.
    Inbound,
    /// Connections that the node opens.
    Outbound,
    /// Both inbound and outbound connections.
    Both,
}

/// The unsynced writes that survive a power failure.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Remains {
    /// No unsynced write survives.
    Nothing,
    /// An arbitrary subset of the unsynced changes to sectors, file lengths and file names survives.
    Anything,
    /// A prefix of the unsynced writes survives, and the next write is only partly completed.
    Beginning,
}

/// The reason why a plan cannot be run.
#[derive(Debug, thiserror::Error)]
pub enum PlanError {
    /// The scenario file cannot be read.
    #[error("cannot read {path}: {source}")]
    Read {
        /// The path of the file.
        path: std::path::PathBuf,
        /// The underlying I/O error.
        source: std::io::Error,
    },
    /// The file is not a valid scenario.
    #[error("{path} is not a valid scenario: {source}")]
    Parse {
        /// The path of the file.
        path: std::path::PathBuf,
        /// The parser's error.
        source: Box<toml::de::Error>,
    },
    /// The plan asks for something that cannot be simulated.
    #[error("{0}")]
    Invalid(String),
}

impl Plan {
    /// Reads and checks a scenario file.
    ///
    /// # Errors
    /// Returns a [`PlanError`] if the file cannot be read or parsed, or if the plan is invalid.
    pub fn read(path: &std::path::Path) -> Result<Self, PlanError> {
        let text = std::fs::read_to_string(path).map_err(|source| PlanError::Read { path: path.to_owned(), source })?;
        let plan: Self = toml::from_str(&text)
            .map_err(|source| PlanError::Parse { path: path.to_owned(), source: Box::new(source) })?;
        plan.check()?;
        Ok(plan)
    }

    /// Checks the number of nodes and every node id that the faults use.
    ///
    /// # Errors
    /// Returns [`PlanError::Invalid`] with the first problem found.
    pub fn check(&self) -> Result<(), PlanError> {
        if !(1..=9).contains(&self.nodes) {
            return Err(PlanError::Invalid(format!("{} nodes; 1 to 9 can be simulated", self.nodes)));
        }
        let mut used: Vec<u32> = (1..=self.nodes).collect();
        for (by, node) in self.newcomers() {
            if used.contains(&by) || !(1..=self.nodes).contains(&node) || by > NUMBER_MAX {
                return Err(PlanError::Invalid(format!("node {by} cannot replace node {node}")));
            }
            used.push(by);
        }
        let unknown = self.faults.iter().flat_map(|timed| timed.fault.nodes()).find(|node| !used.contains(node));
        match unknown {
            Some(node) => Err(PlanError::Invalid(format!("a fault names node {node}; there are {used:?}"))),
            None => Ok(()),
        }
    }

    /// Returns whether this plan's faults only impair nodes and never stop them. Such a plan tests verdict latency, so
    /// its nodes use the production timeouts.
    pub(crate) fn is_half_dead(&self) -> bool {
        !self.faults.is_empty() && self.faults.iter().all(|timed| timed.fault.is_half_dead())
    }

    /// Returns whether this plan builds a long history. It tests the transfer of the Raft log, so none is purged.
    pub(crate) const fn has_backlog(&self) -> bool {
        self.load.identifications > 1_000
    }

    /// Returns whether the nodes state their program and agree on a shared log key. The lower seeds run without those
    /// entries, because scenarios and planted bugs depend on their exact course.
    pub(crate) const fn shares_log_key(&self) -> bool {
        self.seed >= 2_000
    }

    /// Returns the nodes that join during the simulation, each paired with the node that it replaces.
    pub fn newcomers(&self) -> impl Iterator<Item = (u32, u32)> + '_ {
        self.faults.iter().filter_map(|timed| match timed.fault {
            Fault::Replace { node, by } => Some((by, node)),
            _ => None,
        })
    }
}

/// The highest node id allowed.
const NUMBER_MAX: u32 = 99;

impl Fault {
    pub(crate) const fn is_half_dead(&self) -> bool {
        matches!(
            self,
            Self::HungDisk { .. } | Self::SlowSyncs { .. } | Self::Firewall { .. } | Self::DeviceReachesOnly { .. }
        )
    }

    /// Returns the ids of the nodes that this fault names.
    #[must_use]
    pub fn nodes(&self) -> Vec<u32> {
        match self {
            Self::Crash { nodes, .. } | Self::PowerLoss { nodes, .. } => nodes.clone(),
            Self::Partition { a, b, .. } => [a.as_slice(), b].concat(),
            Self::OneWay { from, to, .. } => [from.as_slice(), to].concat(),
            Self::SlowNetwork { .. } | Self::SlowSyncs { .. } => Vec::new(),
            Self::HungDisk { node, .. } | Self::Firewall { node, .. } | Self::DeviceReachesOnly { node, .. } => {
                match node {
                    Target::Node(node) => vec![*node],
                    Target::Leader | Target::Follower => Vec::new(),
                }
            }
            Self::Clock { node, .. }
            | Self::SlowDisk { node, .. }
            | Self::PowerCut { node, .. }
            | Self::FailingDisk { node, .. }
            | Self::FullDisk { node, .. }
            | Self::Rot { node, .. }
            | Self::LyingDisk { node, .. }
            | Self::Demote { node, .. }
            | Self::Destroy { node }
            | Self::Wipe { node } => vec![*node],
            Self::Replace { node, by } => vec![*node, *by],
        }
    }
}
