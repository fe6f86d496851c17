//! A node verifies a proof before it promises it, and identifications do not wait for that.

use super::evening::{EVENING, start_lone};
use super::*;
use crate::prelude::*;
use std::sync::atomic::AtomicI64;
use tamga_ledger::submission::LARGE_SUBMISSION_BYTES_MAX;
use tamga_platform::blocking::BoxFuture;
use tokio::sync::Notify;

/// Returns the code of a refusal, or of an answer that asks the caller to return.
async fn submit_for_code(alone: &Alone, record: &Bytes) -> String {
    match alone.core.submit(record.clone(), None).await {
        Answer::Refusal { code, .. } => code,
        Answer::Unavailable { code, .. } => code.to_owned(),
        Answer::Promise(_) => "promise".to_owned(),
    }
}

#[tokio::test(start_paused = true)]
async fn an_invalid_proof_is_turned_away_and_only_its_unit_has_to_wait() {
    let (alone, _) = start_lone(&SimDisk::new(1), Arc::new(Inline)).await;
    // One member can neither use the verifier nor make its unit wait.
    assert_eq!(submit_for_code(&alone, &EVENING.proof_without_quorum).await, "quorum-missing");
    assert_eq!(submit_for_code(&alone, &EVENING.invalid_proof).await, "proof-invalid");
    assert_eq!(submit_for_code(&alone, &EVENING.proofs[0]).await, "busy");
    submit_accepted(&alone, &EVENING.proofs[1]).await;
    sleep(Duration::from_secs(2)).await;
    submit_accepted(&alone, &EVENING.proofs[0]).await;
    assert_eq!(alone.core.store().size().get(), EVENING.leaves.len() as u64 + 2);
    alone.core.shutdown().await;
}

#[tokio::test(start_paused = true)]
async fn only_a_cell_proof_may_be_large_and_its_shares_must_match() {
    let (alone, _) = start_lone(&SimDisk::new(1), Arc::new(Inline)).await;
    let with_body = |record: &Bytes, confidential| {
        Bytes::from(Submission { confidential, ..Submission::from_bytes(record).unwrap() }.to_bytes())
    };
    let mut altered = shares_of(&EVENING.proofs[0]);
    altered[70_000] ^= 1;
    for (record, code) in [
        (with_body(&EVENING.identification, vec![0; 100_000]), "too-long"),
        (with_body(&EVENING.proofs[0], vec![0; LARGE_SUBMISSION_BYTES_MAX]), "too-long"),
        (with_body(&EVENING.proofs[0], altered), "confidential-digest"),
        (with_body(&EVENING.proofs[0], Vec::new()), "confidential-digest"),
    ] {
        assert_eq!(submit_for_code(&alone, &record).await, code);
    }
    alone.core.shutdown().await;
}

/// Runs jobs inline, except for one that waits until it is released.
#[derive(Debug, Default)]
struct HeldJob {
    jobs_until_held: AtomicI64,
    released: Arc<Notify>,
}

impl BlockingExecutor for HeldJob {
    fn execute(&self, work: Box<dyn FnOnce() + Send>) -> BoxFuture<()> {
        let released = (self.jobs_until_held.fetch_sub(1, Ordering::SeqCst) == 1).then(|| Arc::clone(&self.released));
        Box::pin(async move {
            if let Some(released) = released {
                released.notified().await;
            }
            work();
        })
    }
}

/// Starts a node on which the next submission's second job, its verification, does not end until it is released.
async fn start_with_slow_verification() -> (Alone, Arc<HeldJob>) {
    let blocking = Arc::new(HeldJob::default());
    let (alone, _) = start_lone(&SimDisk::new(1), Arc::clone(&blocking) as _).await;
    // Fall between the ticks of the node's own tasks, which also run jobs.
    sleep(Duration::from_millis(7)).await;
    blocking.jobs_until_held.store(2, Ordering::SeqCst);
    (alone, blocking)
}

#[tokio::test(start_paused = true)]
async fn identifications_proceed_while_proofs_queue() {
    let (alone, blocking) = start_with_slow_verification().await;
    let second = async {
        sleep(Duration::from_millis(1)).await;
        submit_accepted(&alone, &EVENING.proofs[1]).await;
    };
    let meanwhile = async {
        sleep(Duration::from_secs(1)).await;
        assert_eq!(submit_for_code(&alone, &EVENING.repeated_proof).await, "busy", "one proof for each unit");
        submit_accepted(&alone, &EVENING.identification).await;
        assert!(EVENING.proofs.iter().all(|proof| alone.core.lookup(&id_of(proof)).is_none()));
        assert_eq!(alone.core.status().outbox_records, 0, "an unverified proof is not promised");
        blocking.released.notify_one();
    };
    tokio::join!(submit_accepted(&alone, &EVENING.proofs[0]), second, meanwhile);
    alone.core.shutdown().await;
}

