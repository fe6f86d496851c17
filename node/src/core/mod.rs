//! The core of a node: everything between its listeners.
//!
//! ```text
//! submit ─► intake: admission ─► outbox ─► forward ─► leader: queue ─► batch ─► consensus
//!              ▲           durable before the promise leaves                     │ committed
//!              │ verdict                                                         ▼
//!              └───────────────────────────── apply: judge ◄── verify (signatures, ahead and in parallel)
//!                                               │ state, store
//!                                               ▼
//!           receipts ◄── published ◄── publish: cosign ◄── checkpoint candidate
//! ```
//!
//! | module | what |
//! |---|---|
//! | `setup`, `answer` | what a core is started with; what it tells its callers |
//! | `context` | what every part needs: settings, keys, seams, whether the node stops |
//! | `parts` | the parts, each with its state, and which of them knows which |
//! | `start`, `tasks` | the way up and down; everything that runs in the background, by name |
//! | `status` | figures for the operator |
//! | `health` | detects that the node is stalled: a hung disk, no quorum, or no incoming calls |
//!
//! Architecture invariants:
//! - only apply changes the judging state and appends to the store; a verdict is signed only from this node's own apply;
//! - a promise leaves only after the record is durable here or applied;
//! - this node's cosigner key never signs a smaller size, nor one size twice with other roots;
//! - any storage error, and divergence from a quorum, stops the node for good.

mod answer;
pub(crate) mod context;
mod health;
mod parts;
pub(crate) mod setup;
mod start;
mod status;
mod tasks;

use std::collections::BTreeMap;
use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use futures::Stream;
use tamga_consensus::{RaftServer, Service};
use tamga_ledger::ids::{KeyId, PublicKey, RecordId};
use tamga_ledger::note::{NoteSignature, SignedNote, VerifierKey};
use tamga_ledger::receipt::Receipt;
use tamga_ledger::shelf::AdmittedList;
use tamga_ledger::store::{Store, StoreError};
use tamga_ledger::tree::{LeafIndex, TreeSize};
use tamga_ledger::trust::Trust;
use tamga_platform::blocking::Blocking;
use tamga_platform::disk::Disk;
use tamga_site::admitted::Buckets;
use tokio::sync::watch;

use self::parts::Parts;
pub use crate::apply::catchup::ServeError;
pub use crate::apply::damage::LedgerDamage;
pub use crate::intake::drafts::{DraftFailed, Drafted};
use crate::proto::{
    AnnounceReply, AnnounceRequest, BirthReply, ClaimNumbersReply, ClaimNumbersRequest, CompareBatchesReply,
    CompareBatchesRequest, EntriesPart, RelayReply, RelayRequest, TakeEntriesRequest,
};
pub use crate::roster::Roster;
pub use crate::roster::incarnation::IncarnationId as Birth;
pub use crate::supervisor::FailedTask;
use crate::supervisor::Supervisor;
pub use answer::{
    Answer, BarrierError, CoreError, Cosigner, InquiryFailed, MissingCosigner, NodeLine, NodeStatus, Published,
    ReceiptError,
};
pub use health::Stall;
pub use setup::{CoreSeams, CoreSetup, Index, NodeSecrets, NodeSigner, NodeSigners, OtherKeys, Tuning};
pub use tamga_consensus::{Member, NodeId};

/// A running core. See the module.
pub struct Core {
    parts: Parts,
    /// None once it has stopped.
    running: tokio::sync::Mutex<Option<start::Running>>,
}

impl std::fmt::Debug for Core {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Core").field("node", &self.parts.context.node).finish_non_exhaustive()
    }
}

impl Core {
    /// Starts a core: locks the folder, replays the ledger, joins consensus. Peers reach this node only once its
    /// services are mounted. It takes submissions once it has caught up ([`Core::is_ready`]).
    ///
    /// # Errors
    /// [`CoreError`]; nothing runs then.
    pub async fn start(setup: CoreSetup, seams: CoreSeams) -> Result<Arc<Self>, CoreError> {
        Self::start_under(Supervisor::default(), setup, seams).await
    }

