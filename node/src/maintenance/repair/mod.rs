//! `tamga-node repair`: repairs a stopped node's damaged files with data from the other nodes.
//!
//! ```text
//! folder locked ─► diagnosis ─► log examined ─► ledger repaired (proven by a published checkpoint)
//!      ─► log repaired, or this node needs a new id ─► outbox repaired ─► diagnosis ─► report
//! ```
//!
//! | file | contents |
//! |---|---|
//! | `discovery` | finds the nodes, including those added later |
//! | `source` | fetches from other nodes over mutual TLS, with size limits and without trusting them |
//! | `serve` | the `Repair` service of a running node |
//! | `ask` | queries the status of the other nodes while this one is stopped |
//! | `report` | the report, for people and for programs |
//!
//! The order matters. The log may only drop what the ledger holds, and the ledger may only be truncated to a point from
//! which the log continues. So the log is read first, then the ledger is repaired, and the log is repaired last.
//!
//! Readable outbox records are kept and unreadable ones are reported, because no other node has them. For the same
//! reason, the last-signed state and the incarnation table cannot be repaired. The diagnosis (`startable.rs`) decides
//! whether the node needs a new id, and whether it can start after the repair.

mod ask;
mod discovery;
mod report;
mod serve;
mod source;

use std::path::{Path, PathBuf};
use std::sync::Arc;

use tamga_consensus::{
    LogPlace, LogRemedy, LogRepair, LogRepairError, LogReport, NewIdentity, NodeId, WalError, examine_log, repair_log,
};
use tamga_ledger::tree::TreeSize;
use tamga_ledger::trust::Trust;
use tamga_platform::blocking::BlockingExt as _;
use tamga_platform::disk::{Disk, LockGuard};
use tamga_store::repair::{self as ledger_repair, Job, Peers as _, Proofs, ProvenHead, RepairError, RepairStep};
use tamga_store::{LogPosition, Options, Retention, Store, StoreError, fsck};
use tokio::runtime::Handle;

use crate::apply::retention::request_log_erasure;
use crate::config::Config;
use crate::core::CoreError;
use crate::maintenance::startable::{Diagnosis, diagnose};
use crate::roster::epoch::{NewEpoch, cluster_id};
use crate::run::{NodeDeps, RunError};
use crate::shared::{damage, outbox};

pub use ask::{AskedPeer, PeerAnswer, ask_peers, list_peers};
pub use report::{FaultView, FileView, LedgerView, LogView, OutboxView, Outcome, Report};
pub(crate) use serve::service;

use source::GrpcPeers;

/// Options for a repair.
#[derive(Debug, Clone, Copy, Default)]
pub struct RepairOptions {
    /// Only report the damage and the planned repair, without writing anything.
    pub dry_run: bool,
}

