//! The state that judges: everything a verdict depends on, as one value at one tree size.
//!
//! It is a pure function of the entries before it. Nothing in it is iterated in an order that hashing decides. What it keeps
//! of each kind of record is defined beside the kind's rules ([`crate::rules`]); here are the whole, the units (`units`), the
//! voters of a roll (`voters`) and which record is at which leaf (`records`).
//!
//! Invariants:
//! - `ids.len() = frontier.size()`, and every id in `ids` names a leaf below that size;
//! - a roll leaf is admitted at most once (its mark is set once and never changed);
//! - `time_ms` never decreases under version 1 of the rules; version 2 sets it back after a clock that was far ahead.

use crate::definition::Definition;
use crate::ids::{Digest, ElectionId, KeyId, PublicKey, RecordId, RollLeaf};
use crate::nodes::Nodes;
use crate::record::{Kind, Scope, UnitId};
use crate::rules::ballots::Basis;
use crate::rules::identification::UsedAttestations;
use crate::rules::keys::HolderClass;
use crate::rules::seals::Stage;
use crate::shelf::Shelf;
use crate::sign::VerificationKey;
use crate::state_cache::packed;
use crate::submission::KeySource;
use crate::time::StepBack;
use crate::tree::{Blake3Tree, Frontier, TreeHash as _, TreeHead, TreeSize, TwinFrontier};
use itertools::Itertools as _;
use minicbor::{Decode, Encode};
use std::collections::{BTreeMap, VecDeque};
use std::sync::Arc;
use tamga_platform::disk::DiskFile;
use tamga_proof::genesis::Election;

mod records;
mod units;
mod voters;

pub use crate::balance::Collision;
pub use crate::rules::acts::{Legal, RecordedAct, in_force};
pub use crate::rules::ballots::{CellSum, RemoteOpening};
pub use crate::rules::cases::RecordedCase;
pub use crate::rules::countersigns::Countersigned;
pub use crate::rules::custody::{Piece, Stand};
pub use crate::rules::keys::KeyEntry;
pub use crate::rules::phases::ClosedByCommission;
pub use crate::rules::protocols::ProtocolInForce;
pub use crate::rules::rolls::{OnTwoRolls, StationRoll};
pub use crate::rules::statements::{RecordedRelease, RecordedStatement};
pub use crate::rules::summary::TableInForce;
pub(crate) use records::RecordIndex;
pub use units::{UnitState, UnitStatus};
pub(crate) use voters::Voters;

/// The judging state. [`crate::state_cache`] saves every field that has a number here; record ids are in its journal.
#[derive(Debug, Clone, Default, Encode, Decode)]
#[cbor(array)]
pub struct State {
    #[n(0)]
    pub(crate) election_id: Option<ElectionId>,
    #[n(1)]
    #[cbor(with = "packed::optional_arc")]
    pub(crate) election: Option<Arc<Election>>,
    #[n(2)]
    #[cbor(with = "packed::arc")]
    pub(crate) definition: Arc<Definition>,
    #[n(3)]
    pub(crate) parts: usize,
    #[n(4)]
    pub(crate) keys: BTreeMap<KeyId, KeyEntry>,
    #[n(5)]
    #[cbor(with = "packed::arc")]
    pub(crate) nodes: Arc<Nodes>,
    #[cbor(skip)]
    pub(crate) ids: RecordIndex,
    /// Has the ids, marks and admissions of the first leaves instead of `ids`, `rolls` and `units`.
    #[cbor(skip)]
    pub(crate) shelf: Option<Arc<Shelf>>,
    #[n(6)]
    pub(crate) rolls: BTreeMap<u32, StationRoll>,
    #[n(7)]
    pub(crate) units: BTreeMap<UnitId, UnitState>,
    /// Openings by basis and constituency, in the order of recording; the last is in force.
    #[n(8)]
    pub(crate) remote_openings: BTreeMap<(Basis, u32), Vec<RemoteOpening>>,
    /// In the order of recording.
    #[n(9)]
    pub(crate) acts: Vec<RecordedAct>,
    #[n(10)]
    pub(crate) cases: BTreeMap<RecordId, RecordedCase>,
    /// Summary tables in force, by record.
    #[n(11)]
    pub(crate) tables: BTreeMap<RecordId, TableInForce>,
    /// Equipment, by the digest of the serial number.
    #[n(12)]
    pub(crate) pieces: BTreeMap<Digest, Piece>,
    #[n(13)]
    pub(crate) seals: BTreeMap<Stage, u64>,
    #[n(14)]
    pub(crate) attestations: UsedAttestations,
    #[n(15)]
    pub(crate) turnout: Vec<Vec<HourCount>>,
    #[n(16)]
    pub(crate) counts: Counts,
    #[n(17)]
    pub(crate) time_ms: u64,
    #[n(18)]
    #[cbor(with = "packed::frontier")]
    pub(crate) frontier: TwinFrontier,
    #[n(19)]
    #[cbor(with = "packed::heads")]
    pub(crate) checkpoint_candidates: VecDeque<TreeHead>,
    #[n(20)]
    pub(crate) last_cut_size: u64,
    /// Admissions whose roll line is not known, because an auditor was not given the confidential body; 0 in a node.
    #[n(21)]
    pub(crate) admitted_unseen: u64,
    /// Voters on several rolls, with the stations, as the Roll seal found them: admitting one marks each roll.
    #[n(22)]
    pub(crate) on_several: BTreeMap<RollLeaf, Vec<u32>>,
    /// Units that the commission closed and that have not resumed.
    #[n(23)]
    pub(crate) closures: BTreeMap<UnitId, ClosedByCommission>,
    /// In the order of recording.
    #[n(24)]
    pub(crate) releases: Vec<RecordedRelease>,
    /// The newest of each key on each topic.
    #[n(25)]
    pub(crate) statements: BTreeMap<(KeyId, u8), RecordedStatement>,
    /// In the order of recording.
    #[n(26)]
    pub(crate) collisions: Vec<Collision>,
    /// In leaf order. No verdict depends on it. It is optional so that states saved without it still load.
    #[n(27)]
    pub(crate) steps_back: Option<Vec<StepBack>>,
}

