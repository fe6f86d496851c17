//! Cell proofs and their encrypted shares on nodes (rules version 4).

mod admission;
mod evening;
mod late_admissions;
mod retention;
mod serving;
mod storage;
mod turned_away;

use crate::prelude::*;
use tamga_ledger::kinds::ConfidentialClass;

const WAIT: Duration = Duration::from_secs(30);

fn shares_of(proof: &Bytes) -> Vec<u8> {
    Submission::from_bytes(proof).unwrap().confidential
}

/// Returns whether a node has this proof in its ledger, with exactly its shares.
fn has_shares(core: &Core, proof: &Bytes) -> bool {
    let expected = Confidential::Kept { class: ConfidentialClass::Shares as u8, body: shares_of(proof) };
    core.lookup(&id_of(proof)).is_some_and(|leaf| core.store().confidential(leaf).unwrap() == expected)
}

async fn submit_accepted(alone: &Alone, record: &Bytes) {
    let verdict = alone.submit(record.clone(), WAIT).await.unwrap().judged.unwrap().verdict;
    assert!(verdict.is_accepted(), "{verdict}");
}
