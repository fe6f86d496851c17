//! Reads a source's archive of published checkpoints page by page, using a node's listing or a static copy's index.

use super::concurrent::CONCURRENT_REQUESTS;
use super::{FetchOutcome, LedgerFiles, Resource, SourceError};
use tamga_ledger::tree::TreeSize;

/// Checkpoints per page when reading a static copy.
const PAGE: usize = 256;
/// The minimum number of checkpoint files that justifies another thread.
const NOTES_PER_THREAD_MIN: usize = 16;

/// An unverified page of checkpoints, as listed by a source.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct CheckpointListing {
    /// Each checkpoint's size and signed text, in ascending order of size.
    pub notes: Vec<(TreeSize, Vec<u8>)>,
    /// The checkpoint size at which the next page starts, or `None` if this is the last page.
    pub next: Option<TreeSize>,
}

/// An unverified page of archived checkpoints.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct ArchivePage {
    /// Each checkpoint's size and signed text, in ascending order of size.
    pub notes: Vec<(TreeSize, Vec<u8>)>,
    /// The tree sizes of checkpoints that are listed in the archive's index but missing from the source.
    pub missing: Vec<TreeSize>,
}

/// A cursor over a source's archive of published checkpoints. It keeps one page in memory, plus the index if the source
/// is a static copy.
pub struct Archive<'a> {
    files: LedgerFiles<'a>,
    upto: TreeSize,
    at: ArchiveCursor,
}

enum ArchiveCursor {
    Asking(TreeSize),
    Index(std::vec::IntoIter<TreeSize>),
    End,
}

impl<'a> Archive<'a> {
    /// Opens the checkpoint archive and reads its first page. Only checkpoint sizes greater than `after` and at most
    /// `upto` are included. Returns `None` if the source has no archive.
    ///
    /// # Errors
    /// Returns [`SourceError`] if the source cannot be read, or if its listing or index is malformed.
    pub fn open(
        files: LedgerFiles<'a>,
        after: TreeSize,
        upto: TreeSize,
    ) -> Result<Option<(Self, ArchivePage)>, SourceError> {
        let Ok(from) = TreeSize::new(after.get() + 1) else { return Ok(None) };
        if let Some(listed) = files.source().archive(from)? {
            let mut archive = Self { files, upto, at: ArchiveCursor::End };
            let page = archive.accept_listing(from, listed)?;
            return Ok(Some((archive, page)));
        }
        let Some(sizes) = index(files)? else { return Ok(None) };
        let wanted: Vec<TreeSize> = sizes.into_iter().filter(|size| *size > after && *size <= upto).collect();
        let mut archive = Self { files, upto, at: ArchiveCursor::Index(wanted.into_iter()) };
        let page = archive.next_page()?.unwrap_or_default();
        Ok(Some((archive, page)))
    }

    /// Returns the next page, or `None` after the last.
    ///
    /// # Errors
    /// Returns [`SourceError`] if the source cannot be read or its listing is malformed.
    pub(crate) fn next_page(&mut self) -> Result<Option<ArchivePage>, SourceError> {
        match &mut self.at {
            ArchiveCursor::End => Ok(None),
            ArchiveCursor::Asking(from) => {
                let from = *from;
                let listed = self.files.source().archive(from)?;
                let listed = listed.ok_or_else(|| malformed(self.files, "the list of checkpoints breaks off"))?;
                self.accept_listing(from, listed).map(Some)
            }
            ArchiveCursor::Index(sizes) => {
                let sizes: Vec<TreeSize> = sizes.take(PAGE).collect();
                if sizes.is_empty() {
                    return Ok(None);
                }
                let mut page = ArchivePage::default();
                for (&size, fetched) in sizes.iter().zip(fetch_notes(self.files, &sizes)?) {
                    match fetched {
                        FetchOutcome::Found(note) => page.notes.push((size, note)),
                        FetchOutcome::Absent | FetchOutcome::Withheld(_) => page.missing.push(size),
                    }
                }
                Ok(Some(page))
            }
        }
    }

    /// Validates one page of the checkpoint list and advances the cursor. The checkpoint sizes must be ascending and at
    /// least `from`. The next page must start after the last of them.
    fn accept_listing(&mut self, from: TreeSize, listed: CheckpointListing) -> Result<ArchivePage, SourceError> {
        let CheckpointListing { mut notes, next } = listed;
        let ascending =
            notes.is_sorted_by(|(a, _), (b, _)| a < b) && notes.first().is_none_or(|(size, _)| *size >= from);
        let last = notes.last().map_or(from, |(size, _)| *size);
        if !ascending || next.is_some_and(|next| next <= last) {
            return Err(malformed(self.files, "the list of checkpoints is not ascending"));
        }
        self.at = next.filter(|next| *next <= self.upto).map_or(ArchiveCursor::End, ArchiveCursor::Asking);
        notes.retain(|(size, _)| *size <= self.upto);
        Ok(ArchivePage { notes, missing: Vec::new() })
    }
}

