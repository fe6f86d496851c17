//! Observes each node's role, log, ledger and checkpoints after every step. Only data that changed is read again.

use std::collections::BTreeMap;
use std::sync::Arc;

use tamga_consensus::{Consensus, EntrySeen, LogPosition, NodeId};
use tamga_ledger::entry::Entry;
use tamga_ledger::ids::RecordId;
use tamga_ledger::tree::{LeafIndex, Roots, TreeSize};
use tamga_ledger::verdict::Verdict;
use tamga_node::core::{Core, PublishedState};

use crate::cluster::{Node, Nodes};
use crate::trace::Trace;

/// The maximum number of bytes of entries to read at once.
const READ_BYTES: usize = 4 << 20;

/// The last observed state of one node.
#[derive(Debug, Default)]
pub struct NodeSeen {
    /// The node's id.
    pub id: u32,
    /// How many times the node's process has been started, or 0 before the first start.
    pub incarnation: u64,
    /// Whether the node's core is running.
    pub running: bool,
    /// Whether the node has started or restarted since the previous observation.
    pub restarted: bool,
    version: u64,
    /// The node's Raft vote: the term, the node that it voted for, and whether a quorum granted that vote.
    pub ballot: Option<(u64, NodeId, bool)>,
    /// The index of the first entry in `log`.
    pub first: u64,
    /// The node's Raft log.
    pub log: Vec<EntrySeen>,
    /// The index of the first Raft log entry that is new since the previous observation.
    pub changed_from: Option<u64>,
    /// The last Raft log position that the node knows to be committed.
    pub committed: Option<LogPosition>,
    /// Whether `committed` has moved since the previous observation.
    pub commit_moved: bool,
    /// The size of the node's ledger.
    pub size: u64,
    /// The root hashes of the node's ledger.
    pub roots: Option<Roots>,
    /// The ledger's size and root hashes at the previous observation, if they have changed since.
    pub size_before: Option<(u64, Roots)>,
    /// The leaves that are new since the previous observation, with their indices.
    pub new_leaves: Vec<(u64, LeafSeen)>,
    /// The node's latest published checkpoint.
    pub published: Option<Arc<PublishedState>>,
    /// Whether the node's latest published checkpoint or its signatures have changed since the previous observation.
    pub published_changed: bool,
    /// The history of governance decisions that the node serves. A reader follows it from the genesis record to learn
    /// which keys may sign the node's latest checkpoint.
    pub history: Arc<Vec<u8>>,
    /// The size of the largest checkpoint that the node has cosigned.
    pub cosigned: u64,
    /// Whether the node has caught up with the cluster.
    pub ready: bool,
}

/// A leaf of the ledger.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct LeafSeen {
    /// The BLAKE3 hash of the entry.
    pub digest: [u8; 32],
    /// The id of the entry's record.
    pub record: RecordId,
    /// The verdict.
    pub verdict: Verdict,
}

/// The last observed state of all nodes, and the longest ledger that any of them has had.
#[derive(Debug, Default)]
pub struct ClusterObservation {
    /// The nodes, by id.
    pub nodes: BTreeMap<u32, NodeSeen>,
    /// The leaves of the longest ledger observed on any node.
    pub leaves: Vec<LeafSeen>,
    /// The index of the first leaf that the latest observation added.
    pub leaves_new_from: usize,
}

impl ClusterObservation {
    /// Observes all nodes and returns whether anything changed.
    pub fn observe(&mut self, nodes: &Nodes, trace: &mut Trace) -> bool {
        self.leaves_new_from = self.leaves.len();
        let mut changed = false;
        for (id, node) in nodes {
            let seen = self.nodes.entry(*id).or_insert_with(|| NodeSeen { id: *id, ..NodeSeen::default() });
            changed |= seen.observe(node, trace);
            for (leaf, found) in &seen.new_leaves {
                if *leaf == self.leaves.len() as u64 {
                    trace.note(format_args!("leaf {leaf} {} {}", found.record, found.verdict));
                    self.leaves.push(found.clone());
                }
            }
        }
        changed
    }
}

impl NodeSeen {
    fn observe(&mut self, node: &Node, trace: &mut Trace) -> bool {
        self.changed_from = None;
        self.size_before = None;
        self.new_leaves.clear();
        (self.restarted, self.commit_moved, self.published_changed) = (false, false, false);
        let (incarnation, core) = {
            let process = node.process();
            (process.incarnation, process.core.clone())
        };
        let Some(core) = core else {
            let changed = self.running;
            self.running = false;
            return changed;
        };
        let Some(consensus) = core.consensus() else { return false };
        let mut changed = false;
        if !self.running || self.incarnation != incarnation {
            (self.restarted, self.running, self.incarnation) = (true, true, incarnation);
            (self.version, self.ready) = (0, false);
            self.published = None;
            changed = true;
        }
        changed |= self.observe_log(consensus, trace);
        changed |= self.observe_ledger(&core, trace);
        changed |= self.observe_checkpoints(&core, trace);
        changed
    }

