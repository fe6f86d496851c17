//! Keeps many submissions in flight on one stream. If the stream fails, the unanswered ones are resent unchanged to the
//! next node.
//!
//! A stream talks to one node at a time, so it would be slow to find a healthy node among several unhealthy ones. A
//! record that gets a pending promise, or no answer at all, therefore leaves the stream and continues as a single
//! submission.
//!
//! The stream is sent in slices, and its timeouts stand still while large records move.

use super::answer::{AnswerClass, NodeAnswer, Responder, classify};
use super::client::{ClientState, DeviceClient, deadline_error, outgoing, status_text};
use super::error::DeviceError;
use super::failover::NO_ANSWER;
use super::submit::{Accept, SubmitProgress, request};
use crate::proto::{SubmitReply, SubmitRequest};
use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;
use tamga_ledger::submission::Submission;
use tamga_net::StallClock;
use tokio::sync::{Semaphore, mpsc, oneshot};
use tokio::time::{Instant, MissedTickBehavior, interval, sleep, timeout};
use tokio_stream::wrappers::UnboundedReceiverStream;
use tonic::Streaming;

/// The number of consecutive "try again" answers after which the stream moves to another node.
const BUSY_MAX: u32 = 5;
/// How often deadlines and retries are checked.
const TICK: Duration = Duration::from_millis(50);

/// A handle to a stream of submissions. Clones share the stream, which ends when the last handle is dropped.
#[derive(Debug, Clone)]
pub struct SubmitStream {
    queue: mpsc::UnboundedSender<PendingSubmission>,
    window: Arc<Semaphore>,
    deadline: Duration,
}

type Reply = Result<NodeAnswer, DeviceError>;

#[derive(Debug)]
struct PendingSubmission {
    progress: SubmitProgress,
    reply: oneshot::Sender<Reply>,
    /// When to resend the record after a "try again" answer.
    again_at: Option<Instant>,
    /// Measures how long this record, and the large ones before it, have been moving.
    clock: Option<StallClock>,
    /// How much of that time has been added to the record's timeouts.
    credited: Duration,
}

impl PendingSubmission {
    /// Moves the record's timeouts by the time for which it has been waiting for a slow connection.
    fn credit_progress(&mut self) {
        let delay = self.clock.as_mut().map_or(self.credited, StallClock::delay);
        let earned = delay.saturating_sub(std::mem::replace(&mut self.credited, delay));
        self.progress.began += earned;
        self.progress.deadline += earned;
    }
}

impl DeviceClient {
    /// Opens a stream, starting with the configured node at index `first`. Vary it to spread devices across nodes.
    #[must_use]
    pub fn stream(&self, first: usize) -> SubmitStream {
        let (queue, jobs) = mpsc::unbounded_channel();
        let options = self.inner.options;
        let driver = Driver {
            inner: Arc::clone(&self.inner),
            jobs,
            pending: BTreeMap::new(),
            next: 0,
            index: first % self.inner.nodes.len().max(1),
            failures: BTreeMap::new(),
            is_draining: false,
        };
        tokio::spawn(driver.run());
        SubmitStream { queue, window: Arc::new(Semaphore::new(options.window.max(1))), deadline: options.deadline }
    }
}

impl SubmitStream {
    /// Submits a record, first waiting if the maximum number of submissions is already in flight. Answers arrive in any
    /// order, so call this concurrently from many tasks.
    ///
    /// # Errors
    /// Same as [`DeviceClient::submit`], and [`DeviceError::Closed`] if the stream's task has stopped.
    pub async fn submit(&self, submission: &Submission) -> Result<NodeAnswer, DeviceError> {
        let outgoing = outgoing(submission)?;
        let deadline = Instant::now() + self.deadline;
        let _place = self.window.acquire().await.map_err(|_| DeviceError::Closed)?;
        let (reply, answer) = oneshot::channel();
        let progress = SubmitProgress::new(outgoing, deadline);
        let job = PendingSubmission { progress, reply, again_at: None, clock: None, credited: Duration::ZERO };
        self.queue.send(job).map_err(|_| DeviceError::Closed)?;
        answer.await.map_err(|_| DeviceError::Closed)?
    }
}

/// The task that owns the stream and all unanswered submissions (jobs).
///
/// Invariant: `pending` never exceeds the window size, because each job's caller holds a permit.
struct Driver {
    inner: Arc<ClientState>,
    jobs: mpsc::UnboundedReceiver<PendingSubmission>,
    pending: BTreeMap<u64, PendingSubmission>,
    next: u64,
    index: usize,
    failures: BTreeMap<u32, String>,
    /// Whether the node has returned a pending promise and no verdict since then. While this is set, no new records are
    /// sent to the node. The stream switches to the next node once all in-flight records are answered.
    is_draining: bool,
}

