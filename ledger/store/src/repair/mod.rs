//! Rebuilds a ledger's damaged files from data that can be verified.
//!
//! | file | contents |
//! |---|---|
//! | `peers` | querying peers in turn; a peer that sends forged data is reported and not queried again |
//! | `proven` | leaf hashes verified against a published checkpoint |
//! | `pieces` | finding the intact parts of a damaged segment, and the lost leaves |
//! | `header` | reconstructing a damaged frame header from its surroundings |
//! | `segment`, `bodies` | rewriting files of entries and confidential bodies |
//! | `trees`, `archive` | tiles, indexes and the checkpoint archive |
//! | `swap` | replacing the damaged files atomically |
//!
//! # How data is verified
//! - **Entries below N**, the size of the newest published checkpoint: both leaf hashes must hash up to the roots at N.
//!   The checkpoint comes from this node's archive or from a peer, and is verified against the trust policy. A tile,
//!   whether local or from a peer, is used only if it hashes to the tile above it. *Nothing from a peer is written
//!   until it has been verified.*
//! - **Confidential bodies** are checked against the digest in the verified entry.
//! - **Tiles, indexes and segment headers** are computed from the entries.
//! - **Archived checkpoints** are verified by their own cosignatures.
//! - **Erasure marks** record this node's own decisions. They are inferred from the body files that remain.
//! - **A body that every peer has erased** is lost. If [`Job::may_erase`] allows it, this node erases that body's class
//!   too. The mark is written first, so a repair that is interrupted after that needs none of those bodies.
//! - **Entries beyond N** are protected only by this node's checksums. If those fail, the ledger is truncated and the
//!   rest is reapplied from the replicated log. The caller says whether that is still possible
//!   ([`Job::can_apply_again`]). It normally is, because purging keeps the log above N; if not, the node must be
//!   rebuilt under a new id. The same applies if the last segment ends too early: peers have the entries, but not their
//!   positions in this node's log.
//! - **A frame's log position and `synced` field** are local to this node and are not in any tree. They are restored
//!   exactly if the frame's header or a checksum still determines them. Otherwise `synced` is set to the frame's own
//!   offset, since everything before it is durable once the repair is, and the position is derived from the
//!   neighbouring frames. Only the last frame's position matters, so a lost *last* position is never invented: the
//!   ledger is truncated there instead.
//!
//! Apart from the cases in that last item, files are restored byte for byte. Unreadable disk blocks are repaired in the
//! same way as corrupt ones.
//!
//! # Crashes
//! New files are written next to the damaged ones and synced. A small journal then lists them all. From that point the
//! repair is committed: the next run will finish it, and the ledger cannot be opened until then. Damaged originals are
//! moved to quarantine, never deleted. Tiles are derived data, so they are overwritten in place after being copied to
//! quarantine. If that write is torn, the next run detects and repairs it.
//!
//! # Memory
//! Repair holds one segment (at most 256 MiB) and the data lost from it. It also holds the checkpoint archive, twice if
//! the archive is damaged.

mod archive;
mod bodies;
mod header;
mod peers;
mod pieces;
mod proven;
mod segment;
mod swap;
mod trees;

use std::fmt;
use std::io;
use std::ops::Range;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use tamga_platform::disk::{Disk, Open};

use tamga_proof::checkpoint::CheckpointVerifyError;
use tamga_proof::entry::Entry;
use tamga_proof::ids::Digest;
use tamga_proof::note::SignedNote;
use tamga_proof::submission::confidential_digest;
use tamga_proof::tree::{LeafIndex, TilePath, TreeHead, TreeSize};
use tamga_proof::trust::{Trust, signers_of};

use super::confidential::{remove_bodies, write_erased};
use super::error::StoreError;
use super::fsck::fsck;
use super::layout::Folders;
use super::recovery::list_segments;
use super::types::{FsckReport, LogPosition};
use super::{Options, Store};

use self::peers::PeerFetcher;
use self::segment::EntryRepairer;

pub(super) use self::swap::{refuse_unfinished, sweep};

/// A peer's response for one leaf.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct PeerEntry {
    /// The entry's bytes.
    pub entry: Vec<u8>,
    /// The entry's confidential body. It is empty if there is none or the peer has erased it.
    pub body: Vec<u8>,
}

/// Selects one of the ledger's two Merkle trees.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum TreeName {
    /// The SHA-256 tree (RFC 6962).
    Sha256,
    /// The keyed BLAKE3 tree.
    Blake3,
}

