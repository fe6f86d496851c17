//! Old names of renamed items, which keep existing programs compiling.

use tamga_ledger::ids::RecordId;
use tamga_ledger::promise::Judgement;

use crate::cluster::{Node, NodeReply, Nodes};
use crate::model::{Model, Voter};
use crate::observe::ClusterObservation;
use crate::random::SplitMix;
use crate::trace::Trace;

pub(crate) mod cluster {
    #[doc(hidden)]
    pub use crate::cluster::NodeReply as Told;
    #[doc(hidden)]
    pub use crate::cluster::ProcessExit as Ended;
}

pub(crate) mod invariants {
    #[doc(hidden)]
    pub use crate::invariants::InvariantContext as Look;
}

pub(crate) mod observe {
    #[doc(hidden)]
    pub use crate::observe::ClusterObservation as Seen;
}

pub(crate) mod plan {
    #[doc(hidden)]
    pub use crate::plan::TimedFault as Timed;
}

#[doc(hidden)]
pub mod chance {
    pub use crate::random::SplitMix as Chance;
}

#[doc(hidden)]
pub mod seams {
    pub use crate::environment::{EPOCH_MS, SimBlocking, SimClock, SimTime};
}

impl SplitMix {
    #[doc(hidden)]
    pub fn skewed(&mut self, low: u64, high: u64) -> u64 {
        self.between_skewed(low, high)
    }
}

impl Node {
    #[must_use]
    #[doc(hidden)]
    pub fn take_told(&self) -> Vec<(u64, NodeReply)> {
        self.take_replies()
    }
}

impl Model {
    #[doc(hidden)]
    pub fn made(&mut self, id: RecordId, voter: Option<Voter>) {
        self.add_record(id, voter);
    }

    #[doc(hidden)]
    pub fn judged(&mut self, id: RecordId, judged: &Judgement, node: u32) {
        self.note_verdict(id, judged, node);
    }
}

impl ClusterObservation {
    #[doc(hidden)]
    pub fn look(&mut self, nodes: &Nodes, trace: &mut Trace) -> bool {
        self.observe(nodes, trace)
    }
}