/// Why a repair could not start.
#[derive(Debug, thiserror::Error, tamga_message::ToMessage)]
#[error_code("repair_command")]
pub enum RepairCommandError {
    /// The genesis record, keys or configuration cannot be used.
    #[error(transparent)]
    Setup(#[from] RunError),
    /// Another process uses the folder.
    #[error("{0} is in use: stop the node first; a running node cannot be repaired")]
    Running(PathBuf),
    /// The folder cannot be locked.
    #[error("cannot lock {path}: {source}")]
    Lock {
        /// The data folder.
        path: PathBuf,
        /// The underlying error.
        source: std::io::Error,
    },
}

/// The inputs of a repair. The struct owns them, so that the repair can be moved to a blocking thread.
struct Repair {
    options: RepairOptions,
    config: Config,
    deps: NodeDeps,
    runtime: Handle,
    ledger: PathBuf,
    quarantine: PathBuf,
    trust: Trust,
    /// The cluster epoch that this node's Raft log belongs to.
    epoch: u32,
    peers: GrpcPeers,
    now_ms: u64,
    progress: Box<dyn Fn(RepairStep) + Send>,
    /// The lock on the data folder, unless the folder is gone.
    _lock: Option<LockGuard>,
}

/// Repairs the data of the node that `config` describes. The node must be stopped, and the other nodes must be running.
/// Calls `progress` at each step of the repair.
///
/// # Errors
/// Returns a [`RepairCommandError`] if the repair cannot start. Later failures are in the report.
pub async fn repair(
    config: Config,
    deps: NodeDeps,
    options: RepairOptions,
    progress: Box<dyn Fn(RepairStep) + Send>,
) -> Result<Report, RepairCommandError> {
    let (trust, peers) = source::connect(&config, &deps, Handle::current()).await?;
    let lock = lock(deps.disk.as_ref(), &config.data_dir)?;
    let now_ms = deps.clock.now_ms();
    let kept = NewEpoch::read(deps.disk.as_ref(), &config.data_dir, &trust).map_err(RunError::from)?;
    let epoch = kept.map_or(0, |kept| kept.number).max(config.cluster_epoch.unwrap_or(0));
    let repair = Repair {
        options,
        ledger: config.data_dir.join("ledger"),
        quarantine: config.data_dir.join("quarantine").join(now_ms.to_string()),
        config,
        deps: deps.clone(),
        runtime: Handle::current(),
        epoch: epoch.max(trust.registry().cluster_epoch()),
        trust,
        peers,
        now_ms,
        progress,
        _lock: lock,
    };
    Ok(deps.blocking.run(move || repair.run()).await)
}

fn lock(disk: &dyn Disk, folder: &Path) -> Result<Option<LockGuard>, RepairCommandError> {
    disk.lock(&folder.join("LOCK")).map(Some).or_else(|source| match source.kind() {
        std::io::ErrorKind::NotFound => Ok(None),
        std::io::ErrorKind::WouldBlock => Err(RepairCommandError::Running(folder.to_owned())),
        _ => Err(RepairCommandError::Lock { path: folder.to_owned(), source }),
    })
}

/// Converts the ledger's log position type to the one that consensus uses.
const fn to_consensus_position(position: LogPosition) -> tamga_consensus::LogPosition {
    let LogPosition { term, leader, index } = position;
    tamga_consensus::LogPosition { term, leader: NodeId(leader), index }
}

type CanApplyAgain<'a> = &'a dyn Fn(Option<LogPosition>) -> Result<(), String>;

impl Repair {
    fn log_place(&self) -> LogPlace {
        LogPlace {
            folder: self.config.data_dir.join("raft"),
            cluster: cluster_id(&self.trust, self.epoch),
            node: NodeId(u64::from(self.config.node)),
        }
    }

    fn outbox(&self) -> PathBuf {
        self.config.data_dir.join("outbox")
    }

    fn examine_log(&self) -> Result<LogReport, RepairFailure> {
        Ok(examine_log(self.deps.disk.as_ref(), &self.log_place())?)
    }

    /// Finds out what `run` would do. Fails if the node needs something other than a repair.
    fn diagnose(&self) -> Result<Diagnosis, RepairFailure> {
        match self.runtime.block_on(diagnose(&self.config, &self.deps)) {
            Diagnosis::NeedsNewId(reason) => Err(RepairFailure::NeedsNewId(reason)),
            // An unreadable file of the ledger or the log may still be repaired.
            Diagnosis::Refused(error) if !matches!(error, RunError::Core(CoreError::Store(_))) => {
                Err(RepairFailure::CannotStart(error.to_string()))
            }
            diagnosis => Ok(diagnosis),
        }
    }

    fn job<'a>(&'a self, can_apply_again: CanApplyAgain<'a>) -> Job<'a> {
        let retention = Retention::new(self.deps.disk.as_ref(), &self.config.data_dir);
        Job {
            disk: &self.deps.disk,
            folder: &self.ledger,
            quarantine: &self.quarantine,
            peers: &self.peers,
            proofs: &self.trust,
            can_apply_again,
            // The period's end is recorded once the period has started.
            may_erase: retention.ends_ms().is_some() && retention.order().is_none(),
            progress: self.progress.as_ref(),
        }
    }

    fn run(&self) -> Report {
        let mut report = Report::new(self.config.node, self.options.dry_run, self.peers.names());
        let done = if self.options.dry_run { self.dry_run(&mut report) } else { self.repair_all(&mut report) };
        if let Err(failed) = done {
            report.fail(&failed);
        }
        self.keep(&mut report);
        report
    }

