//! Runs a whole election day without a cluster: each record goes straight to the rules.
//!
//! This is a fixture for tests and benchmarks. It panics if a verdict is not the expected one.

#![allow(missing_docs, clippy::unwrap_used, reason = "a test fixture")]

mod counting;
pub mod national;

use crate::blueprint::Blueprint;
use crate::cluster::{FoundedElection, found_election};
use crate::keys::AuthorKeys;
use crate::measure::Measures;
use crate::population::{Event, Population, Visit};
use crate::scale::Size;
use crate::schedule::{HOURS, INTERVALS, Schedule};
use crate::world::{Desk, World};
use std::path::Path;
use std::sync::Arc;
use tamga_author::author::{roll_seal, voting_seal_of_units};
use tamga_ledger::documents::Document;
use tamga_ledger::judge::{CandidateHead, IntegrationOutcome, NewLeaf};
use tamga_ledger::state::State;
use tamga_ledger::submission::{Authentic, Submission, authenticate};
use tamga_ledger::tree::TreeHead;
use tamga_ledger::verdict::{Refusal, Verdict};
use tamga_platform::clock::ManualClock;
use tamga_platform::disk::MemDisk;
use tamga_platform::entropy::{Entropy, SeededEntropy};

pub struct DryRun {
    pub world: World,
    pub state: State,
    clock: Arc<ManualClock>,
    pub measures: Measures,
    founded: FoundedElection,
    /// Every leaf, with its confidential body.
    pub leaves: Vec<NewLeaf>,
    /// Each admitted voter's visit, with the leaf that admitted them.
    pub admitted: Vec<(u64, Visit)>,
    /// The holders' journals.
    disk: Arc<MemDisk>,
    /// The tree heads that nodes would have published.
    checkpoints: Vec<CandidateHead>,
    /// The documents that the acts so far name.
    documents: Vec<Document>,
}

impl DryRun {
    pub fn new(seed: u64, scale: f64, folder: &Path) -> Self {
        let population = Population::new(seed, Size::at(scale).unwrap());
        let schedule = Schedule::new(population.size(), 2_000_000, 1_000.0, 400);
        Self::with_schedule(seed, population, schedule, folder)
    }

    fn with_schedule(seed: u64, population: Population, schedule: Schedule, folder: &Path) -> Self {
        let entropy: Arc<dyn Entropy> = Arc::new(SeededEntropy::new(seed));
        let blueprint = Blueprint::parliament(population.size(), &schedule).unwrap();
        let founded = found_election(blueprint, 4, folder, &entropy).unwrap();
        let clock = Arc::new(ManualClock::at(schedule.opens_ms - 1_000_000));
        let keys = AuthorKeys::new(&*entropy);
        let world = World::new(&founded, population, schedule, keys, Arc::<ManualClock>::clone(&clock), entropy);
        let mut dry = Self {
            world: world.unwrap(),
            state: State::empty(),
            clock,
            measures: Measures::default(),
            founded,
            leaves: vec![],
            admitted: vec![],
            disk: Arc::default(),
            checkpoints: vec![],
            documents: vec![],
        };
        dry.clean(&dry.founded.genesis.clone());
        dry
    }

    pub fn judge(&mut self, submission: &Submission) -> Verdict {
        self.integrate(authenticate(&submission.to_bytes(), &self.state.election_id(), &self.state).unwrap())
    }

    fn integrate(&mut self, authentic: Authentic) -> Verdict {
        let now_ms = self.world.now_ms();
        self.checkpoints.extend(self.state.advance_time(now_ms));
        match self.state.integrate(now_ms, authentic) {
            IntegrationOutcome::Leaf(leaf) => {
                self.leaves.push((*leaf).clone());
                leaf.verdict
            }
            other => panic!("{other:?}"),
        }
    }

    fn clean(&mut self, submission: &Submission) {
        let verdict = self.judge(submission);
        assert_eq!(verdict, Verdict::Accepted(Vec::new()), "{:?}", submission.signed.parse().map(|record| record.kind));
    }

    fn head(&self) -> TreeHead {
        // A seal must name a head at the end of a checkpoint interval, so advance the clock into the next interval.
        self.clock.advance(1_100);
        self.state.head()
    }

    fn seal(&mut self, seal: &tamga_ledger::kinds::Seal) {
        let seal = self.world.scribe.seal(&self.world.commission, seal).unwrap();
        self.clean(&seal);
    }

