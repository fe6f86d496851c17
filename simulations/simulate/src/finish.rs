//! The final phase of a simulation. All faults are healed, and the cluster must converge and serve requests within a
//! time limit.

use std::collections::BTreeSet;

use bytes::Bytes;
use tamga_ledger::ids::RecordId;
use tamga_ledger::note::{KeyRole, SignedNote, VerifierKey};
use tamga_ledger::policy::smallest_intersecting_k;
use tamga_node::core::Core;

use crate::cluster::Ask;
use crate::model::RecordKnown;
use crate::world::{Failure, World};

/// The time limit for the cluster to converge, in ms.
const CONVERGE_MS: u64 = 90_000;
/// The time limit for the final liveness check, in ms. Each node must accept and publish one record within this time.
const SERVE_MS: u64 = 30_000;
/// How often the simulator checks the cluster's state at the end of a run, in ms.
const POLL_MS: u64 = 20;
/// The number of polls after which unanswered requests are sent again.
const RETRY_POLLS: u64 = 50;

impl World<'_> {
    /// Waits for the cluster to converge, then checks that every node can handle a submission and a read.
    pub(crate) fn finish(&mut self) -> Result<(), Failure> {
        self.wait(CONVERGE_MS, "converge", Self::has_converged, |_| ())?;
        self.trace.note("converged");
        if !self.removed.is_empty() {
            self.restart_all();
            self.wait(CONVERGE_MS, "converge after a restart", Self::has_converged, |_| ())?;
        }
        let mut wishes = self.create_final_records();
        // Like a real client, retry the requests that have no verdict yet.
        self.wait(SERVE_MS, "serve", |world| world.has_served(&world.last), |world| world.ask_again(&mut wishes))?;
        self.trace.note("served");
        self.wait(SERVE_MS, "read", Self::has_read, Self::read_everywhere)?;
        self.step()
    }

    /// Restarts every node at once after a replacement. No configuration connects the new nodes with the others, so
    /// they must find each other from what they have stored.
    fn restart_all(&mut self) {
        self.trace.note("all nodes restart");
        for node in self.alive() {
            if self.newcomers.contains_key(&node) {
                self.nodes[&node].forget_configured_peers();
            }
            self.crash(node, 0, None);
        }
    }

    fn wait(
        &mut self,
        patience_ms: u64,
        what: &str,
        done: impl Fn(&Self) -> bool,
        mut again: impl FnMut(&mut Self),
    ) -> Result<(), Failure> {
        let end_ms = self.time.ms() + patience_ms;
        let mut looks = 0;
        while !done(self) {
            self.shut_down_damaged();
            if looks % RETRY_POLLS == 0 {
                again(self);
            }
            looks += 1;
            if self.time.ms() >= end_ms {
                let lacks: Vec<String> = self.unmet_conditions().collect();
                let lacks = lacks.join("; ");
                let statuses = self.statuses();
                let why = format!("the cluster did not {what} in {patience_ms} ms: {lacks}: {statuses}");
                return Err(self.failed("liveness", &why));
            }
            for _ in 0..POLL_MS {
                self.step()?;
            }
        }
        Ok(())
    }

    /// Shuts down nodes that report a damaged ledger. A node that has read a corrupt byte is not ready until it is
    /// repaired, and the simulation does not run repairs.
    fn shut_down_damaged(&mut self) {
        let says = |node: &u32| self.nodes[node].core().is_some_and(|core| core.status().damaged.is_some());
        let found: Vec<u32> =
            self.alive().into_iter().filter(|node| self.damaged.contains(node) && says(node)).collect();
        for node in found {
            self.trace.node(node, "has a damaged ledger, and is taken away");
            self.crash(node, 0, None);
            self.lost.insert(node);
        }
    }

    /// Returns whether the organisations that still have a node form a quorum.
    fn can_publish(&self) -> bool {
        let place = |node: u32| self.newcomers.get(&node).copied().unwrap_or(node);
        let organisations: BTreeSet<u32> = self.alive().into_iter().map(place).collect();
        organisations.len() >= smallest_intersecting_k(self.plan.nodes as usize)
    }

    /// Returns whether all nodes are ready, their ledgers are identical, and every promised record has been recorded
    /// and published.
    fn has_converged(&self) -> bool {
        self.unmet_conditions().next().is_none()
    }

    /// Lists the reasons why the cluster has not converged yet.
    fn unmet_conditions(&self) -> impl Iterator<Item = String> {
        let clients = [
            (!self.clients.open).then(|| "stations are not open".to_owned()),
            (!self.device.is_idle()).then(|| "the device waits for a verdict".to_owned()),
            (!self.clients.are_idle()).then(|| "clients wait for answers".to_owned()),
            (!self.paperwork.is_done()).then(|| "the clerk waits for an answer".to_owned()),
        ];
        let changes = self.changes.iter().filter(|change| !change.is_done());
        let nodes = self.alive().into_iter().filter(|node| !self.is_caught_up(*node));
        // A record may be lost if every node that promised it has a damaged disk or was removed.
        let gone = |node: &u32| self.damaged.contains(node) || self.removed.contains(node);
        let kept = move |known: &RecordKnown| known.pending.iter().any(|node| !gone(node));
        let broken = self.model.promised().filter(move |(record, known)| kept(known) && !self.is_leaf(record));
        let words = clients.into_iter().flatten();
        let words = words.chain(changes.map(|change| format!("{change:?} is not done")));
        let words = words.chain(nodes.map(|node| format!("n{node} is not even with the others")));
        let lacking =
            self.alive().into_iter().filter(|node| !self.damaged.contains(node) && !self.keeps_paperwork(*node));
        let words = words.chain(lacking.map(|node| format!("n{node} lacks shares or a document")));
        let unsigned = self.alive().into_iter().filter(|node| self.lacks_shared_signature(*node));
        let words = words.chain(unsigned.map(|node| format!("n{node} does not sign with the shared log key")));
        words.chain(
            broken.map(|(record, known)| format!("{record}, promised by {:?}, is not in the ledger", known.pending)),
        )
    }

    /// Returns whether a node is ready, has the full ledger, has published it, and has an empty outbox.
    fn is_caught_up(&self, node: u32) -> bool {
        let size = self.seen.leaves.len() as u64;
        let seen = self.seen.nodes.get(&node).is_some_and(|node| node.running && node.size == size);
        seen && self.members_are_decided(node)
            && self.nodes[&node].core().is_some_and(|core| {
                let status = core.status();
                let published = status.published_size == size || !self.can_publish();
                core.is_ready() && published && status.outbox_records == 0
            })
    }

    /// Returns whether the shared log key should have signed a node's checkpoint, and has not.
    fn lacks_shared_signature(&self, node: u32) -> bool {
        let is_signed = |core: &Core| {
            let published = core.published().borrow().clone()?;
            let key =
                VerifierKey::new(published.checkpoint.origin.clone(), KeyRole::Log, &core.shared_log_key()?.key.0);
            let note: SignedNote = published.note.parse().ok()?;
            key.ok().filter(|key| note.signatures().iter().any(|line| key.verify(note.text(), line).is_ok()))
        };
        self.plan.shares_log_key()
            && self.can_publish()
            && self.nodes[&node].core().is_some_and(|core| is_signed(&core).is_none())
    }

    fn is_leaf(&self, record: &RecordId) -> bool {
        self.seen.leaves.iter().any(|leaf| leaf.record == *record)
    }

    /// Creates one new record to submit to each live node in the final liveness check.
    fn create_final_records(&mut self) -> Vec<(u32, RecordId, Bytes)> {
        let mut wishes = Vec::new();
        for node in self.alive() {
            let (record, bytes) = self.clients.last_wish(node, self.time.ms(), &mut self.model);
            self.last.push((node, record));
            wishes.push((node, record, bytes));
        }
        wishes
    }

    fn ask_again(&mut self, wishes: &mut Vec<(u32, RecordId, Bytes)>) {
        wishes.retain(|(_, wish, _)| !self.model.acknowledged().iter().any(|(record, ..)| record == wish));
        for (node, record, bytes) in wishes {
            let number = self.clients.ask(*node, Ask::Submit(bytes.clone()), &self.nodes);
            self.trace.note(format_args!("last wish {record} to n{node} as #{number}"));
        }
    }

    /// Returns whether each record in `wishes` has a verdict and has been published by every node.
    fn has_served(&self, wishes: &[(u32, RecordId)]) -> bool {
        let is_answered = |wish: &RecordId| self.model.acknowledged().iter().any(|(record, ..)| record == wish);
        // A damaged node can still be lost at this stage.
        let answered = wishes.iter().all(|(node, wish)| self.lost.contains(node) || is_answered(wish));
        let size = self.seen.leaves.len() as u64;
        let published = |node: &crate::observe::NodeSeen| {
            node.published.as_ref().is_some_and(|published| published.checkpoint.size.get() == size)
        };
        let even = |node: &u32| {
            let node = self.seen.nodes.get(node);
            node.is_some_and(|node| node.size == size && (published(node) || !self.can_publish()))
        };
        answered && self.alive().iter().all(even)
    }

    /// Sends a linearizable read to every node that has not answered one yet.
    fn read_everywhere(&mut self) {
        let all: Vec<RecordId> = self.model.acknowledged().iter().map(|(record, ..)| *record).collect();
        for node in self.alive() {
            if !self.model.has_read_all(node, all.len()) {
                self.clients.ask(node, Ask::Read(all.clone()), &self.nodes);
            }
        }
    }

    fn has_read(&self) -> bool {
        let all = self.model.acknowledged().len();
        self.alive().iter().all(|node| self.model.has_read_all(*node, all))
    }
}
