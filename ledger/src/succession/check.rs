//! Checks that a ledger may be the correction of another. Founders check this before they sign, and readers before they
//! follow the link.

use super::{Link, LinkKind, Predecessor};
use crate::definition::Definition;
use crate::ids::PublicKey;
use crate::kinds::{Election, Organisation};
use crate::policy::Policy;
use crate::trust::Trust;
use std::collections::BTreeSet;

/// The reason why a ledger cannot be the correction of another.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error, tamga_message::ToMessage)]
#[error_code("successor")]
pub enum SuccessorFault {
    /// The correction's origin names no predecessor, or another one.
    #[error("the correction's origin does not name the ledger that it corrects")]
    Origin,
    /// Only one of the two ledgers is a rehearsal, or an unofficial count.
    #[error("a correction must stay a real election, a rehearsal or an unofficial count")]
    Standing,
    /// An organisation was added or left out, or the commission is another one.
    #[error("a correction must have the same organisations, with the same commission")]
    Organisations,
    /// An organisation has another record key than it had in the corrected ledger.
    #[error("organisation {0} has another record key in the correction")]
    RecordKey(String),
    /// Other sets of organisations form a quorum.
    #[error("a correction must need the same quorum of organisations")]
    Policy,
    /// A station of the correction was due to open before the link was complete.
    #[error("a correction must be linked before its own polls open")]
    AlreadyOpen,
    /// The source lacks some of the correction's definition.
    #[error("the correction's definition is not complete at this source")]
    Undefined,
    /// The chain of corrections is too long, or leads back to an earlier ledger.
    #[error("the chain of corrections leads in a circle, or is longer than any reader follows")]
    EndlessChain,
}

impl Link {
    /// Checks that the ledger with this genesis record and definition may replace the ledger of `corrected`, which has
    /// this link. The caller must have verified both against [`successor`](Self::successor).
    ///
    /// # Errors
    /// Returns the first requirement that the successor does not meet.
    pub fn check_successor(
        &self,
        corrected: &Trust,
        successor: &Election,
        definition: &Definition,
    ) -> Result<(), SuccessorFault> {
        check_correction(corrected, (self.leaf, self.time_ms), successor, definition)
    }
}

/// Checks a correction whose link is completed at the given leaf and time of the `corrected` ledger.
///
/// # Errors
/// Returns the first requirement that the successor does not meet.
pub fn check_correction(
    corrected: &Trust,
    (leaf, time_ms): (u64, u64),
    successor: &Election,
    definition: &Definition,
) -> Result<(), SuccessorFault> {
    let election = corrected.election();
    let predecessor = Predecessor::new(LinkKind::Correction, corrected.election_id());
    if Predecessor::from_origin(&successor.origin_prefix) != Some(predecessor) {
        return Err(SuccessorFault::Origin);
    }
    if successor.real != election.real || successor.is_unofficial() != election.is_unofficial() {
        return Err(SuccessorFault::Standing);
    }
    // An organisation that the others have left out of the policy stays out.
    let policy = policy_at(corrected, leaf).ok_or(SuccessorFault::Policy)?;
    let before: BTreeSet<&str> = policy.organisations().iter().map(|one| one.name.as_str()).collect();
    let after: BTreeSet<&str> = successor.organisations.iter().map(|one| one.name.as_str()).collect();
    let commission = |election: &Election| election.organisations.first().map(|one| one.name.clone());
    if before != after || commission(successor) != commission(election) {
        return Err(SuccessorFault::Organisations);
    }
    let has_other_key = |one: &&Organisation| record_key_at(corrected, &one.name, leaf) != Some(one.record_key);
    if let Some(organisation) = successor.organisations.iter().find(has_other_key) {
        return Err(SuccessorFault::RecordKey(organisation.name.clone()));
    }
    let stated = Policy::of_record(&successor.trust_policy);
    if !stated.is_ok_and(|stated| have_same_quorums(&policy, &stated, &successor.organisations)) {
        return Err(SuccessorFault::Policy);
    }
    if definition.opens_after(time_ms) { Ok(()) } else { Err(SuccessorFault::AlreadyOpen) }
}

/// Returns the record key that an organisation had when the entry at `leaf` was judged.
pub(super) fn record_key_at(trust: &Trust, organisation: &str, leaf: u64) -> Option<PublicKey> {
    let entry = trust.registry().organisation(organisation)?;
    let retired_later = entry.retired.iter().find(|(.., replaced_at)| *replaced_at >= leaf);
    Some(retired_later.map_or(entry.record_key, |(record_key, ..)| *record_key))
}

/// Returns the trust policy that was in force when the entry at `leaf` was judged.
pub(super) fn policy_at(trust: &Trust, leaf: u64) -> Option<Policy> {
    let epoch = trust.registry().epochs().iter().rfind(|epoch| epoch.leaf < leaf);
    epoch.map_or(&trust.election().trust_policy, |epoch| &epoch.policy).parse().ok()
}

/// Compares two policies on every set of the organisations, of which a valid genesis record has at most 16. Their texts
/// always differ, because each ledger has nodes of its own.
fn have_same_quorums(before: &Policy, after: &Policy, organisations: &[Organisation]) -> bool {
    organisations.len() <= 16
        && (0..1_u32 << organisations.len()).all(|set| {
            let members = organisations.iter().enumerate().filter(|(index, _)| set & (1 << index) != 0);
            let names: Vec<&str> = members.map(|(_, one)| one.name.as_str()).collect();
            before.satisfied_by_organisations(names.iter().copied()) == after.satisfied_by_organisations(names)
        })
}