    /// As [`Core::start`], with its tasks under the supervisor of a whole node.
    pub(crate) async fn start_under(
        supervisor: Supervisor,
        setup: CoreSetup,
        seams: CoreSeams,
    ) -> Result<Arc<Self>, CoreError> {
        Ok(Arc::new(start::start(setup, seams, supervisor).await?))
    }

    /// What watches the tasks of this node.
    pub(crate) fn supervisor(&self) -> &Supervisor {
        &self.parts.context.supervisor
    }

    /// Takes a submission (canonical bytes), and answers with a promise or a refusal. Waits for the verdict as long as
    /// `wait` says (or the default). The same record again gives the same answer and adds nothing.
    pub async fn submit(&self, submission: Bytes, wait: Option<Duration>) -> Answer {
        tokio::select! {
            biased;
            answer = self.parts.intake.submit(submission, wait) => answer,
            answer = self.give_up_on_hung_disk(wait) => answer,
        }
    }

    /// Resolves once the caller's `wait` is over and the disk hangs. A pending promise needs a write to that disk, so
    /// the caller would otherwise get no answer at all.
    async fn give_up_on_hung_disk(&self, wait: Option<Duration>) -> Answer {
        let context = &self.parts.context;
        tokio::time::sleep(wait.unwrap_or(context.tuning.wait_default).min(context.tuning.wait_max)).await;
        // The sender lives in the context.
        let _ = context.stall.subscribe().wait_for(|stall| *stall == Some(Stall::Disk)).await;
        metrics::counter!("tamga_submissions_total", "answer" => "unavailable").increment(1);
        let text = "the disk of this node hangs; submit to another node".to_owned();
        Answer::Unavailable { code: "stalled", text, retry_after_ms: 1_000 }
    }

    /// The election this node serves.
    #[must_use]
    pub fn trust(&self) -> &Arc<Trust> {
        &self.parts.context.trust
    }

    /// The ledger. What is public of it ends at the latest published checkpoint.
    #[must_use]
    pub fn store(&self) -> &Arc<Store> {
        &self.parts.ledger.store
    }

    /// Adds cosignatures of outside witnesses, which the caller has verified, to the archived checkpoint of that size. They
    /// count for no quorum. The whole note afterwards; none if there is no such checkpoint.
    pub(crate) async fn add_outside_cosignatures(
        &self,
        size: TreeSize,
        lines: Vec<NoteSignature>,
    ) -> Option<SignedNote> {
        self.parts.checkpoints.publisher.add_outside(size, lines).await
    }

    /// Whether a read has found damage in this node's ledger or on its shelf; nothing is served then.
    pub(crate) fn is_damaged(&self) -> bool {
        self.parts.ledger.damage.is_known() || self.parts.ledger.check_shelf().is_err()
    }

    /// The keys with which the nodes sign as the log, one a node: those that readers of a checkpoint of that size know.
    pub(crate) fn log_keys(&self, size: TreeSize) -> Vec<VerifierKey> {
        self.parts.members.trust_now().log_keys_at(size)
    }

    /// By this node's clock, ms UTC.
    pub(crate) fn now_ms(&self) -> u64 {
        self.parts.context.now_ms()
    }

    /// The folder for published states of the past; none for simulations.
    pub(crate) fn past(&self) -> Option<(Arc<dyn Disk>, PathBuf)> {
        let context = &self.parts.context;
        let on_disk = context.tuning.index == Index::Sled;
        on_disk.then(|| (Arc::clone(&context.seams.disk), context.data_dir.join("moments")))
    }

    /// Where reads of the ledger may block.
    pub(crate) fn blocking(&self) -> &Arc<dyn Blocking> {
        &self.parts.context.seams.blocking
    }

    /// The latest published checkpoint, as it changes (late cosignatures included).
    #[must_use]
    pub fn published(&self) -> watch::Receiver<Option<Arc<Published>>> {
        self.parts.ledger.published.subscribe()
    }

