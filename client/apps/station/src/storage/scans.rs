//! A scan of the signed paper protocol, from signing to its arrival on the nodes.

use super::tracked::TrackedRecord;
use minicbor::{Decode, Encode};
use tamga_ledger::ids::RecordId;

/// A scan that a member has signed for. Its pages are in an encrypted file of their own, because the annex is rewritten
/// on every change.
#[derive(Clone, PartialEq, Eq, Encode, Decode)]
#[cbor(array)]
pub(crate) struct FiledScan {
    /// The version of the protocol that the scan shows.
    #[n(0)]
    pub(crate) protocol: RecordId,
    /// The member's countersignature, which names the scan's digest.
    #[n(1)]
    pub(crate) record: TrackedRecord,
    /// Whether the nodes have every page that may be published so far.
    #[n(2)]
    pub(crate) is_stored: bool,
    /// Whether the scanner's report was left out, because its counts were not public yet.
    #[n(3)]
    pub(crate) lacks_scanner_report: bool,
}

impl FiledScan {
    pub(crate) fn file_name(&self) -> String {
        format!("scan-{}", self.record.id)
    }

    /// Whether the scan is neither on the nodes nor rejected.
    pub(crate) const fn is_pending(&self) -> bool {
        !self.is_stored && self.record.rejection.is_none()
    }
}