/// A leaf's time may be later than the next batch's by so much: clocks of honest nodes differ, and time stands still
/// meanwhile. Above it the earlier clock was wrong, and time is set back (version 2 of the rules).
const CLOCKS_DIFFER_MAX_MS: u64 = 600_000;

/// How many checkpoint candidates a seal may look back.
pub(crate) const CUTS_KEPT: usize = 4_096;

/// Identifications within one interval between official hours.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, serde::Serialize, serde::Deserialize, Encode, Decode)]
#[cbor(array)]
pub struct HourCount {
    /// Own constituency's voters.
    #[n(0)]
    pub local: u32,
    /// Other constituencies' voters.
    #[n(1)]
    pub remote: u32,
}

/// Counters over the whole ledger, for people who want to see at once what is in it.
#[derive(Debug, Clone, Default, PartialEq, Eq, serde::Serialize, serde::Deserialize, Encode, Decode)]
#[cbor(array)]
pub struct Counts {
    /// Entries by kind and verdict (`accepted`, `flagged`, `refused`).
    #[n(0)]
    pub by_kind: BTreeMap<Kind, [u64; 3]>,
    /// Identifications refused because the voter was admitted before.
    #[n(1)]
    pub second_attempts: u64,
    /// Identifications refused at a wrong station.
    #[n(2)]
    pub wrong_station: u64,
    /// Offline identifications that collide.
    #[n(3)]
    pub conflicts: u64,
    /// Voters on the roll.
    #[n(4)]
    pub roll: u64,
    /// Papers in ballot batches.
    #[n(5)]
    pub papers: u64,
}

impl State {
    /// The state before leaf 0.
    #[must_use]
    pub fn empty() -> Self {
        Self::default()
    }

    /// The election's id; [`ElectionId::ZERO`] before leaf 0.
    #[must_use]
    pub fn election_id(&self) -> ElectionId {
        self.election_id.unwrap_or(ElectionId::ZERO)
    }

    /// The genesis body, once there.
    #[must_use]
    pub fn election(&self) -> Option<&Arc<Election>> {
        self.election.as_ref()
    }

    /// The definition as far as its parts are in.
    #[must_use]
    pub const fn definition(&self) -> &Arc<Definition> {
        &self.definition
    }

    /// Whether all definition parts are in.
    #[must_use]
    pub fn is_defined(&self) -> bool {
        self.election.as_ref().is_some_and(|election| self.parts == election.parts.len())
    }

    /// Size now; cheaper than [`head`](Self::head), which computes the roots.
    #[must_use]
    pub fn size(&self) -> TreeSize {
        self.frontier.size()
    }

    /// Size and roots now.
    #[must_use]
    pub fn head(&self) -> TreeHead {
        self.frontier.head()
    }

    /// The right edge of both trees now: from it, entries to come are proven before they are judged.
    #[must_use]
    pub const fn frontier(&self) -> &TwinFrontier {
        &self.frontier
    }

    /// Size of the last cut; 0 before the first.
    #[must_use]
    pub const fn last_cut_size(&self) -> u64 {
        self.last_cut_size
    }

    /// Sequenced time of the last leaf, ms.
    #[must_use]
    pub const fn time_ms(&self) -> u64 {
        self.time_ms
    }

    /// The entries that are dated before their predecessors, in leaf order.
    #[must_use]
    pub fn steps_back(&self) -> &[StepBack] {
        self.steps_back.as_deref().unwrap_or_default()
    }

