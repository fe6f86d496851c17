//! The simulated clients. They prepare the election, then race to identify the same few voters, resubmit lost records
//! and read. Each client waits for one answer at a time, and tries another node if none arrives.

use std::collections::{BTreeMap, VecDeque};
use std::sync::Arc;

use bytes::Bytes;
use tamga_ledger::ids::{PublicKey, RecordId};
use tamga_ledger::kinds::{Governance, Phase, Stage};
use tamga_ledger::promise::Promise;
use tamga_ledger::submission::Submission;
use tamga_ledger::trust::Trust;
use tamga_node::core::Answer;
use tamga_node::testing::{TestElection, successor};

use crate::cluster::{Ask, Node, NodeReply, Nodes};
use crate::environment::EPOCH_MS;
use crate::model::Model;
use crate::plan::{Load, Plan};
use crate::random::SplitMix;
use crate::trace::Trace;

/// The number of stations in the election. Each has one device.
pub const STATIONS: u32 = 2;
/// The time that a client waits for an answer before it tries another node, in ms.
const PATIENCE_MS: u64 = 3_000;
/// The maximum number of records that a client looks up in one read request.
const READ_MAX: usize = 40;
/// The probability, per thousand, that a client trusts a pending promise and does not resubmit the record.
const BELIEVE_PERMILLE: u64 = 400;
/// The probability, per thousand, that a client does not wait for an identification's verdict.
const HURRY_PERMILLE: u64 = 250;
/// The pause before the Roll seal, which must fall in a later checkpoint interval than the entries that it seals.
const SEAL_PAUSE_MS: u64 = 500;

/// A record that a client wants to submit.
#[derive(Debug, Clone)]
struct ClientRecord {
    record: RecordId,
    bytes: Bytes,
    what: Purpose,
}

/// The role of a client's record in the election, such as opening a station or identifying a voter.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Purpose {
    Preparation,
    RollSeal,
    Opening,
    Identification,
    Decision,
}

#[derive(Debug)]
enum Activity {
    /// The simulated client does nothing until `until_ms`.
    Idle { until_ms: u64 },
    /// The client is waiting for the answer to a submission.
    Submitting { wish: ClientRecord, number: u64, node: u32, since_ms: u64 },
    /// The client will resubmit the record to a random node at `at_ms`.
    Retrying { wish: ClientRecord, at_ms: u64 },
    /// The client is waiting for the answer to a read.
    Reading { number: u64, since_ms: u64 },
}

/// All clients of a simulation.
#[derive(Debug)]
pub struct Clients {
    election: Arc<TestElection>,
    trust: Arc<Trust>,
    rng: SplitMix,
    load: Load,
    activities: Vec<Activity>,
    due: Vec<Bytes>,
    is_roll_sealed: bool,
    phases_due: Vec<u32>,
    /// The organisations' decisions that no client has submitted yet.
    decisions: VecDeque<ClientRecord>,
    /// Nodes that join later, each mapped to the node that it replaces.
    newcomers: BTreeMap<u32, u32>,
    left: u32,
    next_number: u64,
    /// The answers since the last step: each request's number, and whether it got a verdict.
    answers: Vec<(u64, bool)>,
    made: BTreeMap<RecordId, Bytes>,
    /// Whether every station is open.
    pub open: bool,
    /// Whether clients have stopped starting new work.
    pub quiet: bool,
}

impl Clients {
    /// Creates the clients for a plan.
    #[must_use]
    pub fn new(plan: &Plan, election: Arc<TestElection>, trust: Arc<Trust>) -> Self {
        let seed = plan.seed;
        let load = plan.load.clone();
        let mut due = election.preparation();
        due.extend(election.appointment());
        due.reverse();
        Self {
            due,
            is_roll_sealed: false,
            phases_due: (1..=STATIONS).rev().collect(),
            decisions: VecDeque::new(),
            newcomers: plan.newcomers().collect(),
            rng: SplitMix::new(seed, "clients"),
            activities: (0..load.clients.max(1)).map(|_| Activity::Idle { until_ms: 0 }).collect(),
            left: load.identifications,
            load,
            election,
            trust,
            next_number: 1,
            answers: Vec::new(),
            made: BTreeMap::new(),
            open: false,
            quiet: false,
        }
    }

