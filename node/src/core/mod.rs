//! The core of a node: everything behind its listeners. This module assembles the stages and provides the [`Core`]
//! handle. No stage imports it.
//!
//! ```text
//! submit ─► intake: admission ─► outbox ─► forward ─► leader: queue ─► batch ─► consensus
//!              ▲           durable before the promise is sent                    │ committed
//!              │ verdict                                                         ▼
//!              └───────────────────────────── apply: judge ◄── verify (signatures, ahead and in parallel)
//!                                               │ state, store
//!                                               ▼
//!           receipts ◄── published ◄── publish: cosign ◄── pending checkpoint
//! ```
//!
//! | module | contents |
//! |---|---|
//! | `parts`, `wiring` | the components and how they are wired together |
//! | `start`, `tasks` | startup and shutdown; the named background tasks |
//! | `status` | the status for operators |
//! | `health` | detects that the node is stalled: a hung disk, no quorum, or no incoming calls |
//!
//! Architecture invariants:
//! - Only apply changes the judging state and appends to the store. A node only signs verdicts from its own apply.
//! - A promise is only sent once the record is durable here or applied.
//! - A cosigner key never signs a smaller size, nor the same size with different roots.
//! - Any storage error, or divergence from a quorum, stops the node permanently.

mod health;
mod parts;
pub(crate) mod start;
mod status;
mod tasks;
mod wiring;

use std::collections::BTreeMap;
use std::ops::Deref;
use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use futures::Stream;
use tamga_consensus::{RaftServer, Service};
use tamga_ledger::disk_index::AdmittedList;
use tamga_ledger::ids::{KeyId, PublicKey, RecordId};
use tamga_ledger::kinds::Stage;
use tamga_ledger::note::{NoteSignature, SignedNote, VerifierKey};
use tamga_ledger::receipt::Receipt;
use tamga_ledger::share_request::{ShareRequestError, VerifiedShareRequest};
use tamga_ledger::shared_log_key::{SharedLogKey, list_standard_log_keys};
use tamga_ledger::tree::{LeafIndex, TreeSize};
use tamga_ledger::trust::Trust;
use tamga_platform::blocking::BlockingExecutor;
use tamga_platform::disk::Disk;
use tamga_site::admitted::Buckets;
use tamga_store::{Store, StoreError};
use tokio::sync::watch;

use self::parts::Parts;
pub use self::status::{NodeLine, NodeStatus};
pub use crate::apply::catchup::ServeError;
use crate::documents::Documents;
pub use crate::intake::drafts::{DraftFailed, DraftReview};
pub(crate) use crate::intake::promises::PromiseFormat;
use crate::leader::unpublished::read_page;
use crate::proto::{
    AnnounceReply, AnnounceRequest, BirthReply, ClaimNumbersReply, ClaimNumbersRequest, CompareBatchesReply,
    CompareBatchesRequest, EntriesPart, GetUnpublishedReply, GetUnpublishedRequest, RelayReply, RelayRequest,
    TakeEntriesRequest,
};
pub use crate::roster::Roster;
pub use crate::roster::incarnation::IncarnationId as Birth;
pub use crate::roster::lag::Lag;
use crate::roster::shared_log_key::SharedLogSecrets;
pub use crate::shared::answer::{
    Answer, BarrierError, CoreError, Cosigner, InquiryFailed, MissingCosigner, PublishedState, ReceiptError,
};
pub use crate::shared::damage::LedgerDamage;
pub use crate::shared::settings::{
    CoreDeps, CoreSetup, Index, NodeSecrets, NodeSigner, NodeSigners, OtherKeys, Tuning,
};
pub use crate::shared::stall::Stall;
pub use crate::shared::supervisor::FailedTask;
use crate::shared::supervisor::Supervisor;
pub use tamga_consensus::{Member, NodeId};

