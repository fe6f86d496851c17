//! Verification of a court bundle. It is all or nothing: if any part is invalid, the whole file proves nothing.

use super::{CourtBundle, Subject};
use crate::definition::{CarriedKeys, Definition};
use crate::entry::{Entry, EntryError, Payload};
use crate::history::HistoryError;
use crate::ids::{ElectionId, KeyId, PublicKey, RecordId};
use crate::kinds::{Content, Kind};
use crate::note::{CheckpointVerifyError, VerifiedCheckpoint};
use crate::record::{Record, Scope};
use crate::rules::{is_background, reaches_stations};
use crate::submission::{
    AttestationCheck, Authentic, Confidential, KeyRing, Rejection, Secret, Submission, authenticate_submission,
};
use crate::succession::{Link, find_proven_correction, is_about_correction};
use crate::tree::{LeafHashes, LeafIndex, MultiProofError, TreeSize, TwinProofError};
use crate::trust::{Trust, TrustError};
use rayon::prelude::*;
use std::collections::BTreeSet;

/// The verified contents of a court bundle.
#[derive(Debug, Clone)]
pub struct VerifiedCourt {
    /// The election's nodes, keys and trust policies, obtained by replaying the bundle's governance history from the
    /// genesis digest.
    pub trust: Trust,
    /// The checkpoints, each of which extends the previous one. Never empty.
    pub checkpoints: Vec<VerifiedCheckpoint>,
    /// The entries, in ascending leaf order.
    pub items: Vec<VerifiedItem>,
    /// The constituencies and stations whose definitions are included in the bundle.
    pub definition: Definition,
}

impl VerifiedCourt {
    /// Returns the correction that has replaced the bundle's ledger, if the bundle has its link.
    #[must_use]
    pub fn replacement(&self) -> Option<Link> {
        let statements = self.items.iter().filter(|item| item.record.as_ref().is_some_and(is_about_correction));
        find_proven_correction(&self.trust, &self.definition, statements.map(|item| (item.leaf.get(), &item.entry)))
    }
}

/// A court bundle's entry whose signatures and position in the ledger have been verified.
#[derive(Debug, Clone)]
pub struct VerifiedItem {
    /// The entry's leaf index.
    pub leaf: LeafIndex,
    /// Whether the entry concerns the station, constituency or records that the bundle is about.
    pub asked: bool,
    /// The decoded ledger entry.
    pub entry: Entry,
    /// The record, or `None` if the entry is a stub.
    pub record: Option<Record>,
    /// Whether the court bundle includes the entry's confidential body. If it does, the body matches the signed digest.
    pub body: bool,
    /// The result of checking the registry's attestation in the confidential body, if there is one.
    pub attestation: Option<AttestationCheck>,
    /// The tree size of the first checkpoint in the bundle that includes this entry.
    pub covered_by: TreeSize,
}

