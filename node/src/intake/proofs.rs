//! Admission of cell proofs: a node verifies a proof before it promises the record.
//!
//! ```text
//! room? ─► signatures and all other rules ─► queue: one place a unit ─► slot ─► verified ─► outbox ─► applied
//!   │                                          │ full, or no slot in time          │ invalid
//!   └──────────────────────────────────────────┴─► "busy", with a time to return   └─► refusal; the unit must wait
//! ```
//!
//! Stations wait before they get a promise, because a promise has a deadline. With only a few slots on each node, the
//! leader never has more proofs to verify than it can sequence within seconds. A slot is free again when its proof has
//! been applied. The node measures how long that takes, and derives the queue's length and the retry times from it.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use parking_lot::Mutex;
use tamga_ledger::ids::RecordId;
use tamga_ledger::record::{Kind, Scope, SignedRecord};
use tamga_ledger::submission::Authentic;
use tokio::sync::{OwnedSemaphorePermit, Semaphore};
use tokio::time::{Instant, sleep, timeout_at};

use super::admission::{Intake, OUTBOX_POLL};
use crate::shared::answer::Answer;
use crate::shared::proofs::SLOTS;
use crate::shared::verify::digest;

/// The maximum number of cell proofs that are queued or being verified. Together they use at most 16 MiB, including
/// their parsed forms.
const QUEUED_MAX: usize = 24;
/// The maximum time that a cell proof should wait for a verification slot. The queue only accepts a proof if it can get
/// a slot within this time. The value equals a device's default wait for a verdict.
const QUEUE_WAIT: Duration = Duration::from_secs(2);
/// The lower bound applied to each measured interval between consecutive cell proofs. The upper bound,
/// `SERVICE_INTERVAL_MAX`, keeps an outage from distorting the average interval.
const SERVICE_INTERVAL_MIN: Duration = Duration::from_millis(30);
const SERVICE_INTERVAL_MAX: Duration = Duration::from_secs(1);
/// The overbooking factor: how many retries this node schedules for each cell proof that it has capacity to process.
/// Overbooking works because a station tries every node, so another node usually takes the proof before the retry is
/// due.
const RETURNS_PER_PROOF: u32 = 3;
const RETURN_AFTER_MIN: Duration = Duration::from_millis(500);
const RETURN_AFTER_MAX: Duration = Duration::from_secs(20);
/// How long a unit must wait after its first invalid cell proof. Each further invalid proof doubles the wait.
const BACKOFF_MIN: Duration = Duration::from_secs(2);
const BACKOFF_MAX: Duration = Duration::from_secs(300);

/// The cell proofs that are waiting for verification on this node.
#[derive(Debug)]
pub(crate) struct ProofQueue {
    units: Mutex<UnitQueue>,
    slots: Arc<Semaphore>,
}

#[derive(Debug)]
struct UnitQueue {
    queued: BTreeSet<Scope>,
    /// The duration and end time of each unit's latest back-off. The map cannot grow without bound, because a unit is
    /// only added in response to a submission that is signed with that unit's keys.
    backoffs: BTreeMap<Scope, (Duration, Instant)>,
    /// The retry time that was most recently assigned to a station whose cell proof could not be queued.
    last_return: Option<Instant>,
    /// A moving average of the interval between consecutive cell proofs, measured while all verification slots are in
    /// use.
    service_interval: Duration,
}

impl Default for ProofQueue {
    fn default() -> Self {
        let units = UnitQueue {
            queued: BTreeSet::new(),
            backoffs: BTreeMap::new(),
            last_return: None,
            service_interval: SERVICE_INTERVAL_MIN,
        };
        Self { units: Mutex::new(units), slots: Arc::new(Semaphore::new(SLOTS)) }
    }
}

impl UnitQueue {
    /// Returns whether the queue has no room, or another proof would probably time out before it gets a slot.
    fn is_full(&self) -> bool {
        let waiting = self.queued.len().saturating_sub(SLOTS) as u32;
        self.queued.len() >= QUEUED_MAX || self.service_interval * waiting >= QUEUE_WAIT
    }

    /// Returns how long a station should wait before resending a cell proof that this node is too busy to verify.
    /// Retries are staggered because all stations finish counting at about the same time. If they all retried every
    /// second, receiving their uploads would cost the node more than verifying the proofs.
    fn schedule_return(&mut self) -> Duration {
        let now = Instant::now();
        let after = self.last_return.map_or(Duration::ZERO, |last| last.saturating_duration_since(now));
        let after = (after + self.service_interval / RETURNS_PER_PROOF).clamp(RETURN_AFTER_MIN, RETURN_AFTER_MAX);
        self.last_return = Some(now + after);
        after
    }
}

/// A unit's place in the queue for cell proof verification. Dropping it frees the place.
#[derive(Debug)]
struct QueuePlace {
    queue: Arc<ProofQueue>,
    unit: Scope,
}

impl Drop for QueuePlace {
    fn drop(&mut self) {
        let mut units = self.queue.units.lock();
        units.queued.remove(&self.unit);
        metrics::gauge!("tamga_proofs_queued").set(units.queued.len() as f64);
    }
}