/// A handle to the running core of a node. The listeners, the site and the binaries all use it.
pub struct Core {
    /// A trait object, so that the compiler need not walk every component to prove `Send` and `Sync`. It repeats that
    /// proof for each `async_trait` method, which took most of this crate's build time.
    parts: Box<dyn Deref<Target = Parts> + Send + Sync>,
    /// The resources of the running core, or `None` once it has stopped.
    running: tokio::sync::Mutex<Option<start::CoreResources>>,
}

impl std::fmt::Debug for Core {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Core").field("node", &self.parts.context.node).finish_non_exhaustive()
    }
}

impl Core {
    /// Starts a core: locks the data folder, replays the ledger and joins consensus.
    ///
    /// Peers cannot reach this node until its services are mounted on a listener. The node accepts submissions once it
    /// has caught up ([`Core::is_ready`]).
    ///
    /// # Errors
    /// Returns a [`CoreError`] if the setup is invalid or the data folder cannot be used. Nothing is left running.
    pub async fn start(setup: CoreSetup, deps: CoreDeps) -> Result<Arc<Self>, CoreError> {
        Self::start_under(Supervisor::default(), setup, deps).await
    }

    /// Like [`Core::start`], but runs the core's tasks under the whole node's supervisor.
    pub(crate) async fn start_under(
        supervisor: Supervisor,
        setup: CoreSetup,
        deps: CoreDeps,
    ) -> Result<Arc<Self>, CoreError> {
        Ok(Arc::new(start::start(setup, deps, supervisor).await?))
    }

    /// Returns the supervisor of this node's tasks.
    pub(crate) fn supervisor(&self) -> &Supervisor {
        &self.parts.context.supervisor
    }

    /// Submits a record (as the canonical bytes of a submission) and returns a promise or a refusal.
    ///
    /// Waits up to `wait`, or the default time, for the verdict. Submitting the same record again returns the same
    /// answer and adds nothing.
    pub async fn submit(&self, submission: Bytes, wait: Option<Duration>) -> Answer {
        self.submit_with_format(submission, wait, PromiseFormat::Single).await
    }

    /// Decrypts a station's courier file with any of this node's promise keys. Takes up to a tenth of a second.
    pub(crate) fn decrypt_courier_file(
        &self,
        file: &tamga_ledger::courier::CourierFile,
    ) -> Result<tamga_ledger::courier::CourierContent, tamga_ledger::courier::CourierError> {
        let keys = &self.parts.context.secrets;
        let others = keys.other.promises.iter();
        others.fold(file.decrypt(&*keys.promise), |read, key| read.or_else(|error| file.decrypt(&**key).or(Err(error))))
    }

    /// Like [`Core::submit`], but may answer with a batched promise if `format` allows it.
    pub(crate) async fn submit_with_format(
        &self,
        submission: Bytes,
        wait: Option<Duration>,
        format: PromiseFormat,
    ) -> Answer {
        tokio::select! {
            biased;
            answer = self.parts.intake.submit(submission, wait, format) => answer,
            answer = self.give_up_on_hung_disk(wait) => answer,
        }
    }

    /// Waits for `wait` to elapse, then returns "unavailable" if and when the disk is reported as hung. Even a
    /// "pending" promise needs a disk write, so without this fallback a hung disk would leave the caller with no answer
    /// at all.
    async fn give_up_on_hung_disk(&self, wait: Option<Duration>) -> Answer {
        let context = &self.parts.context;
        tokio::time::sleep(wait.unwrap_or(context.tuning.wait_default).min(context.tuning.wait_max)).await;
        // The sender lives in the context.
        let _ = context.stall.subscribe().wait_for(|stall| *stall == Some(Stall::Disk)).await;
        metrics::counter!("tamga_submissions_total", "answer" => "unavailable").increment(1);
        let text = "the disk of this node hangs; submit to another node".to_owned();
        Answer::Unavailable { code: "stalled", text, retry_after_ms: 1_000 }
    }

    /// Returns the trust configuration of the election that this node serves.
    #[must_use]
    pub fn trust(&self) -> &Arc<Trust> {
        &self.parts.context.trust
    }

