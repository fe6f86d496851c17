//! Turns a peer's note with conflicting roots into evidence, as soon as a signed note contradicts it.
//!
//! The strongest evidence is a published checkpoint of the same size, or a larger one with a consistency proof from
//! this node's ledger that shows a different prefix. Until one exists, the signatures that this node has collected on
//! its own checkpoint are used instead.

use std::collections::{BTreeMap, BTreeSet};
use std::path::PathBuf;
use std::sync::Arc;

use parking_lot::Mutex;
use tamga_ledger::evidence::{Claim, Link, WhichTree};
use tamga_ledger::note::{NoteSignature, SignedNote, UnverifiedCheckpoint};
use tamga_ledger::tree::{Blake3Tree, Hash, Sha256Tree, TreeSize};
use tamga_ledger::trust::signers_of;
use tamga_platform::blocking::BlockingExt as _;
use tamga_store::StoreError;

use super::EvidenceCollector;

/// The maximum number of conflicting checkpoints kept per signer, and of conflicting batch pairs per proposer. It
/// matches the limit on evidence files per key.
const SUSPECTS_MAX: usize = super::FILES_MAX as usize;

/// Signed checkpoints whose roots conflict with this node's, keyed by their text and signers.
#[derive(Debug, Default)]
pub(crate) struct Suspects {
    notes: Mutex<BTreeMap<[u8; 32], Suspect>>,
    /// Held while the evidence file for a conflicting checkpoint is being written. A concurrent caller therefore waits,
    /// and then finds the finished file.
    writing: Mutex<()>,
    /// The digests of the pairs of conflicting batches that are already saved as evidence, keyed by the node that
    /// proposed them.
    pairs: Mutex<BTreeMap<u32, BTreeSet<[u8; 32]>>>,
}

#[derive(Debug, Clone)]
struct Suspect {
    note: UnverifiedCheckpoint,
    /// The result of writing the evidence file that pairs this conflicting checkpoint with a published one. It is
    /// `None` before the write is attempted, `Some(None)` if the write failed, and otherwise the file's path.
    written: Option<Option<PathBuf>>,
}

impl Suspects {
    /// Adds a checkpoint that conflicts with this node's ledger. Returns false if it is already known, or if
    /// `SUSPECTS_MAX` checkpoints are already stored for each of its signers.
    fn add(&self, note: &UnverifiedCheckpoint) -> bool {
        let mut suspects = self.notes.lock();
        let of = |signer: &NoteSignature| suspects.values().filter(|known| has_signed(&known.note, signer)).count();
        if note.note().signatures().iter().all(|signer| of(signer) >= SUSPECTS_MAX) {
            return false;
        }
        let id = id_of(note);
        let new = !suspects.contains_key(&id);
        suspects.entry(id).or_insert_with(|| Suspect { note: note.clone(), written: None });
        new
    }

    /// Records a pair of conflicting batches from one proposer. Returns false if the pair is already known, or if
    /// `SUSPECTS_MAX` pairs are already stored for that proposer.
    pub(super) fn is_new_pair(&self, proposer: u32, pair: [u8; 32]) -> bool {
        let mut pairs = self.pairs.lock();
        let pairs = pairs.entry(proposer).or_default();
        pairs.len() < SUSPECTS_MAX && pairs.insert(pair)
    }

    /// Calls `write` to save the evidence about the conflicting checkpoint `note`, unless another task has already done
    /// so. Returns the path of the evidence file. Blocks.
    fn write_once(&self, note: &UnverifiedCheckpoint, write: impl FnOnce() -> Option<PathBuf>) -> Option<PathBuf> {
        let _writing = self.writing.lock();
        let id = id_of(note);
        if let Some(done) = self.notes.lock().get(&id).and_then(|suspect| suspect.written.clone()) {
            return done;
        }
        let path = write();
        if let Some(suspect) = self.notes.lock().get_mut(&id) {
            suspect.written = Some(path.clone());
        }
        path
    }

    fn open(&self) -> Vec<UnverifiedCheckpoint> {
        self.notes
            .lock()
            .values()
            .filter(|suspect| suspect.written.is_none())
            .map(|suspect| suspect.note.clone())
            .collect()
    }
}

/// Returns whether `signer`'s key has signed the checkpoint `note`. The note's signatures must already be verified.
fn has_signed(note: &UnverifiedCheckpoint, signer: &NoteSignature) -> bool {
    let same = |line: &NoteSignature| line.key_hash() == signer.key_hash() && line.name() == signer.name();
    note.note().signatures().iter().any(same)
}