impl QueuePlace {
    fn back_off(&self) {
        let mut units = self.queue.units.lock();
        let pause = units.backoffs.get(&self.unit).map_or(BACKOFF_MIN, |(last, _)| BACKOFF_MAX.min(*last * 2));
        units.backoffs.insert(self.unit, (pause, Instant::now() + pause));
    }
}

/// A processing slot, which a cell proof holds from the start of its verification until it is applied. The slot is
/// freed on drop.
#[derive(Debug)]
pub(super) struct ProofSlot {
    queue: Arc<ProofQueue>,
    taken_at: Instant,
    _permit: OwnedSemaphorePermit,
}

impl ProofSlot {
    /// Frees the verification slot once its cell proof has been applied, and updates the average processing time.
    /// Invalid proofs do not count towards that average.
    fn finish(self) {
        let interval = (self.taken_at.elapsed() / SLOTS as u32).clamp(SERVICE_INTERVAL_MIN, SERVICE_INTERVAL_MAX);
        let mut units = self.queue.units.lock();
        units.service_interval = (units.service_interval * 7 + interval) / 8;
    }
}

impl ProofQueue {
    /// Returns a "busy" answer if the queue is full and the record's header says that it is a cell proof.
    ///
    /// This runs before the record is authenticated, so it must not change any unit's queue position or back-off. At
    /// worst, a forged header lengthens the retry delay that callers are given while the queue is full, up to
    /// [`RETURN_AFTER_MAX`].
    pub(super) fn defer_if_full(&self, signed: &SignedRecord) -> Option<Answer> {
        let is_full = self.units.lock().is_full();
        let must_wait = is_full && signed.parse().is_ok_and(|record| record.is_kind(Kind::CellProof));
        must_wait.then(|| defer_behind_others(&mut self.units.lock()))
    }

    /// Waits for a free slot. Returns `None` if there is none by `deadline`.
    async fn take_slot(self: &Arc<Self>, deadline: Instant) -> Option<ProofSlot> {
        let permit = timeout_at(deadline, Arc::clone(&self.slots).acquire_owned()).await.ok()?.ok()?;
        Some(ProofSlot { queue: Arc::clone(self), taken_at: Instant::now(), _permit: permit })
    }

    /// Reserves a place in the verification queue for a unit's cell proof. If the proof cannot be queued, returns an
    /// answer that tells the unit when to retry.
    fn enter(self: &Arc<Self>, unit: Scope) -> Result<QueuePlace, Answer> {
        let mut units = self.units.lock();
        let now = Instant::now();
        if let Some((_, until)) = units.backoffs.get(&unit).filter(|(_, until)| *until > now) {
            return Err(defer(
                "backoff",
                "this unit's last proof was invalid; submit the next one later",
                *until - now,
            ));
        }
        if units.queued.contains(&unit) {
            return Err(defer("unit-queued", "another proof of this unit is being verified", RETURN_AFTER_MIN));
        }
        if units.is_full() {
            return Err(defer_behind_others(&mut units));
        }
        units.queued.insert(unit);
        metrics::gauge!("tamga_proofs_queued").set(units.queued.len() as f64);
        Ok(QueuePlace { queue: Arc::clone(self), unit })
    }
}

fn defer_behind_others(units: &mut UnitQueue) -> Answer {
    defer(
        "full",
        "this node is verifying other stations' proofs; submit the record again later",
        units.schedule_return(),
    )
}

fn defer(outcome: &'static str, text: &str, after: Duration) -> Answer {
    metrics::counter!("tamga_proofs_total", "outcome" => outcome).increment(1);
    // Zero would mean that the node should not be asked again.
    let retry_after_ms = u32::try_from(after.as_millis()).unwrap_or(u32::MAX).max(1);
    Answer::Unavailable { code: "busy", text: text.to_owned(), retry_after_ms }
}

/// The result of queueing a cell proof for verification.
#[derive(Debug)]
pub(super) enum ProofOutcome {
    /// The cell proof is valid. Once the record is in the outbox, pass the `ProofSlot` to
    /// [`Intake::hold_until_applied`].
    Valid(ProofSlot),
    Invalid,
    /// The proof was not verified. The answer says when to try again.
    Deferred(Answer),
}

impl Intake {
    /// Queues a cell proof that passes all other rules, and verifies it if a slot becomes free by `deadline`.
    pub(super) async fn verify_proof(&self, bytes: &[u8], proof: Authentic, deadline: Instant) -> ProofOutcome {
        let place = match self.proofs.enter(proof.record().scope) {
            Ok(place) => place,
            Err(answer) => return ProofOutcome::Deferred(answer),
        };
        let deferred = || ProofOutcome::Deferred(defer_behind_others(&mut self.proofs.units.lock()));
        let Some(slot) = self.proofs.take_slot(deadline).await else { return deferred() };
        let proof = self.verifier.proofs.share(digest(bytes), proof);
        let verifier = Arc::clone(&self.verifier);
        // A separate task, so that a client who disconnects can escape neither the limits nor the back-off.
        let verified = tokio::spawn(async move {
            if verifier.proofs.verify_unsequenced(proof).await {
                metrics::counter!("tamga_proofs_total", "outcome" => "valid").increment(1);
                drop(place);
                return ProofOutcome::Valid(slot);
            }
            metrics::counter!("tamga_proofs_total", "outcome" => "invalid").increment(1);
            place.back_off();
            ProofOutcome::Invalid
        });
        verified.await.unwrap_or_else(|_| deferred())
    }

