//! Personal links, and erasing what is known about their holders.
//!
//! A link carries a random token, of which the inbox keeps only a hash. The list of links is a file of its own, not a
//! part of the journal, so that it can be erased.

use crate::contacts::{self, Contact, Contacts};
use crate::copies::Event;
use crate::images::erase_files;
use crate::inbox::{CONTACTS_FOLDER, IMAGES_FOLDER};
use crate::{Inbox, InboxError};
use serde::{Deserialize, Serialize};
use std::collections::BTreeSet;
use std::path::Path;
use tamga_author::election::import::list_rows;
use tamga_ledger::ids::Digest;
use tamga_platform::disk::Disk;
use tamga_platform::entropy::random_bytes;
use tamga_verify::stored::StoredFile;

const PEOPLE_FILE: &str = "people.json";
pub(crate) const PEOPLE_MAX: usize = 20_000;
/// The maximum length of a name or of a phone number.
pub(crate) const CONTACT_BYTES_MAX: usize = 200;

/// The rights of a link's holder.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Role {
    /// Sends copies.
    Volunteer,
    /// Types and masks copies.
    Typist,
    /// Does what a typist does, sees totals and contact details, and makes links.
    Coordinator,
}

/// The holder of a link.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Person {
    /// The link's number, from 1.
    pub id: u32,
    pub role: Role,
    /// The stations at which a volunteer is expected.
    pub stations: Vec<u32>,
    pub is_revoked: bool,
    token_hash: Option<Digest>,
    /// The public key to which contact details are encrypted for a coordinator.
    contact_key: Option<Digest>,
}

/// A person who is to get a link. The name and phone number may be empty.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Invitee {
    pub role: Role,
    pub name: String,
    pub phone: String,
    pub stations: Vec<u32>,
}

impl Invitee {
    #[must_use]
    pub const fn new(role: Role) -> Self {
        Self { role, name: String::new(), phone: String::new(), stations: Vec::new() }
    }
}

/// The facts about a link's holder that are not encrypted.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
struct Duty {
    role: Role,
    stations: BTreeSet<u32>,
}

impl Duty {
    fn new(role: Role, stations: &[u32]) -> Self {
        Self { role, stations: stations.iter().copied().collect() }
    }
}

/// A new link. The inbox cannot show it again.
#[derive(Debug, Clone)]
pub struct Invitation {
    pub person: u32,
    pub token: String,
    pub link: String,
}

/// The outcome of [`Inbox::erase`].
#[derive(Debug, Clone, Copy, Serialize)]
pub struct ErasureReport {
    /// The number of unmasked originals and unused photographs that were erased.
    pub photographs: usize,
    /// The number of volunteers' links that were erased.
    pub links: usize,
    /// The number of copies whose photographs remain although no typist has checked them for faces and names.
    pub unchecked_copies: usize,
}

#[derive(Debug, Default, Serialize, Deserialize)]
pub(crate) struct People(Vec<Person>);

impl People {
    pub(crate) fn load(disk: &dyn Disk, folder: &Path) -> Result<Self, InboxError> {
        let file = StoredFile::new(disk, folder.join(PEOPLE_FILE));
        Ok(file.read_json()?.ok_or_else(|| file.absence())?)
    }

    pub(crate) fn save(&self, disk: &dyn Disk, folder: &Path) -> Result<(), InboxError> {
        Ok(StoredFile::new(disk, folder.join(PEOPLE_FILE)).write_json(self)?)
    }

    pub(crate) fn all(&self) -> &[Person] {
        &self.0
    }

    pub(crate) fn get(&self, id: u32) -> Option<&Person> {
        self.0.get(id.checked_sub(1)? as usize)
    }

    pub(crate) fn require_active(&self, id: u32) -> Result<&Person, InboxError> {
        self.get(id).filter(|person| !person.is_revoked).ok_or(InboxError::Link)
    }
}

