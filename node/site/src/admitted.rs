//! Publishes the set of admitted voters after the Voting seal, as bucket files with proofs of presence and absence for
//! readers who know a tag. Nodes and mirrors both serve these files.
//!
//! The Voting seal carries the root of the BLAKE3 tree over the sorted roll leaves of all admitted voters. A reader
//! computes the roll leaf from a tag, and uses the index of first leaves to find its bucket of 256. Two neighbouring
//! leaves in the tree then prove that it is present or absent. The server never sees the tag, only a request for a
//! bucket that hundreds of other voters share.
//!
//! | path | contents |
//! |---|---|
//! | `/admitted/index` | the first roll leaf of each bucket, 16 bytes each |
//! | `/admitted/leaves/N[.p/W]` | bucket N: rows of roll leaf (16 bytes) and admission leaf index (8 bytes, big-endian) |
//! | `/admitted/tile/L/N[.p/W]` | the tree's tiles, in C2SP tlog-tiles format |
//! | `/api/v1/admitted` | the count, the root, and the seal that carries the root |
//!
//! The root does not cover the leaf indexes, so a reader must look the entry up. No voter is admitted after the seal,
//! so the files never change.

use std::borrow::Cow;
use std::collections::HashMap;
use std::ops::Range;

use serde_json::{Value, json};
use tamga_ledger::disk_index::AdmittedList;
use tamga_ledger::ids::{Digest, RollLeaf};
use tamga_ledger::kinds::{Kind, Stage};
use tamga_ledger::tree::{
    Blake3Tree, Hash, TILE_WIDTH, TileBuilder, TileKind, TilePath, TileWidth, TreeHash as _, TreeSize,
};

use crate::record_index::{Line, Lists};

/// The list of admitted voters, sorted by roll leaf. Each row holds a voter's roll leaf and the index of the entry that
/// admitted them.
#[derive(Debug)]
enum Rows {
    /// The list of admitted voters is held in memory, at 24 bytes per voter.
    InMemory(Vec<(RollLeaf, u64)>),
    InFile(AdmittedList),
}

impl Rows {
    fn count(&self) -> u64 {
        match self {
            Self::InMemory(rows) => rows.len() as u64,
            Self::InFile(list) => list.count(),
        }
    }

    fn get(&self, places: Range<u64>) -> Option<Cow<'_, [(RollLeaf, u64)]>> {
        match self {
            Self::InMemory(rows) => {
                rows.get(usize::try_from(places.start).ok()?..usize::try_from(places.end).ok()?).map(Cow::Borrowed)
            }
            Self::InFile(list) => list.rows(places).map(Cow::Owned),
        }
    }
}

/// The list of admitted voters, split into buckets of 256, and its Merkle tree. Each bucket adds 48 bytes of overhead.
#[derive(Debug)]
pub struct Buckets {
    rows: Rows,
    /// The first roll leaf of each bucket of admitted voters, concatenated.
    index: Vec<u8>,
    /// The Merkle tree's full tiles above level 0. Level 0 tiles are computed on demand from the list of admitted
    /// voters.
    tiles: HashMap<TilePath, Vec<u8>>,
    edge: TileBuilder<Blake3Tree>,
    size: TreeSize,
}

impl Buckets {
    /// Groups the admitted voters into buckets. Each row holds a roll leaf and the leaf index of the voter's admission,
    /// and the rows must be sorted. Returns `None` if they do not fit in a Merkle tree.
    #[must_use]
    pub fn from_rows(rows: Vec<(RollLeaf, u64)>) -> Option<Self> {
        Self::build(Rows::InMemory(rows))
    }

    /// Groups an on-disk list of admitted voters into buckets, without keeping it in memory. Returns `None` if the list
    /// cannot be read.
    #[must_use]
    pub fn from_file(list: AdmittedList) -> Option<Self> {
        Self::build(Rows::InFile(list))
    }

