//! Checks that a source has every public document that the ledger names, unaltered.

use super::{FetchedFile, fetch_file, map_concurrently};
use crate::codes::{find_code, place_or_code};
use crate::source::{Source, SourceError};
use serde::Serialize;
use tamga_labels::records::TextOptions;
use tamga_ledger::documents::{FileStatus, NamedDocument, Withheld, read_pages};
use tamga_ledger::ids::Digest;
use tamga_ledger::kinds::Kind;
use tamga_ledger::record::Scope;
use tamga_ledger::state::State;
use tamga_words::{Language, say};

/// The state of a source's documents. A document whose root is not there counts as one page.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize)]
pub struct DocumentReport {
    /// The number of records that name a document.
    pub named: u64,
    /// The number of pages that match their digests.
    pub intact: u64,
    /// The number of pages that may not be published.
    pub withheld: u64,
    /// The number of documents that only their parties can read.
    pub encrypted: u64,
    /// The number of pages that a quorum has taken down.
    pub taken_down: u64,
    /// The public files that the source lacks.
    pub missing: Vec<FileFinding>,
    /// The files for which the source has other bytes.
    pub altered: Vec<FileFinding>,
}

/// A missing or altered file.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub struct FileFinding {
    /// The leaf of the record that names the document.
    pub leaf: u64,
    /// The record's kind.
    pub kind: Kind,
    /// The station that the record is about, if any.
    pub station: Option<u32>,
    /// That station's code, if it has one.
    #[serde(skip_serializing_if = "Option::is_none")]
    station_code: Option<String>,
    /// The file's digest.
    pub digest: Digest,
    #[serde(skip)]
    scope: Scope,
}

/// The outcome for one file. `None` means that it is altered.
type Checked = (Digest, Option<FileStatus>);

/// Fetches every public file that the audited `state` names, and compares it with its digest.
///
/// # Errors
/// [`SourceError`] if the source cannot be read.
pub fn check_documents(state: &State, source: &dyn Source) -> Result<DocumentReport, SourceError> {
    let named = state.documents();
    let mut report = DocumentReport { named: named.len() as u64, ..DocumentReport::default() };
    for (named, files) in named.iter().zip(map_concurrently(named, |named| check_document(state, named, source))?) {
        let NamedDocument { leaf, kind, scope, .. } = *named;
        let scope = TextOptions::for_election(state.definition(), Language::En).simplify_scope(scope);
        for (digest, status) in files {
            let finding = FileFinding {
                leaf,
                kind,
                station: scope.station(),
                station_code: find_code(state.definition(), scope),
                digest,
                scope,
            };
            match status {
                None => report.altered.push(finding),
                Some(FileStatus::Missing) => report.missing.push(finding),
                Some(FileStatus::Available) => report.intact += 1,
                Some(FileStatus::Encrypted) => report.encrypted += 1,
                Some(FileStatus::Withheld(Withheld::TakenDown)) => report.taken_down += 1,
                Some(FileStatus::Withheld(_)) => report.withheld += 1,
            }
        }
    }
    Ok(report)
}

fn check_document(state: &State, named: &NamedDocument, source: &dyn Source) -> Result<Vec<Checked>, SourceError> {
    let only = |status| Ok(vec![(named.digest, status)]);
    let unseen = state.list_document(named, &[], |_| false).status;
    if !state.may_be_public(named) {
        return only(Some(unseen));
    }
    let pages = match fetch_file(source, &named.digest)? {
        FetchedFile::Intact(root) => read_pages(&root).unwrap_or_default(),
        FetchedFile::Altered => return only(None),
        // The ledger does not say whether an act's document is encrypted. Only a node can tell.
        FetchedFile::Withheld if matches!(named.kind, Kind::LegalAct | Kind::Case) => {
            return only(Some(FileStatus::Encrypted));
        }
        FetchedFile::Withheld | FetchedFile::Missing => Vec::new(),
    };
    if pages.is_empty() {
        return only(Some(unseen));
    }
    let listed = state.list_document(named, &pages, |page| page.digest == named.digest).pages;
    let checked = listed.into_iter().map(|(page, status)| {
        let fetched = if status == FileStatus::Missing { Some(fetch_file(source, &page.digest)?) } else { None };
        let status = match fetched {
            Some(FetchedFile::Intact(file)) if page.describes(&file) => Some(FileStatus::Available),
            Some(FetchedFile::Altered) => None,
            _ => Some(status),
        };
        Ok((page.digest, status))
    });
    checked.collect()
}

impl DocumentReport {
    /// Describes the report, listing at most `listed` files. Returns nothing if no record names a document.
    #[must_use]
    pub fn lines(&self, listed: usize, language: Language) -> Vec<String> {
        if self.named == 0 {
            return Vec::new();
        }
        let totals = say!(
            language,
            "intact: {intact}, missing: {missing}, altered: {altered}, withheld: {withheld}, encrypted: {encrypted}, \
             taken down: {removed}",
            intact = self.intact,
            missing = self.missing.len(),
            altered = self.altered.len(),
            withheld = self.withheld,
            encrypted = self.encrypted,
            removed = self.taken_down
        );
        let describe = |(finding, is_altered): (&FileFinding, bool)| {
            let FileFinding { leaf, digest, .. } = finding;
            let place = place_or_code(finding.scope, finding.station_code.as_deref(), language);
            match is_altered {
                true => say!(language, "ALTERED: entry {leaf}, {place}: file {digest}", leaf, place, digest),
                false => say!(language, "missing: entry {leaf}, {place}: file {digest}", leaf, place, digest),
            }
        };
        let findings = self.altered.iter().map(|one| (one, true)).chain(self.missing.iter().map(|one| (one, false)));
        std::iter::once(totals).chain(findings.take(listed).map(describe)).collect()
    }
}
