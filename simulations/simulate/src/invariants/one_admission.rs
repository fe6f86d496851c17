//! Each voter is admitted at most once: no voter has two accepted identifications.

use std::collections::BTreeMap;

use tamga_ledger::ids::RecordId;

use super::{Invariant, InvariantContext};
use crate::model::Voter;

/// Remembers the record that admitted each voter.
#[derive(Debug, Default)]
pub(super) struct OneAdmission {
    admitted: BTreeMap<Voter, RecordId>,
}

impl Invariant for OneAdmission {
    fn name(&self) -> &'static str {
        "one-admission"
    }

    fn check(&mut self, context: InvariantContext<'_>) -> Result<(), String> {
        for leaf in &context.seen.leaves[context.seen.leaves_new_from..] {
            let Some(voter) = context.model.voter(&leaf.record) else { continue };
            if !leaf.verdict.is_accepted() {
                continue;
            }
            if let Some(first) = self.admitted.insert(voter, leaf.record)
                && first != leaf.record
            {
                return Err(format!("voter {voter:?} was admitted twice: by {first} and by {}", leaf.record));
            }
        }
        Ok(())
    }
}
