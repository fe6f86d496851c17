//! The device client, which resends the same bytes to one node after another until it gets an answer.

use super::answer::{EncodedSubmission, NodeAnswer, SubmitOutcome, sanitise_text};
use super::channel::{NodeChannel, NodeEndpoint};
use super::dial::Dial;
use super::error::{Attempt, DeviceError};
use super::promises::PromiseBook;
use super::submit::{Accept, SubmitProgress};
use crate::proto::{GetCheckpointRequest, GetDocumentRequest, GetPolicyHistoryRequest};
use bytes::Bytes;
use std::collections::BTreeMap;
use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering};
use std::sync::{Arc, OnceLock, PoisonError, RwLock};
use std::time::Duration;
use tamga_ledger::history::History;
use tamga_ledger::nodes::Nodes;
use tamga_ledger::note::VerifiedCheckpoint;
use tamga_ledger::promise::BATCHED_PROMISES_HEADER;
use tamga_ledger::submission::{SUBMISSION_BYTES_MAX, Submission};
use tamga_ledger::trust::Trust;
use tamga_platform::entropy::{Entropy, random_bytes};
use tokio::time::Instant;
use tonic::metadata::MetadataValue;

/// Timeouts and limits of a device client.
///
/// No timeout counts the time in which a large request or a reply is moving at 8 kbit/s or more.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct DeviceOptions {
    /// The time after which a call fails with [`DeviceError::Deadline`].
    pub deadline: Duration,
    /// The timeout for one request to one node, not counting the time that the node may spend waiting for the verdict
    /// (`wait`).
    pub attempt: Duration,
    /// How long a node may wait for the verdict before it answers with a pending promise. The device then asks
    /// the next node.
    pub wait: Duration,
    /// The initial delay before a failed node is retried. It doubles with each failure, and has jitter.
    pub backoff_min: Duration,
    /// The maximum delay between retries.
    pub backoff_max: Duration,
    /// The maximum number of submissions in flight on one stream.
    pub window: usize,
}

impl Default for DeviceOptions {
    fn default() -> Self {
        Self {
            deadline: Duration::from_secs(30),
            attempt: Duration::from_secs(4),
            wait: Duration::from_secs(2),
            backoff_min: Duration::from_millis(50),
            backoff_max: Duration::from_secs(2),
            window: 256,
        }
    }
}

/// A client that submits records to the nodes, failing over from one to the next. It is cheap to clone.
#[derive(Debug, Clone)]
pub struct DeviceClient {
    pub(super) inner: Arc<ClientState>,
}

#[derive(Debug)]
pub(super) struct ClientState {
    /// The trusted keys and policy that the caller supplied.
    pub(super) trust: Arc<Trust>,
    /// The latest trusted keys and policy, together with their governance history. They include any changes that the
    /// client has received from nodes and verified since it was created.
    learned: RwLock<(Arc<Trust>, Arc<History>)>,
    pub(super) nodes: Vec<NodeChannel>,
    /// The configured nodes that have been removed from the election.
    skipped: Vec<u32>,
    pub(super) options: DeviceOptions,
    pub(super) entropy: Arc<dyn Entropy>,
    /// The index of the node that returned the last verdict. New submissions go to this node first.
    preferred: AtomicUsize,
    /// The index of the node that last returned a verdict or answered a read. Reads try that node first. This field is
    /// separate from `preferred` because a node that is cut off from its peers still answers reads.
    reader: AtomicUsize,
    /// The store for promises, if one was set.
    book: OnceLock<Arc<PromiseBook>>,
    accepts_batched_promises: AtomicBool,
}

