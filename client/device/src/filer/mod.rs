//! [`Filer`]: files records that are planned from the audited state. It can be killed at any moment.
//!
//! Records go out in rounds. Each round is saved before it is sent, and the next starts once all its verdicts are in.
//!
//! | killed | the next filer |
//! |---|---|
//! | while a round is being saved | finds the round before it, because the file is replaced atomically |
//! | while a round is on its way | sends the same bytes again, which the ledger records only once |
//! | before the last round is published | waits for that, so that it never plans from a stale state |

mod error;
mod link;

pub use error::FilerError;

use crate::blocking::find_endpoint;
use crate::publication::PUBLISHED_WITHIN;
use crate::{DeviceClient, DeviceError, DeviceOptions, NodeEndpoint, SubmitOutcome, TcpDial};
use link::NodeLink;
use std::io::{self, ErrorKind};
use std::ops::Deref;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::{Duration, Instant};
use tamga_author::author::{Draft, DraftSet, RecordBuilder, SignedSet};
use tamga_author::drafting::{PreviewRequest, preview_draft};
use tamga_ledger::ids::{ElectionId, RecordId};
use tamga_ledger::kinds::Body;
use tamga_ledger::record::Scope;
use tamga_ledger::sign::Signer;
use tamga_ledger::submission::Submission;
use tamga_ledger::tree::LeafIndex;
use tamga_platform::clock::{Clock, SystemClock};
use tamga_platform::disk::{Disk, LockGuard, OsDisk};
use tamga_platform::entropy::{Entropy, OsEntropy};
use tamga_platform::stored::{StoredError, StoredFile};
use tamga_verify::source::{HttpSource, Source};
use tamga_verify::verify::{AuditCache, Follower, SoundLedger, VerifiedSource, VerifyError};
use tamga_words::Language;
use tokio::runtime::{Builder, Handle};

const JOURNAL_FILE: &str = "last-round.records";
const CACHE_FOLDER: &str = "audit";
/// The records of a round arrive in any order, and the ledger rejects a number 256 below its author's highest.
const ROUND_SIZE: usize = 128;
/// The furthest that an honest node reserves sequence numbers ahead.
const NUMBERS_AHEAD_MAX: u64 = 192;
/// The pause before a source or a node is tried again.
const RETRY_PAUSE: Duration = Duration::from_millis(250);

/// A ledger's sources and nodes, and the dependencies of a [`Filer`].
#[expect(missing_debug_implementations, reason = "sources have none")]
pub struct FilerAccess<S> {
    /// The election's genesis digest.
    pub election: ElectionId,
    /// Where the ledger is read, in order of preference.
    pub sources: Vec<S>,
    /// Where records are sent.
    pub nodes: FilerNodes,
    /// The disk that holds the filer's folder.
    pub disk: Arc<dyn Disk>,
    /// The clock that dates requests for sequence numbers.
    pub clock: Arc<dyn Clock>,
    /// The source of nonces.
    pub entropy: Arc<dyn Entropy>,
}

/// The nodes that a [`Filer`] submits to.
#[derive(Debug)]
pub enum FilerNodes {
    /// The filer connects to these, on a runtime of its own.
    Endpoints(Vec<NodeEndpoint>),
    /// The filer uses this client. Its runtime must run on other threads, because the filer blocks its own.
    Client(DeviceClient, Handle),
}

/// Numbers, signs, saves and submits records, and waits until it has audited them. It has exclusive use of its folder.
///
/// All methods block, so do not use or drop it in async code.
#[expect(missing_debug_implementations, reason = "sources have none")]
pub struct Filer<S = Box<dyn Source>> {
    sources: Vec<S>,
    link: NodeLink,
    disk: Arc<dyn Disk>,
    clock: Arc<dyn Clock>,
    entropy: Arc<dyn Entropy>,
    folder: PathBuf,
    follower: Follower,
    ledger: SoundLedger,
    /// The record with the highest leaf among those that have been sent since the last audit.
    last: Option<(LeafIndex, RecordId)>,
    /// Whether to wait for nodes that have lost their majority, however long that takes.
    is_patient: bool,
    _lock: Option<LockGuard>,
}

