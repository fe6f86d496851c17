//! Three holders, any two of whom open what units have counted: their keys, and the drill that proves before the day that each opens.
//!
//! ```text
//! record.key ─► opening key ─► holder's card ─┐
//!                                             ├► holders' list with a probe for each ─► answer of each, signed
//! two more cards ─────────────────────────────┘
//! ```
//! An opening key is derived from the holder's `record.key`, so that there is one file to keep and one passphrase to know, and each public
//! key still has one purpose.
//!
//! A probe is 32 random bytes, encrypted to one holder. The list has their BLAKE3 digest, so an answer can only come from whoever has
//! opened the probe, and anybody can check it.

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

/// How many hold the counts; any two of them open.
pub const HOLDERS: usize = 3;
/// HPKE's `info`. What a file is stands at the head of `about`.
const INFO: &[u8] = b"tamga/holders/v1";

/// Why holders' files are refused.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[non_exhaustive]
pub enum HolderError {
    /// Not the file that it should be.
    #[error("{0}")]
    Malformed(&'static str),
    /// A card or an answer whose signature does not verify.
    #[error("{0} did not sign this: it was altered, or made with another key")]
    Signature(String),
    /// Another key than the one that a file was encrypted for, or altered bytes.
    #[error("this key does not open it")]
    NotOpened,
    /// A key that none of the holders has.
    #[error("this is the key of none of the holders: {0}")]
    Stranger(String),
    /// The same holder twice.
    #[error("{0} is named twice; two different holders are needed")]
    Twice(String),
    /// A holder whose key the commission has not registered for this duty.
    #[error("the key of {0} is not registered as a custodian for the whole election")]
    NotRegistered(String),
    /// A holder whose key is revoked.
    #[error("the key of {0} has been revoked")]
    Revoked(String),
    /// A list that was checked against another ledger.
    #[error("these holders belong to another election")]
    OtherElection,
}

/// What opens for a holder. Wiped from memory when dropped.
pub struct OpeningKey {
    secret: Zeroizing<[u8; 32]>,
    public: Digest,
}

impl OpeningKey {
    /// The opening key that belongs to a record key.
    #[must_use]
    pub fn of(record: &SigningKey) -> Self {
        Self::new(Zeroizing::new(blake3::derive_key("tamga 2026-12 a holder's opening key", record.as_bytes())))
    }

    pub(super) fn new(secret: Zeroizing<[u8; 32]>) -> Self {
        Self { public: Digest(hpke::public_of(&secret)), secret }
    }

    /// Its public half.
    #[must_use]
    pub const fn public(&self) -> &Digest {
        &self.public
    }

    /// # Errors
    /// [`HolderError::NotOpened`].
    pub(crate) fn open(&self, sealed: &[u8], about: &[u8]) -> Result<Zeroizing<Vec<u8>>, HolderError> {
        hpke::open(&self.secret, INFO, about, sealed).ok_or(HolderError::NotOpened)
    }
}

impl fmt::Debug for OpeningKey {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "OpeningKey({}, secret)", self.public)
    }
}

/// Encrypts to a public opening key. `about` is not encrypted, and has to be the same when it is opened.
pub(crate) fn seal(to: &Digest, plain: &[u8], about: &[u8], entropy: &dyn Entropy) -> Result<Vec<u8>, HolderError> {
    let once = Zeroizing::new(random_bytes(entropy));
    let sealed = hpke::seal(&to.0, &once, INFO, about, plain);
    sealed.ok_or(HolderError::Malformed("nothing can be encrypted to one of these opening keys"))
}

/// A holder's public half, signed with the record key that the ledger knows.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct HolderCard {
    /// [`HolderCard::FORMAT`].
    pub format: String,
    /// Who it is, for people.
    pub name: String,
    /// Signs for the holder.
    pub record_key: PublicKey,
    /// Files are encrypted to it.
    pub opening_key: Digest,
    /// Over the text.
    pub proof: Signature,
}

impl HolderCard {
    /// What stands in `format`.
    pub const FORMAT: &str = "tamga-holder-card/v1";

    /// A holder's card.
    ///
    /// # Errors
    /// [`HolderError::Malformed`] for a name that is no line.
    pub fn make(name: &str, record: &SigningKey) -> Result<Self, HolderError> {
        let mut card = Self {
            format: Self::FORMAT.to_owned(),
            name: name.to_owned(),
            record_key: sign::public_key(record),
            opening_key: *OpeningKey::of(record).public(),
            proof: Signature([0; 64]),
        };
        card.proof = sign::sign(record, Domain::Card, card.text().as_bytes());
        card.check().map(|()| card)
    }

    fn text(&self) -> String {
        format!("holder {}\nrecord {}\nopens {}\n", self.name, self.record_key, self.opening_key)
    }

