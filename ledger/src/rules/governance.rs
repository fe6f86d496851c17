//! Governance decisions: adding and removing nodes, changing their roles or keys, rotating an organisation's keys, and
//! starting a new cluster epoch. The body is [`Governance`]. Trust policies are judged in `policies`, and releases in
//! `statements`.
//!
//! Organisations sign a decision with their current record keys, and the signers must satisfy the quorum of the current
//! trust policy. Any two quorums intersect (checked at genesis and for every new policy), so two separate groups of
//! organisations cannot make conflicting decisions.
//!
//! An organisation must sign the addition of its own node, because it would be blamed for whatever that node signs. A
//! removal needs no consent, because that organisation may be the one that misbehaves. The batch key never changes,
//! because a batch is verified before its position in the ledger is known.

use super::clock::decide_correction;
use super::denial::{Denial, require};
use super::keys::{HolderClass, KeyEntry, KeyGrant, SequenceWindow};
use super::policies::decide_epoch;
use super::statements::decide_release;
use super::{Content, Context, Decision, accept, kinds_of};
use crate::codec::CodecError;
use crate::ids::{PublicKey, RecordId, Signature};
use crate::kinds::Code;
use crate::nodes::{NODES_MAX, ROTATIONS_MAX, signing_keys};
use crate::note::KeyName;
use crate::policy::{LOGS_MAX, Policy};
use crate::record::{Body as _, Kind, Record, Scope};
use crate::sign;
use crate::sign::Domain;
use crate::state::State;
use crate::trust::Trust;
use crate::verdict::Refusal;
use std::sync::Arc;
use tamga_proof::genesis::NodeKeys;
use tamga_proof::governance::{Governance, NodeRole, RemovalReason, RotationReason};

impl State {
    /// Returns the key with which an organisation currently signs records.
    #[must_use]
    pub(crate) fn record_key(&self, organisation: &str) -> Option<PublicKey> {
        self.signers.nodes.organisation(organisation).map(|own| own.record_key)
    }

    pub(super) fn has_signed(&self, organisation: &str, record: &Record) -> bool {
        record.signers.iter().any(|key| self.signs_for(organisation, key))
    }

    /// Returns whether the organisations that signed `record` satisfy the policy's quorum.
    pub(super) fn signed_by_quorum_of(&self, policy: &Policy, record: &Record) -> bool {
        let signed =
            self.signers.nodes.organisations().map(|(name, _)| name).filter(|name| self.has_signed(name, record));
        policy.satisfied_by_organisations(signed)
    }

    /// Checks that the organisations that signed `record` satisfy the quorum of the current trust policy.
    pub(crate) fn check_quorum(&self, record: &Record) -> Result<(), Refusal> {
        let election = self.election.as_ref().ok_or(Refusal::NotReady)?;
        let policy: Policy = self.signers.nodes.policy_text(election).parse().map_err(|_| Refusal::GovernanceQuorum)?;
        if self.signed_by_quorum_of(&policy, record) { Ok(()) } else { Err(Refusal::GovernanceQuorum) }
    }
}

