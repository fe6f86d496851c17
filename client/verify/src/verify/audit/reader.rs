//! Reads a ledger in chunks for the audit, and tracks the position.

use crate::source::{BundleContents, LedgerFiles, SourceError, bundle_count, leaf_hashes};
use crate::verify::open::VerifiedSource;
use crate::verify::tiles::TileSide;
use serde::{Deserialize, Serialize};
use std::vec::IntoIter;
use tamga_ledger::audit::{Check, Chunk, Finding};
use tamga_ledger::tree::{Blake3Tree, LeafHashes, Sha256Tree, TILE_WIDTH, TreeSize};

/// The maximum number of entry bundles to read in one chunk. Its signatures are verified as one batch, which pays
/// off once most stations occur in it several times.
const BUNDLES_AT_ONCE: u64 = 32;
/// The maximum size of a chunk of entries, in bytes. It bounds memory use even if entries are large: a single bundle of
/// voter roll records can be 14 MB. Doubling the limit saves a national audit 2% of its time, but costs it 50 MiB.
const BYTES_AT_ONCE: usize = 2 << 20;

/// How far an audit has read in the ledger, and whether it has found missing or damaged data so far.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub(super) struct ReadPosition {
    /// The index of the next entry.
    pub(super) next: u64,
    /// Whether the source has provided confidential bodies so far.
    pub(super) confidential: bool,
    /// Whether an invalid hash tile has been found. From then on, entries are not compared with tiles.
    pub(super) unsound: bool,
    /// Whether a bundle was truncated, in which case no later entries are read.
    #[serde(skip)]
    pub(super) ended: bool,
}

/// The part of an entry bundle that has not been read yet.
#[derive(Debug)]
pub(super) struct BundleRemainder {
    index: u64,
    entries: IntoIter<Vec<u8>>,
    bodies: IntoIter<Vec<u8>>,
    /// The leaf hashes of the unread entries. Empty if the tiles are invalid.
    hashes: IntoIter<LeafHashes>,
}

impl ReadPosition {
    pub(super) const fn new() -> Self {
        Self { next: 0, confidential: true, unsound: false, ended: false }
    }

    /// Reads the next chunk of entries. Returns `None` once all entries have been read.
    ///
    /// `remainder` holds the unread part of a bundle between calls. Problems with the files themselves, which judging
    /// the entries would not reveal, are added to `found`.
    pub(super) fn chunk(
        &mut self,
        remainder: &mut Option<BundleRemainder>,
        ledger: &VerifiedSource<'_>,
        files: LedgerFiles<'_>,
        sides: (&mut TileSide<'_, Sha256Tree>, &mut TileSide<'_, Blake3Tree>),
        found: &mut Vec<Finding>,
    ) -> Result<Option<Chunk>, SourceError> {
        let size = ledger.size();
        if self.next >= size.get() || (self.ended && remainder.is_none()) {
            return Ok(None);
        }
        let (sha256, blake3) = sides;
        let first = self.next / TILE_WIDTH;
        let bundles = bundle_count(size);
        let mut chunk = Chunk::default();
        let mut bytes = 0;
        for index in first..(first + BUNDLES_AT_ONCE).min(bundles) {
            if self.ended && remainder.is_none() {
                break;
            }
            let mut bundle = match remainder.take().filter(|remainder| remainder.index == index) {
                Some(remainder) => remainder,
                None => self.bundle(index, ledger, files, (&mut *sha256, &mut *blake3), found)?,
            };
            while bytes < BYTES_AT_ONCE
                && let Some(entry) = bundle.entries.next()
            {
                let body = bundle.bodies.next().unwrap_or_default();
                bytes += entry.len() + body.len();
                chunk.entries.push(entry);
                chunk.confidential.push(body);
                chunk.hashes.extend(bundle.hashes.next());
            }
            if bytes >= BYTES_AT_ONCE {
                *remainder = Some(bundle);
                break;
            }
        }
        self.next += chunk.entries.len() as u64;
        Ok(Some(chunk))
    }

