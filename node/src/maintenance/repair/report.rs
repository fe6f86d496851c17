//! The report of a repair, as plain text for operators and as JSON for programs.

use std::fmt;
use std::path::PathBuf;

use serde::Serialize;
use tamga_consensus::{LogRemedy, LogReport};
use tamga_ledger::tree::TreeHead;
use tamga_store::repair::{Refusal, RepairSummary};
use tamga_store::{Fault, FsckReport};

use super::RepairFailure;
use crate::maintenance::startable::Diagnosis;
use crate::shared::outbox;

/// The outcome of a repair, which determines the command's exit code.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize)]
#[serde(rename_all = "kebab-case")]
pub enum Outcome {
    /// Nothing is damaged.
    Sound,
    /// A dry run found damage that appears to be repairable.
    Damaged,
    /// All damage has been repaired, and the node can be started.
    Repaired,
    /// Some of the damage could not be repaired.
    Failed,
    /// This node must not rejoin under its current id.
    NewIdNeeded,
}

/// Everything that a repair found and did.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub struct Report {
    /// The id of the node whose files were checked.
    pub node: u32,
    /// Whether this was a dry run.
    pub dry_run: bool,
    /// The overall outcome.
    pub outcome: Outcome,
    /// Why the repair failed, or what else keeps the node from starting.
    pub error: Option<String>,
    /// The peers from which the repair could request data.
    pub peers: Vec<String>,
    /// The damage found and repaired in the ledger.
    pub ledger: LedgerView,
    /// The damage found and repaired in the Raft log.
    pub log: LogView,
    /// The damage found and repaired in the outbox, which holds promised records that are not in the ledger yet.
    pub outbox: OutboxView,
    /// The folder that holds the original copies of the damaged files.
    pub quarantine: Option<PathBuf>,
}

/// A damaged location in a file.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub struct FaultView {
    /// The damaged file.
    pub path: PathBuf,
    /// The byte offset of the damage.
    pub offset: u64,
    /// The first affected leaf, if known.
    pub leaf: Option<u64>,
    /// A description of the damage.
    pub what: String,
}

/// A file that was rebuilt.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub struct FileView {
    /// The file's path.
    pub path: PathBuf,
    /// A description of the repair.
    pub done: String,
}

/// The part of the repair report that describes the ledger.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize)]
pub struct LedgerView {
    /// The damaged locations found in the ledger before the repair. The list may be truncated.
    pub faults: Vec<FaultView>,
    /// The total number of damaged locations in the ledger, including any omitted from `faults`.
    pub faults_total: u64,
    /// The size of the published checkpoint against which the repaired ledger was verified.
    pub proven_by_size: Option<u64>,
    /// The SHA-256 root of the checkpoint against which the repaired ledger was verified, in base64.
    pub proven_by_sha256: Option<String>,
    /// The files that were rebuilt.
    pub files: Vec<FileView>,
    /// The number of entries fetched from peers and verified.
    pub leaves_fetched: u64,
    /// The number of confidential bodies fetched from peers and verified.
    pub bodies_fetched: u64,
    /// The number of Merkle tree tiles that were recomputed.
    pub tiles: u64,
    /// The ledger's new size if the repair truncated it. The removed entries are later replayed from the Raft log.
    pub cut_to: Option<u64>,
    /// The peer responses that were rejected, with reasons.
    pub refusals: Vec<String>,
    /// The number of entries in the ledger after the repair.
    pub size: Option<u64>,
}

/// The Raft log section of the report.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize)]
pub struct LogView {
    /// The damage found in the log.
    pub faults: Vec<FaultView>,
    /// The repair that was made, or would be made in a dry run.
    pub remedy: Option<String>,
}

/// The outbox section of the report.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize)]
pub struct OutboxView {
    /// The unreadable regions of the outbox files, which held promised records.
    pub faults: Vec<FaultView>,
    /// The files rebuilt from the records that were still readable.
    pub files: Vec<FileView>,
}

