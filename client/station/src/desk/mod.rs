//! One unit's desk, which identifies voters and reports the day. It imports only `storage`.
//!
//! | module | purpose |
//! |---|---|
//! | `identify` | identifies one voter at a time, and stores the identification |
//! | `online` | asks one registry instance after another, until the ledger accepts an attestation |
//! | `offline` | admits the station's own voters from its list, within the offline allowance |
//! | `connection` | finds out whether a desk that works offline could go back online |
//! | `confirm` | confirms that a typed number belongs to the person at the desk |
//! | `reader` | finds the personal number in a document's machine-readable lines |
//! | `room` | splits the station's list between a room's desks |
//! | `handover` | the file in which a further desk hands its day over to desk 1 |
//! | `answer` | [`DeskAnswer`]: what to do with the voter, in three languages |
//! | `ballots` | tracks who has received a ballot, and who left without one |
//! | `refile` | reports a voter again whose identification was rejected after they received a ballot |
//! | `reports` | signs and sends the members' reports |
//! | `setup` | units without a scanner, failed scanners and unused mobile boxes (rules version 4) |
//! | `cases` | complaints, incidents, dissenting opinions and disputed admissions |
//! | `tracked` | signs and sends the records that the annex keeps |
//! | `sequence_numbers` | lets a station's machines choose sequence numbers without coordinating |
//! | `clock` | this machine's time, and an estimate of the nodes' time |
//! | `catch_up` | reads the unit's records that were not signed on this machine |
//! | `ledger_facts` | what the desk has read from the ledger, such as the holders and the legal acts |
//! | `hand_protocol` | finds the unit's hand protocol in force |
//! | `error` | [`DeskError`]: why a desk fails; [`ReportOutcome`]: the outcome of a report |

mod answer;
mod ballots;
mod cases;
mod catch_up;
mod clock;
mod confirm;
mod connection;
mod error;
mod hand_protocol;
mod handover;
mod identify;
mod ledger_facts;
mod offline;
mod online;
mod reader;
mod refile;
mod reports;
mod room;
mod sequence_numbers;
mod setup;
mod tracked;

pub use answer::DeskAnswer;
pub(crate) use ballots::AnswerSubject;
pub(crate) use clock::{format_date_time, format_time_of_day};
pub(crate) use confirm::Confirmation;
pub(crate) use connection::Reachable;
pub use error::{DeskError, ReportOutcome};
pub(crate) use reader::{USUAL_NUMBER_PLACE, parse_number_place};
pub(crate) use room::DESKS_MAX;
pub use room::desks_max;

use crate::storage::{Annex, Count, Day, EncryptedFile, ScannerCount, StationJournal, Storage, Visit, VisitState};
use ballots::AnnouncedBallot;
use clock::DeskClock;
use connection::ConnectionState;
use ed25519_dalek::SigningKey;
use ledger_facts::LedgerFacts;
use std::collections::BTreeMap;
use std::io;
use std::path::Path;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;
use tamga_author::author::RecordBuilder;
use tamga_device::{Device, DeviceClient, DeviceOptions, PendingRecord};
use tamga_ledger::codec;
use tamga_ledger::definition::{Definition, Visitors};
use tamga_ledger::ids::{KeyId, RecordId};
use tamga_ledger::kinds::{CONFIDENTIAL_BYTES_MAX, Election, IdentificationSecret, Station};
use tamga_ledger::promise::Judgement;
use tamga_ledger::receipt::VerifiedReceipt;
use tamga_ledger::record::UnitId;
use tamga_ledger::sign;
use tamga_ledger::submission::Submission;
use tamga_platform::clock::Clock;
use tamga_platform::disk::Disk;
use tamga_platform::entropy::Entropy;
use tamga_registry::{Attestor, OfflineVoterList};

/// The timeouts for a station's requests to the nodes. The station treats the connection as down once the deadline has
/// passed, to avoid keeping a voter waiting.
pub const PATIENCE: DeviceOptions = DeviceOptions {
    deadline: Duration::from_secs(10),
    attempt: Duration::from_secs(3),
    wait: Duration::from_secs(2),
    backoff_min: Duration::from_millis(50),
    backoff_max: Duration::from_secs(1),
    window: 16,
};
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

/// A voter on the station's offline voter list.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ListedVoter {
    /// The voter's name, as it appears in the population register.
    pub name: String,
    /// When the voter was admitted here, in milliseconds since the Unix epoch.
    pub admitted_ms: Option<u64>,
}

