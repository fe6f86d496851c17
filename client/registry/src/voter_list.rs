//! The offline voter list: a station's own voters, in a file that only its device can decrypt. The file format and the
//! command line call it a pack.
//!
//! ```text
//! encrypted to the device's key (HPKE): pack key (32) ‖ per voter, ascending: place (16) ‖ masked tag (32)
//! place  = BLAKE3 keyed with the pack key over "place" ‖ 14 digits, 16 bytes
//! masked = tag ⊕ BLAKE3 keyed with the pack key over "tag" ‖ 14 digits
//! ```
//! Version 2 appends the voters' names in the same order, for printing a paper list. Only namesakes have their dates of
//! birth added.
//!
//! The file contains no personal numbers and neither tag key, since those would let a stolen device test guesses for
//! the whole country. Someone with the device, its passphrase and the file can still test guesses for this one station.
//! Lists are therefore made for a single device shortly before election day, and destroyed afterwards.

use super::card::StationCard;
use super::name_table::{SkippedNames, read_name_rows};
use super::namesakes::{BirthDate, distinguish_namesakes};
use super::voter_list_error::{VOTERS_MAX, VoterListError};
use ed25519_dalek::SigningKey;
use std::fmt;
use std::io::{BufRead, Read};
use std::sync::{Mutex, PoisonError};
use tamga_author::counting::{OpeningKey, encrypt_to};
use tamga_author::registry::{PersonalNumber, TagKeys};
use tamga_import::roll::{RollFile, RollLine, find_name_columns};
use tamga_import::table::TableInput;
use tamga_ledger::codec;
use tamga_ledger::ids::{ElectionId, Tag};
use tamga_platform::entropy::{Entropy, random_bytes};
use tamga_tables::read::{Omissions, Row};
use tamga_words::spelling::plain;
use zeroize::{Zeroize as _, Zeroizing};

const HEADER: &[u8] = b"tamga station pack v1\n";
const HEADER_NAMES: &[u8] = b"tamga station pack v2\n";
const LOOKUP_HASH_BYTES: usize = 16;
const ENTRY_BYTES: usize = LOOKUP_HASH_BYTES + 32;
/// The maximum length of a voter's name, in bytes.
const NAME_BYTES_MAX: usize = 200;
/// The maximum size of an offline voter list's file.
pub const VOTER_LIST_BYTES_MAX: u64 = (VOTERS_MAX * (ENTRY_BYTES + NAME_BYTES_MAX + 2) + 4_096) as u64;

/// A station's offline voter list, in which the station's device looks up voters' tags.
pub struct OfflineVoterList {
    key: Zeroizing<[u8; 32]>,
    /// One pair per voter: the hash by which the voter is looked up, and their encrypted (masked) tag. Sorted by hash.
    voters: Vec<([u8; LOOKUP_HASH_BYTES], [u8; 32])>,
    /// The voters' names, in the order of `voters`. Empty if the list has no names.
    names: Vec<String>,
}

impl fmt::Debug for OfflineVoterList {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "StationPack({} voters, secret)", self.voters.len())
    }
}

impl Drop for OfflineVoterList {
    fn drop(&mut self) {
        self.voters.iter_mut().for_each(|(_, tag)| tag.zeroize());
        self.names.zeroize();
    }
}

impl OfflineVoterList {
    /// Builds a station's list from the registry's table of voters (docs/guides/voter-roll.md), skipping other
    /// stations' voters.
    ///
    /// # Errors
    /// [`VoterListError::Table`] for the first error in the table, or [`VoterListError::NoVoters`] or
    /// [`VoterListError::TooMany`] if the station has no voters or too many.
    pub fn make(
        table: impl BufRead,
        keys: &TagKeys,
        station: u32,
        entropy: &dyn Entropy,
    ) -> Result<Self, VoterListError> {
        Self::import(RollFile::new(table), keys, station, entropy).map(|(list, _)| list)
    }

    /// Like [`make`](Self::make), but also returns what was left out, which the user must be shown.
    ///
    /// # Errors
    /// The same as for [`make`](Self::make).
    pub fn import(
        table: RollFile<impl Read>,
        keys: &TagKeys,
        station: u32,
        entropy: &dyn Entropy,
    ) -> Result<(Self, Omissions), VoterListError> {
        let key = Zeroizing::new(random_bytes(entropy));
        let mut voters = Vec::new();
        let code = table.name_station(station);
        let omitted = table.for_each_voter(|RollLine { number, station: home, .. }| {
            if home == station {
                voters.push((lookup_hash(&key, &number), mask_tag(&key, &number, &keys.tag(&number).0)));
            }
            if voters.len() > VOTERS_MAX { Err(VoterListError::TooMany) } else { Ok(()) }
        })?;
        voters.sort_unstable();
        voters.dedup();
        let names = Vec::new();
        if voters.is_empty() { Err(VoterListError::NoVoters(code)) } else { Ok((Self { key, voters, names }, omitted)) }
    }

