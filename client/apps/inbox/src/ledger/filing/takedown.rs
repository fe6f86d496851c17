//! Takes down the photographs of copies that were set aside, masked again or withdrawn. This never waits for a batch.

use super::{FilingPass, FilingPlan};
use crate::ledger::FilingError;
use crate::ledger::session::sign;
use crate::ledger::view::read_decisions;
use std::collections::{BTreeMap, BTreeSet};
use tamga_ledger::ids::Digest;
use tamga_ledger::kinds::Takedown;
use tamga_ledger::record::{Kind, Scope, UnitId};
use tamga_words::say;

/// The public reason. A more precise one would tell those who saved the photograph what to look for.
const REASON: &str = "withdrawn by the organisation that filed it";

impl FilingPass {
    /// Returns the roots of the documents that should be taken down and are not.
    fn list_retired(&self) -> Result<BTreeMap<Digest, UnitId>, FilingError> {
        let state = &self.session.state;
        let decisions = read_decisions(&self.session.inbox, &self.session.connection.election.to_string())?;
        let own: BTreeMap<_, bool> = self.session.inbox.read(|inbox| {
            let records = self.journal.records().filter_map(|record| {
                let copy = inbox.copies.get(record.copy).filter(|copy| copy.is_frozen)?;
                Some((record.id, copy.set_aside.is_some() || copy.is_rehearsal || copy.late_masks > record.late_masks))
            });
            records.collect()
        })?;
        let mut retired = BTreeMap::new();
        let mut in_use = BTreeSet::new();
        // Retiring a record also retires the organisation's unknown ones before it, which may show the same paper.
        let mut retired_units = BTreeSet::new();
        for named in state.documents().iter().rev().filter(|named| named.kind == Kind::Countersign) {
            let Scope::Unit(unit) = named.scope else { continue };
            if state.organisation_of(&named.author) != Some(self.organisation.as_str()) {
                continue;
            }
            // Its replacement may turn out to have the same photograph, so a withdrawn record waits for that.
            let is_withdrawn = decisions.get(&named.leaf) == Some(&true)
                && self.find_latest(unit).is_some_and(|(leaf, _)| leaf != named.leaf);
            if own.get(&named.record).copied().unwrap_or(is_withdrawn || retired_units.contains(&unit)) {
                retired_units.insert(unit);
                retired.insert(named.digest, unit);
            } else if own.contains_key(&named.record) {
                in_use.insert(named.digest);
            }
        }
        retired.retain(|digest, _| !in_use.contains(digest) && !self.is_taken_down(*digest));
        Ok(retired)
    }

    pub(super) fn is_taken_down(&self, root: Digest) -> bool {
        let state = &self.session.state;
        state.documents_with_root(root).any(|named| state.document_takedown(named).is_some())
    }

    pub(super) fn take_down_retired(&mut self, plan: &mut FilingPlan) -> Result<(), FilingError> {
        let retired = self.list_retired()?;
        let key = self.key.signer().public_key();
        let builder = self.session.builder(key.id(), self.journal.last_sequence);
        let mut records = Vec::new();
        for digest in retired.keys().filter(|digest| self.session.state.may_take_down_alone(&key.id(), digest)) {
            records.push(sign(
                builder.draft(Scope::Election, &[key], &Takedown::new(*digest, REASON))?,
                self.key.signer(),
            )?);
        }
        if !records.is_empty() {
            self.journal.last_sequence = builder.last_used(&key.id());
            self.journal.save(&self.session)?;
            self.session.publish(&records)?;
        }
        for (digest, unit) in retired.into_iter().filter(|(digest, _)| !self.is_taken_down(*digest)) {
            plan.held.add(Some(unit), "not-taken-down", |language| {
                say!(
                    language,
                    "The inbox cannot take down the photograph {digest} by itself. Use tamga documents take-down.",
                    digest
                )
            });
        }
        Ok(())
    }
}
