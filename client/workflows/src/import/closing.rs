//! Finds the defined stations that an export lacks, and closes those that did not open.
//!
//! A station is closed by a protocol of zeros, whose electorate is 0 because its voters are on other stations' lists.
//! That is only the commission's word, so a note claims the station's ceiling until two organisations confirm it.

use super::added::to_unit;
use crate::{Problem, WorkflowError};
use std::collections::BTreeSet;
use tamga_labels::stations::StationIndex;
use tamga_ledger::kinds::Basis;
use tamga_ledger::record::Scope;
use tamga_ledger::state::{ExportFact, ExportPlace, Legal, ProtocolInForce, State};

/// Returns whether a station's hand protocol has neither ballots nor voters.
pub(super) fn is_closed(state: &State, station: u32) -> bool {
    let protocol = state.unit(to_unit(station)).and_then(|unit| unit.protocol(Basis::Hand));
    protocol.is_some_and(ProtocolInForce::has_only_zeros)
}

/// Lists the stations that owe a hand protocol, and are not `present` in the export.
pub(super) fn list_without_row(state: &State, legal: &Legal, present: &BTreeSet<Scope>) -> BTreeSet<u32> {
    let definition = state.definition();
    let lacks_row = |station: &u32| {
        let unit = to_unit(*station);
        !definition.is_spare(*station)
            && !legal.is_annulled(unit)
            && !present.contains(&Scope::Unit(unit))
            && state.filed_counts(Scope::Unit(unit), Basis::Hand).next().is_none()
    };
    definition.stations().keys().copied().filter(lacks_row).collect()
}

/// Returns the `named` stations that are still to be closed. Fails if one of them has a row or a protocol.
pub(super) fn select_closed(
    state: &State,
    named: &[String],
    without_row: &BTreeSet<u32>,
) -> Result<BTreeSet<u32>, WorkflowError> {
    let stations = StationIndex::new(state.definition());
    let select = |name: &String| match stations.find_all(name)[..] {
        [station] if without_row.contains(&station) => Some(Ok(station)),
        [station] if is_closed(state, station) => None,
        [_] => Some(Err(WorkflowError::from_other(Problem::NotClosable { name: name.clone() }))),
        _ => Some(Err(WorkflowError::from_other(Problem::UnknownStation { name: name.clone() }))),
    };
    named.iter().filter_map(select).collect()
}

/// Returns the claim that a closed station may hold any ballots up to its ceiling.
pub(super) fn claim_ceiling(state: &State, station: u32) -> ExportFact {
    ExportFact::Differs(ExportPlace::Station(Basis::Hand, station), state.definition().ceiling(station))
}