/// A source of replacement data. Nothing that it returns is trusted.
pub trait Peers {
    /// Returns the peers' names, in the order in which they should be queried.
    fn names(&self) -> Vec<String>;

    /// Fetches a tile from a peer.
    ///
    /// # Errors
    /// A human-readable reason if the request fails.
    fn tile(&self, peer: usize, tree: TreeName, path: &TilePath) -> Result<Vec<u8>, String>;

    /// Fetches between 1 and `count` entries, starting at `first`.
    ///
    /// # Errors
    /// A human-readable reason if the request fails.
    fn entries(&self, peer: usize, first: LeafIndex, count: u64) -> Result<Vec<PeerEntry>, String>;

    /// Fetches the published checkpoints whose sizes are in `sizes`, smallest first. Only one request is made, so the
    /// result may cover just the start of the range.
    ///
    /// # Errors
    /// A human-readable reason if the request fails.
    fn checkpoints(&self, peer: usize, sizes: Range<TreeSize>) -> Result<Vec<String>, String>;

    /// Fetches the peer's newest published checkpoint.
    ///
    /// # Errors
    /// A human-readable reason if the request fails.
    fn newest(&self, peer: usize) -> Result<String, String>;
}

/// A published checkpoint whose cosignatures have been verified.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct ProvenHead {
    /// The checkpoint's size and roots.
    pub head: TreeHead,
    /// The time of the checkpoint's latest cosignature, in Unix milliseconds.
    pub time_ms: u64,
}

/// The class and digest that an entry declares for its confidential body.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct BodyClaim {
    /// The body's confidentiality class.
    pub class: u8,
    /// The body's digest.
    pub digest: Digest,
}

/// Verifies checkpoints and bodies during a repair. [`Trust`] implements this for a real ledger.
pub trait Proofs {
    /// Verifies a published checkpoint.
    ///
    /// # Errors
    /// A human-readable reason if the note is not a valid published checkpoint.
    fn checkpoint(&self, note: &str) -> Result<ProvenHead, String>;

    /// Returns whether a rejected checkpoint might be valid under governance decisions that this node has not seen. If
    /// so, it is not evidence that the peer lied.
    fn may_lack_decisions(&self, _note: &str) -> bool {
        false
    }

    /// Returns the class and digest that a verified entry declares for its confidential body, if it has one.
    fn body_claim(&self, entry: &[u8]) -> Option<BodyClaim>;

    /// Returns whether `body` has the digest that its entry declares in `claim`.
    fn is_body(&self, claim: &BodyClaim, body: &[u8]) -> bool {
        confidential_digest(body) == claim.digest
    }
}

impl Proofs for Trust {
    fn checkpoint(&self, note: &str) -> Result<ProvenHead, String> {
        let verified = self.verify_checkpoint(note.as_bytes()).map_err(|error| error.to_string())?;
        let newest = verified.cosignatures().iter().map(|cosignature| cosignature.time_s).max();
        let time_ms = newest.unwrap_or_default().saturating_mul(1000);
        Ok(ProvenHead { head: verified.checkpoint().head(), time_ms })
    }

    fn may_lack_decisions(&self, note: &str) -> bool {
        match self.verify_checkpoint(note.as_bytes()) {
            // It may have been cosigned by different cosigners, or published with a newer log key.
            Err(CheckpointVerifyError::NoQuorum { .. } | CheckpointVerifyError::NoLogSignature { .. }) => true,
            // A newer key can have the same name and hash as a known one, so its valid signature would look like an
            // invalid one by the known key. If the text had been altered, however, no known key's signature would
            // verify.
            Err(CheckpointVerifyError::BadSignature { .. }) => {
                SignedNote::from_bytes(note.as_bytes()).is_ok_and(|note| !signers_of(self, &note).is_empty())
            }
            _ => false,
        }
    }

    fn body_claim(&self, entry: &[u8]) -> Option<BodyClaim> {
        let (class, digest) = super::stored_body(&Entry::from_bytes(entry).ok()?)?;
        Some(BodyClaim { class: class as u8, digest })
    }
}

/// A step of a repair, for progress bars.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum RepairStep {
    /// The first pass, which reads and checks every byte of the ledger.
    Checking,
    /// A segment is being checked and, if damaged, rebuilt. The fields are the segment's number and the total number of
    /// segments.
    Segment(u32, u32),
    /// The number of leaves fetched from peers so far.
    Fetched(u64),
    /// The two Merkle trees are being recomputed. The value is the number of leaves processed so far.
    Trees(u64),
    /// The final pass, which checks every byte again after the repair.
    CheckingAgain,
}