    /// Adds voters' names from a table with `pin` and `name` columns. The population register's usual headings for
    /// these columns are also accepted. Other stations' voters are skipped. Returns how many of this station's voters
    /// now have a name.
    ///
    /// # Errors
    /// [`VoterListError::Names`] if the table cannot be read, lacks those columns, or has a damaged row or a wrong
    /// total.
    pub fn add_names(&mut self, table: impl Read) -> Result<usize, VoterListError> {
        self.import_names(table, &TableInput::default()).map(|(named, _)| named)
    }

    /// Like [`add_names`](Self::add_names), but also returns what was left out, which the user must be shown.
    ///
    /// # Errors
    /// The same as for [`add_names`](Self::add_names).
    pub fn import_names(
        &mut self,
        table: impl Read,
        input: &TableInput,
    ) -> Result<(usize, SkippedNames), VoterListError> {
        let mut table = input.open_stream(table)?;
        let (heading, pin, columns) = find_name_columns(&mut table)?;
        let mut names: Zeroizing<Vec<Option<String>>> = Zeroizing::new(vec![None; self.voters.len()]);
        let mut births = vec![BirthDate::default(); self.voters.len()];
        let mut repeated = 0;
        let mut skipped = read_name_rows(table, (&heading, pin, &columns), |number, row| {
            if let Some(index) = self.index_of(number) {
                births[index] = BirthDate::from_number(number);
                repeated += u64::from(names[index].replace(read_name(row, &columns)).is_some());
            }
            Ok(())
        })?;
        skipped.repeated = repeated;
        self.names = names.iter_mut().map(|name| name.take().unwrap_or_default()).collect();
        distinguish_namesakes(&mut self.names, &births);
        Ok((self.names.iter().filter(|name| !name.is_empty()).count(), skipped))
    }

    /// Encrypts the list for one device.
    ///
    /// # Errors
    /// [`VoterListError::Key`] if the public key in `device` is unusable.
    pub fn seal(
        &self,
        device: &StationCard,
        election: &ElectionId,
        entropy: &dyn Entropy,
    ) -> Result<Vec<u8>, VoterListError> {
        let (header, plain) = self.encode();
        let ciphertext =
            encrypt_to(&device.opening_key, &plain, &associated_data(header, election, device.station), entropy)?;
        Ok([header, &ciphertext].concat())
    }

    /// Like [`seal`](Self::seal), but gives the same file each time, so that a download can be continued. The
    /// randomness is derived from `secret` and from all that is encrypted, so no two messages share a key.
    pub(crate) fn seal_repeatably(
        &self,
        device: &StationCard,
        election: &ElectionId,
        secret: &[u8; 32],
    ) -> Result<Vec<u8>, VoterListError> {
        let (header, plain) = self.encode();
        let mut hasher = blake3::Hasher::new_keyed(secret);
        hasher.update(&device.opening_key.0).update(&associated_data(header, election, device.station)).update(&plain);
        self.seal(device, election, &DerivedEntropy(Mutex::new(hasher.finalize_xof())))
    }

    /// Returns the file's header, and the bytes that are encrypted.
    fn encode(&self) -> (&'static [u8], Zeroizing<Vec<u8>>) {
        let mut plain = Zeroizing::new(Vec::with_capacity(32 + self.voters.len() * ENTRY_BYTES));
        plain.extend_from_slice(&*self.key);
        for (place, tag) in &self.voters {
            plain.extend_from_slice(place);
            plain.extend_from_slice(tag);
        }
        let header = if self.names.is_empty() { HEADER } else { HEADER_NAMES };
        if !self.names.is_empty() {
            plain.extend_from_slice(&codec::encode(&self.names));
            // Append the voter count, so that a reader can find the end of the fixed-length entries.
            plain.extend_from_slice(&(self.voters.len() as u64).to_be_bytes());
        }
        (header, plain)
    }