    /// Performs a dry run: reports the damage and the planned repair.
    fn dry_run(&self, report: &mut Report) -> Result<(), RepairFailure> {
        (self.progress)(RepairStep::Checking);
        let diagnosis = self.diagnose()?;
        let log = self.examine_log()?;
        report.log.record_faults(&log);
        let found = fsck(&self.deps.disk, &self.ledger)?;
        report.ledger.record_faults(&found);
        let (proof, refusals) = ledger_repair::newest_proof(&self.job(&|_| Ok(())))?;
        report.ledger.proof(proof.map(|proof| proof.head), &refusals);
        report.log.remedy(&predict_remedy(log.remedy(found.position.map(to_consensus_position)), found.is_clean())?);
        report.outbox.record_faults(&outbox::examine(self.deps.disk.as_ref(), &self.outbox())?);
        report.finish(diagnosis)
    }

    fn repair_all(&self, report: &mut Report) -> Result<(), RepairFailure> {
        self.diagnose()?;
        let log = self.examine_log()?;
        report.log.record_faults(&log);
        let can_apply_again = |position: Option<LogPosition>| log.holds_behind(position.map(to_consensus_position));
        let job = self.job(&can_apply_again);
        let found = ledger_repair::examine(&job)?;
        report.ledger.record_faults(&found);
        if job.may_erase && !found.is_clean() {
            let folder = &self.config.data_dir;
            let to_error = |error| RepairFailure::CannotStart(format!("{}: {error}", folder.display()));
            request_log_erasure(self.deps.disk.as_ref(), folder).map_err(to_error)?;
        }
        let done = ledger_repair::repair_faults(&job, &found)?;
        report.ledger.record_repair(&done);
        if !log.damages().is_empty() {
            report.log.remedy(&self.repair_raft_log()?);
            if let Some(left) = self.examine_log()?.damages().first() {
                return Err(RepairFailure::LogStill(left.to_string()));
            }
        }
        let outbox = self.outbox();
        report.outbox.record_faults(&outbox::examine(self.deps.disk.as_ref(), &outbox)?);
        report.outbox.record_repairs(&outbox::repair_segments(
            self.deps.disk.as_ref(),
            &outbox,
            &self.quarantine,
            self.deps.entropy.as_ref(),
        )?);
        self.take_over_newest()?;
        damage::forget(self.deps.disk.as_ref(), &self.config.data_dir)?;
        report.finish(self.diagnose()?)
    }

    /// Archives the newest checkpoint that the peers have published, if this node lacks it. A later cluster restart
    /// would need that checkpoint as its starting point.
    fn take_over_newest(&self) -> Result<(), RepairFailure> {
        let (store, _) = Store::open(Arc::clone(&self.deps.disk), &self.ledger, Options::default())?;
        for peer in 0..self.peers.names().len() {
            if let Ok(note) = self.peers.newest(peer) {
                archive_newer(&store, &self.trust, &note)?;
            }
        }
        Ok(())
    }

    /// Repairs the Raft log. It first opens the ledger, which syncs the ledger to disk. Raft entries that are already
    /// applied to the ledger can then be dropped safely.
    fn repair_raft_log(&self) -> Result<LogRemedy, RepairFailure> {
        let (_store, recovery) = Store::open(Arc::clone(&self.deps.disk), &self.ledger, Options::default())?;
        let repair = LogRepair {
            applied: recovery.position.map(to_consensus_position),
            quarantine: &self.quarantine,
            entropy: self.deps.entropy.as_ref(),
            now_ms: self.now_ms,
        };
        Ok(repair_log(self.deps.disk.as_ref(), &self.log_place(), &repair)?)
    }

