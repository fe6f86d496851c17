//! Every published checkpoint has a quorum that a reader can verify, and a node's published size never decreases.
//! `roots_agree` checks that checkpoints do not contradict each other.

use std::collections::BTreeMap;

use tamga_ledger::history::History;
use tamga_ledger::trust::Trust;

use super::{Invariant, InvariantContext};

/// Verifies a checkpoint as a reader would, trusting only the genesis record. If the genesis keys are not enough, it
/// follows `history` to learn the newer keys.
fn verify(genesis: &Trust, note: &[u8], history: &[u8]) -> Result<(), String> {
    if genesis.verify_checkpoint(note).is_ok() {
        return Ok(());
    }
    let history = History::from_bytes(history).map_err(|error| error.to_string())?;
    let trust = genesis.follow(&history).map_err(|error| error.to_string())?;
    trust.verify_checkpoint(note).map(|_| ()).map_err(|error| error.to_string())
}

/// Tracks the size of the last checkpoint that each node published.
#[derive(Debug, Default)]
pub(super) struct Checkpoints {
    latest: BTreeMap<u32, u64>,
}

impl Invariant for Checkpoints {
    fn name(&self) -> &'static str {
        "checkpoints"
    }

    fn check(&mut self, context: InvariantContext<'_>) -> Result<(), String> {
        for node in context.seen.nodes.values().filter(|node| node.running && node.published_changed) {
            let Some(published) = &node.published else { continue };
            if let Err(error) = verify(context.trust, published.note.as_bytes(), &node.history) {
                return Err(format!("what n{} published does not verify: {error}", node.id));
            }
            let size = published.checkpoint.size.get();
            let before = self.latest.insert(node.id, size).unwrap_or(0);
            if size < before && !context.damaged.contains(&node.id) {
                return Err(format!("n{} published size {before} and then {size}", node.id));
            }
            if size > context.seen.leaves.len() as u64 {
                return Err(format!("n{} published size {size}; nobody has so many entries", node.id));
            }
        }
        Ok(())
    }
}