    /// Returns the ledger's store. Only the part up to the latest published checkpoint is public.
    #[must_use]
    pub fn store(&self) -> &Arc<Store> {
        &self.parts.ledger.store
    }

    /// Adds outside witnesses' cosignatures, which the caller must have verified, to the archived checkpoint of this
    /// size. They do not count towards any quorum. Returns the updated signed checkpoint, or `None` if there is no such
    /// checkpoint.
    pub(crate) async fn add_outside_cosignatures(
        &self,
        size: TreeSize,
        lines: Vec<NoteSignature>,
    ) -> Option<SignedNote> {
        self.parts.checkpoints.publisher.add_outside(size, lines).await
    }

    /// Returns whether a read has found damage in the ledger or the on-disk index, in which case nothing is served.
    pub(crate) fn is_damaged(&self) -> bool {
        self.parts.ledger.damage.is_known() || self.parts.ledger.check_disk_index().is_err()
    }

    /// Returns the log keys for other people's tools at this ledger size: the shared key, or else each node's own.
    pub(crate) fn log_keys(&self, size: TreeSize) -> Vec<VerifierKey> {
        list_standard_log_keys(&self.trust_now(), size, self.shared_log().stated())
    }

    /// Returns the log key that all nodes share, once this node has published the statement of it.
    #[must_use]
    pub fn shared_log_key(&self) -> Option<SharedLogKey> {
        let size = self.parts.ledger.published.borrow().as_ref()?.checkpoint.size;
        self.shared_log().stated().filter(|stated| stated.signs(size))
    }

    /// Returns the secrets of the shared log key, which only other nodes may get.
    pub(crate) fn shared_log(&self) -> &Arc<SharedLogSecrets> {
        &self.parts.checkpoints.publisher.shared_log
    }

    /// Returns the time on this node's clock, in Unix milliseconds.
    pub(crate) fn now_ms(&self) -> u64 {
        self.parts.context.now_ms()
    }

    /// Returns the disk and folder in which past published states of the election are saved, or `None` in simulations.
    pub(crate) fn past(&self) -> Option<(Arc<dyn Disk>, PathBuf)> {
        let context = &self.parts.context;
        let on_disk = context.tuning.index == Index::Sled;
        on_disk.then(|| (Arc::clone(&context.deps.disk), context.data_dir.join("moments")))
    }

    /// Returns the disk, and the path of a file in the data folder.
    pub(crate) fn locate(&self, name: &str) -> (&dyn Disk, PathBuf) {
        (self.parts.context.deps.disk.as_ref(), self.parts.context.data_dir.join(name))
    }

    /// Calls `read` with the judging state.
    #[cfg(any(test, feature = "testing"))]
    pub(crate) fn read_state<T>(&self, read: impl FnOnce(&tamga_ledger::state::State) -> T) -> T {
        read(&self.parts.ledger.state.read())
    }

    /// Returns the files that records name.
    pub(crate) fn documents(&self) -> &Arc<Documents> {
        &self.parts.intake.documents
    }

    /// Returns the executor for blocking reads of the ledger.
    pub(crate) fn blocking(&self) -> &Arc<dyn BlockingExecutor> {
        &self.parts.context.deps.blocking
    }

    /// Subscribes to the latest published checkpoint. Late cosignatures also trigger an update.
    #[must_use]
    pub fn published(&self) -> watch::Receiver<Option<Arc<PublishedState>>> {
        self.parts.ledger.published.subscribe()
    }

    /// Returns the leaf index of a record that this node has applied. The record may not be published yet.
    #[must_use]
    pub fn lookup(&self, id: &RecordId) -> Option<LeafIndex> {
        self.parts.ledger.lookup(id)
    }

    /// Like [`lookup`](Self::lookup), but matches only the first half of the record id, without reading the entry. The
    /// caller must read the entry and check that its full record id matches.
    pub(crate) fn lookup_by_prefix(&self, id: &RecordId) -> Option<LeafIndex> {
        self.parts.ledger.stored_leaf(id)
    }

