//! Collects the records that the continuing nodes held beyond the published size, for the restoration.
//!
//! A verdict needed a majority of the previous voters. So once the nodes that have answered include one of every such
//! majority, the leader has every record that got a verdict. Otherwise it waits much longer for the others. That wait
//! has a limit too, or a single node could keep the polls closed.
//!
//! A node can lie about a record's time, but cannot forge a record. The leader prefers its own time, and otherwise
//! takes the median of the nodes' claims.

use std::collections::{BTreeMap, BTreeSet, HashMap, VecDeque};
use std::time::Duration;

use bytes::Bytes;
use futures::future::join_all;
use parking_lot::Mutex;
use tamga_ledger::batch::BATCH_ITEM_BYTES_MAX;
use tamga_ledger::ids::RecordId;
use tamga_ledger::submission::Submission;
use tokio::time::{sleep, timeout};

use crate::proto::{GetUnpublishedReply, GetUnpublishedRequest, UnpublishedRecord};
use crate::roster::members::Members;
use crate::shared::outbox::Outbox;
use crate::shared::restoration::{Restoration, UnpublishedIndex};
use crate::shared::verify::{SubmissionDigest, digest};

/// How long the leader waits for nodes that cannot have any further record with a verdict, if the others are honest.
const WAIT_FOR_ALL: Duration = Duration::from_secs(15);
/// How long the leader waits for nodes that may be the only ones to hold an admission.
const WAIT_MAX: Duration = Duration::from_secs(600);
/// The longest time for which the leader asks without checking whether it should still wait.
const ROUND: Duration = Duration::from_secs(10);
const ROUND_PAUSE: Duration = Duration::from_millis(250);
/// The maximum size of the records taken from one node, which keeps a dishonest one from exhausting the memory.
const NODE_BYTES_MAX: usize = 512 << 20;

/// A record to restore, with its original time.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct DatedRecord {
    pub(super) time_ms: u64,
    pub(super) id: RecordId,
    pub(super) bytes: Bytes,
}

/// Returns one page of the unpublished records that are still in this node's outbox. Returns `None` if the caller is in
/// another cluster epoch.
pub(crate) fn read_page(
    restoration: &Restoration,
    outbox: &Outbox,
    request: &GetUnpublishedRequest,
) -> Option<GetUnpublishedReply> {
    if request.cluster_epoch != restoration.cluster_epoch {
        return None;
    }
    let mut page = GetUnpublishedReply::default();
    let Some(index) = restoration.pending() else { return Some(page) };
    let mut bytes = 0;
    let from = usize::try_from(request.from).unwrap_or(usize::MAX);
    for (position, (time_ms, id)) in index.records.iter().enumerate().skip(from) {
        if bytes >= BATCH_ITEM_BYTES_MAX {
            page.next = position as u64;
            break;
        }
        let Some(submission) = outbox.get(id) else { continue };
        bytes += submission.len();
        page.records.push(UnpublishedRecord { position: position as u64, time_ms: *time_ms, submission });
    }
    Some(page)
}

/// One node's statement of where a record stood. Claims sort by time and then by position.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
struct Claim {
    time_ms: u64,
    position: u64,
    node: u32,
}

/// How much of one node's list the leader has received.
#[derive(Debug, Clone, Copy, Default)]
struct Progress {
    next: u64,
    bytes: usize,
    is_complete: bool,
}

/// The records received so far.
#[derive(Debug, Default)]
struct Collection {
    /// Keyed by digest, because an id does not cover signatures: a corrupted copy must not displace the real one.
    records: HashMap<SubmissionDigest, (RecordId, Bytes, Vec<Claim>)>,
    progress: BTreeMap<u32, Progress>,
}

impl Collection {
    /// Returns the position from which to ask `node`, or `None` if its list is complete.
    fn next_position(&self, node: u32) -> Option<u64> {
        let progress = self.progress.get(&node).copied().unwrap_or_default();
        (!progress.is_complete).then_some(progress.next)
    }

    fn add(&mut self, node: u32, page: GetUnpublishedReply) {
        let progress = self.progress.entry(node).or_default();
        for UnpublishedRecord { position, time_ms, submission } in page.records {
            progress.bytes += submission.len();
            let Ok(parsed) = Submission::from_bytes(&submission) else { continue };
            // Copy the bytes, so that one record cannot keep the whole message in memory.
            let new = || (parsed.signed.id(), Bytes::copy_from_slice(&submission), Vec::new());
            let (_, _, claims) = self.records.entry(digest(&submission)).or_insert_with(new);
            if claims.iter().all(|claim| claim.node != node) {
                claims.push(Claim { time_ms, position, node });
            }
        }
        progress.is_complete = page.next <= progress.next || progress.bytes >= NODE_BYTES_MAX;
        progress.next = page.next;
    }

    /// Returns the records in their original order. `own` is the leader's id.
    fn into_ordered(self, own: u32) -> VecDeque<DatedRecord> {
        let place = |(id, bytes, mut claims): (RecordId, Bytes, Vec<Claim>)| {
            claims.sort_unstable();
            let claim = claims.iter().find(|claim| claim.node == own).or_else(|| claims.get(claims.len() / 2))?;
            Some((claim.time_ms, claim.position, id, bytes))
        };
        let mut placed: Vec<_> = self.records.into_values().filter_map(place).collect();
        placed.sort_unstable();
        placed.into_iter().map(|(time_ms, _, id, bytes)| DatedRecord { time_ms, id, bytes }).collect()
    }
}

