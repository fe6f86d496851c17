//! Which confidential body a node stores for an entry.

use tamga_proof::entry::Entry;
use tamga_proof::ids::Digest;
use tamga_proof::record::{ConfidentialClass, Kind};
use tamga_proof::submission::record_of;

/// Returns the class and digest of the confidential body that nodes store with this entry, or `None` if they store
/// none.
///
/// A frame records which of its entries have a body, so applying batches, catching up and repairing the store must all
/// use this same rule. The shares of a rejected record are never stored.
#[must_use]
pub fn stored_body(entry: &Entry) -> Option<(ConfidentialClass, Digest)> {
    let record = record_of(entry)?;
    let class = Kind::from_number(record.kind)?.confidential_class()?;
    let is_stored = class != ConfidentialClass::Shares || entry.verdict.is_accepted();
    record.confidential.0.filter(|_| is_stored).map(|digest| (class, digest))
}
