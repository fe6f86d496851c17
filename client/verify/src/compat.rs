//! Former names of public items, kept so that existing programs still compile. New code should not use them.

use tamga_ledger::tree::TreeSize;

use crate::source::{FetchOutcome, LedgerFiles, Resource, SourceError};

#[cfg(feature = "reports")]
pub(crate) mod court {
    pub use crate::court::{BundleRequest as Wanted, describe_court_bundle as tell_court};
}

pub(crate) mod evidence {
    pub use crate::evidence::describe_evidence as tell;
}

#[cfg(feature = "reports")]
pub(crate) mod mirror {
    pub use crate::mirror::{SiteGenerator as Site, UpdateStep as Step};
    // Superseded by the pages of `tamga-site`.
    pub use crate::mirror::pages::{PageContext as About, pages};
}

#[cfg(feature = "reports")]
pub(crate) mod report {
    pub use crate::report::{
        AnomalyFinding as Finding, AnomalyGroup as Group, CountersignLine as Word, CsvExport as Table,
        FigureChange as Change, ProtocolFigure as Figure,
    };
}

#[cfg(feature = "reports")]
pub(crate) mod report_audit {
    pub use crate::report::audit::AuditPage as Page;
}

pub(crate) mod source {
    pub use crate::source::{
        BundleContents as Bundle, CheckpointListing as Listed, DownloadSummary as Downloaded, FetchOutcome as Fetched,
        LedgerFiles as Files,
    };
}

pub(crate) mod verify {
    pub use crate::verify::{
        ActSubject as About, AuditCache as Memory, AuditOutcome as Audited, FailureKind as Weight,
        TransitChange as Change, VerifiedSource as Opened, audit_with_cache as audit_remembering,
        cited_checkpoint as cited,
    };
}

impl LedgerFiles<'_> {
    #[doc(hidden)]
    pub fn required(&self, resource: Resource) -> Result<Vec<u8>, SourceError> {
        self.fetch_required(resource)
    }

    #[doc(hidden)]
    pub fn optional(&self, resource: Resource) -> Result<FetchOutcome, SourceError> {
        self.fetch_optional(resource)
    }

    #[doc(hidden)]
    pub fn archived(&self, size: TreeSize) -> Result<Vec<u8>, SourceError> {
        self.fetch_archived(size)
    }
}
