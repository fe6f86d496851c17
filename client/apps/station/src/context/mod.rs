//! The part of a desk on which admission, the count and delivery all rely. It knows nothing about them, and they can
//! only read the journal through it.
//!
//! | module | purpose |
//! |---|---|
//! | `reports` | signs and sends the members' reports |
//! | `setup` | units without a scanner, failed scanners and unused mobile boxes |
//! | `cases` | complaints, incidents, dissenting opinions and disputed admissions |
//! | `tracked` | signs and sends the records that the annex keeps |
//! | `sequence_numbers` | lets a station's machines choose sequence numbers without coordinating |
//! | `room` | this desk's place among its room's desks |
//! | `takeover` | whether desk 1 or its spare is in charge |
//! | `transfer` | encrypts the files that are carried between a room's computers |
//! | `clock` | this machine's time, and an estimate of the nodes' time |
//! | `catch_up` | reads the unit's records that were not signed on this machine |
//! | `poll` | checks the ledger periodically, with little traffic |
//! | `ledger_facts` | what the desk has read from the ledger, such as the holders and the legal acts |
//! | `correction` | whether a corrected ledger has replaced this one |
//! | `hand_protocol` | finds the unit's hand protocol in force |
//! | `error` | [`DeskError`]: why a desk fails; [`ReportOutcome`]: the outcome of a report |

mod cases;
mod catch_up;
mod clock;
mod correction;
mod error;
mod hand_protocol;
mod ledger_facts;
mod poll;
mod reports;
mod room;
mod sequence_numbers;
mod setup;
mod takeover;
mod tracked;
mod transfer;

pub(crate) use clock::{format_date_time, format_time_of_day};
pub use error::{DeskError, ReportOutcome};
pub(crate) use poll::LedgerPoll;
pub(crate) use reports::ReportBody;
pub(crate) use takeover::EarlierDay;

use crate::storage::{Annex, Count, Day, EncryptedFile, ScannerCount, StationJournal, Storage};
use clock::DeskClock;
use ed25519_dalek::SigningKey;
use ledger_facts::LedgerFacts;
use std::io;
use std::ops::Deref;
use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicBool, AtomicU32};
use std::sync::{Arc, Mutex};
use std::time::Duration;
use tamga_author::author::RecordBuilder;
use tamga_device::{Device, DeviceClient, PendingRecord};
use tamga_labels::places::unit_code;
use tamga_ledger::definition::{Definition, Visitors};
use tamga_ledger::ids::{KeyId, RecordId};
use tamga_ledger::kinds::{Election, Station};
use tamga_ledger::promise::Judgement;
use tamga_ledger::receipt::VerifiedReceipt;
use tamga_ledger::record::UnitId;
use tamga_ledger::sign;
use tamga_platform::clock::Clock;
use tamga_platform::disk::Disk;
use tamga_platform::entropy::Entropy;
use tamga_registry::{Attestor, OfflineVoterList};

/// How long to wait for a receipt.
pub const RECEIPT_WITHIN: Duration = Duration::from_secs(30);
/// How far this machine's clock may differ from the nodes' before staff are warned.
const CLOCKS_DIFFER_MS: u64 = 5 * 60_000;

/// The settings and dependencies for opening a desk.
pub struct DeskPlan {
    /// The unit that the desk serves.
    pub unit: UnitId,
    /// The election's definition.
    pub definition: Definition,
    /// The key that the commission has registered for this device.
    pub key: SigningKey,
    /// The client for the nodes.
    pub client: DeviceClient,
    /// The client for the registry, or `None` if the station has no connection to it at all.
    pub attestor: Option<Arc<dyn Attestor>>,
    /// The offline list of the voters registered at this station.
    pub pack: Option<OfflineVoterList>,
    /// The device's disk.
    pub disk: Arc<dyn Disk>,
    /// The device's clock.
    pub clock: Arc<dyn Clock>,
    /// The device's source of randomness.
    pub entropy: Arc<dyn Entropy>,
}

/// One unit's identity, and its link to the ledger: it signs and sends records, and remembers their verdicts.
pub(crate) struct UnitContext {
    unit: UnitId,
    /// The desk's number in its room, from 1.
    number: AtomicU32,
    /// Whether the annex says that this desk has taken over. The copy can be read while the annex is locked.
    has_taken_over: AtomicBool,
    station: Station,
    definition: Definition,
    key: SigningKey,
    builder: RecordBuilder,
    device: Device,
    storage: Arc<Storage>,
    clock: DeskClock,
    entropy: Arc<dyn Entropy>,
    facts: Mutex<LedgerFacts>,
}

