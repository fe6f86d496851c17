//! Builds a court bundle: every entry about its subject, plus the entries needed to verify and interpret them.

use super::select::select_entries;
use crate::source::{Archive, SourceError, Tree};
use crate::verify::{VerifiedSource, VerifyError, first_covering, prove_heads_consistent};
use std::collections::BTreeMap;
use std::sync::OnceLock;
use tamga_ledger::codec::CodecError;
use tamga_ledger::court::{COURT_BYTES_MAX, CourtBundle, CourtError, CourtFileError, Link, Subject, TEXT_BYTES_MAX};
use tamga_ledger::kinds::Kind;
use tamga_ledger::note::VerifiedCheckpoint;
use tamga_ledger::tree::{
    Blake3Tree, LeafIndex, MultiProof, Sha256Tree, TILE_WIDTH, TileHashReader, TilePath, TreeHash, TreeSize,
    TwinConsistencyProof,
};

/// Maximum number of entries in a court bundle, which is enough for a constituency.
pub(super) const ITEMS_MAX: usize = 1 << 20;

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

/// Selects the subject's entries, builds the bundle, and verifies it before returning it. `progress` receives the
/// number of entry bundles read and their total.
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
    let selection = select_entries(ledger, &wanted.subject, progress)?;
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
        index: OnceLock::new(),
    }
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
