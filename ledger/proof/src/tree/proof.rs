//! Inclusion and consistency proofs. Verification follows RFC 9162 §2.1.3.2 and §2.1.4.2 step by step.

use std::fmt;
use std::marker::PhantomData;

use serde::{Deserialize, Deserializer, Serialize, Serializer};

use super::hash::{Hash, TreeHash};
use super::position::{LeafIndex, TreeSize};

/// Maximum number of hashes in a proof; longer proofs are rejected without being processed. A tree of 2⁵³ − 1 leaves
/// needs at most 53 for inclusion and 54 for consistency.
pub const PROOF_HASHES_MAX: usize = 64;

/// An error from building or verifying a proof.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error, tamga_message::ToMessage)]
#[error_code("proof")]
pub enum ProofError {
    /// More than [`PROOF_HASHES_MAX`] hashes.
    #[error("the proof has {0} hashes; no tree needs more than 64")]
    TooLong(usize),
    /// The leaf index is beyond the end of the tree.
    #[error("leaf index {index} is outside the tree of size {size}")]
    IndexOutsideTree {
        /// The requested leaf.
        index: LeafIndex,
        /// The size of the tree.
        size: TreeSize,
    },
    /// The "old" tree is larger than the "new" one.
    #[error("a tree of size {old} cannot be a prefix of a tree of size {new}")]
    Shrinks {
        /// Size of the earlier tree.
        old: TreeSize,
        /// Size of the later tree.
        new: TreeSize,
    },
    /// The proof has too many or too few hashes for the stated tree sizes.
    #[error("the proof has {actual} hashes; these sizes need {expected}")]
    WrongLength {
        /// The number of hashes that a proof for the stated tree sizes must have.
        expected: usize,
        /// The number of hashes in the proof.
        actual: usize,
    },
    /// The computed root differs from the stated one, so the entry, index, size, proof or root is wrong.
    #[error("the {tree} proof leads to root {computed}, not to the stated root {stated}")]
    RootMismatch {
        /// The tree's [`TreeHash::NAME`].
        tree: &'static str,
        /// The root computed from the proof.
        computed: Hash,
        /// The root that was expected.
        stated: Hash,
    },
    /// The consistency proof does not match the root of the earlier tree.
    #[error("the {tree} proof starts from root {computed}, not from the stated earlier root {stated}")]
    OldRootMismatch {
        /// The tree's [`TreeHash::NAME`].
        tree: &'static str,
        /// The earlier tree's root, as computed from the proof.
        computed: Hash,
        /// The earlier tree's root, as the caller stated it.
        stated: Hash,
    },
}

macro_rules! hash_path {
    ($(#[$doc:meta])* $name:ident) => {
        $(#[$doc])*
        pub struct $name<H> {
            path: Vec<Hash>,
            hashed_with: PhantomData<fn() -> H>,
        }

        impl<H> $name<H> {
            /// Creates a proof from hashes in the order that RFC 9162 specifies.
            ///
            /// # Errors
            /// [`ProofError::TooLong`] if there are more than [`PROOF_HASHES_MAX`].
            pub fn new(path: Vec<Hash>) -> Result<Self, ProofError> {
                if path.len() > PROOF_HASHES_MAX {
                    return Err(ProofError::TooLong(path.len()));
                }
                Ok(Self { path, hashed_with: PhantomData })
            }

            /// Returns the hashes in the order that RFC 9162 specifies.
            #[must_use]
            pub fn path(&self) -> &[Hash] {
                &self.path
            }
        }

        impl<H> Clone for $name<H> {
            fn clone(&self) -> Self {
                Self { path: self.path.clone(), hashed_with: PhantomData }
            }
        }

        impl<H> PartialEq for $name<H> {
            fn eq(&self, other: &Self) -> bool {
                self.path == other.path
            }
        }

        impl<H> Eq for $name<H> {}

        impl<H: TreeHash> fmt::Debug for $name<H> {
            fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
                write!(out, concat!(stringify!($name), "<{}>{:?}"), H::NAME, self.path)
            }
        }

        impl<H> Serialize for $name<H> {
            fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
                self.path.serialize(serializer)
            }
        }

        impl<'de, H> Deserialize<'de> for $name<H> {
            fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
                Self::new(bounded::deserialize(deserializer)?).map_err(serde::de::Error::custom)
            }
        }
    };
}

