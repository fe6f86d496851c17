//! Finds the organisation's records that this inbox does not know, and keeps a pass from overwriting them.
//!
//! After a restore they are newer than the inbox, and after a seizure they may be false. Only a person can tell.

use super::{FilingPass, FilingPlan, WantedRecord};
use crate::ledger::FilingError;
use crate::ledger::view::{UnknownRecord, read_decisions};
use std::collections::BTreeSet;
use tamga_author::author::time_in_words;
use tamga_ledger::ids::{KeyId, RecordId};
use tamga_ledger::kinds::CountersignFinding;
use tamga_ledger::parallel::{FiledCopy, withdrawn_copy};
use tamga_ledger::record::UnitId;
use tamga_words::say;

impl FilingPass {
    fn find_filed_copy(&self, unit: UnitId) -> Option<&FiledCopy> {
        self.session.state.copies(unit.station).into_iter().find(|copy| copy.organisation == self.organisation)
    }

    /// Returns the leaf and the key of the organisation's copy or withdrawal that is in force for a unit.
    pub(super) fn find_latest(&self, unit: UnitId) -> Option<(u64, KeyId)> {
        let state = &self.session.state;
        let last = state.unit(unit)?.countersigned.iter().rfind(|one| {
            one.finding == CountersignFinding::Copy
                && state.organisation_of(&one.by) == Some(self.organisation.as_str())
        })?;
        Some(self.find_filed_copy(unit).map_or((last.leaf, last.by), |copy| (copy.leaf, copy.author)))
    }

    fn list_known_leaves(&self) -> Result<BTreeSet<u64>, FilingError> {
        let ids: Vec<RecordId> = self.session.inbox.read(|inbox| {
            // In the backup of a running inbox, the records may be newer than the copies.
            let has_copy = |id: u32| id == 0 || inbox.copies.get(id).is_some_and(|copy| copy.is_frozen);
            let signed = self.journal.records().filter(|record| has_copy(record.copy)).map(|record| record.id);
            let filed = inbox.copies.all().iter().flat_map(|copy| copy.filed.values());
            signed.chain(filed.filter_map(|id| id.parse().ok())).collect()
        })?;
        Ok(ids.iter().filter_map(|id| self.session.state.leaf_of(id)).collect())
    }

    /// Returns whether filing `wanted` would change no figure, and bring back no photograph that was taken down.
    fn confirms(&self, wanted: &WantedRecord, filed: &FiledCopy) -> bool {
        let has_same_figures = wanted.body.counts == filed.counts && wanted.body.lines == filed.lines;
        has_same_figures
            && self
                .read_document(wanted)
                .is_ok_and(|document| document.is_none_or(|document| !self.is_taken_down(document.digest())))
    }

    /// Takes the units with an unknown record out of the plan, unless a coordinator has withdrawn that record.
    pub(super) fn plan_unknown(&self, plan: &mut FilingPlan) -> Result<(), FilingError> {
        let state = &self.session.state;
        let is_parallel = state.definition().is_parallel();
        let known = self.list_known_leaves()?;
        let decisions = read_decisions(&self.session.inbox, &self.session.connection.election.to_string())?;
        for unit in state.definition().units() {
            let Some((leaf, key)) = self.find_latest(unit).filter(|(leaf, _)| !known.contains(leaf)) else { continue };
            let filed = self.find_filed_copy(unit);
            if decisions.get(&leaf) == Some(&true) {
                if is_parallel {
                    plan.wanted.entry(unit).or_insert_with(|| self.want(None, withdrawn_copy()));
                } else if !plan.wanted.contains_key(&unit) {
                    plan.note_not_withdrawn(unit);
                }
                continue;
            }
            if plan.wanted.get(&unit).zip(filed).is_some_and(|(wanted, filed)| self.confirms(wanted, filed)) {
                continue;
            }
            let own_counts = plan.wanted.remove(&unit).filter(|own| own.copy.is_some()).map(|own| own.body.counts);
            if is_parallel && filed.is_none() && own_counts.is_none() {
                continue;
            }
            let is_kept = decisions.contains_key(&leaf);
            if !is_kept {
                plan.held.add(Some(unit), "unknown-record", |language| {
                    language
                        .say(
                            "The ledger has a record of your organisation that this inbox does not know. It stays \
                        in force until you withdraw it (tamga inbox records).",
                        )
                        .to_owned()
                });
            } else if own_counts.is_some() {
                plan.held.add(Some(unit), "kept-record", |language| {
                    language.say("Not filed: you have kept a different record on the ledger.").to_owned()
                });
            }
            let counts = filed.map(|copy| copy.counts.clone()).unwrap_or_default();
            let is_key_revoked = state.key(&key).is_some_and(|entry| entry.revoked.is_some());
            plan.unknown.push(UnknownRecord { unit, leaf, counts, own_counts, is_key_revoked, is_kept });
        }
        self.note_unknown_imports(plan);
        Ok(())
    }

    fn note_unknown_imports(&self, plan: &mut FilingPlan) {
        let Some(known) = &self.journal.imports else { return };
        for version in self.session.state.official_versions() {
            if version.organisation == self.organisation && !known.contains(&version.as_of_ms) {
                let time = time_in_words(version.as_of_ms);
                plan.held.add(None, "unknown-import", |language| {
                    say!(
                        language,
                        "This inbox did not import the official figures of {time}. Import that date again to \
                        confirm or correct them.",
                        time
                    )
                });
            }
        }
    }
}
