//! The keys of the three holders, any two of whom can decrypt the units' counts, and the drill that tests each key
//! before election day.
//!
//! ```text
//! record.key ─► opening key ─► holder's card ─┐
//!                                             ├► holder list with one probe each ─► a signed answer from each
//! two more cards ─────────────────────────────┘
//! ```
//!
//! An opening (decryption) key is derived from the holder's `record.key`. The holder thus keeps one file and one
//! passphrase, while each public key still has a single purpose.
//!
//! A probe is 32 random bytes encrypted to one holder. The list contains their BLAKE3 digest, so only someone who has
//! decrypted the probe can answer, and anyone can check the answer.

use super::hpke;
use ed25519_dalek::SigningKey;
use serde::{Deserialize, Serialize};
use std::fmt;
use std::fmt::Write as _;
use tamga_ledger::ids::{Digest, ElectionId, PublicKey, Signature};
use tamga_ledger::kinds::HolderClass;
use tamga_ledger::record::Scope;
use tamga_ledger::sign::{self, Domain};
use tamga_ledger::state::State;
use tamga_platform::entropy::{Entropy, random_bytes};
use zeroize::Zeroizing;

/// The number of holders. Any two of them can decrypt the counts.
pub const HOLDERS: usize = 3;
/// The HPKE `info` string. All file types can share it, because each file's type is already part of its associated
/// data.
const INFO: &[u8] = b"tamga/holders/v1";

/// An error in the data exchanged with holders: a holder's card, a list of holders, a unit's encrypted counts, or a
/// holder's answer to a drill. A drill is a test of the holder's decryption key.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error, tamga_message::ToMessage)]
#[error_code("holder")]
pub enum HolderError {
    /// The file is not of the expected type, or its content is invalid.
    #[error("{0}")]
    Malformed(&'static str),
    /// The signature on a holder's card, or on its answer to a drill (a test of its decryption key), does not verify.
    #[error("{0} did not sign this: it was altered, or made with another key")]
    Signature(String),
    /// Decryption failed: the key is wrong or the data was altered.
    #[error("this key cannot decrypt it")]
    NotOpened,
    /// The key does not belong to any of the holders.
    #[error("this key does not belong to any of the holders: {0}")]
    Stranger(String),
    /// The same holder appears twice.
    #[error("{0} is named twice; two different holders are needed")]
    Twice(String),
    /// The commission has not registered this holder's key as a custodian for the whole election.
    #[error("the key of {0} is not registered as a custodian for the whole election")]
    NotRegistered(String),
    /// This holder's key has been revoked.
    #[error("the key of {0} has been revoked")]
    Revoked(String),
    /// The list of holders was checked against another election's ledger.
    #[error("these holders belong to another election")]
    OtherElection,
}

/// A holder's decryption key. It is zeroed when dropped.
pub struct OpeningKey {
    secret: Zeroizing<[u8; 32]>,
    public: Digest,
}

impl OpeningKey {
    /// Derives a holder's decryption key from its record-signing key.
    #[must_use]
    pub fn from_record_key(record: &SigningKey) -> Self {
        Self::new(Zeroizing::new(blake3::derive_key("tamga 2026-12 a holder's opening key", record.as_bytes())))
    }

    pub(super) fn new(secret: Zeroizing<[u8; 32]>) -> Self {
        Self { public: Digest(hpke::public_of(&secret)), secret }
    }

    /// Returns the public key.
    #[must_use]
    pub const fn public(&self) -> &Digest {
        &self.public
    }

    /// Decrypts data that was encrypted to this key. `associated_data` must match the value used for encryption.
    ///
    /// # Errors
    /// [`HolderError::NotOpened`] if the key or `associated_data` is wrong, or the data was altered.
    pub fn decrypt(&self, sealed: &[u8], associated_data: &[u8]) -> Result<Zeroizing<Vec<u8>>, HolderError> {
        hpke::decrypt(&self.secret, INFO, associated_data, sealed).ok_or(HolderError::NotOpened)
    }
}

impl fmt::Debug for OpeningKey {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "OpeningKey({}, secret)", self.public)
    }
}

/// Encrypts data to a holder's public key. `associated_data` is not encrypted, and must match when decrypting.
pub fn encrypt_to(
    to: &Digest,
    plain: &[u8],
    associated_data: &[u8],
    entropy: &dyn Entropy,
) -> Result<Vec<u8>, HolderError> {
    let sealed = hpke::encrypt(&to.0, INFO, associated_data, plain, entropy);
    sealed.ok_or(HolderError::Malformed("nothing can be encrypted to one of these opening keys"))
}

