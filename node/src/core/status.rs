//! A node's status for operators, and how it is collected from the parts.

use std::sync::atomic::Ordering;

use serde::Serialize;
use tamga_consensus::Role;
use tamga_ledger::judge::RULES_VERSION;
use tamga_ledger::kinds::NodeRole;

use super::parts::Parts;
use crate::roster::lag::Lag;
use crate::shared::answer::MissingCosigner;
use crate::shared::damage::LedgerDamage;
use crate::shared::stall::Stall;
use crate::shared::supervisor::FailedTask;

/// A node's status, for operators.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub struct NodeStatus {
    /// This node's id.
    pub node: u32,
    /// The Raft role: `leader`, `follower`, `candidate`, `learner` or `stopped`.
    pub role: &'static str,
    /// Raft term.
    pub term: u64,
    /// The leader's node id. `None` unless a leader is known and has recently shown that it has a quorum.
    pub leader: Option<u32>,
    /// The number of entries in this node's ledger.
    pub applied_size: u64,
    /// Size of the latest published checkpoint; 0 for none.
    pub published_size: u64,
    /// Size of the latest pending checkpoint; 0 for none.
    pub cut_size: u64,
    /// The number of Raft log entries that this node knows to be committed but has not applied yet.
    pub apply_lag: u64,
    /// The index up to which the Raft log has been purged, or 0 if it was never compacted.
    pub log_purged: u64,
    /// The Raft log index of the current snapshot, or 0 if there is none. The snapshot is a published checkpoint that
    /// stands in for the purged log entries.
    pub snapshot_index: u64,
    /// The number of entries that had to be replayed at startup.
    pub replayed_entries: u64,
    /// The number of records in the outbox.
    pub outbox_records: u64,
    /// The total size of the records in the outbox, in bytes.
    pub outbox_bytes: u64,
    /// The age of the oldest record in the outbox, in ms.
    pub outbox_oldest_ms: u64,
    /// How long the oldest record in the outbox has waited for the current leader to sequence it, in ms. It is 0 unless
    /// the wait is unusually long.
    pub starved_ms: u64,
    /// The id of the leader that this node is blocking, if any. A node blocks a leader that fails to add the node's
    /// oldest outbox record to the ledger.
    pub shunned: Option<u32>,
    /// This node's clock minus the leader's, in ms. It is measured from the timestamp of the last batch of records that
    /// arrived without delay.
    pub clock_skew_ms: i64,
    /// This node's clock minus the cluster's time, in ms. If the difference is too large, the node does not act as
    /// leader.
    pub clock_off_ms: i64,
    /// The cosigner's state: `signing`, `withholding: …` or `stopped: …`. It is `signing` only if the trust policy
    /// lists this node's key, and the key has signed what it was asked to.
    pub cosigner: String,
    /// The largest checkpoint size that this node has cosigned.
    pub cosigned_size: u64,
    /// The organisations that have not signed the newest pending checkpoint. Right after a checkpoint is created, every
    /// organisation is briefly listed here.
    pub missing_cosigners: Vec<MissingCosigner>,
    /// Whether this node is still catching up.
    pub catching_up: bool,
    /// How far this node is behind the others. `None` while it keeps up, even if it lacks the very newest entries.
    pub behind: Option<Lag>,
    /// Whether this node's Merkle roots differ from those that a quorum has signed.
    pub diverged: bool,
    /// Whether a disk is nearly full. Submissions are then refused, but reads continue.
    pub disk_low: bool,
    /// Whether a disk is so full that this node refuses Raft entries from the leader, as well as new submissions.
    pub disk_full: bool,
    /// The free disk space for the ledger and the outbox at the last measurement, in bytes.
    pub disk_free_bytes: u64,
    /// Whether a planned shutdown is in progress.
    pub leaving: bool,
    /// Whether the organisations have removed this node.
    pub removed: bool,
    /// Nodes that the organisations have removed but that are still Raft voters. Their operators should keep them
    /// running until they disappear from this list.
    pub removed_voters: Vec<u32>,
    /// The reason why a new node is not taking part in consensus yet, or `None` once it is.
    pub unborn: Option<String>,
    /// The software version of this node.
    pub software: String,
    /// The highest rules version that this node's software supports.
    pub rules_version: u32,
    /// All nodes that have not been removed, including this one.
    pub nodes: Vec<NodeLine>,
    /// The fatal error that is forcing this node to stop, if any.
    pub fatal: Option<String>,
    /// Damage that was detected while reading this node's ledger, if any. Until the ledger is repaired, the node does
    /// not act as leader, cosign checkpoints or accept records.
    pub damaged: Option<LedgerDamage>,
    /// The number of submissions waiting for their verdict.
    pub waiting: u64,
    /// Whether the Roll seal is still missing although the first polling station is due to open within 48 hours or
    /// should already have opened.
    pub roll_not_sealed: bool,
    /// The non-essential tasks that have failed since startup. They restart automatically.
    pub failed_tasks: Vec<FailedTask>,
}

