//! The checks at the end of a test, once all nodes are running again.

use crate::copy::Copy;
use crate::load::AcknowledgedRecord;
use crate::rehearsal::Rehearsal;
use std::time::Duration;
use tamga_client::source::HttpSource;
use tamga_client::verify::{VerifiedSource, audit};

/// Asserts that no acknowledged record is lost or duplicated, that all nodes publish the same ledger, and that an audit
/// of one node has no findings.
///
/// # Panics
/// If any of these checks fails.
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
    let url = format!("http://{}", rehearsal.public(1));
    let genesis = *rehearsal.world.trust.election_id();
    let report = tokio::task::spawn_blocking(move || {
        let source = HttpSource::new(&url).unwrap();
        audit(&VerifiedSource::open(&source, &genesis).unwrap(), |_, _| ()).unwrap().report
    });
    let report = report.await.unwrap();
    assert!(report.ok, "{:?}", report.findings);
}