    /// Decrypts the list for this device and station.
    ///
    /// # Errors
    /// [`VoterListError::NotOpened`] if it is for another election, station or device, or is damaged.
    pub fn open(
        bytes: &[u8],
        device: &SigningKey,
        election: &ElectionId,
        station: u32,
    ) -> Result<Self, VoterListError> {
        let header = if bytes.starts_with(HEADER_NAMES) { HEADER_NAMES } else { HEADER };
        let ciphertext = bytes.strip_prefix(header).ok_or(VoterListError::NotOpened)?;
        let plain =
            OpeningKey::from_record_key(device).decrypt(ciphertext, &associated_data(header, election, station));
        let plain = plain.map_err(|_| VoterListError::NotOpened)?;
        let (key, mut voters) = plain.split_first_chunk::<32>().ok_or(VoterListError::NotOpened)?;
        let mut names = Vec::new();
        if header == HEADER_NAMES {
            let (rest, count) = voters.split_last_chunk::<8>().ok_or(VoterListError::NotOpened)?;
            let end = usize::try_from(u64::from_be_bytes(*count)).ok().and_then(|count| count.checked_mul(ENTRY_BYTES));
            let (first, last) = end.and_then(|end| rest.split_at_checked(end)).ok_or(VoterListError::NotOpened)?;
            names = codec::decode(last, last.len()).map_err(|_| VoterListError::NotOpened)?;
            voters = first;
        }
        let entry = |entry: &[u8]| Some((*entry.first_chunk()?, *entry.last_chunk()?));
        let voters: Option<Vec<_>> = voters.chunks(ENTRY_BYTES).map(entry).collect();
        let voters = voters.filter(|voters| names.is_empty() || names.len() == voters.len());
        Ok(Self { key: Zeroizing::new(*key), voters: voters.ok_or(VoterListError::NotOpened)?, names })
    }

    /// Returns the number of voters on the list.
    #[must_use]
    pub const fn voters(&self) -> usize {
        self.voters.len()
    }

    /// Returns the voter's tag, or `None` if they are not on the list.
    #[must_use]
    pub fn find(&self, number: &PersonalNumber) -> Option<Tag> {
        Some(Tag(mask_tag(&self.key, number, &self.voters.get(self.index_of(number)?)?.1)))
    }

    fn index_of(&self, number: &PersonalNumber) -> Option<usize> {
        self.voters.binary_search_by_key(&lookup_hash(&self.key, number), |(place, _)| *place).ok()
    }

    /// Returns the hash by which a voter is looked up. The hash is specific to this offline voter list.
    pub fn lookup_hash_of(&self, number: &PersonalNumber) -> Option<[u8; LOOKUP_HASH_BYTES]> {
        Some(self.voters.get(self.index_of(number)?)?.0)
    }

    /// Returns the voter's name, or `None` if the voter or their name is not on the list.
    pub fn name_of(&self, number: &PersonalNumber) -> Option<&str> {
        self.name_by_hash(&lookup_hash(&self.key, number))
    }

    /// Like [`name_of`](Self::name_of), but takes the voter's lookup hash.
    pub fn name_by_hash(&self, hash: &[u8; LOOKUP_HASH_BYTES]) -> Option<&str> {
        let index = self.voters.binary_search_by_key(hash, |(place, _)| *place).ok()?;
        self.names.get(index).map(String::as_str).filter(|name| !name.is_empty())
    }

    /// Returns each voter's lookup hash and name. Empty if the list has no names.
    pub fn names(&self) -> impl Iterator<Item = (&[u8; LOOKUP_HASH_BYTES], &String)> {
        self.voters.iter().map(|(place, _)| place).zip(&self.names)
    }
}

/// The output stream of a keyed BLAKE3 hash.
#[derive(Debug)]
struct DerivedEntropy(Mutex<blake3::OutputReader>);

impl Entropy for DerivedEntropy {
    fn fill(&self, out: &mut [u8]) {
        self.0.lock().unwrap_or_else(PoisonError::into_inner).fill(out);
    }
}

/// Collects one station's voters, with their names, into an [`OfflineVoterList`].
pub(crate) struct VoterListBuilder {
    key: Zeroizing<[u8; 32]>,
    voters: Vec<([u8; LOOKUP_HASH_BYTES], [u8; 32], BirthDate, String)>,
}

impl VoterListBuilder {
    /// Starts building an offline voter list with the given secret key.
    pub(crate) fn new(key: [u8; 32]) -> Self {
        Self { key: Zeroizing::new(key), voters: Vec::new() }
    }

    /// Adds a voter, whose name may be empty.
    pub(crate) fn add(&mut self, number: &PersonalNumber, tag: &Tag, name: String) -> Result<(), VoterListError> {
        if self.voters.len() == VOTERS_MAX {
            return Err(VoterListError::TooMany);
        }
        let masked = mask_tag(&self.key, number, &tag.0);
        self.voters.push((lookup_hash(&self.key, number), masked, BirthDate::from_number(number), name));
        Ok(())
    }

