//! Personal links and their holders.
//!
//! A link carries a random token, of which the inbox keeps only a hash. The list of links is a file of its own, not a
//! part of the journal, so that it can be erased.

use crate::access::{Credential, CredentialKind};
use crate::contacts::{self, Contact, Contacts};
use crate::copies::Event;
use crate::images::erase_files;
use crate::inbox::CONTACTS_FOLDER;
use crate::{Election, Inbox, InboxError};
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;
use tamga_labels::places::list_stations;
use tamga_labels::stations::StationIndex;
use tamga_ledger::ids::Digest;
use tamga_platform::disk::Disk;
use tamga_platform::stored::StoredFile;
use zeroize::Zeroizing;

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
    /// Calls the volunteers of one region, and sees only their contact details.
    Caller,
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
    /// The hash of a volunteer's token, or of a staff link from before there were credentials.
    pub(crate) token_hash: Option<Digest>,
    /// The public key to which contact details are encrypted for a coordinator or a caller.
    pub(crate) contact_key: Option<Digest>,
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub(crate) credentials: Vec<Credential>,
    /// The [key](Election::region_key) of a caller's region.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) region: Option<String>,
}

impl Person {
    /// Returns whether this person looks after a station's volunteers.
    pub(crate) fn covers(&self, station: u32, election: &Election) -> bool {
        self.role == Role::Coordinator
            || (self.role == Role::Caller && self.region.as_deref() == election.region_key(station))
    }

    pub(crate) fn has_access(&self, now_ms: u64) -> bool {
        self.token_hash.is_some() || self.credentials.iter().any(|one| one.is_valid(now_ms))
    }

    /// Comparing hashes reveals nothing about a token through timing.
    fn holds(&self, hash: Digest, now_ms: u64) -> bool {
        let has_credential = self.credentials.iter().any(|one| one.hash == hash && one.is_valid(now_ms));
        !self.is_revoked && (self.token_hash == Some(hash) || has_credential)
    }

    fn revoke(&mut self) {
        self.is_revoked = true;
        self.token_hash = None;
        self.contact_key = None;
        self.credentials.clear();
    }
}

/// The contact details and notes that a coordinator passes on to a new reader.
#[derive(Default)]
struct Handover {
    contacts: Contacts,
    notes: BTreeMap<u32, String>,
}

/// A person who is to get a link. The name and phone number may be empty.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Invitee {
    pub role: Role,
    pub name: String,
    pub phone: String,
    pub stations: Vec<u32>,
    /// The name of a caller's region. Other roles ignore it.
    pub region: String,
}

