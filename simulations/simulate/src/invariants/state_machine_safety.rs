//! State-machine safety: no two nodes commit different entries at the same log index, or store different leaves at the
//! same leaf index (Raft, §5.4.3).

use std::collections::BTreeMap;

use tamga_consensus::LogPosition;

use super::{Invariant, InvariantContext};

/// Remembers the log position (term and index) committed at each Raft log index.
#[derive(Debug, Default)]
pub(super) struct StateMachineSafety {
    committed: BTreeMap<u64, LogPosition>,
    /// For each node, the Raft log index up to which its current process has been checked.
    compared: BTreeMap<u32, u64>,
}

impl Invariant for StateMachineSafety {
    fn name(&self) -> &'static str {
        "state-machine-safety"
    }

    fn check(&mut self, context: InvariantContext<'_>) -> Result<(), String> {
        for node in context.seen.nodes.values() {
            for (leaf, found) in &node.new_leaves {
                let first = usize::try_from(*leaf).ok().and_then(|leaf| context.seen.leaves.get(leaf));
                if first.is_some_and(|first| first != found) {
                    return Err(format!("leaf {leaf} of n{} is another one than elsewhere", node.id));
                }
            }
            if node.restarted {
                self.compared.insert(node.id, 0);
            }
            let Some(committed) = node.committed.filter(|_| node.commit_moved) else { continue };
            let from = self.compared.get(&node.id).copied().unwrap_or(0).max(node.first);
            for index in from..=committed.index {
                let Some(position) = node.position(index) else { continue };
                let first = *self.committed.entry(index).or_insert(position);
                if first != position {
                    return Err(format!("at index {index} n{} has {position} committed, another {first}", node.id));
                }
            }
            self.compared.insert(node.id, committed.index + 1);
        }
        Ok(())
    }
}
