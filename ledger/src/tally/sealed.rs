//! Remembers which result of each constituency the Results seal or a declaration covers. No verdict depends on this.
//!
//! The seal states one digest for the whole election. A recount in one constituency must not unseal the others, so
//! the state keeps a digest of each result as it was at the seal. A declaration of lists does not state their seats, so
//! the state keeps those too, and who signed each of these records.

use super::{CertainResult, Revision, certain_result_by, certain_results_by, outcome_digest, results_digest};
use crate::codec;
use crate::ids::Digest;
use crate::kinds::{ActEffect, Constituency, Stage};
use crate::record::{Record, Scope};
use crate::state::{RecordedAct, State, in_force};
use minicbor::{Decode, Encode};
use std::collections::{BTreeMap, BTreeSet};

/// The results that the Results seal and the declarations cover.
#[derive(Debug, Clone, Default, Encode, Decode)]
#[cbor(array)]
pub(crate) struct SealedResults {
    /// A digest of each constituency's result at the Results seal. Rules versions 1 to 3 have none.
    #[n(0)]
    contests: Option<Vec<Digest>>,
    /// The seats of the lists at each declaration under a counting rule, by the declaration's leaf.
    #[n(1)]
    declared_seats: BTreeMap<u64, Vec<u32>>,
    /// The signers of the Results seal and of each declaration, by its leaf.
    #[n(2)]
    signers: BTreeMap<u64, ResultSigners>,
}

/// The signers and the time of a record that states a result.
#[derive(Debug, Clone, Encode, Decode)]
#[cbor(array)]
pub(crate) struct ResultSigners {
    #[n(0)]
    pub(crate) time_ms: u64,
    #[n(1)]
    pub(crate) organisations: Vec<String>,
}

impl State {
    /// Keeps the results that the Results seal has just stated, or none if its digest was false.
    pub(crate) fn keep_sealed_results(&mut self) {
        let Some(stated) = self.proceedings.sealed_tally else { return };
        if !self.has_rules_4() {
            return;
        }
        let compute = |revision| certain_results_by(self, &self.legal(), revision);
        let results = self.find_sealed_revision(stated).map(compute).unwrap_or_default();
        self.indexes.sealed.contests = Some(results.iter().map(digest_result).collect());
    }

    /// Returns the revision by which the current results have the digest `stated`.
    pub(crate) fn find_sealed_revision(&self, stated: Digest) -> Option<Revision> {
        let time_ms = self.time_ms();
        if !self.has_rules_6() {
            return (stated == results_digest(self, time_ms)).then_some(Revision::FROZEN);
        }
        // The seal may name an older revision than signers would now.
        let revisions = [Revision::for_statement(self, time_ms), Revision::COUNTING_RULES];
        revisions.into_iter().find(|revision| stated == outcome_digest(self, time_ms, *revision))
    }

    /// Returns the constituencies whose result in `results` is the very one that was sealed.
    pub(crate) fn find_sealed<'a>(&self, results: impl Iterator<Item = &'a CertainResult>) -> BTreeSet<u32> {
        let sealed = &self.indexes.sealed;
        // Rules versions 1 to 3 only have the digest of the whole.
        let is_unchanged = sealed.contests.is_none()
            && self.proceedings.sealed_tally.and_then(|stated| self.find_sealed_revision(stated)).is_some();
        let redecided = if is_unchanged { self.find_redecided() } else { BTreeSet::new() };
        let digests: BTreeSet<&Digest> = sealed.contests.iter().flatten().collect();
        let is_sealed = |result: &&CertainResult| {
            (is_unchanged && !redecided.contains(&result.constituency)) || digests.contains(&digest_result(result))
        };
        results.filter(is_sealed).map(|result| result.constituency).collect()
    }

    /// Returns the constituencies in which an act since the Results seal gives the same counts another meaning. Before
    /// rules version 6, the seal's digest does not show that.
    fn find_redecided(&self) -> BTreeSet<u32> {
        let earlier = self.acts().partition_point(|act| Some(act.leaf) < self.seal(Stage::Results));
        let then = self.legal_from(in_force(&self.acts()[..earlier], self.legal_time_ms(self.time_ms())));
        let now = self.legal();
        let differs = |number: &u32| {
            then.without_seat(*number) != now.without_seat(*number)
                || then.lots.get(number) != now.lots.get(number)
                || then.annulled_constituencies.contains_key(number) != now.annulled_constituencies.contains_key(number)
        };
        self.definition().constituencies().iter().map(|one| one.number).filter(differs).collect()
    }

    /// Keeps the seats of the lists, if the entry that is being applied is an accepted declaration.
    pub(crate) fn keep_declared_seats(&mut self) {
        let leaf = self.size().get();
        let act = self.acts().last().filter(|act| act.leaf == leaf);
        let Some(constituency) = act.and_then(|act| self.find_declared_by_rule(act)) else { return };
        let (.., seats) = certain_result_by(self, constituency, &self.legal(), Revision::for_ledger(self)).list_named();
        self.indexes.sealed.declared_seats.insert(leaf, seats);
    }

    /// Keeps the signers and the time of the entry that is being applied, if it is the Results seal or a declaration.
    pub(crate) fn keep_result_signing(&mut self, record: &Record) {
        let leaf = self.size().get();
        let is_declaration = self.acts().last().is_some_and(|act| act.leaf == leaf && is_declaration(act));
        if is_declaration || self.seal(Stage::Results) == Some(leaf) {
            let signing =
                ResultSigners { time_ms: self.time_ms(), organisations: self.list_organisations(&record.signers) };
            self.indexes.sealed.signers.insert(leaf, signing);
        }
    }

    /// Returns who signed the Results seal or the declaration in entry `leaf`, and when.
    pub(crate) fn result_signing(&self, leaf: u64) -> Option<&ResultSigners> {
        self.indexes.sealed.signers.get(&leaf)
    }

    /// Returns the constituency whose winners `act` declares, if it has a counting rule.
    fn find_declared_by_rule(&self, act: &RecordedAct) -> Option<&Constituency> {
        let (ActEffect::Elect { .. }, Scope::Constituency(number)) = (&act.act.effect, act.scope) else { return None };
        self.definition().counting_rule(number).and(self.definition().constituency(number))
    }

    fn declared_seats(&self, leaf: u64) -> Option<&Vec<u32>> {
        self.indexes.sealed.declared_seats.get(&leaf)
    }

    /// Returns whether `result` gives the lists other seats than they had at the declaration in entry `leaf`. That is
    /// never so for a declaration that has only been proposed.
    pub(crate) fn have_seats_changed(&self, leaf: u64, result: &CertainResult) -> bool {
        self.declared_seats(leaf).is_some_and(|seats| *seats != result.list_named().2)
    }
}

const fn is_declaration(act: &RecordedAct) -> bool {
    matches!(act.act.effect, ActEffect::Elect { .. })
}

fn digest_result(result: &CertainResult) -> Digest {
    let CertainResult { constituency, counts, bound, outcome, .. } = result;
    let row = (constituency, counts, bound.missing, bound.excess, outcome, result.list_named());
    Digest(blake3::derive_key("tamga 2027 sealed result v1", &codec::encode(&row)))
}