/// The reason the background task stopped using its stream to a node.
enum StreamEnd {
    /// All handles were dropped and no submission is pending.
    Done,
    /// The node failed.
    Failed(String),
    /// The node did not answer in time.
    Silent,
    /// The client closed the stream because the node kept returning pending promises instead of verdicts. Before
    /// closing it, the client waited for the answers to all in-flight requests.
    Drained,
}

impl Driver {
    async fn run(mut self) {
        let mut failed = 0_u32;
        loop {
            if self.pending.is_empty() {
                match self.jobs.recv().await {
                    Some(job) => self.take(job),
                    None => return,
                }
            }
            let began = Instant::now();
            match self.serve().await {
                StreamEnd::Done => return,
                StreamEnd::Drained => self.fail_over("a promise, but no verdict in time".to_owned()),
                StreamEnd::Silent => {
                    for job in std::mem::take(&mut self.pending).into_values() {
                        self.submit_singly(job);
                    }
                    self.fail_over(NO_ANSWER.to_owned());
                }
                StreamEnd::Failed(what) => {
                    self.fail_over(what);
                    failed = if began.elapsed() > Duration::from_secs(5) { 1 } else { failed + 1 };
                    if (failed as usize).is_multiple_of(self.inner.nodes.len().max(1)) {
                        sleep(self.inner.backoff(failed)).await;
                    }
                    self.expire();
                }
            }
        }
    }

    fn take(&mut self, job: PendingSubmission) {
        self.next += 1;
        self.pending.insert(self.next, job);
    }

    /// Takes a submission off the stream and sends it as an individual request, starting with another node.
    fn submit_singly(&self, job: PendingSubmission) {
        let inner = Arc::clone(&self.inner);
        let preferred = inner.first_node();
        let first = if preferred == self.index { preferred + 1 } else { preferred };
        tokio::spawn(async move {
            let _ = job.reply.send(inner.submit(job.progress, first, Accept::Promise).await);
        });
    }

    /// Returns how long to wait for a reply before switching the stream to another node.
    fn silence_max(&self) -> Duration {
        let options = &self.inner.options;
        if self.inner.nodes.len() > 1 { options.step() } else { options.wait + options.attempt }
    }

    fn fail_over(&mut self, what: String) {
        self.is_draining = false;
        if let Some(node) = self.inner.nodes.get(self.index) {
            self.failures.insert(node.node, what);
        }
        self.index = (self.index + 1) % self.inner.nodes.len().max(1);
    }

    /// Opens a stream to the current node and exchanges messages until the stream fails or ends.
    async fn serve(&mut self) -> StreamEnd {
        let Some(node) = self.inner.nodes.get(self.index).cloned() else { return StreamEnd::Done };
        let (send, receive) = mpsc::unbounded_channel();
        for correlation in self.pending.keys().copied().collect::<Vec<_>>() {
            self.send(correlation, &send);
        }
        let mut client = node.stream_client();
        // Nobody stands waiting for a large record, and a slow connection is also slow to open.
        let limit = self.silence_max() + self.start_clock().map_or(Duration::ZERO, |_| self.inner.options.attempt);
        let call = self.inner.submission_call(UnboundedReceiverStream::new(receive));
        let opened = timeout(limit, client.submit_stream(call)).await;
        let mut answers = match opened {
            Err(_) => return StreamEnd::Silent,
            Ok(Err(status)) => return StreamEnd::Failed(status_text(&status)),
            Ok(Ok(response)) => response.into_inner(),
        };
        self.exchange(&node.responder, &send, &mut answers).await
    }

    async fn exchange(
        &mut self,
        node: &Responder,
        send: &mpsc::UnboundedSender<SubmitRequest>,
        answers: &mut Streaming<SubmitReply>,
    ) -> StreamEnd {
        let silence_max = self.silence_max();
        let mut heard = Instant::now();
        let mut clock = self.start_clock();
        let mut busy = 0;
        let mut tick = interval(TICK);
        tick.set_missed_tick_behavior(MissedTickBehavior::Delay);
        loop {
            if self.is_draining && self.pending.is_empty() {
                return StreamEnd::Drained;
            }
            tokio::select! {
                job = self.jobs.recv() => match job {
                    Some(job) if self.is_draining => self.submit_singly(job),
                    Some(job) => {
                        if self.pending.is_empty() {
                            heard = Instant::now();
                            clock = None;
                        }
                        self.take(job);
                        clock = clock.or_else(|| self.start_clock());
                        self.send(self.next, send);
                    }
                    None if self.pending.is_empty() => return StreamEnd::Done,
                    // All handles are gone but jobs are pending. Finish them without spinning on the closed queue.
                    None => { tick.tick().await; self.expire(); }
                },
                answer = answers.message() => match answer {
                    Ok(Some(reply)) => {
                        heard = Instant::now();
                        busy = self.handle_reply(reply, node, busy);
                        clock = self.start_clock();
                        if busy > BUSY_MAX {
                            return StreamEnd::Failed("the node answers with \"try again\" or with what cannot be relied on".to_owned());
                        }
                    }
                    Ok(None) => return StreamEnd::Failed("the node closed the stream".to_owned()),
                    Err(status) => return StreamEnd::Failed(status_text(&status)),
                },
                _ = tick.tick() => {
                    self.expire();
                    self.resend_due(send);
                    // A record that has been slow so far will also be slow to finish.
                    let moving = clock.as_mut().map_or(Duration::ZERO, StallClock::delay);
                    let limit = silence_max + moving + moving.min(self.inner.options.attempt);
                    if !self.pending.is_empty() && heard.elapsed() > limit {
                        return StreamEnd::Silent;
                    }
                }
            }
        }
    }

