//! Turns a seed into the steps of a drill: what breaks, and who comes to vote meanwhile.

use super::mishaps::Mishaps;
use crate::world::{CELL_PAPERS_MIN, Voter};
use std::collections::BTreeMap;
use std::fmt;
use std::ops::Range;
use tamga_simulations::random::{Draws, Randomness};

/// The constituencies. Each has one ordinary station, with the same number.
pub(super) const CONSTITUENCIES: [u32; 3] = [1, 2, 3];
/// The ordinary stations, and two that serve only remote voters.
pub(super) const ALL_STATIONS: [u32; 5] = [1, 2, 3, 4, 5];
/// The number of voters whom the silent station admits after it has lost its connection.
pub(super) const LATE_ADMISSIONS: usize = 3;
/// The stations that serve voters during the outages. Each also serves the other's voters.
pub const STATIONS: [u32; 2] = [1, 3];
/// The registry's instances.
pub const REGISTRIES: [u32; 2] = [1, 2];
/// The numbers of each station's ordinary voters.
pub(super) const ORDINARY_VOTERS: Range<u32> = 0..60;
/// These voters are on the station's offline list, but were removed from its roll.
pub(super) const REMOVED_VOTERS: Range<u32> = 60..70;
/// These voters are on the station's offline list, and a court may add them to its roll during the day.
pub(super) const LATE_VOTERS: Range<u32> = 70..80;
/// One more voter than a station may identify offline before its members must sign to continue.
const CROWD: usize = 11;
/// The number of nodes that a recovery needs. In a smaller cluster, losing one node stops publication for good.
const RECOVERY_NODES: u32 = 5;

/// A machine that can break.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Part {
    /// A node, by its id.
    Node(u32),
    /// One of the [`REGISTRIES`].
    Registry(u32),
    /// The computer of a station.
    Station(u32),
}

impl fmt::Display for Part {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Node(number) => write!(f, "node-{number}"),
            Self::Registry(number) => write!(f, "registry-{number}"),
            Self::Station(number) => write!(f, "station-{number}"),
        }
    }
}

/// A way in which a part breaks.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Fault {
    /// The process is killed.
    Dead,
    /// The process is paused, and its connections stay open.
    Hung,
    /// The part can reach nobody, and nobody can reach it.
    CutOff,
    /// The part loses its connections to the nodes, and keeps the others. It therefore answers from old data.
    Stale,
    /// The disk has no free space at all.
    FullDisk,
    /// The clock jumps forward by more than an attestation's lifetime.
    FastClock,
    /// The clock jumps back by as much.
    SlowClock,
    /// A registry instance becomes stale, and the commission then revokes its key.
    Revoked,
}

impl Fault {
    /// All faults. The first five leave the clock alone, and the last applies only to the registry.
    pub const ALL: [Self; 8] = [
        Self::Dead,
        Self::Hung,
        Self::CutOff,
        Self::Stale,
        Self::FullDisk,
        Self::FastClock,
        Self::SlowClock,
        Self::Revoked,
    ];
}

/// A stretch of the day. Every part is healthy before it, and is repaired at its end.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Episode {
    /// These parts are broken at the same time.
    Outage(Vec<(Part, Fault)>),
    /// Two of five nodes die, voters get verdicts that are never published, and a third node is lost for good. The
    /// organisations then start a new cluster epoch.
    Recovery {
        /// How long the recovery takes.
        hours: u8,
    },
}

/// One thing that happens in a drill.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Step {
    Break(Part, Fault),
    /// A court adds the voter to their station's roll.
    AddVoter(Voter),
    /// The voter comes to a station. Its staff first repair their own computer if it is dead or hung.
    Visit {
        station: u32,
        voter: Voter,
    },
    /// The voter's own station loses power while it identifies them.
    PowerCut {
        voter: Voter,
        after_ms: u64,
    },
    /// Waits until the stations have all their receipts, and the nodes have published everything.
    Settle,
    /// The organisations continue without the lost node.
    Recover {
        lost: u32,
        hours: u8,
    },
    /// Repairs every part. Visitors who were asked to wait then come back.
    Repair,
    /// The members of this station sign "Work offline".
    WorkOffline(u32),
    BackUp(u32),
    Restore(u32),
    PrepareSpare(u32),
    /// This station's computer dies, and its spare takes over.
    TakeOver(u32),
    /// The dead computer is repaired, and the spare reads its file.
    RescueAdmissions {
        station: u32,
        was_restored: bool,
    },
}

/// The cluster's nodes, and the parts that are broken now.
#[derive(Debug, Clone)]
pub(super) struct Health {
    pub(super) nodes: Vec<u32>,
    pub(super) faults: BTreeMap<Part, Fault>,
}

