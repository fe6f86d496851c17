//! An in-memory index of published records by place and kind, for pages and the API.
//!
//! It follows the published checkpoint in the background and reports the size it has reached. It is a pure function of
//! the entries below that size, so it can always be rebuilt. A node saves it periodically (`file`).
//!
//! Unflagged identifications and roll chunks are too many to have summaries. Only their leaves are kept (`selection`).

mod file;
mod members;
mod selection;

use std::collections::BTreeMap;
use std::ops::Range;
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, OnceLock};

use minicbor::{Decode, Encode};
use parking_lot::{RwLock, RwLockReadGuard, RwLockWriteGuard};
use serde::Serialize;
use tamga_ledger::definition::Definition;
use tamga_ledger::entry::{Entry, Payload};
use tamga_ledger::ids::KeyId;
use tamga_ledger::kinds::{
    Body as _, Content, Custody, DefinitionPart, HolderClass, Kind, Protocol, Seal, StationPhase,
};
use tamga_ledger::parallel::OfficialFigures;
use tamga_ledger::record::{Record, Scope};
use tamga_ledger::summary::paper_code;
use tamga_ledger::tree::{LeafIndex, TreeSize};
use tamga_store::{Store, StoreError};

pub use selection::{EntryFilter, Selection};

/// The maximum number of ledger entries read at once. `STEP_BYTES` limits their total size.
const STEP_ENTRIES: u64 = 1_024;
const STEP_BYTES: usize = 4 << 20;
/// The maximum number of record summaries in the index. Records beyond this limit are counted but not listed. A summary
/// takes about 40 bytes, and a national election produces about 150,000 of them.
const LINES_MAX: usize = 2_000_000;
/// The largest lag, in entries, that counts as normal when the record index is behind the checkpoint, or one node is
/// behind another. The limit exceeds the number of entries that a few seconds of peak load produce.
pub const MOMENT_ENTRIES: u64 = 10_000;

/// The kinds that the lists of summaries by kind and by station leave out.
pub const UNSUMMARISED_KINDS: &[Kind] = &[Kind::Identification, Kind::RollChunk];

/// The [`Line::detail`] of a station's official figures, which share their kind with copies.
pub const OFFICIAL_FIGURES: u8 = 1;

/// The summary of one record in a list.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Encode, Decode)]
pub struct Line {
    /// The record's leaf index.
    #[n(0)]
    pub leaf: u64,
    /// The record's ledger time, in Unix milliseconds.
    #[n(1)]
    pub time_ms: u64,
    /// The record's kind, as a numeric code.
    #[n(2)]
    pub kind: u16,
    /// The verdict: 0 for accepted, 1 for accepted with flags, 2 for rejected.
    #[n(3)]
    pub verdict: u8,
    /// The record's subtype as a numeric code, or 0 if its kind has no subtypes. Depending on the kind, it is the
    /// reported phase, the protocol's counting method (numbered from 1), the sealed stage or the custody event.
    #[n(4)]
    pub detail: u8,
    /// The number of the station that the record concerns, or 0 if there is none.
    #[n(5)]
    pub station: u32,
    /// The number of the unit that the record concerns, or 0 if there is none.
    #[n(6)]
    pub unit: u32,
    /// The rejection code, or 0 if the record was accepted.
    #[n(7)]
    pub refusal: u16,
    /// The record's flags as a bit set, for flag codes below 64. [`Lists::remarks_of`] also returns the higher codes.
    #[n(8)]
    pub flags: u64,
}

impl Line {
    /// Returns whether the record is of this kind.
    pub const fn is_kind(&self, kind: Kind) -> bool {
        self.kind == kind as u16
    }

    /// Returns the record's rejection and flag codes. A rejection and a flag never have the same code.
    pub fn remarks(self) -> impl Iterator<Item = u16> {
        let flags = (0..64_u16).filter(move |code| self.flags & (1 << code) != 0);
        (self.refusal > 0).then_some(self.refusal).into_iter().chain(flags)
    }
}