    /// Waits until a published checkpoint covers the leaf, then returns a receipt based on the latest checkpoint.
    ///
    /// # Errors
    /// Returns a [`ReceiptError`] if the wait times out, the ledger cannot be read or the node is stopping.
    pub async fn receipt(&self, leaf: LeafIndex, wait: Duration) -> Result<Receipt, ReceiptError> {
        self.parts.ledger.receipt(leaf, wait).await
    }

    /// Waits for a published checkpoint that covers `leaf`, and returns that checkpoint. Returns `None` on timeout.
    ///
    /// # Errors
    /// Returns [`ReceiptError::Stopping`] if the node shuts down first.
    pub(crate) async fn covering(
        &self,
        leaf: LeafIndex,
        wait: Duration,
    ) -> Result<Option<Arc<PublishedState>>, ReceiptError> {
        self.parts.ledger.covering(leaf, wait).await
    }

    /// Returns whether the published checkpoint covers the Voting seal, which makes the confidential bodies with
    /// voters' tags (class V) public.
    #[must_use]
    pub(crate) fn confidential_is_public(&self) -> bool {
        self.parts.ledger.published.borrow().as_ref().is_some_and(|published| published.view.voting_sealed)
    }

    /// Returns whether the retention period has ended, so that no confidential body may be served. Blocks.
    pub(crate) fn has_retention_ended(&self) -> bool {
        crate::apply::retention::has_period_ended(&self.parts.ledger, &self.parts.time)
    }

    /// Returns the public list of admitted voters, or `None` if a read from the on-disk index has failed. The list is
    /// final after the Voting seal. This function blocks.
    pub(crate) fn admitted(&self) -> Option<Buckets> {
        let Parts { ledger, context, .. } = &**self.parts;
        let state = ledger.state.read();
        let index = &ledger.disk_index;
        // Keep the list in memory if it is short or there is no disk space for it.
        let needed = context.tuning.disk_reserve_bytes.saturating_add(state.counts().roll.saturating_mul(21));
        let in_file = state.has_disk_index() && index.disk().free_bytes(index.path()).is_ok_and(|free| free >= needed);
        let list = in_file.then(|| AdmittedList::write(&state, index).ok()).flatten().ok_or_else(|| state.admitted());
        drop(state);
        list.map_or_else(Buckets::from_rows, Buckets::from_file).filter(|_| ledger.check_disk_index().is_ok())
    }

    /// Returns the settings for saving the site's record index: the file system, the path, and the number of new
    /// entries between saves.
    pub(crate) fn lists_file(&self) -> (&dyn Disk, PathBuf, u64) {
        let context = &self.parts.context;
        (context.deps.disk.as_ref(), context.data_dir.join("lists"), context.tuning.save_entries.saturating_mul(10))
    }

    /// Returns this node's status.
    #[must_use]
    pub fn status(&self) -> NodeStatus {
        self.parts.status()
    }

    pub(crate) fn publication_status(&self) -> crate::publish::PublicationStatus {
        self.parts.checkpoints.publication_status()
    }

    /// Returns the reason why this node is stalled (running but unable to do its work), or `None` if it is not.
    #[must_use]
    pub fn stall(&self) -> Option<Stall> {
        self.parts.context.stall()
    }

    /// Returns why this node's pages may be out of date, if it knows a reason.
    pub(crate) fn warning(&self) -> Option<tamga_site::NodeWarning> {
        health::find_warning(&self.parts.ledger)
    }

    /// Returns whether this node can serve requests: its [status](NodeStatus::is_ready) is ready and it is not stalled.
    /// `/readyz` reports this value.
    #[must_use]
    pub fn is_ready(&self) -> bool {
        self.stall().is_none() && self.status().is_ready()
    }

    /// Returns the number of submissions refused at admission since startup, by author (if authenticated) and refusal
    /// code.
    #[must_use]
    pub fn refusals(&self) -> BTreeMap<(Option<KeyId>, String), u64> {
        self.parts.intake.refusals.all()
    }

