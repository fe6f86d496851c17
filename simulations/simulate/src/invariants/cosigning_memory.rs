//! A node's last-signed state never goes back: it covers every signature by the node's key that anyone has seen.

use std::collections::BTreeMap;

use tamga_node::testing::successor;

use super::{Invariant, InvariantContext};

/// Checks each node's last-signed state against the checkpoints that the node is known to have signed.
#[derive(Debug, Default)]
pub(super) struct CosigningMemory {
    /// The largest checkpoint size that each node has signed, according to its own report or a published signature.
    signed: BTreeMap<u32, u64>,
}

impl Invariant for CosigningMemory {
    fn name(&self) -> &'static str {
        "cosigning-memory"
    }

    fn check(&mut self, context: InvariantContext<'_>) -> Result<(), String> {
        for node in context.seen.nodes.values().filter(|node| node.running) {
            if let Some(published) = node.published.as_ref().filter(|_| node.published_changed) {
                for cosigner in &published.cosigners {
                    let first =
                        context.trust.nodes().iter().map(|node| (node.keys.id, node.keys.cosigner_name.clone()));
                    let later =
                        context.newcomers.iter().map(|(node, place)| (*node, successor(*node, *place).cosigner_name));
                    if let Some((by, _)) = first.chain(later).find(|(_, name)| *name == cosigner.name) {
                        let known = self.signed.entry(by).or_default();
                        *known = (*known).max(published.checkpoint.size.get());
                    }
                }
            }
        }
        // A wiped node has forgotten its signatures, and never signs again.
        for node in context.seen.nodes.values().filter(|node| node.running && !context.wiped.contains(&node.id)) {
            let known = self.signed.entry(node.id).or_default();
            if node.cosigned < *known {
                return Err(format!("n{} has signed size {known} and remembers {}", node.id, node.cosigned));
            }
            *known = node.cosigned;
        }
        Ok(())
    }
}