    /// Sets the ledger's time to that of the next leaf.
    pub(crate) fn set_time(&mut self, time_ms: u64) {
        if time_ms < self.time_ms {
            let step = StepBack { leaf: self.size().get(), from_ms: self.time_ms, to_ms: time_ms };
            self.steps_back.get_or_insert_default().push(step);
        }
        self.time_ms = time_ms;
    }

    /// The leaf whose record id begins with the same 16 bytes as `id`. The rules treat such a record as a duplicate.
    ///
    /// One author can find two records that share these bytes with about 2⁶⁴ hashes. Compare the entry's whole id
    /// before you tell anyone that the record is in the ledger.
    #[must_use]
    pub fn leaf_of(&self, id: &RecordId) -> Option<u64> {
        self.leaf_with(&id.short()).map(u64::from)
    }

    pub(crate) fn leaf_with(&self, id: &records::ShortId) -> Option<u32> {
        self.ids.leaf_of(id).or_else(|| self.shelf.as_ref()?.leaf_of(id))
    }

    /// The first leaf at which `other` has another record, among the first `size` entries that both have. Leaves that
    /// one of them has on a shelf are not compared.
    #[must_use]
    pub fn first_other_record(&self, other: &Self, size: u64) -> Option<u64> {
        /// Leaves compared at a time.
        const STEP: u32 = 1 << 16;
        let size = u32::try_from(size.min(self.size().get()).min(other.size().get())).unwrap_or(u32::MAX);
        (self.ids.first().max(other.ids.first())..size).step_by(STEP as usize).find_map(|from| {
            let to = from.saturating_add(STEP).min(size);
            let (ours, theirs) = (self.ids.ids(from, to), other.ids.ids(from, to));
            let place = ours.iter().zip(&theirs).position(|(ours, theirs)| ours != theirs)?;
            Some(u64::from(from) + place as u64)
        })
    }

    /// Keeps half of what the state needs for each entry, the ids of records, in `file` from now on: 10 bytes an entry stay in
    /// memory instead of 26. The file is overwritten and must have no other user; it is useless afterwards.
    ///
    /// A file that cannot be written costs memory only. One that cannot be read again is told by
    /// [`ids_failure`](Self::ids_failure).
    pub fn keep_ids_aside(&mut self, file: Box<dyn DiskFile>) {
        self.ids.spill_to(file);
    }

    /// Why nothing judged since [`keep_ids_aside`](Self::keep_ids_aside) may be relied on.
    #[must_use]
    pub fn ids_failure(&self) -> Option<&str> {
        self.ids.failure()
    }

    /// A registered key.
    #[must_use]
    pub fn key(&self, id: &KeyId) -> Option<&KeyEntry> {
        self.keys.get(id)
    }

    /// A record number that this author has not used; none for a key that is not registered.
    #[must_use]
    pub fn next_number(&self, author: &KeyId) -> Option<u64> {
        self.keys.get(author).map(|key| key.sequences.next())
    }

    /// Registered keys, by ascending id.
    pub fn keys(&self) -> impl Iterator<Item = (&KeyId, &PublicKey)> {
        self.keys.iter().map(|(id, entry)| (id, &entry.key))
    }

    /// How many keys are registered.
    #[must_use]
    pub fn key_count(&self) -> usize {
        self.keys.len()
    }

    /// The nodes there are and ever were, the organisations' keys, and the policy epochs. The `Arc` is another one only after
    /// a Governance record changed them.
    #[must_use]
    pub const fn nodes(&self) -> &Arc<Nodes> {
        &self.nodes
    }

    /// A station's roll.
    #[must_use]
    pub fn roll(&self, station: u32) -> Option<&StationRoll> {
        self.rolls.get(&station)
    }

    /// What the ledger holds of a unit; nothing before its first record.
    #[must_use]
    pub fn unit(&self, unit: UnitId) -> Option<&UnitState> {
        self.units.get(&unit)
    }

    /// The inventory, ascending by a digest of the serial numbers.
    pub fn pieces(&self) -> impl Iterator<Item = &Piece> {
        self.pieces.values()
    }

    /// The piece whose serial number has this digest, as units name their equipment ([`UnitState::equipment`]).
    #[must_use]
    pub fn piece(&self, serial: &Digest) -> Option<&Piece> {
        self.pieces.get(serial)
    }

    /// Summary tables in force, by record.
    #[must_use]
    pub const fn tables(&self) -> &BTreeMap<RecordId, TableInForce> {
        &self.tables
    }

    /// Who is registered for a unit as a member of its commission and not revoked, by ascending key id.
    #[must_use]
    pub fn members_of(&self, unit: UnitId) -> Vec<KeyId> {
        let member = |(id, key): (&KeyId, &KeyEntry)| {
            let own = key.class == HolderClass::Member && key.scope.covers(&Scope::Unit(unit));
            (own && key.revoked.is_none()).then_some(*id)
        };
        self.keys.iter().filter_map(member).collect()
    }

