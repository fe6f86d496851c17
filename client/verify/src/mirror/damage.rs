//! Finds damage in the mirror's own published files and in downloaded ones. Neither makes the source false.

use super::{Mirror, MirrorError};
use crate::source::{DirectorySource, Resource, SourceError, Tree, archive_sizes};
use crate::verify::{VerifiedSource, VerifyError, prove};
use tamga_ledger::tree::{
    Blake3Tree, LeafIndex, Sha256Tree, TILE_WIDTH, TileKind, TilePath, TreeHash, TreeSize, decode_bundle,
};
use tamga_platform::stored::{StoredError, StoredFile, list_folder};

impl Mirror {
    /// Opens the published copy, or returns `None` if the mirror is new.
    pub(super) fn open_published<'a>(
        &self,
        published: &'a DirectorySource,
    ) -> Result<Option<VerifiedSource<'a>>, MirrorError> {
        if self.published_file(Resource::Checkpoint).read().map_err(VerifyError::Stored)?.is_none() {
            return Ok(None);
        }
        let damaged = match VerifiedSource::open(published, &self.pinned) {
            Err(VerifyError::Checkpoint(_)) => Resource::Checkpoint,
            Err(VerifyError::Trust(_)) => Resource::Genesis,
            Err(VerifyError::History(_)) => Resource::History,
            Err(error) => return Err(error.into()),
            Ok(opened) => {
                self.check_newest_files(&opened).map_err(VerifyError::Stored)?;
                return Ok(Some(opened));
            }
        };
        Err(VerifyError::Stored(self.published_file(damaged).damage()).into())
    }

    /// Checks the published files that an update builds on: the last bundle, and the tiles above it.
    fn check_newest_files(&self, published: &VerifiedSource<'_>) -> Result<(), StoredError> {
        let last = published.size().get().saturating_sub(1);
        let locate = |kind| TilePath::in_tree(kind, last / TILE_WIDTH, published.size());
        let Some((bundle, tile)) = locate(TileKind::Entries).zip(locate(TileKind::Hashes(0))) else { return Ok(()) };
        let bundle = self.published_file(Resource::Entries(bundle));
        let bytes = bundle.read()?.ok_or_else(|| bundle.absence())?;
        let entries = decode_bundle(&bytes).map_err(|_| bundle.damage())?;
        let sha256 = self.published_file(Resource::Tile(Tree::Sha256, tile));
        let blake3 = self.published_file(Resource::Tile(Tree::Blake3, tile));
        match (holds_leaves::<Sha256Tree>(&sha256, &entries)?, holds_leaves::<Blake3Tree>(&blake3, &entries)?) {
            (false, false) => Err(bundle.damage()),
            (false, true) => Err(sha256.damage()),
            (true, false) => Err(blake3.damage()),
            _ if LeafIndex::new(last).is_ok_and(|leaf| prove(published, leaf).is_ok()) => Ok(()),
            // A proof uses several higher tiles, and cannot tell which of them is wrong.
            _ => Err(StoredError::Damaged { path: self.folder.clone() }),
        }
    }

    /// Rebuilds the archive's index if it omits a checkpoint that the mirror has published, up to size `here`.
    pub(super) fn repair_archive_index(&self, here: TreeSize) -> Result<(), StoredError> {
        let index = self.published_file(Resource::ArchiveIndex);
        let Some(bytes) = index.read()? else { return Ok(()) };
        let listed = archive_sizes(&bytes).unwrap_or_default();
        let names = list_folder(&*self.disk, &self.folder.join("checkpoints"))?;
        let sizes = names.iter().filter_map(|name| TreeSize::new(name.parse::<u64>().ok()?).ok());
        let mut sizes: Vec<TreeSize> = sizes.filter(|size| *size <= here).collect();
        if sizes.iter().all(|size| listed.binary_search(size).is_ok()) {
            return Ok(());
        }
        self.keep_damaged(Resource::ArchiveIndex)?;
        sizes.sort_unstable();
        let lines: String = sizes.iter().map(|size| format!("{size}\n")).collect();
        index.write(lines.as_bytes())
    }

    /// Copies a damaged file to the work folder, because the published one may only hold verified files.
    pub(super) fn keep_damaged(&self, resource: Resource) -> Result<(), StoredError> {
        self.published_file(resource).keep_damaged_as(&self.work.join(resource.to_string())).map(drop)
    }

    pub(super) fn published_file(&self, resource: Resource) -> StoredFile<'_> {
        StoredFile::new(&*self.disk, self.folder.join(resource.to_string())).with_limit(resource.bytes_max() as u64)
    }
}

/// Fails if damage explains why a downloaded bundle of entries or bodies does not start with the `published` one.
pub(super) fn check_whole(ledger: &VerifiedSource<'_>, bundle: Resource, published: &[u8]) -> Result<(), SourceError> {
    let (Resource::Entries(path) | Resource::Confidential(path)) = bundle else { return Ok(()) };
    let entries = ledger.files.entries(path.index(), ledger.size())?;
    let fault = if bundle == Resource::Entries(path) {
        let published = decode_bundle(published).unwrap_or_default();
        let is_unchanged = published.iter().zip(&entries.entries).take(entries.whole).all(|(old, new)| old == new);
        entries.fault.filter(|_| is_unchanged)
    } else {
        let bodies = ledger.files.bodies_for(path.index(), ledger.size(), &entries.entries)?;
        entries.fault.or_else(|| bodies?.fault)
    };
    fault.map_or(Ok(()), Err)
}

fn holds_leaves<H: TreeHash>(tile: &StoredFile<'_>, entries: &[&[u8]]) -> Result<bool, StoredError> {
    let leaves: Vec<u8> = entries.iter().flat_map(|entry| H::leaf(entry).to_bytes()).collect();
    Ok(tile.read()? == Some(leaves))
}
