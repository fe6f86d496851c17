//! A ledger store as a source, for testing copies and the program against what a node would serve.

use super::{ORGANISATIONS, World};
use std::collections::BTreeMap;
use std::path::Path;
use std::sync::Arc;
use tamga_ledger::entry::Entry;
use tamga_ledger::history::History;
use tamga_ledger::ids::RecordId;
use tamga_ledger::judge::NewLeaf;
use tamga_ledger::kinds::ConfidentialClass;
use tamga_ledger::receipt::Receipt;
use tamga_ledger::tree::{
    Blake3Tree, LeafIndex, Sha256Tree, TILE_WIDTH, TileKind, TilePath, TreeSize, TwinInclusionProof, encode_bundle,
};
use tamga_platform::disk::{MemDisk, OsDisk};
use tamga_store::{Confidential, LogPosition, NewEntry, Options, Store, stored_body};
use tamga_verify::source::{FetchOutcome, Resource, Source, SourceError, Tree, download};

impl World {
    /// Publishes the ledger as it is now, and downloads it into `folder`.
    pub fn save_copy(&self, folder: &Path) {
        let source = StoreSource::new(self, self.checkpoint(&ORGANISATIONS));
        download(&source, &self.trust, &OsDisk, folder, |_, _| {}).unwrap();
    }
}

pub struct StoreSource {
    store: Store,
    note: String,
    pub confidential_public: bool,
    /// The published checkpoints by size, or `None` if this source has no archive.
    pub archive: Option<BTreeMap<TreeSize, String>>,
    /// The organisations' decisions, or `None` if there were none.
    pub history: Option<History>,
}

impl StoreSource {
    pub fn new(world: &World, note: String) -> Self {
        let source = Self::from_leaves(&world.leaves, note);
        assert_eq!(source.store.head(), world.state.head());
        source
    }

    /// Serves these entries, each with its confidential body.
    pub fn from_leaves(leaves: &[NewLeaf], note: String) -> Self {
        let disk = Arc::new(MemDisk::default());
        let (store, _) = Store::open(disk, Path::new("/ledger"), Options::default()).unwrap();
        let entries: Vec<NewEntry<'_>> = leaves
            .iter()
            .map(|NewLeaf { entry, confidential, .. }| {
                // Like a node, this source never publishes the holders' shares.
                let is_public = !confidential.is_empty()
                    && stored_body(&Entry::from_bytes(entry).unwrap())
                        .is_some_and(|(class, _)| class == ConfidentialClass::UntilVotingSeal);
                NewEntry { entry, confidential: if is_public { confidential } else { &[] }, class: u8::from(is_public) }
            })
            .collect();
        // A benchmark's ledger is longer than one append may be, and its chunks of the roll have 54 KB each.
        for (index, entries) in (1..).zip(entries.chunks(1 << 10)) {
            store.append(LogPosition { term: 1, leader: 1, index }, entries).unwrap();
        }
        Self { store, note, confidential_public: true, archive: None, history: None }
    }

    /// Erases the confidential bodies, as `tamga-node erase` does.
    pub fn erase(&self) {
        self.store.erase_confidential(ConfidentialClass::UntilVotingSeal as u8).unwrap();
    }

    /// The receipt of a leaf under the checkpoint that this source serves.
    pub fn receipt(&self, leaf: u64) -> Receipt {
        let leaf = LeafIndex::new(leaf).unwrap();
        let size = self.store.size();
        let proof = TwinInclusionProof {
            sha256: self.store.inclusion_proof(leaf, size).unwrap(),
            blake3: self.store.inclusion_proof(leaf, size).unwrap(),
        };
        Receipt { leaf, entry: self.store.entry(leaf).unwrap(), proof, checkpoint: self.note.clone() }
    }

    fn tile(&self, tree: Tree, path: &TilePath) -> Option<Vec<u8>> {
        let TileKind::Hashes(level) = path.kind() else { return None };
        match tree {
            Tree::Sha256 => self.store.tile::<Sha256Tree>(level, path.index(), path.width()).ok(),
            Tree::Blake3 => self.store.tile::<Blake3Tree>(level, path.index(), path.width()).ok(),
        }
    }

    fn bodies(&self, path: &TilePath) -> Option<Vec<u8>> {
        let first = path.index() * TILE_WIDTH;
        let bodies: Option<Vec<Vec<u8>>> = (first..first + path.width().count() as u64)
            .map(|leaf| match self.store.confidential(LeafIndex::new(leaf).ok()?).ok()? {
                Confidential::Kept { body, .. } => Some(body),
                _ => Some(Vec::new()),
            })
            .collect();
        encode_bundle(&bodies?).ok()
    }
}

impl Source for StoreSource {
    fn fetch(&self, resource: &Resource) -> Result<FetchOutcome, SourceError> {
        let found = match resource {
            Resource::Checkpoint => Some(self.note.clone().into_bytes()),
            Resource::Genesis => self.store.entry(LeafIndex::new(0).unwrap()).ok(),
            Resource::History => self.history.as_ref().map(History::to_bytes),
            Resource::ArchiveIndex => self
                .archive
                .as_ref()
                .map(|archive| archive.keys().map(|size| format!("{size}\n")).collect::<String>().into_bytes()),
            Resource::Archived(size) => {
                self.archive.as_ref().and_then(|archive| archive.get(size).cloned()).map(String::into_bytes)
            }
            Resource::Tile(tree, path) => self.tile(*tree, path),
            Resource::Entries(path) => self.store.entry_bundle(path.index(), path.width()).ok(),
            Resource::Confidential(_) if !self.confidential_public => {
                return Ok(FetchOutcome::Withheld("before the Voting seal".to_owned()));
            }
            Resource::Confidential(path) => self.bodies(path),
        };
        Ok(found.map_or(FetchOutcome::Absent, FetchOutcome::Found))
    }

    fn find(&self, _: &RecordId) -> Result<Option<LeafIndex>, SourceError> {
        Ok(None)
    }

    fn name(&self) -> &str {
        "store"
    }
}
