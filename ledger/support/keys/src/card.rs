//! Key cards: public keys with proofs of possession, which organisations exchange before an election exists.
//!
//! Each key signs `tamga/card/v1\n` ‖ the card's human-readable text. An organisation's card includes its nodes' cards,
//! and people confirm it by reading its fingerprint aloud.

use std::fmt::Write as _;

use ring::signature::{ECDSA_P256_SHA256_ASN1, UnparsedPublicKey};
use serde::{Deserialize, Serialize};
use sha2::{Digest as _, Sha256};
use tamga_ledger::ids::{Digest, PublicKey, Signature};
use tamga_ledger::kinds::{NodeKeys, Organisation, Title};
use tamga_ledger::sign::{self, Domain, Signer, SignerError};

/// Maximum number of nodes on an organisation's card.
const NODES_MAX: usize = 16;
/// The fixed prefix of a P-256 SubjectPublicKeyInfo (RFC 5480). The 65-byte point follows.
const P256_HEAD: [u8; 26] = [
    0x30, 0x59, 0x30, 0x13, 0x06, 0x07, 0x2a, 0x86, 0x48, 0xce, 0x3d, 0x02, 0x01, 0x06, 0x08, 0x2a, 0x86, 0x48, 0xce,
    0x3d, 0x03, 0x01, 0x07, 0x03, 0x42, 0x00,
];

/// The reason a card is invalid.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error, tamga_message::ToMessage)]
#[error_code("card")]
pub enum CardError {
    /// The file is not a card, or uses a newer format.
    #[error("this card has an unsupported format: {0:?}")]
    Format(String),
    /// A field has an invalid value.
    #[error("{0}")]
    Content(&'static str),
    /// A key's proof of possession is invalid. Either the card's author does not have the key, or the card was altered.
    #[error(
        "the {key} key of {holder} did not sign this card: whoever made it does not have the key, or the card was altered"
    )]
    Proof {
        /// The purpose of the key whose proof failed.
        key: &'static str,
        /// The node or organisation whose key failed the proof of possession.
        holder: String,
    },
}

/// A node's public keys, with proofs that the node has the secret keys.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct NodeCard {
    /// The file format, which must be [`NodeCard::FORMAT`].
    pub format: String,
    /// The node's id, which the organisations agree on in advance.
    pub id: u32,
    /// The name of the node's cosigner, which is a C2SP key name.
    pub cosigner_name: String,
    /// The key that cosigns checkpoints.
    pub cosigner_key: PublicKey,
    /// The key that signs published checkpoints.
    pub log_key: PublicKey,
    /// The key that signs promises and refusals.
    pub promise_key: PublicKey,
    /// The key that signs the batches of records that the node proposes.
    pub batch_key: PublicKey,
    /// The SubjectPublicKeyInfo of the node's TLS key, as hex-encoded DER.
    pub tls_spki: String,
    /// The `host:port` at which other nodes reach this node. It is `None` on cards created by earlier versions of
    /// Tamga.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub address: Option<String>,
    /// Proofs of possession for the cosigner, log, promise and batch keys, in that order.
    pub proofs: Vec<Signature>,
    /// The proof of possession for the TLS key: an ECDSA signature (P-256, SHA-256), as hex-encoded DER.
    pub tls_proof: String,
}

impl NodeCard {
    /// The value of the `format` field.
    pub const FORMAT: &str = "tamga-node-card/v1";

    /// Creates a node's card. `signers` are the cosigner, log, promise and batch keys, and `tls_sign` signs with the
    /// TLS key.
    ///
    /// # Errors
    /// [`SignerError`] if a key fails to sign, for example in a hardware device.
    pub fn make(
        id: u32,
        cosigner_name: &str,
        signers: [&dyn Signer; 4],
        tls_spki: &[u8],
        tls_sign: impl FnOnce(&[u8]) -> Result<Vec<u8>, String>,
    ) -> Result<Self, SignerError> {
        Self::make_at(id, cosigner_name, signers, tls_spki, None, tls_sign)
    }

