//! Detects that this node is running but cannot do its work.
//!
//! | stall | sign | limit | this node |
//! |---|---|---|---|
//! | [`Stall::Disk`] | a small write and sync, made once a second, does not return | 3 s | gives up leadership |
//! | [`Stall::Apply`] | entries are committed, and none of them is applied | 6 s | gives up leadership |
//! | [`Stall::Unreachable`] | most voters answer this node's calls but do not call it | 5 s | gives up leadership |
//! | [`Stall::NoQuorum`] | the log does not advance, and no leader confirms that it has a quorum | 5 s | |
//! | [`Stall::Behind`] | two peers have entries that this node lacks | 10 s | |
//!
//! A stalled node is not ready. Each sign but the last is a complete lack of progress, so a node that is only slow or
//! busy does not stall while it keeps up. A stalled leader keeps sequencing until a fit successor takes over, so the
//! cluster still has a leader if every node stalls at once.
//!
//! Stalled publication is detected here too. It only puts a warning on the pages, because the node still takes records.

use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use tamga_consensus::{Consensus, LogPosition, Status};
use tamga_platform::blocking::BlockingExt as _;
use tamga_platform::disk::Open;
use tamga_platform::planted;
use tamga_site::NodeWarning;
use tokio::time::{Instant, sleep, timeout};

use crate::roster::members::Members;
use crate::shared::context::Context;
use crate::shared::ledger::Ledger;
use crate::shared::stall::Stall;

/// How often the node checks whether it has stalled.
const TICK: Duration = Duration::from_millis(250);
/// The pause between consecutive probes. It applies to both the disk probe and the quorum probe.
const PROBE_PAUSE: Duration = Duration::from_secs(1);
/// The disk counts as stalled if no test write finishes within this time. The limit is the pause between test writes,
/// plus three seconds for one sync.
const DISK_LIMIT: Duration = Duration::from_secs(4);
/// The node counts as stalled if applying one batch takes this long. The limit is generous because closing a ledger
/// segment takes several consecutive syncs.
const APPLY_LIMIT: Duration = Duration::from_secs(6);
/// How long the node may go without evidence of a Raft quorum before it counts as stalled. An ordinary leader election
/// finishes within this limit.
const QUORUM_LIMIT: Duration = Duration::from_secs(5);
/// The longest expected gap between calls from a peer that can reach this node. Nodes announce themselves every two
/// seconds.
const RECENT_CALL: Duration = Duration::from_secs(3);
/// How long the leader's word that it has a quorum saves a probe. It comes with the reply to each announcement.
const QUORUM_NEWS_LASTS: Duration = Duration::from_millis(2_500);
/// How long this node tolerates one-way connectivity, in which most Raft voters answer its calls but never call it.
/// After this time plus `RECENT_CALL`, the node assumes that it is unreachable.
const ONE_SIDED_LIMIT: Duration = Duration::from_secs(2);
/// How long entries may wait without any checkpoint being published. The alert `TamgaNothingPublished` uses the same.
const PUBLICATION_LIMIT: Duration = Duration::from_secs(30);

/// Returns why a node's pages may be out of date, if it knows a reason.
pub(super) fn find_warning(ledger: &Ledger) -> Option<NodeWarning> {
    let context = &ledger.context;
    if context.removed.load(Ordering::Relaxed) {
        Some(NodeWarning::Removed)
    } else if context.stall().is_some() {
        Some(NodeWarning::CutOff)
    } else {
        ledger.is_publication_stalled.load(Ordering::Relaxed).then_some(NodeWarning::NotPublishing)
    }
}

/// Measures how long a value has stayed the same although it was expected to change.
///
/// It counts timer ticks instead of reading the clock, so it ignores any time during which the process was suspended.
#[derive(Debug, Default)]
struct Standstill<T> {
    value: T,
    lasted: Duration,
}

impl<T: PartialEq> Standstill<T> {
    fn tick(&mut self, value: T, change_expected: bool) -> Duration {
        self.lasted = if change_expected && value == self.value { self.lasted + TICK } else { Duration::ZERO };
        self.value = value;
        self.lasted
    }
}

/// The last committed and the last applied position in this node's Raft log.
type LogProgress = (Option<LogPosition>, Option<LogPosition>);

const fn log_progress(status: &Status) -> LogProgress {
    (status.committed, status.applied)
}

/// The observations from one periodic health check.
#[derive(Debug, Clone, Copy, Default)]
struct HealthSample {
    disk_probes: u64,
    quorum_probes: u64,
    /// When the leader last said that it has a quorum.
    quorum_at: Option<Instant>,
    log: LogProgress,
    /// Whether this node is installing a snapshot or has a full disk. In either case, its Raft log is not expected to
    /// advance.
    paused: bool,
    /// Whether connections work in only one direction: most Raft voters answer this node's calls, but never call this
    /// node.
    one_sided: bool,
    /// Whether this node lacks entries that the others have had for some time.
    trails_peers: bool,
}

