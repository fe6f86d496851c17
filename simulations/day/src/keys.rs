//! Keys of the simulated authors: devices, scanners, members of precinct commissions, and the registry.
//!
//! They all derive from this run's secret seeds, so that twenty thousand keys need no table. A real commission
//! generates each key where it is used.

use ed25519_dalek::SigningKey;
use tamga_author::author::Grant;
use tamga_author::counting::UnitSeed;
use tamga_author::registry::{CommissionKey, RegistryKey};
use tamga_ledger::ids::ElectionId;
use tamga_ledger::kinds::{HolderClass, KeyGrant, territory_scope};
use tamga_ledger::record::{Scope, UnitId};
use tamga_platform::entropy::{Entropy, random_bytes};

/// The number of members of a precinct commission.
pub const MEMBERS: u32 = 5;
/// The number of members who must sign a precinct commission's record.
pub const MEMBER_QUORUM: u32 = 3;

const CONTEXT: &str = "tamga 2025 simulated author keys v1";

/// The keys of everyone who signs records in one simulation run.
pub struct AuthorKeys {
    /// The seed of the signing keys, which carry over to a second round.
    signing_seed: [u8; 32],
    /// The seed from which voter tags and blinding factors are derived. It differs in each round of the election.
    round_seed: [u8; 32],
}

fn derive(seed: &[u8; 32], purpose: &str, station: u32, number: u32) -> [u8; 32] {
    let mut hasher = blake3::Hasher::new_derive_key(CONTEXT);
    hasher.update(seed).update(purpose.as_bytes()).update(&[0]);
    hasher.update(&station.to_be_bytes()).update(&number.to_be_bytes());
    *hasher.finalize().as_bytes()
}

impl std::fmt::Debug for AuthorKeys {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str("AuthorKeys(secret)")
    }
}

impl AuthorKeys {
    /// Generates new random keys.
    #[must_use]
    pub fn new(entropy: &dyn Entropy) -> Self {
        Self { signing_seed: random_bytes(entropy), round_seed: random_bytes(entropy) }
    }

    /// Returns the keys of a second round: the same signing keys, with fresh tag keys and unit seeds.
    pub(crate) fn next_round(&self, entropy: &dyn Entropy) -> Self {
        Self { signing_seed: self.signing_seed, round_seed: random_bytes(entropy) }
    }

    fn secret(&self, purpose: &str, station: u32, number: u32) -> [u8; 32] {
        derive(&self.round_seed, purpose, station, number)
    }

    fn key(&self, purpose: &str, station: u32, number: u32) -> SigningKey {
        SigningKey::from_bytes(&derive(&self.signing_seed, purpose, station, number))
    }

    /// Returns the delegated key of one member of an audit board.
    pub(crate) fn board_member(&self, board: u32, member: u32) -> SigningKey {
        SigningKey::from_bytes(&self.secret("audit board", board, member))
    }

    /// Returns the registry's signing key.
    #[must_use]
    pub fn registry(&self) -> SigningKey {
        self.key("registry", 0, 0)
    }

    /// Returns both halves of the key from which voter tags are derived.
    #[must_use]
    pub fn tags(&self) -> (RegistryKey, CommissionKey) {
        (
            RegistryKey::new(self.secret("tags, registry", 0, 0)),
            CommissionKey::new(self.secret("tags, commission", 0, 0)),
        )
    }

    /// Returns the key of the identification device in a station's polling room.
    #[must_use]
    pub fn device(&self, station: u32) -> SigningKey {
        self.device_in(UnitId { station, unit: 1 })
    }

    pub(crate) fn device_in(&self, unit: UnitId) -> SigningKey {
        self.key("device", unit.station, unit.unit - 1)
    }

    /// Returns the key of a station's ballot scanner.
    #[must_use]
    pub fn scanner(&self, station: u32) -> SigningKey {
        self.key("scanner", station, 0)
    }

    /// Returns the keys of the members who sign for a station. The same members form the quorum throughout the
    /// simulated day.
    #[must_use]
    pub fn members(&self, station: u32) -> Vec<SigningKey> {
        (0..MEMBER_QUORUM).map(|number| self.key("member", station, number)).collect()
    }

    /// Returns the seed from which the blinding factors of a station's polling room are derived.
    #[must_use]
    pub fn unit_seed(&self, station: u32) -> UnitSeed {
        self.seed_in(UnitId { station, unit: 1 })
    }

    pub(crate) fn seed_in(&self, unit: UnitId) -> UnitSeed {
        UnitSeed::new(self.unit_seed_bytes(unit))
    }

    /// Returns the secret seed from which a unit derives its blinding factors, as raw bytes. Ballot secrecy tests
    /// use this to simulate a leak. A real seed never leaves its sealed envelope.
    #[must_use]
    pub fn unit_seed_bytes(&self, unit: UnitId) -> [u8; 32] {
        self.secret("unit seed", unit.station, unit.unit - 1)
    }

    /// Returns the requests to register a station's keys: its device, its scanner and its members.
    #[must_use]
    pub fn station_grants(&self, election: &ElectionId, station: u32) -> Vec<KeyGrant> {
        let room = UnitId { station, unit: 1 };
        let grant = |class, scope, key: &SigningKey| Grant::new(class, scope).possess(election, key);
        let mut grants = vec![
            self.device_grant(election, room),
            grant(HolderClass::Scanner, Scope::Unit(room), &self.scanner(station)),
        ];
        grants.extend((0..MEMBERS).map(|number| {
            let member = self.key("member", station, number);
            grant(HolderClass::Member, Scope::Station(station), &member)
        }));
        grants
    }

    /// Returns the request to register the key of a unit's device.
    pub(crate) fn device_grant(&self, election: &ElectionId, unit: UnitId) -> KeyGrant {
        Grant::new(HolderClass::Device, Scope::Unit(unit)).possess(election, &self.device_in(unit))
    }

    /// Returns the request to register the registry's key.
    #[must_use]
    pub fn registry_grant(&self, election: &ElectionId) -> KeyGrant {
        Grant::new(HolderClass::Registry, Scope::Election).possess(election, &self.registry())
    }

    /// Returns the key of a territorial commission.
    pub(crate) fn territory(&self, number: u32) -> SigningKey {
        self.key("territory", 0, number)
    }

    /// Returns the request to register a territorial commission's key.
    pub(crate) fn territory_grant(&self, election: &ElectionId, number: u32) -> KeyGrant {
        Grant::new(HolderClass::Territorial, territory_scope(number)).possess(election, &self.territory(number))
    }
}
