//! Decides which records may be forwarded or proposed while earlier ones are still in flight.
//!
//! Between distant sites, waiting for the previous call and then for the previous batch costs a voter a whole round
//! trip. Only identifications skip that wait. Any other record can change or depend on what the leader checks before it
//! proposes, such as the cluster's members or the validity of a total, so it travels with nothing else in flight.
//!
//! Under heavy load nothing is pipelined, because large batches then save more time ([`super::linger`]).

use std::time::Duration;

use tamga_ledger::kinds::{Connection, Content, Identification};
use tamga_ledger::submission::Submission;
use tokio::time::Instant;

/// The maximum number of batches that a leader has proposed but not yet applied.
pub(crate) const BATCHES_IN_FLIGHT_MAX: usize = 8;

/// A round trip this short shows that the nodes are close to each other.
const NEAR_ROUND_TRIP: Duration = Duration::from_millis(8);
/// How long the nodes count as close after a short round trip.
const NEAR_LASTS: Duration = Duration::from_secs(2);
/// The interval between overlapping calls or batches while the nodes are close.
const NEAR_INTERVAL: Duration = Duration::from_millis(20);

/// Chooses how soon a call or batch may follow one that is still in flight.
///
/// When the nodes are close, a slow round trip means that they are busy. More and smaller batches would only slow them
/// down further.
#[derive(Debug)]
pub(crate) struct PipelinePacer {
    far_interval: Duration,
    last_near: Option<Instant>,
}

impl PipelinePacer {
    /// Creates a pacer that uses `far_interval` between distant nodes.
    pub(crate) const fn new(far_interval: Duration) -> Self {
        Self { far_interval, last_near: None }
    }

    pub(crate) fn record_round_trip(&mut self, round_trip: Duration) {
        if round_trip <= NEAR_ROUND_TRIP {
            self.last_near = Some(Instant::now());
        }
    }

    pub(crate) fn interval(&self) -> Duration {
        if self.last_near.is_some_and(|last| last.elapsed() < NEAR_LASTS) { NEAR_INTERVAL } else { self.far_interval }
    }
}

/// Returns whether a submission may be in flight together with other calls or batches.
///
/// Overlapping calls can overtake each other. That rules out offline identifications, which are flagged if they arrive
/// out of order.
pub(crate) fn may_pipeline(submission: &[u8]) -> bool {
    let record = Submission::from_bytes(submission).ok().and_then(|submission| submission.signed.parse().ok());
    record
        .and_then(|record| Content::decode_as::<Identification>(&record).ok())
        .is_some_and(|body| body.online == Connection::Online)
}

#[cfg(test)]
mod tests {
    use tamga_ledger::kinds::{Code, VoterMode};
    use tamga_ledger::record::{Scope, UnitId};

    use super::*;
    use crate::testing::{TestElection, device_key};

    #[test]
    fn offline_identifications_are_not_pipelined() {
        let election = TestElection::new(1, 1, 1, 1_800_000_000_000);
        let scope = Scope::Unit(UnitId { station: 1, unit: 1 });
        for online in [0, 1] {
            let body =
                Identification { mode: VoterMode::Local.code(), online: Code::from_number(online), device_counter: 1 };
            assert_eq!(may_pipeline(&election.record(scope, &[&device_key(1)], &body)), online == 1);
        }
    }

    #[tokio::test(start_paused = true)]
    async fn a_short_round_trip_slows_the_pipeline_for_a_while() {
        let mut pacer = PipelinePacer::new(Duration::ZERO);
        pacer.record_round_trip(Duration::from_millis(40));
        assert_eq!(pacer.interval(), Duration::ZERO);
        pacer.record_round_trip(Duration::from_millis(2));
        pacer.record_round_trip(Duration::from_millis(40));
        assert_eq!(pacer.interval(), NEAR_INTERVAL);
        tokio::time::sleep(NEAR_LASTS).await;
        assert_eq!(pacer.interval(), Duration::ZERO);
    }
}
