//! Remembers which result of each constituency the Results seal covers. No verdict depends on this.
//!
//! The seal states one digest for the whole election. A recount in one constituency must not unseal the others, so
//! the state keeps a digest of each result as it was at the seal.

use super::{CertainResult, Revision, certain_results_by, outcome_digest, results_digest};
use crate::codec;
use crate::ids::Digest;
use crate::state::State;
use std::collections::BTreeSet;

impl State {
    /// Keeps the results that the Results seal has just stated, or none if its digest was false.
    pub(crate) fn keep_sealed_results(&mut self) {
        let Some(stated) = self.sealed.as_ref().and_then(|sealed| sealed.results) else { return };
        if !self.has_rules_4() {
            return;
        }
        let compute = |revision| certain_results_by(self, &self.legal(), revision);
        let results = self.find_sealed_revision(stated).map(compute).unwrap_or_default();
        self.sealed.get_or_insert_default().contests = Some(results.iter().map(digest_result).collect());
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
    #[doc(hidden)]
    #[must_use]
    pub fn find_sealed<'a>(&self, results: impl Iterator<Item = &'a CertainResult>) -> BTreeSet<u32> {
        let Some(sealed) = &self.sealed else { return BTreeSet::new() };
        // Rules versions 1 to 3, and a state that an earlier release saved, only have the digest of the whole.
        let is_unchanged =
            sealed.contests.is_none() && sealed.results.and_then(|stated| self.find_sealed_revision(stated)).is_some();
        let digests: BTreeSet<&Digest> = sealed.contests.iter().flatten().collect();
        let is_sealed = |result: &&CertainResult| is_unchanged || digests.contains(&digest_result(result));
        results.filter(is_sealed).map(|result| result.constituency).collect()
    }
}

fn digest_result(result: &CertainResult) -> Digest {
    let CertainResult { constituency, counts, bound, outcome, .. } = result;
    let row = (constituency, counts, bound.missing, bound.excess, outcome, result.list_named());
    Digest(blake3::derive_key("tamga 2027 sealed result v1", &codec::encode(&row)))
}
