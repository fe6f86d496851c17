//! Builds a copy of a ledger from any entries, in the layout that `tamga download` writes (FORMAT.md §9).

use std::collections::BTreeMap;
use std::path::Path;
use tamga_ledger::judge::NewLeaf;
use tamga_ledger::kinds::Kind;
use tamga_ledger::tree::{
    Blake3Tree, Hash, Sha256Tree, TILE_WIDTH, TileKind, TilePath, TreeHash, TreeSize, encode_bundle, tile_root,
};

/// The contents of the files in a copy of a ledger, by path.
pub type Files = BTreeMap<String, Vec<u8>>;

#[derive(Debug, Clone, Default)]
pub struct Copy {
    pub entries: Vec<Vec<u8>>,
    pub bodies: Vec<Vec<u8>>,
    /// The latest checkpoint, as a signed note.
    pub note: String,
    /// The history of the organisations' decisions. If it is empty, the copy has no history file.
    pub history: Vec<u8>,
    /// Published checkpoints by size, ascending.
    pub archive: Vec<(u64, String)>,
}

impl Copy {
    /// Creates a copy that has these leaves and no checkpoint.
    pub fn from_leaves(leaves: &[NewLeaf]) -> Self {
        // Nodes never publish the encrypted shares of a CellProof.
        let body = |leaf: &NewLeaf| if leaf.kind == Kind::CellProof { Vec::new() } else { leaf.confidential.clone() };
        Self {
            entries: leaves.iter().map(|leaf| leaf.entry.clone()).collect(),
            bodies: leaves.iter().map(body).collect(),
            ..Self::default()
        }
    }

    pub fn files(&self) -> Files {
        let mut files = Files::new();
        let mut file = |name: String, bytes: &[u8]| drop(files.insert(name, bytes.to_vec()));
        file("checkpoint".into(), self.note.as_bytes());
        file("genesis".into(), &self.entries[0]);
        if !self.history.is_empty() {
            file("history".into(), &self.history);
        }
        let sizes: String = self.archive.iter().map(|(size, _)| format!("{size}\n")).collect();
        file("checkpoints/index".into(), sizes.as_bytes());
        for (size, note) in &self.archive {
            file(format!("checkpoints/{size}"), note.as_bytes());
        }
        let size = TreeSize::new(self.entries.len() as u64).unwrap();
        for (index, (entries, bodies)) in self.entries.chunks(256).zip(self.bodies.chunks(256)).enumerate() {
            let path = TilePath::in_tree(TileKind::Entries, index as u64, size).unwrap().to_string();
            file(path.replace("entries", "confidential"), &encode_bundle(bodies).unwrap());
            file(path, &encode_bundle(entries).unwrap());
        }
        tiles::<Sha256Tree>(&self.entries, size, "", &mut file);
        tiles::<Blake3Tree>(&self.entries, size, "blake3/", &mut file);
        files
    }

    pub fn write(&self, folder: &Path) {
        write(&self.files(), folder).unwrap();
    }
}

/// Writes files below a folder.
///
/// # Errors
/// Fails if a folder or file cannot be written.
pub fn write(files: &Files, folder: &Path) -> std::io::Result<()> {
    for (name, bytes) in files {
        let path = folder.join(name);
        std::fs::create_dir_all(path.parent().unwrap_or(folder))?;
        std::fs::write(path, bytes)?;
    }
    Ok(())
}

fn tiles<H: TreeHash>(entries: &[Vec<u8>], size: TreeSize, prefix: &str, file: &mut impl FnMut(String, &[u8])) {
    let mut row: Vec<Hash> = entries.iter().map(|entry| H::leaf(entry)).collect();
    for level in 0.. {
        for (index, tile) in row.chunks(TILE_WIDTH as usize).enumerate() {
            let path = TilePath::in_tree(TileKind::Hashes(level), index as u64, size).unwrap();
            let bytes: Vec<u8> = tile.iter().flat_map(|hash| hash.to_bytes()).collect();
            file(format!("{prefix}{path}"), &bytes);
        }
        row = row.as_chunks::<{ TILE_WIDTH as usize }>().0.iter().map(|tile| tile_root::<H>(tile)).collect();
        if row.is_empty() {
            return;
        }
    }
}
