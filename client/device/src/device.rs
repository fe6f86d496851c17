//! Combines the client, the spool and the stored promises into the one object that a polling device opens at startup.
//!
//! ```text
//! keep (fsync) ─► submit ─► verdict ─► receipt, verified ─► forget
//!     │             │          │            │
//!     └─────────────┴──────────┴────────────┴── crash: the record is kept, and [`Device::deliver`] resumes
//! ```
//! The same bytes are resent until a receipt verifies, and the ledger ignores duplicates. Each record therefore ends up
//! in the ledger exactly once, wherever a power cut strikes.
//!
//! A verdict is only final with its receipt. A cluster recovery gives unpublished records new leaves, and loses those
//! that no continuing node held. [`Device::deliver`] notices this, and submits everything again in order.

use super::answer::{NodeAnswer, SubmitOutcome};
use super::client::DeviceClient;
use super::error::DeviceError;
use super::promises::{PromiseBook, PromiseBookError};
use super::receipts::{RECEIPTS_MAX, VerifiedBytes};
use super::spool::{Spool, SpoolError, SpoolOpened};
use std::collections::BTreeMap;
use std::io;
use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;
use tamga_ledger::ids::{KeyId, RecordId};
use tamga_ledger::kinds::{Content, Identification};
use tamga_ledger::promise::Judgement;
use tamga_ledger::submission::Submission;
use tamga_platform::disk::{Disk, LockGuard};

/// Submits records, and keeps each one on disk until its receipt has been verified. It also keeps the nodes' promises
/// until the promised records are in the ledger.
///
/// ```no_run
/// # use std::{path::Path, sync::Arc, time::Duration};
/// # use tamga_device::{DeliveryError, Device, DeviceClient};
/// # use tamga_ledger::submission::Submission;
/// # async fn run(client: DeviceClient, submission: Submission) -> Result<(), DeliveryError> {
/// let disk = Arc::new(tamga_platform::disk::OsDisk);
/// let (device, _) = Device::open(disk, Path::new("/var/lib/station"), client)?;
///
/// // While a voter waits: the record is on disk before it is sent, and older ones are sent first.
/// let answered = device.submit_for_verdict(&submission).await?;
/// println!("print a ballot: {}", answered.outcome.is_accepted());
///
/// // In the background, and after a restart.
/// device.deliver(Duration::from_secs(30), |delivered| println!("{}", delivered.judged.verdict)).await?;
/// println!("{} not sent yet", device.not_sent());
/// # Ok(())
/// # }
/// ```
///
/// Disk writes are small and synced, and they block the calling thread.
#[derive(Debug)]
pub struct Device {
    client: DeviceClient,
    spool: Mutex<Spool>,
    promises: Arc<PromiseBook>,
    /// The nodes' answers for the records in the spool. They are not persisted, so the nodes are asked again after a
    /// restart.
    answers: Mutex<BTreeMap<RecordId, NodeAnswer>>,
    /// A lock held while sending, so that records reach the ledger in the order in which they were queued. The value is
    /// a queue position: every record before it has been answered.
    sending: tokio::sync::Mutex<u64>,
    /// Held while fetching receipts, so that each is fetched once.
    fetching_receipts: tokio::sync::Mutex<()>,
    _lock: Option<Lock>,
}

struct Lock {
    _guard: LockGuard,
}

impl std::fmt::Debug for Lock {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str("Lock")
    }
}

