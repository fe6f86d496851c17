//! Knows whether a correction has replaced the desk's ledger. No ballot in it would count, so the desk then neither
//! opens the polls nor admits a voter. It still delivers what it has.

use super::{DeskError, UnitContext};
use tamga_ledger::ids::ElectionId;
use tamga_ledger::submission::record_of;
use tamga_ledger::succession::{find_proven_correction, is_about_correction};

impl UnitContext {
    pub(crate) fn is_corrected(&self) -> bool {
        self.ledger_facts().is_corrected
    }

    /// Stops the voting. The caller must have verified the link to the correction.
    pub(crate) fn mark_corrected(&self) {
        self.ledger_facts().is_corrected = true;
    }

    /// Reads the new Statements from the nodes, and returns the correction that replaces this ledger, if any.
    pub(crate) async fn read_correction(&self) -> Result<Option<ElectionId>, DeskError> {
        let from = self.ledger_facts().statements_from;
        let entries = self.read_entries("statement", from).await?;
        let mut facts = self.ledger_facts();
        facts.statements_from = entries.last().map_or(from, |(leaf, _)| leaf + 1);
        let relevant =
            entries.into_iter().filter(|(_, entry)| record_of(entry).as_ref().is_some_and(is_about_correction));
        facts.link_entries.extend(relevant);
        let proven = facts.link_entries.iter().map(|(leaf, entry)| (*leaf, entry));
        let link = find_proven_correction(self.device().client().trust(), self.definition(), proven);
        Ok(link.map(|link| link.successor))
    }
}
