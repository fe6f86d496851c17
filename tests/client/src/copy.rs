//! Copies of ledgers in memory, to be tampered with.

use super::mirror::StoreSource;
use super::{ORGANISATIONS, World, key, phase_filler};
use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use tamga_ledger::audit::Report;
use tamga_ledger::history::History;
use tamga_ledger::ids::{ElectionId, Nonce, RecordId};
use tamga_ledger::kinds::{Governance, NodeRole};
use tamga_ledger::record::{Record, Scope};
use tamga_ledger::submission::Submission;
use tamga_ledger::tree::{LeafIndex, TilePath, TreeSize, decode_bundle, encode_bundle};
use tamga_platform::disk::OsDisk;
pub use tamga_test_support::files::walk;
use tamga_verify::source::{FetchOutcome, Resource, Source, SourceError, bundle_count, download};
use tamga_verify::verify::{VerifiedSource, audit};

/// A copy of a ledger in memory, as `tamga download` writes it.
#[derive(Clone)]
pub struct MemoryCopy {
    pub files: BTreeMap<String, Vec<u8>>,
    pub election: ElectionId,
    pub size: u64,
}

impl Source for MemoryCopy {
    fn fetch(&self, resource: &Resource) -> Result<FetchOutcome, SourceError> {
        Ok(self.files.get(&resource.to_string()).cloned().map_or(FetchOutcome::Absent, FetchOutcome::Found))
    }

    fn find(&self, _: &RecordId) -> Result<Option<LeafIndex>, SourceError> {
        Ok(None)
    }

    fn name(&self) -> &str {
        "copy"
    }
}

impl MemoryCopy {
    /// Copies a world, with an archive of these checkpoints and the latest one.
    pub fn new(world: &World, published: &CheckpointArchive) -> Self {
        Self::with(world, published, None)
    }

    /// Like [`new`](Self::new), but also includes the organisations' decisions.
    pub fn with(world: &World, published: &CheckpointArchive, history: Option<History>) -> Self {
        let mut source = StoreSource::new(world, world.checkpoint(&ORGANISATIONS));
        let mut archive = published.clone();
        publish(world, &mut archive);
        source.archive = Some(archive);
        source.history = history;
        let folder = tempfile::tempdir().unwrap();
        download(&source, &world.trust, &OsDisk, folder.path(), |_, _| {}).unwrap();
        Self { files: files_in(folder.path()), election: *world.scribe.election(), size: world.leaves.len() as u64 }
    }

    /// Audits the copy. Returns `None` if nothing in it can be trusted.
    pub fn audit(&self) -> Option<Report> {
        let opened = VerifiedSource::open(self, &self.election).ok()?;
        audit(&opened, |_, _| {}).ok().map(|audited| audited.report)
    }

    pub fn bundle_path(&self, kind: &str, index: u64) -> String {
        let size = TreeSize::new(self.size).unwrap();
        let path = TilePath::in_tree(tamga_ledger::tree::TileKind::Entries, index, size).unwrap().to_string();
        path.replace("/entries/", &format!("/{kind}/"))
    }

    pub fn items(&self, kind: &str) -> Vec<Vec<u8>> {
        let bundles = bundle_count(TreeSize::new(self.size).unwrap());
        let bundle =
            |index| decode_bundle(&self.files[&self.bundle_path(kind, index)]).unwrap().into_iter().map(<[u8]>::to_vec);
        (0..bundles).flat_map(|index| bundle(index).collect::<Vec<_>>()).collect()
    }

    /// Writes items into the same bundles. Extra items are dropped, and too few leave the last bundle short.
    pub fn set_items(&mut self, kind: &str, items: &[Vec<u8>]) {
        for index in 0..bundle_count(TreeSize::new(self.size).unwrap()) {
            let first = 256 * index as usize;
            let due = (self.size as usize - first).min(256);
            let rest = items.get(first..).unwrap_or_default();
            let path = self.bundle_path(kind, index);
            self.files.insert(path, encode_bundle(&rest[..rest.len().min(due)]).unwrap());
        }
    }

