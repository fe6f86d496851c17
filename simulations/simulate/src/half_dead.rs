//! Faults that leave a node running: hung disks, slow syncs, firewalls, and a device that reaches only one node.

use crate::plan::{Direction, Target};
use crate::world::World;

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Effect {
    HungDisk(u32),
    SlowSyncs { sync_ms: u64 },
    NoCalls { from: u32, to: u32 },
    DeviceReachesOnly { node: u32, requests_arrive: bool },
}

/// The active faults that leave a node running but impaired, each with its end time.
#[derive(Debug, Default)]
pub(crate) struct HalfDead(Vec<(Effect, u64)>);

impl HalfDead {
    fn effects(&self) -> impl Iterator<Item = Effect> {
        self.0.iter().map(|(effect, _)| *effect)
    }

    pub(crate) fn is_disk_hung(&self, node: u32) -> bool {
        self.effects().any(|effect| effect == Effect::HungDisk(node))
    }

    /// Returns the mean duration of a sync, in ms.
    pub(crate) fn sync_ms(&self) -> u64 {
        let time = |effect| if let Effect::SlowSyncs { sync_ms } = effect { sync_ms } else { 0 };
        self.effects().map(time).max().unwrap_or(0)
    }

    /// Returns whether the simulated polling device's requests reach node `to`.
    pub(crate) fn device_requests_arrive(&self, to: u32) -> bool {
        !self
            .effects()
            .any(|effect| matches!(effect, Effect::DeviceReachesOnly { node, requests_arrive: false } if node != to))
    }

    /// Returns whether the simulated polling device receives replies from node `from`.
    pub(crate) fn device_hears(&self, from: u32) -> bool {
        !self.effects().any(|effect| matches!(effect, Effect::DeviceReachesOnly { node, .. } if node != from))
    }
}

impl World<'_> {
    pub(crate) fn hang_disk(&mut self, node: Target, lasting_ms: u64) {
        self.begin_effect(Effect::HungDisk(self.resolve(node)), lasting_ms);
    }

    pub(crate) fn slow_syncs(&mut self, sync_ms: u64, lasting_ms: u64) {
        self.begin_effect(Effect::SlowSyncs { sync_ms }, lasting_ms);
    }

    pub(crate) fn raise_firewall(&mut self, node: Target, drops: Direction, spared: u32, lasting_ms: u64) {
        let node = self.resolve(node);
        for peer in self.ids().into_iter().rev().filter(|peer| *peer != node).skip(spared as usize) {
            if drops != Direction::Outbound {
                self.begin_effect(Effect::NoCalls { from: peer, to: node }, lasting_ms);
            }
            if drops != Direction::Inbound {
                self.begin_effect(Effect::NoCalls { from: node, to: peer }, lasting_ms);
            }
        }
    }

    pub(crate) fn restrict_device(&mut self, node: Target, requests_arrive: bool, lasting_ms: u64) {
        self.begin_effect(Effect::DeviceReachesOnly { node: self.resolve(node), requests_arrive }, lasting_ms);
    }

    /// Ends each "half-dead" fault whose time is up at `now_ms`. Such a fault leaves a node running but impaired.
    pub(crate) fn end_half_dead_faults(&mut self, now_ms: u64) {
        if self.half_dead.0.iter().any(|(_, until_ms)| *until_ms <= now_ms) {
            self.half_dead.0.retain(|(_, until_ms)| *until_ms > now_ms);
            self.apply_effects();
        }
    }

    /// Returns the current leader as (term, node id). If several nodes claim to lead, the highest term wins.
    pub(crate) fn leader(&self) -> Option<(u64, u32)> {
        self.seen.nodes.values().filter_map(|seen| Some((seen.leads()?, seen.id))).max()
    }

    fn resolve(&self, target: Target) -> u32 {
        let leader = self.leader().map_or(1, |(_, leader)| leader);
        match target {
            Target::Node(node) => node,
            Target::Leader => leader,
            Target::Follower => self.ids().into_iter().find(|node| *node != leader).unwrap_or(leader),
        }
    }

    fn begin_effect(&mut self, effect: Effect, lasting_ms: u64) {
        self.trace.note(format_args!("begins: {effect:?}"));
        self.half_dead.0.push((effect, self.time.ms() + lasting_ms));
        self.apply_effects();
    }

    fn apply_effects(&self) {
        for (id, node) in &self.nodes {
            node.set_disk_hung(self.half_dead.is_disk_hung(*id));
            let blocked = self.half_dead.effects().filter_map(|effect| match effect {
                Effect::NoCalls { from, to } if from == *id => Some(to),
                _ => None,
            });
            node.firewall().set(blocked.collect());
            let mut faults = node.disk().faults();
            faults.delays.sync_us = self.half_dead.sync_ms() * 1_000;
            node.disk().set_faults(faults);
        }
    }
}
