//! Files the commission's records through a [`Filer`], and describes the verdicts as problems of a table's rows.

pub(crate) mod waiting_rows;

use crate::table::{MAPPING_FILE, Mapping};
use crate::{Problem, Progress, WorkflowError};
use std::path::{Path, PathBuf};
use std::sync::Arc;
use tamga_author::author::{Draft, RecordBuilder};
use tamga_device::{DeviceClient, Filer, FilerAccess, FilerError, FilerNodes, SubmitOutcome};
use tamga_ledger::ids::{PublicKey, RecordId};
use tamga_ledger::kinds::Body;
use tamga_ledger::record::Scope;
use tamga_ledger::sign::Signer;
use tamga_ledger::state::{Legal, State};
use tamga_ledger::verdict::{Refusal, Verdict};
use tamga_message::Message;
use tamga_platform::clock::Clock;
use tamga_platform::disk::{Disk, LockGuard};
use tamga_platform::entropy::{Entropy, random_bytes};
use tamga_platform::stored::{StoredError, StoredFile};
use tamga_verify::source::Source;
use tokio::runtime::Handle;
use waiting_rows::WaitingRows;

/// The file in a session's folder that holds the salt of its exports.
const SALT_FILE: &str = "export-salt";
/// The file in a session's folder that holds the scanners' rows which wait for their hand count.
const WAITING_FILE: &str = "waiting-rows";
/// Leaves room for several versions of every row of the largest election.
const WAITING_BYTES_MAX: u64 = 256 << 20;

/// Drafts the commission's records on a ledger of protocols, and judges each against the audited state. So no node sees
/// counts during the embargo, and a wrong key does not fill the ledger with rejections.
pub struct DraftChecker<'a> {
    pub(crate) state: &'a State,
    pub(crate) now_ms: u64,
    /// The effect of the acts that are in force now.
    pub(crate) legal: Legal,
    pub(crate) author: PublicKey,
    /// The secret under which an export is named in public notes.
    pub(crate) export_salt: [u8; 32],
    pub(crate) waiting: WaitingRows,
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
        let export_salt = random_bytes(&*entropy);
        let builder = RecordBuilder::new(state.election_id(), entropy);
        builder
            .resume(author.id(), state.next_number(&author.id()).ok_or(WorkflowError::UnknownKey)?.saturating_sub(1));
        let now_ms = now_ms.max(state.time_ms());
        let legal = state.legal_at(now_ms);
        Ok(Self { state, now_ms, legal, author, export_salt, waiting: WaitingRows::default(), builder })
    }

    /// Uses what earlier imports from `folder` have left: the salt of their exports, and their waiting rows.
    pub fn with_folder(self, disk: &dyn Disk, folder: &Path) -> Result<Self, WorkflowError> {
        let export_salt = read_salt(&StoredFile::new(disk, folder.join(SALT_FILE)))?.unwrap_or(self.export_salt);
        let waiting = locate_waiting_rows(disk, folder).read_json()?.unwrap_or_default();
        Ok(self.with_salt(export_salt).with_waiting_rows(waiting))
    }

    /// Uses the scanners' rows that earlier imports have kept.
    #[must_use]
    pub fn with_waiting_rows(self, mut waiting: WaitingRows) -> Self {
        waiting.drop_filed(self.state);
        Self { waiting, ..self }
    }

    /// Names exports under this salt, instead of a random one.
    #[must_use]
    pub fn with_salt(self, export_salt: [u8; 32]) -> Self {
        Self { export_salt, ..self }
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

fn read_salt(file: &StoredFile<'_>) -> Result<Option<[u8; 32]>, StoredError> {
    file.read_with(|bytes| bytes.try_into().ok())
}

fn locate_waiting_rows<'a>(disk: &'a dyn Disk, folder: &Path) -> StoredFile<'a> {
    StoredFile::new(disk, folder.join(WAITING_FILE)).with_limit(WAITING_BYTES_MAX)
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
    filer: Filer<&'a dyn Source>,
}

/// Creates a folder if it is missing, and locks it.
pub fn lock_folder(disk: &dyn Disk, folder: &Path) -> Result<LockGuard, WorkflowError> {
    let lock = disk.create_dir_all(folder).and_then(|()| disk.lock(&folder.join("lock")));
    Ok(lock.map_err(|error| FilerError::Folder { path: folder.to_owned(), error })?)
}

impl<'a> FilingSession<'a> {
    /// Finishes the round that an interrupted session left in `folder`, and audits the ledger.
    pub fn open(access: LedgerAccess<'a>, folder: &Path, progress: Progress<'_>) -> Result<Self, WorkflowError> {
        let filer_access = FilerAccess {
            election: *access.client.trust().election_id(),
            sources: vec![access.source],
            nodes: FilerNodes::Client(access.client.clone(), access.runtime.clone()),
            disk: Arc::clone(&access.disk),
            clock: Arc::clone(&access.clock),
            entropy: Arc::clone(&access.entropy),
        };
        Ok(Self { filer: Filer::open(filer_access, folder, progress)?, access, folder: folder.to_owned() })
    }

    /// See [`Filer::wait_out_outages`].
    pub fn wait_out_outages(&mut self) {
        self.filer.wait_out_outages();
    }

    #[must_use]
    pub fn state(&self) -> &State {
        self.filer.ledger().state()
    }

    pub fn checker(&self, author: PublicKey) -> Result<DraftChecker<'_>, WorkflowError> {
        let LedgerAccess { disk, clock, entropy, .. } = &self.access;
        let checker = DraftChecker::new(self.state(), author, clock.now_ms(), Arc::clone(entropy))?;
        let file = StoredFile::new(&**disk, self.folder.join(SALT_FILE));
        if read_salt(&file)?.is_none() {
            file.write(&checker.export_salt)?;
        }
        checker.with_folder(&**disk, &self.folder)
    }

    /// Keeps the scanners' rows for the import that brings their hand count.
    pub(crate) fn save_waiting_rows(&self, waiting: &WaitingRows) -> Result<(), WorkflowError> {
        let file = locate_waiting_rows(&*self.access.disk, &self.folder);
        if file.read_json::<WaitingRows>()?.unwrap_or_default() != *waiting {
            file.write_json(waiting)?;
        }
        Ok(())
    }

    /// Keeps a mapping for the next import.
    pub fn save_mapping(&self, mapping: &Mapping) -> Result<(), WorkflowError> {
        mapping.save(&*self.access.disk, &self.folder.join(MAPPING_FILE))?;
        Ok(())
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
        let check = |outcome: &SubmitOutcome| match (outcome, outcome.verdict()) {
            (SubmitOutcome::Refused { refusal, .. }, _) => Err(reject(&refusal.text)),
            (_, Some(Verdict::Refused(refusal))) => Err(explain_refusal(*refusal)),
            _ => Ok(()),
        };
        Ok(self.filer.file_in_stages(stages, signer, progress)?.iter().map(check).collect())
    }
}
