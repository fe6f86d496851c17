//! Names and phone numbers, encrypted to the coordinators' links.
//!
//! Each coordinator's private key is derived from the token in their link, which the inbox does not store. A seized
//! disk therefore reveals no contact, and the server still starts without a passphrase. Somebody who controls the
//! running server can take the token from a coordinator's next request.
//!
//! Each batch of new links adds one file for each coordinator. Files are never rewritten, so that erasing one
//! overwrites the only version.

use crate::images::erase_files;
use crate::inbox::CONTACTS_FOLDER;
use crate::{Inbox, InboxError};
use ed25519_dalek::SigningKey;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use std::io;
use std::path::Path;
use tamga_author::counting::{OpeningKey, encrypt_to};
use tamga_ledger::ids::Digest;
use tamga_platform::disk::Disk;
use tamga_verify::stored::{StoredError, StoredFile};
use zeroize::Zeroizing;

const CONTEXT: &str = "tamga 2026-12 inbox contacts";

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Contact {
    pub(crate) name: String,
    pub(crate) phone: String,
}

/// Contact details, by the number of the person's link.
pub(crate) type Contacts = BTreeMap<u32, Contact>;

pub(crate) fn derive_key(token: &str) -> OpeningKey {
    OpeningKey::from_record_key(&SigningKey::from_bytes(&blake3::derive_key(CONTEXT, token.as_bytes())))
}

pub(crate) fn is_for_reader(file_name: &str, reader: u32) -> bool {
    file_name.starts_with(&format!("{reader}-"))
}

/// Erases all names and phone numbers in an inbox's folder, without opening the inbox.
pub fn erase_contacts(disk: &dyn Disk, folder: &Path) -> Result<(), InboxError> {
    if !Inbox::exists(disk, folder) {
        return Err(InboxError::NoInbox { folder: folder.display().to_string() });
    }
    erase_files(disk, &folder.join(CONTACTS_FOLDER), |_| true)?;
    Ok(())
}

impl Inbox {
    /// Stores the contact details of the batch that begins with link number `first`, for one coordinator.
    pub(crate) fn write_contacts(&self, reader: u32, key: &Digest, first: u32, contacts: &Contacts) -> io::Result<()> {
        let plain = Zeroizing::new(serde_json::to_vec(contacts)?);
        let encrypted = encrypt_to(key, &plain, CONTEXT.as_bytes(), &*self.platform().entropy);
        // An empty batch is written too, to replace what a crash may have left for the same numbers.
        let path = self.folder().join(CONTACTS_FOLDER).join(format!("{reader}-{first}"));
        self.disk().replace(&path, &encrypted.map_err(io::Error::other)?)
    }

    /// Decrypts the contact details that are stored for a coordinator's link.
    pub(crate) fn read_contacts(&self, token: &str) -> Result<Contacts, InboxError> {
        Ok(self.read_contacts_and_faults(token)?.0)
    }

    /// Also returns an error for each unusable file. Such a file costs its names, but must not lock the coordinator
    /// out of the pages.
    pub(crate) fn read_contacts_and_faults(&self, token: &str) -> Result<(Contacts, Vec<StoredError>), InboxError> {
        let reader = self.find_link(token)?.id;
        let key = derive_key(token);
        let folder = self.folder().join(CONTACTS_FOLDER);
        let mut contacts = Contacts::new();
        let mut faults = Vec::new();
        let decode =
            |bytes: Vec<u8>| serde_json::from_slice::<Contacts>(&key.decrypt(&bytes, CONTEXT.as_bytes()).ok()?).ok();
        // A name with an extension is a file that was being written or erased.
        for name in self.disk().list(&folder)?.iter().filter(|name| is_for_reader(name, reader) && !name.contains('.'))
        {
            match StoredFile::new(self.disk(), folder.join(name)).read_with(decode) {
                Ok(batch) => contacts.extend(batch.into_iter().flatten()),
                Err(fault) => faults.push(fault),
            }
        }
        Ok((contacts, faults))
    }
}
