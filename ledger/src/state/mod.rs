//! The judging state: everything that a verdict depends on, as one value at one tree size.
//!
//! The state is a pure function of the entries so far, and nothing in it is iterated in hash order. The data kept for
//! each kind of record is defined next to that kind's rules ([`crate::rules`]). This module has the state as a whole,
//! its fields by family (`families`), the units (`units`), the keys (`key_register`), the voters on a roll (`voters`),
//! those who were identified twice (`collision_log`) and the index from record ids to leaves (`records`).
//!
//! Invariants:
//! - `ids.len() = frontier.size()`, and every id in `ids` refers to a leaf below that size.
//! - A roll leaf is admitted at most once: its mark is set once and never changed.
//! - `time_ms` never decreases under version 1 of the rules. Version 2 sets it back after a clock that was far ahead.

use crate::definition::Definition;
use crate::ids::{Digest, ElectionId, KeyId, PublicKey, RecordId, RollLeaf};
use crate::indexes::Indexes;
use crate::nodes::Nodes;
use crate::record::{Kind, UnitId};
use crate::rules::ballots::Basis;
use crate::rules::keys::HolderClass;
use crate::rules::seals::Stage;
use crate::sign::VerificationKey;
use crate::state_cache::compact;
use crate::submission::KeySource;
use crate::time::StepBack;
use crate::tree::{Blake3Tree, Frontier, TreeHash as _, TreeHead, TreeSize, TwinFrontier};
use itertools::Itertools as _;
use minicbor::{Decode, Encode};
use std::collections::BTreeMap;
use std::sync::Arc;
use tamga_platform::disk::DiskFile;
use tamga_proof::genesis::Election;

mod change_log;
mod claim_log;
mod collision_log;
mod families;
mod key_register;
mod records;
mod roll_leaves;
mod spares;
mod spill_file;
mod unit_details;
mod units;
mod voters;

pub use crate::balance::Collision;
pub use crate::rules::acts::{Legal, RecordedAct, in_force};
pub use crate::rules::ballots::{CellSum, RemoteOpening};
pub use crate::rules::capacity::{BlockReason, Reconciliation};
pub use crate::rules::cases::RecordedCase;
pub use crate::rules::countersigns::RecordedCountersign;
pub use crate::rules::custody::{CustodyStatus, Piece};
pub use crate::rules::keys::{DelegatedRights, KeyEntry};
pub use crate::rules::paper_audit::{PaperAudit, RecordedAuditCount, RecordedSeed};
pub use crate::rules::phases::ClosedByCommission;
pub use crate::rules::protocols::ProtocolInForce;
pub use crate::rules::publication::remote_totals::RemoteTotalInForce;
pub use crate::rules::rolls::{OnTwoRolls, StationRoll};
pub use crate::rules::statements::{RecordedRelease, RecordedStatement};
pub use crate::rules::summary::{TableInForce, TerritorialTableInForce};
pub use change_log::Changes;
pub(crate) use change_log::{ChangeLog, ChangeMark, Reach};
pub(crate) use claim_log::signing::ArchiveTiming;
pub use claim_log::signing::{nonce_with_seen_size, nonce_without_audit_code, seen_size};
pub(crate) use claim_log::{ClaimLog, Document, DocumentKind, ReportedSizes, UnitClaims};
pub use claim_log::{ExportClaim, ExportFact, ExportNote, ExportPlace};
pub(crate) use records::{PendingIds, RecordIndex};
pub(crate) use roll_leaves::RollLeaves;
pub(crate) use spill_file::SpillFile;
pub use units::{UnitState, UnitStatus};
pub(crate) use voters::Voters;

/// The ledger state: everything that the rules need to judge the next record. [`crate::state_cache`] saves every field
/// that has a CBOR index, and keeps record ids in its journal.
#[derive(Debug, Clone, Default, Encode, Decode)]
#[cbor(array)]
pub struct State {
    #[n(0)]
    pub(crate) election_id: Option<ElectionId>,
    #[n(1)]
    #[cbor(with = "compact::optional_arc")]
    pub(crate) election: Option<Arc<Election>>,
    #[n(2)]
    #[cbor(with = "compact::arc")]
    pub(crate) definition: Arc<Definition>,
    /// The number of the definition's parts that have been recorded.
    #[n(3)]
    pub(crate) parts: usize,
    #[n(4)]
    pub(crate) log: families::LogState,
    #[n(5)]
    pub(crate) signers: families::SignerState,
    #[n(6)]
    pub(crate) voters: families::VoterState,
    #[n(7)]
    pub(crate) stations: families::StationState,
    #[n(8)]
    pub(crate) totals: families::TotalsState,
    #[n(9)]
    pub(crate) proceedings: families::ProceedingsState,
    /// The data that only readers need. No verdict depends on it.
    #[n(10)]
    pub(crate) indexes: Indexes,
}

