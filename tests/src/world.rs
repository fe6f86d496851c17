//! A small rehearsal election and all parties outside its cluster: organisations, registry, stations and voters.
//!
//! Unlike in `tests/election`, the keys are stored in files and the polling hours are today's, because real programs
//! read them. The founding, the keys, the cluster, the stations' counts and the holders are the demo's
//! (`simulations/day`). This module only adds voters whom a test names one by one, where the demo draws a population.
//!
//! There are two constituencies, each with three candidates for two seats. Stations 1 and 2 belong to the first, and 3
//! and 4 to the second. Station 5 has no constituency and serves only remote voters.

use crate::station::Desk;
use ed25519_dalek::SigningKey;
use std::path::Path;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use tamga_author::author::{
    AuthorError, DefinitionPlan, GenesisPlan, IdentificationFacts, Mode, RecordBuilder, open_phase, roll_seal,
};
use tamga_author::registry::{PersonalNumber, Registry, TagKeys};
use tamga_ledger::definition::Definition;
use tamga_ledger::ids::{Digest, RollLeaf, Tag};
use tamga_ledger::judge::RULES_VERSION;
use tamga_ledger::kinds::{
    AttestedVoter, Candidate, Code, Constituency, Decree, DefinitionPart, HolderClass, KeyGrant, OfficialHour,
    SeatRule, Sex, Station,
};
use tamga_ledger::sign;
use tamga_ledger::submission::Submission;
use tamga_ledger::tree::TreeHead;
use tamga_ledger::trust::Trust;
use tamga_platform::clock::{Clock, SystemClock};
use tamga_platform::entropy::{Entropy, OsEntropy};
use tamga_simulations::blueprint::Blueprint;
use tamga_simulations::clock::SimulatedClock;
use tamga_simulations::cluster::{FoundedElection, found_with_organisations};
use tamga_simulations::definition::form;
use tamga_simulations::keys::{AuthorKeys, MEMBER_QUORUM};
use tamga_test_election::title;
pub use tamga_test_election::unit;

/// The test stations, as (station number, constituency number). The constituency is 0 if the station has none.
pub const STATIONS: [(u32, u32); 5] = [(1, 1), (2, 1), (3, 2), (4, 2), (5, 0)];
/// The number of constituencies.
pub const CONSTITUENCIES: u32 = 2;
/// The number of ballot positions: the candidates, "against all" and invalid.
pub const POSITIONS: usize = 5;
/// The secrecy threshold: counts may be published only for groups of at least this many ballots.
pub const CELL_PAPERS_MIN: u32 = 3;
/// The base value for synthetic personal numbers. Real personal numbers never start with 9.
const PERSONAL_NUMBER_FIRST: u64 = 90_000_000_000_000;
const HOUR_MS: u64 = 3_600_000;

/// The closing time of a rehearsal's polls.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Hours {
    /// The polls stay open for the whole test.
    Open,
    /// The closing time has already passed. Admissions are flagged, but voting can be sealed at once.
    Past,
    /// The polls are open on a simulated clock, and closed on the real one.
    Simulated,
}

/// The settings that differ between rehearsals.
#[derive(Debug, Clone, Copy)]
pub struct Plan {
    /// The number of organisations. Each runs one node.
    pub nodes: u32,
    /// The number of voters on each ordinary station's roll.
    pub voters: u32,
    /// The interval between checkpoints.
    pub checkpoint_interval_ms: u64,
    /// Whether the embargo lasts for the whole test. Otherwise it ends before the test starts.
    pub embargoed: bool,
    /// When the polls close.
    pub hours: Hours,
    /// A station whose members and scanner the test registers itself. It is not opened either.
    pub vacant_station: Option<u32>,
    /// The rules version. Only tests of old ledgers and old programs change it.
    pub rules: u32,
    /// Builds the election from the rules version and the default settings, which it may change.
    pub blueprint: fn(u32, DefinitionPlan, GenesisPlan) -> Result<Blueprint, AuthorError>,
}