/// The inputs to a repair.
pub struct Job<'a> {
    /// The disk that holds the ledger.
    pub disk: &'a Arc<dyn Disk>,
    /// The ledger's folder. The caller must hold its lock.
    pub folder: &'a Path,
    /// The folder to which the repair moves the damaged original files. It must be on the same file system as the
    /// ledger, and must not be used for anything else.
    pub quarantine: &'a Path,
    /// The peers to fetch data from.
    pub peers: &'a dyn Peers,
    /// Verifies the checkpoints and confidential bodies that the repair uses.
    pub proofs: &'a dyn Proofs,
    /// A callback that checks whether the Raft log can be replayed from just after the given position (`None` means
    /// from the start). It returns an error message if that part of the log is incomplete or damaged.
    pub can_apply_again: &'a dyn Fn(Option<LogPosition>) -> Result<(), String>,
    /// Whether the repair may erase a class of confidential bodies if every peer has erased one that it needs. Set this
    /// only when no more bodies will be appended.
    pub may_erase: bool,
    /// Called at each step, to report progress.
    pub progress: &'a dyn Fn(RepairStep),
}

impl fmt::Debug for Job<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Job").field("folder", &self.folder).finish_non_exhaustive()
    }
}

/// The reason why a peer's response was not used.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Refusal {
    /// The name of the peer that gave the response.
    pub peer: String,
    /// A description of what the peer was asked for.
    pub asked: String,
    /// Whether the response was provably false, rather than missing or impossible to verify here.
    pub forged: bool,
    /// A description of what was wrong with the peer's response.
    pub what: String,
}

impl fmt::Display for Refusal {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let verdict = if self.forged { "answered falsely" } else { "did not help" };
        write!(f, "{} {verdict} when asked for {}: {}", self.peer, self.asked, self.what)
    }
}

/// A summary of a completed repair.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct RepairSummary {
    /// The checkpoint that the data was verified against, if one was needed.
    pub proven_by: Option<TreeHead>,
    /// The files that were rebuilt, each with a description of what was done.
    pub files: Vec<(PathBuf, String)>,
    /// The number of leaves fetched from peers.
    pub leaves_fetched: u64,
    /// The number of confidential bodies fetched from peers.
    pub bodies_fetched: u64,
    /// The number of tiles recomputed.
    pub tiles: u64,
    /// The ledger's new size if the repair truncated it, or else `None`. The removed entries are later replayed from
    /// the Raft log.
    pub cut_to: Option<u64>,
    /// The responses from peers that the repair discarded.
    pub refusals: Vec<Refusal>,
    /// The report of the final check, which found no faults.
    pub report: FsckReport,
}

/// The reason why a ledger was not repaired. Nothing has been changed unless the variant says otherwise.
#[derive(Debug, thiserror::Error, tamga_message::ToMessage)]
#[error_code("repair")]
pub enum RepairError {
    /// A file cannot be read or written.
    #[error(transparent)]
    Store(#[from] StoreError),
    /// No peer supplied the required data.
    #[error("no peer can provide {asked}: {}", reasons(.refusals))]
    NoPeer {
        /// A description of the data that no peer supplied.
        asked: String,
        /// Why each peer failed to supply the required data.
        refusals: Vec<Refusal>,
    },
    /// Entries are damaged, and there is no published checkpoint to verify replacements against.
    #[error(
        "entries are damaged, and neither this node's archive nor a peer has a published checkpoint to verify them \
         against"
    )]
    NothingPublished,
    /// Neither the peers nor the Raft log can replace the damaged data. Either no published checkpoint covers the
    /// damaged entries, or the end of the last segment is missing.
    #[error(
        "the ledger is damaged at entry {leaf} in a way that other nodes cannot repair (the latest published \
         checkpoint has size {proven}), and it cannot be truncated there: {why}. Rebuild this node under a new node id"
    )]
    BeyondProof {
        /// First damaged leaf.
        leaf: u64,
        /// The number of entries that the newest published checkpoint covers.
        proven: u64,
        /// Why the entries from the damaged leaf onwards cannot be reapplied from the Raft log.
        why: String,
    },
    /// A damaged file held information that no other node has. This error is currently never returned: the only such
    /// files are the markers of erased confidential bodies, and those can be rebuilt locally.
    #[error("{path} is damaged, and no other node has its contents: {what}")]
    OwnDecision {
        /// The damaged file.
        path: PathBuf,
        /// Advice for the operator.
        what: String,
    },
    /// The final check still found faults. The repairs that were made are kept.
    #[error("damage remains after the repair (errors: {}); the first: {}", .0.faults_total, first(.0))]
    FaultsLeft(Box<FsckReport>),
}