hash_path! {
    /// The audit path of one leaf, from the leaf upwards (RFC 9162 §2.1.3.1).
    InclusionProof
}

hash_path! {
    /// A proof that one tree is a prefix of a later one (RFC 9162 §2.1.4.1). It is empty if the sizes are equal or the
    /// earlier tree is empty.
    ConsistencyProof
}

impl<H: TreeHash> InclusionProof<H> {
    /// Computes the root from a leaf hash and this proof (RFC 9162 §2.1.3.2, steps 1 to 4 and the length check in step
    /// 5).
    ///
    /// # Errors
    /// [`ProofError::IndexOutsideTree`] if `index` is not in the tree, or [`ProofError::WrongLength`] if the proof has
    /// the wrong number of hashes.
    pub(crate) fn root_from_inclusion_proof(
        &self,
        leaf: Hash,
        index: LeafIndex,
        size: TreeSize,
    ) -> Result<Hash, ProofError> {
        let outside = ProofError::IndexOutsideTree { index, size };
        let last = size.last_index().ok_or(outside)?; // step 1
        index.within(size).map_err(|_| outside)?;
        let wrong_length = ProofError::WrongLength { expected: inclusion_length(index, last), actual: self.path.len() };

        let mut fn_ = index.get();
        let mut sn = last.get(); // step 2
        let mut r = leaf; // step 3
        for p in &self.path {
            if sn == 0 {
                return Err(wrong_length); // step 4.a
            }
            if fn_ & 1 == 1 || fn_ == sn {
                r = H::node(p, &r); // step 4.b
                while fn_ & 1 == 0 && fn_ != 0 {
                    (fn_, sn) = (fn_ >> 1, sn >> 1);
                }
            } else {
                r = H::node(&r, p);
            }
            (fn_, sn) = (fn_ >> 1, sn >> 1); // step 4.c
        }
        if sn == 0 { Ok(r) } else { Err(wrong_length) } // step 5
    }

    /// Checks that `leaf` is at `index` in the tree with the given size and root (RFC 9162 §2.1.3.2).
    ///
    /// # Errors
    /// A [`ProofError`] if the index, the proof's length or the root is wrong.
    pub fn verify(&self, leaf: Hash, index: LeafIndex, size: TreeSize, root: &Hash) -> Result<(), ProofError> {
        let computed = self.root_from_inclusion_proof(leaf, index, size)?;
        expect_root::<H>(computed, root)
    }
}

impl<H: TreeHash> ConsistencyProof<H> {
    /// Checks that the tree (`old`, `old_root`) is a prefix of the tree (`new`, `new_root`) (RFC 9162 §2.1.4.2).
    ///
    /// The RFC only covers 0 < old < new. We extend it to two more cases, both of which need an empty proof: trees of
    /// equal size must have equal roots, and the empty tree, whose root is a constant, is a prefix of every tree.
    ///
    /// # Errors
    /// A [`ProofError`] if the sizes, the proof's length or either root is wrong.
    pub fn verify(&self, old: TreeSize, old_root: &Hash, new: TreeSize, new_root: &Hash) -> Result<(), ProofError> {
        if old > new {
            return Err(ProofError::Shrinks { old, new });
        }
        if old == new || old.is_empty() {
            return self.verify_without_hashes(old, old_root, new, new_root);
        }
        let wrong_length = ProofError::WrongLength { expected: consistency_length(old, new), actual: self.path.len() };

        // Steps 1 and 2: if the old tree is one complete subtree, the path omits it because the verifier has its root.
        let mut path = self.path.iter();
        let first = if old.get().is_power_of_two() { Some(old_root) } else { path.next() };
        let Some(first) = first else { return Err(wrong_length) };

        let mut fn_ = old.get() - 1;
        let mut sn = new.get() - 1; // step 3
        while fn_ & 1 == 1 {
            (fn_, sn) = (fn_ >> 1, sn >> 1); // step 4
        }
        let mut fr = *first;
        let mut sr = *first; // step 5
        for c in path {
            if sn == 0 {
                return Err(wrong_length); // step 6.a
            }
            if fn_ & 1 == 1 || fn_ == sn {
                (fr, sr) = (H::node(c, &fr), H::node(c, &sr)); // step 6.b
                while fn_ & 1 == 0 && fn_ != 0 {
                    (fn_, sn) = (fn_ >> 1, sn >> 1);
                }
            } else {
                sr = H::node(&sr, c);
            }
            (fn_, sn) = (fn_ >> 1, sn >> 1); // step 6.c
        }
        if sn != 0 {
            return Err(wrong_length); // step 7
        }
        expect_old_root::<H>(fr, old_root)?;
        expect_root::<H>(sr, new_root)
    }