    /// Returns the list. If a voter was added twice, the first name is kept.
    pub(crate) fn build(mut self) -> OfflineVoterList {
        self.voters.sort_by_key(|(hash, ..)| *hash);
        self.voters.dedup_by_key(|(hash, ..)| *hash);
        let voters = self.voters.iter().map(|(hash, tag, ..)| (*hash, *tag)).collect();
        let has_names = self.voters.iter().any(|(.., name)| !name.is_empty());
        let named = self.voters.into_iter().filter(|_| has_names);
        let (births, mut names): (Vec<_>, Vec<_>) = named.map(|(.., birth, name)| (birth, name)).unzip();
        distinguish_namesakes(&mut names, &births);
        OfflineVoterList { key: self.key, voters, names }
    }
}

/// Joins the row's name columns into one name, shortened if necessary.
pub(crate) fn read_name(row: &Row<'_>, columns: &[usize]) -> String {
    let mut name = plain(&columns.iter().map(|column| row.text(*column)).collect::<Vec<_>>().join(" "));
    while name.len() > NAME_BYTES_MAX {
        name.pop();
    }
    name.shrink_to_fit();
    name
}

fn associated_data(header: &[u8], election: &ElectionId, station: u32) -> Vec<u8> {
    [header, election.as_ref(), &station.to_be_bytes()].concat()
}

fn lookup_hash(key: &[u8; 32], number: &PersonalNumber) -> [u8; LOOKUP_HASH_BYTES] {
    let mut place = [0; LOOKUP_HASH_BYTES];
    place.copy_from_slice(&number.keyed_hash(key, b"place")[..LOOKUP_HASH_BYTES]);
    place
}

/// XORs a voter's tag with a mask derived from `key` and the voter's personal number. Calling this function on the
/// result restores the tag.
fn mask_tag(key: &[u8; 32], number: &PersonalNumber, tag: &[u8; 32]) -> [u8; 32] {
    let mut masked = number.keyed_hash(key, b"tag");
    masked.iter_mut().zip(tag).for_each(|(byte, other)| *byte ^= other);
    masked
}

#[cfg(test)]
mod tests {
    use super::*;
    use tamga_author::registry::{CommissionKey, RegistryKey};
    use tamga_platform::entropy::OsEntropy;

    #[test]
    fn voter_names_are_read_from_the_register_table() {
        let keys = TagKeys::new(ElectionId([1; 32]), RegistryKey::new([2; 32]), CommissionKey::new([3; 32]));
        for table in [
            "pin;name\n10000000000001;Мисалова Үлгү\n",
            "Избиратели;;\n№;ПИН;ФИО\n1;1 0000 0000 00001;Мисалова Үлгү\n",
            "ПИН;Фамилия;Имя;Отчество;Участок\n10000000000001;Мисалова;Үлгү;;1\n",
            "ПИН;ФИО;;\n;Фамилия;Имя;Отчество\n10000000000001;Мисалова;Үлгү;\n",
            "Жеке номери;Шайлоочунун аты-жөнү\n10000000000001;Мисалова Үлгү\n",
            "Фамилиясы;Аты;Жеке номери\nМисалова;Үлгү;10000000000001\n",
        ] {
            let mut list =
                OfflineVoterList::make(&b"pin,station\n10000000000001,1\n"[..], &keys, 1, &OsEntropy).unwrap();
            assert_eq!(list.add_names(table.as_bytes()).unwrap(), 1, "{table}");
            assert_eq!(list.names, ["Мисалова Үлгү"], "{table}");
        }
    }

    #[test]
    fn voter_list_shows_dates_of_birth_only_for_voters_with_the_same_name() {
        let keys = TagKeys::new(ElectionId([1; 32]), RegistryKey::new([2; 32]), CommissionKey::new([3; 32]));
        let voters = [("10102199000001", "Asanova"), ("13112195500002", "Asanova"), ("20101200000003", "Bekov")];
        let mut builder = VoterListBuilder::new([4; 32]);
        let mut roll = "pin,station\n".to_owned();
        let mut table = "pin,name\n".to_owned();
        for (number, name) in voters {
            roll += &format!("{number},1\n");
            table += &format!("{number},{name}\n");
            let number = number.parse().unwrap();
            builder.add(&number, &keys.tag(&number), name.to_owned()).unwrap();
        }
        let mut imported = OfflineVoterList::make(roll.as_bytes(), &keys, 1, &OsEntropy).unwrap();
        imported.add_names(table.as_bytes()).unwrap();
        for list in [builder.build(), imported] {
            let names = voters.map(|(number, _)| list.name_of(&number.parse().unwrap()).unwrap());
            assert_eq!(names, ["Asanova (01.02.1990)", "Asanova (31.12.1955)", "Bekov"]);
        }
    }
}
