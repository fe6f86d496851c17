//! The desk at which voters are identified. It handles one voter at a time, and saves each step before the next.
//!
//! ```text
//! online:   registry attests ─► journal: asked ─► device: stored, sent, judged ─► journal: ballot due ─► answer
//! offline:  voter list has the voter ─► journal: asked ─► device: stored ─► journal: ballot due ─► answer
//!           later: device delivers in order ─► journal: verdict applied, or a conflict for the commission
//! ```
//!
//! A power cut between any two steps neither costs a voter their ballot nor gives them a second one. An unanswered
//! identification is retried, and an admitted voter is shown as still being due a ballot.

use super::answer::Answer;
use super::attestor::{Asking, Attested, Attestor};
use super::book::{Book, Day, Progress, Report, Visit};
use super::count::Count;
use super::error::{DeskError, Reported};
use super::handing::{Announced, Subject, ToSign};
use super::numbers::Lane;
use super::pack::StationPack;
use crate::author::{IdentificationFacts, Mode, Scribe};
use crate::counting::OpeningKey;
use crate::registry::{PersonalNumber, RegistryError};
use ed25519_dalek::SigningKey;
use std::collections::BTreeMap;
use std::io;
use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::{Duration, Instant};
use tamga_device::{DeliveryError, Device, DeviceClient, DeviceError, DeviceOptions, Outcome, Stage, Waiting};
use tamga_ledger::codec;
use tamga_ledger::definition::Definition;
use tamga_ledger::ids::{KeyId, PublicKey, RecordId, RollLeaf, Tag};
use tamga_ledger::kinds::{CONFIDENTIAL_BYTES_MAX, IdentificationSecret, Phase, Station, StationPhase};
use tamga_ledger::promise::Judged;
use tamga_ledger::receipt::VerifiedReceipt;
use tamga_ledger::record::{Scope, UnitId};
use tamga_ledger::sign::{self, Signer};
use tamga_ledger::submission::Submission;
use tamga_ledger::verdict::{Refusal, Verdict};
use tamga_platform::clock::Clock;
use tamga_platform::disk::Disk;
use tamga_platform::entropy::Entropy;
use tokio::time::{sleep, timeout};

/// How long the registry may take while a voter waits.
const REGISTRY_WITHIN: Duration = Duration::from_secs(8);
/// The timeouts of a station's device. A voter is waiting, so after the deadline the connection counts as down.
pub const PATIENCE: DeviceOptions = DeviceOptions {
    deadline: Duration::from_secs(10),
    attempt: Duration::from_secs(3),
    wait: Duration::from_secs(2),
    backoff_min: Duration::from_millis(50),
    backoff_max: Duration::from_secs(1),
    window: 16,
};
/// How long a receipt may take.
pub const RECEIPT_WITHIN: Duration = Duration::from_secs(30);
/// The interval between attempts to deliver stored records.
pub const DELIVER_EVERY: Duration = Duration::from_secs(3);
/// How often the ledger is checked for this unit's reports that were submitted from elsewhere.
const READ_EVERY: Duration = Duration::from_secs(60);
/// How far this machine's clock may differ from the nodes' before staff are warned.
const CLOCKS_DIFFER_MS: u64 = 5 * 60_000;
/// The maximum number of attempts to sign a report when its sequence number turns out to be used.
const NUMBERS_TRIED: u32 = 3;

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
    /// The offline voter list, which has the station's own voters.
    pub pack: Option<StationPack>,
    /// The device's disk.
    pub disk: Arc<dyn Disk>,
    /// The device's clock.
    pub clock: Arc<dyn Clock>,
    /// The device's source of randomness.
    pub entropy: Arc<dyn Entropy>,
}

/// A voter on the station's own list.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Listed {
    /// The voter's name, as in the register.
    pub name: String,
    /// When the voter was admitted here, in milliseconds since the Unix epoch.
    pub admitted_ms: Option<u64>,
}