impl Health {
    pub(super) fn new(nodes: u32) -> Self {
        Self { nodes: (1..=nodes).collect(), faults: BTreeMap::new() }
    }

    pub(super) fn is_healthy(&self, part: Part) -> bool {
        !self.faults.contains_key(&part)
    }

    pub(super) fn healthy_nodes(&self) -> impl Iterator<Item = u32> {
        self.nodes.iter().copied().filter(|id| self.is_healthy(Part::Node(*id)))
    }

    /// Returns whether the station can reach a healthy majority of the nodes and a healthy registry instance.
    pub(super) fn has_connection(&self, station: u32) -> bool {
        !matches!(self.faults.get(&Part::Station(station)), Some(Fault::CutOff | Fault::Stale))
            && self.healthy_nodes().count() > self.nodes.len() / 2
            && REGISTRIES.iter().any(|instance| self.is_healthy(Part::Registry(*instance)))
    }

    /// Notes a recovery, which drops the lost node and starts all the others.
    pub(super) fn note_recovery(&mut self, lost: u32) {
        self.nodes.retain(|id| *id != lost);
        self.faults.retain(|part, _| !matches!(part, Part::Node(_)));
    }
}

/// The steps of one drill.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Schedule {
    pub(super) seed: u64,
    pub(super) nodes: u32,
    pub(super) steps: Vec<Step>,
    pub(super) mishaps: Mishaps,
}

impl Schedule {
    /// Draws three episodes, their voters and the mishaps. Every third seed has a recovery.
    #[must_use]
    pub fn from_seed(seed: u64) -> Self {
        let has_recovery = seed.is_multiple_of(3);
        let mut planner = Planner::new(seed, has_recovery);
        let recovery_at = has_recovery.then(|| planner.draws.below(3));
        for number in 0..3 {
            let episode = match recovery_at == Some(number) {
                true => Episode::Recovery { hours: planner.pick(&[0, 2, 2]) },
                false => Episode::Outage(planner.draw_faults()),
            };
            planner.add_episode(&episode);
        }
        planner.add_evening();
        planner.schedule
    }

    /// Takes the episodes as given, and draws the rest. There are three nodes, or five for a recovery.
    #[must_use]
    pub fn from_episodes(seed: u64, episodes: &[Episode]) -> Self {
        let has_recovery = episodes.iter().any(|episode| matches!(episode, Episode::Recovery { .. }));
        let mut planner = Planner::new(seed, has_recovery);
        episodes.iter().for_each(|episode| planner.add_episode(episode));
        planner.add_evening();
        planner.schedule
    }

    /// Returns every fault that the drill will inject.
    pub fn faults(&self) -> impl Iterator<Item = (Part, Fault)> {
        self.steps.iter().filter_map(|step| match step {
            Step::Break(part, fault) => Some((*part, *fault)),
            _ => None,
        })
    }
}

/// Builds a schedule, and tracks what will be broken and who will have voted at each step.
struct Planner {
    draws: Draws,
    schedule: Schedule,
    health: Health,
    /// The voters who have not come yet.
    remaining: Vec<Voter>,
    /// The voters who must have a ballot by now, each with the station where they got it.
    voted: Vec<(Voter, u32)>,
    has_had_crowd: bool,
}

impl Planner {
    fn new(seed: u64, has_recovery: bool) -> Self {
        let nodes = if has_recovery { RECOVERY_NODES } else { 3 };
        let voters_of = |home| (0..LATE_VOTERS.end).map(move |number| Voter { home, number });
        Self {
            draws: Randomness::new(seed).stream("outage drill"),
            schedule: Schedule { seed, nodes, steps: Vec::new(), mishaps: Mishaps::from_seed(seed) },
            health: Health::new(nodes),
            remaining: CONSTITUENCIES.into_iter().flat_map(voters_of).collect(),
            voted: Vec::new(),
            has_had_crowd: false,
        }
    }

    fn pick<T: Copy>(&mut self, items: &[T]) -> T {
        items[self.draws.below(items.len() as u64) as usize]
    }

