//! Former names of public items, kept so that older programs still compile. Each submodule is re-exported by the module
//! of the same name.

use std::panic::RefUnwindSafe;
use std::sync::Arc;

use bytes::Bytes;
use tamga_ledger::state::State;
use tamga_ledger::trust::Trust;

use crate::admin::Admin;
use crate::core::{Core, DraftFailed, DraftReview, Roster};
use crate::server::certificates::Certificates;
use crate::server::tls::Pins;
use crate::view::MemViews;
use crate::witnesses::Witnesses;

pub(crate) mod core {
    pub use crate::core::{CoreDeps as CoreSeams, DraftReview as Drafted, PublishedState as Published};
}

pub(crate) mod run {
    pub use crate::run::NodeDeps as Seams;
}

pub(crate) mod tls {
    pub use crate::server::tls::ReloadableCertificate as Shown;
}

pub(crate) mod view {
    pub use crate::view::DecisionSubject as About;
}

#[cfg(any(test, feature = "testing"))]
pub(crate) mod testing {
    use std::path::Path;

    use tamga_consensus::ConsensusDeps;

    pub use crate::testing::alone_deps as alone_seams;
    use crate::testing::{AloneSetup, TestElection};

    impl AloneSetup {
        #[must_use]
        #[doc(hidden)]
        pub fn of(election: &TestElection, folder: &Path, deps: ConsensusDeps) -> Self {
            Self::new(election, folder, deps)
        }
    }
}

impl Admin {
    #[doc(hidden)]
    pub fn started(&self, core: &Arc<Core>) {
        self.set_core(core);
    }

    #[doc(hidden)]
    pub fn witnessed(&self, witnesses: &Witnesses) {
        self.set_witnesses(witnesses);
    }

    #[doc(hidden)]
    pub fn certified(&self, certificates: &Certificates) {
        self.set_certificates(certificates);
    }
}

impl Core {
    #[doc(hidden)]
    pub async fn drafted(
        &self,
        record: Bytes,
        numbers: u32,
        reservation: Option<Bytes>,
    ) -> Result<DraftReview, DraftFailed> {
        self.review_draft(record, numbers, reservation).await
    }
}

impl Pins {
    #[must_use]
    #[doc(hidden)]
    pub fn of(trust: &Trust) -> Self {
        Self::from_trust(trust)
    }
}

impl Roster {
    #[must_use]
    #[doc(hidden)]
    pub fn of(state: &State, trust: &Trust) -> Self {
        Self::from_state(state, trust)
    }
}

// Earlier versions had this auto trait, which a lock without poisoning removes.
impl RefUnwindSafe for MemViews {}