    /// The leaf of a record that this node has applied, perhaps not yet published.
    #[must_use]
    pub fn lookup(&self, id: &RecordId) -> Option<LeafIndex> {
        self.parts.ledger.lookup(id)
    }

    /// Like [`lookup`](Self::lookup), but matches only the first half of the id and reads no entry. The caller must
    /// compare the whole id with the entry.
    pub(crate) fn lookup_by_prefix(&self, id: &RecordId) -> Option<LeafIndex> {
        self.parts.ledger.stored_leaf(id)
    }

    /// A receipt against the latest published checkpoint; waits until one covers the leaf.
    ///
    /// # Errors
    /// [`ReceiptError`].
    pub async fn receipt(&self, leaf: LeafIndex, wait: Duration) -> Result<Receipt, ReceiptError> {
        self.parts.ledger.receipt(leaf, wait).await
    }

    /// The latest published checkpoint as soon as it covers a leaf; none if that takes too long.
    ///
    /// # Errors
    /// [`ReceiptError::Stopping`].
    pub(crate) async fn covering(
        &self,
        leaf: LeafIndex,
        wait: Duration,
    ) -> Result<Option<Arc<Published>>, ReceiptError> {
        self.parts.ledger.covering(leaf, wait).await
    }

    /// Whether the published checkpoint covers the Voting seal, so that class V bodies are public.
    #[must_use]
    pub fn confidential_is_public(&self) -> bool {
        self.parts.ledger.published.borrow().as_ref().is_some_and(|published| published.view.voting_sealed)
    }

    /// Who was admitted, for readers; final once the Voting seal is there. None after a failed read. Blocks.
    pub(crate) fn admitted(&self) -> Option<Buckets> {
        let Parts { ledger, context, .. } = &self.parts;
        let (state, shelf) = (ledger.state.read(), &ledger.shelf);
        // A short list stays in memory, as does one for which the disk has no room.
        let needed = context.tuning.disk_reserve_bytes.saturating_add(state.counts().roll.saturating_mul(21));
        let in_file = state.has_shelf() && shelf.disk().free_bytes(shelf.path()).is_ok_and(|free| free >= needed);
        let list = in_file.then(|| AdmittedList::write(&state, shelf).ok()).flatten().ok_or_else(|| state.admitted());
        drop(state);
        list.map_or_else(Buckets::of, Buckets::of_file).filter(|_| ledger.check_shelf().is_ok())
    }

    /// The file for the site's lists, and after how many entries it is written again.
    pub(crate) fn lists_file(&self) -> (&dyn Disk, PathBuf, u64) {
        let context = &self.parts.context;
        (context.seams.disk.as_ref(), context.data_dir.join("lists"), context.tuning.save_entries.saturating_mul(10))
    }

    /// This node's view of itself.
    #[must_use]
    pub fn status(&self) -> NodeStatus {
        self.parts.status()
    }

    /// Why this node cannot do its work although it is running, if it cannot.
    #[must_use]
    pub fn stall(&self) -> Option<Stall> {
        self.parts.context.stall()
    }

    /// Whether this node serves, as `/readyz` reports it: its [status](NodeStatus::is_ready) is good and it is not
    /// stalled.
    #[must_use]
    pub fn is_ready(&self) -> bool {
        self.stall().is_none() && self.status().is_ready()
    }

    /// Puts the figures of the status into the metrics; to be called before they are read.
    pub fn record_gauges(&self) {
        self.parts.record_gauges();
    }

    /// Refusals at admission since the start, by author (where proven) and code.
    #[must_use]
    pub fn refusals(&self) -> BTreeMap<(Option<KeyId>, String), u64> {
        self.parts.intake.refusals.all()
    }

