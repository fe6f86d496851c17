//! The service's answers to a station, and their verification against the genesis digest.

use super::code::EnrolmentCode;
use super::correction::CorrectionChain;
use super::error::EnrolmentError;
use super::messages::{HexBytes, NextSheet, to_json};
use super::registry_pin::RegistryPin;
use serde::{Deserialize, Serialize};
use std::collections::BTreeSet;
use tamga_ledger::definition::{Definition, part_digest};
use tamga_ledger::history::History;
use tamga_ledger::ids::{Digest, ElectionId, KeyId, PublicKey};
use tamga_ledger::kinds::{Content, DefinitionPart, HolderClass};
use tamga_ledger::receipt::Receipt;
use tamga_ledger::submission::record_of;
use tamga_ledger::succession::{LinkKind, Predecessor};
use tamga_ledger::trust::Trust;

/// The parts of an election that never change. They can be verified without a ledger.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct ElectionData {
    /// The genesis digest.
    pub id: ElectionId,
    /// The genesis entry.
    pub genesis: HexBytes,
    /// The bodies of the definition's parts, in the order in which the genesis record lists them.
    pub parts: Vec<HexBytes>,
}

/// An election's keys, trust policy and definition, verified against its genesis digest.
#[derive(Debug, Clone)]
pub struct VerifiedElection {
    /// The keys and the trust policy at genesis.
    pub trust: Trust,
    /// The election's definition.
    pub definition: Definition,
}

impl ElectionData {
    /// Verifies the genesis entry and the definition against `pinned`.
    ///
    /// # Errors
    /// [`EnrolmentError::AnswerInvalid`] if either does not match the pinned genesis digest.
    pub fn verify(&self, pinned: &ElectionId) -> Result<VerifiedElection, EnrolmentError> {
        let verify = || {
            let trust = Trust::from_entry(&self.genesis.0, pinned).ok()?;
            if !self.parts.iter().map(|part| part_digest(&part.0)).eq(trust.election().parts.iter().copied()) {
                return None;
            }
            let mut definition = Definition::default();
            for part in &self.parts {
                definition.add(&DefinitionPart::from_unsigned(&part.0).ok()?).ok()?;
            }
            Some(VerifiedElection { trust, definition })
        };
        verify().ok_or(EnrolmentError::AnswerInvalid)
    }
}

/// The servers that a station talks to. The nodes' addresses do not have to be trusted, because the ledger pins their
/// keys.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Addresses {
    /// Each node's id and `HOST:PORT`.
    pub nodes: Vec<(u32, String)>,
    /// The address and signed TLS key of each registry server.
    pub registries: Vec<RegistryPin>,
    /// The address of the public results site. It is used in the QR code on the printed protocol.
    pub site: Option<String>,
}

impl Addresses {
    /// Removes each registry server whose TLS key is not signed by one of `registry_keys`. Fails if all of them would
    /// be removed, so that a forged answer from the enrolment service cannot replace working addresses.
    pub fn without_unsigned_registries(
        mut self,
        election: &ElectionId,
        registry_keys: &BTreeSet<PublicKey>,
    ) -> Result<Self, EnrolmentError> {
        let had_registries = !self.registries.is_empty();
        self.registries.retain(|registry| registry.is_signed_by(election, registry_keys));
        if had_registries && self.registries.is_empty() { Err(EnrolmentError::AnswerInvalid) } else { Ok(self) }
    }
}

/// The addresses and proofs that a computer needs once its keys are in the ledger.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct Answer {
    /// The addresses of the nodes, the registry and the public site.
    pub addresses: Addresses,
    /// The organisations' governance decisions, with their proofs.
    pub history: HexBytes,
    /// The receipts of the records that registered or revoked the station's keys and the registry's keys.
    pub receipts: Vec<HexBytes>,
    /// The election's data. It is only included for a computer that does not have it yet.
    pub election: Option<ElectionData>,
}

/// The keys whose registration an [`Answer`] proves.
#[derive(Debug, Clone, Default)]
pub struct ProvenKeys {
    /// All keys that are registered or carried over, and not known to be revoked, regardless of their role.
    pub all: BTreeSet<PublicKey>,
    /// The keys that may sign an offline voter list, or a registry instance's TLS key.
    pub registry: BTreeSet<PublicKey>,
    /// The keys whose revocation is proven.
    pub revoked: BTreeSet<KeyId>,
}

impl VerifiedElection {
    /// Returns what this ledger says that it is to an earlier one, if it succeeds any.
    #[must_use]
    pub fn successor_kind(&self) -> Option<LinkKind> {
        Predecessor::from_origin(&self.trust.election().origin_prefix).map(|predecessor| predecessor.kind)
    }

