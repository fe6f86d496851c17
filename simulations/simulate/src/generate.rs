//! Generates a plan from a seed, by swarm testing. Each seed switches each kind of fault on or off and chooses its
//! frequency, so some simulations have a single kind of fault and others have all of them at once.

use crate::plan::{Direction, Fault, Load, NetworkPlan, Plan, Remains, Target, TimedFault};
use crate::random::SplitMix;

/// The minimum and maximum length of the fault phase, in ms.
const FAULTS_MS: (u64, u64) = (6_000, 16_000);
/// One in this many seeds generates a scenario with only "half dead" faults, which impair a node without stopping it.
/// These faults last longer than a device's ten-second deadline.
const HALF_DEAD_EVERY: u64 = 6;
const HALF_DEAD_MS: u64 = 15_000;
/// One in this many seeds makes a node fetch a long history over a slow line. The other ledgers are too small for that.
const BACKLOG_EVERY: u64 = 25;
const BACKLOG_MS: u64 = 60_000;

/// Generates the plan for a seed.
#[must_use]
pub fn plan(seed: u64) -> Plan {
    let mut rng = SplitMix::new(seed, "plan");
    let nodes = *rng.pick(&[3, 3, 3, 5, 5]);
    if seed.is_multiple_of(BACKLOG_EVERY) {
        return backlog_plan(seed, &mut rng);
    }
    if seed.is_multiple_of(HALF_DEAD_EVERY) {
        return half_dead_plan(seed, nodes, &mut rng);
    }
    let faults_ms = rng.between(FAULTS_MS.0, FAULTS_MS.1);
    let load = load(&mut rng);
    let network = network(seed, &mut rng);
    let mut faults = Faults { nodes: (1..=nodes).collect(), until_ms: faults_ms, rng, all: Vec::new() };
    faults.draw();
    let mut faults = faults.all;
    faults.sort_by_key(|timed| timed.at_ms);
    Plan { story: String::new(), seed, nodes, faults_ms, network, load, faults }
}

/// Generates a plan in which a minority of nodes becomes half dead (running but impaired) within two seconds and stays
/// so until the end.
fn half_dead_plan(seed: u64, nodes: u32, rng: &mut SplitMix) -> Plan {
    let lasting_ms = HALF_DEAD_MS;
    let target = *rng.pick(&[Target::Leader, Target::Leader, Target::Follower]);
    let mut faults = vec![sick_node(rng, target, nodes, lasting_ms)];
    if nodes >= 5 && rng.permille(500) {
        faults.push(sick_node(rng, Target::Node(nodes), nodes, lasting_ms));
    }
    if rng.permille(500) {
        let node = Target::Node(rng.between(1, u64::from(nodes)) as u32);
        faults.push(Fault::DeviceReachesOnly { node, requests_arrive: rng.permille(500), lasting_ms });
    }
    if rng.permille(250) {
        faults.push(Fault::SlowSyncs { sync_ms: rng.between(10, 100), lasting_ms });
    }
    let at_ms = rng.between(0, 2_000);
    let faults = faults.into_iter().map(|fault| TimedFault { at_ms, fault }).collect();
    let load = Load { calm_start: true, pause_ms_max: 800, ..load(rng) };
    Plan { story: String::new(), seed, nodes, faults_ms: HALF_DEAD_MS, network: NetworkPlan::default(), load, faults }
}

/// Generates a plan in which a node misses several hundred kilobytes. By turns, it was down or it is new.
fn backlog_plan(seed: u64, rng: &mut SplitMix) -> Plan {
    let node = rng.between(1, 3) as u32;
    let fault = match seed.is_multiple_of(2 * BACKLOG_EVERY) {
        true => TimedFault { at_ms: BACKLOG_MS - 1_000, fault: Fault::Replace { node, by: 4 } },
        false => TimedFault { at_ms: 100, fault: Fault::Crash { nodes: vec![node], down_ms: BACKLOG_MS - 1_000 } },
    };
    let network = NetworkPlan { kbit_min: 256, kbit_max: 320, ..NetworkPlan::default() };
    // Many clients are needed, because each waits for seconds whenever it picks the absent node.
    let load = Load { clients: 40, voters: 400, identifications: 1_500, pause_ms_max: 20, calm_start: true };
    Plan { story: String::new(), seed, nodes: 3, faults_ms: BACKLOG_MS, network, load, faults: vec![fault] }
}

fn sick_node(rng: &mut SplitMix, node: Target, nodes: u32, lasting_ms: u64) -> Fault {
    if rng.permille(350) {
        return Fault::HungDisk { node, lasting_ms };
    }
    let drops = *rng.pick(&[Direction::Inbound, Direction::Inbound, Direction::Outbound, Direction::Both]);
    let spared = if rng.permille(300) { rng.between(1, u64::from(nodes) - 2) as u32 } else { 0 };
    Fault::Firewall { node, drops, spared, lasting_ms }
}

