//! What the ledger holds of a unit: its phase, its voters, its papers, its protocols; and whether something of it is still due.

use super::{Legal, State};
use crate::ids::Digest;
use crate::record::UnitId;
use crate::rules::ballots::{Basis, CellSum};
use crate::rules::countersigns::Countersigned;
use crate::rules::identification::VoidedBallot;
use crate::rules::phases::Counters;
use crate::rules::protocols::ProtocolInForce;
use crate::rules::seals::Stage;
use crate::state::ClosedByCommission;
use crate::state_cache::packed;
use crate::verdict::Refusal;
use minicbor::{Decode, Encode};
use std::collections::{BTreeMap, BTreeSet};

/// Where a unit stands.
#[derive(
    Debug, Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord, serde::Serialize, serde::Deserialize, Encode, Decode,
)]
#[serde(rename_all = "kebab-case")]
#[cbor(index_only)]
pub enum UnitStatus {
    /// No zero report yet.
    #[default]
    #[n(0)]
    NotOpened,
    /// Voting.
    #[n(1)]
    Open,
    /// Paused.
    #[n(2)]
    Suspended,
    /// The final report is in.
    #[n(3)]
    Closed,
}

/// What the ledger holds of a unit.
#[derive(Debug, Clone, Default, PartialEq, Eq, Encode, Decode)]
#[cbor(array)]
pub struct UnitState {
    /// Where it stands.
    #[n(0)]
    pub status: UnitStatus,
    /// In a declared offline phase.
    #[n(1)]
    pub offline: bool,
    /// Voters admitted here with the own constituency's ballot.
    #[n(2)]
    pub identified_local: u32,
    /// Voters admitted here with another constituency's ballot.
    #[n(3)]
    pub identified_remote: u32,
    /// Identifications refused here.
    #[n(4)]
    pub refused: u32,
    /// Offline identifications of voters admitted before.
    #[n(5)]
    pub conflicts: u32,
    /// Identifications recorded as offline.
    #[n(6)]
    pub identified_offline: u32,
    /// Number of the last batch; 0 for none.
    #[n(7)]
    pub last_batch: u32,
    /// Whether the batch marked last is in.
    #[n(8)]
    pub batches_complete: bool,
    /// Cells by constituency, in the definition's order.
    #[n(9)]
    pub cells: Vec<CellSum>,
    /// Leaves of the identifications that admitted a voter here, ascending; without those on a shelf
    /// ([`crate::shelf`]).
    #[n(10)]
    #[cbor(with = "packed::leaves")]
    pub admissions: Vec<u32>,
    /// Of those, by leaf: who got no ballot.
    #[n(11)]
    pub voided: BTreeMap<u32, VoidedBallot>,
    /// Counters of the last balance or final report.
    #[n(12)]
    pub reported: Option<Counters>,
    /// The mobile box is out, under seals with this digest.
    #[n(13)]
    pub box_seals: Option<Digest>,
    /// Voting is suspended, under seals with this digest.
    #[n(14)]
    pub pause_seals: Option<Digest>,
    /// Digests of the serial numbers in use.
    #[n(15)]
    pub equipment: BTreeSet<Digest>,
    /// Counters of the final report.
    #[n(16)]
    pub closing: Option<Counters>,
    /// Digest of the machine protocol in the closing record.
    #[n(17)]
    pub closing_digest: Option<Digest>,
    /// Protocols in force by basis (machine, hand).
    #[n(18)]
    pub protocols: [Option<ProtocolInForce>; 2],
    /// The machine's own-constituency counts, opened.
    #[n(19)]
    pub own_opening: Option<Vec<u64>>,
    /// What others said of its protocols, in the order of recording.
    #[n(20)]
    pub countersigned: Vec<Countersigned>,
}

impl UnitState {
    /// Papers in all batches.
    #[must_use]
    pub fn papers(&self) -> u64 {
        self.cells.iter().map(|cell| u64::from(cell.papers)).sum()
    }

    /// Voters admitted here.
    #[must_use]
    pub fn identified(&self) -> u64 {
        u64::from(self.identified_local) + u64::from(self.identified_remote)
    }

    /// Voters admitted here who got a ballot.
    #[must_use]
    pub fn with_ballot(&self) -> u64 {
        self.identified().saturating_sub(self.voided.len() as u64)
    }

    /// Whether this leaf is one of the [`admissions`](Self::admissions).
    #[must_use]
    pub fn has_admitted(&self, leaf: u32) -> bool {
        self.admissions.binary_search(&leaf).is_ok()
    }

    /// The protocol in force on one basis.
    #[must_use]
    pub fn protocol(&self, basis: Basis) -> Option<&ProtocolInForce> {
        self.protocols[basis as usize].as_ref()
    }
}

