//! The facts about each unit that only version 4 of the rules keeps.

use super::State;
use crate::ids::{Digest, RecordId};
use crate::record::UnitId;
use minicbor::{Decode, Encode};
use std::collections::BTreeMap;

/// The per-unit state that rules version 4 adds. Earlier versions never create it.
#[derive(Debug, Clone, Default, PartialEq, Eq, Encode, Decode)]
#[cbor(array)]
pub(crate) struct UnitRegister {
    #[n(0)]
    pub(crate) units: BTreeMap<UnitId, UnitRegisterEntry>,
    /// The highest ledger time before the clock jumped backwards, or 0 if there was no such jump. Jumps that a quorum
    /// has confirmed as corrections are ignored.
    #[n(1)]
    pub(crate) unconfirmed_time_ms: u64,
}

/// A unit's scanner status, its visitors and the history of its protocols.
#[derive(Debug, Clone, Default, PartialEq, Eq, Encode, Decode)]
#[cbor(array)]
pub(crate) struct UnitRegisterEntry {
    /// Whether the unit has a scanner, according to its `UnitSetup` record. If `None`, the election's definition
    /// decides.
    #[n(0)]
    pub(crate) scanner: Option<bool>,
    #[n(1)]
    pub(crate) scanner_failed: bool,
    #[n(2)]
    pub(crate) is_unused: bool,
    /// The number of voters admitted from other stations, by constituency. The counts come from confidential bodies, so
    /// an auditor's counts may be incomplete. They are only used to check and draft admission tables.
    #[n(3)]
    pub(crate) visitors: Vec<u32>,
    /// The number of visitors from each constituency, as published in the latest admission table.
    #[n(4)]
    pub(crate) published_visitors: Vec<u32>,
    /// The unit's capacities as raised by legal acts in force, by constituency.
    #[n(5)]
    pub(crate) raised_capacity: BTreeMap<u32, u32>,
    /// The number of accepted hand protocols that the members signed.
    #[n(6)]
    pub(crate) hand_protocols: u32,
    /// Whether the hand protocol in force breaks a hard control relation of its form.
    #[n(7)]
    pub(crate) breaks_hard_relation: bool,
    #[n(8)]
    pub(crate) has_shown_counts: bool,
    #[n(9)]
    pub(crate) was_transcribed: bool,
    /// The ids of announced protocols, each with the leaf of its notice.
    #[n(10)]
    pub(crate) notices: Vec<(RecordId, u64)>,
    /// The hand protocols that acts in force confirm (rules version 5).
    #[n(11)]
    pub(crate) confirmed: Option<Vec<RecordId>>,
    /// The latest hand protocol whose majority depended on imposed keys (rules version 5).
    #[n(12)]
    pub(crate) by_imposed_keys: Option<RecordId>,
    /// The leaf of each copy of the hand protocol, with the digest of its counts (rules version 5).
    #[n(13)]
    pub(crate) copies: Option<Vec<(u64, Digest)>>,
    /// The id and sequence number of each accepted hand protocol, oldest first (rules version 5).
    #[n(14)]
    pub(crate) hand_versions: Option<Vec<(RecordId, u64)>>,
    /// The protocols that an act about a recount order can put back in force (rules version 6).
    #[n(15)]
    pub(crate) recounts: Option<crate::rules::recounts::Recounts>,
    /// The admissions that arrived after the Voting seal (rules version 6).
    #[n(16)]
    pub(crate) late: Option<crate::rules::late_admissions::LateRegister>,
}

impl State {
    pub(crate) fn details(&self, unit: UnitId) -> Option<&UnitRegisterEntry> {
        self.stations.unit_register.as_ref()?.units.get(&unit)
    }

    /// Returns a unit's details, creating them on first use. Only call this under version 4 of the rules.
    pub(crate) fn details_mut(&mut self, unit: UnitId) -> &mut UnitRegisterEntry {
        self.stations.unit_register.get_or_insert_default().units.entry(unit).or_default()
    }

    /// Returns whether this unit's counts have ever been published, either in a protocol or by opening its scanner's
    /// cell. This stays true if the record that published them is later replaced. Always false before rules version 4.
    #[must_use]
    pub fn has_shown_counts(&self, unit: UnitId) -> bool {
        self.details(unit).is_some_and(|details| details.has_shown_counts)
    }

    /// Returns whether this unit has ever had a transcribed protocol. Always false before version 4 of the rules.
    #[must_use]
    pub fn was_transcribed(&self, unit: UnitId) -> bool {
        self.details(unit).is_some_and(|details| details.was_transcribed)
    }
}
