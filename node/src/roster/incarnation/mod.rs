//! Incarnations, which keep a node whose disk was wiped from participating under its old id.
//!
//! Such a node has forgotten its votes and acknowledgements. It could vote twice in one term, or cause the loss of a
//! record that it helped to acknowledge. So each data folder has a random number, its *incarnation*. The other nodes
//! remember the incarnation of each id and refuse any other.
//!
//! ```text
//! empty folder ─► number made, durable ─► all peers asked: Birth(number) ─► enough yes ─► confirmed, durable ─► joins
//!                                           │ peer: knows none for this id ─► remembers this one, durably ─► yes
//!                                           │       knows this one         ─► yes
//!                                           └       knows another one      ─► no: the id is stale ─► the node stops
//! ```
//!
//! Until the node is confirmed, its consensus answers no replica, starts no election and does not initialise a log.
//! `enough` counts the answers, and explains why a wiped node always reaches a peer that knows its earlier incarnation.
//! Each answer lists all incarnations that the peer knows, so new nodes inherit them. Each announcement carries the
//! sender's own, so nodes that were offline learn it. A confirmed node never asks again.
//!
//! | crash | next start |
//! |---|---|
//! | before the number is durable | generates another; no node has heard of the first |
//! | after that, while asking | asks again with the same number; peers that said yes do so again |
//! | of a peer, before it saved the number | the peer has not answered, so it is asked again |
//! | of a peer, after saving but before answering | the peer knows the number and says yes |
//! | after "confirmed" is durable, before the log is initialised | initialises the log without asking any peer |
//!
//! The log's files are created before any peer is asked, so a confirmed node without a log has lost it and does not
//! start. A used log without a number comes from an older version. That disk was not wiped, so the node counts as
//! confirmed, and the others learn its number from its announcements.
//!
//! A copy of a whole folder has the same number. An older copy is detected by its cosignatures instead ([`rollback`]).
//!
//! Files and messages call an incarnation *birth* and a confirmed node *born*, because their formats cannot change.

mod enough;
pub(crate) mod rollback;
mod table;

use std::path::Path;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU32, Ordering};
use std::time::Duration;

use futures::StreamExt as _;
use futures::stream::FuturesUnordered;
use parking_lot::Mutex;
use tamga_consensus::{Consensus, Member, MembershipError};
use tamga_ledger::nodes::NODES_MAX;
use tamga_platform::blocking::BlockingExt as _;
use tamga_platform::disk::Disk;
use tamga_platform::entropy::random_bytes;
use tokio::sync::Notify;
use tokio::time::sleep;

use self::enough::Answers;
pub use self::table::IncarnationId;
use self::table::IncarnationTable;
use super::members::Members;
use super::{SignedDecision, voters_after};
use crate::proto::{BirthReply, BirthRequest, NodeBirth};
use crate::shared::answer::CoreError;
use crate::shared::context::Context;
use crate::shared::ledger::Ledger;
use crate::shared::settings::CoreDeps;

/// How long to wait before retrying peers that have not answered a request to confirm this node's incarnation.
const ASK_AGAIN: Duration = Duration::from_millis(250);

/// The incarnation (random id) of this node's data folder, and the known incarnations of other nodes.
#[derive(Debug)]
pub(crate) struct Incarnations {
    own: IncarnationId,
    /// The table of incarnations, as stored on disk. The lock is held while the table is being written.
    table: Mutex<IncarnationTable>,
    /// Describes what this node is waiting for. `None` once peers have confirmed the node's incarnation.
    waits: Mutex<Option<String>>,
    /// Notified when a peer asks this node to confirm the peer's incarnation. Such a request shows that the peer is
    /// reachable.
    asked: Notify,
    stale: AtomicBool,
    /// The latest cluster epoch in the signed decisions that peers have shown, or 0 if they have shown none.
    shown_epoch: AtomicU32,
}

