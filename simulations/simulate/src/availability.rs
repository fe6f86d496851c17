//! The availability invariants. Unlike those in [`crate::invariants`], they depend on which faults are active.
//!
//! | invariant | requirement |
//! |---|---|
//! | `verdict-in-time` | a device that reaches a node of a healthy majority gets its verdict within ten seconds |
//! | `readiness` | a node whose disk hangs, or that is cut off from every majority, is not ready after eight seconds |
//! | `leader-stays` | neither slow syncs nor a minority that cannot call the leader cause a change of leader |

use std::collections::BTreeMap;

use crate::device::VERDICT_WITHIN_MS;
use crate::plan::{Direction, Fault, Target};
use crate::world::{Failure, World};

const NOT_READY_WITHIN_MS: u64 = 8_000;
/// The longest average sync time at which a disk still counts as healthy.
const HEALTHY_SYNC_MS: u64 = 500;
/// The interval between checks of readiness and leadership, in ms.
const CHECK_EVERY_MS: u64 = 100;

/// The state that the availability checks keep between steps.
#[derive(Debug, Default)]
pub(crate) struct Availability {
    /// The time at which each unhealthy node became unhealthy, in ms.
    unhealthy_since: BTreeMap<u32, u64>,
    /// The Raft term and leader that the `leader-stays` invariant expects to stay the same.
    leader: Option<(u64, u32)>,
}

impl World<'_> {
    pub(crate) fn check_availability(&mut self) -> Result<(), Failure> {
        if let Some(record) = self.step_device() {
            let why = format!("{record} got no verdict in {VERDICT_WITHIN_MS} ms: {}", self.statuses());
            return Err(self.failed("verdict-in-time", &why));
        }
        if self.time.ms().is_multiple_of(CHECK_EVERY_MS) {
            self.check_readiness()?;
            self.check_leader_stays()?;
        }
        Ok(())
    }

    fn check_readiness(&mut self) -> Result<(), Failure> {
        let now_ms = self.time.ms();
        for node in self.ids() {
            let core = self.nodes[&node].core();
            let Some(core) = core.filter(|_| self.half_dead.is_disk_hung(node) || self.is_cut_off(node)) else {
                self.availability.unhealthy_since.remove(&node);
                continue;
            };
            let lasted_ms = now_ms - *self.availability.unhealthy_since.entry(node).or_insert(now_ms);
            if lasted_ms >= NOT_READY_WITHIN_MS && core.is_ready() {
                return Err(
                    self.failed("readiness", &format!("n{node} is ready after being unhealthy for {lasted_ms} ms"))
                );
            }
        }
        Ok(())
    }

    fn check_leader_stays(&mut self) -> Result<(), Failure> {
        if !self.clients.open || !self.has_only_harmless_faults() {
            return Ok(());
        }
        let now = self.leader();
        match self.availability.leader {
            None => self.availability.leader = now,
            Some((term, leader)) if now != Some((term, leader)) => {
                return Err(self.failed("leader-stays", &format!("n{leader} no longer leads in term {term}")));
            }
            Some(_) => {}
        }
        Ok(())
    }

    fn has_only_harmless_faults(&self) -> bool {
        let is_harmless = |fault: &Fault| match fault {
            Fault::SlowSyncs { sync_ms, .. } => *sync_ms <= HEALTHY_SYNC_MS,
            Fault::Firewall { node: Target::Leader, drops: Direction::Inbound, spared, .. } => {
                *spared >= self.plan.nodes / 2
            }
            Fault::DeviceReachesOnly { .. } => true,
            _ => false,
        };
        let faults = || self.plan.faults.iter().map(|timed| &timed.fault);
        let calm = self.plan.load.calm_start && self.is_network_sound();
        self.plan.is_half_dead() && calm && faults().all(is_harmless)
    }

    /// Returns whether the device can reach a node that belongs to a healthy majority.
    ///
    /// A majority is healthy if its nodes have no faults and can all call each other. The device's node must also be
    /// reachable from every potential leader, because a node computes verdicts only from its own copy of the Raft log.
    pub(crate) fn device_reaches_healthy_majority(&self) -> bool {
        let settled = self.changes.iter().all(|change| change.is_done());
        if !settled || !self.is_network_sound() || self.half_dead.sync_ms() > HEALTHY_SYNC_MS {
            return false;
        }
        let voters = self.voters();
        let could_lead = |node: u32| self.is_majority(voters.iter().filter(|to| self.can_call(node, **to)).count());
        let serves_device = |node: &u32| {
            let hears_leaders = voters.iter().all(|other| self.can_call(*other, *node) || !could_lead(*other));
            self.half_dead.device_hears(*node) && hears_leaders
        };
        let is_healthy = |node: &u32| self.is_sound(*node) && !self.half_dead.is_disk_hung(*node);
        let healthy: Vec<u32> = voters.iter().copied().filter(is_healthy).collect();
        (0..1_u32 << healthy.len()).any(|subset| {
            let members = healthy.iter().enumerate().filter(|(place, _)| subset >> place & 1 == 1);
            let group: Vec<u32> = members.map(|(_, node)| *node).collect();
            let connected = || group.iter().all(|from| group.iter().all(|to| self.can_call(*from, *to)));
            self.is_majority(group.len()) && connected() && group.iter().any(serves_device)
        })
    }

    /// Returns whether `node` is isolated. It is isolated if no peer can call it, or if it is not connected to a
    /// majority, even indirectly.
    fn is_cut_off(&self, node: u32) -> bool {
        if !self.changes.is_empty() {
            return false;
        }
        let voters = self.voters();
        let mut joined = vec![node];
        while let Some(next) = voters.iter().find(|other| {
            !joined.contains(other)
                && joined.iter().any(|one| self.can_call(*one, **other) || self.can_call(**other, *one))
        }) {
            joined.push(*next);
        }
        let unreachable = voters.len() > 1 && voters.iter().all(|from| *from == node || !self.can_call(*from, node));
        unreachable || !self.is_majority(joined.len())
    }

    fn can_call(&self, from: u32, to: u32) -> bool {
        let cut = self.blocked.contains_key(&(from, to)) || self.blocked.contains_key(&(to, from));
        !cut && !self.nodes[&from].firewall().blocks(to)
    }

    fn is_majority(&self, nodes: usize) -> bool {
        nodes > self.voters().len() / 2
    }
}
