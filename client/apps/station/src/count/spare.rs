//! Prepares a spare computer: gives it the members' key files, the unit's seed and the holders.
//!
//! ```text
//! spare:   shows its code ─────────────────────────────────────► reads the file
//! desk 1:        a majority types it and signs ─► writes the file
//! ```
//!
//! The code encrypts and authenticates the file. The spare stores the content under its device key, and each member's
//! key stays under their passphrase as well.

use super::BallotCount;
use crate::storage::{SharedMember, SpareFile};
use std::io;
use tamga_platform::entropy::random_bytes;

const HEADER: &[u8] = b"tamga spare file v1\n";
/// The number of a code's digits that hold the secret, which is about 106 bits. Four check digits follow.
const SECRET_DIGITS: usize = 32;

/// A spare computer's code, with correct check digits.
pub(crate) struct SpareCode(String);

impl SpareCode {
    pub(crate) fn as_str(&self) -> &str {
        &self.0
    }
}

impl BallotCount {
    /// Returns the code that this computer shows as a spare. It changes with each file that is read, so that a file
    /// left on a drive cannot be opened with the code on the screen.
    pub(crate) fn spare_code(&self) -> SpareCode {
        let mut hasher = blake3::Hasher::new_derive_key("tamga 2026 spare code v1");
        hasher.update(self.context.device_key().as_bytes()).update(&self.context.builder().election().0);
        hasher.update(&self.context.spare().files_read.to_be_bytes());
        let mut bytes = [0; 16];
        hasher.finalize_xof().fill(&mut bytes);
        let secret = u128::from_be_bytes(bytes) % 10_u128.pow(SECRET_DIGITS as u32);
        self.add_check_digits(&format!("{secret:0SECRET_DIGITS$}"))
    }

    /// Returns `None` if the code is mistyped, or is from another unit or election.
    pub(crate) fn parse_spare_code(&self, typed: &str) -> Option<SpareCode> {
        let digits: String = typed.chars().filter(char::is_ascii_digit).collect();
        Some(self.add_check_digits(digits.get(..SECRET_DIGITS)?)).filter(|code| code.0 == digits)
    }

    fn add_check_digits(&self, secret: &str) -> SpareCode {
        let checked =
            format!("{} {} {secret}", self.context.builder().election(), self.context.unit().format_numbers());
        let [high, low, ..] = blake3::derive_key("tamga 2026 spare code check v1", checked.as_bytes());
        SpareCode(format!("{secret}{:04}", u16::from_be_bytes([high, low]) % 10_000))
    }

    /// Returns the file for the spare that shows `code`. The seed in it reveals the hidden counts, so the caller must
    /// have checked that a majority of the members agrees.
    pub(crate) fn write_spare_file(&self, code: &SpareCode, members: Vec<SharedMember>) -> io::Result<Vec<u8>> {
        let seed = *self.read_seed()?;
        let mut link: [u8; 32] = random_bytes(self.context.entropy());
        self.context.update_spare(|spare| {
            link = *spare.link.get_or_insert(link);
            spare.members.clone_from(&members);
        })?;
        let holders = self.context.saved_holders().map(|(leaf, record)| (leaf, record.into()));
        self.context.encrypt_transfer(HEADER, code.as_str(), &SpareFile { link, members, seed, holders })
    }

    /// Reads desk 1's file at a spare that has not taken over. Returns `false` if the file is not for this computer.
    pub(crate) fn read_spare_file(&self, bytes: &[u8]) -> io::Result<bool> {
        let file = self.context.decrypt_transfer::<SpareFile>(HEADER, self.spare_code().as_str(), bytes);
        let Some(file) = file.filter(|_| self.context.is_further()) else { return Ok(false) };
        self.write_encrypted_seed(&file.seed)?;
        if let Some((leaf, record)) = &file.holders {
            self.context.save_holders(*leaf, record)?;
        }
        // This comes last, so that a spare is never shown as ready without the seed.
        self.context.update_spare(|spare| {
            spare.link = Some(file.link);
            spare.members = file.members;
            spare.files_read += 1;
        })?;
        Ok(true)
    }
}