    /// Consensus' service, to be mounted on the listener for peers (which puts `tamga_consensus::PeerIdentity` into the
    /// extensions of each request).
    ///
    /// # Panics
    /// Never: a core that started has consensus.
    #[must_use]
    #[expect(clippy::expect_used, reason = "set before `start` returns")]
    pub fn raft_service(&self) -> RaftServer<Service> {
        self.parts.context.consensus.get().expect("consensus has started").raft_service()
    }

    /// Peer service: records from node `from`. False unless this node leads and has room.
    pub async fn forward(&self, from: u32, submissions: Vec<Bytes>) -> bool {
        self.parts.forwarded.take(from, &submissions)
    }

    /// Peer service: another node cannot call the leader.
    pub(crate) fn relay(&self, request: &RelayRequest) -> RelayReply {
        self.parts.forwarded.relay.serve(request)
    }

    /// Peer service: a note with cosignatures of node `from`. Returns this node's note for the same text with all
    /// signatures it knows; empty if it has no checkpoint candidate of that size.
    pub async fn offer_cosignature(&self, from: u32, note: &str) -> String {
        self.parts.checkpoints.offered(from, note).await
    }

    /// Peer service: all signatures this node knows over its checkpoint at `size`; empty for none. Size 0 asks for the
    /// latest published one.
    pub async fn cosignatures(&self, size: TreeSize) -> String {
        self.parts.checkpoints.signatures(size).await
    }

    /// Peer service: a signed batch of this node's that differs from the caller's for the same place; empty for none.
    #[must_use]
    pub fn compare_batches(&self, request: &CompareBatchesRequest) -> CompareBatchesReply {
        self.parts.evidence.compare_batches(request)
    }

    /// Who must cosign now: the genesis record's policy and every epoch since, with the nodes that there are.
    #[must_use]
    pub fn trust_now(&self) -> Arc<Trust> {
        self.parts.members.trust_now()
    }

    /// The way from the genesis record to today's policy as far as it is published: canonical bytes of a
    /// [`tamga_ledger::history::History`]. Blocks.
    ///
    /// # Errors
    /// When the ledger cannot be read.
    pub fn history(&self) -> Result<Arc<Vec<u8>>, StoreError> {
        self.parts.members.history()
    }

    /// Peer service: the highest note known here that this cosigner key has signed; empty for none.
    pub async fn highest_cosigned(&self, key: &PublicKey) -> String {
        self.parts.checkpoints.highest_cosigned(key).await
    }

    /// Peer service: entries with confidential bodies for a node that is far behind, proven against a checkpoint it holds.
    ///
    /// # Errors
    /// [`ServeError`], also in the middle.
    pub fn entries(
        &self,
        request: TakeEntriesRequest,
    ) -> Result<impl Stream<Item = Result<EntriesPart, ServeError>> + use<>, ServeError> {
        self.entries_to(self.parts.context.node, request)
    }

    /// As [`entries`](Self::entries), for the node that asks: each has its share of the transfers that are served at once.
    pub(crate) fn entries_to(
        &self,
        node: u32,
        request: TakeEntriesRequest,
    ) -> Result<impl Stream<Item = Result<EntriesPart, ServeError>> + use<>, ServeError> {
        self.parts.catchup.serve_entries(node, request)
    }

    /// Waits until this node has applied everything that was committed before the call: for reads that must be
    /// linearizable. Returns the tree size then.
    ///
    /// # Errors
    /// [`BarrierError`]; retrying is safe.
    pub async fn read_barrier(&self) -> Result<TreeSize, BarrierError> {
        let Some(consensus) = self.parts.context.consensus.get() else {
            return Err(BarrierError("this node is starting".to_owned()));
        };
        consensus.read_barrier().await.map_err(|error| BarrierError(error.to_string()))?;
        Ok(self.parts.ledger.store.size())
    }

    /// Has a voter been admitted? Signed bytes for keys that may ask ([`tamga_ledger::inquiry`]), linearizable, on any node.
    ///
    /// # Errors
    /// [`InquiryFailed`]; retrying is safe.
    pub async fn inquire(&self, inquiry: Bytes) -> Result<Vec<u8>, InquiryFailed> {
        self.parts.intake.inquire(inquiry).await
    }