impl Filer {
    /// Like [`open`](Self::open), for nodes with addresses such as `https://node1.example:8443`.
    ///
    /// # Errors
    /// Same as [`open`](Self::open).
    pub fn connect(nodes: &[&str], election: ElectionId, folder: impl AsRef<Path>) -> Result<Self, FilerError> {
        let sources = nodes.iter().map(|address| HttpSource::new(address)).collect::<Result<Vec<_>, _>>();
        let sources = sources.map_err(VerifyError::from)?;
        let access = FilerAccess {
            election,
            nodes: FilerNodes::Endpoints(sources.iter().filter_map(|one| find_endpoint(one).ok()?).collect()),
            sources: sources.into_iter().map(|source| Box::new(source) as Box<dyn Source>).collect(),
            disk: Arc::new(OsDisk),
            clock: Arc::new(SystemClock),
            entropy: Arc::new(OsEntropy),
        };
        Self::open(access, folder.as_ref(), |_, _| {})
    }
}

impl<'s, S: Deref<Target = dyn Source + 's>> Filer<S> {
    /// Audits the ledger, and finishes the round that an interrupted filer has left in `folder`. The folder is created
    /// if it is missing. `progress` receives the number of entries audited and their total.
    ///
    /// # Errors
    /// Fails if the folder is in use or damaged, no source passes the audit, a correction has replaced the ledger, or
    /// that round cannot be finished.
    pub fn open(
        access: FilerAccess<S>,
        folder: &Path,
        progress: impl FnMut(u64, u64) + Send,
    ) -> Result<Self, FilerError> {
        let cache = AuditCache::new(Arc::clone(&access.disk), &folder.join(CACHE_FOLDER));
        let follower = Follower::with_full_audit(access.election, Some(cache));
        Self::with_follower(access, folder, follower, progress)
    }

    /// Like [`open`](Self::open), for a program that sets up its audit itself.
    ///
    /// # Errors
    /// Same as [`open`](Self::open).
    pub fn with_follower(
        access: FilerAccess<S>,
        folder: &Path,
        mut follower: Follower,
        mut progress: impl FnMut(u64, u64) + Send,
    ) -> Result<Self, FilerError> {
        let FilerAccess { sources, nodes, disk, clock, entropy, .. } = access;
        let unusable = |error: io::Error| FilerError::Folder { path: folder.to_owned(), error };
        let lock = match disk.create_dir_all(folder).and_then(|()| disk.lock(&folder.join("lock"))) {
            // Some file systems of removable drives have no locks.
            Err(error) if error.kind() == ErrorKind::Unsupported => None,
            lock => Some(lock.map_err(unusable)?),
        };
        // Without the checksum, a flipped bit would pass for a record that the nodes reject.
        let unfinished = StoredFile::new(&*disk, folder.join(JOURNAL_FILE))
            .read_checksummed(|bytes| SignedSet::from_bytes(bytes)?.ok())?;
        let ledger = follower.catch_up(borrow_sources(&sources), &mut progress)?;
        ledger.require_unreplaced()?;
        let link = match nodes {
            FilerNodes::Client(client, runtime) => NodeLink::Shared(client, runtime),
            FilerNodes::Endpoints(endpoints) => {
                let runtime = Builder::new_current_thread().enable_all().build().map_err(unusable)?;
                let trust = Arc::new(ledger.trust().clone());
                let client = runtime.block_on(async {
                    let options = DeviceOptions::default();
                    DeviceClient::new(trust, &endpoints, options, Arc::new(TcpDial), Arc::clone(&entropy))
                })?;
                NodeLink::Own(client, runtime)
            }
        };
        let mut filer = Self {
            sources,
            link,
            disk,
            clock,
            entropy,
            folder: folder.to_owned(),
            follower,
            ledger,
            last: None,
            is_patient: false,
            _lock: lock,
        };
        if let Some(round) = unfinished {
            // The caller plans from the new state, so it drafts a rejected record again and sees its verdict then.
            filer.send(round.submissions())?;
            filer.finish()?;
        }
        Ok(filer)
    }

    /// Makes the filer wait out an outage instead of failing. The nodes may publish records that they could not
    /// confirm, so a page that gave up would show a failure for an import that succeeds.
    pub const fn wait_out_outages(&mut self) {
        self.is_patient = true;
    }

