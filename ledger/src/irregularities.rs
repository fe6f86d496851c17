//! Irregularities that no verdict flags, computed from the state under every rules version.

use crate::ids::KeyId;
use crate::kinds::{Basis, HolderClass};
use crate::record::UnitId;
use crate::rules::countersigns::digest_counts;
use crate::rules::keys::expected_keys;
use crate::state::State;
use crate::tally::majority_line;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;

pub(crate) use crate::rules::late_admissions::count_double_votes;
pub use crate::rules::late_admissions::{LateAdmission, LateAdmissions};
pub use crate::rules::room::SMALL_LISTS;
pub use crate::rules::versions::{Guard, takes_late_admissions};

/// Something unusual about one unit's figures.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize)]
#[serde(tag = "note", rename_all = "kebab-case")]
pub enum UnitNote {
    /// The hand protocol hides the counts of its own constituency, although it has enough `ballots` to show them.
    CountsHidden {
        /// The number of ballots in the hidden cell.
        ballots: u64,
    },
    /// The line that is the base of the majority is above the unit's voters, or below its ballots.
    LineImplausible {
        /// The figure on the line.
        line: u64,
        /// The number of voters who received a ballot, according to the ledger.
        voters: u64,
        /// The number of ballots in the protocol.
        ballots: u64,
    },
    /// The unit admitted more voters than its ceiling. On a ledger of protocols, its ballots stand for its voters.
    AboveCeiling {
        /// The number of voters whom the unit admitted.
        voters: u64,
        /// The ceiling in the definition.
        ceiling: u64,
    },
    /// The hand protocol has more ballots than it says that voters took part (only on a ledger of protocols).
    SurplusBallots {
        /// The number of ballots in the protocol.
        ballots: u64,
        /// The number of voters who took part, according to the protocol.
        voters: u64,
    },
    /// The counts on a copy differ from a hand protocol that came into force after it (since rules version 5).
    EarlierCopyDiffers {
        /// The leaf index of the copy.
        leaf: u64,
    },
    /// The station's majority has stated admissions that arrived after the Voting seal (since rules version 6).
    LateAdmissions {
        /// The number of these admissions.
        voters: u64,
        /// How many of them name a voter who was identified before.
        double_votes: u64,
        /// Whether two organisations have confirmed them. Until then, they are in no other figure.
        confirmed: bool,
    },
}

/// Returns a note about a unit's confirmed late admissions and one about the unconfirmed, if it has any.
pub fn late_admission_notes(state: &State, unit: UnitId) -> impl Iterator<Item = UnitNote> + '_ {
    let late = state.late_admissions(unit);
    let groups = [(late.confirmed, true), (late.unconfirmed, false)].into_iter().filter(|(all, _)| !all.is_empty());
    groups.map(|(all, confirmed)| UnitNote::LateAdmissions {
        voters: all.len() as u64,
        double_votes: count_double_votes(all),
        confirmed,
    })
}

/// Returns the notes about all units, in ascending order of unit.
#[must_use]
pub fn unit_notes(state: &State) -> Vec<(UnitId, UnitNote)> {
    let notes = |unit: &UnitId| notes_of(state, *unit).into_iter().zip(std::iter::repeat(*unit));
    state.units().keys().flat_map(notes).map(|(note, unit)| (unit, note)).collect()
}

/// Returns the notes about one unit.
#[must_use]
pub fn notes_of(state: &State, id: UnitId) -> Vec<UnitNote> {
    let Some(unit) = state.unit(id) else { return Vec::new() };
    let mut notes = Vec::new();
    notes.extend(
        state.exceeded_ceiling(id).map(|ceiling| UnitNote::AboveCeiling { voters: unit.identified(), ceiling }),
    );
    notes.extend(state.needlessly_hidden_ballots(id).map(|ballots| UnitNote::CountsHidden { ballots }));
    notes.extend(late_admission_notes(state, id));
    let Some(protocol) = unit.protocol(Basis::Hand) else { return notes };

    let stated =
        majority_line(state.definition()).and_then(|code| protocol.lines.iter().find(|line| line.code == code));
    if let Some(line) = stated.map(|line| line.value).filter(|_| state.definition().has_roll()) {
        let voters = unit.served();
        let ballots = state.hand_ballots(id, 1).unwrap_or(0);
        notes.extend((line > voters || line < ballots).then_some(UnitNote::LineImplausible { line, voters, ballots }));
    }
    let balances = BallotBalances::for_unit(state, id);
    notes.extend(
        balances.surplus.iter().map(|one| UnitNote::SurplusBallots { ballots: one.ballots, voters: one.voters }),
    );
    notes.extend(
        balances.above_ceiling.iter().map(|one| UnitNote::AboveCeiling { voters: one.ballots, ceiling: one.voters }),
    );
    // A copy that came after the protocol was compared with it, and has a flag of its own. Since version 6, an act can
    // restore a protocol that was not in force then.
    let met_another =
        |leaf: u64| unit.countersigned.iter().any(|copy| copy.leaf == leaf && copy.protocol != Some(protocol.leaf));
    let is_unflagged = |leaf: u64| leaf < protocol.leaf || (state.has_rules_6() && met_another(leaf));
    let copies = state.details(id).into_iter().flat_map(|details| details.copies.iter().flatten());
    let differing = copies.filter(|(leaf, counts)| is_unflagged(*leaf) && *counts != digest_counts(&protocol.counts));
    notes.extend(differing.map(|(leaf, _)| UnitNote::EarlierCopyDiffers { leaf: *leaf }));
    notes
}