/// A holder's public keys, signed with the record key that is registered in the ledger.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct HolderCard {
    /// Always [`HolderCard::FORMAT`].
    pub format: String,
    /// The holder's display name.
    pub name: String,
    /// The key that verifies the holder's signatures.
    pub record_key: PublicKey,
    /// The public key used to encrypt files for this holder.
    pub opening_key: Digest,
    /// The record key's signature over the holder's name, `record_key` and `opening_key`.
    pub proof: Signature,
}

impl HolderCard {
    /// The value of the `format` field.
    pub const FORMAT: &str = "tamga-holder-card/v1";

    /// Creates and signs a holder's card.
    ///
    /// # Errors
    /// [`HolderError::Malformed`] if the name is empty, is longer than 200 bytes or contains control characters.
    pub fn make(name: &str, record: &SigningKey) -> Result<Self, HolderError> {
        let mut card = Self {
            format: Self::FORMAT.to_owned(),
            name: name.to_owned(),
            record_key: sign::public_key(record),
            opening_key: *OpeningKey::from_record_key(record).public(),
            proof: Signature([0; 64]),
        };
        card.proof = sign::sign(record, Domain::Card, card.text().as_bytes());
        card.check().map(|()| card)
    }

    fn text(&self) -> String {
        format!("holder {}\nrecord {}\nopens {}\n", self.name, self.record_key, self.opening_key)
    }

    /// Checks the card's format, name and signature.
    ///
    /// # Errors
    /// [`HolderError::Malformed`] if the format or name is invalid, and [`HolderError::Signature`] if the signature
    /// does not verify.
    pub fn check(&self) -> Result<(), HolderError> {
        if self.format != Self::FORMAT {
            return Err(HolderError::Malformed("this is no holder's card"));
        }
        if self.name.is_empty() || self.name.len() > 200 || self.name.chars().any(char::is_control) {
            return Err(HolderError::Malformed("a holder's name is one line of at most 200 bytes"));
        }
        let signed = sign::verify(&self.record_key, Domain::Card, self.text().as_bytes(), &self.proof);
        if signed { Ok(()) } else { Err(HolderError::Signature(self.name.clone())) }
    }
}

/// The three holders' cards, each with a probe: a random value, encrypted to the holder, that tests the holder's key.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields, expecting = "struct Holders")]
pub struct HolderList {
    format: String,
    /// The holders' cards.
    pub holders: Vec<HolderCard>,
    /// One encrypted test value per holder, in the order of `holders`.
    probes: Vec<Probe>,
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
struct Probe {
    /// The random test value, encrypted with the holder's public key and encoded in hexadecimal.
    sealed: String,
    /// The BLAKE3 digest of the random test value that the holder must decrypt to show that its key works.
    digest: Digest,
}

impl HolderList {
    const FORMAT: &str = "tamga-holders/v1";

    /// Creates the list of holders. For each holder, it generates a random test value and encrypts it with their key.
    ///
    /// # Errors
    /// [`HolderError`] unless the cards are valid and belong to three different holders.
    pub fn make(holders: Vec<HolderCard>, entropy: &dyn Entropy) -> Result<Self, HolderError> {
        let mut list = Self { format: Self::FORMAT.to_owned(), holders, probes: Vec::new() };
        for card in &list.holders {
            let value = Zeroizing::new(random_bytes::<32>(entropy));
            let sealed = hex::encode(encrypt_to(&card.opening_key, &*value, card.text().as_bytes(), entropy)?);
            list.probes.push(Probe { sealed, digest: Digest(*blake3::hash(&*value).as_bytes()) });
        }
        list.check().map(|()| list)
    }

    /// Checks the list's format and cards.
    ///
    /// # Errors
    /// [`HolderError`] if the format is wrong, a card is invalid, or there are not exactly three different holders.
    pub fn check(&self) -> Result<(), HolderError> {
        if self.format != Self::FORMAT {
            return Err(HolderError::Malformed("this is no list of holders"));
        }
        if self.holders.len() != HOLDERS || self.probes.len() != HOLDERS {
            return Err(HolderError::Malformed("there are three holders, each with a card"));
        }
        for (place, card) in self.holders.iter().enumerate() {
            card.check()?;
            // Two cards with one opening key would let a single person open every part.
            let is_same = |other: &HolderCard| {
                other.record_key == card.record_key || other.opening_key == card.opening_key || other.name == card.name
            };
            if self.holders[..place].iter().any(is_same) {
                return Err(HolderError::Twice(card.name.clone()));
            }
        }
        Ok(())
    }

