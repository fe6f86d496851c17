//! Writes the partial tiles of earlier published sizes, for mirrors. C2SP tlog-tiles requires a log to serve them until
//! the full tile exists. Each is a prefix of the newest tile, so no extra requests are needed.
//!
//! A tree has at most one partial tile per level, and each has at most 255 narrower versions. These take a few
//! megabytes in total and are removed once the tile is full. A bundle has one narrower version per checkpoint published
//! within it. While a roll is being imported in 54 KB chunks, they can temporarily take a few hundred megabytes.

use super::download::DownloadError;
use super::files::truncate_to_partial;
use super::{Resource, Tree};
use std::collections::BTreeSet;
use std::path::Path;
use tamga_ledger::tree::{TILE_WIDTH, TileKind, TilePath, TileWidth, TreeSize};
use tamga_platform::disk::Disk;

/// Returns the paths of the incomplete files in a tree of this size: the partial tile at each level, and the partial
/// entry bundle.
fn edge(size: TreeSize) -> impl Iterator<Item = TilePath> {
    let kinds = (0..8).map(TileKind::Hashes).chain([TileKind::Entries]);
    let last = move |kind| {
        let level = if let TileKind::Hashes(level) = kind { u32::from(level) } else { 0 };
        TilePath::in_tree(kind, size.get() / TILE_WIDTH.checked_pow(level + 1)?, size)
    };
    kinds.filter_map(last)
}

/// Writes any missing partial tiles and entry bundles for the checkpoint sizes in `sizes`. Each file is made by
/// truncating a copy of the corresponding file for tree size `now`, so the files for `now` must already exist.
pub(crate) fn write_partial_tiles(
    disk: &dyn Disk,
    folder: &Path,
    sizes: &[TreeSize],
    now: TreeSize,
) -> Result<(), DownloadError> {
    for newest in edge(now) {
        let earlier = sizes.iter().filter_map(|size| TilePath::in_tree(newest.kind(), newest.index(), *size));
        let narrower: BTreeSet<TilePath> =
            earlier.filter(|path| path.width().count() < newest.width().count()).collect();
        let resources: &[fn(TilePath) -> Resource] = match newest.kind() {
            TileKind::Entries => &[Resource::Entries],
            TileKind::Hashes(_) => {
                &[|path| Resource::Tile(Tree::Sha256, path), |path| Resource::Tile(Tree::Blake3, path)]
            }
        };
        for of in resources {
            place(disk, folder, *of, newest, &narrower)?;
        }
    }
    Ok(())
}

fn place(
    disk: &dyn Disk,
    folder: &Path,
    of: fn(TilePath) -> Resource,
    newest: TilePath,
    narrower: &BTreeSet<TilePath>,
) -> Result<(), DownloadError> {
    let address = |path: TilePath| folder.join(of(path).to_string());
    let there = address(newest);
    let Some(beside) = there.parent() else { return Ok(()) };
    let known: BTreeSet<String> = disk.list(beside).unwrap_or_default().into_iter().collect();
    let missing: Vec<&TilePath> =
        narrower.iter().filter(|path| !known.contains(&path.width().count().to_string())).collect();
    if missing.is_empty() {
        return Ok(());
    }
    let bytes = disk.read(&there, of(newest).bytes_max() as u64);
    let bytes = bytes.map_err(|error| DownloadError::Disk { path: there.clone(), error })?;
    for path in &missing {
        let target = address(**path);
        let narrow = truncate_to_partial(&of(**path), bytes.clone());
        disk.replace(&target, &narrow).map_err(|error| DownloadError::Disk { path: target, error })?;
    }
    Ok(())
}

/// Removes the tiles and bundles that were partial at size `before` and are full at size `now`. Readers of earlier
/// checkpoints fall back to the full file (C2SP tlog-tiles). Errors are ignored, since leftover files are harmless.
pub(crate) fn remove_partial_tiles(disk: &dyn Disk, folder: &Path, before: TreeSize, now: TreeSize) {
    for path in edge(before) {
        let full =
            TilePath::in_tree(path.kind(), path.index(), now).is_some_and(|path| path.width() == TileWidth::Full);
        if !full {
            continue;
        }
        let resources = match path.kind() {
            TileKind::Entries => [Resource::Entries(path), Resource::Confidential(path)],
            TileKind::Hashes(_) => [Resource::Tile(Tree::Sha256, path), Resource::Tile(Tree::Blake3, path)],
        };
        for resource in resources {
            let there = folder.join(resource.to_string());
            let Some(beside) = there.parent() else { continue };
            for name in disk.list(beside).unwrap_or_default() {
                let _ = disk.remove(&beside.join(name));
            }
        }
    }
}
