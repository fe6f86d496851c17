//! A polling device that identifies one voter a second, and chooses nodes as the product's device client does.
//!
//! It starts with the node that gave the last verdict. After any other answer it asks the next node at once. If a node
//! stays silent, it asks the next one after [`STEP_MS`] and keeps listening to the first. At [`ASK_ALL_MS`] it asks
//! every node that has no open request.

use std::collections::BTreeMap;

use bytes::Bytes;
use tamga_ledger::ids::RecordId;

use crate::cluster::Ask;
use crate::world::World;

/// The time within which a verdict is guaranteed, in ms. A simulated device waits no longer than this.
pub(crate) const VERDICT_WITHIN_MS: u64 = 10_000;
const VOTER_EVERY_MS: u64 = 1_000;
/// How long the device waits for one node before it also tries the next, in ms. This allows for the node's two-second
/// wait for a verdict, plus a round trip.
const STEP_MS: u64 = 2_300;
const ASK_ALL_MS: u64 = 7_500;
const REQUEST_TIMEOUT_MS: u64 = 6_000;
/// The device's delay before it tries the next node, in ms. It applies after a reply that has no verdict.
const NEXT_NODE_MS: u64 = 50;

/// A record that is waiting for its verdict.
#[derive(Debug)]
struct Submission {
    record: RecordId,
    bytes: Bytes,
    began_ms: u64,
    /// Whether this record is guaranteed to get its verdict within the time limit.
    promised: bool,
    /// The unanswered requests, by request number. Each value holds the node that was asked and the time of the
    /// request.
    requests: BTreeMap<u64, (u32, u64)>,
    /// The node that the device will contact next, at time `turn_ms`.
    turn: u32,
    turn_ms: u64,
}

/// A simulated polling device.
#[derive(Debug, Default)]
pub(crate) struct Device {
    open: Vec<Submission>,
    preferred: u32,
    voters: u32,
    next_voter_ms: u64,
}

impl Device {
    pub(crate) const fn is_idle(&self) -> bool {
        self.open.is_empty()
    }

    /// Exempts the outstanding submissions from the verdict deadline when a new fault begins. These submissions have
    /// already used up some of the allowed time, so no timeout settings could guarantee that they meet the deadline.
    pub(crate) fn excuse_open_submissions(&mut self) {
        self.open.iter_mut().for_each(|submission| submission.promised = false);
    }
}

impl World<'_> {
    /// Runs the device for one step. Returns a record that missed its guaranteed verdict deadline, if any.
    pub(crate) fn step_device(&mut self) -> Option<RecordId> {
        let now_ms = self.time.ms();
        if self.clients.open && !self.clients.quiet && now_ms >= self.device.next_voter_ms {
            self.admit_voter(now_ms);
        }
        let mut late = None;
        for mut submission in std::mem::take(&mut self.device.open) {
            let waited_ms = now_ms - submission.began_ms;
            if let Some(node) = self.read_answers(&mut submission, now_ms) {
                let promised = if submission.promised { "promised " } else { "" };
                self.trace.node(node, format_args!("gives the device its {promised}verdict after {waited_ms} ms"));
                self.device.preferred = node;
            } else if waited_ms < VERDICT_WITHIN_MS {
                self.ask_nodes(&mut submission, now_ms);
                self.device.open.push(submission);
            } else if submission.promised {
                late = Some(submission.record);
            }
        }
        late
    }

    fn admit_voter(&mut self, now_ms: u64) {
        self.device.voters += 1;
        self.device.next_voter_ms = now_ms + VOTER_EVERY_MS;
        let (record, bytes) = self.clients.last_wish(self.device.voters, now_ms, &mut self.model);
        self.device.open.push(Submission {
            record,
            bytes,
            began_ms: now_ms,
            promised: self.device_reaches_healthy_majority(),
            requests: BTreeMap::new(),
            turn: self.device.preferred,
            turn_ms: now_ms,
        });
    }

    /// Closes the requests that were answered or have timed out. Returns the node that gave the verdict, if one did.
    fn read_answers(&self, submission: &mut Submission, now_ms: u64) -> Option<u32> {
        for (number, has_verdict) in self.clients.answers() {
            let Some((node, _)) = submission.requests.get(number).copied() else { continue };
            if !self.half_dead.device_hears(node) {
                continue;
            }
            if *has_verdict {
                return Some(node);
            }
            if submission.requests.keys().next_back() == Some(number) {
                submission.turn_ms = now_ms + NEXT_NODE_MS;
            }
            submission.requests.remove(number);
        }
        submission.requests.retain(|_, (_, asked_ms)| now_ms < *asked_ms + REQUEST_TIMEOUT_MS);
        None
    }

    fn ask_nodes(&mut self, submission: &mut Submission, now_ms: u64) {
        let asks_all = now_ms == submission.began_ms + ASK_ALL_MS;
        if now_ms < submission.turn_ms && !asks_all {
            return;
        }
        let mut free = self.voters();
        free.retain(|node| submission.requests.values().all(|(asked, _)| asked != node));
        free.sort_by_key(|node| (*node < submission.turn, *node));
        free.truncate(if asks_all { usize::MAX } else { 1 });
        for node in free {
            // Node 0 does not exist, so a request to it is lost.
            let arrives_at = if self.half_dead.device_requests_arrive(node) { node } else { 0 };
            let number = self.clients.ask(arrives_at, Ask::Submit(submission.bytes.clone()), &self.nodes);
            self.trace.note(format_args!("the device submits {} to n{node} as #{number}", submission.record));
            submission.requests.insert(number, (node, now_ms));
            submission.turn = node + 1;
            submission.turn_ms = now_ms + STEP_MS;
        }
    }
}
