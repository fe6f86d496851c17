//! Compares a second round's definition with a founder's own audit of the first round.

use super::{advancing_candidates, follows_of};
use crate::election::ElectionPlan;
use std::collections::BTreeMap;
use tamga_ledger::definition::{CarriedKey, CarriedKeys};
use tamga_ledger::ids::KeyId;
use tamga_ledger::kinds::Candidate;
use tamga_ledger::state::State;
use tamga_ledger::tally::tally;

/// A way in which a second round's definition contradicts the first round's ledger.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error, tamga_message::ToMessage)]
#[error_code("carried_keys")]
#[non_exhaustive]
pub enum Discrepancy {
    /// The `[follows]` section or the list of carried keys refers to a checkpoint or result that differs from the first
    /// round's.
    #[error("the definition names a checkpoint or a result that the first round does not have")]
    Checkpoint,
    /// The ballots do not list exactly the candidates who advance.
    #[error("the candidates are not those who advance from the first round")]
    Candidates,
    /// A key is carried over although it was not valid in the first round, or had different permissions there.
    #[error("key {0} is carried over, but the first round had no such valid key with these permissions")]
    AddedKey(KeyId),
    /// A valid key of the first round is missing from the list of carried keys.
    #[error("key {0} was valid in the first round but is not carried over")]
    MissingKey(KeyId),
    /// The list of revoked keys differs from the first round's.
    #[error("the list of revoked keys differs from that of the first round")]
    RevokedKeys,
}

/// Lists the ways in which a second round's `plan` contradicts the first round. `first_round` is that round's audited
/// state at the checkpoint named in the definition's `[follows]` section.
#[must_use]
pub fn discrepancies(plan: &ElectionPlan, first_round: &State) -> Vec<Discrepancy> {
    let definition = plan.definition();
    let carried = definition.carried_keys().map(|stated| (stated, first_round.keys_to_carry(definition)));
    let is_same_root = carried.as_ref().is_none_or(|(stated, expected)| stated.blake3_root == expected.blake3_root);
    if plan.follows() != Some(&follows_of(first_round)) || !is_same_root {
        return vec![Discrepancy::Checkpoint];
    }
    let mut found = Vec::new();
    let advancing = advancing_candidates(first_round.definition(), &tally(first_round)).unwrap_or_default();
    let expected = advancing.iter().map(|(_, candidates)| sorted_names(candidates.iter().copied()));
    if !expected.eq(definition.constituencies().iter().map(|one| sorted_names(one.candidates.iter()))) {
        found.push(Discrepancy::Candidates);
    }
    if let Some((stated, expected)) = carried {
        found.extend(compare_keys(stated, &expected));
    }
    found
}

/// Returns the candidates' names, sorted so that they can be compared across rounds. Ballot order cannot be used,
/// because the second round may draw new positions by lot.
fn sorted_names<'a>(candidates: impl Iterator<Item = &'a Candidate>) -> Vec<(&'a str, &'a str)> {
    let mut names: Vec<_> = candidates.map(|one| (one.name_ky.as_str(), one.name_ru.as_str())).collect();
    names.sort_unstable();
    names
}

fn compare_keys(stated: &CarriedKeys, expected: &CarriedKeys) -> Vec<Discrepancy> {
    let mut unmatched: BTreeMap<KeyId, &CarriedKey> = expected.keys.iter().map(|key| (key.key.id(), key)).collect();
    let mut found = Vec::new();
    for key in &stated.keys {
        let id = key.key.id();
        if unmatched.remove(&id) != Some(key) {
            found.push(Discrepancy::AddedKey(id));
        }
    }
    found.extend(unmatched.into_keys().map(Discrepancy::MissingKey));
    if stated.revoked != expected.revoked {
        found.push(Discrepancy::RevokedKeys);
    }
    found
}