impl DeviceClient {
    /// Creates a client for the given nodes, initially preferring the first. Nodes that have been removed are
    /// [skipped](Self::skipped_nodes).
    ///
    /// Each node must be listed in `trust`, through either the genesis record or a later governance decision. The
    /// client connects on first use. Call this inside a tokio runtime.
    ///
    /// # Errors
    /// [`DeviceError::NoNodes`] if `endpoints` is empty, [`DeviceError::UnknownNode`] if a node was never registered or
    /// all have been removed, and [`DeviceError::Address`] or [`DeviceError::Tls`] if an endpoint's address or TLS
    /// settings are unusable.
    pub fn new(
        trust: Arc<Trust>,
        endpoints: &[NodeEndpoint],
        options: DeviceOptions,
        dial: Arc<dyn Dial>,
        entropy: Arc<dyn Entropy>,
    ) -> Result<Self, DeviceError> {
        let nodes = trust.registry().clone();
        Self::of_nodes(trust, &nodes, endpoints, options, dial, entropy)
    }

    /// Like [`new`](Self::new), but matches the endpoints against `nodes`, which may be more recent than `trust`.
    ///
    /// `nodes` includes any node whose addition has been proven by a receipt ([`Nodes::learn`]). Removed nodes are not
    /// contacted.
    ///
    /// # Errors
    /// Same as [`new`](Self::new).
    pub fn of_nodes(
        trust: Arc<Trust>,
        nodes: &Nodes,
        endpoints: &[NodeEndpoint],
        options: DeviceOptions,
        dial: Arc<dyn Dial>,
        entropy: Arc<dyn Entropy>,
    ) -> Result<Self, DeviceError> {
        let is_removed = |endpoint: &&NodeEndpoint| nodes.get(endpoint.node).is_some_and(|node| node.removed.is_some());
        let (removed, endpoints): (Vec<_>, Vec<_>) = endpoints.iter().partition(is_removed);
        let skipped: Vec<u32> = removed.iter().map(|endpoint| endpoint.node).collect();
        if endpoints.is_empty() {
            return Err(skipped.first().map_or(DeviceError::NoNodes, |node| DeviceError::UnknownNode(*node)));
        }
        // Any attempt may have to connect first. Other nodes are tried meanwhile, and the deadline still holds.
        let allowance = endpoints.iter().map(|endpoint| dial.allowance(&endpoint.address)).max().unwrap_or_default();
        let options = DeviceOptions { attempt: options.attempt.saturating_add(allowance), ..options };
        let channel = |endpoint| NodeChannel::new(endpoint, nodes, &dial, options.attempt);
        let nodes = endpoints.into_iter().map(channel).collect::<Result<Vec<_>, _>>()?;
        let preferred = AtomicUsize::new(0);
        let reader = AtomicUsize::new(0);
        let learned = RwLock::new((Arc::clone(&trust), Arc::default()));
        let book = OnceLock::new();
        Ok(Self {
            inner: Arc::new(ClientState {
                learned,
                trust,
                nodes,
                skipped,
                options,
                entropy,
                preferred,
                reader,
                book,
                accepts_batched_promises: AtomicBool::new(false),
            }),
        })
    }

    /// Creates a client for another device in this process. The new client shares this client's connections, but not
    /// its stored promises.
    #[must_use]
    pub fn for_another_device(&self) -> Self {
        let ClientState { trust, nodes, skipped, options, entropy, .. } = &*self.inner;
        Self {
            inner: Arc::new(ClientState {
                learned: RwLock::new(self.inner.latest_trust()),
                trust: Arc::clone(trust),
                nodes: nodes.clone(),
                skipped: skipped.clone(),
                options: *options,
                entropy: Arc::clone(entropy),
                preferred: AtomicUsize::new(self.inner.first_node()),
                reader: AtomicUsize::new(self.inner.first_reader()),
                book: OnceLock::new(),
                accepts_batched_promises: self.inner.accepts_batched_promises.load(Ordering::Relaxed).into(),
            }),
        }
    }

    /// Makes the client try the node at this index first. The index wraps around, so any number is valid.
    #[must_use]
    pub fn beginning_at(self, index: usize) -> Self {
        self.inner.prefer(index);
        self
    }

    /// Makes the client save each promise in the on-disk store `book` before it returns the promise to the caller. Has
    /// no effect if a store is already set.
    #[must_use]
    pub fn keeping(self, book: Arc<PromiseBook>) -> Self {
        let _first = self.inner.book.set(book);
        self
    }