    /// Like [`make`](Self::make), but includes the address at which other nodes reach this one.
    ///
    /// # Errors
    /// [`SignerError`] if a key fails to sign, for example in a hardware device.
    pub fn make_at(
        id: u32,
        cosigner_name: &str,
        signers: [&dyn Signer; 4],
        tls_spki: &[u8],
        address: Option<&str>,
        tls_sign: impl FnOnce(&[u8]) -> Result<Vec<u8>, String>,
    ) -> Result<Self, SignerError> {
        let [cosigner_key, log_key, promise_key, batch_key] = signers.map(Signer::public_key);
        let mut card = Self {
            format: Self::FORMAT.to_owned(),
            id,
            cosigner_name: cosigner_name.to_owned(),
            cosigner_key,
            log_key,
            promise_key,
            batch_key,
            tls_spki: hex::encode(tls_spki),
            address: address.map(str::to_owned),
            proofs: Vec::new(),
            tls_proof: String::new(),
        };
        let text = card.text();
        let prove = |signer: &dyn Signer| sign::sign_with(signer, Domain::Card, text.as_bytes());
        card.proofs = signers.into_iter().map(prove).collect::<Result<_, _>>()?;
        card.tls_proof = hex::encode(tls_sign(&signed_bytes(&text)).map_err(SignerError)?);
        Ok(card)
    }

    /// Returns the card's fields as text, one per line. The proofs of possession sign this text.
    #[must_use]
    pub fn text(&self) -> String {
        let address = self.address.as_ref().map_or_else(String::new, |address| format!("address {address}\n"));
        format!(
            "node {}\ncosigner {} {}\nlog {}\npromise {}\nbatch {}\ntls {}\n{address}",
            self.id,
            self.cosigner_name,
            self.cosigner_key,
            self.log_key,
            self.promise_key,
            self.batch_key,
            self.tls_spki
        )
    }

    /// Verifies all proofs and returns the node's entry for the genesis record.
    ///
    /// # Errors
    /// [`CardError`] if the format, a field or a proof is invalid.
    pub fn check(&self) -> Result<NodeKeys, CardError> {
        if self.format != Self::FORMAT {
            return Err(CardError::Format(self.format.chars().take(40).collect()));
        }
        if self.cosigner_name.len() > 255 || !is_single_line(&self.cosigner_name) {
            return Err(CardError::Content("the cosigner's name is not one line of at most 255 bytes"));
        }
        if self.address.as_ref().is_some_and(|address| address.len() > 255 || !is_single_line(address)) {
            return Err(CardError::Content("the node's address is not one line of at most 255 bytes"));
        }
        let holder = || format!("node {}", self.id);
        let text = self.text();
        let keys = [
            ("cosigner", &self.cosigner_key),
            ("log", &self.log_key),
            ("promise", &self.promise_key),
            ("batch", &self.batch_key),
        ];
        if self.proofs.len() != keys.len() {
            return Err(CardError::Content("a node's card has four proofs"));
        }
        for ((key, public), proof) in keys.into_iter().zip(&self.proofs) {
            if !sign::is_acceptable(public) || !sign::verify(public, Domain::Card, text.as_bytes(), proof) {
                return Err(CardError::Proof { key, holder: holder() });
            }
        }
        let spki = self.tls_spki()?;
        let proof = hex::decode(&self.tls_proof).map_err(|_| CardError::Content("the TLS proof is not hexadecimal"))?;
        let point = UnparsedPublicKey::new(&ECDSA_P256_SHA256_ASN1, &spki[P256_HEAD.len()..]);
        point.verify(&signed_bytes(&text), &proof).map_err(|_| CardError::Proof { key: "TLS", holder: holder() })?;
        Ok(NodeKeys {
            id: self.id,
            cosigner_name: self.cosigner_name.clone(),
            cosigner_key: self.cosigner_key,
            log_key: self.log_key,
            promise_key: self.promise_key,
            batch_key: self.batch_key,
            tls_spki_sha256: Digest(Sha256::digest(spki).into()),
        })
    }

    fn tls_spki(&self) -> Result<[u8; 91], CardError> {
        let fault = CardError::Content("the TLS key is not a P-256 key (SubjectPublicKeyInfo, lower-case hexadecimal)");
        let mut spki = [0; 91];
        match hex::decode_to_slice(&self.tls_spki, &mut spki) {
            Ok(()) if spki.starts_with(&P256_HEAD) && hex::encode(spki) == self.tls_spki => Ok(spki),
            _ => Err(fault),
        }
    }
}

/// An organisation's public keys and its nodes' cards, with proofs that it has the secret keys.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct OrganisationCard {
    /// The file format, which must be [`OrganisationCard::FORMAT`].
    pub format: String,
    /// The organisation's short name, as used in the trust policy.
    pub name: String,
    /// The organisation's display name.
    pub title: Title,
    /// The key that signs the organisation's records.
    pub record_key: PublicKey,
    /// The spare key that cosigns checkpoints if a node's own key is lost.
    pub standby_cosigner_key: PublicKey,
    /// The cards of the organisation's nodes.
    pub nodes: Vec<NodeCard>,
    /// Proofs of possession for the record key and the standby key.
    pub proofs: Vec<Signature>,
}