    /// Breaks one to three parts, after a coin toss for breaking both registry instances or a majority of the nodes.
    fn draw_faults(&mut self) -> Vec<(Part, Fault)> {
        let mut nodes: Vec<Part> = self.health.nodes.iter().copied().map(Part::Node).collect();
        self.draws.shuffle(&mut nodes);
        let mut parts = match self.draws.below(5) {
            0 => REGISTRIES.map(Part::Registry).to_vec(),
            1 => nodes[..nodes.len().div_ceil(2)].to_vec(),
            _ => Vec::new(),
        };
        for _ in 0..=self.draws.below(3) {
            let candidates =
                [self.pick(&nodes), Part::Registry(self.pick(&REGISTRIES)), Part::Station(self.pick(&STATIONS))];
            parts.push(self.pick(&candidates));
        }
        let mut faults = BTreeMap::new();
        for part in parts {
            // If most nodes agreed on a wrong time, nothing could tell that it was wrong.
            let has_wrong_clock = |(part, fault): (&Part, &Fault)| {
                matches!((part, fault), (Part::Node(_), Fault::FastClock | Fault::SlowClock))
            };
            let choices = match part {
                Part::Node(_) if faults.iter().any(has_wrong_clock) => &Fault::ALL[..5],
                Part::Node(_) | Part::Station(_) => &Fault::ALL[..7],
                Part::Registry(_) => &Fault::ALL[..],
            };
            faults.insert(part, self.pick(choices));
        }
        faults.into_iter().collect()
    }

    fn add_episode(&mut self, episode: &Episode) {
        let voted_before = self.voted.len();
        match episode {
            Episode::Outage(faults) => self.add_outage(faults),
            Episode::Recovery { hours } => self.add_recovery(*hours),
        }
        self.add_repair();
        // The ledger and the desks must remember who voted during the episode.
        let recent = self.voted[voted_before..].to_vec();
        self.add_repeats(&recent);
    }

    fn add_repair(&mut self) {
        self.health.faults.clear();
        self.schedule.steps.push(Step::Repair);
    }

    /// Adds the last hours of voting, in which one computer is restored, one dies and one falls silent.
    fn add_evening(&mut self) {
        let Mishaps { restored, replaced, silent, .. } = self.schedule.mishaps;
        self.add_restoration(restored);
        self.add_takeover(replaced);
        // A court cannot have a smaller pile opened.
        for (station, home) in ALL_STATIONS.into_iter().flat_map(|at| CONSTITUENCIES.map(|home| (at, home))) {
            let pile = self.voted.iter().filter(|(voter, at)| (*at, voter.home) == (station, home)).count();
            self.add_new_voters(station, home, (CELL_PAPERS_MIN as usize).saturating_sub(pile));
        }
        self.schedule.steps.push(Step::Settle);
        self.add_disconnection(silent);
        let late = self.add_new_voters(silent, silent, LATE_ADMISSIONS);
        self.add_visit(other_station(silent), late[0].0);
    }

    fn add_restoration(&mut self, station: u32) {
        self.schedule.steps.push(Step::BackUp(station));
        let mut voted = self.add_new_voters(station, other_station(station), 1);
        voted.extend(self.add_new_voters(station, station, 2));
        self.schedule.steps.extend([Step::Settle, Step::Restore(station)]);
        if self.draws.below(2) == 0 {
            self.add_disconnection(station);
        }
        voted.extend(self.add_new_voters(station, station, 2));
        self.add_reconnection(station, &voted);
    }

    fn add_takeover(&mut self, station: u32) {
        self.schedule.steps.extend([Step::PrepareSpare(station), Step::Settle]);
        let is_offline = self.draws.below(2) == 0;
        if is_offline {
            self.add_disconnection(station);
        }
        let mut voted = self.add_new_voters(station, station, 2);
        self.schedule.steps.extend((!is_offline).then_some(Step::Settle));
        self.schedule.steps.push(Step::TakeOver(station));
        self.schedule.steps.extend(is_offline.then_some(Step::WorkOffline(station)));
        self.add_visit(station, voted[0].0);
        voted.extend(self.add_new_voters(station, station, 2));
        let was_restored = station == self.schedule.mishaps.restored;
        self.schedule.steps.extend(is_offline.then_some(Step::RescueAdmissions { station, was_restored }));
        self.add_reconnection(station, &voted);
    }

    fn add_disconnection(&mut self, station: u32) {
        self.add_fault(Part::Station(station), Fault::CutOff);
        self.schedule.steps.push(Step::WorkOffline(station));
    }

    /// Sends a visitor, for whom the station must go online, and then has some of these voters try again.
    fn add_reconnection(&mut self, station: u32, voted: &[(Voter, u32)]) {
        self.add_repair();
        self.add_new_voters(station, other_station(station), 1);
        self.add_repeats(voted);
    }

    /// Sends `count` voters of `home` to a station, and returns each with that station.
    fn add_new_voters(&mut self, station: u32, home: u32, count: usize) -> Vec<(Voter, u32)> {
        let voters: Vec<_> = (0..count).map(|_| (self.take_voter(home, &ORDINARY_VOTERS), station)).collect();
        voters.iter().for_each(|(voter, _)| self.add_visit(station, *voter));
        voters
    }

    fn add_fault(&mut self, part: Part, fault: Fault) {
        self.health.faults.insert(part, fault);
        self.schedule.steps.push(Step::Break(part, fault));
    }