    /// Returns the ledger at the last audit. It has every record for which this filer has returned a verdict.
    #[must_use]
    pub const fn ledger(&self) -> &SoundLedger {
        &self.ledger
    }

    /// Audits what others have filed since the last audit. If the sources lag behind it, the ledger stays as it is.
    ///
    /// # Errors
    /// Fails if no source can be read or passes the audit, or if a correction has replaced the ledger.
    pub fn catch_up(&mut self, progress: impl FnMut(u64, u64) + Send) -> Result<(), FilerError> {
        match self.follower.catch_up(borrow_sources(&self.sources), progress) {
            Ok(ledger) => self.ledger = ledger,
            Err(error) if error.is_lagging() => {}
            Err(error) => return Err(error.into()),
        }
        Ok(self.ledger.require_unreplaced()?)
    }

    /// Returns the client, for calls such as uploads. Run them with [`block_on`](Self::block_on).
    #[must_use]
    pub const fn client(&self) -> &DeviceClient {
        self.link.client()
    }

    /// Runs a call of the [`client`](Self::client) to its end.
    pub fn block_on<T>(&self, call: impl Future<Output = T>) -> T {
        self.link.block_on(call)
    }

    /// Drafts a record that `signer` signs alone, for [`file`](Self::file).
    ///
    /// # Errors
    /// Fails if the body is too long for a record.
    pub fn draft(&self, scope: Scope, body: &impl Body, signer: &dyn Signer) -> Result<Draft, FilerError> {
        let builder = RecordBuilder::new(*self.ledger.trust().election_id(), Arc::clone(&self.entropy));
        Ok(builder.draft(scope, &[signer.public_key()], body)?)
    }

    /// Files drafts that do not depend on each other, and returns a verdict or a refusal for each, in their order.
    ///
    /// # Errors
    /// Fails if a round cannot be signed, saved or delivered, or if the ledger does not show it. Drop the filer then:
    /// the next one finishes that round, and its ledger shows which drafts are left.
    pub fn file(&mut self, drafts: Vec<Draft>, signer: &dyn Signer) -> Result<Vec<SubmitOutcome>, FilerError> {
        self.file_in_stages(vec![drafts], signer, |_, _| {})
    }

    /// Like [`file`](Self::file), but the ledger has all records of a stage before any of the next. `progress` receives
    /// the number of verdicts and of drafts.
    ///
    /// # Errors
    /// Same as [`file`](Self::file).
    pub fn file_in_stages(
        &mut self,
        stages: Vec<Vec<Draft>>,
        signer: &dyn Signer,
        mut progress: impl FnMut(u64, u64),
    ) -> Result<Vec<SubmitOutcome>, FilerError> {
        let mut next = self.ledger.state().next_number(&signer.public_key().id()).ok_or(FilerError::UnknownKey)?;
        let total = stages.iter().map(Vec::len).sum::<usize>() as u64;
        let mut outcomes = Vec::new();
        progress(0, total);
        for round in stages.iter().flat_map(|drafts| drafts.chunks(ROUND_SIZE)) {
            let first =
                self.reserve_numbers(round, signer).unwrap_or(next).clamp(next, next.saturating_add(NUMBERS_AHEAD_MAX));
            next = first.saturating_add(round.len() as u64);
            let numbered =
                round.iter().zip(0..).map(|(draft, offset)| draft.clone().with_sequence(first.saturating_add(offset)));
            let set = DraftSet::new(numbered.collect::<Result<_, _>>()?)?;
            let shares = set.sign_with(signer)?;
            let signed = set.merge(&[shares])?;
            StoredFile::new(&*self.disk, self.folder.join(JOURNAL_FILE)).write_checksummed(signed.to_bytes())?;
            outcomes.extend(self.send(signed.submissions())?);
            progress(outcomes.len() as u64, total);
        }
        drop(stages);
        self.finish()?;
        Ok(outcomes)
    }

