//! Proof bundles, which verify offline. One file holds a receipt, the genesis entry and the decisions that changed the
//! trust policy in between.

use minicbor::{Decode, Encode};
use tamga_ledger::codec::{self, CodecError};
use tamga_ledger::entry::ENTRY_BYTES_MAX;
use tamga_ledger::history::{HISTORY_BYTES_MAX, History, HistoryError};
use tamga_ledger::ids::ElectionId;
use tamga_ledger::receipt::{RECEIPT_BYTES_MAX, Receipt, ReceiptError, VerifiedReceipt};
use tamga_ledger::trust::Trust;

/// Maximum size of a proof bundle file, in bytes.
pub const BUNDLE_BYTES_MAX: usize = RECEIPT_BYTES_MAX + ENTRY_BYTES_MAX + HISTORY_BYTES_MAX + 64;

#[derive(Debug, Clone, PartialEq, Eq, Encode, Decode)]
#[cbor(array)]
struct BundleBytes {
    #[n(0)]
    version: u64,
    #[n(1)]
    #[cbor(with = "minicbor::bytes")]
    genesis: Vec<u8>,
    #[n(2)]
    #[cbor(with = "minicbor::bytes")]
    receipt: Vec<u8>,
}

#[derive(Debug, Clone, PartialEq, Eq, Encode, Decode)]
#[cbor(array)]
struct BundleBytes2 {
    #[n(0)]
    version: u64,
    #[n(1)]
    #[cbor(with = "minicbor::bytes")]
    genesis: Vec<u8>,
    #[n(2)]
    #[cbor(with = "minicbor::bytes")]
    receipt: Vec<u8>,
    #[n(3)]
    #[cbor(with = "minicbor::bytes")]
    history: Vec<u8>,
}

/// An unverified receipt, together with the genesis entry and the decisions needed to verify it.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ProofBundle {
    /// The genesis entry (entry 0).
    pub genesis: Vec<u8>,
    /// The receipt for the entry that this bundle proves.
    pub receipt: Receipt,
    /// The governance decisions with their proofs. Empty if there have been none.
    pub history: History,
}

/// The reason a file is not a valid proof bundle.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error, tamga_message::ToMessage)]
#[error_code("bundle_file")]
pub enum BundleFileError {
    /// The encoding is not canonical.
    #[error("not a proof bundle: {0}")]
    Codec(#[from] CodecError),
    /// The bundle has an unknown version.
    #[error("proof bundle version {0} is not supported; this software reads versions 1 and 2")]
    Version(u64),
    /// The receipt is malformed.
    #[error("the receipt in the bundle: {0}")]
    Receipt(#[from] ReceiptError),
    /// The governance history is malformed.
    #[error("the history in the bundle: {0}")]
    History(#[from] HistoryError),
}

impl ProofBundle {
    /// Returns the canonical encoding.
    #[must_use]
    pub fn to_bytes(&self) -> Vec<u8> {
        let genesis = self.genesis.clone();
        let receipt = self.receipt.to_bytes();
        if self.history.is_empty() {
            return codec::encode(&BundleBytes { version: 1, genesis, receipt });
        }
        codec::encode(&BundleBytes2 { version: 2, genesis, receipt, history: self.history.to_bytes() })
    }

    /// Decodes a bundle without verifying it.
    ///
    /// # Errors
    /// Returns [`BundleFileError`] if the bytes are malformed or have an unknown version.
    pub fn from_bytes(bytes: &[u8]) -> Result<Self, BundleFileError> {
        if let Ok(raw) = codec::decode::<BundleBytes2>(bytes, BUNDLE_BYTES_MAX) {
            if raw.version != 2 {
                return Err(BundleFileError::Version(raw.version));
            }
            let receipt = Receipt::from_bytes(&raw.receipt)?;
            let history = History::from_bytes(&raw.history)?;
            return Ok(Self { genesis: raw.genesis, receipt, history });
        }
        let raw: BundleBytes = codec::decode(bytes, BUNDLE_BYTES_MAX)?;
        if raw.version != 1 {
            return Err(BundleFileError::Version(raw.version));
        }
        let receipt = Receipt::from_bytes(&raw.receipt)?;
        Ok(Self { genesis: raw.genesis, receipt, history: History::default() })
    }

    /// Derives the keys and the trust policy from the genesis entry and the governance decisions.
    ///
    /// # Errors
    /// Returns [`super::VerifyError`] if the genesis entry is not the pinned one or the history does not verify.
    pub fn trust(&self, pinned: &ElectionId) -> Result<Trust, super::VerifyError> {
        Ok(super::trust_of(&self.genesis, pinned)?.follow(&self.history)?)
    }

    /// Verifies the receipt, starting from the pinned genesis digest.
    ///
    /// # Errors
    /// Returns [`super::VerifyError`] if the genesis entry, the history or the receipt does not verify.
    pub fn verify(&self, pinned: &ElectionId) -> Result<VerifiedReceipt, super::VerifyError> {
        Ok(self.receipt.verify(&self.trust(pinned)?)?)
    }
}
