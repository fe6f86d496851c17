//! Finds corrections that have no signer in common with the hand protocol that they replace.

use crate::verify::VerifiedSource;
use serde::Serialize;
use std::collections::BTreeMap;
use tamga_ledger::entry::Entry;
use tamga_ledger::ids::{KeyId, RecordId};
use tamga_ledger::kinds::{Basis, Kind, Protocol, ProtocolBasis};
use tamga_ledger::record::{Record, UnitId};
use tamga_ledger::state::State;
use tamga_ledger::submission::record_of;
use tamga_ledger::tree::TILE_WIDTH;

/// A correction that has no signer in common with the protocol that it replaces.
#[derive(Debug, Clone, Copy, Serialize)]
pub(super) struct OtherSigners {
    pub(super) unit: UnitId,
    /// The correction's leaf.
    pub(super) leaf: u64,
}

/// Returns the members who signed a hand protocol. Returns `None` for a machine protocol, and for a transcription,
/// which members do not sign.
pub(super) fn signing_members(record: &Record) -> Option<Vec<KeyId>> {
    let basis = Protocol::read_basis(record)?;
    matches!(basis, ProtocolBasis::Hand | ProtocolBasis::Recount).then(|| record.signers.clone())
}

pub(super) fn are_disjoint(first: &[KeyId], second: &[KeyId]) -> bool {
    !first.iter().any(|key| second.contains(key))
}

/// A protocol that is still to be read.
struct WantedProtocol {
    unit: UnitId,
    id: RecordId,
    /// The leaf and the signing members of the protocol that replaced this one.
    correction: Option<(u64, Vec<KeyId>)>,
}

/// Follows each hand protocol in force back through its earlier versions. Returns `None` if one cannot be read.
///
/// This reads only the bundles that hold those protocols, each once. A record's id is its hash, so an entry with the
/// expected id needs no inclusion proof.
pub(super) fn find_other_signers(state: &State, ledger: &VerifiedSource<'_>) -> Option<Vec<OtherSigners>> {
    let mut found = Vec::new();
    // Every correction is flagged. Without station keys, there are no members to compare.
    if !state.definition().has_roll()
        || state.counts().by_kind.get(&Kind::Protocol).is_none_or(|[_, flagged, _]| *flagged == 0)
    {
        return Some(found);
    }
    let in_force = state.definition().units().filter_map(|unit| {
        let protocol = state.unit(unit)?.protocol(Basis::Hand)?;
        Some((protocol.leaf, WantedProtocol { unit, id: protocol.id, correction: None }))
    });
    let mut wanted: BTreeMap<u64, WantedProtocol> = in_force.collect();
    let mut bundle_index = None;
    let mut entries = Vec::new();
    while let Some((leaf, WantedProtocol { unit, id, correction })) = wanted.pop_last() {
        let index = leaf / TILE_WIDTH;
        if bundle_index.replace(index) != Some(index) {
            entries = ledger.files.entries(index, ledger.size()).ok()?.entries;
        }
        let entry = Entry::from_bytes(entries.get((leaf % TILE_WIDTH) as usize)?).ok()?;
        let record = record_of(&entry).filter(|_| entry.record_id() == id)?;
        let members = signing_members(&record);
        if let Some(((leaf, later), earlier)) = correction.zip(members.as_ref()) {
            found.extend(are_disjoint(earlier, &later).then_some(OtherSigners { unit, leaf }));
        }
        if let Some(id) = state.replaced_protocol(unit, &id, record.supersedes.0) {
            let correction = members.map(|members| (leaf, members));
            wanted.insert(state.leaf_of(&id)?, WantedProtocol { unit, id, correction });
        }
    }
    found.sort_by_key(|one| one.leaf);
    Some(found)
}