    fn build(rows: Rows) -> Option<Self> {
        let mut edge = TileBuilder::<Blake3Tree>::new();
        let mut index = Vec::new();
        let mut tiles = HashMap::new();
        for first in (0..rows.count()).step_by(TILE_WIDTH as usize) {
            let bucket = rows.get(first..rows.count().min(first + TILE_WIDTH))?;
            index.extend_from_slice(bucket.first()?.0.as_ref());
            for (leaf, _) in bucket.iter() {
                let complete = edge.push(Blake3Tree::leaf(leaf.as_ref())).ok()?;
                let upper = complete.into_iter().filter(|tile| tile.path.kind() != TileKind::Hashes(0));
                tiles.extend(upper.map(|tile| (tile.path, tile.bytes)));
            }
        }
        let size = edge.size();
        Some(Self { rows, index, tiles, edge, size })
    }

    /// Returns the number of admitted voters.
    #[must_use]
    pub const fn size(&self) -> TreeSize {
        self.size
    }

    /// Returns the root of the admitted voters' Merkle tree.
    #[must_use]
    pub fn root(&self) -> Digest {
        Digest(self.edge.root().to_bytes())
    }

    /// Returns the slice of the list of admitted voters that `path` refers to, or `None` if `path` is out of range.
    fn rows(&self, path: &TilePath) -> Option<Cow<'_, [(RollLeaf, u64)]>> {
        let first = path.index().checked_mul(TILE_WIDTH)?;
        self.rows.get(first..first.checked_add(path.width().count() as u64)?)
    }

    /// Returns the bytes of one tile of the Merkle tree over the admitted voters.
    #[must_use]
    pub fn tile(&self, path: &TilePath) -> Option<Vec<u8>> {
        if path.kind() == TileKind::Hashes(0) {
            let rows = self.rows(path)?;
            let hashes = rows.iter().map(|(leaf, _)| Blake3Tree::leaf(leaf.as_ref()));
            return Some(hashes.flat_map(|hash: Hash| hash.to_bytes()).collect());
        }
        match path.width() {
            TileWidth::Full => self.tiles.get(path).cloned(),
            TileWidth::Partial(_) => self.edge.partial(path),
        }
    }

    /// Returns the file for one bucket of up to 256 admitted voters.
    #[must_use]
    pub fn bucket(&self, path: &TilePath) -> Option<Vec<u8>> {
        let row = |(leaf, entry): &(RollLeaf, u64)| [leaf.as_ref(), &entry.to_be_bytes()[..]].concat();
        Some(self.rows(path)?.iter().flat_map(row).collect())
    }

    /// Returns the index file, which lists the first roll leaf of each bucket of admitted voters.
    #[must_use]
    pub fn index(&self) -> Vec<u8> {
        self.index.clone()
    }

    /// Returns the number of admitted voters, the root of their Merkle tree, and the leaf index of the Voting seal that
    /// carries that root.
    #[must_use]
    pub fn summary(&self, lists: &Lists) -> Value {
        let voting = |line: &&Line| line.detail == Stage::Voting as u8 && line.verdict < 2;
        json!({
            "count": self.size,
            "buckets": self.size.get().div_ceil(TILE_WIDTH),
            "root": self.root(),
            "seal": lists.kind(Kind::Seal).iter().find(voting).map(|line| line.leaf),
        })
    }

    /// Yields the path and contents of every file about admitted voters except the JSON summary. The contents are
    /// generated lazily.
    pub fn files(&self) -> impl Iterator<Item = (String, Vec<u8>)> {
        let index = ("admitted/index".to_owned(), self.index());
        let of_kind = move |kind| (0..).map_while(move |number| TilePath::in_tree(kind, number, self.size));
        let buckets = of_kind(TileKind::Entries).filter_map(|path| {
            Some((path.to_string().replacen("tile/entries/", "admitted/leaves/", 1), self.bucket(&path)?))
        });
        // A tree of 2⁵³ leaves has seven levels of tiles.
        let tiles = (0..7).flat_map(move |level| of_kind(TileKind::Hashes(level)));
        let tiles = tiles.filter_map(|path| Some((format!("admitted/{path}"), self.tile(&path)?)));
        std::iter::once(index).chain(buckets).chain(tiles)
    }
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used, reason = "test code")]

    use std::collections::BTreeMap;
    use std::sync::Arc;

    use tamga_ledger::disk_index::StateFolder;
    use tamga_ledger::tree::Frontier;
    use tamga_platform::disk::MemDisk;
    use tamga_test_election::{World, voter};

    use super::*;

    /// Checks every file against the conformance vectors, byte for byte (FORMAT.md §15).
    #[test]
    fn admitted_voter_files_match_the_test_vectors() {
        let path = concat!(env!("CARGO_MANIFEST_DIR"), "/../../ledger/tests/vectors/json/copies.json");
        let vectors: Value = serde_json::from_str(&std::fs::read_to_string(path).unwrap()).unwrap();
        for case in vectors["admitted"].as_array().unwrap() {
            let files: BTreeMap<String, Vec<u8>> = case["files"]
                .as_object()
                .unwrap()
                .iter()
                .map(|(path, bytes)| (path.clone(), hex::decode(bytes.as_str().unwrap()).unwrap()))
                .collect();
            let mut rows: Vec<(RollLeaf, u64)> = Vec::new();
            for (_, bytes) in files.iter().filter(|(path, _)| path.starts_with("admitted/leaves/")) {
                rows.extend(bytes.as_chunks::<24>().0.iter().map(|row| {
                    let (leaf, entry) = row.split_at(16);
                    (RollLeaf(leaf.try_into().unwrap()), u64::from_be_bytes(entry.try_into().unwrap()))
                }));
            }
            rows.sort_unstable();
            let found = Buckets::from_rows(rows).unwrap();
            assert_eq!(found.size.get(), case["count"]);
            assert_eq!(Digest(found.edge.root().to_bytes()).to_string(), case["root"]);
            assert_eq!(found.files().collect::<BTreeMap<_, _>>(), files);
        }
    }

    #[test]
    fn rows_spilled_to_disk_give_the_same_files_as_rows_in_memory() {
        let mut world = World::open_1();
        (0..25).for_each(|number| assert!(world.identify(1, 1, voter(1, number)).is_accepted()));
        let folder = StateFolder::new(Arc::new(MemDisk::default()), "/state".into());
        folder.disk().create_dir_all(folder.path()).unwrap();
        let in_file = Buckets::from_file(AdmittedList::write(&world.state, &folder).unwrap()).unwrap();
        assert_eq!(in_file.size().get(), 25);
        assert!(in_file.files().eq(Buckets::from_rows(world.state.admitted()).unwrap().files()));
        assert!(folder.disk().list(folder.path()).unwrap().is_empty(), "nothing stays behind");
    }

    #[test]
    fn tiles_and_buckets_describe_the_same_tree() {
        for count in [0_u64, 1, 255, 256, 257, 1_000, 65_536, 66_000] {
            let leaf = |number: u64| RollLeaf((u128::from(number) * 7).to_be_bytes());
            let found = Buckets::from_rows((0..count).map(|number| (leaf(number), number)).collect()).unwrap();
            let mut frontier = Frontier::<Blake3Tree>::new();
            for number in 0..count {
                frontier.push(Blake3Tree::leaf(leaf(number).as_ref())).unwrap();
            }
            assert_eq!(found.edge.root(), frontier.root());
            for path in tamga_ledger::tree::tiles_of_size(found.size()) {
                if let TileKind::Hashes(_) = path.kind() {
                    assert_eq!(found.tile(&path).unwrap().len(), path.width().count() * 32, "{count}: {path}");
                }
            }
            assert_eq!(found.index().len() as u64, count.div_ceil(256) * 16);
        }
    }
}
