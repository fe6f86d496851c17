//! A view of the mirror as it will be once the update is published.

use crate::source::{DirectorySource, FetchOutcome, Resource, Source, SourceError};
use tamga_ledger::ids::RecordId;
use tamga_ledger::tree::LeafIndex;

/// A source that combines the published folder (`verified`) with the newly downloaded files (`staged`).
///
/// Immutable files are read from the published folder if it has them, because those are the copies that will remain.
/// Files that change with each checkpoint are read from the download first.
pub(super) struct LayeredSource<'a> {
    pub(super) verified: &'a DirectorySource,
    pub(super) staged: &'a DirectorySource,
    /// The name of the source that the download came from.
    pub(super) name: &'a str,
}

impl Source for LayeredSource<'_> {
    fn fetch(&self, resource: &Resource) -> Result<FetchOutcome, SourceError> {
        let (first, then) = match resource {
            Resource::Tile(..) | Resource::Entries(_) | Resource::Confidential(_) => (self.verified, self.staged),
            _ => (self.staged, self.verified),
        };
        match first.fetch(resource)? {
            FetchOutcome::Absent => then.fetch(resource),
            found => Ok(found),
        }
    }

    fn find(&self, _: &RecordId) -> Result<Option<LeafIndex>, SourceError> {
        Ok(None)
    }

    fn name(&self) -> &str {
        self.name
    }
}