/// The reason why a bundle failed verification.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error, tamga_message::ToMessage)]
#[error_code("court")]
pub enum CourtError {
    /// The genesis record is invalid or is not the pinned one.
    #[error("genesis: {0}")]
    Trust(#[from] TrustError),
    /// The bundle does not start with the genesis entry.
    #[error("the bundle's first entry is not entry 0")]
    NoGenesis,
    /// The governance history is invalid.
    #[error("the organisations' decisions: {0}")]
    History(#[from] HistoryError),
    /// A checkpoint failed verification.
    #[error("checkpoint {number} of the bundle: {error}")]
    Checkpoint {
        /// The checkpoint's position in the bundle, starting at 1.
        number: usize,
        /// Why verification failed.
        error: CheckpointVerifyError,
    },
    /// A checkpoint does not extend the previous one.
    #[error("checkpoint {number} of the bundle does not extend the previous one: {error}")]
    NotExtended {
        /// The checkpoint's position in the bundle, starting at 1.
        number: usize,
        /// Why the consistency proof is invalid.
        error: TwinProofError,
    },
    /// The checkpoint sizes are not ascending, or the first checkpoint has a non-empty proof.
    #[error("checkpoint {0} of the bundle is out of order")]
    Order(usize),
    /// The entries' inclusion proof is invalid.
    #[error("the entries: {0}")]
    Proof(#[from] MultiProofError),
    /// An entry cannot be decoded.
    #[error("entry {leaf}: {error}")]
    Entry {
        /// The entry's leaf index.
        leaf: u64,
        /// The decoding error.
        error: EntryError,
    },
    /// A record cannot be authenticated with the bundle's keys, or its confidential body does not match the signed
    /// digest.
    #[error("entry {leaf}: {error}")]
    Record {
        /// The entry's leaf index.
        leaf: u64,
        /// Why the record was rejected.
        error: Rejection,
    },
    /// A confidential body is included without a court order.
    #[error("entry {0} includes its confidential body, but the bundle cites no court order for it")]
    NoOrder(u64),
    /// An entry is wrongly marked as concerning, or not concerning, the bundle's subject.
    #[error("entry {0} is wrongly marked as related or unrelated to the bundle's subject")]
    OtherSubject(u64),
    /// An entry is unrelated to the bundle's subject and does not qualify as a supporting entry. Supporting entries
    /// must be of certain record kinds, and must not include a confidential body.
    #[error(
        "entry {0} is unrelated to the bundle's subject and must not be in it: apart from its subject, a bundle may \
         only include keys, the definition, equipment, decisions and stage seals, without confidential bodies"
    )]
    NoPlace(u64),
    /// The bundle has no entries about its subject, or lacks some of the records that it lists.
    #[error("the bundle has no entries on its subject, or lacks some of the records that it names")]
    Incomplete,
}

impl CourtBundle {
    /// Verifies the whole bundle, starting from the pinned genesis digest. No other input is needed.
    ///
    /// # Errors
    /// A [`CourtError`] for the first check that fails.
    pub fn verify(&self, pinned: &ElectionId) -> Result<VerifiedCourt, CourtError> {
        let genesis = self.items.first().filter(|item| item.leaf.get() == 0).ok_or(CourtError::NoGenesis)?;
        let trust = Trust::from_entry(&genesis.entry, pinned)?.follow(&self.history)?;
        let checkpoints = self.walk(&trust)?;
        let Some(last) = checkpoints.last() else { return Err(CourtError::Order(0)) };
        let head = last.checkpoint().head();
        let hashes: Vec<LeafHashes> = self.items.par_iter().map(|item| LeafHashes::from_entry(&item.entry)).collect();
        let side = |of: fn(&LeafHashes) -> crate::tree::Hash| -> Vec<_> {
            self.items.iter().zip(&hashes).map(|(item, hashes)| (item.leaf, of(hashes))).collect()
        };
        self.sha256.verify(&side(|hashes| hashes.sha256), head.size, &head.roots.sha256)?;
        self.blake3.verify(&side(|hashes| hashes.blake3), head.size, &head.roots.blake3)?;
        let (items, definition) = self.read_items(&trust, &checkpoints)?;
        self.check_subject(&items)?;
        Ok(VerifiedCourt { trust, checkpoints, items, definition })
    }

    fn walk(&self, trust: &Trust) -> Result<Vec<VerifiedCheckpoint>, CourtError> {
        let mut walked: Vec<VerifiedCheckpoint> = Vec::new();
        for (number, link) in (1..).zip(&self.checkpoints) {
            let next = trust.verify_checkpoint(link.note.as_bytes());
            let next = next.map_err(|error| CourtError::Checkpoint { number, error })?;
            let head = next.checkpoint().head();
            match walked.last().map(|before| before.checkpoint().head()) {
                Some(before) if before.size < head.size => {
                    link.proof.verify(&before, &head).map_err(|error| CourtError::NotExtended { number, error })?
                }
                None if link.proof.sha256.path().is_empty() && link.proof.blake3.path().is_empty() => {}
                _ => return Err(CourtError::Order(number)),
            }
            walked.push(next);
        }
        Ok(walked)
    }

