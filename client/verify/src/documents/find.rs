//! Finds the records that name a given file, directly or as one of several pages.

use super::{LIST_BYTES_MAX, map_concurrently};
use crate::source::{FetchOutcome, Source, SourceError};
use crate::verify::{IndexedEntry, VerifiedSource, VerifyError, over_indexed_entries};
use serde::Serialize;
use std::collections::BTreeMap;
use tamga_ledger::documents::{digest_file, named_digest, read_pages, remove_metadata};
use tamga_ledger::entry::Entry;
use tamga_ledger::ids::{Digest, KeyId, RecordId};
use tamga_ledger::kinds::Kind;
use tamga_ledger::record::Scope;
use tamga_ledger::submission::record_of;

/// An accepted record that names a document.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize)]
pub struct NamingRecord {
    /// The record's leaf index.
    pub leaf: u64,
    /// The record's id.
    pub record: RecordId,
    /// The record's kind.
    pub kind: Kind,
    /// The record's scope.
    #[serde(skip)]
    pub scope: Scope,
    /// The key that filed the record.
    pub author: KeyId,
    /// The record's ledger time, in Unix milliseconds.
    pub time_ms: u64,
    /// The digest of the document's root.
    pub digest: Digest,
}

impl NamingRecord {
    /// Returns `None` if the entry's record was rejected or names no document.
    #[must_use]
    pub fn from_entry(leaf: u64, entry: &Entry) -> Option<Self> {
        let record = record_of(entry).filter(|_| entry.verdict.is_accepted())?;
        Some(Self {
            digest: named_digest(&record)?,
            leaf,
            record: entry.record_id(),
            kind: Kind::from_number(record.kind)?,
            scope: record.scope,
            author: record.author_key()?,
            time_ms: entry.time_ms,
        })
    }
}

/// Reads all entries, checks them against the checkpoint, and returns the accepted records that name documents.
///
/// # Errors
/// Fails if the entries cannot be read or do not match the checkpoint.
pub fn read_naming_records(ledger: &VerifiedSource<'_>) -> Result<Vec<NamingRecord>, VerifyError> {
    let naming = |(leaf, bytes): (u64, Vec<u8>)| NamingRecord::from_entry(leaf, &Entry::from_bytes(&bytes).ok()?);
    over_indexed_entries(ledger, |_, _| {}, |all| all.filter_map(IndexedEntry::into_whole).filter_map(naming).collect())
}

/// A record whose document has the file.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize)]
pub struct FileMatch {
    /// The record.
    #[serde(flatten)]
    pub record: NamingRecord,
    /// The file's position among the document's pages, from 1.
    pub page: usize,
    /// Whether the file only matches once its location and camera data have been removed.
    pub without_metadata: bool,
}

/// The outcome of looking for a file.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize)]
pub struct FileSearch {
    /// The records whose documents have the file.
    pub matches: Vec<FileMatch>,
    /// If nothing matches, the number of documents that could not be read. The file may be one of their pages.
    pub unread: usize,
}

/// Looks for `file` among the documents of `records`. Page lists are taken from `attached`, or else from `source`.
///
/// # Errors
/// [`SourceError`] if the source cannot be read.
pub fn find_file(
    file: &[u8],
    records: &[NamingRecord],
    attached: &[&[u8]],
    source: Option<&dyn Source>,
) -> Result<FileSearch, SourceError> {
    let exact = digest_file(file);
    let cleaned = remove_metadata(file).map_or(exact, |clean| digest_file(&clean));
    let compare = |record: &NamingRecord, pages: &[Digest]| {
        let found = (1..).zip(pages).find(|(_, digest)| [exact, cleaned].contains(digest));
        let (page, digest) = found?;
        Some(FileMatch { record: *record, page, without_metadata: *digest != exact })
    };
    let matches: Vec<FileMatch> = records.iter().filter_map(|record| compare(record, &[record.digest])).collect();
    if !matches.is_empty() {
        return Ok(FileSearch { matches, unread: 0 });
    }
    let attached: BTreeMap<_, _> = attached.iter().map(|file| (digest_file(file), *file)).collect();
    let list = |root: &[u8]| read_pages(root).unwrap_or_default().iter().map(|page| page.digest).collect::<Vec<_>>();
    let read = |record: &NamingRecord| match (attached.get(&record.digest), source) {
        (Some(root), _) => Ok(Some(list(root))),
        (None, None) => Ok(None),
        (None, Some(source)) => match source.document(&record.digest, LIST_BYTES_MAX) {
            Ok(FetchOutcome::Found(root)) if digest_file(&root) == record.digest => Ok(Some(list(&root))),
            // A file of this size is a single page, and its digest has been compared.
            Err(SourceError::TooLarge { .. }) => Ok(Some(Vec::new())),
            other => other.map(|_| None),
        },
    };
    let lists = map_concurrently(records, read)?;
    let matches: Vec<_> =
        records.iter().zip(&lists).filter_map(|(record, pages)| compare(record, pages.as_ref()?)).collect();
    let unread = lists.iter().filter(|pages| pages.is_none() && matches.is_empty()).count();
    Ok(FileSearch { matches, unread })
}