    /// Saves the report next to the quarantined files, if there are any.
    fn keep(&self, report: &mut Report) {
        if !self.deps.disk.list(&self.quarantine).is_ok_and(|names| !names.is_empty()) {
            return;
        }
        report.quarantine = Some(self.quarantine.clone());
        let text = serde_json::to_string_pretty(report).unwrap_or_default() + "\n";
        if let Err(error) = self.deps.disk.replace(&self.quarantine.join("report.json"), text.as_bytes()) {
            tracing::warn!(%error, "the report could not be written beside the damaged files");
        }
    }
}

/// Archives a published checkpoint of this ledger if it is newer than all archived ones.
///
/// The checkpoint is archived with the time of its last cosignature rather than the current time. Readers look up
/// checkpoints by publication time, and the repair may run days after publication.
fn archive_newer(store: &Store, proofs: &dyn Proofs, note: &str) -> Result<(), StoreError> {
    let Ok(ProvenHead { head, time_ms }) = proofs.checkpoint(note) else { return Ok(()) };
    let known = store.checkpoint_latest()?.map_or(TreeSize::ZERO, |latest| latest.size);
    if head.size > known && head.size <= store.size() && store.roots_at(head.size)? == head.roots {
        store.archive_checkpoint(head.size, time_ms, note)?;
        store.sync()?;
    }
    Ok(())
}

/// Predicts, for a dry run, how the Raft log would be repaired. If the ledger is damaged, its true length is unknown
/// until it has been repaired, so the prediction never says that the node needs a new id.
fn predict_remedy(remedy: Result<LogRemedy, NewIdentity>, ledger_is_clean: bool) -> Result<LogRemedy, NewIdentity> {
    match remedy {
        Err(_) if !ledger_is_clean => Ok(LogRemedy::Nothing),
        certain => certain,
    }
}

/// Why a repair did not finish.
#[derive(Debug, thiserror::Error, tamga_message::ToMessage)]
#[error_code("repair_failure")]
pub(crate) enum RepairFailure {
    #[error(transparent)]
    Ledger(#[from] RepairError),
    #[error(transparent)]
    Store(#[from] StoreError),
    #[error(transparent)]
    Log(#[from] WalError),
    #[error(transparent)]
    LogRepair(#[from] LogRepairError),
    #[error(transparent)]
    NewIdentity(#[from] NewIdentity),
    #[error("{0}")]
    NeedsNewId(String),
    #[error("{0}")]
    CannotStart(String),
    #[error("the Raft log is still damaged after the repair: {0}")]
    LogStill(String),
    #[error("the outbox: {0}")]
    Outbox(#[from] std::io::Error),
}

impl RepairFailure {
    /// Returns whether this node must rejoin under a new id.
    const fn needs_new_id(&self) -> bool {
        matches!(
            self,
            Self::NewIdentity(_)
                | Self::LogRepair(LogRepairError::NewIdentity(_))
                | Self::Ledger(RepairError::BeyondProof { .. })
                | Self::NeedsNewId(_)
        )
    }
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used, reason = "test code")]

    use super::*;
    use tamga_ledger::tree::TreeHead;
    use tamga_platform::disk::MemDisk;
    use tamga_store::NewEntry;
    use tamga_store::repair::BodyClaim;

    /// A test verifier that accepts any input as a published checkpoint with the given tree head and cosigning time.
    struct FakeProofs(TreeHead, u64);

    impl Proofs for FakeProofs {
        fn checkpoint(&self, _note: &str) -> Result<ProvenHead, String> {
            Ok(ProvenHead { head: self.0, time_ms: self.1 })
        }

        fn body_claim(&self, _entry: &[u8]) -> Option<BodyClaim> {
            None
        }
    }

    #[test]
    fn adopted_checkpoint_keeps_the_time_of_its_cosignatures() {
        let disk: Arc<dyn Disk> = Arc::new(MemDisk::default());
        let (store, _) = Store::open(disk, Path::new("/data/ledger"), Options::default()).unwrap();
        let head = store.append(LogPosition::default(), &[NewEntry::public(b"an entry")]).unwrap();
        archive_newer(&store, &FakeProofs(head, 5_000), "a note").unwrap();
        archive_newer(&store, &FakeProofs(head, 9_000), "another note of the same size").unwrap();
        let archived = store.checkpoint_latest().unwrap().unwrap();
        assert_eq!((archived.size, archived.time_ms, archived.note.as_str()), (head.size, 5_000, "a note"));
    }

    #[test]
    fn dry_run_on_a_damaged_ledger_does_not_demand_a_new_identity() {
        let refused = || Err(NewIdentity { why: "entry 9 is damaged and not applied".to_owned() });
        assert_eq!(predict_remedy(refused(), false), Ok(LogRemedy::Nothing));
        assert_eq!(predict_remedy(refused(), true), refused());
        assert_eq!(predict_remedy(Ok(LogRemedy::InPlace(2)), false), Ok(LogRemedy::InPlace(2)));
    }
}
