//! Voter rolls: their chunks and amendments, and voters who are listed at more than one station.
//!
//! Moving a voter takes a removal and then an addition, so that no amendment puts a voter on two rolls. Nobody is
//! struck off after the Roll seal: turnout and the opening reports depend on the sealed roll, and the voter may already
//! have voted. Late additions are flagged and counted, so that observers can check them.
//!
//! Voters on two rolls are found once, at the Roll seal, which is far cheaper than a search for each chunk. Nobody
//! votes before that seal, and any such voter who remains is admitted only once.
//!
//! A roll leaf has 16 bytes, because every auditor holds all of them in memory. Matching one of 4.3 million leaves
//! takes about 2¹⁰⁶ attempts, and an attacker would still need the registry's attestation.

use super::denial::{Denial, require};
use super::keys::HolderClass;
use super::seals::Stage;
use super::{Context, Decision, accept};
use crate::code::Code;
use crate::ids::{Digest, Maybe, RollLeaf};
use crate::record::Scope;
use crate::state::{SpillFile, State, Voters};
use crate::verdict::{Flag, FlagCode, Refusal};
use minicbor::{Decode, Encode};
use std::sync::Arc;

/// An audit keeps a roll in memory once it has more amendments than this, because each amendment adds another copy of
/// the roll to the temporary file.
const SPILLED_AMENDMENTS_MAX: u32 = 8;

/// A chunk of one station's roll, submitted before the Roll seal. Scope: the station.
#[derive(Debug, Clone, PartialEq, Eq, Encode, Decode)]
#[cbor(array)]
pub struct RollChunk {
    /// The version of the voter list that this chunk is part of.
    #[n(0)]
    pub list_version: u32,
    /// The position of this chunk in the station's roll, from 0.
    #[n(1)]
    pub number: u32,
    /// How many chunks the station's roll has.
    #[n(2)]
    pub chunks: u32,
    /// The total number of voters on the station's roll, across all chunks.
    #[n(3)]
    pub total: u32,
    /// The chunk's roll leaves (one 16-byte hash per voter), concatenated. They are in ascending order across all of
    /// the roll's chunks.
    #[n(4)]
    #[cbor(with = "minicbor::bytes")]
    pub leaves: Vec<u8>,
}

body!(RollChunk, RollChunk);

/// Maximum number of roll leaves in a chunk. They take 3,400 × 16 = 54,400 bytes, which fits in a record.
pub const ROLL_CHUNK_LEAVES_MAX: usize = 3_400;

impl RollChunk {
    /// Returns the chunk's roll leaves, or `None` if the byte length is not a multiple of the leaf size.
    #[must_use]
    pub fn roll_leaves(&self) -> Option<Vec<RollLeaf>> {
        split_leaves(&self.leaves)
    }
}

fn split_leaves(bytes: &[u8]) -> Option<Vec<RollLeaf>> {
    let (chunks, []) = bytes.as_chunks::<{ RollLeaf::LEN }>() else { return None };
    chunks.iter().map(|bytes| RollLeaf::try_from(&bytes[..]).ok()).collect()
}

tamga_proof::numbered! {
    /// Why a roll is amended.
    #[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, serde::Serialize)]
    #[serde(rename_all = "kebab-case")]
    pub enum AmendmentBasis: u8 {
        /// The roll is amended because voters have moved from one station to another.
        Moved = 1,
        /// Voters were omitted from the roll, or have reached voting age.
        LeftOut = 2,
        /// Voters are removed from the roll because they have died or lost the right to vote.
        Struck = 3,
        /// A court ordered the change.
        Court = 4,
        /// The amendment corrects some other error in the population register.
        Corrected = 5,
    }
}

impl AmendmentBasis {
    /// Returns whether this reason for an amendment allows voters to be added after the Roll seal. Such additions
    /// require rules version 2 or later.
    #[must_use]
    pub(crate) const fn adds_to_a_sealed_roll(self) -> bool {
        matches!(self, Self::LeftOut | Self::Court)
    }
}