    /// Lets nodes answer with batched promises, which share one signature with other verdicts (FORMAT.md §10). This
    /// saves a busy node most of its signing. It is not the default, because a program that parses a promise's bytes
    /// itself must then know both forms.
    #[must_use]
    pub fn with_batched_promises(self) -> Self {
        self.inner.accepts_batched_promises.store(true, Ordering::Relaxed);
        self
    }

    /// Returns the trusted keys and policy that this client was created with, against which answers are verified.
    #[must_use]
    pub fn trust(&self) -> &Arc<Trust> {
        &self.inner.trust
    }

    /// Returns the configured nodes that are not contacted, because the organisations have removed them. Warn the
    /// operator about these.
    #[must_use]
    pub fn skipped_nodes(&self) -> &[u32] {
        &self.inner.skipped
    }

    /// Submits a record and returns a verified answer. On failure the same bytes go to the next node. This is safe
    /// because the ledger stores a record only once, however often it is sent.
    ///
    /// After a pending promise the other nodes are asked for the verdict. The promise is returned if none has it within
    /// five times [`DeviceOptions::wait`], or immediately if there is no other node.
    ///
    /// # Errors
    /// [`DeviceError::Deadline`] if no node gives a usable answer in time, and [`DeviceError::TooLong`] if the
    /// submission exceeds the size limit.
    pub async fn submit(&self, submission: &Submission) -> Result<NodeAnswer, DeviceError> {
        self.submit_within(self.inner.options.deadline, submission, Accept::Promise).await
    }

    /// Like [`submit`](Self::submit), but never returns a pending promise. Use it when a voter is waiting to be
    /// admitted.
    ///
    /// With the default options, the verdict arrives within 10 s if a majority of the nodes is healthy and the device
    /// can reach one of them.
    ///
    /// # Errors
    /// [`DeviceError::Deadline`] if no verdict arrives in time, even if a node has promised the record.
    pub async fn submit_for_verdict(&self, submission: &Submission) -> Result<NodeAnswer, DeviceError> {
        self.submit_within(self.inner.options.deadline, submission, Accept::Verdict).await
    }

    pub(super) async fn submit_within(
        &self,
        within: Duration,
        submission: &Submission,
        accept: Accept,
    ) -> Result<NodeAnswer, DeviceError> {
        let progress = SubmitProgress::new(outgoing(submission)?, Instant::now() + within);
        self.inner.submit(progress, self.inner.first_node(), accept).await
    }

    /// Fetches a document of the nodes' HTTP API by its path, for example `/api/v1/turnout`.
    ///
    /// The document comes from the first node that answers and is not verified.
    ///
    /// # Errors
    /// [`DeviceError::Deadline`] if no node answers.
    pub async fn document(&self, address: &str) -> Result<Vec<u8>, DeviceError> {
        self.inner.read_from_any(Duration::ZERO, |node| self.inner.document_from(node, address)).await
    }

    /// Fetches and verifies the latest published checkpoint from the first node that answers.
    ///
    /// # Errors
    /// [`DeviceError::Deadline`] if no node returns a valid checkpoint.
    pub async fn checkpoint(&self) -> Result<VerifiedCheckpoint, DeviceError> {
        self.inner.read_from_any(Duration::ZERO, |node| self.inner.checkpoint_from(node)).await
    }
}

pub(super) fn outgoing(submission: &Submission) -> Result<EncodedSubmission, DeviceError> {
    let bytes = Bytes::from(submission.to_bytes());
    // Only a large submission is worth parsing for the limit of its kind.
    if bytes.len() > SUBMISSION_BYTES_MAX && bytes.len() > submission.bytes_max() {
        return Err(DeviceError::TooLong { bytes: bytes.len(), max: submission.bytes_max() });
    }
    Ok(EncodedSubmission { bytes, id: submission.signed.id() })
}

impl ClientState {
    /// Saves a node's promise to disk, if the client has a promise store.
    pub(super) fn keep(&self, outcome: &SubmitOutcome) {
        if let Some(book) = self.book.get() {
            book.keep(outcome);
        }
    }

