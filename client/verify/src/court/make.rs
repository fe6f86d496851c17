//! Builds a court bundle: every entry about its subject, plus the entries needed to verify and interpret them.

use crate::source::{Archive, SourceError, Tree};
use crate::verify::{VerifiedSource, VerifyError, first_covering, over_entries, prove_heads_consistent};
use std::collections::{BTreeMap, BTreeSet};
use tamga_ledger::codec::CodecError;
use tamga_ledger::court::{
    COURT_BYTES_MAX, CourtBundle, CourtError, CourtFileError, CourtItem, Link, Subject, TEXT_BYTES_MAX, concerns,
};
use tamga_ledger::definition::Definition;
use tamga_ledger::entry::Entry;
use tamga_ledger::ids::KeyId;
use tamga_ledger::kinds::{
    Body, CarriedRevocation, Custody, DefinitionPart, Delegation, HolderClass, Holders, KeyRegistration,
    KeyReplacement, KeyRevocation, Kind, Seal, Stage, StationPhase,
};
use tamga_ledger::note::VerifiedCheckpoint;
use tamga_ledger::submission::record_of;
use tamga_ledger::tree::{
    Blake3Tree, LeafIndex, MultiProof, Sha256Tree, TILE_WIDTH, TileHashReader, TilePath, TreeHash, TreeSize,
    TwinConsistencyProof,
};

/// Maximum number of entries in a court bundle, which is enough for a constituency.
const ITEMS_MAX: usize = 1 << 20;

/// A request for a court bundle.
pub struct BundleRequest<'a> {
    /// The station, constituency or records that the bundle is about.
    pub subject: Subject,
    /// The court order that authorises disclosing confidential bodies. If it is empty, none are included.
    pub order: String,
    /// Supplies the confidential body for a leaf. If it returns `None`, the body is fetched from the source. It is only
    /// called if there is a court order.
    pub body: &'a dyn Fn(u64) -> Option<Vec<u8>>,
    /// The name and version of the program that creates the bundle.
    pub tool: String,
}