/// Detects from periodic health samples that the node has stalled.
#[derive(Debug, Default)]
struct Detector {
    disk: Standstill<u64>,
    apply: Standstill<Option<LogPosition>>,
    callers: Standstill<()>,
    quorum: Standstill<(LogProgress, u64, Option<Instant>)>,
}

impl Detector {
    /// Adds a health sample and returns the detected stall, if any. If several kinds of stall are detected, returns the
    /// one closest to the root cause. For example, a hung disk soon causes the other kinds too.
    fn tick(&mut self, sample: HealthSample) -> Option<Stall> {
        let (committed, applied) = sample.log;
        let behind = applied < committed && !sample.paused;
        let quorum = (sample.log, sample.quorum_probes, sample.quorum_at);
        let signs = [
            (Stall::Disk, self.disk.tick(sample.disk_probes, true) >= DISK_LIMIT),
            (Stall::Apply, self.apply.tick(applied, behind) >= APPLY_LIMIT),
            (Stall::Unreachable, self.callers.tick((), sample.one_sided) >= ONE_SIDED_LIMIT),
            (Stall::NoQuorum, self.quorum.tick(quorum, !behind && !sample.paused) >= QUORUM_LIMIT),
            (Stall::Behind, sample.trails_peers),
        ];
        signs.into_iter().find_map(|(stall, seen)| seen.then_some(stall))
    }
}

/// Monitors the node for stalls, and records the result in [`Context::stall`].
#[derive(Debug)]
pub(crate) struct HealthMonitor {
    context: Arc<Context>,
    members: Arc<Members>,
    /// The number of test writes to the disk that have finished.
    disk_probes: AtomicU64,
    /// The number of test reads that a Raft quorum has confirmed.
    quorum_probes: AtomicU64,
}

impl HealthMonitor {
    pub(crate) fn new(members: Arc<Members>) -> Self {
        let context = Arc::clone(&members.context);
        Self { context, members, disk_probes: AtomicU64::new(0), quorum_probes: AtomicU64::new(0) }
    }

    /// Monitors the node's health until the node stops.
    pub(crate) async fn run(self: Arc<Self>, consensus: Consensus) {
        let watch = async {
            tokio::select! {
                () = self.detect(&consensus) => {}
                () = self.probe_quorum(&consensus) => {}
                () = self.context.stopped() => {}
            }
        };
        // The disk probe is never cancelled: nothing may write to the folder once the node has stopped.
        tokio::join!(watch, self.probe_disk());
    }

    async fn detect(&self, consensus: &Consensus) {
        let mut detector = Detector::default();
        let mut publication = Standstill::default();
        let ledger = &self.members.ledger;
        loop {
            sleep(TICK).await;
            let published = ledger.published.borrow().as_ref().map_or(0, |latest| latest.checkpoint.size.get());
            let waited = publication.tick(published, ledger.store.size().get() > published);
            ledger.is_publication_stalled.store(waited >= PUBLICATION_LIMIT, Ordering::Relaxed);
            let peers = self.members.peers.ids().into_iter();
            let announced = peers.filter_map(|peer| Some(self.members.peer_status.fresh(peer)?.applied_size));
            self.members.lag.record(ledger.store.size().get(), announced.collect());
            let stall = detector.tick(self.sample(&consensus.status())).filter(|_| !planted::is("stall-unnoticed"));
            if !self.context.stall.send_if_modified(|known| std::mem::replace(known, stall) != stall) {
                continue;
            }
            match stall {
                Some(stall) => tracing::warn!("this node is not ready: {stall}"),
                None => tracing::info!("this node is making progress again"),
            }
        }
    }

    fn sample(&self, status: &Status) -> HealthSample {
        let peers = &self.members.peer_status;
        let most_answer = Members::is_majority_with_self(status, |node| peers.heard_within(node, RECENT_CALL));
        let most_call = Members::is_majority_with_self(status, |node| peers.called_within(node, RECENT_CALL));
        HealthSample {
            disk_probes: self.disk_probes.load(Ordering::Relaxed),
            quorum_probes: self.quorum_probes.load(Ordering::Relaxed),
            quorum_at: peers.quorum_at(),
            log: log_progress(status),
            paused: status.installing.is_some() || status.disk_full,
            one_sided: most_answer && !most_call && !planted::is("unreachable-leader-stays"),
            trails_peers: self.members.lag.is_behind(),
        }
    }