fn reasons(refusals: &[Refusal]) -> String {
    if refusals.is_empty() {
        return "there is none to ask".to_owned();
    }
    refusals.iter().map(ToString::to_string).collect::<Vec<_>>().join("; ")
}

/// The disk block size, in bytes. A disk loses data in whole blocks.
const BLOCK_BYTES: usize = 4096;

/// Reads a whole file of at most `max` bytes, and reports whether all of it was readable. Unreadable blocks are filled
/// with zeros, and so are handled like any other damage.
fn read_around(disk: &Arc<dyn Disk>, path: &Path, max: u64) -> io::Result<(Vec<u8>, bool)> {
    use io::ErrorKind::{InvalidData, NotFound, PermissionDenied};
    match disk.read(path, max) {
        Ok(bytes) => return Ok((bytes, true)),
        Err(error) if matches!(error.kind(), InvalidData | NotFound | PermissionDenied) => return Err(error),
        Err(_) => {}
    }
    let file = disk.open(path, Open::Read)?;
    let mut bytes = vec![0; usize::try_from(file.len()?).map_err(io::Error::other)?];
    let mut at = 0;
    for block in bytes.chunks_mut(BLOCK_BYTES) {
        if file.read_exact_at(block, at).is_err() {
            block.fill(0);
        }
        at += BLOCK_BYTES as u64;
    }
    Ok((bytes, false))
}

fn first(report: &FsckReport) -> String {
    report.faults.first().map(ToString::to_string).unwrap_or_default()
}

/// Finds the newest verified checkpoint in this node's archive or on any peer. Also returns the reasons why any peer
/// responses were discarded.
///
/// # Errors
/// [`RepairError::Store`] if the archive cannot be read.
pub fn newest_proof(job: &Job<'_>) -> Result<(Option<ProvenHead>, Vec<Refusal>), RepairError> {
    let mut fetcher = PeerFetcher::new(job);
    let found = fetch_newest_checkpoints(job, &mut fetcher)?;
    Ok((newest(&found), fetcher.into_refusals()))
}

/// Returns the newest verified checkpoint held by this node and by each of its peers.
fn fetch_newest_checkpoints(job: &Job<'_>, fetcher: &mut PeerFetcher<'_>) -> Result<Vec<ProvenHead>, RepairError> {
    let own = archive::newest_own(job)?;
    Ok(own.into_iter().chain(fetcher.newest(job.proofs)).collect())
}

fn newest(found: &[ProvenHead]) -> Option<ProvenHead> {
    found.iter().copied().max_by_key(|proven| proven.head.size)
}

/// Repairs a ledger in place, by running [`examine`] and then [`repair_faults`].
///
/// # Errors
/// Any [`RepairError`] from either step.
pub fn repair(job: &Job<'_>) -> Result<RepairSummary, RepairError> {
    repair_faults(job, &examine(job)?)
}

/// Finishes any interrupted repair, then checks the ledger and reports all damage. If a repair was interrupted, the
/// report lists that as a fault too.
///
/// # Errors
/// [`RepairError::Store`] if a file operation fails.
pub fn examine(job: &Job<'_>) -> Result<FsckReport, RepairError> {
    let folders = Folders::new(job.folder);
    let interrupted = refuse_unfinished(job.disk, &folders).err().and_then(|error| error.damage());
    swap::resume(job.disk, &folders, job.quarantine)?;
    sweep(job.disk, &folders)?;
    (job.progress)(RepairStep::Checking);
    let mut found = fsck(job.disk, job.folder)?;
    if let Some(fault) = interrupted {
        found.faults.insert(0, fault);
        found.faults_total += 1;
    }
    Ok(found)
}