impl State {
    /// The unit at which the identification at this leaf admitted a voter.
    pub(crate) fn admitted_at(&self, leaf: u32) -> Option<UnitId> {
        match self.shelf.as_ref().filter(|shelf| leaf < shelf.size) {
            Some(shelf) => shelf.unit_of(leaf),
            None => self.units.iter().find(|(_, unit)| unit.has_admitted(leaf)).map(|(id, _)| *id),
        }
    }

    /// When voting ends in a unit under these acts: its station's closing time, or what an act extends it to.
    #[must_use]
    pub fn closing_hour_ms(&self, unit: UnitId, legal: &Legal) -> u64 {
        let closes_ms = self.definition.station(unit.station).map_or(0, |station| station.closes_ms);
        legal.extended_until_ms.get(&unit).map_or(closes_ms, |until_ms| closes_ms.max(*until_ms))
    }

    /// The closure of a unit by the commission, if it is in force.
    #[must_use]
    pub fn closed_by_commission(&self, unit: UnitId) -> Option<&ClosedByCommission> {
        self.closures.get(&unit)
    }

    /// Whether a unit has opened at some time. A remark about a unit, or its protocol on paper, does not open it.
    #[must_use]
    pub fn has_opened(&self, unit: UnitId) -> bool {
        self.units.get(&unit).is_some_and(|unit| unit.status != UnitStatus::NotOpened)
    }

    /// The units that have not opened, ascending: what the Voting seal names.
    pub fn never_opened(&self) -> impl Iterator<Item = UnitId> + '_ {
        self.definition.units().filter(|id| !self.has_opened(*id))
    }

    /// Whether no more batches come from a unit. After the Voting seal none can (version 2 of the rules).
    #[must_use]
    pub fn last_batch_is_in(&self, unit: &UnitState) -> bool {
        unit.batches_complete || self.voting_is_over()
    }

    /// Whether results on this basis have to wait for a unit. After the Voting seal a unit that never opened has no
    /// papers to count by machine, and by hand only if there is a protocol of it (version 2 of the rules).
    #[must_use]
    pub fn is_due(&self, unit: UnitId, basis: Basis) -> bool {
        let has_protocol = || self.units.get(&unit).is_some_and(|unit| unit.protocol(basis).is_some());
        !self.voting_is_over() || self.has_opened(unit) || (basis == Basis::Hand && has_protocol())
    }

    /// Under version 1 the Voting seal says nothing about units that never opened.
    fn voting_is_over(&self) -> bool {
        self.has_rules_2() && self.seals.contains_key(&Stage::Voting)
    }
}

/// How long before its station a mobile box may open: people vote at home the day before.
const MOBILE_BEFORE_MS: u64 = 86_400_000;

impl State {
    /// Version 1 does not look at the opening time.
    pub(crate) fn within_hours(&self, unit: UnitId, time_ms: u64) -> bool {
        let opens_ms = self.definition.station(unit.station).map_or(0, |station| station.opens_ms);
        let opens_ms = if unit.is_mobile() { opens_ms.saturating_sub(MOBILE_BEFORE_MS) } else { opens_ms };
        let early = self.has_rules_2() && time_ms < opens_ms;
        !early && self.before_closing_hour(unit, time_ms)
    }

    /// Whether a unit that closes now does so before its hour. A mobile box has none: it closes when it is back.
    pub(crate) fn closes_early(&self, unit: UnitId, time_ms: u64) -> bool {
        self.has_rules_2() && !unit.is_mobile() && self.before_closing_hour(unit, time_ms)
    }

    /// Whether the closing hour in force is still to come.
    pub(crate) fn before_closing_hour(&self, unit: UnitId, time_ms: u64) -> bool {
        let closes_ms = self.definition.station(unit.station).map_or(0, |station| station.closes_ms);
        // Acts are looked through only for what comes late.
        time_ms < closes_ms || time_ms < self.closing_hour_ms(unit, &self.legal_at(time_ms))
    }

    /// A unit that may have identified voters. Version 1 takes a remark about a unit for its opening.
    pub(crate) fn unit_with_voters(&self, id: UnitId) -> Result<&UnitState, Refusal> {
        let there = |_: &&UnitState| !self.has_rules_2() || self.has_opened(id);
        self.units.get(&id).filter(there).ok_or(Refusal::UnitNotOpen)
    }

    /// The unit's state to change, made on first use with one cell a constituency.
    pub(crate) fn unit_entry(&mut self, unit: UnitId) -> &mut UnitState {
        let constituencies = self.definition.constituencies().len();
        let unit = self.units.entry(unit).or_default();
        if unit.cells.is_empty() {
            unit.cells = vec![CellSum::empty(); constituencies];
        }
        unit
    }
}
