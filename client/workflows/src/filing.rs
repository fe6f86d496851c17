//! Signs and submits a long list of records, so that a run can be killed at any moment and repeated.
//!
//! Records go out in rounds. Each round is saved before it is sent, and the next starts once all its verdicts are in.
//!
//! | killed | the next session |
//! |---|---|
//! | while a round is being saved | finds the round before it, because the file is replaced atomically |
//! | while a round is on its way | sends the same bytes again, which the ledger records only once |
//! | before the last round is published | waits for that, so that it never plans from a stale state |

use crate::table::{MAPPING_FILE, Mapping};
use crate::{Problem, Progress, WorkflowError};
use std::io::ErrorKind;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;
use tamga_author::author::{Draft, DraftSet, RecordBuilder, SignedSet};
use tamga_author::drafting::{PreviewRequest, preview_draft};
use tamga_device::{DeviceClient, DeviceError, SubmitOutcome};
use tamga_ledger::ids::{PublicKey, RecordId};
use tamga_ledger::kinds::Body;
use tamga_ledger::record::Scope;
use tamga_ledger::sign::Signer;
use tamga_ledger::state::State;
use tamga_ledger::tree::LeafIndex;
use tamga_ledger::verdict::{Refusal, Verdict};
use tamga_message::Message;
use tamga_platform::clock::Clock;
use tamga_platform::disk::{Disk, LockGuard};
use tamga_platform::entropy::Entropy;
use tamga_platform::stored::{StoredError, StoredFile};
use tamga_verify::source::Source;
use tamga_verify::verify::{AuditCache, VerifiedSource, audit_with_cache};
use tamga_words::Language;
use tokio::runtime::Handle;
use tokio::task::JoinSet;

const JOURNAL_FILE: &str = "last-round.records";
/// The records of a round arrive in any order, and the ledger rejects a number 256 below its author's highest.
const ROUND_SIZE: usize = 128;
/// The furthest that an honest node reserves sequence numbers ahead.
const NUMBERS_AHEAD_MAX: u64 = 192;
const PUBLISHED_WITHIN: Duration = Duration::from_secs(120);
const RETRY_PAUSE: Duration = Duration::from_millis(250);
/// How often a source that lags behind the nodes is read again.
const LAGGING_READS_MAX: u32 = 240;

/// Drafts the commission's records on a ledger of protocols, and judges each against the audited state. So no node sees
/// counts during the embargo, and a wrong key does not fill the ledger with rejections.
pub struct DraftChecker<'a> {
    pub(crate) state: &'a State,
    pub(crate) now_ms: u64,
    pub(crate) author: PublicKey,
    builder: RecordBuilder,
}

impl<'a> DraftChecker<'a> {
    pub fn new(
        state: &'a State,
        author: PublicKey,
        now_ms: u64,
        entropy: Arc<dyn Entropy>,
    ) -> Result<Self, WorkflowError> {
        if !state.is_defined() {
            return Err(WorkflowError::NotDefined);
        }
        if !state.definition().is_protocols_only() {
            return Err(WorkflowError::NotProtocolsOnly);
        }
        let builder = RecordBuilder::new(state.election_id(), entropy);
        builder
            .resume(author.id(), state.next_number(&author.id()).ok_or(WorkflowError::UnknownKey)?.saturating_sub(1));
        Ok(Self { state, now_ms: now_ms.max(state.time_ms()), author, builder })
    }

    pub(crate) fn draft(&self, scope: Scope, body: &impl Body, replaced: Option<RecordId>) -> Result<Draft, Problem> {
        let draft = self.builder.draft(scope, &[self.author], body);
        let draft = draft.and_then(|draft| replaced.into_iter().try_fold(draft, Draft::superseding)).map_err(reject)?;
        let draft = match self.state.election() {
            Some(election) => draft.with_recount_order(election, self.state.acts(), self.now_ms).map_err(reject)?,
            None => draft,
        };
        match self.state.review_draft(self.now_ms, draft.bytes()).map_err(reject)? {
            Some(Verdict::Refused(refusal)) => Err(explain_refusal(refusal)),
            _ => Ok(draft),
        }
    }
}

fn reject(reason: impl ToString) -> Problem {
    Problem::Rejected(Message::Text(reason.to_string()))
}

fn explain_refusal(refusal: Refusal) -> Problem {
    reject(refusal.text())
}

/// A ledger's nodes, and the dependencies of a session.
pub struct LedgerAccess<'a> {
    pub source: &'a dyn Source,
    pub client: DeviceClient,
    /// The runtime of `client`. It must run on other threads, because a session blocks its own.
    pub runtime: Handle,
    pub disk: Arc<dyn Disk>,
    pub clock: Arc<dyn Clock>,
    pub entropy: Arc<dyn Entropy>,
}

