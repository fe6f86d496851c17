//! Names, phone numbers and callers' notes, encrypted to each coordinator and to the callers of their region.
//!
//! Each reader's private key is derived from a secret that only their credentials open (see `access`). A seized disk
//! therefore reveals no contact, and the server still starts without a passphrase. Somebody who controls the running
//! server can take the token from a reader's next request.
//!
//! Each batch of new links adds one file for each reader. Those files are never rewritten, so that erasing one
//! overwrites the only version. Each note is a file too.

use crate::images::erase_files;
use crate::inbox::CONTACTS_FOLDER;
use crate::people::People;
use crate::{Inbox, InboxError, Person, Role};
use ed25519_dalek::SigningKey;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use std::io;
use std::path::Path;
use tamga_author::counting::{OpeningKey, encrypt_to};
use tamga_ledger::ids::Digest;
use tamga_platform::disk::Disk;
use tamga_platform::stored::{StoredError, StoredFile};
use zeroize::Zeroizing;

const CONTEXT: &str = "tamga 2026-12 inbox contacts";
/// The name of a note's file is the reader's number, this text and the station's number.
const NOTE_INFIX: &str = "-note-";

#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Contact {
    pub(crate) name: String,
    pub(crate) phone: String,
}

/// Contact details, by the number of the person's link.
pub(crate) type Contacts = BTreeMap<u32, Contact>;

pub(crate) fn derive_key(secret: &[u8]) -> OpeningKey {
    OpeningKey::from_record_key(&SigningKey::from_bytes(&blake3::derive_key(CONTEXT, secret)))
}

pub(crate) fn decrypt(key: &OpeningKey, bytes: &[u8]) -> Option<Zeroizing<Vec<u8>>> {
    key.decrypt(bytes, CONTEXT.as_bytes()).ok()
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
    pub(crate) fn encrypt(&self, key: &Digest, plain: &[u8]) -> io::Result<Vec<u8>> {
        encrypt_to(key, plain, CONTEXT.as_bytes(), &*self.platform().entropy).map_err(io::Error::other)
    }

    /// Stores what `reader` may know of the batch that begins with link number `first`.
    pub(crate) fn write_contacts(
        &self,
        reader: &Person,
        people: &People,
        first: u32,
        contacts: &Contacts,
    ) -> io::Result<()> {
        let Some(key) = &reader.contact_key else { return Ok(()) };
        let is_in_region = |person: &Person| person.stations.iter().any(|one| reader.covers(*one, self.election()));
        let may_know = |id: u32| reader.role == Role::Coordinator || people.get(id).is_some_and(is_in_region);
        let contacts: BTreeMap<_, _> = contacts.iter().filter(|(id, _)| may_know(**id)).collect();
        let plain = Zeroizing::new(serde_json::to_vec(&contacts)?);
        // An empty batch is written too, to replace what a crash may have left for the same numbers.
        let path = self.folder().join(CONTACTS_FOLDER).join(format!("{}-{first}", reader.id));
        self.disk().replace(&path, &self.encrypt(key, &plain)?)
    }

    /// Stores a station's note, if `reader` may know it.
    pub(crate) fn write_note(&self, reader: &Person, station: u32, note: &str) -> io::Result<()> {
        let Some(key) = reader.contact_key.filter(|_| reader.covers(station, self.election())) else { return Ok(()) };
        let path = self.folder().join(CONTACTS_FOLDER).join(format!("{}{NOTE_INFIX}{station}", reader.id));
        self.disk().replace(&path, &self.encrypt(&key, note.as_bytes())?)
    }

    /// Decrypts the notes that a token's holder can read, by station. A damaged note names its file instead.
    pub(crate) fn read_notes(&self, token: &str) -> Result<BTreeMap<u32, String>, InboxError> {
        let (reader, secret) = self.open_secret(token)?;
        let key = derive_key(&secret);
        let folder = self.folder().join(CONTACTS_FOLDER);
        let prefix = format!("{reader}{NOTE_INFIX}");
        let read = |name: &String| {
            let station: u32 = name.strip_prefix(&prefix)?.parse().ok()?;
            let decode = |bytes: Vec<u8>| String::from_utf8(decrypt(&key, &bytes)?.to_vec()).ok();
            let note = StoredFile::new(self.disk(), folder.join(name)).read_with(decode).transpose()?;
            Some((station, note.unwrap_or_else(|fault| fault.to_string())))
        };
        Ok(self.disk().list(&folder)?.iter().filter_map(read).collect())
    }

    /// Copies another inbox's contact details, which stay encrypted. Its notes are about another night.
    pub(crate) fn copy_contacts(&self, from: &Self) -> Result<(), InboxError> {
        let [source, target] = [from, self].map(|inbox| inbox.folder().join(CONTACTS_FOLDER));
        for name in from.disk().list(&source)?.iter().filter(|name| is_batch(name)) {
            if let Some(bytes) = StoredFile::new(from.disk(), source.join(name)).read()? {
                self.disk().replace(&target.join(name), &bytes)?;
            }
        }
        Ok(())
    }

    /// Decrypts the contact details that are stored for a token's holder.
    pub(crate) fn read_contacts(&self, token: &str) -> Result<Contacts, InboxError> {
        Ok(self.read_contacts_and_faults(token)?.0)
    }

    /// Also returns an error for each unusable file. Such a file costs its names, but must not lock the coordinator
    /// out of the pages.
    pub(crate) fn read_contacts_and_faults(&self, token: &str) -> Result<(Contacts, Vec<StoredError>), InboxError> {
        let (reader, secret) = self.open_secret(token)?;
        let key = derive_key(&secret);
        let folder = self.folder().join(CONTACTS_FOLDER);
        let mut contacts = Contacts::new();
        let mut faults = Vec::new();
        let decode = |bytes: Vec<u8>| serde_json::from_slice::<Contacts>(&decrypt(&key, &bytes)?).ok();
        for name in self.disk().list(&folder)?.iter().filter(|name| is_for_reader(name, reader) && is_batch(name)) {
            match StoredFile::new(self.disk(), folder.join(name)).read_with(decode) {
                Ok(batch) => contacts.extend(batch.into_iter().flatten()),
                Err(fault) => faults.push(fault),
            }
        }
        Ok((contacts, faults))
    }
}

/// Returns whether a file holds contact details. A name with an extension is a file that was being written or erased.
fn is_batch(name: &str) -> bool {
    !name.contains('.') && !name.contains(NOTE_INFIX)
}