    /// Keeps a cell proof's verification slot occupied until its record has left the outbox.
    pub(super) fn hold_until_applied(&self, id: RecordId, slot: ProofSlot) {
        let outbox = Arc::clone(&self.outbox);
        let context = Arc::clone(&self.context);
        tokio::spawn(async move {
            while outbox.holds(&id) && !context.is_stopping() {
                sleep(OUTBOX_POLL).await;
            }
            slot.finish();
        });
    }
}

#[cfg(test)]
mod tests {
    use tamga_ledger::record::Record;

    use super::*;

    fn retry_after(queue: &Arc<ProofQueue>, station: u32) -> Option<Duration> {
        match queue.enter(Scope::Station(station)).err()? {
            Answer::Unavailable { retry_after_ms, .. } => Some(Duration::from_millis(retry_after_ms.into())),
            other => panic!("{other:?}"),
        }
    }

    #[tokio::test(start_paused = true)]
    async fn unit_gets_one_queue_slot_and_excess_stations_get_staggered_retry_times() {
        let queue = Arc::new(ProofQueue::default());
        let first = queue.enter(Scope::Station(0)).unwrap();
        assert_eq!(retry_after(&queue, 0), Some(RETURN_AFTER_MIN));
        let _others: Vec<_> = (1..QUEUED_MAX as u32).map(|unit| queue.enter(Scope::Station(unit)).unwrap()).collect();
        let returns: Vec<Duration> = (100..2_700).filter_map(|station| retry_after(&queue, station)).collect();
        assert_eq!(returns[..2], [RETURN_AFTER_MIN, RETURN_AFTER_MIN + SERVICE_INTERVAL_MIN / RETURNS_PER_PROOF]);
        assert_eq!(returns[2_599], RETURN_AFTER_MAX);
        drop(first);
        assert_eq!(retry_after(&queue, 100), None);
    }

    /// Simulates enough cell proofs for the average processing time to converge. `held` is how long each proof occupies
    /// a verification slot.
    async fn serve_proofs(queue: &Arc<ProofQueue>, held: Duration) {
        for _ in 0..100 {
            let slot = queue.take_slot(Instant::now() + QUEUE_WAIT).await.unwrap();
            sleep(held).await;
            slot.finish();
        }
    }

    fn fill(queue: &Arc<ProofQueue>) -> Vec<QueuePlace> {
        (0..).map_while(|station| queue.enter(Scope::Station(station)).ok()).collect()
    }

    #[tokio::test(start_paused = true)]
    async fn the_queue_and_the_retry_times_follow_the_measured_service_rate() {
        let queue = Arc::new(ProofQueue::default());
        // One proof every 600 ms: the fourth in line is the first that would wait for more than two seconds.
        serve_proofs(&queue, Duration::from_millis(600) * SLOTS as u32).await;
        let places = fill(&queue);
        assert_eq!(places.len(), SLOTS + 4);
        let first = retry_after(&queue, 100).unwrap();
        let gap = retry_after(&queue, 101).unwrap() - first;
        assert!((199..=201).contains(&gap.as_millis()), "{gap:?}");
        drop(places);

        serve_proofs(&queue, Duration::from_secs(3_600)).await;
        assert!(fill(&queue).len() >= SLOTS + 2, "an outage must not close the queue");
        serve_proofs(&queue, Duration::from_millis(10)).await;
        assert_eq!(fill(&queue).len(), QUEUED_MAX);
    }

    #[tokio::test(start_paused = true)]
    async fn a_full_queue_defers_cell_proofs_by_their_header_and_nothing_else() {
        let other = tamga_test_election::signed(tamga_test_election::World::open_1().leaves.last().unwrap());
        let header = Record { kind: Kind::CellProof as u16, ..other.parse().unwrap() };
        let proof = SignedRecord { record: header.to_bytes(), signatures: other.signatures.clone() };
        let queue = Arc::new(ProofQueue::default());
        let mut places = fill(&queue);
        assert!(matches!(queue.defer_if_full(&proof), Some(Answer::Unavailable { code: "busy", .. })));
        assert!(queue.defer_if_full(&other).is_none());
        places.pop();
        assert!(queue.defer_if_full(&proof).is_none());
    }

    #[tokio::test(start_paused = true)]
    async fn each_invalid_proof_doubles_the_wait_of_its_own_unit() {
        let queue = Arc::new(ProofQueue::default());
        for seconds in [2, 4, 8, 16, 32, 64, 128, 256, 300, 300] {
            queue.enter(Scope::Station(1)).unwrap().back_off();
            assert_eq!(retry_after(&queue, 1), Some(Duration::from_secs(seconds)));
            assert_eq!(retry_after(&queue, 2), None);
            sleep(Duration::from_secs(seconds)).await;
        }
    }
}