impl OutboxView {
    pub(super) fn record_faults(&mut self, damages: &[outbox::Damage]) {
        let view = |damage: &outbox::Damage| FaultView {
            path: damage.path.clone(),
            offset: damage.place.start as u64,
            leaf: None,
            what: format!("{} bytes that held promised records are corrupt", damage.place.len()),
        };
        self.faults = damages.iter().map(view).collect();
    }

    pub(super) fn record_repairs(&mut self, repairs: &[outbox::SegmentRepair]) {
        let view = |one: &outbox::SegmentRepair| FileView {
            path: PathBuf::from(&one.name),
            done: format!(
                "records kept: {}; damaged regions whose contents are LOST on this node: {}. Anyone who has this \
                 node's promise but no receipt must submit the record again; devices do so automatically",
                one.kept, one.lost
            ),
        };
        self.files = repairs.iter().map(view).collect();
    }
}

impl Report {
    pub(super) fn new(node: u32, dry_run: bool, peers: Vec<String>) -> Self {
        let (ledger, log, outbox) = Default::default();
        Self { node, dry_run, outcome: Outcome::Failed, error: None, peers, ledger, log, outbox, quarantine: None }
    }

    fn was_damaged(&self) -> bool {
        let ledger = self.ledger.faults_total > 0 || !self.ledger.files.is_empty();
        ledger || !self.log.faults.is_empty() || !self.outbox.faults.is_empty()
    }

    /// Sets the outcome. The files count as sound or repaired only if the node would start from them.
    pub(super) fn finish(&mut self, diagnosis: Diagnosis) -> Result<(), RepairFailure> {
        self.outcome = match (self.was_damaged(), self.dry_run) {
            (false, _) => Outcome::Sound,
            (true, true) => Outcome::Damaged,
            (true, false) => Outcome::Repaired,
        };
        match diagnosis {
            Diagnosis::Startable(_) | Diagnosis::CatchingUp | Diagnosis::KeysLocked | Diagnosis::Removed => {}
            _ if self.outcome == Outcome::Damaged => {}
            Diagnosis::CannotServe(error) => self.error = Some(error.to_string()),
            Diagnosis::Damaged(reason) if self.dry_run => {
                self.outcome = Outcome::Damaged;
                self.error = Some(reason);
            }
            Diagnosis::Damaged(reason) => return Err(RepairFailure::CannotStart(reason)),
            Diagnosis::NeedsNewId(reason) => return Err(RepairFailure::NeedsNewId(reason)),
            Diagnosis::Refused(error) => return Err(RepairFailure::CannotStart(error.to_string())),
        }
        Ok(())
    }

    pub(super) fn fail(&mut self, failed: &RepairFailure) {
        self.outcome = if failed.needs_new_id() { Outcome::NewIdNeeded } else { Outcome::Failed };
        self.error = Some(failed.to_string());
    }
}

fn fault_view(fault: &Fault) -> FaultView {
    let leaf = fault.leaf.map(|leaf| leaf.get());
    FaultView { path: fault.path.clone(), offset: fault.offset, leaf, what: fault.what.clone() }
}

impl LedgerView {
    pub(super) fn record_faults(&mut self, report: &FsckReport) {
        self.faults = report.faults.iter().map(fault_view).collect();
        self.faults_total = report.faults_total;
    }

    pub(super) fn proof(&mut self, head: Option<TreeHead>, refusals: &[Refusal]) {
        self.proven_by_size = head.map(|head| head.size.get());
        self.proven_by_sha256 = head.map(|head| head.roots.sha256.to_base64());
        self.refusals = refusals.iter().map(|refusal| refusal.to_string()).collect();
    }

    pub(super) fn record_repair(&mut self, done: &RepairSummary) {
        self.proof(done.proven_by, &done.refusals);
        let file = |(path, done): &(PathBuf, String)| FileView { path: path.clone(), done: done.clone() };
        self.files = done.files.iter().map(file).collect();
        (self.leaves_fetched, self.bodies_fetched) = (done.leaves_fetched, done.bodies_fetched);
        (self.tiles, self.cut_to) = (done.tiles, done.cut_to);
        self.size = Some(done.report.head.size.get());
    }
}

