//! The hashes that all inclusion proofs for one tree size have in common.
//!
//! A tree consists of one complete subtree for each bit that is set in its size. A proof climbs the subtree that holds
//! its leaf, and then passes the others. Hashing those once saves most of the work for every later proof.

use tamga_ledger::tree::{Hash, HashReader, LeafIndex, TreeHash, TreeSize};

/// One of the complete subtrees that make up a tree.
#[derive(Debug)]
struct Peak {
    height: u8,
    hash: Hash,
    /// The hash over this subtree and everything to its right.
    with_right: Hash,
}

/// The right edge of one Merkle tree at one size.
#[derive(Debug)]
pub(super) struct TreeEdge {
    size: u64,
    /// The subtrees from right to left, which is from the lowest to the highest.
    peaks: Vec<Peak>,
    pub(super) root: Hash,
}

impl TreeEdge {
    pub(super) fn read<H: TreeHash, R: HashReader>(reader: &mut R, size: TreeSize) -> Result<Self, R::Error> {
        let size = size.get();
        let mut peaks: Vec<Peak> = Vec::new();
        for height in (0..64).filter(|height| (size >> height) & 1 == 1) {
            let hash = reader.subtree(height, (size >> height) - 1)?;
            let with_right = peaks.last().map_or(hash, |right| H::node(&hash, &right.with_right));
            peaks.push(Peak { height, hash, with_right });
        }
        let root = peaks.last().map_or_else(H::empty, |peak| peak.with_right);
        Ok(Self { size, peaks, root })
    }

    /// Returns the inclusion path of a leaf, which must be in the tree (RFC 9162 §2.1.3.1). It only reads the siblings
    /// of the leaf's ancestors.
    pub(super) fn prove<R: HashReader>(&self, reader: &mut R, leaf: LeafIndex) -> Result<Vec<Hash>, R::Error> {
        let leaf = leaf.get();
        // The highest bit in which the index differs from the size selects the leaf's subtree.
        let height = (leaf ^ self.size).checked_ilog2().unwrap_or(0) as u8;
        let mut path = Vec::with_capacity(usize::from(height) + self.peaks.len());
        for level in 0..height {
            path.push(reader.subtree(level, (leaf >> level) ^ 1)?);
        }
        path.extend(self.peaks.iter().rfind(|peak| peak.height < height).map(|right| right.with_right));
        path.extend(self.peaks.iter().filter(|peak| peak.height > height).map(|left| left.hash));
        Ok(path)
    }
}

#[cfg(test)]
mod tests {
    use tamga_ledger::tree::{Blake3Tree, prove_inclusion, root_at};

    use super::*;

    #[test]
    fn proofs_from_the_edge_equal_those_of_the_rfcs_algorithm() {
        let small = (1..=70_u64).flat_map(|size| (0..size).map(move |leaf| (leaf, size)));
        let national = (0..21).map(|bit| (1_624_518 - (1 << bit), 1_624_518));
        for (leaf, count) in small.chain(national) {
            // Each subtree gets a hash of its own, so a proof that reads the wrong one differs.
            let mut reader = |level: u8, index: u64| {
                (index < count >> level).then(|| Blake3Tree::leaf(format!("{level}/{index}").as_bytes())).ok_or(())
            };
            let size = TreeSize::new(count).unwrap();
            let leaf = LeafIndex::new(leaf).unwrap();
            let edge = TreeEdge::read::<Blake3Tree, _>(&mut reader, size).unwrap();
            let expected = prove_inclusion::<Blake3Tree, _>(&mut reader, leaf, size).unwrap();
            assert_eq!(edge.prove(&mut reader, leaf).unwrap(), expected.path(), "{leaf} of {size}");
            assert_eq!(edge.root, root_at::<Blake3Tree, _>(&mut reader, size).unwrap());
        }
    }
}