/// Why a court bundle cannot be made.
#[derive(Debug, thiserror::Error, tamga_message::ToMessage)]
#[error_code("court_bundle")]
pub enum MakeError {
    /// The source could not be read, or its data failed verification.
    #[error(transparent)]
    Verify(#[from] VerifyError),
    /// The assembled bundle does not verify, so the source served false data. No bundle is returned.
    #[error("cannot build a valid bundle from the source's data: {0}")]
    Court(#[from] CourtError),
    /// The published ledger has no entries about the requested station, constituency or records.
    #[error("the published checkpoint covers no entries on this subject")]
    Nothing,
    /// The request matches too many entries for one court bundle.
    #[error("more than {ITEMS_MAX} entries concern this subject; request one station or specific records")]
    TooMany,
}

impl From<SourceError> for MakeError {
    fn from(error: SourceError) -> Self {
        Self::Verify(error.into())
    }
}

/// An entry that may need to be included in the court bundle.
struct GatheredEntry {
    entry: Vec<u8>,
    asked: bool,
    /// The keys needed to verify the entry's signatures.
    signers: Vec<KeyId>,
    kind: Option<Kind>,
}

/// Reads every entry that the checkpoint covers, builds the bundle, and verifies it before returning it. `progress`
/// receives the number of entry bundles read and their total.
///
/// # Errors
/// Returns [`MakeError`] if the source is unreadable or fails verification, if there are no entries about the subject,
/// or if the bundle would exceed a size limit.
pub fn make(
    ledger: &VerifiedSource<'_>,
    wanted: &BundleRequest<'_>,
    progress: impl FnMut(u64, u64),
) -> Result<CourtBundle, MakeError> {
    // The bundle must stay within the reader's limits. Check the texts first, to avoid reading a whole ledger in vain.
    let unreadable = |error: CourtFileError| MakeError::Verify(error.into());
    if wanted.order.len().max(wanted.tool.len()) > TEXT_BYTES_MAX {
        return Err(unreadable(CourtFileError::Range("a text")));
    }
    let GatheredEntries { mut found, archived } = gather(ledger, &wanted.subject, progress)?;
    let sealed = match archived {
        Some(leaf) => as_of(ledger, first_covering(ledger, leaf)?),
        None => as_of(ledger, ledger.checkpoint.clone()),
    };
    // Decisions about nodes and keys made after the Archive seal are only covered by the latest checkpoint.
    let is_later = found.iter().any(|(leaf, found)| found.asked && *leaf >= sealed.size().get());
    let ledger = if is_later { ledger } else { &sealed };
    found.retain(|leaf, _| *leaf < ledger.size().get());
    let chosen = select_needed(found, !wanted.order.is_empty());
    if !chosen.values().any(|found| found.asked) {
        return Err(MakeError::Nothing);
    }
    let leaves: Vec<LeafIndex> = chosen.keys().filter_map(|leaf| LeafIndex::new(*leaf).ok()).collect();
    let asked: Vec<u64> = chosen.iter().filter(|(_, found)| found.asked).map(|(leaf, _)| *leaf).collect();
    let bodies = BodyLookup { ledger, wanted };
    let mut items = Vec::with_capacity(chosen.len());
    for (leaf, found) in leaves.iter().zip(chosen.into_values()) {
        let body = if found.kind == Some(Kind::Identification) { bodies.fetch(leaf.get())? } else { Vec::new() };
        items.push(CourtItem { leaf: *leaf, asked: found.asked, entry: found.entry, body });
    }
    let bundle = CourtBundle {
        tool: wanted.tool.clone(),
        subject: wanted.subject.clone(),
        order: wanted.order.clone(),
        history: ledger.history.clone(),
        checkpoints: checkpoints(ledger, &wanted.subject, &asked)?,
        items,
        sha256: prove_leaves::<Sha256Tree>(ledger, Tree::Sha256, &leaves)?,
        blake3: prove_leaves::<Blake3Tree>(ledger, Tree::Blake3, &leaves)?,
    };
    let actual = bundle.to_bytes().len();
    if actual > COURT_BYTES_MAX {
        return Err(unreadable(CodecError::TooLong { actual, max: COURT_BYTES_MAX }.into()));
    }
    bundle.verify(ledger.trust.election_id())?;
    Ok(bundle)
}

/// Returns a source that reads the same files as `ledger`, but uses the earlier `checkpoint` as its checkpoint.
fn as_of<'a>(ledger: &VerifiedSource<'a>, checkpoint: VerifiedCheckpoint) -> VerifiedSource<'a> {
    let VerifiedSource { files, trust, history, genesis, .. } = ledger;
    let trust = trust.clone();
    let history = history.clone();
    let genesis = genesis.clone();
    VerifiedSource { files: files.with_latest(ledger.size()), trust, history, genesis, checkpoint, scratch: None }
}

/// The entries collected for a court bundle, by leaf index, and the leaf index of the Archive seal if there is one.
struct GatheredEntries {
    found: BTreeMap<u64, GatheredEntry>,
    archived: Option<u64>,
}

/// Collects the entries that the court bundle may need: the requested entries, key registrations and revocations,
/// custody events, the definition and the stage seals. Every entry is verified against the checkpoint, so the source
/// cannot omit one unnoticed.
fn gather(
    ledger: &VerifiedSource<'_>,
    subject: &Subject,
    progress: impl FnMut(u64, u64),
) -> Result<GatheredEntries, MakeError> {
    over_entries(ledger, progress, |entries| gather_entries(entries, subject))?
}

