//! The results that a court's decision would lead to.

use super::Results;
use crate::rules::papers::CompletePaper;
use crate::state::State;

/// A copy of a ledger's state, in which things happen as if a court had ordered them and a quorum had confirmed them.
///
/// The copy matches no checkpoint, so it is never handed out. Its [`Results`] are computed like any others.
#[derive(Debug)]
pub struct Supposition {
    state: State,
}

impl Supposition {
    /// Starts from `state`, with nothing supposed.
    #[must_use]
    pub fn new(state: &State) -> Self {
        Self { state: state.clone() }
    }

    /// Annuls the vote at a station.
    pub fn annul(&mut self, station: u32) {
        self.state.suppose_annulment(station);
    }

    /// Supposes that one of `copies` is right, without knowing which. They must all be of one unit.
    ///
    /// The first becomes the confirmed protocol in force, and the others are claims that nobody has answered. A result
    /// is therefore only settled if it holds with each of them.
    pub fn accept_one_of(&mut self, copies: &[&CompletePaper]) {
        let Some((first, others)) = copies.split_first() else { return };
        self.state.suppose_protocol(first);
        others.iter().for_each(|other| self.state.suppose_claim(other));
    }

    /// Computes the results.
    #[must_use]
    pub fn results(&self) -> Results {
        Results::new(&self.state)
    }
}