impl Incarnations {
    /// Opens the table of incarnations, or creates it with a new random id for this data folder.
    pub(crate) fn open(deps: &CoreDeps, data_dir: &Path, node: u32) -> Result<Self, CoreError> {
        let disk = deps.disk.as_ref();
        let table = match IncarnationTable::read(disk, data_dir, node)? {
            Some(table) => table,
            None => {
                let table = IncarnationTable::new(node, IncarnationId::new(random_bytes(deps.entropy.as_ref())));
                // A crash here leaves either no table, or a complete one that no other node has heard of.
                let written = table.write(disk, data_dir);
                let path = data_dir.to_owned();
                written.map_err(|source| CoreError::Io {
                    action: "write the incarnation of this node to",
                    path,
                    source,
                })?;
                table
            }
        };
        let Some(own) = table.get(node) else {
            return Err(CoreError::Setup(format!("the table of incarnations does not have node {node} itself")));
        };
        let table = Mutex::new(table);
        let waits = Mutex::default();
        Ok(Self {
            own,
            table,
            waits,
            asked: Notify::new(),
            stale: AtomicBool::new(false),
            shown_epoch: AtomicU32::new(0),
        })
    }

    /// Checks that the table in a data folder is intact and belongs to `node`, if there is one.
    pub(crate) fn check(disk: &dyn Disk, data_dir: &Path, node: u32) -> Result<(), CoreError> {
        IncarnationTable::read(disk, data_dir, node).map(drop)
    }

    /// Returns whether this node may take part in consensus. Blocks while the table of incarnations is being written.
    pub(crate) fn is_confirmed(&self) -> bool {
        self.table.lock().is_confirmed()
    }

    /// Returns this data folder's random id for status announcements, or `None` until peers have confirmed it.
    pub(crate) fn announced(&self) -> Option<IncarnationId> {
        let confirmed = self.table.try_lock().is_some_and(|table| table.is_confirmed());
        confirmed.then_some(self.own)
    }

    /// Returns a description of what this node is waiting for before it can join consensus, or `None` if it is not
    /// waiting.
    pub(crate) fn waits_for(&self) -> Option<String> {
        self.waits.lock().clone()
    }

    fn set_waits(&self, what: Option<String>) {
        let mut waits = self.waits.lock();
        if *waits != what {
            if let Some(what) = &what {
                tracing::info!(incarnation = %self.own, "this node {what}");
            }
            *waits = what;
        }
    }

    /// Returns whether this node must stop because its node id was previously used with another data folder.
    pub(crate) fn is_stale(&self) -> bool {
        self.stale.load(Ordering::SeqCst)
    }
}

/// Obtains peers' confirmation of this node's incarnation (the random id of its data folder) before the node takes part
/// in consensus. Also confirms the incarnations of other nodes.
#[derive(Debug)]
pub(crate) struct Incarnation {
    pub(crate) context: Arc<Context>,
    pub(crate) ledger: Arc<Ledger>,
    pub(crate) members: Arc<Members>,
    pub(crate) known: Incarnations,
}