impl OrganisationCard {
    /// The value of the `format` field.
    pub const FORMAT: &str = "tamga-organisation-card/v1";

    /// Creates an organisation's card.
    ///
    /// # Errors
    /// [`SignerError`] if a key fails to sign, for example in a hardware device.
    pub fn make(
        name: &str,
        title: Title,
        record: &dyn Signer,
        standby: &dyn Signer,
        nodes: Vec<NodeCard>,
    ) -> Result<Self, SignerError> {
        let mut card = Self {
            format: Self::FORMAT.to_owned(),
            name: name.to_owned(),
            title,
            record_key: record.public_key(),
            standby_cosigner_key: standby.public_key(),
            nodes,
            proofs: Vec::new(),
        };
        let text = card.text();
        let prove = |signer: &dyn Signer| sign::sign_with(signer, Domain::Card, text.as_bytes());
        card.proofs = vec![prove(record)?, prove(standby)?];
        Ok(card)
    }

    /// Returns the card's fields and those of its nodes as text, one per line. The proofs of possession sign this text.
    #[must_use]
    pub fn text(&self) -> String {
        let Title { ky, ru, en } = &self.title;
        let mut text = format!("organisation {}\nky {ky}\nru {ru}\nen {en}\n", self.name);
        let _ = write!(text, "record {}\nstandby {}\n", self.record_key, self.standby_cosigner_key);
        self.nodes.iter().for_each(|node| text.push_str(&node.text()));
        text
    }

    /// Verifies all proofs and returns the organisation's entry for the genesis record.
    ///
    /// # Errors
    /// [`CardError`] if the format, a field or a proof is invalid.
    pub fn check(&self) -> Result<Organisation, CardError> {
        if self.format != Self::FORMAT {
            return Err(CardError::Format(self.format.chars().take(40).collect()));
        }
        let Title { ky, ru, en } = &self.title;
        if [&self.name, ky, ru, en].into_iter().any(|text| text.len() > 500 || !is_single_line(text)) {
            return Err(CardError::Content("names and titles are single lines of at most 500 bytes"));
        }
        if self.nodes.len() > NODES_MAX || self.proofs.len() != 2 {
            return Err(CardError::Content("an organisation's card has at most 16 nodes, and two proofs"));
        }
        let text = self.text();
        let keys = [("record", &self.record_key), ("standby", &self.standby_cosigner_key)];
        for ((key, public), proof) in keys.into_iter().zip(&self.proofs) {
            if !sign::is_acceptable(public) || !sign::verify(public, Domain::Card, text.as_bytes(), proof) {
                return Err(CardError::Proof { key, holder: self.name.clone() });
            }
        }
        Ok(Organisation {
            name: self.name.clone(),
            title: self.title.clone(),
            record_key: self.record_key,
            standby_cosigner_key: self.standby_cosigner_key,
            nodes: self.nodes.iter().map(NodeCard::check).collect::<Result<_, _>>()?,
        })
    }

    /// Returns the card's fingerprint, for people to read aloud. It is the first 128 bits of the SHA-256 hash of the
    /// card's signed text, in groups of four hex digits. Forging a card with the same fingerprint would take a
    /// second-preimage attack.
    #[must_use]
    pub fn fingerprint(&self) -> String {
        grouped(&hex::encode(&Sha256::digest(self.text())[..16]))
    }
}

/// Returns the fingerprint of a node's keys, by which signers confirm a decision with the node's operator.
#[must_use]
pub fn fingerprint(keys: &NodeKeys) -> String {
    grouped(&hex::encode(&Sha256::digest(tamga_ledger::codec::encode(keys))[..16]))
}

/// Splits a string of digits into groups of four, for reading aloud.
#[must_use]
pub fn grouped(digits: &str) -> String {
    let mut text = String::with_capacity(digits.len() * 5 / 4);
    for (place, digit) in digits.chars().enumerate() {
        if place > 0 && place % 4 == 0 {
            text.push(' ');
        }
        text.push(digit);
    }
    text
}

fn is_single_line(text: &str) -> bool {
    !text.is_empty() && !text.chars().any(char::is_control)
}

fn signed_bytes(text: &str) -> Vec<u8> {
    [Domain::Card.line(), text.as_bytes()].concat()
}
