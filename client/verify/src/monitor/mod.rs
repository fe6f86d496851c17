//! The monitor, which repeatedly polls all nodes and mirrors without trusting any of them.
//!
//! ```text
//! fetch each checkpoint ─► valid? ─► not smaller than before? ─► consistent? ─► save ─► audit entries, check promises
//!                            │ no              │ no                  │ no
//!                            └────► alarm ◄────┴─── evidence file ◄──┘
//! ```
//!
//! | file | contents |
//! |---|---|
//! | `alarm` | alarms, events and their severity |
//! | `state` | persistent state: each source's last checkpoint, made durable before it is relied on |
//! | `timers` | the timers and active alarms, which a later run continues |
//! | `queue` | the alarms that a recipient has not received yet |
//! | `compare` | consistency checks between checkpoints; a contradiction becomes an evidence file |
//! | `follow` | the incremental audit of every entry |
//! | `promises` | checks whether the promises in a folder are kept, pending or broken |
//! | `round` | one poll of all sources |
//! | `condition` | ongoing conditions: stalled publishing, a lagging node, a missing cosigner, clock skew |
//!
//! Architecture invariants: this module uses no clock, randomness or sockets. The caller supplies the sources and the
//! time of each round. A verified history is never forgotten, so nobody can show the monitor a different one after a
//! restart.

mod alarm;
mod compare;
mod condition;
mod follow;
mod promises;
mod queue;
mod round;
mod state;
mod timers;

pub use alarm::{Alarm, AlarmKind, Event};
pub use promises::is_damaged_promise;
pub use promises::{PromiseStatus, check_promise};
pub use queue::AlarmQueue;
pub use round::{Round, SourceView};
pub use state::MonitorError;

use follow::MonitorAudit;
use state::MonitorState;
use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};
use std::sync::Arc;
use tamga_ledger::evidence::{Claim, Evidence, genesis_of_entry};
use tamga_ledger::history::History;
use tamga_ledger::ids::ElectionId;
use tamga_ledger::note::UnverifiedCheckpoint;
use tamga_ledger::policy::Policy;
use tamga_ledger::trust::Trust;
use tamga_platform::disk::{Disk, Open};
use timers::Timers;

use crate::source::{LedgerFiles, Resource, Source};
use crate::verify::{Refutation, VerifyError, follow_history};

/// A monitor's settings and alarm thresholds. Times are in milliseconds.
#[derive(Debug, Clone)]
pub struct MonitorOptions {
    /// Raise an alarm if no new checkpoint is published for this long.
    pub stall_ms: u64,
    /// Raise an alarm if a source lags behind another for this long.
    pub behind_ms: u64,
    /// Raise an alarm if an organisation in the policy does not cosign for this long.
    pub missing_ms: u64,
    /// The maximum clock skew that the monitor tolerates in cosignature and entry timestamps, in milliseconds.
    pub skew_ms: u64,
    /// Whether the monitor audits every entry instead of verifying only checkpoints.
    pub follow: bool,
    /// A folder of promises to check, with one signed promise per file.
    pub promises: Option<PathBuf>,
    /// The operator's own policy, which every checkpoint must satisfy in addition to the election's.
    pub policy: Option<Policy>,
    /// The queues that get each alarm once.
    pub queues: Vec<Arc<AlarmQueue>>,
}

impl Default for MonitorOptions {
    fn default() -> Self {
        Self {
            stall_ms: 600_000,
            behind_ms: 60_000,
            missing_ms: 120_000,
            skew_ms: 60_000,
            follow: true,
            promises: None,
            policy: None,
            queues: Vec::new(),
        }
    }
}

