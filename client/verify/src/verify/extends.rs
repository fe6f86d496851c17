//! Checks that one published checkpoint extends another, using a consistency proof built from tiles.
//!
//! Tiles are only trusted if they hash to the later checkpoint's roots. If they do not, the source served false files,
//! which says nothing about the earlier checkpoint.

use super::error::VerifyError;
use super::open::VerifiedSource;
use super::tiles::check_tile_ends;
use crate::source::{LedgerFiles, SourceError, Tree};
use tamga_ledger::note::VerifiedCheckpoint;
use tamga_ledger::tree::{
    Blake3Tree, ConsistencyProof, Hash, ProveError, Sha256Tree, TileHashReader, TilePath, TileReadError, TreeHash,
    TreeHead, TreeSize, TwinConsistencyProof, prove_consistency, root_at,
};

/// Builds and verifies a proof that the source's checkpoint extends `earlier`. The proof covers both the SHA-256 and
/// the BLAKE3 tree.
///
/// # Errors
/// Returns [`VerifyError::NotExtended`] if the checkpoints contradict each other, [`VerifyError::Behind`] if the
/// source's is the smaller one, and another [`VerifyError`] if the tiles are unreadable or invalid.
pub fn check_extends(
    ledger: &VerifiedSource<'_>,
    earlier: &VerifiedCheckpoint,
) -> Result<TwinConsistencyProof, VerifyError> {
    extends_head(ledger, &earlier.checkpoint().head())
}

/// Like [`check_extends`], but takes a computed tree head.
///
/// # Errors
/// Fails in the same cases as [`check_extends`].
pub(super) fn extends_head(ledger: &VerifiedSource<'_>, old: &TreeHead) -> Result<TwinConsistencyProof, VerifyError> {
    prove_heads_consistent(ledger, old, &ledger.checkpoint.checkpoint().head())
}

/// Like [`check_extends`], but for any two tree heads. The source must have the tiles for `new`.
///
/// # Errors
/// Fails in the same cases as [`check_extends`].
pub(crate) fn prove_heads_consistent(
    ledger: &VerifiedSource<'_>,
    old: &TreeHead,
    new: &TreeHead,
) -> Result<TwinConsistencyProof, VerifyError> {
    let from = old.size;
    let to = new.size;
    if from > to {
        return Err(VerifyError::Behind { shown: to, known: from });
    }
    let differs = |root: &Hash, known: &Hash, tree: &str| {
        let what = format!("in the {tree} tree its first {from} entries have another root");
        if root == known { Ok(()) } else { Err(VerifyError::NotExtended { from, to, what }) }
    };
    if from == to {
        differs(&new.roots.sha256, &old.roots.sha256, "SHA-256")?;
        differs(&new.roots.blake3, &old.roots.blake3, "BLAKE3")?;
    }
    let (root, sha256) = prove_root_at::<Sha256Tree>(ledger.files, Tree::Sha256, from, to, &new.roots.sha256)?;
    differs(&root, &old.roots.sha256, "SHA-256")?;
    let (root, blake3) = prove_root_at::<Blake3Tree>(ledger.files, Tree::Blake3, from, to, &new.roots.blake3)?;
    differs(&root, &old.roots.blake3, "BLAKE3")?;
    Ok(TwinConsistencyProof { sha256, blake3 })
}

/// Computes the root at size `old` from the source's tiles, with a verified proof that it is consistent with `new_root`
/// at size `new`.
///
/// # Errors
/// Returns [`VerifyError::Tile`] if the tiles do not lead to `new_root`.
pub(crate) fn prove_root_at<H: TreeHash>(
    files: LedgerFiles<'_>,
    tree: Tree,
    old: TreeSize,
    new: TreeSize,
    new_root: &Hash,
) -> Result<(Hash, ConsistencyProof<H>), VerifyError> {
    let read = |path: &TilePath| -> Result<Vec<u8>, SourceError> { files.tile(tree, path) };
    let mut reader = TileHashReader::<H, _>::new(new, read);
    let proof: ConsistencyProof<H> = prove_consistency(&mut reader, old, new).map_err(
        |error: ProveError<TileReadError<SourceError>>| match error {
            ProveError::Read(error) => error.into(),
            ProveError::Impossible(error) => VerifyError::Tile(error.to_string()),
        },
    )?;
    let root = if old == new { *new_root } else { root_at::<H, _>(&mut reader, old)? };
    if let Err(error) = proof.verify(old, &root, new, new_root) {
        check_tile_ends(files, new, old.get().saturating_sub(1))?;
        return Err(VerifyError::Tile(error.to_string()));
    }
    Ok((root, proof))
}