fn gather_entries(
    entries: &mut dyn Iterator<Item = (u64, Vec<u8>)>,
    subject: &Subject,
) -> Result<GatheredEntries, MakeError> {
    let mut found = BTreeMap::new();
    let mut definition = Definition::default();
    let mut archived = None;
    for (leaf, bytes) in entries {
        let Ok(entry) = Entry::from_bytes(&bytes) else { continue };
        let record = record_of(&entry);
        let id = entry.record_id();
        let asked = match &record {
            Some(record) => concerns(subject, record, &id, &definition),
            None => subject.names(&id),
        };
        let kind = record.as_ref().and_then(|record| Kind::from_number(record.kind));
        // Only accepted records are context. Any key holder can get one refused, nothing depends on a refused one, and
        // the bundle may not have its key.
        let accepted = kind.filter(|_| entry.verdict.is_accepted());
        let context = matches!(
            accepted,
            Some(
                Kind::Key
                    | Kind::KeyRevocation
                    | Kind::KeyReplacement
                    | Kind::Holders
                    | Kind::DefinitionPart
                    | Kind::Seal
                    | Kind::Custody
            )
        );
        if let Some(record) = record.as_ref().filter(|_| accepted == Some(Kind::DefinitionPart))
            && let Ok(part) = DefinitionPart::from_bytes(&record.body)
        {
            // Ignore errors as the bundle's verifier does, since earlier parts may be missing.
            drop(definition.add(&part));
        }
        if let Some(record) = record.as_ref().filter(|_| accepted == Some(Kind::Seal))
            && Seal::from_bytes(&record.body).is_ok_and(|seal| seal.stage == Stage::Archive as u8)
        {
            archived = Some(leaf);
        }
        if asked || context || leaf == 0 {
            let signers = record.map(|record| record.signers).unwrap_or_default();
            found.insert(leaf, GatheredEntry { entry: bytes, asked, signers, kind });
        }
        if found.len() > ITEMS_MAX {
            return Err(MakeError::TooMany);
        }
    }
    Ok(GatheredEntries { found, archived })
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
    let piece = |found: &GatheredEntry| {
        body::<Custody>(found, Kind::Custody).is_some_and(|custody| pieces.contains(&custody.serial))
    };
    needed.extend(found.values().filter(|found| piece(found)).flat_map(|found| found.signers.iter().copied()));
    let registers = |found: &GatheredEntry, needed: &BTreeSet<KeyId>| {
        body::<KeyRegistration>(found, Kind::Key).is_some_and(|registration| {
            let registry = |class: u8| with_bodies && class == HolderClass::Registry as u8;
            registration.grants.iter().any(|grant| registry(grant.class) || needed.contains(&grant.key.id()))
        }) || body::<KeyReplacement>(found, Kind::KeyReplacement).is_some_and(|replacement| {
            replacement.keys.iter().any(|new| needed.contains(&new.key.id()) || needed.contains(&new.old))
        }) || body::<Delegation>(found, Kind::Key)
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
        Some(Kind::Holders) => body::<Holders>(found, Kind::Holders)
            .is_some_and(|named| named.holders.iter().any(|holder| needed.contains(&holder.signing_key.id()))),
        Some(Kind::KeyRevocation) => body::<KeyRevocation>(found, Kind::KeyRevocation)
            .or_else(|| body::<CarriedRevocation>(found, Kind::KeyRevocation).map(|copy| copy.revocation))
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
        if let Some(custody) = body::<Custody>(found, Kind::Custody)
            && (found.asked || custody.key.0.is_some_and(|key| signers.contains(&key)))
        {
            serials.insert(custody.serial);
        } else if let Some(phase) = body::<StationPhase>(found, Kind::StationPhase).filter(|_| found.asked) {
            serials.extend(phase.equipment);
        }
    }
    serials
}

fn body<B: Body>(found: &GatheredEntry, kind: Kind) -> Option<B> {
    // This is called for every gathered entry, so only decode those of the right kind.
    if found.kind != Some(kind) {
        return None;
    }
    let entry = Entry::from_bytes(&found.entry).ok()?;
    B::from_bytes(&record_of(&entry)?.body).ok()
}

/// Looks up the confidential bodies to disclose.
struct BodyLookup<'a> {
    ledger: &'a VerifiedSource<'a>,
    wanted: &'a BundleRequest<'a>,
}