    fn bundle(
        &mut self,
        index: u64,
        ledger: &VerifiedSource<'_>,
        files: LedgerFiles<'_>,
        (sha256, blake3): (&mut TileSide<'_, Sha256Tree>, &mut TileSide<'_, Blake3Tree>),
        found: &mut Vec<Finding>,
    ) -> Result<BundleRemainder, SourceError> {
        let size = ledger.size();
        // An earlier run may have stopped partway through this bundle.
        let skip = self.next.saturating_sub(index * TILE_WIDTH) as usize;
        let hashes = sha256.leaves(index)?.zip(blake3.leaves(index)?);
        let leaves = || hashes.as_ref().map(|(sha256, _)| sha256.clone());
        let BundleContents { mut entries, whole, fault } = files.entries_with_leaves(index, size, leaves)?;
        if let Some(fault) = fault.as_ref().filter(|_| whole == entries.len()) {
            found.push(trailing_data_finding(index, entries.len(), fault));
        }
        if let Some(fault) = fault.filter(|_| whole < entries.len()) {
            // Truncated, perhaps by a failed download. Missing entries refute nothing, but later ones cannot be
            // audited.
            let leaf = index * TILE_WIDTH + whole as u64;
            found.push(Finding::new(Check::EntriesMissing, Some(leaf), fault.to_string()));
            entries.truncate(whole);
            self.ended = true;
        }
        let bodies = self.bodies(files, index, size, &entries, found)?;
        if index == 0 && entries.first().is_some_and(|entry| *entry != ledger.genesis) {
            // Opening the source already checked the record against the pin, so the entry's time or verdict must
            // differ.
            let text = "the file of the genesis record is not entry 0".to_owned();
            found.push(Finding::new(Check::LeafDiffers, Some(0), text));
        }
        let hashes = hashes.filter(|_| !self.unsound).map(|(sha256, blake3)| leaf_hashes(&sha256, &blake3));
        self.unsound |= hashes.is_none();
        let mut entries = entries.into_iter();
        let mut bodies = bodies.into_iter();
        let mut hashes = hashes.unwrap_or_default().into_iter();
        if skip > 0 {
            let _ = (entries.nth(skip - 1), bodies.nth(skip - 1), hashes.nth(skip - 1));
        }
        Ok(BundleRemainder { index, entries, bodies, hashes })
    }

    /// Returns one confidential body for each entry in an entry bundle. If the source has no bodies for this bundle,
    /// returns empty bodies, both for this bundle and for all later ones.
    fn bodies(
        &mut self,
        files: LedgerFiles<'_>,
        index: u64,
        size: TreeSize,
        entries: &[Vec<u8>],
        found: &mut Vec<Finding>,
    ) -> Result<Vec<Vec<u8>>, SourceError> {
        let due = entries.len();
        let bodies = if self.confidential { files.bodies_for(index, size, entries)? } else { None };
        self.confidential = bodies.is_some();
        // A damaged body must be reported rather than treated as withheld.
        match bodies.as_ref().and_then(|bundle| Some((bundle.whole, bundle.fault.as_ref()?))) {
            Some((whole, fault)) if whole < due => {
                let leaf = index * TILE_WIDTH + whole as u64;
                found.push(Finding::new(Check::BodyMissing, Some(leaf), fault.to_string()));
            }
            Some((_, fault @ SourceError::BundleLong { .. })) => found.push(trailing_data_finding(index, due, fault)),
            // Either there is no damage, or it comes after the last entry that was read.
            Some(_) | None => {}
        }
        let mut bodies = bodies.map(|bundle| bundle.entries).unwrap_or_default();
        bodies.resize(due, Vec::new());
        Ok(bodies)
    }
}

/// Builds the audit finding for an entry bundle that has trailing data.
fn trailing_data_finding(index: u64, due: usize, fault: &SourceError) -> Finding {
    Finding::new(Check::BundleLong, Some(index * TILE_WIDTH + due as u64), fault.to_string())
}
