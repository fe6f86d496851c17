//! Measures how long a new node with an empty folder takes to catch up.
//!
//! A node that has lost its disk never returns under its old id, because it has forgotten its votes and signatures. So
//! the organisations add a *new* node, as they would in practice. The time runs from the start of its process until it
//! has the whole ledger and is ready.

use super::bulk::wait_until_ready;
use super::report::CatchUp;
use super::test_bed::TestBed;
use crate::cluster::node_binary;
use crate::error::{OutOfOrder, RunResult};
use tamga_author::author::{node_add, node_set_role};
use tamga_device::SubmitOutcome;
use tamga_ledger::kinds::NodeRole;
use tamga_ledger::sign;
use tamga_node::config::Peer;
use tamga_node::provision::generate_node;
use tamga_platform::entropy::OsEntropy;
use tokio::time::Instant;

/// The id of the node that joins.
const NEW: u32 = 4;

/// Adds a node and measures the time that it takes to catch up.
pub(super) async fn measure(mut test_bed: TestBed) -> RunResult<CatchUp> {
    let organisation = test_bed.founded.organisations.first().ok_or(OutOfOrder("no organisations"))?;
    let name = organisation.name.clone();
    let node = generate_node(&OsEntropy, NEW, &format!("{name}/node-{NEW}"))?;
    decide(&test_bed, &node_add(&name, NodeRole::Learner, node.public.clone())).await?;

    let entries = test_bed.status(1).await?.applied_size;
    let peers: RunResult<Vec<Peer>> = test_bed
        .cluster
        .nodes
        .iter()
        .map(|node| Ok(Peer { id: node.id, address: node.config()?.listen.peer.to_string() }))
        .collect();
    let folder = test_bed.folder.clone();
    let binary = tokio::task::block_in_place(node_binary)?;
    let began = Instant::now();
    test_bed.cluster.join(&node, &folder, &binary, peers?)?;
    wait_until_ready(&mut test_bed, &[NEW]).await?;
    let has_all = |status: &super::test_bed::Status| status.applied_size >= entries && !status.catching_up;
    test_bed.wait_for_status(&[NEW], "the new node to catch up", super::bulk::JUDGED_WITHIN, has_all).await?;
    let seconds = began.elapsed().as_secs_f64();
    let rss_mib_max = test_bed.cluster.nodes.last().and_then(crate::cluster::NodeProcess::rss_mib_max).unwrap_or(0);
    // Promote the node, to check that it can be a voting member and not only a copy.
    decide(&test_bed, &node_set_role(NEW, NodeRole::Voter)).await?;
    test_bed.cluster.stop().await;
    Ok(CatchUp { entries, seconds, entries_per_s: entries as f64 / seconds, rss_mib_max })
}

/// Submits a decision signed by all organisations, and requires it to be accepted.
async fn decide(test_bed: &TestBed, change: &tamga_ledger::kinds::Governance) -> RunResult {
    let organisations = &test_bed.founded.organisations;
    let keys: Vec<_> = organisations.iter().map(|organisation| sign::public_key(&organisation.record)).collect();
    let draft = test_bed.day.world.scribe.governance(&keys, change)?;
    let record = draft.sign(&organisations.iter().map(|organisation| &organisation.record).collect::<Vec<_>>())?;
    // The nodes have restarted since the day began, so their public ports have changed.
    let clients = super::failover::clients(test_bed, &[1, 2, 3])?;
    let client = clients.first().ok_or("no node is left")?;
    let answered = client.submit_for_verdict(&record).await?;
    match answered.outcome {
        SubmitOutcome::Promised { promise, .. }
            if promise.judged.as_ref().is_some_and(|judged| judged.verdict.is_accepted()) =>
        {
            Ok(())
        }
        other => Err(format!("a decision about nodes was not accepted: {other:?}").into()),
    }
}
