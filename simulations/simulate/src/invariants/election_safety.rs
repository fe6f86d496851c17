//! Election safety: each leadership has one leader and is held only once (Raft, §5.2).
//!
//! openraft identifies a leadership by term *and* node: within one term, a vote for a higher node supersedes one for a
//! lower node. Raft's guarantees about terms therefore apply to these pairs. Only the named node may lead under a pair.
//! After a restart, it must not resume a pair under which its earlier process led, because that would mean that it had
//! forgotten its vote.

use std::collections::BTreeMap;

use super::{Invariant, InvariantContext};

/// Tracks which node led each Raft term, and each node's Raft vote.
#[derive(Debug, Default)]
pub(super) struct ElectionSafety {
    /// Maps each (term, node) pair to the number of the process run in which the node first led that term.
    led: BTreeMap<(u64, u32), u64>,
    /// For each running node, its highest Raft vote so far, as (term, candidate).
    ballots: BTreeMap<u32, (u64, u64)>,
}

impl Invariant for ElectionSafety {
    fn name(&self) -> &'static str {
        "election-safety"
    }

    fn check(&mut self, context: InvariantContext<'_>) -> Result<(), String> {
        for node in context.seen.nodes.values().filter(|node| node.running) {
            if let Some(term) = node.leads() {
                let first = *self.led.entry((term, node.id)).or_insert(node.incarnation);
                // At startup, a process may load the vote under which its predecessor led. That alone is not leading.
                if first != node.incarnation && node.appends() {
                    return Err(format!("n{} led term {term} before and takes it up again after a restart", node.id));
                }
            }
            let Some((term, leader, _)) = node.ballot else { continue };
            let before = self.ballots.entry(node.id).or_default();
            if node.restarted {
                // A restart may lose a vote that was not durable yet, but no other node has seen such a vote.
                *before = (0, 0);
            }
            if (term, leader.0) < *before {
                return Err(format!("n{} went back from ballot {before:?} to {:?}", node.id, (term, leader.0)));
            }
            *before = (term, leader.0);
        }
        Ok(())
    }
}
