//! A registry that follows the ledger's keys, revocations and roll amendments.
//!
//! It reads only the records of those kinds and trusts their cosigned verdicts, so that it can start quickly on
//! election day. Each record is proven against a checkpoint before it is applied. A source can withhold a record but
//! cannot invent one, so the service follows several sources.

use super::adapter::{RegistryAdapter, RegistryError, RollEntry};
use super::amended_roll::{AmendedRoll, Comparison};
use super::import::{ImportedRoll, ImportedRollError};
use super::ledger_keys::{RegisteredKey, carried_keys, registered_keys, replacement_keys, scan_accepted};
use super::number::PersonalNumber;
use super::tag::TagKeys;
use crate::election::find_correction;
use std::collections::{BTreeMap, BTreeSet};
use std::fmt;
use std::ops::ControlFlow;
use std::sync::{Arc, PoisonError, RwLock, RwLockReadGuard, RwLockWriteGuard};
use tamga_ledger::ids::{KeyId, RollLeaf};
use tamga_ledger::kinds::{Content, HolderClass, Kind, RollAmendment, RollChunk, Seal, Stage};
use tamga_ledger::record::Record;
use tamga_ledger::succession::is_about_correction;
use tamga_ledger::tree::LeafIndex;
use tamga_platform::clock::Clock;
use tamga_verify::verify::{VerifiedSource, VerifyError, prove_entry};

/// An imported roll that is kept up to date from the ledger, together with the registered keys of the devices and the
/// registry. Clones share their state.
#[derive(Clone)]
pub struct LedgerRegistry {
    tags: Arc<TagKeys>,
    clock: Arc<dyn Clock>,
    state: Arc<RwLock<FollowedState>>,
}

struct FollowedState {
    roll: AmendedRoll,
    keys: BTreeMap<KeyId, RegisteredKey>,
    has_carried_keys: bool,
    revoked: BTreeSet<KeyId>,
    /// The leaf indexes of the records that have been applied. They are tracked so that a record is not verified again
    /// when it is read from another source.
    applied: BTreeSet<u64>,
    amendments: u64,
    is_replaced: bool,
    ledger_size: u64,
    updated_ms: Option<u64>,
}

/// Statistics about a [`LedgerRegistry`]'s current state. They contain no data about individual voters.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct RegistrySummary {
    /// The number of voters, after amendments.
    pub voters: u64,
    /// The number of amendment records applied.
    pub amendments: u64,
    /// The number of device keys that are registered and not revoked.
    pub devices: usize,
    /// The number of entries in the largest checkpoint that the registry has read.
    pub ledger_size: u64,
    /// The local time at which a source last returned a checkpoint with `ledger_size` entries, in Unix milliseconds.
    pub updated_ms: Option<u64>,
}

/// Counts of the voters on whom an imported roll and the ledger's rolls disagree, taking roll amendments into account.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct RollDifference {
    /// The number of voters who are on a roll in the ledger but not in the imported roll. The registry would turn them
    /// away.
    pub missing: u64,
    /// The number of voters who are on a station's roll in the imported data, but not on that station's roll in the
    /// ledger. The ledger would reject their identifications.
    pub surplus: u64,
}

impl LedgerRegistry {
    /// Creates a registry that knows no keys or amendments until the first [`update`](Self::update).
    ///
    /// # Errors
    /// [`ImportedRollError::OtherElection`] if the keys are for another election.
    pub fn new(roll: &ImportedRoll, tags: TagKeys, clock: Arc<dyn Clock>) -> Result<Self, ImportedRollError> {
        if roll.election() != tags.election() {
            return Err(ImportedRollError::OtherElection { found: *roll.election(), asked: *tags.election() });
        }
        let state = FollowedState {
            roll: AmendedRoll::new(roll),
            keys: BTreeMap::new(),
            has_carried_keys: false,
            revoked: BTreeSet::new(),
            applied: BTreeSet::new(),
            amendments: 0,
            is_replaced: false,
            ledger_size: 0,
            updated_ms: None,
        };
        Ok(Self { tags: Arc::new(tags), clock, state: Arc::new(RwLock::new(state)) })
    }