    /// Applies `change` to both the entries and their bodies.
    pub fn rearranged(&self, change: impl Fn(&mut Vec<Vec<u8>>)) -> Self {
        let mut copy = self.clone();
        for kind in ["entries", "confidential"] {
            let mut items = self.items(kind);
            change(&mut items);
            copy.set_items(kind, &items);
        }
        copy
    }

    pub fn flipped(&self, file: &str, at: usize, bit: u8) -> Self {
        let mut copy = self.clone();
        copy.files.get_mut(file).unwrap()[at] ^= 1 << (bit % 8);
        copy
    }

    /// Locates an item in its bundle file, after its length prefix.
    pub fn offset(&self, kind: &str, leaf: u64) -> (String, usize, usize) {
        let path = self.bundle_path(kind, leaf / 256);
        let items = self.items(kind);
        let first = (leaf / 256 * 256) as usize;
        let before: usize = items[first..leaf as usize].iter().map(|item| item.len() + 2).sum();
        (path, before + 2, items[leaf as usize].len())
    }
}

/// Reads every file under a folder, keyed by relative path.
pub fn files_in(folder: &Path) -> BTreeMap<String, Vec<u8>> {
    let name = |path: &PathBuf| path.strip_prefix(folder).unwrap().to_str().unwrap().to_owned();
    walk(folder).iter().map(|path| (name(path), std::fs::read(path).unwrap())).collect()
}

/// Published checkpoints by size.
pub type CheckpointArchive = BTreeMap<TreeSize, String>;

/// Publishes what the world holds now.
pub fn publish(world: &World, published: &mut CheckpointArchive) {
    published.insert(world.state.head().size, world.checkpoint(&ORGANISATIONS));
}

/// A short day: definition, keys, roll, opening.
pub fn small() -> MemoryCopy {
    let mut world = World::newest();
    let mut published = CheckpointArchive::new();
    publish(&world, &mut published);
    world.seal_roll();
    publish(&world, &mut published);
    world.open_all();
    MemoryCopy::new(&world, &published)
}

/// A short day with a governance decision, so that the copy has every kind of file.
pub fn governed() -> MemoryCopy {
    let mut world = World::newest();
    let mut published = CheckpointArchive::new();
    let keys: Vec<_> = ["university", "observers", "cec"].iter().map(|name| key(&format!("{name}/record"))).collect();
    let keys: Vec<_> = keys.iter().collect();
    let change = Governance::NodeSetRole { node: 3, role: NodeRole::Learner.code() };
    let record = Record::draft(*world.scribe.election(), Scope::Election, &keys, 1, Nonce([5; 16]), &change);
    world.accept(Submission::public(record.sign(&keys).unwrap()));
    let leaf = world.leaves.len() as u64 - 1;
    let receipt = StoreSource::new(&world, world.checkpoint(&ORGANISATIONS)).receipt(leaf);
    publish(&world, &mut published);
    world.open_polls();
    world.identify(1, "10000000000001");
    MemoryCopy::with(&world, &published, Some(History { steps: vec![receipt] }))
}

/// A whole election of more than two bundles.
pub fn large() -> MemoryCopy {
    let mut world = World::newest();
    let mut published = CheckpointArchive::new();
    world.seal_roll();
    publish(&world, &mut published);
    world.open_all();
    for _ in 0..6 {
        phase_filler(&mut world, 100);
        publish(&world, &mut published);
    }
    world.vote();
    let builders = world.count_and_close();
    publish(&world, &mut published);
    world.seal_voting();
    world.publish_counts(&builders);
    world.seal_results();
    MemoryCopy::new(&world, &published)
}

/// Records a decision of all organisations, and returns its leaf.
pub fn decide(world: &mut World, number: u64, change: &Governance) -> u64 {
    // The first one is the author. The commission has used its first numbers.
    let keys = ["university", "observers", "cec"].map(|name| key(&format!("{name}/record")));
    let keys: Vec<_> = keys.iter().collect();
    let record = Record::draft(*world.scribe.election(), Scope::Election, &keys, number, Nonce([5; 16]), change);
    world.accept(Submission::public(record.sign(&keys).unwrap()));
    world.leaves.len() as u64 - 1
}