/// The reason a device could not store or deliver a record.
#[derive(Debug, thiserror::Error, tamga_message::ToMessage)]
#[error_code("delivery")]
#[non_exhaustive]
pub enum DeliveryError {
    /// The spool (the on-disk queue of undelivered records) failed, so the record was neither stored nor sent.
    #[error(transparent)]
    Spool(#[from] SpoolError),
    /// The folder of promises cannot be used.
    #[error(transparent)]
    Promises(#[from] PromiseBookError),
    /// The record is stored, but no node gave a trustworthy answer.
    #[error(transparent)]
    Nodes(#[from] DeviceError),
    /// Another process is using the device's folder. Two processes would issue the same sequence numbers.
    #[error("another program is using {0}; stop it first")]
    InUse(PathBuf),
    /// The device's folder cannot be locked.
    #[error("failed to lock {path}: {error}")]
    Lock {
        /// The lock file.
        path: PathBuf,
        /// The underlying I/O error.
        error: io::Error,
    },
}

/// A spooled record and its delivery progress.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct PendingRecord {
    /// The record's id.
    pub record: RecordId,
    /// The record's delivery progress.
    pub stage: DeliveryStage,
}

/// The delivery progress of a spooled record.
#[derive(Debug, Clone, PartialEq, Eq)]
#[non_exhaustive]
pub enum DeliveryStage {
    /// No node has taken the record yet.
    NotSent,
    /// A node has promised to add the record to the ledger. If the device restarts, it asks for the verdict again.
    Promised,
    /// The record is in the ledger with this verdict, but its receipt has not been fetched yet.
    Judged(Judgement),
    /// The nodes refuse to admit the record, so it is not in the ledger. [`Device::deliver`] retries it, and an
    /// operator may [`withdraw`](Device::withdraw) it.
    Refused {
        /// The machine-readable refusal code.
        code: String,
        /// The refusal message, in English.
        text: String,
    },
}

/// A record whose receipt has been verified.
#[derive(Debug, Clone)]
pub struct DeliveredRecord {
    /// The record's leaf and verdict.
    pub judged: Judgement,
    /// Proof that the ledger contains the record. Storing it is optional, since nodes can issue it again.
    pub receipt: VerifiedBytes,
}

impl DeliveredRecord {
    fn new(receipt: VerifiedBytes) -> Self {
        let leaf = receipt.receipt.leaf();
        let entry = receipt.receipt.entry();
        Self { judged: Judgement { leaf, time_ms: entry.time_ms, verdict: entry.verdict.clone() }, receipt }
    }
}

/// Whether a round of delivery relied on the remembered verdicts to its end.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Verdicts {
    Kept,
    Dropped,
}

/// The highest sequence number and identification counter that an author has used.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct UsedNumbers {
    /// The highest sequence number that the author has used for a record.
    pub sequence: u64,
    /// The highest [`Identification::device_counter`] value that the device has used.
    pub identifications: u64,
}

impl Device {
    /// Opens or creates the device's folder, which holds the spool in `records` and the promises in `promises/`.
    /// `client` must not already have a promise store set with [`DeviceClient::keeping`].
    ///
    /// # Errors
    /// [`DeliveryError::InUse`] if another process has locked the folder, or [`DeliveryError::Spool`] or
    /// [`DeliveryError::Promises`] if its files cannot be opened.
    pub fn open(
        disk: Arc<dyn Disk>,
        folder: &Path,
        client: DeviceClient,
    ) -> Result<(Self, SpoolOpened), DeliveryError> {
        let election = *client.trust().election_id();
        let lock = lock(&*disk, folder)?;
        let (spool, opened) = Spool::open(Arc::clone(&disk), &folder.join("records"), election)?;
        let promises = Arc::new(PromiseBook::open(disk, &folder.join("promises"))?);
        let client = client.keeping(Arc::clone(&promises));
        let device = Self {
            client,
            spool: Mutex::new(spool),
            promises,
            answers: Mutex::default(),
            sending: tokio::sync::Mutex::default(),
            fetching_receipts: tokio::sync::Mutex::default(),
            _lock: lock,
        };
        Ok((device, opened))
    }

    /// Makes later starts fail if the spool has lost records at its end. This costs one more write for each record.
    pub fn guard_spool(&self) {
        self.spool.lock().unwrap_or_else(PoisonError::into_inner).start_noting_length();
    }

    /// Makes the spool writable again after a failed write, for example once a full disk has free space.
    ///
    /// # Errors
    /// [`DeliveryError::Spool`] if the disk still fails.
    pub fn resume_after_failure(&self) -> Result<(), DeliveryError> {
        Ok(self.spool().resume_after_failure()?)
    }

    /// Returns the underlying client, for inquiries, checkpoints and streams.
    #[must_use]
    pub const fn client(&self) -> &DeviceClient {
        &self.client
    }

    /// Returns the stored promises, so that they can be checked with [`PromiseBook::check`].
    #[must_use]
    pub fn promises(&self) -> &PromiseBook {
        &self.promises
    }