/// The contents of the record index at one ledger size: lists of records by station, kind and other keys.
#[derive(Debug, Default, Encode, Decode)]
pub struct Lists {
    #[n(0)]
    size: u64,
    #[n(1)]
    #[cbor(encode_with = "Definition::encode", decode_with = "shared_definition")]
    definition: Arc<Definition>,
    #[n(2)]
    by_station: BTreeMap<u32, Vec<Line>>,
    #[n(3)]
    by_kind: BTreeMap<u16, Vec<Line>>,
    #[n(4)]
    irregular: Vec<Line>,
    #[n(5)]
    by_serial: BTreeMap<String, Vec<Line>>,
    /// Maps each protocol's printed short code to its leaf.
    #[n(6)]
    by_code: BTreeMap<String, u64>,
    /// The number of flagged or rejected records, keyed by (record kind, flag or rejection code).
    #[n(7)]
    remarks: BTreeMap<(u16, u16), u64>,
    #[n(8)]
    kept: usize,
    #[n(9)]
    dropped: u64,
    /// The flag codes that are too large for [`Line::flags`], keyed by the entry's leaf index.
    #[n(10)]
    high_flags: BTreeMap<u64, Vec<u16>>,
    #[n(11)]
    members: members::MemberKeys,
    #[n(12)]
    leaves: selection::LeafLists,
    /// The members' keys that the definition carries over from a first round, sorted by station. Built on first use.
    #[cbor(skip)]
    carried_members: OnceLock<Vec<(u32, KeyId)>>,
}

fn shared_definition<C>(
    decoder: &mut minicbor::Decoder<'_>,
    context: &mut C,
) -> Result<Arc<Definition>, minicbor::decode::Error> {
    Definition::decode(decoder, context).map(Arc::new)
}

impl Lists {
    /// Returns the number of entries indexed.
    pub const fn size(&self) -> u64 {
        self.size
    }

    /// Returns whether the record index has caught up with the published ledger size since startup. Until then, a
    /// failed lookup does not prove that the record is absent from the ledger.
    pub const fn has_read(&self, published: TreeSize) -> bool {
        // The lists always lag slightly. Only after startup do they lag by more than a few seconds' worth of entries.
        self.size.saturating_add(MOMENT_ENTRIES) >= published.get()
    }

    /// Returns the number of record summaries dropped because the index was full.
    pub const fn dropped(&self) -> u64 {
        self.dropped
    }

    /// Returns the election's definition, built from the published definition records that have been indexed so far.
    pub const fn definition(&self) -> &Arc<Definition> {
        &self.definition
    }

    /// Returns a station's records, in leaf order.
    pub fn station(&self, station: u32) -> &[Line] {
        self.by_station.get(&station).map_or(&[], Vec::as_slice)
    }

    /// Returns the records of one kind, in leaf order. Identifications and roll chunks are not listed.
    pub fn kind(&self, kind: Kind) -> &[Line] {
        self.by_kind.get(&(kind as u16)).map_or(&[], Vec::as_slice)
    }

    /// Returns the first `limit` leaves in `range` that pass `filter`. The range must end at or before [`Self::size`].
    pub fn select(&self, filter: &EntryFilter, range: Range<u64>, limit: usize) -> Selection {
        self.leaves.select(filter, range, limit)
    }

    pub(crate) const fn members(&self) -> &members::MemberKeys {
        &self.members
    }

    /// Returns whether a key was ever registered for a member of this station, in this round or the first.
    pub(crate) fn is_member(&self, station: u32, key: KeyId) -> bool {
        let collect_carried = || {
            let keys = self.definition.carried_keys().into_iter().flat_map(|carried| &carried.keys);
            let members = keys.filter(|one| one.class == HolderClass::Member);
            let mut members: Vec<_> = members.filter_map(|one| Some((one.scope.station()?, one.key.id()))).collect();
            members.sort_unstable();
            members
        };
        self.members.station(station).iter().any(|one| one.key.id() == key)
            || self.carried_members.get_or_init(collect_carried).binary_search(&(station, key)).is_ok()
    }

    /// Returns all flagged or rejected records, in leaf order.
    pub fn irregular(&self) -> &[Line] {
        &self.irregular
    }

    /// Returns the history of the equipment item with this serial number, in leaf order. It consists of the item's
    /// accepted custody events and the phase reports that mention the item.
    pub fn serial(&self, serial: &str) -> &[Line] {
        self.by_serial.get(serial).map_or(&[], Vec::as_slice)
    }

    /// Looks up a protocol by the short code on its paper copy, and returns its leaf index. Replaced protocols are
    /// found too.
    pub fn coded(&self, code: &str) -> Option<u64> {
        self.by_code.get(code).copied()
    }

    /// Returns the number of flagged or rejected records, keyed by record kind and by flag or rejection code.
    pub const fn remarks(&self) -> &BTreeMap<(u16, u16), u64> {
        &self.remarks
    }