fn load(rng: &mut SplitMix) -> Load {
    Load {
        clients: rng.between(2, 6) as u32,
        voters: *rng.pick(&[3, 8, 20]),
        identifications: rng.between(20, 80) as u32,
        pause_ms_max: *rng.pick(&[50, 300, 800]),
        calm_start: rng.permille(750),
    }
}

fn network(seed: u64, rng: &mut SplitMix) -> NetworkPlan {
    let latency_ms_max = *rng.pick(&[3, 10, 10, 40]);
    let kbit_min = *SplitMix::new(seed, "bandwidth").pick(&[256, 1_000, 2_000, 10_000]);
    NetworkPlan {
        kbit_min,
        kbit_max: 4 * kbit_min,
        latency_ms_min: 1,
        latency_ms_max,
        loss_per_million: *rng.pick(&[0, 0, 200, 2_000]),
        twice_permille: *rng.pick(&[0, 20, 100]),
        late_permille: *rng.pick(&[0, 20, 100]),
        late_ms_max: *rng.pick(&[50, 400, 1_500]),
    }
}

struct Faults {
    nodes: Vec<u32>,
    until_ms: u64,
    rng: SplitMix,
    all: Vec<TimedFault>,
}

impl Faults {
    fn draw(&mut self) {
        let kinds: [fn(&mut Self); 10] = [
            Self::crashes,
            Self::power_losses,
            Self::partitions,
            Self::flapping,
            Self::slow_network,
            Self::clocks,
            Self::slow_disks,
            Self::power_cuts,
            Self::failing_disks,
            Self::full_disks,
        ];
        for kind in kinds {
            if self.rng.permille(500) {
                kind(self);
            }
        }
        let damaged = self.rng.permille(250).then(|| self.damage());
        if self.rng.permille(300) {
            self.membership(damaged);
        }
        if self.rng.permille(300) {
            self.half_dead();
        }
    }

    /// Adds brief faults that impair a node without stopping it. By contrast, [`half_dead_plan`] keeps such faults
    /// active for the whole run.
    fn half_dead(&mut self) {
        for _ in 0..self.times(2) {
            let node = Target::Node(self.one());
            let lasting_ms = self.rng.between(500, 6_000);
            let fault = sick_node(&mut self.rng, node, self.nodes.len() as u32, lasting_ms);
            self.at(fault);
        }
    }

    /// Adds membership changes to the plan. The changes replace some nodes, usually including the `damaged` one. If no
    /// node is damaged, they may also demote a node temporarily.
    fn membership(&mut self, damaged: Option<u32>) {
        let count = self.times(2) as usize;
        let mut leaving = self.rng.some_of(&self.nodes, count);
        if let Some(damaged) = damaged.filter(|node| !leaving.contains(node))
            && self.rng.permille(700)
        {
            leaving[0] = damaged;
        }
        for (node, by) in leaving.into_iter().zip(self.nodes.len() as u32 + 1..) {
            self.at(Fault::Replace { node, by });
        }
        if damaged.is_none() && self.rng.permille(400) {
            let node = self.one();
            let lasting_ms = self.rng.between(100, 5_000);
            self.at(Fault::Demote { node, lasting_ms });
        }
    }

    fn at(&mut self, fault: Fault) {
        let at_ms = self.rng.between(0, self.until_ms);
        self.all.push(TimedFault { at_ms, fault });
    }

    fn one(&mut self) -> u32 {
        *self.rng.pick(&self.nodes)
    }

    /// Picks a group of nodes: usually one, sometimes a few, and rarely all.
    fn group(&mut self) -> Vec<u32> {
        let all = self.nodes.len() as u64;
        let count = match self.rng.between(0, 9) {
            0..=5 => 1,
            6..=8 => self.rng.between(1, all),
            _ => all,
        };
        self.rng.some_of(&self.nodes, count as usize)
    }

    fn times(&mut self, most: u64) -> u64 {
        self.rng.between_skewed(1, most)
    }

    fn crashes(&mut self) {
        for _ in 0..self.times(10) {
            let nodes = self.group();
            let down_ms = self.rng.between_skewed(1, 4_000);
            self.at(Fault::Crash { nodes, down_ms });
        }
    }

    fn power_losses(&mut self) {
        for _ in 0..self.times(8) {
            let nodes = self.group();
            let down_ms = self.rng.between_skewed(1, 4_000);
            let remains = self.remains();
            self.at(Fault::PowerLoss { nodes, down_ms, remains });
        }
    }

    fn sides(&mut self) -> (Vec<u32>, Vec<u32>) {
        let count = self.rng.between(1, self.nodes.len() as u64 - 1) as usize;
        let a = self.rng.some_of(&self.nodes, count);
        let mut b: Vec<u32> = self.nodes.iter().copied().filter(|node| !a.contains(node)).collect();
        if b.len() > 1 && self.rng.permille(400) {
            // Make the partition partial: one node reaches both sides.
            b.pop();
        }
        (a, b)
    }