/// A record that amends a station's complete roll by adding or removing voters. Scope: the station. After the Roll
/// seal, voters cannot be removed, and adding them requires rules version 2 or later.
///
/// A voter who moves is removed from the old roll before being added to the new one, so they are never on both.
#[derive(Debug, Clone, PartialEq, Eq, Encode, Decode)]
#[cbor(array)]
pub struct RollAmendment {
    /// The version of the voter list that is amended.
    #[n(0)]
    pub list_version: u32,
    /// Why the roll is amended.
    #[n(1)]
    pub basis: Code<AmendmentBasis>,
    /// BLAKE3 digest of the document that orders the amendment.
    #[n(2)]
    pub document: Maybe<Digest>,
    /// The roll leaves to remove: 16 bytes each, sorted and concatenated.
    #[n(3)]
    #[cbor(with = "minicbor::bytes")]
    pub removed: Vec<u8>,
    /// The roll leaves to add: 16 bytes each, sorted and concatenated.
    #[n(4)]
    #[cbor(with = "minicbor::bytes")]
    pub added: Vec<u8>,
    /// The number of voters on the station's roll after the amendment.
    #[n(5)]
    pub total: u32,
}

body!(RollAmendment, RollAmendment);

/// Maximum number of roll leaves in an amendment, counting removals and additions. Each added leaf is looked up on
/// every station's roll, which takes milliseconds at national scale.
pub const ROLL_AMENDMENT_LEAVES_MAX: usize = 256;

impl RollAmendment {
    /// Returns the removed and the added roll leaves, or `None` if the byte length of either list is not a multiple of
    /// the size of a roll leaf.
    #[must_use]
    pub fn roll_leaves(&self) -> Option<(Vec<RollLeaf>, Vec<RollLeaf>)> {
        Some((split_leaves(&self.removed)?, split_leaves(&self.added)?))
    }
}

/// One station's roll, and which of its voters have been admitted.
#[derive(Debug, Clone, Default, PartialEq, Eq, Encode, Decode)]
#[cbor(array)]
pub struct StationRoll {
    #[n(0)]
    pub(crate) list_version: u32,
    #[n(1)]
    pub(crate) chunks: u32,
    #[n(2)]
    pub(crate) received: u32,
    #[n(3)]
    pub(crate) total: u32,
    /// The number of amendments to this roll so far. Each amendment shifts voters' positions on the roll.
    #[n(4)]
    pub(crate) amendments: u32,
    /// The number of voters added after the Roll seal.
    #[n(5)]
    pub(crate) additional: u32,
    #[cbor(skip)]
    pub(crate) voters: Voters,
}

impl StationRoll {
    /// Returns the number of voters on the roll.
    #[must_use]
    pub fn total(&self) -> u32 {
        self.total
    }

    /// Returns whether every chunk of the station's roll has been recorded.
    #[must_use]
    pub fn is_complete(&self) -> bool {
        self.received > 0 && self.received == self.chunks
    }

    /// Returns how many times this roll has been amended.
    #[must_use]
    pub fn amendments(&self) -> u32 {
        self.amendments
    }

    /// Returns the number of voters who were added after the Roll seal (the additional list). These voters are included
    /// in the roll's total.
    #[must_use]
    pub fn additional(&self) -> u32 {
        self.additional
    }

    /// Applies an amendment. Both lists must be sorted. Removed voters must be on the roll and not admitted; added
    /// voters must not be on it.
    pub(crate) fn amend(&mut self, removed: &[RollLeaf], added: &[RollLeaf]) {
        self.voters.amend(removed, added);
        // The cast is lossless because the totals in chunks and amendments are below 2^32.
        self.total = self.voters.len() as u32;
        self.amendments += 1;
    }

    /// Moves the roll's leaves to the audit's temporary file, if there is one and no leaves are missing.
    pub(crate) fn spill_to(&mut self, file: Option<&Arc<SpillFile>>) {
        let is_whole = self.is_complete() && self.voters.len() == self.total as usize;
        if let Some(file) = file.filter(|_| is_whole && self.amendments <= SPILLED_AMENDMENTS_MAX) {
            self.voters.spill_to(file);
        }
    }