/// The maximum clock skew between honest nodes. If a batch's timestamp is earlier than the previous entry's by at most
/// this much, the ledger time stays unchanged. A larger gap means that the previous entry's timestamp was wrong, so the
/// ledger time is set back (since rules version 2).
const CLOCKS_DIFFER_MAX_MS: u64 = 600_000;

/// The number of recent pending checkpoints that are remembered, so that a stage seal can refer to one of them.
pub(crate) const PENDING_HEADS_MAX: usize = 4_096;

/// The number of identifications in one interval between official reporting hours.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, serde::Serialize, serde::Deserialize, Encode, Decode)]
#[cbor(array)]
pub struct HourCount {
    /// The number of identified voters from the station's own constituency.
    #[n(0)]
    pub local: u32,
    /// The number of identified voters from other constituencies.
    #[n(1)]
    pub remote: u32,
}

/// Counters that summarise the whole ledger.
#[derive(Debug, Clone, Default, PartialEq, Eq, serde::Serialize, serde::Deserialize, Encode, Decode)]
#[cbor(array)]
pub struct Counts {
    /// The number of entries of each record kind, as `[accepted, flagged, rejected]`.
    #[n(0)]
    pub by_kind: BTreeMap<Kind, [u64; 3]>,
    /// The number of identifications that were rejected because the voter had already been admitted.
    #[n(1)]
    pub second_attempts: u64,
    /// The number of identifications that were rejected because the voter was at the wrong station.
    #[n(2)]
    pub wrong_station: u64,
    /// The number of offline identifications of voters who had already been admitted.
    #[n(3)]
    pub conflicts: u64,
    /// The number of voters on the roll.
    #[n(4)]
    pub roll: u64,
    /// The number of ballots that scanners have reported in their batches.
    #[n(5)]
    pub papers: u64,
}

impl State {
    /// Returns the state of an empty ledger, before the genesis record.
    #[must_use]
    pub fn empty() -> Self {
        Self::default()
    }

    /// Returns the election's id, or [`ElectionId::ZERO`] if the genesis record has not been applied yet.
    #[must_use]
    pub fn election_id(&self) -> ElectionId {
        self.election_id.unwrap_or(ElectionId::ZERO)
    }

    /// Returns the body of the genesis record, or `None` if that record has not been applied yet.
    #[must_use]
    pub fn election(&self) -> Option<&Arc<Election>> {
        self.election.as_ref()
    }

    /// Returns the election's definition, built from the parts recorded so far.
    #[must_use]
    pub const fn definition(&self) -> &Arc<Definition> {
        &self.definition
    }

    /// Returns whether all parts of the definition have been recorded.
    #[must_use]
    pub fn is_defined(&self) -> bool {
        self.election.as_ref().is_some_and(|election| self.parts == election.parts.len())
    }

    /// Returns the current tree size. This is cheaper than [`head`](Self::head), which computes the roots.
    #[must_use]
    pub fn size(&self) -> TreeSize {
        self.log.frontier.size()
    }

    /// Returns the current tree size and roots.
    #[must_use]
    pub fn head(&self) -> TreeHead {
        self.log.frontier.head()
    }

    /// Returns the right edge (frontier) of both Merkle trees. Callers can use it to verify later entries before
    /// judging them.
    #[must_use]
    pub const fn frontier(&self) -> &TwinFrontier {
        &self.log.frontier
    }

    /// Returns the size of the last pending checkpoint, or 0 before the first.
    #[must_use]
    pub const fn last_cut_size(&self) -> u64 {
        self.log.last_cut_size
    }

    /// Returns the ledger's time, which is that of the last leaf, in milliseconds.
    #[must_use]
    pub const fn time_ms(&self) -> u64 {
        self.log.time_ms
    }

    /// Returns the entries whose time is earlier than the previous entry's, in leaf order.
    #[must_use]
    pub fn steps_back(&self) -> &[StepBack] {
        &self.log.steps_back
    }

    /// Sets the ledger time to the timestamp of the entry that is about to be added.
    pub(crate) fn set_time(&mut self, time_ms: u64) {
        if time_ms < self.log.time_ms {
            let step = StepBack { leaf: self.size().get(), from_ms: self.log.time_ms, to_ms: time_ms };
            self.log.steps_back.push(step);
        }
        self.log.time_ms = time_ms;
    }

