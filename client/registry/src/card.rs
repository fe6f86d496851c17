//! A device's card: the public details that the registry needs before election day.

use ed25519_dalek::SigningKey;
use serde::{Deserialize, Serialize};
use tamga_author::counting::OpeningKey;
use tamga_ledger::ids::{Digest, PublicKey, Signature};
use tamga_ledger::record::UnitId;
use tamga_ledger::sign::{self, Domain};

/// Maximum size of a card file.
pub const CARD_BYTES_MAX: u64 = 4_096;

/// A device's station, unit and public keys. The card is signed with the device's record key, which the commission
/// registers.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct StationCard {
    format: String,
    /// The device's station.
    pub station: u32,
    /// The device's unit within the station.
    pub unit: u32,
    /// The key that signs identifications.
    pub record_key: PublicKey,
    /// The key to which the station's offline voter list is encrypted.
    pub opening_key: Digest,
    /// The SHA-256 of the TLS public key that the device presents to the registry.
    pub tls_spki_sha256: Digest,
    /// The desk's number, if the device is not the first in its polling room.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    desk: Option<u32>,
    proof: Signature,
}

/// The error for a file that is not a validly signed card.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error, tamga_message::ToMessage)]
#[error_code("station_card")]
#[error("this is not a device card, or it was altered; create it again with tamga station card")]
pub struct CardInvalid;

impl StationCard {
    const FORMAT: &str = "tamga-station-card/v1";

    /// Creates and signs the card for the device that holds the signing key `record`.
    #[must_use]
    pub fn make(unit: UnitId, record: &SigningKey, tls_spki_sha256: Digest) -> Self {
        Self::for_desk(unit, 1, record, tls_spki_sha256)
    }

    /// Like [`make`](Self::make), for one of a polling room's desks, which are numbered from 1.
    #[must_use]
    pub fn for_desk(unit: UnitId, desk: u32, record: &SigningKey, tls_spki_sha256: Digest) -> Self {
        let mut card = Self {
            format: Self::FORMAT.to_owned(),
            station: unit.station,
            unit: unit.unit,
            record_key: sign::public_key(record),
            opening_key: *OpeningKey::from_record_key(record).public(),
            tls_spki_sha256,
            desk: (desk > 1).then_some(desk),
            proof: Signature([0; 64]),
        };
        card.proof = sign::sign(record, Domain::Card, card.text().as_bytes());
        card
    }

    /// Parses a card and verifies its signature.
    ///
    /// # Errors
    /// [`CardInvalid`] if the format or the signature is wrong.
    pub fn from_json(bytes: &[u8]) -> Result<Self, CardInvalid> {
        let card: Self = serde_json::from_slice(bytes).map_err(|_| CardInvalid)?;
        if card.is_valid() { Ok(card) } else { Err(CardInvalid) }
    }

    /// Whether the card has the right format and is signed with its own record key.
    #[must_use]
    pub fn is_valid(&self) -> bool {
        self.format == Self::FORMAT && sign::verify(&self.record_key, Domain::Card, self.text().as_bytes(), &self.proof)
    }

    /// Returns the device's unit.
    #[must_use]
    pub const fn unit_id(&self) -> UnitId {
        UnitId { station: self.station, unit: self.unit }
    }

    /// Returns the number of the device's desk, from 1.
    #[must_use]
    pub fn desk(&self) -> u32 {
        self.desk.unwrap_or(1).max(1)
    }

    fn text(&self) -> String {
        let Self { station, unit, record_key, opening_key, tls_spki_sha256, .. } = self;
        let desk = self.desk.map(|desk| format!("desk {desk}\n")).unwrap_or_default();
        format!("station {station}/{unit}\nrecord {record_key}\nopens {opening_key}\ntls {tls_spki_sha256}\n{desk}")
    }
}