    /// Returns the leaf index of the entry that admitted the voter with this roll leaf, if any.
    #[must_use]
    pub fn admission(&self, leaf: &RollLeaf) -> Option<u64> {
        self.voters.admission(self.voters.find(leaf)?, leaf)
    }
}

/// A voter on more than one roll.
#[derive(Debug, Clone, PartialEq, Eq, serde::Serialize)]
pub struct OnTwoRolls {
    /// The voter's roll leaf.
    pub leaf: RollLeaf,
    /// The stations whose rolls list the voter, in ascending order.
    pub stations: Vec<u32>,
}

impl State {
    /// Returns the voters who are on more than one roll, sorted by roll leaf. The list is limited to `most` voters.
    ///
    /// Scans the rolls in sixteen passes, so that only a sixteenth of the leaves is copied at a time. This takes half a
    /// second for four million voters. The Roll seal keeps its result, which no later record can change.
    #[must_use]
    pub fn on_two_rolls(&self, most: usize) -> Vec<OnTwoRolls> {
        if self.seal(Stage::Roll).is_some() {
            let known = self.voters.on_several.iter().take(most);
            return known.map(|(leaf, stations)| OnTwoRolls { leaf: *leaf, stations: stations.clone() }).collect();
        }
        let mut found = Vec::new();
        for part in 0..16 {
            let mut leaves: Vec<(RollLeaf, u32)> = Vec::new();
            for (station, roll) in &self.voters.rolls {
                leaves.extend(roll.voters.part(part).iter().map(|leaf| (*leaf, *station)));
            }
            leaves.sort_unstable();
            for same in leaves.chunk_by(|a, b| a.0 == b.0).filter(|same| same.len() > 1) {
                if found.len() == most {
                    return found;
                }
                let stations = same.iter().map(|(_, station)| *station).collect();
                found.extend(same.first().map(|(leaf, _)| OnTwoRolls { leaf: *leaf, stations }));
            }
        }
        found
    }

    /// Returns whether the voter at this position on the station's roll is also on the roll of a lower-numbered
    /// station.
    pub(crate) fn is_repeated(&self, station: u32, roll: &StationRoll, position: usize) -> bool {
        if self.voters.on_several.is_empty() {
            return false;
        }
        let stations = roll.voters.leaf(position).and_then(|leaf| self.voters.on_several.get(&leaf));
        stations.is_some_and(|stations| stations.first() != Some(&station))
    }

    /// Marks each admitted voter as admitted on every roll that lists them. This is needed because a saved state
    /// records the admission on only the first of those rolls.
    pub(crate) fn mark_repeated(&mut self) {
        let first = |(leaf, stations): (&RollLeaf, &Vec<u32>)| {
            let station = *stations.first()?;
            Some((station, self.voters.rolls.get(&station)?.voters.find(leaf)?))
        };
        let found: Vec<(u32, usize)> = self.voters.on_several.iter().filter_map(first).collect();
        for (station, position) in found {
            self.mark_other_rolls(station, position);
        }
    }

    /// If the voter at `position` on this station's roll has been admitted, marks them as admitted on every other roll
    /// that lists them.
    pub(crate) fn mark_other_rolls(&mut self, station: u32, position: usize) {
        let Some(roll) = self.voters.rolls.get(&station).filter(|_| !self.voters.on_several.is_empty()) else { return };
        let Some(mark) = roll.voters.mark(position) else { return };
        let Some(leaf) = roll.voters.leaf(position) else { return };
        for other in self.voters.on_several.get(&leaf).into_iter().flatten().filter(|other| **other != station) {
            if let Some(roll) = self.voters.rolls.get_mut(other)
                && let Some(position) = roll.voters.find(&leaf)
            {
                roll.voters.set_mark(position, mark);
            }
        }
    }
}