    /// Returns the sequence number and identification counter that the author's next record must continue from, even
    /// after a restart.
    ///
    /// The result is only correct if all of the author's records were spooled in this device's folder. A device that
    /// starts with an empty folder needs a new key.
    ///
    /// # Errors
    /// [`DeliveryError::Spool`] if the spool cannot be read.
    pub fn used_numbers(&self, author: &KeyId) -> Result<UsedNumbers, DeliveryError> {
        let newest = self.spool().newest_of(author)?;
        let Some(record) = newest.and_then(|newest| newest.signed.parse().ok()) else {
            return Ok(UsedNumbers::default());
        };
        let identification = Content::decode_as::<Identification>(&record);
        let identifications = identification.map_or(0, |public| public.device_counter);
        Ok(UsedNumbers { sequence: record.sequence, identifications })
    }

    /// Stores a record while offline, for [`deliver`](Self::deliver) to send later.
    ///
    /// # Errors
    /// [`DeliveryError::Spool`] if the record cannot be stored.
    pub fn keep(&self, submission: &Submission) -> Result<RecordId, DeliveryError> {
        Ok(self.spool().keep(submission)?)
    }

    /// Stores a record and submits it. Returns the first trustworthy answer, which may be a promise without a verdict.
    ///
    /// # Errors
    /// [`DeliveryError::Spool`] if the record cannot be stored, or [`DeliveryError::Nodes`] if no node gives a
    /// trustworthy answer.
    pub async fn submit(&self, submission: &Submission) -> Result<NodeAnswer, DeliveryError> {
        self.spool().keep(submission)?;
        Ok(self.client.submit(submission).await?)
    }

    /// Stores a record and waits for its verdict. Older spooled records are sent first, because the ledger flags a gap
    /// if offline identifications arrive out of order.
    ///
    /// # Errors
    /// The same as for [`submit`](Self::submit).
    pub async fn submit_for_verdict(&self, submission: &Submission) -> Result<NodeAnswer, DeliveryError> {
        let record = self.spool().keep(submission)?;
        let mut answered_below = self.sending.lock().await;
        // The record may already be gone, if its receipt was fetched concurrently.
        let place = self.spool().position_of(&record).unwrap_or(*answered_below);
        let before = self.spool().waiting_between(*answered_below, place);
        for before in before {
            if !self.answers().contains_key(&before) {
                self.send(&before).await?;
            }
        }
        // A resubmitted record may come before the current position.
        *answered_below = place.max(*answered_below);
        let known = self.answers().get(&record).cloned();
        match known {
            Some(answered) => Ok(answered),
            None => self.send_again(&record, submission).await,
        }
    }

    /// Returns a spooled record, or `None` if it is no longer in the spool.
    ///
    /// # Errors
    /// [`DeliveryError::Spool`] if the spool cannot be read.
    pub fn submission(&self, record: &RecordId) -> Result<Option<Submission>, DeliveryError> {
        Ok(self.spool().submission(record)?)
    }

    /// Returns the records without a verified receipt, oldest first.
    #[must_use]
    pub fn waiting(&self) -> Vec<RecordId> {
        self.spool().waiting()
    }

    /// Returns the records without a verified receipt, with each one's progress.
    #[must_use]
    pub fn stages(&self) -> Vec<PendingRecord> {
        let waiting = self.waiting();
        let answers = self.answers();
        let stage = |record: &RecordId| match answers.get(record).map(|answered| &answered.outcome) {
            Some(SubmitOutcome::Refused { refusal, .. }) => {
                DeliveryStage::Refused { code: refusal.code.clone(), text: refusal.text.clone() }
            }
            Some(outcome) => outcome.judged().cloned().map_or(DeliveryStage::Promised, DeliveryStage::Judged),
            None if self.promises.has(record) => DeliveryStage::Promised,
            None => DeliveryStage::NotSent,
        };
        waiting.into_iter().map(|record| PendingRecord { stage: stage(&record), record }).collect()
    }

    /// Returns how many records are still waiting for a node to take them, for a status line such as "3 not sent yet".
    #[must_use]
    pub fn not_sent(&self) -> usize {
        self.stages()
            .iter()
            .filter(|waiting| matches!(waiting.stage, DeliveryStage::NotSent | DeliveryStage::Refused { .. }))
            .count()
    }

