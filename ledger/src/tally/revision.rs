//! The revisions of the method that turns the records in force into an outcome.
//!
//! A correction of the method, or a new counting rule, is a new revision. Earlier revisions stay computable, so that an
//! auditor can check a statement by the method that its signers used.

use super::{CertainResult, ElectedCandidate, Filings, Groups, certain_results_by};
use crate::codec;
use crate::ids::Digest;
use crate::kinds::{Basis, Constituency};
use crate::state::State;
use itertools::Itertools as _;
use serde::{Deserialize, Serialize};

/// A numbered revision of the method that computes results.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(transparent)]
pub struct Revision(u32);

impl Revision {
    /// The method that the verdicts of rules versions 1 to 5 read. It never changes, and knows no counting rule.
    pub const FROZEN: Self = Self(1);
    /// The first method with counting rules.
    pub(crate) const COUNTING_RULES: Self = Self(2);
    /// The first method that allocates the seats of lists while ballots are uncertain.
    pub(crate) const BOUNDED_LISTS: Self = Self(3);
    /// The first method under which a quorum with the commission may state another outcome than the calculated one. It
    /// calculates as the previous one does.
    pub(crate) const QUORUM_DECLARATIONS: Self = Self(4);
    /// The newest method that this release knows.
    pub const CURRENT: Self = Self::QUORUM_DECLARATIONS;

    /// Returns the revision with this number, or `None` if this release cannot compute it.
    #[must_use]
    pub fn from_number(number: u32) -> Option<Self> {
        (Self::FROZEN.0..=Self::CURRENT.0).contains(&number).then_some(Self(number))
    }

    /// Returns the revision by which a ledger's results are shown. Rules versions 1 to 5 keep the frozen one, because
    /// their seals and flags depend on it.
    #[must_use]
    pub fn for_ledger(state: &State) -> Self {
        if state.rules() <= 5 { Self::FROZEN } else { Self::CURRENT }
    }

    /// Returns the oldest revision that gives the current results at `time_ms`. Signers name it, so that earlier
    /// releases can check as many statements as possible.
    pub(crate) fn for_statement(state: &State, time_ms: u64) -> Self {
        let definition = state.definition();
        if definition.constituencies().iter().all(|one| definition.counting_rule(one.number).is_none()) {
            return Self::COUNTING_RULES;
        }
        let results = certain_results_by(state, &state.legal_at(time_ms), Self::CURRENT);
        results.iter().map(|result| result.revision).fold(Self::COUNTING_RULES, Self::max)
    }

    /// Returns the number by which records and results name this revision.
    #[must_use]
    pub const fn number(self) -> u32 {
        self.0
    }

    pub(crate) const fn frozen() -> Self {
        Self::FROZEN
    }

    pub(crate) const fn is_frozen(&self) -> bool {
        self.0 == Self::FROZEN.0
    }
}

/// Returns the digest of every constituency's counts, bound and outcome, as `revision` computes them under the acts in
/// force at `time_ms`. Since rules version 6, a Results seal states this digest.
#[must_use]
pub fn outcome_digest(state: &State, time_ms: u64, revision: Revision) -> Digest {
    let legal = state.legal_at(time_ms);
    let groups = Groups::new(state.definition());
    let filings = Filings { state, legal: &legal, groups: &groups };
    let row = |(constituency, result): (&Constituency, CertainResult)| {
        let machine = filings.basis_result(constituency, Basis::Machine).counts;
        let (winners, advancing, seats) = result.list_named();
        let CertainResult { counts, bound, outcome, .. } = result;
        (constituency.number, machine, counts, bound.missing, bound.excess, outcome.slug(), winners, advancing, seats)
    };
    let constituencies = state.definition().constituencies().iter();
    let rows: Vec<_> = constituencies.zip(certain_results_by(state, &legal, revision)).map(row).collect();
    Digest(blake3::derive_key("tamga 2027 outcome v1", &codec::encode(&(revision.0, rows))))
}

impl CertainResult {
    /// Returns the positions of the certain winners and of those who advance, both ascending, and each list's seats.
    #[must_use]
    pub fn list_named(&self) -> (Vec<u32>, Vec<u32>, Vec<u32>) {
        let sort = |named: &[ElectedCandidate]| named.iter().map(|one| one.position).sorted_unstable().collect();
        let allocation = self.allocation().filter(|allocation| allocation.is_final);
        let seats = allocation.into_iter().flat_map(|all| &all.lists).map(|list| list.seats).collect();
        (self.winners().unwrap_or_else(|| sort(&self.elected)), sort(&self.advancing), seats)
    }
}
