//! A unit's recorded state (phase, voters, ballots and protocols), and whether results are still expected from it.

use super::{Legal, State};
use crate::ids::Digest;
use crate::record::UnitId;
use crate::rules::ballots::{Basis, CellSum};
use crate::rules::countersigns::RecordedCountersign;
use crate::rules::identification::VoidedBallot;
use crate::rules::phases::Counters;
use crate::rules::protocols::ProtocolInForce;
use crate::rules::seals::Stage;
use crate::state::ClosedByCommission;
use crate::state_cache::compact;
use crate::verdict::Refusal;
use minicbor::{Decode, Encode};
use std::collections::{BTreeMap, BTreeSet};

/// A unit's voting status.
#[derive(
    Debug, Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord, serde::Serialize, serde::Deserialize, Encode, Decode,
)]
#[serde(rename_all = "kebab-case")]
#[cbor(index_only)]
pub enum UnitStatus {
    /// The unit has not yet reported that it is open.
    #[default]
    #[n(0)]
    NotOpened,
    /// Polls are open.
    #[n(1)]
    Open,
    /// Voting is suspended.
    #[n(2)]
    Suspended,
    /// The unit has sent its final report, or the commission has closed it.
    #[n(3)]
    Closed,
}

/// A unit's recorded state: phase, counters and protocols.
#[derive(Debug, Clone, Default, PartialEq, Eq, Encode, Decode)]
#[cbor(array)]
pub struct UnitState {
    /// The voting status.
    #[n(0)]
    pub status: UnitStatus,
    /// Whether the unit has declared itself offline.
    #[n(1)]
    pub offline: bool,
    /// The number of voters whom the unit admitted to vote in the station's own constituency.
    #[n(2)]
    pub identified_local: u32,
    /// The number of voters whom the unit admitted to vote in a constituency other than the station's own.
    #[n(3)]
    pub identified_remote: u32,
    /// The number of the unit's identifications that were rejected.
    #[n(4)]
    pub refused: u32,
    /// The number of offline identifications of voters who had already been admitted.
    #[n(5)]
    pub conflicts: u32,
    /// The number of identifications that the unit recorded as made offline.
    #[n(6)]
    pub identified_offline: u32,
    /// Number of the latest ballot batch, or 0 if there is none.
    #[n(7)]
    pub last_batch: u32,
    /// Whether the scanner's final ballot batch has been recorded.
    #[n(8)]
    pub batches_complete: bool,
    /// The sum of the scanner's ballot batches for each constituency, in the definition's order.
    #[n(9)]
    pub cells: Vec<CellSum>,
    /// Leaves of the identifications that admitted a voter here, in ascending order. Excludes those that have moved to
    /// the on-disk index ([`crate::disk_index`]).
    #[n(10)]
    #[cbor(with = "compact::leaves")]
    pub admissions: Vec<u32>,
    /// For each admitted voter who received no ballot, what happened to the ballot. The map is keyed by the admission's
    /// leaf index.
    #[n(11)]
    pub voided: BTreeMap<u32, VoidedBallot>,
    /// The voter and ballot counters from the unit's latest interim or final report.
    #[n(12)]
    pub reported: Option<Counters>,
    /// The digest of the physical seal numbers on the mobile box. It is only set while the box is away from the
    /// station.
    #[n(13)]
    pub box_seals: Option<Digest>,
    /// While voting is suspended, the digest of the numbers of the physical seals that the unit reported.
    #[n(14)]
    pub pause_seals: Option<Digest>,
    /// The digests of the serial numbers of the equipment that the unit is using.
    #[n(15)]
    pub equipment: BTreeSet<Digest>,
    /// The voter and ballot counters from the unit's final report.
    #[n(16)]
    pub closing: Option<Counters>,
    /// The digest with which the unit's final report commits to its machine protocol.
    #[n(17)]
    pub closing_digest: Option<Digest>,
    /// The machine protocol and the hand protocol in force, in that order.
    #[n(18)]
    pub protocols: [Option<ProtocolInForce>; 2],
    /// The scanner's counts for the unit's own constituency, once they have been opened.
    #[n(19)]
    pub own_opening: Option<Vec<u64>>,
    /// Countersignatures on the unit's protocols, in the order they were recorded.
    #[n(20)]
    pub countersigned: Vec<RecordedCountersign>,
}