    /// Delivers all spooled records, oldest first, and removes each once its receipt verifies.
    ///
    /// `wait` is the timeout for one receipt. `on_delivered` is called for each record before it is removed, and may be
    /// called for it again after a crash. After a cluster recovery, its verdict can differ from the one given earlier.
    ///
    /// # Errors
    /// [`DeliveryError::Nodes`] if the device is offline, or [`DeliveryError::Spool`] if the spool fails. The remaining
    /// records wait for the next call.
    pub async fn deliver(
        &self,
        wait: Duration,
        mut on_delivered: impl FnMut(&DeliveredRecord),
    ) -> Result<(), DeliveryError> {
        let _settling = self.fetching_receipts.lock().await;
        // After a restart the nodes already have most records, and fetching receipts avoids resubmitting them.
        self.collect(Duration::ZERO, &mut on_delivered).await?;
        if self.send_and_settle(wait, &mut on_delivered).await? == Verdicts::Dropped {
            self.send_and_settle(wait, &mut on_delivered).await?;
        }
        Ok(())
    }

    /// Sends the records that have no verdict, and then fetches all receipts. Stops early if it finds that the
    /// remembered verdicts no longer hold.
    async fn send_and_settle(
        &self,
        wait: Duration,
        on_delivered: &mut impl FnMut(&DeliveredRecord),
    ) -> Result<Verdicts, DeliveryError> {
        for record in self.waiting() {
            // Lock once per record, so that a voter does not have to wait for the whole backlog.
            let _sending = self.sending.lock().await;
            let known = self.answers().get(&record).is_some_and(|answered| answered.outcome.judged().is_some());
            if !known {
                self.send(&record).await?;
            }
        }
        self.collect(wait, on_delivered).await?;
        for PendingRecord { record, stage } in self.stages() {
            let DeliveryStage::Judged(judged) = stage else { continue };
            let delivered = match self.client.receipt_at(&record, judged.leaf, wait).await {
                Ok(receipt) => DeliveredRecord::new(receipt),
                Err(_) if self.drop_verdicts_if_changed(&record, &judged).await? => return Ok(Verdicts::Dropped),
                Err(error) => return Err(error.into()),
            };
            on_delivered(&delivered);
            self.forget(&delivered.receipt)?;
        }
        Ok(Verdicts::Kept)
    }

    /// Submits the oldest record without a receipt again. If its verdict or leaf is no longer `remembered`, the cluster
    /// has started a new epoch, so this drops all remembered verdicts and returns true.
    ///
    /// The epoch's decision cannot be used for this: it can only be proven once publication resumes, which may be long
    /// after voting does.
    async fn drop_verdicts_if_changed(&self, record: &RecordId, remembered: &Judgement) -> Result<bool, DeliveryError> {
        let Some(submission) = self.spool().submission(record)? else { return Ok(false) };
        let asked =
            self.client.submit_within(self.client.inner.options.budget(), &submission, crate::submit::Accept::Verdict);
        let Ok(answer) = asked.await else { return Ok(false) };
        if answer.outcome.judged() == Some(remembered) {
            return Ok(false);
        }
        let mut answered_below = self.sending.lock().await;
        *answered_below = 0;
        self.answers().clear();
        Ok(true)
    }

    /// Fetches receipts in bulk for all promised or judged records, and removes those records from the spool. A record
    /// whose receipt is not returned stays in the spool. [`deliver`](Self::deliver) later requests that receipt
    /// individually and reports any error.
    async fn collect(
        &self,
        wait: Duration,
        on_delivered: &mut impl FnMut(&DeliveredRecord),
    ) -> Result<(), DeliveryError> {
        let taken =
            |waiting: &PendingRecord| matches!(waiting.stage, DeliveryStage::Promised | DeliveryStage::Judged(_));
        let due: Vec<_> = self.stages().into_iter().filter(taken).collect();
        for some in due.chunks(RECEIPTS_MAX) {
            let records: Vec<_> = some.iter().map(|waiting| waiting.record).collect();
            let Ok(receipts) = self.client.receipts(&records, wait).await else { return Ok(()) };
            let promised: BTreeMap<_, _> = some.iter().map(|waiting| (waiting.record, &waiting.stage)).collect();
            let found = receipts.into_iter().map(DeliveredRecord::new).filter(|found| {
                let promised = promised.get(&found.receipt.receipt.record_id());
                !matches!(promised, Some(DeliveryStage::Judged(judged)) if judged.leaf != found.judged.leaf)
            });
            let found: Vec<_> = found.collect();
            found.iter().for_each(&mut *on_delivered);
            self.forget_all(found.iter().map(|found| &found.receipt))?;
        }
        Ok(())
    }