impl Invitee {
    #[must_use]
    pub const fn new(role: Role) -> Self {
        Self { role, name: String::new(), phone: String::new(), stations: Vec::new(), region: String::new() }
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
    /// A new reader gets the earlier contact details only if `by_token` belongs to a coordinator who can read them.
    pub fn invite(&self, invitees: &[Invitee], by_token: Option<&str>) -> Result<Vec<Invitation>, InboxError> {
        for invitee in invitees {
            invitee.stations.iter().try_for_each(|station| self.election().check_unit(*station, 1))?;
            if invitee.name.len().max(invitee.phone.len()) > CONTACT_BYTES_MAX {
                return Err(InboxError::ContactTooLong);
            }
        }
        let has_reader = invitees.iter().any(|invitee| matches!(invitee.role, Role::Coordinator | Role::Caller));
        let mut handover = self.read_handover(by_token.filter(|_| has_reader))?;
        self.change_people(|people| {
            if people.0.len() + invitees.len() > PEOPLE_MAX {
                return Err(InboxError::TooManyPeople { max: PEOPLE_MAX });
            }
            let first = people.0.len() as u32 + 1;
            let mut invitations = Vec::new();
            let mut added = Contacts::new();
            for (id, Invitee { role, name, phone, stations, region }) in (first..).zip(invitees.iter().cloned()) {
                let region = if role == Role::Caller { self.election().find_region(&region)? } else { None };
                let mut person = Person {
                    id,
                    role,
                    stations,
                    region,
                    is_revoked: false,
                    token_hash: None,
                    contact_key: None,
                    credentials: Vec::new(),
                };
                invitations.push(self.make_link(&mut person)?);
                people.0.push(person);
                if !name.is_empty() || !phone.is_empty() {
                    added.insert(id, Contact { name, phone });
                }
            }
            handover.contacts.extend(added.clone());
            for reader in &people.0 {
                if reader.id < first {
                    self.write_contacts(reader, people, first, &added)?;
                } else {
                    self.hand_over(reader, people, &handover)?;
                }
            }
            Ok(invitations)
        })
    }

    /// Gives a person a new link, and ends their old link, sessions and code. They keep their number, so a typist still
    /// cannot confirm their own work. `by_token` is as for [`invite`](Self::invite).
    pub fn renew(&self, person: u32, by_token: Option<&str>) -> Result<(Invitee, Invitation), InboxError> {
        let handover = self.read_handover(by_token)?;
        self.change_people(|people| {
            let holder = people.0.iter_mut().find(|holder| holder.id == person && !holder.is_revoked);
            let holder = holder.ok_or(InboxError::UnknownPerson { person })?;
            let invitation = self.make_link(holder)?;
            let holder = holder.clone();
            self.hand_over(&holder, people, &handover)?;
            let Contact { name, phone } = handover.contacts.get(&person).cloned().unwrap_or_default();
            Ok((Invitee { name, phone, stations: holder.stations, ..Invitee::new(holder.role) }, invitation))
        })
    }

    fn make_link(&self, person: &mut Person) -> Result<Invitation, InboxError> {
        if person.role == Role::Volunteer {
            let token = self.draw_token();
            person.token_hash = Some(hash_token(&token));
            return Ok(Invitation {
                person: person.id,
                link: self.url() + crate::phone::link_path(&token).as_str(),
                token,
            });
        }
        let secret = Zeroizing::new(self.draw_token().into_bytes());
        let (token, credential) = self.issue(CredentialKind::Link, &secret)?;
        person.token_hash = None;
        person.credentials = vec![credential];
        person.contact_key = (person.role != Role::Typist).then(|| *contacts::derive_key(&secret).public());
        Ok(Invitation { person: person.id, link: self.url() + crate::pages::link_path(&token).as_str(), token })
    }

    fn read_handover(&self, token: Option<&str>) -> Result<Handover, InboxError> {
        let Some(token) = token else { return Ok(Handover::default()) };
        Ok(Handover { contacts: self.read_contacts(token)?, notes: self.read_notes(token)? })
    }

    fn hand_over(&self, reader: &Person, people: &People, handover: &Handover) -> Result<(), InboxError> {
        if reader.contact_key.is_none() {
            return Ok(());
        }
        erase_files(self.disk(), &self.folder().join(CONTACTS_FOLDER), |name| {
            contacts::is_for_reader(name, reader.id)
        })?;
        self.write_contacts(reader, people, 1, &handover.contacts)?;
        Ok(handover.notes.iter().try_for_each(|(station, note)| self.write_note(reader, *station, note))?)
    }

    /// Takes over the people of an inbox with other lists or of an earlier round, with their links and contact details.
    /// Returns the volunteers' stations that this election lacks.
    pub fn adopt_people(&self, from: &Self) -> Result<BTreeSet<u32>, InboxError> {
        let earlier = from.read(|state| state.people.0.clone())?;
        self.change_people(|people| {
            if !people.0.is_empty() {
                return Err(InboxError::NotEmpty { folder: self.folder().display().to_string() });
            }
            self.copy_contacts(from)?;
            people.0 = earlier;
            // Another list may give a station's code another number.
            let stations = StationIndex::new(self.election().definition());
            let mut lost = BTreeSet::new();
            let mut find_again = |number: &u32| {
                let found = stations.find(&from.election().definition().station_code(*number)).ok();
                lost.extend(found.is_none().then_some(*number));
                found
            };
            for person in &mut people.0 {
                person.stations = person.stations.iter().filter_map(&mut find_again).collect();
            }
            Ok(lost)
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
        let stations: BTreeSet<u32> = doubtful.iter().flat_map(|row| &row.stations).copied().collect();
        // Typists and coordinators have no stations, so they only look familiar if the whole table does.
        if stations.is_empty() && (doubtful.is_empty() || doubtful.len() < table.len()) {
            return Ok(new);
        }
        let stations =
            if stations.is_empty() { "–".to_owned() } else { list_stations(self.election().definition(), &stations) };
        Err(InboxError::MaybeInvited { stations })
    }

    /// Returns the holder of a valid link, session or sign-in code.
    pub(crate) fn find_link(&self, token: &str) -> Result<Person, InboxError> {
        let hash = hash_token(token);
        let now_ms = self.now_ms();
        let is_holder = |person: &&Person| person.holds(hash, now_ms);
        self.read(|state| state.people.0.iter().find(is_holder).cloned())?.ok_or(InboxError::Link)
    }

    /// Makes a link useless. What its holder has sent or typed stays.
    pub fn revoke(&self, person: u32) -> Result<(), InboxError> {
        self.change_people(|people| {
            let holder = people.0.iter_mut().find(|holder| holder.id == person);
            let holder = holder.ok_or(InboxError::UnknownPerson { person })?;
            holder.revoke();
            Ok(())
        })?;
        // Otherwise a coordinator's leaked link would still decrypt a seized disk.
        erase_files(self.disk(), &self.folder().join(CONTACTS_FOLDER), |name| contacts::is_for_reader(name, person))?;
        Ok(())
    }

    /// Revokes every link and forgets everybody's stations. Returns the number of links that were not revoked yet.
    pub(crate) fn erase_links(&self) -> Result<usize, InboxError> {
        self.change_people(|people| {
            let count = people.0.iter().filter(|person| !person.is_revoked).count();
            for person in &mut people.0 {
                person.revoke();
                person.stations.clear();
                person.region = None;
            }
            Ok(count)
        })
    }

    /// Changes a token's holder. The token is checked under the lock, so two requests cannot both use it up.
    pub(crate) fn change_holder<T>(
        &self,
        token: &str,
        change: impl FnOnce(&mut Person) -> Result<T, InboxError>,
    ) -> Result<T, InboxError> {
        let hash = hash_token(token);
        let now_ms = self.now_ms();
        self.change_people(|people| {
            change(people.0.iter_mut().find(|one| one.holds(hash, now_ms)).ok_or(InboxError::Link)?)
        })
    }

    fn change_people<T>(&self, change: impl FnOnce(&mut People) -> Result<T, InboxError>) -> Result<T, InboxError> {
        self.write(|transaction| {
            // The file is newer than the state if a process crashed before it could record its change.
            let mut people = People::load(self.disk(), self.folder())?;
            people.0.iter_mut().for_each(|person| person.credentials.retain(|one| one.is_valid(self.now_ms())));
            let changed = change(&mut people)?;
            people.save(self.disk(), self.folder())?;
            transaction.record(Event::PeopleChanged)?;
            Ok(changed)
        })
    }
}

/// Joins a name and a phone number for comparison, ignoring case, spaces and punctuation.
fn normalise_contact(name: &str, phone: &str) -> String {
    name.chars().chain(phone.chars()).filter(|letter| letter.is_alphanumeric()).flat_map(char::to_lowercase).collect()
}

pub(crate) fn hash_token(token: &str) -> Digest {
    Digest(blake3::derive_key("tamga 2026-12 inbox link", token.as_bytes()))
}
