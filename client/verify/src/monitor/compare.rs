//! Checks two checkpoints for consistency, using a proof built from a source's tiles.
//!
//! If the proof leads to the larger checkpoint but starts from a root other than the smaller one's, the checkpoints
//! contradict each other. If the proof fails, that only shows that the source served false files.

use crate::source::{LedgerFiles, Source, Tree};
use crate::verify::{VerifyError, prove_root_at};
use tamga_ledger::evidence::{Claim, Link, WhichTree};
use tamga_ledger::note::UnverifiedCheckpoint;
use tamga_ledger::tree::{Blake3Tree, Hash, Sha256Tree, TreeHash, TreeSize};

/// The result of comparing two checkpoints.
#[derive(Debug)]
pub(super) enum CheckpointComparison {
    /// The larger checkpoint extends the smaller one, in both trees.
    Extends,
    /// The checkpoints contradict each other.
    Contradicts(Claim),
}

/// Compares two signed checkpoints of any sizes. `source` must have the tiles of the larger one.
///
/// # Errors
/// Fails if the source's tiles are missing, damaged or false. That does not mean that the checkpoints conflict.
pub(super) fn compare(
    one: &UnverifiedCheckpoint,
    other: &UnverifiedCheckpoint,
    source: &dyn Source,
) -> Result<CheckpointComparison, VerifyError> {
    let (small, large) = if one.claimed().size <= other.claimed().size { (one, other) } else { (other, one) };
    let old = small.claimed();
    let new = large.claimed();
    let claim = |link| Claim::Notes { first: small.note().to_string(), second: large.note().to_string(), link };
    if old.size == new.size {
        return Ok(if old.roots == new.roots {
            CheckpointComparison::Extends
        } else {
            CheckpointComparison::Contradicts(claim(None))
        });
    }
    let files = LedgerFiles::new(source);
    let sizes = (old.size, new.size);
    let link = match find_conflict::<Sha256Tree>(files, Tree::Sha256, sizes, &old.roots.sha256, &new.roots.sha256)? {
        None => find_conflict::<Blake3Tree>(files, Tree::Blake3, sizes, &old.roots.blake3, &new.roots.blake3)?,
        link => link,
    };
    Ok(link.map_or(CheckpointComparison::Extends, |link| CheckpointComparison::Contradicts(claim(Some(link)))))
}

/// Checks that the tree of size `new` extends a tree of size `old` whose root is `old_root`. Returns `None` if it does.
/// Otherwise returns a proof that the first `old` leaves of the new tree have a different root.
fn find_conflict<H: TreeHash>(
    files: LedgerFiles<'_>,
    tree: Tree,
    (old, new): (TreeSize, TreeSize),
    old_root: &Hash,
    new_root: &Hash,
) -> Result<Option<Link>, VerifyError> {
    let (root, proof) = prove_root_at::<H>(files, tree, old, new, new_root)?;
    if root == *old_root {
        return Ok(None);
    }
    let tree = match tree {
        Tree::Sha256 => WhichTree::Sha256,
        Tree::Blake3 => WhichTree::Blake3,
    };
    Ok(Some(Link { tree, root, path: proof.path().to_vec() }))
}