    /// Sends a spooled record and waits for its verdict.
    async fn send(&self, record: &RecordId) -> Result<(), DeliveryError> {
        // The record may have been delivered or withdrawn in the meantime.
        let Some(submission) = self.spool().submission(record)? else { return Ok(()) };
        self.send_again(record, &submission).await.map(drop)
    }

    async fn send_again(&self, record: &RecordId, submission: &Submission) -> Result<NodeAnswer, DeliveryError> {
        let answered = self.client.submit_for_verdict(submission).await?;
        self.answers().insert(*record, answered.clone());
        Ok(answered)
    }

    /// Resubmits a spooled record. The ledger answers a duplicate as it answered the original. Returns `None` if the
    /// record is not in the spool.
    ///
    /// # Errors
    /// The same as for [`submit`](Self::submit).
    pub async fn submit_again(&self, record: &RecordId) -> Result<Option<NodeAnswer>, DeliveryError> {
        let kept = self.spool().submission(record)?;
        match kept {
            Some(submission) => Ok(Some(self.client.submit(&submission).await?)),
            None => Ok(None),
        }
    }

    /// Fetches and verifies a record's receipt. The caller should store the receipt and then call
    /// [`forget`](Self::forget) for the record.
    ///
    /// # Errors
    /// [`DeliveryError::Nodes`] if no node provides a valid receipt in time.
    pub async fn receipt(&self, record: &RecordId, wait: Duration) -> Result<VerifiedBytes, DeliveryError> {
        Ok(self.client.receipt(record, wait).await?)
    }

    /// Removes a record from the spool once its receipt has been verified. Returns whether the record was in the spool.
    ///
    /// # Errors
    /// [`DeliveryError::Spool`] if the spool cannot be written.
    pub fn forget(&self, receipt: &VerifiedBytes) -> Result<bool, DeliveryError> {
        Ok(self.forget_all([receipt])? > 0)
    }

    fn forget_all<'a>(
        &self,
        receipts: impl IntoIterator<Item = &'a VerifiedBytes> + Clone,
    ) -> Result<usize, DeliveryError> {
        let forgotten = self.spool().settle_all(receipts.clone().into_iter().map(|receipt| &receipt.receipt))?;
        for receipt in receipts {
            let record = receipt.receipt.record_id();
            self.answers().remove(&record);
            self.promises.remove_fulfilled(&record, self.client.inner.nodes.iter().map(|node| node.node));
        }
        Ok(forgotten)
    }

    /// Removes a rejected record from the spool and returns whether it was there. Only call this when an operator asks:
    /// the record exists nowhere else.
    ///
    /// # Errors
    /// [`DeliveryError::Spool`] if the spool cannot be written.
    pub fn withdraw(&self, record: &RecordId) -> Result<bool, DeliveryError> {
        let withdrawn = self.spool().withdraw(record)?;
        self.answers().remove(record);
        Ok(withdrawn)
    }

    fn spool(&self) -> MutexGuard<'_, Spool> {
        self.spool.lock().unwrap_or_else(PoisonError::into_inner)
    }

    fn answers(&self) -> MutexGuard<'_, BTreeMap<RecordId, NodeAnswer>> {
        self.answers.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

/// Locks the folder against other processes. Returns `None` if the disk does not support locks.
fn lock(disk: &dyn Disk, folder: &Path) -> Result<Option<Lock>, DeliveryError> {
    let path = folder.join("LOCK");
    let locked = disk.create_dir_all(folder).and_then(|()| disk.lock(&path));
    match locked {
        Ok(guard) => Ok(Some(Lock { _guard: guard })),
        Err(error) if error.kind() == io::ErrorKind::Unsupported => Ok(None),
        Err(error) if error.kind() == io::ErrorKind::WouldBlock => Err(DeliveryError::InUse(folder.to_owned())),
        Err(error) => Err(DeliveryError::Lock { path, error }),
    }
}
