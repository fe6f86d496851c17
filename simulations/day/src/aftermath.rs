//! The checks after election day: all nodes must publish the same checkpoint, and a downloaded copy of the ledger must
//! pass an offline audit.

use crate::console::Console;
use crate::error::{RunResult, io_error};
use crate::nodes::Nodes;
use serde::Serialize;
use std::path::Path;
use std::sync::Arc;
use std::time::{Duration, Instant};
use tamga_ledger::audit::Finding;
use tamga_ledger::note::VerifiedCheckpoint;
use tamga_ledger::state::State;
use tamga_ledger::tree::LeafIndex;
use tamga_ledger::trust::Trust;
use tamga_platform::disk::{Disk, OsDisk};
use tamga_verify::documents::{DocumentReport, check_documents, download_documents};
use tamga_verify::source::{DirectorySource, HttpSource, download};
use tamga_verify::verify::{Follower, VerifiedSource};
use tokio::time::sleep;

/// How long to wait for every node to publish a checkpoint that covers the last record.
const AGREED_WITHIN: Duration = Duration::from_secs(60);

/// The result of comparing the nodes' latest checkpoints.
#[derive(Debug)]
pub struct Agreement {
    /// The first node's checkpoint.
    pub checkpoint: VerifiedCheckpoint,
    /// Whether all nodes have published a checkpoint with the same size and roots.
    pub agree: bool,
    /// One line per node, with its checkpoint or its error. If the nodes disagree, these lines show how.
    pub words: Vec<String>,
}

/// Waits until every node has published a checkpoint that includes leaf `last`, and compares those checkpoints.
///
/// # Errors
/// Fails if no node returns a checkpoint.
pub async fn agreement(nodes: &Nodes, last: LeafIndex) -> RunResult<Agreement> {
    let began = Instant::now();
    loop {
        let all = nodes.checkpoints().await;
        let heads: Vec<_> = all.iter().map(|(_, one)| one.as_ref().ok().map(|one| one.checkpoint().head())).collect();
        let covers =
            |head: &Option<tamga_ledger::tree::TreeHead>| head.is_some_and(|head| head.size.get() > last.get());
        let agree = heads.iter().all(covers) && heads.windows(2).all(|pair| pair[0] == pair[1]);
        if agree || began.elapsed() > AGREED_WITHIN {
            let words = all.iter().map(|(node, one)| match one {
                Ok(one) => format!("node {node}: size {} {}", one.checkpoint().size, one.checkpoint().roots.blake3),
                Err(error) => format!("node {node}: {error}"),
            });
            let words = words.collect();
            let first = all.into_iter().find_map(|(_, one)| one.ok());
            let checkpoint = match first {
                Some(checkpoint) => checkpoint,
                None => nodes.checkpoint_over(last.get()).await?,
            };
            return Ok(Agreement { checkpoint, agree, words });
        }
        sleep(Duration::from_millis(200)).await;
    }
}

/// The audit's result, as it appears in the JSON report.
#[derive(Debug, Clone, Serialize)]
#[expect(missing_docs, reason = "the names are the report's keys")]
pub struct AuditReport {
    pub ok: bool,
    pub entries: u64,
    pub seconds: f64,
    pub findings: Vec<Finding>,
}

/// The result of downloading and auditing the ledger.
#[derive(Debug)]
pub struct AuditedCopy {
    /// The audit's findings and duration.
    pub report: AuditReport,
    /// The state that results from replaying the entries.
    pub state: State,
    /// The total size of the entries, in bytes.
    pub entry_bytes: u64,
}

