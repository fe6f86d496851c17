//! Log matching: if two logs have an entry with the same index and term, they are identical up to it (Raft, §5.3).
//!
//! The check is inductive: in every log that contains an entry, it has the same payload and the same predecessor.

use std::collections::BTreeMap;

use tamga_consensus::{EntrySeen, LogPosition};

use super::{Invariant, InvariantContext};

/// Checks Raft's log matching property. It remembers each observed log entry together with the entry before it.
#[derive(Debug, Default)]
pub(super) struct LogMatching {
    entries: BTreeMap<LogPosition, (EntrySeen, Option<LogPosition>)>,
}

impl Invariant for LogMatching {
    fn name(&self) -> &'static str {
        "log-matching"
    }

    fn check(&mut self, context: InvariantContext<'_>) -> Result<(), String> {
        for node in context.seen.nodes.values() {
            let Some(from) = node.changed_from else { continue };
            let start = (from - node.first) as usize;
            for (entry, at) in node.log[start..].iter().zip(start..) {
                let before = at.checked_sub(1).map(|at| node.log[at].position);
                let known = self.entries.entry(entry.position).or_insert((*entry, before));
                if known.0 != *entry {
                    return Err(format!("entry {} of n{} differs from another node's", entry.position, node.id));
                }
                match (known.1, before) {
                    (Some(theirs), Some(ours)) if theirs != ours => {
                        return Err(format!(
                            "entry {} follows {ours} on n{} and {theirs} elsewhere",
                            entry.position, node.id
                        ));
                    }
                    (None, Some(_)) => known.1 = before,
                    _ => {}
                }
            }
        }
        Ok(())
    }
}