pub(super) fn decide(state: &State, body: &Governance, &Context { record, .. }: &Context<'_>) -> Decision {
    state.check_quorum(record)?;
    match body {
        Governance::NodeAdd { organisation, role, keys } => {
            role.known().ok_or(Denial::field("role"))?;
            state.signers.nodes.organisation(organisation).ok_or(Refusal::OrganisationUnknown)?;
            if !state.has_signed(organisation, record) {
                return Err(Refusal::OrganisationConsent.into());
            }
            check_new_node(state, organisation, keys)?;
        }
        Governance::NodeSetRole { node, role } => check_role_change(state, *node, *role)?,
        Governance::NodeRemove { node, reason } => check_removal(state, *node, *reason)?,
        Governance::NodeRotateKeys { keys, reason } => {
            let node = state.signers.nodes.member(keys.id).ok_or(Refusal::NodeUnknown)?;
            if !state.has_signed(&node.organisation, record) {
                return Err(Refusal::OrganisationConsent.into());
            }
            check_rotation(state, &node.organisation, &node.keys, keys, *reason)?;
        }
        Governance::OrganisationKeys { organisation, record_key, standby_cosigner_key, possession, reason } => {
            reason.known().ok_or(Denial::field("reason"))?;
            check_organisation_keys(state, organisation, record_key, standby_cosigner_key, possession)?;
        }
        Governance::PolicyEpoch { .. } => return decide_epoch(state, body, record),
        Governance::ClusterEpoch { number, size, sha256, blake3, voters, learners } => {
            let head = state.head();
            if state.signers.nodes.cluster_epoch().checked_add(1) != Some(*number) {
                return Err(Refusal::ClusterEpochOrder.into());
            }
            let roots = (&sha256.0, &blake3.0) == (head.roots.sha256.as_bytes(), head.roots.blake3.as_bytes());
            if *size != head.size.get() || !roots {
                return Err(Refusal::ClusterEpochPlace.into());
            }
            check_remaining_members(state, voters, learners)?;
            let kept_ms = state.log.time_ms;
            let (flags, effect) = change_nodes(body)?;
            return accept(flags, move |state, leaf| {
                effect(state, leaf);
                state.note_recovery(kept_ms);
            });
        }
        Governance::Release { version, digests } => return decide_release(state, version, digests),
        Governance::ClockCorrection { leaf } => return decide_correction(state, *leaf),
    }
    change_nodes(body)
}

fn check_new_node(state: &State, organisation: &str, keys: &NodeKeys) -> Result<(), Denial> {
    require(keys.id != 0, "id")?;
    if state.signers.nodes.get(keys.id).is_some() {
        return Err(Refusal::NodeIdUsed.into());
    }
    if state.signers.nodes.len() >= NODES_MAX || state.signers.nodes.log_keys().count() >= LOGS_MAX {
        return Err(Refusal::TooManyNodes.into());
    }
    check_node_keys(state, organisation, keys, &[])?;
    if state.signers.nodes.holds_spki(&keys.tls_spki_sha256) { Err(Refusal::NodeKeyUsed.into()) } else { Ok(()) }
}

/// Checks a rotation of a node's keys. The new keys must not have been used before. The key that signs batches cannot
/// change, because batches are verified before their position in the log is known.
fn check_rotation(
    state: &State,
    organisation: &str,
    old: &NodeKeys,
    new: &NodeKeys,
    reason: Code<RotationReason>,
) -> Result<(), Denial> {
    reason.known().ok_or(Denial::field("reason"))?;
    if new == old || new.batch_key != old.batch_key {
        return Err(Refusal::KeysUnchanged.into());
    }
    if new.log_key != old.log_key && state.signers.nodes.log_keys().count() >= LOGS_MAX
        || state.signers.nodes.get(new.id).is_some_and(|node| node.retired.len() >= ROTATIONS_MAX)
    {
        return Err(Refusal::TooManyNodes.into());
    }
    let kept = [
        (old.cosigner_key, new.cosigner_key),
        (old.log_key, new.log_key),
        (old.promise_key, new.promise_key),
        (old.batch_key, new.batch_key),
    ];
    let kept: Vec<PublicKey> = kept.into_iter().filter(|(old, new)| old == new).map(|(old, _)| old).collect();
    check_node_keys(state, organisation, new, &kept)?;
    let other_pin = new.tls_spki_sha256 != old.tls_spki_sha256;
    if other_pin && state.signers.nodes.holds_spki(&new.tls_spki_sha256) {
        Err(Refusal::NodeKeyUsed.into())
    } else {
        Ok(())
    }
}

