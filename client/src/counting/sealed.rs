//! A unit's part, sealed for three holders: any two open it together, one alone learns nothing.
//!
//! ```text
//! key = a ⊕ b ⊕ c           three random pieces
//! part ─ encrypted to that key's public half ─► `part`
//! b, c ─ to holder 1        a, c ─ to holder 2        a, b ─ to holder 3
//! ```
//! Two holders have all three pieces. One holder lacks a piece, and with it every key is equally likely: no assumption about
//! mathematics is needed for that. With three holders this is the whole of threshold secret sharing, so no field arithmetic is.
//!
//! Version 2 of the file also states the end of the embargo, and binds the encrypted part to each holder's pieces. So a
//! single holder can tell that the file is intact, and has no reason to hand over a contribution early.

use super::holders::{ConfirmedHolders, HOLDERS, HolderError, Holders, OpeningKey, seal};
use super::{Part, PartError};
use serde::{Deserialize, Serialize};
use tamga_ledger::commitment::COUNT_MAX;
use tamga_ledger::ids::{Digest, ElectionId};
use tamga_ledger::record::UnitId;
use tamga_platform::entropy::{Entropy, random_bytes};
use zeroize::{Zeroize as _, Zeroizing};

type Piece = Zeroizing<[u8; 32]>;

/// A part that two of three holders open.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct SealedPart {
    format: String,
    election: String,
    station: u32,
    unit: u32,
    /// Of batches (0) or of a hand protocol (1).
    basis: u8,
    /// Holders contribute only from this time on, ms UTC. Absent in version 1.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    embargo_ms: Option<u64>,
    /// The holders' opening keys.
    holders: Vec<Digest>,
    /// Two pieces for each holder, hexadecimal.
    pieces: Vec<String>,
    /// Hexadecimal.
    part: String,
}

/// Longest file: a part in hexadecimal digits, and what belongs to it.
pub const SEALED_BYTES_MAX: usize = 2 * super::PART_BYTES_MAX + 4_096;

/// What one holder contributes to opening a part. Alone it opens nothing; with that of another holder everything.
#[derive(Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Contribution {
    /// Digest of the sealed part.
    pub sealed: Digest,
    /// Which holder.
    holder: Digest,
    /// Two pieces, hexadecimal.
    pieces: String,
}

impl Drop for Contribution {
    fn drop(&mut self) {
        self.pieces.zeroize();
    }
}

impl std::fmt::Debug for Contribution {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "Contribution({}, secret)", self.sealed)
    }
}