impl UnitState {
    /// Returns the number of ballots in all of the scanner's batches.
    #[must_use]
    pub fn papers(&self) -> u64 {
        self.cells.iter().map(|cell| u64::from(cell.papers)).sum()
    }

    /// Returns the number of voters whom the unit admitted.
    #[must_use]
    pub fn identified(&self) -> u64 {
        u64::from(self.identified_local) + u64::from(self.identified_remote)
    }

    /// Returns the number of voters whom the unit admitted and who received a ballot.
    #[must_use]
    pub fn with_ballot(&self) -> u64 {
        self.identified().saturating_sub(self.voided.len() as u64)
    }

    /// Returns the number of ballots that the unit handed out according to the ledger. A voter who was identified
    /// offline after an earlier admission received one too.
    pub(crate) fn served(&self) -> u64 {
        self.with_ballot() + u64::from(self.conflicts)
    }

    /// Returns whether the entry at `leaf` is one of the unit's [`admissions`](Self::admissions).
    #[must_use]
    pub fn has_admitted(&self, leaf: u32) -> bool {
        self.admissions.binary_search(&leaf).is_ok()
    }

    /// Returns the protocol in force for the machine count or the hand count.
    #[must_use]
    pub fn protocol(&self, basis: Basis) -> Option<&ProtocolInForce> {
        self.protocols[basis as usize].as_ref()
    }
}

impl State {
    /// Returns the unit at which a voter was admitted, given the leaf index of the voter's identification.
    pub(crate) fn admitted_at(&self, leaf: u32) -> Option<UnitId> {
        match self.log.disk_index.as_ref().filter(|disk_index| leaf < disk_index.size) {
            Some(disk_index) => disk_index.unit_of(leaf),
            None => self.stations.units.iter().find(|(_, unit)| unit.has_admitted(leaf)).map(|(id, _)| *id),
        }
    }

    /// Returns when voting ends in a unit: its station's closing time, or later if an act in `legal` extends it.
    #[must_use]
    pub fn closing_hour_ms(&self, unit: UnitId, legal: &Legal) -> u64 {
        let closes_ms = self.definition.station(unit.station).map_or(0, |station| station.closes_ms);
        legal.extended_until_ms.get(&unit).map_or(closes_ms, |until_ms| closes_ms.max(*until_ms))
    }

    /// Returns the details of a unit's closure, if the commission closed the unit and it has not resumed voting since.
    #[must_use]
    pub fn closed_by_commission(&self, unit: UnitId) -> Option<&ClosedByCommission> {
        self.stations.closures.get(&unit)
    }

    /// Returns whether a unit has ever opened for voting. A unit does not count as opened just because the ledger has a
    /// countersignature or a paper protocol for it.
    #[must_use]
    pub fn has_opened(&self, unit: UnitId) -> bool {
        self.stations.units.get(&unit).is_some_and(|unit| unit.status != UnitStatus::NotOpened)
    }

