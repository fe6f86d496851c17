//! Asks several instances of the registry, so that a station keeps working when one of them fails.

use crate::{AttestationFuture, AttestationRequest, Attestor, RegistryFuture, RegistryReply, SurnameFuture};
use std::collections::VecDeque;
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::Duration;
use tamga_author::registry::{PersonalNumber, RegistryError};
use tamga_ledger::ids::KeyId;
use tokio::task::JoinSet;
use tokio::time::{Instant, timeout, timeout_at};

/// How long to wait for one registry instance before also sending the request to the next.
const ASK_NEXT_AFTER: Duration = Duration::from_millis(1_500);
/// How long to wait for the other registry instances after one instance has replied without providing an attestation.
const SECOND_OPINION_WITHIN: Duration = Duration::from_secs(3);

/// An [`Attestor`] that fails over between several registry instances, and returns the first attestation it gets.
///
/// It starts with the instance that last succeeded. If an instance does not know the voter or refuses the device, the
/// others are asked too, because that instance may have missed a record or may be lying. Asking twice is safe: the
/// ledger admits a voter only once, and rejects a revoked device whatever the registry says.
pub struct RegistryFailover {
    instances: Vec<Arc<dyn Attestor>>,
    preferred: AtomicUsize,
}

impl RegistryFailover {
    /// Creates an attestor that tries the registry instances in the given order.
    #[must_use]
    pub fn new(instances: Vec<Arc<dyn Attestor>>) -> Self {
        Self { instances, preferred: AtomicUsize::new(0) }
    }

    async fn ask(&self, number: &PersonalNumber, request: AttestationRequest, tried: &[usize]) -> RegistryReply {
        let first = self.preferred.load(Ordering::Relaxed);
        let count = self.instances.len();
        let order = (0..count).map(|offset| (first + offset) % count);
        let mut unasked: VecDeque<usize> = order.filter(|index| !tried.contains(index)).collect();
        // Dropping the set cancels the requests that are still open.
        let mut requests = JoinSet::new();
        let mut fallback = RegistryReply::unavailable();
        let mut deadline = None;
        loop {
            if let Some(index) = unasked.pop_front() {
                let instance = Arc::clone(&self.instances[index]);
                let number = number.clone();
                requests.spawn(async move {
                    RegistryReply { instance: index, ..instance.attest_except(&number, request, &[]).await }
                });
            }
            let wake = if unasked.is_empty() { deadline } else { Some(Instant::now() + ASK_NEXT_AFTER) };
            let finished = match wake {
                None => requests.join_next().await,
                Some(wake) => match timeout_at(wake, requests.join_next()).await {
                    Ok(finished) => finished,
                    Err(_) if !unasked.is_empty() => continue,
                    Err(_) => None,
                },
            };
            let Some(finished) = finished else { return fallback };
            let Ok(reply) = finished else { continue };
            if matches!(reply.answer, Ok(Some(_))) {
                self.preferred.store(reply.instance, Ordering::Relaxed);
                return reply;
            }
            if usefulness(&reply) >= usefulness(&fallback) {
                fallback = reply;
            }
            if usefulness(&fallback) > 0 {
                deadline.get_or_insert_with(|| Instant::now() + SECOND_OPINION_WITHIN);
            }
        }
    }
}

/// Ranks the replies that carry no attestation by how much they tell the clerk.
const fn usefulness(reply: &RegistryReply) -> u8 {
    match reply.answer {
        Ok(_) => 4,
        Err(_) if reply.retry_after_s.is_some() => 3,
        Err(RegistryError::Revoked) => 2,
        Err(RegistryError::Refused) => 1,
        Err(_) => 0,
    }
}

impl Attestor for RegistryFailover {
    fn attest<'a>(&'a self, number: &'a PersonalNumber, request: AttestationRequest) -> AttestationFuture<'a> {
        Box::pin(async move { self.ask(number, request, &[]).await.answer })
    }