/// A unit's identification desk, which admits one voter at a time.
pub struct Desk {
    unit: UnitId,
    /// The desk's number in its room, from 1.
    number: u32,
    station: Station,
    definition: Definition,
    offline_max: u32,
    pub(crate) key: SigningKey,
    builder: RecordBuilder,
    device: Device,
    attestor: Option<Arc<dyn Attestor>>,
    voter_list: Mutex<Option<Arc<OfflineVoterList>>>,
    storage: Storage,
    clock: DeskClock,
    entropy: Arc<dyn Entropy>,
    facts: Mutex<LedgerFacts>,
    connection: Mutex<ConnectionState>,
    /// Held from choosing an identification's counter until it is in the spool, so that no two get the same one.
    numbering: Mutex<()>,
    /// The voter whose ballot the desk most recently told the clerk to hand out. This lock also ensures that only one
    /// identification runs at a time.
    pub(crate) last_announced: tokio::sync::Mutex<Option<AnnouncedBallot>>,
    /// The reason why the nodes rejected the last signed protocol. It is kept for later display, because the protocol
    /// may be sent after the members have gone home.
    pub(crate) protocol_refusal: Mutex<Option<String>>,
}

impl std::fmt::Debug for Desk {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "Desk({})", self.unit)
    }
}

impl Desk {
    /// Opens the desk in its folder, resuming from its saved state.
    ///
    /// # Errors
    /// [`DeskError`] if the election has no such unit, or the device's files or the journal cannot be opened.
    pub fn open(folder: &Path, plan: DeskPlan) -> Result<Self, DeskError> {
        let DeskPlan { unit, definition, key, client, attestor, pack, disk, clock, entropy } = plan;
        let station = definition.station(unit.station).filter(|_| definition.has_unit(unit)).cloned();
        let station = station.ok_or(DeskError::UnknownUnit(unit))?;
        let election = *client.trust().election_id();
        let offline_max = client.trust().election().offline_identifications_max;
        let (device, _) = Device::open(Arc::clone(&disk), folder, client)?;
        device.guard_spool();
        let storage = Storage::open(disk, &entropy, folder, &key, &election)?;
        let builder = RecordBuilder::new(election, Arc::clone(&entropy));
        let author = sign::public_key(&key).id();
        builder.resume(author, device.used_numbers(&author)?.sequence);
        Ok(Self {
            unit,
            number: 1,
            station,
            definition,
            offline_max,
            key,
            builder,
            device,
            attestor,
            voter_list: Mutex::new(pack.map(Arc::new)),
            storage,
            clock: DeskClock::new(clock),
            entropy,
            facts: Mutex::default(),
            connection: Mutex::default(),
            numbering: Mutex::default(),
            last_announced: tokio::sync::Mutex::default(),
            protocol_refusal: Mutex::default(),
        })
    }

    /// Returns the desk's unit.
    #[must_use]
    pub const fn unit(&self) -> UnitId {
        self.unit
    }

    /// Returns the unit's station, as the election defines it.
    #[must_use]
    pub const fn station(&self) -> &Station {
        &self.station
    }

    /// Returns the election's definition.
    #[must_use]
    pub const fn definition(&self) -> &Definition {
        &self.definition
    }

    /// Returns the body of the election's genesis record.
    pub(crate) fn election(&self) -> &Election {
        self.device.client().trust().election()
    }

    /// Whether the election has rules version 4 or later.
    pub(crate) fn has_rules_4(&self) -> bool {
        self.election().rules_version >= 4
    }

    /// Returns how many members must sign a hand protocol, a key replacement or the report of an unused mobile box.
    pub(crate) fn protocol_quorum(&self) -> usize {
        self.definition.protocol_quorum(self.election(), self.unit.station) as usize
    }

    /// Whether voters may vote at any station. If so, a visitor may come from this station's own constituency.
    pub(crate) fn serves_everybody(&self) -> bool {
        self.definition.choices().visitors == Visitors::Everybody
    }

    /// Returns when voting ends here, including any extension by a legal act, in milliseconds since the Unix epoch.
    #[must_use]
    pub fn closes_ms(&self) -> u64 {
        // The journal does not know about cancelled acts, so it only serves until the acts have been read.
        let extended_ms = self.extension_in_force_ms().or_else(|| self.journal().day().extended_ms);
        self.station.closes_ms.max(extended_ms.unwrap_or(0))
    }

