//! Derives voter tags by hashing the personal number under two keys, separately for each election.
//!
//! ```text
//! blinded = BLAKE3 keyed with the registry's key
//!           over "tamga 2025 voter tag registry v1\n"   ‖ election id ‖ 14 digits
//! tag     = BLAKE3 keyed with the commission's key
//!           over "tamga 2025 voter tag commission v1\n" ‖ election id ‖ blinded
//! ```
//!
//! There are only about 6·10⁹ possible personal numbers, so an unkeyed hash could be brute-forced in seconds. With two
//! keys, neither holder alone can compute tags or test guesses. The steps can run in separate places: the commission
//! sees only `blinded`, and the registry need not hold the commission's key. Both keys are destroyed after the appeals,
//! and then not even the registry can link a tag to a person.

use super::number::PersonalNumber;
use std::fmt;
use tamga_ledger::ids::{Digest, ElectionId, Tag};
use zeroize::Zeroize as _;

const CODE_CHECK_CONTEXT: &str = "tamga 2027 voter code check v1";

macro_rules! tag_key {
    ($(#[$doc:meta])* $name:ident) => {
        $(#[$doc])*
        #[derive(Clone, PartialEq, Eq)]
        pub struct $name([u8; 32]);

        impl $name {
            /// Creates a key from 32 uniformly random bytes.
            #[must_use]
            pub const fn new(bytes: [u8; 32]) -> Self {
                Self(bytes)
            }
        }

        impl Drop for $name {
            fn drop(&mut self) {
                self.0.zeroize();
            }
        }

        impl fmt::Debug for $name {
            fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
                f.write_str(concat!(stringify!($name), "(secret)"))
            }
        }
    };
}

tag_key!(
    /// The registry's key, used in the first of the two hashing steps that derive a voter's tag.
    RegistryKey
);
tag_key!(
    /// The commission's key, used in the second of the two hashing steps that derive a voter's tag.
    CommissionKey
);

const REGISTRY_DOMAIN: &[u8] = b"tamga 2025 voter tag registry v1\n";
const COMMISSION_DOMAIN: &[u8] = b"tamga 2025 voter tag commission v1\n";
const FINGERPRINT_DOMAIN: &[u8] = b"tamga 2025 tag key fingerprint v1\n";
const LIST_KEY_DOMAIN: &[u8] = b"tamga 2025 offline list key v1\n";

impl RegistryKey {
    /// Computes a keyed hash of the personal number, as the first step in deriving a voter's tag. The hash is safe to
    /// show to the commission.
    #[must_use]
    pub fn blind(&self, election: &ElectionId, number: &PersonalNumber) -> [u8; 32] {
        keyed_hash(&self.0, REGISTRY_DOMAIN, election, number.digits())
    }
}

impl CommissionKey {
    /// Computes a voter's tag from `blinded`, the intermediate hash that was made with the registry's tag key.
    #[must_use]
    pub fn tag(&self, election: &ElectionId, blinded: &[u8; 32]) -> Tag {
        Tag(keyed_hash(&self.0, COMMISSION_DOMAIN, election, blinded))
    }
}

fn keyed_hash(key: &[u8; 32], domain: &[u8], election: &ElectionId, value: &[u8]) -> [u8; 32] {
    *blake3::Hasher::new_keyed(key).update(domain).update(election.as_ref()).update(value).finalize().as_bytes()
}

/// Both tag keys of an election: the registry's and the commission's. The two keys may be kept together only in special
/// cases, such as in a rehearsal or on a physically sealed device at the registry.
#[derive(Debug, Clone)]
pub struct TagKeys {
    election: ElectionId,
    registry: RegistryKey,
    commission: CommissionKey,
}

impl TagKeys {
    /// Binds the registry's and the commission's tag keys to an election.
    #[must_use]
    pub const fn new(election: ElectionId, registry: RegistryKey, commission: CommissionKey) -> Self {
        Self { election, registry, commission }
    }

    /// Returns the id of the election that the keys are bound to.
    #[must_use]
    pub const fn election(&self) -> &ElectionId {
        &self.election
    }

    /// Returns a public value that identifies the two tag keys and the election. It does not help to compute any tag.
    #[must_use]
    pub fn fingerprint(&self) -> Digest {
        let first = keyed_hash(&self.registry.0, FINGERPRINT_DOMAIN, &self.election, &[]);
        Digest(keyed_hash(&self.commission.0, FINGERPRINT_DOMAIN, &self.election, &first))
    }

    /// Derives the secret key of a station's offline voter list. It reveals nothing about the tag keys, and every
    /// instance of the registry derives the same one.
    #[must_use]
    pub fn offline_list_key(&self, station: u32) -> [u8; 32] {
        let first = keyed_hash(&self.registry.0, LIST_KEY_DOMAIN, &self.election, &station.to_be_bytes());
        keyed_hash(&self.commission.0, LIST_KEY_DOMAIN, &self.election, &first)
    }

    /// Computes the voter's tag, using both the registry's and the commission's key.
    #[must_use]
    pub fn tag(&self, number: &PersonalNumber) -> Tag {
        self.commission.tag(&self.election, &self.registry.blind(&self.election, number))
    }
}

/// Returns the code that the registry gives a voter: the tag and four check bytes, in groups of four digits.
///
/// Every tag but a voter's own is absent from the list of admitted voters. The check covers the election too, so that
/// neither a typing error nor the code of another round passes for proof that nobody voted in the voter's name.
#[must_use]
pub fn voter_code(election: &ElectionId, tag: &Tag) -> String {
    let check = blake3::Hasher::new_derive_key(CODE_CHECK_CONTEXT).update(&election.0).update(&tag.0).finalize();
    let bytes: Vec<u8> = tag.0.iter().chain(check.as_bytes().iter().take(4)).copied().collect();
    bytes.as_chunks::<2>().0.iter().map(|[high, low]| format!("{high:02x}{low:02x}")).collect::<Vec<_>>().join(" ")
}
