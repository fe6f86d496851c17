//! Identifies the holder of a key, using the genesis record, the trust policy, and receipts for the records that
//! register keys.

use super::EvidenceError;
use super::verified::ReplacedKey;
use crate::definition::CarriedKeys;
use crate::entry::{Entry, Payload};
use crate::ids::{KeyId, PublicKey};
use crate::kinds::{Code, Content, Delegation, Governance, HolderClass};
use crate::nodes::decision;
use crate::note::KeyRole;
use crate::receipt::Receipt;
use crate::record::Scope;
use crate::trust::Trust;
use serde::Serialize;
use std::collections::BTreeMap;

/// A key's purpose. Each key has exactly one (SECURITY.md).
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize)]
#[serde(rename_all = "kebab-case")]
pub enum KeyUse {
    /// The key cosigns checkpoints.
    Cosigner,
    /// The key cosigns checkpoints if a node's own cosigner key is lost.
    Standby,
    /// The key signs checkpoints in the ledger's own name, rather than for an organisation.
    Log,
    /// The key signs a node's promises, refusals and answers to inquiries.
    Promise,
    /// The key signs the batches that a node proposes.
    Batch,
    /// The key signs an organisation's records.
    Record,
    /// The key signs the registry's records, attestations and inquiries.
    Registry,
    /// The key signs an identification device's records and inquiries.
    Device,
    /// The key signs a scanner's records.
    Scanner,
    /// The key signs a commission member's records.
    Member,
    /// The key signs an observer's records.
    Observer,
    /// The key belongs to a custodian, a person who is responsible for equipment.
    Custodian,
    /// The evidence file does not identify the key's holder.
    Unknown,
    /// The key signs the records and share requests of a holder of hidden counts.
    ShareHolder,
    /// The key signs some of an organisation's records, such as an audit board's counts.
    Delegated,
}

/// A key and the party responsible for it.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Serialize)]
pub struct KeyHolder {
    /// The key's id.
    pub key: KeyId,
    /// The key's purpose.
    #[serde(rename = "use")]
    pub key_use: KeyUse,
    /// The organisation that the key belongs to, if any.
    pub organisation: Option<String>,
    /// The node that the key belongs to, if any.
    pub node: Option<u32>,
    /// A human-readable description of the key's scope, if that scope is narrower than the whole election.
    pub place: String,
}

/// The known owners of keys, indexed by public key.
pub(super) struct KeyHolders(BTreeMap<PublicKey, KeyHolder>);

impl KeyHolders {
    /// Collects the owners of all keys from `trust` and from `receipts`. Also verifies the receipts.
    pub(super) fn new(trust: &Trust, receipts: &[Vec<u8>]) -> Result<Self, EvidenceError> {
        let mut known = Self(BTreeMap::new());
        for policy in trust.policies() {
            for witness in policy.witnesses() {
                let organisation = policy.organisation_of(&witness.name).map(ToString::to_string);
                known.add(PublicKey(*witness.key.key_bytes()), KeyUse::Cosigner, organisation, None, String::new());
            }
        }
        for (name, organisation) in trust.registry().organisations() {
            let now = (organisation.record_key, organisation.standby_cosigner_key);
            let before = organisation.retired.iter().map(|(record, standby, _)| (*record, *standby));
            for (record, standby) in before.chain([now]) {
                known.add(standby, KeyUse::Standby, Some(name.to_owned()), None, String::new());
                known.add(record, KeyUse::Record, Some(name.to_owned()), None, String::new());
            }
        }
        for (id, node) in trust.registry().iter() {
            let uses = [KeyUse::Cosigner, KeyUse::Log, KeyUse::Promise, KeyUse::Batch];
            for keys in node.all_keys() {
                for (key, key_use) in crate::nodes::signing_keys(keys).into_iter().zip(uses) {
                    known.add(key, key_use, Some(node.organisation.clone()), Some(id), String::new());
                }
            }
        }
        for bytes in receipts {
            known.register(&Receipt::from_bytes(bytes)?, trust)?;
        }
        Ok(known)
    }

    /// Records the owner of a key, replacing any owner recorded earlier, so callers must add more specific owners last.
    /// For example, a key is first attributed to a witness in the trust policy, and later to the node that uses it.
    fn add(&mut self, key: PublicKey, key_use: KeyUse, organisation: Option<String>, node: Option<u32>, place: String) {
        self.0.insert(key, KeyHolder { key: key.id(), key_use, organisation, node, place });
    }