/// Fetches archived checkpoints concurrently, and returns them in the order of `sizes`. A mirror has one file for each
/// checkpoint, which makes tens of thousands in a day.
fn fetch_notes(files: LedgerFiles<'_>, sizes: &[TreeSize]) -> Result<Vec<FetchOutcome>, SourceError> {
    let fetch_part = |part: &[TreeSize]| -> Result<Vec<FetchOutcome>, SourceError> {
        part.iter().map(|size| files.fetch(&Resource::Archived(*size))).collect()
    };
    let mut parts = sizes.chunks(sizes.len().div_ceil(CONCURRENT_REQUESTS).max(NOTES_PER_THREAD_MIN));
    let first = parts.next().unwrap_or_default();
    std::thread::scope(|scope| {
        let threads: Vec<_> = parts.map(|part| scope.spawn(move || fetch_part(part))).collect();
        let mut notes = fetch_part(first)?;
        for thread in threads {
            notes.extend(thread.join().unwrap_or_else(|panic| std::panic::resume_unwind(panic))?);
        }
        Ok(notes)
    })
}

fn malformed(files: LedgerFiles<'_>, what: &str) -> SourceError {
    SourceError::Malformed { place: format!("{}/checkpoints", files.source().name()), what: what.to_owned() }
}

/// Fetches and parses a static copy's index of checkpoint sizes.
fn index(files: LedgerFiles<'_>) -> Result<Option<Vec<TreeSize>>, SourceError> {
    let FetchOutcome::Found(bytes) = files.fetch(&Resource::ArchiveIndex)? else { return Ok(None) };
    let fault = || malformed(files, "the index is not a list of ascending sizes, one a line");
    sizes(&bytes).map(Some).ok_or_else(fault)
}

/// Parses a static copy's index of checkpoint sizes. Returns `None` unless it is a list of ascending sizes, one per
/// line.
pub(crate) fn sizes(bytes: &[u8]) -> Option<Vec<TreeSize>> {
    // Accept only the canonical form. A leading zero could disguise which size is meant.
    let line = |line: &str| {
        let size: u64 = line.parse().ok().filter(|size: &u64| *size > 0 && size.to_string() == line)?;
        TreeSize::new(size).ok()
    };
    let text = std::str::from_utf8(bytes).ok()?;
    // Avoid `lines`, which would accept a truncated last line and carriage returns.
    let lines = if text.is_empty() { None } else { Some(text.strip_suffix('\n')?.split('\n')) };
    let sizes: Vec<TreeSize> = lines.into_iter().flatten().map(line).collect::<Option<_>>()?;
    sizes.is_sorted_by(|a, b| a < b).then_some(sizes)
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used, reason = "test code")]

    use super::*;
    use crate::source::DirectorySource;
    use std::path::Path;
    use std::sync::Arc;
    use tamga_platform::disk::{Disk as _, MemDisk};

    #[test]
    fn a_long_archive_keeps_its_order_and_reports_gaps_and_errors() {
        let disk = Arc::new(MemDisk::default());
        let folder = Path::new("/copy/checkpoints");
        disk.create_dir_all(folder).unwrap();
        let all: Vec<TreeSize> = (1..=250).map(|size| TreeSize::new(size).unwrap()).collect();
        let note = |size: &TreeSize| format!("{size}\n").into_bytes();
        disk.replace(&folder.join("index"), &all.iter().flat_map(note).collect::<Vec<_>>()).unwrap();
        let (missing, present): (Vec<TreeSize>, Vec<TreeSize>) = all.iter().partition(|size| size.get() % 70 == 0);
        for size in &present {
            disk.replace(&folder.join(size.to_string()), &note(size)).unwrap();
        }
        let source = DirectorySource::new(disk.clone(), Path::new("/copy"));
        let open = || Archive::open(LedgerFiles::new(&source), TreeSize::ZERO, all[249]);
        let (_, page) = open().unwrap().unwrap();
        assert_eq!(page.missing, missing);
        assert_eq!(page.notes, present.iter().map(|size| (*size, note(size))).collect::<Vec<_>>());

        disk.replace(&folder.join("200"), &vec![b'x'; Resource::Checkpoint.bytes_max() + 1]).unwrap();
        assert!(open().is_err());
    }

    /// Checks the parser for the checkpoint archive's index against the test vectors that all implementations share
    /// (FORMAT.md §15).
    #[test]
    fn archive_index_parser_matches_the_test_vectors() {
        let path = concat!(env!("CARGO_MANIFEST_DIR"), "/../../ledger/tests/vectors/json/copies.json");
        let vectors: serde_json::Value = serde_json::from_str(&std::fs::read_to_string(path).unwrap()).unwrap();
        let index = &vectors["archive_index"];
        let found: Vec<u64> =
            sizes(index["text"].as_str().unwrap().as_bytes()).unwrap().iter().map(|size| size.get()).collect();
        assert_eq!(serde_json::Value::from(found), index["sizes"]);
        for text in index["not_an_index"].as_array().unwrap() {
            assert_eq!(sizes(text.as_str().unwrap().as_bytes()), None, "{text}");
        }
        assert_eq!(sizes(b""), Some(vec![]));
        assert_eq!(sizes(b"1\r\n9\r\n"), None);
    }
}