    /// Authenticates the entries in order. Keys registered by one entry are used to verify later ones.
    fn read_items(
        &self,
        trust: &Trust,
        checkpoints: &[VerifiedCheckpoint],
    ) -> Result<(Vec<VerifiedItem>, Definition), CourtError> {
        let mut keys = known_keys(trust);
        let mut definition = Definition::default();
        let mut items = Vec::new();
        for item in &self.items {
            let leaf = item.leaf.get();
            let entry = Entry::from_bytes(&item.entry).map_err(|error| CourtError::Entry { leaf, error })?;
            if !item.body.is_empty() && self.order.is_empty() {
                return Err(CourtError::NoOrder(leaf));
            }
            let authentic = authenticate_item(&entry, item.body.clone(), trust, &keys, leaf)?;
            let is_proof = authentic.as_ref().is_some_and(|authentic| authentic.content().kind() == Kind::CellProof);
            // No court order covers encrypted shares: only their holders may receive them.
            if is_proof && !item.body.is_empty() {
                return Err(CourtError::NoPlace(leaf));
            }
            if let Some(authentic) = authentic.as_ref().filter(|_| entry.verdict.is_accepted()) {
                match authentic.content() {
                    Content::Key(registration) => {
                        let granted: Vec<(KeyId, PublicKey)> =
                            registration.grants.iter().map(|grant| (grant.key.id(), grant.key)).collect();
                        keys.extend(granted.iter().map(|(id, key)| (id, key)));
                    }
                    Content::Delegation(delegation) => {
                        for grant in &delegation.grants {
                            keys.extend([(&grant.key.id(), &grant.key)]);
                        }
                    }
                    Content::KeyReplacement(replacement) => {
                        for new in &replacement.keys {
                            keys.extend([(&new.key.id(), &new.key)]);
                        }
                    }
                    Content::Holders(named) => {
                        for holder in &named.holders {
                            keys.extend([(&holder.signing_key.id(), &holder.signing_key)]);
                        }
                    }
                    // Earlier parts of the definition may be missing from the bundle. Use whatever can be added and
                    // ignore the rest.
                    Content::DefinitionPart(part) => {
                        drop(definition.add(part));
                        for carried in CarriedKeys::from_part(part).into_iter().flat_map(|part| part.keys) {
                            keys.extend([(&carried.key.id(), &carried.key)]);
                        }
                    }
                    _ => {}
                }
            }
            let id = entry.record_id();
            let record = authentic.as_ref().map(Authentic::record);
            let about = match record {
                Some(record) if item.asked => concerns(&self.subject, record, &id, &definition),
                // Earlier releases assigned no constituency to a station abroad, even if the totals count it. Their
                // bundles may have its keys and equipment as supporting records.
                Some(record) => {
                    let listed = |number| definition.station(number).map(|station| station.constituency);
                    concerns_with_homes(&self.subject, record, &id, listed)
                }
                // A stub does not reveal the refused record's scope, so it can only be matched by id.
                None => self.subject.names(&id),
            };
            if about != item.asked {
                return Err(CourtError::OtherSubject(leaf));
            }
            if !about && (!item.body.is_empty() || !(leaf == 0 || record.is_some_and(is_context))) {
                return Err(CourtError::NoPlace(leaf));
            }
            let covering = checkpoints.iter().map(|one| one.checkpoint().size).find(|size| size.get() > leaf);
            let attestation = authentic.as_ref().and_then(|authentic| match authentic.content() {
                Content::Identification(_, Secret::Known(_, attestation)) => Some(*attestation),
                _ => None,
            });
            items.push(VerifiedItem {
                leaf: item.leaf,
                asked: item.asked,
                record: authentic.map(|authentic| authentic.record().clone()),
                body: !item.body.is_empty(),
                attestation,
                covered_by: covering.unwrap_or_default(),
                entry,
            });
        }
        Ok((items, definition))
    }

