//! Tracks which organisations have not cosigned the newest pending checkpoint, and since when. Operators need this when
//! publication stalls.

use std::collections::BTreeSet;

use tamga_ledger::note::SignedNote;
use tamga_ledger::policy::Policy;
use tamga_ledger::tree::TreeSize;

use super::{CheckpointSigner, SigningState};
use crate::shared::answer::MissingCosigner;

impl CheckpointSigner {
    /// Updates the list of organisations that have not cosigned, after the newest pending checkpoint or its signatures
    /// changed.
    pub(super) fn update_missing_cosigners(&self, inner: &SigningState) {
        let Some(pending) = inner.pending_checkpoints.newest().and_then(|size| inner.pending_checkpoints.get(size))
        else {
            return;
        };
        let trust = self.members.trust_now();
        let size = pending.note.claimed().size;
        let policy = trust.policy_at(size);
        let mut signed = organisations_under(pending.note.note(), policy);
        // After a restart, the published note is available before the pending note has regained its signatures.
        let published =
            self.ledger.published.borrow().clone().filter(|published| published.checkpoint == *pending.note.claimed());
        signed.extend(published.iter().flat_map(|published| published.organisations.iter().cloned()));
        let all = policy.organisations().iter().map(|organisation| organisation.name.to_string());
        let mut missing: Vec<String> = all.filter(|name| !signed.contains(name)).collect();
        // A changeover also waits for the earlier policies, under which a new key does not count.
        for earlier in trust.policies_due(TreeSize::new(inner.published).unwrap_or(TreeSize::ZERO), size) {
            let signed = organisations_under(pending.note.note(), earlier);
            if published.is_none() && !earlier.satisfied_by_organisations(signed.iter().map(String::as_str)) {
                let all = earlier.organisations().iter().map(|organisation| organisation.name.to_string());
                let more: Vec<String> = all.filter(|name| !signed.contains(name) && !missing.contains(name)).collect();
                missing.extend(more);
            }
        }
        let now_ms = self.context.now_ms();
        let mut standing = self.cosigning.standing.write();
        let before = std::mem::take(&mut standing.missing);
        standing.missing = still_missing(&before, missing, now_ms);
        record(&before, &standing.missing);
    }
}

/// Returns the organisations that signed the checkpoint `note`. Its signatures must already be verified.
fn organisations_under(note: &SignedNote, policy: &Policy) -> BTreeSet<String> {
    let keys = policy.witnesses().iter().map(|witness| &witness.key);
    let signed = keys.filter(|key| note.signatures().iter().any(|line| line.claims(key)));
    policy.evaluate(signed).organisations.iter().map(ToString::to_string).collect()
}

/// Builds the new list of organisations that have not cosigned. One that was already on the list keeps its original
/// "missing since" time.
fn still_missing(before: &[MissingCosigner], missing: Vec<String>, now_ms: u64) -> Vec<MissingCosigner> {
    let since = |name: &str| before.iter().find(|one| one.organisation == name).map_or(now_ms, |one| one.since_ms);
    let one = |organisation: String| MissingCosigner { since_ms: since(&organisation), organisation };
    missing.into_iter().map(one).collect()
}

/// Updates the metrics for missing cosigners. Each organisation's gauge holds the Unix time at which its signature went
/// missing, or 0 if the organisation has signed. Subtract the gauge from `time()` to get the duration.
#[expect(clippy::cast_precision_loss, reason = "a gauge is a float; milliseconds since 1970 are far below 2^53")]
fn record(before: &[MissingCosigner], now: &[MissingCosigner]) {
    let set = |organisation: &str, since_ms: u64| {
        metrics::gauge!("tamga_cosigner_missing_since_seconds", "organisation" => organisation.to_owned())
            .set(since_ms as f64 / 1_000.0);
    };
    let here = |name: &str| !now.iter().any(|one| one.organisation == name);
    before.iter().filter(|one| here(&one.organisation)).for_each(|one| set(&one.organisation, 0));
    now.iter().for_each(|one| set(&one.organisation, one.since_ms));
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn missing_cosigner_keeps_its_start_time_until_it_signs() {
        let names = |names: &[&str]| names.iter().map(ToString::to_string).collect::<Vec<_>>();
        let first = still_missing(&[], names(&["cec", "observers"]), 5);
        let second = still_missing(&first, names(&["observers"]), 9);
        assert_eq!(second, [MissingCosigner { organisation: "observers".to_owned(), since_ms: 5 }]);
        let third = still_missing(&second, names(&["cec"]), 12);
        assert_eq!(third, [MissingCosigner { organisation: "cec".to_owned(), since_ms: 12 }]);
    }
}
