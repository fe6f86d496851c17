//! Gives each part of a desk write access to its own data alone.
//!
//! The parts share two files, so that a verdict changes a report, a visit or a protocol in one atomic write.

use super::{
    Conflict, Count, DeviceAnswer, Elsewhere, Equipment, FiledScan, Files, Room, ScannerCount, Storage, Visit,
};
use std::collections::BTreeMap;
use std::io;
use std::mem::take;
use std::sync::Arc;
use tamga_ledger::ids::{RecordId, RollLeaf};

/// The fields of [`Day`](super::Day) that admission changes.
pub(crate) struct Admissions {
    pub(crate) visits: BTreeMap<RollLeaf, Visit>,
    pub(crate) conflicts: Vec<Conflict>,
    pub(crate) identified_offline: u32,
    pub(crate) unanswered: Option<Vec<RecordId>>,
    pub(crate) elsewhere: Option<Elsewhere>,
    pub(crate) before: Option<[u32; 2]>,
}

impl Admissions {
    /// Stops tracking an in-flight identification, because the ledger has answered or never will.
    pub(crate) fn forget_unanswered(&mut self, record: &RecordId) {
        self.unanswered.iter_mut().for_each(|all| all.retain(|one| one != record));
    }
}

/// Stores the voters' visits, and the settings of the room and the reader.
pub(crate) struct AdmissionStore(Arc<Storage>);

impl AdmissionStore {
    pub(crate) const fn new(storage: Arc<Storage>) -> Self {
        Self(storage)
    }

    pub(crate) fn update(&self, change: impl FnOnce(&mut Admissions)) -> io::Result<()> {
        self.0.journal().update(|day| {
            let mut own = Admissions {
                visits: take(&mut day.visits),
                conflicts: take(&mut day.conflicts),
                identified_offline: day.identified_offline,
                unanswered: day.unanswered.take(),
                elsewhere: day.elsewhere,
                before: day.before,
            };
            change(&mut own);
            day.visits = own.visits;
            day.conflicts = own.conflicts;
            day.identified_offline = own.identified_offline;
            day.unanswered = own.unanswered;
            day.elsewhere = own.elsewhere;
            day.before = own.before;
        })
    }

    pub(crate) fn update_room(&self, change: impl FnOnce(&mut Room)) -> io::Result<()> {
        self.0.annex().update(|annex| change(annex.room.get_or_insert_default()))
    }

    pub(crate) fn set_equipment(&self, equipment: Equipment) -> io::Result<()> {
        self.0.annex().update(|annex| annex.equipment = Some(equipment))
    }

    pub(crate) fn update_device_answer(&self, change: impl FnOnce(&mut Option<DeviceAnswer>)) -> io::Result<()> {
        self.0.annex().update(|annex| change(&mut annex.device_answer))
    }

    pub(crate) fn renumber_above(&self, number: u64) -> io::Result<()> {
        self.0.annex().update(|annex| annex.renumbered_above = Some(number))
    }

    pub(crate) fn note_unconfirmed(&self, voter: RollLeaf) -> io::Result<()> {
        self.0.annex().update(|annex| annex.unconfirmed.get_or_insert_default().extend([voter]))
    }
}

/// The fields of [`Day`](super::Day) that the count changes.
pub(crate) struct Protocols {
    pub(crate) count: Option<Count>,
    pub(crate) corrected: Option<Count>,
}

/// Stores the hand count, its secret files and the scanner's counts.
pub(crate) struct CountStore(Arc<Storage>);

impl CountStore {
    pub(crate) const fn new(storage: Arc<Storage>) -> Self {
        Self(storage)
    }

    pub(crate) fn update(&self, change: impl FnOnce(&mut Protocols)) -> io::Result<()> {
        self.0.journal().update(|day| {
            let mut own = Protocols { count: day.count.take(), corrected: day.corrected.take() };
            change(&mut own);
            day.count = own.count;
            day.corrected = own.corrected;
        })
    }

    pub(crate) fn update_scanner(&self, change: impl FnOnce(&mut ScannerCount)) -> io::Result<()> {
        self.0.annex().update(|annex| change(&mut annex.scanner))
    }

    pub(crate) fn files(&self) -> &Files {
        self.0.files()
    }
}

/// Stores the scans, and what has been handed over.
pub(crate) struct DeliveryStore(Arc<Storage>);

impl DeliveryStore {
    pub(crate) const fn new(storage: Arc<Storage>) -> Self {
        Self(storage)
    }

    pub(crate) fn update_scans(&self, change: impl FnOnce(&mut Vec<FiledScan>)) -> io::Result<()> {
        self.0.annex().update(|annex| change(annex.scans.get_or_insert_default()))
    }

    pub(crate) fn note_late_admission(&self) -> io::Result<()> {
        self.0.annex().update(|annex| annex.has_late_admissions = Some(true))
    }

    pub(crate) fn set_part_handed_over(&self, protocol: RecordId) -> io::Result<()> {
        self.0.annex().update(|annex| annex.part_handed_over = Some(protocol))
    }

    pub(crate) fn files(&self) -> &Files {
        self.0.files()
    }
}