/// Checks that a node's signing keys are acceptable, distinct and not already in use. Keys in `kept` may already be in
/// use.
fn check_node_keys(state: &State, organisation: &str, keys: &NodeKeys, kept: &[PublicKey]) -> Result<(), Denial> {
    let name = KeyName::new(&keys.cosigner_name).map_err(|_| Denial::field("cosigner_name"))?;
    let signing = signing_keys(keys);
    if !signing.iter().all(sign::is_acceptable) {
        return Err(Refusal::KeyUnacceptable.into());
    }
    let twice = signing.iter().enumerate().any(|(place, key)| signing[..place].contains(key));
    // The standby key replaces a lost cosigner key, so it may become a node's cosigner key, but only once.
    let own = state.signers.nodes.organisation(organisation).map(|own| own.standby_cosigner_key);
    let takes_standby = own == Some(keys.cosigner_key) && !state.signers.nodes.is_of_node(&keys.cosigner_key);
    let taken = |key: &PublicKey| {
        let free = kept.contains(key) || (takes_standby && *key == keys.cosigner_key);
        !free && (state.signers.keys.contains_key(&key.id()) || state.signers.nodes.holds_key(key))
    };
    if twice || signing.iter().any(taken) {
        return Err(Refusal::NodeKeyUsed.into());
    }
    // A cosignature only counts if its name matches the name that the policy lists for the key.
    let election = state.election.as_ref().ok_or(Refusal::NotReady)?;
    let policy: Policy = state.signers.nodes.policy_text(election).parse().map_err(|_| Refusal::NotReady)?;
    let listed = policy.witnesses().iter().find(|witness| *witness.key.key_bytes() == keys.cosigner_key.0);
    require(listed.is_none_or(|witness| *witness.key.name() == name), "cosigner_name")?;
    Ok(())
}

fn check_organisation_keys(
    state: &State,
    organisation: &str,
    record_key: &PublicKey,
    standby: &PublicKey,
    possession: &Signature,
) -> Result<(), Refusal> {
    let own = state.signers.nodes.organisation(organisation).ok_or(Refusal::OrganisationUnknown)?;
    let other_record = own.record_key != *record_key;
    let other_standby = own.standby_cosigner_key != *standby;
    if !other_record && !other_standby {
        return Err(Refusal::KeysUnchanged);
    }
    if own.retired.len() >= ROTATIONS_MAX {
        return Err(Refusal::TooManyNodes);
    }
    if !sign::is_acceptable(record_key) || !sign::is_acceptable(standby) {
        return Err(Refusal::KeyUnacceptable);
    }
    let taken = |key: &PublicKey| state.signers.keys.contains_key(&key.id()) || state.signers.nodes.holds_key(key);
    if record_key == standby || (other_record && taken(record_key)) || (other_standby && taken(standby)) {
        return Err(Refusal::NodeKeyUsed);
    }
    let class = HolderClass::Organisation.code();
    let message = KeyGrant::possession_message(&state.election_id(), record_key, class, Scope::Election);
    if sign::verify(record_key, Domain::Possession, &message, possession) {
        Ok(())
    } else {
        Err(Refusal::PossessionInvalid)
    }
}

fn check_role_change(state: &State, id: u32, role: Code<NodeRole>) -> Result<(), Denial> {
    let role = role.known().ok_or(Denial::field("role"))?;
    let node = state.signers.nodes.member(id).ok_or(Refusal::NodeUnknown)?;
    if node.role == role {
        return Err(Refusal::NodeRoleUnchanged.into());
    }
    Ok(check_voters_without(state, id, role)?)
}

fn check_removal(state: &State, id: u32, reason: Code<RemovalReason>) -> Result<(), Denial> {
    reason.known().ok_or(Denial::field("reason"))?;
    state.signers.nodes.member(id).ok_or(Refusal::NodeUnknown)?;
    Ok(check_voters_without(state, id, NodeRole::Learner)?)
}

/// Checks the nodes that remain when the cluster is re-formed in a new epoch: the lists are sorted and disjoint, all
/// ids are current members, and there is at least one voting node.
fn check_remaining_members(state: &State, voters: &[u32], learners: &[u32]) -> Result<(), Denial> {
    let ascending = |ids: &[u32]| ids.windows(2).all(|pair| matches!(pair, [one, two] if one < two));
    require(ascending(voters), "voters")?;
    require(ascending(learners) && !learners.iter().any(|id| voters.contains(id)), "learners")?;
    if voters.is_empty() {
        return Err(Refusal::LastVoter.into());
    }
    let known = |id: &u32| state.signers.nodes.member(*id).is_some();
    if voters.iter().chain(learners).all(known) { Ok(()) } else { Err(Refusal::NodeUnknown.into()) }
}

/// Checks that giving node `id` the role `role` would leave the cluster with at least one Raft voter.
fn check_voters_without(state: &State, id: u32, role: NodeRole) -> Result<(), Refusal> {
    if role == NodeRole::Voter || state.signers.nodes.voters().any(|(other, _)| other != id) {
        Ok(())
    } else {
        Err(Refusal::LastVoter)
    }
}

