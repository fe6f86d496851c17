//! Selects the entries of a court bundle: those about its subject, and those needed to verify and interpret them.

use super::{CourtItem, Subject, concerns};
use crate::definition::Definition;
use crate::entry::Entry;
use crate::ids::KeyId;
use crate::kinds::{
    Code, Content, Custody, DefinitionPart, Delegation, FromContent, HolderClass, Holders, KeyRegistration,
    KeyReplacement, KeyRevocation, Kind, Seal, Stage, StationPhase,
};
use crate::record::Scope;
use crate::submission::record_of;
use crate::tree::LeafIndex;
use std::collections::{BTreeMap, BTreeSet};

/// An entry that may need to be included in the court bundle.
#[derive(Debug)]
struct GatheredEntry {
    entry: Vec<u8>,
    asked: bool,
    /// The keys needed to verify the entry's signatures.
    signers: Vec<KeyId>,
    kind: Option<Kind>,
}

/// The entries that a bundle about one subject may need.
#[derive(Debug)]
pub struct BundleSelection<'a> {
    subject: &'a Subject,
    definition: Definition,
    found: BTreeMap<u64, GatheredEntry>,
    archived: Option<u64>,
}

impl<'a> BundleSelection<'a> {
    /// The kinds of record that may support a subject, apart from the genesis record.
    pub const SUPPORTING_KINDS: [Kind; 7] = [
        Kind::Key,
        Kind::KeyRevocation,
        Kind::KeyReplacement,
        Kind::Holders,
        Kind::DefinitionPart,
        Kind::Seal,
        Kind::Custody,
    ];

    /// Starts an empty selection.
    #[must_use]
    pub fn new(subject: &'a Subject) -> Self {
        Self { subject, definition: Definition::default(), found: BTreeMap::new(), archived: None }
    }

    /// Keeps an entry if the bundle may need it. The definition must be offered first, and in ledger order.
    pub fn offer(&mut self, leaf: u64, bytes: Vec<u8>) {
        let Ok(entry) = Entry::from_bytes(&bytes) else { return };
        let record = record_of(&entry);
        let id = entry.record_id();
        let asked = match &record {
            Some(record) => concerns(self.subject, record, &id, &self.definition),
            None => self.subject.names(&id),
        };
        let kind = record.as_ref().and_then(|record| Kind::from_number(record.kind));
        // Only accepted records are context. Any key holder can get one refused, nothing depends on a refused one, and
        // the bundle may not have its key.
        let accepted = kind.filter(|_| entry.verdict.is_accepted());
        let context = accepted.is_some_and(|kind| Self::SUPPORTING_KINDS.contains(&kind));
        if let Some(record) = record.as_ref().filter(|_| accepted == Some(Kind::DefinitionPart))
            && let Ok(part) = Content::decode_as::<DefinitionPart>(record)
        {
            // Ignore errors as the bundle's verifier does, since earlier parts may be missing.
            drop(self.definition.add(&part));
        }
        if let Some(record) = record.as_ref().filter(|_| accepted == Some(Kind::Seal))
            && Content::decode_as::<Seal>(record).is_ok_and(|seal| seal.stage == Stage::Archive)
        {
            self.archived = Some(leaf);
        }
        if asked || context || leaf == 0 {
            let signers = record.map(|record| record.signers).unwrap_or_default();
            self.found.insert(leaf, GatheredEntry { entry: bytes, asked, signers, kind });
        }
    }

    /// Returns whether `scope` is one of the subject's stations, or a unit of one.
    #[must_use]
    pub fn includes_station_of(&self, scope: Scope) -> bool {
        self.subject.includes_station_of(scope, &self.definition)
    }

    /// Returns whether every record that the subject names by its id has been offered.
    #[must_use]
    pub fn has_all_named(&self) -> bool {
        let Subject::Records(ids) = self.subject else { return true };
        self.found.values().filter(|found| found.asked).count() >= ids.len()
    }

    /// Returns the number of entries kept so far.
    #[must_use]
    pub fn count(&self) -> usize {
        self.found.len()
    }

    /// Returns the leaf index of the Archive seal, if it was offered.
    #[must_use]
    pub const fn archive_seal(&self) -> Option<u64> {
        self.archived
    }

    /// Returns the leaf index of the last entry about the subject.
    #[must_use]
    pub fn last_asked(&self) -> Option<u64> {
        self.found.iter().rfind(|(_, found)| found.asked).map(|(leaf, _)| *leaf)
    }

