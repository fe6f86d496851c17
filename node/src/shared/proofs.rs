//! Verifies cell proofs outside the lock of the judging state, once on each node.
//!
//! A proof takes as long as a thousand signatures, and records are judged in order. To keep proofs from delaying
//! identifications, they wait before the log and not in it:
//!
//! - The node that receives a proof, and then the leader, verify it on a single thread before it is sequenced. No proof
//!   therefore enters the log faster than a follower can verify it, and the leader's apply never waits for one.
//! - While identifications arrive, that thread rests for as long as it works.
//! - Other nodes verify a proof as soon as it is appended to their log. An identification right behind it waits there
//!   for that one verification.

use std::collections::VecDeque;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use parking_lot::Mutex;
use tamga_ledger::submission::{Authentic, Content};
use tamga_platform::blocking::{BlockingExecutor, BlockingExt as _};
use tokio::sync::Semaphore;
use tokio::time::{Instant, sleep_until};

use super::verify::SubmissionDigest;

/// The number of proofs that a node may hold between verifying them at admission and applying them.
pub(crate) const SLOTS: usize = 4;
/// The number of recent proofs whose results are kept. It is large enough for all proofs that have been admitted but
/// not yet applied.
const RECENT_MAX: usize = 48;
/// The number of threads that verify cell proofs that are already in the Raft log.
const SEQUENCED_THREADS: usize = 2;
/// The longest that the verifying thread rests after a cell proof. Long rests would delay proofs on their way into the
/// ledger, and the nodes that promised them would suspect the leader of withholding them.
const REST_MAX: Duration = Duration::from_millis(100);

/// Returns whether a record is a CellProof.
pub(crate) const fn is_cell_proof(authentic: &Authentic) -> bool {
    matches!(authentic.content(), Content::CellProof(..))
}

/// The threads that verify cell proofs, and their recent results.
#[derive(Debug)]
pub(crate) struct ProofVerifier {
    blocking: Arc<dyn BlockingExecutor>,
    /// The recently seen proofs, by digest. Clones of an [`Authentic`] share the result of its verification.
    recent: Mutex<VecDeque<(SubmissionDigest, Arc<Authentic>)>>,
    /// The time until which the verifying thread pauses after checking a cell proof that is not in the Raft log yet.
    /// The lock is held during a verification.
    rests_until: tokio::sync::Mutex<Option<Instant>>,
    sequenced_threads: Semaphore,
    identifications: AtomicU64,
}

impl ProofVerifier {
    pub(crate) fn new(blocking: Arc<dyn BlockingExecutor>) -> Self {
        Self {
            blocking,
            recent: Mutex::default(),
            rests_until: tokio::sync::Mutex::default(),
            sequenced_threads: Semaphore::new(SEQUENCED_THREADS),
            identifications: AtomicU64::new(0),
        }
    }

    /// Notes that identifications are arriving, so that proof verification pauses to leave CPU time for them.
    pub(crate) fn note_identifications(&self) {
        self.identifications.fetch_add(1, Ordering::Relaxed);
    }

    /// Returns a shared instance of this cell proof. All components use the same instance, so the proof is only
    /// verified once.
    pub(crate) fn share(&self, digest: SubmissionDigest, proof: Authentic) -> Arc<Authentic> {
        let mut recent = self.recent.lock();
        if let Some((_, shared)) = recent.iter().find(|(known, _)| *known == digest) {
            return Arc::clone(shared);
        }
        if recent.len() >= RECENT_MAX {
            recent.pop_front();
        }
        let shared = Arc::new(proof);
        recent.push_back((digest, Arc::clone(&shared)));
        shared
    }

    /// Verifies a cell proof that is not in the Raft log yet, and returns whether it is valid. Such proofs are verified
    /// one at a time, in order of arrival.
    ///
    /// Call this from a task that no client can cancel. Otherwise the next proof would start while this one still runs.
    pub(crate) async fn verify_unsequenced(&self, proof: Arc<Authentic>) -> bool {
        let mut rests_until = self.rests_until.lock().await;
        if let Some(until) = rests_until.take() {
            sleep_until(until).await;
        }
        let identifications = self.identifications.load(Ordering::Relaxed);
        let started = Instant::now();
        let is_valid = self.verify(proof, "unsequenced").await;
        if self.identifications.load(Ordering::Relaxed) != identifications {
            *rests_until = Some(Instant::now() + started.elapsed().min(REST_MAX));
        }
        is_valid
    }

    /// Verifies a cell proof that is in the Raft log, so that the result is ready when the proof is applied.
    pub(crate) async fn verify_sequenced(&self, proof: Arc<Authentic>) {
        let _thread = self.sequenced_threads.acquire().await;
        self.verify(proof, "sequenced").await;
    }

    async fn verify(&self, proof: Arc<Authentic>, stage: &'static str) -> bool {
        let started = Instant::now();
        let is_valid = self.blocking.run(move || proof.verify_proof()).await == Some(true);
        metrics::histogram!("tamga_proof_seconds", "stage" => stage).record(started.elapsed());
        is_valid
    }
}