/// Hashes a checkpoint's text and signers, so that a resent copy gets the same id even if its cosignature timestamps
/// differ.
fn id_of(note: &UnverifiedCheckpoint) -> [u8; 32] {
    let mut hasher = blake3::Hasher::new();
    hasher.update(note.note().text().as_bytes());
    let mut hashes: Vec<[u8; 4]> = note.note().signatures().iter().map(|line| line.key_hash().to_bytes()).collect();
    hashes.sort_unstable();
    hashes.iter().for_each(|hash| {
        hasher.update(hash);
    });
    *hasher.finalize().as_bytes()
}

impl EvidenceCollector {
    /// Records that a peer signed a checkpoint with conflicting roots. Returns the path of the evidence file once the
    /// file is durable. Returns `None` if nothing was written or the checkpoint was already known.
    pub(crate) async fn suspect(
        self: &Arc<Self>,
        theirs: &UnverifiedCheckpoint,
        ours: Option<SignedNote>,
    ) -> Option<PathBuf> {
        if !self.suspects.add(theirs) {
            return None;
        }
        let this = Arc::clone(self);
        let theirs = theirs.clone();
        let written = self.context.deps.blocking.run(move || {
            let raw = theirs.note().to_string();
            let claim = match this.against_published(&theirs) {
                Ok(Some(claim)) => {
                    return this.suspects.write_once(&theirs, || this.keep_evidence(claim, raw.as_bytes()));
                }
                Ok(None) => this.against_own(&theirs, ours.as_ref()),
                Err(error) => {
                    this.ledger.read_failed(&error);
                    None
                }
            };
            match claim {
                Some(claim) => this.keep_evidence(claim, raw.as_bytes()),
                None => this.files.keep_raw("other-roots", this.context.now_ms(), raw.as_bytes()),
            }
        });
        written.await
    }

    /// Whenever a checkpoint is published, compares the stored conflicting checkpoints with it. Runs until the node
    /// stops.
    pub(crate) async fn run(self: Arc<Self>) {
        let mut published = self.ledger.published.subscribe();
        loop {
            tokio::select! {
                changed = published.changed() => if changed.is_err() { return },
                () = self.context.stopped() => return,
            }
            for theirs in self.suspects.open() {
                let this = Arc::clone(&self);
                let checked = self.context.deps.blocking.run(move || {
                    if let Some(claim) = this.against_published(&theirs)? {
                        let raw = theirs.note().to_string();
                        this.suspects.write_once(&theirs, || this.keep_evidence(claim, raw.as_bytes()));
                    }
                    Ok::<_, StoreError>(())
                });
                if let Err(error) = checked.await {
                    self.ledger.read_failed(&error);
                }
            }
        }
    }

    /// Builds an accusation by pairing `theirs` with this node's own signed checkpoint of the same size.
    fn against_own(&self, theirs: &UnverifiedCheckpoint, ours: Option<&SignedNote>) -> Option<Claim> {
        let ours = ours.filter(|ours| !signers_of(&self.members.trust_now(), ours).is_empty())?;
        Some(Claim::Notes { first: theirs.note().to_string(), second: ours.to_string(), link: None })
    }

    /// Builds evidence that the checkpoint `theirs` conflicts with a published checkpoint of the same or a larger size.
    fn against_published(&self, theirs: &UnverifiedCheckpoint) -> Result<Option<Claim>, StoreError> {
        let size = theirs.claimed().size;
        let claimed = theirs.claimed().roots;
        let first = theirs.note().to_string();
        if let Some(archived) = self.ledger.store.checkpoint_at(size)? {
            return Ok(Some(Claim::Notes { first, second: archived.note, link: None }));
        }
        let Some(published) = self.ledger.published.borrow().clone() else { return Ok(None) };
        let larger = published.checkpoint.size;
        if larger <= size {
            return Ok(None);
        }
        let roots = self.ledger.store.roots_at(size)?;
        let (tree, root, path) = if roots.sha256 == claimed.sha256 {
            (WhichTree::Blake3, roots.blake3, self.path::<Blake3Tree>(size, larger)?)
        } else {
            (WhichTree::Sha256, roots.sha256, self.path::<Sha256Tree>(size, larger)?)
        };
        let link = Some(Link { tree, root, path });
        Ok(Some(Claim::Notes { first, second: published.note.clone(), link }))
    }

    fn path<H: tamga_store::StoredTree>(&self, old: TreeSize, new: TreeSize) -> Result<Vec<Hash>, StoreError> {
        Ok(self.ledger.store.consistency_proof::<H>(old, new)?.path().to_vec())
    }
}