    fn check_subject(&self, items: &[VerifiedItem]) -> Result<(), CourtError> {
        if !items.iter().any(|item| item.asked) {
            return Err(CourtError::Incomplete);
        }
        if let Subject::Records(ids) = &self.subject {
            let there: BTreeSet<RecordId> = items.iter().map(|item| item.entry.record_id()).collect();
            if !ids.iter().all(|id| there.contains(id)) {
                return Err(CourtError::Incomplete);
            }
        }
        Ok(())
    }
}

/// Returns whether a record may be included in a court bundle as context. Identifications, ballots and protocols from
/// outside the bundle's subject are excluded, because a court order only covers the subject.
fn is_context(record: &Record) -> bool {
    Kind::from_number(record.kind).is_some_and(is_background)
}

/// Collects the keys with which organisations sign records and nodes sign promises, from the genesis record and later
/// governance decisions.
fn known_keys(trust: &Trust) -> KeyRing {
    let mut keys = KeyRing::of_rules(trust.election().rules_version);
    let registry = trust.registry();
    let organisations = registry.organisations().flat_map(|(_, organisation)| {
        organisation.retired.iter().map(|(record, ..)| *record).chain([organisation.record_key])
    });
    let nodes = registry.iter().flat_map(|(id, _)| registry.promise_keys(id));
    let all: Vec<(KeyId, PublicKey)> = organisations.chain(nodes).map(|key| (key.id(), key)).collect();
    keys.extend(all.iter().map(|(id, key)| (id, key)));
    keys
}

fn authenticate_item(
    entry: &Entry,
    body: Vec<u8>,
    trust: &Trust,
    keys: &KeyRing,
    leaf: u64,
) -> Result<Option<Authentic>, CourtError> {
    let Payload::Full(signed) = &entry.payload else { return Ok(None) };
    // The genesis record carries the all-zero election id.
    let election = if leaf == 0 { &ElectionId::ZERO } else { trust.election_id() };
    let submission = Submission { signed: signed.clone(), confidential: body };
    authenticate_submission(submission, election, keys, Confidential::MayBeWithheld)
        .map(Some)
        .map_err(|error| CourtError::Record { leaf, error })
}

/// Returns whether a record concerns a court bundle's subject. A legal act or a case (such as a complaint) about a
/// constituency also concerns that constituency's stations. A station belongs to the constituency whose totals include
/// its shown counts, as those abroad do in a presidential election.
#[must_use]
pub fn concerns(subject: &Subject, record: &Record, id: &RecordId, definition: &Definition) -> bool {
    concerns_with_homes(subject, record, id, |station| find_home(definition, station))
}

fn find_home(definition: &Definition, station: u32) -> Option<u32> {
    definition.station(station).map(|_| definition.shown_constituency(station))
}

impl Subject {
    /// Returns whether `scope` is one of the subject's stations, or a unit of one.
    #[must_use]
    pub fn includes_station_of(&self, scope: Scope, definition: &Definition) -> bool {
        scope.station().is_some_and(|station| self.includes_station(station, |number| find_home(definition, number)))
    }

    fn includes_station(&self, station: u32, home: impl Fn(u32) -> Option<u32>) -> bool {
        match self {
            Self::Station(asked) => station == *asked,
            Self::Constituency(asked) => home(station) == Some(*asked),
            Self::Records(_) => false,
        }
    }
}

/// Like [`concerns`], where `home` returns a station's constituency.
fn concerns_with_homes(subject: &Subject, record: &Record, id: &RecordId, home: impl Fn(u32) -> Option<u32>) -> bool {
    let station = |number: u32| subject.includes_station(number, &home);
    let constituency = |number: u32| match subject {
        Subject::Constituency(asked) => number == *asked,
        Subject::Station(asked) => {
            let reaches = Kind::from_number(record.kind).is_some_and(reaches_stations);
            reaches && home(*asked) == Some(number)
        }
        Subject::Records(_) => false,
    };
    match (subject, record.scope) {
        (Subject::Records(_), _) => subject.names(id),
        (_, Scope::Election) => false,
        (_, Scope::Constituency(number)) => constituency(number),
        (_, Scope::Station(number)) => station(number),
        (_, Scope::Unit(unit)) => station(unit.station),
    }
}
