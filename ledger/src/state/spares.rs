//! The stations that a definition reserves for boxes that are added on the night. No rule knows about them.
//!
//! A spare is an ordinary station without an electorate, which its code marks. Until it has a protocol, its ceiling
//! keeps the result open like that of any missing station. Until it has ballots, it is not counted as a station.

use super::{ProtocolInForce, State};
use crate::definition::Definition;
use crate::kinds::Basis;
use crate::record::UnitId;

impl Definition {
    /// The start of a spare station's code, which a number follows.
    pub const SPARE_PREFIX: &str = "spare-";

    /// Returns whether a station is a spare.
    #[must_use]
    pub fn is_spare(&self, station: u32) -> bool {
        self.station_label(station).is_some_and(|label| {
            label.district.is_empty()
                && label.code.strip_prefix(Self::SPARE_PREFIX).is_some_and(|rest| rest.parse::<u32>().is_ok())
        })
    }
}

impl State {
    /// Returns whether a station is a spare for which no ballots have been published.
    #[must_use]
    pub fn is_unused_spare(&self, station: u32) -> bool {
        let find_protocol = |basis| self.unit(UnitId { station, unit: 1 })?.protocol(basis);
        let is_empty = |protocol: &ProtocolInForce| {
            protocol.counts.iter().all(|votes| *votes == 0) && protocol.cells.values().all(|(ballots, _)| *ballots == 0)
        };
        self.has_rules_6()
            && self.definition().is_spare(station)
            && [Basis::Hand, Basis::Machine].into_iter().filter_map(find_protocol).all(is_empty)
    }
}