impl NodeStatus {
    /// Whether this node has caught up, is in contact with a leader, and has sound storage with free space.
    ///
    /// This method cannot detect a hung disk. Use [`Core::is_ready`](super::Core::is_ready), which also checks for one.
    #[must_use]
    pub fn is_ready(&self) -> bool {
        self.leader.is_some()
            && !self.catching_up
            && !self.diverged
            && !self.disk_low
            && !self.disk_full
            && !self.leaving
            && !self.removed
            && self.unborn.is_none()
            && self.fatal.is_none()
            && self.damaged.is_none()
    }
}

/// One node in a [`NodeStatus`], as seen by the reporting node.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub struct NodeLine {
    /// The node's id.
    pub id: u32,
    /// The organisation that runs the node.
    pub organisation: String,
    /// The role that the organisations assigned: `voter` or `learner`.
    pub decided: NodeRole,
    /// The node's role in the Raft membership, or `none` until the leader has added the node.
    pub member: &'static str,
    /// The node's network address, if known.
    pub address: Option<String>,
    /// The URL at which readers reach the node, if it has announced one.
    pub url: Option<String>,
    /// The software version that the node last announced.
    pub software: Option<String>,
    /// The highest rules version that the node's software supports.
    pub rules_version: Option<u32>,
    /// The number of entries that the node had applied when it last announced its status.
    pub applied_size: Option<u64>,
    /// The time since the node last announced its status, in ms.
    pub heard_ms: Option<u64>,
}