/// A monitor of one election.
pub struct Monitor {
    /// The organisations' keys and the trust policy, derived from the pinned genesis digest and every governance
    /// decision that a source has proven.
    trust: Trust,
    /// The governance decisions proven so far, as saved in the monitor's folder.
    history: History,
    /// The signed genesis record, which evidence files include.
    genesis: Vec<u8>,
    disk: Arc<dyn Disk>,
    folder: PathBuf,
    options: MonitorOptions,
    saved: MonitorState,
    follower: Option<MonitorAudit>,
    /// The source whose entries could not be audited on the previous attempt. Other sources are tried first.
    failed: Option<String>,
    /// The sources that could not be read in this round.
    unreadable: BTreeSet<String>,
    timers: Timers,
    /// The active alarms that this process has reported, by kind and subject.
    standing: BTreeSet<(AlarmKind, String)>,
    /// The contradictions that this process has reported, as the two checkpoints' texts.
    accused: BTreeSet<String>,
    /// The paths of the promises that were damaged or unreadable in the last round.
    unusable_promises: BTreeSet<String>,
    /// The number of evidence files written by this process.
    files: u32,
    /// The checkpoints already checked for consistency with the newest checkpoint, by size.
    known: BTreeMap<u64, UnverifiedCheckpoint>,
}

impl Monitor {
    /// Opens the monitor's folder. For a new folder, fetches the genesis record from a source and checks it against
    /// `pinned`.
    ///
    /// # Errors
    /// Returns [`MonitorError`] if the folder is unreadable or belongs to another election, or if no source has the
    /// pinned genesis record. An unreadable folder is never reset.
    pub fn open(
        disk: Arc<dyn Disk>,
        folder: &Path,
        pinned: &ElectionId,
        sources: &[Box<dyn Source>],
        options: MonitorOptions,
        now_ms: u64,
    ) -> Result<Self, MonitorError> {
        let (entry, trust) = state::genesis(&*disk, folder, pinned, sources)?;
        let genesis = genesis_of_entry(&entry).unwrap_or_default();
        let (history, trust) = state::history(&*disk, folder, &trust)?;
        let saved = MonitorState::read(&*disk, folder, &trust)?;
        let timers = Timers::read(&*disk, folder, now_ms)?;
        let follower = options.follow.then(|| MonitorAudit::new(trust.clone()));
        Ok(Self {
            trust,
            history,
            genesis,
            disk,
            folder: folder.to_owned(),
            options,
            saved,
            follower,
            failed: None,
            unreadable: BTreeSet::new(),
            timers,
            standing: BTreeSet::new(),
            accused: BTreeSet::new(),
            unusable_promises: BTreeSet::new(),
            files: 0,
            known: BTreeMap::new(),
        })
    }

    /// Returns the organisations' keys and the trust policy that the monitor currently trusts.
    #[must_use]
    pub const fn trust(&self) -> &Trust {
        &self.trust
    }

    /// Returns the size of the largest checkpoint verified so far.
    #[must_use]
    pub fn size(&self) -> u64 {
        self.saved.newest().map_or(0, |newest| newest.checkpoint().size.get())
    }

    /// Returns the number of entries audited.
    #[must_use]
    pub fn followed(&self) -> u64 {
        self.follower.as_ref().map_or(0, MonitorAudit::size)
    }

    /// Returns the active alarms.
    #[must_use]
    pub fn standing(&self) -> Vec<(AlarmKind, String)> {
        self.standing.iter().cloned().collect()
    }

    /// Adopts any new governance decisions that a source can prove. Returns whether there were any.
    fn learn(&mut self, source: &dyn Source, now_ms: u64, events: &mut Vec<Event>) -> bool {
        let files = LedgerFiles::new(source);
        let Ok(Some(bytes)) = files.history() else { return false };
        let (trust, history) = match follow_history(&self.trust, Some(&bytes), &files.place(&Resource::History)) {
            Ok(walked) => walked,
            Err(error) => {
                let cause = match &error {
                    VerifyError::History(error) => error.to_string(),
                    error => error.to_string(),
                };
                let text = format!("the history of {} does not verify: {cause}", source.name());
                self.report(source.name(), &error, text, now_ms, events);
                return false;
            }
        };
        if trust.registry().leaves().last() <= self.trust.registry().leaves().last() {
            return false;
        }
        // Save the history first, because checkpoints saved later need it to verify. After an earlier crash it is
        // simply fetched again.
        if let Err(error) = state::write_history(&*self.disk, &self.folder, &history) {
            let text = format!("the organisations' decisions cannot be kept: {error}");
            self.set(AlarmKind::Unreachable, &self.folder.display().to_string(), Some(text), now_ms, events);
            return false;
        }
        (self.trust, self.history) = (trust, history);
        if let Some(follower) = &mut self.follower {
            follower.renew_trust(self.trust.clone());
        }
        true
    }

