//! Decrypts a unit's part that was encrypted for three holders under rules versions 1 to 3. Any two can decrypt it, and
//! one alone learns nothing.
//!
//! ```text
//! key = a ⊕ b ⊕ c           three random pieces
//! part ─ encrypted to that key's public half ─► `part`
//! b, c ─ to holder 1        a, c ─ to holder 2        a, b ─ to holder 3
//! ```
//!
//! Any two holders have all three pieces. A single holder lacks one piece, without which every key is equally likely,
//! so the sharing relies on no computational assumption. With three holders, this is a complete threshold scheme and
//! needs no field arithmetic.
//!
//! Version 2 of the file also states the end of the embargo, and binds the encrypted part to each holder's pieces.

use super::opening_key::{HolderError, OpeningKey};
use super::{Part, PartError};
use serde::{Deserialize, Serialize};
use tamga_ledger::ids::Digest;
use tamga_ledger::record::UnitId;
use zeroize::{Zeroize as _, Zeroizing};

/// The number of holders.
const HOLDERS: usize = 3;

type Piece = Zeroizing<[u8; 32]>;

/// A unit's part (its secret counts and blinding factors), encrypted so that any two of the three holders can decrypt
/// it.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct SealedPart {
    format: String,
    election: String,
    station: u32,
    unit: u32,
    /// The source of the counts: 0 for scanner batches, 1 for a hand-count protocol.
    basis: u8,
    /// The earliest time at which holders may help to decrypt, in milliseconds since the Unix epoch. Absent in version
    /// 1 of the file format.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    embargo_ms: Option<u64>,
    /// The holders' public encryption keys.
    holders: Vec<Digest>,
    /// For each holder, two of the three pieces of the decryption key. They are encrypted to that holder and
    /// hex-encoded.
    pieces: Vec<String>,
    /// The unit's encrypted counts and blinding factors, in hexadecimal.
    part: String,
}

/// The maximum size of a file with a unit's encrypted counts: the ciphertext in hexadecimal, plus metadata.
pub const SEALED_BYTES_MAX: usize = 2 * super::PART_BYTES_MAX + 4_096;

/// One holder's share of the key to a unit's encrypted counts. Decryption needs the shares of two holders, and one
/// share alone is useless.
#[derive(Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Contribution {
    /// The digest of the encrypted file that this key share helps to decrypt.
    pub sealed: Digest,
    /// The holder's public encryption key.
    holder: Digest,
    /// The two pieces of the decryption key that this holder has, in hexadecimal. The key is split into three pieces.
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

    /// Parses a JSON file with a unit's part (its secret counts), encrypted for the holders.
    ///
    /// # Errors
    /// [`HolderError::Malformed`] if the bytes are not an encrypted part for three holders in a known format.
    pub fn from_json(bytes: &[u8]) -> Result<Self, HolderError> {
        let text = tamga_keys::decode_text(bytes);
        let bytes = text.as_ref().map_or(bytes, |text| text.as_bytes());
        let sealed: Self =
            serde_json::from_slice(bytes).map_err(|_| HolderError::Malformed("this is no sealed part"))?;
        let whole = sealed.holders.len() == HOLDERS && sealed.pieces.len() == HOLDERS;
        if sealed.format == Self::format(sealed.embargo_ms) && whole {
            Ok(sealed)
        } else {
            Err(HolderError::Malformed("this is no sealed part"))
        }
    }

    /// Returns the unit that the encrypted counts belong to.
    const fn unit_id(&self) -> UnitId {
        UnitId { station: self.station, unit: self.unit }
    }

    /// Returns the end of the embargo in Unix milliseconds, or `None` for version 1 of the file format. Holders should
    /// not help to decrypt before this time. [`contribute`](Self::contribute) fails if the value has been tampered
    /// with.
    #[must_use]
    pub const fn embargo_ms(&self) -> Option<u64> {
        self.embargo_ms
    }

    /// Returns the associated data with which each holder's pieces of the key are encrypted.
    fn pieces_associated_data(&self) -> Vec<u8> {
        let mut associated_data = self.associated_data();
        if self.embargo_ms.is_some() {
            associated_data.extend_from_slice(blake3::hash(self.part.as_bytes()).as_bytes());
        }
        associated_data
    }

    /// Returns the file's public metadata, which every ciphertext uses as associated data. This binds the encrypted
    /// pieces of the decryption key to this file.
    fn associated_data(&self) -> Vec<u8> {
        let keys: String = self.holders.iter().map(|key| format!("{key}\n")).collect();
        let Self { election, station, unit, basis, .. } = self;
        let format = Self::format(self.embargo_ms);
        let embargo = self.embargo_ms.map_or_else(String::new, |embargo_ms| format!("{embargo_ms}\n"));
        format!("{format}\n{election}\n{station}/{unit} {basis}\n{keys}{embargo}").into_bytes()
    }

    /// Returns the digest that identifies this encrypted file. Each holder's share of the decryption key refers to the
    /// file by this digest.
    #[must_use]
    pub fn digest(&self) -> Digest {
        let mut hasher = blake3::Hasher::new();
        hasher.update(&self.associated_data()).update(self.part.as_bytes());
        for piece in &self.pieces {
            hasher.update(piece.as_bytes());
        }
        Digest(*hasher.finalize().as_bytes())
    }

    /// Decrypts one holder's share of the key that protects the unit's counts. The shares of two holders are enough to
    /// decrypt the counts.
    ///
    /// # Errors
    /// [`HolderError`] if the part was not encrypted for this key, or was altered.
    pub fn contribute(&self, key: &OpeningKey) -> Result<Contribution, HolderError> {
        let index = self.holders.iter().position(|holder| holder == key.public());
        let index = index.ok_or_else(|| HolderError::Stranger(key.public().to_string()))?;
        let sealed = hex::decode(&self.pieces[index]).map_err(|_| HolderError::NotOpened)?;
        let pieces = hex::encode(&*key.decrypt(&sealed, &self.pieces_associated_data())?);
        Ok(Contribution { sealed: self.digest(), holder: *key.public(), pieces })
    }

    /// Decrypts the unit's secret counts with two holders' pieces of the key.
    ///
    /// # Errors
    /// [`PartError::Malformed`] if the contributions come from the same holder or are for another part, if decryption
    /// fails, or if the content does not match the metadata.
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
            let places = (0..HOLDERS).filter(|index| *index != own);
            for (index, piece) in places.zip(bytes.as_chunks::<32>().0) {
                pieces[index] = Some(Zeroizing::new(*piece));
            }
        }
        let pieces = pieces.map(Option::unwrap_or_default);
        let sealed = hex::decode(&self.part).map_err(|_| refused(HolderError::NotOpened))?;
        let opened = OpeningKey::new(xor_pieces(&pieces)).decrypt(&sealed, &self.associated_data()).map_err(refused)?;
        let part = Part::from_json(&opened)?;
        let same = (part.election.to_string() == self.election)
            && part.unit == self.unit_id()
            && part.basis as u8 == self.basis;
        if same { Ok(part) } else { Err(PartError::Malformed("another unit's part was sealed in it".to_owned())) }
    }
}

