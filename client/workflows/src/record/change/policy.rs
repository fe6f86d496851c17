//! Compares a trust policy with the registered keys, and brings it up to date.

use crate::support::error::{Failure, library_error};
use tamga_author::author::standby_cosigner_name;
use tamga_ledger::ids::PublicKey;
use tamga_ledger::kinds::NodeRole;
use tamga_ledger::nodes::{NodeEntry, Nodes};
use tamga_ledger::note::{KeyName, KeyRole, VerifierKey};
use tamga_ledger::policy::{Member, Name, Policy, Quorum, Threshold, Witness};
use tamga_verify::verify::VerifiedSource;

pub(super) fn witness_key(witness: &Witness) -> PublicKey {
    PublicKey(*witness.key.key_bytes())
}

/// Returns the current node that has, or once had, this cosigner key.
fn find_holder<'a>(registry: &'a Nodes, key: &PublicKey) -> Option<&'a NodeEntry> {
    registry.members().map(|(_, node)| node).find(|node| node.all_keys().any(|keys| keys.cosigner_key == *key))
}

/// Returns the standby keys that have cosigned the latest checkpoint, apart from that of the organisation `except`.
/// Nothing else in the ledger shows that a node was given such a key.
pub(super) fn list_standby_keys_in_use(opened: &VerifiedSource<'_>, except: Option<&str>) -> Vec<PublicKey> {
    let organisations = opened.trust.registry().organisations().filter(|(name, _)| Some(*name) != except);
    let cosignatures = opened.checkpoint.cosignatures();
    let has_cosigned = |key: &PublicKey| cosignatures.iter().any(|one| *one.key.key_bytes() == key.0);
    organisations.map(|(_, own)| own.standby_cosigner_key).filter(has_cosigned).collect()
}

/// Returns whether the current nodes, together with these standby keys, can satisfy the policy.
pub(super) fn can_publish(policy: &Policy, registry: &Nodes, standby_keys: &[PublicKey]) -> bool {
    let is_held = |key: PublicKey| find_holder(registry, &key).is_some() || standby_keys.contains(&key);
    let held = policy.witnesses().iter().filter(|witness| is_held(witness_key(witness)));
    policy.evaluate(held.map(|witness| &witness.key)).satisfied
}

/// Returns the policy that lists the current key of node `id`, unless that is a read replica. Returns `None` if the
/// current policy needs no change.
///
/// The quorum and the other keys stay. The rules accept no policy with a retired key, so any such key gives way to its
/// successor, and that of a removed node is dropped.
pub(super) fn renew_policy(current: &Policy, registry: &Nodes, id: u32) -> Result<Option<String>, Failure> {
    let mut is_changed = false;
    let mut text = String::new();
    for organisation in current.organisations() {
        let name = organisation.name.as_str();
        let listed = organisation.witnesses.iter().filter_map(|place| current.witnesses().get(*place));
        let listed: Vec<PublicKey> = listed.map(witness_key).collect();
        let cosigners = list_cosigners(name, &listed, registry, id);
        is_changed |= cosigners.len() != listed.len() || cosigners.iter().any(|(_, key)| !listed.contains(key));
        for (cosigner, key) in &cosigners {
            let key_name = KeyName::new(cosigner).map_err(library_error)?;
            let key = VerifierKey::new(key_name, KeyRole::Cosigner, &key.0).map_err(library_error)?;
            text += &format!("witness {cosigner} {key}\n");
        }
        let threshold = match organisation.member {
            Member::Group(place) => current.groups().get(place).map(|group| group.threshold),
            Member::Witness(_) => None,
        };
        let names: Vec<&str> = cosigners.iter().map(|(cosigner, _)| cosigner.as_str()).collect();
        text += &format!("group {name} {} {}\n", threshold.unwrap_or(Threshold::Any), names.join(" "));
    }
    Ok(is_changed.then(|| text + &format_quorum(current)))
}

/// Returns the names and keys that should count for an organisation, given the keys that are `listed` for it now.
fn list_cosigners(organisation: &str, listed: &[PublicKey], registry: &Nodes, id: u32) -> Vec<(String, PublicKey)> {
    let counts = |node: &NodeEntry| {
        (node.keys.id == id && node.role == NodeRole::Voter)
            || node.all_keys().any(|keys| listed.contains(&keys.cosigner_key))
    };
    let nodes = registry.members().map(|(_, node)| node).filter(|node| node.organisation == organisation);
    let mut cosigners: Vec<_> = nodes
        .filter(|node| counts(node))
        .map(|node| (node.keys.cosigner_name.clone(), node.keys.cosigner_key))
        .collect();
    let Some(own) = registry.organisation(organisation) else { return cosigners };
    let standby = own.standby_cosigner_key;
    let has_standby = listed.contains(&standby) || own.retired.iter().any(|(_, earlier, _)| listed.contains(earlier));
    if has_standby && cosigners.iter().all(|(_, key)| *key != standby) {
        let mut name = standby_cosigner_name(organisation);
        // A node that was created with an earlier standby key has that key's name.
        if cosigners.iter().any(|(taken, _)| *taken == name) {
            name += "-2";
        }
        cosigners.push((name, standby));
    }
    cosigners
}

/// Returns the lines of a policy that combine its organisations into the quorum.
fn format_quorum(policy: &Policy) -> String {
    let name_of = |member: &Member| {
        let name = match *member {
            Member::Witness(place) => policy.witnesses().get(place).map(|witness| &witness.name),
            Member::Group(place) => policy.groups().get(place).map(|group| &group.name),
        };
        name.map_or("", Name::as_str)
    };
    let mut text = String::new();
    for group in policy.groups() {
        if policy.organisations().iter().all(|organisation| organisation.name != group.name) {
            let members: Vec<&str> = group.members.iter().map(name_of).collect();
            text += &format!("group {} {} {}\n", group.name, group.threshold, members.join(" "));
        }
    }
    let quorum = match policy.quorum() {
        Quorum::Of(member) => name_of(&member),
        Quorum::None => "none",
    };
    format!("{text}quorum {quorum}\n")
}