    fn observe_log(&mut self, consensus: &Consensus, trace: &mut Trace) -> bool {
        let version = consensus.log_version();
        if version == self.version && !self.restarted {
            return false;
        }
        self.version = version;
        let ballot = consensus.log_ballot();
        if ballot != self.ballot {
            self.ballot = ballot;
            if let Some((term, leader, granted)) = ballot {
                trace.node(self.id, format_args!("ballot t{term} {leader}{}", if granted { " leads" } else { "" }));
            }
        }
        self.observe_entries(consensus, trace);
        let committed = consensus.log_committed();
        self.commit_moved = committed != self.committed || self.restarted;
        if self.commit_moved {
            self.committed = committed;
            if let Some(committed) = committed {
                trace.node(self.id, format_args!("committed {committed}"));
            }
        }
        true
    }

    /// Updates the observed copy of the node's Raft log. A log changes only at its end, so this searches backwards for
    /// the last matching entry.
    fn observe_entries(&mut self, consensus: &Consensus, trace: &mut Trace) {
        let range = consensus.log_range();
        if self.restarted || range.start < self.first {
            self.log.clear();
            self.first = range.start;
        }
        if range.start > self.first {
            let gone = (range.start - self.first).min(self.log.len() as u64) as usize;
            self.log.drain(..gone);
            self.first = range.start;
        }
        self.log.truncate(range.end.saturating_sub(self.first) as usize);
        while let Some(last) = self.log.last()
            && consensus.log_position(last.position.index) != Some(last.position)
        {
            self.log.pop();
        }
        let from = self.first + self.log.len() as u64;
        for index in from..range.end {
            // Entries that have left memory were observed earlier. After a restart, the whole log is read again.
            let Some(entry) = consensus.log_entry(index) else { break };
            trace.node(self.id, format_args!("entry {} {:?} {:08x}", entry.position, entry.kind, entry.digest));
            self.log.push(entry);
        }
        if from < self.first + self.log.len() as u64 {
            self.changed_from = Some(from);
        }
    }

    fn observe_ledger(&mut self, core: &Core, trace: &mut Trace) -> bool {
        let size = core.store().size().get();
        if size == self.size && !self.restarted {
            return false;
        }
        let head = core.store().head();
        let before = if self.restarted { size.min(self.size) } else { self.size };
        if let Some(roots) = self.roots {
            self.size_before = Some((self.size, roots));
        }
        let index = |index| LeafIndex::new(index).unwrap_or_default();
        // The store reports read errors to its node, so we can ignore them here.
        let entries = core.store().entries(index(before)..index(size), READ_BYTES).unwrap_or_default();
        for (bytes, leaf) in entries.iter().zip(before..) {
            let Ok(entry) = Entry::from_bytes(bytes) else { continue };
            let digest = *blake3::hash(bytes).as_bytes();
            self.new_leaves.push((leaf, LeafSeen { digest, record: entry.record_id(), verdict: entry.verdict }));
        }
        (self.size, self.roots) = (size, Some(head.roots));
        trace.node(self.id, format_args!("ledger {size} {}", hex::encode(&head.roots.blake3.to_bytes()[..6])));
        true
    }

    fn observe_checkpoints(&mut self, core: &Core, trace: &mut Trace) -> bool {
        let mut changed = false;
        let published = core.published();
        let now = published.borrow().clone();
        let same = match (&now, &self.published) {
            (Some(now), Some(before)) => Arc::ptr_eq(now, before),
            (None, None) => true,
            _ => false,
        };
        if !same {
            if let Some(now) = &now {
                trace.node(self.id, format_args!("published {} by {}", now.checkpoint.size, now.organisations.len()));
            }
            (self.published, self.published_changed, changed) = (now, true, true);
            // The store reports read errors to its node, so we can ignore them here.
            self.history = core.history().unwrap_or_else(|_| Arc::clone(&self.history));
        }
        let cosigned = core.cosigned_size();
        if cosigned != self.cosigned || self.restarted {
            self.cosigned = cosigned;
            trace.node(self.id, format_args!("cosigned {cosigned}"));
            changed = true;
        }
        changed
    }

    /// Returns the Raft term in which the node considers itself the leader, if any.
    #[must_use]
    pub fn leads(&self) -> Option<u64> {
        match self.ballot {
            Some((term, leader, true)) if self.running && leader.0 == u64::from(self.id) => Some(term),
            _ => None,
        }
    }

    /// Returns whether the node has just appended entries as the leader. Entries loaded at startup do not count.
    #[must_use]
    pub fn appends(&self) -> bool {
        let from = self.changed_from.filter(|_| !self.restarted && self.incarnation > 0);
        let term = self.leads();
        from.zip(term).is_some_and(|(from, term)| {
            let new = &self.log[(from - self.first) as usize..];
            new.iter().any(|entry| (entry.position.term, entry.position.leader.0) == (term, u64::from(self.id)))
        })
    }

    /// Returns the position of the entry at `index`, or `None` if there is no such entry or it was purged.
    #[must_use]
    pub fn position(&self, index: u64) -> Option<LogPosition> {
        let at = usize::try_from(index.checked_sub(self.first)?).ok()?;
        self.log.get(at).map(|entry| entry.position)
    }
}

/// Converts a `u64` that was taken from a `TreeSize` back into a `TreeSize`.
#[must_use]
pub fn tree_size(size: u64) -> TreeSize {
    TreeSize::new(size).unwrap_or_default()
}