impl SealedPart {
    const fn format(embargo_ms: Option<u64>) -> &'static str {
        if embargo_ms.is_some() { "tamga-sealed-part/v2" } else { "tamga-sealed-part/v1" }
    }

    /// Encrypts a part for holders that were checked against the ledger, and states the end of the embargo.
    ///
    /// # Errors
    /// [`HolderError`], if the holders belong to another election or their keys are unusable.
    pub fn for_holders(part: &Part, holders: &ConfirmedHolders, entropy: &dyn Entropy) -> Result<Self, HolderError> {
        if holders.election != part.election {
            return Err(HolderError::OtherElection);
        }
        Self::encrypt(part, &holders.list, Some(holders.embargo_ms), entropy)
    }

    /// Writes version 1 of the file, which states no embargo, for any list of holders. Prefer
    /// [`for_holders`](Self::for_holders).
    ///
    /// # Errors
    /// [`HolderError`], from keys that are none.
    pub fn seal(part: &Part, holders: &Holders, entropy: &dyn Entropy) -> Result<Self, HolderError> {
        Self::encrypt(part, holders, None, entropy)
    }

    fn encrypt(
        part: &Part,
        holders: &Holders,
        embargo_ms: Option<u64>,
        entropy: &dyn Entropy,
    ) -> Result<Self, HolderError> {
        holders.check()?;
        let mut sealed = Self {
            format: Self::format(embargo_ms).to_owned(),
            embargo_ms,
            election: part.election.to_string(),
            station: part.unit.station,
            unit: part.unit.unit,
            basis: part.basis as u8,
            holders: holders.holders.iter().map(|card| card.opening_key).collect(),
            pieces: Vec::new(),
            part: String::new(),
        };
        let about = sealed.about();
        let pieces: [Piece; HOLDERS] = std::array::from_fn(|_| Zeroizing::new(random_bytes(entropy)));
        let to = OpeningKey::new(joined(&pieces));
        sealed.part = hex::encode(seal(to.public(), &filled_up(part), &about, entropy)?);
        let about = sealed.about_pieces();
        for (own, holder) in sealed.holders.iter().enumerate() {
            let others = pieces.iter().enumerate().filter(|(place, _)| *place != own).flat_map(|(_, piece)| **piece);
            let others = Zeroizing::new(others.collect::<Vec<u8>>());
            sealed.pieces.push(hex::encode(seal(holder, &others, &about, entropy)?));
        }
        Ok(sealed)
    }

    /// # Errors
    /// [`HolderError::Malformed`].
    pub fn from_json(bytes: &[u8]) -> Result<Self, HolderError> {
        let sealed: Self =
            serde_json::from_slice(bytes).map_err(|_| HolderError::Malformed("this is no sealed part"))?;
        let whole = sealed.holders.len() == HOLDERS && sealed.pieces.len() == HOLDERS;
        if sealed.format == Self::format(sealed.embargo_ms) && whole {
            Ok(sealed)
        } else {
            Err(HolderError::Malformed("this is no sealed part"))
        }
    }

    /// Of which unit.
    #[must_use]
    pub const fn unit_id(&self) -> UnitId {
        UnitId { station: self.station, unit: self.unit }
    }

    /// Of which election; none if it is no id.
    #[must_use]
    pub fn election(&self) -> Option<ElectionId> {
        self.election.parse().ok()
    }

    /// Returns the time before which no holder should contribute, ms UTC. Files of version 1 state none. The value is
    /// authenticated by [`contribute`](Self::contribute), which fails if it was changed.
    #[must_use]
    pub const fn embargo_ms(&self) -> Option<u64> {
        self.embargo_ms
    }

    /// Returns the associated data of the holders' pieces.
    fn about_pieces(&self) -> Vec<u8> {
        let mut about = self.about();
        if self.embargo_ms.is_some() {
            about.extend_from_slice(blake3::hash(self.part.as_bytes()).as_bytes());
        }
        about
    }

    /// What is not secret of it. It is bound to everything encrypted, so that no piece fits another part.
    fn about(&self) -> Vec<u8> {
        let keys: String = self.holders.iter().map(|key| format!("{key}\n")).collect();
        let Self { election, station, unit, basis, .. } = self;
        let format = Self::format(self.embargo_ms);
        let embargo = self.embargo_ms.map_or_else(String::new, |embargo_ms| format!("{embargo_ms}\n"));
        format!("{format}\n{election}\n{station}/{unit} {basis}\n{keys}{embargo}").into_bytes()
    }

    /// By which contributions name it.
    #[must_use]
    pub fn digest(&self) -> Digest {
        let mut hasher = blake3::Hasher::new();
        hasher.update(&self.about()).update(self.part.as_bytes());
        for piece in &self.pieces {
            hasher.update(piece.as_bytes());
        }
        Digest(*hasher.finalize().as_bytes())
    }

    /// One holder's contribution.
    ///
    /// # Errors
    /// [`HolderError`], if it is not sealed for this key or was altered.
    pub fn contribute(&self, key: &OpeningKey) -> Result<Contribution, HolderError> {
        let place = self.holders.iter().position(|holder| holder == key.public());
        let place = place.ok_or_else(|| HolderError::Stranger(key.public().to_string()))?;
        let sealed = hex::decode(&self.pieces[place]).map_err(|_| HolderError::NotOpened)?;
        let pieces = hex::encode(&*key.open(&sealed, &self.about_pieces())?);
        Ok(Contribution { sealed: self.digest(), holder: *key.public(), pieces })
    }

    /// The part, by two holders.
    ///
    /// # Errors
    /// [`PartError::Malformed`] with the reason.
    pub fn open(&self, one: &Contribution, other: &Contribution) -> Result<Part, PartError> {
        let refused = |error: HolderError| PartError::Malformed(error.to_string());
        let mut pieces: [Option<Piece>; HOLDERS] = std::array::from_fn(|_| None);
        if one.holder == other.holder {
            return Err(refused(HolderError::Twice(one.holder.to_string())));
        }
        for given in [one, other] {
            let own = self.holders.iter().position(|holder| *holder == given.holder);
            let own = own.filter(|_| given.sealed == self.digest());
            let own = own.ok_or_else(|| refused(HolderError::Malformed("this was contributed to another part")))?;
            let mut bytes = Zeroizing::new([0; 64]);
            hex::decode_to_slice(&given.pieces, bytes.as_mut_slice()).map_err(|_| refused(HolderError::NotOpened))?;
            let places = (0..HOLDERS).filter(|place| *place != own);
            for (place, piece) in places.zip(bytes.as_chunks::<32>().0) {
                pieces[place] = Some(Zeroizing::new(*piece));
            }
        }
        let pieces = pieces.map(Option::unwrap_or_default);
        let sealed = hex::decode(&self.part).map_err(|_| refused(HolderError::NotOpened))?;
        let opened = OpeningKey::new(joined(&pieces)).open(&sealed, &self.about()).map_err(refused)?;
        let part = Part::from_json(&opened)?;
        let same = (part.election.to_string() == self.election)
            && part.unit == self.unit_id()
            && part.basis as u8 == self.basis;
        if same { Ok(part) } else { Err(PartError::Malformed("another unit's part was sealed in it".to_owned())) }
    }
}

