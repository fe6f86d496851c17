//! The records that an inbox has signed. A record is saved here before it is sent, so that a restart sends the same
//! bytes again and the ledger holds them once.

use super::session::LedgerSession;
use super::{FilingError, ledger_file};
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, BTreeSet};
use std::path::PathBuf;
use tamga_ledger::ids::{Digest, RecordId};
use tamga_ledger::record::UnitId;
use tamga_ledger::submission::Submission;

/// The saved records for one ledger.
#[derive(Default, Serialize, Deserialize)]
pub(super) struct FilingJournal {
    /// The highest sequence number that the inbox has used, which the ledger may not have seen yet.
    pub(super) last_sequence: u64,
    /// The latest record for each unit, by station and unit number.
    units: BTreeMap<u32, BTreeMap<u32, JournalEntry>>,
    /// The statement that reveals the sample, signed in advance by the record key.
    pub(super) sample_reveal: Option<SignedRecord>,
    /// The records that a later one has replaced in `units`.
    #[serde(default)]
    earlier: Vec<OwnRecord>,
    /// The dates of the official figures that this inbox has imported, or `None` in a journal that never noted them.
    pub(super) imports: Option<BTreeSet<u64>>,
}

/// The facts that are kept about every record of a copy.
#[derive(Clone, Copy, Serialize, Deserialize)]
pub(super) struct OwnRecord {
    pub(super) id: RecordId,
    pub(super) copy: u32,
    pub(super) late_masks: u32,
}

/// A record about one unit.
#[derive(Clone, Serialize, Deserialize)]
pub(super) struct JournalEntry {
    /// The id of the copy that the record files, or 0 for a withdrawal.
    pub(super) copy: u32,
    /// A hash of everything that went into the record. If the inbox now gives another, the record is out of date.
    pub(super) fingerprint: Digest,
    pub(super) record: SignedRecord,
    /// Whether a majority of the nodes has the photograph.
    pub(super) is_photo_stored: bool,
    /// The copy's number of late masks when the record was signed.
    #[serde(default)]
    pub(super) late_masks: u32,
}

impl JournalEntry {
    fn summarise(&self) -> OwnRecord {
        OwnRecord { id: self.record.id(), copy: self.copy, late_masks: self.late_masks }
    }
}

/// A submission, which is saved as hexadecimal text.
#[derive(Clone, Serialize, Deserialize)]
#[serde(try_from = "String", into = "String")]
pub(super) struct SignedRecord(pub(super) Submission);

impl SignedRecord {
    pub(super) fn id(&self) -> RecordId {
        self.0.signed.id()
    }
}

impl TryFrom<String> for SignedRecord {
    type Error = String;

    fn try_from(text: String) -> Result<Self, String> {
        let bytes = hex::decode(text).map_err(|error| error.to_string())?;
        Submission::from_bytes(&bytes).map(Self).map_err(|error| error.to_string())
    }
}

impl From<SignedRecord> for String {
    fn from(record: SignedRecord) -> Self {
        hex::encode(record.0.to_bytes())
    }
}

impl FilingJournal {
    fn path(session: &LedgerSession) -> PathBuf {
        PathBuf::from(session.connection.election.to_string()).join("journal.json")
    }

    pub(super) fn read(session: &LedgerSession) -> Result<Self, FilingError> {
        Ok(ledger_file(&session.inbox, Self::path(session))
            .read_json()?
            .unwrap_or_else(|| Self { imports: Some(BTreeSet::new()), ..Self::default() }))
    }

    pub(super) fn save(&self, session: &LedgerSession) -> Result<(), FilingError> {
        Ok(ledger_file(&session.inbox, Self::path(session)).write_json(self)?)
    }

    pub(super) fn get(&self, unit: UnitId) -> Option<&JournalEntry> {
        self.units.get(&unit.station)?.get(&unit.unit)
    }

    pub(super) fn insert(&mut self, unit: UnitId, entry: JournalEntry) {
        let replaced = self.units.entry(unit.station).or_default().insert(unit.unit, entry);
        self.earlier.extend(replaced.as_ref().map(JournalEntry::summarise));
    }

    /// Returns every record that the inbox has signed for a copy.
    pub(super) fn records(&self) -> impl Iterator<Item = OwnRecord> {
        self.earlier.iter().copied().chain(self.iter().map(|(_, entry)| entry.summarise()))
    }

    pub(super) fn set_photo_stored(&mut self, unit: UnitId, is_stored: bool) {
        if let Some(entry) = self.units.get_mut(&unit.station).and_then(|units| units.get_mut(&unit.unit)) {
            entry.is_photo_stored = is_stored;
        }
    }

    pub(super) fn iter(&self) -> impl Iterator<Item = (UnitId, &JournalEntry)> {
        self.units.iter().flat_map(|(station, units)| {
            units.iter().map(|(unit, entry)| (UnitId { station: *station, unit: *unit }, entry))
        })
    }
}
