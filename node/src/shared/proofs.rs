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
//!
//! When no identification has arrived for a while, proofs are verified in small batches, which is cheaper. The first
//! identification after such a pause can wait for one batch.

use std::collections::VecDeque;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use futures::future::join_all;
use parking_lot::Mutex;
use tamga_ledger::kinds::Content;
use tamga_ledger::remote::ProofCheck;
use tamga_ledger::submission::Authentic;
use tamga_platform::blocking::{BlockingExecutor, BlockingExt as _};
use tokio::sync::Semaphore;
use tokio::time::{Instant, sleep_until};

use super::verify::SubmissionDigest;

/// The limit on how many submitted cell proofs a node holds that are verified but not yet applied to the ledger.
pub(crate) const SLOTS: usize = 4;
/// The number of recent proofs whose results are kept. It is large enough for all proofs that have been admitted but
/// not yet applied.
const RECENT_MAX: usize = 48;
/// The number of threads that verify cell proofs that are already in the Raft log.
const SEQUENCED_THREADS: usize = 2;
/// The maximum pause that the verifying thread takes after a cell proof. Longer pauses would keep proofs out of the
/// ledger for so long that the nodes that promised them would suspect the leader of withholding them.
const REST_MAX: Duration = Duration::from_millis(100);
/// The maximum number of cell proofs that are verified as one batch. A larger batch would be only slightly more
/// efficient, and could delay a voter identification for longer.
const BATCH_MAX: usize = 4;
/// Cell proofs are verified in batches only after this much time has passed without a voter identification.
const QUIET_MIN: Duration = Duration::from_secs(10);

/// Returns whether a record is a CellProof.
pub(crate) const fn is_cell_proof(authentic: &Authentic) -> bool {
    matches!(authentic.content(), Content::CellProof(..))
}

/// Returns whether a cell proof is valid, or `None` if it has not been verified yet.
fn cached_result(proof: &Authentic) -> Option<bool> {
    let Content::CellProof(_, check) = proof.content() else { return None };
    check.result()
}

/// The threads that verify cell proofs, and their recent results.
#[derive(Debug)]
pub(crate) struct ProofVerifier {
    blocking: Arc<dyn BlockingExecutor>,
    /// Recently seen cell proofs, keyed by digest. Clones of an [`Authentic`] share one verification result, so a proof
    /// in this list is not verified twice.
    recent: Mutex<VecDeque<(SubmissionDigest, Arc<Authentic>)>>,
    /// The time at which the verifying thread may resume. The thread pauses after checking a cell proof that is not in
    /// the Raft log yet. This mutex is held for the whole of each verification.
    rests_until: tokio::sync::Mutex<Option<Instant>>,
    /// The cell proofs that are waiting to be verified, in order of arrival. A proof waits here until its task acquires
    /// the `rests_until` lock.
    waiting: Mutex<Vec<Arc<Authentic>>>,
    sequenced_threads: Semaphore,
    identifications: AtomicU64,
    /// The last observed value of the `identifications` counter, and when that value was first seen. `None` until an
    /// identification arrives.
    last_identification: Mutex<Option<(u64, Instant)>>,
}

impl ProofVerifier {
    pub(crate) fn new(blocking: Arc<dyn BlockingExecutor>) -> Self {
        Self {
            blocking,
            recent: Mutex::default(),
            rests_until: tokio::sync::Mutex::default(),
            waiting: Mutex::default(),
            sequenced_threads: Semaphore::new(SEQUENCED_THREADS),
            identifications: AtomicU64::new(0),
            last_identification: Mutex::default(),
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
    /// on one thread, in order of arrival.
    ///
    /// Call this from a task that no client can cancel. Otherwise a cancellation would let the next verification start
    /// while this one is still running.
    pub(crate) async fn verify_unsequenced(&self, proof: Arc<Authentic>) -> bool {
        if let Some(is_valid) = cached_result(&proof) {
            return is_valid;
        }
        self.waiting.lock().push(Arc::clone(&proof));
        let mut rests_until = self.rests_until.lock().await;
        self.waiting.lock().retain(|other| !Arc::ptr_eq(other, &proof) && cached_result(other).is_none());
        // The proof may have been part of an earlier batch.
        if let Some(is_valid) = cached_result(&proof) {
            return is_valid;
        }
        if let Some(until) = rests_until.take() {
            sleep_until(until).await;
        }
        let identifications = self.identifications.load(Ordering::Relaxed);
        let mut batch = vec![Arc::clone(&proof)];
        let others = self.batch_size() - 1;
        batch.extend(self.waiting.lock().iter().take(others).cloned());
        let started = Instant::now();
        self.verify(batch, "unsequenced").await;
        if self.identifications.load(Ordering::Relaxed) != identifications {
            *rests_until = Some(Instant::now() + started.elapsed().min(REST_MAX));
        }
        cached_result(&proof) == Some(true)
    }

    /// Verifies cell proofs that are in the Raft log, so that the results are ready when the proofs are applied.
    pub(crate) async fn verify_sequenced(&self, mut proofs: Vec<Arc<Authentic>>) {
        proofs.retain(|proof| cached_result(proof).is_none());
        let mut verifications = Vec::new();
        for batch in proofs.chunks(self.batch_size()) {
            let batch = batch.to_vec();
            verifications.push(async move {
                let _thread = self.sequenced_threads.acquire().await;
                self.verify(batch, "sequenced").await;
            });
        }
        join_all(verifications).await;
    }

    /// Returns the current batch size for verifying cell proofs. It drops to one while identifications are arriving.
    fn batch_size(&self) -> usize {
        let count = self.identifications.load(Ordering::Relaxed);
        let mut last = self.last_identification.lock();
        if count != last.map_or(0, |(seen, _)| seen) {
            *last = Some((count, Instant::now()));
        }
        if last.is_some_and(|(_, at)| at.elapsed() < QUIET_MIN) { 1 } else { BATCH_MAX }
    }

    /// Verifies a batch of cell proofs. Each proof caches its own result.
    async fn verify(&self, batch: Vec<Arc<Authentic>>, stage: &'static str) {
        let count = batch.len();
        let started = Instant::now();
        self.blocking.run(move || ProofCheck::verify_batch(&batch.iter().map(Arc::as_ref).collect::<Vec<_>>())).await;
        let seconds_each = started.elapsed().as_secs_f64() / count as f64;
        metrics::histogram!("tamga_proof_seconds", "stage" => stage).record_many(seconds_each, count);
    }
}

#[cfg(test)]
mod tests {
    use tamga_platform::blocking::Inline;
    use tokio::time::sleep;

    use super::*;

    #[tokio::test(start_paused = true)]
    async fn proofs_are_verified_singly_until_identifications_have_paused() {
        let verifier = ProofVerifier::new(Arc::new(Inline));
        assert_eq!(verifier.batch_size(), BATCH_MAX);
        for _ in 0..3 {
            verifier.note_identifications();
            assert_eq!(verifier.batch_size(), 1);
            sleep(QUIET_MIN / 2).await;
            assert_eq!(verifier.batch_size(), 1);
        }
        sleep(QUIET_MIN / 2).await;
        assert_eq!(verifier.batch_size(), BATCH_MAX);
    }
}
