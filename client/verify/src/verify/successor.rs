//! Follows the link from a replaced ledger to its correction.

use super::{VerifiedSource, VerifyError, definition};
use crate::source::Source;
use tamga_ledger::succession::{Link, SuccessorFault};
use tamga_ledger::trust::Trust;

/// Opens the correction that `link` names, and checks that it may replace the ledger of `corrected`. The link must come
/// from that ledger's [`replacement`](tamga_ledger::state::State::replacement).
///
/// # Errors
/// Fails if `source` cannot be read, serves another ledger, or serves one that [may not](SuccessorFault) replace it.
pub fn open_successor<'a>(
    corrected: &Trust,
    link: &Link,
    source: &'a dyn Source,
) -> Result<VerifiedSource<'a>, VerifyError> {
    let opened = VerifiedSource::open(source, &link.successor)?;
    let definition = definition(&opened)?.ok_or(SuccessorFault::Undefined)?;
    link.check_successor(corrected, opened.trust.election(), &definition)?;
    Ok(opened)
}
