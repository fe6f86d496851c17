//! A view of the mirror as it will be once the update is published.

use crate::source::{DirectorySource, Fetched, Resource, Source, SourceError};
use tamga_ledger::ids::RecordId;
use tamga_ledger::tree::LeafIndex;

/// A source that combines the published folder (`verified`) with the newly downloaded files (`came`).
///
/// Immutable files are read from the published folder if it has them, because those are the copies that will remain.
/// Files that change with each checkpoint are read from the download first.
pub(super) struct Layered<'a> {
    pub(super) verified: &'a DirectorySource,
    pub(super) came: &'a DirectorySource,
}

impl Source for Layered<'_> {
    fn fetch(&self, resource: &Resource) -> Result<Fetched, SourceError> {
        let (first, then) = match resource {
            Resource::Tile(..) | Resource::Entries(_) | Resource::Confidential(_) => (self.verified, self.came),
            _ => (self.came, self.verified),
        };
        match first.fetch(resource)? {
            Fetched::Absent => then.fetch(resource),
            found => Ok(found),
        }
    }

    fn find(&self, _: &RecordId) -> Result<Option<LeafIndex>, SourceError> {
        Ok(None)
    }

    fn name(&self) -> &str {
        self.came.name()
    }
}