    /// Applies the records from leaf `from` up to the source's checkpoint, and returns the leaf to continue from.
    /// `progress` receives the number of entries scanned so far and the total.
    ///
    /// Track the returned leaf index separately for each source. With a shared index, a record that one source
    /// withholds would never be read from the other sources either.
    ///
    /// # Errors
    /// [`VerifyError`] if the source cannot be read or a proof fails. Records that were already proven stay applied.
    pub fn update(
        &self,
        opened: &VerifiedSource<'_>,
        from: u64,
        progress: impl FnMut(u64, u64),
    ) -> Result<u64, VerifyError> {
        let has_carried_keys = self.read().has_carried_keys;
        if !has_carried_keys && let Some(keys) = carried_keys(opened)? {
            let mut state = self.write();
            state.add_keys(keys);
            state.has_carried_keys = true;
        }
        let mut may_be_replaced = false;
        let apply = |leaf: LeafIndex, entry: Vec<u8>, record: &Record| {
            if record.is_kind(Kind::Statement) {
                may_be_replaced |= is_about_correction(record);
                return Ok(ControlFlow::Continue(()));
            }
            let is_applied = self.read().applied.contains(&leaf.get());
            if !is_applied {
                prove_entry(opened, leaf, entry)?;
                self.write().apply(leaf.get(), record);
            }
            Ok(ControlFlow::Continue(()))
        };
        let kinds = [Kind::Key, Kind::KeyRevocation, Kind::KeyReplacement, Kind::RollAmendment, Kind::Statement];
        scan_accepted(opened, &kinds, from, apply, progress)?;
        if may_be_replaced && !self.is_replaced() && find_correction(opened)?.is_some() {
            self.write().is_replaced = true;
        }
        let size = opened.size().get();
        let mut state = self.write();
        // A source that lags behind does not show that the registry is up to date.
        if size >= state.ledger_size {
            state.ledger_size = size;
            state.updated_ms = Some(self.clock.now_ms());
        }
        Ok(from.max(size))
    }

    /// Compares the imported roll with the rolls in the ledger, and returns `None` if they agree. Call it after an
    /// [`update`](Self::update) from the same checkpoint.
    ///
    /// This check only catches operator mistakes, such as an outdated file. It reads the ledger's rolls without
    /// verifying their proofs, and never copies voters from them.
    ///
    /// # Errors
    /// [`VerifyError`] if the source cannot be read.
    pub fn compare_roll(
        &self,
        opened: &VerifiedSource<'_>,
        progress: impl FnMut(u64, u64),
    ) -> Result<Option<RollDifference>, VerifyError> {
        let mut comparison = Comparison::default();
        let compare = |_: LeafIndex, _: Vec<u8>, record: &Record| {
            // Nodes do not list roll chunks, so the ledger is read in order. No chunk can follow the Roll seal.
            if record.is_kind(Kind::Seal) {
                let is_roll_seal = Content::decode_as::<Seal>(record).is_ok_and(|seal| seal.stage == Stage::Roll);
                return Ok(if is_roll_seal { ControlFlow::Break(()) } else { ControlFlow::Continue(()) });
            }
            let voters = Content::decode_as::<RollChunk>(record).ok().and_then(|chunk| chunk.roll_leaves());
            if let Some((station, voters)) = record.scope.station().zip(voters) {
                self.read().roll.compare(station, &voters, &mut comparison);
            }
            Ok(ControlFlow::Continue(()))
        };
        scan_accepted(opened, &[Kind::RollChunk, Kind::Seal], 0, compare, progress)?;
        let difference = RollDifference { missing: comparison.missing, surplus: self.read().roll.surplus(&comparison) };
        Ok((difference.missing > 0 || difference.surplus > 0).then_some(difference))
    }

