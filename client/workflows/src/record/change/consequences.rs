//! Finds out whether a single decision would leave the trust policy and the nodes at odds.

use super::apply_all;
use super::policy::{can_publish, list_standby_keys_in_use, witness_key};
use crate::record::warning::print_warning;
use crate::support::session::Session;
use tamga_ledger::ids::PublicKey;
use tamga_ledger::kinds::{Election, Governance};
use tamga_ledger::nodes::Nodes;
use tamga_ledger::policy::Policy;
use tamga_verify::verify::VerifiedSource;
use tamga_words::say;

/// Warns if the decision would stop publication, leave a retired key in force, or leave a voting node without a key
/// that counts.
pub(crate) fn warn_of_consequences(opened: &VerifiedSource<'_>, decision: &Governance, session: &Session) {
    let language = session.language();
    let before = opened.trust.registry();
    let after = apply_all(before, [decision]);
    if after == *before {
        return;
    }
    let current = opened.trust.policy();
    let Ok(next) = after.policy_text(opened.trust.election()).parse::<Policy>() else { return };
    let mut warnings = Vec::new();
    for witness in next.witnesses() {
        let key = witness_key(witness);
        if is_in_service(before, &key) && !is_in_service(&after, &key) {
            let name = &witness.name;
            warnings.push(say!(language, "the old key of {name} will count until the trust policy changes", name));
        }
    }
    let unlisted_before = list_unlisted_voters(before, current);
    for id in list_unlisted_voters(&after, &next).into_iter().filter(|id| !unlisted_before.contains(id)) {
        warnings.push(say!(language, "the trust policy will not list the cosigner key of node {id}", id));
    }
    // A standby key may leave with the node that holds it.
    let leaving = before.members().find(|(id, _)| after.member(*id).is_none());
    let standby_keys = list_standby_keys_in_use(opened, leaving.map(|(_, node)| node.organisation.as_str()));
    if ![current, &next].into_iter().all(|policy| can_publish(policy, &after, &standby_keys)) {
        let warning = language.say("publication will stop, unless a node cosigns with its organisation's standby key");
        warnings.push(warning.to_owned());
    }
    warnings.iter().for_each(|warning| print_warning(warning, session));
    if !warnings.is_empty() {
        session.print_notice(
            language.say("To change a node and the trust policy together: tamga record draft governance node"),
        );
    }
}

/// Returns whether no checkpoint could follow the decision, even if every standby key that no node has had were used.
pub(crate) fn ends_publication(election: &Election, before: &Nodes, decision: &Governance) -> bool {
    let is_possible = |text: &str, registry: &Nodes| {
        text.parse::<Policy>().is_ok_and(|policy| {
            let keys = policy.witnesses().iter().map(witness_key);
            can_publish(&policy, registry, &keys.filter(|key| !registry.is_of_node(key)).collect::<Vec<_>>())
        })
    };
    let after = apply_all(before, [decision]);
    let current = before.policy_text(election);
    // The first checkpoint under a new policy must also satisfy the old one.
    is_possible(current, before) && !(is_possible(current, &after) && is_possible(after.policy_text(election), &after))
}

/// Returns whether a key is the cosigner key of a current node, or a standby key that no node has had.
fn is_in_service(registry: &Nodes, key: &PublicKey) -> bool {
    let is_standby = registry.organisations().any(|(_, own)| own.standby_cosigner_key == *key);
    registry.members().any(|(_, node)| node.keys.cosigner_key == *key) || (is_standby && !registry.is_of_node(key))
}

fn list_unlisted_voters(registry: &Nodes, policy: &Policy) -> Vec<u32> {
    let is_listed = |key: PublicKey| policy.witnesses().iter().any(|witness| witness_key(witness) == key);
    registry.voters().filter(|(_, node)| !is_listed(node.keys.cosigner_key)).map(|(id, _)| id).collect()
}