    /// Returns the Raft service. Mount it on the peer listener, which adds a `tamga_consensus::PeerIdentity` to each
    /// request's extensions.
    ///
    /// Never panics, because consensus is always initialised by the time the core has started.
    #[must_use]
    #[expect(clippy::expect_used, reason = "set before `start` returns")]
    pub fn raft_service(&self) -> RaftServer<Service> {
        self.parts.context.consensus.get().expect("consensus has started").raft_service()
    }

    /// Handles a peer's request: accepts the records that node `from` has forwarded. Returns `false` unless this node
    /// is the leader and has room for them.
    pub async fn forward(&self, from: u32, submissions: Vec<Bytes>) -> bool {
        self.parts.forwarded.take(from, &submissions)
    }

    /// Handles a peer's request to relay its records to the leader, which that peer cannot reach.
    pub(crate) fn relay(&self, request: &RelayRequest) -> RelayReply {
        self.parts.forwarded.relay.serve(request)
    }

    /// Handles the leader's request for the records that a recovery took out of this node's ledger. Returns `None` if
    /// the leader is in another cluster epoch.
    pub(crate) fn unpublished(&self, request: &GetUnpublishedRequest) -> Option<GetUnpublishedReply> {
        read_page(&self.parts.ledger.restoration, &self.parts.intake.outbox, request)
    }

    /// Handles a peer's request for the receipt of a stage's seal. Returns `None` if that seal is not published.
    pub(crate) async fn seal_receipt(&self, stage: Stage) -> Option<Bytes> {
        self.parts.catchup.seal_receipt(stage).await
    }

    /// Peer service: receives a checkpoint with the cosignatures of node `from`. Returns this node's copy of that
    /// checkpoint with all known signatures, or an empty string if it has no pending checkpoint of that size.
    pub async fn offer_cosignature(&self, from: u32, note: &str) -> String {
        self.parts.checkpoints.handle_offer(from, note).await
    }

    /// Handles a peer's request for this node's checkpoint of size `size`. Returns the checkpoint with all known
    /// signatures, or an empty string if this node has no such checkpoint. Size 0 selects the latest published
    /// checkpoint.
    pub async fn cosignatures(&self, size: TreeSize) -> String {
        self.parts.checkpoints.signatures(size).await
    }

    /// Handles a peer's request to compare batches. If this node has a different signed batch with the same number as
    /// the peer's, it returns that batch.
    #[must_use]
    pub fn compare_batches(&self, request: &CompareBatchesRequest) -> CompareBatchesReply {
        self.parts.evidence.compare_batches(request)
    }

    /// Returns the current trust configuration: the genesis policy, every later policy epoch and the known nodes.
    #[must_use]
    pub fn trust_now(&self) -> Arc<Trust> {
        self.parts.members.trust_now()
    }

    /// Returns the published decisions that lead from the genesis record to the current policy, as the canonical bytes
    /// of a [`tamga_ledger::history::History`]. Blocks.
    ///
    /// # Errors
    /// Fails if the ledger cannot be read.
    pub fn history(&self) -> Result<Arc<Vec<u8>>, StoreError> {
        self.parts.members.history()
    }

    /// Peer service: returns the largest checkpoint that the cosigner `key` is known to have signed, or an empty string
    /// if there is none.
    pub async fn highest_cosigned(&self, key: &PublicKey) -> String {
        self.parts.checkpoints.highest_cosigned(key).await
    }

    /// Peer service: streams entries and confidential bodies to a node that is far behind, with proofs against the
    /// checkpoint that the caller is catching up to.
    ///
    /// # Errors
    /// Returns a [`ServeError`] if the request cannot be served. The stream can also fail partway.
    pub fn entries(
        &self,
        request: TakeEntriesRequest,
    ) -> Result<impl Stream<Item = Result<EntriesPart, ServeError>> + use<>, ServeError> {
        self.entries_to(self.parts.context.node, request)
    }