    /// Returns whether no client has an outstanding request and no decision is queued.
    #[must_use]
    pub fn are_idle(&self) -> bool {
        self.decisions.is_empty() && self.activities.iter().all(|activity| matches!(activity, Activity::Idle { .. }))
    }

    /// Queues a decision of the organisations for the next idle client.
    ///
    /// # Panics
    /// Does not panic in practice: the record that it has just encoded always decodes.
    pub fn decide(&mut self, change: &Governance, model: &mut Model) -> RecordId {
        let bytes = self.election.decision(change);
        #[expect(clippy::expect_used, reason = "made the line before")]
        let wish = self.wish(bytes, Purpose::Decision).expect("it can be read");
        model.add_record(wish.record, None);
        self.decisions.push_back(wish.clone());
        wish.record
    }

    /// Processes the nodes' answers, then runs each client's next action if it is due.
    pub fn step(&mut self, now_ms: u64, nodes: &Nodes, model: &mut Model, trace: &mut Trace) {
        self.answers.clear();
        self.process_replies(now_ms, nodes, model, trace);
        for client in 0..self.activities.len() {
            match &self.activities[client] {
                Activity::Idle { until_ms } if *until_ms <= now_ms => self.begin(client, now_ms, nodes, model, trace),
                Activity::Retrying { wish, at_ms } if *at_ms <= now_ms => {
                    let wish = wish.clone();
                    self.submit(client, wish, now_ms, nodes, trace);
                }
                Activity::Submitting { wish, number, node, since_ms } if since_ms + PATIENCE_MS <= now_ms => {
                    trace.note(format_args!("client {client} hears nothing of #{number} from n{node}"));
                    let wish = wish.clone();
                    self.submit(client, wish, now_ms, nodes, trace);
                }
                Activity::Reading { since_ms, .. } if since_ms + 2 * PATIENCE_MS <= now_ms => self.idle(client, now_ms),
                _ => {}
            }
        }
    }

    fn idle(&mut self, client: usize, now_ms: u64) {
        let pause_ms = self.rng.between(0, self.load.pause_ms_max);
        self.activities[client] = Activity::Idle { until_ms: now_ms + pause_ms };
    }

    fn begin(&mut self, client: usize, now_ms: u64, nodes: &Nodes, model: &mut Model, trace: &mut Trace) {
        if !self.open {
            // Client 0 submits the preparation records in order, while the others wait.
            if client == 0 {
                self.prepare(now_ms, nodes, model, trace);
            }
            return;
        }
        if let Some(wish) = self.decisions.pop_front() {
            return self.submit(client, wish, now_ms, nodes, trace);
        }
        if self.quiet {
            return;
        }
        match self.rng.between(0, 99) {
            0..=64 if self.left > 0 => {
                self.left -= 1;
                let home = self.rng.between(1, u64::from(STATIONS));
                let voter = self.rng.between(0, u64::from(self.load.voters) - 1);
                let station = self.rng.between(1, u64::from(STATIONS)) as u32;
                let wish = self.identification(station, (home as u32, voter as u32), now_ms, model);
                self.submit(client, wish, now_ms, nodes, trace);
            }
            65..=79 if !model.acknowledged().is_empty() => {
                let (record, ..) = self.rng.pick(model.acknowledged()).clone();
                let Some(bytes) = self.made.get(&record).cloned() else { return self.idle(client, now_ms) };
                self.submit(
                    client,
                    ClientRecord { record, bytes, what: Purpose::Identification },
                    now_ms,
                    nodes,
                    trace,
                );
            }
            80..=99 if !model.acknowledged().is_empty() => self.read(client, now_ms, nodes, model, trace),
            _ => self.idle(client, now_ms),
        }
    }

    fn wish(&mut self, bytes: Bytes, what: Purpose) -> Option<ClientRecord> {
        let record = Submission::from_bytes(&bytes).ok()?.signed.id();
        self.made.insert(record, bytes.clone());
        Some(ClientRecord { record, bytes, what })
    }

