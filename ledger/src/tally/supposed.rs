//! Tallies figures that no ledger has recorded, for the preview of an election that is being defined.
//!
//! It skips the assessment. To ask what a running ledger would say, use [`Supposition`](crate::results::Supposition).

use super::{CertainResult, Revision, certain_results_by};
use crate::commitment::Commitment;
use crate::ids::RecordId;
use crate::kinds::{Basis, LineValue, ProtocolBasis};
use crate::record::UnitId;
use crate::state::{Legal, ProtocolInForce, State};
use std::collections::BTreeMap;

/// Figures that are supposed to be true of one unit, in place of its hand protocol.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct SupposedProtocol {
    /// The unit.
    pub unit: UnitId,
    /// The lines of the form that are known. The others stay as they are in the protocol in force.
    pub lines: Vec<LineValue>,
    /// The counts of the unit's own constituency by ballot position, or none if they are hidden.
    pub counts: Vec<u64>,
    /// The number of ballots, by constituency, whose votes are hidden. The results allow for any votes on them.
    pub hidden_ballots: BTreeMap<u32, u32>,
}

/// Computes every constituency's result as if `protocols` were in force, by the newest revision of the method.
///
/// The results have no [`CertainResult::doubts`], because the supposition takes the place of the other evidence.
/// The caller must give `counts` the length of the unit's ballot.
#[must_use]
pub fn supposed_results(state: &State, legal: &Legal, protocols: &[SupposedProtocol]) -> Vec<CertainResult> {
    if protocols.is_empty() {
        return certain_results_by(state, legal, Revision::CURRENT);
    }
    let mut state = state.clone();
    let mut legal = legal.clone();
    let leaf = state.size().get();
    for supposed in protocols {
        // A recount would find what is supposed to be true.
        legal.recounts.remove(&supposed.unit);
        let slot = &mut state.unit_entry(supposed.unit).protocols[Basis::Hand as usize];
        let protocol = slot.get_or_insert_with(|| empty_protocol(leaf));
        protocol.blocked = false;
        protocol.counts.clone_from(&supposed.counts);
        protocol.lines.retain(|old| supposed.lines.iter().all(|new| new.code != old.code));
        protocol.lines.extend_from_slice(&supposed.lines);
        if !supposed.hidden_ballots.is_empty() {
            // Rules versions 1 to 3 tell a changed cell by its protocol's position.
            protocol.leaf = leaf;
        }
        // No opened total has this commitment, so the tally treats the cell as one that changed after the opening.
        let unknown = Commitment::from_trusted_bytes([0; 32]);
        protocol.cells.extend(supposed.hidden_ballots.iter().map(|(number, ballots)| (*number, (*ballots, unknown))));
    }
    certain_results_by(&state, &legal, Revision::CURRENT)
}

const fn empty_protocol(leaf: u64) -> ProtocolInForce {
    ProtocolInForce {
        leaf,
        id: RecordId([0; 32]),
        blocked: false,
        basis: ProtocolBasis::Hand,
        rank: 0,
        explanation: 0,
        signers: Vec::new(),
        present: Vec::new(),
        dissenting: Vec::new(),
        members: 0,
        absent: 0,
        lines: Vec::new(),
        counts: Vec::new(),
        cells: BTreeMap::new(),
    }
}
