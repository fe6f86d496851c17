//! The secret files of the hand count. The seed of its commitments is in `unit.seed.encrypted`, encrypted for the
//! device's key, unless staff have copied a `unit.seed` into the folder.
//!
//! A folder from rules versions 1 to 3 may also hold the part that opens the commitments, as `unit.hand` or
//! `unit.hand.sealed`. No part is written any more, but a stored one is still handed over. A correction's part has the
//! suffix `.next` until the ledger accepts the correction, because members may give it up.

use super::BallotCount;
use std::io;
use tamga_author::counting::{AuditCode, OpeningKey, UnitSeed, encrypt_to};
use tamga_platform::entropy::random_bytes;
use zeroize::Zeroizing;

const SEED: &str = "unit.seed";
const ENCRYPTED_SEED: &str = "unit.seed.encrypted";
/// Associated data that distinguishes the encrypted seed from other files that are encrypted to the device's key.
const SEED_CONTEXT: &[u8] = b"tamga-unit-seed/v1";
const SEED_BYTES_MAX: u64 = 256;
const PART_FILE_BYTES_MAX: u64 = 16 << 20;

/// A secret file's name and content.
pub(crate) type SecretFile = (&'static str, Zeroizing<Vec<u8>>);

/// The names of the secret files that can open a protocol's commitments. There is one for the current protocol and one
/// for a pending correction. Encrypted and unencrypted files have different names.
struct PartNames {
    current: &'static str,
    next: &'static str,
}

const CLEAR: PartNames = PartNames { current: "unit.hand", next: "unit.hand.next" };
const SEALED: PartNames = PartNames { current: "unit.hand.sealed", next: "unit.hand.sealed.next" };

fn invalid(file: &str, error: impl std::fmt::Display) -> io::Error {
    io::Error::new(io::ErrorKind::InvalidData, format!("{file}: {error}"))
}

impl BallotCount {
    /// Returns the secret seed of the unit's commitments, creating it on first use. A seed that staff have copied into
    /// the folder takes priority.
    pub(super) fn unit_seed(&self) -> io::Result<UnitSeed> {
        Ok(UnitSeed::new(*self.read_seed()?))
    }

    pub(super) fn read_seed(&self) -> io::Result<Zeroizing<[u8; 32]>> {
        let mut bytes = Zeroizing::new([0; 32]);
        let key = OpeningKey::from_record_key(self.context.device_key());
        if let Some(text) = self.store.files().read_if_present(SEED, SEED_BYTES_MAX)? {
            hex::decode_to_slice(text.trim_ascii(), bytes.as_mut_slice())
                .map_err(|_| io::Error::new(io::ErrorKind::InvalidData, "unit.seed has not 64 hexadecimal digits"))?;
        } else if let Some(encrypted) = self.store.files().read_if_present(ENCRYPTED_SEED, SEED_BYTES_MAX)? {
            let plain = key.decrypt(&encrypted, SEED_CONTEXT).map_err(|error| invalid(ENCRYPTED_SEED, error))?;
            *bytes = plain.as_slice().try_into().map_err(|error| invalid(ENCRYPTED_SEED, error))?;
        } else {
            *bytes = random_bytes(self.context.entropy());
            self.write_encrypted_seed(&bytes)?;
        }
        Ok(bytes)
    }

    pub(super) fn write_encrypted_seed(&self, seed: &[u8; 32]) -> io::Result<()> {
        let key = OpeningKey::from_record_key(self.context.device_key());
        let encrypted =
            encrypt_to(key.public(), seed, SEED_CONTEXT, self.context.entropy()).map_err(io::Error::other)?;
        self.store.files().replace(ENCRYPTED_SEED, &encrypted)
    }

    /// Whether the signed protocol has hidden ballots, which a paper audit can only check with the unit's audit code.
    pub(crate) fn needs_audit_code(&self) -> bool {
        let protocol = self.context.day().count.filter(|count| count.is_signed()).and_then(|count| count.protocol());
        !self.has_part() && protocol.is_some_and(|protocol| protocol.cells.iter().any(|cell| cell.papers > 0))
    }

    /// Returns the unit's audit code, for printing. It reveals the hidden counts.
    pub(crate) fn audit_code(&self) -> io::Result<Zeroizing<String>> {
        Ok(AuditCode::new(&self.unit_seed()?, self.context.builder().election(), self.context.unit()).to_text())
    }

    /// Whether the folder holds a part. Its hidden counts are then opened with that file, and have no proofs.
    pub(crate) fn has_part(&self) -> bool {
        let names = [SEALED.current, SEALED.next, CLEAR.current, CLEAR.next];
        names.into_iter().any(|name| self.store.files().contains(name).unwrap_or(false))
    }

    /// Returns the name and content of the file that opens the current protocol's commitments, if there is one.
    pub(crate) fn read_part(&self) -> io::Result<Option<SecretFile>> {
        for name in [SEALED.current, CLEAR.current] {
            if let Some(bytes) = self.store.files().read_if_present(name, PART_FILE_BYTES_MAX)? {
                return Ok(Some((name, bytes)));
            }
        }
        Ok(None)
    }

    /// Deletes the secret file that holds the counts and blinding factors for a pending correction of the protocol.
    /// Called when the members abandon the correction.
    pub(super) fn discard_next_part(&self) -> io::Result<()> {
        self.store.files().remove_if_present(CLEAR.next)?;
        self.store.files().remove_if_present(SEALED.next)
    }

    /// Replaces the current protocol's secret file of counts and blinding factors with the file for the corrected
    /// protocol. This function can safely be called again after a crash.
    pub(super) fn promote_next_part(&self) -> io::Result<()> {
        for (names, other) in [(CLEAR, SEALED), (SEALED, CLEAR)] {
            if self.store.files().contains(names.next)? {
                self.store.files().remove_if_present(other.current)?;
                self.store.files().rename(names.next, names.current)?;
            }
        }
        Ok(())
    }
}