    /// Like [`entries`](Self::entries), but streams the entries to the peer `node`, subject to the limit on concurrent
    /// transfers per peer.
    pub(crate) fn entries_to(
        &self,
        node: u32,
        request: TakeEntriesRequest,
    ) -> Result<impl Stream<Item = Result<EntriesPart, ServeError>> + use<>, ServeError> {
        self.parts.catchup.serve_entries(node, request)
    }

    /// Waits until this node has applied everything committed before the call, and returns the tree size. Call this
    /// before a read that must be linearizable.
    ///
    /// # Errors
    /// Returns a [`BarrierError`] if the node is starting or no quorum confirms the read. Retrying is safe.
    pub async fn read_barrier(&self) -> Result<TreeSize, BarrierError> {
        let Some(consensus) = self.parts.context.consensus.get() else {
            return Err(BarrierError("this node is starting".to_owned()));
        };
        consensus.read_barrier().await.map_err(|error| BarrierError(error.to_string()))?;
        Ok(self.parts.ledger.store.size())
    }

    /// Answers a signed inquiry about whether a voter has been admitted ([`tamga_ledger::inquiry`]). The answer is
    /// signed, and is linearizable on any node.
    ///
    /// # Errors
    /// Returns [`InquiryFailed`] if the inquiry is refused or no linearizable read is possible. Retrying is safe.
    pub async fn inquire(&self, inquiry: Bytes) -> Result<Vec<u8>, InquiryFailed> {
        self.parts.intake.inquire(inquiry).await
    }

    /// Looks up keys in the state after the last applied entry. Blocks.
    pub(crate) fn read_key_state<T>(&self, read: impl FnOnce(&tamga_ledger::state::State) -> T) -> T {
        read(&self.parts.ledger.state.read())
    }

    /// Checks that a request for shares comes from a holder and is meant for this node. Blocks.
    pub(crate) fn verify_share_request(&self, signed: &[u8]) -> Result<VerifiedShareRequest, ShareRequestError> {
        let now_ms = self.parts.time.now_ms();
        VerifiedShareRequest::verify(signed, &self.parts.ledger.state.read(), self.parts.context.node, now_ms)
    }

    /// Assigns a sequence number to a draft record, and previews its verdict.
    ///
    /// `numbers` is how many consecutive records the author is drafting, including this one, or 0 if the record already
    /// has a number. `reservation` is the request's signature ([`tamga_ledger::reservation`]), if it has one.
    ///
    /// # Errors
    /// Returns [`DraftFailed`] if the draft cannot be numbered or reviewed. Retrying is safe.
    pub async fn review_draft(
        &self,
        record: Bytes,
        numbers: u32,
        reservation: Option<Bytes>,
    ) -> Result<DraftReview, DraftFailed> {
        self.review_draft_in_detail(record, numbers, reservation).await.map(|(drafted, _)| drafted)
    }

    /// Like [`review_draft`](Self::review_draft), but also says exactly why a draft would be refused.
    pub(crate) async fn review_draft_in_detail(
        &self,
        record: Bytes,
        numbers: u32,
        reservation: Option<Bytes>,
    ) -> Result<(DraftReview, crate::intake::drafts::RefusalDetail), DraftFailed> {
        self.parts.drafts.review(record, numbers, reservation).await
    }

    /// Handles a peer's request to reserve a range of an author's sequence numbers. Returns `None` if this node's
    /// ledger does not know the author.
    #[must_use]
    pub(crate) fn claim_numbers(&self, request: &ClaimNumbersRequest) -> Option<ClaimNumbersReply> {
        self.parts.drafts.claim_numbers(request)
    }

    /// Subscribes to the roster of nodes, which the listeners use to admit peers.
    #[must_use]
    pub fn nodes(&self) -> watch::Receiver<Arc<Roster>> {
        self.parts.members.roster.subscribe()
    }

    /// Admits the nodes of a verified history that is ahead of this node's ledger.
    pub(crate) fn adopt_nodes(&self, proven: &tamga_ledger::nodes::Nodes) {
        self.parts.members.roster.adopt_nodes(proven);
    }