    /// Returns the units that have never opened, in ascending order. The Voting seal lists them. Mobile boxes that
    /// were declared unused are left out. A ledger of protocols records no openings, and lists none.
    pub fn never_opened(&self) -> impl Iterator<Item = UnitId> + '_ {
        let units = self.definition.units().filter(|_| !self.definition.is_protocols_only());
        units.filter(|id| !self.has_opened(*id) && !self.is_unused(*id))
    }

    /// Returns whether a unit has sent all its ballot batches. Since rules version 2, this is always true after the
    /// Voting seal.
    #[must_use]
    pub fn last_batch_is_in(&self, unit: &UnitState) -> bool {
        unit.batches_complete || self.voting_is_over()
    }

    /// Returns whether the count selected by `basis` (machine or hand) must wait for a unit's results.
    ///
    /// Since rules version 2, the machine count does not wait for a unit that had not opened by the Voting seal. The
    /// hand count includes such a unit only if it has a hand protocol.
    ///
    /// Since version 4, a mobile box that was declared unused is treated like a unit that never opened, even before the
    /// Voting seal. Also, the machine count does not wait for a unit without a working scanner.
    #[must_use]
    pub fn is_due(&self, unit: UnitId, basis: Basis) -> bool {
        let has_protocol = || self.stations.units.get(&unit).is_some_and(|unit| unit.protocol(basis).is_some());
        let may_have_ballots = self.definition.is_protocols_only()
            || self.has_opened(unit)
            || !(self.voting_is_over() || self.is_unused(unit));
        match basis {
            Basis::Machine => may_have_ballots && self.has_working_scanner(unit),
            Basis::Hand => may_have_ballots || has_protocol(),
        }
    }

    /// Returns whether the Voting seal has been recorded. Always returns `false` under rules version 1, where the
    /// Voting seal ignores units that never opened.
    fn voting_is_over(&self) -> bool {
        self.has_rules_2() && self.proceedings.seals.contains_key(&Stage::Voting)
    }
}

/// How long before its station's opening time a mobile box may open. It is one day, because home voting takes place on
/// the day before the election.
const MOBILE_BEFORE_MS: u64 = 86_400_000;

impl State {
    /// Returns whether `time_ms` is within the unit's voting hours. Rules version 1 ignores the opening time.
    pub(crate) fn within_hours(&self, unit: UnitId, time_ms: u64) -> bool {
        let opens_ms = self.definition.station(unit.station).map_or(0, |station| station.opens_ms);
        let opens_ms = if unit.is_mobile() { opens_ms.saturating_sub(MOBILE_BEFORE_MS) } else { opens_ms };
        let early = self.has_rules_2() && time_ms < opens_ms;
        !early && self.before_closing_hour(unit, self.highest_time_ms(time_ms))
    }

    /// Returns whether a unit that closes at `time_ms` is closing early. This never applies to a mobile box, which
    /// closes whenever it returns to the station.
    pub(crate) fn closes_early(&self, unit: UnitId, time_ms: u64) -> bool {
        self.has_rules_2() && !unit.is_mobile() && self.before_closing_hour(unit, time_ms)
    }

    /// Returns whether `time_ms` is before the closing time, including any extension.
    pub(crate) fn before_closing_hour(&self, unit: UnitId, time_ms: u64) -> bool {
        let closes_ms = self.definition.station(unit.station).map_or(0, |station| station.closes_ms);
        // Only search the acts once the regular closing time has passed.
        time_ms < closes_ms || time_ms < self.closing_hour_ms(unit, &self.legal_at(time_ms))
    }

    /// Returns a unit's state, or an error if the unit has not opened and so cannot have identified voters. Under rules
    /// version 1, a unit also counts as opened once a countersignature about it has been recorded.
    pub(crate) fn unit_with_voters(&self, id: UnitId) -> Result<&UnitState, Refusal> {
        let there = |_: &&UnitState| !self.has_rules_2() || self.has_opened(id);
        self.stations.units.get(&id).filter(there).ok_or(Refusal::UnitNotOpen)
    }

    /// Returns the unit's mutable state, creating it on first use with one cell per constituency.
    pub(crate) fn unit_entry(&mut self, unit: UnitId) -> &mut UnitState {
        // Without ballot batches, the cells would only take memory for every pair of station and constituency.
        let has_batches = self.definition.has_roll() || !self.has_rules_6();
        let constituencies = if has_batches { self.definition.constituencies().len() } else { 0 };
        let unit = self.stations.units.entry(unit).or_default();
        if unit.cells.is_empty() {
            unit.cells = vec![CellSum::empty(); constituencies];
        }
        unit
    }
}