    fn prepare(&mut self, now_ms: u64, nodes: &Nodes, model: &mut Model, trace: &mut Trace) {
        let (bytes, what) = match (self.due.pop(), self.phases_due.last()) {
            (Some(bytes), _) => (bytes, Purpose::Preparation),
            (None, _) if !self.is_roll_sealed => {
                let Some(core) = nodes.values().filter_map(Node::core).max_by_key(|core| core.store().size()) else {
                    return;
                };
                (self.election.seal_ledger(Stage::Roll, &core), Purpose::RollSeal)
            }
            (None, Some(station)) => (self.election.phase(*station, Phase::Open), Purpose::Opening),
            (None, None) => {
                self.open = true;
                trace.note("the polls are open");
                return;
            }
        };
        if let Some(wish) = self.wish(bytes, what) {
            model.add_record(wish.record, None);
            let pause_ms = if what == Purpose::RollSeal { SEAL_PAUSE_MS } else { 0 };
            self.activities[0] = Activity::Retrying { wish, at_ms: now_ms + pause_ms };
        }
    }

    /// Creates a new record that identifies a voter at a station.
    ///
    /// # Panics
    /// Does not panic in practice: the record that it has just encoded always decodes.
    fn identification(&mut self, station: u32, voter: (u32, u32), now_ms: u64, model: &mut Model) -> ClientRecord {
        let bytes = self.election.identification(station, voter.0, voter.1, EPOCH_MS + now_ms);
        #[expect(clippy::expect_used, reason = "made the line before")]
        let wish = self.wish(bytes, Purpose::Identification).expect("it can be read");
        model.add_record(wish.record, Some(voter));
        wish
    }

    /// Creates a record for the final liveness check, and returns its id and bytes. It belongs to no client.
    pub fn last_wish(&mut self, number: u32, now_ms: u64, model: &mut Model) -> (RecordId, Bytes) {
        let wish = self.identification(1, (1, number % self.load.voters.max(1)), now_ms, model);
        (wish.record, wish.bytes)
    }

    /// Picks a node. The preparation is sequential, so it does not wait for nodes that have yet to join.
    fn any_node(&mut self, nodes: &Nodes) -> u32 {
        let ids: Vec<u32> = nodes
            .keys()
            .copied()
            .filter(|id| self.open || !self.newcomers.contains_key(id) || nodes[id].core().is_some())
            .collect();
        *self.rng.pick(&ids)
    }

    fn submit(&mut self, client: usize, wish: ClientRecord, now_ms: u64, nodes: &Nodes, trace: &mut Trace) {
        let node = self.any_node(nodes);
        let is_in_a_hurry = wish.what == Purpose::Identification && self.rng.permille(HURRY_PERMILLE);
        let ask = if is_in_a_hurry { Ask::Promise } else { Ask::Submit };
        let number = self.ask(node, ask(wish.bytes.clone()), nodes);
        trace.note(format_args!("client {client} submits {} to n{node} as #{number}", wish.record));
        self.activities[client] = Activity::Submitting { wish, number, node, since_ms: now_ms };
    }

    fn read(&mut self, client: usize, now_ms: u64, nodes: &Nodes, model: &Model, trace: &mut Trace) {
        let node = self.any_node(nodes);
        let newest = model.acknowledged().iter().rev().take(READ_MAX).map(|(record, ..)| *record).collect();
        let number = self.ask(node, Ask::Read(newest), nodes);
        trace.note(format_args!("client {client} reads at n{node} as #{number}"));
        self.activities[client] = Activity::Reading { number, since_ms: now_ms };
    }

    /// Sends a request to a node if its process is running. Returns the number that will tag the answer.
    pub fn ask(&mut self, node: u32, ask: Ask, nodes: &Nodes) -> u64 {
        let number = self.next_number;
        self.next_number += 1;
        if let Some(node) = nodes.get(&node).filter(|node| node.core().is_some()) {
            node.ask(number, ask);
        }
        number
    }

    /// Returns one pair for each submission that was answered in the last step: the request number, and whether the
    /// answer had a verdict.
    pub(crate) fn answers(&self) -> &[(u64, bool)] {
        &self.answers
    }

    fn process_replies(&mut self, now_ms: u64, nodes: &Nodes, model: &mut Model, trace: &mut Trace) {
        for (id, node) in nodes {
            for (number, reply) in node.take_replies() {
                match reply {
                    NodeReply::Submitted(answer) => self.handle_answer(*id, number, &answer, now_ms, model, trace),
                    NodeReply::Uploaded(record) => {
                        trace.node(*id, format_args!("confirms the document of {record}"));
                        model.uploaded.insert(record);
                    }
                    NodeReply::Read(records, read) => self.was_read((*id, number, records), read, now_ms, model, trace),
                }
            }
        }
    }

