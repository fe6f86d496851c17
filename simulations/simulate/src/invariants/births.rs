//! A node id is used only once. A node whose disk was wiped never votes or stores an entry again, because it may have
//! forgotten earlier votes and acknowledgements.

use super::{Invariant, InvariantContext};

/// Checks that wiped nodes stay out of consensus.
#[derive(Debug)]
pub(super) struct Births;

impl Invariant for Births {
    fn name(&self) -> &'static str {
        "births"
    }

    fn check(&mut self, context: InvariantContext<'_>) -> Result<(), String> {
        let wiped = context.seen.nodes.values().filter(|node| node.running && context.wiped.contains(&node.id));
        match wiped.into_iter().find(|node| node.ballot.is_some() || !node.log.is_empty()) {
            Some(node) => Err(format!("n{} was wiped and takes part again: ballot {:?}", node.id, node.ballot)),
            None => Ok(()),
        }
    }
}