fn xor_pieces(pieces: &[Piece; HOLDERS]) -> Piece {
    let mut key: Piece = Zeroizing::new([0; 32]);
    for piece in pieces {
        key.iter_mut().zip(piece.iter()).for_each(|(byte, other)| *byte ^= other);
    }
    key
}

#[cfg(test)]
mod tests {
    use super::*;
    use ed25519_dalek::SigningKey;

    /// A part in each version of the file format, as Tamga 0.5.0 encrypted it for holders 1 to 3.
    const STORED: [&[u8]; 2] = [
        include_bytes!("../../../tests/data/parts/closed.sealed"),
        include_bytes!("../../../tests/data/parts/resumed.sealed"),
    ];

    fn key(holder: u8) -> OpeningKey {
        OpeningKey::from_record_key(&SigningKey::from_bytes(&[holder; 32]))
    }

    #[test]
    fn any_two_holders_decrypt_a_part_but_one_holder_or_a_stranger_cannot() {
        for (stored, counts) in STORED.into_iter().zip([[2, 0, 0, 0, 0], [2, 1, 0, 0, 0]]) {
            let sealed = SealedPart::from_json(stored).unwrap();
            assert_eq!(SealedPart::from_json(&["\u{feff}".as_bytes(), stored].concat()).as_ref(), Ok(&sealed));
            let given = [1, 2, 3].map(|holder| sealed.contribute(&key(holder)).unwrap());
            for (one, other) in [(0, 1), (0, 2), (1, 2), (2, 0)] {
                let part = sealed.open(&given[one], &given[other]).unwrap();
                assert_eq!(part.opening(1).unwrap().counts.as_slice(), counts);
            }
            for (index, alone) in given.iter().enumerate() {
                assert!(sealed.open(alone, alone).is_err());
                // A holder cannot substitute their own pieces for the missing one.
                let mut forged = alone.clone();
                forged.holder = sealed.holders[(index + 1) % HOLDERS];
                assert!(sealed.open(alone, &forged).is_err());
            }
            assert!(matches!(sealed.contribute(&key(4)), Err(HolderError::Stranger(_))));
        }
    }

    #[test]
    fn pieces_decrypt_only_their_own_part() {
        let [mut first, second] = STORED.map(|stored| SealedPart::from_json(stored).unwrap());
        let [one, other] = [1, 2].map(|holder| first.contribute(&key(holder)).unwrap());
        assert!(second.open(&one, &other).is_err());
        first.station = 5;
        assert_eq!(first.contribute(&key(1)), Err(HolderError::NotOpened));
    }
}