/// Returns how long the leader waits for the `missing` nodes.
fn patience(index: &UnpublishedIndex, missing: &BTreeSet<u32>) -> Duration {
    let has_answered = |node: &&u32| index.nodes.contains(node) && !missing.contains(node);
    let unheard = index.previous_voters.len() - index.previous_voters.iter().filter(has_answered).count();
    match missing.len() {
        0 => Duration::ZERO,
        _ if unheard > index.previous_voters.len() / 2 => WAIT_MAX,
        _ => WAIT_FOR_ALL,
    }
}

/// Asks the continuing nodes for their unpublished records, and returns them all in their original order. Returns
/// `None` as soon as `leads` returns false.
pub(super) async fn collect(
    members: &Members,
    outbox: &Outbox,
    index: &UnpublishedIndex,
    leads: impl Fn() -> bool,
) -> Option<VecDeque<DatedRecord>> {
    let started = members.ledger.restoration.start();
    let collection = Mutex::new(Collection::default());
    let mut reported = BTreeSet::new();
    // A request outlives its round, so that a page on a slow line is not started again.
    let mut requests: Vec<_> = index.nodes.iter().map(|node| (*node, None)).collect();
    while leads() {
        for (node, request) in &mut requests {
            request.get_or_insert_with(|| Box::pin(ask(members, outbox, *node, &collection)));
        }
        let round = join_all(requests.iter_mut().map(|(_, request)| finish(request)));
        let _continued_in_next_round = timeout(ROUND, round).await;
        let is_missing = |node: &u32| collection.lock().next_position(*node).is_some();
        let missing: BTreeSet<u32> = index.nodes.iter().copied().filter(is_missing).collect();
        let wait = patience(index, &missing);
        if started.elapsed() >= wait {
            if wait == WAIT_MAX {
                tracing::error!(?missing, "reopening without these nodes, which may hold voters' admissions");
            }
            drop(requests);
            return Some(collection.into_inner().into_ordered(members.context.node));
        }
        if missing != reported {
            tracing::warn!(?missing, ?wait, "waiting for these nodes' unpublished records: start them");
            reported = missing;
        }
        sleep(ROUND_PAUSE).await;
    }
    None
}

/// Waits for a request and clears it. Cancelling this leaves the request in place.
async fn finish(request: &mut Option<impl Future<Output = ()> + Unpin>) {
    if let Some(running) = request {
        running.await;
    }
    *request = None;
}

/// Fetches pages from one node until its list is complete or a call fails.
async fn ask(members: &Members, outbox: &Outbox, node: u32, collection: &Mutex<Collection>) {
    let restoration = &members.ledger.restoration;
    loop {
        let Some(from) = collection.lock().next_position(node) else { return };
        let request = GetUnpublishedRequest { cluster_epoch: restoration.cluster_epoch, from };
        let page = if node == members.context.node {
            Ok(read_page(restoration, outbox, &request).unwrap_or_default())
        } else {
            members.peers.unpublished(node, request).await
        };
        match page {
            Ok(page) => collection.lock().add(node, page),
            Err(error) => return tracing::debug!(node, error, "a node's unpublished records did not arrive"),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::testing::TestElection;

    fn page(records: &[(u64, &Bytes)]) -> GetUnpublishedReply {
        let record = |(position, (time_ms, bytes)): (u64, &(u64, &Bytes))| UnpublishedRecord {
            position,
            time_ms: *time_ms,
            submission: Bytes::clone(bytes),
        };
        GetUnpublishedReply { records: (0..).zip(records).map(record).collect(), next: 0 }
    }

    #[test]
    fn one_lying_node_cannot_change_the_times_or_order_of_unpublished_records() {
        let election = TestElection::new(3, 1, 4, 1_700_000_000_000);
        let [first, second, third] = [0, 1, 2].map(|voter| election.identification(1, 1, voter, 0));
        let mut collection = Collection::default();
        collection.add(4, page(&[(1, &third), (1, &third), (1, &third), (99, &second), (99, &first)]));
        collection.add(1, page(&[(10, &first)]));
        for honest in [2, 3] {
            collection.add(honest, page(&[(10, &first), (20, &second), (20, &third)]));
        }
        let ordered: Vec<_> = collection.into_ordered(1).into_iter().map(|one| (one.time_ms, one.bytes)).collect();
        assert_eq!(ordered, [(10, first), (20, second), (20, third)]);
    }

    #[test]
    fn leader_waits_the_maximum_only_while_a_possible_earlier_majority_has_not_answered() {
        let wait = |nodes: &[u32], missing: &[u32]| {
            let previous_voters = vec![1, 2, 3, 4, 5];
            let index =
                UnpublishedIndex { cluster_epoch: 2, size: 1, nodes: nodes.to_vec(), previous_voters, records: vec![] };
            patience(&index, &missing.iter().copied().collect())
        };
        assert_eq!(wait(&[1, 2], &[]), Duration::ZERO);
        assert_eq!(wait(&[1, 2, 4, 5], &[1]), WAIT_FOR_ALL);
        assert_eq!(wait(&[1, 4, 5], &[1]), WAIT_MAX);
        assert_eq!(wait(&[1, 4, 5, 7], &[1]), WAIT_MAX, "a learner was in no majority");
    }
}