impl Inbox {
    /// Makes a link for each person, or for nobody if one of them is invalid.
    ///
    /// A new coordinator can read the earlier contact details only if `by_token` is the link of a coordinator who can.
    pub fn invite(&self, invitees: &[Invitee], by_token: Option<&str>) -> Result<Vec<Invitation>, InboxError> {
        for invitee in invitees {
            invitee.stations.iter().try_for_each(|station| self.election().check_unit(*station, 1))?;
            if invitee.name.len().max(invitee.phone.len()) > CONTACT_BYTES_MAX {
                return Err(InboxError::ContactTooLong);
            }
        }
        let is_for_coordinator = invitees.iter().any(|invitee| invitee.role == Role::Coordinator);
        let earlier = by_token.filter(|_| is_for_coordinator).map(|token| self.read_contacts(token)).transpose()?;
        self.change_people(|people| {
            if people.0.len() + invitees.len() > PEOPLE_MAX {
                return Err(InboxError::TooManyPeople { max: PEOPLE_MAX });
            }
            let first = people.0.len() as u32 + 1;
            let mut invitations = Vec::new();
            let mut added = Contacts::new();
            for (id, Invitee { role, name, phone, stations }) in (first..).zip(invitees.iter().cloned()) {
                let token = hex::encode(random_bytes::<16>(&*self.platform().entropy));
                let contact_key = (role == Role::Coordinator).then(|| *contacts::derive_key(&token).public());
                let token_hash = Some(hash_token(&token));
                people.0.push(Person { id, role, stations, is_revoked: false, token_hash, contact_key });
                if !name.is_empty() || !phone.is_empty() {
                    added.insert(id, Contact { name, phone });
                }
                let path = match role {
                    Role::Volunteer => crate::phone::link_path(&token),
                    Role::Typist | Role::Coordinator => crate::pages::link_path(&token),
                };
                invitations.push(Invitation { person: id, token, link: self.url() + &path });
            }
            let all: Contacts = earlier.into_iter().flatten().chain(added.clone()).collect();
            for reader in &people.0 {
                if let Some(key) = &reader.contact_key {
                    self.write_contacts(reader.id, key, first, if reader.id < first { &added } else { &all })?;
                }
            }
            Ok(invitations)
        })
    }

    /// Leaves out the rows of a table whose people already have a valid link, or are in an earlier row.
    ///
    /// Only a coordinator's link, `by_token`, opens the names and phone numbers. A link whose holder is unknown can be
    /// compared by role and stations alone, which is too little to leave somebody out. Such a match is therefore an
    /// error, as is a table in which nobody is new.
    pub fn select_uninvited(&self, table: &[Invitee], by_token: Option<&str>) -> Result<Vec<Invitee>, InboxError> {
        let contacts = by_token.map(|token| self.read_contacts(token)).transpose()?.unwrap_or_default();
        let people = self.read(|state| state.people.0.clone())?;
        let mut invited = BTreeSet::new();
        let mut anonymous = BTreeSet::new();
        for person in people.iter().filter(|person| !person.is_revoked) {
            let duty = Duty::new(person.role, &person.stations);
            match contacts.get(&person.id) {
                Some(Contact { name, phone }) => invited.insert((duty, normalise_contact(name, phone))),
                None => anonymous.insert(duty),
            };
        }
        let duty_of = |row: &Invitee| Duty::new(row.role, &row.stations);
        let is_new = |row: &&Invitee| {
            let contact = normalise_contact(&row.name, &row.phone);
            contact.is_empty() || invited.insert((duty_of(row), contact))
        };
        let new: Vec<Invitee> = table.iter().filter(is_new).cloned().collect();
        if new.is_empty() && !table.is_empty() {
            return Err(InboxError::AllInvited);
        }
        let doubtful: Vec<&Invitee> = new.iter().filter(|row| anonymous.contains(&duty_of(row))).collect();
        let stations: BTreeSet<u64> = doubtful.iter().flat_map(|row| &row.stations).map(|&one| one.into()).collect();
        // Typists and coordinators have no stations, so they only look familiar if the whole table does.
        if stations.is_empty() && (doubtful.is_empty() || doubtful.len() < table.len()) {
            return Ok(new);
        }
        let stations = if stations.is_empty() { "–".to_owned() } else { list_rows(&Vec::from_iter(stations)) };
        Err(InboxError::MaybeInvited { stations })
    }

