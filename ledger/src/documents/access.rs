//! The layout of an encrypted file, a party's permission to fetch it, and a node's statement that it has stored files.

use super::DocumentError;
use crate::codec;
use crate::ids::{Digest, ElectionId, KeyId, PublicKey, Signature};
use crate::sign::{self, Domain};
use ed25519_dalek::SigningKey;

pub(super) const MAGIC: &[u8] = b"TAMGA/EN";
const TAG_BYTES: usize = 16;
const SLOT_BYTES: usize = KeyId::LEN + WRAPPED_KEY_BYTES;

/// The most keys to which one document can be encrypted.
pub const PARTIES_MAX: usize = 32;
/// The size of the content key once it is encrypted to one party: an ephemeral key, the content key and a tag.
pub(crate) const WRAPPED_KEY_BYTES: usize = 32 + 32 + TAG_BYTES;

/// The parts of an encrypted file.
#[derive(Debug, Clone, Copy)]
pub struct EncryptedFile<'a> {
    /// Everything before the ciphertext: the magic, the number of parties, and each party's key id and wrapped key.
    pub header: &'a [u8],
    /// The encrypted content with its tag.
    pub ciphertext: &'a [u8],
}

impl<'a> EncryptedFile<'a> {
    /// Splits an encrypted file into its parts.
    ///
    /// # Errors
    /// [`DocumentError::Damaged`] if the file does not have this layout.
    pub fn parse(file: &'a [u8]) -> Result<Self, DocumentError> {
        let parties = file.strip_prefix(MAGIC).and_then(<[u8]>::first).map(|parties| usize::from(*parties));
        let parties = parties.filter(|parties| (1..=PARTIES_MAX).contains(parties));
        match parties.and_then(|parties| file.split_at_checked(MAGIC.len() + 1 + parties * SLOT_BYTES)) {
            Some((header, ciphertext)) if ciphertext.len() > TAG_BYTES => Ok(Self { header, ciphertext }),
            _ => Err(DocumentError::Damaged),
        }
    }

    /// Encodes the header for these parties.
    ///
    /// # Errors
    /// [`DocumentError::Parties`] if there are none or too many.
    pub fn encode_header(parties: &[(KeyId, [u8; WRAPPED_KEY_BYTES])]) -> Result<Vec<u8>, DocumentError> {
        if !(1..=PARTIES_MAX).contains(&parties.len()) {
            return Err(DocumentError::Parties);
        }
        let slots = parties.iter().flat_map(|(id, wrapped)| id.0.iter().chain(wrapped));
        Ok(MAGIC.iter().chain(&[parties.len() as u8]).chain(slots).copied().collect())
    }

    /// Returns the content key as it is encrypted to `party`, or `None` if that key is not a party.
    #[must_use]
    pub fn wrapped_key(&self, party: &KeyId) -> Option<&'a [u8]> {
        self.header.get(MAGIC.len() + 1..)?.chunks(SLOT_BYTES).find_map(|slot| slot.strip_prefix(&party.0))
    }
}

/// A party's permission to fetch one encrypted file. Nodes ask for it so that outsiders cannot collect ciphertexts and
/// wait for a key to leak. It never expires, but only nodes see it, and they have the file already.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct AccessToken {
    /// The party's key.
    pub key: PublicKey,
    /// The party's signature over the election's id and the file's digest.
    pub signature: Signature,
}

impl AccessToken {
    /// Signs the permission to fetch the file with this digest.
    #[must_use]
    pub fn sign(key: &SigningKey, election: &ElectionId, digest: &Digest) -> Self {
        let signature = sign::sign(key, Domain::DocumentAccess, &codec::encode(&(election, digest)));
        Self { key: sign::public_key(key), signature }
    }

    /// Returns whether one of the parties to `file`, which has this digest, signed the token.
    #[must_use]
    pub fn permits(&self, election: &ElectionId, digest: &Digest, file: &[u8]) -> bool {
        EncryptedFile::parse(file).is_ok_and(|file| file.wrapped_key(&self.key.id()).is_some())
            && sign::verify(&self.key, Domain::DocumentAccess, &codec::encode(&(election, digest)), &self.signature)
    }
}

/// Returns the message that a node signs, in [`Domain::FilesStored`], once it has all these files on disk.
#[must_use]
pub fn stored_message(election: &ElectionId, node: u32, files: &[Digest]) -> Vec<u8> {
    codec::encode(&(election, node, files))
}