impl Parts {
    pub(crate) fn status(&self) -> NodeStatus {
        let raft = self.context.consensus.get().map(tamga_consensus::Consensus::status);
        let outbox = self.intake.outbox.usage();
        let standing = self.checkpoints.cosigning.standing();
        let fatal = self.context.fatal.borrow().clone();
        // Borrow only once. A second borrow while the first is held would deadlock if a checkpoint were published in
        // between.
        let published = self.ledger.published.borrow().clone();
        let damage = self.ledger.damage.known();
        let why = standing.silent.as_ref().or(standing.withheld.as_ref());
        let is_behind = self.members.lag.is_behind();
        let behind = self.members.lag.lag().filter(|_| is_behind || self.context.is_catching_up());
        let cosigner = match (&fatal, why) {
            (Some(fatal), _) => format!("stopped: {fatal}"),
            _ if damage.is_some() => "withholding: this node's ledger is damaged".to_owned(),
            (None, Some(why)) => format!("withholding: {why}"),
            (None, None) if !self.checkpoints.is_listed() => {
                "withholding: the trust policy does not list this node's cosigner key".to_owned()
            }
            (None, None) if self.context.removed.load(Ordering::Relaxed) => {
                "withholding: the organisations have removed this node".to_owned()
            }
            (None, None) if !standing.confirmed => {
                "withholding: asking the other nodes what this node's key has signed before".to_owned()
            }
            (None, None) if behind.is_some() => "withholding: this node is behind the other nodes".to_owned(),
            // Once all those records are in the ledger, the next checkpoint is signed.
            (None, None) if standing.lacks_promised && outbox.records > 0 => {
                "withholding: records that this node has promised are not in the ledger yet".to_owned()
            }
            (None, None) if standing.is_cosigning() => "signing".to_owned(),
            (None, None) => "withholding: the newest checkpoint has no signature of this node; see its log".to_owned(),
        };
        let lag = |status: &tamga_consensus::Status| {
            let index = |position: Option<tamga_consensus::LogPosition>| position.map_or(0, |at| at.index + 1);
            index(status.committed).saturating_sub(index(status.applied))
        };
        let now_ms = self.context.now_ms();
        // Raft remembers the last leader until it hears of another one.
        let in_contact = raft.as_ref().filter(|_| self.context.stall() != Some(Stall::NoQuorum));
        NodeStatus {
            node: self.context.node,
            role: raft.as_ref().map_or("stopped", |raft| role_name(raft.role)),
            term: raft.as_ref().map_or(0, |raft| raft.term),
            leader: in_contact.and_then(|raft| u32::try_from(raft.leader.as_ref()?.id.0).ok()),
            applied_size: self.ledger.store.size().get(),
            published_size: published.as_ref().map_or(0, |published| published.checkpoint.size.get()),
            cut_size: self.ledger.last_pending_size.load(Ordering::Relaxed),
            apply_lag: raft.as_ref().map_or(0, lag),
            log_purged: raft.as_ref().and_then(|raft| raft.purged).unwrap_or(0),
            snapshot_index: self.catchup.compaction.latest().map_or(0, |latest| latest.position.index),
            replayed_entries: self.ledger.replayed_entries,
            outbox_records: outbox.records,
            outbox_bytes: outbox.bytes,
            outbox_oldest_ms: outbox.oldest_ms.map_or(0, |since_ms| self.time.promised_ms().saturating_sub(since_ms)),
            starved_ms: self.leader_watch.starvation.starved_ms.load(Ordering::Relaxed),
            shunned: Some(self.leader_watch.starvation.shunned.load(Ordering::Relaxed)).filter(|node| *node != 0),
            clock_skew_ms: self.time.skew_ms.load(Ordering::Relaxed),
            clock_off_ms: self.time.clocks.off_ms(),
            cosigner,
            cosigned_size: standing.cosigned_size,
            missing_cosigners: standing.missing.clone(),
            catching_up: self.context.is_catching_up(),
            behind,
            diverged: standing.diverged,
            disk_low: self.disk_space.disk_low(),
            disk_full: self.disk_space.gauge.is_full() || raft.as_ref().is_some_and(|raft| raft.disk_full),
            disk_free_bytes: self.disk_space.gauge.free(),
            leaving: self.context.leaving.load(Ordering::Relaxed),
            removed: self.context.removed.load(Ordering::Relaxed),
            removed_voters: self.members.roster.now().on_their_way_out().map(|(id, _)| id).collect(),
            unborn: self.incarnation.known.waits_for(),
            software: self.context.tuning.software.clone(),
            rules_version: RULES_VERSION,
            nodes: self.node_lines(raft.as_ref()),
            fatal,
            damaged: damage,
            waiting: self.intake.waiters.count() as u64,
            roll_not_sealed: published.as_ref().is_some_and(|latest| latest.view.is_roll_due(now_ms)),
            failed_tasks: self.context.supervisor.failed_tasks(),
        }
    }

    fn node_lines(&self, raft: Option<&tamga_consensus::Status>) -> Vec<NodeLine> {
        let roster = self.members.roster.now();
        let member = |id: u32| {
            let members = raft.map_or(&[][..], |raft| &raft.members);
            match members.iter().find(|member| member.member.id.0 == u64::from(id)) {
                Some(member) if member.voter => "voter",
                Some(_) => "learner",
                None => "none",
            }
        };
        let line = |(id, node): (u32, &tamga_ledger::nodes::NodeEntry)| {
            let heard = self.members.peer_status.latest(id);
            let standing = heard.as_ref().map(|(_, standing)| standing);
            let own_url = self.members.addresses.own_url.get().filter(|_| id == self.context.node);
            NodeLine {
                id,
                organisation: node.organisation.clone(),
                decided: node.role,
                member: member(id),
                address: self.members.addresses.get(id),
                url: own_url.or_else(|| Some(&standing?.url)).filter(|url| !url.is_empty()).cloned(),
                software: standing.map(|standing| standing.software.clone()),
                rules_version: standing.map(|standing| standing.rules_version),
                applied_size: standing.map(|standing| standing.applied_size),
                heard_ms: heard.as_ref().and_then(|(age, _)| u64::try_from(age.as_millis()).ok()),
            }
        };
        roster.in_force().map(line).collect()
    }
}

const fn role_name(role: Role) -> &'static str {
    match role {
        Role::Learner => "learner",
        Role::Follower => "follower",
        Role::Candidate => "candidate",
        Role::Leader => "leader",
        Role::Stopped => "stopped",
    }
}