    /// Returns the trust policy after the decisions in `history`.
    pub fn follow(&self, history: &HexBytes) -> Result<Trust, EnrolmentError> {
        let followed = History::from_bytes(&history.0).and_then(|history| self.trust.follow(&history));
        followed.map_err(|_| EnrolmentError::AnswerInvalid)
    }
}

impl Answer {
    /// Returns a hash of everything in the answer that can change.
    #[must_use]
    pub fn digest(&self) -> Digest {
        Digest(*blake3::hash(to_json(&(&self.addresses, &self.history, &self.receipts)).as_bytes()).as_bytes())
    }

    /// Verifies the receipts, and returns the keys that they register or that the definition carries over.
    ///
    /// # Errors
    /// [`EnrolmentError::AnswerInvalid`] if a receipt is invalid, or its record was rejected.
    pub fn verify(&self, election: &VerifiedElection) -> Result<ProvenKeys, EnrolmentError> {
        let trust = election.follow(&self.history)?;
        let mut keys = ProvenKeys::default();
        let carried = election.definition.carried_keys().into_iter().flat_map(|carried| &carried.keys);
        keys.all.extend(carried.clone().map(|key| key.key));
        keys.registry.extend(carried.filter(|key| key.class == HolderClass::Registry).map(|key| key.key));
        for receipt in &self.receipts {
            let receipt = Receipt::from_bytes(&receipt.0).and_then(|receipt| receipt.verify(&trust)).ok();
            let accepted = receipt.filter(|receipt| receipt.entry().verdict.is_accepted());
            let record =
                accepted.and_then(|receipt| record_of(receipt.entry())).ok_or(EnrolmentError::AnswerInvalid)?;
            keys.revoked.extend(Content::revoked_keys(&record));
            for granted in Content::granted_keys(&record) {
                keys.all.insert(granted.key);
                if granted.class == HolderClass::Registry {
                    keys.registry.insert(granted.key);
                }
            }
        }
        keys.all.retain(|key| !keys.revoked.contains(&key.id()));
        keys.registry.retain(|key| !keys.revoked.contains(&key.id()));
        Ok(keys)
    }
}

/// The enrolment service's reply to an offline station, as a file that someone takes to the station.
///
/// It has a section for each of the station's computers. The servers' addresses are protected by a MAC keyed with the
/// enrolment sheet's one-time code, because nothing else authenticates them.
#[derive(Debug, Clone, Default, Serialize, Deserialize)]
pub struct AnswerFile {
    sections: Vec<(String, Digest)>,
    /// The corrections that some of the computers have yet to follow.
    #[serde(default, skip_serializing_if = "CorrectionChain::is_empty")]
    pub corrections: CorrectionChain,
}

/// One computer's section of an [`AnswerFile`].
#[derive(Serialize, Deserialize)]
pub struct CarriedAnswer {
    /// The computer's key.
    pub device: PublicKey,
    /// The service's answer to the computer's request.
    pub answer: Answer,
    /// The station's encrypted offline voter list, if the registry offers one.
    pub voter_list: Option<HexBytes>,
    /// Set if the computer is still on a replaced ledger. The answer and the list then belong to the latest correction.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub next_sheet: Option<NextSheet>,
}

impl AnswerFile {
    /// Adds the section for a computer that knows `code`.
    pub fn add(&mut self, code: &EnrolmentCode, section: &CarriedAnswer) {
        let text = to_json(section);
        let mac = code.prove(text.as_bytes());
        self.sections.push((text, mac));
    }

    /// Encodes the file.
    #[must_use]
    pub fn to_bytes(&self) -> Vec<u8> {
        to_json(self).into_bytes()
    }

    /// Parses an answer file.
    pub fn from_bytes(bytes: &[u8]) -> Result<Self, EnrolmentError> {
        serde_json::from_slice(bytes).map_err(|_| EnrolmentError::AnswerInvalid)
    }

    /// Returns the section that is addressed to `device` and has a valid MAC under `code`.
    pub fn find_section(&self, code: &EnrolmentCode, device: &PublicKey) -> Result<CarriedAnswer, EnrolmentError> {
        let authentic = self.sections.iter().filter(|(text, mac)| code.verify(text.as_bytes(), mac));
        let mut sections = authentic.filter_map(|(text, _)| serde_json::from_str::<CarriedAnswer>(text).ok());
        sections.find(|section| section.device == *device).ok_or(EnrolmentError::AnswerInvalid)
    }
}