impl Plan {
    /// Returns the default plan for `nodes` nodes, under the newest rules.
    /// Their embargo lasts while the polls are open.
    #[must_use]
    pub const fn with_nodes(nodes: u32) -> Self {
        Self {
            nodes,
            voters: 50,
            checkpoint_interval_ms: 250,
            embargoed: false,
            hours: Hours::Open,
            vacant_station: None,
            rules: RULES_VERSION,
            blueprint: Blueprint::new,
        }
    }

    /// Returns a plan whose polls the test closes on time, with
    /// [`Rehearsal::end_voting_hours`](crate::Rehearsal::end_voting_hours). Until then, the clock is an hour behind.
    #[must_use]
    pub const fn whole_day(nodes: u32) -> Self {
        Self { hours: Hours::Simulated, ..Self::with_nodes(nodes) }
    }
}

/// A voter, identified by their position on the home station's roll.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub struct Voter {
    /// The station whose roll lists the voter.
    pub home: u32,
    /// The position on the home station's roll, starting at 0.
    pub number: u32,
}

/// A test election, together with all of its participants other than the nodes.
#[derive(Debug)]
pub struct World {
    /// This rehearsal's settings.
    pub plan: Plan,
    /// The root of trust that verifiers pin.
    pub trust: Arc<Trust>,
    /// The signed genesis record.
    pub genesis: Submission,
    /// The election's definition.
    pub definition: Definition,
    /// The commission's record key.
    pub commission: SigningKey,
    /// The keys of devices, scanners, members and the registry.
    pub keys: AuthorKeys,
    /// The builder that creates and signs records.
    pub record_builder: RecordBuilder,
    /// The registry, which attests voters.
    pub registry: Registry,
    /// The clock of a plan with [`Hours::Simulated`].
    pub(crate) simulated_clock: Option<Arc<SimulatedClock>>,
    /// The stations in order, starting with station 1.
    pub desks: Vec<Desk>,
    /// The number of identifications at each station so far.
    device_counters: [AtomicU64; STATIONS.len()],
    /// The second record key that a registration needs since rules version 4.
    second_signer: Option<SigningKey>,
    parts: Vec<DefinitionPart>,
    tags: TagKeys,
}

impl World {
    /// Founds the election: writes every organisation's keys and files under `folder`, and signs the genesis record.
    ///
    /// # Panics
    /// If the plan does not describe a valid election.
    #[must_use]
    pub fn found(plan: Plan, folder: &Path) -> (Self, FoundedElection) {
        let entropy: Arc<dyn Entropy> = Arc::new(OsEntropy);
        let is_simulated = plan.hours == Hours::Simulated;
        let now_ms = SystemClock.now_ms() - if is_simulated { HOUR_MS } else { 0 };
        let simulated_clock = is_simulated.then(|| Arc::new(SimulatedClock::start(folder, now_ms).unwrap()));
        let blueprint =
            (plan.blueprint)(plan.rules, definition_plan(&plan, now_ms), genesis_plan(&plan, now_ms)).unwrap();
        let names = (1..=plan.nodes).map(|id| format!("org-{id}")).map(|name| (name.clone(), title(&name)));
        let founded = found_with_organisations(blueprint, names, folder, &entropy).unwrap();
        (Self { simulated_clock, ..Self::new(plan, &founded, &entropy) }, founded)
    }

    fn new(plan: Plan, founded: &FoundedElection, entropy: &Arc<dyn Entropy>) -> Self {
        let election = *founded.trust.election_id();
        let keys = AuthorKeys::new(&**entropy);
        let second = founded.organisations.get(1).filter(|_| plan.rules >= 4);
        let (registry_half, commission_half) = keys.tags();
        let stations = founded.definition.stations().values();
        Self {
            plan,
            trust: Arc::new(founded.trust.clone()),
            genesis: founded.genesis.clone(),
            definition: founded.definition.clone(),
            commission: founded.commission().unwrap().clone(),
            record_builder: RecordBuilder::new(election, Arc::clone(entropy)),
            registry: Registry::new(election, keys.registry(), Arc::clone(entropy)),
            desks: stations.map(|station| Desk::new(&keys, station, &founded.definition).unwrap()).collect(),
            simulated_clock: None,
            device_counters: Default::default(),
            second_signer: second.map(|organisation| organisation.record.clone()),
            parts: founded.parts.clone(),
            tags: TagKeys::new(election, registry_half, commission_half),
            keys,
        }
    }