    /// Returns a record's rejection code and all its flag codes. Unlike [`Line::remarks`], this includes flag codes of
    /// 64 and above.
    pub fn remarks_of(&self, line: &Line) -> impl Iterator<Item = u16> + use<'_> {
        line.remarks().chain(self.high_flags.get(&line.leaf).into_iter().flatten().copied())
    }

    fn add(&mut self, leaf: u64, bytes: &[u8]) -> Option<Line> {
        // Skip entries that this version cannot decode. They remain available in the tiles.
        let entry = Entry::from_bytes(bytes).ok()?;
        let verdict = entry.verdict.number();
        let mut serials = Vec::new();
        let (kind, scope, detail) = match &entry.payload {
            Payload::Full(signed) => match signed.parse() {
                Ok(record) => {
                    self.learn(&record, verdict);
                    if verdict < 2 {
                        self.members.learn(leaf, &record);
                    }
                    serials = serials_of(&record);
                    (record.kind, record.scope, detail(&record))
                }
                Err(_) => return None,
            },
            Payload::Stub(stub) => (stub.kind, Scope::Election, 0),
        };
        let (station, unit) = match scope {
            Scope::Unit(unit) => (unit.station, unit.unit),
            Scope::Station(station) => (station, 0),
            Scope::Election | Scope::Constituency(_) => (0, 0),
        };
        self.leaves.push(leaf, kind, station);
        let refusal = entry.verdict.code();
        let flags =
            entry.verdict.flags().iter().filter(|flag| flag.code < 64).fold(0, |all, flag| all | 1 << flag.code);
        let line = Line { leaf, time_ms: entry.time_ms, kind, verdict, detail, station, unit, refusal, flags };
        let high_flags: Vec<u16> =
            entry.verdict.flags().iter().map(|flag| flag.code).filter(|code| *code >= 64).collect();
        for code in line.remarks().chain(high_flags.iter().copied()) {
            *self.remarks.entry((kind, code)).or_default() += 1;
        }
        if !high_flags.is_empty() && self.kept < LINES_MAX {
            self.high_flags.insert(leaf, high_flags);
        }
        if line.is_kind(Kind::Protocol) && verdict < 2 {
            self.by_code.insert(paper_code(&entry.record_id()), leaf);
        }
        if verdict > 0 {
            self.keep(line, |lists| &mut lists.irregular);
        }
        if UNSUMMARISED_KINDS.iter().any(|kind| line.is_kind(*kind)) {
            return Some(line);
        }
        self.keep(line, |lists| lists.by_kind.entry(kind).or_default());
        for serial in serials {
            // A refused record is not part of the item's history.
            if verdict < 2 {
                self.keep(line, |lists| lists.by_serial.entry(serial).or_default());
            }
        }
        if station != 0 {
            self.keep(line, |lists| lists.by_station.entry(station).or_default());
        }
        Some(line)
    }

    fn keep(&mut self, line: Line, list: impl FnOnce(&mut Self) -> &mut Vec<Line>) {
        if self.kept >= LINES_MAX {
            self.dropped += 1;
            return;
        }
        list(self).push(line);
        self.kept += 1;
    }

    fn learn(&mut self, record: &Record, verdict: u8) {
        if verdict == 2 {
            return;
        }
        if let Ok(part) = Content::decode_as::<DefinitionPart>(record) {
            // An accepted part is valid. An invalid one would be left out here, just as in the ledger.
            let _ = Arc::make_mut(&mut self.definition).add(&part);
            self.carried_members = OnceLock::new();
        }
    }
}

/// Returns the equipment serial numbers that a record mentions.
fn serials_of(record: &Record) -> Vec<String> {
    let mut serials = match Kind::from_number(record.kind) {
        Some(Kind::Custody) => {
            Content::decode_as::<Custody>(record).map_or_else(|_| Vec::new(), |body| vec![body.serial])
        }
        Some(Kind::StationPhase) => {
            Content::decode_as::<StationPhase>(record).map_or_else(|_| Vec::new(), |body| body.equipment)
        }
        _ => Vec::new(),
    };
    serials.sort();
    serials.dedup();
    serials
}

fn detail(record: &Record) -> u8 {
    match Kind::from_number(record.kind) {
        Some(Kind::StationPhase) => Content::decode_as::<StationPhase>(record).map_or(0, |phase| phase.phase.number()),
        Some(Kind::Protocol) => {
            Content::decode_as::<Protocol>(record).map_or(0, |protocol| protocol.basis.number().saturating_add(1))
        }
        Some(Kind::Seal) => Content::decode_as::<Seal>(record).map_or(0, |body| body.stage.number()),
        Some(Kind::Custody) => Content::decode_as::<Custody>(record).map_or(0, |custody| custody.event.number()),
        Some(Kind::Countersign) if record.kind_version == OfficialFigures::VERSION => OFFICIAL_FIGURES,
        _ => 0,
    }
}

