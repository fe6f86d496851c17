//! Admission of cell proofs: a node verifies a proof before it promises the record.
//!
//! ```text
//! signatures and all other rules ─► queue: one place a unit ─► slot ─► verified ─► outbox ─► applied: slot is free
//!                                     │ full, or no slot in time          │ invalid
//!                                     └─► "busy", with a time to return   └─► refusal; the unit must wait
//! ```
//!
//! Stations wait before they get a promise, because a promise has a deadline. With only a few slots on each node, the
//! leader never has more proofs to verify than it can sequence within seconds.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use parking_lot::Mutex;
use tamga_ledger::ids::RecordId;
use tamga_ledger::record::Scope;
use tamga_ledger::submission::Authentic;
use tokio::sync::{OwnedSemaphorePermit, Semaphore};
use tokio::time::{Instant, sleep, timeout_at};

use super::admission::{Intake, OUTBOX_POLL};
use crate::shared::answer::Answer;
use crate::shared::proofs::SLOTS;
use crate::shared::verify::digest;

/// The maximum number of cell proofs that are queued or being verified. With their parsed copies they take at most 16
/// MiB.
const QUEUED_MAX: usize = 24;
/// While the cell proof queue is full, stations are given retry times this far apart. It is roughly the time needed to
/// verify one proof.
const RETURN_INTERVAL: Duration = Duration::from_millis(50);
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

#[derive(Debug, Default)]
struct UnitQueue {
    queued: BTreeSet<Scope>,
    /// The length and end time of each unit's latest back-off. The map is bounded, because a unit is only added after a
    /// submission signed with its own keys.
    backoffs: BTreeMap<Scope, (Duration, Instant)>,
    /// The most recent retry time given to a station whose cell proof could not be queued.
    last_return: Option<Instant>,
}

impl Default for ProofQueue {
    fn default() -> Self {
        Self { units: Mutex::default(), slots: Arc::new(Semaphore::new(SLOTS)) }
    }
}

impl UnitQueue {
    /// Returns how long a station should wait before resending a cell proof that this node is too busy to verify.
    /// Retries are staggered because all stations finish counting at about the same time. If each retried every second,
    /// the uploads would cost more than the verification.
    fn schedule_return(&mut self) -> Duration {
        let now = Instant::now();
        let after = self.last_return.map_or(Duration::ZERO, |last| last.saturating_duration_since(now));
        let after = (after + RETURN_INTERVAL).clamp(RETURN_AFTER_MIN, RETURN_AFTER_MAX);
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

impl ProofQueue {
    /// Reserves a place in the verification queue for a unit's cell proof. If that is not possible, returns an answer
    /// that tells the unit when to retry.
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
        if units.queued.len() >= QUEUED_MAX {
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
    /// The cell proof is valid. Pass the permit to [`Intake::hold_until_applied`] once the record is in the outbox.
    Valid(OwnedSemaphorePermit),
    Invalid,
    /// The proof was not verified. The answer says when to try again.
    Deferred(Answer),
}

impl Intake {
    /// Queues a cell proof that passes all other rules, and verifies it if a verification permit becomes free by
    /// `deadline`.
    pub(super) async fn verify_proof(&self, bytes: &[u8], proof: Authentic, deadline: Instant) -> ProofOutcome {
        let place = match self.proofs.enter(proof.record().scope) {
            Ok(place) => place,
            Err(answer) => return ProofOutcome::Deferred(answer),
        };
        let deferred = || ProofOutcome::Deferred(defer_behind_others(&mut self.proofs.units.lock()));
        let Ok(Ok(slot)) = timeout_at(deadline, Arc::clone(&self.proofs.slots).acquire_owned()).await else {
            return deferred();
        };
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

    /// Holds a cell proof's verification permit until its record has left the outbox.
    pub(super) fn hold_until_applied(&self, id: RecordId, slot: OwnedSemaphorePermit) {
        let outbox = Arc::clone(&self.outbox);
        let context = Arc::clone(&self.context);
        tokio::spawn(async move {
            while outbox.holds(&id) && !context.is_stopping() {
                sleep(OUTBOX_POLL).await;
            }
            drop(slot);
        });
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn retry_after(queue: &Arc<ProofQueue>, station: u32) -> Option<Duration> {
        match queue.enter(Scope::Station(station)).err()? {
            Answer::Unavailable { retry_after_ms, .. } => Some(Duration::from_millis(retry_after_ms.into())),
            other => panic!("{other:?}"),
        }
    }

    #[tokio::test(start_paused = true)]
    async fn a_unit_has_one_place_and_stations_beyond_the_limit_return_one_after_another() {
        let queue = Arc::new(ProofQueue::default());
        let first = queue.enter(Scope::Station(0)).unwrap();
        assert_eq!(retry_after(&queue, 0), Some(RETURN_AFTER_MIN));
        let _others: Vec<_> = (1..QUEUED_MAX as u32).map(|unit| queue.enter(Scope::Station(unit)).unwrap()).collect();
        let returns: Vec<Duration> = (100..2_700).filter_map(|station| retry_after(&queue, station)).collect();
        assert_eq!(returns[..2], [RETURN_AFTER_MIN, RETURN_AFTER_MIN + RETURN_INTERVAL]);
        assert_eq!(returns[2_599], RETURN_AFTER_MAX);
        drop(first);
        assert_eq!(retry_after(&queue, 100), None);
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