    /// Returns the leaf index of the record whose id has the same first 16 bytes as `id`. The rules treat two such
    /// records as duplicates.
    ///
    /// A malicious author could create two records with the same id prefix, at a cost of about 2⁶⁴ hashes. So compare
    /// the entry's full id before telling anyone that the record is in the ledger.
    #[must_use]
    pub fn leaf_of(&self, id: &RecordId) -> Option<u64> {
        self.leaf_with(&id.short()).map(u64::from)
    }

    pub(crate) fn leaf_with(&self, id: &records::ShortId) -> Option<u32> {
        self.log.ids.leaf_of(id).or_else(|| self.log.disk_index.as_ref()?.leaf_of(id))
    }

    /// Returns the first leaf below `size` at which the two states have different records. Leaves that either state
    /// lacks, or has moved to its on-disk index, are not compared.
    #[must_use]
    pub fn first_other_record(&self, other: &Self, size: u64) -> Option<u64> {
        /// The number of leaves that are compared at a time.
        const STEP: u32 = 1 << 16;
        let size = u32::try_from(size.min(self.size().get()).min(other.size().get())).unwrap_or(u32::MAX);
        (self.log.ids.first().max(other.log.ids.first())..size).step_by(STEP as usize).find_map(|from| {
            let to = from.saturating_add(STEP).min(size);
            let ours = self.log.ids.ids(from, to);
            let theirs = other.log.ids.ids(from, to);
            let place = ours.iter().zip(&theirs).position(|(ours, theirs)| ours != theirs)?;
            Some(u64::from(from) + place as u64)
        })
    }

    /// Keeps record ids and roll leaves in `file` from now on. This reduces memory use from 26 to 10 bytes per entry,
    /// and from 20 to 4½ bytes per registered voter.
    ///
    /// The file is overwritten, must not be used by anything else, and can be discarded afterwards. If a write fails,
    /// the data stays in memory. A failed read is reported by [`ids_failure`](Self::ids_failure).
    pub fn keep_ids_aside(&mut self, file: Box<dyn DiskFile>) {
        self.spill_to(Arc::new(SpillFile::new(file)));
    }

    pub(crate) fn spill_to(&mut self, file: Arc<SpillFile>) {
        self.log.ids.spill_to(Arc::clone(&file));
        self.voters.rolls.values_mut().for_each(|roll| roll.spill_to(Some(&file)));
        self.log.spill_file = Some(file);
    }

    /// Returns the error message if a read from the temporary file has failed. In that case, no verdict or list of
    /// voters computed since [`keep_ids_aside`](Self::keep_ids_aside) was called can be trusted.
    #[must_use]
    pub fn ids_failure(&self) -> Option<&str> {
        self.log.spill_file.as_ref()?.failure()
    }

    /// Looks up a registered key.
    #[must_use]
    pub fn key(&self, id: &KeyId) -> Option<&KeyEntry> {
        self.signers.keys.get(id)
    }

    /// Returns whether a key belongs to one station or unit.
    #[must_use]
    pub fn is_station_key(&self, key: &KeyId) -> bool {
        self.key(key).is_some_and(|key| key.scope.station().is_some())
    }

    /// Returns a sequence number that `author` has not used, or `None` if the key is not registered.
    #[must_use]
    pub fn next_number(&self, author: &KeyId) -> Option<u64> {
        self.signers.keys.get(author).map(|key| key.sequences.next())
    }

    /// Registered keys, by ascending id.
    pub fn keys(&self) -> impl Iterator<Item = (&KeyId, &PublicKey)> {
        self.signers.keys.iter().map(|(id, entry)| (id, &entry.key))
    }

    /// How many keys are registered.
    #[must_use]
    pub fn key_count(&self) -> usize {
        self.signers.keys.len()
    }

    /// Returns the registry of current and former nodes, organisation keys and policy epochs. The `Arc` is only
    /// replaced when a Governance record changes it.
    #[must_use]
    pub const fn nodes(&self) -> &Arc<Nodes> {
        &self.signers.nodes
    }

    /// Returns a station's roll, if any part of it has been recorded.
    #[must_use]
    pub fn roll(&self, station: u32) -> Option<&StationRoll> {
        self.voters.rolls.get(&station)
    }

    /// Returns a unit's recorded state, or `None` before its first record.
    #[must_use]
    pub fn unit(&self, unit: UnitId) -> Option<&UnitState> {
        self.stations.units.get(&unit)
    }

    /// Returns the equipment inventory, in ascending order of serial number digest.
    pub fn pieces(&self) -> impl Iterator<Item = &Piece> {
        self.stations.pieces.values()
    }

    /// Looks up a piece of equipment by the digest of its serial number, as used in [`UnitState::equipment`].
    #[must_use]
    pub fn piece(&self, serial: &Digest) -> Option<&Piece> {
        self.stations.pieces.get(serial)
    }