/// An index of published records by station, kind and other keys. It is shared behind a lock and updated as the ledger
/// grows.
#[derive(Debug, Default)]
pub struct RecordIndex {
    lists: RwLock<Lists>,
    revision: AtomicU64,
}

impl RecordIndex {
    /// Returns a read guard on the index's current lists of records.
    pub fn now(&self) -> RwLockReadGuard<'_, Lists> {
        self.lists.read()
    }

    /// Returns a number that changes whenever the lists may have changed. Unlike [`now`](Self::now), it never waits.
    pub fn revision(&self) -> u64 {
        self.revision.load(Ordering::Acquire)
    }

    fn change(&self) -> RwLockWriteGuard<'_, Lists> {
        let lists = self.lists.write();
        // This happens under the lock, so anyone who sees the new revision also reads the changed lists.
        self.revision.fetch_add(1, Ordering::Release);
        lists
    }

    /// Indexes entries starting at leaf `from`, which must be the first leaf not yet indexed. Calls `seen` for each
    /// decodable entry.
    pub fn take(&self, from: u64, entries: &[Vec<u8>], mut seen: impl FnMut(Line, &[u8])) {
        let mut lists = self.change();
        for (leaf, bytes) in (from..).zip(entries) {
            // Advance first, so that an entry that causes a panic is skipped when the task restarts.
            lists.size = leaf + 1;
            if let Some(line) = lists.add(leaf, bytes) {
                seen(line, bytes);
            }
        }
    }

    /// Indexes the next chunk of entries up to `published`, and returns whether more remain. May block on I/O.
    ///
    /// # Errors
    /// Returns an error if the ledger cannot be read.
    pub fn advance(&self, store: &Store, published: TreeSize) -> Result<bool, StoreError> {
        let from = self.now().size;
        let to = published.get().min(from.saturating_add(STEP_ENTRIES));
        if from >= to {
            return Ok(false);
        }
        let at = |leaf| LeafIndex::new(leaf).map_err(|_| StoreError::NoSuchLeaf { leaf, size: store.size() });
        let entries = store.entries(at(from)?..at(to)?, STEP_BYTES)?;
        if entries.is_empty() {
            return Err(StoreError::NoSuchLeaf { leaf: from, size: store.size() });
        }
        self.take(from, &entries, |_, _| {});
        Ok(self.now().size < published.get())
    }
}

/// Returns the leaf index if it lies within a tree of `size`.
pub(crate) fn check_leaf(leaf: u64, size: TreeSize) -> Option<LeafIndex> {
    LeafIndex::new(leaf).ok()?.within(size).ok()
}

/// Returns one page of a sorted list of record summaries. The page starts at leaf `from` and has at most `limit` items.
/// Also returns the leaf at which the next page starts.
pub fn page(lines: &[Line], from: u64, limit: usize) -> (&[Line], Option<u64>) {
    let start = lines.partition_point(|line| line.leaf < from);
    let rest = lines.get(start..).unwrap_or_default();
    let (here, after) = rest.split_at(limit.min(rest.len()));
    (here, after.first().map(|line| line.leaf))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn line(leaf: u64) -> Line {
        Line { leaf, time_ms: 0, kind: 12, verdict: 0, detail: 0, station: 1, unit: 1, refusal: 0, flags: 0 }
    }

    #[test]
    fn pagination_neither_skips_nor_repeats_records() {
        let lines: Vec<Line> = [3, 5, 8, 13, 21].map(line).to_vec();
        let mut from = 0;
        let mut seen = Vec::new();
        loop {
            let (here, next) = page(&lines, from, 2);
            seen.extend(here.iter().map(|line| line.leaf));
            match next {
                Some(next) => from = next,
                None => break,
            }
        }
        assert_eq!(seen, [3, 5, 8, 13, 21]);
        assert_eq!(page(&lines, 22, 2), (&[][..], None));
        assert_eq!(page(&[], 0, 2), (&[][..], None));
    }

    #[test]
    fn unparsable_entries_are_skipped() {
        let mut lists = Lists::default();
        lists.add(0, b"");
        lists.add(1, &[0xff; 40]);
        assert_eq!((lists.irregular().len(), lists.kept), (0, 0));
    }
}