    fn attest_except<'a>(
        &'a self,
        number: &'a PersonalNumber,
        request: AttestationRequest,
        tried: &'a [usize],
    ) -> RegistryFuture<'a, RegistryReply> {
        Box::pin(self.ask(number, request, tried))
    }

    fn is_ready<'a>(&'a self, rejected_keys: &'a [KeyId]) -> RegistryFuture<'a, bool> {
        Box::pin(async move {
            let mut checks = JoinSet::new();
            for instance in &self.instances {
                let instance = Arc::clone(instance);
                let rejected_keys = rejected_keys.to_vec();
                checks.spawn(async move { instance.is_ready(&rejected_keys).await });
            }
            while let Some(checked) = checks.join_next().await {
                if checked.unwrap_or(false) {
                    return true;
                }
            }
            false
        })
    }

    fn can_check_surnames(&self) -> bool {
        self.instances.iter().any(|instance| instance.can_check_surnames())
    }

    /// Checks a voter's surname by asking the registry's instances one at a time until one answers. If they were asked
    /// in parallel, one wrong surname would count as several failed attempts.
    fn check_surname<'a>(
        &'a self,
        number: &'a PersonalNumber,
        letters: &'a str,
        request: AttestationRequest,
    ) -> SurnameFuture<'a> {
        Box::pin(async move {
            let first = self.preferred.load(Ordering::Relaxed);
            let count = self.instances.len();
            for offset in 0..count {
                let check = self.instances[(first + offset) % count].check_surname(number, letters, request);
                if offset + 1 == count {
                    return check.await;
                }
                if let Ok(Ok(result)) = timeout(SECOND_OPINION_WITHIN, check).await {
                    return Ok(result);
                }
            }
            Err(RegistryError::Unavailable(String::new()))
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::AttestationResponse;
    use tamga_author::registry::RollEntry;
    use tamga_ledger::ids::{Nonce, Signature, Tag};
    use tamga_ledger::kinds::{Attestation, IdentificationMethod};
    use tamga_ledger::record::UnitId;

    #[derive(Debug, Clone, Copy, PartialEq)]
    enum Behaviour {
        Attests,
        NotListed,
        Refuses,
        Revoked,
        Down,
        Hangs,
    }
    use Behaviour::{Attests, Down, Hangs, NotListed, Refuses, Revoked};

    impl Attestor for Behaviour {
        fn attest<'a>(&'a self, _: &'a PersonalNumber, request: AttestationRequest) -> AttestationFuture<'a> {
            let attestation = Attestation {
                registry: request.device,
                at_ms: 0,
                nonce: Nonce([0; 16]),
                signature: Signature([0; 64]),
            };
            let voter = RollEntry { tag: Tag([0; 32]), home_station: 1 };
            Box::pin(async move {
                match self {
                    Attests => Ok(Some(AttestationResponse { voter, attestation })),
                    NotListed => Ok(None),
                    Refuses => Err(RegistryError::Refused),
                    Revoked => Err(RegistryError::Revoked),
                    Down => Err(RegistryError::Unavailable(String::new())),
                    Hangs => std::future::pending().await,
                }
            })
        }
    }

    fn failover(instances: &[Behaviour]) -> RegistryFailover {
        RegistryFailover::new(instances.iter().map(|instance| Arc::new(*instance) as Arc<dyn Attestor>).collect())
    }

    /// Requests an attestation with the same eight-second timeout that the desk uses.
    async fn ask(failover: &RegistryFailover) -> Behaviour {
        let request = AttestationRequest {
            unit: UnitId { station: 1, unit: 1 },
            device: KeyId([0; 16]),
            method: IdentificationMethod::Document.code(),
        };
        let number = "10000000000001".parse().unwrap();
        match timeout(Duration::from_secs(8), failover.attest(&number, request)).await {
            Ok(Ok(Some(_))) => Attests,
            Ok(Ok(None)) => NotListed,
            Ok(Err(RegistryError::Refused)) => Refuses,
            Ok(Err(RegistryError::Revoked)) => Revoked,
            Ok(Err(_)) => Down,
            Err(_) => Hangs,
        }
    }

    #[tokio::test]
    async fn the_most_useful_answer_of_any_instance_is_returned() {
        for (instances, expected) in [
            (&[Down, Attests][..], Attests),
            (&[NotListed, Refuses, Attests], Attests),
            (&[Refuses, NotListed, Down], NotListed),
            (&[Refuses, Down], Refuses),
            (&[Revoked, Attests], Attests),
            (&[Revoked, Refuses, Down], Revoked),
            (&[NotListed, Hangs], NotListed),
            (&[Down, Down], Down),
            (&[], Down),
        ] {
            assert_eq!(ask(&failover(instances)).await, expected, "{instances:?}");
        }
    }

    #[tokio::test]
    async fn a_hung_instance_is_skipped_and_not_asked_first_again() {
        let failover = failover(&[Hangs, Attests]);
        assert_eq!(ask(&failover).await, Attests);
        assert_eq!(failover.preferred.load(Ordering::Relaxed), 1);
    }
}