#[tokio::test(start_paused = true)]
async fn the_leader_sequences_identifications_while_it_verifies_a_forwarded_proof() {
    let (alone, blocking) = start_with_slow_verification().await;
    assert!(alone.core.forward(2, vec![EVENING.proofs[0].clone(), EVENING.identification.clone()]).await);
    assert!(alone.eventually(|alone| alone.core.lookup(&id_of(&EVENING.identification)).is_some()).await);
    assert_eq!(alone.core.lookup(&id_of(&EVENING.proofs[0])), None);
    blocking.released.notify_one();
    assert!(alone.eventually(|alone| has_shares(&alone.core, &EVENING.proofs[0])).await);
    alone.core.shutdown().await;
}

#[tokio::test(start_paused = true)]
async fn an_invalid_proof_does_not_harm_a_valid_one_in_the_same_batch() {
    let (alone, blocking) = start_with_slow_verification().await;
    assert!(alone.core.forward(2, vec![EVENING.repeated_proof.clone()]).await);
    sleep(Duration::from_millis(1)).await;
    // Both proofs queue behind the forwarded one, and are then verified together.
    let release = async {
        sleep(Duration::from_secs(1)).await;
        assert_eq!(alone.core.lookup(&id_of(&EVENING.proofs[1])), None);
        blocking.released.notify_one();
    };
    let invalid = submit_for_code(&alone, &EVENING.invalid_proof);
    let (code, (), ()) = tokio::join!(invalid, submit_accepted(&alone, &EVENING.proofs[1]), release);
    assert_eq!(code, "proof-invalid");
    alone.core.shutdown().await;
}

#[tokio::test(start_paused = true)]
async fn a_station_that_disconnects_during_verification_still_has_to_wait_after_an_invalid_proof() {
    let (alone, blocking) = start_with_slow_verification().await;
    let submitting = alone.core.submit(EVENING.invalid_proof.clone(), None);
    assert!(timeout(Duration::from_secs(1), submitting).await.is_err());
    blocking.released.notify_one();
    sleep(Duration::from_secs(1)).await;
    assert_eq!(submit_for_code(&alone, &EVENING.proofs[0]).await, "busy");
    alone.core.shutdown().await;
}

#[tokio::test(start_paused = true)]
async fn a_false_complaint_is_kept_as_evidence_and_stays_out_of_the_ledger() {
    let disk = SimDisk::new(1);
    let (alone, _) = start_lone(&disk, Arc::new(Inline)).await;
    submit_accepted(&alone, &EVENING.proofs[0]).await;
    let complaint = &EVENING.false_complaint;
    let copies = || {
        let files = disk.files_below(Path::new("/data/node/evidence"));
        assert!(files.iter().all(|file| file.to_string_lossy().ends_with("complaint-unfounded.confidential.raw")));
        files.iter().filter(|file| disk.read(file, 1 << 20).unwrap() == *complaint).count()
    };
    assert_eq!(submit_for_code(&alone, complaint).await, "complaint-unfounded");
    assert_eq!((alone.core.lookup(&id_of(complaint)), copies()), (None, 1));

    // A dishonest node lets it in. The entry is a stub, and every node keeps the signed record.
    assert!(alone.core.forward(2, vec![complaint.clone()]).await);
    assert!(alone.eventually(|alone| alone.core.lookup(&id_of(complaint)).is_some()).await);
    let entry = alone.core.store().entry(alone.core.lookup(&id_of(complaint)).unwrap()).unwrap();
    assert!(entry.len() < 200, "{}", entry.len());
    assert_eq!(copies(), 2);
    alone.core.shutdown().await;
}

#[tokio::test(start_paused = true)]
async fn a_holder_that_floods_a_node_has_to_wait_and_adds_nothing_to_the_ledger() {
    let (alone, _) = start_lone(&SimDisk::new(1), Arc::new(Inline)).await;
    submit_accepted(&alone, &EVENING.proofs[0]).await;
    let mut codes = Vec::new();
    for proposal in &EVENING.early_proposals {
        codes.push(submit_for_code(&alone, proposal).await);
    }
    assert_eq!(codes[..32], ["release-premature"; 32]);
    assert!(codes.iter().any(|code| code == "busy"), "{codes:?}");

    // Another holder's record is still judged, and voters are still admitted.
    assert_eq!(submit_for_code(&alone, &EVENING.false_complaint).await, "complaint-unfounded");
    submit_accepted(&alone, &EVENING.identification).await;
    assert!(EVENING.early_proposals.iter().all(|proposal| alone.core.lookup(&id_of(proposal)).is_none()));
    alone.core.shutdown().await;
}
