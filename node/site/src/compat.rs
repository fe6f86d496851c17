//! Former names of public items, kept so that existing programs still compile. New code should not use them.

use tamga_ledger::disk_index::AdmittedList;
use tamga_ledger::ids::RollLeaf;

use crate::admitted::Buckets;
use crate::{CheckpointInfo, PublishedState};

pub(crate) mod root {
    pub use crate::{CheckpointInfo as Source, PublishedState as Published};
}

pub(crate) mod files {
    pub use crate::files::MirrorFiles as Files;
}

pub(crate) mod view {
    pub use crate::view::DecisionSubject as About;
}

impl CheckpointInfo {
    #[must_use]
    #[doc(hidden)]
    pub fn of(published: &PublishedState) -> Self {
        Self::new(published)
    }
}

impl Buckets {
    #[must_use]
    #[doc(hidden)]
    pub fn of(rows: Vec<(RollLeaf, u64)>) -> Option<Self> {
        Self::from_rows(rows)
    }

    #[must_use]
    #[doc(hidden)]
    pub fn of_file(list: AdmittedList) -> Option<Self> {
        Self::from_file(list)
    }
}

// Earlier versions had this auto trait, which a shared lock without poisoning removes.
impl std::panic::UnwindSafe for crate::view::Views {}
