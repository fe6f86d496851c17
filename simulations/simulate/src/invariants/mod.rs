//! The invariants that must hold after every step, one per file.

mod acknowledged;
mod append_only;
mod births;
mod checkpoints;
mod cosigning_memory;
mod election_safety;
mod leader_completeness;
mod linearizable_reads;
mod log_matching;
mod one_admission;
mod roots_agree;
mod state_machine_safety;

use std::sync::Arc;

use tamga_ledger::trust::Trust;

use crate::cluster::Nodes;
use crate::model::Model;
use crate::observe::ClusterObservation;

/// The state that an invariant can inspect.
#[derive(Clone, Copy)]
pub struct InvariantContext<'a> {
    /// The nodes, as observed after the step.
    pub seen: &'a ClusterObservation,
    /// Direct access to the nodes, for rarely needed data that `seen` does not include.
    pub nodes: &'a Nodes,
    /// The answers that clients received.
    pub model: &'a Model,
    /// Nodes whose disk was damaged. Their stored data is not expected to be intact.
    pub damaged: &'a std::collections::BTreeSet<u32>,
    /// The nodes whose disks were wiped after they had joined consensus.
    pub wiped: &'a std::collections::BTreeSet<u32>,
    /// Nodes that join later, each mapped to the node that it replaces.
    pub newcomers: &'a std::collections::BTreeMap<u32, u32>,
    /// The election's initial keys and trust policy.
    pub trust: &'a Arc<Trust>,
}

/// A property that must always hold.
pub trait Invariant {
    /// Returns the invariant's name, which matches its file name.
    fn name(&self) -> &'static str;

    /// Checks the invariant after a step.
    ///
    /// # Errors
    /// Returns a description of the violation.
    fn check(&mut self, context: InvariantContext<'_>) -> Result<(), String>;
}

/// Creates one checker for each invariant.
#[must_use]
pub fn all() -> Vec<Box<dyn Invariant>> {
    vec![
        Box::<election_safety::ElectionSafety>::default(),
        Box::<log_matching::LogMatching>::default(),
        Box::<leader_completeness::LeaderCompleteness>::default(),
        Box::<state_machine_safety::StateMachineSafety>::default(),
        Box::<append_only::AppendOnly>::default(),
        Box::<roots_agree::RootsAgree>::default(),
        Box::<acknowledged::AcknowledgedRecords>::default(),
        Box::<one_admission::OneAdmission>::default(),
        Box::<checkpoints::Checkpoints>::default(),
        Box::new(births::Births),
        Box::<cosigning_memory::CosigningMemory>::default(),
        Box::<linearizable_reads::LinearizableReads>::default(),
    ]
}
