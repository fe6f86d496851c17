//! The tree is append-only: a node's roots at a given size never change. A restart may lose only entries that none of
//! the node's published checkpoints covers.

use std::collections::BTreeMap;

use super::{Invariant, InvariantContext};
use crate::observe::tree_size;

/// Tracks the largest checkpoint size that each node has published.
#[derive(Debug, Default)]
pub(super) struct AppendOnly {
    published: BTreeMap<u32, u64>,
}

impl Invariant for AppendOnly {
    fn name(&self) -> &'static str {
        "append-only"
    }

    fn check(&mut self, context: InvariantContext<'_>) -> Result<(), String> {
        for node in context.seen.nodes.values().filter(|node| !context.damaged.contains(&node.id)) {
            if let Some((size, roots)) = node.size_before {
                if node.size < size && !node.restarted {
                    return Err(format!("the ledger of n{} shrank from {size} to {}", node.id, node.size));
                }
                let core = context.nodes.get(&node.id).and_then(|node| node.core());
                if let Some(core) = core.filter(|_| size > 0 && size <= node.size) {
                    match core.store().roots_at(tree_size(size)) {
                        Ok(now) if now != roots => {
                            return Err(format!("n{} had other roots at size {size} before", node.id));
                        }
                        // The store reports read errors to its node, so we can ignore them here.
                        Ok(_) | Err(_) => {}
                    }
                }
            }
            let floor = self.published.get(&node.id).copied().unwrap_or(0);
            if node.running && node.size < floor {
                return Err(format!("n{} published size {floor} and has {} entries now", node.id, node.size));
            }
            if let Some(published) = node.published.as_ref().filter(|_| node.published_changed) {
                self.published.insert(node.id, floor.max(published.checkpoint.size.get()));
            }
        }
        Ok(())
    }
}