impl LogView {
    pub(super) fn record_faults(&mut self, log: &LogReport) {
        let view = |damage: &tamga_consensus::LogDamage| FaultView {
            path: damage.path.clone(),
            offset: damage.offset,
            leaf: None,
            what: damage.what.clone(),
        };
        self.faults = log.damages().iter().map(view).collect();
    }

    pub(super) fn remedy(&mut self, remedy: &LogRemedy) {
        self.remedy = match remedy {
            LogRemedy::Nothing => None,
            LogRemedy::InPlace(places) => Some(format!("damaged regions restored byte for byte: {places}")),
            LogRemedy::BeginBehind { purge, kept } => Some(format!(
                "entries up to {purge} are removed from the Raft log, since the ledger has applied them; later entries \
                 kept: {kept}"
            )),
        };
    }
}

impl fmt::Display for FaultView {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} at byte {}", self.path.display(), self.offset)?;
        if let Some(leaf) = self.leaf {
            write!(f, " (leaf {leaf})")?;
        }
        write!(f, ": {}", self.what)
    }
}

/// Formats the report for an operator.
impl fmt::Display for Report {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { ledger, log, outbox, .. } = self;
        ledger.faults.iter().try_for_each(|fault| writeln!(f, "DAMAGED {fault}"))?;
        if ledger.faults_total > ledger.faults.len() as u64 {
            writeln!(f, "… total errors in the ledger: {}", ledger.faults_total)?;
        }
        log.faults.iter().chain(&outbox.faults).try_for_each(|fault| writeln!(f, "DAMAGED {fault}"))?;
        ledger.refusals.iter().try_for_each(|refusal| writeln!(f, "NOT USED {refusal}"))?;
        if let Some(size) = ledger.proven_by_size {
            writeln!(f, "proven by the published checkpoint of size {size}")?;
        }
        let mut files = ledger.files.iter().chain(&outbox.files);
        files.try_for_each(|file| writeln!(f, "REPAIRED {}: {}", file.path.display(), file.done))?;
        if ledger.tiles > 0 {
            writeln!(f, "REPAIRED {} tiles, recomputed", ledger.tiles)?;
        }
        if ledger.leaves_fetched + ledger.bodies_fetched > 0 {
            let leaves = ledger.leaves_fetched;
            let bodies = ledger.bodies_fetched;
            writeln!(f, "from peers: {leaves} entries, {bodies} confidential bodies, each proven")?;
        }
        if let Some(size) = ledger.cut_to {
            writeln!(f, "truncated to {size} entries; the rest will be replayed from the Raft log at the next start")?;
        }
        if let Some(remedy) = &log.remedy {
            let word = if self.dry_run { "would be repaired" } else { "repaired" };
            writeln!(f, "log {word}: {remedy}")?;
        }
        if let Some(quarantine) = &self.quarantine {
            writeln!(f, "the damaged originals are in {}", quarantine.display())?;
        }
        match (self.outcome, &self.error) {
            (Outcome::Sound | Outcome::Repaired, Some(error)) => {
                writeln!(f, "no damage is left, but run `tamga-node doctor` before you start the node: {error}")
            }
            (Outcome::Sound, None) => writeln!(f, "nothing is damaged"),
            (Outcome::Damaged, _) => writeln!(f, "damaged; run the same command without --dry-run to repair it"),
            (Outcome::Repaired, None) => writeln!(f, "repaired and checked; start the node"),
            (Outcome::Failed | Outcome::NewIdNeeded, Some(error)) => writeln!(f, "NOT REPAIRED: {error}"),
            (Outcome::Failed | Outcome::NewIdNeeded, None) => writeln!(f, "NOT REPAIRED"),
        }
    }
}
