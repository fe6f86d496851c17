//! Former names of public items, kept so that programs written against earlier versions still compile.
//!
//! Everything here is hidden from the documentation. New code should use the names that these forward to.

use crate::audit::Auditor;
use crate::disk_index::{CompletedFlush, PendingFlush};
use crate::forms::Operand;
use crate::judge::{CandidateHead, Disclosure};
use crate::note::VerifiedCheckpoint;
use crate::state::State;
use crate::tree::TreeSize;

pub(crate) mod root {
    pub use crate::state_cache as saved;

    /// The former name of [`crate::disk_index`].
    pub mod shelf {
        pub use crate::disk_index::{
            AdmittedList, CompletedFlush as Packed, PendingFlush as Packing, StateFolder as Folder,
        };
    }
}

pub(crate) mod balance {
    pub use crate::balance::BalanceCheck as Term;
}

pub(crate) mod court {
    pub use crate::court::CourtItem as Item;
}

pub(crate) mod evidence {
    pub use crate::evidence::{KeyHolder as Holder, StatementContent as What, VerifiedSigner as Signer};
}

pub(crate) mod inquiry {
    pub use crate::inquiry::VoterPresence as Standing;
}

pub(crate) mod judge {
    pub use crate::judge::{CandidateHead as Cut, IntegrationOutcome as Integrated};
}

pub(crate) mod kinds {
    pub use crate::kinds::{CountersignFinding as Finding, EquipmentKind as Item};
}

pub(crate) mod note {
    pub use crate::note::CosignatureCheck as Standing;
}

pub(crate) mod repair {
    pub use crate::store::repair::{RepairStep as Step, RepairSummary as Repaired, repair_faults as mend};
}

pub(crate) mod state {
    pub use crate::state::{CustodyStatus as Stand, RecordedCountersign as Countersigned};
}

pub(crate) mod state_cache {
    pub use crate::state_cache::{LoadedState as Loaded, SaveStep as Step};
}

pub(crate) mod store {
    pub use crate::store::{DiskUsage as Usage, FsckReport as Report};
}

pub(crate) mod submission {
    pub use crate::submission::RandomnessSource as Chance;
}

pub(crate) mod tally {
    pub use crate::tally::{ElectedCandidate as Elected, LegalStatus as Standing};
}

impl Auditor {
    #[doc(hidden)]
    pub fn archived(&mut self, before: TreeSize, note: &[u8]) -> Option<VerifiedCheckpoint> {
        self.add_archived(before, note)
    }
}

impl Disclosure {
    #[doc(hidden)]
    #[must_use]
    pub fn of(counts: &[u64]) -> Self {
        Self::from_counts(counts)
    }
}

impl<'a> Operand<'a> {
    #[doc(hidden)]
    #[must_use]
    pub fn of(text: &'a str) -> Option<Self> {
        Self::parse(text)
    }
}

impl State {
    #[doc(hidden)]
    pub fn cut(&mut self) -> Option<CandidateHead> {
        self.checkpoint_candidate()
    }

    #[doc(hidden)]
    #[must_use]
    pub const fn has_shelf(&self) -> bool {
        self.has_disk_index()
    }

    #[doc(hidden)]
    #[must_use]
    pub fn packing(&self, entries: u32) -> Option<PendingFlush> {
        self.prepare_flush(entries)
    }

    #[doc(hidden)]
    pub fn shelve(&mut self, packed: CompletedFlush) {
        self.finish_flush(packed);
    }
}

// Earlier versions had these auto traits, before a roll could refer to an on-disk index.
impl std::panic::UnwindSafe for crate::state::StationRoll {}
impl std::panic::RefUnwindSafe for crate::state::StationRoll {}