    fn partitions(&mut self) {
        for _ in 0..self.times(6) {
            let ((a, b), lasting_ms) = (self.sides(), self.rng.between_skewed(50, 6_000));
            if self.rng.permille(500) {
                self.at(Fault::Partition { a, b, lasting_ms });
            } else {
                self.at(Fault::OneWay { from: a, to: b, lasting_ms });
            }
        }
    }

    /// Adds a partition that repeatedly appears and heals.
    fn flapping(&mut self) {
        let (a, b) = self.sides();
        let mut at_ms = self.rng.between(0, self.until_ms / 2);
        let period_ms = self.rng.between(200, 1_500);
        let one_way = self.rng.permille(500);
        for _ in 0..self.times(12) {
            let lasting_ms = period_ms / 2;
            let a = a.clone();
            let b = b.clone();
            let fault = if one_way {
                Fault::OneWay { from: a, to: b, lasting_ms }
            } else {
                Fault::Partition { a, b, lasting_ms }
            };
            self.all.push(TimedFault { at_ms, fault });
            at_ms += period_ms;
        }
    }

    fn slow_network(&mut self) {
        for _ in 0..self.times(3) {
            let latency_ms_max = self.rng.between(50, 700);
            let lasting_ms = self.rng.between(500, 4_000);
            self.at(Fault::SlowNetwork { latency_ms_max, lasting_ms });
        }
    }

    fn clocks(&mut self) {
        for _ in 0..self.times(5) {
            let size_ms = self.rng.between_skewed(10, 55_000) as i64;
            let off_by_ms = if self.rng.permille(500) { size_ms } else { -size_ms };
            let node = self.one();
            let lasting_ms = self.rng.between(100, 6_000);
            self.at(Fault::Clock { node, off_by_ms, lasting_ms });
        }
    }

    fn slow_disks(&mut self) {
        for _ in 0..self.times(4) {
            let node = self.one();
            let upto_ms = self.rng.between_skewed(5, 800);
            let lasting_ms = self.rng.between(500, 5_000);
            self.at(Fault::SlowDisk { node, upto_ms, lasting_ms });
        }
    }

    fn remains(&mut self) -> Remains {
        *self.rng.pick(&[Remains::Nothing, Remains::Anything, Remains::Beginning])
    }

    fn power_cuts(&mut self) {
        for _ in 0..self.times(8) {
            let node = self.one();
            let after_changes = self.rng.between_skewed(0, 200);
            let down_ms = self.rng.between_skewed(1, 3_000);
            let remains = self.remains();
            self.at(Fault::PowerCut { node, after_changes, down_ms, remains });
        }
    }

    fn failing_disks(&mut self) {
        for _ in 0..self.times(3) {
            let node = self.one();
            let writes_per_million = *self.rng.pick(&[0, 0, 5_000, 50_000]);
            let syncs_per_million = *self.rng.pick(&[0, 5_000, 50_000, 500_000]);
            let lasting_ms = self.rng.between(200, 3_000);
            self.at(Fault::FailingDisk { node, writes_per_million, syncs_per_million, lasting_ms });
        }
    }

    fn full_disks(&mut self) {
        for _ in 0..self.times(2) {
            let node = self.one();
            let spare_bytes = self.rng.between_skewed(0, 400_000);
            let lasting_ms = self.rng.between(500, 5_000);
            self.at(Fault::FullDisk { node, spare_bytes, lasting_ms });
        }
    }

    /// Schedules disk damage on one node and returns that node's id. A single node is always a minority, so the other
    /// nodes can still publish checkpoints.
    ///
    /// Lost and misdirected writes are never injected into the Raft log, because consensus assumes that synced data is
    /// durable. A replica that silently lost such data would forget its votes and acknowledgements, and no replica
    /// could detect that.
    fn damage(&mut self) -> u32 {
        let node = self.one();
        let folder = |rng: &mut SplitMix, of: &[&str]| (*rng.pick(of)).to_owned();
        for _ in 0..self.times(3) {
            let fault = match self.rng.between(0, 9) {
                0..=4 => {
                    let folder = folder(&mut self.rng, &["/data/raft", "/data/ledger", "/data/outbox", "/data/ledger"]);
                    Fault::Rot { node, folder, bits: self.rng.between_skewed(1, 30) as u32 }
                }
                5..=8 => Fault::LyingDisk {
                    node,
                    folder: folder(&mut self.rng, &["/data/ledger", "/data/outbox"]),
                    lost_per_million: *self.rng.pick(&[0, 20_000, 200_000]),
                    stray_per_million: *self.rng.pick(&[0, 20_000, 200_000]),
                    lasting_ms: self.rng.between(200, 4_000),
                },
                _ if self.rng.permille(500) => Fault::Wipe { node },
                _ => Fault::Destroy { node },
            };
            self.at(fault);
        }
        node
    }
}
