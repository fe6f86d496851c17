//! A change of the cluster is one file of decisions, which each organisation signs once.
//!
//! The planner compares a node's keys with the ledger, and lists the decisions that are still missing. Planning again
//! after a change was partly submitted therefore gives the rest.
//!
//! | the node | decisions, in this order |
//! |---|---|
//! | is new | add; policy, unless it is a read replica |
//! | replaces another | add; a new standby key, if a node holds the old one; policy; remove |
//! | has new keys | rotate; policy, if the cosigner key has changed |
//!
//! The policy precedes the removal, because the first checkpoint under a new policy must also satisfy the old one.

pub(super) mod consequences;
mod policy;
pub(crate) mod submit;

use super::ruin::{Ruin, ruin_error};
use super::warning::print_warning;
use crate::prepare::organisation_keys::StandbyCard;
use crate::support::error::{CliResult, Failure, library_error, unknown_organisation, usage_error};
use crate::support::session::Session;
use consequences::ends_publication;
use policy::{can_publish, list_standby_keys_in_use, renew_policy};
use tamga_author::author::{Draft, node_add, node_remove, node_rotate_keys, node_set_role};
use tamga_ledger::ids::PublicKey;
use tamga_ledger::judge::{check_epoch, invalid_decision_field, preview_decision};
use tamga_ledger::kinds::{Content, Governance, NodeKeys, NodeRole, RemovalReason, RotationReason};
use tamga_ledger::nodes::Nodes;
use tamga_ledger::record::Record;
use tamga_ledger::trust::Trust;
use tamga_verify::verify::VerifiedSource;
use tamga_words::say;

/// A node as the ledger should record it.
pub(crate) struct NodeChange {
    pub(crate) keys: NodeKeys,
    /// The role of a node that is new, and replaces no other.
    pub(crate) role: NodeRole,
    /// The node to remove, and why.
    pub(crate) replaces: Option<(u32, RemovalReason)>,
    /// A new standby key for the node's organisation.
    pub(crate) standby: Option<StandbyCard>,
}

impl NodeChange {
    /// Returns the decisions that the ledger still needs, in the order in which they must be submitted.
    pub(crate) fn plan(&self, opened: &VerifiedSource<'_>, session: &Session) -> Result<Vec<Governance>, Failure> {
        let trust = &opened.trust;
        let organisation = self.find_organisation(trust.registry())?;
        let mut decisions = self.plan_membership(trust.registry(), organisation);
        decisions.extend(self.plan_standby_key(opened, organisation, session)?);
        let removal = self.replaces.filter(|(old, _)| trust.registry().member(*old).is_some());
        let removal = removal.map(|(old, reason)| node_remove(old, reason));
        let after = apply_all(trust.registry(), decisions.iter().chain(&removal));
        if let Some(policy) = renew_policy(trust.policy(), &after, self.keys.id)? {
            let number = after.epochs().len() as u32 + 1;
            check_epoch(&after, trust.election(), number, &policy).map_err(library_error)?;
            decisions.push(Governance::PolicyEpoch { number, policy });
        }
        decisions.extend(removal);
        Ok(decisions)
    }

    /// Returns the node's organisation. For a new node, that is the one that its cosigner is named after.
    fn find_organisation<'a>(&'a self, registry: &'a Nodes) -> Result<&'a str, Failure> {
        let id = self.keys.id;
        let name = self.keys.cosigner_name.as_str();
        let named = name.split_once('/').map(|(prefix, _)| prefix).or_else(|| name.strip_suffix("-standby"));
        let organisation = registry.get(id).map(|node| node.organisation.as_str()).or(named).unwrap_or(name);
        registry.organisation(organisation).ok_or_else(|| unknown_organisation(organisation))?;
        match self.replaces {
            Some((old, _)) if old == id || registry.get(old).is_none_or(|node| node.organisation != organisation) => {
                Err(usage_error!(
                    "cli.not_replaceable",
                    "node {id} can only replace another node of {organisation}, and node {old} is not one",
                    id,
                    organisation,
                    old
                ))
            }
            _ => Ok(organisation),
        }
    }

    fn plan_membership(&self, registry: &Nodes, organisation: &str) -> Vec<Governance> {
        let inherited = self.replaces.and_then(|(old, _)| registry.get(old)).map(|old| old.role);
        // A batch key never changes. With another one, this is a second node under a used id, which the rules reject.
        let Some(known) = registry.member(self.keys.id).filter(|node| node.keys.batch_key == self.keys.batch_key)
        else {
            return vec![node_add(organisation, inherited.unwrap_or(self.role), self.keys.clone())];
        };
        let mut decisions = Vec::new();
        if known.keys != self.keys {
            decisions.push(node_rotate_keys(self.keys.clone(), RotationReason::Routine));
        }
        if known.role == NodeRole::Learner && inherited == Some(NodeRole::Voter) {
            decisions.push(node_set_role(self.keys.id, NodeRole::Voter));
        }
        decisions
    }

