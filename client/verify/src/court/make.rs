//! Builds a court bundle: every entry about its subject, plus the entries needed to verify and interpret them.

use crate::source::{Archive, SourceError, Tree};
use crate::verify::{VerifiedSource, VerifyError, first_covering, over_entries, prove_heads_consistent};
use std::collections::BTreeMap;
use std::sync::OnceLock;
use tamga_ledger::codec::CodecError;
use tamga_ledger::court::{
    BundleSelection, COURT_BYTES_MAX, CourtBundle, CourtError, CourtFileError, Link, Subject, TEXT_BYTES_MAX,
};
use tamga_ledger::kinds::Kind;
use tamga_ledger::note::VerifiedCheckpoint;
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
    let selection = over_entries(ledger, progress, |entries| gather_entries(entries, &wanted.subject))??;
    let sealed = match selection.archive_seal() {
        Some(leaf) => as_of(ledger, first_covering(ledger, leaf)?),
        None => as_of(ledger, ledger.checkpoint.clone()),
    };
    // Decisions about nodes and keys made after the Archive seal are only covered by the latest checkpoint.
    let is_later = selection.last_asked().is_some_and(|leaf| leaf >= sealed.size().get());
    let ledger = if is_later { ledger } else { &sealed };
    let bodies = BodyLookup { ledger, wanted };
    let mut items = Vec::new();
    for (kind, mut item) in selection.into_items(ledger.size().get(), !wanted.order.is_empty()) {
        if kind == Some(Kind::Identification) {
            item.body = bodies.fetch(item.leaf.get())?;
        }
        items.push(item);
    }
    let leaves: Vec<LeafIndex> = items.iter().map(|item| item.leaf).collect();
    let asked: Vec<u64> = items.iter().filter(|item| item.asked).map(|item| item.leaf.get()).collect();
    if asked.is_empty() {
        return Err(MakeError::Nothing);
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
    VerifiedSource {
        files: files.with_latest(ledger.size()),
        trust,
        history,
        genesis,
        checkpoint,
        scratch: None,
        schedule: OnceLock::new(),
        holders: OnceLock::new(),
    }
}

/// Collects the entries that the court bundle may need. The caller verifies every entry against the checkpoint, so the
/// source cannot omit one unnoticed.
fn gather_entries<'a>(
    entries: &mut dyn Iterator<Item = (u64, Vec<u8>)>,
    subject: &'a Subject,
) -> Result<BundleSelection<'a>, MakeError> {
    let mut selection = BundleSelection::new(subject);
    for (leaf, bytes) in entries {
        selection.offer(leaf, bytes);
        if selection.count() > ITEMS_MAX {
            return Err(MakeError::TooMany);
        }
    }
    Ok(selection)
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
    use tamga_ledger::entry::{Entry, Payload};
    use tamga_ledger::hidden::{EncryptionKey, KeyProof};
    use tamga_ledger::ids::{ElectionId, Maybe, Nonce, PublicKey, Signature};
    use tamga_ledger::kinds::{
        Body as _, Holder, HolderClass, Holders, KeyGrant, KeyRegistration, KeyReplacement, ReplacementKey,
        RotationReason,
    };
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
            class: class.code(),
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
        gathered.into_items(u64::MAX, false).map(|(_, item)| item.leaf.get()).collect()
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
            class: HolderClass::Member.code(),
            scope: Scope::Station(2),
            possession: NO_SIGNATURE,
        };
        entry(
            Kind::KeyReplacement,
            Scope::Station(2),
            signer,
            KeyReplacement { keys: vec![key], reason: RotationReason::Routine.code() }.to_bytes(),
        )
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
