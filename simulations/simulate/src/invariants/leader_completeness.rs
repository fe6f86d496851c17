//! Leader completeness: an entry committed in one term is in the log of every leader of a later term (Raft, §5.4).
//!
//! We cannot observe the term in which an entry was committed, but it is at most the term of any node that knows of the
//! commit. Here "term" means the pair of term and node; see `election_safety`.

use std::collections::{BTreeMap, BTreeSet};

use tamga_consensus::LogPosition;

use super::{Invariant, InvariantContext};

/// Checks each new leader's log against the committed entries.
#[derive(Debug, Default)]
pub(super) struct LeaderCompleteness {
    /// The committed log positions, by index. Each is stored with the term and leader that were current when the commit
    /// was first observed.
    committed: BTreeMap<u64, (LogPosition, (u64, u64))>,
    /// The (term, leader) pairs that have already been checked.
    led: BTreeSet<(u64, u32)>,
}

impl Invariant for LeaderCompleteness {
    fn name(&self) -> &'static str {
        "leader-completeness"
    }

    fn check(&mut self, context: InvariantContext<'_>) -> Result<(), String> {
        // Check the leaders first, against the entries that were committed before this step.
        for node in context.seen.nodes.values() {
            let Some(term) = node.leads() else { continue };
            if !self.led.insert((term, node.id)) {
                continue;
            }
            for (index, (position, known_in)) in &self.committed {
                let purged = *index < node.first;
                if *known_in < (term, u64::from(node.id)) && !purged && node.position(*index) != Some(*position) {
                    return Err(format!(
                        "n{} leads term {term} without {position}, which was committed by {known_in:?}: it has {:?}",
                        node.id,
                        node.position(*index)
                    ));
                }
            }
        }
        for node in context.seen.nodes.values().filter(|node| node.commit_moved) {
            let (Some(committed), Some((term, leader, _))) = (node.committed, node.ballot) else { continue };
            let known = self.committed.last_key_value().map_or(0, |(last, _)| last + 1);
            for index in known..=committed.index {
                if let Some(position) = node.position(index) {
                    self.committed.insert(index, (position, (term, leader.0)));
                }
            }
        }
        Ok(())
    }
}