    /// Returns the bundle's items among the first `size` entries, each with its kind and without its confidential body.
    /// `with_bodies` says that the caller will add such bodies.
    pub fn into_items(
        mut self,
        size: u64,
        with_bodies: bool,
    ) -> impl Iterator<Item = (Option<Kind>, CourtItem)> + use<> {
        self.found.retain(|leaf, _| *leaf < size);
        select_needed(self.found, with_bodies).into_iter().filter_map(|(leaf, found)| {
            let leaf = LeafIndex::new(leaf).ok()?;
            Some((found.kind, CourtItem { leaf, asked: found.asked, entry: found.entry, body: Vec::new() }))
        })
    }
}

/// Keeps the requested entries and the entries that support them:
/// - the full custody history of the equipment involved;
/// - the registrations, replacements and revocations of the keys that signed a requested entry or such a custody event;
/// - the registrations of the registry's keys if `with_bodies` is set, because the bodies hold its attestations;
/// - the registrations and revocations of the territorial keys that signed any of these registrations;
/// - the records that appoint any holder who is among the signers;
/// - the whole definition and all stage seals.
fn select_needed(mut found: BTreeMap<u64, GatheredEntry>, with_bodies: bool) -> BTreeMap<u64, GatheredEntry> {
    let asked = found.values().filter(|found| found.asked);
    let mut needed: BTreeSet<KeyId> = asked.flat_map(|found| found.signers.iter().copied()).collect();
    let pieces = involved_serials(&found, &needed);
    let piece = |found: &GatheredEntry| body::<Custody>(found).is_some_and(|custody| pieces.contains(&custody.serial));
    needed.extend(found.values().filter(|found| piece(found)).flat_map(|found| found.signers.iter().copied()));
    let registers = |found: &GatheredEntry, needed: &BTreeSet<KeyId>| {
        body::<KeyRegistration>(found).is_some_and(|registration| {
            let registry = |class: Code<HolderClass>| with_bodies && class == HolderClass::Registry;
            registration.grants.iter().any(|grant| registry(grant.class) || needed.contains(&grant.key.id()))
        }) || body::<KeyReplacement>(found).is_some_and(|replacement| {
            replacement.keys.iter().any(|new| needed.contains(&new.key.id()) || needed.contains(&new.old))
        }) || body::<Delegation>(found)
            .is_some_and(|delegation| delegation.grants.iter().any(|grant| needed.contains(&grant.key.id())))
    };
    // A key is registered before it signs, so one pass from newest to oldest finds every grantor.
    let mut grantors = BTreeSet::new();
    for (leaf, found) in found.iter().rev() {
        if registers(found, &needed) {
            needed.extend(&found.signers);
            grantors.insert(*leaf);
        }
    }
    let stays = |found: &GatheredEntry| match found.kind {
        Some(Kind::Key) => registers(found, &needed),
        // Kept only through `grantors`, because the bundle must also have the keys that signed it.
        Some(Kind::KeyReplacement) => false,
        Some(Kind::Holders) => body::<Holders>(found)
            .is_some_and(|named| named.holders.iter().any(|holder| needed.contains(&holder.signing_key.id()))),
        Some(Kind::KeyRevocation) => body::<KeyRevocation>(found)
            .is_some_and(|revocation| revocation.keys.iter().any(|key| needed.contains(key))),
        Some(Kind::Custody) => piece(found),
        _ => true,
    };
    found.retain(|leaf, found| found.asked || grantors.contains(leaf) || stays(found));
    found
}

/// Returns the serial numbers of the equipment involved in the requested entries. An item is involved if one of those
/// entries names it or was signed with its key.
///
/// The court bundle needs each item's full history, including any report that it was lost. The records in that history
/// have other scopes than the requested entries, so a search by scope would miss them.
fn involved_serials(found: &BTreeMap<u64, GatheredEntry>, signers: &BTreeSet<KeyId>) -> BTreeSet<String> {
    let mut serials = BTreeSet::new();
    for found in found.values() {
        if let Some(custody) = body::<Custody>(found)
            && (found.asked || custody.key.0.is_some_and(|key| signers.contains(&key)))
        {
            serials.insert(custody.serial);
        } else if let Some(phase) = body::<StationPhase>(found).filter(|_| found.asked) {
            serials.extend(phase.equipment);
        }
    }
    serials
}

fn body<B: FromContent>(found: &GatheredEntry) -> Option<B> {
    // This is called for every gathered entry, so only decode those of the right kind.
    if !found.kind.is_some_and(|kind| B::KINDS.contains(&kind)) {
        return None;
    }
    let entry = Entry::from_bytes(&found.entry).ok()?;
    Content::decode_as(&record_of(&entry)?).ok()
}