/// Judges a draft decision against the registered nodes and organisations.
///
/// Checks that need the full ledger are skipped: station and registry keys, used sequence numbers, sealed stages, and
/// whether a cluster epoch names the current tree head.
///
/// # Errors
/// Returns the code with which the decision would be rejected. Records of other kinds always pass.
pub fn preview_decision(trust: &Trust, record: &Record) -> Result<(), Refusal> {
    preview(trust, record).map_err(|denial| denial.refusal)
}

/// Returns the name of the invalid field if [`preview_decision`] rejects the record with [`Refusal::ContentInvalid`].
#[must_use]
pub fn invalid_decision_field(trust: &Trust, record: &Record) -> Option<&'static str> {
    preview(trust, record).err()?.field
}

fn preview(trust: &Trust, record: &Record) -> Result<(), Denial> {
    if record.kind != Kind::Governance as u16 {
        return Ok(());
    }
    let body = Governance::from_bytes(&record.body).and_then(|body| body.known_to(trust.election().rules_version));
    let body = body.map_err(|_| Denial::field("action"))?;
    let mut state = State::empty();
    state.election_id = Some(*trust.election_id());
    state.election = Some(Arc::new(trust.election().clone()));
    state.signers.nodes = Arc::new(trust.registry().clone());
    match decide(&state, &body, &Context { record, id: RecordId::from_record_bytes(&record.to_bytes()), time_ms: 0 }) {
        // This state has an empty tree, so a cluster epoch's tree head and a step back cannot be checked.
        Ok(_) | Err(Denial { refusal: Refusal::ClusterEpochPlace | Refusal::StepBackUnknown, .. }) => Ok(()),
        Err(denial) => Err(denial),
    }
}

pub(super) fn read(record: &Record, rules: u32) -> Result<Content, CodecError> {
    Governance::from_bytes(&record.body).and_then(|change| change.known_to(rules)).map(Content::Governance)
}

/// Accepts a decision about nodes, organisations or trust policies. The returned effect applies the decision to the
/// node registry.
pub(super) fn change_nodes(change: &Governance) -> Decision {
    let change = change.clone();
    accept(Vec::new(), move |state, leaf| {
        if let Governance::OrganisationKeys { organisation, record_key, .. } = &change {
            replace_record_key(state, organisation, *record_key, leaf);
        }
        // Copy on write: readers that hold the old `Arc` keep their snapshot.
        let _decided_to_change = Arc::make_mut(&mut state.signers.nodes).apply(&change, leaf);
        state.update_node_keys(leaf);
    })
}

impl State {
    /// Updates the key table after the node registry has changed. The current promise keys of member nodes may sign
    /// records, and all other promise keys are revoked.
    pub(super) fn update_node_keys(&mut self, leaf: u64) {
        let nodes = Arc::clone(&self.signers.nodes);
        let rules = self.rules();
        for (_, node) in nodes.iter() {
            let in_force = node.removed.is_none().then_some(node.keys.promise_key);
            for key in node.all_keys().map(|keys| keys.promise_key).filter(|key| Some(*key) != in_force) {
                self.revoke(&key.id(), leaf);
            }
            if let Some(key) = in_force {
                self.signers.keys.insert_if_absent(key.id(), || node_key(key, leaf, rules));
            }
        }
    }
}

fn node_key(key: PublicKey, leaf: u64, rules: u32) -> KeyEntry {
    KeyEntry::for_whole_election(key, HolderClass::Node, kinds_of(HolderClass::Node, rules), leaf)
}

/// Revokes an organisation's record key and gives the new key the same permissions, with fresh sequence numbers. Call
/// this before updating the node registry, because the old key is looked up there.
fn replace_record_key(state: &mut State, organisation: &str, new: PublicKey, leaf: u64) {
    let Some(old) = state.record_key(organisation).filter(|old| *old != new) else { return };
    let Some(entry) = state.signers.keys.get(&old.id()).cloned() else { return };
    state.revoke(&old.id(), leaf);
    let entry = KeyEntry { key: new, leaf, revoked: None, sequences: SequenceWindow::default(), ..entry };
    state.signers.keys.insert(new.id(), entry);
}
