//! Streams every entry that a published checkpoint covers, verifying them against its roots.

use super::error::VerifyError;
use super::open::VerifiedSource;
use crate::source::bundle_count;
use tamga_ledger::tree::{TILE_WIDTH, TwinFrontier};

/// Passes all entries to `read` in order, with their leaf indexes. Returns the result of `read` only if the entries
/// hash to the checkpoint's roots.
///
/// This check is needed even after an audit, because a source can serve different data each time. Only one bundle is in
/// memory at a time. `progress` receives the number of bundles read and their total.
///
/// # Errors
/// Returns [`VerifyError::OtherEntries`] if the entries do not match the roots, and another error if they cannot be
/// read.
pub fn over_entries<T>(
    ledger: &VerifiedSource<'_>,
    mut progress: impl FnMut(u64, u64),
    read: impl FnOnce(&mut dyn Iterator<Item = (u64, Vec<u8>)>) -> T,
) -> Result<T, VerifyError> {
    let head = ledger.checkpoint.checkpoint().head();
    let bundles = bundle_count(ledger.size());
    let mut seen = TwinFrontier::new();
    let mut failure = None;
    let mut in_order = (0..bundles)
        .map_while(|index| {
            let taken = read_bundle(ledger, index, &mut seen);
            progress(index + 1, bundles);
            taken.map_err(|error| failure = Some(error)).ok().map(|entries| (index * TILE_WIDTH..).zip(entries))
        })
        .flatten();
    let made = read(&mut in_order);
    // `read` may have stopped early, but the roots cover all entries.
    in_order.by_ref().for_each(drop);
    drop(in_order);
    match failure {
        Some(error) => Err(error),
        None if seen.head() != head => Err(VerifyError::OtherEntries(head.size)),
        None => Ok(made),
    }
}

/// Reads one bundle of entries, and adds them to `seen`. They are not verified yet.
pub(super) fn read_bundle(
    ledger: &VerifiedSource<'_>,
    index: u64,
    seen: &mut TwinFrontier,
) -> Result<Vec<Vec<u8>>, VerifyError> {
    let bundle = ledger.files.entries(index, ledger.size())?;
    if let Some(fault) = bundle.fault {
        return Err(fault.into());
    }
    for entry in &bundle.entries {
        seen.push_entry(entry).map_err(|_| VerifyError::OtherEntries(ledger.size()))?;
    }
    Ok(bundle.entries)
}
