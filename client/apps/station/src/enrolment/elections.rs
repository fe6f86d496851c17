//! Lets one computer serve several elections, such as two rounds or a correction, with a separate folder for each.
//!
//! | path | contents |
//! |---|---|
//! | the station's folder | the first election's files |
//! | `election-N/` | the files of the computer's Nth election, from 2 |
//! | `current-election` | the number of the election that the program opens; 1 if the file is missing |
//!
//! Switching only replaces `current-election`, atomically. No election's files are moved or deleted, so members can
//! always return to an earlier election, for example to correct its protocol.

use super::folder::Folder;
use std::num::NonZeroU32;
use tamga_enrolment::EnrolmentError;
use tamga_ledger::ids::ElectionId;

const CURRENT_FILE: &str = "current-election";
const CURRENT_BYTES_MAX: u64 = 64;

impl Folder {
    /// Reads the number of the election that the program should open. The elections stored on this computer are
    /// numbered from 1.
    pub(super) fn read_current_election(&self) -> Result<NonZeroU32, EnrolmentError> {
        let Some(bytes) = self.read(CURRENT_FILE, CURRENT_BYTES_MAX)? else { return Ok(NonZeroU32::MIN) };
        String::from_utf8_lossy(&bytes).trim().parse().map_err(|_| self.damaged(CURRENT_FILE))
    }

    pub(super) fn write_current_election(&self, number: NonZeroU32) -> Result<(), EnrolmentError> {
        self.write(CURRENT_FILE, format!("{number}\n").as_bytes())
    }

    /// Returns the first number above `after` whose folder belongs to the ledger `id`, or has no keys yet.
    pub(super) fn find_later_election(&self, after: NonZeroU32, id: &ElectionId) -> Result<NonZeroU32, EnrolmentError> {
        let mut number = after.saturating_add(1);
        while self.open_election(number)?.read_settings()?.is_some_and(|file| file.settings.election != *id) {
            number = number.checked_add(1).ok_or_else(|| self.damaged(CURRENT_FILE))?;
        }
        Ok(number)
    }

    /// Returns the folder of the election with this number, and creates it if it is missing.
    pub(super) fn open_election(&self, number: NonZeroU32) -> Result<Self, EnrolmentError> {
        if number == NonZeroU32::MIN {
            return Ok(self.clone());
        }
        let path = self.path.join(format!("election-{number}"));
        self.disk.create_dir_all(&path).map_err(EnrolmentError::in_file(&path))?;
        Ok(Self { path, ..self.clone() })
    }
}