    /// Returns the decision that registers a new standby key. Fails if the change needs one, and none was given.
    fn plan_standby_key(
        &self,
        opened: &VerifiedSource<'_>,
        organisation: &str,
        session: &Session,
    ) -> Result<Option<Governance>, Failure> {
        let registry = opened.trust.registry();
        let own = registry.organisation(organisation).ok_or_else(|| unknown_organisation(organisation))?;
        let standby = own.standby_cosigner_key;
        let known = registry.member(self.keys.id);
        let is_spent = match self.replaces {
            _ if self.keys.cosigner_key == standby => false,
            Some(_) => registry.is_of_node(&standby) || list_standby_keys_in_use(opened, None).contains(&standby),
            None => known.is_some_and(|node| node.keys.cosigner_key == standby),
        };
        let is_lent = self.needs_standby_cosignature(opened, organisation, session);
        match &self.standby {
            Some(card) if card.record_key != own.record_key => Err(usage_error!(
                "cli.foreign_standby_key",
                "the file given with --standby was not made with the record key of {organisation}",
                organisation
            )),
            Some(card) if card.standby_cosigner_key != standby => Ok(Some(card.to_decision(organisation))),
            // An earlier attempt at this change has registered the key.
            Some(_) if known.is_some() && !is_spent => Ok(None),
            _ if is_lent => Err(usage_error!(
                "cli.standby_key_needed",
                "nothing can be published without {organisation}, so the new node must cosign with its standby key. \
                 Run tamga key standby, give the old key to the node, and pass the new one with --standby",
                organisation
            )),
            _ if is_spent => Err(usage_error!(
                "cli.standby_key_spent",
                "a node has held the standby key of {organisation}, so that key must be withdrawn too. Run tamga key \
                 standby, and pass the new one with --standby",
                organisation
            )),
            _ => Ok(None),
        }
    }

    /// Returns whether only the standby key can stand in for a lost node until the policy has changed. Warns if
    /// publication depends on an old node that is not lost.
    fn needs_standby_cosignature(&self, opened: &VerifiedSource<'_>, organisation: &str, session: &Session) -> bool {
        let Some((old, reason)) = self.replaces else { return false };
        let without_old = apply_all(opened.trust.registry(), [&node_remove(old, reason)]);
        if can_publish(opened.trust.policy(), &without_old, &list_standby_keys_in_use(opened, Some(organisation))) {
            return false;
        }
        if reason != RemovalReason::Lost {
            let warning = say!(
                session.language(),
                "publication needs node {old} until the change is submitted. If it no longer runs, use --reason lost",
                old
            );
            print_warning(&warning, session);
        }
        reason == RemovalReason::Lost
    }
}

/// Returns the registry as it will be once the ledger has accepted these decisions.
fn apply_all<'a>(registry: &Nodes, decisions: impl IntoIterator<Item = &'a Governance>) -> Nodes {
    let mut after = registry.clone();
    for decision in decisions {
        let leaf = after.last_leaf().saturating_add(1);
        after.apply(decision, leaf);
    }
    after
}

/// Orders a decision's signers so that the commission is not its author, who comes first.
///
/// A record expires once its author has used 256 later sequence numbers. The commission's imports do that in minutes,
/// while the signatures for a decision may take days.
pub(crate) fn choose_author(trust: &Trust, mut signers: Vec<PublicKey>) -> Vec<PublicKey> {
    let commission = trust.election().organisations.first().and_then(|one| trust.registry().organisation(&one.name));
    signers.sort_by_key(|key| commission.is_some_and(|commission| commission.record_key == *key));
    signers
}

/// Returns the decision in a record, if it has one.
pub(crate) fn read_decision(record: &Record) -> Option<Governance> {
    Content::decode_as::<Governance>(record).ok()
}

/// Fails if the ledger would reject one of the drafts after accepting those before it, or could publish nothing more.
pub(crate) fn check_in_order(trust: &Trust, drafts: &[Draft], session: &Session) -> CliResult {
    let language = session.language();
    let mut trust = trust.clone();
    for record in drafts.iter().map(Draft::record) {
        if let Err(refusal) = preview_decision(&trust, record) {
            let mut why = language.say(refusal.text()).to_owned();
            if let Some(field) = invalid_decision_field(&trust, record) {
                why = format!("{why} {}", say!(language, "Check this field: {field}.", field));
            }
            return Err(usage_error!(
                "cli.decision_would_be_rejected",
                "the ledger will reject this decision ({refusal}): {why}",
                refusal,
                why
            ));
        }
        if read_decision(record).is_some_and(|one| ends_publication(trust.election(), trust.registry(), &one)) {
            return Err(ruin_error(Ruin::NoCheckpoint));
        }
        trust = trust.with_nodes(&apply_all(trust.registry(), &read_decision(record))).map_err(library_error)?;
    }
    Ok(())
}