/// One unit's desk, which serves one voter at a time.
pub struct Desk {
    unit: UnitId,
    station: Station,
    definition: Definition,
    offline_max: u32,
    pub(super) key: SigningKey,
    scribe: Scribe,
    device: Device,
    attestor: Option<Arc<dyn Attestor>>,
    pack: Option<StationPack>,
    book: Mutex<Book>,
    disk: Arc<dyn Disk>,
    clock: Arc<dyn Clock>,
    entropy: Arc<dyn Entropy>,
    folder: PathBuf,
    pub(super) in_hand: tokio::sync::Mutex<Option<Announced>>,
    /// How far this machine's clock is ahead of the nodes', judging by their answers.
    ahead_ms: AtomicU64,
    /// A time that the nodes' clocks had reached (Unix milliseconds), and when this machine learned of it.
    heard: Mutex<Option<(u64, Instant)>>,
    /// Why the nodes rejected the last signed protocol. The members may have gone home before it was sent.
    pub(super) protocol_refusal: Mutex<Option<String>>,
    /// The first leaf that has not been searched for this unit's reports yet.
    pub(super) read_to: AtomicU64,
    /// Whether the ledger has been read since the program started.
    pub(super) has_read: AtomicBool,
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
        let (election, offline_max) =
            (*client.trust().election_id(), client.trust().election().offline_identifications_max);
        let (device, _) = Device::open(Arc::clone(&disk), folder, client)?;
        let book = Book::open(Arc::clone(&disk), Arc::clone(&entropy), folder, OpeningKey::of(&key), &election)?;
        let (scribe, author) = (Scribe::new(election, Arc::clone(&entropy)), sign::public_key(&key).id());
        scribe.resume(author, device.used_numbers(&author)?.sequence);
        Ok(Self {
            unit,
            station,
            definition,
            offline_max,
            key,
            scribe,
            device,
            attestor,
            pack,
            book: Mutex::new(book),
            disk,
            clock,
            entropy,
            folder: folder.to_owned(),
            in_hand: tokio::sync::Mutex::default(),
            ahead_ms: AtomicU64::new(0),
            heard: Mutex::default(),
            protocol_refusal: Mutex::default(),
            read_to: AtomicU64::new(0),
            has_read: AtomicBool::new(false),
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

    /// Returns when voting ends here, including any extension by a legal act, in milliseconds since the Unix epoch.
    #[must_use]
    pub fn closes_ms(&self) -> u64 {
        self.station.closes_ms.max(self.book().day().extended_ms.unwrap_or(0))
    }

    /// Whether a closed unit can reopen. This needs rules version 2 or later, and is only possible before counting has
    /// begun and before the closing time, which an act may have extended.
    #[must_use]
    pub fn can_reopen(&self) -> bool {
        let rules = self.device.client().trust().election().rules_version;
        let day = self.day();
        // After counting, the members know the votes, and a signed protocol would be sent with outdated figures.
        let is_counted = day.count.as_ref().is_some_and(Count::has_begun);
        rules > 1 && day.is_closed() && !is_counted && self.nodes_ms() < self.closes_ms()
    }

    /// Returns the number of voters on the offline voter list, if there is one.
    #[must_use]
    pub fn listed(&self) -> Option<usize> {
        self.pack.as_ref().map(StationPack::voters)
    }

    /// Returns the station's own voters sorted by name, with their admission times. Empty unless the offline voter list
    /// has names.
    #[must_use]
    pub fn list(&self) -> Vec<Listed> {
        let visits = self.day().visits.into_values();
        let admitted = visits.filter(|visit| matches!(visit.progress(), Progress::Due | Progress::Given));
        let admitted: BTreeMap<_, _> = admitted.filter_map(|visit| Some((visit.listed?, visit.at_ms))).collect();
        let voters = self.pack.iter().flat_map(StationPack::names).filter(|(_, name)| !name.is_empty());
        let listed =
            |(place, name): (&_, &String)| Listed { name: name.clone(), admitted_ms: admitted.get(place).copied() };
        let mut voters: Vec<Listed> = voters.map(listed).collect();
        voters.sort_by(|one, other| one.name.cmp(&other.name));
        voters
    }

    /// Returns a copy of the station journal's content.
    #[must_use]
    pub fn day(&self) -> Day {
        self.book().day().clone()
    }

    /// Returns the records that have no receipt yet.
    #[must_use]
    pub fn waiting(&self) -> Vec<Waiting> {
        self.device.stages()
    }

    /// Returns the time by the desk's clock, in milliseconds since the Unix epoch.
    #[must_use]
    pub fn now_ms(&self) -> u64 {
        self.clock.now_ms()
    }

    /// Estimates the nodes' time by correcting this machine's clock with their answers. Without the correction, a
    /// machine that is a day slow would send its protocol a day late.
    pub(super) fn nodes_ms(&self) -> u64 {
        self.now_ms().saturating_sub(self.ahead_ms.load(Ordering::Relaxed)).max(self.heard_ms())
    }

    /// Returns the nodes' time if this machine's clock is wrong.
    #[must_use]
    pub fn right_time_ms(&self) -> Option<u64> {
        Some(self.nodes_ms()).filter(|right_ms| self.now_ms().abs_diff(*right_ms) > CLOCKS_DIFFER_MS)
    }

    /// Returns a lower bound on the nodes' time: the last time learned plus the time elapsed since, or 0 if none is
    /// known.
    fn heard_ms(&self) -> u64 {
        let heard = *self.heard.lock().unwrap_or_else(PoisonError::into_inner);
        let passed_ms = |at: Instant| u64::try_from(at.elapsed().as_millis()).unwrap_or(u64::MAX);
        heard.map_or(0, |(time_ms, at)| time_ms.saturating_add(passed_ms(at)))
    }

    /// Learns the nodes' time from a receipt's checkpoint. It uses the earliest cosignature, so that one node with a
    /// fast clock cannot cause the counts to be sent during the embargo.
    pub(super) fn hear(&self, receipt: &VerifiedReceipt) {
        let earliest_s = receipt.checkpoint().cosignatures().iter().map(|one| one.time_s).min();
        let time_ms = earliest_s.unwrap_or(0).saturating_mul(1_000);
        if time_ms > self.heard_ms() {
            *self.heard.lock().unwrap_or_else(PoisonError::into_inner) = Some((time_ms, Instant::now()));
        }
    }

    pub(super) const fn device(&self) -> &Device {
        &self.device
    }

    pub(super) const fn scribe(&self) -> &Scribe {
        &self.scribe
    }

    pub(super) fn disk(&self) -> &dyn Disk {
        &*self.disk
    }

    pub(super) fn entropy(&self) -> &dyn Entropy {
        &*self.entropy
    }

    pub(super) fn folder(&self) -> &Path {
        &self.folder
    }

    fn device_id(&self) -> KeyId {
        sign::public_key(&self.key).id()
    }

    pub(super) fn book(&self) -> MutexGuard<'_, Book> {
        self.book.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Identifies a voter and says which ballot, if any, they are due. The previous voter is assumed to have received
    /// their ballot, unless [`keep_ballot`](Self::keep_ballot) was called in between.
    pub async fn identify(&self, number: &PersonalNumber, method: u8) -> Answer {
        self.identify_subject(number, method).await.0
    }

    /// Like [`identify`](Self::identify), and also returns which voter the answer is about, if it is about one.
    pub(super) async fn identify_subject(&self, number: &PersonalNumber, method: u8) -> (Answer, Option<Subject>) {
        let mut in_hand = self.in_hand.lock().await;
        match self.answer_next(&mut in_hand, number, method).await {
            Ok((answer, voter)) => (answer, voter.map(|voter| Subject { voter, holds_ballot: in_hand.is_some() })),
            Err(error) => (Answer::Disk(error.to_string()), None),
        }
    }

    async fn answer_next(
        &self,
        in_hand: &mut Option<Announced>,
        number: &PersonalNumber,
        method: u8,
    ) -> Result<(Answer, Option<RollLeaf>), DeskError> {
        let at_ms = self.now_ms();
        self.hand_out_late(*in_hand)?;
        let (answer, voter) = self.answer(number, method).await?;
        let Some(voter) = voter else { return Ok((answer, None)) };
        if in_hand.is_none_or(|last| last.voter != voter) {
            // A different voter is at the desk, so the previous one has their ballot.
            self.mark(*in_hand, Progress::Due, Progress::Given)?;
            *in_hand = answer.is_ballot().then_some(Announced { voter, at_ms });
        }
        Ok((answer, Some(voter)))
    }

    async fn answer(&self, number: &PersonalNumber, method: u8) -> Result<(Answer, Option<RollLeaf>), DeskError> {
        let day = self.day();
        if !day.is_open() {
            return Ok((if day.is_closed() { Answer::Closed } else { Answer::NotOpen }, None));
        }
        if day.is_offline() {
            // Verdicts may have arrived since the connection failed.
            self.settle_judged()?;
            return self.answer_alone(number, method, &self.day());
        }
        let Some(attestor) = &self.attestor else { return Ok((Answer::NoLine, None)) };
        let asking = Asking { unit: self.unit, device: self.device_id(), method };
        let attested = match timeout(REGISTRY_WITHIN, attestor.attest(number, asking)).await {
            Ok(Ok(attested)) => attested,
            Ok(Err(error @ (RegistryError::Refused | RegistryError::Revoked))) => {
                return Ok((Answer::NotTaken(error.to_string()), None));
            }
            Ok(Err(_)) | Err(_) => return Ok((Answer::NoLine, None)),
        };
        let Some(attested) = attested else { return Ok((Answer::NotListed, None)) };
        let voter = attested.voter.tag.roll_leaf();
        let answer = match self.known(&voter).await? {
            Some(answer) => answer,
            None => {
                let listed = self.pack.as_ref().and_then(|pack| pack.listed(number));
                self.admit(attested.clone(), (&voter, listed), method).await?
            }
        };
        if answer == Answer::Elsewhere && self.was_on_failed_machine(attested, method).await? {
            let visit = self.day().visits.remove(&voter);
            return Ok((visit.as_ref().and_then(answer_of).unwrap_or(answer), Some(voter)));
        }
        Ok((answer, Some(voter)))
    }

    /// Returns the answer for a voter whom this station has seen before, or `None` if a new identification is needed.
    async fn known(&self, voter: &RollLeaf) -> Result<Option<Answer>, DeskError> {
        let Some(visit) = self.day().visits.remove(voter) else { return Ok(None) };
        // The connection or the power failed before the verdict arrived. Resending the record yields the same verdict.
        if let (Progress::Asked, Some(record)) = (visit.progress(), visit.records.last())
            && let Some(submission) = self.device.submission(record)?
        {
            return match self.ask(&submission).await? {
                // An attestation is only valid for a few minutes.
                Answer::Refused(Refusal::AttestationExpired) => Ok(None),
                answer => Ok(Some(answer)),
            };
        }
        Ok(answer_of(&visit))
    }

    async fn admit(
        &self,
        attested: Attested,
        (voter, listed): (&RollLeaf, Option<[u8; 16]>),
        method: u8,
    ) -> Result<Answer, DeskError> {
        let Attested { voter: entry, attestation } = attested;
        let home = self.definition.station(entry.home_station);
        let constituency = home.map_or(0, |home| home.constituency);
        let remote = entry.home_station != self.unit.station;
        if remote && constituency == self.station.constituency {
            let title = home.map(|home| home.title.clone()).unwrap_or_default();
            return Ok(Answer::OtherStation { station: entry.home_station, title });
        }
        let facts = self.facts(entry.tag, entry.home_station, method)?;
        let facts = IdentificationFacts {
            mode: if remote { Mode::Remote } else { Mode::Local },
            attestation: Some(attestation),
            ..facts
        };
        let submission = self.scribe.identification(&self.key, &facts)?;
        self.begin((*voter, listed), submission.signed.id(), (constituency, remote), false)?;
        self.ask(&submission).await
    }

    /// Identifies a voter offline. Only the station's own voters, on the offline voter list, can be admitted.
    fn answer_alone(
        &self,
        number: &PersonalNumber,
        method: u8,
        day: &Day,
    ) -> Result<(Answer, Option<RollLeaf>), DeskError> {
        let Some(pack) = &self.pack else { return Ok((Answer::NoPack, None)) };
        let Some(tag) = pack.find(number) else { return Ok((Answer::OnlyOwn, None)) };
        let voter = tag.roll_leaf();
        if let Some(answer) = day.visits.get(&voter).and_then(answer_of) {
            return Ok((answer, Some(voter)));
        }
        let constituency = self.station.constituency;
        // If the connection or the power failed after a record was stored but before the journal had its outcome, reuse
        // that record. A second one would count the voter twice.
        let asked = day.visits.get(&voter).filter(|visit| visit.progress() == Progress::Asked);
        let kept = match asked.and_then(|visit| visit.records.last()) {
            Some(record) => self.device.submission(record)?,
            None => None,
        };
        let unanswered = kept.as_ref().filter(|kept| permission(kept).is_some()).map(|kept| kept.signed.id());
        if kept.is_none() {
            if day.identified_offline >= self.offline_max {
                return Ok((Answer::OfflineLimit(self.offline_max), None));
            }
            let submission = self.fact(tag, method)?;
            self.begin((voter, pack.listed(number)), submission.signed.id(), (constituency, false), true)?;
            self.device.keep(&submission)?;
        }
        self.book().change(|day| {
            if let Some(visit) = day.visits.get_mut(&voter) {
                visit.progress = Progress::Due as u8;
            }
            if let Some(record) = unanswered {
                day.unanswered.get_or_insert_default().push(record);
            }
        })?;
        Ok((Answer::Ballot { constituency, remote: false }, Some(voter)))
    }

    /// Builds the record stating that one of the station's own voters was identified offline.
    pub(super) fn fact(&self, tag: Tag, method: u8) -> Result<Submission, DeskError> {
        Ok(self.scribe.identification(&self.key, &self.facts(tag, self.unit.station, method)?)?)
    }

    /// Returns the identification fields for a local voter, without an attestation.
    fn facts(&self, tag: Tag, home_station: u32, method: u8) -> Result<IdentificationFacts, DeskError> {
        // Take the counter from disk rather than memory, so that a record that could not be stored leaves no gap.
        let device_counter = self.device.used_numbers(&self.device_id())?.identifications + 1;
        let (unit, mode) = (self.unit, Mode::Local);
        Ok(IdentificationFacts { unit, tag, home_station, method, mode, device_counter, attestation: None })
    }

    fn begin(
        &self,
        (voter, listed): (RollLeaf, Option<[u8; 16]>),
        record: RecordId,
        (constituency, remote): (u32, bool),
        offline: bool,
    ) -> Result<(), DeskError> {
        let at_ms = self.clock.now_ms();
        let progress = Progress::Asked as u8;
        let visit = Visit { at_ms, constituency, remote, records: Vec::new(), leaves: Vec::new(), progress, listed };
        Ok(self.book().change(|day| {
            let visit = day.visits.entry(voter).or_insert(visit);
            visit.records.push(record);
            visit.progress = progress;
            day.identified_offline += u32::from(offline);
        })?)
    }

    /// Stores and sends an identification, and converts the verdict into an answer.
    async fn ask(&self, submission: &Submission) -> Result<Answer, DeskError> {
        let record = submission.signed.id();
        let answered = match self.device.submit_for_verdict(submission).await {
            Ok(answered) => answered,
            Err(DeliveryError::Nodes(DeviceError::Deadline { .. })) => return Ok(Answer::NoAnswer),
            Err(error) => return Err(error.into()),
        };
        match answered.outcome {
            Outcome::Promised { promise, .. } => {
                let Some(judged) = promise.judged else { return Ok(Answer::NoAnswer) };
                self.settle(&record, &judged)?;
                let visit = self.day().visits.into_values().find(|visit| visit.records.contains(&record));
                Ok(match (judged.verdict, visit) {
                    (Verdict::Accepted(_), Some(visit)) => {
                        Answer::Ballot { constituency: visit.constituency, remote: visit.remote }
                    }
                    (Verdict::Refused(Refusal::AlreadyAdmitted), _) => Answer::Elsewhere,
                    (Verdict::Refused(refusal), _) => Answer::Refused(refusal),
                    (Verdict::Accepted(_), None) => Answer::NoAnswer,
                })
            }
            Outcome::Refused { refusal, .. } => {
                // The record is not in the ledger, so discard it and tell the voter.
                self.device.withdraw(&record)?;
                Ok(Answer::NotTaken(refusal.text))
            }
        }
    }

    fn settle(&self, record: &RecordId, judged: &Judged) -> io::Result<()> {
        self.book().change(|day| day.settle(record, judged))
    }

    /// Signs a report with the members' keys and sends it. The first member is its author.
    ///
    /// # Errors
    /// [`DeskError`] if the report cannot be drafted, signed or saved.
    pub async fn report(&self, members: &[&dyn Signer], phase: &StationPhase) -> Result<Reported, DeskError> {
        if [Phase::OfflineEnd as u8, Phase::Close as u8].contains(&phase.phase) && self.day().is_offline() {
            // Offline identifications after this report are flagged, so try to send them first. If the nodes do not
            // answer, they do come after it.
            let _ = self.hear_unanswered().await;
        }
        self.sign(members, ToSign::Phase(phase)).await
    }

    /// Signs and sends a members' report, retrying with a new sequence number if the first is already used.
    pub(super) async fn sign(&self, members: &[&dyn Signer], what: ToSign<'_>) -> Result<Reported, DeskError> {
        let mut tried = 1;
        loop {
            let (record, reported) = self.sign_once(members, what).await?;
            let taken = matches!(reported, Reported::Refused(Refusal::SequenceUsed | Refusal::SequenceTooOld));
            if taken || matches!(reported, Reported::NotTaken(_)) {
                self.book().change(|day| day.reports.retain(|report| report.record != record))?;
            }
            if !taken || tried == NUMBERS_TRIED {
                return Ok(reported);
            }
            // The author has since signed on the command line or on another machine. If the ledger cannot be read, try
            // the next number anyway.
            let _ = self.catch_up().await;
            tried += 1;
        }
    }

    async fn sign_once(&self, members: &[&dyn Signer], what: ToSign<'_>) -> Result<(RecordId, Reported), DeskError> {
        let keys: Vec<PublicKey> = members.iter().map(|member| member.public_key()).collect();
        let takes_over = match what {
            ToSign::Phase(phase) => phase.phase == Phase::Replace as u8 && phase.list_total > 0,
            ToSign::Left(_) => false,
        };
        self.resume_author(&keys, takes_over)?;
        let scope = Scope::Unit(self.unit);
        let (draft, phase, about) = match what {
            ToSign::Phase(phase) => (self.scribe.draft(scope, &keys, phase)?, phase.phase, None),
            ToSign::Left(left) => (self.scribe.draft(scope, &keys, left)?, 0, Some(left.target)),
        };
        let shares = members.iter().map(|member| draft.share_with(*member)).collect::<Result<Vec<_>, _>>()?;
        let submission = draft.merge(&shares)?;
        let (record, at_ms) = (submission.signed.id(), self.clock.now_ms());
        self.device.keep(&submission)?;
        let report = Report { record, phase, at_ms, leaf: None, refusal: 0, elsewhere: None, about, named: None };
        self.book().change(|day| match what {
            ToSign::Phase(phase) => day.report(report, phase),
            ToSign::Left(_) => day.reports.push(report),
        })?;
        if self.day().is_offline() {
            // The members have declared this machine offline, so do not wait for the nodes.
            return Ok((record, Reported::Kept));
        }
        Ok((record, self.hand_in(&submission).await?))
    }

    /// Advances the author's sequence number to one that is not used elsewhere. Members also sign on other machines and
    /// on the command line.
    pub(super) fn resume_author(&self, signers: &[PublicKey], takes_over: bool) -> Result<(), DeskError> {
        if let Some(author) = signers.first().map(PublicKey::id) {
            let day = self.day();
            let (takes_over, numbers) = (takes_over || day.before.is_some(), day.numbers.unwrap_or_default());
            let published = numbers.get(&author).copied().unwrap_or(0);
            let used = self.device.used_numbers(&author)?.sequence.max(self.scribe.last_used(&author)).max(published);
            let (unit, device, opens_ms) = (self.unit.unit, self.device_id(), self.station.opens_ms);
            let lane = Lane { unit, takes_over, device, opens_ms };
            self.scribe.resume(author, lane.next(used, self.clock.now_ms()).saturating_sub(1));
        }
        Ok(())
    }

    /// Stores and sends a record that members have signed, and applies the verdict to the journal.
    pub(super) async fn hand_in(&self, submission: &Submission) -> Result<Reported, DeskError> {
        let record = submission.signed.id();
        let answered = match self.device.submit_for_verdict(submission).await {
            Ok(answered) => answered,
            Err(DeliveryError::Nodes(_)) => return Ok(Reported::Kept),
            Err(error) => return Err(error.into()),
        };
        self.settle_judged()?;
        match answered.outcome {
            Outcome::Promised { promise, .. } => {
                let Some(judged) = promise.judged else { return Ok(Reported::Kept) };
                // The members have only just signed the record, so its ledger time is the current time.
                self.ahead_ms.store(self.now_ms().saturating_sub(judged.time_ms), Ordering::Relaxed);
                self.settle(&record, &judged)?;
                Ok(match judged.verdict {
                    Verdict::Accepted(flags) => Reported::Recorded(flags.iter().map(|flag| flag.code).collect()),
                    Verdict::Refused(refusal) => Reported::Refused(refusal),
                })
            }
            Outcome::Refused { refusal, .. } => {
                self.device.withdraw(&record)?;
                if refusal.code == Refusal::Embargo.slug() {
                    // This machine's clock is fast, and by the nodes' the embargo has not ended. Keep the record for
                    // later.
                    self.ahead_ms.store(self.now_ms().saturating_sub(refusal.time_ms), Ordering::Relaxed);
                    return Ok(Reported::Kept);
                }
                Ok(Reported::NotTaken(refusal.text))
            }
        }
    }

    /// Applies to the journal the verdicts of records that still await receipts, such as those stored while offline.
    fn settle_judged(&self) -> io::Result<()> {
        let stages = self.device.stages();
        self.book().change(|day| {
            for Waiting { record, stage } in &stages {
                if let Stage::Judged(judged) = stage {
                    day.settle(record, judged);
                }
            }
        })
    }

    /// Makes one attempt to deliver the stored records, and applies their verdicts to the journal.
    ///
    /// # Errors
    /// [`DeskError::Device`] if the nodes cannot be reached.
    pub async fn deliver(&self) -> Result<(), DeskError> {
        if let Ok(in_hand) = self.in_hand.try_lock() {
            // The day's last voter has no successor to confirm their ballot. A disk error shows up at the next
            // identification.
            let _ = self.hand_out_late(*in_hand);
        }
        self.send_protocol().await?;
        self.keep_part()?;
        // Do this before the device discards refused records.
        self.hear_unanswered().await?;
        let mut failed = None;
        let told = |delivered: &tamga_device::Delivered| {
            self.hear(&delivered.receipt.receipt);
            let record = delivered.receipt.receipt.record_id();
            if let Err(error) = self.book().change(|day| day.settle_for_good(&record, &delivered.judged)) {
                failed.get_or_insert(error);
            }
        };
        self.device.deliver(RECEIPT_WITHIN, told).await?;
        failed.map_or(Ok(()), |error| Err(error.into()))
    }

    /// Delivers records until the program ends, and periodically reads the reports that were submitted from elsewhere.
    pub async fn keep_delivering(&self) {
        let mut read: Option<Instant> = None;
        loop {
            // Errors are ignored: while offline, the page shows what is waiting.
            let delivered = self.deliver().await.is_ok();
            let due = read.is_none_or(|read| read.elapsed() > READ_EVERY);
            if delivered && due && self.catch_up().await.is_ok() {
                read = Some(Instant::now());
            }
            sleep(DELIVER_EVERY).await;
        }
    }

    /// Returns the number of records that no node has accepted yet. This includes a signed protocol that is waiting for
    /// the embargo to end or was rejected.
    #[must_use]
    pub fn not_sent(&self) -> usize {
        self.device.not_sent() + usize::from(self.protocol_waits() || self.protocol_refusal().is_some())
    }
}

/// Returns the confidential part of an online identification, which has an attestation, or `None` for an offline one.
pub(super) fn permission(identification: &Submission) -> Option<IdentificationSecret> {
    let secret = codec::decode::<IdentificationSecret>(&identification.confidential, CONFIDENTIAL_BYTES_MAX).ok()?;
    Some(secret).filter(|secret| !secret.attestation.is_empty())
}

/// Returns the answer that follows from an earlier visit, or `None` if the ledger must be asked again.
fn answer_of(visit: &Visit) -> Option<Answer> {
    let Visit { at_ms, constituency, .. } = *visit;
    match visit.progress() {
        Progress::Due => Some(Answer::StillDue { at_ms, constituency }),
        Progress::Given => Some(Answer::HadBallot { at_ms }),
        Progress::Refused if visit.was_elsewhere() => Some(Answer::Elsewhere),
        Progress::Refused if visit.was_on_failed_machine() => Some(Answer::SeePaperList { constituency }),
        Progress::Asked | Progress::Refused => None,
    }
}
