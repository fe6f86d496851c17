//! Audits new entries against a checkpoint, with an auditor that stays in memory. It reads neither the tiles, nor the
//! archive of checkpoints, nor confidential bodies, so it is cheap enough to run every second.

use crate::source::{BundleContents, LedgerFiles, SourceError};
use crate::verify::{AuditCache, AuditOutcome, IndexedEntry, VerifiedSource, VerifyError};
use tamga_ledger::audit::{Auditor, Chunk};
use tamga_ledger::entry::Entry;
use tamga_ledger::note::VerifiedCheckpoint;
use tamga_ledger::tree::{TILE_WIDTH, TreeSize};

/// The number of entry bundles whose signatures are verified together.
const BUNDLES_PER_CHUNK: usize = 8;

/// An audit in progress, with the entries that its owner wants to see.
#[derive(Debug, Default)]
pub(super) struct LiveAudit {
    /// The auditor, and the size of the largest checkpoint that it was given.
    running: Option<(Auditor, TreeSize)>,
    cache: Option<AuditCache>,
    is_wanted: Option<fn(&Entry) -> bool>,
    /// The wanted entries that the owner has not taken yet. The last ones may not be confirmed.
    pub(super) entries: Vec<(u64, Entry)>,
}

impl LiveAudit {
    pub(super) fn new(is_wanted: fn(&Entry) -> bool, cache: Option<AuditCache>) -> Self {
        Self { cache: cache.map(AuditCache::with_index), is_wanted: Some(is_wanted), ..Self::default() }
    }

    /// Returns the size below which a source has nothing to add, or `None` if the audit starts from the beginning.
    pub(super) fn size(&self) -> Option<TreeSize> {
        self.running.as_ref().map(|(_, size)| *size)
    }

    /// Audits the entries up to the checkpoint of `opened`. After a read error, the next call continues.
    pub(super) fn run(
        &mut self,
        opened: &VerifiedSource<'_>,
        progress: impl FnMut(u64, u64) + Send,
    ) -> Result<AuditOutcome, VerifyError> {
        let running = self.running.take().map(|(auditor, _)| auditor).or_else(|| self.resume(opened));
        let auditor = running.unwrap_or_else(|| self.restart(opened));
        let (auditor, _) = self.running.insert((auditor, opened.size()));
        auditor.renew_trust(opened.trust.clone());
        let note_chunk = |first: u64, chunk: &[Vec<u8>]| {
            self.cache.iter_mut().for_each(|cache| cache.note_entries(first, chunk));
            if let Some(is_wanted) = self.is_wanted {
                self.entries.extend(select_entries((first..).zip(chunk), is_wanted));
            }
        };
        audit_new_entries(auditor, &opened.checkpoint, opened.files, note_chunk, progress)?;
        let (report, state) = auditor.clone().finish();
        if !report.is_ledger_sound() {
            // Start again, because another source or a later answer may be honest.
            self.running = None;
        }
        Ok(AuditOutcome { report, state, earlier: None, confidential: false, memory_unused: None })
    }

    /// Continues the audit in the cache, if the ledger extends it and the wanted entries can be read back.
    fn resume(&mut self, opened: &VerifiedSource<'_>) -> Option<Auditor> {
        let cache = self.cache.as_mut()?;
        let auditor = cache.resume(opened)?;
        if let Some(is_wanted) = self.is_wanted {
            let index = cache.open_index(opened.trust.election_id())?;
            self.entries =
                index.scan(|rows| select_entries(rows.filter_map(IndexedEntry::into_whole), is_wanted).collect())?;
        }
        Some(auditor)
    }

    fn restart(&mut self, opened: &VerifiedSource<'_>) -> Auditor {
        self.cache.iter_mut().for_each(AuditCache::forget);
        self.entries.clear();
        Auditor::new(opened.trust.clone())
    }

    /// Saves the audit, unless it is halfway to a checkpoint. A cache that cannot be written is given up.
    pub(super) fn save(&mut self) {
        if let Some((auditor, size)) = &self.running
            && auditor.progress().confirmed == size.get()
        {
            self.cache.take_if(|cache| cache.keep(auditor).is_err());
        }
    }
}

fn select_entries(
    entries: impl Iterator<Item = (u64, impl AsRef<[u8]>)>,
    is_wanted: fn(&Entry) -> bool,
) -> impl Iterator<Item = (u64, Entry)> {
    entries.filter_map(move |(leaf, bytes)| Some((leaf, Entry::from_bytes(bytes.as_ref()).ok().filter(is_wanted)?)))
}

/// Gives `auditor` a checkpoint and the entries that it lacks. `note_chunk` sees each chunk with its first leaf, before
/// it is audited. If the source fails, everything that was read before is audited.
pub(crate) fn audit_new_entries(
    auditor: &mut Auditor,
    checkpoint: &VerifiedCheckpoint,
    files: LedgerFiles<'_>,
    mut note_chunk: impl FnMut(u64, &[Vec<u8>]) + Send,
    mut progress: impl FnMut(u64, u64) + Send,
) -> Result<(), SourceError> {
    let size = checkpoint.checkpoint().size;
    auditor.checkpoint(checkpoint.note().to_string().as_bytes());
    let mut next = auditor.state().size().get();
    let mut failure = None;
    let read_chunk = || {
        let first = next;
        let mut entries = Vec::new();
        for _ in 0..BUNDLES_PER_CHUNK {
            if next >= size.get() || failure.is_some() {
                break;
            }
            match read_rest_of_bundle(files, next, size) {
                Ok(rest) => entries.extend(rest),
                Err(error) => failure = Some(error),
            }
            next = first + entries.len() as u64;
        }
        if entries.is_empty() {
            return failure.take().map_or(Ok(None), Err);
        }
        note_chunk(first, &entries);
        Ok(Some(Chunk { entries, ..Chunk::default() }))
    };
    auditor.add_chunks(read_chunk, |done| progress(done, size.get()))
}

/// Reads the entries from the leaf `first` to the end of its bundle. There is at least one.
fn read_rest_of_bundle(files: LedgerFiles<'_>, first: u64, size: TreeSize) -> Result<Vec<Vec<u8>>, SourceError> {
    let BundleContents { entries, whole, fault } = files.entries(first / TILE_WIDTH, size)?;
    // A truncated bundle is a read error, not false data.
    if let Some(fault) = fault.filter(|_| whole < entries.len()) {
        return Err(fault);
    }
    let rest: Vec<_> = entries.into_iter().skip((first % TILE_WIDTH) as usize).collect();
    if rest.is_empty() {
        return Err(SourceError::Missing(format!("entry {first} of {}", files.source().name())));
    }
    Ok(rest)
}