impl UnitContext {
    /// Locks and opens the desk's folder. Returns the storage too, from which each other part gets its own store.
    pub(crate) fn open(folder: &Path, plan: DeskPlan) -> Result<(Self, Arc<Storage>), DeskError> {
        let DeskPlan { unit, definition, key, client, disk, clock, entropy, .. } = plan;
        let station = definition.station(unit.station).filter(|_| definition.has_unit(unit)).cloned();
        let station = station.ok_or_else(|| DeskError::UnknownUnit(unit_code(&definition, unit)))?;
        let election = *client.trust().election_id();
        let (device, _) = Device::open(Arc::clone(&disk), folder, client)?;
        device.guard_spool();
        let storage = Arc::new(Storage::open(disk, &entropy, folder, &key, &election)?);
        let builder = RecordBuilder::new(election, Arc::clone(&entropy));
        let author = sign::public_key(&key).id();
        builder.resume(author, device.used_numbers(&author)?.sequence);
        let has_taken_over = storage.annex().content().room.as_ref().is_some_and(|room| room.lead.is_some());
        let context = Self {
            unit,
            number: AtomicU32::new(1),
            has_taken_over: AtomicBool::new(has_taken_over),
            station,
            definition,
            key,
            builder,
            device,
            storage: Arc::clone(&storage),
            clock: DeskClock::new(clock),
            entropy,
            facts: Mutex::default(),
        };
        Ok((context, storage))
    }

    pub(crate) const fn unit(&self) -> UnitId {
        self.unit
    }

    pub(crate) const fn station(&self) -> &Station {
        &self.station
    }

    pub(crate) const fn definition(&self) -> &Definition {
        &self.definition
    }

    /// Returns the body of the election's genesis record.
    pub(crate) fn election(&self) -> &Election {
        self.device.client().trust().election()
    }

    /// Returns how many members must sign a hand protocol, a key replacement or the report of an unused mobile box.
    pub(crate) fn protocol_quorum(&self) -> usize {
        self.definition.protocol_quorum(self.election(), self.unit.station) as usize
    }

    /// Whether voters may vote at any station. If so, a visitor may come from this station's own constituency.
    pub(crate) fn serves_everybody(&self) -> bool {
        self.definition.choices().visitors == Visitors::Everybody
    }

    pub(crate) fn closes_ms(&self) -> u64 {
        // The journal does not know about cancelled acts, so it only serves until the acts have been read.
        let extended_ms = self.extension_in_force_ms().or_else(|| self.journal().day().extended_ms);
        self.station.closes_ms.max(extended_ms.unwrap_or(0))
    }

    pub(crate) fn can_reopen(&self) -> bool {
        let day = self.day();
        // After counting, the members know the votes, and a signed protocol would be sent with outdated figures.
        let is_counted =
            day.count.iter().chain(&day.corrected).any(Count::has_begun) || self.scanner_count().is_signed();
        day.is_closed() && !is_counted && self.node_time_ms() < self.closes_ms()
    }

    pub(crate) fn day(&self) -> Day {
        let mut day = self.journal().day().clone();
        if self.is_further() {
            self.add_own_phases(&mut day);
        }
        day
    }

    pub(crate) fn waiting(&self) -> Vec<PendingRecord> {
        self.device.stages()
    }

    pub(crate) fn now_ms(&self) -> u64 {
        self.clock.now_ms()
    }

    /// Estimates the current time on the nodes' clocks.
    pub(crate) fn node_time_ms(&self) -> u64 {
        self.clock.node_time_ms()
    }

    pub(crate) fn right_time_ms(&self) -> Option<u64> {
        Some(self.node_time_ms()).filter(|right_ms| self.now_ms().abs_diff(*right_ms) > CLOCKS_DIFFER_MS)
    }

    /// Updates the estimate of the nodes' time from a receipt.
    pub(crate) fn observe_node_time(&self, receipt: &VerifiedReceipt) {
        self.clock.observe_receipt(receipt);
    }

    pub(crate) const fn device(&self) -> &Device {
        &self.device
    }

    pub(crate) const fn builder(&self) -> &RecordBuilder {
        &self.builder
    }

    pub(crate) fn entropy(&self) -> &dyn Entropy {
        &*self.entropy
    }

    pub(crate) const fn device_key(&self) -> &SigningKey {
        &self.key
    }

    pub(crate) fn device_id(&self) -> KeyId {
        sign::public_key(&self.key).id()
    }

    /// Locks the journal for reading.
    pub(crate) fn journal(&self) -> impl Deref<Target = StationJournal> {
        self.storage.journal()
    }

    /// Locks the annex for reading.
    pub(crate) fn annex(&self) -> impl Deref<Target = EncryptedFile<Annex>> {
        self.storage.annex()
    }

    pub(crate) fn locate_scanner_columns(&self) -> (Arc<dyn Disk>, PathBuf) {
        self.storage.locate_scanner_columns()
    }

    pub(crate) fn scanner_count(&self) -> ScannerCount {
        self.annex().content().scanner.clone()
    }

    pub(crate) fn apply_verdict(&self, record: &RecordId, judged: &Judgement) -> io::Result<()> {
        self.apply_tracked_verdict(record, judged)?;
        self.storage.journal().update(|day| day.apply_verdict(record, judged))
    }

    /// Applies the verdict in the receipt of a record that is about to leave the spool.
    pub(crate) fn apply_final_verdict(&self, record: &RecordId, judged: &Judgement) -> io::Result<()> {
        self.storage.journal().update(|day| day.apply_final_verdict(record, judged))?;
        self.apply_tracked_verdict(record, judged)
    }
}