    /// Writes a claim to an evidence file that a third party can verify. Returns the path, or the reason it was not
    /// written.
    fn write(&mut self, claim: Claim, receipts: Vec<Vec<u8>>, now_ms: u64) -> Result<PathBuf, String> {
        let slug = claim.slug();
        let mut file = Evidence::new(*self.trust.election_id(), self.genesis.clone(), claim);
        // A verifier starts from the genesis record and needs all later decisions.
        file.receipts = self.history.receipts();
        file.receipts.extend(receipts);
        let large = matches!(file.claim, Claim::Promise { entries: tamga_ledger::evidence::Entries::Copy, .. });
        if !large {
            let verified = file.trust(self.trust.election_id()).and_then(|trust| file.verify(&trust));
            verified.map_err(|error| error.to_string())?;
        }
        let folder = self.folder.join("evidence");
        let path = folder.join(format!("{now_ms}-{:03}-{slug}.evidence", self.files));
        let bytes = file.to_bytes();
        // Check that the file decodes, since nobody could open one that exceeds a limit.
        Evidence::from_bytes(&bytes).map_err(|error| error.to_string())?;
        self.files += 1;
        let write = || {
            self.disk.create_dir_all(&folder)?;
            let file = self.disk.open(&path, Open::CreateNew)?;
            file.write_all_at(&bytes, 0)?;
            file.sync_data()?;
            self.disk.sync_dir(&folder)
        };
        write().map_err(|error: std::io::Error| format!("{}: {error}", path.display()))?;
        Ok(path)
    }

    /// Raises the alarm for a source's failure. It is only an accusation if the error is a [`Refutation`].
    fn report(&mut self, source: &str, error: &VerifyError, text: String, now_ms: u64, events: &mut Vec<Event>) {
        let kind = match (Refutation::from_error(error), error) {
            (Some(_), VerifyError::Checkpoint(_)) => AlarmKind::Invalid,
            (Some(_), _) => AlarmKind::FalseFiles,
            (None, _) => {
                self.unreadable.insert(source.to_owned());
                AlarmKind::Unreachable
            }
        };
        self.set(kind, source, Some(text), now_ms, events);
    }

    /// Raises (`Some`) or clears (`None`) an alarm for an ongoing condition. Emits an event if the alarm's state
    /// changes, and when this process first finds an alarm that an earlier one raised.
    fn set(&mut self, kind: AlarmKind, about: &str, text: Option<String>, now_ms: u64, events: &mut Vec<Event>) {
        let key = (kind, about.to_owned());
        let raised_ms = self.timers.raised_ms.entry(kind).or_default();
        let Some(text) = text else {
            self.standing.remove(&key);
            events.extend(raised_ms.remove(about).map(|_| Event::Over { kind, about: key.1, at_ms: now_ms }));
            return;
        };
        let raised_ms = *raised_ms.entry(about.to_owned()).or_insert(now_ms);
        if self.standing.insert(key) {
            events.push(Event::Alarm(Alarm::new(kind, about, &raised_ms.to_be_bytes(), text, now_ms)));
        }
    }

    /// Queues the alarms among `events`, and then saves the state from which they could not be raised again.
    fn save(&self, events: &[Event]) -> Result<(), MonitorError> {
        for queue in &self.options.queues {
            queue.extend(events.iter().filter_map(Event::alarm))?;
        }
        self.timers.write(&*self.disk, &self.folder)?;
        self.saved.write(&*self.disk, &self.folder, &self.trust)
    }
}
