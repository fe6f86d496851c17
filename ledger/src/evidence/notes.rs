//! Two signed checkpoints that cannot both be true.

use super::holder::{KeyHolder, KeyHolders};
use super::verified::{Consequence, EvidenceKind, Statement, StatementContent, VerifiedEvidence, VerifiedSigner};
use super::{EvidenceError, Link, WhichTree};
use crate::ids::PublicKey;
use crate::note::{CheckpointVerifyError, UnverifiedCheckpoint, VerifierKey};
use crate::tree::{Blake3Tree, ConsistencyProof, Hash, Roots, Sha256Tree, TreeHash, TreeSize};
use crate::trust::{Trust, signers_of};
use std::collections::BTreeSet;

/// One of the two conflicting checkpoints, with its verified signers.
struct SignedSide {
    size: TreeSize,
    roots: Roots,
    published: bool,
    signers: Vec<VerifiedSigner>,
}

impl SignedSide {
    fn read(trust: &Trust, holders: &KeyHolders, note: &str, which: &'static str) -> Result<Self, EvidenceError> {
        let read = UnverifiedCheckpoint::from_bytes(note.as_bytes())?;
        let claimed = read.claimed();
        if claimed.origin != *trust.origin() {
            let expected = trust.origin().clone();
            let found = claimed.origin.clone();
            return Err(CheckpointVerifyError::OtherOrigin { expected, found }.into());
        }
        let signed = signers_of(trust, read.note());
        if signed.is_empty() {
            return Err(EvidenceError::Unsigned(which));
        }
        let published = trust.policy_at(claimed.size).evaluate(signed.iter().map(|(key, _)| *key)).satisfied;
        let signer = |(key, time_s): &(&VerifierKey, Option<u64>)| VerifiedSigner {
            holder: holders.name(&PublicKey(*key.key_bytes())),
            time_s: *time_s,
        };
        let signers = signed.iter().map(signer).collect();
        Ok(Self { size: claimed.size, roots: claimed.roots, published, signers })
    }

    fn statement(&self) -> Statement {
        let what = StatementContent::Checkpoint {
            size: self.size.get(),
            sha256: self.roots.sha256.to_base64(),
            blake3: self.roots.blake3.to_base64(),
            published: self.published,
        };
        Statement { what, signers: self.signers.clone() }
    }

    fn holders(&self) -> BTreeSet<&KeyHolder> {
        self.signers.iter().map(|signer| &signer.holder).collect()
    }
}

pub(super) fn verify(
    trust: &Trust,
    holders: &KeyHolders,
    first: &str,
    second: &str,
    link: Option<&Link>,
) -> Result<VerifiedEvidence, EvidenceError> {
    let first = SignedSide::read(trust, holders, first, "first")?;
    let second = SignedSide::read(trust, holders, second, "second")?;
    match link {
        None if first.size != second.size => return Err(EvidenceError::NoLink),
        None if first.roots == second.roots => {
            return Err(EvidenceError::NoContradiction("both checkpoints have the same size and the same roots"));
        }
        None => {}
        Some(link) => {
            let old = first.roots;
            let new = second.roots;
            let contradicts = match link.tree {
                WhichTree::Sha256 => differs::<Sha256Tree>(link, &first, &old.sha256, &second, &new.sha256)?,
                WhichTree::Blake3 => differs::<Blake3Tree>(link, &first, &old.blake3, &second, &new.blake3)?,
            };
            if !contradicts {
                return Err(EvidenceError::NoContradiction("the second checkpoint extends the first"));
            }
        }
    }
    let kind = if link.is_none() { EvidenceKind::OtherRoots } else { EvidenceKind::OtherHistory };
    let statements = vec![first.statement(), second.statement()];
    Ok(VerifiedEvidence::new(kind, statements, consequence(&first, &second), false))
}

/// Returns whether two checkpoints conflict. They do if truncating the larger tree to the smaller checkpoint's size
/// gives a different root.
///
/// Fails if the consistency proof is invalid. Without that proof, nothing ties the truncated root to the signed root.
fn differs<H: TreeHash>(
    link: &Link,
    first: &SignedSide,
    old: &Hash,
    second: &SignedSide,
    new: &Hash,
) -> Result<bool, EvidenceError> {
    let proof = ConsistencyProof::<H>::new(link.path.clone()).map_err(EvidenceError::Proof)?;
    proof.verify(first.size, &link.root, second.size, new).map_err(EvidenceError::Proof)?;
    Ok(link.root != *old)
}

fn consequence(first: &SignedSide, second: &SignedSide) -> Consequence {
    let one = first.holders();
    let other = second.holders();
    let both: Vec<KeyHolder> = one.intersection(&other).map(|holder| (*holder).clone()).collect();
    let organisations = |side: &BTreeSet<&KeyHolder>| -> BTreeSet<String> {
        side.iter().filter_map(|holder| holder.organisation.clone()).collect()
    };
    let in_both: Vec<String> = organisations(&one).intersection(&organisations(&other)).cloned().collect();
    if !both.is_empty() {
        return Consequence::Convicts { keys: both, organisations: in_both };
    }
    let list =
        |side: &BTreeSet<&KeyHolder>| -> Vec<KeyHolder> { side.iter().map(|holder| (*holder).clone()).collect() };
    match (first.published, second.published) {
        (false, true) => Consequence::AgainstPublished { keys: list(&one), organisations: in_both },
        (true, false) => Consequence::AgainstPublished { keys: list(&other), organisations: in_both },
        _ => Consequence::OneOfTwo { first: list(&one), second: list(&other), organisations: in_both },
    }
}