/// Downloads the ledger from one node and audits the copy offline. This blocks and uses all cores.
///
/// # Errors
/// Fails if the download or the audit cannot be run, or the ledger is not sound. A false outcome is a finding.
pub fn examine(url: &str, trust: &Trust, folder: &Path, console: &Console) -> RunResult<AuditedCopy> {
    let source = HttpSource::new(url)?;
    let mut phase = None;
    let downloaded = download(&source, trust, &OsDisk, folder, |done, total| {
        let phase = phase.get_or_insert_with(|| console.phase("download", total));
        phase.advance(u64::from(done > 0));
    })?;
    if let Some(phase) = phase {
        phase.finish("");
    }
    let disk: Arc<dyn Disk> = Arc::new(OsDisk);
    let copy = DirectorySource::new(disk, folder);
    let began = Instant::now();
    let opened = VerifiedSource::open(&copy, trust.election_id())?;
    let phase = console.phase("audit", downloaded.checkpoint.checkpoint().size.get());
    let mut before = 0;
    let audited = Follower::with_full_audit(*trust.election_id(), None).catch_up_to(&opened, |done, _| {
        phase.advance(done - before);
        before = done;
    })?;
    let seconds = began.elapsed().as_secs_f64();
    phase.finish(if audited.report().ok { "no findings" } else { "FINDINGS" });
    let entries = audited.report().entries;
    let bundles = folder_size(&folder.join("tile/entries")).map_err(io_error(format!("read {}", folder.display())))?;
    Ok(AuditedCopy {
        report: AuditReport { ok: audited.report().ok, entries, seconds, findings: audited.warnings().to_vec() },
        state: audited.into_state(),
        // Each entry has a two-byte length prefix.
        entry_bytes: bundles.saturating_sub(2 * entries),
    })
}

/// Adds the documents to the copy that [`examine`] downloaded to `folder`, and checks them there. This blocks.
///
/// A document counts as stored once a majority has it, so the node at `url` may still have been fetching some. While
/// any are missing, the download is therefore repeated.
pub(crate) fn examine_documents(
    url: &str,
    trust: &Trust,
    folder: &Path,
    audited: &AuditedCopy,
) -> RunResult<DocumentReport> {
    let began = Instant::now();
    let source = HttpSource::new(url)?;
    let copy = DirectorySource::new(Arc::new(OsDisk), folder);
    let opened = VerifiedSource::open(&copy, trust.election_id())?;
    loop {
        download_documents(&opened, &source, &OsDisk, folder)?;
        let report = check_documents(&audited.state, &copy)?;
        if report.missing.is_empty() || began.elapsed() > AGREED_WITHIN {
            return Ok(report);
        }
        std::thread::sleep(Duration::from_secs(1));
    }
}

/// A node's disk usage, in bytes.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct DiskUse {
    /// The size of the entries, the Merkle trees and the checkpoint archive, in bytes.
    pub ledger: u64,
    /// The size of the confidential bodies, in bytes. They are stored separately from the entries.
    pub confidential: u64,
    /// The size of the index that answers queries, in bytes.
    pub index: u64,
    /// The size of the outbox and the last-signed state, in bytes. Their files have a fixed size.
    pub fixed: u64,
    /// The size of the Raft log, in bytes. Its segments are preallocated and recycled.
    pub raft: u64,
}

impl DiskUse {
    /// Measures a node's data folder.
    ///
    /// # Errors
    /// Fails if the folder cannot be read.
    pub fn measure(data: &Path) -> std::io::Result<Self> {
        let all = folder_size(data)?;
        let raft = folder_size(&data.join("raft"))?;
        let store = folder_size(&data.join("ledger"))?;
        let index = folder_size(&data.join("index"))?;
        let confidential = folder_size(&data.join("ledger/confidential"))?;
        let ledger = store.saturating_sub(confidential);
        let fixed = all.saturating_sub(raft).saturating_sub(store).saturating_sub(index);
        Ok(Self { ledger, confidential, index, fixed, raft })
    }

    /// Returns the node's total disk usage in bytes, excluding the Raft log.
    #[must_use]
    pub const fn beside_raft(&self) -> u64 {
        self.ledger + self.confidential + self.index + self.fixed
    }
}

/// Returns the total size of all files under a folder, or 0 if the folder does not exist.
pub fn folder_size(folder: &Path) -> std::io::Result<u64> {
    let mut sum = 0;
    let listing = match std::fs::read_dir(folder) {
        Err(error) if error.kind() == std::io::ErrorKind::NotFound => return Ok(0),
        listing => listing?,
    };
    for entry in listing {
        let entry = entry?;
        // Nodes recycle their files, so a file may disappear during the scan.
        let Ok(metadata) = entry.metadata() else { continue };
        sum += if metadata.is_dir() { folder_size(&entry.path())? } else { metadata.len() };
    }
    Ok(sum)
}