/// Exclusive use of the folder from which one election's records are filed, with the audited state.
pub struct FilingSession<'a> {
    pub(crate) access: LedgerAccess<'a>,
    pub(crate) folder: PathBuf,
    state: State,
    /// The record with the highest leaf among those that have been sent since the last audit.
    last: Option<(LeafIndex, RecordId)>,
    /// Whether to wait for nodes that have lost their majority, however long that takes.
    is_patient: bool,
    _lock: LockGuard,
}

/// Creates a folder if it is missing, and locks it.
pub fn lock_folder(disk: &dyn Disk, folder: &Path) -> Result<LockGuard, WorkflowError> {
    disk.create_dir_all(folder).and_then(|()| disk.lock(&folder.join("lock"))).map_err(|error| match error.kind() {
        ErrorKind::WouldBlock => WorkflowError::Busy { folder: folder.to_owned() },
        _ => WorkflowError::from_file(folder, error),
    })
}

impl<'a> FilingSession<'a> {
    /// Finishes the round that an interrupted session left in `folder`, and audits the ledger.
    pub fn open(access: LedgerAccess<'a>, folder: &Path, progress: Progress<'_>) -> Result<Self, WorkflowError> {
        let lock = lock_folder(&*access.disk, folder)?;
        let mut filing = Self {
            access,
            folder: folder.to_owned(),
            state: State::empty(),
            last: None,
            is_patient: false,
            _lock: lock,
        };
        if let Some(round) = filing.read_journal()? {
            // A rejected row is drafted again from the table, and reported then.
            filing.send(&round)?;
        }
        filing.catch_up(progress)?;
        Ok(filing)
    }

    /// Makes the session wait out an outage instead of failing. The nodes may publish records that they could not
    /// confirm, so a page that gave up would show a failure for an import that succeeds.
    pub const fn wait_out_outages(&mut self) {
        self.is_patient = true;
    }

    #[must_use]
    pub const fn state(&self) -> &State {
        &self.state
    }