    /// Wraps a submission, or a stream of them, in a call that says which promises this client accepts.
    pub(super) fn submission_call<T>(&self, body: T) -> tonic::Request<T> {
        let mut call = tonic::Request::new(body);
        if self.accepts_batched_promises.load(Ordering::Relaxed) {
            call.metadata_mut().insert(BATCHED_PROMISES_HEADER, MetadataValue::from_static("1"));
        }
        call
    }

    pub(super) fn first_node(&self) -> usize {
        self.preferred.load(Ordering::Relaxed)
    }

    pub(super) fn first_reader(&self) -> usize {
        self.reader.load(Ordering::Relaxed)
    }

    pub(super) fn prefer(&self, index: usize) {
        self.preferred.store(index % self.nodes.len().max(1), Ordering::Relaxed);
        self.prefer_reader(index);
    }

    pub(super) fn prefer_reader(&self, index: usize) {
        self.reader.store(index % self.nodes.len().max(1), Ordering::Relaxed);
    }

    async fn document_from(&self, node: &NodeChannel, address: &str) -> Result<Vec<u8>, String> {
        let mut reading = node.reading.clone();
        let request = reading.get_document(GetDocumentRequest { address: address.to_owned() });
        Ok(node.read(self.options.attempt, request).await?.body.to_vec())
    }

    async fn checkpoint_from(&self, node: &NodeChannel) -> Result<VerifiedCheckpoint, String> {
        let mut reading = node.reading.clone();
        let reply = node.read(self.options.attempt, reading.get_checkpoint(GetCheckpointRequest {})).await?;
        let mut verified = self.latest_trust().0.verify_checkpoint(reply.note.as_bytes());
        if verified.is_err() && self.update_trust(node).await {
            verified = self.latest_trust().0.verify_checkpoint(reply.note.as_bytes());
        }
        verified.map_err(|error| error.to_string())
    }

    /// Returns the latest trust policy known to this client, and the history of policy changes since genesis.
    pub(super) fn latest_trust(&self) -> (Arc<Trust>, Arc<History>) {
        self.learned.read().unwrap_or_else(PoisonError::into_inner).clone()
    }

    /// Fetches the trust policy's history from a node, and returns whether it was newer than the known one. A history
    /// is accepted only if it verifies all the way from the genesis record.
    pub(super) async fn update_trust(&self, node: &NodeChannel) -> bool {
        let mut reading = node.reading.clone();
        let asked = node.read(self.options.attempt, reading.get_policy_history(GetPolicyHistoryRequest {})).await;
        let Ok(reply) = asked else { return false };
        let Ok(history) = History::from_bytes(&reply.history) else { return false };
        let Ok(trust) = self.trust.follow(&history) else { return false };
        // Compare last leaves rather than lengths: a role change that was reverted leaves no step in the history.
        let last = |history: &History| history.steps.last().map(|step| step.leaf);
        let newer = last(&history) > last(&self.latest_trust().1);
        if newer {
            *self.learned.write().unwrap_or_else(PoisonError::into_inner) = (Arc::new(trust), Arc::new(history));
        }
        newer
    }

    /// Returns the delay before a retry, given the number of earlier failures. Random jitter shortens the delay by up
    /// to half, so that devices that were disconnected at the same time do not all reconnect at once.
    pub(super) fn backoff(&self, earlier_failures: u32) -> Duration {
        let pause =
            self.options.backoff_min.saturating_mul(1 << earlier_failures.min(10)).min(self.options.backoff_max);
        let [random] = random_bytes::<1>(&*self.entropy);
        pause / 2 + pause * u32::from(random) / 510
    }
}

/// Builds the error for a call that got no usable answer, from the last failure of each node.
pub(super) fn deadline_error(waited: Duration, failures: BTreeMap<u32, String>) -> DeviceError {
    let attempts = failures.into_iter().map(|(node, what)| Attempt { node, what }).collect();
    DeviceError::Deadline { waited_ms: u64::try_from(waited.as_millis()).unwrap_or(u64::MAX), attempts }
}

pub(super) fn status_text(status: &tonic::Status) -> String {
    sanitise_text(&format!("{:?}: {}", status.code(), status.message()))
}