    /// Verifies a receipt and, if it is for an accepted record that registers keys, adds those keys.
    fn register(&mut self, receipt: &Receipt, trust: &Trust) -> Result<(), EvidenceError> {
        let verified = receipt.verify(trust)?;
        let entry = verified.entry();
        let Payload::Full(signed) = &entry.payload else { return Ok(()) };
        let Ok(record) = signed.parse() else { return Ok(()) };
        if !entry.verdict.is_accepted() || record.election != *trust.election_id() {
            return Ok(());
        }
        for new in Content::granted_keys(&record) {
            self.add_granted(new.key, new.class, new.scope, None);
        }
        match Content::from_record(&record) {
            Ok(Content::Delegation(Delegation { organisation, grants })) => {
                for grant in grants {
                    self.add(grant.key, KeyUse::Delegated, Some(organisation.clone()), None, String::new());
                }
            }
            Ok(Content::DefinitionPart(part)) => {
                for carried in CarriedKeys::from_part(&part).into_iter().flat_map(|part| part.keys) {
                    self.add_granted(carried.key, carried.class.code(), carried.scope, None);
                }
            }
            Ok(Content::Holders(body)) => {
                for holder in body.holders {
                    let class = HolderClass::ShareHolder.code();
                    self.add_granted(holder.signing_key, class, Scope::Election, Some(holder.organisation));
                }
            }
            _ => {}
        }
        Ok(())
    }

    /// Stores the owner of a newly registered key, unless the key already has an owner.
    fn add_granted(&mut self, key: PublicKey, class: Code<HolderClass>, scope: Scope, organisation: Option<String>) {
        let class = class.known();
        let key_use = match class {
            Some(HolderClass::Registry) => KeyUse::Registry,
            Some(HolderClass::Device) => KeyUse::Device,
            Some(HolderClass::Scanner) => KeyUse::Scanner,
            Some(HolderClass::Member | HolderClass::Territorial) => KeyUse::Member,
            Some(HolderClass::Observer) => KeyUse::Observer,
            Some(HolderClass::Custodian) => KeyUse::Custodian,
            Some(HolderClass::ShareHolder) => KeyUse::ShareHolder,
            Some(HolderClass::Organisation | HolderClass::Node) | None => return,
        };
        let place = match (class, scope) {
            (Some(HolderClass::Territorial), Scope::Constituency(number)) => format!("territory {number}"),
            _ => place(scope),
        };
        self.0.entry(key).or_insert_with(|| KeyHolder { key: key.id(), key_use, organisation, node: None, place });
    }

    /// Returns when and why a key was replaced, if its node or organisation has replaced it. The reason is read from
    /// the governance decision, whose receipt is in the evidence file.
    pub(super) fn replaced(&self, id: &KeyId, trust: &Trust, receipts: &[Vec<u8>]) -> Option<ReplacedKey> {
        let (key, _) = self.0.iter().find(|(_, holder)| holder.key == *id)?;
        let leaf = trust.registry().replaced_at(key)?;
        let mut receipts = receipts.iter().filter_map(|bytes| Receipt::from_bytes(bytes).ok());
        let decided = receipts.find(|receipt| receipt.leaf.get() == leaf);
        let entry = decided.and_then(|receipt| Entry::from_bytes(&receipt.entry).ok());
        let reason = match entry.and_then(|entry| decision(&entry, trust.election_id())) {
            Some(Governance::NodeRotateKeys { reason, .. } | Governance::OrganisationKeys { reason, .. }) => {
                reason.known()
            }
            _ => None,
        };
        Some(ReplacedKey { key: *id, leaf, reason })
    }

    /// Looks up the party responsible for a key.
    pub(super) fn find(&self, key: &PublicKey) -> Option<&KeyHolder> {
        self.0.get(key)
    }

    /// Looks up the party responsible for a key. For an unknown key, the result has only the key id.
    pub(super) fn name(&self, key: &PublicKey) -> KeyHolder {
        self.find(key).cloned().unwrap_or_else(|| KeyHolder {
            key: key.id(),
            key_use: KeyUse::Unknown,
            organisation: None,
            node: None,
            place: String::new(),
        })
    }
}

fn place(scope: Scope) -> String {
    match scope {
        Scope::Election => String::new(),
        Scope::Constituency(constituency) => format!("constituency {constituency}"),
        Scope::Station(station) => format!("station {station}"),
        Scope::Unit(unit) => format!("unit {}", unit.format_numbers()),
    }
}

impl KeyUse {
    /// Returns whether a key with this purpose may sign checkpoints in the given role.
    pub(super) const fn of_note(self, role: KeyRole) -> bool {
        match role {
            KeyRole::Log => matches!(self, Self::Log),
            KeyRole::Cosigner => matches!(self, Self::Cosigner | Self::Standby),
        }
    }
}