    /// Summary tables in force, by record id.
    #[must_use]
    pub const fn tables(&self) -> &BTreeMap<RecordId, TableInForce> {
        &self.totals.tables
    }

    /// Returns the unrevoked keys of the members of a unit's commission, in ascending order.
    #[must_use]
    pub fn members_of(&self, unit: UnitId) -> Vec<KeyId> {
        self.signers
            .keys
            .covering(unit)
            .filter(|(_, key)| key.class == HolderClass::Member)
            .map(|(id, _)| *id)
            .collect()
    }

    /// Returns the units that have at least one record.
    #[must_use]
    pub const fn units(&self) -> &BTreeMap<UnitId, UnitState> {
        &self.stations.units
    }

    /// Returns the leaf index of a stage's seal, or `None` if the stage is not sealed yet.
    #[must_use]
    pub fn seal(&self, stage: Stage) -> Option<u64> {
        self.proceedings.seals.get(&stage).copied()
    }

    /// Returns the counters that summarise the whole ledger.
    #[must_use]
    pub const fn counts(&self) -> &Counts {
        &self.indexes.counts
    }

    /// Returns a table of how many voters were identified, by constituency (rows) and official hour (columns). Row 0
    /// covers the stations without a constituency. The last column covers the time after the last official hour.
    #[must_use]
    pub fn turnout(&self) -> &[Vec<HourCount>] {
        &self.indexes.turnout
    }

    /// Returns the vote counts in a constituency's nationwide total of remote ballots. If the total has been opened
    /// more than once, the latest opening is used.
    #[must_use]
    pub fn remote_opening(&self, basis: Basis, constituency: u32) -> Option<&Vec<u64>> {
        self.remote_openings(basis, constituency).last().map(|opening| &opening.counts)
    }

    /// Returns all records that opened a constituency's total of remote ballots, in the order of recording.
    #[must_use]
    pub fn remote_openings(&self, basis: Basis, constituency: u32) -> &[RemoteOpening] {
        self.totals.remote_openings.get(&(basis, constituency)).map_or(&[], Vec::as_slice)
    }

    /// Roll leaves of admitted voters, ascending, each with the leaf index of the admission.
    #[must_use]
    pub fn admitted(&self) -> Vec<(RollLeaf, u64)> {
        let here: usize = self.voters.rolls.values().map(|roll| roll.voters.marks().count()).sum();
        let on_disk = self.log.disk_index.as_ref().map_or(0, |disk_index| disk_index.admission_count() as usize);
        let mut admitted = Vec::with_capacity(here + on_disk);
        admitted.extend(self.sorted_admissions());
        admitted
    }

    /// Iterates over the admissions in ascending order of roll leaf.
    ///
    /// To save memory, in-memory rolls are sorted one sixteenth at a time. Sorting a whole country's voters at once
    /// would take 40 MB at the Voting seal, when memory use is already at its peak.
    pub(crate) fn sorted_admissions(&self) -> impl Iterator<Item = (RollLeaf, u64)> {
        let rolls = || self.voters.rolls.values().map(|roll| &roll.voters);
        let of_part = move |part| rolls().flat_map(move |voters| voters.marked_in_part(part)).sorted_unstable();
        let recent = rolls().filter(|voters| voters.on_disk().is_some()).flat_map(Voters::marked).sorted_unstable();
        let here =
            (0..16).flat_map(of_part).merge(recent).map(|(leaf, mark)| (leaf, u64::from(mark.saturating_sub(1))));
        // A voter on several rolls appears once for each, with the same leaf.
        here.merge(self.log.disk_index.iter().flat_map(|disk_index| disk_index.admissions())).dedup()
    }

    /// Returns the root of the BLAKE3 tree over the sorted roll leaves of admitted voters. Anyone who knows a voter's
    /// tag can use a proof against this root to check whether the voter was admitted.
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
    /// Returns the ledger time that the next leaf gets if its batch of records is dated `batch_ms`. The function is
    /// idempotent: passing its result back in returns the same time.
    #[must_use]
    pub fn sequenced_ms(&self, batch_ms: u64) -> u64 {
        let behind_ms = self.log.time_ms.saturating_sub(batch_ms);
        let set_back = self.has_rules_2() && behind_ms > CLOCKS_DIFFER_MAX_MS;
        if set_back { batch_ms } else { batch_ms.max(self.log.time_ms) }
    }
}

impl KeySource for State {
    fn find(&self, id: &KeyId) -> Option<VerificationKey> {
        self.signers.keys.get(id).map(|entry| VerificationKey::new(&entry.key))
    }

    fn rules(&self) -> u32 {
        self.rules()
    }
}