    fn at_desks(&mut self, which: impl Fn(&Desk) -> bool, write: impl Fn(&World, &Desk) -> Option<Submission>) {
        for place in 0..self.world.desks.len() {
            let desk = &self.world.desks[place];
            if which(desk)
                && let Some(submission) = write(&self.world, desk)
            {
                self.clean(&submission);
            }
        }
    }

    pub fn set_up(&mut self) {
        for record in self.world.scribe.definition(&self.world.commission, &self.founded.parts).unwrap() {
            self.clean(&record);
        }
        self.appoint_holders();
        let mut grants = self.world.national_grants();
        let stations = self.world.population.size().stations();
        grants.extend(self.world.desks.iter().flat_map(|desk| self.world.station_grants(desk)));
        for record in self.world.register_keys(None, &grants).unwrap() {
            self.clean(&record);
        }
        for station in 1..=stations {
            for record in self.world.roll(station).unwrap() {
                self.clean(&record);
            }
        }
        let head = self.head();
        self.seal(&roll_seal(&head));
        self.clock.set(self.world.schedule.opens_ms);
        self.at_desks(|_| true, |world, desk| Some(world.opening(desk, 1).unwrap()));
        self.enact(self.world.withdraw_candidate().unwrap());
    }

    fn enact(&mut self, acts: impl IntoIterator<Item = (Submission, Document)>) {
        for (act, document) in acts {
            self.clean(&act);
            self.documents.push(document);
        }
    }

    fn sign_identification(&self, visit: &Visit) -> Submission {
        let desk = self.world.desk_for(visit).unwrap();
        self.world.identification(desk, &mut desk.device.try_lock().unwrap(), visit).unwrap()
    }

    pub fn identify(&mut self, visit: &Visit) -> Verdict {
        self.judge(&self.sign_identification(visit))
    }

    pub fn admit(&mut self, visit: &Visit) {
        assert_eq!(self.identify(visit), Verdict::Accepted(Vec::new()));
        self.admitted.push((self.leaves.last().unwrap().index.get(), *visit));
        self.world.cast(self.world.desk_for(visit).unwrap(), visit);
        self.measures.admitted.count();
        self.measures.hours[self.world.schedule.column(self.world.now_ms())].count();
    }

    fn play(&mut self, event: Event) {
        match event {
            Event::Admission(visit) => self.admit(&visit),
            Event::Race(one, other) => {
                self.admit(&one);
                assert_eq!(self.identify(&other), Verdict::Refused(Refusal::AlreadyAdmitted));
                self.measures.conflicts.count();
            }
            Event::SecondAttempt(visit) => {
                assert_eq!(self.identify(&visit), Verdict::Refused(Refusal::AlreadyAdmitted));
                self.measures.second_attempts.count();
            }
            Event::WrongStation(visit) => {
                assert_eq!(self.identify(&visit), Verdict::Refused(Refusal::WrongStation));
                self.measures.wrong_stations.count();
            }
        }
    }

    pub fn vote(&mut self) {
        self.vote_with(|dry, interval| {
            dry.clock.set(dry.world.schedule.ends_ms[interval] - 100);
            let events: Vec<Event> = dry.world.population.events(interval).collect();
            events.into_iter().for_each(|event| dry.play(event));
        });
    }

    /// Runs the voting hours and closes the stations. `play_interval` identifies the voters of one interval.
    fn vote_with(&mut self, play_interval: impl Fn(&mut Self, usize)) {
        for interval in 0..INTERVALS {
            play_interval(self, interval);
            // The ledger would flag a station that closes early.
            self.clock.set(self.world.schedule.ends_ms[interval] + 1);
            let closes = |desk: &Desk| if desk.abroad { interval == HOURS } else { interval + 1 == HOURS };
            let closing = self.world.desks.iter().filter(|desk| closes(desk));
            let records: Vec<_> = closing.flat_map(|desk| self.world.close_station(desk).unwrap()).collect();
            for record in &records {
                self.clean(record);
            }
        }
        self.clock.set(self.world.schedule.embargo_ms() + 1);
    }

    fn seal_voting(&mut self) {
        let seal = voting_seal_of_units(&self.head(), self.world.admitted_root(), Vec::new());
        let seal = self.world.scribe.seal_voting(&self.world.commission, &seal).unwrap();
        self.clean(&seal);
    }
}