    fn send(&mut self, correlation: u64, send: &mpsc::UnboundedSender<SubmitRequest>) {
        let clock = self.start_clock();
        if let Some(job) = self.pending.get_mut(&correlation) {
            // A node must not earn time by asking for the same record again.
            if job.again_at.is_none() {
                job.clock = clock;
                job.credited = Duration::ZERO;
            }
            job.progress.sent += 1;
            job.again_at = None;
            // A closed channel means that the stream has failed, which the receiving side reports.
            let _ = send.send(request(&job.progress.outgoing, correlation, self.inner.options.wait));
        }
    }

    /// Handles one answer, and returns the number of consecutive unusable answers.
    fn handle_reply(&mut self, reply: SubmitReply, asked: &Responder, busy: u32) -> u32 {
        let correlation = reply.correlation;
        let node = asked.node;
        // Ignore an answer to a job that has expired or was already answered.
        let Some(job) = self.pending.get_mut(&correlation) else { return busy };
        match classify(reply.answer, &job.progress.outgoing, asked, &self.inner.latest_trust().0) {
            AnswerClass::Final(outcome) if outcome.is_pending() && !self.inner.verdict_patience().is_zero() => {
                self.inner.keep(&outcome);
                self.is_draining = true;
                if let Some(mut job) = self.pending.remove(&correlation) {
                    job.progress.promised = Some((node, outcome));
                    self.submit_singly(job);
                }
                0
            }
            AnswerClass::Final(outcome) => {
                self.inner.keep(&outcome);
                self.is_draining &= outcome.judged().is_none();
                if let Some(job) = self.pending.remove(&correlation) {
                    // The caller may be gone, which does not affect the record.
                    let _ = job.reply.send(Ok(NodeAnswer { outcome, node, sent: job.progress.sent }));
                }
                0
            }
            AnswerClass::Lagging(_) | AnswerClass::Unsigned { .. } => {
                // Rare: a signing key was just registered, or the node rotated its own. The unary path tries all nodes
                // and fetches the policy history.
                if let Some(job) = self.pending.remove(&correlation) {
                    self.submit_singly(job);
                }
                0
            }
            AnswerClass::Retry { what, after } => {
                job.again_at = Some(Instant::now() + after.max(TICK));
                self.failures.insert(node, what);
                busy + 1
            }
            AnswerClass::Elsewhere { what } => {
                self.failures.insert(node, what);
                // Exceed the limit so that all unanswered jobs move to the next node immediately.
                BUSY_MAX + 1
            }
        }
    }

    /// Starts a clock that stands still while the large records that are now pending move to the current node.
    fn start_clock(&self) -> Option<StallClock> {
        let bytes: usize = self.pending.values().map(|job| job.progress.outgoing.bulk_bytes()).sum();
        self.inner.nodes.get(self.index).filter(|_| bytes > 0).map(|node| node.traffic.start_clock(bytes))
    }

    fn resend_due(&mut self, send: &mpsc::UnboundedSender<SubmitRequest>) {
        let now = Instant::now();
        let due = |job: &PendingSubmission| job.again_at.is_some_and(|at| at <= now);
        let due: Vec<u64> = self.pending.iter().filter(|(_, job)| due(job)).map(|(number, _)| *number).collect();
        due.into_iter().for_each(|correlation| self.send(correlation, send));
    }

    /// Fails the submissions whose deadline has passed. If more than one node is configured, also takes slow
    /// submissions off the stream and resends each as a separate request. A submission is slow once it has used half of
    /// its time budget.
    fn expire(&mut self) {
        self.pending.values_mut().for_each(PendingSubmission::credit_progress);
        let now = Instant::now();
        let options = self.inner.options;
        let has_other_nodes = self.inner.nodes.len() > 1;
        let is_overdue = |SubmitProgress { began, deadline, .. }: &SubmitProgress| {
            *deadline <= now || (has_other_nodes && *began + options.budget() / 2 <= now)
        };
        let overdue: Vec<u64> =
            self.pending.iter().filter(|(_, job)| is_overdue(&job.progress)).map(|(number, _)| *number).collect();
        for correlation in overdue {
            match self.pending.remove(&correlation) {
                Some(job) if job.progress.deadline > now => self.submit_singly(job),
                Some(job) => drop(job.reply.send(Err(deadline_error(options.deadline, self.failures.clone())))),
                None => {}
            }
        }
    }
}