impl Incarnation {
    /// Changes the table of incarnations and waits until the change is durable. Returns `None` if this node is stopping
    /// or its disk has failed.
    async fn update_table<T: Send + 'static>(
        self: &Arc<Self>,
        change: impl FnOnce(&mut IncarnationTable) -> T + Send + 'static,
    ) -> Option<T> {
        let this = Arc::clone(self);
        // Take the lock inside the blocking task, so that updates stay serialised even if the caller is cancelled.
        let kept = self.context.deps.blocking.run(move || {
            let mut table = this.known.table.lock();
            if this.context.is_stopping() {
                return None;
            }
            let mut changed = table.clone();
            let result = change(&mut changed);
            if changed != *table {
                if let Err(error) = changed.write(this.context.deps.disk.as_ref(), &this.context.data_dir) {
                    this.context.fail(&format!(
                        "incarnations cannot be written to {}: {error}",
                        this.context.data_dir.display()
                    ));
                    return None;
                }
                *table = changed;
            }
            Some(result)
        });
        kept.await
    }

    /// Marks this node's incarnation as confirmed without asking peers. Call it when the Raft log has already been
    /// used, which proves that the data folder was not wiped.
    pub(crate) async fn confirm_used_log(self: &Arc<Self>) -> Result<(), CoreError> {
        if self.known.is_confirmed() || self.update_table(IncarnationTable::confirm).await.is_some() {
            return Ok(());
        }
        let path = self.context.data_dir.clone();
        let source = std::io::Error::other("the incarnation of this node could not be written");
        Err(CoreError::Io { action: "write", path, source })
    }

    /// Handles a request from the peer `from` to confirm its incarnation (the random id of its data folder). Returns
    /// `None` if this node cannot answer at the moment. A request without an incarnation only asks which one is known.
    pub(crate) async fn witness(self: &Arc<Self>, from: u32, incarnation: Option<IncarnationId>) -> Option<BirthReply> {
        // After a crash here, the incarnation may or may not be recorded, but no answer was sent.
        let (known, born, births) = self
            .update_table(move |table| {
                let known = match incarnation {
                    Some(incarnation) => table.learn(from, incarnation),
                    None => table.get(from),
                };
                (known, table.is_confirmed(), table.incarnations().map(to_message).collect())
            })
            .await?;
        if let Some(incarnation) = incarnation {
            let known = known?;
            if known != incarnation {
                tracing::warn!(from, told = %incarnation, %known, "a node asks to join under an id that another data folder used: its disk was wiped");
            }
            self.known.asked.notify_one();
        }
        let decisions = self.members.decisions(0).await?;
        Some(BirthReply { known: to_field(known), born, births, decisions })
    }

    /// Records the incarnation (data folder id) that node `from` announced.
    pub(crate) async fn heard_of(self: &Arc<Self>, from: u32, incarnation: &[u8]) {
        let Some(incarnation) = IncarnationId::from_slice(incarnation) else { return };
        if self.known.table.try_lock().is_some_and(|table| table.get(from) == Some(incarnation)) {
            return;
        }
        let known = self.update_table(move |table| table.learn(from, incarnation)).await.flatten();
        if let Some(known) = known.filter(|known| *known != incarnation) {
            tracing::error!(from, told = %incarnation, %known, "a node is using a different data folder than before: its disk was wiped, or two processes share one id");
        }
    }

    /// Polls the peers until enough of them have confirmed this node's incarnation, then joins consensus. `first` lists
    /// the members with which to initialise the Raft log.
    pub(crate) async fn confirm(self: Arc<Self>, consensus: Consensus, first: Option<Vec<Member>>) {
        let mut heard = Answers::nothing(self.context.node, voters_after(&self.ledger.genesis_nodes, &[]));
        while !heard.is_enough() {
            self.known.set_waits(Some(heard.to_string()));
            tokio::select! {
                () = self.ask_all(Some(self.known.own), &mut heard) => {}
                () = self.context.stopped() => return,
            }
            if heard.is_enough() {
                break;
            }
            self.known.set_waits(Some(heard.to_string()));
            if self.context.is_stopping() {
                return;
            }
            tokio::select! {
                () = sleep(ASK_AGAIN) => {}
                () = self.known.asked.notified() => {}
                () = self.context.stopped() => return,
            }
        }
        self.check_cluster_epoch();
        // After a crash before this is durable, the peers are asked again and give the same answers. Afterwards no peer
        // is asked.
        if self.context.is_stopping() || self.update_table(IncarnationTable::confirm).await.is_none() {
            return;
        }
        tracing::info!(incarnation = %self.known.own, "enough nodes have confirmed this one; joining the cluster");
        self.known.set_waits(None);
        consensus.take_part();
        self.context.announce_now.notify_one();
        if let Some(first) = first
            && let Err(error) = begin_log(&consensus, first).await
        {
            self.context.fail(&format!("consensus: {error}"));
        }
    }

    /// Draws the conclusions of [`confirm`](Self::confirm) from one round of answers, without telling the peers this
    /// folder's incarnation. They would remember it, and refuse the one that a real start generates.
    pub(crate) async fn compare_with_peers(self: &Arc<Self>) {
        if self.known.is_confirmed() {
            return;
        }
        let mut heard = Answers::nothing(self.context.node, voters_after(&self.ledger.genesis_nodes, &[]));
        self.ask_all(None, &mut heard).await;
        if heard.is_enough() && !self.context.is_stopping() {
            self.check_cluster_epoch();
        }
    }

    /// Stops this node if its configuration names another cluster epoch than the peers' decisions. Its Raft log would
    /// belong to another cluster. The node stays unconfirmed, so the next start may replace that log.
    fn check_cluster_epoch(&self) {
        let own = self.ledger.restoration.cluster_epoch;
        let first = self.context.trust.election().cluster_epoch;
        let actual = self.known.shown_epoch.load(Ordering::SeqCst).max(first);
        if own != actual {
            self.context.fail(&format!(
                "the other nodes are in cluster epoch {actual}, but this node is set up for epoch {own}: set \
                 `cluster_epoch = {actual}` in node.toml, and start it again"
            ));
        }
    }

    async fn ask_all(self: &Arc<Self>, told: Option<IncarnationId>, heard: &mut Answers) {
        let ask = |peer: u32| async move {
            (peer, self.members.peers.birth(peer, BirthRequest { birth: to_field(told) }).await)
        };
        let mut answers: FuturesUnordered<_> = self.members.peers.ids().into_iter().map(ask).collect();
        while let Some((peer, answer)) = answers.next().await {
            match answer {
                // A peer that knows no incarnation of this node would accept its own.
                Ok(reply) if told.is_none() && reply.known.is_empty() => {
                    self.hear_answer(peer, BirthReply { known: to_field(Some(self.known.own)), ..reply }, heard).await;
                }
                Ok(reply) => self.hear_answer(peer, reply, heard).await,
                Err(error) => tracing::debug!(peer, error, "a node does not confirm this one yet"),
            }
            if heard.is_enough() || self.context.is_stopping() {
                return;
            }
        }
    }

    async fn hear_answer(self: &Arc<Self>, from: u32, reply: BirthReply, heard: &mut Answers) {
        let BirthReply { known, born, births, decisions } = reply;
        let Some(known) = IncarnationId::from_slice(&known) else {
            return tracing::warn!(from, "a peer replied with an invalid incarnation");
        };
        if known != self.known.own {
            return self.stop_as_stale(from);
        }
        // Save the other nodes' incarnations, so that this knowledge outlives the peers that have it now.
        let births: Vec<(u32, IncarnationId)> = births
            .iter()
            .take(NODES_MAX)
            .filter_map(|one| Some((one.node, IncarnationId::from_slice(&one.birth)?)))
            .filter(|(node, _)| *node != self.context.node)
            .collect();
        let learned = self.update_table(move |table| {
            births.iter().all(|(node, incarnation)| table.learn(*node, *incarnation).is_some())
        });
        if learned.await.is_none() {
            return;
        }
        let decisions = self.members.adopt_all_decisions(decisions).await;
        let epoch = decisions.iter().filter_map(SignedDecision::cluster_epoch).max();
        self.known.shown_epoch.fetch_max(epoch.unwrap_or(0), Ordering::SeqCst);
        heard.voters(decisions.len(), voters_after(&self.ledger.genesis_nodes, &decisions));
        heard.yes(from, born);
    }

    fn stop_as_stale(&self, told_by: u32) {
        self.known.stale.store(true, Ordering::SeqCst);
        let folder = self.context.data_dir.display();
        let what = format!(
            "node {told_by} knows another incarnation of it than the one in {folder}: its disk was lost, or another process has its id"
        );
        self.context.fail(&CoreError::LivedBefore { node: self.context.node, what }.to_string());
    }
}

fn to_field(incarnation: Option<IncarnationId>) -> bytes::Bytes {
    incarnation.map(|incarnation| incarnation.to_bytes().to_vec()).unwrap_or_default().into()
}

fn to_message((node, birth): (u32, IncarnationId)) -> NodeBirth {
    NodeBirth { node, birth: birth.to_bytes().to_vec().into() }
}

/// Initialises the log with the cluster's initial members, unless another node already has.
pub(crate) async fn begin_log(consensus: &Consensus, first: Vec<Member>) -> Result<(), MembershipError> {
    match consensus.initialize(first).await {
        Err(error @ MembershipError::Conflict { .. }) => {
            tracing::info!(%error, "the cluster's membership has changed since it was founded");
            Ok(())
        }
        other => other,
    }
}