    /// A number for a record that is being drafted, and what the ledger would say of it. `numbers` is how many
    /// records of this author follow each other, this one included; 0 if the record has a number already.
    /// `reservation` is the question's signature ([`tamga_ledger::reservation`]), if it has one.
    ///
    /// # Errors
    /// [`DraftFailed`]; retrying is safe.
    pub async fn drafted(
        &self,
        record: Bytes,
        numbers: u32,
        reservation: Option<Bytes>,
    ) -> Result<Drafted, DraftFailed> {
        self.parts.drafts.drafted(record, numbers, reservation).await
    }

    /// Peer service: another node wants to give out these numbers of an author. None if the ledger here does not know
    /// the author.
    #[must_use]
    pub fn claim_numbers(&self, request: &ClaimNumbersRequest) -> Option<ClaimNumbersReply> {
        self.parts.drafts.claim_numbers(request)
    }

    /// Who the nodes are, as it changes: for the listeners that let them in.
    #[must_use]
    pub fn nodes(&self) -> watch::Receiver<Arc<Roster>> {
        self.parts.members.roster.subscribe()
    }

    /// Whether a node is heard: in force as far as connections are concerned, or on its way out.
    #[must_use]
    pub fn knows_node(&self, node: NodeId) -> bool {
        u32::try_from(node.0).is_ok_and(|id| self.parts.members.roster.now().hears(id))
    }

    /// Peer service: node `from` says how it is, and hears the same of this one.
    pub async fn announce(&self, from: u32, request: AnnounceRequest) -> AnnounceReply {
        self.parts.announcer.announced(from, request).await
    }

    /// Peer service: node `from` asks this one to confirm its data folder's [incarnation](Birth). None if that is not
    /// possible now.
    pub async fn witness(&self, from: u32, birth: Birth) -> Option<BirthReply> {
        self.parts.incarnation.witness(from, birth).await
    }

    /// Whether this node must stop because its id has lived before: its disk was lost or restored from a backup, or
    /// another process has its id.
    #[must_use]
    pub fn lived_before(&self) -> bool {
        self.parts.incarnation.known.is_stale() || self.parts.checkpoints.cosigning.standing().rolled_back
    }

    /// Hands leadership to another node, if this one leads, and waits until that one has it. Whether this node leads no
    /// more.
    pub async fn hand_over(&self, limit: Duration) -> bool {
        self.parts.members.hand_over_leadership(limit).await
    }

    /// The beginning of a planned stop: new submissions are sent elsewhere, leadership is handed over; what is in flight
    /// is still answered.
    pub async fn leave(&self, limit: Duration) {
        self.parts.members.leave(limit).await;
    }

    /// The end of a planned stop: waits until what this node has promised is in the ledger. False if `limit` was too
    /// short; the outbox keeps the rest for the next start.
    pub async fn settle_promises(&self, limit: Duration) -> bool {
        self.parts.intake.promises_kept(limit).await
    }

    /// Consensus of this core, for simulations to look at.
    #[cfg(any(test, feature = "testing"))]
    #[must_use]
    pub fn consensus(&self) -> Option<&tamga_consensus::Consensus> {
        self.parts.context.consensus.get()
    }

    /// The highest size that this node's key has signed, as its cosigning memory says.
    #[cfg(any(test, feature = "testing"))]
    #[must_use]
    pub fn cosigned_size(&self) -> u64 {
        self.parts.checkpoints.cosigning.standing().cosigned_size
    }

    /// Becomes `Some` when this node must stop: storage failed, or it diverged. The process should exit non-zero.
    #[must_use]
    pub fn watch_fatal(&self) -> watch::Receiver<Option<String>> {
        self.parts.context.fatal.subscribe()
    }

    /// Stops: takes nothing more, ends its tasks, makes everything durable, frees the folder. Idempotent.
    pub async fn shutdown(&self) {
        start::stop(self).await;
    }
}