impl BodyLookup<'_> {
    fn fetch(&self, leaf: u64) -> Result<Vec<u8>, MakeError> {
        if self.wanted.order.is_empty() {
            return Ok(Vec::new());
        }
        if let Some(body) = (self.wanted.body)(leaf) {
            return Ok(body);
        }
        let VerifiedSource { files, .. } = self.ledger;
        let entries = files.entries(leaf / TILE_WIDTH, self.ledger.size())?.entries;
        let bundle = files.bodies_for(leaf / TILE_WIDTH, self.ledger.size(), &entries)?;
        if let Some(fault) = bundle.as_ref().and_then(|bundle| bundle.loss()) {
            return Err(fault.clone().into());
        }
        let body = bundle.and_then(|bundle| bundle.entries.into_iter().nth((leaf % TILE_WIDTH) as usize));
        Ok(body.unwrap_or_default())
    }
}

/// Returns a chain of checkpoints, each with a proof that it extends the previous one.
///
/// The chain ends with the latest checkpoint. If the source has an archive, the chain also includes the earliest
/// checkpoint that covers each requested record, for up to 32 records. For a request about a whole station or
/// constituency, only the last requested entry gets such a checkpoint.
fn checkpoints(ledger: &VerifiedSource<'_>, subject: &Subject, asked: &[u64]) -> Result<Vec<Link>, MakeError> {
    let leaves: Vec<u64> = match subject {
        Subject::Records(_) => asked.iter().copied().take(32).collect(),
        _ => asked.last().copied().into_iter().collect(),
    };
    let mut walked: BTreeMap<TreeSize, VerifiedCheckpoint> = BTreeMap::new();
    for leaf in leaves {
        let Ok(after) = TreeSize::new(leaf) else { continue };
        let Some((_, page)) = Archive::open(ledger.files, after, ledger.size())? else { break };
        if let Some((_, note)) = page.notes.first() {
            let verified = ledger.trust.verify_checkpoint(note).map_err(VerifyError::from)?;
            walked.insert(verified.checkpoint().size, verified);
        }
    }
    walked.insert(ledger.size(), ledger.checkpoint.clone());
    let mut links: Vec<Link> = Vec::new();
    let mut before: Option<VerifiedCheckpoint> = None;
    for next in walked.into_values() {
        let proof = match &before {
            Some(before) => prove_heads_consistent(ledger, &before.checkpoint().head(), &next.checkpoint().head())?,
            None => TwinConsistencyProof { sha256: empty_proof()?, blake3: empty_proof()? },
        };
        links.push(Link { note: next.note().to_string(), proof });
        before = Some(next);
    }
    Ok(links)
}

fn empty_proof<H>() -> Result<tamga_ledger::tree::ConsistencyProof<H>, MakeError> {
    tamga_ledger::tree::ConsistencyProof::new(Vec::new())
        .map_err(|error| MakeError::Verify(VerifyError::Tile(error.to_string())))
}

fn prove_leaves<H: TreeHash>(
    ledger: &VerifiedSource<'_>,
    tree: Tree,
    leaves: &[LeafIndex],
) -> Result<MultiProof<H>, MakeError> {
    let read = |path: &TilePath| -> Result<Vec<u8>, SourceError> { ledger.files.tile(tree, path) };
    let mut reader = TileHashReader::<H, _>::new(ledger.size(), read);
    Ok(MultiProof::prove(&mut reader, leaves, ledger.size()).map_err(VerifyError::from)?)
}

#[cfg(test)]
mod tests {
    use super::*;
    use tamga_ledger::entry::Payload;
    use tamga_ledger::hidden::{EncryptionKey, KeyProof};
    use tamga_ledger::ids::{ElectionId, Maybe, Nonce, PublicKey, Signature};
    use tamga_ledger::kinds::{Holder, KeyGrant, ReplacementKey};
    use tamga_ledger::record::{RECORD_FORMAT, Record, Scope, SignedRecord};
    use tamga_ledger::verdict::Verdict;

    const COMMISSION: u8 = 1;
    const NO_SIGNATURE: Signature = Signature([0; 64]);