/// Repairs the damage that [`examine`] has just found.
///
/// # Errors
/// A [`RepairError`] if the damage cannot be repaired or a file operation fails.
pub fn repair_faults(job: &Job<'_>, found: &FsckReport) -> Result<RepairSummary, RepairError> {
    let folders = Folders::new(job.folder);
    let mut fetcher = PeerFetcher::new(job);
    let published = fetch_newest_checkpoints(job, &mut fetcher)?;
    let mut work = RepairRun {
        job,
        folders,
        fetcher,
        published,
        files: Vec::new(),
        bodies_fetched: 0,
        tiles: 0,
        cut_to: None,
        erased: Vec::new(),
    };
    if work.concerns_entries(found) {
        work.entries(false)?;
    }
    // If every checksum is valid but the roots are not the published ones, entries have been substituted.
    if !work.trees()? {
        work.entries(true)?;
        if !work.trees()? {
            let what = "the entries do not hash to the published roots, although each was proven".to_owned();
            return Err(StoreError::damaged(job.folder, 0, None, what).into());
        }
    }
    work.archive()?;
    if found.is_clean() && work.files.is_empty() && work.tiles == 0 {
        return Ok(work.done(found.clone()));
    }
    (job.progress)(RepairStep::CheckingAgain);
    let report = fsck(job.disk, job.folder)?;
    if !report.is_clean() {
        return Err(RepairError::FaultsLeft(Box::new(report)));
    }
    for class in &work.erased {
        // This starts a new segment, so that the mark covers only closed ones, as after any other erasure.
        Store::open(Arc::clone(job.disk), job.folder, Options::default())?.0.erase_confidential(*class)?;
    }
    Ok(work.done(report))
}

/// The state of a repair in progress.
struct RepairRun<'a> {
    job: &'a Job<'a>,
    folders: Folders,
    fetcher: PeerFetcher<'a>,
    published: Vec<ProvenHead>,
    files: Vec<(PathBuf, String)>,
    bodies_fetched: u64,
    tiles: u64,
    cut_to: Option<u64>,
    /// The classes of confidential bodies that this repair has erased.
    erased: Vec<u8>,
}

impl RepairRun<'_> {
    /// Returns whether the report shows damage to entries or confidential bodies, as opposed to derived data such as
    /// tiles. Also returns `true` if the report's list of faults was truncated, because it might omit such damage.
    fn concerns_entries(&self, report: &FsckReport) -> bool {
        // A fault for the journal can be ignored, because that repair has now been finished.
        let derived = [self.folders.tiles(), self.folders.checkpoints(), swap::journal(&self.folders)];
        let index = |path: &Path| path.extension().is_some_and(|extension| extension == "idx");
        let concerns = |path: &Path| !derived.iter().any(|folder| path.starts_with(folder)) && !index(path);
        report.faults_total > report.faults.len() as u64 || report.faults.iter().any(|fault| concerns(&fault.path))
    }

    fn entries(&mut self, all: bool) -> Result<(), RepairError> {
        let changed = match newest(&self.published) {
            Some(ProvenHead { head, .. }) => {
                EntryRepairer::new(self.job, &self.folders, &mut self.fetcher, head, all).and_then(EntryRepairer::run)
            }
            None => Err(RepairError::NothingPublished),
        };
        if let Some(class) = self.fetcher.erased_everywhere.take()
            && self.job.may_erase
            && !self.erased.contains(&class)
        {
            self.erase(class)?;
            return self.entries(all);
        }
        let changed = changed.map_err(|error| self.fetcher.make_retryable(error))?;
        self.bodies_fetched += changed.bodies_fetched;
        self.cut_to = changed.cut_to.or(self.cut_to);
        self.files.extend(changed.files);
        Ok(())
    }

    /// Erases a class of confidential bodies from a ledger that cannot be opened yet.
    fn erase(&mut self, class: u8) -> Result<(), StoreError> {
        let disk = self.job.disk;
        // The failed attempt may have staged files of this class.
        sweep(disk, &self.folders)?;
        write_erased(disk, &self.folders, class, list_segments(disk, &self.folders)?)?;
        remove_bodies(disk, &self.folders, class, |_| true)?;
        self.erased.push(class);
        self.files.push((self.folders.class(class), "erased, because every peer has erased these bodies".to_owned()));
        Ok(())
    }

    /// Recomputes both Merkle trees. Returns `false` if their roots do not match the published checkpoints.
    fn trees(&mut self) -> Result<bool, RepairError> {
        let done = {
            let heads: Vec<TreeHead> = self.published.iter().map(|proven| proven.head).collect();
            trees::rebuild(self.job, &self.folders, &heads)?
        };
        self.tiles += done.tiles;
        self.files.extend(done.files);
        Ok(done.roots_agree)
    }

    fn archive(&mut self) -> Result<(), RepairError> {
        self.files.extend(archive::repair(self.job, &self.folders, &mut self.fetcher)?);
        Ok(())
    }

    fn done(self, report: FsckReport) -> RepairSummary {
        RepairSummary {
            proven_by: newest(&self.published).map(|proven| proven.head),
            files: self.files,
            leaves_fetched: self.fetcher.leaves,
            bodies_fetched: self.bodies_fetched,
            tiles: self.tiles,
            cut_to: self.cut_to,
            refusals: self.fetcher.into_refusals(),
            report,
        }
    }
}
