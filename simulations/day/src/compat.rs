//! Old names of renamed items, which keep existing programs compiling.

use crate::aftermath::DiskUse;
use crate::devices::Devices;
use crate::measure::Measures;
use crate::nodes::{Nodes, NodesError};
use crate::population::Population;
use crate::random::Randomness;
use crate::report::{CheckpointReport, Identifications};
use crate::truth::Truth;
use crate::world::World;
use std::path::Path;
use tamga_ledger::note::VerifiedCheckpoint;
use tamga_ledger::promise::Judgement;
use tamga_ledger::submission::Submission;

pub(crate) mod aftermath {
    #[doc(hidden)]
    pub use crate::aftermath::AuditedCopy as Examined;
}

pub(crate) mod cluster {
    #[doc(hidden)]
    pub use crate::cluster::FoundedElection as Founded;
}

pub(crate) mod keys {
    #[doc(hidden)]
    pub use crate::keys::AuthorKeys as Keyring;
}

pub(crate) mod population {
    #[doc(hidden)]
    pub use crate::population::ExpectedTotals as Expected;
}

pub(crate) mod world {
    #[doc(hidden)]
    pub use crate::world::WorldInputs as Founding;
}

#[doc(hidden)]
pub mod chance {
    pub use crate::random::{Draws, Permutation, Randomness as Chance, below};
}

impl DiskUse {
    #[doc(hidden)]
    pub fn of(data: &Path) -> std::io::Result<Self> {
        Self::measure(data)
    }
}

impl CheckpointReport {
    #[must_use]
    #[doc(hidden)]
    pub fn of(verified: &VerifiedCheckpoint) -> Self {
        Self::from_verified(verified)
    }
}

impl Identifications {
    #[must_use]
    #[doc(hidden)]
    pub fn of(measures: &Measures) -> Self {
        Self::from_measures(measures)
    }
}

impl Truth {
    #[must_use]
    #[doc(hidden)]
    pub fn of(world: &World) -> Self {
        Self::from_world(world)
    }
}

impl Population {
    #[must_use]
    #[doc(hidden)]
    pub const fn chance(&self) -> &Randomness {
        self.randomness()
    }
}

impl Devices {
    #[doc(hidden)]
    pub async fn judged(
        &self,
        what: &'static str,
        device: usize,
        submission: &Submission,
    ) -> Result<Judgement, NodesError> {
        self.submit(what, device, submission).await
    }
}

impl Nodes {
    #[doc(hidden)]
    pub async fn judged(
        &self,
        what: &'static str,
        device: usize,
        submission: &Submission,
    ) -> Result<Judgement, NodesError> {
        self.submit(what, device, submission).await
    }

    #[doc(hidden)]
    pub async fn accepted(
        &self,
        what: &'static str,
        device: usize,
        submission: &Submission,
    ) -> Result<Judgement, NodesError> {
        self.submit_expecting_acceptance(what, device, submission).await
    }
}