    pub fn checker(&self, author: PublicKey) -> Result<DraftChecker<'_>, WorkflowError> {
        DraftChecker::new(&self.state, author, self.access.clock.now_ms(), Arc::clone(&self.access.entropy))
    }

    /// Keeps a mapping for the next import.
    pub fn save_mapping(&self, mapping: &Mapping) -> Result<(), WorkflowError> {
        mapping.save(&*self.access.disk, &self.folder.join(MAPPING_FILE))?;
        Ok(())
    }

    fn journal(&self) -> StoredFile<'_> {
        StoredFile::new(&*self.access.disk, self.folder.join(JOURNAL_FILE))
    }

    /// Returns the round that an interrupted session was sending. Without the checksum, a flipped bit would pass for a
    /// record that the nodes reject.
    fn read_journal(&self) -> Result<Option<SignedSet>, WorkflowError> {
        self.journal().read_checksummed(|bytes| SignedSet::from_bytes(bytes)?.ok()).map_err(|error| match error {
            StoredError::Damaged { path } => WorkflowError::DamagedJournal { path },
            other => other.into(),
        })
    }

    /// Numbers, signs and submits drafts that do not depend on each other, and audits the checkpoint that covers them.
    pub(crate) fn file(
        &mut self,
        drafts: Vec<Draft>,
        signer: &dyn Signer,
        progress: Progress<'_>,
    ) -> Result<Vec<Result<(), Problem>>, WorkflowError> {
        self.file_in_stages(vec![drafts], signer, progress)
    }

    /// Like [`file`](Self::file), but the ledger has all records of a stage before any of the next.
    pub(crate) fn file_in_stages(
        &mut self,
        stages: Vec<Vec<Draft>>,
        signer: &dyn Signer,
        progress: Progress<'_>,
    ) -> Result<Vec<Result<(), Problem>>, WorkflowError> {
        let opened = self.open_source()?;
        let mut next = self.state.next_number(&signer.public_key().id()).ok_or(WorkflowError::UnknownKey)?;
        let mut outcomes = Vec::new();
        let total = stages.iter().map(Vec::len).sum::<usize>();
        progress(0, total as u64);
        for round in stages.iter().flat_map(|drafts| drafts.chunks(ROUND_SIZE)) {
            let first = self
                .reserve_numbers(&opened, round, signer)
                .unwrap_or(next)
                .clamp(next, next.saturating_add(NUMBERS_AHEAD_MAX));
            next = first.saturating_add(round.len() as u64);
            let numbered =
                round.iter().zip(0..).map(|(draft, offset)| draft.clone().with_sequence(first.saturating_add(offset)));
            let set = DraftSet::new(numbered.collect::<Result<_, _>>()?)?;
            let shares = set.sign_with(signer)?;
            let signed = set.merge(&[shares])?;
            self.journal().write_checksummed(signed.to_bytes())?;
            outcomes.extend(self.send(&signed)?);
            progress(outcomes.len() as u64, total as u64);
        }
        drop(stages);
        if !outcomes.is_empty() {
            self.catch_up(&|_, _| ())?;
        }
        Ok(outcomes)
    }

    fn open_source(&self) -> Result<VerifiedSource<'a>, WorkflowError> {
        Ok(VerifiedSource::open(self.access.source, self.access.client.trust().election_id())?)
    }

    /// Asks a node for numbers that none of the author's other drafts has. A mirror cannot answer.
    fn reserve_numbers(&self, opened: &VerifiedSource<'_>, round: &[Draft], signer: &dyn Signer) -> Option<u64> {
        let request = PreviewRequest {
            record: round.first()?.record(),
            numbers: round.len() as u32,
            signer: Some(signer),
            now_ms: self.access.clock.now_ms(),
            // This keeps the body out of the request.
            is_embargoed: true,
            language: Language::En,
        };
        Some(preview_draft(opened, &request).ok()??.sequence)
    }

    fn send(&mut self, round: &SignedSet) -> Result<Vec<Result<(), Problem>>, WorkflowError> {
        let outcomes = loop {
            match self.access.runtime.block_on(submit_round(&self.access.client, round)) {
                Err(DeviceError::Deadline { .. }) if self.is_patient => std::thread::sleep(RETRY_PAUSE),
                outcomes => break outcomes?,
            }
        };
        let judged = outcomes
            .iter()
            .zip(round.submissions())
            .filter_map(|(outcome, one)| Some((outcome.judged()?.leaf, one.signed.id())));
        self.last = self.last.max(judged.max());
        let check = |outcome: &SubmitOutcome| match (outcome, outcome.verdict()) {
            (SubmitOutcome::Refused { refusal, .. }, _) => Err(reject(&refusal.text)),
            (_, Some(Verdict::Refused(refusal))) => Err(explain_refusal(*refusal)),
            _ => Ok(()),
        };
        Ok(outcomes.iter().map(check).collect())
    }

    /// Waits until everything that was sent is published, audits the new entries, and deletes the saved round.
    fn catch_up(&mut self, progress: Progress<'_>) -> Result<(), WorkflowError> {
        let opened = loop {
            match self.wait_for_publication() {
                Err(WorkflowError::Unpublished) if self.is_patient => std::thread::sleep(RETRY_PAUSE),
                opened => break opened?,
            }
        };
        let disk = &self.access.disk;
        // The audit reads its own copy from the cache, and two would double the memory.
        self.state = State::empty();
        let audited =
            audit_with_cache(&opened, &mut AuditCache::new(Arc::clone(disk), &self.folder.join("audit")), progress)?;
        if let Some(finding) = audited.report.findings.first() {
            return Err(WorkflowError::Audit { finding: finding.text.clone() });
        }
        self.state = audited.state;
        self.last = None;
        let path = self.folder.join(JOURNAL_FILE);
        match disk.remove(&path) {
            Err(error) if error.kind() != ErrorKind::NotFound => Err(WorkflowError::from_file(&path, error)),
            _ => Ok(()),
        }
    }

    fn wait_for_publication(&self) -> Result<VerifiedSource<'a>, WorkflowError> {
        let Some((leaf, record)) = self.last else { return self.open_source() };
        let receipt = self.access.client.receipt_at(&record, leaf, PUBLISHED_WITHIN);
        self.access.runtime.block_on(receipt).map_err(|_| WorkflowError::Unpublished)?;
        for _ in 0..LAGGING_READS_MAX {
            let opened = self.open_source()?;
            if opened.size().get() > leaf.get() {
                return Ok(opened);
            }
            std::thread::sleep(RETRY_PAUSE);
        }
        Err(WorkflowError::Unpublished)
    }
}

/// Submits all records at once, and returns a verdict or a refusal for each, in their order.
async fn submit_round(client: &DeviceClient, round: &SignedSet) -> Result<Vec<SubmitOutcome>, DeviceError> {
    let stream = client.stream(0);
    let mut tasks = JoinSet::new();
    for (index, record) in round.submissions().iter().cloned().enumerate() {
        let stream = stream.clone();
        tasks.spawn(async move { (index, stream.submit(&record).await) });
    }
    let mut answers = tasks.join_all().await;
    answers.sort_by_key(|(index, _)| *index);
    let mut outcomes = Vec::new();
    for ((_, answer), record) in answers.into_iter().zip(round.submissions()) {
        outcomes.push(match answer {
            Ok(answer) if answer.outcome.judged().is_some() => answer.outcome,
            _ => client.submit_for_verdict(record).await?.outcome,
        });
    }
    Ok(outcomes)
}