    /// Sets the URL that this node announces for readers.
    pub(crate) fn set_own_url(&self, url: String) {
        let _ = self.parts.members.addresses.own_url.set(url);
    }

    /// Returns whether connections from `node` are accepted. They are if it is a current member or is still being
    /// removed.
    #[must_use]
    pub(crate) fn knows_node(&self, node: NodeId) -> bool {
        u32::try_from(node.0).is_ok_and(|id| self.parts.members.roster.now().hears(id))
    }

    /// Returns the signal that this node is shutting down.
    pub(crate) fn watch_stop(&self) -> crate::server::Stop {
        crate::server::Stop::from_watch(self.parts.context.stop.subscribe())
    }

    /// Peer service: receives the status of node `from` and replies with this node's.
    pub async fn announce(&self, from: u32, request: AnnounceRequest) -> AnnounceReply {
        self.parts.announcer.announced(from, request).await
    }

    /// Peer service: handles node `from`'s request to confirm its [incarnation](Birth), the random id of its data
    /// folder. Returns `None` if this node cannot answer at the moment.
    pub async fn witness(&self, from: u32, birth: Birth) -> Option<BirthReply> {
        self.parts.incarnation.witness(from, Some(birth)).await
    }

    /// Peer service: like [`witness`](Self::witness), but only reports which incarnation of node `from` is known.
    pub(crate) async fn look_up_incarnation(&self, from: u32) -> Option<BirthReply> {
        self.parts.incarnation.witness(from, None).await
    }

    /// Asks each peer once what it remembers of this node, and fails the core if its folder was wiped or rolled back.
    /// This is for a dry run: it changes nothing on the peers.
    pub(crate) async fn ask_peers_about_folder(&self) {
        tokio::join!(self.parts.incarnation.compare_with_peers(), self.parts.checkpoints.compare_with_peers());
    }

    /// Returns whether this node must stop because its id has been used before: its disk was lost or restored from a
    /// backup, or another process has its id.
    #[must_use]
    pub fn lived_before(&self) -> bool {
        self.parts.incarnation.known.is_stale() || self.parts.checkpoints.cosigning.standing().rolled_back
    }

    /// If this node is the leader, transfers leadership and waits up to `limit` for the transfer to finish. Returns
    /// false if this node is still the leader afterwards.
    pub async fn hand_over(&self, limit: Duration) -> bool {
        self.parts.members.hand_over_leadership(limit).await
    }

    /// Starts a planned shutdown: directs new submissions to other nodes and transfers leadership. Requests in flight
    /// are still answered.
    pub async fn leave(&self, limit: Duration) {
        self.parts.members.leave(limit).await;
    }

    /// Completes a planned shutdown by waiting for this node's promised records to reach the ledger. Returns false if
    /// that takes longer than `limit`. The remaining records then stay in the outbox until the next start.
    pub(crate) async fn settle_promises(&self, limit: Duration) -> bool {
        self.parts.intake.wait_for_promised_records(limit).await
    }

    /// Returns the consensus handle, for inspection by simulations.
    #[cfg(any(test, feature = "testing"))]
    #[must_use]
    pub fn consensus(&self) -> Option<&tamga_consensus::Consensus> {
        self.parts.context.consensus.get()
    }

    /// Returns the largest checkpoint size that this node has cosigned, according to its last-signed state.
    #[cfg(any(test, feature = "testing"))]
    #[must_use]
    pub fn cosigned_size(&self) -> u64 {
        self.parts.checkpoints.cosigning.standing().cosigned_size
    }

    /// Subscribes to this node's fatal error, which is set if storage fails or the ledger diverges from a quorum's. The
    /// process should then exit with a non-zero code.
    #[must_use]
    pub fn watch_fatal(&self) -> watch::Receiver<Option<String>> {
        self.parts.context.fatal.subscribe()
    }

    /// Stops the core: refuses new work, ends its tasks, syncs everything and unlocks the folder. Idempotent.
    pub async fn shutdown(&self) {
        start::stop(self).await;
    }
}