    /// Checks the list of holders against an audited ledger. Cards are self-signed, so without this check whoever hands
    /// out the list would choose who can read the counts.
    ///
    /// # Errors
    /// [`HolderError`], unless every holder is a custodian for the whole election whose key is not revoked.
    pub fn confirm(self, state: &State) -> Result<ConfirmedHolders, HolderError> {
        self.check()?;
        for card in &self.holders {
            let entry = state.key(&card.record_key.id()).filter(|entry| {
                entry.key == card.record_key && entry.class == HolderClass::Custodian && entry.scope == Scope::Election
            });
            if entry.ok_or_else(|| HolderError::NotRegistered(card.name.clone()))?.revoked.is_some() {
                return Err(HolderError::Revoked(card.name.clone()));
            }
        }
        // Where an act extends voting, counts stay secret until those polls close too.
        let embargo_ms = state.election().map_or(0, |election| election.embargo_ms);
        let embargo_ms = state.legal().extended_until_ms.into_values().fold(embargo_ms, u64::max);
        Ok(ConfirmedHolders { election: state.election_id(), embargo_ms, list: self })
    }

    /// Returns the index of the holder with this record key.
    ///
    /// # Errors
    /// [`HolderError::Stranger`] if no holder has the key.
    pub fn place_of(&self, key: &PublicKey) -> Result<usize, HolderError> {
        let index = self.holders.iter().position(|card| card.record_key == *key);
        index.ok_or_else(|| HolderError::Stranger(key.to_string()))
    }

    /// Decrypts this holder's probe (an encrypted random test value) and signs the value, to show that the key works.
    ///
    /// # Errors
    /// [`HolderError`] if the key is not a holder's, or the probe cannot be decrypted or does not match its digest.
    pub fn answer(&self, record: &SigningKey) -> Result<DrillAnswer, HolderError> {
        let index = self.place_of(&sign::public_key(record))?;
        let card = &self.holders[index];
        let probe = &self.probes[index];
        let sealed = hex::decode(&probe.sealed).map_err(|_| HolderError::NotOpened)?;
        let value = OpeningKey::from_record_key(record).decrypt(&sealed, card.text().as_bytes())?;
        let value = value.as_slice().try_into().map_err(|_| HolderError::NotOpened)?;
        let mut answer = DrillAnswer {
            format: DrillAnswer::FORMAT.to_owned(),
            holder: card.name.clone(),
            value: Digest(value),
            signature: Signature([0; 64]),
        };
        answer.signature = sign::sign(record, Domain::Card, answer.text().as_bytes());
        self.verify_answer(&answer).map(|_| answer)
    }

    /// Verifies a holder's answer to the drill that tests its key, and returns that holder's index.
    ///
    /// # Errors
    /// [`HolderError`] if the answer is malformed, is not signed by a listed holder, or belongs to another drill.
    pub fn verify_answer(&self, answer: &DrillAnswer) -> Result<usize, HolderError> {
        if answer.format != DrillAnswer::FORMAT {
            return Err(HolderError::Malformed("this is no answer of a drill"));
        }
        let index = self.holders.iter().position(|card| card.name == answer.holder);
        let index = index.ok_or_else(|| HolderError::Stranger(answer.holder.clone()))?;
        let card = &self.holders[index];
        if !sign::verify(&card.record_key, Domain::Card, answer.text().as_bytes(), &answer.signature) {
            return Err(HolderError::Signature(answer.holder.clone()));
        }
        if *blake3::hash(&answer.value.0).as_bytes() != self.probes[index].digest.0 {
            return Err(HolderError::Malformed("it answers the probe of another drill"));
        }
        Ok(index)
    }
}

/// A list of holders that [`HolderList::confirm`] has checked against the ledger. Only load it from a location that you
/// trust, such as a station's own folder.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct ConfirmedHolders {
    pub(super) election: ElectionId,
    pub(super) embargo_ms: u64,
    pub(super) list: HolderList,
}

impl ConfirmedHolders {
    /// The name of the file, in a station's folder, that lists the confirmed holders. If it exists, the station
    /// encrypts its secret counts for these holders.
    pub const FILE: &str = "holders.confirmed";

    /// Returns the holders' cards.
    #[must_use]
    pub fn cards(&self) -> &[HolderCard] {
        &self.list.holders
    }
}

/// A holder's signed answer to a drill. A drill is a test, held before election day, that the holder's key can decrypt.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields, expecting = "struct Answer")]
pub struct DrillAnswer {
    format: String,
    /// The name of the holder who decrypted the test value.
    pub holder: String,
    /// The random test value that the holder decrypted.
    pub value: Digest,
    signature: Signature,
}

impl DrillAnswer {
    const FORMAT: &str = "tamga-probe-opened/v1";

    fn text(&self) -> String {
        let mut text = format!("probe of {}\n", self.holder);
        let _ = writeln!(text, "opened {}", self.value);
        text
    }
}