    /// Returns the holder of a valid link.
    pub(crate) fn find_link(&self, token: &str) -> Result<Person, InboxError> {
        // Comparing hashes reveals nothing about a token through timing.
        let hash = Some(hash_token(token));
        let is_holder = |person: &&Person| person.token_hash == hash && !person.is_revoked;
        self.read(|state| state.people.0.iter().find(is_holder).cloned())?.ok_or(InboxError::Link)
    }

    /// Makes a link useless. What its holder has sent or typed stays.
    pub fn revoke(&self, person: u32) -> Result<(), InboxError> {
        self.change_people(|people| {
            let holder = people.0.iter_mut().find(|holder| holder.id == person);
            let holder = holder.ok_or(InboxError::UnknownPerson { person })?;
            holder.is_revoked = true;
            holder.token_hash = None;
            holder.contact_key = None;
            Ok(())
        })?;
        // Otherwise a coordinator's leaked link would still decrypt a seized disk.
        erase_files(self.disk(), &self.folder().join(CONTACTS_FOLDER), |name| contacts::is_for_reader(name, person))?;
        Ok(())
    }

    /// Erases all names and phone numbers, and every photograph that is not the current version of a copy.
    ///
    /// With `links`, it also erases the volunteers' links and stations, so that a link found on a phone can no longer
    /// be tied to a copy. Copies that are still waiting on phones can then not be delivered.
    pub fn erase(&self, links: bool) -> Result<ErasureReport, InboxError> {
        // This comes first and needs no lock, because it may be urgent.
        contacts::erase_contacts(self.disk(), self.folder())?;
        let links = if links { self.change_people(|people| Ok(erase_volunteers(people)))? } else { 0 };
        self.write(|transaction| {
            transaction.record(Event::OriginalsErased)?;
            // The masks must be durable before the originals go.
            self.journal().sync(self.disk())?;
            let copies = transaction.state.copies.all();
            let kept: BTreeSet<String> = copies.iter().flat_map(|copy| &copy.images).map(Digest::to_string).collect();
            let photographs =
                erase_files(self.disk(), &self.folder().join(IMAGES_FOLDER), |name| !kept.contains(name))?;
            self.remove_unfinished_uploads()?;
            let unchecked = copies.iter().filter(|copy| copy.entries.iter().all(|entry| entry.by == copy.volunteer));
            Ok(ErasureReport { photographs, links, unchecked_copies: unchecked.count() })
        })
    }

    fn change_people<T>(&self, change: impl FnOnce(&mut People) -> Result<T, InboxError>) -> Result<T, InboxError> {
        self.write(|transaction| {
            // The file is newer than the state if a process crashed before it could record its change.
            let mut people = People::load(self.disk(), self.folder())?;
            let changed = change(&mut people)?;
            people.save(self.disk(), self.folder())?;
            transaction.record(Event::PeopleChanged)?;
            Ok(changed)
        })
    }
}

/// Returns the number of links that were still valid.
fn erase_volunteers(people: &mut People) -> usize {
    let mut erased = 0;
    for person in people.0.iter_mut().filter(|person| person.role == Role::Volunteer) {
        erased += usize::from(person.token_hash.take().is_some());
        person.is_revoked = true;
        person.stations.clear();
    }
    erased
}

/// Joins a name and a phone number for comparison, ignoring case, spaces and punctuation.
fn normalise_contact(name: &str, phone: &str) -> String {
    name.chars().chain(phone.chars()).filter(|letter| letter.is_alphanumeric()).flat_map(char::to_lowercase).collect()
}

fn hash_token(token: &str) -> Digest {
    Digest(blake3::derive_key("tamga 2026-12 inbox link", token.as_bytes()))
}