    fn handle_answer(
        &mut self,
        node: u32,
        number: u64,
        answer: &Answer,
        now_ms: u64,
        model: &mut Model,
        trace: &mut Trace,
    ) {
        // Every answer counts, even if its client has stopped waiting for it.
        let client = self
            .activities
            .iter()
            .position(|activity| matches!(activity, Activity::Submitting { number: n, .. } if *n == number));
        let mut again_ms = None;
        let mut has_verdict = false;
        match answer {
            Answer::Promise(bytes) => {
                let promise = Promise::verify(bytes, |id| self.promise_key(id));
                match promise {
                    Ok(Promise { record, judged: Some(judged), .. }) => {
                        trace.node(node, format_args!("answers #{number}: {} {}", judged.leaf, judged.verdict));
                        model.note_verdict(record, &judged, node);
                        has_verdict = true;
                        if let Some(client) = client {
                            self.done(client, judged.verdict.is_accepted(), now_ms, trace);
                        }
                    }
                    Ok(Promise { record, .. }) => {
                        trace.node(node, format_args!("answers #{number}: pending"));
                        model.pending(record, node);
                        if client.is_some_and(|client| self.relies_on_promise(client)) {
                            trace.note(format_args!("#{number} is left to the promise"));
                            self.idle(client.unwrap_or_default(), now_ms);
                        } else {
                            again_ms = Some(200);
                        }
                    }
                    Err(error) => {
                        trace.node(node, format_args!("answers #{number} with a bad promise: {error}"));
                        model.bad_answer(format!("n{node} answered with a promise that does not verify: {error}"));
                    }
                }
            }
            Answer::Refusal { code, .. } => {
                trace.node(node, format_args!("refuses #{number}: {code}"));
                again_ms = Some(300);
            }
            Answer::Unavailable { text, .. } => {
                trace.node(node, format_args!("is unavailable for #{number}: {text}"));
                again_ms = Some(100);
            }
        }
        self.answers.push((number, has_verdict));
        if let (Some(client), Some(again_ms)) = (client, again_ms)
            && let Activity::Submitting { wish, .. } = &self.activities[client]
        {
            self.activities[client] = Activity::Retrying { wish: wish.clone(), at_ms: now_ms + again_ms };
        }
    }

    /// Randomly decides whether the client trusts a pending promise and never resubmits the record. The node must keep
    /// the promise either way.
    fn relies_on_promise(&mut self, client: usize) -> bool {
        let identifies = matches!(&self.activities[client], Activity::Submitting { wish, .. } if wish.what == Purpose::Identification);
        identifies && self.rng.permille(BELIEVE_PERMILLE)
    }

    fn promise_key(&self, node: u32) -> Option<PublicKey> {
        let known = self.trust.node(node).map(|known| known.keys.promise_key);
        known.or_else(|| self.newcomers.get(&node).map(|place| successor(node, *place).promise_key))
    }

    fn done(&mut self, client: usize, accepted: bool, now_ms: u64, trace: &mut Trace) {
        let what = match &self.activities[client] {
            Activity::Submitting { wish, .. } => wish.what,
            _ => Purpose::Identification,
        };
        match what {
            Purpose::RollSeal => self.is_roll_sealed = accepted,
            Purpose::Opening if accepted => {
                self.phases_due.pop();
            }
            // A wrong clock can cause this, for example. A refused opening is retried with a new record.
            Purpose::Opening | Purpose::Preparation if !accepted => trace.note("part of the preparation was refused"),
            _ => {}
        }
        self.activities[client] = Activity::Idle { until_ms: now_ms };
        if self.open {
            self.idle(client, now_ms);
        }
    }

    fn was_read(
        &mut self,
        (node, number, records): (u32, u64, usize),
        read: Result<(u64, Vec<RecordId>), String>,
        now_ms: u64,
        model: &mut Model,
        trace: &mut Trace,
    ) {
        match read {
            Ok((size, missing)) => {
                trace.node(node, format_args!("reads #{number} at size {size}"));
                model.was_read(node, records);
                if let Some(missing) = missing.first() {
                    model.stale(node, size, *missing);
                }
            }
            Err(why) => trace.node(node, format_args!("cannot read #{number}: {why}")),
        }
        let client = self
            .activities
            .iter()
            .position(|activity| matches!(activity, Activity::Reading { number: n, .. } if *n == number));
        if let Some(client) = client {
            self.idle(client, now_ms);
        }
    }
}
