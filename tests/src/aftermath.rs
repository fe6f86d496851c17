//! The checks at the end of a test, once all nodes are running again.

use crate::copy::Copy;
use crate::faults::crowd::Crowd;
use crate::load::AcknowledgedRecord;
use crate::rehearsal::Rehearsal;
use std::time::Duration;

/// Asserts that no acknowledged record is lost or duplicated, that all nodes publish the same ledger, and that an audit
/// of one node has no findings.
pub async fn nothing_is_lost(rehearsal: &Rehearsal, acknowledged: &[AcknowledgedRecord]) {
    // Pending promises have a deadline, and every promised record is published long before it.
    for one in acknowledged.iter().filter(|one| one.promise.judged.is_none()) {
        let receipt = rehearsal.client(1).receipt(&one.promise.record, Duration::from_secs(60)).await;
        assert!(receipt.is_ok(), "{one:?}: {receipt:?}");
    }
    let agreed = rehearsal.agreed(rehearsal.ids()).await;
    let mut entries = None;
    for node in rehearsal.ids() {
        let copy = Copy::fetch(rehearsal.public(node), &rehearsal.world.trust).await;
        assert_eq!(copy.checkpoint.checkpoint(), agreed.checkpoint(), "node {node}");
        copy.holds(acknowledged);
        assert!(entries.as_ref().is_none_or(|entries| *entries == copy.entries), "node {node}");
        entries = Some(copy.entries);
    }
    let report = rehearsal.audit().await.report;
    assert!(report.ok, "{:?}", report.findings);
}

/// Stops a crowd, and asserts that its history is linearizable and that [nothing is lost](nothing_is_lost).
pub async fn check_crowd(rehearsal: &Rehearsal, crowd: Crowd) {
    let chronicle = crowd.finish().await;
    chronicle.is_linearizable();
    nothing_is_lost(rehearsal, &chronicle.acknowledged).await;
}
