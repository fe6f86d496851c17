//! Checks a node's answer to `/api/v1/proofs/inclusion` against a ledger.

use super::error::VerifyError;
use super::file::NoReceipt;
use super::open::VerifiedSource;
use super::{extends_head, prove};
use serde::Deserialize;
use tamga_ledger::receipt::{ReceiptError, VerifiedReceipt};
use tamga_ledger::tree::{Hash, InclusionProof, LeafIndex, Roots, TreeHead, TreeSize, TwinInclusionProof};

/// An entry's paths to the roots of both trees. Anybody can make one up, because it has no signatures.
#[derive(Debug, Deserialize)]
pub struct UnsignedProof {
    leaf: LeafIndex,
    size: TreeSize,
    sha256: PathToRoot,
    blake3: PathToRoot,
}

#[derive(Debug, Deserialize)]
struct PathToRoot {
    path: Vec<Hash>,
    root: Hash,
}

impl UnsignedProof {
    /// Parses a node's JSON response, which an editor may have given a byte order mark.
    #[must_use]
    pub fn from_json(bytes: &[u8]) -> Option<Self> {
        let proof: Self = serde_json::from_slice(bytes.strip_prefix(b"\xef\xbb\xbf").unwrap_or(bytes)).ok()?;
        proof.leaf.within(proof.size).is_ok().then_some(proof)
    }

    /// Verifies that the ledger's signed checkpoint extends this proof's roots, and that both paths lead from the
    /// ledger's entry to them. Returns the entry's receipt under that checkpoint.
    ///
    /// # Errors
    /// [`NoReceipt::OtherTree`] if the roots are not the ledger's, [`ReceiptError::Proof`] if a path is false, and
    /// another [`VerifyError`] if the ledger cannot be read.
    pub fn verify(self, ledger: &VerifiedSource<'_>) -> Result<VerifiedReceipt, VerifyError> {
        let head = TreeHead { size: self.size, roots: Roots { sha256: self.sha256.root, blake3: self.blake3.root } };
        match extends_head(ledger, &head) {
            Ok(_) => {}
            // Nobody signed these roots, so this is not a split view.
            Err(VerifyError::NotExtended { .. } | VerifyError::Behind { .. }) => {
                return Err(NoReceipt::OtherTree.into());
            }
            Err(error) => return Err(error),
        }
        let paths = TwinInclusionProof {
            sha256: InclusionProof::new(self.sha256.path).map_err(|_| ReceiptError::Content)?,
            blake3: InclusionProof::new(self.blake3.path).map_err(|_| ReceiptError::Content)?,
        };
        let (receipt, verified) = prove(ledger, self.leaf)?;
        paths.verify(&receipt.entry, self.leaf, &head).map_err(ReceiptError::from)?;
        Ok(verified)
    }
}