    /// Units with records.
    #[must_use]
    pub const fn units(&self) -> &BTreeMap<UnitId, UnitState> {
        &self.units
    }

    /// The leaf of a stage's seal.
    #[must_use]
    pub fn seal(&self, stage: Stage) -> Option<u64> {
        self.seals.get(&stage).copied()
    }

    /// Counters over the whole ledger.
    #[must_use]
    pub const fn counts(&self) -> &Counts {
        &self.counts
    }

    /// Identifications by constituency of the station (index 0: stations without one) and by official hour; the last
    /// column is after the last hour.
    #[must_use]
    pub fn turnout(&self) -> &[Vec<HourCount>] {
        &self.turnout
    }

    /// The counts of the opened nationwide total of papers cast elsewhere that is in force.
    #[must_use]
    pub fn remote_opening(&self, basis: Basis, constituency: u32) -> Option<&Vec<u64>> {
        self.remote_openings(basis, constituency).last().map(|opening| &opening.counts)
    }

    /// All openings of that total, in the order of recording.
    #[must_use]
    pub fn remote_openings(&self, basis: Basis, constituency: u32) -> &[RemoteOpening] {
        self.remote_openings.get(&(basis, constituency)).map_or(&[], Vec::as_slice)
    }

    /// Roll leaves of admitted voters, ascending, each with the leaf index of the admission.
    #[must_use]
    pub fn admitted(&self) -> Vec<(RollLeaf, u64)> {
        let here: usize = self.rolls.values().map(|roll| roll.voters.marks().count()).sum();
        let shelved = self.shelf.as_ref().map_or(0, |shelf| shelf.admission_count() as usize);
        let mut admitted = Vec::with_capacity(here + shelved);
        admitted.extend(self.sorted_admissions());
        admitted
    }

    /// The same, one after the other. Rolls in memory are sorted a sixteenth at a time: all voters of a country at once take
    /// 40 MB, and the Voting seal asks for them when a program has the most in memory.
    pub(crate) fn sorted_admissions(&self) -> impl Iterator<Item = (RollLeaf, u64)> {
        let rolls = || self.rolls.values().map(|roll| &roll.voters);
        let of_part = move |part| rolls().flat_map(move |voters| voters.marked_in_memory(part)).sorted_unstable();
        let recent = rolls().filter(|voters| voters.shelved().is_some()).flat_map(Voters::marked).sorted_unstable();
        let here =
            (0..16).flat_map(of_part).merge(recent).map(|(leaf, mark)| (leaf, u64::from(mark.saturating_sub(1))));
        // Who stands on several rolls was admitted by one leaf.
        here.merge(self.shelf.iter().flat_map(|shelf| shelf.admissions())).dedup()
    }

    /// Root of the BLAKE3 tree over the roll leaves of admitted voters, ascending: with it anybody who knows a tag can be
    /// shown that it was used, or that it was not.
    #[must_use]
    pub fn admitted_root(&self) -> Digest {
        let mut tree = Frontier::<Blake3Tree>::new();
        for (leaf, _) in self.sorted_admissions() {
            // A frontier is full at 2⁵³ leaves; a roll cannot get there.
            let _ = tree.push(Blake3Tree::leaf(leaf.as_ref()));
        }
        Digest(tree.root().to_bytes())
    }
}

impl State {
    /// The version of the rules that judges this ledger, for ever: the genesis record names it. 1 before leaf 0.
    #[must_use]
    pub fn rules(&self) -> u32 {
        self.election.as_ref().map_or(1, |election| election.rules_version)
    }

    /// Whether version 2 of the rules, or a later one, judges this ledger.
    pub(crate) fn has_rules_2(&self) -> bool {
        self.rules() >= 2
    }

    /// Whether version 3 of the rules, or a later one, judges this ledger.
    pub(crate) fn has_rules_3(&self) -> bool {
        self.rules() >= 3
    }

    /// The sequenced time that a leaf gets here from a batch of this time. Of a leaf's own time it is that time again.
    #[must_use]
    pub fn sequenced_ms(&self, batch_ms: u64) -> u64 {
        let behind_ms = self.time_ms.saturating_sub(batch_ms);
        let set_back = self.has_rules_2() && behind_ms > CLOCKS_DIFFER_MAX_MS;
        if set_back { batch_ms } else { batch_ms.max(self.time_ms) }
    }
}

impl KeySource for State {
    fn find(&self, id: &KeyId) -> Option<VerificationKey> {
        self.keys.get(id).map(|entry| VerificationKey::new(&entry.key))
    }

    fn rules(&self) -> u32 {
        self.rules()
    }
}