/// A hand protocol's ballots, and the number of voters from which they differ.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct BallotBalance {
    /// The protocol's unit.
    pub unit: UnitId,
    /// The number of ballots, including invalid ones.
    pub ballots: u64,
    /// The voters who took part, or the ceiling in [`BallotBalances::above_ceiling`].
    pub voters: u64,
}

/// The stations of a ledger of protocols whose ballots and voters differ, in ascending order.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct BallotBalances {
    /// The stations with more ballots than voters who took part. Each is an irregularity.
    pub surplus: Vec<BallotBalance>,
    /// The stations with fewer ballots than voters. This is normal, because a voter may take the ballot away.
    pub shortfalls: Vec<BallotBalance>,
    /// The stations with more ballots than their ceiling. Each is an irregularity.
    pub above_ceiling: Vec<BallotBalance>,
}

impl BallotBalances {
    /// Compares the ballots and voters of one unit.
    #[must_use]
    pub fn for_unit(state: &State, unit: UnitId) -> Self {
        let mut balances = Self::default();
        balances.add_unit(state, unit);
        balances
    }

    fn add_unit(&mut self, state: &State, unit: UnitId) {
        let definition = state.definition();
        let recorded = state.unit(unit).filter(|_| definition.is_protocols_only());
        let Some(protocol) = recorded.and_then(|recorded| recorded.protocol(Basis::Hand)) else { return };
        let ballots = state.hand_ballots(unit, definition.shown_constituency(unit.station)).unwrap_or(0);
        let voters = definition.stated_voters(&protocol.lines).unwrap_or(ballots);
        let ceiling = state.ceiling_in_force(unit);
        self.surplus.extend((ballots > voters).then_some(BallotBalance { unit, ballots, voters }));
        self.shortfalls.extend((ballots < voters).then_some(BallotBalance { unit, ballots, voters }));
        self.above_ceiling.extend((ballots > ceiling).then_some(BallotBalance { unit, ballots, voters: ceiling }));
    }
}

/// Compares the ballots and voters of every hand protocol in force. The lists are empty on other types of ledger.
#[must_use]
pub fn ballot_balances(state: &State) -> BallotBalances {
    let mut balances = BallotBalances::default();
    state.units().keys().for_each(|unit| balances.add_unit(state, *unit));
    balances
}

/// Why a station's key is reported.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum KeyIrregularity {
    /// The key is beyond the station's seats or machines. Before rules version 5 the definition has no seats, so this
    /// covers every member's key that was added after the station's first registration.
    Surplus,
    /// The key replaced another. Under rules version 5, the appointed members chose it.
    Replacement,
    /// The key replaced another, without a majority of the appointed members (since rules version 5).
    Imposed,
}

/// A station's key that is not one of those first registered for its seats and machines.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct KeyNote {
    /// The station that the key signs for.
    pub station: u32,
    /// The key's id.
    pub key: KeyId,
    /// Whether the key belongs to a member, a device or a scanner.
    pub class: HolderClass,
    /// The leaf index of the record that registered the key.
    pub leaf: u64,
    /// Why the key is reported.
    pub irregularity: KeyIrregularity,
}

/// Returns the surplus keys and replacements of all stations, in ascending order of station.
#[must_use]
pub fn key_notes(state: &State) -> Vec<KeyNote> {
    state.definition().stations().keys().flat_map(|station| key_notes_of(state, *station)).collect()
}

/// Returns one station's surplus keys and replacements, oldest first. Revoked keys are included.
#[must_use]
pub fn key_notes_of(state: &State, station: u32) -> Vec<KeyNote> {
    if !state.enforces(Guard::KeyReport) {
        return Vec::new();
    }
    let mut found = BTreeMap::new();
    for unit in state.units_of(crate::record::Scope::Station(station)) {
        for class in [HolderClass::Member, HolderClass::Device, HolderClass::Scanner] {
            for originals in state.key_groups(unit, class) {
                let expected = expected_keys(state, unit, class, &originals);
                found.extend(originals.iter().skip(expected).map(|(id, _)| (*id, KeyIrregularity::Surplus)));
            }
        }
    }
    for successor in state.signers.keys.of_station(station).filter_map(|(id, _)| state.replacement_of(id)) {
        let is_imposed = state.is_imposed(&successor);
        found.insert(successor, if is_imposed { KeyIrregularity::Imposed } else { KeyIrregularity::Replacement });
    }
    let note = |(key, irregularity)| {
        state.key(&key).map(|entry| KeyNote { station, key, class: entry.class, leaf: entry.leaf, irregularity })
    };
    let mut notes: Vec<KeyNote> = found.into_iter().filter_map(note).collect();
    notes.sort_by_key(|note| note.leaf);
    notes
}

/// Returns whether the counts or the bound now differ from those that the Results seal covers. A recount, a release or
/// an act can lawfully change them until the Archive seal.
#[must_use]
pub fn has_changed_since_results_seal(state: &State) -> bool {
    let sealed = state.proceedings.sealed_tally;
    sealed.is_some_and(|digest| state.find_sealed_revision(digest).is_none())
}