    /// Whether a closed unit can reopen. Reopening requires rules version 2 or later. It must happen before counting
    /// begins and before the closing time, including any extension by a legal act.
    #[must_use]
    pub fn can_reopen(&self) -> bool {
        let rules = self.election().rules_version;
        let day = self.day();
        // After counting, the members know the votes, and a signed protocol would be sent with outdated figures.
        let is_counted =
            day.count.iter().chain(&day.corrected).any(Count::has_begun) || self.scanner_count().is_signed();
        rules > 1 && day.is_closed() && !is_counted && self.node_time_ms() < self.closes_ms()
    }

    /// Returns the number of voters on the offline voter list, or `None` if the desk has no such list.
    #[must_use]
    pub fn listed(&self) -> Option<usize> {
        self.voter_list().map(|list| list.voters())
    }

    /// Replaces the offline voter list, for example with one that was downloaded after the program started. The caller
    /// must have checked who signed it.
    pub fn set_voter_list(&self, list: OfflineVoterList) {
        *self.voter_list.lock().unwrap_or_else(PoisonError::into_inner) = Some(Arc::new(list));
    }

    fn voter_list(&self) -> Option<Arc<OfflineVoterList>> {
        self.voter_list.lock().unwrap_or_else(PoisonError::into_inner).clone()
    }

    /// Returns the name of the voter in `visit`, if the offline voter list has it.
    pub(crate) fn name_of(&self, visit: &Visit) -> Option<String> {
        self.voter_list()?.name_by_hash(visit.listed.as_ref()?).map(str::to_owned)
    }

    /// Returns the station's own voters sorted by name, with their admission times. Empty unless the offline voter list
    /// has names.
    #[must_use]
    pub fn list(&self) -> Vec<ListedVoter> {
        let visits = self.day().visits.into_values();
        let admitted = visits.filter(|visit| matches!(visit.progress(), VisitState::Due | VisitState::Given));
        let admitted: BTreeMap<_, _> = admitted.filter_map(|visit| Some((visit.listed?, visit.at_ms))).collect();
        let list = self.voter_list();
        let voters = list.iter().flat_map(|list| list.names()).filter(|(_, name)| !name.is_empty());
        let listed = |(place, name): (&_, &String)| ListedVoter {
            name: name.clone(),
            admitted_ms: admitted.get(place).copied(),
        };
        let mut voters: Vec<ListedVoter> = voters.map(listed).collect();
        voters.sort_by(|one, other| one.name.cmp(&other.name));
        voters
    }

    /// Returns a copy of the station journal's content.
    #[must_use]
    pub fn day(&self) -> Day {
        let mut day = self.journal().day().clone();
        if self.is_further() {
            self.add_own_phases(&mut day);
        }
        day
    }

    /// Returns the records that have no receipt yet.
    #[must_use]
    pub fn waiting(&self) -> Vec<PendingRecord> {
        self.device.stages()
    }

    /// Returns the time by the desk's clock, in milliseconds since the Unix epoch.
    #[must_use]
    pub fn now_ms(&self) -> u64 {
        self.clock.now_ms()
    }

    /// Estimates the current time on the nodes' clocks.
    pub(crate) fn node_time_ms(&self) -> u64 {
        self.clock.node_time_ms()
    }

    /// If this machine's clock is wrong, returns an estimate of the current time on the nodes' clocks. Otherwise
    /// returns `None`.
    #[must_use]
    pub fn right_time_ms(&self) -> Option<u64> {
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

    pub(crate) const fn storage(&self) -> &Storage {
        &self.storage
    }

    pub(crate) fn entropy(&self) -> &dyn Entropy {
        &*self.entropy
    }

    fn device_id(&self) -> KeyId {
        sign::public_key(&self.key).id()
    }

    pub(crate) fn journal(&self) -> MutexGuard<'_, StationJournal> {
        self.storage.journal()
    }

    pub(crate) fn annex(&self) -> MutexGuard<'_, EncryptedFile<Annex>> {
        self.storage.annex()
    }

    pub(crate) fn scanner_count(&self) -> ScannerCount {
        self.annex().content().scanner.clone()
    }

    fn apply_verdict(&self, record: &RecordId, judged: &Judgement) -> io::Result<()> {
        self.apply_tracked_verdict(record, judged)?;
        self.journal().update(|day| day.apply_verdict(record, judged))
    }
}

/// Returns the confidential body of an identification, or `None` for any other record.
fn read_secret(identification: &Submission) -> Option<IdentificationSecret> {
    codec::decode(&identification.confidential, CONFIDENTIAL_BYTES_MAX).ok()
}

/// Whether an identification has the registry's attestation, which an offline one lacks.
fn is_attested(identification: &Submission) -> bool {
    read_secret(identification).is_some_and(|secret| !secret.attestation.is_empty())
}