pub(super) fn decide(state: &State, chunk: &RollChunk, &Context { record, .. }: &Context<'_>) -> Decision {
    state.check_single(record, HolderClass::Registry)?;
    let Scope::Station(station) = record.scope else { return Err(Refusal::ScopeInvalid.into()) };
    let leaves = chunk.roll_leaves().ok_or(Denial::field("leaves"))?;
    let default = StationRoll::default();
    let roll = state.voters.rolls.get(&station).unwrap_or(&default);
    let first = roll.received == 0;
    let follows = chunk.number == roll.received
        && chunk.number < chunk.chunks
        && (first || (chunk.list_version, chunk.chunks, chunk.total) == (roll.list_version, roll.chunks, roll.total));
    let highest = roll.voters.len().checked_sub(1).and_then(|place| roll.voters.leaf(place));
    let ascending =
        leaves.is_sorted_by(|a, b| a < b) && highest.zip(leaves.first()).is_none_or(|(last, next)| last < *next);
    if !follows || !ascending || leaves.len() > ROLL_CHUNK_LEAVES_MAX {
        return Err(Refusal::RollOrder.into());
    }
    let count = roll.voters.len() + leaves.len();
    let last = chunk.number + 1 == chunk.chunks;
    require(if last { count == chunk.total as usize } else { count <= chunk.total as usize }, "total")?;
    let list_version = chunk.list_version;
    let chunks = chunk.chunks;
    let total = chunk.total;
    accept(Vec::new(), move |state, _| {
        let roll = state.voters.rolls.entry(station).or_default();
        state.indexes.counts.roll += leaves.len() as u64;
        (roll.list_version, roll.chunks, roll.total) = (list_version, chunks, total);
        roll.received += 1;
        roll.voters.extend(leaves);
        roll.spill_to(state.log.spill_file.as_ref());
    })
}

/// Judges a roll amendment. It must not put a voter on a second roll or remove a voter who has been admitted.
pub(super) fn decide_amendment(state: &State, body: &RollAmendment, &Context { record, .. }: &Context<'_>) -> Decision {
    state.check_single(record, HolderClass::Registry)?;
    let Scope::Station(station) = record.scope else { return Err(Refusal::ScopeInvalid.into()) };
    let (removed, added) = body.roll_leaves().ok_or(Denial::field("removed, added"))?;
    let sealed = state.proceedings.seals.contains_key(&Stage::Roll);
    let late = body.basis.known().is_some_and(AmendmentBasis::adds_to_a_sealed_roll);
    if sealed && !(late && removed.is_empty()) {
        return Err(Refusal::StageClosed.into());
    }
    let ascending = |leaves: &[RollLeaf]| leaves.is_sorted_by(|a, b| a < b);
    let named = removed.len() + added.len();
    require(body.basis.known().is_some(), "basis")?;
    require((1..=ROLL_AMENDMENT_LEAVES_MAX).contains(&named), "removed, added")?;
    require(ascending(&removed), "removed")?;
    require(ascending(&added), "added")?;
    let whole = |roll: &&StationRoll| roll.is_complete() && roll.list_version == body.list_version;
    let roll = state.voters.rolls.get(&station).filter(whole).ok_or(Refusal::RollOrder)?;
    for leaf in &removed {
        let position = roll.voters.find(leaf).ok_or(Refusal::RollLeafMisplaced)?;
        if roll.voters.admission(position, leaf).is_some() {
            return Err(Refusal::AlreadyAdmitted.into());
        }
    }
    if state.voters.rolls.values().any(|roll| roll.voters.has_any(&added)) {
        return Err(Refusal::RollLeafMisplaced.into());
    }
    require(roll.voters.len() - removed.len() + added.len() == body.total as usize, "total")?;
    let flags = sealed.then(|| Flag::with(FlagCode::LateAddition, added.len() as u64));
    accept(flags.into_iter().collect(), move |state, _| {
        state.indexes.counts.roll += added.len() as u64;
        state.indexes.counts.roll -= removed.len() as u64;
        let roll = state.voters.rolls.entry(station).or_default();
        roll.amend(&removed, &added);
        roll.spill_to(state.log.spill_file.as_ref());
        roll.additional += if sealed { added.len() as u32 } else { 0 };
    })
}