    fn add_outage(&mut self, faults: &[(Part, Fault)]) {
        // A revocation and an amendment need a working cluster, so the registry breaks first.
        let (registries, others): (Vec<_>, Vec<_>) =
            faults.iter().copied().partition(|(part, _)| matches!(part, Part::Registry(_)));
        registries.iter().for_each(|(part, fault)| self.add_fault(*part, *fault));
        let mut arrivals = Vec::new();
        if registries.iter().any(|(_, fault)| *fault == Fault::Stale) {
            let home = self.pick(&STATIONS);
            for station in STATIONS {
                let voter = self.take_voter(home, &LATE_VOTERS);
                self.schedule.steps.push(Step::AddVoter(voter));
                arrivals.push((station, voter));
            }
        }
        for (part, fault) in others {
            if let (Part::Station(home), Fault::Dead) = (part, fault) {
                let voter = self.take_voter(home, &ORDINARY_VOTERS);
                let after_ms = self.draws.below(150);
                self.schedule.steps.push(Step::PowerCut { voter, after_ms });
                arrivals.push((home, voter));
            }
            self.add_fault(part, fault);
        }
        self.add_voters(arrivals);
        let Some(station) = STATIONS.into_iter().find(|station| !self.health.has_connection(*station)) else { return };
        // An offline desk cannot know that its voter was a visitor elsewhere, so this makes a duplicate.
        if let Some(&(voter, _)) = self.voted.iter().rfind(|(voter, at)| voter.home == station && *at != station) {
            self.add_visit(station, voter);
        }
        if !std::mem::replace(&mut self.has_had_crowd, true) {
            self.add_new_voters(station, station, CROWD);
        }
    }

    fn add_recovery(&mut self, hours: u8) {
        let mut nodes = self.health.nodes.clone();
        self.draws.shuffle(&mut nodes);
        self.schedule.steps.push(Step::Settle);
        nodes[1..3].iter().for_each(|id| self.add_fault(Part::Node(*id), Fault::Dead));
        let voted_before = self.voted.len();
        self.add_voters(Vec::new());
        let unpublished = self.voted[voted_before..].to_vec();
        self.add_fault(Part::Node(nodes[0]), Fault::Dead);
        // One station misses the recovery, so the nodes must restore its admissions without its help.
        let absent = self.pick(&STATIONS);
        self.add_fault(Part::Station(absent), Fault::CutOff);
        if self.draws.below(2) == 0 {
            let voter = self.take_voter(absent, &ORDINARY_VOTERS);
            self.add_visit(absent, voter);
        }
        self.health.note_recovery(nodes[0]);
        self.schedule.steps.push(Step::Recover { lost: nodes[0], hours });
        for (voter, _) in unpublished.into_iter().filter(|(_, station)| *station == absent) {
            self.add_visit(other_station(absent), voter);
        }
    }

    /// Sends an own voter and a visitor to each station, in random order with `arrivals` and a removed voter. Some
    /// voters then try again.
    fn add_voters(&mut self, mut arrivals: Vec<(u32, Voter)>) {
        for home in STATIONS {
            arrivals.extend(STATIONS.map(|station| (station, self.take_voter(home, &ORDINARY_VOTERS))));
        }
        let home = self.pick(&STATIONS);
        arrivals.push((home, self.take_voter(home, &REMOVED_VOTERS)));
        self.draws.shuffle(&mut arrivals);
        arrivals.into_iter().for_each(|(station, voter)| self.add_visit(station, voter));
        self.add_repeats(&self.voted.clone());
    }

    /// Has one of these voters try again where they voted, and two at the other station.
    fn add_repeats(&mut self, voted: &[(Voter, u32)]) {
        let (voter, station) = self.pick(voted);
        self.add_visit(station, voter);
        for _ in 0..2 {
            let (voter, station) = self.pick(voted);
            self.add_visit(other_station(station), voter);
        }
    }

    fn add_visit(&mut self, station: u32, voter: Voter) {
        self.schedule.steps.push(Step::Visit { station, voter });
        let gets_ballot = voter.home == station || self.health.has_connection(station);
        if gets_ballot && !REMOVED_VOTERS.contains(&voter.number) && self.voted.iter().all(|(one, _)| *one != voter) {
            self.voted.push((voter, station));
        }
    }

    fn take_voter(&mut self, home: u32, numbers: &Range<u32>) -> Voter {
        let found = self.remaining.iter().position(|voter| voter.home == home && numbers.contains(&voter.number));
        self.remaining.remove(found.expect("the drill has more episodes than its rolls allow"))
    }
}

const fn other_station(station: u32) -> u32 {
    if station == STATIONS[0] { STATIONS[1] } else { STATIONS[0] }
}
