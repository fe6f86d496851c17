//! Former names of public items, kept so that older programs still compile. Each submodule is re-exported by the module
//! of the same name.

pub(crate) mod config {
    pub use crate::config::ConsensusDeps as Seams;
}

pub(crate) mod types {
    pub use crate::types::{AppliedProposal as Accepted, CommittedEntry as Committed, CompactionOutcome as Compacted};
}