    /// Tests the disk by writing and syncing one byte of the data folder's lock file. The file's contents are never
    /// used.
    async fn probe_disk(&self) {
        loop {
            tokio::select! {
                () = sleep(PROBE_PAUSE) => {}
                () = self.context.stopped() => return,
            }
            let disk = Arc::clone(&self.context.deps.disk);
            let path = self.context.data_dir.join("LOCK");
            let probe = self.context.deps.blocking.run(move || {
                let file = disk.open(&path, Open::ReadWrite)?;
                file.write_all_at(b"\n", 0)?;
                file.sync_data()
            });
            // An error is an answer too. Full and failing disks are handled where data is written.
            if let Err(error) = probe.await {
                tracing::debug!(%error, "the disk probe failed");
            }
            self.disk_probes.fetch_add(1, Ordering::Relaxed);
        }
    }

    /// Checks that the cluster has a quorum by asking the leader whenever the Raft log is idle. A log that is advancing
    /// already proves that there is a quorum, and so does a recent word from the leader.
    async fn probe_quorum(&self, consensus: &Consensus) {
        loop {
            let before = log_progress(&consensus.status());
            sleep(PROBE_PAUSE).await;
            if log_progress(&consensus.status()) == before
                && self.members.peer_status.quorum_at().is_none_or(|at| at.elapsed() >= QUORUM_NEWS_LASTS)
                && timeout(self.context.tuning.peer_timeout, consensus.confirm_leader()).await == Ok(true)
            {
                self.quorum_probes.fetch_add(1, Ordering::Relaxed);
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use tamga_consensus::NodeId;

    use super::*;

    const fn at(index: u64) -> Option<LogPosition> {
        Some(LogPosition { term: 1, leader: NodeId(1), index })
    }

    /// Returns the health sample of an idle, healthy node at the given tick.
    fn idle(tick: u64) -> HealthSample {
        HealthSample { disk_probes: tick / 4, quorum_probes: tick / 4, log: (at(7), at(7)), ..HealthSample::default() }
    }

    /// Simulates one minute of health samples. Returns the first stall that is detected, and the number of seconds that
    /// had elapsed by then.
    fn first_stall(sample: impl Fn(u64) -> HealthSample) -> Option<(Stall, u64)> {
        let mut detector = Detector::default();
        (1..=240).find_map(|tick| Some((detector.tick(sample(tick))?, tick / 4)))
    }

    #[test]
    fn each_lack_of_progress_is_reported_with_its_cause() {
        let hung = |_| HealthSample { log: (at(9), at(7)), ..HealthSample::default() };
        assert_eq!(first_stall(hung), Some((Stall::Disk, 4)));
        let stuck = |tick| HealthSample { log: (at(9), at(7)), quorum_probes: 0, ..idle(tick) };
        assert_eq!(first_stall(stuck), Some((Stall::Apply, 6)));
        assert_eq!(first_stall(|tick| HealthSample { one_sided: true, ..idle(tick) }), Some((Stall::Unreachable, 2)));
        assert_eq!(first_stall(|tick| HealthSample { quorum_probes: 0, ..idle(tick) }), Some((Stall::NoQuorum, 5)));
        assert_eq!(first_stall(|tick| HealthSample { trails_peers: true, ..idle(tick) }), Some((Stall::Behind, 0)));
    }

    #[test]
    fn a_node_that_is_idle_slow_or_installing_a_snapshot_does_not_stall() {
        assert_eq!(first_stall(idle), None);
        // Each sync takes 2.5 s and each batch 5 s, and the backlog keeps growing.
        let slow =
            |tick| HealthSample { disk_probes: tick / 14, log: (at(tick), at(tick / 20)), ..HealthSample::default() };
        assert_eq!(first_stall(slow), None);
        let installing = |tick| HealthSample { log: (at(900), at(7)), quorum_probes: 0, paused: true, ..idle(tick) };
        assert_eq!(first_stall(installing), None);
        let began = Instant::now();
        let reassured = |tick| {
            let quorum_at = Some(began + Duration::from_secs(tick / 8));
            HealthSample { quorum_probes: 0, quorum_at, ..idle(tick) }
        };
        assert_eq!(first_stall(reassured), None);
    }

    #[test]
    fn a_stall_ends_with_the_first_progress() {
        let mut detector = Detector::default();
        let hung = |tick| HealthSample { disk_probes: 0, ..idle(tick) };
        assert_eq!((1..=40).map(|tick| detector.tick(hung(tick))).last(), Some(Some(Stall::Disk)));
        assert_eq!(detector.tick(idle(41)), None);
    }
}
