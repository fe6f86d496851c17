//! The former names of public items, kept so that existing programs still compile. Do not use them in new code.

use crate::{Count, Desk, DeskError, Field, Figures};
use tamga_ledger::ids::RecordId;

pub(crate) mod root {
    pub use super::connection;
    pub use super::connection as line;
    pub use crate::AttestationFuture as Attesting;
    pub use crate::AttestationRequest as Asking;
    pub use crate::AttestationResponse as Attested;
    pub use crate::DeskAnswer as Answer;
    pub use crate::ListedVoter as Listed;
    pub use crate::MemberFigures as Typed;
    pub use crate::MemberReport as Report;
    pub use crate::OfflineVoterList as StationPack;
    pub use crate::ReportOutcome as Reported;
    pub use crate::VOTER_LIST_BYTES_MAX as PACK_BYTES_MAX;
    pub use crate::VisitState as Progress;
    pub use crate::VoterListError as PackError;
}

/// The registry's client and server, which are now in `tamga-registry`.
pub mod connection {
    pub use tamga_registry::RegistryClient as RegistryLine;
    pub use tamga_registry::{
        DEFAULT_REQUESTS_PER_MINUTE, IdentityError, RegistryClient, RegistryFailover, RegistryServer, ServerError,
        TlsIdentity,
    };
}

pub(crate) mod pages {
    pub use crate::pages::SigningMember as Member;
}

impl Count {
    #[must_use]
    #[doc(hidden)]
    pub fn open(&self) -> Vec<Field> {
        self.unresolved_fields()
    }
}

impl Desk {
    #[doc(hidden)]
    pub fn settle_figures(&self, figures: Figures) -> Result<(), DeskError> {
        self.resolve_figures(figures)
    }

    #[doc(hidden)]
    pub fn has_ballot(&self, identification: &RecordId) -> Result<(), DeskError> {
        self.mark_ballot_given(identification)
    }
}