    /// Returns how many voters, amendments and devices there currently are, and how much of the ledger has been read.
    #[must_use]
    pub fn summary(&self) -> RegistrySummary {
        let state = self.read();
        let devices =
            state.keys.iter().filter(|(id, key)| key.class == HolderClass::Device && !state.revoked.contains(id));
        RegistrySummary {
            voters: state.roll.voters(),
            amendments: state.amendments,
            devices: devices.count(),
            ledger_size: state.ledger_size,
            updated_ms: state.updated_ms,
        }
    }

    /// Returns whether `id` is one of the registry's keys in the ledger and has not been revoked. The key's validity
    /// period is not checked.
    #[must_use]
    pub fn has_registry_key(&self, id: &KeyId) -> bool {
        self.key(id).is_some_and(|key| key.class == HolderClass::Registry) && !self.is_revoked(id)
    }

    /// Returns a registered key of a device or of the registry, even if it has been revoked.
    pub fn key(&self, id: &KeyId) -> Option<RegisteredKey> {
        self.read().keys.get(id).copied()
    }

    /// Returns whether the ledger has revoked this key.
    pub fn is_revoked(&self, id: &KeyId) -> bool {
        self.read().revoked.contains(id)
    }

    /// Returns whether a correction has replaced the ledger, so that no ballot in it would count.
    #[must_use]
    pub fn is_replaced(&self) -> bool {
        self.read().is_replaced
    }

    /// Returns the keys from which voters' tags are derived.
    pub fn tag_keys(&self) -> &TagKeys {
        &self.tags
    }

    /// Returns the registry's clock.
    pub fn clock(&self) -> Arc<dyn Clock> {
        Arc::clone(&self.clock)
    }

    fn read(&self) -> RwLockReadGuard<'_, FollowedState> {
        self.state.read().unwrap_or_else(PoisonError::into_inner)
    }

    fn write(&self) -> RwLockWriteGuard<'_, FollowedState> {
        self.state.write().unwrap_or_else(PoisonError::into_inner)
    }
}

impl FollowedState {
    fn add_keys(&mut self, keys: Vec<RegisteredKey>) {
        let needed = keys.into_iter().filter(|key| matches!(key.class, HolderClass::Device | HolderClass::Registry));
        self.keys.extend(needed.map(|key| (key.key.id(), key)));
    }

    fn apply(&mut self, position: u64, record: &Record) {
        // A replacement is applied again for each source, because the previous one may have withheld the old key.
        if !record.is_kind(Kind::KeyReplacement) && !self.applied.insert(position) {
            return;
        }
        self.add_keys(registered_keys(record));
        let replacements = replacement_keys(record, |old| self.keys.get(old));
        self.add_keys(replacements);
        self.revoked.extend(Content::revoked_keys(record));
        if let Some(station) = record.scope.station()
            && let Some((removed, added)) =
                Content::decode_as::<RollAmendment>(record).ok().and_then(|body| body.roll_leaves())
        {
            removed.into_iter().for_each(|voter| self.roll.amend(position, station, voter, false));
            added.into_iter().for_each(|voter| self.roll.amend(position, station, voter, true));
            self.amendments += 1;
        }
    }
}

impl RegistryAdapter for LedgerRegistry {
    fn find(&self, number: &PersonalNumber) -> Result<Option<RollEntry>, RegistryError> {
        let tag = self.tags.tag(number);
        let voter = tag.roll_leaf();
        Ok(self.read().roll.station_of(voter).map(|home_station| RollEntry { tag, home_station }))
    }

    fn rolls(&self) -> Result<BTreeMap<u32, Vec<RollLeaf>>, RegistryError> {
        Ok(self.read().roll.by_station())
    }
}

impl fmt::Debug for LedgerRegistry {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_tuple("LedgerRegistry").field(&self.summary()).finish()
    }
}