    /// Files records that the caller has signed and saved, one after another. Filing a record again adds nothing.
    ///
    /// # Errors
    /// Fails if a record cannot be delivered, or if the ledger does not show it.
    pub fn file_signed(
        &mut self,
        records: &[Submission],
        mut progress: impl FnMut(u64, u64),
    ) -> Result<Vec<SubmitOutcome>, FilerError> {
        let mut outcomes = Vec::new();
        for record in records.chunks(1) {
            progress(outcomes.len() as u64, records.len() as u64);
            outcomes.extend(self.send(record)?);
        }
        self.audit_sent_records()?;
        Ok(outcomes)
    }

    /// Asks a node for numbers that none of the author's other drafts has. A mirror cannot answer.
    fn reserve_numbers(&self, round: &[Draft], signer: &dyn Signer) -> Option<u64> {
        let request = PreviewRequest {
            record: round.first()?.record(),
            numbers: round.len() as u32,
            signer: Some(signer),
            now_ms: self.clock.now_ms(),
            // This keeps the body out of the request.
            is_embargoed: true,
            language: Language::En,
        };
        borrow_sources(&self.sources).into_iter().find_map(|source| {
            let opened = VerifiedSource::open(source, self.ledger.trust().election_id()).ok()?;
            Some(preview_draft(&opened, &request).ok()??.sequence)
        })
    }

    fn send(&mut self, round: &[Submission]) -> Result<Vec<SubmitOutcome>, FilerError> {
        let outcomes = loop {
            match self.link.submit(round) {
                Err(DeviceError::Deadline { .. }) if self.is_patient => std::thread::sleep(RETRY_PAUSE),
                outcomes => break outcomes?,
            }
        };
        let judged =
            outcomes.iter().zip(round).filter_map(|(outcome, one)| Some((outcome.judged()?.leaf, one.signed.id())));
        self.last = self.last.max(judged.max());
        Ok(outcomes)
    }

    /// Audits what was sent, and deletes the saved round.
    fn finish(&mut self) -> Result<(), FilerError> {
        self.audit_sent_records()?;
        let path = self.folder.join(JOURNAL_FILE);
        match self.disk.remove(&path) {
            Err(error) if error.kind() != ErrorKind::NotFound => Err(StoredError::Unwritable { path, error }.into()),
            _ => Ok(()),
        }
    }

    /// Waits until everything that was sent is published, and audits the ledger up to there.
    fn audit_sent_records(&mut self) -> Result<(), FilerError> {
        while let Some((leaf, record)) = self.last {
            let receipt = self.block_on(self.client().wait_for_publication(&record, leaf, |_| {}));
            if receipt.is_ok()
                && let Some(ledger) = self.wait_for_source(leaf)?
            {
                self.ledger = ledger;
                self.last = None;
            } else if self.is_patient {
                std::thread::sleep(RETRY_PAUSE);
            } else {
                return Err(FilerError::Unpublished);
            }
        }
        Ok(())
    }

    /// Waits for a source to reach `leaf`, because it can show a published record later than the nodes do.
    fn wait_for_source(&mut self, leaf: LeafIndex) -> Result<Option<SoundLedger>, FilerError> {
        let began = Instant::now();
        loop {
            let ledger = self.find_ledger_with(leaf)?;
            if ledger.is_some() || began.elapsed() > PUBLISHED_WITHIN {
                return Ok(ledger);
            }
            std::thread::sleep(RETRY_PAUSE);
        }
    }

    /// Returns the ledger of the first source that has reached `leaf`, or `None` if one of them may still get there.
    fn find_ledger_with(&mut self, leaf: LeafIndex) -> Result<Option<SoundLedger>, FilerError> {
        let mut failure = None;
        let mut is_lagging = false;
        for source in borrow_sources(&self.sources) {
            match self.follower.catch_up([source], |_, _| {}) {
                Ok(ledger) if ledger.state().size().get() > leaf.get() => return Ok(Some(ledger)),
                Err(error) if !error.is_lagging() => failure = failure.or(Some(error)),
                _ => is_lagging = true,
            }
        }
        failure.filter(|_| !is_lagging).map_or(Ok(None), |error| Err(error.into()))
    }
}

fn borrow_sources<'a, 's: 'a, S: Deref<Target = dyn Source + 's>>(sources: &'a [S]) -> Vec<&'a dyn Source> {
    sources.iter().map(|source| &**source as &dyn Source).collect()
}