    /// # Errors
    /// [`HolderError`].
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

/// The three holders, and a probe for each.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Holders {
    format: String,
    /// Their cards.
    pub holders: Vec<HolderCard>,
    /// In the same order.
    probes: Vec<Probe>,
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
struct Probe {
    /// Encrypted to the holder, hexadecimal.
    sealed: String,
    /// BLAKE3 of what is in it.
    digest: Digest,
}

impl Holders {
    const FORMAT: &str = "tamga-holders/v1";

    /// Encrypts a fresh probe to each.
    ///
    /// # Errors
    /// [`HolderError`], if these are not three different holders.
    pub fn make(holders: Vec<HolderCard>, entropy: &dyn Entropy) -> Result<Self, HolderError> {
        let mut made = Self { format: Self::FORMAT.to_owned(), holders, probes: Vec::new() };
        for card in &made.holders {
            let value = Zeroizing::new(random_bytes::<32>(entropy));
            let sealed = hex::encode(seal(&card.opening_key, &*value, card.text().as_bytes(), entropy)?);
            made.probes.push(Probe { sealed, digest: Digest(*blake3::hash(&*value).as_bytes()) });
        }
        made.check().map(|()| made)
    }

    /// # Errors
    /// [`HolderError`].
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

    /// Checks the list against an audited ledger. Cards are self-signed, so without this check whoever hands out the
    /// list would choose who can read the counts.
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

    /// Which of them has this key.
    ///
    /// # Errors
    /// [`HolderError::Stranger`].
    pub fn place_of(&self, key: &PublicKey) -> Result<usize, HolderError> {
        let place = self.holders.iter().position(|card| card.record_key == *key);
        place.ok_or_else(|| HolderError::Stranger(key.to_string()))
    }

    /// Opens the probe of whoever has this key, and signs what was in it.
    ///
    /// # Errors
    /// [`HolderError`].
    pub fn answer(&self, record: &SigningKey) -> Result<Answer, HolderError> {
        let place = self.place_of(&sign::public_key(record))?;
        let (card, probe) = (&self.holders[place], &self.probes[place]);
        let sealed = hex::decode(&probe.sealed).map_err(|_| HolderError::NotOpened)?;
        let value = OpeningKey::of(record).open(&sealed, card.text().as_bytes())?;
        let value = value.as_slice().try_into().map_err(|_| HolderError::NotOpened)?;
        let mut answer = Answer {
            format: Answer::FORMAT.to_owned(),
            holder: card.name.clone(),
            value: Digest(value),
            signature: Signature([0; 64]),
        };
        answer.signature = sign::sign(record, Domain::Card, answer.text().as_bytes());
        self.opened(&answer).map(|_| answer)
    }

    /// Whose probe was opened, as this answer shows.
    ///
    /// # Errors
    /// [`HolderError`], if it shows nothing.
    pub fn opened(&self, answer: &Answer) -> Result<usize, HolderError> {
        if answer.format != Answer::FORMAT {
            return Err(HolderError::Malformed("this is no answer of a drill"));
        }
        let place = self.holders.iter().position(|card| card.name == answer.holder);
        let place = place.ok_or_else(|| HolderError::Stranger(answer.holder.clone()))?;
        let card = &self.holders[place];
        if !sign::verify(&card.record_key, Domain::Card, answer.text().as_bytes(), &answer.signature) {
            return Err(HolderError::Signature(answer.holder.clone()));
        }
        if *blake3::hash(&answer.value.0).as_bytes() != self.probes[place].digest.0 {
            return Err(HolderError::Malformed("it answers the probe of another drill"));
        }
        Ok(place)
    }
}

/// A list of holders that [`Holders::confirm`] has checked against the ledger. Only read one back from a place that you
/// trust, such as a station's own folder.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct ConfirmedHolders {
    pub(super) election: ElectionId,
    pub(super) embargo_ms: u64,
    pub(super) list: Holders,
}

impl ConfirmedHolders {
    /// The name of the file in a station's folder. If it exists, the station encrypts its part for these holders.
    pub const FILE: &str = "holders.confirmed";

    /// Returns the holders' cards.
    #[must_use]
    pub fn cards(&self) -> &[HolderCard] {
        &self.list.holders
    }
}

/// What a holder found in the probe.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Answer {
    format: String,
    /// Who has opened it.
    pub holder: String,
    /// What was in it.
    pub value: Digest,
    signature: Signature,
}

impl Answer {
    const FORMAT: &str = "tamga-probe-opened/v1";

    fn text(&self) -> String {
        let mut text = format!("probe of {}\n", self.holder);
        let _ = writeln!(text, "opened {}", self.value);
        text
    }
}