    /// Builds an accepted entry with a dummy signature. The code under test does not verify signatures.
    fn entry(kind: Kind, scope: Scope, signer: u8, body: Vec<u8>) -> Vec<u8> {
        let record = Record {
            format: RECORD_FORMAT,
            election: ElectionId::ZERO,
            kind: kind as u16,
            kind_version: 1,
            scope,
            signers: vec![PublicKey([signer; 32]).id()],
            author: 0,
            sequence: 1,
            not_after_ms: 0,
            supersedes: Maybe(None),
            nonce: Nonce([0; 16]),
            body,
            confidential: Maybe(None),
        };
        let payload = Payload::Full(SignedRecord { record: record.to_bytes(), signatures: vec![NO_SIGNATURE] });
        Entry { time_ms: 1, verdict: Verdict::Accepted(Vec::new()), payload }.to_bytes()
    }

    fn registration(grantor: u8, key: u8, class: HolderClass) -> Vec<u8> {
        let grant = KeyGrant {
            key: PublicKey([key; 32]),
            class: class as u8,
            scope: Scope::Election,
            kinds: Vec::new(),
            valid_from_ms: 0,
            valid_until_ms: 1,
            possession: NO_SIGNATURE,
        };
        entry(Kind::Key, Scope::Election, grantor, KeyRegistration { grants: vec![grant] }.to_bytes())
    }

    fn appointment(key: u8) -> Vec<u8> {
        let holder = Holder {
            organisation: "court".to_owned(),
            signing_key: PublicKey([key; 32]),
            encryption_key: EncryptionKey([0; 32]),
            possession: NO_SIGNATURE,
            key_proof: KeyProof([0; 64]),
        };
        entry(Kind::Holders, Scope::Election, COMMISSION, Holders { threshold: 2, holders: vec![holder] }.to_bytes())
    }

    fn leaves_for_station_1(entries: Vec<Vec<u8>>) -> Vec<u64> {
        let gathered = gather_entries(&mut (1..).zip(entries), &Subject::Station(1)).unwrap();
        select_needed(gathered.found, false).into_keys().collect()
    }

    #[test]
    fn a_bundle_has_the_territorial_key_that_registered_a_signer() {
        let entries = vec![
            registration(COMMISSION, 2, HolderClass::Territorial),
            registration(COMMISSION, 3, HolderClass::Territorial),
            registration(2, 4, HolderClass::Member),
            registration(3, 5, HolderClass::Member),
            entry(Kind::Statement, Scope::Station(1), 4, Vec::new()),
        ];
        assert_eq!(leaves_for_station_1(entries), [1, 3, 5]);
    }

    fn replacement(signer: u8, old: u8, new: u8) -> Vec<u8> {
        let key = ReplacementKey {
            old: PublicKey([old; 32]).id(),
            key: PublicKey([new; 32]),
            class: HolderClass::Member as u8,
            scope: Scope::Station(2),
            possession: NO_SIGNATURE,
        };
        entry(Kind::KeyReplacement, Scope::Station(2), signer, KeyReplacement { keys: vec![key], reason: 1 }.to_bytes())
    }

    #[test]
    fn a_bundle_has_the_replacement_that_registered_a_signer_and_the_key_that_signed_it() {
        let entries = vec![
            registration(COMMISSION, 2, HolderClass::Member),
            registration(COMMISSION, 3, HolderClass::Member),
            replacement(2, 8, 4),
            replacement(3, 9, 5),
            entry(Kind::Statement, Scope::Station(1), 4, Vec::new()),
        ];
        assert_eq!(leaves_for_station_1(entries), [1, 3, 5]);
    }

    #[test]
    fn a_bundle_has_the_appointment_of_a_holder_who_complained() {
        let complaint = entry(Kind::ShareComplaint, Scope::Station(1), 3, Vec::new());
        assert_eq!(leaves_for_station_1(vec![appointment(2), appointment(3), complaint]), [2, 3]);
    }
}