    fn verify_without_hashes(
        &self,
        old: TreeSize,
        old_root: &Hash,
        new: TreeSize,
        new_root: &Hash,
    ) -> Result<(), ProofError> {
        if !self.path.is_empty() {
            return Err(ProofError::WrongLength { expected: 0, actual: self.path.len() });
        }
        if old.is_empty() {
            expect_old_root::<H>(H::empty(), old_root)?;
        }
        if old == new { expect_root::<H>(*old_root, new_root) } else { Ok(()) }
    }
}

fn expect_root<H: TreeHash>(computed: Hash, stated: &Hash) -> Result<(), ProofError> {
    if computed == *stated {
        return Ok(());
    }
    Err(ProofError::RootMismatch { tree: H::NAME, computed, stated: *stated })
}

fn expect_old_root<H: TreeHash>(computed: Hash, stated: &Hash) -> Result<(), ProofError> {
    if computed == *stated {
        return Ok(());
    }
    Err(ProofError::OldRootMismatch { tree: H::NAME, computed, stated: *stated })
}

/// Returns the number of hashes in an inclusion proof. Each level below the point where the paths to `index` and `last`
/// diverge contributes one sibling hash. A higher level contributes one only if there is a complete subtree to the left
/// of the path.
fn inclusion_length(index: LeafIndex, last: LeafIndex) -> usize {
    let parting = bits(index.get() ^ last.get());
    let above = index.get().checked_shr(parting).unwrap_or(0).count_ones();
    (parting + above) as usize
}

/// Returns the number of hashes in a consistency proof, given that `0 < old < new`. The proof starts from the rightmost
/// complete subtree of the old tree. That subtree's own hash is omitted if the subtree is the entire old tree.
fn consistency_length(old: TreeSize, new: TreeSize) -> usize {
    let level = old.get().trailing_zeros();
    let last_old = LeafIndex::new((old.get() - 1) >> level).unwrap_or(LeafIndex::ZERO);
    let last_new = LeafIndex::new((new.get() - 1) >> level).unwrap_or(LeafIndex::ZERO);
    inclusion_length(last_old, last_new) + usize::from(!old.get().is_power_of_two())
}

const fn bits(number: u64) -> u32 {
    u64::BITS - number.leading_zeros()
}

/// Deserialises a list of hashes, stopping at the limit so that an oversized list cannot exhaust memory.
mod bounded {
    use super::{Hash, PROOF_HASHES_MAX, fmt};
    use serde::de::{Deserializer, Error, SeqAccess, Visitor};

    struct Hashes;

    impl<'de> Visitor<'de> for Hashes {
        type Value = Vec<Hash>;

        fn expecting(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
            write!(out, "at most {PROOF_HASHES_MAX} hashes")
        }

        fn visit_seq<A: SeqAccess<'de>>(self, mut hashes: A) -> Result<Vec<Hash>, A::Error> {
            let mut path = Vec::new();
            while let Some(hash) = hashes.next_element()? {
                if path.len() == PROOF_HASHES_MAX {
                    return Err(A::Error::invalid_length(PROOF_HASHES_MAX + 1, &self));
                }
                path.push(hash);
            }
            Ok(path)
        }
    }

    pub(super) fn deserialize<'de, D: Deserializer<'de>>(deserializer: D) -> Result<Vec<Hash>, D::Error> {
        deserializer.deserialize_seq(Hashes)
    }
}