/// A part's file, with a space at its end for each digit that a count lacks to the longest one. An encrypted text is as long
/// as the plain one: without the spaces its length would tell how many counts have two digits or more.
fn filled_up(part: &Part) -> Zeroizing<Vec<u8>> {
    let text = part.to_json();
    let counts = part.openings.iter().flat_map(|opening| opening.counts.as_slice());
    let digits = |count: u64| count.checked_ilog10().unwrap_or(0) as usize;
    let lacking: usize = counts.map(|count| digits(COUNT_MAX).saturating_sub(digits(*count))).sum();
    // As long as it will be from the start: a text that grows leaves copies in memory.
    let mut filled = Zeroizing::new(Vec::with_capacity(text.len() + lacking));
    filled.extend_from_slice(text.as_bytes());
    filled.resize(text.len() + lacking, b' ');
    filled
}

fn joined(pieces: &[Piece; HOLDERS]) -> Piece {
    let mut key: Piece = Zeroizing::new([0; 32]);
    for piece in pieces {
        key.iter_mut().zip(piece.iter()).for_each(|(byte, other)| *byte ^= other);
    }
    key
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::counting::{Answer, HolderCard, Opening};
    use ed25519_dalek::SigningKey;
    use tamga_ledger::commitment::{Blinding, BlindingPurpose, Counts};
    use tamga_ledger::kinds::Basis;
    use tamga_platform::entropy::{OsEntropy, SeededEntropy};

    fn keys() -> [SigningKey; 4] {
        [1, 2, 3, 4].map(|byte| SigningKey::from_bytes(&[byte; 32]))
    }

    fn holders(keys: &[SigningKey]) -> Result<Holders, HolderError> {
        let card = |(key, name): (&SigningKey, &&str)| HolderCard::make(name, key);
        let cards = keys.iter().zip(&["Асанов", "Бекова", "Саматов"]).map(card).collect::<Result<_, _>>()?;
        Holders::make(cards, &OsEntropy)
    }

    fn part() -> Part {
        let opening = Opening {
            basis: Basis::Machine,
            constituency: 1,
            counts: Counts::new(vec![2, 0, 1]).unwrap_or_default(),
            blinding: Blinding::derive(&[7; 32], 1, 1, BlindingPurpose::BallotBatch),
        };
        let unit = UnitId { station: 4, unit: 2 };
        Part {
            election: ElectionId([3; 32]),
            unit,
            basis: Basis::Machine,
            batches: 1,
            complete: true,
            openings: vec![opening],
        }
    }

    #[test]
    fn any_two_holders_open_a_part_and_nobody_alone_or_else() {
        let keys = keys();
        let sealed = SealedPart::seal(&part(), &holders(&keys[..3]).unwrap(), &OsEntropy).unwrap();
        let text = serde_json::to_vec(&sealed).unwrap();
        let sealed = SealedPart::from_json(&text).unwrap();
        let given: Vec<Contribution> =
            keys[..3].iter().map(|key| sealed.contribute(&OpeningKey::of(key)).unwrap()).collect();
        for (one, other) in [(0, 1), (0, 2), (1, 2), (2, 0)] {
            assert_eq!(sealed.open(&given[one], &given[other]), Ok(part()));
        }
        for alone in &given {
            assert!(sealed.open(alone, alone).is_err());
            // The piece that this holder lacks is not any that he has.
            let mut forged = alone.clone();
            forged.holder =
                sealed.holders[(sealed.holders.iter().position(|key| *key == alone.holder).unwrap() + 1) % 3];
            assert!(sealed.open(alone, &forged).is_err());
        }
        assert!(matches!(sealed.contribute(&OpeningKey::of(&keys[3])), Err(HolderError::Stranger(_))));
        // Pieces of one part open no other.
        let second = SealedPart::seal(&part(), &holders(&keys[..3]).unwrap(), &OsEntropy).unwrap();
        assert!(second.open(&given[0], &given[1]).is_err());
        let mut moved = sealed;
        moved.station = 5;
        assert_eq!(moved.contribute(&OpeningKey::of(&keys[0])), Err(HolderError::NotOpened));
    }

    #[test]
    fn the_length_of_a_sealed_part_tells_nothing_of_its_counts() {
        let (keys, mut long) = (keys(), part());
        let holders = holders(&keys[..3]).unwrap();
        long.openings[0].counts = Counts::new(vec![10, 0, COUNT_MAX]).unwrap();
        let opened = |sealed: &SealedPart| {
            let [one, other] = [0, 1].map(|place| sealed.contribute(&OpeningKey::of(&keys[place])).unwrap());
            sealed.open(&one, &other)
        };
        let [short, long] = [part(), long].map(|part| {
            let sealed = SealedPart::seal(&part, &holders, &OsEntropy).unwrap();
            assert_eq!(opened(&sealed), Ok(part));
            sealed.part.len()
        });
        assert_eq!(short, long);

        // Earlier programs sealed a part as it is.
        let mut old = SealedPart::seal(&part(), &holders, &SeededEntropy::new(1)).unwrap();
        let again = SeededEntropy::new(1);
        let pieces = std::array::from_fn(|_| Zeroizing::new(random_bytes(&again)));
        let to = OpeningKey::new(joined(&pieces));
        old.part = hex::encode(seal(to.public(), part().to_json().as_bytes(), &old.about(), &OsEntropy).unwrap());
        assert!(old.part.len() < short && opened(&old) == Ok(part()));
    }

    #[test]
    fn a_drill_shows_who_has_opened_and_takes_no_answer_from_anybody_else() {
        let keys = keys();
        let drill = holders(&keys[..3]).unwrap();
        for (place, key) in keys[..3].iter().enumerate() {
            assert_eq!(drill.opened(&drill.answer(key).unwrap()), Ok(place));
        }
        assert!(matches!(drill.answer(&keys[3]), Err(HolderError::Stranger(_))));
        let answer = drill.answer(&keys[0]).unwrap();
        let again = holders(&keys[..3]).unwrap();
        assert!(again.opened(&answer).is_err(), "it was the probe of an earlier drill");
        let mut other: Answer = answer;
        other.holder = "Бекова".to_owned();
        assert_eq!(drill.opened(&other), Err(HolderError::Signature("Бекова".to_owned())));
        assert!(holders(&keys[..2]).is_err() && holders(&[keys[0].clone(), keys[1].clone(), keys[0].clone()]).is_err());
    }
}
