//! Builds receipts from a ledger's static files.

use super::entries::over_entries;
use super::error::VerifyError;
use super::open::VerifiedSource;
use super::tiles::check_tile_ends;
use crate::source::{BundleContents, SourceError, Tree, bundle_count};
use tamga_ledger::entry::Entry;
use tamga_ledger::ids::{KeyId, RecordId};
use tamga_ledger::receipt::{Receipt, VerifiedReceipt};
use tamga_ledger::submission::record_of;
use tamga_ledger::tree::{
    Blake3Tree, InclusionProof, LeafIndex, ProveError, Sha256Tree, TILE_WIDTH, TileHashReader, TilePath, TileReadError,
    TreeHash, TwinFrontier, TwinInclusionProof, prove_inclusion,
};

/// Builds an entry's receipt from tiles and verifies it.
///
/// # Errors
/// Returns [`VerifyError`] if the leaf is not covered, the files cannot be read, or the receipt does not verify.
pub fn prove(ledger: &VerifiedSource<'_>, leaf: LeafIndex) -> Result<(Receipt, VerifiedReceipt), VerifyError> {
    let size = ledger.size();
    leaf.within(size).map_err(|_| VerifyError::NotCovered { leaf, size })?;
    let bundle = ledger.files.entries(leaf.get() / TILE_WIDTH, size)?;
    let place = (leaf.get() % TILE_WIDTH) as usize;
    let entry = bundle.entries.into_iter().nth(place).filter(|entry| !entry.is_empty());
    let entry = match (entry, bundle.fault) {
        (Some(entry), _) => entry,
        (None, Some(fault)) => return Err(fault.into()),
        (None, None) => return Err(VerifyError::NotCovered { leaf, size }),
    };
    prove_entry(ledger, leaf, entry)
}

/// Like [`prove`], for an entry that has already been read. This avoids fetching its bundle again.
///
/// # Errors
/// Returns [`VerifyError`] if the tiles cannot be read, or the checkpoint does not have this entry at this leaf.
pub fn prove_entry(
    ledger: &VerifiedSource<'_>,
    leaf: LeafIndex,
    entry: Vec<u8>,
) -> Result<(Receipt, VerifiedReceipt), VerifyError> {
    let proof = TwinInclusionProof {
        sha256: inclusion::<Sha256Tree>(ledger, Tree::Sha256, leaf)?,
        blake3: inclusion::<Blake3Tree>(ledger, Tree::Blake3, leaf)?,
    };
    let note = ledger.checkpoint.note().to_string();
    let receipt = Receipt { leaf, entry, proof, checkpoint: note };
    match receipt.verify(&ledger.trust) {
        Ok(verified) => Ok((receipt, verified)),
        Err(error) => {
            check_tile_ends(ledger.files, ledger.size(), leaf.get())?;
            Err(error.into())
        }
    }
}

fn inclusion<H: TreeHash>(
    ledger: &VerifiedSource<'_>,
    tree: Tree,
    leaf: LeafIndex,
) -> Result<InclusionProof<H>, VerifyError> {
    let read = |path: &TilePath| -> Result<Vec<u8>, SourceError> { ledger.files.tile(tree, path) };
    let mut reader = TileHashReader::<H, _>::new(ledger.size(), read);
    prove_inclusion::<H, _>(&mut reader, leaf, ledger.size()).map_err(
        |error: ProveError<TileReadError<SourceError>>| match error {
            ProveError::Read(error) => error.into(),
            ProveError::Impossible(error) => VerifyError::Tile(error.to_string()),
        },
    )
}

/// Finds a record's leaf by asking the source and checking its answer. If the source gives no answer, scans the entries
/// instead. `progress` receives the number of entry bundles read so far and the total number of bundles.
///
/// # Errors
/// - [`VerifyError::NoSuchRecord`] only if the entries match the checkpoint and the record is not among them.
/// - [`VerifyError::OtherEntries`] if the entries do not match the checkpoint.
/// - [`VerifyError::OtherRecord`] if the source names a leaf that holds another record.
/// - [`VerifyError::Source`] if the source cannot be read.
pub fn find_record(
    ledger: &VerifiedSource<'_>,
    record: &RecordId,
    mut progress: impl FnMut(u64, u64),
) -> Result<LeafIndex, VerifyError> {
    let size = ledger.size();
    if let Some(leaf) = ledger.files.source().find(record)? {
        leaf.within(size).map_err(|_| VerifyError::NotCovered { leaf, size })?;
        let bundle = ledger.files.entries(leaf.get() / TILE_WIDTH, size)?;
        let entry = bundle.entries.get((leaf.get() % TILE_WIDTH) as usize);
        return match entry.and_then(|entry| record_in(entry)) {
            Some(found) if found != *record => Err(VerifyError::OtherRecord { leaf, found, asked: *record }),
            _ => Ok(leaf),
        };
    }
    let bundles = bundle_count(size);
    let mut seen = TwinFrontier::new();
    let mut cut_off = None;
    for index in 0..bundles {
        let BundleContents { entries, whole, fault } = ledger.files.entries(index, size)?;
        if let Some(place) = entries.iter().position(|entry| record_in(entry) == Some(*record)) {
            return LeafIndex::new(index * TILE_WIDTH + place as u64)
                .map_err(|_| VerifyError::NoSuchRecord { record: *record, size });
        }
        cut_off = cut_off.or(fault.filter(|_| whole < entries.len()));
        for entry in &entries {
            seen.push_entry(entry).map_err(|_| VerifyError::OtherEntries(size))?;
        }
        progress(index + 1, bundles);
    }
    // Report the record as absent only if all entries were verified, since the source could have hidden or lost it.
    match cut_off {
        Some(fault) => Err(fault.into()),
        None if seen.head() != ledger.checkpoint.checkpoint().head() => Err(VerifyError::OtherEntries(size)),
        None => Err(VerifyError::NoSuchRecord { record: *record, size }),
    }
}

fn record_in(entry: &[u8]) -> Option<RecordId> {
    Entry::from_bytes(entry).ok().map(|entry| entry.record_id())
}

/// Returns the highest sequence number that an author has used up to the checkpoint, or 0 if there is none. This reads
/// every entry. `progress` receives the number of entry bundles read so far and the total number to read.
///
/// # Errors
/// Returns [`VerifyError`] if the entries cannot be read or do not match the checkpoint.
pub fn last_sequence(
    ledger: &VerifiedSource<'_>,
    author: &KeyId,
    progress: impl FnMut(u64, u64),
) -> Result<u64, VerifyError> {
    over_entries(ledger, progress, |entries| {
        entries.filter_map(|(_, entry)| sequence_in(&entry, author)).max().unwrap_or(0)
    })
}

fn sequence_in(entry: &[u8], author: &KeyId) -> Option<u64> {
    let record = record_of(&Entry::from_bytes(entry).ok()?)?;
    (record.author_key() == Some(*author)).then_some(record.sequence)
}
