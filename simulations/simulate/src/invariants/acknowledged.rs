//! Each acknowledged record is in the ledger exactly once, at the promised leaf and with the promised verdict.

use std::collections::BTreeMap;

use tamga_ledger::ids::RecordId;

use super::{Invariant, InvariantContext};

/// Checks that every record that a node acknowledged is in the ledger exactly once, with the promised verdict.
#[derive(Debug, Default)]
pub(super) struct AcknowledgedRecords {
    leaves: BTreeMap<RecordId, u64>,
    compared: usize,
}

impl Invariant for AcknowledgedRecords {
    fn name(&self) -> &'static str {
        "acknowledged"
    }

    fn check(&mut self, context: InvariantContext<'_>) -> Result<(), String> {
        let from = context.seen.leaves_new_from;
        for (leaf, index) in context.seen.leaves[from..].iter().zip(from as u64..) {
            if let Some(first) = self.leaves.insert(leaf.record, index) {
                return Err(format!("record {} is in the ledger twice: at {first} and at {index}", leaf.record));
            }
        }
        if let Some(contradiction) = context.model.contradiction() {
            return Err(contradiction.to_owned());
        }
        for (record, judged, node) in &context.model.acknowledged()[self.compared..] {
            let leaf = usize::try_from(judged.leaf.get()).ok().and_then(|leaf| context.seen.leaves.get(leaf));
            let right = leaf.is_some_and(|leaf| leaf.record == *record && leaf.verdict == judged.verdict);
            if !right {
                return Err(format!(
                    "n{node} promised record {record} at leaf {} as \"{}\"; there is {leaf:?}",
                    judged.leaf, judged.verdict
                ));
            }
        }
        self.compared = context.model.acknowledged().len();
        Ok(())
    }
}
