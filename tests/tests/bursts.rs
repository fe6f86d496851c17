//! Submits bursts of identifications on streams, where a node signs promises in batches.

use crate::prelude::*;
use tamga_device::SubmitOutcome;
use tamga_ledger::promise::{PROMISE_BYTES_MAX, Promise};
use tamga_ledger::sign::SignedMessage;
use tamga_tests::world::Voter;

/// The number of voters from each station in one burst, which is large enough to open the pool of signatures.
const VOTERS: u32 = 100;

/// Returns identifications at three stations, by voters who are in no other burst.
fn burst(rehearsal: &Rehearsal, index: u32) -> Vec<Submission> {
    let numbers = index * VOTERS..(index + 1) * VOTERS;
    let voters = numbers.flat_map(|number| (1..=3).map(move |home| Voter { home, number }));
    voters.map(|voter| rehearsal.world.identification(voter.home, voter)).collect()
}

async fn submit_together(client: &DeviceClient, records: &[Submission]) -> Vec<SubmitOutcome> {
    let stream = client.stream(0);
    let answers = join_all(records.iter().map(|record| stream.submit(record))).await;
    answers.into_iter().map(|answer| answer.unwrap().outcome).collect()
}

/// Creates a client for node 1 that waits for verdicts even on a busy machine.
fn patient_client(rehearsal: &Rehearsal) -> DeviceClient {
    let options = DeviceOptions { wait: GENEROUS, deadline: 2 * GENEROUS, ..DeviceOptions::default() };
    rehearsal.client_with(&[rehearsal.endpoint_of(1)], options)
}

#[tokio::test(flavor = "multi_thread")]
async fn only_a_client_that_asks_for_batched_promises_gets_them() {
    let rehearsal = Rehearsal::open(Plan { voters: 2 * VOTERS, ..Plan::with_nodes(3) }).await;
    let registry = rehearsal.world.trust.registry();
    for (index, asks) in [(0, false), (1, true)] {
        let client = patient_client(&rehearsal);
        let client = if asks { client.with_batched_promises() } else { client };
        let records = burst(&rehearsal, index);
        let mut batched = 0;
        for (record, outcome) in records.iter().zip(submit_together(&client, &records).await) {
            assert!(outcome.is_accepted(), "{outcome:?}");
            let SubmitOutcome::Promised { promise, bytes } = outcome else { unreachable!() };
            assert_eq!(Promise::verify(&bytes, |node| registry.promise_keys(node)).unwrap(), promise);
            // The answer to a resubmission is read from the ledger.
            assert_eq!(promise.judged, Some(judged(&client, record).await));
            batched += usize::from(codec::decode::<SignedMessage>(&bytes, PROMISE_BYTES_MAX).is_err());
        }
        assert_eq!(batched > 0, asks, "{batched} batched promises");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn an_invalid_record_gains_nothing_from_valid_neighbours() {
    let rehearsal = Rehearsal::open(Plan { voters: 3 * VOTERS, ..Plan::with_nodes(3) }).await;
    let world = &rehearsal.world;
    let voter = |number| Voter { home: 4, number };
    let submit_in_burst = async |index, record| {
        let mut records = burst(&rehearsal, index);
        records.insert(200, record);
        let mut outcomes = submit_together(&patient_client(&rehearsal), &records).await;
        let outcome = outcomes.remove(200);
        assert!(outcomes.iter().all(SubmitOutcome::is_accepted), "{outcomes:?}");
        outcome
    };
    let is_refused = |outcome: &SubmitOutcome, code: &str| matches!(outcome, SubmitOutcome::Refused { refusal, .. } if refusal.code == code);

    let mut forged = world.identification(4, voter(0));
    forged.signed.signatures[0].0[40] ^= 1;
    let outcome = submit_in_burst(0, forged).await;
    assert!(is_refused(&outcome, "bad-signature"), "{outcome:?}");

    let device = world.keys.device(4);
    let mut facts = world.facts(4, voter(1));
    facts.attestation.as_mut().unwrap().signature.0[40] ^= 1;
    let outcome = submit_in_burst(1, world.record_builder.identification(&device, &facts).unwrap()).await;
    assert_eq!(outcome.verdict(), Some(&Verdict::Refused(Refusal::AttestationInvalid)));

    let commission = [public_key(&world.commission)];
    let revocation = world.record_builder.revoke_keys(&commission, &[public_key(&device).id()], RotationReason::Lost);
    let revocation = revocation.unwrap().sign(&[&world.commission]).unwrap();
    assert!(judged(&patient_client(&rehearsal), &revocation).await.verdict.is_accepted());
    let outcome = submit_in_burst(2, world.identification(4, voter(2))).await;
    assert!(is_refused(&outcome, Refusal::KeyRevoked.slug()), "{outcome:?}");
}