    /// Returns the clock that the nodes follow.
    #[must_use]
    pub fn clock(&self) -> Arc<dyn Clock> {
        match &self.simulated_clock {
            Some(clock) => Arc::<SimulatedClock>::clone(clock),
            None => Arc::new(SystemClock),
        }
    }

    /// Returns the value of `TAMGA_REHEARSAL_CLOCK` with which a program follows [`clock`](Self::clock).
    #[must_use]
    pub fn clock_file(&self) -> &Path {
        self.simulated_clock.as_ref().map_or(Path::new(""), |clock| clock.file())
    }

    /// Returns the records that define the election, in order.
    #[must_use]
    pub fn definition_records(&self) -> Vec<Submission> {
        self.record_builder.definition(&self.commission, &self.parts).unwrap()
    }

    /// Returns the records that register every author's key.
    #[must_use]
    pub fn key_records(&self) -> Vec<Submission> {
        let election = *self.trust.election_id();
        let mut grants: Vec<KeyGrant> = vec![self.keys.registry_grant(&election)];
        for (station, _) in STATIONS {
            let is_vacant = self.plan.vacant_station == Some(station);
            let own = self.keys.station_grants(&election, station).into_iter();
            grants.extend(own.filter(|grant| !is_vacant || grant.class == HolderClass::Device));
        }
        match &self.second_signer {
            Some(second) => self.record_builder.register_keys_jointly(&[&self.commission, second], &grants).unwrap(),
            None => self.record_builder.register_keys(&self.commission, &grants).unwrap(),
        }
    }

    /// Returns the roll records of all ordinary stations.
    #[must_use]
    pub fn roll_records(&self) -> Vec<Submission> {
        let ordinary = STATIONS.iter().filter(|(_, constituency)| *constituency != 0);
        let roll = |station: u32| {
            let leaves: Vec<RollLeaf> = self.voters_of(station).map(|voter| self.tag(voter).roll_leaf()).collect();
            self.record_builder.roll(self.registry.key(), station, 1, leaves).unwrap()
        };
        ordinary.flat_map(|(station, _)| roll(*station)).collect()
    }

    /// Returns the Roll seal for `head`, which must be the head of a checkpoint.
    #[must_use]
    pub fn roll_seal(&self, head: &TreeHead) -> Submission {
        self.record_builder.seal(&self.commission, &roll_seal(head)).unwrap()
    }

    /// Returns the phase report that opens a station (its "zero report").
    #[must_use]
    pub fn opening(&self, station: u32) -> Submission {
        let members = self.keys.members(station);
        let phase = open_phase(self.list_total(station));
        self.record_builder.phase(&members.iter().collect::<Vec<_>>(), unit(station), &phase).unwrap()
    }

    /// Returns the number of voters on a station's roll.
    #[must_use]
    pub fn list_total(&self, station: u32) -> u32 {
        if constituency_of(station) == 0 { 0 } else { self.plan.voters }
    }

    /// Returns the voters on a station's roll.
    pub fn voters_of(&self, station: u32) -> impl Iterator<Item = Voter> + use<> {
        (0..self.list_total(station)).map(move |number| Voter { home: station, number })
    }

    /// Returns the simulated station with this number.
    #[must_use]
    pub fn desk(&self, station: u32) -> &Desk {
        &self.desks[station as usize - 1]
    }

    /// Returns a voter's tag.
    #[must_use]
    pub fn tag(&self, voter: Voter) -> Tag {
        let number = PERSONAL_NUMBER_FIRST + u64::from(voter.home) * 1_000_000 + u64::from(voter.number);
        self.tags.tag(&number.to_string().parse::<PersonalNumber>().unwrap())
    }

    /// Builds the identification of a voter at a station's device, with a fresh attestation from the registry.
    #[must_use]
    pub fn identification(&self, station: u32, voter: Voter) -> Submission {
        let device = self.keys.device(station);
        self.record_builder.identification(&device, &self.facts(station, voter)).unwrap()
    }

    /// Returns the data for a voter's identification at a station, without building the record. See
    /// [`identification`](Self::identification).
    #[must_use]
    pub fn facts(&self, station: u32, voter: Voter) -> IdentificationFacts {
        let device = sign::public_key(&self.keys.device(station)).id();
        let unit = unit(station);
        let tag = self.tag(voter);
        let method = 1;
        let attested = AttestedVoter { unit, device, tag, home_station: voter.home, method: Code::from_number(method) };
        IdentificationFacts {
            unit,
            tag,
            home_station: voter.home,
            method: Code::from_number(method),
            mode: if voter.home == station { Mode::Local } else { Mode::Remote },
            device_counter: self.device_counters[station as usize - 1].fetch_add(1, Ordering::Relaxed) + 1,
            attestation: Some(self.registry.attest(&attested, self.clock().now_ms())),
        }
    }
}

/// Returns a station's constituency, or 0 if it has none.
#[must_use]
pub fn constituency_of(station: u32) -> u32 {
    STATIONS.iter().find(|(number, _)| *number == station).map_or(0, |(_, constituency)| *constituency)
}

fn definition_plan(plan: &Plan, now_ms: u64) -> DefinitionPlan {
    let candidate = |position, sex| {
        let name = format!("Кандидат {position}");
        Candidate { position, name_ky: name.clone(), name_ru: name, sex }
    };
    let constituency = |number| Constituency {
        number,
        title: title(&format!("Constituency {number}")),
        seats: 2,
        candidates: vec![
            candidate(1, Sex::Male.code()),
            candidate(2, Sex::Female.code()),
            candidate(3, Sex::Male.code()),
        ],
    };
    let closes_ms = match plan.hours {
        Hours::Open => now_ms + 24 * HOUR_MS,
        Hours::Past => now_ms - HOUR_MS,
        Hours::Simulated => now_ms + HOUR_MS,
    };
    let station = |(number, constituency): (u32, u32)| Station {
        number,
        station_kind: Code::from_number(u8::from(constituency == 0)),
        constituency,
        title: format!("Station {number}"),
        opens_ms: closes_ms - 25 * HOUR_MS,
        closes_ms,
        units: vec![1],
    };
    DefinitionPlan {
        constituencies: (1..=CONSTITUENCIES).map(constituency).collect(),
        stations: STATIONS.map(station).into(),
        forms: vec![form()],
        seat_rule: SeatRule { same_sex_max: 1, ballot_design: Digest([1; 32]) },
    }
}

fn genesis_plan(plan: &Plan, now_ms: u64) -> GenesisPlan {
    let hour = |(label, at_ms): (&str, u64)| OfficialHour { label: label.to_owned(), at_ms };
    let decree = b"a decree for tests";
    GenesisPlan {
        real: false,
        title: title("Rehearsal for tests"),
        origin_prefix: "rehearsal.tests.example".to_owned(),
        decree: Decree {
            number: "1".to_owned(),
            date: "2025-11-30".to_owned(),
            blake3: Digest(*blake3::hash(decree).as_bytes()),
            sha256: Digest(<sha2::Sha256 as sha2::Digest>::digest(decree).into()),
        },
        organisations: Vec::new(),
        quorum: None,
        cluster_epoch: 1,
        embargo_ms: if plan.embargoed { now_ms + HOUR_MS } else { now_ms - HOUR_MS },
        official_hours: [("soon", now_ms + HOUR_MS), ("later", now_ms + 2 * HOUR_MS)].map(hour).into(),
        checkpoint_interval_ms: plan.checkpoint_interval_ms,
        cell_papers_min: CELL_PAPERS_MIN,
        attestation_validity_ms: HOUR_MS,
        member_quorum: MEMBER_QUORUM,
        offline_identifications_max: 10,
        retention_months: 12,
    }
}
